/* Files in blobs/ and rows in firn.db that do not agree when a store opens. */
#include "fixture.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#define LEN 100000 /* seven groups */

static bool is_file(const struct fixture *f, const struct hash *h,
                    const char *suffix)
{
    char path[700];

    blob_path(f, h, suffix, path);
    return access(path, F_OK) == 0;
}

static void rename_file(const struct fixture *f, const struct hash *h,
                        const char *from, const char *to)
{
    char old[700], new[700];

    blob_path(f, h, from, old);
    blob_path(f, h, to, new);
    CHECK(rename(old, new) == 0);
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

/* Close, and open without the database. */
static void close_and_lose_db(struct fixture *f)
{
    char path[600];

    fixture_close(f);
    snprintf(path, sizeof path, "%s/firn.db", f->dir);
    CHECK(unlink(path) == 0);
}

static void open_again(struct fixture *f)
{
    char dir[512];

    memcpy(dir, f->dir, sizeof dir);
    fixture_open_at(f, dir);
}

static uint64_t blobs_here(const struct fixture *f)
{
    struct store_stats st;

    store_get_stats(f->store, &st);
    return st.blobs_complete + st.blobs_partial;
}

TEST(adopt, a_probe_finds_a_blob_that_the_sweep_has_yet_to_recover)
{
    struct answer probes[20] = {0};
    struct hash big[20];
    struct fixture f;

    fixture_open(&f);
    for (size_t i = 0; i < 20; i++)
        big[i] = add_made(&f, LEN + i, i);
    close_and_lose_db(&f);
    open_again(&f);
    for (size_t i = 0; i < 20; i++)
        store_probe(f.store, &big[i], got_done, &probes[i]);
    for (size_t i = 0; i < 20; i++) {
        wait_for(&f, &probes[i]);
        CHECK_OK(probes[i].e);
    }
    fixture_close(&f);
}

TEST(adopt, blobs_come_back_when_the_database_is_lost)
{
    struct fixture f;
    struct hash big[20], small;
    struct answer a;
    struct blob *b;

    fixture_open(&f);
    for (size_t i = 0; i < 20; i++)
        big[i] = add_made(&f, LEN + i, i);
    small = add_made(&f, 100, 99);
    CHECK_OK(set_tag(&f, "name", &big[0]));
    close_and_lose_db(&f);
    open_again(&f);
    /* One that is asked for does not wait for its turn. */
    check_made(&f, &big[19], LEN + 19, 19);
    WAIT_UNTIL(&f, blobs_here(&f) == 20);
    for (size_t i = 0; i < 20; i++) {
        CHECK_OK(stat_blob(&f, &big[i], &a));
        CHECK(a.item.complete);
        CHECK_EQ_U64(a.item.size, LEN + i);
        check_made(&f, &big[i], LEN + i, i);
    }
    /* It was only in the database. */
    CHECK_ERR(get_blob(&f, &small, &b), ERR_NOT_FOUND);
    fixture_reopen(&f);
    CHECK_EQ_U64(blobs_here(&f), 20);
    fixture_close(&f);
}

TEST(adopt, what_can_be_proven_of_damaged_files_is_kept)
{
    struct fixture f;
    struct hash no_tree, bad_tree, bad_data, bad_both;
    struct blob *b;

    fixture_open(&f);
    no_tree = add_made(&f, LEN, 1);
    bad_tree = add_made(&f, LEN, 2);
    bad_data = add_made(&f, LEN, 3);
    bad_both = add_made(&f, LEN, 4);
    close_and_lose_db(&f);
    rename_file(&f, &no_tree, ".tree", ".lost");
    damage_file(&f, &bad_tree, ".tree", 0);
    damage_file(&f, &bad_data, ".data", 20000);
    damage_file(&f, &bad_both, ".tree", 0);
    damage_file(&f, &bad_both, ".data", 20000);
    open_again(&f);
    check_made(&f, &no_tree, LEN, 1);
    check_made(&f, &bad_tree, LEN, 2);
    CHECK_OK(get_blob(&f, &bad_data, &b));
    CHECK(!blob_is_complete(b));
    CHECK_EQ_U64(blob_held_bytes(b), LEN - 16384);
    blob_unref(b);
    /* Nobody can say what it is; somebody may still want to look. */
    CHECK_ERR(get_blob(&f, &bad_both, &b), ERR_NOT_FOUND);
    CHECK(is_file(&f, &bad_both, ".data"));
    fixture_close(&f);
}

static void copy_dir(char *from, char *to)
{
    char name[] = "cp", option[] = "-r";
    char *const args[] = {name, option, from, to, NULL};
    int status;
    pid_t pid;

    CHECK(posix_spawnp(&pid, "cp", NULL, NULL, args, environ) == 0);
    CHECK(waitpid(pid, &status, 0) == pid && status == 0);
}

/* As after a crash between the deletion of the row and that of the files, or
 * after a power cut that has brought these back. */
TEST(adopt, files_of_a_deleted_blob_are_removed)
{
    struct fixture f, crashed;
    struct hash h, other;
    struct blob *b;
    char copy[600];

    fixture_open(&f);
    h = add_made(&f, LEN, 1);
    other = add_made(&f, LEN, 2);
    rename_file(&f, &h, ".data", ".copy");
    CHECK_OK(delete_blob(&f, &h, false));
    rename_file(&f, &h, ".copy", ".data");
    snprintf(copy, sizeof copy, "%s/crashed", test_dir());
    copy_dir(f.dir, copy);
    fixture_close(&f);
    fixture_open_at(&crashed, copy);
    CHECK_ERR(get_blob(&crashed, &h, &b), ERR_NOT_FOUND);
    CHECK(!is_file(&crashed, &h, ".data"));
    check_made(&crashed, &other, LEN, 2);
    fixture_close(&crashed);
}

TEST(adopt, a_deletion_leaves_nothing_to_take_in_again)
{
    struct fixture f;
    struct hash h;

    fixture_open(&f);
    h = add_made(&f, LEN, 1);
    CHECK_OK(set_tag(&f, "name", &h));
    CHECK_ERR(delete_blob(&f, &h, false), ERR_CONFLICT);
    check_made(&f, &h, LEN, 1);
    CHECK_OK(delete_blob(&f, &h, true));
    CHECK_EQ_U64(count_files(&f, "blobs"), 0);
    close_and_lose_db(&f);
    open_again(&f);
    CHECK_EQ_U64(blobs_here(&f), 0);
    fixture_close(&f);
}
