/* Finding the data directory of this machine's node while that node is stopped.
 *
 * Thread: main. */
#pragma once

#include <limits.h>
#include <stdbool.h>

#include "base/err.h"

struct restore_dir {
    char path[PATH_MAX];
    bool is_service; /* the directory is that of the system's firnd.service */
};

/* `given` is the value of --data-dir, or NULL. Without it, the result is the directory that firnd
 * would use.
 *   ERR_INVALID  the settings are malformed, or the service uses another directory than they name */
ERR_RESULT enum err restore_dir_find(const char *given, struct restore_dir *out,
                                     struct errmsg *em);
