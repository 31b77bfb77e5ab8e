/* Blobs are looked up beside the writes of the store thread. */
#include "batch.h"

#include <pthread.h>
#include <stdatomic.h>

#include "store/blob.h"
#include "store/children.h"
#include "store/doc.h"
#include "store/sweep.h"

static struct hash add_content(struct fixture *f, const void *bytes, size_t len)
{
    struct store_add *add;
    struct answer a = {0};

    CHECK_OK(store_add_begin(f->store, &add));
    CHECK_OK(store_add_write(add, bytes, len));
    store_add_finish(add, NULL, NULL, got_added, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
    return a.added.hash;
}

static enum err find_blob(struct fixture *f, const struct hash *h)
{
    struct answer a = {0};

    store_get(f->store, h, got_blob, &a);
    wait_for(f, &a);
    blob_unref(a.blob);
    return a.e;
}

TEST(reader, a_blob_is_found_while_a_write_takes_long)
{
    static struct blocking_step held;
    static uint8_t large[100000];
    struct hash hashes[2];
    struct fixture f;

    fixture_open(&f);
    hashes[0] = add_content(&f, "small", 5);
    hashes[1] = add_content(&f, large, sizeof large);
    fixture_reopen(&f);
    /* Before that, a look compares rows and files. */
    WAIT_UNTIL(&f, sweep_has_passed(f.store, &hashes[0]) &&
                       sweep_has_passed(f.store, &hashes[1]));
    block_store_thread(&f, &held);
    CHECK_OK(find_blob(&f, &hashes[0]));
    CHECK_OK(find_blob(&f, &hashes[1]));
    CHECK_ERR(find_blob(&f, &HASH_EMPTY), ERR_OK);
    CHECK(!held.answer.is_there);
    unblock_store_thread(&f, &held);
    fixture_close(&f);
}

TEST(reader, batches_are_looked_up_and_packed_while_a_write_takes_long)
{
    static struct blocking_step held;
    static struct batch old, new;
    struct answer looked = {0}, stored = {0};
    struct store_presence found[2];
    struct fixture f;

    fixture_open(&f);
    batch_make(&old, 2, 20000, 1);
    batch_make(&new, 2, 30000, 2);
    CHECK_OK(batch_store(&f, &old));
    block_store_thread(&f, &held);
    store_add_batch(f.store, new.items, new.len, STORE_KEEP, got_done, &stored);
    WAIT_UNTIL(&f, find_packs(f.dir).len == 2);
    store_look_up_batch(f.store,
                        (struct hash[]){old.items[0].hash, new.items[0].hash},
                        2, found, got_done, &looked);
    wait_for(&f, &looked);
    CHECK_OK(looked.e);
    CHECK(found[0].is_complete && found[0].size == 20000);
    CHECK(!found[1].is_complete && !stored.is_there);
    unblock_store_thread(&f, &held);
    wait_for(&f, &stored);
    CHECK_OK(stored.e);
    batch_check(&f, &new, 0, new.len);
    batch_clear(&old);
    batch_clear(&new);
    fixture_close(&f);
}

/* Answers of writes and of reads come by different threads. */
TEST(reader, a_look_sees_every_write_that_was_answered)
{
    struct fixture f;

    fixture_open(&f);
    for (uint32_t i = 0; i < 300; i++) {
        struct answer gone = {0}, other = {0};
        struct hash h = add_content(&f, &i, sizeof i);
        struct store_tag tag = {.name = "latest", .hash = h};

        store_delete(f.store, &h, false, got_done, &gone);
        wait_for(&f, &gone);
        CHECK_OK(gone.e);
        store_tag_set(f.store, &tag, got_done, &other);
        CHECK_ERR(find_blob(&f, &h), ERR_NOT_FOUND);
        wait_for(&f, &other);
        h = add_content(&f, &i, sizeof i);
        CHECK_OK(find_blob(&f, &h));
    }
    fixture_close(&f);
}

#define SHARED 8

struct visitor {
    struct store *store;
    struct hash hashes[SHARED];
    atomic_uint found;
    atomic_bool is_over;
};

static void *visit(void *arg)
{
    struct visitor *v = arg;

    for (unsigned i = 0; !atomic_load(&v->is_over); i++) {
        const struct hash *h = &v->hashes[i % SHARED];
        struct blob *b = store_peek_complete(v->store, h);
        struct hash found;

        if (b == NULL)
            continue;
        hash_bytes(blob_data(b), blob_size(b, NULL), &found);
        CHECK(hash_equal(&found, h));
        blob_unref(b);
        atomic_fetch_add(&v->found, 1);
    }
    return NULL;
}

/* Meanwhile the loop closes handles that are idle, opens them again, and deletes. */
TEST(reader, other_threads_read_open_blobs)
{
    static struct visitor v;
    pthread_t threads[2];
    struct fixture f;
    char dir[500];

    snprintf(dir, sizeof dir, "%s/data", test_dir());
    CHECK_OK(fixture_try_open(&f, dir, 0, 2));
    for (size_t i = 0; i < SHARED; i++)
        v.hashes[i] = add_made(&f, i % 2 == 0 ? 4096 : 20000, i);
    v.store = f.store;
    for (size_t i = 0; i < 2; i++)
        CHECK(pthread_create(&threads[i], NULL, visit, &v) == 0);
    for (size_t i = 0; i < 2000 || atomic_load(&v.found) < 1000; i++) {
        size_t at = i % SHARED;

        CHECK_OK(find_blob(&f, &v.hashes[at]));
        if (i % 50 == 0) {
            CHECK_OK(delete_blob(&f, &v.hashes[at], false));
            CHECK(store_peek_complete(f.store, &v.hashes[at]) == NULL);
            add_made(&f, at % 2 == 0 ? 4096 : 20000, at);
        }
    }
    atomic_store(&v.is_over, true);
    for (size_t i = 0; i < 2; i++)
        pthread_join(threads[i], NULL);
    fixture_close(&f);
}
