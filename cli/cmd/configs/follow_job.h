/* Runs a follower's requests on a thread, so that a node that hangs delays no health check.
 *
 * Thread: main. Between job_start() and job_join(), the job's thread owns `cli`, `result` and `em`. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "cli/client/api.h"

typedef enum err follow_job_fn(struct cli *c, void *arg, struct errmsg *em);

/* The caller sets the first four fields, and zeroes the others. */
struct follow_job {
    follow_job_fn *run;
    void *arg;
    int wake_fd;    /* an eventfd that is signalled when the job has ended */
    struct cli cli; /* the caller frees its connection */
    enum err result;
    struct errmsg em;
    bool has_thread;
    pthread_t thread;
    atomic_bool stop, has_ended;
};

/* Unless `node` is NULL, the job uses a connection of its own to that node. A job that cannot start
 * ends with the error. */
void job_start(struct follow_job *j, const struct http *node);

/* Returns true, once, if the job has ended. */
bool job_join(struct follow_job *j);

/* Give the job `wait_ms` to end, then cancel its requests and join it. It need not have started. */
void job_stop(struct follow_job *j, unsigned wait_ms);
