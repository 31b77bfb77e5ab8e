#include "base/holes.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "base/io.h"
#include "base/minmax.h"

#define CLEAR_RUN 65536 /* bytes written at a time where holes are impossible */
#define ZFS_MAGIC 0x2fc12fc1
#define ZFS_COMMIT_S 60 /* a pool commits every 5 s, and later under load */
/* Reading this many bytes costs less than a commit of the pool. */
#define ZFS_READ_MAX (UINT64_C(64) << 20)

bool holes_is_zero(const void *bytes, size_t len)
{
    const uint8_t *at = bytes;

    return len == 0 || (at[0] == 0 && memcmp(at, at + 1, len - 1) == 0);
}

/* The number of the `len` bytes at `offset` that lie in the first block. */
static size_t block_len(size_t len, uint64_t offset)
{
    size_t rest = HOLES_BLOCK - (size_t)(offset % HOLES_BLOCK);

    return len < rest ? len : rest;
}

size_t holes_find_run(const void *bytes, size_t len, uint64_t offset,
                      bool *is_zero)
{
    const uint8_t *at = bytes;
    size_t run = block_len(len, offset);

    assert(len > 0);
    *is_zero = holes_is_zero(at, run);
    while (run < len) {
        size_t n = block_len(len - run, offset + run);

        if (holes_is_zero(at + run, n) != *is_zero)
            break;
        run += n;
    }
    return run;
}

size_t holes_count_data(const void *bytes, size_t len, uint64_t offset)
{
    const uint8_t *at = bytes;
    size_t data = 0;

    for (size_t done = 0, n; done < len; done += n) {
        bool is_zero;

        n = holes_find_run(at + done, len - done, offset + done, &is_zero);
        data += is_zero ? 0 : n;
    }
    return data;
}

enum err holes_write_at(int fd, const void *bytes, size_t len, uint64_t offset)
{
    const uint8_t *at = bytes;
    enum err e = ERR_OK;

    for (size_t done = 0, n; done < len && e == ERR_OK; done += n) {
        bool is_zero;

        n = holes_find_run(at + done, len - done, offset + done, &is_zero);
        if (!is_zero)
            e = io_write_at(fd, at + done, n, offset + done);
    }
    return e;
}

bool holes_is_on_zfs(int fd)
{
    struct statfs fs;

    return fstatfs(fd, &fs) == 0 && fs.f_type == ZFS_MAGIC;
}

/* Before OpenZFS searches a file with uncommitted writes, it commits a transaction group of the
 * entire pool. Returns whether `fd` may be such a file, and then limits `*end` to its length. */
static bool may_be_uncommitted(int fd, uint64_t *end)
{
    struct stat st;

    if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode) ||
        st.st_ctime < time(NULL) - ZFS_COMMIT_S || !holes_is_on_zfs(fd))
        return false;
    if (*end > (uint64_t)st.st_size)
        *end = (uint64_t)st.st_size;
    return true;
}

/* Before 2.1.14 and 2.2.2, OpenZFS can report uncommitted data as a hole (CVE-2023-49298). */
static bool may_report_false_holes(void)
{
    FILE *file = fopen("/sys/module/zfs/version", "re");
    char version[64] = "";

    if (file != NULL) {
        (void)!fgets(version, sizeof version, file);
        (void)fclose(file);
    }
    return strverscmp(version, strncmp(version, "2.1.", 4) == 0 ? "2.1.14"
                                                                : "2.2.2") < 0;
}

/* Returns the first offset at or after `from` that may hold data, or UINT64_MAX. */
static uint64_t seek_data(int fd, uint64_t from)
{
    off_t at = lseek(fd, (off_t)from, SEEK_DATA);

    if (at < 0 && errno == ENXIO)
        return UINT64_MAX;
    return at > (off_t)from ? (uint64_t)at : from;
}

