#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <inttypes.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/un.h>
#include <unistd.h>

#include "cli/cmd/doctor.h"
#include "cli/util/opts.h"

/* Checks that need no answer of the node. */
/* ---- clock --------------------------------------------------------------*/

void doctor_time(struct doctor *d)
{
    struct timex t = {.modes = 0}; /* only reads */

    if (adjtimex(&t) < 0)
        return;
    if ((t.status & STA_UNSYNC) != 0)
        doctor_say(d, DOCTOR_WARN, "time",
                   "Install and start chrony or systemd-timesyncd; for a "
                   "container, do that on the host.",
                   "the clock of this machine is not synchronized (NTP)");
    else
        doctor_say(d, DOCTOR_OK, "time", NULL,
                   "the clock of this machine is synchronized by NTP");
}

/* ---- socket buffers -----------------------------------------------------*/

/* The first number in a file of /proc. */
static bool read_number(const char *path, uint64_t *out)
{
    FILE *f = fopen(path, "re");
    bool is_read;

    if (f == NULL)
        return false;
    is_read = fscanf(f, "%" SCNu64, out) == 1;
    fclose(f);
    return is_read;
}

/* CAP_NET_ADMIN may exceed the ceilings. The lock of the data directory names
 * the process; a node that is started from here may what we may. */
static bool may_exceed(const struct doctor *d)
{
    const uint64_t net_admin = UINT64_C(1) << 12;
    char path[sizeof d->data_dir + 8], line[256];
    uint64_t pid = (uint64_t)getpid(), effective = 0;
    FILE *f;

    snprintf(path, sizeof path, "%s/lock", d->data_dir);
    if (d->node != NULL && !read_number(path, &pid))
        return false;
    snprintf(path, sizeof path, "/proc/%" PRIu64 "/status", pid);
    f = fopen(path, "re");
    if (f == NULL)
        return false;
    while (fgets(line, sizeof line, f) != NULL) {
        if (strncmp(line, "CapEff:", 7) == 0)
            effective = strtoull(line + 7, NULL, 16);
    }
    fclose(f);
    return (effective & net_admin) != 0;
}

void doctor_buffers(struct doctor *d)
{
    double want = doctor_number(d, "p2p.socket_buffer", 8.0 * 1024 * 1024);
    uint64_t rmem, wmem;
    char rtext[HUMAN_SIZE], wtext[HUMAN_SIZE], hint[200];

    if (!read_number("/proc/sys/net/core/rmem_max", &rmem) ||
        !read_number("/proc/sys/net/core/wmem_max", &wmem))
        return;
    if (((double)rmem >= want && (double)wmem >= want) || may_exceed(d)) {
        doctor_say(d, DOCTOR_OK, "buffers", NULL,
                   "the kernel allows the configured buffers for UDP sockets");
        return;
    }
    human_size(rmem, rtext);
    human_size(wmem, wtext);
    snprintf(
        hint, sizeof hint,
        "As root: `sysctl -w net.core.rmem_max=%.0f "
        "net.core.wmem_max=%.0f` (permanently: in a file in /etc/sysctl.d).",
        want, want);
    doctor_say(d, DOCTOR_WARN, "buffers", hint,
               "the kernel allows UDP sockets %s in and %s out, less than "
               "p2p.socket_buffer; fast transfers lose packets",
               rtext, wtext);
}

/* ---- multicast ----------------------------------------------------------*/

/* Is multicast of use, by the settings? */
static bool wants_multicast(const struct doctor *d)
{
    return strcmp(doctor_setting(d, "discovery.mdns.enabled"), "false") != 0 ||
           strcmp(doctor_setting(d, "discovery.lan.enabled"), "false") != 0;
}

static bool can_multicast(const struct ifaddrs *i)
{
    const unsigned need = IFF_UP | IFF_RUNNING | IFF_MULTICAST;

    return i->ifa_addr != NULL && (i->ifa_flags & need) == need &&
           (i->ifa_flags & IFF_LOOPBACK) == 0 &&
           (i->ifa_addr->sa_family == AF_INET ||
            i->ifa_addr->sa_family == AF_INET6);
}

/* Names of the interfaces that can, each once. */
static void find_interfaces(const struct ifaddrs *all, char *out, size_t cap)
{
    size_t used = 0;

    out[0] = '\0';
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        if (!can_multicast(i) || used + strlen(i->ifa_name) + 3 > cap)
            continue;
        /* The kernel lists addresses of an interface one after the other, but
         * by family; a name that is part of another one is rare and cheap. */
        if (strstr(out, i->ifa_name) != NULL)
            continue;
        used += (size_t)snprintf(out + used, cap - used, "%s%s",
                                 used > 0 ? ", " : "", i->ifa_name);
    }
}

