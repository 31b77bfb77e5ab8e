#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/feature_level.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/rng.h"
#include "discovery/quiet.h"
#include "discovery/stun.h"
#include "quic/conn.h"
#include "quic/reflexive.h"
#include "quic/steer.h"
#include "relay/relay.h"
#include "server/node/iroh_consent.h"
#include "server/node/nearby.h"
#include "server/node/node.h"
#include "server/node/p2p.h"
#include "server/node/site.h"
#include "transfers/transfers.h"

#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS 30000

#define RAFT_NOT_A_MEMBER 1 /* a close code of the Raft protocol */

const char *p2p_state_name(enum p2p_state s)
{
    static const char *const names[] = {
        [P2P_RUNNING] = "running",
        [P2P_STOPPED] = "stopped",
        [P2P_FAILED] = "failed",
        [P2P_DISABLED] = "disabled",
    };

    return names[s];
}

/* ---- starting -----------------------------------------------------------*/

static bool is_same_host(const struct addr *a, const struct addr *b)
{
    struct addr with_port = *a;

    addr_set_port(&with_port, addr_port(b));
    return addr_equal(&with_port, b);
}

/* Remember the addresses for the next start: with the ports that the system chose, so
 * that peers find the node again; unbound ones as the settings have them. */
static void note_listen(struct node *n)
{
    const struct config_addrs *want = &n->config->p2p_listen;
    struct addr bound[QUIC_MAX_SOCKETS];
    size_t len = quic_bound(n->quic, bound, QUIC_MAX_SOCKETS), at = 0;
    struct node_p2p *p = &n->p2p;

    /* The bound ones are in the order of the settings. */
    for (size_t i = 0; i < want->len && p->listen_len == 0; i++) {
        const struct addr *w = &want->at[i];
        bool is_bound = at < len && is_same_host(w, &bound[at]) &&
                        (addr_port(w) == 0 || addr_equal(w, &bound[at]));

        p->listen[i] = is_bound ? bound[at++] : *w;
    }
    p->listen_len = want->len;
}

static void accept_call(struct conn *c, void *arg)
{
    const struct node_calls *calls = arg;

    if (calls->accept != NULL)
        calls->accept(c, calls->arg);
}

static void accept_raft(struct conn *c, void *arg)
{
    const struct node *n = arg;

    if (!node_may_use_cluster(n, conn_peer(c)))
        conn_close(c, RAFT_NOT_A_MEMBER, "not a member");
    else if (n->raft.accept != NULL)
        n->raft.accept(c, n->raft.arg);
}

/* config_check() has accepted the setting. */
static void set_advertised(const struct config_texts *t,
                           struct quic_config *cfg)
{
    for (size_t i = 0; i < t->len && i < QUIC_MAX_ADVERTISED; i++)
        if (addr_parse_dialable(t->at[i], &cfg->advertise[cfg->advertise_len],
                                NULL) == ERR_OK)
            cfg->advertise_len++;
}

static enum err open_endpoint(struct node *n, struct errmsg *em)
{
    struct quic_protocol protocols[14 + NODE_DOCS_PROTOCOLS] = {
        transfers_protocol(n->transfers),
        transfers_trees_protocol(n->transfers),
        peers_protocol(n->peers),
        join_protocol(n->cluster.join),
        relay_protocol(n->relays.relay),
        {.alpn = RAFT_ALPN, .accept = accept_raft, .arg = n},
        {.alpn = NODE_SERVICES_ALPN, .accept = accept_call, .arg = &n->calls},
        {.alpn = NODE_CALLS_ALPN, .accept = accept_call, .arg = &n->calls},
        {.alpn = NODE_DRAIN_ALPN,
         .is_low_volume = true,
         .accept = accept_call,
         .arg = &n->drains},
        {.alpn = NODE_PROGRESS_ALPN,
         .is_low_volume = true,
         .accept = accept_call,
         .arg = &n->progress},
        {.alpn = NODE_REPORTS_ALPN,
         .is_low_volume = true,
         .accept = accept_call,
         .arg = &n->reports},
        {.alpn = NODE_ACCESS_ALPN,
         .is_low_volume = true,
         .accept = accept_call,
         .arg = &n->logins},
        {.alpn = NODE_FILES_ALPN,
         .is_low_volume = true,
         .accept = accept_call,
         .arg = &n->files.calls},
        {.alpn = NODE_LOGS_ALPN,
         .is_low_volume = true,
         .accept = accept_call,
         .arg = &n->logs,
         .is_background = true}};
    struct quic_config cfg = n->config->quic;
    enum err e;

