/* Clusters that have nothing to say. Their nodes all know each other, start,
 * stop and return in any order, and lose connections; soon afterwards each is
 * quiet, and neighbours stay neighbours. GOSSIP_SEED=n runs one seed alone. */
#include "swarm.inc.h"

#define SEEDS 1000
#define ROLE_SEEDS 100
#define MAX_JOIN_DIALS 10
#define SETTLE_MS 90000
#define LOOK_MS 120000

/* Of one node in LOOK_MS: some shuffles of its own and of others pass it, and
 * a few of those that are gone are dialled. */
#define MAX_SENT 120
#define MAX_DIALS 60
#define MAX_NEWS 12

/* Of one node, for each message that somebody sends to all: it passes on the
 * content once, tells up to four neighbours that it can be had, and on slow ways
 * some ask for it. */
#define MAX_COST 6.0

/* As when two members of a cluster connect: each is told of the other. */
static void introduce(struct swarm *s, size_t i)
{
    for (size_t k = 0; k < NODES; k++) {
        if (k == i || !s->node[k].is_alive)
            continue;
        swarm_run(s, any(s, 8) == 0 ? any(s, 30) : 0);
        swarm_add(s, i, k);
        swarm_run(s, any(s, 8) == 0 ? any(s, 30) : 0);
        swarm_add(s, k, i);
    }
}

static void disturb(struct swarm *s, size_t nodes)
{
    size_t i = any(s, nodes);

    if (!s->node[i].is_alive) {
        swarm_start(s, i, i, i);
        introduce(s, i);
    } else if (any(s, 3) == 0) {
        swarm_break(s, i, any(s, nodes));
    } else if (any(s, 2) == 0) {
        swarm_crash(s, i);
    } else {
        swarm_leave(s, i);
    }
}

static void start_nodes(struct swarm *s, size_t nodes)
{
    for (size_t i = 0; i < nodes; i++) {
        swarm_start(s, i, i, i);
        introduce(s, i);
        swarm_run(s, any(s, any(s, 3) == 0 ? 3000 : 20));
    }
}

/* Two thirds are small clusters; in half of all somebody goes or returns. */
static size_t start_cluster(struct swarm *s, uint64_t seed)
{
    size_t nodes = 2 + any(s, seed % 3 == 0 ? NODES - 1 : 9);
    size_t changes = any(s, 2) * any(s, 2 * nodes);

    start_nodes(s, nodes);
    for (size_t n = 0; n < changes; n++) {
        disturb(s, nodes);
        swarm_run(s, any(s, 3000));
    }
    return nodes;
}

static void check_quiet(const struct swarm *s, uint64_t seed,
                        const uint64_t *news)
{
    for (size_t i = 0; i < NODES; i++) {
        const struct swarm_node *n = &s->node[i];
        uint64_t more = n->core.views.numbers - news[i];

        if (n->is_alive &&
            (n->sent > MAX_SENT || n->dials > MAX_DIALS || more > MAX_NEWS))
            test_fail(__FILE__, __LINE__,
                      "seed %llu: node %zu sent %llu messages, dialled %llu "
                      "times, had %llu new neighbours in %d s",
                      (unsigned long long)seed, i, (unsigned long long)n->sent,
                      (unsigned long long)n->dials, (unsigned long long)more,
                      LOOK_MS / 1000);
    }
}

/* Quiet, but not dead: what somebody says reaches all. */
static void check_heard(struct swarm *s, uint64_t seed)
{
    unsigned number;
    size_t from = 0;

    for (int i = 0; i < 20 && swarm_one_sided(s) != 0; i++)
        swarm_run(s, 300);
    if (swarm_apart(s) != 0)
        test_fail(__FILE__, __LINE__, "seed %llu: %zu apart",
                  (unsigned long long)seed, swarm_apart(s));
    while (from < NODES && !s->node[from].is_alive)
        from++;
    if (from == NODES)
        return;
    number = swarm_say(s, from);
    swarm_run(s, 3000);
    for (size_t i = 0; i < NODES; i++)
        if (s->node[i].is_alive && s->node[i].heard[number] != 1)
            test_fail(__FILE__, __LINE__,
                      "seed %llu: node %zu heard it %u times",
                      (unsigned long long)seed, i, s->node[i].heard[number]);
}

static void run_idle(uint64_t seed, enum views_role role)
{
    struct swarm *s = swarm_new(seed);
    uint64_t news[NODES] = {0};
    size_t nodes;

    s->role = role;
    nodes = start_cluster(s, seed);
    swarm_run(s, SETTLE_MS);
    for (size_t i = 0; i < nodes; i++) {
        s->node[i].sent = s->node[i].dials = 0;
        news[i] = s->node[i].core.views.numbers;
    }
    swarm_run(s, LOOK_MS);
    check_quiet(s, seed, news);
    check_heard(s, seed);
    swarm_free(s);
}

TEST(idle, a_cluster_without_news_is_quiet)
{
    const char *one = getenv("GOSSIP_SEED");

    if (one != NULL) {
        run_idle(strtoull(one, NULL, 10), VIEWS_OPEN);
        return;
    }
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        run_idle(seed, VIEWS_OPEN);
}

TEST(idle, a_leading_topic_is_quiet)
{
    for (uint64_t seed = 1; seed <= ROLE_SEEDS; seed++)
        run_idle(seed, VIEWS_LEADING);
}

