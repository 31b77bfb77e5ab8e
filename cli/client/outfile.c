#include "cli/client/outfile.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/holes.h"
#include "base/io.h"
#include "base/text.h"
#include "cli/client/device.h"
#include "cli/util/output.h"

/* ---- the target ---- */

/* A file is written in three steps:
 *
 *   1. find_target() follows symbolic links.
 *   2. open_temp() creates a file beside the target, with the target's mode
 *      and owner. If the target cannot be replaced, the file is anonymous.
 *   3. outfile_commit() renames the file or copies it into the target. */
#define MAX_LINKS 40 /* the kernel's limit */
#define PIECE_SIZE ((size_t)256 * 1024)
#define ACCESS_LIST "system.posix_acl_access"
#define ACCESS_LIST_MAX 4096

static enum err fail_output(struct errmsg *em, const char *doing,
                            const char *name)
{
    int errnum = errno;

    if (errnum == EINTR) {
        err_set(em, "interrupted");
        return ERR_CANCELLED;
    }
    err_set(em, "%s %s: %s", doing, name, strerror(errnum));
    return errnum == EPIPE ? ERR_CLOSED : err_from_errno(errnum);
}

static void clear_outfile(struct outfile *f)
{
    free(f->name);
    free(f->temp);
    *f = (struct outfile){.fd = -1, .old_fd = -1};
}

/* Returns "dir/name" for the link "dir/link" that points to "name". Frees
 * `link`. */
static char *follow_link(char *link, const char *to)
{
    const char *slash = strrchr(link, '/');
    int dir_len = *to == '/' || slash == NULL ? 0 : (int)(slash - link) + 1;
    char *out = NULL;

    if (asprintf(&out, "%.*s%s", dir_len, link, to) < 0)
        out = NULL;
    free(link);
    return out;
}

/* Follow all symbolic links; the result need not exist. Returns NULL if out of
 * memory. */
static char *find_target(const char *path)
{
    char to[PATH_MAX], *name = strdup(path);

    for (int i = 0; i < MAX_LINKS && name != NULL; i++) {
        ssize_t len = readlink(name, to, sizeof to - 1);

        if (len < 0)
            break;
        to[len] = '\0';
        name = follow_link(name, to);
    }
    return name;
}

/* Returns whether standard output goes to this file. Replacing it would lose
 * the output of other writers. */
static bool is_stdout(const struct stat *st)
{
    struct stat out;

    return fstat(STDOUT_FILENO, &out) == 0 && out.st_dev == st->st_dev &&
           out.st_ino == st->st_ino;
}

/* ---- the temporary file ---- */

/* "dir/.name.XXXXXX.part" for "dir/name". */
static char *temp_name(const char *name)
{
    const char *base = path_last_part(name);
    char *out;

    /* The name is truncated to leave space for the prefix and suffix. */
    if (asprintf(&out, "%.*s.%.200s.XXXXXX.part", (int)(base - name), name,
                 base) < 0)
        return NULL;
    return out;
}

#define TEMP_RANDOM 6 /* the length of "XXXXXX" */
#define TEMP_END ".part"

/* Returns whether mkostemps() can make `name` from `pattern`. */
static bool is_temp_name(const char *name, const char *pattern)
{
    size_t len = strlen(pattern), end = len - strlen(TEMP_END);

    return strlen(name) == len &&
           strncmp(name, pattern, end - TEMP_RANDOM) == 0 &&
           strcmp(name + end, TEMP_END) == 0;
}

static void remove_if_unlocked(int dir, const char *name)
{
    struct stat st;
    int fd;

    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
        !S_ISREG(st.st_mode) || st.st_uid != geteuid())
        return;
    fd = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return;
    if (flock(fd, LOCK_SH | LOCK_NB) == 0)
        unlinkat(dir, name, 0);
    close(fd);
}

/* Delete the temporary files that killed commands have left for the same target. */
static void remove_leftovers(const char *pattern)
{
    const char *base = path_last_part(pattern);
    char path[PATH_MAX];
    const struct dirent *entry;
    DIR *dir;

    snprintf(path, sizeof path, "%.*s.", (int)(base - pattern), pattern);
    dir = opendir(path);
    if (dir == NULL)
        return;
    while ((entry = readdir(dir)) != NULL) {
        if (is_temp_name(entry->d_name, base))
            remove_if_unlocked(dirfd(dir), entry->d_name);
    }
    closedir(dir);
}

