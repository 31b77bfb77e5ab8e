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

/* Is `n` a subtree of zeros whose parent is absent? This needs only the value of `n`,
 * whereas outboard_split() may have to hash the halves. */
bool outboard_is_omitted(const uint8_t *outboard, uint64_t size,
                         const struct outboard_node *n);

/* Selects the nodes whose parents outboard_read() leaves out, with their descendants. */
typedef bool outboard_skip_fn(void *arg, const struct outboard_node *n);

/* `skip` may be NULL. */
struct outboard_reader {
    tree_sink_fn *sink;
    outboard_skip_fn *skip;
    void *arg;
};

/* Pass to the sink, singly and in pre-order, the parents of `n` and its descendants
 * that lie above any of the groups [begin, end).
 *   ERR_NOT_FOUND  a parent is missing or damaged
 *   others         the error of the sink */
ERR_RESULT enum err outboard_read(const uint8_t *outboard, uint64_t size,
                                  const struct outboard_node *n, uint64_t begin,
                                  uint64_t end,
                                  const struct outboard_reader *r);
