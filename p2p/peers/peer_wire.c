/* A reader uses a cursor over the body of one frame, and checks the length of a
 * list before it reads the elements.
 *
 * A writer appends type and body, and then moves the length before them. Bodies
 * are small, so this is faster than a second buffer. */
#include "peers/peer_wire.h"

#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "quic/endpoint.h"
#include "store/store.h"

/* ---- names --------------------------------------------------------------*/

const char *node_msg_type_name(uint64_t type)
{
    static const char *const names[NODE_MSG_TYPE_END] = {
#define NODE_MSG_NAME(number, name, text) [number] = text,
        NODE_MSG_TYPES(NODE_MSG_NAME)
#undef NODE_MSG_NAME
    };

    return type < NODE_MSG_TYPE_END ? names[type] : NULL;
}

const char *node_close_text(enum node_close c)
{
    switch (c) {
#define NODE_CLOSE_TEXT(code, name, text)                                      \
    case NODE_CLOSE_##name:                                                    \
        return text;
        NODE_CLOSE_CODES(NODE_CLOSE_TEXT)
#undef NODE_CLOSE_TEXT
    }
    return "closed with a code that this version does not know";
}

/* ---- frames -------------------------------------------------------------*/

enum err node_frame_parse(struct slice content, struct node_frame *out)
{
    struct cursor c;

    cursor_init(&c, content.ptr, content.len);
    if (!cursor_varint(&c, &out->type))
        return ERR_PROTO;
    out->body = c.ptr;
    out->len = cursor_left(&c);
    return ERR_OK;
}

enum err node_frame_read(const uint8_t *bytes, size_t len,
                         struct node_frame *out, size_t *used)
{
    struct slice in = {bytes, len}, content;
    enum err e = framing_split(NODE_FRAMES, &in, &content);

    if (e != ERR_OK)
        return e;
    *used = len - in.len;
    return node_frame_parse(content, out);
}

/* ---- fields -------------------------------------------------------------*/

bool field_number(struct cursor *c, uint64_t max, uint64_t *out)
{
    uint64_t v;

    if (!cursor_varint(c, &v) || v > max)
        return false;
    *out = v;
    return true;
}

static bool field_text(struct cursor *c, struct slice *out)
{
    uint64_t len;

    return field_number(c, NODE_NAME_MAX, &len) &&
           cursor_slice(c, (size_t)len, out) &&
           utf8_is_text(out->ptr, out->len);
}

bool field_name(struct cursor *c, char out[static NODE_NAME_MAX + 1])
{
    struct slice text;

    if (!field_text(c, &text))
        return false;
    memcpy(out, text.ptr, text.len);
    out[text.len] = '\0';
    return true;
}

static bool take_port(struct cursor *c, in_port_t *out)
{
    uint64_t port;

    if (!field_number(c, UINT16_MAX, &port))
        return false;
    *out = htons((uint16_t)port);
    return true;
}

bool field_addr(struct cursor *c, struct addr *out)
{
    struct addr a = {0};
    uint8_t family;

    if (!cursor_u8(c, &family) || family > 1)
        return false;
    if (family == 0) {
        a.in.sin_family = AF_INET;
        if (!cursor_bytes(c, &a.in.sin_addr, 4) ||
            !take_port(c, &a.in.sin_port))
            return false;
    } else {
        a.in6.sin6_family = AF_INET6;
        if (!cursor_bytes(c, &a.in6.sin6_addr, 16) ||
            !take_port(c, &a.in6.sin6_port))
            return false;
    }
    return addr_from_sockaddr(&a.sa, out) == ERR_OK;
}

struct field_writer field_begin(struct buf *b)
{
    return (struct field_writer){b, b->len, ERR_OK};
}

void field_put_varint(struct field_writer *w, uint64_t v)
{
    if (w->e == ERR_OK)
        w->e = buf_add_varint(w->b, v);
}

void field_put_u8(struct field_writer *w, uint8_t v)
{
    if (w->e == ERR_OK)
        w->e = buf_add_u8(w->b, v);
}

void field_put_bytes(struct field_writer *w, const void *bytes, size_t len)
{
    if (w->e == ERR_OK && len > 0)
        w->e = buf_add(w->b, bytes, len);
}

void field_put_text(struct field_writer *w, const char *text, size_t len)
{
    assert(len <= NODE_NAME_MAX && utf8_is_text(text, len));
    field_put_varint(w, len);
    field_put_bytes(w, text, len);
}

