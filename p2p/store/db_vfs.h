/* The layer between SQLite and its files. A write that finds no room is tried again with
 * the reserve (room.h), and the writes of a commit go to the log in long runs.
 *
 * Thread: that of the connection which uses it. */
#pragma once

#include <sqlite3.h>
#include <stdbool.h>

#include "base/buf.h"
#include "base/err.h"

struct mapping;
struct room;

/* The methods of one kind of file: ours, and SQLite's below them. */
struct db_file_kind {
    sqlite3_io_methods methods;
    const sqlite3_io_methods *real;
    struct db_vfs *owner;
};

struct db_vfs {
    sqlite3_vfs vfs; /* `zName` is for sqlite3_open_v2() */
    char name[32];
    struct room *room; /* borrowed; NULL: not registered */
    struct db_file_kind main, log, others;
    int index; /* descriptor of the index of the log; -1. It is closed last, since
                  that ends the locks that SQLite has on the file. */
    struct mapping *
        *regions; /* of the index, as far as SQLite has mapped them */
    size_t regions_len;
    enum err err; /* of the last call that failed, as the system said it */
    bool
        is_powersafe; /* else SQLite pads a commit after its flush: no gathering */
    bool is_committing;
    struct buf gathered;       /* bytes of the log that are not written yet, */
    sqlite3_int64 gathered_at; /* and their offset */
};

/* Until db_vfs_clear() it must stay where it is. ERR_INTERNAL */
ERR_RESULT enum err db_vfs_init(struct db_vfs *v, struct room *room);
void db_vfs_clear(struct db_vfs *v); /* also when zeroed */

/* Around a COMMIT. `is_done`: it has succeeded; else it must be rolled back. */
void db_vfs_begin_commit(struct db_vfs *v);
void db_vfs_end_commit(struct db_vfs *v, bool is_done);
