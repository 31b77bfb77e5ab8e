/* Encoding: an integer of 16 bits is a varint; an option is 00, or 01 and the
 * value; a list is a varint count and its items. */
#include "gossip/gossip_wire.h"

#include <assert.h>
#include <string.h>

/* On the wire a kind is a layer and a number in it. */
#define LAYER_BROADCAST MSG_GOSSIP

/* ---- reading ------------------------------------------------------------*/

static bool take_id(struct cursor *c, struct node_id *out)
{
    struct slice b;

    return cursor_slice(c, NODE_ID_LEN, &b) &&
           node_id_from_bytes(b.ptr, out) == ERR_OK;
}

static bool take_data(struct cursor *c, struct topic_data *out)
{
    return cursor_bool(c, &out->is_there) &&
           (!out->is_there || cursor_sized(c, SIZE_MAX, &out->bytes));
}

static bool take_peer(struct cursor *c, struct topic_peer *out)
{
    return take_id(c, &out->id) && take_data(c, &out->data);
}

/* The keys of peers beyond TOPIC_MSG_PEERS are not checked. */
static bool skip_peer(struct cursor *c)
{
    struct topic_data data;
    struct slice id;

    return cursor_slice(c, NODE_ID_LEN, &id) && take_data(c, &data);
}

static bool take_peers(struct cursor *c, struct topic_msg *m)
{
    uint64_t count;

    if (!cursor_varint(c, &count) || count > cursor_left(c))
        return false;
    for (uint64_t i = 0; i < count; i++) {
        if (i >= TOPIC_MSG_PEERS) {
            if (!skip_peer(c))
                return false;
        } else if (!take_peer(c, &m->peers[m->peers_len++])) {
            return false;
        }
    }
    return true;
}

bool topic_have_read(struct cursor *c, struct topic_have *out)
{
    return cursor_bytes(c, &out->id, HASH_SIZE) &&
           cursor_varint_u16(c, &out->round);
}

static bool take_haves(struct cursor *c, struct topic_msg *m)
{
    struct topic_have have;
    uint64_t count;

    if (!cursor_varint(c, &count) || count > cursor_left(c))
        return false;
    m->haves_len = (size_t)count;
    m->haves.ptr = c->ptr;
    for (uint64_t i = 0; i < count; i++)
        if (!topic_have_read(c, &have))
            return false;
    m->haves.len = (size_t)(c->ptr - m->haves.ptr);
    return true;
}

static bool take_gossip(struct cursor *c, struct topic_msg *m)
{
    bool is_narrow;

    m->has_id = true;
    if (!cursor_bytes(c, &m->id, HASH_SIZE) ||
        !cursor_sized(c, SIZE_MAX, &m->content) || !cursor_bool(c, &is_narrow))
        return false;
    m->is_swarm = !is_narrow;
    return is_narrow || cursor_varint_u16(c, &m->round);
}

static bool take_graft(struct cursor *c, struct topic_msg *m)
{
    return cursor_bool(c, &m->has_id) &&
           (!m->has_id || cursor_bytes(c, &m->id, HASH_SIZE)) &&
           cursor_varint_u16(c, &m->round);
}

static bool take_kind(struct cursor *c, enum topic_msg_kind *out)
{
    uint8_t layer, kind;
    unsigned n;

    if (!cursor_u8(c, &layer) || !cursor_u8(c, &kind) || layer > 1)
        return false;
    n = layer == 0 ? kind : (unsigned)LAYER_BROADCAST + kind;
    if (n >= (layer == 0 ? (unsigned)LAYER_BROADCAST : (unsigned)MSG_KINDS))
        return false;
    *out = (enum topic_msg_kind)n;
    return true;
}

