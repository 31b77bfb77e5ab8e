#include "server/api/status/events.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/map.h"
#include "base/units.h"
#include "documents/light.h"
#include "server/api/network/transfers.h"
#include "server/api/routes.h"
#include "server/api/status/event_feed.h"
#include "server/api/status/sse.h"
#include "server/findings/tasks.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define RETRY_MS 2000 /* client's reconnection delay */

struct event {
    struct replay_record head;
    enum event_type type;
    enum acl_kind about;       /* object kind that it reveals */
    uint64_t transfer;         /* TRANSFER: its id */
    enum transfer_state state; /* TRANSFER */
    uint64_t wall_ms;
    char *json;
};

struct events {
    struct daemon *daemon;
    struct event_feed feed;
    struct doc_events docs;
    struct sinks sinks;
    struct replay history; /* struct event */
    struct map last;       /* transfer id -> its event in the history */
    bool closing;
};

bool event_since_parse(const char *text, const char *boot,
                       struct event_since *out)
{
    *out = (struct event_since){.is_given = true};
    if (strspn(text, "0123456789abcdef") != DAEMON_BOOT_SIZE - 1 ||
        text[DAEMON_BOOT_SIZE - 1] != '-')
        return false;
    memcpy(out->boot, text, DAEMON_BOOT_SIZE - 1);
    out->is_foreign = memcmp(text, boot, DAEMON_BOOT_SIZE - 1) != 0;
    return units_parse_count(text + DAEMON_BOOT_SIZE, &out->number);
}

/* ---- on the loop: sinks -------------------------------------------------*/

/* Unsubscribe the sink without calling its `end`. */
static void sinks_drop(struct sinks *s, struct event_sink *sink)
{
    if (!list_is_linked(&sink->node))
        return;
    list_remove(&sink->node);
    list_remove(&sink->of_doc);
    s->len--;
    if (sink->source != NULL)
        sink->source->leave(sink);
}

void sinks_end(struct sinks *s, struct event_sink *sink)
{
    if (!list_is_linked(&sink->node))
        return;
    sinks_drop(s, sink);
    sink->end(sink);
}

static void push(struct sinks *s, struct event_sink *sink, const char *frame,
                 size_t len)
{
    if (!sink->push(sink, frame, len))
        sinks_end(s, sink);
}

/* The status is a comment by default, because a script may take any `data` line for a change. It has
 * no id, so it does not move the client's position. */
static void send_status(struct sinks *s, struct event_sink *sink)
{
    char frame[80];
    int len = snprintf(frame, sizeof frame,
                       sink->wants_status_events
                           ? "event: status\ndata: {\"code\":\"%s\"}\n\n"
                           : ": status %s\n\n",
                       watch_status_code(s->status));

    if (sink->push != NULL && list_is_linked(&sink->node))
        push(s, sink, frame, (size_t)len);
}

/* The number after which a stream begins if the client names none. The stream of a transfer
 * begins with its current state, which is newer than 0. */
static uint64_t start_number(const struct sinks *s,
                             const struct event_sink *sink)
{
    if (sink->source != NULL)
        return sink->source->newest(sink);
    return sink->one_transfer ? 0 : events_number(s->daemon->events, sink);
}

/* The first frame has no data, so it is not an event. It gives the client the id from which
 * to resume, which is the client's own while missed events or a reset are still to come.
 * The sink ends immediately if it rejects the frame. */
static void sinks_add(struct sinks *s, struct event_sink *sink,
                      const struct event_since *since)
{
    const char *boot =
        since->is_given || sink->source != NULL ? since->boot : s->daemon->boot;
    char hello[96];
    int len = snprintf(
        hello, sizeof hello, "id: %s%s%" PRIu64 "\nretry: %d\n\n", boot,
        *boot != '\0' ? "-" : "",
        since->is_given ? since->number : start_number(s, sink), RETRY_MS);

    list_push_back(&s->all, &sink->node);
    s->len++;
    if (sink->push != NULL)
        push(s, sink, hello, (size_t)len);
    if (sink->wants_status_events || s->status != WATCH_CURRENT)
        send_status(s, sink);
}

