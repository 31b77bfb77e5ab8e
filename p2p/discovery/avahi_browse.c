#include <assert.h>
#include <avahi-common/error.h>
#include <net/if.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "base/thread.h"
#include "discovery/avahi.h"
#include "discovery/discovery_int.h"

/* A client of avahi-daemon and its ends.
 *
 *     no bus ............... no client; another try after a while, at most 5 s
 *     bus, no daemon ....... the client waits, and is told when one comes
 *     daemon hangs ......... calls fail after 25 s; a new client after a while
 *     daemon or bus ends ... the client is of no more use; a new one at once,
 *                            and everything is browsed and published anew
 *
 * Callbacks of Avahi only note what happened. drive() acts on it, from the
 * thread's loop, so no call of Avahi is made inside another (but for freeing
 * a resolver). */
#define BACKOFF_MIN_MS 250
#define BACKOFF_MAX_MS 5000
/* A daemon that comes announces itself; this is for what cannot happen. */
#define WAIT_FOR_DAEMON_MS 30000
/* A daemon that is not there is known at once; one that hangs, much later. */
#define HANGS_MS 3000

/* ---- news ---- */

static void avahi_half_running(struct avahi_half *h)
{
    h->news.state = DISCOVERY_RUNNING;
    h->has_news = true;
}

static void avahi_half_failed(struct avahi_half *h, enum discovery_fault f,
                              const char *text)
{
    h->news.state = DISCOVERY_FAILED;
    h->news.why = f;
    h->news.is_absent = false;
    snprintf(h->news.text, sizeof h->news.text, "%s", text);
    h->has_news = true;
}

static void avahi_half_absent(struct avahi_half *h, const char *text)
{
    avahi_half_failed(h, DISCOVERY_FAULT_NO_DAEMON, text);
    h->news.is_absent = true;
}

void avahi_half_fault(struct avahi_half *h, enum discovery_fault f,
                      const char *fmt, ...)
{
    va_list args;

    h->news.faults[f]++;
    h->has_news = true;
    if (fmt == NULL)
        return;
    h->news.last = f;
    va_start(args, fmt);
    vsnprintf(h->news.fault_text, sizeof h->news.fault_text, fmt, args);
    va_end(args);
}

void avahi_half_announced(struct avahi_half *h, bool is_announced)
{
    h->news.has_announced = true;
    h->news.is_announced = is_announced;
    h->has_news = true;
}

static void avahi_half_ran(struct avahi_half *h)
{
    h->news.runs++;
    h->has_news = true;
}

/* What cannot be told now is kept, and grows by what comes. */
static void tell_news(struct avahi_half *h)
{
    struct avahi_word *w;

    if (!h->has_news)
        return;
    w = calloc(1, sizeof *w);
    if (w == NULL)
        return;
    w->kind = AVAHI_NEWS;
    w->news = h->news;
    if (!avahi_link_tell(h->link, w)) {
        free(w);
        return;
    }
    h->news = (struct avahi_news){.state = DISCOVERY_OFF};
    h->has_news = false;
}

/* ---- the client ---- */

/* Begin anew with another client, soon. */
static void avahi_half_broken(struct avahi_half *h)
{
    h->is_broken = true;
}

static void close_client(struct avahi_half *h)
{
    AvahiClient *client = h->client;

    h->client = NULL;
    h->is_connected = h->is_running = h->is_broken = false;
    avahi_publish_reset(h);
    avahi_browse_reset(h);
    /* Frees also the group, the browser and the resolvers; the daemon takes
     * our entry back when the connection closes. */
    if (client != NULL)
        avahi_client_free(client);
}

static void reopen_later(struct avahi_half *h, uint64_t now_ms)
{
    h->reopen_ms = now_ms + backoff_fail(&h->reopen, 0);
}

static const char *const no_daemon =
    "avahi-daemon is not running; install and start it, or set "
    "discovery.mdns.enabled=false";
static const char *const hangs = "avahi-daemon does not respond; restart it, "
                                 "or set discovery.mdns.enabled=false";

