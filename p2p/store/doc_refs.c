/* For whose sake a blob is here, and the removal of contents that no document needs
 * any more. doc_refs.h explains both. */
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "base/byte_order.h"
#include "base/log.h"
#include "base/loop.h"
#include "store/blob_int.h"
#include "store/cache.h"
#include "store/doc_int.h"
#include "store/scan.h"
#include "store/store_int.h"

/* ---- the log of references ------------------------------------------------------
 *
 * Hashes are random, so each change of a count would touch a page of its own in
 * doc_refs. Therefore a step writes all its changes as one row of a log; when there
 * are many, they are sorted and go into the table in order.
 *
 *     step -> row as it came --CHANGES_MAX--> sorted rows --one by one--> table
 *
 * A change is 64 bits: the start of the hash, and in the last bit whether the
 * reference was lost. So changes of one hash are neighbours when sorted. */
#define CHANGES_MAX 32768 /* then they are sorted */
#define ROW_MAX 2000 /* changes of a sorted row; one step applies one row */
#define STEP_BYTES ((size_t)1 << 30)

void ref_log_init(struct ref_log *l)
{
    buf_init(&l->step, STEP_BYTES);
    map_init(&l->sums, sizeof(int64_t), SIZE_MAX);
}

void ref_log_clear(struct ref_log *l)
{
    buf_clear(&l->step);
    map_clear(&l->sums);
}

static int64_t start_of(uint64_t change)
{
    return (int64_t)(change >> 1);
}

static int64_t sum_of(const struct ref_log *l, int64_t start)
{
    return (intptr_t)map_get(&l->sums, &start);
}

static enum err add_sum(struct ref_log *l, int64_t start, int64_t by)
{
    int64_t sum = sum_of(l, start) + by;

    if (sum != 0)
        return map_set(&l->sums, &start, (void *)(intptr_t)sum);
    map_remove(&l->sums, &start);
    return ERR_OK;
}

static enum err add_changes(struct ref_log *l, struct slice bytes, size_t *len)
{
    struct cursor c;
    uint64_t change;
    enum err e = ERR_OK;

    if (bytes.len % sizeof change != 0)
        return ERR_CORRUPT;
    *len = bytes.len / sizeof change;
    cursor_init(&c, bytes.ptr, bytes.len);
    while (e == ERR_OK && cursor_u64le(&c, &change))
        e = add_sum(l, start_of(change), change & 1 ? -1 : 1);
    return e;
}

static enum err load_log(struct db *db)
{
    struct ref_log *l = &db->docs->log;
    sqlite3_stmt *st = db_stmt(db, DB_REF_LOG_LIST);
    size_t len;
    enum err e;

    map_clear(&l->sums);
    l->waiting = 0;
    l->has_sorted = false;
    while (db_next(db, st, &e)) {
        e = add_changes(l, place_column(st, 2), &len);
        if (e != ERR_OK)
            break;
        if (sqlite3_column_int(st, 1) != 0)
            l->has_sorted = true;
        else
            l->waiting += len;
    }
    sqlite3_reset(st);
    l->is_known = e == ERR_OK;
    return e;
}

static enum err know_log(struct db *db)
{
    return db->docs->log.is_known ? ERR_OK : load_log(db);
}

void ref_log_save(struct ref_log *l)
{
    l->is_touched = false;
}

void ref_log_undo(struct ref_log *l)
{
    if (l->is_touched)
        l->is_known = false;
    l->step.len = 0;
}

void ref_log_forget(struct ref_log *l)
{
    l->is_known = false;
    l->step.len = 0;
}

/* `start` is that of a hash. */
static enum err ref_log_add(struct db *db, int64_t start, bool is_lost)
{
    struct ref_log *l = &db->docs->log;
    enum err e = know_log(db);

    if (e != ERR_OK)
        return e;
    l->is_touched = true;
    e = add_sum(l, start, is_lost ? -1 : 1);
    return e == ERR_OK ? buf_add_u64le(&l->step, (uint64_t)start << 1 | is_lost)
                       : e;
}

