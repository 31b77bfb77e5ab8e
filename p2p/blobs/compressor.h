/* A pool of Zstandard contexts with their buffers. The pool grows to one context for
 * each thread that compresses at the same time, and one for each chain.
 *
 * Thread: any. */
#pragma once

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

struct compressor;

struct compressors {
    pthread_mutex_t lock;
    struct compressor *idle;
    size_t jobs;   /* submitted and not done; only the loop uses this count */
    size_t chains; /* open; likewise */
};

void compressors_init(struct compressors *p);

/* Free the contexts that are not in use. */
void compressors_trim(struct compressors *p);

/* No context may be in use. */
void compressors_clear(struct compressors *p);

/* Compress the pieces, at most ITEM_MAX bytes in all, into an ITEM_ZSTD with its head.
 * Call it on a worker. Returns the allocated item, or NULL if the pieces do not shrink
 * noticeably or memory is short. */
uint8_t *compressors_run(struct compressors *p, const struct iovec *pieces,
                         size_t len, int level, size_t *item_len);

/* ---- chains -------------------------------------------------------------*/

/* Reserve a context for the ITEM_CHAINED of one response. Returns NULL if CHAINS_MAX are open or
 * memory is short. Call both functions on the loop. `chain` may be NULL. */
struct compressor *compressors_open_chain(struct compressors *p);
void compressors_close_chain(struct compressors *p, struct compressor *chain);

/* Like compressors_run(), for the next ITEM_CHAINED. Every item that is returned must be sent.
 * The history is lost after a result of NULL, and when the level changes. */
uint8_t *compressor_run_chained(struct compressor *chain,
                                const struct iovec *pieces, size_t len,
                                int level, size_t *item_len);
