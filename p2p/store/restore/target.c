#include "store/restore/target.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/io.h"
#include "store/clone.h"
#include "store/data_files.h"
#include "store/files.h"
#include "store/lock.h"
#include "store/restore/restore_int.h"

#define FORMER_NAME_SIZE 48
#define LINK_SIZE (FORMER_NAME_SIZE + 16)
#define NAMES_BYTES_MAX                                                        \
    ((size_t)256 << 20) /* of the entries of one directory */

const char *const restore_volumes[RESTORE_VOLUMES] = {"blobs", "imports",
                                                      "keys", "logs", "raft"};

static bool has_entry(int dir, const char *name)
{
    struct stat st;

    return fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0;
}

static bool has_prefix(const char *name, const char *prefix)
{
    return strncmp(name, prefix, strlen(prefix)) == 0;
}

/* List a directory, each name with its NUL. readdir() need not return the right entries while they
 * are moved. The caller clears `out`, even after an error. */
static enum err list_names(int dir, struct buf *out, struct errmsg *em)
{
    DIR *d = files_list(dir, ".");
    const struct dirent *ent;
    enum err e = d != NULL ? ERR_OK : err_from_errno(errno);

    buf_init(out, NAMES_BYTES_MAX);
    while ((ent = io_read_folder(d, &e)) != NULL)
        if (strcmp(ent->d_name, ".") != 0 && strcmp(ent->d_name, "..") != 0)
            e = buf_add(out, ent->d_name, strlen(ent->d_name) + 1);
    if (d != NULL)
        closedir(d);
    if (e != ERR_OK)
        err_set(em, "list a directory: %s", err_text(e));
    return e;
}

/* Returns the name at `*at` and advances, or returns NULL at the end. */
static const char *next_name(const struct buf *names, size_t *at)
{
    const char *name;

    if (*at >= names->len)
        return NULL;
    name = (const char *)names->ptr + *at;
    *at += strlen(name) + 1;
    return name;
}

/* Such entries include a file system's snapshots, and the holders in a volume. */
static bool is_hidden(const char *name)
{
    return name[0] == '.' || strcmp(name, "lost+found") == 0;
}

/* Is this entry of the data directory, or of its `volume`, the operator's own? */
static bool is_unlisted(const char *volume, const char *name)
{
    char path[LINK_SIZE + NAME_MAX];

    snprintf(path, sizeof path, "%s%s%s", volume != NULL ? volume : "",
             volume != NULL ? "/" : "", name);
    return data_file_kind(path) == DATA_UNLISTED;
}

/* ---- opening --------------------------------------------------------------*/

static bool is_link(int dir, const char *name)
{
    struct stat st;

    return fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
           S_ISLNK(st.st_mode);
}

