/* File names of blobs, and lists that people sort and search. */
#include "fixture.h"

#include <sqlite3.h>

struct found {
    bool is_there;
    enum err e;
    size_t len;
    struct hash hashes[100];
    size_t names_len;
    char name[STORE_NAME_MAX + 1]; /* the newest of the first item */
    bool more;
    char cursor[STORE_CURSOR_SIZE];
};

static void on_found(enum err e, const struct store_item *items, size_t len,
                     const char *cursor, void *arg)
{
    struct found *f = arg;

    *f = (struct found){.is_there = true, .e = e, .len = len};
    for (size_t i = 0; i < len && i < 100; i++)
        f->hashes[i] = items[i].hash;
    if (len > 0 && items[0].names_len > 0) {
        f->names_len = items[0].names_len;
        memcpy(f->name, items[0].names[0].ptr, items[0].names[0].len);
    }
    if (cursor != NULL) {
        f->more = true;
        snprintf(f->cursor, sizeof f->cursor, "%s", cursor);
    }
}

static struct found find(struct fixture *f, const struct store_search *q)
{
    struct found found = {0};

    store_find(f->store, q, on_found, &found);
    CHECK(!found.is_there);
    WAIT_UNTIL(f, found.is_there);
    return found;
}

static size_t count_found(struct fixture *f, const char *text)
{
    struct found found =
        find(f, &(struct store_search){.text = text, .limit = 100});

    CHECK_OK(found.e);
    return found.len;
}

static struct hash add_named(struct fixture *f, const char *name, size_t size)
{
    struct store_add *add;
    struct answer a = {0};
    uint8_t *bytes = calloc(1, size + 1);

