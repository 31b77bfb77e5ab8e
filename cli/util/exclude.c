#include "cli/util/exclude.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "formats/manifest.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

/* The first two adjacent asterisks that are not escaped, or NULL. */
static const char *find_double_star(const char *pattern)
{
    for (const char *at = pattern; *at != '\0'; at++) {
        if (at[0] == '*' && at[1] == '*')
            return at;
        if (at[0] == '\\' && at[1] != '\0')
            at++;
    }
    return NULL;
}

/* As fnmatch() for a path, but a double asterisk also matches slashes. If it is a whole part of
 * the pattern, it can also match no folder. */
static bool glob_matches(const char *pattern, const char *path)
{
    const char *stars = find_double_star(pattern), *tail, *slash;
    char part[MANIFEST_PATH_MAX + 1];
    int head_len;

    if (stars == NULL)
        return fnmatch(pattern, path, FNM_PATHNAME) == 0;
    head_len = (int)(stars - pattern);
    tail = stars + strspn(stars, "*") - 1; /* begins with one asterisk */

    snprintf(part, sizeof part, "%.*s%s", head_len, pattern, tail);
    if (glob_matches(part, path))
        return true;
    if ((head_len == 0 || stars[-1] == '/') && tail[1] == '/') {
        snprintf(part, sizeof part, "%.*s%s", head_len, pattern, tail + 2);
        if (glob_matches(part, path))
            return true;
    }
    /* The head ends in one folder, and the tail begins in that folder or in a deeper one. */
    snprintf(part, sizeof part, "%.*s*", head_len, pattern);
    if (fnmatch(part, path, FNM_PATHNAME | FNM_LEADING_DIR) != 0)
        return false;
    slash = strchr(path, '/');
    for (int i = 0; i < head_len && slash != NULL; i++)
        if (pattern[i] == '/')
            slash = strchr(slash + 1, '/');
    for (; slash != NULL; slash = strchr(slash + 1, '/'))
        if (glob_matches(tail, slash + 1))
            return true;
    return false;
}

/* `inner` is the suffix of `source` that starts at the "/" after the folder
 * that the user named, or NULL. */
static bool pattern_matches(const char *pattern, const char *source,
                            const char *inner)
{
    if (glob_matches(pattern, source))
        return true;
    if (strncmp(pattern, "./", 2) == 0)
        pattern++;
    if (*pattern == '/')
        return inner != NULL && glob_matches(pattern, inner);
    for (const char *at = strchr(source, '/'); at != NULL;
         at = strchr(at + 1, '/'))
        if (glob_matches(pattern, at + 1))
            return true;
    return false;
}

static bool line_matches(const char *given, const char *source, size_t name_at,
                         bool is_folder)
{
    char pattern[MANIFEST_PATH_MAX + 1];
    size_t len = strlen(given);

    while (is_folder && len > 1 && given[len - 1] == '/')
        len--;
    snprintf(pattern, sizeof pattern, "%.*s", (int)len, given);
    return pattern_matches(pattern, source, strchr(source + name_at, '/'));
}

bool exclude_next_line(const char **rest, char out[static EXCLUDE_SIZE])
{
    *out = '\0';
    while (*out == '\0' && **rest != '\0') {
        const char *line = *rest;
        size_t len;

        if (strncmp(line, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0)
            line += strlen(BYTE_ORDER_MARK);
        line += strspn(line, " \t\r\n");
        len = strcspn(line, "\r\n");
        *rest = line + len;
        while (len > 0 && isspace((unsigned char)line[len - 1]))
            len--;
        snprintf(out, EXCLUDE_SIZE, "%.*s", (int)len, line);
    }
    return *out != '\0';
}

bool exclude_matches(const char *pattern, const char *source, size_t name_at,
                     bool is_folder)
{
    char line[EXCLUDE_SIZE];

    if (line_matches(pattern, source, name_at, is_folder))
        return true;
    if (!exclude_has_stray_space(pattern))
        return false;
    while (exclude_next_line(&pattern, line))
        if (line_matches(line, source, name_at, is_folder))
            return true;
    return false;
}

size_t exclude_local_prefix(const char *pattern, const char *path,
                            bool is_folder)
{
    const char *rest = pattern, *slash;

    if (exclude_has_stray_space(pattern))
        return 0;
    while (!exclude_matches(rest, path, 0, is_folder) &&
           (slash = strchr(rest, '/')) != NULL && slash[1] != '\0')
        rest = slash + 1;
    return (size_t)(rest - pattern);
}

bool exclude_has_stray_space(const char *pattern)
{
    size_t len = strlen(pattern);

    return len > 0 &&
           (isspace((unsigned char)pattern[0]) ||
            isspace((unsigned char)pattern[len - 1]) ||
            strchr(pattern, '\n') != NULL ||
            strncmp(pattern, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0);
}
