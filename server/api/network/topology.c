/* GET /topology: all nodes, their links, and the content that they send to each other. */
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "peers/flows.h"
#include "peers/parting.h"
#include "peers/peers.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/http/json.h"
#include "server/http/reply.h"

struct shown_node {
    struct topology_node is;
    const char *role; /* NULL: it is not on the member list */
    const char *
        departure; /* NULL: it is not lost, or this node has not seen it leave */
    bool has_figures;
};

struct topology_job {
    struct http_job job;
    /* ---- */
    struct topology *graph;
    struct shown_node *nodes;
    size_t nodes_len, nodes_cap;
    struct flow_list flows;
    uint64_t wall_ms;
};

/* ---- on the loop --------------------------------------------------------*/

/* A node begins with its id. */
static int compare_ids(const void *a, const void *b)
{
    return node_id_compare(a, b);
}

static bool is_in_graph(const struct topology *graph, const struct node_id *id)
{
    return bsearch(id, graph->nodes, graph->nodes_len, sizeof *graph->nodes,
                   compare_ids) != NULL;
}

static const char *describe_departure(const struct core *core,
                                      const struct node_id *id)
{
    if (core_has_vanished(core, id))
        return "unannounced";
    return core_parting(core, id) == PARTING_GOODBYE ? "announced" : NULL;
}

static enum err add_node(struct topology_job *t,
                         const struct topology_node *node, bool has_figures)
{
    struct host h = hosts_get(t->job.daemon->hosts, &node->id);
    struct shown_node shown = {.is = *node, .has_figures = has_figures};

    /* The link record lags behind, and this figure stands beside that of GET /storage. */
    if (h.is_self) {
        struct store_stats stats;

        store_get_stats(t->job.node->store, &stats);
        shown.is.bytes = stats.bytes_allocated;
    }
    if (node->state == TOPOLOGY_LOST)
        shown.departure =
            describe_departure(peers_core(t->job.node->peers), &node->id);
    if (h.role != HOST_UNLISTED) {
        shown.role = h.role == HOST_CONSUMER ? "consumer" : "member";
        memcpy(shown.is.name, h.name, sizeof h.name);
        /* Transfers know the site of a running node only from its link record. */
        if (node->has_space_figures || node->state == TOPOLOGY_LOST)
            memcpy(shown.is.site, h.site, sizeof h.site);
    }
    if (ARRAY_GROW(t->nodes, t->nodes_len, t->nodes_cap) != ERR_OK)
        return ERR_NOMEM;
    t->nodes[t->nodes_len++] = shown;
    return ERR_OK;
}

/* The graph forgets a node soon after its last record, but a crash must stay visible for longer. */
static enum err add_vanished_nodes(struct topology_job *t)
{
    struct peers *peers = t->job.node->peers;
    const struct peer *p;
    enum err e = ERR_OK;

    for (size_t it = 0; e == ERR_OK && (p = peers_next(peers, &it)) != NULL;) {
        struct topology_node node = {
            .id = p->id, .state = TOPOLOGY_LOST, .is_firn = true};

        if (!core_has_vanished(peers_core(peers), &p->id) ||
            is_in_graph(t->graph, &p->id))
            continue;
        memcpy(node.name, p->name, sizeof node.name);
        memcpy(node.version, p->agent, sizeof node.version);
        e = add_node(t, &node, false);
    }
    qsort(t->nodes, t->nodes_len, sizeof *t->nodes, compare_ids);
    return e;
}

static void topology_run(void *arg)
{
    struct topology_job *t = arg;
    struct peers *peers = t->job.node->peers;
    enum err e = peers_topology(peers, &t->graph);

    t->wall_ms = clock_wall_ms();
    for (size_t i = 0; e == ERR_OK && i < t->graph->nodes_len; i++)
        e = add_node(t, &t->graph->nodes[i], t->graph->nodes[i].is_firn);
    if (e == ERR_OK)
        e = add_vanished_nodes(t);
    if (e == ERR_OK && t->job.needs_flows)
        e = flows_collect(core_records(peers_core(peers)), &t->flows);
    job_finish(&t->job, e);
}

static void topology_release(void *arg)
{
    struct topology_job *t = arg;

    topology_free(t->graph);
    free(t->nodes);
    free(t->flows.at);
}

/* ---- http ---------------------------------------------------------------*/

static json_t *json_figure(bool is_known, uint64_t value)
{
    return is_known ? json_u64(value) : json_null();
}

static json_t *topology_node(const struct shown_node *shown)
{
    const struct topology_node *n = &shown->is;

    return json_pack(
        "{s:o, s:o, s:s, s:s, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:s?, s:s?}",
        "id", json_node_id(&n->id), "name", json_text(n->name), "kind",
        n->is_firn ? "firn" : "iroh", "state",
        topology_node_state_name(n->state), "version", json_text(n->version),
        "uptime_s", json_figure(shown->has_figures, n->uptime_s), "blobs",
        json_figure(shown->has_figures, n->blobs), "bytes",
        json_figure(shown->has_figures, n->bytes), "free",
        json_figure(n->has_space_figures, n->room), "used",
        json_figure(n->has_space_figures, n->used), "site", json_text(n->site),
        "role", shown->role, "departure", shown->departure);
}

static json_t *topology_link(const struct topology_link *l, uint64_t wall_ms)
{
    uint64_t age = l->age_ms < wall_ms ? l->age_ms : 0;
    uint32_t loss = l->loss_ppm < 1000000 ? l->loss_ppm : 1000000;

    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:s, s:o}", "from",
                     json_node_id(&l->from), "to", json_node_id(&l->to),
                     "rtt_ms", json_ms(l->rtt_us), "loss",
                     json_real((double)loss / 1e6), "rx_bps",
                     json_u64(l->rx_bps), "tx_bps", json_u64(l->tx_bps), "path",
                     record_path_name((enum record_path)l->path), "since",
                     json_time(wall_ms - age));
}

static json_t *topology_flows(const struct topology_job *t)
{
    json_t *flows = json_array();

    for (size_t i = 0; i < t->flows.len; i++) {
        const struct topology_flow *f = &t->flows.at[i];

        if (is_in_graph(t->graph, &f->from) && is_in_graph(t->graph, &f->to))
            flows = json_push(flows, json_pack("{s:o, s:o, s:o}", "from",
                                               json_node_id(&f->from), "to",
                                               json_node_id(&f->to), "bps",
                                               json_u64(f->bps)));
    }
    return flows;
}

static void topology_answered(struct call *c)
{
    const struct topology_job *t = c->job;
    const struct topology *graph = t->graph;
    json_t *links = json_array(), *body;

    for (size_t i = 0; i < graph->links_len; i++)
        links = json_push(links, topology_link(&graph->links[i], t->wall_ms));
    body = json_pack("{s:o, s:o, s:o}", "nodes",
                     json_list(t->nodes, t->nodes_len, topology_node), "links",
                     links, "generated_at", json_time(t->wall_ms));
    if (t->job.needs_flows)
        body = json_put(body, "flows", topology_flows(t));
    reply_json(c, 200, body);
    reply_header(c, "Cache-Control", "private, max-age=1");
}

void handle_topology(struct call *c)
{
    bool needs_flows;
    struct topology_job *t;

    if (!read_flag(c, "flows", &needs_flows) || !check_p2p(c))
        return;
    t = call_job(c, sizeof *t, topology_run, topology_release);
    if (t == NULL)
        return;
    t->job.needs_flows = needs_flows || uri_param(&c->uri, "flows") == NULL;
    call_run(c, SUBJECT_NODE, topology_answered);
}
