/* The hints in a join response: the addresses of members, and the Raft voters. With them, a new
 * member dials the other members directly and queries only voters for the leader. Hints are
 * unverified; the handshake proves who is at an address.
 *
 * Thread: none of its own. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/addr.h"
#include "base/buf.h"
#include "crypto/id.h"
#include "peers/peer_wire.h"

#define JOIN_HINT_NODES 512
#define JOIN_HINT_ADDRS 3 /* for each node */
#define JOIN_HINT_VOTERS 10

struct join_hint {
    struct node_id id;
    struct addr addrs[JOIN_HINT_ADDRS];
    size_t len;
};

/* Too large for the stack. */
struct join_hints {
    struct join_hint nodes[JOIN_HINT_NODES];
    size_t nodes_len;
    struct node_id voters[JOIN_HINT_VOTERS];
    size_t voters_len;
};

/* Add a node with the first of its addresses that another node can dial. Does nothing if there is
 * no such address, or if the hints are full or already contain the node. */
void join_hints_add(struct join_hints *h, const struct node_id *id,
                    const struct addr *addrs, size_t len);

void join_hints_write(struct field_writer *w, const struct join_hints *h);
/* Returns false if the hints are malformed. Skips unknown hints and those beyond the limits. */
bool join_hints_read(struct cursor *c, struct join_hints *out);
