/* A node joins a topic with a few peers. A message from a neighbour goes
 * through the topic's core, to the user, and on to other neighbours.
 *
 * What can go wrong: without memory for a contact, the core hears that the peer
 * is lost. A message that could not be queued is reported to the core, which
 * sends it later. */
#include "gossip/gossip.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/rng.h"
#include "crypto/node_addr.h"
#include "gossip/gossip_int.h"
#include "quic/conn.h"

_Static_assert(GOSSIP_MAX_NEIGHBORS == VIEWS_NEIGHBORS, "the same limit");

/* Our own addresses are looked up again after this time. */
#define OWN_MS 10000

/* A peer that refused `/iroh-gossip/0` is dialled with `/iroh-gossip/1` for
 * this time. */
#define REFUSED_MS (60 * 60 * UINT64_C(1000))

/* Connections that no topic needs are checked every SWEEP_MS. One is closed
 * when nothing arrived for DONE_MS after we finished, or for UNUSED_MS. */
#define SWEEP_MS 5000
#define DONE_MS 5000
#define UNUSED_MS 30000

/* The addresses of a peer that the user gave, as on the wire. */
struct given_message {
    struct list node; /* gossip_topic.given */
    struct node_id id;
    size_t len;
    uint8_t bytes[];
};

void gossip_config_defaults(struct gossip_config *cfg)
{
    *cfg = (struct gossip_config){
        .dial_ms = 5000, .max_topics = 4096, .max_conns = 1024};
}

/* ---- addresses ----------------------------------------------------------*/

uint64_t gossip_now(const struct gossip *g)
{
    return loop_now_ms(g->cfg.loop);
}

static void note_own_addrs(struct gossip *g)
{
    struct buf b = {.ptr = g->own_bytes,
                    .cap = sizeof g->own_bytes,
                    .max = sizeof g->own_bytes};
    struct addr addrs[NODE_ADDR_MAX];
    struct node_addr na;
    size_t len = quic_addresses(g->quic, addrs, NODE_ADDR_MAX);

    node_addr_init(&na, &g->cfg.self);
    for (size_t i = 0; i < len; i++)
        (void)!node_addr_add(&na, &addrs[i]);
    g->self.data.is_there =
        node_addr_put_hints(&b, NODE_ADDR_0_35, &na) == ERR_OK;
    g->self.data.bytes = (struct slice){b.ptr, b.len};
}

static void refresh_own_addrs(struct gossip *g)
{
    uint64_t now_ms = gossip_now(g);

    if (g->quic == NULL || now_ms < g->own_ms + OWN_MS)
        return;
    g->own_ms = now_ms;
    note_own_addrs(g);
}

static void add_hints(const uint8_t *bytes, size_t len, struct node_addr *na)
{
    struct cursor c;

    cursor_init(&c, bytes, len);
    /* The addresses before an error are still usable. */
    (void)!node_addr_take_hints(&c, NODE_ADDR_0_35, na);
}

void topic_hints(const struct gossip_topic *t, struct node_addr *na)
{
    const struct member *m = views_find(&t->core.views, &na->id);

    LIST_FOREACH (it, tmp, &t->given) {
        const struct given_message *given =
            LIST_ENTRY(it, struct given_message, node);

        if (node_id_equal(&given->id, &na->id))
            add_hints(given->bytes, given->len, na);
    }
    if (m != NULL && m->data != NULL)
        add_hints(m->data, m->data_len, na);
}

/* Drop the addresses of `replaced` (may be NULL), and of peers that the views have
 * forgotten. */
static void drop_given_addrs(struct gossip_topic *t,
                             const struct node_id *replaced)
{
    LIST_FOREACH (it, tmp, &t->given) {
        struct given_message *old = LIST_ENTRY(it, struct given_message, node);

        if (views_find(&t->core.views, &old->id) != NULL &&
            (replaced == NULL || !node_id_equal(&old->id, replaced)))
            continue;
        list_remove(&old->node);
        free(old);
    }
}

