/* The store on file systems that differ from ext4. This program replaces the system calls in which
 * they differ. */
#include "../../unit/store/fixture.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/holes.h"
#include "base/io.h"
#include "store/room.h"

#define LEN (1 << 20)

enum behavior {
    PLAIN,
    /* OpenZFS before it commits a transaction group: every file has one block. Preallocation only
     * sets the length. */
    ZFS,
    NO_BLOCKS,  /* every file has no blocks, and O_TMPFILE is not supported */
    UNREADABLE, /* folders cannot be listed */
};

static _Atomic enum behavior behavior;

static int adjust_blocks(long rc, struct stat *st)
{
    if (rc == 0 && behavior != PLAIN)
        st->st_blocks = behavior == ZFS;
    return (int)rc;
}

int fstat(int fd, struct stat *st)
{
    return adjust_blocks(syscall(SYS_fstat, fd, st), st);
}

int fstatat(int at, const char *path, struct stat *st, int flags)
{
    return adjust_blocks(syscall(SYS_newfstatat, at, path, st, flags), st);
}

int fstatfs(int fd, struct statfs *fs)
{
    long rc = syscall(SYS_fstatfs, fd, fs);

    if (behavior == ZFS)
        fs->f_type = 0x2fc12fc1;
    return (int)rc;
}

int posix_fallocate(int fd, off_t at, off_t len)
{
    if (behavior != ZFS)
        return fallocate(fd, 0, at, len) == 0 ? 0 : errno;
    if (lseek(fd, 0, SEEK_END) >= at + len)
        return 0;
    return ftruncate(fd, at + len) == 0 ? 0 : errno;
}

int openat(int at, const char *path, int flags, ...)
{
    bool is_nameless = (flags & O_TMPFILE) == O_TMPFILE;

    if (is_nameless && behavior == NO_BLOCKS) {
        errno = EOPNOTSUPP;
        return -1;
    }
    return (int)syscall(SYS_openat, at, path, flags, 0600);
}

struct dirent *readdir(DIR *folder)
{
    struct dirent *(*real)(DIR *);

    if (behavior == UNREADABLE) {
        errno = EIO;
        return NULL;
    }
    *(void **)&real = dlsym(RTLD_NEXT, "readdir");
    return real(folder);
}

TEST(file_systems,
     the_reserve_has_data_although_preallocation_allocates_nothing)
{
    struct fixture f;
    struct hash h;
    char path[600];
    uint8_t *reserve;
    size_t len;

    behavior = ZFS;
    fixture_open(&f);
    h = add_made(&f, LEN, 1);
    fixture_reopen(&f);
    check_made(&f, &h, LEN, 1);
    add_made(&f, LEN, 2);
    snprintf(path, sizeof path, "%s/reserve", f.dir);
    reserve = test_read_file(path, &len);
    CHECK(len >= 2 << 20 && len <= ROOM_RESERVE_MAX);
    CHECK_EQ_U64(holes_count_data(reserve, len, 0), len);
    free(reserve);
    fixture_close(&f);
}

/* A search would commit the pool, and could miss data. */
TEST(file_systems, a_fresh_file_on_zfs_is_not_searched_for_holes)
{
    FILE *file = tmpfile();
    int fd = fileno(file);
    struct range data;

    behavior = ZFS;
    CHECK(pwrite(fd, "x", 1, 1 << 20) == 1);
    CHECK(holes_next_data(fd, 0, INT64_MAX, &data));
    CHECK_EQ_U64(data.begin, 0);
    CHECK_EQ_U64(data.end, (1 << 20) + 1);
    CHECK(!holes_next_data(fd, data.end, INT64_MAX, &data));
    CHECK_EQ_U64(holes_data_bytes(fd, 0, INT64_MAX), 1);
    CHECK(lseek(fd, 0, SEEK_CUR) == 0);
    fclose(file);
}

TEST(file_systems, data_without_blocks_counts_towards_the_quota)
{
    uint8_t *bytes = make_bytes(2 * LEN, 1);
    struct store_added added;
    struct store_stats stats;
    struct fixture f;

    behavior = ZFS;
    memset(bytes, 0, LEN);
    fixture_open(&f);
    CHECK_OK(add_bytes(&f, bytes, 2 * LEN, NULL, &added));
    free(bytes);
    CHECK_EQ_U64(added.allocated, LEN);
    fixture_reopen(&f);
    store_get_stats(f.store, &stats);
    CHECK_EQ_U64(stats.bytes_allocated, LEN);
    fixture_close(&f);
}

TEST(file_systems, files_without_blocks_are_recovered_when_the_database_is_lost)
{
    char dir[512], path[600];
    struct fixture f;
    struct store_add *add;
    struct answer a = {0};
    struct blob *b;

    behavior = PLAIN;
    fixture_open(&f);
    /* The file of a smaller blob is scanned even if it seems to be empty. */
    CHECK_OK(store_add_begin(f.store, &add));
    CHECK_OK(store_add_write(add, "data", 4));
    CHECK_OK(store_add_zeros(add, 257 << 20));
    store_add_finish(add, NULL, NULL, got_added, &a);
    wait_for(&f, &a);
    CHECK_OK(a.e);
    fixture_close(&f);
    memcpy(dir, f.dir, sizeof dir);
    snprintf(path, sizeof path, "%s/firn.db", dir);
    CHECK(unlink(path) == 0);
    behavior = NO_BLOCKS;
    fixture_open_at(&f, dir);
    CHECK_OK(get_blob(&f, &a.added.hash, &b));
    CHECK(blob_is_complete(b));
    blob_unref(b);
    fixture_close(&f);
}

TEST(file_systems, a_temporary_file_needs_no_o_tmpfile)
{
    struct stat st;
    int fd;

    behavior = NO_BLOCKS;
    CHECK_OK(io_open_temp(AT_FDCWD, test_dir(), &fd));
    CHECK_OK(io_write(fd, "data", 4));
    CHECK(fstat(fd, &st) == 0 && st.st_size == 4 && st.st_nlink == 0);
    close(fd);
}

TEST(file_systems, a_failed_listing_is_not_an_empty_folder)
{
    DIR *folder = opendir(test_dir());
    const struct dirent *entry;
    enum err e = ERR_OK;

    CHECK(folder != NULL);
    behavior = UNREADABLE;
    entry = io_read_folder(folder, &e);
    behavior = PLAIN;
    CHECK(entry == NULL);
    CHECK_ERR(e, ERR_IO);
    e = ERR_OK;
    while (io_read_folder(folder, &e) != NULL)
        errno = EINTR;
    CHECK_OK(e);
    closedir(folder);
}
