/* One step: the event changes what it is about, and then everything that is due
 * is done, in this order:
 *
 *   reach     the nodes that are online, if links have changed
 *   choose    the peers to be connected to, if the known peers have changed
 *   dial      the peers whose time has come
 *   publish   our records, if they changed or are old
 *   offer     new records to the neighbours
 *
 * Once a second the tick checks what depends on time alone. All peers are
 * visited only to choose the mesh, and once a minute.
 *
 * What can go wrong: without memory for an action, is_short is set, and the
 * state of the core stays consistent. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/minmax.h"
#include "peers/core_int.h"

#define TICK_MS 1000

/* A change of the stored bytes by less is published with the next record,
 * because values of the cluster's documents change all the time. */
#define NEWS_BYTES (1u << 20)

/* More than all frames that one step can write. */
#define BYTES_MAX (64u << 20)

/* ---- actions ------------------------------------------------------------*/

void core_actions_init(struct core_actions *a)
{
    *a = (struct core_actions){0};
    buf_init(&a->bytes, BYTES_MAX);
}

void core_actions_clear(struct core_actions *a)
{
    free(a->at);
    buf_clear(&a->bytes);
    core_actions_init(a);
}

struct core_action *core_act(struct core *c, enum core_action_kind kind,
                             const struct node_id *id)
{
    struct core_actions *a = c->out;

    if (ARRAY_GROW(a->at, a->len, a->cap) != ERR_OK) {
        a->is_short = true;
        return NULL;
    }
    a->at[a->len] = (struct core_action){.kind = kind};
    if (id != NULL)
        a->at[a->len].id = *id;
    return &a->at[a->len++];
}

void core_notify(struct core *c, const struct core_peer *cp,
                 enum core_news news)
{
    struct core_action *a = core_act(c, CORE_DO_TELL, &cp->p.id);

    if (a != NULL)
        a->news = news;
}

size_t core_begin(const struct core *c)
{
    return c->out->bytes.len;
}

void core_send(struct core *c, const struct core_conn *conn, size_t begin,
               enum err e)
{
    struct core_action *a;

    assert(!conn->is_closing && conn->is_node);
    if (e != ERR_OK) {
        /* The last of several frames may be incomplete. */
        c->out->bytes.len = begin;
        c->out->is_short = true;
        return;
    }
    a = core_act(c, CORE_DO_SEND, &conn->peer->p.id);
    if (a == NULL)
        return;
    a->conn = conn->number;
    a->begin = begin;
    a->end = c->out->bytes.len;
}

uint64_t core_random(struct core *c, uint64_t below)
{
    uint64_t x = c->random;

    /* xorshift: good enough for jitter, and reproducible by its seed. */
    x ^= x << 13;
    x ^= x >> 7;
    x ^= x << 17;
    c->random = x;
    return below == 0 ? x : x % below;
}

/* ---- reading ------------------------------------------------------------*/

const struct peer *core_peer(const struct core *c, const struct node_id *id)
{
    const struct core_peer *cp = core_find(c, id);

    return cp == NULL ? NULL : &cp->p;
}

const struct peer *core_next_peer(const struct core *c, size_t *it)
{
    return *it < c->table_len ? &c->table[(*it)++]->p : NULL;
}

const struct records *core_records(const struct core *c)
{
    return c->records;
}

const struct holders *core_holders(const struct core *c)
{
    return c->holders;
}

bool core_is_banned(const struct core *c, const struct node_id *id)
{
    const struct core_peer *cp = c->banned == 0 ? NULL : core_find(c, id);

    return cp != NULL && cp->p.is_banned;
}

void core_count_sent(struct core *c, const uint8_t *bytes, size_t len)
{
    struct node_frame f;
    size_t at = 0, used;

    while (at < len &&
           node_frame_read(bytes + at, len - at, &f, &used) == ERR_OK) {
        assert(f.type < NODE_MSG_TYPE_END);
        c->stats.frames_tx[f.type]++;
        at += used;
    }
    c->stats.bytes_tx += len;
}

