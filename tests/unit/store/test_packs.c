/* Batches and their pack files: storing, damage, reclaiming, recovery and backups. */
#include "batch.h"

#include <sqlite3.h>

#include "crypto/bao_check.h"
#include "crypto/tree.h"
#include "store/backup.h"
#include "store/pack/record.h"

#define SIZE 40000
#define RECORD (PACK_HEADER + SIZE)

static void flip_byte(const char *path, off_t at)
{
    int fd = open(path, O_RDWR);
    uint8_t byte;

    CHECK(pread(fd, &byte, 1, at) == 1);
    byte ^= 1;
    CHECK(pwrite(fd, &byte, 1, at) == 1);
    close(fd);
}

static void remove_database(const char *dir)
{
    static const char *const suffixes[] = {"", "-wal", "-shm"};
    char path[600];

    for (size_t i = 0; i < 3; i++) {
        snprintf(path, sizeof path, "%s/firn.db%s", dir, suffixes[i]);
        unlink(path);
    }
}

/* The store is closed. */
static void open_again(struct fixture *f)
{
    char dir[512];

    memcpy(dir, f->dir, sizeof dir);
    fixture_open_at(f, dir);
}

static void check_absent(struct fixture *f, const struct batch *b, size_t begin,
                         size_t end)
{
    struct blob *blob;

    for (size_t i = begin; i < end; i++)
        CHECK_ERR(get_blob(f, &b->items[i].hash, &blob), ERR_NOT_FOUND);
}

static struct store_stats stats_of(struct fixture *f)
{
    struct store_stats st;

    store_get_stats(f->store, &st);
    return st;
}

static void count_lost(const struct hash *h, void *arg)
{
    ++*(size_t *)arg;
}

static void make_backup(const struct fixture *f, const char *to,
                        bool (*is_stopped)(void))
{
    struct backup b = {.from = f->dir, .to = to, .is_stopped = is_stopped};
    struct errmsg em = {0};

    CHECK_OK(backup_make(&b, &em));
    CHECK_EQ_U64(b.lost, 0);
}

/* ---- storing --------------------------------------------------------------*/

TEST(packs, a_batch_of_any_sizes_takes_one_file_and_survives_a_restart)
{
    static const size_t sizes[] = {0,     1,     16384, 16385,
                                   32768, 32769, 50000, STORE_BATCH_BLOB_MAX};
    struct fixture f;
    struct batch b = {0};
    struct blob *blob;
    uint64_t bad;

    fixture_open(&f);
    for (size_t i = 0; i < 16; i++)
        batch_append(&b, sizes[i % 8], i % 8);
    CHECK_OK(batch_store(&f, &b));
    for (size_t i = 0; i < b.len; i++)
        CHECK(b.items[i].created == (i < 8));
    CHECK_EQ_U64(count_files(&f, "blobs"), 1);
    fixture_reopen(&f);
    batch_check(&f, &b, 0, b.len);
    for (size_t i = 3; i < 8; i++) {
        CHECK_OK(get_blob(&f, &b.items[i].hash, &blob));
        CHECK_OK(
            bao_verify_groups(&b.items[i].hash, sizes[i], blob_outboard(blob),
                              0, tree_groups(sizes[i]), blob_data(blob), &bad));
        CHECK_OK(blob_check(blob, 0, tree_groups(sizes[i])));
        blob_unref(blob);
    }
    batch_clear(&b);
    fixture_close(&f);
}

TEST(packs, a_batch_beyond_the_size_of_a_pack_is_divided)
{
    struct fixture f;
    struct batch b;

    fixture_open(&f);
    batch_make(&b, 70, STORE_BATCH_BLOB_MAX, 1);
    CHECK_OK(batch_store(&f, &b));
    CHECK_EQ_U64(find_packs(f.dir).len, 2);
    batch_check(&f, &b, 0, b.len);
    batch_clear(&b);
    fixture_close(&f);
}

