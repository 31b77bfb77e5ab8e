#include <assert.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/rng.h"
#include "quic/disco.h"
#include "quic/endpoint_int.h"
#include "quic/path_rank.h"
#include "quic/segmentation.h"
#include "quic/steer.h"
#include "quic/udp.h"

#define HOLD_MS 30
#define HELD_MAX 64

struct held_pongs {
    struct timer *timer;
    struct held_pong {
        uint8_t bytes[DISCO_SEAL_SIZE];
        size_t len;
        struct udp *udp;
        struct addr local, remote;
    } at[HELD_MAX];
    size_t len;
};

struct ping_key {
    struct list node;
    struct node_id id;
    struct box_key key;
    struct addr
        best; /* of the addresses that the node has sent from; port 0: none */
};

void ping_init(struct ping *p)
{
    *p = (struct ping){0};
    map_init(&p->keys, NODE_ID_LEN, QUIC_MAX_BOX_KEYS);
    list_init(&p->used);
}

static void drop_key(struct ping *p, struct ping_key *k)
{
    map_remove(&p->keys, &k->id);
    list_remove(&k->node);
    explicit_bzero(k, sizeof(*k));
    free(k);
}

void ping_clear(struct ping *p)
{
    LIST_FOREACH (it, tmp, &p->used) {
        drop_key(p, LIST_ENTRY(it, struct ping_key, node));
    }
    map_clear(&p->keys);
    if (p->held != NULL)
        timer_free(p->held->timer);
    free(p->held);
}

void quic_forget_peer(struct quic *q, const struct node_id *peer)
{
    struct ping_key *k = map_get(&q->ping.keys, peer);

    if (k != NULL)
        drop_key(&q->ping, k);
    if (q->detour.forget != NULL)
        q->detour.forget(peer, q->detour.arg);
}

static enum err make_key(struct quic *q, const struct node_id *peer,
                         struct ping_key **out)
{
    struct ping *p = &q->ping;
    struct ping_key *k;
    enum err e;

    if (p->keys.len == QUIC_MAX_BOX_KEYS)
        drop_key(p, LIST_ENTRY(p->used.next, struct ping_key, node));
    k = calloc(1, sizeof(*k));
    if (k == NULL)
        return ERR_NOMEM;
    k->id = *peer;
    e = box_shared(q->cfg.key, peer, &k->key);
    if (e == ERR_OK)
        e = map_set(&p->keys, &k->id, k);
    if (e != ERR_OK) {
        free(k);
        return e;
    }
    list_push_back(&p->used, &k->node);
    *out = k;
    return ERR_OK;
}

/* Get the secret shared with a node. The rate limit does not apply to nodes
 * that this node chose to contact (`ours`). */
static enum err get_key(struct quic *q, const struct node_id *peer, bool ours,
                        uint64_t now_ns, const struct box_key **out)
{
    struct ping *p = &q->ping;
    struct ping_key *k = map_get(&p->keys, peer);
    enum err e;

    if (k == NULL) {
        if (!ours && !rate_take(&p->new_keys, QUIC_BOX_KEYS_PER_S, now_ns)) {
            quic_count_limit(q);
            return ERR_LIMIT;
        }
        e = make_key(q, peer, &k);
        if (e != ERR_OK)
            return e;
    } else {
        list_remove(&k->node);
        list_push_back(&p->used, &k->node);
    }
    *out = &k->key;
    return ERR_OK;
}

static enum err send_msg(struct quic *q, struct udp *u,
                         const struct box_key *key, const struct disco_msg *m,
                         const struct addr *remote, const struct addr *local)
{
    uint8_t bytes[DISCO_SEAL_SIZE];
    size_t len = disco_seal(key, m, bytes);
    struct udp_out o = {.bytes = bytes,
                        .len = len,
                        .segment = len,
                        .remote = remote,
                        .local = local};

    return quic_send(q, u, &o);
}

static void send_held(struct timer *t, void *arg)
{
    struct quic *q = arg;
    struct held_pongs *held = q->ping.held;

    for (size_t i = 0; i < held->len && !q->closing; i++) {
        const struct held_pong *p = &held->at[i];
        struct udp_out o = {.bytes = p->bytes,
                            .len = p->len,
                            .segment = p->len,
                            .remote = &p->remote,
                            .local = &p->local};

        (void)!quic_send(q, p->udp, &o);
    }
    held->len = 0;
}