/* Replaces what the user gave for this peer before. */
static enum err keep_given_addrs(struct gossip_topic *t,
                                 const struct node_addr *peer)
{
    uint8_t bytes[NODE_ADDR_HINTS_MAX];
    struct buf b = {.ptr = bytes, .cap = sizeof bytes, .max = sizeof bytes};
    enum err e = node_addr_put_hints(&b, NODE_ADDR_0_35, peer);
    struct given_message *given;

    if (e != ERR_OK)
        return e;
    given = calloc(1, sizeof *given + b.len);
    if (given == NULL)
        return ERR_NOMEM;
    given->id = peer->id;
    given->len = b.len;
    memcpy(given->bytes, bytes, b.len);
    drop_given_addrs(t, &peer->id);
    list_push_back(&t->given, &given->node);
    return ERR_OK;
}

/* ---- neighbours, as the user knows them ---------------------------------*/

static bool has_neighbor(const struct plumtree_neighbor *at, size_t len,
                         const struct plumtree_neighbor *n)
{
    for (size_t i = 0; i < len; i++)
        if (at[i].since == n->since)
            return true;
    return false;
}

/* A neighbour that left and came back in the meantime is reported as both. */
static void notify_user(struct gossip_topic *t)
{
    struct plumtree_neighbor was[VIEWS_NEIGHBORS], is[VIEWS_NEIGHBORS];
    size_t was_len = t->told_len, is_len = topic_core_neighbors(&t->core, is);

    memcpy(was, t->told, sizeof was);
    memcpy(t->told, is, sizeof is);
    t->told_len = is_len;
    if (t->ops->neighbor == NULL)
        return;
    for (size_t i = 0; i < was_len && !t->is_left; i++)
        if (!has_neighbor(is, is_len, &was[i]))
            t->ops->neighbor(t, &was[i].id, false, t->arg);
    for (size_t i = 0; i < is_len && !t->is_left; i++)
        if (!has_neighbor(was, was_len, &is[i]))
            t->ops->neighbor(t, &is[i].id, true, t->arg);
}

static bool is_user_informed(const struct gossip_topic *t)
{
    struct plumtree_neighbor is[VIEWS_NEIGHBORS];
    size_t len = topic_core_neighbors(&t->core, is);

    for (size_t i = 0; i < len; i++)
        if (!has_neighbor(t->told, t->told_len, &is[i]))
            return false;
    return len == t->told_len;
}

/* ---- steps --------------------------------------------------------------*/

static void set_timer(struct gossip_topic *t)
{
    uint64_t at_ms = topic_core_next_ms(&t->core), now_ms = gossip_now(t->g);

    if (at_ms == t->armed_ms)
        return;
    t->armed_ms = at_ms;
    if (at_ms == UINT64_MAX)
        timer_stop(t->timer);
    else
        timer_start(t->timer, at_ms > now_ms ? at_ms - now_ms : 0);
}

/* Without memory for a contact, the core soon hears that the peer is lost. */
static void hold_peer(struct gossip_topic *t, const struct node_id *peer)
{
    if (contact_hold(t->g, peer) == ERR_OK)
        return;
    t->unheld[t->unheld_len++] = *peer;
    loop_defer(t->g->cfg.loop, &t->notify);
}

static void let_go_peer(struct gossip_topic *t, const struct node_id *peer)
{
    for (size_t i = 0; i < t->unheld_len; i++) {
        if (!node_id_equal(&t->unheld[i], peer))
            continue;
        t->unheld[i] = t->unheld[--t->unheld_len];
        return;
    }
    contact_let_go(t->g, peer);
}

/* False: a content for neighbours was not sent to one of them. */
static bool carry_out(struct gossip_topic *t)
{
    struct gossip *g = t->g;
    bool is_sent = true;

    for (size_t i = 0; i < g->acts.len; i++) {
        const struct topic_act *a = &g->acts.at[i];

        if (a->kind == ACT_HOLD)
            hold_peer(t, &a->peer);
        else if (a->kind == ACT_LET_GO)
            let_go_peer(t, &a->peer);
        else if (!contact_send(g, t->id, a)) {
            topic_core_not_sent(&t->core, gossip_now(g), a);
            is_sent = is_sent && !a->is_near;
        }
    }
    set_timer(t);
    if (!t->is_left && !is_user_informed(t))
        loop_defer(g->cfg.loop, &t->notify);
    return is_sent;
}