/* The lock marks the file as in use. Another command can delete the file before it is locked. */
static int create_locked(char *pattern)
{
    char *random = pattern + strlen(pattern) - strlen(TEMP_END) - TEMP_RANDOM;

    for (;;) {
        int fd = mkostemps(pattern, (int)strlen(TEMP_END), O_CLOEXEC);
        struct stat st;

        if (fd < 0 || flock(fd, LOCK_EX) != 0 || stat(pattern, &st) == 0 ||
            errno != ENOENT)
            return fd;
        close(fd);
        memset(random, 'X', TEMP_RANDOM);
    }
}

static enum err open_temp(struct outfile *f, struct errmsg *em)
{
    f->temp = temp_name(f->name);
    if (f->temp == NULL)
        return ERR_NOMEM;
    remove_leftovers(f->temp);
    f->fd = create_locked(f->temp);
    if (f->fd < 0) {
        enum err e = fail_output(em, "write", f->name);

        free(f->temp);
        f->temp = NULL;
        return e;
    }
    return ERR_OK;
}

unsigned outfile_apply_umask(unsigned mode)
{
    mode_t mask = umask(0);

    umask(mask);
    return mode & ~mask;
}

static enum err open_new(struct outfile *f, unsigned mode, struct errmsg *em)
{
    enum err e = open_temp(f, em);

    /* A failure leaves the 0600 of mkostemps(), which is safe. */
    if (e == ERR_OK)
        (void)!fchmod(f->fd, outfile_apply_umask(mode));
    return e;
}

/* The group bits of the mode hold the ACL's mask, so without the ACL the entire
 * group would get those rights. */
static bool copy_access_list(const char *from, int to)
{
    char list[ACCESS_LIST_MAX];
    ssize_t len = getxattr(from, ACCESS_LIST, list, sizeof list);

    if (len < 0)
        return errno == ENODATA || errno == ENOTSUP;
    return fsetxattr(to, ACCESS_LIST, list, (size_t)len, 0) == 0;
}

/* Copy the mode, owner and ACL of the old file. Returns false on failure. */
static bool copy_rights(const char *from, const struct stat *old, int to)
{
    struct stat st;

    if (fstat(to, &st) != 0)
        return false;
    if ((st.st_uid != old->st_uid || st.st_gid != old->st_gid) &&
        fchown(to, old->st_uid, old->st_gid) != 0)
        return false;
    return fchmod(to, old->st_mode & 0777) == 0 && copy_access_list(from, to);
}

/* Prepare to overwrite the old file in place. The download goes to an anonymous
 * file, in the same directory if possible. */
static enum err keep_old(struct outfile *f, struct errmsg *em)
{
    const char *dir = getenv("TMPDIR");

    f->old_fd = open(f->name, O_WRONLY | O_CLOEXEC);
    if (f->old_fd < 0)
        return fail_output(em, "write", f->name);
    if (f->temp != NULL) {
        unlink(f->temp);
        free(f->temp);
        f->temp = NULL;
        return ERR_OK;
    }
    dir = dir != NULL && *dir != '\0' ? dir : "/tmp";
    if (io_open_temp(AT_FDCWD, dir, &f->fd) != ERR_OK)
        return fail_output(em, "write in", dir);
    return ERR_OK;
}

static enum err open_over(struct outfile *f, const struct stat *old,
                          struct errmsg *em)
{
    enum err e = open_temp(f, em);

    if (e != ERR_OK && e != ERR_ACCESS)
        return e;
    err_set(em, "%s", "");
    if (e == ERR_OK && old->st_nlink == 1 && copy_rights(f->name, old, f->fd))
        return ERR_OK;
    return keep_old(f, em);
}

static enum err open_direct(struct outfile *f, const char *path,
                            struct errmsg *em)
{
    f->fd = open(path, O_WRONLY | O_CLOEXEC);
    return f->fd < 0 ? fail_output(em, "write", path) : ERR_OK;
}

