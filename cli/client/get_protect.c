#include "cli/client/get_protect.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/client/get_list.h"
#include "cli/util/cli.h"
#include "cli/util/exclude.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"

/* Does the pattern match `path` with the folder `base` before it? No other pattern is compared with
 * the target, whose folders have no meaning to the sender. */
static bool matches_below(const char *base, const char *pattern,
                          const char *path, bool is_folder)
{
    size_t len = strlen(base), top_len = strcspn(path, "/");

    while (len > 0 && base[len - 1] == '/')
        len--;
    return strncmp(pattern, base, len) == 0 && pattern[len] == '/' &&
           strncmp(pattern + len + 1, path, top_len + 1) == 0 &&
           exclude_matches(pattern + len + 1, path, 0, is_folder);
}

/* A pattern may also begin with the target, as a shell completes it, or with a slash and the received
 * folder, as for rsync. */
static bool is_excluded(struct protection *p, const char *path, bool is_folder)
{
    bool is_match = false;
    const char *pattern;

    for (size_t i = 0; (pattern = opts_nth(p->opts, "exclude", i)) != NULL;
         i++) {
        if (!exclude_matches(pattern, path, 0, is_folder) &&
            !matches_below("", pattern, path, is_folder) &&
            !matches_below(p->target, pattern, path, is_folder) &&
            !matches_below(p->real_target, pattern, path, is_folder))
            continue;
        is_match = p->is_used[i] = true;
    }
    return is_match;
}

/* The list omits most folders, so the folders above an entry are judged with it. */
static bool is_in_excluded(struct protection *p, char *folder)
{
    for (char *slash = strchr(folder, '/'); slash != NULL;
         slash = strchr(slash + 1, '/')) {
        bool is_match;

        *slash = '\0';
        is_match = is_excluded(p, folder, true);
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
        p->excluded[i] = is_parent_excluded ||
                         is_excluded(p, path, entry->kind == MANIFEST_FOLDER);
    }
}

enum err protection_init(struct protection *p, const struct opts *o,
                         const char *target, const struct file_list *list)
{
    size_t patterns = 0;

    *p = (struct protection){.opts = o, .target = target};
    buf_init(&p->metadata, FILE_LIST_PART_MAX_BYTES);
    while (opts_nth(o, "exclude", patterns) != NULL)
        patterns++;
    if (patterns == 0)
        return ERR_OK;
    if (realpath(target, p->real_target) == NULL)
        p->real_target[0] = '\0';
    p->excluded = calloc(list->len + 1, sizeof *p->excluded);
    p->is_used = calloc(patterns, sizeof *p->is_used);
    if (p->excluded == NULL || p->is_used == NULL)
        return ERR_NOMEM;
    mark_excluded(p, list);
    return ERR_OK;
}

void protection_note_unused(const struct protection *p, const struct cli *c)
{
    const char *pattern;

    for (size_t i = 0; (pattern = opts_nth(p->opts, "exclude", i)) != NULL;
         i++) {
        char shown[ERRMSG_MAX / 2];

        term_clean(pattern, shown, sizeof shown);
        /* A wildcard often has nothing to match. */
        if (!p->is_used[i] &&
            (strchr(pattern, '*') == NULL || opts_has(p->opts, "dry-run")))
            cli_note(c, "--exclude \"%s\" protects nothing here.", shown);
    }
}

static int compare_paths(const void *a, const void *b)
{
    return manifest_compare(a, b);
}

enum err protection_read_skipped(struct protection *p, size_t files)
{
    struct collection *sent = &p->sent;
    enum err e =
        collection_parse(p->metadata.ptr, p->metadata.len, files + 1, sent);

    if (e == ERR_OK && sent->skipped_len > 0)
        qsort(sent->skipped, sent->skipped_len, sizeof *sent->skipped,
              compare_paths);
    return e;
}

bool protection_covers(struct protection *p, const char *path, bool is_folder)
{
    struct slice key = slice_of_string(path);

    if (is_excluded(p, path, is_folder))
        return true;
    if (p->sent.skipped_len == 0 ||
        bsearch(&key, p->sent.skipped, p->sent.skipped_len, sizeof key,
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
    free(p->is_used);
    p->excluded = p->is_used = NULL;
}
