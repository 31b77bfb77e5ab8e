#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/tree.h"

/* The walk over a hash tree that gives a verified stream its order: parents
 * before children, left before right, only what leads to a selected chunk
 * (docs/internals/protocol.md, "Blobs"). Encoder and decoder follow the same walk.
 *
 * Selection: chunk c before the last is selected if it is in the set; the last
 * chunk is selected if the set has anything at or above it. So BAO_LAST_CHUNK
 * selects the last chunk of a blob of any size. (A set cannot hold
 * UINT64_MAX itself. No blob has that many chunks, so a parser of received ranges
 * lowers a start of UINT64_MAX to BAO_LAST_CHUNK.)
 *
 * A walk takes constant memory and, per item, one look-up in the set; none
 * below a node that is selected entirely.
 *
 * Thread: none of its own. */
struct ranges;

#define BAO_LAST_CHUNK (UINT64_MAX - 1)

enum bao_kind {
    BAO_PARENT, /* 64 bytes: left value, right value */
    BAO_DATA    /* 0..16384 bytes of content */
};

/* One item of a stream: a node of the tree. */
struct bao_item {
    enum bao_kind kind;
    bool is_root;     /* the node is the whole blob */
    bool in_outboard; /* parent above group level: `index` is valid */
    bool has_left;    /* parent: the walk goes into the left child */
    bool has_right;   /* parent: the walk goes into the right child */
    uint64_t chunk;   /* first chunk under the node */
    uint64_t chunks;  /* chunks under the node */
    uint64_t offset;  /* first byte under the node */
    uint64_t len;     /* bytes under the node; of data: at most 16384 */
    uint64_t index;   /* pre-order number in the outboard */
};

struct bao_walk_node {
    uint64_t chunk;
    uint64_t chunks;
    uint64_t index;
    bool is_all; /* every chunk under it is selected */
};

struct bao_walk {
    const struct ranges *set; /* chunks asked for; borrowed */
    uint64_t size;
    uint64_t last;                              /* number of the last chunk */
    size_t len;                                 /* nodes on the stack */
    struct bao_walk_node stack[TREE_MAX_DEPTH]; /* still to visit */
};

/* `set` must outlive the walk and remain unchanged. */
void bao_walk_init(struct bao_walk *w, uint64_t size, const struct ranges *set);

/* The next item; false at the end. An empty set gives no item at all; the
 * empty blob gives one data item of no bytes. */
bool bao_walk_next(struct bao_walk *w, struct bao_item *out);

/* An inner subtree is a node of one or more groups that are all selected, and that
 * do not include the last group of the blob. Its number of groups is therefore a
 * power of two, and it is never the root. */
struct bao_subtree {
    uint64_t first;  /* group */
    uint64_t groups; /* at least 1 */
    uint64_t index;  /* of its top parent in the outboard, if it has one */
};

/* Returns true if the next item is the top of an inner subtree. */
bool bao_walk_peek(const struct bao_walk *w, struct bao_subtree *out);

/* Pass over the subtree that bao_walk_peek() has just reported. */
void bao_walk_skip(struct bao_walk *w);

/* The length of the complete stream, including its 8-byte size, or 0 for an
 * empty set. This performs the walk. */
uint64_t bao_walk_stream_len(uint64_t size, const struct ranges *set);

/* Bytes that an item takes in the stream. */
static inline size_t bao_item_len(const struct bao_item *item)
{
    return item->kind == BAO_PARENT ? TREE_PARENT : (size_t)item->len;
}

/* The content and outboard of a blob, as input for encoding a stream or checking
 * a stored blob.
 *
 * Thread: any, as long as `read` allows it. */
/* Fill `out` with `len` bytes from `offset`. An error aborts the operation and
 * is returned to its caller. */
typedef enum err bao_read_fn(void *arg, uint64_t offset, uint8_t *out,
                             size_t len);

struct bao_source {
    uint64_t size;       /* of the blob, in bytes */
    const uint8_t *data; /* the mapped blob; NULL: use `read` */
    bao_read_fn *read;
    void *arg;               /* handed to `read` */
    const uint8_t *outboard; /* tree_outboard_size(size) bytes; may be NULL for
                                a blob of one group */
};

