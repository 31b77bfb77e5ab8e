/* Folding: replacing the tombstones of many deleted keys by one (fold_step.h).
 *
 * A key's tombstone also hides the older values of other authors, and a prefix's does not. An automatic
 * fold therefore takes only entries that are a week old, and older than the *horizon*: the date up to
 * which this node has the entries of every other author.
 *
 * Entries do not name their node, and may arrive through others. The horizon is thus the oldest of the
 * authors' newest dates. It counts after the next sync, because gossip can overtake older entries.
 * An idle writer advances its date with a *checkpoint* when it has received deletions.
 *
 * Thread: the loop. */
#pragma once

#include "store/doc.h"

struct doc;
struct docs;

/* Of one document. All zeros at first. */
struct folding {
    bool is_running;        /* an automatic pass */
    uint64_t last_us;       /* the start of the last one; 0: the next is due */
    uint64_t horizon_us;    /* as that pass saw it, */
    uint64_t horizon_ms;    /* at this time of the loop */
    uint64_t confirmed_us;  /* the last horizon that a sync has followed */
    bool awaits_sync;       /* after which another pass can fold more */
    bool has_shared_author; /* noted in the store since the start */
};

/* Start an automatic pass, if one is due. Call periodically. */
void fold_poll(struct doc *doc);

/* A sync of this duration has ended, and all its entries were accepted. */
void fold_note_sync(struct doc *doc, uint64_t took_ms);

/* An entry of this author has arrived from another node. */
void fold_note_author(struct doc *doc, const struct node_id *author);

/* Fold all users' documents now, whatever the age of the entries and the state of other writers.
 * `done` may run inside the call. ERR_NOMEM, ERR_CLOSED, and errors of the store. */
void docs_fold(struct docs *d, store_done_fn *done, void *arg);
