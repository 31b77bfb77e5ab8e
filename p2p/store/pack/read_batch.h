/* Reads many small blobs in one step, without opening them.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/hash.h"
#include "store/store.h"

struct store_read_item {
    struct hash hash;
    uint8_t *out; /* receives `len` bytes; NULL: skip this item */
    size_t len;
    bool is_read; /* result, initially false: `out` has the verified content */
};

/* Read the blobs that are stored in the database or in a pack. Any other blob is left to
 * store_get(), which reports an error, records damage, or counts the use of a cached file. `items`
 * and their buffers are borrowed until `done` runs. ERR_NOMEM, ERR_CLOSED */
void store_read_batch(struct store *s, struct store_read_item *items,
                      size_t len, store_done_fn *done, void *arg);