static bool take_fields(struct cursor *c, struct topic_msg *m)
{
    switch (m->kind) {
    case MSG_JOIN:
        return take_data(c, &m->data);
    case MSG_FORWARD_JOIN:
        m->peers_len = 1;
        return take_peer(c, &m->peers[0]) && cursor_varint_u16(c, &m->ttl);
    case MSG_SHUFFLE:
        return take_id(c, &m->origin) && take_peers(c, m) &&
               cursor_varint_u16(c, &m->ttl);
    case MSG_SHUFFLE_REPLY:
        return take_peers(c, m);
    case MSG_NEIGHBOR:
        return cursor_bool(c, &m->is_low) && take_data(c, &m->data);
    case MSG_DISCONNECT:
        return cursor_bool(c, &m->is_alive) && cursor_bool(c, &m->wants_answer);
    case MSG_GOSSIP:
        return take_gossip(c, m);
    case MSG_GRAFT:
        return take_graft(c, m);
    case MSG_IHAVE:
        return take_haves(c, m);
    default: /* MSG_PRUNE */
        return true;
    }
}

enum err topic_msg_read(const uint8_t *bytes, size_t len, struct topic_msg *out)
{
    struct topic_msg m = {0};
    struct cursor c;

    cursor_init(&c, bytes, len);
    if (!take_kind(&c, &m.kind) || !take_fields(&c, &m))
        return ERR_PARSE;
    *out = m;
    return ERR_OK;
}

/* ---- writing ------------------------------------------------------------*/

static enum err add_data(struct buf *b, const struct topic_data *d)
{
    enum err e = buf_add_u8(b, d->is_there);

    return e == ERR_OK && d->is_there
               ? buf_add_sized(b, d->bytes.ptr, d->bytes.len)
               : e;
}

static enum err add_peer(struct buf *b, const struct topic_peer *p)
{
    enum err e = buf_add(b, &p->id, NODE_ID_LEN);

    return e == ERR_OK ? add_data(b, &p->data) : e;
}

static enum err add_peers(struct buf *b, const struct topic_msg *m)
{
    enum err e = buf_add_varint(b, m->peers_len);

    for (size_t i = 0; i < m->peers_len && e == ERR_OK; i++)
        e = add_peer(b, &m->peers[i]);
    return e;
}

enum err topic_have_write(struct buf *b, const struct topic_have *h)
{
    enum err e = buf_add(b, &h->id, HASH_SIZE);

    return e == ERR_OK ? buf_add_varint(b, h->round) : e;
}

static enum err add_gossip(struct buf *b, const struct topic_msg *m)
{
    enum err e = buf_add(b, &m->id, HASH_SIZE);

    if (e == ERR_OK)
        e = buf_add_sized(b, m->content.ptr, m->content.len);
    if (e == ERR_OK)
        e = buf_add_u8(b, !m->is_swarm);
    return e == ERR_OK && m->is_swarm ? buf_add_varint(b, m->round) : e;
}

static enum err add_graft(struct buf *b, const struct topic_msg *m)
{
    enum err e = buf_add_u8(b, m->has_id);

    if (e == ERR_OK && m->has_id)
        e = buf_add(b, &m->id, HASH_SIZE);
    return e == ERR_OK ? buf_add_varint(b, m->round) : e;
}

static enum err add_haves(struct buf *b, const struct topic_msg *m)
{
    enum err e = buf_add_varint(b, m->haves_len);

    return e == ERR_OK && m->haves.len > 0
               ? buf_add(b, m->haves.ptr, m->haves.len)
               : e;
}

static enum err add_swarm(struct buf *b, const struct topic_msg *m)
{
    enum err e = ERR_OK;

