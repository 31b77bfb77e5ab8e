#include "quic/path_rank.h"

const struct host_subnet *path_subnet(const struct host_networks *h,
                                      const struct addr *remote)
{
    const struct host_subnet *best = NULL;

    for (size_t i = 0; i < h->len; i++)
        if (subnet_contains(&h->at[i].subnet, remote) &&
            (best == NULL || h->at[i].subnet.bits > best->subnet.bits))
            best = &h->at[i];
    return best;
}

#define LINK_LOCAL_BITS 10

static bool has_forbidden_zone(const struct host_networks *h,
                               const struct addr *remote)
{
    if (!addr_is_v6(remote) || !IN6_IS_ADDR_LINKLOCAL(&remote->in6.sin6_addr))
        return false;
    /* An address loses its zone in messages. The kernel then chooses any interface. */
    if (remote->in6.sin6_scope_id == 0)
        return h->forbidden_zones_len > 0;
    for (size_t i = 0; i < h->forbidden_zones_len; i++)
        if (h->forbidden_zones[i] == remote->in6.sin6_scope_id)
            return true;
    return false;
}

bool path_is_forbidden(const struct host_networks *h, const struct addr *remote)
{
    const struct subnet_rule *rule = subnet_rules_match(&h->rules, remote);

    if ((rule == NULL || rule->subnet.bits < LINK_LOCAL_BITS) &&
        has_forbidden_zone(h, remote))
        return true;
    return rule != NULL && rule->is_forbidden;
}

/* Hosts often have the same address on a private bridge for their guests. */
static bool is_own(const struct host_subnet *s, const struct addr *remote)
{
    struct subnet host = {s->subnet.addr, addr_is_v6(remote) ? 128 : 32};

    return subnet_contains(&host, remote);
}

bool path_is_allowed_neighbour(const struct host_networks *h,
                               const struct addr *remote)
{
    const struct host_subnet *s = path_subnet(h, remote);

    return s != NULL && !s->is_internal && !is_own(s, remote) &&
           !path_is_forbidden(h, remote);
}

static uint64_t rank_by_rules(const struct host_networks *h,
                              const struct addr *remote)
{
    const struct subnet_rule *rule = subnet_rules_match(&h->rules, remote);

    if (path_is_forbidden(h, remote))
        return SUBNET_RULES_MAX + 1;
    return rule != NULL ? (uint64_t)(rule - h->rules.at) : SUBNET_RULES_MAX;
}

static uint32_t speed_to(const struct host_networks *h,
                         const struct host_subnet *s, const struct addr *remote)
{
    if (s != NULL)
        return is_own(s, remote) ? 0 : s->mbit_per_s;
    for (size_t i = 0; i < h->len; i++)
        if (h->at[i].has_default_route)
            return h->at[i].mbit_per_s;
    return 0;
}

#define INTERFACE_RANK_BITS 36

static uint64_t rank_by_interface(const struct host_networks *h,
                                  const struct addr *remote)
{
    const struct host_subnet *s = path_subnet(h, remote);
    uint64_t rank = s == NULL || !s->is_advertised;

    rank = rank << 32 | (UINT32_MAX - speed_to(h, s, remote));
    rank = rank << 1 | !addr_is_local(remote);
    rank = rank << 1 | (s == NULL);
    return rank << 1 | (s == NULL || !s->has_default_route);
}

uint64_t path_rank(const struct host_networks *h, const struct addr *remote,
                   bool is_secondary)
{
    uint64_t rank = (rank_by_rules(h, remote) << 1 | is_secondary)
                    << INTERFACE_RANK_BITS;

    return h->has_several && !addr_is_loopback(remote)
               ? rank | rank_by_interface(h, remote)
               : rank;
}