/* The device does not reveal a bind mount, and kernels before 5.8 lack the attribute. */
static bool is_mount_point(const struct restore_target *t, const char *name)
{
    struct statx extended;
    struct stat st;

    return (fstatat(t->root, name, &st, 0) == 0 &&
            st.st_dev != t->owner.st_dev) ||
           (statx(t->root, name, 0, 0, &extended) == 0 &&
            (extended.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0);
}

static void find_volumes(struct restore_target *t)
{
    for (size_t i = 0; i < RESTORE_VOLUMES; i++)
        t->is_volume[i] = is_link(t->root, restore_volumes[i]) ||
                          is_mount_point(t, restore_volumes[i]);
}

/* A wrong path must not move a backup, or the files of another program. */
static enum err check_contents(const struct restore_target *t, const char *path,
                               struct errmsg *em)
{
    struct buf names;
    const char *name;
    size_t at = 0;
    enum err e;

    /* A node leaves these two files. */
    if (has_entry(t->root, "firn.db") && !has_entry(t->root, "lock") &&
        !has_entry(t->root, "reserve")) {
        err_set(em,
                "%s is a backup, because no node has used it; give the node's "
                "directory, or a new or empty one, with --data-dir",
                path);
        return ERR_INVALID;
    }
    if (has_entry(t->root, "firn.db") || has_entry(t->root, RESTORE_PENDING) ||
        (has_entry(t->root, "key") && has_entry(t->root, "blobs")))
        return ERR_OK;
    e = list_names(t->root, &names, em);
    while (e == ERR_OK && (name = next_name(&names, &at)) != NULL) {
        if (is_hidden(name) || !is_unlisted(NULL, name))
            continue;
        err_set(em,
                "%s is not a data directory: it contains other files (%.80s); "
                "choose the node's directory, or a new or empty one",
                path, name);
        e = ERR_INVALID;
    }
    buf_clear(&names);
    return e;
}

/* A restore moves the node's directory `folder` as a whole, and then advises deleting it. */
static enum err check_folder(const struct restore_target *t, const char *folder,
                             struct errmsg *em)
{
    int dir = openat(t->root, folder,
                     O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    struct buf names;
    const char *name;
    size_t at = 0;
    enum err e;

    if (dir < 0)
        return ERR_OK;
    e = list_names(dir, &names, em);
    close(dir);
    while (e == ERR_OK && (name = next_name(&names, &at)) != NULL) {
        if (is_hidden(name) || !is_unlisted(folder, name))
            continue;
        err_set(em,
                "%s/%s/%s is not a file of the node, but a restore replaces "
                "that directory; move the file out of it",
                t->path, folder, name);
        e = ERR_INVALID;
    }
    buf_clear(&names);
    return e;
}

/* A volume keeps the operator's files. An unfinished restore has passed this check. */
static enum err check_folders(const struct restore_target *t, struct errmsg *em)
{
    enum err e;

    if (has_entry(t->root, RESTORE_PENDING))
        return ERR_OK;
    e = check_folder(t, "tmp", em);
    for (size_t i = 0; i < RESTORE_VOLUMES && e == ERR_OK; i++)
        if (!t->is_volume[i])
            e = check_folder(t, restore_volumes[i], em);
    return e;
}

static enum err take_lock(struct restore_target *t, const char *path,
                          struct errmsg *em)
{
    const int flags = O_RDWR | O_CLOEXEC | O_NOFOLLOW;
    enum err e;

    t->lock = openat(t->root, "lock", flags | O_CREAT | O_EXCL, 0600);
    t->is_lock_created = t->lock >= 0;
    if (t->lock < 0 && errno == EEXIST)
        t->lock = openat(t->root, "lock", flags);
    if (t->lock < 0 ||
        (t->is_lock_created && !clone_owner(t->lock, "", &t->owner)))
        return restore_failed(em, "lock", path);
    e = store_lock(t->lock, em);
    if (e == ERR_BUSY) {
        err_wrap(em, "%s", path);
        err_append(em, "\nStop the node first, or wait for the other restore.");
    }
    if (e != ERR_OK)
        return e;
    t->is_locked = true;
    t->lock_text_len = pread(t->lock, t->lock_text, sizeof t->lock_text, 0);
    (void)store_lock_sign(t->lock);
    return ERR_OK;
}

enum err restore_target_open(struct restore_target *t, const char *path,
                             struct errmsg *em)
{
    enum err e;

    *t = (struct restore_target){.root = -1, .lock = -1};
    files_make_parents(path);
    t->is_created = mkdir(path, 0700) == 0;
    if (!t->is_created && errno != EEXIST)
        return restore_failed(em, "create", path);
    if (realpath(path, t->path) != NULL)
        t->root = open(t->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (t->root < 0 || fstat(t->root, &t->owner) != 0)
        return restore_failed(em, "open", path);
    find_volumes(t);
    e = check_contents(t, path, em);
    if (e == ERR_OK)
        e = check_folders(t, em);
    return e == ERR_OK ? take_lock(t, path, em) : e;
}

bool restore_target_contains(const struct restore_target *t, int dir)
{
    struct stat volume;

    for (size_t i = 0; i < RESTORE_VOLUMES; i++)
        if (t->is_volume[i] &&
            fstatat(t->root, restore_volumes[i], &volume, 0) == 0 &&
            restore_is_inside(dir, &volume))
            return true;
    return restore_is_inside(dir, &t->owner);
}

bool restore_target_keeps(const struct restore_target *t, const char *path)
{
    const char *name = path, *volume = NULL;

    for (size_t i = 0; i < RESTORE_VOLUMES; i++) {
        size_t len = strlen(restore_volumes[i]);

        if (t->is_volume[i] && has_prefix(path, restore_volumes[i]) &&
            path[len] == '/') {
            volume = restore_volumes[i];
            name = path + len + 1;
        }
    }
    return strchr(name, '/') == NULL && is_unlisted(volume, name) &&
           has_entry(t->root, path);
}

void restore_target_close(struct restore_target *t, bool is_restored)
{
    /* A pid in the lock tells the next node that its predecessor has crashed. */
    if (t->is_locked && ftruncate(t->lock, 0) == 0 && !is_restored &&
        t->lock_text_len > 0)
        (void)!pwrite(t->lock, t->lock_text, (size_t)t->lock_text_len, 0);
    if (t->is_locked && t->is_lock_created && !is_restored)
        (void)unlinkat(t->root, "lock", 0);
    if (t->lock >= 0)
        close(t->lock);
    if (t->root >= 0)
        close(t->root);
    if (t->is_created && !is_restored)
        (void)rmdir(t->path);
}

/* ---- moving entries -------------------------------------------------------*/

/* `from` is the subdirectory that has the entry. The operator's files move only into the data
 * directory, as from the copy of a snapshot. */
static bool stays(const struct restore_target *t, const char *from,
                  const char *volume, const char *name)
{
    if (is_hidden(name) ||
        (strcmp(from, ".") == 0 && is_unlisted(volume, name)))
        return true;
    if (volume != NULL)
        return false;
    for (size_t i = 0; i < RESTORE_VOLUMES; i++)
        if (t->is_volume[i] && strcmp(name, restore_volumes[i]) == 0)
            return true;
    return strcmp(name, "lock") == 0 || strcmp(name, RESTORE_COPY) == 0 ||
           strcmp(name, RESTORE_READY) == 0 ||
           strcmp(name, RESTORE_PENDING) == 0 ||
           has_prefix(name, RESTORE_FORMER_PREFIX);
}

static enum err flush(int dir, struct errmsg *em)
{
    return fsync(dir) == 0 ? ERR_OK
                           : restore_failed(em, "flush", "a directory");
}

/* Nothing is replaced. Only a program that ignores the marker can have created a second entry of
 * the same name. */
static enum err move_entry(int from, int to, const char *name,
                           struct errmsg *em)
{
    if (!has_entry(to, name))
        return renameat(from, name, to, name) == 0
                   ? ERR_OK
                   : restore_failed(em, "move", name);
    err_set(em,
            "a program has created %.80s during an unfinished restore; move it "
            "out of the data directory, and repeat the command",
            name);
    return ERR_EXISTS;
}

/* Move and flush the entries of the subdirectory `from` into the subdirectory `to`. Either can be
 * ".", which is the data directory. `volume` is NULL for the top level. */
static enum err move_entries(const struct restore_target *t, const char *from,
                             const char *to, const char *volume,
                             struct errmsg *em)
{
    const char *const sides[] = {from, to};
    int dirs[] = {-1, -1};
    struct buf names = {0};
    const char *name;
    size_t at = 0;
    enum err e = ERR_OK;

    for (size_t i = 0; i < 2 && e == ERR_OK; i++) {
        char path[LINK_SIZE];

        snprintf(path, sizeof path, "%s%s%s", sides[i],
                 volume != NULL ? "/" : "", volume != NULL ? volume : "");
        e = restore_open_folder(t->root, path, &dirs[i], em);
    }
    if (e == ERR_OK)
        e = list_names(dirs[0], &names, em);
    while (e == ERR_OK && (name = next_name(&names, &at)) != NULL)
        if (!stays(t, from, volume, name))
            e = move_entry(dirs[0], dirs[1], name, em);
    buf_clear(&names);
    for (size_t i = 2; i-- > 0;) {
        if (e == ERR_OK)
            e = flush(dirs[i], em);
        if (dirs[i] >= 0)
            close(dirs[i]);
    }
    return e;
}

static bool has_volume_link(const struct restore_target *t, const char *holder,
                            size_t i)
{
    char path[LINK_SIZE];

    snprintf(path, sizeof path, "%s/%s", holder, restore_volumes[i]);
    return is_link(t->root, path);
}

/* move_entries() for the top level and all volumes. An interrupted switch may not have created
 * all links of RESTORE_PENDING. */
static enum err move_data(const struct restore_target *t, const char *from,
                          const char *to, struct errmsg *em)
{
    enum err e = move_entries(t, from, to, NULL, em);

    for (size_t i = 0; i < RESTORE_VOLUMES && e == ERR_OK; i++)
        if (t->is_volume[i] &&
            (strcmp(from, RESTORE_PENDING) != 0 || has_volume_link(t, from, i)))
            e = move_entries(t, from, to, restore_volumes[i], em);
    return e;
}

static enum err rename_holder(const struct restore_target *t, const char *from,
                              const char *to, struct errmsg *em)
{
    if (renameat(t->root, from, t->root, to) != 0)
        return restore_failed(em, "rename", from);
    return flush(t->root, em);
}

/* ---- holders: the directories for the copy and for the former data ---------*/

void restore_target_owner(const struct restore_target *t, int dir,
                          struct stat *out)
{
    if (fstat(dir, out) != 0 || out->st_uid == 0)
        *out = t->owner;
}

static enum err make_folder(const struct restore_target *t, int at,
                            const char *name, struct errmsg *em)
{
    struct stat owner;

    restore_target_owner(t, at, &owner);
    if (mkdirat(at, name, 0700) != 0 || !clone_owner(at, name, &owner))
        return restore_failed(em, "create", name);
    return flush(at, em);
}

/* Create `holder`, with links to a new directory ".`hidden`" in each volume. The directory precedes
 * its link, so a link to nowhere means that a volume is not mounted. */
static enum err make_holder(const struct restore_target *t, const char *holder,
                            const char *hidden, struct errmsg *em)
{
    enum err e = make_folder(t, t->root, holder, em);
    int dir = -1;

    if (e == ERR_OK)
        e = restore_open_folder(t->root, holder, &dir, em);
    for (size_t i = 0; i < RESTORE_VOLUMES && e == ERR_OK; i++) {
        const char *name = restore_volumes[i];
        char link[LINK_SIZE];
        int volume;

        if (!t->is_volume[i])
            continue;
        snprintf(link, sizeof link, "../%s/.%s", name, hidden);
        e = restore_open_folder(t->root, name, &volume, em);
        if (e != ERR_OK)
            break;
        e = make_folder(t, volume, strrchr(link, '/') + 1, em);
        if (e == ERR_OK && symlinkat(link, dir, name) != 0)
            e = restore_failed(em, "create a link to", name);
        if (e != ERR_OK)
            (void)unlinkat(volume, strrchr(link, '/') + 1, AT_REMOVEDIR);
        close(volume);
    }
    if (e == ERR_OK)
        e = flush(dir, em);
    if (dir >= 0)
        close(dir);
    return e;
}

/* Remove a holder that has nothing but links to empty directories. */
static enum err remove_empty_holder(const struct restore_target *t,
                                    const char *holder, struct errmsg *em)
{
    for (size_t i = 0; i < RESTORE_VOLUMES; i++) {
        char path[LINK_SIZE], link[LINK_SIZE] = "";

        snprintf(path, sizeof path, "%s/%s", holder, restore_volumes[i]);
        if (readlinkat(t->root, path, link, sizeof link - 1) < 0)
            continue;
        if (unlinkat(t->root, path, 0) != 0)
            return restore_failed(em, "remove", path);
        if (has_prefix(link, "../"))
            (void)unlinkat(t->root, link + strlen("../"), AT_REMOVEDIR);
    }
    if (unlinkat(t->root, holder, AT_REMOVEDIR) != 0)
        return restore_failed(em, "remove", holder);
    return flush(t->root, em);
}

/* Delete a directory of the copy, if it exists. Links are not followed. */
static enum err remove_tree(int at, const char *name, struct errmsg *em)
{
    struct buf names;
    const char *child;
    size_t next = 0;
    enum err e;
    int dir;

    if (!has_entry(at, name) || unlinkat(at, name, 0) == 0)
        return ERR_OK;
    dir = openat(at, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    if (dir < 0)
        return restore_failed(em, "remove", name);
    e = list_names(dir, &names, em);
    while (e == ERR_OK && (child = next_name(&names, &next)) != NULL)
        e = remove_tree(dir, child, em);
    buf_clear(&names);
    close(dir);
    if (e == ERR_OK && unlinkat(at, name, AT_REMOVEDIR) != 0)
        e = restore_failed(em, "remove", name);
    return e;
}

static enum err remove_copy(const struct restore_target *t, struct errmsg *em)
{
    enum err e = ERR_OK;

    for (size_t i = 0; i < RESTORE_VOLUMES && e == ERR_OK; i++) {
        int volume;

        if (!t->is_volume[i])
            continue;
        e = restore_open_folder(t->root, restore_volumes[i], &volume, em);
        if (e != ERR_OK)
            break;
        e = remove_tree(volume, "." RESTORE_COPY, em);
        close(volume);
    }
    if (e == ERR_OK)
        e = remove_tree(t->root, RESTORE_READY, em);
    return e == ERR_OK ? remove_tree(t->root, RESTORE_COPY, em) : e;
}

/* ---- the switch -----------------------------------------------------------*/

/* The steps of switch_data() in reverse. This function can be interrupted too. */
static enum err undo_switch(struct restore_target *t, struct errmsg *em)
{
    enum err e = ERR_OK;

    /* The switch used these volumes, whatever is mounted now. */
    for (size_t i = 0; i < RESTORE_VOLUMES; i++)
        t->is_volume[i] = has_volume_link(t, RESTORE_READY, i) ||
                          has_volume_link(t, RESTORE_COPY, i) ||
                          has_volume_link(t, RESTORE_PENDING, i);
    if (has_entry(t->root, RESTORE_READY)) {
        e = move_data(t, ".", RESTORE_READY, em);
        if (e == ERR_OK)
            e = rename_holder(t, RESTORE_READY, RESTORE_COPY, em);
    }
    if (e == ERR_OK)
        e = move_data(t, RESTORE_PENDING, ".", em);
    if (e == ERR_OK)
        e = remove_empty_holder(t, RESTORE_PENDING, em);
    find_volumes(t);
    return e;
}

enum err restore_target_undo(struct restore_target *t, struct errmsg *em)
{
    enum err e =
        has_entry(t->root, RESTORE_PENDING) ? undo_switch(t, em) : ERR_OK;

    return e == ERR_OK ? remove_copy(t, em) : e;
}

enum err restore_target_prepare(struct restore_target *t, int *copy,
                                struct errmsg *em)
{
    enum err e = restore_target_undo(t, em);

    if (e == ERR_OK)
        e = make_holder(t, RESTORE_COPY, RESTORE_COPY, em);
    return e == ERR_OK ? restore_open_folder(t->root, RESTORE_COPY, copy, em)
                       : e;
}

static enum err flush_copy(const struct restore_target *t, struct errmsg *em)
{
    enum err e =
        syncfs(t->root) == 0 ? ERR_OK : restore_failed(em, "flush", t->path);

    for (size_t i = 0; i < RESTORE_VOLUMES && e == ERR_OK; i++) {
        const char *name = restore_volumes[i];
        int volume;

        if (!t->is_volume[i])
            continue;
        e = restore_open_folder(t->root, name, &volume, em);
        if (e != ERR_OK)
            break;
        if (syncfs(volume) != 0)
            e = restore_failed(em, "flush", name);
        close(volume);
    }
    return e;
}

static bool is_name_used(const struct restore_target *t, const char *name)
{
    for (size_t i = 0; i < RESTORE_VOLUMES; i++) {
        char path[LINK_SIZE];

        snprintf(path, sizeof path, "%s/.%s", restore_volumes[i], name);
        if (has_entry(t->root, path))
            return true;
    }
    return has_entry(t->root, name);
}

static void choose_former_name(const struct restore_target *t,
                               char out[static FORMER_NAME_SIZE])
{
    time_t now = time(NULL);
    struct tm tm;

    do {
        strftime(out, FORMER_NAME_SIZE,
                 RESTORE_FORMER_PREFIX "%Y-%m-%dT%H%M%SZ", gmtime_r(&now, &tm));
        now++;
    } while (is_name_used(t, out));
}

/* Count the entries of the directory `path` that begin with `prefix`. An error counts as one. */
static uint64_t count_entries(const struct restore_target *t, const char *path,
                              const char *prefix)
{
    DIR *d = files_list(t->root, path);
    const struct dirent *ent;
    enum err e = d != NULL ? ERR_OK : ERR_IO;
    uint64_t count = 0;

    while ((ent = io_read_folder(d, &e)) != NULL)
        count += ent->d_name[0] != '.' && has_prefix(ent->d_name, prefix);
    if (d != NULL)
        closedir(d);
    return count + (e != ERR_OK);
}

/* List the directories of the former data, and remove them if a new node had none. */
static void report_former(const struct restore_target *t, const char *former,
                          struct restore *r)
{
    uint64_t entries = count_entries(t, former, "");

    snprintf(r->former[r->former_len++], sizeof *r->former, "%s/%s", t->path,
             former);
    for (size_t i = 0; i < RESTORE_VOLUMES; i++) {
        char path[LINK_SIZE];

        if (!t->is_volume[i])
            continue;
        snprintf(path, sizeof path, "%s/.%s", restore_volumes[i], former);
        entries += count_entries(t, path, "") - 1; /* without its link */
        snprintf(r->former[r->former_len++], sizeof *r->former, "%s/%s",
                 t->path, path);
    }
    if (entries == 0 && remove_empty_holder(t, former, NULL) == ERR_OK)
        r->former_len = 0;
}

static enum err switch_data(const struct restore_target *t, const char *former,
                            struct errmsg *em)
{
    enum err e = make_holder(t, RESTORE_PENDING, former, em);

    if (e == ERR_OK)
        e = move_data(t, ".", RESTORE_PENDING, em);
    if (e == ERR_OK)
        e = rename_holder(t, RESTORE_COPY, RESTORE_READY, em);
    if (e == ERR_OK)
        e = move_data(t, RESTORE_READY, ".", em);
    return e == ERR_OK ? rename_holder(t, RESTORE_PENDING, former, em) : e;
}

enum err restore_target_switch(struct restore_target *t, struct restore *r,
                               struct errmsg *em)
{
    char former[FORMER_NAME_SIZE];
    enum err e = flush_copy(t, em);

    r->earlier = count_entries(t, ".", RESTORE_FORMER_PREFIX);
    choose_former_name(t, former);
    if (e == ERR_OK)
        e = switch_data(t, former, em);
    /* If only the last flush has failed, the marker must return for restore_target_undo(). */
    if (e != ERR_OK && has_entry(t->root, former))
        (void)renameat(t->root, former, t->root, RESTORE_PENDING);
    if (e != ERR_OK)
        return e;
    (void)!remove_copy(t, NULL); /* only empty directories are left */
    report_former(t, former, r);
    return ERR_OK;
}
