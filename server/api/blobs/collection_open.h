/* Opens a local collection: reads and verifies its hash sequence and its metadata.
 *
 *     handler            collection_open(c, opened)
 *     loop, http thread  find the sequence -> find its metadata -> parse
 *     opened(c)          c->state is a struct open_collection
 *
 * If the collection cannot be opened, the call gets an error and `opened` does not run.
 *
 * Thread: the http thread of the call. Any thread may use views and their cache. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "formats/collection.h"
#include "server/http/call.h"
#include "store/blob.h"
#include "store/store.h"

/* ---- views: the names and hashes of the files -----------------------------*/

/* The entries without a fault, in the order of manifest_compare(). */
struct collection_order {
    size_t len;
    const struct manifest_entry *at[];
};

/* The position of the first entry whose path is not before `path`. */
size_t collection_order_find(const struct collection_order *order,
                             const struct slice *path);

/* Find the entries [*begin, *end) below `path`; an empty path is the top level. Returns false if
 * `path` is not a folder. */
bool collection_order_folder(const struct collection_order *order,
                             const struct slice *path, size_t *begin,
                             size_t *end);

/* The folder that contains all entries, or an empty path. */
struct slice collection_order_top(const struct collection_order *order);

/* One name in a folder: a single entry, or the entries [begin, end) of a subfolder. */
struct collection_row_range {
    uint32_t begin, end;
    uint32_t path_len; /* its path is this much of the first entry's path */
    bool is_folder;
};

/* The row of the name that begins at `offset` in the path of entry `i`. */
struct collection_row_range
collection_order_row(const struct collection_order *order, size_t i,
                     size_t offset);

/* A view is immutable, except for its atomic fields, and reference-counted. It holds no blob, so the collection may be
 * deleted while the view exists. */
struct collection_view {
    atomic_int refs;
    struct hash hash; /* of the sequence */
    struct hash
        *children; /* of the files: entry i is a file if i < list.files */
    struct collection list;
    uint8_t *metadata; /* contains the names */
    struct collection_view
        *whole;  /* own reference; see collection_view_select() */
    size_t size; /* bytes of memory */
    _Atomic(struct collection_order *) order; /* see collection_view_order() */
    /* 1 + the index of the last file that was incomplete
     * at the latest look-up of all files, or 0. */
    atomic_size_t missing_hint;
};

/* Both blobs must be complete and verified. `sequence` must consist of one or more
 * complete hashes.
 *   ERR_PARSE  the blobs are not a collection
 *   ERR_NOMEM */
ERR_RESULT enum err collection_view_new(const struct blob *sequence,
                                        const struct blob *metadata,
                                        struct collection_view **out);
/* A view of one folder of `whole`, whose paths begin with the last segment of `folder`. It keeps the hash
 * of `whole`, so it must not be cached, and it has no `list.names`. ERR_NOMEM */
ERR_RESULT enum err collection_view_select(struct collection_view *whole,
                                           struct slice folder,
                                           struct collection_view **out);
struct collection_view *collection_view_ref(struct collection_view *v);
void collection_view_unref(struct collection_view *v); /* may be NULL */

/* Sorts the entries at the first call. The view owns the result. NULL: out of memory. */
const struct collection_order *collection_view_order(struct collection_view *v);

/* A cache of recently read collections. Parsing 100,000 files takes 50 ms, and a client
 * that reads one page usually reads the next. */
struct collection_cache;

/* ERR_NOMEM */
ERR_RESULT enum err collection_cache_new(struct collection_cache **out);
void collection_cache_free(struct collection_cache *cache); /* may be NULL */

/* A new reference, or NULL. */
struct collection_view *collection_cache_get(struct collection_cache *cache,
                                             const struct hash *hash);
/* Takes a reference of its own. */
void collection_cache_put(struct collection_cache *cache,
                          struct collection_view *v);
/* Get the total size of a collection's files. It is cached because it never changes,
 * and computing it reads every file's row. Returns false if it is not cached. */
bool collection_cache_bytes(struct collection_cache *cache,
                            const struct hash *hash, uint64_t *out);
/* The same without holes. */
bool collection_cache_allocated(struct collection_cache *cache,
                                const struct hash *hash, uint64_t *out);
/* Cache both totals. `files` has all files of the collection, and they are complete. */
struct collection_held_job;
void collection_cache_set_bytes(struct collection_cache *cache,
                                const struct hash *hash,
                                const struct collection_held_job *files);
/* Drop the collections that have not been read recently. */
void collection_cache_sweep(struct collection_cache *cache);

/* ---- opening ---------------------------------------------------------------*/

typedef void collection_lack_fn(struct call *c, const struct hash *missing);

struct open_collection {
    struct collection_view *view; /* own reference */
    struct store_item item;       /* the sequence as a blob: its names, tags */
    bool is_sized;                /* all files were complete at some time */
    uint64_t bytes;               /* total size, if is_sized */
    struct hash hash;
    call_fn *opened;
    collection_lack_fn *lacks; /* see collection_open_with() */
    void *context;
};

/* Open the collection whose hash is the first argument of the path. */
void collection_open(struct call *c, call_fn *opened);
void collection_open_hash(struct call *c, const struct hash *h,
                          call_fn *opened);

/* If the sequence or its metadata is not complete, `lacks` runs instead of an error. It replies, or
 * obtains that blob and then calls collection_reopen(). `context` is freed with free() when the collection
 * is closed. */
void collection_open_with(struct call *c, const struct hash *h, call_fn *opened,
                          collection_lack_fn *lacks, void *context);
void collection_reopen(struct call *c);

/* The two halves of an archive of the open collection, with the `format` and `unsafe` of the query; tar is
 * the default. In collections.c. The first returns false after replying. The second needs all files, and
 * names the attachment `name`, or else `base` with the format's ending. `wall_ms` is the default time. */
bool collection_check_archive(struct call *c);
void collection_reply_archive(struct call *c, struct slice base,
                              uint64_t wall_ms, const char *name);

/* Respond with the open collection like GET /collections/{hash}. In collections.c. */
void collection_reply(struct call *c);

/* Reply that some files of the collection are not on this node. */
void collection_reply_incomplete(struct call *c);

/* Free c->state, so that the call can reuse the field. */
void collection_close(struct call *c);

/* A job that looks up which files are complete on this node. */
struct collection_held_job {
    struct http_job job;
    struct hash *hashes;
    size_t len;
    /* ---- */
    /* Of `len` files. For an open partial file, `allocated` is blob_space_minimum(). */
    struct store_presence *at;
};

/* `hashes` are copied. NULL: out of memory, which is replied. Run it with
 * call_run(). */
struct collection_held_job *
collection_held_job(struct call *c, const struct hash *hashes, size_t len);

/* Sum the sizes of the files. Returns false if a file is not complete. */
bool collection_held_bytes(const struct collection_held_job *held,
                           uint64_t *out);