static enum err write_changes(struct db *db, bool is_sorted, const void *bytes,
                              size_t len)
{
    sqlite3_stmt *st = db_stmt(db, DB_REF_LOG_ADD);

    sqlite3_bind_int(st, 1, is_sorted);
    sqlite3_bind_blob(st, 2, bytes, (int)len, SQLITE_STATIC);
    return db_done(db, st);
}

enum err ref_log_settle(struct db *db)
{
    struct ref_log *l = &db->docs->log;
    size_t len = l->step.len;

    if (len == 0)
        return ERR_OK;
    l->step.len = 0;
    l->waiting += len / sizeof(uint64_t);
    return write_changes(db, false, l->step.ptr, len);
}

/* The entries that name a hash, by the log and the table together. */
static enum err ref_log_count(struct db *db, int64_t start, int64_t *out)
{
    sqlite3_stmt *st;
    enum err e = know_log(db);

    if (e != ERR_OK)
        return e;
    st = db_stmt(db, DB_REF_GET);
    sqlite3_bind_int64(st, 1, start);
    e = db_find(db, st);
    *out = sum_of(&db->docs->log, start);
    if (e == ERR_OK)
        *out += sqlite3_column_int64(st, 0);
    sqlite3_reset(st);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

enum err ref_log_is_due(struct db *db, bool *out)
{
    struct ref_log *l = &db->docs->log;
    enum err e = know_log(db);

    *out = l->has_sorted || l->waiting >= CHANGES_MAX;
    return e;
}

/* Of one hash new references come before lost ones, so that no count is ever below
 * zero. */
static int compare_changes(const void *a, const void *b)
{
    uint64_t x = le64toh(*(const uint64_t *)a);
    uint64_t y = le64toh(*(const uint64_t *)b);

    return (x > y) - (x < y);
}

static enum err read_waiting(struct db *db, struct buf *out)
{
    sqlite3_stmt *st = db_stmt(db, DB_REF_LOG_LIST);
    enum err e;

    while (db_next(db, st, &e)) {
        struct slice bytes = place_column(st, 2);

        e = buf_add(out, bytes.ptr, bytes.len);
        if (e != ERR_OK)
            break;
    }
    sqlite3_reset(st);
    return e;
}

/* Replace all rows, none of which is sorted, by sorted ones. */
static enum err sort_rows(struct db *db)
{
    struct ref_log *l = &db->docs->log;
    struct buf all;
    enum err e;

    buf_init(&all, STEP_BYTES);
    e = read_waiting(db, &all);
    if (e == ERR_OK)
        e = db_done(db, db_stmt(db, DB_REF_LOG_CLEAR));
    if (e == ERR_OK && all.len > 0)
        qsort(all.ptr, all.len / sizeof(uint64_t), sizeof(uint64_t),
              compare_changes);
    for (size_t at = 0, len; at < all.len && e == ERR_OK; at += len) {
        len = ROW_MAX * sizeof(uint64_t);
        if (len > all.len - at)
            len = all.len - at;
        e = write_changes(db, true, all.ptr + at, len);
    }
    buf_clear(&all);
    l->waiting = 0;
    l->has_sorted = true;
    return e;
}

static enum err change_count(struct db *db, int64_t start, int64_t by)
{
    sqlite3_stmt *st;
    enum err e;

    if (by == 0)
        return ERR_OK;
    st = db_stmt(db, DB_REF_CHANGE);
    sqlite3_bind_int64(st, 1, start);
    sqlite3_bind_int64(st, 2, by);
    e = db_done(db, st);
    if (e == ERR_OK && by < 0) {
        st = db_stmt(db, DB_REF_DROP);
        sqlite3_bind_int64(st, 1, start);
        e = db_done(db, st);
    }
    return e == ERR_OK ? add_sum(&db->docs->log, start, -by) : e;
}

static enum err apply_changes(struct db *db, struct slice bytes)
{
    struct cursor c;
    uint64_t change;
    int64_t start = 0, by = 0;
    enum err e = ERR_OK;

