/* Nodes of one site fetch each unit from outside about once, and no neighbour blocks them. Node 0
 * is the origin, alone in site 1. */
#include "swarm.inc.h"

#define MBIT UINT64_C(1000000)
#define GROUP 16384
#define BLOB (UINT64_C(2048) * GROUP)
#define ORIGIN_RATE (20 * MBIT)
#define ONE_COPY_US (BLOB * 8 * SECOND / ORIGIN_RATE)
#define ROUND_TRIP_US 20000
#define READS 100

static struct world world;

static void begin(uint64_t seed, unsigned sites, size_t nodes_per_site)
{
    world_init(&world, seed, BLOB, GROUP);
    world.burst = 2;
    world.node[world_add(&world, ORIGIN_RATE, ORIGIN_RATE, true)].site = 1;
    for (size_t i = 0; i < sites * nodes_per_site; i++)
        world.node[world_add(&world, 1000 * MBIT, 1000 * MBIT, false)].site =
            2 + (unsigned)(i / nodes_per_site);
}

/* The sources are the origin and the nodes up to `last`. */
static void fetch_from(size_t node, size_t last)
{
    size_t peers[MAX_NODES], len = 0;

    for (size_t i = 0; i <= last; i++)
        if (i != node)
            peers[len++] = i;
    world_fetch(&world, node, peers, len);
}

static void fetch_on(size_t first, size_t last)
{
    for (size_t i = first; i <= last; i++)
        fetch_from(i, world.nodes - 1);
}

/* Returns false if the time has come. */
static bool step_before(uint64_t us)
{
    struct happens h;

    if (world.heap_len == 0 || world.heap[0].at > us) {
        world.now = us;
        return false;
    }
    h = next(&world);
    world.now = h.at;
    on_happens(&world, &h);
    return true;
}

static void run_until(uint64_t us)
{
    while (step_before(us))
        continue;
}

static void stop_node(size_t node)
{
    world.node[node].is_dead = true;
    world.fetching -= world.node[node].is_fetching;
}

static uint64_t crossed_bytes(void)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < world.nodes; i++)
        bytes += world.node[i].crossed;
    return bytes;
}

/* Nodes `first` to `last` must get the blob, within these multiples of one copy's bytes and
 * time. */
static void finish(size_t first, size_t last, double max_copies,
                   double max_time)
{
    uint64_t one_copy_us = ONE_COPY_US;
    double copies, time;

    for (size_t i = first; i <= last; i++) {
        while (!world.node[i].is_done)
            CHECK(step_before(20 * ONE_COPY_US));
        CHECK_OK(world.node[i].result);
    }
    copies = (double)crossed_bytes() / BLOB;
    time = (double)world.now / (double)one_copy_us;
    printf("     %.2f copies in %.2f times the time of one\n", copies, time);
    CHECK(copies <= max_copies);
    CHECK(time <= max_time);
    world_clear(&world);
}

TEST(sites, each_site_receives_one_copy)
{
    for (uint64_t seed = 1; seed <= 3; seed++) {
        begin(seed, 2, 4);
        fetch_on(1, 8);
        finish(1, 8, 2.2, 1.3);
    }
}

/* On short paths, a request is served before its sender can learn of a duplicate. */
TEST(sites, announcements_of_partial_sources_cause_few_duplicates)
{
    begin(1, 3, 4);
    world.delay_us = 100;
    fetch_on(1, 12);
    finish(1, 12, 3.4, 1.3);
}

/* The origin sends some units twice, because its site does not take them back from outside. */
TEST(sites, the_site_of_the_origin_receives_little)
{
    begin(1, 3, 4);
    for (size_t i = 1; i <= 4; i++)
        world.node[i].site = 1;
    fetch_on(1, 12);
    finish(1, 12, 2.4, 2.3);
}

TEST(sites, a_late_node_uses_what_the_site_has)
{
    begin(1, 1, 4);
    for (size_t i = 1; i <= 4; i++) {
        fetch_on(i, i);
        run_until(i * ONE_COPY_US / 5);
    }
    finish(1, 4, 1.1, 1.15);
}

