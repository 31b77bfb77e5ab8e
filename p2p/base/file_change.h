/* Notices that a program has written to a file while it is being read.
 *
 * The change time is ignored, because a new link, name or mode leaves the content as it is. A write
 * through mmap() may go unnoticed.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <sys/stat.h>

/* Do the size or the modification time of `fd` differ from `before`, the result of an earlier fstat()?
 * A failure of fstat() counts as a change. Always false unless `before` describes a regular file. */
static inline bool file_has_changed(int fd, const struct stat *before)
{
    struct stat now;

    return S_ISREG(before->st_mode) &&
           (fstat(fd, &now) != 0 || now.st_size != before->st_size ||
            now.st_mtim.tv_sec != before->st_mtim.tv_sec ||
            now.st_mtim.tv_nsec != before->st_mtim.tv_nsec);
}
