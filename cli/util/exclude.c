#include "cli/util/exclude.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/util/wildcard.h"

/* ---- the folder that the command names ---- */

static struct slice top_of(const struct exclude_path *p)
{
    const char *path = p->source + p->name_at;

    return (struct slice){(const uint8_t *)path, strcspn(path, "/")};
}

static bool begins_with_top(const char *pattern, struct slice top)
{
    return strncmp(pattern, (const char *)top.ptr, top.len) == 0 &&
           pattern[top.len] == '/';
}

bool exclude_has_namesake(struct slice parent, struct slice top)
{
    char path[PATH_MAX];
    struct stat st;

    snprintf(path, sizeof path, "%.*s%s%.*s/%.*s", (int)parent.len,
             (const char *)parent.ptr, parent.len > 0 ? "/" : "", (int)top.len,
             (const char *)top.ptr, (int)top.len, (const char *)top.ptr);
    return lstat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

enum err exclude_check_namesake(const struct exclude_list *l, struct slice top,
                                struct errmsg *em)
{
    for (size_t i = 0; i < l->filters.len; i++) {
        const char *pattern = l->filters.at[i].pattern;

        if (!begins_with_top(pattern + (*pattern == '/'), top))
            continue;
        err_set(em,
                "the rule \"%.100s\" of --exclude-from is ambiguous, because "
                "the folder has a subfolder of the same name\n"
                "For the folder, omit the name. For the subfolder, put one "
                "letter of the name in brackets.",
                pattern);
        return ERR_INVALID;
    }
    return ERR_OK;
}

/* ---- full paths ---- */

/* An empty path is the working directory. */
static bool is_same_folder(const char *a, size_t a_len, const char *b,
                           size_t b_len)
{
    char paths[2][PATH_MAX];
    struct stat st[2];

    snprintf(paths[0], PATH_MAX, "%.*s%s.", (int)a_len, a,
             a_len > 0 && a[a_len - 1] != '/' ? "/" : "");
    snprintf(paths[1], PATH_MAX, "%.*s%s.", (int)b_len, b,
             b_len > 0 && b[b_len - 1] != '/' ? "/" : "");
    return strcmp(paths[0], paths[1]) == 0 ||
           (stat(paths[0], &st[0]) == 0 && stat(paths[1], &st[1]) == 0 &&
            st[0].st_dev == st[1].st_dev && st[0].st_ino == st[1].st_ino);
}

/* Do the first `len` bytes of the pattern name the local folder that contains the top folder? */
static bool names_parent(const char *pattern, size_t len,
                         const struct exclude_path *p)
{
    if (p->targets == NULL)
        return is_same_folder(pattern, len, p->source, p->name_at);
    for (size_t i = 0; p->targets[i] != NULL; i++)
        if (is_same_folder(pattern, len, p->targets[i], strlen(p->targets[i])))
            return true;
    return false;
}

/* Does the pattern begin with the full path of the top folder, and does `matches` accept the rest?
 * The command may name the same folder by a relative path, or through a link. */
static bool matches_full_path(const char *pattern, const struct exclude_path *p,
                              bool (*matches)(const char *pattern,
                                              const char *path, bool is_folder))
{
    struct slice top = top_of(p);
    const char *inner = p->source + p->name_at + top.len;

    if (*pattern != '/')
        return false;
    if (*inner == '\0') {
        const char *name = strrchr(pattern, '/');

        return !p->is_folder && matches(name, p->source + p->name_at, false) &&
               names_parent(pattern, (size_t)(name + 1 - pattern), p);
    }
    for (const char *at = pattern; (at = strchr(at + 1, '/')) != NULL;)
        if (begins_with_top(at + 1, top) &&
            matches(at + 1 + top.len, inner + 1, p->is_folder) &&
            names_parent(pattern, (size_t)(at - pattern), p))
            return true;
    return false;
}

/* ---- --exclude ---- */

static const struct wildcard_mode anchored = {.skips_folder = true};
static const struct wildcard_mode floating = {.skips_folder = true,
                                              .is_floating = true};

/* Does the pattern consist of `base`, the name of the top folder, and the rest of the path? */
static bool matches_below(const char *base, const struct exclude_rule *r,
                          const struct exclude_path *p)
{
    const char *path = p->source + p->name_at;
    size_t len = strlen(base);

    while (len > 0 && base[len - 1] == '/')
        len--;
    return strncmp(r->pattern, base, len) == 0 && r->pattern[len] == '/' &&
           strncmp(r->text + len + 1, path, top_of(p).len + 1) == 0 &&
           wildcard_matches(r->pattern + len + 1, path, floating);
}

/* A pattern may spell out the folders above the source, but `**` stands for them only if the pattern
 * begins as the local path does. */
static bool matches_source(struct exclude_rule *r, const struct exclude_path *p)
{
    struct wildcard_mode mode =
        *r->pattern == '/' || strncmp(r->pattern, "./", 2) == 0 ? anchored
                                                                : floating;
    const char *path = p->source + p->name_at;
    bool is_lone_file = !p->is_folder && strchr(path, '/') == NULL;
    char top[PATH_MAX];

    mode.deep_from = is_lone_file || p->name_at == 0 ? 0 : p->name_at + 1;
    if (wildcard_matches(r->pattern, p->source, mode))
        return true;
    if (mode.deep_from == 0 || strstr(r->pattern, "**") == NULL)
        return false;
    if (wildcard_matches(r->pattern, path, anchored))
        return true;
    if (*r->pattern == '*' ||
        !wildcard_matches(r->pattern, p->source, anchored))
        return false;
    /* The pattern begins with the whole parent. A single name after a slash means a subfolder. */
    if (strncmp(r->pattern, p->source, p->name_at) == 0 &&
        (*p->source != '/' || strcspn(p->source + 1, "/") + 2 < p->name_at))
        return true;
    /* The pattern is ambiguous. Sending the file could leak it, but nobody means to exclude all files. */
    snprintf(top, sizeof top, "%.*s", (int)(p->name_at + top_of(p).len),
             p->source);
    if (strcmp(strchr(r->pattern, '\0') - 2, "**") == 0 &&
        wildcard_matches(r->pattern, top, anchored))
        return false;
    r->needs_parents = true;
    return true;
}

static bool matches_rooted(const char *pattern, const char *path,
                           bool is_folder)
{
    return wildcard_matches(pattern + 1, path, anchored);
}

static bool pattern_matches(struct exclude_rule *r,
                            const struct exclude_path *p)
{
    const char *inner = strchr(p->source + p->name_at, '/');
    const char *rooted = r->pattern + (strncmp(r->pattern, "./", 2) == 0);
    struct slice parent = {(const uint8_t *)p->source, p->name_at};

    if (r->needs_folder && !p->is_folder)
        return false;
    if (*rooted == '/' && inner != NULL &&
        wildcard_matches(rooted, inner, anchored))
        return true;
    /* If "/site/x" can mean two paths, a receiver protects both, and a sender skips the inner one. */
    if (matches_below("", r, p) &&
        (p->targets != NULL ||
         (inner != NULL && !exclude_has_namesake(parent, top_of(p)))))
        return true;
    for (size_t i = 0; p->targets != NULL && p->targets[i] != NULL; i++)
        if (matches_below(p->targets[i], r, p))
            return true;
    return matches_source(r, p) ||
           matches_full_path(r->pattern, p, matches_rooted);
}

/* Drop leading components until a receiver would match the path. */
static size_t find_local_prefix(const struct exclude_rule *r,
                                const struct exclude_path *p)
{
    const struct exclude_path received = {.source = p->source + p->name_at,
                                          .is_folder = p->is_folder,
                                          .targets =
                                              (const char *const[]){NULL}};
    struct exclude_rule rest = *r;
    char *slash;

    while (!pattern_matches(&rest, &received) &&
           (slash = strchr(rest.pattern, '/')) != NULL) {
        rest.text += slash + 1 - rest.pattern;
        rest.pattern = slash + 1;
    }
    return (size_t)(rest.text - r->text);
}

/* ---- --exclude-from ---- */

static bool filter_matches_path(const char *pattern, const char *path,
                                bool is_folder)
{
    const struct wildcard_mode mode = {.is_floating = *pattern != '/'};
    size_t len = strlen(pattern);
    /* With these slashes, two leading asterisks can match no folder, and three trailing ones match the
     * folder itself. */
    bool leads = strncmp(pattern, "**", 2) == 0;
    bool trails =
        is_folder && len >= 3 && strcmp(pattern + len - 3, "***") == 0;
    char padded[WILDCARD_PATH_MAX + 1];

    if (leads || trails) {
        snprintf(padded, sizeof padded, "%s%s%s", leads ? "/" : "", path,
                 trails ? "/" : "");
        path = padded;
    }
    return wildcard_matches(pattern + (*pattern == '/'), path, mode);
}

static bool filter_matches(const struct exclude_rule *r,
                           const struct exclude_path *p)
{
    const char *path = p->source + p->name_at;
    struct slice top = top_of(p);

    if (r->needs_folder && !p->is_folder)
        return false;
    /* rsync ignores such a rule, and then sends or deletes the file. */
    if (matches_full_path(r->pattern, p, filter_matches_path))
        return true;
    if (path[top.len] == '\0')
        return !p->is_folder && filter_matches_path(r->pattern, path, false);
    if (!begins_with_top(r->pattern + (*r->pattern == '/'), top))
        path += top.len + 1;
    return filter_matches_path(r->pattern, path, p->is_folder);
}

bool exclude_matches(struct exclude_list *l, const struct exclude_path *path)
{
    bool is_match = false;

    for (size_t i = 0; i < l->patterns.len; i++) {
        struct exclude_rule *r = &l->patterns.at[i];

        if (!pattern_matches(r, path))
            continue;
        if (!r->is_used)
            r->local_prefix = find_local_prefix(r, path);
        is_match = r->is_used = true;
    }
    for (size_t i = 0; !is_match && i < l->filters.len; i++)
        if (filter_matches(&l->filters.at[i], path))
            return !l->filters.at[i].is_include;
    return is_match;
}
