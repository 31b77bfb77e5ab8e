#include "server/http/job.h"

#include <assert.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/loop.h"
#include "documents/light.h"
#include "peers/flows.h"
#include "peers/leaves.h"

#define VIEW_POLL_MS 10

struct http_job_queue {
    struct node *node;
    struct daemon *daemon;
    struct mailbox *mailbox;
    struct list open; /* jobs that are not completed, in no order */
    struct list
        held; /* jobs that wait for the fleet view; they are not open yet */
    struct timer *view_timer;
    atomic_bool is_closed;
};

/* ---- a job --------------------------------------------------------------*/

void *job_new(size_t size, job_fn *run, job_fn *release)
{
    struct http_job *job = calloc(1, size);

    if (job == NULL)
        return NULL;
    job->run = run;
    job->release = release;
    job->client_fd = -1;
    atomic_init(&job->refs, 1);
    return job;
}

void job_unref(struct http_job *job)
{
    if (job == NULL || atomic_fetch_sub(&job->refs, 1) > 1)
        return;
    if (job->release != NULL)
        job->release(job);
    condition_clear(&job->condition);
    free(job);
}

bool job_is_open(const struct http_job *job)
{
    return !job->is_complete;
}

bool job_may(struct http_job *job, enum acl_action action, enum acl_kind kind)
{
    struct decision d = caller_decide(&job->caller, action, kind);

    if (d.verdict != ACL_ALLOWED && job_is_open(job))
        job->denied = d;
    return d.verdict == ACL_ALLOWED;
}

const struct condition *job_take_condition(struct http_job *job)
{
    if (job_is_open(job))
        job->is_checked = true;
    return condition_is_set(&job->condition) ? &job->condition : NULL;
}

bool job_check(struct http_job *job, const char *etag)
{
    const struct condition *k = job_take_condition(job);

    if (k == NULL || condition_holds(k, etag))
        return true;
    if (job_is_open(job)) {
        job->has_failed_check = true;
        snprintf(job->etag, sizeof job->etag, "%s", etag != NULL ? etag : "");
    }
    return false;
}

void job_waive_check(struct http_job *job)
{
    if (!job_is_open(job))
        return;
    job->is_checked = true;
    job->has_failed_check = false;
}

static void complete_job(struct http_job *job, enum err e)
{
    if (job->is_complete)
        return;
    job->is_complete = true;
    job->err = e;
    atomic_store(&job->is_abandoned, true);
    list_remove(&job->open);
    job->done(job);
}

void job_clear_timeout(struct http_job *job)
{
    job->deadline_ms = UINT64_MAX;
}

const atomic_bool *job_watch_client(struct http_job *job)
{
    job->watches_client = true;
    return &job->is_abandoned;
}

const atomic_bool *job_watch_reader(struct http_job *job)
{
    job->watches_reader = true;
    return &job->is_abandoned;
}

bool client_has_left(int fd)
{
    struct pollfd p = {.fd = fd, .events = POLLRDHUP};

    return poll(&p, 1, 0) == 1;
}

bool client_is_disconnected(int fd)
{
    struct pollfd p = {.fd = fd}; /* POLLHUP and POLLERR are implied */

    return poll(&p, 1, 0) == 1;
}

void job_finish(struct http_job *job, enum err e)
{
    complete_job(job, e);
    job_unref(job);
}

bool job_finish_early(struct http_job *job, enum err e)
{
    if (e == ERR_OK && job_is_open(job))
        return false;
    job_finish(job, e);
    return true;
}

void job_done(enum err e, void *job)
{
    job_finish(job, e);
}

/* ---- the queue ----------------------------------------------------------*/

static void start_job(struct http_job_queue *q, struct http_job *job)
{
    if (job_queue_is_closed(q)) {
        job_finish(job, ERR_CLOSED);
        return;
    }
    job->deadline_ms = job->timeout_ms == 0
                           ? UINT64_MAX
                           : loop_now_ms(q->node->loop) + job->timeout_ms;
    list_push_back(&q->open, &job->open);
    job->run(job);
}

