/*     IDLE --timer--> RESOLVING --address--> QUERYING --response or failure--> IDLE
 *
 * The name of a server is resolved again only after a failure. */
#include "discovery/stun.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/rng.h"
#include "discovery/discovery_int.h"
#include "discovery/stun_wire.h"

#define DEFAULT_PORT ":3478"
#define REFRESH_MS 25000 /* many routers drop an idle mapping after 30 s */
#define RESEND_MS UINT64_C(500) /* doubles with each transmission */
#define TRANSMISSIONS 3
#define RETRY_FIRST_MS 1000
/* The address outlasts a short outage, because each change is announced to peers. */
#define EXPIRY_MS 60000

struct stun {
    struct stun_config cfg;
    struct timer *timer;
    struct system_resolver *resolver;
    size_t current;            /* an index of cfg.servers */
    struct static_entry entry; /* that server */
    struct addr server;        /* its address; port 0: not resolved */
    struct stun_header request;
    unsigned transmissions; /* of `request`; 0: no query is running */
    size_t failures;        /* consecutive, of any server */
    struct backoff backoff;
    uint64_t confirmed_ms; /* of status.public */
    struct stun_status status;
};

static bool parse_server(const char *server, struct static_entry *out)
{
    char text[RESOLVER_NAME_SIZE + sizeof ":65535"];
    int len = snprintf(text, sizeof text, "%s%s", server,
                       strchr(server, ':') == NULL ? DEFAULT_PORT : "");

    return (size_t)len < sizeof text &&
           static_entry_parse(text, out, NULL) == ERR_OK && out->is_any &&
           (out->node.len == 0 || !addr_is_v6(&out->node.addrs[0]));
}

enum err stun_check(char *const *servers, size_t len, struct errmsg *em)
{
    struct static_entry entry;

    for (size_t i = 0; i < len; i++) {
        if (parse_server(servers[i], &entry))
            continue;
        err_set(em,
                "\"%.100s\" in p2p.stun must be HOST or HOST:PORT, with a host "
                "name or an IPv4 address",
                servers[i]);
        return ERR_INVALID;
    }
    return ERR_OK;
}

/* ---- the end of a query -------------------------------------------------*/

static void fail_query(struct stun *s, const char *why)
{
    const char *name = s->cfg.servers[s->current];
    size_t count = s->cfg.servers_len;

    s->transmissions = 0;
    s->server = (struct addr){0};
    s->current = (s->current + 1) % count;
    if (++s->failures >= count)
        err_set(&s->status.error, "the STUN server %s %s", name, why);
    if (s->failures == count)
        log_warn(LOG_DISCOVERY, "p2p.stun: %s", s->status.error.text);
    timer_start(s->timer,
                s->failures < count ? 0 : backoff_fail(&s->backoff, rng_u64()));
    if (addr_port(&s->status.public) != 0 &&
        loop_now_ms(s->cfg.loop) - s->confirmed_ms > EXPIRY_MS) {
        s->status.public = (struct addr){0};
        s->cfg.changed(&s->status.public, s->cfg.arg);
    }
}

static void finish_query(struct stun *s, const struct addr *public)
{
    bool has_changed = !addr_equal(public, &s->status.public);
    char text[ADDR_TEXT_SIZE];

    s->transmissions = 0;
    s->failures = 0;
    backoff_reset(&s->backoff);
    s->confirmed_ms = loop_now_ms(s->cfg.loop);
    s->status = (struct stun_status){.public = *public,
                                     .server = s->cfg.servers[s->current]};
    timer_start(s->timer, REFRESH_MS);
    if (!has_changed)
        return;
    addr_format(public, text);
    log_info(LOG_DISCOVERY, "the STUN server %s sees this node at %s",
             s->status.server, text);
    s->cfg.changed(public, s->cfg.arg);
}

void stun_receive(struct stun *s, const struct addr *from,
                  struct slice datagram)
{
    struct addr public;
    enum err e;

    if (s->transmissions == 0 || !addr_equal(from, &s->server))
        return;
    e = stun_read_response(datagram, &s->request, &public);
    if (e == ERR_OK)
        finish_query(s, &public);
    else if (e == ERR_REFUSED)
        fail_query(s, "refuses the request; it may require a login");
    else if (e != ERR_NOT_FOUND)
        fail_query(s, "responds without a usable address");
}

/* ---- the start of a query -----------------------------------------------*/

static void send_request(struct stun *s)
{
    struct slice datagram = {(const uint8_t *)&s->request, sizeof s->request};
    uint8_t id[STUN_ID_LEN];

    if (s->transmissions == 0) {
        rng_bytes(id, sizeof id);
        s->request = stun_request(id);
    }
    timer_start(s->timer, RESEND_MS << s->transmissions++);
    if (s->cfg.send(&s->server, datagram, s->cfg.arg) == ERR_UNREACHABLE)
        fail_query(s, "cannot be reached over IPv4 from p2p.listen");
}

/* The search starts at a random address, so that a dead one is not chosen every time. */
static void on_resolved(enum err e, const struct addr *addrs, size_t len,
                        void *arg)
{
    struct stun *s = arg;
    size_t first = (uint16_t)rng_u64();

    for (size_t i = 0; i < len && e == ERR_OK; i++) {
        const struct addr *a = &addrs[(first + i) % len];

        if (addr_is_v6(a))
            continue;
        s->server = *a;
        addr_set_port(&s->server, s->entry.port);
        send_request(s);
        return;
    }
    fail_query(s, "does not resolve to an IPv4 address");
}

static void resolve_server(struct stun *s)
{
    struct static_entry *entry = &s->entry;

    if (!parse_server(s->cfg.servers[s->current], entry))
        fail_query(s, "is not of the form HOST:PORT");
    else if (entry->node.len > 0)
        on_resolved(ERR_OK, entry->node.addrs, entry->node.len, s);
    else if (system_resolver_look_up(s->resolver, entry->host, on_resolved,
                                     s) != ERR_OK)
        fail_query(s, "cannot be resolved for lack of memory or threads");
}

static void on_timer(struct timer *t, void *arg)
{
    struct stun *s = arg;

    if (s->transmissions == TRANSMISSIONS)
        fail_query(s, "does not respond");
    else if (addr_port(&s->server) != 0)
        send_request(s);
    else
        resolve_server(s);
}

enum err stun_new(const struct stun_config *cfg, struct stun **out)
{
    struct stun *s = calloc(1, sizeof *s);
    enum err e;

    assert(cfg->servers_len > 0);
    if (s == NULL)
        return ERR_NOMEM;
    s->cfg = *cfg;
    backoff_init(&s->backoff, RETRY_FIRST_MS, REFRESH_MS);
    e = system_resolver_new(cfg->loop, &s->resolver);
    if (e == ERR_OK)
        e = timer_new(cfg->loop, on_timer, s, &s->timer);
    if (e != ERR_OK) {
        stun_free(s);
        return e;
    }
    timer_start(s->timer, 0);
    *out = s;
    return ERR_OK;
}

void stun_free(struct stun *s)
{
    if (s == NULL)
        return;
    timer_free(s->timer);
    system_resolver_free(s->resolver);
    free(s);
}

const struct stun_status *stun_get_status(const struct stun *s)
{
    return &s->status;
}
