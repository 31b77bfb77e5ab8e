#include "server/fleet/files/keep_wire.h"

#include <assert.h>

bool keep_may_carry(const struct file_entry *e)
{
    return e->kind == FILE_PLAIN && e->size <= KEEP_FILE_MAX;
}

enum err keep_item_write(const struct keep_item *item, struct buf *out)
{
    const uint64_t numbers[] = {item->mode, item->allocated};
    enum err e = file_entry_write(&item->entry, out);

    assert(item->entry.kind != FILE_DELETED);
    assert(item->mode != KEEP_CONTENT || keep_may_carry(&item->entry));
    if (e == ERR_OK)
        e = buf_add_varints(out, numbers, sizeof numbers / sizeof *numbers);
    if (e == ERR_OK && item->mode == KEEP_CONTENT && item->entry.size > 0)
        e = buf_add(out, item->content, item->entry.size);
    return e;
}

bool keep_item_read(struct cursor *c, struct keep_item *out)
{
    struct slice content = {0};
    uint64_t mode;

    if (!file_entry_read(c, &out->entry) || out->entry.kind == FILE_DELETED ||
        !cursor_varint(c, &mode) || mode > KEEP_CONTENT ||
        !cursor_varint(c, &out->allocated) || out->allocated > INT64_MAX)
        return false;
    if (mode == KEEP_CONTENT && (!keep_may_carry(&out->entry) ||
                                 !cursor_slice(c, out->entry.size, &content)))
        return false;
    out->mode = (enum keep_mode)mode;
    out->content = content.ptr;
    return true;
}

bool keep_count_items(struct slice request, size_t *out)
{
    struct keep_item item;
    struct cursor c;

    cursor_init(&c, request.ptr, request.len);
    for (*out = 0; cursor_left(&c) > 0; ++*out)
        if (*out == KEEP_ITEMS_MAX || !keep_item_read(&c, &item))
            return false;
    return true;
}

bool keep_answers_read(struct slice response, size_t asked,
                       enum keep_answer out[static KEEP_ITEMS_MAX])
{
    assert(asked <= KEEP_ITEMS_MAX);
    if (response.len > asked || (response.len == 0 && asked > 0))
        return false;
    for (size_t i = 0; i < response.len; i++) {
        if (response.ptr[i] >= KEEP_ANSWERS)
            return false;
        out[i] = (enum keep_answer)response.ptr[i];
    }
    return true;
}
