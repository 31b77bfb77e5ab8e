#include "server/api/long_poll.h"

#include <stdio.h>
#include <string.h>

#include "server/api/watch_status.h"
#include "server/daemon.h"
#include "server/http/job.h"
#include "server/http/json.h"
#include "server/http/routes.h"
#include "server/http/server.h"

#define WAIT_MAX_S 600

bool long_poll_read_wait(struct call *c, uint64_t *wait_ms)
{
    return read_seconds(c, "wait", 0, WAIT_MAX_S, wait_ms);
}

bool long_poll_is_requested(const struct call *c)
{
    return uri_param(&c->uri, "wait") != NULL;
}

void long_poll_watch_client(struct long_poll *p, struct call *c)
{
    struct http_job *job = c->job;

    job->timeout_ms = 0;
    p->has_client = true;
}

bool long_poll_prepare(struct long_poll *p, struct call *c)
{
    const char *known = call_header(c, WATCH_STATUS_HEADER);

    long_poll_watch_client(p, c);
    if (known != NULL && long_poll_is_requested(c) && !route_is_write(c->route))
        snprintf(p->known_status, sizeof p->known_status, "%s", known);
    return long_poll_read_wait(c, &p->wait_ms);
}

enum problem long_poll_problem(const struct call *c)
{
    return api_is_stopping(c->api) ? PROBLEM_SHUTTING_DOWN
                                   : PROBLEM_WAIT_TIMEOUT;
}

void long_poll_end(struct long_poll *p, enum err e)
{
    list_remove(&p->node);
    loop_defer_cancel(&p->soon);
    timer_free(p->timer);
    p->timer = NULL;
    if (p->detach != NULL)
        p->detach(p);
    job_finish(p->job, e);
}

void long_poll_end_soon(struct long_poll *p)
{
    loop_defer(p->job->node->loop, &p->soon);
}

static void on_poll_deferred(struct defer *d)
{
    long_poll_end(LIST_ENTRY(d, struct long_poll, soon), ERR_OK);
}

static void on_poll_timeout(struct timer *t, void *arg)
{
    long_poll_end(arg, ERR_OK);
}

static bool has_new_status(const struct long_poll *p)
{
    return *p->known_status != '\0' &&
           strcmp(p->known_status,
                  watch_status_code(watch_status_get(p->job->daemon))) != 0;
}

bool long_poll_start(struct long_poll *p, struct http_job *job)
{
    enum err e = timer_new(job->node->loop, on_poll_timeout, p, &p->timer);

    if (e != ERR_OK) {
        job_finish(job, e);
        return false;
    }
    p->job = job;
    p->soon.fn = on_poll_deferred;
    list_push_back(&job->daemon->long_polls, &p->node);
    if (p->wait_ms == 0)
        long_poll_end_soon(p);
    else
        timer_start(p->timer, p->wait_ms);
    return true;
}

static bool is_ready(struct long_poll *p)
{
    return p->is_ready != NULL && p->is_ready(p);
}

void long_polls_notify(struct daemon *daemon, enum long_poll_source source)
{
    LIST_FOREACH (it, tmp, &daemon->long_polls) {
        struct long_poll *p = LIST_ENTRY(it, struct long_poll, node);

        if (p->source == source && is_ready(p))
            long_poll_end(p, ERR_OK);
    }
}

/* A half-close counts too: libmicrohttpd closes such a connection when it is resumed without a
 * response. */
static bool has_lost_client(const struct long_poll *p)
{
    return p->has_client && client_has_left(p->job->client_fd);
}

void long_polls_check(struct daemon *daemon, bool is_stopping)
{
    LIST_FOREACH (it, tmp, &daemon->long_polls) {
        struct long_poll *p = LIST_ENTRY(it, struct long_poll, node);

        if (is_stopping || has_lost_client(p) || is_ready(p) ||
            has_new_status(p))
            long_poll_end(p, ERR_OK);
    }
}
