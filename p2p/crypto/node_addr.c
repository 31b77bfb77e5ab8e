#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "crypto/node_addr.h"

void node_addr_init(struct node_addr *na, const struct node_id *id)
{
    *na = (struct node_addr){.id = *id};
}

enum err node_addr_add(struct node_addr *na, const struct addr *a)
{
    size_t at = 0;

    while (at < na->len && addr_compare(&na->addrs[at], a) < 0)
        at++;
    if (at < na->len && addr_equal(&na->addrs[at], a))
        return ERR_OK;
    if (na->len == NODE_ADDR_MAX)
        return ERR_LIMIT;
    memmove(&na->addrs[at + 1], &na->addrs[at],
            (na->len - at) * sizeof na->addrs[0]);
    na->addrs[at] = *a;
    na->len++;
    return ERR_OK;
}

void node_addr_set_relay(struct node_addr *na, const char *url)
{
    snprintf(na->relay, sizeof na->relay, "%s", url != NULL ? url : "");
}

bool node_addr_has_hints(const struct node_addr *na)
{
    return na->len > 0 || na->relay[0] != '\0';
}

static enum err add_text(struct node_addr *na, const char *text,
                         struct errmsg *em)
{
    struct addr a;
    enum err e;

    if (*text == '\0') {
        err_set(em, "the address after \"@\" is missing");
        return ERR_PARSE;
    }
    e = addr_parse(text, &a, em);
    if (e != ERR_OK)
        return e;
    if (addr_port(&a) == 0) {
        err_set(em, "port 0 cannot be reached");
        return ERR_INVALID;
    }
    if (addr_is_wildcard(&a)) {
        err_set(em, "\"%s\" is not the address of a machine", text);
        return ERR_INVALID;
    }
    return node_addr_add(na, &a);
}

static enum err parse_word(const char *text, struct node_addr *out,
                           struct errmsg *em)
{
    size_t id_len = strcspn(text, "@");
    struct node_addr na;
    struct node_id id;
    enum err e;

    if (id_len == 0) {
        err_set(em, "the node id is missing; expected ID@IP:PORT");
        return ERR_PARSE;
    }
    e = node_id_parse_n(text, id_len, &id, em);
    if (e != ERR_OK)
        return e;
    node_addr_init(&na, &id);
    if (text[id_len] == '@')
        e = add_text(&na, text + id_len + 1, em);
    if (e == ERR_OK)
        *out = na;
    return e;
}

enum err node_addr_parse(const char *text, struct node_addr *out,
                         struct errmsg *em)
{
    char word[2 * NODE_ADDR_TEXT_SIZE];

    if (pasted_clean(text, word, sizeof word) == ERR_OK)
        return parse_word(word, out, em);
    err_set(em, "it is too long; expected ID@IP:PORT");
    return ERR_PARSE;
}

void node_addr_format(const struct node_addr *na, size_t at,
                      char out[static NODE_ADDR_TEXT_SIZE])
{
    char addr[ADDR_TEXT_SIZE];

    node_id_hex(&na->id, out);
    if (at >= na->len)
        return;
    addr_format(&na->addrs[at], addr);
    snprintf(out + NODE_ID_HEX_SIZE - 1,
             NODE_ADDR_TEXT_SIZE - NODE_ID_HEX_SIZE + 1, "@%s", addr);
}

bool node_addr_explain_relay(const struct node_addr *na, enum err e,
                             const char *dial_error, struct errmsg *em)
{
    char url[48];
    size_t len = 0;

    if (na->relay[0] == '\0' || (e != ERR_UNREACHABLE && e != ERR_TIMEOUT) ||
        (dial_error != NULL && strstr(dial_error, "iroh relay") != NULL))
        return false;
    /* The URL is untrusted; a valid one is printable ASCII. */
    for (const char *c = na->relay; *c != '\0' && len < sizeof url - 1; c++)
        url[len++] = (char)(*c > ' ' && *c <= '~' ? *c : '?');
    url[len] = '\0';
    err_set(em, "the node %sneeds the iroh relay %s, which %s",
            na->len > 0 ? "is offline or " : "", url,
            strncmp(url, "https://", strlen("https://")) == 0
                ? "is not allowed here (see relay.iroh_others)"
                : "lacks HTTPS and is allowed only as relay.iroh");
    return true;
}

/* Every element of a list takes at least one byte, so a list ends, whatever
 * count it claims, when the bytes do. */
/* Variants of a transport address in iroh 1.x. */
enum { AT_RELAY = 0, AT_IP = 1, AT_CUSTOM = 2 };

/* ---- writing ---- */

/* The room was reserved. */
static void must(enum err e)
{
    assert(e == ERR_OK);
    (void)e;
}

static void put_u8(struct buf *b, uint8_t v)
{
    must(buf_add_u8(b, v));
}

static void put_addr(struct buf *b, const struct addr *a)
{
    bool v6 = addr_is_v6(a);

    put_u8(b, v6 ? 1 : 0);
    if (v6)
        must(buf_add(b, &a->in6.sin6_addr, 16));
    else
        must(buf_add(b, &a->in.sin_addr, 4));
    must(buf_add_varint(b, addr_port(a)));
}

