/* The addresses at which other nodes may reach the endpoint, best first.
 *
 * A server has many addresses, and most of them often belong to bridges of
 * containers and VMs, which no other machine reaches. An invitation holds three
 * addresses, and a peer keeps eight of one source, so the order decides whether
 * the node can be reached at all. See rank_address(). */
#include <ifaddrs.h>
#include <net/if.h>
#include <stdlib.h>
#include <string.h>

#include "base/interface_watch.h"
#include "base/interfaces.h"
#include "base/map.h"
#include "quic/endpoint_int.h"
#include "quic/forbidden.h"
#include "quic/path_rank.h"
#include "quic/steer.h"

/* Bridges are listed only up to this total. Peers keep no more addresses of one
 * source, and choose without knowing the ranks. */
#define FILL_MAX 8

#define CHECK_MS 1000
#define ROUTES_MS 60000 /* the watch does not report a new default route */

/* The bits of a rank; the lower rank is the better one. */
enum {
    RANK_PRIVATE = 1 << 0, /* neither public nor a VPN address */
    RANK_BRIDGE = 1 << 1,  /* on any bridge; it may lead to the LAN */
    RANK_IPV6 = 1 << 2,
    RANK_ALIAS = 1 << 3,     /* a further address of its interface and family */
    RANK_TEMPORARY = 1 << 4, /* published only if no better address exists */
    RANK_INTERNAL = 1 << 5,  /* for containers or VMs, or without a carrier */
    RANK_LOOPBACK = 1 << 6
};

struct ranked_addr {
    struct addr addr;
    unsigned rank;
    size_t position; /* in the list of the system; breaks ties */
};

struct ranked_list {
    struct ranked_addr *at;
    size_t len;
};

struct own_addrs {
    struct interface_watch watch;
    struct ranked_list bound; /* valid until the watch reports a change */
    struct host_networks networks;
    uint64_t checked_ms, read_ms; /* of `networks` */
    const char *bulk_alpn;
    struct map peers; /* by struct node_id; see forbidden.h */
};

struct own_addrs *own_addrs_new(void)
{
    struct own_addrs *own = calloc(1, sizeof *own);

    if (own != NULL)
        map_init(&own->peers, sizeof(struct node_id), FORBIDDEN_PEERS_MAX);
    return own;
}

static void forget_peers(struct own_addrs *own)
{
    void *p;

    for (size_t it = 0; (p = map_next(&own->peers, &it, NULL)) != NULL;)
        free(p);
    map_clear(&own->peers);
}

void own_addrs_free(struct own_addrs *own)
{
    if (own == NULL)
        return;
    interface_watch_clear(&own->watch);
    forget_peers(own);
    free(own->bound.at);
    free(own);
}

/* ---- ranks ----------------------------------------------------------------*/

static bool is_internal(const struct interface_info *info)
{
    return info->mbit_per_s == 0 || info->is_for_guests;
}

/* The address of an entry, if the interface is up and others can use it. A
 * link-local IPv6 address means nothing without our scope. */
static bool read_interface(const struct ifaddrs *i, struct addr *out)
{
    return i->ifa_addr != NULL && (i->ifa_flags & IFF_UP) != 0 &&
           addr_from_sockaddr(i->ifa_addr, out) == ERR_OK &&
           !(addr_is_v6(out) && IN6_IS_ADDR_LINKLOCAL(&out->in6.sin6_addr));
}

static bool is_temporary(const struct temporary_addrs *temporary,
                         const struct addr *a)
{
    for (size_t i = 0; i < temporary->len && addr_is_v6(a); i++)
        if (IN6_ARE_ADDR_EQUAL(&temporary->at[i], &a->in6.sin6_addr))
            return true;
    return false;
}

/* An IPv4 alias may have a label, as in "eth0:1". */
static bool is_alias(const struct ifaddrs *all,
                     const struct temporary_addrs *temporary,
                     const struct ifaddrs *i)
{
    struct addr a;

    for (; all != i; all = all->ifa_next)
        if (strcmp(all->ifa_name, i->ifa_name) == 0 &&
            read_interface(all, &a) &&
            a.sa.sa_family == i->ifa_addr->sa_family &&
            !is_temporary(temporary, &a))
            return true;
    return strchr(i->ifa_name, ':') != NULL;
}

