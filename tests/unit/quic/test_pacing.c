#include "quic/pacing.h"
#include "test.h"

/* One turn, with the bytes in flight before and after it. */
static bool pauses(struct conn_pacing *p, uint64_t before, uint64_t after)
{
    (void)pacing_begin_turn(p, before);
    return pacing_end_turn(p, after);
}

TEST(pacing, bulk_data_is_not_paced_by_the_rate_of_a_small_packet)
{
    struct conn_pacing p = {0};

    for (int burst = 0; burst < 2; burst++) {
        CHECK(pauses(&p, 0, 30));
        CHECK(!pauses(&p, 30, 12030));
        CHECK(
            !pauses(&p, 12000, 24000)); /* only the small packet has arrived */
        CHECK(pauses(&p, 21600, 24000));
        CHECK(pauses(&p, 0, 0));
    }
}

TEST(pacing, a_transfer_stays_paced_if_each_turn_is_acknowledged_at_once)
{
    struct conn_pacing p = {0};

    CHECK(!pauses(&p, 0, 12000));
    for (int i = 0; i < 3; i++)
        CHECK(pauses(&p, 0, 12000));
}
