#include "cli/util/bulk_write.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/holes.h"
#include "base/io.h"
#include "base/minmax.h"
#include "crypto/checksum.h"

#define BULK_MIN (UINT64_C(16) << 20) /* a smaller file uses the page cache */
#define DIRECT_MIN ((size_t)1 << 20)  /* a direct write waits for the disk */
#define RUN_SIZE ((size_t)4 << 20)
#define READ_SIZE ((size_t)256 << 10) /* stays in the processor's cache */
#define WRITE_BACK (UINT64_C(16) << 20)
#define HUGE_PAGE ((size_t)2 << 20)

/* A direct write from huge pages is one request to the device, instead of several with hundreds
 * of segments each. */
static uint8_t *alloc_run(const struct bulk_writer *w)
{
    uint8_t *run = aligned_alloc(HUGE_PAGE, RUN_SIZE);

    if (run != NULL && w->size >= BULK_MIN)
        (void)madvise(run, RUN_SIZE, MADV_HUGEPAGE);
    return run;
}

static void start_write_back(struct bulk_writer *w, uint64_t len)
{
    w->unflushed += len;
    if (w->unflushed < WRITE_BACK)
        return;
    w->unflushed = 0;
    /* This is only a hint; the flush reports any error. */
    (void)sync_file_range(w->fd, 0, 0, SYNC_FILE_RANGE_WRITE);
}

static bool is_direct(const struct bulk_writer *w, uint64_t offset,
                      uint64_t len)
{
    return !w->cannot_direct && w->size >= BULK_MIN && len >= DIRECT_MIN &&
           offset % HOLES_BLOCK == 0;
}

/* Write the complete blocks among `len` aligned bytes, and return their length. After a
 * failure, the ordinary write that follows finds any real error. */
static size_t write_direct(struct bulk_writer *w, const void *bytes, size_t len,
                           uint64_t offset)
{
    int flags = fcntl(w->fd, F_GETFL);

    len -= len % HOLES_BLOCK;
    w->cannot_direct = fcntl(w->fd, F_SETFL, flags | O_DIRECT) != 0 ||
                       io_write_at(w->fd, bytes, len, offset) != ERR_OK;
    (void)fcntl(w->fd, F_SETFL, flags);
    return w->cannot_direct ? 0 : len;
}

/* ---- from memory ---- */

static void *write_full(void *arg)
{
    struct bulk_writer *w = arg;
    enum err e = ERR_OK;

    for (size_t at = 0; at < w->full_len && e == ERR_OK;) {
        uint64_t offset = w->full_at + at;
        bool is_zero;
        size_t len =
            holes_find_run(w->full + at, w->full_len - at, offset, &is_zero);
        size_t done = is_zero ? len : 0;

        if (!is_zero && at % HOLES_BLOCK == 0 && is_direct(w, offset, len))
            done = write_direct(w, w->full + at, len, offset);
        e = io_write_at(w->fd, w->full + at + done, len - done, offset + done);
        if (e == ERR_OK)
            start_write_back(w, len - done);
        at += len;
    }
    w->failed = e;
    w->errnum = errno;
    return NULL;
}

static enum err await_write(struct bulk_writer *w)
{
    if (w->has_thread)
        pthread_join(w->thread, NULL);
    w->has_thread = false;
    if (w->failed != ERR_OK)
        errno = w->errnum;
    return w->failed;
}

/* Start to write the run, and continue in the other buffer. */
static enum err submit_run(struct bulk_writer *w)
{
    uint8_t *run = w->run;
    enum err e;

    if (w->run_len == 0)
        return ERR_OK;
    e = await_write(w);
    if (e != ERR_OK)
        return e;
    if (w->full == NULL)
        w->full = alloc_run(w);
    if (w->full == NULL)
        return ERR_NOMEM;
    w->run = w->full;
    w->full = run;
    w->full_at = w->run_at;
    w->full_len = w->run_len;
    w->run_len = 0;
    w->has_thread = w->size >= BULK_MIN && w->full_len >= DIRECT_MIN &&
                    pthread_create(&w->thread, NULL, write_full, w) == 0;
    if (w->has_thread)
        return ERR_OK;
    write_full(w);
    return w->failed;
}

