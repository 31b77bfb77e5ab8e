/* Temporary links, which this node opens to members outside its mesh. A temporary link is an
 * ordinary control connection that the mesh does not want, so core_links.c closes it after a few
 * seconds. The link proves membership to both ends. Its dial does not wait behind the dials of the
 * mesh. Neither end publishes the link, because each change of a link record reaches every node. */
#include "peers/core_int.h"

/* How long this node remembers that a peer lacks the secret, or could not be dialled. */
#define OUTSIDER_MS 600000
#define FAILED_MS 300000

/* Longer than the life of a link that was used once. */
#define PROMOTE_MS 15000

static bool is_recent(const struct core *c, uint64_t at_ms, uint64_t for_ms)
{
    return at_ms != 0 && c->now - at_ms < for_ms;
}

bool core_is_outsider(const struct core *c, const struct core_peer *cp)
{
    return is_recent(c, cp->reach.outsider_ms, OUTSIDER_MS);
}

bool core_has_wrong_proof(const struct core *c, const struct core_peer *cp)
{
    const struct core_conn *link = core_conn(c, cp->p.conn);

    return link != NULL && core_is_outsider(c, cp) &&
           cp->reach.outsider_ms >= link->up_ms;
}

bool core_is_reaching(const struct core *c, const struct core_peer *cp)
{
    return is_recent(c, cp->reach.dial_ms, c->cfg.dial_ms);
}

bool core_is_mesh_failing(const struct core *c, const struct core_peer *cp)
{
    return cp->p.conn == 0 && core_wants(c, cp) &&
           !core_is_reachable(c, &cp->p.id) &&
           (cp->p.failures > 0 || cp->p.is_lost || cp->has_left);
}

bool core_has_failed(const struct core *c, const struct core_peer *cp)
{
    return core_is_mesh_failing(c, cp) ||
           (is_recent(c, cp->reach.failed_ms, FAILED_MS) &&
            !core_is_reachable(c, &cp->p.id));
}

static bool has_record(const struct core *c, const struct node_id *id,
                       enum record_kind kind)
{
    struct record_key key = {*id, (uint8_t)kind};

    return records_get(c->records, &key) != NULL;
}

bool core_may_be_member(const struct core *c, const struct node_id *id)
{
    const struct core_peer *cp = core_find(c, id);

    if (c->cfg.is_open || node_id_equal(id, &c->self) ||
        core_is_foreign(c, &c->self) || core_is_banned(c, id) ||
        core_is_outdated(c, id))
        return false;
    if (c->cfg.members != NULL)
        return members_has(c->cfg.members, id);
    if (cp != NULL && (cp->p.is_member || core_is_outsider(c, cp)))
        return cp->p.is_member;
    return has_record(c, id, RECORD_LINKS) ||
           has_record(c, id, RECORD_ADDRESSES);
}

bool core_is_unproven(const struct core *c, const struct node_id *id)
{
    const struct core_peer *cp = core_find(c, id);

    return c->cfg.members == NULL && c->table_len > c->cfg.max_links &&
           cp != NULL && !cp->p.is_member && core_may_be_member(c, id);
}

bool core_awaits_proof(const struct core *c, const struct node_id *id)
{
    const struct core_peer *cp = core_find(c, id);

    return core_is_unproven(c, id) &&
           !is_recent(c, cp->reach.failed_ms, FAILED_MS) &&
           (core_is_reaching(c, cp) ||
            (cp->reach.dial_ms == 0 && cp->p.conn == 0));
}

void core_reach(struct core *c, struct core_peer *cp)
{
    struct core_action *a;

    if (cp->p.conn != 0 && cp->unwanted_ms != 0)
        cp->unwanted_ms = c->now;
    if (cp->p.conn != 0 || cp->p.is_banned || core_is_reaching(c, cp) ||
        !c->is_online)
        return;
    a = core_act(c, CORE_DO_REACH, &cp->p.id);
    if (a == NULL)
        return;
    a->is_node = true;
    a->addrs_len = peer_try_addrs(&cp->p, a->addrs, PEER_MAX_ADDRS);
    cp->reach.dial_ms = c->now;
    c->stats.dials++;
}

void core_on_reach(struct core *c, const struct core_event *e)
{
    struct core_peer *cp = core_find(c, &e->id);

    if (cp == NULL)
        return;
    if (e->kind == CORE_REACH) {
        core_reach(c, cp);
        return;
    }
    cp->reach.dial_ms = 0;
    cp->reach.failed_ms = c->now;
    c->stats.dials_failed++;
    c->lookups_ms = c->now;
}

void core_note_proof(struct core *c, struct core_peer *cp)
{
    cp->reach = (struct core_reach){.outsider_ms = cp->has_proof ? 0 : c->now};
    c->lookups_ms = c->now;
}

void core_release_link(struct core *c, struct core_peer *cp)
{
    struct core_conn *conn = core_conn(c, cp->p.conn);

    if (conn == NULL || !conn->was_dialled || core_wants(c, cp) ||
        c->links_len - core_count_leaves(c) <= 2 * c->cfg.max_links)
        return;
    cp->is_failed = false;
    core_close(c, conn, NODE_CLOSE_UNWANTED);
    core_update_state(c, cp);
}

void core_promote_links(struct core *c)
{
    LIST_FOREACH (it, tmp, &c->links) {
        struct core_conn *conn = LIST_ENTRY(it, struct core_conn, node);

        if (!conn->is_temporary ||
            (c->now - conn->up_ms < PROMOTE_MS && !core_wants(c, conn->peer)))
            continue;
        conn->is_temporary = false;
        core_update_state(c, conn->peer);
        core_offer_all(c, conn);
    }
}
