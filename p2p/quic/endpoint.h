#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/clock.h"
#include "base/err.h"
#include "crypto/id.h"
#include "crypto/key.h"

/* The QUIC endpoint: one node's connections to other nodes.
 *
 * An endpoint owns its UDP sockets, its connections and their streams. It
 * speaks QUIC v1 with TLS 1.3 and raw public keys both ways, as iroh does
 * (docs/internals/protocol.md, "Transport"), without datagram frames, 0-RTT, session
 * tickets and multipath, and answers and sends DISCO pings so that
 * stock iroh 0.35 lets its packets in.
 *
 *     quic_open -> (quic_dial | accept callback) -> conn -> stream -> bytes
 *
 * One connection per peer and ALPN is kept and reused: quic_dial() to a peer
 * that is connected already answers with that connection. quic_dial_fresh()
 * never does.
 *
 * Thread: the loop, for every function and every callback here and in conn.h
 * and stream.h. */
struct conn;
struct conn_end;
struct loop;
struct quic;

/* A protocol that the endpoint accepts. */
struct quic_protocol {
    const char *alpn; /* e.g. "/iroh-bytes/4"; borrowed for ever */
    /* A peer opened a connection and proved its id. Set callbacks with
     * conn_set_ops() before returning; a connection without is closed. Take
     * a reference to keep the pointer. */
    void (*accept)(struct conn *c, void *arg);
    void *arg;
    /* The name of a superset of `alpn`, or NULL; borrowed for ever. The endpoint accepts
     * this name too, and every dial for `alpn` offers it first. The connection counts as
     * one of `alpn` in either case; see conn_is_extended(). */
    const char *extended_alpn;
    /* An overloaded endpoint drops the datagrams of this protocol first; see overload.h. */
    bool is_background;
    /* The protocol carries few bytes. A dialled connection then has datagrams of Ethernet's size at
     * most, in both directions: the probes for larger ones take up to 280 kB. */
    bool is_low_volume;
    /* Connections of this protocol may move to transport threads; see quic_config.threads. */
    bool is_bulk;
};

struct quic_way {
    struct addr addr;
    bool is_open;       /* in use, so other addresses did not answer lately */
    uint64_t silent_ms; /* for how long earlier dials have received no pong */
};
#define QUIC_WAYS_MAX 3

/* A way to peers that no socket reaches: through other nodes (relay/relay.h). Such a peer
 * has an address of its own here, which looks like one of IPv6 and means nothing to others.
 * A dial tries it after all others, and a connection can move from it to another one. */
struct quic_detour {
    /* The ways to this peer (NULL: to whoever answers), the best first. Asked for each dial,
     * with the addresses that it has. Returns how many. */
    size_t (*find)(const struct node_id *peer, const struct addr *addrs,
                   size_t len, struct quic_way out[static QUIC_WAYS_MAX],
                   void *arg);
    /* It may get lost, like any datagram. */
    void (*send)(const struct addr *to, const uint8_t *datagram, size_t len,
                 void *arg);
    /* A DISCO message proves that the peer sends from this address; `is_pong`: and that
     * it hears this node there. */
    void (*seen)(const struct node_id *peer, const struct addr *at,
                 bool is_pong, void *arg);
    /* It names its addresses, and pings ours now: quic_call_me(). */
    void (*called)(const struct node_id *peer, const struct addr *from,
                   const struct addr *addrs, size_t len, void *arg);
    /* A handshake on this circuit has authenticated the peer. Returns false if the circuit belongs
     * to another node; the connection is then closed. */
    bool (*met)(const struct node_id *peer, const struct addr *from, void *arg);
    /* See quic_forget_peer(). May be NULL. */
    void (*forget)(const struct node_id *peer, void *arg);
    /* The endpoint closes, and what went by detours has been sent. Last call. */
    void (*closed)(void *arg);
    void *arg;
};

/* Such an address; `id` tells them apart. */
#define QUIC_DETOUR_ID 12
enum quic_detour_kind {
    QUIC_NO_DETOUR,
    QUIC_BY_NODES, /* others are between */
    QUIC_BY_HTTPS, /* to the peer itself, where UDP does not get through */
    QUIC_BY_IROH   /* through a relay server of iroh */
};
void quic_detour_addr(const uint8_t id[static QUIC_DETOUR_ID],
                      enum quic_detour_kind kind, struct addr *out);