/* False: the pong cannot be delayed. */
static bool hold_pong(struct quic *q, const struct quic_datagram *d,
                      const struct box_key *key, const struct disco_msg *pong)
{
    struct held_pongs *held = q->ping.held;
    struct held_pong *p;

    if (held == NULL) {
        held = calloc(1, sizeof *held);
        if (held == NULL ||
            timer_new(q->loop, send_held, q, &held->timer) != ERR_OK) {
            free(held);
            return false;
        }
        q->ping.held = held;
    }
    if (held->len == HELD_MAX)
        return false;
    if (held->len == 0)
        timer_start(held->timer, HOLD_MS);
    p = &held->at[held->len++];
    *p = (struct held_pong){
        .udp = d->udp, .local = d->local, .remote = d->remote};
    p->len = disco_seal(key, pong, p->bytes);
    return true;
}

/* Returns true if the node has reached this one on a better network before. */
static bool note_source(struct quic *q, const struct node_id *sender,
                        const struct addr *from)
{
    const struct host_networks *h = quic_networks(q);
    struct ping_key *k = map_get(&q->ping.keys, sender);

    if (k == NULL || !h->has_several || quic_detour_id(from) != NULL)
        return false;
    if (addr_port(&k->best) != 0 &&
        path_rank(h, &k->best, false) < path_rank(h, from, false))
        return true;
    k->best = *from;
    return false;
}

/* A node that does not rank paths connects to the address that responds first. */
static void send_pong(struct quic *q, const struct quic_datagram *d,
                      const struct box_key *key, const struct disco_msg *m)
{
    struct disco_msg pong = {.type = DISCO_PONG,
                             .sender = q->cfg.key->id,
                             .seen = d->remote,
                             .ranks_paths = m->ranks_paths,
                             .is_secondary = m->ranks_paths &&
                                             quic_is_secondary(q, &d->local)};

    q->stats.disco_pings_rx++;
    memcpy(pong.tx, m->tx, sizeof(pong.tx));
    if (!m->ranks_paths && note_source(q, &m->sender, &d->remote) &&
        hold_pong(q, d, key, &pong))
        return;
    /* If the pong is lost, the peer repeats its ping. */
    if (d->udp != NULL)
        (void)!send_msg(q, d->udp, key, &pong, &d->remote, &d->local);
}

static enum err open_msg(struct quic *q, const struct quic_datagram *d,
                         struct disco_msg *m, const struct box_key **key)
{
    struct node_id sender;
    enum err e = disco_sender(d->bytes, d->len, &sender);

    if (e != ERR_OK)
        return e;
    e = get_key(q, &sender, dial_expects(q, &sender), d->now_ns, key);
    if (e != ERR_OK)
        return e;
    return disco_open(*key, d->bytes, d->len, m);
}

/* Stock iroh sends CALL_ME_MAYBE only through its own relays. */
static void notify_relay(struct quic *q, const struct quic_datagram *d,
                         const struct disco_msg *m)
{
    const struct quic_detour *to = &q->detour;
    bool is_call = m->type == DISCO_CALL_ME_MAYBE;

    if (to->seen == NULL || is_call != (quic_detour_id(&d->remote) != NULL))
        return;
    if (is_call)
        to->called(&m->sender, &d->remote, m->addrs, m->addrs_len, to->arg);
    else
        to->seen(&m->sender, &d->remote, m->type == DISCO_PONG, to->arg);
}

void ping_received(struct quic *q, const struct quic_datagram *d)
{
    const struct box_key *key;
    struct disco_msg m;

    if (!rate_take(&q->ping.pings, QUIC_PINGS_PER_S, d->now_ns)) {
        quic_count_limit(q);
        q->stats.disco_rejected++;
        return;
    }
    if (open_msg(q, d, &m, &key) != ERR_OK) {
        q->stats.disco_rejected++;
        return;
    }
    if (m.type == DISCO_PING) {
        send_pong(q, d, key, &m);
    } else if (m.type == DISCO_PONG) {
        q->stats.disco_pongs_rx++;
        (void)note_source(q, &m.sender, &d->remote);
        dial_pong(q, &m);
        steer_pong(q, &m);
        segmentation_pong(q->segmentation, &m);
    }
    notify_relay(q, d, &m);
}

