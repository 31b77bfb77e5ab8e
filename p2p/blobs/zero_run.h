/* The data for sending a run of groups with zeros in the plain stream.
 *
 * The store may lack the parents inside zeros, and reading a hole through the
 * mapping would take memory. A worker therefore collects the run's parents
 * beforehand, and zero groups are sent from one shared buffer.
 *
 * Thread: none of its own. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/ranges.h"
#include "crypto/bao.h"

struct blob;

struct run_parent {
    uint64_t index;
    uint8_t pair[TREE_PARENT];
};

struct zero_run {
    struct zero_run *next; /* for its owner */
    struct range groups;
    struct ranges zeros;
    size_t len;
    struct run_parent parents[]; /* above the groups, in pre-order */
};

/* Prepare the checked groups [begin, end). Subtrees of zeros within the groups `items` are
 * left out, because each is sent as one item. Call it on a worker.
 * ERR_CORRUPT, ERR_NOMEM */
ERR_RESULT enum err zero_run_new(const struct blob *b, uint64_t begin,
                                 uint64_t end, struct range items,
                                 struct zero_run **out);
void zero_run_free(struct zero_run *r); /* may be NULL */

/* Redirect a piece of the encoder that is a parent or a zero group of the run. A
 * parent is then valid only as long as the run is. */
void zero_run_apply(const struct zero_run *r, const uint8_t *outboard,
                    struct bao_piece *p);
