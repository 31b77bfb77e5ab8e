/* Reading goes through one cursor that cannot leave the decoded bytes. */
#include "crypto/ticket.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

#include "base/base64.h"
#include "base/buf.h"
#include "base/text.h"
#include "crypto/node_addr.h"

/* Mark, varint size, length of the name, name. */
#define LABEL_MARK 0xf1
#define LABEL_MAX (1 + 10 + 1 + TICKET_NAME_MAX)

/* Layout, id, relay and addresses, format, hash, label. */
#define WRITE_MAX (1 + NODE_ID_LEN + NODE_ADDR_HINTS_MAX + 1 + 32 + LABEL_MAX)

_Static_assert(sizeof "endpoint" + BASE32_TEXT_LEN(WRITE_MAX) <=
                   TICKET_TEXT_SIZE,
               "every ticket fits its text");

static const char *const kind_names[] = {
    [TICKET_BLOB] = "blob",
    [TICKET_NODE] = "node",
    [TICKET_ENDPOINT] = "endpoint",
};

#define KINDS (sizeof kind_names / sizeof kind_names[0])

const char *ticket_kind_name(enum ticket_kind kind)
{
    assert(kind < KINDS);
    return kind_names[kind];
}

static enum node_addr_layout layout_of(enum ticket_kind kind)
{
    return kind == TICKET_ENDPOINT ? NODE_ADDR_1_X : NODE_ADDR_0_35;
}

/* ---- writing ---- */

/* The buffer was made as large as the largest ticket. */
static void must(enum err e)
{
    assert(e == ERR_OK);
    (void)e;
}

static void put_u8(struct buf *b, uint8_t v)
{
    must(buf_add_u8(b, v));
}

static void put_label(struct buf *b, const struct ticket *t)
{
    size_t len = strnlen(t->name, TICKET_NAME_MAX);

    if (len == 0)
        return;
    put_u8(b, LABEL_MARK);
    must(buf_add_varint(b, t->bytes));
    put_u8(b, (uint8_t)len);
    must(buf_add(b, t->name, len));
}

static void put_ticket(struct buf *b, const struct ticket *t)
{
    put_u8(b, 0); /* layout */
    must(buf_add(b, t->node.id.b, NODE_ID_LEN));
    must(node_addr_put_hints(b, layout_of(t->kind), &t->node));
    if (t->kind == TICKET_BLOB) {
        put_u8(b, t->is_hashseq);
        must(buf_add(b, t->hash.b, sizeof t->hash.b));
        put_label(b, t);
    }
}

void ticket_format(const struct ticket *t, char out[static TICKET_TEXT_SIZE])
{
    uint8_t bytes[WRITE_MAX];
    struct buf b = {.ptr = bytes, .cap = sizeof bytes, .max = sizeof bytes};
    size_t len = strlen(ticket_kind_name(t->kind));

    put_ticket(&b, t);
    memcpy(out, ticket_kind_name(t->kind), len);
    base32_encode(BASE32_RFC4648, bytes, b.len, out + len);
}

/* ---- reading ---- */

static enum err read_id(struct cursor *c, struct node_addr *na,
                        struct errmsg *em)
{
    uint8_t bytes[NODE_ID_LEN];
    struct node_id id;
    enum err e;

    if (!cursor_bytes(c, bytes, sizeof bytes)) {
        err_set(em, "it is truncated: it ends within the node id");
        return ERR_PARSE;
    }
    e = node_id_from_bytes(bytes, &id);
    if (e != ERR_OK) {
        err_set(em, "its node id is not a public key");
        return e;
    }
    node_addr_init(na, &id);
    return ERR_OK;
}

/* Whatever is not a complete label with a valid name is ignored, as by iroh. */
static void read_label(struct cursor *c, struct ticket *t)
{
    uint8_t mark, len;
    uint64_t bytes;
    struct slice name;

    if (!cursor_u8(c, &mark) || mark != LABEL_MARK ||
        !cursor_varint(c, &bytes) || !cursor_u8(c, &len) || len == 0 ||
        !cursor_slice(c, len, &name) || memchr(name.ptr, '/', len) != NULL ||
        memchr(name.ptr, '\0', len) != NULL)
        return;
    memcpy(t->name, name.ptr, len);
    t->name[len] = '\0';
    t->bytes = bytes;
}