static void send_frame(struct sinks *s, struct event_sink *sink,
                       const struct event_view *e)
{
    const char *boot = sink->source != NULL ? "" : s->daemon->boot;
    char *frame;
    int len =
        asprintf(&frame, "id: %s%s%" PRIu64 "\nevent: %s\ndata: %s\n\n", boot,
                 *boot != '\0' ? "-" : "", e->number, e->type, e->json);

    /* End the stream rather than skip an event. */
    if (len < 0) {
        sinks_end(s, sink);
        return;
    }
    push(s, sink, frame, (size_t)len);
    free(frame);
}

void sinks_send(struct sinks *s, struct event_sink *sink,
                const struct event_view *e)
{
    if (sink->take == NULL)
        send_frame(s, sink, e);
    else if (!sink->take(sink, e))
        sinks_end(s, sink);
}

static void send_reset(struct sinks *s, struct event_sink *sink,
                       uint64_t number)
{
    char json[128];

    snprintf(json, sizeof json,
             "{\"reason\":\"%s\",\"code\":\"position_lost\"}",
             sink->source != NULL ? sink->source->reset_reason
                                  : "events were lost; read the lists again");
    if (sink->lost != NULL)
        sink->lost(sink);
    else
        send_frame(s, sink,
                   &(struct event_view){
                       .number = number, .type = "reset", .json = json});
}

bool sinks_can_resume(struct sinks *s, struct event_sink *sink,
                      const struct replay *history,
                      const struct event_since *since)
{
    if (!since->is_given)
        return false;
    if (!since->is_foreign && since->number >= history->lost &&
        since->number <= history->newest)
        return true;
    send_reset(s, sink, history->newest);
    return false;
}

static void on_heartbeat(struct timer *t, void *arg)
{
    static const char beat[] = ": still here\n\n";
    struct sinks *s = arg;

    LIST_FOREACH (it, tmp, &s->all) {
        struct event_sink *sink = LIST_ENTRY(it, struct event_sink, node);

        if (sink->push != NULL)
            push(s, sink, beat, strlen(beat));
    }
}

void events_check(struct events *ev)
{
    struct sinks *s = &ev->sinks;
    enum watch_status before = s->status;

    s->status = watch_status_get(ev->daemon);
    LIST_FOREACH (it, tmp, &s->all) {
        struct event_sink *sink = LIST_ENTRY(it, struct event_sink, node);

        if (sink->is_abandoned != NULL && sink->is_abandoned(sink))
            sinks_end(s, sink);
        else if (s->status != before)
            send_status(s, sink);
    }
}

static void on_leave(struct mail *m, void *arg)
{
    struct event_sink *sink = LIST_ENTRY(m, struct event_sink, mail);

    sinks_end(arg, sink);
    sink->left(sink);
}

void events_leave(struct events *ev, struct event_sink *sink)
{
    mailbox_post(ev->sinks.leaving, &sink->mail);
}

static enum err sinks_init(struct sinks *s, struct daemon *daemon)
{
    const struct node *n = daemon->node;
    enum err e;

    s->daemon = daemon;
    list_init(&s->all);
    e = mailbox_new_loop(n->loop, on_leave, s, &s->leaving);
    if (e == ERR_OK)
        e = timer_new(n->loop, on_heartbeat, s, &s->heartbeat);
    if (e == ERR_OK)
        timer_start_repeat(s->heartbeat, n->config->events_heartbeat_ms);
    return e;
}

/* ---- on the loop: filters -----------------------------------------------*/

static bool is_final(enum transfer_state s)
{
    return s >= TRANSFER_COMPLETED;
}

static const char *name_for(const struct event_sink *sink,
                            const struct event *e)
{
    if (!sink->one_transfer)
        return event_type_name(e->type);
    return is_final(e->state) ? transfer_state_name(e->state) : "progress";
}

static bool wants(const struct event_sink *sink, const struct event *e)
{
    if (sink->one_transfer)
        return e->type == EVENT_TRANSFER && e->transfer == sink->transfer;
    if (sink->one_doc || sink->source != NULL ||
        (sink->hidden & (1u << e->about)) != 0)
        return false;
    return sink->types == 0 || (sink->types & (1u << e->type)) != 0;
}

static void send_event(struct events *ev, struct event_sink *sink,
                       const struct event *e)
{
    sinks_send(&ev->sinks, sink,
               &(struct event_view){.number = e->head.number,
                                    .type = name_for(sink, e),
                                    .json = e->json,
                                    .wall_ms = e->wall_ms});
    if (sink->one_transfer && is_final(e->state))
        sinks_end(&ev->sinks, sink);
}

