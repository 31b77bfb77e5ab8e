#include "base/device.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/holes.h"
#include "base/minmax.h"

#define WINDOW ((size_t)2 << 20)
#define FOLIO_MAX (UINT64_C(2) << 20) /* bytes, on x86-64 */
#define OPEN_FLAGS (O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)

/* Btrfs accepts O_DIRECT, but reads compressed extents, and the rest of a short read, through the
 * page cache. ext4 does so for all files with data=journal, which statx() reports from Linux 6.1. */
static bool ignores_direct(int fd)
{
    struct statfs fs;
#ifdef STATX_DIOALIGN
    struct statx st;

    if (statx(fd, "", AT_EMPTY_PATH, STATX_DIOALIGN, &st) == 0 &&
        (st.stx_mask & STATX_DIOALIGN) != 0 && st.stx_dio_offset_align == 0)
        return true;
#endif
    return fstatfs(fd, &fs) == 0 && (uint32_t)fs.f_type == BTRFS_SUPER_MAGIC;
}

/* The range [0, 0) stands for the entire file. */
static void evict_range(int fd, uint64_t begin, uint64_t end)
{
    struct range r = device_round_to_folios(begin, end);
    off_t at = (off_t)r.begin, len = (off_t)(r.end - r.begin);

    (void)sync_file_range(fd, at, len,
                          SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE |
                              SYNC_FILE_RANGE_WAIT_AFTER);
    (void)posix_fadvise(fd, at, len, POSIX_FADV_DONTNEED);
}

struct range device_round_to_folios(uint64_t begin, uint64_t end)
{
    return (struct range){begin / FOLIO_MAX * FOLIO_MAX,
                          (end + FOLIO_MAX - 1) / FOLIO_MAX * FOLIO_MAX};
}

enum err device_open(struct device_reader *r, int dir, const char *name,
                     uint64_t limit)
{
    *r = (struct device_reader){.fd = openat(dir, name, OPEN_FLAGS),
                                .limit = limit};
    if (r->fd < 0)
        return err_from_errno(errno);
    r->ignores_direct = ignores_direct(r->fd);
    /* Pages that the kernel reads ahead would be evicted, and read twice. */
    (void)posix_fadvise(r->fd, 0, 0, POSIX_FADV_RANDOM);
    r->window = aligned_alloc(DEVICE_ALIGN, WINDOW);
    return r->window != NULL ? ERR_OK : ERR_NOMEM;
}

void device_close(struct device_reader *r)
{
    if (r->fd >= 0)
        close(r->fd);
    free(r->window);
}

static ssize_t read_at(int fd, uint8_t *out, size_t len, uint64_t offset)
{
    ssize_t n;

    do
        n = pread(fd, out, len, (off_t)offset);
    while (n < 0 && errno == EINTR);
    return n;
}

/* Returns whether the window now has the byte `begin`. */
static bool fill_window(struct device_reader *r, uint64_t begin, uint64_t end)
{
    uint64_t at = begin / DEVICE_ALIGN * DEVICE_ALIGN;
    size_t len = min_u64(WINDOW, (end - at + DEVICE_ALIGN - 1) / DEVICE_ALIGN *
                                     DEVICE_ALIGN);
    ssize_t n = -1;

    if (r->ignores_direct)
        evict_range(r->fd, at, at + len);
    if (fcntl(r->fd, F_SETFL, O_DIRECT) == 0)
        n = read_at(r->fd, r->window, len, at);
    if (n < 0 && errno == EINVAL && fcntl(r->fd, F_SETFL, 0) == 0) {
        evict_range(r->fd, at, at + len);
        n = read_at(r->fd, r->window, len, at);
    }
    if (n < 0)
        r->failed_end = max_u64(r->failed_end, at + len);
    r->begin = at;
    r->end = n > 0 ? at + (uint64_t)n : at;
    return r->end > begin;
}

/* One bad sector fails a whole window, whose range is then read without read-ahead. */
static bool move_window(struct device_reader *r, uint64_t begin, uint64_t end)
{
    return (begin >= r->begin && begin < r->end) ||
           (begin >= r->failed_end &&
            fill_window(r, begin, max_u64(end, r->limit))) ||
           fill_window(r, begin, end);
}

bool device_read(struct device_reader *r, uint64_t offset, uint8_t *out,
                 size_t len)
{
    for (uint64_t at = offset, end = offset + len; at < end; at = r->end) {
        if (!move_window(r, at, end))
            return false;
        memcpy(out + (at - offset), r->window + (at - r->begin),
               min_u64(end, r->end) - at);
    }
    return true;
}

static bool matches_range(struct device_reader *r, int fd, struct range range)
{
    uint8_t cached[4 * DEVICE_ALIGN], stored[sizeof cached];

    r->limit = range.end;
    for (uint64_t at = range.begin; at < range.end; at += sizeof cached) {
        size_t len = min_u64(range.end - at, sizeof cached);

        if (read_at(fd, cached, len, at) != (ssize_t)len ||
            !device_read(r, at, stored, len) ||
            memcmp(cached, stored, len) != 0)
            return false;
    }
    return true;
}

bool device_matches(int dir, const char *name, int fd, uint64_t begin,
                    uint64_t end)
{
    struct device_reader r;
    struct range data = {.end = begin};
    bool matches = device_open(&r, dir, name, end) == ERR_OK;

    while (matches && holes_next_data(fd, data.end, end, &data))
        matches = matches_range(&r, fd, data);
    device_close(&r);
    return matches;
}

void device_evict(int dir, const char *name)
{
    int fd = openat(dir, name, OPEN_FLAGS);

    if (fd < 0)
        return;
    evict_range(fd, 0, 0);
    close(fd);
}
