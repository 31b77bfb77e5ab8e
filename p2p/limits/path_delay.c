/* The latest samples show one of three patterns:
 *
 *     noise    The samples jump at random, and some come close to the base.
 *     a route  The samples stay at one higher level, although the download has slowed down.
 *     a queue  The samples stay above the base, and rise and fall with the senders' windows.
 *
 * The margin for noise decays all the time. The download therefore slows down now and then, and
 * measures the noise again without a queue of its own. */
#include "limits/path_delay.h"

#include <stdlib.h>

#include "base/minmax.h"

#define US_PER_S UINT64_C(1000000)

/* The shortest round trip must outlast the other traffic. */
#define SHORTEST_PERIOD_US (600 * US_PER_S)
#define REVIEW_SAMPLES 4

/* The download's own bursts cause this much jitter, and a margin would hide a switch's queue. */
#define JITTER_MIN_US 500
#define MARGIN_JITTERS 3
#define MARGIN_MAX_US 20000
/* At full speed, a margin admits a queue of our own, whose jitter would raise the margin further. */
#define MARGIN_FULL_SPEED_US 5000
#define MARGIN_DECAY_US (30 * US_PER_S)
/* The bursts of other downloads resemble noise, so a quiet window rules out noise for this time. */
#define QUIET_US (12 * US_PER_S)
#define SPARSE_US UINT64_C(100000) /* between samples */

/* A shorter path is a LAN. Its flows often keep a constant queue, but rarely one as long as a detour
 * through a VPN or a backup line. */
#define ROUTED_US 2000
#define DETOUR_US 15000
#define SLOWED_PERIOD_US (15 * US_PER_S)
#define STEADY_US (5 * US_PER_S)

struct delay_pattern {
    uint64_t low_us; /* both halves of the window have a sample this low */
    uint64_t quartile_us, median_us;
    uint64_t spread_us; /* the interquartile range */
    uint64_t jitter_us; /* about the standard deviation, without any trend */
};

