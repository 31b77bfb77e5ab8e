/* By-products (ROW_CACHED), and the end of the storage.
 *
 *     |  blobs  ...  |  promised  |  left  |  store.min_free, or store.quota is reached  |
 *
 * When less than some headroom is left, cached blobs are evicted in the order of
 * store_config.policy, a few at a time, so that other requests of the store have their turn.
 * Blobs that are in use or temporarily protected stay. trim.h evicts earlier, and more gently.
 *
 * Thread: as each function says. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"

struct blob;
struct job;
struct store;

/* [loop] ERR_NOMEM */
ERR_RESULT enum err cache_new(struct store *s);
void cache_stop(struct store *s); /* [loop] starts nothing more */
void cache_save(
    struct store *s); /* writes all uses; the store thread has ended */
void cache_free(struct store *s); /* [loop] after its last job has ended */

/* [loop] A cached blob was opened. This counts as a use once the blob is complete. */
void cache_note_use(struct store *s, struct blob *b);

/* [loop] The last reference on a cached blob was released, so the blob may be evictable now. */
void cache_note_closed(struct store *s, struct blob *b);

/* [loop] Begin to write the uses to their rows, which otherwise happens once a minute. */
void cache_save_uses(struct store *s);
/* [loop] Was the blob used later than its row may say? */
bool cache_has_unsaved_use(const struct store *s, const struct hash *h);

/* [loop] Account for the removal of a cached blob of `bytes`, whose result is `e`. */
void cache_begin_eviction(struct store *s, uint64_t bytes);
void cache_end_eviction(struct store *s, uint64_t bytes, enum err e);

/* [any] The most bytes that an eviction can free. This does not read the database. */
uint64_t cache_upper_bound(struct store *s);

/* [loop] During store_pause_eviction(), return true, and run `again` after the pause. */
bool cache_defer_removal(struct job *j, void (*again)(struct job *j));

/* [loop] Files of deleted collections, or packs, have gone: look again. */
void cache_go_on(struct store *s);

/* [any] Something was written or promised: make room if little is left. */
void cache_check(struct store *s);

/* [store thread] There are new by-products. */
void cache_found_more(struct store *s);

/* [any] May content of so many bytes be written, promised or not? Bytes of by-products
 * that are about to go count as free, except on the disk itself. ERR_NO_SPACE */
ERR_RESULT enum err cache_check_room(struct store *s, uint64_t bytes);

/* [any] Bytes that the quota leaves for content, with those of by-products. */
uint64_t cache_quota_left(struct store *s);
/* The bytes of STORE_SYSTEM_RESERVE that are left. Thread: the store thread. */
uint64_t cache_reserve_left(struct store *s);

/* [any, with stats_lock] The bytes that all blobs take, without holes. */
uint64_t cache_allocated(const struct store *s);
