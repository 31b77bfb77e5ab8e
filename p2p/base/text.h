#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"

/* UTF-8 as defined in RFC 3629: no overlong forms, no surrogates, nothing above
 * U+10FFFF.
 *
 * Thread: any; no state. */
/* The length of the character at `s`, reading at most `left` bytes. Returns 0
 * if no valid character begins there. */
size_t utf8_len(const void *s, size_t left);

/* True if the bytes are UTF-8 without control or invisible characters. An empty
 * string is valid. */
bool utf8_is_text(const void *s, size_t len);

/* Copy `len` bytes so that utf8_is_text() accepts the result: a control
 * character or a malformed byte becomes a space. The copy is cut between two
 * characters to fit into `size` bytes, at least 1, with its NUL. */
void utf8_copy_text(char *out, size_t size, const void *s, size_t len);

/* The edit distance of two words, used to suggest a correction for a typo.
 *
 * Thread: any; no state. */
/* The longest word that can be compared. */
#define DISTANCE_MAX_LEN 64

/* The number of insertions, deletions and substitutions that turn `a` into `b`,
 * or UINT_MAX if either is too long. */
unsigned word_distance(const char *a, const char *b);

/* Cleans strings that were pasted from a mail, a web page or a terminal, which
 * can add trailing spaces, line breaks or a byte order mark.
 *
 * Thread: any; no state. */
/* Copy `text` without white space and characters of no width. `out` may be
 * `text`.
 *   ERR_TOO_LARGE  the result and its NUL exceed `size` bytes */
ERR_RESULT enum err pasted_clean(const char *text, char *out, size_t size);

/* Remove the spaces at both ends of `label`, which is "KEY=VALUE" or "KEY", and around
 * its first "=".
 *
 * Thread: any; no state. */
void label_trim(char *label);
/* Does the value of the KEY=VALUE in `label` seem to contain another label, as in "a=1 b=2"? */
bool label_is_joined(const char *label);
/* Returns the first of `*len` bytes that is not a space, and reduces `*len` so that it
 * excludes the spaces at both ends. */
const char *text_trim(const char *text, size_t *len);

/* Return the part of `path` after its last "/", or all of `path`. */
const char *path_last_part(const char *path);
