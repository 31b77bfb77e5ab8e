#include "base/disk_monitor.h"

#include "test.h"

TEST(disk_monitor, only_the_same_pending_call_is_a_wait)
{
    const struct disk_sample idle = {0}, first = {.call = 1},
                             second = {.call = 2};

    CHECK(!disk_has_waited(&idle, &idle));
    CHECK(!disk_has_waited(&first, &second));
    CHECK(disk_has_waited(&first, &first));
}

TEST(disk_monitor, a_long_flush_is_no_wait_while_writes_complete)
{
    const struct disk_sample before = {.call = 1},
                             now = {.call = 1, .writes = 1};

    CHECK(!disk_has_waited(&before, &now));
}

TEST(disk_monitor, progress_in_the_other_direction_does_not_hide_a_wait)
{
    const struct disk_sample write = {.call = 1},
                             frozen = {.call = 1, .reads = 9};
    const struct disk_sample read = {.call = 1, .is_read = true},
                             hung = {.call = 1, .is_read = true, .writes = 9};

    CHECK(disk_has_waited(&write, &frozen));
    CHECK(disk_has_waited(&read, &hung));
}