/* ---- on the loop: the history -------------------------------------------*/

static void release_event(struct replay *r, struct replay_record *record)
{
    struct events *ev = LIST_ENTRY(r, struct events, history);
    struct event *e = LIST_ENTRY(record, struct event, head);

    if (e->type == EVENT_TRANSFER && map_get(&ev->last, &e->transfer) == e)
        map_remove(&ev->last, &e->transfer);
    free(e->json);
    free(e);
}

static enum acl_kind kind_of(const struct event_facts *facts)
{
    switch (facts->type) {
    case EVENT_BLOB_ADDED:
    case EVENT_BLOB_STATE:
    case EVENT_BLOB_REMOVED:
    case EVENT_TAG:
    case EVENT_FILE:
    case EVENT_TRANSFER:
    case EVENT_CONFIG:
        return ACL_BLOB;
    case EVENT_DOC:
        return ACL_DOCUMENT;
    case EVENT_ACCESS:
        return strcmp(facts->name, "blob") == 0 ? ACL_BLOB : ACL_DOCUMENT;
    case EVENT_TASK_ERROR:
        return diag_task_kind(facts->name);
    case EVENT_IMAGE:
    case EVENT_CHANNEL:
    case EVENT_REPLICAS:
        return ACL_IMAGE;
    case EVENT_ROLLOUT:
        return json_is_string(json_object_get(facts->data, "channel"))
                   ? ACL_IMAGE
                   : ACL_BLOB;
    case EVENT_REFUSAL:
        return json_object_get(facts->data, "version") != NULL ||
                       json_object_get(facts->data, "channel") != NULL
                   ? ACL_IMAGE
                   : ACL_BLOB;
    case EVENT_MEMBER:
    case EVENT_LABELS:
    case EVENT_DRAIN:
    case EVENT_SERVICE:
    case EVENT_REQUEST_FAILED:
    case EVENT_PEER:
    case EVENT_DISCOVERY:
    case EVENT_P2P:
    case EVENT_TYPE_COUNT:
        break;
    }
    return ACL_CLUSTER;
}

static struct event *event_new(struct events *ev,
                               const struct event_facts *facts)
{
    struct event *e = calloc(1, sizeof *e);

    if (e == NULL)
        return NULL;
    e->json = event_json(facts, daemon_transfer_tag(ev->daemon));
    if (e->json == NULL) {
        free(e);
        return NULL;
    }
    e->type = facts->type;
    e->wall_ms = clock_wall_ms();
    e->about = kind_of(facts);
    if (facts->type == EVENT_TRANSFER) {
        e->transfer = facts->transfer->id;
        e->state = facts->transfer->state;
    }
    return e;
}

/* The event replaces the previous one of its transfer. */
static void index_transfer_event(struct events *ev, struct event *e)
{
    const struct event *previous = map_get(&ev->last, &e->transfer);

    if (previous != NULL)
        replay_remove(&ev->history, previous->head.number);
    /* If this fails, transfer_event() renders the current state instead. */
    (void)!map_set(&ev->last, &e->transfer, e);
}

void events_publish(struct events *ev, const struct event_facts *facts)
{
    struct event *e = event_new(ev, facts);

    if (e != NULL && e->type == EVENT_TRANSFER)
        index_transfer_event(ev, e);
    replay_add(&ev->history, ev->history.newest + 1, e, 0);
    if (e == NULL)
        return;
    LIST_FOREACH (it, tmp, &ev->sinks.all) {
        struct event_sink *sink = LIST_ENTRY(it, struct event_sink, node);

        if (wants(sink, e))
            send_event(ev, sink, e);
    }
}

void events_publish_json(struct events *ev, enum event_type type, json_t *data)
{
    events_publish(ev, &(struct event_facts){.type = type, .data = data});
    json_decref(data);
}

/* ---- on the loop: subscribing -------------------------------------------*/

static void replay_events(struct events *ev, struct event_sink *sink,
                          const struct event_since *since)
{
    const struct event *e;

    if (!sinks_can_resume(&ev->sinks, sink, &ev->history, since))
        return;
    for (e = replay_after(&ev->history, since->number);
         e != NULL && list_is_linked(&sink->node);
         e = replay_after(&ev->history, e->head.number))
        if (wants(sink, e))
            send_event(ev, sink, e);
}

