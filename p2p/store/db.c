#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "store/cache.h"
#include "store/db.h"
#include "store/doc_int.h"
#include "store/pack/reclaim.h"
#include "store/room.h"
#include "store/store_int.h"

/* The connection to firn.db, the store thread and its jobs.
 *
 *     take the whole mailbox
 *     -> run the steps that only read, and answer them
 *     -> run the steps that write, in one transaction -> commit -> answer them
 *
 * A read waits for at most one turn of writes and its commit, and never sees
 * what is not committed. Reads may overtake writes: a caller that needs an order
 * waits for the answer, or at the gate. A write that fails is undone alone, by a
 * savepoint.
 *
 * While another program writes into the database, reads continue and writes wait,
 * for DB_PATIENCE_MS; then all writes that have arrived fail. */
#define LOCK_PAUSE_MS 10 /* between two attempts to get the lock */

#define CACHE_IDLE_MS 20000 /* see job_wait() */

/* A turn of writes ends after so many changes, or after TURN_MAX_MS. If a read waits it
 * ends after TURN_MS, or more where a commit is slow, so that this takes no more than a
 * fifth of the time. */
#define BATCH_MAX 4096
#define TURN_MS 30
#define TURN_MAX_MS 100
#define TURN_COMMITS 4

/* ---- the connection --------------------------------------------------------*/

static const char *const statements[] = {
#define DB_TEXT(name, sql) [DB_##name] = sql,
    DB_STATEMENTS(DB_TEXT)
#undef DB_TEXT
};

/* The call fails, and changes nothing, once SQLite is in use. */
void store_tune_process(void)
{
    (void)sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
}

static bool is_sync_failure(int rc)
{
    return rc == SQLITE_IOERR_FSYNC || rc == SQLITE_IOERR_DIR_FSYNC;
}

static enum err io_error(struct db *db, int rc)
{
    enum err e = db->vfs.err;

    if (rc == SQLITE_IOERR_NOMEM)
        return ERR_NOMEM;
    if (e == ERR_NO_SPACE)
        return e;
    if (is_sync_failure(rc))
        db->sync_failed = true;
    return e == ERR_READ_ONLY && !is_sync_failure(rc) ? e : ERR_IO;
}

enum err db_err(struct db *db, int rc)
{
    switch (rc & 0xff) {
    case SQLITE_OK:
    case SQLITE_DONE:
    case SQLITE_ROW:
        return ERR_OK;
    case SQLITE_NOMEM:
        return ERR_NOMEM;
    case SQLITE_FULL:
        return ERR_NO_SPACE;
    case SQLITE_IOERR:
        return io_error(db, rc);
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
        return ERR_CORRUPT;
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
        return ERR_LOCKED;
    case SQLITE_READONLY:
        return db->vfs.err == ERR_READ_ONLY ? ERR_READ_ONLY : ERR_ACCESS;
    case SQLITE_PERM:
    case SQLITE_AUTH:
        return ERR_ACCESS;
    case SQLITE_CANTOPEN:
        return db->vfs.err == ERR_NO_SPACE ? ERR_NO_SPACE : ERR_IO;
    case SQLITE_TOOBIG:
        return ERR_TOO_LARGE;
    default:
        return ERR_INTERNAL;
    }
}

enum err db_exec(struct db *db, const char *sql, struct errmsg *em)
{
    int rc = sqlite3_exec(db->sql, sql, NULL, NULL, NULL);

    if (rc != SQLITE_OK)
        err_set(em, "%s", sqlite3_errmsg(db->sql));
    return rc == SQLITE_OK ? ERR_OK
                           : db_err(db, sqlite3_extended_errcode(db->sql));
}

enum err db_prepare(struct db *db, enum db_statement which)
{
    int rc =
        sqlite3_prepare_v3(db->sql, statements[which], -1,
                           SQLITE_PREPARE_PERSISTENT, &db->stmt[which], NULL);

    return rc == SQLITE_OK ? ERR_OK
                           : db_err(db, sqlite3_extended_errcode(db->sql));
}

static enum err prepare_all(struct db *db, struct errmsg *em)
{
    enum err e = ERR_OK;

