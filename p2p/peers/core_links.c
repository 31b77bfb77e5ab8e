/* Connections, and the state of a peer.
 *
 *   UP      the peer is known from now on; a control connection sends HELLO
 *   HELLO   the peer is connected; of two control connections one is closed
 *   DOWN    the reason says whether the peer was lost, or left
 *
 * The state of a peer is never set. It follows from its connections, from the
 * dial in progress, and from how the last connection ended. So one connection
 * can replace another without a visible change. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/cluster.h"
#include "peers/core_int.h"
#include "quic/endpoint.h"
#include "quic/overload.h"

/* Control connections of one peer that did not say HELLO yet. */
#define MAX_GREETING 3

/* A peer that closed the connection because it banned or removed us is not
 * dialled for this time. */
#define SENT_AWAY_MS 300000

/* A link that the mesh does not want any more is closed after UNWANTED_MS. With
 * too many links, one is closed after SURPLUS_MS, in which the peer can learn
 * of others. */
#define UNWANTED_MS 10000
#define SURPLUS_MS 4000

/* ---- the state of a peer ------------------------------------------------*/

static bool is_live(const struct core_peer *cp, const struct core_conn *conn)
{
    return !conn->is_closing &&
           (!conn->is_node || conn->has_hello || cp->is_handover);
}

static enum peer_state derive_state(struct core_peer *cp)
{
    bool is_greeting = false, is_closing = false;

    LIST_FOREACH (it, tmp, &cp->conns) {
        const struct core_conn *conn =
            LIST_ENTRY(it, struct core_conn, of_peer);

        if (is_live(cp, conn))
            return PEER_CONNECTED;
        if (conn->is_closing)
            is_closing = true;
        else
            is_greeting = true;
    }
    if (is_greeting || cp->is_dialling)
        return PEER_CONNECTING;
    if (cp->is_failed)
        return PEER_FAILED;
    return is_closing ? PEER_DISCONNECTING : PEER_DISCONNECTED;
}

void core_set_lost(struct core *c, struct core_peer *cp, bool is_lost)
{
    if (cp->p.is_lost == is_lost)
        return;
    cp->p.is_lost = is_lost;
    cp->lost_ms = c->now;
    if (is_lost)
        c->lost++;
    else
        c->lost--;
    c->is_lost_stale |= core_wants(c, cp) || c->lost == 0;
}

static void on_connected(struct core *c, struct core_peer *cp)
{
    struct peer *p = &cp->p;
    bool is_first = p->last_connected_ms == 0;

    if (p->is_lost) {
        p->reconnects++;
        c->stats.reconnects++;
    }
    core_set_lost(c, cp, false);
    if (p->failures > 0)
        c->is_mesh_stale = true;
    p->failures = 0;
    p->last_connected_ms = c->wall;
    p->last_seen_ms = c->wall;
    p->last_heard_ms = c->wall;
    cp->connected_ms = c->now;
    cp->is_failed = false;
    cp->is_asked = false;
    cp->has_left = false;
    cp->parting = PARTING_UNKNOWN;
    cp->vanished_ms = 0;
    records_set_proven(c->records, &p->id);
    if (is_first || p->conn != 0)
        core_save(c, cp);
    else
        core_save_later(c, cp);
}

static void on_left(struct core *c, struct core_peer *cp)
{
    /* A request that was dialled while the link proved membership can arrive after either end has
     * closed that link as unwanted. A proof is extended only once, or a series of such
     * connections would keep it valid after the peer has joined another cluster. */
    if (cp->has_proof && cp->proof_end_ms == 0 && !cp->has_left &&
        !cp->is_failed && c->cfg.members == NULL)
        cp->proof_end_ms = c->now + c->cfg.dial_ms;
    else
        cp->proof = (struct hash){{0}};
    cp->has_proof = false;
    cp->p.is_member = false;
    /* A peer that disconnects soon keeps its long waits. */
    if (c->now - cp->connected_ms >= CORE_STEADY_MS)
        backoff_reset(&cp->p.backoff);
    memset(&cp->p.quality, 0, sizeof cp->p.quality);
    cp->p.has_observed = false;
    cp->p.last_seen_ms = c->wall;
    cp->p.last_connected_ms = c->wall;
    cp->unwanted_ms = 0;
    core_save_later(c, cp);
}

static bool publishes_records(const struct core *c, const struct node_id *id)
{
    struct record_key addresses = {*id, RECORD_ADDRESSES};
    struct record_key links = {*id, RECORD_LINKS};

    return (c->cfg.members != NULL && members_has(c->cfg.members, id)) ||
           records_get(c->records, &addresses) != NULL ||
           records_get(c->records, &links) != NULL;
}

