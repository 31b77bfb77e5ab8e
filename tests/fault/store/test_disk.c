/* A disk that is full, that fails to write, that fails to flush. The calls
 * are caught here, in this program, before they reach the system; SQLite's
 * are among them. */
#include "../../unit/store/fixture.h"

#include <errno.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "crypto/tree.h"
#include "store/sparse/add_copy.h"
#include "store/staging.h"
#include "store/sweep.h"

static atomic_llong room = INT64_MAX; /* bytes that may still be written */
static atomic_int fail_write_at;      /* the n-th write; 0: none */
static atomic_int fail_flush_at;
static atomic_int flush_error = EIO;
static atomic_bool fail_data_flush; /* the next of a blob's content */
static atomic_bool is_pool_full;    /* every flush of content fails */
static atomic_int writes, flushes;  /* seen since the last reset */

static bool is_due(atomic_int *countdown, atomic_int *seen)
{
    atomic_fetch_add(seen, 1);
    return atomic_load(countdown) > 0 && atomic_fetch_sub(countdown, 1) == 1;
}

/* How much of `len` may be written; errno is set when nothing. */
static size_t allow(size_t len)
{
    long long left = atomic_fetch_sub(&room, (long long)len);

    if (is_due(&fail_write_at, &writes)) {
        errno = EIO;
        return 0;
    }
    if (left >= (long long)len)
        return len;
    errno = ENOSPC;
    return left > 0 ? (size_t)left : 0;
}

ssize_t pwrite(int fd, const void *bytes, size_t len, off_t at)
{
    size_t n = allow(len);

    return n > 0 ? syscall(SYS_pwrite64, fd, bytes, n, at) : -1;
}

/* SQLite's writes end after a page, so that a commit can fail at each of its pages. */
ssize_t pwrite64(int fd, const void *bytes, size_t len, off64_t at)
{
    return pwrite(fd, bytes, len < 4096 ? len : 4096, at);
}

ssize_t pwritev(int fd, const struct iovec *iov, int len, off_t at)
{
    size_t n = 0;

    for (int i = 0; i < len; i++)
        n += iov[i].iov_len;
    if (allow(n) < n)
        return -1;
    return syscall(SYS_pwritev, fd, iov, len, at, 0);
}

static bool is_content(int fd)
{
    char link[64], path[600];
    ssize_t n;

    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    n = readlink(link, path, sizeof path);
    return n > 5 && memcmp(path + n - 5, ".data", 5) == 0;
}

static int flush(long call, int fd)
{
    if ((atomic_load(&fail_data_flush) || atomic_load(&is_pool_full)) &&
        is_content(fd)) {
        atomic_store(&fail_data_flush, false);
        errno = ENOSPC;
        return -1;
    }
    if (is_due(&fail_flush_at, &flushes)) {
        errno = atomic_load(&flush_error);
        return -1;
    }
    return (int)syscall(call, fd);
}

int fdatasync(int fd)
{
    return flush(SYS_fdatasync, fd);
}

int fsync(int fd)
{
    return flush(SYS_fsync, fd);
}

static void heal(void)
{
    atomic_store(&room, INT64_MAX);
    atomic_store(&fail_write_at, 0);
    atomic_store(&fail_flush_at, 0);
    atomic_store(&flush_error, EIO);
    atomic_store(&is_pool_full, false);
    atomic_store(&writes, 0);
    atomic_store(&flushes, 0);
}

static enum err health_of(struct fixture *f)
{
    struct store_stats st;

    store_get_stats(f->store, &st);
    return st.health;
}

static bool take_check_date(struct fixture *f)
{
    char path[600];
    sqlite3 *db;
    bool is_there;

    snprintf(path, sizeof path, "%s/firn.db", f->dir);
    CHECK(sqlite3_open(path, &db) == SQLITE_OK);
    sqlite3_busy_timeout(db, 10000);
    CHECK(sqlite3_exec(db, "DELETE FROM meta WHERE name = 'checked_ms'", NULL,
                       NULL, NULL) == SQLITE_OK);
    is_there = sqlite3_changes(db) == 1;
    sqlite3_close(db);
    return is_there;
}

/* The check of the database after each start writes its date. Its flush would be
 * counted among those of an add, and on a full disk it would spend the reserve. */
static void wait_for_check(struct fixture *f)
{
    /* The sweep comes first. It needs hundreds of turns of the loop, which must stay cheap. */
    WAIT_UNTIL(f, sweep_has_passed(f->store, &(struct hash){.b = {0xff}}));
    WAIT_UNTIL(f, take_check_date(f));
}

static void open_idle(struct fixture *f)
{
    fixture_open(f);
    wait_for_check(f);
}

