/* Decodes the items of an encoded response (item_wire.h) and passes their content to a
 * receiver, which verifies and stores it. A malformed item is a fault of the receiver
 * with ERR_PROTO.
 *
 * A few bytes of input can stand for much work. The reader therefore works in turns,
 * and each turn ends after a bounded amount of content:
 *
 *     item_reader_begin_turn -> item_reader_feed ... -> (the receipts are handled)
 *
 * The reader allocates up to three buffers of ITEM_MAX bytes and the window of a chain, each
 * when it is needed.
 *
 * Thread: that of the receiver. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/ranges.h"
#include "blobs/item_wire.h"

struct ZSTD_DCtx_s;
struct omission;
struct receiver;

struct item_reader {
    struct receiver *receiver;       /* borrowed */
    const struct omission *omission; /* borrowed */
    uint8_t head[ITEM_HEAD];
    size_t head_len;
    enum item_kind kind; /* of the item whose head is complete */
    size_t left;         /* bytes of its body that have not arrived */
    struct buf body;     /* its bytes so far, if they arrive in pieces */
    struct ZSTD_DCtx_s *zstd;
    struct ZSTD_DCtx_s *chain; /* NULL: no ITEM_CHAINED has come */
    struct buf content;        /* of the latest ITEM_ZSTD or ITEM_CHAINED */
    size_t content_at;         /* the bytes before this offset are processed */
    size_t content_left;       /* bytes of an ITEM_PLAIN at that offset */
    struct buf subtree;        /* the blocks of an ITEM_SUBTREE, put together */
    bool is_hashing;           /* an ITEM_ZERO is being verified */
    uint64_t hashed;           /* groups of that item so far */
    uint64_t work;             /* bytes of content in this turn */
    uint64_t saved;            /* by compression, and not yet in a receipt */
    bool may_have_map; /* ITEM_ZERO_MAP is allowed only as the first item */
    bool has_space;    /* the latest item was ITEM_SPACE */
    /* Results for the owner, which may reset them between two turns. */
    bool has_map;
    struct ranges map; /* the groups of ITEM_ZERO_MAP */
    /* The turn has ended with a verified frame that suits frame_cache.h. The frame is
     * in `body`, and the last receipt describes its subtree. */
    bool has_frame;
};

void item_reader_init(struct item_reader *d, struct receiver *r,
                      const struct omission *omission);
void item_reader_clear(struct item_reader *d);

/* The receipts of the previous turn may point into the reader until this call. */
void item_reader_begin_turn(struct item_reader *d);

/* Continue pending work, then consume bytes until the turn is over or the receiver
 * accepts no more. Returns the number of bytes consumed. `len` may be 0. */
size_t item_reader_feed(struct item_reader *d, const uint8_t *bytes,
                        size_t len);

/* Returns true if a further turn has work to do without further input. */
bool item_reader_is_pending(const struct item_reader *d);