void topic_step(struct gossip_topic *t, const struct topic_event *e)
{
    refresh_own_addrs(t->g);
    topic_core_step(&t->core, gossip_now(t->g), e, &t->g->acts);
    (void)carry_out(t);
}

static void on_notify(struct defer *d)
{
    struct gossip_topic *t = LIST_ENTRY(d, struct gossip_topic, notify);

    while (t->unheld_len > 0) {
        struct node_id peer = t->unheld[t->unheld_len - 1];
        struct topic_event lost = {.kind = TOPIC_LOST, .peer = &peer};

        topic_step(t, &lost);
    }
    notify_user(t);
}

static void on_timer(struct timer *timer, void *arg)
{
    struct gossip_topic *t = arg;
    struct topic_event e = {.kind = TOPIC_TICK};

    t->armed_ms = UINT64_MAX;
    topic_step(t, &e);
}

/* ---- messages -----------------------------------------------------------*/

/* Classify the content for the topic, and then for the user. */
static void weigh_content(struct gossip_topic *t, struct topic_event *e)
{
    const struct slice *content = &e->msg->content;

    e->worth = plumtree_weigh(&t->core.tree, e->msg);
    if (e->worth == WORTH_NEW && t->ops->is_good != NULL &&
        !t->ops->is_good(content->ptr, content->len, t->arg))
        e->kind = TOPIC_BAD;
}

static void deliver_message(struct gossip_topic *t, const struct node_id *from)
{
    struct gossip_message m = {.bytes = t->g->acts.content.ptr,
                               .len = t->g->acts.content.len,
                               .from = from,
                               .is_publisher = t->g->acts.is_publisher};

    /* The user hears of a neighbour before the neighbour's messages. */
    if (!is_user_informed(t))
        notify_user(t);
    if (!t->is_left)
        t->ops->received(t, &m, t->arg);
}

/* Remove the names of peers that this node may not contact. False: the message is about such a peer. */
static bool filter_names(const struct gossip_topic *t, struct topic_msg *m)
{
    size_t kept = 0;

    if (t->ops->may_contact == NULL)
        return true;
    if (m->kind == MSG_SHUFFLE && !t->ops->may_contact(&m->origin, t->arg))
        return false;
    for (size_t i = 0; i < m->peers_len; i++)
        if (t->ops->may_contact(&m->peers[i].id, t->arg))
            m->peers[kept++] = m->peers[i];
    m->peers_len = kept;
    return m->kind != MSG_FORWARD_JOIN || kept > 0;
}

enum err topic_receive(struct gossip_topic *t, const struct node_id *from,
                       const struct slice *bytes)
{
    struct topic_msg m;
    struct topic_event e = {.kind = TOPIC_MESSAGE, .peer = from, .msg = &m};
    enum err err = topic_msg_read(bytes->ptr, bytes->len, &m);

    if (err != ERR_OK)
        return err;
    /* The core must not see the message, or it would take a member's copy for a duplicate. */
    if ((m.kind == MSG_GOSSIP || m.kind == MSG_IHAVE) &&
        t->ops->may_publish != NULL && !t->ops->may_publish(from, t->arg))
        return ERR_OK;
    if (m.kind == MSG_GOSSIP && t->ops->may_send != NULL &&
        !t->ops->may_send(from, m.content, t->arg))
        return ERR_OK;
    if (!filter_names(t, &m))
        return ERR_OK;
    e.is_guest = m.kind == MSG_JOIN && t->ops->is_guest != NULL &&
                 t->ops->is_guest(from, t->arg);
    if (m.kind == MSG_GOSSIP)
        weigh_content(t, &e);
    topic_step(t, &e);
    if (t->g->acts.has_news)
        deliver_message(t, from);
    return ERR_OK;
}

