/* store_find(): one page of the files or blobs, in any order.
 *
 *     loop: copy the request -> the hashes of the page -> store thread: their rows -> loop: respond
 *
 * The hashes are a range of a view. A search for text must read every name instead, so it runs the
 * query that defines the view as a scan. Only the views know which versions are current, so a search
 * for versions passes all hashes from its scan to them. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/hex.h"
#include "base/minmax.h"
#include "store/scan.h"
#include "store/store_int.h"
#include "store/views/current_sql.h"
#include "store/views/views.h"

#define PAGE_MAX 1000
#define TEXT_MAX 1024
#define KEY_MAX NAME_FOLDED_MAX(STORE_NAME_MAX)

struct find_op {
    struct view_job view;
    struct store_search q;
    uint8_t text[NAME_FOLDED_MAX(TEXT_MAX)]; /* in lower case */
    size_t text_len;
    char name[STORE_NAME_MAX + 1];
    struct buf
        scanned; /* of struct hash: the matches of `text`, with `versions` */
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
    uint8_t name[KEY_MAX];
    size_t len = (size_t)sqlite3_value_bytes(v[0]);

    if (len > STORE_NAME_MAX)
        return;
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
    "FROM tags t WHERE t.hash = b.hash AND fits(t.name))"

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

/* Does the request read only some rows of a list? */
static bool is_filtered(const struct find_op *op)
{
    return op->text_len > 0 || op->name[0] != '\0' ||
           op->q.which == STORE_SHADOWED;
}