    for (int i = 0; i < DB_STATEMENT_COUNT && e == ERR_OK; i++)
        e = db_prepare(db, (enum db_statement)i);
    if (e != ERR_OK)
        err_set(em, "%s", sqlite3_errmsg(db->sql));
    return e;
}

/* SQLITE_OPEN_NOFOLLOW refuses a link anywhere in the path. The directory may be
 * reached by one, so its path is resolved first. */
enum err db_path(const char *dir, char *out, size_t len, struct errmsg *em)
{
    char *real = realpath(dir, NULL);
    int n;

    if (real == NULL) {
        err_set(em, "%s", strerror(errno));
        return err_from_errno(errno);
    }
    n = snprintf(out, len, "%s/firn.db", real);
    free(real);
    if (n < (int)len)
        return ERR_OK;
    err_set(em, "the name of the directory is too long");
    return ERR_INVALID;
}

/* SQLite gives the mode of this file to its other files. */
static enum err create_file(const char *path, struct errmsg *em)
{
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);

    if (fd >= 0)
        close(fd);
    if (fd >= 0 || errno != ELOOP)
        return ERR_OK; /* SQLite says what is wrong */
    err_set(em, "firn.db is a symbolic link, which is not followed; link the "
                "whole directory instead");
    return ERR_ACCESS;
}

/* The log and its index stay when the database is closed: on a disk without
 * free inodes they could not be made again. */
static void keep_log(struct db *db)
{
    int on = 1;

    (void)sqlite3_file_control(db->sql, "main", SQLITE_FCNTL_PERSIST_WAL, &on);
}

/* base_name(name, file_name): what a download of the file is called; NULL if no file can have that name. */
static void sql_base_name(sqlite3_context *c, int n, sqlite3_value **v)
{
    sqlite3_value *source = sqlite3_value_bytes(v[1]) > 0 ? v[1] : v[0];
    const char *name = sqlite3_value_blob(source);
    size_t len = (size_t)sqlite3_value_bytes(source), begin = len;

    while (begin > 0 && name[begin - 1] != '/')
        begin--;
    if (begin < len && store_name_is_valid(name + begin, len - begin))
        sqlite3_result_blob(c, name + begin, (int)(len - begin),
                            SQLITE_TRANSIENT);
}

static int define_functions(sqlite3 *sql)
{
    return sqlite3_create_function(sql, "base_name", 2,
                                   SQLITE_UTF8 | SQLITE_DETERMINISTIC, NULL,
                                   sql_base_name, NULL, NULL);
}

static enum err open_file(struct db *db, const char *dir, struct errmsg *em)
{
    char path[4096];
    enum err e = db_path(dir, path, sizeof path, em);
    int rc;

    if (e == ERR_OK)
        e = create_file(path, em);
    if (e != ERR_OK)
        return e;
    rc = sqlite3_open_v2(path, &db->sql,
                         SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE |
                             SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_NOFOLLOW,
                         db->vfs.name);
    if (rc == SQLITE_OK) {
        sqlite3_extended_result_codes(db->sql, 1);
        sqlite3_busy_timeout(db->sql, DB_PATIENCE_MS);
        keep_log(db);
        return ERR_OK;
    }
    err_set(em, "open firn.db: %s",
            db->sql != NULL ? sqlite3_errmsg(db->sql) : "out of memory");
    return db->sql != NULL ? db_err(db, rc) : ERR_NOMEM;
}

/* A copy of firn.db and then of its log is good as long as SQLite does not restart
 * the log in between; so the log may become large. On a small disk it must leave
 * room for content, and fit into the reserve. */
static enum err limit_log(struct db *db, const struct room *room,
                          struct errmsg *em)
{
    char pragma[128];

    snprintf(pragma, sizeof pragma,
             "PRAGMA wal_autocheckpoint = %d; PRAGMA journal_size_limit = %d",
             (int)(room->log_bytes / 4096), (int)(room->log_bytes / 2));
    return db_exec(db, pragma, em);
}

