/* firn services call.
 *
 * Thread: main. */
#pragma once

#include "cli/cmd/cmd.h"

#define SERVICES_PATH "/api/v1/services"

/* Sets `c->exit_code` to EXIT_NOT_DELIVERED or EXIT_OUTCOME_UNKNOWN where they apply. */
cmd_fn cmd_services_call;

/* opts_seconds() with the maximum `max_s`. `*out` must hold the default. */
ERR_RESULT enum err services_read_seconds(const struct opts *o,
                                          const char *name, unsigned max_s,
                                          unsigned *out, struct errmsg *em);
