/* The formats of a delta upload. docs/internals/protocol.md, "Delta uploads", is the specification.
 *
 * Thread: any; constants only. */
#pragma once

#include "crypto/hash.h"

/* ---- the listing of a base ---- */

/* The id of the base, the blocks of a span, and whether this is a sample. */
#define LISTING_HEAD (HASH_SIZE + 2)
/* Two u64 LE: the block of the base at which a blob begins, and the bytes of its block list. */
#define LISTING_PAGE_HEAD 16
#define LISTING_PAGE_MAX (64u << 10) /* bytes of that list */
/* A client ignores further spans, so the node chooses longer spans for a larger base. */
#define LISTING_SPANS_MAX (3u << 19)

/* ---- the delta ---- */

/* The request also has the Content-Encoding SPARSE_CODING, so that no recipient stores the body
 * as content. */
#define DELTA_TYPE "application/vnd.firn.delta"

/* A record begins with its kind and a varint, the length. */
enum delta_kind {
    DELTA_DATA = 'D', /* so many bytes of content follow */
    DELTA_ZSTD = 'X', /* so many bytes of the body's zstd stream follow */
    DELTA_ZERO = 'Z',
    DELTA_COPY = 'C', /* a varint follows: the offset in the base */
    DELTA_END = 'E',  /* the hash of the content follows, or nothing */
};

#define DELTA_HEAD_MAX (2 + HASH_SIZE) /* bytes of a record without content */
#define DELTA_WINDOW_LOG 22            /* of zstd, at most: 4 MiB */
