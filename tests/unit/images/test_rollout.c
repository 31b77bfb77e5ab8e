/* The tree in which many nodes fetch one image. */
#include <string.h>

#include "images/assignment.h"
#include "images/rollout.h"
#include "test.h"

#define NODES 300

static struct placement_node nodes[NODES];
static struct roster_status status[NODES];
static uint8_t states[NODES];
static struct node_id spared[NODES];
static struct roster roster = {.nodes = nodes, .status = status};
static const struct hash image = {.b = {7, 9}};

/* The first `holders` of `len` nodes have the image, and the others fetch it. */
static void prepare(size_t len, size_t holders)
{
    roster.len = len;
    for (size_t i = 0; i < len; i++) {
        memcpy(&nodes[i].id, &i, sizeof i);
        status[i].is_online = true;
        states[i] = i < holders ? COPY_KEPT : COPY_WANTED;
    }
}

static bool place(size_t self, struct rollout *out)
{
    return rollout_place(&roster, states, &image, self, out, spared);
}

static size_t index_of(const struct node_id *id)
{
    size_t i;

    memcpy(&i, id, sizeof i);
    return i;
}

TEST(rollout, no_node_has_more_than_two_children_and_all_reach_a_holder)
{
    for (size_t holders = 1; holders <= 3; holders++) {
        size_t children[NODES] = {0};

        prepare(NODES, holders);
        for (size_t i = holders; i < NODES; i++) {
            struct rollout own, above;
            size_t depth = 0;

            CHECK(place(i, &own));
            CHECK(++children[index_of(&own.parent)] <= 2);
            CHECK(own.spared_len == 0 || index_of(&spared[0]) < holders);
            for (size_t at = i; at >= holders; at = index_of(&above.parent)) {
                CHECK(place(at, &above));
                CHECK(++depth <= 8);
            }
            CHECK_EQ_U64(own.spare_ms, depth * ROLLOUT_LEVEL_MS);
        }
    }
}

TEST(rollout, only_two_nodes_use_the_origin)
{
    size_t users = 0;

    prepare(64, 1);
    for (size_t i = 1; i < 64; i++) {
        struct rollout own;

        CHECK(place(i, &own));
        users += own.spared_len == 0;
    }
    CHECK_EQ_U64(users, 2);
}

TEST(rollout, offline_nodes_and_nodes_that_are_not_chosen_are_no_parents)
{
    prepare(40, 1);
    for (size_t i = 1; i < 20; i++) {
        if (i % 2 == 0)
            status[i].is_online = false;
        else
            states[i] = COPY_NONE;
    }
    for (size_t i = 20; i < 40; i++) {
        struct rollout own;

        CHECK(place(i, &own));
        CHECK(index_of(&own.parent) == 0 || index_of(&own.parent) >= 20);
    }
}

TEST(rollout, few_fetching_nodes_need_no_order)
{
    struct rollout own;

    prepare(ROLLOUT_MIN_NODES, 1);
    CHECK(!place(1, &own));
    prepare(60, 20);
    CHECK(!place(59, &own));
    prepare(60, 0);
    CHECK(!place(59, &own));
    prepare(60, 1);
    CHECK(!place(0, &own));
    CHECK(!place(ROSTER_NONE, &own));
}
