/* Small blobs with one allocation failing, of either node: each wish ends once,
 * well or with an error, and afterwards everything works. */
#include "faulty_node.h"
#include "transfers/smalls.h"

#define MANY 12

static struct world world;
static struct node a, b;
static size_t waiting;

static void on_put(enum err e, void *arg)
{
    CHECK_OK(e);
    --*(size_t *)arg;
}

static void add_many(struct hash h[MANY], uint64_t salt)
{
    size_t left = MANY;

    for (size_t i = 0; i < MANY; i++) {
        uint8_t *bytes = make_bytes(3000, salt + i);

        hash_bytes(bytes, 3000, &h[i]);
        store_put_small(a.store, &h[i], bytes, 3000, on_put, &left);
        free(bytes);
    }
    RUN_UNTIL(world.loop, left == 0);
}

static void on_done(enum err e, const struct hash *h, bool was_sent, void *arg)
{
    CHECK(waiting > 0);
    waiting--;
    if (arg != NULL)
        CHECK_OK(e);
}

static void want(const struct hash *h, void *arg)
{
    waiting++;
    if (smalls_get(b.transfers, h, &a.at, SMALLS_ORDINARY, on_done, arg) !=
        ERR_OK) {
        CHECK(arg == NULL);
        waiting--;
    }
}

/* Returns false once the allocation that was to fail is never reached. */
static bool one_round(unsigned n)
{
    struct hash h[MANY];
    bool was_hit;

    add_many(h, 1000 * (uint64_t)n);
    begin_fault(&b, n);
    for (size_t i = 0; i < MANY; i++)
        want(&h[i], NULL);
    RUN_UNTIL(world.loop, waiting == 0);
    was_hit = end_fault(&b);
    for (size_t i = 0; i < MANY; i++)
        want(&h[i], &world);
    RUN_UNTIL(world.loop, waiting == 0);
    return was_hit;
}

TEST(smalls, bears_any_allocation_failing)
{
    unsigned n = 1;

    world_open(&world);
    node_open(&a, &world, 1);
    node_open(&b, &world, 2);
    while (one_round(n))
        n++;
    CHECK(n > 50);
    node_close(&a);
    node_close(&b);
    world_close(&world);
}
