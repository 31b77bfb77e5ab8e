/* Matches a path against a pattern with `*`, `?`, `[...]` and `**`. Only `**` matches a slash.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#define WILDCARD_PATTERN_MAX 4095
#define WILDCARD_PATH_MAX 16383

struct wildcard_mode {
    bool is_floating;  /* the match may also begin after any slash */
    bool skips_folder; /* `**` as a whole component also matches no folder */
    size_t deep_from;  /* the first offset in the path where `**` may begin */
};

/* Takes time proportional to the product of the lengths. A path above the limit never matches. */
bool wildcard_matches(const char *pattern, const char *path,
                      struct wildcard_mode mode);

/* The length of the bracket expression that begins at `at`, or 0 if it is not closed. */
size_t wildcard_class_len(const char *at);
