#include "store/backup_db.h"

#include <inttypes.h>
#include <stdio.h>

#include "crypto/tree.h"
#include "store/db.h"
#include "store/store.h"

enum err backup_db_error(sqlite3 *db, const char *what, struct errmsg *em)
{
    int rc = sqlite3_errcode(db) & 0xff;

    err_set(em, "%s: %s", what, sqlite3_errmsg(db));
    return rc == SQLITE_FULL                             ? ERR_NO_SPACE
           : rc == SQLITE_NOMEM                          ? ERR_NOMEM
           : rc == SQLITE_BUSY                           ? ERR_BUSY
           : rc == SQLITE_CORRUPT || rc == SQLITE_NOTADB ? ERR_CORRUPT
                                                         : ERR_IO;
}

/* ---- the history of a database ----------------------------------------------*/

/* `*out` is 0 without such a row. */
static bool read_meta(sqlite3 *db, const char *name, int64_t *out)
{
    sqlite3_stmt *st = NULL;
    bool is_read =
        sqlite3_prepare_v2(db, "SELECT value FROM meta WHERE name = ?1", -1,
                           &st, NULL) == SQLITE_OK &&
        sqlite3_bind_text(st, 1, name, -1, SQLITE_STATIC) == SQLITE_OK &&
        sqlite3_step(st) == SQLITE_ROW;

    *out = is_read ? sqlite3_column_int64(st, 0) : 0;
    sqlite3_finalize(st);
    return is_read;
}

/* Each database draws its transfer_tag when it is created. */
bool backup_db_is_recreated(sqlite3 *db, sqlite3 *earlier)
{
    int64_t ours, theirs;

    return earlier != NULL && read_meta(db, "transfer_tag", &ours) &&
           read_meta(earlier, "transfer_tag", &theirs) && ours != theirs;
}

int backup_db_note_restore(sqlite3 *db, int64_t state_s)
{
    char sql[256];

    snprintf(sql, sizeof sql,
             "REPLACE INTO meta VALUES ('restore_tag', random() | 1), "
             "('restored_state_s', %" PRId64 ")",
             state_s);
    return sqlite3_exec(db, sql, NULL, NULL, NULL);
}

/* Every backup after a restore has that restore's tag. */
bool backup_db_is_rolled_back(sqlite3 *db, sqlite3 *earlier, int64_t earlier_s)
{
    int64_t ours, theirs, state_s;

    if (earlier == NULL || !read_meta(db, "restore_tag", &ours) ||
        !read_meta(db, "restored_state_s", &state_s))
        return false;
    (void)read_meta(earlier, "restore_tag", &theirs);
    return ours != theirs && earlier_s > state_s;
}

/* ---- blobs that are stored in the database --------------------------------*/

/* Does column `i` have the content of this hash? */
static bool has_content(sqlite3_stmt *st, int i, const struct hash *h)
{
    const void *bytes = sqlite3_column_blob(st, i);
    struct hash found;

    hash_bytes(bytes != NULL ? bytes : "", (size_t)sqlite3_column_bytes(st, i),
               &found);
    return hash_equal(&found, h);
}

/* Leaves `find` on the row with the bytes. */
static bool find_intact(sqlite3_stmt *find, const struct hash *h)
{
    if (find == NULL)
        return false;
    sqlite3_reset(find);
    sqlite3_bind_blob(find, 1, h->b, HASH_SIZE, SQLITE_TRANSIENT);
    return sqlite3_step(find) == SQLITE_ROW && has_content(find, 0, h);
}

int backup_db_mark_damaged(sqlite3 *db, const struct hash *h)
{
    char hex[HASH_TEXT_SIZE], sql[512];

    hash_format(h, hex);
    /* Old layouts lack this column. */
    snprintf(sql, sizeof sql, "UPDATE blobs SET holes = 0 WHERE hash = x'%s'",
             hex);
    (void)sqlite3_exec(db, sql, NULL, NULL, NULL);
    snprintf(sql, sizeof sql,
             "DELETE FROM content WHERE id = "
             "(SELECT content FROM blobs WHERE hash = x'%s');"
             "UPDATE blobs SET state = 0, held = 0, content = NULL "
             "WHERE hash = x'%s';"
             "REPLACE INTO meta VALUES ('damaged:%s', 1)",
             hex, hex, hex);
    return sqlite3_exec(db, sql, NULL, NULL, NULL);
}

