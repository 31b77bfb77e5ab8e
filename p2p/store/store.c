#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/device.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/workers.h"
#include "crypto/tree.h"
#include "store/blob_int.h"
#include "store/cache.h"
#include "store/crash.h"
#include "store/doc_refs.h"
#include "store/pack/reclaim.h"
#include "store/pack/recover.h"
#include "store/scrub.h"
#include "store/sparse/zero_cache.h"
#include "store/store_int.h"
#include "store/sweep.h"
#include "store/trim.h"
#include "store/views/views.h"

/* Opening and closing a store, its table of open handles, its statistics and its
 * health.
 *
 *     open:  directory and lock -> database -> recovery -> threads
 *            -> sweep and scans, in the background
 *     close: no new requests -> all jobs end -> held groups are saved and flushed
 *            -> the database is marked as clean -> threads end
 *
 * While the store is open, "clean" is 0 in the database. If the next start finds 0,
 * the process was killed or the power went. Then only flushed blobs are trusted:
 *
 *     interrupted                      found                     then
 *     taking bytes in                  file in blobs/tmp/        removed
 *     add, renamed and not committed   files without a row       adopted (sweep.h)
 *     batch, not committed             pack with its marker      removed (pack/recover.h)
 *     filling a partial blob           partial, old set          scanned
 *     flush of a complete blob         row "not flushed"         partial, scanned
 *     deletion                         note, perhaps files       removed (sweep.h)
 *     removal of unused contents       notes in doc_gone         checked again
 */

/* Threads that wait for the disk. */
#define BACKGROUND 2
#define SCANNERS 2

#define PROBE_MS 1000

/* ---- health: errors of the disk --------------------------------------------------
 *
 *     read-only, locked -> reported until the next write succeeds. Clients do not
 *                          write to a node that is not ready, so the store tries a
 *                          write of its own once a second
 *     no space          -> reported until that probe finds free space. Other writes
 *                          prove nothing: SQLite reuses its log on a full disk
 *     no space at a flush (quota, NFS, btrfs)
 *                       -> the same; the unflushed content is not trusted
 *     another error of a flush
 *                       -> nothing is written until a restart, and the flush is not
 *                          retried: the kernel has dropped the pages, so a second
 *                          flush would succeed without having written them
 *     any other error   -> only this request fails */

enum err store_may_write(struct store *s)
{
    return atomic_load(&s->health) == ERR_IO ? ERR_IO : ERR_OK;
}

static void log_health(enum err e)
{
    if (e == ERR_IO)
        log_error(LOG_STORE, "a flush to disk failed, so writing stops "
                             "until restart; check the disk");
    else if (e != ERR_OK)
        log_error(LOG_STORE, "cannot write: %s", err_text(e));
    else
        log_info(LOG_STORE, "writing works again");
}

static void start_probing(struct store *s)
{
    if (!atomic_exchange(&s->is_probing, true))
        store_post(s, &s->trouble);
}

/* Does nothing if another thread has changed the health since it was `old`. */
static void change_health(struct store *s, int old, enum err e)
{
    if (old == ERR_IO || old == (int)e ||
        !atomic_compare_exchange_strong(&s->health, &old, (int)e))
        return;
    log_health(e);
    if (e != ERR_OK && e != ERR_IO)
        start_probing(s);
}

void store_note_write(struct store *s, enum err e, bool is_flush)
{
    int old = atomic_load(&s->health);

    /* SQLite uses its reserve. */
    if (e == ERR_OK && (old == ERR_NO_SPACE || atomic_load(&s->room.is_spent)))
        e = ERR_NO_SPACE;
    if (is_flush && e != ERR_OK && e != ERR_NO_SPACE)
        change_health(s, old, ERR_IO);
    else if (e == ERR_OK || e == ERR_NO_SPACE || e == ERR_READ_ONLY ||
             e == ERR_LOCKED)
        change_health(s, old, e);
}

static void write_probed(struct job *j)
{
    struct store *s = j->store;
    enum err e = j->err;

    job_end(j);
    if (atomic_load(&s->is_closing))
        return;
    if (e != ERR_OK) {
        timer_start(s->probe_timer, PROBE_MS);
        return;
    }
    atomic_store(&s->is_probing, false);
    change_health(s, atomic_load(&s->health), ERR_OK);
}

