/* One step of the core, when all goes well:
 *
 *   an event ──> core_step() ──> actions, carried out at once
 *                                    │ news and results for users
 *                                    ▼
 *                                deferral: callbacks
 *
 * One timer serves the deadlines of the core and the measurements. Until the
 * rows are read, the core gets no other events and connections wait; otherwise
 * a banned peer could connect. */
#include "peers/peers.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "crypto/cluster.h"
#include "peers/flows.h"
#include "peers/leaves.h"
#include "peers/peers_int.h"

#define MEASURE_MS 1000

#define MAX_OBSERVED 64

struct vote {
    struct addr addr;
    unsigned votes;
};

void peers_config_defaults(struct peers_config *cfg)
{
    *cfg = (struct peers_config){
        .cluster_secret = "",
        .max_links = 32,
        .ping_ms = 4000,
        .dead_ms = 12000,
        .retry_first_ms = 500,
        .retry_max_ms = 8000,
        .dial_ms = 5000,
        .forget_ms = UINT64_C(7) * 24 * 3600 * 1000,
        .links_ms = 5000,
        .is_exchange_on = true,
        .is_reconnect_on = true,
    };
}

uint64_t peers_now(const struct peers *p)
{
    return loop_now_ms(p->cfg.loop);
}

/* ---- news ---------------------------------------------------------------*/

void peers_notify_soon(struct peers *p)
{
    loop_defer(p->cfg.loop, &p->notify);
}

/* A listener sees the peer as it is when it is called, so the same news need
 * not be told twice. */
static bool is_noted(const struct peers *p, const struct core_action *a)
{
    for (size_t i = 0; i < p->news_len; i++)
        if (p->news[i].news == a->news && node_id_equal(&p->news[i].id, &a->id))
            return true;
    return false;
}

static void note_news(struct peers *p, const struct core_action *a)
{
    if (is_noted(p, a))
        return;
    /* Without memory these news are lost; the peers can still be read. */
    if (ARRAY_GROW(p->news, p->news_len, p->news_cap) != ERR_OK)
        return;
    p->news[p->news_len++] = (struct peers_news){.news = a->news, .id = a->id};
    peers_notify_soon(p);
}

static void log_state(const struct peers *p, const struct peer *peer)
{
    char id[NODE_ID_SHORT_SIZE];

    if (peer->state == PEER_CONNECTING || peer->state == PEER_DISCONNECTING)
        return;
    /* Each refused connection of another protocol changes the state twice. */
    if (cluster_is_refused_by(p, &peer->id))
        return;
    /* Consumers connect to each other for every download, and each line is shipped to members. */
    if (p->cfg.members != NULL && !log_enabled(LOG_DEBUG) &&
        members_is_light(p->cfg.members, &p->cfg.key->id) &&
        members_is_light(p->cfg.members, &peer->id))
        return;
    node_id_short(&peer->id, id);
    if (peer->state == PEER_CONNECTED)
        log_info(LOG_PEERS, "peer %s: connected", id);
    else if (peer->failures <= 1 || log_enabled(LOG_DEBUG))
        log_info(LOG_PEERS, "peer %s: %s%s%s", id, peer_state_name(peer->state),
                 peer->is_error_current ? ": " : "",
                 peer->is_error_current ? peer->last_error : "");
}

static void log_clones(const struct peer *peer)
{
    char id[NODE_ID_SHORT_SIZE], one[ADDR_TEXT_SIZE], other[ADDR_TEXT_SIZE];

    node_id_short(&peer->id, id);
    addr_format(&peer->clones.at[0], one);
    addr_format(&peer->clones.at[1], other);
    log_warn(LOG_PEERS,
             "peer %s: two nodes have this key, at %s and at %s; only one of "
             "them is connected. On the copy, run `sudo firn cluster join "
             "--new-identity INVITATION`, or outside a cluster `firnd "
             "--new-identity`",
             id, one, other);
}

static void log_outdated(const struct peer *peer)
{
    char id[NODE_ID_SHORT_SIZE];

    node_id_short(&peer->id, id);
    log_warn(LOG_PEERS, "peer %s %s is refused: %s", id, peer->name,
             PEER_OUTDATED_REASON);
}

