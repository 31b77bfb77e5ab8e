/* Keeps a connection on the best network that works; path_rank.h defines the order.
 *
 * QUIC lets only the side that dialled change the path. That side pings the peer's addresses while
 * the connection is silent or a better address is known, and moves to the best one that responds.
 * A working connection on its best path sends nothing.
 *
 * Thread: the loop. */
#pragma once

#include "quic/disco.h"
#include "quic/subnet.h"

/* Apply p2p.networks; `rules` is copied. A forbidden network is the last resort, so that no rule
 * can split a cluster. The protocol `bulk_alpn` (borrowed for ever) lacks this last resort if the
 * peer has been a neighbour on an allowed network; see forbidden.h. */
void quic_set_networks(struct quic *q, const struct subnet_rules *rules,
                       const char *bulk_alpn);

/* Add an address of the peer to a dialled connection; see path_rank() for `is_secondary`. Without
 * memory, the address is ignored. */
void steer_add(struct conn *c, const struct addr *a, bool is_secondary);

/* Call about once a second, and not from a callback of a connection. */
void steer_poll(struct conn *c);

/* For disco.c. */
void steer_pong(struct quic *q, const struct disco_msg *pong);