/* The name is that of a mistyped or inactive volume. */
static enum err refuse_in_dev(const char *path, struct errmsg *em)
{
    err_set(em,
            "there is no device %s, and firn writes no regular file in /dev",
            path);
    return ERR_IO;
}

enum err outfile_open(struct outfile *f, const char *path, struct errmsg *em)
{
    return outfile_open_with_mode(f, path, OUTFILE_MODE, em);
}

enum err outfile_open_with_mode(struct outfile *f, const char *path,
                                unsigned mode, struct errmsg *em)
{
    struct stat st;
    bool exists = strcmp(path, "-") != 0 && stat(path, &st) == 0;
    enum err e;

    *f = (struct outfile){.fd = -1, .old_fd = -1};
    if (strcmp(path, "-") == 0 || (exists && is_stdout(&st))) {
        f->fd = STDOUT_FILENO;
        return ERR_OK;
    }
    if (!exists && errno != ENOENT)
        return fail_output(em, "write", path);
    if (exists && S_ISDIR(st.st_mode)) {
        err_set(em, "write %s: this is a directory; give the name of a file",
                path);
        return ERR_IO;
    }
    if (exists && S_ISBLK(st.st_mode))
        return device_claim(path, &f->fd, em);
    if (exists && !S_ISREG(st.st_mode))
        return open_direct(f, path, em);
    f->name = find_target(path);
    if (f->name == NULL)
        e = ERR_NOMEM;
    else if (device_is_in_dev(f->name))
        e = refuse_in_dev(path, em);
    else
        e = exists ? open_over(f, &st, em) : open_new(f, mode, em);
    if (e != ERR_OK)
        outfile_abort(f);
    return e;
}

bool outfile_names_stdout(const char *path)
{
    struct stat st;

    return strcmp(path, "-") == 0 || (stat(path, &st) == 0 && is_stdout(&st));
}

bool outfile_is_stdout(const struct outfile *f)
{
    return f->fd == STDOUT_FILENO;
}

/* ---- writing ---- */

static enum err write_output(int fd, const void *bytes, size_t len,
                             const char *name, struct errmsg *em)
{
    if (io_write_until(fd, bytes, len, interrupt_seen) != ERR_OK)
        return fail_output(em, "write", name);
    return ERR_OK;
}

enum err outfile_write(struct outfile *f, const void *bytes, size_t len,
                       struct errmsg *em)
{
    return write_output(f->fd, bytes, len,
                        f->name != NULL ? f->name : "the output", em);
}

/* ---- committing ---- */

/* Reserve space in the old file for the data of the new one. The old content remains
 * unchanged on failure. */
static enum err reserve_space(const struct outfile *f, uint64_t size,
                              struct errmsg *em)
{
    struct range data = {0};
    struct stat old;
    int errnum = 0;

    if (fstat(f->old_fd, &old) != 0)
        return fail_output(em, "write", f->name);
    while (errnum == 0 && holes_next_data(f->fd, data.end, size, &data))
        if (fallocate(f->old_fd, 0, (off_t)data.begin,
                      (off_t)(data.end - data.begin)) != 0)
            errnum = errno;
    /* Not every file system supports preallocation. The emulation of posix_fallocate() would fail,
     * because it reads from the descriptor. */
    if (errnum == 0 || errnum == EINVAL || errnum == EOPNOTSUPP)
        return ERR_OK;
    (void)!ftruncate(f->old_fd, old.st_size);
    errno = errnum;
    return fail_output(em, "write", f->name);
}

static enum err copy_bytes(const struct outfile *f, struct range data,
                           char *piece, struct errmsg *em)
{
    for (uint64_t at = data.begin; at < data.end;) {
        size_t len = data.end - at < PIECE_SIZE ? data.end - at : PIECE_SIZE;
        ssize_t n = pread(f->fd, piece, len, (off_t)at);

        if (n <= 0)
            return fail_output(em, "read the temporary file for", f->name);
        if (io_write_at(f->old_fd, piece, (size_t)n, at) != ERR_OK)
            return fail_output(em, "write", f->name);
        at += (uint64_t)n;
    }
    return ERR_OK;
}

