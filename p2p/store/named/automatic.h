/* Automatic copies: blobs that the node has fetched by itself, and that no user has asked for.
 *
 * The mark is a note in the table `meta`. It ends with the blob, and when a user adds or fetches the
 * same content. A blob without the mark may be a user's, so a failure to set it is ignored.
 *
 * Thread: the loop; the store thread for the functions that take a `db`. */
#pragma once

#include "store/store.h"

/* Call this before the fetch. A blob of which the store has any part does not get the mark. */
void store_mark_automatic(struct store *s, const struct hash *h);
void store_unmark_automatic(struct store *s, const struct hash *h);

/* Delete an automatic copy that is a cached file, and that was neither held nor used after
 * `max_used_ms` (wall clock).
 *   ERR_CONFLICT  the blob is no such copy
 *   ERR_BUSY      it is open or protected
 *   ERR_NOT_FOUND, and the errors of store_step() */
void store_remove_automatic(struct store *s, const struct hash *h,
                            uint64_t max_used_ms, store_done_fn *done,
                            void *arg);

/* Visit those copies, and the marks whose fetch has stored nothing. An error of `fn` ends the walk. */
ERR_RESULT enum err
automatic_walk(struct db *db, uint64_t max_used_ms,
               enum err (*fn)(const struct hash *h, void *arg), void *arg);
/* ERR_CONFLICT: the blob has no mark. */
ERR_RESULT enum err automatic_check(struct db *db, const struct hash *h);
ERR_RESULT enum err automatic_unmark(struct db *db, const struct hash *h);
