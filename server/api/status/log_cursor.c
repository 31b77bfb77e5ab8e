#include "server/api/status/log_cursor.h"

#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/buf.h"
#include "server/http/uri.h"

static bool read_entry(struct cursor *in, struct log_cursor *c)
{
    uint8_t key[LOG_CURSOR_KEY_LEN];
    uint64_t zigzag, number;

    if (!cursor_bytes(in, key, sizeof key) || !cursor_varint(in, &zigzag))
        return false;
    /* A difference that leads below zero wraps to a number above the limit. */
    number = zigzag % 2 == 0 ? c->base + zigzag / 2 : c->base - zigzag / 2 - 1;
    return number <= LOG_NUMBER_MAX && log_cursor_add(c, key, number) == ERR_OK;
}

bool log_cursor_parse(const char *text, struct log_cursor *out)
{
    uint8_t bytes[URI_MAX];
    size_t len = strlen(text);
    struct cursor in;

    if (len > URI_MAX || base64_parse(text, len, bytes, &len) != ERR_OK)
        return false;
    cursor_init(&in, bytes, len);
    out->len = 0;
    if (!cursor_bool(&in, &out->is_forward) ||
        !cursor_varint(&in, &out->base) || out->base > LOG_NUMBER_MAX)
        return false;
    while (cursor_left(&in) > 0)
        if (!read_entry(&in, out))
            return false;
    return true;
}

char *log_cursor_format(const struct log_cursor *c)
{
    char *text = NULL;
    struct buf out;
    enum err e;

    buf_init(&out, SIZE_MAX);
    e = buf_add_u8(&out, c->is_forward);
    if (e == ERR_OK)
        e = buf_add_varint(&out, c->base);
    for (size_t i = 0; i < c->len && e == ERR_OK; i++) {
        uint64_t number = c->at[i].number;

        e = buf_add(&out, c->at[i].key, LOG_CURSOR_KEY_LEN);
        if (e == ERR_OK)
            e = buf_add_varint(&out, number >= c->base
                                         ? (number - c->base) * 2
                                         : (c->base - number) * 2 - 1);
    }
    if (e == ERR_OK)
        text = malloc(BASE64_SIZE(out.len));
    if (text != NULL)
        base64_format(out.ptr, out.len, text);
    buf_clear(&out);
    return text;
}

enum err log_cursor_add(struct log_cursor *c, const uint8_t *key,
                        uint64_t number)
{
    if (c->len == LOG_CURSOR_NODES_MAX)
        return ERR_TOO_LARGE;
    memcpy(c->at[c->len].key, key, LOG_CURSOR_KEY_LEN);
    c->at[c->len++].number = number;
    return ERR_OK;
}

uint64_t log_cursor_take(struct log_cursor *c, const struct node_id *id)
{
    for (size_t i = 0; i < c->len; i++) {
        uint64_t number = c->at[i].number;

        if (memcmp(c->at[i].key, id->b, LOG_CURSOR_KEY_LEN) != 0)
            continue;
        c->len--;
        memmove(&c->at[i], &c->at[i + 1], (c->len - i) * sizeof *c->at);
        return number;
    }
    return c->base;
}
