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

#define MAX 1024 /* more are fetched when these are repaired, or on request */
#define TICK_MS 1000
#define PAUSE_FIRST_MS 5000
#define PAUSE_MAX_MS 3600000

struct damaged {
    struct list node;
    struct node *owner; /* NULL: the node closes */
    struct hash hash;
    uint64_t transfer; /* the last one; 0: none yet */
    uint64_t next_ms;  /* no other transfer before; monotonic clock */
    struct backoff backoff;
    size_t peers;  /* connected at the last check */
    bool is_asked; /* the store is looking at it */
};

static void forget(struct damaged *d)
{
    if (d->owner != NULL) {
        list_remove(&d->node);
        d->owner->mend.len--;
    }
    free(d);
}

static void start_transfer(struct damaged *d)
{
    struct transfer_request rq = {.hash = d->hash};
    char name[HASH_SHORT_SIZE];
    enum err e =
        transfer_start(d->owner->transfers, &rq, NULL, NULL, &d->transfer);

    hash_format_short(&d->hash, name);
    if (e == ERR_OK)
        log_info(LOG_STORE, "blob %s: damaged, fetched again", name);
    else
        log_warn(LOG_STORE, "blob %s: damaged, cannot be fetched again: %s",
                 name, err_text(e));
    d->next_ms = clock_mono_ms() + backoff_fail(&d->backoff, 0);
}

/* It may have been repaired or deleted since. */
static void looked_up(enum err e, struct blob *b, void *arg)
{
    struct damaged *d = arg;
    bool is_due = e == ERR_OK && !blob_is_complete(b);

    blob_unref(b);
    d->is_asked = false;
    if (d->owner == NULL || !is_due)
        forget(d);
    else
        start_transfer(d);
}

/* Has its last transfer ended? After a cancelled one there is no other. */
static bool has_ended(struct damaged *d, bool *is_cancelled)
{
    struct transfer_info *info = calloc(1, sizeof *info);
    enum err e = info != NULL
                     ? transfer_get(d->owner->transfers, d->transfer, info)
                     : ERR_NOMEM;
    bool has_ended = e == ERR_NOT_FOUND ||
                     (e == ERR_OK && info->state >= TRANSFER_COMPLETED);

    *is_cancelled = e == ERR_OK && info->state == TRANSFER_CANCELLED;
    free(info);
    return has_ended;
}

static void look_at(struct damaged *d, size_t peers)
{
    uint64_t soon_ms = clock_mono_ms() + TICK_MS;
    bool is_cancelled = false;

    /* A peer that has just connected may have the blob. */
    if (peers > d->peers && d->next_ms > soon_ms)
        d->next_ms = soon_ms;
    d->peers = peers;
    if (d->is_asked || clock_mono_ms() < d->next_ms ||
        (d->transfer != 0 && !has_ended(d, &is_cancelled)))
        return;
    if (is_cancelled) {
        forget(d);
        return;
    }
    d->is_asked = true;
    store_get(d->owner->store, &d->hash, looked_up, d);
}

static void tick(struct timer *t, void *arg)
{
    struct node *n = arg;

    /* Without p2p a transfer would only wait. */
    if (n->transfers != NULL && n->quic != NULL) {
        struct core_stats s;

        core_get_stats(peers_core(n->peers), &s);
        LIST_FOREACH (node, tmp, &n->mend.blobs)
            look_at(LIST_ENTRY(node, struct damaged, node),
                    s.peers[PEER_CONNECTED]);
    }
    if (n->mend.len > 0)
        timer_start(t, TICK_MS);
}

static void on_lost(const struct hash *h, void *arg)
{
    struct node *n = arg;
    struct damaged *d;

    LIST_FOREACH (node, tmp, &n->mend.blobs) {
        if (hash_equal(&LIST_ENTRY(node, struct damaged, node)->hash, h))
            return;
    }
    d = n->mend.len < MAX ? calloc(1, sizeof *d) : NULL;
    if (d == NULL)
        return;
    d->owner = n;
    d->hash = *h;
    backoff_init(&d->backoff, PAUSE_FIRST_MS, PAUSE_MAX_MS);
    list_push_back(&n->mend.blobs, &d->node);
    n->mend.len++;
    timer_start(n->mend.timer, 0);
}

enum err node_mend_open(struct node *n)
{
    enum err e = timer_new(n->loop, tick, n, &n->mend.timer);

    list_init(&n->mend.blobs);
    if (e == ERR_OK)
        store_on_lost(n->store, on_lost, n);
    return e;
}

void node_mend_close(struct node *n)
{
    struct list *node;

    if (n->mend.timer == NULL)
        return;
    store_on_lost(n->store, NULL, NULL);
    timer_free(n->mend.timer);
    n->mend.timer = NULL;
    while ((node = list_pop_front(&n->mend.blobs)) != NULL) {
        struct damaged *d = LIST_ENTRY(node, struct damaged, node);

        d->owner = NULL;
        if (!d->is_asked)
            forget(d);
    }
}
