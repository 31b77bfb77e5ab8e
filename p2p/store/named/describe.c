/* store_describe_files(): one query for all rows, and one for their parents. The hashes are bound
 * as one value, which the table `wanted` splits. */
#include <stdlib.h>
#include <string.h>

#include "store/named/named.h"
#include "store/named/named_sql.h"
#include "store/scan.h"
#include "store/store_int.h"

/* The table children has no index by child. Up to this many look-ups by parent and child are
 * cheaper than a scan of a large table. */
#define LOOK_UPS_MAX 100000

#define WANTED                                                                 \
    "places(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM places "               \
    "WHERE (i + 1) * 32 < length(?1)), wanted(i, hash) AS MATERIALIZED "       \
    "(SELECT i, substr(?1, i * 32 + 1, 32) FROM places) "

/* clang-format off */
static const char rows_sql[] =
    "WITH RECURSIVE " WANTED
    "SELECT w.i, " NAMED_NAME ", f.single, " NAMED_IS_COMPLETE ", f.files, "
    NAMED_SIZE ", ifnull(f.held, b.held), "
    "ifnull(f.allocated, b.held - b.holes), f.last, "
    NAMED_IS_SEQUENCE ", b.owner = 3, " NAMED_IS_LISTED ", "
    "b.added_ms, "
    "(SELECT group_concat(name, char(10)) FROM tags WHERE hash = b.hash) "
    "FROM wanted w CROSS JOIN blobs b ON b.hash = w.hash" NAMED_JOIN;

/* A folder that is listed itself comes last, so it replaces a folder inside it. */
#define PARENT_ROWS(pairs)                                                     \
    "SELECT i, b.hash, " NAMED_NAME " FROM (" pairs ") "                       \
    "CROSS JOIN blobs b ON b.hash = parent" NAMED_JOIN                         \
    "ORDER BY b.owner <> 1, b.added_ms"

static const char parents_by_look_up_sql[] =
    NAMED_WITH_PARENTS ", " WANTED
    PARENT_ROWS("SELECT i, parent FROM parents p CROSS JOIN wanted w "
                "CROSS JOIN children ON parent = p.hash AND child = w.hash");

static const char parents_by_scan_sql[] =
    "WITH RECURSIVE " WANTED
    PARENT_ROWS("SELECT i, parent FROM children CROSS JOIN wanted w "
                "ON w.hash = child WHERE +child IN (SELECT hash FROM wanted)");
/* clang-format on */

struct describe_op {
    struct job job;
    struct store_file *files;
    size_t len;
    store_done_fn *done;
    void *arg;
};

typedef enum err row_fn(sqlite3_stmt *st, struct store_file *file);

static void read_name(sqlite3_stmt *st, int at,
                      char out[static STORE_NAME_MAX + 1])
{
    const void *name = sqlite3_column_blob(st, at);
    size_t len = (size_t)sqlite3_column_bytes(st, at);

    if (name == NULL || len > STORE_NAME_MAX)
        len = 0;
    else
        memcpy(out, name, len);
    out[len] = '\0';
}

static bool has_value(sqlite3_stmt *st, int at)
{
    return sqlite3_column_type(st, at) != SQLITE_NULL;
}

static enum err read_file(sqlite3_stmt *st, struct store_file *file)
{
    struct store_summary *f = &file->summary;
    bool has_summary = has_value(st, 4);
    const char *tags = (const char *)sqlite3_column_text(st, 13);

    file->is_found = true;
    file->is_sequence = sqlite3_column_int(st, 9) != 0;
    file->is_counted = has_summary || !file->is_sequence;
    file->is_cached = sqlite3_column_int(st, 10) != 0;
    file->is_listed = sqlite3_column_int(st, 11) != 0;
    file->added_ms = db_column_u64(st, 12);
    read_name(st, 1, f->name);
    f->is_single = !file->is_sequence || sqlite3_column_int(st, 2) != 0;
    f->is_complete = sqlite3_column_int(st, 3) != 0;
    f->files = has_summary ? db_column_u64(st, 4) : 1;
    f->is_sized = file->is_counted && has_value(st, 5);
    f->bytes = db_column_u64(st, 5);
    f->held_bytes = db_column_u64(st, 6);
    f->allocated_bytes = db_column_u64(st, 7);
    f->last = f->hash;
    if (tags != NULL && (file->tags = strdup(tags)) == NULL)
        return ERR_NOMEM;
    return has_summary ? db_column_hash(st, 8, &f->last) : ERR_OK;
}

static enum err read_parent(sqlite3_stmt *st, struct store_file *file)
{
    file->has_parent = true;
    read_name(st, 2, file->parent_name);
    return db_column_hash(st, 1, &file->parent);
}

