/* Tickets do not say which layout their nodes have. So both are tried, and the
 * one that uses all bytes is right. */
#include "documents/ticket.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/base64.h"
#include "base/buf.h"
#include "base/text.h"

#define PREFIX "doc"
#define PREFIX_LEN (sizeof PREFIX - 1)

/* Layout, capability with its length, count, nodes. */
#define WRITE_MAX                                                              \
    (1 + 2 + KEY_SEED_LEN + 1 +                                                \
     DOC_TICKET_NODES * (NODE_ID_LEN + NODE_ADDR_HINTS_MAX))

_Static_assert(PREFIX_LEN + BASE32_TEXT_LEN(WRITE_MAX) + 1 <=
                   DOC_TICKET_TEXT_SIZE,
               "every ticket fits its text");

enum { MAY_WRITE = 0, MAY_READ = 1 };

void doc_ticket_wipe(struct doc_ticket *t)
{
    explicit_bzero(t->seed, sizeof t->seed);
}

/* ---- writing -----------------------------------------------------------*/

/* The buffer has room for the largest ticket. */
static void assert_ok(enum err e)
{
    assert(e == ERR_OK);
    (void)e;
}

static void put_capability(struct buf *b, const struct doc_ticket *t)
{
    assert_ok(buf_add_u8(b, t->can_write ? MAY_WRITE : MAY_READ));
    if (t->can_write) {
        assert_ok(buf_add_u8(b, KEY_SEED_LEN));
        assert_ok(buf_add(b, t->seed, KEY_SEED_LEN));
    } else {
        assert_ok(buf_add(b, t->doc.b, NODE_ID_LEN));
    }
}

void doc_ticket_format(const struct doc_ticket *t,
                       char out[static DOC_TICKET_TEXT_SIZE])
{
    uint8_t bytes[WRITE_MAX];
    struct buf b = {.ptr = bytes, .cap = sizeof bytes, .max = sizeof bytes};

    assert_ok(buf_add_u8(&b, 0)); /* layout */
    put_capability(&b, t);
    assert_ok(buf_add_varint(&b, t->len));
    for (size_t i = 0; i < t->len; i++) {
        assert_ok(buf_add(&b, t->nodes[i].id.b, NODE_ID_LEN));
        assert_ok(node_addr_put_hints(&b, t->layout, &t->nodes[i]));
    }
    memcpy(out, PREFIX, PREFIX_LEN);
    base32_encode(BASE32_RFC4648, bytes, b.len, out + PREFIX_LEN);
    explicit_bzero(bytes, sizeof bytes);
}

/* ---- reading -----------------------------------------------------------*/

static enum err read_write_capability(struct cursor *c, struct doc_ticket *t)
{
    struct key key;
    uint8_t len;

    if (!cursor_u8(c, &len) || len != KEY_SEED_LEN ||
        !cursor_bytes(c, t->seed, sizeof t->seed))
        return ERR_PARSE;
    key_from_seed(t->seed, &key);
    t->doc = key.id;
    key_wipe(&key);
    return ERR_OK;
}

static enum err read_read_capability(struct cursor *c, struct doc_ticket *t)
{
    uint8_t bytes[NODE_ID_LEN];

    if (!cursor_bytes(c, bytes, sizeof bytes))
        return ERR_PARSE;
    return node_id_from_bytes(bytes, &t->doc);
}

static enum err read_capability(struct cursor *c, struct doc_ticket *t,
                                struct errmsg *em)
{
    uint64_t layout, may;
    enum err e = ERR_PARSE;

    if (!cursor_varint(c, &layout) || !cursor_varint(c, &may)) {
        err_set(em, "the ticket is truncated");
        return ERR_PARSE;
    }
    if (layout != 0 || may > MAY_READ) {
        err_set(em, "the ticket's format is newer than this program");
        return ERR_UNSUPPORTED;
    }
    t->can_write = may == MAY_WRITE;
    if (t->can_write)
        e = read_write_capability(c, t);
    else
        e = read_read_capability(c, t);
    if (e != ERR_OK)
        err_set(em, e == ERR_INVALID
                        ? "the ticket's document id is not a public key"
                        : "the ticket is truncated within the document's key");
    return e;
}

