/* Items come from two places: the stream, where they can be cut anywhere, and the
 * content of a compressed item, where they are complete. The content is processed before
 * the stream continues. */
#include "blobs/item_reader.h"

#include <endian.h>
#include <string.h>
#include <zstd.h>
#include <zstd_errors.h>

#include "blobs/blob_wire.h"
#include "blobs/omission.h"
#include "blobs/receiver.h"
#include "crypto/zeros.h"

#define TURN_BYTES (4u << 20) /* of content; then other work gets the worker */

void item_reader_init(struct item_reader *d, struct receiver *r,
                      const struct omission *omission)
{
    *d = (struct item_reader){
        .receiver = r, .omission = omission, .may_have_map = true};
    buf_init(&d->body, ITEM_MAX);
    buf_init(&d->content, ITEM_MAX + 1);
    buf_init(&d->subtree, ITEM_MAX);
}

void item_reader_clear(struct item_reader *d)
{
    ZSTD_freeDCtx(d->zstd);
    ZSTD_freeDCtx(d->chain);
    d->zstd = d->chain = NULL;
    buf_clear(&d->body);
    buf_clear(&d->content);
    buf_clear(&d->subtree);
    ranges_clear(&d->map);
}

void item_reader_begin_turn(struct item_reader *d)
{
    d->work = 0;
    d->has_frame = false;
}

bool item_reader_is_pending(const struct item_reader *d)
{
    return d->is_hashing || d->content_at < d->content.len;
}

/* ---- zeros --------------------------------------------------------------*/

static enum err begin_zeros(struct item_reader *d)
{
    struct bao_subtree t;

    if (!receiver_peek(d->receiver, &t) || t.groups > ZEROS_MAX_GROUPS)
        return ERR_PROTO;
    d->is_hashing = true;
    d->hashed = 0;
    return ERR_OK;
}

/* The steps fill the cache of zero values, so the receiver then finds the value of the
 * complete subtree without hashing. */
static void hash_zeros(struct item_reader *d)
{
    struct bao_subtree t;
    struct hash value;

    (void)receiver_peek(d->receiver, &t);
    while (t.groups > ZEROS_STEP_GROUPS && d->hashed < t.groups) {
        uint64_t first = t.first + d->hashed;

        d->hashed += ZEROS_STEP_GROUPS;
        if (!zeros_has_step(first)) {
            zeros_value(d->receiver->size, first, ZEROS_STEP_GROUPS, &value);
            d->work += TURN_BYTES;
            return;
        }
    }
    d->is_hashing = false;
    d->work += t.groups * TREE_GROUP;
    receiver_take_zeros(d->receiver);
}

/* ---- subtrees -----------------------------------------------------------*/

/* Put a run of `len` bytes of one kind at byte `offset` of the blob into `out`. */
static bool fill_run(const struct item_reader *d, unsigned kind,
                     struct cursor *sent, uint64_t offset, size_t len,
                     uint8_t *out, struct subtree_content *c)
{
    const struct omission *o = d->omission;

    switch (kind) {
    case BLOCK_SENT:
        return cursor_bytes(sent, out, len);
    case BLOCK_ZERO:
        memset(out, 0, len);
        c->zeros += len;
        return true;
    case BLOCK_OMITTED:
        if (!ranges_has_all(&o->blocks, offset / BLOCK_BYTES,
                            (offset + len) / BLOCK_BYTES))
            return false;
        o->read(o->arg, offset, out, len);
        c->supplied += len;
        return true;
    default:
        return false;
    }
}

static enum err assemble_subtree(struct item_reader *d,
                                 const struct bao_subtree *t,
                                 const uint8_t *kinds, struct cursor *sent,
                                 struct subtree_content *c)
{
    size_t blocks = (size_t)t->groups * GROUP_BLOCKS;

    if (buf_reserve(&d->subtree, blocks * BLOCK_BYTES) != ERR_OK)
        return ERR_NOMEM;
    c->data = d->subtree.ptr;
    for (size_t begin = 0, end; begin < blocks; begin = end) {
        unsigned kind = block_kind_at(kinds, begin);
        size_t at = begin * BLOCK_BYTES;

        end = begin + 1;
        while (end < blocks && block_kind_at(kinds, end) == kind)
            end++;
        if (!fill_run(d, kind, sent, t->first * TREE_GROUP + at,
                      (end - begin) * BLOCK_BYTES, d->subtree.ptr + at, c))
            return ERR_PROTO;
    }
    return cursor_left(sent) == 0 ? ERR_OK : ERR_PROTO;
}

static enum err take_subtree(struct item_reader *d, struct cursor *body)
{
    static const uint8_t all_sent[SUBTREE_MAX_GROUPS];
    struct subtree_content c = {0};
    struct bao_subtree t;
    struct slice kinds;
    enum err e = ERR_OK;

