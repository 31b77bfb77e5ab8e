/* Starting a background thread.
 *
 * Thread: any. */
#pragma once

#include <pthread.h>
#include <signal.h>

#include "base/err.h"

/* Start a joinable thread that blocks all signals except those of its own faults. `name` has at
 * most 15 characters. ERR_LIMIT. */
ERR_RESULT static inline enum err
thread_start(const char *name, void *(*run)(void *), void *arg, pthread_t *out)
{
    sigset_t blocked, old;
    int rc;

    /* A blocked fault would end the process without running its handler. */
    sigfillset(&blocked);
    sigdelset(&blocked, SIGBUS);
    sigdelset(&blocked, SIGSEGV);
    sigdelset(&blocked, SIGFPE);
    sigdelset(&blocked, SIGILL);
    pthread_sigmask(SIG_SETMASK, &blocked, &old);
    rc = pthread_create(out, NULL, run, arg);
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    if (rc != 0)
        return ERR_LIMIT;
    pthread_setname_np(*out, name);
    return ERR_OK;
}