static void notify_listeners(struct peers *p, const struct peers_news *n)
{
    const struct peer *peer = core_peer(p->core, &n->id);
    struct peer gone = {.id = n->id};

    if (n->news == CORE_NEWS_FORGOTTEN) {
        if (peer == NULL)
            meter_forget(p, &n->id);
        if (peer == NULL && p->quic != NULL)
            quic_forget_peer(p->quic, &n->id);
        peer = &gone;
    } else if (peer == NULL) {
        return;
    }
    if (n->news == CORE_NEWS_CLONES) {
        log_clones(peer);
        return; /* this is not for the listener */
    }
    if (n->news == CORE_NEWS_OUTDATED) {
        log_outdated(peer);
        return;
    }
    if (n->news == CORE_NEWS_STATE)
        log_state(p, peer);
    p->has_newcomer |=
        n->news == CORE_NEWS_STATE && peer->state == PEER_CONNECTED;
    /* Documents would sync with the peer, and keep it as a neighbour. */
    if (p->cfg.member != NULL && !peer->is_temporary &&
        (n->news == CORE_NEWS_STATE || n->news == CORE_NEWS_MEMBER))
        p->cfg.member(peer, peer->is_member, p->cfg.member_arg);
    if (p->listener != NULL)
        p->listener(n->news, peer, p->listener_arg);
}

/* News that arrive during the callbacks wait for the next deferral. */
static void notify_news(struct peers *p)
{
    struct peers_news *news = p->news;
    size_t len = p->news_len;

    p->news = NULL;
    p->news_len = 0;
    p->news_cap = 0;
    for (size_t i = 0; i < len; i++) {
        notify_listeners(p, &news[i]);
        adds_check(p, &news[i].id);
    }
    if (p->news == NULL) {
        p->news = news;
        p->news_cap = len;
    } else {
        free(news);
    }
}

/* ---- actions ------------------------------------------------------------*/

/* The reason ends with the address of the clone that stays connected; the
 * other side reads it there. */
static void close_clone(struct peers *p, struct link *l)
{
    const struct peer *peer = core_peer(p->core, &l->id);
    char at[ADDR_TEXT_SIZE] = "", text[64 + ADDR_TEXT_SIZE];

    if (peer != NULL)
        addr_format(&peer->remote, at);
    snprintf(text, sizeof text, "%s, from %s",
             node_close_text(NODE_CLOSE_CLONE), at);
    link_close(l, NODE_CLOSE_CLONE, text);
}

static void close_link(struct peers *p, const struct core_action *a)
{
    struct link *l = link_find(p, a->conn);

    if (l != NULL && a->close == NODE_CLOSE_CLONE)
        close_clone(p, l);
    else if (l != NULL)
        link_close(l, a->close, node_close_text(a->close));
}

static void send_frame(struct peers *p, const struct core_action *a)
{
    struct link *l = link_find(p, a->conn);
    const uint8_t *frame = p->acts.bytes.ptr + a->begin;

    if (l == NULL)
        return;
    link_send(l, frame, a->end - a->begin);
    questions_sent(p, l, frame, a->end - a->begin);
}

static void ask_discovery(struct peers *p, const struct core_action *a)
{
    if (p->discovery == NULL)
        return;
    if (a->kind == CORE_DO_RESOLVE)
        discovery_resolve(p->discovery, &a->id);
    else
        discovery_set_looking(p->discovery, a->is_looking);
}

static void carry_out(struct peers *p, const struct core_action *a)
{
    switch (a->kind) {
    case CORE_DO_DIAL:
    case CORE_DO_REACH:
        dial_start(p, a);
        break;
    case CORE_DO_CANCEL:
        dial_stop(p, &a->id);
        break;
    case CORE_DO_CLOSE:
        close_link(p, a);
        break;
    case CORE_DO_SEND:
        send_frame(p, a);
        break;
    case CORE_DO_SAVE:
        rows_save(p->rows, &a->id);
        break;
    case CORE_DO_FORGET:
        rows_forget(p->rows, &a->id);
        break;
    case CORE_DO_TELL:
        note_news(p, a);
        break;
    case CORE_DO_CHECK:
        clones_check(p, a);
        break;
    case CORE_DO_RESOLVE:
    case CORE_DO_LOOK:
        ask_discovery(p, a);
        break;
    case CORE_DO_HAVE:
        have_asked(p, a);
        break;
    case CORE_DO_HEARD:
        have_heard(p, a);
        break;
    case CORE_DO_HOLDS:
        if (p->cfg.holds != NULL)
            p->cfg.holds(&a->id, a->haves, a->len, p->cfg.holds_arg);
        break;
    case CORE_DO_PONG:
        pings_pong(p, a->conn, a->token);
        break;
    case CORE_DO_FIND:
        find_asked(p, a);
        break;
    case CORE_DO_MATCH:
        match_start(p, a);
        break;
    case CORE_DO_LOOKED:
        questions_looked(p, a);
        break;
    case CORE_DO_FOUND:
        find_heard(p, a);
        break;
    }
}