/* Between two nodes that exchange records, only a control connection is a link. Other
 * nodes rely on a listed link to carry records, and each connection for a single request
 * would send two records through the whole cluster. */
static void update_listed(struct core *c, struct core_peer *cp)
{
    const struct core_conn *link = core_conn(c, cp->p.conn);
    bool was_temporary = cp->p.is_temporary;
    bool is_listed =
        cp->p.state == PEER_CONNECTED &&
        (link != NULL ? !link->is_temporary
                      : cp->is_handover || !publishes_records(c, &cp->p.id));
    bool is_own_leaf = is_listed && core_serves_leaf(c, &cp->p.id);
    enum quic_detour_kind detour = quic_detour_kind(&cp->p.remote);

    if (is_own_leaf != cp->is_own_leaf) {
        core_leaves_changed(c);
        c->is_mesh_stale = true;
    }
    cp->is_own_leaf = is_own_leaf;
    is_listed &= !is_own_leaf;
    if (is_listed != cp->is_listed || (is_listed && detour != cp->detour))
        core_links_changed(c);
    cp->is_listed = is_listed;
    cp->detour = detour;
    if (link != NULL || cp->p.state != PEER_CONNECTED)
        cp->p.is_temporary = link != NULL && link->is_temporary;
    if (was_temporary && !cp->p.is_temporary && cp->p.is_member)
        core_notify(c, cp, CORE_NEWS_MEMBER);
}

void core_update_state(struct core *c, struct core_peer *cp)
{
    enum peer_state old = cp->p.state, state = derive_state(cp);

    if (cp->p.conn != 0 || (state == PEER_CONNECTED && old != state))
        cp->p.is_error_current = false;
    if (state != old) {
        cp->p.state = state;
        cp->p.since_ms = c->wall;
        c->count[old]--;
        c->count[state]++;
        if (state == PEER_CONNECTED)
            on_connected(c, cp);
        if (old == PEER_CONNECTED)
            on_left(c, cp);
        if (state == PEER_CONNECTED || old == PEER_CONNECTED)
            c->is_reachable_stale = true;
        core_notify(c, cp, CORE_NEWS_STATE);
    }
    update_listed(c, cp);
    /* The choice of a leaf depends on the state and the path of its links. */
    c->is_mesh_stale |= cp->is_wanted && core_is_leaf(c, &c->self);
    core_plan_dial(c, cp);
}

void core_set_error(struct core_peer *cp, enum err e, const char *text)
{
    if (text == NULL || text[0] == '\0')
        text = err_text(e);
    cp->p.last_err = e;
    cp->p.is_error_current = true;
    snprintf(cp->p.last_error, sizeof cp->p.last_error, "%s", text);
}

void core_forget_refusal(struct core_peer *cp)
{
    /* A close code is stored only as its text. */
    if (cp->p.last_err != ERR_ACCESS &&
        strstr(cp->p.last_error, node_close_text(NODE_CLOSE_FOREIGN)) == NULL)
        return;
    cp->p.last_err = ERR_OK;
    cp->p.last_error[0] = '\0';
    cp->p.is_error_current = false;
}

/* ---- closing ------------------------------------------------------------*/

struct core_conn *core_conn(const struct core *c, uint64_t number)
{
    return map_get(&c->conns, &number);
}

static void act_close(struct core *c, const struct node_id *id, uint64_t conn,
                      enum node_close code)
{
    struct core_action *a = core_act(c, CORE_DO_CLOSE, id);

    if (a == NULL)
        return;
    a->conn = conn;
    a->close = code;
}

static void unlink_conn(struct core *c, struct core_conn *conn)
{
    if (list_is_linked(&conn->node) && conn->has_hello)
        c->links_len--;
    list_remove(&conn->node);
    if (conn->peer != NULL && conn->peer->p.conn == conn->number)
        conn->peer->p.conn = 0;
}

void core_close(struct core *c, struct core_conn *conn, enum node_close code)
{
    if (conn->is_closing)
        return;
    act_close(c, &conn->peer->p.id, conn->number, code);
    unlink_conn(c, conn);
    conn->is_closing = true;
}

void core_close_all(struct core *c, struct core_peer *cp, enum node_close code)
{
    LIST_FOREACH (it, tmp, &cp->conns) {
        core_close(c, LIST_ENTRY(it, struct core_conn, of_peer), code);
    }
    cp->is_handover = false;
}