/* Request the state of other nodes that this job needs. */
static void request_fleet_state(struct http_job *job)
{
    struct node *n = job->node;

    if (job->reads_doc != NULL)
        job->needs_fleet_view |= docs_shows_fleet(n->docs, job->reads_doc);
    if (job->names_peer != NULL)
        job->needs_links |= node_is_light(n, job->names_peer);
    if (job->needs_links)
        fleet_view_request_links(n);
    else if (job->needs_fleet_view)
        fleet_view_request(n);
    else if (job->needs_leaf_lists && n->peers != NULL)
        peers_track_leaves(n->peers);
    if (job->needs_flows && n->peers != NULL)
        peers_watch_flows(n->peers);
}

static bool must_wait(const struct http_job *job)
{
    struct node *n = job->node;

    if (job->needs_flows && n->peers != NULL &&
        core_awaits_flows(peers_core(n->peers), loop_now_ms(n->loop)))
        return true;
    if (job->needs_links)
        return fleet_view_awaits_links(n);
    if (job->needs_fleet_view)
        return fleet_view_is_loading(n);
    return job->needs_leaf_lists && n->peers != NULL &&
           core_awaits_leaf_lists(peers_core(n->peers));
}

static void start_held_jobs(struct timer *t, void *arg)
{
    struct http_job_queue *q = arg;

    LIST_FOREACH (it, tmp, &q->held) {
        struct http_job *job = LIST_ENTRY(it, struct http_job, open);

        if (!job_queue_is_closed(q) && must_wait(job)) {
            timer_start(t, VIEW_POLL_MS);
            continue;
        }
        list_remove(&job->open);
        start_job(q, job);
    }
}

static void on_post(struct mail *m, void *arg)
{
    struct http_job_queue *q = arg;
    struct http_job *job = LIST_ENTRY(m, struct http_job, mail);

    assert(loop_is_here(q->node->loop));
    job->daemon = q->daemon;
    job->node = q->node;
    if (!job_queue_is_closed(q))
        request_fleet_state(job);
    if (job_queue_is_closed(q) || !must_wait(job)) {
        start_job(q, job);
        return;
    }
    list_push_back(&q->held, &job->open);
    start_held_jobs(q->view_timer, q);
}

enum err job_queue_new(struct node *node, struct daemon *daemon,
                       struct http_job_queue **out)
{
    struct http_job_queue *q = calloc(1, sizeof *q);
    enum err e;

    if (q == NULL)
        return ERR_NOMEM;
    q->node = node;
    q->daemon = daemon;
    list_init(&q->open);
    list_init(&q->held);
    e = timer_new(node->loop, start_held_jobs, q, &q->view_timer);
    if (e == ERR_OK)
        e = mailbox_new_loop(node->loop, on_post, q, &q->mailbox);
    if (e != ERR_OK) {
        timer_free(q->view_timer);
        free(q);
        return e;
    }
    *out = q;
    return ERR_OK;
}

void job_post(struct http_job_queue *q, struct http_job *job)
{
    atomic_fetch_add(&job->refs, 1);
    mailbox_post(q->mailbox, &job->mail);
}

static void check_reader(struct http_job *job)
{
    if (job->was_half_closed || client_is_disconnected(job->client_fd))
        complete_job(job, ERR_CANCELLED);
    else
        job->was_half_closed = client_has_left(job->client_fd);
}

void job_queue_expire(struct http_job_queue *q)
{
    uint64_t now = loop_now_ms(q->node->loop);

    LIST_FOREACH (it, tmp, &q->open) {
        struct http_job *job = LIST_ENTRY(it, struct http_job, open);

        job->has_expired = job->deadline_ms <= now;
        if (job->has_expired)
            complete_job(job, ERR_TIMEOUT);
        else if (job->watches_reader)
            check_reader(job);
        else if (job->watches_client && client_has_left(job->client_fd))
            atomic_store(&job->is_abandoned, true);
    }
}

void job_queue_close(struct http_job_queue *q)
{
    atomic_store(&q->is_closed, true);
    start_held_jobs(q->view_timer, q);
    while (!list_is_empty(&q->open))
        complete_job(LIST_ENTRY(q->open.next, struct http_job, open),
                     ERR_CLOSED);
}

bool job_queue_is_closed(const struct http_job_queue *q)
{
    return atomic_load(&q->is_closed);
}

void job_queue_free(struct http_job_queue *q)
{
    if (q == NULL)
        return;
    assert(list_is_empty(&q->open));
    timer_free(q->view_timer);
    mailbox_free(q->mailbox);
    free(q);
}
