/* Checks of firn.db: of a copy that has a log, before it is used; and of the whole
 * database, in the background.
 *
 * The database knows the number of its own file (inode). A file with another number is
 * a copy. Only a copy with a log is worth reading every page before the start. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/log.h"
#include "store/db_check.h"
#include "store/doc_int.h"
#include "store/store_int.h"

/* ---- a copy with a log ------------------------------------------------------*/

static const char *path_of(const struct db *db)
{
    return sqlite3_db_filename(db->sql, "main");
}

/* Opening the database makes an empty log, which does not count. */
static bool has_log(const struct db *db)
{
    struct stat st;

    return stat(sqlite3_filename_wal(path_of(db)), &st) == 0 && st.st_size > 0;
}

/* The first column of the first row, as a number and as text. */
static bool query_first(struct db *db, const char *sql, int64_t *number,
                        char *text, size_t len)
{
    sqlite3_stmt *st;
    bool found;

    if (sqlite3_prepare_v2(db->sql, sql, -1, &st, NULL) != SQLITE_OK)
        return false;
    found = sqlite3_step(st) == SQLITE_ROW;
    if (found) {
        const unsigned char *value = sqlite3_column_text(st, 0);

        snprintf(text, len, "%s", value != NULL ? (const char *)value : "");
        *number = sqlite3_column_int64(st, 0);
    }
    sqlite3_finalize(st);
    return found;
}

/* Older versions did not note the number; their data count as no copy. */
static bool is_copy(struct db *db)
{
    int64_t noted = 0;
    char text[32];
    struct stat st;

    return query_first(db, "SELECT value FROM meta WHERE name = 'file'", &noted,
                       text, sizeof text) &&
           stat(path_of(db), &st) == 0 && (int64_t)st.st_ino != noted;
}

enum err db_log_check(struct db *db, struct errmsg *em)
{
    char text[128] = "";
    int64_t number;

    if (!has_log(db) || !is_copy(db))
        return ERR_OK;
    log_info(LOG_STORE, "checking the database, because it was copied "
                        "together with its write-ahead log");
    if (query_first(db, "PRAGMA quick_check(1)", &number, text, sizeof text) &&
        strcmp(text, "ok") == 0)
        return ERR_OK;
    log_error(LOG_STORE, "the copied database is damaged: %s", text);
    return ERR_CORRUPT;
}

