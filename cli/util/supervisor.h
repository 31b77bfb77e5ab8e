/* The supervisor of `firn kv lock`: a process between firn and the command. It ends the command
 * and all of its descendants before the lease ends, even if firn is killed or suspended.
 *
 *     firn --deadlines--> supervisor --> command --> descendants
 *
 * Times are in milliseconds on supervisor_now_ms().
 *
 * Thread: main, before any other thread is started. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/err.h"

/* When the command and its descendants receive each signal. */
struct supervisor_deadlines {
    uint64_t term_ms, kill_ms;
};

struct supervisor {
    pid_t pid;
    int socket;        /* the supervisor kills the command when this closes */
    bool is_subreaper; /* firn adopts the descendants of a killed supervisor */
};

/* A clock that keeps running while the machine is suspended. */
uint64_t supervisor_now_ms(void);

/* Run `argv`, which ends with NULL, in a process group of its own. If standard input is a
 * terminal, that group is in the foreground. A command that cannot be executed ends with exit
 * code 126 or 127. Errors: those of socketpair() and fork(). */
ERR_RESULT enum err supervisor_start(struct supervisor *s, char *const *argv,
                                     struct supervisor_deadlines deadlines);

/* Replace the deadlines. Never blocks. */
void supervisor_set_deadlines(const struct supervisor *s,
                              struct supervisor_deadlines deadlines);

/* Wait at most `timeout_ms` for the command and all of its descendants to end. True: they have
 * ended, `s` is released, and `*code` is the exit code as a shell would report it. */
bool supervisor_wait(struct supervisor *s, int timeout_ms, int *code);
