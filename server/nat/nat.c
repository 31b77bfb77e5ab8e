#include "server/nat/nat.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/workers.h"
#include "discovery/pkarr.h"
#include "discovery/stun.h"
#include "peers/peers.h"
#include "server/nat/dns_update.h"
#include "server/nat/pkarr_put.h"
#include "server/nat/port_map.h"
#include "server/node/iroh_consent.h"
#include "server/node/node.h"
#include "server/node/p2p.h"

#define POLL_MS 5000
#define RENEW_MS (PORT_MAP_S * 1000 / 3)
#define RETRY_MS 60000
#define MIN_INTERVAL_MS 30000

struct nat {
    struct node *node;
    struct workers *workers;
    struct timer *timer;
    struct dns_key key;
    uint64_t done_ms, renew_ms; /* when the last update ended; when to renew */
    struct node_addr published; /* the addresses in the DNS */
    /* the last warning logged; "" if none */
    struct errmsg port_warning, dns_warning;
    /* The worker owns the following fields while `is_busy` is set. */
    bool is_busy;
    struct work work;
    struct addr own, mapped; /* local and external address; family 0: none */
    struct port_mapping mapping; /* the latest mapping the router granted */
    struct node_addr now;
    struct dht_item record; /* for the pkarr server */
    enum err port_result, dns_result, pkarr_result;
    struct errmsg port_em, dns_em, pkarr_em;
};

static bool wants_dns(const struct nat *nat)
{
    return *nat->node->config->discovery_dns_publish != '\0';
}

static bool wants_pkarr(const struct nat *nat)
{
    return *nat->node->config->discovery_pkarr_url != '\0';
}

/* ---- the worker ---------------------------------------------------------*/

static void run_update(struct work *w)
{
    struct nat *nat = LIST_ENTRY(w, struct nat, work);
    const struct config *c = nat->node->config;
    struct dns_update u = {.server = c->discovery_dns_update_server.at[0],
                           .domain = c->discovery_dns_publish,
                           .key = nat->key.name[0] != '\0' ? &nat->key : NULL,
                           .id = nat->node->key.id};

    memset(&nat->mapped, 0, sizeof nat->mapped);
    nat->port_result = nat->dns_result = ERR_OK;
    if (c->p2p_port_mapping && addr_port(&nat->own) != 0)
        nat->port_result = port_map(&nat->own, &nat->mapping, &nat->port_em);
    if (nat->port_result == ERR_OK)
        nat->mapped = nat->mapping.external;
    if (nat->port_result == ERR_OK && addr_port(&nat->mapped) != 0)
        (void)!node_addr_add(&nat->now, &nat->mapped);
    u.addrs = nat->now.addrs;
    u.len = nat->now.len;
    if (wants_dns(nat))
        nat->dns_result = dns_update_send(&u, &nat->dns_em);
    if (wants_pkarr(nat))
        nat->pkarr_result = pkarr_put(c->discovery_pkarr_url, &u.id,
                                      &nat->record, &nat->pkarr_em);
}

/* ---- the loop -------------------------------------------------------------------*/

static void collect_addresses(const struct nat *nat, struct node_addr *out)
{
    struct addr at[NODE_ADDR_MAX];
    size_t len = node_p2p_addresses(nat->node, at, NODE_ADDR_MAX);

    node_addr_init(out, &nat->node->key.id);
    if (nat->node->peers != NULL)
        len += peers_observed(nat->node->peers, at + len, NODE_ADDR_MAX - len);
    for (size_t i = 0; i < len; i++)
        if (!addr_is_loopback(&at[i]))
            (void)!node_addr_add(out, &at[i]);
}

/* Returns true if the record's content has changed. */
static bool update_record(struct nat *nat)
{
    struct addr at[PKARR_MAX_ADDRS];
    size_t len = node_p2p_addresses(nat->node, at, PKARR_MAX_ADDRS), usable = 0;
    const struct dht_item old = nat->record;

    for (size_t i = 0; i < len; i++)
        if (txt_may_tell(&at[i]))
            at[usable++] = at[i];
    pkarr_write(&nat->node->key.id, at, usable, iroh_consent_home(nat->node),
                &nat->record);
    return old.len != nat->record.len ||
           memcmp(old.value, nat->record.value, old.len) != 0;
}

/* The server keeps the record with the latest time, even if the clock is set back. */
static void sign_record(struct nat *nat)
{
    int64_t now_us = (int64_t)(clock_wall_ms() * 1000);

    nat->record.seq = now_us > nat->record.seq ? now_us : nat->record.seq + 1;
    dht_item_sign(&nat->record, &nat->node->key);
}

static bool has_address(const struct node_addr *n, const struct addr *a)
{
    for (size_t i = 0; i < n->len; i++)
        if (addr_equal(&n->addrs[i], a))
            return true;
    return false;
}

/* The order of the addresses is ignored. */
static bool is_same(const struct node_addr *a, const struct node_addr *b)
{
    bool is_equal = a->len == b->len;

    for (size_t i = 0; i < a->len && is_equal; i++)
        is_equal = has_address(b, &a->addrs[i]);
    return is_equal;
}

