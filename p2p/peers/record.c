/* A node passes the bytes of a record on as it received them, so the signature
 * does not depend on how another version encodes numbers.
 *
 * For the signature the bytes are copied behind `context`, which distinguishes
 * a record from other signed data. */
#include "peers/record.h"

#include <assert.h>
#include <string.h>

#include "base/feature_level.h"
#include "peers/peer_wire.h"
#include "peers/stall.h"
#include "quic/endpoint.h"

static const char context[] = "firn-record-1";
#define CONTEXT_LEN (sizeof context - 1)

/* Origin, kind, three varints, signature. */
_Static_assert(NODE_ID_LEN + 1 + 10 + 5 + 5 + KEY_SIG_LEN + RECORD_BODY_MAX <=
                   RECORD_MAX,
               "the longest record is no longer than RECORD_MAX");

/* Three texts, counts, services, and links of an id, five varints and the path. */
_Static_assert(3 * (1 + NODE_NAME_MAX) + 12 * 10 + 3 * 5 + 2 * 2 +
                       RECORD_SERVICES_MAX +
                       RECORD_MAX_LINKS * (NODE_ID_LEN + 4 * 10 + 3 + 1) <=
                   RECORD_BODY_MAX,
               "the longest list of links fits a body");

_Static_assert(2 * (1 + NODE_NAME_MAX) + 2 + NODE_ADDR_RELAY_SIZE + 1 +
                       RECORD_MAX_ADDRS * (1 + 16 + 3) <=
                   RECORD_BODY_MAX,
               "the longest list of addresses fits a body");

#define LOSS_MAX_PPM 1000000
#define FLAG_DISK_STALLED 1

/* ---- records ------------------------------------------------------------*/

struct signed_text {
    uint8_t bytes[CONTEXT_LEN + RECORD_MAX];
    size_t len;
};

static void signed_text(struct signed_text *t, const uint8_t *bytes, size_t len)
{
    assert(len <= RECORD_MAX);
    memcpy(t->bytes, context, CONTEXT_LEN);
    memcpy(t->bytes + CONTEXT_LEN, bytes, len);
    t->len = CONTEXT_LEN + len;
}

enum err record_write(struct buf *b, const struct key *key, uint8_t kind,
                      uint64_t seq, uint32_t ttl_s, const void *body,
                      size_t len)
{
    struct field_writer w = field_begin(b);
    uint8_t signature[KEY_SIG_LEN];
    struct signed_text text;

    assert(seq <= RECORD_SEQ_MAX && ttl_s > 0 && ttl_s <= RECORD_TTL_MAX_S);
    if (len > RECORD_BODY_MAX)
        return ERR_TOO_LARGE;
    field_put_bytes(&w, key->id.b, sizeof key->id.b);
    field_put_u8(&w, kind);
    field_put_varint(&w, seq);
    field_put_varint(&w, ttl_s);
    field_put_varint(&w, len);
    field_put_bytes(&w, body, len);
    if (w.e == ERR_OK) {
        signed_text(&text, b->ptr + w.start, b->len - w.start);
        key_sign(key, text.bytes, text.len, signature);
        field_put_bytes(&w, signature, sizeof signature);
    }
    return field_end(&w);
}

enum err record_read(const uint8_t *bytes, size_t len, struct record *out)
{
    struct slice body, signature;
    struct cursor c;
    struct record r;
    uint64_t ttl_s, body_len;

    cursor_init(&c, bytes, len);
    if (!cursor_bytes(&c, r.key.origin.b, sizeof r.key.origin.b) ||
        !cursor_u8(&c, &r.key.kind) ||
        !field_number(&c, RECORD_SEQ_MAX, &r.seq) ||
        !field_number(&c, RECORD_TTL_MAX_S, &ttl_s) || ttl_s == 0 ||
        !field_number(&c, RECORD_BODY_MAX, &body_len) ||
        !cursor_slice(&c, (size_t)body_len, &body) ||
        !cursor_slice(&c, KEY_SIG_LEN, &signature) || cursor_left(&c) > 0 ||
        len > RECORD_MAX)
        return ERR_PROTO;
    r.ttl_s = (uint32_t)ttl_s;
    r.body = body.ptr;
    r.body_len = body.len;
    *out = r;
    return ERR_OK;
}

enum err record_verify(const uint8_t *bytes, size_t len)
{
    struct signed_text text;
    struct node_id origin;

    assert(len > NODE_ID_LEN + KEY_SIG_LEN && len <= RECORD_MAX);
    memcpy(origin.b, bytes, sizeof origin.b);
    signed_text(&text, bytes, len - KEY_SIG_LEN);
    return key_verify(&origin, text.bytes, text.len, bytes + len - KEY_SIG_LEN);
}

