/* Jobs: what an http thread wants done on the loop.
 *
 * Only the loop may call the modules of p2p/. So an http thread makes a job with
 * copies of all parameters, and the loop runs it:
 *
 *     http: make the job, suspend the connection, job_post()
 *     loop: `run` calls the modules; their callback stores the results and calls
 *           job_finish(), which resumes the connection by `done`
 *     http: reads the results, job_unref()
 *
 * Routes use call_job() and call_run() of call.h, which do the http part.
 *
 * Every job is answered exactly once: by the modules, with ERR_TIMEOUT when its
 * time is up, or with ERR_CLOSED when the node stops. A later result is dropped:
 * a callback stores results only while job_is_open(). Therefore a job has two
 * owners, and is freed when both have released it.
 *
 * Threads: as each function says; between job_post() and `done` a job belongs to
 * the loop. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "base/mailbox.h"
#include "server/http/caller.h"
#include "server/node/node.h"

struct daemon;
struct job_queue;

/* `job` is the struct that begins with a struct http_job. */
typedef void job_fn(void *job);

struct http_job {
    struct mail mail; /* private, as all up to `is_answered` */
    struct list open;
    uint64_t deadline_ms;
    atomic_int refs;
    bool is_answered;

    struct daemon *daemon; /* valid from `run` on, as the next */
    struct node *node;     /* whose modules to call */
    job_fn *run;           /* loop: do it */
    job_fn *release;       /* frees what the job holds; may be NULL */
    job_fn *done;          /* loop: it is answered; set before posting */
    void *owner;           /* of `done` */
    uint64_t timeout_ms;   /* 0: as long as it takes */
    struct caller caller;  /* for job_may() */

    struct decision denied; /* of job_may() */
    enum err err;           /* the answer */
    struct errmsg em;       /* more about it, or "" */
};

/* A zeroed struct of `size` bytes that begins with a struct http_job, owned by
 * the caller. NULL: out of memory. */
void *job_new(size_t size, job_fn *run, job_fn *release);

/* [any] May be NULL. */
void job_unref(struct http_job *job);

/* [loop] Is the job not answered yet? */
bool job_is_open(const struct http_job *job);

/* [loop] May the caller of the job do this? If not, finish the job with any error:
 * reply_err() reports the refusal in its place. */
bool job_may(struct http_job *job, enum acl_action action, enum acl_kind kind);

/* [loop] Remove the timeout of a job whose next step has a timeout of its own. */
void job_clear_timeout(struct http_job *job);

/* [loop] The modules are done with the job. Answers it if that has not happened,
 * and releases the loop's share: the caller must not touch it afterwards. */
void job_finish(struct http_job *job, enum err e);

/* The same as callback of a module; `job` begins with a struct http_job. */
void job_done(enum err e, void *job);

/* [loop] The queue that runs jobs on the loop of `node`. It hands `daemon` to each job and
 * never reads it. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err job_queue_new(struct node *node, struct daemon *daemon,
                                  struct job_queue **out);

/* [any] Queue the job. The queue takes its own reference. */
void job_post(struct job_queue *q, struct http_job *job);

/* [loop] Complete overdue jobs with ERR_TIMEOUT. The owner calls this periodically. */
void job_queue_expire(struct job_queue *q);

/* [loop] Complete all open and future jobs with ERR_CLOSED, so that no connection remains
 * suspended. */
void job_queue_close(struct job_queue *q);
bool job_queue_is_closed(const struct job_queue *q); /* [any] */

/* [loop] No job may be open or queued. May be NULL. */
void job_queue_free(struct job_queue *q);
