/* Collects the small and medium children of a sequence, and stores them in batches.
 *
 * A batch goes to the store when it is full, or BATCH_DELAY_MS after its first child.
 *
 * Thread: the loop, for every function and every callback. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"

struct child_batches;
struct loop;
struct puts_ops;
struct store;

/* The store has this child. Must not call the batches. */
typedef void child_stored_fn(uint64_t child, void *arg);

/* `ops` (blob_fetch.h) is borrowed. ERR_NOMEM */
ERR_RESULT enum err child_batches_new(struct loop *loop, struct store *store,
                                      const struct puts_ops *ops,
                                      child_stored_fn *stored, void *arg,
                                      struct child_batches **out);

/* The collected children are still stored, but no callback runs. May be NULL. */
void child_batches_free(struct child_batches *cb);

/* Copy a verified child of at most STORE_BATCH_BLOB_MAX bytes. `full` may run
 * within this call. */
void child_batches_add(struct child_batches *cb, uint64_t child,
                       const struct hash *h, const void *bytes, size_t len);

/* Store the open batch now. Returns true if all children are stored already; otherwise
 * `empty` or `failed` will run. */
bool child_batches_flush(struct child_batches *cb);
