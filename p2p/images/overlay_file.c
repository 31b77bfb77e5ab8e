#include "images/overlay_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/io.h"
#include "crypto/hash.h"

/* Returns 0 or an errno. Links are followed. */
static int read_status(const char *path, struct statx *st,
                       char id[static OVERLAY_FILE_ID_SIZE])
{
    if (statx(AT_FDCWD, path, AT_NO_AUTOMOUNT,
              STATX_TYPE | STATX_NLINK | STATX_INO | STATX_BTIME | STATX_CTIME,
              st) != 0)
        return errno;
    if ((st->stx_mask & STATX_BTIME) == 0)
        st->stx_btime = (struct statx_timestamp){0};
    snprintf(id, OVERLAY_FILE_ID_SIZE, "%llu:%lld.%09u", st->stx_ino,
             st->stx_btime.tv_sec, st->stx_btime.tv_nsec);
    return 0;
}

/* A device number can change at a reboot, so the fingerprint has the file system's id instead.
 * Returns 0 or an errno. */
static int read_directory(const char *path, struct statx *st,
                          uint64_t *fingerprint)
{
    struct {
        char id[OVERLAY_FILE_ID_SIZE];
        int64_t type;
        fsid_t fsid;
    } parts = {0};
    struct statfs fs;
    struct hash h;
    int failure = read_status(path, st, parts.id);

    if (failure != 0)
        return failure;
    if (statfs(path, &fs) != 0)
        return errno;
    parts.type = fs.f_type;
    parts.fsid = fs.f_fsid;
    hash_bytes(&parts, sizeof parts, &h);
    memcpy(fingerprint, h.b, sizeof *fingerprint);
    *fingerprint = *fingerprint >> 1 | 1;
    return 0;
}

/* Remove the last part of the path. Returns false at the root. */
static bool go_up(char *path)
{
    char *slash = strrchr(path, '/');

    if (slash == NULL || strcmp(path, "/") == 0)
        return false;
    slash[slash == path] = '\0';
    return true;
}

/* A directory above the file's mount says nothing about the file. */
static void record_directories(const char *path, struct statx st,
                               struct overlay_file *f)
{
    const uint32_t major = st.stx_dev_major, minor = st.stx_dev_minor;
    char dir[OVERLAY_PATH_SIZE];
    uint64_t fingerprint = 0;

    snprintf(dir, sizeof dir, "%s", path);
    memset(f->dirs, 0, sizeof f->dirs);
    for (size_t i = 0; i < OVERLAY_FILE_DIRS; i++) {
        if ((st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0 || !go_up(dir) ||
            read_directory(dir, &st, &fingerprint) != 0 ||
            st.stx_dev_major != major || st.stx_dev_minor != minor)
            return;
        f->dirs[i] = fingerprint;
    }
}

static bool is_same_file(const char *path, const struct overlay_file *f,
                         struct statx *st)
{
    char id[OVERLAY_FILE_ID_SIZE];

    return read_status(path, st, id) == 0 && S_ISREG(st->stx_mode) &&
           strcmp(id, f->id) == 0;
}

/* Is `path` the file (level 0), or the directory that was `level` steps above the file? Without a
 * time of birth, a reused inode matches too; that only keeps a registration for too long. */
static bool is_known(const char *path, const struct dirent *entry, size_t level,
                     const struct overlay_file *f)
{
    uint64_t fingerprint = 0;
    struct statx st;

    if (level == 0)
        return entry->d_ino == strtoull(f->id, NULL, 10) &&
               is_same_file(path, f, &st);
    return (entry->d_type == DT_DIR || entry->d_type == DT_UNKNOWN) &&
           read_directory(path, &st, &fingerprint) == 0 &&
           fingerprint == f->dirs[level - 1];
}

/* Search `dir` for the new name of the part of `path` that follows it, and update `path`. */
static void follow_rename(char path[static OVERLAY_PATH_SIZE], const char *dir,
                          size_t level, const struct overlay_file *f)
{
    const char *rest = strchrnul(path + strlen(dir) + 1, '/');
    char other[3 * OVERLAY_PATH_SIZE];
    const struct dirent *entry;
    bool is_found = false;
    enum err listed = ERR_OK;
    DIR *d = opendir(dir);
    int len = 0;

    if (d == NULL)
        return;
    while (!is_found && (entry = io_read_folder(d, &listed)) != NULL) {
        len = snprintf(other, sizeof other, "%s/%s", dir[1] != '\0' ? dir : "",
                       entry->d_name);
        is_found = is_known(other, entry, level, f);
    }
    closedir(d);
    snprintf(other + len, sizeof other - (size_t)len, "%s", rest);
    if (is_found && overlay_path_is_valid(other))
        memcpy(path, other, strlen(other) + 1);
}

/* A link whose target is missing may point to a volume that is not mounted. */
static bool is_absent(const char *path)
{
    struct stat st;

    return lstat(path, &st) != 0 && errno == ENOENT;
}

/* The file that an earlier check found is not at `path`. Returns true if it was renamed, or if its
 * directory has another file at the path, which may be a restored copy. */
static bool search_file(char path[static OVERLAY_PATH_SIZE],
                        const struct overlay_file *f)
{
    char dir[OVERLAY_PATH_SIZE];
    uint64_t fingerprint = 0;
    struct statx st;

    snprintf(dir, sizeof dir, "%s", path);
    for (size_t level = 0; level < OVERLAY_FILE_DIRS; level++) {
        if ((level > 0 && !is_absent(dir)) || !go_up(dir))
            break;
        if (read_directory(dir, &st, &fingerprint) != 0)
            continue;
        if (fingerprint != f->dirs[level])
            break;
        follow_rename(path, dir, level, f);
        return access(path, F_OK) == 0;
    }
    return false;
}

/* ---- proof of a deletion ------------------------------------------------- */

/* Unlike an open descriptor, a watch neither keeps the file's blocks nor blocks an unmount. A
 * directory reports only the removal of one name, which proves nothing if the file has others. */
static void watch_file(int inotify, const char *path, const struct statx *st,
                       struct overlay_file *f)
{
    char dir[OVERLAY_PATH_SIZE];

