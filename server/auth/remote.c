#include "server/auth/remote.h"

#include <ifaddrs.h>
#include <limits.h>
#include <net/if.h>
#include <stdio.h>

#include "base/statefile.h"

#define PATH_SIZE (PATH_MAX + 16)
#define FILE_MAX 256

static enum err parse_address(char *line, void *arg)
{
    return addr_parse(line, arg, NULL) == ERR_OK ? ERR_OK : ERR_CORRUPT;
}

static const struct statefile remote_file = {
    .magic = "firn-remote", .version = 1, .parse_line = parse_address};

enum err remote_load(const char *data_dir, struct addr *out, struct errmsg *em)
{
    char path[PATH_SIZE];
    struct addr at = {0};
    enum err e;

    snprintf(path, sizeof path, "%s/remote", data_dir);
    e = statefile_read(&remote_file, path, &at, em);
    if (e != ERR_OK)
        return e;
    *out = at;
    return at.sa.sa_family != AF_UNSPEC ? ERR_OK : ERR_NOT_FOUND;
}

enum err remote_save(const char *data_dir, const struct addr *at)
{
    char path[PATH_SIZE], line[ADDR_TEXT_SIZE];
    struct buf text;
    enum err e;

    snprintf(path, sizeof path, "%s/remote", data_dir);
    buf_init(&text, FILE_MAX);
    e = statefile_header(&remote_file, &text);
    if (e == ERR_OK && at != NULL) {
        addr_format(at, line);
        e = buf_printf(&text, "%s\n", line);
    }
    if (e == ERR_OK)
        e = buf_save(&text, path);
    buf_clear(&text);
    return e;
}

static bool is_reachable(const struct ifaddrs *it, const struct addr *listen,
                         struct addr *out)
{
    return it->ifa_addr != NULL && (it->ifa_flags & IFF_UP) != 0 &&
           addr_from_sockaddr(it->ifa_addr, out) == ERR_OK &&
           addr_is_v6(out) == addr_is_v6(listen) && !addr_is_loopback(out) &&
           !(addr_is_v6(out) && IN6_IS_ADDR_LINKLOCAL(&out->in6.sin6_addr));
}

size_t remote_expand(const struct addr *listen,
                     struct addr out[static REMOTE_ADDRS_MAX])
{
    struct ifaddrs *all;
    size_t len = 0;

    out[0] = *listen;
    if (!addr_is_wildcard(listen) || getifaddrs(&all) != 0)
        return 1;
    for (const struct ifaddrs *it = all; it != NULL && len < REMOTE_ADDRS_MAX;
         it = it->ifa_next)
        if (is_reachable(it, listen, &out[len]))
            addr_set_port(&out[len++], addr_port(listen));
    freeifaddrs(all);
    return len;
}