TEST(packs, content_is_stored_once_however_it_arrives)
{
    struct fixture f;
    struct batch b, reversed = {0};
    struct answer first = {0}, second = {0};
    struct store_added added;
    struct blob *partial, *packed;

    fixture_open(&f);
    batch_make(&b, 10, SIZE, 1);
    while (reversed.len < b.len) {
        reversed.items[reversed.len] = b.items[b.len - 1 - reversed.len];
        reversed.len++;
    }
    CHECK_OK(add_bytes(&f, b.items[2].bytes, SIZE, NULL, NULL));
    partial = want_blob(&f, &b.items[3].hash);
    store_add_batch(f.store, b.items, b.len, STORE_KEEP, got_done, &first);
    store_put_batch(f.store, reversed.items, b.len, got_done, &second);
    wait_for(&f, &first);
    wait_for(&f, &second);
    CHECK_OK(first.e);
    CHECK_OK(second.e);
    CHECK(blob_is_complete(partial));
    blob_unref(partial);

    CHECK_OK(add_bytes(&f, b.items[5].bytes, SIZE, "tag", &added));
    CHECK(!added.created);
    /* A fetch that began earlier still writes. */
    packed = want_blob(&f, &b.items[6].hash);
    CHECK_OK(blob_write_parents(packed, 0, blob_outboard(packed), 1));
    CHECK_OK(blob_write_data(
        packed, 0, &(struct iovec){(void *)b.items[6].bytes, TREE_GROUP}, 1));
    blob_unref(packed);

    CHECK_EQ_U64(find_packs(f.dir).bytes, 8 * RECORD);
    CHECK_EQ_U64(count_files(&f, "blobs"), 1 + 2 * 2);
    batch_check(&f, &b, 0, b.len);
    batch_clear(&b);
    fixture_close(&f);
}

/* ---- damage ---------------------------------------------------------------*/

TEST(packs, reads_verify_and_the_scrub_find_damage_which_costs_one_blob_each)
{
    struct fixture f;
    struct batch b;
    struct answer a = {0};
    struct blob *blob;
    size_t lost = 0;

    fixture_open(&f);
    store_on_lost(f.store, count_lost, &lost);
    batch_make(&b, 10, SIZE, 1);
    CHECK_OK(batch_store(&f, &b));
    batch_check(&f, &b, 1, b.len); /* these handles stay open */
    for (off_t i = 0; i < 3; i++)
        flip_byte(find_packs(f.dir).path, i * RECORD + 20000);

    CHECK_OK(get_blob(&f, &b.items[0].hash, &blob));
    CHECK(blob_is_damaged(blob) && blob_held_bytes(blob) == 0);
    blob_unref(blob);
    store_verify(f.store, &b.items[1].hash, got_verified, &a);
    wait_for(&f, &a);
    CHECK_OK(a.e);
    CHECK_EQ_U64(a.verified.bad_bytes, SIZE);
    CHECK(lost >= 2);
    store_set_scrub_interval(f.store, 1);
    WAIT_UNTIL(&f, stats_of(&f).blobs_partial == 3);

    fixture_reopen(&f);
    batch_check(&f, &b, 3, b.len);
    CHECK_OK(batch_store(&f, &b));
    fixture_reopen(&f);
    batch_check(&f, &b, 0, b.len);
    batch_clear(&b);
    fixture_close(&f);
}

TEST(packs, storing_a_blob_again_repairs_damage_that_was_not_found_yet)
{
    struct fixture f;
    struct batch b;

    fixture_open(&f);
    batch_make(&b, 10, SIZE, 1);
    CHECK_OK(batch_store(&f, &b));
    flip_byte(find_packs(f.dir).path, 100);
    flip_byte(find_packs(f.dir).path, RECORD + 100);
    CHECK_OK(add_bytes(&f, b.items[0].bytes, SIZE, NULL, NULL));
    CHECK_OK(batch_store(&f, &b));
    fixture_reopen(&f);
    batch_check(&f, &b, 0, b.len);
    batch_clear(&b);
    fixture_close(&f);
}

TEST(packs, a_truncated_pack_is_found_at_the_start_without_a_request)
{
    struct fixture f;
    struct batch b;
    size_t lost = 0;

    fixture_open(&f);
    batch_make(&b, 10, SIZE, 1);
    CHECK_OK(batch_store(&f, &b));
    fixture_close(&f);
    CHECK(truncate(find_packs(f.dir).path, 8 * RECORD + 100) == 0);
    open_again(&f);
    store_on_lost(f.store, count_lost, &lost);
    WAIT_UNTIL(&f, lost >= 2 && stats_of(&f).blobs_partial == 2);
    batch_check(&f, &b, 0, 8);
    batch_clear(&b);
    fixture_close(&f);
}

/* ---- reclaiming -----------------------------------------------------------*/

