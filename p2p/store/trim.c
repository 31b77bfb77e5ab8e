/* A timer polls the free space, because other programs fill the disk too. Reads and writes therefore
 * do no work for a trim. A round walks the cache twice, in the order of eviction:
 *
 *     measure the cache -> find its latest use -> sum the spared files -> evict the excess
 *
 * A round counts the bytes that it frees, because ZFS and Btrfs report them only seconds later. */
#include "store/trim.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "store/blob_int.h"
#include "store/cache.h"
#include "store/cache_stats.h"
#include "store/doc_refs.h"
#include "store/list.h"
#include "store/store_int.h"

#define FREE_PART 5 /* of the disk */
#define POLL_MS 2000
#define LOT 32 /* rows of one step */
/* After its use, a file is spared for as long as a client may need to copy it from the node. The
 * store cannot see that copy for a folder, whose files are read by their own hashes. */
#define GRACE_MIN_MS 3000
#define GRACE_MAX_MS STORE_CACHE_SAFE_MS
#define COPY_BYTES_PER_MS 4096

struct trim {
    struct store *store;
    struct timer *timer;
    bool is_stopped;
    /* The remaining fields describe the running round. */
    struct job job;
    bool is_evicting; /* false during the first walk */
    uint64_t now_ms,
        last_ms; /* wall clock; `last_ms` is the latest use of a cached file */
    uint64_t spared, excess; /* bytes */
    uint64_t rows;           /* that were read */
    struct cached_row lot[LOT], after;
    uint64_t
        sizes[LOT]; /* bytes, with the files of a folder if needs_children() */
    size_t lot_len, at;
    bool has_after;
};

/* The bytes to evict. Each evicted byte both adds to the free space and shrinks the cache. */
static uint64_t find_excess(const struct store *s, uint64_t evictable)
{
    uint64_t left = room_free_bytes(&s->room);

    return min_u64(sub_or_zero(s->room.disk_bytes / FREE_PART, left),
                   sub_or_zero(evictable, left) / 2);
}

/* The pause grows with the work, so that a cache of many files takes little processor time. */
static void end_round(struct trim *t)
{
    if (!t->is_stopped)
        timer_start(t->timer, POLL_MS + t->rows / 4);
}

/* ---- on the store thread --------------------------------------------------*/

/* The index has two runs that are ordered by use: the former versions of files, and all others. */
static enum err find_last_use(struct trim *t, struct db *db)
{
    enum err e = ERR_OK;

    t->last_ms = 0;
    for (unsigned is_former = 0; is_former <= 1 && e == ERR_OK; is_former++) {
        sqlite3_stmt *st = db_stmt(db, DB_ROW_LAST_USE);

        db_bind_u64(st, 1, t->now_ms);
        db_bind_u64(st, 2, is_former);
        if (db_next(db, st, &e))
            t->last_ms = max_u64(t->last_ms, db_column_u64(st, 0));
        sqlite3_reset(st);
    }
    return e;
}

/* The first walk needs only the sizes of the folders that it may spare. */
static bool needs_children(const struct trim *t, const struct cached_row *row)
{
    return row->has_children && (t->is_evicting || row->used_ms >= t->last_ms ||
                                 row->used_ms + GRACE_MAX_MS > t->now_ms);
}

/* Add the files of a folder to `*size`, including those that it shares with other folders. */
static enum err add_children(struct trim *t, struct db *db,
                             const struct hash *h, uint64_t *size)
{
    sqlite3_stmt *st = db_stmt(db, DB_CHILD_HELD);
    enum err e = ERR_OK;

    db_bind_hash(st, 1, h);
    if (db_next(db, st, &e)) {
        t->rows += db_column_u64(st, 0);
        *size += db_column_u64(st, 1) - db_column_u64(st, 2);
    }
    sqlite3_reset(st);
    return e;
}

static enum err read_lot(struct job *j, struct db *db)
{
    struct trim *t = LIST_ENTRY(j, struct trim, job);
    enum err e = t->has_after ? ERR_OK : find_last_use(t, db);

    if (e == ERR_OK)
        e = rows_cached(db, store_get_policy(t->store),
                        t->has_after ? &t->after : NULL, INT64_MAX, t->lot, LOT,
                        &t->lot_len);
    for (size_t i = 0; e == ERR_OK && i < t->lot_len; i++) {
        t->rows++;
        t->sizes[i] = t->lot[i].bytes;
        if (needs_children(t, &t->lot[i])) {
            e = add_children(t, db, &t->lot[i].hash, &t->sizes[i]);
            t->lot_len = i + 1; /* a large folder is enough for one step */
        }
    }
    return e;
}

