/* Merging the answers to LIST.
 *
 * A selection is written as "a1 -b2 | c": version 1 of a, a tombstone of b with version 2, and the end c. */
#include <stdio.h>
#include <string.h>

#include "server/files/list_wire.h"
#include "test.h"

static const struct file_selector page = {.limit = 9};

static void parse_selection(const char *text, struct file_selection *out)
{
    file_selection_init(out);
    while (*text != '|') {
        const bool is_deleted = *text == '-';
        const int len = (int)strcspn(text, " ");
        struct file_entry e = {.kind = is_deleted ? FILE_DELETED : FILE_PLAIN,
                               .version = (uint64_t)(text[len - 1] - '0')};

        snprintf(e.name, sizeof e.name, "%.*s", len - 1 - is_deleted,
                 text + is_deleted);
        CHECK_OK(file_entry_write(&e, &out->entries));
        text += len + 1;
    }
    snprintf(out->end, sizeof out->end, "%s", text[1] != '\0' ? text + 2 : "");
}

static void check_selection(struct file_selection *got, const char *text)
{
    struct file_selection want;

    parse_selection(text, &want);
    CHECK_STR(got->end, want.end);
    CHECK_MEM(got->entries.ptr, got->entries.len, want.entries.ptr,
              want.entries.len);
    buf_clear(&want.entries);
    buf_clear(&got->entries);
}

/* `theirs` passes through its encoding. NULL: it has the requester's fingerprint. */
static enum err check_merge(const struct file_selector *s, const char *ours,
                            const char *theirs, const char *merged,
                            const char *news)
{
    struct file_selection a, b, won;
    struct buf wire = {.max = FILES_RESPONSE_MAX};
    struct list_answer answer;
    struct cursor c;
    enum err e;

    parse_selection(ours, &a);
    parse_selection(theirs != NULL ? theirs : "|", &b);
    file_selection_init(&won);
    CHECK_OK(list_answer_write(theirs != NULL ? &b : NULL, &wire));
    cursor_init(&c, wire.ptr, wire.len);
    CHECK(list_answer_read(&c, &answer));
    e = list_merge(&a, s, &answer, &won.entries);
    check_selection(&a, merged);
    check_selection(&won, news);
    buf_clear(&b.entries);
    buf_clear(&wire);
    return e;
}

TEST(merge, the_newest_entry_of_each_name_wins)
{
    CHECK_OK(check_merge(&page, "a1 b2 c1 -e1 |", "b1 -c2 d1 e2 |",
                         "a1 b2 -c2 d1 e2 |", "-c2 d1 e2 |"));
    CHECK_OK(check_merge(&page, "a1 | b", NULL, "a1 | b", "|"));
    CHECK_OK(check_merge(&page, "a1 |", "a1 |", "a1 |", "|"));
}

TEST(merge, a_page_ends_with_the_shorter_selection)
{
    CHECK_OK(check_merge(&page, "a1 | b", "a1 c1 | d", "a1 c1 | b", "c1 |"));
    CHECK_OK(check_merge(&page, "a1 c1 |", "a1 | b", "a1 c1 | b", "|"));
    CHECK_OK(check_merge(&page, "a1 | b", "|", "a1 | b", "|"));
}

/* The side that has d/a may also have d/b, which its selection has skipped. */
TEST(merge, a_level_ends_after_a_name_that_one_side_knows_to_be_deleted)
{
    const struct file_selector level = {.limit = 9, .is_level = true};

    CHECK_OK(check_merge(&level, "d/a1 e1 |", "-d/a2 e1 |", "-d/a2 e1 | d/a\1",
                         "-d/a2 |"));
    CHECK_OK(check_merge(&level, "-d/a2 |", "d/a1 |", "-d/a2 | d/a\1", "|"));
    CHECK_OK(check_merge(&level, "a1 |", "-a2 |", "-a2 |", "-a2 |"));
    CHECK_OK(check_merge(&page, "d/a1 |", "-d/a2 |", "-d/a2 |", "-d/a2 |"));
}

TEST(merge, an_answer_that_does_not_fit_its_question_changes_nothing)
{
    static const struct {
        struct file_selector selector;
        const char *answer;
    } cases[] = {
        {{.limit = 9}, "b1 a1 |"},
        {{.limit = 9}, "a1 a2 |"},
        {{.limit = 9}, "a1 b/..1 |"},
        {{.limit = 9, .name = "p"}, "p1 q1 |"},
        {{.limit = 9, .from = "b"}, "a1 |"},
        {{.limit = 9, .from = "b"}, "| b"},
        {{.name = "a/b"}, "a1 a/b/c1 |"},
        {{.name = "a/b"}, "a1 | b"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        CHECK_ERR(
            check_merge(&cases[i].selector, "|", cases[i].answer, "|", "|"),
            ERR_PROTO);
}

TEST(fingerprint, it_covers_the_entries_and_the_end)
{
    static const char *const texts[] = {"|", "a1 |", "a2 |", "a1 | b"};
    struct hash all[4];

    for (size_t i = 0; i < 4; i++) {
        struct file_selection s;

        parse_selection(texts[i], &s);
        list_fingerprint(&s, &all[i]);
        buf_clear(&s.entries);
        for (size_t k = 0; k < i; k++)
            CHECK(!hash_equal(&all[i], &all[k]));
    }
}
