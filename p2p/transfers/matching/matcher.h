/* Block matching for one fetch: finds the blocks of the new blob in its base, wherever they
 * have moved, so that requests can omit them.
 *
 *     matcher_is_ready() false -> block lists arrive -> `progress` -> ... true -> matcher_omit()
 *
 * Matching never fails. If a list, memory or the base is unavailable, fewer blocks are
 * omitted. The receiver verifies every group, so a wrong match costs only bytes.
 *
 * Thread: the loop; the callback too, never inside a call. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "base/ranges.h"
#include "crypto/hash.h"

struct blob;
struct matcher;
struct omission;
struct sources;
struct transfers;

struct matcher_config {
    struct transfers *transfers; /* borrowed */
    struct sources *sources;     /* borrowed */
    struct hash hash;
    struct blob *base;         /* the matcher takes its own reference */
    const struct ranges *same; /* groups that are equal in both blobs; copied */
    /* Only sources that may read the base are asked for spans. The requests reveal which spans
     * the base has, at any offset, so a source could guess the base one byte at a time. */
    bool is_base_private;
    /* The groups that the fetch still lacks. Borrowed, and updated by the fetch. */
    const struct ranges *missing;
    /* Call matcher_is_ready() again for the waiting requests. Must not free the matcher. */
    void (*progress)(void *arg);
    void *arg;
};

/* No work begins before the first matcher_is_ready(). ERR_NOMEM */
ERR_RESULT enum err matcher_new(const struct matcher_config *cfg,
                                struct matcher **out);

/* No callback runs afterwards. May be NULL. */
void matcher_free(struct matcher *m);

/* May the request for `groups` be sent to the source at index `source` now? If not, the
 * missing lists are requested from that source. */
bool matcher_is_ready(struct matcher *m, size_t source,
                      const struct ranges *groups);

/* Fill `out` with the blocks in `groups` that the base can supply. */
void matcher_omit(struct matcher *m, const struct ranges *groups,
                  struct omission *out);

/* Short reads wait for the groups `reads`, which are copied. `has_reader`: a sequential
 * reader exists. */
void matcher_set_reads(struct matcher *m, const struct ranges *reads,
                       bool has_reader);
