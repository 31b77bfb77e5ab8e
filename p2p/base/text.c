#include <limits.h>
#include <stdint.h>
#include <string.h>

#include "base/text.h"

/* The valid range of the second byte depends on the first. Lower values would
 * be overlong; higher ones would be surrogates or exceed U+10FFFF. */
static bool is_second(uint8_t first, uint8_t second)
{
    switch (first) {
    case 0xe0:
        return second >= 0xa0 && second <= 0xbf;
    case 0xed:
        return second >= 0x80 && second <= 0x9f;
    case 0xf0:
        return second >= 0x90 && second <= 0xbf;
    case 0xf4:
        return second >= 0x80 && second <= 0x8f;
    default:
        return second >= 0x80 && second <= 0xbf;
    }
}

/* The length of a character with this first byte, or 0 if the byte is invalid. */
static size_t sequence_len(uint8_t first)
{
    if (first < 0x80)
        return 1;
    if (first < 0xc2 || first > 0xf4)
        return 0;
    return first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
}

size_t utf8_len(const void *s, size_t left)
{
    const uint8_t *p = s;
    size_t len = left > 0 ? sequence_len(p[0]) : 0;

    if (len < 2)
        return len;
    if (len > left || !is_second(p[0], p[1]))
        return 0;
    for (size_t i = 2; i < len; i++)
        if ((p[i] & 0xc0) != 0x80)
            return 0;
    return len;
}

/* True if the character of `len` bytes at `s` is invisible: C0, DEL, C1, or a
 * directional, line-breaking or zero-width mark (U+200B to U+200F, U+2028 to
 * U+202E, U+2060 to U+206F). Such marks could make one name look like another. */
static bool utf8_is_control(const void *s, size_t len)
{
    const uint8_t *p = s;

    if (len == 1)
        return p[0] < 0x20 || p[0] == 0x7f;
    if (len == 2)
        return p[0] == 0xc2 && p[1] < 0xa0;
    if (len != 3 || p[0] != 0xe2)
        return false;
    if (p[1] == 0x80)
        return (p[2] >= 0x8b && p[2] <= 0x8f) || (p[2] >= 0xa8 && p[2] <= 0xae);
    return p[1] == 0x81 && p[2] >= 0xa0 && p[2] <= 0xaf;
}

bool utf8_is_text(const void *s, size_t len)
{
    const uint8_t *p = s;

    for (size_t at = 0, n; at < len; at += n) {
        n = utf8_len(p + at, len - at);
        if (n == 0 || utf8_is_control(p + at, n))
            return false;
    }
    return true;
}

void utf8_copy_text(char *out, size_t size, const void *s, size_t len)
{
    const uint8_t *p = s;
    size_t used = 0;

    for (size_t at = 0; at < len;) {
        size_t n = utf8_len(p + at, len - at);
        bool is_text = n > 0 && !utf8_is_control(p + at, n);
        size_t copied = is_text ? n : 1;

        if (used + copied >= size)
            break;
        memcpy(out + used, is_text ? (const char *)p + at : " ", copied);
        used += copied;
        at += n > 0 ? n : 1;
    }
    out[used] = '\0';
}

/* Levenshtein distance, keeping only one row of the table. */
unsigned word_distance(const char *a, const char *b)
{
    unsigned row[DISTANCE_MAX_LEN + 1];
    size_t len = strlen(b);

    if (len > DISTANCE_MAX_LEN || strlen(a) > DISTANCE_MAX_LEN)
        return UINT_MAX;
    for (size_t j = 0; j <= len; j++)
        row[j] = (unsigned)j;
    for (size_t i = 0; a[i] != '\0'; i++) {
        unsigned diagonal = row[0];

        row[0] = (unsigned)i + 1;
        for (size_t j = 0; j < len; j++) {
            unsigned best = diagonal + (a[i] != b[j]);

            diagonal = row[j + 1];
            if (row[j] + 1 < best)
                best = row[j] + 1;
            if (diagonal + 1 < best)
                best = diagonal + 1;
            row[j + 1] = best;
        }
    }
    return row[len];
}

/* Space, no-break space, soft hyphen; zero-width space, joiners and directional
 * marks; line and paragraph separators; word joiner; byte order mark, including
 * the remnant of a UTF-16 one. */
static const char *const dropped[] = {
    " ",      "\t",     "\r",     "\n",       "\v",       "\f",     "\u00a0",
    "\u00ad", "\u200b", "\u200c", "\u200d",   "\u200e",   "\u200f", "\u2028",
    "\u2029", "\u2060", "\ufeff", "\xff\xfe", "\xfe\xff",
};

/* The number of bytes to skip at `text`. */
static size_t dropped_len(const char *text)
{
    for (size_t i = 0; i < sizeof dropped / sizeof *dropped; i++) {
        size_t len = strlen(dropped[i]);

        if (strncmp(text, dropped[i], len) == 0)
            return len;
    }
    return 0;
}

enum err pasted_clean(const char *text, char *out, size_t size)
{
    size_t len = 0;

    while (*text != '\0') {
        size_t skip = dropped_len(text);

        if (skip == 0 && len + 1 >= size)
            return ERR_TOO_LARGE;
        if (skip == 0)
            out[len++] = *text++;
        text += skip;
    }
    if (size == 0)
        return ERR_TOO_LARGE;
    out[len] = '\0';
    return ERR_OK;
}

const char *text_trim(const char *text, size_t *len)
{
    while (*len > 0 && text[*len - 1] == ' ')
        --*len;
    for (; *len > 0 && *text == ' '; --*len)
        text++;
    return text;
}

bool label_is_joined(const char *label)
{
    const char *separator = strpbrk(label + strcspn(label, "="), " ,;\t\n");

    return separator != NULL && strchr(separator, '=') != NULL;
}

void label_trim(char *label)
{
    const char *equals = strchr(label, '=');
    size_t len = strcspn(label, "=");
    const char *part = text_trim(label, &len);

    memmove(label, part, len);
    label += len;
    if (equals != NULL) {
        len = strlen(equals + 1);
        part = text_trim(equals + 1, &len);
        *label++ = '=';
        memmove(label, part, len);
        label += len;
    }
    *label = '\0';
}

const char *path_last_part(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? slash + 1 : path;
}
