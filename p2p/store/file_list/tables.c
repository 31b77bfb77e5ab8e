#include "store/file_list/tables.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "base/text.h"
#include "store/doc_int.h"
#include "store/doc_refs.h"
#include "store/list.h"
#include "store/store_int.h"
#include "store/views/changes.h"

/* The order of FILE_COLUMNS. */
enum file_column {
    COLUMN_NAME,
    COLUMN_VERSION,
    COLUMN_KIND,
    COLUMN_WRITER,
    COLUMN_TIME,
    COLUMN_HASH,
    COLUMN_SIZE,
    COLUMN_MODE,
    COLUMN_MTIME_S,
    COLUMN_MTIME_NS,
    COLUMN_FILE_NAME,
    COLUMN_ENDED /* only in file_former */
};

/* ---- columns ----------------------------------------------------------------*/

static bool is_null(sqlite3_stmt *st, enum file_column at)
{
    return sqlite3_column_type(st, (int)at) == SQLITE_NULL;
}

static bool read_string(sqlite3_stmt *st, enum file_column at, char *out,
                        size_t size)
{
    struct slice bytes = place_column(st, (int)at);

    if (bytes.len >= size)
        return false;
    if (bytes.len > 0)
        memcpy(out, bytes.ptr, bytes.len);
    out[bytes.len] = '\0';
    return true;
}

enum err file_columns_read(sqlite3_stmt *st, struct file_entry *out)
{
    uint64_t kind = db_column_u64(st, COLUMN_KIND);

    memset(out, 0, offsetof(struct file_entry, file_name));
    if (kind > FILE_FOLDER ||
        !read_string(st, COLUMN_NAME, out->name, sizeof out->name) ||
        !read_string(st, COLUMN_FILE_NAME, out->file_name,
                     sizeof out->file_name) ||
        place_column_id(st, COLUMN_WRITER, &out->writer) != ERR_OK)
        return ERR_CORRUPT;
    out->kind = (enum file_entry_kind)kind;
    out->version = db_column_u64(st, COLUMN_VERSION);
    out->time_ms = db_column_u64(st, COLUMN_TIME);
    if (out->kind == FILE_DELETED)
        return ERR_OK;
    out->size = db_column_u64(st, COLUMN_SIZE);
    out->has_mode = !is_null(st, COLUMN_MODE);
    out->mode = (unsigned)db_column_u64(st, COLUMN_MODE) & 0777;
    if (!is_null(st, COLUMN_MTIME_S))
        out->mtime =
            manifest_time_make(sqlite3_column_int64(st, COLUMN_MTIME_S),
                               db_column_u64(st, COLUMN_MTIME_NS));
    return db_column_hash(st, COLUMN_HASH, &out->hash);
}

sqlite3_stmt *file_statement(struct db *db, enum db_statement which,
                             const char *name)
{
    sqlite3_stmt *st = db_stmt(db, which);

    place_bind_bytes(st, 1, slice_of_string(name));
    return st;
}

/* Parameters count from 1, and an unbound one is NULL. */
static sqlite3_stmt *bind_entry(struct db *db, enum db_statement which,
                                const struct file_entry *e)
{
    sqlite3_stmt *st = file_statement(db, which, e->name);

    db_bind_u64(st, COLUMN_VERSION + 1, e->version);
    db_bind_u64(st, COLUMN_KIND + 1, e->kind);
    place_bind_bytes(st, COLUMN_WRITER + 1,
                     (struct slice){e->writer.b, NODE_ID_LEN});
    db_bind_u64(st, COLUMN_TIME + 1, e->time_ms);
    if (e->kind == FILE_DELETED)
        return st;
    db_bind_hash(st, COLUMN_HASH + 1, &e->hash);
    db_bind_u64(st, COLUMN_SIZE + 1, e->size);
    if (e->has_mode)
        db_bind_u64(st, COLUMN_MODE + 1, e->mode);
    if (e->mtime.is_known) {
        sqlite3_bind_int64(st, COLUMN_MTIME_S + 1, e->mtime.s);
        db_bind_u64(st, COLUMN_MTIME_NS + 1, e->mtime.ns);
    }
    if (e->file_name[0] != '\0')
        place_bind_bytes(st, COLUMN_FILE_NAME + 1,
                         slice_of_string(e->file_name));
    return st;
}