void doctor_multicast(struct doctor *d)
{
    struct ifaddrs *all;
    char names[200];

    if (!wants_multicast(d) || getifaddrs(&all) != 0)
        return;
    find_interfaces(all, names, sizeof names);
    freeifaddrs(all);
    if (*names != '\0')
        doctor_say(d, DOCTOR_OK, "multicast", NULL, "possible on %s", names);
    else
        doctor_say(d, DOCTOR_WARN, "multicast",
                   "Nodes on the same network cannot discover each other; "
                   "connect them with `firn connect` or discovery.static.",
                   "no active interface supports multicast");
}

/* ---- disk ---------------------------------------------------------------*/

/* The directory, or the nearest above that is there: a node that never ran
 * makes it. */
static bool stat_disk(const struct doctor *d, struct statvfs *out)
{
    char path[sizeof d->data_dir], *slash;

    memcpy(path, d->data_dir, sizeof path);
    while (statvfs(path, out) != 0) {
        slash = strrchr(path, '/');
        if (slash == NULL || slash == path)
            return false;
        *slash = '\0';
    }
    return true;
}

static void say_bytes(struct doctor *d, const struct statvfs *s)
{
    uint64_t left = (uint64_t)s->f_bavail * s->f_frsize;
    uint64_t size = (uint64_t)s->f_blocks * s->f_frsize;
    bool is_little = left < UINT64_C(1) << 30;
    char text[HUMAN_SIZE];

    human_size(left, text);
    doctor_say(d, is_little ? DOCTOR_WARN : DOCTOR_OK, "disk",
               is_little ? "Move data_dir to a larger disk." : NULL,
               "%s free, %u%% of the disk at %s", text,
               human_percent(left, size), d->data_dir);
}

void doctor_space(struct doctor *d)
{
    struct statvfs s;
    bool is_little;

    if (*d->data_dir == '\0' || !stat_disk(d, &s))
        return;
    if (d->node == NULL)
        say_bytes(d, &s);
    /* Some file systems have no such ceiling, and say 0 of 0. */
    if (s.f_files == 0)
        return;
    is_little = s.f_favail < 10000;
    doctor_say(d, is_little ? DOCTOR_WARN : DOCTOR_OK, "inodes",
               is_little ? "Remove files, or choose another file system: each "
                           "blob needs two files."
                         : NULL,
               "%" PRIu64 " more files fit at %s", (uint64_t)s.f_favail,
               d->data_dir);
}

/* Why there is no node on this machine, and what would keep one from
 * starting. */
#define DEFAULT_P2P_LISTEN "0.0.0.0:8421,[::]:8421"

/* ---- settings -----------------------------------------------------------*/

/* The file is not read here: a node reads it. But where it is, what follows
 * may look at the wrong ports, and the wrong data. */
void doctor_config(struct doctor *d)
{
    const char *home = getenv("HOME");
    char own[512] = "";
    const char *files[2] = {own, "/etc/firn/firn.yaml"};

    if (home != NULL)
        snprintf(own, sizeof own, "%s/.config/firn/firn.yaml", home);
    for (size_t i = 0; i < 2; i++) {
        if (*files[i] == '\0' || access(files[i], F_OK) != 0)
            continue;
        doctor_say(d, DOCTOR_OK, "settings",
                   "`firn doctor` does not read this file: give its data_dir "
                   "with --data-dir DIR, its p2p.listen with FIRN_P2P_LISTEN.",
                   "a node started here reads %s; `firnd --check-config` "
                   "checks it",
                   files[i]);
        return;
    }
}

/* ---- the data directory -------------------------------------------------*/

static void say_unreadable(struct doctor *d, int why)
{
    if (why == ENOENT && access(d->data_dir, F_OK) == 0)
        doctor_say(d, DOCTOR_OK, "data_dir", NULL, "%s is not in use",
                   d->data_dir);
    else if (why == ENOENT)
        doctor_say(d, DOCTOR_OK, "data_dir", NULL,
                   "%s is not there yet; the node creates it", d->data_dir);
    else
        doctor_say(d, DOCTOR_WARN, "data_dir",
                   "It may belong to another user: run the command as that "
                   "user, or with sudo.",
                   "%s cannot be read: %s", d->data_dir, strerror(why));
}

static void say_locked(struct doctor *d, int fd)
{
    char pid[32] = {0}, hint[200];
    ssize_t n = pread(fd, pid, sizeof pid - 1, 0);

    pid[n > 0 ? strspn(pid, "0123456789") : 0] = '\0';
    snprintf(hint, sizeof hint,
             "The node runs, but not at this URL: `ss -ltnp | grep pid=%s,` "
             "shows its address; use it with --url.",
             *pid != '\0' ? pid : "PID");
    doctor_say(d, DOCTOR_FAIL, "data_dir", hint, "%s is in use by process %s",
               d->data_dir, *pid != '\0' ? pid : "(unknown)");
}

