/* Connections by HTTPS between nodes, for machines that no UDP reaches: relay/relay.h.
 *
 *     relay ─ socket pair ─ a thread ─ TLS ─ a thread ─ socket pair ─ relay
 *
 * A node takes them at the TCP port of the same number as that of p2p.listen. What they carry
 * are the datagrams of QUIC, by which both prove who they are: so the certificate is checked
 * by nobody, and whoever may send a datagram may do this. A client that has not proved a key
 * is disconnected after 10 s, or earlier when a new client needs its slot.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"

struct node;
struct tunnels;

/* Listen, and give the node its `tunnels`. An address that cannot be bound is only logged.
 * ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err tunnels_new(struct node *n, struct tunnels **out);
/* Ends all connections. Before node_close(). May be NULL. */
void tunnels_free(struct tunnels *ts);
