/* The files of collections: references to them, and what is held of them.
 *
 * Collections have up to millions of files, so everything happens in steps. */
#include "store/children.h"

#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "store/blob_int.h"
#include "store/doc_int.h"
#include "store/doc_refs.h"
#include "store/store_int.h"
#include "store/views/changes.h"

/* Rows of one step: some milliseconds. */
#define CHANGE_ROWS 500
#define SORTED_ROWS                                                            \
    2000 /* in the order of the tables they change fewer pages */
#define READ_ROWS 2000

/* Steps that are submitted together. They can share a commit, and so write only once the
 * index pages that each of them changes. The store thread still limits its turn. */
#define ROUND_STEPS 10

/* ---- adding ---------------------------------------------------------------*/

struct child_ref {
    struct hash hash;
    uint32_t index;  /* in the caller's order */
    bool is_partial; /* by its row */
};

struct children_op {
    struct job job;
    struct hash parent;
    struct child_ref *refs; /* by hash, once they are sorted */
    size_t len;
    size_t begin, end;               /* of this round */
    size_t waiting;                  /* steps of this round */
    enum err err;                    /* the first one */
    const struct child_ref *missing; /* the first one by index; or NULL */
    store_children_fn *done;
    void *arg;
};

struct children_step {
    struct children_op *op;
    size_t begin, end;
};

static enum err add_row(struct db *db, const struct hash *parent,
                        const struct hash *child)
{
    sqlite3_stmt *st = db_stmt(db, DB_CHILD_ADD);
    enum err e;

    db_bind_hash(st, 1, parent);
    db_bind_hash(st, 2, child);
    e = db_done(db, st);
    if (e != ERR_OK || sqlite3_changes(db->sql) == 0)
        return e;
    changes_note_child(db, parent, child, 1);
    return refs_add(db, child);
}

static struct children_op *to_children(struct job *j)
{
    return LIST_ENTRY(j, struct children_op, job);
}

static void note_missing(struct children_op *op, const struct child_ref *child)
{
    if (op->missing == NULL || child->index < op->missing->index)
        op->missing = child;
}

/* A by-product belongs to the collection from now on. */
static enum err take_blob(struct children_op *op, struct db *db,
                          struct child_ref *child)
{
    struct row old;
    enum err e = row_get(db, &child->hash, &old);

    if (e == ERR_NOT_FOUND) {
        if (!hash_equal(&child->hash, &HASH_EMPTY))
            note_missing(op, child);
        return ERR_OK;
    }
    child->is_partial = e == ERR_OK && old.state == ROW_PARTIAL;
    if (e != ERR_OK || old.used_ms == 0)
        return e;
    return row_set_owner(db, &child->hash, &old, ROW_DOCS);
}

static enum err add_children(struct db *db, void *arg)
{
    const struct children_step *step = arg;
    struct children_op *op = step->op;
    struct row row;
    enum err e = row_get(db, &op->parent, &row);

    for (size_t i = step->begin; i < step->end && e == ERR_OK; i++) {
        e = add_row(db, &op->parent, &op->refs[i].hash);
        if (e == ERR_OK)
            e = take_blob(op, db, &op->refs[i]);
    }
    return e;
}

/* A handle that is being filled is newer than its row. */
static void check_partial(struct children_op *op)
{
    for (size_t i = op->begin; i < op->end; i++) {
        const struct child_ref *child = &op->refs[i];
        const struct blob *b;

        if (!child->is_partial)
            continue;
        b = table_peek(op->job.store, &child->hash);
        if (b == NULL || !blob_is_complete(b))
            note_missing(op, child);
    }
}

static void add_next_children(struct job *j);

/* No step is running, so the loop may use `refs` and `missing`. */
static void end_round(struct children_op *op)
{
    bool is_missing;

    check_partial(op);
    if (op->err == ERR_OK && op->end < op->len) {
        add_next_children(&op->job);
        return;
    }
    is_missing = op->err == ERR_OK && op->missing != NULL;
    if (op->done != NULL)
        op->done(op->err, is_missing ? &op->missing->hash : NULL, op->arg);
    job_end(&op->job);
    free(op->refs);
    free(op);
}

static void children_added(enum err e, void *arg)
{
    struct children_op *op = ((struct children_step *)arg)->op;

    if (op->err == ERR_OK)
        op->err = e;
    if (--op->waiting == 0)
        end_round(op);
}

/* An empty list also gets a step, which checks the parent. */
static void add_next_children(struct job *j)
{
    struct children_op *op = to_children(j);
    struct children_step step = {.op = op, .end = op->end};

    op->begin = op->end;
    op->end = min_u64(op->begin + (size_t)ROUND_STEPS * SORTED_ROWS, op->len);
    op->waiting = 1; /* the store may answer from within the call */
    do {
        step.begin = step.end;
        step.end = min_u64(step.begin + SORTED_ROWS, op->end);
        op->waiting++;
        store_step_copy(j->store, STORE_WRITE, add_children, children_added,
                        &step, sizeof step);
    } while (step.end < op->end);
    if (--op->waiting == 0)
        end_round(op);
}

static enum err sort_children(struct job *j)
{
    struct children_op *op = to_children(j);

    qsort(op->refs, op->len, sizeof *op->refs, hash_order);
    return ERR_OK;
}