static void on_failure(struct avahi_half *h, int error)
{
    char text[256];

    h->is_broken = true;
    if (error == AVAHI_ERR_DISCONNECTED) {
        avahi_half_absent(h, no_daemon);
        return;
    }
    snprintf(
        text, sizeof text,
        "avahi-daemon: %s; check its log, or set discovery.mdns.enabled=false",
        avahi_strerror(error));
    avahi_half_failed(h, DISCOVERY_FAULT_NO_DAEMON, text);
}

bool avahi_half_call_failed(struct avahi_half *h, int error)
{
    switch (error) {
    case AVAHI_ERR_DISCONNECTED:
    case AVAHI_ERR_NO_DAEMON:
        on_failure(h, AVAHI_ERR_DISCONNECTED);
        return true;
    case AVAHI_ERR_DBUS_ERROR:
    case AVAHI_ERR_TIMEOUT:
        avahi_half_failed(h, DISCOVERY_FAULT_TIMEOUT, hangs);
        h->is_broken = true;
        return true;
    default:
        return false;
    }
}

static void on_client(AvahiClient *c, AvahiClientState state, void *arg)
{
    struct avahi_half *h = arg;

    switch (state) {
    case AVAHI_CLIENT_S_RUNNING:
        h->is_connected = h->is_running = true;
        h->publish.is_due = true;
        backoff_reset(&h->reopen);
        h->reopen_ms = UINT64_MAX;
        avahi_half_running(h);
        break;
    case AVAHI_CLIENT_S_REGISTERING:
    case AVAHI_CLIENT_S_COLLISION:
        h->is_connected = true;
        h->is_running = false;
        h->reopen_ms = UINT64_MAX;
        break;
    case AVAHI_CLIENT_CONNECTING:
        h->is_connected = h->is_running = false;
        break;
    case AVAHI_CLIENT_FAILURE:
        on_failure(h, avahi_client_errno(c));
        break;
    }
}

/* No client: there is no bus, or it would not have us. */
static void no_client(struct avahi_half *h, int error, uint64_t now_ms)
{
    char text[256];

    snprintf(
        text, sizeof text,
        "cannot reach avahi-daemon without the system bus (%s); install and "
        "start dbus and avahi-daemon, or set discovery.mdns.enabled=false",
        avahi_strerror(error));
    if (error == AVAHI_ERR_ACCESS_DENIED)
        avahi_half_failed(h, DISCOVERY_FAULT_NO_DAEMON, text);
    else
        avahi_half_absent(h, text);
    reopen_later(h, now_ms);
}

static void open_client(struct avahi_half *h, uint64_t now_ms)
{
    int error = AVAHI_ERR_FAILURE;
    bool has_hung;

    h->reopen_ms = UINT64_MAX;
    h->client = avahi_client_new(avahi_simple_poll_get(h->poll),
                                 AVAHI_CLIENT_NO_FAIL, on_client, h, &error);
    has_hung = clock_mono_ms() - now_ms > HANGS_MS;
    now_ms = clock_mono_ms();
    if (h->client == NULL) {
        h->is_connected = h->is_running = h->is_broken = false;
        if (has_hung) {
            avahi_half_failed(h, DISCOVERY_FAULT_TIMEOUT, hangs);
            reopen_later(h, now_ms);
        } else {
            no_client(h, error, now_ms);
        }
    } else if (!h->is_connected && has_hung) {
        /* It has its name on the bus all the time, so nobody tells us when it
         * comes to itself. */
        avahi_half_failed(h, DISCOVERY_FAULT_TIMEOUT, hangs);
        h->is_broken = true;
    } else if (!h->is_connected) {
        avahi_half_absent(h, no_daemon);
        h->reopen_ms = now_ms + WAIT_FOR_DAEMON_MS;
    }
}

/* ---- the thread ---- */

