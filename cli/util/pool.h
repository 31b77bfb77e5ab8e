/* Many requests on several connections to the node at the same time, so that
 * thousands of small files take about as long as one file of their size.
 *
 * Thread: main calls pool_run(); jobs run on threads of the pool. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/util/cli.h"
#include "cli/util/progress.h"

#define POOL_CONNECTIONS_MAX 128

/* The tools of a job. */
struct pool_worker {
    struct cli cli;             /* with a connection of its own */
    const atomic_bool *stop;    /* another job has failed: for `stop` of
                                 * requests */
    atomic_uint_fast64_t *done; /* bytes for the progress bar: add to it */
};

/* Job `i`. What it returns ends all jobs unless it is ERR_OK. */
typedef enum err pool_fn(struct pool_worker *w, void *arg, size_t i,
                         struct errmsg *em);

/* Runs on main ten times a second, to print what is ready. It calls
 * progress_end() before it prints. */
typedef void pool_look_fn(void *arg, struct progress *bar);

struct pool_config {
    size_t len; /* number of jobs; they start in order */
    pool_fn *fn;
    pool_look_fn *look; /* may be NULL */
    void *arg;          /* handed to `fn` and `look` */
    size_t connections; /* at most; 0: a few */
    const char *label;  /* of the progress bar */
    uint64_t total;     /* bytes of all jobs, for the progress bar */
};

/* Run all jobs and wait for them. Returns the first failure with its message.
 *   ERR_CANCELLED  interrupt_seen() */
ERR_RESULT enum err pool_run(struct cli *c, const struct pool_config *config,
                             struct errmsg *em);
