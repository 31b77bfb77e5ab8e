/* Lookups in a cluster with more members than links: what a miss costs, and whether every holder
 * is found while members die, return and are partitioned. The cluster has 40 members with 6 links;
 * with FIRN_SIM_LONG=1 it has 300 members with 32 links. */
#define MAX_NODES 300
#include "world.inc.h"

#include "peers/leaves.h"

#define TIMEOUT_MS 3000
#define NAME "report.bin"
#define NOBODY SIZE_MAX

static const struct hash blob = {{1, 2, 3}};

struct outcome {
    bool is_over;
    size_t holders;    /* that responded with the blob */
    size_t missing[3]; /* by enum lookup_reason */
    bool is_missing[MAX_NODES];
};

/* The stores, the access rule of the holder, and the results. */
static struct {
    struct world *world;
    bool holds[MAX_NODES];
    bool has_part[MAX_NODES]; /* it has a part of the blob */
    size_t guard;             /* the node whose rule is a list */
    bool is_listed[MAX_NODES];
    size_t reported; /* matches that `guard` has given to the tree */
    uint64_t requests;
    struct outcome outcomes[16]; /* by request, in rotation */
    struct {
        size_t node;
        uint64_t request;
        struct node_have have;
    } matches[MAX_NODES];
    size_t matches_len;
} sim;

static bool is_long(void)
{
    return getenv("FIRN_SIM_LONG") != NULL;
}

static struct outcome *outcome_of(uint64_t request)
{
    return &sim.outcomes[request % 16];
}

static bool admits(size_t node, const struct node_id *peer)
{
    return node != sim.guard || sim.is_listed[index_of(sim.world, peer)];
}

static bool may(const struct node_id *peer, enum peer_right right, void *arg)
{
    const struct sim_node *n = arg;
    const struct peer *p = core_peer(n->core, peer);

    if (right == PEER_READS_AS_MEMBER)
        return admits((size_t)(n - sim.world->node), peer);
    return right != PEER_SEES_NAMES || (p != NULL && p->is_member);
}

static struct node_have have_for(size_t node, const struct node_id *peer)
{
    if (sim.holds[node] && admits(node, peer))
        return (struct node_have){blob, NODE_HAVE_WHOLE, 5, 5};
    return (struct node_have){.hash = blob};
}

static void respond(struct world *w, size_t i, const struct core_action *a)
{
    struct node_have have = have_for(i, &a->id);
    struct node_match match = {.hash = blob, .size = 5};
    struct buf b;

    buf_init(&b, NODE_FRAME_MAX);
    if (a->kind == CORE_DO_HAVE)
        CHECK_OK(node_write_have(&b, a->request, &have, 1));
    else
        CHECK_OK(node_write_found(&b, a->request, &match,
                                  have.state == NODE_HAVE_WHOLE ? 1 : 0));
    core_count_sent(w->node[i].core, b.ptr, b.len);
    push(w, a->conn, 1 - end_of(w->pipes[a->conn - 1], i),
         new_msg(b.ptr, b.len));
    buf_clear(&b);
}

static void note_end(struct world *w, size_t i, const struct core_action *a)
{
    struct outcome *o = outcome_of(a->request);
    struct lookup_missing m;

    CHECK(!o->is_over);
    o->is_over = true;
    for (size_t at = a->begin; at < a->end; at += sizeof m) {
        memcpy(&m, w->node[i].acts.bytes.ptr + at, sizeof m);
        o->missing[m.reason]++;
        o->is_missing[index_of(w, &m.id)] = true;
    }
}

static void on_action(struct world *w, size_t i, const struct core_action *a)
{
    if (a->kind == CORE_DO_HAVE || a->kind == CORE_DO_FIND) {
        respond(w, i, a);
    } else if (a->kind == CORE_DO_MATCH) {
        CHECK(sim.matches_len < MAX_NODES);
        sim.matches[sim.matches_len].node = i;
        sim.matches[sim.matches_len].request = a->request;
        sim.matches[sim.matches_len++].have =
            sim.has_part[i]
                ? (struct node_have){.state = NODE_HAVE_PARTIAL, .held = 1}
                : have_for(i, &a->id);
        sim.reported += i == sim.guard && sim.holds[i] && admits(i, &a->id);
    } else if (a->kind == CORE_DO_HEARD) {
        outcome_of(a->request)->holders += a->haves->state == NODE_HAVE_WHOLE;
    } else if (a->kind == CORE_DO_FOUND) {
        outcome_of(a->request)->holders += a->len;
    } else if (a->kind == CORE_DO_LOOKED) {
        note_end(w, i, a);
    }
}

