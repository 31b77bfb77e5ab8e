/* The node itself: its addresses and version, and starting and stopping p2p. */
#include "server/api/status/node.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/feature_level.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"
#include "server/node/limits.h"

#define OBSERVED_MAX 16

/* The identity and addresses of this node. */
struct node_job {
    struct http_job job;
    /* ---- */
    struct node_addr node; /* as advertised to peers */
    struct addr bound[QUIC_MAX_SOCKETS];
    size_t bound_len;
    enum p2p_state p2p;
    char p2p_error[ERRMSG_MAX];
    struct errmsg proxy_error;
    char not_bound[ERRMSG_MAX]; /* as quic_unbound() */
    struct addr observed[OBSERVED_MAX];
    size_t observed_len;
    struct relay_candidate relays[RELAY_CANDIDATES_MAX];
    size_t relays_len;
    uint64_t connected, known; /* peers */
    const char *cluster;       /* node_cluster_state() */
    char cluster_name[CLUSTER_NAME_MAX + 1];
    json_t *feature_level;
    struct provision_status join;
    struct errmsg split;
    bool has_clone; /* another node uses this node's key */
    struct addr clone;
};

/* Start or stop p2p. Errors as of node_p2p_wish(), with `em`. */
struct p2p_job {
    struct http_job job;
    struct p2p_wish wish;
    /* ---- */
    bool is_running;
    struct addr bound[QUIC_MAX_SOCKETS];
    size_t bound_len;
};

/* ---- on the loop: the node ----------------------------------------------*/

static void count_peers(const struct node *n, struct node_job *job)
{
    struct peers_stats s;

    if (n->peers == NULL)
        return;
    peers_get_stats(n->peers, &s);
    job->connected = s.core.peers[PEER_CONNECTED];
    for (int i = 0; i < PEER_STATES; i++)
        job->known += s.core.peers[i];
    job->observed_len = peers_observed(n->peers, job->observed, OBSERVED_MAX);
    job->relays_len = node_relay_candidates(n, job->relays);
    job->has_clone = peers_clone(n->peers, &job->clone);
    if (n->tunnels.proxy_error != NULL)
        err_set(&job->proxy_error, "%s",
                n->tunnels.proxy_error(n->tunnels.arg));
    (void)peers_describe_split(n->peers, &job->split);
}

json_t *json_feature_level(const struct node *n)
{
    if (n->cluster.now == NULL || !node_is_member(n, &n->key.id))
        return json_null();
    return json_pack("{s:i, s:i, s:[]}", "current", FEATURE_LEVEL, "supported",
                     FEATURE_LEVEL, "held_back_by");
}

static void node_release(void *arg)
{
    struct node_job *job = arg;

    json_decref(job->feature_level);
}

json_t *json_provision(const struct provision_status *s)
{
    if (s->state == PROVISION_OFF)
        return json_null();
    return json_pack("{s:s, s:o, s:o, s:s}", "state",
                     provision_state_name(s->state), "reason",
                     json_text(s->reason.text), "failed_attempts",
                     json_u64(s->attempts), "source", s->source);
}

static void node_run(void *arg)
{
    struct node_job *job = arg;
    struct node *n = job->job.node;
    enum err e = node_p2p_own(n, &job->node);

    job->bound_len = node_p2p_bound(n, job->bound, QUIC_MAX_SOCKETS);
    job->cluster = node_cluster_state(n);
    node_provision_status(n, &job->join);
    job->feature_level = json_feature_level(n);
    if (n->cluster.now != NULL)
        memcpy(job->cluster_name, n->cluster.now->name,
               sizeof job->cluster_name);
    job->p2p = node_p2p_state(n);
    snprintf(job->p2p_error, sizeof job->p2p_error, "%s", node_p2p_error(n));
    snprintf(job->not_bound, sizeof job->not_bound, "%s",
             node_p2p_not_bound(n));
    count_peers(n, job);
    job_finish(&job->job, e);
}

