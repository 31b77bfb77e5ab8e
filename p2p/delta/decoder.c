#include "delta/decoder.h"

#include <assert.h>
#include <stdlib.h>
#include <zstd.h>

#include "base/minmax.h"
#include "crypto/zeros.h"
#include "delta/base.h"
#include "delta/format.h"

struct delta_decoder {
    struct delta_base base;
    bool is_hashed, has_ended;
    struct hasher hasher;

    uint8_t head[DELTA_HEAD_MAX]; /* of the next record */
    size_t head_len;
    uint8_t kind;
    uint64_t left, from; /* of the rest of the record */

    ZSTD_DCtx *zstd;
    bool is_flushing; /* zstd may have more output for the consumed input */
    uint8_t piece[DELTA_PIECE_MAX];
};

enum err delta_decoder_new(struct delta_base *base, bool is_hashed,
                           struct delta_decoder **out)
{
    struct delta_decoder *d = calloc(1, sizeof *d);

    if (d == NULL || (d->zstd = ZSTD_createDCtx()) == NULL) {
        free(d);
        return ERR_NOMEM;
    }
    ZSTD_DCtx_setParameter(d->zstd, ZSTD_d_windowLogMax, DELTA_WINDOW_LOG);
    if (base != NULL)
        d->base = delta_base_take(base);
    d->is_hashed = is_hashed;
    hasher_init(&d->hasher, NULL, NULL);
    *out = d;
    return ERR_OK;
}

void delta_decoder_free(struct delta_decoder *d)
{
    if (d == NULL)
        return;
    delta_base_clear(&d->base);
    ZSTD_freeDCtx(d->zstd);
    free(d);
}

bool delta_decoder_has_ended(const struct delta_decoder *d)
{
    return d->has_ended;
}

static const uint8_t *consume(struct slice *in, size_t len)
{
    in->ptr += len;
    in->len -= len;
    return in->ptr - len;
}

static enum err check_end(struct delta_decoder *d, struct slice expected)
{
    struct hash actual;

    if (expected.len != (d->is_hashed ? HASH_SIZE : 0))
        return ERR_PROTO;
    d->has_ended =
        !d->is_hashed || (hasher_finish(&d->hasher, &actual) == ERR_OK &&
                          memcmp(actual.b, expected.ptr, HASH_SIZE) == 0);
    return d->has_ended ? ERR_OK : ERR_MISMATCH;
}

/* ERR_AGAIN: the head is incomplete. */
static enum err parse_head(struct delta_decoder *d)
{
    struct cursor c;
    struct slice hash;
    uint64_t len;

    d->kind = d->head[0];
    cursor_init(&c, d->head + 1, d->head_len - 1);
    if (d->kind == DELTA_END)
        return cursor_sized(&c, HASH_SIZE, &hash) ? check_end(d, hash)
                                                  : ERR_AGAIN;
    if (d->kind != DELTA_DATA && d->kind != DELTA_ZSTD &&
        d->kind != DELTA_ZERO && d->kind != DELTA_COPY)
        return ERR_PROTO;
    if (!cursor_varint(&c, &len) ||
        (d->kind == DELTA_COPY && !cursor_varint(&c, &d->from)))
        return ERR_AGAIN;
    d->left = len;
    d->head_len = 0;
    return ERR_OK;
}

static enum err read_head(struct delta_decoder *d, struct slice *in)
{
    enum err e = ERR_AGAIN;

    while (e == ERR_AGAIN && in->len > 0) {
        if (d->has_ended || d->head_len == sizeof d->head)
            return ERR_PROTO;
        d->head[d->head_len++] = *consume(in, 1);
        e = parse_head(d);
    }
    return e == ERR_AGAIN ? ERR_OK : e;
}

static enum err decompress(struct delta_decoder *d, struct slice *in,
                           struct delta_piece *out)
{
    ZSTD_inBuffer from = {in->ptr, (size_t)min_u64(in->len, d->left), 0};
    ZSTD_outBuffer to = {d->piece, sizeof d->piece, 0};

    if (ZSTD_isError(ZSTD_decompressStream(d->zstd, &to, &from)))
        return ERR_PROTO;
    (void)consume(in, from.pos);
    d->left -= from.pos;
    d->is_flushing = to.pos == to.size;
    *out = (struct delta_piece){d->piece, to.pos};
    return ERR_OK;
}

static enum err read_content(struct delta_decoder *d, struct slice *in,
                             struct delta_piece *out)
{
    enum err e = ERR_OK;

    out->len = min_u64(d->left, DELTA_PIECE_MAX);
    if (d->kind == DELTA_DATA) {
        out->len = min_u64(out->len, in->len);
        out->bytes = consume(in, (size_t)out->len);
    } else if (d->kind == DELTA_COPY) {
        e = delta_base_read(&d->base, d->from, d->piece, (size_t)out->len);
        out->bytes = d->piece;
        d->from += out->len;
    } else if (d->is_hashed) {
        *out = (struct delta_piece){ZEROS_GROUP, min_u64(d->left, TREE_GROUP)};
    } else {
        *out = (struct delta_piece){NULL, d->left};
    }
    d->left -= out->len;
    return e;
}

enum err delta_decode(struct delta_decoder *d, struct slice *in,
                      struct delta_piece *out)
{
    enum err e;

    assert(in->len > 0);
    *out = (struct delta_piece){d->piece, 0};
    if (d->left == 0 && !d->is_flushing)
        return read_head(d, in);
    e = d->kind == DELTA_ZSTD ? decompress(d, in, out)
                              : read_content(d, in, out);
    if (e == ERR_OK && d->is_hashed)
        e = hasher_feed(&d->hasher, out->bytes, (size_t)out->len);
    return e;
}