/* ---- steps --------------------------------------------------------------*/

/* The timer fires at `at_ms` at the latest. */
static void set_timer(struct peers *p, uint64_t at_ms)
{
    uint64_t now_ms = peers_now(p);

    if (at_ms >= p->armed_ms)
        return;
    p->armed_ms = at_ms;
    timer_start(p->timer, at_ms > now_ms ? at_ms - now_ms : 0);
}

void peers_step(struct peers *p, const struct core_event *e)
{
    assert(!p->is_stepping);
    p->is_stepping = true;
    core_step(p->core, peers_now(p), clock_wall_ms(), e, &p->acts);
    for (size_t i = 0; i < p->acts.len; i++)
        carry_out(p, &p->acts.at[i]);
    p->is_stepping = false;
    if (p->is_loaded)
        set_timer(p, core_next_ms(p->core));
}

static void on_timer(struct timer *t, void *arg)
{
    struct peers *p = arg;

    if (!timer_is_active(p->measure_timer))
        timer_start(p->measure_timer, 0);
    p->armed_ms = UINT64_MAX;
    peers_step(p, &(struct core_event){.kind = CORE_TICK});
}

/* A repeating timer shares its wake-up with the node's other periodic work. */
static void on_measure_timer(struct timer *t, void *arg)
{
    struct peers *p = arg;

    timer_start_repeat(t, max_u64(min_u64(p->cfg.dead_ms / 4, MEASURE_MS), 1));
    peers_measure(p);
    cluster_tick(p);
    on_timer(p->timer, p);
}

static void on_notify(struct defer *d)
{
    struct peers *p = LIST_ENTRY(d, struct peers, notify);

    notify_news(p);
    /* An operator who asked for the connection wants to see its RTT. Otherwise a node with many
     * connections waits for its timer, because measuring visits all of them. */
    if (p->has_newcomer &&
        (p->by_number.len <= 2 * p->cfg.max_links || !list_is_empty(&p->adds)))
        peers_measure(p);
    p->has_newcomer = false;
    adds_notify(p);
    pings_notify(p);
    matches_notify(p);
    questions_notify(p);
}

void peers_task_ran(struct peers *p, enum peers_task t, enum err e,
                    const char *text)
{
    struct peers_task_state *task = &p->tasks[t];

    task->runs++;
    task->last_run_ms = clock_wall_ms();
    if (e == ERR_OK)
        return;
    task->errors++;
    task->last_error_ms = task->last_run_ms;
    snprintf(task->last_error, sizeof task->last_error, "%s",
             text != NULL ? text : err_text(e));
}

/* ---- the endpoint -------------------------------------------------------*/

static void see_again(const struct sighting *s, void *arg)
{
    struct peers *p = arg;

    peers_seen(p, s, p->seeing);
}

/* What discovery found before the endpoint was there. */
void peers_see_again(struct peers *p)
{
    for (unsigned k = 0; p->discovery != NULL && k < DISCOVERY_KINDS; k++) {
        p->seeing = (enum discovery_kind)k;
        discovery_each(p->discovery, p->seeing, see_again, p);
    }
}

static void go_online(struct peers *p)
{
    if (p->quic == NULL || !p->is_loaded || p->is_online)
        return;
    p->is_online = true;
    peers_tell_own(p, CORE_ONLINE);
    links_begin(p);
    peers_see_again(p);
    adds_begin(p);
    strangers_dial(p);
}

