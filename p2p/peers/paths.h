/* Shortest paths in the peer graph, for relay circuits. Pure.
 *
 * Thread: none of its own. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "crypto/id.h"
#include "peers/topology.h"

/* Find the next hop on the best path from `from` to `to` that contains no node
 * of `avoid`. With `must_detour`, the direct link to `to` is not used. The best
 * path has the lowest round-trip time, counting 20 ms for each intermediate
 * node. Returns false if there is no path. */
bool paths_next_hop(const struct topology *t, const struct node_id *from,
                    const struct node_id *to, const struct node_id *avoid,
                    size_t avoid_len, bool must_detour, struct node_id *out);