static void on_p2p(struct p2p_wish *w, enum err e)
{
    struct p2p_job *job = LIST_ENTRY(w, struct p2p_job, wish);
    const struct node *n = job->job.node;

    if (job_is_open(&job->job)) {
        job->is_running = node_p2p_state(n) == P2P_RUNNING;
        job->bound_len = node_p2p_bound(n, job->bound, QUIC_MAX_SOCKETS);
        job->job.em = w->em;
    }
    job_finish(&job->job, e);
}

static void p2p_run(void *arg)
{
    struct p2p_job *job = arg;

    job->wish.done = on_p2p;
    node_p2p_wish(job->job.node, &job->wish);
}

/* ---- http: the node -----------------------------------------------------*/

json_t *json_node_ticket(const struct node_addr *node, enum ticket_kind kind)
{
    struct ticket t = {.kind = kind, .node = *node};
    char text[TICKET_TEXT_SIZE];

    ticket_format(&t, text);
    return json_string(text);
}

/* Split "a: reason; b: reason" into a list. */
static json_t *split(const char *text)
{
    json_t *out = json_array();

    while (*text != '\0') {
        const char *end = strstr(text, "; ");
        size_t len = end != NULL ? (size_t)(end - text) : strlen(text);

        out = json_push(out, json_stringn(text, len));
        text += len + (end != NULL ? 2 : 0);
    }
    return out;
}

static json_t *p2p_info(const struct node_job *job)
{
    return json_pack(
        "{s:b, s:s, s:o, s:o, s:o, s:s*}", "enabled",
        (int)(job->p2p != P2P_DISABLED), "state", p2p_state_name(job->p2p),
        "error", json_text(job->p2p_error), "listening",
        json_addresses(job->bound, job->bound_len), "not_bound",
        split(job->not_bound), "proxy_error",
        *job->proxy_error.text != '\0' ? job->proxy_error.text : NULL);
}

static json_t *relay_candidates(const struct node_job *job)
{
    json_t *out = json_array();

    for (size_t i = 0; i < job->relays_len; i++) {
        const struct relay_candidate *r = &job->relays[i];

        out = json_push(
            out, json_pack("{s:o, s:o, s:s, s:o, s:o}", "id",
                           json_node_id(&r->id), "name", json_text(r->name),
                           "state", r->relayed_peers > 0 ? "in_use" : "standby",
                           "relayed_peers", json_u64(r->relayed_peers),
                           "rtt_ms", json_ms(r->rtt_us)));
    }
    return out;
}

static json_t *http_not_bound(const struct api *api)
{
    json_t *out = json_array();
    const char *why;

    for (size_t i = 0; (why = api_not_bound(api, i)) != NULL; i++)
        out = json_push(out, json_string(why));
    return out;
}

/* Returns null if no listener needs a certificate. */
static json_t *http_certificate(struct api *api)
{
    struct http_tls *tls = api_tls(api);
    struct errmsg problem;
    uint64_t expires_ms;

    if (tls == NULL)
        return json_null();
    http_tls_state(tls, &expires_ms, &problem);
    return json_pack("{s:o, s:o}", "expires", json_time(expires_ms), "problem",
                     json_text(problem.text));
}

