/* A long poll: a job that waits until its source has something to report.
 *
 * The poll ends once: when its source ends it, when its wait time is over, or when the
 * node stops. Its job then finishes with ERR_OK, and the response carries whatever has
 * arrived, which may be nothing.
 *
 * Thread: the loop, except for long_poll_read_wait(). */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "base/loop.h"

struct call;
struct daemon;
struct http_job;

/* A member of the job's struct. The job's `timeout_ms` must be 0. */
struct long_poll {
    uint64_t wait_ms;
    /* For a source that cannot notify the loop: long_polls_check() calls this function and
     * ends the poll if it returns true. May be NULL. */
    bool (*is_ready)(struct long_poll *p);
    /* Unsubscribes from the source just before the job finishes. May be NULL. */
    void (*detach)(struct long_poll *p);

    struct http_job *job; /* private, as all that follow */
    struct list node;     /* in daemon->long_polls */
    struct timer *timer;
    struct defer soon;
};

/* [http] Read the parameter `wait`; `*wait_ms` is unchanged if it is absent. False: an
 * error was replied. */
bool long_poll_read_wait(struct call *c, uint64_t *wait_ms);

/* Start waiting. If `wait_ms` is 0, the poll ends after the current callback. False: memory
 * ran out and the job is finished, without a call of `detach`. */
bool long_poll_start(struct long_poll *p, struct http_job *job);

/* Finish the job with `e`. The caller must not touch the job afterwards. */
void long_poll_end(struct long_poll *p, enum err e);

/* End the poll after the current callback, so that events which occur together arrive in
 * one response. */
void long_poll_end_soon(struct long_poll *p);

/* End the polls that are ready, or all of them if `is_stopping`. */
void long_polls_check(struct daemon *daemon, bool is_stopping);