/* Where the new file has a hole, the old content must become zeros. */
static enum err copy_extents(const struct outfile *f, uint64_t size,
                             struct errmsg *em)
{
    char *piece = malloc(PIECE_SIZE);
    enum err e = piece == NULL ? ERR_NOMEM : ERR_OK;

    if (e == ERR_OK && ftruncate(f->old_fd, (off_t)size) != 0)
        e = fail_output(em, "write", f->name);
    for (uint64_t at = 0; at < size && e == ERR_OK;) {
        struct range data = {size, size};

        (void)holes_next_data(f->fd, at, size, &data);
        if (at < data.begin && holes_clear(f->old_fd, at, data.begin) != ERR_OK)
            e = fail_output(em, "write", f->name);
        else
            e = copy_bytes(f, data, piece, em);
        at = data.end;
    }
    free(piece);
    return e;
}

static enum err copy_into_old(const struct outfile *f, struct errmsg *em)
{
    uint64_t size = (uint64_t)lseek(f->fd, 0, SEEK_END);
    enum err e = reserve_space(f, size, em);

    if (e == ERR_OK)
        e = copy_extents(f, size, em);
    if (e == ERR_OK && fsync(f->old_fd) != 0)
        e = fail_output(em, "write", f->name);
    return e;
}

/* Without the flush, a power failure could leave an empty file under the final
 * name. */
static enum err put_in_place(struct outfile *f, struct errmsg *em)
{
    if (fsync(f->fd) != 0)
        return fail_output(em, "write", f->name);
    if (f->old_fd < 0) {
        if (rename(f->temp, f->name) == 0) {
            free(f->temp);
            f->temp = NULL;
            return ERR_OK;
        }
        /* A mount point cannot be replaced. */
        if (errno != EBUSY && errno != EXDEV)
            return fail_output(em, "write", f->name);
        f->old_fd = open(f->name, O_WRONLY | O_CLOEXEC);
        if (f->old_fd < 0)
            return fail_output(em, "write", f->name);
    }
    return copy_into_old(f, em);
}

/* close() does not report the write errors of a block device. */
static enum err close_direct(int fd, struct errmsg *em)
{
    enum err e = ERR_OK;

    if (device_size(fd) != UINT64_MAX && fsync(fd) != 0)
        e = fail_output(em, "write", "the output");
    if (close(fd) != 0 && e == ERR_OK)
        e = fail_output(em, "write", "the output");
    return e;
}

enum err outfile_commit(struct outfile *f, struct errmsg *em)
{
    enum err e = ERR_OK;

    if (f->name != NULL)
        e = put_in_place(f, em);
    else if (f->fd != STDOUT_FILENO)
        e = close_direct(f->fd, em);
    if (f->name == NULL)
        f->fd = -1;
    outfile_abort(f);
    return e;
}

void outfile_abort(struct outfile *f)
{
    if (f->temp != NULL)
        unlink(f->temp);
    if (f->fd > STDERR_FILENO)
        close(f->fd);
    if (f->old_fd >= 0)
        close(f->old_fd);
    clear_outfile(f);
}

/* ---- a file filled by a request ---- */

enum err sink_open(struct sink *s, struct cli *c, const char *path,
                   struct errmsg *em)
{
    enum err e = outfile_open(&s->out, path, em);

    if (e == ERR_OK)
        http_serve_output(c->http, outfile_is_stdout(&s->out));
    return e;
}

void sink_start(struct sink *s, bool has_bar, const char *label,
                struct errmsg *em)
{
    s->done = 0;
    s->size = HTTP_SIZE_UNKNOWN;
    s->em = em;
    progress_start(&s->bar, has_bar, label, 0, s->size, clock_mono_ms());
}

void sink_size(void *arg, uint64_t size)
{
    struct sink *s = arg;

    s->size = size;
}

enum err sink_write(void *arg, const void *bytes, size_t len)
{
    struct sink *s = arg;

    s->done += len;
    progress_update(&s->bar, s->done, s->size, clock_mono_ms());
    return outfile_write(&s->out, bytes, len, s->em);
}

enum err sink_end(struct sink *s, enum err e, struct errmsg *em)
{
    progress_end(&s->bar);
    if (e == ERR_OK)
        return outfile_commit(&s->out, em);
    outfile_abort(&s->out);
    return e;
}