static unsigned rank_address(const struct interfaces *devices,
                             const struct ifaddrs *all,
                             const struct temporary_addrs *temporary,
                             const struct ifaddrs *i, const struct addr *a)
{
    struct interface_info info = interfaces_classify(devices, i);

    return (addr_is_local(a) && !info.is_vpn ? RANK_PRIVATE : 0u) |
           (info.is_bridge ? RANK_BRIDGE : 0u) |
           (addr_is_v6(a) ? RANK_IPV6 : 0u) |
           (is_alias(all, temporary, i) ? RANK_ALIAS : 0u) |
           (is_temporary(temporary, a) ? RANK_TEMPORARY : 0u) |
           (is_internal(&info) ? RANK_INTERNAL : 0u) |
           (addr_is_loopback(a) ? RANK_LOOPBACK : 0u);
}

static int compare_ranks(const void *a, const void *b)
{
    const struct ranked_addr *x = a, *y = b;

    if (x->rank != y->rank)
        return x->rank < y->rank ? -1 : 1;
    return (x->position > y->position) - (x->position < y->position);
}

/* ---- the networks of the host ---------------------------------------------*/

static bool has_same_ip(struct addr a, const struct addr *b)
{
    addr_set_port(&a, addr_port(b));
    return addr_equal(&a, b);
}

static bool is_advertised(const struct quic *q, const struct addr *a)
{
    for (size_t i = 0; i < q->cfg.advertise_len; i++)
        if (has_same_ip(q->cfg.advertise[i], a))
            return true;
    return false;
}

static bool listens_at(const struct quic *q, const struct addr *a)
{
    for (size_t i = 0; i < q->sockets_len; i++) {
        const struct addr *bound = udp_bound(q->sockets[i]);

        if (addr_is_wildcard(bound) ? addr_is_v6(bound) == addr_is_v6(a)
                                    : has_same_ip(*bound, a))
            return true;
    }
    return false;
}

/* Unlike read_interface(), this accepts an interface that is down. */
static bool read_subnet(const struct ifaddrs *i, struct subnet *out)
{
    struct addr mask;

    if (i->ifa_addr == NULL || i->ifa_netmask == NULL ||
        (i->ifa_flags & IFF_LOOPBACK) != 0 ||
        addr_from_sockaddr(i->ifa_addr, &out->addr) != ERR_OK ||
        addr_from_sockaddr(i->ifa_netmask, &mask) != ERR_OK)
        return false;
    if (!addr_is_v6(&out->addr)) {
        out->bits = (unsigned)__builtin_popcount(mask.in.sin_addr.s_addr);
        return true;
    }
    out->bits = 0;
    for (size_t k = 0; k < sizeof mask.in6.sin6_addr; k++)
        out->bits +=
            (unsigned)__builtin_popcount(mask.in6.sin6_addr.s6_addr[k]);
    return !IN6_IS_ADDR_LINKLOCAL(&out->addr.in6.sin6_addr);
}

/* Ignores the labels of aliases. */
static bool is_same_interface(const char *a, const char *b)
{
    size_t len = strcspn(a, ":");

    return len == strcspn(b, ":") && strncmp(a, b, len) == 0;
}

/* Subnets on which the node does not listen count too, because a wildcard socket for IPv6 reaches
 * their interfaces. */
static bool is_forbidden_interface(const struct host_networks *h,
                                   const struct ifaddrs *all, const char *name)
{
    bool has_subnet = false;
    struct subnet s;

    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        if (!read_subnet(i, &s) || !is_same_interface(i->ifa_name, name))
            continue;
        if (!path_is_forbidden(h, &s.addr))
            return false;
        has_subnet = true;
    }
    return has_subnet;
}

static void read_forbidden_zones(struct host_networks *h,
                                 const struct ifaddrs *all)
{
    struct addr a;

    h->forbidden_zones_len = 0;
    if (h->rules.len == 0)
        return;
    for (const struct ifaddrs *i = all;
         i != NULL && h->forbidden_zones_len < FORBIDDEN_ZONES_MAX;
         i = i->ifa_next)
        if (i->ifa_addr != NULL &&
            addr_from_sockaddr(i->ifa_addr, &a) == ERR_OK && addr_is_v6(&a) &&
            IN6_IS_ADDR_LINKLOCAL(&a.in6.sin6_addr) &&
            is_forbidden_interface(h, all, i->ifa_name))
            h->forbidden_zones[h->forbidden_zones_len++] = a.in6.sin6_scope_id;
}

