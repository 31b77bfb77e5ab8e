/* The gate: every kind of removal against every other reference to the same content. */
#include "fixture.h"
#include "store/db.h"
#include "store/doc_refs.h"
#include "store/eviction.h"
#include "store/named/automatic.h"
#include "store/remove.h"

enum reference {
    NO_REFERENCE,
    OTHER_NAME,
    USER_TAG,
    SYSTEM_TAG,
    COLLECTION,
    SPARED,
    HELD,
    UNKNOWN,
    READER,
    NEW_UPLOAD,
    REFERENCES
};

/* Requests up to PRUNE_UNTAGGED apply to an added file, and the others to a cached one. */
enum request {
    BY_HASH,
    BY_HASH_FORCED,
    BY_NAME,
    BY_NAME_FORCED,
    PRUNE_UNTAGGED,
    EVICTION,
    LAST_EVICTION,
    DISCARD,
    LEFTOVER,
    LAST_COLLECTION,
    REQUESTS
};

struct scene {
    struct fixture *f;
    char content[32];
    struct hash hash;
    struct hash parent, collection; /* of LAST_COLLECTION and COLLECTION */
    enum store_hold hold;
    struct blob *reader;
    struct name_deletion naming;
};

static enum store_hold find_hold(const struct hash *h, void *arg)
{
    const struct scene *s = arg;

    return hash_equal(h, &s->hash) ? s->hold : STORE_UNHELD;
}

static bool is_user_tag(const char *tag)
{
    return strcmp(tag, "user") == 0;
}

static void upload(struct scene *s, const char *name, enum store_keep keep)
{
    struct answer a = {0};
    struct store_add *add;

    CHECK_OK(store_add_begin(s->f->store, &add));
    CHECK_OK(store_add_write(add, s->content, sizeof s->content));
    if (name != NULL)
        CHECK_OK(store_add_name(add, name, strlen(name)));
    store_add_keep(add, keep);
    store_add_finish(add, NULL, NULL, got_added, &a);
    wait_for(s->f, &a);
    CHECK_OK(a.e);
}

static void on_children(enum err e, const struct hash *missing, void *arg)
{
    got_done(e, arg);
}

static struct hash add_collection(struct scene *s)
{
    static uint64_t seed;
    struct hash parent = add_made(s->f, 100, ++seed);
    struct answer a = {0};

    store_set_children(s->f->store, &parent, &s->hash, 1, on_children, &a);
    wait_for(s->f, &a);
    CHECK_OK(a.e);
    return parent;
}

