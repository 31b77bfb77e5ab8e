/* The store: blobs by hash, tags by name and documents, on disk.
 *
 * Rows, tags and blobs of at most one chunk group are in SQLite. Larger content is a
 * plain data file beside a file with its hash tree (files.h), or a record in a pack
 * if it came in a batch (pack/). Only the store thread
 * uses SQLite. Data files are written by adds and by transfers, and read by any thread.
 *
 *     absent --add--> complete
 *     absent --store_want--> partial --last group--> complete
 *     complete --damage found--> partial
 *     any --store_delete--> absent (open handles can still be read)
 *
 * Durability: when the callback of an add, a tag or a deletion runs, the change is on
 * disk. A blob that came group by group is complete at once and flushed in the
 * background. Until then the database says so. After a crash such a blob, like every
 * partial one, is scanned against its hash tree before it is used.
 *
 * Threads: functions marked [loop] belong to the loop, and their callbacks run there,
 * once, after the call has returned; those marked [any] may be called from every
 * thread. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/list.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "store/blob.h"

struct db;
struct loop;
struct store;
struct workers;

/* Which by-products go first when room is needed. */
enum store_policy {
    STORE_LRU, /* the least recently used */
    STORE_LFU, /* the least frequently used */
    STORE_FIFO /* the first that entered the cache */
};

struct store_config {
    const char *dir;         /* created when missing, mode 0700 */
    struct loop *loop;       /* borrowed; must outlive the store */
    struct workers *workers; /* borrowed; must outlive the store */
    uint64_t max_blob_bytes; /* refuse larger blobs; 0: no limit */
    enum store_policy policy;
    size_t max_open;   /* idle handles that stay open, e.g. 1024 */
    uint64_t quota;    /* allocated bytes of all blobs; 0: no limit */
    uint64_t min_free; /* bytes of the disk that blobs leave free; 0: 5 %,
                                but at most 1 GiB */
    uint64_t
        scrub_interval_ms; /* each complete blob is hashed once in this time;
                                   0: never */
    bool leaves_signals;   /* do not call mapping_catch_faults() (files.h): the
                                owner of the process decides about signals */
};

/* [loop] Open, create or recover. Blocks for as long as SQLite needs; unsure blobs are
 * scanned in the background.
 *   ERR_BUSY     another process holds the directory
 *   ERR_NEWER    the directory was written by a newer version
 *   ERR_CORRUPT  the database is damaged beyond repair
 *   ERR_ACCESS, ERR_NO_SPACE, ERR_IO, ERR_NOMEM
 * `em` names the file and says what to do. */
ERR_RESULT enum err store_open(const struct store_config *cfg,
                               struct store **out, struct errmsg *em);

/* [before other threads exist] Switch off SQLite's statistics of memory, which take a
 * global lock at each allocation. It affects the whole process: not for libraries. */
void store_tune_process(void);

/* [any] As in store_config, from now on. */
void store_set_room(struct store *s, uint64_t quota, uint64_t min_free,
                    enum store_policy policy);
enum store_policy store_get_policy(const struct store *s); /* [any] */

/* [loop] As in store_config, from now on. A pass that has begun continues. */
void store_set_scrub_interval(struct store *s, uint64_t ms);

/* [loop, not from within a callback] Finish running requests, flush, close. Other
 * callbacks run with ERR_CLOSED, from within this call. Before it, all adds must have
 * ended and all blob handles must have been released. May be NULL. */
void store_close(struct store *s);

/* ---- looking up ---------------------------------------------------------*/

/* `b` is the callee's reference on ERR_OK, else NULL.
 *   ERR_NOT_FOUND  nothing of this hash is held
 *   ERR_CORRUPT, ERR_IO, ERR_CLOSED, ERR_NOMEM */
typedef void store_blob_fn(enum err e, struct blob *b, void *arg);

/* [loop] A handle on a blob, complete or partial. If the blob must be scanned, `done`
 * runs after the scan. The empty blob is always held. */
void store_get(struct store *s, const struct hash *h, store_blob_fn *done,
               void *arg);

/* [loop] A new reference on a blob that is open already. NULL: it is not open, but the
 * store may have it. */
struct blob *store_peek(struct store *s, const struct hash *h);

/* [any] The same for a complete blob. By-products are left out, because their uses are
 * noted on the loop. */