static int restore_content(sqlite3 *db, const char *hex, sqlite3_stmt *found)
{
    int size = sqlite3_column_bytes(found, 0);
    sqlite3_stmt *add;
    char sql[512];
    int rc = sqlite3_prepare_v2(db, "INSERT INTO content (bytes) VALUES (?1)",
                                -1, &add, NULL);

    if (rc != SQLITE_OK)
        return rc;
    sqlite3_bind_value(add, 1, sqlite3_column_value(found, 0));
    sqlite3_step(add);
    rc = sqlite3_finalize(add);
    if (rc != SQLITE_OK)
        return rc;
    snprintf(sql, sizeof sql,
             "UPDATE blobs SET state = 2, proven = 1, size = %d, held = %d, "
             "content = last_insert_rowid() WHERE hash = x'%s';"
             "DELETE FROM held WHERE hash = x'%s';"
             "DELETE FROM meta WHERE name = 'damaged:%s'",
             size, size, hex, hex, hex);
    return sqlite3_exec(db, sql, NULL, NULL, NULL);
}

/* `row` has the columns of SMALL_BLOBS. */
static int repair_blob(sqlite3 *db, sqlite3_stmt *row, sqlite3_stmt *find,
                       uint64_t *kept)
{
    bool is_complete = sqlite3_column_int(row, 1) != 0;
    char hex[HASH_TEXT_SIZE];
    struct hash h;
    int rc = SQLITE_OK;

    if (db_column_hash(row, 0, &h) != ERR_OK ||
        (is_complete && has_content(row, 2, &h)))
        return SQLITE_OK;
    hash_format(&h, hex);
    if (is_complete)
        rc = backup_db_mark_damaged(db, &h);
    if (rc != SQLITE_OK || !find_intact(find, &h))
        return rc;
    ++*kept;
    return restore_content(db, hex, find);
}

/* A node turns a damaged blob into a partial one, whose size it may then no longer know. */
#define SMALL_BLOBS                                                            \
    "SELECT hash, state > 0, bytes FROM blobs LEFT JOIN content c "            \
    "ON c.id = content WHERE content > 0 OR (state = 0 AND size <= ?1)"

int backup_db_repair_blobs(sqlite3 *db, sqlite3 *earlier, uint64_t *kept)
{
    sqlite3_stmt *rows, *find = NULL;
    int rc = sqlite3_prepare_v2(db, SMALL_BLOBS, -1, &rows, NULL);

    if (rc != SQLITE_OK)
        return rc;
    if (earlier != NULL)
        (void)sqlite3_prepare_v2(earlier,
                                 "SELECT bytes FROM blobs JOIN content c "
                                 "ON c.id = content WHERE hash = ?1",
                                 -1, &find, NULL);
    sqlite3_bind_int(rows, 1, STORE_INLINE_MAX);
    while (rc == SQLITE_OK && (rc = sqlite3_step(rows)) == SQLITE_ROW)
        rc = repair_blob(db, rows, find, kept);
    sqlite3_finalize(find);
    sqlite3_finalize(rows);
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

/* ---- the summary ---------------------------------------------------------*/

#define COUNT_BLOBS                                                            \
    "SELECT count(*), total(size) FROM blobs WHERE state > 0 AND "

/* The files of collections have the same owner as the values of documents, which are not
 * counted. Old layouts have no collections. */
int backup_db_count_blobs(sqlite3 *db, uint64_t *blobs, uint64_t *bytes)
{
    bool has_children = sqlite3_exec(db, "SELECT 1 FROM children LIMIT 0", NULL,
                                     NULL, NULL) == SQLITE_OK;
    const char *sql = has_children ? COUNT_BLOBS
                          "(owner <> 1 OR hash IN (SELECT child FROM children))"
                                   : COUNT_BLOBS "owner <> 1";
    sqlite3_stmt *st;
    int rc = sqlite3_prepare_v2(db, sql, -1, &st, NULL);

    if (rc != SQLITE_OK)
        return rc;
    if (sqlite3_step(st) == SQLITE_ROW) {
        *blobs = (uint64_t)sqlite3_column_int64(st, 0);
        *bytes = (uint64_t)sqlite3_column_double(st, 1);
    }
    return sqlite3_finalize(st);
}