/* Find the event with the current state of a transfer in the history, or create one. A
 * created event is also returned in `*created`, and the caller frees it. */
static enum err transfer_event(struct events *ev, uint64_t id,
                               struct event **out, struct event **created)
{
    struct transfer_info *info;
    enum err e;

    *created = NULL;
    *out = map_get(&ev->last, &id);
    if (*out != NULL)
        return ERR_OK;
    info = malloc(sizeof *info);
    if (info == NULL)
        return ERR_NOMEM;
    e = transfer_get(ev->daemon->node->transfers, id, info);
    if (e == ERR_OK) {
        *created = event_new(ev, &(struct event_facts){.type = EVENT_TRANSFER,
                                                       .transfer = info});
        e = *created == NULL ? ERR_NOMEM : ERR_OK;
    }
    free(info);
    if (e == ERR_OK) {
        (*created)->head.number = ev->history.newest;
        *out = *created;
    }
    return e;
}

static enum err subscribe_transfer(struct events *ev, struct event_sink *sink,
                                   const struct event_since *since)
{
    struct event *now, *created;
    enum err e = transfer_event(ev, sink->transfer, &now, &created);
    bool is_known;

    if (e != ERR_OK)
        return e;
    is_known = since->is_given && !since->is_foreign && created == NULL &&
               since->number >= now->head.number;
    if (is_known && is_final(now->state))
        return ERR_EXISTS;
    sinks_add(&ev->sinks, sink, since);
    if (!is_known && list_is_linked(&sink->node))
        send_event(ev, sink, now);
    if (created != NULL) {
        free(created->json);
        free(created);
    }
    return ERR_OK;
}

static enum err subscribe_doc(struct events *ev, struct event_sink *sink,
                              const struct event_since *since)
{
    const struct doc *doc = docs_find(ev->daemon->node->docs, sink->doc.text);
    struct doc_info info;

    if (doc == NULL)
        return ERR_NOT_FOUND;
    doc_get_info(doc, &info);
    sink->doc_id = info.id;
    sinks_add(&ev->sinks, sink, since);
    if (list_is_linked(&sink->node))
        doc_events_join(&ev->docs, sink, since);
    return ERR_OK;
}

/* Does the sink receive the node's events of one of these types? */
static bool listens_to(const struct event_sink *sink, unsigned types)
{
    return !sink->one_doc && !sink->one_transfer && sink->source == NULL &&
           (sink->types == 0 || (sink->types & types) != 0);
}

static void request_view(struct events *ev, const struct event_sink *sink)
{
    const unsigned of_reports = 1u << EVENT_CONFIG | 1u << EVENT_ROLLOUT;
    const unsigned of_view = of_reports | 1u << EVENT_MEMBER |
                             1u << EVENT_LABELS | 1u << EVENT_SERVICE |
                             1u << EVENT_REPLICAS;
    struct daemon *d = ev->daemon;

    if (listens_to(sink, of_view) ||
        (sink->one_doc && docs_shows_fleet(d->node->docs, sink->doc.text)))
        fleet_view_request(d->node);
    if (listens_to(sink, 1u << EVENT_PEER))
        fleet_view_request_links(d->node);
    if (listens_to(sink, of_reports))
        rollouts_refresh(d->fleet->rollouts, NULL, NULL);
}

void events_request_view(struct events *ev)
{
    LIST_FOREACH (it, tmp, &ev->sinks.all)
        request_view(ev, LIST_ENTRY(it, struct event_sink, node));
}

enum err events_subscribe(struct events *ev, struct event_sink *sink,
                          const struct event_since *since)
{
    enum err e;

    if (ev->closing)
        return ERR_CLOSED;
    if (ev->sinks.len >= ev->daemon->node->config->events_max_clients)
        return ERR_LIMIT;
    request_view(ev, sink);
    if (sink->one_transfer)
        return subscribe_transfer(ev, sink, since);
    if (sink->one_doc)
        return subscribe_doc(ev, sink, since);
    e = sink->source != NULL ? sink->source->check(sink) : ERR_OK;
    if (e != ERR_OK)
        return e;
    sinks_add(&ev->sinks, sink, since);
    if (sink->source == NULL)
        replay_events(ev, sink, since);
    else if (list_is_linked(&sink->node))
        sink->source->join(sink, since);
    return ERR_OK;
}

