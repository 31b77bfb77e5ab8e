/* The list is built in three steps:
 *
 *   1. read_roots() adds the paths from the command line.
 *   2. read_folder() appends the content of each folder in the list. The
 *      list serves as the queue, so only one folder is open at a time.
 *   3. take_items() sorts the list and drops the implied folders. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "cli/util/cli.h"
#include "cli/util/exclude.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"
#include "cli/util/tree_read.h"
#include "cli/util/uncarried.h"

struct tree_item {
    struct manifest_entry entry; /* its path is a suffix of `source` */
    struct file_stamp stamp;
    char *source;
    char *target;       /* only for a link */
    bool is_unreadable; /* a folder that cannot be opened */
};

struct tree_scan {
    struct tree_item *items;
    size_t len;
    size_t cap;
    uid_t user; /* the effective user */
    size_t unreadable;
    struct buf skipped; /* as in struct tree_list */
    bool lacks_memory;
    struct errmsg first;      /* the first unreadable path and its error */
    struct errmsg unstorable; /* the first path with a fault, and that fault */
    const struct tree_read_config *config;
};

static enum err fail_errno(struct errmsg *em, const char *path)
{
    int errnum = errno;

    err_set(em, "%s: %s", path, strerror(errnum));
    return err_from_errno(errnum);
}

static void clear_items(struct tree_scan *w)
{
    for (size_t i = 0; i < w->len; i++) {
        free(w->items[i].source);
        free(w->items[i].target);
    }
    free(w->items);
}

/* ---- exclusions ---- */

static bool is_excluded(const struct tree_scan *w, const char *source,
                        size_t name_at, bool is_folder)
{
    const struct exclude_path path = {
        .source = source, .name_at = name_at, .is_folder = is_folder};

    return w->config->excludes != NULL &&
           exclude_matches(w->config->excludes, &path);
}

static enum err check_rules(const struct tree_scan *w, const char *source,
                            size_t name_at, struct errmsg *em)
{
    struct slice parent = {(const uint8_t *)source, name_at};
    struct slice top = slice_of_string(source + name_at);

    return w->config->excludes != NULL && exclude_has_namesake(parent, top)
               ? exclude_check_namesake(w->config->excludes, top, em)
               : ERR_OK;
}

/* Users mistake such a pattern for a local path, or paste it with white space, and then share what
 * it should protect. */
static void note_unused_patterns(const struct tree_scan *w)
{
    const char *given;

    for (size_t i = 0;
         (given = opts_nth(w->config->opts, "exclude", i)) != NULL; i++) {
        struct errmsg warning = {0};
        char shown[ERRMSG_MAX / 2];

        term_clean(given, shown, sizeof shown);
        err_set(&warning,
                "warning: --exclude \"%s\" has stray white space. Each of its "
                "lines also counts as a pattern without that space.",
                shown);
        if (exclude_has_stray_space(given))
            cli_complain(ERR_OK, &warning);
    }
    for (size_t i = 0; i < w->config->excludes->len; i++) {
        const struct exclude_rule *r = &w->config->excludes->rules[i];

        given = r->text;
        if (!r->is_used && !r->is_incidental && !r->is_from_file &&
            (*given == '/' || strncmp(given, "./", 2) == 0))
            cli_note(
                w->config->cli,
                "Warning: --exclude %s matches nothing. Such a pattern starts "
                "inside a folder that the command names.",
                given);
    }
}

/* ---- one file, folder or link ---- */

static void add_skipped(struct tree_scan *w, const char *path)
{
    struct slice s = slice_of_string(path);

    if (manifest_path_fault(&s) == NULL &&
        buf_add(&w->skipped, path, s.len + 1) != ERR_OK)
        w->lacks_memory = true;
}

static void note_unreadable(struct tree_scan *w, const char *source,
                            size_t name_at)
{
    bool has_vanished = errno == ENOENT;
    const char *why = has_vanished ? TREE_VANISHED : strerror(errno);

    if (!has_vanished && w->unreadable++ == 0)
        err_set(&w->first, "%s (%s)",
                manifest_show(slice_of_string(source)).text, why);
    w->config->note(w->config->arg, source, why);
    if (!has_vanished)
        add_skipped(w, source + name_at);
}

