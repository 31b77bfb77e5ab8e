#include "core_rig.h"

static struct rig *rig_new(void)
{
    struct rig *r = malloc(sizeof *r);
    struct node_id self = rig_id(200);

    CHECK(r != NULL);
    rig_begin(r, &self);
    return r;
}

static void rig_free(struct rig *r)
{
    rig_end(r);
    free(r);
}

static void say(struct rig *r, size_t from, struct topic_msg m)
{
    rig_take(r, &r->peer[from], &m);
}

static void add(struct rig *r, size_t peer)
{
    rig_step(r,
             (struct topic_event){.kind = TOPIC_ADD, .peer = &r->peer[peer]});
}

static void lose(struct rig *r, size_t peer, bool is_orderly)
{
    rig_step(r, (struct topic_event){.kind = TOPIC_LOST,
                                     .peer = &r->peer[peer],
                                     .is_orderly = is_orderly});
}

/* Neighbours 0 to `len` - 1. */
static void fill(struct rig *r, size_t len)
{
    for (size_t i = 0; i < len; i++)
        say(r, i, (struct topic_msg){.kind = MSG_JOIN});
    r->did[0] = '\0';
}

static enum member_state state_of(const struct rig *r, size_t peer)
{
    const struct member *m = views_find(&r->core.views, &r->peer[peer]);

    return m == NULL ? MEMBER_NONE : m->state;
}

TEST(views, a_given_peer_is_joined_and_becomes_a_neighbor_by_its_answer)
{
    struct rig *r = rig_new();

    add(r, 1);
    RIG_DID(r, "+1 1:Join");
    CHECK(state_of(r, 1) == MEMBER_ASKED);
    say(r, 1, (struct topic_msg){.kind = MSG_NEIGHBOR});
    RIG_DID(r, "1:Neighbor");
    CHECK(state_of(r, 1) == MEMBER_ACTIVE);
    rig_free(r);
}

TEST(views, of_two_that_ask_each_other_neither_answers)
{
    struct rig *r = rig_new();
    struct topic_msg news = {.kind = MSG_FORWARD_JOIN, .peers_len = 1};

    fill(r, 1);
    news.peers[0].id = r->peer[5];
    say(r, 0, news);
    RIG_DID(r, "+5 5:Neighbor");
    say(r, 5, (struct topic_msg){.kind = MSG_NEIGHBOR});
    RIG_DID(r, "");
    CHECK(state_of(r, 5) == MEMBER_ACTIVE);
    rig_free(r);
}

static void join_as_guest(struct rig *r, size_t peer)
{
    rig_step(r,
             (struct topic_event){.kind = TOPIC_MESSAGE,
                                  .peer = &r->peer[peer],
                                  .msg = &(struct topic_msg){.kind = MSG_JOIN},
                                  .is_guest = true});
    r->did[0] = '\0';
}

TEST(views, guests_have_their_own_places_and_get_every_message)
{
    struct rig *r = rig_new();

    fill(r, VIEWS_ACTIVE);
    for (size_t i = VIEWS_ACTIVE; i < VIEWS_NEIGHBORS; i++)
        join_as_guest(r, i);
    rig_say(r, "hello", true);
    CHECK_EQ_U64(r->acts.len, VIEWS_NEIGHBORS);

    /* Further guests compete for the ordinary places. */
    for (size_t i = VIEWS_NEIGHBORS; i < RIG_PEERS; i++) {
        join_as_guest(r, i);
        CHECK(state_of(r, i) == MEMBER_ACTIVE);
    }
    for (size_t i = VIEWS_ACTIVE; i < VIEWS_NEIGHBORS; i++)
        CHECK(state_of(r, i) == MEMBER_ACTIVE);

    rig_step(r, (struct topic_event){.kind = TOPIC_LEAVE});
    CHECK_EQ_U64(r->core.views.guests, 0);
    rig_free(r);
}

TEST(views, a_displaced_node_without_neighbors_joins_its_given_peer_again)
{
    struct rig *r = rig_new();

    add(r, 1);
    say(r, 1, (struct topic_msg){.kind = MSG_NEIGHBOR});
    r->did[0] = '\0';
    say(r, 1, (struct topic_msg){.kind = MSG_DISCONNECT, .is_alive = true});
    rig_run(r, r->now + 1000);
    RIG_DID(r, "-1 +1 1:Join");
    rig_free(r);
}