/* The stores respond within a millisecond. */
static void run(struct world *w, uint64_t ms)
{
    for (; ms > 0; ms--) {
        world_run(w, 1);
        while (sim.matches_len > 0) {
            size_t k = --sim.matches_len;
            struct node_have have = sim.matches[k].have;
            struct core_event e = {.kind = CORE_MATCHED,
                                   .request = sim.matches[k].request,
                                   .haves = &have};

            world_step(w, sim.matches[k].node, &e);
        }
    }
}

static uint64_t begin(struct world *w, size_t i, bool by_name,
                      struct lookup_options options)
{
    struct core_event e = {.kind = by_name ? CORE_FIND : CORE_ASK_HAVE,
                           .request = ++sim.requests,
                           .hashes = &blob,
                           .len = 1,
                           .file_name = {(const uint8_t *)NAME, strlen(NAME)},
                           .lookup = &options};

    *outcome_of(e.request) = (struct outcome){0};
    world_step(w, i, &e);
    return e.request;
}

static const struct outcome *finish(struct world *w, size_t i, uint64_t request)
{
    struct core_event e = {.kind = CORE_END_LOOKUP, .request = request};

    for (uint64_t ms = 0; ms < TIMEOUT_MS && !outcome_of(request)->is_over;
         ms++)
        run(w, 1);
    world_step(w, i, &e);
    CHECK(outcome_of(request)->is_over);
    return outcome_of(request);
}

static const struct outcome *look(struct world *w, size_t i, bool by_name,
                                  enum lookup_reach reach)
{
    return finish(
        w, i, begin(w, i, by_name, (struct lookup_options){.reach = reach}));
}

static size_t count_missing(const struct outcome *o)
{
    return o->missing[LOOKUP_NOT_ASKED] + o->missing[LOOKUP_UNREACHABLE];
}

struct cost {
    uint64_t queries, responses, dials;
};

/* Since the previous call. The counters of a node restart with the node. */
static struct cost cost(const struct world *w)
{
    static struct cost before;
    struct cost now = {0}, since;

    for (size_t i = 0; i < w->len; i++) {
        struct core_stats s = {0};

        if (w->node[i].is_alive)
            core_get_stats(w->node[i].core, &s);
        now.queries += s.frames_tx[NODE_MSG_QUERY] +
                       s.frames_tx[NODE_MSG_HAVE_ASK] +
                       s.frames_tx[NODE_MSG_FIND];
        now.responses += s.frames_tx[NODE_MSG_REPORT] +
                         s.frames_tx[NODE_MSG_HAVE] +
                         s.frames_tx[NODE_MSG_FOUND];
    }
    now.dials = w->temporary_dials;
    since = (struct cost){now.queries - before.queries,
                          now.responses - before.responses,
                          now.dials - before.dials};
    before = now;
    return since;
}

/* The last member is not started. */
static struct world *cluster(uint64_t seed)
{
    struct world *w = world_new(seed);
    size_t len = is_long() ? MAX_NODES : 40;

    memset(&sim, 0, sizeof sim);
    sim.world = w;
    sim.guard = NOBODY;
    w->max_links = is_long() ? 32 : 6;
    w->on_action = on_action;
    w->may = may;
    for (size_t i = 0; i < len; i++)
        (void)world_node(w);
    for (size_t i = 0; i + 1 < len; i++) {
        world_start(w, i);
        if (i > 0)
            world_see(w, i, 0);
    }
    world_run(w, 70000);
    return w;
}

static size_t any_alive(struct world *w)
{
    size_t i;

    do
        i = world_chance(w, w->len);
    while (!w->node[i].is_alive);
    return i;
}

