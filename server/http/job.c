#include "server/http/job.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/loop.h"
#include "base/rng.h"
#include "server/api/long_poll.h"
#include "server/api/status/events.h"
#include "server/api/status/health.h"
#include "server/api/status/history.h"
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

void job_clear_timeout(struct http_job *job)
{
    job->deadline_ms = UINT64_MAX;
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
    struct daemon *daemon = arg;
    struct http_job *job = LIST_ENTRY(m, struct http_job, mail);

    assert(loop_is_here(daemon->node->loop));
    job->daemon = daemon;
    job->node = daemon->node;
    if (atomic_load(&daemon->is_closing)) {
        job_finish(job, ERR_CLOSED);
        return;
    }
    job->deadline_ms = job->timeout_ms == 0
                           ? UINT64_MAX
                           : loop_now_ms(daemon->node->loop) + job->timeout_ms;
    list_push_back(&daemon->open, &job->open);
    job->run(job);
}

static void on_tick(struct timer *t, void *arg)
{
    struct daemon *daemon = arg;
    uint64_t now = loop_now_ms(daemon->node->loop);

    atomic_store(&daemon->seen_ms, clock_mono_ms());
    LIST_FOREACH (it, tmp, &daemon->open) {
        struct http_job *job = LIST_ENTRY(it, struct http_job, open);

        if (job->deadline_ms <= now)
            answer_job(job, ERR_TIMEOUT);
    }
    long_polls_check(daemon, false);
    if (++daemon->ticks % TICKS_PER_NOTE == 0)
        history_sample(daemon);
    if (daemon->ticks % TICKS_PER_LOOK != 0)
        return;
    diag_look(daemon->diag);
    transfers_tick(daemon->node->transfers);
}

enum err daemon_new(struct node *node, struct daemon **out)
{
    struct daemon *daemon = calloc(1, sizeof *daemon);
    enum err e;

    if (daemon == NULL)
        return ERR_NOMEM;
    daemon->node = node;
    list_init(&daemon->open);
    list_init(&daemon->long_polls);
    atomic_init(&daemon->seen_ms, clock_mono_ms());
    snprintf(daemon->boot, sizeof daemon->boot, "%06x",
             (unsigned)rng_below(1u << 24));

    e = mailbox_new_loop(node->loop, on_post, daemon, &daemon->mailbox);
    if (e == ERR_OK)
        e = timer_new(node->loop, on_tick, daemon, &daemon->tick);
    if (e == ERR_OK)
        e = diag_new(daemon, &daemon->diag);
    if (e == ERR_OK)
        e = events_new(daemon, &daemon->events);
    if (e == ERR_OK)
        e = history_new(node->loop, node->workers, node->data_dir,
                        &daemon->history);
    if (e != ERR_OK) {
        daemon_free(daemon);
        return e;
    }
    timer_start_repeat(daemon->tick, TICK_MS);
    *out = daemon;
    return ERR_OK;
}

void daemon_close(struct daemon *daemon)
{
    atomic_store(&daemon->is_closing, true);
    while (!list_is_empty(&daemon->open))
        answer_job(LIST_ENTRY(daemon->open.next, struct http_job, open),
                   ERR_CLOSED);
    long_polls_check(daemon, true);
    events_close(daemon->events);
}

void daemon_free(struct daemon *daemon)
{
    if (daemon == NULL)
        return;
    assert(list_is_empty(&daemon->open));
    /* Mail that the http threads posted last may still be on its way. */
    loop_run_once(daemon->node->loop, 0);
    history_free(daemon->history);
    events_free(daemon->events);
    timer_free(daemon->tick);
    diag_free(daemon->diag);
    mailbox_free(daemon->mailbox);
    free(daemon);
}

void daemon_post(struct daemon *daemon, struct http_job *job)
{
    atomic_fetch_add(&job->refs, 1);
    mailbox_post(daemon->mailbox, &job->mail);
}

const char *daemon_transfer_tag(const struct daemon *daemon)
{
    return transfer_tag(daemon->node->transfers);
}

uint64_t daemon_loop_age_ms(const struct daemon *daemon)
{
    return clock_mono_ms() - atomic_load(&daemon->seen_ms);
}

bool daemon_is_closing(const struct daemon *daemon)
{
    return atomic_load(&daemon->is_closing);
}
