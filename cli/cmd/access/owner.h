/* The commands that only the node's owner may run.
 *
 * Thread: main. */
#pragma once

#include "cli/client/api.h"

/* Print a single-use link that logs a browser in as the node's owner. Errors as for api_call(). */
ERR_RESULT enum err owner_print_link(struct cli *c, struct errmsg *em);
