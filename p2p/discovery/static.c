#include <assert.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "crypto/ticket.h"
#include "discovery/discovery.h"
#include "discovery/discovery_int.h"
#include "discovery/resolver.h"

/* The list of nodes in the settings.
 *
 * 1. Every entry is told at once, with what it says itself. An id that several
 *    entries name is one sighting with the addresses of all.
 * 2. Names of hosts are looked up at the start, then every LOOKUP_EVERY_MS; a
 *    host that moves is followed. The DNS is asked first, then the system, which
 *    may know more names; .local is never for the DNS (RFC 6762, 3).
 *    A name without an id is a group of nodes that come and go, as in containers:
 *    it is looked up every GROUP_EVERY_MS, and every LOOKING_EVERY_MS while peers
 *    are missing. All its addresses are told each time.
 *    A name with an id gets extra look-ups: every LOOKING_EVERY_MS while peers are
 *    missing, and on discovery_resolve(). source_seen() ignores unchanged addresses,
 *    so these look-ups do not end the backoff of the dials to a dead peer.
 * 3. A name that cannot be looked up is a fault and tried again, more and more
 *    slowly; the addresses it had before stay. The other entries do not
 *    notice, so the source is RUNNING from the beginning. */
#define LOOKUP_EVERY_MS (5 * 60 * 1000)
#define GROUP_EVERY_MS (60 * 1000)
#define LOOKING_EVERY_MS 5000
#define RETRY_MIN_MS 5000

struct static_node {
    struct static_source *s;
    struct static_entry is;
    struct addr addrs[NODE_ADDR_MAX]; /* of is.host, with is.port */
    size_t addrs_len;
    bool is_asked;     /* a look-up is under way */
    bool is_extra;     /* the latest look-up began before `next_ms` */
    uint64_t next_ms;  /* when to look up, on the loop's clock */
    uint64_t extra_ms; /* the same for an extra look-up; UINT64_MAX: none */
    struct backoff backoff;
};

struct static_source {
    struct source_host *host;
    struct loop *loop;
    struct resolver *resolver;     /* NULL: there is no name to look up */
    struct system_resolver *hosts; /* the same */
    struct timer *timer;
    bool is_looking; /* peers are missing */
    size_t len;
    struct static_node entries[];
};

static enum err check(const struct discovery_config *cfg, struct errmsg *em)
{
    struct static_entry entry;

    for (size_t i = 0; i < cfg->entries_len; i++) {
        enum err e = static_entry_parse(cfg->entries[i], &entry, em);

        if (e != ERR_OK)
            return e;
    }
    return ERR_OK;
}

/* NODE_ADDR_MAX is plenty; what is beyond it is left out. */
static bool add(struct node_addr *node, const struct addr *addrs, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (node_addr_add(node, &addrs[i]) != ERR_OK)
            return false;
    return true;
}

static void tell(struct static_source *s, const struct node_id *id)
{
    struct node_addr node;
    bool is_whole = true;

    node_addr_init(&node, id);
    for (size_t i = 0; i < s->len; i++) {
        const struct static_node *e = &s->entries[i];

        if (e->is.is_any || !node_id_equal(&e->is.node.id, id))
            continue;
        is_whole &= add(&node, e->is.node.addrs, e->is.node.len);
        is_whole &= add(&node, e->addrs, e->addrs_len);
        if (node.relay[0] == '\0')
            memcpy(node.relay, e->is.node.relay, sizeof node.relay);
    }
    if (!is_whole)
        source_fault(s->host, DISCOVERY_FAULT_LIMIT,
                     "more than %d addresses for one id", NODE_ADDR_MAX);
    source_seen(s->host, &node, NULL, NULL, 0);
}

/* ---- names ---- */

static bool is_local(const char *host)
{
    size_t len = strlen(host);

    len -= len > 0 && host[len - 1] == '.';
    return len > 6 && strncasecmp(host + len - 6, ".local", 6) == 0;
}

