/* The health of the node: /livez and /readyz, as etcd and Kubernetes have them, and
 * the work that runs in the background. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "documents/documents.h"
#include "server/api/auth/login.h"
#include "server/api/routes.h"
#include "server/api/status/events.h"
#include "server/api/status/node.h"
#include "server/findings/findings.h"
#include "server/fleet/kv/receipts.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"
#include "server/node/consumers.h"
#include "server/services/registry.h"
#include "transfers/transfers.h"

#define READY_TIMEOUT_MS 2000
#define REPORT_MAX 16384

struct tasks_job {
    struct http_job job;
    /* ---- */
    struct diag_task items[DIAG_MAX_TASKS];
    size_t len;
};

struct errors_job {
    struct http_job job;
    /* ---- */
    struct diag_error items[DIAG_MAX_ERRORS];
    size_t len;
    uint64_t total;
};

/* ---- on the loop: tasks -------------------------------------------------*/

static void tasks_run(void *arg)
{
    struct tasks_job *tasks = arg;

    tasks->len = diag_tasks(tasks->job.daemon->diag, tasks->items);
    job_finish(&tasks->job, ERR_OK);
}

static void errors_run(void *arg)
{
    struct errors_job *errors = arg;

    errors->len = diag_errors(errors->job.daemon->diag, errors->items);
    errors->total = diag_total(errors->job.daemon->diag);
    job_finish(&errors->job, ERR_OK);
}

/* ---- http: a report, one line for each component ------------------------*/

struct health_report {
    struct call *call;
    struct buf text;
    bool is_well;
};

static bool is_excluded(const struct call *c, const char *component)
{
    for (size_t i = 0; i < c->uri.params_len; i++) {
        if (strcmp(c->uri.params[i].name, "exclude") == 0 &&
            strcmp(c->uri.params[i].value, component) == 0)
            return true;
    }
    return false;
}

static void report_open(struct health_report *r, struct call *c)
{
    r->call = c;
    r->is_well = true;
    buf_init(&r->text, REPORT_MAX);
}

/* `why` is NULL for a component that is well. */
static void report_add(struct health_report *r, const char *component,
                       const char *why)
{
    bool excluded = is_excluded(r->call, component);

    if (excluded)
        (void)!buf_printf(&r->text, "[+]%s excluded\n", component);
    else if (why == NULL)
        (void)!buf_printf(&r->text, "[+]%s ok\n", component);
    else
        (void)!buf_printf(&r->text, "[-]%s failed: %s\n", component, why);
    if (!excluded && why != NULL)
        r->is_well = false;
}

/* Not all of its work is done; the node is ready nevertheless. */
static void report_degraded(struct health_report *r, const char *component,
                            const char *why)
{
    if (is_excluded(r->call, component))
        report_add(r, component, NULL);
    else
        (void)!buf_printf(&r->text, "[!]%s degraded: %s\n", component, why);
}

/* One word when all is well and nobody asked for more. */
static void report_reply(struct health_report *r, const char *check)
{
    bool is_brief = r->is_well && uri_param(&r->call->uri, "verbose") == NULL;

    if (is_brief)
        reply_text(r->call, 200, "text/plain; charset=utf-8", "ok\n", 3);
    else if (buf_printf(&r->text, "%s check %s\n", check,
                        r->is_well ? "passed" : "failed") != ERR_OK)
        reply_err(r->call, ERR_NOMEM, SUBJECT_NODE, NULL);
    else
        reply_text(r->call, r->is_well ? 200 : 503, "text/plain; charset=utf-8",
                   (const char *)r->text.ptr, r->text.len);
    reply_header(r->call, "Cache-Control", "no-store");
    buf_clear(&r->text);
}

static bool check_params(struct call *c)
{
    const char *verbose = uri_param(&c->uri, "verbose");

    if (verbose == NULL || *verbose == '\0' || strcmp(verbose, "true") == 0)
        return true;
    return refuse_param(c, "verbose", "the parameter takes no value");
}

static const char *loop_fault(const struct call *c)
{
    return daemon_is_stalled(c->daemon)
               ? "the event loop has been stalled for 10 seconds"
               : NULL;
}

/* ---- http: /livez and /readyz -------------------------------------------*/

void handle_livez(struct call *c)
{
    struct health_report r;

    if (!check_params(c))
        return;
    /* Not asked on the loop: if that hangs, so would the answer. */
    report_open(&r, c);
    report_add(&r, "loop", loop_fault(c));
    report_reply(&r, "livez");
}

