#include "transfers/holds/hold.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/loop.h"
#include "store/blob.h"
#include "store/store.h"
#include "transfers/transfer.h"

struct hold {
    struct hold_request rq;
    struct node_addr source;
    struct hash base;
    enum hold_state state;
    bool is_checking; /* a call to the store is running */
    bool is_fetching;
    bool is_released; /* the running call frees the hold */
    uint64_t transfer;
    struct transfer_watcher watch;
    struct backoff backoff;
    struct timer *timer;
};

/* The callback may free `h`. */
static void set_state(struct hold *h, enum hold_state state, enum err e)
{
    h->state = state;
    h->rq.changed(state, e, h->rq.arg);
}

static void end_attempt(struct hold *h, enum err e)
{
    h->is_fetching = false;
    if (e != ERR_OK) {
        timer_start(h->timer, backoff_fail(&h->backoff, 0));
        set_state(h, HOLD_FAILED, e);
        return;
    }
    backoff_reset(&h->backoff);
    if (h->rq.probe_ms != 0)
        timer_start(h->timer, h->rq.probe_ms);
    set_state(h, HOLD_COMPLETE, e);
}

static void on_fetched(struct transfer_watcher *w, enum err e)
{
    end_attempt(LIST_ENTRY(w, struct hold, watch), e);
}

/* A transfer survives a restart, and a second one would only wait for it. */
static enum err resume_or_start(struct hold *h)
{
    const struct hold_request *rq = &h->rq;
    struct transfer_restored restored;

    h->watch = (struct transfer_watcher){.done = on_fetched};
    if (!rq->is_sequence && !rq->is_transient &&
        transfer_find_restored(rq->transfers, &rq->hash, &restored) &&
        transfer_watch(rq->transfers, restored.id, &h->watch) == ERR_OK) {
        h->transfer = restored.id;
        return ERR_OK;
    }
    return transfer_start(
        rq->transfers,
        &(struct transfer_request){.hash = rq->hash,
                                   .is_sequence = rq->is_sequence,
                                   .sources = &h->source,
                                   .sources_len = rq->source != NULL,
                                   .expected_size = rq->bytes,
                                   .base = rq->base,
                                   .checks_space = rq->checks_space,
                                   .is_transient = rq->is_transient,
                                   .keep = rq->is_repair ? TRANSFER_KEEP_BLOBS
                                                         : TRANSFER_KEEP_CACHE,
                                   .has_priority = !rq->is_repair,
                                   .priority = PRIORITY_LOW,
                                   .watch = &h->watch},
        NULL, NULL, &h->transfer);
}

static void start_fetch(struct hold *h)
{
    enum err e = resume_or_start(h);

    if (e != ERR_OK) {
        end_attempt(h, e);
        return;
    }
    h->is_fetching = true;
    if (h->state == HOLD_COMPLETE)
        set_state(h, HOLD_FETCHING, ERR_OK);
}

/* Returns false if the hold was released during the check, and is freed. */
static bool end_check(struct hold *h)
{
    h->is_checking = false;
    if (!h->is_released)
        return true;
    free(h);
    return false;
}

static void on_probed(enum err e, void *arg)
{
    struct hold *h = arg;

    if (!end_check(h))
        return;
    if (e == ERR_OK)
        end_attempt(h, e);
    else
        start_fetch(h);
}

static void on_looked_up(enum err e, struct blob *b, void *arg)
{
    struct hold *h = arg;
    bool is_complete = e == ERR_OK && blob_is_complete(b);

    blob_unref(b);
    if (!end_check(h))
        return;
    if (e != ERR_OK)
        set_state(h, HOLD_DELETED, e);
    else if (is_complete)
        end_attempt(h, e);
    else
        start_fetch(h);
}

/* Only a transfer finds out whether the files of a sequence are complete. */
static void start_attempt(struct timer *t, void *arg)
{
    struct hold *h = arg;

    h->is_checking = !h->rq.is_sequence;
    if (h->rq.is_sequence)
        start_fetch(h);
    else if (h->rq.is_repair)
        store_get(h->rq.store, &h->rq.hash, on_looked_up, h);
    else
        store_probe(h->rq.store, &h->rq.hash, on_probed, h);
}

enum err hold_want(const struct hold_request *rq, struct hold **out)
{
    struct hold *h = calloc(1, sizeof *h);

    if (h == NULL ||
        timer_new(rq->loop, start_attempt, h, &h->timer) != ERR_OK) {
        free(h);
        return ERR_NOMEM;
    }
    h->rq = *rq;
    if (rq->source != NULL) {
        node_addr_init(&h->source, rq->source);
        h->rq.source = &h->source.id;
    }
    if (rq->base != NULL) {
        h->base = *rq->base;
        h->rq.base = &h->base;
    }
    backoff_init(&h->backoff, rq->retry_first_ms, rq->retry_max_ms);
    timer_start(h->timer, 0);
    *out = h;
    return ERR_OK;
}

void hold_retry(struct hold *h)
{
    if (h->state == HOLD_FAILED && !h->is_checking && !h->is_fetching)
        timer_start(h->timer, 0);
}

bool hold_get_transfer(const struct hold *h, struct transfer_info *out)
{
    return h->is_fetching &&
           transfer_get(h->rq.transfers, h->transfer, out) == ERR_OK;
}

uint64_t hold_progress(const struct hold *h)
{
    struct transfer_info *t = h->is_fetching ? malloc(sizeof *t) : NULL;
    uint64_t bytes = t != NULL && hold_get_transfer(h, t) ? t->bytes_done : 0;

    free(t);
    return bytes;
}

void hold_release(struct hold *h, bool cancels)
{
    if (h == NULL)
        return;
    timer_free(h->timer);
    transfer_unwatch(&h->watch);
    if (h->is_fetching && cancels)
        (void)!transfer_cancel(h->rq.transfers, h->transfer);
    h->is_released = true;
    if (!h->is_checking)
        free(h);
}
