/* firn services call.
 *
 * Thread: main. */
#pragma once

#include "cli/commands.h"

#define SERVICES_PATH "/api/v1/services"

/* Sets `c->exit_code` to EXIT_NOT_DELIVERED or EXIT_OUTCOME_UNKNOWN where they apply. */
cmd_fn cmd_services_call;
