/* Jobs: work that an HTTP thread hands to the loop.
 *
 * Only the loop may call the modules of p2p/. An HTTP thread therefore copies all
 * parameters into a job, and the loop runs the job:
 *
 *     http: creates the job, suspends the connection, calls job_post()
 *     loop: `run` calls the modules; their callback stores the results and calls
 *           job_finish(); `done` resumes the connection
 *     http: reads the results, calls job_unref()
 *
 * Handlers use call_job() and call_run() of call.h for the HTTP side.
 *
 * Every job completes exactly once: with the result of the modules, with ERR_TIMEOUT, with
 * ERR_CANCELLED after job_watch_reader(), or with ERR_CLOSED when the node stops. A late result is
 * dropped, so a callback may store results only while job_is_open().
 * The HTTP thread and the loop each hold a reference.
 *
 * Threads: as each function says. Between job_post() and `done`, a job belongs to the
 * loop. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "base/mailbox.h"
#include "server/http/caller.h"
#include "server/http/condition.h"
#include "server/node/node.h"

struct daemon;
struct http_job_queue;

/* `job` points to a struct that begins with a struct http_job. */
typedef void job_fn(void *job);

struct http_job {
    struct mail mail; /* private, up to `is_complete` */
    struct list open;
    uint64_t deadline_ms;
    atomic_int refs;
    bool watches_client, watches_reader, was_half_closed;
    atomic_bool is_abandoned;
    bool is_complete;

    struct daemon *daemon; /* set before `run` */
    struct node *node;     /* set before `run` */
    job_fn *run;           /* runs on the loop */
    job_fn *release;       /* frees what the job holds; may be NULL */
    job_fn *done; /* runs on the loop at completion; set before posting */
    void *owner;  /* for use by `done` */
    uint64_t timeout_ms;   /* 0: no timeout */
    bool needs_fleet_view; /* `run` waits for server/node/fleet_view.h */
    bool needs_leaf_lists; /* `run` waits for peers_track_leaves() */
    const char *reads_doc; /* id or name, which may imply that; or NULL */
    bool needs_links;      /* `run` waits for fleet_view_request_links() */
    const struct node_id *names_peer; /* a consumer implies that; or NULL */
    bool needs_flows;                 /* `run` waits for peers_watch_flows() */
    int client_fd;                    /* for job_watch_client(); -1: none */
    struct caller caller;             /* for job_may() */
    struct condition condition;       /* of a write, for job_check() */

    bool is_checked, has_failed_check; /* set by job_check() */
    char etag[ETAG_MAX]; /* after a failed check; "": the resource is absent */

    struct decision denied; /* set by job_may() */
    enum err err;           /* the result */
    bool has_expired;       /* ERR_TIMEOUT comes from `timeout_ms` */
    struct errmsg em;       /* details of the error, or "" */
};

/* Allocate a zeroed struct of `size` bytes that begins with a struct http_job. The
 * caller holds one reference. NULL: out of memory. */
void *job_new(size_t size, job_fn *run, job_fn *release);

/* [any] May be NULL. */
void job_unref(struct http_job *job);

/* [loop] Returns false once the job has completed. */
bool job_is_open(const struct http_job *job);

/* [loop] May the caller of the job perform this action? If not, finish the job with any
 * error; reply_err() reports the refusal instead. */
bool job_may(struct http_job *job, enum acl_action action, enum acl_kind kind);

/* [loop] Does the request's condition hold? `etag` is the current ETag, or NULL if the
 * resource does not exist. No other write may come between this call and the job's write.
 * If the result is false, finish the job with any error; the call then replies with 412
 * instead of running its `finish` function. */
bool job_check(struct http_job *job, const char *etag);
/* [loop] Discard the result of job_check(), because an earlier attempt of the request may have met
 * the condition. */
void job_waive_check(struct http_job *job);

/* [loop] The request's condition, or NULL, for a job that must evaluate it elsewhere, such
 * as in a database transaction. Any thread may read it while the job exists. */
const struct condition *job_take_condition(struct http_job *job);

/* [loop] Remove the timeout of a job whose next step has a timeout of its own. */
void job_clear_timeout(struct http_job *job);

/* [loop] For a long step: returns a flag that becomes true when nobody awaits the result any more,
 * because the client has disconnected or the job has completed. The flag is part of the job. */
const atomic_bool *job_watch_client(struct http_job *job);

/* [loop] The same for a job that changes nothing. It completes with ERR_CANCELLED when the client has
 * left. A half-close counts only at the second check, because some clients half-close after each request. */
const atomic_bool *job_watch_reader(struct http_job *job);

/* [any] Has the client closed this socket? libmicrohttpd does not watch a suspended connection,
 * and keeps its socket open. */
bool client_has_left(int fd);
/* [any] Can the client no longer receive? client_has_left() is also true after a half-close; TCP
 * reveals the difference only after something was sent to the client. */
bool client_is_disconnected(int fd);

/* [loop] Complete the job, unless it has already completed, and release the loop's
 * reference. The caller must not use the job afterwards. */
void job_finish(struct http_job *job, enum err e);

/* [loop] Between two steps: if `e` is an error or the job has already completed, call job_finish()
 * and return true. */
bool job_finish_early(struct http_job *job, enum err e);

/* job_finish() with the signature of a module's callback. */
void job_done(enum err e, void *job);

/* [loop] The queue that runs jobs on the loop of `node`. It hands `daemon` to each job and
 * never reads it. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err job_queue_new(struct node *node, struct daemon *daemon,
                                  struct http_job_queue **out);

/* [any] Queue the job. The queue takes its own reference. */
void job_post(struct http_job_queue *q, struct http_job *job);

/* [loop] Complete overdue jobs with ERR_TIMEOUT, and check the clients of job_watch_client(). The
 * owner calls this periodically. */
void job_queue_expire(struct http_job_queue *q);

/* [loop] Complete all open and future jobs with ERR_CLOSED, so that no connection remains
 * suspended. */
void job_queue_close(struct http_job_queue *q);
bool job_queue_is_closed(const struct http_job_queue *q); /* [any] */

/* [loop] No job may be open or queued. May be NULL. */
void job_queue_free(struct http_job_queue *q);
