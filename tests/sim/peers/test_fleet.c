/* The links of a large cluster with a member list, while members join, die and are cut
 * off. FIRN_SIM_LONG=1 selects 300 members. */
#define MAX_NODES 320
#include "world.inc.h"

#ifdef __OPTIMIZE__
#define MEMBERS 48
#else
#define MEMBERS 36
#endif

#define PERMANENT 5
#define MINUTE 60000

static struct members *list;

static size_t fleet_size(void)
{
    return getenv("FIRN_SIM_LONG") != NULL ? 300 : MEMBERS;
}

static void publish_list(struct world *w)
{
    for (size_t i = 0; i < w->len; i++)
        if (w->node[i].is_alive)
            world_step(w, i, &(struct core_event){.kind = CORE_CLUSTER});
}

/* The members join through the founder, ten in each second. */
static struct world *fleet_new(uint64_t seed)
{
    struct world *w = world_new(seed);
    const struct key *founder = &w->node[0].key;

    for (size_t i = 0; i < fleet_size(); i++)
        (void)world_node(w);
    CHECK_OK(members_new(&(struct hash){{1}}, &founder->id, &list));
    w->members = list;
    for (size_t i = 0; i < w->len; i++) {
        CHECK_OK(members_add(list, founder, &w->node[i].key.id, NULL, "",
                             WALL + w->now));
        publish_list(w);
        world_start(w, i);
        if (i > 0)
            world_see(w, i, 0);
        world_run(w, 100);
    }
    world_run(w, 45000);
    return w;
}

static void fleet_free(struct world *w)
{
    world_free(w);
    members_free(list);
}

/* Each live node regards exactly the live nodes on its side as online. */
static bool is_online_right(const struct world *w)
{
    for (size_t i = 0; i < w->len; i++)
        for (size_t k = 0; k < w->len && w->node[i].is_alive; k++)
            if (i != k &&
                core_is_reachable(w->node[i].core, &w->node[k].key.id) !=
                    (w->node[k].is_alive && can_reach(w, i, k)))
                return false;
    return true;
}

static bool are_live_nodes_online(const struct world *w)
{
    for (size_t i = 0; i < w->len; i++)
        for (size_t k = 0; k < w->len && w->node[i].is_alive; k++)
            if (i != k && w->node[k].is_alive &&
                !core_is_reachable(w->node[i].core, &w->node[k].key.id))
                return false;
    return true;
}

/* Seconds until the online states are right; more than `limit_s`: they are not. */
static unsigned seconds_until_right(struct world *w, unsigned limit_s)
{
    unsigned s = 0;

    for (; s <= limit_s && !is_online_right(w); s++)
        world_run(w, 1000);
    return s;
}

/* The mean of the live nodes, since their start. */
struct cost {
    double frames, dials, records;
};

static struct cost cost_of(const struct world *w)
{
    struct cost sum = {0};
    double alive = 0;

    for (size_t i = 0; i < w->len; i++) {
        struct core_stats s;

        if (!w->node[i].is_alive)
            continue;
        core_get_stats(w->node[i].core, &s);
        for (size_t k = 0; k < NODE_MSG_TYPE_END; k++)
            sum.frames += (double)s.frames_tx[k];
        sum.dials += (double)s.dials;
        sum.records += (double)s.frames_rx[NODE_MSG_RECORD];
        alive++;
    }
    return (struct cost){sum.frames / alive, sum.dials / alive,
                         sum.records / alive};
}

static struct cost cost_per_second(struct world *w, uint64_t ms)
{
    struct cost before = cost_of(w), after;
    double s = (double)ms / 1000;

    world_run(w, ms);
    after = cost_of(w);
    return (struct cost){(after.frames - before.frames) / s,
                         (after.dials - before.dials) / s,
                         (after.records - before.records) / s};
}

static void check_join(struct world *w)
{
    struct cost join = cost_of(w);

    printf("# %zu members joined: %.1f dials and %.0f records for each\n",
           w->len, join.dials, join.records);
    CHECK(is_online_right(w));
    CHECK(join.dials <= 40);
    CHECK(join.records <= 10 * (double)w->len);
    for (size_t i = 0; i < w->len; i++)
        CHECK(world_connected(w, i) <= 40);
}

/* The measurement covers a whole interval of the link records. */
static void check_idle(struct world *w)
{
    struct cost idle = cost_per_second(w, w->len * 3000);

    printf("# idle: %.2f frames and %.2f records per second\n", idle.frames,
           idle.records);
    CHECK(is_online_right(w));
    CHECK(idle.frames <= 3 && idle.records <= 1 && idle.dials <= 0);
}

/* The founder is among the dead. */
static void check_deaths(struct world *w)
{
    unsigned s = 0;

    for (size_t i = 0; i < w->len; i += 10)
        world_kill(w, i);
    for (; !is_online_right(w); s++) {
        CHECK(s < 30 && are_live_nodes_online(w));
        world_run(w, 1000);
    }
    printf("# a tenth was killed: offline everywhere after %u s\n", s);
}

static void check_partition(struct world *w)
{
    unsigned s;

    for (size_t i = 0; i < w->len; i += 3)
        w->node[i].side = 1;
    CHECK(seconds_until_right(w, 40) <= 40);
    world_run(w, MINUTE);
    CHECK(is_online_right(w));
    for (size_t i = 0; i < w->len; i++)
        w->node[i].side = 0;
    s = seconds_until_right(w, 30);
    printf("# the partition healed after %u s\n", s);
    CHECK(s <= 30);
}

TEST(fleet, members_join_idle_die_and_are_cut_off)
{
    struct world *w = fleet_new(1);

    check_join(w);
    check_idle(w);
    check_deaths(w);
    check_partition(w);
    fleet_free(w);
}

static void check_forgotten(const struct world *w, size_t i)
{
    struct core_stats s;
    size_t nodes, links;

    core_get_stats(w->node[i].core, &s);
    CHECK_EQ_U64(s.records, 2 * PERMANENT);
    world_topology(w, i, &nodes, &links);
    CHECK_EQ_U64(nodes, PERMANENT);
    for (size_t k = PERMANENT; k < w->len; k++) {
        CHECK(core_peer(w->node[i].core, &w->node[k].key.id) == NULL);
        CHECK(w->node[i].rows[k] == NULL);
    }
}

TEST(fleet, dead_members_cost_little_and_removed_members_nothing)
{
    struct world *w = fleet_new(2);
    struct cost cost;

    for (size_t i = PERMANENT; i < w->len; i++)
        world_kill(w, i);
    world_run(w, 5 * MINUTE);
    CHECK(world_is_full_mesh(w) && is_online_right(w));
    cost = cost_per_second(w, 5 * MINUTE);
    printf("# %zu dead members: %.2f dials per second\n", w->len - PERMANENT,
           cost.dials);
    CHECK(cost.dials <= 0.4);

    w->node[1].side = w->node[2].side = 1;
    world_run(w, 2 * MINUTE);
    w->node[1].side = w->node[2].side = 0;
    CHECK(seconds_until_right(w, 90) <= 90);

    for (size_t i = PERMANENT; i < w->len; i++) {
        CHECK_OK(members_remove(list, &w->node[0].key, &w->node[i].key.id,
                                WALL + w->now));
        publish_list(w);
    }
    world_run(w, 2 * MINUTE);
    for (size_t i = 0; i < PERMANENT; i++)
        check_forgotten(w, i);
    cost = cost_per_second(w, MINUTE);
    CHECK(cost.dials <= 0 && cost.frames <= 2 && world_is_full_mesh(w));
    fleet_free(w);
}
