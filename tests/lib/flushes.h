/* Would a file survive a power cut? This header replaces fsync() and fdatasync() in the program that
 * includes it, and records their effect on one path. Nothing reaches the disk.
 *
 *     flushes_watch(path);
 *     CHECK_OK(save(path));
 *     CHECK(flushes_is_durable());
 *
 * It compares sizes, so it suits files that are only extended or replaced.
 *
 * Thread: one at a time. */
#pragma once

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static struct {
    char path[PATH_MAX];
    struct stat in_place;  /* the file at `path`, at its latest flush */
    struct stat elsewhere; /* the latest other one, which a rename may follow */
    ino_t named;           /* by `path`, at the latest flush of its folder */
    unsigned fail_at;      /* this flush fails with EIO; 1 is the next one */
} flushes;

/* Forget all earlier flushes. */
static inline void flushes_watch(const char *path)
{
    memset(&flushes, 0, sizeof flushes);
    snprintf(flushes.path, sizeof flushes.path, "%s", path);
}

/* Is `flushed` the present state of the watched file? */
static inline bool flushes_is_current(const struct stat *flushed)
{
    struct stat now;

    return stat(flushes.path, &now) == 0 && now.st_ino == flushed->st_ino &&
           now.st_size == flushed->st_size;
}

/* Were both the content and the name flushed? */
static inline bool flushes_is_durable(void)
{
    const struct stat *flushed = flushes_is_current(&flushes.in_place)
                                     ? &flushes.in_place
                                     : &flushes.elsewhere;

    return flushes_is_current(flushed) && flushes.named == flushed->st_ino;
}

/* Returns 0 if there is no such file. */
static inline ino_t flushes_inode(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 ? st.st_ino : 0;
}

int fsync(int fd)
{
    char folder[PATH_MAX];
    struct stat st;

    if (flushes.fail_at > 0 && --flushes.fail_at == 0) {
        errno = EIO;
        return -1;
    }
    if (fstat(fd, &st) != 0)
        return -1;
    memcpy(folder, flushes.path, sizeof folder);
    if (st.st_ino == flushes_inode(dirname(folder)))
        flushes.named = flushes_inode(flushes.path);
    else if (st.st_ino == flushes_inode(flushes.path))
        flushes.in_place = st;
    else if (S_ISREG(st.st_mode))
        flushes.elsewhere = st;
    return 0;
}

int fdatasync(int fd)
{
    return fsync(fd);
}
