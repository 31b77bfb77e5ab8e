/* A part of an answer, see receiver.h:
 *
 *     feed_head()   its size
 *     feed_small()  at most one group: hashed as a whole
 *     feed_large()  the decoder verifies, struct gather writes
 *
 * The encoded stream can replace a subtree of a large part: see "subtrees".
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/byte_order.h"
#include "blobs/item_wire.h"
#include "blobs/receiver.h"
#include "crypto/tree.h"
#include "crypto/zeros.h"
#include "store/blob.h"
#include "store/store.h"

/* Bytes per feed of the decoder: enough to fill its batches, few enough to be
 * in the cache still when they are written. */
#define FEED (256u << 10)

void receiver_init(struct receiver *r, struct blob_part *parts,
                   size_t parts_len, uint64_t max_size)
{
    *r = (struct receiver){.parts = parts,
                           .parts_len = parts_len,
                           .max_size = max_size,
                           .space = UINT64_MAX};
    r->state = parts_len == 0 ? RECEIVER_DONE : RECEIVER_HEAD;
}

void receiver_clear(struct receiver *r)
{
    receiver_forget(r);
    free(r->receipts);
    free(r->small);
    free(r->medium);
    free(r->decoder);
    free(r->gather);
    ranges_clear(&r->unmatched);
    *r = (struct receiver){.state = RECEIVER_DONE};
}

void receiver_forget(struct receiver *r)
{
    for (size_t i = 0; i < r->receipts_len; i++)
        free(r->receipts[i].owned);
    r->receipts_len = 0;
}

uint64_t receiver_whole(const struct receiver *r, uint64_t least)
{
    uint64_t whole;

    if (r->state != RECEIVER_LARGE)
        return least;
    whole = bao_decoder_whole(r->decoder, least);
    return whole < least && r->at + 1 < r->parts_len ? least : whole;
}

bool receiver_wants_bytes(const struct receiver *r)
{
    return r->state == RECEIVER_HEAD || r->state == RECEIVER_SMALL ||
           r->state == RECEIVER_LARGE;
}

bool receiver_is_between(const struct receiver *r)
{
    return r->state == RECEIVER_HEAD && r->head_len == 0;
}

/* ---- outcomes -----------------------------------------------------------*/

static void set_fault(struct receiver *r, enum err e, bool is_ours)
{
    r->state = RECEIVER_FAULT;
    if (r->lies > 0 && !is_ours)
        return; /* after a lie nothing need make sense */
    r->fault.err = e;
    r->fault.is_ours = is_ours;
    r->fault.part = r->at;
    r->fault.size = r->size;
}

/* A piece is wrong: the first is remembered. */
static void note_lie(struct receiver *r, bool is_parent, uint64_t offset,
                     uint64_t len)
{
    if (r->lies++ == 0)
        r->fault = (struct receiver_fault){.err = ERR_MISMATCH,
                                           .is_parent = is_parent,
                                           .part = r->at,
                                           .offset = offset,
                                           .size = r->size};
    r->hidden += len;
    r->is_spoilt = true;
}

static enum err add_receipt(struct receiver *r, const struct receipt *rc)
{
    if (ARRAY_GROW(r->receipts, r->receipts_len, r->receipts_cap) != ERR_OK)
        return ERR_NOMEM;
    r->receipts[r->receipts_len++] = *rc;
    return ERR_OK;
}

/* The part is over: a receipt, if it was right, and on to the next. */
static void end_part(struct receiver *r, bool size_proven)
{
    struct receipt rc = {.kind = RECEIPT_PART,
                         .part = r->at,
                         .size = r->size,
                         .size_proven = size_proven};

    if (!r->is_spoilt && add_receipt(r, &rc) != ERR_OK) {
        set_fault(r, ERR_NOMEM, true);
        return;
    }
    r->is_spoilt = false;
    r->space = UINT64_MAX;
    r->at++;
    r->head_len = 0;
    r->state = r->at == r->parts_len ? RECEIVER_DONE : RECEIVER_HEAD;
}

/* ---- writing ------------------------------------------------------------*/

#define GATHER_PIECES 128
#define GATHER_PARENTS 256