TEST(packs, deleted_blobs_free_their_space_and_the_others_survive_the_database)
{
    struct fixture f;
    struct batch b;
    struct blob *deleted, *moved;

    fixture_open(&f);
    batch_make(&b, 10, SIZE, 1);
    CHECK_OK(batch_store(&f, &b));
    CHECK_OK(get_blob(&f, &b.items[0].hash, &deleted));
    CHECK_OK(get_blob(&f, &b.items[9].hash, &moved));
    batch_delete(&f, &b, 0, 5);
    WAIT_UNTIL(&f, find_packs(f.dir).bytes == 5 * RECORD);
    CHECK_MEM(blob_data(deleted), SIZE, b.items[0].bytes, SIZE);
    CHECK_MEM(blob_data(moved), SIZE, b.items[9].bytes, SIZE);
    blob_unref(deleted);
    blob_unref(moved);

    fixture_close(&f);
    remove_database(f.dir);
    open_again(&f);
    batch_check(&f, &b, 5, b.len);
    check_absent(&f, &b, 0, 5);
    batch_delete(&f, &b, 5, b.len);
    fixture_reopen(&f);
    WAIT_UNTIL(&f, count_files(&f, "blobs") == 0);
    batch_clear(&b);
    fixture_close(&f);
}

TEST(packs, dead_bytes_count_against_the_quota_and_go_before_cached_files)
{
    struct fixture f;
    struct batch b, more;
    struct answer a = {0};

    fixture_open(&f);
    batch_make(&b, 20, SIZE, 1);
    batch_make(&more, 6, SIZE, 2);
    store_add_batch(f.store, b.items, b.len, STORE_KEEP_CACHE, got_done, &a);
    wait_for(&f, &a);
    CHECK_OK(a.e);
    CHECK_EQ_U64(stats_of(&f).cached, 20);
    batch_delete(&f, &b, 0, 4);
    store_set_room(f.store, 24 * SIZE, 0, STORE_LRU);
    CHECK(store_has_room(f.store, 3 * SIZE));
    CHECK(!store_has_room(f.store, 5 * SIZE));

    a = (struct answer){0};
    store_make_room(f.store, 7 * SIZE, got_done, &a);
    wait_for(&f, &a);
    CHECK_OK(a.e);
    CHECK_EQ_U64(find_packs(f.dir).bytes, 16 * RECORD);
    CHECK_OK(batch_store(&f, &more));
    batch_check(&f, &b, 4, b.len);

    /* Blobs that are held take no space, and are kept from now on. */
    a = (struct answer){0};
    store_add_batch(f.store, b.items + 4, 16, STORE_KEEP, got_done, &a);
    wait_for(&f, &a);
    CHECK_OK(a.e);
    CHECK_EQ_U64(stats_of(&f).cached, 0);
    CHECK_ERR(batch_store(&f, &b), ERR_NO_SPACE);
    CHECK_EQ_U64(count_files(&f, "blobs"), 2);
    batch_clear(&b);
    batch_clear(&more);
    fixture_close(&f);
}

/* As cached files are an hour after their upload. */
static void make_all_cached(const char *dir)
{
    char path[600];
    sqlite3 *db;

    snprintf(path, sizeof path, "%s/firn.db", dir);
    CHECK(sqlite3_open(path, &db) == SQLITE_OK);
    CHECK(sqlite3_exec(db, "UPDATE blobs SET owner = 3, used_ms = 1", NULL,
                       NULL, NULL) == SQLITE_OK);
    sqlite3_close(db);
}

TEST(packs, a_batch_evicts_packed_cached_files_to_fit)
{
    struct fixture f;
    struct batch cached, b;
    struct answer a = {0};

    fixture_open(&f);
    batch_make(&cached, 20, SIZE, 1);
    batch_make(&b, 8, SIZE, 2);
    store_put_batch(f.store, cached.items, cached.len, got_done, &a);
    wait_for(&f, &a);
    CHECK_OK(a.e);
    fixture_close(&f);
    make_all_cached(f.dir);
    open_again(&f);
    store_set_room(f.store, 24 * SIZE, 0, STORE_LRU);
    CHECK_OK(batch_store(&f, &b));
    batch_check(&f, &b, 0, b.len);
    CHECK(stats_of(&f).cached >= 12);
    WAIT_UNTIL(&f, find_packs(f.dir).bytes <= 24 * SIZE);
    batch_clear(&cached);
    batch_clear(&b);
    fixture_close(&f);
}

