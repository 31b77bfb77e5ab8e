/* The content passes through a window. Each step classifies the next block as zeros, as a span of the
 * base or as new data, and equal steps are joined to a record. All new data of a body shares one
 * zstd stream, so that scattered blocks compress almost as well as adjacent ones. */
#include "delta/encoder.h"

#include <assert.h>
#include <stdlib.h>
#include <zstd.h>

#include "base/clock.h"
#include "base/holes.h"
#include "base/minmax.h"
#include "blobs/block_list.h"
#include "delta/base_index.h"
#include "delta/format.h"

#define MIB (UINT64_C(1) << 20)
#define RECORD_MAX ((size_t)256 << 10) /* bytes of content, except for holes */
#define WINDOW_BYTES (RECORD_MAX + (size_t)(SPAN_MAX_BLOCKS + 1) * BLOCK_BYTES)
/* Bounds the heads of a record and of the end, and the growth of data that does not compress. */
#define OVERHEAD_MAX 2048
/* After so much content, a call returns what it has, so that the node can work on it. */
#define CALL_BYTES (2 * MIB)
/* The node can lag by all the content of a body, while the connection is silent. It must catch up
 * before the client or a proxy times out. */
#define BODY_SAVING_MAX (512 * MIB)

#define FIRST_LEVEL 3
#define PERIOD_BYTES (2 * MIB) /* sent between two choices of the level */
/* So much data is compressed even on a fast link, which may be metered or shared. That takes about
 * a second. */
#define ALWAYS_COMPRESSED (512 * MIB)
#define SAMPLE_STRIDE                                                          \
    61 /* bytes; a prime, because tables have regular columns */
#define SAMPLES_MIN 1024

struct delta_run {
    enum delta_kind kind;
    uint64_t len;
    struct base_match match; /* of DELTA_COPY */
};

/* The state that begins again with each body. */
struct encoded_body {
    const struct base_index *base;
    uint32_t next_span;
    uint64_t max_bytes;
    struct delta_totals totals;
    uint64_t offset;     /* of `unread` in the content */
    struct slice unread; /* in the window */
    uint64_t hole;       /* bytes; it follows `unread` */
    bool is_drained;     /* the content ends after `unread` */
    bool has_ended;
    int frame_level;            /* 0: no zstd frame is open */
    struct slice head, payload; /* the unsent rest of a record */
};

struct delta_encoder {
    struct delta_source source;
    struct encoded_body body;
    struct delta_totals totals;
    uint64_t counted; /* the offset up to which `totals` includes the content */
    struct hasher hasher;
    struct buf head;

    ZSTD_CCtx *zstd;
    int level;           /* 0: no compression */
    uint64_t compressed; /* bytes of content */
    bool was_futile;     /* the latest compression has saved nothing */
    uint64_t returned_ns, waited_ns, period_bytes;

    uint8_t window[WINDOW_BYTES];
    uint8_t packed[ZSTD_COMPRESSBOUND(RECORD_MAX)];
};

enum err delta_encoder_new(const struct delta_source *source,
                           struct delta_encoder **out)
{
    struct delta_encoder *enc = calloc(1, sizeof *enc);

    if (enc == NULL || (enc->zstd = ZSTD_createCCtx()) == NULL) {
        free(enc);
        return ERR_NOMEM;
    }
    ZSTD_CCtx_setParameter(enc->zstd, ZSTD_c_windowLog, DELTA_WINDOW_LOG);
    buf_init(&enc->head, DELTA_HEAD_MAX);
    enc->source = *source;
    enc->level = FIRST_LEVEL;
    *out = enc;
    return ERR_OK;
}

void delta_encoder_free(struct delta_encoder *enc)
{
    if (enc == NULL)
        return;
    ZSTD_freeCCtx(enc->zstd);
    buf_clear(&enc->head);
    free(enc);
}

struct delta_totals delta_encoder_totals(const struct delta_encoder *enc)
{
    return enc->totals;
}

static bool is_stream(const struct delta_encoder *enc)
{
    return enc->source.skip_hole == NULL;
}

void delta_encoder_begin(struct delta_encoder *enc,
                         const struct base_index *base, uint64_t offset,
                         uint64_t max_bytes)
{
    assert(max_bytes >= (is_stream(enc) ? UINT64_MAX : DELTA_BODY_MIN));
    if (is_stream(enc))
        enc->source.rewind(enc->source.arg);
    if (offset == 0)
        enc->totals.data = enc->counted = 0;
    enc->body = (struct encoded_body){.base = base,
                                      .max_bytes = max_bytes,
                                      .offset = offset,
                                      .unread.ptr = enc->window};
    hasher_init(&enc->hasher, NULL, NULL);
    ZSTD_CCtx_reset(enc->zstd, ZSTD_reset_session_only);
}

/* ---- finding runs -----------------------------------------------------------*/

