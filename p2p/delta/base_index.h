/* The client's view of a base: a hash table of the spans in its listing, of at most 46 MiB.
 *
 *     base_index_new -> base_index_feed ... -> base_index_finish -> base_index_find ...
 *
 * Thread: one at a time. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"

struct base_index;

ERR_RESULT enum err base_index_new(struct base_index **out); /* ERR_NOMEM */
void base_index_free(struct base_index *ix);                 /* may be NULL */

/* Parse the next bytes of the listing, which is untrusted. `index` is the struct base_index. After
 * an error, it can only be freed. ERR_PARSE, ERR_NOMEM */
ERR_RESULT enum err base_index_feed(void *index, const void *bytes, size_t len);

/* End the listing.
 *   ERR_NOT_FOUND  it has no span
 *   ERR_PARSE, ERR_NOMEM */
ERR_RESULT enum err base_index_finish(struct base_index *ix);

/* The id by which a request names the base. */
const struct hash *base_index_id(const struct base_index *ix);
bool base_index_is_sample(const struct base_index *ix);

/* The most bytes that base_index_find() examines. */
size_t base_index_reach(const struct base_index *ix);

struct base_match {
    size_t skip, len; /* its range in the given bytes */
    uint64_t from;    /* its offset in the base */
    uint32_t next;    /* identifies the following span of the base */
};

/* Find a span of the base that begins in the first 4 KiB of `bytes`. The span `next` is tried first,
 * so that a block with many copies does not split a run. */
bool base_index_find(const struct base_index *ix, struct slice bytes,
                     uint32_t next, struct base_match *out);

/* Does the file `fd` of `size` bytes seem to share data with the base? This reads some scattered
 * places, and changes the position of the file. In doubt, the result is true. */
bool base_index_resembles(const struct base_index *ix, int fd, uint64_t size);
