#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "base/addr.h"
#include "base/err.h"
#include "base/interface_watch.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/rng.h"
#include "discovery/discovery_int.h"
#include "discovery/lan_core.h"
#include "discovery/lan_wire.h"
#include "discovery/quiet.h"

/* The sockets of the lan source: one per interface and family, joined to the
 * group of mDNS there.
 *
 * Each is bound to the group's address, not to the wildcard: so nothing that
 * was sent to us alone, from wherever, comes in, and nothing is taken away
 * from an avahi-daemon on the same port. Interfaces that are up and can
 * multicast are used; loopback, by IPv4 only, when there is no other.
 *
 * Thread: the loop. */
struct lan_links;
struct loop;

#define LAN_LINKS_MAX 64 /* more interfaces are left alone */

/* A datagram of the group. `is_local`: from a loopback address. The bytes are
 * borrowed for the call; no function of this file may be called but
 * lan_links_send(). */
typedef void lan_received_fn(const uint8_t *bytes, size_t len, bool is_local,
                             void *arg);

struct lan_links_config {
    struct loop *loop; /* borrowed */
    uint16_t port;
    const char *only; /* the one interface to use, NULL: see above; copied */
    lan_received_fn *received;
    void *arg;
};

/* Opens nothing yet. */
static enum err lan_links_new(const struct lan_links_config *cfg,
                              struct lan_links **out);
static void lan_links_free(struct lan_links *l); /* may be NULL */

/* Look which interfaces there are now; join new ones, leave those that have
 * gone. True when there are new ones. `em` says what did not work, else it is
 * left alone. */
static bool lan_links_scan(struct lan_links *l, struct errmsg *em);
static size_t lan_links_count(const struct lan_links *l);

/* Send to the group on each link. False: on one at least it did not go; `em`
 * says why. A link that is broken is left; the next scan may join it again. */
static bool lan_links_send(struct lan_links *l, const uint8_t *bytes,
                           size_t len, struct errmsg *em);

/* The lan source: feeds one core per generation from the sockets and one
 * timer, and sends what they ask for.
 *
 * 1. A scan joins the group wherever there is a network; it is repeated every
 *    second, and so finds what was plugged in, or freed, since.
 * 2. A datagram becomes an event of the core of its generation. What others
 *    answer goes to the host as a sighting.
 * 3. The core says when to ask and when to answer. Both datagrams lie ready:
 *    ours is built when our addresses change.
 *
 * A node of ours speaks both generations, so each is heard twice; as the old
 * one has no relay, its word counts only where the new one knows nothing. */
#define LAN_PORT 5353
#define QUIET_QUERY_MS 500
#define SCAN_EVERY_MS 1000
#define FIRN "firn/" /* begins the user data of our nodes */

struct lan {
    struct source_host *host;
    struct loop *loop;
    struct lan_links *links;
    struct lan_core *cores[LAN_GENS];
    uint64_t next_ms[LAN_GENS]; /* when each core wants to be called */
    struct timer *clock;
    struct timer *scan;
    struct lan_answer ours;
    struct buf queries[LAN_GENS];
    struct buf answers[LAN_GENS];
    uint64_t window_ms; /* this second of the ceiling on datagrams */
    unsigned in_window;
    bool is_looking;
    uint64_t looking_ms; /* when `is_looking` last changed */
};

static void send_all(struct lan *l, const struct buf *b)
{
    struct errmsg em = {0};

    if (!lan_links_send(l->links, b->ptr, b->len, &em))
        source_fault(l->host, DISCOVERY_FAULT_SEND, "%s", em.text);
}

/* A quiet node looks only for Firn nodes, and first tries the addresses that it knows. */
static bool may_query(const struct lan *l, enum lan_gen g)
{
    return !source_is_quiet(l->host) ||
           (g == LAN_NEW && l->is_looking &&
            loop_now_ms(l->loop) >= l->looking_ms + QUIET_QUERY_MS);
}

static void act(struct lan *l, enum lan_gen g, const struct lan_actions *acts)
{
    l->next_ms[g] = acts->next_ms;
    /* Without a link there is nobody to hear it. */
    if (lan_links_count(l->links) == 0)
        return;
    if (acts->query && may_query(l, g)) {
        source_ran(l->host);
        send_all(l, &l->queries[g]);
    }
    if (acts->answer) {
        send_all(l, &l->answers[g]);
        source_announced(l->host, lan_links_count(l->links) > 0);
    }
}