/* Moves the blob to a member that `asker` could reach, but has no link to. */
static size_t place_far(struct world *w, size_t asker)
{
    size_t i;

    do
        i = any_alive(w);
    while (i == asker || !can_reach(w, asker, i) ||
           world_state(w, asker, i) == PEER_CONNECTED);
    memset(sim.holds, 0, sizeof sim.holds);
    sim.holds[i] = true;
    return i;
}

static void check_found(struct world *w, unsigned times)
{
    for (unsigned n = 0; n < times; n++) {
        size_t asker = any_alive(w), holder = place_far(w, asker);

        CHECK_EQ_U64(look(w, asker, n % 2 == 0, LOOKUP_MEMBERS)->holders, 1);
        CHECK(
            core_peer(w->node[holder].core, &w->node[asker].key.id)->is_member);
    }
    memset(sim.holds, 0, sizeof sim.holds);
}

static void check_miss(struct world *w, bool by_name)
{
    size_t asker = any_alive(w), others = w->len - 2;
    const struct outcome *o;
    struct cost c;

    cost(w);
    o = look(w, asker, by_name, LOOKUP_MEMBERS);
    c = cost(w);
    printf(
        "# a miss among %zu members: %zu queries, %zu responses, %zu dials\n",
        others + 1, (size_t)c.queries, (size_t)c.responses, (size_t)c.dials);
    CHECK_EQ_U64(o->holders + count_missing(o), 0);
    /* A link receives the query, and then the tree. */
    CHECK(c.queries >= others &&
          c.queries <= others + world_connected(w, asker));
    CHECK(c.responses <= c.queries + others / 8);
    CHECK_EQ_U64(c.dials, 0);
}

static void check_repeated_misses(struct world *w)
{
    size_t links = world_connected(w, 3);
    uint64_t requests[10];

    /* A transfer that searches every 5 s for two minutes. */
    cost(w);
    for (unsigned n = 0; n < 24; n++) {
        CHECK_EQ_U64(look(w, 3, false, LOOKUP_MEMBERS_CACHED)->holders, 0);
        run(w, 5000);
    }
    CHECK(cost(w).queries <= 24 * links + 6 * w->len);

    /* Concurrent requests share a tree. */
    for (size_t n = 0; n < 10; n++)
        requests[n] = begin(w, 3, false,
                            (struct lookup_options){.reach = LOOKUP_MEMBERS});
    for (size_t n = 0; n < 10; n++)
        CHECK_EQ_U64(count_missing(finish(w, 3, requests[n])), 0);
    CHECK(cost(w).queries <= 10 * links + w->len);

    /* The cached miss does not hide a new blob. */
    (void)place_far(w, 3);
    CHECK_EQ_U64(look(w, 3, false, LOOKUP_MEMBERS)->holders, 1);
}

static void check_hint(struct world *w)
{
    struct lookup_options options = {.reach = LOOKUP_MEMBERS, .hints_len = 1};
    size_t links = world_connected(w, 5), nodes, before, after;
    struct cost c;

    options.hints[0] = w->node[place_far(w, 5)].key.id;
    cost(w);
    CHECK_EQ_U64(finish(w, 5, begin(w, 5, false, options))->holders, 1);
    c = cost(w);
    CHECK_EQ_U64(c.queries, links + 1);
    CHECK_EQ_U64(c.dials, 1);

    /* The temporary link does not appear in the graph. */
    world_topology(w, 0, &nodes, &before);
    run(w, 8000);
    world_topology(w, 0, &nodes, &after);
    CHECK(after <= before);
}

static void check_all_holders(struct world *w)
{
    memset(sim.holds, true, sizeof sim.holds);
    cost(w);
    CHECK_EQ_U64(look(w, 7, false, LOOKUP_ALL)->holders, w->len - 2);
    CHECK_EQ_U64(cost(w).dials, 0);
}

