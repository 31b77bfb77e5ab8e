#include "server/http/job.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/loop.h"
#include "base/rng.h"
#include "server/api/status/events.h"
#include "server/api/status/health.h"
#include "server/api/status/timeline.h"
#include "transfers/transfer.h"
#include "transfers/transfers.h"

#define TICK_MS 500
#define TICKS_PER_LOOK 2
#define TICKS_PER_NOTE 4

/* ---- a job --------------------------------------------------------------*/

void *job_new(size_t size, job_fn *run, job_fn *release)
{
    struct http_job *job = calloc(1, size);

    if (job == NULL)
        return NULL;
    job->run = run;
    job->release = release;
    atomic_init(&job->refs, 1);
    return job;
}

void job_unref(struct http_job *job)
{
    if (job == NULL || atomic_fetch_sub(&job->refs, 1) > 1)
        return;
    if (job->release != NULL)
        job->release(job);
    free(job);
}

bool job_is_open(const struct http_job *job)
{
    return !job->is_answered;
}

bool job_may(struct http_job *job, enum acl_action action, enum acl_kind kind)
{
    struct decision d = caller_decide(&job->caller, action, kind);

    if (d.verdict != ACL_ALLOWED && job_is_open(job))
        job->denied = d;
    return d.verdict == ACL_ALLOWED;
}

static void answer_job(struct http_job *job, enum err e)
{
    if (job->is_answered)
        return;
    job->is_answered = true;
    job->err = e;
    list_remove(&job->open);
    job->done(job);
}

void job_finish(struct http_job *job, enum err e)
{
    answer_job(job, e);
    job_unref(job);
}

void job_done(enum err e, void *job)
{
    job_finish(job, e);
}

/* ---- all of them --------------------------------------------------------*/

static void on_post(struct mail *m, void *arg)
{
    struct ops *ops = arg;
    struct http_job *job = LIST_ENTRY(m, struct http_job, mail);

    assert(loop_is_here(ops->node->loop));
    job->ops = ops;
    job->node = ops->node;
    if (atomic_load(&ops->is_closing)) {
        job_finish(job, ERR_CLOSED);
        return;
    }
    job->deadline_ms = job->timeout_ms == 0
                           ? UINT64_MAX
                           : loop_now_ms(ops->node->loop) + job->timeout_ms;
    list_push_back(&ops->open, &job->open);
    job->run(job);
}

static void on_tick(struct timer *t, void *arg)
{
    struct ops *ops = arg;
    uint64_t now = loop_now_ms(ops->node->loop);

    atomic_store(&ops->seen_ms, clock_mono_ms());
    LIST_FOREACH (it, tmp, &ops->open) {
        struct http_job *job = LIST_ENTRY(it, struct http_job, open);

        if (job->deadline_ms <= now)
            answer_job(job, ERR_TIMEOUT);
    }
    logs_look(ops, false);
    if (++ops->ticks % TICKS_PER_NOTE == 0)
        timeline_look(ops);
    if (ops->ticks % TICKS_PER_LOOK != 0)
        return;
    diag_look(ops->diag);
    transfers_tick(ops->node->transfers);
}

enum err ops_new(struct node *node, struct ops **out)
{
    struct ops *ops = calloc(1, sizeof *ops);
    enum err e;

    if (ops == NULL)
        return ERR_NOMEM;
    ops->node = node;
    list_init(&ops->open);
    list_init(&ops->log_waits);
    atomic_init(&ops->seen_ms, clock_mono_ms());
    snprintf(ops->boot, sizeof ops->boot, "%06x",
             (unsigned)rng_below(1u << 24));

    e = mailbox_new_loop(node->loop, on_post, ops, &ops->mailbox);
    if (e == ERR_OK)
        e = timer_new(node->loop, on_tick, ops, &ops->tick);
    if (e == ERR_OK)
        e = diag_new(ops, &ops->diag);
    if (e == ERR_OK)
        e = events_new(ops, &ops->events);
    if (e == ERR_OK)
        e = timeline_new(node->loop, node->workers, node->data_dir,
                         &ops->timeline);
    if (e != ERR_OK) {
        ops_free(ops);
        return e;
    }
    timer_start_repeat(ops->tick, TICK_MS);
    *out = ops;
    return ERR_OK;
}

void ops_close(struct ops *ops)
{
    atomic_store(&ops->is_closing, true);
    while (!list_is_empty(&ops->open))
        answer_job(LIST_ENTRY(ops->open.next, struct http_job, open),
                   ERR_CLOSED);
    logs_look(ops, true);
    events_close(ops->events);
}

void ops_free(struct ops *ops)
{
    if (ops == NULL)
        return;
    assert(list_is_empty(&ops->open));
    /* Mail that the http threads posted last may still be on its way. */
    loop_run_once(ops->node->loop, 0);
    timeline_free(ops->timeline);
    events_free(ops->events);
    timer_free(ops->tick);
    diag_free(ops->diag);
    mailbox_free(ops->mailbox);
    free(ops);
}

void ops_post(struct ops *ops, struct http_job *job)
{
    atomic_fetch_add(&job->refs, 1);
    mailbox_post(ops->mailbox, &job->mail);
}

const char *ops_transfer_tag(const struct ops *ops)
{
    return transfer_tag(ops->node->transfers);
}

uint64_t ops_loop_age_ms(const struct ops *ops)
{
    return clock_mono_ms() - atomic_load(&ops->seen_ms);
}

bool ops_is_closing(const struct ops *ops)
{
    return atomic_load(&ops->is_closing);
}
