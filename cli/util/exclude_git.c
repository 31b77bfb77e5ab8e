#include "cli/util/exclude_git.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <wctype.h>

/* Trailing spaces count only if they are escaped. */
static size_t trimmed_len(const char *line)
{
    size_t len = 0;

    for (size_t i = 0; line[i] != '\0'; i++) {
        if (line[i] == '\\' && line[i + 1] != '\0')
            len = ++i + 1;
        else if (line[i] != ' ')
            len = i + 1;
    }
    return len;
}

/* Read one byte, which a backslash may precede. Returns 0 at the end of the pattern. */
static unsigned char take_byte(const char **at)
{
    *at += **at == '\\';
    return **at != '\0' ? (unsigned char)*(*at)++ : 0;
}

static void put_literal(char **to, unsigned char byte)
{
    if (!isalnum(byte))
        *(*to)++ = '\\';
    *(*to)++ = (char)byte;
}

/* The length of a name such as "[:digit:]" at `at`, or 0. */
static size_t class_name_len(const char *at)
{
    size_t len = strcspn(at, "]");

    return len > 2 && at[0] == '[' && at[1] == ':' && at[len - 1] == ':' &&
                   at[len] == ']'
               ? len + 1
               : 0;
}

static bool copy_class_name(const char **at, char **to, size_t len)
{
    char name[16];

    snprintf(name, sizeof name, "%.*s", (int)(len - strlen("[::]")), *at + 2);
    *to = mempcpy(*to, *at, len);
    *at += len;
    return wctype(name) != 0;
}

/* Git has no collating elements, and a reversed range matches its first byte. Escaping each byte
 * gives fnmatch() the same meaning. Returns false for a malformed expression. */
static bool copy_class(const char **at, char **to)
{
    *(*to)++ = *(*at)++;
    if (**at == '!' || **at == '^')
        *(*to)++ = *(*at)++;
    do {
        size_t name_len = class_name_len(*at);
        unsigned char first, last;

        if (name_len > 0) {
            if (!copy_class_name(at, to, name_len))
                return false;
            continue;
        }
        first = last = take_byte(at);
        if (**at == '-' && (*at)[1] != ']') {
            ++*at;
            last = take_byte(at);
        }
        if (last == 0)
            return false;
        put_literal(to, first);
        if (last > first) {
            *(*to)++ = '-';
            put_literal(to, last);
        }
    } while (**at != ']');
    *(*to)++ = *(*at)++;
    return true;
}

/* Several asterisks match a slash only as a whole component. */
static void copy_stars(const char *pattern, const char **at, char **to)
{
    size_t stars = strspn(*at, "*");
    bool is_first = *at == pattern || (*at)[-1] == '/';

    *at += stars;
    *(*to)++ = '*';
    if (stars > 1 && is_first && (**at == '/' || **at == '\0'))
        *(*to)++ = '*';
}

static bool translate(const char *pattern, char *to)
{
    const char *at = pattern;

    if (*pattern != '/' && strchr(pattern, '/') != NULL)
        *to++ = '/';
    while (*at != '\0') {
        if (*at == '*') {
            copy_stars(pattern, &at, &to);
        } else if (*at == '[') {
            if (!copy_class(&at, &to))
                return false;
        } else {
            if (*at == '\\' && at[1] != '\0')
                *to++ = *at++;
            *to++ = *at++;
        }
    }
    *to = '\0';
    return true;
}

bool git_rule_parse(const char *line, struct git_rule *out)
{
    char pattern[WILDCARD_PATTERN_MAX + 1];
    size_t len;

    assert(strlen(line) < sizeof pattern);
    if (*line == '#')
        return false;
    out->is_negated = *line == '!';
    line += out->is_negated;
    len = trimmed_len(line);
    out->needs_folder = len > 0 && line[len - 1] == '/';
    len -= out->needs_folder;
    snprintf(pattern, sizeof pattern, "%.*s", (int)len, line);
    return len > 0 && translate(pattern, out->pattern);
}