void store_set_children(struct store *s, const struct hash *parent,
                        const struct hash *hashes, size_t len,
                        store_children_fn *done, void *arg)
{
    struct children_op *op = calloc(1, sizeof *op);
    struct child_ref *refs = malloc((len > 0 ? len : 1) * sizeof *refs);

    if (op == NULL || refs == NULL) {
        free(op);
        free(refs);
        if (done != NULL)
            done(ERR_NOMEM, NULL, arg);
        return;
    }
    for (size_t i = 0; i < len; i++)
        refs[i] = (struct child_ref){.hash = hashes[i], .index = (uint32_t)i};
    *op = (struct children_op){
        .parent = *parent, .refs = refs, .len = len, .done = done, .arg = arg};
    job_init(&op->job, s);
    if (len > SORTED_ROWS)
        job_work(&op->job, sort_children, add_next_children);
    else
        add_next_children(&op->job);
}

/* ---- removing -------------------------------------------------------------*/

static enum err read_children(struct db *db, const struct hash *parent,
                              struct hash *out, size_t *len)
{
    sqlite3_stmt *st = db_stmt(db, DB_CHILD_LIST);
    enum err e = ERR_OK;

    *len = 0;
    db_bind_hash(st, 1, parent);
    db_bind_u64(st, 2, CHANGE_ROWS);
    while (*len < CHANGE_ROWS && db_next(db, st, &e)) {
        e = db_column_hash(st, 0, &out[*len]);
        if (e != ERR_OK)
            break;
        ++*len;
    }
    sqlite3_reset(st);
    return e;
}

enum err children_drop(struct db *db, const struct hash *parent, bool *had_any)
{
    struct hash hashes[CHANGE_ROWS];
    sqlite3_stmt *st;
    size_t len;
    enum err e = read_children(db, parent, hashes, &len);

    *had_any = len > 0;
    if (e != ERR_OK || len == 0)
        return e;
    st = db_stmt(db, DB_CHILD_DELETE);
    db_bind_hash(st, 1, parent);
    db_bind_hash(st, 2, &hashes[len - 1]);
    e = db_done(db, st);
    for (size_t i = 0; i < len && e == ERR_OK; i++) {
        changes_note_child(db, parent, &hashes[i], -1);
        e = refs_remove(db, &hashes[i]);
    }
    if (e == ERR_OK && len == CHANGE_ROWS)
        e = refs_doubt(db, parent);
    return e == ERR_OK ? ref_log_settle(db) : e;
}

/* ---- what is held ----------------------------------------------------------*/

/* Rows are read in steps, and open handles, which are newer than their rows, correct
 * them. */
struct presence_request {
    struct store *store;
    const struct hash *hashes;
    struct store_presence *out;
    size_t len;
    size_t at; /* where this step begins */
    store_done_fn *done;
    void *arg;
};

static size_t read_end(const struct presence_request *r)
{
    return r->len - r->at > READ_ROWS ? r->at + READ_ROWS : r->len;
}

static enum err read_presence(struct db *db, void *arg)
{
    const struct presence_request *r = arg;

    for (size_t i = r->at; i < read_end(r); i++) {
        struct store_presence *p = &r->out[i];
        struct row row;
        enum err e = row_get(db, &r->hashes[i], &row);

        *p = (struct store_presence){0};
        if (e == ERR_OK) {
            p->size = row.size;
            p->allocated = row.held_bytes - row.hole_bytes;
            p->is_complete = row.state != ROW_PARTIAL;
        } else if (e == ERR_NOT_FOUND) {
            p->is_complete = hash_equal(&r->hashes[i], &HASH_EMPTY);
        } else {
            return e;
        }
    }
    return ERR_OK;
}

static void refresh_presence(const struct presence_request *r, size_t i)
{
    struct blob *b = table_peek(r->store, &r->hashes[i]);

    if (b == NULL)
        return;
    pthread_mutex_lock(&b->lock);
    r->out[i].size = b->size;
    r->out[i].allocated = b->held_bytes - b->hole_bytes;
    r->out[i].is_complete = b->is_complete;
    pthread_mutex_unlock(&b->lock);
}

static void presence_read(enum err e, void *arg);

static void read_next(struct presence_request *r)
{
    store_step_copy(r->store, STORE_READ, read_presence, presence_read, r,
                    sizeof *r);
}

static void presence_read(enum err e, void *arg)
{
    struct presence_request r = *(struct presence_request *)arg;
    size_t end = read_end(&r);

    for (; e == ERR_OK && r.at < end; r.at++)
        refresh_presence(&r, r.at);
    if (e == ERR_OK && r.at < r.len)
        read_next(&r);
    else
        r.done(e, r.arg);
}

void store_look_up(struct store *s, const struct hash *hashes, size_t len,
                   struct store_presence *out, store_done_fn *done, void *arg)
{
    read_next(&(struct presence_request){.store = s,
                                         .hashes = hashes,
                                         .out = out,
                                         .len = len,
                                         .done = done,
                                         .arg = arg});
}

/* ---- on the reader thread --------------------------------------------------*/

struct presence_op {
    struct job job;
    struct presence_request request;
};

static enum err read_batch_presence(struct job *j, struct db *db)
{
    return read_presence(db, &LIST_ENTRY(j, struct presence_op, job)->request);
}

static void batch_presence_read(struct job *j)
{
    struct presence_op *op = LIST_ENTRY(j, struct presence_op, job);
    struct presence_request r = op->request;
    enum err e = j->err;

    op_free(op);
    presence_read(e, &r);
}

void store_look_up_batch(struct store *s, const struct hash *hashes, size_t len,
                         struct store_presence *out, store_done_fn *done,
                         void *arg)
{
    struct presence_op *op = op_new(s, sizeof *op);

    if (op == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    op->request = (struct presence_request){.store = s,
                                            .hashes = hashes,
                                            .out = out,
                                            .len = len,
                                            .done = done,
                                            .arg = arg};
    if (op->job.err != ERR_OK)
        job_later(&op->job, batch_presence_read);
    else
        job_look(&op->job, read_batch_presence, batch_presence_read);
}
