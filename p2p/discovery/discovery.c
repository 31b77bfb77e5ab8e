#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/map.h"
#include "base/text.h"
#include "discovery/discovery.h"
#include "discovery/discovery_int.h"
#include "discovery/quiet.h"
#include "discovery/txt.h"

/* What one source sees: a table of sightings with their ages, and the list of
 * those of which the listener has not heard yet.
 *
 * A sighting that was lost stays in the table, hidden, until the listener was
 * told; so a node that comes and goes between two tellings makes no noise.
 *
 * Thread: none of its own. */
struct sightings {
    struct map by_id;   /* struct sighting_entry by struct node_id */
    struct list untold; /* entries of which the listener must hear */
    size_t present;     /* entries that are not lost */
};

static void sightings_init(struct sightings *t, size_t max);
static void sightings_clear(struct sightings *t);

/* Word of a node. `name` and `version` may be NULL, and hold anything: what is
 * not printable UTF-8 is dropped. `expires_ms` UINT64_MAX: never.
 *   ERR_LIMIT  the table is full
 *   ERR_NOMEM */
static enum err sightings_put(struct sightings *t, const struct node_addr *node,
                              const char *name, const char *version,
                              uint64_t now_ms, uint64_t expires_ms);

/* Not there: nothing happens. */
static void sightings_lose(struct sightings *t, const struct node_id *id);

/* Lose those whose time is over; gives the next such time, UINT64_MAX for
 * never. */
static uint64_t sightings_expire(struct sightings *t, uint64_t now_ms);

/* The next thing the listener must hear, taken off the list. False: nothing.
 * `*is_seen` false: it was lost, and only the id counts. */
static bool sightings_tell(struct sightings *t, struct sighting *out,
                           bool *is_seen);

/* Walk those that are not lost. */
static void sightings_each(const struct sightings *t,
                           void (*fn)(const struct sighting *s, void *arg),
                           void *arg);

/* The host of the sources.
 *
 * 1. discovery_new() copies the settings, lets each enabled source check what
 *    it will read, and opens it.
 * 2. A source says what it sees (source_seen, source_lost) and how it fares
 *    (source_running, source_failed, source_fault). That is noted here.
 * 3. What was noted is told to the listener from a deferral, so never inside
 *    a call by the user or by a source; several words of one node become one.
 * 4. One timer expires the sightings of all sources.
 *
 * A source that fails costs nothing but itself. A listener that calls back
 * into us is fine, except for discovery_free(). */
/* Expiry looks at every sighting, so it is not done more often than this,
 * however somebody spreads his. */
#define EXPIRE_EVERY_MS 100

/* Counted troubles, which others may cause as fast as they can send, are told
 * no more often. */
#define FAULT_EVERY_MS 1000

struct source_host {
    struct discovery *d;
    enum discovery_kind kind;
    const struct source_ops *ops; /* NULL: there is no such source */
    void *self;                   /* NULL: off */
    struct sightings seen;
    struct discovery_status status; /* without `sightings` */
    bool is_changed;                /* the listener must hear of it */
    uint64_t fault_told_ms;         /* when it last had to hear of a fault */
};

struct discovery {
    struct loop *loop;
    struct node_id id;
    struct discovery_listener listener;
    struct discovery_config own; /* copy of all; lives as long as the sources */
    struct source_host hosts[DISCOVERY_KINDS];
    struct timer *expiry;
    uint64_t expires_ms; /* what `expiry` is set to */
    struct defer tell;
    struct addr addrs[NODE_ADDR_MAX]; /* announced */
    size_t addrs_len;
    struct node_addr own_seen; /* as others announce us, to be told */
    struct addr *at;           /* addresses without an id, to be told */
    size_t at_len;
    bool is_looking;
    bool is_quiet;
    bool is_sparing;
    uint64_t quiet_until_ms; /* 0: no period */
    bool is_telling;         /* the listener is being called */
};

const char *discovery_kind_name(enum discovery_kind k)
{
    static const char *const names[DISCOVERY_KINDS] = {
        [DISCOVERY_STATIC] = "static", [DISCOVERY_MDNS] = "mdns",
        [DISCOVERY_LAN] = "lan",       [DISCOVERY_DNS] = "dns",
        [DISCOVERY_DHT] = "dht",
    };

    assert(k < DISCOVERY_KINDS);
    return names[k];
}