/* Produces the verified stream of a blob, piece by piece, without copying: a piece
 * points into the mapped blob, into the outboard, or into the encoder.
 *
 * The encoder does not verify its input; the provider checks a group
 * against the tree before it is sent (bao_check.h). Parents inside a group
 * that is selected in part are computed from its bytes.
 *
 * Thread: none of its own. */
struct ranges;

enum bao_place {
    BAO_IN_DATA,     /* points into source->data */
    BAO_IN_OUTBOARD, /* points into source->outboard */
    BAO_IN_ENCODER   /* valid until the next call on this encoder */
};

/* A run of bytes of the stream. */
struct bao_piece {
    const uint8_t *ptr;
    size_t len; /* never 0 */
    enum bao_place place;
    bool is_data; /* content of the blob: blob bytes from `offset` */
    uint64_t offset;
};

struct bao_encoder {
    struct bao_source source;
    struct bao_walk walk;
    const struct ranges *held; /* groups, NULL for all; borrowed */
    bool sent_size;
    enum err failed;    /* sticky */
    uint64_t values_of; /* the group to which `values` belong */
    struct hash values[TREE_GROUP_CHUNKS];
    uint8_t small[TREE_PARENT]; /* size, or a parent inside a group */
    uint64_t bytes_of;          /* group in `bytes` */
    uint8_t bytes[TREE_GROUP];  /* read buffer, if the blob is not mapped */
};

/* `chunks` is the requested set. `held` names the groups of a partial blob
 * that are verified and on disk (NULL: all of them). The sets and what
 * `source` points to are borrowed until the last call. */
void bao_encoder_init(struct bao_encoder *enc, const struct bao_source *source,
                      const struct ranges *chunks, const struct ranges *held);

/* The next piece.
 *   ERR_OK         `*out` is set
 *   ERR_CLOSED     the stream is complete
 *   ERR_NOT_FOUND  the next item is not held; the stream must end here
 *   others         what `read` returned */
ERR_RESULT enum err bao_encoder_next(struct bao_encoder *enc,
                                     struct bao_piece *out);

/* The decoder's internal batch, which checks many items of a walk per call.
 *
 * Items are added in the order of the walk, with pointers to their bytes. All
 * their values are computed first, to fill the SIMD lanes. Then each value is
 * compared, top down, with the value in its parent. Items below a corrupt
 * parent cannot be verified.
 *
 * Thread: none of its own. */
#define BAO_BATCH_GROUPS 16 /* whole groups checked at once: 256 KiB */
#define BAO_BATCH_ITEMS 64

enum bao_verdict {
    BAO_RIGHT,
    BAO_WRONG,
    BAO_HIDDEN /* below a wrong parent */
};

struct bao_batch {
    size_t expect_len;
    struct hash expect[TREE_MAX_DEPTH]; /* stack of expected values */
    bool is_known[TREE_MAX_DEPTH];      /* false below a corrupt parent */
    size_t len;                         /* items added */
    size_t groups;                      /* complete groups among the items */
    struct bao_item item[BAO_BATCH_ITEMS];
    const uint8_t *bytes[BAO_BATCH_ITEMS];
    struct hash value[BAO_BATCH_ITEMS]; /* as computed */
    enum bao_verdict verdict[BAO_BATCH_ITEMS];
};

void bao_batch_init(struct bao_batch *b, const struct hash *root);

bool bao_batch_is_full(const struct bao_batch *b);

/* `bytes` must remain valid until the check. The batch must not be full. */
void bao_batch_add(struct bao_batch *b, const struct bao_item *item,
                   const uint8_t *bytes);

/* Check all added items, empty the batch, and return their number. item[],
 * bytes[] and verdict[] remain readable until the next add. */
size_t bao_batch_check(struct bao_batch *b);

/* Decodes a verified stream, fed in pieces of any size, into content and parents.
 * Nothing is delivered before it has been checked against the root, and output
 * that was delivered before an error remains valid.
 *
 *     bao_decoder_init -> bao_decoder_feed ... -> bao_decoder_finish
 *
 * Groups are checked in batches where they lie in the input, so that SIMD
 * lanes are full; only a piece that is cut by the end of a feed is copied.
 * Feed 256 KiB or more at a time. Memory is fixed: sizeof(struct bao_decoder).
 *
 * Thread: none of its own; may move between threads from feed to feed. */
struct ranges;

/* Receives the verified output. Any function may be NULL. An error from a
 * function ends the decoding permanently and is returned by the feed. */