static uint64_t lookup_every_ms(const struct static_node *e)
{
    if (!e->is.is_any)
        return LOOKUP_EVERY_MS;
    return e->s->is_looking ? LOOKING_EVERY_MS : GROUP_EVERY_MS;
}

static bool has_id_and_name(const struct static_node *e)
{
    return !e->is.is_any && e->is.host[0] != '\0';
}

static void plan_extra_lookup(struct static_node *e)
{
    e->extra_ms = e->s->is_looking && has_id_and_name(e)
                      ? loop_now_ms(e->s->loop) + LOOKING_EVERY_MS
                      : UINT64_MAX;
}

static void failed(struct static_node *e, enum err why)
{
    enum discovery_fault f = why == ERR_TIMEOUT ? DISCOVERY_FAULT_TIMEOUT
                                                : DISCOVERY_FAULT_UNRESOLVABLE;

    plan_extra_lookup(e);
    /* The regular look-ups report the fault, so that it does not fill the log. */
    if (e->is_extra)
        return;
    e->backoff.max_ms = lookup_every_ms(e);
    e->next_ms = loop_now_ms(e->s->loop) + backoff_fail(&e->backoff, 0);
    source_fault(e->s->host, f,
                 "cannot look up \"%.150s\": %s; correct the name%s, or give "
                 "an address",
                 e->is.host, resolver_text(why),
                 is_local(e->is.host)
                     ? " or install libnss-mdns, which finds .local names"
                     : " or the DNS");
}

/* The usable ones, with the port of the entry. */
static size_t take_addrs(const struct static_node *e, const struct addr *addrs,
                         size_t len, struct addr *out, size_t max)
{
    size_t n = 0;

    for (size_t i = 0; i < len && n < max; i++) {
        if (addr_is_wildcard(&addrs[i]))
            continue; /* how some block a name */
        out[n] = addrs[i];
        addr_set_port(&out[n++], e->is.port);
    }
    return n;
}

static void found(struct static_node *e, const struct addr *addrs, size_t len)
{
    struct addr all[RESOLVER_MAX_ADDRS];

    if (!e->is_extra) {
        backoff_reset(&e->backoff);
        e->next_ms = loop_now_ms(e->s->loop) + lookup_every_ms(e);
    }
    plan_extra_lookup(e);
    source_ran(e->s->host);
    if (e->is.is_any) {
        len = take_addrs(e, addrs, len, all, RESOLVER_MAX_ADDRS);
        source_at(e->s->host, all, len);
        return;
    }
    e->addrs_len = take_addrs(e, addrs, len, e->addrs, NODE_ADDR_MAX);
    tell(e->s, &e->is.node.id);
}

/* An address without an id is told again as often as a name is looked up. */
static bool needs_look(const struct static_node *e)
{
    return !e->is_asked && (e->is.host[0] != '\0' || e->is.is_any);
}

static uint64_t due_ms(const struct static_node *e)
{
    return min_u64(e->next_ms, e->extra_ms);
}

/* Look at the entries again when the next one is due. */
static void set_timer(struct static_source *s)
{
    uint64_t now = loop_now_ms(s->loop), next = UINT64_MAX;

    for (size_t i = 0; i < s->len; i++) {
        const struct static_node *e = &s->entries[i];

        if (needs_look(e) && due_ms(e) < next)
            next = due_ms(e);
    }
    if (next == UINT64_MAX)
        timer_stop(s->timer);
    else
        timer_start(s->timer, next > now ? next - now : 0);
}

/* Of the system. */
static void on_known(enum err status, const struct addr *addrs, size_t len,
                     void *arg)
{
    struct static_node *e = arg;

    e->is_asked = false;
    if (status == ERR_OK)
        found(e, addrs, len);
    else
        failed(e, status);
    set_timer(e->s);
}

/* Of the DNS. */
static void on_host(enum err status, const struct addr *addrs, size_t len,
                    void *arg)
{
    struct static_node *e = arg;

    if (status == ERR_OK ||
        system_resolver_look_up(e->s->hosts, e->is.host, on_known, e) != ERR_OK)
        on_known(status, addrs, len, e);
}

