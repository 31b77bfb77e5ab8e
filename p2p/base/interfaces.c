#include "base/interfaces.h"

#include <net/if.h>

#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/rtnetlink.h>
#include <linux/sockios.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/addr.h"
#include "base/array.h"
#include "base/hex.h"

#define ROUTES_MAX 256  /* a router's table is too long to read on the loop */
#define DUMP_SIZE 32768 /* the kernel's limit for one part of a dump */
#define STACK_MAX 8 /* the kernel's limit for devices on top of each other */
#define UNKNOWN_MBIT_PER_S 1000
#define TUNNEL_MBIT_PER_S 1 /* it is slower than the network that carries it */

enum netdev_kind {
    NETDEV_CARD, /* also a bond, which reports the sum of its active cards */
    NETDEV_BRIDGE,
    NETDEV_STACKED, /* on one other device, like a VLAN */
    NETDEV_TUNNEL,
    NETDEV_PAIR, /* one end of a virtual cable */
    NETDEV_TAP,  /* leads to a program: a VM or a VPN */
    NETDEV_DUMMY,
    NETDEV_HOST_ONLY /* a switch for the VMs of a desktop hypervisor */
};

struct netdev {
    char name[IF_NAMESIZE];
    enum netdev_kind kind;
    uint32_t index;
    uint32_t master; /* the bridge or bond of which it is a port, or 0 */
    uint32_t link;   /* the lower device or other end in this namespace, or 0 */
    bool is_running;
    bool has_default_route;
    bool has_uplink;     /* it leads to other hosts, even if not at present */
    uint32_t mbit_per_s; /* of the fastest uplink that has a carrier */
};

/* ---- the list of devices --------------------------------------------------*/

static const struct {
    const char *name; /* as in `ip link add type NAME` */
    enum netdev_kind kind;
} kinds[] = {{"bridge", NETDEV_BRIDGE},    {"vlan", NETDEV_STACKED},
             {"macvlan", NETDEV_STACKED},  {"macvtap", NETDEV_STACKED},
             {"ipvlan", NETDEV_STACKED},   {"macsec", NETDEV_STACKED},
             {"vxlan", NETDEV_TUNNEL},     {"geneve", NETDEV_TUNNEL},
             {"ipip", NETDEV_TUNNEL},      {"sit", NETDEV_TUNNEL},
             {"ip6tnl", NETDEV_TUNNEL},    {"gre", NETDEV_TUNNEL},
             {"gretap", NETDEV_TUNNEL},    {"ip6gre", NETDEV_TUNNEL},
             {"ip6gretap", NETDEV_TUNNEL}, {"wireguard", NETDEV_TUNNEL},
             {"veth", NETDEV_PAIR},        {"netkit", NETDEV_PAIR},
             {"tun", NETDEV_TAP},          {"dummy", NETDEV_DUMMY}};

static bool has_prefix(const char *name, const char *prefix)
{
    return strncmp(name, prefix, strlen(prefix)) == 0;
}

struct attributes {
    const char *at; /* NULL: absent */
    size_t len;
};

/* Returns the payload of a netlink attribute. */
static struct attributes find_attribute(struct attributes in, unsigned type)
{
    struct rtattr a;

    for (size_t at = 0; at + sizeof a <= in.len; at += RTA_ALIGN(a.rta_len)) {
        memcpy(&a, in.at + at, sizeof a);
        if (a.rta_len < sizeof a || a.rta_len > in.len - at)
            break;
        if ((a.rta_type & (unsigned)NLA_TYPE_MASK) == type)
            return (struct attributes){in.at + at + sizeof a,
                                       a.rta_len - sizeof a};
    }
    return (struct attributes){0};
}

/* Leaves `out` unchanged if the attribute is absent or too long. */
static void copy_attribute(struct attributes in, unsigned type, void *out,
                           size_t size)
{
    struct attributes a = find_attribute(in, type);

    if (a.at != NULL && a.len <= size)
        memcpy(out, a.at, a.len);
}