struct blob *store_peek_complete(struct store *s, const struct hash *h);

/* [loop] As store_get, but creates an empty partial blob when absent, to be
 * filled by blob_write_*() (see blob.h). */
void store_want(struct store *s, const struct hash *h, store_blob_fn *done,
                void *arg);

/* [loop] The same for a by-product: see store_add_keep(). A blob that was here before
 * stays what it is. */
void store_want_cached(struct store *s, const struct hash *h,
                       store_blob_fn *done, void *arg);

/* [loop] Store a whole blob of at most STORE_INLINE_MAX bytes that the caller has
 * verified. Bytes are copied. Many puts share one commit. `done` may be NULL. */
#define STORE_INLINE_MAX 16384
typedef void store_done_fn(enum err e, void *arg);
void store_put_small(struct store *s, const struct hash *h, const void *bytes,
                     size_t len, store_done_fn *done, void *arg);
void store_put_small_cached(struct store *s, const struct hash *h,
                            const void *bytes, size_t len, store_done_fn *done,
                            void *arg);

/* A full node must still take part in the cluster. Small values of system documents are therefore
 * exempt from the quota and from min_free, as long as either the values of all documents or the
 * excess over the quota stay within this many bytes. */
#define STORE_SYSTEM_RESERVE (UINT64_C(64) << 20)
/* [loop] As store_put_small(), for a value that an entry of a system document names. */
void store_put_small_system(struct store *s, const struct hash *h,
                            const void *bytes, size_t len, store_done_fn *done,
                            void *arg);

/* ---- adding -------------------------------------------------------------*/

/* An add hashes and writes one blob as its bytes arrive, under a temporary name until
 * it is durable. One thread at a time may use it. */
struct store_add;

struct store_added {
    struct hash hash;
    uint64_t size;
    uint64_t allocated; /* bytes, without holes */
    bool created;       /* false: the same content was held already */
};

/* [any] ERR_NO_SPACE, ERR_IO, ERR_NOMEM, ERR_LIMIT, ERR_CLOSED */
ERR_RESULT enum err store_add_begin(struct store *s, struct store_add **out);

/* [any] Reserve room for `bytes` more bytes, not counting holes; optional. This replaces an
 * earlier reservation. ERR_NO_SPACE: the add must be aborted. */
ERR_RESULT enum err store_add_expect(struct store_add *a, uint64_t bytes);

/* [any] After an error the add must be aborted: ERR_NO_SPACE, ERR_IO, ERR_TOO_LARGE,
 * ERR_NOMEM. A later call, or store_add_finish(), may report that these bytes failed. */
ERR_RESULT enum err store_add_write(struct store_add *a, const void *bytes,
                                    size_t len);

/* [any] Append `len` zeros, which take no space. The call is short for any length, because
 * store_add_finish() hashes them. Errors as of store_add_write(); ERR_TOO_LARGE also if
 * the blob would exceed STORE_SPARSE_MAX bytes. Zeros cost a client nothing, but each GiB of
 * them takes 0.3 s to hash. ext4 has the same limit for its files. */
#define STORE_SPARSE_MAX (UINT64_C(16) << 40)
ERR_RESULT enum err store_add_zeros(struct store_add *a, uint64_t len);

/* [any but the loop] Append `len` bytes from `offset` of a regular file, without reading
 * its holes. The blocks are shared with the file if the file system can clone them. The
 * position of `fd` changes. Errors as of store_add_zeros(), and
 *   ERR_TRUNCATED  the file is shorter, or cannot be read */
ERR_RESULT enum err store_add_read(struct store_add *a, int fd, uint64_t offset,
                                   uint64_t len);

/* [any] Before store_add_finish(): keep this file name with the blob, in the same
 * commit. ERR_INVALID: no file can have it. */
#define STORE_NAME_MAX 255 /* bytes: any but NUL and '/' */
bool store_name_is_valid(const void *name, size_t len);
ERR_RESULT enum err store_add_name(struct store_add *a, const void *name,
                                   size_t len);

/* [any] Call before store_add_finish() if the content is only for an entry of a
 * document that will name it. Then call store_fetched(), even if the entry was not
 * written. */
void store_add_for_docs(struct store_add *a);