/* ---- recovery and backups -------------------------------------------------*/

TEST(packs, without_the_database_damage_costs_only_the_records_that_it_touches)
{
    struct fixture f;
    struct batch b;

    fixture_open(&f);
    batch_make(&b, 10, SIZE, 1);
    CHECK_OK(batch_store(&f, &b));
    fixture_close(&f);
    remove_database(f.dir);
    flip_byte(find_packs(f.dir).path, 0);               /* the magic */
    flip_byte(find_packs(f.dir).path, RECORD + 9);      /* a size */
    flip_byte(find_packs(f.dir).path, 2 * RECORD + 99); /* content */
    open_again(&f);
    WAIT_UNTIL(&f, stats_of(&f).blobs_complete == 7);
    batch_check(&f, &b, 3, b.len);
    check_absent(&f, &b, 0, 3);
    batch_clear(&b);
    fixture_close(&f);
}

TEST(packs, an_older_database_finds_new_and_rewritten_packs)
{
    struct fixture f;
    struct batch b, later;
    char dir[500], from[600], to[600];

    snprintf(dir, sizeof dir, "%s/backup", test_dir());
    fixture_open(&f);
    batch_make(&b, 4, SIZE, 1);
    batch_make(&later, 3, SIZE, 2);
    CHECK_OK(batch_store(&f, &b));
    make_backup(&f, dir, NULL);
    batch_delete(&f, &b, 0, 2);
    CHECK_OK(batch_store(&f, &later));
    WAIT_UNTIL(&f, find_packs(f.dir).bytes == 5 * RECORD);
    fixture_close(&f);
    remove_database(f.dir);
    snprintf(from, sizeof from, "%s/firn.db", dir);
    snprintf(to, sizeof to, "%s/firn.db", f.dir);
    CHECK(rename(from, to) == 0);
    open_again(&f);
    batch_check(&f, &b, 2, b.len);
    batch_check(&f, &later, 0, later.len);
    batch_clear(&b);
    batch_clear(&later);
    fixture_close(&f);
}

TEST(packs, a_pack_that_a_backup_keeps_is_not_rewritten_below_min_free)
{
    struct fixture f;
    struct batch b;
    struct answer a = {0};
    char dir[500];

    snprintf(dir, sizeof dir, "%s/backup", test_dir());
    fixture_open(&f);
    batch_make(&b, 10, SIZE, 1);
    CHECK_OK(batch_store(&f, &b));
    make_backup(&f, dir, NULL);
    batch_delete(&f, &b, 0, 1);
    store_set_room(f.store, 0, stats_of(&f).disk_total, STORE_LRU);
    store_make_room(f.store, SIZE, got_done, &a);
    wait_for(&f, &a);
    CHECK_ERR(a.e, ERR_NO_SPACE);
    CHECK_EQ_U64(find_packs(f.dir).bytes, 10 * RECORD);
    batch_clear(&b);
    fixture_close(&f);
}

static struct fixture source;
static struct batch source_blobs;

/* The backup calls this after it has copied the database, before its first pack. */
static bool rewrite_pack(void)
{
    if (stats_of(&source).blobs_complete == source_blobs.len) {
        batch_delete(&source, &source_blobs, 0, 6);
        WAIT_UNTIL(&source, find_packs(source.dir).bytes == 4 * RECORD);
    }
    return false;
}

TEST(packs, a_backup_shares_packs_and_follows_a_concurrent_rewrite)
{
    struct backup again = {.from = source.dir};
    struct errmsg em = {0};
    struct fixture copy;
    char dir[500];

    snprintf(dir, sizeof dir, "%s/backup", test_dir());
    again.to = dir;
    fixture_open(&source);
    batch_make(&source_blobs, 10, SIZE, 1);
    CHECK_OK(batch_store(&source, &source_blobs));
    CHECK_OK(backup_make(&again, &em));
    CHECK_EQ_U64(again.copied_bytes, 0);
    CHECK_EQ_U64(find_packs(dir).bytes, 10 * RECORD);

    make_backup(&source, dir, rewrite_pack);
    fixture_close(&source);
    CHECK_EQ_U64(find_packs(dir).bytes, 4 * RECORD);
    fixture_open_at(&copy, dir);
    batch_check(&copy, &source_blobs, 6, source_blobs.len);
    check_absent(&copy, &source_blobs, 0, 6);
    batch_clear(&source_blobs);
    fixture_close(&copy);
}
