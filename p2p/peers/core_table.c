/* The table of peers. A row from the store, a sighting, an operator or a
 * connection makes a peer known.
 *
 * A peer is forgotten when it is removed, when it was not seen for a long time,
 * or when the table is full and it is the least useful one. A row is saved at
 * once if the change could not be found out again, and otherwise within a
 * minute. */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "peers/core_int.h"

#define REPUTATION_HALF_MS 3600000

/* If more than MANY_PEERS are known, the first dials are spread over SPREAD_MS.
 */
#define SPREAD_MS 300
#define MANY_PEERS 16

/* ---- saving -------------------------------------------------------------*/

void core_save(struct core *c, struct core_peer *cp)
{
    list_remove(&cp->unsaved);
    if (core_act(c, CORE_DO_SAVE, &cp->p.id) == NULL)
        core_save_later(c, cp);
}

void core_save_later(struct core *c, struct core_peer *cp)
{
    if (!list_is_linked(&cp->unsaved))
        list_push_back(&c->unsaved, &cp->unsaved);
}

void core_save_unsaved(struct core *c)
{
    struct list all;

    list_init(&all);
    list_splice_back(&all, &c->unsaved);
    LIST_FOREACH (it, tmp, &all) {
        core_save(c, LIST_ENTRY(it, struct core_peer, unsaved));
    }
    c->save_ms = c->now + CORE_SAVE_MS;
}

/* ---- the table ----------------------------------------------------------*/

struct core_peer *core_find(const struct core *c, const struct node_id *id)
{
    return map_get(&c->by_id, id);
}

static void free_peer(struct core *c, struct core_peer *cp)
{
    struct core_peer *last = c->table[--c->table_len];

    c->table[cp->index] = last;
    last->index = cp->index;
    (void)map_remove(&c->by_id, &cp->p.id);
    list_remove(&cp->dial);
    list_remove(&cp->unsaved);
    LIST_FOREACH (it, tmp, &cp->conns) {
        struct core_conn *conn = LIST_ENTRY(it, struct core_conn, of_peer);

        assert(conn->is_closing);
        list_remove(it);
        conn->peer = NULL;
    }
    core_set_lost(c, cp, false);
    c->count[cp->p.state]--;
    c->banned -= cp->p.is_banned;
    free(cp);
}

/* Its connections must be closing, and no dial in progress. */
static void forget_peer(struct core *c, struct core_peer *cp)
{
    assert(!cp->is_dialling);
    holders_forget_peer(c->holders, &cp->p.id);
    core_notify(c, cp, CORE_NEWS_FORGOTTEN);
    core_act(c, CORE_DO_FORGET, &cp->p.id);
    free_peer(c, cp);
    c->is_mesh_stale = true;
}

static bool may_go(const struct core_peer *cp)
{
    return list_is_empty(&cp->conns) && !cp->is_dialling && !cp->p.is_pinned &&
           !cp->p.is_banned;
}

/* Peers that were never connected come first, then those not seen for
 * longest. So invented ids replace each other. */
static bool is_less_useful(const struct core_peer *a, const struct core_peer *b)
{
    bool a_new = a->p.last_connected_ms == 0;
    bool b_new = b->p.last_connected_ms == 0;

    if (a_new != b_new)
        return a_new;
    return a->p.last_seen_ms < b->p.last_seen_ms;
}

static bool make_room(struct core *c)
{
    struct core_peer *least = NULL;

    if (c->table_len - c->count[PEER_CONNECTED] - c->banned < PEERS_MAX_KNOWN)
        return true;
    c->stats.limits_hit++;
    for (size_t i = 0; i < c->table_len; i++) {
        struct core_peer *cp = c->table[i];

        if (may_go(cp) && (least == NULL || is_less_useful(cp, least)))
            least = cp;
    }
    if (least == NULL)
        return false;
    forget_peer(c, least);
    return true;
}

struct core_peer *core_add(struct core *c, const struct node_id *id,
                           enum peer_source source)
{
    struct core_peer *cp;

    assert(core_find(c, id) == NULL && !node_id_equal(id, &c->self));
    if (!make_room(c))
        return NULL;
    if (ARRAY_GROW(c->table, c->table_len, c->table_cap) != ERR_OK)
        return NULL;
    cp = calloc(1, sizeof *cp);
    if (cp == NULL || map_set(&c->by_id, id, cp) != ERR_OK) {
        free(cp);
        return NULL;
    }
    list_init(&cp->conns);
    cp->p.id = *id;
    cp->p.since_ms = c->wall;
    cp->p.first_seen_ms = c->wall;
    cp->p.last_seen_ms = c->wall;
    cp->p.discovered_by = source;
    cp->p.is_inbound_only = true;
    backoff_init(&cp->p.backoff, c->cfg.retry_first_ms, c->cfg.retry_max_ms);
    cp->reputation_ms = c->now;
    cp->tokens = NODE_FRAMES_BURST * UINT64_C(1000);
    cp->tokens_ms = c->now;
    cp->is_reachable = map_get(&c->reachable, id) != NULL;
    cp->index = c->table_len;
    c->table[c->table_len++] = cp;
    c->count[PEER_DISCONNECTED]++;
    c->is_mesh_stale = true;
    if (!core_is_leaf(c, id))
        core_delay_mesh(c);
    return cp;
}

