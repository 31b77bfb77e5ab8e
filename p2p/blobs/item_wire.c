#include "blobs/item_wire.h"

#include <assert.h>

#include "base/byte_order.h"
#include "blobs/blob_wire.h"

enum err encoding_read(struct cursor *c, struct encoding *out)
{
    uint8_t compression, wants_zeros, frame_groups;
    enum err e;

    if (!cursor_u8(c, &compression) || !cursor_u8(c, &wants_zeros) ||
        !cursor_u8(c, &frame_groups) || !cursor_varint(c, &out->limit) ||
        compression > COMPRESSION_OFF || wants_zeros > 1 || frame_groups == 0 ||
        frame_groups > SUBTREE_MAX_GROUPS)
        return ERR_PARSE;
    out->compression = (enum compression_mode)compression;
    out->wants_zeros = wants_zeros != 0;
    out->frame_groups = frame_groups;
    e = range_spec_read(c, &out->omitted);
    if (e == ERR_OK && ranges_count(&out->omitted) > OMITTED_MAX_BLOCKS)
        e = ERR_TOO_LARGE;
    return e;
}

enum err encoding_write(struct buf *b, const struct encoding *enc)
{
    const uint8_t fixed[] = {REQUEST_ENCODED, (uint8_t)enc->compression,
                             enc->wants_zeros, (uint8_t)enc->frame_groups};
    enum err e = buf_add(b, fixed, sizeof fixed);

    if (e == ERR_OK)
        e = buf_add_varint(b, enc->limit);
    return e == ERR_OK ? range_spec_write(b, &enc->omitted) : e;
}

void item_head_write(uint8_t out[static ITEM_HEAD], enum item_kind kind,
                     size_t len)
{
    assert(len <= ITEM_MAX);
    out[0] = (uint8_t)kind;
    for (size_t i = 0; i < 4; i++)
        out[1 + i] = (uint8_t)(len >> 8 * i);
}

bool item_head_read(const uint8_t head[static ITEM_HEAD], enum item_kind *kind,
                    size_t *len)
{
    if (head[0] >= ITEM_KINDS)
        return false;
    *kind = (enum item_kind)head[0];
    *len = (size_t)get_le(head + 1, 4);
    if (*kind == ITEM_ZERO)
        return *len == 0;
    if (*kind == ITEM_SPACE)
        return *len == sizeof(uint64_t);
    return *len > 0 && *len <= ITEM_MAX;
}
