/* links: firn_delta */
/* The first byte of an input selects its use, and the second has options. The base is a fixed blob.
 *
 *     d  a delta: its result does not depend on the pieces in which it arrives
 *     l  a listing: the encoder stays within its buffers and its limit, whatever was accepted
 *     e  edits of the base: the content survives encoding and decoding */
#include "base/minmax.h"
#include "delta/base.h"
#include "delta/base_index.h"
#include "delta/decoder.h"
#include "delta/encoder.h"
#include "fuzz.h"
#include "store/read/blob_read.h"

#define BASE_BYTES 100000
#define CONTENT_MAX 400000

enum { HAS_PARTS = 1, HAS_LONG_SPANS = 2, IS_STREAM = 4 };

const size_t fuzz_mutations = 150;

/* The bytes after the base serve as new data. */
static uint8_t noise[2 * BASE_BYTES];
static unsigned options;

MOCK(blob_hash);
const struct hash *__wrap_blob_hash(const struct blob *b)
{
    return &HASH_EMPTY;
}

MOCK(blob_size);
uint64_t __wrap_blob_size(const struct blob *b, bool *is_proven)
{
    return BASE_BYTES;
}

MOCK(blob_allocated_bytes);
uint64_t __wrap_blob_allocated_bytes(const struct blob *b)
{
    return options & HAS_LONG_SPANS ? UINT64_C(20) << 30 : BASE_BYTES;
}

MOCK(blob_fd);
int __wrap_blob_fd(const struct blob *b)
{
    return -1;
}

MOCK(blob_has_groups);
bool __wrap_blob_has_groups(const struct blob *b, uint64_t begin, uint64_t end)
{
    return true;
}

MOCK(blob_copy_out);
ssize_t __wrap_blob_copy_out(const struct blob *b, uint64_t at, void *out,
                             size_t max)
{
    REQUIRE(at < BASE_BYTES && max <= BASE_BYTES - at);
    memcpy(out, noise + at, max);
    return (ssize_t)max;
}

MOCK(blob_read);
enum err __wrap_blob_read(struct blob *b, uint64_t at, void *out, size_t len)
{
    if (len > 0)
        (void)__wrap_blob_copy_out(b, at, out, len);
    return ERR_OK;
}

/* Append the content of `delta`, which arrives in pieces of `step` bytes. */
static enum err decode(struct slice delta, size_t step, struct buf *out)
{
    static const uint8_t zeros[CONTENT_MAX];
    struct delta_base base = {0};
    struct delta_decoder *d;
    enum err e = ERR_OK;

    delta_base_add(&base, NULL);
    REQUIRE_OK(delta_decoder_new(&base, options & IS_STREAM, &d));
    for (size_t at = 0; at < delta.len; at += step) {
        struct slice in = {delta.ptr + at, min_u64(step, delta.len - at)};
        struct delta_piece p;

        while (e == ERR_OK && in.len > 0 &&
               (e = delta_decode(d, &in, &p)) == ERR_OK) {
            REQUIRE(p.bytes == NULL || p.len <= DELTA_PIECE_MAX);
            e = buf_add(out, p.bytes != NULL ? p.bytes : zeros, p.len);
        }
    }
    if (e == ERR_OK && !delta_decoder_has_ended(d))
        e = ERR_TRUNCATED;
    delta_decoder_free(d);
    return e;
}

static struct slice slice_of(const struct buf *b)
{
    return (struct slice){b->ptr, b->len};
}

static void try_delta(struct slice delta)
{
    struct buf a = {.max = CONTENT_MAX}, b = a;

    if (decode(delta, 1, &a) == ERR_OK && decode(delta, 4096, &b) == ERR_OK)
        REQUIRE(fuzz_equal(slice_of(&a), slice_of(&b)));
    buf_clear(&a);
    buf_clear(&b);
}

static enum err read_source(void *arg, void *out, size_t cap, size_t *len)
{
    *len = min_u64(cap, cursor_left(arg));
    REQUIRE(*len == 0 || cursor_bytes(arg, out, *len));
    return ERR_OK;
}