static void go_offline(struct peers *p)
{
    struct core_event e = {.kind = CORE_OFFLINE};

    links_detach(p);
    if (!p->is_online)
        return;
    p->is_online = false;
    dials_drop(p);
    peers_step(p, &e);
}

void peers_loaded(struct peers *p)
{
    p->is_loaded = true;
    timer_start(p->measure_timer, 0);
    if (p->quic == NULL)
        adds_close(p, false);
    go_online(p);
}

void peers_attach(struct peers *p, struct quic *q, struct discovery *d)
{
    bool is_same = q == p->quic;

    p->discovery = d;
    if (!is_same)
        go_offline(p);
    p->quic = q;
    if (q == NULL) {
        adds_close(p, false);
        pings_close(p, false);
        have_close(p);
        find_close(p);
        matches_close(p);
        questions_close(p, false);
    } else if (is_same) {
        peers_see_again(p);
    }
    go_online(p);
}

/* ---- starting and stopping ----------------------------------------------*/

static struct core_config core_config_of(const struct peers *p)
{
    const struct peers_config *cfg = &p->cfg;

    return (struct core_config){.key = cfg->key,
                                .name = cfg->name,
                                .agent = cfg->agent,
                                .site = cfg->site,
                                .relay = cfg->relay,
                                .is_open = *cfg->cluster_secret == '\0',
                                .members = cfg->members,
                                .may = cfg->may,
                                .has_relay = cfg->has_relay,
                                .may_arg = cfg->may_arg,
                                .session = p->clones.session,
                                .max_links = cfg->max_links,
                                .dead_ms = cfg->dead_ms,
                                .retry_first_ms = cfg->retry_first_ms,
                                .retry_max_ms = cfg->retry_max_ms,
                                .dial_ms = cfg->dial_ms,
                                .forget_ms = cfg->forget_ms,
                                .links_ms = cfg->links_ms,
                                .is_exchange_on = cfg->is_exchange_on,
                                .is_reconnect_on = cfg->is_reconnect_on};
}

static enum err new_core(struct peers *p)
{
    struct core_config cc = core_config_of(p);

    cluster_key(p->cfg.cluster_secret, "member", "", &cc.cluster);
    return core_new(&cc, &p->core);
}

void peers_configure(struct peers *p, const struct peers_config *cfg)
{
    struct core_config cc;

    p->cfg.max_links = cfg->max_links;
    p->cfg.ping_ms = cfg->ping_ms;
    p->cfg.dead_ms = cfg->dead_ms;
    p->cfg.retry_first_ms = cfg->retry_first_ms;
    p->cfg.retry_max_ms = cfg->retry_max_ms;
    p->cfg.dial_ms = cfg->dial_ms;
    p->cfg.forget_ms = cfg->forget_ms;
    p->cfg.links_ms = cfg->links_ms;
    p->cfg.is_reconnect_on = cfg->is_reconnect_on;
    cc = core_config_of(p);
    core_configure(p->core, &cc);
}

static void init_tables(struct peers *p)
{
    list_init(&p->links);
    list_init(&p->dials);
    list_init(&p->adds);
    list_init(&p->strangers.all);
    map_init(&p->link_of, sizeof(struct conn *), SIZE_MAX);
    map_init(&p->by_number, sizeof(uint64_t), SIZE_MAX);
    map_init(&p->meter_of, sizeof(struct node_id), SIZE_MAX);
    core_actions_init(&p->acts);
    pings_init(&p->pings);
    questions_init(p);
    list_init(&p->have.answers);
    list_init(&p->find.answers);
    list_init(&p->matches);
    p->notify.fn = on_notify;
    p->armed_ms = UINT64_MAX;
}

enum err peers_new(const struct peers_config *cfg, struct peers **out)
{
    struct peers *p;
    enum err e;

