/* Documents on disk: entries in the order of the protocol, sums over any range of them,
 * and the references that keep their contents.
 *
 * The caller checks signatures. The store applies one rule (docs/internals/protocol.md,
 * "Documents"): within a document and an author the newer entry governs every key that
 * begins with its own.
 *
 *     loop:         store_step(s, STORE_WRITE, step, done, arg)
 *     store thread: step(db, arg) { doc_put(db, ...); doc_sum(db, ...); }
 *     loop:         done(err, arg): on disk, when the step wrote
 *
 * Thread: the store thread, from within a step. A step should take a few milliseconds,
 * since other requests wait for it. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "crypto/key.h"
#include "store/store.h"

/* ---- documents ------------------------------------------------------------*/

#define DOC_NAME_MAX 255 /* bytes; any UTF-8 without control characters */

/* A document without its entries. */
struct doc_row {
    int64_t number; /* in this database; never used twice */
    struct node_id id;
    char name[DOC_NAME_MAX + 1]; /* local, unique; "": none */
    char policy[4096];           /* text of the caller */
    uint64_t created_ms;         /* wall clock */
    uint64_t synced_ms;          /* 0: never */
};

/* `row->number` 0: a new document, which gets its number there.
 *   ERR_EXISTS     another document has this id or this name
 *   ERR_INVALID    the name
 *   ERR_NOT_FOUND  there is no document with this number */
ERR_RESULT enum err doc_save(struct db *db, struct doc_row *row);

/* One column alone. Whoever writes the whole row could take back a new name that is on its
 * way to the database. No such document: nothing happens. */
ERR_RESULT enum err doc_save_policy(struct db *db, int64_t doc,
                                    const char *policy);
ERR_RESULT enum err doc_save_synced(struct db *db, int64_t doc,
                                    uint64_t synced_ms);

/* ERR_NOT_FOUND */
ERR_RESULT enum err doc_find_number(struct db *db, const struct node_id *id,
                                    int64_t *out);

/* By number; the caller frees. */
ERR_RESULT enum err doc_all(struct db *db, struct doc_row **out, size_t *len);

/* Delete at most `max` entries, and after the last one the document: then *is_gone is
 * set. Call it until then. Contents that no other entry names are deleted too. */
ERR_RESULT enum err doc_delete(struct db *db, int64_t doc, size_t max,
                               bool *is_gone);

/* ---- peers that had a document ------------------------------------------------------*/

#define DOC_PEERS 5

struct doc_peer {
    struct node_id id;
    char addrs[1024]; /* "192.0.2.7:8421 [2001:db8::1]:8421"; "": none */
    uint64_t used_ms; /* wall clock */
};

/* Insert or replace. The DOC_PEERS peers that were used last are kept. */
ERR_RESULT enum err doc_peer_save(struct db *db, int64_t doc,
                                  const struct doc_peer *peer);
/* An unknown peer is no error. */
ERR_RESULT enum err doc_peer_delete(struct db *db, int64_t doc,
                                    const struct node_id *peer);
/* Those used last first. `out` has room for DOC_PEERS. */
ERR_RESULT enum err doc_peer_list(struct db *db, int64_t doc,
                                  struct doc_peer *out, size_t *len);

/* ---- entries ----------------------------------------------------------------*/

/* Longer keys are refused. */
#define DOC_KEY_MAX (128u << 10)

struct doc_entry {
    struct node_id author;
    struct slice key;   /* any bytes, also none; borrowed */
    uint64_t size;      /* of the content; 0: a tombstone, and only that */
    struct hash hash;   /* of the content */
    uint64_t timestamp; /* microseconds since 1970; at most INT64_MAX */
    struct hash mark; /* fingerprint of the entry, as the caller computes it */
    uint8_t author_sig[KEY_SIG_LEN];
    uint8_t doc_sig[KEY_SIG_LEN];
};

/* Does the mark equal iroh's fingerprint of the other fields? If not, a stored entry is damaged.
 * [any] */
bool doc_entry_is_intact(const struct doc_entry *e, const struct node_id *doc);

/* (timestamp, hash): negative when `a` is older, 0 when neither is newer. */
int doc_entry_compare(const struct doc_entry *a, const struct doc_entry *b);

enum doc_outcome {
    DOC_STORED,
    DOC_KNOWN,   /* the very same is there */
    DOC_GOVERNED /* by an entry that is as new or newer */
};