static void free_conn(struct core *c, struct core_conn *conn)
{
    unlink_conn(c, conn);
    list_remove(&conn->of_peer);
    (void)map_remove(&c->conns, &conn->number);
    free(conn->offers);
    free(conn);
}

void core_drop_conns(struct core *c)
{
    struct core_conn *conn;
    size_t it = 0;

    while ((conn = map_next(&c->conns, &it, NULL)) != NULL)
        free_conn(c, conn);
    assert(c->links_len == 0 && c->conns.len == 0);
}

/* Has it a control connection whose HELLO is still to come? */
static bool has_greeting(const struct core_peer *cp)
{
    LIST_FOREACH (it, tmp, &cp->conns) {
        const struct core_conn *conn =
            LIST_ENTRY(it, struct core_conn, of_peer);

        if (conn->is_node && !conn->is_closing && !conn->has_hello)
            return true;
    }
    return false;
}

/* After a goodbye, the peer's other connections may still time out. */
static void note_parting(struct core_peer *cp, enum peer_parting parting)
{
    if (cp->p.state == PEER_CONNECTED && cp->parting != PARTING_GOODBYE)
        cp->parting = parting;
}

enum peer_parting core_parting(const struct core *c, const struct node_id *id)
{
    const struct core_peer *cp = core_find(c, id);

    return cp != NULL ? cp->parting : PARTING_UNKNOWN;
}

bool core_has_vanished(const struct core *c, const struct node_id *id)
{
    const struct core_peer *cp = core_find(c, id);

    return cp != NULL && cp->vanished_ms != 0 &&
           c->now - cp->vanished_ms < PARTING_VANISHED_MS && !cp->p.is_banned &&
           !core_is_reachable(c, id);
}

/* A connection ended that should not have ended. */
static void lose_peer(struct core *c, struct core_peer *cp, enum err e,
                      const char *text)
{
    bool was_connected = cp->p.state == PEER_CONNECTED;

    note_parting(cp, PARTING_LOST);
    if (cp->has_proof && (cp->is_listed || cp->is_own_leaf))
        cp->vanished_ms = c->now;
    core_set_error(cp, e, text);
    cp->is_failed = true;
    if (!was_connected && cp->p.failures < UINT32_MAX)
        cp->p.failures++;
    if (was_connected)
        cp->is_try_node = true;
    if (c->now - cp->connected_ms >= CORE_STEADY_MS && was_connected)
        backoff_reset(&cp->p.backoff);
    cp->is_handover &= has_greeting(cp);
    core_back_off(c, cp);
    core_update_state(c, cp);
    if (was_connected && cp->p.state != PEER_CONNECTED)
        core_set_lost(c, cp, true);
}

void core_fail_conn(struct core *c, struct core_conn *conn,
                    enum node_close code, enum err e, const char *text)
{
    struct core_peer *cp = conn->peer;

    if (conn->is_closing)
        return;
    core_close(c, conn, code);
    if (!conn->is_node && cp->p.conn != 0)
        core_update_state(c, cp); /* the control connection decides */
    else
        lose_peer(c, cp, e, text);
}

/* ---- up -----------------------------------------------------------------*/

void core_send_hello(struct core *c, const struct core_conn *conn)
{
    size_t begin = core_begin(c);
    struct node_hello h = {
        .version = NODE_VERSION,
        .capabilities =
            NODE_CAPS |
            (c->cfg.members != NULL ? NODE_CAP_MEMBERS | NODE_CAP_SUMMARY : 0) |
            (c->wants_fleet ? NODE_CAP_FLEET : 0) |
            (c->leaf_lists_ms != 0 ? NODE_CAP_LEAF_LISTS : 0) |
            (conn->flow_hops_tx << NODE_CAP_FLOW_HOPS_SHIFT) |
            (conn->is_temporary ? NODE_CAP_TEMPORARY : 0),
        .session = c->cfg.session,
        .name = {c->name, strlen(c->name)},
        .agent = {c->agent, strlen(c->agent)},
        .has_observed = quic_detour_id(&conn->remote) == NULL,
        .observed = conn->remote,
    };

    core_send(c, conn, begin, node_write_hello(&c->out->bytes, &h));
}

static struct core_conn *new_conn(struct core *c, struct core_peer *cp,
                                  const struct core_event *e)
{
    struct core_conn *conn = calloc(1, sizeof *conn);

    if (conn == NULL || map_set(&c->conns, &e->conn, conn) != ERR_OK) {
        free(conn);
        return NULL;
    }
    conn->number = e->conn;
    conn->peer = cp;
    conn->remote = e->remote;
    conn->was_dialled = e->was_dialled;
    conn->is_node = e->is_node;
    conn->is_temporary = e->is_node && e->was_dialled &&
                         core_is_reaching(c, cp) && !core_wants(c, cp);
    conn->up_ms = c->now;
    conn->order = ++c->ups;
    list_push_back(&cp->conns, &conn->of_peer);
    if (conn->is_node)
        list_push_back(&c->greeting, &conn->node);
    return conn;
}

