/* Fetches one child of a sequence like a blob of its own, and copies from its base what both share.
 *
 * The node has chosen the base, so the base must never be the reason for a failure. Groups that are
 * damaged in the base are fetched, and a base that occupies the needed space is not used.
 *
 * Thread: the loop; the callback too, never inside a call. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "transfers/blob_fetch.h"

struct child_fetch;

/* `cfg` has neither `first` nor `compared`. `base` may be NULL. ERR_NOMEM, ERR_IO */
ERR_RESULT enum err child_fetch_start(const struct blob_fetch_config *cfg,
                                      const struct hash *base,
                                      struct child_fetch **out);

/* As blob_fetch_source() and blob_fetch_searched(). */
void child_fetch_source(struct child_fetch *cf, size_t source, bool is_new);
void child_fetch_searched(struct child_fetch *cf);

/* Content bytes so far. `cf` may be NULL. */
uint64_t child_fetch_fetched(const struct child_fetch *cf);
uint64_t child_fetch_copied(const struct child_fetch *cf);

/* Before or after the end. May be NULL. */
void child_fetch_free(struct child_fetch *cf);
