#include "store/backup_files.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/io.h"
#include "store/backup_db.h"
#include "store/backup_names.h"
#include "store/clone.h"
#include "store/db.h"
#include "store/file_hasher.h"

#define RECORDS "meta WHERE name > 'backup:' AND name < 'backup;'"

static bool is_never_stopped(void *arg)
{
    return false;
}

static enum err hash_open_file(int fd, struct hash *out)
{
    struct file_hasher hasher = {.is_stopped = is_never_stopped};

    return file_hasher_run(&hasher, fd, out);
}

static enum err hash_path(int dir, const char *path, struct hash *out)
{
    int fd = openat(dir, path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    enum err e;

    if (fd < 0)
        return err_from_errno(errno);
    e = hash_open_file(fd, out);
    close(fd);
    return e;
}

/* ---- the record in firn.db ------------------------------------------------*/

int backup_files_forget(sqlite3 *db)
{
    return sqlite3_exec(db, "DELETE FROM " RECORDS, NULL, NULL, NULL);
}

static enum err record_file(sqlite3_stmt *st, int dir, const char *path,
                            struct errmsg *em)
{
    struct hash h;
    enum err e = hash_path(dir, path, &h);

    if (e != ERR_OK) {
        err_set(em, "read the copy of %.80s: %s", path, err_text(e));
        return e;
    }
    sqlite3_bind_text(st, 1, path, -1, SQLITE_STATIC);
    sqlite3_bind_blob(st, 2, h.b, HASH_SIZE, SQLITE_TRANSIENT);
    sqlite3_step(st);
    return sqlite3_reset(st) == SQLITE_OK
               ? ERR_OK
               : backup_db_error(sqlite3_db_handle(st), "write firn.db", em);
}

enum err backup_files_record(sqlite3 *db, int dir, const struct buf *paths,
                             struct errmsg *em)
{
    sqlite3_stmt *st;
    enum err e = ERR_OK;

    if (sqlite3_exec(db, "BEGIN", NULL, NULL, NULL) != SQLITE_OK ||
        backup_files_forget(db) != SQLITE_OK ||
        sqlite3_prepare_v2(db, "INSERT INTO meta VALUES ('backup:' || ?1, ?2)",
                           -1, &st, NULL) != SQLITE_OK)
        return backup_db_error(db, "write firn.db", em);
    for (size_t at = 0; e == ERR_OK && at < paths->len;) {
        const char *path = (const char *)paths->ptr + at;

        at += strlen(path) + 1;
        e = record_file(st, dir, path, em);
    }
    sqlite3_finalize(st);
    if (e == ERR_OK &&
        sqlite3_exec(db, "COMMIT", NULL, NULL, NULL) != SQLITE_OK)
        e = backup_db_error(db, "write firn.db", em);
    return e;
}

static bool find_hash(sqlite3 *db, const char *path, struct hash *out)
{
    sqlite3_stmt *st = NULL;
    bool is_found =
        db != NULL &&
        sqlite3_prepare_v2(
            db, "SELECT value FROM meta WHERE name = 'backup:' || ?1", -1, &st,
            NULL) == SQLITE_OK &&
        sqlite3_bind_text(st, 1, path, -1, SQLITE_STATIC) == SQLITE_OK &&
        sqlite3_step(st) == SQLITE_ROW && db_column_hash(st, 0, out) == ERR_OK;

    sqlite3_finalize(st);
    return is_found;
}

bool backup_files_has_hash(sqlite3 *db, const char *path)
{
    struct hash h;

    return find_hash(db, path, &h);
}

int backup_files_list_missing(sqlite3 *db, int dir,
                              struct backup_omissions *out)
{
    sqlite3_stmt *st;
    int rc = sqlite3_prepare_v2(db, "SELECT substr(name, 8) FROM " RECORDS, -1,
                                &st, NULL);

    if (rc != SQLITE_OK)
        return rc;
    while (sqlite3_step(st) == SQLITE_ROW) {
        const char *path = (const char *)sqlite3_column_text(st, 0);

        if (path != NULL && faccessat(dir, path, F_OK, 0) != 0)
            backup_note_omission(out, path);
    }
    return sqlite3_finalize(st);
}

/* ---- the hashes of an unfinished backup -----------------------------------*/

/* An append that has failed can leave a part of a hash, which is overwritten. */
static enum err append_hash(int fd, const struct hash *h)
{
    struct stat st;
    enum err e;

    if (fstat(fd, &st) != 0)
        return err_from_errno(errno);
    e = io_write_at(fd, h->b, HASH_SIZE,
                    (uint64_t)st.st_size / HASH_SIZE * HASH_SIZE);
    return e == ERR_OK && fsync(fd) != 0 ? err_from_errno(errno) : e;
}

enum err backup_files_allow(int dir, int fd, const struct stat *owner)
{
    struct hash h;
    enum err e = hash_open_file(fd, &h);
    int pending;

    if (e != ERR_OK)
        return e;
    pending = openat(dir, BACKUP_PENDING_HASHES,
                     O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (pending < 0)
        return err_from_errno(errno);
    e = clone_owner(pending, "", owner) ? append_hash(pending, &h)
                                        : err_from_errno(errno);
    close(pending);
    return e == ERR_OK && fsync(dir) != 0 ? err_from_errno(errno) : e;
}

static bool is_allowed(int backup, const struct hash *h)
{
    int fd = openat(backup, BACKUP_PENDING_HASHES,
                    O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    struct hash allowed;
    bool is_found = false;

    if (fd < 0)
        return false;
    while (!is_found && read(fd, allowed.b, HASH_SIZE) == HASH_SIZE)
        is_found = hash_equal(&allowed, h);
    close(fd);
    return is_found;
}

enum err backup_files_check(sqlite3 *db, int backup, int dir, const char *path)
{
    struct hash recorded, found;
    enum err e;

    if (!find_hash(db, path, &recorded))
        return ERR_OK;
    e = hash_path(dir, path, &found);
    if (e != ERR_OK)
        return e;
    return hash_equal(&found, &recorded) || is_allowed(backup, &found)
               ? ERR_OK
               : ERR_MISMATCH;
}
