/* firn doctor: check the node and this machine.
 *
 * The command prints the node's findings, and then runs the checks that only a
 * client can make. If no node responds, the checks look for what prevents its start. */
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <inttypes.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/addr.h"
#include "base/clock.h"
#include "base/interfaces.h"
#include "base/redact.h"
#include "cli/client/peer.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/verdict.h"
#include "cli/util/firewall.h"
#include "cli/util/human.h"
#include "cli/util/table.h"
#include "store/lock.h"

#define SERVICE_DATA_DIR "/var/lib/firn"

enum { CHECK_COLUMN = 6, TEXT_COLUMN = 17, STALL_S = 15 };

/* DOCTOR_NOTE occurs only on a terminal. Elsewhere, and with --strict, most notices are warnings. */
enum doctor_verdict {
    DOCTOR_OK,
    DOCTOR_NOTE,
    DOCTOR_WARN,
    DOCTOR_FAIL,
    DOCTOR_VERDICTS
};

struct doctor {
    struct cli *c;
    const struct opts *o;
    bool is_here;         /* the node is, or would be, on this machine */
    struct addr http;     /* is_here: where the URL leads */
    json_t *node;         /* GET /api/v1/node; NULL: no node answers */
    enum err answer;      /* why not */
    bool is_dir_closed;   /* to this user; `is_here` is then false */
    bool is_refused;      /* a node responds, but not to this caller */
    json_t *settings;     /* name: setting; NULL: not known */
    json_t *findings;     /* GET /api/v1/findings; NULL: not known */
    char data_dir[1024];  /* "" not known */
    bool has_service_dir; /* besides this user's `data_dir` */
    bool has_broken_service;
    bool has_networks_finding;
    size_t counts[DOCTOR_VERDICTS];
    enum err failed; /* of writing */
};

typedef void doctor_check_fn(struct doctor *d);

static const char *const verdicts[DOCTOR_VERDICTS] = {"ok", "note", "warn",
                                                      "fail"};

/* ---- findings ---- */

static void say_json(struct doctor *d, enum doctor_verdict v, const char *check,
                     const char *hint, const char *text)
{
    json_auto_t *line =
        json_pack("{s:s, s:s, s:s, s:s}", "check", check, "verdict",
                  verdicts[v], "text", text, "hint", hint);
    enum err e = line == NULL ? ERR_PROTO : cli_print_json(line);

    if (d->failed == ERR_OK)
        d->failed = e;
}

static void say_text(enum doctor_verdict v, const char *check, const char *hint,
                     const char *text)
{
    printf("%-*s%-*s", CHECK_COLUMN, verdicts[v], TEXT_COLUMN - CHECK_COLUMN,
           check);
    term_line(stdout, text);
    if (*hint == '\0')
        return;
    printf("%*s", TEXT_COLUMN, "");
    term_line(stdout, hint);
}

static bool is_for_terminal(const struct doctor *d)
{
    return term_is_tty(stdout) && !d->c->json;
}

static bool hides_passed(const struct doctor *d)
{
    return is_for_terminal(d) && !d->c->verbose;
}

/* The verdict of a passed check whose text the user should still read. */
static enum doctor_verdict remark(const struct doctor *d)
{
    return is_for_terminal(d) ? DOCTOR_NOTE : DOCTOR_OK;
}

/* Print one finding. `hint` says what to do; NULL or "": nothing. */
__attribute__((format(printf, 5, 6))) static void
doctor_say(struct doctor *d, enum doctor_verdict v, const char *check,
           const char *hint, const char *fmt, ...)
{
    char text[ERRMSG_MAX], clean[ERRMSG_MAX];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    redact_logins(text, sizeof text);
    /* Cutting may have left half a character, which JSON has no place for. */
    term_clean(text, clean, sizeof clean);
    d->counts[v]++;
    if (hint == NULL)
        hint = "";
    if ((d->c->quiet && v < DOCTOR_WARN) || (v == DOCTOR_OK && hides_passed(d)))
        return;
    if (d->c->json)
        say_json(d, v, check, hint, clean);
    else
        say_text(v, check, d->c->quiet ? "" : hint, clean);
    if (ferror(stdout) && d->failed == ERR_OK)
        d->failed = ERR_IO;
}