    cursor_init(&c, bytes.ptr, bytes.len);
    while (e == ERR_OK && cursor_u64le(&c, &change)) {
        if (start_of(change) != start) {
            e = change_count(db, start, by);
            start = start_of(change);
            by = 0;
        }
        by += change & 1 ? -1 : 1;
    }
    return e == ERR_OK ? change_count(db, start, by) : e;
}

/* Sorted rows have lower ids than all rows that were written later. */
static enum err apply_first(struct db *db)
{
    struct ref_log *l = &db->docs->log;
    sqlite3_stmt *st = db_stmt(db, DB_REF_LOG_FIRST);
    int64_t id;
    enum err e = db_find(db, st);

    l->has_sorted = e == ERR_OK && sqlite3_column_int(st, 1) != 0;
    if (l->has_sorted) {
        id = sqlite3_column_int64(st, 0);
        e = apply_changes(db, place_column(st, 2));
        sqlite3_reset(st);
        st = db_stmt(db, DB_REF_LOG_DELETE);
        sqlite3_bind_int64(st, 1, id);
        return e == ERR_OK ? db_done(db, st) : e;
    }
    sqlite3_reset(st);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err shorten_log(struct db *db)
{
    struct ref_log *l = &db->docs->log;
    enum err e = know_log(db);

    if (e != ERR_OK)
        return e;
    l->is_touched = true;
    if (l->has_sorted)
        return apply_first(db);
    return l->waiting >= CHANGES_MAX ? sort_rows(db) : ERR_OK;
}

/* ---- whose is a blob? -----------------------------------------------------------*/

#define KEPT_MAX 65536 /* rows of doc_kept */

int64_t refs_start(const struct hash *h)
{
    return (int64_t)(get_be(h->b, 8) >> 1);
}

enum err refs_add(struct db *db, const struct hash *h)
{
    return ref_log_add(db, refs_start(h), false);
}

enum err refs_remove(struct db *db, const struct hash *h)
{
    bool is_named;
    enum err e = ref_log_add(db, refs_start(h), true);

    if (e == ERR_OK)
        e = refs_find(db, h, &is_named);
    return e == ERR_OK && !is_named ? refs_doubt(db, h) : e;
}

enum err refs_count(struct db *db, const struct hash *h, int64_t *out)
{
    return ref_log_count(db, refs_start(h), out);
}

struct logged_refs {
    int64_t *starts, *counts;
    size_t len;
};

static enum err add_logged_refs(sqlite3_stmt *st, void *arg)
{
    const struct logged_refs *r = arg;
    struct slice bytes = place_column(st, 0);
    struct cursor c;
    uint64_t change;

    cursor_init(&c, bytes.ptr, bytes.len);
    while (cursor_u64le(&c, &change))
        for (size_t i = 0; i < r->len; i++)
            if (r->starts[i] == start_of(change))
                r->counts[i] += change & 1 ? -1 : 1;
    return ERR_OK;
}

enum err refs_count_in_scan(sqlite3 *sql, const struct hash *hashes, size_t len,
                            int64_t *out)
{
    struct logged_refs r = {calloc(len, sizeof *r.starts), out, len};
    struct db db = {.sql = sql};
    enum err e = r.starts != NULL ? db_prepare(&db, DB_REF_GET) : ERR_NOMEM;

    for (size_t i = 0; e == ERR_OK && i < len; i++) {
        sqlite3_stmt *st = db_stmt(&db, DB_REF_GET);

        r.starts[i] = refs_start(&hashes[i]);
        sqlite3_bind_int64(st, 1, r.starts[i]);
        out[i] = db_next(&db, st, &e) ? sqlite3_column_int64(st, 0) : 0;
    }
    sqlite3_finalize(db.stmt[DB_REF_GET]);
    if (e == ERR_OK)
        e = scan_rows(sql, "SELECT changes FROM doc_ref_log", false,
                      add_logged_refs, &r);
    free(r.starts);
    return e;
}

enum err refs_find(struct db *db, const struct hash *h, bool *is_named)
{
    int64_t entries = 0;
    enum err e = refs_count(db, h, &entries);