enum err db_open_reader(const char *file, sqlite3 **out)
{
    bool is_open =
        sqlite3_open_v2(file, out, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX,
                        NULL) == SQLITE_OK &&
        sqlite3_busy_timeout(*out, DB_PATIENCE_MS) == SQLITE_OK &&
        define_functions(*out) == SQLITE_OK &&
        sqlite3_exec(*out, "PRAGMA query_only = 1", NULL, NULL, NULL) ==
            SQLITE_OK;

    return is_open ? ERR_OK : ERR_IO;
}

enum err db_open(struct db *db, const char *dir, struct room *room,
                 struct errmsg *em)
{
    enum err e;

    *db = (struct db){0};
    e = db_vfs_init(&db->vfs, room);
    if (e == ERR_OK)
        e = open_file(db, dir, em);
    if (e == ERR_OK)
        e = db_err(db, define_functions(db->sql));
    if (e == ERR_OK)
        e = schema_prepare(db, em);
    if (e == ERR_OK)
        e = limit_log(db, room, em);
    if (e == ERR_OK)
        e = prepare_all(db, em);
    if (e == ERR_OK)
        e = doc_work_new(&db->docs);
    if (e != ERR_OK) {
        err_wrap(em, "open database");
        db_close(db);
    }
    return e;
}

void db_close(struct db *db)
{
    for (int i = 0; i < DB_STATEMENT_COUNT; i++)
        sqlite3_finalize(db->stmt[i]);
    sqlite3_close(db->sql);
    db_vfs_clear(&db->vfs);
    doc_work_free(db->docs);
    *db = (struct db){0};
}

sqlite3_stmt *db_stmt(struct db *db, enum db_statement which)
{
    sqlite3_stmt *st = db->stmt[which];

    /* A statement that failed half-way is still open; its error was
     * reported when it happened. */
    sqlite3_reset(st);
    sqlite3_clear_bindings(st);
    return st;
}

bool db_next(struct db *db, sqlite3_stmt *st, enum err *e)
{
    int rc = sqlite3_step(st);

    *e = db_err(db, rc);
    if (rc != SQLITE_ROW)
        sqlite3_reset(st);
    return rc == SQLITE_ROW;
}

enum err db_find(struct db *db, sqlite3_stmt *st)
{
    enum err e;

    if (db_next(db, st, &e))
        return ERR_OK;
    return e == ERR_OK ? ERR_NOT_FOUND : e;
}

enum err db_done(struct db *db, sqlite3_stmt *st)
{
    enum err e = db_err(db, sqlite3_step(st));

    sqlite3_reset(st);
    return e;
}

enum err db_begin(struct db *db)
{
    enum err e = db_done(db, db_stmt(db, DB_BEGIN));

    db->in_tx = e == ERR_OK;
    db->has_room = room_has_margin(db->vfs.room);
    return e;
}

/* Without waiting for a lock: ERR_LOCKED. */
static enum err try_begin(struct db *db)
{
    enum err e;

    sqlite3_busy_timeout(db->sql, 0);
    e = db_begin(db);
    sqlite3_busy_timeout(db->sql, DB_PATIENCE_MS);
    return e;
}

static void roll_back(struct db *db)
{
    /* Some errors make SQLite roll back by itself; then there is none. */
    if (!sqlite3_get_autocommit(db->sql) &&
        db_done(db, db_stmt(db, DB_ROLLBACK)) != ERR_OK)
        assert(sqlite3_get_autocommit(db->sql));
    db->in_tx = false;
    db->tally = db->sure;
    ref_log_forget(&db->docs->log);
}

enum err db_commit(struct db *db)
{
    enum err e;

    db_vfs_begin_commit(&db->vfs);
    e = db_done(db, db_stmt(db, DB_COMMIT));
    db_vfs_end_commit(&db->vfs, e == ERR_OK);
    if (e != ERR_OK) {
        roll_back(db);
        return e;
    }
    db->in_tx = false;
    db->sure = db->tally;
    return ERR_OK;
}

enum err db_save(struct db *db)
{
    db->saved = db->tally;
    db->quota_saved = db->quota_left;
    ref_log_save(&db->docs->log);
    return db_done(db, db_stmt(db, DB_SAVE));
}

