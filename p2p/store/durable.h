/* Steps that refer to content, and so must wait until that content is on disk.
 *
 * Thread: the loop. The step runs on the store thread. */
#pragma once

#include "store/store.h"

/* `content` is ERR_OK if the blob and its children are durable, ERR_BUSY if one may still become so, and
 * ERR_NOT_FOUND if the blob is absent or partial. Unless it is ERR_OK, the step must return it, or an
 * error of its own. After ERR_BUSY, the step runs again. */
typedef enum err durable_step_fn(struct db *db, enum err content, void *arg);

/* Like store_step_copy() for a step that writes. The blob is not evicted meanwhile. Further errors:
 *   ERR_NOT_FOUND         a child is absent or partial
 *   ERR_IO, ERR_NO_SPACE  a flush has failed */
void store_step_durable(struct store *s, const struct hash *h, bool is_sequence,
                        durable_step_fn *step, store_done_fn *done,
                        void *request, size_t size);