    *is_named = entries > 0;
    return e;
}

static enum err change_kept(struct db *db, enum db_statement which,
                            const struct hash *h)
{
    sqlite3_stmt *st = db_stmt(db, which);

    db_bind_hash(st, 1, h);
    return db_done(db, st);
}

enum err refs_claim(struct db *db, const struct hash *h, enum row_owner *owner)
{
    enum err e = change_kept(db, DB_KEPT_DELETE, h);

    if (e == ERR_OK && sqlite3_changes(db->sql) > 0)
        *owner = ROW_ASKED;
    return e;
}

enum err refs_adopt(struct db *db, const struct hash *h, enum row_owner *owner)
{
    bool is_named;
    enum err e = refs_find(db, h, &is_named);

    if (is_named)
        *owner = ROW_DOCS;
    return e == ERR_OK ? refs_claim(db, h, owner) : e;
}

static enum err set_owner(struct db *db, const struct hash *h,
                          const struct row *old, enum row_owner owner)
{
    struct row new = *old;

    new.owner = owner;
    return row_put(db, h, old, &new);
}

/* The blob is yet to come. The newest KEPT_MAX are remembered. */
static enum err remember_kept(struct db *db, const struct hash *h)
{
    enum err e = change_kept(db, DB_KEPT_ADD, h);
    sqlite3_stmt *st;

    if (e != ERR_OK)
        return e;
    st = db_stmt(db, DB_KEPT_TRIM);
    sqlite3_bind_int64(st, 1, sqlite3_last_insert_rowid(db->sql) - KEPT_MAX);
    return db_done(db, st);
}

enum err refs_keep(struct db *db, const struct hash *h)
{
    struct row row;
    enum err e = row_get(db, h, &row);

    if (e == ERR_NOT_FOUND)
        return remember_kept(db, h);
    if (e != ERR_OK || row.owner == ROW_ASKED)
        return e;
    return set_owner(db, h, &row, ROW_ASKED);
}

enum err refs_doubt(struct db *db, const struct hash *h)
{
    sqlite3_stmt *st = db_stmt(db, DB_GONE_ADD);
    int64_t start = refs_start(h);
    struct buf *gone = db->docs->gone;
    enum err e = gone != NULL ? buf_add(gone, &start, sizeof start) : ERR_OK;

    db_bind_hash(st, 1, h);
    return e == ERR_OK ? db_done(db, st) : e;
}

/* Up to `max` notes after `after`, in the order in which they were made. */
static enum err refs_list(struct db *db, int64_t after, size_t max,
                          struct refs_doubtful *out, size_t *len)
{
    sqlite3_stmt *st = db_stmt(db, DB_GONE_LIST);
    enum err e = ERR_OK;

    sqlite3_bind_int64(st, 1, after);
    db_bind_u64(st, 2, max);
    *len = 0;
    while (*len < max && db_next(db, st, &e)) {
        out[*len].id = sqlite3_column_int64(st, 0);
        e = db_column_hash(st, 1, &out[*len].hash);
        if (e != ERR_OK)
            break;
        ++*len;
    }
    sqlite3_reset(st);
    return e;
}

enum err refs_settled(struct db *db, int64_t id)
{
    sqlite3_stmt *st = db_stmt(db, DB_GONE_DELETE);