/* [any] Before store_add_finish(): how long the blob stays. A by-product is deleted when
 * room is needed, the least recently used first, unless something else needs the blob. A
 * new one is safe for STORE_CACHE_SAFE_MS, so that a collection can take it.
 *
 * STORE_KEEP_TAG requires a tag in store_add_finish(). When its last tag is moved or deleted, the
 * blob becomes a cached file that can be evicted at once. No value shortens an earlier STORE_KEEP. */
enum store_keep {
    STORE_KEEP,       /* until somebody deletes it */
    STORE_KEEP_CACHE, /* as a cached file */
    STORE_KEEP_TAG    /* while it has a tag; not for store_add_batch() */
};
#define STORE_CACHE_SAFE_MS UINT64_C(3600000)
void store_add_keep(struct store_add *a, enum store_keep keep);

/* [any] Before store_add_finish(), which can take minutes to hash zeros: once `*is_cancelled` is
 * true, that step ends with ERR_CANCELLED. The flag must exist until `done` runs. */
void store_add_cancel_on(struct store_add *a, const atomic_bool *is_cancelled);

/* [any] Instead of content: use the complete blob `h` that the store has already. If the store
 * has no such blob of `size` bytes, store_add_finish() reports ERR_NOT_FOUND. */
#define STORE_ANY_SIZE UINT64_MAX
void store_add_claim(struct store_add *a, const struct hash *h, uint64_t size);

/* [any] Make the blob durable. Takes `a`. `done` runs on the loop.
 *   expected  may be NULL. ERR_MISMATCH: the content has another hash, which is in
 *             `added`; nothing is kept
 *   tag       may be NULL: set in the same commit
 * Other errors as above. */
typedef void store_added_fn(enum err e, const struct store_added *added,
                            void *arg);
void store_add_finish(struct store_add *a, const struct hash *expected,
                      const char *tag, store_added_fn *done, void *arg);

/* [any] Remove the add and its files. May be NULL. */
void store_add_abort(struct store_add *a);

/* ---- batches ------------------------------------------------------------*/

#define STORE_BATCH_BLOB_MAX ((size_t)256 << 10) /* bytes of one blob */
/* A batch of about this size makes the cost of its flushes negligible. */
#define STORE_BATCH_BYTES ((size_t)8 << 20)
#define STORE_BATCH_BLOBS 1024

struct store_batch_item {
    struct hash hash; /* of `bytes`; the caller has computed or verified it */
    const void *bytes;
    size_t len;   /* at most STORE_BATCH_BLOB_MAX */
    bool created; /* result; false: the same content was held already */
};

/* [loop] Add complete blobs from memory. They share one commit, and those above
 * STORE_INLINE_MAX share one pack file. A hash may occur several times. `items` and their
 * bytes are borrowed until `done` runs. After an error, some blobs may be stored.
 *   ERR_NO_SPACE, ERR_TOO_LARGE, ERR_IO, ERR_NOMEM, ERR_CLOSED */
void store_add_batch(struct store *s, struct store_batch_item *items,
                     size_t len, enum store_keep keep, store_done_fn *done,
                     void *arg);

/* [loop] The same for blobs from peers, which are kept like those of store_want(). */
void store_put_batch(struct store *s, struct store_batch_item *items,
                     size_t len, store_done_fn *done, void *arg);

/* ---- listing, deleting, verifying ---------------------------------------*/

enum store_state { STORE_ANY, STORE_COMPLETE, STORE_PARTIAL };

struct store_query {
    bool has_after;
    struct hash after; /* continue after this hash */
    size_t limit;      /* 1..1000 */
    enum store_state state;
    const char *tag; /* only blobs with this tag; NULL: all but contents
                        of documents; copied */
    /* Instead of all: complete blobs with children, or with a tag as a sequence. */
    bool collections;
};

struct store_item {
    struct hash hash;
    uint64_t size; /* 0 when unknown yet */
    uint64_t held_bytes;
    uint64_t allocated_bytes; /* held, without holes */
    bool complete;
    uint64_t added_ms; /* wall clock */
    size_t tags_len;
    char **tags; /* sorted */
    size_t names_len;
    struct slice *names; /* file names; see name_rows_of() in list.h */
    bool is_sequence; /* it has children, or a tag that names a hash sequence */
};

/* Items are in order of hash and borrowed for the call. `more`: the list continues. */
typedef void store_list_fn(enum err e, const struct store_item *items,
                           size_t len, bool more, void *arg);
void store_list(struct store *s, const struct store_query *q,
                store_list_fn *done, void *arg); /* [loop] */