    if (!receiver_peek(d->receiver, &t) || t.groups > SUBTREE_MAX_GROUPS ||
        !cursor_slice(body, (size_t)t.groups, &kinds))
        return ERR_PROTO;
    if (memcmp(kinds.ptr, all_sent, kinds.len) == 0 &&
        cursor_left(body) == t.groups * TREE_GROUP)
        c.data = body->ptr;
    else
        e = assemble_subtree(d, &t, kinds.ptr, body, &c);
    d->work += t.groups * TREE_GROUP;
    if (e == ERR_OK)
        receiver_take_subtree(d->receiver, &c);
    return e;
}

/* ---- other items --------------------------------------------------------*/

/* libzstd may also decode the formats before version 0.8, for which it ignores the limit of the
 * window. */
static bool has_zstd_magic(struct cursor body)
{
    uint32_t magic;

    return cursor_bytes(&body, &magic, sizeof magic) &&
           le32toh(magic) == ZSTD_MAGICNUMBER;
}

/* A single call decompresses into a buffer of bounded size. It needs no window, so the
 * frame cannot demand further memory. */
static enum err decompress(struct item_reader *d, struct cursor *body)
{
    size_t len = cursor_left(body);
    unsigned long long size = ZSTD_getFrameContentSize(body->ptr, len);

    /* The values for "unknown" and "error" are above the limit too. */
    if (!has_zstd_magic(*body) || size > ITEM_MAX || size <= len ||
        ZSTD_findFrameCompressedSize(body->ptr, len) != len)
        return ERR_PROTO;
    if (d->zstd == NULL)
        d->zstd = ZSTD_createDCtx();
    d->content.len = d->content_at = 0;
    if (d->zstd == NULL || buf_reserve(&d->content, (size_t)size) != ERR_OK)
        return ERR_NOMEM;
    if (ZSTD_decompressDCtx(d->zstd, d->content.ptr, (size_t)size, body->ptr,
                            len) != size)
        return ERR_PROTO;
    d->content.len = (size_t)size;
    d->saved += size - len;
    return ERR_OK;
}

static enum err begin_chain(struct item_reader *d)
{
    if (d->chain == NULL)
        d->chain = ZSTD_createDCtx();
    if (d->chain == NULL ||
        ZSTD_isError(ZSTD_DCtx_reset(d->chain, ZSTD_reset_session_only)) ||
        ZSTD_isError(ZSTD_DCtx_setParameter(d->chain, ZSTD_d_windowLogMax,
                                            CHAIN_WINDOW_LOG)))
        return ERR_NOMEM;
    return ERR_OK;
}

/* The frame never ends, and its window is limited. The spare byte of the output shows that the
 * decoder has no further content. */
static enum err decompress_chained(struct item_reader *d, struct cursor *body)
{
    ZSTD_outBuffer out;
    ZSTD_inBuffer in;
    bool begins;
    size_t rc;

    if (!cursor_bool(body, &begins) ||
        !(begins ? has_zstd_magic(*body) : d->chain != NULL))
        return ERR_PROTO;
    d->content.len = d->content_at = 0;
    if ((begins && begin_chain(d) != ERR_OK) ||
        buf_reserve(&d->content, ITEM_MAX + 1) != ERR_OK)
        return ERR_NOMEM;
    in = (ZSTD_inBuffer){body->ptr, cursor_left(body), 0};
    out = (ZSTD_outBuffer){d->content.ptr, ITEM_MAX + 1, 0};
    rc = ZSTD_decompressStream(d->chain, &out, &in);
    if (ZSTD_getErrorCode(rc) == ZSTD_error_memory_allocation)
        return ERR_NOMEM;
    if (ZSTD_isError(rc) || rc == 0 || in.pos < in.size || out.pos > ITEM_MAX ||
        out.pos <= in.size)
        return ERR_PROTO;
    d->content.len = out.pos;
    d->saved += out.pos - in.size;
    return ERR_OK;
}

static bool is_compressed(enum item_kind kind)
{
    return kind == ITEM_ZSTD || kind == ITEM_CHAINED;
}

static enum err take_map(struct item_reader *d, struct cursor *body)
{
    enum err e = range_spec_read(body, &d->map);

    d->has_map = e == ERR_OK;
    return e;
}

/* The items that bring no content cannot be repeated, so a response cannot be endless. */
static bool is_in_order(struct item_reader *d, enum item_kind kind)
{
    bool is_allowed = (kind != ITEM_ZERO_MAP || d->may_have_map) &&
                      (kind != ITEM_SPACE || !d->has_space);

    if (!is_compressed(kind)) {
        d->may_have_map = false;
        d->has_space = kind == ITEM_SPACE;
    }
    return is_allowed;
}