/* Takes ownership of `source` and `target`. */
static enum err add_item(struct tree_scan *w, char *source, size_t name_at,
                         const struct stat *st, char *target)
{
    struct tree_item *item;

    if (ARRAY_GROW(w->items, w->len, w->cap) != ERR_OK) {
        free(source);
        free(target);
        return ERR_NOMEM;
    }
    item = &w->items[w->len++];
    *item = (struct tree_item){
        .stamp = file_stamp_of(st), .source = source, .target = target};
    item->entry.path.ptr = (const uint8_t *)source + name_at;
    item->entry.path.len = strlen(source + name_at);
    if (opts_has(w->config->opts, "times"))
        item->entry.mtime = manifest_time_make(st->st_mtim.tv_sec,
                                               (uint64_t)st->st_mtim.tv_nsec);
    if (target != NULL) {
        item->entry.kind = MANIFEST_LINK;
        item->entry.target.ptr = (const uint8_t *)target;
        item->entry.target.len = strlen(target);
        return ERR_OK;
    }
    item->entry.kind = S_ISDIR(st->st_mode) ? MANIFEST_FOLDER : MANIFEST_FILE;
    item->entry.mode = st->st_mode & 0777;
    item->entry.size = S_ISDIR(st->st_mode) ? 0 : (uint64_t)st->st_size;
    return ERR_OK;
}

/* Returns the reason for skipping a path, or NULL. */
static const char *find_reason(const char *path, const struct stat *st)
{
    const char *name = strrchr(path, '/');

    name = name != NULL ? name + 1 : path;
    if (!S_ISREG(st->st_mode) && !S_ISDIR(st->st_mode) && !S_ISLNK(st->st_mode))
        return S_ISSOCK(st->st_mode)   ? "is a socket"
               : S_ISFIFO(st->st_mode) ? "is a pipe"
                                       : "is a device";
    if (tree_is_part(name, strlen(name)))
        return "is an incomplete download";
    return NULL;
}

/* Even --skip-unreadable cannot skip such a path: the collection could not record it, so a mirror
 * would delete its copy. */
static bool check_path(struct tree_scan *w, const char *source, size_t name_at)
{
    struct slice path = slice_of_string(source + name_at);
    const char *fault = manifest_path_fault(&path);

    if (fault == NULL)
        return true;
    if (w->unstorable.text[0] == '\0')
        err_set(&w->unstorable, "%s (%s)",
                manifest_show(slice_of_string(source)).text, fault);
    w->config->note(w->config->arg, source, fault);
    return false;
}

/* The mode decides for the user's own files, which saves a system call for each.
 * If a security module then denies access, the upload reports the file. */
static bool is_readable(const struct tree_scan *w, const char *source,
                        const struct stat *st)
{
    return (st->st_uid == w->user && (st->st_mode & S_IRUSR) != 0) ||
           faccessat(AT_FDCWD, source, R_OK, AT_EACCESS) == 0;
}

/* Takes ownership of `source`. The path in the list begins at `name_at`. */
static enum err read_item(struct tree_scan *w, char *source, size_t name_at,
                          const struct stat *st)
{
    const char *reason = find_reason(source + name_at, st);
    const char *slash = strrchr(source + name_at, '/');
    char target[MANIFEST_PATH_MAX + 1];
    char *copy = NULL;

    if (is_excluded(w, source, name_at, S_ISDIR(st->st_mode)) ||
        (S_ISDIR(st->st_mode) && slash != NULL &&
         w->config->skips_folder != NULL &&
         w->config->skips_folder(slash + 1))) {
        free(source);
        return ERR_OK;
    }
    if (reason != NULL)
        w->config->note(w->config->arg, source, reason);
    if (reason != NULL || !check_path(w, source, name_at)) {
        free(source);
        return ERR_OK;
    }
    if (S_ISLNK(st->st_mode)) {
        ssize_t len = readlink(source, target, sizeof target);

        if (len >= 0)
            copy = strndup(target, (size_t)len);
        else
            note_unreadable(w, source, name_at);
        if (copy == NULL) {
            free(source);
            return len >= 0 ? ERR_NOMEM : ERR_OK;
        }
    } else if (S_ISREG(st->st_mode) && !is_readable(w, source, st)) {
        note_unreadable(w, source, name_at);
        free(source);
        return ERR_OK;
    }
    if (w->config->uncarried != NULL)
        uncarried_add(w->config->uncarried, source, st);
    return add_item(w, source, name_at, st, copy);
}

