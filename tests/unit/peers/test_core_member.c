/* Who belongs to the cluster. */
#include "core_rig.h"
#include "crypto/cluster.h"

#define CONN 7

static void greet(struct rig *r, size_t i)
{
    struct buf b = rig_buf();
    struct node_hello h = {.version = NODE_VERSION,
                           .capabilities = NODE_CAP_MEMBER,
                           .session = 9,
                           .name = {"peer", 4},
                           .agent = {"firn/9", 6}};

    rig_seen_from(r, i, CORE_SEEN, PEER_SOURCE_MDNS);
    rig_up(r, i, CONN, true, true);
    CHECK_OK(node_write_hello(&b, &h));
    rig_frame(r, CONN, &b);
}

static void prove(struct rig *r, size_t i, const char *secret)
{
    struct buf b = rig_buf();
    struct hash key, proof;

    cluster_key(secret, "member", "", &key);
    cluster_proof(&key, &r->peer[i].id, &r->self.id, &proof);
    CHECK_OK(node_write_member(&b, &proof));
    rig_frame(r, CONN, &b);
}

static void start(struct rig *r, const char *secret)
{
    rig_init(r);
    cluster_key(secret, "member", "", &r->cfg.cluster);
    rig_start(r);
    greet(r, LOWER);
}

TEST(core_member, one_that_knows_the_secret_is_told_of_until_it_leaves)
{
    struct rig r;

    start(&r, "ours");
    CHECK(!rig_peer(&r, LOWER)->is_member);
    prove(&r, LOWER, "ours");
    CHECK(rig_tells(&r, LOWER, CORE_NEWS_MEMBER));
    CHECK(rig_peer(&r, LOWER)->is_member);
    rig_down(&r, CONN, ERR_TIMEOUT);
    CHECK(!rig_peer(&r, LOWER)->is_member);
    rig_clear(&r);
}

/* Whether a request that arrives `ms` after the link was closed with `code` comes from a member. */
static bool is_member_after(enum node_close code, uint64_t ms, bool is_node)
{
    struct rig r;
    bool is_member;

    start(&r, "ours");
    prove(&r, LOWER, "ours");
    rig_closed(&r, CONN, code);
    CHECK(!rig_peer(&r, LOWER)->is_member);
    rig_tick(&r, ms);
    rig_up(&r, LOWER, CONN + 1, false, is_node);
    is_member = rig_peer(&r, LOWER)->is_member;
    rig_clear(&r);
    return is_member;
}

TEST(core_member, the_proof_covers_a_dial_that_crosses_the_end_of_the_link)
{
    CHECK(is_member_after(NODE_CLOSE_UNWANTED, 100, false));
    CHECK(!is_member_after(NODE_CLOSE_UNWANTED, 60000, false));
    CHECK(!is_member_after(NODE_CLOSE_UNWANTED, 100, true));
    CHECK(!is_member_after(NODE_CLOSE_BYE, 100, false));
    CHECK(!is_member_after(NODE_CLOSE_DEAD, 100, false));
}

TEST(core_member, a_member_without_a_link_is_temporary_until_it_links_again)
{
    struct rig r;

    start(&r, "ours");
    prove(&r, LOWER, "ours");
    rig_closed(&r, CONN, NODE_CLOSE_UNWANTED);
    rig_up(&r, LOWER, CONN + 1, false, false);
    CHECK(rig_peer(&r, LOWER)->is_temporary);
    greet(&r, LOWER);
    CHECK(!rig_peer(&r, LOWER)->is_temporary);
    CHECK(rig_tells(&r, LOWER, CORE_NEWS_MEMBER));
    rig_clear(&r);
}

TEST(core_member, a_series_of_connections_does_not_renew_the_proof)
{
    struct rig r;

    start(&r, "ours");
    for (int proofs = 0; proofs < 2; proofs++) {
        prove(&r, LOWER, "ours");
        rig_closed(&r, CONN, NODE_CLOSE_UNWANTED);
        for (uint64_t n = 1; n <= 2; n++) {
            rig_up(&r, LOWER, CONN + n, false, false);
            CHECK(rig_peer(&r, LOWER)->is_member == (n == 1));
            rig_closed(&r, CONN + n, NODE_CLOSE_BYE);
        }
        greet(&r, LOWER);
    }
    rig_clear(&r);
}

/* Whether a peer that keeps another connection is a member after it closed its link with `code`. */
static bool is_member_without_link(enum node_close code)
{
    struct rig r;
    bool is_member;

    start(&r, "ours");
    prove(&r, LOWER, "ours");
    rig_up(&r, LOWER, CONN + 1, false, false);
    rig_closed(&r, CONN, code);
    is_member = rig_peer(&r, LOWER)->is_member;
    rig_closed(&r, CONN + 1, NODE_CLOSE_BYE);
    rig_up(&r, LOWER, CONN + 2, false, false);
    is_member |= rig_peer(&r, LOWER)->is_member;
    rig_clear(&r);
    return is_member;
}