struct doc_put {
    enum doc_outcome outcome;
    size_t removed;   /* STORED: older entries that were removed */
    bool has_content; /* STORED: the content is held, all of it */
    /* GOVERNED: by the entry whose key has this length; the newest one if there are
     * several. */
    size_t by_len;
    bool by_tombstone;
    uint64_t by_timestamp;
};

/* `owns_content`: the blob belongs to documents; it is deleted with the last entry that
 * names it unless it has a tag or was added otherwise.
 *   ERR_RANGE      key or timestamp is too large
 *   ERR_NOT_FOUND  the document was deleted
 * After any other error the step fails, whatever it returns. */
ERR_RESULT enum err doc_put(struct db *db, int64_t doc,
                            const struct doc_entry *e, bool owns_content,
                            struct doc_put *out);

/* The same with `owns_content`, for an entry that the caller knows to be newer than all
 * that could govern it. These are not searched for. */
ERR_RESULT enum err doc_put_newest(struct db *db, int64_t doc,
                                   const struct doc_entry *e,
                                   struct doc_put *out);

/* Remove in advance what a put would displace. Each removal takes some microseconds, and
 * other requests wait for the step. So thousands of entries (a whole folder of keys) are
 * removed in steps of their own. A few are left to the put, which removes them in the
 * same commit. */
struct doc_room {
    size_t few; /* entries that may be left to the puts, all together */
    size_t
        step; /* entries to remove in this step; 0 afterwards: call it again */
};
ERR_RESULT enum err doc_make_room(struct db *db, int64_t doc,
                                  const struct doc_entry *e,
                                  struct doc_room *room);

/* Remove one entry. Entries that it displaced do not return, and the newest timestamp of
 * its author stays. ERR_NOT_FOUND */
ERR_RESULT enum err doc_take_back(struct db *db, int64_t doc,
                                  const struct node_id *author,
                                  struct slice key);

/* Store content of at most STORE_INLINE_MAX bytes that the caller has hashed. Call it
 * before doc_put() of the entry that names it, in the same step. For `is_system`, see
 * STORE_SYSTEM_RESERVE. ERR_TOO_LARGE. */
ERR_RESULT enum err doc_put_content(struct db *db, const struct hash *h,
                                    const void *bytes, size_t len,
                                    bool is_system);

/* Append `len` bytes, the whole content, of one that is kept in the database.
 * ERR_NOT_FOUND: it is in a file, is not local, or is damaged. */
ERR_RESULT enum err doc_get_content(struct db *db, const struct hash *h,
                                    size_t len, struct buf *out);

/* Is the content held, all of it? */
ERR_RESULT enum err doc_has_content(struct db *db, const struct hash *h,
                                    bool *out);

/* Does an entry of any document name this content? In a step that writes. */
ERR_RESULT enum err doc_is_named(struct db *db, const struct hash *h,
                                 bool *out);

/* Gets entries one by one, borrowed for the call. Anything but ERR_OK ends the walk and
 * is its result. Of the functions here it may only call doc_has_content(). */
typedef enum err doc_walk_fn(const struct doc_entry *e, void *arg);

/* ---- ranges, in the order of (author, key) ------------------------------------*/

/* A place is an author's 32 bytes and then a key; bytes in order, the shorter
 * first. An empty one is before everything. */
struct doc_span {
    struct slice begin;
    struct slice end; /* not included; used only with has_end */
    bool has_end;     /* false: to the last entry */
};

struct doc_sum {
    uint64_t entries;    /* tombstones too */
    uint64_t tombstones; /* of these */
    uint64_t bytes;      /* sizes of the contents */
    struct hash marks;   /* XOR of all marks; zeros for none */
};

/* The time hardly grows with the number of entries. */
ERR_RESULT enum err doc_sum(struct db *db, int64_t doc,
                            const struct doc_span *span, struct doc_sum *out);

/* The places of the entries at these positions of the span, which count from 0 and rise.
 * Places are appended to `out`, their lengths are in `lens`. Takes as long as doc_sum(),
 * for all of them together. ERR_RANGE: after the last. */
ERR_RESULT enum err doc_places(struct db *db, int64_t doc,
                               const struct doc_span *span, const uint64_t *at,
                               size_t len, struct buf *out, size_t *lens);

/* All entries of the span in order. */
ERR_RESULT enum err doc_walk(struct db *db, int64_t doc,
                             const struct doc_span *span, doc_walk_fn *fn,
                             void *arg);

/* ---- by key ---------------------------------------------------------------------*/

/* The newest entry of this key, of all authors or of one; tombstones as well.
 * ERR_NOT_FOUND: there is none. `fn` runs once otherwise. */