/* The connection may be the answer to a dial of ours. */
static void on_dialled(struct core *c, struct core_peer *cp,
                       const struct core_event *e)
{
    if (!e->was_dialled || !cp->is_dialling || e->is_node != cp->dial_is_node)
        return;
    core_end_dial(c, cp);
    if (!e->is_node && cp->is_refused && cp->p.kind != PEER_IROH) {
        cp->p.kind = PEER_IROH;
        c->is_mesh_stale = true;
    }
}

static struct core_peer *find_or_add_peer(struct core *c,
                                          const struct core_event *e)
{
    enum peer_source source = e->was_dialled ? e->source : PEER_SOURCE_INBOUND;
    struct core_peer *cp = core_find(c, &e->id);
    const struct core_conn *conn = core_conn(c, e->conn);
    bool has_moved = conn != NULL && !addr_equal(&conn->remote, &e->remote);
    bool is_new = cp == NULL;

    if (is_new)
        cp = core_add(c, &e->id, source);
    if (cp == NULL)
        return NULL;
    /* The address of a dial is known already, unless it came without an id. */
    if (e->was_dialled && has_moved)
        (void)peer_add_addr(&cp->p, &e->remote, PEER_SOURCE_EXCHANGE, c->wall);
    else if (is_new || !e->was_dialled || source == PEER_SOURCE_STATIC)
        (void)peer_add_addr(&cp->p, &e->remote, source, c->wall);
    /* Also for an address that the peer dialled from: if it listens there, it
     * is reachable there. */
    peer_addr_worked(&cp->p, &e->remote, c->wall);
    if (is_new) {
        c->stats.discovered[source]++;
        core_notify(c, cp, CORE_NEWS_DISCOVERED);
        core_save(c, cp);
    }
    return cp;
}

/* A peer that opens many connections keeps the newest. */
static void limit_greeting(struct core *c, struct core_peer *cp)
{
    struct core_conn *oldest = NULL;
    size_t n = 0;

    LIST_FOREACH (it, tmp, &cp->conns) {
        struct core_conn *conn = LIST_ENTRY(it, struct core_conn, of_peer);

        if (!conn->is_node || conn->is_closing || conn->has_hello)
            continue;
        if (n++ == 0)
            oldest = conn;
    }
    if (n <= MAX_GREETING)
        return;
    c->stats.limits_hit++;
    core_close(c, oldest, NODE_CLOSE_DUPLICATE);
}

static void set_present(struct core_peer *cp, const struct core_conn *conn)
{
    cp->p.remote = conn->remote;
    cp->p.was_dialled = conn->was_dialled;
}

static void check_proof(struct core *c, struct core_peer *cp);

void core_on_up(struct core *c, const struct core_event *e)
{
    struct core_peer *cp;
    struct core_conn *conn;

    if (!c->is_online)
        return;
    if (node_id_equal(&e->id, &c->self)) {
        act_close(c, &e->id, e->conn, NODE_CLOSE_UNWANTED);
        return;
    }
    if (core_is_banned(c, &e->id)) {
        act_close(c, &e->id, e->conn, NODE_CLOSE_BANNED);
        return;
    }
    cp = find_or_add_peer(c, e);
    conn = core_conn(c, e->conn);
    /* A dial may be answered with an existing connection. */
    if (cp != NULL && conn == NULL)
        conn = new_conn(c, cp, e);
    else if (conn != NULL)
        conn = conn->peer == cp ? conn : NULL;
    if (cp == NULL || conn == NULL) {
        act_close(c, &e->id, e->conn, NODE_CLOSE_UNWANTED);
        return;
    }
    on_dialled(c, cp, e);
    if (conn->is_node && !conn->has_hello) {
        limit_greeting(c, cp);
        core_send_hello(c, conn);
    }
    conn->remote = e->remote; /* it may have moved */
    if (cp->p.conn == 0 || cp->p.conn == conn->number)
        set_present(cp, conn);
    core_update_state(c, cp);
    /* A new link carries a proof of its own. */
    if (!conn->is_node && cp->p.conn == 0 && !cp->has_proof &&
        c->now < cp->proof_end_ms) {
        check_proof(c, cp);
        cp->p.is_temporary = cp->has_proof;
    }
}

