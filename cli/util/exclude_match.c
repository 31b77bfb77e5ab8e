/* A path has three parts: the folders above the source, the *top* folder that the command names, and
 * the *inner* path. With the source /srv/site, a rule can name site/up/x in these ways:
 *
 *   matches_inside()     up/x, /up/x, site/up/x
 *   matches_spelled()    /srv/site/up/x, however the command names the folder
 *   matches_as_typed()   srv/site/up/x, if the command has that path; only for --exclude
 *   match_full_path()    /srv/s??e/up/x
 *
 * Lists for rsync rely on what a rule does not match, so the options differ in two more respects:
 * the meaning of `**` in matches_pattern(), and a top-level name in matches_inside().
 * tests/node/cli/exclude_rules.test.mjs names each difference.
 *
 * A rule of Git sees only the inner path. */
#include "cli/util/exclude_match.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "cli/util/wildcard.h"

static const struct wildcard_mode anchored = {.skips_folder = true};
static const struct wildcard_mode floating = {.skips_folder = true,
                                              .is_floating = true};

static struct slice top_of(const struct exclude_path *p)
{
    const char *path = p->source + p->name_at;

    return (struct slice){(const uint8_t *)path, strcspn(path, "/")};
}

/* Empty, or begins with a slash. */
static const char *inner_of(const struct exclude_path *p)
{
    return p->source + p->name_at + top_of(p).len;
}

bool exclude_begins_with_top(const char *pattern, struct slice top)
{
    pattern += *pattern == '/';
    return strncmp(pattern, (const char *)top.ptr, top.len) == 0 &&
           pattern[top.len] == '/';
}

/* `pattern` is an end of the rule's pattern. A leading slash anchors it to the start of `path`. */
static bool matches_pattern(const struct exclude_rule *r, const char *pattern,
                            const char *path, bool is_folder)
{
    const struct wildcard_mode mode = {.is_floating = *pattern != '/',
                                       .skips_folder = !r->is_from_file};
    size_t len = strlen(pattern);
    /* In rsync, two leading asterisks can match no folder, and three trailing ones match the folder
     * itself. Additional slashes have that effect. */
    bool leads = strncmp(pattern, "**", 2) == 0;
    bool trails =
        is_folder && len >= 3 && strcmp(pattern + len - 3, "***") == 0;
    char padded[WILDCARD_PATH_MAX + 1];

    if (r->is_from_file && (leads || trails)) {
        snprintf(padded, sizeof padded, "%s%s%s", leads ? "/" : "", path,
                 trails ? "/" : "");
        path = padded;
    }
    return wildcard_matches(pattern + (*pattern == '/'), path, mode);
}

/* ---- inside the top folder ---- */

static bool matches_inside(const struct exclude_rule *r,
                           const struct exclude_path *p)
{
    const char *pattern = r->pattern + (strncmp(r->pattern, "./", 2) == 0);
    const char *path = p->source + p->name_at, *inner = inner_of(p);

    if (*inner == '\0')
        return r->is_from_file && !p->is_folder &&
               matches_pattern(r, pattern, path, false);
    if (!r->is_from_file || !exclude_begins_with_top(pattern, top_of(p)))
        path = inner + 1;
    return matches_pattern(r, pattern, path, p->is_folder);
}

/* In rsync, two asterisks between slashes need a folder. Most other programs also match none there. */
static bool matches_without_folder(const struct exclude_rule *r,
                                   const struct exclude_path *p)
{
    struct exclude_rule lenient = *r;
    const char *path = p->source + p->name_at;

    if (!r->is_from_file || *inner_of(p) == '\0' ||
        strstr(r->pattern, "/**") == NULL)
        return false;
    lenient.is_from_file = false;
    if (!exclude_begins_with_top(r->pattern, top_of(p)))
        path = inner_of(p) + 1;
    return matches_pattern(&lenient, r->pattern, path, p->is_folder);
}

/* ---- after the literal path of the top folder ---- */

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

