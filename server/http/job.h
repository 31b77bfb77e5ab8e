/* Jobs: what an http thread wants done on the loop.
 *
 * Only the loop may call the modules of p2p/. So an http thread makes a job with
 * copies of all parameters, and the loop runs it:
 *
 *     http: make the job, suspend the connection, daemon_post()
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
 * Threads: as each function says; between daemon_post() and `done` a job belongs to
 * the loop. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "base/mailbox.h"
#include "server/api/caller.h"
#include "server/node/node.h"

struct boots;
struct catalogue;
struct copies;
struct diag;
struct leases;
struct node_kv;
struct node_settings;
struct node_channels;
struct events;
struct history;
struct daemon;
struct timer;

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

/* What runs the jobs: one for each node.
 *
 *     daemon_new -> daemon_post (any thread) ... -> daemon_close -> daemon_free
 *
 * daemon_close() answers all open jobs with ERR_CLOSED, and every later one too, so
 * that the http threads can be stopped without a connection that waits. */
#define DAEMON_BOOT_SIZE 7

struct daemon {
    struct node *node;
    struct events *events; /* for the loop, as the next */
    struct diag *diag;
    struct history *history;
    struct catalogue
        *images; /* borrowed, and set before the first job, as the next */
    struct copies *copies;
    struct boots *boots;
    struct leases *leases;
    struct node_kv *kv;
    struct node_settings *settings;
    struct node_channels *channels;
    char boot
        [DAEMON_BOOT_SIZE]; /* six hex digits, new at each start: a part of the
                                 ids that are valid in one process only */

    struct mailbox *mailbox; /* private, as all that follow */
    struct timer *tick;
    unsigned ticks;
    struct list open;       /* unanswered jobs, in no order */
    struct list long_polls; /* struct long_poll */
    atomic_bool is_closing;
    atomic_ullong seen_ms; /* clock at the last tick */
};

/* [loop] */
ERR_RESULT enum err daemon_new(struct node *node, struct daemon **out);
void daemon_close(struct daemon *daemon);
/* [loop] No callback of a module may be outstanding. May be NULL. */
void daemon_free(struct daemon *daemon);

/* [loop] Note how things are now, every two seconds. */
void history_sample(struct daemon *daemon);

/* [any] Takes a share of its own of the job. */
void daemon_post(struct daemon *daemon, struct http_job *job);

/* [any] The first part of the ids of transfers; the same after a restart. */
const char *daemon_transfer_tag(const struct daemon *daemon);

/* [any] Milliseconds since the last round of the loop: grows while it hangs. */
uint64_t daemon_loop_age_ms(const struct daemon *daemon);
bool daemon_is_closing(const struct daemon *daemon);
