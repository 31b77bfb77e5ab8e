/* A holder refers its getters to nodes that claim to have the blob, and do not deliver it. */
#include "swarm.inc.h"

#include "base/minmax.h"

#define RATE UINT64_C(20000000)
#define BYTES (UINT64_C(16) << 20)
#define GROUP 16384
#define SEEDS 2
#define CLAIMANTS 3
#define SWARM 4
#define MAX_DELAY_US (3 * SECOND)
#define MAX_SWARM_DELAY_US (8 * SECOND) /* its sources are often just busy */

enum claimant { ABSENT, EMPTY, CORRUPT, OFFLINE, TRICKLING, CLAIMANT_KINDS };

struct download {
    size_t getters;
    bool is_read, is_background;
};

static struct world world;

static void add_claimant(enum claimant kind)
{
    struct node *n = &world.node[world_add(
        &world, kind == TRICKLING ? 800 : RATE, RATE, kind == TRICKLING)];

    n->manner = kind == CORRUPT ? LIAR : CLAIMS;
    n->is_crawling = kind == TRICKLING;
    n->is_dead = kind == OFFLINE;
    n->is_holder = false;
}

/* Returns the microseconds until the last getter is complete. */
static uint64_t run_download(uint64_t seed, struct download d,
                             enum claimant kind)
{
    struct spare_rate spare[SWARM] = {0};
    size_t holder;

    world_init(&world, seed, BYTES, GROUP);
    holder = world_add(&world, RATE, RATE, true);
    for (size_t i = 0; i < CLAIMANTS; i++)
        add_claimant(kind);
    for (size_t i = 0; i < d.getters; i++) {
        size_t getter = world_add(&world, RATE, RATE, false);

        world.node[getter].is_reader = d.is_read;
        world_fetch(&world, getter, &holder, 1);
        if (d.is_background)
            scheduler_set_background(&world.node[getter].core, &spare[i]);
        feed(&world, getter,
             (struct fetch_event){.kind = FETCH_INVITE, .begin = 1});
        for (size_t k = 1; kind != ABSENT && k <= CLAIMANTS; k++)
            invite(&world, getter, k);
    }
    world_run(&world, 2000 * SECOND);
    for (size_t i = 1 + CLAIMANTS; i < world.nodes; i++)
        CHECK_OK(world.node[i].result);
    world_clear(&world);
    return world.now;
}

static void check_delays(struct download d)
{
    uint64_t worst_us[CLAIMANT_KINDS] = {0};

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        uint64_t usual_us = run_download(seed, d, ABSENT);

        for (enum claimant k = EMPTY; k < CLAIMANT_KINDS; k++)
            worst_us[k] = max_u64(
                worst_us[k], sub_or_zero(run_download(seed, d, k), usual_us));
    }
    for (enum claimant k = EMPTY; k < CLAIMANT_KINDS; k++)
        printf("     kind %d: %.1f s later\n", k, (double)worst_us[k] / SECOND);
    for (enum claimant k = EMPTY; k < CLAIMANT_KINDS; k++)
        CHECK(worst_us[k] <=
              (d.getters > 1 ? MAX_SWARM_DELAY_US : MAX_DELAY_US));
}

TEST(false_claims, hardly_delay_a_download)
{
    check_delays((struct download){.getters = 1});
}

TEST(false_claims, hardly_delay_the_reads_of_a_vm)
{
    check_delays((struct download){.getters = 1, .is_read = true});
}

TEST(false_claims, hardly_delay_a_background_download)
{
    check_delays((struct download){.getters = 1, .is_background = true});
}

TEST(false_claims, hardly_delay_a_swarm)
{
    check_delays((struct download){.getters = SWARM});
}

TEST(false_claims, hardly_delay_the_reads_in_a_swarm)
{
    check_delays((struct download){.getters = SWARM, .is_read = true});
}

TEST(false_claims, hardly_delay_a_background_swarm)
{
    check_delays((struct download){.getters = SWARM, .is_background = true});
}
