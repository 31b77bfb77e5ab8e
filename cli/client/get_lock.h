/* Serializes the commands of one host that write the same content into the same directory.
 *
 * Thread: main. */
#pragma once

#include "base/err.h"

struct cli;
struct opts;

/* Create the directory `target` if necessary, and wait for the lock, at most for --timeout. Closing *fd
 * releases the lock. The caller always closes *fd, unless it is -1. A directory that cannot be opened or
 * locked is not an error. ERR_TIMEOUT, ERR_CANCELLED, ERR_INVALID */
ERR_RESULT enum err get_lock_target(const struct cli *c, const struct opts *o,
                                    const char *target, const char *hash,
                                    int *fd, struct errmsg *em);
