/* Fetches damaged blobs again; see node.h. */
#include <stdlib.h>

#include "base/log.h"
#include "base/loop.h"
#include "peers/core.h"
#include "server/node/node.h"
#include "store/store.h"
#include "transfers/holds/hold.h"

/* Further damaged blobs are fetched when these are repaired, or on request. */
#define DAMAGED_MAX 1024
#define TICK_MS 1000

struct damaged {
    struct list node;
    struct node *owner;
    struct hash hash;
    struct hold *hold; /* NULL until p2p runs */
    size_t peers;      /* connected at the last check */
};

static void drop_damaged(struct damaged *d)
{
    list_remove(&d->node);
    d->owner->repair.len--;
    hold_release(d->hold, false);
    free(d);
}

/* The operator may cancel a repair. */
static void on_attempt(enum hold_state state, enum err e, void *arg)
{
    if (state != HOLD_FAILED || e == ERR_CANCELLED)
        drop_damaged(arg);
}

static void check_damaged(struct damaged *d, size_t peers)
{
    struct node *n = d->owner;
    char name[HASH_SHORT_SIZE];

    /* A peer that has just connected may have the blob. */
    if (d->hold != NULL && peers > d->peers)
        hold_retry(d->hold);
    d->peers = peers;
    if (d->hold != NULL ||
        hold_want(&(struct hold_request){.loop = n->loop,
                                         .store = n->store,
                                         .transfers = n->transfers,
                                         .hash = d->hash,
                                         .is_repair = true,
                                         .retry_first_ms = 5000,
                                         .retry_max_ms = 3600000,
                                         .changed = on_attempt,
                                         .arg = d},
                  &d->hold) != ERR_OK)
        return;
    hash_format_short(&d->hash, name);
    log_info(LOG_STORE, "blob %s is damaged; fetching it again", name);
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
    if (n->repair.timer == NULL)
        return;
    store_on_lost(n->store, NULL, NULL);
    timer_free(n->repair.timer);
    n->repair.timer = NULL;
    LIST_FOREACH (node, tmp, &n->repair.blobs)
        drop_damaged(LIST_ENTRY(node, struct damaged, node));
}
