#include "store/durable.h"

#include <string.h>

#include "store/blob_int.h"
#include "store/list.h"
#include "store/store_int.h"

/* The operation tries its step. If the blob or a child is not durable, it waits for that blob and tries
 * again. */
struct durable_op {
    struct job job;
    struct hash hash;
    bool is_sequence;
    struct blob
        *root; /* keeps cached content from being evicted; may be NULL */
    struct blob *awaited;       /* may be NULL */
    struct hash child;          /* the latest one that was awaited */
    const struct hash *pending; /* after ERR_BUSY: the blob to wait for */
    durable_step_fn *step;
    store_done_fn *done;
    max_align_t request[];
};

static struct durable_op *to_durable(struct job *j)
{
    return LIST_ENTRY(j, struct durable_op, job);
}

/* Advance `*child` to the next child that is not durable by its row. ERR_BUSY if there is one. */
static enum err check_children(struct db *db, const struct hash *parent,
                               struct hash *child)
{
    struct hash after = *child;
    sqlite3_stmt *st;
    enum err e = db_err(
        db, sqlite3_prepare_v2(
                db->sql,
                "SELECT child FROM children LEFT JOIN blobs ON hash = child "
                "WHERE parent = ?1 AND child > ?2 AND child <> ?3 "
                "AND state IS NOT 2 ORDER BY child LIMIT 1",
                -1, &st, NULL));

    if (e != ERR_OK)
        return e;
    db_bind_hash(st, 1, parent);
    db_bind_hash(st, 2, &after);
    db_bind_hash(st, 3, &HASH_EMPTY);
    if (db_next(db, st, &e))
        e = db_column_hash(st, 0, child) == ERR_OK ? ERR_BUSY : ERR_CORRUPT;
    sqlite3_finalize(st);
    return e;
}

static enum err check_content(struct durable_op *op, struct db *db)
{
    struct row row;
    enum err e = row_get(db, &op->hash, &row);

    /* Every store has the empty blob, so no download creates its row. */
    if (e == ERR_NOT_FOUND && hash_equal(&op->hash, &HASH_EMPTY))
        return ERR_OK;
    op->pending = &op->hash;
    if (e == ERR_OK && row.state == ROW_UNFLUSHED)
        return ERR_BUSY;
    op->pending = &op->child;
    if (e == ERR_OK && op->is_sequence)
        e = check_children(db, &op->hash, &op->child);
    return e == ERR_OK && row.state != ROW_COMPLETE ? ERR_NOT_FOUND : e;
}

static enum err try_step(struct job *j, struct db *db)
{
    struct durable_op *op = to_durable(j);
    enum err e = check_content(op, db);

    if (e != ERR_BUSY)
        op->pending = NULL;
    return e == ERR_OK || e == ERR_BUSY || e == ERR_NOT_FOUND
               ? op->step(db, e, op->request)
               : e;
}

static void end_durable(struct job *j)
{
    struct durable_op *op = to_durable(j);

    blob_unref(op->root);
    blob_unref(op->awaited);
    op->done(j->err, op->request);
    op_free(op);
}

static void on_tried(struct job *j);

static void await_blob(struct job *j)
{
    struct blob *b = to_durable(j)->awaited;

    if (j->err != ERR_OK)
        job_later(j, end_durable);
    else if (b != NULL && !blob_is_durable(b))
        blob_await_step(b, j, await_blob);
    else
        job_db_write(j, try_step, on_tried);
}

static void on_pending_opened(enum err e, struct blob *b, void *arg)
{
    struct durable_op *op = arg;

    blob_unref(op->awaited);
    op->awaited = b;
    op->job.err = e;
    await_blob(&op->job);
}

static void on_tried(struct job *j)
{
    struct durable_op *op = to_durable(j);

    if (j->err == ERR_BUSY && op->pending != NULL)
        store_get(j->store, op->pending, on_pending_opened, op);
    else
        end_durable(j);
}

void store_step_durable(struct store *s, const struct hash *h, bool is_sequence,
                        durable_step_fn *step, store_done_fn *done,
                        void *request, size_t size)
{
    struct durable_op *op = op_new(s, sizeof *op + size);

    if (op == NULL) {
        done(ERR_NOMEM, request);
        return;
    }
    op->hash = *h;
    op->is_sequence = is_sequence;
    op->step = step;
    op->done = done;
    memcpy(op->request, request, size);
    op->root = table_take(s, h);
    op->awaited = table_take(s, h);
    await_blob(&op->job);
}
