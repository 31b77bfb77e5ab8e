#include "store/views/lists.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

#include "store/scan.h"

/* The state comes first in every index, so that a page of one state is a range, and a page of both
 * merges two ranges. */
#define LIST_COLUMNS                                                           \
    "complete, hash, name, size, added, folder, files, "                       \
    "PRIMARY KEY (complete, hash)"
#define LIST_IS_CHANGED "complete IN (0, 1) AND hash IN changed"

/* clang-format off */
/* This query does not read the table blobs, so that the values of documents cause no update. */
#define UNSUMMARIZED(hashes)                                                   \
    "SELECT b.hash FROM " hashes " b" NAMED_JOIN                               \
    "WHERE " NAMED_IS_SEQUENCE " AND NOT " NAMED_HAS_FINAL_SUMMARY

#define FILES                                                                  \
    LIST_OF_FILES("b.state > 0 AND (f.hash IS NULL OR "                        \
                  "(f.complete AND f.hash NOT IN damaged))")

static const struct list_table {
    enum view_set view;
    const char *name, *columns, *is_changed;
    const char *all_rows, *changed_rows;
} tables[] = {
    {VIEW_FILES, "file_list", LIST_COLUMNS, LIST_IS_CHANGED,
     FILES, FILES " AND b.hash IN changed"},
    {VIEW_BLOBS, "blob_list", LIST_COLUMNS, LIST_IS_CHANGED,
     LIST_OF_BLOBS, LIST_OF_BLOBS " AND b.hash IN changed"},
    {VIEW_UNSUMMARIZED, "unsummarized", "hash PRIMARY KEY", "hash IN changed",
     NAMED_WITH_PARENTS
     UNSUMMARIZED("(SELECT hash FROM parents UNION SELECT hash FROM summaries "
                  "UNION SELECT hash FROM tags WHERE sequence)"),
     UNSUMMARIZED("changed")},
};

/* Both the folders that were damaged and those that are now count as changed. */
static const char find_damaged_sql[] =
    "INSERT INTO changed SELECT hash FROM damaged;"
    "DELETE FROM damaged;"
    "WITH partial(hash) AS MATERIALIZED "
    "(SELECT hash FROM blobs WHERE state = 0 AND is_child(hash)) "
    "INSERT INTO damaged SELECT f.hash FROM (SELECT 1 FROM partial LIMIT 1) "
    "CROSS JOIN summaries f WHERE f.complete AND " NAMED_CONTAINS("partial") ";"
    "INSERT OR IGNORE INTO changed SELECT hash FROM damaged";
/* clang-format on */

#define TABLES_END (tables + sizeof tables / sizeof *tables)

__attribute__((format(printf, 2, 3))) static enum err
run_sql(struct view_data *v, const char *format, ...)
{
    va_list args;
    char *text;
    int rc;

    va_start(args, format);
    text = sqlite3_vmprintf(format, args);
    va_end(args);
    if (text == NULL)
        return ERR_NOMEM;
    rc = sqlite3_exec(v->db.sql, text, NULL, NULL, NULL);
    sqlite3_free(text);
    return rc == SQLITE_OK ? ERR_OK : ERR_IO;
}

/* ---- SQL functions ---------------------------------------------------------*/

static void sql_fold(sqlite3_context *c, int n, sqlite3_value **v)
{
    uint8_t out[NAME_FOLDED_MAX(STORE_NAME_MAX)];
    size_t len = (size_t)sqlite3_value_bytes(v[0]);

    if (sqlite3_value_type(v[0]) == SQLITE_NULL || len > STORE_NAME_MAX)
        return;
    len = name_fold(sqlite3_value_blob(v[0]), len, out);
    sqlite3_result_blob(c, out, (int)len, SQLITE_TRANSIENT);
}

static void sql_parse_hash(sqlite3_context *c, int n, sqlite3_value **v)
{
    const char *text = (const char *)sqlite3_value_text(v[0]);
    struct hash h;

    if (text != NULL && hash_parse(text, &h) == ERR_OK)
        sqlite3_result_blob(c, &h, sizeof h, SQLITE_TRANSIENT);
}

static void sql_is_child(sqlite3_context *c, int n, sqlite3_value **v)
{
    const struct hash *h = sqlite3_value_blob(v[0]);

    sqlite3_result_int(c, h != NULL && sqlite3_value_bytes(v[0]) == HASH_SIZE &&
                              usage_is_child(sqlite3_user_data(c), h));
}

enum err lists_define_fold(sqlite3 *sql)
{
    return scan_define(sql, "fold", sql_fold, NULL);
}

enum err lists_prepare(struct view_data *v)
{
    enum err e = lists_define_fold(v->db.sql);

    if (e == ERR_OK)
        e = scan_define(v->db.sql, "parse_hash", sql_parse_hash, NULL);
    if (e == ERR_OK)
        e = scan_define(v->db.sql, "is_child", sql_is_child, &v->usage);
    if (e != ERR_OK)
        return e;
    return run_sql(
        v, "PRAGMA query_only = 0; PRAGMA temp_store = MEMORY;"
           "CREATE TEMP TABLE changed (hash PRIMARY KEY) WITHOUT ROWID;"
           "CREATE TEMP TABLE damaged (hash PRIMARY KEY) WITHOUT ROWID");
}

/* ---- totals ----------------------------------------------------------------*/

struct list_sum {
    struct list_totals *totals;
    int64_t sign;
};

static enum err sum_row(sqlite3_stmt *st, void *arg)
{
    const struct list_sum *sum = arg;
    struct list_totals *t = sum->totals;
    bool is_complete = sqlite3_column_int(st, 0) != 0;