    CHECK(bytes != NULL);
    snprintf((char *)bytes, size, "%s", name);
    CHECK_OK(store_add_begin(f->store, &add));
    CHECK_OK(store_add_write(add, bytes, size));
    CHECK_OK(store_add_name(add, name, strlen(name)));
    store_add_finish(add, NULL, NULL, got_added, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
    free(bytes);
    return a.added.hash;
}

TEST(names, are_kept_with_their_blobs_and_go_with_them)
{
    struct fixture f;
    struct hash small, large;
    struct answer a = {0};
    struct found found;

    fixture_open(&f);
    small = add_named(&f, "notes.txt", 100);
    large = add_named(&f, "disk \xff.img", 100000);
    CHECK(!hash_equal(&small, &large));
    fixture_reopen(&f);
    found = find(&f, &(struct store_search){.text = "DISK", .limit = 10});
    CHECK_OK(found.e);
    CHECK_EQ_U64(found.len, 1);
    CHECK_STR(found.name, "disk \xff.img");
    CHECK(hash_equal(&found.hashes[0], &large));
    store_delete(f.store, &large, false, got_done, &a);
    wait_for(&f, &a);
    CHECK_OK(a.e);
    CHECK_EQ_U64(count_found(&f, "disk"), 0);
    CHECK_EQ_U64(count_found(&f, ""), 1);
    fixture_close(&f);
}

TEST(names, of_one_content_are_listed_up_to_a_limit)
{
    struct fixture f;
    struct found found;

    fixture_open(&f);
    for (int i = 0; i < 70; i++) {
        struct store_add *add;
        struct answer a = {0};
        char name[32];

        snprintf(name, sizeof name, "copy %02d", i);
        CHECK_OK(store_add_begin(f.store, &add));
        CHECK_OK(store_add_write(add, "same", 4));
        CHECK_OK(store_add_name(add, name, strlen(name)));
        store_add_finish(add, NULL, NULL, got_added, &a);
        wait_for(&f, &a);
        CHECK_OK(a.e);
    }
    found = find(&f, &(struct store_search){.limit = 10});
    CHECK_EQ_U64(found.len, 1);
    CHECK_EQ_U64(found.names_len, 64);
    fixture_close(&f);
}

enum { MANY = 100 };

/* Give the blob the names "PREFIX 0" to "PREFIX 99". */
static void add_many(struct fixture *f, const struct hash *h,
                     const char *prefix, bool is_copy)
{
    struct store_naming at[MANY];
    char names[MANY][32];
    struct answer a = {0};

    for (int i = 0; i < MANY; i++) {
        snprintf(names[i], sizeof names[i], "%s %d", prefix, i);
        at[i] = (struct store_naming){*h, slice_of_string(names[i]), is_copy};
    }
    store_add_names(f->store, at, MANY, got_done, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
}

static size_t count_many(struct fixture *f, const char *prefix,
                         size_t (*count)(struct fixture *f, const char *name))
{
    size_t sum = 0;
    char name[32];

    for (int i = 0; i < MANY; i++) {
        snprintf(name, sizeof name, "%s %d", prefix, i);
        sum += count(f, name);
    }
    return sum;
}

static void on_listed(enum err e, enum store_level level,
                      const struct store_match *matches, size_t len, void *arg)
{
    struct found *found = arg;

    CHECK_OK(e);
    for (size_t i = 0; len > 0 && i < matches->item.names_len; i++) {
        const struct slice *name = &matches->item.names[i];

        found->len += name->len == strlen(found->name) &&
                      memcmp(name->ptr, found->name, name->len) == 0;
    }
    found->is_there = true;
}

/* How often the match of a name lists that name. */
static size_t count_listed(struct fixture *f, const char *name)
{
    struct found found = {0};

    snprintf(found.name, sizeof found.name, "%s", name);
    store_resolve(f->store, name, on_listed, &found);
    WAIT_UNTIL(f, found.is_there);
    return found.len;
}

TEST(names, only_those_of_downloads_are_limited)
{
    struct fixture f;
    struct hash h;

    fixture_open(&f);
    h = add_named(&f, "first", 10);
    add_many(&f, &h, "own", false);
    add_many(&f, &h, "own", true);
    add_many(&f, &h, "download", true);
    CHECK_EQ_U64(count_many(&f, "own", count_listed), MANY);
    CHECK_EQ_U64(count_many(&f, "download", count_listed), 64);
    fixture_close(&f);
}

TEST(names, that_no_file_can_have_are_refused)
{
    char long_name[STORE_NAME_MAX + 1];

    memset(long_name, 'a', sizeof long_name);
    CHECK(!store_name_is_valid("", 0));
    CHECK(!store_name_is_valid(".", 1));
    CHECK(!store_name_is_valid("..", 2));
    CHECK(!store_name_is_valid("a/b", 3));
    CHECK(!store_name_is_valid("a\0b", 3));
    CHECK(!store_name_is_valid(long_name, sizeof long_name));
    CHECK(store_name_is_valid(long_name, STORE_NAME_MAX));
    CHECK(store_name_is_valid("...", 3));
}

TEST(find, by_name_tag_and_digits_in_any_case)
{
    struct fixture f;
    struct hash h;
    char digits[HASH_TEXT_SIZE];

    fixture_open(&f);
    h = add_named(&f,
                  "\xc3\x9c"
                  "bersicht.PDF",
                  10); /* Übersicht.PDF */
    add_named(&f, "other", 10);
    CHECK_OK(set_tag(&f, "Monday", &h));
    CHECK_EQ_U64(count_found(&f, "\xc3\xbc"
                                 "BERS"),
                 1);
    CHECK_EQ_U64(count_found(&f, "pdf"), 1);
    CHECK_EQ_U64(count_found(&f, "monday"), 1);
    CHECK_EQ_U64(count_found(&f, "%"), 0);
    hash_format(&h, digits);
    digits[8] = '\0';
    CHECK_EQ_U64(count_found(&f, digits), 1);
    fixture_close(&f);
}

/* Pages of two, joined, in the given order of `want`. */
static void check_pages(struct fixture *f, enum store_sort sort, bool down,
                        const struct hash *want, size_t len)
{
    struct store_search q = {.sort = sort, .is_descending = down, .limit = 2};
    struct found page = {.more = true};
    char cursor[STORE_CURSOR_SIZE];

    for (size_t at = 0; at < len; at += page.len) {
        CHECK(page.more);
        page = find(f, &q);
        CHECK_OK(page.e);
        CHECK(page.len > 0 && at + page.len <= len);
        for (size_t i = 0; i < page.len; i++)
            CHECK(hash_equal(&page.hashes[i],
                             &want[down ? len - 1 - at - i : at + i]));
        memcpy(cursor, page.cursor, sizeof cursor);
        q.cursor = cursor;
    }
    CHECK(!page.more);
}

TEST(find, in_every_order_page_by_page)
{
    struct fixture f;
    struct hash by_name[5], by_size[5];

    fixture_open(&f);
    by_size[2] = by_name[0] = add_named(&f, "Alpha", 20000);
    by_size[0] = by_name[1] = add_named(&f, "beta", 10);
    by_size[3] = by_name[2] = add_named(&f, "Gamma", 30000);
    by_size[1] = by_name[3] = add_named(&f, "\xc3\xa4hm", 11);
    by_size[4] = by_name[4] = add_made(&f, 40000, 1);
    check_pages(&f, STORE_BY_NAME, false, by_name, 5);
    check_pages(&f, STORE_BY_NAME, true, by_name, 5);
    check_pages(&f, STORE_BY_SIZE, false, by_size, 5);
    check_pages(&f, STORE_BY_SIZE, true, by_size, 5);
    CHECK_ERR(find(&f, &(struct store_search){.limit = 1, .cursor = "x"}).e,
              ERR_INVALID);
    CHECK_ERR(find(&f, &(struct store_search){.limit = 0}).e, ERR_INVALID);
    fixture_close(&f);
}