const char *discovery_state_name(enum discovery_state s)
{
    static const char *const names[] = {
        [DISCOVERY_OFF] = "off",
        [DISCOVERY_STARTING] = "starting",
        [DISCOVERY_RUNNING] = "running",
        [DISCOVERY_FAILED] = "failed",
    };

    assert(s <= DISCOVERY_FAILED);
    return names[s];
}

const char *discovery_fault_name(enum discovery_fault f)
{
    static const char *const names[DISCOVERY_FAULT_COUNT] = {
#define FAULT_NAME(name, text) [DISCOVERY_FAULT_##name] = (text),
        DISCOVERY_FAULTS(FAULT_NAME)
#undef FAULT_NAME
    };

    assert(f < DISCOVERY_FAULT_COUNT);
    return names[f];
}

/* Telling the listener. */

static void tell_sightings(struct source_host *h)
{
    const struct discovery_listener *l = &h->d->listener;
    struct sighting s;
    bool is_seen;

    while (sightings_tell(&h->seen, &s, &is_seen)) {
        if (is_seen) {
            h->status.discovered++;
            l->seen(&s, h->kind, l->arg);
        } else {
            l->lost(&s.node.id, h->kind, l->arg);
        }
    }
}

static void tell_at(struct discovery *d)
{
    struct addr *at = d->at;
    size_t len = d->at_len;

    d->at = NULL;
    d->at_len = 0;
    if (len > 0 && d->listener.at != NULL)
        d->listener.at(at, len, d->listener.arg);
    free(at);
}

static void tell_all(struct defer *defer)
{
    struct discovery *d = LIST_ENTRY(defer, struct discovery, tell);

    d->is_telling = true;
    if (d->own_seen.len > 0) {
        d->listener.own(&d->own_seen, d->listener.arg);
        d->own_seen.len = 0;
    }
    tell_at(d);
    for (size_t k = 0; k < DISCOVERY_KINDS; k++) {
        struct source_host *h = &d->hosts[k];

        tell_sightings(h);
        if (h->is_changed) {
            h->is_changed = false;
            d->listener.changed(h->kind, d->listener.arg);
        }
    }
    d->is_telling = false;
}

static void tell_soon(struct source_host *h)
{
    loop_defer(h->d->loop, &h->d->tell);
}

static void status_changed(struct source_host *h)
{
    h->is_changed = true;
    tell_soon(h);
}

/* Expiry. */

static void expire_at(struct discovery *d, uint64_t at_ms)
{
    uint64_t now = loop_now_ms(d->loop), wait;

    if (at_ms >= d->expires_ms)
        return;
    wait = at_ms > now ? at_ms - now : 0;
    d->expires_ms = at_ms;
    timer_start(d->expiry, wait < EXPIRE_EVERY_MS ? EXPIRE_EVERY_MS : wait);
}

static void on_expiry(struct timer *t, void *arg)
{
    struct discovery *d = arg;
    uint64_t now = loop_now_ms(d->loop), next = UINT64_MAX;

    (void)t;
    d->expires_ms = UINT64_MAX;
    for (size_t k = 0; k < DISCOVERY_KINDS; k++) {
        uint64_t at = sightings_expire(&d->hosts[k].seen, now);

        next = at < next ? at : next;
        if (!list_is_empty(&d->hosts[k].seen.untold))
            tell_soon(&d->hosts[k]);
    }
    expire_at(d, next);
}

/* What sources say. */

/* Our own announcements come back, and only what is not in them is news. */
static bool has_addr(const struct addr *addrs, size_t len, const struct addr *a)
{
    for (size_t i = 0; i < len; i++)
        if (addr_equal(&addrs[i], a))
            return true;
    return false;
}

static void see_ourselves(struct discovery *d, const struct node_addr *node)
{
    if (d->listener.own == NULL || d->addrs_len == 0)
        return;
    node_addr_init(&d->own_seen, &d->id);
    for (size_t i = 0; i < node->len; i++)
        if (!has_addr(d->addrs, d->addrs_len, &node->addrs[i]))
            (void)!node_addr_add(&d->own_seen, &node->addrs[i]);
    if (d->own_seen.len > 0)
        loop_defer(d->loop, &d->tell);
}