void field_put_addr(struct field_writer *w, const struct addr *a)
{
    bool is_v6 = addr_is_v6(a);

    field_put_u8(w, is_v6);
    if (is_v6)
        field_put_bytes(w, &a->in6.sin6_addr, 16);
    else
        field_put_bytes(w, &a->in.sin_addr, 4);
    field_put_varint(w, addr_port(a));
}

enum err field_end(struct field_writer *w)
{
    if (w->e != ERR_OK)
        w->b->len = w->start;
    return w->e;
}

static bool is_multicast(const struct addr *a)
{
    if (addr_is_v6(a))
        return IN6_IS_ADDR_MULTICAST(&a->in6.sin6_addr);
    return IN_MULTICAST(ntohl(a->in.sin_addr.s_addr)) ||
           a->in.sin_addr.s_addr == htonl(INADDR_BROADCAST);
}

bool field_addr_is_useless(const struct addr *a)
{
    return addr_port(a) == 0 || addr_is_wildcard(a) || is_multicast(a) ||
           quic_detour_id(a) != NULL;
}

/* ---- reading ------------------------------------------------------------*/

static void open_body(struct cursor *c, const struct node_frame *f)
{
    cursor_init(c, f->body, f->len);
}

static bool take_text(struct cursor *c, struct node_text *out)
{
    struct slice text;

    if (!field_text(c, &text))
        return false;
    *out = (struct node_text){(const char *)text.ptr, text.len};
    return true;
}

static bool take_observed(struct cursor *c, struct node_hello *h)
{
    uint8_t has;

    if (!cursor_u8(c, &has) || has > 1)
        return false;
    h->has_observed = has == 1;
    return !h->has_observed || field_addr(c, &h->observed);
}

static bool take_count(struct cursor *c, uint64_t *out)
{
    return field_number(c, NODE_LIST_MAX, out);
}

static bool take_key(struct cursor *c, struct record_key *out)
{
    return cursor_bytes(c, out->origin.b, sizeof out->origin.b) &&
           cursor_u8(c, &out->kind);
}

/* `held` follows from the state, so the value of the peer is used only for a
 * partial blob. */
static bool take_state(struct cursor *c, struct node_have *out)
{
    uint8_t state;

    if (!cursor_u8(c, &state) || state > NODE_HAVE_WHOLE ||
        !cursor_varint(c, &out->size) || !cursor_varint(c, &out->held))
        return false;
    out->state = (enum node_have_state)state;
    if (out->state == NODE_HAVE_WHOLE)
        out->held = out->size;
    if (out->state == NODE_HAVE_NOT)
        out->size = out->held = 0;
    return out->size == 0 || out->held <= out->size;
}

enum err node_read_hello(const struct node_frame *f, struct node_hello *out)
{
    struct node_hello h = {0};
    struct cursor c;

    open_body(&c, f);
    if (!cursor_varint(&c, &h.version) || !cursor_varint(&c, &h.capabilities) ||
        !cursor_u64le(&c, &h.session) || !take_text(&c, &h.name) ||
        !take_text(&c, &h.agent) || !take_observed(&c, &h) || h.version == 0)
        return ERR_PROTO;
    *out = h;
    return ERR_OK;
}

enum err node_read_ping(const struct node_frame *f, struct node_ping *out)
{
    struct slice payload;
    struct cursor c;
    uint64_t token, len;

    open_body(&c, f);
    if (!cursor_u64le(&c, &token) ||
        !field_number(&c, NODE_PAYLOAD_MAX, &len) ||
        !cursor_slice(&c, (size_t)len, &payload))
        return ERR_PROTO;
    *out = (struct node_ping){token, payload.ptr, payload.len};
    return ERR_OK;
}

enum err node_read_offer(const struct node_frame *f, struct node_offer *out,
                         size_t *len)
{
    struct cursor c;
    uint64_t count;

    open_body(&c, f);
    if (!take_count(&c, &count))
        return ERR_PROTO;
    for (uint64_t i = 0; i < count; i++)
        if (!take_key(&c, &out[i].key) || !cursor_varint(&c, &out[i].seq))
            return ERR_PROTO;
    *len = (size_t)count;
    return ERR_OK;
}

