/* Keeps file data off the subnets that p2p.networks forbids, and records where that failed.
 *
 * A peer that has been a neighbour on an allowed subnet is remembered until the rules change, because
 * a host that loses its address looks like one that never had the network.
 *
 * Thread: the loop. */
#pragma once

#include "quic/endpoint.h"

/* The reason in the message of a failed dial. */
#define FORBIDDEN_REASON "forbidden by p2p.networks"
#define FORBIDDEN_PEERS_MAX 16384 /* further peers are not remembered */

/* False for a relayed path. */
bool forbidden_contains(const struct quic *q, const struct addr *a);

/* Report an address of the peer. */
void forbidden_note_address(struct quic *q, const struct node_id *peer,
                            const struct addr *a);

/* The peer's latest address on an allowed common subnet, or NULL. Borrowed until the rules change. */
const struct addr *forbidden_find_alternative(const struct quic *q,
                                              const struct node_id *peer);

/* Is this a connection for file data on a forbidden subnet, although the peer has an alternative? */
bool forbidden_bars(const struct conn *c);

/* Report that the connection is carrying file data. Logs a warning if its subnet is forbidden. */
void forbidden_note_data(const struct conn *c);

/* Has the peer's file data crossed a forbidden subnet in the last ten minutes? */
bool forbidden_was_used(const struct quic *q, const struct node_id *peer);

/* For forbidden.c; own_addrs.c owns the map and frees its values. */
struct map *quic_forbidden_peers(const struct quic *q);
