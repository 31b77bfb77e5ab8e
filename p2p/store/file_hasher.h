/* The hash of a file's content. Holes are not read, so a sparse image takes as long as its data.
 *
 * Thread: any; blocks. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"

struct file_hasher {
    bool (*is_stopped)(void *arg); /* called after each MiB */
    void *arg;
    uint64_t read_bytes; /* of all files so far */
};

/* ERR_CANCELLED  is_stopped()
 * ERR_IO         the file is unreadable, or has shrunk
 * ERR_NOMEM */
ERR_RESULT enum err file_hasher_run(struct file_hasher *h, int fd,
                                    struct hash *out);
