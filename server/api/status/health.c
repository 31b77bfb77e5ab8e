/* The health of the node: /livez and /readyz, as etcd and Kubernetes have them, and
 * the work that runs in the background. */
#include "server/api/status/health.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "documents/documents.h"
#include "server/api/auth/login.h"
#include "server/api/findings/findings.h"
#include "server/api/routes.h"
#include "server/api/status/events.h"
#include "server/api/status/node.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"
#include "server/kv/receipts.h"
#include "server/node/consumers.h"
#include "server/services/registry.h"
#include "transfers/transfers.h"

#define STALLED_MS 10000
#define READY_TIMEOUT_MS 2000
#define REPORT_MAX 16384
#define RECENT_MS 600000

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

struct diag {
    struct daemon *daemon;
    struct diag_error errors[DIAG_MAX_ERRORS]; /* a ring */
    uint64_t total;
    uint64_t seen[DIAG_MAX_TASKS]; /* errors of each task at the last look */
    struct peers_task_state told[DIAG_TOLD]; /* the last errors alone */
    struct {
        uint64_t runs, failures;
        uint64_t run_ms, failure_ms; /* wall clock; 0: never */
    } counted[DIAG_MAX_TASKS];
};

/* Tasks whose errors are noted as they happen, and not found by diag_look(). */
static const char *const told_names[DIAG_TOLD] = {
    [DIAG_TRANSFERS] = "transfers",
    [DIAG_DOC_SYNCS] = "docs.sync",
};

/* ---- on the loop: tasks -------------------------------------------------*/

enum err diag_new(struct daemon *daemon, struct diag **out)
{
    struct diag *d = calloc(1, sizeof *d);

    if (d == NULL)
        return ERR_NOMEM;
    d->daemon = daemon;
    *out = d;
    return ERR_OK;
}

void diag_free(struct diag *d)
{
    free(d);
}

void diag_note(struct diag *d, const char *task, const char *text)
{
    struct diag_error *e = &d->errors[d->total++ % DIAG_MAX_ERRORS];

    e->wall_ms = clock_wall_ms();
    snprintf(e->task, sizeof e->task, "%s", task);
    snprintf(e->text, sizeof e->text, "%s", text);
    events_publish(d->daemon->events, &(struct event_facts){
                                          .type = EVENT_TASK_ERROR,
                                          .name = e->task,
                                          .text = e->text,
                                      });
}

enum acl_kind diag_task_kind(const char *task)
{
    if (strcmp(task, told_names[DIAG_TRANSFERS]) == 0)
        return ACL_BLOB;
    return strcmp(task, told_names[DIAG_DOC_SYNCS]) == 0 ? ACL_DOCUMENT
                                                         : ACL_CLUSTER;
}

void diag_told(struct diag *d, enum diag_told task, const char *text)
{
    struct peers_task_state *t = &d->told[task];

    t->last_error_ms = clock_wall_ms();
    snprintf(t->last_error, sizeof t->last_error, "%s", text);
    diag_note(d, told_names[task], text);
}

struct diag_rows {
    struct diag_task *at;
    size_t len;
    uint64_t failures[DIAG_MAX_TASKS]; /* of tasks that only count */
};

static struct peers_task_state *add(struct diag_rows *r, const char *group,
                                    const char *name)
{
    struct diag_task *t = &r->at[r->len++];

    assert(r->len <= DIAG_MAX_TASKS);
    *t = (struct diag_task){0};
    snprintf(t->name, sizeof t->name, "%s%s", group, name);
    return &t->state;
}

static void add_peers(struct diag_rows *r, const struct node *n)
{
    static const char *const names[] = {
#define TASK_NAME(name, text) [PEERS_TASK_##name] = (text),
        PEERS_TASKS(TASK_NAME)
#undef TASK_NAME
    };
    struct peers_stats s;

    if (n->peers == NULL)
        return;
    peers_get_stats(n->peers, &s);
    for (size_t i = 0; i < PEERS_TASK_COUNT; i++)
        *add(r, "", names[i]) = s.tasks[i];
}

/* What others send is no failure of ours. */
static bool is_ours(enum discovery_fault f)
{
    return f != DISCOVERY_FAULT_MALFORMED && f != DISCOVERY_FAULT_LIMIT;
}

static uint64_t sum_failures(const struct discovery_status *s)
{
    uint64_t sum = 0;

    for (size_t f = 0; f < DISCOVERY_FAULT_COUNT; f++)
        sum += is_ours((enum discovery_fault)f) ? s->faults[f] : 0;
    return sum;
}

static uint64_t sum_faults(const struct discovery_status *s)
{
    uint64_t sum = 0;

    for (size_t f = 0; f < DISCOVERY_FAULT_COUNT; f++)
        sum += s->faults[f];
    return sum;
}

