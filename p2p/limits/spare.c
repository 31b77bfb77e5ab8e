/* The rate changes once per round, according to the least delay of that round. A response arrives as
 * a burst and a busy CPU delays single samples, but only a standing queue delays all of them. */
#include "limits/spare.h"

#include "base/minmax.h"

#define US_PER_S UINT64_C(1000000)

#define START_RATE (UINT64_C(1) << 20)
#define MAX_RATE (UINT64_C(1) << 34)
#define HEADROOM 3 /* the rate grows up to this multiple of its use */
#define STALE_US (10 * US_PER_S) /* an unused rate is forgotten */
#define CREDIT_US 16000          /* a late timer is made up for */

#define ROUND_US 50000
/* One prompt sample shows that no queue stands. The opposite needs more evidence, especially at first. */
#define LATE_SAMPLES 2
#define FIRST_LATE_SAMPLES 4
#define FIRST_LATE_US 120000

/* Fast links have short queues: a switch holds about a millisecond at 10 Gbit/s. The tolerated delay
 * is therefore the time of TARGET_BYTES at the current rate, within these bounds. */
#define TARGET_BYTES (UINT64_C(64) << 10)
#define TARGET_MIN_US 300
#define TARGET_MAX_US 1500
#define ACK_DELAY_MAX_US 25000 /* QUIC's default */

#define GENTLE_ROUNDS 3
#define YIELD_ROUNDS 6
#define YIELD_SHOWN_US (3 * US_PER_S)

static bool is_stale(const struct spare_rate *s, uint64_t now_us)
{
    return s->rate == 0 || now_us > s->due_us + STALE_US;
}

uint64_t spare_get_rate(const struct spare_rate *s, uint64_t now_us)
{
    return is_stale(s, now_us) ? START_RATE : s->rate;
}

void spare_spend(struct spare_rate *s, uint64_t now_us, uint64_t bytes)
{
    if (is_stale(s, now_us))
        *s = (struct spare_rate){.rate = START_RATE, .round.since_us = now_us};
    /* A peer chooses the size of a grant, and must not stop all downloads with a huge one. */
    bytes = min_u64(bytes, s->rate);
    s->round.bytes += bytes;
    s->due_us = max_u64(s->due_us, sub_or_zero(now_us, CREDIT_US)) +
                bytes * US_PER_S / s->rate;
}

/* The first steps drain a queue of our own without idling the link. */
static void slow_down(struct spare_rate *s, uint64_t now_us, uint64_t used)
{
    uint64_t rate = min_u64(s->rate, max_u64(used + used / 4, s->rate / 2));

    if (s->late_rounds == 0)
        s->peak = max_u64(rate, s->peak - s->peak / 16);
    s->calm_rounds = 0;
    s->late_rounds++;
    rate -= rate / (s->late_rounds <= GENTLE_ROUNDS       ? 12
                    : s->late_rounds == GENTLE_ROUNDS + 1 ? 5
                                                          : 2);
    s->rate = max_u64(rate, SPARE_FLOOR);
    if (s->late_rounds >= YIELD_ROUNDS)
        s->yields_until_us = now_us + YIELD_SHOWN_US;
}

/* A queue that shrinks soon after a slowdown is our own. A further slowdown would idle the link. */
static bool is_draining(const struct spare_rate *s, uint64_t passed_us)
{
    return s->late_rounds > 0 && s->late_rounds < YIELD_ROUNDS &&
           s->round.delay_us + passed_us / 24 < s->last_delay_us;
}

/* The rate returns quickly to just below its peak. Beyond that, the steps grow with the time since the
 * latest queue. Rounds are long near the floor, so the steps also have an absolute minimum. */
static void speed_up(struct spare_rate *s, uint64_t used)
{
    uint64_t rounds = min_u64(++s->calm_rounds, 30);
    uint64_t percent = 1 + rounds * rounds / 24;
    uint64_t known = s->peak != 0 ? s->peak - s->peak / 8 : MAX_RATE;
    uint64_t step = max_u64(s->rate * percent / 100, SPARE_FLOOR * rounds / 32);

    step = max_u64(step, min_u64(s->rate / 3, sub_or_zero(known, s->rate)));
    s->late_rounds = 0;
    if (s->rate < HEADROOM * used)
        s->rate = min_u64(s->rate + step, MAX_RATE);
}

static uint64_t target_us(uint64_t rate)
{
    return max_u64(min_u64(TARGET_BYTES * US_PER_S / rate, TARGET_MAX_US),
                   TARGET_MIN_US);
}

/* The effect of a gentle step must pass through the queue before the next step. */
static uint64_t round_us(const struct spare_rate *s, uint64_t base_us)
{
    bool is_gentle = s->late_rounds > 0 && s->late_rounds <= GENTLE_ROUNDS;

    return max_u64(ROUND_US,
                   2 * (base_us + (is_gentle ? s->round.delay_us : 0)));
}

static bool is_queue_proven(const struct spare_rate *s, uint64_t passed_us)
{
    if (s->late_rounds > 0)
        return s->round.samples >= LATE_SAMPLES;
    return s->round.samples >= FIRST_LATE_SAMPLES && passed_us >= FIRST_LATE_US;
}

uint64_t spare_ack_delay_us(uint64_t base_us)
{
    return min_u64(base_us / 8, ACK_DELAY_MAX_US);
}

void spare_sample(struct spare_rate *s, uint64_t now_us, uint64_t rtt_us,
                  uint64_t base_us)
{
    uint64_t delay_us =
        sub_or_zero(rtt_us, base_us + spare_ack_delay_us(base_us));
    uint64_t passed_us = sub_or_zero(now_us, s->round.since_us), used;
    bool is_late;

    if (s->rate == 0)
        return;
    if (s->round.samples++ == 0 || delay_us < s->round.delay_us)
        s->round.delay_us = delay_us;
    is_late = s->round.delay_us > target_us(s->rate);
    if (passed_us < round_us(s, base_us))
        return;
    if (is_late && !is_queue_proven(s, passed_us))
        return;
    used = s->round.bytes * 1000 / (passed_us / 1000);
    if (!is_late)
        speed_up(s, used);
    else if (!is_draining(s, passed_us))
        slow_down(s, now_us, used);
    s->last_delay_us = s->round.delay_us;
    s->round = (struct spare_round){.since_us = now_us};
}

bool spare_is_yielding(const struct spare_rate *s, uint64_t now_us)
{
    return now_us < s->yields_until_us;
}
