/* Why this node keeps content, and what the cluster loses with a member.
 *
 *     holds_new -> holds_stop -> holds_close, before the modules of holds_config are freed
 *               -> holds_free, after node_close()
 *
 * Thread: the loop. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "images/overlays.h"
#include "store/cache_stats.h"
#include "store/named/hold_kinds.h"
#include "store/remove.h"

struct config_replicas;
struct configs;
struct consensus;
struct file_copies;
struct holds;
struct leases;
struct node;
struct rollouts;
struct survey;

/* All pointers are borrowed. */
struct holds_config {
    struct node *node;
    struct hosts *hosts;
    struct survey *survey;
    struct leases *leases;
    struct overlays *overlays;
    struct consensus *consensus;
    struct configs *configs;
    struct config_replicas *config_replicas;
    struct rollouts *rollouts;
    struct file_copies *file_copies;
};

/* ERR_NOMEM. If `*out` is set, it must be closed and freed even then. */
ERR_RESULT enum err holds_new(const struct holds_config *cfg,
                              struct holds **out);
/* Call this on every tick. */
void holds_tick(struct holds *h);
/* A version has left the catalogue. `h` may be NULL. */
void holds_note_deletion(struct holds *h);
/* The node begins to stop: loss reports no longer wait. The next two functions end all calls with
 * ERR_CLOSED. All three accept NULL. */
void holds_stop(struct holds *h);
void holds_close(struct holds *h);
void holds_free(struct holds *h);

/* Set either `hash`, for the holds on this node's copy, or the next three fields, for the holds of the
 * cluster on a version. All pointers are borrowed. */
struct hold_query {
    const struct hash *hash;
    const char *name, *version;
    json_t *histories; /* from histories_read() */
    /* Called for each hold, unless NULL. `name` and `argument` may be "". */
    void (*found)(const struct hold_query *q, const char *name,
                  const char *argument);
    void *arg;
    /* ---- */
    enum hold_kind kind;    /* of the hold that is being reported */
    unsigned kinds, blocks; /* bits for the holds before it */
    const struct image *image;
    enum err err; /* ERR_NOMEM: holds on the version may be missing */
};

/* Find the holds that owners compute, and return what they block (enum hold_block). The store itself
 * enforces the stored holds, in the transaction that deletes a blob. */
unsigned holds_query(const struct holds *h, struct hold_query *q);

/* The same for store_set_holds(). The holds are unknown while `h` is NULL, and after holds_close(). */
enum store_hold holds_find_strongest(const struct holds *h,
                                     const struct hash *hash);

/* Measure the cached files that VMs, overlays and shares keep from eviction. See store_sum_cached(). */
void holds_measure_cache(struct holds *h, cache_sum_fn *done, void *arg);

/* One reason for which this node keeps a blob. */
struct hold_item {
    enum hold_kind kind;
    char name[OVERLAY_PATH_SIZE]; /* for an overlay, its path */
    /* The blob itself, or a folder that contains the blob. */
    struct hash hash;
    /* Of the command that releases the hold. Unused ones are "". */
    char arguments[2][HOLD_NAME_SIZE];
    bool
        is_on_version; /* the cluster keeps the version `name`, not this copy */
    bool
        is_row; /* of a file of the cluster; otherwise, a file or folder is a kept blob */
    bool is_unlisted;   /* a replica of a version that the catalogue lacks */
    bool is_superseded; /* a value of a document that only a prune releases */
};

/* List the stored and computed holds on a blob, and `with_versions` those on its versions,
 * in an order in which they can be released. `at` is borrowed for the call, which may occur inside holds_list().
 * ERR_NOT_FOUND: the node has nothing of the blob. Other errors are those of the store.
 * `is_cancelled` is passed to store_find_reasons(). */
typedef void holds_list_fn(enum err e, const struct hold_item *at, size_t len,
                           void *arg);
void holds_list(struct holds *h, const struct hash *hash, bool with_versions,
                const atomic_bool *is_cancelled, holds_list_fn *done,
                void *arg);
