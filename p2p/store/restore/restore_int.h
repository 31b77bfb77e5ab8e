/* What the files of this folder share. Functions that return an error also set the message.
 *
 * Thread: any; blocks. */
#pragma once

#include <sqlite3.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>

#include "base/err.h"
#include "store/restore/restore.h"
#include "store/restore/target.h"

struct restore_work {
    struct restore *r;
    struct errmsg *em;
    struct restore_target target;
    int from,
        from_lock; /* the backup, and its file "lock"; negative if not open */
    int copy;      /* RESTORE_COPY, likewise */
    sqlite3 *db;   /* in the copy, or NULL */
    uint64_t blob_bytes; /* that the files in blobs/ occupy */
};

/* ---- restore.c ---- */

/* Set `em` to "WHAT NAME: reason" from errno, and translate errno. */
ERR_RESULT enum err restore_failed(struct errmsg *em, const char *what,
                                   const char *name);

/* Is the open directory `dir` the directory `ancestor`, or inside it? */
bool restore_is_inside(int dir, const struct stat *ancestor);

/* Open the subdirectory `name` of `at`. The caller closes `*fd` after success.
 *
 * Root must not follow any link that the node's account has planted. A link is therefore followed
 * only if it belongs to root, to this user, or to the owner of the directory that it leads to. */
ERR_RESULT enum err restore_open_folder(int at, const char *name, int *fd,
                                        struct errmsg *em);

/* ---- copy.c ---- */

/* Copy everything except blobs/, and compute `blob_bytes`. */
ERR_RESULT enum err restore_copy_state(struct restore_work *w);
ERR_RESULT enum err restore_copy_blobs(struct restore_work *w);

/* ---- check.c ---- */

/* Both add what is damaged to `damaged` of struct restore, and fail only if the copy is useless.
 * The first opens `db`, which the caller closes. */
ERR_RESULT enum err restore_check_state(struct restore_work *w);
ERR_RESULT enum err restore_check_blobs(struct restore_work *w);