static void take_orders(struct avahi_half *h)
{
    struct mail *m = avahi_link_orders(h->link, &h->stop), *next;

    for (; m != NULL; m = next) {
        struct avahi_order *o = LIST_ENTRY(m, struct avahi_order, mail);

        next = m->next;
        memcpy(h->publish.addrs, o->addrs, sizeof h->publish.addrs);
        h->publish.addrs_len = o->len;
        h->publish.is_due = true;
        free(o);
    }
}

/* Act on all that was noted. Gives when to act again at the latest. */
static uint64_t drive(struct avahi_half *h)
{
    uint64_t now = clock_mono_ms(), next;

    if (h->is_broken) {
        close_client(h);
        reopen_later(h, now);
    }
    if (now >= h->reopen_ms) {
        close_client(h);
        open_client(h, now);
        now = clock_mono_ms();
    }
    next = avahi_publish_drive(h, now);
    next = min_u64(next, avahi_browse_drive(h, now));
    return h->is_broken ? now : min_u64(next, h->reopen_ms);
}

static int wait_ms(uint64_t until_ms)
{
    uint64_t now = clock_mono_ms();

    if (until_ms <= now)
        return 0;
    return (int)min_u64(until_ms - now, 60000);
}

/* Should not happen: poll() itself fails. Without it there is still the wish
 * to stop. */
static void wait_without_poll(struct avahi_half *h)
{
    struct pollfd p = {.fd = avahi_link_fd(h->link), .events = POLLIN};

    avahi_half_failed(h, DISCOVERY_FAULT_LIMIT,
                      "cannot poll the connection to avahi-daemon; free memory "
                      "or raise the resource limits of the process");
    h->is_broken = true;
    poll(&p, 1, BACKOFF_MAX_MS);
    take_orders(h);
}

static void on_order(AvahiWatch *w, int fd, AvahiWatchEvent events, void *arg)
{
    take_orders(arg);
}

static void free_half(struct avahi_half *h)
{
    if (h->poll != NULL)
        avahi_simple_poll_free(h->poll);
    avahi_browse_clear(&h->browse);
    free(h->node_name);
    free(h->version);
    free(h);
}

/* Avahi waits here for what the daemon says. Everywhere else the thread is
 * busy, in callbacks as well as in drive(). */
static int wait_in_poll(struct pollfd *fds, unsigned len, int timeout_ms,
                        void *arg)
{
    struct avahi_half *h = arg;
    int rc;

    if (clock_mono_ms() - h->busy_since_ms > HANGS_MS && h->is_running &&
        !h->is_broken)
        avahi_half_running(h); /* the loop has given it up meanwhile */
    tell_news(h);
    avahi_link_set_busy(h->link, false);
    rc = poll(fds, len, timeout_ms);
    avahi_link_set_busy(h->link, true);
    h->busy_since_ms = clock_mono_ms();
    return rc;
}

static void *run(void *arg)
{
    struct avahi_half *h = arg;
    struct avahi_link *link = h->link;

    h->busy_since_ms = clock_mono_ms();
    avahi_link_set_busy(link, true);
    while (!h->stop)
        if (avahi_simple_poll_iterate(h->poll, wait_ms(drive(h))) != 0)
            wait_without_poll(h);
    close_client(h);
    free_half(h);
    avahi_link_unref(link);
    return NULL;
}

static enum err new_half(struct avahi_link *link,
                         const struct discovery_config *cfg,
                         struct avahi_half **out)
{
    struct avahi_half *h = calloc(1, sizeof *h);
    const AvahiPoll *api;

    if (h == NULL)
        return ERR_NOMEM;
    backoff_init(&h->reopen, BACKOFF_MIN_MS, BACKOFF_MAX_MS);
    h->link = link;
    h->id = *cfg->id;
    avahi_browse_init(&h->browse);
    h->node_name = strdup(cfg->name);
    h->version = strdup(cfg->version);
    if (h->node_name == NULL || h->version == NULL) {
        free_half(h);
        return ERR_NOMEM;
    }
    h->poll = avahi_simple_poll_new();
    if (h->poll == NULL) {
        free_half(h);
        return ERR_LIMIT;
    }
    avahi_simple_poll_set_func(h->poll, wait_in_poll, h);
    api = avahi_simple_poll_get(h->poll);
    if (api->watch_new(api, avahi_link_fd(link), AVAHI_WATCH_IN, on_order, h) ==
        NULL) {
        free_half(h);
        return ERR_NOMEM;
    }
    avahi_publish_init(&h->publish, h);
    *out = h;
    return ERR_OK;
}

