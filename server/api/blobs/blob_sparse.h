/* A blob as a response in the sparse encoding (formats/sparse_stream.h).
 *
 * Thread: the HTTP thread of the call. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "crypto/hash.h"
#include "server/http/call.h"
#include "store/blob.h"

struct reading;

/* Returns whether the request accepts the sparse encoding with records in any order. */
bool sparse_accepts_any_order(const struct call *c);

/* Returns whether the sparse encoding is to be used for `b`. A partial blob needs a
 * `reading`, and a client that accepts any order. */
bool sparse_is_chosen(const struct call *c, const struct blob *b,
                      const struct reading *reading);

/* Reply with the blob `h`, sending its parts as they arrive in the store. `b` is NULL if
 * the blob is not open yet. `reading` is taken over, and is NULL if another request has
 * started the transfer. The response is aborted after `wait_ms` without new bytes. */
void reply_sparse(struct call *c, const struct hash *h, struct blob *b,
                  struct reading *reading, uint64_t wait_ms);
