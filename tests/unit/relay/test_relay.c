/* Endpoints that reach each other only through relaying nodes. */
#include "relay/relay.h"

#include <sys/socket.h>
#include <unistd.h>

#include "../quic/quic_pair.h"
#include "quic/conn_int.h"
#include "relay/relay_int.h"

#define HOSTS 5

static struct net {
    struct loop *loop;
    struct limits *limits; /* no limit is set */
    struct host {
        struct peer p;
        struct relay *relay;
    } hosts[HOSTS];
    size_t len, non_member; /* SIZE_MAX: none */
    bool is_cable[HOSTS][HOSTS];
    bool is_forged;   /* all hosts route along a false ring */
    bool shows_addrs; /* hole punching succeeds */
} net;

static size_t host_of(const struct node_id *id)
{
    for (size_t i = 0; i < net.len; i++)
        if (node_id_equal(&net.hosts[i].p.key.id, id))
            return i;
    return SIZE_MAX;
}

static bool is_in(size_t host, const struct node_id *list, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (host_of(&list[i]) == host)
            return true;
    return false;
}

/* The number of links between two hosts; SIZE_MAX if there is no path. */
static size_t distance(size_t from, size_t to, size_t most)
{
    size_t best = SIZE_MAX;

    if (from == to)
        return 0;
    for (size_t i = 0; i < net.len && most > 0; i++)
        if (net.is_cable[from][i]) {
            size_t rest = distance(i, to, most - 1);

            if (rest != SIZE_MAX && rest + 1 < best)
                best = rest + 1;
        }
    return best;
}

static bool next_host(const struct node_id *target, const struct node_id *avoid,
                      size_t avoid_len, bool is_first, struct node_id *out,
                      void *arg)
{
    size_t self = (size_t)((struct host *)arg - net.hosts);
    size_t to = host_of(target), best = SIZE_MAX;

    if (net.is_forged) {
        *out = net.hosts[(self + 1) % net.len].p.key.id;
        return !is_in((self + 1) % net.len, avoid, avoid_len);
    }
    for (size_t i = 0; i < net.len && to != SIZE_MAX; i++) {
        size_t rest = distance(i, to, HOSTS);

        if (!net.is_cable[self][i] || is_in(i, avoid, avoid_len) ||
            (is_first && i == to) || rest >= best)
            continue;
        best = rest;
        *out = net.hosts[i].p.key.id;
    }
    return best != SIZE_MAX;
}

static bool has_cable(const struct node_id *node, void *arg)
{
    size_t to = host_of(node);

    return to != SIZE_MAX && net.is_cable[(struct host *)arg - net.hosts][to];
}

static void find_host(struct node_addr *node, void *arg)
{
    if (has_cable(&node->id, arg))
        CHECK_OK(node_addr_add(node, &net.hosts[host_of(&node->id)].p.addr));
}

static size_t own_addresses(struct addr *out, size_t max, void *arg)
{
    out[0] = ((struct host *)arg)->p.addr;
    return net.shows_addrs ? 1 : 0;
}

static bool is_member(const struct node_id *peer, void *arg)
{
    return host_of(peer) != net.non_member;
}

static bool no_tunnel(const struct addr *addrs, size_t len, void *arg)
{
    return false;
}

static void open_host(struct host *h, uint8_t seed, size_t per_peer)
{
    struct relay_config cfg = {.loop = net.loop,
                               .next = next_host,
                               .is_direct = has_cable,
                               .find = find_host,
                               .own = own_addresses,
                               .is_member = is_member,
                               .serves_others = true,
                               .has_tunnel = no_tunnel,
                               .arg = h,
                               .limits = net.limits,
                               .max_passing = 10,
                               .max_passing_per_peer = per_peer};
    struct quic_protocol protocols[2];
    struct quic_config quic;
    struct errmsg em = {0};

    peer_defaults(&h->p, net.loop, seed, &quic);
    cfg.self = h->p.key.id;
    CHECK_OK(relay_new(&cfg, &h->relay));
    protocols[0] = (struct quic_protocol){
        .alpn = PAIR_ALPN, .accept = peer_accept, .arg = &h->p};
    protocols[1] = relay_protocol(h->relay);
    quic.protocols = protocols;
    quic.protocols_len = 2;
    CHECK_OK(quic_open(&quic, &h->p.q, &em));
    CHECK_EQ_U64(quic_bound(h->p.q, &h->p.addr, 1), 1);
    relay_attach(h->relay, h->p.q);
}