static void check_access_rule(struct world *w)
{
    /* The rule admits every member but the asker. */
    sim.guard = place_far(w, 9);
    memset(sim.is_listed, true, sizeof sim.is_listed);
    sim.is_listed[9] = false;
    CHECK_EQ_U64(look(w, 9, true, LOOKUP_MEMBERS)->holders, 0);
    CHECK_EQ_U64(look(w, 9, false, LOOKUP_ALL)->holders, 0);

    /* The rule admits only the asker. */
    memset(sim.is_listed, false, sizeof sim.is_listed);
    sim.is_listed[9] = true;
    CHECK_EQ_U64(look(w, 9, true, LOOKUP_MEMBERS)->holders, 1);
    CHECK_EQ_U64(sim.reported, 0);
    sim.guard = NOBODY;
}

static size_t count_links(const struct world *w)
{
    size_t n = 0;

    for (size_t i = 0; i < w->len; i++)
        n += w->node[i].is_alive ? world_connected(w, i) : 0;
    return n;
}

TEST(lookup, a_settled_cluster)
{
    struct world *w = cluster(1);
    size_t links = count_links(w);

    check_miss(w, false);
    check_miss(w, true);
    check_all_holders(w);
    memset(sim.holds, 0, sizeof sim.holds);
    check_repeated_misses(w);
    check_hint(w);
    check_access_rule(w);
    check_found(w, 10);
    run(w, 30000);
    CHECK_EQ_U64(count_links(w), links);
    world_free(w);
}

TEST(lookup, members_die_return_and_are_partitioned)
{
    struct world *w = cluster(2);
    size_t newcomer = w->len - 1;
    const struct outcome *o;
    uint64_t request;

    /* The graph still shows the dead members as inner nodes. */
    for (size_t i = 10; i < newcomer; i += 10)
        world_kill(w, i);
    check_found(w, 6);
    run(w, 30000);
    o = look(w, 0, false, LOOKUP_MEMBERS);
    for (size_t i = 1; i < newcomer; i++)
        CHECK_EQ_U64(o->is_missing[i], !w->node[i].is_alive);

    for (size_t i = 10; i < newcomer; i += 10)
        world_start(w, i);
    world_start(w, newcomer);
    world_see(w, newcomer, 0);
    run(w, 3000);
    (void)place_far(w, newcomer);
    CHECK_EQ_U64(look(w, newcomer, true, LOOKUP_MEMBERS)->holders, 1);
    run(w, 10000);
    check_found(w, 6);

    for (size_t i = 0; i < w->len; i++)
        w->node[i].side = i % 3 == 2;
    run(w, 60000);
    check_found(w, 6);
    request =
        begin(w, 0, false, (struct lookup_options){.reach = LOOKUP_MEMBERS});
    o = finish(w, 0, request);
    for (size_t i = 1; i < w->len; i++)
        CHECK_EQ_U64(o->is_missing[i], !can_reach(w, 0, i));

    for (size_t i = 0; i < w->len; i++)
        w->node[i].side = 0;
    run(w, 90000);
    check_found(w, 6);
    world_free(w);
}

TEST(lookup, a_slow_tree_causes_no_dials)
{
    struct world *w = cluster(5);

    w->delay_ms = 150;
    cost(w);
    CHECK_EQ_U64(count_missing(look(w, 3, false, LOOKUP_MEMBERS)), 0);
    CHECK_EQ_U64(cost(w).dials, 0);
    world_free(w);
}

TEST(lookup, few_members_are_dialled_when_all_have_a_part)
{
    struct world *w = cluster(5);

    memset(sim.has_part, true, sizeof sim.has_part);
    cost(w);
    CHECK_EQ_U64(look(w, 3, false, LOOKUP_MEMBERS)->holders, 0);
    CHECK_EQ_U64(cost(w).dials, 8);
    world_free(w);
}

