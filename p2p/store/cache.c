/* Room in the store: by-products and the end of the storage, which cache.h explains, what
 * the blobs are here for, and deleting those that nobody needs.
 *
 *     something was written or promised
 *     -> headroom left? -> answer who waits
 *     -> else write down what was used since, find the next by-products, delete them,
 *        wait for the files of collections among them, and look again
 *     -> none left: the same again, with the spared files
 *     -> none left: who waits gets ERR_NO_SPACE */
#include "store/cache.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/map.h"
#include "base/minmax.h"
#include "store/blob_int.h"
#include "store/cache_stats.h"
#include "store/doc_refs.h"
#include "store/eviction.h"
#include "store/list.h"
#include "store/named/superseded.h"
#include "store/pack/reclaim.h"
#include "store/scan.h"
#include "store/store_int.h"
#include "store/views/views.h"

#define LOT 32           /* blobs deleted at once */
#define USES 256         /* uses written in one step */
#define USES_MAX 65536   /* kept in memory */
#define USES_MS 60000    /* how often they are written */
#define LONG_USE_MS 1000 /* the end of such a use is recorded too */
#define HEADROOM_PART 32 /* of the quota or the disk */
#define HEADROOM_MAX (INT64_C(64) << 20)
#define TIME_BITS 44 /* of a wall clock in milliseconds: enough for 500 years */
#define TIME_MASK (((uintptr_t)1 << TIME_BITS) - 1)
#define TIMES_MAX ((uintptr_t)1 << 19)
#define EMPTY_MS 1000 /* so long "there are no by-products" is believed */

struct room_waiter {
    struct list node;
    uint64_t bytes;
    /* It arrived during a run, which may have passed a blob that has been closed since. */
    bool is_late;
    store_done_fn *done;
    void *arg;
};

struct cache_use {
    struct hash hash;
    uint64_t used_ms, times;
};

struct cache {
    struct store *store;
    /* What was used since that was last written: hash to the last time, with the number of
     * times in the upper bits. */
    struct map used;
    struct timer *timer;
    struct letter wake;
    atomic_bool is_woken;
    atomic_ullong empty_until_ms; /* on the monotonic clock */
    atomic_bool has_closed; /* a cached blob, since the latest run began */
    atomic_bool is_stuck;   /* the latest run could not restore the headroom */
    atomic_ullong evicting; /* bytes of the blobs that are being deleted */
    struct list waiters;    /* struct room_waiter */
    bool is_running, is_stopped;
    bool is_save_due;    /* of `used` */
    bool waits_for_fade; /* or for the rewriting of packs */
    struct job job;
    struct cache_use uses[USES]; /* being written */
    size_t uses_len;
    struct cached_row lot[LOT];
    size_t lot_len, waiting;
    bool has_after;
    struct cached_row after;        /* the last that was looked at */
    bool has_spared, evicts_spared; /* in this run */
    bool is_paused, waits_for_resumption;
    struct list
        deferred; /* struct job: removals that wait for the end of the pause */
};

/* ---- how much is left -------------------------------------------------------*/

uint64_t cache_allocated(const struct store *s)
{
    const struct tally *t = &s->tally;
    int64_t n = (int64_t)(t->bytes_complete + t->bytes_partial +
                          t->bytes_contents - t->holes) +
                s->held_ahead - s->holes_ahead;

    return n > 0 ? (uint64_t)n : 0;
}

struct space_use {
    uint64_t used;
    uint64_t cached; /* of `used`; an upper bound of what an eviction frees */
    uint64_t dead;   /* of `used`; in packs, which can always be rewritten */
};

static struct space_use measure_use(struct store *s)
{
    int64_t adding = atomic_load(&s->adding);
    const struct tally *t = &s->tally;
    struct space_use u;
    int64_t used;

    pthread_mutex_lock(&s->stats_lock);
    u.dead = t->pack_dead;
    used = (int64_t)cache_allocated(s) + adding - (int64_t)t->landed;
    u.cached = t->bytes_cached - t->holes_cached +
               (t->cached > 0 ? t->bytes_contents - t->holes_contents : 0);
    pthread_mutex_unlock(&s->stats_lock);
    u.used = (used > 0 ? (uint64_t)used : 0) + u.dead;
    return u;
}

static bool was_just_empty(const struct cache *c)
{
    return clock_mono_ms() < atomic_load(&c->empty_until_ms);
}

static uint64_t estimate_evictable(const struct cache *c,
                                   const struct space_use *u)
{
    bool is_empty = was_just_empty(c) && !atomic_load(&c->has_closed);

    return (is_empty ? 0 : u->cached) + u->dead;
}

static uint64_t used_bytes(struct store *s, uint64_t *cached)
{
    struct space_use u = measure_use(s);

    *cached = estimate_evictable(s->cache, &u);
    return u.used;
}

static int64_t quota_balance(struct store *s)
{
    uint64_t cached;

    return (int64_t)s->quota - (int64_t)used_bytes(s, &cached) -
           atomic_load(&s->room.promised);
}

/* Bytes that content may still take, what is promised aside; negative: too many are
 * promised. */