static enum err read_content(struct cursor *c, struct ticket *t,
                             struct errmsg *em)
{
    uint64_t format;

    if (!cursor_varint(c, &format) ||
        !cursor_bytes(c, t->hash.b, sizeof t->hash.b)) {
        err_set(em, "it is truncated: it ends within the hash");
        return ERR_PARSE;
    }
    if (format > 1) {
        err_set(em, "it names an unknown blob format");
        return ERR_PARSE;
    }
    t->is_hashseq = format == 1;
    read_label(c, t);
    return ERR_OK;
}

static enum err read_layout(struct cursor *c, struct errmsg *em)
{
    uint64_t layout;

    if (!cursor_varint(c, &layout)) {
        err_set(em, "it is empty");
        return ERR_PARSE;
    }
    if (layout != 0) {
        err_set(em, "its format is newer than this program");
        return ERR_UNSUPPORTED;
    }
    return ERR_OK;
}

static enum err read_ticket(struct cursor *c, struct ticket *t,
                            struct errmsg *em)
{
    enum err e;

    e = read_layout(c, em);
    if (e == ERR_OK)
        e = read_id(c, &t->node, em);
    if (e != ERR_OK)
        return e;
    e = node_addr_take_hints(c, layout_of(t->kind), &t->node);
    if (e != ERR_OK) {
        err_set(em, e == ERR_TOO_LARGE
                        ? "its relay URL is too long"
                        : "its list of addresses is truncated or damaged");
        return e;
    }
    if (t->kind == TICKET_BLOB)
        e = read_content(c, t, em);
    return e;
}

/* The kind at the front of `text`; none of the names begins another. */
static enum err find_kind(const char *text, enum ticket_kind *out,
                          struct errmsg *em)
{
    for (size_t i = 0; i < KINDS; i++) {
        if (strncasecmp(text, kind_names[i], strlen(kind_names[i])) == 0) {
            *out = (enum ticket_kind)i;
            return ERR_OK;
        }
    }
    if (strncasecmp(text, "doc", 3) == 0) {
        err_set(em, "a document ticket, where a blob, node or endpoint "
                    "ticket is expected");
        return ERR_UNSUPPORTED;
    }
    err_set(em, "a ticket begins with \"blob\", \"node\" or \"endpoint\"");
    return ERR_PARSE;
}

static enum err decode(const char *text, struct ticket *t, struct errmsg *em)
{
    uint8_t bytes[BASE32_BYTES_LEN(TICKET_PARSE_MAX)];
    struct cursor c;
    const char *body;
    size_t len;
    enum err e;

    e = find_kind(text, &t->kind, em);
    if (e != ERR_OK)
        return e;
    body = text + strlen(kind_names[t->kind]);
    len = strlen(body);
    e = base32_decode(BASE32_RFC4648, body, len, bytes);
    if (e != ERR_OK) {
        base32_explain(BASE32_RFC4648, body, len, em);
        return ERR_PARSE;
    }
    cursor_init(&c, bytes, BASE32_BYTES_LEN(len));
    return read_ticket(&c, t, em);
}

enum err ticket_parse_any(const char *text, struct ticket *out,
                          struct errmsg *em)
{
    char word[TICKET_PARSE_MAX + 1];
    struct ticket t = {0};
    enum err e;

    if (pasted_clean(text, word, sizeof word) != ERR_OK) {
        err_set(em, "read ticket: longer than %d characters", TICKET_PARSE_MAX);
        return ERR_TOO_LARGE;
    }
    e = decode(word, &t, em);
    if (e == ERR_OK)
        *out = t;
    else
        err_wrap(em, "read ticket");
    return e;
}

enum err ticket_parse(const char *text, enum ticket_kind kind,
                      struct ticket *out, struct errmsg *em)
{
    struct ticket t;
    enum err e;

    e = ticket_parse_any(text, &t, em);
    if (e != ERR_OK)
        return e;
    if (t.kind != kind) {
        err_set(em, "read ticket: it is a %s ticket, not a %s ticket",
                ticket_kind_name(t.kind), ticket_kind_name(kind));
        return ERR_PARSE;
    }
    *out = t;
    return ERR_OK;
}
