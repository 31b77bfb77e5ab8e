/* A fleet fetches one blob from one holder at the same time. Each node knows only the holder. Times
 * are multiples of the time of one copy, without the headers of packets. */
#include "swarm.inc.h"

#define MBIT UINT64_C(1000000)
#define MIB (UINT64_C(1) << 20)
#define GROUP 16384

enum trouble { NONE, SLOW, KILLED, READERS };

struct fleet_case {
    size_t nodes;
    uint64_t bytes, mbit;
    uint64_t holder_mbit; /* 0: as the others */
    enum trouble trouble; /* SLOW and KILLED affect a fifth of the nodes */
    uint64_t seeds;
};

/* Each figure is the mean of all seeds. */
struct outcome {
    double time, holder_copies, copies_per_node, sources, longest_read_s;
};

static struct world world;

static bool is_troubled(const struct fleet_case *f, size_t node)
{
    return (f->trouble == SLOW || f->trouble == KILLED) && node % 5 == 3;
}

static void run_once(const struct fleet_case *f, uint64_t seed,
                     struct outcome *sum)
{
    uint64_t copy_us = f->bytes * 8 / f->mbit, last_us = 0, read_us = 0,
             sent = 0, sources = 0;
    size_t holder = 0;

    world_init(&world, seed, f->bytes, GROUP);
    world.delay_us = 1000;
    world.burst = f->mbit / 64 + 1;
    world.window = 4 * world.burst * GROUP;
    for (size_t i = 0; i < f->nodes; i++) {
        uint64_t rate =
            (i == holder && f->holder_mbit > 0 ? f->holder_mbit : f->mbit) *
            MBIT;

        rate /= f->trouble == SLOW && is_troubled(f, i) ? 10 : 1;
        world_add(&world, rate, rate, i == holder);
        world.node[i].is_reader = f->trouble == READERS;
        if (f->trouble == KILLED && is_troubled(f, i))
            happen(&world, copy_us / 2, DIES, i, 0, 0, 0);
    }
    for (size_t i = 1; i < f->nodes; i++)
        world_fetch(&world, i, &holder, 1);
    world_run(&world, 100 * copy_us);
    for (size_t i = 0; i < f->nodes; i++) {
        const struct node *n = &world.node[i];

        sent += n->sent;
        if (i == holder || is_troubled(f, i))
            continue;
        CHECK_OK(n->result);
        sources += n->core.sources;
        last_us = n->done_us > last_us ? n->done_us : last_us;
        read_us = n->longest_read_us > read_us ? n->longest_read_us : read_us;
    }
    sum->time += (double)last_us / (double)copy_us / (double)f->seeds;
    sum->holder_copies +=
        (double)world.node[holder].sent / (double)(f->bytes * f->seeds);
    sum->copies_per_node +=
        (double)sent / (double)(f->bytes * (f->nodes - 1) * f->seeds);
    sum->sources += (double)sources / (double)((f->nodes - 1) * f->seeds);
    sum->longest_read_s += (double)read_us / SECOND / (double)f->seeds;
    world_clear(&world);
}

static struct outcome run(struct fleet_case f)
{
    struct outcome o = {0};

    for (uint64_t seed = 1; seed <= f.seeds; seed++)
        run_once(&f, seed, &o);
    printf("     %zu nodes: %.2f times one copy; the holder sent %.2f copies; "
           "%.3f copies and %.1f sources for each node\n",
           f.nodes, o.time, o.holder_copies, o.copies_per_node, o.sources);
    return o;
}

static struct fleet_case rack(enum trouble trouble)
{
    return (struct fleet_case){.nodes = 32,
                               .bytes = 30 * MIB,
                               .mbit = 20,
                               .trouble = trouble,
                               .seeds = 2};
}

TEST(fleet, the_holder_sends_about_one_copy)
{
    struct outcome o = run(rack(NONE));

    CHECK(o.time <= 1.3 && o.holder_copies <= 1.3);
    CHECK(o.copies_per_node <= 1.05 && o.sources <= 10);
}

TEST(fleet, slow_nodes_do_not_delay_the_others)
{
    CHECK(run(rack(SLOW)).time <= 1.45);
}

TEST(fleet, killed_nodes_do_not_delay_the_others)
{
    CHECK(run(rack(KILLED)).time <= 1.45);
}

TEST(fleet, readers_share_the_blob_and_wait_for_a_limited_time)
{
    struct outcome o = run(rack(READERS));

    CHECK(o.time <= 1.4 && o.holder_copies <= 1.4 && o.longest_read_s <= 5);
}

/* Node 1 is complete too, and only node 2 finds it, when the swarm has formed. */
TEST(fleet, a_piece_that_the_holder_has_lost_comes_from_another_source)
{
    const size_t holder = 0;

    world_init(&world, 1, 8 * MIB, GROUP);
    for (size_t i = 0; i < 8; i++)
        world_add(&world, 20 * MBIT, 20 * MBIT, i < 2);
    for (size_t i = 2; i < 8; i++)
        world_fetch(&world, i, &holder, 1);
    world.node[0].manner = CLAIMS;
    CHECK_OK(ranges_remove(&world.node[0].held, 300, 301));
    happen(&world, SECOND, FINDS, 2, 1, 0, 0);
    world_run(&world, 60 * SECOND);
    for (size_t i = 2; i < 8; i++)
        CHECK_OK(world.node[i].result);
    world_clear(&world);
}

TEST(fleet, a_fast_holder_is_not_held_back)
{
    struct fleet_case f = rack(NONE);

    f.holder_mbit = 1000;
    CHECK(run(f).time <= 1.25);
}

/* With FIRN_FULL_SIZE, 300 nodes fetch 1 GB at 1 Gbit/s, which takes a minute. */
TEST(fleet, a_large_fleet_takes_little_longer_than_one_node)
{
    struct fleet_case usual = {
        .nodes = 101, .bytes = 64 * MIB, .mbit = 64, .seeds = 1};
    struct fleet_case full = {
        .nodes = 301, .bytes = 1000000000, .mbit = 1000, .seeds = 1};
    struct outcome o = run(getenv("FIRN_FULL_SIZE") != NULL ? full : usual);

    CHECK(o.time <= 1.5 && o.sources <= 10);
}
