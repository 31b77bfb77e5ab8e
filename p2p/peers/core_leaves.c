/* The links of leaves (leaves.h), and the records that cross these links. */
#include <stdlib.h>
#include <string.h>

#include "base/byte_order.h"
#include "base/minmax.h"
#include "peers/core_int.h"
#include "quic/endpoint.h"

/* Of the leaves that do not respond, a node keeps dialling this many. */
#define RETRIED_LEAVES 6
#define LEAF_LISTS_MS 3000 /* for the full members to send their lists */

/* See core_leaf_turn_ms(). */
#define CROWD_MEMBERS 64
#define CYCLE_PER_MEMBER_MS UINT64_C(120)
#define CYCLE_MAX_MS 30000
#define TURN_MS 1000

_Static_assert(MEMBERS_MAX <= RECORD_BODY_MAX / LEAF_PREFIX_LEN,
               "a record can list every member");

bool core_is_leaf(const struct core *c, const struct node_id *id)
{
    return members_is_light(c->cfg.members, id);
}

bool core_serves_leaf(const struct core *c, const struct node_id *id)
{
    return core_is_leaf(c, id) && !core_is_leaf(c, &c->self);
}

static bool is_full_member(const struct core *c, const struct node_id *id)
{
    return !core_is_leaf(c, id) && !core_is_foreign(c, id);
}

static bool has_full_member_link(const struct core *c)
{
    for (size_t i = 0; i < c->table_len; i++)
        if (c->table[i]->is_listed && is_full_member(c, &c->table[i]->p.id))
            return true;
    return false;
}

size_t core_count_leaves(const struct core *c)
{
    size_t n = 0;

    LIST_FOREACH (it, tmp, &c->links)
        n += LIST_ENTRY(it, struct core_conn, node)->peer->is_own_leaf;
    return n;
}

/* ---- the choice of links ------------------------------------------------*/

/* Ephemeral members rank last, because they are expected to disappear. */
uint64_t upstream_score(const struct members *list,
                        const struct node_id *sender, const struct node_id *id)
{
    const struct cluster_member *m =
        list != NULL ? members_get(list, id) : NULL;
    const struct node_id pair[2] = {*sender, *id};
    uint64_t is_permanent = m == NULL || !m->is_ephemeral;
    struct hash h;

    hash_bytes(pair, sizeof pair, &h);
    return is_permanent << 56 | get_be(h.b, 8) >> 8;
}

static bool is_eligible(const struct core_peer *cp)
{
    return !cp->p.is_banned && peer_is_trusted(&cp->p);
}

/* Does a direct link exist, or has it yet to be tried? A relayed link depends on another link. */
static bool is_promising(const struct core_peer *cp)
{
    if (cp->p.conn != 0)
        return quic_detour_kind(&cp->p.remote) != QUIC_BY_NODES;
    return cp->p.failures == 0 && !cp->p.is_inbound_only &&
           cp->p.last_err != ERR_ACCESS;
}

/* Want the peers in the order of their weights, until LEAF_LINKS of them are promising. */
static void want_first(struct core *c, struct mesh_peer *room, size_t len,
                       size_t max_failed)
{
    size_t good = 0, failed = 0;

    mesh_sort(room, len);
    for (size_t i = 0; i < len && good < LEAF_LINKS; i++) {
        struct core_peer *cp = core_find(c, &room[i].id);

        good += is_promising(cp);
        cp->is_wanted |=
            is_promising(cp) || cp->p.conn != 0 || failed++ < max_failed;
    }
}

/* Returns false if this leaf has no direct link to a full member, and its first choices failed. */
static bool choose_upstreams(struct core *c, struct mesh_peer *room)
{
    size_t len = 0;

    for (size_t i = 0; i < c->table_len; i++) {
        const struct node_id *id = &c->table[i]->p.id;

        if (is_eligible(c->table[i]) && is_full_member(c, id))
            room[len++] = (struct mesh_peer){
                .id = *id,
                .weight = upstream_score(c->cfg.members, &c->self, id)};
    }
    want_first(c, room, len, SIZE_MAX);
    for (size_t i = 0; i < len; i++) {
        const struct core_peer *cp = core_find(c, &room[i].id);

        if (is_promising(cp) && (i < LEAF_LINKS || cp->p.conn != 0))
            return true;
    }
    return false;
}

/* Want the next leaves on the ring of ids. */
static void choose_successors(struct core *c, struct mesh_peer *room,
                              bool only_offline)
{
    size_t len = 0;

    for (size_t i = 0; i < c->table_len; i++) {
        const struct core_peer *cp = c->table[i];

        if (is_eligible(cp) && core_is_leaf(c, &cp->p.id) &&
            !(only_offline && cp->is_reachable))
            room[len++] = (struct mesh_peer){.id = cp->p.id,
                                             .weight = get_be(c->self.b, 8) -
                                                       get_be(cp->p.id.b, 8)};
    }
    want_first(c, room, len, RETRIED_LEAVES);
}

