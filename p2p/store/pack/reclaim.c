/* Each round handles one pack:
 *
 *     it has no blobs  remove the file -> flush the directory -> delete its row
 *     it has blobs     copy them into a new pack -> move their rows in one commit;
 *                      the next round finds the old pack empty
 *
 * A crash before the commit leaves a pack with its marker (pack_file.h), and a crash after
 * it leaves an empty pack with its row. The next start removes either.
 *
 * No gate is needed. Open handles have their bytes in memory, a look-up that misses the old
 * pack reads the row again, and a blob that is deleted during the copy is not moved. */
#include "store/pack/reclaim.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/ranges.h"
#include "store/cache.h"
#include "store/doc_refs.h"
#include "store/pack/pack_file.h"
#include "store/pack/pack_rows.h"
#include "store/pack/record.h"
#include "store/pack/recover.h"
#include "store/store_int.h"

/* Deletions come in series; without a delay a pack would be rewritten shortly before its
 * other blobs are deleted. */
#define DELAY_MS 500
#define RETRY_MS 10000

struct reclaim_round {
    uint64_t id;
    struct pack_writer writer;
    size_t len;
    struct packed_blob blobs[PACK_MAX_RECORDS];
    int64_t copies[PACK_MAX_RECORDS]; /* new locations; 0: damaged */
    size_t next_report;               /* in `blobs` */
    bool has_damage;
};

struct reclaim {
    struct job job;
    struct store *store;
    struct timer *timer;
    struct letter wake;
    atomic_bool is_woken;
    struct reclaim_round *round; /* NULL: not running */
    bool is_urgent;              /* the next round takes any dead bytes */
    bool takes_any;              /* this round does */
    bool is_salvage;             /* this round has a pack of `salvage` */
    bool is_paused;              /* after a failure, until the timer runs */
    enum err last_err; /* of the round before; it is not logged twice */
    struct ranges
        skipped; /* ids of packs with damage; constant during a round */
    struct timer *skip_timer; /* empties `skipped` */
    uint64_t *salvage;
    size_t salvage_len, salvage_cap;
};

static struct reclaim *to_reclaim(struct job *j)
{
    return LIST_ENTRY(j, struct reclaim, job);
}

static uint64_t dead_bytes(struct store *s)
{
    uint64_t bytes;

    pthread_mutex_lock(&s->stats_lock);
    bytes = s->tally.pack_dead;
    pthread_mutex_unlock(&s->stats_lock);
    return bytes;
}

/* ---- the end of a round ---------------------------------------------------*/

static void start_round(struct reclaim *r);

static void pause_reclaim(struct reclaim *r)
{
    r->is_paused = true;
    r->is_urgent = false;
    timer_start(r->timer, RETRY_MS);
}

/* The row of a damaged blob still refers to the pack: for a moment, or as long as its record is
 * unreadable. Returns false if the pack would be chosen again. */
static bool skip_pack(struct reclaim *r)
{
    timer_start(r->skip_timer, RETRY_MS);
    return ranges_add(&r->skipped, r->round->id, r->round->id + 1) == ERR_OK;
}

/* A round that made no progress would be repeated endlessly without the pause. */
static void end_round(struct job *j)
{
    struct reclaim *r = to_reclaim(j);
    struct store *s = j->store;
    bool is_idle = j->err == ERR_NOT_FOUND && !r->is_salvage;
    bool has_failed = j->err != ERR_OK && j->err != ERR_NOT_FOUND;
    bool is_stuck = is_idle && r->takes_any && dead_bytes(s) > 0;
    bool has_moved = j->err == ERR_OK && r->round->len > 0;

    if (r->round->has_damage && !r->is_salvage)
        is_stuck = !skip_pack(r);
    if (has_failed && j->err != r->last_err && !atomic_load(&s->is_closing))
        log_warn(LOG_STORE, "cannot reclaim the space of deleted blobs: %s",
                 err_text(j->err));
    r->last_err = j->err;
    free(r->round);
    r->round = NULL;
    job_end(j);
    if (has_failed || is_stuck)
        pause_reclaim(r);
    else if (!is_idle || r->is_urgent)
        start_round(r);
    if (!has_moved || r->round == NULL)
        cache_go_on(s);
}