static size_t reach_of(const struct encoded_body *b)
{
    return b->base != NULL ? base_index_reach(b->base) : BLOCK_BYTES;
}

static bool needs_input(const struct encoded_body *b)
{
    return b->unread.len < reach_of(b) && !b->is_drained;
}

static enum err fill_window(struct delta_encoder *enc)
{
    const struct delta_source *s = &enc->source;
    struct encoded_body *b = &enc->body;
    uint8_t *end = enc->window + b->unread.len;
    size_t len = 0;
    enum err e;

    b->unread.ptr = memmove(enc->window, b->unread.ptr, b->unread.len);
    if (b->hole == 0 && !is_stream(enc))
        b->hole = s->skip_hole(s->arg);
    /* A span may reach into a hole. */
    if (b->hole > 0) {
        len = (size_t)min_u64(b->hole, min_u64(reach_of(b), RECORD_MAX));
        memset(end, 0, len);
        b->hole -= len;
        b->unread.len += len;
        return ERR_OK;
    }
    e = s->read(s->arg, end, RECORD_MAX, &len);
    if (e != ERR_OK)
        return e;
    b->unread.len += len;
    b->is_drained = len == 0;
    return is_stream(enc) ? hasher_feed(&enc->hasher, end, len) : ERR_OK;
}

/* A step without a match ends where the next block of the content begins. */
static struct delta_run classify_step(const struct encoded_body *b)
{
    struct delta_run step = {
        .len = min_u64(b->unread.len, BLOCK_BYTES - b->offset % BLOCK_BYTES)};

    if (b->base != NULL &&
        base_index_find(b->base, b->unread, b->next_span, &step.match)) {
        step.kind = step.match.skip > 0 ? DELTA_DATA : DELTA_COPY;
        step.len = step.match.skip > 0 ? step.match.skip : step.match.len;
    } else {
        step.kind = holes_is_zero(b->unread.ptr, (size_t)step.len) ? DELTA_ZERO
                                                                   : DELTA_DATA;
    }
    return step;
}

static bool continues_run(const struct delta_run *run,
                          const struct delta_run *step, uint64_t data_max)
{
    if (step->kind != run->kind)
        return false;
    if (step->kind == DELTA_COPY)
        return step->match.from == run->match.from + run->len;
    return step->kind == DELTA_ZERO || run->len + step->len <= data_max;
}

static struct delta_run take_run(struct encoded_body *b, uint64_t data_max)
{
    struct delta_run step = classify_step(b), run = step;

    for (run.len = 0; continues_run(&run, &step, data_max);
         step = classify_step(b)) {
        run.len += step.len;
        b->offset += step.len;
        b->unread.ptr += step.len;
        b->unread.len -= (size_t)step.len;
        if (step.kind == DELTA_COPY)
            b->next_span = step.match.next;
        if (b->unread.len == 0 || needs_input(b))
            break;
    }
    assert(run.len > 0);
    return run;
}

/* ---- compression ------------------------------------------------------------*/

/* The socket's buffer drains during compression. If that is the bottleneck, the link therefore
 * seems faster than it is, and the level falls. */
static void choose_level(struct delta_encoder *enc)
{
    uint64_t mb_per_s = enc->period_bytes * 1000 / max_u64(enc->waited_ns, 1);

    if (mb_per_s < 20)
        enc->level = 7;
    else if (mb_per_s < 100)
        enc->level = 3;
    else
        enc->level = mb_per_s < 400 || enc->compressed < ALWAYS_COMPRESSED;
    enc->period_bytes = enc->waited_ns = 0;
}

/* In random data, one pair of bytes in 256 is equal. A sample shows that much faster than zstd. */
static bool seems_random(struct slice bytes)
{
    uint32_t counts[256] = {0};
    uint64_t pairs = 0, equal = 0, seen = 0;

    for (size_t at = 0; at < bytes.len; at += SAMPLE_STRIDE) {
        pairs += seen++;
        equal += counts[bytes.ptr[at]]++;
    }
    return seen >= SAMPLES_MIN && equal * 256 < pairs + pairs / 32;
}

/* Replace `*bytes` with their part of the zstd stream. Only a new frame can have another level. */
static enum err compress_data(struct delta_encoder *enc, struct slice *bytes)
{
    ZSTD_outBuffer to = {enc->packed, sizeof enc->packed, 0};
    ZSTD_inBuffer from = {bytes->ptr, bytes->len, 0};
    int *frame_level = &enc->body.frame_level;
    bool ends_frame = *frame_level != 0 && *frame_level != enc->level;

    if (*frame_level == 0)
        ZSTD_CCtx_setParameter(enc->zstd, ZSTD_c_compressionLevel, enc->level);
    *frame_level = ends_frame ? 0 : enc->level;
    if (ZSTD_compressStream2(enc->zstd, &to, &from,
                             ends_frame ? ZSTD_e_end : ZSTD_e_flush) != 0)
        return ERR_NOMEM;
    enc->compressed += from.size;
    enc->was_futile = to.pos >= from.size;
    *bytes = (struct slice){enc->packed, to.pos};
    return ERR_OK;
}

