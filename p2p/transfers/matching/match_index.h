/* Finds the blocks of a block list in a base, at any offset that is a multiple of 4 KiB.
 *
 * The index is a hash table of at most 32 MiB. It has every non-zero block of a base with
 * up to 12 GiB of data. Of a larger base it has a sample that is chosen by hash, and a
 * match is extended to its neighbours in both directions.
 *
 * Thread: one at a time. The functions that read the base block, so call them on a
 * worker. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/ranges.h"
#include "blobs/block_list.h"

#define MATCH_INDEX_SLOTS (1u << 22) /* of 8 bytes */
#define MATCH_INDEX_STEP 512         /* groups: 8 MiB */
#define MATCH_NONE UINT64_MAX

struct blob;
struct match_index;

/* An empty index for the held `groups` of `base`, which is borrowed. `groups` is copied.
 * `max_slots` is a power of two. ERR_NOMEM */
ERR_RESULT enum err match_index_new(const struct blob *base,
                                    const struct ranges *groups,
                                    size_t max_slots, struct match_index **out);
void match_index_free(struct match_index *ix); /* may be NULL */

/* The number of groups that remain to be indexed. */
uint64_t match_index_left(const struct match_index *ix);

/* Index up to MATCH_INDEX_STEP more groups. Groups that cannot be read are left out. */
void match_index_step(struct match_index *ix);

/* Set `from[i]` to the byte offset of a block of the base with the hash of `list->at[i]`, or to
 * MATCH_NONE. A result is wrong with a probability of 2^-32, or if the base has changed since it was
 * indexed. */
void match_index_find(struct match_index *ix, const struct block_list *list,
                      uint64_t *from);