enum err node_read_ask(const struct node_frame *f, struct record_key *out,
                       size_t *len)
{
    struct cursor c;
    uint64_t count;

    open_body(&c, f);
    if (!take_count(&c, &count))
        return ERR_PROTO;
    for (uint64_t i = 0; i < count; i++)
        if (!take_key(&c, &out[i]))
            return ERR_PROTO;
    *len = (size_t)count;
    return ERR_OK;
}

enum err node_read_record(const struct node_frame *f, uint64_t *age_ms,
                          const uint8_t **record, size_t *len)
{
    struct slice bytes;
    struct cursor c;
    uint64_t age, bytes_len;

    open_body(&c, f);
    if (!cursor_varint(&c, &age) || !field_number(&c, RECORD_MAX, &bytes_len) ||
        !cursor_slice(&c, (size_t)bytes_len, &bytes))
        return ERR_PROTO;
    *age_ms = age;
    *record = bytes.ptr;
    *len = bytes.len;
    return ERR_OK;
}

enum err node_read_have_ask(const struct node_frame *f, uint64_t *request,
                            struct hash *out, size_t *len)
{
    struct cursor c;
    uint64_t number, count;

    open_body(&c, f);
    if (!cursor_varint(&c, &number) || !take_count(&c, &count))
        return ERR_PROTO;
    for (uint64_t i = 0; i < count; i++)
        if (!cursor_bytes(&c, out[i].b, sizeof out[i].b))
            return ERR_PROTO;
    *request = number;
    *len = (size_t)count;
    return ERR_OK;
}

enum err node_read_have(const struct node_frame *f, uint64_t *request,
                        struct node_have *out, size_t *len)
{
    struct cursor c;
    uint64_t number, count;

    open_body(&c, f);
    if (!cursor_varint(&c, &number) || !take_count(&c, &count))
        return ERR_PROTO;
    for (uint64_t i = 0; i < count; i++) {
        out[i].hash = (struct hash){{0}};
        if (!take_state(&c, &out[i]))
            return ERR_PROTO;
    }
    *request = number;
    *len = (size_t)count;
    return ERR_OK;
}

enum err node_read_announce(const struct node_frame *f, struct node_have *out,
                            size_t *len)
{
    struct cursor c;
    uint64_t count;

    open_body(&c, f);
    if (!take_count(&c, &count))
        return ERR_PROTO;
    for (uint64_t i = 0; i < count; i++)
        if (!cursor_bytes(&c, out[i].hash.b, sizeof out[i].hash.b) ||
            !take_state(&c, &out[i]))
            return ERR_PROTO;
    *len = (size_t)count;
    return ERR_OK;
}

enum err node_read_error(const struct node_frame *f, struct node_error *out)
{
    struct node_error err = {0};
    struct cursor c;

    open_body(&c, f);
    if (!cursor_varint(&c, &err.type) || !cursor_varint(&c, &err.code) ||
        !take_text(&c, &err.text))
        return ERR_PROTO;
    *out = err;
    return ERR_OK;
}

enum err node_read_member(const struct node_frame *f, struct hash *proof)
{
    struct cursor c;

    open_body(&c, f);
    return cursor_bytes(&c, proof->b, sizeof proof->b) ? ERR_OK : ERR_PROTO;
}

enum err node_read_members(const struct node_frame *f, struct hash *sum,
                           enum node_members_part *part, struct slice *records)
{
    struct cursor c;
    uint8_t flag;

    open_body(&c, f);
    if (!cursor_bytes(&c, sum->b, sizeof sum->b) || !cursor_u8(&c, &flag) ||
        flag > NODE_MEMBERS_SUMMARY ||
        !cursor_slice(&c, cursor_left(&c), records))
        return ERR_PROTO;
    *part = (enum node_members_part)flag;
    return ERR_OK;
}

/* True for an empty string or a valid file name. */
static bool is_file_name(const struct slice *name)
{
    return name->len == 0 || store_name_is_valid(name->ptr, name->len);
}

static bool take_file_name(struct cursor *c, struct slice *out)
{
    uint64_t len;

    return field_number(c, NODE_FILE_NAME_MAX, &len) &&
           cursor_slice(c, (size_t)len, out) && is_file_name(out);
}

static bool take_match(struct cursor *c, struct node_match *out)
{
    uint8_t format;

    if (!cursor_bytes(c, out->hash.b, sizeof out->hash.b) ||
        !cursor_u8(c, &format) || format > 1 || !cursor_varint(c, &out->size))
        return false;
    out->is_sequence = format == 1;
    return take_file_name(c, &out->name);
}

