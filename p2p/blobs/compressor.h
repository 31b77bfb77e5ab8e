/* A pool of Zstandard contexts with their buffers. The pool grows to one context for
 * each thread that compresses at the same time.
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
    size_t jobs; /* submitted and not done; only the loop uses this count */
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
