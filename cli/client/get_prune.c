/* Every name is resolved relative to the descriptor of its folder, so a folder that is replaced by a
 * link during the walk cannot lead it outside.
 *
 * The walk precedes the download, and the deletions follow its list. On a case-insensitive file
 * system, a later walk would find "Readme" for the entry "README", and delete the file that was just
 * accepted. */
#include "cli/client/get_prune.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/array.h"
#include "base/io.h"
#include "cli/util/cli.h"
#include "formats/file_tree.h"

static const char MOUNT_POINT[] = "it is a mount point";

struct prune_item {
    char *path; /* NULL once it has been handled */
    uint64_t bytes;
    bool is_folder, is_blocking;
    bool
        is_silent; /* not counted; if it is a file, it is an incomplete download */
    bool
        unlocks_parent; /* the parent is deleted too, or the writer restores its mode */
};

struct pruner {
    struct prune_plan *plan;
    enum err e;
    const struct manifest_entry **sorted; /* those without a fault, by path */
    size_t len;
    /* Per element of `sorted`: the length of the longest local path that is a prefix of its path. */
    uint16_t *found_len;
    dev_t device; /* of the current top-level folder */
    /* The current local entry, with a NUL. There is space for one more name. */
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

static void report_path(const struct prune_plan *plan, const char *path,
                        bool is_folder, const char *why_not)
{
    char shown[MANIFEST_PATH_MAX + NAME_MAX + 3];

    snprintf(shown, sizeof shown, "%s%s", path, is_folder ? "/" : "");
    plan->config.report(plan->config.arg, shown, why_not);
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
static bool is_mount_point(int fd, dev_t device)
{
    struct statx st;

    return statx(fd, "", AT_EMPTY_PATH, 0, &st) != 0 ||
           makedev(st.stx_dev_major, st.stx_dev_minor) != device ||
           (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

/* Give the owner these permissions. Returns the earlier mode, or -1 if it has not changed. */
static int unlock_folder(const struct prune_plan *plan, int fd, unsigned bits)
{
    struct stat st;

    return !plan->config.is_dry_run && fstat(fd, &st) == 0 &&
                   (st.st_mode & bits) != bits &&
                   fchmod(fd, (st.st_mode & 07777) | bits) == 0
               ? (int)(st.st_mode & 07777)
               : -1;
}

static int open_below(int folder, const char *name)
{
    return openat(folder, name,
                  O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* ---- the walk: each function returns whether everything that it was given will be deleted ---- */

struct local_folder {
    int fd;
    bool is_top;
    bool may_unlock;
};

static bool add_item(struct pruner *p, const struct local_folder *parent,
                     const char *name, struct prune_item item)
{
    struct prune_plan *plan = p->plan;
    struct stat st;

    item.unlocks_parent = parent->may_unlock;
    if (!item.is_folder &&
        fstatat(parent->fd, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
        st.st_nlink == 1)
        item.bytes = (uint64_t)st.st_blocks * 512;
    if (ARRAY_GROW(plan->items, plan->len, plan->cap) == ERR_OK)
        item.path = strdup(p->path);
    if (item.path == NULL) {
        p->e = ERR_NOMEM;
        return false;
    }
    plan->items[plan->len++] = item;
    return true;
}

static void mark_blocking(struct prune_plan *plan, size_t first)
{
    for (size_t i = first; i < plan->len; i++)
        plan->items[i].is_blocking = true;
}

static bool plan_content(struct pruner *p, const struct local_folder *folder);

static bool plan_folder(struct pruner *p, const struct local_folder *parent,
                        const char *name, size_t at)
{
    bool is_listed = lists_folder(p, at);
    struct local_folder folder = {.fd = open_below(parent->fd, name),
                                  .may_unlock = !is_listed || is_at(p, at)};

    if (folder.fd < 0) {
        report_path(p->plan, p->path, true, strerror(errno));
        return false;
    }
    if (is_mount_point(folder.fd, p->device)) {
        close(folder.fd);
        if (!is_listed)
            report_path(p->plan, p->path, true, MOUNT_POINT);
        return false;
    }
    return plan_content(p, &folder) && !is_listed &&
           add_item(p, parent, name, (struct prune_item){.is_folder = true});
}

static bool plan_entry(struct pruner *p, const struct local_folder *parent,
                       const char *name, unsigned type)
{
    const struct prune_config *config = &p->plan->config;
    size_t at = find_position(p), first = p->plan->len;
    bool is_listed = is_at(p, at) || is_inside(p, at), is_deleted;
    bool is_same_kind = is_listed && lists_folder(p, at) == S_ISDIR(type) &&
                        (S_ISDIR(type) || S_ISREG(type) || S_ISLNK(type));

    if (is_listed)
        p->found_len[at] = (uint16_t)p->path_len;
    /* The writer compares a file or link, and replaces it atomically. */
    if (is_same_kind && !S_ISDIR(type))
        return false;
    if (!S_ISDIR(type) && tree_is_part(name, strlen(name)))
        return add_item(
            p, parent, name,
            (struct prune_item){.is_silent = true, .is_blocking = true});
    if (config->protects(config->arg, p->path, S_ISDIR(type)))
        return false;
    if (p->path_len > MANIFEST_PATH_MAX) {
        report_path(p->plan, p->path, S_ISDIR(type), "the path is too long");
        return false;
    }
    is_deleted = S_ISDIR(type)
                     ? plan_folder(p, parent, name, at)
                     : add_item(p, parent, name, (struct prune_item){0});
    if (is_deleted && is_listed)
        mark_blocking(p->plan, first);
    for (; is_deleted && (is_at(p, at) || is_inside(p, at)); at++)
        p->plan->absent[p->sorted[at] - config->entries] = true;
    return is_deleted;
}

/* Append a name of at most NAME_MAX bytes to the first `len` bytes of the path. */
static const char *set_name(struct pruner *p, size_t len, struct slice name)
{
    p->path[len] = '/';
    memcpy(p->path + len + 1, name.ptr, name.len);
    p->path_len = len + 1 + name.len;
    p->path[p->path_len] = '\0';
    return p->path + len + 1;
}

static void cut_path(struct pruner *p, size_t len)
{
    p->path[len] = '\0';
    p->path_len = len;
}

/* A listed name may exist although the folder was read without finding it. The file system then takes
 * another name for it, so the folder's items from `first` on are in the way. */
static void find_aliases(struct pruner *p, const struct local_folder *folder,
                         size_t first)
{
    size_t at = find_position(p), len = p->path_len;
    struct slice last = {0};

    for (at += is_at(p, at); is_inside(p, at); at++) {
        struct slice path = p->sorted[at]->path;
        struct slice rest = {path.ptr + len + 1, path.len - len - 1};
        const char *name;

        if (slice_equal(manifest_top(&rest), last))
            continue;
        last = manifest_top(&rest);
        if (p->found_len[at] > len)
            continue;
        name = set_name(p, len, last);
        /* FUSE would remember a folder under the listed name, unless it is deleted under that too. */
        if (faccessat(folder->fd, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0 &&
            add_item(p, folder, name,
                     (struct prune_item){.is_folder = true, .is_silent = true}))
            mark_blocking(p->plan, first);
        cut_path(p, len);
    }
}

/* A top-level folder may be the root of a file system, which needs its lost+found. */
static bool plan_names(struct pruner *p, const struct local_folder *folder,
                       DIR *dir)
{
    size_t len = p->path_len;
    const struct dirent *de;
    bool is_empty = true;
    enum err e = ERR_OK;

    while (p->e == ERR_OK && (de = io_read_folder(dir, &e)) != NULL) {
        size_t name_len = strlen(de->d_name);
        unsigned type = find_type(folder->fd, de);

        if (interrupt_seen())
            p->e = ERR_CANCELLED;
        if (strcmp(de->d_name, ".") == 0 || strcmp(de->d_name, "..") == 0)
            continue;
        if (type == 0 || name_len > NAME_MAX ||
            (folder->is_top && strcmp(de->d_name, "lost+found") == 0)) {
            is_empty = false;
            continue;
        }
        set_name(p, len, slice_of_string(de->d_name));
        is_empty &= plan_entry(p, folder, de->d_name, type);
    }
    cut_path(p, len);
    if (e != ERR_OK)
        report_path(p->plan, p->path, true, err_text(e));
    return is_empty && e == ERR_OK;
}

/* Closes the folder. */
static bool plan_content(struct pruner *p, const struct local_folder *folder)
{
    DIR *dir = fdopendir(folder->fd);
    size_t first = p->plan->len;
    bool is_empty;
    int mode;

    if (dir == NULL) {
        report_path(p->plan, p->path, true, strerror(errno));
        close(folder->fd);
        return false;
    }
    mode =
        folder->may_unlock ? unlock_folder(p->plan, folder->fd, S_IXUSR) : -1;
    is_empty = plan_names(p, folder, dir);
    if (p->plan->len > first)
        find_aliases(p, folder, first);
    if (mode >= 0)
        (void)!fchmod(folder->fd, (mode_t)mode);
    closedir(dir);
    return is_empty;
}

/* Has the list only folders at and below the current path, from its entry `at` on? */
static bool lists_only_folders(const struct pruner *p, size_t at)
{
    for (; is_at(p, at) || is_inside(p, at); at++)
        if (p->sorted[at]->kind != MANIFEST_FOLDER)
            return false;
    return true;
}

/* `at` is the first entry with the current top-level name. If that name is not a folder here, the
 * writer creates the folder or reports the conflict. */
static void plan_top(struct pruner *p, int root, size_t at)
{
    const struct prune_config *config = &p->plan->config;
    struct slice top = current_path(p);
    struct local_folder folder = {.is_top = true, .may_unlock = is_at(p, at)};
    size_t first = p->plan->len;
    struct stat st;

    if (!lists_folder(p, at) || config->protects(config->arg, p->path, true))
        return;
    folder.fd = tree_open_top(root, &top);
    if (folder.fd < 0)
        return;
    p->device = fstat(folder.fd, &st) == 0 ? st.st_dev : 0;
    (void)plan_content(p, &folder);
    while (first < p->plan->len && p->plan->items[first].is_silent)
        first++;
    if (first < p->plan->len && lists_only_folders(p, at))
        p->plan->emptied = manifest_top(&p->sorted[at]->path);
}

static void plan_tops(struct pruner *p)
{
    int root = open(p->plan->config.target, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (root < 0)
        return;
    for (size_t at = 0; at < p->len; at++) {
        struct slice top = manifest_top(&p->sorted[at]->path);

        if (slice_equal(top, current_path(p)))
            continue;
        memcpy(p->path, top.ptr, top.len);
        p->path[top.len] = '\0';
        p->path_len = top.len;
        plan_top(p, root, at);
    }
    close(root);
}

static void count_items(struct prune_plan *plan)
{
    plan->pending = 0;
    plan->bytes = 0;
    plan->has_blocking = false;
    for (size_t i = 0; i < plan->len; i++) {
        const struct prune_item *item = &plan->items[i];

        if (item->path == NULL)
            continue;
        plan->pending += !item->is_silent;
        plan->bytes += item->bytes;
        plan->has_blocking |= item->is_blocking && !item->is_silent;
    }
}

enum err prune_plan(struct prune_plan *plan, const struct prune_config *config)
{
    const size_t size = sizeof(const struct manifest_entry *);
    struct pruner p = {.plan = plan,
                       .sorted = calloc(config->len + 1, size),
                       .found_len = calloc(config->len + 1, sizeof(uint16_t))};

    *plan = (struct prune_plan){
        .config = *config, .absent = calloc(config->len + 1, sizeof(bool))};
    p.e = p.sorted != NULL && p.found_len != NULL && plan->absent != NULL
              ? manifest_check(config->entries, config->len)
              : ERR_NOMEM;
    if (p.e == ERR_OK) {
        for (size_t i = 0; i < config->len; i++)
            if (config->entries[i].fault == NULL)
                p.sorted[p.len++] = &config->entries[i];
        qsort(p.sorted, p.len, size, compare_entries);
        plan_tops(&p);
        count_items(plan);
    }
    free(p.sorted);
    free(p.found_len);
    return p.e;
}

/* ---- the deletions ---- */

/* The folder of the latest deletion. */
struct parent_folder {
    char path[MANIFEST_PATH_MAX + NAME_MAX + 2];
    int fd;
    int errnum; /* why `fd` is -1 */
};

/* Returns -1 and sets errno on failure. Changes `path`. */
static int open_path(const struct prune_plan *plan, char *path)
{
    struct slice top = slice_of_string(strsep(&path, "/"));
    int root = open(plan->config.target, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int fd = root >= 0 ? tree_open_top(root, &top) : -1, errnum = errno;
    struct stat st = {0};

    if (root >= 0)
        close(root);
    if (fd >= 0)
        (void)!fstat(fd, &st);
    while (fd >= 0 && path != NULL) {
        int next = open_below(fd, strsep(&path, "/"));

        errnum = errno;
        close(fd);
        fd = next;
        if (fd >= 0 && is_mount_point(fd, st.st_dev)) {
            close(fd);
            fd = -1;
            errnum = EBUSY;
        }
    }
    errno = errnum;
    return fd;
}

static void close_parent(const struct prune_plan *plan,
                         struct parent_folder *parent)
{
    if (parent->fd < 0)
        return;
    if (plan->flushes)
        (void)!fsync(parent->fd);
    close(parent->fd);
    parent->fd = -1;
}

/* Returns 0, or the errno of the failure. */
static int delete_item(const struct prune_plan *plan,
                       const struct prune_item *item,
                       struct parent_folder *parent)
{
    const char *name = strrchr(item->path, '/') + 1;
    char path[sizeof parent->path];

    snprintf(path, sizeof path, "%.*s", (int)(name - 1 - item->path),
             item->path);
    if (strcmp(path, parent->path) != 0) {
        close_parent(plan, parent);
        memcpy(parent->path, path, strlen(path) + 1);
        parent->fd = open_path(plan, path);
        parent->errnum = errno;
        /* The sender may have made the folder read-only. */
        if (parent->fd >= 0 && item->unlocks_parent)
            (void)unlock_folder(plan, parent->fd, S_IRWXU);
    }
    if (parent->fd < 0)
        return parent->errnum;
    if (item->is_silent && !item->is_folder)
        return tree_remove_part(parent->fd, name) ? 0 : errno;
    return unlinkat(parent->fd, name, item->is_folder ? AT_REMOVEDIR : 0) == 0
               ? 0
               : errno;
}

/* A folder is not empty if one of its entries has been reported, or is new. */
static void report_item(const struct prune_plan *plan,
                        const struct prune_item *item, int errnum)
{
    if (item->is_silent || errnum == ENOTEMPTY)
        return;
    report_path(plan, item->path, item->is_folder,
                errnum == 0 || errnum == ENOENT ? NULL
                : errnum == EBUSY               ? MOUNT_POINT
                                                : strerror(errnum));
}

enum err prune_delete(struct prune_plan *plan, enum prune_part part)
{
    struct parent_folder parent = {.fd = -1};

    for (size_t i = 0; i < plan->len && !interrupt_seen(); i++) {
        struct prune_item *item = &plan->items[i];

        if (item->path == NULL ||
            (part == PRUNE_BLOCKING && !item->is_blocking))
            continue;
        report_item(plan, item,
                    plan->config.is_dry_run ? 0
                                            : delete_item(plan, item, &parent));
        free(item->path);
        item->path = NULL;
    }
    close_parent(plan, &parent);
    count_items(plan);
    return interrupt_seen() ? ERR_CANCELLED : ERR_OK;
}

void prune_clear(struct prune_plan *plan)
{
    for (size_t i = 0; i < plan->len; i++)
        free(plan->items[i].path);
    free(plan->items);
    free(plan->absent);
    *plan = (struct prune_plan){0};
}
