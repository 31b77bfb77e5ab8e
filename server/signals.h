/* The signals of the daemon. The first signal that requests a stop is delivered to the
 * loop; a second SIGTERM or SIGINT ends the process at once.
 *
 *     SIGTERM, SIGINT   stop
 *     SIGHUP            stop: the terminal has closed. Under nohup, it remains ignored
 *     SIGXCPU           stop: the soft limit on CPU time is reached
 *     SIGUSR1, SIGUSR2  ignored; other daemons reopen their logs on them
 *     SIGPIPE, SIGXFSZ  ignored, so that the write fails with an error
 *     SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL
 *                       the log is flushed before the process dies
 *
 * If the stop exceeds its timeout, the process logs the stage (server/node/stop_stage.h) and
 * exits with code 1. A warning names the stage after half of the timeout.
 *
 * A thread receives the stop signals with sigwait(), so no code of the node runs in a
 * signal handler.
 *
 * Thread: the loop. */
#pragma once

#include <stdint.h>

#include "base/err.h"

struct loop;
struct signals;

/* Set up all signals. Call this before starting threads, which inherit the mask. */
void signals_block(void);

/* `fn` runs once, on the loop, when a stop signal arrives. signals_stop() must follow within
 * `timeout_ms` of that signal. ERR_NOMEM, ERR_LIMIT */
typedef void signals_fn(int signum, void *arg);
ERR_RESULT enum err signals_start(struct loop *loop, uint64_t timeout_ms,
                                  signals_fn *fn, void *arg,
                                  struct signals **out);
/* Call this only after `fn` has run. The loop may have been freed since. `s` may be NULL. */
void signals_stop(struct signals *s);