/* Lacking a privilege is no fault of the node, so this does not change the exit code. */
static void say_omitted(struct doctor *d, const char *checks, const char *why)
{
    doctor_say(d, remark(d), "omitted", "Run `sudo firn doctor`.",
               "not checked, because %s: %s", why, checks);
}

/* ---- questions to the node ---- */

static enum err doctor_get(struct doctor *d, const char *path,
                           struct http_reply *reply, struct errmsg *em)
{
    struct http_request rq = {
        .method = "GET", .path = path, .accept = "*/*", .stall_s = STALL_S};

    return http_send(d->c->http, &rq, reply, em);
}

/* A check does not apply if the node refuses its request. A missing response is a failure. */
static void note_failed_request(struct doctor *d, const struct errmsg *why)
{
    if (*d->c->problem == '\0')
        doctor_say(d, DOCTOR_FAIL, "node", "Run the command again.",
                   "a check was skipped: %.*s", (int)strcspn(why->text, "\n"),
                   why->text);
}

/* The result is NULL after a failure. */
static json_t *doctor_query(struct doctor *d, const char *path)
{
    struct errmsg why = {0};
    json_t *v = NULL;

    if (api_call(d->c, "GET", path, NULL, &v, &why) != ERR_OK)
        note_failed_request(d, &why);
    return v;
}

static enum err ask_node(struct doctor *d, struct errmsg *em)
{
    reply_auto_t reply = {0};
    enum err e = doctor_get(d, "/api/v1/node", &reply, em);

    if (e == ERR_OK) {
        e = api_problem(&reply, em);
        problem_read_code(&reply, d->c->problem);
        d->is_refused = strcmp(d->c->problem, "token_required") == 0 ||
                        strcmp(d->c->problem, "scope_missing") == 0 ||
                        strcmp(d->c->problem, "too_many_failures") == 0;
    }
    if (e == ERR_OK)
        e = api_parse(&reply, &d->node, em);
    return e;
}

static json_t *by_name(const json_t *items)
{
    json_t *out = json_object(), *v;
    size_t i;

    json_array_foreach(items, i, v)
    {
        (void)json_object_set(out, api_str(v, "name"), v);
    }
    return out;
}

static void ask_settings(struct doctor *d)
{
    json_auto_t *v = doctor_query(d, "/api/v1/config");

    if (v != NULL)
        d->settings = by_name(json_object_get(v, "items"));
}

/* Where a node that is started now would keep its data. */
static void guess_data_dir(struct doctor *d)
{
    const char *dir = opts_value(d->o, "data-dir"), *home = getenv("HOME");
    struct stat st;

    if (dir == NULL)
        dir = getenv("FIRN_DATA_DIR");
    if (dir != NULL && *dir == '\0')
        dir = NULL;
    if (dir == NULL && geteuid() == 0)
        dir = SERVICE_DATA_DIR;
    d->has_service_dir = dir == NULL && lstat(SERVICE_DATA_DIR, &st) == 0;
    if (dir != NULL)
        snprintf(d->data_dir, sizeof d->data_dir, "%s", dir);
    else if (home != NULL)
        snprintf(d->data_dir, sizeof d->data_dir, "%s/.local/share/firn", home);
}

/* ERR_OK also when no node answers; `em` then says why. */
static enum err ask_all(struct doctor *d, struct errmsg *em)
{
    enum err e = ask_node(d, em);

    d->answer = e;
    d->is_here = http_is_here(d->c->http, &d->http);
    if (e == ERR_CANCELLED || e == ERR_NOMEM)
        return e;
    if (e != ERR_OK) {
        if (!d->is_refused)
            guess_data_dir(d);
        return ERR_OK;
    }
    snprintf(d->data_dir, sizeof d->data_dir, "%s", api_data_dir(d->node));
    /* A forwarded port leads here and yet to another machine. */
    if (d->is_here && access(d->data_dir, F_OK) != 0) {
        d->is_dir_closed = errno == EACCES;
        d->is_here = false;
    }
    ask_settings(d);
    return ERR_OK;
}

static void clear_doctor(struct doctor *d)
{
    json_decref(d->node);
    json_decref(d->findings);
    json_decref(d->settings);
}

/* ---- settings ---- */

/* A setting of the node as it is written in the file; "" when not known. */
static const char *doctor_setting(const struct doctor *d, const char *name)
{
    return api_str(json_object_get(d->settings, name), "text");
}