/* ---- members of the cluster ---------------------------------------------*/

/* The proof does not reveal the secret. */
static void send_member(struct core *c, const struct core_conn *conn)
{
    size_t begin = core_begin(c);
    struct hash proof;

    cluster_proof(&c->cfg.cluster, &c->self, &conn->peer->p.id, &proof);
    core_send(c, conn, begin, node_write_member(&c->out->bytes, &proof));
}

bool core_is_foreign(const struct core *c, const struct node_id *id)
{
    return c->cfg.members != NULL && !members_has(c->cfg.members, id);
}

bool core_is_consumer(const struct core *c, const struct node_id *id)
{
    const struct cluster_member *m =
        c->cfg.members != NULL ? members_get(c->cfg.members, id) : NULL;

    return m != NULL && m->is_consumer;
}

void core_restore_name(const struct core *c, struct core_peer *cp)
{
    if (core_is_consumer(c, &cp->p.id)) {
        const char *name = members_get(c->cfg.members, &cp->p.id)->name;

        core_set_name(cp->p.name, name, strlen(name));
    }
}

/* A peer is a member if it knows the cluster's secret, and is on the list if there is
 * one. Without a secret, every node can give the proof, so it counts for nothing. */
void core_update_member(struct core *c, struct core_peer *cp)
{
    bool is_member =
        cp->has_proof && !c->cfg.is_open && !core_is_foreign(c, &cp->p.id);

    if (is_member == cp->p.is_member)
        return;
    cp->p.is_member = is_member;
    core_notify(c, cp, CORE_NEWS_MEMBER);
}

static void check_proof(struct core *c, struct core_peer *cp)
{
    struct hash want;

    cluster_proof(&c->cfg.cluster, &cp->p.id, &c->self, &want);
    cp->has_proof = hash_equal_secret(&cp->proof, &want);
    /* The proof of a member looks wrong until this node has joined. */
    if (cp->has_proof)
        cp->reach.outsider_ms = 0;
    core_update_member(c, cp);
}

enum err core_read_member(struct core *c, struct core_conn *conn,
                          const struct node_frame *f)
{
    struct core_peer *cp = conn->peer;
    struct hash got;
    enum err e = node_read_member(f, &got);

    if (e != ERR_OK || cp->p.conn != conn->number)
        return e;
    cp->proof = got;
    cp->proof_end_ms = 0;
    check_proof(c, cp);
    core_note_proof(c, cp);
    return ERR_OK;
}

static void revoke_proof(struct core *c, struct core_peer *cp)
{
    cp->proof = (struct hash){{0}};
    cp->has_proof = false;
    core_update_member(c, cp);
}

/* The peer may have changed to the new cluster before this node, so the proof that it
 * sent last is checked again. */
static void change_cluster(struct core *c, const struct core_cluster *to)
{
    c->cfg.cluster = to->key;
    c->cfg.is_open = to->is_open;
    c->cfg.members = to->members;
    LIST_FOREACH (it, tmp, &c->links) {
        struct core_conn *conn = LIST_ENTRY(it, struct core_conn, node);

        if (conn->is_closing)
            continue;
        send_member(c, conn);
        check_proof(c, conn->peer);
    }
}

/* A member list hides the members' records from other nodes. A node that leaves such a cluster
 * therefore forgets them all, or it would offer them to anyone. */
static void forget_foreign_records(struct core *c, bool has_left)
{
    const struct records_entry *r;
    size_t it = 0;

    while ((r = records_next(c->records, &it)) != NULL) {
        struct node_id origin = r->key.origin;

        if (has_left ? node_id_equal(&origin, &c->self)
                     : !core_is_foreign(c, &origin))
            continue;
        records_forget(c->records, &origin);
        c->is_reachable_stale = true;
        it = 0;
    }
}

static bool is_silent(const struct core_peer *cp)
{
    return cp->p.failures > 0 &&
           (cp->p.last_err == ERR_TIMEOUT || cp->p.last_err == ERR_UNREACHABLE);
}

/* Who is not on the list is forgotten, but for peers that an operator added. A member
 * need not wait for its next dial: it was perhaps refused until now. A member that is
 * offline keeps its backoff. */