/* A node that joins sees the proof of a member before it has the secret. */
TEST(lookup, a_member_whose_proof_once_looked_wrong_is_dialled)
{
    struct world *w = world_new(4);
    struct lookup_options options = {.reach = LOOKUP_MEMBERS, .hints_len = 1};
    const struct key *founder = &w->node[0].key;
    struct core_cluster to = {.key = {{9}}};
    struct core_event change = {.kind = CORE_CLUSTER, .cluster = &to};
    struct members *list;
    size_t holder;

    memset(&sim, 0, sizeof sim);
    sim.world = w;
    sim.guard = NOBODY;
    w->max_links = 4;
    w->on_action = on_action;
    w->may = may;
    for (size_t i = 0; i < 12; i++)
        (void)world_node(w);
    CHECK_OK(members_new(&(struct hash){{1}}, &founder->id, &list));
    to.members = w->members = list;
    for (size_t i = 0; i < w->len; i++)
        CHECK_OK(
            members_add(list, founder, &w->node[i].key.id, NULL, "", WALL));
    for (size_t i = 0; i < w->len; i++) {
        world_start(w, i);
        if (i > 0)
            world_see(w, i, 0);
    }
    world_run(w, 40000);

    holder = place_far(w, 5);
    options.hints[0] = w->node[holder].key.id;
    world_step(w, 5, &change);
    world_step(
        w, 5, &(struct core_event){.kind = CORE_REACH, .id = options.hints[0]});
    world_run(w, 1000);
    to.key = (struct hash){{0}};
    world_step(w, 5, &change);
    world_run(w, 40000);
    CHECK(world_state(w, 5, holder) != PEER_CONNECTED);
    CHECK_EQ_U64(finish(w, 5, begin(w, 5, false, options))->holders, 1);
    world_free(w);
    members_free(list);
}

/* ---- light consumers ----------------------------------------------------*/

static struct members *fleet_list;

/* The first `full` nodes are full members, and the others are consumers. */
static struct world *fleet_of(size_t len, size_t full)
{
    struct world *w = world_new(full);
    const struct key *founder = &w->node[0].key;

    memset(&sim, 0, sizeof sim);
    sim.world = w;
    sim.guard = NOBODY;
    w->max_links = 6;
    w->on_action = on_action;
    w->may = may;
    while (w->len < (is_long() ? MAX_NODES : len))
        (void)world_node(w);
    CHECK_OK(members_new(&(struct hash){{1}}, &founder->id, &fleet_list));
    w->members = fleet_list;
    for (size_t i = 0; i < w->len; i++)
        CHECK_OK(members_add(fleet_list, founder, &w->node[i].key.id, NULL, "",
                             WALL));
    for (size_t i = full; i < w->len; i++)
        CHECK_OK(members_demote(fleet_list, founder, &w->node[i].key.id, WALL));
    for (size_t i = 0; i < w->len; i++) {
        world_start(w, i);
        if (i > 0)
            world_see(w, i, 0);
    }
    world_run(w, 40000);
    return w;
}

static struct world *fleet(size_t full)
{
    return fleet_of(24, full);
}

static void free_fleet(struct world *w)
{
    world_free(w);
    members_free(fleet_list);
}

static size_t count_online(const struct world *w, size_t i)
{
    size_t n = 0;

    for (size_t k = 0; k < w->len; k++)
        n += k == i || core_is_reachable(w->node[i].core, &w->node[k].key.id);
    return n;
}

static void check_leaves(const struct world *w, size_t full)
{
    for (size_t i = 0; i < w->len; i++) {
        CHECK_EQ_U64(count_online(w, i), i < full ? w->len : full + 1);
        if (i >= full)
            CHECK_EQ_U64(world_connected(w, i), LEAF_LINKS);
    }
}

static uint64_t received_from(const struct world *w, size_t first,
                              enum node_msg_type type)
{
    struct core_stats s;
    uint64_t n = 0;

    for (size_t i = first; i < w->len; i++) {
        core_get_stats(w->node[i].core, &s);
        n += s.frames_rx[type];
    }
    return n;
}

/* Returns how many announcements the leaves of a fleet(3) have received by then. */
static uint64_t announce(struct world *w, const struct hash *hash)
{
    const struct node_have have = {*hash, NODE_HAVE_WHOLE, 1 << 20, 1 << 20};

    world_step(
        w, 0,
        &(struct core_event){.kind = CORE_ANNOUNCE, .haves = &have, .len = 1});
    world_run(w, 500);
    return received_from(w, 3, NODE_MSG_ANNOUNCE);
}