/* The same in an order that people choose, and by a part of the name. The cost is that of the page,
 * except for a search and for the first request in each order, which read every row. */
enum store_sort { STORE_BY_HASH, STORE_BY_NAME, STORE_BY_SIZE, STORE_BY_ADDED };

#define STORE_CURSOR_SIZE 2200

/* Sums over files and folders. An unknown size counts as 0. */
struct store_totals {
    uint64_t items;   /* files and folders */
    uint64_t folders; /* among the items */
    uint64_t files;   /* including those in folders */
    uint64_t bytes;
};

struct store_search {
    /* Search files and folders (named/named.h) instead of blobs. A collection has the size and
     * the state of its files, and unnamed cached blobs are omitted. Only the hash of each item is valid. */
    bool is_named;
    /* With `is_named`: receives the sums of all matches. Borrowed until `done`; may be NULL. */
    struct store_totals *totals;
    const char *text; /* part of a file name or tag in any case, or the first
                         digits of the hash; "" or NULL: all; copied */
    enum store_sort sort; /* blobs without a name come last */
    bool is_descending;
    enum store_state state;
    size_t limit;       /* 1..1000 */
    const char *cursor; /* of the page before; NULL: from the start; copied */
    /* Ends a search with ERR_CANCELLED. Borrowed until `done`; may be NULL. */
    const atomic_bool *is_cancelled;
};

/* `cursor` is NULL when there is no more. ERR_INVALID: the cursor is none of this
 * search. */
typedef void store_found_fn(enum err e, const struct store_item *items,
                            size_t len, const char *cursor, void *arg);
void store_find(struct store *s, const struct store_search *q,
                store_found_fn *done, void *arg); /* [loop] */

/* Copy bytes with all letters in lower case, as far as they are UTF-8. `out`
 * takes NAME_FOLDED_MAX(len) bytes. Any thread. */
#define NAME_FOLDED_MAX(len) (4 * (len))
size_t name_fold(const void *name, size_t len, uint8_t *out);

/* [loop] Add file names to blobs. The names are valid, and `at` stays until `done`.
 * Blobs that are not here are left out. */
struct store_naming {
    struct hash hash;
    struct slice name;
    bool is_copy; /* the name came with a download */
};
void store_add_names(struct store *s, const struct store_naming *at, size_t len,
                     store_done_fn *done, void *arg);

/* What people call a blob. The levels are tried in this order; the matches are all
 * of the first level that has any. */
enum store_level {
    STORE_LEVEL_NONE,
    STORE_LEVEL_HASH, /* all of it, whether the blob is here or not */
    STORE_LEVEL_TAG,
    STORE_LEVEL_NAME,  /* a file name */
    STORE_LEVEL_DIGITS /* the first 8 or more hex digits of the hash */
};

#define STORE_MATCHES_MAX 20

struct store_match {
    struct store_item item;
    bool is_here; /* false: `item` has nothing but the hash, and is_sequence */
};

/* [loop] Matches are borrowed for the call. No match is no error. */
typedef void store_resolved_fn(enum err e, enum store_level level,
                               const struct store_match *matches, size_t len,
                               void *arg);
void store_resolve(struct store *s, const char *what, store_resolved_fn *done,
                   void *arg);

/* [loop] One blob's row, tags included; len is 1 or e is ERR_NOT_FOUND. */
void store_stat(struct store *s, const struct hash *h, store_list_fn *done,
                void *arg);

/* [loop] What is held of many blobs, without opening them: 10^5 take some 100 ms,
 * in steps between which other requests run. `hashes` and `out` have `len` elements
 * and are borrowed until `done` has run. */
struct store_presence {
    uint64_t size;      /* 0 when unknown */
    uint64_t allocated; /* held bytes, without holes */
    bool is_complete;
};
void store_look_up(struct store *s, const struct hash *hashes, size_t len,
                   struct store_presence *out, store_done_fn *done, void *arg);

/* [loop] With `force` its tags are deleted too.
 *   ERR_CONFLICT  it has a tag, or a file, a document or a collection needs it, and not `force`
 *   ERR_BUSY      it is partial, and has a user
 *   ERR_NOT_FOUND */
void store_delete(struct store *s, const struct hash *h, bool force,
                  store_done_fn *done, void *arg);

