/* Chooses the nodes that should hold the replicas of an image.
 *
 * Every node computes the same result from the same table of nodes, so placement needs no
 * coordination. Each node gets a cost from its id, its weight and the image's hash
 * (weighted rendezvous hashing), and the lowest costs win. Images thus spread by weight,
 * and a node that joins or leaves moves only its own share.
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
    /* The binary logarithm of the node's capacity. It rarely changes, which keeps
     * placement stable. */
    uint8_t weight;
    const char *labels; /* "KEY=VALUE\n" for each; borrowed */
};

/* Which nodes may hold replicas, and how many replicas are required. */
struct placement_policy {
    size_t replicas; /* or PLACEMENT_ALL */
    /* The labels that a node must have, in the form above; "": none. */
    const char *where;
    /* Replicas go to nodes with different values of this label where possible; "": no
     * such label. */
    const char *spread;
};

/* The weight of a node with this capacity. */
uint8_t placement_weight(uint64_t bytes);

/* Write the indexes of the eligible nodes to `out` in order of preference, and return
 * their number. `out` must have `len` elements. The first `replicas` of these nodes
 * that are available should hold a replica. */
size_t placement_order(const struct placement_node *nodes, size_t len,
                       const struct placement_policy *policy,
                       const struct hash *image, size_t *out);