void call_send(struct quic *q, const struct node_id *peer,
               const struct addr *detour, const struct addr *own, size_t len)
{
    struct disco_msg m = {.sender = q->cfg.key->id};
    uint8_t bytes[DISCO_CALL_SIZE];
    const struct box_key *key;
    struct udp_out o = {.bytes = bytes, .remote = detour};

    if (get_key(q, peer, true, 0, &key) != ERR_OK)
        return;
    m.addrs_len = len < DISCO_MAX_ADDRS ? len : DISCO_MAX_ADDRS;
    memcpy(m.addrs, own, m.addrs_len * sizeof *own);
    o.len = o.segment = disco_seal_call(key, &m, bytes);
    (void)!quic_send(q, NULL, &o);
}

enum err ping_send(struct quic *q, struct udp *u, const struct node_id *peer,
                   const struct addr *remote,
                   const uint8_t tx[static DISCO_TX_LEN])
{
    struct disco_msg m = {
        .type = DISCO_PING, .sender = q->cfg.key->id, .ranks_paths = true};
    const struct box_key *key;
    enum err e = get_key(q, peer, true, 0, &key);

    if (e != ERR_OK)
        return e;
    memcpy(m.tx, tx, sizeof(m.tx));
    return send_msg(q, u, key, &m, remote, NULL);
}

static const uint8_t magic[6] = {0x54, 0x53, 0xf0, 0x9f, 0x92, 0xac};

#define VERSION 0
#define PING_LEN (2 + DISCO_TX_LEN + NODE_ID_LEN)
#define PONG_LEN (2 + DISCO_TX_LEN + 1 + 16 + 2)

_Static_assert(PING_LEN + DISCO_OVERHEAD == DISCO_PING_LEN, "ping");
_Static_assert(PONG_LEN + DISCO_OVERHEAD == DISCO_PONG_LEN, "pong");
_Static_assert(sizeof magic + NODE_ID_LEN == DISCO_HEADER_LEN, "header");

bool disco_is(const uint8_t *datagram, size_t len)
{
    return len >= DISCO_HEADER_LEN &&
           memcmp(datagram, magic, sizeof magic) == 0;
}

bool disco_is_stun(const uint8_t *datagram, size_t len)
{
    static const uint8_t cookie[4] = {0x21, 0x12, 0xa4, 0x42};

    return len >= 20 && (datagram[0] & 0xc0) == 0 &&
           memcmp(datagram + 4, cookie, sizeof cookie) == 0;
}

enum err disco_sender(const uint8_t *datagram, size_t len, struct node_id *out)
{
    if (!disco_is(datagram, len))
        return ERR_INVALID;
    return node_id_from_bytes(datagram + sizeof magic, out);
}

/* 16 bytes of IPv6 address, IPv4 mapped into it, and the port, which is
 * little-endian here. */
static void put_addr(uint8_t out[static 18], const struct addr *a)
{
    uint16_t port = addr_port(a);

    if (addr_is_v6(a)) {
        memcpy(out, &a->in6.sin6_addr, 16);
    } else {
        memset(out, 0, 10);
        memset(out + 10, 0xff, 2);
        memcpy(out + 12, &a->in.sin_addr, 4);
    }
    out[16] = (uint8_t)(port & 0xff);
    out[17] = (uint8_t)(port >> 8);
}

static bool take_addr(struct cursor *c, struct addr *out)
{
    struct sockaddr_in6 in6 = {.sin6_family = AF_INET6};
    uint8_t low, high;

    if (!cursor_bytes(c, &in6.sin6_addr, 16) || !cursor_u8(c, &low) ||
        !cursor_u8(c, &high))
        return false;
    in6.sin6_port = htons((uint16_t)(low | high << 8));
    return addr_from_sockaddr((const struct sockaddr *)&in6, out) == ERR_OK;
}

enum { PING_RANKS_PATHS = 1 };
/* PONG_PRIVATE_PORTS is written only for 0.9.0, which moves to a private port only with it. */
enum { PONG_SECONDARY = 1, PONG_PRIVATE_PORTS = 2 };

static uint8_t take_flags(struct cursor *c)
{
    uint8_t flags;

    return cursor_u8(c, &flags) ? flags : 0;
}

