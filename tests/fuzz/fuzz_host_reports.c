/* links: firn_fleet_rollout */
/* A set of host reports, and its values as reports of a target. An accepted set can be forwarded at
 * any later time, and each of its reports can be found and deleted. */
#include <stdlib.h>

#include "fuzz.h"
#include "server/fleet/release/report_set.h"
#include "server/fleet/rollout/target_report.h"

#define NOW_MS 100000
#define LATER_MS 200000

static void check_forwarding(const struct report_set *set)
{
    struct report_set again;
    struct buf message;
    struct cursor c;

    buf_init(&message, REPORT_SET_ENCODED_MAX);
    REQUIRE_OK(report_set_write(set, LATER_MS, &message));
    cursor_init(&c, message.ptr, message.len);
    REQUIRE_OK(report_set_read(&c, LATER_MS, &again));
    for (size_t i = 0; i < set->len; i++) {
        const struct host_report *r = &set->at[i]->report;
        struct report_entry *old;

        (void)target_report_parse(r->value, &(struct target_report){0});
        REQUIRE_OK(report_set_put(&again, r->key, (struct slice){0}, 0, &old));
        REQUIRE(old != NULL && slice_equal(old->report.value, r->value) &&
                old->report.made_ms == r->made_ms && r->made_ms <= NOW_MS);
        free(old);
    }
    REQUIRE(again.len == 0 && again.bytes == 0);
    report_set_clear(&again);
    buf_clear(&message);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct report_set set;
    struct cursor c;

    cursor_init(&c, data, len);
    if (report_set_read(&c, NOW_MS, &set) == ERR_OK)
        check_forwarding(&set);
    report_set_clear(&set);
    return 0;
}
