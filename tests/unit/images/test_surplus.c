/* The conditions under which a node releases a surplus replica. */
#include "images/assignment.h"
#include "test.h"

#define GRACE_MS 1000

struct surplus {
    bool lacks_policy, lacks_holders, is_fetching, lacks_majority,
        is_needed_by_drain;
};

static bool releases_after(uint64_t wait_ms, struct surplus s)
{
    struct placement_node self = {.is_draining = s.is_needed_by_drain};
    const struct roster roster = {
        .nodes = &self, .len = 1, .has_majority = !s.lacks_majority};
    const size_t chosen = s.lacks_holders ? 0 : 2;
    const struct assignment a = {.count.is_managed = !s.lacks_policy,
                                 .chosen = chosen,
                                 .kept = chosen - s.is_fetching,
                                 .needed = 3,
                                 .safe = 2};
    uint64_t since_ms = 0;

    return assignment_releases(&a, &roster, 0, 1, GRACE_MS, &since_ms) ||
           assignment_releases(&a, &roster, 0, 1 + wait_ms, GRACE_MS,
                               &since_ms);
}

TEST(surplus, a_replica_is_released_after_the_grace_period)
{
    CHECK(!releases_after(GRACE_MS - 1, (struct surplus){0}));
    CHECK(releases_after(GRACE_MS, (struct surplus){0}));
}

TEST(surplus, each_obstacle_alone_keeps_the_replica)
{
    CHECK(!releases_after(GRACE_MS, (struct surplus){.lacks_policy = true}));
    CHECK(!releases_after(GRACE_MS, (struct surplus){.lacks_holders = true}));
    CHECK(!releases_after(GRACE_MS, (struct surplus){.is_fetching = true}));
    CHECK(!releases_after(GRACE_MS, (struct surplus){.lacks_majority = true}));
    CHECK(!releases_after(GRACE_MS,
                          (struct surplus){.is_needed_by_drain = true}));
}