void core_drop_table(struct core *c)
{
    while (c->table_len > 0)
        free_peer(c, c->table[c->table_len - 1]);
    free(c->table);
    c->table = NULL;
    assert(c->lost == 0 && c->banned == 0 && c->by_id.len == 0);
}

static void halve_reputation(struct core *c, struct core_peer *cp)
{
    bool was_trusted = peer_is_trusted(&cp->p);

    if (cp->p.reputation == 0 ||
        c->now - cp->reputation_ms < REPUTATION_HALF_MS)
        return;
    cp->reputation_ms += REPUTATION_HALF_MS;
    cp->p.reputation /= 2;
    if (!was_trusted && peer_is_trusted(&cp->p))
        c->is_mesh_stale = true;
    core_save_later(c, cp);
}

void core_sweep(struct core *c)
{
    for (size_t i = c->table_len; i-- > 0;) {
        struct core_peer *cp = c->table[i];
        uint64_t seen_ms = cp->p.last_seen_ms;

        halve_reputation(c, cp);
        core_resolve_bare_id(c, cp);
        if (may_go(cp) && c->wall > seen_ms &&
            c->wall - seen_ms > c->cfg.forget_ms)
            forget_peer(c, cp);
    }
    c->sweep_ms = c->now + CORE_SWEEP_MS;
}

/* ---- rows ---------------------------------------------------------------*/

void core_set_name(char out[static NODE_NAME_MAX + 1], const char *text,
                   size_t len)
{
    utf8_copy_text(out, NODE_NAME_MAX + 1, text, len);
}

static void take_row(struct core_peer *cp, const struct peer *row)
{
    struct peer *p = &cp->p;

    p->kind = row->kind;
    core_set_name(p->name, row->name, strlen(row->name));
    core_set_name(p->agent, row->agent, strlen(row->agent));
    memcpy(p->relay, row->relay, sizeof p->relay);
    p->relay[sizeof p->relay - 1] = '\0';
    assert(row->addrs_len <= PEER_MAX_ADDRS);
    memcpy(p->addrs, row->addrs, sizeof p->addrs);
    p->addrs_len = row->addrs_len;
    p->first_seen_ms = row->first_seen_ms;
    p->last_seen_ms = row->last_seen_ms;
    p->last_connected_ms = row->last_connected_ms;
    p->is_pinned = row->is_pinned;
    p->is_banned = row->is_banned;
    p->reputation = row->reputation;
    memcpy(p->deeds, row->deeds, sizeof p->deeds);
    p->reconnects = row->reconnects;
    p->last_err = row->last_err;
    memcpy(p->last_error, row->last_error, sizeof p->last_error);
    p->last_error[sizeof p->last_error - 1] = '\0';
}

void core_on_row(struct core *c, const struct peer *row)
{
    struct core_peer *cp;

    if (node_id_equal(&row->id, &c->self) || core_find(c, &row->id) != NULL)
        return;
    /* The node stopped before it could delete the row of a removed member. */
    if (!row->is_banned && !row->is_pinned && core_is_foreign(c, &row->id) &&
        members_was_removed(c->cfg.members, &row->id)) {
        core_act(c, CORE_DO_FORGET, &row->id);
        return;
    }
    cp = core_add(c, &row->id, row->discovered_by);
    if (cp == NULL)
        return;
    take_row(cp, row);
    c->banned += cp->p.is_banned;
    if (cp->p.kind == PEER_IROH)
        cp->is_try_node = true;
    core_plan_dial(c, cp);
}

/* ---- sightings ----------------------------------------------------------*/

static bool add_addrs(struct core *c, struct core_peer *cp,
                      const struct node_addr *node, enum peer_source source)
{
    bool is_any = false;

    for (size_t i = 0; i < node->len; i++)
        is_any |= peer_add_addr(&cp->p, &node->addrs[i], source, c->wall);
    if (node->relay[0] != '\0' && strcmp(cp->p.relay, node->relay) != 0) {
        memcpy(cp->p.relay, node->relay, sizeof cp->p.relay);
        is_any = true;
    }
    return is_any;
}

static void take_names(struct core_peer *cp, const struct core_event *e)
{
    /* The names that it gave on a connection are more reliable. */
    if (cp->p.conn != 0)
        return;
    if (e->name != NULL && e->name[0] != '\0')
        core_set_name(cp->p.name, e->name, strlen(e->name));
    if (e->agent != NULL && e->agent[0] != '\0')
        core_set_name(cp->p.agent, e->agent, strlen(e->agent));
}

