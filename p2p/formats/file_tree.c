/* Each path is opened one folder at a time without following links
 * (open_folder), so no name or link can lead outside the target. A file is
 * written under a temporary name, its "part" (open_part). A lock protects the
 * part from other processes, and the part is renamed when it is complete. A new
 * top-level folder also has a temporary name (next_top) until all its content
 * is written. A new file whose content is in memory needs no part: it has no name
 * until it is complete (write_unnamed).
 *
 * A part that an interrupted process left behind is unlocked and is removed. A
 * temporary folder is kept and completed. */
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/holes.h"
#include "formats/file_tree.h"

#define PART_END ".firn-part"
#define PART_END_LEN 10
#define ACL_NAME "system.posix_acl_access"
#define ACL_MAX 4096

enum { TRIES = 100 };         /* retries when processes race for one file */
enum { FLUSH_EACH_MAX = 32 }; /* files; each costs two flushes */

/* Reasons for skipping an entry that come from the target, not from the
 * manifest. */
static const char IN_THE_WAY[] =
    "a parent folder in the path is a file or a link";
static const char DIFFERENT[] = "it already exists with different content";
static const char IS_FOLDER[] = "a folder already has that name";
static const char BAD_NAME[] = "the file system does not allow the name";
static const char SAME_NAME[] = "another file already has that name; the file "
                                "system may be case-insensitive";

static enum err fail_errno(struct errmsg *em, const struct slice *path)
{
    int errnum = errno;

    err_set(em, "%s: %s", manifest_show(*path).text, strerror(errnum));
    return err_from_errno(errnum);
}

static enum err fail_target(const struct tree_writer *w, struct errmsg *em)
{
    const char *target = w->config.target;
    struct slice path = slice_of_string(target);

    return fail_errno(em, &path);
}

/* Set only the read, write and execute bits; a folder keeps its other bits. A
 * failure is ignored, because some file systems do not support modes. */
static void change_mode(int fd, const struct stat *st, unsigned mode)
{
    mode = (mode & 0777) | (S_ISDIR(st->st_mode) ? st->st_mode & 07000 : 0);
    if ((st->st_mode & 07777) != mode)
        (void)!fchmod(fd, mode);
}

static void set_mode(int fd, unsigned mode)
{
    struct stat st;

    if (fstat(fd, &st) == 0)
        change_mode(fd, &st, mode);
}

/* Set the time of `name` in the folder `fd`, or of `fd` itself if `name` is NULL. A
 * refusal is ignored, as with modes. */
static void set_time(int fd, const char *name, int flags,
                     const struct manifest_time *mtime)
{
    const struct timespec times[] = {{.tv_nsec = UTIME_OMIT},
                                     {(time_t)mtime->s, (long)mtime->ns}};

    if (!mtime->is_known)
        return;
    if (name == NULL)
        (void)!futimens(fd, times);
    else
        (void)!utimensat(fd, name, times, flags);
}

void tree_set_time(const char *path, const struct manifest_time *mtime)
{
    struct stat st;

    if (stat(path, &st) == 0 && S_ISREG(st.st_mode))
        set_time(AT_FDCWD, path, 0, mtime);
}

uint64_t tree_free_bytes(int fd)
{
    struct statvfs fs;

    if (fstatvfs(fd, &fs) != 0 || fs.f_blocks == 0)
        return UINT64_MAX;
    return (uint64_t)(geteuid() == 0 ? fs.f_bfree : fs.f_bavail) * fs.f_frsize;
}

/* ---- entries --------------------------------------------------------------*/

static bool has_size(const struct manifest_entry *entry)
{
    return entry->kind == MANIFEST_FILE && entry->size != TREE_SIZE_UNKNOWN;
}

static void set_state(struct tree_writer *w, size_t i, enum tree_state state)
{
    const struct manifest_entry *entry = &w->config.entries[i];

    pthread_mutex_lock(&w->lock);
    if (w->states[i] == TREE_WANTED && has_size(entry))
        w->wanted -= entry->size;
    if (entry->kind != MANIFEST_FOLDER)
        w->count[w->states[i]]--;
    if (entry->kind != MANIFEST_FOLDER || state == TREE_LEFT_OUT)
        w->count[state]++;
    w->states[i] = state;
    pthread_mutex_unlock(&w->lock);
}

static void leave_out(struct tree_writer *w, size_t i, const char *why)
{
    const struct slice *path = &w->config.entries[i].path;
    char *text = strndup((const char *)path->ptr, path->len);

    set_state(w, i, TREE_LEFT_OUT);
    pthread_mutex_lock(&w->lock);
    w->different += why == DIFFERENT && !w->config.force;
    pthread_mutex_unlock(&w->lock);
    w->config.note(w->config.arg, text != NULL ? text : "", why);
    free(text);
}

static bool sets_modes(const struct tree_writer *w)
{
    return w->config.force && !w->config.keeps_modes;
}

static bool needs_mode(const struct tree_writer *w, size_t i,
                       const struct stat *st)
{
    return sets_modes(w) &&
           (st->st_mode & (S_ISDIR(st->st_mode) ? 0777 : 07777)) !=
               (w->config.entries[i].mode & ~w->config.mode_mask & 0777);
}

static bool needs_time(const struct tree_writer *w, size_t i,
                       const struct stat *st)
{
    const struct manifest_time *mtime = &w->config.entries[i].mtime;

    return mtime->is_known &&
           (st->st_mtim.tv_sec != mtime->s || st->st_mtim.tv_nsec != mtime->ns);
}

static bool is_absent(const struct tree_writer *w, size_t i)
{
    return w->root < 0 || (w->config.absent != NULL && w->config.absent[i]);
}

static void count_update(struct tree_writer *w, size_t i)
{
    w->changes[i] = TREE_NEW_METADATA;
    if (w->config.entries[i].kind == MANIFEST_FOLDER)
        w->updated_folders++;
    else
        w->updated_files++;
}