static void report_damage(struct job *j);

static void damage_verified(enum err e, const struct store_verified *v,
                            void *arg)
{
    job_later(arg, report_damage);
}

/* store_verify() makes the blob partial and has it fetched again. */
static void report_damage(struct job *j)
{
    struct reclaim_round *round = to_reclaim(j)->round;

    while (j->err == ERR_OK && round->next_report < round->len) {
        size_t i = round->next_report++;

        if (round->copies[i] == 0) {
            round->has_damage = true;
            store_verify(j->store, &round->blobs[i].hash, damage_verified, j);
            return;
        }
    }
    end_round(j);
}

/* ---- a pack with blobs ----------------------------------------------------*/

static enum err settle_copy(struct job *j)
{
    pack_settle(j->store, &to_reclaim(j)->round->writer, j->err == ERR_OK);
    return j->err;
}

static void blobs_moved(struct job *j)
{
    job_background(j, settle_copy, report_damage);
}

static enum err move_blobs(struct job *j, struct db *db)
{
    const struct reclaim_round *round = to_reclaim(j)->round;
    struct pack_row new = {.id = round->writer.id,
                           .bytes = round->writer.bytes};
    enum err e = ERR_OK;

    for (size_t i = 0; i < round->len && e == ERR_OK; i++) {
        bool is_moved = false;

        if (round->copies[i] != 0)
            e = pack_move_blob(db, &round->blobs[i], round->copies[i],
                               &is_moved);
        if (is_moved)
            new.live += PACK_HEADER + round->blobs[i].size;
    }
    return e == ERR_OK ? pack_row_add(db, &new) : e;
}

static void blobs_copied(struct job *j)
{
    if (j->err == ERR_OK && to_reclaim(j)->round->writer.id != 0)
        job_db_write(j, move_blobs, blobs_moved);
    else
        blobs_moved(j);
}

static enum err copy_blob(struct store *s, struct reclaim_round *round,
                          size_t i)
{
    const struct packed_blob *b = &round->blobs[i];
    uint8_t *bytes = NULL;
    enum err e = pack_load(s, b->location, &b->hash, b->size, &bytes);

    /* Only the records of a file that the store did not write can overflow. */
    if (e == ERR_OK &&
        round->writer.bytes + PACK_HEADER + b->size > PACK_MAX_BYTES)
        e = ERR_CORRUPT;
    if (e == ERR_OK)
        e = pack_append(
            s, &round->writer,
            &(struct pack_input){&b->hash, bytes, b->size, &round->copies[i]},
            1);
    free(bytes);
    return e == ERR_CORRUPT ? ERR_OK : e;
}

/* The copy ignores the quota and store.min_free, because it frees more than it takes;
 * unless a backup keeps the old pack. */
static enum err copy_blobs(struct job *j)
{
    struct reclaim_round *round = to_reclaim(j)->round;
    uint64_t bytes = 0;
    enum err e = ERR_OK;

    for (size_t i = 0; i < round->len; i++)
        bytes += round->blobs[i].size;
    if (pack_is_shared(j->store, round->id))
        e = room_check(&j->store->room, bytes);
    for (size_t i = 0; i < round->len && e == ERR_OK; i++)
        e = copy_blob(j->store, round, i);
    return e == ERR_OK ? pack_seal(j->store, &round->writer) : e;
}

/* ---- a pack without blobs -------------------------------------------------*/

static enum err delete_pack_row(struct job *j, struct db *db)
{
    return pack_row_delete(db, to_reclaim(j)->round->id);
}

static void pack_removed(struct job *j)
{
    if (j->err == ERR_OK)
        job_db_write(j, delete_pack_row, end_round);
    else
        end_round(j);
}

/* A pack that returned after a power cut and had no row would be adopted. */
static enum err remove_pack(struct job *j)
{
    enum err e = store_may_write(j->store);

    if (e == ERR_OK)
        e = pack_unlink(j->store, to_reclaim(j)->round->id, PACK_RECORDS);
    return e == ERR_OK ? pack_flush_dir(j->store) : e;
}

/* ---- the choice of a pack -------------------------------------------------*/

