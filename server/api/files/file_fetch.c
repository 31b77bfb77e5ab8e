#include "server/api/files/file_fetch.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "server/api/blobs/blobs.h"
#include "server/api/long_poll.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "transfers/transfer.h"
#include "transfers/transfers.h"

#define TRANSFERS_MAX 16 /* of one request at a time */
#define WAIT_MS (UINT64_C(24) * 3600 * 1000)

struct fetch_slot {
    struct transfer_watcher watch;
    struct file_fetch_job *owner;
    uint64_t transfer; /* 0: the slot is free */
};

struct file_fetch_job {
    struct http_job job;
    struct long_poll poll;
    struct hash *hashes;
    size_t len, started, ended;
    bool is_sequence;
    call_fn *then;
    uint64_t stall_ms;              /* the longest wait without progress */
    uint64_t progress, progress_ms; /* see has_stalled(); loop time */
    struct fetch_slot slots[TRANSFERS_MAX];
    /* ---- */
    enum err failure; /* of a transfer; explained by job.em */
};

/* ---- on the loop ------------------------------------------------------------*/

static void note_failure(struct file_fetch_job *f, enum err e, const char *why)
{
    if (!job_is_open(&f->job))
        return;
    f->failure = e;
    err_set(&f->job.em, "%s", why);
}

/* A transfer that has received nothing is not worth its further attempts, because its client can
 * repeat the request. */
static bool has_failed(const struct fetch_slot *slot)
{
    struct transfer_info *t = malloc(sizeof *t);
    bool is_failure = t != NULL &&
                      transfer_get(slot->owner->job.node->transfers,
                                   slot->transfer, t) == ERR_OK &&
                      t->err != ERR_OK &&
                      (t->state == TRANSFER_FAILED ||
                       (t->state == TRANSFER_QUEUED && t->bytes_fetched == 0));

    if (is_failure)
        note_failure(slot->owner, t->err, t->error);
    free(t);
    return is_failure;
}

/* A transfer may be waiting for another one that fetches the same blob, so the bytes of all transfers
 * count. On a busy node, the failure of an attempt ends the wait instead. */
static bool has_stalled(struct file_fetch_job *f)
{
    const uint64_t now_ms = loop_now_ms(f->job.node->loop);
    struct blobs_stats stats;
    uint64_t progress;

    transfers_get_stats(f->job.node->transfers, &stats);
    progress = stats.bytes_rx + stats.bytes_copied + f->ended;
    if (f->progress_ms == 0 || progress != f->progress) {
        f->progress = progress;
        f->progress_ms = now_ms;
    }
    if (now_ms - f->progress_ms < f->stall_ms)
        return false;
    note_failure(f, ERR_TIMEOUT, "no peer delivered the data in time");
    return true;
}

static bool has_any_failed(struct long_poll *p)
{
    struct file_fetch_job *f = LIST_ENTRY(p, struct file_fetch_job, poll);

    for (size_t i = 0; i < TRANSFERS_MAX; i++)
        if (f->slots[i].transfer != 0 && has_failed(&f->slots[i]))
            return true;
    return has_stalled(f);
}

static void unwatch_transfers(struct long_poll *p)
{
    struct file_fetch_job *f = LIST_ENTRY(p, struct file_fetch_job, poll);

    for (size_t i = 0; i < TRANSFERS_MAX; i++)
        transfer_unwatch(&f->slots[i].watch);
}

static void on_transfer_end(struct transfer_watcher *w, enum err e);

static enum err start_transfer(struct fetch_slot *slot)
{
    struct file_fetch_job *f = slot->owner;
    const struct transfer_request rq = {.hash = f->hashes[f->started++],
                                        .is_sequence = f->is_sequence,
                                        .keep = TRANSFER_KEEP_CACHE,
                                        .has_priority = true,
                                        .priority = PRIORITY_HIGH,
                                        .is_transient = true,
                                        .watch = &slot->watch};

    slot->watch.done = on_transfer_end;
    return transfer_start(f->job.node->transfers, &rq, NULL, NULL,
                          &slot->transfer);
}

static void continue_fetch(struct file_fetch_job *f)
{
    for (size_t i = 0; i < TRANSFERS_MAX && f->started < f->len; i++) {
        enum err e = ERR_OK;

        f->slots[i].owner = f;
        if (f->slots[i].transfer == 0)
            e = start_transfer(&f->slots[i]);
        if (e != ERR_OK) {
            note_failure(f, e, "");
            long_poll_end(&f->poll, ERR_OK);
            return;
        }
    }
    if (f->ended == f->len)
        long_poll_end(&f->poll, ERR_OK);
}

static void on_transfer_end(struct transfer_watcher *w, enum err e)
{
    struct fetch_slot *slot = LIST_ENTRY(w, struct fetch_slot, watch);
    struct file_fetch_job *f = slot->owner;

    if (e != ERR_OK && !has_failed(slot))
        note_failure(f, e, "");
    if (e != ERR_OK || !job_is_open(&f->job)) {
        long_poll_end(&f->poll, ERR_OK);
        return;
    }
    slot->transfer = 0;
    f->ended++;
    continue_fetch(f);
}

static void fetch_run(void *arg)
{
    struct file_fetch_job *f = arg;

    if (f->job.node->quic == NULL) {
        note_failure(f, ERR_UNREACHABLE, "peer-to-peer networking is off");
        job_finish(&f->job, ERR_OK);
    } else if (long_poll_start(&f->poll, &f->job)) {
        continue_fetch(f);
    }
}

static void fetch_release(void *arg)
{
    free(((struct file_fetch_job *)arg)->hashes);
}

/* ---- http -------------------------------------------------------------------*/

void reply_not_fetched(struct call *c, enum err e, const struct errmsg *em)
{
    if (blob_fetch_failed_locally(e))
        reply_err(c, e, SUBJECT_BLOB, em);
    else
        reply_problem(c, PROBLEM_FILE_UNAVAILABLE,
                      "The content of %.200s could not be fetched: %s",
                      c->args[0], em->text[0] != '\0' ? em->text : err_text(e));
}

static void fetch_answered(struct call *c)
{
    const struct file_fetch_job *f = c->job;

    if (f->failure != ERR_OK)
        reply_not_fetched(c, f->failure, &f->job.em);
    else if (f->ended == f->len)
        f->then(c);
    else if (long_poll_problem(c) == PROBLEM_SHUTTING_DOWN)
        reply_err(c, ERR_CLOSED, SUBJECT_NODE, NULL);
    else
        reply_problem(c, PROBLEM_FETCH_TIMEOUT,
                      "%.200s is still being downloaded.", c->args[0]);
}

void file_fetch(struct call *c, const struct file_fetch *what, call_fn *then)
{
    struct file_fetch_job *f = call_job(c, sizeof *f, fetch_run, fetch_release);

    assert(what->len > 0);
    if (f == NULL)
        return;
    long_poll_watch_client(&f->poll, c);
    f->poll.wait_ms = WAIT_MS;
    f->poll.is_ready = has_any_failed;
    f->poll.detach = unwatch_transfers;
    f->stall_ms = PULL_WAIT_MS;
    if (!blob_get_check_query(c, &f->stall_ms))
        return;
    f->hashes = calloc(what->len, sizeof *f->hashes);
    if (f->hashes == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    memcpy(f->hashes, what->hashes, what->len * sizeof *f->hashes);
    f->len = what->len;
    f->is_sequence = what->is_sequence;
    f->then = then;
    call_run(c, SUBJECT_NODE, fetch_answered);
}
