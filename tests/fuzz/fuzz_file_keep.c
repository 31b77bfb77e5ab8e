/* links: firn_fleet_files */
/* Any bytes as a KEEP request after its first byte, and as a response. What is read is written and read
 * alike, and carried content lies within the request. */
#include "fuzz.h"

#include "server/fleet/files/keep_wire.h"

static void check_item(const struct keep_item *item)
{
    struct buf b = {.max = FILE_ENTRY_MAX + 20 + KEEP_FILE_MAX};
    struct keep_item back;
    struct cursor c;

    REQUIRE(item->entry.kind != FILE_DELETED && item->mode <= KEEP_CONTENT);
    REQUIRE_OK(keep_item_write(item, &b));
    cursor_init(&c, b.ptr, b.len);
    REQUIRE(keep_item_read(&c, &back) && cursor_left(&c) == 0);
    REQUIRE(file_entry_compare(&item->entry, &back.entry) == 0 &&
            back.mode == item->mode && back.allocated == item->allocated);
    REQUIRE(item->mode != KEEP_CONTENT ||
            fuzz_equal((struct slice){item->content, item->entry.size},
                       (struct slice){back.content, back.entry.size}));
    buf_clear(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct slice bytes = {data, size};
    enum keep_answer answers[KEEP_ITEMS_MAX];
    struct keep_item item;
    struct cursor c;
    size_t len;

    if (keep_answers_read(bytes, KEEP_ITEMS_MAX, answers))
        for (size_t i = 0; i < size; i++)
            REQUIRE(answers[i] < KEEP_ANSWERS);
    if (!keep_count_items(bytes, &len))
        return 0;
    REQUIRE(len <= KEEP_ITEMS_MAX);
    cursor_init(&c, data, size);
    for (size_t i = 0; i < len; i++) {
        REQUIRE(keep_item_read(&c, &item));
        check_item(&item);
    }
    REQUIRE(cursor_left(&c) == 0);
    return 0;
}
