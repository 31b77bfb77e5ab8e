#include "server/forward/forward_wire.h"

#include <string.h>

#include "base/text.h"
#include "quic/framing.h"

#define METHOD_MAX 16
#define STATUS_MIN 200
#define STATUS_MAX 599
#define CUSTOM_NUMBER 28 /* may be repeated; the value is "NAME:VALUE" */

#define ASSERT_NOT_CUSTOM(number, name, text)                                  \
    _Static_assert((number) != CUSTOM_NUMBER, "the number is in use");
FORWARD_FIELD_LIST(ASSERT_NOT_CUSTOM)

/* ---- validation ---------------------------------------------------------
 *
 * These strings become part of an HTTP/1.1 message again, so none may contain a line
 * break, and single tokens may not contain a space. */

static bool is_method(struct slice s)
{
    for (size_t i = 0; i < s.len; i++)
        if (s.ptr[i] < 'A' || s.ptr[i] > 'Z')
            return false;
    return s.len > 0 && s.len <= METHOD_MAX;
}

static bool is_target(struct slice s)
{
    for (size_t i = 0; i < s.len; i++)
        if (s.ptr[i] <= ' ' || s.ptr[i] >= 0x7f)
            return false;
    return s.len > 0 && s.len <= FORWARD_VALUE_MAX && s.ptr[0] == '/';
}

static bool is_value(struct slice s)
{
    for (size_t i = 0; i < s.len; i++)
        if ((s.ptr[i] < ' ' && s.ptr[i] != '\t') || s.ptr[i] == 0x7f)
            return false;
    return s.len <= FORWARD_VALUE_MAX;
}

static bool is_request(const struct forward_request *r)
{
    return is_method(r->method) && is_target(r->target) &&
           is_value(r->caller) && utf8_is_text(r->caller.ptr, r->caller.len) &&
           is_value(r->scopes);
}

static bool is_reply(const struct forward_reply *r)
{
    return r->status >= STATUS_MIN && r->status <= STATUS_MAX;
}

/* ---- writing --------------------------------------------------------------*/

/* A size is encoded plus one, so that 0 can mean unknown. */
static enum err put_size(struct buf *out, uint64_t size)
{
    return buf_add_varint(out, size + 1);
}

static enum err put_custom(struct buf *out, const struct forward_custom *field)
{
    enum err e = is_value(field->value) ? buf_add_varint(out, CUSTOM_NUMBER)
                                        : ERR_INVALID;

    if (e == ERR_OK)
        e = buf_add_varint(out, field->name.len + 1 + field->value.len);
    if (e == ERR_OK)
        e = buf_add(out, field->name.ptr, field->name.len);
    if (e == ERR_OK)
        e = buf_add_u8(out, ':');
    return e == ERR_OK ? buf_add(out, field->value.ptr, field->value.len) : e;
}

static enum err put_fields(struct buf *out, const struct forward_fields *f)
{
    enum err e = ERR_OK;

    for (unsigned i = 1; i < FORWARD_FIELD_END && e == ERR_OK; i++) {
        if (f->at[i].ptr == NULL)
            continue;
        if (!is_value(f->at[i]))
            return ERR_INVALID;
        e = buf_add_varint(out, i);
        if (e == ERR_OK)
            e = buf_add_sized(out, f->at[i].ptr, f->at[i].len);
    }
    for (size_t i = 0; i < f->custom_len && e == ERR_OK; i++)
        e = put_custom(out, &f->custom[i]);
    return e;
}

/* Takes ownership of `head`. */
static enum err put_head(struct buf *out, struct buf *head, enum err e)
{
    size_t before = out->len;

    if (e == ERR_OK)
        e = buf_add_sized(out, head->ptr, head->len);
    if (e != ERR_OK)
        out->len = before;
    buf_clear(head);
    return e;
}

enum err forward_write_request(struct buf *out, const struct forward_request *r)
{
    struct buf head;
    enum err e;

