/* Detects changes of the network interfaces and their addresses. A check is one system call,
 * whereas getifaddrs() copies every interface, and a hypervisor has one for each VM.
 *
 * Thread: any, one at a time for each watch. */
#pragma once

#include <stdbool.h>

/* Initialize with zeros. */
struct interface_watch {
    bool is_open;
    int fd;
};

/* May anything have changed since the previous call? The result is true for the first call, and
 * for every call if the system provides no notifications. */
bool interface_watch_check(struct interface_watch *w);

/* Close the descriptor. The next check counts as the first. */
void interface_watch_clear(struct interface_watch *w);
