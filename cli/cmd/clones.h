/* The part of firn cluster join that detects and repairs a cloned machine.
 *
 * Thread: main. */
#pragma once

#include "cli/cmd/cmd.h"

/* Returns ERR_CONFLICT if the node knows of another machine with its key. If that `is_likely`, the node gets
 * some seconds to find out. */
ERR_RESULT enum err clones_refuse(struct cli *c, bool is_likely,
                                  struct errmsg *em);

/* Give the node a new key, wait for its restart, and replace c->http. Nothing changes if `invitation` is
 * malformed. The errors are those of api_call(). */
ERR_RESULT enum err clones_renew_identity(struct cli *c, const char *invitation,
                                          struct errmsg *em);
