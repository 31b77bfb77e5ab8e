/* A collection that is held here: its hash sequence and its names, read and
 * checked.
 *
 *     handler            collection_open(c, opened)
 *     loop, http thread  find the sequence -> find its metadata -> parse
 *     opened(c)          c->state is a struct open_collection
 *
 * If there is none, a problem was replied and `opened` does not run.
 *
 * Thread: the http thread of the call; views and their cache: any. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "blobs/collection.h"
#include "crypto/hash.h"
#include "server/http/call.h"
#include "store/blob.h"
#include "store/store.h"

/* ---- its files by name, and the hash of each -------------------------------*/

/* Counted and constant. It holds no blob, so the collection may be deleted
 * meanwhile. */
struct collection_view {
    atomic_int refs;
    struct hash hash; /* of the sequence */
    struct hash
        *children; /* of the files: entry i is a file if i < list.files */
    struct collection list;
    uint8_t *metadata; /* where the names are */
    size_t size;       /* memory that it takes */
};

/* Both blobs are complete and checked; `sequence` has whole hashes, at least one.
 *   ERR_PARSE  this is no collection
 *   ERR_NOMEM */
ERR_RESULT enum err collection_view_new(const struct blob *sequence,
                                        const struct blob *metadata,
                                        struct collection_view **out);
struct collection_view *collection_view_ref(struct collection_view *v);
void collection_view_unref(struct collection_view *v); /* may be NULL */

/* The collections that were read last. Reading one of 100,000 files takes 50 ms,
 * and who reads one page of it mostly reads the next. */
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
/* The size of all files of a collection together. It never changes, but only the rows
 * of all files tell it. False: not known. */
bool collection_cache_bytes(struct collection_cache *cache,
                            const struct hash *hash, uint64_t *out);
void collection_cache_set_bytes(struct collection_cache *cache,
                                const struct hash *hash, uint64_t bytes);
/* Forget what nobody has read for a while. */
void collection_cache_sweep(struct collection_cache *cache);

/* ---- opening ---------------------------------------------------------------*/

struct open_collection {
    struct collection_view *view; /* own reference */
    struct store_item item;       /* the sequence as a blob: its names, tags */
    bool is_sized;                /* all files were held at least once */
    uint64_t bytes;               /* of all files together, if is_sized */
    call_fn *opened;
};

/* The path's first part names the collection. */
void collection_open(struct call *c, call_fn *opened);

/* Forget c->state, so that the call may use it for something else. */
void collection_close(struct call *c);

/* A job that looks up which files are held. */
struct collection_held_job {
    struct http_job job;
    struct hash *hashes;
    size_t len;
    /* ---- */
    struct store_presence *at; /* of `len` files */
};

/* `hashes` are copied. NULL: out of memory, which is replied. Run it with
 * call_run(). */
struct collection_held_job *
collection_held_job(struct call *c, const struct hash *hashes, size_t len);

/* The size of all; false: some are not held. */
bool collection_held_bytes(const struct collection_held_job *held,
                           uint64_t *out);