static void set_clock(struct lan *l)
{
    uint64_t now = loop_now_ms(l->loop), at = UINT64_MAX;

    for (size_t g = 0; g < LAN_GENS; g++)
        at = l->next_ms[g] < at ? l->next_ms[g] : at;
    timer_start(l->clock, at > now ? at - now : 0);
}

static void step(struct lan *l, enum lan_gen g, const struct lan_event *ev,
                 struct lan_actions *acts)
{
    lan_core_step(l->cores[g], loop_now_ms(l->loop), ev, acts);
    act(l, g, acts);
    set_clock(l);
}

static void step_both(struct lan *l, enum lan_event_kind kind, bool is_on)
{
    const struct lan_event ev = {.kind = kind, .is_on = is_on};
    struct lan_actions acts;

    for (size_t g = 0; g < LAN_GENS; g++)
        step(l, (enum lan_gen)g, &ev, &acts);
}

/* Only Firn nodes search for a sparing node, and they all read the new generation. */
static void step_announce(struct lan *l)
{
    struct lan_event ev = {.kind = LAN_EVENT_ANNOUNCE,
                           .is_sparing = source_is_sparing(l->host)};
    struct lan_actions acts;

    for (size_t g = 0; g < LAN_GENS; g++) {
        ev.is_on = l->ours.node.len > 0 && (g == LAN_NEW || !ev.is_sparing);
        step(l, (enum lan_gen)g, &ev, &acts);
    }
}

static void on_clock(struct timer *t, void *arg)
{
    struct lan *l = arg;

    (void)t;
    step_both(l, LAN_EVENT_TIME, false);
}

/* What came in. */

/* "firn/<version> <name>" is what our nodes say of themselves; others say what
 * they like. */
static void report(struct lan *l, struct lan_answer *a, uint64_t ttl_ms)
{
    char *name = a->data, *version = NULL;

    if (strncmp(a->data, FIRN, strlen(FIRN)) == 0) {
        version = a->data + strlen(FIRN);
        name = version + strcspn(version, " ");
        if (*name != '\0')
            *name++ = '\0';
    }
    source_seen(l->host, &a->node, name, version, ttl_ms);
}

static void on_answer(struct lan *l, struct lan_answer *a)
{
    const struct lan_event ev = {.kind = LAN_EVENT_ANSWER, .id = &a->node.id};
    struct lan_actions acts;

    if (node_id_equal(&a->node.id, &l->ours.node.id)) {
        source_seen(l->host, &a->node, NULL, NULL, 0);
        return;
    }
    step(l, a->gen, &ev, &acts);
    if (acts.is_full)
        source_fault(l->host, DISCOVERY_FAULT_LIMIT,
                     "too many nodes were discovered; some are ignored");
    else if (a->gen == LAN_NEW ||
             !lan_core_knows(l->cores[LAN_NEW], &a->node.id))
        report(l, a, acts.ttl_ms);
}

static bool is_too_many(struct lan *l)
{
    uint64_t now = loop_now_ms(l->loop);

    if (now - l->window_ms >= 1000) {
        l->window_ms = now;
        l->in_window = 0;
    }
    if (l->in_window == DISCOVERY_LAN_DATAGRAMS_PER_S) {
        l->in_window++; /* counted once a second */
        source_fault(l->host, DISCOVERY_FAULT_LIMIT, NULL);
    }
    return l->in_window > DISCOVERY_LAN_DATAGRAMS_PER_S;
}

static void on_received(const uint8_t *bytes, size_t len, bool is_local,
                        void *arg)
{
    struct lan *l = arg;
    struct lan_msg msg;
    enum err e;

    if (is_too_many(l))
        return;
    l->in_window++;
    e = lan_wire_read(bytes, len, is_local, &msg);
    if (e == ERR_PROTO)
        source_fault(l->host, DISCOVERY_FAULT_MALFORMED, NULL);
    if (e != ERR_OK)
        return;
    for (size_t g = 0; g < LAN_GENS; g++) {
        const struct lan_event ev = {.kind = LAN_EVENT_QUERY};
        struct lan_actions acts;

        if (msg.asks[g])
            step(l, (enum lan_gen)g, &ev, &acts);
    }
    for (size_t i = 0; i < msg.answers_len; i++)
        on_answer(l, &msg.answers[i]);
}