/* A setting as a number; `otherwise` when not known. */
static double doctor_number(const struct doctor *d, const char *name,
                            double otherwise)
{
    const json_t *v =
        json_object_get(json_object_get(d->settings, name), "value");

    return json_is_number(v) ? json_number_value(v) : otherwise;
}

static bool doctor_has_p2p(const struct doctor *d)
{
    return strcmp(api_str(json_object_get(d->node, "p2p"), "state"),
                  "running") == 0;
}

/* ---- version ---- */

static void check_version(struct doctor *d)
{
    const char *theirs = api_str(d->node, "version");

    if (strcmp(theirs, FIRN_VERSION) == 0)
        doctor_say(d, DOCTOR_OK, "version", NULL, "firn and firnd are %s",
                   theirs);
    else
        doctor_say(
            d, DOCTOR_WARN, "version", "Install the same version of both.",
            "this is firn %s, the node is firnd %s", FIRN_VERSION, theirs);
}

/* ---- checks of this machine ---- */

/* Checks that need no answer of the node. */
/* ---- clock --------------------------------------------------------------*/

/* When is_here. */
static void doctor_time(struct doctor *d)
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

static void doctor_buffers(struct doctor *d)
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
    snprintf(hint, sizeof hint,
             "As root, run `sysctl -w net.core.rmem_max=%.0f "
             "net.core.wmem_max=%.0f`. To keep the values, put them in a file "
             "in /etc/sysctl.d.",
             want, want);
    doctor_say(
        d, DOCTOR_WARN, "buffers", hint,
        "the kernel limits UDP socket buffers to %s for receiving and %s for "
        "sending, less than p2p.socket_buffer; fast transfers lose packets",
        rtext, wtext);
}

/* ---- firewall -----------------------------------------------------------*/

static bool is_for_guests(const struct ifaddrs *i)
{
    struct interfaces devices;
    struct interface_info info;

    interfaces_read(&devices);
    info = interfaces_classify(&devices, i);
    interfaces_clear(&devices);
    return info.is_for_guests;
}

/* The interface at which other machines reach `ip`. NULL: the address is not on this machine, or
 * it belongs to loopback or to a bridge of containers or VMs. */
static const char *find_outer_interface(const struct ifaddrs *all,
                                        struct addr ip)
{
    addr_set_port(&ip, 0);
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        struct addr a;

        if (i->ifa_addr == NULL ||
            addr_from_sockaddr(i->ifa_addr, &a) != ERR_OK ||
            !addr_equal(&a, &ip))
            continue;
        return addr_is_loopback(&a) || is_for_guests(i) ? NULL : i->ifa_name;
    }
    return NULL;
}

/* Warns if the listener is blocked at all of the node's addresses. A port that is open on only
 * one network is the administrator's choice. */
static void check_listener(struct doctor *d, const struct firewall *f,
                           const struct ifaddrs *all,
                           const struct addr *listener, bool is_http)
{
    struct firewall_packet p = {.is_tcp = is_http, .port = addr_port(listener)};
    char advice[FIREWALL_ADVICE_SIZE], later_advice[FIREWALL_ADVICE_SIZE];
    const char *name = NULL;
    const json_t *v;
    size_t i;

    json_array_foreach(json_object_get(d->node, "addresses"), i, v)
    {
        const char *blocker;
        struct addr a;

        if (!json_is_string(v) ||
            addr_parse(json_string_value(v), &a, NULL) != ERR_OK)
            continue;
        addr_set_port(&a, p.port);
        p.is_v6 = addr_is_v6(&a);
        p.interface = find_outer_interface(all, a);
        if (p.interface == NULL || p.is_v6 != addr_is_v6(listener) ||
            !(addr_is_wildcard(listener) || addr_equal(&a, listener)))
            continue;
        blocker =
            firewall_find_block(f, &p, name == NULL ? advice : later_advice);
        if (blocker == NULL)
            return;
        name = name != NULL ? name : blocker;
    }
    if (name != NULL)
        doctor_say(
            d, DOCTOR_WARN, "firewall", advice, "%s blocks %s port %u, so %s",
            name, is_http ? "TCP" : "UDP", p.port,
            is_http
                ? "other machines cannot use the API or the dashboard"
                : "other nodes cannot open a direct connection to this node");
}

/* Only the first listener that other machines could reach is checked: the others usually have
 * the same port, and many sites close IPv6 on purpose. */