static void read_networks(const struct quic *q,
                          const struct interfaces *devices,
                          const struct ifaddrs *all)
{
    struct host_networks *h = &q->own_addrs->networks;
    const char *first = NULL;

    q->own_addrs->read_ms = loop_now_ms(q->loop);
    read_forbidden_zones(h, all);
    h->len = 0;
    h->has_several = false;
    for (const struct ifaddrs *i = all; i != NULL && h->len < HOST_SUBNETS_MAX;
         i = i->ifa_next) {
        struct host_subnet *s = &h->at[h->len];
        struct interface_info info;

        if (!read_subnet(i, &s->subnet) || !listens_at(q, &s->subnet.addr))
            continue;
        info = interfaces_classify(devices, i);
        s->is_advertised = is_advertised(q, &s->subnet.addr);
        info.is_for_guests &= !s->is_advertised;
        /* Bridges of containers must not fill the table. */
        if (info.is_for_guests && h->len >= HOST_SUBNETS_MAX / 2)
            continue;
        h->len++;
        s->mbit_per_s = is_internal(&info) ? 0 : info.mbit_per_s;
        s->is_internal = info.is_for_guests;
        s->has_default_route = info.has_default_route;
        if (is_internal(&info))
            continue;
        first = first != NULL ? first : i->ifa_name;
        h->has_several |= !is_same_interface(first, i->ifa_name);
    }
}

/* ---- the addresses of the sockets -----------------------------------------*/

static void push_ranked(struct ranked_list *list, const struct addr *a,
                        unsigned rank)
{
    list->at[list->len] = (struct ranked_addr){*a, rank, list->len};
    list->len++;
}

static void push_interfaces(struct ranked_list *list,
                            const struct interfaces *devices,
                            const struct ifaddrs *all,
                            const struct addr *wildcard)
{
    struct temporary_addrs temporary = {0};

    if (addr_is_v6(wildcard))
        interface_list_temporary(&temporary);
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        struct addr a;

        if (!read_interface(i, &a) || addr_is_v6(&a) != addr_is_v6(wildcard))
            continue;
        addr_set_port(&a, addr_port(wildcard));
        push_ranked(list, &a, rank_address(devices, all, &temporary, i, &a));
    }
}

/* List all addresses of the sockets, sorted by rank. The list is empty if
 * memory runs out. It is valid until the next call. */
static struct ranked_list list_bound(const struct quic *q)
{
    struct ranked_list list = {0};
    struct ifaddrs *all = NULL;
    struct interfaces devices;
    size_t per_socket = 1;

    if (q->sockets_len == 0)
        return list;
    if (!interface_watch_check(&q->own_addrs->watch))
        return q->own_addrs->bound;
    if (getifaddrs(&all) != 0)
        all = NULL;
    interfaces_read(&devices);
    read_networks(q, &devices, all);
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next)
        per_socket++;
    list.at = calloc(per_socket * QUIC_MAX_SOCKETS, sizeof *list.at);
    for (size_t i = 0; i < q->sockets_len && list.at != NULL; i++) {
        const struct addr *a = udp_bound(q->sockets[i]);

        if (addr_is_wildcard(a))
            push_interfaces(&list, &devices, all, a);
        else
            push_ranked(&list, a, addr_is_loopback(a) ? RANK_INTERNAL : 0);
    }
    interfaces_clear(&devices);
    if (all == NULL || list.at == NULL) /* the next call tries again */
        interface_watch_clear(&q->own_addrs->watch);
    if (all != NULL)
        freeifaddrs(all);
    if (list.at != NULL)
        qsort(list.at, list.len, sizeof *list.at, compare_ranks);
    free(q->own_addrs->bound.at);
    q->own_addrs->bound = list;
    return list;
}

const struct host_networks *quic_networks(const struct quic *q)
{
    struct own_addrs *own = q->own_addrs;
    uint64_t now_ms = loop_now_ms(q->loop);

    if (now_ms >= own->checked_ms + CHECK_MS) {
        own->checked_ms = now_ms;
        if (now_ms >= own->read_ms + ROUTES_MS)
            interface_watch_clear(&own->watch);
        (void)list_bound(q);
    }
    return &own->networks;
}

struct map *quic_forbidden_peers(const struct quic *q)
{
    return &q->own_addrs->peers;
}

static bool are_same_rules(const struct subnet_rules *a,
                           const struct subnet_rules *b)
{
    for (size_t i = 0; i < a->len && i < b->len; i++)
        if (a->at[i].is_forbidden != b->at[i].is_forbidden ||
            a->at[i].subnet.bits != b->at[i].subnet.bits ||
            !addr_equal(&a->at[i].subnet.addr, &b->at[i].subnet.addr))
            return false;
    return a->len == b->len;
}

