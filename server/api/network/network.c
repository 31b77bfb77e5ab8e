/* The network around this node: the results of each discovery source. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/loop.h"
#include "base/text.h"
#include "discovery/discovery.h"
#include "peers/peers.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/http/json.h"
#include "server/http/reply.h"

/* A discovered node, with its times converted to the wall clock. */
struct seen_node {
    struct sighting s;
    uint64_t since_wall_ms, last_wall_ms;
};

struct source_copy {
    const char *name;
    bool is_enabled;
    const char *state;
    uint64_t since_wall_ms; /* 0: unknown */
    char error[256];
    bool is_announced;
    uint64_t runs, discovered;
    struct source_fault {
        const char *name;
        uint64_t count;
    } faults[DISCOVERY_FAULT_COUNT + 1];
    size_t faults_len;
    struct seen_node *seen;
    size_t seen_len;
};

/* The sources of discovery.h, and "exchange". */
#define SOURCES (DISCOVERY_KINDS + 1)
struct discovery_job {
    struct http_job job;
    /* ---- */
    struct source_copy sources[SOURCES];
};

/* ---- on the loop --------------------------------------------------------*/

/* Simultaneous readings of the loop's clock and the wall clock. */
struct now {
    uint64_t loop_ms, wall_ms;
};

static struct now now_of(const struct node *n)
{
    return (struct now){.loop_ms = loop_now_ms(n->loop),
                        .wall_ms = clock_wall_ms()};
}

static uint64_t wall_of(const struct now *now, uint64_t loop_ms)
{
    uint64_t age = now->loop_ms > loop_ms ? now->loop_ms - loop_ms : 0;

    return now->wall_ms > age ? now->wall_ms - age : 0;
}

struct network_gathering {
    const struct node *node;
    struct hosts *hosts;
    struct source_copy *source;
    struct now now;
    size_t max;
};

static void add_seen(const struct sighting *s, void *arg)
{
    struct network_gathering *g = arg;
    struct source_copy *c = g->source;

    if (c->seen_len == g->max)
        return;
    c->seen[c->seen_len++] =
        (struct seen_node){.s = *s,
                           .since_wall_ms = wall_of(&g->now, s->since_ms),
                           .last_wall_ms = wall_of(&g->now, s->last_ms)};
}

/* The DHT is queried only for a node that cannot be reached, so the result remains after the node
 * has moved and reconnected. Keep only the addresses that a connected node still announces. */
static void drop_outdated(const struct node *n, struct node_addr *seen)
{
    const struct record_key key = {.origin = seen->id,
                                   .kind = RECORD_ADDRESSES};
    const struct records_entry *e =
        records_get(core_records(peers_core(n->peers)), &key);
    const struct peer *p = peers_get(n->peers, &seen->id);
    struct record_addresses *a;
    size_t kept = 0;

    if (e == NULL || p == NULL || p->state != PEER_CONNECTED)
        return;
    a = malloc(sizeof *a);
    if (a != NULL && record_read_addresses(&e->record, a) == ERR_OK) {
        for (size_t i = 0; i < seen->len; i++)
            for (size_t k = 0; k < a->node.len; k++)
                if (addr_equal(&seen->addrs[i], &a->node.addrs[k])) {
                    seen->addrs[kept++] = a->node.addrs[k];
                    break;
                }
        seen->len = kept;
    }
    free(a);
}

/* An item of the DHT contains only addresses. */
static void add_seen_in_dht(const struct sighting *found, void *arg)
{
    const struct network_gathering *g = arg;
    const char *name = hosts_name(g->hosts, &found->node.id);
    struct sighting s = *found;

    utf8_copy_text(s.name, sizeof s.name, name, strlen(name));
    drop_outdated(g->node, &s.node);
    if (s.node.len > 0)
        add_seen(&s, arg);
}

static void add_fault(struct source_copy *c, const char *name, uint64_t count)
{
    c->faults[c->faults_len].name = name;
    c->faults[c->faults_len++].count = count;
}

static enum err copy_source(const struct daemon *d, enum discovery_kind k,
                            struct source_copy *c)
{
    const struct node *n = d->node;
    struct network_gathering g = {
        .node = n, .hosts = d->hosts, .source = c, .now = now_of(n)};
    struct discovery_status s;

    node_discovery_status(n, k, &s);
    c->name = discovery_kind_name(k);
    c->is_enabled = node_discovery_is_on(n, k);
    c->state = discovery_state_name(s.state);
    c->since_wall_ms = n->discovery != NULL ? wall_of(&g.now, s.since_ms) : 0;
    memcpy(c->error, s.error, sizeof c->error);
    c->is_announced = s.is_announced;
    c->runs = s.runs;
    c->discovered = s.discovered;
    for (int f = 0; f < DISCOVERY_FAULT_COUNT; f++)
        add_fault(c, discovery_fault_name((enum discovery_fault)f),
                  s.faults[f]);
    g.max = (size_t)s.sightings;
    c->seen = calloc(g.max + 1, sizeof *c->seen);
    if (c->seen == NULL)
        return ERR_NOMEM;
    if (n->discovery != NULL)
        discovery_each(n->discovery, k,
                       k == DISCOVERY_DHT ? add_seen_in_dht : add_seen, &g);
    return ERR_OK;
}

