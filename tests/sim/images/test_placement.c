/* Placement of images in random clusters of 3 to 300 nodes. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "images/labels.h"
#include "images/placement.h"
#include "test.h"

#define CLUSTERS 1000
#define NODES 300
#define PLACES 700

static uint64_t state;

static uint64_t any(uint64_t bound)
{
    uint64_t z = state += UINT64_C(0x9e3779b97f4a7c15);

    z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
    return z ^ z >> 31 ? (z ^ z >> 31) % bound : 0;
}

static void make_bytes(uint8_t out[static 32])
{
    for (int i = 0; i < 32; i++)
        out[i] = (uint8_t)any(256);
}

struct cluster {
    struct placement_node nodes[NODES];
    size_t len;
    double weights; /* sum over all nodes */
};

static void make_cluster(struct cluster *c)
{
    static const char *const racks[] = {"rack=a\n", "rack=b\n", "rack=c\n",
                                        "rack=d\n"};

    c->len = 3 + any(NODES - 2);
    c->weights = 0;
    for (size_t i = 0; i < c->len; i++) {
        c->nodes[i] = (struct placement_node){0};
        make_bytes(c->nodes[i].id.b);
        c->nodes[i].weight = (uint8_t)(38 + any(3));
        c->nodes[i].labels = racks[any(4)];
        c->weights += exp2(c->nodes[i].weight);
    }
}

static size_t order(const struct cluster *c, const struct placement_policy *w,
                    const struct hash *image, size_t *out)
{
    size_t n = placement_order(c->nodes, c->len, w, image, out);

    CHECK_EQ_U64(n, c->len);
    return n;
}

/* Use enough images for 700 replicas on the smallest node, so that 20 % is five
 * standard deviations. */
static size_t count_images(const struct cluster *c)
{
    double least = c->weights;

    for (size_t i = 0; i < c->len; i++)
        least = fmin(least, exp2(c->nodes[i].weight));
    return (size_t)(PLACES * c->weights / least);
}

static size_t first(struct placement_pool *pool, const struct hash *image)
{
    placement_start(pool, image);
    return placement_next(pool);
}

/* With one replica per image, the loads follow the weights, and removing a node moves
 * only that node's replicas. */
static void check_cluster(const struct cluster *c, bool counts_loads)
{
    struct placement_policy one = {1, "", ""};
    size_t load[NODES] = {0}, at[NODES], after[NODES], moved = 0;
    size_t images = counts_loads ? count_images(c) : 50;
    struct cluster less = *c;
    struct placement_pool pool, smaller;
    size_t gone = c->len - 1;

    less.len--;
    CHECK_OK(placement_pool_init(&pool, c->nodes, c->len, &one));
    CHECK_OK(placement_pool_init(&smaller, less.nodes, less.len, &one));
    for (size_t i = 0; i < images; i++) {
        struct hash image;

        make_bytes(image.b);
        at[0] = first(&pool, &image);
        load[at[0]]++;
        moved += at[0] != first(&smaller, &image);
        if (i >= 5)
            continue;
        /* The remaining nodes keep their order. */
        order(c, &one, &image, at);
        order(&less, &one, &image, after);
        for (size_t k = 0, l = 0; k < c->len; k++)
            if (at[k] != gone)
                CHECK_EQ_U64(at[k], after[l++]);
    }
    placement_pool_clear(&pool);
    placement_pool_clear(&smaller);
    CHECK_EQ_U64(moved, load[gone]);
    for (size_t i = 0; i < c->len && counts_loads; i++) {
        double fair = (double)images * exp2(c->nodes[i].weight) / c->weights;

        if (fabs((double)load[i] - fair) > 0.2 * fair)
            test_fail(__FILE__, __LINE__, "node %zu of %zu: %zu, fair %.0f", i,
                      c->len, load[i], fair);
    }
}

TEST(placement, images_spread_by_weight_and_move_only_with_their_node)
{
    struct cluster *c = malloc(sizeof *c);

    state = 1;
    for (int i = 0; i < CLUSTERS; i++) {
        make_cluster(c);
        check_cluster(c, c->len < 20 && i % 3 == 0);
    }
    free(c);
}

TEST(placement, replicas_go_to_different_racks)
{
    struct placement_policy policy = {4, "", "rack"};
    struct cluster *c = malloc(sizeof *c);
    size_t at[NODES];

    state = 2;
    for (int i = 0; i < CLUSTERS; i++) {
        struct hash image;
        unsigned there = 0, first = 0, racks = 0;

        make_cluster(c);
        make_bytes(image.b);
        order(c, &policy, &image, at);
        for (size_t k = 0; k < c->len; k++)
            there |= 1u << (c->nodes[k].labels[5] - 'a');
        for (int k = 0; k < 4; k++)
            racks += there >> k & 1;
        for (unsigned k = 0; k < racks; k++)
            first |= 1u << (c->nodes[at[k]].labels[5] - 'a');
        CHECK_EQ_U64(first, there);
    }
    free(c);
}

TEST(placement, only_nodes_with_the_labels_are_chosen)
{
    static const struct placement_node nodes[] = {
        {{{1}}, 40, "site=berlin\nrack=a\n"},
        {{{2}}, 40, "site=berlin2\n"},
        {{{3}}, 40, ""},
        {{{4}}, 40, "rack=b\nsite=berlin"}};
    struct placement_policy policy = {PLACEMENT_ALL, "site=berlin\n", ""};
    struct hash image = {{7}};
    size_t at[4], len;

    CHECK_EQ_U64(placement_order(nodes, 4, &policy, &image, at), 2);
    CHECK(at[0] + at[1] == 3 && at[0] * at[1] == 0);
    CHECK(labels_find(nodes[3].labels, "site", &len) != NULL && len == 6);
    CHECK(labels_find(nodes[3].labels, "sit", &len) == NULL);
    CHECK_EQ_U64(placement_weight(UINT64_C(1) << 40), 40);
    CHECK_EQ_U64(placement_weight((UINT64_C(1) << 41) - 1), 40);
}

/* The checksum was computed with the ranking of the release 0.2.0. Nodes of both versions must
 * choose the same nodes during a rolling upgrade. */
TEST(placement, the_order_is_that_of_the_released_version)
{
    static const struct placement_policy policies[] = {
        {3, "", ""}, {3, "", "rack"}, {3, "rack=b\n", ""}, {3, "", "none"}};
    struct cluster *c = malloc(sizeof *c);
    uint64_t sum = 0;
    size_t at[NODES];

    state = 3;
    for (int i = 0; i < 400; i++) {
        struct hash image;
        size_t len;

        make_cluster(c);
        make_bytes(image.b);
        c->nodes[0].weight = (uint8_t)any(64);
        len = placement_order(c->nodes, c->len, &policies[i % 4], &image, at);
        for (size_t k = 0; k < len; k++)
            sum = (sum * 1000003 + at[k]) % UINT64_C(4294967291);
    }
    CHECK_EQ_U64(sum, 3658748406);
    free(c);
}