static enum err subscribe_caller(struct http_job *job, struct event_sink *sink,
                                 const struct event_since *since)
{
    if (sink->one_doc && doc_ref_find(job, &sink->doc, ACL_READ) == NULL)
        return ERR_NOT_FOUND;
    return events_subscribe(job->daemon->events, sink, since);
}

void events_send(struct events *ev, struct event_sink *sink, uint64_t number,
                 const char *type, const json_t *data)
{
    char *json = data != NULL ? json_dumps(data, JSON_COMPACT) : NULL;

    if (json == NULL)
        sinks_end(&ev->sinks, sink);
    else
        sinks_send(
            &ev->sinks, sink,
            &(struct event_view){.number = number, .type = type, .json = json});
    free(json);
}

void events_send_reset(struct events *ev, struct event_sink *sink,
                       uint64_t number)
{
    assert(sink->source->reset_reason != NULL);
    send_reset(&ev->sinks, sink, number);
}

void events_end(struct events *ev, struct event_sink *sink)
{
    sinks_end(&ev->sinks, sink);
}

uint64_t events_number(const struct events *ev, const struct event_sink *sink)
{
    return sink != NULL && sink->one_doc ? ev->docs.history.newest
                                         : ev->history.newest;
}

size_t events_sinks(const struct events *ev)
{
    return ev->sinks.len;
}

/* ---- on the loop: start and end -----------------------------------------*/

enum err events_new(struct daemon *daemon, struct events **out)
{
    struct events *ev = calloc(1, sizeof *ev);
    enum err e;

    if (ev == NULL)
        return ERR_NOMEM;
    ev->daemon = daemon;
    ev->history =
        (struct replay){.max_len = daemon->node->config->events_history,
                        .release = release_event};
    ev->history.slots =
        calloc(ev->history.max_len, sizeof(struct replay_record *));
    map_init(&ev->last, sizeof(uint64_t), SIZE_MAX);
    e = sinks_init(&ev->sinks, daemon);
    if (e == ERR_OK && ev->history.slots == NULL)
        e = ERR_NOMEM;
    if (e == ERR_OK)
        e = doc_events_init(&ev->docs, &ev->sinks);
    if (e != ERR_OK) {
        events_free(ev);
        return e;
    }
    event_feed_start(&ev->feed, daemon, &ev->docs);
    *out = ev;
    return ERR_OK;
}

void events_close(struct events *ev)
{
    if (ev->closing)
        return;
    ev->closing = true;
    event_feed_stop(&ev->feed);
    events_check(ev); /* reports that the node stops */
    while (!list_is_empty(&ev->sinks.all))
        sinks_end(&ev->sinks,
                  LIST_ENTRY(ev->sinks.all.next, struct event_sink, node));
}

void events_free(struct events *ev)
{
    if (ev == NULL)
        return;
    assert(list_is_empty(&ev->sinks.all));
    replay_reset(&ev->history, 0);
    free(ev->history.slots);
    map_clear(&ev->last);
    doc_events_clear(&ev->docs);
    timer_free(ev->sinks.heartbeat);
    mailbox_free(ev->sinks.leaving);
    free(ev);
}

/* ---- on the loop: long poll ---------------------------------------------
 *
 * A poll is a sink that collects events until the current callback of the loop
 * returns, so events that occur together arrive in one response. */

static struct event_poll_job *poll_of(struct event_sink *sink)
{
    return LIST_ENTRY(sink, struct event_poll_job, sink);
}

static void detach_poll(struct long_poll *poll)
{
    struct event_poll_job *p = LIST_ENTRY(poll, struct event_poll_job, poll);
    struct events *ev = p->job.daemon->events;

    sinks_drop(&ev->sinks, &p->sink);
    /* The client also skips the events that it did not request. */
    p->next = p->is_full ? p->last : events_number(ev, &p->sink);
}

