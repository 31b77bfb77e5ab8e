/* Naming the files that a backup lacks, or that are damaged in it.
 *
 * A blob is called by its latest name, a tag, its path in a folder, or else its hash. `db` is a copy
 * of firn.db, and `blobs` is its open directory blobs/. A function that returns an int returns a
 * result code of SQLite, with the message in `db`.
 *
 * Thread: any; blocks. */
#pragma once

#include <sqlite3.h>

#include "crypto/hash.h"
#include "store/backup.h"

/* Count one more omission, and copy its name if it is among the first. */
void backup_note_omission(struct backup_omissions *o, const char *name);

/* The same for a blob. */
void backup_note_blob(struct backup_omissions *o, sqlite3 *db, int blobs,
                      const struct hash *h);

/* Add the blobs that the node keeps, but that are incomplete, to `out`. */
int backup_list_incomplete(sqlite3 *db, int blobs,
                           struct backup_omissions *out);
