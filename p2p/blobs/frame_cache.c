#include "blobs/frame_cache.h"

#include <stdlib.h>

#include "base/list.h"
#include "base/loop.h"
#include "base/map.h"
#include "blobs/blobs_limits.h"
#include "blobs/loan.h"
#include "crypto/id.h"

#define DEMANDS 16 /* the latest pairs of a blob and a peer */
#define ENTRY_BYTES                                                            \
    1024 /* are charged for each frame, which bounds their number */

struct cache_entry {
    struct list node;
    struct frame_key key;
    struct cached_frame frame;
    uint64_t expires_ms;
};

struct frame_demand {
    struct hash hash;
    struct node_id peer;
    uint64_t expires_ms;
};

struct frame_cache {
    struct loop *loop;
    struct timer *timer; /* runs while there are entries */
    struct map by_key;
    struct list entries; /* the oldest first */
    size_t bytes;
    struct frame_demand demands[DEMANDS];
};

static struct cache_entry *oldest(const struct frame_cache *c)
{
    return list_is_empty(&c->entries)
               ? NULL
               : LIST_ENTRY(c->entries.next, struct cache_entry, node);
}

static void drop_oldest(struct frame_cache *c)
{
    struct cache_entry *e =
        LIST_ENTRY(list_pop_front(&c->entries), struct cache_entry, node);

    c->bytes -= ENTRY_BYTES + e->frame.item->len;
    map_remove(&c->by_key, &e->key);
    loan_unref(e->frame.item);
    free(e);
}

static void on_timer(struct timer *t, void *arg)
{
    struct frame_cache *c = arg;

    while (oldest(c) != NULL && oldest(c)->expires_ms <= loop_now_ms(c->loop))
        drop_oldest(c);
    if (oldest(c) == NULL)
        timer_stop(t);
}

enum err frame_cache_new(struct loop *loop, struct frame_cache **out)
{
    struct frame_cache *c = calloc(1, sizeof *c);
    enum err e;

    if (c == NULL)
        return ERR_NOMEM;
    c->loop = loop;
    map_init(&c->by_key, sizeof(struct frame_key), SIZE_MAX);
    list_init(&c->entries);
    e = timer_new(loop, on_timer, c, &c->timer);
    if (e == ERR_OK)
        *out = c;
    else
        free(c);
    return e;
}

void frame_cache_free(struct frame_cache *c)
{
    if (c == NULL)
        return;
    while (oldest(c) != NULL)
        drop_oldest(c);
    map_clear(&c->by_key);
    timer_free(c->timer);
    free(c);
}

static void note_demand(struct frame_cache *c, const struct hash *h,
                        const struct node_id *peer)
{
    struct frame_demand *slot = c->demands;

    for (struct frame_demand *d = c->demands; d < c->demands + DEMANDS; d++) {
        if (hash_equal(&d->hash, h) && node_id_equal(&d->peer, peer)) {
            slot = d;
            break;
        }
        if (d->expires_ms < slot->expires_ms)
            slot = d;
    }
    *slot =
        (struct frame_demand){*h, *peer, loop_now_ms(c->loop) + FRAME_CACHE_MS};
}

const struct cached_frame *frame_cache_get(struct frame_cache *c,
                                           const struct frame_key *key,
                                           const struct node_id *peer)
{
    const struct cache_entry *e = map_get(&c->by_key, key);

    note_demand(c, &key->hash, peer);
    return e != NULL ? &e->frame : NULL;
}

bool frame_cache_wants(const struct frame_cache *c, const struct hash *h,
                       const struct node_id *except)
{
    for (const struct frame_demand *d = c->demands; d < c->demands + DEMANDS;
         d++)
        if (d->expires_ms > loop_now_ms(c->loop) && hash_equal(&d->hash, h) &&
            !node_id_equal(&d->peer, except))
            return true;
    return false;
}

void frame_cache_put(struct frame_cache *c, const struct frame_key *key,
                     const struct cached_frame *frame)
{
    struct cache_entry *e;

    if (map_get(&c->by_key, key) != NULL)
        return;
    e = malloc(sizeof *e);
    if (e == NULL || map_set(&c->by_key, key, e) != ERR_OK) {
        free(e);
        return;
    }
    *e = (struct cache_entry){.key = *key,
                              .frame = {loan_ref(frame->item), frame->zeros},
                              .expires_ms =
                                  loop_now_ms(c->loop) + FRAME_CACHE_MS};
    list_push_back(&c->entries, &e->node);
    c->bytes += ENTRY_BYTES + frame->item->len;
    while (c->bytes > FRAME_CACHE_BYTES)
        drop_oldest(c);
    if (!timer_is_active(c->timer))
        timer_start_repeat(c->timer, FRAME_CACHE_MS / 4);
}