static void pack_chosen(struct job *j)
{
    if (j->err != ERR_OK)
        end_round(j);
    else if (to_reclaim(j)->round->len == 0)
        job_background(j, remove_pack, pack_removed);
    else
        job_background(j, copy_blobs, blobs_copied);
}

/* ERR_NOT_FOUND: no pack is worth a round. */
static enum err choose_pack(struct job *j, struct db *db)
{
    const struct reclaim *r = to_reclaim(j);
    struct reclaim_round *round = r->round;
    struct pack_row row;

    if (!r->is_salvage) {
        enum err e = pack_row_emptiest(db, &r->skipped, &row);

        if (e != ERR_OK)
            return e;
        if (!r->takes_any && row.live > row.bytes / 2)
            return ERR_NOT_FOUND;
        round->id = row.id;
    }
    return pack_list_blobs(db, round->id, round->blobs, PACK_MAX_RECORDS,
                           &round->len);
}

static void start_round(struct reclaim *r)
{
    if (r->round != NULL || atomic_load(&r->store->is_closing))
        return;
    r->round = calloc(1, sizeof *r->round);
    if (r->round == NULL) {
        pause_reclaim(r);
        return;
    }
    r->takes_any = r->is_urgent;
    r->is_urgent = false;
    r->is_salvage = r->salvage_len > 0;
    if (r->is_salvage)
        r->round->id = r->salvage[--r->salvage_len];
    job_init(&r->job, r->store);
    job_db_read(&r->job, choose_pack, pack_chosen);
}

/* ---- starting -------------------------------------------------------------*/

static void on_timer(struct timer *t, void *arg)
{
    struct reclaim *r = arg;

    r->is_paused = false;
    if (r->round != NULL || fade_is_running(r->store) ||
        recovery_is_running(r->store))
        timer_start(t, DELAY_MS);
    else if (store_may_write(r->store) == ERR_OK)
        start_round(r);
}

static void on_skip_timer(struct timer *t, void *arg)
{
    struct reclaim *r = arg;

    if (r->round != NULL) {
        timer_start(t, DELAY_MS);
        return;
    }
    ranges_clear(&r->skipped);
    if (!timer_is_active(r->timer))
        timer_start(r->timer, 0);
}

static void on_wake(struct letter *l)
{
    struct reclaim *r = LIST_ENTRY(l, struct reclaim, wake);

    atomic_store(&r->is_woken, false);
    if (!timer_is_active(r->timer) && !atomic_load(&r->store->is_closing) &&
        (r->salvage_len > 0 || dead_bytes(r->store) > 0))
        timer_start(r->timer, DELAY_MS);
}

void reclaim_wake(struct store *s)
{
    if (!atomic_exchange(&s->reclaim->is_woken, true))
        store_post(s, &s->reclaim->wake);
}

enum err reclaim_salvage(struct store *s, uint64_t id)
{
    struct reclaim *r = s->reclaim;
    enum err e = ARRAY_GROW(r->salvage, r->salvage_len, r->salvage_cap);

    if (e == ERR_OK)
        r->salvage[r->salvage_len++] = id;
    return e;
}

bool reclaim_make_room(struct store *s)
{
    struct reclaim *r = s->reclaim;

    if (r->is_paused || dead_bytes(s) == 0 || recovery_is_running(s))
        return false;
    r->is_urgent = true;
    start_round(r);
    return r->round != NULL;
}

enum err reclaim_new(struct store *s)
{
    struct reclaim *r = calloc(1, sizeof *r);
    enum err e;

    if (r == NULL)
        return ERR_NOMEM;
    s->reclaim = r;
    r->store = s;
    r->wake.open = on_wake;
    e = timer_new(s->loop, on_timer, r, &r->timer);
    return e == ERR_OK ? timer_new(s->loop, on_skip_timer, r, &r->skip_timer)
                       : e;
}

void reclaim_stop(struct store *s)
{
    timer_stop(s->reclaim->timer);
    timer_stop(s->reclaim->skip_timer);
}

void reclaim_free(struct store *s)
{
    if (s->reclaim == NULL)
        return;
    timer_free(s->reclaim->timer);
    timer_free(s->reclaim->skip_timer);
    ranges_clear(&s->reclaim->skipped);
    free(s->reclaim->salvage);
    free(s->reclaim);
    s->reclaim = NULL;
}