/* Run `query` for the files at the `len` indexes in `which`. */
static enum err run_for(struct describe_op *op, sqlite3 *sql, const char *query,
                        const size_t *which, size_t len, row_fn *on_row)
{
    struct hash *hashes = calloc(len, sizeof *hashes);
    sqlite3_stmt *st = NULL;
    enum err e = hashes != NULL ? ERR_OK : ERR_NOMEM;
    int rc = SQLITE_DONE;

    for (size_t i = 0; e == ERR_OK && i < len; i++)
        hashes[i] = op->files[which[i]].summary.hash;
    if (e == ERR_OK &&
        (sqlite3_prepare_v2(sql, query, -1, &st, NULL) != SQLITE_OK ||
         sqlite3_bind_blob64(st, 1, hashes, len * sizeof *hashes,
                             SQLITE_STATIC) != SQLITE_OK))
        e = ERR_IO;
    while (e == ERR_OK && (rc = sqlite3_step(st)) == SQLITE_ROW)
        e = on_row(st, &op->files[which[db_column_u64(st, 0)]]);
    sqlite3_finalize(st);
    free(hashes);
    return e == ERR_OK && rc != SQLITE_DONE ? ERR_IO : e;
}

/* Returns 0 after an error, which the next query then reports. */
static uint64_t count_parents(sqlite3 *sql)
{
    sqlite3_stmt *st = NULL;
    uint64_t count = 0;

    if (sqlite3_prepare_v2(sql,
                           NAMED_WITH_PARENTS "SELECT count(hash) FROM parents",
                           -1, &st, NULL) == SQLITE_OK &&
        sqlite3_step(st) == SQLITE_ROW)
        count = db_column_u64(st, 0);
    sqlite3_finalize(st);
    return count;
}

static bool needs_parent(const struct store_file *file)
{
    return file->is_found && !file->is_listed;
}

static enum err find_parents(struct job *j)
{
    struct describe_op *op = LIST_ENTRY(j, struct describe_op, job);
    size_t *which = calloc(op->len, sizeof *which), len = 0;
    sqlite3 *sql = NULL;
    enum err e = which != NULL ? scan_open(j, &sql) : ERR_NOMEM;

    for (size_t i = 0; e == ERR_OK && i < op->len; i++)
        if (needs_parent(&op->files[i]))
            which[len++] = i;
    if (len > 0)
        e = run_for(op, sql,
                    count_parents(sql) * len <= LOOK_UPS_MAX
                        ? parents_by_look_up_sql
                        : parents_by_scan_sql,
                    which, len, read_parent);
    free(which);
    return scan_close(j, sql, e);
}

/* On a worker. */
static enum err describe_files(struct job *j)
{
    struct describe_op *op = LIST_ENTRY(j, struct describe_op, job);
    size_t *which = calloc(op->len, sizeof *which);
    sqlite3 *sql = NULL;
    enum err e =
        which != NULL ? db_open_reader(j->store->db_file, &sql) : ERR_NOMEM;

    for (size_t i = 0; e == ERR_OK && i < op->len; i++)
        which[i] = i;
    if (e == ERR_OK)
        e = run_for(op, sql, rows_sql, which, op->len, read_file);
    sqlite3_close(sql);
    free(which);
    return e;
}

static void refresh_blob(struct store *s, struct store_summary *f)
{
    struct store_item item = {.hash = f->hash,
                              .size = f->bytes,
                              .held_bytes = f->held_bytes,
                              .allocated_bytes = f->allocated_bytes,
                              .complete = f->is_complete};

    item_refresh(s, &item);
    f->bytes = item.size;
    f->held_bytes = item.held_bytes;
    f->allocated_bytes = item.allocated_bytes;
    f->is_complete = item.complete;
    f->is_sized = item.complete || item.size > 0;
}

static void answer_describe(struct job *j)
{
    struct describe_op *op = LIST_ENTRY(j, struct describe_op, job);

    for (size_t i = 0; j->err == ERR_OK && i < op->len; i++)
        if (op->files[i].is_found && !op->files[i].is_sequence)
            refresh_blob(j->store, &op->files[i].summary);
    op->done(j->err, op->arg);
    op_free(op);
}

static void on_rows_read(struct job *j)
{
    struct describe_op *op = LIST_ENTRY(j, struct describe_op, job);

    for (size_t i = 0; j->err == ERR_OK && i < op->len; i++) {
        if (needs_parent(&op->files[i])) {
            job_scan(j, find_parents, answer_describe);
            return;
        }
    }
    answer_describe(j);
}

void store_describe_files(struct store *s, struct store_file *files, size_t len,
                          store_done_fn *done, void *arg)
{
    struct describe_op *op = op_new(s, sizeof *op);

    if (op == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    op->files = files;
    op->len = len;
    op->done = done;
    op->arg = arg;
    if (op->job.err != ERR_OK || len == 0)
        job_later(&op->job, answer_describe);
    else
        job_work(&op->job, describe_files, on_rows_read);
}
