/* One QUIC connection to one peer.
 *
 *     dialled/accepted --> OPEN --close, error, idle, peer--> CLOSED
 *
 * A connection is counted: the endpoint holds one reference while it is open,
 * whoever keeps a pointer holds another. After `closed` ran, every call is
 * harmless and opening a stream answers ERR_CLOSED.
 *
 * The side that dialled may change its address at any time: its path is the
 * wildcard of the socket, so the kernel chooses the source of each packet, and
 * what comes to any address of the socket is taken. The other side sees packets
 * from elsewhere, validates the new path (RFC 9000, 9.3) and goes on there. QUIC
 * has no way to follow the side that accepted: the connection ends by silence,
 * and a new dial is up to the user.
 *
 * When the endpoint holds as many connections as it may and another peer
 * knocks, the one that has had no stream for the longest, and that nobody else
 * holds a reference to, is closed.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/err.h"
#include "base/list.h"
#include "crypto/id.h"

struct conn;
struct stream;
struct stream_ops;

/* Why a connection ended. */
struct conn_end {
    enum err err; /* ERR_CLOSED: by us, or by the peer with code 0
                     ERR_REFUSED: by the peer with another application code
                     ERR_TIMEOUT: idle for too long
                     ERR_RESET: the peer has forgotten it (stateless reset)
                     ERR_AUTH, ERR_PROTO: the handshake or the peer failed */
    bool by_peer;
    bool is_app; /* `code` is an application code, else a transport one */
    uint64_t code;
    char reason[128]; /* peer's text, sanitised: printable ASCII only */
};

struct conn_ops {
    /* The peer opened a bidirectional stream. Set its callbacks with
     * stream_set_ops() before returning; a stream without is reset. */
    void (*stream)(struct conn *c, struct stream *s, void *arg);
    /* Exactly once. All streams of the connection have had their `closed`
     * before. May be NULL. */
    void (*closed)(struct conn *c, const struct conn_end *end, void *arg);
    /* The peer opened a unidirectional stream; as `stream`. NULL: the protocol
     * has none, and it is stopped. */
    void (*uni_stream)(struct conn *c, struct stream *s, void *arg);
};

/* `ops` is borrowed and must stay (make it static const). NULL detaches. */
void conn_set_ops(struct conn *c, const struct conn_ops *ops, void *arg);

struct conn *conn_ref(struct conn *c);
void conn_unref(struct conn *c); /* may be NULL */

const struct node_id *conn_peer(const struct conn *c);
void conn_remote(const struct conn *c, struct addr *out);
const char *conn_alpn(const struct conn *c);
/* Did both sides agree on the superset of the protocol (quic_protocol.extended_alpn)? */
bool conn_is_extended(const struct conn *c);
bool conn_is_open(const struct conn *c);
bool conn_was_dialled(const struct conn *c); /* by us */
/* Dialled without an id, so the peer need not be one that we want. */
bool conn_is_blind(const struct conn *c);

/* Is its path known as long, or to lose packets without being full? */
bool conn_is_lossy(const struct conn *c);

/* Has it moved to a transport thread? */
bool conn_is_offloaded(const struct conn *c);

/* The number of connections over which a large transfer with this peer should be spread. It is 1
 * unless this connection is currently so fast that its transport thread may be the limit. */
size_t conn_parallelism(const struct conn *c);

/* For how long nobody has held it and it had no stream; 0: it is in use. */
uint64_t conn_unused_ms(const struct conn *c);

/* Start closing with an application code; `closed` runs from the loop. */
void conn_close(struct conn *c, uint64_t code, const char *reason);

/* Open a bidirectional stream.
 *   ERR_CLOSED  the connection is closed or closing
 *   ERR_AGAIN   the peer's stream limit is reached; try when one has closed
 *   ERR_NOMEM */
ERR_RESULT enum err conn_open_stream(struct conn *c,
                                     const struct stream_ops *ops, void *arg,
                                     struct stream **out);

/* Open a unidirectional stream, on which only we send; as above. The peer has a
 * limit of its own for these. */
ERR_RESULT enum err conn_open_uni_stream(struct conn *c,
                                         const struct stream_ops *ops,
                                         void *arg, struct stream **out);

/* For whoever was told ERR_AGAIN: `fn` runs once, when the peer allows more
 * streams or the connection has ended. Lives in the caller's struct; zero it
 * before first use. One that waits already stays where it is. */
struct conn_wait {
    struct list node;
    void (*fn)(struct conn_wait *w);
};
void conn_await_stream(struct conn *c, struct conn_wait *w);
void conn_await_cancel(struct conn_wait *w);

/* PING this connection after so long without traffic; 0: never. Overrides
 * quic_config.keep_alive_ms. */
void conn_set_keep_alive(struct conn *c, uint64_t ms);

/* Somebody waits for an answer on it: PING after `ms` without traffic as well,
 * if that is sooner, so that silence and death can be told apart; 0: nobody
 * any more. The interval grows while the peer is slow or silent. */
void conn_set_probe(struct conn *c, uint64_t ms);

/* The caller will send a response on this connection within a few milliseconds. The acknowledgement of
 * the request waits for that packet, for 15 ms at most. Not for a connection on a transport thread. */
void conn_expect_response(struct conn *c);

/* When the last datagram of it came: base/clock.h, monotonic. */
uint64_t conn_heard_ms(const struct conn *c);

/* On a transport thread, the figures lag by milliseconds, even behind data that was delivered. */
struct conn_stats {
    uint64_t since_ms; /* loop time at which it was established */
    uint64_t rtt_ns;   /* smoothed */
    uint64_t rtt_min_ns;
    uint64_t rtt_recent_min_ns; /* of the last 10 to 20 minutes */
    uint64_t rtt_latest_ns;
    uint64_t rtt_var_ns;
    uint64_t cwnd; /* bytes */
    uint64_t bytes_in_flight;
    uint64_t bytes_rx, bytes_tx;
    uint64_t packets_rx, packets_tx, packets_lost;
    /* How often a stream had data to send and the path was idle, because the peer's
     * window was closed. The count rises while the peer reads slowly. */
    uint64_t window_stalls;
    size_t udp_payload; /* present path MTU, as UDP payload */
    bool is_cpu_bound;  /* it runs on a transport thread that is saturated */
};
void conn_get_stats(const struct conn *c, struct conn_stats *out);

/* The least recent round trip of all open connections to the address of `c`; 0: unknown. An older
 * connection may have seen the path without a queue. The function visits every connection. */
uint64_t conn_find_path_rtt_ns(const struct conn *c);
