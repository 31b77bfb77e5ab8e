/* The patterns of --exclude. docs/files.md has the rules.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* `source` is the local path, and its suffix from `name_at` is the path in the list. */
bool exclude_matches(const char *pattern, const char *source, size_t name_at,
                     bool is_folder);

/* `pattern` matches a local path, whose path in the list is `path`. Returns the length of the
 * pattern's start that matches only local folders; the rest matches `path` on any machine. */
size_t exclude_local_prefix(const char *pattern, const char *path,
                            bool is_folder);

/* Does the pattern begin or end with white space, or have a line break or a byte order mark? */
bool exclude_has_stray_space(const char *pattern);
