/* Block matching for one fetch: finds the blocks of the new blob in its base, wherever they
 * have moved, so that requests can omit them.
 *
 *     match_is_ready() false -> block lists arrive -> `progress` -> ... true -> match_omit()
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
struct match;
struct omission;
struct sources;
struct transfers;

struct match_config {
    struct transfers *transfers; /* borrowed */
    struct sources *sources;     /* borrowed */
    struct hash hash;
    struct blob *base;         /* the match takes its own reference */
    const struct ranges *same; /* groups that are equal in both blobs; copied */
    /* The groups that the fetch still lacks. Borrowed, and updated by the fetch. */
    const struct ranges *missing;
    /* Call match_is_ready() again for the waiting requests. Must not free the match. */
    void (*progress)(void *arg);
    void *arg;
};

/* No work begins before the first match_is_ready(). ERR_NOMEM */
ERR_RESULT enum err match_new(const struct match_config *cfg,
                              struct match **out);

/* No callback runs afterwards. May be NULL. */
void match_free(struct match *m);

/* May the request for `groups` be sent to the source at index `source` now? If not, the
 * missing lists are requested from that source. The size of the blob must be proven. */
bool match_is_ready(struct match *m, size_t source,
                    const struct ranges *groups);

/* Fill `out` with the blocks in `groups` that the base can supply. */
void match_omit(struct match *m, const struct ranges *groups,
                struct omission *out);

/* Short reads wait for the groups `reads`, which are copied. `has_reader`: a sequential
 * reader exists. */
void match_set_reads(struct match *m, const struct ranges *reads,
                     bool has_reader);
