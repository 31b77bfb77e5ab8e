#include <assert.h>
#include <stdio.h>
#include <time.h>

#include "base/clock.h"

static uint64_t read_ns(clockid_t id)
{
    struct timespec ts;
    int rc = clock_gettime(id, &ts);

    /* Fails only for a clock that does not exist; both always do. */
    assert(rc == 0);
    (void)rc;
    return (uint64_t)ts.tv_sec * CLOCK_NS_PER_S + (uint64_t)ts.tv_nsec;
}

uint64_t clock_mono_ns(void)
{
    return read_ns(CLOCK_MONOTONIC);
}

uint64_t clock_mono_ms(void)
{
    return clock_mono_ns() / CLOCK_NS_PER_MS;
}

uint64_t clock_wall_ms(void)
{
    return read_ns(CLOCK_REALTIME) / CLOCK_NS_PER_MS;
}

/* The form has four digits for the year, so that is where time ends. */
#define LAST_MS UINT64_C(253402300799999) /* 9999-12-31T23:59:59.999Z */

void clock_rfc3339(uint64_t wall_ms, char out[static CLOCK_RFC3339_SIZE])
{
    uint64_t ms = wall_ms < LAST_MS ? wall_ms : LAST_MS;
    time_t s = (time_t)(ms / 1000);
    size_t len;
    struct tm tm;

    gmtime_r(&s, &tm);
    len = strftime(out, CLOCK_RFC3339_SIZE, "%Y-%m-%dT%H:%M:%S", &tm);
    snprintf(out + len, CLOCK_RFC3339_SIZE - len, ".%03uZ",
             (unsigned)(ms % 1000));
}

void backoff_init(struct backoff *b, uint64_t first_ms, uint64_t max_ms)
{
    assert(first_ms > 0 && first_ms <= max_ms);
    *b = (struct backoff){.first_ms = first_ms, .max_ms = max_ms};
}

void backoff_reset(struct backoff *b)
{
    b->failures = 0;
}

/* first_ms doubled once for every failure before this one. */
static uint64_t whole_wait(const struct backoff *b)
{
    uint64_t wait = b->first_ms;

    for (uint32_t i = 1; i < b->failures; i++) {
        if (wait > b->max_ms / 2)
            return b->max_ms;
        wait *= 2;
    }
    return wait;
}

uint64_t backoff_fail(struct backoff *b, uint64_t random)
{
    uint64_t wait;

    if (b->failures < UINT32_MAX)
        b->failures++;
    wait = whole_wait(b);
    return wait - random % (wait / 2 + 1);
}

uint64_t clock_thread_cpu_ns(void)
{
    return read_ns(CLOCK_THREAD_CPUTIME_ID);
}

void cpu_meter_sample(struct cpu_meter *m)
{
    uint64_t now_ns = clock_mono_ns(), used_ns = clock_thread_cpu_ns();

    m->is_bound = 4 * (used_ns - m->used_ns) > 3 * (now_ns - m->at_ns);
    m->at_ns = now_ns;
    m->used_ns = used_ns;
}
