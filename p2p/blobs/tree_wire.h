/* Requests of `/firn/blobs/1`: for parts of the hash tree of a blob (crypto/tree_diff.h),
 * and for its block lists (block_list.h).
 *
 *     0  End     hash
 *     1  Parts   hash, varint count, count parts: varint index, u8 levels
 *     2  Blocks  hash, varint count, count ranges of groups: varint gap, varint length
 *     3  Spans   hash, u8 blocks of a span, u8 anchor bits, and then as Blocks
 *
 * Thread: any; no state. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "blobs/block_list.h"
#include "crypto/hash.h"
#include "crypto/tree_diff.h"

#define TREES_ALPN "/firn/blobs/1"

/* Bytes of the answer to Parts: whole parts, as many as fit. */
#define TREE_ANSWER_MAX (1u << 20)
#define TREE_REQUEST_MAX (64 + 12 * LIST_MAX_RANGES)

enum tree_request_kind {
    TREE_REQUEST_END = 0,
    TREE_REQUEST_PARTS = 1,
    TREE_REQUEST_BLOCKS = 2,
    TREE_REQUEST_SPANS = 3
};

struct tree_request {
    enum tree_request_kind kind;
    struct hash hash;
    size_t len; /* 1 to TREE_DIFF_MISSING for Parts, else 0 */
    struct tree_part parts[TREE_DIFF_MISSING];
    size_t groups_len; /* 1 to LIST_MAX_RANGES for Blocks and Spans, else 0 */
    struct range groups[LIST_MAX_RANGES]; /* sorted, not empty */
    struct list_format format;            /* zeroed, except for Spans */
};

/* ERR_PARSE: malformed, too many parts or groups, or something follows */
ERR_RESULT enum err tree_request_read(const uint8_t *bytes, size_t len,
                                      struct tree_request *out);

/* Append it. ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err tree_request_write(struct buf *b,
                                       const struct tree_request *r);
