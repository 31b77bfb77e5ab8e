/* A monotonic clock that the target can advance, so that timeouts and backoff take no time. The
 * shared libraries read it too. Thread: any. */
#pragma once

#include <dlfcn.h>
#include <stdatomic.h>
#include <sys/timerfd.h>
#include <time.h>

#include "base/clock.h"
#include "fuzz.h"

static atomic_llong skipped_ms;

static inline void mock_clock_skip(unsigned ms)
{
    atomic_fetch_add(&skipped_ms, ms);
}

static inline void shift_time(struct timespec *t, long long ms)
{
    const long long per_s = CLOCK_NS_PER_S;
    long long ns = t->tv_sec * per_s + t->tv_nsec + ms * (per_s / 1000);

    *t = ns > 0 ? (struct timespec){ns / per_s, ns % per_s}
                : (struct timespec){0, 1};
}

int clock_gettime(clockid_t id, struct timespec *out)
{
    static __typeof__(clock_gettime) *_Atomic original;

    if (original == NULL)
        original =
            (__typeof__(clock_gettime) *)dlsym(RTLD_NEXT, "clock_gettime");
    if (original(id, out) != 0)
        return -1;
    if (id == CLOCK_MONOTONIC || id == CLOCK_MONOTONIC_COARSE)
        shift_time(out, atomic_load(&skipped_ms));
    return 0;
}

/* The alarm of QUIC is an absolute time, on the clock of the kernel. */
MOCK(timerfd_settime);
int __wrap_timerfd_settime(int fd, int flags, const struct itimerspec *value,
                           struct itimerspec *old)
{
    struct itimerspec shifted = *value;

    REQUIRE(flags == TFD_TIMER_ABSTIME);
    shift_time(&shifted.it_value, -atomic_load(&skipped_ms));
    return __real_timerfd_settime(fd, flags, &shifted, old);
}