static int64_t balance(struct store *s)
{
    int64_t disk = room_balance(&s->room), quota;

    if (s->quota == 0)
        return disk;
    quota = quota_balance(s);
    return quota < disk ? quota : disk;
}

static int64_t headroom(const struct store *s)
{
    uint64_t all = s->quota != 0 && s->quota < s->room.disk_bytes
                       ? s->quota
                       : s->room.disk_bytes;
    int64_t part = (int64_t)(all / HEADROOM_PART);

    return part < HEADROOM_MAX ? part : HEADROOM_MAX;
}

static void wake(struct store *s)
{
    if (!atomic_exchange(&s->cache->is_woken, true))
        store_post(s, &s->cache->wake);
}

void cache_check(struct store *s)
{
    struct space_use u = measure_use(s);
    int64_t left;

    if (estimate_evictable(s->cache, &u) == 0)
        return;
    left = balance(s);
    if (left >= headroom(s))
        atomic_store(&s->cache->is_stuck, false);
    /* The headroom alone does not justify evicting a download before its client has opened it. */
    else if (left < 0 || u.dead > 0 || !was_just_empty(s->cache))
        wake(s);
}

uint64_t cache_upper_bound(struct store *s)
{
    return measure_use(s).cached;
}

void store_set_room(struct store *s, uint64_t quota, uint64_t min_free,
                    enum store_policy policy)
{
    s->quota = quota;
    s->policy = policy;
    room_set_min_free(&s->room, min_free);
    cache_check(s);
}

enum store_policy store_get_policy(const struct store *s)
{
    return (enum store_policy)s->policy;
}

void cache_found_more(struct store *s)
{
    atomic_store(&s->cache->empty_until_ms, 0);
}

enum err cache_check_room(struct store *s, uint64_t bytes)
{
    enum err e = room_check(&s->room, bytes);

    cache_check(s);
    return e == ERR_OK && bytes > cache_quota_left(s) ? ERR_NO_SPACE : e;
}

uint64_t cache_quota_left(struct store *s)
{
    struct space_use u;

    if (s->quota == 0)
        return INT64_MAX;
    u = measure_use(s);
    /* Writes may run ahead of an eviction, but not again after that eviction has failed. */
    if (u.used > s->quota && atomic_load(&s->cache->is_stuck))
        u.cached = 0;
    return sub_or_zero(s->quota + estimate_evictable(s->cache, &u), u.used);
}

uint64_t cache_reserve_left(struct store *s)
{
    uint64_t taken = s->db.tally.bytes_contents - s->db.tally.holes_contents;
    uint64_t cached, used = used_bytes(s, &cached);
    uint64_t excess = used > s->quota ? used - s->quota : 0;

    if (s->quota != 0 && excess < taken)
        taken = excess;
    return taken < STORE_SYSTEM_RESERVE ? STORE_SYSTEM_RESERVE - taken : 0;
}

uint64_t store_room(struct store *s)
{
    uint64_t cached;
    int64_t left = balance(s);

    (void)used_bytes(s, &cached);
    left += (int64_t)cached;
    return left > 0 ? (uint64_t)left : 0;
}

struct store_space store_get_space(struct store *s)
{
    int64_t disk = room_balance(&s->room), quota = quota_balance(s);
    uint64_t cached = 0;

    if (atomic_load(&s->cache->empty_until_ms) == 0 ||
        balance(s) >= headroom(s))
        (void)used_bytes(s, &cached);
    disk += (int64_t)cached;
    quota += (int64_t)cached;
    return (struct store_space){
        .disk = disk > 0 ? (uint64_t)disk : 0,
        .quota = s->quota != 0 && quota > 0 ? (uint64_t)quota : 0};
}

bool store_is_disk_full(struct store *s)
{
    return !room_has_margin(&s->room) && store_get_space(s).disk == 0;
}

uint64_t store_used(struct store *s)
{
    uint64_t cached;
    int64_t used = (int64_t)used_bytes(s, &cached);

    used += atomic_load(&s->room.promised) - (int64_t)cached;
    return used > 0 ? (uint64_t)used : 0;
}

bool store_has_room(struct store *s, uint64_t bytes)
{
    int64_t left = balance(s);

    return left >= 0 && (uint64_t)left >= bytes;
}

bool store_has_quota(struct store *s, uint64_t bytes)
{
    int64_t left = s->quota != 0 ? quota_balance(s) : INT64_MAX;

    return left >= 0 && (uint64_t)left >= bytes;
}

/* Between the deletion of its row and that of its file, a victim is neither cached nor free on the disk. */
bool store_may_fit(struct store *s, uint64_t bytes)
{
    struct space_use u = measure_use(s);
    int64_t victims = (int64_t)atomic_load(&s->cache->evicting);
    int64_t quota = s->quota != 0 ? quota_balance(s) : INT64_MAX;
    int64_t disk = room_balance(&s->room);
    int64_t left = disk < quota - victims ? disk + victims : quota;

    left += (int64_t)(u.cached + u.dead);
    return bytes <= (left > 0 ? (uint64_t)left : 0);
}

bool blob_is_cached(const struct blob *b)
{
    return atomic_load(&b->is_cached);
}

bool store_is_limited_by_quota(struct store *s)
{
    return s->quota != 0 && quota_balance(s) < room_balance(&s->room);
}

