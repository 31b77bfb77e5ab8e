/* What a backup checks in its copy of firn.db, before that copy replaces the earlier one.
 *
 * The earlier firn.db may have the last good copy of tags, documents and small blobs. `earlier` is
 * that database, or NULL for a first backup. Its errors count as missing rows, because a damaged
 * backup must not prevent the one that replaces it.
 *
 * Thread: any; blocks. */
#pragma once

#include <sqlite3.h>
#include <stdbool.h>
#include <stdint.h>

/* Was `db` created from nothing after `earlier` was copied? A restored database was not. */
bool backup_db_is_recreated(sqlite3 *db, sqlite3 *earlier);

/* Hash the blobs that are stored in `db`. A damaged or incomplete one gets its bytes from `earlier`,
 * and is counted in `*kept`. If `earlier` lacks it too, it is recorded as damaged.
 * Returns a result code of SQLite, with the message in `db`. */
int backup_db_repair_blobs(sqlite3 *db, sqlite3 *earlier, uint64_t *kept);