/* The addresses of this node, and its connections to peers. */
static json_t *network_info(const struct call *c, const struct node_job *job)
{
    struct addr http[CONFIG_MAX_ADDRS + 1];
    size_t http_len = api_bound(c->api, http, CONFIG_MAX_ADDRS);

    http_len += api_remote(c->api, &http[http_len], NULL);
    return json_pack(
        "{s:{s:s, s:b, s:o, s:O, s:o, s:o}, s:o, s:o, s:o, s:o, s:o, s:s, "
        "s:{s:o, s:o}, s:o, s:o, s:o, s:o, s:b, s:o, s:o, s:o}",
        "cluster", "state", job->cluster, "consumer",
        (int)atomic_load(&c->daemon->node->cluster.consumers.includes_self),
        "name", json_text(job->cluster_name), "feature_level",
        job->feature_level, "join", json_provision(&job->join), "split",
        json_text(job->split.text), "addresses",
        json_addresses(job->node.addrs, job->node.len), "observed_addresses",
        json_addresses(job->observed, job->observed_len), "relay_candidates",
        relay_candidates(job), "clones",
        json_addresses(&job->clone, job->has_clone), "p2p", p2p_info(job),
        "p2p_state", p2p_state_name(job->p2p), "peers", "connected",
        json_u64(job->connected), "known", json_u64(job->known), "http",
        http_len > 0 ? json_address(&http[0]) : json_string(""),
        "http_listening", json_addresses(http, http_len), "http_socket",
        json_text(api_socket(c->api)), "http_certificate",
        http_certificate(c->api), "http_protected",
        !c->config->http_insecure ||
            users_require_login(access_users(api_access(c->api))),
        "http_not_bound", http_not_bound(c->api), "ticket",
        json_node_ticket(&job->node, TICKET_NODE), "endpoint_ticket",
        json_node_ticket(&job->node, TICKET_ENDPOINT));
}

/* A client cannot resolve a relative `data_dir`, because its working directory is not the node's.
 * Returns null if the node's working directory has no path, or none that is UTF-8. */
static json_t *data_path(const char *data_dir)
{
    char cwd[PATH_MAX];
    json_t *path = NULL;

    if (*data_dir == '/')
        path = json_string(data_dir);
    else if (getcwd(cwd, sizeof cwd) != NULL)
        path = json_sprintf("%s/%s", cwd[1] != '\0' ? cwd : "", data_dir);
    return path != NULL ? path : json_null();
}

static void node_answered(struct call *c)
{
    const struct node *n = c->daemon->node;
    json_t *doc = json_pack(
        "{s:o, s:s, s:s, s:s, s:s, s:o, s:o, s:o}", "id",
        json_node_id(&n->key.id), "name", n->name, "version", FIRN_VERSION,
        "state", job_queue_is_closed(c->daemon->jobs) ? "stopping" : "running",
        "data_dir", n->data_dir, "data_path", data_path(n->data_dir),
        "uptime_s", json_u64((clock_mono_ms() - n->started_mono_ms) / 1000),
        "started", json_time(n->started_wall_ms));

    reply_json(c, 200, json_merge(doc, network_info(c, c->job)));
}

void handle_node(struct call *c)
{
    if (call_job(c, sizeof(struct node_job), node_run, node_release))
        call_run(c, SUBJECT_NODE, node_answered);
}

/* ---- http: version, p2p -------------------------------------------------*/

void handle_version(struct call *c)
{
    reply_json(c, 200,
               json_pack("{s:s, s:s, s:[s, s], s:{s:s, s:s}}", "version",
                         FIRN_VERSION, "api", "v1", "alpns", BLOBS_ALPN,
                         NODE_ALPN, "libraries", "libmicrohttpd",
                         MHD_get_version(), "jansson", jansson_version_str()));
}

static void p2p_answered(struct call *c)
{
    const struct p2p_job *job = c->job;

    reply_json(c, 200,
               json_pack("{s:b, s:o}", "running", (int)job->is_running, "p2p",
                         json_addresses(job->bound, job->bound_len)));
}

static void switch_p2p(struct call *c, bool is_on)
{
    struct p2p_job *job;

    if (!check_p2p(c))
        return;
    job = call_job(c, sizeof *job, p2p_run, NULL);
    if (job == NULL)
        return;
    job->wish.run = is_on;
    call_run(c, SUBJECT_P2P, p2p_answered);
}

void handle_p2p_start(struct call *c)
{
    switch_p2p(c, true);
}

void handle_p2p_stop(struct call *c)
{
    switch_p2p(c, false);
}
