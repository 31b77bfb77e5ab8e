/* The spanning tree along which a lookup reaches the unlinked members. Pure.
 *
 * Thread: none of its own. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "crypto/id.h"
#include "peers/peer_wire.h"
#include "peers/topology.h"

#define TREE_NONE SIZE_MAX

/* A member other than the root. Members refer to each other by their index in one array. */
struct tree_member {
    struct node_id id;
    bool is_linked;    /* to the root */
    bool is_wanted;    /* the query must reach it */
    bool may_forward;  /* it may be an inner node */
    size_t bad_parent; /* must not be its parent; TREE_NONE: no restriction */
    /* Results: */
    size_t parent;  /* TREE_NONE for a linked member, and outside the tree */
    unsigned depth; /* 1 for a linked member; 0 outside the tree */
};

/* Build a shallow tree from the links of `graph`. The tree contains the wanted members that can be
 * reached, and the inner nodes that lead to them. `members` must be sorted by id. ERR_NOMEM */
ERR_RESULT enum err tree_build(const struct topology *graph,
                               struct tree_member *members, size_t len);

/* Write the descendants of member `top` in the order of a QUERY frame, and return their number.
 * `out` must have room for `len` elements. */
size_t tree_write(const struct tree_member *members, size_t len, size_t top,
                  struct node_branch *out);
