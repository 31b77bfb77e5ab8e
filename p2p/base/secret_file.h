/* Reads a password, token, key or invitation from a file, a pipe or a terminal.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"

#define SECRET_BOM "\xef\xbb\xbf" /* the byte order mark of UTF-8 */

/* Read `fd` to its end or, with `is_line`, to the end of the first line and no further. `out`
 * receives a string without a byte order mark and without line ends at its end; the string may be
 * empty. The caller wipes `out`, also after a failure. `em` receives a predicate whose subject is
 * the input, such as "is too long." `*had_mark` says whether a mark was removed.
 *   ERR_PARSE      the input contains a NUL, as UTF-16 does
 *   ERR_TOO_LARGE  the input and its NUL exceed `size` bytes
 * Other errors are those of read(2), and set errno. */
ERR_RESULT enum err secret_file_read(int fd, bool is_line, char *out,
                                     size_t size, bool *had_mark,
                                     struct errmsg *em);

/* The same for the complete file `path`, which is opened with the additional `flags` of open(2). */
ERR_RESULT enum err secret_file_load(const char *path, int flags, char *out,
                                     size_t size, struct errmsg *em);

/* Copy `text` without its comments, each of which runs from a "#" to the end of its line. Use this
 * only for a secret that cannot contain a "#". `out` may be `text`, and `size` must not be 0.
 *   ERR_TOO_LARGE  the result and its NUL exceed `size` bytes */
ERR_RESULT enum err secret_drop_comments(const char *text, char *out,
                                         size_t size);