static enum err probe_write(struct job *j)
{
    struct store *s = j->store;

    if (!room_restore(&s->room) ||
        (atomic_load(&s->health) == ERR_NO_SPACE && room_is_low(&s->room)))
        return ERR_NO_SPACE;
    return files_probe(&s->files);
}

static void on_probe_timer(struct timer *t, void *arg)
{
    struct store *s = arg;

    (void)t;
    job_init(&s->probe, s);
    job_background(&s->probe, probe_write, write_probed);
}

static void on_trouble(struct letter *l)
{
    struct store *s = LIST_ENTRY(l, struct store, trouble);

    if (!atomic_load(&s->is_closing))
        timer_start(s->probe_timer, PROBE_MS);
}

/* ---- flushes --------------------------------------------------------------*/

#define DRAIN_BYTES (UINT64_C(128) << 20)

static enum err note_flush(struct store *s, int rc)
{
    enum err e = rc == 0 ? ERR_OK : err_from_errno(errno);

    if (e == ERR_OK)
        return e;
    e = e == ERR_NO_SPACE ? e : ERR_IO;
    store_note_write(s, e, true);
    return e;
}

enum err store_flush(struct store *s, int fd)
{
    enum err e = store_may_write(s);

    return e == ERR_OK ? note_flush(s, fdatasync(fd)) : e;
}

enum err store_flush_dir_fd(struct store *s, int fd)
{
    enum err e = store_may_write(s);

    return e == ERR_OK ? note_flush(s, fsync(fd)) : e;
}

/* Write-back only moves data into the device's cache, which holds gigabytes for a virtual disk. Any
 * flush empties that cache. Flushing a directory leaves each file's write errors to its own flush. */
static enum err drain_device(struct job *j)
{
    return store_flush_dir_fd(j->store, j->store->files.tmp);
}

static void device_drained(struct job *j)
{
    struct store *s = j->store;

    job_end(j);
    atomic_store(&s->is_draining, false);
}

void store_drain_device(struct store *s, uint64_t bytes)
{
    if (atomic_fetch_add(&s->undrained, bytes) + bytes < DRAIN_BYTES ||
        atomic_load(&s->is_closing) || atomic_exchange(&s->is_draining, true))
        return;
    atomic_store(&s->undrained, 0);
    job_init(&s->drain, s);
    job_background(&s->drain, drain_device, device_drained);
}

enum err store_flush_dir(struct store *s, const struct hash *h)
{
    enum err e = store_may_write(s);
    int fd;

    if (e == ERR_OK)
        e = files_open_dir(&s->files, h, &fd);
    if (e != ERR_OK)
        return e;
    e = note_flush(s, fsync(fd));
    close(fd);
    return e;
}

/* ---- statistics and listeners -------------------------------------------------*/

void store_get_stats(struct store *s, struct store_stats *out)
{
    struct statvfs fs;

    *out = (struct store_stats){0};
    pthread_mutex_lock(&s->stats_lock);
    out->blobs_complete = s->tally.complete;
    out->blobs_partial = s->tally.partial;
    out->bytes_complete = s->tally.bytes_complete;
    out->bytes_partial = s->tally.bytes_partial + (uint64_t)s->held_ahead;
    if ((int64_t)out->bytes_partial < 0)
        out->bytes_partial = 0;
    out->bytes_allocated = cache_allocated(s);
    out->contents = s->tally.contents;
    out->cached = s->tally.cached;
    out->bytes_contents = s->tally.bytes_contents;
    out->bytes_cached = s->tally.bytes_cached;
    out->bytes_cached_allocated = s->tally.bytes_cached - s->tally.holes_cached;
    out->tags = s->tally.tags;
    out->damaged_blobs = s->tally.damaged;
    out->damage_ms = s->tally.damage_ms;
    out->commits = s->commits;
    out->freed_blobs = s->freed_blobs;
    out->freed_bytes = s->freed_bytes;
    out->scrub = s->scrubbed;
    out->scans_waiting = s->scans_waiting;
    out->flushes_waiting = s->flushes_waiting;
    pthread_mutex_unlock(&s->stats_lock);
    out->adds_open = atomic_load(&s->adds_open);
    out->damaged_groups = atomic_load(&s->damaged_groups);
    out->health = (enum err)atomic_load(&s->health);
    out->quota = s->quota;
    out->min_free = s->room.min_free;
    out->is_db_damaged = atomic_load(&s->is_db_damaged);
    if (fstatvfs(s->files.blobs, &fs) == 0) {
        out->disk_free = (uint64_t)fs.f_bavail * fs.f_frsize;
        out->disk_total = (uint64_t)fs.f_blocks * fs.f_frsize;
    }
}

