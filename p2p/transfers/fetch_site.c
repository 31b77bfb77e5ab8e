/* Connects a fetch with the other nodes of its site; scheduler_site.c has the rules.
 *
 * A fetch is shared once it watches its sources and one of them is outside the site. The
 * neighbours are then added as sources, whether or not they have any of the blob, because they
 * may begin to fetch it at any time. */
#include <stdlib.h>
#include <string.h>

#include "base/byte_order.h"
#include "blobs/blob_wire.h"
#include "blobs/blobs_limits.h"
#include "transfers/fetch.h"
#include "transfers/transfer_int.h"

#define SITE_MAX_NODES 1024 /* that are ranked */

struct ranked_node {
    uint64_t rank;
    struct node_id id;
};

enum peer_site transfers_site_of(const struct transfers *ts,
                                 const struct node_id *peer)
{
    return ts->peers.site != NULL ? ts->peers.site(peer, ts->peers.arg)
                                  : PEER_SITE_NONE;
}

/* All nodes compute the same rank. It depends on the blob, so that the gateways vary. */
static uint64_t rank_of(const struct fetch *f, const struct node_id *id)
{
    return scheduler_random(get_be(f->cfg.hash.b, 8), get_be(id->b, 8));
}

static int compare_ranks(const void *a, const void *b)
{
    const struct ranked_node *x = a, *y = b;

    return (x->rank > y->rank) - (x->rank < y->rank);
}

void fetch_place_source(struct fetch *f, size_t source)
{
    const struct transfers *ts = f->cfg.transfers;
    struct source *s = f->cfg.sources->at[source];
    struct fetch_event ev = {.kind = FETCH_PLACE,
                             .source = source,
                             .begin = FETCH_OUTSIDE,
                             .end = rank_of(f, &s->node.id)};

    s->site = transfers_site_of(ts, &s->node.id);
    if (s->site == PEER_SITE_NONE)
        return;
    if (s->site == PEER_SITE_SAME && s->is_reserve)
        return;
    if (s->site == PEER_SITE_SAME)
        ev.begin = FETCH_NEIGHBOUR;
    fetch_feed(f, ev);
}

/* ---- adding the neighbours ----------------------------------------------*/

/* Add the gateways of the site. Returns true if this node is one of them. Without memory, only
 * the neighbours that the search finds are used. */
static bool add_gateways(struct fetch *f)
{
    const struct transfers_peers *p = &f->cfg.transfers->peers;
    struct node_id *ids = calloc(SITE_MAX_NODES, sizeof *ids);
    struct ranked_node *nodes = calloc(SITE_MAX_NODES, sizeof *nodes);
    size_t len = 0;
    bool is_gateway;

    if (ids != NULL && nodes != NULL)
        len = p->neighbours(ids, SITE_MAX_NODES, p->arg);
    for (size_t i = 0; i < len; i++)
        nodes[i] = (struct ranked_node){rank_of(f, &ids[i]), ids[i]};
    if (len > 0)
        qsort(nodes, len, sizeof *nodes, compare_ranks);
    is_gateway = len < SITE_GATEWAYS ||
                 rank_of(f, p->self) < nodes[SITE_GATEWAYS - 1].rank;
    for (size_t i = 0; i < len && i + is_gateway < SITE_GATEWAYS; i++) {
        struct node_addr node;

        node_addr_init(&node, &nodes[i].id);
        fetch_add_peer(f, &node);
    }
    free(nodes);
    free(ids);
    return is_gateway;
}

/* Returns true while the fetch must wait. For a small fetch, learning the site would cost more
 * than it saves. */
static bool load_site(const struct fetch *f)
{
    const struct transfers_peers *p = &f->cfg.transfers->peers;
    uint64_t few = f->cfg.is_sequence
                       ? SWARM_MIN_CHILDREN
                       : PLAN_PIECE_FIRST / f->scheduler.cfg.unit_bytes;

    return p->load_site != NULL && ranges_count(&f->scheduler.missing) > few &&
           p->load_site(p->arg);
}

static void begin_sharing(struct fetch *f)
{
    f->is_shared = true;
    fetch_feed(f, (struct fetch_event){
                      .kind = FETCH_SHARE,
                      .begin = add_gateways(f),
                      .end = rank_of(f, f->cfg.transfers->peers.self)});
    loop_defer(fetch_loop(f), &f->report);
}

void fetch_share(struct fetch *f)
{
    if (f->is_shared || !f->is_watching || f->scheduler.is_done ||
        f->scheduler.site.is_loading ||
        sources_count_outside(f->cfg.sources) == 0)
        return;
    f->scheduler.site.is_loading = load_site(f);
    if (!f->scheduler.site.is_loading)
        begin_sharing(f);
}

void fetch_poll_site(struct fetch *f)
{
    /* Later sources must be placed too, so the site has to stay known. */
    if (f->is_shared)
        (void)load_site(f);
    if (!f->scheduler.site.is_loading || f->scheduler.is_done || load_site(f))
        return;
    for (size_t i = 0; i < f->scheduler.sources; i++) {
        enum peer_site before = f->cfg.sources->at[i]->site;

        fetch_place_source(f, i);
        if (f->cfg.sources->at[i]->site != before)
            fetch_watch_source(f, i);
    }
    begin_sharing(f);
}

/* ---- reporting to the neighbours ----------------------------------------*/

enum err transfers_list_pending(const struct hash *h,
                                struct pending_groups *out, void *transfers)
{
    struct transfers *ts = transfers;
    enum err e = ERR_OK;

    LIST_FOREACH (it, tmp, &ts->watching) {
        const struct fetch *f = LIST_ENTRY(it, struct fetch, watching_node);

        if (e != ERR_OK || !f->is_shared || !hash_equal(&f->cfg.hash, h))
            continue;
        e = scheduler_list_pending(&f->scheduler, &out->bulk, &out->reads);
        out->is_active |= f->scheduler.site.is_gateway || out->bulk.len > 0 ||
                          out->reads.len > 0;
    }
    return e;
}
