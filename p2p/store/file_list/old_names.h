/* The file names and tags of a store from before layout 8, as entries of the list of files.
 *
 * Layout 8 leaves a *position* in the table `meta`: the names after it still have to be imported. An
 * import may be repeated, so the position advances only after the entries are committed.
 *
 * Thread: the store thread. Each function belongs into a step of store_step(). */
#pragma once

#include "store/file_list/file_list.h"

#define OLD_NAMES_BATCH 1000

/* The rows of `meta` with the position, and with the fact that the node has joined a cluster since. */
#define OLD_NAMES_META "files_import"
#define OLD_NAMES_JOINED_META "files_joined"

struct old_names {
    /* Set by the caller. */
    struct node_id self;
    bool is_clock_set; /* a time that is far ahead of the clock is wrong */

    /* Imports for store_files_write(). A collection is a FILE_FOLDER, whose size is an estimate. */
    struct file_put puts[OLD_NAMES_BATCH];
    size_t len;
    size_t unfit; /* tags and own names that cannot become files */
    char last[STORE_NAME_MAX + 1]; /* the next position; "": no name is left */
};

/* Read the names after the position. ERR_NOT_FOUND: the import has ended, or was never due. */
ERR_RESULT enum err old_names_read(struct db *db, struct old_names *out);

/* [write] The names up to `last` are imported. */
ERR_RESULT enum err old_names_advance(struct db *db, const char *last);

/* [write] Delete some of the rows that only the search for names used, but keep the versions of folders
 * for seen_folders.h. The call that finds no more ends the import. */
ERR_RESULT enum err old_names_end(struct db *db);
