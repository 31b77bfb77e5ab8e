#include "formats/batch.h"

enum err batch_add_head(struct buf *b, enum batch_kind kind, uint64_t size)
{
    enum err e = buf_reserve(b, BATCH_HEAD_SIZE);

    if (e == ERR_OK)
        e = buf_add_u8(b, (uint8_t)kind);
    return e == ERR_OK ? buf_add_u64le(b, size) : e;
}

static enum err read_batch_item(struct cursor *c, struct batch_item *out)
{
    struct slice content = {0};
    uint64_t size;
    uint8_t kind;

    if (!cursor_u8(c, &kind) || !cursor_u64le(c, &size) || kind > BATCH_PARTIAL)
        return ERR_PARSE;
    if (kind == BATCH_CONTENT && size > BATCH_BLOB_MAX)
        return ERR_TOO_LARGE;
    if (kind == BATCH_CONTENT && !cursor_slice(c, (size_t)size, &content))
        return ERR_PARSE;
    *out =
        (struct batch_item){.kind = kind, .size = size, .bytes = content.ptr};
    return ERR_OK;
}

enum err batch_parse(const void *body, size_t len, struct batch_item *out,
                     size_t cap, size_t *len_out)
{
    struct cursor c;
    size_t n = 0;

    cursor_init(&c, body, len);
    while (cursor_left(&c) > 0) {
        enum err e = n < cap ? read_batch_item(&c, &out[n++]) : ERR_TOO_LARGE;

        if (e != ERR_OK)
            return e;
    }
    *len_out = n;
    return ERR_OK;
}