/* ---- addresses ----------------------------------------------------------*/

static void put_names(struct field_writer *w, const char *name,
                      const char *agent)
{
    field_put_text(w, name, strlen(name));
    field_put_text(w, agent, strlen(agent));
}

static bool read_names(struct cursor *c, char name[static NODE_NAME_MAX + 1],
                       char agent[static NODE_NAME_MAX + 1])
{
    return field_name(c, name) && field_name(c, agent);
}

static size_t choose_addrs(const struct node_addr *node,
                           const struct addr *chosen[static RECORD_MAX_ADDRS])
{
    size_t len = 0;

    for (size_t i = 0; i < node->len && len < RECORD_MAX_ADDRS; i++)
        if (!field_addr_is_useless(&node->addrs[i]))
            chosen[len++] = &node->addrs[i];
    return len;
}

enum err record_write_addresses(struct buf *b, const struct record_addresses *a)
{
    const struct addr *chosen[RECORD_MAX_ADDRS];
    size_t len = choose_addrs(&a->node, chosen);
    size_t relay_len = strlen(a->node.relay);
    struct field_writer w = field_begin(b);

    put_names(&w, a->name, a->agent);
    field_put_varint(&w, relay_len);
    field_put_bytes(&w, a->node.relay, relay_len);
    field_put_varint(&w, len);
    for (size_t i = 0; i < len; i++)
        field_put_addr(&w, chosen[i]);
    return field_end(&w);
}

/* A URL is printable ASCII. */
static bool read_relay(struct cursor *c, struct node_addr *node)
{
    struct slice url;
    uint64_t len;

    if (!field_number(c, sizeof node->relay - 1, &len) ||
        !cursor_slice(c, (size_t)len, &url))
        return false;
    for (size_t i = 0; i < url.len; i++)
        if (url.ptr[i] <= 0x20 || url.ptr[i] >= 0x7f)
            return false;
    memcpy(node->relay, url.ptr, url.len);
    node->relay[url.len] = '\0';
    return true;
}

static bool read_addrs(struct cursor *c, struct node_addr *node)
{
    struct addr a;
    uint64_t count;

    if (!field_number(c, RECORD_MAX_ADDRS, &count))
        return false;
    for (uint64_t i = 0; i < count; i++) {
        if (!field_addr(c, &a))
            return false;
        if (!field_addr_is_useless(&a) && node_addr_add(node, &a) != ERR_OK)
            return false;
    }
    return true;
}

enum err record_read_addresses(const struct record *r,
                               struct record_addresses *out)
{
    struct record_addresses a = {.name = ""};
    struct cursor c;

    node_addr_init(&a.node, &r->key.origin);
    cursor_init(&c, r->body, r->body_len);
    if (!read_names(&c, a.name, a.agent) || !read_relay(&c, &a.node) ||
        !read_addrs(&c, &a.node))
        return ERR_PROTO;
    *out = a;
    return ERR_OK;
}

enum record_path record_path_of(const struct addr *remote)
{
    switch (quic_detour_kind(remote)) {
    case QUIC_BY_NODES:
        return RECORD_PATH_RELAY;
    case QUIC_BY_HTTPS:
        return RECORD_PATH_HTTPS;
    case QUIC_BY_IROH:
        return RECORD_PATH_IROH;
    case QUIC_NO_DETOUR:
        break;
    }
    return addr_is_v6(remote) ? RECORD_PATH_IPV6 : RECORD_PATH_IPV4;
}

const char *record_path_name(enum record_path p)
{
    static const char *const names[] = {
        [RECORD_PATH_UNKNOWN] = "unknown", [RECORD_PATH_IPV4] = "ipv4",
        [RECORD_PATH_IPV6] = "ipv6",       [RECORD_PATH_RELAY] = "relay",
        [RECORD_PATH_HTTPS] = "https",     [RECORD_PATH_IROH] = "iroh"};

    return names[p];
}

/* ---- links --------------------------------------------------------------*/

static void put_cache(struct field_writer *w, const struct cache_stats *s)
{
    field_put_varint(w, s->blobs);
    field_put_varint(w, s->bytes);
    field_put_varint(w, s->allocated);
    field_put_varint(w, s->hits);
    field_put_varint(w, s->misses);
    field_put_varint(w, s->evictions);
}