void db_save_undo(struct db *db)
{
    db->tally = db->saved;
    db->quota_left = db->quota_saved;
    ref_log_undo(&db->docs->log);
    if (db_done(db, db_stmt(db, DB_SAVE_UNDO)) != ERR_OK ||
        db_done(db, db_stmt(db, DB_SAVE_KEEP)) != ERR_OK)
        roll_back(db);
}

/* ---- values of statements --------------------------------------------------*/

void db_bind_hash(sqlite3_stmt *st, int at, const struct hash *h)
{
    sqlite3_bind_blob(st, at, h->b, HASH_SIZE, SQLITE_STATIC);
}

void db_bind_u64(sqlite3_stmt *st, int at, uint64_t v)
{
    assert(v <= INT64_MAX);
    sqlite3_bind_int64(st, at, (sqlite3_int64)v);
}

void db_bind_text(sqlite3_stmt *st, int at, const char *text)
{
    sqlite3_bind_text(st, at, text, -1, SQLITE_STATIC);
}

const char *db_node_text(const uint8_t id[static 32],
                         char out[static NODE_ID_HEX_SIZE])
{
    struct node_id node;

    memcpy(node.b, id, sizeof node.b);
    node_id_hex(&node, out);
    return out;
}

enum err db_column_hash(sqlite3_stmt *st, int at, struct hash *out)
{
    const void *bytes = sqlite3_column_blob(st, at);

    if (bytes == NULL || sqlite3_column_bytes(st, at) != HASH_SIZE)
        return ERR_CORRUPT;
    memcpy(out->b, bytes, HASH_SIZE);
    return ERR_OK;
}

uint64_t db_column_u64(sqlite3_stmt *st, int at)
{
    sqlite3_int64 v = sqlite3_column_int64(st, at);

    return v > 0 ? (uint64_t)v : 0;
}

bool db_column_text(sqlite3_stmt *st, int at, char *out, size_t size)
{
    const char *text = (const char *)sqlite3_column_text(st, at);

    if (text == NULL || strlen(text) >= size)
        return false;
    memcpy(out, text, strlen(text) + 1);
    return true;
}

bool db_column_node(sqlite3_stmt *st, int at, uint8_t out[static 32])
{
    char hex[NODE_ID_HEX_SIZE];
    struct node_id id;

    if (!db_column_text(st, at, hex, sizeof hex) ||
        node_id_parse(hex, &id, NULL) != ERR_OK)
        return false;
    memcpy(out, id.b, sizeof id.b);
    return true;
}

enum err db_meta_get(struct db *db, const char *name, int64_t *out)
{
    sqlite3_stmt *st = db_stmt(db, DB_META_GET);
    enum err e;

    db_bind_text(st, 1, name);
    e = db_find(db, st);
    if (e != ERR_OK)
        return e;
    *out = sqlite3_column_int64(st, 0);
    sqlite3_reset(st);
    return ERR_OK;
}

enum err db_meta_set(struct db *db, const char *name, int64_t v)
{
    sqlite3_stmt *st = db_stmt(db, DB_META_SET);

    db_bind_text(st, 1, name);
    sqlite3_bind_int64(st, 2, v);
    return db_done(db, st);
}

/* ---- the store thread -----------------------------------------------------*/

struct job_batch {
    struct store *store;
    struct mail *first; /* jobs to be answered after the commit */
    struct mail **last;
    size_t len;
};

static struct job *to_job(struct mail *m)
{
    return LIST_ENTRY(m, struct job, letter.mail);
}

static void batch_init(struct job_batch *b, struct store *s)
{
    b->store = s;
    b->first = NULL;
    b->last = &b->first;
    b->len = 0;
}

static void publish_tally(struct store *s)
{
    bool has_more = s->db.sure.cached > s->tally.cached;
    bool has_more_dead = s->db.sure.pack_dead > s->tally.pack_dead;

    pthread_mutex_lock(&s->stats_lock);
    /* Otherwise these bytes would count twice until the loop has seen the commit. */
    s->held_ahead -=
        (int64_t)(s->db.sure.followed_held - s->tally.followed_held);
    s->holes_ahead -=
        (int64_t)(s->db.sure.followed_holes - s->tally.followed_holes);
    s->tally = s->db.sure;
    s->commits++;
    pthread_mutex_unlock(&s->stats_lock);
    if (has_more)
        cache_found_more(s);
    if (has_more_dead)
        reclaim_wake(s);
    cache_check(s);
}

