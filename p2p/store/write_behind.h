/* One write to a file that a worker does while its owner goes on.
 *
 *     write_behind_start() -> the owner prepares more -> write_behind_finish()
 *
 * If no worker has begun the write when it is finished, the owner does it. So the owner
 * never waits behind other work, and may be a worker itself.
 *
 * Thread: any, one at a time. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct workers;
struct write_behind;

struct file_write {
    int fd;
    const void *bytes;
    size_t len;
    uint64_t offset;
    uint64_t gap; /* bytes of zeros before `offset` that were skipped */
    bool starts_write_back; /* of the whole file; shortens a later flush */
    bool is_cloned;         /* the file has the bytes: only free zero blocks */
};

/* Write at once; blocks of zeros become holes. Errors as of io_write_at(). */
ERR_RESULT enum err file_write_run(const struct file_write *w);

/* The file and the bytes are borrowed until write_behind_finish().
 * NULL: out of memory, and nothing is written. */
struct write_behind *write_behind_start(struct workers *ws,
                                        const struct file_write *w);

/* Waits for the write, frees `b`, and returns the result of file_write_run(). */
ERR_RESULT enum err write_behind_finish(struct write_behind *b);
