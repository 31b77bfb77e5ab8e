/* The data directory during a restore.
 *
 * A data directory can be a mount point, which cannot be renamed. Its entries are therefore moved
 * one by one, and the names of three subdirectories record the progress:
 *
 *     restore-copy                    the backup is being copied; the node has its former data
 *     restore-copy,  restore-pending  the former entries are moving into restore-pending
 *     restore-ready, restore-pending  the copied entries are moving out of restore-ready
 *     before-restore-TIME             restore-pending after the switch
 *
 * Entries that no node creates (store/data_files.h) are the operator's, and stay in place.
 *
 * A volume is a subdirectory, such as blobs/, that is a link or a mount point. It stays in place,
 * and has hidden subdirectories for its copy and its former entries. The directories above have
 * links to those, so each of them reads like a data directory.
 *
 * Thread: any; blocks. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "base/err.h"
#include "store/restore/restore.h"

#define RESTORE_VOLUMES (RESTORE_PLACES_MAX - 1)

/* The subdirectories that can be volumes. */
extern const char *const restore_volumes[RESTORE_VOLUMES];

struct restore_target {
    char path[PATH_MAX]; /* absolute, without links */
    int root, lock;
    struct stat owner;               /* of `root` */
    bool is_volume[RESTORE_VOLUMES]; /* by restore_volumes */
    bool is_created, is_lock_created, is_locked;
    char lock_text[32]; /* what the lock contained before */
    ssize_t lock_text_len;
};

/* Create the directory if it is missing, and lock it. Call restore_target_close() even after an error.
 *   ERR_INVALID  the directory is a backup, or has other files than those of a node
 *   ERR_BUSY     another process holds the lock */
ERR_RESULT enum err restore_target_open(struct restore_target *t,
                                        const char *path, struct errmsg *em);

/* Is the open directory `dir` the data directory or one of its volumes, or inside one? */
bool restore_target_contains(const struct restore_target *t, int dir);

/* Does the data directory have an entry of the operator at the relative `path`? The copy must lack it. */
bool restore_target_keeps(const struct restore_target *t, const char *path);

/* Find the owner for a new entry of the open directory `dir`. It is the owner of `dir`, because a
 * volume can have another one than the data directory. If that is root, as on a new file system, it
 * is the owner of the data directory. */
void restore_target_owner(const struct restore_target *t, int dir,
                          struct stat *out);

/* Undo an interrupted restore, and create an empty RESTORE_COPY. The caller closes `*copy`. */
ERR_RESULT enum err restore_target_prepare(struct restore_target *t, int *copy,
                                           struct errmsg *em);

/* Flush the copy, and exchange it for the former data. Sets `former` and `earlier` in `r`. */
ERR_RESULT enum err restore_target_switch(struct restore_target *t,
                                          struct restore *r, struct errmsg *em);

/* After a failure that follows restore_target_prepare(): return the former data to its place, and delete
 * the copy. If this fails too, the node may refuse to start until the restore is repeated. */
ERR_RESULT enum err restore_target_undo(struct restore_target *t,
                                        struct errmsg *em);

/* Release the lock. Without `is_restored`, this also removes what restore_target_open() has created. */
void restore_target_close(struct restore_target *t, bool is_restored);