void source_seen(struct source_host *h, const struct node_addr *node,
                 const char *name, const char *version, uint64_t ttl_ms)
{
    uint64_t now = loop_now_ms(h->d->loop);
    uint64_t expires = ttl_ms == 0 ? UINT64_MAX : now + ttl_ms;
    enum err e;

    if (node_id_equal(&node->id, &h->d->id)) {
        see_ourselves(h->d, node);
        return;
    }
    e = sightings_put(&h->seen, node, name, version, now, expires);
    if (e != ERR_OK) {
        source_fault(h, DISCOVERY_FAULT_LIMIT, "%s",
                     e == ERR_LIMIT
                         ? "too many nodes were discovered; some are ignored"
                         : "cannot record a discovered node: out of memory");
        return;
    }
    if (expires != UINT64_MAX)
        expire_at(h->d, expires);
    if (!list_is_empty(&h->seen.untold))
        tell_soon(h);
}

void source_seen_txt(struct source_host *h, const struct node_id *id,
                     const struct txt *t, uint64_t ttl_ms)
{
    struct node_addr node;

    if (t->addrs_len == 0 && t->relay[0] == '\0')
        return;
    node_addr_init(&node, id);
    for (size_t i = 0; i < t->addrs_len; i++)
        if (node_addr_add(&node, &t->addrs[i]) != ERR_OK)
            break;
    memcpy(node.relay, t->relay, strlen(t->relay) + 1);
    source_seen(h, &node, t->name, t->version, ttl_ms);
}

void source_at(struct source_host *h, const struct addr *addrs, size_t len)
{
    struct discovery *d = h->d;
    struct addr *at;

    if (len > DISCOVERY_MAX_ADDRS - d->at_len) {
        len = DISCOVERY_MAX_ADDRS - d->at_len;
        source_fault(h, DISCOVERY_FAULT_LIMIT, "more than %d addresses",
                     DISCOVERY_MAX_ADDRS);
    }
    if (len == 0)
        return;
    at = reallocarray(d->at, d->at_len + len, sizeof *at);
    if (at == NULL)
        return; /* the next look-up names them again */
    memcpy(at + d->at_len, addrs, len * sizeof *at);
    d->at = at;
    d->at_len += len;
    tell_soon(h);
}

void source_lost(struct source_host *h, const struct node_id *id)
{
    sightings_lose(&h->seen, id);
    tell_soon(h);
}

static void set_state(struct source_host *h, enum discovery_state s)
{
    if (h->status.state != s)
        h->status.since_ms = loop_now_ms(h->d->loop);
    h->status.state = s;
    status_changed(h);
}

void source_running(struct source_host *h)
{
    if (h->status.state == DISCOVERY_RUNNING)
        return;
    h->status.error[0] = '\0';
    log_info(LOG_DISCOVERY, "%s: running", discovery_kind_name(h->kind));
    set_state(h, DISCOVERY_RUNNING);
}

void source_unavailable(struct source_host *h, const char *service)
{
    if (h->status.state == DISCOVERY_OFF)
        return;
    h->status.error[0] = '\0';
    log_info(LOG_DISCOVERY, "%s: off until %s runs (optional)",
             discovery_kind_name(h->kind), service);
    set_state(h, DISCOVERY_OFF);
}

/* Said again and again by a source that tries again and again; logged once. */
static void set_error(struct source_host *h, const char *fmt, va_list args)
{
    char text[sizeof h->status.error];

    vsnprintf(text, sizeof text, fmt, args);
    if (strcmp(text, h->status.error) == 0)
        return;
    memcpy(h->status.error, text, sizeof text);
    log_warn(LOG_DISCOVERY, "%s: %s", discovery_kind_name(h->kind), text);
}

void source_failed(struct source_host *h, enum discovery_fault f,
                   const char *fmt, ...)
{
    va_list args;

    h->status.faults[f]++;
    va_start(args, fmt);
    set_error(h, fmt, args);
    va_end(args);
    set_state(h, DISCOVERY_FAILED);
}

