#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "store/blob_int.h"
#include "store/doc_int.h"
#include "store/list.h"
#include "store/store_int.h"

/* Steps, what they gather, and the rows of documents but for their entries. */

/* ---- what a step gathers --------------------------------------------------*/

static void free_fills(struct doc_fill *fills)
{
    struct doc_fill *next;

    for (; fills != NULL; fills = next) {
        next = fills->next;
        free(fills);
    }
}

enum err doc_work_new(struct doc_work **out)
{
    struct doc_work *w = calloc(1, sizeof *w);

    if (w == NULL)
        return ERR_NOMEM;
    buf_init(&w->place, PLACE_MAX);
    buf_init(&w->other, PLACE_MAX);
    buf_init(&w->at, PLACE_MAX);
    buf_init(&w->end, PLACE_MAX);
    buf_init(&w->gap.before, PLACE_MAX);
    buf_init(&w->gap.after, PLACE_MAX);
    buf_init(&w->vacancy.place, PLACE_MAX);
    buf_init(&w->vacancy.after, PLACE_MAX);
    buf_init(&w->bucket.begin, PLACE_MAX);
    buf_init(&w->bucket.end, PLACE_MAX);
    ref_log_init(&w->log);
    map_init(&w->fresh, HASH_SIZE, SIZE_MAX);
    *out = w;
    return ERR_OK;
}

void doc_work_free(struct doc_work *w)
{
    if (w == NULL)
        return;
    buf_clear(&w->place);
    buf_clear(&w->other);
    buf_clear(&w->at);
    buf_clear(&w->end);
    buf_clear(&w->gap.before);
    buf_clear(&w->gap.after);
    buf_clear(&w->vacancy.place);
    buf_clear(&w->vacancy.after);
    buf_clear(&w->bucket.begin);
    buf_clear(&w->bucket.end);
    ref_log_clear(&w->log);
    map_clear(&w->fresh);
    free_fills(w->fills);
    free(w);
}

/* That of the author who wrote last is in memory until the end of the step. */
static enum err settle_head(struct db *db)
{
    struct doc_work *w = db->docs;
    sqlite3_stmt *st;

    if (w->head_doc == 0)
        return ERR_OK;
    st = db_stmt(db, DB_HEAD_RAISE);
    sqlite3_bind_int64(st, 1, w->head_doc);
    sqlite3_bind_blob(st, 2, w->head.author.b, NODE_ID_LEN, SQLITE_STATIC);
    db_bind_u64(st, 3, w->head.timestamp);
    w->head_doc = 0;
    return db_done(db, st);
}

static void reset_work(struct doc_work *w)
{
    w->err = ERR_OK;
    w->doc = 0;
    w->gap.is_known = false;
    w->vacancy.is_known = false;
    w->bucket.is_loaded = false;
    w->head_doc = 0;
    map_clear(&w->fresh);
}

enum err doc_work_end(struct db *db)
{
    struct doc_work *w = db->docs;
    enum err e = w->err;

    if (e == ERR_OK)
        e = doc_sums_settle(db);
    if (e == ERR_OK)
        e = settle_head(db);
    if (e == ERR_OK)
        e = doc_content_settle(db);
    if (e == ERR_OK)
        e = ref_log_settle(db);
    if (e == ERR_OK)
        reset_work(w);
    return e;
}

static void drop_work(struct db *db)
{
    struct doc_work *w = db->docs;

    reset_work(w);
    free_fills(w->fills);
    w->fills = NULL;
}

/* ---- steps ---------------------------------------------------------------
 *
 *     step -> what it has gathered is written -> commit
 *          -> open handles of partial blobs whose content came -> answer
 *
 * An error anywhere before the commit undoes this step alone (db.c). */
struct step_op {
    struct job job;
    store_step_fn *step;
    store_done_fn *done;
    void *arg;
    struct doc_fill *fills;
    struct buf gone, changes; /* see struct doc_work */
    bool is_log_due;
    max_align_t request[]; /* of store_step_copy(); then `arg` is this */
};

static struct step_op *to_step(struct job *j)
{
    return LIST_ENTRY(j, struct step_op, job);
}

static void answer_step(struct job *j)
{
    struct step_op *op = to_step(j);

    free_fills(op->fills);
    buf_clear(&op->gone);
    buf_clear(&op->changes);
    if (op->done != NULL)
        op->done(j->err, op->arg);
    op_free(op);
}

static void next_fill(struct job *j);

/* The blob's gate is entered, so nobody is opening it. Without memory for the
 * gate the handle is filled all the same. */
