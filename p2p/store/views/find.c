/* store_find(): one page of the files or blobs, in any order.
 *
 *     loop: copy the request -> the hashes of the page -> store thread: their rows -> loop: respond
 *
 * The hashes are a range of a view. A search for text must read every name instead, so it runs the
 * query that defines the view as a scan. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/hex.h"
#include "base/minmax.h"
#include "store/file_list/file_entry.h"
#include "store/scan.h"
#include "store/store_int.h"
#include "store/views/views.h"

#define PAGE_MAX 1000
#define TEXT_MAX 1024
#define KEY_MAX NAME_FOLDED_MAX(STORE_NAME_MAX)

struct find_op {
    struct view_job view;
    struct store_search q;
    uint8_t text[NAME_FOLDED_MAX(TEXT_MAX)]; /* in lower case */
    size_t text_len;
    bool has_after;
    uint8_t after_key[KEY_MAX];
    size_t after_key_len;
    struct hash after;
    store_found_fn *done;
    void *arg;
    struct store_item *items;
    size_t len;
    char cursor[STORE_CURSOR_SIZE];
    bool more;
};

static struct find_op *to_find(struct job *j)
{
    return LIST_ENTRY(j, struct find_op, view.job);
}

/* ---- functions that the query calls ----------------------------------------*/

/* fits(name): does it hold the text that is searched for? */
static void sql_fits(sqlite3_context *c, int n, sqlite3_value **v)
{
    const struct find_op *op = sqlite3_user_data(c);
    uint8_t name[NAME_FOLDED_MAX(FILE_NAME_MAX)];
    size_t len = (size_t)sqlite3_value_bytes(v[0]);

    if (len == 0 || len > FILE_NAME_MAX) {
        sqlite3_result_int(c, 0);
        return;
    }
    len = name_fold(sqlite3_value_blob(v[0]), len, name);
    sqlite3_result_int(c, memmem(name, len, op->text, op->text_len) != NULL);
}

/* starts(hash): do its digits begin with the text? */
static void sql_starts(sqlite3_context *c, int n, sqlite3_value **v)
{
    const struct find_op *op = sqlite3_user_data(c);
    char hex[HASH_TEXT_SIZE];
    struct hash h;

    if ((size_t)sqlite3_value_bytes(v[0]) != sizeof h)
        return;
    memcpy(&h, sqlite3_value_blob(v[0]), sizeof h);
    hash_format(&h, hex);
    sqlite3_result_int(c, op->text_len < sizeof hex &&
                              memcmp(hex, op->text, op->text_len) == 0);
}

/* ---- the query -------------------------------------------------------------*/

static const char *const sort_keys[] = {
    [STORE_BY_HASH] = "x''",
    [STORE_BY_NAME] = "name",
    [STORE_BY_SIZE] = "size",
    [STORE_BY_ADDED] = "added",
};

#define FITS                                                                   \
    "starts(b.hash) OR EXISTS (SELECT 1 FROM names n "                         \
    "WHERE n.hash = b.hash AND fits(n.name)) OR EXISTS (SELECT 1 "             \
    "FROM tags t WHERE t.hash = b.hash AND fits(t.name)) OR EXISTS "           \
    "(SELECT 1 FROM file_rows r WHERE r.hash = b.hash AND "                    \
    "(fits(r.name) OR fits(r.file_name)))"

/* A folder also matches by the names of its top-level entries. */
/* clang-format off */
#define MATCHING_FILES                                                         \
    "FROM (WITH fitting(hash) AS MATERIALIZED "                                \
    "(SELECT hash FROM names WHERE fits(name)) "                               \
    LIST_OF_FILES(NAMED_IS_COMPLETE) " AND (" FITS                             \
    " OR fits(ifnull(" NAMED_REQUESTED_NAME ", ''))"                           \
    " OR (f.name IS NOT NULL AND fits(f.name))"                                \
    " OR (NOT f.single AND " NAMED_CONTAINS("fitting") ")))"

static const char matching_blobs[] = "FROM (" LIST_OF_BLOBS " AND (" FITS "))";
/* clang-format on */

static void append_range(sqlite3_str *query, const struct find_op *op,
                         const char *from, enum store_state state)
{
    static const char *const filters[] = {[STORE_ANY] = "1",
                                          [STORE_COMPLETE] = "complete = 1",
                                          [STORE_PARTIAL] = "complete = 0"};
    const char *key = sort_keys[op->q.sort];
    const char *after = op->q.is_descending ? "<" : ">";

    sqlite3_str_appendf(query, "SELECT hash, %s %s WHERE %s", key, from,
                        filters[state]);
    if (op->has_after && op->q.sort == STORE_BY_HASH)
        sqlite3_str_appendf(query, " AND hash %s ?2", after);
    else if (op->has_after)
        sqlite3_str_appendf(query, " AND (%s, hash) %s (?1, ?2)", key, after);
}