static enum err read_ping(struct cursor *c, struct disco_msg *m)
{
    uint8_t sender[NODE_ID_LEN];

    if (!cursor_bytes(c, m->tx, sizeof m->tx) ||
        !cursor_bytes(c, sender, sizeof sender))
        return ERR_PROTO;
    /* The seal authenticates the id in the header, so the inner id must match
     * it. */
    if (memcmp(sender, m->sender.b, sizeof sender) != 0)
        return ERR_PROTO;
    m->ranks_paths = take_flags(c) & PING_RANKS_PATHS;
    return ERR_OK;
}

static enum err read_pong(struct cursor *c, struct disco_msg *m)
{
    uint8_t by_relay;

    if (!cursor_bytes(c, m->tx, sizeof m->tx) || !cursor_u8(c, &by_relay) ||
        by_relay > 1)
        return ERR_PROTO;
    m->by_relay = by_relay == 1;
    if (!m->by_relay && !take_addr(c, &m->seen))
        return ERR_PROTO;
    m->is_secondary = !m->by_relay && (take_flags(c) & PONG_SECONDARY);
    return ERR_OK;
}

static enum err read_plain(const uint8_t *plain, size_t len,
                           struct disco_msg *m)
{
    struct cursor c;
    uint8_t type, version;

    cursor_init(&c, plain, len);
    if (!cursor_u8(&c, &type) || !cursor_u8(&c, &version))
        return ERR_PROTO;
    if (version != VERSION)
        return ERR_UNSUPPORTED;
    m->type = (enum disco_type)type;
    switch (type) {
    case DISCO_PING:
        return read_ping(&c, m);
    case DISCO_PONG:
        return read_pong(&c, m);
    case DISCO_CALL_ME_MAYBE:
        while (m->addrs_len < DISCO_MAX_ADDRS && cursor_left(&c) >= 18 &&
               take_addr(&c, &m->addrs[m->addrs_len]))
            m->addrs_len++;
        return ERR_OK;
    default:
        return ERR_UNSUPPORTED;
    }
}

enum err disco_open(const struct box_key *k, const uint8_t *datagram,
                    size_t len, struct disco_msg *out)
{
    uint8_t plain[DISCO_OPEN_MAX];
    struct disco_msg m = {0};
    size_t sealed;
    enum err e;

    if (len > DISCO_OPEN_MAX)
        return ERR_TOO_LARGE;
    if (!disco_is(datagram, len) || len < DISCO_OVERHEAD)
        return ERR_AUTH;
    sealed = len - DISCO_HEADER_LEN - BOX_NONCE_LEN;
    e = box_open(k, datagram + len - BOX_NONCE_LEN, datagram + DISCO_HEADER_LEN,
                 sealed, plain);
    if (e != ERR_OK)
        return e;
    memcpy(m.sender.b, datagram + sizeof magic, NODE_ID_LEN);
    e = read_plain(plain, sealed - BOX_TAG_LEN, &m);
    if (e == ERR_OK)
        *out = m;
    return e;
}

static size_t write_plain(const struct disco_msg *m, uint8_t *out)
{
    out[0] = (uint8_t)m->type;
    out[1] = VERSION;
    memcpy(out + 2, m->tx, DISCO_TX_LEN);
    if (m->type == DISCO_PING) {
        memcpy(out + 2 + DISCO_TX_LEN, m->sender.b, NODE_ID_LEN);
        out[PING_LEN] = PING_RANKS_PATHS;
        return PING_LEN + (size_t)m->ranks_paths;
    }
    assert(m->type == DISCO_PONG && !m->by_relay);
    out[2 + DISCO_TX_LEN] = 0;
    put_addr(out + 3 + DISCO_TX_LEN, &m->seen);
    out[PONG_LEN] = PONG_PRIVATE_PORTS | (m->is_secondary ? PONG_SECONDARY : 0);
    return PONG_LEN + (size_t)m->ranks_paths;
}

static size_t seal_plain(const struct box_key *k, const struct node_id *sender,
                         const uint8_t nonce[static BOX_NONCE_LEN],
                         const uint8_t *plain, size_t len, uint8_t *out)
{
    memcpy(out, magic, sizeof magic);
    memcpy(out + sizeof magic, sender->b, NODE_ID_LEN);
    box_seal(k, nonce, plain, len, out + DISCO_HEADER_LEN);
    memcpy(out + DISCO_HEADER_LEN + BOX_TAG_LEN + len, nonce, BOX_NONCE_LEN);
    return len + DISCO_OVERHEAD;
}