static enum err try_add(struct fixture *f, size_t len, uint64_t seed)
{
    uint8_t *bytes = make_bytes(len, seed);
    struct store_add *add;
    struct answer a = {0};
    enum err e = store_add_begin(f->store, &add);

    if (e == ERR_OK) {
        e = store_add_write(add, bytes, len);
        if (e == ERR_OK) {
            store_add_finish(add, NULL, "tag", got_added, &a);
            wait_for(f, &a);
            e = a.e;
        } else {
            store_add_abort(add);
        }
    }
    free(bytes);
    return e;
}

TEST(disk, a_full_disk_refuses_and_recovers_by_itself)
{
    struct fixture f;
    struct hash h;

    heal();
    open_idle(&f);
    h = add_made(&f, 100000, 1);
    atomic_store(&room, 600000);
    CHECK_ERR(try_add(&f, 1000000, 2), ERR_NO_SPACE);
    CHECK_ERR(health_of(&f), ERR_NO_SPACE);
    CHECK_EQ_U64(count_files(&f, "blobs/tmp"), 0);
    atomic_store(&room, 0);
    CHECK_ERR(try_add(&f, 100, 3), ERR_NO_SPACE);
    CHECK_ERR(set_tag(&f, "t", &h), ERR_NO_SPACE);
    check_made(&f, &h, 100000, 1);
    heal();
    CHECK_OK(try_add(&f, 1000000, 2));
    CHECK_OK(set_tag(&f, "t", &h));
    WAIT_UNTIL(&f, health_of(&f) == ERR_OK);
    fixture_reopen(&f);
    check_made(&f, &h, 100000, 1);
    fixture_close(&f);
}

TEST(disk, a_row_that_found_no_room_is_written_later)
{
    struct fixture f;
    uint8_t *bytes = make_bytes(500, 4);
    struct hash h;
    struct blob *b;
    struct iovec iov = {bytes, 500};
    struct answer a;

    heal();
    open_idle(&f);
    hash_bytes(bytes, 500, &h);
    b = want_blob(&f, &h);
    atomic_store(&room, 0);
    CHECK_OK(blob_set_size(b, 500));
    CHECK_OK(blob_write_data(b, 0, &iov, 1));
    CHECK_OK(blob_mark_held(b, 0, 1));
    blob_unref(b);
    WAIT_UNTIL(&f, health_of(&f) == ERR_NO_SPACE);
    heal();
    WAIT_UNTIL(&f, health_of(&f) == ERR_OK);
    fixture_reopen(&f);
    check_content(&f, &h, bytes, 500);
    CHECK_OK(stat_blob(&f, &h, &a));
    free(bytes);
    fixture_close(&f);
}

/* Not tried again: what the disk has is not known after it. */
TEST(disk, a_failed_flush_stops_writing_for_good)
{
    struct fixture f;
    struct hash h, other;
    struct blob *b;
    int n;

    heal();
    open_idle(&f);
    h = add_made(&f, 100000, 1);
    atomic_store(&flushes, 0);
    other = add_made(&f, 100000, 2);
    n = atomic_load(&flushes);
    CHECK(n >= 4); /* data, tree, directory, database */
    for (int at = 1; at <= n; at++) {
        atomic_store(&fail_flush_at, at);
        CHECK_ERR(try_add(&f, 100000, 100 + (uint64_t)at), ERR_IO);
        heal();
        CHECK_ERR(health_of(&f), ERR_IO);
        CHECK_ERR(try_add(&f, 100, 5), ERR_IO);
        CHECK_ERR(set_tag(&f, "t", &h), ERR_IO);
        check_made(&f, &h, 100000, 1);
        CHECK_OK(get_blob(&f, &h, &b));
        CHECK_ERR(blob_set_size(b, 100000), ERR_IO);
        blob_unref(b);
        fixture_reopen(&f);
        wait_for_check(&f);
        CHECK_ERR(health_of(&f), ERR_OK);
        check_made(&f, &h, 100000, 1);
        check_made(&f, &other, 100000, 2);
        CHECK_OK(try_add(&f, 100000, 100 + (uint64_t)at));
    }
    fixture_close(&f);
}

TEST(disk, a_failed_flush_during_a_large_add_fails_the_add)
{
    enum { PIECE = 1 << 20, PIECES = 130 };
    uint8_t *bytes = make_bytes(PIECE, 1);
    struct fixture f;
    struct store_add *add;
    struct answer a = {0};

    heal();
    open_idle(&f);
    add_made(&f, 100000, 1);
    CHECK_OK(store_add_begin(f.store, &add));
    atomic_store(&fail_flush_at, 1);
    for (int i = 0; i < PIECES; i++)
        (void)!store_add_write(add, bytes, PIECE);
    WAIT_UNTIL(&f, health_of(&f) == ERR_IO);
    store_add_finish(add, NULL, NULL, got_added, &a);
    wait_for(&f, &a);
    CHECK_ERR(a.e, ERR_IO);
    free(bytes);
    fixture_close(&f);
}

