/* Advances the releases of configurations and images (release/stages.h).
 *
 * The Raft leader drives. Each step is a conditional write, so a former leader does no harm. The time
 * of a stage is measured by the driver's own clock, and starts again with a new driver.
 *
 *     stage_driver_new -> stage_driver_close, before node_kv_free() -> stage_driver_free, after it
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"

struct rollouts;
struct stage_driver;

/* `r` is borrowed. ERR_NOMEM */
ERR_RESULT enum err stage_driver_new(struct rollouts *r,
                                     struct stage_driver **out);
/* Both functions accept NULL. */
void stage_driver_close(struct stage_driver *k);
void stage_driver_free(struct stage_driver *k);

/* Schedule a pass. Call this when a configuration has changed, and at least once a second. */
void stage_driver_reconcile(struct stage_driver *k);