/* Collects what the decoder has verified and writes it in long runs: data
 * with one gathered write, consecutive parents with another; then the groups
 * count as held. The bytes must stay until the flush. */
struct gather {
    struct blob *blob; /* borrowed */
    struct receiver *receiver;
    uint64_t offset; /* of the first byte in iov */
    uint64_t bytes;  /* in iov */
    size_t iov_len;
    struct iovec iov[GATHER_PIECES];
    uint64_t first; /* index of the first parent */
    size_t parents_len;
    uint8_t parents[GATHER_PARENTS * TREE_PARENT];
};

static void gather_init(struct gather *g, struct blob *blob, struct receiver *r)
{
    g->blob = blob;
    g->receiver = r;
    g->bytes = 0;
    g->iov_len = 0;
    g->parents_len = 0;
}

static enum err flush_parents(struct gather *g)
{
    size_t n = g->parents_len;

    g->parents_len = 0;
    if (n == 0)
        return ERR_OK;
    return blob_write_parents(g->blob, g->first, g->parents, n);
}

static enum err write_data(struct gather *g)
{
    uint64_t begin = g->offset / TREE_GROUP;
    uint64_t end = (g->offset + g->bytes + TREE_GROUP - 1) / TREE_GROUP;
    enum err e = blob_write_data(g->blob, g->offset, g->iov, g->iov_len);

    if (e == ERR_OK)
        e = blob_mark_held(g->blob, begin, end);
    if (e == ERR_OK)
        e = add_receipt(g->receiver, &(struct receipt){.kind = RECEIPT_GROUPS,
                                                       .part = g->receiver->at,
                                                       .begin = begin,
                                                       .end = end,
                                                       .bytes = g->bytes});
    g->iov_len = 0;
    g->bytes = 0;
    return e;
}

static enum err gather_flush(struct gather *g)
{
    enum err e = flush_parents(g);

    if (e == ERR_OK && g->iov_len > 0)
        e = write_data(g);
    return e;
}

static enum err gather_parent(struct gather *g, uint64_t index,
                              const uint8_t pair[static TREE_PARENT])
{
    enum err e = ERR_OK;

    if (g->parents_len == GATHER_PARENTS ||
        (g->parents_len > 0 && index != g->first + g->parents_len))
        e = flush_parents(g);
    if (e != ERR_OK)
        return e;
    if (g->parents_len == 0)
        g->first = index;
    memcpy(g->parents + g->parents_len++ * TREE_PARENT, pair, TREE_PARENT);
    return ERR_OK;
}

static enum err gather_data(struct gather *g, uint64_t offset,
                            const uint8_t *bytes, size_t len)
{
    struct iovec *last = g->iov_len > 0 ? &g->iov[g->iov_len - 1] : NULL;
    enum err e = ERR_OK;

    if (last != NULL && offset == g->offset + g->bytes &&
        (uint8_t *)last->iov_base + last->iov_len == bytes) {
        last->iov_len += len;
        g->bytes += len;
        return ERR_OK;
    }
    if (g->iov_len == GATHER_PIECES ||
        (last != NULL && offset != g->offset + g->bytes))
        e = gather_flush(g);
    if (e != ERR_OK)
        return e;
    if (g->iov_len == 0)
        g->offset = offset;
    g->iov[g->iov_len++] = (struct iovec){(void *)(uintptr_t)bytes, len};
    g->bytes += len;
    return ERR_OK;
}

/* ---- parts of at most one group -----------------------------------------*/

/* `owned`: buffer of the bytes when they came in pieces; NULL: they lie in
 * the run. */
static void check_small(struct receiver *r, const uint8_t *bytes, void *owned)
{
    struct receipt rc = {.kind = RECEIPT_SMALL,
                         .part = r->at,
                         .bytes = r->size,
                         .data = bytes,
                         .owned = owned,
                         .size = r->size};
    struct hash h;

    hash_bytes(bytes, (size_t)r->size, &h);
    if (!hash_equal(&h, &r->parts[r->at].hash)) {
        free(owned);
        note_lie(r, false, 0, r->size);
        end_part(r, false);
    } else if (add_receipt(r, &rc) != ERR_OK) {
        free(owned);
        set_fault(r, ERR_NOMEM, true);
    } else {
        end_part(r, true);
    }
}

