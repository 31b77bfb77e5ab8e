#include "blobs/tree_wire.h"

#include "blobs/anchor.h"

static bool read_part(struct cursor *c, struct tree_part *out)
{
    uint8_t levels = 0;

    if (!cursor_varint(c, &out->index) || !cursor_u8(c, &levels))
        return false;
    out->levels = levels;
    return levels >= 1 && levels <= TREE_PART_LEVELS;
}

static bool read_parts(struct cursor *c, struct tree_request *out)
{
    uint64_t len = 0;

    if (!cursor_varint(c, &len) || len == 0 || len > TREE_DIFF_MISSING)
        return false;
    for (; out->len < len; out->len++)
        if (!read_part(c, &out->parts[out->len]))
            return false;
    return true;
}

static bool read_groups(struct cursor *c, struct tree_request *out)
{
    uint64_t len = 0, at = 0, total = 0;

    if (!cursor_varint(c, &len) || len == 0 || len > LIST_MAX_RANGES)
        return false;
    for (; out->groups_len < len; out->groups_len++) {
        uint64_t gap = 0, n = 0;

        if (!cursor_varint(c, &gap) || gap > INT64_MAX / TREE_GROUP ||
            !cursor_varint(c, &n) || n == 0 || n > LIST_MAX_GROUPS - total)
            return false;
        out->groups[out->groups_len] = (struct range){at + gap, at + gap + n};
        at += gap + n;
        total += n;
    }
    return true;
}

static bool read_format(struct cursor *c, struct list_format *out)
{
    uint8_t span = 0, bits = 0;

    if (!cursor_u8(c, &span) || !cursor_u8(c, &bits))
        return false;
    *out = (struct list_format){span, bits};
    return span >= 1 && span <= SPAN_MAX_BLOCKS && bits >= ANCHOR_MIN_BITS &&
           bits <= ANCHOR_MAX_BITS;
}

static enum err write_groups(struct buf *b, const struct tree_request *r)
{
    enum err e = buf_add_varint(b, r->groups_len);
    uint64_t at = 0;

    for (size_t i = 0; e == ERR_OK && i < r->groups_len; i++) {
        const struct range *g = &r->groups[i];

        e = buf_add_varints(b, (uint64_t[]){g->begin - at, g->end - g->begin},
                            2);
        at = g->end;
    }
    return e;
}

enum err tree_request_read(const uint8_t *bytes, size_t len,
                           struct tree_request *out)
{
    struct cursor c;
    uint8_t kind = 0;

    cursor_init(&c, bytes, len);
    out->len = out->groups_len = 0;
    out->format = (struct list_format){0};
    if (!cursor_u8(&c, &kind) || kind > TREE_REQUEST_SPANS ||
        !cursor_bytes(&c, out->hash.b, HASH_SIZE))
        return ERR_PARSE;
    out->kind = (enum tree_request_kind)kind;
    if (out->kind == TREE_REQUEST_PARTS && !read_parts(&c, out))
        return ERR_PARSE;
    if (out->kind == TREE_REQUEST_SPANS && !read_format(&c, &out->format))
        return ERR_PARSE;
    if (out->kind >= TREE_REQUEST_BLOCKS && !read_groups(&c, out))
        return ERR_PARSE;
    return cursor_left(&c) == 0 ? ERR_OK : ERR_PARSE;
}

enum err tree_request_write(struct buf *b, const struct tree_request *r)
{
    enum err e = buf_add_u8(b, (uint8_t)r->kind);

    if (e == ERR_OK)
        e = buf_add(b, r->hash.b, HASH_SIZE);
    if (e == ERR_OK && r->kind == TREE_REQUEST_SPANS)
        e = buf_add(b,
                    (uint8_t[]){(uint8_t)r->format.span,
                                (uint8_t)r->format.anchor_bits},
                    2);
    if (e == ERR_OK && r->kind >= TREE_REQUEST_BLOCKS)
        return write_groups(b, r);
    if (e == ERR_OK && r->kind == TREE_REQUEST_PARTS)
        e = buf_add_varint(b, r->len);
    for (size_t i = 0; e == ERR_OK && i < r->len; i++) {
        e = buf_add_varint(b, r->parts[i].index);
        if (e == ERR_OK)
            e = buf_add_u8(b, (uint8_t)r->parts[i].levels);
    }
    return e;
}