void quic_set_networks(struct quic *q, const struct subnet_rules *rules,
                       const char *bulk_alpn)
{
    q->own_addrs->bulk_alpn = bulk_alpn;
    if (are_same_rules(&q->own_addrs->networks.rules, rules))
        return;
    forget_peers(q->own_addrs);
    q->own_addrs->networks.rules = *rules;
    /* The forbidden zones depend on the rules. */
    interface_watch_clear(&q->own_addrs->watch);
    (void)list_bound(q);
}

bool quic_is_bulk_alpn(const struct quic *q, const char *alpn)
{
    return q->own_addrs->bulk_alpn != NULL &&
           strcmp(alpn, q->own_addrs->bulk_alpn) == 0;
}

/* An address at a NAT does not count: neighbours should not send through the router. */
bool quic_is_secondary(const struct quic *q, const struct addr *local)
{
    const struct host_networks *h = quic_networks(q);

    for (size_t i = 0; i < h->len && h->has_several; i++)
        if (h->at[i].is_advertised)
            return !is_advertised(q, local);
    return false;
}

/* ---- the addresses for others ---------------------------------------------*/

static size_t add_unique(struct addr *out, size_t len, const struct addr *a)
{
    for (size_t i = 0; i < len; i++)
        if (addr_equal(&out[i], a))
            return len;
    out[len] = *a;
    return len + 1;
}

/* The advertised addresses, then the mapped one. */
static size_t list_external(const struct quic *q, struct addr *out, size_t max)
{
    size_t len = 0;

    for (size_t i = 0; i < q->cfg.advertise_len && len < max; i++) {
        struct addr a = q->cfg.advertise[i];
        const struct udp *u = quic_socket_for(q, &a);

        /* A NAT may translate between IPv6 and IPv4. */
        if (addr_port(&a) == 0)
            addr_set_port(&a,
                          addr_port(udp_bound(u != NULL ? u : q->sockets[0])));
        len = add_unique(out, len, &a);
    }
    if (addr_port(&q->mapped) != 0 && len < max)
        len = add_unique(out, len, &q->mapped);
    return len;
}

static size_t list_addresses(const struct quic *q, bool with_internal,
                             struct addr *out, size_t max)
{
    struct ranked_list bound = list_bound(q);
    size_t len;

    if (max > QUIC_MAX_OWN_ADDRS)
        max = QUIC_MAX_OWN_ADDRS;
    len = list_external(q, out, max);
    for (size_t i = 0; i < bound.len && len < max; i++) {
        unsigned rank = bound.at[i].rank;

        if ((rank & RANK_LOOPBACK) != 0 &&
            (bound.at[0].rank & RANK_LOOPBACK) == 0)
            break;
        if (rank >= RANK_INTERNAL && !with_internal)
            break;
        if ((rank & RANK_TEMPORARY) != 0 && len > 0)
            continue;
        if ((rank & (RANK_BRIDGE | RANK_INTERNAL)) == 0 || len < FILL_MAX)
            len = add_unique(out, len, &bound.at[i].addr);
        /* Most routers admit packets to the reflexive address only after hole punching, so it must
         * not displace the address that neighbours use. */
        if (i == 0 && addr_port(&q->reflexive) != 0 && len < max)
            len = add_unique(out, len, &q->reflexive);
    }
    return len;
}

size_t quic_addresses(const struct quic *q, struct addr *out, size_t max)
{
    return list_addresses(q, true, out, max);
}

size_t quic_outward_addresses(const struct quic *q, struct addr *out,
                              size_t max)
{
    return list_addresses(q, false, out, max);
}

bool quic_is_own_address(const struct quic *q, const struct addr *a)
{
    struct addr external[QUIC_MAX_ADVERTISED + 1];
    size_t len = list_external(q, external, QUIC_MAX_ADVERTISED + 1);
    struct ranked_list bound = list_bound(q);
    bool is_own = addr_equal(a, &q->reflexive);

    for (size_t i = 0; i < len; i++)
        is_own |= addr_equal(&external[i], a);
    for (size_t i = 0; i < bound.len; i++)
        is_own |= addr_equal(&bound.at[i].addr, a);
    return is_own;
}

void quic_set_mapped(struct quic *q, const struct addr *mapped)
{
    q->mapped = *mapped;
}