/* Held for an instant, and shared, so that two doctors do not meet; a node that
 * starts in this very instant would have to be started again. */
void doctor_lock(struct doctor *d)
{
    char path[sizeof d->data_dir + 8];
    int fd;

    if (*d->data_dir == '\0')
        return;
    snprintf(path, sizeof path, "%s/lock", d->data_dir);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        say_unreadable(d, errno);
        return;
    }
    if (flock(fd, LOCK_SH | LOCK_NB) == 0)
        doctor_say(d, DOCTOR_OK, "data_dir", NULL, "%s is not in use",
                   d->data_dir);
    else if (errno == EWOULDBLOCK)
        say_locked(d, fd);
    else
        say_unreadable(d, errno);
    close(fd);
}

/* ---- ports --------------------------------------------------------------*/

/* 0, or why it cannot be bound. */
static int try_bind(const struct addr *a, int type)
{
    int fd = socket(a->sa.sa_family, type | SOCK_CLOEXEC, 0), on = 1, why = 0;

    if (fd < 0)
        return errno;
    /* As the node does: connections that are over do not keep the port. */
    if (type == SOCK_STREAM)
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (addr_is_v6(a))
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
    if (bind(fd, &a->sa, addr_len(a)) != 0)
        why = errno;
    close(fd);
    return why;
}

static void check_port(struct doctor *d, const struct addr *a, int type,
                       const char *setting)
{
    bool is_tcp = type == SOCK_STREAM;
    char text[ADDR_TEXT_SIZE], hint[160];
    int why = try_bind(a, type);

    addr_format(a, text);
    if (why == 0) {
        doctor_say(d, DOCTOR_OK, "ports", NULL, "%s %s is free",
                   is_tcp ? "TCP" : "UDP", text);
        return;
    }
    /* A machine without IPv6 runs a node all the same. */
    if (why == EAFNOSUPPORT || why == EADDRNOTAVAIL) {
        doctor_say(d, DOCTOR_WARN, "ports", NULL, "%s %s: %s",
                   is_tcp ? "TCP" : "UDP", text, strerror(why));
        return;
    }
    snprintf(hint, sizeof hint,
             "`ss %s` shows which program uses it; choose another port with "
             "--%s=...",
             is_tcp ? "-ltnp" : "-lunp", setting);
    doctor_say(d, DOCTOR_FAIL, "ports", why == EADDRINUSE ? hint : NULL,
               "%s %s cannot be bound: %s", is_tcp ? "TCP" : "UDP", text,
               strerror(why));
}

static void check_udp(struct doctor *d)
{
    const char *env = getenv("FIRN_P2P_LISTEN");
    char list[512], *rest = list, *one;

    snprintf(list, sizeof list, "%s",
             env != NULL && *env != '\0' ? env : DEFAULT_P2P_LISTEN);
    while ((one = strsep(&rest, ",")) != NULL) {
        struct addr a;

        one += strspn(one, " ");
        if (addr_parse(one, &a, NULL) == ERR_OK)
            check_port(d, &a, SOCK_DGRAM, "p2p.listen");
        else
            doctor_say(d, DOCTOR_FAIL, "ports", NULL,
                       "FIRN_P2P_LISTEN: \"%s\" is not ip:port", one);
    }
}

void doctor_ports(struct doctor *d)
{
    if (d->http.sa.sa_family != AF_UNSPEC)
        check_port(d, &d->http, SOCK_STREAM, "http.listen");
    check_udp(d);
}

/* ---- Avahi --------------------------------------------------------------*/

void doctor_avahi(struct doctor *d)
{
    const struct sockaddr_un at = {.sun_family = AF_UNIX,
                                   .sun_path = "/run/avahi-daemon/socket"};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0)
        return;
    if (connect(fd, (const struct sockaddr *)&at, sizeof at) == 0)
        doctor_say(d, DOCTOR_OK, "mdns", NULL, "avahi-daemon is running");
    else
        doctor_say(d, DOCTOR_OK, "mdns", NULL,
                   "avahi-daemon is not running; it is optional");
    close(fd);
}

/* ---- limits -------------------------------------------------------------*/

void doctor_limits(struct doctor *d)
{
    struct rlimit r;

    if (getrlimit(RLIMIT_NOFILE, &r) != 0)
        return;
    if (r.rlim_max < 4096)
        doctor_say(d, DOCTOR_WARN, "files",
                   "Raise it in /etc/security/limits.conf, or LimitNOFILE= of "
                   "the unit.",
                   "a node started here may open %" PRIu64 " files at most",
                   (uint64_t)r.rlim_max);
    else
        doctor_say(d, DOCTOR_OK, "files", NULL,
                   "a node started here may open %" PRIu64 " files",
                   (uint64_t)r.rlim_max);
}