static bool on_take(struct event_sink *sink, const struct event_view *e)
{
    struct event_poll_job *p = poll_of(sink);
    size_t before = p->events.len;
    char time[CLOCK_RFC3339_SIZE], field[sizeof time + 16] = "";

    if (e->wall_ms != 0) {
        clock_rfc3339(e->wall_ms, time);
        snprintf(field, sizeof field, ",\"time\":\"%s\"", time);
    }
    long_poll_end_soon(&p->poll);
    if (buf_printf(&p->events,
                   "%s{\"id\":\"%s-%" PRIu64
                   "\",\"type\":\"%s\",\"data\":%s%s}",
                   before > 0 ? "," : "", p->job.daemon->boot, e->number,
                   e->type, e->json, field) != ERR_OK) {
        p->events.len = before;
        p->is_full = true;
        return false;
    }
    p->last = e->number;
    return true;
}

static void on_lost(struct event_sink *sink)
{
    struct event_poll_job *p = poll_of(sink);

    p->is_reset = true;
    long_poll_end_soon(&p->poll);
}

/* The response is full or the node is stopping: send the events collected so far. */
static void on_end(struct event_sink *sink)
{
    long_poll_end_soon(&poll_of(sink)->poll);
}

void event_poll_run(void *arg)
{
    struct event_poll_job *p = arg;
    enum err e;

    p->sink.take = on_take;
    p->sink.lost = on_lost;
    p->sink.end = on_end;
    p->poll.detach = detach_poll;
    buf_init(&p->events, p->max_bytes);
    if (!long_poll_start(&p->poll, &p->job))
        return;
    e = subscribe_caller(&p->job, &p->sink, &p->since);
    if (e != ERR_OK)
        long_poll_end(&p->poll, e);
}

void event_poll_release(void *arg)
{
    buf_clear(&((struct event_poll_job *)arg)->events);
}

/* ---- http: long poll ----------------------------------------------------*/

/* The events are already formatted as JSON. */
static void reply_events(struct call *c, const struct event_poll_job *poll)
{
    struct buf text;
    enum err e;

    buf_init(&text, poll->max_bytes + 256);
    e = buf_printf(&text, "{\"events\":[");
    if (e == ERR_OK)
        e = buf_add(&text, poll->events.ptr, poll->events.len);
    if (e == ERR_OK)
        e = buf_printf(&text, "],\"next\":\"%s-%" PRIu64 "\",\"reset\":%s}\n",
                       c->daemon->boot, poll->next,
                       poll->is_reset ? "true" : "false");
    if (e == ERR_OK)
        reply_text(c, 200, "application/json", (const char *)text.ptr,
                   text.len);
    else
        reply_err(c, e, SUBJECT_NODE, NULL);
    buf_clear(&text);
    reply_header(c, "Cache-Control", "no-store");
}

/* `s` is the subject that ERR_NOT_FOUND refers to. */
static void reply_not_subscribed(struct call *c, enum subject s)
{
    const struct http_job *job = c->job;

    if (job->err == ERR_LIMIT)
        reply_problem(
            c, PROBLEM_TOO_BUSY,
            "the limit of event clients (events.max_clients) is reached");
    else
        reply_err(c, job->err, s, &job->em);
}

static void poll_answered(struct call *c)
{
    const struct event_poll_job *poll = c->job;

    if (poll->job.err == ERR_OK)
        reply_events(c, poll);
    else
        reply_not_subscribed(c, SUBJECT_DOC);
}

/* The header takes precedence, because a browser updates it when it reconnects. */
static bool read_since(struct call *c, bool is_number, struct event_since *out)
{
    const char *header = call_header(c, "Last-Event-ID");
    const char *param = uri_param(&c->uri, "since");
    const char *text = header != NULL && *header != '\0' ? header : param;

    *out = (struct event_since){0};
    if (text == NULL)
        return true;
    out->is_given = true;
    if (is_number ? units_parse_count(text, &out->number)
                  : event_since_parse(text, c->daemon->boot, out))
        return true;
    reply_invalid(c, text == param ? "?since" : "",
                  "the value must be an event id");
    return false;
}

static void poll_for(struct call *c, const struct event_sink *what)
{
    struct event_poll_job *poll =
        call_job(c, sizeof *poll, event_poll_run, event_poll_release);

    if (poll == NULL || !read_since(c, false, &poll->since) ||
        !long_poll_prepare(&poll->poll, c))
        return;
    poll->sink = *what;
    poll->max_bytes = c->config->events_backlog;
    call_run_any(c, poll_answered);
}

/* ---- http: streams ------------------------------------------------------*/

