/* The matcher reads the pattern once, and keeps every offset in the path that the part read so far can
 * reach. Therefore it never backtracks. */
#include "cli/util/wildcard.h"

#include <fnmatch.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

struct offset_set {
    uint16_t at[WILDCARD_PATH_MAX + 1]; /* ascending */
    size_t len;
};

size_t wildcard_class_len(const char *at)
{
    size_t i = at[1] == '!' || at[1] == '^' ? 2 : 1;

    for (i += at[i] == ']'; at[i] != '\0'; i++) {
        if (at[i] == ']')
            return i + 1;
        if (at[i] == '\\' && at[i + 1] != '\0') {
            i++;
        } else if (at[i] == '[' && at[i + 1] != '\0' &&
                   strchr(":.=", at[i + 1]) != NULL) {
            size_t end = i + 2 + strcspn(at + i + 2, "[]");

            if (at[end] == ']' && end > i + 2 && at[end - 1] == at[i + 1])
                i = end;
        }
    }
    return 0;
}

/* Most patterns fail this test, which is much faster than matching. */
static bool has_literals(const char *pattern, const char *path, size_t path_len)
{
    for (;;) {
        size_t len;

        pattern += strspn(pattern, "*?/");
        len = strcspn(pattern, "*?/[\\");
        if (len == 0)
            return true;
        if (memmem(path, path_len, pattern, len) == NULL)
            return false;
        pattern += len;
    }
}

/* Like step_stars(), fills `to`, and returns the rest of the pattern. */
static const char *step_byte(const char *at, const char *path,
                             const struct offset_set *from,
                             struct offset_set *to)
{
    size_t class_len = *at == '[' ? wildcard_class_len(at) : 0;
    char class[WILDCARD_PATTERN_MAX + 1];
    bool is_any = *at == '?';

    if (class_len > 0)
        snprintf(class, sizeof class, "%.*s", (int)class_len, at);
    if (*at == '\\' && *++at == '\0')
        return at;
    for (size_t i = 0; i < from->len; i++) {
        const char byte[] = {path[from->at[i]], '\0'};
        bool is_match = is_any ? *byte != '/' : *byte == *at;

        if (class_len > 0)
            is_match = fnmatch(class, byte, FNM_PATHNAME) == 0;
        if (is_match && *byte != '\0')
            to->at[to->len++] = (uint16_t)(from->at[i] + 1);
    }
    return at + (class_len > 0 ? class_len : 1);
}

static const char *step_stars(const char *pattern, const char *at,
                              const char *path, struct wildcard_mode mode,
                              const struct offset_set *from,
                              struct offset_set *to)
{
    size_t stars = strspn(at, "*"), next = 0;
    bool is_component = mode.skips_folder && stars > 1 && at[stars] == '/' &&
                        (at == pattern || at[-1] == '/');
    size_t first =
        stars > 1 && !(is_component && at == pattern) ? mode.deep_from : 0;
    bool is_reached = false;

    for (size_t i = from->at[0];; i++) {
        if (next < from->len && from->at[next] == i) {
            is_reached |= i >= first;
            next++;
        }
        if (is_reached && (!is_component || i == 0 || path[i - 1] == '/'))
            to->at[to->len++] = (uint16_t)i;
        if (path[i] == '\0')
            return at + stars + is_component;
        if (path[i] == '/' && stars == 1)
            is_reached = false;
    }
}

bool wildcard_matches(const char *pattern, const char *path,
                      struct wildcard_mode mode)
{
    struct offset_set sets[2], *from = &sets[0];
    size_t len = strlen(path);

    if (len > WILDCARD_PATH_MAX || !has_literals(pattern, path, len))
        return false;
    from->at[0] = 0;
    from->len = 1;
    for (size_t i = 0; mode.is_floating && i < len; i++)
        if (path[i] == '/')
            from->at[from->len++] = (uint16_t)(i + 1);
    for (const char *at = pattern; *at != '\0' && from->len > 0;) {
        struct offset_set *to = &sets[from == &sets[0]];

        to->len = 0;
        at = *at == '*' ? step_stars(pattern, at, path, mode, from, to)
                        : step_byte(at, path, from, to);
        from = to;
    }
    return from->len > 0 && from->at[from->len - 1] == len;
}
