#include "cli/util/bulk_write.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/holes.h"
#include "base/io.h"

#define BULK_MIN (UINT64_C(16) << 20) /* a smaller file uses the page cache */
#define DIRECT_MIN ((size_t)1 << 20)  /* a direct write waits for the disk */
#define RUN_SIZE ((size_t)4 << 20)
#define WRITE_BACK (UINT64_C(16) << 20)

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

enum err bulk_finish(struct bulk_writer *w)
{
    enum err e = ERR_OK;

    for (size_t at = 0; at < w->run_len && e == ERR_OK;) {
        uint64_t offset = w->run_at + at;
        bool is_zero;
        size_t len =
            holes_find_run(w->run + at, w->run_len - at, offset, &is_zero);
        size_t done = is_zero ? len : 0;

        if (!is_zero && at % HOLES_BLOCK == 0 && is_direct(w, offset, len))
            done = write_direct(w, w->run + at, len, offset);
        e = io_write_at(w->fd, w->run + at + done, len - done, offset + done);
        if (e == ERR_OK)
            start_write_back(w, len - done);
        at += len;
    }
    w->run_len = 0;
    return e;
}

enum err bulk_write(struct bulk_writer *w, const void *bytes, size_t len,
                    uint64_t offset)
{
    const uint8_t *in = bytes;
    enum err e = ERR_OK;

    if (w->run == NULL && w->size >= BULK_MIN)
        w->run = aligned_alloc(HOLES_BLOCK, RUN_SIZE);
    if (w->run == NULL)
        return holes_write_at(w->fd, bytes, len, offset);
    while (len > 0 && e == ERR_OK) {
        size_t n = len < RUN_SIZE - w->run_len ? len : RUN_SIZE - w->run_len;

        if (w->run_len == 0)
            w->run_at = offset;
        if (n == 0 || offset != w->run_at + w->run_len) {
            e = bulk_finish(w);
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
    free(w->run);
    w->run = NULL;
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

/* The disk reads the pages of `from` itself. Only the kernel touches the mapping, so a
 * truncated file causes an error instead of SIGBUS. Returns the bytes written. */
static size_t copy_direct(struct bulk_writer *w, int from, uint64_t offset,
                          size_t len)
{
    void *map = mmap(NULL, len, PROT_READ, MAP_SHARED | MAP_POPULATE, from,
                     (off_t)offset);
    size_t done;

    if (map == MAP_FAILED)
        return 0;
    done = write_direct(w, map, len, offset);
    munmap(map, len);
    return done;
}

/* Unlike copy_file_range(), sendfile() works between any two file systems. */
static enum err copy_cached(struct bulk_writer *w, int from, uint64_t offset,
                            size_t len)
{
    off_t in = (off_t)offset;

    if (lseek(w->fd, in, SEEK_SET) < 0)
        return err_from_errno(errno);
    for (size_t left = len; left > 0;) {
        ssize_t n = sendfile(w->fd, from, &in, left);

        if (n <= 0)
            return n == 0 ? ERR_TRUNCATED : err_from_errno(errno);
        left -= (size_t)n;
    }
    start_write_back(w, len);
    return ERR_OK;
}

enum err bulk_copy(struct bulk_writer *w, int from, uint64_t begin,
                   uint64_t end)
{
    struct range data = {0};
    struct stat st;
    enum err e = ERR_OK;

    if (begin == end || clone_range(w, from, begin, end))
        return ERR_OK;
    while (e == ERR_OK && (data.begin < data.end ||
                           holes_next_data(from, begin, end, &data))) {
        size_t len = data.end - data.begin < RUN_SIZE
                         ? (size_t)(data.end - data.begin)
                         : RUN_SIZE;
        size_t done = is_direct(w, data.begin, len)
                          ? copy_direct(w, from, data.begin, len)
                          : 0;

        e = copy_cached(w, from, data.begin + done, len - done);
        data.begin += len;
        begin = data.begin;
    }
    /* The lost end of a truncated file looks like a hole. */
    if (e == ERR_OK && (fstat(from, &st) != 0 || (uint64_t)st.st_size < end))
        return ERR_TRUNCATED;
    return e;
}