    node_docs_protocols(n, protocols + 14);
    cfg.listen = n->config->p2p_listen.at;
    cfg.listen_len = n->config->p2p_listen.len;
    if (n->p2p.listen_len > 0) {
        cfg.listen = n->p2p.listen;
        cfg.listen_len = n->p2p.listen_len;
    }
    set_advertised(&n->config->p2p_advertise, &cfg);
    cfg.loop = n->loop;
    cfg.key = &n->key;
    cfg.protocols = protocols;
    cfg.protocols_len = sizeof protocols / sizeof *protocols;
    cfg.watch = peers_watch(n->peers);
    cfg.is_partial_ok = true;
    if (cfg.threads == 0)
        cfg.threads = quic_default_threads();
    e = quic_open(&cfg, &n->quic, em);
    if (e == ERR_BUSY)
        err_wrap(em, "p2p.listen (is another node running? Stop that node, or "
                     "choose another port)");
    else if (e != ERR_OK)
        err_wrap(em, "p2p.listen");
    return e;
}

static enum err send_stun(const struct addr *to, struct slice datagram,
                          void *arg)
{
    return quic_send_stun(((struct node *)arg)->quic, to, datagram);
}

static void on_stun(const struct addr *from, struct slice datagram, void *arg)
{
    stun_receive(arg, from, datagram);
}

static void on_public_address(const struct addr *public, void *arg)
{
    quic_set_reflexive(((struct node *)arg)->quic, public);
}

static enum err open_stun(struct node *n)
{
    const struct config_texts *servers = &n->config->p2p_stun;
    struct stun_config cfg = {.loop = n->loop,
                              .servers = servers->at,
                              .servers_len = servers->len,
                              .send = send_stun,
                              .changed = on_public_address,
                              .arg = n};

    return servers->len > 0 ? stun_new(&cfg, &n->p2p.stun) : ERR_OK;
}

static void close_stun(struct node *n)
{
    if (n->quic != NULL)
        quic_on_stun(n->quic, NULL, NULL);
    stun_free(n->p2p.stun);
    n->p2p.stun = NULL;
}

static void tell(struct node *n)
{
    if (n->tunnels.changed != NULL)
        n->tunnels.changed(n->tunnels.arg);
    if (n->watch.p2p != NULL)
        n->watch.p2p(n->watch.arg);
}

static enum err try_start(struct node *n, struct errmsg *em)
{
    enum err e = node_discovery_open(n, em);

    if (e == ERR_OK)
        e = open_stun(n);
    if (e == ERR_OK)
        e = open_endpoint(n, em);
    if (e != ERR_OK) {
        close_stun(n);
        return e;
    }
    if (n->p2p.stun != NULL)
        quic_on_stun(n->quic, on_stun, n->p2p.stun);
    note_listen(n);
    quic_set_mapped(n->quic, &n->p2p.mapped);
    quic_set_networks(n->quic, &n->p2p.networks, BLOBS_ALPN);
    if (*quic_unbound(n->quic) != '\0')
        log_warn(LOG_NODE, "p2p.listen: some addresses could not be bound: %s",
                 quic_unbound(n->quic));
    relay_attach(n->relays.relay, n->quic);
    transfers_attach(n->transfers, n->quic);
    node_docs_attach(n);
    node_peers_attach(n);
    return ERR_OK;
}

