#include "cli/cmd/configs/follow_target.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/io.h"
#include "cli/client/api.h"
#include "cli/cmd/configs/follow_inventory.h"
#include "cli/cmd/configs/follow_moves.h"
#include "cli/cmd/configs/follow_record.h"

#define OLD "old."

enum { INNER_MAX = 64 }; /* the longest path below the private folder */

/* Returns `out`, which is the path of `name` in the private folder. */
static const char *locate(const struct target *t, const char *name,
                          char out[static PATH_MAX])
{
    snprintf(out, PATH_MAX, "%.*s/%.*s", PATH_MAX - INNER_MAX - 2, t->work,
             INNER_MAX, name);
    return out;
}

/* ---- records ---- */

enum err target_load(const struct target *t, const char *name, json_t **out,
                     struct errmsg *em)
{
    char path[PATH_MAX];
    FILE *f = fopen(locate(t, name, path), "re");

    *out = NULL;
    if (f == NULL)
        return errno == ENOENT ? ERR_OK : follow_fail_errno(path, em);
    *out = json_loadf(f, JSON_DECODE_ANY, NULL);
    fclose(f);
    if (*out != NULL)
        return ERR_OK;
    err_set(em,
            "%s is damaged. Delete that file, and start the follower again.",
            path);
    return ERR_CORRUPT;
}

enum err target_save(const struct target *t, const char *name, const json_t *v,
                     struct errmsg *em)
{
    char path[PATH_MAX];
    char *text = json_dumps(v, JSON_COMPACT | JSON_ENCODE_ANY);
    enum err e;

    if (text == NULL)
        return ERR_NOMEM;
    e = io_save_bytes(locate(t, name, path), IO_REPLACE, text, strlen(text));
    if (e != ERR_OK)
        e = follow_fail_errno(path, em);
    free(text);
    return e;
}

json_t *target_record_of(const struct target *t, const char *name)
{
    return strcmp(api_str(t->record, "name"), name) == 0 ? t->record : NULL;
}

static void prune_copy(const struct target *t)
{
    if (t->unchecked == NULL &&
        json_object_get(record_fallback(t->record), "copy") == NULL)
        (void)unlinkat(t->work_fd, TARGET_COPY, 0);
}

enum err target_save_record(const struct target *t, struct errmsg *em)
{
    prune_copy(t);
    return target_save(t, t->needs_exec ? "accepted" : "current", t->record,
                       em);
}

static bool has_inode(const struct target *t, const json_t *record)
{
    struct stat st;

    return record != NULL && lstat(t->path, &st) == 0 &&
           (json_int_t)st.st_ino ==
               json_integer_value(json_object_get(record, "inode"));
}

static enum err load_state(struct target *t, struct errmsg *em)
{
    enum err e = target_load(t, "accepted", &t->record, em);

    t->needs_exec = t->record != NULL;
    if (e == ERR_OK && t->record == NULL)
        e = target_load(t, "current", &t->record, em);
    if (e == ERR_OK)
        e = target_load(t, "next/record", &t->unchecked, em);
    if (!has_inode(t, t->unchecked)) {
        json_decref(t->unchecked);
        t->unchecked = NULL;
    }
    return e;
}

/* ---- moves ---- */

static bool has_file(const struct target *t, const char *name)
{
    return faccessat(t->work_fd, name, F_OK, 0) == 0 || errno != ENOENT;
}

static enum err flush_folder(const struct target *t, const char *name,
                             struct errmsg *em)
{
    int fd = openat(t->work_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    enum err e =
        fd >= 0 && fsync(fd) == 0 ? ERR_OK : follow_fail_errno(t->path, em);

    if (fd >= 0)
        close(fd);
    return e;
}

/* Explain the errno of renameat2(). */
static enum err fail_rename(const struct target *t, struct errmsg *em)
{
    if (errno == EINVAL || errno == ENOSYS)
        err_set(
            em,
            "The file system of %s cannot exchange two paths atomically. Use a "
            "path on a local file system, such as ext4, XFS or Btrfs.",
            t->path);
    else if (errno == EXDEV || errno == EBUSY)
        err_set(
            em,
            "%s cannot be replaced atomically, because it is a mount point or "
            "part of a container's image. Delete it or use another path, and "
            "start the follower again.",
            t->path);
    else
        return follow_fail_errno(t->path, em);
    return ERR_UNSUPPORTED;
}

/* Return to the previous content if the moves of --in-place are unfinished. */
static enum err undo_moves(const struct target *t, struct errmsg *em)
{
    json_auto_t *plan = NULL;
    enum err e;

