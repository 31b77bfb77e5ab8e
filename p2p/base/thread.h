/* Starting a background thread.
 *
 * Thread: any. */
#pragma once

#include <pthread.h>

#include "base/err.h"

/* Start a joinable thread that blocks all signals except those of its own faults. `name` has at
 * most 15 characters. ERR_LIMIT. */
ERR_RESULT enum err thread_start(const char *name, void *(*run)(void *),
                                 void *arg, pthread_t *out);
