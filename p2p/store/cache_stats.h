/* The size of the cache, and how often the store had the content that a client requested.
 *
 * Thread: as each function says. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/map.h"

struct hash;
struct store;

struct cache_stats {
    /* Cached blobs, complete or partial, with the files of cached collections. */
    uint64_t blobs, bytes;
    uint64_t allocated;               /* the part of `bytes` without holes */
    uint64_t hits, misses, evictions; /* since the store was opened */
};

/* [any] The files of cached collections count as of the latest store_measure_cache(). */
struct cache_stats store_get_cache_stats(struct store *s);

/* [any] The free space to report, in bytes. Whereas store_room() assumes that the files of any
 * collection may be evictable, this figure counts them as store_get_cache_stats() does. */
uint64_t store_get_free(struct store *s);
/* [any] The same, if `in_use` bytes of the cache cannot be evicted. */
uint64_t store_get_free_except(struct store *s, uint64_t in_use);

/* Bytes without holes. */
struct cache_sum {
    uint64_t complete, partial;
};
typedef void cache_sum_fn(enum err e, struct cache_sum sum, void *arg);

/* [loop] Sum the cached blobs among the keys of `hashes`, which the call takes over. `done` may run
 * inside this call. ERR_IO, ERR_CORRUPT, ERR_CLOSED, ERR_NOMEM */
void store_sum_cached(struct store *s, struct map hashes, cache_sum_fn *done,
                      void *arg);

/* [loop] Count the files of cached collections. `done` may be NULL, and may run inside this call.
 * ERR_IO, ERR_CLOSED, ERR_NOMEM */
void store_measure_cache(struct store *s, void (*done)(enum err e, void *arg),
                         void *arg);

/* [any] Count a hit or a miss. The store counts neither on its own, because it cannot distinguish
 * a client's request from an internal read. */
void store_count_request(struct store *s, bool is_hit);

/* [loop] store_peek() for a report: a complete blob keeps its place in the order of eviction. */
struct blob *store_inspect(struct store *s, const struct hash *h);