TEST(sites, readers_in_order_share_one_copy)
{
    begin(1, 1, 4);
    fetch_on(1, 4);
    for (size_t i = 1; i <= 4; i++)
        feed(&world, i, (struct fetch_event){.kind = FETCH_READER});
    finish(1, 4, 1.15, 1.2);
}

TEST(sites, a_large_site_fetches_through_its_gateways)
{
    begin(1, 1, 24);
    for (size_t i = 1; i <= 24; i++)
        fetch_from(i, SITE_GATEWAYS);
    finish(1, 24, 1.4, 1.5);
}

TEST(sites, idle_and_dead_neighbours_cost_almost_no_time)
{
    begin(1, 1, 6);
    for (size_t i = 2; i <= 5; i++)
        stop_node(i);
    fetch_on(1, 1);
    finish(1, 1, 1.01, 1.05);
}

TEST(sites, a_neighbour_that_stalls_is_replaced)
{
    begin(1, 1, 4);
    fetch_on(1, 4);
    run_until(ONE_COPY_US / 2);
    stop_node(1);
    finish(2, 4, 1.2, 1.4);
}

enum stall { STALL_ALL, STALL_REQUESTS };

/* Three sites, the first with the origin. In the middle of the fetch, the nodes from `first` on
 * stop running or stop accepting requests, as on an overloaded machine. */
static void fetch_with_stall(size_t first, enum stall what, uint64_t us)
{
    uint64_t end = ONE_COPY_US / 4 + us;

    begin(2, 3, 4);
    world.delay_us = 100;
    world.burst = 4;
    for (size_t i = 0; i <= 12; i++) {
        world.node[i].up = 2 * ORIGIN_RATE / 8;
        if (i <= 4)
            world.node[i].site = 1;
    }
    fetch_on(1, 12);
    run_until(end - us);
    while (world.heap_len > 0 && world.heap[0].at < end) {
        struct happens h = next(&world);

        world.now = h.at;
        if (h.node < first || (what == STALL_REQUESTS && h.what != ARRIVES)) {
            on_happens(&world, &h);
            continue;
        }
        if (h.what == WAKES && world.node[h.node].timer_us == h.at)
            world.node[h.node].timer_us = end;
        happen(&world, end, h.what, h.node, h.x, h.y, h.z);
    }
}

TEST(sites, a_node_does_not_blame_its_neighbours_for_its_own_stall)
{
    fetch_with_stall(0, STALL_ALL, 3 * SECOND);
    finish(1, 12, 2.3, 1.4);
}

TEST(sites, neighbours_count_again_once_they_deliver)
{
    fetch_with_stall(5, STALL_ALL, 3 * SECOND);
    finish(1, 12, 2.7, 1.2);
}

TEST(sites, neighbours_are_used_again_after_a_timeout)
{
    fetch_with_stall(5, STALL_REQUESTS, 8 * SECOND);
    finish(1, 12, 3.1, 1.4);
}

TEST(sites, a_neighbour_whose_disk_is_full_is_replaced)
{
    begin(1, 1, 4);
    fetch_on(1, 4);
    run_until(ONE_COPY_US / 2);
    feed(&world, 1,
         (struct fetch_event){.kind = FETCH_BROKEN, .err = ERR_NO_SPACE});
    finish(2, 4, 1.1, 1.15);
}

TEST(sites, a_slow_neighbour_with_the_blob_is_bypassed)
{
    begin(1, 1, 2);
    world.node[1].up = 1000; /* bytes per second */
    CHECK_OK(ranges_add(&world.node[1].held, 0, world.units));
    fetch_on(2, 2);
    finish(2, 2, 1.05, 1.8);
}

TEST(sites, a_lying_neighbour_costs_little)
{
    static const enum manner manners[] = {LIAR, CLAIMS, PROMISES};

    for (size_t i = 0; i < sizeof manners / sizeof *manners; i++) {
        begin(1, 1, 4);
        world.node[1].manner = manners[i];
        fetch_on(2, 4);
        finish(2, 4, 1.2, 1.6);
    }
}

TEST(sites, without_any_holder_the_fetch_fails)
{
    begin(1, 1, 3);
    world.node[1].manner = PROMISES;
    fetch_on(2, 3);
    run_until(ONE_COPY_US / 2);
    stop_node(0);
    world_run(&world, 300 * SECOND);
    CHECK(world.node[2].result != ERR_OK && world.node[3].result != ERR_OK);
    world_clear(&world);
}

