/* Damage on disk: what is mended from the disk, and what is asked of others. */
#include "fixture.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "store/blob_check.h"
#include "store/eviction.h"
#include "store/remove.h"

#define LEN 100000 /* seven groups */

struct lost {
    size_t len;
    struct hash last;
};

static void note_lost(const struct hash *h, void *arg)
{
    struct lost *l = arg;

    l->len++;
    l->last = *h;
}

static void damage_file(const struct fixture *f, const struct hash *h,
                        const char *suffix, off_t at)
{
    char path[700];
    uint8_t byte;
    int fd;

    blob_path(f, h, suffix, path);
    fd = open(path, O_RDWR);
    CHECK(fd >= 0 && pread(fd, &byte, 1, at) == 1);
    byte ^= 1;
    CHECK(pwrite(fd, &byte, 1, at) == 1);
    close(fd);
}

static void remove_file(const struct fixture *f, const struct hash *h,
                        const char *suffix)
{
    char path[700];

    blob_path(f, h, suffix, path);
    CHECK(unlink(path) == 0);
}

static struct store_verified verify(struct fixture *f, const struct hash *h)
{
    struct answer a = {0};

    store_verify(f->store, h, got_verified, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
    return a.verified;
}

TEST(mend, a_reader_that_finds_a_wrong_tree_has_it_made_anew)
{
    struct fixture f;
    struct lost lost = {0};
    struct blob *b;
    struct hash h;

    fixture_open(&f);
    store_on_lost(f.store, note_lost, &lost);
    h = add_made(&f, LEN, 1);
    fixture_reopen(&f);
    store_on_lost(f.store, note_lost, &lost);
    damage_file(&f, &h, ".tree", 0);
    CHECK_OK(get_blob(&f, &h, &b));
    CHECK_ERR(blob_check(b, 0, 7), ERR_CORRUPT);
    CHECK(!blob_is_complete(b) && blob_is_damaged(b));
    WAIT_UNTIL(&f, blob_is_complete(b));
    CHECK(!blob_is_damaged(b));
    CHECK_OK(blob_check(b, 0, 7));
    blob_unref(b);
    CHECK_EQ_U64(lost.len, 0);
    fixture_close(&f);
}

TEST(mend, wrong_content_is_asked_of_others_once)
{
    struct fixture f;
    struct lost lost = {0};
    struct blob *b;
    struct hash h;

    fixture_open(&f);
    h = add_made(&f, LEN, 1);
    fixture_reopen(&f);
    store_on_lost(f.store, note_lost, &lost);
    damage_file(&f, &h, ".data", 20000);
    CHECK_OK(get_blob(&f, &h, &b));
    CHECK_ERR(blob_check(b, 0, 7), ERR_CORRUPT);
    WAIT_UNTIL(&f, lost.len > 0);
    CHECK(hash_equal(&lost.last, &h));
    CHECK_EQ_U64(blob_held_bytes(b), LEN - 16384);
    blob_unref(b);
    CHECK_EQ_U64(verify(&f, &h).bad_bytes, 16384);
    CHECK_EQ_U64(lost.len, 2);
    fixture_close(&f);
}

TEST(mend, a_damaged_file_is_not_evicted_after_a_failed_download)
{
    struct answer a = {0};
    struct fixture f;
    struct hash h;

    fixture_open(&f);
    h = add_made(&f, LEN, 1);
    damage_file(&f, &h, ".data", 20000);
    CHECK_EQ_U64(verify(&f, &h).bad_bytes, 16384);
    fixture_reopen(&f);
    store_abandon(f.store, &h, false);
    remove_unneeded(f.store, &h, REMOVE_CACHED, got_done, &a);
    wait_for(&f, &a);
    CHECK(a.e != ERR_OK);
    CHECK_OK(stat_blob(&f, &h, &(struct answer){0}));
    fixture_close(&f);
}

TEST(mend, verify_notices_files_that_are_gone)
{
    struct fixture f;
    struct lost lost = {0};
    struct store_verified v;
    struct hash h, no_tree;

    fixture_open(&f);
    store_on_lost(f.store, note_lost, &lost);
    h = add_made(&f, LEN, 1);
    no_tree = add_made(&f, LEN, 2);
    v = verify(&f, &h);
    CHECK(v.is_whole && v.bad_bytes == 0 && v.missing_bytes == 0);
    remove_file(&f, &h, ".data");
    remove_file(&f, &no_tree, ".tree");
    /* The handle of the add still has the file open. */
    for (int i = 0; i < 2; i++) {
        v = verify(&f, &h);
        CHECK(!v.is_whole);
        CHECK_EQ_U64(v.bad_bytes, LEN);
        CHECK_EQ_U64(v.missing_bytes, LEN);
    }
    CHECK(hash_equal(&lost.last, &h));
    /* The tree can be made from the content. */
    v = verify(&f, &no_tree);
    CHECK(v.is_whole && v.bad_bytes == 0);
    check_made(&f, &no_tree, LEN, 2);
    /* Not known as damaged any more, but not as whole either. */
    fixture_reopen(&f);
    v = verify(&f, &h);
    CHECK(!v.is_whole);
    CHECK_EQ_U64(v.missing_bytes, LEN);
    fixture_close(&f);
}

/* Another node deletes its replica if a probe succeeds. */
TEST(mend, a_probe_fails_while_a_lookup_scans_the_replacement_of_a_lost_file)
{
    struct answer lookup = {0}, probe = {0};
    struct fixture f;
    struct hash h;
    char path[700];

    fixture_open(&f);
    h = add_made(&f, 40 * LEN, 1);
    fixture_reopen(&f);
    remove_file(&f, &h, ".data");
    blob_path(&f, &h, ".data", path);
    store_get(f.store, &h, got_blob, &lookup);
    WAIT_UNTIL(&f, access(path, F_OK) == 0);
    store_probe(f.store, &h, got_done, &probe);
    wait_for(&f, &probe);
    wait_for(&f, &lookup);
    blob_unref(lookup.blob);
    CHECK_ERR(probe.e, ERR_NOT_FOUND);
    fixture_close(&f);
}

static bool has_len(const char *path, off_t len)
{
    struct stat st;

    return stat(path, &st) == 0 && st.st_size == len;
}

/* The counters follow the handle's last write of its row, which can come after the add. */
static bool counts_no_damage(const struct fixture *f)
{
    struct store_stats st;

    store_get_stats(f->store, &st);
    return st.bytes_partial == 0 && st.damaged_blobs == 0;
}

/* Opens the closed store in a process that dies once the data file has its full length again. */
static void die_during_scan(const char *dir, const struct hash *h, off_t len)
{
    struct answer lookup = {0};
    struct fixture f;
    char path[700];
    int status;
    pid_t pid;

    fflush(stdout);
    pid = fork();
    CHECK(pid >= 0);
    if (pid == 0) {
        fixture_open_at(&f, dir);
        blob_path(&f, h, ".data", path);
        store_get(f.store, h, got_blob, &lookup);
        WAIT_UNTIL(&f, has_len(path, len));
        _exit(0);
    }
    CHECK(waitpid(pid, &status, 0) == pid && status == 0);
}

/* `kept`: bytes that remain of the data file, in full groups; 0 removes the file. */
static void check_crash_during_scan(off_t kept)
{
    struct answer probe = {0};
    struct lost lost = {0};
    struct store_stats st;
    struct fixture f;
    struct hash h;
    char path[700];

    fixture_open(&f);
    h = add_made(&f, 40 * LEN, 1);
    blob_path(&f, &h, ".data", path);
    fixture_close(&f);
    CHECK((kept > 0 ? truncate(path, kept) : unlink(path)) == 0);
    die_during_scan(f.dir, &h, 40 * LEN);

    fixture_open(&f);
    store_on_lost(f.store, note_lost, &lost);
    store_probe(f.store, &h, got_done, &probe);
    wait_for(&f, &probe);
    CHECK_ERR(probe.e, ERR_NOT_FOUND);
    WAIT_UNTIL(&f, lost.len > 0);
    CHECK(hash_equal(&lost.last, &h));
    CHECK_EQ_U64(verify(&f, &h).missing_bytes, (uint64_t)(40 * LEN - kept));
    store_get_stats(f.store, &st);
    CHECK(st.blobs_complete == 0 && st.blobs_partial == 1);
    CHECK_EQ_U64(st.bytes_partial, (uint64_t)kept);
    CHECK_EQ_U64(st.damaged_blobs, 1);

    add_made(&f, 40 * LEN, 1);
    check_made(&f, &h, 40 * LEN, 1);
    store_get_stats(f.store, &st);
    CHECK(st.blobs_complete == 1 && st.blobs_partial == 0);
    WAIT_UNTIL(&f, counts_no_damage(&f));
    fixture_close(&f);
}

TEST(mend, a_removed_file_is_still_damage_after_a_crash_during_its_scan)
{
    check_crash_during_scan(0);
}

TEST(mend, a_truncated_file_is_still_damage_after_a_crash_during_its_scan)
{
    check_crash_during_scan(3 * 16384);
}

static void release_found(enum err e, struct blob *b, void *arg)
{
    (void)e;
    (void)arg;
    blob_unref(b);
}

/* A clean shutdown makes the store trust the saved set of held groups. */
TEST(mend,
     a_partial_blob_forgets_lost_groups_if_the_store_closes_during_the_scan)
{
    struct fixture f;
    struct blob *b;
    struct hash h;
    char path[700];

    fixture_open(&f);
    h = add_made(&f, 400 * LEN, 1);
    blob_path(&f, &h, ".data", path);
    CHECK(truncate(path, 3 * 16384) == 0);
    CHECK_EQ_U64(verify(&f, &h).missing_bytes, 400 * LEN - 3 * 16384);
    fixture_reopen(&f);
    remove_file(&f, &h, ".data");
    store_get(f.store, &h, release_found, NULL);
    WAIT_UNTIL(&f, has_len(path, 400 * LEN));
    fixture_reopen(&f);
    CHECK_OK(get_blob(&f, &h, &b));
    CHECK_EQ_U64(blob_held_bytes(b), 0);
    blob_unref(b);
    fixture_close(&f);
}

TEST(mend, adding_the_content_again_repairs_a_removed_file)
{
    struct store_stats st;
    struct fixture f;
    struct hash h;

    fixture_open(&f);
    h = add_made(&f, LEN, 1);
    fixture_reopen(&f);
    remove_file(&f, &h, ".data");
    add_made(&f, LEN, 1);
    check_made(&f, &h, LEN, 1);
    fixture_reopen(&f);
    CHECK(verify(&f, &h).is_whole);
    store_get_stats(f.store, &st);
    CHECK(st.blobs_complete == 1 && st.bytes_complete == LEN);
    WAIT_UNTIL(&f, counts_no_damage(&f));
    fixture_close(&f);
}

TEST(mend, a_cancelled_check_stops_unless_the_blob_is_damaged)
{
    struct answer healthy = {0}, damaged = {0};
    atomic_bool is_cancelled = true;
    struct fixture f;
    struct hash h;

    fixture_open(&f);
    h = add_made(&f, LEN, 1);
    store_verify_until(f.store, &h, &is_cancelled, got_verified, &healthy);
    wait_for(&f, &healthy);
    CHECK_ERR(healthy.e, ERR_CANCELLED);
    CHECK(healthy.verified.checked_bytes == 0 && healthy.verified.is_whole);

    damage_file(&f, &h, ".data", 0);
    CHECK(!verify(&f, &h).is_whole);
    store_verify_until(f.store, &h, &is_cancelled, got_verified, &damaged);
    wait_for(&f, &damaged);
    CHECK_OK(damaged.e);
    CHECK(damaged.verified.checked_bytes > 0);
    fixture_close(&f);
}