static void add_sources(struct diag_rows *r, const struct node *n)
{
    for (size_t k = 0; k < DISCOVERY_KINDS && n->peers != NULL; k++) {
        struct peers_task_state *t =
            add(r, "discovery.", discovery_kind_name((enum discovery_kind)k));
        struct discovery_status s;

        node_discovery_status(n, (enum discovery_kind)k, &s);
        t->errors = sum_faults(&s);
        r->failures[r->len - 1] = sum_failures(&s);
        t->runs = s.runs + r->failures[r->len - 1];
        if (t->errors > 0)
            snprintf(
                t->last_error, sizeof t->last_error, "%s",
                s.error[0] != '\0'
                    ? s.error
                    : "this discovery source has failed; see its fault counts");
    }
}

static void add_node(struct diag_rows *r, const struct node *n)
{
    if (n->peers == NULL)
        return;
    *add(r, "", "p2p.start") = n->p2p.starts;
    *add(r, "", "p2p.addresses") = n->around.looks;
}

static void add_told(struct diag_rows *r, const struct diag *d,
                     enum diag_told task, uint64_t runs, uint64_t errors)
{
    struct peers_task_state *t = add(r, "", told_names[task]);

    *t = d->told[task];
    t->runs = runs;
    t->errors = errors;
}

static void add_all_told(struct diag_rows *r, const struct diag *d)
{
    const struct node *n = d->daemon->node;
    struct blobs_stats b;
    struct docs_stats s;

    transfers_get_stats(n->transfers, &b);
    docs_get_stats(n->docs, &s);
    add_told(r, d, DIAG_TRANSFERS,
             b.transfers_completed + b.transfers_failed + b.transfers_cancelled,
             b.transfers_failed);
    add_told(r, d, DIAG_DOC_SYNCS, s.syncs_ok + s.syncs_failed, s.syncs_failed);
}

/* Tasks that only count get their times from when the counts were seen to rise,
 * a second late at most. */
static void date(struct diag *d, const struct diag_rows *r)
{
    uint64_t now_ms = clock_wall_ms();

    for (size_t i = 0; i < r->len; i++) {
        struct peers_task_state *t = &r->at[i].state;

        if (t->runs > d->counted[i].runs)
            d->counted[i].run_ms = now_ms;
        if (r->failures[i] > d->counted[i].failures)
            d->counted[i].failure_ms = now_ms;
        d->counted[i].runs = t->runs;
        d->counted[i].failures = r->failures[i];
        if (t->last_run_ms == 0)
            t->last_run_ms = d->counted[i].run_ms;
        if (t->last_error_ms == 0)
            t->last_error_ms = d->counted[i].failure_ms;
    }
}

size_t diag_tasks(struct diag *d, struct diag_task *out)
{
    const struct node *n = d->daemon->node;
    struct diag_rows r = {.at = out};

    add_peers(&r, n);
    add_sources(&r, n);
    add_node(&r, n);
    add_all_told(&r, d);
    date(d, &r);
    return r.len;
}

static bool is_told(const char *name)
{
    for (int i = 0; i < DIAG_TOLD; i++) {
        if (strcmp(told_names[i], name) == 0)
            return true;
    }
    return false;
}

void diag_look(struct diag *d)
{
    struct diag_task tasks[DIAG_MAX_TASKS];
    size_t len = diag_tasks(d, tasks);

    for (size_t i = 0; i < len; i++) {
        const struct diag_task *t = &tasks[i];
        bool is_new = t->state.errors > d->seen[i];

        d->seen[i] = t->state.errors;
        if (is_new && !is_told(t->name))
            diag_note(d, t->name, t->state.last_error);
    }
}

size_t diag_errors(const struct diag *d, struct diag_error *out)
{
    size_t len = d->total < DIAG_MAX_ERRORS ? d->total : DIAG_MAX_ERRORS;

    for (size_t i = 0; i < len; i++)
        out[i] = d->errors[(d->total - 1 - i) % DIAG_MAX_ERRORS];
    return len;
}

uint64_t diag_total(const struct diag *d)
{
    return d->total;
}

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
    reply_invalid(c, "?verbose", "the parameter takes no value");
    return false;
}

static const char *loop_fault(const struct call *c)
{
    return daemon_loop_age_ms(c->daemon) > STALLED_MS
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

/* A time yet to come is one of a clock that was wrong. */
bool diag_is_recent(uint64_t wall_ms)
{
    uint64_t now = clock_wall_ms();

    return wall_ms <= now && now - wall_ms < RECENT_MS;
}

/* They are kept by the store; what can be wrong with them alone is that others
 * do not get them. */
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
