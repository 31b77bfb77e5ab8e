/* Two nodes with one key: noticed by a third one and by themselves. Restarts
 * and moves are no alarm. */
#include "core_rig.h"
#include "pnodes.h"

/* ---- the core -----------------------------------------------------------*/

static struct rig r;

static bool has_clones(void)
{
    return peer_has_clones(rig_peer(&r, HIGHER), RIG_WALL + r.now);
}

/* A connection of the peer from there, and its HELLO. */
static void come(uint64_t conn, uint64_t session, const char *from)
{
    CHECK_OK(addr_parse(from, &r.addr[HIGHER], NULL));
    rig_up(&r, HIGHER, conn, false, true);
    rig_hello(&r, conn, session);
}

TEST(clones, a_former_process_that_comes_back_proves_them)
{
    const struct peer_clones *cl;
    char at[ADDR_TEXT_SIZE];

    rig_init(&r);
    rig_start(&r);
    come(1, 7, "10.0.0.1:8421");
    come(2, 8, "10.0.0.2:8421");
    CHECK(rig_closes(&r, 1, NODE_CLOSE_DUPLICATE));
    CHECK(rig_about(&r, HIGHER, CORE_DO_CHECK) != NULL);
    addr_format(&rig_about(&r, HIGHER, CORE_DO_CHECK)->addrs[0], at);
    CHECK_STR(at, "10.0.0.1:8421");
    CHECK(!has_clones());

    come(3, 7, "10.0.0.1:8421");
    CHECK(rig_tells(&r, HIGHER, CORE_NEWS_CLONES));
    CHECK(rig_closes(&r, 3, NODE_CLOSE_CLONE));
    CHECK_EQ_U64(rig_peer(&r, HIGHER)->conn, 2);
    cl = &rig_peer(&r, HIGHER)->clones;
    addr_format(&cl->at[0], at);
    CHECK_STR(at, "10.0.0.2:8421");
    addr_format(&cl->at[1], at);
    CHECK_STR(at, "10.0.0.1:8421");

    /* Told once, and no longer so when nothing was seen of it for a while. */
    come(4, 7, "10.0.0.1:8421");
    CHECK(!rig_tells(&r, HIGHER, CORE_NEWS_CLONES));
    r.now += PEER_CLONES_MS;
    CHECK(!has_clones());
    rig_clear(&r);
}

TEST(clones, restarts_and_moves_are_none)
{
    rig_init(&r);
    rig_start(&r);
    for (uint64_t i = 1; i < 10; i++) {
        char at[ADDR_TEXT_SIZE];

        snprintf(at, sizeof at, "10.0.0.%u:8421", (unsigned)i);
        come(2 * i, i, at);
        come(2 * i + 1, i, at); /* its other connection */
    }
    /* The same process, from another address. */
    come(50, 9, "10.0.0.1:8421");
    CHECK(!has_clones());
    rig_clear(&r);
}

/* A connection that was there before the new process said hello. */
TEST(clones, a_late_hello_of_a_process_that_is_gone_is_none)
{
    rig_init(&r);
    rig_start(&r);
    come(1, 7, "10.0.0.1:8421");
    rig_up(&r, HIGHER, 2, false, true);
    come(3, 8, "10.0.0.2:8421");
    rig_hello(&r, 2, 7);
    CHECK(rig_closes(&r, 2, NODE_CLOSE_DUPLICATE));
    CHECK_EQ_U64(rig_peer(&r, HIGHER)->conn, 3);
    CHECK(!has_clones());
    rig_clear(&r);
}

/* ---- whole nodes --------------------------------------------------------*/

static struct pworld w;
static struct pnode a, b, c;

static bool knows_clones(const struct pnode *n, const struct node_id *id)
{
    const struct peer *p = peers_get(n->peers, id);

    return p != NULL && peer_has_clones(p, clock_wall_ms());
}

static bool knows_clone_at(const struct pnode *n, const struct addr *at)
{
    struct addr found;

    return peers_clone(n->peers, &found) && addr_equal(&found, at);
}

TEST(clones, a_third_node_notices_and_both_are_told_where_the_other_one_is)
{
    struct answered res;

    world_open(&w);
    pnode_open(&a, &w, 1);
    pnode_open(&b, &w, 1);
    pnode_open(&c, &w, 2);
    CHECK_OK(pnode_try(&c, &a.key.id, &a.at, 5000, &res));
    CHECK_OK(pnode_try(&c, &b.key.id, &b.at, 5000, &res));
    RUN_UNTIL(w.loop, knows_clones(&c, &a.key.id));
    RUN_UNTIL(w.loop, knows_clone_at(&a, &b.at) && knows_clone_at(&b, &a.at));
    pnode_close(&b);
    pnode_close(&c);
    pnode_close(&a);
    world_close(&w);
}

TEST(clones, a_node_that_is_to_connect_to_its_own_id_finds_out_who_is_there)
{
    struct answered res;

    world_open(&w);
    pnode_open(&a, &w, 1);
    pnode_open(&b, &w, 1);
    CHECK_ERR(pnode_try(&a, &a.key.id, &a.at, 5000, &res), ERR_INVALID);
    CHECK_STR(res.em.text, "that id belongs to this node itself");
    /* The end of this connection would also end the next request. */
    RUN_UNTIL(w.loop, list_is_empty(&a.peers->links));
    CHECK(!knows_clone_at(&a, &a.at));
    CHECK_ERR(pnode_try(&a, &a.key.id, &b.at, 5000, &res), ERR_INVALID);
    CHECK(strstr(res.em.text, "has the same key") != NULL);
    CHECK(knows_clone_at(&a, &b.at));
    pnode_close(&a);
    pnode_close(&b);
    world_close(&w);
}