/* The simulated nodes have one clock, as the topics of one node do. */
TEST(idle, topics_that_began_at_different_times_wake_together)
{
    struct swarm *s = swarm_new(1);
    size_t times = 0;

    start_nodes(s, NODES);
    swarm_run(s, SETTLE_MS + LOOK_MS);
    for (size_t i = 0; i < NODES; i++) {
        size_t first = 0;

        while (s->node[first].core.views.shuffle_ms !=
               s->node[i].core.views.shuffle_ms)
            first++;
        times += first == i;
    }
    CHECK(times <= NODES / 3);
    swarm_free(s);
}

/* All nodes start at once. Each links to the first node, and then to random ones. Returns
 * the dials of an average node. Every `open_every`-th node has no role, like stock iroh. */
static double cost_of_joining(size_t nodes, size_t open_every, uint64_t seed)
{
    struct swarm *s = swarm_new(seed);
    uint64_t dials = 0;

    for (size_t i = 0; i < nodes; i++) {
        s->role = (i + 1) % open_every == 0 ? VIEWS_OPEN : VIEWS_LEADING;
        swarm_start(s, i, 0, 0);
    }
    for (size_t link = 0; link < 10 * nodes; link++) {
        size_t a = any(s, nodes), b = any(s, nodes);

        swarm_add(s, a, b);
        swarm_add(s, b, a);
        swarm_run(s, any(s, 20));
    }
    swarm_run(s, 10000);
    for (size_t i = 0; i < nodes; i++)
        dials += s->node[i].dials;
    check_heard(s, seed);
    swarm_free(s);
    return (double)dials / (double)nodes;
}

TEST(idle, joining_at_once_costs_each_node_few_dials)
{
    for (uint64_t seed = 1; seed <= ROLE_SEEDS / 10; seed++) {
        CHECK(cost_of_joining(12, SIZE_MAX, seed) <= MAX_JOIN_DIALS);
        CHECK(cost_of_joining(NODES, SIZE_MAX, seed) <= MAX_JOIN_DIALS);
        (void)cost_of_joining(NODES, 2, seed);
    }
}

static void prefer_in_ring(struct swarm *s, size_t distance, bool is_preferred)
{
    for (size_t i = 0; i < NODES; i++) {
        size_t ends[] = {i, (i + distance) % NODES};

        for (size_t k = 0; k < 2; k++)
            step(s, ends[k],
                 &(struct topic_event){.kind = TOPIC_PREFER,
                                       .peer = &s->node[ends[1 - k]].key.id,
                                       .is_preferred = is_preferred});
        swarm_run(s, any(s, 20));
    }
}

static bool is_neighbor(const struct swarm *s, size_t i, size_t other)
{
    const struct member *m =
        views_find(&s->node[i].core.views, &s->node[other % NODES].key.id);

    return m != NULL && m->state == MEMBER_ACTIVE;
}

TEST(idle, a_following_topic_has_the_preferred_neighbours)
{
    struct swarm *s = swarm_new(1);

    s->role = VIEWS_FOLLOWING;
    for (size_t i = 0; i < NODES; i++)
        swarm_start(s, i, i, i);
    prefer_in_ring(s, 1, true);
    prefer_in_ring(s, 7, true);
    swarm_run(s, 3000);
    prefer_in_ring(s, 7, false);
    prefer_in_ring(s, 11, true);
    swarm_run(s, SETTLE_MS);
    for (size_t i = 0; i < NODES; i++) {
        CHECK(is_neighbor(s, i, i + 1) && is_neighbor(s, i, i + 11));
        CHECK(!is_neighbor(s, i, i + 7));
        s->node[i].sent = 0;
    }
    swarm_run(s, LOOK_MS);
    for (size_t i = 0; i < NODES; i++)
        CHECK(s->node[i].sent == 0);
    check_heard(s, 1);
    swarm_free(s);
}

/* Messages that a node sends for each that somebody says to all. */
static double cost_of_news(size_t nodes, uint64_t seed)
{
    struct swarm *s = swarm_new(seed);
    uint64_t sent = 0;

    start_nodes(s, nodes);
    swarm_run(s, SETTLE_MS);
    /* The first ones find the tree. */
    for (size_t i = 0; i < nodes; i++) {
        (void)swarm_say(s, i);
        swarm_run(s, 1000);
    }
    for (size_t i = 0; i < nodes; i++)
        s->node[i].sent = 0;
    for (size_t i = 0; i < nodes; i++) {
        (void)swarm_say(s, i);
        swarm_run(s, 1000);
    }
    for (size_t i = 0; i < nodes; i++)
        sent += s->node[i].sent;
    swarm_free(s);
    return (double)sent / (double)(nodes * nodes);
}

TEST(idle, what_all_hear_costs_each_few_messages)
{
    static const size_t sizes[] = {2, 3, 8, 20, NODES};

    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++)
        for (uint64_t seed = 1; seed <= 10; seed++) {
            double cost = cost_of_news(sizes[i], seed);

            if (cost > MAX_COST)
                test_fail(__FILE__, __LINE__,
                          "%zu nodes, seed %llu: %.2f messages", sizes[i],
                          (unsigned long long)seed, cost);
        }
}