/* Adds the line of a component that has a finding. Returns false if it has none. */
static bool report_finding(struct health_report *r, const char *component)
{
    const struct findings *f = r->call->job;
    const char *name, *problem;
    json_t *item;
    size_t i;
    int is_ready;

    json_array_foreach(f->items, i, item)
    {
        if (json_unpack(item, "{s:s, s:s, s:b}", "component", &name, "problem",
                        &problem, "ready", &is_ready) != 0 ||
            strcmp(name, component) != 0)
            continue;
        (is_ready ? report_degraded : report_add)(r, component, problem);
        return true;
    }
    return false;
}

/* `is_listed`: the component has a line even without a finding. */
static void report_component(struct health_report *r, const char *component,
                             bool is_listed)
{
    if (!report_finding(r, component) && is_listed)
        report_add(r, component, NULL);
}

static void report_p2p(struct health_report *r, const struct stats_job *s)
{
    if ((s->p2p == P2P_STOPPED || s->p2p == P2P_DISABLED) &&
        !is_excluded(r->call, "p2p"))
        (void)!buf_printf(&r->text, "[+]p2p off (%s)\n",
                          s->p2p == P2P_STOPPED ? "stopped by request"
                                                : "p2p.enabled=false");
    else
        report_component(r, "p2p", true);
}

/* A source may work and yet have had trouble with one entry, or for a moment;
 * that is told, but does not make it worse than it is. */
static void report_running(struct health_report *r, const char *name,
                           const char *trouble)
{
    if (trouble[0] == '\0' || is_excluded(r->call, name))
        report_add(r, name, NULL);
    else
        (void)!buf_printf(&r->text, "[+]%s ok; last error: %s\n", name,
                          trouble);
}

static void report_source(struct health_report *r, enum discovery_kind k,
                          const struct discovery_status *s)
{
    const char *name = discovery_kind_name(k);

    if (s->state == DISCOVERY_OFF && !is_excluded(r->call, name))
        (void)!buf_printf(&r->text, "[+]%s off\n", name);
    else if (!report_finding(r, name))
        report_running(r, name, s->error);
}

static void report_docs(struct health_report *r, const struct stats_job *s)
{
    const char *trouble = "";

    for (size_t i = 0; i < s->tasks_len; i++) {
        const struct diag_task *t = &s->tasks[i];

        if (strcmp(t->name, "docs.sync") == 0 &&
            diag_is_recent(t->state.last_error_ms))
            trouble = t->state.last_error;
    }
    report_running(r, "docs", trouble);
}

struct ready_job {
    struct findings findings;
    bool has_cluster, is_consumer, has_receipts;
};

static void ready_run(void *arg)
{
    struct ready_job *j = arg;
    const struct node *n = j->findings.stats.job.node;

    j->has_cluster = node_has_cluster(n);
    j->is_consumer = node_is_consumer(n, &n->key.id);
    j->has_receipts = receipts_are_supported(n);
    findings_run(&j->findings);
}

/* A client with several URLs chooses a member by these headers, before it sends its token. */
static void add_member_headers(struct call *c, const struct ready_job *j)
{
    reply_header(c, "X-Firn-Member",
                 !j->has_cluster  ? "none"
                 : j->is_consumer ? "consumer"
                 : j->findings.stats.keys.write == ERR_UNREACHABLE
                     ? "no_majority"
                     : "ready");
    if (j->has_receipts)
        reply_header(c, "X-Firn-Idempotent", "true");
}

static void ready_answered(struct call *c)
{
    const struct stats_job *s = c->job;
    enum err e = s->job.err;
    struct health_report r;

    report_open(&r, c);
    report_add(&r, "loop",
               e == ERR_TIMEOUT ? "the event loop is not responding"
                                : loop_fault(c));
    if (e == ERR_OK) {
        if (s->copies.shortage.unreadable > 0)
            report_component(&r, "images", true);
        report_component(&r, "store", true);
        report_docs(&r, s);
        report_component(&r, "cluster", false);
        report_component(&r, "join",
                         s->join.state != PROVISION_OFF && !s->join.has_left);
        report_component(&r, "keys",
                         s->keys.write == ERR_OK &&
                             *s->keys_missing.text == '\0');
        if (s->copies.shortage.unreadable == 0)
            report_component(&r, "images", s->copies.images > 0);
        report_p2p(&r, s);
        report_component(&r, "identity", false);
        for (int k = 0; k < DISCOVERY_KINDS && s->has_peers; k++)
            report_source(&r, (enum discovery_kind)k, &s->discovery[k]);
    }
    if (e == ERR_CLOSED)
        report_add(&r, "http", "the node is stopping");
    else
        report_component(&r, "http", true);
    report_reply(&r, "readyz");
    if (e == ERR_OK)
        add_member_headers(c, c->job);
}

