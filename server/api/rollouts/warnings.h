/* The reasons why a release protects the hosts less than its plan suggests.
 *
 * Thread: the loop. */
#pragma once

#include <jansson.h>

#include "server/fleet/rollout/rollouts.h"

/* The field `warnings` of the schema Rollout. NULL: out of memory. */
json_t *json_rollout_warnings(const struct rollouts *r,
                              const struct rollout_status *s,
                              bool is_background);

/* Takes `list` and `text`, and returns the extended list. NULL: out of memory. */
json_t *rollout_add_warning(json_t *list, const char *code, json_t *text);
