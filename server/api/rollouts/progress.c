/* The routes that read rollouts: the status, the wait for it, its stream, and the list.
 *
 * Each request first reads the rule and the channel, or the record, from the leader, so that it sees
 * a change that its client has just made on another member. */
#include "server/api/rollouts/progress.h"

#include <stdlib.h>
#include <string.h>

#include "server/api/auth/login.h"
#include "server/api/cluster/kv.h"
#include "server/api/long_poll.h"
#include "server/api/routes.h"
#include "server/api/status/events.h"
#include "server/daemon.h"
#include "server/fleet/configurations/configs.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/kv/walk.h"
#include "server/fleet/modules.h"
#include "server/fleet/release/reports.h"
#include "server/fleet/rollout/channels.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/fleet/rollout/rules.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define STREAM_MS 500
/* The time for reading the reports of followers from the local keys. */
#define READ_MS 10000

struct status_job {
    struct http_job job;
    struct rollout_view view;
    struct kv_walk walk;
    struct long_poll poll;
    bool waits, is_stream;
    bool is_stale; /* the leader has not responded */
    /* ---- */
    enum err err; /* of the latest reading */
    struct rollout_reading reading;
};

/* ---- one response ---------------------------------------------------------*/

static bool has_result(struct long_poll *p)
{
    struct status_job *j = LIST_ENTRY(p, struct status_job, poll);

    json_decref(j->reading.json);
    j->err = view_read(&j->view, &j->reading);
    return j->err != ERR_AGAIN && (j->err != ERR_OK || !j->waits ||
                                   j->reading.outcome != OUTCOME_OPEN);
}

static void close_view(struct long_poll *p)
{
    view_close(&LIST_ENTRY(p, struct status_job, poll)->view);
}

static void on_reports(void *arg)
{
    struct status_job *j = arg;

    if (j->view.watch != NULL && has_result(&j->poll))
        long_poll_end_soon(&j->poll);
}

static void start_poll(enum err e, void *arg)
{
    struct status_job *j = arg;

    j->view.is_confirmed = !j->is_stale;
    if (e != ERR_OK || j->is_stream || !job_is_open(&j->job)) {
        kv_describe_err(&j->job, e, true);
        job_finish(&j->job, e);
        return;
    }
    j->poll.is_ready = has_result;
    j->poll.detach = close_view;
    j->poll.source = LONG_POLL_CONFIGS;
    if (!j->waits)
        j->poll.wait_ms = READ_MS;
    if (!long_poll_start(&j->poll, &j->job))
        return;
    e = view_open(&j->view, j->job.daemon, on_reports, j);
    if (e != ERR_OK || has_result(&j->poll))
        long_poll_end(&j->poll, e);
}

static void on_record(enum err e, void *arg)
{
    struct status_job *j = arg;
    const struct configuration *c;

    if ((e == ERR_OK || e == ERR_AGAIN) && job_is_open(&j->job)) {
        c = configs_find(j->job.daemon->fleet->configs, j->view.rule.name);
        j->is_stale = e == ERR_AGAIN;
        j->view.revision = c != NULL ? c->key_revision : 0;
        e = c != NULL && c->stored.len > 0     ? ERR_OK
            : e == ERR_OK                      ? ERR_NOT_FOUND
            : j->job.node->cluster.now != NULL ? ERR_UNREACHABLE
                                               : ERR_UNSUPPORTED;
    }
    start_poll(e, j);
}

static bool take_rule(struct kv_walk *w, const struct kv_entry *entry)
{
    struct status_job *j = LIST_ENTRY(w, struct status_job, walk);

    if (job_is_open(&j->job) &&
        slice_equal(entry->key, slice_of_string(w->prefix)) &&
        rollout_rule_parse_value(entry->value, &j->view.rule) == ERR_OK)
        j->view.revision = entry->revision;
    return true;
}

static void on_rule(struct kv_walk *w, enum err e)
{
    struct status_job *j = LIST_ENTRY(w, struct status_job, walk);

    if (e == ERR_OK && j->view.revision == 0)
        e = ERR_NOT_FOUND;
    if (e == ERR_OK && job_is_open(&j->job))
        node_channels_refresh(j->job.daemon->fleet->channels, j->view.rule.name,
                              &j->is_stale, start_poll, j);
    else
        start_poll(e, j);
}