enum err node_read_find(const struct node_frame *f, uint64_t *request,
                        struct slice *name)
{
    struct cursor c;
    uint64_t number;

    open_body(&c, f);
    if (!cursor_varint(&c, &number) || !take_file_name(&c, name))
        return ERR_PROTO;
    *request = number;
    return ERR_OK;
}

enum err node_read_found(const struct node_frame *f, uint64_t *request,
                         struct node_match *out, size_t *len)
{
    struct cursor c;
    uint64_t number, count;

    open_body(&c, f);
    if (!cursor_varint(&c, &number) ||
        !field_number(&c, NODE_MATCHES_MAX, &count))
        return ERR_PROTO;
    for (uint64_t i = 0; i < count; i++)
        if (!take_match(&c, &out[i]))
            return ERR_PROTO;
    *request = number;
    *len = (size_t)count;
    return ERR_OK;
}

_Static_assert(sizeof(struct node_branch) == NODE_ID_LEN + 2 &&
                   _Alignof(struct node_branch) == 1,
               "a tree is borrowed from the bytes of its frame");

size_t node_branch_len(const struct node_branch *b)
{
    return (size_t)b->below[1] << 8 | b->below[0];
}

/* Do the branches at the top of this tree fill it exactly? */
static bool is_forest(const struct node_branch *tree, size_t len)
{
    size_t i = 0;

    while (i < len)
        i += 1 + node_branch_len(&tree[i]);
    return i == len;
}

static bool take_tree(struct cursor *c, struct node_query *q)
{
    struct slice bytes;
    uint64_t len;

    if (!field_number(c, NODE_TREE_MAX, &len) ||
        !cursor_slice(c, (size_t)len * sizeof *q->tree, &bytes))
        return false;
    q->tree = (const struct node_branch *)bytes.ptr;
    q->tree_len = (size_t)len;
    for (size_t i = 0; i < q->tree_len; i++) {
        size_t below = node_branch_len(&q->tree[i]);

        if (below >= q->tree_len - i || !is_forest(&q->tree[i + 1], below))
            return false;
    }
    return true;
}

enum err node_read_query(const struct node_frame *f, struct node_query *out)
{
    struct node_query q = {0};
    struct slice path;
    struct cursor c;
    uint64_t len;

    open_body(&c, f);
    if (!cursor_varint(&c, &q.request) || !take_file_name(&c, &q.name) ||
        (q.name.len == 0 && !cursor_bytes(&c, q.hash.b, sizeof q.hash.b)) ||
        !field_number(&c, NODE_PATH_MAX, &len) || len == 0 ||
        !cursor_slice(&c, (size_t)len * sizeof *q.path, &path) ||
        !take_tree(&c, &q))
        return ERR_PROTO;
    q.path = (const struct node_id *)path.ptr;
    q.path_len = (size_t)len;
    *out = q;
    return ERR_OK;
}

static bool take_result(struct cursor *c, struct node_result *out)
{
    uint8_t withheld;
    uint64_t len;

    out->have = (struct node_have){0};
    if (!cursor_bytes(c, out->id.b, sizeof out->id.b) ||
        !cursor_u8(c, &withheld) || withheld > 1 ||
        !take_state(c, &out->have) || !field_number(c, NODE_RESULT_ADDRS, &len))
        return false;
    out->is_withheld = withheld == 1;
    out->addrs_len = (size_t)len;
    for (size_t i = 0; i < out->addrs_len; i++)
        if (!field_addr(c, &out->addrs[i]))
            return false;
    return true;
}

enum err node_read_report(const struct node_frame *f, struct node_results *out)
{
    struct cursor c;
    uint64_t count;
    uint8_t last;

    open_body(&c, f);
    if (!cursor_varint(&c, &out->request) || !cursor_u8(&c, &last) ||
        last > 1 || !take_count(&c, &count))
        return ERR_PROTO;
    out->is_last = last == 1;
    out->len = (size_t)count;
    for (size_t i = 0; i < out->len; i++)
        if (!take_result(&c, &out->at[i]))
            return ERR_PROTO;
    return ERR_OK;
}

/* ---- writing ------------------------------------------------------------*/

static void put_u64le(struct field_writer *f, uint64_t v)
{
    if (f->e == ERR_OK)
        f->e = buf_add_u64le(f->b, v);
}