void core_on_cluster(struct core *c, const struct core_cluster *to)
{
    bool has_left = to != NULL && to->members == NULL && c->cfg.members != NULL;

    if (to != NULL)
        change_cluster(c, to);
    if (has_left)
        core_drop_asks(c);
    forget_foreign_records(c, has_left);
    for (size_t i = c->table_len; i-- > 0;) {
        struct core_peer *cp = c->table[i];

        if (!core_is_foreign(c, &cp->p.id)) {
            core_restore_name(c, cp);
            update_listed(c, cp);
            core_update_member(c, cp);
            /* Failures in the former cluster say nothing about this one. */
            if (c->cfg.members != NULL && to != NULL) {
                backoff_reset(&cp->p.backoff);
                core_forget_refusal(cp);
            }
            if (c->cfg.members != NULL && cp->p.conn == 0 &&
                (to != NULL || !is_silent(cp)))
                core_dial_at(c, cp, c->now);
        } else if (cp->p.is_banned ||
                   (cp->p.is_pinned &&
                    !members_was_removed(c->cfg.members, &cp->p.id))) {
            core_update_member(c, cp);
        } else {
            struct node_id id = cp->p.id;

            /* With another code it would not try again for minutes, and not hear that
             * it was removed. */
            core_on_remove(c, &id, NODE_CLOSE_FOREIGN);
        }
    }
    c->is_mesh_stale = true;
    core_expire_asks(c); /* the records of new members are requested now */
}

/* ---- HELLO --------------------------------------------------------------*/

static bool is_dialled_by_lower(const struct core *c,
                                const struct core_conn *conn)
{
    bool is_self_lower = node_id_compare(&c->self, &conn->peer->p.id) < 0;

    return conn->was_dialled == is_self_lower;
}

/* Does the new connection replace the old one? Both ends get the same
 * result. */
static bool is_better(const struct core *c, const struct core_conn *conn,
                      const struct core_conn *old)
{
    bool is_lower = is_dialled_by_lower(c, conn);

    if (conn->session != old->session)
        return true; /* the process at the old one has ended */
    if (is_lower == is_dialled_by_lower(c, old))
        return true;
    return is_lower;
}

static void take_hello(struct core *c, struct core_peer *cp,
                       const struct node_hello *h)
{
    if (cp->p.kind != PEER_FIRN)
        c->is_mesh_stale = true;
    cp->p.kind = PEER_FIRN;
    cp->is_try_node = false;
    core_set_name(cp->p.name, h->name.ptr, h->name.len);
    core_restore_name(c, cp);
    core_set_name(cp->p.agent, h->agent.ptr, h->agent.len);
    cp->p.has_observed = h->has_observed;
    if (h->has_observed)
        cp->p.observed = h->observed;
    cp->p.session = h->session;
}

/* The peer was restarted, and connected again before the loss was noticed. */
static void note_restart(struct core *c, struct core_peer *cp)
{
    if (cp->p.state != PEER_CONNECTED)
        return;
    cp->p.reconnects++;
    c->stats.reconnects++;
    cp->p.since_ms = c->wall;
    cp->p.last_connected_ms = c->wall;
    cp->connected_ms = c->now;
    core_set_error(cp, ERR_RESET, "it was restarted");
    core_notify(c, cp, CORE_NEWS_STATE);
    core_save(c, cp);
}

/* False: the new connection is closed. */
static bool keep_one_conn(struct core *c, struct core_conn *conn)
{
    struct core_peer *cp = conn->peer;
    struct core_conn *old = cp->p.conn == 0 ? NULL : core_conn(c, cp->p.conn);

    if (old == NULL)
        return true;
    c->stats.duplicates++;
    if (!is_better(c, conn, old)) {
        core_close(c, conn, NODE_CLOSE_DUPLICATE);
        return false;
    }
    if (conn->session != old->session)
        note_restart(c, cp);
    core_close(c, old, NODE_CLOSE_DUPLICATE);
    return true;
}

static void take_later_hello(struct core *c, struct core_conn *conn,
                             const struct node_hello *h)
{
    uint64_t change = (conn->capabilities ^ h->capabilities) &
                      (NODE_CAP_FLEET | NODE_CAP_LEAF_LISTS);

    take_hello(c, conn->peer, h);
    conn->capabilities ^= change;
    if ((change & h->capabilities) != 0 && !conn->is_temporary)
        core_offer_all(c, conn);
    core_read_flow_hops(c, conn, h->capabilities);
}

/* A member's other connections end too. A non-member's are those of a guest with a ticket. */
static void refuse_outdated(struct core *c, struct core_conn *conn,
                            const struct node_hello *h)
{
    struct core_peer *cp = conn->peer;

    take_hello(c, cp, h);
    if (!cp->p.is_outdated)
        core_notify(c, cp, CORE_NEWS_OUTDATED);
    cp->p.is_outdated = true;
    c->is_reachable_stale = true;
    revoke_proof(c, cp);
    core_close(c, conn, NODE_CLOSE_OUTDATED);
    if (c->cfg.members != NULL)
        core_close_all(c, cp, NODE_CLOSE_OUTDATED);
    lose_peer(c, cp, ERR_UNSUPPORTED, PEER_OUTDATED_REASON);
}