bool store_exceeds_quota(const struct store *s, uint64_t bytes)
{
    return s->quota != 0 && bytes > s->quota;
}

void store_promise(struct store *s, int64_t bytes)
{
    room_promise(&s->room, bytes);
    if (bytes > 0)
        cache_check(s);
}

/* ---- when by-products were used ---------------------------------------------*/

static void record_use(struct cache *c, const struct hash *h, bool is_counted)
{
    uintptr_t times = (uintptr_t)map_get(&c->used, h) >> TIME_BITS;

    /* Without uses, a row keeps the time at which it entered the cache, so the index of LRU
     * yields the order of FIFO. */
    if (store_get_policy(c->store) == STORE_FIFO)
        return;
    if (times < TIMES_MAX && is_counted)
        times++;
    /* Without memory the blob goes earlier. */
    if (c->used.len < USES_MAX)
        (void)!map_set(&c->used, h,
                       (void *)(times << TIME_BITS | clock_wall_ms()));
    if (!timer_is_active(c->timer) && !c->is_stopped)
        timer_start(c->timer, USES_MS);
}

void cache_note_use(struct store *s, struct blob *b)
{
    b->opened_ms = loop_now_ms(s->loop);
    /* A partial blob is opened by its transfer and by every query of the progress. Those
     * uses would favour slow downloads over files that are read often. */
    record_use(s->cache, &b->hash, blob_is_complete(b));
}

void cache_note_closed(struct store *s, struct blob *b)
{
    atomic_store(&s->cache->has_closed, true);
    /* Otherwise a long download would be the oldest file as soon as it ends. */
    if (b->opened_ms != 0 && loop_now_ms(s->loop) - b->opened_ms >= LONG_USE_MS)
        record_use(s->cache, &b->hash, false);
    b->opened_ms = 0;
}

bool cache_has_unsaved_use(const struct store *s, const struct hash *h)
{
    const struct cache *c = s->cache;

    for (size_t i = 0; i < c->uses_len; i++)
        if (hash_equal(&c->uses[i].hash, h))
            return true;
    return map_get(&c->used, h) != NULL;
}

struct keeping {
    struct hash hash;
    uint64_t until_ms;
};

static enum err keep_until(struct db *db, void *arg)
{
    const struct keeping *k = arg;

    return row_use(db, &k->hash, k->until_ms, 0);
}

void store_keep_until(struct store *s, const struct hash *h, uint64_t until_ms)
{
    struct keeping k = {.hash = *h, .until_ms = until_ms};

    store_step_copy(s, STORE_WRITE, keep_until, NULL, &k, sizeof k);
}

struct unprotecting {
    struct store *store;
    struct hash hash;
    store_done_fn *done;
    void *arg;
};

static enum err unprotect_row(struct db *db, void *arg)
{
    const struct unprotecting *u = arg;
    uint64_t now = clock_wall_ms();
    struct row old, new;
    enum err e = row_get(db, &u->hash, &old);

    if (e != ERR_OK || old.owner != ROW_CACHED || old.used_ms <= now ||
        old.used_ms > now + STORE_CACHE_SAFE_MS)
        return e == ERR_NOT_FOUND ? ERR_OK : e;
    new = old;
    new.used_ms = now;
    cache_found_more(u->store);
    return row_put(db, &u->hash, &old, &new);
}

static void finish_unprotect(enum err e, void *arg)
{
    const struct unprotecting *u = arg;

    if (u->done != NULL)
        u->done(e, u->arg);
}

void store_end_protection(struct store *s, const struct hash *h,
                          store_done_fn *done, void *arg)
{
    struct unprotecting u = {.store = s, .hash = *h, .done = done, .arg = arg};

    store_step_copy(s, STORE_WRITE, unprotect_row, finish_unprotect, &u,
                    sizeof u);
}

struct abandoning {
    struct store *store;
    struct hash hash;
    bool is_refused, is_cached;
};

static enum err find_partial_use(struct db *db, const struct hash *h,
                                 bool *is_needed)
{
    enum err e = row_is_damaged(db, h, is_needed);

    if (e == ERR_OK && !*is_needed)
        e = refs_find(db, h, is_needed);
    return e == ERR_OK && !*is_needed ? row_has_holder(db, h, is_needed) : e;
}

static enum err abandon_row(struct db *db, void *arg)
{
    struct abandoning *a = arg;
    bool is_needed = false;
    struct row old, new;
    enum err e = row_get(db, &a->hash, &old);

    if (e != ERR_OK || old.state != ROW_PARTIAL ||
        (old.owner == ROW_CACHED && !a->is_refused))
        return e;
    e = find_partial_use(db, &a->hash, &is_needed);
    if (e != ERR_OK || is_needed)
        return e;
    new = old;
    new.owner = ROW_CACHED;
    new.used_ms = clock_wall_ms();
    a->is_cached = true;
    return row_put(db, &a->hash, &old, &new);
}

static void finish_abandon(enum err e, void *arg)
{
    const struct abandoning *a = arg;

    if (e == ERR_OK && a->is_cached)
        table_release(a->store, &a->hash);
}

