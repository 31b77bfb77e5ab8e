/* Connects a fetch with its swarm; scheduler_swarm.c has the rules. Only members of the cluster refer
 * each other, and a referred node still decides by its own access rules what it serves. */
#include "blobs/blobs_limits.h"
#include "transfers/fetch.h"
#include "transfers/transfer_int.h"

static bool is_member(const struct transfers *ts, const struct node_id *peer)
{
    return ts->peers.is_member != NULL &&
           ts->peers.is_member(peer, ts->peers.arg);
}

unsigned transfers_circle_of(const struct node_id *peer, void *transfers)
{
    if (!is_member(transfers, peer))
        return 0;
    return transfers_site_of(transfers, peer) == PEER_SITE_OTHER ? 2 : 1;
}

static bool is_light(const struct transfers *ts, const struct node_id *id)
{
    return ts->peers.is_light != NULL && ts->peers.is_light(id, ts->peers.arg);
}

bool transfers_is_light(const struct transfers *ts)
{
    return is_light(ts, ts->peers.self);
}

void transfers_locate(const struct node_id *getter, struct node_addr *node,
                      void *transfers)
{
    const struct transfers *ts = transfers;

    if (is_light(ts, getter) && ts->peers.find != NULL)
        ts->peers.find(node, ts->peers.arg);
}

/* Other getters find the holders by their own search. */
size_t transfers_find_nearby(const struct nearby_query *q, struct node_id *out,
                             void *transfers)
{
    const struct transfers *ts = transfers;

    if (!is_light(ts, q->getter) || ts->peers.find_nearby == NULL)
        return 0;
    return ts->peers.find_nearby(q, out, ts->peers.arg);
}

bool transfers_is_in_swarm(const struct transfers *ts, const struct sources *of)
{
    LIST_FOREACH (it, tmp, &ts->watching) {
        const struct fetch *f = LIST_ENTRY(it, struct fetch, watching_node);

        if (f->cfg.sources == of && scheduler_is_in_swarm(&f->scheduler))
            return true;
    }
    return false;
}

static enum err hide_groups(const struct fetch *f, const struct node_id *peer,
                            struct ranges *groups)
{
    size_t source = sources_find(f->cfg.sources, peer);
    uint64_t last = f->scheduler.site.units - 1;
    bool has_last = ranges_has(groups, last);
    enum err e = ERR_OK;

    LIST_FOREACH (it, tmp, &f->requests) {
        const struct fetch_request *rq =
            LIST_ENTRY(it, struct fetch_request, node);

        if (e == ERR_OK && !rq->is_read && !rq->is_zeros)
            e = ranges_subtract(groups, &rq->units);
    }
    if (e == ERR_OK && source < f->scheduler.sources)
        e = ranges_subtract(groups, &f->scheduler.source[source].holds);
    return e == ERR_OK && has_last ? ranges_add(groups, last, last + 1) : e;
}

/* A report of the first groups of a piece would make the other nodes request a few groups at a time.
 * A peer also needs no report of what it holds, except for the last group, which shows that this node
 * can serve. */
enum err transfers_hide_groups(const struct node_id *peer, const struct hash *h,
                               struct ranges *groups, void *transfers)
{
    const struct transfers *ts = transfers;

    LIST_FOREACH (it, tmp, &ts->watching) {
        const struct fetch *f = LIST_ENTRY(it, struct fetch, watching_node);

        if (!f->cfg.is_sequence && hash_equal(&f->cfg.hash, h) &&
            f->scheduler.site.units > 0 && scheduler_is_in_swarm(&f->scheduler))
            return hide_groups(f, peer, groups);
    }
    return ERR_OK;
}

/* A light consumer has no links on which it could notice a crowd, so it assumes one. */
void fetch_invite_source(struct fetch *f, size_t source)
{
    if (!f->scheduler.is_crowded && (sources_are_crowd(f->cfg.sources) ||
                                     transfers_is_light(f->cfg.transfers)))
        fetch_feed(f, (struct fetch_event){.kind = FETCH_CROWD});
    if (f->cfg.sources->at[source]->is_invited)
        fetch_feed(f, (struct fetch_event){
                          .kind = FETCH_INVITE,
                          .source = source,
                          .begin = f->cfg.sources->at[source]->is_complete});
}

