#include "cli/cmd/configs/publish_tree.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/cmd/configs/follow_target.h"
#include "cli/util/exclude.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"
#include "cli/util/tree_read.h"

struct omissions {
    size_t count;
    struct errmsg first;
};

static void note_omission(void *arg, const char *path, const char *why)
{
    struct omissions *o = arg;
    char clean[200];

    if (o->count++ > 0)
        return;
    term_clean(path, clean, sizeof clean);
    err_set(&o->first, "%s cannot be published (%s)", clean, why);
}

/* Returns the part of the absolute `target` below the folder `top`, or NULL. Inodes are compared,
 * because the folder can have several paths. */
static const char *find_below(const char *target, const char *top)
{
    char prefix[MANIFEST_PATH_MAX + 2];
    const char *end = target;
    struct stat folder, st;

    while (*end == '/' && stat(top, &folder) == 0) {
        end = strchrnul(end + 1, '/');
        snprintf(prefix, sizeof prefix, "%.*s", (int)(end - target), target);
        if (stat(prefix, &st) == 0 && st.st_dev == folder.st_dev &&
            st.st_ino == folder.st_ino)
            return end + strspn(end, "/");
    }
    return NULL;
}

static bool climbs_out(const char *rest)
{
    const struct manifest_entry link = {.target = slice_of_string(rest)};

    return *rest != '\0' && manifest_link_fault(&link) != NULL;
}

/* Followers have the folder at other paths. `inner` is the path of the link below `top`. */
static enum err make_relative(struct slice *target, struct slice inner,
                              const char *top)
{
    const char *rest = find_below((const char *)target->ptr, top);
    size_t len = 0, size;
    char *text;

    /* After "..", the same target would lead elsewhere from a follower's path. */
    if (rest == NULL || climbs_out(rest))
        return ERR_OK;
    size = 3 * inner.len + strlen(rest) + sizeof ".";
    text = malloc(size);
    if (text == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < inner.len; i++)
        if (inner.ptr[i] == '/')
            len += (size_t)snprintf(text + len, size - len, "../");
    snprintf(text + len, size - len, "%s", *rest != '\0' ? rest : ".");
    free((void *)(uintptr_t)target->ptr);
    *target = slice_of_string(text);
    return ERR_OK;
}

/* The node would refuse the same, but only after the upload. */
static enum err check_link(const char *path, struct tree_list *list, size_t i,
                           bool allows_outside, struct errmsg *em)
{
    struct manifest_entry link = list->entries[i];
    size_t top = manifest_top(&link.path).len + 1;

    link.path = (struct slice){link.path.ptr + top, link.path.len - top};
    if (make_relative(&link.target, link.path, path) != ERR_OK)
        return ERR_NOMEM;
    list->entries[i].target = link.target;
    if (allows_outside || manifest_link_fault(&link) == NULL)
        return ERR_OK;
    err_set(em,
            "%s cannot be published: %s.\nReplace the link with a copy, "
            "skip it with --exclude, or give --links to both `firn publish` "
            "and `firn follow`.",
            list->sources[i], manifest_link_fault(&link));
    return ERR_CONFLICT;
}

enum err publish_tree_read(const struct cli *c, const char *path,
                           const struct opts *o, struct tree_list *out,
                           struct errmsg *em)
{
    struct omissions omitted = {0};
    struct exclude_list excludes = {0};
    const struct tree_read_config config = {.opts = o,
                                            .cli = c,
                                            .excludes = &excludes,
                                            .skips_folder = target_is_work_name,
                                            .note = note_omission,
                                            .arg = &omitted};
    enum err e = exclude_load(&excludes, o, em);

    if (e == ERR_OK)
        e = tree_read(&path, 1, &config, out, em);
    exclude_clear(&excludes);
    for (size_t i = 0; e == ERR_OK && i < out->len; i++)
        if (manifest_has_control(&out->entries[i].path))
            note_omission(&omitted, out->sources[i],
                          "the path has a control character");
    if (omitted.count > 1)
        err_set(&omitted.first, "%s, nor can %zu more", omitted.first.text,
                omitted.count - 1);
    if (omitted.count > 0 && e != ERR_CANCELLED) {
        err_set(em, "%s.\nCorrect that, or skip the path with --exclude.",
                omitted.first.text);
        return ERR_CONFLICT;
    }
    /* An empty folder is more often a mistake than a request to empty that of every follower. */
    if (e == ERR_OK && out->len == 1 &&
        out->entries[0].kind == MANIFEST_FOLDER &&
        manifest_top(&out->entries[0].path).len == out->entries[0].path.len) {
        err_set(em, "%s is empty, and was not published.", path);
        return ERR_CONFLICT;
    }
    for (size_t i = 0; e == ERR_OK && i < out->len; i++)
        if (out->entries[i].kind == MANIFEST_LINK)
            e = check_link(path, out, i, opts_has(o, "links"), em);
    return e;
}
