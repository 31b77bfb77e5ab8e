/* Derives the content fields of an entry of the list of files from content on this node.
 *
 * Thread: the loop. */
#pragma once

#include "store/file_list/file_entry.h"
#include "store/store.h"

/* How the hash is interpreted. */
enum describe_as {
    DESCRIBE_BLOB,   /* a file; this reads one row and no content */
    DESCRIBE_FOLDER, /* a collection, which becomes a folder */
    /* A collection. If its only entry is a top-level file, the entry describes that file: `hash`, `mode`,
     * `mtime` and `file_name` become those of the file. Otherwise it becomes a folder. */
    DESCRIBE_COLLECTION,
    /* DESCRIBE_COLLECTION if the store or the list of files knows the blob as a collection, and otherwise DESCRIBE_BLOB. */
    DESCRIBE_ANY
};

/* Set `kind` and `size` from the content of entry->hash. The files of a folder are registered as its
 * children, so that a row keeps them. Other fields change only as DESCRIBE_COLLECTION says, and none changes
 * after an error. `entry` is borrowed until `done`, which runs once, and inside the call only with ERR_NOMEM.
 *   ERR_NOT_FOUND  the content is not complete on this node
 *   ERR_PARSE      the blob is not a collection
 *   ERR_IO, ERR_CORRUPT, ERR_NO_SPACE, ERR_NOMEM, ERR_CLOSED */
void file_describe(struct store *s, struct file_entry *entry,
                   enum describe_as as, store_done_fn *done, void *arg);
