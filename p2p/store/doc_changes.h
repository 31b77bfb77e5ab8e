/* Reports which entries each committed step has stored and removed, for an index outside the store.
 *
 * The listener receives the changes in their order, before the step's own callback. A read step sees
 * exactly the changes that were reported before its callback, if it was started after the listener was set.
 *
 * Thread: store_on_doc_changes() and its listener: the loop. The others: the store thread, within a step. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "store/doc.h"

enum doc_change_kind {
    DOC_CHANGE_STORED, /* as the newest entry of its key */
    DOC_CHANGE_SUPERSEDED, /* a new or remaining entry whose key has a newer one by another author */
    DOC_CHANGE_UNCOVERED, /* the removal of a newer entry has made this one the newest */
    DOC_CHANGE_REMOVED,
    DOC_CHANGE_RECEIPT /* doc_receipts.h; the change has no `mark` */
};

/* Describes an entry with a value. Tombstones are not reported. */
struct doc_change {
    enum doc_change_kind kind;
    int64_t doc; /* doc_row.number */
    struct node_id author;
    struct hash hash, mark;
    bool has_receipt; /* STORED */
    bool
        is_sole; /* SUPERSEDED, REMOVED: no other entry of any document refers to the value */
};

/* `changes` is borrowed for the call, and `len` is at least 1. */
typedef void store_doc_changes_fn(const struct doc_change *changes, size_t len,
                                  void *arg);

/* There is one listener; NULL ends it, also from within the listener. While it is set, each stored or
 * removed entry costs a few more queries. */
void store_on_doc_changes(struct store *s, store_doc_changes_fn *fn, void *arg);

/* Call these after the entry's reference has been counted or released. ERR_NOMEM, and errors of the database. */
ERR_RESULT enum err doc_changes_note_stored(struct db *db, int64_t doc,
                                            const struct doc_entry *e);
ERR_RESULT enum err doc_changes_note_removed(struct db *db, int64_t doc,
                                             const struct doc_entry *e);
/* Call this after the row of an entry with this key and timestamp has been deleted. */
ERR_RESULT enum err doc_changes_note_uncovered(struct db *db, int64_t doc,
                                               struct slice key,
                                               uint64_t timestamp);
ERR_RESULT enum err doc_changes_note_receipt(struct db *db, int64_t doc,
                                             const struct node_id *author,
                                             const struct hash *h);