void db_log_keep(struct db *db, enum err e, struct errmsg *em)
{
    if (!has_log(db))
        return;
    sqlite3_db_config(db->sql, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
    if (e == ERR_CORRUPT)
        err_set(
            em,
            "firn.db and its log firn.db-wal do not match, which can happen if "
            "the files were copied while the node was running; use a backup "
            "made by `firn backup`, or a copy of a stopped node");
}

enum err db_log_settle(struct db *db, struct errmsg *em)
{
    char sql[96];
    struct stat st;

    if (stat(path_of(db), &st) != 0)
        return ERR_OK; /* the next start checks it again */
    snprintf(sql, sizeof sql, "REPLACE INTO meta VALUES ('file', %" PRId64 ")",
             (int64_t)st.st_ino);
    return db_exec(db, sql, em);
}

/* ---- the whole database: on a connection of its own, so that no request waits -----*/

#define SMALL_BYTES (UINT64_C(64) << 20) /* less than a second */
#define PAUSE_MS (UINT64_C(7) * 86400 * 1000)
#define STEPS 10000 /* of SQLite's machine between two calls of is_closing() */

struct integrity {
    struct job job;
    char path[4096];
    bool is_due;
    char fault[DB_FAULT_SIZE]; /* "": none */
};

static struct integrity *to_integrity(struct job *j)
{
    return LIST_ENTRY(j, struct integrity, job);
}

static void end_check(struct job *j)
{
    struct integrity *in = to_integrity(j);

    job_end(j);
    free(in);
}

static enum err note_time(struct job *j, struct db *db)
{
    (void)j;
    return db_meta_set(db, "checked_ms", (int64_t)clock_wall_ms());
}

void store_report_db_damage(struct store *s, const char *fault)
{
    if (!atomic_exchange(&s->is_db_damaged, true))
        log_error(LOG_STORE,
                  "firn.db is damaged: %s; lists may be incomplete. "
                  "Check the disk and restore firn.db from a backup",
                  fault);
}

static void pages_checked(struct job *j)
{
    struct integrity *in = to_integrity(j);

    if (in->fault[0] != '\0')
        store_report_db_damage(j->store, in->fault);
    if (j->err == ERR_OK && in->fault[0] == '\0')
        job_db_write(j, note_time, end_check);
    else
        end_check(j);
}

static int is_closing(void *arg)
{
    return atomic_load(&((struct store *)arg)->is_closing);
}

static int find_page_fault(sqlite3 *sql, char fault[static DB_FAULT_SIZE])
{
    sqlite3_stmt *st = NULL;
    const char *text;
    int rc =
        sqlite3_prepare_v2(sql, "PRAGMA integrity_check(1)", -1, &st, NULL);

    if (rc == SQLITE_OK)
        rc = sqlite3_step(st);
    if (rc == SQLITE_ROW) {
        text = (const char *)sqlite3_column_text(st, 0);
        rc = text == NULL              ? SQLITE_NOMEM
             : strcmp(text, "ok") == 0 ? SQLITE_OK
                                       : SQLITE_CORRUPT;
        if (rc == SQLITE_CORRUPT)
            snprintf(fault, DB_FAULT_SIZE, "%s", text);
    } else if ((rc & 0xff) == SQLITE_CORRUPT) {
        snprintf(fault, DB_FAULT_SIZE, "%s", sqlite3_errmsg(sql));
        rc = SQLITE_CORRUPT;
    }
    sqlite3_finalize(st);
    return rc;
}

/* The columns of doc_entry_read(), and the document's id. */
#define ENTRIES                                                                \
    "SELECT author, key, timestamp, size, hash, mark, id "                     \
    "FROM doc_entries JOIN docs USING (doc)"

static bool is_entry_intact(sqlite3_stmt *st)
{
    struct slice id = place_column(st, 6);
    struct doc_entry entry;
    struct node_id doc;

    if (id.len != sizeof doc.b || doc_entry_read(st, false, &entry) != ERR_OK)
        return false;
    memcpy(doc.b, id.ptr, sizeof doc.b);
    return doc_entry_is_intact(&entry, &doc);
}

int db_find_fault(sqlite3 *sql, char fault[static DB_FAULT_SIZE])
{
    sqlite3_stmt *st = NULL;
    int rc = find_page_fault(sql, fault);

    if (rc == SQLITE_OK)
        rc = sqlite3_prepare_v2(sql, ENTRIES, -1, &st, NULL);
    if (rc != SQLITE_OK)
        return rc;
    do
        rc = sqlite3_step(st);
    while (rc == SQLITE_ROW && is_entry_intact(st));
    sqlite3_finalize(st);
    if (rc != SQLITE_ROW)
        return rc == SQLITE_DONE ? SQLITE_OK : rc;
    snprintf(fault, DB_FAULT_SIZE, DB_FAULT_ENTRY);
    return SQLITE_CORRUPT;
}

static enum err check_pages(struct job *j)
{
    struct integrity *in = to_integrity(j);
    sqlite3 *sql = NULL;
    int rc = sqlite3_open_v2(in->path, &sql,
                             SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX, NULL);

    if (rc == SQLITE_OK) {
        sqlite3_progress_handler(sql, STEPS, is_closing, j->store);
        rc = db_find_fault(sql, in->fault);
    }
    sqlite3_close(sql);
    return rc == SQLITE_OK ? ERR_OK : ERR_IO;
}

static void plan_made(struct job *j)
{
    if (j->err == ERR_OK && to_integrity(j)->is_due)
        job_background(j, check_pages, pages_checked);
    else
        end_check(j);
}

static enum err plan_check(struct job *j, struct db *db)
{
    struct integrity *in = to_integrity(j);
    const char *path = path_of(db);
    uint64_t now = clock_wall_ms();
    int64_t last = 0;
    struct stat st;
    enum err e = db_meta_get(db, "checked_ms", &last);

    if (e != ERR_OK && e != ERR_NOT_FOUND)
        return e;
    snprintf(in->path, sizeof in->path, "%s", path);
    in->is_due = stat(path, &st) == 0 &&
                 ((uint64_t)st.st_size <= SMALL_BYTES || (uint64_t)last > now ||
                  now - (uint64_t)last >= PAUSE_MS);
    return ERR_OK;
}

void integrity_start(struct store *s)
{
    struct integrity *in = calloc(1, sizeof *in);

    if (in == NULL)
        return;
    job_init(&in->job, s);
    job_db_read(&in->job, plan_check, plan_made);
}