    sqlite3_bind_int64(st, 1, id);
    return db_done(db, st);
}

/* ---- removing contents that documents no longer need -----------------------------
 *
 * A step that removes an entry notes its content in doc_gone, in the same commit, so
 * no note is lost by a restart. Then each noted blob is checked within its gate, when
 * no add of it is under way. It is removed if it was here for documents alone, no
 * entry names it and it has no tag. With a computed hold, it becomes a cached file instead.
 * If it is being filled or is guarded (remove.h), it is checked again later.
 * The same job keeps the log of references short.
 *
 * The notes of GATHER_MS are checked in one run, because a commit for each of them would halve the
 * rate of a single writer. Until its check, a noted blob is stored but looks like an ordinary file.
 * `pending` therefore identifies these blobs for the access check. */
#define LOT 512
#define RETRY_MS 10000
#define GATHER_MS 100

/* The values of `pending`. */
enum pending_check { CHECK_NEXT_RUN = 1, CHECK_THIS_RUN, CHECK_AT_RETRY };

struct doubt_check {
    struct fade *fade;
    const struct refs_doubtful *note;
};

struct fade {
    struct job job;
    bool is_log_due;
    struct store *store;
    struct timer *timer; /* checks again what could not be removed */
    struct timer *gather;
    struct map pending; /* refs_start() of a noted blob -> enum pending_check */
    store_decided_fn *on_decided;
    void *on_decided_arg;
    bool is_running;
    bool is_asked;     /* while running: continue at the end */
    bool has_left;     /* notes up to `last` are left for later */
    bool is_retry_due; /* the next run begins with those notes */
    int64_t last;      /* note checked last */
    int64_t last_left; /* the highest note whose check has failed; 0: none */
    struct refs_doubtful lot[LOT];
    struct doubt_check checks[LOT];
    size_t len, waiting;
};

static void next_lot(struct fade *f);

static enum err set_pending(struct fade *f, int64_t start,
                            enum pending_check when)
{
    return map_set(&f->pending, &start, (void *)(uintptr_t)when);
}

static void move_pending(struct fade *f, enum pending_check from,
                         enum pending_check to)
{
    const void *key;
    void *when;

