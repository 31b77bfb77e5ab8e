/* Fetches damaged blobs again; see node.h. */
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "peers/core.h"
#include "server/node/node.h"
#include "store/blob.h"
#include "store/store.h"
#include "transfers/transfer.h"

/* Further damaged blobs are fetched when these are repaired, or on request. */
#define DAMAGED_MAX 1024
#define TICK_MS 1000
#define PAUSE_FIRST_MS 5000
#define PAUSE_MAX_MS 3600000

struct damaged {
    struct list node;
    struct node *owner; /* NULL: the node is closing */
    struct hash hash;
    struct transfer_watcher watch;
    uint64_t next_ms; /* earliest next transfer; monotonic clock */
    struct backoff backoff;
    size_t peers;       /* connected at the last check */
    bool is_looking_up; /* store_get() is running */
    bool is_fetching;
    bool is_cancelled; /* the operator has cancelled the repair */
};

static void drop_damaged(struct damaged *d)
{
    if (d->owner != NULL) {
        list_remove(&d->node);
        d->owner->repair.len--;
    }
    transfer_unwatch(&d->watch);
    free(d);
}

static void on_transfer_done(struct transfer_watcher *w, enum err e)
{
    struct damaged *d = LIST_ENTRY(w, struct damaged, watch);

    d->is_fetching = false;
    d->is_cancelled = e == ERR_CANCELLED;
}

static void start_transfer(struct damaged *d)
{
    struct transfer_request rq = {.hash = d->hash, .watch = &d->watch};
    uint64_t id;
    char name[HASH_SHORT_SIZE];
    enum err e = transfer_start(d->owner->transfers, &rq, NULL, NULL, &id);

    d->is_fetching = e == ERR_OK;
    hash_format_short(&d->hash, name);
    if (e == ERR_OK)
        log_info(LOG_STORE, "blob %s is damaged; fetching it again", name);
    else
        log_warn(LOG_STORE,
                 "blob %s is damaged and cannot be fetched again: %s", name,
                 err_text(e));
    d->next_ms = clock_mono_ms() + backoff_fail(&d->backoff, 0);
}

/* The blob may have been repaired or deleted in the meantime. */
static void on_looked_up(enum err e, struct blob *b, void *arg)
{
    struct damaged *d = arg;
    bool is_due = e == ERR_OK && !blob_is_complete(b);

    blob_unref(b);
    d->is_looking_up = false;
    if (d->owner == NULL || !is_due)
        drop_damaged(d);
    else
        start_transfer(d);
}

static void check_damaged(struct damaged *d, size_t peers)
{
    uint64_t soon_ms = clock_mono_ms() + TICK_MS;

    /* A peer that has just connected may have the blob. */
    if (peers > d->peers && d->next_ms > soon_ms)
        d->next_ms = soon_ms;
    d->peers = peers;
    if (d->is_looking_up || clock_mono_ms() < d->next_ms || d->is_fetching)
        return;
    if (d->is_cancelled) {
        drop_damaged(d);
        return;
    }
    d->is_looking_up = true;
    store_get(d->owner->store, &d->hash, on_looked_up, d);
}

static void on_tick(struct timer *t, void *arg)
{
    struct node *n = arg;

    /* Without p2p a transfer would only wait. */
    if (n->transfers != NULL && n->quic != NULL) {
        struct core_stats s;

        core_get_stats(peers_core(n->peers), &s);
        LIST_FOREACH (node, tmp, &n->repair.blobs)
            check_damaged(LIST_ENTRY(node, struct damaged, node),
                          s.peers[PEER_CONNECTED]);
    }
    if (n->repair.len > 0)
        timer_start(t, TICK_MS);
}

static void on_lost(const struct hash *h, void *arg)
{
    struct node *n = arg;
    struct damaged *d;

    LIST_FOREACH (node, tmp, &n->repair.blobs) {
        if (hash_equal(&LIST_ENTRY(node, struct damaged, node)->hash, h))
            return;
    }
    d = n->repair.len < DAMAGED_MAX ? calloc(1, sizeof *d) : NULL;
    if (d == NULL)
        return;
    d->owner = n;
    d->hash = *h;
    d->watch.done = on_transfer_done;
    backoff_init(&d->backoff, PAUSE_FIRST_MS, PAUSE_MAX_MS);
    list_push_back(&n->repair.blobs, &d->node);
    n->repair.len++;
    timer_start(n->repair.timer, 0);
}

enum err node_repair_open(struct node *n)
{
    enum err e = timer_new(n->loop, on_tick, n, &n->repair.timer);

    list_init(&n->repair.blobs);
    if (e == ERR_OK)
        store_on_lost(n->store, on_lost, n);
    return e;
}

void node_repair_close(struct node *n)
{
    struct list *node;

    if (n->repair.timer == NULL)
        return;
    store_on_lost(n->store, NULL, NULL);
    timer_free(n->repair.timer);
    n->repair.timer = NULL;
    while ((node = list_pop_front(&n->repair.blobs)) != NULL) {
        struct damaged *d = LIST_ENTRY(node, struct damaged, node);

        d->owner = NULL;
        if (!d->is_looking_up)
            drop_damaged(d);
    }
}
