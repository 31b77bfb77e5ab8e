/* 300 members replicate their member lists in virtual time, while nodes are replaced, voters
 * change and the network splits. The lists, their replication and the checkpoints are the real
 * ones. The test stands in for the links and for Raft.
 *
 * FIRN_SIM_LONG=1 selects 20,000 lifetime members. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "peers/membership/member_checkpoint.h"
#include "peers/membership/member_sync.h"
#include "test.h"

#define NODES 300
#define VOTERS 3    /* the first nodes */
#define PERMANENT 5 /* the first nodes; the others are ephemeral */
#define DIALS 2     /* links that each node opens */
#define STEP_MS 1000
#define WALL_MS 1000

/* No node of this test forges a signature. */
__typeof__(key_verify) __wrap_key_verify;
enum err __wrap_key_verify(const struct node_id *id, const void *msg,
                           size_t len, const uint8_t sig[static KEY_SIG_LEN])
{
    return ERR_OK;
}

struct sim_node {
    struct key key;
    struct members *list;
    int side; /* of a partition; only side 0 has a majority of the voters */
};

struct sim_link {
    bool is_up;
    size_t node[2];
    struct member_sync sync[2];
};

static const struct hash cluster = {{7}};
static struct sim_node nodes[NODES];
static struct sim_link links[NODES * DIALS];
static struct node_id founder, code;
static uint64_t now_ms, last_source, random_state = 1, bytes_sent;
static uint32_t keys_made;
static size_t min_ended, churn_per_round;

static size_t pick(size_t below)
{
    random_state = random_state * UINT64_C(6364136223846793005) + 1;
    return (size_t)(random_state >> 33) % below;
}

static struct key make_key(uint32_t number)
{
    uint8_t seed[KEY_SEED_LEN] = {3};
    struct key k;

    memcpy(seed + 1, &number, sizeof number);
    key_from_seed(seed, &k);
    return k;
}

/* ---- links --------------------------------------------------------------*/

static void deliver(struct sim_link *l, size_t to, struct buf *frames)
{
    struct node_frame f;
    size_t used;

    for (size_t at = 0; at < frames->len; at += used) {
        CHECK_OK(
            node_frame_read(frames->ptr + at, frames->len - at, &f, &used));
        CHECK_OK(member_sync_receive(&l->sync[to], nodes[l->node[to]].list, &f,
                                     now_ms, WALL_MS));
    }
    bytes_sent += frames->len;
    buf_clear(frames);
}

static bool accepts(const struct sim_node *n, const struct sim_node *dialler,
                    const struct buf *greeting)
{
    enum node_members_part part;
    struct slice records;
    struct node_frame f;
    struct hash sum;
    size_t used;

    CHECK_OK(node_frame_read(greeting->ptr, greeting->len, &f, &used));
    CHECK_OK(node_read_members(&f, &sum, &part, &records));
    return members_would_have(n->list, &dialler->key.id, records.ptr,
                              records.len);
}

static void dial(struct sim_link *l, size_t from, size_t to)
{
    struct buf greetings[2];

    if (from == to || nodes[from].side != nodes[to].side ||
        !members_has(nodes[from].list, &nodes[to].key.id))
        return;
    l->node[0] = from;
    l->node[1] = to;
    for (size_t i = 0; i < 2; i++) {
        const struct sim_node *n = &nodes[l->node[i]];

        buf_init(&greetings[i], NODE_BACKLOG_MAX);
        CHECK_OK(member_sync_greet(&l->sync[i], n->list, &n->key.id,
                                   ++last_source, WALL_MS, &greetings[i]));
    }
    l->is_up = accepts(&nodes[to], &nodes[from], &greetings[0]);
    for (size_t i = 0; i < 2; i++) {
        if (l->is_up)
            deliver(l, 1 - i, &greetings[i]);
        buf_clear(&greetings[i]);
    }
}

static void close_links(size_t node)
{
    for (size_t i = 0; i < NODES * DIALS; i++)
        if (links[i].node[0] == node || links[i].node[1] == node)
            links[i].is_up = false;
}

static void run_link(size_t number)
{
    struct sim_link *l = &links[number];

    if (!l->is_up)
        dial(l, number / DIALS, pick(NODES));
    for (size_t i = 0; i < 2 && l->is_up; i++) {
        struct buf frames;

        buf_init(&frames, 2 * NODE_FRAME_MAX);
        CHECK_OK(member_sync_next(&l->sync[i], nodes[l->node[i]].list, now_ms,
                                  WALL_MS, &frames));
        deliver(l, 1 - i, &frames);
    }
}

