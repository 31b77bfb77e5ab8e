/* Runs the commands of --check, --exec and --health.
 *
 * Thread: main. */
#pragma once

#include <stdatomic.h>
#include <stdint.h>

#include "base/err.h"

#define HOOK_OUTPUT_SIZE 1024

struct hook {
    const char *option;  /* "--check", for messages */
    const char *command; /* for /bin/sh; NULL or "": none */
    unsigned timeout_s;
};

struct hook_context {
    const char *name, *path; /* FIRN_FOLLOW_NAME and FIRN_FOLLOW_PATH */
    uint64_t revision;       /* FIRN_FOLLOW_REVISION */
    const atomic_bool *stop; /* NULL, or ends the command when it is true */
};

/* Run the command in a process group of its own, without standard input. The group is ended if
 * this process dies meanwhile. `output` receives the end of what the command has printed, as UTF-8
 * without credentials. Later output of a background process is discarded once the shell has ended.
 *   ERR_CONFLICT   the command has failed or timed out
 *   ERR_CANCELLED  interrupt_seen() or `stop`; the process group has been ended
 *   ERR_IO         the shell cannot be started */
ERR_RESULT enum err hook_run(const struct hook *h,
                             const struct hook_context *context,
                             char output[static HOOK_OUTPUT_SIZE],
                             struct errmsg *em);
