/* These functions query the state of many blobs. store.h declares the rest of children.c.
 *
 * Thread: the loop. */
#pragma once

#include <stddef.h>

#include "crypto/hash.h"
#include "store/store.h"

/* As store_look_up(), for the few hundred blobs of a batch. It does not wait for a running commit
 * or checkpoint, unless the list needs several steps. ERR_NOMEM, ERR_CLOSED, ERR_IO, ERR_CORRUPT */
void store_look_up_batch(struct store *s, const struct hash *hashes, size_t len,
                         struct store_presence *out, store_done_fn *done,
                         void *arg);