/* It is retried until it works or p2p is stopped. */
static void start_failed(struct node *n, enum err e, const struct errmsg *em)
{
    struct peers_task_state *s = &n->p2p.starts;

    n->p2p.error = *em;
    if (em->text[0] == '\0')
        err_set(&n->p2p.error, "%s", err_text(e));
    s->errors++;
    s->last_error_ms = clock_wall_ms();
    snprintf(s->last_error, sizeof s->last_error, "%.255s", n->p2p.error.text);
    timer_start(n->p2p.retry, backoff_fail(&n->p2p.backoff, rng_u64()));
}

/* Not while an endpoint is closing. */
static enum err start(struct node *n, struct errmsg *em)
{
    struct node_p2p *p = &n->p2p;
    enum err e;

    assert(!p->is_closing);
    p->is_wanted = true;
    if (n->quic != NULL)
        return ERR_OK;
    p->starts.runs++;
    p->starts.last_run_ms = clock_wall_ms();
    e = try_start(n, em);
    if (e == ERR_OK) {
        p->error.text[0] = '\0';
        backoff_reset(&p->backoff);
        timer_stop(p->retry);
    } else {
        start_failed(n, e, em);
    }
    tell(n);
    return e;
}

static void on_retry(struct timer *t, void *arg)
{
    struct node *n = arg;
    struct errmsg em = {0};

    (void)t;
    if (n->quic != NULL || n->p2p.is_closing || !n->p2p.is_wanted)
        return;
    if (start(n, &em) == ERR_OK)
        log_info(LOG_NODE, "p2p is on");
}

enum err node_p2p_open(struct node *n, struct errmsg *em)
{
    struct errmsg why = {0};
    enum err e = node_peers_open(n, em);

    n->p2p.networks = n->config->p2p_networks;
    backoff_init(&n->p2p.backoff, RETRY_FIRST_MS, RETRY_MAX_MS);
    if (e == ERR_OK)
        e = stun_check(n->config->p2p_stun.at, n->config->p2p_stun.len, em);
    if (e == ERR_OK)
        e = node_relay_open(n);
    if (e == ERR_OK)
        e = timer_new(n->loop, on_retry, n, &n->p2p.retry);
    if (e == ERR_OK)
        e = node_discovery_open(n, em);
    if (e == ERR_OK && start(n, &why) != ERR_OK)
        log_error(LOG_NODE, "cannot start p2p, continuing without it: %s",
                  n->p2p.error.text);
    return e;
}

/* ---- stopping -----------------------------------------------------------*/

static void add_stats(struct quic_stats *sum, const struct quic_stats *s)
{
    sum->handshakes_ok += s->handshakes_ok;
    sum->handshakes_failed += s->handshakes_failed;
    sum->retries_sent += s->retries_sent;
    sum->stateless_resets_sent += s->stateless_resets_sent;
    sum->datagrams_rx += s->datagrams_rx;
    sum->datagrams_tx += s->datagrams_tx;
    sum->bytes_rx += s->bytes_rx;
    sum->bytes_tx += s->bytes_tx;
    sum->packets_lost += s->packets_lost;
    sum->datagrams_dropped += s->datagrams_dropped;
    sum->disco_pings_rx += s->disco_pings_rx;
    sum->disco_pongs_rx += s->disco_pongs_rx;
    sum->disco_rejected += s->disco_rejected;
    sum->limits_hit += s->limits_hit;
}

static void go_on(struct node *n);

static void on_closed(void *arg)
{
    struct node *n = arg;

    n->p2p.is_closing = false;
    if (!n->p2p.is_ending)
        log_info(LOG_NODE, "p2p is off");
    go_on(n);
}

/* No module may use an endpoint that is closing. So it is removed from the node here,
 * and its counters are saved. */
static void close_endpoint(struct node *n)
{
    struct quic *q = n->quic;
    struct quic_stats last;

    quic_get_stats(q, &last);
    add_stats(&n->p2p.earlier, &last);
    node_peers_detach(n);
    node_docs_detach(n);
    close_stun(n);
    n->quic = NULL;
    transfers_attach(n->transfers, NULL);
    n->p2p.is_closing = true;
    quic_close(q, on_closed, n);
    tell(n);
}