void store_listen(struct store *s, store_listener_fn *fn, void *arg)
{
    s->listener = fn;
    s->listener_arg = arg;
}

void store_watch(struct store *s, struct store_watcher *w)
{
    list_push_back(&s->watchers, &w->node);
}

void store_unwatch(struct store_watcher *w)
{
    list_remove(&w->node);
}

void store_tell(struct store *s, enum store_change change, const struct hash *h,
                uint64_t size, const char *tag)
{
    if (change == STORE_COMPLETED)
        zero_cache_save(s);
    if (s->listener != NULL)
        s->listener(change, h, size, tag, s->listener_arg);
    LIST_FOREACH (it, tmp, &s->watchers) {
        struct store_watcher *w = LIST_ENTRY(it, struct store_watcher, node);

        w->fn(change, h, size, tag, w->arg);
    }
}

void store_on_deleted(struct store *s, store_deleted_fn *fn, void *arg)
{
    s->on_deleted = fn;
    s->on_deleted_arg = arg;
}

void store_on_lost(struct store *s, store_lost_fn *fn, void *arg)
{
    s->lost = fn;
    s->lost_arg = arg;
}

void store_tell_lost(struct store *s, const struct hash *h)
{
    if (s->lost != NULL)
        s->lost(h, s->lost_arg);
}

/* ---- open handles -----------------------------------------------------------*/

struct blob *table_peek(struct store *s, const struct hash *h)
{
    return map_get(&s->blobs, h);
}

/* Idle handles of packed blobs may take as much memory as those of small blobs. */
static size_t idle_weight(const struct blob *b)
{
    return b->packed != NULL ? (size_t)tree_groups(b->size) : 1;
}

static void leave_idle(struct blob *b)
{
    if (!list_is_linked(&b->idle))
        return;
    list_remove(&b->idle);
    b->store->idle_len -= idle_weight(b);
    atomic_fetch_and(&b->refs, ~BLOB_IDLE);
}

struct blob *table_hold(struct blob *b)
{
    atomic_fetch_add(&b->refs, BLOB_REF);
    leave_idle(b);
    return b;
}

struct blob *table_take(struct store *s, const struct hash *h)
{
    struct blob *b = map_get(&s->blobs, h);

    return b != NULL && !b->is_leaving ? table_hold(b) : NULL;
}

/* An idle handle stays in the list of idle ones meanwhile, so that the loop has nothing
 * to do. The lock keeps the loop from freeing the handle before it has the reference. */
struct blob *store_peek_complete(struct store *s, const struct hash *h)
{
    struct blob *b;

    if (hash_equal(h, &HASH_EMPTY))
        return blob_ref(s->empty);
    pthread_mutex_lock(&s->table_lock);
    b = map_get(&s->blobs, h);
    if (b != NULL && blob_is_complete(b) && !b->is_leaving && !b->is_cached)
        atomic_fetch_add(&b->refs, BLOB_REF);
    else
        b = NULL;
    pthread_mutex_unlock(&s->table_lock);
    return b;
}

static void count_held(struct blob *b, bool is_counted)
{
    struct store *s = b->store;
    int64_t ahead;

    pthread_mutex_lock(&b->lock);
    ahead = (int64_t)(b->held_bytes - b->row_held);
    b->is_counted = is_counted;
    pthread_mutex_lock(&s->stats_lock);
    s->held_ahead += is_counted ? ahead : -ahead;
    ahead = (int64_t)(b->hole_bytes - b->row_holes);
    s->holes_ahead += is_counted ? ahead : -ahead;
    pthread_mutex_unlock(&s->stats_lock);
    pthread_mutex_unlock(&b->lock);
}