TEST(lookup, leaves_hear_only_of_blobs_that_a_leaf_has_asked_for)
{
    const struct lookup_options links = {.reach = LOOKUP_LINKS};
    const struct hash other = {{0xee}};
    struct world *w = fleet(3);

    CHECK_EQ_U64(announce(w, &blob), 0);
    finish(w, 1, begin(w, 1, false, links));
    CHECK_EQ_U64(announce(w, &blob), 0);
    finish(w, 9, begin(w, 9, false, links));
    CHECK_EQ_U64(announce(w, &other), 0);
    CHECK_EQ_U64(announce(w, &blob), w->len - 3);
    free_fleet(w);
}

TEST(lookup, a_leaf_sees_other_leaves_only_in_its_view)
{
    struct world *w = fleet(3);
    struct core *leaf = w->node[9].core;
    size_t nodes, links;

    check_leaves(w, 3);
    CHECK(records_len(core_records(leaf)) <= 2 * 4 + 3 * LEAF_LINKS);
    core_set_view(leaf, true);
    world_step(w, 9, &(struct core_event){.kind = CORE_TICK});
    for (int ms = 0; ms < 1000 && core_is_view_loading(leaf); ms++)
        world_run(w, 1);
    CHECK_EQ_U64(count_online(w, 9), w->len);
    world_topology(w, 9, &nodes, &links);
    CHECK_EQ_U64(nodes, w->len);
    CHECK_EQ_U64(links, 3 + 3 * (w->len - 3));
    world_kill(w, 10);
    world_run(w, 20000);
    CHECK_EQ_U64(count_online(w, 0), w->len - 1);
    CHECK_EQ_U64(count_online(w, 9), w->len - 1);
    core_set_view(leaf, false);
    world_run(w, 3000);
    CHECK_EQ_U64(count_online(w, 9), 4);
    free_fleet(w);
}

TEST(lookup, leaves_are_asked_after_the_full_members)
{
    struct world *w = fleet(6);

    check_leaves(w, 6);
    sim.holds[1] = true;
    for (size_t i = 2; i < 16; i++)
        CHECK_EQ_U64(look(w, i, false, LOOKUP_MEMBERS)->holders, 1);
    CHECK_EQ_U64(received_from(w, 6, NODE_MSG_HAVE_ASK), 0);
    CHECK_EQ_U64(received_from(w, 6, NODE_MSG_QUERY), 0);
    sim.holds[1] = false;
    CHECK_EQ_U64(count_missing(look(w, 9, false, LOOKUP_MEMBERS)), 0);
    sim.holds[20] = true;
    for (size_t i = 0; i < 16; i++)
        CHECK_EQ_U64(look(w, i, false, LOOKUP_MEMBERS)->holders, 1);
    free_fleet(w);
}

TEST(lookup, leaves_link_to_neighbours_until_the_members_return)
{
    struct world *w = fleet(3);

    for (size_t i = 0; i < w->len; i++)
        world_kill(w, i);
    for (size_t i = 3; i < w->len; i++)
        world_start(w, i);
    world_run(w, 15000);
    for (size_t i = 3; i < w->len; i++)
        CHECK_EQ_U64(world_connected(w, i), 2 * LEAF_LINKS);
    for (size_t i = 0; i < 3; i++) {
        w->node[i].addr.in.sin_port++;
        world_start(w, i);
        world_see(w, i, 0);
    }
    world_run(w, is_long() ? 120000 : 50000);
    check_leaves(w, 3);
    free_fleet(w);
}

TEST(lookup, many_leaves_return_to_their_member_in_turns)
{
    struct world *w = fleet_of(80, 1);
    size_t linked = 0;

    world_kill(w, 0);
    world_run(w, 90000);
    world_start(w, 0);
    for (size_t i = 1; i < w->len; i++)
        world_see(w, i, 0);
    for (int second = 0; linked < w->len - 1; second++) {
        world_run(w, 1000);
        CHECK(second < 35 && world_connected(w, 0) <= linked + 40);
        linked = world_connected(w, 0);
    }
    free_fleet(w);
}
