/* Which nodes are online: the connected peers, and the nodes that their link records
 * lead to. The record of a dead node remains until it expires, so a record is followed
 * only if its origin is itself online.
 *
 * The set is computed again only after a change, which makes it free in an idle
 * cluster. */
#include <stdlib.h>

#include "base/array.h"
#include "peers/core_int.h"

/* The least time between two computations, which grows with their cost. */
#define GAP_MS 100
#define GAP_PER_NODE_MS 3

/* A breadth-first search. */
struct reach_search {
    struct map found; /* a set of ids */
    struct node_id *queue;
    size_t len, cap;
};

static enum err visit(struct reach_search *s, const struct node_id *id)
{
    if (map_get(&s->found, id) != NULL || s->len == TOPOLOGY_MAX_NODES)
        return ERR_OK;
    if (ARRAY_GROW(s->queue, s->len, s->cap) != ERR_OK)
        return ERR_NOMEM;
    s->queue[s->len++] = *id;
    return map_set(&s->found, id, (void *)1);
}

static enum err visit_leaves(const struct core *c, struct reach_search *s,
                             struct node_id of)
{
    const struct cluster_member *m;
    enum err e = ERR_OK;
    size_t it = 0;

    if (c->cfg.members == NULL || core_lacks_fleet(c) || core_is_leaf(c, &of) ||
        records_get(c->records, &(struct record_key){of, RECORD_LEAVES}) ==
            NULL)
        return ERR_OK;
    while (e == ERR_OK && (m = members_next(c->cfg.members, &it)) != NULL)
        if (records_has_leaf(c->records, &of, &m->id) &&
            !core_is_outdated(c, &m->id))
            e = visit(s, &m->id);
    return e;
}

/* A record that remains from an earlier view or link is no longer updated. */
static bool has_current_record(const struct core *c, const struct node_id *id)
{
    const struct core_peer *cp = core_find(c, id);

    return !core_is_out_of_view(c, id) || (cp != NULL && cp->is_listed);
}

static enum err run_search(struct core *c, struct reach_search *s)
{
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < c->table_len; i++)
        if (c->table[i]->p.state == PEER_CONNECTED)
            e = visit(s, &c->table[i]->p.id);
    for (size_t at = 0; e == ERR_OK && at < s->len; at++) {
        /* The table is more recent than this node's own record. */
        if (node_id_equal(&s->queue[at], &c->self) ||
            !has_current_record(c, &s->queue[at]))
            continue;
        e = visit_leaves(c, s, s->queue[at]);
        core_read_links_of(c, &s->queue[at], c->links_body);
        for (size_t i = 0; e == ERR_OK && i < c->links_body->len; i++)
            if (!core_is_outdated(c, &c->links_body->links[i].to))
                e = visit(s, &c->links_body->links[i].to);
    }
    return e;
}

/* Dials that failed while the peer was offline say nothing about it now. */
static void on_returned(struct core *c, struct core_peer *cp)
{
    if (cp->p.failures == 0 || cp->p.state == PEER_CONNECTED)
        return;
    cp->p.failures = 0;
    backoff_reset(&cp->p.backoff);
    core_back_off(c, cp);
}

static void mark_peers(struct core *c)
{
    for (size_t i = 0; i < c->table_len; i++) {
        struct core_peer *cp = c->table[i];
        bool is_reachable = map_get(&c->reachable, &cp->p.id) != NULL;

        if (is_reachable == cp->is_reachable)
            continue;
        cp->is_reachable = is_reachable;
        c->is_mesh_stale = true;
        if (is_reachable)
            on_returned(c, cp);
    }
}

void core_update_reachable(struct core *c)
{
    struct reach_search s = {0};

    if (!c->is_reachable_stale || c->now < c->reachable_ms)
        return;
    c->reachable_ms = c->now + GAP_MS + c->nodes * GAP_PER_NODE_MS;
    map_init(&s.found, sizeof(struct node_id), SIZE_MAX);
    if (run_search(c, &s) == ERR_OK) {
        map_clear(&c->reachable);
        c->reachable = s.found;
        c->is_reachable_stale = false;
        mark_peers(c);
    } else {
        map_clear(&s.found);
    }
    free(s.queue);
}

bool core_is_reachable(const struct core *c, const struct node_id *id)
{
    const struct core_peer *cp = core_find(c, id);

    return (cp != NULL && cp->p.state == PEER_CONNECTED) ||
           (map_get(&c->reachable, id) != NULL && !core_is_outdated(c, id));
}
