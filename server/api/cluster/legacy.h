/* A node of 0.2.0 ignores the conditions of most forwarded writes.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>

struct route;

/* Does 0.2.0 evaluate the condition of a write? `none_match` is the header If-None-Match. Both
 * arguments may be NULL. */
bool legacy_checks_condition(const struct route *route, const char *none_match);