/* ---- nodes --------------------------------------------------------------*/

static void compact(size_t node)
{
    struct sim_node *n = &nodes[node];
    struct node_id voters[VOTERS];

    for (size_t i = 0; i < VOTERS; i++)
        voters[i] = nodes[i].key.id;
    if (node == now_ms / STEP_MS % VOTERS)
        CHECK_OK(checkpoint_propose(n->list, &n->key, min_ended, WALL_MS));
    if (node < VOTERS)
        CHECK_OK(checkpoint_endorse(n->list, &n->key, WALL_MS));
    /* A node that is cut off from the leader does not learn the voters. */
    if (n->side == 0)
        CHECK_OK(checkpoint_accept(
            n->list, &(struct checkpoint_voters){voters, VOTERS}, NULL, NULL));
}

static void step(void)
{
    now_ms += STEP_MS;
    for (size_t i = 0; i < NODES * DIALS; i++)
        run_link(i);
    for (size_t i = 0; i < NODES; i++)
        compact(i);
}

static void admit(size_t node, size_t by)
{
    nodes[node].key = make_key(keys_made++);
    nodes[node].side = nodes[by].side;
    CHECK_OK(members_add(nodes[by].list, &nodes[by].key, &nodes[node].key.id,
                         node < PERMANENT ? NULL : &code, "", WALL_MS));
}

static void send_join_response(size_t node, size_t by)
{
    const struct members *from = nodes[by].list;

    members_free(nodes[node].list);
    CHECK_OK(members_new(&cluster, &founder, &nodes[node].list));
    for (size_t i = 0; i < members_records(from); i++)
        if (members_is_for_newcomer(from, i, WALL_MS))
            CHECK_OK(members_restore(nodes[node].list, members_record(from, i),
                                     MEMBERS_VERIFIED));
    CHECK_OK(checkpoint_accept_all(nodes[node].list));
}

/* Destroy a machine, and let the member `by` remove it and admit its successor. */
static void replace(size_t node, size_t by)
{
    struct sim_node *n = &nodes[node], *admin = &nodes[by];

    if (node == by || n->side != admin->side ||
        !members_has(admin->list, &n->key.id))
        return;
    close_links(node);
    if (node < PERMANENT)
        CHECK_OK(members_remove(admin->list, &admin->key, &n->key.id, WALL_MS));
    else
        CHECK_OK(members_expire(admin->list, &admin->key, &n->key.id, WALL_MS));
    admit(node, by);
    send_join_response(node, by);
}

static bool has_converged(void)
{
    for (size_t i = 0; i < NODES; i++)
        if (checkpoint_count_pending(nodes[i].list) > 0 ||
            !hash_equal(members_fingerprint(nodes[i].list),
                        members_fingerprint(nodes[0].list)))
            return false;
    return true;
}

static void heal(void)
{
    for (size_t i = 0; i < NODES; i++)
        if (nodes[i].side != 0) {
            nodes[i].side = 0;
            close_links(i);
        }
    for (int steps = 0; steps == 0 || !has_converged(); steps++) {
        CHECK(steps < 100);
        /* The minority may know none of the present nodes of the majority. A
         * real node keeps dialling the members that it cannot reach. */
        for (size_t i = 0; i < NODES && steps % 10 == 9; i++)
            links[i * DIALS].is_up = false;
        step();
    }
    for (size_t i = 0; i < NODES; i++) {
        CHECK_EQ_U64(members_len(nodes[i].list), NODES);
        for (size_t k = 0; k < NODES; k++)
            CHECK(members_has(nodes[i].list, &nodes[k].key.id));
    }
}

/* Node 3 makes the invitation, so it is never replaced. */
static void create_cluster(void)
{
    founder = make_key(0).id;
    code = make_key(UINT32_MAX).id;
    CHECK_OK(members_new(&cluster, &founder, &nodes[0].list));
    for (size_t i = 0; i < PERMANENT; i++)
        admit(i, 0);
    CHECK_OK(members_raise_level(nodes[0].list, &nodes[0].key, WALL_MS));
    CHECK_OK(members_invite_ephemeral(nodes[0].list, &nodes[3].key, &code,
                                      UINT64_MAX, true, WALL_MS));
    for (size_t i = PERMANENT; i < NODES; i++)
        admit(i, 0);
    for (size_t i = 1; i < NODES; i++)
        send_join_response(i, 0);
}

/* Node 4 and a fifth of the ephemeral nodes are cut off. Both sides replace nodes, and the
 * majority replaces all voters. */
