#include "cli/util/exclude.h"

#include <stdlib.h>
#include <string.h>

#include "cli/util/cli.h"
#include "cli/util/exclude_match.h"

/* ---- rules that can mean two paths ---- */

enum err exclude_check_namesake(const struct exclude_list *l, struct slice top,
                                struct errmsg *em)
{
    for (size_t i = 0; i < l->len; i++) {
        const char *pattern = l->rules[i].pattern;

        if (!l->rules[i].is_from_file || l->rules[i].is_git ||
            !exclude_begins_with_top(pattern, top))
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

void exclude_note_received(struct exclude_list *l, struct slice path)
{
    const uint8_t *inner = memchr(path.ptr, '/', path.len);
    size_t len = inner != NULL ? (size_t)(path.ptr + path.len - inner) : 0;

    for (size_t i = 0; i < l->len; i++) {
        struct exclude_rule *r = &l->rules[i];

        if (r->head_len > 0 && r->head_len <= len &&
            memcmp(inner, r->pattern, r->head_len) == 0)
            r->has_head_inside = true;
    }
}

/* ---- the decision ---- */

static bool matches_received(struct exclude_rule rest, size_t prefix,
                             const struct exclude_path *p)
{
    const struct exclude_path received = {.source = p->source + p->name_at,
                                          .is_folder = p->is_folder,
                                          .targets =
                                              (const char *const[]){NULL}};

    rest.pattern += prefix;
    rest.is_from_file &= prefix == 0;
    return exclude_match_rule(&rest, &received, NULL) != MATCH_NONE;
}

/* Drop leading components until a receiver would match the path. The rest is a value of --exclude.
 * The rest of a full path with wildcards stays anchored, or it would also match deeper files. */
static size_t find_local_prefix(const struct exclude_rule *r,
                                const struct exclude_path *p)
{
    const char *pattern = r->pattern, *at, *deep = strstr(pattern, "**");
    size_t prefix = 0;

    if (matches_received(*r, 0, p))
        return 0;
    if (*pattern == '/' && strpbrk(pattern, "*?[") != NULL)
        for (at = pattern;
             (at = strchr(at + 1, '/')) != NULL && (deep == NULL || at < deep);)
            if (matches_received(*r, (size_t)(at - pattern), p))
                prefix = (size_t)(at - pattern);
    if (prefix > 0)
        return prefix;
    while ((at = strchr(pattern + prefix, '/')) != NULL) {
        prefix = (size_t)(at + 1 - pattern);
        if (matches_received(*r, prefix, p))
            break;
    }
    return prefix;
}

/* A rule keeps the first of its most specific misses. */
static void note_miss(struct exclude_list *l, struct exclude_rule *r,
                      const struct exclude_path *p, bool is_specific)
{
    if (r->is_miss_specific || (!is_specific && r->missed != NULL))
        return;
    free(r->missed);
    r->missed = exclude_full_path(p, &l->top);
    r->is_miss_specific = is_specific;
    l->lacks_memory |= r->missed == NULL;
}

/* The first `len` rules have let the path pass. */
static void note_missed_exclusions(struct exclude_list *l, size_t len,
                                   const struct exclude_path *p)
{
    for (struct exclude_rule *r = l->rules; r < l->rules + len; r++) {
        enum exclude_match m = exclude_match_rule(r, p, &l->top);

        if (m != MATCH_NONE && !r->is_include && !r->is_incidental)
            note_miss(l, r, p, m == MATCH_MISSED);
    }
}

bool exclude_matches(struct exclude_list *l, const struct exclude_path *path)
{
    /* An inferred meaning must not expose a file, so an inclusion with MATCH_FULL_PATH overrides only
     * exclusions of that kind. */
    struct exclude_rule *inclusion = NULL;
    bool is_excluded = false, is_missed = false;
    size_t i;

    for (i = 0; i < l->len && !(is_excluded && l->rules[i].is_from_file); i++) {
        struct exclude_rule *r = &l->rules[i];
        enum exclude_match m = exclude_match_rule(r, path, &l->top);

        is_missed |= m == MATCH_MISSED || m == MATCH_MISSED_BROADLY;
        if (m < MATCH_FULL_PATH)
            continue;
        if (!r->is_used)
            r->local_prefix = find_local_prefix(r, path);
        r->is_used = true;
        if (r->is_include && m == MATCH_DIRECT)
            break;
        if (r->is_include)
            inclusion = r;
        else if (m == MATCH_DIRECT || inclusion == NULL)
            is_excluded = true;
    }
    if (is_excluded && inclusion != NULL)
        note_miss(l, inclusion, path, true);
    if (!is_excluded && inclusion == NULL && is_missed &&
        (path->targets == NULL || path->may_be_deleted))
        note_missed_exclusions(l, i, path);
    return is_excluded;
}

static const char *option_of(const struct exclude_rule *r)
{
    return r->is_from_file ? "--exclude-from" : "--exclude";
}

static const char *advise_on_miss(const struct exclude_rule *r)
{
    if (r->is_git)
        return "The rules of a .gitignore file start inside the folder that "
               "the command names. Name the folder that contains that file, or "
               "add --exclude for this path.";
    if (r->is_from_file && !r->is_include)
        return "To exclude it, write its path as it is inside the folder, as "
               "in "
               "\"/dir/name\". To include it, put \"+ \" and that path before "
               "the rule.";
    return "Write the path as it is inside the folder, as in \"/dir/name\".";
}

enum err exclude_check(struct exclude_list *l, struct errmsg *em)
{
    if (l->lacks_memory)
        return ERR_NOMEM;
    for (size_t i = 0; i < l->len; i++) {
        const struct exclude_rule *r = &l->rules[i];

        if (r->missed == NULL || (r->is_used && !r->is_miss_specific))
            continue;
        err_set(em,
                "the rule \"%.100s\" of %s does not apply to %.200s, although "
                "it seems to mean that path\n%s",
                r->text, option_of(r), r->missed, advise_on_miss(r));
        return ERR_INVALID;
    }
    for (size_t i = 0; i < l->len; i++) {
        struct exclude_rule *r = &l->rules[i];

        if (!r->needs_parents || r->is_include || r->are_parents_reported)
            continue;
        cli_warn("the rule \"%.100s\" of %s also matches through the folders "
                 "above the one that the command names.",
                 r->text, option_of(r));
        r->are_parents_reported = true;
    }
    return ERR_OK;
}
