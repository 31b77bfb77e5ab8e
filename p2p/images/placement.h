/* Chooses the nodes that should hold the replicas of an image.
 *
 * Every node computes the same result from the same table of nodes, so placement needs no
 * coordination. The method is weighted rendezvous hashing. Each node gets a cost that is computed
 * from its id, its weight and the image's hash. The nodes with the lowest costs are chosen. Images
 * are thus distributed according to weight. When a node joins or leaves, only that node's share of
 * the replicas moves.
 *
 * Thread: any; pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/hash.h"
#include "crypto/id.h"

#define PLACEMENT_ALL SIZE_MAX

struct placement_node {
    struct node_id id;
    /* The binary logarithm of the node's capacity. The logarithm rarely changes, which keeps
     * placement stable. */
    uint8_t weight;
    const char *labels; /* one "KEY=VALUE\n" line per label; borrowed */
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

/* Write the indexes of the eligible nodes to `out` in order of preference, and return the number of
 * indexes. `out` must have `len` elements. Replicas belong on the first `policy->replicas`
 * available nodes in this order. */
size_t placement_order(const struct placement_node *nodes, size_t len,
                       const struct placement_policy *policy,
                       const struct hash *image, size_t *out);
