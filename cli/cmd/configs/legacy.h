/* A node of 0.2.0 has no configurations.
 *
 * Thread: any. */
#pragma once

#include "base/err.h"

struct cli;

/* Returns `e`, the result of a request. If the node lacks the routes of configurations, the result
 * is ERR_REFUSED instead, and `em` says so. */
ERR_RESULT enum err legacy_explain_configs(const struct cli *c, enum err e,
                                           struct errmsg *em);
