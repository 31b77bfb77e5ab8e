/* Takes from an older version of a blob, its base, what the new version shares with it,
 * so that only the rest is fetched:
 *
 *     base_copy_start() -> `compared`: fetch the other groups -> `copied` ... -> `done`
 *
 * The groups are found by comparing the hash trees of both (crypto/tree_diff.h). A source
 * that speaks `/firn/blobs/1` sends what is needed of the new tree. Without one, without a
 * base, or with one that is no larger than a group, nothing is the same, which is no
 * error. The same holds if the new version does not fit beside the base, which cannot be evicted
 * while it is open. Blocks that have moved are found later, during the fetch (matcher.h).
 *
 * Thread: the loop; the callbacks too, never inside a call. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/ranges.h"
#include "crypto/hash.h"

struct base_copy;
struct blob;
struct sources;
struct transfers;

/* The result of the comparison. All of it is borrowed. */
struct base_comparison {
    const struct ranges *copied; /* groups that will be copied */
    const struct ranges *same;   /* groups that are equal in both versions */
    struct blob *blob;           /* NULL: the new version is not open */
    struct blob *base;           /* NULL: no blocks can be matched */
    bool is_optional;            /* as in base_copy_config */
};

struct base_copy_ops {
    /* Once. May free the copy. */
    void (*compared)(const struct base_comparison *c, void *arg);
    /* So many more bytes were copied. Must not free the copy. */
    void (*copied)(uint64_t bytes, void *arg);
    /* Once, after them. Groups that turned out to be damaged are still missing. Free the
     * copy now or later. */
    void (*done)(void *arg);
};

struct base_copy_config {
    struct transfers *transfers; /* borrowed, as all here */
    struct hash hash;
    struct hash base;
    struct blob
        *partial; /* what is held of the new version, or NULL; borrowed for the
                             call */
    struct sources *sources;
    bool is_searching; /* more may be found: base_copy_searched() */
    bool is_cached;    /* a new blob is a by-product */
    /* The node chose the base, not the user; see matcher_config.is_base_private. */
    bool is_optional;
    const struct base_copy_ops *ops;
    void *arg;
};

/* ERR_NOMEM */
ERR_RESULT enum err base_copy_start(const struct base_copy_config *cfg,
                                    struct base_copy **out);

/* A source was added to the list, or the search for sources is over. */
void base_copy_source(struct base_copy *bc);
void base_copy_searched(struct base_copy *bc);

/* Content bytes that were copied, and that came with the tree. */
struct base_copy_progress {
    uint64_t copied;
    uint64_t fetched;
    uint64_t size; /* 0: not yet known */
};
void base_copy_get_progress(const struct base_copy *bc,
                            struct base_copy_progress *out);

/* No callback runs any more. May be NULL. */
void base_copy_free(struct base_copy *bc);
