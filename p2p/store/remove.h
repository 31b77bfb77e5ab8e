/* The gate: the one place that decides whether a blob is deleted.
 *
 * Identical bytes are stored once, and can have many references. Names, tags, the rows of files,
 * collections and document entries are stored, and the gate reads them in the transaction of the deletion. Other holds are
 * computed by the store's owner. Only a request for the content itself may end another reference:
 *
 *     request                 stored references              computed holds
 *     store_delete()          refuse, unless forced; the     are ignored
 *                             names end in any case
 *     store_delete_name()     refuse, or keep the content    keep the content
 *     all automatic ones      keep the content               keep the content
 *
 * Thread: the loop. */
#pragma once

#include "store/store.h"

enum store_hold {
    STORE_UNHELD,
    /* Only an eviction deletes the blob, and only if that of all others is not enough. Its space
     * counts as available. */
    STORE_SPARED,
    STORE_HELD,
    /* As STORE_HELD, but the removal of the blob's last name ends the hold. */
    STORE_SHARED,
    /* The holds cannot be computed now, so a removal that needs them fails with ERR_BUSY. */
    STORE_HOLDS_UNKNOWN
};

/* Set the function that computes the strongest hold on a blob, whether complete or partial. It is
 * called until the store is closed. Without a function, every blob is STORE_UNHELD. */
typedef enum store_hold store_holds_fn(const struct hash *h, void *arg);
void store_set_holds(struct store *s, store_holds_fn *fn, void *arg);

struct name_deletion {
    const char *name;
    bool force;
    /* Does a forced removal of the last name delete this tag? Runs on the store thread. */
    bool (*is_user_tag)(const char *tag);
    /* The caller has deleted the file of this name, so the blob may lack the name. */
    bool was_file;
};

/* Remove one file name. The blob is deleted with its last name, or with any name if it is a cached
 * file, unless something else needs the content. `how` is borrowed until `done`.
 *   ERR_CONFLICT   a tag, a document or a collection refers to the blob, and `force` is not set
 *   ERR_NOT_FOUND  the blob does not have this name
 *   ERR_BUSY       the blob is being filled, or the holds are unknown */
void store_delete_name(struct store *s, const struct hash *h,
                       const struct name_deletion *how, store_done_fn *done,
                       void *arg);

/* ---- within the store -----------------------------------------------------*/

/* Call the function of store_set_holds(). */
enum store_hold remove_find_hold(const struct store *s, const struct hash *h);

enum remove_scope {
    REMOVE_CACHED,       /* a cached file without a hold */
    REMOVE_ALSO_SPARED,  /* or with STORE_SPARED */
    REMOVE_ALSO_UNTAGGED /* any blob without a tag or a hold */
};

/* Delete a blob within `scope`. If a document or a collection needs the blob, it is deleted with those.
 *   ERR_BUSY      it is open, or has a computed hold
 *   ERR_CONFLICT  it has a tag, or is not a cached file */
void remove_unneeded(struct store *s, const struct hash *h,
                     enum remove_scope scope, store_done_fn *done, void *arg);

/* [loop] `fn` returns true for a blob to which a pending write is about to refer. Every removal of that
 * blob fails with ERR_BUSY. No removal can come between an add and a guard that begins in the add's
 * callback. `fn` NULL: no blob is guarded. */
typedef bool store_guard_fn(const struct hash *h, void *arg);
void store_set_guard(struct store *s, store_guard_fn *fn, void *arg);
