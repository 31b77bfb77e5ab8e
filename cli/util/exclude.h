/* The patterns of --exclude. docs/files-reference.md has the rules.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#define EXCLUDE_SIZE 4096

/* Copy the next line of `*rest` that is not empty, without white space at its ends and without a byte
 * order mark. Returns false if there is none. */
bool exclude_next_line(const char **rest, char out[static EXCLUDE_SIZE]);

/* `source` is the local path, and its suffix from `name_at` is the path in the list. A pattern matches
 * as it is, and so does each of its exclude_next_line(). */
bool exclude_matches(const char *pattern, const char *source, size_t name_at,
                     bool is_folder);

/* `pattern` matches a local path, whose path in the list is `path`. Returns the length of the
 * pattern's start that matches only local folders; the rest matches `path` on any machine. */
size_t exclude_local_prefix(const char *pattern, const char *path,
                            bool is_folder);

/* Does the pattern begin or end with white space, or have a line break or a byte order mark? */
bool exclude_has_stray_space(const char *pattern);
