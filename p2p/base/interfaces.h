/* Classifies network interfaces by the cards below them and by the default route. The speed that a
 * bridge or its VLAN reports is useless, because the port of any guest claims 10 Gbit/s.
 *
 * The sources are netlink and the drivers, because /sys may show another network namespace.
 *
 * Thread: any; no state. */
#pragma once

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ifaddrs;

/* A snapshot of the host's network devices. */
struct interfaces {
    struct netdev *at; /* sorted by index */
    size_t len, cap;
};

/* After a failure the snapshot is empty, and each interface counts as a card of unknown speed. */
void interfaces_read(struct interfaces *out);
void interfaces_clear(struct interfaces *all);

struct interface_info {
    uint32_t mbit_per_s; /* an estimate; 0: no carrier */
    bool is_for_guests;  /* it leads only to containers or VMs */
    bool is_bridge;
    bool is_vpn;
    bool has_default_route; /* that of IPv4, or else that of IPv6 */
};

/* `i` is an entry of getifaddrs() with an IP address. */
struct interface_info interfaces_classify(const struct interfaces *all,
                                          const struct ifaddrs *i);

#define TEMPORARY_ADDRS_MAX 64

/* The addresses of the IPv6 privacy extensions (RFC 8981), which expire within days. */
struct temporary_addrs {
    struct in6_addr at[TEMPORARY_ADDRS_MAX];
    size_t len;
};

/* The list is empty if /proc cannot be read. */
void interface_list_temporary(struct temporary_addrs *out);