/* [loop] Undo the add of a cached file that had finished at `added_ms` (wall clock).
 *   ERR_CONFLICT  the blob was added again since then, or is no longer a cached file
 *   ERR_BUSY, ERR_NOT_FOUND */
void store_discard(struct store *s, const struct hash *h, uint64_t added_ms,
                   store_done_fn *done, void *arg);

/* [loop] Keep this blob even if the documents that name it are deleted. Adding a blob
 * and setting a tag do the same. If the blob is yet to come, this is remembered. */
void store_keep(struct store *s, const struct hash *h);

/* [loop] If this blob is a by-product, it does not go before this time (wall clock). */
void store_keep_until(struct store *s, const struct hash *h, uint64_t until_ms);

/* [loop] A blob was fetched only because an entry of a document names it. Unless it was
 * kept, it is deleted with the last such entry, and now if there is none left. */
void store_fetched(struct store *s, const struct hash *h);

/* [loop] A blob is a collection, and these are its files, with the blob of their names; a
 * hash may come twice. They are needed as long as the parent is there: by-products among
 * them are that no longer, and files that nothing else needs are deleted with the parent.
 * Many are registered in several steps; after an error or a crash call it again.
 *   missing  the first that is not held whole; NULL: none
 *   ERR_NOT_FOUND  the parent is not held */
typedef void store_children_fn(enum err e, const struct hash *missing,
                               void *arg);
void store_set_children(struct store *s, const struct hash *parent,
                        const struct hash *hashes, size_t len,
                        store_children_fn *done, void *arg);

/* [loop] What the blobs are here for. Only the first call reads every row. This also does the
 * work of store_measure_cache(). */
struct store_usage_part {
    uint64_t blobs, bytes; /* held */
    uint64_t allocated;    /* bytes, without holes */
};
struct store_usage {
    struct store_usage_part kept; /* until they are deleted */
    struct store_usage_part
        cache; /* by-products, with the files of collections */
    struct store_usage_part documents, collections; /* needed by these alone */
    struct store_usage_part partial; /* of all kinds; not among the above */
};
typedef void store_usage_fn(enum err e, const struct store_usage *u, void *arg);
void store_get_usage(struct store *s, store_usage_fn *done, void *arg);

/* [loop] Delete all by-products that are not in use; with `is_untagged` also all other
 * blobs that no tag, no file, no document and no tagged collection needs. Files of collections
 * follow after the answer. */
#define STORE_PRUNED_ITEMS 100
#define STORE_SYSTEM_DOCS 2
struct store_prune {
    bool is_dry_run; /* delete nothing */
    bool is_untagged;
    /* Also delete the values of superseded entries (named/superseded.h), except in these documents. */
    bool is_superseded;
    struct node_id system_docs[STORE_SYSTEM_DOCS];
    /* Ends the search for such blobs with ERR_CANCELLED. Borrowed until `done`; may be NULL. */
    const atomic_bool *is_cancelled;
};
struct store_pruned {
    uint64_t blobs, bytes;
    uint64_t allocated;             /* bytes, without holes */
    const struct store_item *items; /* the first ones, as they were */
    size_t len;
};
typedef void store_pruned_fn(enum err e, const struct store_pruned *p,
                             void *arg);
void store_prune(struct store *s, const struct store_prune *how,
                 store_pruned_fn *done, void *arg);

/* [loop] Hash a blob from disk on the workers. Damaged groups are no longer held
 * afterwards, and the blob becomes partial. */
struct store_verified {
    uint64_t checked_bytes;
    uint64_t bad_bytes; /* found damaged now, or earlier and not mended yet */
    uint64_t missing_bytes; /* not held afterwards; 0: size unknown */
    bool is_whole;
};
typedef void store_verified_fn(enum err e, const struct store_verified *v,
                               void *arg);
void store_verify(struct store *s, const struct hash *h,
                  store_verified_fn *done, void *arg);

/* [loop] Is the blob complete, and are its files in place? Reads only the content of a packed
 * blob, and counts as no use.
 * Files that are missing or cut short are damage, as if store_verify() had found it.
 *   ERR_NOT_FOUND  it is absent or partial. ERR_IO: its flush has failed */
void store_probe(struct store *s, const struct hash *h, store_done_fn *done,
                 void *arg);

/* ---- tags ---------------------------------------------------------------*/

#define STORE_TAG_MAX 255 /* bytes; any UTF-8 without control characters */

