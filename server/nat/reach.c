#include "server/nat/reach.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/loop.h"
#include "base/workers.h"
#include "peers/peers.h"
#include "server/nat/dns_update.h"
#include "server/nat/port_map.h"
#include "server/node/node.h"
#include "server/node/p2p.h"

#define LOOK_MS 5000
#define AGAIN_MS (PORT_MAP_S * 1000 / 3)
#define RETRY_MS 60000
#define PAUSE_MS 30000

struct reach {
    struct node *node;
    struct workers *workers;
    struct timer *timer;
    struct dns_key key;
    uint64_t done_ms, at_ms; /* the last time; when to do it anyway */
    struct node_addr told;   /* what the DNS has */
    struct errmsg port_warning, dns_warning; /* logged last; "": none */
    /* For the thread while `is_busy`: */
    bool is_busy;
    struct work work;
    struct addr own, mapped;     /* of the port; family 0: none */
    struct port_mapping mapping; /* the latest one that the router granted */
    struct node_addr now;
    enum err port_result, dns_result;
    struct errmsg port_em, dns_em;
};

static bool wants_dns(const struct reach *r)
{
    return *r->node->config->discovery_dns_publish != '\0';
}

/* ---- the thread -----------------------------------------------------------------*/

static void run(struct work *w)
{
    struct reach *r = LIST_ENTRY(w, struct reach, work);
    const struct config *c = r->node->config;
    struct dns_update u = {.server = c->discovery_dns_update_server.at[0],
                           .domain = c->discovery_dns_publish,
                           .key = r->key.name[0] != '\0' ? &r->key : NULL,
                           .id = r->node->key.id};

    memset(&r->mapped, 0, sizeof r->mapped);
    r->port_result = r->dns_result = ERR_OK;
    if (c->p2p_port_mapping && addr_port(&r->own) != 0)
        r->port_result = port_map(&r->own, &r->mapping, &r->port_em);
    if (r->port_result == ERR_OK)
        r->mapped = r->mapping.external;
    if (r->port_result == ERR_OK && addr_port(&r->mapped) != 0)
        (void)!node_addr_add(&r->now, &r->mapped);
    u.addrs = r->now.addrs;
    u.len = r->now.len;
    if (wants_dns(r))
        r->dns_result = dns_update_send(&u, &r->dns_em);
}

/* ---- the loop -------------------------------------------------------------------*/

static void gather(const struct reach *r, struct node_addr *out)
{
    struct addr at[NODE_ADDR_MAX];
    size_t len = node_p2p_addresses(r->node, at, NODE_ADDR_MAX);

    node_addr_init(out, &r->node->key.id);
    if (r->node->peers != NULL)
        len += peers_observed(r->node->peers, at + len, NODE_ADDR_MAX - len);
    for (size_t i = 0; i < len; i++)
        if (!addr_is_loopback(&at[i]))
            (void)!node_addr_add(out, &at[i]);
}

static bool has_address(const struct node_addr *n, const struct addr *a)
{
    for (size_t i = 0; i < n->len; i++)
        if (addr_equal(&n->addrs[i], a))
            return true;
    return false;
}

/* In any order. */
static bool is_same(const struct node_addr *a, const struct node_addr *b)
{
    bool is_equal = a->len == b->len;

    for (size_t i = 0; i < a->len && is_equal; i++)
        is_equal = has_address(b, &a->addrs[i]);
    return is_equal;
}

/* A failure repeats at each retry; it is logged when its cause changes. */
static void warn_once(const char *setting, enum err e, const struct errmsg *em,
                      struct errmsg *last)
{
    const char *text = e == ERR_NOMEM ? err_text(e) : em->text;

    if (e != ERR_OK && strcmp(text, last->text) != 0)
        log_warn(LOG_NODE, "%s: %s", setting, text);
    err_set(last, "%s", e != ERR_OK ? text : "");
}

static void tell_port(const struct reach *r)
{
    const struct addr *before = &r->node->p2p.mapped;
    char text[ADDR_TEXT_SIZE];

    if (addr_port(&r->mapped) != 0 && !addr_equal(before, &r->mapped)) {
        addr_format(&r->mapped, text);
        log_info(LOG_NODE, "the router leads %s to this node", text);
    }
}

static void on_done(struct work *w)
{
    struct reach *r = LIST_ENTRY(w, struct reach, work);
    bool has_failed = r->port_result != ERR_OK || r->dns_result != ERR_OK;

    r->is_busy = false;
    tell_port(r);
    node_p2p_set_mapped(r->node, &r->mapped);
    warn_once("p2p.port_mapping", r->port_result, &r->port_em,
              &r->port_warning);
    warn_once("discovery.dns.publish", r->dns_result, &r->dns_em,
              &r->dns_warning);
    if (r->dns_result == ERR_OK && wants_dns(r) && !is_same(&r->told, &r->now))
        log_info(LOG_NODE, "the DNS has %zu addresses of this node",
                 r->now.len);
    if (r->dns_result == ERR_OK)
        r->told = r->now;
    r->done_ms = loop_now_ms(r->node->loop);
    r->at_ms = r->done_ms + (has_failed ? RETRY_MS : AGAIN_MS);
}

static void on_look(struct timer *t, void *arg)
{
    struct reach *r = arg;
    struct node_addr now;
    struct addr bound[QUIC_MAX_SOCKETS];
    uint64_t now_ms = loop_now_ms(r->node->loop);

    if (r->is_busy || node_p2p_bound(r->node, bound, QUIC_MAX_SOCKETS) == 0)
        return;
    gather(r, &now);
    /* A router that changes ports all the time must not make it run all the time. */
    if (now.len == 0 || (r->done_ms != 0 && now_ms < r->done_ms + PAUSE_MS) ||
        (is_same(&now, &r->now) && now_ms < r->at_ms))
        return;
    r->now = now;
    r->own = bound[0];
    r->is_busy = true;
    workers_submit(r->workers, &r->work);
}

enum err reach_new(struct node *n, struct reach **out, struct errmsg *em)
{
    const struct config *c = n->config;
    struct reach *r;
    enum err e = ERR_OK;

    *out = NULL;
    if (*c->discovery_dns_publish == '\0' && !c->p2p_port_mapping)
        return ERR_OK;
    r = calloc(1, sizeof *r);
    if (r == NULL)
        return ERR_NOMEM;
    r->node = n;
    r->work.run = run;
    r->work.done = on_done;
    if (*c->discovery_dns_update_key != '\0')
        e = dns_key_read(c->discovery_dns_update_key, &r->key, em);
    if (e == ERR_OK)
        e = workers_new(n->loop, 1, &r->workers);
    if (e == ERR_OK)
        e = timer_new(n->loop, on_look, r, &r->timer);
    if (e != ERR_OK) {
        reach_free(r);
        return e;
    }
    timer_start_repeat(r->timer, LOOK_MS);
    on_look(r->timer, r);
    *out = r;
    return ERR_OK;
}

void reach_free(struct reach *r)
{
    if (r == NULL)
        return;
    timer_free(r->timer);
    workers_free(r->workers);
    port_unmap(&r->mapping);
    explicit_bzero(&r->key, sizeof r->key);
    free(r);
}
