/* The rule for slow sources, which downloads from peers and imports share.
 *
 * Thread: any; pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define SLOW_SOURCE_RATIO 10

/* A source has delivered `bytes` while this node waited for `ms`. Is it too slow, if `available`
 * bytes per second can be expected without it? No source is too slow before `grace_ms`, or if
 * `available` is 0. The rule has no absolute threshold, so a uniformly slow network is not affected. */
static inline bool source_is_too_slow(uint64_t bytes, uint64_t ms,
                                      uint64_t grace_ms, uint64_t available)
{
    return ms > 0 && ms >= grace_ms &&
           bytes * 1000 / ms < available / SLOW_SOURCE_RATIO;
}
