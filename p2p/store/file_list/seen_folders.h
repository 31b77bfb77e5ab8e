/* The highest version of each folder that a client has looked up on this node.
 *
 * Versions only grow, unless the members have lost entries, as in a restore. A consumer has no list
 * that would repair the loss, and a mirror that followed the older version would delete the newer files.
 *
 * Thread: the store thread within a step that writes, unless a function is marked [loop]. */
#pragma once

#include "store/file_list/file_list.h"

/* [loop] Record the version of `folder`, which is copied. `is_outdated`: this node has seen a higher
 * one. Errors of the database; with ERR_NOMEM, `done` may run before the call returns. */
typedef void folder_seen_fn(enum err e, bool is_outdated, void *arg);
void store_see_folder(struct store *s, const struct file_entry *folder,
                      folder_seen_fn *done, void *arg);

/* Replace the recorded version, which is in microseconds like that of an entry. */
ERR_RESULT enum err seen_folders_set(struct db *db, const char *name,
                                     uint64_t version);

/* Call this when the versions of another list begin to apply. */
ERR_RESULT enum err seen_folders_clear(struct db *db);