const uint8_t *quic_detour_id(const struct addr *a); /* NULL: it is none */
enum quic_detour_kind quic_detour_kind(const struct addr *a);

/* The reason of a close after `lossy` of the watch, with code 0. The peer then remembers
 * the path as well. */
#define QUIC_CLOSE_LOSSY "connect again, for another congestion control"

/* Told of every connection, whatever its protocol and whoever dialled: after
 * the handshake, so that the peer's id is proven, and at its end. Both may be
 * NULL. */
struct quic_watch {
    /* Before `accept` or the `done` of a dial. May close the connection with
     * conn_close(): it is then not handed on, and a dial fails with
     * ERR_ACCESS. */
    void (*opened)(struct conn *c, void *arg);
    /* After the connection's own `closed`; once for each `opened`. */
    void (*closed)(struct conn *c, const struct conn_end *end, void *arg);
    /* With `bbr_on_lossy`: a new connection to this peer would send faster, as its path
     * is long, or loses packets without being full. Comes again each round trip until it
     * answers true. May be NULL. A close for this reason has the text
     * QUIC_CLOSE_LOSSY. */
    bool (*lossy)(struct conn *c, void *arg);
    /* conn_remote() may be another one now. May be NULL. */
    void (*moved)(struct conn *c, void *arg);
    void *arg;
};

enum quic_cc { QUIC_CC_CUBIC, QUIC_CC_BBR };

#define QUIC_MAX_ADVERTISED 8

struct quic_config {
    struct loop *loop;         /* borrowed; must outlive the endpoint */
    const struct key *key;     /* borrowed; must outlive the endpoint */
    const struct addr *listen; /* sockets to bind; port 0 picks one */
    size_t listen_len;         /* 1..QUIC_MAX_SOCKETS */
    /* Addresses that lead here although no interface has them, as behind 1:1
     * NAT. Port 0: the port of the socket. */
    struct addr advertise[QUIC_MAX_ADVERTISED];
    size_t advertise_len;
    const struct quic_protocol *protocols;
    size_t protocols_len;
    enum quic_cc cc;
    bool bbr_on_lossy;        /* instead of CUBIC: see lossy.c */
    uint64_t idle_timeout_ms; /* offered; 30000 as iroh */
    uint64_t keep_alive_ms;   /* PING after so long without traffic; 0: off */
    uint64_t handshake_timeout_ms;
    size_t max_conns;           /* ceiling of connections, both directions */
    size_t max_conns_per_ip;    /* ceiling of incoming ones from one address */
    size_t retry_above;         /* more half-open handshakes: demand Retry */
    uint32_t max_streams;       /* concurrent bidi streams a peer may open */
    uint32_t max_uni_streams;   /* and unidirectional ones */
    uint64_t stream_window;     /* first receive window per stream, bytes */
    uint64_t max_stream_window; /* and where it may grow to */
    uint64_t conn_window;       /* the same per connection */
    uint64_t max_conn_window;
    size_t max_udp_payload; /* 1200..65527: largest payload that path MTU
                                 discovery may try */
    size_t socket_buffer;   /* SO_RCVBUF and SO_SNDBUF asked for, bytes */
    /* The most transport threads, up to QUIC_MAX_THREADS; 0: the loop handles all packets. Bulk
     * connections move there once they carry `thread_rate` bytes per second together. */
    size_t threads;
    uint64_t thread_rate;
    struct quic_watch watch;
    bool is_partial_ok; /* an address that cannot be bound is left out, as long
                           as one can be: quic_unbound() */
};

#define QUIC_MAX_SOCKETS 8
#define QUIC_MAX_THREADS 32

/* A suitable quic_config.threads: half of the usable cores, and at most eight. */
size_t quic_default_threads(void);

/* Fill in the values recommended in docs/internals/protocol.md and design. */
void quic_config_defaults(struct quic_config *cfg);