/* The peer was just seen, so it need not wait. */
static void dial_sooner(struct core *c, struct core_peer *cp, bool is_new_addr)
{
    uint64_t wait = 0;

    if (cp->is_dialling) {
        cp->is_redial |= is_new_addr;
        return;
    }
    if (cp->p.state != PEER_FAILED && !is_new_addr)
        return;
    backoff_reset(&cp->p.backoff);
    if (c->table_len > MANY_PEERS)
        wait = core_random(c, SPREAD_MS);
    core_dial_at(c, cp, c->now + wait);
}

static struct core_peer *on_sighting(struct core *c, const struct core_event *e)
{
    struct core_peer *cp = core_find(c, &e->node->id);
    bool is_new = cp == NULL, is_new_addr;

    if (node_id_equal(&e->node->id, &c->self))
        return NULL;
    if (is_new)
        cp = core_add(c, &e->node->id, e->source);
    if (cp == NULL)
        return NULL;
    is_new_addr = add_addrs(c, cp, e->node, e->source);
    take_names(cp, e);
    core_restore_name(c, cp);
    cp->p.last_seen_ms = c->wall;
    if (is_new) {
        c->stats.discovered[e->source]++;
        core_notify(c, cp, CORE_NEWS_DISCOVERED);
    } else if (is_new_addr) {
        core_notify(c, cp, CORE_NEWS_ADDRESSES);
    }
    core_update_member(c, cp);
    if (is_new || is_new_addr)
        core_save(c, cp);
    else
        core_save_later(c, cp);
    core_plan_dial(c, cp);
    dial_sooner(c, cp, is_new_addr);
    return cp;
}

void core_on_seen(struct core *c, const struct core_event *e)
{
    if (!core_is_foreign(c, &e->node->id) || core_find(c, &e->node->id) != NULL)
        (void)on_sighting(c, e);
}

void core_on_want(struct core *c, const struct core_event *e)
{
    struct core_peer *cp = on_sighting(c, e);

    if (cp == NULL || cp->p.is_banned)
        return;
    if (!cp->p.is_pinned) {
        cp->p.is_pinned = true;
        core_save(c, cp);
    }
    cp->is_asked = cp->p.state != PEER_CONNECTED;
    core_plan_dial(c, cp);
    core_dial_at(c, cp, c->now);
    if ((cp->p.is_inbound_only || cp->p.addrs_len == 0) && cp->is_asked &&
        !cp->is_dialling)
        core_act(c, CORE_DO_RESOLVE, &cp->p.id);
    if (cp->is_asked)
        core_dial_requested(c, cp);
}

/* ---- operators and reputation -------------------------------------------*/

void core_on_remove(struct core *c, const struct node_id *id,
                    enum node_close code)
{
    struct core_peer *cp = core_find(c, id);

    if (cp == NULL)
        return;
    core_cancel_dial(c, cp);
    core_close_all(c, cp, code);
    core_update_state(c, cp);
    forget_peer(c, cp);
}

static void ban_peer(struct core *c, struct core_peer *cp)
{
    cp->p.is_banned = true;
    cp->p.is_pinned = false;
    cp->is_asked = false;
    cp->is_failed = false;
    c->banned++;
    core_cancel_dial(c, cp);
    core_close_all(c, cp, NODE_CLOSE_BANNED);
    core_set_lost(c, cp, false);
    records_forget(c->records, &cp->p.id);
    c->is_reachable_stale = true;
    holders_forget_peer(c->holders, &cp->p.id);
}

void core_on_ban(struct core *c, const struct node_id *id, bool is_banned)
{
    struct core_peer *cp = core_find(c, id);

    if (node_id_equal(id, &c->self))
        return;
    if (is_banned && c->banned >= PEERS_MAX_BANNED) {
        c->stats.limits_hit++;
        return;
    }
    if (cp == NULL && is_banned)
        cp = core_add(c, id, PEER_SOURCE_MANUAL);
    if (cp == NULL || cp->p.is_banned == is_banned)
        return;
    if (is_banned) {
        ban_peer(c, cp);
    } else {
        cp->p.is_banned = false;
        c->banned--;
    }
    c->is_mesh_stale = true;
    core_notify(c, cp, CORE_NEWS_BANNED);
    core_save(c, cp);
    core_update_state(c, cp);
    /* It was known only because of the ban. */
    if (!is_banned && cp->p.addrs_len == 0 && cp->p.last_connected_ms == 0)
        forget_peer(c, cp);
}

void core_on_deed(struct core *c, const struct node_id *id, enum peer_deed d)
{
    struct core_peer *cp = core_find(c, id);
    bool was_trusted;
    int old, now;

    if (cp == NULL)
        return;
    was_trusted = peer_is_trusted(&cp->p);
    old = cp->p.reputation;
    now = old + peer_deed_points(d);
    if (now < PEER_REPUTATION_MIN)
        now = PEER_REPUTATION_MIN;
    if (now > PEER_REPUTATION_MAX)
        now = PEER_REPUTATION_MAX;
    cp->p.reputation = now;
    cp->p.deeds[d]++;
    if (old == 0)
        cp->reputation_ms = c->now;
    if (was_trusted != peer_is_trusted(&cp->p))
        c->is_mesh_stale = true;
    core_save_later(c, cp);
    core_plan_dial(c, cp);
}
