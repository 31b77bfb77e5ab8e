/* Blocks of a blob that the requester can supply itself, so that the provider omits
 * them from its response. The supplied bytes are only a hint: they are verified
 * together with the bytes that were sent. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/ranges.h"

#define BLOCK_BYTES 4096
#define GROUP_BLOCKS 4

/* A zeroed struct omits nothing. */
struct omission {
    struct ranges
        blocks; /* block n begins at byte n * BLOCK_BYTES of the blob */
    /* Runs on a worker. Fills `out` with `len` bytes of whole blocks of `blocks`, from
     * byte `offset` of the blob. After an error it may leave anything in `out`. */
    void (*read)(void *arg, uint64_t offset, uint8_t *out, size_t len);
    /* Runs on the loop once no worker can call `read` any more. May be NULL. */
    void (*release)(void *arg);
    void *arg;
};
