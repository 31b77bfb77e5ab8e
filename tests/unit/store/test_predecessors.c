/* Finding the older versions of a file or a collection. */
#include "fixture.h"

#include "store/list.h"
#include "store/named/predecessors.h"
#include "store/named/requests.h"

#define LARGE (PREDECESSOR_MIN_BYTES + 1)

static struct fixture f;

static void got_hashes(enum err e, const struct hash *hashes, size_t len,
                       void *arg)
{
    struct answer *a = arg;

    memcpy(a->hashes, hashes, len * sizeof *hashes);
    a->len = len;
    got_done(e, a);
}

static void got_children(enum err e, const struct hash *missing, void *arg)
{
    got_done(e, arg);
}

static void name_blob(const struct hash *h, const char *name)
{
    struct store_naming naming = {.hash = *h, .name = slice_of_string(name)};
    struct answer a = {0};

    store_add_names(f.store, &naming, 1, got_done, &a);
    wait_for(&f, &a);
    CHECK_OK(a.e);
}

static struct hash add_named(size_t len, uint64_t seed, const char *name)
{
    struct hash h = add_made(&f, len, seed);

    name_blob(&h, name);
    await_next_ms();
    return h;
}

static struct hash add_collection(const struct hash *children, size_t len)
{
    struct store_added added;
    struct answer a = {0};

    CHECK_OK(add_bytes(&f, children->b, len * HASH_SIZE, NULL, &added));
    store_set_children(f.store, &added.hash, children, len, got_children, &a);
    wait_for(&f, &a);
    CHECK_OK(a.e);
    await_next_ms();
    return added.hash;
}

static void check_older(const struct store_successor *of,
                        const struct hash *want, size_t len)
{
    struct answer a = {0};

    if (of->children != NULL)
        store_find_older_collections(f.store, of, got_hashes, &a);
    else
        store_find_older_blob(f.store, of, got_hashes, &a);
    wait_for(&f, &a);
    CHECK_OK(a.e);
    CHECK_EQ_U64(a.len, len);
    for (size_t i = 0; i < len; i++)
        CHECK(hash_equal(&a.hashes[i], &want[i]));
}

TEST(predecessors, a_file_gets_the_newest_large_blob_of_its_name_or_tag)
{
    struct store_successor of = {.hash.b = {1}};
    struct hash first, second;

    fixture_open(&f);
    first = add_named(LARGE, 1, "disk");
    second = add_named(LARGE, 2, "disk");
    add_named(LARGE - 1, 3, "disk");
    add_named(LARGE, 4, "other");
    CHECK_OK(set_tag(&f, "stable", &first));
    check_older(&of, NULL, 0);
    of.tag = "stable";
    check_older(&of, &first, 1);
    of.name = "disk";
    check_older(&of, &second, 1);
    of.tag = of.name = NULL;
    store_note_request(f.store, &of.hash, "disk");
    /* That write reports no end, but writes are committed in order. */
    CHECK_OK(set_tag(&f, "stable", &first));
    check_older(&of, &second, 1);
    of.hash = first;
    check_older(&of, NULL, 0);
    fixture_close(&f);
}

TEST(predecessors, collections_rank_by_name_then_shared_files_then_age)
{
    struct hash large[4], shared, small, want[4];
    struct store_successor of = {.hash.b = {1},
                                 .name = "photos",
                                 .children = &shared,
                                 .children_len = 1};

    fixture_open(&f);
    shared = add_made(&f, 100, 10);
    small = add_made(&f, 100, 11);
    for (uint64_t i = 0; i < 4; i++)
        large[i] = add_made(&f, LARGE, i);
    add_collection((struct hash[]){shared, small}, 2);
    check_older(&of, NULL, 0);
    want[0] = add_collection(&large[0], 1);
    name_blob(&want[0], "photos");
    want[1] = add_collection((struct hash[]){large[1], shared}, 2);
    add_collection((struct hash[]){large[1], small}, 2);
    want[3] = add_collection(&large[2], 1);
    want[2] = add_collection(&large[3], 1);
    check_older(&of, want, 4);
    fixture_close(&f);
}

static enum err add_large_rows(struct db *db, void *arg)
{
    for (unsigned i = 0; i < 1000; i++) {
        struct hash h;

        hash_bytes(&i, sizeof i, &h);
        CHECK_OK(row_put(db, &h, NULL, &(struct row){.size = LARGE}));
    }
    return ERR_OK;
}

TEST(predecessors, a_collection_is_found_among_many_large_blobs)
{
    struct hash files[2], want;
    struct store_successor of = {
        .hash.b = {1}, .children = files, .children_len = 1};
    struct answer a = {0};

    fixture_open(&f);
    files[0] = add_made(&f, 100, 1);
    files[1] = add_made(&f, LARGE + 1, 2);
    add_collection(files, 1);
    want = add_collection(files, 2);
    store_step(f.store, STORE_WRITE, add_large_rows, got_done, &a);
    wait_for(&f, &a);
    check_older(&of, &want, 1);
    fixture_close(&f);
}
