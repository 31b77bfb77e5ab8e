/* The order in which clients show findings: a cause precedes its symptoms.
 *
 * Thread: any; no state. */
#pragma once

#include <jansson.h>

/* Returns a copy of `items` with the fields `rank` and `cause` of OpenAPI, or NULL without memory.
 * The items stay in the order of the checks, on which scripts may rely. */
json_t *findings_rank(const json_t *items);
