/* Notices that a program has written to a file while it is being read.
 *
 * The change time is ignored, because a new link, name or mode leaves the content as it is. A write
 * through mmap() may go unnoticed.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <sys/stat.h>
#include <time.h>

/* Like fstat(), for a later file_has_changed(). Writes within one tick of the kernel's clock get the
 * same time, so after a recent write the function sleeps until that tick has passed. */
static inline int file_watch(int fd, struct stat *out)
{
    enum { TICK_MAX_MS = 20 };
    struct timespec now;

    if (fstat(fd, out) != 0)
        return -1;
    for (int ms = 0; S_ISREG(out->st_mode) && ms < TICK_MAX_MS; ms++) {
        if (clock_gettime(CLOCK_REALTIME_COARSE, &now) != 0 ||
            now.tv_sec != out->st_mtim.tv_sec ||
            now.tv_nsec > out->st_mtim.tv_nsec)
            break;
        (void)nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    }
    return 0;
}

/* Do the size or the modification time of `fd` differ from `before`, the result of file_watch()?
 * A failure of fstat() counts as a change. Always false unless `before` describes a regular file. */
static inline bool file_has_changed(int fd, const struct stat *before)
{
    struct stat now;

    return S_ISREG(before->st_mode) &&
           (fstat(fd, &now) != 0 || now.st_size != before->st_size ||
            now.st_mtim.tv_sec != before->st_mtim.tv_sec ||
            now.st_mtim.tv_nsec != before->st_mtim.tv_nsec);
}