/* Where we are. */

static void look_around(struct lan *l)
{
    struct errmsg em = {0};
    bool is_new = lan_links_scan(l->links, &em);

    if (lan_links_count(l->links) == 0) {
        source_announced(l->host, false);
        source_failed(l->host, DISCOVERY_FAULT_SOCKET,
                      "%s; retrying every second",
                      em.text[0] != '\0' ? em.text
                                         : "no network interface is up and "
                                           "has an address");
        return;
    }
    source_running(l->host);
    if (em.text[0] != '\0')
        source_fault(l->host, DISCOVERY_FAULT_SOCKET, "%s", em.text);
    if (is_new)
        step_announce(l);
}

static void on_scan(struct timer *t, void *arg)
{
    (void)t;
    look_around(arg);
}

/* What the host says. */

static enum err build(struct lan *l)
{
    for (size_t g = 0; g < LAN_GENS; g++) {
        enum err e;

        l->answers[g].len = 0;
        l->ours.gen = (enum lan_gen)g;
        e = lan_wire_answer(&l->answers[g], &l->ours, DISCOVERY_LAN_DATAGRAM);
        if (e != ERR_OK)
            return e;
    }
    return ERR_OK;
}

static void announce(void *self, const struct addr *addrs, size_t len)
{
    struct lan *l = self;
    struct node_addr *na = &l->ours.node;
    enum err e = ERR_OK;

    node_addr_init(na, &l->ours.node.id);
    for (size_t i = 0; e == ERR_OK && i < len; i++)
        e = node_addr_add(na, &addrs[i]);
    if (e == ERR_OK)
        e = build(l);
    if (e != ERR_OK) {
        node_addr_init(na, &l->ours.node.id);
        source_fault(l->host, DISCOVERY_FAULT_LIMIT,
                     "cannot announce this node: %s", err_text(e));
    }
    if (na->len == 0)
        source_announced(l->host, false);
    step_announce(l);
}

static void set_looking(void *self, bool is_looking)
{
    struct lan *l = self;

    l->is_looking = is_looking;
    l->looking_ms = loop_now_ms(l->loop);
    step_both(l, LAN_EVENT_LOOKING, is_looking);
}

/* Beginning and end. */

static void close_source(void *self)
{
    struct lan *l = self;

    if (l == NULL)
        return;
    lan_links_free(l->links);
    timer_free(l->clock);
    timer_free(l->scan);
    for (size_t g = 0; g < LAN_GENS; g++) {
        lan_core_free(l->cores[g]);
        buf_clear(&l->queries[g]);
        buf_clear(&l->answers[g]);
    }
    free(l);
}

static enum err open_gen(struct lan *l, enum lan_gen g)
{
    const struct lan_core_config cfg = {
        .seed = rng_u64(),
        /* Whoever speaks the old one asks all the time, and all of ours
         * speak the new one. */
        .is_eager = g == LAN_NEW,
        .answer_every_ms = LAN_GENS * 1000 / DISCOVERY_LAN_ANSWERS_PER_S,
        .max_peers = DISCOVERY_MAX_SIGHTINGS,
    };
    enum err e = lan_core_new(loop_now_ms(l->loop), &cfg, &l->cores[g]);

    return e == ERR_OK ? lan_wire_query(&l->queries[g], g) : e;
}

static enum err open_links(struct lan *l, const struct discovery_config *cfg,
                           const char *only)
{
    const struct lan_links_config links = {
        .loop = l->loop,
        .port = cfg->lan_port != 0 ? cfg->lan_port : LAN_PORT,
        .only = only,
        .received = on_received,
        .arg = l,
    };

    return lan_links_new(&links, &l->links);
}

static enum err open_parts(struct lan *l, const struct discovery_config *cfg,
                           const char *only)
{
    enum err e = open_links(l, cfg, only);

    for (size_t g = 0; e == ERR_OK && g < LAN_GENS; g++)
        e = open_gen(l, (enum lan_gen)g);
    if (e == ERR_OK)
        e = build(l);
    if (e == ERR_OK)
        e = timer_new(l->loop, on_clock, l, &l->clock);
    if (e == ERR_OK)
        e = timer_new(l->loop, on_scan, l, &l->scan);
    return e;
}