static size_t feed_small(struct receiver *r, const uint8_t *bytes, size_t len)
{
    size_t size = (size_t)r->size;
    size_t take = size - r->small_len;

    if (r->small == NULL && len >= size) {
        check_small(r, bytes, NULL);
        return size;
    }
    if (r->small == NULL)
        r->small = malloc(TREE_GROUP);
    if (r->small == NULL) {
        set_fault(r, ERR_NOMEM, true);
        return 0;
    }
    take = take < len ? take : len;
    memcpy(r->small + r->small_len, bytes, take);
    r->small_len += take;
    if (r->small_len == size) {
        void *owned = r->small;

        r->small = NULL;
        r->small_len = 0;
        check_small(r, owned, owned);
    }
    return take;
}

/* ---- larger parts -------------------------------------------------------*/

static enum err sink_parent(void *arg, uint64_t index,
                            const uint8_t pair[static TREE_PARENT])
{
    struct receiver *r = arg;

    return r->medium != NULL ? ERR_OK : gather_parent(r->gather, index, pair);
}

/* All of these chunks lie at or beyond the end of `size` bytes. */
static bool lies_beyond(const struct range *chunks, uint64_t size)
{
    return chunks->begin >= size / TREE_CHUNK + (size % TREE_CHUNK != 0);
}

/* The last chunk came alone, as the answer to what lies beyond the end. */
static bool is_lone_end(const struct receiver *r, uint64_t offset, size_t len)
{
    const struct ranges *set = r->parts[r->at].chunks;

    return offset % TREE_GROUP != 0 && offset + len == r->size &&
           lies_beyond(&set->at[set->len - 1], r->size);
}

static enum err sink_data(void *arg, uint64_t offset, const uint8_t *bytes,
                          size_t len)
{
    struct receiver *r = arg;

    if (is_lone_end(r, offset, len))
        return ERR_OK;
    /* Only whole groups were asked for; a claim of less than that asks the
     * walk for a chunk that cannot be right, but must not be written. */
    if (offset % TREE_GROUP != 0 ||
        (len != TREE_GROUP && offset + len != r->size))
        return ERR_PROTO;
    if (r->medium == NULL)
        return gather_data(r->gather, offset, bytes, len);
    memcpy(r->medium + offset, bytes, len);
    return ERR_OK;
}

static enum err sink_wrong(void *arg, const struct bao_item *item)
{
    note_lie(arg, item->kind == BAO_PARENT, item->offset, item->len);
    return ERR_OK;
}

/* Not the sender's doing. */
static bool is_store_error(enum err e)
{
    return e != ERR_TOO_LARGE && e != ERR_PROTO;
}

/* One feed. What was verified before a fault is kept. */
static size_t decode_bytes(struct receiver *r, const uint8_t *bytes, size_t len)
{
    const struct bao_sink keep = {.parent = sink_parent,
                                  .data = sink_data,
                                  .wrong = sink_wrong,
                                  .arg = r};
    const struct bao_sink look = {.wrong = sink_wrong, .arg = r};
    size_t taken;
    enum err e = bao_decoder_feed(r->decoder, bytes, len,
                                  r->is_beyond ? &look : &keep, &taken);
    enum err flushed = r->is_beyond ? ERR_OK : gather_flush(r->gather);

    if (e != ERR_OK)
        set_fault(r, e, is_store_error(e));
    else if (flushed != ERR_OK)
        set_fault(r, flushed, true);
    return taken;
}

/* Hand the bytes of a medium part to a receipt, unless a piece was wrong. */
static void end_medium(struct receiver *r)
{
    struct receipt rc = {.kind = RECEIPT_SMALL,
                         .part = r->at,
                         .bytes = r->size,
                         .data = r->medium,
                         .owned = r->medium,
                         .size = r->size};

    r->medium = NULL;
    if (r->is_spoilt) {
        free(rc.owned);
    } else if (add_receipt(r, &rc) != ERR_OK) {
        free(rc.owned);
        set_fault(r, ERR_NOMEM, true);
    }
}