static int compare_delays(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static struct delay_pattern find_pattern(const struct path_delay *p)
{
    enum { N = PATH_DELAY_WINDOW, BENDS = N - 2 };
    uint64_t rtt[N], bend[BENDS], low[2] = {UINT64_MAX, UINT64_MAX};

    for (size_t i = 0; i < N; i++) {
        rtt[i] = p->window[(p->samples + i) % N];
        low[2 * i / N] = min_u64(low[2 * i / N], rtt[i]);
    }
    /* Second differences are zero while a queue grows or drains evenly. For normal noise, their
     * median is 5/3 of the standard deviation. */
    for (size_t i = 0; i < BENDS; i++) {
        uint64_t outer = rtt[i] + rtt[i + 2], inner = 2 * rtt[i + 1];

        bend[i] = max_u64(outer, inner) - min_u64(outer, inner);
    }
    qsort(rtt, N, sizeof *rtt, compare_delays);
    qsort(bend, BENDS, sizeof *bend, compare_delays);
    return (struct delay_pattern){.low_us = max_u64(low[0], low[1]),
                                  .quartile_us = rtt[N / 4],
                                  .median_us = rtt[N / 2],
                                  .spread_us = rtt[N - 1 - N / 4] - rtt[N / 4],
                                  .jitter_us = bend[BENDS / 2] * 3 / 5};
}

/* Either many samples are exact, or sparse samples are smooth. Dense samples can be smooth despite
 * jitter, because each packet waits for the one before it. */
static bool is_quiet(const struct path_delay *p, uint64_t passed_us,
                     const struct delay_pattern *d)
{
    return d->quartile_us <= p->base_us + JITTER_MIN_US ||
           (d->jitter_us < JITTER_MIN_US &&
            passed_us > REVIEW_SAMPLES * SPARSE_US);
}

/* A long queue that empties now and then also jumps and reaches the base. The limit on the
 * median excludes it. */
static bool is_noise(const struct path_delay *p, const struct delay_pattern *d)
{
    return d->jitter_us >= JITTER_MIN_US && d->spread_us <= 2 * d->jitter_us &&
           d->low_us <= p->base_us + 2 * d->jitter_us &&
           d->median_us <= 5 * p->base_us / 4 + MARGIN_MAX_US;
}

/* A round needs only one prompt sample, so the margin need not exceed the median. */
static uint64_t needed_margin_us(const struct path_delay *p,
                                 const struct delay_pattern *d, bool is_slowed)
{
    uint64_t noise_us = min_u64(MARGIN_JITTERS * d->jitter_us,
                                sub_or_zero(d->median_us, p->base_us));

    return min_u64(sub_or_zero(noise_us, spare_ack_delay_us(p->base_us)),
                   is_slowed ? MARGIN_MAX_US
                             : MARGIN_FULL_SPEED_US + p->base_us / 4);
}

static void update_margin(struct path_delay *p, uint64_t now_us,
                          const struct delay_pattern *d, bool is_slowed)
{
    uint64_t passed_us = min_u64(now_us - p->reviewed_us, MARGIN_DECAY_US);

    p->margin_us =
        p->margin_us * (MARGIN_DECAY_US - passed_us) / MARGIN_DECAY_US;
    if (is_quiet(p, passed_us, d)) {
        p->margin_us /= 2;
        p->quiet_until_us = now_us + QUIET_US;
    } else if (now_us >= p->quiet_until_us && is_noise(p, d)) {
        p->margin_us +=
            sub_or_zero(needed_margin_us(p, d, is_slowed), p->margin_us) / 2;
    }
}

/* The shortest round trip that a route with this pattern would plausibly have. */
static uint64_t least_plausible_us(const struct delay_pattern *d)
{
    return sub_or_zero(d->low_us, 3 * (d->jitter_us + JITTER_MIN_US));
}

/* A sender's window varies by a larger share of the round trip, and with a trend. CUBIC can keep a
 * queue constant for seconds, but that queue has been shorter earlier in the slowdown. On a LAN,
 * several flows vary a full queue as jitter would, so only a constant delay is a route there. */
static bool is_route(const struct path_delay *p, const struct delay_pattern *d)
{
    return (p->shortest.least >= ROUTED_US || d->low_us >= DETOUR_US) &&
           p->slowed.least >= least_plausible_us(d) &&
           d->spread_us <=
               JITTER_MIN_US + min_u64(2 * d->jitter_us, p->shortest.least / 4);
}

/* A detour from a LAN may still be the constant queue of a flow with a fixed window. That flow loses
 * in proportion to the tolerated delay, so the base omits the allowance for acknowledgements. */
static uint64_t route_base_us(const struct path_delay *p,
                              const struct delay_pattern *d)
{
    if (p->shortest.least >= ROUTED_US)
        return d->low_us;
    return d->low_us - spare_ack_delay_us(d->low_us) * 8 / 9;
}

static void update_route(struct path_delay *p, uint64_t now_us,
                         const struct delay_pattern *d, bool is_slowed)
{
    if (!is_slowed || !is_route(p, d)) {
        p->steady_since_us = 0;
    } else if (p->steady_since_us == 0) {
        p->steady_since_us = now_us;
    } else if (now_us >= p->steady_since_us + STEADY_US) {
        p->route_us = route_base_us(p, d);
        p->route_least_us = least_plausible_us(d);
        p->steady_since_us = 0;
    }
}

void path_delay_seed(struct path_delay *p, uint64_t now_us, uint64_t rtt_us)
{
    recent_min_add(&p->shortest, now_us, SHORTEST_PERIOD_US, rtt_us);
}

void path_delay_sample(struct path_delay *p, uint64_t now_us, uint64_t rtt_us,
                       bool is_slowed)
{
    recent_min_add(&p->shortest, now_us, SHORTEST_PERIOD_US, rtt_us);
    if (is_slowed)
        recent_min_add(&p->slowed, now_us, SLOWED_PERIOD_US, rtt_us);
    else
        p->slowed = (struct recent_min){0};
    p->route_us = rtt_us < p->route_least_us ? 0 : min_u64(p->route_us, rtt_us);
    p->base_us = max_u64(p->shortest.least, p->route_us);
    p->window[p->samples++ % PATH_DELAY_WINDOW] =
        (uint32_t)min_u64(rtt_us, UINT32_MAX);
    if (p->samples % REVIEW_SAMPLES != 0)
        return;
    if (p->samples >= PATH_DELAY_WINDOW) {
        struct delay_pattern d = find_pattern(p);

        update_margin(p, now_us, &d, is_slowed);
        update_route(p, now_us, &d, is_slowed);
    }
    p->reviewed_us = now_us;
}