static void run_partition(void)
{
    for (size_t i = 4; i < NODES; i++)
        if (i == 4 || pick(5) == 0) {
            nodes[i].side = 1;
            close_links(i);
        }
    for (size_t voter = 0; voter < VOTERS; voter++) {
        for (size_t i = 0; i < churn_per_round / VOTERS; i++) {
            size_t node = PERMANENT + pick(NODES - PERMANENT);

            replace(node, nodes[node].side == 0 ? 3 : 4);
        }
        for (int i = 0; i < VOTERS; i++)
            step();
        replace(voter, 3);
    }
}

TEST(member_list, three_hundred_lists_converge_under_churn_and_partitions)
{
    bool is_long = getenv("FIRN_SIM_LONG") != NULL;
    uint32_t lifetime = is_long ? 20000 : NODES + 40;
    size_t removed = 0;

    min_ended = is_long ? MEMBERS_CHECKPOINT_MIN : 10;
    churn_per_round = is_long ? 1500 : 45;
    create_cluster();
    while (keys_made < lifetime) {
        run_partition();
        heal();
    }
    for (uint32_t i = 0; i < keys_made; i++) {
        struct node_id id = make_key(i).id;

        removed += members_was_removed(nodes[NODES - 1].list, &id);
    }
    CHECK_EQ_U64(removed, keys_made - NODES);
    CHECK(checkpoint_count_accepted(nodes[0].list) > 0);
    CHECK(members_records(nodes[0].list) < NODES + 2 * min_ended + 100);
    printf("%u lifetime members: %zu records, %zu checkpoints, %llu bytes sent "
           "by each node\n",
           keys_made, members_records(nodes[0].list),
           checkpoint_count_accepted(nodes[0].list),
           (unsigned long long)(bytes_sent / NODES));
    for (size_t i = 0; i < NODES; i++)
        members_free(nodes[i].list);
}

/* ---- a light consumer ---------------------------------------------------*/

/* Returns true if the end `from` has sent a frame. */
static bool send_unless_held(struct sim_link *l, size_t from)
{
    const struct members *m = nodes[l->node[from]].list;
    uint64_t before = bytes_sent;
    struct buf frames;

    if (member_sync_hold(&l->sync[from], m, now_ms))
        return false;
    buf_init(&frames, 2 * NODE_FRAME_MAX);
    CHECK_OK(member_sync_next(&l->sync[from], m, now_ms, WALL_MS, &frames));
    deliver(l, 1 - from, &frames);
    return bytes_sent > before;
}

TEST(member_list, consumers_get_admissions_in_batches_and_removals_at_once)
{
    enum { CONSUMER = PERMANENT, GUESTS = 40, BATCH_STEPS = 5 };
    struct sim_node *member = &nodes[0];
    const struct node_id *guest = &nodes[CONSUMER + 1].key.id;
    struct sim_link two[2] = {0};
    size_t batches = 0;

    memset(nodes, 0, sizeof nodes);
    founder = make_key(keys_made).id;
    code = make_key(UINT32_MAX).id;
    CHECK_OK(members_new(&cluster, &founder, &member->list));
    admit(0, 0);
    CHECK_OK(members_raise_level(member->list, &member->key, WALL_MS));
    CHECK_OK(members_invite_consumer(member->list, &member->key, &code,
                                     UINT64_MAX, true, false, false, WALL_MS));
    admit(CONSUMER, 0);
    send_join_response(CONSUMER, 0);
    /* The two links stand for two members with equal lists. */
    for (size_t i = 0; i < 2; i++) {
        dial(&two[i], CONSUMER, 0);
        two[i].sync[0].is_upstream = true;
        two[i].sync[0].batch_ms = two[i].sync[1].batch_ms =
            BATCH_STEPS * STEP_MS;
    }
    for (size_t i = 0; i < 3 * GUESTS; i++, now_ms += STEP_MS) {
        if (i < GUESTS)
            admit(CONSUMER + 1, 0);
        batches += send_unless_held(&two[0], 1);
        CHECK(!send_unless_held(&two[1], 0));
        (void)send_unless_held(&two[1], 1);
    }
    CHECK_EQ_U64(batches, GUESTS / BATCH_STEPS + 1);
    CHECK_EQ_U64(members_len(nodes[CONSUMER].list), GUESTS + 2);

    CHECK_OK(members_remove(member->list, &member->key, guest, WALL_MS));
    CHECK(send_unless_held(&two[0], 1));
    CHECK(members_was_removed(nodes[CONSUMER].list, guest));
    CHECK(send_unless_held(&two[1], 0));
    members_free(member->list);
    members_free(nodes[CONSUMER].list);
    memset(nodes, 0, sizeof nodes);
    keys_made = 0;
}