enum err table_add(struct store *s, struct blob *b)
{
    enum err e;

    pthread_mutex_lock(&s->table_lock);
    e = map_set(&s->blobs, &b->hash, b);
    pthread_mutex_unlock(&s->table_lock);
    if (e != ERR_OK)
        return e;
    b->in_table = true;
    count_held(b, true);
    return ERR_OK;
}

static void free_in_pool(struct work *w)
{
    blob_free(LIST_ENTRY(w, struct blob, keep.work));
}

/* Unmapping a large file is too slow for the loop. */
static void free_handle(struct blob *b)
{
    if (b->data == NULL && b->tree == NULL) {
        blob_free(b);
        return;
    }
    b->keep.work.run = free_in_pool;
    b->keep.work.done = NULL;
    workers_submit(b->store->background, &b->keep.work);
}

void table_detach(struct blob *b)
{
    struct store *s = b->store;

    assert(b->in_table);
    pthread_mutex_lock(&s->table_lock);
    map_remove(&s->blobs, &b->hash);
    pthread_mutex_unlock(&s->table_lock);
    count_held(b, false);
    b->in_table = false;
    timer_free(b->residency.timer);
    b->residency.timer = NULL;
    list_remove(&b->stale);
    leave_idle(b);
    if (atomic_load(&b->refs) == 0)
        free_handle(b);
}

void table_keep(struct store *s, const struct hash *h)
{
    struct blob *b = table_peek(s, h);

    if (b == NULL)
        return;
    b->is_owned = false;
    b->is_cached = false;
}

void table_release(struct store *s, const struct hash *h)
{
    struct blob *b = table_peek(s, h);

    if (b != NULL)
        b->is_cached = true;
}

bool table_is_used(const struct blob *b)
{
    unsigned inner = b->is_kept;

    pthread_mutex_lock((pthread_mutex_t *)&b->lock);
    inner += b->news != 0;
    pthread_mutex_unlock((pthread_mutex_t *)&b->lock);
    return atomic_load(&b->refs) / BLOB_REF > inner;
}

/* Is the row in the database up to date? */
static bool is_saved(struct blob *b)
{
    bool is_same;

    pthread_mutex_lock(&b->lock);
    is_same = b->row_saved == b->row_version &&
              (b->is_complete || b->held_saved == b->held_version);
    pthread_mutex_unlock(&b->lock);
    return is_same;
}

/* Close idle handles until `max` are left. A handle that must be saved first becomes
 * idle again afterwards. */
static void table_trim(struct store *s, size_t max)
{
    LIST_FOREACH (node, tmp, &s->idle) {
        struct blob *b = LIST_ENTRY(node, struct blob, idle);

        if (s->idle_len <= max)
            return;
        if (atomic_load(&b->refs) >= BLOB_REF)
            continue; /* store_peek_complete() */
        if (is_saved(b) && !list_is_linked(&b->stale)) {
            table_detach(b);
        } else if (!list_is_linked(&b->stale)) {
            b->want_save = true;
            blob_keep(b);
        }
    }
}

void blob_on_returned(struct letter *l)
{
    struct blob *b = LIST_ENTRY(l, struct blob, returned);
    struct store *s = b->store;

    if (atomic_fetch_and(&b->refs, ~BLOB_RETURNED) != BLOB_RETURNED)
        return;
    atomic_store(&b->is_unreserved, false);
    blob_release_writes(b);
    if (!b->in_table) {
        free_handle(b);
        return;
    }
    list_push_back(&s->idle, &b->idle);
    s->idle_len += idle_weight(b);
    atomic_fetch_or(&b->refs, BLOB_IDLE);
    if (atomic_load(&s->is_closing))
        return;
    if (b->is_cached)
        cache_note_closed(s, b);
    blob_keep_idle(b);
    table_trim(s, s->max_idle);
}

/* ---- opening --------------------------------------------------------------*/