struct store_tag {
    char name[STORE_TAG_MAX + 1];
    struct hash hash;
    bool is_sequence; /* names a hash sequence, not a raw blob */
    uint64_t set_ms;  /* only for store_tag_set(): wall clock; 0: now */
};
typedef void store_tag_fn(enum err e, const struct store_tag *tags, size_t len,
                          bool more, void *arg);

/* [loop] For all five. The blob need not be held yet. ERR_INVALID: the name. `done` of
 * store_tag_set() and store_tag_delete() may be NULL. */
void store_tag_set(struct store *s, const struct store_tag *tag,
                   store_done_fn *done, void *arg);
/* Like store_tag_set(), store_tag_hold(), or store_tag_delete() of tag->name, but only if `test` accepts
 * the present tag, which is NULL if there is none. `test` runs on the thread of the database, in the
 * transaction of the change. ERR_MISMATCH: `test` returned false. */
enum store_tag_change { STORE_TAG_SET, STORE_TAG_HOLD, STORE_TAG_DELETE };
typedef bool store_tag_test_fn(const struct store_tag *present, void *arg);
void store_tag_change_if(struct store *s, const struct store_tag *tag,
                         enum store_tag_change change, store_tag_test_fn *test,
                         store_done_fn *done, void *arg);
/* Like store_tag_set(), but a cached blob is kept only until the tag is removed. Waits until the blob
 * and the children of a sequence are durable, so a copy may count after ERR_OK.
 * ERR_NOT_FOUND: one is absent or partial. ERR_IO, ERR_NO_SPACE: a flush has failed. */
void store_tag_hold(struct store *s, const struct store_tag *tag,
                    store_done_fn *done, void *arg);
void store_tag_get(struct store *s, const char *name, store_tag_fn *done,
                   void *arg);
void store_tag_delete(struct store *s, const char *name, store_done_fn *done,
                      void *arg);
void store_tag_list(struct store *s, const char *after, size_t limit,
                    store_tag_fn *done, void *arg);
/* [loop] List the tags with this prefix that name the blob, or a collection that contains it. */
void store_tag_list_needing(struct store *s, const char *prefix,
                            const struct hash *h, size_t limit,
                            store_tag_fn *done, void *arg);

/* ---- peers --------------------------------------------------------------*/

/* What the peer table keeps over a restart. */
#define STORE_PEER_ADDRS 16

struct store_peer_addr {
    char addr[80];                /* text, base/addr.h */
    char source[16];              /* "manual", "mdns", ... */
    uint64_t seen_ms, last_ok_ms; /* wall clock; 0: never */
};

struct store_peer {
    uint8_t id[32];
    char kind[16]; /* "firn", "iroh", "unknown" */
    char name[64], agent[64];
    char discovered_by[16];
    bool is_pinned, is_banned;
    int reputation;
    uint64_t first_seen_ms, last_seen_ms, last_connected_ms;
    size_t addrs_len;
    struct store_peer_addr addrs[STORE_PEER_ADDRS];
};

/* [loop] All rows, at most `limit`, those connected last first; borrowed for
 * the call. */
typedef void store_peers_fn(enum err e, const struct store_peer *peers,
                            size_t len, void *arg);
void store_peer_list(struct store *s, size_t limit, store_peers_fn *done,
                     void *arg);

/* [loop] Insert or replace a row with its addresses. `peer` is copied. Many changes
 * share one commit. `done` may be NULL. */
void store_peer_save(struct store *s, const struct store_peer *peer,
                     store_done_fn *done, void *arg);

/* [loop] No such row is no error. `done` may be NULL. */
void store_peer_delete(struct store *s, const uint8_t id[static 32],
                       store_done_fn *done, void *arg);

/* ---- transfers ----------------------------------------------------------*/

/* What the queue of transfers keeps over a restart. The store does not interpret the
 * texts. */
#define STORE_TRANSFER_PEERS 32

struct store_transfer_peer {
    uint8_t id[32];
    char addrs[1024]; /* "192.0.2.7:8421 [2001:db8::1]:8421"; "": none */
    char state[16];
    uint64_t bytes;
    char err[24], error[256]; /* "": none */
};