static bool seek_range(int fd, uint64_t from, uint64_t end, struct range *out)
{
    uint64_t begin = from < end ? seek_data(fd, from) : end;
    off_t hole;

    if (begin >= end)
        return false;
    hole = lseek(fd, (off_t)begin, SEEK_HOLE);
    out->begin = begin;
    out->end =
        hole > (off_t)begin && (uint64_t)hole < end ? (uint64_t)hole : end;
    return true;
}

bool holes_next_data(int fd, uint64_t from, uint64_t end, struct range *out)
{
    if (from >= end || !may_be_uncommitted(fd, &end) ||
        (sub_or_zero(end, from) > ZFS_READ_MAX && !may_report_false_holes()))
        return seek_range(fd, from, end, out);
    if (from < end)
        *out = (struct range){from, end};
    return from < end;
}

/* Bytes that cannot be read count as data. */
static uint64_t count_by_reading(int fd, uint64_t from, uint64_t end)
{
    uint8_t run[8 * HOLES_BLOCK];
    uint64_t sum = 0;

    while (from < end) {
        size_t len =
            end - from < sizeof run ? (size_t)(end - from) : sizeof run;
        ssize_t n = pread(fd, run, len, (off_t)from);

        if (n <= 0)
            return sum + end - from;
        sum += holes_count_data(run, (size_t)n, from);
        from += (uint64_t)n;
    }
    return sum;
}

uint64_t holes_data_bytes(int fd, uint64_t from, uint64_t end)
{
    struct range data = {.end = from};
    uint64_t sum = 0;

    if (may_be_uncommitted(fd, &end) && sub_or_zero(end, from) <= ZFS_READ_MAX)
        return count_by_reading(fd, from, end);
    while (seek_range(fd, data.end, end, &data))
        sum += data.end - data.begin;
    return sum;
}

/* A small file on OpenZFS is one record, whose size need not be a power of two. OpenZFS omits its
 * check for read errors before it clears a part of such a record, and hangs if the record is
 * damaged. A part of a record frees no block anyway. */
static bool is_one_odd_record(int fd)
{
    struct stat st;

    return fstat(fd, &st) == 0 && (st.st_blksize & (st.st_blksize - 1)) != 0 &&
           holes_is_on_zfs(fd);
}

bool holes_punch(int fd, uint64_t from, uint64_t end)
{
    if (is_one_odd_record(fd))
        return false;
    return fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                     (off_t)from, (off_t)(end - from)) == 0;
}

bool holes_ensure(int fd, uint64_t from, uint64_t end)
{
    /* Seeking is usually the cheaper call, but see may_be_uncommitted(). */
    return (!holes_is_on_zfs(fd) && seek_data(fd, from) >= end) ||
           holes_punch(fd, from, end);
}

enum err holes_clear(int fd, uint64_t from, uint64_t end)
{
    static uint8_t
        zeros[CLEAR_RUN]; /* not const: that would enlarge the program */
    enum err e = ERR_OK;

    if (from >= end || holes_ensure(fd, from, end))
        return ERR_OK;
    for (uint64_t at = from; at < end && e == ERR_OK; at += CLEAR_RUN)
        e = io_write_at(fd, zeros,
                        end - at < CLEAR_RUN ? (size_t)(end - at) : CLEAR_RUN,
                        at);
    return e;
}

uint64_t holes_allocated(int fd)
{
    struct stat st;

    if (fstat(fd, &st) != 0)
        return 0;
    return (uint64_t)(st.st_blocks * 512 < st.st_size ? st.st_blocks * 512
                                                      : st.st_size);
}

uint64_t holes_stored_bytes(int fd, uint64_t size)
{
    /* Searching takes two calls for each hole, so the block count is used where it is reliable. */
    if (holes_is_on_zfs(fd))
        return holes_data_bytes(fd, 0, size);
    return lseek(fd, 0, SEEK_HOLE) == (off_t)size ? size : holes_allocated(fd);
}
