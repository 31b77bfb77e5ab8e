/* Properties of network interfaces. The drivers are queried, because /sys may show another network
 * namespace. `fd` is any socket.
 *
 * Thread: any; no state. */
#pragma once

#include <net/if.h>
#include <stdbool.h>
#include <stdint.h>

bool interface_has_driver(int fd, const char *name, const char *driver);

/* The speed in Mbit/s, or 0 if it is unknown. A bridge has that of its fastest physical port. */
uint32_t interface_speed(int fd, const char *name);

/* The interface of the IPv4 default route, or else of the IPv6 one, or "". */
void interface_of_default_route(char out[static IF_NAMESIZE]);
