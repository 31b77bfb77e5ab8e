/* Repairs on OpenZFS, where a damaged record refuses every read, and every write or hole that covers
 * only a part of it. This program replaces those system calls. tests/kernel has the real file
 * system. */
#include "../../unit/store/fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/holes.h"
#include "crypto/tree.h"

#define RECORD_GROUPS 8
#define RECORD ((off_t)(RECORD_GROUPS * TREE_GROUP))
#define GROUPS 20 /* the third record is short */
#define LEN (GROUPS * TREE_GROUP - 100)
#define ZERO_GROUP 10

static _Atomic ino_t bad_inode;    /* 0: no record is damaged */
static _Atomic off_t bad_begin;    /* of that record */
static _Atomic off_t cached_bytes; /* at its start, which are still readable */

int fstatfs(int fd, struct statfs *fs)
{
    long rc = syscall(SYS_fstatfs, fd, fs);

    fs->f_type = 0x2fc12fc1;
    return (int)rc;
}

int fstat(int fd, struct stat *st)
{
    long rc = syscall(SYS_fstat, fd, st);

    st->st_blksize = rc == 0 && st->st_size > 0 && st->st_size < RECORD
                         ? (st->st_size + 511) / 512 * 512
                         : RECORD;
    return (int)rc;
}

/* Sets errno for the caller. */
static bool touches_damage(int fd, off_t at, off_t len)
{
    struct stat st;

    if (fstat(fd, &st) != 0 || st.st_ino != bad_inode ||
        at >= bad_begin + RECORD || at + len <= bad_begin)
        return false;
    errno = EIO;
    return true;
}

static bool may_change(int fd, off_t at, off_t len)
{
    if (!touches_damage(fd, at, len))
        return true;
    if (at > bad_begin || at + len < bad_begin + RECORD)
        return false;
    bad_inode = 0;
    return true;
}

ssize_t pread(int fd, void *out, size_t len, off_t at)
{
    if (at + (off_t)len > bad_begin + cached_bytes &&
        touches_damage(fd, at, (off_t)len))
        return -1;
    return syscall(SYS_pread64, fd, out, len, at);
}

ssize_t pwrite(int fd, const void *bytes, size_t len, off_t at)
{
    if (!may_change(fd, at, (off_t)len))
        return -1;
    return syscall(SYS_pwrite64, fd, bytes, len, at);
}

ssize_t pwritev(int fd, const struct iovec *iov, int len, off_t at)
{
    return pwrite(fd, iov->iov_base, iov->iov_len, at);
}

ssize_t copy_file_range(int from, off_t *from_at, int to, off_t *at, size_t len,
                        unsigned flags)
{
    if (!may_change(to, *at, (off_t)len))
        return -1;
    return syscall(SYS_copy_file_range, from, from_at, to, at, len, flags);
}

int ftruncate(int fd, off_t len)
{
    if (!may_change(fd, len, INT32_MAX))
        return -1;
    return (int)syscall(SYS_ftruncate, fd, len);
}

/* A hole ends at the end of the file. In a small damaged file, the real call never returns. */
int fallocate(int fd, int mode, off_t at, off_t len)
{
    off_t rest = lseek(fd, 0, SEEK_END) - at;

    CHECK(at + rest >= RECORD || !touches_damage(fd, at, len));
    if (!may_change(fd, at, len < rest ? len : rest))
        return -1;
    return (int)syscall(SYS_fallocate, fd, mode, at, len);
}

struct scene {
    struct fixture f;
    uint8_t *bytes;
    struct hash hash;
    struct blob *blob;
};

static void add_content(struct scene *s)
{
    struct store_added added;

    CHECK_OK(add_bytes(&s->f, s->bytes, LEN, NULL, &added));
    s->hash = added.hash;
}

static void open_scene(struct scene *s)
{
    cached_bytes = 0;
    s->bytes = make_bytes(LEN, 1);
    memset(s->bytes + ZERO_GROUP * TREE_GROUP, 0, TREE_GROUP);
    fixture_open(&s->f);
    add_content(s);
    CHECK_OK(get_blob(&s->f, &s->hash, &s->blob));
}

/* The byte changes too, because a map bypasses the functions above. */
static void damage_record(struct scene *s, const char *suffix, off_t at)
{
    char path[700];
    struct stat st;
    uint8_t byte;
    int fd;

    blob_path(&s->f, &s->hash, suffix, path);
    fd = open(path, O_RDWR);
    CHECK(fd >= 0 && pread(fd, &byte, 1, at) == 1);
    byte ^= 1;
    CHECK(pwrite(fd, &byte, 1, at) == 1);
    CHECK(fstat(fd, &st) == 0);
    close(fd);
    bad_begin = at / RECORD * RECORD;
    bad_inode = st.st_ino;
}

