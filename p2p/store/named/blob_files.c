#include "store/named/blob_files.h"

#include <string.h>

#include "store/doc_refs.h"
#include "store/file_list/file_list.h"
#include "store/list.h"
#include "store/store_int.h"

struct blob_files_op {
    struct blob_files *request;
    struct db *db;
    store_done_fn *done;
    void *arg;
};

static enum err check_own(const struct blob_files_op *op,
                          const struct file_entry *row, bool *is_own)
{
    struct file_entry current;
    enum err e = file_entries_get(op->db, row->name, &current);

    *is_own = e == ERR_OK && file_entry_has_same_content(&current, row) &&
              node_id_equal(&current.writer, &op->request->self);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err add_row(const struct file_entry *row, void *arg)
{
    const struct blob_files_op *op = arg;
    bool is_own;
    enum err e = check_own(op, row, &is_own);

    if (e != ERR_OK)
        return e;
    if (!is_own)
        op->request->other = *row;
    return is_own ? file_entry_write(row, &op->request->own) : ERR_OK;
}

/* ERR_NOT_FOUND: `name` is neither a tag nor a file name of the blob. */
static enum err find_label(struct db *db, const struct hash *h,
                           const char *name)
{
    sqlite3_stmt *st;
    struct store_tag tag;
    enum err e = tag_row_get(db, name, &tag);

    if (e == ERR_OK ? hash_equal(&tag.hash, h) : e != ERR_NOT_FOUND)
        return e;
    st = db_stmt(db, DB_NAME_TIME);
    db_bind_hash(st, 1, h);
    sqlite3_bind_blob(st, 2, name, (int)strlen(name), SQLITE_STATIC);
    e = db_find(db, st);
    sqlite3_reset(st);
    return e;
}

static enum err add_row_of_only_file(const struct file_entry *row, void *arg)
{
    const struct blob_files_op *op = arg;
    bool is_own = false;
    enum err e = find_label(op->db, &op->request->hash, row->name);

    if (e == ERR_OK)
        e = check_own(op, row, &is_own);
    if (e == ERR_OK && is_own)
        e = file_entry_write(row, &op->request->own);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* The sequence of such a collection has two hashes, and the first one is that of the metadata. Damage must
 * not prevent a deletion. */
static enum err find_only_file(struct db *db, struct blob_files *r)
{
    struct hash children[2];
    struct row row;
    enum err e = row_get(db, &r->hash, &row);

    if (e == ERR_OK && row.size == sizeof children && row.content > 0) {
        e = row_get_content(db, row.content, children, sizeof children);
        if (e == ERR_OK)
            r->only_file = children[1];
    }
    return e == ERR_NOT_FOUND || e == ERR_CORRUPT ? ERR_OK : e;
}

static enum err find_files(struct db *db, void *arg)
{
    struct blob_files_op *op = arg;
    struct blob_files *r = op->request;
    enum err e = find_only_file(db, r);

    op->db = db;
    if (e == ERR_OK)
        e = refs_find(db, &r->hash, &r->is_needed);
    if (e == ERR_OK)
        e = file_rows_walk_hash(db, &r->hash, add_row, op);
    if (e == ERR_OK && !hash_equal(&r->only_file, &r->hash))
        e = file_rows_walk_hash(db, &r->only_file, add_row_of_only_file, op);
    return e;
}

static void end_search(enum err e, void *arg)
{
    const struct blob_files_op *op = arg;

    op->done(e, op->arg);
}

void store_find_blob_files(struct store *s, struct blob_files *request,
                           store_done_fn *done, void *arg)
{
    struct blob_files_op op = {.request = request, .done = done, .arg = arg};

    request->only_file = request->hash;
    request->other.name[0] = '\0';
    buf_init(&request->own, SIZE_MAX);
    store_step_copy(s, STORE_READ, find_files, end_search, &op, sizeof op);
}