void core_count_received(struct core *c, const struct node_frame *f)
{
    if (f->type < NODE_MSG_TYPE_END)
        c->stats.frames_rx[f->type]++;
}

void core_get_stats(const struct core *c, struct core_stats *out)
{
    *out = c->stats;
    for (size_t i = 0; i < PEER_STATES; i++)
        out->peers[i] = c->count[i];
    out->banned = c->banned;
    out->records = records_len(c->records);
    out->records_bytes = records_bytes(c->records);
    out->holders = holders_len(c->holders);
}

size_t core_table_bytes(const struct core *c)
{
    const struct core_conn *conn;
    size_t bytes = sizeof *c + 2 * sizeof *c->links_body;
    size_t it = 0;

    bytes += c->table_cap * sizeof(struct core_peer *) +
             c->table_len * sizeof(struct core_peer) +
             c->asks.len * sizeof(struct core_ask) + c->body.cap +
             c->record.cap;
    while ((conn = map_next(&c->conns, &it, NULL)) != NULL)
        bytes += sizeof *conn + conn->offers_cap * sizeof *conn->offers;
    return bytes;
}

/* ---- starting and stopping ----------------------------------------------*/

static bool is_valid_config(const struct core_config *cfg)
{
    return cfg->key != NULL && cfg->name != NULL && cfg->agent != NULL &&
           cfg->max_links >= MESH_MIN && cfg->retry_first_ms > 0 &&
           cfg->retry_first_ms <= cfg->retry_max_ms && cfg->dial_ms > 0 &&
           cfg->dead_ms > 0 && cfg->links_ms > 0;
}

static void init_lists(struct core *c)
{
    list_init(&c->greeting);
    list_init(&c->links);
    list_init(&c->waiting);
    list_init(&c->dialling);
    list_init(&c->unsaved);
    list_init(&c->asked);
    list_init(&c->to_ask);
    list_init(&c->requests);
    list_init(&c->lookups);
    list_init(&c->forwards);
    map_init(&c->by_id, sizeof(struct node_id), SIZE_MAX);
    map_init(&c->reachable, sizeof(struct node_id), SIZE_MAX);
    map_init(&c->conns, sizeof(uint64_t), SIZE_MAX);
    map_init(&c->asks, sizeof(struct record_key), CORE_ASKS_MAX);
    buf_init(&c->body, RECORD_BODY_MAX);
    buf_init(&c->record, RECORD_MAX);
    buf_init(&c->flows.body, RECORD_BODY_MAX);
}

enum err core_new(const struct core_config *cfg, struct core **out)
{
    struct core *c;
    enum err e = ERR_NOMEM;

    if (!is_valid_config(cfg))
        return ERR_INVALID;
    c = calloc(1, sizeof *c);
    if (c == NULL)
        return ERR_NOMEM;
    init_lists(c);
    c->cfg = *cfg;
    c->self = cfg->key->id;
    /* 0 would always give 0. */
    c->random = cfg->session ^ UINT64_C(0x9e3779b97f4a7c15);
    if (c->random == 0)
        c->random = 1;
    c->own[RECORD_ADDRESSES].due_ms = UINT64_MAX;
    c->own[RECORD_LINKS].due_ms = UINT64_MAX;
    c->own[RECORD_LEAVES].due_ms = UINT64_MAX;
    core_set_name(c->name, cfg->name, strlen(cfg->name));
    core_set_name(c->agent, cfg->agent, strlen(cfg->agent));
    if (cfg->site != NULL)
        core_set_name(c->site, cfg->site, strlen(cfg->site));
    c->links_body = calloc(1, sizeof *c->links_body);
    c->relays_body = calloc(1, sizeof *c->relays_body);
    if (c->links_body != NULL && c->relays_body != NULL)
        e = records_new(&c->records);
    if (e == ERR_OK)
        e = holders_new(&c->holders);
    if (e != ERR_OK) {
        core_free(c);
        return e;
    }
    *out = c;
    return ERR_OK;
}

