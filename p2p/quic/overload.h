/* The endpoint's behaviour when this node or its peer cannot keep up.
 *
 * A socket buffer holds more than a minute of work for a node that gets little CPU time. Without
 * a limit on that delay, every response is late, and peers add retransmissions and new handshakes.
 * The endpoint therefore drops late datagrams before it decrypts them: first those of background
 * protocols, and then the handshakes that have not begun. QUIC responds to the loss with backoff.
 *
 * Long before that, it paces incoming handshakes, so that established connections stay responsive.
 * It defers the others with a Retry, on which a client waits instead of trying a circuit.
 *
 * A node whose socket has a backlog, or whose loop runs late, is *behind* (quic_is_behind()). It
 * extends its timeouts and starts fewer handshakes, as in Lifeguard (Dadgar et al., 2018).
 *
 * Thread: the loop. No I/O. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct conn;
struct node_id;
struct quic;
struct quic_datagram;

/* The reason with which a protocol closes a connection whose peer has stopped responding. The owner
 * of the endpoint can then tell that close from the end of an idle connection. */
#define CLOSE_REASON_SILENT "nothing was heard"

/* A socket has a backlog if it was never empty during this time. A process that was only paused
 * catches up sooner, and drops nothing. */
#define OVERLOAD_BACKLOG_MS 1000
/* So many runs of a backlog are read in any case. They cost milliseconds, whereas a sender whose
 * round trips have become long needs many seconds to repair their loss. */
#define OVERLOAD_BACKLOG_RUNS 512
#define OVERLOAD_BACKGROUND_MS 500
#define OVERLOAD_HANDSHAKE_MS 4000  /* most dials have been abandoned by then */
#define OVERLOAD_BEHIND_MS 5000     /* see quic_is_behind() */
#define OVERLOAD_GRACE_MAX_MS 15000 /* the longest extension of a timeout */
#define OVERLOAD_NORMAL_LAG_MS 300  /* of a busy but healthy loop */
#define OVERLOAD_RECOVERY_MS 700    /* see overload_is_recovering() */
/* Incoming handshakes are paced once datagrams wait this long in the socket. */
#define OVERLOAD_PACE_MS 100
#define OVERLOAD_PACED_PER_S 20
/* The dial budget: dials whose handshakes are in progress at the same time. */
#define OVERLOAD_DIALS 64
#define OVERLOAD_DIALS_BEHIND 4

/* Should a datagram be dropped that has waited `delay_ms` in a backlog? `c` is its connection, or
 * NULL if it has none. */
bool overload_drops(const struct conn *c, uint64_t delay_ms);

/* The interval of the probes that conn_set_probe() has requested at `probe_ms`. It grows while the
 * peer is slow or silent, because many nodes may be waiting for the same peer. */
uint64_t overload_probe_ms(uint64_t probe_ms, uint64_t rtt_ms,
                           uint64_t silent_ms);

/* See quic_dial_slack_ms(). */
uint64_t overload_slack_ms(uint64_t mean_rtt_ms);

/* The new end of the time in which a node is behind, after a timer has fired `lag_ms` late at
 * `now_ms`. One pause counts for a few seconds, however long it was; repeated lag accumulates. */
uint64_t overload_add_lag(uint64_t until_ms, uint64_t lag_ms, uint64_t now_ms);

/* The time to add to a timeout because this node is behind; 0 if it is not, or if `q` is NULL. */
uint64_t overload_grace_ms(const struct quic *q);

/* Is this node behind, but punctual for OVERLOAD_RECOVERY_MS? It still excuses silent links, because
 * its peers may be backing off, but it dials and replaces stalled sources at the normal pace. */
bool overload_is_recovering(const struct quic *q);

/* May the handshake that `d` begins be served now? If so, it is counted. */
bool overload_admits(struct quic *q, const struct quic_datagram *d);

/* The size of the dial budget for a dial to `peer`. A part of the budget is reserved, so that
 * neither background protocols nor silent peers can exhaust it. */
size_t overload_dial_limit(const struct quic *q, const struct node_id *peer,
                           const char *alpn, bool has_pong);

/* Exempt later handshakes with the peer of the open connection `c` from pacing and from the dial
 * budget. The endpoint remembers the latest QUIC_MAX_PREFERRED peers. */
void overload_prefer_peer(struct conn *c);

/* Stop counting `c` against the connection limits, unless they differ from their defaults.
 * The caller must bound the number of such connections. May be repeated. */
void overload_exempt(struct conn *c);