static bool was_dialled_by_leaf(const struct core *c)
{
    for (size_t i = 0; i < c->table_len; i++)
        if (c->table[i]->is_own_leaf && !c->table[i]->p.was_dialled)
            return true;
    return false;
}

bool core_links_on_demand(const struct core *c, const struct node_id *id)
{
    return (core_is_leaf(c, id) || core_is_leaf(c, &c->self)) &&
           core_may_be_member(c, id);
}

void core_set_all_links(struct core *c, bool is_on)
{
    c->needs_all_links = is_on;
    c->is_mesh_stale = true;
}

static bool is_link_requested(const struct core *c, const struct core_peer *cp)
{
    return c->needs_all_links && core_links_on_demand(c, &cp->p.id) &&
           members_len(c->cfg.members) <= c->cfg.max_links + 1 &&
           is_eligible(cp) && cp->is_reachable;
}

bool core_awaits_all_links(const struct core *c)
{
    for (size_t i = 0; c->cfg.is_reconnect_on && i < c->table_len; i++) {
        const struct core_peer *cp = c->table[i];

        if (is_link_requested(c, cp) &&
            (cp->p.conn != 0 ? !cp->p.is_member : is_promising(cp)))
            return true;
    }
    return false;
}

/* A full member that no leaf has dialled may have a new address, or may be behind a NAT. */
void core_choose_leaf_links(struct core *c, struct mesh_peer *room)
{
    bool is_leaf = core_is_leaf(c, &c->self);

    if (is_leaf ? !choose_upstreams(c, room) : !was_dialled_by_leaf(c))
        choose_successors(c, room, !is_leaf);
    for (size_t i = 0; i < c->table_len; i++)
        c->table[i]->is_wanted |= is_link_requested(c, c->table[i]);
}

/* A full member that returns would get several handshakes from every leaf at once, and would drop
 * most of them. The leaves therefore take turns, in a cycle of the wall clock. A leaf also dials
 * once a neighbour reaches the member, so the turns follow the ring of ids. */
uint64_t core_leaf_turn_ms(const struct core *c, const struct core_peer *cp,
                           uint64_t at_ms)
{
    uint64_t cycle_ms, own_ms, past_ms;

    if (cp->p.failures < CORE_GONE_FAILURES || cp->is_asked ||
        !core_is_leaf(c, &c->self) ||
        members_len(c->cfg.members) <= CROWD_MEMBERS ||
        !is_full_member(c, &cp->p.id) || has_full_member_link(c))
        return at_ms;
    cycle_ms = min_u64(CYCLE_PER_MEMBER_MS * members_len(c->cfg.members),
                       CYCLE_MAX_MS);
    own_ms = cycle_ms * get_be(c->self.b, 2) >> 16;
    past_ms = (c->wall + at_ms - c->now + cycle_ms - own_ms) % cycle_ms;
    return past_ms < TURN_MS ? at_ms : at_ms + cycle_ms - past_ms;
}

bool core_leaf_needs_link(const struct core *c, const struct core_conn *conn)
{
    if (!conn->peer->is_own_leaf)
        return false;
    if (!conn->was_dialled)
        return true;
    core_read_links_of(c, &conn->peer->p.id, c->links_body);
    return c->links_body->len <= LEAF_LINKS;
}

/* ---- records ------------------------------------------------------------*/

static bool is_neighbour(const struct core_conn *conn, const struct node_id *id)
{
    for (size_t i = 0; i < LEAF_LINKS; i++)
        if (node_id_equal(&conn->neighbours[i], id))
            return true;
    return false;
}

bool core_passes_record(const struct core *c, const struct core_conn *conn,
                        const struct record_key *key, bool is_of_leaf)
{
    if (key->kind == RECORD_FLOWS)
        return core_requests_flows(c, conn);
    if ((conn->capabilities & NODE_CAP_FLEET) != 0 ||
        !(conn->peer->is_own_leaf || core_is_leaf(c, &conn->peer->p.id)))
        return true;
    if (key->kind == RECORD_LEAVES)
        return (conn->capabilities & NODE_CAP_LEAF_LISTS) != 0;
    return !is_of_leaf || node_id_equal(&key->origin, &c->self) ||
           (key->kind == RECORD_ADDRESSES && is_neighbour(conn, &key->origin));
}

static int compare_leaves(const void *a, const void *b)
{
    return node_id_compare(a, b);
}

/* Offer the leaf at `at` the addresses of its successors in `ring`. */
static void introduce_neighbours(struct core *c, const struct node_id *ring,
                                 size_t len, size_t at)
{
    struct core_conn *conn = core_conn(c, core_find(c, &ring[at])->p.conn);
    struct node_id next[LEAF_LINKS] = {0};

    if (conn == NULL)
        return;
    for (size_t i = 0; i < LEAF_LINKS && i + 1 < len; i++) {
        next[i] = ring[(at + i + 1) % len];
        if (!is_neighbour(conn, &next[i]))
            core_offer(c, conn, &(struct record_key){next[i], RECORD_ADDRESSES},
                       c->now);
    }
    memcpy(conn->neighbours, next, sizeof next);
}

