#include "quic/path_rank.h"

#include "test.h"

enum { RING, LAN, STORAGE, PUBLIC };

static struct subnet_rule rule(const char *text)
{
    struct subnet_rule r;

    CHECK(subnet_rule_parse(text, &r));
    return r;
}

static struct addr ip(const char *text)
{
    struct addr a;

    CHECK(addr_parse_dialable(text, &a, NULL) == ERR_OK);
    return a;
}

static struct host_networks hypervisor(void)
{
    return (struct host_networks){
        .at = {[RING] = {rule("10.10.10.1/24").subnet, 1000},
               [LAN] = {rule("192.168.1.1/24").subnet, 1000,
                        .has_default_route = true},
               [STORAGE] = {rule("fd00::1/64").subnet, 25000},
               [PUBLIC] = {rule("192.0.2.1/25").subnet, 1000}},
        .len = 4,
        .has_several = true};
}

static uint64_t rank(const struct host_networks *h, const char *text)
{
    struct addr a = ip(text);

    return path_rank(h, &a, false);
}

TEST(path_rank, speed_decides_and_then_the_default_route)
{
    struct host_networks h = hypervisor();

    CHECK(rank(&h, "fd00::2") < rank(&h, "192.168.1.2"));
    CHECK(rank(&h, "192.168.1.2") < rank(&h, "10.10.10.2"));
    CHECK(rank(&h, "10.10.10.2") < rank(&h, "192.168.2.2"));
    h.at[RING].mbit_per_s = 100;
    CHECK(rank(&h, "192.168.2.2") < rank(&h, "10.10.10.2"));
}

TEST(path_rank, a_private_network_precedes_an_equally_fast_public_one)
{
    struct host_networks h = hypervisor();

    h.at[LAN].has_default_route = false;
    h.at[PUBLIC].has_default_route = true;
    CHECK(rank(&h, "192.168.1.2") < rank(&h, "192.0.2.2"));
}

TEST(path_rank, what_either_side_advertises_precedes_speed)
{
    struct host_networks h = hypervisor();
    struct addr fast = ip("fd00::2");

    CHECK(rank(&h, "10.10.10.2") < path_rank(&h, &fast, true));
    h.at[RING].is_advertised = true;
    CHECK(rank(&h, "10.10.10.2") < rank(&h, "fd00::2"));
}

TEST(path_rank, the_rules_precede_everything)
{
    struct host_networks h = hypervisor();

    h.at[STORAGE].is_advertised = true;
    h.rules = (struct subnet_rules){
        {rule("!fd00::/8"), rule("192.0.2.0/25"), rule("10.0.0.0/8")}, 3};
    CHECK(rank(&h, "192.0.2.127") < rank(&h, "10.10.10.2"));
    CHECK(rank(&h, "10.10.10.2") < rank(&h, "192.0.2.128"));
    CHECK(rank(&h, "192.0.2.128") < rank(&h, "fd00::2"));
}

TEST(path_rank, the_longest_prefix_decides_what_is_allowed)
{
    struct host_networks h = hypervisor();
    struct addr ring = ip("10.10.10.2"), lan = ip("192.168.1.2"),
                own = ip("192.168.1.1");

    h.rules =
        (struct subnet_rules){{rule("!0.0.0.0/0"), rule("192.168.0.0/16")}, 2};
    CHECK(path_is_forbidden(&h, &ring));
    CHECK(!path_is_allowed_neighbour(&h, &ring));
    CHECK(path_is_allowed_neighbour(&h, &lan));
    CHECK(!path_is_allowed_neighbour(&h, &own));
}

TEST(path_rank, a_link_local_address_follows_its_zone_unless_a_rule_names_it)
{
    struct host_networks h = hypervisor();
    struct addr ring = rule("fe80::2/64").subnet.addr, lan = ring;

    ring.in6.sin6_scope_id = 2;
    lan.in6.sin6_scope_id = 3;
    h.forbidden_zones[h.forbidden_zones_len++] = 2;
    h.rules = (struct subnet_rules){{rule("!10.10.10.0/24"), rule("::/0")}, 2};
    CHECK(path_is_forbidden(&h, &ring));
    CHECK(!path_is_forbidden(&h, &lan));
    CHECK(rank(&h, "198.51.100.2") < path_rank(&h, &ring, false));
    h.rules.at[1] = rule("fe80::/10");
    CHECK(!path_is_forbidden(&h, &ring));
}

TEST(path_rank, a_link_local_address_without_a_zone_may_use_any_interface)
{
    struct host_networks h = hypervisor();
    struct addr a = rule("fe80::2/64").subnet.addr;

    CHECK(!path_is_forbidden(&h, &a));
    h.forbidden_zones[h.forbidden_zones_len++] = 2;
    CHECK(path_is_forbidden(&h, &a));
}

TEST(path_rank, a_host_with_one_network_has_no_preference)
{
    struct host_networks h = hypervisor();

    h.len = 1;
    h.has_several = false;
    CHECK_EQ_U64(rank(&h, "10.10.10.2"), rank(&h, "2001:db8::2"));
}

TEST(path_rank, malformed_subnets_are_rejected)
{
    static const char *const bad[] = {
        "",         "!",           "eth0",        "10.0.0.0",    "10.0.0.0/",
        "10.0.0/8", "10.0.0.0/33", "10.0.0.0/-1", "10.0.0.0/8x", "::/129",
        "!!::/0"};
    struct subnet_rule r;

    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        CHECK_STR(subnet_rule_parse(bad[i], &r) ? bad[i] : "rejected",
                  "rejected");
}