/* The result is NULL if memory runs out; release it with sqlite3_free(). */
static char *write_query(const struct find_op *op, const char *from)
{
    const char *order = op->q.is_descending ? "DESC" : "ASC";
    sqlite3_str *query = sqlite3_str_new(NULL);

    /* A view is sorted within each state. */
    if (op->text_len == 0 && op->q.state == STORE_ANY) {
        append_range(query, op, from, STORE_PARTIAL);
        sqlite3_str_appendall(query, " UNION ALL ");
        append_range(query, op, from, STORE_COMPLETE);
    } else {
        append_range(query, op, from, op->q.state);
    }
    sqlite3_str_appendall(query, " ORDER BY ");
    if (op->q.sort != STORE_BY_HASH)
        sqlite3_str_appendf(query, "2 %s, ", order);
    sqlite3_str_appendf(query, "1 %s LIMIT ?3", order);
    return sqlite3_str_finish(query);
}

static void bind_after(const struct find_op *op, sqlite3_stmt *st)
{
    char number[24] = "";

    db_bind_hash(st, 2, &op->after);
    sqlite3_bind_int64(st, 3, (sqlite3_int64)op->q.limit + 1);
    if (op->q.sort == STORE_BY_HASH || op->q.sort == STORE_BY_NAME) {
        sqlite3_bind_blob(st, 1, op->after_key, (int)op->after_key_len,
                          SQLITE_STATIC);
    } else {
        memcpy(number, op->after_key,
               op->after_key_len < sizeof number ? op->after_key_len : 0);
        sqlite3_bind_int64(st, 1, strtoll(number, NULL, 10));
    }
}

/* "<key in hex>.<hash>" */
static void write_cursor(struct find_op *op, sqlite3_stmt *st)
{
    const uint8_t *key = sqlite3_column_blob(st, 1);
    size_t len = (size_t)sqlite3_column_bytes(st, 1);
    size_t n = hex_format(key, min_u64(len, KEY_MAX), op->cursor);

    op->cursor[n++] = '.';
    hash_format(&op->items[op->len - 1].hash, op->cursor + n);
}

static bool read_cursor(struct find_op *op, const char *text)
{
    const char *dot = strchr(text, '.');
    size_t len = strcspn(text, ".");

    if (dot == NULL || len / 2 > KEY_MAX ||
        hex_parse(text, len, op->after_key) != ERR_OK ||
        hash_parse_len(dot + 1, strlen(dot + 1), &op->after) != ERR_OK)
        return false;
    op->after_key_len = len / 2;
    op->has_after = true;
    return true;
}

static enum err read_hashes(struct find_op *op, sqlite3_stmt *st)
{
    int rc;

    bind_after(op, st);
    while ((rc = sqlite3_step(st)) == SQLITE_ROW) {
        enum err e;

        op->more = op->len == op->q.limit;
        if (op->more)
            return ERR_OK;
        e = db_column_hash(st, 0, &op->items[op->len].hash);
        if (e != ERR_OK)
            return e;
        op->len++;
        if (op->len == op->q.limit)
            write_cursor(op, st);
    }
    return rc == SQLITE_DONE ? ERR_OK : ERR_IO;
}

static enum err read_page(struct find_op *op, sqlite3 *sql, const char *from)
{
    char *query = write_query(op, from);
    sqlite3_stmt *st = NULL;
    enum err e = ERR_IO;

    op->items = calloc(op->q.limit, sizeof *op->items);
    if (query == NULL || op->items == NULL)
        e = ERR_NOMEM;
    else if (sqlite3_prepare_v2(sql, query, -1, &st, NULL) == SQLITE_OK)
        e = read_hashes(op, st);
    sqlite3_finalize(st);
    sqlite3_free(query);
    return e;
}

/* ---- reading the views -----------------------------------------------------*/

static enum err read_list(struct find_op *op, struct view_data *v)
{
    const struct store_search *q = &op->q;
    const char *table = q->is_named ? "file_list" : "blob_list";
    char from[32];
    enum err e = ERR_OK;

