/* Changes of the whole list: a new home, wrong dates, and the end of former versions. */
#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "store/file_list/old_names.h"
#include "store/file_list/seen_folders.h"
#include "store/file_list/tables.h"
#include "store/store_int.h"

#define EXPIRED_MAX 1000 /* former versions in one step */

struct upkeep {
    int64_t home;
    enum file_move how;
    struct node_id self;
    bool has_more;
    store_done_fn *done;
    void *arg;
};

static void end_upkeep(enum err e, void *arg)
{
    const struct upkeep *u = arg;

    u->done(e == ERR_OK && u->has_more ? ERR_AGAIN : e, u->arg);
}

uint64_t file_rank_of_import(void)
{
    return sub_or_zero(FILE_IMPORTS_END, max_u64(clock_wall_ms(), 1));
}

/* ---- a new home -----------------------------------------------------------------*/

static enum err keep_as_blob(const struct file_entry *row, void *db)
{
    return file_row_keep_as_blob(db, row);
}

static enum err turn_rows_into_blobs(struct db *db)
{
    enum err e = file_rows_walk(db, "", keep_as_blob, db);

    return e == ERR_OK ? db_exec(db, "DELETE FROM file_rows", NULL) : e;
}

static enum err turn_rows_into_imports(struct db *db,
                                       const struct node_id *self)
{
    char id[NODE_ID_HEX_SIZE], sql[192];
    enum err e = db_meta_set(db, OLD_NAMES_JOINED_META, 1);

    node_id_hex(self, id);
    snprintf(sql, sizeof sql,
             "UPDATE file_rows SET version = %" PRIu64 ", writer = x'%s'",
             file_rank_of_import(), id);
    return e == ERR_OK ? db_exec(db, sql, NULL) : e;
}

static enum err move_list(struct db *db, void *arg)
{
    const struct upkeep *u = arg;
    enum err e = db_meta_set(db, FILE_HOME_META, u->home);

    if (e == ERR_OK && u->how == FILE_MOVE_BLOBS)
        e = turn_rows_into_blobs(db);
    if (e == ERR_OK && u->how == FILE_MOVE_IMPORTS)
        e = turn_rows_into_imports(db, &u->self);
    if (e == ERR_OK && u->how != FILE_MOVE_ALL)
        e = seen_folders_clear(db);
    if (e == ERR_OK && u->how != FILE_MOVE_ALL)
        e = db_exec(db,
                    "DELETE FROM file_entries;"
                    "INSERT INTO file_entries SELECT * FROM file_rows",
                    NULL);
    return e == ERR_OK ? file_tables_count(db) : e;
}

void store_files_move(struct store *s, int64_t home, enum file_move how,
                      const struct node_id *self, store_done_fn *done,
                      void *arg)
{
    struct upkeep u = {
        .home = home, .how = how, .self = *self, .done = done, .arg = arg};

    store_step_copy(s, STORE_WRITE, move_list, end_upkeep, &u, sizeof u);
}

/* ---- entries from the future ------------------------------------------------------*/

static enum err demote_entries(struct db *db, void *arg)
{
    static const char *const tables[] = {"file_entries", "file_rows"};
    const uint64_t now_ms = clock_wall_ms(), rank = file_rank_of_import();
    enum err e = ERR_OK;
    char sql[192];

    for (size_t i = 0; i < sizeof tables / sizeof *tables && e == ERR_OK; i++) {
        snprintf(sql, sizeof sql,
                 "UPDATE %s SET version = %" PRIu64 ", time_ms = %" PRIu64
                 " WHERE version > %" PRIu64,
                 tables[i], rank, now_ms, now_ms * 1000 + FILE_DRIFT_US);
        e = db_exec(db, sql, NULL);
    }
    return e == ERR_OK ? file_tables_count(db) : e;
}

void store_files_demote(struct store *s, store_done_fn *done, void *arg)
{
    struct upkeep u = {.done = done, .arg = arg};

    store_step_copy(s, STORE_WRITE, demote_entries, end_upkeep, &u, sizeof u);
}

/* ---- former versions ---------------------------------------------------------------*/

static enum err expire_former(struct db *db, void *arg)
{
    sqlite3_stmt *st = db_stmt(db, DB_FILE_FORMER_EXPIRE);
    struct upkeep *u = arg;
    enum err e = ERR_OK;
    size_t expired = 0;
    struct hash h;

    db_bind_u64(st, 1, sub_or_zero(clock_wall_ms(), FILE_FORMER_MS));
    db_bind_u64(st, 2, EXPIRED_MAX);
    /* SQLite has deleted all rows before it returns the first. */
    while (e == ERR_OK && db_next(db, st, &e)) {
        expired++;
        e = db_column_hash(st, 0, &h);
        if (e == ERR_OK)
            e = file_former_mark(db, &h);
    }
    sqlite3_reset(st);
    u->has_more = expired == EXPIRED_MAX;
    return e;
}

void store_files_expire(struct store *s, store_done_fn *done, void *arg)
{
    struct upkeep u = {.done = done, .arg = arg};

    store_step_copy(s, STORE_WRITE, expire_former, end_upkeep, &u, sizeof u);
}
