/* One step of a fold (fold.h): read a window of entries in the order of their keys, and replace those
 * of deleted keys by a tombstone for their common prefix. In iroh's protocol, that tombstone removes
 * its author's older entries below it on every node.
 *
 * No read changes its result, because:
 *
 * 1. Every key with the prefix is deleted, and has only entries of one local author and its auxiliaries.
 * 2. The tombstone is dated directly after the entries that it replaces, so later ones stay.
 * 3. A tombstone stays while it hides a value of another rank. That rank is folded in an earlier pass.
 *
 * Thread: the store thread, in a step that writes. */
#pragma once

#include "documents/signers.h"

/* Fewer entries are not worth the loss of their protection against late values. */
#define FOLD_MIN_ENTRIES 8

struct fold_pass {
    uint64_t cutoff_us; /* later entries stay */
    /* Of the previous window; empty at first. Its limit must exceed DOC_KEY_MAX. */
    struct buf last_key;
    bool is_done;
    size_t folds; /* tombstones written */
    /* The deletions by other nodes, and the newest date among them. */
    size_t foreign_deletions;
    uint64_t foreign_deletion_us;
};

/* Call it until pass->is_done. ERR_NOMEM, and errors of the store. */
ERR_RESULT enum err fold_step(struct db *db, const struct signers *s,
                              struct fold_pass *pass);
