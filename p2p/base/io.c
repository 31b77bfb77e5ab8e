#include "base/io.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/rng.h"

/* ---- complete writes ----------------------------------------------------*/

/* With `offset` NULL, writes at the file position. */
static enum err write_all(int fd, const uint8_t *bytes, size_t len,
                          const uint64_t *offset, bool (*should_stop)(void))
{
    for (size_t done = 0; done < len;) {
        ssize_t n = offset != NULL ? pwrite(fd, bytes + done, len - done,
                                            (off_t)(*offset + done))
                                   : write(fd, bytes + done, len - done);

        if (n >= 0)
            done += (size_t)n;
        else if (errno != EINTR || (should_stop != NULL && should_stop()))
            return err_from_errno(errno);
    }
    return ERR_OK;
}

enum err io_write(int fd, const void *bytes, size_t len)
{
    return write_all(fd, bytes, len, NULL, NULL);
}

enum err io_write_until(int fd, const void *bytes, size_t len,
                        bool (*should_stop)(void))
{
    return write_all(fd, bytes, len, NULL, should_stop);
}

enum err io_write_at(int fd, const void *bytes, size_t len, uint64_t offset)
{
    return write_all(fd, bytes, len, &offset, NULL);
}

/* ---- atomic files -------------------------------------------------------*/

static enum err err_of_call(int rc)
{
    return rc == 0 ? ERR_OK : err_from_errno(errno);
}

static int rename_exclusive(const char *from, const char *to)
{
    if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0)
        return 0;
    /* NFS and some other file systems lack RENAME_NOREPLACE but have links. */
    if ((errno != EINVAL && errno != ENOSYS) || link(from, to) != 0)
        return -1;
    unlink(from);
    return 0;
}

const struct dirent *io_read_folder(DIR *folder, enum err *e)
{
    const struct dirent *entry;

    if (*e != ERR_OK)
        return NULL;
    errno = 0;
    entry = readdir(folder);
    if (entry == NULL && errno != 0)
        *e = err_from_errno(errno);
    return entry;
}

enum err io_open_temp(int at, const char *path, int *fd)
{
    char name[PATH_MAX + 32];

    *fd = openat(at, path, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (*fd < 0 && errno == EOPNOTSUPP) {
        snprintf(name, sizeof name, "%s/firn-%016" PRIx64, path, rng_u64());
        *fd = openat(at, name, O_CREAT | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
        if (*fd >= 0)
            (void)unlinkat(at, name, 0);
    }
    return *fd >= 0 ? ERR_OK : err_from_errno(errno);
}

enum err io_sync_folder(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    enum err e;

    if (fd < 0)
        return err_from_errno(errno);
    e = err_of_call(fsync(fd));
    close(fd);
    return e;
}

static enum err sync_parent(const char *path)
{
    const char *slash = strrchr(path, '/');
    char dir[PATH_MAX] = ".";

    if (slash != NULL)
        snprintf(dir, sizeof dir, "%.*s", (int)(slash - path + 1), path);
    return io_sync_folder(dir);
}

enum err io_save(const char *path, enum io_save_mode mode, io_fill_fn *fill,
                 void *arg)
{
    char temp[PATH_MAX + 16]; /* open() refuses a name that was cut here */
    bool is_durable = mode != IO_EXPORT;
    int fd, errnum;
    enum err e;

    if (mode == IO_REPLACE)
        snprintf(temp, sizeof temp, "%s.new", path);
    else
        snprintf(temp, sizeof temp, "%s.%08" PRIx64 ".part", path,
                 rng_u64() >> 32);
    fd = open(temp,
              O_WRONLY | O_CREAT | O_CLOEXEC |
                  (mode == IO_REPLACE ? O_TRUNC : O_EXCL),
              mode == IO_EXPORT ? 0666 : 0600);
    if (fd < 0)
        return err_from_errno(errno);
    e = fill(fd, arg);
    if (e == ERR_OK && is_durable)
        e = err_of_call(fsync(fd));
    if (close(fd) != 0 && e == ERR_OK)
        e = err_from_errno(errno);
    if (e == ERR_OK)
        e = err_of_call(mode == IO_CREATE ? rename_exclusive(temp, path)
                                          : rename(temp, path));
    if (e == ERR_OK)
        return is_durable ? sync_parent(path) : ERR_OK;
    errnum = errno;
    unlink(temp);
    errno = errnum;
    return e;
}

static enum err write_slice(int fd, void *arg)
{
    const struct slice *s = arg;

    return io_write(fd, s->ptr, s->len);
}

enum err io_save_bytes(const char *path, enum io_save_mode mode,
                       const void *bytes, size_t len)
{
    return io_save(path, mode, write_slice, &(struct slice){bytes, len});
}
