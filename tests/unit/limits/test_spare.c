#include "base/minmax.h"
#include "base/recent_min.h"
#include "limits/spare.h"
#include "test.h"

#define STEP_US 50
#define S UINT64_C(1000000)

/* A link with one queue. The other flow has a window, which it reduces as CUBIC does. */
struct link {
    double mbit, buffer_us;
    uint64_t base_us;
    /* ---- */
    struct spare_rate spare;
    uint64_t now_us;
    /* All in microseconds of the link's time. */
    double unsent, ours, theirs, window;
    double our_share, their_share; /* of the latest run */
};

static const struct link links[] = {{20, 50000, 200},    {100, 20000, 100},
                                    {100, 40000, 20000}, {1000, 5000, 100},
                                    {10000, 1000, 50},   {25000, 1000, 50}};

static void request(struct link *l)
{
    uint64_t bytes = max_u64(spare_get_rate(&l->spare, l->now_us) / 125, 16384);

    spare_spend(&l->spare, l->now_us, bytes);
    spare_sample(&l->spare, l->now_us,
                 l->base_us + (uint64_t)(l->ours + l->theirs), l->base_us);
    l->unsent += (double)bytes * 8 / l->mbit;
}

static double least(double a, double b)
{
    return a < b ? a : b;
}

static void run(struct link *l, uint64_t seconds, bool has_flow)
{
    double total_us = (double)(seconds * S);

    l->our_share = l->their_share = 0;
    for (uint64_t end = l->now_us + seconds * S; l->now_us < end;
         l->now_us += STEP_US) {
        double sent, part;

        if (l->now_us % 1000 == 0 && l->now_us >= l->spare.due_us &&
            l->unsent < 20000)
            request(l);
        sent = least(l->unsent, l->buffer_us - l->ours);
        l->unsent -= sent;
        l->ours += sent;
        l->window += l->buffer_us / 50000;
        if (l->window > l->buffer_us)
            l->window *= 0.7;
        if (has_flow)
            l->theirs = l->window;
        part = least(STEP_US / (l->ours + l->theirs + 1e-9), 1);
        l->our_share += l->ours * part / total_us;
        l->their_share += l->theirs * part / total_us;
        l->ours *= 1 - part;
        l->theirs *= 1 - part;
    }
}

TEST(spare, fills_an_idle_link_yields_to_a_flow_and_returns)
{
    for (size_t i = 0; i < sizeof links / sizeof *links; i++) {
        struct link l = links[i];

        run(&l, 4, false);
        run(&l, 10, false);
        CHECK(l.our_share > 0.9);
        CHECK(!spare_is_yielding(&l.spare, l.now_us));
        run(&l, 10, true);
        CHECK(l.their_share > 0.9);
        CHECK(l.mbit > 1000 || spare_is_yielding(&l.spare, l.now_us));
        run(&l, 5, false);
        run(&l, 5, false);
        CHECK(l.our_share > 0.9);
    }
}

TEST(spare, a_permanent_queue_leaves_the_floor)
{
    struct link l = links[1];

    run(&l, 10, true);
    run(&l, 10, true);
    CHECK_EQ_U64(spare_get_rate(&l.spare, l.now_us), SPARE_FLOOR);
    CHECK(l.our_share * l.mbit * 125000 > 0.9 * SPARE_FLOOR);
}

TEST(spare, an_unused_rate_does_not_grow)
{
    struct spare_rate s = {0};
    uint64_t first = spare_get_rate(&s, 0);

    for (uint64_t now = 0; now < 10 * S; now += S / 100) {
        spare_spend(&s, now, 100);
        spare_sample(&s, now, 100, 100);
    }
    CHECK_EQ_U64(spare_get_rate(&s, 10 * S), first);
}

TEST(spare, the_base_delay_follows_a_longer_route)
{
    struct recent_min m = {0};

    recent_min_add(&m, 0, S, 100);
    recent_min_add(&m, S, S, 900);
    CHECK_EQ_U64(m.least, 100);
    recent_min_add(&m, 2 * S, S, 950);
    CHECK_EQ_U64(m.least, 900);
}