enum err avahi_half_start(struct avahi_link *link,
                          const struct discovery_config *cfg)
{
    struct avahi_half *h;
    enum err e = new_half(link, cfg, &h);

    if (e != ERR_OK)
        return e;
    if (thread_create_masked(NULL, run, h) != 0) {
        free_half(h);
        return ERR_LIMIT;
    }
    return ERR_OK;
}

/* The entries of others.
 *
 * 1. Avahi tells of an instance: a name, seen on one interface by one protocol.
 *    One node is several instances.
 * 2. Each gets a resolver, which is kept: it also tells of changes. There is a
 *    limit to them, the daemon's own; who gets none waits until one is free.
 * 3. What a resolver says is read into the instance: the TXT record, and the
 *    address and port it leads to. The id in TXT says whose instance it is.
 * 4. The node of that id becomes untold; telling merges its instances into one
 *    sighting, or says that it is lost when there is none any more.
 *
 * Addresses come from the TXT record and from the record of the machine. Only
 * the latter may be link-local, with the zone where it was heard. Loopback is
 * neither announced nor believed. */
#define RETRY_MAX_MS 60000

struct instance {
    struct list all;        /* in browse.instances */
    struct list unresolved; /* in browse.unresolved, while it has no resolver */
    struct avahi_half *h;
    AvahiIfIndex interface;
    AvahiProtocol protocol;
    char *name, *type, *domain;
    AvahiServiceResolver *resolver;
    uint64_t retry_ms; /* no resolver before */
    struct backoff backoff;
    bool is_counted; /* as one that found no free resolver */
    bool has_addr;
    struct addr addr;        /* where the entry leads to */
    struct txt txt;          /* has_id: it was resolved */
    struct avahi_node *node; /* of that id; NULL: not resolved, or too many */
};

struct avahi_node {
    struct list untold; /* in browse.untold, or in nothing */
    struct node_id id;
    size_t instances;
};

void avahi_browse_init(struct avahi_browse *b)
{
    list_init(&b->instances);
    list_init(&b->unresolved);
    list_init(&b->untold);
    map_init(&b->nodes, NODE_ID_LEN, DISCOVERY_MAX_SIGHTINGS);
}

/* ---- nodes ---- */

static void must_tell(struct avahi_half *h, struct avahi_node *n)
{
    if (!list_is_linked(&n->untold))
        list_push_back(&h->browse.untold, &n->untold);
}

static struct avahi_node *get_node(struct avahi_half *h,
                                   const struct node_id *id)
{
    struct avahi_node *n = map_get(&h->browse.nodes, id);

    if (n != NULL)
        return n;
    n = calloc(1, sizeof *n);
    if (n == NULL)
        return NULL;
    n->id = *id;
    if (map_set(&h->browse.nodes, id, n) != ERR_OK) {
        free(n);
        return NULL;
    }
    return n;
}

static void leave_node(struct instance *i)
{
    struct avahi_node *n = i->node;

    if (n == NULL)
        return;
    i->node = NULL;
    n->instances--;
    must_tell(i->h, n);
}

/* The instance was resolved, anew perhaps, and to another id perhaps. */
static void join_node(struct instance *i)
{
    struct avahi_node *n = get_node(i->h, &i->txt.id);

    if (n == NULL) {
        leave_node(i);
        avahi_half_fault(i->h, DISCOVERY_FAULT_LIMIT,
                         "too many nodes were discovered; some are ignored");
        return;
    }
    if (n != i->node) {
        leave_node(i);
        i->node = n;
        n->instances++;
    }
    must_tell(i->h, n);
}

