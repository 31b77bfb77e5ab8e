/* Compares blobs/packs/ with the table `packs` after the start.
 *
 *     a pack with a marker and no row   its batch was interrupted: removed
 *     another pack without a row        firn.db was lost or replaced: its blobs are adopted
 *     a row without its complete pack   the blobs are checked (reclaim_salvage())
 *
 * The name of a pack does not say which blobs it has. Look-ups and batches therefore wait
 * for the recovery, which takes long only if there are packs to adopt.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

#include "base/err.h"
#include "store/db.h"

/* ERR_NOMEM */
ERR_RESULT enum err recovery_start(struct store *s);
bool recovery_is_running(const struct store *s);

/* Run `next` when the recovery has ended; from within this call if it has. The job must
 * not wait at a gate. */
void recovery_await(struct job *j, job_fn *next);
