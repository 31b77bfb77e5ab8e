/* Exclusive use of a data directory: the file "lock", and the marker of an unfinished restore.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>

#include "base/err.h"

/* The directories that a restore creates in a data directory; see restore/target.h. */
#define RESTORE_COPY "restore-copy"
#define RESTORE_READY "restore-ready"
#define RESTORE_PENDING "restore-pending" /* the marker */
#define RESTORE_FORMER_PREFIX "before-restore-"

/* Take the lock on the open file "lock", without waiting. Closing `fd` releases it.
 *   ERR_BUSY  another process holds the lock; `em` names its pid */
ERR_RESULT enum err store_lock(int fd, struct errmsg *em);

/* Write this process's pid into the locked file. Returns whether the file still named an
 * earlier process, which has then not ended normally. */
bool store_lock_sign(int fd);

/* ERR_CONFLICT if the open directory `dir` may have a mixture of former and restored data. */
ERR_RESULT enum err store_check_restore(int dir, struct errmsg *em);

/* Both checks, for a process that uses the directory before it opens the store. Nothing is
 * created or written. `*fd` holds the lock, or is negative; the caller closes it, even after an error.
 * Only ERR_BUSY and ERR_CONFLICT are reported, and other errors are left to store_open(). */
ERR_RESULT enum err store_lock_early(const char *path, int *fd,
                                     struct errmsg *em);