/* More than NODE_ADDR_MAX hints help nobody: what does not fit is left out. */
static void merge(const struct instance *i, struct avahi_word *w)
{
    if (i->has_addr && node_addr_add(&w->seen.node, &i->addr) != ERR_OK)
        return;
    for (size_t a = 0; a < i->txt.addrs_len; a++)
        if (node_addr_add(&w->seen.node, &i->txt.addrs[a]) != ERR_OK)
            return;
    if (i->txt.name[0] != '\0')
        memcpy(w->seen.name, i->txt.name, sizeof w->seen.name);
    if (i->txt.version[0] != '\0')
        memcpy(w->seen.version, i->txt.version, sizeof w->seen.version);
}

static struct avahi_word *make_word(struct avahi_half *h,
                                    const struct avahi_node *n)
{
    struct avahi_word *w = calloc(1, sizeof *w);

    if (w == NULL)
        return NULL;
    if (n->instances == 0) {
        w->kind = AVAHI_LOST;
        w->lost = n->id;
        return w;
    }
    w->kind = AVAHI_SEEN;
    node_addr_init(&w->seen.node, &n->id);
    LIST_FOREACH (it, tmp, &h->browse.instances) {
        const struct instance *i = LIST_ENTRY(it, struct instance, all);

        if (i->node == n)
            merge(i, w);
    }
    return w;
}

/* False: no more can be told now. */
static bool tell_node(struct avahi_half *h, struct avahi_node *n)
{
    struct avahi_word *w = make_word(h, n);

    if (w == NULL || !avahi_link_tell(h->link, w)) {
        free(w);
        return false;
    }
    list_remove(&n->untold);
    if (n->instances == 0) {
        map_remove(&h->browse.nodes, &n->id);
        free(n);
    }
    return true;
}

static void tell_nodes(struct avahi_half *h)
{
    LIST_FOREACH (it, tmp, &h->browse.untold) {
        if (!tell_node(h, LIST_ENTRY(it, struct avahi_node, untold)))
            return;
    }
}

/* ---- instances ---- */

/* `is_open`: the client is, so the resolver is ours to free. */
static void free_instance(struct instance *i, bool is_open)
{
    struct avahi_browse *b = &i->h->browse;

    if (i->resolver != NULL) {
        b->resolvers--;
        if (is_open)
            avahi_service_resolver_free(i->resolver);
    }
    leave_node(i);
    list_remove(&i->all);
    list_remove(&i->unresolved);
    b->instances_len--;
    free(i->name);
    free(i->type);
    free(i->domain);
    free(i);
}

static struct instance *find_instance(struct avahi_half *h,
                                      AvahiIfIndex interface,
                                      AvahiProtocol protocol, const char *name,
                                      const char *domain)
{
    LIST_FOREACH (it, tmp, &h->browse.instances) {
        struct instance *i = LIST_ENTRY(it, struct instance, all);

        if (i->interface == interface && i->protocol == protocol &&
            strcmp(i->name, name) == 0 && strcmp(i->domain, domain) == 0)
            return i;
    }
    return NULL;
}

static struct instance *new_instance(struct avahi_half *h, const char *name,
                                     const char *type, const char *domain)
{
    struct instance *i = calloc(1, sizeof *i);

    if (i == NULL)
        return NULL;
    backoff_init(&i->backoff, AVAHI_RETRY_MS, RETRY_MAX_MS);
    i->name = strdup(name);
    i->type = strdup(type);
    i->domain = strdup(domain);
    if (i->name == NULL || i->type == NULL || i->domain == NULL) {
        free(i->name);
        free(i->type);
        free(i->domain);
        free(i);
        return NULL;
    }
    i->h = h;
    list_push_back(&h->browse.instances, &i->all);
    list_push_back(&h->browse.unresolved, &i->unresolved);
    h->browse.instances_len++;
    return i;
}