/* Stop the endpoint, or the attempts to start it. */
static void stop(struct node *n)
{
    if (n->p2p.retry != NULL)
        timer_stop(n->p2p.retry);
    n->p2p.error.text[0] = '\0';
    backoff_reset(&n->p2p.backoff);
    if (n->quic != NULL)
        close_endpoint(n);
    node_discovery_close(n);
}

/* ---- wishes -------------------------------------------------------------*/

static enum err start_again(struct node *n, struct errmsg *em)
{
    bool was_off = n->quic == NULL;
    enum err e;

    if (n->p2p.is_ending)
        return ERR_CLOSED;
    e = start(n, em);
    if (e != ERR_OK)
        log_error(LOG_NODE, "cannot start p2p: %s", em->text);
    else if (was_off)
        log_info(LOG_NODE, "p2p is on");
    return e;
}

/* There is no endpoint to close, but discovery, and later attempts to start. */
static void stop_failed(struct node *n)
{
    bool was_on = n->discovery != NULL;

    stop(n);
    if (was_on)
        tell(n);
}

/* The first wish stays in the list while an endpoint closes for it. */
static void go_on(struct node *n)
{
    struct node_p2p *p = &n->p2p;

    while (!p->is_closing && !list_is_empty(&p->wishes)) {
        struct p2p_wish *w = LIST_ENTRY(p->wishes.next, struct p2p_wish, node);
        enum err e = ERR_OK;

        p->is_wanted = w->run;
        if (!w->run && n->quic != NULL) {
            stop(n);
            continue;
        }
        if (w->run)
            e = start_again(n, &w->em);
        else
            stop_failed(n);
        list_remove(&w->node);
        w->done(w, e);
    }
}

void node_p2p_wish(struct node *n, struct p2p_wish *w)
{
    if (n->peers == NULL) {
        w->done(w, ERR_CLOSED);
        return;
    }
    list_push_back(&n->p2p.wishes, &w->node);
    go_on(n);
}

void node_p2p_init(struct node *n)
{
    list_init(&n->p2p.wishes);
}

void node_p2p_close(struct node *n)
{
    n->p2p.is_ending = true;
    stop(n);
    while (n->p2p.is_closing)
        loop_run_once(n->loop, 100);
    assert(list_is_empty(&n->p2p.wishes));
    timer_free(n->p2p.retry);
    n->p2p.retry = NULL;
}

/* ---- the state ----------------------------------------------------------*/

enum p2p_state node_p2p_state(const struct node *n)
{
    if (n->peers == NULL)
        return P2P_DISABLED;
    if (n->quic != NULL)
        return P2P_RUNNING;
    return n->p2p.is_wanted ? P2P_FAILED : P2P_STOPPED;
}

const char *node_p2p_error(const struct node *n)
{
    return node_p2p_state(n) == P2P_FAILED ? n->p2p.error.text : "";
}

const char *node_p2p_not_bound(const struct node *n)
{
    return n->quic != NULL ? quic_unbound(n->quic) : "";
}

size_t node_p2p_bound(const struct node *n, struct addr *out, size_t max)
{
    return n->quic != NULL ? quic_bound(n->quic, out, max) : 0;
}

size_t node_p2p_addresses(const struct node *n, struct addr *out, size_t max)
{
    return n->quic != NULL ? quic_addresses(n->quic, out, max) : 0;
}

void node_p2p_set_networks(struct node *n, const struct subnet_rules *rules)
{
    n->p2p.networks = *rules;
    if (n->quic != NULL)
        quic_set_networks(n->quic, rules, BLOBS_ALPN);
}

void node_p2p_set_mapped(struct node *n, const struct addr *mapped)
{
    n->p2p.mapped = *mapped;
    if (n->quic != NULL)
        quic_set_mapped(n->quic, mapped);
}

enum err node_p2p_own(const struct node *n, struct node_addr *out)
{
    struct addr addrs[NODE_ADDR_MAX];
    size_t len = node_p2p_addresses(n, addrs, NODE_ADDR_MAX);
    enum err e = ERR_OK;