    t->by_state[is_complete].items += sum->sign;
    t->by_state[is_complete].folders += sum->sign * sqlite3_column_int(st, 1);
    t->by_state[is_complete].files += sum->sign * sqlite3_column_int(st, 2);
    t->by_state[is_complete].bytes +=
        (__int128)sum->sign * db_column_u64(st, 3);
    return ERR_OK;
}

enum err lists_sum(sqlite3 *sql, const char *from, int sign,
                   struct list_totals *t)
{
    char *query =
        sqlite3_mprintf("SELECT complete, folder, files, size %s", from);
    enum err e = query != NULL ? scan_rows(sql, query, false, sum_row,
                                           &(struct list_sum){t, sign})
                               : ERR_NOMEM;

    sqlite3_free(query);
    return e;
}

struct store_totals lists_get_totals(const struct list_totals *t,
                                     enum store_state state)
{
    struct store_totals out = {0};
    __int128 bytes = 0;

    for (int is_complete = 0; is_complete <= 1; is_complete++) {
        if (state == (is_complete ? STORE_PARTIAL : STORE_COMPLETE))
            continue;
        assert(t->by_state[is_complete].items >= 0);
        out.items += (uint64_t)t->by_state[is_complete].items;
        out.folders += (uint64_t)t->by_state[is_complete].folders;
        out.files += (uint64_t)t->by_state[is_complete].files;
        bytes += t->by_state[is_complete].bytes;
    }
    out.bytes = bytes < INT64_MAX ? (uint64_t)bytes : INT64_MAX;
    return out;
}

/* Add the matching rows of a table to its totals, if it has any. */
static enum err count_rows(struct view_data *v, const struct list_table *t,
                           const char *condition, int sign)
{
    char from[128];

    if (t->view != VIEW_FILES)
        return ERR_OK;
    snprintf(from, sizeof from, "FROM %s WHERE %s", t->name, condition);
    return lists_sum(v->db.sql, from, sign, &v->totals);
}

/* ---- building --------------------------------------------------------------*/

static enum err build_table(struct view_data *v, const struct list_table *t)
{
    enum err e =
        run_sql(v, "CREATE TEMP TABLE %s (%s) WITHOUT ROWID; INSERT INTO %s %s",
                t->name, t->columns, t->name, t->all_rows);

    return e == ERR_OK ? count_rows(v, t, "1", 1) : e;
}

enum err lists_build(struct view_data *v, unsigned views)
{
    enum err e = ERR_OK;

    assert((views & v->built) == 0);
    for (const struct list_table *t = tables; e == ERR_OK && t < TABLES_END;
         t++)
        if (views & t->view)
            e = build_table(v, t);
    return e;
}

enum err lists_sort(struct view_data *v, const char *table, const char *column)
{
    return run_sql(
        v,
        "CREATE INDEX IF NOT EXISTS temp.%s_by_%s ON %s (complete, %s, hash)",
        table, column, table, column);
}

/* ---- updating --------------------------------------------------------------*/

/* Replace the rows whose hashes are in the table `changed`. */
static enum err replace_rows(struct view_data *v, const struct list_table *t)
{
    enum err e = count_rows(v, t, t->is_changed, -1);

    if (e == ERR_OK)
        e = run_sql(v, "DELETE FROM %s WHERE %s; INSERT INTO %s %s", t->name,
                    t->is_changed, t->name, t->changed_rows);
    return e == ERR_OK ? count_rows(v, t, t->is_changed, 1) : e;
}

static bool affects_table(const struct db_change *c, const struct list_table *t)
{
    return c->kind != CHANGE_ROW ||
           (c->row.owner != ROW_DOCS && t->view != VIEW_UNSUMMARIZED);
}

static enum err update_table(struct view_data *v, const struct list_table *t,
                             const struct db_changes *changes)
{
    const struct hash *previous = NULL;
    sqlite3_stmt *st = NULL;
    enum err e = ERR_OK;

    if (sqlite3_prepare_v2(v->db.sql,
                           "INSERT OR IGNORE INTO changed VALUES (?1)", -1, &st,
                           NULL) != SQLITE_OK)
        return ERR_IO;
    for (size_t i = 0; e == ERR_OK && i < changes->len; i++) {
        const struct db_change *c = &changes->at[i];

        if (!affects_table(c, t) ||
            (previous != NULL && hash_equal(previous, &c->hash)))
            continue;
        previous = &c->hash;
        db_bind_hash(st, 1, &c->hash);
        e = db_done(&v->db, st);
    }
    sqlite3_finalize(st);
    if (e != ERR_OK || previous == NULL)
        return e;
    e = replace_rows(v, t);
    return e == ERR_OK ? run_sql(v, "DELETE FROM changed") : e;
}

enum err lists_update(struct view_data *v, const struct db_changes *changes)
{
    enum err e = ERR_OK;

    for (const struct list_table *t = tables; e == ERR_OK && t < TABLES_END;
         t++)
        if (v->built & t->view)
            e = update_table(v, t, changes);
    return e;
}

enum err lists_update_damage(struct view_data *v)
{
    enum err e;

    assert((v->built & VIEW_USAGE) && (v->built & VIEW_FILES));
    e = run_sql(v, "%s", find_damaged_sql);
    for (const struct list_table *t = tables; e == ERR_OK && t < TABLES_END;
         t++)
        if (t->view == VIEW_FILES)
            e = replace_rows(v, t);
    return e == ERR_OK ? run_sql(v, "DELETE FROM changed") : e;
}