static void put_0_35(struct buf *b, const struct node_addr *na)
{
    put_u8(b, na->relay[0] != '\0');
    if (na->relay[0] != '\0')
        must(buf_add_sized(b, na->relay, strlen(na->relay)));
    must(buf_add_varint(b, na->len));
    for (size_t i = 0; i < na->len; i++)
        put_addr(b, &na->addrs[i]);
}

static void put_1_x(struct buf *b, const struct node_addr *na)
{
    bool has_relay = na->relay[0] != '\0';

    must(buf_add_varint(b, na->len + has_relay));
    if (has_relay) {
        put_u8(b, AT_RELAY);
        must(buf_add_sized(b, na->relay, strlen(na->relay)));
    }
    for (size_t i = 0; i < na->len; i++) {
        put_u8(b, AT_IP);
        put_addr(b, &na->addrs[i]);
    }
}

enum err node_addr_put_hints(struct buf *b, enum node_addr_layout layout,
                             const struct node_addr *na)
{
    enum err e = buf_reserve(b, NODE_ADDR_HINTS_MAX);

    if (e != ERR_OK)
        return e;
    if (layout == NODE_ADDR_1_X)
        put_1_x(b, na);
    else
        put_0_35(b, na);
    return ERR_OK;
}

/* ---- reading ---- */

static bool take_count(struct cursor *c, uint64_t *out)
{
    return cursor_varint(c, out) && *out <= cursor_left(c);
}

static bool take_text(struct cursor *c, struct slice *out)
{
    uint64_t len;

    return take_count(c, &len) && cursor_slice(c, (size_t)len, out);
}

static bool take_port(struct cursor *c, in_port_t *out)
{
    const uint8_t *start = c->ptr;
    uint64_t v;

    /* A 16-bit varint has at most three bytes. */
    if (!cursor_varint(c, &v) || v > UINT16_MAX || c->ptr - start > 3)
        return false;
    *out = htons((uint16_t)v);
    return true;
}

static bool take_addr(struct cursor *c, struct addr *out)
{
    uint64_t variant;

    *out = (struct addr){0};
    if (!cursor_varint(c, &variant) || variant > 1)
        return false;
    if (variant == 0) {
        out->in.sin_family = AF_INET;
        return cursor_bytes(c, &out->in.sin_addr, 4) &&
               take_port(c, &out->in.sin_port);
    }
    out->in6.sin6_family = AF_INET6;
    return cursor_bytes(c, &out->in6.sin6_addr, 16) &&
           take_port(c, &out->in6.sin6_port);
}

static enum err read_addr(struct cursor *c, struct node_addr *na)
{
    struct addr a;
    enum err e;

    if (!take_addr(c, &a))
        return ERR_PARSE;
    e = node_addr_add(na, &a);
    /* What does not fit is dropped: it is only a hint. */
    return e == ERR_LIMIT ? ERR_OK : e;
}

/* The first relay is kept. */
static enum err read_relay(struct cursor *c, struct node_addr *na)
{
    struct slice url;

    if (!take_text(c, &url))
        return ERR_PARSE;
    if (url.len >= sizeof na->relay)
        return ERR_TOO_LARGE;
    if (memchr(url.ptr, '\0', url.len) != NULL)
        return ERR_PARSE;
    if (na->relay[0] == '\0') {
        memcpy(na->relay, url.ptr, url.len);
        na->relay[url.len] = '\0';
    }
    return ERR_OK;
}

static enum err read_custom(struct cursor *c)
{
    uint64_t id;
    struct slice bytes;

    if (!cursor_varint(c, &id) || !take_text(c, &bytes))
        return ERR_PARSE;
    return ERR_OK;
}

static enum err read_0_35(struct cursor *c, struct node_addr *na)
{
    bool has_relay;
    uint64_t count;
    enum err e = ERR_OK;

    if (!cursor_bool(c, &has_relay))
        return ERR_PARSE;
    if (has_relay)
        e = read_relay(c, na);
    if (e != ERR_OK)
        return e;
    if (!take_count(c, &count))
        return ERR_PARSE;
    while (count-- > 0 && e == ERR_OK)
        e = read_addr(c, na);
    return e;
}

static enum err read_transport_addr(struct cursor *c, struct node_addr *na)
{
    uint64_t variant;

    if (!cursor_varint(c, &variant))
        return ERR_PARSE;
    switch (variant) {
    case AT_RELAY:
        return read_relay(c, na);
    case AT_IP:
        return read_addr(c, na);
    case AT_CUSTOM:
        return read_custom(c);
    default:
        return ERR_PARSE;
    }
}

static enum err read_1_x(struct cursor *c, struct node_addr *na)
{
    uint64_t count;
    enum err e = ERR_OK;

    if (!take_count(c, &count))
        return ERR_PARSE;
    while (count-- > 0 && e == ERR_OK)
        e = read_transport_addr(c, na);
    return e;
}

enum err node_addr_take_hints(struct cursor *c, enum node_addr_layout layout,
                              struct node_addr *na)
{
    return layout == NODE_ADDR_1_X ? read_1_x(c, na) : read_0_35(c, na);
}
