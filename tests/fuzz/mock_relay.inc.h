/* A relay whose endpoint is a mock. The target defines check_datagram(). */
#pragma once

#include "limits/limits.h"
#include "mock_quic.inc.h"
#include "relay/relay.h"

#define DATAGRAM_MAX 65527

static struct quic_detour detour;
static bool peer_is_member;

static void check_datagram(struct slice datagram);

MOCK(quic_set_detour);
void __wrap_quic_set_detour(struct quic *q, const struct quic_detour *d)
{
    detour = *d;
}

MOCK(quic_detour_received);
void __wrap_quic_detour_received(struct quic *q, const struct addr *from,
                                 const uint8_t *datagram, size_t len)
{
    REQUIRE(quic_detour_id(from) != NULL && len <= DATAGRAM_MAX);
    check_datagram((struct slice){datagram, len});
}

MOCK(quic_call_me);
void __wrap_quic_call_me(struct quic *q, const struct node_id *peer,
                         const struct addr *via, const struct addr *addrs,
                         size_t len)
{
}

MOCK(quic_detour_lost);
void __wrap_quic_detour_lost(struct quic *q, const struct addr *addr,
                             const char *why)
{
}

MOCK(quic_ping);
void __wrap_quic_ping(struct quic *q, const struct node_id *peer,
                      const struct addr *remote)
{
}

MOCK(quic_has_connection_at);
bool __wrap_quic_has_connection_at(const struct quic *q,
                                   const struct addr *remote)
{
    return false;
}

MOCK(quic_is_behind);
bool __wrap_quic_is_behind(const struct quic *q)
{
    return false;
}

/* No timeout may end a relay circuit while a slow machine runs an input. */
MOCK(timer_start_repeat);
void __wrap_timer_start_repeat(struct timer *t, uint64_t every_ms)
{
}

static bool next_hop(const struct node_id *target, const struct node_id *avoid,
                     size_t avoid_len, bool is_first, struct node_id *out,
                     void *arg)
{
    *out = fuzz_key(FUZZ_OTHER)->id;
    return !is_first || avoid_len == 0;
}

static bool is_direct(const struct node_id *node, void *arg)
{
    return false;
}

static void find_addrs(struct node_addr *node, void *arg)
{
}

static size_t own_addrs(struct addr *out, size_t max, void *arg)
{
    return 0;
}

static bool is_member(const struct node_id *peer, void *arg)
{
    return peer_is_member;
}

static bool has_tunnel(const struct addr *addrs, size_t len, void *arg)
{
    return false;
}

static struct relay *open_relay(void)
{
    static struct limits *limits;
    struct relay *r;

    if (limits == NULL)
        REQUIRE_OK(limits_new(fuzz_loop(), &limits));
    REQUIRE_OK(relay_new(&(struct relay_config){.loop = fuzz_loop(),
                                                .self = fuzz_key(FUZZ_SELF)->id,
                                                .next = next_hop,
                                                .is_direct = is_direct,
                                                .find = find_addrs,
                                                .own = own_addrs,
                                                .is_member = is_member,
                                                .serves_others = true,
                                                .has_tunnel = has_tunnel,
                                                .max_passing = 1,
                                                .max_passing_per_peer = 1,
                                                .limits = limits},
                         &r));
    /* The endpoint does not exist. If the relay calls a function without a mock, the invalid
     * address makes every build fail, with or without a sanitizer. */
    relay_attach(r, (struct quic *)4096);
    return r;
}

static void close_relay(struct relay *r)
{
    struct relay_stats stats;

    mock_quic_close();
    detour.closed(detour.arg);
    mock_quic_reset();
    relay_get_stats(r, &stats);
    REQUIRE(stats.ways == 0 && stats.passing == 0);
    relay_free(r);
    loop_run_once(fuzz_loop(), 0);
}
