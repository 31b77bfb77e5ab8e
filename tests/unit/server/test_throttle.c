#include "server/auth/throttle.h"

#include <stdio.h>

#include "test.h"

static const struct attempts_rule rule = {.free = 3, .max_ms = 8000};
static struct attempts all;

TEST(attempts, delays_grow_up_to_the_limit)
{
    static const uint64_t delays[] = {0, 0, 0, 1000, 2000, 4000, 8000, 8000};
    uint64_t now = 5000000;

    attempts_init(&all);
    for (size_t i = 0; i < sizeof delays / sizeof *delays; i++) {
        CHECK_EQ_U64(attempts_try(&all, "a", &rule, now), 0);
        if (delays[i] > 0)
            CHECK_EQ_U64(attempts_try(&all, "a", &rule, now + 1),
                         delays[i] - 1);
        now += delays[i];
    }
    CHECK_EQ_U64(attempts_try(&all, "b", &rule, now), 0);
    attempts_forgive(&all, "a");
    CHECK(!attempts_has(&all, "a"));
    CHECK_EQ_U64(attempts_try(&all, "a", &rule, now), 0);
    CHECK_EQ_U64(attempts_try(&all, "a", &rule, now), 0);
    attempts_clear(&all);
}

TEST(attempts, failures_expire_after_an_idle_hour)
{
    uint64_t now = 5000000;

    attempts_init(&all);
    for (int i = 0; i < 4; i++)
        CHECK_EQ_U64(attempts_try(&all, "a", &rule, now), 0);
    CHECK(attempts_try(&all, "a", &rule, now) > 0);
    now += 3600000;
    CHECK_EQ_U64(attempts_try(&all, "a", &rule, now), 0);
    CHECK_EQ_U64(attempts_try(&all, "a", &rule, now), 0);
    attempts_clear(&all);
}

TEST(attempts, the_least_recently_used_subject_is_evicted)
{
    uint64_t now = 5000000;
    char name[16];

    attempts_init(&all);
    for (int i = 0; i <= ATTEMPTS_MAX; i++) {
        snprintf(name, sizeof name, "%d", i);
        CHECK_EQ_U64(attempts_try(&all, name, &rule, now++), 0);
    }
    CHECK_EQ_U64(all.len, ATTEMPTS_MAX);
    CHECK(!attempts_has(&all, "0"));
    CHECK(attempts_has(&all, "1"));
    CHECK(attempts_has(&all, name));
    attempts_clear(&all);
}

TEST(attempts, a_refund_leaves_the_other_failures_and_their_age)
{
    const uint64_t start = 1000, minute = 60000;

    attempts_init(&all);
    for (int i = 0; i < 3; i++)
        CHECK_EQ_U64(attempts_try(&all, "a", &rule, start), 0);
    CHECK_EQ_U64(attempts_try(&all, "a", &rule, start + 50 * minute), 0);
    CHECK_EQ_U64(attempts_wait_ms(&all, "a", start + 50 * minute), 1000);
    attempts_refund(&all, "a", 1);
    CHECK_EQ_U64(attempts_wait_ms(&all, "a", start + 50 * minute), 0);

    CHECK_EQ_U64(attempts_try(&all, "a", &rule, start + 50 * minute), 0);
    CHECK_EQ_U64(attempts_wait_ms(&all, "a", start + 50 * minute), 1000);
    attempts_refund(&all, "a", 1);

    CHECK_EQ_U64(attempts_try(&all, "a", &rule, start + 60 * minute), 0);
    CHECK_EQ_U64(attempts_forgive(&all, "a"), 1);
    attempts_clear(&all);
}
