#include "cli/client/watch.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "base/minmax.h"
#include "cli/client/failover.h"
#include "cli/util/output.h"

#define GIVE_UP_MS 30000
#define RETRY_FIRST_MS 250
#define RETRY_MAX_MS 1000
#define STREAM_SILENCE_S 45 /* three missed heartbeats */
#define POLL_S 10
#define STALE_POLL_S 2 /* another member may become ready meanwhile */
#define POLL_LATE_S 10 /* a response that is so late counts as lost */
#define PROBE_INTERVAL_MS 5000
#define PROBE_MS 2000

/* ---- the status of the node ---- */

static const char *describe_status(const char *code)
{
    if (strcmp(code, "no_majority") == 0)
        return "cannot reach a majority of the cluster";
    if (strcmp(code, "no_full_member") == 0)
        return "cannot reach a full member";
    return "is not up to date";
}

/* A user who lists several members expects a failover. */
static void explain_staying(const struct watch *w)
{
    if (!w->may_move && http_failover(w->c->http) != NULL &&
        !failover_is_enabled(w->c->http))
        cli_note(w->c, "This command observes one node, so it does not use "
                       "the other URLs.");
}

/* `code` is a value of X-Firn-Status, or "" if the status is unknown. A shutdown is left to the
 * handling of the outage that follows it. */
static void set_status(struct watch *w, const char *code)
{
    if (!w->warns_if_stale || *code == '\0' ||
        strcmp(code, "shutting_down") == 0)
        return;
    w->status_ms = clock_mono_ms();
    if (strcmp(code, "current") == 0) {
        if (*w->stale != '\0')
            cli_note(w->c, "The node is up to date again.");
        *w->stale = '\0';
    } else if (strcmp(code, w->stale) != 0) {
        cli_warn("the node %s, so this command may not see the latest changes.",
                 describe_status(code));
        explain_staying(w);
        snprintf(w->stale, sizeof w->stale, "%s", code);
    }
}

/* The response to a plain query has no status. */
static void hint_status(struct watch *w)
{
    struct http *h = w->c->http;
    uint64_t now = clock_mono_ms();
    const struct http_request rq = {.method = "GET",
                                    .path = "/readyz",
                                    .accept = "*/*",
                                    .deadline_ms = now + PROBE_MS};
    reply_auto_t reply = {0};

    if (w->status_ms == 0)
        w->status_ms = now;
    if (!w->warns_if_stale || now < w->status_ms + PROBE_INTERVAL_MS ||
        http_is_forwarded(h))
        return;
    w->status_ms = now;
    if (http_attempt(h, &rq, &reply, NULL) == ERR_OK && *reply.member != '\0')
        set_status(w, strcmp(reply.member, "no_majority") == 0 ? reply.member
                                                               : "current");
}

/* ---- outages ---- */

static bool is_failing(const struct watch *w)
{
    return w->backoff.failures > 0;
}

static void end_outage(struct watch *w)
{
    if (w->has_reported_outage)
        cli_note(w->c, "The node responds again.");
    w->has_reported_outage = w->needs_first_response = false;
    backoff_reset(&w->backoff);
}

static void report_outage(struct watch *w)
{
    if (strcmp(w->c->problem, "kv_no_majority") == 0) {
        set_status(w, "no_majority");
    } else if (!w->has_reported_outage) {
        w->has_reported_outage = true;
        cli_note(w->c, "the node cannot be reached; retrying");
        explain_staying(w);
    }
}

/* Returns the pause before the next attempt. A single failure is not reported, because proxies
 * routinely end idle requests. */
static uint64_t count_failure(struct watch *w, enum err e,
                              const struct errmsg *em)
{
    if (is_failing(w)) {
        report_outage(w);
    } else {
        backoff_init(&w->backoff, RETRY_FIRST_MS, RETRY_MAX_MS);
        w->outage_ms = clock_mono_ms();
    }
    /* Whether a stopping node cuts the connection or refuses it is a matter of timing. */
    if (!is_failing(w) || w->first_error == ERR_RESET) {
        w->first_error = e;
        w->first_message = *em;
    }
    return backoff_fail(&w->backoff, 0);
}

static uint64_t remaining_ms(const struct watch *w)
{
    uint64_t now = clock_mono_ms();

    if (w->deadline_ms == 0)
        return UINT64_MAX;
    return w->deadline_ms > now ? w->deadline_ms - now : 0;
}

static bool has_outage_expired(const struct watch *w, enum err e)
{
    if (w->limit == WATCH_DEADLINE ||
        (w->limit == WATCH_REFUSAL && (e == ERR_TIMEOUT || e == ERR_RESET)))
        return false;
    return is_failing(w) && clock_mono_ms() - w->outage_ms >= GIVE_UP_MS;
}

/* ---- the loop ---- */

static bool is_stopped(const struct watch *w, enum err *e, struct errmsg *em)
{
    if (interrupt_seen()) {
        *e = w->is_endless ? ERR_OK : ERR_CANCELLED;
        err_set(em, "%s", w->is_endless ? "" : "interrupted");
        return true;
    }
    if (w->is_endless && output_is_closed()) {
        *e = ERR_CLOSED;
        return true;
    }
    return false;
}

/* `is_outage` says whether an error in `*e` may pass. */
static bool prepare_next(struct watch *w, bool is_outage, enum err *e,
                         struct errmsg *em)
{
    uint64_t pause_ms = w->interval_ms;

