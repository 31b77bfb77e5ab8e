/* Every name is resolved relative to the descriptor of its folder, so a folder that is replaced by a
 * link during the walk cannot lead it outside.
 *
 * The deletions precede the download. On a case-insensitive file system, a later walk would find
 * "Readme" for the entry "README", and delete the file that was just accepted. */
#include "cli/client/get_prune.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/io.h"
#include "cli/util/cli.h"
#include "formats/file_tree.h"

static const char MOUNT_POINT[] = "it is a mount point";

struct pruner {
    const struct prune_config *config;
    const struct manifest_entry **sorted; /* those without a fault, by path */
    size_t len;
    bool *absent;
    dev_t device; /* of the current top-level folder */
    /* The current local entry. There is space for one more name, a slash and a NUL. */
    char path[MANIFEST_PATH_MAX + NAME_MAX + 3];
    size_t path_len;
};

/* ---- the list ---- */

static int compare_entries(const void *a, const void *b)
{
    const struct manifest_entry *const *x = a, *const *y = b;

    return manifest_compare(&(*x)->path, &(*y)->path);
}

static struct slice current_path(const struct pruner *p)
{
    return (struct slice){(const uint8_t *)p->path, p->path_len};
}

/* The position of the first entry that is not before the current path. */
static size_t find_position(const struct pruner *p)
{
    struct slice path = current_path(p);
    size_t low = 0, high = p->len;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (manifest_compare(&p->sorted[middle]->path, &path) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool is_at(const struct pruner *p, size_t at)
{
    return at < p->len && slice_equal(p->sorted[at]->path, current_path(p));
}

static bool is_inside(const struct pruner *p, size_t at)
{
    struct slice path = current_path(p);

    return at < p->len && manifest_is_below(&p->sorted[at]->path, &path);
}

/* Does the list have a folder at the current path? A folder with content needs no entry. */
static bool lists_folder(const struct pruner *p, size_t at)
{
    return is_at(p, at) ? p->sorted[at]->kind == MANIFEST_FOLDER
                        : is_inside(p, at);
}

/* ---- local entries ---- */

static void report_path(struct pruner *p, bool is_folder, const char *why_not)
{
    p->path[p->path_len] = is_folder ? '/' : '\0';
    p->path[p->path_len + 1] = '\0';
    p->config->report(p->config->arg, p->path, why_not);
}

/* Returns the S_IFMT bits, or 0 if the entry has vanished or cannot be examined. */
static unsigned find_type(int folder, const struct dirent *de)
{
    struct stat st;

    if (de->d_type != DT_UNKNOWN)
        return DTTOIF(de->d_type);
    return fstatat(folder, de->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0
               ? st.st_mode & S_IFMT
               : 0;
}

/* A bind mount can have the device of its parent. Linux reports it since 5.8. */
static bool is_mount_point(const struct pruner *p, int fd)
{
    struct statx st;

    return statx(fd, "", AT_EMPTY_PATH, 0, &st) != 0 ||
           makedev(st.stx_dev_major, st.stx_dev_minor) != p->device ||
           (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

/* The sender may have made the folder read-only. If it remains, the writer restores its mode. */
static void allow_deletions(const struct pruner *p, int fd)
{
    struct stat st;

    if (!p->config->is_dry_run && fstat(fd, &st) == 0 &&
        (st.st_mode & S_IRWXU) != S_IRWXU)
        (void)!fchmod(fd, (st.st_mode & 07777) | S_IRWXU);
}

static bool unlink_entry(struct pruner *p, int folder, const char *name,
                         bool is_folder)
{
    bool is_deleted =
        p->config->is_dry_run ||
        unlinkat(folder, name, is_folder ? AT_REMOVEDIR : 0) == 0 ||
        errno == ENOENT;

    report_path(p, is_folder,
                is_deleted       ? NULL
                : errno == EBUSY ? MOUNT_POINT
                                 : strerror(errno));
    return is_deleted;
}

/* ---- the walk: each function returns whether it has deleted everything that it was given ---- */

static bool prune_content(struct pruner *p, int fd, bool is_top);

static bool prune_folder(struct pruner *p, int parent, const char *name,
                         size_t at)
{
    bool is_listed = lists_folder(p, at);
    int fd =
        openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

    if (fd < 0) {
        report_path(p, true, strerror(errno));
        return false;
    }
    if (is_mount_point(p, fd)) {
        close(fd);
        if (!is_listed)
            report_path(p, true, MOUNT_POINT);
        return false;
    }
    if (!is_listed || is_at(p, at))
        allow_deletions(p, fd);
    return prune_content(p, fd, false) && !is_listed &&
           unlink_entry(p, parent, name, true);
}

static bool prune_entry(struct pruner *p, int folder, const char *name,
                        unsigned type)
{
    size_t at = find_position(p);
    bool is_deleted;

    if (p->path_len > MANIFEST_PATH_MAX) {
        report_path(p, S_ISDIR(type), "the path is too long");
        return false;
    }
    if (S_ISDIR(type)) {
        is_deleted = prune_folder(p, folder, name, at);
    } else if (is_at(p, at) && !lists_folder(p, at) &&
               (S_ISREG(type) || S_ISLNK(type))) {
        return false; /* the writer compares it, and replaces it atomically */
    } else if (tree_is_part(name, strlen(name))) {
        return p->config->is_dry_run || tree_remove_part(folder, name);
    } else {
        is_deleted = unlink_entry(p, folder, name, false);
    }
    for (; is_deleted && (is_at(p, at) || is_inside(p, at)); at++)
        p->absent[p->sorted[at] - p->config->entries] = true;
    return is_deleted;
}

/* Closes `fd`. A top-level folder may be the root of a file system, which needs its lost+found. */
static bool prune_content(struct pruner *p, int fd, bool is_top)
{
    DIR *dir = fdopendir(fd);
    size_t len = p->path_len;
    const struct dirent *de;
    bool is_empty = true;
    enum err e = ERR_OK;

    if (dir == NULL) {
        report_path(p, true, strerror(errno));
        close(fd);
        return false;
    }
    while (!interrupt_seen() && (de = io_read_folder(dir, &e)) != NULL) {
        size_t name_len = strlen(de->d_name);
        unsigned type = find_type(fd, de);

        if (strcmp(de->d_name, ".") == 0 || strcmp(de->d_name, "..") == 0)
            continue;
        if (type == 0 || name_len > NAME_MAX ||
            (is_top && strcmp(de->d_name, "lost+found") == 0)) {
            is_empty = false;
            continue;
        }
        p->path[len] = '/';
        memcpy(p->path + len + 1, de->d_name, name_len);
        p->path_len = len + 1 + name_len;
        is_empty &= prune_entry(p, fd, de->d_name, type);
    }
    closedir(dir);
    p->path_len = len;
    if (e != ERR_OK)
        report_path(p, true, err_text(e));
    return is_empty && e == ERR_OK && !interrupt_seen();
}

/* `at` is the first entry with the current top-level name. If that name is not a folder here, the
 * writer creates the folder or reports the conflict. */
static void prune_top(struct pruner *p, int root, size_t at)
{
    struct slice top = current_path(p);
    int fd = lists_folder(p, at) ? tree_open_top(root, &top) : -1;
    struct stat st;

    if (fd < 0)
        return;
    p->device = fstat(fd, &st) == 0 ? st.st_dev : 0;
    if (is_at(p, at))
        allow_deletions(p, fd);
    (void)prune_content(p, fd, true);
}

static void prune_tops(struct pruner *p)
{
    int root = open(p->config->target, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (root < 0)
        return;
    for (size_t at = 0; at < p->len; at++) {
        struct slice top = manifest_top(&p->sorted[at]->path);

        if (slice_equal(top, current_path(p)))
            continue;
        memcpy(p->path, top.ptr, top.len);
        p->path_len = top.len;
        prune_top(p, root, at);
    }
    close(root);
}

enum err prune_target(const struct prune_config *config, bool **absent)
{
    const size_t size = sizeof(const struct manifest_entry *);
    struct pruner p = {.config = config,
                       .sorted = calloc(config->len + 1, size),
                       .absent = calloc(config->len + 1, sizeof *p.absent)};
    enum err e = p.sorted != NULL && p.absent != NULL
                     ? manifest_check(config->entries, config->len)
                     : ERR_NOMEM;

    *absent = p.absent;
    if (e == ERR_OK) {
        for (size_t i = 0; i < config->len; i++)
            if (config->entries[i].fault == NULL)
                p.sorted[p.len++] = &config->entries[i];
        qsort(p.sorted, p.len, size, compare_entries);
        prune_tops(&p);
    }
    free(p.sorted);
    return e == ERR_OK && interrupt_seen() ? ERR_CANCELLED : e;
}