/* A search cannot tell who has the children of a sequence. The first source is usually its owner. */
void fetch_invite_first_source(struct fetch *f)
{
    struct source *s = f->cfg.sources->len > 0 ? f->cfg.sources->at[0] : NULL;

    if (s != NULL && !s->is_reserve && is_member(f->cfg.transfers, &s->node.id))
        s->is_invited = s->is_complete = true;
}

/* `c` is a connection that the peer has dialled, or NULL. Using it saves a handshake, and
 * acknowledgements then travel with data. */
static void invite_peer(struct fetch *f, const struct node_addr *node,
                        struct conn *c)
{
    const struct transfers *ts = f->cfg.transfers;
    struct sources *all = f->cfg.sources;
    const struct node_id *id = &node->id;
    size_t source;

    if (f->scheduler.is_done || !is_member(ts, id) ||
        node_id_equal(id, ts->peers.self))
        return;
    fetch_add_peer(f, node);
    source = sources_find(all, id);
    if (source == all->len || all->at[source]->is_reserve)
        return;
    if (c != NULL && all->at[source]->conn == NULL && f->dials[source] == NULL)
        all->at[source]->conn = conn_ref(c);
    all->at[source]->is_invited = true;
    fetch_invite_source(f, source);
}

void transfers_note_observer(struct conn *c, const struct hash *h,
                             bool is_sequence, void *transfers)
{
    struct transfers *ts = transfers;
    struct node_addr node;

    node_addr_init(&node, conn_peer(c));
    LIST_FOREACH (it, tmp, &ts->watching) {
        struct fetch *f = LIST_ENTRY(it, struct fetch, watching_node);

        if (hash_equal(&f->cfg.hash, h) && f->cfg.is_sequence == is_sequence &&
            sources_find(f->cfg.sources, conn_peer(c)) <
                TRANSFER_MAX_SOURCES - SITE_GATEWAYS &&
            scheduler_is_in_swarm(&f->scheduler))
            invite_peer(f, &node, c);
    }
}

static void feed_refusal(struct fetch *f, size_t source)
{
    fetch_feed(f, (struct fetch_event){.kind = FETCH_GRANT,
                                       .source = source,
                                       .err = ERR_REFUSED});
}

/* A node with the label `site` knows its neighbours better than a holder can infer them. */
static void follow_referrals(struct fetch *f, const struct grant *g)
{
    for (size_t i = 0; i < g->peers_len; i++) {
        struct node_addr node;

        if (!g->is_rationed &&
            transfers_site_of(f->cfg.transfers, &g->peers[i]) != PEER_SITE_NONE)
            continue;
        fetch_watch(f);
        grant_get_peer(g, i, &node);
        invite_peer(f, &node, NULL);
    }
}

/* The referrals come first, so that the next demand does not ask for them again. */
static void on_grant(const struct grant *g, void *arg)
{
    const struct fetch_watch *fw = arg;

    if (g == NULL) {
        feed_refusal(fw->fetch, fw->source);
        return;
    }
    if (g->is_rationed)
        fetch_watch(fw->fetch);
    follow_referrals(fw->fetch, g);
    fetch_feed(fw->fetch, (struct fetch_event){.kind = FETCH_GRANT,
                                               .source = fw->source,
                                               .begin = g->is_rationed,
                                               .units = &g->units});
    if (g->is_rationed)
        fetch_drop_parallel(fw->fetch);
}

void fetch_send_demand(struct fetch *f, size_t source, const struct demand *d)
{
    const struct source *s = f->cfg.sources->at[source];
    struct fetch_watch *fw = &f->watch[source];

    fw->demand.granted = on_grant;
    fw->demand.arg = fw;
    if (s->conn == NULL || s->is_second ||
        !is_member(f->cfg.transfers, &s->node.id) ||
        demand_query_send(&fw->demand, s->conn, &f->cfg.hash, d) != ERR_OK)
        feed_refusal(f, source);
}
