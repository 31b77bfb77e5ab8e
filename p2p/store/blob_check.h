/* Verifying a blob for a caller that may stop waiting. */
#pragma once

#include <stdatomic.h>

#include "store/store.h"

/* [loop] Like store_verify(), but ends with ERR_CANCELLED once `*is_cancelled` is true. The check of
 * a blob that is known to be damaged always completes, because the repair starts at its end. The
 * flag may be NULL; otherwise it must exist until `done` runs. */
void store_verify_until(struct store *s, const struct hash *h,
                        const atomic_bool *is_cancelled,
                        store_verified_fn *done, void *arg);
