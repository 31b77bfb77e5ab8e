/* Dials addresses whose node id is unknown ("strangers"), which come from host
 * names in the settings. The node at such an address becomes a peer if it
 * belongs to the cluster.
 *
 *   found    discovery reports an address, which is queued
 *   dial     the handshake proves the id of the responding node
 *   greet    both sides send HELLO, and the remote node proves its membership
 *   begin    the connection is handed to the core as an ordinary peer
 *
 * Until the last step the core exchanges nothing with the node. This node also
 * withholds its own proof, which could be used to guess the secret. A
 * non-member is disconnected, and refused when it dials back.
 *
 * An address is dialled with backoff, and not at all while it belongs to this
 * node or to a known peer. */
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/rng.h"
#include "crypto/cluster.h"
#include "peers/core_int.h"
#include "peers/peers_int.h"
#include "quic/conn.h"

#define MAX_ADDRS 512 /* for all host names together */
#define MAX_DIALS 8   /* at a time */

/* An address is forgotten when discovery has not reported it for this long. */
#define FORGET_MS 600000

/* The longest backoff, as a multiple of retry_max_ms. */
#define PAUSE_FACTOR 8

struct stranger {
    struct list node; /* strangers.all */
    struct peers *peers;
    struct addr addr;
    uint64_t named_ms, next_ms;
    struct backoff backoff;
    bool is_dialling;
    bool is_refused; /* if so, the next field is the refused node */
    struct node_id id;
};

/* ---- the addresses ------------------------------------------------------*/

static struct stranger *find_stranger(const struct peers *p,
                                      const struct addr *a)
{
    LIST_FOREACH (it, tmp, &p->strangers.all) {
        struct stranger *s = LIST_ENTRY(it, struct stranger, node);

        if (addr_equal(&s->addr, a))
            return s;
    }
    return NULL;
}

static struct stranger *add_stranger(struct peers *p, const struct addr *a)
{
    struct stranger *s;

    if (p->strangers.len >= MAX_ADDRS)
        return NULL;
    s = calloc(1, sizeof *s);
    if (s == NULL)
        return NULL;
    s->peers = p;
    s->addr = *a;
    backoff_init(&s->backoff, p->cfg.retry_first_ms,
                 PAUSE_FACTOR * p->cfg.retry_max_ms);
    list_push_back(&p->strangers.all, &s->node);
    p->strangers.len++;
    return s;
}

static void free_stranger(struct stranger *s)
{
    s->peers->strangers.len--;
    list_remove(&s->node);
    free(s);
}

/* All nodes resolve the same list; shuffling keeps them from dialling the same
 * address first. */
static void shuffle_strangers(struct strangers *all)
{
    for (uint64_t n = rng_u64() % (all->len + 1); n > 0; n--)
        list_push_back(&all->all, list_pop_front(&all->all));
}

void peers_seen_at(struct peers *p, const struct addr *addrs, size_t len)
{
    size_t before = p->strangers.len;

    for (size_t i = 0; i < len; i++) {
        struct stranger *s = find_stranger(p, &addrs[i]);

        if (s == NULL)
            s = add_stranger(p, &addrs[i]);
        if (s != NULL)
            s->named_ms = peers_now(p);
    }
    if (p->strangers.len == before)
        return;
    shuffle_strangers(&p->strangers);
    strangers_dial(p);
}

void peers_each_seen_at(const struct peers *p,
                        void (*fn)(const struct addr *a, void *arg), void *arg)
{
    LIST_FOREACH (it, tmp, &p->strangers.all) {
        fn(&LIST_ENTRY(it, struct stranger, node)->addr, arg);
    }
}

void strangers_clear(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->strangers.all) {
        free_stranger(LIST_ENTRY(it, struct stranger, node));
    }
}

/* ---- dialling -----------------------------------------------------------*/

/* Another node may have taken over the unused addresses of a connected peer, or
 * any address of an unresponsive peer. */
static bool is_at(const struct peer *peer, const struct addr *a)
{
    if (peer->state == PEER_CONNECTED)
        return addr_equal(&peer->remote, a);
    for (size_t i = 0; i < peer->addrs_len && peer->failures == 0; i++)
        if (addr_equal(&peer->addrs[i].addr, a))
            return true;
    return false;
}

static bool is_known(const struct peers *p, const struct addr *a)
{
    const struct peer *peer;
    size_t it = 0;

    while ((peer = core_next_peer(p->core, &it)) != NULL)
        if (is_at(peer, a))
            return true;
    return quic_is_own_address(p->quic, a);
}

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct stranger *s = arg;
    struct peers *p = s->peers;

    s->is_dialling = false;
    p->strangers.dials--;
    if (e == ERR_OK)
        (void)link_dialled(p, c);
    else
        log_debug(LOG_PEERS, "%s", em->text);
    conn_unref(c);
    strangers_dial(p);
}

static void dial_stranger(struct stranger *s)
{
    struct peers *p = s->peers;

    s->next_ms = peers_now(p) + backoff_fail(&s->backoff, rng_u64());
    s->is_dialling =
        quic_dial_fresh(p->quic, NULL, &s->addr, 1, NODE_ALPN, p->cfg.dial_ms,
                        on_dialled, s, NULL) == ERR_OK;
    p->strangers.dials += s->is_dialling;
}