static enum netdev_kind read_kind(const struct netdev *d, struct attributes in)
{
    char kind[32] = "";

    copy_attribute(find_attribute(in, IFLA_LINKINFO), IFLA_INFO_KIND, kind,
                   sizeof kind - 1);
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (strcmp(kind, kinds[i].name) == 0)
            return kinds[i].kind;
    /* The drivers of VirtualBox and VMware report no kind, but they choose the names. */
    return *kind == '\0' && (has_prefix(d->name, "vboxnet") ||
                             has_prefix(d->name, "vmnet"))
               ? NETDEV_HOST_ONLY
               : NETDEV_CARD;
}

static enum err add_device(struct interfaces *all, const char *message,
                           size_t len)
{
    struct ifinfomsg head;
    struct attributes in;
    struct netdev d = {0};

    if (len < sizeof head)
        return ERR_PROTO;
    memcpy(&head, message, sizeof head);
    in = (struct attributes){message + sizeof head, len - sizeof head};
    d.index = (uint32_t)head.ifi_index;
    d.is_running = (head.ifi_flags & IFF_RUNNING) != 0;
    copy_attribute(in, IFLA_IFNAME, d.name, sizeof d.name);
    copy_attribute(in, IFLA_MASTER, &d.master, sizeof d.master);
    if (find_attribute(in, IFLA_LINK_NETNSID).at == NULL)
        copy_attribute(in, IFLA_LINK, &d.link, sizeof d.link);
    d.kind = read_kind(&d, in);
    /* A container cannot see the card that it shares with its host. */
    if (d.kind == NETDEV_STACKED && d.link == 0)
        d.kind = NETDEV_CARD;
    if (ARRAY_GROW(all->at, all->len, all->cap) != ERR_OK)
        return ERR_NOMEM;
    all->at[all->len++] = d;
    return ERR_OK;
}

/* ERR_AGAIN: further parts follow. */
static enum err read_dump_part(int fd, struct interfaces *all)
{
    char part[DUMP_SIZE];
    ssize_t len = recv(fd, part, sizeof part, MSG_DONTWAIT);
    struct nlmsghdr h;

    if (len <= 0)
        return ERR_IO;
    for (size_t at = 0; at + sizeof h <= (size_t)len;
         at += NLMSG_ALIGN(h.nlmsg_len)) {
        enum err e;

        memcpy(&h, part + at, sizeof h);
        if (h.nlmsg_type == NLMSG_DONE)
            return ERR_OK;
        if (h.nlmsg_type != RTM_NEWLINK || h.nlmsg_len < sizeof h ||
            h.nlmsg_len > (size_t)len - at)
            return ERR_PROTO;
        e = add_device(all, part + at + sizeof h, h.nlmsg_len - sizeof h);
        if (e != ERR_OK)
            return e;
    }
    return ERR_AGAIN;
}

static enum err dump_devices(int fd, struct interfaces *all)
{
    const struct {
        struct nlmsghdr head;
        struct ifinfomsg filter;
    } request = {.head = {.nlmsg_len = sizeof request,
                          .nlmsg_type = RTM_GETLINK,
                          .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP}};
    enum err e = send(fd, &request, sizeof request, 0) < 0 ? ERR_IO : ERR_AGAIN;

    while (e == ERR_AGAIN)
        e = read_dump_part(fd, all);
    return e;
}

static int compare_indexes(const void *a, const void *b)
{
    const struct netdev *x = a, *y = b;

    return (x->index > y->index) - (x->index < y->index);
}

static struct netdev *find_by_index(const struct interfaces *all,
                                    uint32_t index)
{
    const struct netdev key = {.index = index};

    return bsearch(&key, all->at, all->len, sizeof key, compare_indexes);
}

