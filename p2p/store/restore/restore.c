#include "store/restore/restore.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "crypto/key.h"
#include "store/lock.h"
#include "store/restore/restore_int.h"

enum err restore_failed(struct errmsg *em, const char *what, const char *name)
{
    int why = errno;

    err_set(em, "%s %s: %s", what, name, strerror(why));
    return err_from_errno(why);
}

static bool is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

/* Paths cannot decide this, because a bind mount gives a directory a second path. */
bool restore_is_inside(int dir, const struct stat *ancestor)
{
    int at = openat(dir, ".", O_PATH | O_CLOEXEC);
    struct stat st, child = {0};
    bool is_inside = false;

    while (at >= 0 && !is_inside && fstat(at, &st) == 0 &&
           !is_same_file(&st, &child)) {
        int parent = openat(at, "..", O_PATH | O_CLOEXEC);

        is_inside = is_same_file(&st, ancestor);
        child = st;
        close(at);
        at = parent;
    }
    if (at >= 0)
        close(at);
    return is_inside;
}

enum err restore_open_folder(int at, const char *name, int *fd,
                             struct errmsg *em)
{
    struct stat entry, folder;

    if (fstatat(at, name, &entry, AT_SYMLINK_NOFOLLOW) != 0)
        return restore_failed(em, "open", name);
    *fd = openat(at, name,
                 O_RDONLY | O_DIRECTORY | O_CLOEXEC |
                     (S_ISLNK(entry.st_mode) ? 0 : O_NOFOLLOW));
    if (*fd < 0 && errno == ENOENT) {
        err_set(em,
                "the link %s leads to a missing directory; mount or create "
                "that directory",
                name);
        return ERR_IO;
    }
    if (*fd < 0)
        return restore_failed(em, "open", name);
    if (!S_ISLNK(entry.st_mode) || entry.st_uid == 0 ||
        entry.st_uid == geteuid() ||
        (fstat(*fd, &folder) == 0 && folder.st_uid == entry.st_uid))
        return ERR_OK;
    close(*fd);
    *fd = -1;
    err_set(em,
            "the link %s leads to a directory of another user; give both the "
            "same owner",
            name);
    return ERR_ACCESS;
}

/* ---- the backup -----------------------------------------------------------*/

static enum err refuse_source(struct restore_work *w, const char *reason)
{
    err_set(w->em, "%s is not a backup: %s", w->r->from, reason);
    return ERR_INVALID;
}

static bool is_missing(int dir, const char *name)
{
    return faccessat(dir, name, F_OK, AT_SYMLINK_NOFOLLOW) != 0 &&
           errno == ENOENT;
}

/* `firn backup` locks the directory, and a node locks the file. A file system without locks has
 * neither. */