/* A transfer from a URL. No field contains credentials, and "" means unknown. */
#define STORE_IMPORT_URL_SIZE 1024
struct store_import {
    char url[STORE_IMPORT_URL_SIZE]; /* "": the transfer is not an import */
    char image[264];                 /* "NAME:VERSION"; "": a plain file */
    char checksum[136], etag[256];
    char key[HASH_TEXT_SIZE]; /* equal for imports with the same result */
};

#define STORE_REQUEST_ID_SIZE 32

struct store_transfer {
    uint64_t id;
    struct hash hash;
    bool is_sequence;
    char tag[STORE_TAG_MAX + 1]; /* "": none */
    char state[16], priority[16], keep[16];
    int64_t rank;
    uint64_t max_bps, deadline_ms;
    char first[2816];          /* "0-4096 9000-9999" */
    char base[HASH_TEXT_SIZE]; /* "": none */
    uint64_t attempts, size, done, fetched, copied;
    uint64_t wire, saved_zeros, saved_compression;
    char err[24], error[512];
    char request_id[STORE_REQUEST_ID_SIZE];    /* "": none */
    uint64_t created_ms, started_ms, ended_ms; /* wall clock; 0: not yet */
    struct store_import import;
    struct store_transfer_peer *peers;
    size_t peers_len; /* at most STORE_TRANSFER_PEERS */
};

struct store_transfers {
    uint32_t tag;     /* 24 random bits, constant for this directory */
    uint64_t last_id; /* the largest that ever was; 0: none */
    const struct store_transfer *at; /* by id */
    size_t len;
};

/* [loop] All transfers that have not ended, and the last `max_ended` others; older ones
 * are deleted. Borrowed for the call. Invalid rows are left out. */
typedef void store_transfers_fn(enum err e, const struct store_transfers *all,
                                void *arg);
void store_transfer_load(struct store *s, size_t max_ended,
                         store_transfers_fn *done, void *arg);

/* [loop] Insert or replace a row with its peers. `t` is copied. Many changes share one
 * commit. `done` may be NULL. */
void store_transfer_save(struct store *s, const struct store_transfer *t,
                         store_done_fn *done, void *arg);

/* [loop] No such row is no error. */
void store_transfer_delete(struct store *s, uint64_t id);

/* ---- steps: documents, see doc.h --------------------------------------------*/

enum store_access {
    STORE_READ, /* sees what is committed; does not wait for writers */
    STORE_WRITE /* shares one durable commit with others */
};

/* Reads and writes on the store thread; an error of a step that writes undoes
 * this step alone. */
typedef enum err store_step_fn(struct db *db, void *arg);

/* [loop] `done` runs on the loop, once, after this call has returned, with the
 * result of the step, or ERR_NO_SPACE, ERR_IO, ERR_CLOSED, ERR_NOMEM (then the
 * step may not have run, and has changed nothing). */
void store_step(struct store *s, enum store_access access, store_step_fn *step,
                store_done_fn *done, void *arg);

/* ---- state --------------------------------------------------------------*/

/* [any] Bytes of content that can be added, by-products deleted, within the quota and
 * what is to stay free. The answer may be too large, if by-products are in use or new. */
uint64_t store_room(struct store *s);
/* [any] As store_room(), for each of the two limits, in bytes. Cached files that the latest
 * eviction could not delete do not count as free. `quota` is 0 if there is no quota. */
struct store_space {
    uint64_t disk, quota;
};
struct store_space store_get_space(struct store *s);
/* [any] Does the disk lack space even for the values of documents, which eviction cannot change? */
bool store_is_disk_full(struct store *s);
/* [any] The counterpart of store_room(): bytes on the disk that cannot be evicted, and bytes
 * that are reserved for running adds and fetches. */
uint64_t store_used(struct store *s);

/* [any] Reserve room for content that blob_write_data() will write; a negative number
 * releases it. By-products are deleted if need be. */
void store_promise(struct store *s, int64_t bytes);

/* [any] Is there room for all that is reserved and `bytes` bytes more, without deleting
 * anything? Else call store_make_room() before writing. */
bool store_has_room(struct store *s, uint64_t bytes);

/* [any] Returns whether this much content exceeds the quota even in an empty store. */
bool store_exceeds_quota(const struct store *s, uint64_t bytes);
/* [any] Does the quota leave less space than the disk does? */
bool store_is_limited_by_quota(struct store *s);

/* [loop] Wait until by-products were deleted for that. ERR_NO_SPACE: there are not enough
 * of them. */