void store_abandon(struct store *s, const struct hash *h, bool is_refused)
{
    struct abandoning a = {.store = s, .hash = *h, .is_refused = is_refused};
    const struct blob *b = table_peek(s, h);

    /* The row may not show yet that the blob has been complete. */
    if (b == NULL || (!blob_is_complete(b) && !blob_is_damaged(b)))
        store_step_copy(s, STORE_WRITE, abandon_row, finish_abandon, &a,
                        sizeof a);
}

static void take_uses(struct cache *c)
{
    const void *h;
    void *ms;

    c->uses_len = 0;
    while (c->uses_len < USES) {
        size_t it = 0;
        struct cache_use *u = &c->uses[c->uses_len];

        ms = map_next(&c->used, &it, &h);
        if (ms == NULL)
            return;
        memcpy(&u->hash, h, sizeof u->hash);
        u->used_ms = (uintptr_t)ms & TIME_MASK;
        u->times = (uintptr_t)ms >> TIME_BITS;
        map_remove(&c->used, &u->hash);
        c->uses_len++;
    }
}

static enum err write_uses(struct job *j, struct db *db)
{
    const struct cache *c = LIST_ENTRY(j, struct cache, job);
    enum err e = ERR_OK;

    for (size_t i = 0; i < c->uses_len && e == ERR_OK; i++)
        e = row_use(db, &c->uses[i].hash, c->uses[i].used_ms, c->uses[i].times);
    return e;
}

/* ---- deleting ---------------------------------------------------------------*/

static void next_step(struct cache *c);

bool cache_defer_removal(struct job *j, job_fn *again)
{
    struct cache *c = j->store->cache;

    assert(!j->has_gate);
    if (c->is_paused) {
        j->next = again;
        list_push_back(&c->deferred, &j->node);
    }
    return c->is_paused;
}

void store_pause_eviction(struct store *s, bool is_paused)
{
    struct cache *c = s->cache;
    struct list *node;

    c->is_paused = is_paused;
    while (!is_paused && (node = list_pop_front(&c->deferred)) != NULL) {
        struct job *j = LIST_ENTRY(node, struct job, node);

        job_later(j, j->next);
    }
    if (is_paused || !c->waits_for_resumption)
        return;
    c->waits_for_resumption = false;
    next_step(c);
}

static void step_ended(struct job *j)
{
    struct cache *c = LIST_ENTRY(j, struct cache, job);

    job_end(j);
    c->uses_len = 0;
    next_step(c);
}

static void answer_waiters(struct cache *c, bool is_over)
{
    int64_t left = balance(c->store);
    struct list due;
    struct list *node;

    list_init(&due);
    LIST_FOREACH (it, tmp, &c->waiters) {
        struct room_waiter *w = LIST_ENTRY(it, struct room_waiter, node);

        if ((is_over && (!w->is_late || c->is_stopped)) ||
            left >= (int64_t)w->bytes) {
            list_remove(it);
            list_push_back(&due, it);
        } else if (is_over) {
            w->is_late = false;
            wake(c->store);
        }
    }
    while ((node = list_pop_front(&due)) != NULL) {
        struct room_waiter *w = LIST_ENTRY(node, struct room_waiter, node);
        bool has_room = left >= (int64_t)w->bytes;

        w->done(c->is_stopped ? ERR_CLOSED
                : has_room    ? ERR_OK
                              : ERR_NO_SPACE,
                w->arg);
        free(w);
    }
}

/* What should be left: the headroom, or what somebody waits for. */
static int64_t wanted(const struct cache *c)
{
    int64_t most = headroom(c->store);

    for (struct list *it = c->waiters.next; it != &c->waiters; it = it->next) {
        const struct room_waiter *w = LIST_ENTRY(it, struct room_waiter, node);

        if (w->bytes > (uint64_t)most)
            most = w->bytes < INT64_MAX ? (int64_t)w->bytes : INT64_MAX;
    }
    return most;
}

static void end_run(struct cache *c, bool is_empty)
{
    struct space_use u = measure_use(c->store);

    c->is_running = false;
    c->has_after = c->has_spared = c->evicts_spared = false;
    atomic_store(&c->is_stuck, is_empty);
    if (is_empty)
        atomic_store(&c->empty_until_ms, clock_mono_ms() + EMPTY_MS);
    /* No event reports the end of a protection. */
    if (is_empty && !c->is_stopped && c->store->quota != 0 &&
        u.used > c->store->quota && u.cached > 0)
        timer_start(c->timer, EMPTY_MS);
    answer_waiters(c, true);
}

void cache_begin_eviction(struct store *s, uint64_t bytes)
{
    atomic_fetch_add(&s->cache->evicting, bytes);
}

void cache_end_eviction(struct store *s, uint64_t bytes, enum err e)
{
    atomic_fetch_sub(&s->cache->evicting, bytes);
    if (e != ERR_OK)
        return;
    pthread_mutex_lock(&s->stats_lock);
    s->freed_blobs++;
    s->freed_bytes += bytes;
    pthread_mutex_unlock(&s->stats_lock);
    atomic_store(&s->cache->is_stuck, false);
}

static void lot_ended(struct cache *c)
{
    if (--c->waiting > 0)
        return;
    if (fade_is_running(c->store))
        c->waits_for_fade = true;
    else
        next_step(c);
}

