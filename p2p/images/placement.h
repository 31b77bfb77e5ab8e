/* Ranks the nodes that may hold the replicas of an image.
 *
 * Every node computes the same result from the same table of nodes, so placement needs no
 * coordination. The method is weighted rendezvous hashing. Each node gets a cost that is computed
 * from its id, its weight and the image's hash. The nodes with the lowest costs are chosen. Images
 * are thus distributed according to weight. When a node joins or leaves, only that node's share of
 * the replicas moves. Ephemeral members follow all permanent members, and draining nodes are
 * left out.
 *
 * Thread: any; pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"

#define PLACEMENT_ALL SIZE_MAX
#define PLACEMENT_SITE "site" /* the label that names a failure domain */

struct placement_node {
    struct node_id id;
    /* The binary logarithm of the node's capacity. The logarithm rarely changes, which keeps
     * placement stable. */
    uint8_t weight;
    const char *labels; /* one "KEY=VALUE\n" line per label; borrowed */
    bool is_ephemeral, is_draining;
};

/* Which nodes may hold replicas, and how many replicas are required. */
struct placement_policy {
    size_t replicas; /* or PLACEMENT_ALL */
    /* The labels that a node must have, in the format of placement_node.labels; "" if none are
     * required. */
    const char *where;
    /* Replicas go to nodes with different values of this label where possible. "" disables this
     * rule. */
    const char *spread;
};

/* The weight of a node with this capacity. */
uint8_t placement_weight(uint64_t bytes);

/* All nodes without the label PLACEMENT_SITE count as one site. */
bool placement_share_site(const struct placement_node *a,
                          const struct placement_node *b);

/* The `spread` of a policy that is being set without one: PLACEMENT_SITE or "". `old` is the policy
 * that it replaces, or NULL. The result is stored with the policy, so later changes of the cluster move no replica. */
const char *placement_default_spread(const struct placement_node *nodes,
                                     size_t len,
                                     const struct placement_policy *policy,
                                     const struct placement_policy *old);

/* Write the indexes of the eligible nodes to `out` in order of preference, and return the number of
 * indexes. `out` must have `len` elements. Replicas belong on the first `policy->replicas`
 * available nodes in this order. */
size_t placement_order(const struct placement_node *nodes, size_t len,
                       const struct placement_policy *policy,
                       const struct hash *image, size_t *out);

/* The nodes that are eligible under one policy. A pool yields the order of placement_order() one
 * node at a time, so that a caller who needs three nodes does not pay for ranking 300. */
struct placement_pool {
    size_t len;
    /* The remaining fields are private. */
    struct placement_candidate *at;
    size_t permanent; /* the first candidates are the permanent members */
    uint64_t image;
    size_t ranked;
    size_t *round; /* the best remaining candidate of each group */
    size_t round_len;
};

/* The pool refers to `nodes` by index, and keeps no pointer. On ERR_NOMEM the pool is empty. */
ERR_RESULT enum err placement_pool_init(struct placement_pool *p,
                                        const struct placement_node *nodes,
                                        size_t len,
                                        const struct placement_policy *policy);
void placement_pool_clear(struct placement_pool *p);
/* Enumerate the eligible nodes without ranking them, permanent members first. `i` must be less
 * than `p->len`. */
size_t placement_pool_node(const struct placement_pool *p, size_t i);

/* Start to rank the nodes for an image. Each of the next `p->len` calls to placement_next()
 * returns the index of one node, in order of preference. */
void placement_start(struct placement_pool *p, const struct hash *image);
size_t placement_next(struct placement_pool *p);
