#pragma once

#include <stdbool.h>
#include <stdint.h>

/* The two clocks. Modules with a pure core take time as a parameter and never
 * call these.
 *
 * Thread: any. */
#define CLOCK_NS_PER_MS UINT64_C(1000000)
#define CLOCK_NS_PER_S UINT64_C(1000000000)

/* Monotonic time in nanoseconds, for measuring and deadlines. */
uint64_t clock_mono_ns(void);

/* The same in whole milliseconds. */
uint64_t clock_mono_ms(void);

/* Wall clock: milliseconds since 1970-01-01T00:00:00Z. */
uint64_t clock_wall_ms(void);

/* The CPU time that the calling thread has used. */
uint64_t clock_thread_cpu_ns(void);

/* The load of one thread. Zero the struct before the first sample. */
struct cpu_meter {
    bool
        is_bound; /* it ran for 3/4 of the time between the latest two samples */
    uint64_t at_ns, used_ns;
};
void cpu_meter_sample(struct cpu_meter *m);

/* RFC 3339 in UTC with milliseconds, "2026-11-20T10:11:12.345Z". */
#define CLOCK_RFC3339_SIZE 25 /* with the NUL */
void clock_rfc3339(uint64_t wall_ms, char out[static CLOCK_RFC3339_SIZE]);

/* Exponential backoff for anything that is retried. The wait doubles from
 * `first_ms` up to `max_ms`. Jitter shortens each wait by up to a half, so that
 * nodes that failed together do not retry together. Pure.
 *
 * Thread: none of its own. */
struct backoff {
    uint32_t failures; /* in a row */
    uint64_t first_ms, max_ms;
};

void backoff_init(struct backoff *b, uint64_t first_ms, uint64_t max_ms);

/* Call this after a success. */
void backoff_reset(struct backoff *b);

/* Count a failure and return the time to wait, in ms. `random` is any number
 * (base/rng.h, or a seeded one in tests); 0 gives no jitter. */
uint64_t backoff_fail(struct backoff *b, uint64_t random);
