#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"

/* UTF-8 as RFC 3629 has it: no overlong forms, no surrogates, nothing above
 * U+10FFFF.
 *
 * Thread: any; no state. */
/* Bytes of the character that begins at `s`, at most `left` of which may be
 * looked at; 0 when there is none. */
size_t utf8_len(const void *s, size_t left);

/* Is all of it UTF-8 without such characters? True for no bytes at all. */
bool utf8_is_text(const void *s, size_t len);

/* Copy `len` bytes so that utf8_is_text() accepts the result: a control
 * character or a malformed byte becomes a space. The copy is cut between two
 * characters to fit into `size` bytes, at least 1, with its NUL. */
void utf8_copy_text(char *out, size_t size, const void *s, size_t len);

/* How unlike two words are, to guess what was meant by one that nobody knows.
 *
 * Thread: any; no state. */
/* Longer words are like no other. */
#define DISTANCE_MAX_LEN 64

/* Letters to insert, drop or replace to make `b` of `a`; UINT_MAX when one of
 * them is too long. */
unsigned word_distance(const char *a, const char *b);

/* Words that people copied from a mail, a page or a terminal, with what such a
 * copy puts into them: a space at the end, the line breaks of wrapped text, a
 * byte order mark.
 *
 * Thread: any; no state. */
/* Copy `text` without white space and characters of no width. `out` may be
 * `text`.
 *   ERR_TOO_LARGE  what is left and its NUL take more than `size` bytes */
ERR_RESULT enum err pasted_clean(const char *text, char *out, size_t size);