TEST(views, a_neighbor_message_too_many_is_not_answered_for_ever)
{
    struct rig *r = rig_new();
    struct topic_msg neighbor = {.kind = MSG_NEIGHBOR};

    /* Both ways two are under way: a request and the answer to a Join. */
    add(r, 1);
    say(r, 1, (struct topic_msg){.kind = MSG_JOIN});
    RIG_DID(r, "+1 1:Join 1:Neighbor");
    say(r, 1, neighbor);
    RIG_DID(r, "");
    say(r, 1, neighbor);
    RIG_DID(r, "1:Neighbor");
    say(r, 1, neighbor);
    RIG_DID(r, "");

    /* Much later the peer asks anew, as after a restart. */
    r->now += 10000;
    say(r, 1, neighbor);
    RIG_DID(r, "1:Neighbor");
    rig_free(r);
}

TEST(views, where_all_are_full_they_are_asked_ever_more_rarely)
{
    struct rig *r = rig_new();
    struct topic_msg full = {.kind = MSG_DISCONNECT, .is_alive = true};
    size_t asked = 0;

    fill(r, 4);
    for (size_t i = 10; i < 40; i++)
        add(r, i);
    for (uint64_t end = r->now + 300000; r->now < end; r->now += 500) {
        rig_step(r, (struct topic_event){.kind = TOPIC_TICK});
        for (size_t i = 10; i < 40; i++) {
            if (state_of(r, i) != MEMBER_ASKED)
                continue;
            asked++;
            say(r, i, full);
        }
    }
    CHECK(asked > 5 && asked < 20);
    rig_free(r);
}

TEST(views, news_of_a_newcomer_walk_on_and_are_noted_on_the_way)
{
    struct rig *r = rig_new();
    struct topic_msg news = {
        .kind = MSG_FORWARD_JOIN, .peers_len = 1, .ttl = 60000};

    fill(r, 2);
    news.peers[0].id = r->peer[9];
    say(r, 0, news);
    RIG_DID(r, "1:ForwardJoin");
    CHECK(state_of(r, 9) == MEMBER_NONE);
    news.ttl = 3;
    say(r, 1, news);
    RIG_DID(r, "0:ForwardJoin");
    CHECK(state_of(r, 9) == MEMBER_PASSIVE);
    news.ttl = 0;
    say(r, 1, news);
    RIG_DID(r, "+9 9:Neighbor");
    rig_free(r);
}

TEST(views, a_modest_request_to_a_full_view_is_refused_with_a_hint)
{
    struct rig *r = rig_new();

    fill(r, 5);
    say(r, 7, (struct topic_msg){.kind = MSG_NEIGHBOR, .is_low = true});
    RIG_DID(r, "7:ShuffleReply 7:Disconnect");
    CHECK(state_of(r, 7) == MEMBER_PASSIVE);
    say(r, 8, (struct topic_msg){.kind = MSG_NEIGHBOR});
    CHECK(state_of(r, 8) == MEMBER_ACTIVE);
    CHECK(strstr(r->did, ":Disconnect -") != NULL);
    rig_free(r);
}

TEST(views, who_refused_is_left_alone_for_a_minute_unless_we_are_alone)
{
    struct rig *r = rig_new();
    struct topic_msg others = {.kind = MSG_SHUFFLE_REPLY, .peers_len = 1};

    fill(r, 1);
    others.peers[0].id = r->peer[6];
    say(r, 0, others);
    RIG_DID(r, "+6 6:Neighbor");
    say(r, 6, (struct topic_msg){.kind = MSG_DISCONNECT, .is_alive = true});
    RIG_DID(r, "-6");
    rig_run(r, r->now + 50000);
    CHECK(strstr(r->did, "6:") == NULL);
    r->did[0] = '\0';
    lose(r, 0, false);
    RIG_DID(r, "-0 +6 6:Neighbor");
    rig_free(r);
}

TEST(views, a_peer_that_does_not_come_is_tried_later_and_later)
{
    struct rig *r = rig_new();
    unsigned tries = 0;

    add(r, 3);
    while (r->now < 600000) {
        tries += strstr(r->did, "3:Join") != NULL;
        lose(r, 3, false);
        r->did[0] = '\0';
        rig_run(r, topic_core_next_ms(&r->core));
    }
    CHECK(tries > 10 && tries < 40);
    lose(r, 3, false);
    /* With a neighbour it is no more than now and then. */
    fill(r, 1);
    rig_run(r, r->now + 59000);
    CHECK(strstr(r->did, "3:") == NULL);
    rig_free(r);
}