/* After a commit that failed, or took from the reserve: a checkpoint lets SQLite
 * reuse the log from its beginning, so that it need not grow. Then the reserve is
 * filled again, before other programs take the room. */
static void recover_room(struct store *s)
{
    (void)sqlite3_wal_checkpoint_v2(s->db.sql, NULL, SQLITE_CHECKPOINT_PASSIVE,
                                    NULL, NULL);
    (void)room_restore(&s->room);
}

static void batch_commit(struct job_batch *b)
{
    struct store *s = b->store;
    struct mail *m = b->first, *next;
    enum err e = ERR_OK;

    if (s->db.in_tx) {
        e = db_commit(&s->db);
        atomic_fetch_add(&s->commits_done, 1);
        store_note_write(s, s->db.sync_failed ? ERR_IO : e, s->db.sync_failed);
        if (e == ERR_OK)
            publish_tally(s);
        if ((e != ERR_OK || atomic_load(&s->room.is_spent)) &&
            store_may_write(s) == ERR_OK)
            recover_room(s);
    }
    for (; m != NULL; m = next) {
        next = m->next;
        if (e != ERR_OK && to_job(m)->err == ERR_OK)
            to_job(m)->err = e;
        store_post(s, &to_job(m)->letter);
    }
    batch_init(b, s);
}

static void batch_add(struct job_batch *b, struct job *j)
{
    j->letter.mail.next = NULL;
    *b->last = &j->letter.mail;
    b->last = &j->letter.mail.next;
    b->len++;
}

/* Begin a transaction that may bring content. */
static enum err begin_batch(struct store *s)
{
    enum err e = try_begin(&s->db);

    s->db.quota_left = cache_quota_left(s);
    s->db.reserve_left = cache_reserve_left(s);
    s->db.has_min_free = room_check(&s->room, 0) == ERR_OK;
    return e;
}

static enum err run_step(struct store *s, struct job *j)
{
    struct db *db = &s->db;
    enum err e = store_may_write(s);

    if (e == ERR_OK && !db->in_tx)
        e = begin_batch(s);
    if (e == ERR_OK)
        e = db_save(db);
    if (e != ERR_OK)
        return e;
    db->is_refused = false;
    e = j->db(j, db);
    if (e == ERR_OK)
        e = db_done(db, db_stmt(db, DB_SAVE_KEEP));
    if (e == ERR_OK)
        return ERR_OK;
    db_save_undo(db);
    if (db->is_refused)
        return e;
    if (e == ERR_NO_SPACE || e == ERR_READ_ONLY || e == ERR_IO)
        store_note_write(s, e, db->sync_failed);
    return e;
}

/* An error can roll back the whole transaction (a full disk does); then the
 * earlier jobs of the batch have failed too. */
static void fail_batch(struct job_batch *b, enum err why)
{
    for (struct mail *m = b->first; m != NULL; m = m->next) {
        if (to_job(m)->err == ERR_OK)
            to_job(m)->err = why;
    }
}

static void run_write(struct job_batch *b, struct job *j)
{
    struct store *s = b->store;
    bool was_in_tx = s->db.in_tx;

    j->err = run_step(s, j);
    if (was_in_tx && !s->db.in_tx)
        fail_batch(b, j->err != ERR_OK ? j->err : ERR_IO);
    batch_add(b, j);
    if (b->len >= BATCH_MAX)
        batch_commit(b);
}

/* Jobs that write, in order of arrival. */
struct job_queue {
    struct mail *first;
    struct mail **last;
    uint64_t locked_ms; /* since when another program has the lock; 0: none */
};

/* Begin the transaction of the next batch. true: another program has the lock,
 * and it is too early to give up. */
