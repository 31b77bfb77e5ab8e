/* Reads the rules of --exclude and --exclude-from. */
#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "cli/util/cli.h"
#include "cli/util/exclude.h"
#include "cli/util/exclude_git.h"
#include "cli/util/opts.h"
#include "cli/util/wildcard.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define GIT_NAME ".gitignore"
#define FILE_MAX_BYTES (16 << 20)

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* A shell would have expanded "~", but a file or a quoted value keeps it. */
static void find_head(struct exclude_rule *r)
{
    const char *home = starts_with(r->pattern, "~/") ? getenv("HOME") : NULL;
    size_t len = strcspn(r->pattern, "*?[\\");
    char path[PATH_MAX];

    while (len > 0 && r->pattern[len - 1] != '/')
        len--;
    if (len < 2 ||
        (*r->pattern != '/' && home == NULL && !starts_with(r->pattern, "./") &&
         !starts_with(r->pattern, "../")))
        return;
    r->head_len = len;
    if (snprintf(path, sizeof path, "%s%.*s", home != NULL ? home : "",
                 (int)len - (home != NULL),
                 r->pattern + (home != NULL)) < PATH_MAX)
        r->real_head = realpath(path, NULL);
}

static void clear_rule(struct exclude_rule *r)
{
    free(r->text);
    free(r->pattern);
    free(r->real_head);
    free(r->missed);
}

/* Takes ownership of the strings of `rule`, which are NULL if memory was lacking. */
static enum err append_rule(struct exclude_list *l, struct exclude_rule *rule)
{
    assert(rule->is_from_file || l->len == 0 ||
           !l->rules[l->len - 1].is_from_file);
    if (rule->text == NULL || rule->pattern == NULL ||
        ARRAY_GROW(l->rules, l->len, l->cap) != ERR_OK) {
        clear_rule(rule);
        return ERR_NOMEM;
    }
    l->rules[l->len++] = *rule;
    return ERR_OK;
}

/* `rule` has the flags. */
static enum err add_rule(struct exclude_list *l, const char *text,
                         struct exclude_rule rule)
{
    size_t len = strlen(text);

    while (len > 1 && text[len - 1] == '/')
        len--;
    rule.needs_folder = text[len] != '\0';
    rule.text = strdup(text);
    rule.pattern = strndup(text, len);
    if (rule.pattern != NULL)
        find_head(&rule);
    return append_rule(l, &rule);
}

void exclude_clear(struct exclude_list *l)
{
    for (size_t i = 0; i < l->len; i++)
        clear_rule(&l->rules[i]);
    free(l->rules);
    *l = (struct exclude_list){0};
}

/* ---- one line ---- */

enum rule_kind {
    LINE_PATTERN,
    LINE_COMMENT,
    LINE_EXCLUDE,
    LINE_INCLUDE,
    LINE_RESET,
    LINE_FOREIGN /* a rule of rsync's --filter, or a negation of Git */
};

static enum rule_kind classify_line(const char *line)
{
    static const char *const verbs[] = {
        "exclude", "include", "merge", "dir-merge", "hide", "show",
        "protect", "risk",    "H",     "S",         "P",    "R"};

    if (*line == '\0' || *line == '#' || *line == ';')
        return LINE_COMMENT;
    if (starts_with(line, "- "))
        return LINE_EXCLUDE;
    if (starts_with(line, "+ "))
        return LINE_INCLUDE;
    if (*line == '!')
        return line[1] == '\0' ? LINE_RESET : LINE_FOREIGN;
    if (starts_with(line, "-_") || starts_with(line, "+_") ||
        (strchr("-+.:", *line) != NULL &&
         isblank((unsigned char)line[1 + strspn(line + 1, ",/!+-Cenprswx")])))
        return LINE_FOREIGN;
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++)
        if (starts_with(line, verbs[i]) &&
            strspn(line + strlen(verbs[i]), " ,") > 0)
            return LINE_FOREIGN;
    return LINE_PATTERN;
}

bool exclude_has_stray_space(const char *value)
{
    size_t len = strlen(value);

    return len > 0 &&
           (isspace((unsigned char)value[0]) ||
            isspace((unsigned char)value[len - 1]) ||
            strchr(value, '\n') != NULL || starts_with(value, BYTE_ORDER_MARK));
}

static char *skip_mark(char *line)
{
    return line +
           (starts_with(line, BYTE_ORDER_MARK) ? strlen(BYTE_ORDER_MARK) : 0);
}

static char *trim_end(char *line)
{
    for (size_t len = strlen(line);
         len > 0 && isspace((unsigned char)line[len - 1]); len--)
        line[len - 1] = '\0';
    return line;
}

/* ---- --exclude ---- */

static char *trim_line(char *line)
{
    line = skip_mark(line);
    return trim_end(line + strspn(line, " \t"));
}

/* A file may have any name, so each line also counts as a pattern as it is. */
static enum err add_option_line(struct exclude_list *l, char *line,
                                struct errmsg *em)
{
    enum rule_kind kind = classify_line(line);
    bool is_incidental = kind == LINE_EXCLUDE || starts_with(line, "# ");
    enum err e;