bool core_is_outdated(const struct core *c, const struct node_id *id)
{
    const struct core_peer *cp = core_find(c, id);

    return cp != NULL && cp->p.is_outdated;
}

void core_on_hello(struct core *c, struct core_conn *conn,
                   const struct node_hello *h)
{
    struct core_peer *cp = conn->peer;

    if (conn->has_hello) {
        if (conn->session != h->session)
            core_malformed(c, conn, NODE_MSG_HELLO);
        else
            take_later_hello(c, conn, h);
        return;
    }
    if (peer_agent_is_outdated(h->agent.ptr, h->agent.len)) {
        refuse_outdated(c, conn, h);
        return;
    }
    cp->p.is_outdated = false;
    conn->session = h->session;
    conn->capabilities = h->capabilities;
    conn->is_temporary |= (h->capabilities & NODE_CAP_TEMPORARY) != 0;
    if (!core_meet_process(c, conn) || !keep_one_conn(c, conn)) {
        core_update_state(c, cp);
        return;
    }
    conn->has_hello = true;
    list_remove(&conn->node);
    list_push_back(&c->links, &conn->node);
    c->links_len++;
    cp->p.conn = conn->number;
    cp->parting = PARTING_UNKNOWN;
    cp->vanished_ms = 0;
    cp->is_handover = false;
    core_forget_refusal(cp);
    set_present(cp, conn);
    take_hello(c, cp, h);
    core_cancel_dial(c, cp);
    if (!core_wants(c, cp)) {
        cp->unwanted_ms = c->now;
        c->has_unwanted = true;
    }
    core_update_state(c, cp);
    send_member(c, conn);
    if (!conn->is_temporary)
        core_offer_all(c, conn);
    core_read_flow_hops(c, conn, h->capabilities);
}

/* ---- down ---------------------------------------------------------------*/

/* The peer left, or closed the connection on purpose: this is no failure,
 * but it is not dialled at once. */
static void on_peer_left(struct core *c, struct core_peer *cp,
                         const struct core_event *e)
{
    const char *text = e->text;

    if (text == NULL || text[0] == '\0')
        text = node_close_text((enum node_close)e->code);
    /* A refusal is outdated if the peer has accepted another connection meanwhile. */
    if (e->code != NODE_CLOSE_REMOVED)
        core_set_error(cp, ERR_CLOSED, text);
    else if (cp->p.conn == 0)
        core_set_error(cp, ERR_ACCESS, text);
    cp->has_left = e->code != NODE_CLOSE_UNWANTED;
    note_parting(cp,
                 e->code == NODE_CLOSE_BYE ? PARTING_GOODBYE : PARTING_UNKNOWN);
    cp->is_failed = false;
    cp->is_handover &= has_greeting(cp);
    core_back_off(c, cp);
    if (e->code == NODE_CLOSE_BANNED || e->code == NODE_CLOSE_REMOVED)
        core_dial_at(c, cp, c->now + SENT_AWAY_MS);
    core_update_state(c, cp);
}

static void on_node_closed(struct core *c, struct core_peer *cp,
                           const struct core_event *e, bool was_greeted)
{
    if (cp->p.state == PEER_CONNECTED)
        cp->p.last_heard_ms = c->wall;
    /* A peer that refuses this node is no member, although connections of other protocols
     * may stay open. */
    if ((e->code == NODE_CLOSE_FOREIGN || e->code == NODE_CLOSE_REMOVED) &&
        cp->p.conn == 0)
        revoke_proof(c, cp);
    switch (e->code) {
    case NODE_CLOSE_DUPLICATE:
        /* The peer got HELLO on the other connection, and its own is on its
         * way. */
        if (was_greeted && has_greeting(cp))
            cp->is_handover = true;
        if (cp->p.conn == 0 && !cp->is_handover)
            core_back_off(c, cp);
        core_update_state(c, cp);
        break;
    case NODE_CLOSE_BYE:
    case NODE_CLOSE_BANNED:
    case NODE_CLOSE_UNWANTED:
    case NODE_CLOSE_REMOVED:
        on_peer_left(c, cp, e);
        break;
    default:
        lose_peer(c, cp, ERR_CLOSED, e->text);
        break;
    }
}

