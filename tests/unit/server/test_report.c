#include "server/node/node.h"

#include "test.h"

#define MINUTE_MS UINT64_C(60000)

TEST(report, a_small_cluster_uses_the_setting)
{
    for (uint64_t members = 0; members <= 15; members++)
        CHECK_EQ_U64(node_report_interval_ms(MINUTE_MS, members), MINUTE_MS);
}

TEST(report, a_cluster_of_any_size_writes_15_reports_a_minute)
{
    CHECK_EQ_U64(node_report_interval_ms(MINUTE_MS, 30), 2 * MINUTE_MS);
    CHECK_EQ_U64(node_report_interval_ms(MINUTE_MS, 300), 20 * MINUTE_MS);
}
