/* A node that is known only by its address becomes a peer only if it is a
 * member, or if both nodes are local and have no cluster. */
#include <sys/socket.h>
#include <unistd.h>

#include "peers/peers_int.h"
#include "pnodes.h"
#include "quic/endpoint_int.h"

static struct pworld w;

static void open_with(struct pnode *n, uint8_t seed, const char *secret)
{
    pnode_init(n, &w, seed);
    n->cfg.cluster_secret = secret;
    pnode_start(n);
}

static uint64_t handshakes(const struct pnode *n)
{
    struct quic_stats s;

    quic_get_stats(n->quic, &s);
    return s.handshakes_ok;
}

static bool is_idle(const struct pnode *n)
{
    struct quic_stats s;

    quic_get_stats(n->quic, &s);
    return s.conns_open == 0;
}

static const struct peer *peer_of(const struct pnode *n, const struct pnode *of)
{
    return peers_get(n->peers, &of->key.id);
}

static void check_meet(const char *secret)
{
    bool is_member = *secret != '\0';
    struct pnode a, b;

    world_open(&w);
    open_with(&a, 1, secret);
    open_with(&b, 2, secret);
    peers_seen_at(a.peers, &b.at, 1);
    RUN_UNTIL(w.loop, are_connected(&a, &b) &&
                          peer_of(&a, &b)->is_member == is_member &&
                          peer_of(&b, &a)->is_member == is_member &&
                          *peer_of(&a, &b)->name != '\0' &&
                          *peer_of(&b, &a)->name != '\0' &&
                          a.news[CORE_NEWS_DISCOVERED] > 0);
    CHECK(peer_of(&a, &b)->discovered_by == PEER_SOURCE_STATIC);
    CHECK_STR(peer_of(&a, &b)->name, "node 2");
    CHECK_STR(peer_of(&b, &a)->name, "node 1");
    CHECK_EQ_U64(a.news[CORE_NEWS_DISCOVERED], 1);
    pnode_close(&a);
    pnode_close(&b);
    world_close(&w);
}

TEST(strangers, a_node_with_the_same_secret_becomes_a_peer)
{
    check_meet("ours");
}

TEST(strangers, without_a_secret_a_local_node_becomes_a_peer)
{
    check_meet("");
}

TEST(strangers, a_node_with_a_different_secret_is_refused_in_both_directions)
{
    struct answered said;
    struct pnode a, b;

    world_open(&w);
    pnode_init(&a, &w, 1);
    a.cfg.cluster_secret = "ours";
    /* During another dial by `a`, its greeting makes `b` count it as connected. */
    a.cfg.retry_first_ms = a.cfg.retry_max_ms = 10 * UNTIL_MS;
    pnode_start(&a);
    open_with(&b, 2, "theirs");
    peers_seen_at(a.peers, &b.at, 1);
    RUN_UNTIL(w.loop,
              peer_of(&b, &a) != NULL &&
                  strstr(peer_of(&b, &a)->last_error, "secret") != NULL);
    CHECK(pnode_try(&b, &a.key.id, &a.at, 1000, &said) != ERR_OK);
    CHECK(peer_of(&a, &b) == NULL);
    CHECK_EQ_U64(a.news[CORE_NEWS_DISCOVERED], 0);
    pnode_close(&a);
    pnode_close(&b);
    world_close(&w);
}

TEST(strangers, our_own_address_and_those_of_peers_are_not_dialled)
{
    struct pnode a, b, c;
    struct addr all[3];

    world_open(&w);
    open_with(&a, 1, "ours");
    open_with(&b, 2, "ours");
    open_with(&c, 3, "ours");
    pnode_connect(&a, &b);
    all[0] = a.at;
    all[1] = b.at;
    all[2] = c.at;
    peers_seen_at(a.peers, all, 3);
    /* A later count could include a second dial of c, after a slow greeting. */
    CHECK_EQ_U64(a.peers->strangers.dials, 1);
    RUN_UNTIL(w.loop, are_connected(&a, &c));
    pnode_close(&a);
    pnode_close(&b);
    pnode_close(&c);
    world_close(&w);
}

/* This happens with a service address that is balanced over several nodes. */
TEST(strangers, reaching_itself_at_another_address_creates_no_peer_or_clone)
{
    struct pnode a;
    struct addr at;
    uint16_t port;

    world_open(&w);
    open_with(&a, 1, "ours");
    port = addr_port(&a.at);
    pnode_close(&a);
    CHECK_OK(addr_parse("0.0.0.0:0", &a.at, NULL));
    addr_set_port(&a.at, port);
    pnode_start(&a);
    CHECK_OK(addr_parse("127.0.0.2:0", &at, NULL));
    addr_set_port(&at, port);
    peers_seen_at(a.peers, &at, 1);
    /* The node counts both ends of one handshake. */
    RUN_UNTIL(w.loop, handshakes(&a) == 2);
    RUN_UNTIL(w.loop, is_idle(&a));
    CHECK(peers_get(a.peers, &a.key.id) == NULL);
    CHECK(!peers_clone(a.peers, &at));
    pnode_close(&a);
    world_close(&w);
}

TEST(strangers, a_new_node_at_a_known_address_is_found)
{
    struct pnode a, b, c;

    world_open(&w);
    open_with(&a, 1, "ours");
    open_with(&b, 2, "ours");
    peers_seen_at(a.peers, &b.at, 1);
    RUN_UNTIL(w.loop, are_connected(&a, &b));
    pnode_init(&c, &w, 3);
    c.cfg.cluster_secret = "ours";
    c.at = b.at;
    pnode_close(&b);
    pnode_start(&c);
    RUN_UNTIL(w.loop, are_connected(&a, &c));
    pnode_close(&a);
    pnode_close(&c);
    world_close(&w);
}

/* Open a socket that never responds. It is reachable at every address of 127/8. */
static int open_silent(struct addr *at)
{
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    socklen_t len = sizeof *at;

    CHECK(fd >= 0);
    CHECK_OK(addr_parse("0.0.0.0:0", at, NULL));
    CHECK(bind(fd, &at->sa, addr_len(at)) == 0);
    CHECK(getsockname(fd, &at->sa, &len) == 0);
    return fd;
}

TEST(strangers, only_a_bounded_number_of_addresses_is_dialled)
{
    static struct addr all[5000];
    struct addr silent;
    int fd = open_silent(&silent);
    struct pnode a, b;

    world_open(&w);
    open_with(&a, 1, "ours");
    open_with(&b, 2, "ours");
    for (size_t i = 0; i < 5000; i++) {
        char text[ADDR_TEXT_SIZE];

        snprintf(text, sizeof text, "127.1.%zu.%zu:%u", i / 250, i % 250 + 1,
                 addr_port(&silent));
        CHECK_OK(addr_parse(text, &all[i], NULL));
    }
    peers_seen_at(a.peers, all, 5000);
    CHECK_EQ_U64(a.peers->strangers.len, 512);
    RUN_UNTIL(w.loop, a.peers->strangers.dials > 0);
    CHECK_EQ_U64(a.peers->strangers.dials, 8);
    /* After a stall of the test, the node would allow fewer dials than that. */
    loop_run_once(w.loop, 0);
    a.quic->behind_until_ms = 0;
    pnode_connect(&a, &b);
    pnode_close(&a);
    pnode_close(&b);
    world_close(&w);
    close(fd);
}
