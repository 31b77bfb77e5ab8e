#include "store/doc_receipts.h"
#include "store/list.h"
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

/* ---- entries of any author, written directly into the owner's store ------*/

static struct key anna, bert; /* guests */

static void open_with_guests(void)
{
    open_owner();
    key_generate(&anna);
    key_generate(&bert);
}

struct direct_write {
    struct doc_entry entry;
    const char *value;
};

static enum err put_step(struct db *db, void *arg)
{
    const struct direct_write *w = arg;
    struct doc_put put;

    if (w->entry.size > 0)
        CHECK_OK(doc_put_content(db, &w->entry.hash, w->value, w->entry.size,
                                 false));
    CHECK_OK(doc_put(db, owner.doc->row.number, &w->entry, true, &put));
    return ERR_OK;
}

/* A `value` of "" writes a tombstone. */
static void put_as(const struct key *author, const char *key, const char *value,
                   uint64_t timestamp)
{
    struct direct_write w = {.entry = {.key = slice_of(key),
                                       .size = strlen(value),
                                       .hash = hash_of(value),
                                       .timestamp = timestamp},
                             .value = value};

    CHECK_OK(entry_sign(&w.entry, &owner.doc->key, author));
    run_step(&owner, put_step, &w);
}

static enum err receipt_step(struct db *db, void *arg)
{
    const struct doc_entry *e = arg;

    CHECK_OK(doc_add_receipt(db, owner.doc->row.number, &e->author, &e->hash));
    return ERR_OK;
}

static void add_receipt(const struct key *author, const char *value)
{
    run_step(&owner, receipt_step,
             &(struct doc_entry){.author = author->id, .hash = hash_of(value)});
}

/* ---- tests ---------------------------------------------------------------*/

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
    open_with_guests();
    set(&owner, "a", "secret");
    CHECK(find(owner.doc, "secret") == DOC_VALUE_OF_MEMBER);
    put_as(&anna, "b", "secret", 1);
    CHECK(find(owner.doc, "secret") == DOC_VALUE_OF_MEMBER);
    set(&owner, "a", NULL);
    CHECK(find(owner.doc, "secret") == DOC_VALUE_OF_GUEST);
    put_as(&anna, "b", "", 2);
    CHECK(find(owner.doc, "secret") == DOC_VALUE_NONE);
    close_all();
}

TEST(value_index, another_author_supersedes_a_value_without_a_scan)
{
    open_with_guests();
    put_as(&owner.author, "deleted", "first", 10);
    put_as(&owner.author, "replaced", "second", 10);
    CHECK(find(owner.doc, "first") == DOC_VALUE_OF_MEMBER);
    put_as(&anna, "deleted", "", 20);
    put_as(&anna, "replaced", "new", 20);
    put_as(&anna, "late", "", 20);
    put_as(&owner.author, "late", "third", 10);
    CHECK(find_now(owner.doc, "first") == DOC_VALUE_SUPERSEDED);
    CHECK(find_now(owner.doc, "second") == DOC_VALUE_SUPERSEDED);
    CHECK(find_now(owner.doc, "third") == DOC_VALUE_SUPERSEDED);
    restart(&owner);
    CHECK(find(owner.doc, "first") == DOC_VALUE_SUPERSEDED);
    close_all();
}

TEST(value_index, a_tombstone_of_a_prefix_uncovers_an_older_value)
{
    open_with_guests();
    put_as(&owner.author, "hosts/1", "old", 10);
    put_as(&anna, "hosts/1", "", 20);
    CHECK(find(owner.doc, "old") == DOC_VALUE_SUPERSEDED);
    put_as(&anna, "hosts/", "", 30);
    CHECK(reads(&owner, NULL, "hosts/1", "old"));
    CHECK(find(owner.doc, "old") == DOC_VALUE_OF_MEMBER);
    close_all();
}