/* Copy a record in which another node describes itself; peers forward such records. */
static void copy_record(const struct node *n, const struct records_entry *e,
                        struct network_gathering *g)
{
    struct record_addresses *a;
    struct sighting s = {0};

    if (e->record.key.kind != RECORD_ADDRESSES ||
        node_id_equal(&e->record.key.origin, &n->key.id))
        return;
    a = malloc(sizeof *a);
    if (a == NULL)
        return;
    if (record_read_addresses(&e->record, a) == ERR_OK) {
        const char *slash = strchr(a->agent, '/');

        s.node = a->node;
        snprintf(s.name, sizeof s.name, "%s", a->name);
        snprintf(s.version, sizeof s.version, "%s",
                 slash != NULL ? slash + 1 : a->agent);
        s.since_ms = s.last_ms = e->made_ms;
        add_seen(&s, g);
    }
    free(a);
}

static enum err copy_exchange(const struct node *n, struct source_copy *c)
{
    const struct records *rs = core_records(peers_core(n->peers));
    const struct record_key own = {.origin = n->key.id,
                                   .kind = RECORD_ADDRESSES};
    struct network_gathering g = {.source = c, .now = now_of(n)};
    const struct records_entry *e;
    struct peers_stats s;
    size_t it = 0;

    peers_get_stats(n->peers, &s);
    c->name = "exchange";
    c->is_enabled = n->config->peers.is_exchange_on;
    c->state = discovery_state_name(
        c->is_enabled && n->quic != NULL ? DISCOVERY_RUNNING : DISCOVERY_OFF);
    c->is_announced = c->is_enabled && records_get(rs, &own) != NULL;
    c->runs = s.tasks[PEERS_TASK_RECORDS].runs;
    memcpy(c->error, s.tasks[PEERS_TASK_RECORDS].last_error, sizeof c->error);
    c->discovered = s.core.discovered[PEER_SOURCE_EXCHANGE];
    add_fault(c, "refused", s.core.records_refused);
    g.max = records_len(rs);
    c->seen = calloc(g.max + 1, sizeof *c->seen);
    if (c->seen == NULL)
        return ERR_NOMEM;
    while ((e = records_next(rs, &it)) != NULL)
        copy_record(n, e, &g);
    return ERR_OK;
}

static void discovery_run(void *arg)
{
    struct discovery_job *d = arg;
    const struct node *n = d->job.node;
    enum err e = ERR_OK;

    for (int k = 0; k < DISCOVERY_KINDS && e == ERR_OK; k++)
        e = copy_source(d->job.daemon, (enum discovery_kind)k, &d->sources[k]);
    if (e == ERR_OK)
        e = copy_exchange(n, &d->sources[DISCOVERY_KINDS]);
    job_finish(&d->job, e);
}

static void discovery_release(void *arg)
{
    struct discovery_job *d = arg;

    for (size_t i = 0; i < SOURCES; i++)
        free(d->sources[i].seen);
}

/* ---- http: discovery ----------------------------------------------------*/

static json_t *sighting(const struct seen_node *n)
{
    return json_pack(
        "{s:o, s:o, s:o, s:o, s:o, s:o}", "id", json_node_id(&n->s.node.id),
        "name", json_text(n->s.name), "version", json_text(n->s.version),
        "addresses", json_addresses(n->s.node.addrs, n->s.node.len), "since",
        json_time(n->since_wall_ms), "last_seen", json_time(n->last_wall_ms));
}

static json_t *json_source(const struct source_copy *s)
{
    json_t *faults = json_object();

    for (size_t i = 0; i < s->faults_len; i++)
        faults =
            json_put(faults, s->faults[i].name, json_u64(s->faults[i].count));
    return json_pack("{s:s, s:b, s:s, s:o, s:o, s:b, s:o, s:o, s:o, s:o}",
                     "name", s->name, "enabled", (int)s->is_enabled, "state",
                     s->state, "since", json_time(s->since_wall_ms), "error",
                     json_text(s->error), "announced", (int)s->is_announced,
                     "runs", json_u64(s->runs), "discovered",
                     json_u64(s->discovered), "faults", faults, "sightings",
                     json_list(s->seen, s->seen_len, sighting));
}

static void discovery_answered(struct call *c)
{
    const struct discovery_job *d = c->job;

    reply_json(c, 200,
               json_pack("{s:o}", "sources",
                         json_list(d->sources, SOURCES, json_source)));
}

void handle_discovery(struct call *c)
{
    if (check_p2p(c) && call_job(c, sizeof(struct discovery_job), discovery_run,
                                 discovery_release))
        call_run(c, SUBJECT_NODE, discovery_answered);
}
