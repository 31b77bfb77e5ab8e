/* Entries of other nodes on their way into the store: batches of what a sync
 * brings, the newest dates in it, and the store as struct recon_set. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "documents/authors.h"
#include "documents/document_wire.h"
#include "documents/entry.h"
#include "documents/recon.h"
#include "documents/session.h"
#include "store/doc.h"

struct db;

/* A deletion can remove any number of entries. Each batch that is stored
 * removes at most so many in one step, and then runs again, so that other users
 * of the store get their turn: doc_make_room(). */
#define CLEAR_MAX 2048

/* ---- batches: some dozens of parts of a message --------------------------*/

/* loop: batch_add ... -> worker: batch_check -> store thread: batch_take
 *
 * Thread: one at a time. */
#define BATCH_PARTS 64

/* One part; its bytes are in the batch. */
struct batch_part {
    enum part_kind kind;
    enum entry_fault fault;     /* VALUE */
    enum content_status status; /* VALUE */
    /* ITEM: has_values; ITEM_END: have_local; VALUE: has_quota of session_ops.screen */
    bool flag;
    size_t at, len;   /* VALUE: the entry; else both bounds, */
    size_t x_len;     /* of which the first has so many bytes */
    struct hash hash; /* FINGERPRINT: sum; VALUE: mark */
};

struct batch_result {
    struct doc_entry *entries; /* those stored; keys are in the batch */
    struct doc_put *puts;
    enum content_status *status;
    size_t stored;
    size_t governed;
    struct author_count count;
};

struct entry_batch {
    struct buf bytes;
    struct batch_part parts[BATCH_PARTS];
    size_t len;
    size_t values;    /* of the parts */
    size_t deletions; /* of the values, without a fault */
    size_t cleared;   /* deletions before it have room: doc_make_room() */
    struct doc_room room;
    struct batch_result result;
};

/* ERR_NOMEM */
ERR_RESULT enum err batch_init(struct entry_batch *b);
void batch_clear(struct entry_batch *b);

bool batch_is_full(const struct entry_batch *b);

/* Copies. ERR_NOMEM */
ERR_RESULT enum err batch_add(struct entry_batch *b,
                              const struct frame_part *p);

/* Check every entry: signatures, time, form. ERR_NOMEM */
ERR_RESULT enum err batch_check(struct entry_batch *b,
                                const struct entry_rules *rules);

/* Pass all parts to `r`, and store the entries without a fault. ERR_NOMEM, and
 * errors of the set. */
ERR_RESULT enum err batch_take(struct entry_batch *b, struct recon *r,
                               const struct recon_set *set);

/* ---- heads: the newest date of each author -------------------------------*/

/* Comparing them shows which of two nodes has news. `heads` has room for
 * SESSION_HEADS; above that the oldest are dropped. */
void heads_add(struct doc_head *heads, size_t *len, const struct doc_entry *e);

/* Newest first. */
void heads_sort(struct doc_head *heads, size_t len);

/* ---- the store's entries, for recon.h ------------------------------------*/

/* Thread: the store thread, within a step. */
struct db_set {
    struct db *db;
    int64_t doc;
    uint64_t
        latest_us; /* entries here that are dated later give way to new ones.
                           UINT64_MAX: none do. Only for puts */
    bool hides_superseded; /* see session_ops */
};

/* Store an entry of another node. While our clock was wrong this node may have
 * taken entries from the future, which their author has replaced by earlier
 * ones since (renew.h). Such an entry does not keep the new one out. */
ERR_RESULT enum err db_set_put(const struct db_set *at,
                               const struct doc_entry *e, struct doc_put *out);

/* `at` is borrowed by the result. */
struct recon_set db_set_ops(struct db_set *at);