    /* Replacing a value neither fails nor moves an entry. */
    for (size_t it = 0; (when = map_next(&f->pending, &it, &key)) != NULL;)
        if ((uintptr_t)when == from)
            (void)!map_set(&f->pending, key, (void *)(uintptr_t)to);
}

static void end_pending(struct fade *f)
{
    size_t len = f->pending.len;
    const void *key;
    void *when;

    for (size_t it = 0; (when = map_next(&f->pending, &it, &key)) != NULL;)
        if ((uintptr_t)when == CHECK_THIS_RUN)
            map_remove(&f->pending, key);
    if (f->pending.len == 0)
        map_clear(&f->pending);
    if (f->pending.len < len && f->on_decided != NULL)
        f->on_decided(f->on_decided_arg);
}

static void on_fade_timer(struct timer *t, void *arg)
{
    struct store *s = arg;

    (void)t;
    s->fade->is_retry_due = true;
    fade_start(s);
}

static void on_gathered(struct timer *t, void *arg)
{
    fade_start(arg);
}

static void end_fade(struct fade *f)
{
    f->is_running = false;
    /* SQLite reuses the ids above the highest note that remains. */
    f->last = f->last_left;
    if (!atomic_load(&f->store->is_closing)) {
        end_pending(f);
        /* Restarting the timer would let continuous writes postpone the retry forever. */
        if (f->has_left && !timer_is_active(f->timer))
            timer_start(f->timer, RETRY_MS);
        if (f->is_asked)
            fade_start(f->store);
    }
    if (!f->is_running)
        cache_go_on(f->store);
}

/* The run ends before it has checked all notes. */
static void abort_fade(struct fade *f)
{
    f->has_left = true;
    move_pending(f, CHECK_THIS_RUN, CHECK_AT_RETRY);
    end_fade(f);
}

static enum err run_shorten_log(struct job *j, struct db *db)
{
    (void)j;
    return shorten_log(db);
}

static void log_shortened(struct job *j)
{
    struct fade *f = LIST_ENTRY(j, struct fade, job);
    enum err e = j->err;

    job_end(j);
    if (e == ERR_OK)
        next_lot(f);
    else
        abort_fade(f);
}

/* A run that looked for later notes would never end beside a continuous writer. The author of such a
 * note starts another run. */
static void end_check(struct fade *f)
{
    if (--f->waiting > 0)
        return;
    if (f->len < LOT)
        end_fade(f);
    else
        next_lot(f);
}

static void doubt_settled(enum err e, void *arg)
{
    const struct doubt_check *c = arg;
    struct fade *f = c->fade;
    int64_t start = refs_start(&c->note->hash);

    if (e != ERR_OK) {
        f->has_left = true;
        if (c->note->id > f->last_left)
            f->last_left = c->note->id;
        if (map_get(&f->pending, &start) != NULL)
            (void)!set_pending(f, start, CHECK_AT_RETRY);
    }
    end_check(f);
}

static void lot_found(struct job *j)
{
    struct fade *f = LIST_ENTRY(j, struct fade, job);
    struct store *s = f->store;
    enum err e = j->err;

    if (e == ERR_OK && f->is_log_due) {
        job_db_write(j, run_shorten_log, log_shortened);
        return;
    }
    job_end(j);
    if (e != ERR_OK) {
        log_warn(LOG_STORE, "cannot clean up the contents of documents: %s",
                 err_text(e));
        abort_fade(f);
        return;
    }
    if (f->len > 0)
        f->last = f->lot[f->len - 1].id;
    f->waiting = f->len + 1; /* an answer can come from within the call */
    job_group_begin(s);
    for (size_t i = 0; i < f->len; i++) {
        f->checks[i] = (struct doubt_check){f, &f->lot[i]};
        remove_doubtful(s, &f->lot[i], doubt_settled, &f->checks[i]);
    }
    job_group_end(s);
    end_check(f);
}

static enum err find_lot(struct job *j, struct db *db)
{
    struct fade *f = LIST_ENTRY(j, struct fade, job);
    enum err e = ref_log_is_due(db, &f->is_log_due);

    return e == ERR_OK ? refs_list(db, f->last, LOT, f->lot, &f->len) : e;
}

static void next_lot(struct fade *f)
{
    if (atomic_load(&f->store->is_closing)) {
        end_fade(f);
        return;
    }
    job_init(&f->job, f->store);
    job_db_read(&f->job, find_lot, lot_found);
}

void fade_start(struct store *s)
{
    struct fade *f = s->fade;

    f->is_asked = f->is_running;
    if (f->is_running || atomic_load(&s->is_closing))
        return;
    if (f->is_retry_due) {
        f->last = f->last_left = 0;
        f->has_left = f->is_retry_due = false;
        move_pending(f, CHECK_AT_RETRY, CHECK_THIS_RUN);
    }
    move_pending(f, CHECK_NEXT_RUN, CHECK_THIS_RUN);
    timer_stop(f->gather);
    f->is_running = true;
    next_lot(f);
}

void fade_schedule(struct store *s, struct slice gone)
{
    struct fade *f = s->fade;
    enum err e = ERR_OK;
    int64_t start;

    if (gone.len == 0 || atomic_load(&s->is_closing))
        return;
    for (size_t at = 0; e == ERR_OK && at < gone.len; at += sizeof start) {
        memcpy(&start, gone.ptr + at, sizeof start);
        e = set_pending(f, start, CHECK_NEXT_RUN);
    }
    if (e != ERR_OK)
        fade_start(s);
    else if (!timer_is_active(f->gather))
        timer_start(f->gather, GATHER_MS);
}

bool store_is_removal_pending(const struct store *s, const struct hash *h)
{
    int64_t start = refs_start(h);

    return map_get(&s->fade->pending, &start) != NULL;
}

void store_on_decided(struct store *s, store_decided_fn *fn, void *arg)
{
    s->fade->on_decided = fn;
    s->fade->on_decided_arg = arg;
}

bool fade_is_running(const struct store *s)
{
    return s->fade->is_running;
}

/* The notes that the previous process has left. */
static enum err load_pending(struct fade *f, struct db *db)
{
    int64_t after = 0;
    enum err e;

