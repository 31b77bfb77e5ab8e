/* The files of collections: references to them, and what is held of them.
 *
 * Collections have up to millions of files, so everything happens in steps. */
#include <stdlib.h>
#include <string.h>

#include "store/blob_int.h"
#include "store/doc_int.h"
#include "store/doc_refs.h"
#include "store/store_int.h"

/* Rows of one step: some milliseconds. */
#define CHANGE_ROWS 500
#define READ_ROWS 2000

/* ---- adding ---------------------------------------------------------------*/

struct children_op {
    struct store *store;
    struct hash parent;
    struct hash *hashes;
    size_t len, at;
    struct hash partial[CHANGE_ROWS]; /* by their rows, of this step */
    size_t partial_len;
    bool is_missing;
    struct hash missing;
    store_children_fn *done;
    void *arg;
};

static enum err add_row(struct db *db, const struct hash *parent,
                        const struct hash *child)
{
    sqlite3_stmt *st = db_stmt(db, DB_CHILD_ADD);
    enum err e;

    db_bind_hash(st, 1, parent);
    db_bind_hash(st, 2, child);
    e = db_done(db, st);
    return e == ERR_OK && sqlite3_changes(db->sql) > 0 ? refs_add(db, child)
                                                       : e;
}

static void note_missing(struct children_op *op, const struct hash *h)
{
    if (op->is_missing)
        return;
    op->is_missing = true;
    op->missing = *h;
}

/* A by-product belongs to the collection from now on. */
static enum err take_blob(struct children_op *op, struct db *db,
                          const struct hash *child)
{
    struct row old, new;
    enum err e = row_get(db, child, &old);

    if (e == ERR_NOT_FOUND) {
        if (!hash_equal(child, &HASH_EMPTY))
            note_missing(op, child);
        return ERR_OK;
    }
    if (e == ERR_OK && old.state == ROW_PARTIAL)
        op->partial[op->partial_len++] = *child;
    if (e != ERR_OK || old.used_ms == 0)
        return e;
    new = old;
    new.owner = ROW_DOCS;
    new.used_ms = 0;
    return row_put(db, child, &old, &new);
}

static enum err add_children(struct db *db, void *arg)
{
    struct children_op *op = arg;
    size_t end =
        op->len - op->at < CHANGE_ROWS ? op->len : op->at + CHANGE_ROWS;
    struct row row;
    enum err e = row_get(db, &op->parent, &row);

    for (; op->at < end && e == ERR_OK; op->at++) {
        e = add_row(db, &op->parent, &op->hashes[op->at]);
        if (e == ERR_OK)
            e = take_blob(op, db, &op->hashes[op->at]);
    }
    return e;
}

/* A handle that is being filled is newer than its row. */
static void check_partial(struct children_op *op)
{
    for (size_t i = 0; i < op->partial_len; i++) {
        const struct blob *b = table_peek(op->store, &op->partial[i]);

        if (b == NULL || !blob_is_complete(b))
            note_missing(op, &op->partial[i]);
    }
    op->partial_len = 0;
}

static void children_added(enum err e, void *arg)
{
    struct children_op *op = arg;

    check_partial(op);
    if (e == ERR_OK && op->at < op->len) {
        store_step(op->store, STORE_WRITE, add_children, children_added, op);
        return;
    }
    if (op->done != NULL)
        op->done(e, e == ERR_OK && op->is_missing ? &op->missing : NULL,
                 op->arg);
    free(op->hashes);
    free(op);
}

void store_set_children(struct store *s, const struct hash *parent,
                        const struct hash *hashes, size_t len,
                        store_children_fn *done, void *arg)
{
    struct children_op *op = calloc(1, sizeof *op);
    struct hash *copy = malloc((len > 0 ? len : 1) * sizeof *copy);

    if (op == NULL || copy == NULL) {
        free(op);
        free(copy);
        if (done != NULL)
            done(ERR_NOMEM, NULL, arg);
        return;
    }
    if (len > 0)
        memcpy(copy, hashes, len * sizeof *copy);
    *op = (struct children_op){.store = s,
                               .parent = *parent,
                               .hashes = copy,
                               .len = len,
                               .done = done,
                               .arg = arg};
    store_step(s, STORE_WRITE, add_children, children_added, op);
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
    for (size_t i = 0; i < len && e == ERR_OK; i++)
        e = refs_remove(db, &hashes[i]);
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