static enum err read_first(struct db *db, sqlite3_stmt *st,
                           struct file_entry *out)
{
    enum err e = db_find(db, st);

    if (e == ERR_OK)
        e = file_columns_read(st, out);
    sqlite3_reset(st);
    return e;
}

static enum err walk_entries(struct db *db, sqlite3_stmt *st, file_walk_fn *fn,
                             void *arg)
{
    struct file_entry entry;
    enum err e = ERR_OK;

    while (e == ERR_OK && db_next(db, st, &e)) {
        e = file_columns_read(st, &entry);
        if (e == ERR_OK)
            e = fn(&entry, arg);
    }
    sqlite3_reset(st);
    return e;
}

/* ---- former versions ----------------------------------------------------------*/

enum err file_former_mark(struct db *db, const struct hash *h)
{
    sqlite3_stmt *st = db_stmt(db, DB_FILE_FORMER_MARK);

    db_bind_hash(st, 1, h);
    return db_done(db, st);
}

static enum err add_former(struct db *db, const struct file_entry *ended)
{
    sqlite3_stmt *st = bind_entry(db, DB_FILE_FORMER_PUT, ended);
    enum err e;

    db_bind_u64(st, COLUMN_ENDED + 1, clock_wall_ms());
    e = db_done(db, st);
    return e == ERR_OK ? file_former_mark(db, &ended->hash) : e;
}

enum err file_former_walk(struct db *db, const char *name, uint64_t version,
                          file_former_fn *fn, void *arg)
{
    sqlite3_stmt *st = file_statement(db, DB_FILE_FORMER_WALK, name);
    struct file_entry entry;
    enum err e = ERR_OK;

    db_bind_u64(st, 2, version);
    while (e == ERR_OK && db_next(db, st, &e)) {
        e = file_columns_read(st, &entry);
        if (e == ERR_OK)
            e = fn(&entry, db_column_u64(st, COLUMN_ENDED), arg);
    }
    sqlite3_reset(st);
    return e;
}

enum err file_find_folder(struct db *db, const struct hash *h)
{
    sqlite3_stmt *st = db_stmt(db, DB_FILE_FOLDER_ANY);
    enum err e;

    db_bind_hash(st, 1, h);
    e = db_find(db, st);
    sqlite3_reset(st);
    return e;
}

/* ---- entries ------------------------------------------------------------------*/

static void count_entry(struct file_totals *t, const struct file_entry *e,
                        bool is_added)
{
    struct hash mark;

    file_entry_mark(e, &mark);
    for (size_t i = 0; i < HASH_SIZE; i++)
        t->digest.b[i] ^= mark.b[i];
    if (e->kind != FILE_DELETED)
        t->names += is_added ? 1 : UINT64_MAX;
    t->newest = max_u64(t->newest, e->version);
}

enum err file_entries_get(struct db *db, const char *name,
                          struct file_entry *out)
{
    return read_first(db, file_statement(db, DB_FILE_ENTRY_GET, name), out);
}

enum err file_entries_find_below(struct db *db, const char *folder,
                                 struct file_entry *out)
{
    char begin[FILE_POSITION_SIZE], end[FILE_POSITION_SIZE];
    sqlite3_stmt *st;

    snprintf(begin, sizeof begin, "%s/", folder);
    snprintf(end, sizeof end, "%s%c", folder, '/' + 1);
    st = file_statement(db, DB_FILE_ENTRY_BELOW, begin);
    place_bind_bytes(st, 2, slice_of_string(end));
    return read_first(db, st, out);
}

