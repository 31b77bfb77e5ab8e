/* The search of one base for the entries of block lists. It decides from a sample of the new blob
 * whether data has moved by other distances than multiples of 4 KiB:
 *
 *     index the blocks (match_index.h)    enough of the sample is found: aligned
 *     index a share of the anchors        no more of the sample is found: aligned
 *     index all anchors (shift_index.h)   shifted
 *
 * Thus a disk image costs no rolling checksum, and an unrelated base costs little.
 *
 * Thread: one at a time. The functions that read the base block, so call them on a
 * worker. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/ranges.h"

struct blob;
struct block_list;
struct match_search;

/* A search of the held `groups` of `base`, which is borrowed. `groups` is copied. ERR_NOMEM */
ERR_RESULT enum err match_search_new(const struct blob *base,
                                     const struct ranges *groups,
                                     struct match_search **out);
void match_search_free(struct match_search *s); /* may be NULL */

/* The number of groups that match_search_step() must index before the next list. */
uint64_t match_search_left(const struct match_search *s);
void match_search_step(struct match_search *s);

/* Choose the groups of the sample among the finite set `missing`. They fit into one request.
 * `out` must be empty, and stays so if too little is missing. Does not block. ERR_NOMEM */
ERR_RESULT enum err match_search_sample(const struct ranges *missing,
                                        struct ranges *out);

/* Evaluate the list of the sample, whose spans are single blocks. `from` is scratch space for
 * one number per entry. match_search_left() can rise in either case.
 *   ERR_OK     see match_search_is_shifted()
 *   ERR_AGAIN  complete the index, and call again with the same list */
ERR_RESULT enum err match_search_probe(struct match_search *s,
                                       const struct block_list *list,
                                       uint64_t *from);
bool match_search_is_shifted(const struct match_search *s);

/* Set `from[i]` to a byte offset at which the base has `list->at[i]`, or to MATCH_NONE.
 * `is_coarse`: the spans may be longer than a block. */
void match_search_find(struct match_search *s, const struct block_list *list,
                       bool is_coarse, uint64_t *from);