    if (*line == '\0')
        return ERR_OK;
    if (kind == LINE_INCLUDE || kind == LINE_RESET || kind == LINE_FOREIGN) {
        err_set(em,
                "--exclude cannot apply the rule \"%.100s\"\n"
                "For the rules of rsync or Git, use --exclude-from FILE. If "
                "this is a file name, put a backslash before it.",
                line);
        return ERR_INVALID;
    }
    e = add_rule(l, line,
                 (struct exclude_rule){.is_incidental = is_incidental});
    if (e == ERR_OK && kind == LINE_EXCLUDE)
        e = add_rule(l, trim_line(line + 2), (struct exclude_rule){0});
    return e;
}

enum err exclude_add_option(struct exclude_list *l, const char *value,
                            struct errmsg *em)
{
    char *copy = strdup(value), *rest = copy;
    enum err e = copy != NULL ? ERR_OK : ERR_NOMEM;

    if (e == ERR_OK &&
        (exclude_has_stray_space(value) || strchr(value, '\r') != NULL))
        e = add_rule(l, value, (struct exclude_rule){.is_incidental = true});
    while (e == ERR_OK && rest != NULL)
        e = add_option_line(l, trim_line(strsep(&rest, "\r\n")), em);
    free(copy);
    return e;
}

/* ---- a list of rsync ---- */

/* rsync accepts most of these patterns, but they do not match what their author expects. */
static const char *find_pattern_fault(const char *pattern)
{
    if (*pattern == '\0' || strcmp(pattern, "/") == 0)
        return "has no pattern";
    if (exclude_has_stray_space(pattern))
        return "begins with white space; remove it, or write a space as \"[ "
               "]\"";
    if (starts_with(pattern, "./") || strstr(pattern, "//") != NULL)
        return "matches nothing; replace \"./\" or \"//\" with \"/\"";
    if (strchr(pattern, '\\') != NULL)
        return "has a backslash; put a special character in brackets instead";
    for (const char *at = pattern; (at = strchr(at, '[')) != NULL;) {
        size_t len = wildcard_class_len(at);

        if (len == 0 || memchr(at, '/', len) != NULL ||
            memmem(at + 1, len - 1, "[.", 2) != NULL ||
            memmem(at + 1, len - 1, "[=", 2) != NULL)
            return "has an invalid bracket expression; write a bracket as "
                   "\"[[]\"";
        at += len;
    }
    return NULL;
}

/* An editor does not show trailing white space, but rsync takes it for a part of the name. Such a line
 * therefore has both meanings. */
static enum err add_rsync_line(struct exclude_list *l, const char *line,
                               struct errmsg *em)
{
    enum rule_kind kind = classify_line(line);
    const struct exclude_rule flags = {.is_include = kind == LINE_INCLUDE,
                                       .is_from_file = true};
    const char *given =
        kind == LINE_EXCLUDE || kind == LINE_INCLUDE ? line + 2 : line;
    char pattern[WILDCARD_PATTERN_MAX + 1];
    const char *fault;
    enum err e;

    snprintf(pattern, sizeof pattern, "%s", given);
    trim_end(pattern);
    while (kind == LINE_RESET && l->len > 0 &&
           l->rules[l->len - 1].is_from_file && !l->rules[l->len - 1].is_git)
        clear_rule(&l->rules[--l->len]);
    if (kind == LINE_RESET || kind == LINE_COMMENT ||
        (kind == LINE_PATTERN && *pattern == '\0'))
        return ERR_OK;
    fault =
        kind == LINE_FOREIGN
            ? "is not a supported rule; write \"- PATTERN\" or \"+ PATTERN\""
            : find_pattern_fault(pattern);
    if (fault != NULL) {
        err_set(em, "\"%.100s\" %s", line, fault);
        if (*line == '!' || strchr(line, '\\') != NULL)
            err_append(
                em,
                "\nFor Git's rules, give the file a name that ends in " GIT_NAME
                ".");
        return ERR_INVALID;
    }
    e = add_rule(l, pattern, flags);
    return e == ERR_OK && strcmp(pattern, given) != 0
               ? add_rule(l, given, flags)
               : e;
}

/* ---- a list of Git ---- */

/* Git reads a file with exactly this name by itself. Returns its real folder, which the caller frees,
 * or NULL. */
static char *find_git_folder(const char *path)
{
    const char *name = path_last_part(path);
    char folder[PATH_MAX];

    snprintf(folder, sizeof folder, "%.*s.", (int)(name - path), path);
    return strcmp(name, GIT_NAME) == 0 ? realpath(folder, NULL) : NULL;
}