/* After an error, the reports that the node has are its best ones. */
static void read_from_leader(enum err e, void *arg)
{
    struct status_job *j = arg;
    const struct rollout_rule *rule = &j->view.rule;

    if (job_finish_early(&j->job, ERR_OK))
        return;
    if (*rule->channel == '\0') {
        configs_refresh(j->job.daemon->fleet->configs, rule->name, true,
                        on_record, j);
        return;
    }
    j->walk = (struct kv_walk){
        .source = KV_WALK_FRESHEST, .visit = take_rule, .done = on_rule};
    rollout_rule_key(rule->name, rule->channel, j->walk.prefix);
    kv_walk_start(&j->walk, node_kv_consensus(j->job.daemon->fleet->kv));
}

static void status_run(void *arg)
{
    struct status_job *j = arg;

    host_reports_refresh(j->job.daemon->fleet->reports, read_from_leader, j);
}

static void status_release(void *arg)
{
    json_decref(((struct status_job *)arg)->reading.json);
}

void reply_no_rollout(struct call *c, const struct rollout_view *v)
{
    if (*v->rule.channel == '\0')
        reply_problem(c, PROBLEM_CONFIG_NOT_FOUND,
                      "No configuration has the name %s.", v->rule.name);
    else
        reply_problem(c, PROBLEM_ROLLOUT_NOT_FOUND,
                      "%s:%s has no rollout. Create one with `firn images "
                      "rollout %s:%s --where KEY=VALUE`.",
                      v->rule.name, v->rule.channel, v->rule.name,
                      v->rule.channel);
}

void reply_rollout_err(struct call *c, const struct http_job *job)
{
    if (job->err == ERR_UNSUPPORTED)
        reply_problem(c, PROBLEM_NO_CLUSTER,
                      "rollouts require a cluster with a member list");
    else
        reply_kv_err(c, job);
}

/* False: replied. */
static bool job_succeeded(struct call *c)
{
    struct status_job *j = c->job;

    if (j->job.err == ERR_OK && j->err != ERR_AGAIN)
        j->job.err = j->err;
    if (j->job.err == ERR_NOT_FOUND)
        reply_no_rollout(c, &j->view);
    else if (j->job.err != ERR_OK)
        reply_rollout_err(c, &j->job);
    else if (j->err == ERR_AGAIN)
        reply_problem(
            c, PROBLEM_TOO_BUSY,
            "This node has not read the reports of the followers yet.");
    return c->response == NULL;
}

static void status_answered(struct call *c)
{
    const struct status_job *j = c->job;
    json_t *json = j->reading.json;

    if (!job_succeeded(c))
        return;
    if (!j->waits || j->reading.outcome == OUTCOME_SUCCESS) {
        reply_json(c, 200, json_incref(json));
        reply_etag(c, j->reading.etag, ETAG_PARTIAL);
        return;
    }
    reply_problem_with(c,
                       j->reading.outcome == OUTCOME_OPEN
                           ? long_poll_problem(c)
                           : PROBLEM_ROLLOUT_FAILED,
                       json_pack("{s:O}", "rollout", json), "%s",
                       json_string_value(json_object_get(json, "message")));
}

/* NULL: replied. */
static struct status_job *make_job(struct call *c)
{
    struct status_job *j = call_job(c, sizeof *j, status_run, status_release);

    if (j == NULL || !view_read_request(c, &j->view) ||
        !long_poll_prepare(&j->poll, c))
        return NULL;
    j->waits = j->poll.wait_ms > 0;
    return j;
}

void reply_rollout(struct call *c)
{
    if (make_job(c) != NULL)
        call_run_any(c, status_answered);
}

void handle_image_rollout_get(struct call *c)
{
    reply_rollout(c);
}

void handle_config_rollout_get(struct call *c)
{
    reply_rollout(c);
}

/* ---- the stream -----------------------------------------------------------*/

struct rollout_stream {
    struct daemon *daemon;
    struct rollout_view view;
    uint64_t wait_ms; /* 0: no limit */
    /* ---- */
    struct event_sink *sink;
    struct timer *timer;
    uint64_t started_ms, number;
    json_t *sent;
};

