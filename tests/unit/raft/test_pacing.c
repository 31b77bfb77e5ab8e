/* The leader's messages to a non-voter, in virtual time. */
#include "raft/pacing.h"
#include "test.h"

#define SERVERS 300
#define TICK_MS 100
#define MINUTE_MS 60000

static struct pacing pacing;
static uint64_t now_ms;

static void begin(void)
{
    pacing = (struct pacing){0};
    now_ms = 1;
}

/* Offer the `len` entries after `previous`. Returns true if the message is sent. */
static bool offer(uint64_t previous, unsigned len, uint64_t commit)
{
    struct raft_append_entries a = {
        .prev_log_index = previous, .n_entries = len, .leader_commit = commit};

    if (!pacing_allows(&pacing, &a, SERVERS, now_ms))
        return false;
    pacing_note_sent(&pacing, &a, now_ms);
    return true;
}

static void respond(uint64_t last_index, uint64_t rejected)
{
    pacing_note_result(&pacing,
                       &(struct raft_append_entries_result){
                           .last_log_index = last_index, .rejected = rejected},
                       now_ms);
}

/* Offer a message on each tick, and count those that are sent. */
static unsigned run_ticks(uint64_t ms, unsigned len, bool responds)
{
    unsigned sent = 0;

    for (uint64_t end_ms = now_ms + ms; now_ms < end_ms; now_ms += TICK_MS) {
        if (!offer(10, len, 10))
            continue;
        sent++;
        if (responds)
            respond(10 + len, 0);
    }
    return sent;
}

TEST(pacing, an_idle_follower_receives_few_heartbeats)
{
    begin();
    CHECK_EQ_U64(run_ticks(MINUTE_MS, 0, true), 24);
    CHECK(pacing_lost_ms(3) == 3000 && pacing_lost_ms(1000) == 7500);
}

TEST(pacing, a_write_and_its_commit_are_sent_at_once)
{
    begin();
    (void)run_ticks(TICK_MS, 0, true);
    CHECK(offer(10, 1, 10));
    respond(11, 0);
    CHECK(offer(11, 0, 11));
}

TEST(pacing, a_burst_of_writes_is_sent_in_one_message)
{
    begin();
    CHECK(offer(10, 1, 10));
    CHECK(!offer(11, 1, 11));
    respond(11, 0);
    CHECK(!offer(12, 1, 12));
    CHECK(offer(13, 0, 13));
    respond(11, 13);
    CHECK(offer(11, 2, 13));
}

TEST(pacing, entries_are_not_resent_after_a_partial_acknowledgement)
{
    begin();
    CHECK(offer(10, 200, 210));
    respond(20, 0);
    CHECK(!offer(20, 190, 210));
    respond(210, 0);
    CHECK(offer(210, 1, 210));
}

static void begin_light(void)
{
    begin();
    (void)run_ticks(TICK_MS, 0, true);
    pacing.is_light = true;
}

TEST(pacing, a_light_consumer_receives_other_entries_with_its_heartbeat)
{
    begin_light();
    for (uint64_t i = 10; i < 210; i++)
        CHECK(!offer(i, 1, i) && !offer(i + 1, 0, i + 1));
    now_ms += pacing_quiet_ms(SERVERS);
    CHECK(offer(210, 0, 210));
    respond(10, 210);
    CHECK(offer(10, 150, 210));
    respond(160, 0);
    CHECK(offer(160, 50, 210));
    respond(210, 0);
    CHECK(!offer(210, 1, 210));
    CHECK(offer(211, 0, 210 + PACING_DEFERRED_MAX));
}

TEST(pacing, a_light_consumer_receives_a_needed_entry_and_its_commit_at_once)
{
    begin_light();
    pacing_require(&pacing, 11);
    CHECK(offer(10, 1, 10));
    respond(11, 0);
    CHECK(offer(11, 0, 11));
    respond(11, 0);
    CHECK(!offer(11, 1, 11));
}

static void begin_resting(void)
{
    begin_light();
    (void)run_ticks(MINUTE_MS, 0, true);
    CHECK_EQ_U64(run_ticks(MINUTE_MS, 0, true), 12);
}

TEST(pacing, a_resting_consumer_receives_deferred_entries_in_the_normal_time)
{
    begin_resting();
    now_ms = pacing.sent_ms + pacing_quiet_ms(SERVERS);
    CHECK(!offer(10, 0, 10));
    pacing.last_command = 11;
    CHECK(offer(11, 0, 11));
}

TEST(pacing, new_server_lists_do_not_end_the_rest)
{
    unsigned sent = 0;

    begin_resting();
    for (uint64_t end_ms = now_ms + MINUTE_MS; now_ms < end_ms;
         now_ms += TICK_MS) {
        if (!offer(pacing.end, 1, pacing.end + 1))
            continue;
        sent++;
        respond(pacing.end, 0);
    }
    CHECK_EQ_U64(sent, 12);
}

TEST(pacing, a_slow_response_ends_the_rest)
{
    begin_resting();
    now_ms += pacing_rest_ms(SERVERS);
    CHECK(offer(10, 0, 10));
    now_ms += 1000;
    respond(10, 0);
    CHECK_EQ_U64(run_ticks(10000, 0, true), 4);
}

TEST(pacing, a_resting_consumer_tolerates_a_delay_of_two_seconds)
{
    for (size_t servers = 1; servers <= SERVERS; servers++)
        CHECK(pacing_rest_ms(servers) + 2000 <= pacing_lost_ms(servers));
}

TEST(pacing, a_dead_follower_is_retried_once_a_minute)
{
    begin();
    CHECK(run_ticks(2 * MINUTE_MS, 256, false) <= 10);
    CHECK_EQ_U64(run_ticks(10 * MINUTE_MS, 256, false), 10);
    respond(5, 10);
    CHECK(offer(5, 256, 10));
}