    if (!has_file(t, "next/moving"))
        return ERR_OK;
    /* After a power failure, next/record must not reappear beside undone moves. */
    e = flush_folder(t, "next", em);
    if (e == ERR_OK)
        e = target_load(t, "next/moves", &plan, em);
    if (e == ERR_OK && !moves_undo(t->path, t->content, plan))
        e = fail_rename(t, em);
    if (e == ERR_OK && unlinkat(t->work_fd, "next/moving", 0) != 0)
        e = follow_fail_errno(t->work, em);
    return e == ERR_OK ? flush_folder(t, "next", em) : e;
}

/* After an error, the caller must call undo_moves(). */
static enum err make_moves(const struct target *t, json_t *record,
                           json_t *present, struct errmsg *em)
{
    json_auto_t *plan = json_array();
    enum err e = moves_plan(t->path, present, t->content,
                            json_object_get(record, "files"), plan)
                     ? target_save(t, "next/moves", plan, em)
                     : follow_fail_errno(t->path, em);

    if (e == ERR_OK)
        e = target_save(t, "next/moving", record, em);
    if (e == ERR_OK && !moves_apply(t->path, t->content, plan))
        e = fail_rename(t, em);
    if (e == ERR_OK &&
        renameat(t->work_fd, "next/moving", t->work_fd, "next/record") != 0)
        e = follow_fail_errno(t->work, em);
    return e;
}

/* ---- opening ---- */

bool target_is_work_name(const char *name)
{
    return fnmatch(".?*.firn", name, 0) == 0;
}

static enum err resolve_path(struct target *t, const char *given,
                             struct errmsg *em)
{
    char copy[PATH_MAX], parent[PATH_MAX];
    const char *name;
    struct stat st;
    int len;

    if (realpath(given, t->path) == NULL) {
        if (errno != ENOENT || *given == '\0')
            return follow_fail_errno(given, em);
        snprintf(copy, sizeof copy, "%s", given);
        if (realpath(dirname(copy), parent) == NULL) {
            err_set(em,
                    "The folder that is to contain %s does not exist. Create "
                    "that folder first.",
                    given);
            return ERR_IO;
        }
        snprintf(copy, sizeof copy, "%s", given);
        len = snprintf(t->path, PATH_MAX, "%s/%s",
                       parent[1] != '\0' ? parent : "", basename(copy));
        if (len < PATH_MAX && lstat(t->path, &st) == 0) {
            err_set(em, "%s is a symbolic link to a path that does not exist.",
                    given);
            return ERR_IO;
        }
    }
    name = strrchr(t->path, '/') + 1;
    if (*name == '\0') {
        err_set(em, "The root folder cannot be replaced.");
        return ERR_INVALID;
    }
    len = snprintf(t->work, PATH_MAX, "%.*s.%s.firn", (int)(name - t->path),
                   t->path, name);
    if (len > PATH_MAX - INNER_MAX - 2) {
        errno = ENAMETOOLONG;
        return follow_fail_errno(given, em);
    }
    locate(t, "next/content", t->content);
    return ERR_OK;
}

static enum err lock_work(struct target *t, struct errmsg *em)
{
    struct stat st;
    enum err e = ERR_OK;
    int fd = -1;