    if (f->watch != 0 && f->watches_directory && st->stx_nlink > 1)
        f->watch = 0;
    if (f->watch != 0 || inotify < 0)
        return;
    snprintf(dir, sizeof dir, "%s", path);
    f->watch =
        inotify_add_watch(inotify, path, IN_DELETE_SELF | IN_CLOSE_WRITE);
    f->watches_directory = f->watch < 0;
    if (f->watches_directory && st->stx_nlink == 1 && go_up(dir))
        f->watch = inotify_add_watch(inotify, dir,
                                     IN_DELETE | IN_MOVE | IN_CLOSE_WRITE);
    /* The path may have changed before the watch began. */
    if (f->watch < 0 || !is_same_file(path, f, &(struct statx){0}))
        f->watch = 0;
}

static void apply_event(const struct inotify_event *e, struct checked_file *c)
{
    struct overlay_file *f = &c->file;

    if ((e->mask & IN_Q_OVERFLOW) != 0) {
        /* A lost event may have given the name to another file. */
        if (f->watches_directory)
            f->watch = 0;
        return;
    }
    if (e->wd != f->watch || (e->mask & IN_ISDIR) != 0 ||
        (e->len > 0 && strcmp(e->name, strrchr(c->path, '/') + 1) != 0))
        return;
    if ((e->mask & IN_CLOSE_WRITE) != 0) {
        f->header_ns = 0;
        return;
    }
    if ((e->mask & (IN_DELETE_SELF | IN_DELETE | IN_MOVED_TO)) != 0)
        f->was_deleted = c->saw_deletion = true;
    f->watch = 0;
}

static void read_events(int inotify, struct checked_file *files, size_t len)
{
    _Alignas(struct inotify_event) char bytes[4096];
    ssize_t got;

    while (inotify >= 0 && (got = read(inotify, bytes, sizeof bytes)) > 0) {
        for (size_t at = 0; at < (size_t)got;) {
            const struct inotify_event *e = (const void *)(bytes + at);

            for (size_t i = 0; i < len; i++)
                apply_event(e, &files[i]);
            at += sizeof *e + e->len;
        }
    }
}

static void read_header(const char *path, const struct statx *st,
                        struct overlay_file *f)
{
    uint64_t changed_ns =
        (uint64_t)st->stx_ctime.tv_sec * 1000000000 + st->stx_ctime.tv_nsec;
    struct stat opened;
    int fd;

    if (changed_ns == f->header_ns)
        return;
    f->header = (struct overlay_header){0};
    fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0)
        return;
    if (fstat(fd, &opened) == 0 && S_ISREG(opened.st_mode) &&
        opened.st_ino == st->stx_ino) {
        overlay_header_read(fd, path, &f->header);
        f->header_ns = changed_ns;
    }
    close(fd);
}

static enum overlay_presence check_file(int inotify, char *path,
                                        struct overlay_file *f)
{
    bool was_seen = f->dirs[0] != 0, is_occupied = false;
    char id[OVERLAY_FILE_ID_SIZE];
    struct statx st;

    /* The file that has replaced the overlay is taken for the overlay from now on. */
    if (f->was_deleted && read_status(path, &st, id) == 0 &&
        S_ISREG(st.stx_mode)) {
        memcpy(f->id, id, sizeof id);
        f->was_deleted = false;
    }
    if (was_seen && !f->was_deleted && !is_same_file(path, f, &st))
        is_occupied = search_file(path, f);
    f->may_be_elsewhere = false;
    if (f->was_deleted)
        return OVERLAY_DELETED;
    if (!is_same_file(path, f, &st)) {
        f->may_be_elsewhere = was_seen;
        return is_occupied ? OVERLAY_PRESENT : OVERLAY_HIDDEN;
    }
    record_directories(path, st, f);
    watch_file(inotify, path, &st, f);
    read_header(path, &st, f);
    return OVERLAY_PRESENT;
}

void overlay_files_check(int inotify, struct checked_file *files, size_t len)
{
    read_events(inotify, files, len);
    for (size_t i = 0; i < len; i++)
        files[i].presence = check_file(inotify, files[i].path, &files[i].file);
}