/* The rest of the record is still in the page cache, so the reader notices only this group. */
static void lose_group(struct scene *s, uint64_t group)
{
    damage_record(s, ".data", (off_t)(group * TREE_GROUP));
    cached_bytes = RECORD;
    CHECK_ERR(blob_check(s->blob, group, group + 1), ERR_CORRUPT);
    cached_bytes = HOLES_BLOCK;
}

static void fetch_group(struct scene *s, uint64_t group)
{
    struct iovec iov = {s->bytes + group * TREE_GROUP,
                        tree_group_len(LEN, group)};

    CHECK_OK(blob_write_data(s->blob, group * TREE_GROUP, &iov, 1));
    CHECK_OK(blob_mark_held(s->blob, group, group + 1));
}

/* Returns the number of groups that were missing. */
static uint64_t fetch_missing(struct scene *s)
{
    uint64_t count = 0;

    for (uint64_t group = 0; group < GROUPS; group++) {
        if (!blob_has_groups(s->blob, group, group + 1)) {
            fetch_group(s, group);
            count++;
        }
    }
    return count;
}

static void check_and_close(struct scene *s)
{
    CHECK_EQ_U64(bad_inode, 0);
    check_content(&s->f, &s->hash, s->bytes, LEN);
    CHECK_OK(blob_check(s->blob, 0, GROUPS));
    CHECK(lseek(blob_fd(s->blob), 0, SEEK_END) == LEN);
    blob_unref(s->blob);
    fixture_close(&s->f);
    free(s->bytes);
}

TEST(records, a_reader_of_one_group_finds_the_entire_record_damaged)
{
    struct scene s;

    open_scene(&s);
    damage_record(&s, ".data", 0);
    CHECK_ERR(blob_check(s.blob, 3, 4), ERR_CORRUPT);
    CHECK_EQ_U64(blob_held_bytes(s.blob), LEN - RECORD);
    fetch_missing(&s);
    check_and_close(&s);
}

TEST(records, a_fetched_group_costs_only_the_rest_of_its_record)
{
    struct scene s;

    open_scene(&s);
    lose_group(&s, 3);
    fetch_group(&s, 3);
    CHECK_EQ_U64(fetch_missing(&s), RECORD_GROUPS - 1);
    check_and_close(&s);
}

TEST(records, the_short_last_record_is_replaced)
{
    struct scene s;

    open_scene(&s);
    lose_group(&s, GROUPS - 1);
    fetch_group(&s, GROUPS - 1);
    CHECK_EQ_U64(fetch_missing(&s), GROUPS % RECORD_GROUPS - 1);
    check_and_close(&s);
}

TEST(records, zeros_inside_a_long_write_do_not_prevent_the_repair)
{
    struct scene s;

    open_scene(&s);
    lose_group(&s, ZERO_GROUP + 1);
    CHECK_OK(blob_write_data(s.blob, 0, &(struct iovec){s.bytes, LEN}, 1));
    CHECK_OK(blob_mark_held(s.blob, 0, GROUPS));
    check_and_close(&s);
}

TEST(records, a_group_of_zeros_can_arrive_first)
{
    struct scene s;

    open_scene(&s);
    lose_group(&s, ZERO_GROUP + 1);
    CHECK_OK(blob_hold_zeros(s.blob, ZERO_GROUP, 1));
    CHECK_EQ_U64(fetch_missing(&s), RECORD_GROUPS - 1);
    check_and_close(&s);
}

TEST(records, a_group_can_come_from_another_version)
{
    struct scene s;
    struct blob *base;
    struct hash h;
    uint64_t copied;

    open_scene(&s);
    h = add_made(&s.f, LEN, 1);
    CHECK_OK(get_blob(&s.f, &h, &base));
    lose_group(&s, 3);
    CHECK_OK(blob_copy_groups(s.blob, base, 3, 4, &copied));
    blob_unref(base);
    CHECK_EQ_U64(fetch_missing(&s), RECORD_GROUPS - 1);
    check_and_close(&s);
}

TEST(records, adding_the_file_again_replaces_the_entire_record)
{
    struct scene s;

    open_scene(&s);
    for (uint64_t group = 1; group < GROUPS; group += RECORD_GROUPS) {
        lose_group(&s, group);
        add_content(&s);
        check_content(&s.f, &s.hash, s.bytes, LEN);
    }
    check_and_close(&s);
}

TEST(records, a_damaged_tree_is_rebuilt)
{
    struct scene s;

    open_scene(&s);
    damage_record(&s, ".tree", 0);
    CHECK_ERR(blob_check(s.blob, 0, 1), ERR_CORRUPT);
    WAIT_UNTIL(&s.f, blob_is_complete(s.blob));
    check_and_close(&s);
}
