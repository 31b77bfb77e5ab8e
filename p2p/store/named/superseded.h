/* Values that only superseded entries name.
 *
 * Only its author replaces an entry. If another author changes or deletes the key, the entry is
 * superseded, but it stays, and a read by author returns its value. store_prune() deletes such
 * values on request, and documents/drop.h some of them automatically.
 * The entries and their references remain, as for a value that is not local yet.
 *
 * No index leads from a hash to its entries. The search therefore notes the keys of each value, and
 * the deletion counts the superseded entries of those keys again. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "store/store.h"

struct doc_entry;

struct superseded_value {
    struct hash hash;
    uint64_t bytes, holes;
    struct buf keys; /* owned; for superseded_check() */
    /* Only the entries of superseded_add_entry() count, and not all superseded ones of their keys.
     * The removal spares a new upload, and reports no event. */
    bool is_automatic;
};

/* [any] Note a superseded entry that names the value; each entry at most once. ERR_NOMEM */
ERR_RESULT enum err superseded_add_entry(struct superseded_value *v,
                                         int64_t doc,
                                         const struct doc_entry *e);

struct sqlite3;

/* [scan] List the blobs of documents that superseded entries name, except for the entries of
 * `how->system_docs`. Other entries may name them too. The caller clears each `keys`, and frees
 * `*out`, also after an error. */
ERR_RESULT enum err superseded_find(struct sqlite3 *sql,
                                    const struct store_prune *how,
                                    struct superseded_value **out, size_t *len);

/* [store thread] ERR_CONFLICT unless superseded entries are all that refers to the blob. */
ERR_RESULT enum err superseded_check(struct db *db,
                                     const struct superseded_value *v);