    if (cfg->loop == NULL || cfg->store == NULL || cfg->ping_ms == 0)
        return ERR_INVALID;
    p = calloc(1, sizeof *p);
    if (p == NULL)
        return ERR_NOMEM;
    p->cfg = *cfg;
    p->clones.session = rng_u64();
    init_tables(p);
    e = timer_new(cfg->loop, on_timer, p, &p->timer);
    if (e == ERR_OK)
        e = timer_new(cfg->loop, on_measure_timer, p, &p->measure_timer);
    if (e == ERR_OK)
        e = new_core(p);
    if (e == ERR_OK)
        e = have_init(p);
    if (e == ERR_OK)
        e = cluster_init(p);
    if (e == ERR_OK)
        e = rows_new(p, &p->rows);
    if (e != ERR_OK) {
        peers_free(p);
        return e;
    }
    *out = p;
    return ERR_OK;
}

struct quic_protocol peers_protocol(struct peers *p)
{
    return (struct quic_protocol){.alpn = NODE_ALPN,
                                  .accept = link_accepted,
                                  .arg = p,
                                  .is_low_volume = true};
}

struct quic_watch peers_watch(struct peers *p)
{
    return (struct quic_watch){.opened = link_opened,
                               .closed = link_closed,
                               .lossy = link_lossy,
                               .moved = link_moved,
                               .arg = p};
}

void peers_free(struct peers *p)
{
    if (p == NULL)
        return;
    if (p->quic != NULL)
        peers_attach(p, NULL, NULL);
    assert(list_is_empty(&p->links));
    adds_close(p, true);
    pings_close(p, true);
    have_close(p);
    find_close(p);
    matches_close(p);
    questions_close(p, true);
    rows_free(p->rows);
    have_clear(p);
    cluster_clear(p);
    timer_free(p->timer);
    timer_free(p->measure_timer);
    loop_defer_cancel(&p->notify);
    meters_clear(p);
    strangers_clear(p);
    map_clear(&p->link_of);
    map_clear(&p->by_number);
    core_actions_clear(&p->acts);
    core_free(p->core);
    free(p->news);
    free(p);
}

/* ---- sightings and reputation -------------------------------------------*/

static enum peer_source source_of(enum discovery_kind k)
{
    switch (k) {
    case DISCOVERY_STATIC:
        return PEER_SOURCE_STATIC;
    case DISCOVERY_MDNS:
        return PEER_SOURCE_MDNS;
    case DISCOVERY_LAN:
        return PEER_SOURCE_LAN;
    case DISCOVERY_DHT:
        return PEER_SOURCE_DHT;
    default:
        return PEER_SOURCE_DNS;
    }
}

void peers_seen(struct peers *p, const struct sighting *s,
                enum discovery_kind k)
{
    struct core_event e = {.kind = CORE_SEEN,
                           .node = &s->node,
                           .source = source_of(k),
                           .name = s->name,
                           .agent = s->version};

    if (p->is_loaded)
        peers_step(p, &e);
}

void peers_learn(struct peers *p, const struct node_addr *node,
                 enum peer_source source)
{
    struct core_event e = {.kind = CORE_SEEN, .node = node, .source = source};

    if (p->is_loaded)
        peers_step(p, &e);
}

/* The peer may still run, so only its connection counts. */
void peers_unseen(struct peers *p, const struct node_id *id,
                  enum discovery_kind k)
{
    char short_id[NODE_ID_SHORT_SIZE];

    node_id_short(id, short_id);
    log_debug(LOG_PEERS, "peer %s: no longer seen by %s", short_id,
              discovery_kind_name(k));
}

void peers_deed(struct peers *p, const struct node_id *id, enum peer_deed d)
{
    struct core_event e = {.kind = CORE_DEED, .id = *id, .deed = d};

    if (p->is_loaded && core_peer(p->core, id) != NULL)
        peers_step(p, &e);
}

/* ---- operators ----------------------------------------------------------*/

enum err peers_remove(struct peers *p, const struct node_id *id)
{
    struct core_event e = {.kind = CORE_REMOVE, .id = *id};

    if (core_peer(p->core, id) == NULL)
        return ERR_NOT_FOUND;
    peers_step(p, &e);
    return ERR_OK;
}

enum err peers_ban(struct peers *p, const struct node_id *id, bool is_banned)
{
    struct core_event e = {.kind = is_banned ? CORE_BAN : CORE_UNBAN,
                           .id = *id};

    if (node_id_equal(id, &p->cfg.key->id))
        return ERR_INVALID;
    peers_step(p, &e);
    return core_is_banned(p->core, id) == is_banned ? ERR_OK : ERR_LIMIT;
}