static bool matches_spelled(const struct exclude_rule *r,
                            const struct exclude_path *p)
{
    const char *pattern = r->pattern, *inner = inner_of(p);
    struct slice top = top_of(p);

    if (*pattern != '/')
        return false;
    if (*inner == '\0') {
        const char *name = strrchr(pattern, '/');

        return !p->is_folder &&
               matches_pattern(r, name, p->source + p->name_at, false) &&
               names_parent(pattern, (size_t)(name + 1 - pattern), p);
    }
    for (const char *at = pattern; (at = strchr(at + 1, '/')) != NULL;)
        if (exclude_begins_with_top(at, top) &&
            matches_pattern(r, at + 1 + top.len, inner + 1, p->is_folder) &&
            names_parent(pattern, (size_t)(at - pattern), p))
            return true;
    return false;
}

/* ---- the path as the command has it ---- */

bool exclude_has_namesake(struct slice parent, struct slice top)
{
    char path[PATH_MAX];
    struct stat st;

    snprintf(path, sizeof path, "%.*s%s%.*s/%.*s", (int)parent.len,
             (const char *)parent.ptr, parent.len > 0 ? "/" : "", (int)top.len,
             (const char *)top.ptr, (int)top.len, (const char *)top.ptr);
    return lstat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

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

static bool matches_as_typed(struct exclude_rule *r,
                             const struct exclude_path *p)
{
    struct slice parent = {(const uint8_t *)p->source, p->name_at};

    /* If "/site/x" can mean two paths, a receiver protects both, and a sender skips the inner one. */
    if (matches_below("", r, p) &&
        (p->targets != NULL ||
         (*inner_of(p) != '\0' && !exclude_has_namesake(parent, top_of(p)))))
        return true;
    for (size_t i = 0; p->targets != NULL && p->targets[i] != NULL; i++)
        if (matches_below(p->targets[i], r, p))
            return true;
    return matches_source(r, p);
}

/* ---- the full paths of the top folder ---- */

/* Join two paths without empty components and ".". A result with ".." is dropped, because a link may
 * precede it. */
static void add_top_path(struct exclude_top *top, const char *folder,
                         const char *name)
{
    char joined[PATH_MAX], *rest = joined, *out = top->paths[top->len];
    const char *part;
    size_t len = 0;

    if (snprintf(joined, sizeof joined, "%s/%s", folder, name) >= PATH_MAX ||
        *joined != '/')
        return;
    while ((part = strsep(&rest, "/")) != NULL) {
        if (strcmp(part, "..") == 0)
            return;
        if (*part != '\0' && strcmp(part, ".") != 0)
            len += (size_t)snprintf(out + len, PATH_MAX - len, "/%s", part);
    }
    for (size_t i = 0; len > 0 && i < top->len; i++)
        if (strcmp(top->paths[i], out) == 0)
            return;
    top->len += len > 0;
}

static void find_top_paths(struct exclude_top *top,
                           const struct exclude_path *p)
{
    const char *target = p->targets != NULL ? p->targets[0] : "", *name;
    char local[PATH_MAX], parent[PATH_MAX], real[PATH_MAX], *cwd;

    if (snprintf(local, sizeof local, "%s%s%.*s", target,
                 *target != '\0' ? "/" : "", (int)(inner_of(p) - p->source),
                 p->source) >= PATH_MAX)
        *local = '\0';
    if (strcmp(local, top->local) == 0)
        return;
    memcpy(top->local, local, sizeof local);
    top->len = 0;
    if (*local == '\0')
        return;
    /* Unlike getcwd(), this keeps the links by which the shell has entered the directory. */
    cwd = get_current_dir_name();
    if (cwd != NULL || *local == '/')
        add_top_path(top, *local == '/' ? "" : cwd, local);
    if (cwd != NULL && is_same_folder(cwd, strlen(cwd), local, strlen(local)))
        add_top_path(top, cwd, "");
    free(cwd);
    name = path_last_part(local);
    snprintf(parent, sizeof parent, "%.*s.", (int)(name - local), local);
    if (realpath(parent, real) != NULL)
        add_top_path(top, real, name);
    if (realpath(local, real) != NULL)
        add_top_path(top, real, "");
}

char *exclude_full_path(const struct exclude_path *p, struct exclude_top *top)
{
    char *path;

    find_top_paths(top, p);
    return asprintf(&path, "%s%s", top->len > 0 ? top->paths[0] : top->local,
                    inner_of(p)) >= 0
               ? path
               : NULL;
}

/* ---- the full path ---- */

/* A pattern, or the part after its head, and the part of a full path that it must match. */
struct full_path {
    const char *pattern;
    char *path;
    size_t top_end; /* the offset in `path` at which the top folder ends */
    size_t own_at;  /* that of the inner path, or of a top-level name */
};

/* Would the pattern match whatever the entry was called? Nobody means to exclude all files. */
static bool matches_any_name(const struct full_path *f)
{
    char path[WILDCARD_PATH_MAX + 1];

    snprintf(path, sizeof path, "%s", f->path);
    for (char *at = path + f->own_at; *at != '\0'; at++)
        if (*at != '/')
            *at = '\1';
    return wildcard_matches(f->pattern, path,
                            *f->pattern == '/' ? anchored : floating);
}

/* Would the pattern match every entry of the top folder? */
static bool matches_all_entries(const struct full_path *f)
{
    char path[WILDCARD_PATH_MAX + 1];

    snprintf(path, sizeof path, "%.*s/\1", (int)f->own_at, f->path);
    return wildcard_matches(f->pattern, path, floating);
}

/* In rsync, "/data/a/x" names a path inside the top folder, also if that is below /data. */
static bool has_head_inside(const struct exclude_rule *r,
                            const struct exclude_top *top)
{
    char path[PATH_MAX];

    return r->has_head_inside ||
           (snprintf(path, sizeof path, "%s%.*s", top->local, (int)r->head_len,
                     r->pattern) < PATH_MAX &&
            access(path, F_OK) == 0);
}

static enum exclude_match judge_full_path(struct exclude_rule *r,
                                          const struct exclude_path *p,
                                          const struct exclude_top *top,
                                          const struct full_path *f)
{
    struct wildcard_mode mode = *f->pattern == '/' ? anchored : floating;
    bool is_absolute = *r->pattern == '/' && r->head_len > 0;
    bool is_top_folder = p->is_folder && *inner_of(p) == '\0';
    bool needs_parents, is_ambiguous;

    if (!wildcard_matches(f->pattern, f->path, mode))
        return MATCH_NONE;
    /* The command names this folder on purpose, and a list often has such a name for subfolders. */
    if (is_top_folder)
        return is_absolute && !matches_any_name(f) ? MATCH_MISSED : MATCH_NONE;
    /* A general rule for folders such as "tmp" does not mean a source that lies below one. */
    if (*r->pattern != '/' && r->head_len == 0 && matches_all_entries(f))
        return MATCH_NONE;
    if (matches_any_name(f))
        return MATCH_MISSED_BROADLY;
    mode.deep_from = f->top_end;
    needs_parents = !wildcard_matches(f->pattern, f->path, mode);
    if (!is_absolute)
        return needs_parents ? MATCH_MISSED_BROADLY : MATCH_MISSED;
    is_ambiguous = has_head_inside(r, top);
    if (!matches_pattern(r, f->pattern, f->path + 1, p->is_folder) ||
        (is_ambiguous && !p->may_be_deleted))
        return MATCH_MISSED;
    /* A single name after a slash often means a subfolder, even if none exists at present. */
    r->needs_parents |=
        is_ambiguous ||
        (needs_parents && strcspn(r->pattern + 1, "/") + 2 == r->head_len);
    return MATCH_FULL_PATH;
}

/* The result of the best among all spellings of the path and of the rule's head. */
static enum exclude_match match_full_path(struct exclude_rule *r,
                                          const struct exclude_path *p,
                                          struct exclude_top *top)
{
    size_t skipped = r->real_head != NULL ? strlen(r->real_head) : 0;
    enum exclude_match best = MATCH_NONE, m;
    char path[WILDCARD_PATH_MAX + 1];

    /* Such a pattern sees only the last name, so it matches inside or not at all. */
    if (strchr(r->pattern, '/') == NULL && strstr(r->pattern, "**") == NULL)
        return MATCH_NONE;
    find_top_paths(top, p);
    for (size_t i = 0; i < top->len; i++) {
        struct full_path f = {r->pattern, path, strlen(top->paths[i]), 0};

        if (snprintf(path, sizeof path, "%s%s", top->paths[i], inner_of(p)) >
            WILDCARD_PATH_MAX)
            continue;
        f.own_at = *inner_of(p) != '\0' ? f.top_end
                                        : (size_t)(strrchr(path, '/') - path);
        m = judge_full_path(r, p, top, &f);
        best = m > best ? m : best;
        if (r->real_head == NULL || strncmp(path, r->real_head, skipped) != 0 ||
            path[skipped] != '/')
            continue;
        f = (struct full_path){r->pattern + r->head_len - 1, path + skipped,
                               f.top_end > skipped ? f.top_end - skipped : 0,
                               f.own_at > skipped ? f.own_at - skipped : 0};
        m = judge_full_path(r, p, top, &f);
        best = m > best ? m : best;
    }
    return best;
}

/* ---- Git ---- */

static bool matches_as_git(const char *pattern, const char *path)
{
    return *pattern == '/'
               ? wildcard_matches(pattern + 1, path, anchored)
               : wildcard_matches(pattern, path_last_part(path), anchored);
}

/* Git applies an anchored rule to the folder of its file, which may lie above the top folder. */
static bool is_ignored_from_above(const struct exclude_rule *r,
                                  const struct exclude_path *p,
                                  struct exclude_top *top)
{
    size_t len = strlen(r->real_head);
    char path[WILDCARD_PATH_MAX + 1];

    find_top_paths(top, p);
    for (size_t i = 0; i < top->len; i++) {
        if (strncmp(top->paths[i], r->real_head, len) != 0 ||
            top->paths[i][len] != '/')
            continue;
        snprintf(path, sizeof path, "%s%s", top->paths[i] + len + 1,
                 inner_of(p));
        if (matches_as_git(r->pattern, path))
            return true;
    }
    return false;
}

static enum exclude_match match_git_rule(const struct exclude_rule *r,
                                         const struct exclude_path *p,
                                         struct exclude_top *top)
{
    const char *inner = inner_of(p);

    /* The command names this folder on purpose. */
    if (*inner == '\0' && p->is_folder)
        return MATCH_NONE;
    if (matches_as_git(r->pattern,
                       *inner != '\0' ? inner + 1 : p->source + p->name_at))
        return MATCH_DIRECT;
    return top != NULL && r->real_head != NULL &&
                   is_ignored_from_above(r, p, top)
               ? MATCH_MISSED
               : MATCH_NONE;
}

/* ---- any rule ---- */

enum exclude_match exclude_match_rule(struct exclude_rule *r,
                                      const struct exclude_path *p,
                                      struct exclude_top *top)
{
    enum exclude_match m;

    if (r->needs_folder && !p->is_folder)
        return MATCH_NONE;
    if (r->is_git)
        return match_git_rule(r, p, top);
    if (matches_inside(r, p) || (!r->is_from_file && matches_as_typed(r, p)) ||
        matches_spelled(r, p))
        return MATCH_DIRECT;
    if (top == NULL)
        return MATCH_NONE;
    m = match_full_path(r, p, top);
    return m < MATCH_MISSED && matches_without_folder(r, p) ? MATCH_MISSED : m;
}