void core_configure(struct core *c, const struct core_config *cfg)
{
    c->cfg.max_links = cfg->max_links;
    c->cfg.dead_ms = cfg->dead_ms;
    c->cfg.retry_first_ms = cfg->retry_first_ms;
    c->cfg.retry_max_ms = cfg->retry_max_ms;
    c->cfg.dial_ms = cfg->dial_ms;
    c->cfg.forget_ms = cfg->forget_ms;
    c->cfg.links_ms = cfg->links_ms;
    c->cfg.is_reconnect_on = cfg->is_reconnect_on;
}

void core_set_dial_ms(struct core *c, uint64_t ms)
{
    c->cfg.dial_ms = ms;
}

void core_free(struct core *c)
{
    if (c == NULL)
        return;
    core_drop_asks(c);
    core_drop_requests(c);
    core_drop_lookups(c);
    core_drop_conns(c);
    core_drop_table(c);
    map_clear(&c->asks);
    map_clear(&c->conns);
    map_clear(&c->by_id);
    map_clear(&c->reachable);
    buf_clear(&c->body);
    buf_clear(&c->record);
    buf_clear(&c->services);
    buf_clear(&c->flows.body);
    free(c->flows.counts);
    free(c->links_body);
    free(c->relays_body);
    records_free(c->records);
    holders_free(c->holders);
    free(c);
}

/* ---- events -------------------------------------------------------------*/

static void take_addrs(struct core *c, const struct core_event *e)
{
    size_t len = e->addrs_len < CORE_OWN_ADDRS ? e->addrs_len : CORE_OWN_ADDRS;
    bool is_same = len == c->own_addrs_len;

    for (size_t i = 0; i < len; i++) {
        is_same = is_same && addr_equal(&c->own_addrs[i], &e->addrs[i]);
        c->own_addrs[i] = e->addrs[i];
    }
    c->own_addrs_len = len;
    if (!is_same && c->is_online)
        core_addresses_changed(c);
}

static void on_online(struct core *c, const struct core_event *e)
{
    assert(!c->is_online);
    c->is_online = true;
    c->dial_ms = c->now;
    take_addrs(c, e);
    core_addresses_changed(c);
    core_links_changed(c);
    for (size_t i = 0; i < c->table_len; i++)
        core_plan_dial(c, c->table[i]);
}

static void on_offline(struct core *c)
{
    c->is_online = false;
    core_drop_asks(c);
    core_drop_requests(c);
    core_drop_lookups(c);
    for (size_t i = 0; i < c->table_len; i++)
        core_cancel_dial(c, c->table[i]);
    core_drop_conns(c);
    for (size_t i = 0; i < c->table_len; i++) {
        c->table[i]->is_failed = false;
        c->table[i]->is_handover = false;
        core_update_state(c, c->table[i]);
    }
    core_save_unsaved(c);
}

static void on_own(struct core *c, const struct core_event *e)
{
    uint64_t told = c->told_bytes;

    if ((e->bytes > told ? e->bytes - told : told - e->bytes) >= NEWS_BYTES ||
        (e->room == 0) != (c->room == 0))
        core_links_changed(c);
    core_links_measured(c);
    c->blobs = e->blobs;
    c->bytes = e->bytes;
    c->allocated = e->allocated;
    c->room = e->room;
    c->used = e->used;
    c->cache = e->cache;
    if (e->addrs != NULL)
        take_addrs(c, e);
}

static void on_bad_frame(struct core *c, uint64_t number)
{
    struct core_conn *conn = core_conn(c, number);

    if (conn != NULL)
        core_malformed(c, conn, 0);
}

