/* Blobs as the files and folders that users see.
 *
 * The store cannot parse a collection. A higher layer therefore computes the summary of each
 * collection and saves it here. Summaries are derived data: a missing one is computed again.
 *
 * Thread: the loop. Callbacks run there, once, and inside the call only if memory runs out. Queries
 * do not run on the store thread. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/hash.h"
#include "store/store.h"

/* The files of a collection, added up. A file with two paths counts twice. */
struct store_summary {
    struct hash hash;
    char name[STORE_NAME_MAX + 1]; /* made from the top-level entries, or "" */
    bool is_single;                /* the only entry is a top-level file */
    bool is_sized;                 /* `bytes` is known */
    bool is_complete;              /* all files are complete on this node */
    uint64_t files;
    uint64_t bytes, held_bytes, allocated_bytes;
    struct hash last; /* of the last file; `hash` if there is no file */
};

/* Find the collections that have no summary, or the summary of an incomplete collection. Pending
 * updates of rows are awaited first. `hashes` is borrowed for the call. */
typedef void store_hashes_fn(enum err e, const struct hash *hashes, size_t len,
                             void *arg);
void store_find_unsummarized(struct store *s, bool with_incomplete,
                             store_hashes_fn *done, void *arg);

/* Run `work` on a worker, and then `done`. store_close() waits for both, so the caller may hold
 * blobs meanwhile. After ERR_NOMEM or ERR_CLOSED, `work` has not run. */
void store_work(struct store *s, void (*work)(void *arg), store_done_fn *done,
                void *arg);

/* Save summaries in one commit. `at` is borrowed until `done`. The summary of a deleted
 * collection is ignored, and an unchanged one causes no write. */
void store_save_summaries(struct store *s, const struct store_summary *at,
                          size_t len, store_done_fn *done, void *arg);

/* A file or folder. For a plain blob, the summary describes that one file. */
struct store_file {
    struct store_summary summary; /* its name is the newest file name, if any */
    bool is_found;                /* false: only summary.hash is valid */
    bool is_sequence;
    bool is_counted; /* summary.files is known */
    bool is_cached;
    bool is_listed; /* it is in the list of files; see store_search */
    uint64_t added_ms;
    char *tags; /* allocated; separated by line feeds; NULL: none */
    /* A collection that contains this blob, if the blob is not stored for its own sake. */
    bool has_parent;
    struct hash parent;
    char parent_name[STORE_NAME_MAX + 1];
};

/* Fill each of `files`, which are zeroed except for summary.hash, and borrowed until `done`. The
 * caller frees the tags, also after an error. ERR_IO, ERR_NOMEM, ERR_CLOSED */
void store_describe_files(struct store *s, struct store_file *files, size_t len,
                          store_done_fn *done, void *arg);
