/* Where the blocks of a new blob are in its base, and the copying of these blocks for a
 * request that omits them.
 *
 * Thread: the loop. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/ranges.h"

#define MATCH_RUNS_MAX (1u << 20) /* 24 MiB */

struct blob;
struct block_list;
struct omission;

/* Consecutive blocks of the new blob that are also consecutive in the base. */
struct match_run {
    uint64_t block; /* the first, in the new blob */
    uint64_t from;  /* its byte offset in the base */
    uint64_t len;   /* blocks */
};

/* A zeroed struct is empty. */
struct match_runs {
    struct match_run *at; /* sorted and disjoint */
    size_t len, cap;
};

void match_runs_clear(struct match_runs *runs);

/* Add the results `from` of match_search_find() that lie in `groups`. No run may lie in
 * these groups yet.
 *   ERR_LIMIT  there would be more than MATCH_RUNS_MAX runs; nothing is added
 *   ERR_NOMEM  likewise */
ERR_RESULT enum err match_runs_add(struct match_runs *runs,
                                   const struct block_list *list,
                                   const uint64_t *from,
                                   const struct ranges *groups);

/* Remove the runs that lie entirely outside `groups`. */
void match_runs_keep(struct match_runs *runs, const struct ranges *groups);

/* Fill `out` with the matched blocks in `groups`. It gets a copy of their runs and its own
 * reference to `base`. Without memory, fewer blocks are omitted. */
void match_runs_omit(const struct match_runs *runs, struct blob *base,
                     const struct ranges *groups, struct omission *out);