enum err bulk_finish(struct bulk_writer *w)
{
    enum err e = submit_run(w);

    return e == ERR_OK ? await_write(w) : e;
}

enum err bulk_write(struct bulk_writer *w, const void *bytes, size_t len,
                    uint64_t offset)
{
    const uint8_t *in = bytes;
    enum err e = ERR_OK;

    if (w->run == NULL && w->size >= BULK_MIN)
        w->run = alloc_run(w);
    if (w->run == NULL)
        return holes_write_at(w->fd, bytes, len, offset);
    while (len > 0 && e == ERR_OK) {
        size_t n = len < RUN_SIZE - w->run_len ? len : RUN_SIZE - w->run_len;

        if (w->run_len == 0)
            w->run_at = offset;
        if (n == 0 || offset != w->run_at + w->run_len) {
            e = submit_run(w);
            continue;
        }
        memcpy(w->run + w->run_len, in, n);
        w->run_len += n;
        in += n;
        offset += n;
        len -= n;
    }
    return e;
}

void bulk_clear(struct bulk_writer *w)
{
    (void)await_write(w);
    free(w->run);
    free(w->full);
    w->run = w->full = NULL;
}

/* ---- from a file ---- */

static bool clone_range(struct bulk_writer *w, int from, uint64_t begin,
                        uint64_t end)
{
    const struct file_clone_range range = {.src_fd = from,
                                           .src_offset = begin,
                                           .src_length = end - begin,
                                           .dest_offset = begin};

    w->cannot_clone =
        w->cannot_clone || ioctl(w->fd, FICLONERANGE, &range) != 0;
    return !w->cannot_clone;
}

/* A clone has the blocks of the device, whatever the page cache shows for the original. The
 * writer's descriptor may be write-only. */
static bool read_clone(struct bulk_writer *w, uint64_t offset, size_t len)
{
    size_t padded = (len + HOLES_BLOCK - 1) / HOLES_BLOCK * HOLES_BLOCK;
    char path[32];
    bool is_read;
    int fd;

    snprintf(path, sizeof path, "/proc/self/fd/%d", w->fd);
    fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
    if (fd < 0)
        return false;
    is_read = pread(fd, w->run, padded, (off_t)offset) >= (ssize_t)len;
    close(fd);
    return is_read;
}

static enum err copy_run(struct bulk_writer *w, int from, uint64_t offset,
                         size_t len, uint64_t *checksum)
{
    if (clone_range(w, from, offset, offset + len)) {
        if (!read_clone(w, offset, len))
            return ERR_TRUNCATED;
        *checksum = checksum_append_bytes(*checksum, w->run, len);
        return ERR_OK;
    }
    for (size_t at = 0; at < len; at += READ_SIZE) {
        size_t n = min_u64(len - at, READ_SIZE);

        if (pread(from, w->run + at, n, (off_t)(offset + at)) != (ssize_t)n)
            return ERR_TRUNCATED;
        *checksum = checksum_append_bytes(*checksum, w->run + at, n);
    }
    w->run_at = offset;
    w->run_len = len;
    return submit_run(w);
}

enum err bulk_copy(struct bulk_writer *w, int from, uint64_t begin,
                   uint64_t end, uint64_t *checksum)
{
    enum err e;

    if (w->run == NULL)
        w->run = alloc_run(w);
    e = w->run != NULL ? submit_run(w) : ERR_NOMEM;
    *checksum = 0;
    for (uint64_t at = begin; at < end && e == ERR_OK; at += RUN_SIZE)
        e = copy_run(w, from, at, min_u64(end - at, RUN_SIZE), checksum);
    return e;
}