static void net_open(size_t len, size_t per_peer)
{
    memset(&net, 0, sizeof net);
    log_setup(LOG_WARN, LOG_TEXT);
    CHECK_OK(loop_new(&net.loop));
    CHECK_OK(limits_new(net.loop, &net.limits));
    net.len = len;
    net.non_member = SIZE_MAX;
    for (size_t i = 0; i < len; i++)
        open_host(&net.hosts[i], (uint8_t)(i + 1), per_peer);
}

static void cable(size_t a, size_t b)
{
    net.is_cable[a][b] = net.is_cable[b][a] = true;
}

static void net_close(void)
{
    for (size_t i = 0; i < net.len; i++) {
        peer_close(&net.hosts[i].p);
        relay_free(net.hosts[i].relay);
    }
    limits_free(net.limits);
    loop_free(net.loop);
}

/* Dial without addresses, so that only a circuit can connect. */
static enum err dial(size_t from, const struct node_id *to)
{
    return peer_try_dial(&net.hosts[from].p, to, NULL, 0, PAIR_ALPN, UNTIL_MS);
}

/* The same for a dial that is expected to fail, which it does at its timeout. */
static enum err dial_briefly(size_t from, const struct node_id *to)
{
    return peer_try_dial(&net.hosts[from].p, to, NULL, 0, PAIR_ALPN, 3000);
}

static struct relay_stats stats_of(size_t host)
{
    struct relay_stats s;

    relay_get_stats(net.hosts[host].relay, &s);
    return s;
}

/* ---- a relaying node that alters or drops bytes ------------------------------*/

static unsigned alter_every;    /* 0: none */
static size_t keeps = SIZE_MAX; /* the host that drops the bytes */
static size_t
    keeps_above; /* bytes; smaller writes, such as requests, get through */

enum err __real_stream_send_copy(struct stream *s, const void *bytes,
                                 size_t len);
enum err __wrap_stream_send_copy(struct stream *s, const void *bytes,
                                 size_t len);

enum err __wrap_stream_send_copy(struct stream *s, const void *bytes,
                                 size_t len)
{
    static uint8_t copy[STREAM_COPY_MAX];
    static unsigned calls;

    if (keeps != SIZE_MAX && stream_conn(s)->q == net.hosts[keeps].p.q &&
        len > keeps_above)
        return ERR_OK;
    if (alter_every == 0 || len < 500 || ++calls % alter_every != 0)
        return __real_stream_send_copy(s, bytes, len);
    memcpy(copy, bytes, len);
    copy[(calls * 7919) % len] ^= 0x10;
    return __real_stream_send_copy(s, copy, len);
}

/* ---- tests ------------------------------------------------------------------*/

TEST(relay, a_stream_crosses_three_hops)
{
    struct node_id hops[RELAY_MAX_HOPS];
    struct addr remote;
    struct flow f;

    net_open(5, 10);
    for (size_t i = 0; i < 4; i++)
        cable(i, i + 1);
    CHECK_OK(dial(0, &net.hosts[4].p.key.id));
    net.hosts[4].p.next =
        (struct flow){.to_send = 3000000, .finish = true, .reply = true};
    flow_open(&net.hosts[0].p, &f, 5000000, true);
    RUN_UNTIL(net.loop, f.closed);
    CHECK_ERR(f.err, ERR_OK);
    CHECK_EQ_U64(f.got, 3000000);
    CHECK_EQ_U64(net.hosts[4].p.flows[0].got, 5000000);
    CHECK(!f.wrong && !net.hosts[4].p.flows[0].wrong);

    conn_remote(net.hosts[0].p.c, &remote);
    CHECK_EQ_U64(relay_hops(net.hosts[0].relay, &remote, hops), 3);
    for (size_t i = 0; i < 3; i++) {
        CHECK_EQ_U64(host_of(&hops[i]), i + 1);
        CHECK(stats_of(i + 1).passed_bytes > 8000000);
    }
    conn_remote(net.hosts[4].p.c, &remote);
    CHECK_EQ_U64(relay_hops(net.hosts[4].relay, &remote, hops), 3);
    CHECK_EQ_U64(host_of(&hops[0]), 3);
    net_close();
}