void source_fault(struct source_host *h, enum discovery_fault f,
                  const char *fmt, ...)
{
    uint64_t now = loop_now_ms(h->d->loop);
    va_list args;

    h->status.faults[f]++;
    /* Why the whole source failed matters more than one more trouble. */
    if (fmt != NULL && h->status.state != DISCOVERY_FAILED) {
        va_start(args, fmt);
        set_error(h, fmt, args);
        va_end(args);
    }
    if (h->fault_told_ms != 0 && now - h->fault_told_ms < FAULT_EVERY_MS)
        return;
    h->fault_told_ms = now;
    status_changed(h);
}

void source_announced(struct source_host *h, bool is_announced)
{
    if (h->status.is_announced == is_announced)
        return;
    h->status.is_announced = is_announced;
    status_changed(h);
}

void source_ran(struct source_host *h)
{
    h->status.runs++;
}

/* Beginning and end. */

static enum err copy_texts(const char *const *from, size_t len,
                           const char *const **out)
{
    char **copy;

    copy = calloc(len + 1, sizeof *copy);
    if (copy == NULL)
        return ERR_NOMEM;
    *out = (const char *const *)copy;
    for (size_t i = 0; i < len; i++) {
        copy[i] = strdup(from[i]);
        if (copy[i] == NULL)
            return ERR_NOMEM;
    }
    return ERR_OK;
}

/* The list ends with NULL, also one that was only begun. */
static void free_texts(const char *const *texts)
{
    for (size_t i = 0; texts != NULL && texts[i] != NULL; i++)
        free((char *)texts[i]);
    free((void *)texts);
}

static enum err copy_text(const char *from, const char **out)
{
    *out = strdup(from != NULL ? from : "");
    return *out != NULL ? ERR_OK : ERR_NOMEM;
}

static enum err copy_servers(struct discovery_config *own,
                             const struct discovery_config *cfg)
{
    struct addr *copy = calloc(cfg->dns_servers_len + 1, sizeof *copy);

    own->dns_servers = copy;
    if (copy == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < cfg->dns_servers_len; i++)
        copy[i] = cfg->dns_servers[i];
    return ERR_OK;
}

static enum err copy_config(struct discovery *d,
                            const struct discovery_config *cfg)
{
    struct discovery_config *own = &d->own;
    enum err e;

    *own = *cfg;
    own->id = &d->id;
    own->name = own->version = own->relay = NULL;
    own->entries = own->domains = own->bootstrap = NULL;
    own->dns_servers = NULL;
    e = copy_text(cfg->name, &own->name);
    if (e == ERR_OK)
        e = copy_text(cfg->version, &own->version);
    if (e == ERR_OK)
        e = copy_text(cfg->relay, &own->relay);
    if (e == ERR_OK)
        e = copy_texts(cfg->entries, cfg->entries_len, &own->entries);
    if (e == ERR_OK)
        e = copy_texts(cfg->domains, cfg->domains_len, &own->domains);
    if (e == ERR_OK)
        e = copy_texts(cfg->bootstrap, cfg->bootstrap_len, &own->bootstrap);
    if (e == ERR_OK)
        e = copy_servers(own, cfg);
    return e;
}

static void free_config(struct discovery_config *own)
{
    free((char *)own->name);
    free((char *)own->version);
    free((char *)own->relay);
    free_texts(own->entries);
    free_texts(own->domains);
    free_texts(own->bootstrap);
    free((struct addr *)own->dns_servers);
}

static void init_hosts(struct discovery *d, const struct source_ops *const *ops,
                       size_t ops_len)
{
    for (size_t k = 0; k < DISCOVERY_KINDS; k++) {
        d->hosts[k].d = d;
        d->hosts[k].kind = (enum discovery_kind)k;
        d->hosts[k].status.since_ms = loop_now_ms(d->loop);
        sightings_init(&d->hosts[k].seen, DISCOVERY_MAX_SIGHTINGS);
    }
    for (size_t i = 0; i < ops_len; i++) {
        assert(d->hosts[ops[i]->kind].ops == NULL);
        d->hosts[ops[i]->kind].ops = ops[i];
    }
}

static enum err check_count(size_t len, size_t max, const char *what,
                            struct errmsg *em)
{
    if (len <= max)
        return ERR_OK;
    err_set(em, "%zu %s; at most %zu are allowed", len, what, max);
    return ERR_INVALID;
}