/* Does the target still exist, and may this process write to it? */
static bool is_root_usable(const struct tree_writer *w)
{
    struct stat st;

    return fstat(w->root, &st) == 0 && st.st_nlink > 0 &&
           faccessat(w->root, ".", W_OK, AT_EACCESS) == 0;
}

/* Handle errno after a failed call: skip the entry if the error concerns only
 * that entry, otherwise fail. */
static enum err judge_errno(struct tree_writer *w, size_t i, struct errmsg *em)
{
    int errnum = errno;

    switch (errnum) {
    case ENOTDIR:
    case ELOOP:
        leave_out(w, i, IN_THE_WAY);
        return ERR_OK;
    case EISDIR:
        leave_out(w, i, IS_FOLDER);
        return ERR_OK;
    case EEXIST: /* the name was free at the start: "a" beside "A" on exFAT */
        leave_out(w, i, SAME_NAME);
        return ERR_OK;
    case ENAMETOOLONG:
    case EILSEQ:
    case EINVAL:
        leave_out(w, i, BAD_NAME);
        return ERR_OK;
    case ENOENT: /* how FUSE and SMB drivers report a forbidden character */
    case EACCES:
    case EPERM:
        if (!is_root_usable(w))
            break;
        leave_out(w, i, errnum == ENOENT ? BAD_NAME : "permission denied");
        return ERR_OK;
    default:
        break;
    }
    errno = errnum;
    return fail_errno(em, &w->config.entries[i].path);
}

/* ---- folders --------------------------------------------------------------*/

/* ".NAME.firn-part". A long name is truncated at a character boundary. */
static void name_part(const char *name, char out[static MANIFEST_PART_MAX + 1])
{
    size_t max = MANIFEST_PART_MAX - PART_END_LEN - 1, len = strlen(name);

    if (len > max)
        for (len = max; len > 1 && (name[len] & 0xc0) == 0x80;)
            len--;
    snprintf(out, MANIFEST_PART_MAX + 1, ".%.*s%s", (int)len, name, PART_END);
}

/* Copy the path component that begins at `*at`, and advance `*at` past it. */
static void next_part(const struct slice *path, size_t *at,
                      char out[static MANIFEST_PART_MAX + 1])
{
    size_t len = 0;

    for (; *at < path->len && path->ptr[*at] != '/'; ++*at)
        out[len++] = (char)path->ptr[*at];
    out[len] = '\0';
    ++*at;
}