    node_addr_init(out, &n->key.id);
    if (n->quic != NULL)
        node_addr_set_relay(out, iroh_consent_home(n));
    for (size_t i = 0; i < len && e == ERR_OK; i++)
        e = node_addr_add(out, &addrs[i]);
    return e;
}

void node_p2p_get_stats(const struct node *n, struct quic_stats *out)
{
    *out = (struct quic_stats){0};
    if (n->quic != NULL)
        quic_get_stats(n->quic, out);
    add_stats(out, &n->p2p.earlier);
}

/* The system does not tell when an interface appears or goes. */
#define LOOK_EVERY_MS 3000
/* A light consumer announces itself after this long without a full member. A large cluster needs
 * longer to reconnect, and its announcements cost more. */
#define QUIET_MS 2000
#define QUIET_PER_MEMBER_MS UINT64_C(200)
#define QUIET_JOINING_MS 30000 /* covers the first link of a new consumer */

/* ---- what transfers need from peers -------------------------------------*/

void node_peers_find(struct node_addr *node, void *arg)
{
    struct node *n = arg;
    struct node_addr known;

    iroh_consent_prepare_dial(n, node);
    if (n->peers != NULL && peers_find(n->peers, &node->id, &known))
        for (size_t i = 0; i < known.len; i++)
            if (node_addr_add(node, &known.addrs[i]) != ERR_OK)
                return;
    if (n->relays.relay != NULL)
        relay_find(n->relays.relay, node);
}

static bool is_light_getter(const struct node_id *id, void *arg)
{
    return node_is_light(arg, id);
}

static bool has_clones(const struct node_id *peer, void *arg)
{
    const struct node *n = arg;
    const struct peer *p = peers_get(n->peers, peer);

    return p != NULL && peer_has_clones(p, clock_wall_ms());
}

static void did(const struct node_id *peer, enum err what, void *arg)
{
    struct node *n = arg;

    switch (what) {
    case ERR_OK:
        peers_deed(n->peers, peer, PEER_DEED_SERVED);
        break;
    case ERR_MISMATCH:
        peers_deed(n->peers, peer, PEER_DEED_WRONG_DATA);
        break;
    case ERR_TRUNCATED:
    case ERR_RESET:
        peers_deed(n->peers, peer, PEER_DEED_STALLED);
        break;
    case ERR_TIMEOUT:
        peers_deed(n->peers, peer, PEER_DEED_TIMED_OUT);
        break;
    case ERR_PROTO:
        peers_deed(n->peers, peer, PEER_DEED_BROKE_PROTOCOL);
        break;
    default:
        break;
    }
}

static void adopt(struct conn *c, void *arg)
{
    struct node *n = arg;

    transfers_adopt(n->transfers, c);
}

/* ---- the table of peers -------------------------------------------------*/

static bool is_linked_upstream(struct node *n)
{
    struct node_id id;

    return node_upstream(n, 0, &id) &&
           peers_get(n->peers, &id)->state == PEER_CONNECTED;
}

/* A founder announces itself, because existing members respond to that before it creates a second
 * cluster. */
static void update_quiet(struct node *n, bool is_starting)
{
    const struct config *c = n->config;

    if (node_awaits_cluster(n) && *c->cluster_founder == '\0' &&
        *c->cluster_founder_file == '\0')
        discovery_keep_quiet(n->discovery, QUIET_JOINING_MS);
    else if (!node_is_light(n, &n->key.id))
        discovery_keep_quiet(n->discovery, 0);
    else if (is_starting || is_linked_upstream(n))
        discovery_keep_quiet(
            n->discovery, QUIET_MS + QUIET_PER_MEMBER_MS *
                                         members_len(n->cluster.now->members));
}

static void tell_addresses(struct node *n)
{
    struct addr addrs[NODE_ADDR_MAX];
    size_t len = node_p2p_addresses(n, addrs, NODE_ADDR_MAX);

    discovery_announce(n->discovery, addrs, len);
}