struct bao_sink {
    /* Called first, once, with the size that the stream claims. The size is
     * within the limit but unproven, so it must not determine an allocation. */
    enum err (*size)(void *arg, uint64_t size);
    /* A parent above group level, with its index in the outboard. It is
     * delivered just before the first verified content below it. Only that
     * content proves the index, which derives from the unproven size. */
    enum err (*parent)(void *arg, uint64_t index,
                       const uint8_t pair[static TREE_PARENT]);
    /* Content of 1 to 16384 bytes that never crosses a group boundary. The
     * bytes remain valid until the next feed, so that the sink can gather
     * writes. */
    enum err (*data)(void *arg, uint64_t offset, const uint8_t *bytes,
                     size_t len);
    /* Called for a corrupt item. If this is NULL or returns an error, the
     * decoding ends. Otherwise the item and its subtree are skipped, and the
     * decoding continues. */
    enum err (*wrong)(void *arg, const struct bao_item *item);
    void *arg;
};

/* A verified parent that waits for content below it. */
struct bao_parent {
    uint64_t index;
    uint64_t end; /* first chunk that is not below it */
    uint8_t pair[TREE_PARENT];
};

struct bao_decoder {
    const struct ranges *set; /* chunks asked for; borrowed */
    uint64_t max_size;
    uint64_t size; /* claimed; proven once size_proven */
    bool has_size;
    bool size_proven; /* the last chunk has been verified */
    bool is_done;
    enum err failed;       /* sticky */
    uint64_t stream_bytes; /* consumed so far */
    bool has_next;
    struct bao_item
        next; /* the next item; after ERR_MISMATCH, the corrupt one */
    struct bao_walk walk;
    struct bao_batch batch;
    size_t parents_len;
    struct bao_parent parents[TREE_MAX_DEPTH]; /* not yet given to the sink */
    size_t carry_len;                          /* bytes in carry[carry_at] */
    unsigned
        carry_at; /* the carry being filled; the sink may still use the other */
    uint8_t carry[2][TREE_GROUP];
};

/* `chunks` is the requested set, borrowed until the last feed; an empty set
 * is done at once and consumes nothing. `max_size` bounds the claimed size. */
void bao_decoder_init(struct bao_decoder *dec, const struct hash *root,
                      const struct ranges *chunks, uint64_t max_size);

/* Take the next bytes. `*consumed` is always set; it is less than `len` only
 * at the end of the stream (what follows belongs to the next blob) or on
 * failure. `sink` is borrowed for the call.
 *   ERR_OK         continue, unless is_done is set
 *   ERR_MISMATCH   a parent or a piece is wrong: dec->next says which. Only
 *                  without sink.wrong
 *   ERR_TOO_LARGE  the claimed size is above max_size
 *   others         what the sink returned */
ERR_RESULT enum err bao_decoder_feed(struct bao_decoder *dec,
                                     const uint8_t *bytes, size_t len,
                                     const struct bao_sink *sink,
                                     size_t *consumed);

/* Returns true if the last feed ended exactly before the top of an inner subtree. */
bool bao_decoder_peek(const struct bao_decoder *dec, struct bao_subtree *out);

/* Accept that subtree without its items; the caller has computed its `value` from
 * content that it obtained in another way. The sink receives the parents above the
 * subtree. After ERR_MISMATCH the subtree is skipped and decoding can continue.
 *   ERR_MISMATCH  the value, or a parent above the subtree, is wrong
 *   others        what the sink returned */
ERR_RESULT enum err bao_decoder_skip(struct bao_decoder *dec,
                                     const struct hash *value,
                                     const struct bao_sink *sink);

/* For a reader that wants to stop after `least` more bytes without wasting a
 * partial item: returns the byte count that ends with complete content or with
 * the stream. Returns 0 until the size has arrived. This walks the tree. */
uint64_t bao_decoder_whole(const struct bao_decoder *dec, uint64_t least);

/* Call this when the sender has finished. Returns ERR_OK if every item was
 * received, whether valid or skipped; otherwise an earlier error or
 * ERR_TRUNCATED. With ERR_TRUNCATED, stream_bytes == 0 means that the sender
 * lacks the data. */
ERR_RESULT enum err bao_decoder_finish(const struct bao_decoder *dec);
