#include "quic/contention.h"

#include "test.h"

TEST(contention, earlier_and_short_waits_do_not_count)
{
    struct contention c = {0};

    contention_sample(&c, 1000, 900);
    contention_sample(&c, 1200, 950);
    contention_sample(&c, 60000, 2000);
    CHECK(c.until_ms == 0);
}

TEST(contention, a_long_wait_counts_for_a_limited_time)
{
    struct contention c = {0};

    contention_sample(&c, 1000, 0);
    contention_sample(&c, 1200, 150);
    contention_sample(&c, 1400, 150);
    CHECK(c.until_ms > 1400);
    contention_sample(&c, 5000, 150);
    CHECK(c.until_ms < 5000);
}
