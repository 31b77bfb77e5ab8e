/* The extension of the election timeout, in virtual time. */
#include "raft/grace.h"
#include "test.h"

static uint64_t now_ms = 1000000;

/* Run a punctual timer. A heartbeat arrives with each tick, unless `term` is 0. */
static void run_for(struct grace *g, uint64_t ms, uint64_t term)
{
    for (uint64_t end_ms = now_ms + ms; now_ms < end_ms; now_ms += 100) {
        grace_note_tick(g, now_ms);
        if (term != 0)
            grace_note_heartbeat(g, term, now_ms);
    }
}

TEST(grace, a_failover_between_punctual_voters_gets_no_extension)
{
    struct grace g = {0};

    run_for(&g, 5000, 1);
    run_for(&g, 5000, 0);
    CHECK_EQ_U64(grace_ms(&g), 0);
    run_for(&g, 100, 2);
    CHECK_EQ_U64(grace_ms(&g), 0);
}

TEST(grace, a_late_heartbeat_extends_the_timeout_for_a_limited_time)
{
    struct grace g = {0};

    run_for(&g, 100, 1);
    run_for(&g, 300, 0);
    run_for(&g, GRACE_MEMORY_MS, 1);
    CHECK_EQ_U64(grace_ms(&g), 2000);
    run_for(&g, GRACE_MEMORY_MS + 100, 1);
    CHECK_EQ_U64(grace_ms(&g), 0);
}

TEST(grace, a_voter_does_not_count_its_own_pause_as_silence)
{
    struct grace g = {0};

    run_for(&g, 100, 1);
    now_ms += 3000;
    run_for(&g, 100, 0);
    CHECK(grace_ms(&g) > 3000);
    CHECK(grace_leaderless_ms(&g) > 3000);
    run_for(&g, 1000, 0);
    CHECK_EQ_U64(grace_leaderless_ms(&g), 0);
}

TEST(grace, the_limit_grows_with_the_fleet)
{
    CHECK_EQ_U64(grace_limit_ms(3), 0);
    CHECK_EQ_U64(grace_limit_ms(6), 6000);
    CHECK_EQ_U64(grace_limit_ms(1000), 15000);
}
