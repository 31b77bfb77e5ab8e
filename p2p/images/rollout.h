/* Orders the nodes that fetch one image at the same time, so that they do not all request it from
 * the few nodes that have it.
 *
 * The holders are followed by the fetching nodes. These form a binary tree: the fetching node at
 * position i downloads from the node at position i / 2, its parent, as the parent's data arrives.
 * A node also uses any other source that it finds, but spares the nodes before its parent. If
 * the parent is slow or fails, the node waits for a limited time and then uses those nodes too.
 * The members need not agree on the order, because it affects only the speed.
 *
 * Thread: any; pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/hash.h"
#include "crypto/id.h"
#include "images/roster.h"

/* Fewer nodes than this share the load without an order. */
#define ROLLOUT_MIN_NODES 9
/* The time for the first data to pass one level of the tree, with a margin. */
#define ROLLOUT_LEVEL_MS 2000

struct rollout {
    struct node_id parent;
    size_t spared_len;
    uint64_t spare_ms; /* how long the spared nodes are not used at all */
};

/* Find the place of the node `self`. `states` is the result of assignment_make(). `spared` must
 * have space for every node of the roster; if it receives any nodes, the first is a holder.
 * Returns false if `self` needs no parent, because few nodes are fetching or none has the image. */
bool rollout_place(const struct roster *r, const uint8_t *states,
                   const struct hash *image, size_t self, struct rollout *out,
                   struct node_id *spared);
