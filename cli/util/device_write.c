#include "cli/util/device_write.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/holes.h"
#include "base/io.h"
#include "base/minmax.h"
#include "cli/util/cli.h"
#include "cli/util/progress.h"

/* The kernel reads a block before it changes a part of it, so writes end at multiples of this. */
#define RUN_BYTES ((size_t)1 << 20)
/* A multiple of every sector size and page size, so that no cached page is zeroed in part. */
#define ZERO_ALIGN UINT64_C(65536)
#define DEFER_BYTES (UINT64_C(1) << 20) /* also bounds the length of `zeros` */
#define STEP_BYTES                                                             \
    (UINT64_C(64) << 20) /* between checks for Ctrl-C, and between flushes */

/* ---- zeros ---- */

static enum err write_zeros(int fd, uint64_t at, uint64_t end)
{
    static uint8_t zeros[ZERO_ALIGN];
    enum err e = ERR_OK;

    for (; at < end && e == ERR_OK; at += sizeof zeros)
        e = io_write_at(fd, zeros, (size_t)min_u64(end - at, sizeof zeros), at);
    return e;
}

/* On a block device, punching a hole is a write of zeros that may unmap blocks; it fails unless the
 * device guarantees zeros. BLKZEROOUT keeps the blocks allocated. BLKDISCARD is not usable, because
 * discarded blocks may keep their content. */
static enum err zero_range(int fd, uint64_t at, uint64_t end)
{
    uint64_t first = (at + ZERO_ALIGN - 1) / ZERO_ALIGN * ZERO_ALIGN;
    uint64_t last = end / ZERO_ALIGN * ZERO_ALIGN;
    uint64_t range[2] = {first, last - first};
    enum err e;

    if (first >= last ||
        (!holes_punch(fd, first, last) && ioctl(fd, BLKZEROOUT, range) != 0))
        return write_zeros(fd, at, end);
    e = write_zeros(fd, at, first);
    return e == ERR_OK ? write_zeros(fd, last, end) : e;
}

static enum err skip_to(struct device_writer *w, uint64_t offset)
{
    uint64_t from = w->end;

    if (offset <= from)
        return ERR_OK;
    w->end = offset;
    return offset - from < DEFER_BYTES ? zero_range(w->fd, from, offset)
                                       : ranges_add(&w->zeros, from, offset);
}

static enum err zero_deferred(const struct device_writer *w, bool has_bar)
{
    uint64_t total = 0, done = 0;
    struct progress bar;
    enum err e = ERR_OK;
    int errnum;

    for (size_t i = 0; i < w->zeros.len; i++)
        total += w->zeros.at[i].end - w->zeros.at[i].begin;
    progress_start(&bar, has_bar, "Zeroing", 0, total, clock_mono_ms());
    for (size_t i = 0; i < w->zeros.len; i++) {
        struct range rest = w->zeros.at[i];

        while (rest.begin < rest.end && e == ERR_OK) {
            uint64_t end =
                min_u64(rest.end, (rest.begin / STEP_BYTES + 1) * STEP_BYTES);

            progress_update(&bar, done, total, clock_mono_ms());
            e = interrupt_seen() ? ERR_CANCELLED
                                 : zero_range(w->fd, rest.begin, end);
            done += end - rest.begin;
            rest.begin = end;
        }
    }
    errnum = errno;
    progress_end(&bar);
    errno = errnum;
    return e;
}

/* ---- data ---- */

static enum err write_run(struct device_writer *w)
{
    enum err e = ERR_OK;

    for (size_t done = 0, n; done < w->run_len && e == ERR_OK; done += n) {
        uint64_t at = w->run_at + done;
        bool is_zero;

        n = holes_find_run(w->run + done, w->run_len - done, at, &is_zero);
        if (is_zero)
            continue;
        w->has_written = true;
        e = skip_to(w, at);
        if (e == ERR_OK)
            e = io_write_at(w->fd, w->run + done, n, at);
        w->end = max_u64(w->end, at + n);
        w->unflushed += n;
    }
    w->run_len = 0;
    if (e != ERR_OK || w->unflushed < STEP_BYTES)
        return e;
    /* The progress then follows the device, not the page cache. This call consumes a write error,
     * which the final fsync() would not report again. */
    w->unflushed = 0;
    return sync_file_range(w->fd, 0, 0,
                           SYNC_FILE_RANGE_WAIT_BEFORE |
                               SYNC_FILE_RANGE_WRITE) == 0 ||
                   errno == ENOSYS
               ? ERR_OK
               : err_from_errno(errno);
}

enum err device_write(struct device_writer *w, const void *bytes, size_t len,
                      uint64_t offset)
{
    enum err e = ERR_OK;

    if (w->run == NULL && (w->run = malloc(RUN_BYTES)) == NULL)
        return ERR_NOMEM;
    if (offset != w->run_at + w->run_len)
        e = write_run(w);
    for (size_t done = 0, n; done < len && e == ERR_OK; done += n) {
        size_t space = RUN_BYTES - (size_t)((offset + done) % RUN_BYTES);

        n = (size_t)min_u64(len - done, space);
        if (w->run_len == 0)
            w->run_at = offset + done;
        memcpy(w->run + w->run_len, (const uint8_t *)bytes + done, n);
        w->run_len += n;
        if (n == space)
            e = write_run(w);
    }
    return e;
}

enum err device_finish(struct device_writer *w, uint64_t size, bool has_bar)
{
    enum err e = write_run(w);

    w->has_written = true;
    if (e == ERR_OK)
        e = skip_to(w, size);
    if (e == ERR_OK)
        e = zero_deferred(w, has_bar);
    return e == ERR_OK && fsync(w->fd) != 0 ? err_from_errno(errno) : e;
}

void device_writer_clear(struct device_writer *w)
{
    free(w->run);
    ranges_clear(&w->zeros);
}
