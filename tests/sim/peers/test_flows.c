/* The recipients of flow records, and the cost of a watch to other nodes. */
#include "peers/flows.h"
#include "world.inc.h"

#define FULL_MEMBERS 8 /* more than can all be linked to each other */
#define RATE_BPS 100000

enum { SENDER = FULL_MEMBERS, RECEIVER, IDLE, WATCHER, NODES, NOBODY };

static struct members *list;
static const struct node_id *excluded; /* may not see the topology */

static bool may(const struct node_id *peer, enum peer_right right, void *arg)
{
    return excluded == NULL || !node_id_equal(peer, excluded);
}

static struct world *fleet_new(void)
{
    struct world *w = world_new(1);
    const struct key *founder = &w->node[0].key;

    excluded = NULL;
    w->may = may;
    w->max_links = 4;
    w->loss_permille = 0;
    while (w->len < NODES)
        (void)world_node(w);
    CHECK_OK(members_new(&(struct hash){{1}}, &founder->id, &list));
    w->members = list;
    for (size_t i = 0; i < NODES; i++)
        CHECK_OK(
            members_add(list, founder, &w->node[i].key.id, NULL, "", WALL));
    CHECK_OK(members_raise_level(list, founder, WALL));
    for (size_t i = FULL_MEMBERS; i < NODES; i++)
        CHECK_OK(members_demote(list, founder, &w->node[i].key.id, WALL));
    for (size_t i = 0; i < NODES; i++) {
        world_start(w, i);
        if (i > 0)
            world_see(w, i, 0);
    }
    world_run(w, 45000);
    return w;
}

static void fleet_free(struct world *w)
{
    world_free(w);
    members_free(list);
}

/* The sender counts twice as much as the receiver, which shows whose figure is used. */
static void run_transfer(struct world *w, size_t watcher, uint64_t bps,
                         unsigned seconds)
{
    const struct sim_node *from = &w->node[SENDER], *to = &w->node[RECEIVER];

    while (seconds-- > 0) {
        core_count_content(from->core, &to->key.id, 0, 2 * bps);
        if (to->is_alive)
            core_count_content(to->core, &from->key.id, bps, 0);
        if (watcher != NOBODY)
            core_watch_flows(w->node[watcher].core, w->now);
        for (size_t i = 0; i < NODES; i++) {
            if (!w->node[i].is_alive)
                continue;
            core_measure_flows(w->node[i].core, w->now);
            world_step(w, i, &(struct core_event){.kind = CORE_TICK});
        }
        world_run(w, 1000);
    }
}

static uint64_t rate_seen_by(const struct world *w, size_t i)
{
    struct flow_list flows = {0};
    uint64_t bps = 0;

    CHECK_OK(flows_collect(core_records(w->node[i].core), &flows));
    if (flows.len > 0) {
        CHECK_EQ_U64(flows.len, 1);
        CHECK(node_id_equal(&flows.at->from, &w->node[SENDER].key.id));
        CHECK(node_id_equal(&flows.at->to, &w->node[RECEIVER].key.id));
        bps = flows.at->bps;
    }
    free(flows.at);
    return bps;
}

static bool is_reporting(const struct world *w, size_t i)
{
    const struct record_key key = {w->node[i].key.id, RECORD_FLOWS};

    return records_get(core_records(w->node[i].core), &key) != NULL;
}

static uint64_t count_hellos(const struct world *w, size_t i)
{
    struct core_stats s;

    core_get_stats(w->node[i].core, &s);
    return s.frames_rx[NODE_MSG_HELLO] + s.frames_tx[NODE_MSG_HELLO];
}

TEST(flows, are_reported_only_during_a_watch)
{
    static const size_t watchers[] = {0, WATCHER};
    struct world *w = fleet_new();

    for (size_t i = 0; i < sizeof watchers / sizeof *watchers; i++) {
        run_transfer(w, NOBODY, RATE_BPS, FLOWS_WATCH_MS / 1000 + 20);
        CHECK(!is_reporting(w, SENDER) && !is_reporting(w, RECEIVER));
        run_transfer(w, watchers[i], RATE_BPS, 1);
        CHECK_EQ_U64(rate_seen_by(w, watchers[i]), RATE_BPS);
    }
    world_kill(w, WATCHER);
    run_transfer(w, NOBODY, RATE_BPS, 30);
    CHECK(!is_reporting(w, SENDER) && !is_reporting(w, RECEIVER));
    fleet_free(w);
}

TEST(flows, a_watch_costs_an_idle_consumer_one_frame_per_link)
{
    struct world *w = fleet_new();
    uint64_t before = count_hellos(w, IDLE);

    run_transfer(w, WATCHER, RATE_BPS, 90);
    CHECK_EQ_U64(count_hellos(w, IDLE) - before, world_connected(w, IDLE));
    CHECK_EQ_U64(rate_seen_by(w, IDLE), 0);
    CHECK(!is_reporting(w, IDLE));

    run_transfer(w, WATCHER, 100, 6);
    CHECK_EQ_U64(rate_seen_by(w, WATCHER), 0);
    run_transfer(w, WATCHER, 100, 8);
    CHECK(!is_reporting(w, SENDER));
    fleet_free(w);
}

TEST(flows, bursts_have_a_steady_rate)
{
    struct world *w = fleet_new();

    for (unsigned second = 0; second < 16; second++) {
        run_transfer(w, 0, second % 4 == 0 ? 4 * RATE_BPS : 0, 1);
        if (second >= 8)
            CHECK_EQ_U64(rate_seen_by(w, 0), RATE_BPS);
    }
    fleet_free(w);
}

TEST(flows, the_sender_stands_in_for_a_silent_receiver)
{
    struct world *w = fleet_new();

    run_transfer(w, 0, RATE_BPS, 4);
    world_kill(w, RECEIVER);
    run_transfer(w, 0, RATE_BPS, 8);
    CHECK_EQ_U64(rate_seen_by(w, 0), 2 * (uint64_t)RATE_BPS);
    fleet_free(w);
}

TEST(flows, need_the_right_to_see_the_topology)
{
    struct world *w = fleet_new();

    excluded = &w->node[WATCHER].key.id;
    run_transfer(w, WATCHER, RATE_BPS, 5);
    CHECK(!is_reporting(w, SENDER));
    run_transfer(w, 0, RATE_BPS, 5);
    CHECK_EQ_U64(rate_seen_by(w, 0), RATE_BPS);
    CHECK_EQ_U64(rate_seen_by(w, WATCHER), 0);
    fleet_free(w);
}