/* Ignores the label of an alias, as in "eth0:1". */
static struct netdev *find_by_name(const struct interfaces *all,
                                   const char *name)
{
    size_t len = strcspn(name, ":");

    for (size_t i = 0; i < all->len; i++)
        if (strncmp(all->at[i].name, name, len) == 0 &&
            all->at[i].name[len] == '\0')
            return &all->at[i];
    return NULL;
}

/* The bridge of which `port` is a port, or NULL. `port` may be NULL. */
static struct netdev *find_bridge(const struct interfaces *all,
                                  const struct netdev *port)
{
    struct netdev *d = port != NULL ? find_by_index(all, port->master) : NULL;

    return d != NULL && d->kind == NETDEV_BRIDGE ? d : NULL;
}

/* The device at the bottom of a stack of VLANs, or else `d`. */
static struct netdev *find_base(const struct interfaces *all, struct netdev *d)
{
    for (int i = 0; i < STACK_MAX && d->kind == NETDEV_STACKED; i++) {
        struct netdev *lower = find_by_index(all, d->link);

        d = lower != NULL ? lower : d;
    }
    return d;
}

/* ---- uplinks --------------------------------------------------------------*/

/* `fd` is any socket. */
static uint32_t query_speed(int fd, const struct netdev *d)
{
    struct ethtool_cmd settings = {.cmd = ETHTOOL_GSET};
    struct ifreq request = {.ifr_data = (void *)&settings};
    uint32_t speed;

    if (d->kind == NETDEV_TUNNEL || d->kind == NETDEV_TAP)
        return TUNNEL_MBIT_PER_S;
    memcpy(request.ifr_name, d->name, sizeof d->name);
    if (ioctl(fd, SIOCETHTOOL, &request) != 0)
        return UNKNOWN_MBIT_PER_S;
    speed = (uint32_t)settings.speed_hi << 16 | settings.speed;
    return speed != 0 && speed != (uint32_t)SPEED_UNKNOWN ? speed
                                                          : UNKNOWN_MBIT_PER_S;
}

static void mark_uplink(int fd, struct netdev *d)
{
    d->has_uplink = true;
    d->mbit_per_s = d->is_running ? query_speed(fd, d) : 0;
}

/* A virtual port of a bridge belongs to a guest. Elsewhere, such a device is the card of this
 * container, or a VPN. */
static bool is_uplink(const struct interfaces *all, const struct netdev *d)
{
    if (d->kind == NETDEV_PAIR &&
        find_bridge(all, find_by_index(all, d->link)) != NULL)
        return false;
    if (d->kind == NETDEV_PAIR || d->kind == NETDEV_TAP ||
        d->kind == NETDEV_DUMMY)
        return find_bridge(all, d) == NULL;
    return d->kind == NETDEV_CARD || d->kind == NETDEV_TUNNEL;
}

/* Returns true if `to` has changed. Either device may be NULL. */
static bool inherit_uplink(struct netdev *to, const struct netdev *from)
{
    if (to == NULL || from == NULL || !from->has_uplink ||
        (to->has_uplink && to->mbit_per_s >= from->mbit_per_s))
        return false;
    to->has_uplink = true;
    to->mbit_per_s = from->mbit_per_s;
    return true;
}

/* Speeds only rise, so this ends even if cables between bridges form a cycle. */
static void propagate_uplinks(const struct interfaces *all)
{
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (size_t i = 0; i < all->len; i++) {
            struct netdev *d = &all->at[i];
            const struct netdev *link = find_by_index(all, d->link);

            if (d->kind == NETDEV_STACKED)
                has_changed |= inherit_uplink(d, link);
            else if (d->kind == NETDEV_PAIR)
                has_changed |= inherit_uplink(d, find_bridge(all, link));
            has_changed |= inherit_uplink(find_bridge(all, d), d);
        }
    }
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