    switch (m->kind) {
    case MSG_FORWARD_JOIN:
        assert(m->peers_len == 1);
        e = add_peer(b, &m->peers[0]);
        break;
    case MSG_SHUFFLE:
        e = buf_add(b, &m->origin, NODE_ID_LEN);
        if (e == ERR_OK)
            e = add_peers(b, m);
        break;
    case MSG_SHUFFLE_REPLY:
        return add_peers(b, m);
    case MSG_DISCONNECT:
        e = buf_add_u8(b, m->is_alive);
        return e == ERR_OK ? buf_add_u8(b, m->wants_answer) : e;
    case MSG_NEIGHBOR:
        e = buf_add_u8(b, m->is_low);
        /* fall through */
    default: /* MSG_JOIN */
        return e == ERR_OK ? add_data(b, &m->data) : e;
    }
    return e == ERR_OK ? buf_add_varint(b, m->ttl) : e;
}

static enum err add_fields(struct buf *b, const struct topic_msg *m)
{
    switch (m->kind) {
    case MSG_GOSSIP:
        return add_gossip(b, m);
    case MSG_PRUNE:
        return ERR_OK;
    case MSG_GRAFT:
        return add_graft(b, m);
    case MSG_IHAVE:
        return add_haves(b, m);
    default:
        return add_swarm(b, m);
    }
}

enum err topic_msg_write(struct buf *b, const struct topic_msg *m)
{
    bool is_broadcast = m->kind >= LAYER_BROADCAST;
    unsigned kind = m->kind - (is_broadcast ? LAYER_BROADCAST : 0);
    size_t begin = b->len;
    enum err e = buf_add_u8(b, is_broadcast);

    if (e == ERR_OK)
        e = buf_add_u8(b, (uint8_t)kind);
    if (e == ERR_OK)
        e = add_fields(b, m);
    if (e == ERR_OK && b->len - begin > TOPIC_MSG_MAX)
        e = ERR_TOO_LARGE;
    if (e != ERR_OK)
        b->len = begin;
    return e;
}

/* ---- what a step asks for -----------------------------------------------*/

enum err topic_acts_init(struct topic_acts *a)
{
    a->len = 0;
    a->has_news = false;
    buf_init(&a->bytes, TOPIC_ACTS_BYTES);
    return buf_reserve(&a->bytes, TOPIC_ACTS_BYTES);
}

void topic_acts_clear(struct topic_acts *a)
{
    buf_clear(&a->bytes);
}

void topic_acts_reset(struct topic_acts *a)
{
    a->len = 0;
    a->bytes.len = 0;
    a->has_news = false;
}

static struct topic_act *add_act(struct topic_acts *a, enum topic_act_kind kind,
                                 const struct node_id *peer)
{
    assert(a->len < TOPIC_ACTS_MAX);
    a->at[a->len] = (struct topic_act){.kind = kind, .peer = *peer};
    return &a->at[a->len++];
}

void topic_act_hold(struct topic_acts *a, const struct node_id *peer,
                    bool is_held)
{
    (void)add_act(a, is_held ? ACT_HOLD : ACT_LET_GO, peer);
}

void topic_act_send(struct topic_acts *a, const struct node_id *peer,
                    const struct topic_msg *m)
{
    struct topic_act *act = add_act(a, ACT_SEND, peer);
    enum err e;

    act->msg = m->kind;
    act->id = m->id;
    act->is_near = m->kind == MSG_GOSSIP && !m->is_swarm;
    act->begin = a->bytes.len;
    e = topic_msg_write(&a->bytes, m);
    assert(e == ERR_OK);
    (void)e;
    act->end = a->bytes.len;
}

bool topic_acts_has_room(const struct topic_acts *a)
{
    return a->len < CONTACT_QUEUE && a->bytes.len < TOPIC_ACTS_BYTES / 2;
}

void topic_act_send_again(struct topic_acts *a, const struct node_id *peer)
{
    const struct topic_act *before = &a->at[a->len - 1];
    struct topic_act *act;

    assert(a->len > 0 && before->kind == ACT_SEND);
    act = add_act(a, ACT_SEND, peer);
    act->msg = before->msg;
    act->id = before->id;
    act->is_near = before->is_near;
    act->begin = before->begin;
    act->end = before->end;
}