void *lan_open(struct source_host *host, const struct discovery_config *cfg,
               const char *only)
{
    struct lan *l = calloc(1, sizeof *l);

    if (l == NULL)
        return NULL;
    l->host = host;
    l->loop = cfg->loop;
    node_addr_init(&l->ours.node, cfg->id);
    snprintf(l->ours.data, sizeof l->ours.data, FIRN "%.63s %.63s",
             cfg->version, cfg->name);
    for (size_t g = 0; g < LAN_GENS; g++) {
        buf_init(&l->queries[g], DISCOVERY_LAN_DATAGRAM);
        buf_init(&l->answers[g], DISCOVERY_LAN_DATAGRAM);
    }
    if (open_parts(l, cfg, only) != ERR_OK) {
        close_source(l);
        return NULL;
    }
    timer_start_repeat(l->scan, SCAN_EVERY_MS);
    look_around(l);
    return l;
}

static void *open_everywhere(struct source_host *host,
                             const struct discovery_config *cfg)
{
    return lan_open(host, cfg, NULL);
}

const struct source_ops lan_source = {
    .kind = DISCOVERY_LAN,
    .open = open_everywhere,
    .close = close_source,
    .announce = announce,
    .set_looking = set_looking,
};

/* A scan makes the list of what should be there, closes links that are not on
 * it and opens those that are missing. Interfaces are told apart by their
 * index, so one that is made anew under an old name is a new one. */
#define READS_PER_WAKE_UP 64
#define GROUP_V4 "224.0.0.251"
#define GROUP_V6 "ff02::fb"

/* A place to join. */
struct lan_place {
    unsigned index;
    bool is_v6;
    bool is_loopback;
    char name[IF_NAMESIZE];
};

struct lan_link {
    uv_poll_t poll;
    struct list node;
    struct lan_links *owner;
    struct lan_place at;
    struct addr group;
    int fd;
};

struct lan_links {
    struct lan_links_config cfg;
    char only[IF_NAMESIZE];
    struct list links; /* struct lan_link */
    size_t count;
    size_t wanted; /* places at the last scan */
    struct interface_watch watch;
};

/* One socket. */

static bool set_int(int fd, int level, int option, int value)
{
    return setsockopt(fd, level, option, &value, sizeof value) == 0;
}

static bool join_v4(int fd, const struct lan_place *at,
                    const struct addr *group)
{
    struct ip_mreqn m = {.imr_multiaddr = group->in.sin_addr,
                         .imr_ifindex = (int)at->index};

    /* The kernel would look for an address that others can reach, and find
     * none there. */
    if (at->is_loopback)
        m.imr_address.s_addr = htonl(INADDR_LOOPBACK);
    return set_int(fd, IPPROTO_IP, IP_MULTICAST_ALL, 0) &&
           set_int(fd, IPPROTO_IP, IP_MULTICAST_TTL, 255) &&
           set_int(fd, IPPROTO_IP, IP_MULTICAST_LOOP, 1) &&
           setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &m, sizeof m) == 0 &&
           setsockopt(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &m, sizeof m) == 0;
}

static bool join_v6(int fd, const struct lan_place *at,
                    const struct addr *group)
{
    struct ipv6_mreq m = {.ipv6mr_multiaddr = group->in6.sin6_addr,
                          .ipv6mr_interface = at->index};

    return set_int(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, 255) &&
           set_int(fd, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, 1) &&
           set_int(fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, (int)at->index) &&
           setsockopt(fd, IPPROTO_IPV6, IPV6_JOIN_GROUP, &m, sizeof m) == 0;
}

/* Several programs may listen to the group, if each of them says so first. */
static bool share_port(int fd, bool is_v6)
{
    return set_int(fd, SOL_SOCKET, SO_REUSEADDR, 1) &&
           set_int(fd, SOL_SOCKET, SO_REUSEPORT, 1) &&
           (!is_v6 || set_int(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1));
}

