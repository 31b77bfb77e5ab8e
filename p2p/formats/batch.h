/* The format in which one HTTP body carries many small blobs (/blob-batch).
 *
 * A body is a series of items. An item is a kind (1 byte) and a size (8 bytes,
 * little-endian). The content follows only if the kind is BATCH_CONTENT.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"

#define BATCH_HEAD_SIZE 9
#define BATCH_BLOB_MAX (256u << 10) /* bytes of content in one item */
#define BATCH_BODY_MAX (4u << 20)   /* bytes of a request or a response */
#define BATCH_PUT_MAX 1000          /* items of an upload */
#define BATCH_GET_MAX 100 /* hashes of a download; they are in the URL */

enum batch_kind {
    BATCH_ABSENT,  /* the size is 0 */
    BATCH_CONTENT, /* the complete blob */
    BATCH_OMITTED, /* the blob is complete, but its content is not included */
    BATCH_PARTIAL, /* the blob is incomplete; the size is a peer's claim */
};

struct batch_item {
    enum batch_kind kind;
    uint64_t size;
    const uint8_t *bytes; /* borrowed; NULL unless the kind is BATCH_CONTENT */
};

/* Append the head of an item; the caller appends the content. Errors are those of
 * buf_add(). */
ERR_RESULT enum err batch_add_head(struct buf *b, enum batch_kind kind,
                                   uint64_t size);

/* Read all items of a body into `out`, which has `cap` elements.
 *   ERR_PARSE      an item is truncated, or its kind is unknown
 *   ERR_TOO_LARGE  an item exceeds BATCH_BLOB_MAX, or there are more than `cap` */
ERR_RESULT enum err batch_parse(const void *body, size_t len,
                                struct batch_item *out, size_t cap,
                                size_t *len_out);
