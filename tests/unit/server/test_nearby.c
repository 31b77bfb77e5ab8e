#include "server/node/nearby.h"

#include "peers/peer.h"
#include "quic/endpoint.h"
#include "test.h"

#define BRIDGE "192.168.122.1:1"

/* `listed` is a further address, or NULL. The peer reaches this node at 10.1.8.1. */
static struct peer peer_at(const char *remote, const char *listed)
{
    struct peer p = {.has_observed = true, .addrs_len = listed != NULL};

    CHECK_OK(addr_parse("10.1.8.1:1", &p.observed, NULL));
    CHECK_OK(addr_parse(remote, &p.remote, NULL));
    if (listed != NULL)
        CHECK_OK(addr_parse(listed, &p.addrs[0].addr, NULL));
    return p;
}

static enum proximity between(struct peer getter, struct peer other)
{
    return peer_proximity(&getter, &other);
}

TEST(nearby, follows_the_prefixes_of_the_links)
{
    static const struct {
        const char *getter, *other;
        enum proximity expected;
    } cases[] = {
        {"10.2.0.5:1", "10.2.0.250:1", PROXIMITY_SUBNET},
        {"10.1.8.2:1", "10.1.8.250:1", PROXIMITY_SUBNET},
        {"203.0.113.9:1", "203.0.113.9:2", PROXIMITY_SUBNET},
        {"10.2.0.5:1", "10.2.3.5:1", PROXIMITY_NETWORK},
        {"10.2.0.5:1", "10.3.0.5:1", PROXIMITY_NONE},
        {"10.1.9.5:1", "10.1.200.5:1", PROXIMITY_NONE},
        {"[2001:db8:1:1::1]:1", "[2001:db8:1:1:ff::]:1", PROXIMITY_SUBNET},
        {"[2001:db8:1:1::1]:1", "[2001:db8:1:2::1]:1", PROXIMITY_NETWORK},
        {"[2001:db8:1:1::1]:1", "[2001:db8:2:1::1]:1", PROXIMITY_NONE},
        {"[2001:db8:1:1::1]:1", "32.1.13.184:1", PROXIMITY_NONE}};

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        CHECK_EQ_U64(between(peer_at(cases[i].getter, NULL),
                             peer_at(cases[i].other, NULL)),
                     cases[i].expected);
}

TEST(nearby, hosts_can_be_linked_over_different_families)
{
    struct peer a = peer_at("10.2.0.5:1", NULL);
    struct peer b = peer_at("[2001:db8::6]:1", "10.2.0.6:1");

    CHECK_EQ_U64(between(a, b), PROXIMITY_SUBNET);
    CHECK_EQ_U64(between(b, a), PROXIMITY_SUBNET);
}

TEST(nearby, equal_addresses_of_different_networks_do_not_count)
{
    static const uint8_t relay[QUIC_DETOUR_ID];
    struct peer a = peer_at("10.2.0.5:1", BRIDGE),
                b = peer_at("10.3.0.5:1", BRIDGE);

    CHECK_EQ_U64(between(a, b), PROXIMITY_NONE);
    quic_detour_addr(relay, QUIC_BY_NODES, &a.remote);
    b.remote = a.remote;
    CHECK_EQ_U64(between(a, b), PROXIMITY_NONE);
    a = b = peer_at("[fe80::1]:1", NULL);
    b.remote.in6.sin6_scope_id++;
    CHECK_EQ_U64(between(a, b), PROXIMITY_NONE);
}
