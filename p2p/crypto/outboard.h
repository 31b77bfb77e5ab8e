/* Reads verified parents from a stored outboard, from the root down.
 *
 * An outboard need not contain the parents inside a subtree of zeros of at most
 * ZEROS_MAX_GROUPS groups. If a stored parent does not hash to the value of its
 * node, the node is therefore compared with the value of zeros at its position.
 * Only if the two are equal is the subtree taken for zeros, so a lost parent is
 * never mistaken for them.
 *
 * Thread: any but the loop, because zeros may have to be hashed (zeros.h). */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/tree.h"

struct outboard_node {
    uint64_t first, groups;
    uint64_t index;    /* of its parent, if it has more than one group */
    struct hash value; /* verified up to the root */
    bool is_zero;      /* known to be all zeros; false proves nothing */
};

/* The node of the whole blob. */
struct outboard_node outboard_root(const struct hash *root, uint64_t size);

/* Get the parent and the children of a node of at least two groups. If the
 * parent had to be computed, both children are marked as zero. Returns false if
 * the parent is missing or damaged. `left` or `right` may be `n`. */
bool outboard_split(const uint8_t *outboard, uint64_t size,
                    const struct outboard_node *n,
                    uint8_t pair[static TREE_PARENT],
                    struct outboard_node *left, struct outboard_node *right);

/* Pass to `sink`, singly and in pre-order, the parents of `n` and its descendants
 * that lie above any of the groups [begin, end).
 *   ERR_NOT_FOUND  a parent is missing or damaged
 *   others         the error of the sink */
ERR_RESULT enum err outboard_read(const uint8_t *outboard, uint64_t size,
                                  const struct outboard_node *n, uint64_t begin,
                                  uint64_t end, tree_sink_fn *sink, void *arg);
