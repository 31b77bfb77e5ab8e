/* The table summaries. */
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "store/named/named.h"
#include "store/named/named_sql.h"
#include "store/scan.h"
#include "store/store_int.h"
#include "store/views/views.h"

/* ---- finding ---------------------------------------------------------------*/

/* A collection that was fetched without `keep` has no rows in the table children. Only its tag or
 * its transfer identifies it. */
#define UNSUMMARIZED                                                           \
    "SELECT b.hash FROM (SELECT hash FROM unsummarized "                       \
    "UNION SELECT b.hash FROM transfers t CROSS JOIN blobs b "                 \
    "ON b.hash = parse_hash(t.hash) "                                          \
    "WHERE t.sequence AND t.keep = '' AND b.owner <> 1) s "                    \
    "CROSS JOIN blobs b ON b.hash = s.hash" NAMED_JOIN                         \
    "WHERE b.state > 0 AND (f.hash IS NULL OR "                                \
    "(?1 AND NOT " NAMED_HAS_FINAL_SUMMARY "))"

struct unsummarized_op {
    struct view_job view;
    bool with_incomplete;
    unsigned waits;
    struct hash *hashes;
    size_t len, cap;
    store_hashes_fn *done;
    void *arg;
};

static enum err add_hash(sqlite3_stmt *st, void *arg)
{
    struct unsummarized_op *op = arg;
    enum err e = ARRAY_GROW(op->hashes, op->len, op->cap);

    return e == ERR_OK ? db_column_hash(st, 0, &op->hashes[op->len++]) : e;
}

static enum err query_unsummarized(struct job *j, struct view_data *v)
{
    struct unsummarized_op *op =
        LIST_ENTRY(j, struct unsummarized_op, view.job);

    return scan_rows(v->db.sql, UNSUMMARIZED, op->with_incomplete, add_hash,
                     op);
}

static void answer_unsummarized(struct job *j)
{
    struct unsummarized_op *op =
        LIST_ENTRY(j, struct unsummarized_op, view.job);

    op->done(j->err, op->hashes, j->err == ERR_OK ? op->len : 0, op->arg);
    free(op->hashes);
    op_free(op);
}

static void start_unsummarized(struct job *j)
{
    struct unsummarized_op *op =
        LIST_ENTRY(j, struct unsummarized_op, view.job);

    if (!store_await_rows(j, &op->waits, start_unsummarized))
        views_read(&op->view, VIEW_UNSUMMARIZED, query_unsummarized,
                   answer_unsummarized);
}

void store_find_unsummarized(struct store *s, bool with_incomplete,
                             store_hashes_fn *done, void *arg)
{
    struct unsummarized_op *op = op_new(s, sizeof *op);

    if (op == NULL) {
        done(ERR_NOMEM, NULL, 0, arg);
        return;
    }
    op->with_incomplete = with_incomplete;
    op->done = done;
    op->arg = arg;
    if (op->view.job.err != ERR_OK)
        job_later(&op->view.job, answer_unsummarized);
    else
        start_unsummarized(&op->view.job);
}

/* ---- computing -------------------------------------------------------------*/

struct work_op {
    struct job job;
    void (*work)(void *arg);
    store_done_fn *done;
    void *arg;
};

static enum err run_work(struct job *j)
{
    struct work_op *op = LIST_ENTRY(j, struct work_op, job);

    op->work(op->arg);
    return ERR_OK;
}

static void answer_work(struct job *j)
{
    struct work_op *op = LIST_ENTRY(j, struct work_op, job);

    op->done(j->err, op->arg);
    op_free(op);
}

void store_work(struct store *s, void (*work)(void *arg), store_done_fn *done,
                void *arg)
{
    struct work_op *op = op_new(s, sizeof *op);

    if (op == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    op->work = work;
    op->done = done;
    op->arg = arg;
    if (op->job.err != ERR_OK)
        job_later(&op->job, answer_work);
    else
        job_work(&op->job, run_work, answer_work);
}

/* ---- saving ----------------------------------------------------------------*/

struct save_request {
    const struct store_summary *at;
    size_t len;
    store_done_fn *done;
    void *arg;
};

static enum err save_summary(struct db *db, const struct store_summary *f)
{
    sqlite3_stmt *st = db_stmt(db, DB_SUMMARY_SET);

    db_bind_hash(st, 1, &f->hash);
    if (f->name[0] != '\0')
        sqlite3_bind_blob(st, 2, f->name, (int)strlen(f->name), SQLITE_STATIC);
    sqlite3_bind_int(st, 3, f->is_single);
    sqlite3_bind_int(st, 4, f->is_complete);
    db_bind_u64(st, 5, f->files);
    if (f->is_sized)
        db_bind_u64(st, 6, f->bytes);
    db_bind_u64(st, 7, f->held_bytes);
    db_bind_u64(st, 8, f->allocated_bytes);
    db_bind_hash(st, 9, &f->last);
    changes_note_label(db, &f->hash);
    return db_done(db, st);
}

static enum err save_summaries(struct db *db, void *arg)
{
    const struct save_request *r = arg;
    enum err e = ERR_OK;

    for (size_t i = 0; i < r->len && e == ERR_OK; i++)
        e = save_summary(db, &r->at[i]);
    return e;
}

static void answer_save(enum err e, void *arg)
{
    const struct save_request *r = arg;

    r->done(e, r->arg);
}

void store_save_summaries(struct store *s, const struct store_summary *at,
                          size_t len, store_done_fn *done, void *arg)
{
    struct save_request r = {.at = at, .len = len, .done = done, .arg = arg};

    store_step_copy(s, STORE_WRITE, save_summaries, answer_save, &r, sizeof r);
}
