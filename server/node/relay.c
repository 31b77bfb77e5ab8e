/* Connects relay/relay.h to the peer graph, both for this node's own relay
 * circuits and for those that it forwards. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/loop.h"
#include "peers/leaves.h"
#include "peers/paths.h"
#include "peers/peers.h"
#include "quic/endpoint.h"
#include "relay/relay.h"
#include "server/node/iroh_consent.h"
#include "server/node/node.h"

#define GRAPH_MS 1000 /* lifetime of the cached graph */
#define ADDRESSES_WAIT_S 10
#define RTT_STEP_US 10000
#define FORWARDED_MAX 256
#define FORWARDED_PER_PEER_MAX 64

/* NULL: out of memory. */
static const struct topology *graph_of(struct node *n)
{
    uint64_t now = loop_now_ms(n->loop);
    struct topology *fresh;

    if (n->relays.graph != NULL && now - n->relays.graph_ms < GRAPH_MS)
        return n->relays.graph;
    if (peers_topology(n->peers, &fresh) != ERR_OK)
        return NULL;
    topology_free(n->relays.graph);
    n->relays.graph = fresh;
    n->relays.graph_ms = now;
    return fresh;
}

static bool is_direct(const struct node_id *id, void *arg)
{
    const struct node *n = arg;
    const struct peer *p = peers_get(n->peers, id);

    return p != NULL && p->state == PEER_CONNECTED &&
           quic_detour_kind(&p->remote) != QUIC_BY_NODES;
}

static bool is_in(const struct node_id *id, const struct node_id *list,
                  size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (node_id_equal(id, &list[i]))
            return true;
    return false;
}

static bool is_candidate(const struct node *n, const struct peer *p)
{
    return p->kind == PEER_FIRN && is_direct(&p->id, (void *)(uintptr_t)n) &&
           node_is_member(n, &p->id);
}

/* The graph may lack a new link, but a directly connected member may know the
 * target. */
static bool guess_next_hop(const struct node *n, const struct node_id *target,
                           const struct node_id *avoid, size_t avoid_len,
                           struct node_id *out)
{
    const struct peer *p;
    size_t it = 0;

    while ((p = peers_next(n->peers, &it)) != NULL)
        if (is_candidate(n, p) && !node_id_equal(&p->id, target) &&
            !is_in(&p->id, avoid, avoid_len)) {
            *out = p->id;
            return true;
        }
    return false;
}

/* The graph may be a few seconds old, so the next hop is checked against the
 * current connections. */
static bool find_next_hop(const struct node_id *target,
                          const struct node_id *avoid, size_t avoid_len,
                          bool is_first, struct node_id *out, void *arg)
{
    struct node *n = arg;
    const struct topology *graph;

    if (!is_first && is_direct(target, n)) {
        *out = *target;
        return true;
    }
    /* Only the full members know the path to another light consumer. */
    if (core_is_out_of_view(peers_core(n->peers), target))
        for (unsigned i = 0; i < LEAF_LINKS && node_upstream(n, i, out); i++)
            if (is_direct(out, n) && !is_in(out, avoid, avoid_len))
                return true;
    if (!node_is_online(n, target))
        return false;
    graph = graph_of(n);
    if (graph != NULL &&
        paths_next_hop(graph, &n->key.id, target, avoid, avoid_len, is_first,
                       out) &&
        is_direct(out, n))
        return true;
    return is_first && guess_next_hop(n, target, avoid, avoid_len, out);
}

/* Are the addresses of the target still on their way to this node? A node with
 * peer exchange turned off never publishes them, so the wait is limited. */
static bool awaits_addresses(const struct node *n, const struct node_id *target)
{
    struct record_key key = {.origin = *target, .kind = RECORD_LINKS};
    const struct records_entry *r =
        records_get(core_records(peers_core(n->peers)), &key);
    struct record_links body;

    if (r == NULL || record_read_links(&r->record, &body) != ERR_OK)
        return true;
    for (size_t i = 0; i < body.len; i++)
        if (body.links[i].since_s >= ADDRESSES_WAIT_S)
            return false;
    return n->config->peers.is_exchange_on &&
           loop_now_ms(n->loop) <
               r->made_ms + ADDRESSES_WAIT_S * UINT64_C(1000);
}

static bool may_reach(const struct node_id *target, bool has_addrs, void *arg)
{
    struct node *n = arg;

    if (core_is_out_of_view(peers_core(n->peers), target))
        return true;
    return node_is_online(n, target) &&
           (has_addrs || !awaits_addresses(n, target));
}

static uint64_t rtt_between(const struct topology *t, const struct node_id *a,
                            const struct node_id *b)
{
    for (size_t i = 0; i < t->links_len; i++) {
        const struct topology_link *l = &t->links[i];

        if ((node_id_equal(&l->from, a) && node_id_equal(&l->to, b)) ||
            (node_id_equal(&l->from, b) && node_id_equal(&l->to, a)))
            return l->rtt_us;
    }
    return 0;
}

bool node_find_relay(const struct addr *remote, struct node_id *out, void *arg)
{
    const struct node *n = arg;
    struct node_id ids[RELAY_MAX_HOPS];

    if (n->relays.relay == NULL ||
        relay_hops(n->relays.relay, remote, ids) == 0)
        return false;
    *out = ids[0];
    return true;
}