/* Blobs that are in use, or needed meanwhile, stay: the next ones go. */
static void one_removed(enum err e, void *arg)
{
    struct cached_row *row = arg;
    struct cache *c = row->owner;

    cache_end_eviction(c->store, row->bytes, e);
    lot_ended(c);
}

void cache_go_on(struct store *s)
{
    struct cache *c = s->cache;

    if (!c->waits_for_fade)
        return;
    c->waits_for_fade = false;
    next_step(c);
}

/* As many as are needed, and of collections one at a time, since their files are not
 * counted here. If the disk is short, what is in the database does not help. */
static void remove_lot(struct cache *c)
{
    struct store *s = c->store;
    int64_t missing = wanted(c) - balance(s);
    bool needs_files = room_balance(&s->room) < wanted(c);

    c->waiting = 1;
    for (size_t i = 0; i < c->lot_len && missing > 0; i++) {
        struct cached_row *row = &c->lot[i];

        row->owner = c;
        c->after = *row;
        if (needs_files && !row->has_files && !row->has_children)
            continue;
        if (!c->evicts_spared &&
            remove_find_hold(s, &row->hash) == STORE_SPARED) {
            c->has_spared = true;
            continue;
        }
        missing -= (int64_t)row->bytes;
        c->waiting++;
        cache_begin_eviction(s, row->bytes);
        remove_unneeded(s, &row->hash,
                        c->evicts_spared ? REMOVE_ALSO_SPARED : REMOVE_CACHED,
                        one_removed, row);
        if (row->has_children)
            break;
    }
    c->has_after = true;
    lot_ended(c);
}

static void lot_found(struct job *j)
{
    struct cache *c = LIST_ENTRY(j, struct cache, job);
    enum err e = j->err;

    job_end(j);
    if (e != ERR_OK)
        log_warn(LOG_STORE, "cannot list the cached files: %s", err_text(e));
    if (c->is_paused) {
        c->waits_for_resumption = true;
    } else if (e == ERR_OK && c->lot_len > 0) {
        remove_lot(c);
    } else if (e == ERR_OK && c->has_spared && !c->evicts_spared) {
        c->evicts_spared = true;
        c->has_after = false;
        next_step(c);
    } else {
        end_run(c, true);
    }
}

static enum err find_lot(struct job *j, struct db *db)
{
    struct cache *c = LIST_ENTRY(j, struct cache, job);

    return rows_cached(db, store_get_policy(c->store),
                       c->has_after ? &c->after : NULL, clock_wall_ms(), c->lot,
                       LOT, &c->lot_len);
}

static void next_step(struct cache *c)
{
    bool has_enough = balance(c->store) >= wanted(c);

    if (!c->is_stopped && (!has_enough || c->is_save_due))
        take_uses(c);
    if (c->uses_len > 0) {
        job_init(&c->job, c->store);
        job_db_write(&c->job, write_uses, step_ended);
        return;
    }
    c->is_save_due = false;
    if (c->is_stopped || has_enough) {
        end_run(c, false);
        return;
    }
    answer_waiters(c, false);
    c->waits_for_fade = reclaim_make_room(c->store);
    if (c->waits_for_fade)
        return;
    job_init(&c->job, c->store);
    job_db_read(&c->job, find_lot, lot_found);
}

static void start_run(struct cache *c)
{
    if (c->is_running)
        return;
    c->is_running = true;
    atomic_store(&c->has_closed, false);
    next_step(c);
}

static void on_wake(struct letter *l)
{
    struct cache *c = LIST_ENTRY(l, struct cache, wake);

    atomic_store(&c->is_woken, false);
    start_run(c);
}

