/* Finds the spans of a block list in a base, at any byte offset.
 *
 * The index is a hash table of the anchors of the base (blobs/anchor.h), of at most 32 MiB. A
 * span is expected at the shift of its neighbours, or else where the base has its anchor. Each
 * span of a list causes at most four reads of its length, whatever the list contains.
 *
 * Thread: one at a time. The functions that read the base block, so call them on a
 * worker. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/ranges.h"

struct blob;
struct block_list;
struct shift_index;

/* The anchor bits with which lists must be requested for this base. The larger the base, the
 * rarer are the anchors, so that all of them fit into the table. Does not block. */
unsigned shift_index_bits(const struct blob *base);

/* An empty index for the held `groups` of `base`, which is borrowed. `groups` is copied. With
 * a `share` above 1, only one strip of 256 KiB in so many is indexed. ERR_NOMEM */
ERR_RESULT enum err shift_index_new(const struct blob *base,
                                    const struct ranges *groups, unsigned share,
                                    struct shift_index **out);
void shift_index_free(struct shift_index *ix); /* may be NULL */

/* The number of groups that remain to be indexed or skipped. */
uint64_t shift_index_left(const struct shift_index *ix);

/* Index up to MATCH_INDEX_STEP more groups. Groups that cannot be read are left out. */
void shift_index_step(struct shift_index *ix);

/* Where `from[i]` is MATCH_NONE, try to set it to an offset at which the base has bytes with
 * the hash of `list->at[i]`. */
void shift_index_find(struct shift_index *ix, const struct block_list *list,
                      uint64_t *from);