    if ((mkdir(t->work, 0700) != 0 && errno != EEXIST) ||
        (fd = open(t->work, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)) <
            0 ||
        fstat(fd, &st) != 0) {
        e = follow_fail_errno(t->work, em);
        err_wrap(em, "The follower needs a folder of its own beside %s",
                 t->path);
    } else if (st.st_uid != geteuid()) {
        /* The records decide which files may be deleted. */
        err_set(em,
                "%s belongs to another user. Run the follower as that user, or "
                "delete that folder.",
                t->work);
        e = ERR_ACCESS;
    } else if (flock(fd, LOCK_EX | LOCK_NB) != 0 || fstat(fd, &st) != 0 ||
               st.st_nlink == 0) {
        err_set(em, "Another `firn follow` is running for %s.", t->path);
        e = ERR_BUSY;
    }
    if (e == ERR_OK)
        t->work_fd = fd;
    else if (fd >= 0)
        close(fd);
    return e;
}

enum err target_open(struct target *t, const char *path, struct errmsg *em)
{
    enum err e;

    *t = (struct target){.work_fd = -1};
    e = resolve_path(t, path, em);
    if (e == ERR_OK)
        e = lock_work(t, em);
    if (e == ERR_OK)
        e = undo_moves(t, em);
    return e == ERR_OK ? load_state(t, em) : e;
}

void target_close(struct target *t)
{
    if (t->work_fd >= 0) {
        /* This succeeds only if the follower has never written anything. */
        (void)rmdir(t->work);
        close(t->work_fd);
    }
    json_decref(t->record);
    json_decref(t->unchecked);
}

/* ---- old folders ---- */

/* `deletable` is deleted after the content, so that an interrupted deletion resumes with it. */
static enum err delete_old(const struct target *t, const char *old,
                           struct errmsg *em)
{
    char name[INNER_MAX], path[PATH_MAX];
    json_auto_t *deletable = NULL;
    enum err e;

    snprintf(name, sizeof name, "%.32s/deletable", old);
    e = target_load(t, name, &deletable, em);
    snprintf(name, sizeof name, "%.32s/content", old);
    if (e == ERR_OK)
        e = inventory_remove(locate(t, name, path), deletable, em);
    return e == ERR_OK ? inventory_remove(locate(t, old, path), NULL, em) : e;
}

/* Returns the time in the name of an old folder, or 0 for any other name. */
static uint64_t parse_old(const char *name)
{
    return strncmp(name, OLD, strlen(OLD)) == 0
               ? strtoull(name + strlen(OLD), NULL, 10)
               : 0;
}

/* A rename frees the name `next` even if the folder's content cannot be deleted. */
static enum err retire_next(const struct target *t, struct errmsg *em)
{
    char name[INNER_MAX];
    uint64_t ms = clock_wall_ms() + 1; /* parse_old() rejects 0 */
    enum err e = undo_moves(t, em);

    if (e != ERR_OK)
        return e;
    do {
        snprintf(name, sizeof name, OLD "%" PRIu64, ms++);
        if (renameat(t->work_fd, "next", t->work_fd, name) == 0 ||
            errno == ENOENT)
            return ERR_OK;
    } while (errno == EEXIST || errno == ENOTEMPTY);
    return follow_fail_errno(t->work, em);
}

void target_prune(const struct target *t, const struct cli *c)
{
    struct errmsg em = {0};
    const struct dirent *d;
    DIR *dir;

    if (t->unchecked == NULL && retire_next(t, &em) != ERR_OK)
        cli_note(c, "Earlier content remains in %s/next: %s", t->work, em.text);
    prune_copy(t);
    dir = opendir(t->work);
    if (dir == NULL)
        return;
    while ((d = readdir(dir)) != NULL && !interrupt_seen()) {
        uint64_t ms = parse_old(d->d_name);
        char kept[INNER_MAX];

        if (ms == 0 || delete_old(t, d->d_name, &em) == ERR_OK ||
            interrupt_seen())
            continue;
        snprintf(kept, sizeof kept, "kept.%" PRIu64, ms);
        if (renameat(t->work_fd, d->d_name, t->work_fd, kept) == 0)
            cli_note(c, "Earlier content remains in %s/%s: %s", t->work, kept,
                     em.text);
    }
    closedir(dir);
}

/* ---- staging and swapping ---- */

enum err target_begin(struct target *t, struct errmsg *em)
{
    enum err e;

