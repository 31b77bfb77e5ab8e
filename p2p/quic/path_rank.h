/* Ranks the addresses of a peer by the networks that lead to them.
 *
 * Thread: any; no state and no I/O. */
#pragma once

#include "quic/subnet.h"

#define HOST_SUBNETS_MAX 32
#define FORBIDDEN_ZONES_MAX 256

struct host_networks {
    struct subnet_rules rules;
    /* The subnets on which this node listens. */
    struct host_subnet {
        struct subnet subnet; /* with this host's address */
        uint32_t mbit_per_s;  /* 0: the interface is down or internal */
        bool is_internal;     /* for containers or VMs */
        bool is_advertised;
        bool has_default_route;
    } at[HOST_SUBNETS_MAX];
    size_t len;
    bool has_several; /* working interfaces that are not internal */
    /* The indexes of the interfaces that have subnets, all of which `rules` forbids. */
    uint32_t forbidden_zones[FORBIDDEN_ZONES_MAX];
    size_t forbidden_zones_len;
};

/* The subnet on which `remote` is a neighbour, or NULL. */
const struct host_subnet *path_subnet(const struct host_networks *h,
                                      const struct addr *remote);

/* A link-local IPv6 address is also forbidden by its zone, unless a rule within fe80::/10 matches. */
bool path_is_forbidden(const struct host_networks *h,
                       const struct addr *remote);

/* Is `remote` a neighbour on a network that is allowed, even if that network is down? */
bool path_is_allowed_neighbour(const struct host_networks *h,
                               const struct addr *remote);

/* The lower rank is the better one. `is_secondary`: the peer advertises another of its interfaces.
 * The first difference decides:
 *
 *   1. the rules: listed subnets in their order, then unlisted ones, then forbidden ones
 *   2. not secondary
 *   3. on the subnet of an address that this node advertises
 *   4. the speed of the interface; that of the default route for an address behind a router
 *   5. a private address, because providers charge for public traffic
 *   6. a neighbour
 *   7. on the interface of the default route, which is not reserved for heartbeats
 *
 * Only the first two apply on a host with one network. */
uint64_t path_rank(const struct host_networks *h, const struct addr *remote,
                   bool is_secondary);