static void on_look(struct timer *t, void *arg)
{
    struct node *n = arg;

    (void)t;
    n->around.looks.runs++;
    n->around.looks.last_run_ms = clock_wall_ms();
    if (n->quic != NULL && n->discovery != NULL) {
        update_quiet(n, false);
        tell_addresses(n);
    }
}

static uint64_t space_needed(const struct hash *h, void *arg)
{
    const struct node_catalogue *c = &((struct node *)arg)->catalogue;

    return c->space_needed != NULL ? c->space_needed(h, c->arg) : 0;
}

static void on_consumer_refused(const struct node_id *id, const char *alpn,
                                const char *what, void *arg)
{
    enum consumer_protocol protocol = CONSUMER_PEERS;

    if (strcmp(alpn, NODE_CALLS_ALPN) == 0)
        protocol = CONSUMER_CALLS;
    else if (strcmp(alpn, NODE_SERVICES_ALPN) == 0)
        protocol = CONSUMER_SERVICES;
    node_refuse_consumer(arg, id, protocol, what);
}

enum err node_peers_open(struct node *n, struct errmsg *em)
{
    struct transfers_peers hooks = {.find = node_peers_find,
                                    .has_clones = has_clones,
                                    .did = did,
                                    .holders = node_sources_ask,
                                    .recorded_holders = node_sources_recorded,
                                    .name = node_sources_name,
                                    .label = node_sources_label,
                                    .relay = node_find_relay,
                                    .is_trusted = node_sources_is_trusted,
                                    .is_member = node_sources_is_member,
                                    .is_light = is_light_getter,
                                    .find_nearby = node_find_nearby,
                                    .load_site = node_site_load,
                                    .site = node_site_of,
                                    .neighbours = node_site_neighbours,
                                    .self = &n->key.id,
                                    .space_needed = space_needed,
                                    .holding = node_sources_tell,
                                    .may_read = node_may_read_blob,
                                    .may_see = node_may_see_blob,
                                    .arg = n};
    struct peers_config cfg = n->config->peers;
    enum err e;

    cfg.loop = n->loop;
    cfg.key = &n->key;
    cfg.store = n->store;
    cfg.name = n->name;
    cfg.agent = "firn/" FIRN_VERSION;
    cfg.site = node_labels_site(n);
    cfg.relay = iroh_consent_home(n);
    node_cluster_configure(n, &cfg);
    cfg.member = node_docs_member;
    cfg.member_arg = n;
    cfg.iroh_alpn = BLOBS_ALPN;
    cfg.adopt = adopt;
    cfg.adopt_arg = n;
    cfg.holds = node_sources_heard;
    cfg.holds_arg = n;
    cfg.may = node_may_see;
    cfg.may_see_blob = node_may_see_blob;
    cfg.consumer_refused = on_consumer_refused;
    cfg.has_relay = iroh_consent_allows_link;
    cfg.may_arg = n;
    e = peers_new(&cfg, &n->peers);
    if (e == ERR_OK)
        e = timer_new(n->loop, on_look, n, &n->around.watch);
    if (e != ERR_OK) {
        err_set(em, "start peers: %s", err_text(e));
        return e;
    }
    transfers_set_peers(n->transfers, &hooks);
    return ERR_OK;
}

void node_peers_close(struct node *n)
{
    timer_free(n->around.watch);
    n->around.watch = NULL;
    peers_free(n->peers);
    n->peers = NULL;
}

void node_peers_attach(struct node *n)
{
    peers_attach(n->peers, n->quic, n->discovery);
    update_quiet(n, true);
    tell_addresses(n);
    timer_start_repeat(n->around.watch, LOOK_EVERY_MS);
}

void node_peers_detach(struct node *n)
{
    timer_stop(n->around.watch);
    peers_attach(n->peers, NULL, NULL);
    if (n->discovery != NULL)
        discovery_announce(n->discovery, NULL, 0);
}

/* ---- discovery ----------------------------------------------------------*/

static void on_seen(const struct sighting *s, enum discovery_kind k, void *arg)
{
    struct node *n = arg;

    /* Members would refuse the link. The sightings are reported again after the join. */
    if (node_awaits_cluster(n) && (k == DISCOVERY_LAN || k == DISCOVERY_MDNS))
        return;
    peers_seen(n->peers, s, k);
}