static void fill_handle(struct job *j)
{
    struct step_op *op = to_step(j);
    struct doc_fill *fill = op->fills;
    struct blob *b = table_peek(j->store, &fill->hash);

    if (b != NULL && !blob_is_complete(b))
        blob_fill_small(b, fill->bytes, fill->len);
    op->fills = fill->next;
    fill->next = NULL;
    free_fills(fill);
    if (j->has_gate)
        job_leave(j);
    j->err = ERR_OK;
    job_later(j, next_fill);
}

static void next_fill(struct job *j)
{
    struct step_op *op = to_step(j);

    if (op->fills == NULL)
        answer_step(j);
    else
        job_enter(j, &op->fills->hash, fill_handle);
}

static void report_changes(const struct store *s, const struct buf *changes)
{
    if (changes->len > 0 && s->on_doc_changes != NULL)
        s->on_doc_changes((const void *)changes->ptr,
                          changes->len / sizeof(struct doc_change),
                          s->on_doc_changes_arg);
}

static void step_committed(struct job *j)
{
    struct step_op *op = to_step(j);

    if (j->err != ERR_OK) {
        answer_step(j);
        return;
    }
    if (op->is_log_due)
        fade_start(j->store);
    fade_schedule(j->store, (struct slice){op->gone.ptr, op->gone.len});
    report_changes(j->store, &op->changes);
    next_fill(j);
}

static enum err run_write(struct job *j, struct db *db)
{
    struct step_op *op = to_step(j);
    enum err e;

    buf_init(&op->gone, SIZE_MAX);
    buf_init(&op->changes, SIZE_MAX);
    db->docs->gone = &op->gone;
    if (atomic_load(&j->store->records_doc_changes))
        db->docs->changes = &op->changes;
    e = op->step(db, op->arg);
    if (e == ERR_OK)
        e = doc_work_end(db);
    db->docs->gone = db->docs->changes = NULL;
    if (e != ERR_OK) {
        drop_work(db);
        return e;
    }
    op->fills = db->docs->fills;
    db->docs->fills = NULL;
    if (db->docs->log.is_touched)
        e = ref_log_is_due(db, &op->is_log_due);
    return e;
}

/* The savepoint makes all that the step reads one state of the database. */
static enum err run_read(struct job *j, struct db *db)
{
    struct step_op *op = to_step(j);
    enum err e = db_save(db);

    if (e != ERR_OK)
        return e;
    e = op->step(db, op->arg);
    db_save_undo(db);
    return e;
}

/* `copied` bytes of `arg` are copied into the request. */
static void start_step(struct store *s, enum store_access access,
                       store_step_fn *step, store_done_fn *done, void *arg,
                       size_t copied)
{
    struct step_op *op = op_new(s, sizeof *op + copied);

    if (op == NULL) {
        if (done != NULL)
            done(ERR_NOMEM, arg);
        return;
    }
    op->step = step;
    op->done = done;
    op->arg = copied > 0 ? memcpy(op->request, arg, copied) : arg;
    if (op->job.err != ERR_OK)
        job_later(&op->job, answer_step);
    else if (access == STORE_WRITE)
        job_db_write(&op->job, run_write, step_committed);
    else
        job_db_read(&op->job, run_read, answer_step);
}

void store_step(struct store *s, enum store_access access, store_step_fn *step,
                store_done_fn *done, void *arg)
{
    start_step(s, access, step, done, arg, 0);
}

void store_step_copy(struct store *s, enum store_access access,
                     store_step_fn *step, store_done_fn *done, void *request,
                     size_t size)
{
    start_step(s, access, step, done, request, size);
}

/* ---- documents ------------------------------------------------------------*/

static sqlite3_stmt *bind_doc(struct db *db, enum db_statement which,
                              const struct doc_row *row)
{
    sqlite3_stmt *st = db_stmt(db, which);

    sqlite3_bind_int64(st, 1, row->number);
    sqlite3_bind_blob(st, 2, row->id.b, NODE_ID_LEN, SQLITE_STATIC);
    db_bind_text(st, 3, row->name);
    return st;
}

static enum err is_free(struct db *db, const struct doc_row *row)
{
    sqlite3_stmt *st = bind_doc(db, DB_DOC_CLASH, row);
    enum err e = db_find(db, st);

    sqlite3_reset(st);
    return e == ERR_NOT_FOUND ? ERR_OK : e == ERR_OK ? ERR_EXISTS : e;
}

enum err doc_save(struct db *db, struct doc_row *row)
{
    bool is_new = row->number == 0;
    sqlite3_stmt *st;
    enum err e;

