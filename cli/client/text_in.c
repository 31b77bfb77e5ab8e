#include "cli/client/text_in.h"

#include <errno.h>
#include <string.h>

#define NO_CHARACTER 0xff

/* The possible starts of the input. A mark precedes any prefix of itself. */
struct beginning {
    const char *encoding;
    size_t unit;     /* bytes per code unit */
    size_t len;      /* bytes to compare */
    uint8_t b[4];    /* ANY_ASCII matches any ASCII character */
    size_t mark_len; /* bytes of the byte order mark to skip */
};

#define ANY_ASCII 1

static const struct beginning beginnings[] = {
    {"UTF-8", 1, 3, {0xef, 0xbb, 0xbf}, 3},
    {"UTF-32LE", 4, 4, {0xff, 0xfe, 0, 0}, 4},
    {"UTF-32BE", 4, 4, {0, 0, 0xfe, 0xff}, 4},
    {"UTF-16LE", 2, 2, {0xff, 0xfe}, 2},
    {"UTF-16BE", 2, 2, {0xfe, 0xff}, 2},
    {"UTF-32LE", 4, 4, {ANY_ASCII, 0, 0, 0}, 0},
    {"UTF-32BE", 4, 4, {0, 0, 0, ANY_ASCII}, 0},
    {"UTF-16LE", 2, 2, {ANY_ASCII, 0}, 0},
    {"UTF-16BE", 2, 2, {0, ANY_ASCII}, 0},
    {"UTF-8", 1, 0, {0}, 0},
};

void text_in_init(struct text_in *t, http_read_fn *read, void *arg)
{
    t->read = read;
    t->arg = arg;
    t->len = t->unit = 0;
    t->is_over = false;
}

void text_in_clear(struct text_in *t)
{
    if (t->unit > 1)
        iconv_close(t->conv);
    t->unit = 0;
}

static enum err read_more(struct text_in *t)
{
    size_t len = 0;
    enum err e = t->read(t->arg, t->raw + t->len, sizeof t->raw - t->len, &len);

    if (e == ERR_OK) {
        t->is_over = len == 0;
        t->len += len;
    }
    return e;
}

static void drop_front(struct text_in *t, size_t len)
{
    t->len -= len;
    memmove(t->raw, t->raw + len, t->len);
}

static bool begins_with(const struct text_in *t, const struct beginning *b)
{
    if (t->len < b->len)
        return false;
    for (size_t i = 0; i < b->len; i++) {
        uint8_t c = t->raw[i];

        if (b->b[i] == ANY_ASCII ? c == 0 || c >= 0x80 : c != b->b[i])
            return false;
    }
    return true;
}

static enum err find_encoding(struct text_in *t)
{
    const struct beginning *b = beginnings;
    enum err e = ERR_OK;

    while (e == ERR_OK && t->len < sizeof b->b && !t->is_over)
        e = read_more(t);
    if (e != ERR_OK)
        return e;
    while (!begins_with(t, b))
        b++;
    if (b->unit > 1) {
        t->conv = iconv_open("UTF-8", b->encoding);
        if (t->conv == (iconv_t)-1)
            return ERR_UNSUPPORTED;
    }
    t->unit = b->unit;
    drop_front(t, b->mark_len);
    return ERR_OK;
}

/* Convert as much buffered input as fits into `out`. Returns the number of
 * bytes written. */
static size_t decode(struct text_in *t, uint8_t *out, size_t cap)
{
    char *from = (char *)t->raw, *to = (char *)out;
    size_t left = t->len, space = cap;
    bool is_bad = iconv(t->conv, &from, &left, &to, &space) == (size_t)-1 &&
                  (errno == EILSEQ || (errno == EINVAL && t->is_over)) &&
                  space > 0;

    if (is_bad) {
        *to++ = (char)NO_CHARACTER;
        left -= left < t->unit ? left : t->unit;
    }
    drop_front(t, t->len - left);
    return (size_t)(to - (char *)out);
}

enum err text_in_read(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct text_in *t = arg;
    enum err e = t->unit == 0 ? find_encoding(t) : ERR_OK;

    *len_out = 0;
    if (e == ERR_OK && t->unit == 1 && t->len == 0)
        return t->read(t->arg, out, cap, len_out);
    if (e == ERR_OK && t->unit == 1) {
        *len_out = t->len < cap ? t->len : cap;
        memcpy(out, t->raw, *len_out);
        drop_front(t, *len_out);
        return ERR_OK;
    }
    while (e == ERR_OK && *len_out == 0 && (t->len > 0 || !t->is_over)) {
        if (t->len < sizeof t->raw && !t->is_over)
            e = read_more(t);
        if (e == ERR_OK)
            *len_out = decode(t, out, cap);
    }
    return e;
}