/* A complete item of any kind but ITEM_PLAIN. */
static enum err take_item(struct item_reader *d, enum item_kind kind,
                          const uint8_t *bytes, size_t len)
{
    struct cursor body;

    cursor_init(&body, bytes, len);
    switch (kind) {
    case ITEM_ZERO:
        return begin_zeros(d);
    case ITEM_SUBTREE:
        return take_subtree(d, &body);
    case ITEM_ZSTD:
        return decompress(d, &body);
    case ITEM_CHAINED:
        return decompress_chained(d, &body);
    case ITEM_SPACE:
        return cursor_u64le(&body, &d->receiver->space) ? ERR_OK : ERR_PROTO;
    default:
        return take_map(d, &body);
    }
}

/* ---- the content of a frame ---------------------------------------------*/

/* Called after an ITEM_SUBTREE that was the only item of its frame. */
static bool is_reusable(const struct receiver *r, size_t receipts_before)
{
    const struct receipt *rc;

    /* The end of the response has a receipt of its own. */
    if (r->receipts_len != receipts_before + 1 + (r->state == RECEIVER_DONE))
        return false;
    rc = &r->receipts[receipts_before];
    return rc->end - rc->begin == SUBTREE_MAX_GROUPS && rc->supplied == 0;
}

static enum err read_content(struct item_reader *d)
{
    const uint8_t *at = d->content.ptr + d->content_at;
    size_t left = d->content.len - d->content_at, len;
    enum item_kind kind;
    enum err e = ERR_OK;

    if (d->content_left > 0) {
        len = receiver_feed(d->receiver, at, d->content_left);
        d->content_at += len;
        d->content_left -= len;
    } else if (left < ITEM_HEAD || !item_head_read(at, &kind, &len) ||
               len > left - ITEM_HEAD || is_compressed(kind) ||
               !is_in_order(d, kind)) {
        return ERR_PROTO;
    } else if (kind == ITEM_PLAIN) {
        d->content_at += ITEM_HEAD;
        d->content_left = len;
    } else {
        size_t receipts = d->receiver->receipts_len;

        d->content_at += ITEM_HEAD + len;
        e = take_item(d, kind, at + ITEM_HEAD, len);
        d->has_frame = d->kind == ITEM_ZSTD && kind == ITEM_SUBTREE &&
                       ITEM_HEAD + len == d->content.len &&
                       is_reusable(d->receiver, receipts);
    }
    /* Receipts may point into the content, which the next frame overwrites. */
    if (d->content_at == d->content.len)
        d->work += TURN_BYTES;
    return e;
}

/* ---- the stream ---------------------------------------------------------*/

static enum err read_head(struct item_reader *d, struct cursor *in)
{
    (void)cursor_u8(in, &d->head[d->head_len++]);
    if (d->head_len < ITEM_HEAD)
        return ERR_OK;
    d->head_len = 0;
    d->body.len = 0;
    if (!item_head_read(d->head, &d->kind, &d->left) ||
        !is_in_order(d, d->kind))
        return ERR_PROTO;
    return d->left == 0 ? take_item(d, d->kind, NULL, 0) : ERR_OK;
}

static enum err read_body(struct item_reader *d, struct cursor *in)
{
    const uint8_t *at = in->ptr;
    size_t len = d->left < cursor_left(in) ? d->left : cursor_left(in);

    if (d->kind == ITEM_PLAIN)
        len = receiver_feed(d->receiver, at, len);
    else if (buf_reserve(&d->body, d->left) != ERR_OK ||
             buf_add(&d->body, at, len) != ERR_OK)
        return ERR_NOMEM;
    in->ptr += len;
    d->left -= len;
    if (d->kind == ITEM_PLAIN || d->left > 0)
        return ERR_OK;
    return take_item(d, d->kind, d->body.ptr, d->body.len);
}

/* Distribute the savings of compression over the receipts from `first` on. */
static void credit_receipts(struct item_reader *d, size_t first)
{
    for (size_t i = first; i < d->receiver->receipts_len; i++) {
        struct receipt *rc = &d->receiver->receipts[i];
        uint64_t sent = rc->bytes - rc->zeros - rc->supplied;

        rc->compression = d->saved < sent ? d->saved : sent;
        d->saved -= rc->compression;
    }
}

size_t item_reader_feed(struct item_reader *d, const uint8_t *bytes, size_t len)
{
    size_t receipts = d->receiver->receipts_len;
    struct cursor in;
    enum err e = ERR_OK;

    cursor_init(&in, bytes, len);
    while (e == ERR_OK && d->work < TURN_BYTES &&
           receiver_wants_bytes(d->receiver)) {
        if (d->is_hashing)
            hash_zeros(d);
        else if (d->content_at < d->content.len)
            e = read_content(d);
        else if (cursor_left(&in) == 0)
            break;
        else
            e = d->left == 0 ? read_head(d, &in) : read_body(d, &in);
    }
    if (e != ERR_OK)
        receiver_fail(d->receiver, e == ERR_NOMEM ? e : ERR_PROTO);
    credit_receipts(d, receipts);
    return len - cursor_left(&in);
}
