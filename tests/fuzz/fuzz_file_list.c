/* links: firn_server_files */
/* Any bytes as a gossip message of the list of files, and as a question of LIST with the answers of several
 * members. What is read is written and read alike. A merged selection is a valid answer itself, and merging
 * an answer again adds nothing. */
#include "fuzz.h"

#include "server/files/list_wire.h"
#include "server/files/spread.h"

/* Each is a valid name, and survives its encoding. */
static void check_entries(struct slice entries)
{
    struct file_entry entry, back;
    struct cursor c, again;

    cursor_init(&c, entries.ptr, entries.len);
    while (file_entry_read(&c, &entry)) {
        struct buf b = {.max = FILE_ENTRY_MAX};

        REQUIRE(file_name_fault(slice_of_string(entry.name)) == NULL);
        REQUIRE(strchr(entry.file_name, '/') == NULL && entry.mode <= 0777);
        REQUIRE_OK(file_entry_write(&entry, &b));
        cursor_init(&again, b.ptr, b.len);
        REQUIRE(file_entry_read(&again, &back) && cursor_left(&again) == 0);
        REQUIRE(file_entry_compare(&entry, &back) == 0);
        buf_clear(&b);
    }
    REQUIRE(!c.failed);
}

static void check_question(const struct file_selector *s,
                           const struct hash *fingerprint)
{
    struct buf b = {.max = FILES_REQUEST_MAX / LIST_BATCH};
    struct file_selector back;
    struct hash same;
    struct cursor c;

    REQUIRE_OK(list_question_write(s, fingerprint, &b));
    cursor_init(&c, b.ptr, b.len);
    REQUIRE(list_question_read(&c, &back, &same) && cursor_left(&c) == 0);
    REQUIRE(back.limit == s->limit && back.is_level == s->is_level &&
            strcmp(back.name, s->name) == 0 &&
            strcmp(back.from, s->from) == 0 && strcmp(back.text, s->text) == 0);
    buf_clear(&b);
}

static void check_merged(const struct file_selector *s,
                         const struct file_selection *merged)
{
    struct list_answer answer = {.entries = fuzz_bytes(&merged->entries)};
    struct buf news = {.max = SIZE_MAX};
    struct file_selection copy;

    if (answer.entries.len > FILE_SELECTION_MAX)
        return;
    memcpy(answer.end, merged->end, sizeof answer.end);
    file_selection_init(&copy);
    REQUIRE_OK(list_merge(&copy, s, &answer, &news));
    REQUIRE(fuzz_equal(fuzz_bytes(&news), answer.entries));
    buf_clear(&copy.entries);
    buf_clear(&news);
}

static void merge_answers(const struct file_selector *s, struct cursor *c)
{
    struct buf news = {.max = SIZE_MAX};
    struct file_selection merged;
    struct list_answer answer;

    file_selection_init(&merged);
    while (list_answer_read(c, &answer) &&
           list_merge(&merged, s, &answer, &news) == ERR_OK) {
        size_t len = news.len;

        REQUIRE_OK(list_merge(&merged, s, &answer, &news));
        REQUIRE(news.len == len);
    }
    check_entries(fuzz_bytes(&news));
    check_merged(s, &merged);
    buf_clear(&merged.entries);
    buf_clear(&news);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    const struct slice input = {data, len};
    struct file_selector selector;
    struct hash fingerprint;
    struct cursor c;

    if (spread_is_message(input) && data[0] == SPREAD_NEWS)
        check_entries(fuzz_after(input, 1));
    cursor_init(&c, data, len);
    if (list_question_read(&c, &selector, &fingerprint)) {
        check_question(&selector, &fingerprint);
        merge_answers(&selector, &c);
    }
    return 0;
}