    if (!is_request(r))
        return ERR_INVALID;
    buf_init(&head, FORWARD_HEAD_MAX);
    e = buf_add_sized(&head, r->method.ptr, r->method.len);
    if (e == ERR_OK)
        e = buf_add_sized(&head, r->target.ptr, r->target.len);
    if (e == ERR_OK)
        e = buf_add_sized(&head, r->caller.ptr, r->caller.len);
    if (e == ERR_OK)
        e = buf_add_sized(&head, r->scopes.ptr, r->scopes.len);
    if (e == ERR_OK)
        e = put_size(&head, r->size);
    if (e == ERR_OK)
        e = put_fields(&head, &r->fields);
    return put_head(out, &head, e);
}

enum err forward_write_reply(struct buf *out, const struct forward_reply *r)
{
    struct buf head;
    enum err e;

    if (!is_reply(r))
        return ERR_INVALID;
    buf_init(&head, FORWARD_HEAD_MAX);
    e = buf_add_varint(&head, r->status);
    if (e == ERR_OK)
        e = put_size(&head, r->size);
    if (e == ERR_OK)
        e = put_fields(&head, &r->fields);
    return put_head(out, &head, e);
}

/* ---- reading --------------------------------------------------------------*/

static enum err read_head(const uint8_t *bytes, size_t len, struct cursor *out,
                          size_t *used)
{
    struct slice in = {bytes, len}, head;
    enum err e = framing_split(
        (struct framing){FRAMING_VARINT, FORWARD_HEAD_MAX}, &in, &head);

    /* The length of a valid head has at most three bytes. */
    if (e == ERR_AGAIN && len >= 3 && (bytes[0] & bytes[1] & bytes[2]) >= 0x80)
        return ERR_PROTO;
    if (e != ERR_OK)
        return e;
    cursor_init(out, head.ptr, head.len);
    *used = len - in.len;
    return ERR_OK;
}

/* The receiver filters the names again, because it does not trust the sender. */
static void read_custom(struct slice text, struct forward_fields *out)
{
    const uint8_t *colon =
        text.len > 0 ? memchr(text.ptr, ':', text.len) : NULL;
    size_t len = colon != NULL ? (size_t)(colon - text.ptr) : 0;

    if (colon != NULL)
        (void)forward_add_custom(
            out,
            (struct forward_custom){{text.ptr, len},
                                    {colon + 1, text.len - len - 1}},
            NULL);
}

static void read_fields(struct cursor *c, struct forward_fields *out)
{
    while (!c->failed && cursor_left(c) > 0) {
        struct slice value = {0};
        uint64_t number = 0;

        (void)cursor_varint(c, &number);
        cursor_sized(c, SIZE_MAX, &value);
        if (!is_value(value))
            c->failed = true;
        else if (!c->failed && number == CUSTOM_NUMBER)
            read_custom(value, out);
        else if (!c->failed && number > 0 && number < FORWARD_FIELD_END)
            out->at[number] = value;
    }
}

static void read_size(struct cursor *c, uint64_t *out)
{
    uint64_t size = 0;

    (void)cursor_varint(c, &size);
    *out = size - 1;
}

enum err forward_read_request(const uint8_t *bytes, size_t len,
                              struct forward_request *out, size_t *used)
{
    struct forward_request r = {0};
    struct cursor c;
    enum err e = read_head(bytes, len, &c, used);

    if (e != ERR_OK)
        return e;
    cursor_sized(&c, SIZE_MAX, &r.method);
    cursor_sized(&c, SIZE_MAX, &r.target);
    cursor_sized(&c, SIZE_MAX, &r.caller);
    cursor_sized(&c, SIZE_MAX, &r.scopes);
    read_size(&c, &r.size);
    read_fields(&c, &r.fields);
    if (c.failed || !is_request(&r))
        return ERR_PROTO;
    *out = r;
    return ERR_OK;
}

enum err forward_read_reply(const uint8_t *bytes, size_t len,
                            struct forward_reply *out, size_t *used)
{
    struct forward_reply r = {0};
    uint64_t status = 0;
    struct cursor c;
    enum err e = read_head(bytes, len, &c, used);

    if (e != ERR_OK)
        return e;
    (void)cursor_varint(&c, &status);
    r.status = status <= STATUS_MAX ? (unsigned)status : 0;
    read_size(&c, &r.size);
    read_fields(&c, &r.fields);
    if (c.failed || !is_reply(&r))
        return ERR_PROTO;
    *out = r;
    return ERR_OK;
}