static enum err check_config(const struct discovery_config *cfg,
                             const struct source_ops *const *ops,
                             size_t ops_len, struct errmsg *em)
{
    enum err e =
        check_count(cfg->entries_len, DISCOVERY_MAX_ENTRIES, "entries", em);

    if (e == ERR_OK)
        e = check_count(cfg->domains_len, DISCOVERY_MAX_DOMAINS, "domains", em);
    /* A disabled source is checked too, so that enabling it later cannot fail. */
    for (size_t i = 0; i < ops_len && e == ERR_OK; i++)
        if (ops[i]->check != NULL)
            e = ops[i]->check(cfg, em);
    return e;
}

static enum err open_all(struct discovery *d)
{
    for (size_t k = 0; k < DISCOVERY_KINDS; k++) {
        struct source_host *h = &d->hosts[k];

        if (h->ops == NULL || !d->own.is_enabled[k])
            continue;
        h->status.state = DISCOVERY_STARTING;
        h->self = h->ops->open(h, &d->own);
        if (h->self == NULL)
            return ERR_NOMEM;
    }
    return ERR_OK;
}

enum err discovery_new_with(const struct discovery_config *cfg,
                            const struct source_ops *const *ops, size_t ops_len,
                            struct discovery **out, struct errmsg *em)
{
    struct discovery *d = calloc(1, sizeof *d);
    enum err e;

    assert(cfg->listener.seen != NULL && cfg->listener.lost != NULL &&
           cfg->listener.changed != NULL);
    if (d == NULL)
        return ERR_NOMEM;
    d->loop = cfg->loop;
    d->id = *cfg->id;
    d->listener = cfg->listener;
    d->expires_ms = UINT64_MAX;
    d->tell.fn = tell_all;
    init_hosts(d, ops, ops_len);
    e = check_config(cfg, ops, ops_len, em);
    if (e == ERR_OK)
        e = copy_config(d, cfg);
    if (e == ERR_OK)
        e = timer_new(d->loop, on_expiry, d, &d->expiry);
    if (e == ERR_OK)
        e = open_all(d);
    if (e != ERR_OK) {
        err_wrap(em, "start discovery");
        discovery_free(d);
        return e;
    }
    *out = d;
    return ERR_OK;
}

void discovery_free(struct discovery *d)
{
    if (d == NULL)
        return;
    assert(!d->is_telling);
    for (size_t k = 0; k < DISCOVERY_KINDS; k++)
        if (d->hosts[k].self != NULL)
            d->hosts[k].ops->close(d->hosts[k].self);
    loop_defer_cancel(&d->tell);
    timer_free(d->expiry);
    for (size_t k = 0; k < DISCOVERY_KINDS; k++)
        sightings_clear(&d->hosts[k].seen);
    free_config(&d->own);
    free(d->at);
    free(d);
}

/* What the user says, handed on. */

static bool is_tellable(const struct addr *a, bool loopback)
{
    return !addr_is_wildcard(a) && addr_port(a) != 0 &&
           (loopback || !addr_is_loopback(a));
}

static size_t pick_addrs(const struct addr *from, size_t len, bool loopback,
                         struct addr out[static NODE_ADDR_MAX])
{
    size_t n = 0;

    for (size_t i = 0; i < len && n < NODE_ADDR_MAX; i++)
        if (is_tellable(&from[i], loopback))
            out[n++] = from[i];
    return n;
}

static bool is_announced(const struct discovery *d, const struct addr *addrs,
                         size_t len)
{
    if (len != d->addrs_len)
        return false;
    for (size_t i = 0; i < len; i++)
        if (!addr_equal(&addrs[i], &d->addrs[i]))
            return false;
    return true;
}

static bool is_multicast(const struct source_host *h)
{
    return h->kind == DISCOVERY_LAN || h->kind == DISCOVERY_MDNS;
}

bool source_is_quiet(const struct source_host *h)
{
    return h->d->is_quiet && is_multicast(h);
}

bool source_is_sparing(const struct source_host *h)
{
    return h->d->is_sparing;
}

static void announce_through(struct source_host *h)
{
    if (h->self != NULL && h->ops->announce != NULL)
        h->ops->announce(h->self, h->d->addrs,
                         source_is_quiet(h) ? 0 : h->d->addrs_len);
}

