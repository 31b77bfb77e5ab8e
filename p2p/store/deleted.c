/* Notes of deleted blobs; sweep.h explains them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/loop.h"
#include "store/store_int.h"
#include "store/sweep.h"

#define PAUSE_MS 2000
#define LOT 4096 /* notes removed at once */
#define FANS 256

struct deletion {
    struct hash hash;
    uint64_t number;
};

struct deleted {
    struct job job;
    struct timer *timer;
    uint64_t first, next; /* numbers of this run of the store */
    struct deletion waiting[LOT];
    size_t waiting_len;
    struct deletion lot[LOT]; /* whose notes are being removed */
    size_t lot_len;
    bool is_running;
    bool has_old; /* notes from before the start are to go as well */
};

/* ---- notes --------------------------------------------------------------*/

#define NAME_SIZE (5 + HASH_TEXT_SIZE)

static void name_of(const struct hash *h, char out[static NAME_SIZE])
{
    snprintf(out, NAME_SIZE, "gone:");
    hash_format(h, out + 5);
}

enum err deleted_note(struct db *db, const struct hash *h, uint64_t number)
{
    char name[NAME_SIZE];

    name_of(h, name);
    return db_meta_set(db, name, (int64_t)number);
}

enum err deleted_find(struct db *db, const struct hash *h, bool *is_noted)
{
    char name[NAME_SIZE];
    int64_t number;
    enum err e;

    name_of(h, name);
    e = db_meta_get(db, name, &number);
    *is_noted = e == ERR_OK;
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* A later deletion of the same blob has a note of its own. */
static enum err remove_note(struct db *db, const struct deletion *d)
{
    sqlite3_stmt *st = db_stmt(db, DB_GONE_NOTE_DELETE);
    char name[NAME_SIZE];

    name_of(&d->hash, name);
    db_bind_text(st, 1, name);
    db_bind_u64(st, 2, d->number);
    return db_done(db, st);
}

/* ---- removing notes, many at once ---------------------------------------------*/

static struct deleted *to_deleted(struct job *j)
{
    return LIST_ENTRY(j, struct deleted, job);
}

static void start_lot(struct store *s);

/* After an error the notes stay until the next start. */
static void lot_done(struct job *j)
{
    struct deleted *d = to_deleted(j);
    struct store *s = j->store;

    d->is_running = false;
    d->lot_len = 0;
    job_end(j);
    if (d->waiting_len > 0 && atomic_load(&s->is_closing))
        start_lot(s);
    else if (d->waiting_len > 0)
        timer_start(d->timer, PAUSE_MS);
}

static enum err remove_notes(struct job *j, struct db *db)
{
    struct deleted *d = to_deleted(j);
    sqlite3_stmt *st;
    enum err e = ERR_OK;

    for (size_t i = 0; i < d->lot_len && e == ERR_OK; i++)
        e = remove_note(db, &d->lot[i]);
    if (e != ERR_OK || !d->has_old)
        return e;
    st = db_stmt(db, DB_GONE_NOTE_TRIM);
    db_bind_u64(st, 1, d->first);
    d->has_old = false;
    return db_done(db, st);
}

static void dirs_flushed(struct job *j)
{
    if (j->err == ERR_OK)
        job_db_write(j, remove_notes, lot_done);
    else
        lot_done(j);
}

static enum err flush_dirs(struct job *j)
{
    struct deleted *d = to_deleted(j);
    bool is_due[FANS] = {false};
    struct hash h = {{0}};
    enum err e = ERR_OK;

    for (size_t i = 0; i < d->lot_len; i++)
        is_due[d->lot[i].hash.b[0]] = true;
    for (size_t i = 0; i < FANS && e == ERR_OK; i++) {
        h.b[0] = (uint8_t)i;
        if (is_due[i] || d->has_old)
            e = store_flush_dir(j->store, &h);
    }
    return e;
}

static void start_lot(struct store *s)
{
    struct deleted *d = s->deleted;

    if (d->is_running || (d->waiting_len == 0 && !d->has_old))
        return;
    d->is_running = true;
    memcpy(d->lot, d->waiting, d->waiting_len * sizeof *d->lot);
    d->lot_len = d->waiting_len;
    d->waiting_len = 0;
    job_init(&d->job, s);
    job_background(&d->job, flush_dirs, dirs_flushed);
}

static void on_timer(struct timer *t, void *arg)
{
    (void)t;
    start_lot(arg);
}

uint64_t deleted_number(struct store *s)
{
    return s->deleted->next++;
}

void deleted_unlinked(struct store *s, const struct hash *h, uint64_t number)
{
    struct deleted *d = s->deleted;

    /* Without room the note stays until the next start. */
    if (d->waiting_len < LOT)
        d->waiting[d->waiting_len++] = (struct deletion){*h, number};
    if (d->waiting_len == LOT)
        start_lot(s);
    else if (!timer_is_active(d->timer) && !atomic_load(&s->is_closing))
        timer_start(d->timer, PAUSE_MS);
}

static enum err find_old(struct job *j, struct db *db)
{
    struct deleted *d = to_deleted(j);
    sqlite3_stmt *st = db_stmt(db, DB_GONE_NOTE_OLD);
    enum err e;

    db_bind_u64(st, 1, d->first);
    e = db_find(db, st);
    d->has_old = e == ERR_OK;
    sqlite3_reset(st);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static void old_found(struct job *j)
{
    struct deleted *d = to_deleted(j);
    struct store *s = j->store;

    d->is_running = false;
    job_end(j);
    start_lot(s);
}

void deleted_forget_old(struct store *s)
{
    struct deleted *d = s->deleted;

    /* If it is busy, the next start removes the old notes. */
    if (d->is_running)
        return;
    d->is_running = true;
    job_init(&d->job, s);
    job_db_read(&d->job, find_old, old_found);
}

void deleted_finish(struct store *s)
{
    timer_stop(s->deleted->timer);
    start_lot(s);
}

enum err deleted_new(struct store *s)
{
    struct deleted *d = calloc(1, sizeof *d);
    enum err e;

    if (d == NULL)
        return ERR_NOMEM;
    /* Greater than those of earlier runs. If the clock was set back, old notes stay
     * for longer. */
    d->first = d->next = clock_wall_ms() << 20;
    e = timer_new(s->loop, on_timer, s, &d->timer);
    if (e != ERR_OK)
        free(d);
    else
        s->deleted = d;
    return e;
}

void deleted_free(struct store *s)
{
    if (s->deleted == NULL)
        return;
    timer_free(s->deleted->timer);
    free(s->deleted);
    s->deleted = NULL;
}