void store_make_room(struct store *s, uint64_t bytes, store_done_fn *done,
                     void *arg);

struct store_scrub_stats {
    uint64_t passes, blobs, bytes; /* checked since the start */
    uint64_t damaged_blobs;        /* found since the start */
    uint64_t ended_ms; /* of the last complete pass; wall clock; 0: none yet */
};

struct store_stats {
    uint64_t blobs_complete, blobs_partial;
    uint64_t bytes_complete, bytes_partial; /* held */
    /* Blobs that only documents and collections need; not among the above. */
    uint64_t contents, bytes_contents;
    uint64_t bytes_allocated;      /* of all the above, without holes */
    uint64_t cached, bytes_cached; /* by-products; also among the blobs above */
    uint64_t bytes_cached_allocated;   /* without holes */
    uint64_t freed_blobs, freed_bytes; /* deleted for room since the start */
    uint64_t tags;
    uint64_t adds_open;
    uint64_t scans_waiting;   /* unsure blobs yet to be scanned */
    uint64_t flushes_waiting; /* complete, not yet flushed */
    uint64_t damaged_groups;  /* found since the start */
    /* These two fields survive a restart. */
    uint64_t damaged_blobs; /* not yet repaired or deleted */
    uint64_t damage_ms;     /* wall clock of the latest damage; 0: none */
    uint64_t commits;
    uint64_t disk_free, disk_total; /* where content is, bytes */
    uint64_t quota;                 /* 0: none */
    uint64_t min_free;
    enum err health;    /* ERR_OK, or why writing is refused now */
    bool is_db_damaged; /* found by the check of firn.db */
    struct store_scrub_stats scrub;
};
void store_get_stats(struct store *s, struct store_stats *out); /* [any] */

/* [any] Set is_db_damaged. Only the first fault is logged. */
void store_report_db_damage(struct store *s, const char *fault);
#define DB_FAULT_ENTRY "an entry of a document differs from its fingerprint"

/* [loop] The listener hears of every blob that is added, changes its state or is
 * deleted, but not of contents of documents, which are too many. There is one listener;
 * NULL ends it. An add of new content causes ADDED and then COMPLETED; store_want()
 * causes ADDED (size 0), and COMPLETED after the last group. A tag that moves causes
 * UNTAGGED for the old blob and TAGGED for the new one. For REMOVED, `tag` is the newest
 * file name of the blob, or NULL. */
enum store_change {
    STORE_ADDED,
    STORE_COMPLETED,
    STORE_DAMAGED,
    STORE_REMOVED,
    STORE_TAGGED,
    STORE_UNTAGGED
};
typedef void store_listener_fn(enum store_change change, const struct hash *h,
                               uint64_t size, const char *tag, void *arg);
void store_listen(struct store *s, store_listener_fn *fn, void *arg);

/* [loop] Further listeners, in the caller's memory. `fn` must not remove a watcher. */
struct store_watcher {
    struct list node; /* private */
    store_listener_fn *fn;
    void *arg;
};
void store_watch(struct store *s, struct store_watcher *w);
void store_unwatch(struct store_watcher *w);

/* [loop] `fn` gets each blob that was whole, has lost groups to damage, and cannot be
 * mended from the disk; contents of documents too. Fetching it mends it. Blobs that are
 * still damaged are reported again after a restart and after each scrub. There is one
 * listener; NULL ends it. */
typedef void store_lost_fn(const struct hash *h, void *arg);
void store_on_lost(struct store *s, store_lost_fn *fn, void *arg);

/* [loop] `fn` gets every deleted blob, including the files of a deleted collection, before the
 * deletion is acknowledged. There is one listener; NULL ends it. */
typedef void store_deleted_fn(const struct hash *h, void *arg);
void store_on_deleted(struct store *s, store_deleted_fn *fn, void *arg);

/* [loop] Has the blob lost its last document entry, while the store has not yet removed it or decided
 * to keep it? That takes about 0.1 s, and longer while the blob is busy. The state survives a crash.
 * A rare collision of hash prefixes also returns true. */
bool store_is_removal_pending(const struct store *s, const struct hash *h);
/* [loop] `fn` runs when such blobs have been decided. There is one listener; NULL ends it. */
typedef void store_decided_fn(void *arg);
void store_on_decided(struct store *s, store_decided_fn *fn, void *arg);