enum err gossip_send(struct gossip_topic *t, enum gossip_scope scope,
                     const void *bytes, size_t len)
{
    struct slice content = {bytes, len};
    enum err e;

    if (len > GOSSIP_MAX_CONTENT)
        return ERR_TOO_LARGE;
    e = topic_core_send(&t->core, gossip_now(t->g), &content,
                        scope == GOSSIP_SWARM, &t->g->acts);
    if (e != ERR_OK)
        return e;
    return carry_out(t) ? ERR_OK : ERR_AGAIN;
}

/* ---- joining and leaving ------------------------------------------------*/

struct gossip_topic *topic_find(const struct gossip *g,
                                const uint8_t id[static GOSSIP_TOPIC_LEN])
{
    return map_get(&g->topics, id);
}

enum err gossip_add_peer(struct gossip_topic *t, const struct node_addr *peer)
{
    struct topic_event e = {.kind = TOPIC_ADD, .peer = &peer->id};
    enum err err = keep_given_addrs(t, peer);

    if (err == ERR_OK)
        topic_step(t, &e);
    return err;
}

void gossip_remove_peer(struct gossip_topic *t, const struct node_id *peer)
{
    topic_step(t, &(struct topic_event){.kind = TOPIC_REMOVE, .peer = peer});
}

void gossip_rejoin(struct gossip_topic *t)
{
    if (t->core.views.role == VIEWS_OPEN)
        topic_step(t, &(struct topic_event){.kind = TOPIC_REJOIN});
}

void gossip_set_role(struct gossip_topic *t, enum gossip_role role)
{
    static const enum views_role roles[] = {[GOSSIP_OPEN] = VIEWS_OPEN,
                                            [GOSSIP_LEADER] = VIEWS_LEADING,
                                            [GOSSIP_FOLLOWER] =
                                                VIEWS_FOLLOWING};

    views_set_role(&t->core.views, roles[role]);
    set_timer(t);
}

void gossip_prefer(struct gossip_topic *t, const struct node_id *peer,
                   bool is_preferred)
{
    struct topic_event e = {
        .kind = TOPIC_PREFER, .peer = peer, .is_preferred = is_preferred};

    if (t->core.views.role == VIEWS_FOLLOWING)
        topic_step(t, &e);
}

void gossip_forget_peers(struct gossip_topic *t,
                         bool (*is_gone)(const struct node_id *peer, void *arg),
                         void *arg)
{
    for (size_t i = 0; i < VIEWS_MAX; i++) {
        const struct member *m = &t->core.views.at[i];
        struct node_id id = m->id;

        if (m->state != MEMBER_NONE && is_gone(&id, arg))
            topic_step(
                t, &(struct topic_event){.kind = TOPIC_FORGET, .peer = &id});
    }
    drop_given_addrs(t, NULL);
}

size_t gossip_neighbors(const struct gossip_topic *t, struct node_id *out,
                        size_t max)
{
    struct plumtree_neighbor at[VIEWS_NEIGHBORS];
    size_t len = topic_core_neighbors(&t->core, at);

    for (size_t i = 0; i < len && i < max; i++)
        out[i] = at[i].id;
    return len;
}

bool gossip_remote(const struct gossip *g, const struct node_id *peer,
                   struct addr *out)
{
    const struct contact *c = map_get(&g->contacts, peer);

    if (c == NULL || c->out == NULL)
        return false;
    conn_remote(c->out->conn, out);
    return true;
}

static void free_topic(struct gossip_topic *t)
{
    while (!list_is_empty(&t->given)) {
        struct given_message *given =
            LIST_ENTRY(t->given.next, struct given_message, node);

        list_remove(&given->node);
        free(given);
    }
    timer_free(t->timer);
    topic_core_clear(&t->core);
    free(t);
}

static void free_left_topics(struct gossip *g)
{
    struct list *it;

    while ((it = list_pop_front(&g->left)) != NULL)
        free_topic(LIST_ENTRY(it, struct gossip_topic, node));
}

enum err gossip_join(struct gossip *g,
                     const uint8_t id[static GOSSIP_TOPIC_LEN],
                     const struct gossip_ops *ops, void *arg,
                     struct gossip_topic **out)
{
    struct topic_event online = {.kind = TOPIC_ONLINE};
    struct gossip_topic *t;
    enum err e;