    assert(t->unchecked == NULL);
    e = retire_next(t, em);
    if (e == ERR_OK && mkdirat(t->work_fd, "next", 0700) != 0)
        e = follow_fail_errno(t->work, em);
    return e;
}

/* Exchange two paths. If `to` does not exist, `from` is moved there. */
static enum err exchange(const struct target *t, const char *from,
                         const char *to, struct errmsg *em)
{
    if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_EXCHANGE) == 0 ||
        (errno == ENOENT &&
         renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0))
        return ERR_OK;
    return fail_rename(t, em);
}

/* Flush the two folders that an exchange has changed. */
static enum err flush_exchange(const struct target *t, struct errmsg *em)
{
    enum err e = flush_folder(t, "..", em);

    return e == ERR_OK ? flush_folder(t, "next", em) : e;
}

static enum err exchange_staged(const struct target *t, const json_t *record,
                                struct errmsg *em)
{
    enum err e = target_save(t, "next/record", record, em);

    return e == ERR_OK ? exchange(t, t->content, t->path, em) : e;
}

enum err target_swap_in(struct target *t, json_t *record,
                        const json_t *deletable, json_t *present,
                        struct errmsg *em)
{
    const char *top = present != NULL ? t->path : t->content;
    struct stat st;
    enum err e;

    assert(t->unchecked == NULL);
    if (lstat(top, &st) != 0)
        return follow_fail_errno(top, em);
    if (json_object_set_new(record, "inode",
                            json_integer((json_int_t)st.st_ino)) != 0)
        return ERR_NOMEM;
    e = target_save(t, "next/deletable", deletable, em);
    if (e == ERR_OK)
        e = present != NULL ? make_moves(t, record, present, em)
                            : exchange_staged(t, record, em);
    if (e != ERR_OK) {
        /* target_prune() repeats this and reports its error. */
        (void)!undo_moves(t, NULL);
        return e;
    }
    t->unchecked = json_incref(record);
    return flush_exchange(t, em);
}

enum err target_accept(struct target *t, struct errmsg *em)
{
    assert(t->unchecked != NULL);
    /* Without a new copy, the trial has inherited its fallback, or returns through the node. */
    if (has_file(t, "next/" TARGET_COPY))
        (void)renameat(t->work_fd, "next/" TARGET_COPY, t->work_fd,
                       TARGET_COPY);
    if (renameat(t->work_fd, "next/record", t->work_fd, "accepted") != 0)
        return follow_fail_errno(t->work, em);
    json_decref(t->record);
    t->record = t->unchecked;
    t->unchecked = NULL;
    t->needs_exec = true;
    return fsync(t->work_fd) == 0 ? retire_next(t, em)
                                  : follow_fail_errno(t->work, em);
}

enum err target_restore(struct target *t, struct errmsg *em)
{
    enum err e = ERR_OK;

    assert(t->unchecked != NULL);
    if (has_file(t, "next/moves")) {
        /* retire_next() then undoes the moves. */
        if (renameat(t->work_fd, "next/record", t->work_fd, "next/moving") != 0)
            e = follow_fail_errno(t->work, em);
    } else if (access(t->path, F_OK) == 0) {
        /* The previous content is missing before the first revision. */
        e = exchange(t, t->path, t->content, em);
    } else if (access(t->content, F_OK) == 0) {
        /* --check has deleted the path. */
        e = exchange(t, t->content, t->path, em);
    }
    if (e != ERR_OK)
        return e;
    json_decref(t->unchecked);
    t->unchecked = NULL;
    e = flush_exchange(t, em);
    return e == ERR_OK ? retire_next(t, em) : e;
}

enum err target_settle(struct target *t, struct errmsg *em)
{
    assert(t->needs_exec);
    if (renameat(t->work_fd, "accepted", t->work_fd, "current") != 0)
        return follow_fail_errno(t->work, em);
    t->needs_exec = false;
    return fsync(t->work_fd) == 0 ? ERR_OK : follow_fail_errno(t->work, em);
}
