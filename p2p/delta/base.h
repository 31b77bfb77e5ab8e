/* The base of an upload: complete blobs that lie one after another, each from the start of a group.
 *
 * Thread: one at a time. Reading and listing block, and must not run on the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "blobs/block_list.h"
#include "crypto/hash.h"

#define DELTA_BASE_BLOBS 64

/* A zeroed struct is empty. */
struct delta_base {
    struct hash id; /* of a single blob: its hash */
    size_t len;
    struct blob *blobs[DELTA_BASE_BLOBS];  /* references */
    uint64_t begins[DELTA_BASE_BLOBS + 1]; /* bytes */
};

/* Append a blob, and take over the reference. The base must not be full. */
void delta_base_add(struct delta_base *base, struct blob *b);
/* Returns the base, and leaves `from` empty. */
struct delta_base delta_base_take(struct delta_base *from);
void delta_base_clear(struct delta_base *base);

/* The bytes without holes. */
uint64_t delta_base_allocated(const struct delta_base *base);

/* Read verified bytes. Errors as of blob_read(), and
 *   ERR_PROTO  a byte of the range is in no blob */
ERR_RESULT enum err delta_base_read(const struct delta_base *base, uint64_t at,
                                    uint8_t *out, size_t len);

/* The caller sets the first two fields, and zeroes the others. */
struct base_listing {
    struct delta_base base;
    bool is_sample; /* list only a sixteenth, if the base is large */

    struct list_format format;
    size_t blob;       /* the index of the next page's blob */
    struct range data; /* its groups up to the next hole */
    uint64_t passed;   /* groups outside holes */
};

/* Append the head of the listing. Errors as of buf_add(). */
ERR_RESULT enum err base_listing_begin(struct base_listing *l, struct buf *out);

/* Append the next page, which describes at most 4 MiB, or nothing at the end. Errors as of
 * block_list_write(). */
ERR_RESULT enum err base_listing_next(struct base_listing *l, struct buf *out);
