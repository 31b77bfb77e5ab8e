/* Hole punching with non-members.
 *
 * Thread: the loop. */
#pragma once

struct node_id;
struct relay;

/* `peer` was granted content, for example by a ticket. If it is connected through an iroh relay, it
 * may now learn this node's addresses, and have its own pinged. */
void relay_allow_direct(struct relay *r, const struct node_id *peer);