/* The default route leads to other hosts even without a card, as through a VM that is a router. */
static void mark_default_route(int fd, const struct interfaces *all)
{
    char name[IF_NAMESIZE];
    struct netdev *d = NULL;

    if (find_default_route(false, name) || find_default_route(true, name))
        d = find_by_name(all, name);
    if (d == NULL)
        return;
    d->has_default_route = true;
    if (!d->has_uplink) {
        mark_uplink(fd, find_base(all, d));
        propagate_uplinks(all);
    }
}

void interfaces_read(struct interfaces *out)
{
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);

    *out = (struct interfaces){0};
    if (fd < 0)
        return;
    if (dump_devices(fd, out) == ERR_OK && out->len > 0) {
        qsort(out->at, out->len, sizeof *out->at, compare_indexes);
        for (size_t i = 0; i < out->len; i++)
            if (is_uplink(out, &out->at[i]))
                mark_uplink(fd, &out->at[i]);
        propagate_uplinks(out);
        mark_default_route(fd, out);
    } else {
        interfaces_clear(out);
    }
    close(fd);
}

void interfaces_clear(struct interfaces *all)
{
    free(all->at);
    *all = (struct interfaces){0};
}

/* ---- addresses ------------------------------------------------------------*/

/* Only its name tells the Ethernet device of a VPN from that of a guest. */
static bool is_ethernet_vpn(const struct netdev *d)
{
    return (d->kind == NETDEV_TAP || d->kind == NETDEV_PAIR) &&
           (has_prefix(d->name, "wg") || has_prefix(d->name, "tun") ||
            has_prefix(d->name, "zt"));
}

/* The network plugins of Kubernetes give their virtual devices private addresses without a subnet. */
static bool is_overlay_address(const struct netdev *d, const struct ifaddrs *i)
{
    struct addr a, mask;

    if ((d->kind != NETDEV_TUNNEL && d->kind != NETDEV_PAIR &&
         d->kind != NETDEV_DUMMY) ||
        d->has_default_route || i->ifa_netmask == NULL ||
        addr_from_sockaddr(i->ifa_addr, &a) != ERR_OK ||
        addr_from_sockaddr(i->ifa_netmask, &mask) != ERR_OK)
        return false;
    return addr_is_local(&a) &&
           (addr_is_v6(&a) ? mask.in6.sin6_addr.s6_addr[15] == UINT8_MAX
                           : mask.in.sin_addr.s_addr == UINT32_MAX);
}

struct interface_info interfaces_classify(const struct interfaces *all,
                                          const struct ifaddrs *i)
{
    const struct netdev *d = find_by_name(all, i->ifa_name);
    struct interface_info info = {.mbit_per_s = UNKNOWN_MBIT_PER_S,
                                  .is_vpn =
                                      (i->ifa_flags & IFF_POINTOPOINT) != 0};

    if (d != NULL) {
        info.is_vpn |= is_ethernet_vpn(d);
        info.is_for_guests =
            !d->has_uplink || (!info.is_vpn && is_overlay_address(d, i));
        info.is_bridge = d->kind == NETDEV_BRIDGE;
        info.has_default_route = d->has_default_route;
        if (d->has_uplink)
            info.mbit_per_s = d->mbit_per_s;
    }
    if (info.is_vpn)
        info.mbit_per_s = TUNNEL_MBIT_PER_S;
    if ((i->ifa_flags & IFF_RUNNING) == 0)
        info.mbit_per_s = 0;
    return info;
}

/* getifaddrs() does not report the flags of an address. */
void interface_list_temporary(struct temporary_addrs *out)
{
    FILE *f = fopen("/proc/self/net/if_inet6", "re");
    char hex[33] = "", flags[9];

    out->len = 0;
    if (f == NULL)
        return;
    while (out->len < TEMPORARY_ADDRS_MAX &&
           fscanf(f, "%32s %*s %*s %*s %8s %*s", hex, flags) == 2)
        if ((strtoul(flags, NULL, 16) & IFA_F_TEMPORARY) != 0 &&
            hex_parse(hex, sizeof hex - 1, &out->at[out->len]) == ERR_OK)
            out->len++;
    fclose(f);
}
