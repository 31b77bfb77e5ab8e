#include "server/api/status/lost_members.h"

#include "test.h"

#define TICK_MS 1000
#define STEP_MS 250
#define END_MS 60000
#define SILENCE_MAX_MS 8000 /* twice Raft's longest election timeout */

/* One node's view of the leadership, in milliseconds since a member was lost. */
struct history {
    uint64_t first_tick_ms; /* at which it notices the loss */
    uint64_t leaderless_ms, elected_ms, stopped_ms;
};

static unsigned count_warnings(struct history h)
{
    for (uint64_t ms = h.first_tick_ms; ms < h.stopped_ms; ms += TICK_MS) {
        enum leadership leader =
            ms < h.leaderless_ms ? LEADER_OTHER : LEADER_NONE;
        enum loss_step step = lost_members_step(
            ms - h.first_tick_ms, ms < h.elected_ms ? leader : LEADER_SELF);

        if (step != LOSS_KEEP)
            return step == LOSS_REPORT;
    }
    return 0;
}

/* The leader stops at `stop_ms`. Its successor notices that after `silence_ms`, and the election
 * takes as long again. */
static void check_handover(uint64_t stop_ms, uint64_t silence_ms,
                           unsigned max_warnings)
{
    for (uint64_t tick_ms = 0; tick_ms <= TICK_MS + TICK_MS;
         tick_ms += STEP_MS) {
        struct history leader = {.first_tick_ms = TICK_MS,
                                 .stopped_ms = stop_ms};
        struct history successor = {.first_tick_ms = tick_ms,
                                    .leaderless_ms = stop_ms + silence_ms,
                                    .elected_ms = stop_ms + 2 * silence_ms,
                                    .stopped_ms = END_MS};
        unsigned warnings = count_warnings(leader) + count_warnings(successor);

        CHECK(warnings >= 1);
        CHECK(warnings <= max_warnings);
    }
}

TEST(lost_members, no_change_of_the_leader_hides_a_loss)
{
    for (uint64_t stop_ms = 0; stop_ms < 15000; stop_ms += STEP_MS)
        for (uint64_t ms = 0; ms <= SILENCE_MAX_MS; ms += STEP_MS)
            check_handover(stop_ms, ms, 2);
}

TEST(lost_members, a_later_leader_does_not_repeat_the_warning)
{
    for (uint64_t stop_ms = 15000; stop_ms <= END_MS; stop_ms += STEP_MS)
        check_handover(stop_ms, 0, 1);
}

TEST(lost_members, a_member_has_time_to_reconnect)
{
    CHECK_EQ_U64(lost_members_step(TICK_MS, LEADER_SELF), LOSS_KEEP);
}

TEST(lost_members, a_node_that_was_cut_off_reports_nobody)
{
    struct history cut_off = {.elected_ms = 40000, .stopped_ms = END_MS};

    CHECK_EQ_U64(count_warnings(cut_off), 0);
}
