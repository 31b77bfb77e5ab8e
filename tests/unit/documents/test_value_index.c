#include "two_writers.h"

static enum doc_value find_now(struct doc *doc, const char *value)
{
    struct hash h = hash_of(value);

    return doc_find_value(doc, &h);
}

static enum doc_value find(struct doc *doc, const char *value)
{
    RUN_UNTIL(world.loop, find_now(doc, value) != DOC_VALUE_PENDING);
    return find_now(doc, value);
}

static void put_into(struct doc *doc, const char *key, const char *value)
{
    CHECK_OK(live_put_text(&owner.node, doc, key, value).err);
}

TEST(value_index, ordinary_writes_need_no_scan)
{
    open_owner();
    set(&owner, "a", "first");
    CHECK(find(owner.doc, "first") == DOC_VALUE_OF_MEMBER);
    set(&owner, "a", "second");
    CHECK(find_now(owner.doc, "first") == DOC_VALUE_DELETED);
    CHECK(find_now(owner.doc, "second") == DOC_VALUE_OF_MEMBER);
    set(&owner, "b", "second");
    set(&owner, "b", "second");
    set(&owner, "a", NULL);
    CHECK(find_now(owner.doc, "second") == DOC_VALUE_OF_MEMBER);
    CHECK(find_now(owner.doc, "unknown") == DOC_VALUE_NONE);
    close_all();
}

TEST(value_index, a_value_that_one_batch_writes_and_replaces_is_deleted)
{
    struct doc_write w[] = {{.key = slice_of("a"), .bytes = slice_of("1")},
                            {.key = slice_of("a"), .bytes = slice_of("2")}};

    open_owner();
    CHECK(find(owner.doc, "1") == DOC_VALUE_NONE);
    CHECK_OK(live_write(&owner.node, owner.doc, w, 2));
    CHECK(find(owner.doc, "1") <= DOC_VALUE_DELETED);
    CHECK(find(owner.doc, "2") == DOC_VALUE_OF_MEMBER);
    close_all();
}

TEST(value_index, only_a_doubtful_hash_waits_for_the_scan)
{
    open_owner();
    put_into(live_create(&owner.node, "private").doc, "copy", "secret");
    set(&owner, "a", "secret");
    set(&owner, "b", "plain");
    CHECK(find(owner.doc, "secret") == DOC_VALUE_OF_MEMBER);
    set(&owner, "a", NULL);
    CHECK(find_now(owner.doc, "secret") == DOC_VALUE_PENDING);
    CHECK(find_now(owner.doc, "plain") == DOC_VALUE_OF_MEMBER);
    CHECK(find_now(owner.doc, "unknown") == DOC_VALUE_NONE);
    CHECK(find(owner.doc, "secret") == DOC_VALUE_DELETED);
    close_all();
}

TEST(value_index, an_auxiliary_with_a_link_replaces_a_value)
{
    open_owner();
    set(&owner, "token", "secret");
    set(&owner, "token_url", "url");
    set(&owner, "x1", "x");
    set(&owner, "x", "x");
    /* The node announces its first auxiliary in a cluster document, which drops all indexes. */
    RUN_UNTIL(world.loop, owner.node.docs->member_authors.len > 0);
    CHECK(find(owner.doc, "secret") == DOC_VALUE_OF_MEMBER);
    set(&owner, "token", "next");
    CHECK(find_now(owner.doc, "next") == DOC_VALUE_OF_MEMBER);
    CHECK(find(owner.doc, "secret") == DOC_VALUE_SUPERSEDED);
    close_all();
}

TEST(value_index, the_entry_of_a_guest_does_not_keep_a_deleted_value_open)
{
    open_owner();
    join_other();
    set(&owner, "a", "secret");
    CHECK(find(owner.doc, "secret") == DOC_VALUE_OF_MEMBER);
    set(&other, "b", "secret");
    sync_both();
    CHECK(find(owner.doc, "secret") == DOC_VALUE_OF_MEMBER);
    set(&owner, "a", NULL);
    CHECK(find(owner.doc, "secret") == DOC_VALUE_OF_GUEST);
    set(&other, "b", NULL);
    sync_both();
    CHECK(find(owner.doc, "secret") == DOC_VALUE_NONE);
    close_all();
}

/* The keys are prefixes of each other, so that auxiliaries write too. Lookups start scans that run
 * during the following writes. */
TEST(value_index, random_writes_give_the_same_access_as_a_read)
{
    static const char *const keys[] = {"a", "ab", "abc", "b", "bc", "c"};
    static const char *const values[] = {"1", "2", "3", "4"};
    enum {
        KEYS = sizeof keys / sizeof *keys,
        VALUES = sizeof values / sizeof *values
    };
    const char *current[KEYS] = {0};
    struct doc *private;
    uint32_t random = 1;

    open_owner();
    private = live_create(&owner.node, "private").doc;
    put_into(private, "one", values[0]);
    put_into(private, "two", values[1]);
    for (size_t step = 1; step <= 400; step++) {
        size_t key, value;

        random = random * 1664525 + 1013904223;
        key = (random >> 8) % KEYS;
        value = (random >> 16) % (VALUES + 1);
        if (value == VALUES && current[key] == NULL)
            continue;
        current[key] = value < VALUES ? values[value] : NULL;
        (void)find_now(owner.doc, values[(random >> 24) % VALUES]);
        set(&owner, keys[key], current[key]);
        for (size_t v = 0; step % 3 == 0 && v < VALUES; v++) {
            bool is_read = false;

            for (size_t k = 0; k < KEYS; k++)
                is_read |= current[k] == values[v];
            CHECK((find(owner.doc, values[v]) == DOC_VALUE_OF_MEMBER) ==
                  is_read);
        }
    }
    close_all();
}