/* `folder` is that of find_git_folder(). */
static enum err add_git_line(struct exclude_list *l, const char *line,
                             const char *folder)
{
    struct exclude_rule rule = {.is_from_file = true, .is_git = true};
    struct git_rule parsed;

    if (!git_rule_parse(line, &parsed))
        return ERR_OK;
    if (folder != NULL && *parsed.pattern == '/' &&
        (rule.real_head = strdup(folder)) == NULL)
        return ERR_NOMEM;
    rule.text = strdup(line);
    rule.pattern = strdup(parsed.pattern);
    rule.is_include = parsed.is_negated;
    rule.needs_folder = parsed.needs_folder;
    return append_rule(l, &rule);
}

/* Reverse the rules of Git at the end of the list. */
static void reverse_git_rules(struct exclude_list *l)
{
    size_t first = l->len;

    while (first > 0 && l->rules[first - 1].is_git)
        first--;
    for (size_t end = l->len; first + 1 < end; first++, end--) {
        struct exclude_rule rule = l->rules[first];

        l->rules[first] = l->rules[end - 1];
        l->rules[end - 1] = rule;
    }
}

/* ---- any list ---- */

static bool is_git_list(const char *path)
{
    size_t len = strlen(path), end = strlen(GIT_NAME);

    return len >= end && strcmp(path + len - end, GIT_NAME) == 0;
}

/* Move the next line from `text` to `line`. For Git, a carriage return ends a line only before a line
 * feed, because macOS has files named "Icon\r". */
static enum err take_line(struct slice *text, bool ends_at_return,
                          char line[static WILDCARD_PATTERN_MAX + 1],
                          struct errmsg *em)
{
    size_t len = 0;

    while (text->len > 0) {
        char byte = (char)*text->ptr++;

        text->len--;
        if (byte == '\r' && text->len > 0 && *text->ptr == '\n')
            continue;
        if (byte == '\n' ||
            (byte == '\r' && (ends_at_return || text->len == 0)))
            break;
        if (byte == '\0' || len == WILDCARD_PATTERN_MAX) {
            err_set(em, "the line %s",
                    byte == '\0' ? "has a NUL byte; save the file as UTF-8"
                                 : "is too long");
            return ERR_INVALID;
        }
        line[len++] = byte;
    }
    line[len] = '\0';
    return ERR_OK;
}

enum err exclude_add_file(struct exclude_list *l, const char *path,
                          struct slice text, struct errmsg *em)
{
    bool is_git = is_git_list(path);
    bool ends_at_return =
        !is_git || text.len == 0 || memchr(text.ptr, '\n', text.len) == NULL;
    char line[WILDCARD_PATTERN_MAX + 1], *folder = find_git_folder(path);
    size_t number = 0;
    enum err e = ERR_OK;

    /* As in Git, a list overrides the one before it. */
    if (is_git)
        reverse_git_rules(l);
    while (e == ERR_OK && text.len > 0) {
        number++;
        e = take_line(&text, ends_at_return, line, em);
        if (e == ERR_OK)
            e = is_git ? add_git_line(l, skip_mark(line), folder)
                       : add_rsync_line(l, skip_mark(line), em);
    }
    if (is_git)
        reverse_git_rules(l);
    free(folder);
    return cli_result(e, em, "line %zu", number);
}

static enum err load_file(struct exclude_list *l, const char *path,
                          struct errmsg *em)
{
    bool is_stdin = strcmp(path, "-") == 0;
    uint8_t *text = malloc(FILE_MAX_BYTES + 1);
    enum err e = ERR_INVALID;
    size_t len;
    FILE *f;

    if (text == NULL)
        return ERR_NOMEM;
    f = is_stdin ? stdin : fopen(path, "re");
    len = f != NULL ? fread(text, 1, FILE_MAX_BYTES + 1, f) : 0;
    if (f == NULL || ferror(f))
        err_set(em, "%s", strerror(errno));
    else if (len > FILE_MAX_BYTES)
        err_set(em, "the file is larger than %d MiB", FILE_MAX_BYTES >> 20);
    else
        e = exclude_add_file(l, path, (struct slice){text, len}, em);
    if (f != NULL && !is_stdin)
        fclose(f);
    free(text);
    return cli_result(e, em, "--exclude-from %.100s", path);
}

static enum err check_stdin_is_free(const struct opts *o, struct errmsg *em)
{
    for (size_t i = 0; i < opts_args(o); i++)
        if (strcmp(opts_arg(o, i), "-") == 0) {
            err_set(
                em,
                "standard input cannot be both the content and --exclude-from");
            return ERR_INVALID;
        }
    return ERR_OK;
}

enum err exclude_load(struct exclude_list *l, const struct opts *o,
                      struct errmsg *em)
{
    enum err e = ERR_OK;
    const char *value;

    for (size_t i = 0;
         e == ERR_OK && (value = opts_nth(o, "exclude", i)) != NULL; i++)
        e = exclude_add_option(l, value, em);
    for (size_t i = 0;
         e == ERR_OK && (value = opts_nth(o, "exclude-from", i)) != NULL; i++) {
        if (strcmp(value, "-") == 0)
            e = check_stdin_is_free(o, em);
        if (e == ERR_OK)
            e = load_file(l, value, em);
    }
    return e;
}