static bool read_cache(struct cursor *c, struct cache_stats *s)
{
    return cursor_varint(c, &s->blobs) && cursor_varint(c, &s->bytes) &&
           cursor_varint(c, &s->allocated) && cursor_varint(c, &s->hits) &&
           cursor_varint(c, &s->misses) && cursor_varint(c, &s->evictions);
}

enum err record_write_links(struct buf *b, const struct record_links *l)
{
    struct field_writer w = field_begin(b);

    assert(l->len <= RECORD_MAX_LINKS);
    assert(l->interval_s > 0 && l->interval_s <= RECORD_TTL_MAX_S);
    put_names(&w, l->name, l->agent);
    field_put_varint(&w, l->uptime_s);
    field_put_varint(&w, l->blobs);
    field_put_varint(&w, l->bytes);
    field_put_varint(&w, l->interval_s);
    field_put_varint(&w, l->len);
    for (size_t i = 0; i < l->len; i++) {
        const struct record_link *link = &l->links[i];

        assert(link->loss_ppm <= LOSS_MAX_PPM);
        field_put_bytes(&w, link->to.b, sizeof link->to.b);
        field_put_varint(&w, link->rtt_us);
        field_put_varint(&w, link->loss_ppm);
        field_put_varint(&w, link->rx_bps);
        field_put_varint(&w, link->tx_bps);
        field_put_varint(&w, link->since_s);
        field_put_u8(&w, link->path);
    }
    field_put_varint(&w, l->room);
    field_put_text(&w, l->site, strlen(l->site));
    /* The highest level that the node supports, and that it allows; 0.9.0 reads both. */
    field_put_varint(&w, FEATURE_LEVEL);
    field_put_varint(&w, FEATURE_LEVEL);
    field_put_varint(&w, l->used);
    assert(l->services.len <= RECORD_SERVICES_MAX);
    field_put_varint(&w, l->services.len);
    field_put_bytes(&w, l->services.ptr, l->services.len);
    put_cache(&w, &l->cache);
    return field_end(&w);
}

static bool read_link(struct cursor *c, struct record_link *l)
{
    uint64_t loss_ppm;

    if (!cursor_bytes(c, l->to.b, sizeof l->to.b) ||
        !cursor_varint(c, &l->rtt_us) ||
        !field_number(c, LOSS_MAX_PPM, &loss_ppm) ||
        !cursor_varint(c, &l->rx_bps) || !cursor_varint(c, &l->tx_bps) ||
        !cursor_varint(c, &l->since_s) || !cursor_u8(c, &l->path))
        return false;
    l->loss_ppm = (uint32_t)loss_ppm;
    /* A later version may know other paths. */
    if (l->path >= RECORD_PATHS)
        l->path = RECORD_PATH_UNKNOWN;
    return true;
}

static bool read_links(struct cursor *c, const struct record *r,
                       struct record_links *out)
{
    uint64_t interval_s, count, level, len;

    if (!read_names(c, out->name, out->agent) ||
        !cursor_varint(c, &out->uptime_s) || !cursor_varint(c, &out->blobs) ||
        !cursor_varint(c, &out->bytes) ||
        !field_number(c, RECORD_TTL_MAX_S, &interval_s) || interval_s == 0 ||
        !field_number(c, RECORD_MAX_LINKS, &count))
        return false;
    for (uint64_t i = 0; i < count; i++)
        if (!read_link(c, &out->links[i]) ||
            node_id_equal(&out->links[i].to, &r->key.origin))
            return false;
    out->interval_s = (uint32_t)interval_s;
    out->len = (size_t)count;
    return cursor_varint(c, &out->room) && field_name(c, out->site) &&
           cursor_varint(c, &level) && cursor_varint(c, &level) &&
           cursor_varint(c, &out->used) &&
           field_number(c, RECORD_SERVICES_MAX, &len) &&
           cursor_slice(c, (size_t)len, &out->services) &&
           read_cache(c, &out->cache);
}

enum err record_read_links(const struct record *r, struct record_links *out)
{
    struct cursor c;

    cursor_init(&c, r->body, r->body_len);
    return read_links(&c, r, out) ? ERR_OK : ERR_PROTO;
}

enum err record_write_stall(struct buf *body)
{
    struct field_writer w = field_begin(body);

    field_put_varint(&w, FLAG_DISK_STALLED);
    return field_end(&w);
}

bool record_has_stall(const struct record *links)
{
    struct record_links fields;
    struct cursor c;
    uint64_t flags;

    cursor_init(&c, links->body, links->body_len);
    return read_links(&c, links, &fields) && cursor_varint(&c, &flags) &&
           (flags & FLAG_DISK_STALLED) != 0;
}