static bool is_locked(struct store *s, struct job_queue *q)
{
    uint64_t now = clock_mono_ms();
    enum err e = store_may_write(s);

    if (e == ERR_OK)
        e = begin_batch(s);
    if (e == ERR_LOCKED && q->locked_ms == 0)
        q->locked_ms = now;
    if (e == ERR_LOCKED && now - q->locked_ms < DB_PATIENCE_MS)
        return true;
    if (e == ERR_LOCKED)
        store_note_write(s, e, false);
    q->locked_ms = 0;
    return false;
}

static uint64_t turn_ms(const struct store *s)
{
    uint64_t ms = s->commit_ms * TURN_COMMITS;

    if (atomic_load(&s->reads_waiting) == 0 || ms > TURN_MAX_MS)
        return TURN_MAX_MS;
    return ms < TURN_MS ? TURN_MS : ms;
}

/* One turn: one transaction. */
static void run_writes(struct store *s, struct job_queue *q)
{
    uint64_t began = clock_mono_ms();
    struct job_batch b;

    if (q->first == NULL || is_locked(s, q))
        return;
    batch_init(&b, s);
    while (q->first != NULL && clock_mono_ms() - began < turn_ms(s)) {
        struct mail *m = q->first;

        q->first = m->next;
        if (q->first == NULL)
            q->last = &q->first;
        run_write(&b, to_job(m));
    }
    began = clock_mono_ms();
    batch_commit(&b);
    s->commit_ms = clock_mono_ms() - began;
}

/* Run the jobs that read, queue the others. false: the job that ends the thread
 * was among them. */
static bool sort_mail(struct store *s, struct mail *m, struct job_queue *writes)
{
    struct mail *next;
    bool go_on = true;

    for (; m != NULL; m = next) {
        struct job *j = to_job(m);

        next = m->next;
        if (j->db == NULL) {
            go_on = false;
        } else if (j->writes) {
            m->next = NULL;
            *writes->last = m;
            writes->last = &m->next;
        } else {
            atomic_fetch_sub(&s->reads_waiting, 1);
            j->err = j->db(j, &s->db);
            store_post(s, &j->letter);
        }
    }
    return go_on;
}

struct mail *job_wait(struct mailbox *box, struct db *db)
{
    struct mail *m = mailbox_wait(box, CACHE_IDLE_MS);

    if (m != NULL)
        return m;
    (void)sqlite3_db_release_memory(db->sql);
    return mailbox_wait(box, UINT64_MAX);
}

void *job_thread(void *arg)
{
    struct store *s = arg;
    struct job_queue writes = {NULL, &writes.first, 0};
    bool go_on = true;

    while (go_on || writes.first != NULL) {
        uint64_t wait_ms = writes.locked_ms != 0 ? LOCK_PAUSE_MS : 0;
        struct mail *m = writes.first == NULL
                             ? job_wait(s->db_box, &s->db)
                             : mailbox_wait(s->db_box, wait_ms);

        if (!sort_mail(s, m, &writes))
            go_on = false;
        run_writes(s, &writes);
    }
    return NULL;
}

/* ---- jobs ---------------------------------------------------------------------*/

/* The pools send a job back by the store's own mailbox, not by theirs, so that
 * store_close() can wait for it without running the loop. */
static void open_job(struct letter *l)
{
    struct job *j = LIST_ENTRY(l, struct job, letter);

    j->next(j);
}

void job_init(struct job *j, struct store *s)
{
    *j = (struct job){.store = s};
    j->letter.open = open_job;
    list_init(&j->node);
    list_init(&j->waiting);
    atomic_fetch_add(&s->jobs, 1);
}

void job_end(struct job *j)
{
    struct store *s = j->store;

    if (j->has_gate)
        job_leave(j);
    atomic_fetch_sub(&s->jobs, 1);
}

void job_later(struct job *j, job_fn *next)
{
    j->next = next;
    store_post(j->store, &j->letter);
}

static void send_to_db(struct job *j, job_db_fn *step, job_fn *next,
                       bool writes)
{
    struct store *s = j->store;
    struct mail *m = &j->letter.mail;

    j->db = step;
    j->next = next;
    j->writes = writes;
    j->err = ERR_OK;
    if (s->group_end == NULL) {
        mailbox_post(s->db_box, m);
        return;
    }
    m->next = NULL;
    *s->group_end = m;
    s->group_end = &m->next;
}