TEST(views, silence_after_a_request_means_no)
{
    struct rig *r = rig_new();

    add(r, 3);
    rig_step(
        r, (struct topic_event){.kind = TOPIC_CONNECTED, .peer = &r->peer[3]});
    r->did[0] = '\0';
    rig_run(r, r->now + 2000);
    RIG_DID(r, "-3");
    rig_free(r);
}

TEST(views, who_takes_us_for_a_neighbor_by_mistake_is_told)
{
    struct rig *r = rig_new();
    struct topic_msg shuffle = {.kind = MSG_SHUFFLE, .ttl = 6};

    fill(r, 2);
    shuffle.origin = r->peer[9];
    say(r, 9, shuffle);
    RIG_DID(r, "9:Disconnect");
    rig_free(r);
}

TEST(views, lists_never_outgrow_a_frame)
{
    static uint8_t data[TOPIC_DATA_MAX];
    struct rig *r = rig_new();
    struct topic_msg others = {.kind = MSG_SHUFFLE_REPLY,
                               .peers_len = TOPIC_MSG_PEERS};
    struct topic_data own = {.is_there = true, .bytes = {data, sizeof data}};

    r->self.data = own;
    fill(r, 1);
    for (size_t i = 0; i < TOPIC_MSG_PEERS; i++) {
        data[0] = (uint8_t)i;
        others.peers[i] = (struct topic_peer){r->peer[20 + i], own};
    }
    say(r, 0, others);
    rig_run(r, r->now + 61000); /* which writes a Shuffle */
    CHECK(strstr(r->did, "0:Shuffle") != NULL);
    rig_free(r);
}

TEST(views, leaving_says_goodbye_to_all)
{
    struct rig *r = rig_new();

    fill(r, 1);
    rig_step(r, (struct topic_event){.kind = TOPIC_LEAVE});
    RIG_DID(r, "0:Disconnect -0");
    rig_free(r);
}

TEST(views, without_an_endpoint_nobody_is_a_neighbor_and_then_all_are_asked)
{
    struct rig *r = rig_new();

    fill(r, 2);
    rig_step(r, (struct topic_event){.kind = TOPIC_OFFLINE});
    RIG_DID(r, "-0 -1");
    add(r, 2);
    RIG_DID(r, "");
    CHECK(topic_core_next_ms(&r->core) == UINT64_MAX);
    rig_step(r, (struct topic_event){.kind = TOPIC_ONLINE});
    for (size_t i = 0; i < 3; i++)
        CHECK(state_of(r, i) == MEMBER_ASKED);
    rig_free(r);
}

TEST(views, any_message_from_anybody_leaves_the_invariants_whole)
{
    struct rig *r = rig_new();
    uint64_t x = 88172645463325252u;

    for (int i = 0; i < 30000; i++) {
        struct topic_msg m = {0};

        x ^= x << 13, x ^= x >> 7, x ^= x << 17;
        m.kind = (enum topic_msg_kind)(x % MSG_GOSSIP);
        m.ttl = (uint16_t)(x >> 8 & 7);
        m.is_low = x >> 11 & 1;
        m.is_alive = x >> 12 & 1;
        m.wants_answer = x >> 13 & 1;
        m.origin = r->peer[(x >> 16) % RIG_PEERS];
        m.peers_len = m.kind == MSG_FORWARD_JOIN ? 1 : (x >> 24) % 16;
        for (size_t k = 0; k < m.peers_len; k++)
            m.peers[k].id = (x >> 32) % 50 == k
                                ? r->self.id
                                : r->peer[((x >> 40) + k) % RIG_PEERS];
        r->did[0] = '\0';
        if (x % 5 == 0)
            lose(r, (x >> 20) % RIG_PEERS, x >> 14 & 1);
        else
            say(r, (x >> 20) % RIG_PEERS, m);
        r->did[0] = '\0';
        if (x % 3 == 0)
            rig_run(r, r->now + x % 1000);
    }
    rig_free(r);
}