static void check_listeners(struct doctor *d, const struct firewall *f,
                            const struct ifaddrs *all, const json_t *listeners,
                            bool is_http)
{
    const json_t *v;
    struct addr a;
    size_t i;

    json_array_foreach(listeners, i, v)
    {
        if (json_is_string(v) &&
            addr_parse(json_string_value(v), &a, NULL) == ERR_OK &&
            !addr_is_loopback(&a)) {
            check_listener(d, f, all, &a, is_http);
            return;
        }
    }
}

static void doctor_firewall(struct doctor *d)
{
    struct ifaddrs *all;
    struct firewall f;

    if (!doctor_has_p2p(d) || http_is_forwarded(d->c->http) ||
        getifaddrs(&all) != 0)
        return;
    firewall_read(&f);
    if (f.nft == NULL && f.ufw == NULL && geteuid() != 0)
        say_omitted(d, "firewall", "only root can read the rules");
    check_listeners(
        d, &f, all,
        json_object_get(json_object_get(d->node, "p2p"), "listening"), false);
    check_listeners(d, &f, all, json_object_get(d->node, "http_listening"),
                    true);
    firewall_clear(&f);
    freeifaddrs(all);
}

/* ---- networks -----------------------------------------------------------*/

static bool has_several_networks(const struct doctor *d)
{
    const char *first = NULL, *name;
    bool has_several = false;
    struct ifaddrs *all;
    const json_t *v;
    struct addr a;
    size_t i;

    if (getifaddrs(&all) != 0)
        return false;
    json_array_foreach(json_object_get(d->node, "addresses"), i, v)
    {
        if (!json_is_string(v) ||
            addr_parse(json_string_value(v), &a, NULL) != ERR_OK ||
            (name = find_outer_interface(all, a)) == NULL)
            continue;
        first = first != NULL ? first : name;
        has_several |= strcmp(first, name) != 0;
    }
    freeifaddrs(all);
    return has_several;
}

static void doctor_networks(struct doctor *d)
{
    const char *rules = doctor_setting(d, "p2p.networks");

    if (json_object_get(d->settings, "p2p.networks") == NULL ||
        d->has_networks_finding || (*rules == '\0' && !has_several_networks(d)))
        return;
    if (*rules != '\0')
        doctor_say(d, DOCTOR_OK, "networks", NULL, "p2p.networks is %s", rules);
    else
        doctor_say(d, DOCTOR_OK, "networks",
                   "To prefer or forbid a subnet, set p2p.networks. `firn "
                   "peers` shows the addresses in use.",
                   "this host has several networks; the node prefers "
                   "advertised addresses, and then the faster interface");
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

static void doctor_multicast(struct doctor *d)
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
               "%s free, %u%% of the disk is left at %s", text,
               human_percent(left, size), d->data_dir);
}