static size_t feed_large(struct receiver *r, const uint8_t *bytes, size_t len)
{
    size_t taken = decode_bytes(r, bytes, len < FEED ? len : FEED);

    if (r->state == RECEIVER_LARGE && r->decoder->is_done && r->medium != NULL)
        end_medium(r);
    if (r->state == RECEIVER_LARGE && r->decoder->is_done)
        end_part(r, r->decoder->size_proven);
    return taken;
}

static enum err make_decoder(struct receiver *r)
{
    if (r->decoder == NULL)
        r->decoder = malloc(sizeof *r->decoder);
    if (r->gather == NULL)
        r->gather = malloc(sizeof *r->gather);
    return r->decoder != NULL && r->gather != NULL ? ERR_OK : ERR_NOMEM;
}

/* The size is known, and there is a blob to write to if anything is kept. */
static void begin_large(struct receiver *r)
{
    struct blob_part *p = &r->parts[r->at];
    enum err e = make_decoder(r);

    if (e != ERR_OK) {
        set_fault(r, e, true);
        return;
    }
    if (!r->is_beyond && r->medium == NULL)
        e = blob_set_size(p->blob, r->size);
    if (e != ERR_OK) {
        set_fault(r, e, e != ERR_CONFLICT && e != ERR_TOO_LARGE);
        return;
    }
    if (r->space != UINT64_MAX && p->blob != NULL)
        blob_expect_space(p->blob, r->space);
    gather_init(r->gather, p->blob, r);
    bao_decoder_init(r->decoder, &p->hash, p->chunks, r->max_size);
    r->state = RECEIVER_LARGE;
    (void)feed_large(r, r->head, sizeof r->head);
}

static void begin_medium(struct receiver *r)
{
    r->medium = malloc((size_t)r->size);
    if (r->medium != NULL)
        begin_large(r);
    else
        set_fault(r, ERR_NOMEM, true);
}

void receiver_resume(struct receiver *r)
{
    assert(r->state == RECEIVER_NEEDS_BLOB && r->parts[r->at].blob != NULL);
    begin_large(r);
}

/* ---- subtrees -----------------------------------------------------------*/

/* The parents inside such a subtree are not sent. The receiver computes the value of
 * the subtree from its content, and the decoder compares it with the parent above. */

static_assert(ENCODED_MIN_BLOB >= STORE_BATCH_BLOB_MAX,
              "a part with subtree items is written through its blob");

void receiver_fail(struct receiver *r, enum err e)
{
    set_fault(r, e, e == ERR_NOMEM);
}

bool receiver_peek(const struct receiver *r, struct bao_subtree *out)
{
    return r->state == RECEIVER_LARGE && r->size > ENCODED_MIN_BLOB &&
           !r->is_beyond && bao_decoder_peek(r->decoder, out);
}

static enum err verify_subtree(struct receiver *r, const struct hash *value)
{
    const struct bao_sink sink = {.parent = sink_parent, .arg = r};

    return bao_decoder_skip(r->decoder, value, &sink);
}

/* A wrong subtree ends the response at once, because a few further bytes could cost
 * much hashing. */
static void reject_subtree(struct receiver *r, const struct bao_subtree *t)
{
    note_lie(r, false, t->first * TREE_GROUP, t->groups * TREE_GROUP);
    set_fault(r, ERR_MISMATCH, false);
}

/* A subtree may be the last piece of its part. */
static void end_subtree(struct receiver *r, enum err e)
{
    if (e != ERR_OK)
        set_fault(r, e, true);
    else if (r->decoder->is_done)
        end_part(r, r->decoder->size_proven);
}

static enum err hold_zeros(struct receiver *r, const struct bao_subtree *t)
{
    uint64_t bytes = t->groups * TREE_GROUP;
    enum err e = gather_flush(r->gather);

    if (e == ERR_OK)
        e = blob_hold_zeros(r->gather->blob, t->first, t->groups);
    if (e != ERR_OK)
        return e;
    return add_receipt(r, &(struct receipt){.kind = RECEIPT_GROUPS,
                                            .part = r->at,
                                            .begin = t->first,
                                            .end = t->first + t->groups,
                                            .bytes = bytes,
                                            .zeros = bytes});
}

