#include "server/api/cluster/forward_wire.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "quic/framing.h"

#define METHOD_MAX 16
#define STATUS_MIN 200
#define STATUS_MAX 599
#define CUSTOM_NUMBER 28 /* may be repeated; the value is "NAME:VALUE" */

_Static_assert(FORWARD_FIELD_END <= CUSTOM_NUMBER, "the number is in use");

static const char *const names[FORWARD_FIELD_END] = {
#define FORWARD_FIELD_NAME(number, name, text) [number] = text,
    FORWARD_FIELD_LIST(FORWARD_FIELD_NAME)
#undef FORWARD_FIELD_NAME
};

const char *forward_field_name(unsigned field)
{
    return field < FORWARD_FIELD_END ? names[field] : NULL;
}

unsigned forward_field_number(const char *name, size_t len)
{
    for (unsigned i = 1; i < FORWARD_FIELD_END; i++)
        if (strlen(names[i]) == len && strncasecmp(names[i], name, len) == 0)
            return i;
    return 0;
}

bool forward_field_is_firns(unsigned field)
{
    return field >= FORWARD_FIRN_STATE && field <= FORWARD_FIRN_AUTHOR;
}

/* ---- custom fields --------------------------------------------------------*/

/* A pattern that ends with "-" matches any longer name. */
static bool matches_any(struct slice name, const char *const *patterns)
{
    for (; *patterns != NULL; patterns++) {
        size_t len = strlen(*patterns);

        if (((*patterns)[len - 1] == '-' ? name.len > len : name.len == len) &&
            strncasecmp((const char *)name.ptr, *patterns, len) == 0)
            return true;
    }
    return false;
}

static bool is_custom(struct slice name)
{
    static const char *const allowed[] = {"X-", "Idempotency-Key",
                                          "Traceparent", "Tracestate", NULL};
    static const char *const reserved[] = {
        "X-Firn-", "X-Request-Id",
        /* A proxy describes its client or the original request. */
        "X-Forwarded-", "X-Real-IP", "X-Original-", "X-Rewrite-URL",
        "X-Remote-", "X-Auth-Request-", "X-HTTP-Method-Override",
        /* A proxy in front of the API would obey the service, and send a local file. */
        "X-Accel-", "X-Sendfile", "X-Sendfile2", "X-Lighttpd-", "X-LiteSpeed-",
        "X-Reproxy-",
        /* A browser would apply them to the origin of the API. */
        "X-Content-Type-Options", "X-Frame-Options", "X-XSS-Protection", NULL};

    /* CGI and WSGI would read "X-Firn_Caller_Node" as "X-Firn-Caller-Node". */
    for (size_t i = 0; i < name.len; i++)
        if (!isalnum(name.ptr[i]) && name.ptr[i] != '-')
            return false;
    return matches_any(name, allowed) && !matches_any(name, reserved);
}

static bool is_in_list(struct slice name, const char *list)
{
    while (list != NULL && *list != '\0') {
        size_t len = strcspn(list, ", \t");

        if (len == name.len &&
            strncasecmp(list, (const char *)name.ptr, len) == 0)
            return true;
        list += len + strspn(list + len, ", \t");
    }
    return false;
}

bool forward_add_custom(struct forward_fields *f, struct forward_custom field,
                        const char *connection)
{
    size_t bytes = f->custom_bytes + field.name.len + field.value.len;

    if (!is_custom(field.name) || is_in_list(field.name, connection))
        return true;
    if (f->custom_len == FORWARD_CUSTOM_MAX || bytes > FORWARD_CUSTOM_BYTES)
        return false;
    f->custom[f->custom_len++] = field;
    f->custom_bytes = bytes;
    return true;
}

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

static enum err put_text(struct buf *out, struct slice s)
{
    enum err e = buf_add_varint(out, s.len);

    return e == ERR_OK ? buf_add(out, s.ptr, s.len) : e;
}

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
            e = put_text(out, f->at[i]);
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
        e = buf_add_varint(out, head->len);
    if (e == ERR_OK)
        e = buf_add(out, head->ptr, head->len);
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
    e = put_text(&head, r->method);
    if (e == ERR_OK)
        e = put_text(&head, r->target);
    if (e == ERR_OK)
        e = put_text(&head, r->caller);
    if (e == ERR_OK)
        e = put_text(&head, r->scopes);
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

static void read_text(struct cursor *c, struct slice *out)
{
    uint64_t len;

    if (!cursor_varint(c, &len) || len > cursor_left(c) ||
        !cursor_slice(c, (size_t)len, out))
        c->failed = true;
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
        read_text(c, &value);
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
    read_text(&c, &r.method);
    read_text(&c, &r.target);
    read_text(&c, &r.caller);
    read_text(&c, &r.scopes);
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
