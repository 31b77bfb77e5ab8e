/* Small blobs: which are wanted, and their way into the store. How they are
 * asked of a peer is in smalls_peer.c. */
#include <assert.h>
#include <stdlib.h>

#include "blobs/blob_wire.h"
#include "blobs/blobs_limits.h"
#include "store/store.h"
#include "transfers/smalls.h"
#include "transfers/smalls_int.h"
#include "transfers/transfer_int.h"

#define TICK_MS 250

static struct smalls *owner(const struct small_fetch *s)
{
    return s->peer->all;
}

/* ---- ends ---------------------------------------------------------------*/

static void free_small(struct small_fetch *s)
{
    buf_clear(&s->got);
    smalls_peer_put(s->peer);
    free(s);
}

/* While the store has it, it is freed when the store answers. */
static void call_done(struct small_fetch *s, enum err e)
{
    struct smalls *all = owner(s);
    struct hash h = s->hash;
    bool was_sent = s->was_sent;
    smalls_done_fn *done = s->done;
    void *arg = s->arg;

    all->stats.waiting--;
    if (e == ERR_OK)
        all->stats.fetched++;
    else
        all->stats.failed++;
    s->done = NULL;
    if (!s->is_in_store)
        free_small(s);
    if (done != NULL)
        done(e, &h, was_sent, arg);
}

/* The first of `others` that names another peer takes the place of `s`, with
 * all that do so too. */
static struct small_fetch *promote_other(struct small_fetch *s)
{
    struct small_fetch *next = NULL;

    LIST_FOREACH (it, tmp, &s->others) {
        struct small_fetch *other = LIST_ENTRY(it, struct small_fetch, node);

        if (other->peer == s->peer)
            continue;
        list_remove(&other->node);
        if (next == NULL)
            next = other;
        else
            list_push_back(&next->others, &other->node);
    }
    return next;
}

void small_end(struct small_fetch *s, enum err e)
{
    struct smalls *all = owner(s);
    struct small_fetch *next =
        e != ERR_OK && !all->is_closing ? promote_other(s) : NULL;
    struct list others;
    struct list *it;

    if (next != NULL) {
        /* The entry is there already: replacing it needs no memory. */
        enum err set = map_set(&all->by_hash, &next->hash, next);

        assert(set == ERR_OK);
        (void)set;
        smalls_peer_ask(next);
    } else {
        map_remove(&all->by_hash, &s->hash);
    }
    list_init(&others);
    list_splice_back(&others, &s->others);
    list_remove(&s->node);
    call_done(s, e);
    while ((it = list_pop_front(&others)) != NULL)
        call_done(LIST_ENTRY(it, struct small_fetch, node), e);
}

/* ---- the store ----------------------------------------------------------*/

static void free_if_over(struct smalls *all)
{
    if (!all->is_closing || all->in_store > 0)
        return;
    smalls_peers_free(all);
    map_clear(&all->by_hash);
    map_clear(&all->peers);
    free(all);
}

static void enter_store(struct small_fetch *s)
{
    s->is_in_store = true;
    owner(s)->in_store++;
}

/* The store has answered. True: the fetch had ended before, and is freed. */
static bool take_back(struct small_fetch *s)
{
    struct smalls *all = owner(s);

    all->in_store--;
    s->is_in_store = false;
    if (s->done != NULL)
        return false;
    free_small(s);
    free_if_over(all);
    return true;
}

static void on_looked_up(enum err e, struct blob *b, void *arg)
{
    struct small_fetch *s = arg;
    bool is_held =
        e == ERR_OK && blob_is_complete(b) && s->mode != SMALLS_EVEN_IF_HELD;

    blob_unref(b);
    if (take_back(s))
        return;
    if (is_held || (e != ERR_OK && e != ERR_NOT_FOUND))
        small_end(s, e);
    else
        smalls_peer_ask(s);
}

static void look_up(struct defer *d)
{
    struct smalls *all = LIST_ENTRY(d, struct smalls, look_up);
    struct list fresh;
    struct list *it;

    list_init(&fresh);
    list_splice_back(&fresh, &all->fresh);
    while ((it = list_pop_front(&fresh)) != NULL) {
        struct small_fetch *s = LIST_ENTRY(it, struct small_fetch, node);

        enter_store(s);
        store_get(all->transfers->cfg.store, &s->hash, on_looked_up, s);
    }
}

static void wake_held_back(struct smalls *all)
{
    struct list peers;
    struct list *it;

    if (all->storing > PUTS_MAX_WAITING / 2)
        return;
    list_init(&peers);
    list_splice_back(&peers, &all->held_back);
    while ((it = list_pop_front(&peers)) != NULL)
        smalls_peer_go_on(LIST_ENTRY(it, struct smalls_peer, held_back));
}

