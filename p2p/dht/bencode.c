#include "dht/bencode.h"

#include <string.h>

/* Consume the next byte if it is `byte`. */
static bool take_byte(struct cursor *c, uint8_t byte)
{
    return cursor_left(c) > 0 && *c->ptr == byte && cursor_u8(c, &byte);
}

/* Decimal digits without leading zeros, followed by `end`. */
static bool take_digits(struct cursor *c, uint8_t end, int64_t *out)
{
    int64_t n = 0;
    uint8_t byte;

    *out = 0;
    if (take_byte(c, '0'))
        return take_byte(c, end);
    do {
        if (!cursor_u8(c, &byte) || byte < '0' || byte > '9' ||
            n > (INT64_MAX - (byte - '0')) / 10)
            return false;
        n = n * 10 + (byte - '0');
    } while (!take_byte(c, end));
    *out = n;
    return true;
}

static bool take_string(struct cursor *c, struct slice *out)
{
    int64_t len;

    return take_digits(c, ':', &len) && (uint64_t)len <= cursor_left(c) &&
           cursor_slice(c, (size_t)len, out);
}

/* The part of an integer after the "i". */
static bool take_int(struct cursor *c, int64_t *out)
{
    bool is_negative = take_byte(c, '-');
    int64_t n;

    if (!take_digits(c, 'e', &n) || (is_negative && n == 0))
        return false;
    *out = is_negative ? -n : n;
    return true;
}

static bool skip_value(struct cursor *c)
{
    bool is_dict[BENCODE_MAX_DEPTH];
    size_t depth = 0;
    struct slice text;
    int64_t n;

    do {
        if (depth > 0 && take_byte(c, 'e')) {
            depth--;
            continue;
        }
        if (depth > 0 && is_dict[depth - 1] && !take_string(c, &text))
            return false;
        if (depth < BENCODE_MAX_DEPTH && take_byte(c, 'd'))
            is_dict[depth++] = true;
        else if (depth < BENCODE_MAX_DEPTH && take_byte(c, 'l'))
            is_dict[depth++] = false;
        else if (take_byte(c, 'i') ? !take_int(c, &n) : !take_string(c, &text))
            return false;
    } while (depth > 0);
    return true;
}

bool bencode_is_valid(struct slice value)
{
    struct cursor c;

    cursor_init(&c, value.ptr, value.len);
    return skip_value(&c) && cursor_left(&c) == 0;
}

struct slice bencode_get(struct slice dict, const char *key)
{
    struct slice name;
    struct cursor c;

    cursor_init(&c, dict.ptr, dict.len);
    if (!take_byte(&c, 'd'))
        return (struct slice){0};
    while (take_string(&c, &name)) {
        const uint8_t *begin = c.ptr;

        if (!skip_value(&c))
            break;
        if (slice_equal(name, slice_of_string(key)))
            return (struct slice){begin, (size_t)(c.ptr - begin)};
    }
    return (struct slice){0};
}

bool bencode_string(struct slice value, struct slice *out)
{
    struct cursor c;

    cursor_init(&c, value.ptr, value.len);
    return take_string(&c, out);
}

bool bencode_int(struct slice value, int64_t *out)
{
    struct cursor c;

    cursor_init(&c, value.ptr, value.len);
    return take_byte(&c, 'i') && take_int(&c, out);
}
