#include "base/escape.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

#define SEQUENCE_SIZE 8

/* C0, DEL, or C1 (U+0080 to U+009F). `s` is a valid character. */
static bool is_control_code(const uint8_t *s)
{
    return s[0] < 0x20 || s[0] == 0x7f || (s[0] == 0xc2 && s[1] < 0xa0);
}

/* Write the replacement for the character of `len` bytes at `s` (0: an invalid byte).
 * Returns its length, or 0 if the character needs none. */
static size_t escape_character(enum escape_style style, const uint8_t *s,
                               size_t len, char out[static SEQUENCE_SIZE])
{
    bool is_json = style != ESCAPE_PLAIN;

    if (len == 0 && style == ESCAPE_JSON)
        return (size_t)snprintf(out, SEQUENCE_SIZE, "?");
    if (len == 0 || is_control_code(s))
        return (size_t)snprintf(out, SEQUENCE_SIZE,
                                is_json ? "\\u%04x" : "\\x%02x",
                                (unsigned)s[len == 2 ? 1 : 0]);
    if (*s == '\\' || (*s == '"' && is_json))
        return (size_t)snprintf(out, SEQUENCE_SIZE, "\\%c", *s);
    return 0;
}

size_t escape_text(enum escape_style style, struct slice *in, char *out,
                   size_t size)
{
    char sequence[SEQUENCE_SIZE];
    size_t written = 0;

    while (in->len > 0) {
        size_t len = utf8_len(in->ptr, in->len);
        size_t escaped = escape_character(style, in->ptr, len, sequence);
        size_t needed = escaped > 0 ? escaped : len;
        size_t consumed = len > 0 ? len : 1;

        if (needed > size - written)
            break;
        memcpy(out + written, escaped > 0 ? sequence : (const char *)in->ptr,
               needed);
        written += needed;
        in->ptr += consumed;
        in->len -= consumed;
    }
    return written;
}

enum err escape_json_string(struct buf *out, struct slice text)
{
    enum err e = buf_add_u8(out, '"');
    char part[256];

    while (text.len > 0 && e == ERR_OK)
        e = buf_add(out, part,
                    escape_text(ESCAPE_JSON, &text, part, sizeof part));
    return e == ERR_OK ? buf_add_u8(out, '"') : e;
}

int hex_value(int c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    if (c >= 'a' && c <= 'f')
        return c - 'a' + 10;
    if (c >= 'A' && c <= 'F')
        return c - 'A' + 10;
    return -1;
}