/* ---- the walks ------------------------------------------------------------*/

static bool is_spared(const struct trim *t, const struct cached_row *row,
                      uint64_t size)
{
    const struct blob *b = table_peek(t->store, &row->hash);
    uint64_t grace_ms =
        min_u64(GRACE_MIN_MS + size / COPY_BYTES_PER_MS, GRACE_MAX_MS);

    /* The database does not shrink when it loses a blob. */
    if (!row->has_files && !row->has_children)
        return true;
    return row->used_ms >= t->last_ms || row->used_ms + grace_ms > t->now_ms ||
           cache_has_unsaved_use(t->store, &row->hash) ||
           (b != NULL && table_is_used(b)) ||
           remove_find_hold(t->store, &row->hash) != STORE_UNHELD;
}

static void on_lot_read(struct job *j);

static void read_next_lot(struct trim *t)
{
    job_init(&t->job, t->store);
    job_db_read(&t->job, read_lot, on_lot_read);
}

static void visit_rows(struct trim *t);

static void on_evicted(enum err e, void *arg)
{
    struct trim *t = arg;

    cache_end_eviction(t->store, t->lot[t->at].bytes, e);
    if (e == ERR_OK)
        t->excess = sub_or_zero(t->excess, t->sizes[t->at]);
    t->at++;
    /* This also ends the round after ERR_NOMEM, which can arrive inside remove_unneeded(). */
    if (t->is_stopped || t->excess == 0 || e == ERR_NOMEM)
        end_round(t);
    else
        visit_rows(t);
}

static void visit_rows(struct trim *t)
{
    for (; t->at < t->lot_len; t->at++) {
        const struct cached_row *row = &t->lot[t->at];

        if (is_spared(t, row, t->sizes[t->at])) {
            t->spared += t->sizes[t->at];
        } else if (t->is_evicting) {
            cache_begin_eviction(t->store, row->bytes);
            remove_unneeded(t->store, &row->hash, REMOVE_CACHED, on_evicted, t);
            return;
        }
    }
    t->after = t->lot[t->lot_len - 1];
    t->has_after = true;
    read_next_lot(t);
}

static void start_evicting(struct trim *t)
{
    uint64_t cached = store_get_cache_stats(t->store).allocated;

    t->excess = find_excess(t->store, sub_or_zero(cached, t->spared));
    t->is_evicting = true;
    t->has_after = false;
    if (t->excess > 0)
        read_next_lot(t);
    else
        end_round(t);
}

static void on_lot_read(struct job *j)
{
    struct trim *t = LIST_ENTRY(j, struct trim, job);
    enum err e = j->err;

    job_end(j);
    t->at = 0;
    if (e != ERR_OK || t->is_stopped || (t->lot_len == 0 && t->is_evicting))
        end_round(t);
    else if (t->lot_len == 0)
        start_evicting(t);
    else
        visit_rows(t);
}

static void on_measured(enum err e, void *arg)
{
    struct trim *t = arg;

    if (e != ERR_OK || t->is_stopped ||
        find_excess(t->store, store_get_cache_stats(t->store).allocated) == 0) {
        end_round(t);
        return;
    }
    cache_save_uses(t->store);
    t->now_ms = clock_wall_ms();
    read_next_lot(t);
}

static void on_poll(struct timer *timer, void *arg)
{
    struct trim *t = arg;
    struct store *s = t->store;

    *t = (struct trim){.store = s, .timer = timer};
    /* While the files of an evicted folder are being deleted, the free space is not final. */
    if (s->quota != 0 || !s->room.has_default_min_free || fade_is_running(s) ||
        find_excess(s, cache_upper_bound(s)) == 0)
        end_round(t);
    else
        store_measure_cache(s, on_measured, t);
}

/* ---- life -----------------------------------------------------------------*/

enum err trim_new(struct store *s)
{
    struct trim *t = calloc(1, sizeof *t);

    if (t == NULL || timer_new(s->loop, on_poll, t, &t->timer) != ERR_OK) {
        free(t);
        return ERR_NOMEM;
    }
    t->store = s;
    s->trim = t;
    timer_start(t->timer, POLL_MS);
    return ERR_OK;
}

void trim_stop(struct store *s)
{
    s->trim->is_stopped = true;
    timer_stop(s->trim->timer);
}

void trim_free(struct store *s)
{
    if (s->trim == NULL)
        return;
    timer_free(s->trim->timer);
    free(s->trim);
    s->trim = NULL;
}
