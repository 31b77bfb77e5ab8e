/* The warnings about members up to 0.5.0, which ignore parts of a release's plan.
 *
 * Thread: the loop. */
#pragma once

#include <jansson.h>

#include "server/fleet/rollout/rollouts.h"

/* Append to `list` as rollout_add_warning() does. */
json_t *legacy_add_warnings(json_t *list, const struct rollouts *r,
                            const struct rollout_status *s, bool is_background);
