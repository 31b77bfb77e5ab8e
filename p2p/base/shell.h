/* Quoting for commands that a message suggests, so that a pasted command treats a name as one
 * argument and never runs a part of it. Any thread. */
#pragma once

#define SHELL_WORD_SIZE 4200 /* bytes: a path of any length, and some quotes */

/* Returned by value, so `shell_word(name).text` is valid until the end of the full expression. */
struct shell_word {
    char text[SHELL_WORD_SIZE];
};

/* `text` in single quotes, for a POSIX shell. A result that does not fit is replaced by a
 * placeholder, because a truncated name could refer to something else. Control characters are
 * kept. */
struct shell_word shell_quoted(const char *text);

/* The same, but without quotes if a shell interprets no character of `text`. */
struct shell_word shell_word(const char *text);
