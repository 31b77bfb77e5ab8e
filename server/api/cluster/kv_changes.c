/* GET /cluster/changes: what has changed in the keys of the cluster, by long poll or as a
 * stream. The changes are those that kv.h has kept; their revisions are the ids. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/loop.h"
#include "server/api/cluster/kv.h"
#include "server/api/status/events.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/routes.h"
#include "server/kv/kv.h"

#define WAIT_MAX_S 600
#define CHANGES_BYTES (4u << 20) /* of one answer */

static json_t *json_change(const struct kv_change *c)
{
    json_t *head =
        json_pack("{s:o, s:o, s:b}", "key",
                  json_stringn((const char *)c->bytes, c->key_len), "revision",
                  json_u64(c->revision), "deleted", (int)c->is_deleted);

    if (c->is_deleted)
        return json_put(head, "value", json_null());
    return json_merge(head, json_key_value((struct slice){c->bytes + c->key_len,
                                                          c->value_len}));
}

static bool has_cluster(const struct daemon *daemon)
{
    struct consensus_info info;

    consensus_get_info(node_kv_consensus(daemon->kv), &info);
    return info.state != CONSENSUS_NONE;
}

static bool begins_with(const struct kv_change *c, const char *prefix)
{
    size_t len = strlen(prefix);

    return c->key_len >= len && memcmp(c->bytes, prefix, len) == 0;
}

/* ---- on the loop: long poll -----------------------------------------------*/

struct kv_changes_job {
    struct http_job job;
    char prefix[KV_KEY_MAX + 1];
    uint64_t since, wait_ms;
    struct kv_watcher watcher; /* private, as the next */
    struct timer *timer;
    /* ---- */
    json_t *items;
    uint64_t next;
    bool is_lost;
};

/* False: there is nothing new. */
static bool gather_changes(struct kv_changes_job *job)
{
    const struct node_kv *kv = job->job.daemon->kv;
    size_t bytes = 0;
    const struct kv_change *c;

    c = node_kv_after(kv, job->since, &job->is_lost);
    for (; c != NULL && bytes < CHANGES_BYTES; c = node_kv_next(kv, c)) {
        job->next = c->revision;
        if (!begins_with(c, job->prefix))
            continue;
        bytes += c->key_len + c->value_len;
        job->items = json_push(job->items, json_change(c));
    }
    if (job->is_lost)
        job->next = node_kv_revision(kv);
    return job->is_lost || json_array_size(job->items) > 0;
}

static void end_changes(struct kv_changes_job *job)
{
    node_kv_unwatch(&job->watcher);
    timer_free(job->timer);
    job->timer = NULL;
    job_finish(&job->job, ERR_OK);
}

static void on_change(struct kv_watcher *w)
{
    struct kv_changes_job *job = LIST_ENTRY(w, struct kv_changes_job, watcher);

    job->since = job->next > job->since ? job->next : job->since;
    if (!job_is_open(&job->job) || gather_changes(job))
        end_changes(job);
}

static void on_changes_time(struct timer *t, void *arg)
{
    end_changes(arg);
}

static void changes_run(void *arg)
{
    struct kv_changes_job *job = arg;

    job->items = json_array();
    if (!has_cluster(job->job.daemon)) {
        job_finish(&job->job, ERR_NOT_FOUND);
        return;
    }
    job->next = job->since;
    if (gather_changes(job) || job->wait_ms == 0 ||
        timer_new(job->job.node->loop, on_changes_time, job, &job->timer) !=
            ERR_OK) {
        job_finish(&job->job, ERR_OK);
        return;
    }
    timer_start(job->timer, job->wait_ms);
    job->watcher.fn = on_change;
    node_kv_watch(job->job.daemon->kv, &job->watcher);
}

static void changes_release(void *arg)
{
    struct kv_changes_job *job = arg;

    json_decref(job->items);
}

/* ---- on the loop: streams -----------------------------------------------*/

struct key_stream {
    struct daemon *daemon;
    struct event_sink *sink;
    struct kv_watcher watcher;
    uint64_t since; /* the revision that was sent last */
    char prefix[KV_KEY_MAX + 1];
};

