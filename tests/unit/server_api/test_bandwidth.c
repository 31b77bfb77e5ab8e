#include "server/api/network/bandwidth.h"

#include "base/clock.h"
#include "test.h"

#define MS CLOCK_NS_PER_MS

/* Bytes every 10 ms: `slow` each time for the first second, then `fast`. Returns when it
 * was enough, in milliseconds from the first ones. */
static uint64_t receive(struct speed_meter *m, uint64_t slow, uint64_t fast)
{
    uint64_t at = 0;

    while (!speed_meter_add(m, (5000 + at) * MS, at <= 1000 ? slow : fast))
        at += 10;
    return at;
}

TEST(speed_meter, the_slow_begin_does_not_count)
{
    struct speed_meter m;

    speed_meter_init(&m, 3);
    CHECK(receive(&m, 10, 10000) == 3000);
    CHECK(speed_meter_rate(&m) == 1000000);
}

TEST(speed_meter, few_bytes_count_from_the_first_on)
{
    struct speed_meter m;

    speed_meter_init(&m, 3);
    CHECK(speed_meter_rate(&m) == 0);
    CHECK(!speed_meter_add(&m, 1000 * MS, 500));
    CHECK(speed_meter_rate(&m) == 0);
    CHECK(!speed_meter_add(&m, 1500 * MS, 500));
    CHECK(speed_meter_rate(&m) == 1000);
    CHECK(speed_meter_add(&m, 5000 * MS, 500));
    CHECK(speed_meter_rate(&m) == 250);
}