static enum err lock_source(struct restore_work *w)
{
    if (flock(w->from, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        err_set(w->em,
                "a backup is being written to %s; wait until it has ended",
                w->r->from);
        return ERR_BUSY;
    }
    w->from_lock =
        openat(w->from, "lock", O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (w->from_lock >= 0 && flock(w->from_lock, LOCK_SH | LOCK_NB) != 0 &&
        errno == EWOULDBLOCK) {
        err_set(w->em,
                "%s is the data directory of a running node; give a directory "
                "that `firn backup` has written",
                w->r->from);
        return ERR_BUSY;
    }
    return ERR_OK;
}

static enum err open_source(struct restore_work *w)
{
    struct stat db, log;

    w->from = open(w->r->from, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (w->from < 0 && errno == ENOENT)
        return refuse_source(w, "it does not exist");
    if (w->from < 0 && errno == ENOTDIR)
        return refuse_source(w, "it is not a directory; if it is an archive, "
                                "unpack it first");
    if (w->from < 0)
        return restore_failed(w->em, "open", w->r->from);
    if (!is_missing(w->from, RESTORE_PENDING))
        return refuse_source(w, "a restore into it has not finished");
    if (is_missing(w->from, "firn.db"))
        return refuse_source(
            w, is_missing(w->from, "key") || is_missing(w->from, "blobs")
                   ? "it has no firn.db"
                   : "it has no firn.db, so the backup may not have finished");
    if (is_missing(w->from, "key"))
        return refuse_source(w, "it lacks the node's identity, the file key");
    if (is_missing(w->from, "blobs"))
        return refuse_source(w, "it lacks the directory blobs");
    if (fstatat(w->from, "firn.db", &db, 0) != 0)
        return restore_failed(w->em, "read", w->r->from);
    if (fstatat(w->from, "firn.db-wal", &log, 0) == 0 && log.st_size > 0 &&
        log.st_mtim.tv_sec > db.st_mtim.tv_sec)
        db = log;
    w->r->backup_ms =
        db.st_mtim.tv_sec > 0 ? (uint64_t)db.st_mtim.tv_sec * 1000 : 0;
    return lock_source(w);
}

/* The data directory may not exist yet, and creating it must not change the backup. */
static enum err check_target_is_outside(struct restore_work *w)
{
    char buf[PATH_MAX], *path = buf;
    struct stat source;
    bool is_inside;
    int dir;

    snprintf(buf, sizeof buf, "%s", w->r->to);
    while ((dir = open(path, O_PATH | O_CLOEXEC)) < 0 && errno == ENOENT &&
           strlen(path) > 1)
        path = dirname(path);
    if (dir < 0)
        dir = open(".", O_PATH | O_CLOEXEC);
    is_inside = dir >= 0 && fstat(w->from, &source) == 0 &&
                restore_is_inside(dir, &source);
    if (dir >= 0)
        close(dir);
    if (!is_inside)
        return ERR_OK;
    err_set(w->em,
            "the data directory %s is the backup, or is inside it; choose "
            "another one with --data-dir",
            w->r->to);
    return ERR_INVALID;
}

/* Is the source the former data of an earlier restore? The switch leaves that in place. */
static bool is_former_data(const struct restore_work *w)
{
    char path[PATH_MAX];
    struct stat parent;

    return realpath(w->r->from, path) != NULL &&
           strncmp(strrchr(path, '/') + 1, RESTORE_FORMER_PREFIX,
                   strlen(RESTORE_FORMER_PREFIX)) == 0 &&
           fstatat(w->from, "..", &parent, 0) == 0 &&
           is_same_file(&parent, &w->target.owner);
}

/* `cp -a` of a data directory keeps its links, which then lead into the node's volumes. */
static enum err check_source_is_outside(struct restore_work *w)
{
    if (is_former_data(w))
        return ERR_OK;
    if (restore_target_contains(&w->target, w->from)) {
        err_set(w->em,
                "%s is inside the data directory %s; move the backup out of it",
                w->r->from, w->r->to);
        return ERR_INVALID;
    }
    for (size_t i = 0; i < RESTORE_VOLUMES; i++) {
        const char *name = restore_volumes[i];
        int dir = openat(w->from, name, O_PATH | O_DIRECTORY | O_CLOEXEC);
        bool is_inside = dir >= 0 && restore_target_contains(&w->target, dir);

        if (dir >= 0)
            close(dir);
        if (is_inside) {
            err_set(w->em,
                    "%s is not a backup: its link %s leads to the node's own "
                    "files",
                    w->r->from, name);
            return ERR_INVALID;
        }
    }
    return ERR_OK;
}

/* ---- the steps ------------------------------------------------------------*/

static enum err judge_damage(const struct restore_work *w)
{
    if (w->r->damaged.count == 0 || w->r->accepts_damage)
        return ERR_OK;
    err_set(w->em, "%s", "");
    return ERR_MISMATCH;
}

/* The small files come first, so that their damage is reported before the long copy. */
static enum err make_copy(struct restore_work *w)
{
    enum err e = restore_target_prepare(&w->target, &w->copy, w->em);

    if (e == ERR_OK)
        e = restore_copy_state(w);
    if (e == ERR_OK)
        e = restore_check_state(w);
    if (e == ERR_OK)
        e = judge_damage(w);
    if (e == ERR_OK)
        e = restore_copy_blobs(w);
    if (e == ERR_OK)
        e = restore_check_blobs(w);
    if (e == ERR_OK)
        e = judge_damage(w);
    sqlite3_close(w->db);
    return e == ERR_OK && w->r->is_stopped() ? ERR_CANCELLED : e;
}

static void read_former_id(struct restore *r)
{
    char path[RESTORE_PATH_SIZE + sizeof "/key"];
    struct key key;

    snprintf(path, sizeof path, "%s/key", r->former[0]);
    r->has_former_id =
        r->former_len > 0 && key_load(path, &key, NULL) == ERR_OK;
    if (r->has_former_id)
        r->former_id = key.id;
    key_wipe(&key);
}

static enum err replace_data(struct restore_work *w)
{
    struct errmsg why = {0};
    enum err e = make_copy(w);

    if (e == ERR_OK)
        e = restore_target_switch(&w->target, w->r, w->em);
    if (e == ERR_OK) {
        read_former_id(w->r);
    } else if (restore_target_undo(&w->target, &why) != ERR_OK &&
               strcmp(why.text, w->em->text) != 0) {
        err_append(w->em, "%sthe restore could not be undone: %s",
                   *w->em->text != '\0' ? "; " : "", why.text);
    }
    return e;
}

enum err restore_run(struct restore *r, struct errmsg *em)
{
    struct restore_work w = {.r = r,
                             .em = em,
                             .target = {.root = -1, .lock = -1},
                             .from = -1,
                             .from_lock = -1,
                             .copy = -1};
    const int *const fds[] = {&w.from, &w.from_lock, &w.copy};
    enum err e = open_source(&w);

    if (e == ERR_OK)
        e = check_target_is_outside(&w);
    if (e == ERR_OK)
        e = restore_target_open(&w.target, r->to, em);
    if (e == ERR_OK)
        e = check_source_is_outside(&w);
    if (e == ERR_OK)
        e = replace_data(&w);
    r->is_created = w.target.is_created;
    restore_target_close(&w.target, e == ERR_OK);
    for (size_t i = 0; i < sizeof fds / sizeof *fds; i++)
        if (*fds[i] >= 0)
            close(*fds[i]);
    return e;
}
