#include "store/file_list/inspect.h"

#include <assert.h>
#include <string.h>

#include "store/doc_refs.h"
#include "store/file_list/tables.h"
#include "store/list.h"
#include "store/store_int.h"

/* A request ends after the folder with which it has read this many blobs. */
#define LOOKS_MAX 20000

struct inspect_op {
    struct file_inspection *inspection; /* or */
    struct file_need *need;
    struct db *db;
    size_t looks;
    store_done_fn *done;
    void *arg;
};

/* A collection without registered children would not keep its files. */
static enum err inspect_children(struct inspect_op *op, struct file_state *s)
{
    sqlite3_stmt *st;
    enum err e = db_err(
        op->db,
        sqlite3_prepare_v2(op->db->sql,
                           "SELECT count(*), sum(child = ?2 OR state IS 2), "
                           "sum(held - holes) FROM children "
                           "LEFT JOIN blobs ON hash = child WHERE parent = ?1",
                           -1, &st, NULL));

    if (e != ERR_OK)
        return e;
    db_bind_hash(st, 1, &s->entry.hash);
    db_bind_hash(st, 2, &HASH_EMPTY);
    if (db_next(op->db, st, &e)) {
        uint64_t children = db_column_u64(st, 0);

        op->looks += children;
        s->has_content = children > 0 && db_column_u64(st, 1) == children;
        s->allocated = s->has_content ? s->allocated + db_column_u64(st, 2) : 0;
    }
    sqlite3_finalize(st);
    return e;
}

static enum err inspect_content(struct inspect_op *op, struct file_state *s)
{
    struct row row;
    enum err e = row_get(op->db, &s->entry.hash, &row);

    /* Every store has the empty blob, so no download creates its row. */
    if (e == ERR_NOT_FOUND)
        s->has_content = hash_equal(&s->entry.hash, &HASH_EMPTY);
    if (e != ERR_OK || row.state != ROW_COMPLETE)
        return e == ERR_NOT_FOUND ? ERR_OK : e;
    s->has_content = true;
    s->allocated = row.held_bytes - row.hole_bytes;
    return s->entry.kind == FILE_FOLDER ? inspect_children(op, s) : ERR_OK;
}

/* `name` must not point into `s`. `row` is NULL if the name has none. */
static enum err inspect_name(struct inspect_op *op, const char *name,
                             const struct file_entry *row, struct file_state *s)
{
    enum err e = file_entries_get(op->db, name, &s->entry);

    s->has_entry = e == ERR_OK;
    s->has_row = row != NULL;
    s->is_row_current = s->has_content = s->has_base = false;
    s->allocated = 0;
    if (e == ERR_NOT_FOUND)
        memcpy(s->entry.name, name, strlen(name) + 1);
    if (e != ERR_OK || s->entry.kind == FILE_DELETED)
        return e == ERR_NOT_FOUND ? ERR_OK : e;
    if (row != NULL) {
        s->is_row_current = file_entry_has_same_content(row, &s->entry);
        s->has_base = !s->is_row_current && row->kind == s->entry.kind;
        s->base = row->hash;
    }
    return inspect_content(op, s);
}

static bool is_finished(const struct inspect_op *op)
{
    return op->inspection->answered == op->inspection->len ||
           op->looks >= LOOKS_MAX;
}

static enum err inspect_row(const struct file_entry *row, void *arg)
{
    struct inspect_op *op = arg;
    struct file_inspection *r = op->inspection;

    if (is_finished(op))
        return ERR_AGAIN;
    return inspect_name(op, row->name, row, &r->at[r->answered++]);
}

static enum err inspect_all(struct db *db, void *arg)
{
    struct inspect_op *op = arg;
    struct file_inspection *r = op->inspection;
    enum err e = ERR_OK;

    op->db = db;
    if (r->from != NULL) {
        e = file_rows_walk(db, r->from, inspect_row, op);
        r->is_last = e == ERR_OK;
        return e == ERR_AGAIN ? ERR_OK : e;
    }
    while (e == ERR_OK && !is_finished(op)) {
        struct file_state *s = &r->at[r->answered++];
        char name[FILE_NAME_SIZE];
        struct file_entry row;

        memcpy(name, s->entry.name, strlen(s->entry.name) + 1);
        e = file_rows_get(db, name, &row);
        if (e == ERR_OK || e == ERR_NOT_FOUND)
            e = inspect_name(op, name, e == ERR_OK ? &row : NULL, s);
    }
    return e;
}

/* The references include those of documents and of other collections. */
static enum err find_need(struct db *db, void *arg)
{
    struct file_need *r = ((struct inspect_op *)arg)->need;
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && !r->is_needed && i < r->len; i++) {
        e = file_rows_have(db, &r->hashes[i], &r->is_needed);
        if (e == ERR_OK && !r->is_needed)
            e = refs_find(db, &r->hashes[i], &r->is_needed);
    }
    return e;
}

static void end_inspection(enum err e, void *arg)
{
    const struct inspect_op *op = arg;

    op->done(e, op->arg);
}

void store_files_inspect(struct store *s, struct file_inspection *request,
                         store_done_fn *done, void *arg)
{
    struct inspect_op op = {.inspection = request, .done = done, .arg = arg};

    assert(request->len > 0);
    request->answered = 0;
    request->is_last = false;
    store_step_copy(s, STORE_READ, inspect_all, end_inspection, &op, sizeof op);
}

void store_files_need(struct store *s, struct file_need *request,
                      store_done_fn *done, void *arg)
{
    struct inspect_op op = {.need = request, .done = done, .arg = arg};

    request->is_needed = false;
    store_step_copy(s, STORE_READ, find_need, end_inspection, &op, sizeof op);
}
