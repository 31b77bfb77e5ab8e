#include "server/api/status/failed_calls.h"

#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "server/api/status/events.h"
#include "server/http/json.h"
#include "server/http/routes.h"

/* The indexes of daemon->failed_calls. */
enum failure_class { FAILURE_OF_CLIENT, FAILURE_OF_SERVER, FAILURE_CLASSES };

/* ---- on the loop --------------------------------------------------------*/

static void publish_run(void *arg)
{
    struct json_job *p = arg;

    events_publish_json(p->job.daemon->events, EVENT_REQUEST_FAILED,
                        json_incref(p->json));
    job_finish(&p->job, ERR_OK);
}

static void ignore_completion(void *arg)
{
}

void failed_calls_end_period(struct daemon *d)
{
    for (int i = 0; i < FAILURE_CLASSES; i++) {
        unsigned count = atomic_exchange(&d->failed_calls[i], 0);

        if (count <= FAILED_CALLS_MAX)
            continue;
        count -= FAILED_CALLS_MAX;
        log_line(i == FAILURE_OF_SERVER ? LOG_WARN : LOG_INFO, LOG_HTTP,
                 "%u more requests failed with status %s in the last %d s",
                 count, i == FAILURE_OF_SERVER ? "5xx" : "4xx",
                 FAILED_CALLS_PERIOD_S);
        events_publish_json(
            d->events, EVENT_REQUEST_FAILED,
            json_pack("{s:s, s:o}", "news", "many", "count", json_u64(count)));
    }
}

/* ---- http ---------------------------------------------------------------*/

static bool is_read(const struct call *c)
{
    return strcmp(c->route->method, "GET") == 0;
}

/* A job that job_watch_reader() has cancelled ends with this code, although the node is healthy. */
static bool is_abandoned_read(const struct call *c, const char *code)
{
    return is_read(c) && code != NULL &&
           strcmp(code, problem_code(PROBLEM_SHUTTING_DOWN)) == 0 &&
           (c->is_abandoned || client_has_left(call_socket(c)));
}

static bool is_routine(const struct call *c, const char *code)
{
    /* /readyz reports a state with 503, and a prober repeats it every few seconds. */
    if (c->route == NULL || c->route->scope == SCOPE_NONE ||
        !caller_has_rights(&c->caller))
        return c->status != 500 && c->status != 507;
    return (c->status == 404 && is_read(c)) || is_abandoned_read(c, code) ||
           (code != NULL &&
            strcmp(code, problem_code(PROBLEM_WAIT_TIMEOUT)) == 0);
}

/* The event contains neither the arguments nor the detail, so the scope node:read suffices. */
static void publish(struct call *c, const char *code)
{
    struct json_job *p = job_new(sizeof *p, publish_run, json_job_release);
    const struct route *r = c->route;

    if (p == NULL)
        return;
    p->json = json_pack(
        "{s:s, s:s, s:s?, s:s?, s:s?, s:i, s:s?, s:o}", "news", "failed",
        "request_id", c->id, "operation", r != NULL ? r->id : NULL, "method",
        r != NULL ? r->method : NULL, "route", r != NULL ? r->path : NULL,
        "status", (int)c->status, "code", code, "forwarded_by",
        json_text(c->caller.node));
    p->job.done = ignore_completion;
    daemon_post(c->daemon, &p->job);
    job_unref(&p->job);
}

static void write_line(const struct call *c, const char *code,
                       const char *detail)
{
    const struct route *r = c->route;
    bool is_fault = c->status == 500 || c->status == 507;
    /* Viewers read the log, and must not learn the names of users and tokens. */
    bool is_private = r == NULL || r->scope == SCOPE_ADMIN;
    const char *path = is_private ? r != NULL ? r->path : "" : c->target;
    char from[48] = "";

    if (c->caller.kind == CALLER_MEMBER)
        snprintf(from, sizeof from, ", forwarded by %.10s", c->caller.node);
    if (is_private && !is_fault)
        detail = NULL;
    /* The query is left out, because it can contain a ticket. */
    log_line(is_fault ? LOG_WARN : LOG_INFO, LOG_HTTP,
             CALL_LOG "%s%s%s (status %u, %s %.*s%s)", c->id,
             code != NULL ? code : "failed", detail != NULL ? ": " : "",
             detail != NULL ? detail : "", c->status,
             r != NULL ? r->method : "", (int)strcspn(path, "?"), path, from);
}

void failed_calls_report(struct call *c)
{
    enum failure_class class =
        c->status >= 500 ? FAILURE_OF_SERVER : FAILURE_OF_CLIENT;
    const char *code;
    json_t *problem;

    if (c->status < 400 || c->is_failure_reported)
        return;
    c->is_failure_reported = true;
    /* The response of another node is a stream, so its problem is not known here. */
    problem =
        c->text != NULL ? json_loadb(c->text, c->text_len, 0, NULL) : NULL;
    code = json_string_value(json_object_get(problem, "code"));
    if (!is_routine(c, code) &&
        atomic_fetch_add(&c->daemon->failed_calls[class], 1) <
            FAILED_CALLS_MAX) {
        write_line(c, code,
                   json_string_value(json_object_get(problem, "detail")));
        publish(c, code);
    }
    json_decref(problem);
}
