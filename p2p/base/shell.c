#include "base/shell.h"

#include <string.h>

struct shell_word shell_quoted(const char *text)
{
    struct shell_word word = {"'"};
    size_t len = 1;

    for (; *text != '\0'; text++) {
        if (len + sizeof "'\\'''" > sizeof word.text)
            return (struct shell_word){"'(too long to show)'"};
        if (*text == '\'') {
            word.text[len++] = '\'';
            word.text[len++] = '\\';
            word.text[len++] = '\'';
        }
        word.text[len++] = *text;
    }
    word.text[len] = '\'';
    return word;
}

struct shell_word shell_word(const char *text)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyz"
        "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:/@+,=~";
    size_t len = strspn(text, plain);
    struct shell_word word;

    /* A shell expands a leading "~", and zsh also a leading "=". */
    if (len == 0 || text[len] != '\0' || len >= sizeof word.text ||
        *text == '~' || *text == '=')
        return shell_quoted(text);
    memcpy(word.text, text, len + 1);
    return word;
}