/* The result is NULL if memory runs out; release it with sqlite3_free(). */
static char *write_query(const struct find_op *op, const char *from)
{
    const char *order = op->q.is_descending ? "DESC" : "ASC";
    sqlite3_str *query = sqlite3_str_new(NULL);

    /* A view is sorted within each state. */
    if (!is_filtered(op) && op->q.state == STORE_ANY) {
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

/* ---- versions --------------------------------------------------------------*/

/* clang-format off */
#define MATCHING_ROWS(list, condition)                                         \
    "FROM (SELECT l.* FROM matches m CROSS JOIN " list " l "                   \
    "ON l.complete IN (0, 1) AND l.hash = m.hash WHERE " condition ")"

/* matches.name and matches.is_current are NULL unless the match is a version of one name. */
static const char all_matches[] = MATCHING_ROWS("file_list", "1");
static const char current_matches[] =
    MATCHING_ROWS("current_list", "m.is_current IS NOT 0");

static const char match_hash_sql[] = "INSERT INTO matches (hash) VALUES (?1)";
static const char match_name_sql[] =
    "INSERT OR IGNORE INTO matches SELECT hash, name, "
    "hash = " CURRENT_VERSION("?1") " FROM claims WHERE name = ?1";
static const char match_shadowed_sql[] =
    "INSERT OR IGNORE INTO matches SELECT hash, name, 0 FROM shadowed";

static const char version_sql[] =
    "SELECT ifnull(m.name, " CURRENT_NAME("?1") "), m.is_current IS NOT 0 "
    "FROM (SELECT 1) LEFT JOIN matches m ON m.hash = ?1";
/* clang-format on */

static enum err fill_matches(const struct find_op *op, struct db *db)
{
    const char *query = op->text_len > 0      ? match_hash_sql
                        : op->name[0] != '\0' ? match_name_sql
                                              : match_shadowed_sql;
    sqlite3_stmt *st = NULL;
    enum err e = ERR_OK;

    if (sqlite3_prepare_v2(db->sql, query, -1, &st, NULL) != SQLITE_OK)
        return ERR_IO;
    if (op->name[0] != '\0')
        sqlite3_bind_blob(st, 1, op->name, (int)strlen(op->name),
                          SQLITE_STATIC);
    if (op->text_len == 0)
        e = db_done(db, st);
    for (size_t at = 0; e == ERR_OK && at < op->scanned.len; at += HASH_SIZE) {
        db_bind_hash(st, 1, (const struct hash *)(op->scanned.ptr + at));
        e = db_done(db, st);
    }
    sqlite3_finalize(st);
    return e;
}

static void read_version(sqlite3_stmt *st, struct store_version *out)
{
    const void *name = sqlite3_column_blob(st, 0);
    size_t len = (size_t)sqlite3_column_bytes(st, 0);

    *out = (struct store_version){.is_current = name != NULL &&
                                                sqlite3_column_int(st, 1) != 0};
    if (name != NULL && len < sizeof out->name)
        memcpy(out->name, name, len);
}

static enum err read_versions(const struct find_op *op, struct db *db)
{
    sqlite3_stmt *st = NULL;
    enum err e = ERR_OK;

    if (sqlite3_prepare_v2(db->sql, version_sql, -1, &st, NULL) != SQLITE_OK)
        return ERR_IO;
    for (size_t i = 0; e == ERR_OK && i < op->len; i++) {
        db_bind_hash(st, 1, &op->items[i].hash);
        e = db_find(db, st);
        if (e == ERR_OK)
            read_version(st, &op->q.versions[i]);
        sqlite3_reset(st);
    }
    sqlite3_finalize(st);
    return e;
}

static void set_totals(const struct store_search *q,
                       const struct list_totals *all,
                       const struct list_totals *current)
{
    if (q->totals == NULL)
        return;
    *q->totals =
        lists_get_totals(q->which == STORE_CURRENT ? current : all, q->state);
    if (q->versions != NULL)
        q->totals->not_current = lists_get_totals(all, q->state).items -
                                 lists_get_totals(current, q->state).items;
}

/* ---- reading the views -----------------------------------------------------*/

static enum err read_matches(struct find_op *op, struct view_data *v)
{
    struct list_totals all = {0}, current = {0};
    enum err e = fill_matches(op, &v->db);

    if (e == ERR_OK)
        e = read_page(op, v->db.sql,
                      op->q.which == STORE_CURRENT ? current_matches
                                                   : all_matches);
    if (e == ERR_OK)
        e = lists_sum(v->db.sql, all_matches, 1, &all);
    if (e == ERR_OK)
        e = lists_sum(v->db.sql, current_matches, 1, &current);
    if (e == ERR_OK)
        set_totals(&op->q, &all, &current);
    return e;
}

static enum err read_list(struct find_op *op, struct view_data *v)
{
    const struct store_search *q = &op->q;
    const char *table = !q->is_named                ? "blob_list"
                        : q->which == STORE_CURRENT ? "current_list"
                                                    : "file_list";
    char from[32];
    enum err e = ERR_OK;

    snprintf(from, sizeof from, "FROM %s", table);
    if (q->sort != STORE_BY_HASH)
        e = lists_sort(v, table, sort_keys[q->sort]);
    set_totals(q, &v->totals, &v->current_totals);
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
    return VIEW_FILES | (depends_on_damage(q) ? VIEW_USAGE : 0) |
           (q->versions != NULL ? VIEW_CURRENT : 0);
}

static enum err read_view(struct job *j, struct view_data *v)
{
    struct find_op *op = to_find(j);
    const struct store_search *q = &op->q;
    enum err e = depends_on_damage(q) ? lists_update_damage(v) : ERR_OK;

    if (e == ERR_OK)
        e = is_filtered(op) ? read_matches(op, v) : read_list(op, v);
    if (e == ERR_OK && q->versions != NULL)
        e = read_versions(op, &v->db);
    if (e == ERR_OK && is_filtered(op))
        e = db_err(&v->db, sqlite3_exec(v->db.sql, "DELETE FROM matches", NULL,
                                        NULL, NULL));
    return e;
}

/* ---- scanning the tables ---------------------------------------------------*/

static enum err keep_hash(sqlite3_stmt *st, void *arg)
{
    struct hash h;
    enum err e = db_column_hash(st, 0, &h);

    return e == ERR_OK ? buf_add(arg, &h, sizeof h) : e;
}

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
    if (e == ERR_OK && op->q.versions != NULL)
        return scan_close(j, sql,
                          scan_rows(sql, "SELECT hash " MATCHING_FILES, false,
                                    keep_hash, &op->scanned));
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
    buf_clear(&op->scanned);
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

static void on_scanned(struct job *j)
{
    struct find_op *op = to_find(j);

    if (j->err == ERR_OK && op->q.versions != NULL)
        views_read(&op->view, choose_views(&op->q), read_view, on_hashes);
    else
        on_hashes(j);
}

static bool copy_versions(struct find_op *op, const struct store_search *q)
{
    size_t len = q->name != NULL ? strlen(q->name) : 0;

    if (q->versions == NULL) {
        op->q.which = STORE_ALL_VERSIONS;
        return true;
    }
    assert(q->is_named);
    assert((len > 0) + (op->text_len > 0) + (q->which == STORE_SHADOWED) <= 1);
    if (len >= sizeof op->name)
        return false;
    if (len > 0)
        memcpy(op->name, q->name, len);
    return true;
}

static bool copy_question(struct find_op *op, const struct store_search *q)
{
    size_t len = q->text != NULL ? strlen(q->text) : 0;

    op->q = *q;
    if (len > TEXT_MAX || q->limit < 1 || q->limit > PAGE_MAX ||
        q->sort > STORE_BY_ADDED || q->state > STORE_PARTIAL)
        return false;
    op->text_len = name_fold(q->text, len, op->text);
    return copy_versions(op, q) &&
           (q->cursor == NULL || read_cursor(op, q->cursor));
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
    buf_init(&op->scanned, SIZE_MAX);
    op->done = done;
    op->arg = arg;
    if (atomic_load(&s->is_closing))
        j->err = ERR_CLOSED;
    else if (!copy_question(op, q))
        j->err = ERR_INVALID;
    if (j->err != ERR_OK)
        job_later(j, answer_search);
    else if (op->text_len > 0)
        job_scan(j, search_tables, on_scanned);
    else
        views_read(&op->view, choose_views(q), read_view, on_hashes);
}