static void on_stored(enum err e, void *arg)
{
    struct small_fetch *s = arg;
    struct smalls *all = owner(s);

    all->storing--;
    if (take_back(s))
        return;
    small_end(s, e);
    wake_held_back(all);
}

void small_store(struct small_fetch *s, const void *bytes, size_t len)
{
    struct smalls *all = owner(s);
    struct store *store = all->transfers->cfg.store;

    all->stats.bytes += len;
    all->storing++;
    enter_store(s);
    s->was_sent = true;
    if (s->mode == SMALLS_SYSTEM)
        store_put_small_system(store, &s->hash, bytes, len, on_stored, s);
    else
        store_put_small(store, &s->hash, bytes, len, on_stored, s);
}

/* ---- wishes -------------------------------------------------------------*/

static enum err new_small(struct smalls *all, const struct hash *h,
                          const struct node_addr *from,
                          struct small_fetch **out)
{
    struct small_fetch *s = calloc(1, sizeof *s);

    if (s == NULL)
        return ERR_NOMEM;
    s->peer = smalls_peer_take(all, from);
    if (s->peer == NULL) {
        free(s);
        return ERR_NOMEM;
    }
    s->hash = *h;
    list_init(&s->others);
    buf_init(&s->got, sizeof(uint64_t) + SMALLS_MAX_SIZE);
    *out = s;
    return ERR_OK;
}

enum err smalls_get(struct transfers *ts, const struct hash *h,
                    const struct node_addr *from, enum smalls_mode mode,
                    smalls_done_fn *done, void *arg)
{
    struct smalls *all = ts->smalls;
    struct small_fetch *first = map_get(&all->by_hash, h);
    struct small_fetch *s = NULL;
    enum err e;

    if (all->is_closing)
        return ERR_CLOSED;
    if (all->stats.waiting >= SMALLS_MAX_WAITING)
        return ERR_LIMIT;
    e = new_small(all, h, from, &s);
    if (e == ERR_OK && first == NULL)
        e = map_set(&all->by_hash, h, s);
    if (e != ERR_OK) {
        if (s != NULL)
            free_small(s);
        return e;
    }
    s->mode = mode;
    s->done = done;
    s->arg = arg;
    all->stats.waiting++;
    list_push_back(first != NULL ? &first->others : &all->fresh, &s->node);
    loop_defer(ts->cfg.loop, &all->look_up);
    if (!timer_is_active(all->tick))
        timer_start_repeat(all->tick, TICK_MS);
    return ERR_OK;
}

void smalls_hurry(struct transfers *ts, const struct hash *h,
                  uint64_t patience_ms)
{
    struct small_fetch *s = map_get(&ts->smalls->by_hash, h);

    if (s != NULL)
        s->patience_ms = patience_ms;
}

void smalls_get_stats(const struct transfers *ts, struct smalls_stats *out)
{
    *out = ts->smalls->stats;
}

/* ---- life ---------------------------------------------------------------*/

static void on_tick(struct timer *t, void *arg)
{
    struct smalls *all = arg;

    smalls_peers_tick(all);
    if (all->peers.len == 0)
        timer_stop(t);
}

enum err smalls_new(struct transfers *ts, struct smalls **out)
{
    static const struct hash any;
    struct smalls *all = calloc(1, sizeof *all);
    struct ranges chunks;
    enum err e;

    if (all == NULL)
        return ERR_NOMEM;
    all->transfers = ts;
    all->look_up.fn = look_up;
    map_init(&all->by_hash, HASH_SIZE, SIZE_MAX);
    map_init(&all->peers, NODE_ID_LEN, SIZE_MAX);
    list_init(&all->peer_list);
    list_init(&all->fresh);
    list_init(&all->held_back);
    buf_init(&all->request, 256);
    ranges_init(&chunks);
    e = ranges_add(&chunks, 0, UINT64_MAX);
    if (e == ERR_OK)
        e = request_write_root(&all->request, &any, &chunks);
    ranges_clear(&chunks);
    if (e == ERR_OK)
        e = timer_new(ts->cfg.loop, on_tick, all, &all->tick);
    if (e != ERR_OK) {
        smalls_free(all);
        return e;
    }
    *out = all;
    return ERR_OK;
}

void smalls_free(struct smalls *all)
{
    struct small_fetch *s;
    size_t it = 0;

    if (all == NULL)
        return;
    all->is_closing = true;
    while ((s = map_next(&all->by_hash, &it, NULL)) != NULL)
        small_end(s, ERR_CLOSED);
    loop_defer_cancel(&all->look_up);
    smalls_peers_close(all);
    timer_free(all->tick);
    buf_clear(&all->request);
    free_if_over(all);
}