/* ---- folders ---- */

static enum err read_folder(struct tree_scan *w, size_t i)
{
    /* Keep the string, not the item: the array moves when it grows. */
    const char *folder = w->items[i].source;
    size_t name_at =
        (size_t)((const char *)w->items[i].entry.path.ptr - folder);
    DIR *dir = opendir(folder);
    enum err e = ERR_OK;
    struct dirent *de;

    if (dir == NULL) {
        note_unreadable(w, folder, name_at);
        w->items[i].is_unreadable = true;
        return ERR_OK;
    }
    for (errno = 0; e == ERR_OK && (de = readdir(dir)) != NULL; errno = 0) {
        struct stat st;
        char *source;

        if (strcmp(de->d_name, ".") == 0 || strcmp(de->d_name, "..") == 0)
            continue;
        if (asprintf(&source, "%s/%s", folder, de->d_name) < 0) {
            e = ERR_NOMEM;
        } else if (fstatat(dirfd(dir), de->d_name, &st, AT_SYMLINK_NOFOLLOW) ==
                   0) {
            e = read_item(w, source, name_at, &st);
        } else {
            if (!is_excluded(w, source, name_at, de->d_type == DT_DIR))
                note_unreadable(w, source, name_at);
            free(source);
        }
    }
    if (e == ERR_OK && errno != 0)
        note_unreadable(w, folder, name_at);
    closedir(dir);
    return e;
}

/* ---- the paths of the command line ---- */

struct scan_root {
    char *source;    /* without a trailing "/" */
    size_t name_at;  /* offset of the last component */
    const char *arg; /* as the user wrote it */
};

/* "." and ".." are replaced by the real names of those folders. */
static enum err find_root(const char *arg, struct scan_root *out,
                          struct errmsg *em)
{
    const char *name;
    size_t len = strlen(arg);

    while (len > 1 && arg[len - 1] == '/')
        len--;
    out->arg = arg;
    out->source = strndup(arg, len);
    if (out->source == NULL)
        return ERR_NOMEM;
    name = path_last_part(out->source);
    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0) {
        free(out->source);
        out->source = realpath(arg, NULL);
        if (out->source == NULL)
            return fail_errno(em, arg);
        name = path_last_part(out->source);
    }
    out->name_at = (size_t)(name - out->source);
    if (*name != '\0')
        return ERR_OK;
    err_set(em, "\"%s\" cannot be sent, because it has no name", arg);
    return ERR_INVALID;
}

static int compare_roots(const void *a, const void *b)
{
    const struct scan_root *x = a, *y = b;

    return strcmp(x->source + x->name_at, y->source + y->name_at);
}

static enum err check_names(struct scan_root *roots, size_t len,
                            struct errmsg *em)
{
    qsort(roots, len, sizeof *roots, compare_roots);
    for (size_t i = 1; i < len; i++)
        if (compare_roots(&roots[i - 1], &roots[i]) == 0) {
            err_set(em, "\"%s\" and \"%s\" have the same name; rename one",
                    roots[i - 1].arg, roots[i].arg);
            return ERR_INVALID;
        }
    return ERR_OK;
}

static enum err read_roots(struct tree_scan *w, const char *const *paths,
                           size_t len, struct errmsg *em)
{
    struct scan_root *roots = calloc(len > 0 ? len : 1, sizeof *roots);
    enum err e = roots != NULL ? ERR_OK : ERR_NOMEM;

    for (size_t i = 0; e == ERR_OK && i < len; i++)
        e = find_root(paths[i], &roots[i], em);
    if (e == ERR_OK)
        e = check_names(roots, len, em);
    for (size_t i = 0; e == ERR_OK && i < len; i++)
        e = check_rules(w, roots[i].source, roots[i].name_at, em);
    for (size_t i = 0; e == ERR_OK && i < len; i++) {
        struct stat st;

        if (stat(roots[i].source, &st) != 0) {
            e = fail_errno(em, roots[i].arg);
        } else {
            e = read_item(w, roots[i].source, roots[i].name_at, &st);
            roots[i].source = NULL;
        }
    }
    for (size_t i = 0; roots != NULL && i < len; i++)
        free(roots[i].source);
    free(roots);
    return e;
}

/* ---- the list ---- */

