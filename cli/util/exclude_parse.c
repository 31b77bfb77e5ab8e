/* Reads the rules of --exclude and --exclude-from. */
#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "cli/util/cli.h"
#include "cli/util/exclude.h"
#include "cli/util/opts.h"
#include "cli/util/wildcard.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"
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

/* `rule` has the flags. */
static enum err add_rule(struct exclude_list *l, const char *text,
                         struct exclude_rule rule)
{
    size_t len = strlen(text);

    assert(rule.is_from_file || l->len == 0 ||
           !l->rules[l->len - 1].is_from_file);
    while (len > 1 && text[len - 1] == '/')
        len--;
    rule.needs_folder = text[len] != '\0';
    rule.text = strdup(text);
    rule.pattern = strndup(text, len);
    if (rule.text == NULL || rule.pattern == NULL ||
        ARRAY_GROW(l->rules, l->len, l->cap) != ERR_OK) {
        clear_rule(&rule);
        return ERR_NOMEM;
    }
    find_head(&rule);
    l->rules[l->len++] = rule;
    return ERR_OK;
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

/* ---- --exclude ---- */

static char *trim_line(char *line)
{
    if (starts_with(line, BYTE_ORDER_MARK))
        line += strlen(BYTE_ORDER_MARK);
    line += strspn(line, " \t");
    for (size_t len = strlen(line);
         len > 0 && isspace((unsigned char)line[len - 1]); len--)
        line[len - 1] = '\0';
    return line;
}

/* A file may have any name, so each line also counts as a pattern as it is. */
static enum err add_option_line(struct exclude_list *l, char *line,
                                struct errmsg *warning)
{
    enum rule_kind kind = classify_line(line);
    bool is_incidental = kind == LINE_EXCLUDE || starts_with(line, "# ");
    enum err e =
        *line == '\0'
            ? ERR_OK
            : add_rule(l, line,
                       (struct exclude_rule){.is_incidental = is_incidental});

    if (e == ERR_OK && kind == LINE_EXCLUDE)
        e = add_rule(l, trim_line(line + 2), (struct exclude_rule){0});
    if ((kind == LINE_INCLUDE || kind == LINE_RESET || kind == LINE_FOREIGN) &&
        *warning->text == '\0')
        err_set(warning,
                "--exclude treats \"%.100s\" and similar lines as file names, "
                "not as rules. For rsync's rules, use --exclude-from FILE.",
                line);
    return e;
}

enum err exclude_add_option(struct exclude_list *l, const char *value,
                            struct errmsg *warning)
{
    char *copy = strdup(value), *rest = copy;
    enum err e = copy != NULL ? ERR_OK : ERR_NOMEM;

    if (e == ERR_OK &&
        (exclude_has_stray_space(value) || strchr(value, '\r') != NULL))
        e = add_rule(l, value, (struct exclude_rule){.is_incidental = true});
    while (e == ERR_OK && rest != NULL)
        e = add_option_line(l, trim_line(strsep(&rest, "\r\n")), warning);
    free(copy);
    return e;
}

/* ---- --exclude-from ---- */

/* rsync accepts most of these patterns, but they do not match what their author expects. */
static const char *find_pattern_fault(const char *pattern)
{
    if (*pattern == '\0' || strcmp(pattern, "/") == 0)
        return "has no pattern";
    if (exclude_has_stray_space(pattern))
        return "has stray white space or a byte order mark; remove it, or "
               "write a space as \"[ ]\"";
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

static enum err add_file_line(struct exclude_list *l, const char *line,
                              struct errmsg *em)
{
    enum rule_kind kind = classify_line(line);
    const char *pattern =
        kind == LINE_EXCLUDE || kind == LINE_INCLUDE ? line + 2 : line;
    const char *fault;

    while (kind == LINE_RESET && l->len > 0 &&
           l->rules[l->len - 1].is_from_file)
        clear_rule(&l->rules[--l->len]);
    if (kind == LINE_RESET || kind == LINE_COMMENT)
        return ERR_OK;
    fault =
        kind == LINE_FOREIGN
            ? "is not a supported rule; write \"- PATTERN\" or \"+ PATTERN\""
            : find_pattern_fault(pattern);
    if (fault == NULL)
        return add_rule(
            l, pattern,
            (struct exclude_rule){.is_include = kind == LINE_INCLUDE,
                                  .is_from_file = true});
    err_set(em, "\"%.100s\" %s", line, fault);
    return ERR_INVALID;
}

enum err exclude_add_file(struct exclude_list *l, struct slice text,
                          struct errmsg *em)
{
    char line[WILDCARD_PATTERN_MAX + 1];
    size_t len = 0, number = 1;
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i <= text.len; i++) {
        int byte = i < text.len ? text.ptr[i] : '\n';

        if (byte == '\n' || byte == '\r') {
            line[len] = '\0';
            len = 0;
            e = add_file_line(l, line, em);
            number += e == ERR_OK && byte == '\n';
        } else if (byte == '\0' || len == WILDCARD_PATTERN_MAX) {
            err_set(em, "the line %s",
                    byte == '\0' ? "has a NUL byte; save the file as UTF-8"
                                 : "is too long");
            e = ERR_INVALID;
        } else {
            line[len++] = (char)byte;
        }
    }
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
        e = exclude_add_file(l, (struct slice){text, len}, em);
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
         e == ERR_OK && (value = opts_nth(o, "exclude", i)) != NULL; i++) {
        struct errmsg warning = {0};

        e = exclude_add_option(l, value, &warning);
        if (*warning.text != '\0')
            cli_warn("%s", warning.text);
    }
    for (size_t i = 0;
         e == ERR_OK && (value = opts_nth(o, "exclude-from", i)) != NULL; i++) {
        if (strcmp(value, "-") == 0)
            e = check_stdin_is_free(o, em);
        if (e == ERR_OK)
            e = load_file(l, value, em);
    }
    return e;
}