/* A socket, or -1 with errno and what it was about. */
static int open_socket(const struct lan_place *at, const struct addr *group,
                       const char **doing)
{
    int fd = socket(group->sa.sa_family,
                    SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int error;

    *doing = "open a socket";
    if (fd < 0)
        return -1;
    *doing = "listen";
    if (share_port(fd, at->is_v6) &&
        bind(fd, &group->sa, addr_len(group)) == 0) {
        *doing = "join the multicast group";
        if (at->is_v6 ? join_v6(fd, at, group) : join_v4(fd, at, group))
            return fd;
    }
    error = errno;
    close(fd);
    errno = error;
    return -1;
}

/* Is there an address of ours that we would send from? IPv6 addresses take a
 * second or two before they may be used. */
static bool has_source(const struct lan_place *at, const struct addr *group)
{
    int fd;
    bool is_ok;

    if (!at->is_v6)
        return true;
    fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    is_ok = fd >= 0 && connect(fd, &group->sa, addr_len(group)) == 0;
    if (fd >= 0)
        close(fd);
    return is_ok;
}

static struct addr group_of(const struct lan_place *at, uint16_t port)
{
    struct addr a;
    enum err e =
        addr_parse(at->is_v6 ? "[" GROUP_V6 "]:0" : GROUP_V4 ":0", &a, NULL);

    if (e != ERR_OK)
        abort(); /* a constant of ours */
    addr_set_port(&a, port);
    if (at->is_v6)
        a.in6.sin6_scope_id = at->index;
    return a;
}

/* One link. */

static void on_closed(uv_handle_t *h)
{
    free(h->data);
}

static void close_link(struct lan_link *k)
{
    list_remove(&k->node);
    k->owner->count--;
    uv_poll_stop(&k->poll);
    close(k->fd);
    uv_close((uv_handle_t *)&k->poll, on_closed);
}

/* False: nothing waits. */
static bool receive_one(struct lan_link *k)
{
    uint8_t bytes[DISCOVERY_LAN_DATAGRAM];
    struct addr from = {0};
    socklen_t from_len = sizeof from;
    ssize_t n =
        recvfrom(k->fd, bytes, sizeof bytes, MSG_TRUNC, &from.sa, &from_len);

    if (n < 0)
        return errno == EINTR;
    /* Longer ones exist on this port, but nobody sends them to us. */
    if ((size_t)n <= sizeof bytes)
        k->owner->cfg.received(bytes, (size_t)n, addr_is_loopback(&from),
                               k->owner->cfg.arg);
    return true;
}

static void on_poll(uv_poll_t *p, int status, int events)
{
    struct lan_link *k = p->data;

    (void)events;
    if (status < 0) {
        close_link(k);
        return;
    }
    /* A send inside may find the link broken and close it. */
    for (int i = 0; i < READS_PER_WAKE_UP; i++)
        if (!list_is_linked(&k->node) || !receive_one(k))
            break;
}

static void fail(struct errmsg *em, const struct lan_place *at, uint16_t port,
                 const char *doing, int error)
{
    err_set(em, "UDP port %u, %s on %s: cannot %s: %s%s", port,
            at->is_v6 ? "IPv6" : "IPv4", at->name, doing,
            err_text(err_from_errno(error)),
            error == EADDRINUSE ? "; stop the program that has bound the port "
                                  "exclusively (see ss -lunp)"
                                : "");
}

static bool open_link(struct lan_links *l, const struct lan_place *at,
                      struct errmsg *em)
{
    const struct addr group = group_of(at, l->cfg.port);
    const char *doing;
    struct lan_link *k;

    if (!has_source(at, &group))
        return false;
    k = calloc(1, sizeof *k);
    if (k == NULL) {
        err_set(em, "%s", err_text(ERR_NOMEM));
        return false;
    }
    k->owner = l;
    k->at = *at;
    k->group = group;
    k->poll.data = k;
    k->fd = open_socket(at, &k->group, &doing);
    if (k->fd < 0) {
        fail(em, at, l->cfg.port, doing, errno);
        free(k);
        return false;
    }
    if (uv_poll_init(loop_uv(l->cfg.loop), &k->poll, k->fd) != 0) {
        fail(em, at, l->cfg.port, "watch the socket", errno);
        close(k->fd);
        free(k);
        return false;
    }
    uv_poll_start(&k->poll, UV_READABLE, on_poll);
    list_push_back(&l->links, &k->node);
    l->count++;
    return true;
}

/* All of them. */

static bool is_same(const struct lan_place *a, const struct lan_place *b)
{
    return a->index == b->index && a->is_v6 == b->is_v6;
}

static bool is_wanted(const struct lan_links *l, const struct ifaddrs *i,
                      bool loopback)
{
    const unsigned up = IFF_UP | IFF_RUNNING;

    if (i->ifa_addr == NULL || (i->ifa_flags & up) != up ||
        (i->ifa_addr->sa_family != AF_INET &&
         i->ifa_addr->sa_family != AF_INET6))
        return false;
    if (l->only[0] != '\0' && strcmp(l->only, i->ifa_name) != 0)
        return false;
    /* Loopback is not said to multicast, but does, in IPv4. */
    if ((i->ifa_flags & IFF_LOOPBACK) != 0)
        return loopback && i->ifa_addr->sa_family == AF_INET;
    return !loopback && (i->ifa_flags & IFF_MULTICAST) != 0;
}

static size_t list_places(const struct lan_links *l, const struct ifaddrs *all,
                          bool loopback,
                          struct lan_place out[static LAN_LINKS_MAX])
{
    size_t n = 0;

    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        struct lan_place p = {0};
        size_t k = 0;

        if (!is_wanted(l, i, loopback))
            continue;
        p.index = if_nametoindex(i->ifa_name);
        p.is_v6 = i->ifa_addr->sa_family == AF_INET6;
        p.is_loopback = (i->ifa_flags & IFF_LOOPBACK) != 0;
        snprintf(p.name, sizeof p.name, "%s", i->ifa_name);
        while (k < n && !is_same(&out[k], &p))
            k++;
        /* Index 0: it went while we looked. */
        if (k == n && n < LAN_LINKS_MAX && p.index != 0)
            out[n++] = p;
    }
    return n;
}