TEST(core_member, a_refusal_revokes_the_proof)
{
    CHECK(is_member_without_link(NODE_CLOSE_UNWANTED));
    CHECK(!is_member_without_link(NODE_CLOSE_FOREIGN));
    CHECK(!is_member_without_link(NODE_CLOSE_REMOVED));
}

TEST(core_member, a_new_link_clears_the_refusal)
{
    struct rig r;

    start(&r, "ours");
    rig_step(&r,
             (struct core_event){.kind = CORE_DOWN,
                                 .conn = CONN,
                                 .err = ERR_CLOSED,
                                 .by_peer = true,
                                 .code = NODE_CLOSE_FOREIGN,
                                 .text = node_close_text(NODE_CLOSE_FOREIGN)});
    CHECK(rig_peer(&r, LOWER)->last_error[0] != '\0');
    greet(&r, LOWER);
    CHECK_STR(rig_peer(&r, LOWER)->last_error, "");
    rig_clear(&r);
}

TEST(core_member, one_with_another_secret_is_a_peer_like_any)
{
    struct rig r;

    start(&r, "ours");
    prove(&r, LOWER, "theirs");
    CHECK(!rig_tells(&r, LOWER, CORE_NEWS_MEMBER));
    CHECK(!rig_peer(&r, LOWER)->is_member);
    CHECK(rig_state(&r, LOWER) == PEER_CONNECTED);
    rig_clear(&r);
}

TEST(core_member, the_proof_follows_the_greeting)
{
    struct node_frame f;
    struct hash got, want;
    struct rig r;

    start(&r, "ours");
    CHECK(rig_sends(&r, CONN, NODE_MSG_MEMBER, &f));
    CHECK_OK(node_read_member(&f, &got));
    cluster_proof(&r.cfg.cluster, &r.self.id, &r.peer[LOWER].id, &want);
    CHECK(hash_equal_secret(&got, &want));
    rig_clear(&r);
}

/* Everybody knows the secret of those who have none. */
TEST(core_member, without_a_secret_not_even_a_nearby_peer_is_a_member)
{
    struct rig r;

    rig_init(&r);
    cluster_key("", "member", "", &r.cfg.cluster);
    r.cfg.is_open = true;
    rig_start(&r);

    greet(&r, LOWER);
    prove(&r, LOWER, "");
    CHECK(rig_state(&r, LOWER) == PEER_CONNECTED);
    CHECK(!rig_tells(&r, LOWER, CORE_NEWS_MEMBER));
    CHECK(!rig_peer(&r, LOWER)->is_member);
    rig_clear(&r);
}

static void greet_as(struct rig *r, uint64_t conn, const char *agent)
{
    struct buf b = rig_buf();
    struct node_hello h = {.version = NODE_VERSION,
                           .capabilities = NODE_CAPS,
                           .session = conn,
                           .name = {"peer", 4},
                           .agent = {agent, strlen(agent)}};

    rig_up(r, HIGHER, conn, false, true);
    CHECK_OK(node_write_hello(&b, &h));
    rig_frame(r, conn, &b);
}

TEST(core_member, an_outdated_version_is_refused_until_it_is_upgraded)
{
    static const char *const outdated[] = {"firn/0.8.0", "firn/0.1.0",
                                           "firn/0.8.12"};
    static const char *const accepted[] = {"firn/0.9.0", "firn/0.10.0",
                                           "firn/1.0.0", "other/0.1"};
    uint64_t conn = CONN;
    struct rig r;

    start(&r, "ours");
    for (size_t i = 0; i < sizeof accepted / sizeof *accepted; i++) {
        greet_as(&r, ++conn, outdated[i % 3]);
        CHECK(rig_closes(&r, conn, NODE_CLOSE_OUTDATED));
        CHECK(rig_tells(&r, HIGHER, CORE_NEWS_OUTDATED));
        CHECK_EQ_U64(rig_state(&r, HIGHER), PEER_FAILED);
        CHECK_STR(rig_peer(&r, HIGHER)->last_error, PEER_OUTDATED_REASON);
        /* The log has one line for all attempts. */
        greet_as(&r, ++conn, outdated[i % 3]);
        CHECK(!rig_tells(&r, HIGHER, CORE_NEWS_OUTDATED));

        greet_as(&r, ++conn, accepted[i]);
        CHECK_EQ_U64(rig_state(&r, HIGHER), PEER_CONNECTED);
        CHECK(!core_is_outdated(r.core, &r.peer[HIGHER].id));
        rig_closed(&r, conn, NODE_CLOSE_BYE);
    }
    rig_clear(&r);
}