void discovery_keep_quiet(struct discovery *d, uint64_t period_ms)
{
    d->quiet_until_ms = period_ms > 0 ? loop_now_ms(d->loop) + period_ms : 0;
}

void discovery_announce(struct discovery *d, const struct addr *addrs,
                        size_t len)
{
    struct addr ours[NODE_ADDR_MAX];
    size_t n = pick_addrs(addrs, len, false, ours);
    bool was_quiet = d->is_quiet, was_sparing = d->is_sparing;
    bool is_new, has_new_mode;

    if (n == 0)
        n = pick_addrs(addrs, len, true, ours);
    is_new = !is_announced(d, ours, n);
    d->is_quiet = loop_now_ms(d->loop) < d->quiet_until_ms;
    d->is_sparing = !d->is_quiet && d->quiet_until_ms != 0;
    has_new_mode = d->is_quiet != was_quiet || d->is_sparing != was_sparing;
    if (n > 0)
        memcpy(d->addrs, ours, n * sizeof *ours);
    d->addrs_len = n;
    for (size_t k = 0; k < DISCOVERY_KINDS; k++)
        if (is_new || (has_new_mode && is_multicast(&d->hosts[k])))
            announce_through(&d->hosts[k]);
}

void discovery_set_looking(struct discovery *d, bool is_looking)
{
    if (d->is_looking == is_looking)
        return;
    d->is_looking = is_looking;
    for (size_t k = 0; k < DISCOVERY_KINDS; k++) {
        struct source_host *h = &d->hosts[k];

        if (h->self != NULL && h->ops->set_looking != NULL)
            h->ops->set_looking(h->self, is_looking);
    }
}

void discovery_resolve(struct discovery *d, const struct node_id *id)
{
    if (node_id_equal(id, &d->id))
        return;
    for (size_t k = 0; k < DISCOVERY_KINDS; k++) {
        struct source_host *h = &d->hosts[k];

        if (h->self != NULL && h->ops->resolve != NULL)
            h->ops->resolve(h->self, id);
    }
}

void discovery_get_status(const struct discovery *d, enum discovery_kind k,
                          struct discovery_status *out)
{
    assert(k < DISCOVERY_KINDS);
    *out = d->hosts[k].status;
    out->sightings = d->hosts[k].seen.present;
}

void discovery_each(const struct discovery *d, enum discovery_kind k,
                    void (*fn)(const struct sighting *s, void *arg), void *arg)
{
    assert(k < DISCOVERY_KINDS);
    sightings_each(&d->hosts[k].seen, fn, arg);
}

struct sighting_entry {
    struct list untold; /* on sightings.untold, or on nothing */
    struct sighting s;
    uint64_t expires_ms;
    bool is_lost;
    bool is_known; /* the listener was told of it */
};

static void sightings_init(struct sightings *t, size_t max)
{
    memset(t, 0, sizeof *t);
    map_init(&t->by_id, NODE_ID_LEN, max);
    list_init(&t->untold);
}

static void sightings_clear(struct sightings *t)
{
    struct sighting_entry *e;
    size_t it = 0;

    while ((e = map_next(&t->by_id, &it, NULL)) != NULL) {
        list_remove(&e->untold);
        free(e);
    }
    map_clear(&t->by_id);
    t->present = 0;
}

/* Foreign text as it may be shown: nothing when any of it may not; cut after a
 * whole character when it is long. */
static void sightings_copy_text(const char *text,
                                char out[static SIGHTING_TEXT_SIZE])
{
    size_t len = text != NULL ? strlen(text) : 0, kept = 0, n;

    memset(out, 0, SIGHTING_TEXT_SIZE);
    if (!utf8_is_text(text, len))
        return;
    while (kept < len) {
        n = utf8_len(text + kept, len - kept);
        if (kept + n >= SIGHTING_TEXT_SIZE)
            break;
        kept += n;
    }
    if (kept > 0)
        memcpy(out, text, kept);
}

static bool is_same(const struct sighting *a, const struct sighting *b)
{
    if (a->node.len != b->node.len ||
        strcmp(a->node.relay, b->node.relay) != 0 ||
        strcmp(a->name, b->name) != 0 || strcmp(a->version, b->version) != 0)
        return false;
    for (size_t i = 0; i < a->node.len; i++)
        if (!addr_equal(&a->node.addrs[i], &b->node.addrs[i]))
            return false;
    return true;
}

