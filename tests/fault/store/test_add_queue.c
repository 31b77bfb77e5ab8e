/* Concurrent adds of medium blobs, which share a pack. */
#include "power.h"

#include "../../unit/store/batch.h"
#include "fault.h"
#include "store/pack/recover.h"
#include "store/store_int.h"

#define SIZE 20000
#define ADDS 6
#define ADDS_MAX 70
#define CUTS 6 /* each one keeps unflushed data by chance */

static struct answer answers[ADDS_MAX];

static void open_store(struct fixture *f)
{
    fixture_open(f);
    WAIT_UNTIL(f, !recovery_is_running(f->store));
}

/* The tag is the index. */
static void start_add(struct fixture *f, const struct batch *b, size_t i)
{
    const struct store_batch_item *item = &b->items[i];
    struct store_add *add;
    char tag[24];

    snprintf(tag, sizeof tag, "%zu", i);
    answers[i].is_there = false;
    CHECK_OK(store_add_begin(f->store, &add));
    CHECK_OK(store_add_expect(add, item->len));
    CHECK_OK(store_add_write(add, item->bytes, item->len));
    store_add_finish(add, &item->hash, tag, got_added, &answers[i]);
}

/* Start the adds while all flushers appear busy, and wait until `distinct` of them are queued. */
static void queue_adds(struct fixture *f, const struct batch *b,
                       size_t distinct)
{
    f->store->add_queue.writing += FLUSHERS;
    for (size_t i = 0; i < b->len; i++)
        start_add(f, b, i);
    WAIT_UNTIL(f, f->store->add_queue.waiting_len == distinct);
}

static void finish_adds(struct fixture *f, const struct batch *b)
{
    for (int i = 0; i < FLUSHERS; i++)
        add_queue_end_turn(f->store);
    for (size_t i = 0; i < b->len; i++)
        wait_for(f, &answers[i]);
}