static void on_new(struct avahi_half *h, AvahiIfIndex interface,
                   AvahiProtocol protocol, const char *name, const char *type,
                   const char *domain)
{
    struct instance *i = NULL;

    if (find_instance(h, interface, protocol, name, domain) != NULL)
        return;
    if (h->browse.instances_len < DISCOVERY_MDNS_INSTANCES)
        i = new_instance(h, name, type, domain);
    if (i == NULL) {
        avahi_half_fault(h, DISCOVERY_FAULT_LIMIT,
                         "too many entries of " AVAHI_SERVICE
                         " are on the network; some are ignored");
        return;
    }
    i->interface = interface;
    i->protocol = protocol;
}

static void on_browser(AvahiServiceBrowser *b, AvahiIfIndex interface,
                       AvahiProtocol protocol, AvahiBrowserEvent event,
                       const char *name, const char *type, const char *domain,
                       AvahiLookupResultFlags flags, void *arg)
{
    struct avahi_half *h = arg;
    struct instance *i;

    switch (event) {
    case AVAHI_BROWSER_NEW:
        if ((flags & AVAHI_LOOKUP_RESULT_OUR_OWN) == 0)
            on_new(h, interface, protocol, name, type, domain);
        break;
    case AVAHI_BROWSER_REMOVE:
        i = find_instance(h, interface, protocol, name, domain);
        if (i != NULL)
            free_instance(i, true);
        break;
    case AVAHI_BROWSER_ALL_FOR_NOW:
        avahi_half_ran(h);
        break;
    case AVAHI_BROWSER_CACHE_EXHAUSTED:
        break;
    case AVAHI_BROWSER_FAILURE:
        avahi_half_call_failed(h, avahi_client_errno(h->client));
        avahi_half_broken(h);
        break;
    }
}

/* ---- resolving ---- */

static bool read_address(const AvahiAddress *from, uint16_t port,
                         AvahiIfIndex interface, struct addr *out)
{
    struct sockaddr_in in = {.sin_family = AF_INET};
    struct sockaddr_in6 in6 = {.sin6_family = AF_INET6};
    struct sockaddr *sa = (struct sockaddr *)&in;
    bool is_link_local = false;

    if (from->proto == AVAHI_PROTO_INET6) {
        sa = (struct sockaddr *)&in6;
        memcpy(&in6.sin6_addr, from->data.ipv6.address, 16);
        is_link_local = IN6_IS_ADDR_LINKLOCAL(&in6.sin6_addr);
        if (is_link_local)
            in6.sin6_scope_id = interface > 0 ? (uint32_t)interface : 0;
    } else {
        in.sin_addr.s_addr = from->data.ipv4.address;
    }
    if (addr_from_sockaddr(sa, out) != ERR_OK)
        return false;
    addr_set_port(out, port);
    if (is_link_local)
        return port != 0 && in6.sin6_scope_id != 0;
    return txt_may_tell(out);
}

static void on_found(struct instance *i, const AvahiAddress *a, uint16_t port,
                     AvahiStringList *list)
{
    struct avahi_half *h = i->h;
    size_t wrong = 0;

    txt_init(&i->txt);
    for (; list != NULL; list = avahi_string_list_get_next(list))
        if (txt_read(&i->txt, avahi_string_list_get_text(list),
                     avahi_string_list_get_size(list)) == ERR_PARSE)
            wrong++;
    i->has_addr = a != NULL && read_address(a, port, i->interface, &i->addr);
    backoff_reset(&i->backoff);
    if (wrong > 0 || !i->txt.has_id)
        avahi_half_fault(h, DISCOVERY_FAULT_MALFORMED,
                         i->txt.has_id ? NULL
                                       : "an entry of " AVAHI_SERVICE
                                         " on the network has no id");
    if (i->txt.has_id)
        join_node(i);
    else
        leave_node(i);
}

static void drop_resolver(struct instance *i)
{
    struct avahi_browse *b = &i->h->browse;

    avahi_service_resolver_free(i->resolver);
    i->resolver = NULL;
    b->resolvers--;
    i->retry_ms = clock_mono_ms() + backoff_fail(&i->backoff, 0);
    list_push_back(&b->unresolved, &i->unresolved);
}