enum err file_entries_put(struct db *db, const struct file_entry *old,
                          const struct file_entry *new)
{
    enum err e = db_done(db, bind_entry(db, DB_FILE_ENTRY_PUT, new));

    assert(old == NULL || file_entry_compare(old, new) < 0);
    if (e != ERR_OK)
        return e;
    count_entry(&db->tally.files, new, true);
    if (old == NULL)
        return ERR_OK;
    count_entry(&db->tally.files, old, false);
    return old->kind == FILE_DELETED || file_entry_has_same_content(old, new)
               ? ERR_OK
               : add_former(db, old);
}

/* ---- rows ---------------------------------------------------------------------*/

enum err file_rows_get(struct db *db, const char *name, struct file_entry *out)
{
    return read_first(db, file_statement(db, DB_FILE_ROW_GET, name), out);
}

enum err file_rows_walk(struct db *db, const char *from, file_walk_fn *fn,
                        void *arg)
{
    return walk_entries(db, file_statement(db, DB_FILE_ROW_WALK, from), fn,
                        arg);
}

enum err file_rows_walk_hash(struct db *db, const struct hash *h,
                             file_walk_fn *fn, void *arg)
{
    sqlite3_stmt *st = db_stmt(db, DB_FILE_ROW_OF_HASH);

    db_bind_hash(st, 1, h);
    return walk_entries(db, st, fn, arg);
}

enum err file_rows_have(struct db *db, const struct hash *h, bool *out)
{
    sqlite3_stmt *st = db_stmt(db, DB_FILE_ROW_ANY);
    enum err e;

    db_bind_hash(st, 1, h);
    e = db_find(db, st);
    sqlite3_reset(st);
    *out = e == ERR_OK;
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

enum err file_rows_put(struct db *db, const struct file_entry *row, bool is_new)
{
    assert(row->kind != FILE_DELETED);
    db->tally.files.rows += is_new;
    changes_note_label(db, &row->hash);
    return db_done(db, bind_entry(db, DB_FILE_ROW_PUT, row));
}

enum err file_rows_delete(struct db *db, const char *name)
{
    enum err e = db_done(db, file_statement(db, DB_FILE_ROW_DELETE, name));

    if (e == ERR_OK)
        db->tally.files.rows -= (uint64_t)sqlite3_changes(db->sql);
    return e;
}

enum err file_row_keep_as_blob(struct db *db, const struct file_entry *row)
{
    struct slice name = slice_of_string(
        row->file_name[0] != '\0' ? row->file_name : path_last_part(row->name));
    enum err e = row_get(db, &row->hash, &(struct row){0});

    if (e == ERR_OK)
        e = refs_keep(db, &row->hash);
    if (e == ERR_OK && store_name_is_valid(name.ptr, name.len))
        e = name_row_add(db, &row->hash, &name, row->time_ms);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* ---- totals -------------------------------------------------------------------*/

static enum err add_to_totals(const struct file_entry *e, void *arg)
{
    count_entry(arg, e, true);
    return ERR_OK;
}

enum err file_tables_count(struct db *db)
{
    struct file_totals *t = &db->tally.files;
    sqlite3_stmt *st = db_stmt(db, DB_FILE_ROW_COUNT);
    enum err e = db_find(db, st);

    *t = (struct file_totals){.rows = e == ERR_OK ? db_column_u64(st, 0) : 0};
    sqlite3_reset(st);
    if (e == ERR_OK)
        e = walk_entries(db, file_statement(db, DB_FILE_ENTRY_WALK, ""),
                         add_to_totals, t);
    if (e == ERR_OK)
        e = db_meta_get(db, FILE_HOME_META, &t->home);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

struct file_totals store_files_totals(struct store *s)
{
    struct file_totals t;

    pthread_mutex_lock(&s->stats_lock);
    t = s->tally.files;
    pthread_mutex_unlock(&s->stats_lock);
    return t;
}