/* Bind and start.
 *   ERR_BUSY     an address is in use (em says which)
 *   ERR_ACCESS   a port may not be bound
 *   ERR_INVALID  no socket, or a limit out of range
 *   ERR_NOMEM, ERR_LIMIT, ERR_IO */
ERR_RESULT enum err quic_open(const struct quic_config *cfg, struct quic **out,
                              struct errmsg *em);

/* Close gracefully: refuse new ones, send CONNECTION_CLOSE on all
 * connections, run their `closed` callbacks, close the sockets. `done` runs
 * once from the loop, then `q` is gone. Connections by detours come first, as
 * others may carry their bytes; those others get up to 100 ms to send them. */
typedef void quic_closed_fn(void *arg);
void quic_close(struct quic *q, quic_closed_fn *done, void *arg);

/* Once; `d` is copied. */
void quic_set_detour(struct quic *q, const struct quic_detour *d);
/* A datagram has come that way; `from` is where answers go. The bytes are untrusted, and `len` may
 * be 0. Not from within a callback of a connection or a stream. */
void quic_detour_received(struct quic *q, const struct addr *from,
                          const uint8_t *datagram, size_t len);

/* Release what is cached for a peer that is not expected to return. */
void quic_forget_peer(struct quic *q, const struct node_id *peer);

/* Does an established connection use this address at present? */
bool quic_has_connection_at(const struct quic *q, const struct addr *remote);

/* Dials by this address have failed. `why` is copied into their error message; "":
 * the cause is unknown. Not from within a callback, as above. */
void quic_detour_lost(struct quic *q, const struct addr *detour,
                      const char *why);

/* To find a way without a detour: each side tells the other its addresses by a detour, and
 * both ping all of them at once, which lets the answers through their NATs. */
void quic_call_me(struct quic *q, const struct node_id *peer,
                  const struct addr *detour, const struct addr *own,
                  size_t len);
void quic_ping(struct quic *q, const struct node_id *peer,
               const struct addr *remote);
/* Connections to the peer that this node has dialled, and that use a detour, go on at this
 * address once it has answered. False: none can move now. */
bool quic_move(struct quic *q, const struct node_id *peer,
               const struct addr *to);
/* Those that have moved, and hear nothing there any more, go back. Returns how many have
 * moved. */
size_t quic_move_back(struct quic *q, uint64_t silent_ms);

/* Ask for a connection to a peer. Answers with an existing one when there is
 * one for this ALPN that this node may open streams on and that was heard of
 * lately. Otherwise tries the
 * addresses (DISCO ping to each, then QUIC to the first that pongs, else in
 * the order given). The result comes by `done`, once, from the loop, never
 * inside this call. On ERR_OK `done` gets a reference to `c` that
 * it owns (conn_unref() when done with it); otherwise `c` is NULL.
 *   ERR_AUTH         the address answered with another identity
 *   ERR_REFUSED      the peer does not speak this ALPN or closed at once. The
 *                    first to say so ends the dial: at once when nobody else
 *                    is left to be asked, else a quarter of a second later
 *   ERR_ACCESS       the watch closed it
 *   ERR_TIMEOUT      no answer from any address
 *   ERR_UNREACHABLE  the kernel refuses to send to every address
 *   ERR_LIMIT        max_conns reached
 *   ERR_CLOSED       the endpoint is closing
 *   ERR_CANCELLED    quic_dial_cancel()
 * `em` tells each address tried with its outcome; on ERR_OK it is empty unless
 * others had been tried in vain before.
 *
 * An answer other than ERR_OK from the call itself means that `done` will not
 * run: ERR_CLOSED, ERR_LIMIT (too many dials), ERR_INVALID (the protocol's
 * name), ERR_NOMEM. `out` may be NULL. */
typedef void quic_dial_fn(struct conn *c, enum err status,
                          const struct errmsg *em, void *arg);
struct dial;
ERR_RESULT enum err quic_dial(struct quic *q, const struct node_id *peer,
                              const struct addr *addrs, size_t addrs_len,
                              const char *alpn, uint64_t timeout_ms,
                              quic_dial_fn *done, void *arg, struct dial **out);
