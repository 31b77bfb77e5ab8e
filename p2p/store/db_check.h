/* Checks of firn.db.
 *
 * SQLite applies the log beside a database even if it is older or newer, which mixes
 * two states. That happens to a copy that was made file by file while a node was
 * writing. So a copy with a log is checked before it is used.
 *
 * A wrong bit in an index or in a document's key hides rows, and no query can notice it. So the
 * whole database is checked in the background after the start: each time while it is
 * small, else once a week. The log reports damage, and store_get_stats() too.
 *
 * Thread: as db.h; integrity_start(): the loop. */
#pragma once

#include <sqlite3.h>

#include "base/err.h"

struct db;
struct store;

/* Check the database if it is a copy that came with a log. ERR_CORRUPT: they are of
 * different moments; `em` says what to do. */
ERR_RESULT enum err db_log_check(struct db *db, struct errmsg *em);

/* Note that this file is no copy. */
ERR_RESULT enum err db_log_settle(struct db *db, struct errmsg *em);

/* The database is refused because of `e`: closing it must not merge the log into it.
 * `em` says what to do when the two do not fit together. */
void db_log_keep(struct db *db, enum err e, struct errmsg *em);

/* [any] Check the pages and indexes of a database, and the entries of its documents. Returns
 * SQLITE_OK, SQLITE_CORRUPT with the reason in `fault`, or the code of another error. */
#define DB_FAULT_SIZE 256
int db_find_fault(sqlite3 *sql, char fault[static DB_FAULT_SIZE]);

/* Call once, when the files have been checked. Without memory nothing is checked. */
void integrity_start(struct store *s);