static void doctor_space(struct doctor *d)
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
static void doctor_config(struct doctor *d)
{
    const char *home = getenv("HOME");
    char own[512] = "";
    const char *files[2] = {own, "/etc/firn/firn.yaml"};

    if (home != NULL)
        snprintf(own, sizeof own, "%s/.config/firn/firn.yaml", home);
    for (size_t i = 0; i < 2; i++) {
        if (*files[i] == '\0' || access(files[i], F_OK) != 0)
            continue;
        doctor_say(d, remark(d), "settings",
                   "`firn doctor` does not read this file. If the file sets "
                   "data_dir or p2p.listen, pass those values with --data-dir "
                   "DIR and FIRN_P2P_LISTEN.",
                   "a node started here reads %s; the file was not checked, "
                   "so run `firnd --check-config`",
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
                   "%s does not exist yet; the node will create it",
                   d->data_dir);
    else
        doctor_say(d, DOCTOR_WARN, "data_dir",
                   "The directory may belong to another user: run the command "
                   "as that user, or with sudo.",
                   "%s cannot be read: %s", d->data_dir, strerror(why));
}

static void say_locked(struct doctor *d, int fd)
{
    char pid[32] = {0}, hint[300];
    ssize_t n = pread(fd, pid, sizeof pid - 1, 0);

    pid[n > 0 ? strspn(pid, "0123456789") : 0] = '\0';
    snprintf(
        hint, sizeof hint,
        "The node runs, but not at this URL: `ss -ltnp | grep pid=%s,` "
        "shows its address; pass that address with --url. If the port "
        "was taken when the node started, free the port and restart the node.",
        *pid != '\0' ? pid : "PID");
    doctor_say(d, DOCTOR_FAIL, "data_dir",
               d->answer == ERR_TIMEOUT ? NULL : hint,
               "%s is in use by process %s", d->data_dir,
               *pid != '\0' ? pid : "(unknown)");
}

static void say_unlocked(struct doctor *d)
{
    char marker[sizeof d->data_dir + sizeof "/" RESTORE_PENDING];

    snprintf(marker, sizeof marker, "%s/" RESTORE_PENDING, d->data_dir);
    if (access(marker, F_OK) == 0)
        doctor_say(
            d, DOCTOR_FAIL, "data_dir",
            "The node refuses to start until you run `firn restore` again.",
            "a restore into %s has not finished", d->data_dir);
    else
        doctor_say(d, DOCTOR_OK, "data_dir", NULL, "%s is not in use",
                   d->data_dir);
}

/* Held for an instant, and shared, so that two doctors do not meet; a node that
 * starts in this very instant would have to be started again. */
static void doctor_lock(struct doctor *d)
{
    char path[sizeof d->data_dir + 8];
    int fd;

    if (d->has_service_dir)
        say_omitted(d, "data_dir and disk of " SERVICE_DATA_DIR,
                    "the command runs without root");
    if (*d->data_dir == '\0')
        return;
    snprintf(path, sizeof path, "%s/lock", d->data_dir);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        say_unreadable(d, errno);
        return;
    }
    if (flock(fd, LOCK_SH | LOCK_NB) == 0)
        say_unlocked(d);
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

static void doctor_ports(struct doctor *d)
{
    /* A suspended node still holds its ports. */
    if (d->answer == ERR_TIMEOUT)
        return;
    if (d->http.sa.sa_family != AF_UNSPEC)
        check_port(d, &d->http, SOCK_STREAM, "http.listen");
    check_udp(d);
}

/* ---- Avahi --------------------------------------------------------------*/

static void doctor_avahi(struct doctor *d)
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

static void doctor_limits(struct doctor *d)
{
    struct rlimit r;

    if (getrlimit(RLIMIT_NOFILE, &r) != 0)
        return;
    if (r.rlim_max < 4096)
        doctor_say(d, DOCTOR_WARN, "files",
                   "Raise the limit in /etc/security/limits.conf, or with "
                   "LimitNOFILE= in the systemd unit.",
                   "a node started here may open %" PRIu64 " files at most",
                   (uint64_t)r.rlim_max);
    else
        doctor_say(d, DOCTOR_OK, "files", NULL,
                   "a node started here may open %" PRIu64 " files",
                   (uint64_t)r.rlim_max);
}

/* ---- the findings of the node ---- */

/* A probe connects to the program, so only an administrator may request one. */
static enum err probe_service(const json_t *offer, void *arg)
{
    struct doctor *d = arg;
    const char *name = api_str(offer, "name");
    json_auto_t *v = NULL;
    path_auto_t p = {0};

    if (!api_flag(offer, "self"))
        return ERR_OK;
    path_start(&p, "/api/v1/services/");
    path_segment(&p, name);
    path_query(&p, "probe", "true");
    v = doctor_query(d, path_text(&p));
    if (*api_str(v, "problem") == '\0')
        return ERR_OK;
    d->has_broken_service = true;
    doctor_say(d, DOCTOR_WARN, "services",
               "Start the program, and let the node's account connect to it; "
               "or run `firn services rm`.",
               "the node cannot connect to %s at %s: %s", name,
               api_str(v, "address"), api_str(v, "problem"));
    return ERR_OK;
}

static void probe_services(struct doctor *d)
{
    struct errmsg why = {0};

    if (!http_is_forwarded(d->c->http) &&
        pages_walk_all(d->c, "/api/v1/services", probe_service, d, &why) !=
            ERR_OK &&
        *why.text != '\0')
        note_failed_request(d, &why);
}

static bool has(const json_t *finding, const char *field, const char *value)
{
    return strcmp(api_str(finding, field), value) == 0;
}

static bool is_running_rollout(const struct doctor *d, const json_t *f)
{
    return has(f, "code", "images_replicating") && is_for_terminal(d);
}

static bool is_finding(const struct doctor *d, const json_t *problem)
{
    const json_t *finding;
    size_t i;

    json_array_foreach(json_object_get(d->findings, "items"), i, finding)
    {
        if (has(finding, "code", api_str(problem, "code")))
            return true;
    }
    return false;
}

/* On a terminal, a check must not pass above a problem of its own that only the verdict has. */
static bool has_problem_in_verdict(const struct doctor *d, const char *check)
{
    const json_t *verdict = verdict_for_terminal(d->c, d->findings), *problem;
    size_t i;

    json_array_foreach(json_object_get(verdict, "problems"), i, problem)
    {
        if (has(problem, "check", check) && !is_finding(d, problem))
            return true;
    }
    return false;
}

/* Each deleted VM can leave a doubtful base, so that notice must not fail --strict. */
static enum doctor_verdict rate_finding(const struct doctor *d, const json_t *f)
{
    if (has(f, "severity", "ok") &&
        has_problem_in_verdict(d, api_str(f, "check")))
        return DOCTOR_NOTE;
    if (has(f, "severity", "ok"))
        return DOCTOR_OK;
    if (has(f, "code", "doubtful_bases"))
        return remark(d);
    if (has(f, "severity", "notice") && !opts_has(d->o, "strict") &&
        verdict_for_terminal(d->c, d->findings) != NULL)
        return DOCTOR_NOTE;
    return has(f, "severity", "critical") ? DOCTOR_FAIL : DOCTOR_WARN;
}

static bool has_health_line(const json_t *f)
{
    return has(f, "check", "health") || has(f, "component", "identity") ||
           has(f, "code", "not_joined");
}

static void say_finding(struct doctor *d, const json_t *f)
{
    bool is_unready = json_is_false(json_object_get(f, "ready"));
    const json_t *version;
    size_t i;

    if (is_running_rollout(d, f)) {
        doctor_say(d, DOCTOR_NOTE, "images", NULL, "a rollout is running: %s",
                   api_str(f, "text"));
        return;
    }
    if (has_health_line(f))
        doctor_say(d, is_unready ? DOCTOR_FAIL : DOCTOR_WARN, "health",
                   api_str(f, "cli_remedy"), "%s %s: %s",
                   api_str(f, "component"), is_unready ? "failed" : "degraded",
                   api_str(f, "problem"));
    if (!has(f, "check", "health") &&
        !(d->has_broken_service && has(f, "check", "services") &&
          has(f, "severity", "ok")))
        doctor_say(d, rate_finding(d, f), api_str(f, "check"),
                   api_str(f, "cli_remedy"), "%s", api_str(f, "text"));
    json_array_foreach(json_object_get(f, "versions"), i, version)
    {
        if (json_is_string(version))
            doctor_say(d, DOCTOR_WARN, "images", NULL, "%s is unreadable",
                       json_string_value(version));
    }
}

static void say_findings(struct doctor *d)
{
    struct errmsg why = {0};
    bool is_degraded = false;
    const json_t *finding, *v;
    char path[80];
    size_t i;

    probe_services(d);
    snprintf(path, sizeof path, "/api/v1/findings?passed=true&time=%" PRIu64,
             clock_wall_ms());
    if (verdict_read_findings(d->c, path, &d->findings, &why) != ERR_OK) {
        doctor_say(d, DOCTOR_FAIL, "findings",
                   "Run the command again, or read the node's log.",
                   "the node has not reported its findings: %.*s",
                   (int)strcspn(why.text, "\n"), why.text);
        return;
    }
    v = d->findings;
    json_array_foreach(json_object_get(v, "items"), i, finding)
    {
        /* The checks of the machine read the data directory, and would hang. */
        if (has(finding, "code", "disk_stalled") ||
            has(finding, "code", "disk_slow"))
            d->is_here = false;
        d->has_networks_finding |= has(finding, "check", "networks");
        is_degraded |=
            has_health_line(finding) || (has(finding, "component", "images") &&
                                         !is_running_rollout(d, finding));
    }
    if (!is_degraded)
        doctor_say(d, DOCTOR_OK, "health", NULL, "all components work");
    json_array_foreach(json_object_get(v, "items"), i, finding)
        say_finding(d, finding);
    if (api_u64(v, "omitted", 0) > 0 ||
        json_is_false(json_object_get(v, "complete")))
        doctor_say(d, DOCTOR_WARN, "findings",
                   "Fix the listed problems, and run the command again.",
                   "the list is incomplete");
}

/* ---- the verdict ---- */

/* A problem that is not a finding is not counted either, so it cannot change the exit code. */
static void say_verdict(const struct doctor *d, const json_t *verdict)
{
    const json_t *problem;
    size_t i;

    if (verdict_is_healthy(verdict) && d->c->quiet)
        return;
    if (verdict_is_healthy(verdict) &&
        d->counts[DOCTOR_WARN] + d->counts[DOCTOR_FAIL] > 0) {
        term_put(stdout, api_str(d->node, "name"));
        puts(" itself reports no problem, but some checks above have not "
             "passed");
        return;
    }
    verdict_print_state(verdict, api_str(d->node, "name"));
    putchar('\n');
    json_array_foreach(json_object_get(verdict, "problems"), i, problem)
    {
        if (is_finding(d, problem))
            continue;
        fputs("  ", stdout);
        term_line(stdout, verdict_problem_text(problem));
        fputs("  ", stdout);
        term_line(stdout, api_str(problem, "cli_remedy"));
    }
}

static void say_summary(const struct doctor *d)
{
    const json_t *verdict = verdict_for_terminal(d->c, d->findings);
    char notes[40] = "";

    if (d->counts[DOCTOR_NOTE] > 0)
        snprintf(notes, sizeof notes, "%zu with notes, ",
                 d->counts[DOCTOR_NOTE]);
    cli_note(d->c, "%zu ok, %s%zu with warnings, %zu failed%s",
             d->counts[DOCTOR_OK], notes, d->counts[DOCTOR_WARN],
             d->counts[DOCTOR_FAIL],
             hides_passed(d) && d->counts[DOCTOR_OK] > 0
                 ? "; --verbose lists all checks"
                 : "");
    if (verdict != NULL)
        say_verdict(d, verdict);
}

/* ---- the command ---- */

static doctor_check_fn *const of_machine[] = {
    doctor_space,    doctor_buffers,   doctor_firewall,
    doctor_networks, doctor_multicast, doctor_time,
};

static doctor_check_fn *const without_node[] = {
    doctor_config, doctor_lock, doctor_ports, doctor_avahi, doctor_limits,
};

static void run(struct doctor *d, doctor_check_fn *const *checks, size_t len)
{
    for (size_t i = 0; i < len; i++)
        checks[i](d);
}

static void say_node(struct doctor *d)
{
    char up[HUMAN_SIZE], label[PEER_LABEL_SIZE];
    struct peer_view self;

    peer_read(d->node, &self);
    peer_label(&self, label);
    human_duration(api_u64(d->node, "uptime_s", 0), up);
    doctor_say(d, DOCTOR_OK, "node", NULL, "%s answers at %s, up %s", label,
               http_base(d->c->http), up);
}

static void say_no_node(struct doctor *d, const struct errmsg *why)
{
    if (http_has_proxy_failed(d->c->http)) {
        doctor_say(d, DOCTOR_FAIL, "proxy", NULL, "%s", why->text);
        return;
    }
    if (d->answer != ERR_UNREACHABLE) {
        /* A wrong path in the URL also yields a problem of the node. */
        const char *advice = strcmp(d->c->problem, "route_not_found") != 0
                                 ? problem_advice(d->c->problem)
                                 : NULL;

        if (advice == NULL && d->answer == ERR_TIMEOUT && d->is_here)
            advice =
                "The process at that address is suspended or stuck; `ss "
                "-ltnp` names it. Resume it with `kill -CONT`, or restart it.";
        /* The message may bring advice of its own on a second line. */
        doctor_say(d, DOCTOR_FAIL, "node",
                   advice != NULL ? advice
                                  : "Check the URL in --url or FIRN_URL.",
                   "%.*s", (int)strcspn(why->text, "\n"), why->text);
        return;
    }
    doctor_say(d, DOCTOR_FAIL, "node",
               d->is_here ? "Start the node with `firnd`. If it is installed "
                            "as a service, use `systemctl restart firnd`."
                          : "Run `firn doctor` on that machine.",
               "no node answers at %s", http_base(d->c->http));
}

/* The node runs, so its ports and its data directory are rightly in use. Only its readiness is
 * public. A token that the node rejects is a fault; having none is not. */
static void say_refused(struct doctor *d, const struct errmsg *why)
{
    static const char hint[] = "Run `sudo firn doctor` on the node's machine, "
                               "or run `firn login` first. As root or the "
                               "node's account, set FIRN_DATA_DIR instead.";
    const struct http_login *login = http_login(d->c->http);
    struct errmsg cause = {0};
    reply_auto_t reply = {0};

    doctor_say(d, DOCTOR_OK, "node", NULL, "a node answers at %s",
               http_base(d->c->http));
    if (login->token[0] == '\0' || login->is_owner)
        doctor_say(
            d, DOCTOR_WARN, "login", hint,
            "most checks were skipped, because the node requires a login: its "
            "version and findings, and the disk, firewall, networks and clock");
    else
        doctor_say(d, DOCTOR_FAIL, "login", hint, "%.*s",
                   (int)strcspn(why->text, "\n"), why->text);
    if (doctor_get(d, "/readyz", &reply, &cause) != ERR_OK)
        doctor_say(d, DOCTOR_FAIL, "health", hint, "%.*s",
                   (int)strcspn(cause.text, "\n"), cause.text);
    else if (reply.status == 200)
        doctor_say(d, DOCTOR_OK, "health", NULL, "the node is ready");
    else
        doctor_say(d, DOCTOR_FAIL, "health", hint, "the node is not ready");
}

static enum err cmd_doctor(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    struct doctor d = {.c = c, .o = o};
    struct errmsg why = {0};
    enum err e = ask_all(&d, &why);

    if (e != ERR_OK) {
        *em = why;
        goto done;
    }
    if (d.node != NULL) {
        say_node(&d);
        check_version(&d);
        say_findings(&d);
    } else if (d.is_refused) {
        say_refused(&d, &why);
    } else {
        say_no_node(&d, &why);
        if (d.is_here)
            run(&d, without_node, sizeof without_node / sizeof *without_node);
    }
    if (d.is_here && !d.is_refused)
        run(&d, of_machine, sizeof of_machine / sizeof *of_machine);
    if (d.is_dir_closed)
        say_omitted(&d, "inodes, buffers, firewall, networks, multicast, time",
                    "this user cannot reach the data directory");
    say_summary(&d);
    e = d.failed;
    /* The problems are already printed; this sets the exit code. */
    if (e == ERR_OK && (d.counts[DOCTOR_FAIL] > 0 ||
                        (opts_has(o, "strict") && d.counts[DOCTOR_WARN] > 0)))
        e = ERR_REFUSED;
done:
    clear_doctor(&d);
    return e;
}

/* ---- options and help ---- */

static const struct opt doctor_options[] = {
    {"data-dir", 0, "DIR", OPT_FILES,
     "data directory of a node that does not respond"},
    {"strict", 0, NULL, OPT_NOTHING, "exit with 1 after a warning too"},
    {0},
};

const struct cmd doctor_commands[] = {
    {.name = "doctor",
     .synopsis = "",
     .summary = "find problems and suggest fixes",
     .help =
         "Check the node and its machine. Each check prints ok, warn or fail,\n"
         "and suggests a fix for a problem. The checks cover versions, access\n"
         "to the HTTP interface, UDP sockets, addresses and NAT, discovery,\n"
         "peers, clock, disk, limits and background tasks. As root, the\n"
         "command also checks whether firewalld, ufw or nftables blocks a "
         "port.\n"
         "Without root, it names the checks that it omits.\n"
         "\n"
         "On a terminal, the command only counts the checks that are ok;\n"
         "--verbose lists them too. The output ends with the node's verdict,\n"
         "as in the dashboard. A notice is then printed as note, except with\n"
         "--strict.\n"
         "\n"
         "If the node requires a login that you lack, the command checks only\n"
         "whether the node is ready.\n"
         "\n"
         "If no node responds on this machine, the command checks whether the\n"
         "data directory is in use and whether the ports are free. In that\n"
         "case, it takes the settings from the environment (such as\n"
         "FIRN_DATA_DIR and FIRN_P2P_LISTEN), or uses the defaults.\n"
         "\n"
         "With --json, each line is\n"
         "{\"check\",\"verdict\",\"text\",\"hint\"}. -q prints only problems.\n"
         "The exit code is 1 if a check fails. With --strict, it is also 1\n"
         "if a check warns, as it does when the cluster has no majority.",
     .options = doctor_options,
     .exec = cmd_doctor},
    {0},
};