/* ---- short reads --------------------------------------------------------*/

struct vm {
    size_t reads;
    uint64_t started_us; /* of the current read */
};

struct boot {
    uint64_t mean_us, worst_us; /* of a read */
};

/* Every VM reads the same 64 KiB at a time, from scattered offsets. */
static uint64_t unit_of_read(size_t n)
{
    return (n * 37 + 5) % (BLOB / GROUP / 4) * 4;
}

static void start_read(size_t node, struct vm *vm)
{
    uint64_t unit = unit_of_read(vm->reads);
    struct ranges units = {0};

    if (vm->reads < READS)
        CHECK_OK(ranges_add(&units, unit, unit + 4));
    vm->started_us = world.now;
    feed(&world, node,
         (struct fetch_event){
             .kind = FETCH_READER, .begin = UINT64_MAX, .units = &units});
    ranges_clear(&units);
}

static bool has_read(size_t node, const struct vm *vm)
{
    uint64_t unit = unit_of_read(vm->reads);

    return vm->reads < READS &&
           ranges_has_all(&world.node[node].held, unit, unit + 4);
}

/* Boot a VM on each of the nodes. Node `stalls` stops during the boot; 0: none does. */
static struct boot boot_on(size_t first, size_t last, size_t stalls)
{
    struct vm vms[MAX_NODES] = {0};
    size_t all = (last - first + 1) * READS, done = 0;
    struct boot boot = {0};

    fetch_on(first, last);
    for (size_t i = first; i <= last; i++)
        start_read(i, &vms[i]);
    while (done < all) {
        CHECK(step_before(ONE_COPY_US));
        if (stalls != 0 && done == all / 2)
            stop_node(stalls);
        for (size_t i = first; i <= last; i++)
            for (; has_read(i, &vms[i]); done++) {
                uint64_t us = world.now - vms[i].started_us;

                boot.mean_us += us;
                boot.worst_us = us > boot.worst_us ? us : boot.worst_us;
                vms[i].reads++;
                start_read(i, &vms[i]);
            }
    }
    boot.mean_us /= all;
    printf("     a read takes %.1f ms, at most %.1f ms; %.2f copies of them\n",
           (double)boot.mean_us / 1000, (double)boot.worst_us / 1000,
           (double)crossed_bytes() / (READS * 4 * GROUP));
    return boot;
}

static struct boot boot_alone(void)
{
    struct boot boot;

    begin(1, 1, 1);
    world.node[1].site = 0;
    boot = boot_on(1, 1, 0);
    world_clear(&world);
    return boot;
}

TEST(sites, vms_that_boot_together_share_their_reads)
{
    struct boot alone = boot_alone(), together;

    begin(1, 1, 4);
    together = boot_on(1, 4, 0);
    CHECK(together.mean_us < alone.mean_us * 13 / 10);
    CHECK(crossed_bytes() < READS * 4 * GROUP * 3 / 2);
    finish(1, 4, 1.15, 1.5);
}

TEST(sites, a_vm_reads_from_a_neighbour_until_it_stalls)
{
    struct boot alone = boot_alone(), boot;

    begin(1, 1, 2);
    CHECK_OK(ranges_add(&world.node[1].held, 0, world.units));
    world.node[1].up = 100 * MBIT / 8;
    boot = boot_on(2, 2, 1);
    CHECK(crossed_bytes() > READS * 4 * GROUP / 4);
    CHECK(crossed_bytes() < READS * 4 * GROUP * 2 / 3);
    CHECK(boot.mean_us < alone.mean_us);
    CHECK(boot.worst_us < alone.worst_us + 150000 + 2 * ROUND_TRIP_US);
    finish(2, 2, 1.05, 1.6);
}

TEST(sites, false_reports_delay_few_reads)
{
    struct boot alone = boot_alone(), boot;

    begin(1, 1, 2);
    world.node[1].manner = PROMISES;
    boot = boot_on(2, 2, 0);
    CHECK(boot.mean_us < alone.mean_us * 11 / 10);
    CHECK(boot.worst_us < alone.worst_us + 150000 + 2 * ROUND_TRIP_US);
    world_clear(&world);
}
