#include "cli/client/get_protect.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/client/get_list.h"
#include "cli/client/get_root.h"
#include "cli/util/cli.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"

/* A pattern may also begin with the target, as a shell completes it. */
static bool is_excluded(struct protection *p, const char *path, bool is_folder,
                        bool may_be_deleted)
{
    const char *const targets[] = {p->target, p->real_target, NULL};
    const struct exclude_path received = {.source = path,
                                          .is_folder = is_folder,
                                          .targets = targets,
                                          .may_be_deleted = may_be_deleted};

    return exclude_matches(&p->excludes, &received);
}

/* The list omits most folders, so the folders above an entry are judged with it. */
static bool is_in_excluded(struct protection *p, char *folder)
{
    for (char *slash = strchr(folder, '/'); slash != NULL;
         slash = strchr(slash + 1, '/')) {
        bool is_match;

        *slash = '\0';
        is_match = is_excluded(p, folder, true, false);
        *slash = '/';
        if (is_match)
            return true;
    }
    return false;
}

static void mark_excluded(struct protection *p, const struct file_list *list)
{
    char path[MANIFEST_PATH_MAX + 1];
    struct slice last_parent = {0};
    bool is_parent_excluded = false;

    for (size_t i = 0; i < list->len; i++) {
        const struct manifest_entry *entry = &list->entries[i];
        struct slice parent = entry->path;

        while (parent.len > 0 && parent.ptr[parent.len - 1] != '/')
            parent.len--;
        snprintf(path, sizeof path, "%.*s", (int)entry->path.len,
                 (const char *)entry->path.ptr);
        if (!slice_equal(parent, last_parent))
            is_parent_excluded = is_in_excluded(p, path);
        last_parent = parent;
        p->excluded[i] =
            is_parent_excluded ||
            is_excluded(p, path, entry->kind == MANIFEST_FOLDER, false);
    }
}

static bool is_in_namesake(const struct manifest_entry *entry, struct slice top)
{
    struct slice inner;

    if (entry->path.len <= top.len + 1)
        return false;
    inner =
        (struct slice){top.ptr + top.len + 1, entry->path.len - top.len - 1};
    return slice_equal(manifest_top(&inner), top) &&
           (inner.len > top.len || entry->kind == MANIFEST_FOLDER);
}

static enum err check_rules(const struct protection *p,
                            const struct file_list *list, struct errmsg *em)
{
    struct slice last = {0};
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < list->len; i++) {
        struct slice top = manifest_top(&list->entries[i].path);

        /* A peer's name may contain any byte. */
        if (manifest_path_fault(&top) != NULL)
            continue;
        if (is_in_namesake(&list->entries[i], top) ||
            (!slice_equal(top, last) &&
             exclude_has_namesake(slice_of_string(p->target), top)))
            e = exclude_check_namesake(&p->excludes, top, em);
        last = top;
    }
    return e;
}

enum err protection_init(struct protection *p, const struct opts *o,
                         const char *target, const struct file_list *list,
                         struct errmsg *em)
{
    enum err e;

    *p = (struct protection){.opts = o, .target = target};
    buf_init(&p->metadata, FILE_LIST_PART_MAX_BYTES);
    e = exclude_load(&p->excludes, o, em);
    if (e == ERR_OK && opts_has(o, "exclude-from"))
        e = check_rules(p, list, em);
    if (e != ERR_OK || p->excludes.len == 0)
        return e;
    if (realpath(target, p->real_target) == NULL)
        p->real_target[0] = '\0';
    p->excluded = calloc(list->len + 1, sizeof *p->excluded);
    if (p->excluded == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < list->len; i++)
        exclude_note_received(&p->excludes, list->entries[i].path);
    mark_excluded(p, list);
    return exclude_check(&p->excludes, em);
}

void protection_note_unused(const struct protection *p, const struct cli *c)
{
    for (size_t i = 0; i < p->excludes.len; i++) {
        const struct exclude_rule *r = &p->excludes.rules[i];
        char shown[ERRMSG_MAX / 2];

        term_clean(r->text, shown, sizeof shown);
        /* A wildcard often has nothing to match. */
        if (!r->is_used && !r->is_incidental && !r->is_from_file &&
            (strchr(r->text, '*') == NULL || opts_has(p->opts, "dry-run")))
            cli_note(c, "--exclude \"%s\" protects nothing here.", shown);
    }
}

static int compare_paths(const void *a, const void *b)
{
    return manifest_compare(a, b);
}

enum err protection_read_skipped(struct protection *p, size_t files,
                                 const struct get_root *root)
{
    struct collection *sent = &p->sent;
    enum err e =
        collection_parse(p->metadata.ptr, p->metadata.len, files + 1, sent);

    p->root = root;
    if (e == ERR_OK && sent->skipped_len > 0)
        qsort(sent->skipped, sent->skipped_len, sizeof *sent->skipped,
              compare_paths);
    return e;
}

bool protection_covers(struct protection *p, const char *path, bool is_folder)
{
    char buffer[GET_ROOT_PATH_SIZE];
    struct slice key;

    if (is_excluded(p, path, is_folder, true))
        return true;
    if (p->sent.skipped_len == 0)
        return false;
    key = slice_of_string(get_root_stored_path(p->root, path, buffer));
    if (bsearch(&key, p->sent.skipped, p->sent.skipped_len, sizeof key,
                compare_paths) == NULL)
        return false;
    p->kept++;
    return true;
}

void protection_clear(struct protection *p)
{
    free(p->excluded);
    collection_clear(&p->sent);
    buf_clear(&p->metadata);
    exclude_clear(&p->excludes);
    p->excluded = NULL;
}