/* Store new content that `request` would delete. */
static void set_scene(struct scene *s, struct fixture *f, enum request request)
{
    static unsigned number;
    struct answer a = {0};

    *s = (struct scene){
        .f = f, .naming = {"name", request == BY_NAME_FORCED, is_user_tag}};
    snprintf(s->content, sizeof s->content, "content %u", ++number);
    hash_bytes(s->content, sizeof s->content, &s->hash);
    store_set_holds(f->store, find_hold, s);
    if (request <= PRUNE_UNTAGGED) {
        upload(s, s->naming.name, STORE_KEEP);
        return;
    }
    if (request == LEFTOVER)
        store_mark_automatic(f->store, &s->hash);
    store_put_small_cached(f->store, &s->hash, s->content, sizeof s->content,
                           got_done, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
    if (request == LAST_COLLECTION)
        s->parent = add_collection(s);
}

static void add_reference(struct scene *s, enum reference r)
{
    static const enum store_hold holds[REFERENCES] = {[SPARED] = STORE_SPARED,
                                                      [HELD] = STORE_HELD,
                                                      [UNKNOWN] =
                                                          STORE_HOLDS_UNKNOWN};

    s->hold = holds[r];
    if (r == OTHER_NAME)
        upload(s, "other", STORE_KEEP);
    else if (r == USER_TAG || r == SYSTEM_TAG)
        CHECK_OK(set_tag(s->f, r == USER_TAG ? "user" : "system", &s->hash));
    else if (r == COLLECTION)
        s->collection = add_collection(s);
    else if (r == READER)
        CHECK_OK(get_blob(s->f, &s->hash, &s->reader));
    else if (r == NEW_UPLOAD)
        upload(s, NULL, STORE_KEEP_CACHE);
}

static void start_request(struct scene *s, enum request r, struct answer *a)
{
    struct store *store = s->f->store;
    uint64_t now = clock_wall_ms();

    if (r == BY_HASH || r == BY_HASH_FORCED)
        store_delete(store, &s->hash, r == BY_HASH_FORCED, got_done, a);
    else if (r == BY_NAME || r == BY_NAME_FORCED)
        store_delete_name(store, &s->hash, &s->naming, got_done, a);
    else if (r == PRUNE_UNTAGGED)
        remove_unneeded(store, &s->hash, REMOVE_ALSO_UNTAGGED, got_done, a);
    else if (r == EVICTION)
        remove_unneeded(store, &s->hash, REMOVE_CACHED, got_done, a);
    else if (r == LAST_EVICTION)
        remove_unneeded(store, &s->hash, REMOVE_ALSO_SPARED, got_done, a);
    else if (r == DISCARD)
        store_discard(store, &s->hash, now - STORE_CACHE_SAFE_MS / 2, got_done,
                      a);
    else if (r == LEFTOVER)
        store_remove_automatic(store, &s->hash, now, got_done, a);
    else
        store_delete(store, &s->parent, false, got_done, a);
}

static bool is_stored(struct scene *s)
{
    return stat_blob(s->f, &s->hash, &(struct answer){0}) == ERR_OK;
}

/* Returns D if the content is deleted, and otherwise k for success, c for ERR_CONFLICT, b for ERR_BUSY
 * or n for ERR_NOT_FOUND. */
static char await_result(struct scene *s, const struct answer *a)
{
    static const char kept[ERR_COUNT] = {[ERR_OK] = 'k',
                                         [ERR_CONFLICT] = 'c',
                                         [ERR_BUSY] = 'b',
                                         [ERR_NOT_FOUND] = 'n'};

    wait_for(s->f, a);
    WAIT_UNTIL(s->f, !fade_is_running(s->f->store));
    if (is_stored(s))
        return kept[a->e];
    CHECK_OK(a->e);
    return 'D';
}

static char run_request(struct scene *s, enum request r)
{
    struct answer a = {0};

    start_request(s, r, &a);
    return await_result(s, &a);
}

TEST(remove, each_request_respects_the_other_references)
{
    /* The columns are in the order of enum reference. An eviction does not select a new upload. */
    /* clang-format off */
    static const char *const expected[REQUESTS] = {
        [BY_HASH]         = "DDcccDDDDD",
        [BY_HASH_FORCED]  = "DDDDDDDDDD",
        [BY_NAME]         = "DkccckkbDD",
        [BY_NAME_FORCED]  = "DkDkkkkbDD",
        [PRUNE_UNTAGGED]  = "DDcckbbbbD",
        [EVICTION]        = "DccccbbbbD",
        [LAST_EVICTION]   = "DccccDbbbD",
        [DISCARD]         = "Dccccbbbbc",
        [LEFTOVER]        = "Dccccbbbbc",
        [LAST_COLLECTION] = "DkkkkkkkDk"};
    /* clang-format on */
    struct fixture f;
    struct scene s;

    fixture_open(&f);
    for (enum request request = 0; request < REQUESTS; request++) {
        char results[REFERENCES + 1] = "";

        for (enum reference r = 0; r < REFERENCES; r++) {
            set_scene(&s, &f, request);
            add_reference(&s, r);
            results[r] = run_request(&s, request);
            if (s.reader != NULL)
                blob_unref(s.reader);
        }
        CHECK_STR(results, expected[request]);
    }
    fixture_close(&f);
}

TEST(remove, content_that_stayed_is_freed_after_its_other_reference)
{
    struct answer a = {0};
    struct fixture f;
    struct scene s;

    fixture_open(&f);
    for (int i = 0; i < 2; i++) {
        enum request request = i == 0 ? BY_NAME : LAST_COLLECTION;

        set_scene(&s, &f, request);
        s.hold = STORE_HELD;
        CHECK(run_request(&s, request) == 'k');
        s.hold = STORE_UNHELD;
        CHECK(run_request(&s, BY_NAME) == 'n');
        CHECK(run_request(&s, EVICTION) == 'D');
    }

    set_scene(&s, &f, BY_NAME_FORCED);
    add_reference(&s, COLLECTION);
    add_reference(&s, USER_TAG);
    add_reference(&s, SYSTEM_TAG);
    CHECK(run_request(&s, BY_NAME_FORCED) == 'k');
    store_tag_delete(f.store, "system", got_done, &a);
    CHECK(await_result(&s, &a) == 'k');
    s.parent = s.collection;
    CHECK(run_request(&s, LAST_COLLECTION) == 'D');
    fixture_close(&f);
}

TEST(remove, a_tag_refuses_the_removal_of_one_of_several_names)
{
    struct fixture f;
    struct scene s;

    fixture_open(&f);
    set_scene(&s, &f, BY_NAME);
    add_reference(&s, OTHER_NAME);
    add_reference(&s, USER_TAG);
    CHECK(run_request(&s, BY_NAME) == 'c');
    fixture_close(&f);
}

TEST(remove, only_an_automatic_copy_is_a_leftover)
{
    struct fixture f;
    struct scene s;

    fixture_open(&f);
    set_scene(&s, &f, EVICTION);
    CHECK(run_request(&s, LEFTOVER) == 'c');
    fixture_close(&f);
}

TEST(remove, holds_that_are_loaded_during_a_pause_apply)
{
    struct fixture f;
    struct scene s;

    fixture_open(&f);
    for (enum request request = BY_NAME; request < REQUESTS; request++) {
        struct answer a = {0};

        set_scene(&s, &f, request);
        store_pause_eviction(f.store, true);
        start_request(&s, request, &a);
        /* The store works in order, so these commits outlast the steps of a removal. */
        for (unsigned i = 0; i < 5; i++)
            (void)add_made(&f, 200, 10 * request + i);
        s.hold = STORE_HELD;
        store_pause_eviction(f.store, false);
        CHECK(await_result(&s, &a) != 'D');
    }
    fixture_close(&f);
}

/* The store's own functions also change the owner of a tagged blob, which alone would keep it. */
static enum err reset_tagged_owners(struct db *db, void *arg)
{
    return db_exec(
        db, "UPDATE blobs SET owner = 1 WHERE hash IN (SELECT hash FROM tags)",
        NULL);
}

TEST(remove, a_reference_that_is_added_before_a_due_removal_keeps_the_content)
{
    struct fixture f;
    struct scene s;

    fixture_open(&f);
    for (enum reference r = SYSTEM_TAG; r <= COLLECTION; r++) {
        struct answer a = {0};

        set_scene(&s, &f, LAST_COLLECTION);
        store_pause_eviction(f.store, true);
        CHECK_OK(delete_blob(&f, &s.parent, false));
        add_reference(&s, r);
        store_step(f.store, STORE_WRITE, reset_tagged_owners, got_done, &a);
        wait_for(&f, &a);
        store_pause_eviction(f.store, false);
        CHECK(await_result(&s, &a) == 'k');
    }
    fixture_close(&f);
}

TEST(remove, a_collection_deleted_at_shutdown_frees_its_files_after_the_start)
{
    struct fixture f;
    struct scene s;

    fixture_open(&f);
    set_scene(&s, &f, LAST_COLLECTION);
    s.hold = STORE_HOLDS_UNKNOWN;
    CHECK(run_request(&s, LAST_COLLECTION) == 'k');
    fixture_reopen(&f);
    CHECK(store_is_removal_pending(f.store, &s.hash));
    WAIT_UNTIL(&f, !store_is_removal_pending(f.store, &s.hash));
    CHECK(!is_stored(&s));
    fixture_close(&f);
}
