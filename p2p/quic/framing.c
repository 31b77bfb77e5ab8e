#include "quic/framing.h"

#include <stdint.h>

#define PREFIX_MAX 10 /* bytes of the longest varint */

static void skip_bytes(struct slice *in, size_t len)
{
    in->ptr += len;
    in->len -= len;
}

/* The size of the first frame of `bytes`, with its prefix. ERR_AGAIN: the prefix is incomplete. */
static enum err measure_frame(struct framing format, struct slice bytes,
                              size_t *prefix_len, size_t *size)
{
    struct cursor c;
    uint64_t len = 0;
    uint8_t byte;

    cursor_init(&c, bytes.ptr, bytes.len);
    if (format.prefix == FRAMING_U32BE) {
        for (int i = 0; i < 4; i++) {
            if (!cursor_u8(&c, &byte))
                return ERR_AGAIN;
            len = len << 8 | byte;
        }
    } else if (!cursor_varint(&c, &len)) {
        return bytes.len < PREFIX_MAX ? ERR_AGAIN : ERR_PROTO;
    }
    if (len > format.max_bytes)
        return ERR_TOO_LARGE;
    *prefix_len = bytes.len - cursor_left(&c);
    *size = *prefix_len + (size_t)len;
    return ERR_OK;
}

enum err framing_split(struct framing format, struct slice *in,
                       struct slice *out)
{
    size_t prefix_len, size;
    enum err e = measure_frame(format, *in, &prefix_len, &size);

    if (e != ERR_OK)
        return e;
    if (size > in->len)
        return ERR_AGAIN;
    *out = (struct slice){in->ptr + prefix_len, size - prefix_len};
    skip_bytes(in, size);
    return ERR_OK;
}

void framing_reader_init(struct framing_reader *r, struct framing format)
{
    *r = (struct framing_reader){.format = format};
    buf_init(&r->partial, PREFIX_MAX + format.max_bytes);
}

void framing_reader_clear(struct framing_reader *r)
{
    buf_clear(&r->partial);
    r->is_returned = false;
}

/* Move bytes from `in` to the partial frame until that frame is complete. */
static enum err complete_frame(struct framing_reader *r, struct slice *in,
                               struct slice *out)
{
    for (;;) {
        struct slice partial = {r->partial.ptr, r->partial.len};
        /* While the length is unknown, one more byte is taken at a time. */
        size_t prefix_len, size = partial.len + 1, len;
        enum err e = measure_frame(r->format, partial, &prefix_len, &size);

        if (e != ERR_OK && e != ERR_AGAIN)
            return e;
        if (size == partial.len) {
            r->is_returned = true;
            return framing_split(r->format, &partial, out);
        }
        if (in->len == 0)
            return ERR_AGAIN;
        len = size - partial.len < in->len ? size - partial.len : in->len;
        e = buf_add(&r->partial, in->ptr, len);
        if (e != ERR_OK)
            return e;
        skip_bytes(in, len);
    }
}

enum err framing_reader_next(struct framing_reader *r, struct slice *in,
                             struct slice *out)
{
    enum err e = ERR_AGAIN;

    if (r->is_returned)
        framing_reader_clear(r);
    if (r->partial.len == 0)
        e = framing_split(r->format, in, out);
    return e == ERR_AGAIN ? complete_frame(r, in, out) : e;
}

bool framing_reader_is_partial(const struct framing_reader *r)
{
    return r->partial.len > 0 && !r->is_returned;
}