    do {
        e = refs_list(db, after, LOT, f->lot, &f->len);
        for (size_t i = 0; e == ERR_OK && i < f->len; i++) {
            after = f->lot[i].id;
            e = set_pending(f, refs_start(&f->lot[i].hash), CHECK_NEXT_RUN);
        }
    } while (e == ERR_OK && f->len == LOT);
    /* A damaged table must not keep the store closed. The first run reports it. */
    return e == ERR_NOMEM ? e : ERR_OK;
}

enum err fade_new(struct store *s)
{
    struct fade *f = calloc(1, sizeof *f);
    enum err e;

    if (f == NULL)
        return ERR_NOMEM;
    f->store = s;
    s->fade = f;
    map_init(&f->pending, sizeof(int64_t), SIZE_MAX);
    e = timer_new(s->loop, on_fade_timer, s, &f->timer);
    if (e == ERR_OK)
        e = timer_new(s->loop, on_gathered, s, &f->gather);
    if (e == ERR_OK)
        e = load_pending(f, &s->db);
    if (e != ERR_OK)
        fade_free(s);
    return e;
}

void fade_stop(struct store *s)
{
    timer_stop(s->fade->timer);
    timer_stop(s->fade->gather);
}

void fade_free(struct store *s)
{
    if (s->fade == NULL)
        return;
    timer_free(s->fade->timer);
    timer_free(s->fade->gather);
    map_clear(&s->fade->pending);
    free(s->fade);
    s->fade = NULL;
}

/* ---- store_keep, store_fetched ----------------------------------------------------*/

static enum err keep_blob(struct db *db, void *arg)
{
    return refs_keep(db, arg);
}

void store_keep(struct store *s, const struct hash *h)
{
    struct hash copy = *h;

    table_keep(s, h);
    store_step_copy(s, STORE_WRITE, keep_blob, NULL, &copy, sizeof copy);
}

/* store_fetched(): mostly an entry named the blob when it came, and a read is
 * enough. */
struct own_op {
    struct job job;
    struct hash hash;
    bool is_due;
};

static struct own_op *to_own(struct job *j)
{
    return LIST_ENTRY(j, struct own_op, job);
}

static void end_own(struct job *j)
{
    op_free(to_own(j));
}

static void blob_owned(struct job *j)
{
    struct store *s = j->store;
    bool is_ok = j->err == ERR_OK;

    end_own(j);
    if (is_ok)
        fade_start(s);
}

/* A blob that nobody has asked for belongs to documents. */
static enum err own_blob(struct job *j, struct db *db)
{
    const struct hash *h = &to_own(j)->hash;
    struct row row;
    enum err e = row_get(db, h, &row);

    if (e == ERR_OK && row.owner == ROW_FETCHED)
        e = set_owner(db, h, &row, ROW_DOCS);
    return e == ERR_OK ? refs_doubt(db, h) : e;
}

static void owner_read(struct job *j)
{
    if (j->err == ERR_OK && to_own(j)->is_due)
        job_db_write(j, own_blob, blob_owned);
    else
        end_own(j);
}

static enum err read_owner(struct job *j, struct db *db)
{
    struct own_op *op = to_own(j);
    struct row row;
    enum err e = row_get(db, &op->hash, &row);

    op->is_due = e == ERR_OK && row.owner == ROW_FETCHED;
    return e;
}

void store_fetched(struct store *s, const struct hash *h)
{
    struct own_op *op = op_new(s, sizeof *op);

    if (op == NULL)
        return;
    op->hash = *h;
    if (op->job.err != ERR_OK)
        job_later(&op->job, end_own);
    else
        job_db_read(&op->job, read_owner, owner_read);
}