TEST(value_index, a_receipt_covers_only_its_author)
{
    open_with_guests();
    put_as(&anna, "password", "secret", 10);
    CHECK(find(owner.doc, "secret") == DOC_VALUE_OF_GUEST);
    add_receipt(&anna, "secret");
    CHECK(find_now(owner.doc, "secret") == DOC_VALUE_RECEIVED);
    restart(&owner);
    CHECK(find(owner.doc, "secret") == DOC_VALUE_RECEIVED);
    put_as(&owner.author, "password", "", 20);
    put_as(&bert, "password", "secret", 30);
    put_as(&bert, "copy", "secret", 30);
    CHECK(find(owner.doc, "secret") == DOC_VALUE_OF_GUEST);
    close_all();
}

static enum err receive_before_flush(struct db *db, void *arg)
{
    const struct row partial = {.size = 300000, .state = ROW_PARTIAL};
    const int64_t doc = owner.doc->row.number;
    const struct hash h = hash_of("large");
    bool has_receipt;

    CHECK_OK(doc_add_receipt(db, doc, &anna.id, &h));
    CHECK_OK(doc_has_receipt(db, doc, &anna.id, &h, &has_receipt));
    CHECK(!has_receipt);
    CHECK_OK(row_put(db, &h, NULL, &partial));
    CHECK_OK(doc_add_receipt(db, doc, &anna.id, &h));
    CHECK_OK(doc_has_receipt(db, doc, &anna.id, &h, &has_receipt));
    CHECK(has_receipt);
    return ERR_OK;
}

TEST(value_index, a_receipt_needs_a_row_but_not_the_flush_of_its_download)
{
    open_with_guests();
    run_step(&owner, receive_before_flush, NULL);
    close_all();
}

TEST(value_index, an_adoption_covers_all_stored_values_but_no_later_one)
{
    char text[16];

    open_with_guests();
    for (int i = 0; i < 1100; i++) { /* more than one step */
        snprintf(text, sizeof text, "%04d", i);
        put_as(&anna, text, text, 10);
    }
    CHECK_OK(doc_adopt_values(owner.doc));
    put_as(&anna, "later", "later", 20);
    for (int i = 0; i < 1100; i++) {
        snprintf(text, sizeof text, "%04d", i);
        CHECK(find(owner.doc, text) == DOC_VALUE_RECEIVED);
    }
    CHECK(find(owner.doc, "later") == DOC_VALUE_OF_GUEST);
    close_all();
}

/* All classes that describe no current value are equal for access. */
static enum doc_value find_current(const char *value)
{
    enum doc_value found = find(owner.doc, value);

    return found < DOC_VALUE_OF_GUEST ? DOC_VALUE_NONE : found;
}

/* The timestamps are out of order and often equal, and the keys remove each other as prefixes. */
TEST(value_index, the_changes_of_several_authors_give_the_result_of_a_scan)
{
    static const char *const keys[] = {"a", "ab", "abc", "b", "bc", "c"};
    static const char *const values[] = {"1", "2", "3", "4", "5", ""};
    enum { KEYS = sizeof keys / sizeof *keys, VALUES = 5 };
    const struct key *authors[] = {&owner.author, &anna, &bert};
    uint32_t random = 1;

    open_with_guests();
    for (uint64_t step = 1; step <= 1000; step++) {
        const struct key *author;
        const char *value;
        enum doc_value followed[VALUES];

        random = random * 1664525 + 1013904223;
        author = authors[(random >> 8) % 3];
        value = values[(random >> 12) % (VALUES + 1)];
        if ((random >> 28) == 0 && author == &anna)
            add_receipt(author, value);
        else
            put_as(author, keys[(random >> 18) % KEYS], value,
                   1 + step / 4 + (random >> 24) % 4);
        if (step % 3 != 0)
            continue;
        for (size_t v = 0; v < VALUES; v++)
            followed[v] = find_current(values[v]);
        value_index_drop(&owner.doc->values);
        for (size_t v = 0; v < VALUES; v++) {
            bool is_read = false;

            for (size_t k = 0; k < KEYS; k++)
                is_read |= reads(&owner, NULL, keys[k], values[v]);
            CHECK(find_current(values[v]) == followed[v]);
            CHECK((followed[v] != DOC_VALUE_NONE) == is_read);
        }
    }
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