/* As quotas, NFS and btrfs have it. */
TEST(disk, no_space_at_a_flush_ends_one_add)
{
    struct fixture f;
    int n;

    heal();
    open_idle(&f);
    add_made(&f, 100000, 1);
    atomic_store(&flushes, 0);
    add_made(&f, 100000, 2);
    n = atomic_load(&flushes);
    for (int at = 1; at <= n; at++) {
        atomic_store(&flush_error, ENOSPC);
        atomic_store(&fail_flush_at, at);
        CHECK_ERR(try_add(&f, 100000, 100 + (uint64_t)at), ERR_NO_SPACE);
        heal();
        CHECK_OK(try_add(&f, 100000, 200 + (uint64_t)at));
    }
    WAIT_UNTIL(&f, health_of(&f) == ERR_OK);
    fixture_close(&f);
}

/* Two groups that come as from a peer. */
static struct blob *fetch_made(struct fixture *f, const uint8_t *bytes,
                               size_t len, struct hash *h)
{
    uint8_t parent[TREE_PARENT];
    struct iovec iov = {(void *)bytes, len};
    struct hash values[2];
    struct blob *b;

    tree_subtree(bytes, TREE_GROUP, 0, false, &values[0]);
    tree_subtree(bytes + TREE_GROUP, len - TREE_GROUP, TREE_GROUP_CHUNKS, false,
                 &values[1]);
    CHECK_OK(tree_build_outboard(values, 2, tree_sink_memory, parent, h));
    b = want_blob(f, h);
    CHECK_OK(blob_set_size(b, len));
    CHECK_OK(blob_write_parents(b, 0, parent, 1));
    CHECK_OK(blob_write_data(b, 0, &iov, 1));
    CHECK_OK(blob_mark_held(b, 0, 2));
    return b;
}

/* Lost pages are called clean: the next flush alone would prove nothing. */
TEST(disk, what_a_flush_had_no_room_for_is_written_anew)
{
    struct fixture f;
    uint8_t *bytes = make_bytes(30000, 9);
    struct store_stats st;
    struct hash h;
    struct blob *b;
    long long before;

    heal();
    fixture_open(&f);
    atomic_store(&fail_data_flush, true);
    b = fetch_made(&f, bytes, 30000, &h);
    WAIT_UNTIL(&f, !atomic_load(&fail_data_flush));
    before = atomic_load(&room);
    WAIT_UNTIL(&f, (store_get_stats(f.store, &st),
                    health_of(&f) == ERR_OK && st.flushes_waiting == 0));
    WAIT_UNTIL(&f, before - atomic_load(&room) >= 30000);
    blob_unref(b);
    fixture_reopen(&f);
    check_content(&f, &h, bytes, 30000);
    free(bytes);
    fixture_close(&f);
}

static enum err hold(struct fixture *f, const struct hash *h, bool is_sequence)
{
    struct store_tag tag = {
        .name = "held", .hash = *h, .is_sequence = is_sequence};
    struct answer a = {0};

    store_tag_hold(f->store, &tag, got_done, &a);
    wait_for(f, &a);
    return a.e;
}

static void got_children(enum err e, const struct hash *missing, void *arg)
{
    got_done(e, arg);
}

TEST(disk, a_hold_needs_the_flush_of_the_blob_and_of_its_children)
{
    struct fixture f;
    uint8_t *bytes = make_bytes(30000, 9);
    struct hash parent, children[2] = {HASH_EMPTY};
    struct answer a = {0};

    heal();
    fixture_open(&f);
    parent = add_made(&f, 64, 1);
    atomic_store(&is_pool_full, true);
    blob_unref(fetch_made(&f, bytes, 30000, &children[1]));
    store_set_children(f.store, &parent, children, 2, got_children, &a);
    wait_for(&f, &a);
    CHECK_OK(a.e);
    CHECK(hold(&f, &parent, true) == ERR_NO_SPACE);
    CHECK(hold(&f, &children[1], false) == ERR_NO_SPACE);
    heal();
    WAIT_UNTIL(&f,
               health_of(&f) == ERR_OK && hold(&f, &parent, true) == ERR_OK);
    CHECK_OK(hold(&f, &children[1], false));
    free(bytes);
    fixture_close(&f);
}