static void open_letter(struct mail *m, void *arg)
{
    struct letter *l = LIST_ENTRY(m, struct letter, mail);

    (void)arg;
    l->open(l);
}

void store_post(struct store *s, struct letter *l)
{
    mailbox_post(s->box, &l->mail);
}

static void retry_stale(struct timer *t, void *arg)
{
    struct store *s = arg;
    struct list due, *node;

    (void)t;
    list_init(&due);
    list_splice_back(&due, &s->stale);
    while ((node = list_pop_front(&due)) != NULL)
        blob_keep(LIST_ENTRY(node, struct blob, stale));
}

/* A handle has at most three descriptors. Idle ones may use less than half of the
 * limit of the process. */
static size_t idle_limit(size_t wanted)
{
    struct rlimit lim;

    if (getrlimit(RLIMIT_NOFILE, &lim) != 0)
        return wanted;
    return wanted < lim.rlim_cur / 8 ? wanted : (size_t)(lim.rlim_cur / 8);
}

static struct store *new_store(const struct store_config *cfg)
{
    struct store *s = calloc(1, sizeof *s);

    if (s == NULL)
        return NULL;
    s->trouble.open = on_trouble;
    s->loop = cfg->loop;
    s->workers = cfg->workers;
    s->max_blob_bytes = cfg->max_blob_bytes;
    s->quota = cfg->quota;
    s->policy = cfg->policy;
    s->max_idle = idle_limit(cfg->max_open);
    s->files = (struct files){-1, -1, -1, -1};
    map_init(&s->blobs, HASH_SIZE, SIZE_MAX);
    map_init(&s->gates, HASH_SIZE, SIZE_MAX);
    list_init(&s->add_queue.waiting);
    list_init(&s->idle);
    list_init(&s->stale);
    list_init(&s->watchers);
    pthread_mutex_init(&s->table_lock, NULL);
    pthread_mutex_init(&s->stats_lock, NULL);
    return s;
}

static enum err count_unsure(struct store *s)
{
    sqlite3_stmt *st = db_stmt(&s->db, DB_ROW_UNSURE_COUNT);
    enum err e = db_find(&s->db, st);

    if (e == ERR_OK)
        s->scans_waiting = (uint64_t)sqlite3_column_int64(st, 0);
    sqlite3_reset(st);
    return e;
}

static enum err recover(struct store *s, struct errmsg *em)
{
    struct db *db = &s->db;
    int64_t clean = 0;
    enum err e = db_begin(db);

    if (e == ERR_OK)
        e = db_meta_get(db, "clean", &clean);
    if (e == ERR_OK && clean == 0)
        e = db_done(db, db_stmt(db, DB_HELD_CLEAR));
    /* After a clean shutdown, an unflushed row is one whose flush found no space. */
    if (e == ERR_OK)
        e = db_done(db, db_stmt(db, DB_ROW_DOUBT));
    if (e == ERR_OK)
        e = db_meta_set(db, "clean", 0);
    if (e == ERR_OK)
        e = rows_count(db);
    if (e == ERR_OK)
        e = count_unsure(s);
    if (e == ERR_OK)
        e = db_commit(db);
    if (e != ERR_OK) {
        err_set(em, "recover: %s", err_text(e));
        return e == ERR_NOT_FOUND ? ERR_CORRUPT : e;
    }
    s->tally = db->sure;
    s->was_killed = clean == 0;
    if (clean == 0)
        log_info(LOG_STORE,
                 "the last shutdown was not clean; blobs to scan: %llu",
                 (unsigned long long)s->scans_waiting);
    return ERR_OK;
}

/* Neither sign suffices. The database is also unclean in a backup and after a stop on a full disk,
 * and the lock of a directory from before 0.8.0 has a pid even after a clean stop. */
bool store_follows_crash(const struct store *s)
{
    return s->was_killed && s->files.had_owner;
}

static enum err make_empty(struct store *s)
{
    struct blob *b;
    enum err e = blob_new(s, &HASH_EMPTY, &b);

    if (e != ERR_OK)
        return e;
    s->empty = b;
    b->is_proven = true;
    b->is_flushed = true;
    atomic_store(&b->is_complete, true);
    e = ranges_add(&b->held, 0, 1);
    return e == ERR_OK ? ranges_add(&b->checked, 0, 1) : e;
}

