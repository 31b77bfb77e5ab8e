/* The least value of the current and the previous period.
 *
 * Pure. Thread: any. Times are microseconds, and `now_us` is a monotonic clock. */
#pragma once

#include <stdint.h>

#include "base/minmax.h"

/* A zeroed struct has no value. */
struct recent_min {
    uint64_t least;
    uint64_t current, until_us; /* private */
};

static inline void recent_min_add(struct recent_min *m, uint64_t now_us,
                                  uint64_t period_us, uint64_t value)
{
    if (now_us >= m->until_us) {
        m->least = m->until_us != 0 ? m->current : value;
        m->current = value;
        m->until_us = now_us + period_us;
    }
    m->current = min_u64(m->current, value);
    m->least = min_u64(m->least, value);
}
