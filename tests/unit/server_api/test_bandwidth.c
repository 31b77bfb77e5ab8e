#include "server/api/network/bandwidth.h"

#include "base/clock.h"
#include "test.h"

#define MS CLOCK_NS_PER_MS

/* Deliver bytes every 10 ms: `slow` bytes each time during the first second, then
 * `fast`. Returns the milliseconds until the meter had measured enough. */
static uint64_t receive(struct speed_meter *m, uint64_t slow, uint64_t fast)
{
    uint64_t at = 0;

    while (!speed_meter_add(m, (5000 + at) * MS, at <= 1000 ? slow : fast))
        at += 10;
    return at;
}

TEST(speed_meter, excludes_the_ramp_up)
{
    struct speed_meter m;

    speed_meter_init(&m, 3);
    CHECK(receive(&m, 10, 10000) == 3000);
    CHECK(speed_meter_rate(&m) == 1000000);
}

TEST(speed_meter, a_short_transfer_is_measured_from_its_start)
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