struct listen_job {
    struct http_job job;
    struct event_sink *sink; /* of the stream in c->state */
    struct event_since since;
};

/* Runs on the loop. */
static void listen_run(void *arg)
{
    struct listen_job *listen = arg;

    job_finish(&listen->job,
               subscribe_caller(&listen->job, listen->sink, &listen->since));
}

/* Frees the state of a request that ends before its stream starts. */
static void drop_stream(void *state)
{
    sse_drop(state);
}

static void listen_answered(struct call *c)
{
    const struct listen_job *listen = c->job;
    struct sse *s = c->state;
    struct MHD_Response *r;

    if (listen->job.err == ERR_EXISTS) {
        reply_empty(c, 204); /* tells a browser not to reconnect */
        return;
    }
    if (listen->job.err != ERR_OK && listen->sink->source != NULL) {
        listen->sink->source->refuse(c, &listen->job);
        return;
    }
    if (listen->job.err != ERR_OK) {
        reply_not_subscribed(c, listen->sink->one_doc ? SUBJECT_DOC
                                                      : SUBJECT_TRANSFER);
        return;
    }
    r = sse_response(s);
    reply_unsized(c, 200, r);
    if (r == NULL)
        return;
    c->state_free = NULL;
    reply_header(c, "Content-Type", EVENT_STREAM_TYPE);
    reply_header(c, "Cache-Control", "no-store");
    reply_header(c, "X-Accel-Buffering", "no");
}

void call_listen(struct call *c, const struct event_sink *what)
{
    struct listen_job *listen;
    struct sse *s;

    if (sse_new(c, c->config->events_backlog, what, &s) != ERR_OK) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    c->state = s;
    c->state_free = drop_stream;
    listen = call_job(c, sizeof *listen, listen_run, NULL);
    if (listen == NULL || !read_since(c, what->source != NULL, &listen->since))
        return;
    listen->sink = sse_sink(s);
    if (!read_flag(c, "status", &listen->sink->wants_status_events))
        return;
    listen->job.timeout_ms = 0;
    call_run_any(c, listen_answered);
}

/* ---- http: the routes ---------------------------------------------------*/

static bool add_type(const char *name, size_t len, unsigned *types)
{
    for (int t = 0; t < EVENT_TYPE_COUNT; t++) {
        const char *known = event_type_name((enum event_type)t);

        if (strlen(known) == len && memcmp(known, name, len) == 0) {
            *types |= 1u << t;
            return true;
        }
    }
    return false;
}

static bool read_types(struct call *c, unsigned *types)
{
    const char *p = uri_param(&c->uri, "types");

    *types = 0;
    while (p != NULL) {
        size_t len = strcspn(p, ",");

        if (!add_type(p, len, types))
            return refuse_param(c, "types", "unknown event type '%.*s'",
                                len > 40 ? 40 : (int)len, p);
        p = p[len] == ',' ? p + len + 1 : NULL;
    }
    return true;
}

bool call_wants_poll(const struct call *c)
{
    const char *accept = call_header(c, "Accept");

    return long_poll_is_requested(c) ||
           (accept != NULL && strstr(accept, "application/json") != NULL &&
            strstr(accept, "text/event-stream") == NULL);
}

static void send_events(struct call *c, const struct event_sink *what)
{
    if (call_wants_poll(c))
        poll_for(c, what);
    else
        call_listen(c, what);
}

void handle_events(struct call *c)
{
    struct event_sink what = {0};

    if (!caller_may_read(&c->caller, ACL_BLOB))
        what.hidden |= 1u << ACL_BLOB;
    if (!caller_may_read(&c->caller, ACL_DOCUMENT))
        what.hidden |= 1u << ACL_DOCUMENT;
    if (!caller_may_read(&c->caller, ACL_IMAGE))
        what.hidden |= 1u << ACL_IMAGE;
    if (read_types(c, &what.types))
        send_events(c, &what);
}

void handle_doc_events(struct call *c)
{
    struct event_sink what = {.one_doc = true};

    doc_ref_init(&what.doc, c->args[0]);
    send_events(c, &what);
}

void handle_transfer_events(struct call *c)
{
    struct event_sink what = {.one_transfer = true};

    if (read_transfer_id(c, &what.transfer))
        call_listen(c, &what);
}
