/* HTTPS tunnels between nodes, for networks that block UDP; see relay/relay.h.
 *
 *     relay ─ socket pair ─ a thread ─ TLS ─ a thread ─ socket pair ─ relay
 *
 * A node accepts tunnels on the TCP port with the same number as p2p.listen. A tunnel carries
 * QUIC datagrams, and QUIC authenticates both ends. The TLS certificate is therefore not
 * checked, and any client may open a tunnel. After connecting, a client must authenticate by
 * proving that it holds a node key. An unauthenticated client is disconnected after 10 s, or
 * earlier if a new client needs its slot.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"

struct node;
struct tunnels;

/* Start listening and set `n->tunnels`. A failure to bind an address is only
 * logged. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err tunnels_new(struct node *n, struct tunnels **out);
/* Close all tunnels. Call this before node_close(). Accepts NULL. */
void tunnels_free(struct tunnels *ts);