static void on_lost(const struct node_id *id, enum discovery_kind k, void *arg)
{
    struct node *n = arg;

    peers_unseen(n->peers, id, k);
}

static void on_own(const struct node_addr *node, void *arg)
{
    struct node *n = arg;

    peers_seen_self(n->peers, node);
}

static void on_at(const struct addr *addrs, size_t len, void *arg)
{
    struct node *n = arg;

    peers_seen_at(n->peers, addrs, len);
}

static void on_changed(enum discovery_kind k, void *arg)
{
    struct node *n = arg;

    if (n->watch.discovery != NULL)
        n->watch.discovery(k, n->watch.arg);
}

bool node_discovery_is_on(const struct node *n, enum discovery_kind k)
{
    const struct config *c = n->config;

    switch (k) {
    case DISCOVERY_STATIC:
        return c->discovery_static.len > 0;
    case DISCOVERY_MDNS:
        return c->discovery_mdns_enabled;
    case DISCOVERY_LAN:
        return c->discovery_lan_enabled;
    case DISCOVERY_DNS:
        return c->discovery_dns_enabled;
    case DISCOVERY_DHT:
        return c->discovery_dht_enabled;
    case DISCOVERY_KINDS:
        break;
    }
    return false;
}

enum err node_discovery_open(struct node *n, struct errmsg *em)
{
    const struct config *c = n->config;
    struct discovery_config cfg = {
        .loop = n->loop,
        .id = &n->key.id,
        .name = n->name,
        .version = FIRN_VERSION,
        .relay = iroh_consent_home(n),
        .entries = (const char *const *)c->discovery_static.at,
        .entries_len = c->discovery_static.len,
        .domains = (const char *const *)c->discovery_dns_domains.at,
        .domains_len = c->discovery_dns_domains.len,
        .dns_servers = c->discovery_dns_servers.at,
        .dns_servers_len = c->discovery_dns_servers.len,
        .bootstrap = (const char *const *)c->discovery_dht_bootstrap.at,
        .bootstrap_len = c->discovery_dht_bootstrap.len,
        .key = &n->key,
        .lan_port = (uint16_t)c->discovery_lan_port,
        .listener = {.seen = on_seen,
                     .lost = on_lost,
                     .own = on_own,
                     .at = on_at,
                     .changed = on_changed,
                     .arg = n},
    };

    if (n->discovery != NULL)
        return ERR_OK;
    for (size_t k = 0; k < DISCOVERY_KINDS; k++)
        cfg.is_enabled[k] = node_discovery_is_on(n, (enum discovery_kind)k);
    return discovery_new(&cfg, &n->discovery, em);
}

/* Counters never fall, also when p2p is stopped and started. */
static void add_past(struct discovery_past *past,
                     const struct discovery_status *s)
{
    past->discovered += s->discovered;
    past->runs += s->runs;
    for (size_t f = 0; f < DISCOVERY_FAULT_COUNT; f++)
        past->faults[f] += s->faults[f];
}

void node_discovery_close(struct node *n)
{
    struct discovery_status s;

    if (n->discovery == NULL)
        return;
    for (size_t k = 0; k < DISCOVERY_KINDS; k++) {
        discovery_get_status(n->discovery, (enum discovery_kind)k, &s);
        add_past(&n->around.past[k], &s);
    }
    discovery_free(n->discovery);
    n->discovery = NULL;
}

void node_discovery_status(const struct node *n, enum discovery_kind k,
                           struct discovery_status *out)
{
    const struct discovery_past *past = &n->around.past[k];

    *out = (struct discovery_status){.state = DISCOVERY_OFF};
    if (n->discovery != NULL)
        discovery_get_status(n->discovery, k, out);
    out->discovered += past->discovered;
    out->runs += past->runs;
    for (size_t f = 0; f < DISCOVERY_FAULT_COUNT; f++)
        out->faults[f] += past->faults[f];
}
