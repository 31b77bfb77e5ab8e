/* Runs many requests concurrently on several connections to the node, which
 * hides the latency of small files.
 *
 * Thread: main calls pool_run(); jobs run on threads of the pool. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/client/api.h"
#include "cli/util/progress.h"

#define POOL_CONNECTIONS_MAX 128

/* The resources of one thread, passed to its jobs. */
struct pool_worker {
    struct cli cli;             /* has its own connection */
    const atomic_bool *stop;    /* set when another job has failed */
    atomic_uint_fast64_t *done; /* jobs add their bytes for the progress bar */
};

/* Run job `i`. Any result other than ERR_OK stops all jobs. */
typedef enum err pool_fn(struct pool_worker *w, void *arg, size_t i,
                         struct errmsg *em);

/* Called on the main thread ten times per second to print finished results. It
 * must call progress_erase() before it prints. */
typedef void pool_poll_fn(void *arg);

/* Called once on the main thread while the jobs run, before the progress bar
 * appears. `stop` is set when a job has failed; the function may then return
 * ERR_CLOSED. Any other error stops the jobs and becomes the pool's result. */
typedef enum err pool_main_fn(void *arg, const atomic_bool *stop,
                              struct errmsg *em);

struct pool_config {
    size_t len; /* number of jobs; they start in order */
    pool_fn *fn;
    pool_poll_fn *poll; /* may be NULL */
    pool_main_fn *main; /* may be NULL; may change `total` */
    void *arg;          /* passed to the three functions */
    size_t connections; /* upper limit; 0: the default */
    const char *label;  /* of the progress bar */
    uint64_t total;     /* bytes of all jobs, for the progress bar */
};

/* Run all jobs and wait for them. Returns the first failure with its message.
 *   ERR_CANCELLED  interrupt_seen() */
ERR_RESULT enum err pool_run(struct cli *c, const struct pool_config *config,
                             struct errmsg *em);