    if (row->name[0] != '\0' && !tag_is_valid(row->name))
        return ERR_INVALID;
    e = is_free(db, row);
    if (e != ERR_OK)
        return e;
    st = bind_doc(db, is_new ? DB_DOC_ADD : DB_DOC_SET, row);
    db_bind_text(st, 4, row->policy);
    db_bind_u64(st, 5, row->created_ms);
    db_bind_u64(st, 6, row->synced_ms);
    e = db_done(db, st);
    if (e == ERR_OK && is_new)
        row->number = sqlite3_last_insert_rowid(db->sql);
    else if (e == ERR_OK && sqlite3_changes(db->sql) == 0)
        e = ERR_NOT_FOUND;
    return e;
}

enum err doc_save_policy(struct db *db, int64_t doc, const char *policy)
{
    sqlite3_stmt *st = db_stmt(db, DB_DOC_SET_POLICY);

    sqlite3_bind_int64(st, 1, doc);
    db_bind_text(st, 2, policy);
    return db_done(db, st);
}

enum err doc_save_synced(struct db *db, int64_t doc, uint64_t synced_ms)
{
    sqlite3_stmt *st = db_stmt(db, DB_DOC_SET_SYNCED);

    sqlite3_bind_int64(st, 1, doc);
    db_bind_u64(st, 2, synced_ms);
    return db_done(db, st);
}

static enum err read_doc(sqlite3_stmt *st, struct doc_row *out)
{
    memset(out, 0, sizeof *out);
    out->number = sqlite3_column_int64(st, 0);
    out->created_ms = db_column_u64(st, 4);
    out->synced_ms = db_column_u64(st, 5);
    if (!db_column_text(st, 2, out->name, sizeof out->name) ||
        !db_column_text(st, 3, out->policy, sizeof out->policy))
        return ERR_CORRUPT;
    return place_column_id(st, 1, &out->id);
}

enum err doc_find_number(struct db *db, const struct node_id *id, int64_t *out)
{
    sqlite3_stmt *st = db_stmt(db, DB_DOC_NUMBER);
    enum err e;

    sqlite3_bind_blob(st, 1, id->b, NODE_ID_LEN, SQLITE_STATIC);
    e = db_find(db, st);
    if (e == ERR_OK)
        *out = sqlite3_column_int64(st, 0);
    sqlite3_reset(st);
    return e;
}

enum err doc_all(struct db *db, struct doc_row **out, size_t *len)
{
    sqlite3_stmt *st = db_stmt(db, DB_DOC_LIST);
    struct doc_row *rows = NULL;
    size_t n = 0, cap = 0;
    enum err e;

    while (db_next(db, st, &e)) {
        e = ARRAY_GROW(rows, n, cap);
        if (e == ERR_OK)
            e = read_doc(st, &rows[n]);
        if (e != ERR_OK)
            break;
        n++;
    }
    sqlite3_reset(st);
    if (e != ERR_OK) {
        free(rows);
        return e;
    }
    *out = rows;
    *len = n;
    return ERR_OK;
}

/* ---- peers ----------------------------------------------------------------*/

enum err doc_peer_save(struct db *db, int64_t doc, const struct doc_peer *peer)
{
    sqlite3_stmt *st = db_stmt(db, DB_DOC_PEER_SET);
    enum err e;

    sqlite3_bind_int64(st, 1, doc);
    sqlite3_bind_blob(st, 2, peer->id.b, NODE_ID_LEN, SQLITE_STATIC);
    db_bind_text(st, 3, peer->addrs);
    db_bind_u64(st, 4, peer->used_ms);
    e = db_done(db, st);
    if (e != ERR_OK)
        return e;
    st = db_stmt(db, DB_DOC_PEER_TRIM);
    sqlite3_bind_int64(st, 1, doc);
    sqlite3_bind_int(st, 2, DOC_PEERS);
    return db_done(db, st);
}

enum err doc_peer_delete(struct db *db, int64_t doc, const struct node_id *peer)
{
    sqlite3_stmt *st = db_stmt(db, DB_DOC_PEER_DELETE);

    sqlite3_bind_int64(st, 1, doc);
    sqlite3_bind_blob(st, 2, peer->b, NODE_ID_LEN, SQLITE_STATIC);
    return db_done(db, st);
}

/* A row that makes no sense is left out: there will be others. */
static bool read_peer(sqlite3_stmt *st, struct doc_peer *out)
{
    out->used_ms = db_column_u64(st, 2);
    return place_column_id(st, 0, &out->id) == ERR_OK &&
           db_column_text(st, 1, out->addrs, sizeof out->addrs);
}