void handle_readyz(struct call *c)
{
    struct findings *f;

    if (!check_params(c))
        return;
    call_find_caller(c); /* the names of images need a login */
    f = call_job(c, sizeof(struct ready_job), ready_run, findings_release);
    if (f == NULL)
        return;
    f->stats.job.timeout_ms = READY_TIMEOUT_MS;
    call_run_any(c, ready_answered);
}

/* ---- http: tasks, errors, services --------------------------------------*/

/* The text of an error can contain a hash or the name of a document. */
static void hide_error(const struct call *c, const char *task, char *text,
                       size_t size)
{
    if (*text != '\0' && !caller_may_read(&c->caller, diag_task_kind(task)))
        snprintf(text, size, DIAG_HIDDEN);
}

static json_t *task(const struct diag_task *t)
{
    const struct peers_task_state *s = &t->state;

    return json_pack("{s:s, s:o, s:o, s:o, s:o, s:o}", "name", t->name, "runs",
                     json_u64(s->runs), "errors", json_u64(s->errors),
                     "last_run", json_time(s->last_run_ms), "last_error",
                     json_text(s->last_error), "last_error_at",
                     json_time(s->last_error_ms));
}

static void tasks_answered(struct call *c)
{
    struct tasks_job *tasks = c->job;

    for (size_t i = 0; i < tasks->len; i++) {
        struct diag_task *t = &tasks->items[i];

        hide_error(c, t->name, t->state.last_error, sizeof t->state.last_error);
    }
    reply_items(c, json_list(tasks->items, tasks->len, task),
                ITEMS_BY_POSITION);
}

void handle_diag_tasks(struct call *c)
{
    if (call_job(c, sizeof(struct tasks_job), tasks_run, NULL))
        call_run(c, SUBJECT_NODE, tasks_answered);
}

static json_t *error(const struct diag_error *e, uint64_t seq)
{
    return json_pack("{s:o, s:o, s:s, s:s}", "seq", json_u64(seq), "time",
                     json_time(e->wall_ms), "task", e->task, "text", e->text);
}

static void errors_answered(struct call *c)
{
    struct errors_job *errors = c->job;
    json_t *items = json_array();

    for (size_t i = 0; i < errors->len; i++) {
        struct diag_error *e = &errors->items[i];

        hide_error(c, e->task, e->text, sizeof e->text);
        items = json_push(items, error(e, errors->total - i));
    }
    reply_items_object(c,
                       json_pack("{s:o, s:o}", "total", json_u64(errors->total),
                                 "items", items),
                       "-seq");
}

void handle_diag_errors(struct call *c)
{
    if (call_job(c, sizeof(struct errors_job), errors_run, NULL))
        call_run(c, SUBJECT_NODE, errors_answered);
}

/* Addresses and leases are omitted, because only an admin may read them. */
static json_t *json_services(struct registry *registry)
{
    struct registration all[SERVICES_MAX];
    size_t len = registry_copy(registry, all);
    json_t *out = json_array();

    for (size_t i = 0; i < len; i++)
        out = json_push(
            out, json_pack("{s:s, s:o, s:o}", "name", all[i].name, "delivered",
                           json_u64(all[i].calls.delivered), "not_delivered",
                           json_u64(all[i].calls.not_delivered)));
    return out;
}

static void services_answered(struct call *c)
{
    const struct stats_job *stats = c->job;
    const struct core_stats *s = &stats->peers.core;
    json_t *types = json_array();

    for (int t = 1; t < NODE_MSG_TYPE_END; t++)
        types =
            json_push(types, json_pack("{s:i, s:s, s:o, s:o}", "type", t,
                                       "name", node_msg_type_name((uint64_t)t),
                                       "rx", json_u64(s->frames_rx[t]), "tx",
                                       json_u64(s->frames_tx[t])));
    reply_items_object(c,
                       json_pack("{s:s, s:o, s:o, s:o, s:o, s:o}", "protocol",
                                 NODE_ALPN, "items", types, "unknown",
                                 json_u64(s->frames_unknown), "malformed",
                                 json_u64(s->frames_malformed), "limited",
                                 json_u64(s->frames_limited), "services",
                                 json_services(c->daemon->registry)),
                       "type");
}

void handle_diag_services(struct call *c)
{
    if (check_p2p(c) &&
        call_job(c, sizeof(struct stats_job), stats_run, stats_release))
        call_run(c, SUBJECT_NODE, services_answered);
}