static int compare_items(const void *a, const void *b)
{
    const struct tree_item *x = a, *y = b;

    return manifest_compare(&x->entry.path, &y->entry.path);
}

static void drop_unreadable(struct tree_scan *w)
{
    size_t len = 0;

    for (size_t i = 0; i < w->len; i++) {
        if (w->items[i].is_unreadable)
            free(w->items[i].source);
        else
            w->items[len++] = w->items[i];
    }
    w->len = len;
}

static enum err fail_unreadable(const struct tree_scan *w, struct errmsg *em)
{
    char more[48] = "";

    if (w->unreadable > 1)
        snprintf(more, sizeof more, " and %zu more", w->unreadable - 1);
    err_set(em,
            "%s%s cannot be read, so nothing was stored\n"
            "To continue without %s, add --skip-unreadable or --exclude "
            "PATTERN.",
            w->first.text, more, w->unreadable > 1 ? "them" : "it");
    return ERR_ACCESS;
}

static enum err take_items(struct tree_scan *w, struct tree_list *out)
{
    struct tree_list l = {.listed_ns = clock_mono_ns()};

    qsort(w->items, w->len, sizeof *w->items, compare_items);
    l.entries = calloc(w->len, sizeof *l.entries);
    l.sources = calloc(w->len, sizeof *l.sources);
    l.stamps = calloc(w->len, sizeof *l.stamps);
    if (l.entries == NULL || l.sources == NULL || l.stamps == NULL) {
        tree_list_clear(&l);
        return ERR_NOMEM;
    }
    for (size_t i = 0; i < w->len; i++) {
        struct tree_item *item = &w->items[i];

        if (i + 1 < w->len && manifest_implies(&item[1].entry, &item->entry))
            continue;
        l.entries[l.len] = item->entry;
        l.stamps[l.len] = item->stamp;
        l.sources[l.len++] = item->source;
        item->source = item->target = NULL;
        if (item->entry.kind == MANIFEST_FILE) {
            l.files++;
            l.bytes += item->entry.size;
        }
    }
    *out = l;
    return ERR_OK;
}

enum err tree_read(const char *const *paths, size_t len,
                   const struct tree_read_config *config, struct tree_list *out,
                   struct errmsg *em)
{
    struct tree_scan w = {.user = geteuid(), .config = config};
    enum err e;

    buf_init(&w.skipped, SIZE_MAX / 2);
    e = read_roots(&w, paths, len, em);
    for (size_t i = 0; e == ERR_OK && i < w.len; i++) {
        if (interrupt_seen())
            e = ERR_CANCELLED;
        else if (w.items[i].entry.kind == MANIFEST_FOLDER)
            e = read_folder(&w, i);
    }
    if (e == ERR_OK && config->cli != NULL && config->excludes != NULL)
        e = exclude_check(config->excludes, em);
    if (e == ERR_OK && config->cli != NULL && config->excludes != NULL)
        note_unused_patterns(&w);
    drop_unreadable(&w);
    if (e == ERR_OK && w.unstorable.text[0] != '\0') {
        err_set(em,
                "%s cannot be stored, so nothing was stored\n"
                "Rename it, or skip it with --exclude PATTERN.",
                w.unstorable.text);
        e = ERR_CONFLICT;
    }
    if (e == ERR_OK && w.unreadable > 0 &&
        !opts_has(config->opts, "skip-unreadable"))
        e = fail_unreadable(&w, em);
    if (e == ERR_OK && w.len == 0) {
        err_set(
            em, "nothing is left to send%s",
            opts_has(config->opts, "exclude")
                ? "; --exclude also applies to the paths on the command line"
                : "");
        e = ERR_NOT_FOUND;
    }
    if (e == ERR_OK)
        e = w.lacks_memory ? ERR_NOMEM : take_items(&w, out);
    if (e == ERR_OK)
        out->skipped = w.skipped;
    else
        buf_clear(&w.skipped);
    clear_items(&w);
    return e;
}

void tree_list_clear(struct tree_list *l)
{
    for (size_t i = 0; i < l->len; i++) {
        free(l->sources[i]);
        if (l->entries[i].kind == MANIFEST_LINK)
            free((void *)(uintptr_t)l->entries[i].target.ptr);
    }
    free(l->entries);
    free(l->sources);
    free(l->stamps);
    buf_clear(&l->skipped);
    *l = (struct tree_list){0};
}
