#include "quic/interfaces.h"

#include <netinet/in.h>

#include <linux/ethtool.h>
#include <linux/if_bridge.h>
#include <linux/sockios.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>

#define BRIDGE_PORTS_MAX 1024
#define ROUTES_MAX 256 /* a router's table is too long to read on the loop */

static int query(int fd, const char *name, unsigned long command, void *data)
{
    struct ifreq request = {.ifr_data = data};

    snprintf(request.ifr_name, sizeof request.ifr_name, "%s", name);
    return ioctl(fd, command, &request);
}

bool interface_has_driver(int fd, const char *name, const char *driver)
{
    struct ethtool_drvinfo info = {.cmd = ETHTOOL_GDRVINFO};

    return query(fd, name, SIOCETHTOOL, &info) == 0 &&
           strcmp(info.driver, driver) == 0;
}

static uint32_t reported_speed(int fd, const char *name)
{
    struct ethtool_cmd settings = {.cmd = ETHTOOL_GSET};
    uint32_t speed;

    if (query(fd, name, SIOCETHTOOL, &settings) != 0)
        return 0;
    speed = (uint32_t)settings.speed_hi << 16 | settings.speed;
    return speed != (uint32_t)SPEED_UNKNOWN ? speed : 0;
}

/* The ports of guests claim 10 Gbit/s, so they count only if the bridge has no other port. */
static uint32_t bridge_speed(int fd, const char *name)
{
    int ports[BRIDGE_PORTS_MAX] = {0};
    unsigned long args[4] = {BRCTL_GET_PORT_LIST, (uintptr_t)ports,
                             BRIDGE_PORTS_MAX};
    uint32_t fastest = 0;
    bool has_physical = false;

    (void)query(fd, name, SIOCDEVPRIVATE, args);
    for (size_t i = 0; i < BRIDGE_PORTS_MAX; i++) {
        struct ifreq port = {.ifr_ifindex = ports[i]};
        uint32_t speed;

        if (ports[i] == 0 || ioctl(fd, SIOCGIFNAME, &port) != 0 ||
            interface_has_driver(fd, port.ifr_name, "tun") ||
            interface_has_driver(fd, port.ifr_name, "veth"))
            continue;
        has_physical = true;
        speed = reported_speed(fd, port.ifr_name);
        fastest = speed > fastest ? speed : fastest;
    }
    return has_physical ? fastest : reported_speed(fd, name);
}

uint32_t interface_speed(int fd, const char *name)
{
    return interface_has_driver(fd, name, "bridge") ? bridge_speed(fd, name)
                                                    : reported_speed(fd, name);
}

/* The kernel lists routes with the same prefix by metric. */
static bool find_default_route(bool is_v6, char out[static IF_NAMESIZE])
{
    FILE *f = fopen(
        is_v6 ? "/proc/self/net/ipv6_route" : "/proc/self/net/route", "re");
    char line[256], mask[9];
    bool is_found = false;

    if (f == NULL)
        return false;
    for (int i = 0;
         i < ROUTES_MAX && !is_found && fgets(line, sizeof line, f) != NULL;
         i++) {
        int fields =
            is_v6 ? sscanf(line, "%*s %8s %*s %*s %*s %*s %*s %*s %*s %15s",
                           mask, out)
                  : sscanf(line, "%15s %*s %*s %*s %*s %*s %*s %8s", out, mask);

        is_found = fields == 2 && mask[strspn(mask, "0")] == '\0' &&
                   strcmp(out, "lo") != 0;
    }
    fclose(f);
    return is_found;
}

void interface_of_default_route(char out[static IF_NAMESIZE])
{
    if (!find_default_route(false, out) && !find_default_route(true, out))
        *out = '\0';
}