static void put_key(struct field_writer *f, const struct record_key *k)
{
    field_put_bytes(f, k->origin.b, sizeof k->origin.b);
    field_put_u8(f, k->kind);
}

static void put_state(struct field_writer *f, const struct node_have *h)
{
    bool is_there = h->state != NODE_HAVE_NOT;
    uint64_t held = h->state == NODE_HAVE_WHOLE ? h->size : h->held;

    field_put_u8(f, (uint8_t)h->state);
    field_put_varint(f, is_there ? h->size : 0);
    field_put_varint(f, is_there ? held : 0);
}

static void begin_frame(struct field_writer *f, struct buf *b,
                        enum node_msg_type type)
{
    *f = field_begin(b);
    field_put_varint(f, type);
}

static void put_count(struct field_writer *f, size_t len)
{
    assert(len <= NODE_LIST_MAX);
    field_put_varint(f, len);
}

/* Prefix the frame with its length, or remove the frame after an error. */
static enum err end_frame(struct field_writer *f)
{
    size_t len = f->b->len - f->start, prefix;
    uint8_t *at, length[3];

    assert(f->e != ERR_OK || len <= NODE_FRAME_MAX);
    field_put_varint(f, len);
    if (f->e != ERR_OK)
        return field_end(f);
    /* The length was appended after the frame; move it to the front. */
    prefix = f->b->len - f->start - len;
    at = f->b->ptr + f->start;
    assert(prefix <= sizeof length);
    memcpy(length, at + len, prefix);
    memmove(at + prefix, at, len);
    memcpy(at, length, prefix);
    return ERR_OK;
}

enum err node_write_hello(struct buf *b, const struct node_hello *h)
{
    struct field_writer f;

    begin_frame(&f, b, NODE_MSG_HELLO);
    field_put_varint(&f, h->version);
    field_put_varint(&f, h->capabilities);
    put_u64le(&f, h->session);
    field_put_text(&f, h->name.ptr, h->name.len);
    field_put_text(&f, h->agent.ptr, h->agent.len);
    field_put_u8(&f, h->has_observed);
    if (h->has_observed)
        field_put_addr(&f, &h->observed);
    return end_frame(&f);
}

enum err node_write_ping(struct buf *b, enum node_msg_type type,
                         const struct node_ping *p)
{
    struct field_writer f;

    assert(type == NODE_MSG_PING || type == NODE_MSG_PONG);
    assert(p->len <= NODE_PAYLOAD_MAX);
    begin_frame(&f, b, type);
    put_u64le(&f, p->token);
    field_put_varint(&f, p->len);
    field_put_bytes(&f, p->payload, p->len);
    return end_frame(&f);
}

enum err node_write_offer(struct buf *b, const struct node_offer *o, size_t len)
{
    struct field_writer f;

    begin_frame(&f, b, NODE_MSG_OFFER);
    put_count(&f, len);
    for (size_t i = 0; i < len; i++) {
        put_key(&f, &o[i].key);
        field_put_varint(&f, o[i].seq);
    }
    return end_frame(&f);
}

enum err node_write_ask(struct buf *b, const struct record_key *k, size_t len)
{
    struct field_writer f;

    begin_frame(&f, b, NODE_MSG_ASK);
    put_count(&f, len);
    for (size_t i = 0; i < len; i++)
        put_key(&f, &k[i]);
    return end_frame(&f);
}

enum err node_write_record(struct buf *b, uint64_t age_ms,
                           const uint8_t *record, size_t len)
{
    struct field_writer f;

    assert(len <= RECORD_MAX);
    begin_frame(&f, b, NODE_MSG_RECORD);
    field_put_varint(&f, age_ms);
    field_put_varint(&f, len);
    field_put_bytes(&f, record, len);
    return end_frame(&f);
}

enum err node_write_have_ask(struct buf *b, uint64_t request,
                             const struct hash *h, size_t len)
{
    struct field_writer f;

    begin_frame(&f, b, NODE_MSG_HAVE_ASK);
    field_put_varint(&f, request);
    put_count(&f, len);
    for (size_t i = 0; i < len; i++)
        field_put_bytes(&f, h[i].b, sizeof h[i].b);
    return end_frame(&f);
}

enum err node_write_have(struct buf *b, uint64_t request,
                         const struct node_have *h, size_t len)
{
    struct field_writer f;

    begin_frame(&f, b, NODE_MSG_HAVE);
    field_put_varint(&f, request);
    put_count(&f, len);
    for (size_t i = 0; i < len; i++)
        put_state(&f, &h[i]);
    return end_frame(&f);
}

