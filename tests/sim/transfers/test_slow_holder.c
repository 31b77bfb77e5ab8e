/* One of two holders has a hundredth of the rate. Times are multiples of the time without it. */
#include "swarm.inc.h"

#define RATE UINT64_C(40000000)
#define BYTES (UINT64_C(16) << 20)
#define GROUP 16384
#define FILE_BYTES 262144
#define SEEDS 4

static struct world world;

/* Node 0 is the healthy holder. Node 1 has `second_rate`; with 0, no getter knows it. */
static void start(uint64_t seed, size_t getters, bool is_folder,
                  uint64_t second_rate)
{
    size_t len = second_rate > 0 ? 2 : 1;
    const size_t holders[] = {seed % len, 1 - seed % len};

    world_init(&world, seed, BYTES, is_folder ? FILE_BYTES : GROUP);
    world.is_folder = is_folder;
    world.delay_us = 1000;
    world.window = 4 * world.unit_bytes;
    for (size_t i = 0; i < 2 + getters; i++)
        world_add(&world, i == 1 ? second_rate : RATE, RATE, i < 2);
    world.node[1].is_crawling = second_rate < RATE;
    for (size_t i = 2; i < world.nodes; i++) {
        world_fetch(&world, i, holders, len);
        for (size_t k = 0; k < len; k++)
            feed(&world, i,
                 (struct fetch_event){
                     .kind = FETCH_INVITE, .source = k, .begin = 1});
    }
}

/* Returns the seconds until the last getter is complete. */
static double finish(void)
{
    world_run(&world, 1000 * SECOND);
    for (size_t i = 2; i < world.nodes; i++)
        CHECK_OK(world.node[i].result);
    world_clear(&world);
    return (double)world.now / SECOND;
}

static double compare(size_t getters, bool is_folder, uint64_t second_rate)
{
    double with = 0, without = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        start(seed, getters, is_folder, second_rate);
        with += finish() / SEEDS;
        start(seed, getters, is_folder, 0);
        without += finish() / SEEDS;
    }
    printf("     %zu getters: %.2f times %.2f s\n", getters, with / without,
           without);
    return with / without;
}

TEST(slow_holder, does_not_delay_a_rollout)
{
    CHECK(compare(6, false, RATE / 100) <= 1.2);
}

TEST(slow_holder, does_not_delay_a_larger_rollout)
{
    CHECK(compare(20, false, RATE / 100) <= 1.2);
}

TEST(slow_holder, does_not_delay_a_folder)
{
    CHECK(compare(1, true, RATE / 100) <= 1.2);
}

TEST(slow_holder, does_not_delay_a_folder_in_a_swarm)
{
    CHECK(compare(6, true, RATE / 100) <= 1.2);
}

TEST(slow_holder, a_second_healthy_holder_costs_nothing)
{
    CHECK(compare(12, false, RATE) <= 1.05);
}

TEST(slow_holder, completes_the_rollout_if_the_healthy_holder_dies)
{
    start(1, 6, false, RATE / 100);
    happen(&world, 3 * SECOND, DIES, 0, 0, 0, 0);
    CHECK(finish() < 100.0 * BYTES * 8 / RATE);
}
