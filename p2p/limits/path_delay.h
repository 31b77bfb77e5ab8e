/* The round trip of a path without queues, and the noise on it.
 *
 * A background download (spare.h) must yield to a queue, but not to jitter, to a host that responds
 * late, or to a longer route. This module separates these by the pattern of the samples.
 *
 * Pure. Thread: any. Times are microseconds, and `now_us` is a monotonic clock. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/recent_min.h"
#include "limits/spare.h"

#define PATH_DELAY_WINDOW 16

/* A zeroed struct is ready for use. */
struct path_delay {
    uint64_t base_us;   /* the round trip without queues; 0: unknown */
    uint64_t margin_us; /* noise explains this much further delay */
    /* ---- private ---- */
    struct recent_min shortest;
    struct recent_min slowed; /* of the round trips during slowdowns */
    uint64_t route_us;        /* of an assumed longer route; 0: none */
    uint64_t route_least_us;  /* a shorter round trip disproves that route */
    uint64_t steady_since_us; /* 0: the delay does not resemble a route */
    uint64_t quiet_until_us;  /* the margin does not grow before this time */
    uint64_t reviewed_us;
    uint64_t samples;
    uint32_t window[PATH_DELAY_WINDOW]; /* a ring of the latest round trips */
};

/* Report a round trip that was measured earlier, possibly before a queue formed. */
void path_delay_seed(struct path_delay *p, uint64_t now_us, uint64_t rtt_us);

/* `is_slowed`: the download is so slow that it cannot cause the delay. */
void path_delay_sample(struct path_delay *p, uint64_t now_us, uint64_t rtt_us,
                       bool is_slowed);