void receiver_take_zeros(struct receiver *r)
{
    struct bao_subtree t;
    struct hash value;
    enum err e;

    (void)bao_decoder_peek(r->decoder, &t);
    zeros_value(r->size, t.first, t.groups, &value);
    e = verify_subtree(r, &value);
    if (e == ERR_MISMATCH) {
        reject_subtree(r, &t);
        return;
    }
    if (e == ERR_OK)
        e = hold_zeros(r, &t);
    end_subtree(r, e);
}

static enum err write_subtree(struct receiver *r, const struct bao_subtree *t,
                              const struct hash *values,
                              const struct subtree_content *c)
{
    uint8_t parents[SUBTREE_MAX_GROUPS][TREE_PARENT];
    struct hash as_root;
    enum err e = tree_build_outboard(values, t->groups, tree_sink_memory,
                                     parents, &as_root);

    for (uint64_t i = 0; e == ERR_OK && i + 1 < t->groups; i++)
        e = gather_parent(r->gather, t->index + i, parents[i]);
    if (e == ERR_OK)
        e = gather_data(r->gather, t->first * TREE_GROUP, c->data,
                        (size_t)t->groups * TREE_GROUP);
    if (e == ERR_OK)
        e = gather_flush(r->gather);
    if (e != ERR_OK)
        return e;
    r->receipts[r->receipts_len - 1].zeros = c->zeros;
    r->receipts[r->receipts_len - 1].supplied = c->supplied;
    return ERR_OK;
}

void receiver_take_subtree(struct receiver *r, const struct subtree_content *c)
{
    struct hash values[SUBTREE_MAX_GROUPS], value;
    struct bao_subtree t;
    enum err e;

    (void)bao_decoder_peek(r->decoder, &t);
    assert(t.groups <= SUBTREE_MAX_GROUPS);
    tree_group_cvs(c->data, (size_t)t.groups, t.first, values);
    tree_join(values, t.groups, false, &value);
    e = verify_subtree(r, &value);
    if (e == ERR_MISMATCH && c->supplied == 0) {
        reject_subtree(r, &t);
        return;
    }
    if (e == ERR_MISMATCH)
        e = ranges_add(&r->unmatched, t.first, t.first + t.groups);
    else if (e == ERR_OK)
        e = write_subtree(r, &t, values, c);
    end_subtree(r, e);
}

/* ---- the size in front --------------------------------------------------*/

static void on_size(struct receiver *r)
{
    r->size = get_le(r->head, sizeof r->head);
    r->is_beyond =
        r->size > 0 && lies_beyond(&r->parts[r->at].chunks->at[0], r->size);
    if (r->size > r->max_size)
        set_fault(r, ERR_TOO_LARGE, false);
    else if (r->is_beyond || r->parts[r->at].blob != NULL)
        begin_large(r);
    else if (r->size <= TREE_GROUP)
        r->state = RECEIVER_SMALL;
    else if (r->parts[r->at].is_batched && r->size <= STORE_BATCH_BLOB_MAX)
        begin_medium(r);
    else
        r->state = RECEIVER_NEEDS_BLOB;
    /* Nothing of a blob follows: it is checked at once. */
    if (r->state == RECEIVER_SMALL && r->size == 0)
        check_small(r, r->head, NULL);
}

static size_t feed_head(struct receiver *r, const uint8_t *bytes, size_t len)
{
    size_t take = sizeof r->head - r->head_len;

    take = take < len ? take : len;
    memcpy(r->head + r->head_len, bytes, take);
    r->head_len += take;
    if (r->head_len == sizeof r->head)
        on_size(r);
    return take;
}

size_t receiver_feed(struct receiver *r, const uint8_t *bytes, size_t len)
{
    size_t at = 0;

    while (at < len) {
        if (r->state == RECEIVER_HEAD)
            at += feed_head(r, bytes + at, len - at);
        else if (r->state == RECEIVER_SMALL)
            at += feed_small(r, bytes + at, len - at);
        else if (r->state == RECEIVER_LARGE)
            at += feed_large(r, bytes + at, len - at);
        else
            break;
    }
    return at;
}