void job_group_begin(struct store *s)
{
    assert(s->group_end == NULL);
    s->group = NULL;
    s->group_end = &s->group;
}

void job_group_end(struct store *s)
{
    s->group_end = NULL;
    if (s->group != NULL)
        mailbox_post_list(s->db_box, s->group);
}

void job_db_read(struct job *j, job_db_fn *step, job_fn *next)
{
    atomic_fetch_add(&j->store->reads_waiting, 1);
    send_to_db(j, step, next, false);
}

void job_db_write(struct job *j, job_db_fn *step, job_fn *next)
{
    send_to_db(j, step, next, true);
}

static void run_in_pool(struct work *w)
{
    struct job *j = LIST_ENTRY(w, struct job, work);

    j->err = j->pool(j);
    store_post(j->store, &j->letter);
}

void job_in_pool(struct job *j, struct workers *pool, job_pool_fn *step,
                 job_fn *next)
{
    j->pool = step;
    j->next = next;
    j->work.run = run_in_pool;
    j->work.done = NULL;
    workers_submit(pool, &j->work);
}

void job_sync(struct job *j, job_pool_fn *step, job_fn *next)
{
    job_in_pool(j, j->store->flushers, step, next);
}

void job_background(struct job *j, job_pool_fn *step, job_fn *next)
{
    job_in_pool(j, j->store->background, step, next);
}

void job_work(struct job *j, job_pool_fn *step, job_fn *next)
{
    job_in_pool(j, j->store->workers, step, next);
}

void job_enter(struct job *j, const struct hash *gate, job_fn *next)
{
    struct job *holder = map_get(&j->store->gates, gate);

    assert(!j->has_gate);
    j->gate = *gate;
    j->next = next;
    if (holder != NULL) {
        list_push_back(&holder->waiting, &j->node);
        return;
    }
    j->err = map_set(&j->store->gates, gate, j);
    j->has_gate = j->err == ERR_OK;
    next(j);
}

void job_leave(struct job *j)
{
    struct store *s = j->store;
    struct list *node = list_pop_front(&j->waiting);
    struct job *heir;
    enum err e;

    j->has_gate = false;
    if (node == NULL) {
        map_remove(&s->gates, &j->gate);
        return;
    }
    heir = LIST_ENTRY(node, struct job, node);
    list_splice_back(&heir->waiting, &j->waiting);
    /* Replacing an entry needs no memory. */
    e = map_set(&s->gates, &j->gate, heir);
    assert(e == ERR_OK);
    (void)e;
    heir->has_gate = true;
    heir->err = ERR_OK;
    store_post(s, &heir->letter);
}

/* ---- requests ----------------------------------------------------------------*/

enum err op_spares_init(struct op_spares *sp)
{
    sp->len = 0;
    sp->at = malloc(OP_SPARES * OP_SIZE_MAX);
    if (sp->at == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < OP_SPARES; i++)
        sp->free[sp->len++] = (char *)sp->at + i * OP_SIZE_MAX;
    return ERR_OK;
}

void op_spares_clear(struct op_spares *sp)
{
    assert(sp->at == NULL || sp->len == OP_SPARES);
    free(sp->at);
    sp->at = NULL;
}

void *op_new(struct store *s, size_t size)
{
    void *op = calloc(1, size);
    enum err e = atomic_load(&s->is_closing) ? ERR_CLOSED : ERR_OK;

    assert(size <= OP_SIZE_MAX);
    if (op == NULL) {
        e = ERR_NOMEM;
        if (s->spares.len == 0)
            return NULL;
        op = memset(s->spares.free[--s->spares.len], 0, size);
    }
    job_init(op, s);
    ((struct job *)op)->err = e;
    return op;
}

static bool is_spare(const struct op_spares *sp, const void *op)
{
    uintptr_t at = (uintptr_t)op, first = (uintptr_t)sp->at;

    return at >= first && at < first + OP_SPARES * OP_SIZE_MAX;
}

void op_free(void *op)
{
    struct job *j = op;
    struct store *s = j->store;

    job_end(j);
    if (is_spare(&s->spares, op))
        s->spares.free[s->spares.len++] = op;
    else
        free(op);
}