static void handle_event(struct core *c, const struct core_event *e)
{
    switch (e->kind) {
    case CORE_TICK:
        /* On a leaf, an early tick costs less than another wake-up. */
        if (core_is_leaf(c, &c->self))
            c->tick_ms = c->now;
        break;
    case CORE_ROW:
        core_on_row(c, e->peer);
        break;
    case CORE_ONLINE:
        on_online(c, e);
        break;
    case CORE_OFFLINE:
        on_offline(c);
        break;
    case CORE_OWN:
        on_own(c, e);
        break;
    case CORE_SEEN:
        core_on_seen(c, e);
        break;
    case CORE_WANT:
        core_on_want(c, e);
        break;
    case CORE_REMOVE:
        core_on_remove(c, &e->id, NODE_CLOSE_REMOVED);
        break;
    case CORE_BAN:
    case CORE_UNBAN:
        core_on_ban(c, &e->id, e->kind == CORE_BAN);
        break;
    case CORE_DIAL_FAILED:
        core_on_dial_failed(c, e);
        break;
    case CORE_UP:
        core_on_up(c, e);
        break;
    case CORE_DOWN:
        core_on_down(c, e);
        break;
    case CORE_FRAME:
        core_on_frame(c, e);
        break;
    case CORE_BAD_FRAME:
        on_bad_frame(c, e->conn);
        break;
    case CORE_SAMPLE:
        core_on_sample(c, e);
        break;
    case CORE_DEED:
        core_on_deed(c, &e->id, e->deed);
        break;
    case CORE_ASK_HAVE:
        core_on_ask_have(c, e);
        break;
    case CORE_ANNOUNCE:
        core_on_announce(c, e);
        break;
    case CORE_FIND:
        core_on_find(c, e);
        break;
    case CORE_END_LOOKUP:
        core_end_lookup(c, e->request);
        break;
    case CORE_MATCHED:
        core_on_matched(c, e);
        break;
    case CORE_REACH:
    case CORE_REACH_FAILED:
        core_on_reach(c, e);
        break;
    case CORE_CLUSTER:
        core_on_cluster(c, e->cluster);
        break;
    }
}

/* ---- invariants ---------------------------------------------------------*/

static size_t list_len(const struct list *l)
{
    size_t n = 0;

    for (const struct list *it = l->next; it != l; it = it->next)
        n++;
    return n;
}

static void check_control(const struct core *c, const struct core_peer *cp)
{
    const struct core_conn *conn;

    if (cp->p.conn == 0)
        return;
    conn = core_conn(c, cp->p.conn);
    assert(conn != NULL && conn->peer == cp);
    assert(conn->is_node && conn->has_hello && !conn->is_closing);
    assert(cp->p.state == PEER_CONNECTED && cp->p.kind == PEER_FIRN);
}

static void check_conns(const struct core *c, const struct core_peer *cp)
{
    size_t greeted = 0;

    for (const struct list *it = cp->conns.next; it != &cp->conns;
         it = it->next) {
        const struct core_conn *conn =
            LIST_ENTRY(it, struct core_conn, of_peer);

        assert(conn->peer == cp && core_conn(c, conn->number) == conn);
        assert(!conn->is_closing || !list_is_linked(&conn->node));
        if (conn->has_hello && !conn->is_closing)
            greeted++;
    }
    assert(greeted == (cp->p.conn != 0 ? 1u : 0u));
}

static void check_peer(const struct core *c, const struct core_peer *cp)
{
    check_control(c, cp);
    check_conns(c, cp);
    assert(!cp->p.is_lost || cp->p.state != PEER_CONNECTED);
    assert(!cp->p.is_banned ||
           (cp->p.state != PEER_CONNECTED && !cp->is_dialling));
    assert(!cp->is_dialling || cp->p.state == PEER_CONNECTING ||
           cp->p.state == PEER_CONNECTED);
    assert(!cp->is_dialling || c->is_online);
    assert(cp->p.reputation >= PEER_REPUTATION_MIN &&
           cp->p.reputation <= PEER_REPUTATION_MAX);
}