static enum err read_node(struct cursor *c, enum node_addr_layout layout,
                          struct node_addr *na)
{
    uint8_t bytes[NODE_ID_LEN];
    struct node_id id;

    if (!cursor_bytes(c, bytes, sizeof bytes) ||
        node_id_from_bytes(bytes, &id) != ERR_OK)
        return ERR_PARSE;
    node_addr_init(na, &id);
    return node_addr_take_hints(c, layout, na);
}

/* All nodes in this layout, and nothing behind them. */
static enum err read_nodes(struct cursor c, enum node_addr_layout layout,
                           struct doc_ticket *t)
{
    struct node_addr dropped;
    uint64_t count;
    enum err e = ERR_OK;

    t->layout = layout;
    t->len = 0;
    if (!cursor_varint(&c, &count) || count == 0 || count > cursor_left(&c))
        return ERR_PARSE;
    while (count-- > 0 && e == ERR_OK) {
        bool has_room = t->len < DOC_TICKET_NODES;

        e = read_node(&c, layout, has_room ? &t->nodes[t->len] : &dropped);
        t->len += has_room;
    }
    return e == ERR_OK && cursor_left(&c) == 0 ? ERR_OK : ERR_PARSE;
}

static enum err read_ticket(struct cursor *c, struct doc_ticket *t,
                            struct errmsg *em)
{
    enum err e = read_capability(c, t, em);

    if (e != ERR_OK)
        return e;
    e = read_nodes(*c, NODE_ADDR_0_35, t);
    if (e != ERR_OK)
        e = read_nodes(*c, NODE_ADDR_1_X, t);
    if (e != ERR_OK)
        err_set(em, "the ticket's list of nodes is truncated or damaged");
    return e;
}

static enum err read_base32(const char *text, size_t len, struct doc_ticket *t,
                            struct errmsg *em)
{
    size_t bytes_len = BASE32_BYTES_LEN(len);
    uint8_t *bytes = malloc(bytes_len + 1);
    struct cursor c;
    enum err e;

    if (bytes == NULL) {
        err_set(em, "%s", err_text(ERR_NOMEM));
        return ERR_NOMEM;
    }
    e = base32_decode(BASE32_RFC4648, text, len, bytes);
    if (e == ERR_OK) {
        cursor_init(&c, bytes, bytes_len);
        e = read_ticket(&c, t, em);
    } else {
        base32_explain(BASE32_RFC4648, text, len, em);
    }
    explicit_bzero(bytes, bytes_len);
    free(bytes);
    return e;
}

static enum err read_word(const char *word, struct doc_ticket *t,
                          struct errmsg *em)
{
    if (strncasecmp(word, PREFIX, PREFIX_LEN) != 0) {
        err_set(em, "a document ticket must begin with \"" PREFIX "\"");
        return ERR_PARSE;
    }
    return read_base32(word + PREFIX_LEN, strlen(word + PREFIX_LEN), t, em);
}

enum err doc_ticket_parse(const char *text, struct doc_ticket *out,
                          struct errmsg *em)
{
    size_t size = strnlen(text, DOC_TICKET_PARSE_MAX) + 1;
    char *word = malloc(size);
    struct doc_ticket t = {0};
    enum err e = word == NULL ? ERR_NOMEM : pasted_clean(text, word, size);

    if (e == ERR_OK)
        e = read_word(word, &t, em);
    else if (e == ERR_TOO_LARGE)
        err_set(em, "the ticket is longer than %d characters",
                DOC_TICKET_PARSE_MAX);
    else
        err_set(em, "%s", err_text(e));
    if (e == ERR_OK)
        *out = t;
    else
        err_wrap(em, "read ticket");
    doc_ticket_wipe(&t);
    if (word != NULL)
        explicit_bzero(word, size);
    free(word);
    return e;
}
