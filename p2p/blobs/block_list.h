/* Block lists: a short hash of each non-zero block of 4 KiB in some groups of a blob.
 * The hash does not depend on the block's position, so a receiver can find the block
 * anywhere in an older version. A list is only a hint and proves nothing.
 *
 * An encoded list describes the blob from block 0 on, as a series of items:
 *
 *     varint  blocks that are not listed
 *     varint  blocks that are listed without a hash: zeros, or short or past the end
 *     varint  blocks that are listed with a hash, then each hash as u64 LE
 *
 * A list of spans serves to find data at any byte offset. A span is one or more blocks. The
 * third number of an item then counts spans, and each span is:
 *
 *     u8 blocks, u64 LE hash, varint position of its first anchor (anchor.h) or 0,
 *     and unless that is 0, u32 LE key of the anchor
 *
 * Thread: any; no state. The functions that read a blob block, so call them on a worker. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/ranges.h"
#include "blobs/omission.h"
#include "crypto/tree.h"

#define LIST_MAX_GROUPS 2048 /* in one request: 32 MiB, or 64 KiB of hashes */
#define LIST_MAX_RANGES 256  /* in one request */
#define SPAN_MAX_BLOCKS 64

struct blob;

/* A zeroed struct stands for a list of blocks, without anchors. */
struct list_format {
    unsigned span;        /* the most blocks of a span: 1 to SPAN_MAX_BLOCKS */
    unsigned anchor_bits; /* see anchor_finder_init() */
};

/* A block or a span. */
struct block_hash {
    uint64_t block;  /* the number of the first block in the blob */
    uint64_t hash;   /* XXH3, 64 bits */
    uint32_t blocks; /* at least 1 */
    uint32_t anchor; /* bytes from the beginning; 0: there is none */
    uint32_t key;    /* of the anchor */
};

/* A zeroed struct is an empty list. */
struct block_list {
    struct block_hash *at; /* owned; in ascending order of blocks */
    size_t len;
    struct ranges groups; /* those whose blocks are all listed */
};

/* The first run of groups from `group` on that are not holes in the blob's file. If there
 * is none, the range is empty and lies at the end of the blob. */
struct range block_list_next_data(const struct blob *b, uint64_t group);

/* Read `len` held bytes of the blob. ERR_IO */
ERR_RESULT enum err block_list_load(const struct blob *b, uint64_t at,
                                    uint8_t *out, size_t len);

/* Returns true if `bytes`, which have the length of the block or span, have its hash. */
bool block_hash_matches(const struct block_hash *h, const uint8_t *bytes);

/* Hash the complete, non-zero blocks of the held groups [begin, end). `out` needs space
 * for GROUP_BLOCKS entries per group. ERR_IO, ERR_NOMEM */
ERR_RESULT enum err block_list_hash(const struct blob *b, uint64_t begin,
                                    uint64_t end, struct block_hash *out,
                                    size_t *len);

/* Append the encoded list of those `groups` that are held. The size of the blob must be
 * proven, and `groups` must be sorted and have at most LIST_MAX_GROUPS groups. Zeros that
 * follow the last group are listed too. ERR_IO, ERR_NOMEM, ERR_TOO_LARGE */
ERR_RESULT enum err block_list_write(const struct blob *b,
                                     struct list_format format,
                                     const struct range *groups, size_t len,
                                     struct buf *out);

/* Decode the response to a request for the groups `asked`. Clear `out` afterwards.
 *   ERR_PARSE  malformed, or a hash of a block that was not requested
 *   ERR_NOMEM */
ERR_RESULT enum err block_list_read(const uint8_t *bytes, size_t len,
                                    struct list_format format,
                                    const struct ranges *asked,
                                    struct block_list *out);

void block_list_clear(struct block_list *l);