enum err store_start_thread(pthread_t *out, const char *name,
                            void *(*run)(void *arg), void *arg)
{
    sigset_t all, old;
    int rc;

    /* The loop's thread handles signals, except those that a thread causes
     * itself. */
    sigfillset(&all);
    sigdelset(&all, SIGBUS);
    sigdelset(&all, SIGSEGV);
    pthread_sigmask(SIG_SETMASK, &all, &old);
    rc = pthread_create(out, NULL, run, arg);
    if (rc == 0)
        pthread_setname_np(*out, name);
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    return err_from_errno(rc);
}

static enum err start_thread(struct store *s)
{
    enum err e = store_start_thread(&s->thread, "firn-store", job_thread, s);

    s->has_thread = e == ERR_OK;
    if (e == ERR_OK)
        reader_start(s);
    return e;
}

static enum err start_all(struct store *s, const struct store_config *cfg)
{
    enum err e = op_spares_init(&s->spares);

    if (e == ERR_OK)
        e = make_empty(s);
    if (e == ERR_OK)
        e = mailbox_new_loop(s->loop, open_letter, s, &s->box);
    if (e == ERR_OK)
        e = mailbox_new_thread(&s->db_box);
    if (e == ERR_OK)
        e = timer_new(s->loop, retry_stale, s, &s->retry);
    if (e == ERR_OK)
        e = timer_new(s->loop, on_probe_timer, s, &s->probe_timer);
    if (e == ERR_OK)
        e = workers_new(s->loop, FLUSHERS, &s->flushers);
    if (e == ERR_OK)
        e = workers_new(s->loop, BACKGROUND, &s->background);
    if (e == ERR_OK)
        e = workers_new(s->loop, SCANNERS, &s->scanners);
    if (e == ERR_OK)
        e = views_new(s);
    if (e == ERR_OK)
        e = fade_new(s);
    if (e == ERR_OK)
        e = cache_new(s);
    if (e == ERR_OK)
        e = trim_new(s);
    if (e == ERR_OK)
        e = deleted_new(s);
    if (e == ERR_OK)
        e = reclaim_new(s);
    if (e == ERR_OK)
        e = scrub_new(s, cfg->scrub_interval_ms);
    if (e == ERR_OK)
        e = start_thread(s);
    return e;
}

static void free_store(struct store *s)
{
    workers_free(s->flushers);
    workers_free(s->background);
    workers_free(s->scanners);
    views_free(s);
    timer_free(s->retry);
    timer_free(s->probe_timer);
    fade_free(s);
    trim_free(s);
    cache_free(s);
    deleted_free(s);
    reclaim_free(s);
    scrub_free(s);
    blob_free(s->empty);
    mailbox_free(s->db_box);
    mailbox_free(s->box);
    op_spares_clear(&s->spares);
    db_close(&s->db);
    room_close(&s->room);
    files_close(&s->files);
    map_clear(&s->blobs);
    map_clear(&s->gates);
    pthread_mutex_destroy(&s->table_lock);
    pthread_mutex_destroy(&s->stats_lock);
    free(s);
}

static enum err open_db(struct store *s, const char *dir, struct errmsg *em)
{
    enum err e = db_open(&s->db, dir, &s->room, em);

    return e == ERR_OK ? recover(s, em) : e;
}

static enum err open_db_with_room(struct store *s, const char *dir,
                                  struct errmsg *em)
{
    enum err e = open_db(s, dir, em);

    if (e != ERR_NO_SPACE)
        return e;
    db_close(&s->db);
    rescue_room(dir, &s->files, &s->room);
    e = open_db(s, dir, em);
    if (e == ERR_NO_SPACE)
        err_set(em, "no space left on the device, not even for the database; "
                    "free 1 MiB, then start the node again");
    return e;
}

enum err store_open(const struct store_config *cfg, struct store **out,
                    struct errmsg *em)
{
    struct store *s = new_store(cfg);
    enum err e = ERR_NOMEM;

