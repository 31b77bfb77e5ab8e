/* Fills a new file at any offsets, with as few copies as the system allows. Blocks of zeros
 * stay holes.
 *
 * The file is flushed at the end anyway, so long runs go straight to the disk (O_DIRECT).
 * That saves a copy, and a large image does not displace the page cache. The write-back of
 * short runs starts early, so that the flush has little left to do. A thread writes each
 * long run while the caller gathers the next one, so a later call may report its error.
 *
 * Errors are reported as in base/io.h.
 *
 * Thread: one for each file. */
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* Set `fd` and `size`, and zero the rest. */
struct bulk_writer {
    int fd;        /* a regular file without data; borrowed */
    uint64_t size; /* the expected length, as a hint */

    bool cannot_clone;
    uint8_t *run; /* gathers adjacent bytes; NULL: none yet */
    uint64_t run_at;
    size_t run_len;
    bool has_thread;
    pthread_t thread;

    /* The thread's, while there is one. */
    uint8_t *full; /* the previous run; may be NULL */
    uint64_t full_at;
    size_t full_len;
    bool cannot_direct;
    uint64_t unflushed;
    enum err failed; /* permanent, like its `errnum` */
    int errnum;
};

/* Write `len` bytes at `offset`. They may stay in memory until bulk_finish(). */
ERR_RESULT enum err bulk_write(struct bulk_writer *w, const void *bytes,
                               size_t len, uint64_t offset);

/* Clone or copy [begin, end) of the regular file `from` to the same offset. `*checksum` is that of
 * the bytes that the new file has received (crypto/checksum.h).
 *   ERR_TRUNCATED  `from` is shorter or unreadable; errno is not set */
ERR_RESULT enum err bulk_copy(struct bulk_writer *w, int from, uint64_t begin,
                              uint64_t end, uint64_t *checksum);

/* Write what is still in memory. The caller sets the length of the file and flushes it. */
ERR_RESULT enum err bulk_finish(struct bulk_writer *w);

/* Waits for a write that is under way. */
void bulk_clear(struct bulk_writer *w);
