/* The checks of a copy of firn.db, before a backup or a restore uses that copy.
 *
 * The earlier firn.db may have the last good copy of tags, documents and small blobs. `earlier` is
 * that database, or NULL for a first backup. Its errors count as missing rows, because a damaged
 * backup must not prevent the one that replaces it.
 *
 * A function that returns an int returns a result code of SQLite, with the message in `db`.
 *
 * Thread: any; blocks. */
#pragma once

#include <sqlite3.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"

/* Translate the latest error of `db`, and set `em` to "WHAT: message". */
ERR_RESULT enum err backup_db_error(sqlite3 *db, const char *what,
                                    struct errmsg *em);

/* Was `db` created from nothing after `earlier` was copied? A restored database was not. */
bool backup_db_is_recreated(sqlite3 *db, sqlite3 *earlier);

/* Record that `db` is being restored, and has the state of this Unix time in seconds. */
int backup_db_note_restore(sqlite3 *db, int64_t state_s);
/* Has `db` been restored since `earlier` was written at `earlier_s`, and to an older state? */
bool backup_db_is_rolled_back(sqlite3 *db, sqlite3 *earlier, int64_t earlier_s);

/* Hash the blobs that are stored in `db`. A damaged or incomplete one gets its bytes from `earlier`,
 * and is counted in `*kept`. If `earlier` lacks it too, it is recorded as damaged. */
int backup_db_repair_blobs(sqlite3 *db, sqlite3 *earlier, uint64_t *kept);

/* Record a blob as partial and damaged, so that a node repairs it. The blob must not be in a pack. */
int backup_db_mark_damaged(sqlite3 *db, const struct hash *h);

/* Count the complete blobs and their bytes, without the values of documents. */
int backup_db_count_blobs(sqlite3 *db, uint64_t *blobs, uint64_t *bytes);