enum err core_list_leaves(struct core *c, struct buf *body)
{
    struct node_id *ring = calloc(c->table_len + 1, sizeof *ring);
    enum err e = ERR_OK;
    size_t len = 0;

    if (ring == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < c->table_len; i++)
        if (c->table[i]->is_own_leaf)
            ring[len++] = c->table[i]->p.id;
    qsort(ring, len, sizeof *ring, compare_leaves);
    for (size_t i = 0; e == ERR_OK && i < len; i++) {
        introduce_neighbours(c, ring, len, i);
        e = buf_add(body, ring[i].b, LEAF_PREFIX_LEN);
    }
    free(ring);
    return e;
}

/* ---- the view of all leaves ---------------------------------------------*/

void core_set_view(struct core *c, bool is_open)
{
    c->is_view_open = is_open;
}

bool core_track_leaves(struct core *c)
{
    c->needs_leaf_lists = true;
    return c->leaf_lists_ms == 0 && core_is_leaf(c, &c->self);
}

bool core_tracks_leaves(const struct core *c)
{
    return c->leaf_lists_ms != 0 && c->now >= c->leaf_lists_ms &&
           has_full_member_link(c);
}

bool core_awaits_leaf_lists(const struct core *c)
{
    return c->now < c->leaf_lists_ms && has_full_member_link(c);
}

static void send_capabilities(struct core *c)
{
    struct list *const lists[] = {&c->greeting, &c->links};

    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++)
        LIST_FOREACH (it, tmp, lists[i])
            core_send_hello(c, LIST_ENTRY(it, struct core_conn, node));
}

void core_update_view(struct core *c)
{
    bool wants_fleet = c->is_view_open && core_is_leaf(c, &c->self);

    if (c->needs_leaf_lists && c->leaf_lists_ms == 0 &&
        core_is_leaf(c, &c->self)) {
        c->leaf_lists_ms = c->now + LEAF_LISTS_MS;
        send_capabilities(c);
    }
    if (c->has_list_offers && c->now < c->leaf_lists_ms &&
        list_is_empty(&c->asked))
        c->leaf_lists_ms = c->now;
    /* The next link to a full member loads the view again. */
    if (c->has_fleet && !has_full_member_link(c)) {
        c->has_fleet_offers = c->has_fleet = false;
        c->is_reachable_stale = true;
    }
    if (wants_fleet != c->wants_fleet) {
        c->wants_fleet = wants_fleet;
        c->has_fleet_offers = c->has_fleet = false;
        c->is_reachable_stale = true;
        send_capabilities(c);
    }
    if (c->has_fleet_offers && !c->has_fleet && list_is_empty(&c->asked) &&
        has_full_member_link(c)) {
        c->has_fleet = c->is_reachable_stale = true;
        c->reachable_ms = c->now;
    }
}

bool core_is_view_loading(const struct core *c)
{
    return c->wants_fleet && !c->has_fleet && has_full_member_link(c);
}

bool core_lacks_fleet(const struct core *c)
{
    return !c->has_fleet && core_is_leaf(c, &c->self);
}

bool core_is_out_of_view(const struct core *c, const struct node_id *id)
{
    return core_lacks_fleet(c) && core_is_leaf(c, id);
}

enum err core_topology(const struct core *c, uint64_t now,
                       struct topology **out)
{
    return topology_make_partial(c->records, &c->self,
                                 core_lacks_fleet(c) ? c->cfg.members : NULL,
                                 now, out);
}

void core_predict_links(const struct core *c, struct topology *graph)
{
    const struct members *list = c->cfg.members;
    struct topology_link *links = reallocarray(
        graph->links, graph->links_len + members_len(list) * LEAF_LINKS,
        sizeof *links);
    const struct cluster_member *m;
    struct mesh_peer *online;
    size_t len = 0;

    if (links == NULL)
        return;
    graph->links = links;
    online = calloc(members_len(list), sizeof *online);
    if (online == NULL)
        return;
    for (size_t it = 0; (m = members_next(list, &it)) != NULL;)
        if (!m->is_consumer && core_is_reachable(c, &m->id))
            online[len++].id = m->id;
    for (size_t it = 0; (m = members_next(list, &it)) != NULL;) {
        if (!m->is_consumer)
            continue;
        for (size_t i = 0; i < len; i++)
            online[i].weight = upstream_score(list, &m->id, &online[i].id);
        mesh_sort(online, len);
        for (size_t i = 0; i < len && i < LEAF_LINKS; i++)
            links[graph->links_len++] = (struct topology_link){
                .from = online[i].id, .to = m->id, .age_ms = UINT64_MAX};
    }
    free(online);
}