/* A failure recurs at each retry, so log it only when its cause changes. */
static void warn_once(const char *setting, enum err e, const struct errmsg *em,
                      struct errmsg *last)
{
    const char *text = e == ERR_NOMEM ? err_text(e) : em->text;

    if (e != ERR_OK && strcmp(text, last->text) != 0)
        log_warn(LOG_NODE, "%s: %s", setting, text);
    err_set(last, "%s", e != ERR_OK ? text : "");
}

static void log_mapping(const struct nat *nat)
{
    const struct addr *before = &nat->node->p2p.mapped;
    char text[ADDR_TEXT_SIZE];

    if (addr_port(&nat->mapped) != 0 && !addr_equal(before, &nat->mapped)) {
        addr_format(&nat->mapped, text);
        log_info(LOG_NODE, "the router forwards %s to this node", text);
    }
}

static void on_update_done(struct work *w)
{
    struct nat *nat = LIST_ENTRY(w, struct nat, work);
    bool has_failed = nat->port_result != ERR_OK || nat->dns_result != ERR_OK ||
                      nat->pkarr_result != ERR_OK;

    nat->is_busy = false;
    log_mapping(nat);
    node_p2p_set_mapped(nat->node, &nat->mapped);
    warn_once("p2p.port_mapping", nat->port_result, &nat->port_em,
              &nat->port_warning);
    warn_once("discovery.dns.publish", nat->dns_result, &nat->dns_em,
              &nat->dns_warning);
    warn_once("discovery.pkarr.url", nat->pkarr_result, &nat->pkarr_em,
              &nat->node->p2p.pkarr_error);
    nat->node->p2p.is_pkarr_published =
        wants_pkarr(nat) && nat->pkarr_result == ERR_OK;
    if (nat->dns_result == ERR_OK && wants_dns(nat) &&
        !is_same(&nat->published, &nat->now))
        log_info(LOG_NODE, "published %zu addresses of this node in the DNS",
                 nat->now.len);
    if (nat->dns_result == ERR_OK)
        nat->published = nat->now;
    nat->done_ms = loop_now_ms(nat->node->loop);
    nat->renew_ms = nat->done_ms + (has_failed ? RETRY_MS : RENEW_MS);
}

/* An update before the first STUN result would lack the public address for MIN_INTERVAL_MS. */
static bool awaits_stun(const struct node *n)
{
    const struct stun_status *s =
        n->p2p.stun != NULL ? stun_get_status(n->p2p.stun) : NULL;

    return s != NULL && addr_port(&s->public) == 0 && *s->error.text == '\0';
}

static void on_poll(struct timer *t, void *arg)
{
    struct nat *nat = arg;
    struct node_addr now;
    struct addr bound[QUIC_MAX_SOCKETS];
    uint64_t now_ms = loop_now_ms(nat->node->loop);
    bool has_new_record;

    if (nat->is_busy || node_p2p_bound(nat->node, bound, QUIC_MAX_SOCKETS) == 0)
        return;
    /* The minimum interval protects against a router that keeps changing ports. */
    if (nat->done_ms != 0 ? now_ms < nat->done_ms + MIN_INTERVAL_MS
                          : awaits_stun(nat->node))
        return;
    collect_addresses(nat, &now);
    if (now.len == 0)
        return;
    has_new_record = wants_pkarr(nat) && update_record(nat);
    if (!has_new_record && is_same(&now, &nat->now) && now_ms < nat->renew_ms)
        return;
    if (wants_pkarr(nat))
        sign_record(nat);
    nat->now = now;
    nat->own = bound[0];
    nat->is_busy = true;
    workers_submit(nat->workers, &nat->work);
}

enum err nat_new(struct node *n, struct nat **out, struct errmsg *em)
{
    const struct config *c = n->config;
    struct nat *nat;
    enum err e = pkarr_check_url(c->discovery_pkarr_url, em);

    *out = NULL;
    if (e != ERR_OK)
        return e;
    if (*c->discovery_dns_publish == '\0' && *c->discovery_pkarr_url == '\0' &&
        !c->p2p_port_mapping)
        return ERR_OK;
    nat = calloc(1, sizeof *nat);
    if (nat == NULL)
        return ERR_NOMEM;
    nat->node = n;
    nat->work.run = run_update;
    nat->work.done = on_update_done;
    if (*c->discovery_dns_update_key != '\0')
        e = dns_key_read(c->discovery_dns_update_key, &nat->key, em);
    if (e == ERR_OK)
        e = workers_new(n->loop, 1, &nat->workers);
    if (e == ERR_OK)
        e = timer_new(n->loop, on_poll, nat, &nat->timer);
    if (e != ERR_OK) {
        nat_free(nat);
        return e;
    }
    timer_start_repeat(nat->timer, POLL_MS);
    on_poll(nat->timer, nat);
    *out = nat;
    return ERR_OK;
}

void nat_free(struct nat *nat)
{
    if (nat == NULL)
        return;
    timer_free(nat->timer);
    workers_free(nat->workers);
    port_unmap(&nat->mapping);
    explicit_bzero(&nat->key, sizeof nat->key);
    free(nat);
}