TEST(relay, an_empty_datagram_is_dropped)
{
    const struct quic_detour *detour;
    const struct quic_stats *stats;
    struct addr remote;
    struct flow f;
    uint64_t dropped;

    net_open(3, 10);
    cable(0, 1);
    cable(1, 2);
    CHECK_OK(dial(0, &net.hosts[2].p.key.id));
    detour = &net.hosts[0].p.q->detour;
    stats = &net.hosts[2].p.q->stats;
    dropped = stats->datagrams_dropped;
    conn_remote(net.hosts[0].p.c, &remote);
    detour->send(&remote, (const uint8_t *)"", 0, detour->arg);
    RUN_UNTIL(net.loop, stats->datagrams_dropped > dropped);

    net.hosts[2].p.next = (struct flow){.finish = true, .reply = true};
    flow_open(&net.hosts[0].p, &f, 1000, true);
    RUN_UNTIL(net.loop, f.closed);
    CHECK_EQ_U64(net.hosts[2].p.flows[0].got, 1000);
    net_close();
}

TEST(relay, altered_bytes_are_never_delivered)
{
    struct flow f;

    net_open(3, 10);
    cable(0, 1);
    cable(1, 2);
    CHECK_OK(dial(0, &net.hosts[2].p.key.id));
    net.hosts[2].p.next =
        (struct flow){.to_send = 500000, .finish = true, .reply = true};
    alter_every = 50;
    flow_open(&net.hosts[0].p, &f, 500000, true);
    RUN_UNTIL(net.loop, f.closed);
    alter_every = 0;
    CHECK(!f.wrong && !net.hosts[2].p.flows[0].wrong);
    if (f.err == ERR_OK)
        CHECK_EQ_U64(f.got, 500000);
    net_close();
}

/* Two paths lead to the target, and host 1 is tried first. */
static void check_bypassed(size_t above)
{
    struct node_id hops[RELAY_MAX_HOPS];
    struct addr remote;

    net_open(4, 10);
    for (size_t i = 0; i < 4; i++)
        cable(i, (i + 1) % 4);
    keeps = 1;
    keeps_above = above;
    /* A node that is behind takes longer to give up the first path. */
    net.hosts[0].p.q->cfg.handshake_timeout_ms = UNTIL_MS;
    CHECK_OK(dial(0, &net.hosts[2].p.key.id));
    keeps = SIZE_MAX;
    conn_remote(net.hosts[0].p.c, &remote);
    CHECK_EQ_U64(relay_hops(net.hosts[0].relay, &remote, hops), 1);
    CHECK_EQ_U64(host_of(&hops[0]), 3);
    net_close();
}

TEST(relay, a_hop_that_forwards_nothing_is_bypassed)
{
    check_bypassed(500);
}

TEST(relay, a_hop_that_does_not_respond_is_bypassed)
{
    check_bypassed(0);
}

/* The hops forward the closing packet, so the peer need not wait for a timeout. */
static void check_close_is_forwarded(uint64_t bytes_before)
{
    const struct peer *p = &net.hosts[0].p;
    struct peer *closing = &net.hosts[3].p;
    struct flow f;

    /* Host 3 is already closed when net_close() runs. */
    net_open(4, 10);
    for (size_t i = 0; i < 3; i++)
        cable(i, i + 1);
    CHECK_OK(dial(0, &closing->key.id));
    if (bytes_before > 0) {
        RUN_UNTIL(net.loop, closing->accepted == 1);
        flow_open(closing, &f, bytes_before, true);
        RUN_UNTIL(net.loop, p->flows_len == 1);
    }
    peer_close(closing);
    relay_free(net.hosts[3].relay);
    net.len = 3;
    RUN_UNTIL(net.loop, p->conns_closed == 1);
    CHECK_ERR(p->end.err, ERR_CLOSED);
    net_close();
}

TEST(relay, the_close_of_a_connection_is_forwarded)
{
    check_close_is_forwarded(0);
}

/* Pacing and the congestion window of the first link delay the closing packet. */
TEST(relay, the_close_of_a_busy_connection_is_forwarded)
{
    check_close_is_forwarded(10000000);
}

static void open_chain_of_three(void)
{
    net_open(3, 10);
    cable(0, 1);
    cable(1, 2);
}

static uint64_t pings_of(size_t host)
{
    struct quic_stats s;

    quic_get_stats(net.hosts[host].p.q, &s);
    return s.disco_pings_rx;
}

static unsigned punch_rounds(void)
{
    const struct circuit *ci =
        map_get(&net.hosts[0].relay->circuits, net.hosts[2].p.key.id.b);

    return ci->calls;
}