static void look_up(struct static_node *e)
{
    enum err status;

    if (e->is.host[0] == '\0') {
        found(e, e->is.node.addrs, e->is.node.len);
        return;
    }
    status = is_local(e->is.host)
                 ? system_resolver_look_up(e->s->hosts, e->is.host, on_known, e)
                 : resolver_host(e->s->resolver, e->is.host, on_host, e);
    if (status == ERR_OK)
        e->is_asked = true;
    else
        failed(e, status);
}

static void look_up_due(struct static_source *s)
{
    uint64_t now = loop_now_ms(s->loop);

    for (size_t i = 0; i < s->len; i++) {
        struct static_node *e = &s->entries[i];

        if (!needs_look(e) || due_ms(e) > now)
            continue;
        e->is_extra = e->next_ms > now;
        look_up(e);
    }
    set_timer(s);
}

static void on_timer(struct timer *t, void *arg)
{
    (void)t;
    look_up_due(arg);
}

/* Peers are missing: do not wait for the next regular look-up. */
static void static_set_looking(void *self, bool is_looking)
{
    struct static_source *s = self;
    uint64_t soon = loop_now_ms(s->loop) + LOOKING_EVERY_MS;

    s->is_looking = is_looking;
    for (size_t i = 0; i < s->len; i++) {
        struct static_node *e = &s->entries[i];

        plan_extra_lookup(e);
        if (is_looking && e->is.is_any && e->next_ms > soon)
            e->next_ms = soon;
    }
    set_timer(s);
}

/* A node that has other peers stops looking five minutes after it has lost one.
 * Failed dials still lead here, so a name that moves later is also followed. */
static void static_resolve(void *self, const struct node_id *id)
{
    struct static_source *s = self;

    for (size_t i = 0; i < s->len; i++) {
        struct static_node *e = &s->entries[i];

        if (has_id_and_name(e) && node_id_equal(&e->is.node.id, id))
            e->extra_ms = loop_now_ms(s->loop);
    }
    set_timer(s);
}

/* ---- beginning and end ---- */

static void static_close(void *self)
{
    struct static_source *s = self;

    resolver_free(s->resolver);
    system_resolver_free(s->hosts);
    timer_free(s->timer);
    free(s);
}

/* False: not the first entry with its id, or without one. */
static bool is_first(const struct static_source *s, size_t at)
{
    if (s->entries[at].is.is_any)
        return false;
    for (size_t i = 0; i < at; i++)
        if (node_id_equal(&s->entries[i].is.node.id,
                          &s->entries[at].is.node.id))
            return false;
    return true;
}

static void read_entries(struct static_source *s,
                         const struct discovery_config *cfg)
{
    for (size_t i = 0; i < cfg->entries_len; i++) {
        struct static_node *e = &s->entries[i];
        enum err status = static_entry_parse(cfg->entries[i], &e->is, NULL);

        assert(status == ERR_OK); /* check() has seen it */
        (void)status;
        e->s = s;
        e->next_ms = loop_now_ms(s->loop);
        e->extra_ms = UINT64_MAX;
    }
    s->len = cfg->entries_len;
}

static bool has_names(const struct static_source *s)
{
    for (size_t i = 0; i < s->len; i++)
        if (s->entries[i].is.host[0] != '\0')
            return true;
    return false;
}

static void *static_open(struct source_host *host,
                         const struct discovery_config *cfg)
{
    struct resolver_config names = {.loop = cfg->loop,
                                    .servers = cfg->dns_servers,
                                    .servers_len = cfg->dns_servers_len};
    struct static_source *s =
        calloc(1, sizeof *s + cfg->entries_len * sizeof s->entries[0]);

    if (s == NULL)
        return NULL;
    s->host = host;
    s->loop = cfg->loop;
    read_entries(s, cfg);
    for (size_t i = 0; i < s->len; i++)
        backoff_init(&s->entries[i].backoff, RETRY_MIN_MS, LOOKUP_EVERY_MS);
    if (timer_new(s->loop, on_timer, s, &s->timer) != ERR_OK ||
        (has_names(s) && (resolver_new(&names, &s->resolver) != ERR_OK ||
                          system_resolver_new(s->loop, &s->hosts) != ERR_OK))) {
        static_close(s);
        return NULL;
    }
    source_running(host);
    source_ran(host);
    for (size_t i = 0; i < s->len; i++)
        if (is_first(s, i))
            tell(s, &s->entries[i].is.node.id);
    look_up_due(s);
    return s;
}