    if (s == NULL)
        return e;
    if (!cfg->leaves_signals)
        mapping_catch_faults();
    e = files_open(cfg->dir, &s->files, em);
    if (e == ERR_OK) {
        /* SQLite would append to frames that only the page cache has, and the next reboot would
         * then lose all later commits. */
        device_evict(s->files.root, "firn.db-wal");
        room_open(&s->room, &s->files, cfg->min_free);
        e = open_db_with_room(s, cfg->dir, em);
    }
    if (e == ERR_OK) {
        zero_cache_load(s);
        s->db_file = sqlite3_db_filename(s->db.sql, "main");
        e = start_all(s, cfg);
    }
    if (e == ERR_OK)
        e = recovery_start(s);
    if (e == ERR_OK)
        e = sweep_start(s);
    if (e == ERR_OK) {
        store_note_write(s, ERR_OK, false);
        fade_start(s);
        scrub_start(s);
        *out = s;
        return ERR_OK;
    }
    err_wrap(em, "open store %s", cfg->dir);
    store_close(s);
    return e;
}

/* ---- closing --------------------------------------------------------------*/

/* Wait until all jobs have ended, and those that their callbacks began. Jobs come
 * back by the store's own mailbox, so the loop need not run. */
static void wait_for_jobs(struct store *s)
{
    const struct timespec pause = {.tv_nsec = 200000};
    int quiet = 0;

    while (quiet < 2) {
        mailbox_drain(s->box);
        quiet = atomic_load(&s->jobs) == 0 ? quiet + 1 : 0;
        if (quiet == 0)
            nanosleep(&pause, NULL);
    }
}

static void save_all(struct store *s)
{
    struct blob *b;
    size_t it = 0;

    while (list_pop_front(&s->stale) != NULL)
        continue;
    while ((b = map_next(&s->blobs, &it, NULL)) != NULL) {
        b->want_save = true;
        blob_keep(b);
    }
    wait_for_jobs(s);
}

/* Are all rows up to date and flushed? */
static bool all_saved(struct store *s)
{
    bool ok = store_may_write(s) == ERR_OK;
    struct blob *b;
    size_t it = 0;

    while ((b = map_next(&s->blobs, &it, NULL)) != NULL)
        ok = ok && is_saved(b);
    return ok;
}

static void close_all(struct store *s)
{
    struct blob *b;
    size_t it = 0;

    while ((b = map_next(&s->blobs, &it, NULL)) != NULL) {
        assert((atomic_load(&b->refs) & ~BLOB_IDLE) == 0);
        table_detach(b);
    }
}

static void end_thread(struct store *s)
{
    struct job stop = {0};

    reader_stop(s);
    if (!s->has_thread)
        return;
    mailbox_post(s->db_box, &stop.letter.mail);
    pthread_join(s->thread, NULL);
    s->has_thread = false;
}

static void mark_clean(struct store *s)
{
    enum err e = db_begin(&s->db);

    if (e == ERR_OK)
        e = db_meta_set(&s->db, "clean", 1);
    if (e == ERR_OK)
        e = db_commit(&s->db);
    if (e != ERR_OK)
        log_warn(LOG_STORE, "cannot record a clean shutdown: %s", err_text(e));
}

void store_close(struct store *s)
{
    bool is_clean;

    if (s == NULL)
        return;
    if (!s->has_thread) {
        /* A failed start neither counts as a crash nor hides an earlier one. */
        if (!s->files.had_owner)
            files_clear_owner(&s->files);
        free_store(s);
        return;
    }
    atomic_store(&s->is_closing, true);
    assert(atomic_load(&s->adds_open) == 0);
    timer_stop(s->retry);
    timer_stop(s->probe_timer);
    fade_stop(s);
    trim_stop(s);
    cache_stop(s);
    scrub_stop(s);
    reclaim_stop(s);
    wait_for_jobs(s);
    deleted_finish(s);
    zero_cache_save(s);
    save_all(s);
    is_clean = all_saved(s);
    close_all(s);
    end_thread(s);
    cache_save(s);
    scrub_save(s);
    if (is_clean)
        mark_clean(s);
    files_clear_owner(&s->files);
    sweep_free(s);
    free_store(s);
}