/* The same for protocols where a connection serves one purpose and ends with
 * it: always a new connection, which no other dial is ever given.
 *
 * `peer` NULL: whoever answers first; all addresses are tried at once. The handshake proves its id, which
 * conn_peer() tells; the user checks whether it is welcome. */
ERR_RESULT enum err quic_dial_fresh(struct quic *q, const struct node_id *peer,
                                    const struct addr *addrs, size_t addrs_len,
                                    const char *alpn, uint64_t timeout_ms,
                                    quic_dial_fn *done, void *arg,
                                    struct dial **out);

/* `done` will run with ERR_CANCELLED, from the loop. */
void quic_dial_cancel(struct dial *d);

/* The addresses the sockets are bound to (with wildcards as they are). */
size_t quic_bound(const struct quic *q, struct addr *out, size_t max);

/* Addresses of `listen` that could not be bound, with the reason: "1.2.3.4:5:
 * in use by someone else; ..."; "" when all are. Borrowed. */
const char *quic_unbound(const struct quic *q);

/* The addresses to publish, best first: the advertised ones, the mapped one, and
 * those of the sockets. A wildcard stands for the addresses of all interfaces
 * that are up, with bridges of containers and VMs last, and for loopback only
 * when there is nothing else. Returns at most QUIC_MAX_OWN_ADDRS, so that a
 * peer dials all of them. */
#define QUIC_MAX_OWN_ADDRS 14
size_t quic_addresses(const struct quic *q, struct addr *out, size_t max);
/* The same without those that probably no other machine reaches. */
size_t quic_outward_addresses(const struct quic *q, struct addr *out,
                              size_t max);
/* Does this address, published or not, lead to this endpoint? */
bool quic_is_own_address(const struct quic *q, const struct addr *a);
/* A router forwards this address to the endpoint. Port 0: none does. */
void quic_set_mapped(struct quic *q, const struct addr *mapped);

/* Walk all established connections, in no order. */
void quic_each_conn(struct quic *q, void (*fn)(struct conn *c, void *arg),
                    void *arg);

/* The mean round-trip time of the latest connections, or 0 if there are none. It estimates
 * how slowly a peer without a connection will respond. */
uint64_t quic_mean_rtt_ms(const struct quic *q);

/* The time that a dial adds to its timeout, and waits before it tries a relay circuit. It is 0
 * unless all peers are slow, when an abandoned handshake would only add to their load. */
uint64_t quic_dial_slack_ms(const struct quic *q);

/* Has this node read datagrams late in the last seconds, because it cannot keep up? The silence of a
 * peer then proves nothing, because its response may be waiting in the socket. Dials postpone
 * their relay circuits meanwhile. */
bool quic_is_behind(const struct quic *q);

/* Counters since the start; all only rise but the gauges. They lag as conn_stats does. */
struct quic_stats {
    uint64_t conns_open;    /* gauge */
    uint64_t threads;       /* gauge: transport threads that have started */
    uint64_t handshakes_ok; /* both directions */
    uint64_t handshakes_failed;
    uint64_t retries_sent;
    uint64_t stateless_resets_sent;
    uint64_t datagrams_rx, datagrams_tx;
    uint64_t bytes_rx, bytes_tx; /* UDP payload */
    uint64_t packets_lost;       /* as ngtcp2 declares them */
    uint64_t datagrams_dropped;  /* not for us, malformed, over a ceiling */
    uint64_t disco_pings_rx, disco_pongs_rx, disco_rejected;
    uint64_t limits_hit; /* how often any ceiling was met */
};
void quic_get_stats(const struct quic *q, struct quic_stats *out);

/* A ceiling of so many a second, with one second's worth of burst.
 *
 * Thread: none of its own. */
struct rate {
    uint64_t full_ns; /* when all that was taken will have come back */
};

/* May one more happen now? If so, it is taken. */
static inline bool rate_take(struct rate *r, uint64_t per_s, uint64_t now_ns)
{
    uint64_t base = r->full_ns > now_ns ? r->full_ns : now_ns;

    if (base - now_ns > CLOCK_NS_PER_S)
        return false;
    r->full_ns = base + CLOCK_NS_PER_S / per_s;
    return true;
}
