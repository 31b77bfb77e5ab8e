/* Port mapping: uses UPnP to request that the router forward a port to this node.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>

#include "base/addr.h"
#include "base/err.h"

/* Lease of a mapping, in seconds. */
#define PORT_MAP_S 3600

struct port_mapping {
    struct addr external; /* port 0: there is no mapping */
    bool is_permanent;    /* the mapping never expires; see port_unmap() */
    char control_url[512], service[128]; /* the router's UPnP endpoint */
};

/* Creates or renews a mapping to `own`, an address of p2p.listen. Blocks for
 * a few seconds. `out` is written only on success; otherwise `em` names the cause.
 *   ERR_NOT_FOUND    no router responds
 *   ERR_UNREACHABLE  the router has no public address
 *   ERR_REFUSED      the router refuses */
ERR_RESULT enum err port_map(const struct addr *own, struct port_mapping *out,
                             struct errmsg *em);

/* Deletes the mapping if it is permanent, because it would otherwise remain after the node
 * stops. A leased mapping expires by itself. Blocks for at most a few seconds. */
void port_unmap(const struct port_mapping *m);