ERR_RESULT enum err doc_newest(struct db *db, int64_t doc, struct slice key,
                               const struct node_id *author, doc_walk_fn *fn,
                               void *arg);

/* The newest timestamp of this key, of all authors, tombstones as well; 0: there
 * is none. `is_shared`, which may be NULL: several authors have it. May be called from a
 * doc_walk_fn. */
ERR_RESULT enum err doc_key_date(struct db *db, int64_t doc, struct slice key,
                                 uint64_t *newest, bool *is_shared);

/* Does the key's newest entry, if there is one, lack this content? May be called from a doc_walk_fn. */
ERR_RESULT enum err doc_is_superseded(struct db *db, int64_t doc,
                                      struct slice key, const struct hash *h,
                                      bool *out);

/* Is this stored entry the newest of its key, among all authors? May be called from a doc_walk_fn. */
ERR_RESULT enum err doc_is_current(struct db *db, int64_t doc,
                                   const struct doc_entry *e, bool *out);

/* All entries from the key `from` on, with tombstones: in the order of keys,
 * and of each key the newest first. `fn` may call doc_newest() and doc_below(). */
ERR_RESULT enum err doc_walk_keys(struct db *db, int64_t doc, struct slice from,
                                  doc_walk_fn *fn, void *arg);

struct doc_query {
    struct slice prefix;
    struct slice after; /* continue after this key; used only with has_after */
    bool has_after;
    const struct node_id *author; /* NULL: of each key the newest of all */
    /* With `author`: further authors, whose entries count as its own. */
    const struct node_id *aliases;
    size_t aliases_len;
    uint64_t since;   /* microseconds; older ones are left out */
    size_t limit;     /* entries to find */
    size_t max_looks; /* entries to look at */
    bool has_deleted; /* also list a key whose newest entry is a tombstone */
};

/* The newest entry of each key, by key. A deleted key is listed only with q->has_deleted.
 * *more: the list may continue, after the key in *next. */
ERR_RESULT enum err doc_list(struct db *db, int64_t doc,
                             const struct doc_query *q, doc_walk_fn *fn,
                             void *arg, struct buf *next, bool *more);

/* Iterate in descending order over the keys of all authors that are longer than `prefix` and begin
 * with it, including deleted keys. `key` is empty at first, and is replaced by the next one; its
 * limit must exceed DOC_KEY_MAX. ERR_NOT_FOUND: the end. */
ERR_RESULT enum err doc_previous_key(struct db *db, int64_t doc,
                                     struct slice prefix, struct buf *key);

/* The newest timestamp of this author's entries with this key or a beginning of it; 0:
 * there is none. */
ERR_RESULT enum err doc_above(struct db *db, int64_t doc,
                              const struct node_id *author, struct slice key,
                              uint64_t *newest);

/* Entries of this author whose keys are longer than this one and begin with it: a new
 * entry with this key would remove them. In order, with tombstones, without signatures. */
ERR_RESULT enum err doc_below(struct db *db, int64_t doc,
                              const struct node_id *author, struct slice key,
                              doc_walk_fn *fn, void *arg);

/* ---- authors ----------------------------------------------------------------------*/

struct doc_head {
    struct node_id author;
    uint64_t timestamp; /* the newest ever stored */
};

/* Of one: ERR_NOT_FOUND. Of all: newest first, at most `max`. */
ERR_RESULT enum err doc_head(struct db *db, int64_t doc,
                             const struct node_id *author, uint64_t *timestamp);
ERR_RESULT enum err doc_heads(struct db *db, int64_t doc, struct doc_head *out,
                              size_t max, size_t *len);
/* The newest of all, 0 for an empty document. ERR_LIMIT: it has more authors than
 * that, and *out says nothing. */
ERR_RESULT enum err doc_newest_head(struct db *db, int64_t doc,
                                    size_t max_authors, uint64_t *out);
/* Use after doc_take_back() of the newest entries. No remaining entry may be newer. */
ERR_RESULT enum err doc_head_set(struct db *db, int64_t doc,
                                 const struct doc_head *head);

/* A permanent note that an entry of a local author has arrived from another node. */
ERR_RESULT enum err doc_set_shared_author(struct db *db, int64_t doc);
ERR_RESULT enum err doc_has_shared_author(struct db *db, int64_t doc,
                                          bool *out);

/* ---- checking -----------------------------------------------------------------------*/

/* Compare sums, keys, heads and references with all entries. ERR_CORRUPT: `em` says what
 * differs. */
ERR_RESULT enum err doc_check(struct db *db, int64_t doc, struct errmsg *em);
