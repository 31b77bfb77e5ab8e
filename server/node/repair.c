/* Fetches damaged blobs again; see node.h. */
#include <stdlib.h>

#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "peers/core.h"
#include "server/node/node.h"
#include "store/read/blob_read.h"
#include "store/store.h"
#include "transfers/hold.h"

/* Further damaged blobs are fetched when these are repaired, or on request. */
#define DAMAGED_MAX 1024
#define TICK_MS 1000
#define REREAD_MAX_TICKS 600

struct damaged {
    struct hold hold;
    size_t peers; /* connected at the last check */
    uint64_t ticks, reread_tick;
};

/* The operator may cancel a repair. */
static void on_hold_changed(struct hold *h, enum hold_event event, enum err e)
{
    if (event == HOLD_ENDED && (e == ERR_OK || e == ERR_CANCELLED))
        hold_drop(h, false);
}

/* A repair does not bring back a deleted blob. */
static void fetch_if_present(enum err e, struct blob *b, void *arg)
{
    blob_unref(b);
    hold_start_transfer(arg, e == ERR_OK ? ERR_OK : ERR_CANCELLED);
}

static void prepare_fetch(struct hold_attempt *a)
{
    a->request.keep = TRANSFER_KEEP_BLOBS;
    a->request.has_priority = false;
    store_get(a->table->store, &a->tag.hash, fetch_if_present, a);
}

static void check_damaged(struct damaged *d, size_t peers)
{
    char name[HASH_SHORT_SIZE];

    /* A peer that has just connected may have the blob. */
    if (peers > d->peers)
        hold_retry(&d->hold);
    d->peers = peers;
    if (d->hold.is_wanted)
        return;
    hash_format_short(&d->hold.hash, name);
    log_info(LOG_STORE, "blob %s is damaged; fetching it again", name);
    hold_want(&d->hold, true);
}

/* The error may have been transient, and this may be the only copy. The interval grows, because a
 * bad sector can block the disk for seconds. */
static void reread_if_due(struct damaged *d)
{
    struct store *store = d->hold.table->store;
    struct blob *b;

    if (d->ticks++ <= d->reread_tick)
        return;
    d->reread_tick = d->ticks + min_u64(d->ticks / 2, REREAD_MAX_TICKS);
    b = store_peek(store, &d->hold.hash);
    if (b != NULL && blob_is_complete(b) && !d->hold.is_wanted)
        hold_drop(&d->hold, false);
    else
        store_reread_missing(store, &d->hold.hash);
    blob_unref(b);
}

static void on_tick(struct timer *t, void *arg)
{
    struct node *n = arg;
    struct damaged *d;

    for (size_t it = 0; (d = hold_next(n->repair.blobs, &it)) != NULL;)
        reread_if_due(d);
    /* Without p2p a transfer would only wait. */
    if (n->transfers != NULL && n->quic != NULL) {
        struct core_stats s;

        n->repair.blobs->transfers = n->transfers;
        core_get_stats(peers_core(n->peers), &s);
        for (size_t it = 0; (d = hold_next(n->repair.blobs, &it)) != NULL;)
            check_damaged(d, s.peers[PEER_CONNECTED]);
    }
    if (n->repair.blobs->rows.len > 0)
        timer_start(t, TICK_MS);
}

static void on_lost(const struct hash *h, void *arg)
{
    struct node *n = arg;

    if (n->repair.blobs->rows.len < DAMAGED_MAX &&
        hold_add(n->repair.blobs, NULL, h) != NULL)
        timer_start(n->repair.timer, 0);
}

enum err node_repair_open(struct node *n)
{
    struct hold_table *t = malloc(sizeof *t);

    if (t == NULL ||
        timer_new(n->loop, on_tick, n, &n->repair.timer) != ERR_OK) {
        free(t);
        return ERR_NOMEM;
    }
    *t = (struct hold_table){.loop = n->loop,
                             .store = n->store,
                             .row_size = sizeof(struct damaged),
                             .retry_first_ms = 5000,
                             .retry_max_ms = 3600000,
                             .prepare = prepare_fetch,
                             .changed = on_hold_changed};
    n->repair.blobs = t;
    if (hold_table_open(t) != ERR_OK)
        return ERR_NOMEM;
    store_on_lost(n->store, on_lost, n);
    return ERR_OK;
}

void node_repair_close(struct node *n)
{
    if (n->repair.timer == NULL)
        return;
    store_on_lost(n->store, NULL, NULL);
    timer_free(n->repair.timer);
    n->repair.timer = NULL;
    hold_table_close(n->repair.blobs, false);
    free(n->repair.blobs);
}