static size_t count_relayed_peers(const struct node *n,
                                  const struct node_id *hop)
{
    struct node_id ids[RELAY_MAX_HOPS];
    const struct peer *p;
    size_t it = 0, count = 0;

    while ((p = peers_next(n->peers, &it)) != NULL)
        count += p->state == PEER_CONNECTED &&
                 relay_hops(n->relays.relay, &p->remote, ids) > 0 &&
                 node_id_equal(&ids[0], hop);
    return count;
}

/* Round-trip times are compared in steps, so that jitter does not reorder the list. */
static int by_use_and_distance(const void *a, const void *b)
{
    const struct relay_candidate *x = a, *y = b;
    uint64_t of_x = x->rtt_us / RTT_STEP_US, of_y = y->rtt_us / RTT_STEP_US;

    if (x->relayed_peers != y->relayed_peers)
        return x->relayed_peers > y->relayed_peers ? -1 : 1;
    if (of_x != of_y)
        return of_x < of_y ? -1 : 1;
    return memcmp(&x->id, &y->id, sizeof x->id);
}

size_t
node_relay_candidates(const struct node *n,
                      struct relay_candidate out[static RELAY_CANDIDATES_MAX])
{
    struct relay_candidate best[RELAY_CANDIDATES_MAX + 1];
    const struct peer *p;
    size_t it = 0, len = 0;

    while ((p = peers_next(n->peers, &it)) != NULL) {
        if (!is_candidate(n, p))
            continue;
        best[len] = (struct relay_candidate){
            .id = p->id,
            .rtt_us = p->quality.rtt_us,
            .relayed_peers = count_relayed_peers(n, &p->id)};
        snprintf(best[len].name, sizeof best[len].name, "%s",
                 node_name_of(n, &p->id));
        qsort(best, len + 1, sizeof *best, by_use_and_distance);
        len += len < RELAY_CANDIDATES_MAX;
    }
    memcpy(out, best, len * sizeof *out);
    return len;
}

size_t node_hops(struct node *n, const struct peer *peer,
                 struct node_hop out[static NODE_HOPS_MAX])
{
    struct node_id ids[RELAY_MAX_HOPS];
    size_t len = relay_hops(n->relays.relay, &peer->remote, ids);
    const struct topology *graph = len > 0 ? graph_of(n) : NULL;

    _Static_assert(NODE_HOPS_MAX == RELAY_MAX_HOPS, "one limit");
    for (size_t i = 0; i < len; i++) {
        const struct peer *p = peers_get(n->peers, &ids[i]);

        out[i] = (struct node_hop){.id = ids[i]};
        if (graph == NULL)
            continue;
        out[i].rtt_us =
            rtt_between(graph, i > 0 ? &ids[i - 1] : &n->key.id, &ids[i]);
        for (size_t k = 0; k < graph->nodes_len; k++)
            if (node_id_equal(&graph->nodes[k].id, &ids[i]))
                memcpy(out[i].name, graph->nodes[k].name, sizeof out[i].name);
        if (p != NULL && out[i].name[0] == '\0')
            snprintf(out[i].name, sizeof out[i].name, "%s", p->name);
    }
    return len;
}

static size_t own_addresses(struct addr *out, size_t max, void *arg)
{
    const struct node *n = arg;
    size_t len = node_p2p_addresses(n, out, max);

    return len + peers_observed(n->peers, out + len, max - len);
}

static bool is_member(const struct node_id *peer, void *arg)
{
    return node_may_use_cluster(arg, peer);
}

static bool has_tunnel(const struct addr *addrs, size_t len, void *arg)
{
    const struct node *n = arg;

    return n->tunnels.has != NULL && n->tunnels.has(addrs, len, n->tunnels.arg);
}

static bool open_tunnel(const uint8_t id[static QUIC_DETOUR_ID],
                        const struct addr *addrs, size_t len, void *arg)
{
    const struct node *n = arg;

    return n->tunnels.open != NULL &&
           n->tunnels.open(id, addrs, len, n->tunnels.arg);
}

enum err node_relay_open(struct node *n)
{
    struct relay_config cfg = {
        .loop = n->loop,
        .self = n->key.id,
        .next = find_next_hop,
        .may_reach = may_reach,
        .is_direct = is_direct,
        .find = node_peers_find,
        .own = own_addresses,
        .is_member = is_member,
        .serves_others = n->config->relay_serve == RELAY_MEMBERS,
        .has_tunnel = has_tunnel,
        .open_tunnel = open_tunnel,
        .find_iroh_url = iroh_consent_find_url,
        .arg = n,
        .max_passing = FORWARDED_MAX,
        .max_passing_per_peer = FORWARDED_PER_PEER_MAX,
        .is_https_first = n->config->relay_first == RELAY_FIRST_HTTPS,
        .limits = transfers_limits(n->transfers),
        .max_speed = n->config->relay_max_speed};

    return relay_new(&cfg, &n->relays.relay);
}

void node_relay_close(struct node *n)
{
    relay_free(n->relays.relay);
    topology_free(n->relays.graph);
    n->relays.relay = NULL;
    n->relays.graph = NULL;
}
