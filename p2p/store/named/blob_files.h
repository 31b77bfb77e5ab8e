/* The files of the cluster's list that stand for one blob, as its deletion needs to know them.
 *
 * Thread: the loop. */
#pragma once

#include "store/file_list/file_entry.h"
#include "store/store.h"

struct blob_files {
    struct hash hash;
    struct node_id self;

    /* The results. */
    bool is_needed; /* by a collection or a document */
    /* If the blob can be a collection of one file, the hash of that file; otherwise `hash`. */
    struct hash only_file;
    /* The current entries that `self` has written, and whose rows hold the blob. Those that hold
     * `only_file` under a name or tag of the blob count too. The caller clears it, also after an error. */
    struct buf own;
    /* Another row that holds the blob: a copy, or a version whose successor is not yet safe. Its name
     * is "" if there is none. */
    struct file_entry other;
};

/* `request` is borrowed until `done`, which runs as for store_step(). The blob need not be local. */
void store_find_blob_files(struct store *s, struct blob_files *request,
                           store_done_fn *done, void *arg);