enum err doc_peer_list(struct db *db, int64_t doc, struct doc_peer *out,
                       size_t *len)
{
    sqlite3_stmt *st = db_stmt(db, DB_DOC_PEER_LIST);
    enum err e = ERR_OK;

    sqlite3_bind_int64(st, 1, doc);
    sqlite3_bind_int(st, 2, DOC_PEERS);
    *len = 0;
    while (*len < DOC_PEERS && db_next(db, st, &e)) {
        if (read_peer(st, &out[*len]))
            ++*len;
    }
    sqlite3_reset(st);
    return e;
}

/* ---- the newest timestamp of each author --------------------------------------*/

enum err doc_head_raise(struct db *db, int64_t doc, const struct doc_entry *e)
{
    struct doc_work *w = db->docs;
    enum err err;

    if (w->head_doc == doc && node_id_equal(&w->head.author, &e->author)) {
        if (w->head.timestamp < e->timestamp)
            w->head.timestamp = e->timestamp;
        return ERR_OK;
    }
    err = settle_head(db);
    if (err != ERR_OK)
        return err;
    w->head_doc = doc;
    w->head = (struct doc_head){e->author, e->timestamp};
    return ERR_OK;
}

enum err doc_head(struct db *db, int64_t doc, const struct node_id *author,
                  uint64_t *timestamp)
{
    sqlite3_stmt *st;
    enum err e = settle_head(db);

    if (e != ERR_OK)
        return e;
    st = db_stmt(db, DB_HEAD_GET);
    sqlite3_bind_int64(st, 1, doc);
    sqlite3_bind_blob(st, 2, author->b, NODE_ID_LEN, SQLITE_STATIC);
    e = db_find(db, st);
    if (e == ERR_OK)
        *timestamp = db_column_u64(st, 0);
    sqlite3_reset(st);
    return e;
}

enum err doc_newest_head(struct db *db, int64_t doc, size_t max_authors,
                         uint64_t *out)
{
    sqlite3_stmt *st;
    enum err e = settle_head(db);
    size_t len = 0;

    *out = 0;
    if (e != ERR_OK)
        return e;
    st = db_stmt(db, DB_HEAD_WALK);
    sqlite3_bind_int64(st, 1, doc);
    while (db_next(db, st, &e)) {
        uint64_t timestamp = db_column_u64(st, 0);

        *out = timestamp > *out ? timestamp : *out;
        if (len++ == max_authors) {
            e = ERR_LIMIT;
            break;
        }
    }
    sqlite3_reset(st);
    return e;
}

enum err doc_head_set(struct db *db, int64_t doc, const struct doc_head *head)
{
    sqlite3_stmt *st;
    enum err e = settle_head(db);

    if (e != ERR_OK)
        return e;
    st = db_stmt(db, DB_HEAD_SET);
    sqlite3_bind_int64(st, 1, doc);
    sqlite3_bind_blob(st, 2, head->author.b, NODE_ID_LEN, SQLITE_STATIC);
    db_bind_u64(st, 3, head->timestamp);
    return db_done(db, st);
}

enum err doc_heads(struct db *db, int64_t doc, struct doc_head *out, size_t max,
                   size_t *len)
{
    sqlite3_stmt *st;
    enum err e = settle_head(db);

    *len = 0;
    if (e != ERR_OK)
        return e;
    st = db_stmt(db, DB_HEAD_LIST);
    sqlite3_bind_int64(st, 1, doc);
    db_bind_u64(st, 2, max);
    while (*len < max && db_next(db, st, &e)) {
        e = place_column_id(st, 0, &out[*len].author);
        out[*len].timestamp = db_column_u64(st, 1);
        if (e != ERR_OK)
            break;
        ++*len;
    }
    sqlite3_reset(st);
    return e;
}

/* ---- authors that another node uses too: a row of `meta` ------------------------*/

#define NOTE_NAME_SIZE 40

static const char *name_note(int64_t doc, char out[static NOTE_NAME_SIZE])
{
    snprintf(out, NOTE_NAME_SIZE, "shared_author:%" PRId64, doc);
    return out;
}

enum err doc_set_shared_author(struct db *db, int64_t doc)
{
    char name[NOTE_NAME_SIZE];

    return db_meta_set(db, name_note(doc, name), 1);
}

enum err doc_has_shared_author(struct db *db, int64_t doc, bool *out)
{
    char name[NOTE_NAME_SIZE];
    int64_t value;
    enum err e = db_meta_get(db, name_note(doc, name), &value);

    *out = e == ERR_OK;
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

enum err doc_clear_shared_author(struct db *db, int64_t doc)
{
    sqlite3_stmt *st = db_stmt(db, DB_META_DELETE);
    char name[NOTE_NAME_SIZE];

    db_bind_text(st, 1, name_note(doc, name));
    return db_done(db, st);
}