static void on_resolver(AvahiServiceResolver *r, AvahiIfIndex interface,
                        AvahiProtocol protocol, AvahiResolverEvent event,
                        const char *name, const char *type, const char *domain,
                        const char *host_name, const AvahiAddress *a,
                        uint16_t port, AvahiStringList *txt,
                        AvahiLookupResultFlags flags, void *arg)
{
    struct instance *i = arg;

    if (event == AVAHI_RESOLVER_FOUND) {
        on_found(i, a, port, txt);
        return;
    }
    avahi_half_fault(i->h, DISCOVERY_FAULT_TIMEOUT, NULL);
    drop_resolver(i);
}

/* False: no more of them now. */
static bool resolve(struct instance *i)
{
    struct avahi_half *h = i->h;
    struct avahi_browse *b = &h->browse;
    int error;

    if (b->resolvers < DISCOVERY_MDNS_RESOLVERS)
        i->resolver = avahi_service_resolver_new(
            h->client, i->interface, i->protocol, i->name, i->type, i->domain,
            i->protocol, 0, on_resolver, i);
    if (i->resolver != NULL) {
        b->resolvers++;
        list_remove(&i->unresolved);
        return true;
    }
    error = avahi_client_errno(h->client);
    if (b->resolvers < DISCOVERY_MDNS_RESOLVERS &&
        error != AVAHI_ERR_TOO_MANY_OBJECTS &&
        !avahi_half_call_failed(h, error)) {
        /* Its own fault: a name that cannot be resolved. */
        i->retry_ms = clock_mono_ms() + RETRY_MAX_MS;
        avahi_half_fault(h, DISCOVERY_FAULT_MALFORMED, NULL);
        return true;
    }
    if (!i->is_counted && !h->is_broken)
        avahi_half_fault(
            h, DISCOVERY_FAULT_LIMIT,
            "too many entries of " AVAHI_SERVICE
            " are on the network for avahi-daemon to resolve them all");
    i->is_counted = true;
    return false;
}

/* Those that a failure made wait stand behind those that came since, so all
 * are looked at. */
static uint64_t resolve_due(struct avahi_half *h, uint64_t now_ms)
{
    uint64_t next = UINT64_MAX;

    LIST_FOREACH (it, tmp, &h->browse.unresolved) {
        struct instance *i = LIST_ENTRY(it, struct instance, unresolved);

        if (i->retry_ms <= now_ms && !resolve(i))
            return UINT64_MAX;
        if (i->resolver == NULL && i->retry_ms < next)
            next = i->retry_ms;
    }
    return next;
}

/* ---- what the half calls ---- */

uint64_t avahi_browse_drive(struct avahi_half *h, uint64_t now_ms)
{
    struct avahi_browse *b = &h->browse;
    uint64_t next = UINT64_MAX;

    if (h->is_connected && !h->is_broken) {
        if (b->browser == NULL)
            b->browser = avahi_service_browser_new(
                h->client, AVAHI_IF_UNSPEC, AVAHI_PROTO_UNSPEC, AVAHI_SERVICE,
                NULL, 0, on_browser, h);
        if (b->browser == NULL) {
            avahi_half_call_failed(h, avahi_client_errno(h->client));
            avahi_half_broken(h);
        } else {
            next = resolve_due(h, now_ms);
        }
    }
    tell_nodes(h);
    return next;
}

void avahi_browse_reset(struct avahi_half *h)
{
    struct avahi_browse *b = &h->browse;

    b->browser = NULL;
    LIST_FOREACH (it, tmp, &b->instances) {
        free_instance(LIST_ENTRY(it, struct instance, all), false);
    }
    assert(b->instances_len == 0 && b->resolvers == 0);
}

void avahi_browse_clear(struct avahi_browse *b)
{
    struct avahi_node *n;
    size_t it = 0;

    while ((n = map_next(&b->nodes, &it, NULL)) != NULL)
        free(n);
    map_clear(&b->nodes);
}