void store_make_room(struct store *s, uint64_t bytes, store_done_fn *done,
                     void *arg)
{
    struct room_waiter *w = calloc(1, sizeof *w);

    if (w == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    *w = (struct room_waiter){.bytes = bytes,
                              .is_late = s->cache->is_running,
                              .done = done,
                              .arg = arg};
    list_push_back(&s->cache->waiters, &w->node);
    wake(s);
}

/* ---- life -------------------------------------------------------------------*/

static void on_timer(struct timer *t, void *arg)
{
    struct cache *c = arg;

    (void)t;
    c->is_save_due = true;
    start_run(c);
}

/* Without the headroom, a run would also evict, and cache_check() decides when that is due. */
void cache_save_uses(struct store *s)
{
    if (s->cache->used.len > 0 && balance(s) >= headroom(s))
        on_timer(s->cache->timer, s->cache);
}

enum err cache_new(struct store *s)
{
    struct cache *c = calloc(1, sizeof *c);
    enum err e;

    if (c == NULL)
        return ERR_NOMEM;
    c->store = s;
    c->wake.open = on_wake;
    map_init(&c->used, HASH_SIZE, SIZE_MAX);
    list_init(&c->waiters);
    list_init(&c->deferred);
    e = timer_new(s->loop, on_timer, c, &c->timer);
    if (e != ERR_OK)
        free(c);
    else
        s->cache = c;
    return e;
}

void cache_stop(struct store *s)
{
    struct cache *c = s->cache;

    c->is_stopped = true;
    timer_stop(c->timer);
    if (!c->is_running)
        answer_waiters(c, true);
}

void cache_save(struct store *s)
{
    struct cache *c = s->cache;
    const void *h;
    void *ms;
    size_t it = 0;
    enum err e;

    if (c->used.len == 0 || store_may_write(s) != ERR_OK)
        return;
    e = db_begin(&s->db);
    while (e == ERR_OK && (ms = map_next(&c->used, &it, &h)) != NULL)
        e = row_use(&s->db, h, (uintptr_t)ms & TIME_MASK,
                    (uintptr_t)ms >> TIME_BITS);
    if (e == ERR_OK)
        e = db_commit(&s->db);
    if (e != ERR_OK)
        log_warn(LOG_STORE, "cannot record the use of cached files: %s",
                 err_text(e));
}

void cache_free(struct store *s)
{
    if (s->cache == NULL)
        return;
    timer_free(s->cache->timer);
    map_clear(&s->cache->used);
    free(s->cache);
    s->cache = NULL;
}

/* ---- what the blobs are here for -------------------------------------------*/

static enum err write_nothing(struct job *j, struct db *db)
{
    return ERR_OK;
}

bool store_await_rows(struct job *j, unsigned *waits, job_fn *again)
{
    if (j->err != ERR_OK || j->store->rows_behind == 0 || (*waits)++ >= 2)
        return false;
    job_db_write(j, write_nothing, again);
    return true;
}

struct usage_op {
    struct view_job view;
    struct store_usage usage;
    struct store_usage_part cached_files;
    unsigned waits;
    store_usage_fn *done;    /* NULL: only `cached_files` is needed */
    store_done_fn *measured; /* may be NULL */
    void *arg;
};

static struct usage_op *to_usage(struct job *j)
{
    return LIST_ENTRY(j, struct usage_op, view.job);
}

static enum err read_usage(struct job *j, struct view_data *v)
{
    to_usage(j)->usage = usage_get(&v->usage);
    to_usage(j)->cached_files = usage_get_cached_files(&v->usage);
    return ERR_OK;
}

static void finish_usage(struct job *j)
{
    struct usage_op *op = to_usage(j);

    pthread_mutex_lock(&j->store->stats_lock);
    j->store->cached_files = op->cached_files;
    pthread_mutex_unlock(&j->store->stats_lock);
    if (op->done != NULL)
        op->done(j->err, &op->usage, op->arg);
    else if (op->measured != NULL)
        op->measured(j->err, op->arg);
    op_free(op);
}

static bool has_cached_blobs(struct store *s)
{
    uint64_t cached;

    pthread_mutex_lock(&s->stats_lock);
    cached = s->tally.cached;
    pthread_mutex_unlock(&s->stats_lock);
    return cached > 0;
}

static void start_usage(struct job *j)
{
    struct usage_op *op = to_usage(j);

    if (store_await_rows(j, &op->waits, start_usage))
        return;
    /* The figures are also needed while writes fail. */
    if (op->waits > 0)
        j->err = ERR_OK;
    if (j->err == ERR_OK && (op->done != NULL || has_cached_blobs(j->store)))
        views_read(&op->view, VIEW_USAGE, read_usage, finish_usage);
    else
        job_later(j, finish_usage);
}

void store_get_usage(struct store *s, store_usage_fn *done, void *arg)
{
    struct usage_op *op = op_new(s, sizeof *op);

    if (op == NULL) {
        done(ERR_NOMEM, NULL, arg);
        return;
    }
    op->done = done;
    op->arg = arg;
    start_usage(&op->view.job);
}

/* ---- cache_stats.h ----------------------------------------------------------*/

struct cache_stats store_get_cache_stats(struct store *s)
{
    struct cache_stats out = {.hits = atomic_load(&s->hits),
                              .misses = atomic_load(&s->misses)};
    const struct tally *t = &s->tally;

    pthread_mutex_lock(&s->stats_lock);
    if (t->cached > 0) {
        out.blobs = t->cached + s->cached_files.blobs;
        out.bytes = t->bytes_cached + s->cached_files.bytes;
        out.allocated =
            t->bytes_cached - t->holes_cached + s->cached_files.allocated;
    }
    out.evictions = s->freed_blobs;
    pthread_mutex_unlock(&s->stats_lock);
    return out;
}

uint64_t store_get_free_except(struct store *s, uint64_t in_use)
{
    uint64_t room = store_room(s);
    int64_t left =
        balance(s) + (int64_t)measure_use(s).dead +
        (int64_t)sub_or_zero(store_get_cache_stats(s).allocated, in_use);

    return left > 0 ? min_u64((uint64_t)left, room) : 0;
}

uint64_t store_get_free(struct store *s)
{
    return store_get_free_except(s, 0);
}

struct sum_request {
    struct map hashes;
    struct cache_sum sum;
    cache_sum_fn *done;
    void *arg;
};

static enum err sum_cached_rows(struct db *db, void *arg)
{
    struct sum_request *r = arg;
    const void *key;

    for (size_t it = 0; map_next(&r->hashes, &it, &key) != NULL;) {
        struct row row;
        enum err e = row_get(db, key, &row);

        if (e != ERR_OK && e != ERR_NOT_FOUND)
            return e;
        if (e == ERR_OK && row.owner == ROW_CACHED)
            *(row.state == ROW_PARTIAL ? &r->sum.partial : &r->sum.complete) +=
                row.held_bytes - row.hole_bytes;
    }
    return ERR_OK;
}

static void finish_sum(enum err e, void *arg)
{
    struct sum_request *r = arg;

    map_clear(&r->hashes);
    r->done(e, r->sum, r->arg);
}

void store_sum_cached(struct store *s, struct map hashes, cache_sum_fn *done,
                      void *arg)
{
    struct sum_request r = {.hashes = hashes, .done = done, .arg = arg};

    if (hashes.len == 0)
        finish_sum(ERR_OK, &r);
    else
        store_step_copy(s, STORE_READ, sum_cached_rows, finish_sum, &r,
                        sizeof r);
}

void store_count_request(struct store *s, bool is_hit)
{
    atomic_fetch_add(is_hit ? &s->hits : &s->misses, 1);
}

void store_measure_cache(struct store *s, store_done_fn *done, void *arg)
{
    struct usage_op *op = op_new(s, sizeof *op);

    if (op != NULL) {
        op->measured = done;
        op->arg = arg;
        start_usage(&op->view.job);
    } else if (done != NULL) {
        done(ERR_NOMEM, arg);
    }
}

/* ---- blobs that nobody needs -----------------------------------------------*/

/*     scanner: one query over all rows
 *     -> store thread: the rows of the first ones, for the answer
 *     -> the others are deleted, a few at a time; each is checked again
 *     -> store thread: the files of collections that stayed are not counted
 *
 * A file of a collection that goes is not deleted here, but with its collection. */

/* Everything that no tag, no file, no document and, if ?1, nobody who added it needs. A replaced value of
 * a document is omitted: it is removed in the background, with or without pruning. */
#define UNNEEDED                                                               \
    "WITH RECURSIVE needed(hash) AS (SELECT hash FROM tags "                   \
    "UNION SELECT hash FROM file_rows "                                        \
    "UNION SELECT hash FROM doc_entries WHERE size <> 0 "                      \
    "UNION SELECT hash FROM blobs WHERE ?1 AND owner IN (0, 2) "               \
    "UNION SELECT child FROM children JOIN needed ON parent = needed.hash) "   \
    "SELECT hash, held, owner, holes FROM blobs "                              \
    "WHERE hash NOT IN (SELECT hash FROM needed) "                             \
    "AND (owner <> 1 OR hash IN (SELECT child FROM children)) "                \
    "ORDER BY owner = 1, held - holes DESC, hash"

struct pruned_row {
    struct prune_op *op;
    struct hash hash;
    uint64_t bytes, holes;
    const struct superseded_value
        *value;   /* in op->values; NULL for other rows */
    bool is_file; /* of a collection */
    bool stays;   /* it is in use, or needed meanwhile */
};

struct prune_op {
    struct job job;
    struct store_prune how;
    struct pruned_row *rows;
    size_t len, cap, at, waiting;
    struct superseded_value *values;
    size_t values_len, values_checked;
    bool has_stayed; /* a row */
    struct store_pruned result;
    struct store_item *items;
    store_pruned_fn *done;
    void *arg;
};

static struct prune_op *to_prune(struct job *j)
{
    return LIST_ENTRY(j, struct prune_op, job);
}

static enum err add_pruned_row(struct prune_op *op,
                               const struct pruned_row *row)
{
    enum err e = ARRAY_GROW(op->rows, op->len, op->cap);

    if (e != ERR_OK)
        return e;
    op->rows[op->len++] = *row;
    op->result.bytes += row->bytes;
    op->result.allocated += row->bytes - row->holes;
    return ERR_OK;
}

static enum err add_pruned(sqlite3_stmt *st, void *arg)
{
    struct pruned_row row = {.bytes = db_column_u64(st, 1),
                             .is_file = sqlite3_column_int(st, 2) == ROW_DOCS,
                             .holes = db_column_u64(st, 3)};
    enum err e = db_column_hash(st, 0, &row.hash);

    return e == ERR_OK ? add_pruned_row(arg, &row) : e;
}

static enum err find_pruned(struct job *j)
{
    struct prune_op *op = to_prune(j);
    sqlite3 *sql;
    enum err e = scan_open(j, &sql);

    if (e == ERR_OK)
        e = scan_rows(sql, UNNEEDED, !op->how.is_untagged, add_pruned, op);
    if (e == ERR_OK && op->how.is_superseded)
        e = superseded_find(sql, &op->how, &op->values, &op->values_len);
    return scan_close(j, sql, e);
}

static void answer_prune(struct job *j)
{
    struct prune_op *op = to_prune(j);

    op->result.items = op->items;
    op->done(j->err, &op->result, op->arg);
    items_free(op->items, op->result.len);
    for (size_t i = 0; i < op->values_len; i++)
        buf_clear(&op->values[i].keys);
    free(op->values);
    free(op->rows);
    op_free(op);
}

static void count_out(struct prune_op *op, uint64_t blobs, uint64_t bytes,
                      uint64_t holes)
{
    uint64_t *allocated = &op->result.allocated;

    *allocated -= bytes - holes < *allocated ? bytes - holes : *allocated;
    op->result.blobs -= blobs < op->result.blobs ? blobs : op->result.blobs;
    op->result.bytes -= bytes < op->result.bytes ? bytes : op->result.bytes;
}

static enum err count_stayed(struct job *j, struct db *db)
{
    struct prune_op *op = to_prune(j);
    enum err e = ERR_OK;

    for (size_t i = 0; i < op->len && e == ERR_OK; i++) {
        sqlite3_stmt *st;

        if (!op->rows[i].stays)
            continue;
        st = db_stmt(db, DB_CHILD_HELD);
        db_bind_hash(st, 1, &op->rows[i].hash);
        if (db_next(db, st, &e))
            count_out(op, db_column_u64(st, 0), db_column_u64(st, 1),
                      db_column_u64(st, 2));
        sqlite3_reset(st);
    }
    return e;
}

static void prune_lot(struct prune_op *op);

static void one_pruned(enum err e, void *arg)
{
    struct pruned_row *row = arg;
    struct prune_op *op = row->op;

    if (e != ERR_OK) {
        row->stays = op->has_stayed = true;
        count_out(op, 1, row->bytes, row->holes);
    }
    if (--op->waiting == 0)
        prune_lot(op);
}

static void prune_one(struct prune_op *op, struct pruned_row *row)
{
    row->op = op;
    op->waiting++;
    if (row->value != NULL)
        remove_superseded(op->job.store, row->value, one_pruned, row);
    else
        remove_unneeded(op->job.store, &row->hash,
                        op->how.is_untagged ? REMOVE_ALSO_UNTAGGED
                                            : REMOVE_CACHED,
                        one_pruned, row);
}

static void prune_lot(struct prune_op *op)
{
    size_t end = op->len - op->at < LOT ? op->len : op->at + LOT;

    if (op->at == op->len) {
        if (op->has_stayed)
            job_db_read(&op->job, count_stayed, answer_prune);
        else
            answer_prune(&op->job);
        return;
    }
    op->waiting = 1; /* an answer can come from within the call */
    for (; op->at < end; op->at++) {
        if (!op->rows[op->at].is_file)
            prune_one(op, &op->rows[op->at]);
    }
    if (--op->waiting == 0)
        prune_lot(op);
}

static enum err read_pruned(struct job *j, struct db *db)
{
    struct prune_op *op = to_prune(j);
    enum err e = ERR_OK;

    op->items = calloc(STORE_PRUNED_ITEMS, sizeof *op->items);
    if (op->items == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < op->len && op->result.len < STORE_PRUNED_ITEMS;
         i++) {
        e = item_read(db, &op->rows[i].hash, &op->items[op->result.len]);
        if (e == ERR_OK)
            op->result.len++;
        else if (e != ERR_NOT_FOUND)
            return e;
    }
    return ERR_OK;
}

static void pruned_read(struct job *j)
{
    struct prune_op *op = to_prune(j);

    op->result.blobs = op->len;
    if (j->err != ERR_OK || op->how.is_dry_run)
        answer_prune(j);
    else
        prune_lot(op);
}

/* remove_unneeded() refuses protected blobs anyway, but the response must not list them. */
static void skip_protected(struct prune_op *op)
{
    size_t len = 0;

    for (size_t i = 0; i < op->len; i++) {
        const struct pruned_row *row = &op->rows[i];

        if (remove_find_hold(op->job.store, &row->hash) != STORE_UNHELD)
            count_out(op, 0, row->bytes, row->holes);
        else
            op->rows[len++] = *row;
    }
    op->len = len;
}

/* The response must not list a value that something else names. */
static enum err check_values(struct job *j, struct db *db)
{
    struct prune_op *op = to_prune(j);
    size_t end = min_u64(op->values_len, op->values_checked + USES);
    enum err e = ERR_OK;

    while (e == ERR_OK && op->values_checked < end) {
        const struct superseded_value *v = &op->values[op->values_checked++];

        e = superseded_check(db, v);
        if (e == ERR_OK)
            e = add_pruned_row(op, &(struct pruned_row){.hash = v->hash,
                                                        .bytes = v->bytes,
                                                        .holes = v->holes,
                                                        .value = v});
        else if (e == ERR_CONFLICT)
            e = ERR_OK;
    }
    return e;
}

static void pruned_found(struct job *j)
{
    struct prune_op *op = to_prune(j);

    if (j->err != ERR_OK) {
        answer_prune(j);
    } else if (op->values_checked < op->values_len) {
        job_db_read(j, check_values, pruned_found);
    } else if (!cache_defer_removal(j, pruned_found)) {
        skip_protected(op);
        job_db_read(j, read_pruned, pruned_read);
    }
}

void store_prune(struct store *s, const struct store_prune *how,
                 store_pruned_fn *done, void *arg)
{
    struct prune_op *op = op_new(s, sizeof *op);

    if (op == NULL) {
        done(ERR_NOMEM, NULL, arg);
        return;
    }
    op->how = *how;
    op->job.is_cancelled = how->is_cancelled;
    op->done = done;
    op->arg = arg;
    if (op->job.err != ERR_OK)
        job_later(&op->job, answer_prune);
    else
        job_scan(&op->job, find_pruned, pruned_found);
}