TEST(disk, a_blob_whose_flush_fails_is_not_cloned)
{
    struct fixture f;
    uint8_t *bytes = make_bytes(30000, 9);
    struct store_add *add;
    struct blob *base;
    struct hash h;

    heal();
    fixture_open(&f);
    CHECK_OK(store_add_begin(f.store, &add));
    atomic_store(&is_pool_full, true);
    base = fetch_made(&f, bytes, 30000, &h);
    CHECK(store_add_copy(add, base, 0, 30000) == ERR_NO_SPACE);
    store_add_abort(add);
    blob_unref(base);
    free(bytes);
    fixture_close(&f);
}

TEST(disk, a_staged_add_resumes_before_the_bytes_of_a_failed_flush)
{
    struct fixture f;
    struct store_add *add;
    uint64_t len = 0;
    char path[600];

    heal();
    fixture_open(&f);
    snprintf(path, sizeof path, "%s/staged.data", f.dir);
    CHECK_OK(store_add_resume(f.store, path, 100, &add));
    CHECK_OK(store_add_write(add, "saved", 5));
    CHECK_OK(store_add_save(add, &len));
    CHECK_OK(store_add_write(add, "lost", 4));
    atomic_store(&fail_data_flush, true);
    CHECK(store_add_save(add, &len) == ERR_NO_SPACE);
    store_add_abort(add);
    WAIT_UNTIL(&f, health_of(&f) == ERR_OK);
    CHECK_OK(store_add_resume(f.store, path, 100, &add));
    CHECK_OK(store_add_save(add, &len));
    CHECK(len == 5);
    store_add_abort(add);
    fixture_close(&f);
}

/* What was said to be there is there, whichever write failed. */
TEST(disk, a_write_that_fails_anywhere_loses_nothing_acknowledged)
{
    struct fixture f;
    char dir[500];
    unsigned failed = 0;

    snprintf(dir, sizeof dir, "%s/data", test_dir());
    heal();
    fixture_open_at(&f, dir);
    for (int at = 1; at <= 60; at++) {
        bool small, large;
        uint64_t seed = (uint64_t)at;

        atomic_store(&fail_write_at, at);
        small = try_add(&f, 1000, seed) == ERR_OK;
        large = try_add(&f, 400000, seed) == ERR_OK;
        failed += !small + !large;
        heal();
        fixture_reopen(&f);
        if (small) {
            uint8_t *bytes = make_bytes(1000, seed);
            struct hash h;

            hash_bytes(bytes, 1000, &h);
            check_content(&f, &h, bytes, 1000);
            free(bytes);
        }
        if (large) {
            uint8_t *bytes = make_bytes(400000, seed);
            struct hash h;

            hash_bytes(bytes, 400000, &h);
            check_content(&f, &h, bytes, 400000);
            free(bytes);
        }
        CHECK_EQ_U64(count_files(&f, "blobs/tmp"), 0);
    }
    CHECK(failed > 5);
    fixture_close(&f);
}

/* The first error, of a write or of the end. */
static enum err add_in_pieces(struct fixture *f, const uint8_t *bytes,
                              size_t len, size_t piece)
{
    struct store_add *add;
    struct answer a = {0};
    enum err e = ERR_OK;

    CHECK_OK(store_add_begin(f->store, &add));
    CHECK_OK(store_add_expect(add, len));
    for (size_t at = 0; at < len && e == ERR_OK; at += piece)
        e = store_add_write(add, bytes + at, piece);
    if (e != ERR_OK) {
        store_add_abort(add);
        return e;
    }
    store_add_finish(add, NULL, NULL, got_added, &a);
    wait_for(f, &a);
    return a.e;
}

/* Workers write the later runs, so their errors come with a later call. */
TEST(disk, a_large_add_fails_whichever_run_finds_the_disk_full)
{
    const size_t mib = 1 << 20, len = 8 * mib;
    uint8_t *bytes = make_bytes(len, 1);
    struct hash want;
    struct fixture f;
    struct blob *b;

    hash_bytes(bytes, len, &want);
    open_idle(&f);
    for (size_t left = 3 * mib + mib / 2; left < len; left += mib) {
        atomic_store(&room, (long long)left);
        CHECK_ERR(add_in_pieces(&f, bytes, len, 65536), ERR_NO_SPACE);
        heal();
        CHECK_EQ_U64(count_files(&f, "blobs/tmp"), 0);
        CHECK_ERR(get_blob(&f, &want, &b), ERR_NOT_FOUND);
    }
    CHECK_OK(add_in_pieces(&f, bytes, len, 65536));
    check_content(&f, &want, bytes, len);
    free(bytes);
    fixture_close(&f);
}