TEST(relay, hole_punching_sends_few_pings_in_each_round)
{
    open_chain_of_three();
    net.shows_addrs = true;
    CHECK_OK(dial(0, &net.hosts[2].p.key.id));
    RUN_UNTIL(net.loop, punch_rounds() >= 7);
    CHECK(pings_of(0) > 0 && pings_of(2) > 0);
    CHECK(pings_of(0) + pings_of(2) <= 10 * punch_rounds());
    net_close();
}

TEST(relay, a_short_silence_of_the_direct_address_opens_no_circuit)
{
    const struct node_id *to = &net.hosts[2].p.key.id;
    struct sockaddr_in at = {.sin_family = AF_INET,
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    struct addr silent;

    CHECK(fd >= 0 && bind(fd, (struct sockaddr *)&at, len) == 0 &&
          getsockname(fd, (struct sockaddr *)&at, &len) == 0);
    CHECK_OK(addr_from_sockaddr((struct sockaddr *)&at, &silent));
    open_chain_of_three();
    CHECK_ERR(peer_try_dial(&net.hosts[0].p, to, &silent, 1, PAIR_ALPN, 700),
              ERR_TIMEOUT);
    CHECK_EQ_U64(stats_of(0).ways_opened, 0);
    /* A series of short dials counts as one long silence. */
    for (unsigned n = 0; stats_of(0).ways_opened == 0; n++) {
        CHECK(n < 30);
        (void)peer_try_dial(&net.hosts[0].p, to, &silent, 1, PAIR_ALPN, 700);
    }
    net_close();
    close(fd);
}

TEST(relay, the_closed_circuit_of_a_forgotten_peer_is_freed)
{
    const struct host *to = &net.hosts[2];

    open_chain_of_three();
    CHECK_OK(peer_try_dial(&net.hosts[0].p, &to->p.key.id, &to->p.addr, 1,
                           PAIR_ALPN, 15000));
    CHECK_EQ_U64(stats_of(0).ways, 1);
    quic_forget_peer(net.hosts[0].p.q, &to->p.key.id);
    RUN_UNTIL(net.loop, stats_of(0).ways == 0);
    net_close();
}

TEST(relay, requests_on_forged_paths_end_without_leaks)
{
    struct key nobody;
    uint8_t seed[KEY_SEED_LEN] = {99};
    uint64_t asked = 0;

    key_from_seed(seed, &nobody);
    net_open(5, 10);
    for (size_t i = 0; i < 5; i++)
        cable(i, (i + 1) % 5);
    net.is_forged = true;
    CHECK(dial_briefly(0, &nobody.id) != ERR_OK);
    for (size_t i = 0; i < 5; i++) {
        struct relay_stats s = stats_of(i);

        CHECK_EQ_U64(s.passing, 0);
        CHECK_EQ_U64(s.passed_streams, 0);
        for (size_t k = 0; k < RELAY_ANSWERS; k++)
            asked += s.refused[k];
    }
    /* Each other host is tried once, and again after a pause. */
    CHECK(asked == 4 || asked == 8);
    net_close();
}

TEST(relay, one_peer_cannot_use_all_streams)
{
    net_open(4, 2);
    for (size_t i = 0; i < 4; i++)
        if (i != 1)
            cable(1, i);
    CHECK_OK(dial(0, &net.hosts[2].p.key.id));
    CHECK_OK(dial(0, &net.hosts[3].p.key.id));
    net_close();

    net_open(4, 1);
    for (size_t i = 0; i < 4; i++)
        if (i != 1)
            cable(1, i);
    CHECK_OK(dial(0, &net.hosts[2].p.key.id));
    CHECK(dial_briefly(0, &net.hosts[3].p.key.id) != ERR_OK);
    CHECK(stats_of(1).refused[RELAY_BUSY] > 0);
    CHECK_OK(dial(2, &net.hosts[3].p.key.id)); /* another peer */
    net_close();
}

TEST(relay, a_non_member_gets_no_circuit)
{
    net_open(3, 10);
    cable(0, 1);
    cable(1, 2);
    net.non_member = 0;
    CHECK(dial_briefly(0, &net.hosts[2].p.key.id) != ERR_OK);
    CHECK(stats_of(1).refused[RELAY_NOT_ALLOWED] > 0);
    CHECK_EQ_U64(stats_of(1).passing, 0);
    net_close();
}