const struct source_ops static_source = {
    .kind = DISCOVERY_STATIC,
    .check = check,
    .open = static_open,
    .close = static_close,
    .set_looking = static_set_looking,
    .resolve = static_resolve,
};

/* Digits and dots alone would be an address written wrongly. */
static bool is_name(const char *host)
{
    return resolver_name_is_valid(host) &&
           host[strspn(host, "0123456789.")] != '\0';
}

static bool parse_port(const char *text, uint16_t *out)
{
    size_t digits = strspn(text, "0123456789");
    unsigned long port;

    if (digits == 0 || digits > 5 || text[digits] != '\0')
        return false;
    port = strtoul(text, NULL, 10);
    if (port == 0 || port > UINT16_MAX)
        return false;
    *out = (uint16_t)port;
    return true;
}

/* "host:port" */
static bool parse_name(const char *text, struct static_entry *e)
{
    const char *colon = strrchr(text, ':');

    if (colon == NULL || (size_t)(colon - text) >= sizeof e->host)
        return false;
    memcpy(e->host, text, (size_t)(colon - text));
    return is_name(e->host) && parse_port(colon + 1, &e->port);
}

/* "host:port", "ip:port". False: not of this form. */
static bool parse_any(const char *text, struct static_entry *out)
{
    struct static_entry e = {.is_any = true};
    struct addr a;

    if (addr_parse(text, &a, NULL) == ERR_OK) {
        if (addr_port(&a) == 0 || addr_is_wildcard(&a))
            return false;
        e.port = addr_port(&a);
        e.node.addrs[e.node.len++] = a;
    } else if (!parse_name(text, &e)) {
        return false;
    }
    *out = e;
    return true;
}

/* "ID@host:port". False: not of this form. */
static bool parse_host(const char *text, struct static_entry *out)
{
    size_t id_len = strcspn(text, "@");
    struct static_entry e = {.port = 0};
    struct node_id id;

    if (text[id_len] != '@' || !parse_name(text + id_len + 1, &e))
        return false;
    if (node_id_parse_n(text, id_len, &id, NULL) != ERR_OK)
        return false;
    node_addr_init(&e.node, &id);
    *out = e;
    return true;
}

static bool parse_ticket(const char *text, struct static_entry *out,
                         struct errmsg *em)
{
    struct ticket t;

    if (ticket_parse_any(text, &t, em) != ERR_OK)
        return false;
    *out = (struct static_entry){.node = t.node};
    return true;
}

static bool is_like_ticket(const char *text)
{
    return strncmp(text, "blob", 4) == 0 || strncmp(text, "node", 4) == 0 ||
           strncmp(text, "endpoint", 8) == 0;
}

enum err static_entry_parse(const char *text, struct static_entry *out,
                            struct errmsg *em)
{
    struct errmsg why = {0};
    struct static_entry e = {.port = 0};

    if (node_addr_parse(text, &e.node, &why) == ERR_OK) {
        *out = e;
        return ERR_OK;
    }
    if (parse_host(text, out) || parse_any(text, out))
        return ERR_OK;
    /* No id begins so: ids in base32 have 52 letters, tickets more. */
    if (is_like_ticket(text) && parse_ticket(text, out, &why))
        return ERR_OK;
    err_set(em,
            "\"%.100s\" must be ID@IP:PORT, ID@HOST:PORT, ID, a ticket or "
            "HOST:PORT: %s",
            text, why.text);
    return ERR_INVALID;
}
