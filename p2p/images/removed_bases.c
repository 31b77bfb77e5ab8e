#include "images/removed_bases.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/loop.h"
#include "images/overlays.h"
#include "store/store.h"
#include "transfers/transfer.h"

#define PROBE_MS 30000 /* between checks of a complete blob */
#define RETRY_FIRST_MS 2000
#define RETRY_MAX_MS 300000

struct removed_base {
    struct list list;
    struct removed_bases *all;
    struct hash hash;
    enum base_state state;
    bool is_needed, is_probing, is_fetching;
    uint64_t transfer;
    struct transfer_watcher watch;
    struct backoff backoff;
    struct timer *retry;
    uint64_t due_ms; /* of the next probe */
};

static void end_attempt(struct removed_base *b, enum err e)
{
    b->is_fetching = false;
    b->due_ms = loop_now_ms(b->all->loop);
    if (e == ERR_OK) {
        b->state = BASE_COMPLETE;
        b->due_ms += PROBE_MS;
        backoff_reset(&b->backoff);
    } else {
        b->state = e == ERR_NO_SPACE || e == ERR_CANCELLED ? BASE_STALLED
                                                           : BASE_UNAVAILABLE;
        b->due_ms += backoff_fail(&b->backoff, 0);
        timer_start(b->retry, b->due_ms - loop_now_ms(b->all->loop));
    }
    b->all->changed(b->all->arg);
}

static void on_fetched(struct transfer_watcher *w, enum err e)
{
    end_attempt(LIST_ENTRY(w, struct removed_base, watch), e);
}

/* A transfer survives a restart, and a second one would only wait for it. */
static enum err start_fetch(struct removed_base *b)
{
    struct transfers *ts = b->all->transfers;
    struct transfer_restored restored;

    b->watch = (struct transfer_watcher){.done = on_fetched};
    if (transfer_find_restored(ts, &b->hash, &restored) &&
        transfer_watch(ts, restored.id, &b->watch) == ERR_OK) {
        b->transfer = restored.id;
        return ERR_OK;
    }
    return transfer_start(
        ts,
        &(struct transfer_request){.hash = b->hash,
                                   .keep = TRANSFER_KEEP_CACHE,
                                   .has_priority = true,
                                   .priority = PRIORITY_LOW,
                                   .watch = &b->watch},
        NULL, NULL, &b->transfer);
}

static void on_probed(enum err e, void *arg)
{
    struct removed_base *b = arg;

    b->all->calls--;
    b->is_probing = false;
    if (!b->is_needed)
        return;
    if (e == ERR_OK || (e = start_fetch(b)) != ERR_OK) {
        end_attempt(b, e);
        return;
    }
    b->is_fetching = true;
    if (b->state == BASE_COMPLETE) {
        b->state = BASE_PENDING;
        b->all->changed(b->all->arg);
    }
}

static void on_retry(struct timer *t, void *arg)
{
    struct removed_base *b = arg;

    b->due_ms = 0;
    b->all->changed(b->all->arg);
}

/* Returns NULL if memory runs out. */
static struct removed_base *find_or_add(struct removed_bases *all,
                                        const struct hash *hash)
{
    struct removed_base *b;

    LIST_FOREACH (it, tmp, &all->bases) {
        b = LIST_ENTRY(it, struct removed_base, list);
        if (hash_equal(&b->hash, hash))
            return b;
    }
    b = malloc(sizeof *b);
    if (b == NULL)
        return NULL;
    *b = (struct removed_base){.all = all, .hash = *hash};
    if (timer_new(all->loop, on_retry, b, &b->retry) != ERR_OK) {
        free(b);
        return NULL;
    }
    backoff_init(&b->backoff, RETRY_FIRST_MS, RETRY_MAX_MS);
    list_push_back(&all->bases, &b->list);
    return b;
}

static void drop(struct removed_base *b)
{
    transfer_unwatch(&b->watch);
    timer_free(b->retry);
    list_remove(&b->list);
    free(b);
}

static void advance(struct removed_base *b)
{
    struct removed_bases *all = b->all;

    if (b->is_probing)
        return;
    if (!b->is_needed) {
        transfer_unwatch(&b->watch);
        if (b->is_fetching)
            (void)!transfer_cancel(all->transfers, b->transfer);
        drop(b);
    } else if (!b->is_fetching && loop_now_ms(all->loop) >= b->due_ms) {
        b->is_probing = true;
        all->calls++;
        store_probe(all->store, &b->hash, on_probed, b);
    }
}

static void mark_unneeded(struct removed_bases *all)
{
    LIST_FOREACH (it, tmp, &all->bases)
        LIST_ENTRY(it, struct removed_base, list)->is_needed = false;
}

void removed_bases_update(struct removed_bases *all)
{
    const struct overlay_filter own = {.is_own = true};
    const struct registered_overlay *r;

    mark_unneeded(all);
    for (size_t it = 0;
         (r = overlays_next(all->overlays, &own, &it)) != NULL;) {
        struct removed_base *b = NULL;

        if (catalogue_entry(all->catalogue, r->name, r->version, &r->hash) ==
            NULL)
            b = find_or_add(all, &r->hash);
        if (b != NULL)
            b->is_needed = true;
        overlays_set_base(all->overlays, r,
                          b != NULL ? b->state : BASE_PENDING);
    }
    LIST_FOREACH (it, tmp, &all->bases)
        advance(LIST_ENTRY(it, struct removed_base, list));
}

void removed_bases_clear(struct removed_bases *all)
{
    mark_unneeded(all);
    while (all->calls > 0)
        loop_run_once(all->loop, 100);
    LIST_FOREACH (it, tmp, &all->bases)
        drop(LIST_ENTRY(it, struct removed_base, list));
}