/* ---- records ----------------------------------------------------------------*/

static enum err write_head(struct delta_encoder *enc, enum delta_kind kind,
                           uint64_t len)
{
    enum err e = buf_add_u8(&enc->head, (uint8_t)kind);

    return e == ERR_OK ? buf_add_varint(&enc->head, len) : e;
}

static enum err write_data(struct delta_encoder *enc, struct slice bytes)
{
    bool is_plain = enc->level == 0 || (enc->was_futile && seems_random(bytes));
    enum err e = is_plain ? ERR_OK : compress_data(enc, &bytes);

    enc->body.payload = bytes;
    return e == ERR_OK
               ? write_head(enc, is_plain ? DELTA_DATA : DELTA_ZSTD, bytes.len)
               : e;
}

/* Count the `len` bytes that were just taken. A body may repeat the end of an interrupted one. */
static void count_data(struct delta_encoder *enc, uint64_t len)
{
    uint64_t advance = sub_or_zero(enc->body.offset, enc->counted);

    enc->body.totals.data += len;
    enc->totals.data += min_u64(len, advance);
    enc->counted += advance;
}

static enum err write_run(struct delta_encoder *enc, uint64_t data_max)
{
    const uint8_t *bytes = enc->body.unread.ptr;
    struct delta_run run = take_run(&enc->body, data_max);
    enum err e;

    if (run.kind != DELTA_ZERO)
        count_data(enc, run.len);
    if (run.kind == DELTA_DATA)
        return write_data(enc, (struct slice){bytes, (size_t)run.len});
    e = write_head(enc, run.kind, run.len);
    return e == ERR_OK && run.kind == DELTA_COPY
               ? buf_add_varint(&enc->head, run.match.from)
               : e;
}

/* The zeros in the window become the end of the hole. */
static enum err write_hole(struct delta_encoder *enc)
{
    uint64_t len = enc->body.hole;

    enc->body.offset += len;
    enc->body.hole = 0;
    return write_head(enc, DELTA_ZERO, len);
}

static enum err write_end(struct delta_encoder *enc)
{
    enum err e = write_head(enc, DELTA_END, is_stream(enc) ? HASH_SIZE : 0);
    struct hash hash;

    enc->body.has_ended = true;
    if (e != ERR_OK || !is_stream(enc))
        return e;
    e = hasher_finish(&enc->hasher, &hash);
    return e == ERR_OK ? buf_add(&enc->head, hash.b, HASH_SIZE) : e;
}

static enum err write_record(struct delta_encoder *enc)
{
    struct encoded_body *b = &enc->body;
    uint64_t space = sub_or_zero(b->max_bytes, b->totals.sent + OVERHEAD_MAX);
    bool is_full =
        space < BLOCK_BYTES ||
        (!is_stream(enc) && b->totals.data > b->totals.sent + BODY_SAVING_MAX);
    enum err e;

    enc->head.len = 0;
    if (is_full || (b->unread.len == 0 && b->is_drained))
        e = write_end(enc);
    else if (b->hole > 0 && holes_is_zero(b->unread.ptr, b->unread.len))
        e = write_hole(enc);
    else
        e = write_run(enc, min_u64(space, RECORD_MAX));
    b->head = (struct slice){enc->head.ptr, enc->head.len};
    b->totals.sent += b->head.len + b->payload.len;
    enc->totals.sent += b->head.len + b->payload.len;
    assert(b->totals.sent <= b->max_bytes);
    return e;
}

static size_t move_bytes(struct slice *from, uint8_t *out, size_t cap)
{
    size_t len = (size_t)min_u64(from->len, cap);

    memcpy(out, from->ptr, len);
    from->ptr += len;
    from->len -= len;
    return len;
}

enum err delta_encode(struct delta_encoder *enc, void *out, size_t cap,
                      size_t *len)
{
    struct encoded_body *b = &enc->body;
    uint64_t end = b->offset + CALL_BYTES, compressed = enc->compressed;
    enum err e = ERR_OK;

    if (enc->returned_ns != 0)
        enc->waited_ns += clock_mono_ns() - enc->returned_ns;
    if (enc->period_bytes >= PERIOD_BYTES)
        choose_level(enc);
    for (*len = 0; e == ERR_OK && *len < cap;) {
        struct slice *rest = b->head.len > 0 ? &b->head : &b->payload;

        if (rest->len > 0)
            *len += move_bytes(rest, (uint8_t *)out + *len, cap - *len);
        else if (b->has_ended || b->offset >= end ||
                 enc->compressed >= compressed + RECORD_MAX)
            break;
        else
            e = needs_input(b) ? fill_window(enc) : write_record(enc);
    }
    enc->period_bytes += *len;
    enc->returned_ns = clock_mono_ns();
    return e;
}