static void check_counts(const struct core *c)
{
    size_t count[PEER_STATES] = {0}, banned = 0, lost = 0, dialling = 0;

    for (size_t i = 0; i < c->table_len; i++) {
        const struct core_peer *cp = c->table[i];

        assert(cp->index == i && core_find(c, &cp->p.id) == cp);
        assert(!node_id_equal(&cp->p.id, &c->self));
        check_peer(c, cp);
        count[cp->p.state]++;
        banned += cp->p.is_banned;
        lost += cp->p.is_lost;
        dialling += cp->is_dialling;
    }
    for (size_t i = 0; i < PEER_STATES; i++)
        assert(count[i] == c->count[i]);
    assert(banned == c->banned && lost == c->lost);
    assert(dialling == c->dialling_len);
}

void core_check(const struct core *c)
{
    assert(c->by_id.len == c->table_len);
    check_counts(c);
    assert(list_len(&c->links) == c->links_len);
    assert(list_len(&c->dialling) == c->dialling_len);
    assert(c->dialling_len <= PEERS_MAX_DIALS);
    assert(list_len(&c->asked) + list_len(&c->to_ask) == c->asks.len);
    assert(list_len(&c->requests) == c->requests_len);
    assert(list_len(&c->forwards) == c->forwards_len);
}

/* ---- steps --------------------------------------------------------------*/

static void tick(struct core *c)
{
    c->tick_ms = c->now + TICK_MS;
    core_expire_dials(c);
    core_check_links(c);
    core_expire_asks(c);
    core_expire_requests(c);
    c->is_reachable_stale |= records_expire(c->records, c->now) > 0;
    core_count_nodes(c);
    c->flows.is_stale = true;
    c->is_lost_stale = true;
    if (c->now >= c->save_ms)
        core_save_unsaved(c);
    if (c->now >= c->sweep_ms)
        core_sweep(c);
}

static void do_due(struct core *c)
{
    if (c->now >= c->tick_ms)
        tick(c);
    core_update_view(c);
    core_update_reachable(c);
    core_choose_mesh(c);
    core_dial_due(c);
    core_poll_lookups(c);
    core_publish_due(c);
    core_update_flows(c);
    core_offer_due(c);
    core_update_looking(c);
}

/* The check visits all peers, so it is rarer when there are more. */
static bool is_checked(struct core *c)
{
#ifdef __OPTIMIZE__
    return false;
#else
    return c->steps++ % (1 + c->table_len / 8) == 0;
#endif
}

void core_step(struct core *c, uint64_t now, uint64_t wall,
               const struct core_event *e, struct core_actions *out)
{
    assert(now >= c->now);
    if (c->now == 0) {
        c->started_ms = now;
        c->save_ms = now + CORE_SAVE_MS;
        c->sweep_ms = now + CORE_SWEEP_MS;
    }
    c->now = now;
    c->wall = wall;
    out->len = 0;
    out->bytes.len = 0;
    out->is_short = false;
    c->out = out;
    handle_event(c, e);
    do_due(c);
    c->out = NULL;
    assert(c->dialling_len <= PEERS_MAX_DIALS);
    if (is_checked(c))
        core_check(c);
}

uint64_t core_next_ms(const struct core *c)
{
    uint64_t next = c->tick_ms;

    if (!c->is_online)
        return next;
    next = min_u64(next, c->dial_ms);
    next = min_u64(next, c->own[RECORD_ADDRESSES].due_ms);
    next = min_u64(next, c->own[RECORD_LINKS].due_ms);
    next = min_u64(next, c->own[RECORD_LEAVES].due_ms);
    if (!list_is_empty(&c->lookups) || c->forwards_len > 0)
        next = min_u64(next, c->lookups_ms);
    if (c->has_offers)
        next = min_u64(next, c->offers_ms);
    if (c->is_reachable_stale)
        next = min_u64(next, c->reachable_ms);
    if (c->is_mesh_stale)
        next = min_u64(next, c->mesh_ms);
    return next;
}