void strangers_dial(struct peers *p)
{
    uint64_t now_ms = peers_now(p);

    if (!p->is_online || !p->cfg.is_reconnect_on)
        return;
    LIST_FOREACH (it, tmp, &p->strangers.all) {
        struct stranger *s = LIST_ENTRY(it, struct stranger, node);

        if (p->strangers.dials >= MAX_DIALS)
            return;
        if (s->is_dialling || now_ms < s->next_ms)
            continue;
        if (now_ms - s->named_ms > FORGET_MS) {
            free_stranger(s);
        } else if (is_known(p, &s->addr)) {
            backoff_reset(&s->backoff);
            s->next_ms = now_ms + p->cfg.retry_max_ms;
            s->is_refused = false;
        } else {
            dial_stranger(s);
        }
    }
}

/* ---- greeting -----------------------------------------------------------*/

bool strangers_is_refused(const struct peers *p, const struct node_id *id)
{
    /* A refusal from before this node joined its cluster no longer counts. */
    if (p->cfg.members != NULL)
        return false;
    if (core_peer(p->core, id) != NULL)
        return false; /* another source has found it */
    LIST_FOREACH (it, tmp, &p->strangers.all) {
        const struct stranger *s = LIST_ENTRY(it, struct stranger, node);

        if (s->is_refused && node_id_equal(&s->id, id))
            return true;
    }
    return false;
}

const char *strangers_reason(const struct peers *p)
{
    if (p->cfg.members != NULL)
        return "it is not a member of this cluster";
    return *p->cfg.cluster_secret != '\0'
               ? "it needs the same cluster.secret as this node"
               : "it is not in a cluster with this node";
}

static void refuse_stranger(struct link *l, const char *why)
{
    struct stranger *s = find_stranger(l->peers, &l->remote);
    char at[ADDR_TEXT_SIZE], id[NODE_ID_SHORT_SIZE];

    if (s != NULL && (!s->is_refused || !node_id_equal(&s->id, &l->id))) {
        s->is_refused = true;
        s->id = l->id;
        addr_format(&l->remote, at);
        node_id_short(&l->id, id);
        log_warn(LOG_PEERS, "discovery.static: node %s at %s is rejected: %s",
                 id, at, why);
    }
    link_close(l, NODE_CLOSE_REMOVED, strangers_reason(l->peers));
}

void strangers_greet(struct link *l)
{
    const struct peers *p = l->peers;
    const struct peer *known = core_peer(p->core, &l->id);
    char name[NODE_NAME_MAX + 1], agent[NODE_NAME_MAX + 1];
    struct node_hello h = {.version = NODE_VERSION,
                           .capabilities = NODE_CAPS,
                           .session = p->clones.session,
                           .has_observed = true};
    struct buf frame;

    l->is_stranger = true;
    conn_remote(l->conn, &l->remote);
    /* The node has several addresses, or shares this one with other nodes. */
    if (known != NULL && known->state == PEER_CONNECTED) {
        link_close(l, NODE_CLOSE_DUPLICATE, "");
        return;
    }
    /* With a member list, the id alone decides. A node that was admitted while
     * this node was offline proves its membership when it dials back. */
    if (cluster_is_foreign(p, &l->id)) {
        refuse_stranger(l, "it is not a member of the cluster");
        return;
    }
    if (p->cfg.members != NULL) {
        link_begin(l);
        return;
    }
    core_set_name(name, p->cfg.name, strlen(p->cfg.name));
    core_set_name(agent, p->cfg.agent, strlen(p->cfg.agent));
    h.name = (struct node_text){name, strlen(name)};
    h.agent = (struct node_text){agent, strlen(agent)};
    h.observed = l->remote;
    buf_init(&frame, NODE_FRAME_MAX);
    if (node_write_hello(&frame, &h) == ERR_OK)
        link_send(l, frame.ptr, frame.len);
    buf_clear(&frame);
}

/* Without a secret every node passes the proof, so the node must also be on the
 * local network. It then becomes a peer, but no member. */
static void check_proof(struct link *l, const struct node_frame *f)
{
    const struct peers *p = l->peers;
    const char *secret = p->cfg.cluster_secret;
    struct hash key, got, want;

    cluster_key(secret, "member", "", &key);
    cluster_proof(&key, &l->id, &p->cfg.key->id, &want);
    if (node_read_member(f, &got) != ERR_OK || !hash_equal_secret(&got, &want))
        refuse_stranger(
            l, *secret != '\0'
                   ? "it does not have the same cluster.secret"
                   : "it is in a cluster that this node has not joined");
    else if (*secret == '\0' && !addr_is_local(&l->remote))
        refuse_stranger(
            l, "its address is public, and this node is not in a cluster");
    else
        link_begin(l);
}

void strangers_hear(struct link *l)
{
    struct node_frame f;
    struct node_hello h;
    size_t at = 0, used;
    enum err e;

    /* The frames remain in the buffer for the core. */
    while ((e = node_frame_read(l->in.ptr + at, l->in.len - at, &f, &used)) ==
           ERR_OK) {
        if (f.type == NODE_MSG_MEMBER) {
            check_proof(l, &f);
            return;
        }
        if (at == 0 &&
            (f.type != NODE_MSG_HELLO || node_read_hello(&f, &h) != ERR_OK)) {
            refuse_stranger(l, "it did not begin with a valid greeting");
            return;
        }
        at += used;
    }
    if (e != ERR_AGAIN)
        refuse_stranger(l, "it sent a malformed frame");
}