static void on_other_ended(struct core *c, struct core_peer *cp,
                           const struct core_event *e)
{
    if (!e->by_peer && e->err != ERR_OK) {
        lose_peer(c, cp, e->err, e->text);
        return;
    }
    /* Raft, which may be the only contact with an unlinked member, has a timeout of its own. */
    if (e->by_peer)
        note_parting(cp, PARTING_UNKNOWN);
    else if (e->text != NULL && strcmp(e->text, CLOSE_REASON_SILENT) == 0)
        note_parting(cp, PARTING_LOST);
    cp->is_failed = false;
    /* Short connections of other protocols must not postpone a planned dial forever. */
    if (cp->p.kind != PEER_FIRN || !list_is_linked(&cp->dial))
        core_back_off(c, cp);
    core_update_state(c, cp);
}

void core_on_down(struct core *c, const struct core_event *e)
{
    struct core_conn *conn = core_conn(c, e->conn);
    struct core_peer *cp;
    bool was_closing, is_node, was_greeted;

    if (conn == NULL)
        return;
    cp = conn->peer;
    was_closing = conn->is_closing;
    is_node = conn->is_node;
    was_greeted = conn->has_hello;
    free_conn(c, conn);
    if (cp == NULL)
        return;
    if (was_closing) {
        cp->is_handover &= has_greeting(cp);
        core_update_state(c, cp);
    } else if (!is_node && cp->p.conn != 0) {
        core_update_state(c, cp); /* the control connection decides */
    } else if (is_node && e->by_peer) {
        on_node_closed(c, cp, e, was_greeted);
    } else {
        on_other_ended(c, cp, e);
    }
}

/* ---- checks of time -----------------------------------------------------*/

/* Any received packet counts, also an answer to a ping. */
static void note_seen(struct core_peer *cp, uint64_t now, uint64_t wall,
                      uint64_t heard_ms)
{
    uint64_t at = heard_ms < now ? wall - (now - heard_ms) : wall;

    if (at > cp->p.last_seen_ms)
        cp->p.last_seen_ms = at;
    if (at > cp->p.last_heard_ms)
        cp->p.last_heard_ms = at;
}

void core_on_sample(struct core *c, const struct core_event *e)
{
    struct core_conn *conn = core_conn(c, e->conn);
    char text[64];

    if (conn == NULL || conn->is_closing)
        return;
    if (conn->peer->p.conn == conn->number || conn->peer->p.conn == 0)
        conn->peer->p.quality = *e->quality;
    if (e->heard_ms > c->now || c->now - e->heard_ms < c->cfg.dead_ms) {
        note_seen(conn->peer, c->now, c->wall, e->heard_ms);
        return;
    }
    c->stats.dead++;
    snprintf(text, sizeof text, "nothing was received for %.1f s",
             (double)(c->now - e->heard_ms) / 1000);
    core_fail_conn(c, conn, NODE_CLOSE_DEAD, ERR_TIMEOUT, text);
}

static void close_unwanted(struct core *c, struct core_conn *conn)
{
    struct core_peer *cp = conn->peer;

    cp->is_failed = false;
    core_close(c, conn, NODE_CLOSE_UNWANTED);
    core_update_state(c, cp);
}

static void close_unwanted_links(struct core *c)
{
    size_t max = 2 * c->cfg.max_links + core_count_leaves(c);

    if (!c->has_unwanted && c->links_len <= max)
        return;
    LIST_FOREACH (it, tmp, &c->links) {
        struct core_conn *conn = LIST_ENTRY(it, struct core_conn, node);
        uint64_t since = conn->peer->unwanted_ms;

        if (since == 0 || core_wants(c, conn->peer) ||
            core_leaf_needs_link(c, conn))
            continue;
        /* The side that dialled wants the link, so only that side closes it. */
        if (conn->was_dialled && c->now - since >= UNWANTED_MS) {
            close_unwanted(c, conn);
        } else if (c->links_len > max && c->now - conn->up_ms >= SURPLUS_MS) {
            c->stats.limits_hit++;
            close_unwanted(c, conn);
        }
    }
}

void core_check_links(struct core *c)
{
    LIST_FOREACH (it, tmp, &c->greeting) {
        struct core_conn *conn = LIST_ENTRY(it, struct core_conn, node);

        if (c->now - conn->up_ms >= c->cfg.dial_ms)
            core_fail_conn(c, conn, NODE_CLOSE_DEAD, ERR_TIMEOUT,
                           "it did not send its greeting in time");
    }
    close_unwanted_links(c);
    core_promote_links(c);
}
