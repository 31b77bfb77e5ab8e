/* Finds the long runs of zeros of a blob for ITEM_ZERO_MAP, on a worker.
 *
 * The map comes from the holes of the data file and is not verified. The requester
 * uses it only to request these groups separately, many at a time.
 *
 * Thread: the loop. */
#pragma once

#include <stddef.h>

#include "base/buf.h"
#include "base/err.h"

struct blob;
struct workers;
struct zero_map_search;

/* `spec` is a RangeSpec of groups, borrowed for the call; it has no bytes if memory
 * was short. */
typedef void zero_map_fn(const struct buf *spec, void *arg);

/* `works` counts work items that workers have. `done` runs once, from the loop, and the
 * search is freed afterwards. ERR_NOMEM */
ERR_RESULT enum err zero_map_start(struct workers *workers, size_t *works,
                                   struct blob *b, zero_map_fn *done, void *arg,
                                   struct zero_map_search **out);

/* `done` will not run. `s` may be NULL. */
void zero_map_cancel(struct zero_map_search *s);