size_t disco_seal_with(const struct box_key *k, const struct disco_msg *m,
                       const uint8_t nonce[static BOX_NONCE_LEN],
                       uint8_t out[static DISCO_SEAL_SIZE])
{
    uint8_t plain[PING_LEN + 1];
    size_t len = write_plain(m, plain);

    return seal_plain(k, &m->sender, nonce, plain, len, out);
}

size_t disco_seal(const struct box_key *k, const struct disco_msg *m,
                  uint8_t out[static DISCO_SEAL_SIZE])
{
    uint8_t nonce[BOX_NONCE_LEN];

    rng_bytes(nonce, sizeof nonce);
    return disco_seal_with(k, m, nonce, out);
}

size_t disco_seal_call(const struct box_key *k, const struct disco_msg *m,
                       uint8_t out[static DISCO_CALL_SIZE])
{
    uint8_t plain[2 + DISCO_MAX_ADDRS * 18] = {DISCO_CALL_ME_MAYBE, VERSION};
    uint8_t nonce[BOX_NONCE_LEN];
    size_t len = 2 + m->addrs_len * 18;

    for (size_t i = 0; i < m->addrs_len; i++)
        put_addr(plain + 2 + i * 18, &m->addrs[i]);
    rng_bytes(nonce, sizeof nonce);
    return seal_plain(k, &m->sender, nonce, plain, len, out);
}

enum err ping_seal_padded(struct quic *q, const struct node_id *peer,
                          const uint8_t tx[static DISCO_TX_LEN],
                          uint8_t out[static DISCO_PADDED_LEN])
{
    struct disco_msg m = {
        .type = DISCO_PING, .sender = q->cfg.key->id, .ranks_paths = true};
    uint8_t plain[DISCO_PADDED_LEN - DISCO_OVERHEAD] = {0};
    uint8_t nonce[BOX_NONCE_LEN];
    const struct box_key *key;
    enum err e = get_key(q, peer, true, 0, &key);

    if (e != ERR_OK)
        return e;
    memcpy(m.tx, tx, sizeof m.tx);
    (void)write_plain(&m, plain);
    rng_bytes(nonce, sizeof nonce);
    (void)seal_plain(key, &m.sender, nonce, plain, sizeof plain, out);
    return ERR_OK;
}

enum err box_shared(const struct key *own, const struct node_id *peer,
                    struct box_key *out)
{
    uint8_t secret[crypto_scalarmult_curve25519_SCALARBYTES];
    uint8_t public[crypto_scalarmult_curve25519_BYTES];
    enum err e = ERR_INVALID;

    _Static_assert(sizeof out->b ==
                       crypto_box_curve25519xchacha20poly1305_BEFORENMBYTES,
                   "size of a box key");
    if (crypto_sign_ed25519_pk_to_curve25519(public, peer->b) != 0)
        return ERR_INVALID;
    crypto_sign_ed25519_sk_to_curve25519(secret, own->secret);
    if (crypto_box_curve25519xchacha20poly1305_beforenm(out->b, public,
                                                        secret) == 0)
        e = ERR_OK;
    sodium_memzero(secret, sizeof secret);
    return e;
}

void box_seal(const struct box_key *k,
              const uint8_t nonce[static BOX_NONCE_LEN], const uint8_t *msg,
              size_t len, uint8_t *out)
{
    crypto_box_curve25519xchacha20poly1305_detached_afternm(
        out + BOX_TAG_LEN, out, msg, len, nonce, k->b);
}

enum err box_open(const struct box_key *k,
                  const uint8_t nonce[static BOX_NONCE_LEN],
                  const uint8_t *sealed, size_t len, uint8_t *out)
{
    if (len < BOX_TAG_LEN ||
        crypto_box_curve25519xchacha20poly1305_open_detached_afternm(
            out, sealed + BOX_TAG_LEN, sealed, len - BOX_TAG_LEN, nonce,
            k->b) != 0)
        return ERR_AUTH;
    return ERR_OK;
}