    snprintf(from, sizeof from, "FROM %s", table);
    if (q->sort != STORE_BY_HASH)
        e = lists_sort(v, table, sort_keys[q->sort]);
    if (q->totals != NULL)
        *q->totals = lists_get_totals(&v->totals, q->state);
    return e == ERR_OK ? read_page(op, v->db.sql, from) : e;
}

static bool depends_on_damage(const struct store_search *q)
{
    return q->is_named && q->state != STORE_ANY;
}

static unsigned choose_views(const struct store_search *q)
{
    if (!q->is_named)
        return VIEW_BLOBS;
    return VIEW_FILES | (depends_on_damage(q) ? VIEW_USAGE : 0);
}

static enum err read_view(struct job *j, struct view_data *v)
{
    struct find_op *op = to_find(j);
    enum err e = depends_on_damage(&op->q) ? lists_update_damage(v) : ERR_OK;

    return e == ERR_OK ? read_list(op, v) : e;
}

/* ---- scanning the tables ---------------------------------------------------*/

static enum err search_tables(struct job *j)
{
    struct find_op *op = to_find(j);
    const char *from = op->q.is_named ? MATCHING_FILES : matching_blobs;
    struct list_totals totals = {0};
    sqlite3 *sql;
    enum err e = scan_open(j, &sql);

    if (e == ERR_OK)
        e = lists_define_fold(sql);
    if (e == ERR_OK)
        e = scan_define(sql, "fits", sql_fits, op);
    if (e == ERR_OK)
        e = scan_define(sql, "starts", sql_starts, op);
    if (e == ERR_OK)
        e = read_page(op, sql, from);
    if (e == ERR_OK && op->q.totals != NULL) {
        e = lists_sum(sql, from, 1, &totals);
        *op->q.totals = lists_get_totals(&totals, op->q.state);
    }
    return scan_close(j, sql, e);
}

/* ---- rows and the answer ---------------------------------------------------*/

/* The page omits blobs that were deleted after the search. */
static enum err read_found(struct job *j, struct db *db)
{
    struct find_op *op = to_find(j);
    size_t found = op->len;

    op->len = 0;
    for (size_t i = 0; i < found; i++) {
        struct store_item item = {0};
        enum err e = item_read(db, &op->items[i].hash, &item);

        if (e == ERR_OK)
            op->items[op->len++] = item;
        else if (e != ERR_NOT_FOUND)
            return e;
    }
    return ERR_OK;
}

static void answer_search(struct job *j)
{
    struct find_op *op = to_find(j);
    enum err e = j->err;

    if (e == ERR_OK) {
        for (size_t i = 0; i < op->len; i++)
            item_refresh(j->store, &op->items[i]);
        op->done(e, op->items, op->len, op->more ? op->cursor : NULL, op->arg);
    } else {
        op->done(e, NULL, 0, NULL, op->arg);
    }
    items_free(op->items, op->len);
    job_end(j);
    free(op);
}

static void on_hashes(struct job *j)
{
    if (j->err == ERR_OK && !to_find(j)->q.is_named) {
        job_db_read(j, read_found, answer_search);
        return;
    }
    if (j->err != ERR_OK)
        to_find(j)->len = 0; /* hashes own nothing */
    answer_search(j);
}

static bool copy_question(struct find_op *op, const struct store_search *q)
{
    size_t len = q->text != NULL ? strlen(q->text) : 0;

    op->q = *q;
    if (len > TEXT_MAX || q->limit < 1 || q->limit > PAGE_MAX ||
        q->sort > STORE_BY_ADDED || q->state > STORE_PARTIAL)
        return false;
    op->text_len = name_fold(q->text, len, op->text);
    return q->cursor == NULL || read_cursor(op, q->cursor);
}

void store_find(struct store *s, const struct store_search *q,
                store_found_fn *done, void *arg)
{
    struct find_op *op = calloc(1, sizeof *op);
    struct job *j;

    if (op == NULL) {
        done(ERR_NOMEM, NULL, 0, NULL, arg);
        return;
    }
    j = &op->view.job;
    job_init(j, s);
    j->is_cancelled = q->is_cancelled;
    op->done = done;
    op->arg = arg;
    if (atomic_load(&s->is_closing))
        j->err = ERR_CLOSED;
    else if (!copy_question(op, q))
        j->err = ERR_INVALID;
    if (j->err != ERR_OK)
        job_later(j, answer_search);
    else if (op->text_len > 0)
        job_scan(j, search_tables, on_hashes);
    else
        views_read(&op->view, choose_views(q), read_view, on_hashes);
}
