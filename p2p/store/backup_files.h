/* The record of a backup's small files, by which a restore finds those that are missing or damaged.
 *
 * The backup's firn.db has the path and the hash of each. A later backup replaces the files before the
 * database, and can be interrupted in between. It therefore first appends the hash of each
 * replacement to the file BACKUP_PENDING_HASHES, which it deletes at its end.
 *
 * Backups of 0.9.0 record no hashes, and earlier ones no paths. `dir` is an open directory. A function
 * that returns an int returns a result code of SQLite, with the message in `db`.
 *
 * Thread: any; blocks. */
#pragma once

#include <sqlite3.h>
#include <stdbool.h>
#include <sys/stat.h>

#include "base/buf.h"
#include "base/err.h"
#include "store/backup.h"

#define BACKUP_PENDING_HASHES "firn.db.new.hashes"

/* Record files of `dir`. `paths` has each path with its NUL. */
ERR_RESULT enum err backup_files_record(sqlite3 *db, int dir,
                                        const struct buf *paths,
                                        struct errmsg *em);
int backup_files_forget(sqlite3 *db);

/* False after an error, and if `db` is NULL. */
bool backup_files_has_hash(sqlite3 *db, const char *path);

/* Durably allow the content of the open file `fd` for the backup in `dir`. As root, a new file gets
 * `owner`. Errors of the file system. */
ERR_RESULT enum err backup_files_allow(int dir, int fd,
                                       const struct stat *owner);

/* Check the file `path` of `dir`, which is the directory `backup` or a copy of it. A file without a
 * recorded hash passes.
 *   ERR_MISMATCH  the file is damaged
 * The other errors are those of the file system. */
ERR_RESULT enum err backup_files_check(sqlite3 *db, int backup, int dir,
                                       const char *path);

/* Add the recorded files that `dir` lacks to `out`. */
int backup_files_list_missing(sqlite3 *db, int dir,
                              struct backup_omissions *out);