    if (topic_find(g, id) != NULL)
        return ERR_EXISTS;
    t = calloc(1, sizeof *t);
    if (t == NULL)
        return ERR_NOMEM;
    t->g = g;
    memcpy(t->id, id, GOSSIP_TOPIC_LEN);
    t->ops = ops;
    t->arg = arg;
    t->armed_ms = UINT64_MAX;
    t->notify.fn = on_notify;
    list_init(&t->given);
    topic_core_init(&t->core, &g->self, rng_u64());
    t->core.tree.gets_recent = ops->gets_recent;
    t->core.tree.gets_recent_arg = arg;
    e = timer_new(g->cfg.loop, on_timer, t, &t->timer);
    if (e == ERR_OK)
        e = map_set(&g->topics, id, t);
    if (e != ERR_OK) {
        free_topic(t);
        return e;
    }
    if (g->quic != NULL)
        topic_step(t, &online);
    *out = t;
    return ERR_OK;
}

/* A callback of the topic may call this, so the memory is freed from a
 * deferral. */
void gossip_leave(struct gossip_topic *t)
{
    struct topic_event leave = {.kind = TOPIC_LEAVE};

    if (t == NULL)
        return;
    t->is_left = true;
    topic_step(t, &leave);
    timer_stop(t->timer);
    loop_defer_cancel(&t->notify);
    (void)map_remove(&t->g->topics, t->id);
    list_push_back(&t->g->left, &t->node);
    loop_defer(t->g->cfg.loop, &t->g->free_left);
}

/* ---- all topics ---------------------------------------------------------*/

static struct refused_alpn *find_refusal(const struct gossip *g,
                                         const struct node_id *peer)
{
    for (size_t i = 0; i < GOSSIP_MAX_REFUSED; i++)
        if (g->refused[i].until_ms > gossip_now(g) &&
            node_id_equal(&g->refused[i].id, peer))
            return (struct refused_alpn *)(uintptr_t)&g->refused[i];
    return NULL;
}

bool gossip_refuses_zero(const struct gossip *g, const struct node_id *peer)
{
    return find_refusal(g, peer) != NULL;
}

void gossip_note_refusal(struct gossip *g, const struct node_id *peer,
                         bool refuses_zero)
{
    struct refused_alpn *a = find_refusal(g, peer);

    if (a == NULL) {
        if (!refuses_zero)
            return;
        a = &g->refused[g->next_refused];
        g->next_refused = (g->next_refused + 1) % GOSSIP_MAX_REFUSED;
    }
    a->id = *peer;
    a->until_ms = refuses_zero ? gossip_now(g) + REFUSED_MS : 0;
}

static void step_all(struct gossip *g, const struct topic_event *e)
{
    struct gossip_topic *t;
    size_t it = 0;

    while ((t = map_next(&g->topics, &it, NULL)) != NULL)
        topic_step(t, e);
}

void gossip_notify_topics(struct gossip *g, const struct node_id *peer,
                          enum topic_event_kind kind, bool is_orderly)
{
    struct topic_event e = {
        .kind = kind, .peer = peer, .is_orderly = is_orderly};
    struct gossip_topic *t;
    size_t it = 0;

    while ((t = map_next(&g->topics, &it, NULL)) != NULL) {
        const struct member *m = views_find(&t->core.views, peer);

        if (m != NULL && m->state >= MEMBER_ASKED)
            topic_step(t, &e);
    }
}

bool gossip_send_unsent(struct gossip *g, const struct node_id *peer)
{
    struct topic_event e = {.kind = TOPIC_ROOM, .peer = peer};
    struct gossip_topic *t;
    bool has_more = false;
    size_t it = 0;

    while ((t = map_next(&g->topics, &it, NULL)) != NULL) {
        if (!plumtree_has_unsent(&t->core.tree, peer))
            continue;
        topic_step(t, &e);
        has_more = has_more || plumtree_has_unsent(&t->core.tree, peer);
    }
    return has_more;
}

