/* Reads an untrusted tar stream, plain or compressed, into the list that `firn add` makes of the
 * same folder. The content of the files goes to the caller; the list stays in memory.
 *
 * Thread: any that may block. The callbacks run in the calling thread. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "server/api/folders/tar_list.h"

/* After an error of a callback, no further callback runs. */
struct tar_config {
    /* Read up to `max` bytes of the stream; `*got` is 0 at its end. */
    enum err (*read)(void *arg, void *out, size_t max, size_t *got);
    /* A file begins. The calls of `write` that follow add up to `size` bytes. */
    enum err (*begin)(void *arg, uint64_t size);
    /* Take the next bytes of the file. `bytes` is NULL for a hole. */
    enum err (*write)(void *arg, const void *bytes, uint64_t len);
    enum err (*end)(void *arg, struct hash *out);
    void *arg;
    uint64_t max_bytes; /* of the decompressed stream */
    bool keeps_times;
    unsigned umask;    /* these bits are removed from each mode */
    struct slice name; /* see tar_list_finish() */
    /* Sorted by hash_order(). A hard link to "/HASH" stands for that file. */
    const struct hash *reusable;
    size_t reusable_len;
};

/* Returns whether a stream that begins with `head` is certainly not a tar archive, plain or
 * compressed. A compressed stream whose first block is damaged or incomplete could be one. */
bool tar_is_other_content(struct slice head);

/* Read the stream to its end. The caller clears the zeroed `out`, also after an error. An error
 * of a callback is returned as it is.
 *   ERR_TRUNCATED, ERR_PARSE  the stream is incomplete, damaged, or not a tar archive
 *   ERR_INVALID               a hard link names a hash that is not reusable
 *   ERR_TOO_LARGE             the stream exceeds a limit
 *   the errors of tar_list_add() and tar_list_finish() */
ERR_RESULT enum err tar_read(const struct tar_config *cfg, struct tar_list *out,
                             struct errmsg *em);
