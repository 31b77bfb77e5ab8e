/* The three tables of the list of files. Only the store includes this header.
 *
 * Thread: the store thread, within a transaction where something changes. These functions maintain
 * db->tally.files. */
#pragma once

#include "store/db.h"
#include "store/file_list/file_list.h"

/* The name of the row of `meta` that has the list's home. */
#define FILE_HOME_META "files_home"

/* [any] Read the FILE_COLUMNS of the statement's present row. ERR_CORRUPT */
ERR_RESULT enum err file_columns_read(sqlite3_stmt *st, struct file_entry *out);

/* [any] Get a statement whose first parameter is a name. `name` is borrowed while the statement runs. */
sqlite3_stmt *file_statement(struct db *db, enum db_statement which,
                             const char *name);

/* Find a name below `folder` that is not deleted. ERR_NOT_FOUND */
ERR_RESULT enum err file_entries_find_below(struct db *db, const char *folder,
                                            struct file_entry *out);

/* `old` is the stored entry of that name, or NULL. A version that ends is recorded as a former one. */
ERR_RESULT enum err file_entries_put(struct db *db,
                                     const struct file_entry *old,
                                     const struct file_entry *new);

/* These two change only the table, and not the hold on the content. */
ERR_RESULT enum err file_rows_put(struct db *db, const struct file_entry *row,
                                  bool is_new);
ERR_RESULT enum err file_rows_delete(struct db *db, const char *name);

/* Does a row have this hash? */
ERR_RESULT enum err file_rows_have(struct db *db, const struct hash *h,
                                   bool *out);

/* Keep the content of a row as a blob, under its file name. The row itself stays. */
ERR_RESULT enum err file_row_keep_as_blob(struct db *db,
                                          const struct file_entry *row);

/* Update the mark that places a blob among the last to be evicted. */
ERR_RESULT enum err file_former_mark(struct db *db, const struct hash *h);

/* [any] The version of an import at the present time; see FILE_IMPORTS_END. Defined in upkeep.c. */
uint64_t file_rank_of_import(void);

/* Compute db->tally.files from the tables. */
ERR_RESULT enum err file_tables_count(struct db *db);
