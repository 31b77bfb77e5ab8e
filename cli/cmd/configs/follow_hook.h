/* Runs the commands of --check, --exec and --health.
 *
 * Thread: main, while no other thread runs. */
#pragma once

#include "base/err.h"

#define HOOK_OUTPUT_SIZE 1024

struct hook {
    const char *option;  /* "--check", for messages */
    const char *command; /* for /bin/sh; NULL or "": none */
    unsigned timeout_s;
};

/* Run the command in a process group of its own, without standard input. The group is ended if
 * this process dies meanwhile. `output` receives the end of what the command has printed, as UTF-8
 * without credentials. Later output of a background process is discarded once the shell has ended.
 *   ERR_CONFLICT   the command has failed or timed out
 *   ERR_CANCELLED  interrupt_seen(); the process group has been ended
 *   ERR_IO         the shell cannot be started */
ERR_RESULT enum err hook_run(const struct hook *h,
                             char output[static HOOK_OUTPUT_SIZE],
                             struct errmsg *em);
