#include "server/nat/port_map.h"

#include <miniupnpc/miniupnpc.h>
#include <miniupnpc/upnpcommands.h>
#include <miniupnpc/upnperrors.h>
#include <stdio.h>
#include <string.h>

#define DISCOVER_MS 2000
#define TTL 2
#define PORTS 10 /* consecutive ports to try if one is taken */

/* Error codes of AddPortMapping. */
#define PORT_TAKEN 718
#define ONLY_PERMANENT_LEASES 725

/* The highest return value of UPNP_GetValidIGD() that means a router was found. */
#define LAST_ROUTER_RESULT (MINIUPNPC_API_VERSION >= 18 ? 3 : 2)

struct router {
    struct UPNPUrls urls;
    struct IGDdatas data;
    char lan_address[64]; /* the local address that faces the router */
};

static int find_router(struct UPNPDev *found, struct router *r)
{
#if MINIUPNPC_API_VERSION >= 18
    char outside[64];

    return UPNP_GetValidIGD(found, &r->urls, &r->data, r->lan_address,
                            sizeof r->lan_address, outside, sizeof outside);
#else
    return UPNP_GetValidIGD(found, &r->urls, &r->data, r->lan_address,
                            sizeof r->lan_address);
#endif
}

/* 100.64.0.0/10, which providers use for their own NAT (RFC 6598). */
static bool is_carrier_nat(const struct addr *a)
{
    return !addr_is_v6(a) &&
           (ntohl(a->in.sin_addr.s_addr) & 0xffc00000) == 0x64400000;
}

/* Some routers that are behind a second NAT report a private external address; other routers in
 * that position report no address at all. */
static enum err get_public_address(const struct router *r, struct addr *out,
                                   struct errmsg *em)
{
    char ip[40] = "";

    if (UPNP_GetExternalIPAddress(r->urls.controlURL, r->data.first.servicetype,
                                  ip) != 0 ||
        addr_parse_dialable(ip, out, NULL) != ERR_OK) {
        err_set(em, "the router has no public address: it is offline, or "
                    "behind a second NAT, where UPnP cannot open a port");
        return ERR_UNREACHABLE;
    }
    if (!addr_is_local(out) && !is_carrier_nat(out))
        return ERR_OK;
    err_set(em,
            "the router is behind a second NAT (its external address %s is "
            "private), where UPnP cannot open a port; forward the port on "
            "both routers and set p2p.advertise",
            ip);
    return ERR_UNREACHABLE;
}

/* Returns 0 or an error code of UPnP. */
static int add_mapping(const struct router *r, unsigned own, unsigned external,
                       bool is_permanent)
{
    char inside[12], outside[12], lease[12];

    snprintf(inside, sizeof inside, "%u", own);
    snprintf(outside, sizeof outside, "%u", external);
    snprintf(lease, sizeof lease, "%d", is_permanent ? 0 : PORT_MAP_S);
    return UPNP_AddPortMapping(r->urls.controlURL, r->data.first.servicetype,
                               outside, inside, r->lan_address, "firn", "UDP",
                               NULL, lease);
}

static enum err request_port(const struct router *r, unsigned own,
                             struct port_mapping *m, struct errmsg *em)
{
    int rc = PORT_TAKEN;
    const char *why;

    for (unsigned port = own;
         port < own + PORTS && port <= UINT16_MAX && rc == PORT_TAKEN; port++) {
        rc = add_mapping(r, own, port, m->is_permanent);
        if (rc == ONLY_PERMANENT_LEASES && !m->is_permanent) {
            m->is_permanent = true;
            rc = add_mapping(r, own, port, true);
        }
        addr_set_port(&m->external, (uint16_t)port);
    }
    if (rc == 0)
        return ERR_OK;
    why = strupnperror(rc);
    err_set(em,
            "the router refuses to forward a port (UPnP error %d, %s); forward "
            "it by hand and set p2p.advertise",
            rc, why != NULL ? why : "unknown");
    return ERR_REFUSED;
}

static enum err use_router(const struct router *r, bool is_connected,
                           const struct addr *own, struct port_mapping *out,
                           struct errmsg *em)
{
    struct port_mapping m = {0};
    enum err e = get_public_address(r, &m.external, em);

    if (e == ERR_OK && !is_connected) {
        err_set(em, "the router reports that it has no connection to the "
                    "internet");
        e = ERR_UNREACHABLE;
    }
    if (e == ERR_OK)
        e = request_port(r, addr_port(own), &m, em);
    if (e != ERR_OK)
        return e;
    snprintf(m.control_url, sizeof m.control_url, "%s", r->urls.controlURL);
    snprintf(m.service, sizeof m.service, "%s", r->data.first.servicetype);
    *out = m;
    return ERR_OK;
}

enum err port_map(const struct addr *own, struct port_mapping *out,
                  struct errmsg *em)
{
    int error = 0, is_found;
    struct UPNPDev *found =
        upnpDiscover(DISCOVER_MS, NULL, NULL, 0, 0, TTL, &error);
    struct router r;
    enum err e;

    memset(&r, 0, sizeof r);
    is_found = found != NULL ? find_router(found, &r) : 0;
    if (is_found >= 1 && is_found <= LAST_ROUTER_RESULT) {
        e = use_router(&r, is_found == 1, own, out, em);
    } else {
        err_set(em, "no router responds to UPnP discovery");
        e = ERR_NOT_FOUND;
    }
    if (is_found > 0)
        FreeUPNPUrls(&r.urls);
    freeUPNPDevlist(found);
    return e;
}

void port_unmap(const struct port_mapping *m)
{
    char port[12];

    if (!m->is_permanent)
        return;
    snprintf(port, sizeof port, "%u", addr_port(&m->external));
    (void)UPNP_DeletePortMapping(m->control_url, m->service, port, "UDP", NULL);
}