void gossip_get_stats(const struct gossip *g, struct gossip_stats *out)
{
    *out = g->stats;
    out->conns = g->conns;
}

/* ---- connections that are not needed ------------------------------------*/

static void close_unused(struct contact *c, uint64_t now_ms)
{
    LIST_FOREACH (it, tmp, &c->conns) {
        struct gossip_conn *gc = LIST_ENTRY(it, struct gossip_conn, node);
        uint64_t max_ms = gc->is_finished ? DONE_MS : UNUSED_MS;

        if (now_ms >= gc->received_ms + max_ms)
            gossip_conn_close(gc, "not needed");
    }
}

static void on_sweep(struct timer *timer, void *arg)
{
    struct gossip *g = arg;
    uint64_t now_ms = gossip_now(g);
    bool has_unused = false;
    struct contact *c;
    size_t it = 0;

    while ((c = map_next(&g->contacts, &it, NULL)) != NULL) {
        if (c->holds > 0 || list_is_empty(&c->conns))
            continue;
        has_unused = true;
        close_unused(c, now_ms);
    }
    if (has_unused)
        timer_start(timer, SWEEP_MS);
}

void gossip_sweep_soon(struct gossip *g)
{
    if (!timer_is_active(g->sweep))
        timer_start(g->sweep, SWEEP_MS);
}

/* ---- starting and stopping ----------------------------------------------*/

static void on_free_left(struct defer *d)
{
    free_left_topics(LIST_ENTRY(d, struct gossip, free_left));
}

enum err gossip_new(const struct gossip_config *cfg, struct gossip **out)
{
    struct gossip *g = calloc(1, sizeof *g);
    enum err e;

    if (g == NULL)
        return ERR_NOMEM;
    g->cfg = *cfg;
    g->self.id = cfg->self;
    map_init(&g->topics, GOSSIP_TOPIC_LEN, cfg->max_topics);
    map_init(&g->contacts, NODE_ID_LEN, SIZE_MAX);
    list_init(&g->left);
    g->free_left.fn = on_free_left;
    e = topic_acts_init(&g->acts);
    if (e == ERR_OK)
        e = timer_new(cfg->loop, on_sweep, g, &g->sweep);
    if (e != ERR_OK) {
        gossip_free(g);
        return e;
    }
    *out = g;
    return ERR_OK;
}

void gossip_protocols(struct gossip *g,
                      struct quic_protocol out[static GOSSIP_PROTOCOLS])
{
    out[0] = (struct quic_protocol){.alpn = GOSSIP_ALPN_ZERO,
                                    .accept = gossip_accept_zero,
                                    .arg = g,
                                    .is_background = true};
    out[1] = (struct quic_protocol){.alpn = GOSSIP_ALPN_ONE,
                                    .accept = gossip_accept_one,
                                    .arg = g,
                                    .is_background = true};
}

static void detach_endpoint(struct gossip *g)
{
    struct topic_event offline = {.kind = TOPIC_OFFLINE};
    struct contact *c;
    size_t it = 0;

    g->quic = NULL;
    step_all(g, &offline);
    while ((c = map_next(&g->contacts, &it, NULL)) != NULL)
        contact_detach(c);
}

void gossip_attach(struct gossip *g, struct quic *q)
{
    struct topic_event online = {.kind = TOPIC_ONLINE};

    if (g->quic != NULL)
        detach_endpoint(g);
    g->quic = q;
    if (q == NULL)
        return;
    g->own_ms = gossip_now(g);
    note_own_addrs(g);
    step_all(g, &online);
}

void gossip_free(struct gossip *g)
{
    struct contact *c;
    size_t it = 0;

    if (g == NULL)
        return;
    free_left_topics(g);
    loop_defer_cancel(&g->free_left);
    assert(g->topics.len == 0 && g->conns == 0);
    while ((c = map_next(&g->contacts, &it, NULL)) != NULL)
        contact_free(c);
    map_clear(&g->contacts);
    map_clear(&g->topics);
    timer_free(g->sweep);
    topic_acts_clear(&g->acts);
    free(g);
}
