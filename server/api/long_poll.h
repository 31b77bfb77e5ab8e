/* A long poll: a job that waits until its source has something to report.
 *
 * The poll ends once: when its source ends it, when its wait time is over, when its client
 * disconnects, when the node's status (watch_status.h) differs from the one that the client has
 * sent, or when the node stops. Its job then finishes with ERR_OK, and the response carries whatever
 * has arrived, which may be nothing.
 *
 * Thread: the loop, unless a function is marked [http]. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "base/loop.h"
#include "server/http/problem.h"

struct call;
struct daemon;
struct http_job;

/* What long_polls_notify() announces. */
enum long_poll_source {
    LONG_POLL_OTHER,
    LONG_POLL_TRANSFERS,
    LONG_POLL_CONFIGS,
    LONG_POLL_IMAGES
};

/* A member of the job's struct. The job's `timeout_ms` must be 0. */
struct long_poll {
    uint64_t wait_ms;
    enum long_poll_source source;
    /* long_polls_check() and long_polls_notify() call this function, and end the poll if it returns
     * true. May be NULL. */
    bool (*is_ready)(struct long_poll *p);
    /* Unsubscribes from the source just before the job finishes. May be NULL. */
    void (*detach)(struct long_poll *p);

    struct http_job *job; /* private, as all that follow */
    struct list node;     /* in daemon->long_polls */
    struct timer *timer;
    struct defer soon;
    bool has_client;
    char known_status[32]; /* the code that the client has sent, or "" */
};

/* [http] Read the parameter `wait`; `*wait_ms` is unchanged if it is absent. False: an
 * error was replied. */
bool long_poll_read_wait(struct call *c, uint64_t *wait_ms);

/* [http] Does the request have the parameter `wait`? */
bool long_poll_is_requested(const struct call *c);

/* [http] Set up `p`, a member of c->job: read `wait`, remove the job's timeout, and watch the
 * client's connection. False: an error was replied. */
bool long_poll_prepare(struct long_poll *p, struct call *c);

/* [http] The same without reading `wait`, for a route in which that parameter has another meaning. */
void long_poll_watch_client(struct long_poll *p, struct call *c);

/* [http] The problem to report if a wait has ended before its goal was reached. */
enum problem long_poll_problem(const struct call *c);

/* Start waiting. If `wait_ms` is 0, the poll ends after the current callback. False: memory
 * ran out and the job is finished, without a call of `detach`. */
bool long_poll_start(struct long_poll *p, struct http_job *job);

/* Finish the job with `e`. The caller must not touch the job afterwards. */
void long_poll_end(struct long_poll *p, enum err e);

/* End the poll after the current callback, so that events which occur together arrive in
 * one response. */
void long_poll_end_soon(struct long_poll *p);

/* `source` has changed: end those of its polls that are ready. */
void long_polls_notify(struct daemon *daemon, enum long_poll_source source);

/* End the polls that are ready, have lost their client or have a new status to report, or all of
 * them if `is_stopping`. */
void long_polls_check(struct daemon *daemon, bool is_stopping);
