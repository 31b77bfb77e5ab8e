/* The endpoint's behaviour when this node or its peer cannot keep up.
 *
 * A socket buffer holds more than a minute of work for a node that gets little CPU time. Without
 * a limit on that delay, every response is late, and peers add retransmissions and new handshakes.
 * The endpoint therefore drops late datagrams before it decrypts them: first those of background
 * protocols, and then the handshakes that have not begun. QUIC responds to the loss with backoff.
 *
 * Thread: none of its own. No I/O and no clock. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct conn;

/* A socket has a backlog if it was never empty during this time. A process that was only paused
 * catches up sooner, and drops nothing. */
#define OVERLOAD_BACKLOG_MS 1000
#define OVERLOAD_BACKGROUND_MS 500
#define OVERLOAD_HANDSHAKE_MS 4000 /* most dials have been abandoned by then */
#define OVERLOAD_BEHIND_MS 5000    /* see quic_is_behind() */

/* Should a datagram be dropped that has waited `delay_ms` in a backlog? `c` is its connection, or
 * NULL if it has none. */
bool overload_drops(const struct conn *c, uint64_t delay_ms);

/* The interval of the probes that conn_set_probe() has requested at `probe_ms`. It grows while the
 * peer is slow or silent, because many nodes may be waiting for the same peer. */
uint64_t overload_probe_ms(uint64_t probe_ms, uint64_t rtt_ms,
                           uint64_t silent_ms);

/* See quic_dial_slack_ms(). */
uint64_t overload_slack_ms(uint64_t mean_rtt_ms);
