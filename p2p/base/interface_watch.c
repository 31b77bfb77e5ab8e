#include "base/interface_watch.h"

#include <errno.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>
#include <unistd.h>

static void open_watch(struct interface_watch *w)
{
    const struct sockaddr_nl groups = {
        .nl_family = AF_NETLINK,
        .nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR};

    w->fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    w->is_open = w->fd >= 0;
    if (w->is_open &&
        bind(w->fd, (const struct sockaddr *)&groups, sizeof groups) != 0)
        interface_watch_clear(w);
}

bool interface_watch_check(struct interface_watch *w)
{
    char byte;

    if (w->is_open && recv(w->fd, &byte, 1, MSG_DONTWAIT) < 0 &&
        errno == EAGAIN)
        return false;
    /* A new socket discards any number of notifications, and any error. */
    interface_watch_clear(w);
    open_watch(w);
    return true;
}

void interface_watch_clear(struct interface_watch *w)
{
    if (w->is_open)
        close(w->fd);
    w->is_open = false;
}
