/* The formats of the encoded stream, which nodes of Firn use instead of the plain
 * stream of `/iroh-bytes/4` (docs/internals/protocol.md, "Encoded blobs").
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/ranges.h"

#define ENCODED_ALPN "/firn/bytes/1"

/* ---- the request --------------------------------------------------------*/

enum compression_mode { COMPRESSION_AUTO, COMPRESSION_ON, COMPRESSION_OFF };

#define SUBTREE_MAX_GROUPS 64 /* 1 MiB */

/* Omitted blocks in one request: 512 MiB. They cost the provider work without filling
 * the stream, so back-pressure does not limit them. */
#define OMITTED_MAX_BLOCKS (1u << 17)

#define WANTS_CHAIN 1

/* The options that precede a Get or a GetMany whose response is to be encoded.
 *
 *     10, u8 compression, u8 wants_zeros, u8 frame_groups, varint limit,
 *     RangeSpec omitted
 *
 * `wants_chain` is the byte WANTS_CHAIN after the Get or GetMany. */
struct encoding {
    enum compression_mode compression;
    bool wants_zeros;      /* the response begins with ITEM_ZERO_MAP */
    bool wants_chain;      /* the response may have ITEM_CHAINED */
    unsigned frame_groups; /* 1 to SUBTREE_MAX_GROUPS: the content of a frame */
    uint64_t
        limit; /* the requester's speed limit in bytes per second; 0: none */
    struct ranges omitted; /* blocks of the root: omission.h */
};

/* Read the options that follow the request kind. `out` must be zeroed; clear `omitted`
 * whatever the result. ERR_PARSE, ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err encoding_read(struct cursor *c, struct encoding *out);

/* Append the request kind and the options. ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err encoding_write(struct buf *b, const struct encoding *enc);

/* ---- the response -------------------------------------------------------*/

/* A response is a series of items: u8 kind, u32 LE length, and a body of that length.
 * ZERO and SUBTREE replace the next inner subtree of the verified stream (bao.h). */
enum item_kind {
    ITEM_PLAIN,   /* the next bytes of the plain response */
    ITEM_ZERO,    /* no body; at most ZEROS_MAX_GROUPS groups of zeros */
    ITEM_SUBTREE, /* a byte of block kinds for each group, then the sent blocks */
    ITEM_ZSTD, /* one Zstandard frame that contains whole items of other kinds */
    ITEM_SPACE,    /* u64 LE: the disk space that the next blob needs */
    ITEM_ZERO_MAP, /* RangeSpec: the groups of the root that are probably zeros */
    /* Like ITEM_ZSTD, but it can refer to the content of earlier items of this kind: u8 1 if it
     * begins a Zstandard frame or else 0, then the next complete blocks of that frame. */
    ITEM_CHAINED,
    ITEM_KINDS
};

#define CHAIN_WINDOW_LOG 21 /* 2 MiB */

/* Two bits for each block of a group, the first block in the lowest bits. */
enum block_kind { BLOCK_SENT, BLOCK_ZERO, BLOCK_OMITTED };

static inline unsigned block_kind_at(const uint8_t *kinds, size_t block)
{
    return kinds[block / 4] >> 2 * (block % 4) & 3;
}

#define ITEM_HEAD 5

/* Bytes in the body of any item, and in the content of an ITEM_ZSTD. */
#define ITEM_MAX ((1u << 20) + (16u << 10))

/* Only a blob above this size can have the items ZERO, SUBTREE and SPACE. */
#define ENCODED_MIN_BLOB (256u << 10)

/* `len` is the length of the body. */
void item_head_write(uint8_t out[static ITEM_HEAD], enum item_kind kind,
                     size_t len);

/* Returns false for an unknown kind, or a length that is impossible for the kind. */
bool item_head_read(const uint8_t head[static ITEM_HEAD], enum item_kind *kind,
                    size_t *len);