/* True if the name exists, even as a dangling link. */
static bool name_exists(int folder, const char *name)
{
    return faccessat(folder, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

/* Get the current name of the first folder of a path, which is its temporary
 * name while the folder is incomplete. A folder with a long name gets no
 * temporary name, because truncated names could collide. */
static void next_top(int root, const struct slice *path, size_t *at,
                     char out[static MANIFEST_PART_MAX + 1])
{
    char name[MANIFEST_PART_MAX + 1];

    next_part(path, at, name);
    if (strlen(name) + PART_END_LEN + 1 > MANIFEST_PART_MAX ||
        name_exists(root, name))
        memcpy(out, name, sizeof name);
    else
        name_part(name, out);
}

static int open_below(int folder, const char *name)
{
    return openat(folder, name,
                  O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

int tree_open_top(int root, const struct slice *top)
{
    char name[MANIFEST_PART_MAX + 1];

    next_top(root, top, &(size_t){0}, name);
    return open_below(root, name);
}

/* Create the folder with the default mode regardless of the umask; the manifest
 * lists any other mode. */
static int make_below(const struct tree_writer *w, int folder, const char *name)
{
    bool is_new = mkdirat(folder, name, 0700) == 0;
    int fd = is_new || errno == EEXIST ? open_below(folder, name) : -1;

    if (fd >= 0 && is_new)
        set_mode(fd, MANIFEST_FOLDER_MODE & ~w->config.mode_mask);
    return fd;
}

/* Open the folder `path` below the target; an empty path is the target. -1 and
 * errno on failure. */
static int open_folder(const struct tree_writer *w, const struct slice *path,
                       bool make)
{
    int fd = openat(w->root, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    for (size_t at = 0; fd >= 0 && at < path->len;) {
        char name[MANIFEST_PART_MAX + 1];
        int next, errnum;

        if (at == 0)
            next_top(w->root, path, &at, name);
        else
            next_part(path, &at, name);
        next = open_below(fd, name);
        if (next < 0 && errno == ENOENT && make)
            next = make_below(w, fd, name);
        errnum = errno;
        close(fd);
        errno = errnum;
        fd = next;
    }
    return fd;
}

void tree_cursor_clear(struct tree_cursor *cursor)
{
    if (cursor->is_set && cursor->fd >= 0)
        close(cursor->fd);
    cursor->is_set = false;
}

/* Open the folder that holds the entry; `name` becomes the entry's last part. The
 * cursor owns the descriptor. -1 and errno on failure. */
static int open_parent(const struct tree_writer *w, struct tree_cursor *cursor,
                       const struct slice *path, bool make,
                       char name[static MANIFEST_PART_MAX + 1])
{
    const uint8_t *slash = memrchr(path->ptr, '/', path->len);
    size_t at = slash != NULL ? (size_t)(slash - path->ptr) + 1 : 0;
    struct slice parent = {path->ptr, at > 0 ? at - 1 : 0};

    next_part(path, &at, name);
    if (!cursor->is_set || cursor->path.len != parent.len ||
        memcmp(cursor->path.ptr, parent.ptr, parent.len) != 0) {
        tree_cursor_clear(cursor);
        cursor->fd = open_folder(w, &parent, make);
        cursor->errnum = errno;
        cursor->path = parent;
        cursor->is_set = true;
    }
    errno = cursor->errnum;
    return cursor->fd;
}

static bool needs_folder_update(const struct tree_writer *w, size_t i, int fd)
{
    unsigned mode = w->config.entries[i].mode & ~w->config.mode_mask;
    bool was_pruned = w->config.absent != NULL && !w->config.is_dry_run;
    struct stat st;

    if (fstat(fd, &st) != 0)
        return false;
    /* To delete entries, the caller has made a read-only folder writable. */
    if (was_pruned && (st.st_mode & 0777) == (mode | 0700))
        return needs_time(w, i, &st);
    return needs_mode(w, i, &st) || needs_time(w, i, &st);
}

/* Must run before any folder is created, because creating an entry also creates
 * its parents. A folder below a temporary folder counts as new, since an
 * interrupted run left it behind. */
static enum err find_folder(struct tree_writer *w, size_t i, struct errmsg *em)
{
    const struct slice *path = &w->config.entries[i].path;
    char top[MANIFEST_PART_MAX + 1];
    bool is_new = true;
    int fd = -1;

    next_part(path, &(size_t){0}, top);
    if (!is_absent(w, i) && name_exists(w->root, top)) {
        fd = open_folder(w, path, false);
        if (fd < 0 && errno != ENOENT && w->config.is_dry_run)
            return judge_errno(w, i, em);
        is_new = fd < 0 && errno == ENOENT;
    }
    w->replaces[i] = w->config.force || fd < 0;
    if (is_new) {
        w->changes[i] = TREE_NEW_FOLDER;
        w->new_folders++;
    }
    if (fd < 0)
        return ERR_OK;
    if (needs_folder_update(w, i, fd))
        count_update(w, i);
    close(fd);
    return ERR_OK;
}

/* Create the folder unless it exists. */
static enum err put_folder(struct tree_writer *w, size_t i, unsigned mode,
                           struct errmsg *em)
{
    int fd = open_folder(w, &w->config.entries[i].path, true);

    if (fd < 0)
        return judge_errno(w, i, em);
    if (w->replaces[i])
        set_mode(fd, mode & ~w->config.mode_mask);
    set_time(fd, NULL, 0, &w->config.entries[i].mtime);
    close(fd);
    return ERR_OK;
}

/* The owner may write into it until tree_writer_finish(). */
static enum err make_folder(struct tree_writer *w, size_t i, struct errmsg *em)
{
    return put_folder(w, i, w->config.entries[i].mode | 0700, em);
}

/* ---- existing files -----------------------------------------------------*/

static bool recall_file(const struct tree_writer *w, size_t i, int parent,
                        const char *name)
{
    struct stat st;

    return w->config.recall != NULL &&
           fstatat(parent, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
           S_ISREG(st.st_mode) && !needs_mode(w, i, &st) &&
           !needs_time(w, i, &st) && w->config.recall(w->config.arg, i, &st);
}

/* Returns whether the file has changed; a file system may refuse or round the values. */
static bool update_metadata(const struct tree_writer *w, size_t i, int fd,
                            const struct stat *st)
{
    const struct manifest_entry *entry = &w->config.entries[i];
    struct stat now;

    if (needs_mode(w, i, st))
        change_mode(fd, st, entry->mode & ~w->config.mode_mask);
    if (needs_time(w, i, st))
        set_time(fd, NULL, 0, &entry->mtime);
    return fstat(fd, &now) == 0 && (now.st_mode != st->st_mode ||
                                    now.st_mtim.tv_sec != st->st_mtim.tv_sec ||
                                    now.st_mtim.tv_nsec != st->st_mtim.tv_nsec);
}

/* `fd` is the existing file at the entry's path. */
static enum err compare_file(struct tree_writer *w, size_t i, int fd,
                             struct errmsg *em)
{
    const struct manifest_entry *entry = &w->config.entries[i];
    bool is_same = false, needs_update;
    struct stat st;
    enum err e = ERR_OK;

    if (fstat(fd, &st) != 0)
        return fail_errno(em, &entry->path);
    if (S_ISREG(st.st_mode) &&
        (!has_size(entry) || (uint64_t)st.st_size == entry->size))
        e = w->config.compare(w->config.arg, i, fd, &is_same, em);
    if (e != ERR_OK)
        return e;
    needs_update = needs_mode(w, i, &st) || needs_time(w, i, &st);
    /* The other hard links, which may be outside the target, share the mode and time. */
    if (!is_same || (needs_update && st.st_nlink > 1)) {
        w->replaces[i] = is_same || (w->config.force && S_ISREG(st.st_mode));
        if (w->replaces[i])
            w->replaced += (uint64_t)st.st_size;
        else
            leave_out(w, i, S_ISDIR(st.st_mode) ? IS_FOLDER : DIFFERENT);
        return ERR_OK;
    }
    set_state(w, i, TREE_SAME);
    if (needs_update &&
        (w->config.is_dry_run || update_metadata(w, i, fd, &st)))
        count_update(w, i);
    return ERR_OK;
}

static enum err find_file(struct tree_writer *w, struct tree_cursor *cursor,
                          size_t i, struct errmsg *em)
{
    const struct manifest_entry *entry = &w->config.entries[i];
    char name[MANIFEST_PART_MAX + 1];
    int parent = open_parent(w, cursor, &entry->path, false, name), fd;
    enum err e = ERR_OK;

    if (parent < 0)
        return errno == ENOENT ? ERR_OK : judge_errno(w, i, em);
    if (recall_file(w, i, parent, name)) {
        set_state(w, i, TREE_SAME);
        return ERR_OK;
    }
    /* Without O_NONBLOCK a pipe in this place would wait for a writer. */
    fd = openat(parent, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd >= 0) {
        e = compare_file(w, i, fd, em);
        close(fd);
    } else if (errno == ELOOP || errno == EACCES || errno == ENXIO) {
        /* The path is a link, an unreadable file or a socket. */
        w->replaces[i] = w->config.force;
        if (!w->config.force)
            leave_out(w, i, DIFFERENT);
    } else if (errno != ENOENT) {
        e = judge_errno(w, i, em);
    }
    return e;
}

static enum err find_files(struct tree_writer *w, struct errmsg *em)
{
    struct tree_cursor cursor = {0};
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < w->config.len; i++)
        if (tree_writer_wants(w, i) && !is_absent(w, i))
            e = find_file(w, &cursor, i, em);
    tree_cursor_clear(&cursor);
    return e;
}

/* ---- parts ----------------------------------------------------------------*/

bool tree_is_part(const char *name, size_t len)
{
    return len > PART_END_LEN && name[0] == '.' &&
           memcmp(name + len - PART_END_LEN, PART_END, PART_END_LEN) == 0;
}

/* An entry must not have the temporary name of another entry. */
static bool has_part_name(const struct slice *path)
{
    for (size_t at = 0; at < path->len;) {
        char name[MANIFEST_PART_MAX + 1];

        next_part(path, &at, name);
        if (tree_is_part(name, strlen(name)))
            return true;
    }
    return false;
}

/* Does `part` still name the file with the status `st`? */
static bool is_named(int folder, const char *part, const struct stat *st)
{
    struct stat named;

    return fstatat(folder, part, &named, AT_SYMLINK_NOFOLLOW) == 0 &&
           named.st_dev == st->st_dev && named.st_ino == st->st_ino;
}

/* False only when another process has the lock: some file systems have none. */
static bool lock_file(int fd)
{
    int rc = flock(fd, LOCK_EX | LOCK_NB);

    /* NFS grants only a shared lock on a file that is open for reading. */
    if (rc != 0 && errno == EBADF)
        rc = flock(fd, LOCK_SH | LOCK_NB);
    return rc == 0 || errno != EWOULDBLOCK;
}

bool tree_remove_part(int folder, const char *part)
{
    int fd =
        openat(folder, part, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    bool ok = fd < 0 || lock_file(fd);
    struct stat st;

    /* A part that was locked until now may have been renamed in the meantime. */
    if (ok && (fd < 0 || (fstat(fd, &st) == 0 && is_named(folder, part, &st))))
        ok = unlinkat(folder, part, 0) == 0 || errno == ENOENT;
    if (fd >= 0) {
        int errnum = errno;

        close(fd);
        errno = errnum;
    }
    return ok;
}

/* Create and lock a part, and store its status in `st`. Returns -1 and sets errno on failure. EWOULDBLOCK
 * means that another process has the part, or that it exists while other
 * threads are writing (`is_alone` is false). */
static int open_part(int folder, const char *part, bool is_alone,
                     struct stat *st)
{
    for (int i = 0; i < TRIES; i++) {
        int fd =
            openat(folder, part, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

        if (fd < 0 && errno == EEXIST && !is_alone)
            break;
        if (fd < 0 && (errno != EEXIST || !tree_remove_part(folder, part)))
            return -1;
        /* Between the two calls another process may have removed it. */
        if (fd >= 0 && lock_file(fd) && fstat(fd, st) == 0 &&
            is_named(folder, part, st))
            return fd;
        if (fd >= 0)
            close(fd);
    }
    errno = EWOULDBLOCK;
    return -1;
}

/* Give a part its final name. Without `force`, fail with EEXIST if that name
 * has appeared in the meantime. If the file system cannot do this atomically,
 * check first. */
static int rename_part(int folder, const char *part, const char *name,
                       bool force)
{
    if (force)
        return renameat(folder, part, folder, name);
    if (renameat2(folder, part, folder, name, RENAME_NOREPLACE) == 0)
        return 0;
    if (errno != EINVAL && errno != ENOSYS)
        return -1;
    if (name_exists(folder, name)) {
        errno = EEXIST;
        return -1;
    }
    return renameat(folder, part, folder, name);
}

/* ---- files ----------------------------------------------------------------*/

/* The clock of a file system advances in ticks, so a write soon after ours could leave the time
 * unchanged. A time that is one nanosecond earlier rules that out. */
static struct manifest_time backdate(const struct timespec *t)
{
    return t->tv_nsec > 0
               ? manifest_time_make(t->tv_sec, (uint64_t)t->tv_nsec - 1)
               : manifest_time_make(t->tv_sec - 1, 999999999);
}

/* `filled` is the time that our last write gave the file. */
static void report_written(const struct tree_writer *w, size_t i, int fd,
                           const struct timespec *filled)
{
    struct stat st;

    if (w->config.written != NULL && fstat(fd, &st) == 0 &&
        (st.st_mtim.tv_sec != filled->tv_sec
             ? st.st_mtim.tv_sec < filled->tv_sec
             : st.st_mtim.tv_nsec < filled->tv_nsec))
        w->config.written(w->config.arg, i, &st);
}

static bool copy_acl(int folder, const char *name, int to)
{
    int from =
        openat(folder, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    char acl[ACL_MAX];
    ssize_t len;
    bool ok;

    if (from < 0)
        return false;
    len = fgetxattr(from, ACL_NAME, acl, sizeof acl);
    ok = len >= 0 ? fsetxattr(to, ACL_NAME, acl, (size_t)len, 0) == 0
                  : errno == ENODATA || errno == ENOTSUP;
    /* The new file may have inherited the default ACL of the folder. */
    if (len < 0)
        (void)!fremovexattr(to, ACL_NAME);
    close(from);
    return ok;
}

/* Give the complete part `fd` its mode, and the owner of the file `name` that it replaces. New content
 * never gets set-ID bits. The owner comes last, because only the owner may set the mode. */
static void set_rights(const struct tree_writer *w, size_t i, int folder,
                       const char *name, int fd)
{
    unsigned mode = w->config.entries[i].mode & ~w->config.mode_mask;
    struct stat old;
    bool has_group;

    if (fstatat(folder, name, &old, AT_SYMLINK_NOFOLLOW) != 0 ||
        !S_ISREG(old.st_mode)) {
        set_mode(fd, mode);
        return;
    }
    has_group = fchown(fd, (uid_t)-1, old.st_gid) == 0;
    /* With another group, or without the ACL, the group bits would apply to other users. They
     * are then limited to the rights that everybody had. */
    if (!sets_modes(w)) {
        mode = old.st_mode & 0777;
        if (!has_group || !copy_acl(folder, name, fd))
            mode &= 0707 | (mode & 07) << 3;
    }
    set_mode(fd, mode);
    (void)!fchown(fd, old.st_uid, (gid_t)-1);
}

static enum err fill_part(struct tree_writer *w, size_t i, int fd, void *arg,
                          struct timespec *filled, struct errmsg *em)
{
    const struct manifest_entry *entry = &w->config.entries[i];
    struct manifest_time mtime = entry->mtime;
    enum err e = w->config.fetch(arg, i, fd, em);
    struct stat st;

    if (e != ERR_OK)
        return e;
    if (fstat(fd, &st) != 0)
        return fail_errno(em, &entry->path);
    if (!w->replaces[i])
        change_mode(fd, &st, entry->mode & ~w->config.mode_mask);
    *filled = st.st_mtim;
    if (!mtime.is_known && w->config.written != NULL)
        mtime = backdate(filled);
    set_time(fd, NULL, 0, &mtime);
    if (!has_size(entry) || (uint64_t)st.st_size == entry->size)
        return ERR_OK;
    err_set(em, "%s: received %llu bytes instead of %llu",
            manifest_show(entry->path).text, (unsigned long long)st.st_size,
            (unsigned long long)entry->size);
    return ERR_TRUNCATED;
}

static enum err fail_busy(const char *name, struct errmsg *em)
{
    err_set(em, "%s: another process is writing this file",
            manifest_show(slice_of_string(name)).text);
    return ERR_BUSY;
}

/* `fd` is the file or its folder. EINVAL: the file system cannot flush a folder. */
static enum err flush_entry(const struct tree_writer *w, size_t i, int fd,
                            struct errmsg *em)
{
    return !w->flushes_each || fsync(fd) == 0 || errno == EINVAL
               ? ERR_OK
               : fail_errno(em, &w->config.entries[i].path);
}

static enum err write_file(struct tree_writer *w, size_t i, int folder,
                           const char *name, bool is_alone, void *arg,
                           struct errmsg *em)
{
    char part[MANIFEST_PART_MAX + 1];
    struct timespec filled = {0};
    struct stat st;
    int fd;
    enum err e;

    name_part(name, part);
    fd = open_part(folder, part, is_alone, &st);
    if (fd < 0)
        return errno == EWOULDBLOCK ? fail_busy(name, em)
                                    : judge_errno(w, i, em);
    e = fill_part(w, i, fd, arg, &filled, em);
    if (e == ERR_OK && w->replaces[i])
        set_rights(w, i, folder, name, fd);
    if (e == ERR_OK)
        e = flush_entry(w, i, fd, em);
    if (!is_named(folder, part, &st)) {
        /* On a file system without locks, only this check detects a second
         * writer. */
        e = e == ERR_OK ? fail_busy(name, em) : e;
    } else if (e == ERR_TOO_LARGE) {
        unlinkat(folder, part, 0);
        leave_out(w, i, "the file is too large for the file system");
        err_set(em, "%s", "");
        e = ERR_OK;
    } else if (e != ERR_OK) {
        unlinkat(folder, part, 0);
    } else if (rename_part(folder, part, name, w->replaces[i]) == 0) {
        set_state(w, i, TREE_WRITTEN);
        report_written(w, i, fd, &filled);
        e = flush_entry(w, i, folder, em);
    } else {
        e = judge_errno(w, i, em);
        unlinkat(folder, part, 0);
    }
    close(fd);
    return e;
}

bool tree_writer_wants(const struct tree_writer *w, size_t i)
{
    return w->config.entries[i].kind == MANIFEST_FILE &&
           w->states[i] == TREE_WANTED;
}

enum err tree_writer_fetch_at(struct tree_writer *w, struct tree_cursor *cursor,
                              size_t i, void *arg, struct errmsg *em)
{
    char name[MANIFEST_PART_MAX + 1] = "";
    int folder = open_parent(w, cursor, &w->config.entries[i].path, true, name);
    enum err e;

    if (folder < 0)
        return judge_errno(w, i, em);
    pthread_rwlock_rdlock(&w->turn);
    e = write_file(w, i, folder, name, false, arg, em);
    pthread_rwlock_unlock(&w->turn);
    /* Two entries have the same part if their long names begin alike, or differ only
     * in case on exFAT. So an existing part may belong to another thread, and with FUSE
     * its lock does not show that. */
    if (e == ERR_BUSY) {
        err_set(em, "%s", "");
        pthread_rwlock_wrlock(&w->turn);
        e = write_file(w, i, folder, name, true, arg, em);
        pthread_rwlock_unlock(&w->turn);
    }
    return e;
}

enum err tree_writer_fetch(struct tree_writer *w, size_t i, void *arg,
                           struct errmsg *em)
{
    struct tree_cursor cursor = {0};
    enum err e = tree_writer_fetch_at(w, &cursor, i, arg, em);

    tree_cursor_clear(&cursor);
    return e;
}

/* Before Linux 6.10, AT_EMPTY_PATH needs a capability. */
static bool link_open_file(int fd, int folder, const char *name)
{
    char path[32];

    if (linkat(fd, "", folder, name, AT_EMPTY_PATH) == 0)
        return true;
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    return linkat(AT_FDCWD, path, folder, name, AT_SYMLINK_FOLLOW) == 0;
}

static bool write_unnamed(struct tree_writer *w, struct tree_cursor *cursor,
                          size_t i, void *arg)
{
    const struct manifest_entry *entry = &w->config.entries[i];
    char name[MANIFEST_PART_MAX + 1] = "", part[MANIFEST_PART_MAX + 1];
    int folder = open_parent(w, cursor, &entry->path, true, name);
    int fd = folder < 0 ? -1
                        : openat(folder, ".", O_TMPFILE | O_RDWR | O_CLOEXEC,
                                 entry->mode & ~w->config.mode_mask & 0777);
    struct errmsg ignored = {0};
    struct timespec filled = {0};
    bool is_written = fd >= 0 &&
                      fill_part(w, i, fd, arg, &filled, &ignored) == ERR_OK &&
                      link_open_file(fd, folder, name);

    if (is_written) {
        set_state(w, i, TREE_WRITTEN);
        report_written(w, i, fd, &filled);
    }
    /* An interrupted run may have left a part. */
    if (is_written && w->has_old_top) {
        name_part(name, part);
        (void)tree_remove_part(folder, part);
    }
    if (fd >= 0)
        close(fd);
    return is_written;
}

/* After any failure, the attempt with a part finds and reports the cause. */
enum err tree_writer_put(struct tree_writer *w, struct tree_cursor *cursor,
                         size_t i, void *arg, struct errmsg *em)
{
    if (!w->replaces[i] && !w->flushes_each && !atomic_load(&w->needs_parts)) {
        if (write_unnamed(w, cursor, i, arg))
            return ERR_OK;
        atomic_store(&w->needs_parts, true);
    }
    return tree_writer_fetch_at(w, cursor, i, arg, em);
}

/* One syncfs() is much faster than flushing thousands of files separately. */
enum err tree_writer_flush(const struct tree_writer *w, struct errmsg *em)
{
    return syncfs(w->root) == 0 ? ERR_OK : fail_target(w, em);
}

bool tree_writer_link(struct tree_writer *w, struct tree_cursor *cursor,
                      size_t i, int fd)
{
    char name[MANIFEST_PART_MAX + 1] = "";
    int folder = open_parent(w, cursor, &w->config.entries[i].path, true, name);

    if (folder < 0 || !link_open_file(fd, folder, name))
        return false;
    set_state(w, i, TREE_WRITTEN);
    return true;
}

/* ---- links ----------------------------------------------------------------*/

/* True if the new link `part`, next to `path`, leaves the folder through
 * existing links. Kernels before 5.6 cannot check this, so only the target
 * string is checked there. */
static bool leads_out(const struct tree_writer *w, const struct slice *path,
                      const char *part)
{
    const uint8_t *slash = memrchr(path->ptr, '/', path->len);
    size_t at = 0;
    struct open_how how = {.flags = O_PATH | O_CLOEXEC,
                           .resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS};
    char top[MANIFEST_PART_MAX + 1];
    char full[MANIFEST_PATH_MAX + sizeof top + MANIFEST_PART_MAX + 1];
    long fd;

    if (slash == NULL) {
        snprintf(full, sizeof full, "%s", part);
    } else {
        next_top(w->root, path, &at, top);
        snprintf(full, sizeof full, "%s/%.*s%s", top,
                 (int)(slash + 1 - (path->ptr + at)),
                 (const char *)path->ptr + at, part);
    }
    fd = syscall(SYS_openat2, w->root, full, &how, sizeof how);
    if (fd >= 0)
        close((int)fd);
    return fd < 0 && errno == EXDEV;
}

/* True if a link with this target exists. Sets `*exists` if the name exists at
 * all. */
static bool is_same_link(int folder, const char *name, const char *target,
                         bool *exists)
{
    char there[MANIFEST_PATH_MAX + 1];
    ssize_t len = readlinkat(folder, name, there, sizeof there);

    *exists = len >= 0 || errno != ENOENT;
    return len >= 0 && (size_t)len == strlen(target) &&
           memcmp(there, target, (size_t)len) == 0;
}

static enum err write_link(struct tree_writer *w, size_t i, int folder,
                           const char *name, struct errmsg *em)
{
    const struct manifest_entry *entry = &w->config.entries[i];
    char part[MANIFEST_PART_MAX + 1], target[MANIFEST_PATH_MAX + 1];
    bool exists, is_same, needs_update;
    struct stat st;

    snprintf(target, sizeof target, "%.*s", (int)entry->target.len,
             (const char *)entry->target.ptr);
    is_same = is_same_link(folder, name, target, &exists);
    needs_update = is_same &&
                   fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
                   needs_time(w, i, &st);
    /* A symbolic link can have hard links too. */
    if (is_same && (!needs_update || st.st_nlink == 1)) {
        set_state(w, i, TREE_SAME);
        if (needs_update)
            count_update(w, i);
        if (needs_update && !w->config.is_dry_run)
            set_time(folder, name, AT_SYMLINK_NOFOLLOW, &entry->mtime);
        return ERR_OK;
    }
    if (exists && !is_same && !w->config.force) {
        leave_out(w, i, DIFFERENT);
        return ERR_OK;
    }
    w->replaces[i] = exists;
    if (w->config.is_dry_run)
        return ERR_OK;
    name_part(name, part);
    unlinkat(folder, part, 0);
    if (symlinkat(target, folder, part) != 0) {
        if (errno != EPERM && errno != EOPNOTSUPP && errno != ENOSYS)
            return judge_errno(w, i, em);
        leave_out(w, i, "the file system does not support links");
        return ERR_OK;
    }
    set_time(folder, part, AT_SYMLINK_NOFOLLOW, &entry->mtime);
    if (!w->config.allows_outside_links && leads_out(w, &entry->path, part)) {
        leave_out(w, i, "the link points outside the folder");
    } else if (rename_part(folder, part, name, w->config.force || is_same) ==
               0) {
        set_state(w, i, TREE_WRITTEN);
        w->flushes_each = false; /* a link cannot be flushed separately */
        return ERR_OK;
    } else {
        enum err e = judge_errno(w, i, em);

        unlinkat(folder, part, 0);
        return e;
    }
    unlinkat(folder, part, 0);
    return ERR_OK;
}

static const char *find_link_fault(const struct tree_writer *w,
                                   const struct manifest_entry *entry)
{
    /* Any other fault concerns the place to which the link leads. */
    if (w->config.allows_outside_links && manifest_is_target(&entry->target))
        return NULL;
    return manifest_link_fault(entry);
}

static enum err make_link(struct tree_writer *w, size_t i, struct errmsg *em)
{
    const struct manifest_entry *entry = &w->config.entries[i];
    const char *fault = find_link_fault(w, entry);
    char name[MANIFEST_PART_MAX + 1] = "";
    struct tree_cursor cursor = {0};
    int folder;
    enum err e;

    if (fault != NULL) {
        leave_out(w, i, fault);
        return ERR_OK;
    }
    if (w->config.is_dry_run && is_absent(w, i))
        return ERR_OK;
    folder = open_parent(w, &cursor, &entry->path, !w->config.is_dry_run, name);
    if (folder < 0)
        return w->config.is_dry_run && errno == ENOENT ? ERR_OK
                                                       : judge_errno(w, i, em);
    e = write_link(w, i, folder, name, em);
    tree_cursor_clear(&cursor);
    return e;
}

/* ---- the manifest -------------------------------------------------------*/

static enum err open_target(struct tree_writer *w, struct errmsg *em)
{
    if (w->config.is_dry_run && access(w->config.target, F_OK) != 0 &&
        errno == ENOENT)
        return ERR_OK;
    if (!w->config.is_dry_run && mkdir(w->config.target, 0777) != 0 &&
        errno != EEXIST)
        return fail_target(w, em);
    w->root = open(w->config.target, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return w->root >= 0 ? ERR_OK : fail_target(w, em);
}

/* All entries begin as wanted; the faulty ones are left out. */
static enum err check_entries(struct tree_writer *w)
{
    struct manifest_entry *entries = w->config.entries;
    enum err e = manifest_check(entries, w->config.len);

    for (size_t i = 0; e == ERR_OK && i < w->config.len; i++) {
        w->count[TREE_WANTED] += entries[i].kind != MANIFEST_FOLDER;
        w->wanted += has_size(&entries[i]) ? entries[i].size : 0;
    }
    for (size_t i = 0; e == ERR_OK && i < w->config.len; i++) {
        if (entries[i].fault == NULL && has_part_name(&entries[i].path))
            entries[i].fault = "the name is reserved for incomplete downloads";
        if (w->config.excluded != NULL && w->config.excluded[i])
            set_state(w, i, TREE_EXCLUDED);
        else if (entries[i].fault != NULL)
            leave_out(w, i, entries[i].fault);
    }
    return e;
}

/* Does any file go into a folder that exists, which may be the target itself? */
static bool has_old_top(const struct tree_writer *w)
{
    struct slice last = {0};

    for (size_t i = 0; i < w->config.len; i++) {
        const struct slice *path = &w->config.entries[i].path;
        char name[MANIFEST_PART_MAX + 1];

        if (!tree_writer_wants(w, i) || slice_equal(manifest_top(path), last))
            continue;
        last = manifest_top(path);
        next_top(w->root, path, &(size_t){0}, name);
        if (last.len == path->len || name_exists(w->root, name))
            return true;
    }
    return false;
}

typedef enum err entry_fn(struct tree_writer *w, size_t i, struct errmsg *em);

/* Call `fn` for the entries of a kind that are not left out. */
static enum err for_each(struct tree_writer *w, enum manifest_kind kind,
                         entry_fn *fn, struct errmsg *em)
{
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < w->config.len; i++)
        if (w->config.entries[i].kind == kind && w->states[i] == TREE_WANTED)
            e = fn(w, i, em);
    return e;
}

/* Are a few files in existing folders all that remains to be changed, apart from new links?
 * tree_writer_finish() sets times, and the modes of folders that restrict their owner. */
static bool can_flush_each(const struct tree_writer *w)
{
    struct tree_cursor cursor = {0};
    size_t files = 0;
    bool ok = !w->config.is_dry_run && w->config.flush_each_bytes > 0 &&
              (w->replaced >= w->config.flush_each_bytes ||
               w->config.is_one_large_file);

    for (size_t i = 0; ok && i < w->config.len; i++) {
        const struct manifest_entry *entry = &w->config.entries[i];
        char name[MANIFEST_PART_MAX + 1];

        if (tree_writer_wants(w, i))
            ok = ++files <= FLUSH_EACH_MAX &&
                 open_parent(w, &cursor, &entry->path, false, name) >= 0;
        else if (w->states[i] == TREE_WANTED)
            ok = !entry->mtime.is_known &&
                 (entry->kind == MANIFEST_LINK || (entry->mode & 0700) == 0700);
    }
    tree_cursor_clear(&cursor);
    return ok;
}

enum err tree_writer_open(struct tree_writer *w,
                          const struct tree_config *config, struct errmsg *em)
{
    enum err e;

    *w = (struct tree_writer){.config = *config,
                              .root = -1,
                              .lock = PTHREAD_MUTEX_INITIALIZER,
                              .turn = PTHREAD_RWLOCK_INITIALIZER};
    w->states = calloc(config->len + 1, sizeof *w->states);
    w->replaces = calloc(config->len + 1, sizeof *w->replaces);
    w->changes = calloc(config->len + 1, sizeof *w->changes);
    e = w->states != NULL && w->replaces != NULL && w->changes != NULL
            ? open_target(w, em)
            : ERR_NOMEM;
    if (e == ERR_OK)
        e = check_entries(w);
    if (e == ERR_OK && !config->is_dry_run)
        w->has_old_top = has_old_top(w);
    /* When OpenZFS links a file without a name, it waits for a commit of the entire pool. */
    atomic_store(&w->needs_parts, e == ERR_OK && holes_is_on_zfs(w->root));
    if (e == ERR_OK)
        e = for_each(w, MANIFEST_FOLDER, find_folder, em);
    if (e == ERR_OK && !config->is_dry_run)
        e = for_each(w, MANIFEST_FOLDER, make_folder, em);
    if (e == ERR_OK)
        e = find_files(w, em);
    if (e == ERR_OK && config->is_dry_run)
        e = for_each(w, MANIFEST_LINK, make_link, em);
    /* This flush covers the earlier changes: deletions, modes, and those of an interrupted run. */
    w->flushes_each = e == ERR_OK && can_flush_each(w);
    if (w->flushes_each)
        e = tree_writer_flush(w, em);
    if (e != ERR_OK)
        tree_writer_close(w);
    return e;
}

/* Give a new top-level folder its final name. Returns ERR_OK if it already has
 * that name. */
static enum err show_top(const struct tree_writer *w, const struct slice *path,
                         struct errmsg *em)
{
    char part[MANIFEST_PART_MAX + 1], name[MANIFEST_PART_MAX + 1];
    size_t at = 0;
    struct stat st;

    next_top(w->root, path, &at, part);
    at = 0;
    next_part(path, &at, name);
    /* The folder already has its final mode, which may forbid opening it. */
    if (strcmp(part, name) == 0 ||
        fstatat(w->root, part, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
        !S_ISDIR(st.st_mode))
        return ERR_OK; /* a file of another process can have this name */
    if (renameat(w->root, part, w->root, name) == 0)
        return ERR_OK;
    err_set(em, "%s: %s; the downloaded files remain in %s", name,
            strerror(errno), part);
    return err_from_errno(errno);
}

/* Are both paths below the same top-level folder? */
static bool has_same_top(const struct slice *a, const struct slice *b)
{
    const uint8_t *slash = memchr(a->ptr, '/', a->len);
    size_t len = slash != NULL ? (size_t)(slash - a->ptr) + 1 : 0;

    return len > 0 && b->len >= len && memcmp(a->ptr, b->ptr, len) == 0;
}

static enum err show_tops(struct tree_writer *w, struct errmsg *em)
{
    const struct slice *last = NULL;
    enum err e = ERR_OK;

    /* A folder that cannot be renamed must not keep the others hidden. */
    for (size_t i = 0; i < w->config.len; i++) {
        const struct manifest_entry *entry = &w->config.entries[i];
        enum err shown;

        if (entry->fault != NULL ||
            (last != NULL && has_same_top(last, &entry->path)))
            continue;
        last = &entry->path;
        shown = show_top(w, last, em);
        e = shown != ERR_OK ? shown : e;
    }
    /* EINVAL: the file system cannot flush a folder. */
    if (e == ERR_OK && fsync(w->root) != 0 && errno != EINVAL)
        e = fail_target(w, em);
    return e;
}

/* tree_writer_flush() does not reach a file system that is mounted below the target. */
static enum err flush_mounts(const struct tree_writer *w, struct errmsg *em)
{
    struct tree_cursor cursor = {0};
    struct stat root, st;
    enum err e = fstat(w->root, &root) == 0 ? ERR_OK : fail_target(w, em);
    const uint8_t *examined = NULL;
    dev_t flushed = e == ERR_OK ? root.st_dev : 0;

    for (size_t i = 0; e == ERR_OK && i < w->config.len; i++) {
        const struct slice *path = &w->config.entries[i].path;
        char name[MANIFEST_PART_MAX + 1];

        if (w->states[i] == TREE_LEFT_OUT ||
            open_parent(w, &cursor, path, false, name) < 0 ||
            cursor.path.ptr == examined)
            continue;
        examined = cursor.path.ptr;
        if (fstat(cursor.fd, &st) != 0 || st.st_dev == root.st_dev ||
            st.st_dev == flushed)
            continue;
        flushed = st.st_dev;
        if (syncfs(cursor.fd) != 0)
            e = fail_errno(em, &cursor.path);
    }
    tree_cursor_clear(&cursor);
    return e;
}

enum err tree_writer_settle(struct tree_writer *w, struct errmsg *em)
{
    enum err e = for_each(w, MANIFEST_LINK, make_link, em);

    return e == ERR_OK && !w->flushes_each && w->count[TREE_WRITTEN] > 0
               ? tree_writer_flush(w, em)
               : e;
}

enum err tree_writer_finish(struct tree_writer *w, struct errmsg *em)
{
    enum err e = for_each(w, MANIFEST_LINK, make_link, em);

    if (e == ERR_OK)
        e = flush_mounts(w, em);
    /* Iterate backwards, so that a folder's mode cannot block access to its
     * content. */
    for (size_t i = w->config.len; e == ERR_OK && i-- > 0;) {
        const struct manifest_entry *entry = &w->config.entries[i];

        if (entry->kind == MANIFEST_FOLDER && w->states[i] == TREE_WANTED)
            e = put_folder(w, i, entry->mode, em);
    }
    if (e == ERR_OK && !w->flushes_each)
        e = tree_writer_flush(w, em);
    if (e == ERR_OK)
        e = show_tops(w, em);
    return e;
}

void tree_writer_close(struct tree_writer *w)
{
    if (w->root >= 0)
        close(w->root);
    free(w->states);
    free(w->replaces);
    free(w->changes);
    w->root = -1;
    w->states = NULL;
    w->replaces = NULL;
    w->changes = NULL;
}