static size_t find_places(const struct lan_links *l,
                          struct lan_place out[static LAN_LINKS_MAX])
{
    struct ifaddrs *all = NULL;
    size_t n;

    if (getifaddrs(&all) != 0)
        return 0;
    n = list_places(l, all, false, out);
    if (n == 0)
        n = list_places(l, all, true, out);
    freeifaddrs(all);
    return n;
}

static bool has_place(const struct lan_place *places, size_t len,
                      const struct lan_place *p)
{
    for (size_t i = 0; i < len; i++)
        if (is_same(&places[i], p))
            return true;
    return false;
}

static bool has_link(const struct lan_links *l, const struct lan_place *p)
{
    LIST_FOREACH (it, tmp, &l->links)
        if (is_same(&LIST_ENTRY(it, struct lan_link, node)->at, p))
            return true;
    return false;
}

static bool lan_links_scan(struct lan_links *l, struct errmsg *em)
{
    struct lan_place places[LAN_LINKS_MAX];
    bool is_new = false;
    size_t n;

    if (!interface_watch_check(&l->watch) && l->count == l->wanted &&
        l->count > 0)
        return false;
    n = l->wanted = find_places(l, places);
    LIST_FOREACH (it, tmp, &l->links) {
        struct lan_link *k = LIST_ENTRY(it, struct lan_link, node);

        if (!has_place(places, n, &k->at))
            close_link(k);
    }
    for (size_t i = 0; i < n; i++)
        if (!has_link(l, &places[i]) && open_link(l, &places[i], em))
            is_new = true;
    return is_new;
}

static size_t lan_links_count(const struct lan_links *l)
{
    return l->count;
}

static bool lan_links_send(struct lan_links *l, const uint8_t *bytes,
                           size_t len, struct errmsg *em)
{
    bool is_sent = true;

    LIST_FOREACH (it, tmp, &l->links) {
        struct lan_link *k = LIST_ENTRY(it, struct lan_link, node);
        ssize_t n =
            sendto(k->fd, bytes, len, 0, &k->group.sa, addr_len(&k->group));

        if (n >= 0)
            continue;
        fail(em, &k->at, l->cfg.port, "send to the group", errno);
        is_sent = false;
        if (errno != EAGAIN && errno != ENOBUFS && errno != EINTR)
            close_link(k);
    }
    return is_sent;
}

static enum err lan_links_new(const struct lan_links_config *cfg,
                              struct lan_links **out)
{
    struct lan_links *l = calloc(1, sizeof *l);

    if (l == NULL)
        return ERR_NOMEM;
    l->cfg = *cfg;
    if (cfg->only != NULL)
        snprintf(l->only, sizeof l->only, "%s", cfg->only);
    list_init(&l->links);
    *out = l;
    return ERR_OK;
}

static void lan_links_free(struct lan_links *l)
{
    if (l == NULL)
        return;
    LIST_FOREACH (it, tmp, &l->links)
        close_link(LIST_ENTRY(it, struct lan_link, node));
    interface_watch_clear(&l->watch);
    free(l);
}
