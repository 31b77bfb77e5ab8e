/* A low and a critical download on one link, in virtual time. The real rules decide when the low one
 * yields, and the real scheduler paces it. The critical one is a flow that takes what it can get. */
#include "../../unit/transfers/background_link.h"
#include "blobs/blobs_limits.h"
#include "transfers/transfer_int.h"

static const struct link_settings links[] = {
    {.mbit = 20, .buffer_ms = 20, .rtt_ms = 0.25},
    {.mbit = 20, .buffer_ms = 50, .rtt_ms = 20},
    {.mbit = 20, .buffer_ms = 500, .rtt_ms = 20},
};

static struct shared_link *shared;
static struct transfers table;
/* `slow` is the link's fetch, and `urgent` its flow. `waiter` follows one of them. */
static struct transfer slow, urgent, waiter;
static double slow_share, urgent_share; /* of the link, in the latest run */

static void start_transfer(struct transfer *t, enum priority p)
{
    *t = (struct transfer){
        .transfers = &table, .state = TRANSFER_RUNNING, .turn.priority = p};
    list_init(&t->followers);
    list_push_back(&table.active, &t->active_node);
}

static void run_for(unsigned seconds)
{
    struct link_fetch *f = &shared->fetch[0];
    unsigned ticks = seconds * 1000 / PROGRESS_TICK_MS;

    slow_share = urgent_share = 0;
    for (unsigned i = 0; i < ticks; i++) {
        scheduler_set_background(&f->scheduler,
                                 slow.sources.is_background ? &f->node : NULL);
        link_run(shared, PROGRESS_TICK_MS / 1000.0);
        slow_share += shared->ours / ticks;
        urgent_share += shared->theirs / ticks;
        slow.sources.tally.wire = shared->flow[0].received;
        urgent.sources.tally.wire = shared->flow[MAX_FETCHES].received;
        transfers_update_background(&table, shared->now_us / 1000);
    }
}

/* The slow download fills the link before the urgent one starts. */
static void start_both(struct link_settings set, enum priority of_slow,
                       enum priority of_urgent)
{
    shared = link_new(set);
    table = (struct transfers){0};
    list_init(&table.active);
    list_init(&table.pulls);
    start_transfer(&slow, of_slow);
    run_for(5);
    start_transfer(&urgent, of_urgent);
    shared->set.users = 1;
}

static void follow_critically(struct transfer *owner)
{
    start_transfer(&waiter, PRIORITY_CRITICAL);
    list_push_back(&owner->followers, &waiter.follow_node);
}

TEST(priority, critical_gets_two_thirds_of_the_link_and_low_continues)
{
    for (size_t i = 0; i < sizeof links / sizeof *links; i++) {
        start_both(links[i], PRIORITY_LOW, PRIORITY_CRITICAL);
        run_for(10);
        CHECK(urgent_share > 2.0 / 3);
        run_for(10);
        CHECK(urgent_share > 0.85 && slow_share > 0.005);
        free(shared);
    }
}

TEST(priority, a_stalled_critical_download_slows_nothing)
{
    for (size_t i = 0; i < sizeof links / sizeof *links; i++) {
        start_both(links[i], PRIORITY_LOW, PRIORITY_CRITICAL);
        run_for(5);
        CHECK(slow.sources.is_background);
        shared->set.users = 0;
        run_for(3);
        CHECK(!slow.sources.is_background);
        run_for(5);
        CHECK(slow_share > 0.95);
        free(shared);
    }
}

TEST(priority, other_priorities_share_the_link)
{
    static const enum priority pairs[][2] = {
        {PRIORITY_LOW, PRIORITY_NORMAL},
        {PRIORITY_LOW, PRIORITY_HIGH},
        {PRIORITY_NORMAL, PRIORITY_CRITICAL},
    };

    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        start_both(links[1], pairs[i][0], pairs[i][1]);
        run_for(10);
        CHECK(!slow.sources.is_background && slow_share > 0.3);
        free(shared);
    }
}

TEST(priority, low_does_not_yield_if_critical_waits_for_its_blob)
{
    start_both(links[1], PRIORITY_LOW, PRIORITY_CRITICAL);
    follow_critically(&slow);
    run_for(10);
    CHECK(!slow.sources.is_background && slow_share > 0.3);
    free(shared);
}

TEST(priority, low_yields_to_a_download_that_critical_waits_for)
{
    start_both(links[1], PRIORITY_LOW, PRIORITY_LOW);
    follow_critically(&urgent);
    run_for(10);
    CHECK(!urgent.sources.is_background && urgent_share > 2.0 / 3);
    free(shared);
}