/* Returns whether the stream must end. It may have ended already, if its client is too slow. */
static bool send_status(struct rollout_stream *s)
{
    struct rollout_reading r = {0};
    enum err e = view_read(&s->view, &r);
    bool is_late = s->wait_ms != 0 && loop_now_ms(s->daemon->node->loop) >=
                                          s->started_ms + s->wait_ms;
    const char *type = r.outcome == OUTCOME_SUCCESS      ? "completed"
                       : r.outcome == OUTCOME_IMPOSSIBLE ? "failed"
                       : is_late                         ? "timeout"
                                                         : "progress";
    bool is_last = r.outcome != OUTCOME_OPEN || is_late;
    json_auto_t *before = NULL;

    if (e != ERR_OK)
        return e != ERR_AGAIN;
    before = s->sent;
    s->sent = r.json;
    if (is_last || !json_equal(r.json, before))
        events_send(s->daemon->events, s->sink, ++s->number, type, r.json);
    return is_last;
}

static void on_stream_timer(struct timer *t, void *arg)
{
    struct rollout_stream *s = arg;

    timer_start(t, STREAM_MS);
    if (send_status(s))
        events_end(s->daemon->events, s->sink);
}

/* The reports of many followers arrive together, so only the first read is sent at once. */
static void on_stream_reports(void *arg)
{
    struct rollout_stream *s = arg;

    if (s->sent == NULL)
        timer_start(s->timer, 0);
}

static enum err check_stream(const struct event_sink *sink)
{
    return ERR_OK;
}

static void join_stream(struct event_sink *sink,
                        const struct event_since *since)
{
    struct rollout_stream *s = sink->source_arg;
    struct loop *loop = s->daemon->node->loop;

    s->sink = sink;
    s->number = since->is_given ? since->number : 0;
    s->started_ms = loop_now_ms(loop);
    if (timer_new(loop, on_stream_timer, s, &s->timer) == ERR_OK &&
        view_open(&s->view, s->daemon, on_stream_reports, s) == ERR_OK)
        timer_start(s->timer, 0);
    else
        events_end(s->daemon->events, sink);
}

static void leave_stream(struct event_sink *sink)
{
    struct rollout_stream *s = sink->source_arg;

    view_close(&s->view);
    timer_free(s->timer);
    json_decref(s->sent);
}

static uint64_t count_events(const struct event_sink *sink)
{
    return ((const struct rollout_stream *)sink->source_arg)->number;
}

static void start_stream(struct call *c)
{
    static const struct event_source source = {
        check_stream, reply_kv_err, join_stream, leave_stream,
        free,         count_events, NULL};
    const struct status_job *j = c->job;
    struct rollout_stream *s;

    if (!job_succeeded(c))
        return;
    s = malloc(sizeof *s);
    if (s == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    *s = (struct rollout_stream){
        .daemon = c->daemon, .view = j->view, .wait_ms = j->poll.wait_ms};
    call_listen(c, &(struct event_sink){.source = &source, .source_arg = s});
}

static void stream_rollout(struct call *c)
{
    struct status_job *j = make_job(c);

    if (j == NULL)
        return;
    j->is_stream = true;
    call_run_any(c, start_stream);
}

void handle_image_rollout_events(struct call *c)
{
    stream_rollout(c);
}

void handle_config_rollout_events(struct call *c)
{
    stream_rollout(c);
}

/* ---- GET /rollouts --------------------------------------------------------*/

static void list_rules(enum err e, void *arg)
{
    struct json_job *j = arg;
    struct daemon *d = j->job.daemon;
    const struct rollout_rule *rule;

    if (job_finish_early(&j->job, ERR_OK))
        return;
    j->json = json_array();
    for (size_t it = 0;
         (rule = rollout_rules_next(d->fleet->rollouts->rules, &it)) != NULL;)
        if (caller_may_name(&j->job.caller, SCOPE_IMAGES_READ, rule->name))
            j->json = json_push(j->json, json_rollout_rule(d, rule));
    job_finish(&j->job, ERR_OK);
}

static void list_run(void *arg)
{
    struct json_job *j = arg;

    rollouts_refresh(j->job.daemon->fleet->rollouts, list_rules, j);
}

static void list_answered(struct call *c)
{
    reply_items(c, json_incref(((struct json_job *)c->job)->json),
                "name channel");
}

void handle_rollout_list(struct call *c)
{
    json_job_run(c, list_run, list_answered);
}
