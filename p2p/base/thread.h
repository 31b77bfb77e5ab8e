/* Starting a background thread, and deadlines for waiting on one.
 *
 * Thread: any. */
#pragma once

#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <time.h>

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

/* pthread_create() for a thread that blocks every signal. If `out` is NULL, it is detached. */
static inline int thread_create_masked(pthread_t *out, void *(*run)(void *),
                                       void *arg)
{
    pthread_attr_t attr;
    pthread_t detached;
    sigset_t all, old;
    int rc;

    pthread_attr_init(&attr);
    pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &old);
    rc = out != NULL ? pthread_create(out, NULL, run, arg)
                     : pthread_create(&detached, &attr, run, arg);
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    pthread_attr_destroy(&attr);
    return rc;
}

/* The time on the clock `id` in `ms` milliseconds. */
static inline struct timespec thread_deadline(clockid_t id, uint64_t ms)
{
    struct timespec t;

    clock_gettime(id, &t);
    t.tv_nsec += (long)(ms % 1000) * 1000000;
    t.tv_sec += (time_t)(ms / 1000) + t.tv_nsec / 1000000000;
    t.tv_nsec %= 1000000000;
    return t;
}