void peers_listen(struct peers *p, peers_listener_fn *fn, void *arg)
{
    p->listener = fn;
    p->listener_arg = arg;
}

void peers_reach(struct peers *p, const struct node_id *id)
{
    if (p->is_online)
        peers_step(p, &(struct core_event){.kind = CORE_REACH, .id = *id});
}

void peers_set_site(struct peers *p, const char *site)
{
    core_set_site(p->core, site != NULL ? site : "");
    if (p->is_online)
        peers_step(p, &(struct core_event){.kind = CORE_TICK});
}

void peers_set_view(struct peers *p, bool is_open)
{
    core_set_view(p->core, is_open);
    if (p->is_online)
        peers_step(p, &(struct core_event){.kind = CORE_TICK});
}

void peers_set_all_links(struct peers *p, bool is_on)
{
    core_set_all_links(p->core, is_on);
    if (p->is_online)
        peers_step(p, &(struct core_event){.kind = CORE_TICK});
}

void peers_track_leaves(struct peers *p)
{
    if (core_track_leaves(p->core) && p->is_online)
        peers_step(p, &(struct core_event){.kind = CORE_TICK});
}

void peers_watch_flows(struct peers *p)
{
    core_watch_flows(p->core, peers_now(p));
    if (p->is_online)
        peers_step(p, &(struct core_event){.kind = CORE_TICK});
}

void peers_set_services(struct peers *p, struct slice names)
{
    if (core_set_services(p->core, names) && p->is_online)
        peers_step(p, &(struct core_event){.kind = CORE_TICK});
}

/* ---- reading ------------------------------------------------------------*/

const struct peer *peers_get(const struct peers *p, const struct node_id *id)
{
    return core_peer(p->core, id);
}

const struct peer *peers_next(const struct peers *p, size_t *it)
{
    return core_next_peer(p->core, it);
}

const struct core *peers_core(const struct peers *p)
{
    return p->core;
}

enum err peers_topology(struct peers *p, struct topology **out)
{
    return core_topology(p->core, peers_now(p), out);
}

bool peers_find(struct peers *p, const struct node_id *id,
                struct node_addr *out)
{
    const struct peer *peer = core_peer(p->core, id);
    struct addr addrs[PEER_MAX_ADDRS];
    size_t n;

    if (peer == NULL || peer->is_banned)
        return false;
    n = peer_try_addrs(peer, addrs, PEER_MAX_ADDRS);
    node_addr_init(out, id);
    for (size_t i = 0; i < n; i++)
        (void)!node_addr_add(out, &addrs[i]);
    memcpy(out->relay, peer->relay, sizeof out->relay);
    return out->len > 0;
}

static int by_votes(const void *a, const void *b)
{
    const struct vote *va = a, *vb = b;

    if (va->votes != vb->votes)
        return va->votes > vb->votes ? -1 : 1;
    return addr_compare(&va->addr, &vb->addr);
}

static void add_vote(struct vote *at, size_t *len, const struct addr *a)
{
    for (size_t i = 0; i < *len; i++)
        if (addr_equal(&at[i].addr, a)) {
            at[i].votes++;
            return;
        }
    if (*len < MAX_OBSERVED)
        at[(*len)++] = (struct vote){.addr = *a, .votes = 1};
}

size_t peers_observed(const struct peers *p, struct addr *out, size_t max)
{
    struct vote votes[MAX_OBSERVED];
    const struct peer *peer;
    size_t it = 0, len = 0, n = 0;

    while ((peer = core_next_peer(p->core, &it)) != NULL)
        if (peer->state == PEER_CONNECTED && peer->has_observed)
            add_vote(votes, &len, &peer->observed);
    qsort(votes, len, sizeof votes[0], by_votes);
    for (; n < len && n < max; n++)
        out[n] = votes[n].addr;
    return n;
}

void peers_get_stats(const struct peers *p, struct peers_stats *out)
{
    *out = (struct peers_stats){.path_fallbacks = p->path_fallbacks};
    core_get_stats(p->core, &out->core);
    memcpy(out->tasks, p->tasks, sizeof out->tasks);
    memcpy(out->path_selected, p->path_selected, sizeof out->path_selected);
}
