/* The reasons why a release protects the hosts less than its plan suggests.
 *
 * Thread: the loop. */
#pragma once

#include <jansson.h>

#include "server/fleet/rollout/status.h"

/* The field `warnings` of the schema Rollout. `nodes` is that of the rule. NULL: out of memory. */
json_t *json_rollout_warnings(const struct rollout_status *s,
                              const char *nodes);
