/* Why this node keeps content, and what the cluster loses with a member.
 *
 *     holds_new -> holds_stop -> holds_close, before the modules of holds_config are freed
 *               -> holds_free, after node_close()
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "images/lifecycle/hold_kinds.h"
#include "images/overlays.h"

struct config_replicas;
struct configs;
struct consensus;
struct holds;
struct leases;
struct node;
struct survey;

/* All pointers are borrowed. */
struct holds_config {
    struct node *node;
    struct survey *survey;
    struct leases *leases;
    struct overlays *overlays;
    struct consensus *consensus;
    struct configs *configs;
    struct config_replicas *config_replicas;
};

/* ERR_NOMEM. If `*out` is set, it must be closed and freed even then. */
ERR_RESULT enum err holds_new(const struct holds_config *cfg,
                              struct holds **out);
/* Call this twice a second. */
void holds_tick(struct holds *h);
/* The node begins to stop: loss reports no longer wait. The next two functions end all calls with
 * ERR_CLOSED. All three accept NULL. */
void holds_stop(struct holds *h);
void holds_close(struct holds *h);
void holds_free(struct holds *h);

/* One reason for which this node keeps a blob. */
struct hold_item {
    enum hold_kind kind;
    char name[OVERLAY_PATH_SIZE]; /* for an overlay, its path */
    /* The blob itself, or a folder that contains the blob. */
    struct hash hash;
    /* Of the command that releases the hold. Unused ones are "". */
    char arguments[2][HOLD_NAME_SIZE];
    bool is_superseded; /* a value of a document that only a prune releases */
};

/* List the holds on a blob, in an order in which they can be released. `at` is borrowed for the call, which may occur inside holds_list().
 * ERR_NOT_FOUND: the node has nothing of the blob. Other errors are those of the store. */
typedef void holds_list_fn(enum err e, const struct hold_item *at, size_t len,
                           void *arg);
void holds_list(struct holds *h, const struct hash *hash, holds_list_fn *done,
                void *arg);
