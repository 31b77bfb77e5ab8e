#include "store/clone.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "base/device.h"
#include "base/holes.h"

#define PIECE ((size_t)16 * 1024 * 1024)
#define NAME_SIZE (NAME_MAX + 1)

bool clone_is_same(const struct stat *a, const struct stat *b)
{
    if (a->st_dev == b->st_dev && a->st_ino == b->st_ino)
        return true;
    return a->st_size == b->st_size && a->st_mtim.tv_sec == b->st_mtim.tv_sec &&
           a->st_mtim.tv_nsec == b->st_mtim.tv_nsec;
}

/* Some pairs of file systems refuse copy_file_range(). */
static ssize_t copy_piece(int in, int out, off_t at, size_t len)
{
    off_t in_at = at, out_at = at;
    char buf[65536];
    ssize_t n = copy_file_range(in, &in_at, out, &out_at, len, 0);

    if (n >= 0 || (errno != EXDEV && errno != EINVAL && errno != ENOSYS &&
                   errno != EOPNOTSUPP))
        return n;
    n = pread(in, buf, len < sizeof buf ? len : sizeof buf, at);
    return n > 0 ? pwrite(out, buf, (size_t)n, at) : n;
}

static enum err copy_range(struct cloner *c, int in, int out, off_t at,
                           off_t end)
{
    while (at < end) {
        size_t left = (size_t)(end - at);
        ssize_t n = copy_piece(in, out, at, left < PIECE ? left : PIECE);

        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return err_from_errno(errno);
        if (n == 0) /* it was cut short meanwhile */
            return ERR_OK;
        at += n;
        c->copied_bytes += (uint64_t)n;
        if (c->is_stopped(c->arg))
            return ERR_CANCELLED;
    }
    return ERR_OK;
}

static enum err copy_bytes(struct cloner *c, int in, int out, off_t size)
{
    struct range data = {0};
    enum err e = ERR_OK;

    /* XFS preallocates blocks for a file that grows, which would fill its holes. */
    if (ftruncate(out, size) != 0)
        return err_from_errno(errno);
    while (e == ERR_OK && holes_next_data(in, data.end, (uint64_t)size, &data))
        e = copy_range(c, in, out, (off_t)data.begin, (off_t)data.end);
    return e;
}

bool clone_owner(int at, const char *name, const struct stat *like)
{
    return geteuid() != 0 ||
           fchownat(at, name, like->st_uid, like->st_gid,
                    AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW) == 0 ||
           errno == EPERM || errno == EACCES || errno == EINVAL ||
           errno == EOPNOTSUPP;
}

/* ERR_UNSUPPORTED: not `may_copy`, and it cannot be a reflink. */
static enum err fill_copy(struct cloner *c, int in, int out,
                          const struct stat *st, bool may_copy)
{
    struct timespec times[2] = {st->st_atim, st->st_mtim};
    enum err e = ERR_OK;

    if (!c->no_reflinks && ioctl(out, FICLONE, in) != 0)
        c->no_reflinks = true;
    if (c->no_reflinks)
        e = may_copy ? copy_bytes(c, in, out, st->st_size) : ERR_UNSUPPORTED;
    if (e != ERR_OK)
        return e;
    if (!clone_owner(out, "", c->owner) || fchmod(out, 0600) != 0 ||
        futimens(out, times) != 0)
        return err_from_errno(errno);
    return ERR_OK;
}

static enum err copy_file(struct cloner *c, int from, int to, const char *name,
                          bool may_copy)
{
    struct stat st;
    char temp[NAME_SIZE];
    int in = openat(from, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW), out;
    enum err e;

    if (in < 0)
        return err_from_errno(errno);
    snprintf(temp, sizeof temp, "%s" CLONE_TEMP_SUFFIX, name);
    (void)unlinkat(to, temp, 0); /* of a copy that was broken off */
    out = openat(to, temp, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (out < 0) {
        e = err_from_errno(errno);
        close(in);
        return e;
    }
    /* The node may replace the file at any time, so only the descriptor has the right size. */
    e = fstat(in, &st) == 0 ? fill_copy(c, in, out, &st, may_copy)
                            : err_from_errno(errno);
    if (e == ERR_OK && c->on_copied != NULL)
        e = c->on_copied(c->arg, out);
    close(in);
    if (close(out) != 0 && e == ERR_OK)
        e = err_from_errno(errno);
    if (e == ERR_OK && renameat(to, temp, to, name) != 0)
        e = err_from_errno(errno);
    if (e != ERR_OK)
        (void)unlinkat(to, temp, 0);
    return e;
}

static enum err link_file(int from, int to, const char *name)
{
    char temp[NAME_SIZE];

    if (linkat(from, name, to, name, 0) == 0)
        return ERR_OK;
    if (errno != EEXIST)
        return err_from_errno(errno);
    /* An existing file stays until it is replaced. */
    snprintf(temp, sizeof temp, "%s" CLONE_TEMP_SUFFIX, name);
    (void)unlinkat(to, temp, 0);
    if (linkat(from, name, to, temp, 0) != 0 ||
        renameat(to, temp, to, name) != 0)
        return err_from_errno(errno);
    return ERR_OK;
}

static int64_t to_ns(struct timespec t)
{
    return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

void clone_find_unfinished(struct cloner *c, int to)
{
    struct timespec now;
    struct stat db;

    clock_gettime(CLOCK_REALTIME, &now);
    c->started_ns = to_ns(now);
    c->finished_ns =
        fstatat(to, "firn.db", &db, 0) == 0 ? to_ns(db.st_ctim) : 0;
}

bool clone_is_unfinished(const struct cloner *c, const struct stat *copy)
{
    return copy->st_nlink == 1 && to_ns(copy->st_ctim) > c->finished_ns &&
           to_ns(copy->st_ctim) <= c->started_ns;
}

/* After a failed flush or a power cut, a copy can have the right size and time without its data. */
static bool is_copy_stored(const struct cloner *c, int from, int to,
                           const char *name, const struct stat *copy)
{
    bool is_stored;
    int fd;

    if (!clone_is_unfinished(c, copy))
        return true;
    fd = openat(from, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return false;
    is_stored = device_matches(to, name, fd, 0, (uint64_t)copy->st_size);
    close(fd);
    return is_stored;
}

enum err clone_file(struct cloner *c, int from, int to, const char *name,
                    enum clone_kind kind)
{
    bool may_link = kind == CLONE_IMMUTABLE && !c->no_links;
    struct stat st, there;
    enum err e = ERR_UNSUPPORTED;

    if (strlen(name) + sizeof CLONE_TEMP_SUFFIX > NAME_SIZE)
        return ERR_INVALID;
    if (fstatat(from, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return err_from_errno(errno);
    if (!S_ISREG(st.st_mode))
        return ERR_INVALID;
    if (fstatat(to, name, &there, AT_SYMLINK_NOFOLLOW) == 0 &&
        clone_is_same(&st, &there) && is_copy_stored(c, from, to, name, &there))
        return ERR_OK;
    if (!may_link || !c->no_reflinks)
        e = copy_file(c, from, to, name, !may_link);
    if (e != ERR_UNSUPPORTED)
        return e;
    e = link_file(from, to, name);
    if (e == ERR_OK || e == ERR_NOT_FOUND)
        return e;
    c->no_links = true;
    return copy_file(c, from, to, name, true);
}
