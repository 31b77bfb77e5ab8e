/* The data directory as operators have it: behind links, on two disks, with
 * another program at the database. */
#include "fixture.h"

#include <fcntl.h>
#include <pthread.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

static int remove_one(const char *path, const struct stat *st, int type,
                      struct FTW *ftw)
{
    (void)st, (void)type, (void)ftw;
    return remove(path);
}

TEST(directory, lies_behind_a_link)
{
    struct fixture f;
    char real[400], link[400], dir[500];
    struct hash h;

    snprintf(real, sizeof real, "%s/real", test_dir());
    snprintf(link, sizeof link, "%s/link", test_dir());
    snprintf(dir, sizeof dir, "%s/data", link);
    CHECK(mkdir(real, 0700) == 0 && symlink(real, link) == 0);
    fixture_open_at(&f, dir);
    h = add_made(&f, 100000, 1);
    fixture_reopen(&f);
    check_made(&f, &h, 100000, 1);
    fixture_close(&f);
}

TEST(directory, a_database_that_is_a_link_is_refused_and_named)
{
    struct fixture f, g;
    char db[600], moved[700];

    fixture_open(&f);
    fixture_close(&f);
    snprintf(db, sizeof db, "%s/firn.db", f.dir);
    snprintf(moved, sizeof moved, "%s.moved", db);
    CHECK(rename(db, moved) == 0 && symlink(moved, db) == 0);
    CHECK_ERR(fixture_try_open(&g, f.dir, 0, 8), ERR_ACCESS);
    CHECK(strstr(g.em.text, "firn.db is a symbolic link") != NULL);
    workers_free(g.workers);
    loop_free(g.loop);
}

/* Another program's connection, in the middle of a write. */
static sqlite3 *lock_database(const struct fixture *f)
{
    char path[600];
    sqlite3 *db;

    snprintf(path, sizeof path, "%s/firn.db", f->dir);
    CHECK(sqlite3_open(path, &db) == SQLITE_OK);
    sqlite3_busy_timeout(db, 10000);
    CHECK(sqlite3_exec(db, "BEGIN IMMEDIATE", 0, 0, 0) == SQLITE_OK);
    return db;
}

TEST(directory, a_write_waits_for_a_lock_and_reads_go_on)
{
    struct store_tag tag = {.name = "tag"};
    struct answer set = {0};
    struct fixture f;
    struct hash h;
    sqlite3 *other;

    fixture_open(&f);
    h = add_made(&f, 5000, 1);
    other = lock_database(&f);
    tag.hash = h;
    store_tag_set(f.store, &tag, got_done, &set);
    for (int i = 0; i < 50; i++) {
        struct answer a;

        CHECK_OK(stat_blob(&f, &h, &a));
    }
    CHECK(!set.is_there);
    CHECK(sqlite3_exec(other, "COMMIT", 0, 0, 0) == SQLITE_OK);
    sqlite3_close(other);
    wait_for(&f, &set);
    CHECK_OK(set.e);
    fixture_close(&f);
}

struct other {
    sqlite3 *db;
    char lock[600]; /* that of the data directory: its owner writes into it */
    struct stat before;
};

/* Ends the write when somebody has begun to open the store. */
static void *end_write(void *arg)
{
    struct other *o = arg;
    struct stat st;

    do
        CHECK(stat(o->lock, &st) == 0);
    while (memcmp(&st.st_mtim, &o->before.st_mtim, sizeof st.st_mtim) == 0);
    CHECK(sqlite3_exec(o->db, "COMMIT", 0, 0, 0) == SQLITE_OK);
    return NULL;
}

TEST(directory, a_start_waits_for_a_lock)
{
    struct fixture f;
    char dir[500];
    struct other other;
    pthread_t thread;

    fixture_open(&f);
    fixture_close(&f);
    snprintf(dir, sizeof dir, "%.499s", f.dir);
    snprintf(other.lock, sizeof other.lock, "%s/lock", dir);
    /* Otherwise both starts could fall into one tick of the file system's clock. */
    CHECK(utimensat(AT_FDCWD, other.lock, (struct timespec[2]){0}, 0) == 0);
    CHECK(stat(other.lock, &other.before) == 0);
    other.db = lock_database(&f);
    CHECK(pthread_create(&thread, NULL, end_write, &other) == 0);
    fixture_open_at(&f, dir);
    pthread_join(thread, NULL);
    sqlite3_close(other.db);
    fixture_close(&f);
}

/* Two directories of one disk could be renamed between all the same, so the
 * other one is on another file system where there is one. */
TEST(directory, blobs_lie_on_another_disk)
{
    struct fixture f;
    char other[400] = "/dev/shm/firn-test-XXXXXX", blobs[600], dir[500];
    struct hash old, new;

    fixture_open(&f);
    old = add_made(&f, 5000, 1);
    fixture_close(&f);
    snprintf(dir, sizeof dir, "%.499s", f.dir);
    snprintf(blobs, sizeof blobs, "%s/blobs", dir);
    if (mkdtemp(other) == NULL)
        CHECK(snprintf(other, sizeof other, "%s/other", test_dir()) > 0 &&
              mkdir(other, 0700) == 0);
    CHECK(nftw(blobs, remove_one, 16, FTW_DEPTH | FTW_PHYS) == 0);
    CHECK(symlink(other, blobs) == 0);
    fixture_open_at(&f, dir);
    new = add_made(&f, 300000, 2);
    fixture_reopen(&f);
    check_made(&f, &old, 5000, 1);
    check_made(&f, &new, 300000, 2);
    fixture_close(&f);
    CHECK(nftw(other, remove_one, 16, FTW_DEPTH | FTW_PHYS) == 0);
}