    if (is_stopped(w, e, em))
        return false;
    if (*e == ERR_OK) {
        end_outage(w);
        hint_status(w);
    } else if (is_outage && !w->needs_first_response) {
        pause_ms = count_failure(w, *e, em);
    } else {
        return false;
    }
    if (remaining_ms(w) == 0 || has_outage_expired(w, *e)) {
        if (is_failing(w) && w->limit == WATCH_FIRST_ERROR) {
            *e = w->first_error;
            *em = w->first_message;
        }
        return false;
    }
    if (w->may_move && (w->backoff.failures > 1 || *w->stale != '\0') &&
        failover_move(w->c->http)) {
        *w->stale = '\0';
        w->has_reported_outage = false;
        pause_ms = RETRY_FIRST_MS;
    }
    *em = (struct errmsg){0};
    (void)poll(NULL, 0, (int)min_u64(pause_ms, remaining_ms(w)));
    return !is_stopped(w, e, em);
}

bool watch_next(struct watch *w, enum err *e, struct errmsg *em)
{
    return prepare_next(w, http_is_outage(w->c->http), e, em);
}

static enum err send_request(struct watch *w, const struct http_request *rq,
                             struct http_reply *reply, struct errmsg *em)
{
    enum err e;

    if (w->is_endless)
        http_serve_output(w->c->http, true);
    *w->c->problem = '\0';
    e = http_send(w->c->http, rq, reply, em);
    /* Silence has already lasted long and may never end the watch, so scripts are warned too. */
    if (e == ERR_TIMEOUT && reply->is_broken && !w->needs_first_response &&
        !w->has_reported_outage) {
        w->has_reported_outage = true;
        cli_warn("the node has stopped responding; retrying");
        explain_staying(w);
    }
    return e == ERR_OK ? api_check_reply(w->c, reply, em) : e;
}

/* ---- long polls ---- */

/* After a failure, an immediate response shows that the outage is over. A longer poll might never
 * succeed behind a proxy with a short timeout. */
static uint32_t choose_wait_s(const struct watch *w)
{
    if (is_failing(w))
        return 0;
    return (uint32_t)min_u64(*w->stale != '\0' ? STALE_POLL_S : POLL_S,
                             remaining_ms(w) / 1000 + 1);
}

enum err watch_poll(struct watch *w, struct path *p, json_t **out,
                    struct errmsg *em)
{
    uint32_t wait_s = choose_wait_s(w);
    char wait[16], known[32 + HTTP_STATUS_SIZE];
    const char *const headers[] = {known, NULL};
    struct http_request rq = {.method = "GET",
                              .headers = w->warns_if_stale ? headers : NULL,
                              .stall_s = wait_s + POLL_LATE_S};
    reply_auto_t reply = {0};
    enum err e;

    /* The node ends the poll as soon as it has another status. */
    snprintf(known, sizeof known, "X-Firn-Status: %s",
             *w->stale != '\0' ? w->stale : "current");
    snprintf(wait, sizeof wait, "%" PRIu32, wait_s);
    path_query(p, "wait", wait);
    rq.path = path_text(p);
    e = send_request(w, &rq, &reply, em);
    set_status(w, reply.node_status);
    /* A stopping node responds to every poll at once. */
    if (strcmp(reply.node_status, "shutting_down") == 0)
        (void)poll(NULL, 0, RETRY_FIRST_MS);
    return e == ERR_OK ? api_parse(&reply, out, em) : e;
}

/* ---- streams ---- */

struct watch_reader {
    struct watch *watch;
    const struct watch_stream *stream;
    struct sse_parser sse;
};

static enum err on_bytes(void *arg, const void *bytes, size_t len)
{
    struct watch_reader *r = arg;
    const char *initial = http_node_status(r->watch->c->http);
    enum err e;

    end_outage(r->watch);
    e = sse_feed(&r->sse, bytes, len, r->stream->on_event, r->stream->arg);
    set_status(r->watch, *r->sse.status != '\0' ? r->sse.status : initial);
    return e;
}

static void on_tick(void *arg)
{
    struct watch_reader *r = arg;

    if (r->stream->on_tick != NULL)
        r->stream->on_tick(r->stream->arg);
}

static enum err read_connection(struct watch_reader *r, struct errmsg *em)
{
    const char *seen = sse_last_id(&r->sse);
    const struct http_request rq = {
        .method = "GET",
        .path = r->stream->path,
        .write = on_bytes,
        .on_tick = on_tick,
        .arg = r,
        .accept = "text/event-stream",
        .last_event_id = *seen != '\0' ? seen : r->stream->since,
        .stall_s = STREAM_SILENCE_S,
        .deadline_ms = r->watch->deadline_ms,
    };
    reply_auto_t reply = {0};

    sse_restart(&r->sse);
    return send_request(r->watch, &rq, &reply, em);
}

enum err watch_events(struct watch *w, const struct watch_stream *s,
                      struct errmsg *em)
{
    struct watch_reader r = {.watch = w, .stream = s};
    bool is_outage;
    enum err e;

    sse_init(&r.sse);
    do {
        e = read_connection(&r, em);
        is_outage = e == ERR_OK || http_is_outage(w->c->http);
        if (e == ERR_OK) {
            err_set(em, "the node closed its event stream too early");
            e = ERR_RESET;
        }
    } while (prepare_next(w, is_outage, &e, em));
    sse_clear(&r.sse);
    return e;
}