/* False: the stream has ended, and may be gone. */
static bool send_frame(struct key_stream *s, uint64_t revision,
                       const char *type, json_t *data)
{
    char *text = data != NULL ? json_dumps(data, JSON_COMPACT) : NULL, *frame;
    struct events *ev = s->daemon->events;
    int len = text != NULL
                  ? asprintf(&frame, "id: %" PRIu64 "\nevent: %s\ndata: %s\n\n",
                             revision, type, text)
                  : -1;

    json_decref(data);
    free(text);
    s->since = revision;
    if (len < 0) {
        events_end(ev, s->sink);
        return false;
    }
    events_push(ev, s->sink, frame, (size_t)len);
    free(frame);
    return list_is_linked(&s->watcher.node);
}

static void send_changes(struct kv_watcher *w)
{
    struct key_stream *s = LIST_ENTRY(w, struct key_stream, watcher);
    const struct node_kv *kv = s->daemon->kv;
    bool is_lost;
    const struct kv_change *c = node_kv_after(kv, s->since, &is_lost);

    if (is_lost)
        (void)send_frame(s, node_kv_revision(kv), "reset",
                         json_pack("{s:s}", "reason",
                                   "changes were lost; read the keys anew"));
    for (; c != NULL; c = node_kv_next(kv, c))
        if (begins_with(c, s->prefix) &&
            !send_frame(s, c->revision, "key", json_change(c)))
            return;
}

static enum err check_keys(const struct event_sink *sink)
{
    const struct key_stream *s = sink->source_arg;

    return has_cluster(s->daemon) ? ERR_OK : ERR_NOT_FOUND;
}

static void join_keys(struct event_sink *sink, const struct event_since *since)
{
    struct key_stream *s = sink->source_arg;

    s->sink = sink;
    s->since =
        since->is_given ? since->number : node_kv_revision(s->daemon->kv);
    s->watcher.fn = send_changes;
    node_kv_watch(s->daemon->kv, &s->watcher);
    send_changes(&s->watcher);
}

static void leave_keys(struct event_sink *sink)
{
    struct key_stream *s = sink->source_arg;

    if (list_is_linked(&s->watcher.node))
        node_kv_unwatch(&s->watcher);
}

static const struct event_source keys_source = {check_keys, reply_kv_err,
                                                join_keys, leave_keys, free};

/* ---- http ---------------------------------------------------------------*/

static void stream_changes(struct call *c, const char *prefix)
{
    struct key_stream *s = calloc(1, sizeof *s);

    if (s == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    s->daemon = c->daemon;
    snprintf(s->prefix, sizeof s->prefix, "%s", prefix);
    call_listen(c,
                &(struct event_sink){.source = &keys_source, .source_arg = s});
}

static void changes_read(struct call *c)
{
    struct kv_changes_job *job = c->job;
    json_t *items = job->items;

    if (job->job.err != ERR_OK) {
        reply_kv_err(c, &job->job);
        return;
    }
    job->items = NULL;
    reply_json(c, 200,
               json_pack("{s:o, s:o, s:b}", "items", items, "next",
                         json_u64(job->next), "lost", (int)job->is_lost));
}

static void poll_changes(struct call *c, const char *prefix)
{
    struct kv_changes_job *job =
        call_job(c, sizeof *job, changes_run, changes_release);

    if (job == NULL || !read_line_number(c, "since", &job->since) ||
        !read_seconds(c, "wait", 0, WAIT_MAX_S, &job->wait_ms))
        return;
    snprintf(job->prefix, sizeof job->prefix, "%s", prefix);
    job->job.timeout_ms = 0;
    call_run_any(c, changes_read);
}

void handle_kv_changes(struct call *c)
{
    char prefix[KV_KEY_MAX + 1];

    if (!read_key_text(c, "?prefix", uri_param(&c->uri, "prefix"), prefix))
        return;
    if (call_wants_poll(c))
        poll_changes(c, prefix);
    else
        stream_changes(c, prefix);
}