static void check_stored(struct fixture *f, const struct batch *b, size_t i)
{
    struct answer a = {0};
    char tag[24];

    CHECK_OK(answers[i].e);
    batch_check(f, b, i, i + 1);
    snprintf(tag, sizeof tag, "%zu", i);
    store_tag_get(f->store, tag, got_tags, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
    CHECK(hash_equal(&a.tag.hash, &b->items[i].hash));
}

TEST(add_queue, a_lone_add_writes_its_own_files)
{
    struct fixture f;
    struct batch b;

    open_store(&f);
    batch_make(&b, ADDS, SIZE, 1);
    for (size_t i = 0; i < ADDS; i++) {
        start_add(&f, &b, i);
        wait_for(&f, &answers[i]);
        check_stored(&f, &b, i);
    }
    CHECK_EQ_U64(find_packs(f.dir).len, 0);
    fixture_close(&f);
    batch_clear(&b);
}

TEST(add_queue, waiting_adds_share_a_pack_that_survives_a_power_cut)
{
    struct fixture f;
    struct batch b;
    char cuts[CUTS][500];

    power_watch(true);
    open_store(&f);
    batch_make(&b, ADDS, SIZE, 1);
    queue_adds(&f, &b, ADDS);
    finish_adds(&f, &b);
    for (int n = 0; n < CUTS; n++) {
        snprintf(cuts[n], sizeof cuts[n], "%s/cut%d", test_dir(), n);
        power_cut(f.dir, cuts[n]);
    }
    CHECK_EQ_U64(find_packs(f.dir).len, 1);
    CHECK_EQ_U64(store_used(f.store), ADDS * SIZE);
    fixture_close(&f);
    power_rest();

    for (int n = 0; n < CUTS; n++) {
        fixture_open_at(&f, cuts[n]);
        for (size_t i = 0; i < ADDS; i++)
            check_stored(&f, &b, i);
        fixture_close(&f);
    }
    batch_clear(&b);
}

/* The lock on the database keeps the first group from committing. */
TEST(add_queue, adds_that_arrive_during_a_commit_share_the_next_pack)
{
    struct fixture f;
    struct batch b, first;
    struct add_queue *q;
    sqlite3 *db;

    open_store(&f);
    q = &f.store->add_queue;
    batch_make(&b, ADDS, SIZE, 1);
    first = b;
    first.len = ADDS / 2;
    queue_adds(&f, &first, first.len);
    CHECK(sqlite3_open(f.store->db_file, &db) == SQLITE_OK);
    sqlite3_busy_timeout(db, 60000);
    CHECK(sqlite3_exec(db, "BEGIN IMMEDIATE", NULL, NULL, NULL) == SQLITE_OK);
    for (int i = 0; i < FLUSHERS; i++)
        add_queue_end_turn(f.store);
    WAIT_UNTIL(&f, q->writing == 0);
    for (size_t i = first.len; i < ADDS; i++)
        start_add(&f, &b, i);
    WAIT_UNTIL(&f, q->waiting_len == ADDS - first.len || q->writing > 0);
    sqlite3_close(db);
    for (size_t i = 0; i < ADDS; i++) {
        wait_for(&f, &answers[i]);
        check_stored(&f, &b, i);
    }
    CHECK_EQ_U64(find_packs(f.dir).len, 2);
    CHECK_EQ_U64(count_files(&f, "blobs"), 2);
    fixture_close(&f);
    batch_clear(&b);
}

TEST(add_queue, a_long_queue_of_the_largest_blobs_fills_several_packs)
{
    struct fixture f;
    struct batch b;

    open_store(&f);
    batch_make(&b, ADDS_MAX, STORE_BATCH_BLOB_MAX, 1);
    queue_adds(&f, &b, ADDS_MAX);
    finish_adds(&f, &b);
    CHECK_EQ_U64(find_packs(f.dir).len, 2);
    for (size_t i = 0; i < ADDS_MAX; i++)
        check_stored(&f, &b, i);
    fixture_close(&f);
    batch_clear(&b);
}

TEST(add_queue, identical_contents_are_stored_once_and_a_wrong_hash_is_refused)
{
    struct fixture f;
    struct batch b = {0};
    size_t created = 0;

    open_store(&f);
    for (size_t i = 0; i < ADDS; i++)
        batch_append(&b, SIZE, i % 2 + 1);
    b.items[0].hash.b[0] ^= 1;
    queue_adds(&f, &b, 2);
    finish_adds(&f, &b);
    CHECK_ERR(answers[0].e, ERR_MISMATCH);
    for (size_t i = 1; i < ADDS; i++) {
        check_stored(&f, &b, i);
        created += answers[i].added.created;
    }
    CHECK_EQ_U64(created, 2);
    CHECK_EQ_U64(store_used(f.store), 2 * SIZE);
    fixture_close(&f);
    batch_clear(&b);
}

TEST(add_queue, an_add_repairs_a_blob_whose_pack_is_lost)
{
    struct fixture f;
    struct batch b;

    open_store(&f);
    batch_make(&b, 2, SIZE, 1);
    queue_adds(&f, &b, 2);
    finish_adds(&f, &b);
    CHECK(unlink(find_packs(f.dir).path) == 0);
    start_add(&f, &b, 0);
    wait_for(&f, &answers[0]);
    fixture_reopen(&f);
    check_stored(&f, &b, 0);
    fixture_close(&f);
    batch_clear(&b);
}

TEST(add_queue, one_failed_row_fails_no_other_add_and_leaves_no_pack)
{
    struct fixture f;
    struct batch b;
    sqlite3 *db;

    open_store(&f);
    CHECK(sqlite3_open(f.store->db_file, &db) == SQLITE_OK);
    sqlite3_busy_timeout(db, 60000);
    CHECK(sqlite3_exec(db,
                       "CREATE TRIGGER refuse BEFORE INSERT ON tags WHEN "
                       "new.name = '3' BEGIN SELECT RAISE(ABORT, ''); END",
                       NULL, NULL, NULL) == SQLITE_OK);
    sqlite3_close(db);
    batch_make(&b, ADDS, SIZE, 1);
    queue_adds(&f, &b, ADDS);
    finish_adds(&f, &b);
    CHECK(answers[3].e != ERR_OK);
    for (size_t i = 0; i < ADDS; i++)
        if (i != 3)
            check_stored(&f, &b, i);
    CHECK_EQ_U64(count_files(&f, "blobs"), 2 * (ADDS - 1));
    CHECK_EQ_U64(store_used(f.store), (ADDS - 1) * SIZE);
    fixture_close(&f);
    batch_clear(&b);
}

TEST(add_queue, a_group_survives_every_failed_allocation)
{
    struct fixture f;
    bool has_failed = true;

    open_store(&f);
    for (unsigned n = 1; has_failed; n++) {
        struct batch b;

        batch_make(&b, 2, SIZE, n);
        queue_adds(&f, &b, 2);
        fault_alloc_fail_at(n);
        finish_adds(&f, &b);
        has_failed = fault_alloc_stop();
        check_stored(&f, &b, 0);
        check_stored(&f, &b, 1);
        batch_clear(&b);
    }
    fixture_close(&f);
}