static void must_tell(struct sightings *t, struct sighting_entry *e)
{
    if (!list_is_linked(&e->untold))
        list_push_back(&t->untold, &e->untold);
}

static enum err add_entry(struct sightings *t, const struct node_id *id,
                          struct sighting_entry **out)
{
    struct sighting_entry *e = calloc(1, sizeof *e);
    enum err result;

    if (e == NULL)
        return ERR_NOMEM;
    result = map_set(&t->by_id, id, e);
    if (result != ERR_OK) {
        free(e);
        return result;
    }
    e->is_lost = true; /* until it is filled */
    *out = e;
    return ERR_OK;
}

static void update(struct sightings *t, struct sighting_entry *e,
                   struct sighting *fresh)
{
    if (!e->is_lost && is_same(&e->s, fresh)) {
        e->s.last_ms = fresh->last_ms;
        return;
    }
    fresh->since_ms = e->is_lost ? fresh->last_ms : e->s.since_ms;
    e->s = *fresh;
    t->present += e->is_lost;
    e->is_lost = false;
    must_tell(t, e);
}

static enum err sightings_put(struct sightings *t, const struct node_addr *node,
                              const char *name, const char *version,
                              uint64_t now_ms, uint64_t expires_ms)
{
    struct sighting_entry *e = map_get(&t->by_id, &node->id);
    struct sighting fresh = {.node = *node, .last_ms = now_ms};

    if (e == NULL) {
        enum err result = add_entry(t, &node->id, &e);

        if (result != ERR_OK)
            return result;
    }
    sightings_copy_text(name, fresh.name);
    sightings_copy_text(version, fresh.version);
    e->expires_ms = expires_ms;
    update(t, e, &fresh);
    return ERR_OK;
}

static void lose(struct sightings *t, struct sighting_entry *e)
{
    if (e->is_lost)
        return;
    e->is_lost = true;
    t->present--;
    must_tell(t, e);
}

static void sightings_lose(struct sightings *t, const struct node_id *id)
{
    struct sighting_entry *e = map_get(&t->by_id, id);

    if (e != NULL)
        lose(t, e);
}

static uint64_t sightings_expire(struct sightings *t, uint64_t now_ms)
{
    uint64_t next = UINT64_MAX;
    struct sighting_entry *e;
    size_t it = 0;

    while ((e = map_next(&t->by_id, &it, NULL)) != NULL) {
        if (e->expires_ms <= now_ms)
            lose(t, e);
        else if (!e->is_lost && e->expires_ms < next)
            next = e->expires_ms;
    }
    return next;
}

static bool sightings_tell(struct sightings *t, struct sighting *out,
                           bool *is_seen)
{
    struct list *node;

    while ((node = list_pop_front(&t->untold)) != NULL) {
        struct sighting_entry *e =
            LIST_ENTRY(node, struct sighting_entry, untold);
        bool was_known = e->is_known, is_lost = e->is_lost;

        *out = e->s;
        e->is_known = true;
        if (is_lost) {
            map_remove(&t->by_id, &e->s.node.id);
            free(e);
        }
        *is_seen = !is_lost;
        if (!is_lost || was_known)
            return true;
    }
    return false;
}

static void sightings_each(const struct sightings *t,
                           void (*fn)(const struct sighting *s, void *arg),
                           void *arg)
{
    const struct sighting_entry *e;
    size_t it = 0;

    while ((e = map_next(&t->by_id, &it, NULL)) != NULL)
        if (!e->is_lost)
            fn(&e->s, arg);
}

/* Which sources there are. In a file of its own, so that the host can be
 * tested without them. */
static const struct source_ops *const sources[] = {
    &static_source, &avahi_source, &lan_source, &dns_source, &dht_source,
};

enum err discovery_new(const struct discovery_config *cfg,
                       struct discovery **out, struct errmsg *em)
{
    return discovery_new_with(cfg, sources, sizeof sources / sizeof *sources,
                              out, em);
}

enum err discovery_check(const struct discovery_config *cfg, struct errmsg *em)
{
    return check_config(cfg, sources, sizeof sources / sizeof *sources, em);
}
