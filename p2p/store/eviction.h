/* For callers that wait for an eviction before they write. store_room() is only an estimate, because
 * a cached file may be open or protected; store_make_room() has the final say.
 *
 * Thread: as each function says. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

struct blob;
struct hash;
struct store;

/* [any] Would `bytes` more bytes fit if all cached files were evicted? If not, store_make_room()
 * would empty the cache and still fail. */
bool store_may_fit(struct store *s, uint64_t bytes);

/* [any] As store_has_room(), but for the quota alone. */
bool store_has_quota(struct store *s, uint64_t bytes);

/* [any] Is the blob a cached file, which can be evicted once its handles are released? */
bool blob_is_cached(const struct blob *b);

/* [any] Does the blob lack only a few groups, which all have blocks in its file, as after damage?
 * Their repair needs no free disk space. This searches the file, so call it only on a full disk. */
bool blob_is_repairable_in_place(struct blob *b);

/* [any] While `is_unreserved`, no space is reserved for the writes to this partial blob. They must
 * then fit into the quota beside all cached files and all reservations, or fail with ERR_NO_SPACE
 * before they happen. The mark ends when the last reference is released. */
void blob_set_unreserved(struct blob *b, bool is_unreserved);

/* [loop] End the STORE_CACHE_SAFE_MS of a cached file, so that it is evictable once its handles are
 * released. A longer protection stays. `done` may be NULL; errors are those of store_step(). */
void store_end_protection(struct store *s, const struct hash *h,
                          void (*done)(enum err e, void *arg), void *arg);

/* [loop] No download of this blob remains. If it is partial, it becomes a cached file, from which a
 * later download can resume until its space is needed. A damaged blob, and one that a tag, a
 * document or a collection needs, does not change. With `is_refused`, the blob did not fit, and
 * store_keep_until() no longer applies to it. Errors are ignored. */
void store_abandon(struct store *s, const struct hash *h, bool is_refused);

/* [loop] During a pause, only store_delete() deletes a blob. All other removals wait, and so does
 * store_make_room(). They resume in a later iteration of the loop. End the pause before the store is
 * closed. */
void store_pause_eviction(struct store *s, bool is_paused);