static uint64_t skip_zeros(void *arg)
{
    struct cursor *c = arg;
    uint64_t len = 0;

    for (; c->ptr < c->end && *c->ptr == 0; c->ptr++)
        len++;
    return len;
}

static void stay(void *arg)
{
}

/* The caller clears the result, one body for `content` from `offset`. */
static struct buf encode(const struct base_index *ix, struct slice content,
                         size_t offset)
{
    bool has_parts = (options & (IS_STREAM | HAS_PARTS)) == HAS_PARTS;
    struct buf body = {.max = has_parts ? 3 * DELTA_BODY_MIN : SIZE_MAX};
    struct cursor c;
    const struct delta_source source = {
        read_source, options & IS_STREAM ? NULL : skip_zeros, stay, &c};
    struct delta_encoder *enc;
    uint8_t piece[1000];

    cursor_init(&c, content.ptr + offset, content.len - offset);
    REQUIRE_OK(delta_encoder_new(&source, &enc));
    delta_encoder_begin(enc, ix, offset, body.max);
    for (size_t len = 1; len > 0;) {
        REQUIRE_OK(delta_encode(enc, piece, sizeof piece, &len));
        REQUIRE_OK(buf_add(&body, piece, len));
    }
    delta_encoder_free(enc);
    return body;
}

static void try_listing(struct base_index *ix, struct slice listing)
{
    if (base_index_feed(ix, listing.ptr, listing.len) == ERR_OK &&
        base_index_finish(ix) == ERR_OK) {
        struct buf body = encode(ix, (struct slice){noise, 20000}, 0);

        buf_clear(&body);
    }
}

static void list_base(struct base_index *ix)
{
    struct base_listing l = {0};
    struct buf page = {.max = SIZE_MAX};

    delta_base_add(&l.base, NULL);
    REQUIRE_OK(base_listing_begin(&l, &page));
    while (page.len > 0) {
        for (size_t i = 0; i < page.len; i++)
            REQUIRE_OK(base_index_feed(ix, page.ptr + i, 1));
        page.len = 0;
        REQUIRE_OK(base_listing_next(&l, &page));
    }
    REQUIRE_OK(base_index_finish(ix));
    buf_clear(&page);
}

/* An edit is two varints: an offset in `noise`, or beyond it for zeros, and a length. */
static void try_edits(struct base_index *ix, struct cursor *c)
{
    static uint8_t bytes[CONTENT_MAX];
    struct buf decoded = {.max = CONTENT_MAX};
    struct slice content = {bytes, 0};
    uint64_t edit[2];

    while (cursor_varints(c, edit, 2) && edit[1] <= CONTENT_MAX - content.len) {
        if (edit[0] < sub_or_zero(sizeof noise, edit[1]))
            memcpy(bytes + content.len, noise + edit[0], edit[1]);
        else
            memset(bytes + content.len, 0, edit[1]);
        content.len += edit[1];
    }
    list_base(ix);
    while (decoded.len < content.len) {
        size_t before = decoded.len;
        struct buf body = encode(ix, content, before);

        REQUIRE_OK(decode(slice_of(&body), 777, &decoded));
        REQUIRE(decoded.len > before);
        buf_clear(&body);
    }
    REQUIRE(fuzz_equal(slice_of(&decoded), content));
    buf_clear(&decoded);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static uint32_t filled;
    struct base_index *ix;
    struct cursor c;

    for (; filled < sizeof noise; filled += HASH_SIZE)
        hash_bytes(&filled, sizeof filled, (struct hash *)(noise + filled));
    if (len < 2)
        return 0;
    options = data[1];
    cursor_init(&c, data + 2, len - 2);
    REQUIRE_OK(base_index_new(&ix));
    if (data[0] == 'd')
        try_delta((struct slice){data + 2, len - 2});
    else if (data[0] == 'l')
        try_listing(ix, (struct slice){data + 2, len - 2});
    else
        try_edits(ix, &c);
    base_index_free(ix);
    return 0;
}