enum err node_write_announce(struct buf *b, const struct node_have *h,
                             size_t len)
{
    struct field_writer f;

    begin_frame(&f, b, NODE_MSG_ANNOUNCE);
    put_count(&f, len);
    for (size_t i = 0; i < len; i++) {
        field_put_bytes(&f, h[i].hash.b, sizeof h[i].hash.b);
        put_state(&f, &h[i]);
    }
    return end_frame(&f);
}

enum err node_write_error(struct buf *b, const struct node_error *e)
{
    struct field_writer f;

    begin_frame(&f, b, NODE_MSG_ERROR);
    field_put_varint(&f, e->type);
    field_put_varint(&f, e->code);
    field_put_text(&f, e->text.ptr, e->text.len);
    return end_frame(&f);
}

enum err node_write_member(struct buf *b, const struct hash *proof)
{
    struct field_writer f;

    begin_frame(&f, b, NODE_MSG_MEMBER);
    field_put_bytes(&f, proof->b, sizeof proof->b);
    return end_frame(&f);
}

enum err node_write_members(struct buf *b, const struct hash *sum,
                            enum node_members_part part,
                            const struct buf *records)
{
    struct field_writer f;

    begin_frame(&f, b, NODE_MSG_MEMBERS);
    field_put_bytes(&f, sum->b, sizeof sum->b);
    field_put_u8(&f, (uint8_t)part);
    field_put_bytes(&f, records->ptr, records->len);
    return end_frame(&f);
}

static void put_file_name(struct field_writer *f, const struct slice *name)
{
    assert(is_file_name(name));
    field_put_varint(f, name->len);
    field_put_bytes(f, name->ptr, name->len);
}

enum err node_write_find(struct buf *b, uint64_t request,
                         const struct slice *name)
{
    struct field_writer f;

    begin_frame(&f, b, NODE_MSG_FIND);
    field_put_varint(&f, request);
    put_file_name(&f, name);
    return end_frame(&f);
}

static void put_match(struct field_writer *f, const struct node_match *m)
{
    field_put_bytes(f, m->hash.b, sizeof m->hash.b);
    field_put_u8(f, m->is_sequence);
    field_put_varint(f, m->size);
    put_file_name(f, &m->name);
}

enum err node_write_found(struct buf *b, uint64_t request,
                          const struct node_match *m, size_t len)
{
    struct field_writer f;

    assert(len <= NODE_MATCHES_MAX);
    begin_frame(&f, b, NODE_MSG_FOUND);
    field_put_varint(&f, request);
    field_put_varint(&f, len);
    for (size_t i = 0; i < len; i++)
        put_match(&f, &m[i]);
    return end_frame(&f);
}

enum err node_write_query(struct buf *b, const struct node_query *q)
{
    struct field_writer f;

    assert(q->path_len >= 1 && q->path_len <= NODE_PATH_MAX);
    assert(q->tree_len <= NODE_TREE_MAX);
    begin_frame(&f, b, NODE_MSG_QUERY);
    field_put_varint(&f, q->request);
    put_file_name(&f, &q->name);
    if (q->name.len == 0)
        field_put_bytes(&f, q->hash.b, sizeof q->hash.b);
    field_put_varint(&f, q->path_len);
    field_put_bytes(&f, q->path, q->path_len * sizeof *q->path);
    field_put_varint(&f, q->tree_len);
    field_put_bytes(&f, q->tree, q->tree_len * sizeof *q->tree);
    return end_frame(&f);
}

enum err node_write_report(struct buf *b, uint64_t request, bool is_last,
                           const struct node_result *r, size_t len)
{
    struct field_writer f;

    begin_frame(&f, b, NODE_MSG_REPORT);
    field_put_varint(&f, request);
    field_put_u8(&f, is_last);
    put_count(&f, len);
    for (size_t i = 0; i < len; i++) {
        assert(r[i].addrs_len <= NODE_RESULT_ADDRS);
        field_put_bytes(&f, r[i].id.b, sizeof r[i].id.b);
        field_put_u8(&f, r[i].is_withheld);
        put_state(&f, &r[i].have);
        field_put_varint(&f, r[i].addrs_len);
        for (size_t k = 0; k < r[i].addrs_len; k++)
            field_put_addr(&f, &r[i].addrs[k]);
    }
    return end_frame(&f);
}
