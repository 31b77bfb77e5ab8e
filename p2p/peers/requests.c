/* Operator requests to connect to a peer or to ping it.
 *
 * For a connection, the core is notified that an operator wants the peer, and
 * the peer's state determines the result. A previously unknown peer that cannot
 * be connected is forgotten again, so that a typo leaves no trace.
 *
 * Each ping is sent after the response to the previous one. The first BURST
 * pings are sent without delay, and the rest at half the rate that a peer
 * accepts. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/rng.h"
#include "peers/leaves.h"
#include "peers/peers_int.h"
#include "quic/conn.h"

/* If a connected peer also responds at another address, this is the time
 * allowed for detecting a second node with the same key. */
#define CHECK_MS 500

#define BURST (NODE_FRAMES_BURST / 2)
#define PAUSE_MS (2 * 1000 / NODE_FRAMES_PER_S)

/* Pings poll for their temporary link, and then renew it until they end. */
#define LINK_POLL_MS 20
#define LINK_RENEW_MS 2000

struct add {
    struct list node; /* peers.adds */
    struct peers *peers;
    struct node_addr addr;
    enum peer_source source;
    struct timer *timer;
    bool has_begun;
    bool was_known;
    bool is_checking; /* the peer is connected, but at another address */
    bool is_over;
    enum err err;
    struct errmsg em;
    peers_done_fn *done;
    void *arg;
};

struct ping_run {
    struct list node; /* pings.runs */
    struct peers *peers;
    struct node_id id;
    uint64_t dial_end_ms;
    uint64_t conn; /* number of the link; 0: none */
    uint32_t count;
    size_t size;
    uint64_t token; /* of the last ping */
    uint64_t sent_ns, sum_us;
    struct peers_pings r;
    struct timer *deadline, *pause, *link_timer;
    bool is_out; /* the last ping awaits its response */
    bool is_over;
    enum err err;
    peers_ping_fn *done;
    void *arg;
};

/* ---- the end of a connection request ------------------------------------*/

static void end_add(struct add *a, enum err e, const char *text)
{
    if (a->is_over)
        return;
    a->is_over = true;
    a->err = e;
    if (e != ERR_OK && !node_addr_explain_relay(&a->addr, e, text, &a->em))
        err_set(&a->em, "%s",
                text != NULL && text[0] != '\0' ? text : err_text(e));
    timer_stop(a->timer);
    peers_notify_soon(a->peers);
}

/* True if no other request is waiting for this peer. */
static bool is_only_add(const struct peers *p, const struct add *a)
{
    LIST_FOREACH (it, tmp, &p->adds) {
        const struct add *other = LIST_ENTRY(it, struct add, node);

        if (other != a && node_id_equal(&other->addr.id, &a->addr.id))
            return false;
    }
    return true;
}

static void forget_new_peer(struct peers *p, const struct add *a)
{
    const struct peer *peer = core_peer(p->core, &a->addr.id);
    struct core_event e = {.kind = CORE_REMOVE, .id = a->addr.id};

    if (a->was_known || peer == NULL || peer->last_connected_ms != 0 ||
        peer->is_banned || peer->discovered_by != a->source ||
        !is_only_add(p, a))
        return;
    peers_step(p, &e);
}

static void notify_add(struct add *a)
{
    struct peers *p = a->peers;

    if (a->err != ERR_OK && a->has_begun && a->err != ERR_ACCESS)
        forget_new_peer(p, a);
    list_remove(&a->node);
    timer_free(a->timer);
    a->done(a->err, &a->em, a->arg);
    free(a);
}

void adds_notify(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->adds) {
        struct add *a = LIST_ENTRY(it, struct add, node);

        if (a->is_over)
            notify_add(a);
    }
}

void adds_close(struct peers *p, bool now)
{
    LIST_FOREACH (it, tmp, &p->adds) {
        end_add(LIST_ENTRY(it, struct add, node), ERR_CLOSED, "p2p is off");
    }
    if (now)
        adds_notify(p);
}

/* Translate the peer's last failure into the result of the request. */
static enum err result_of(const struct peer *peer)
{
    switch (peer->last_err) {
    case ERR_CLOSED: /* it was reachable, but closed the connection */
    case ERR_ACCESS:
    case ERR_RESET:
    case ERR_PROTO:
        return ERR_REFUSED;
    case ERR_OK:
        return ERR_TIMEOUT;
    default:
        return peer->last_err;
    }
}

static void check_add(struct add *a)
{
    const struct peer *peer = core_peer(a->peers->core, &a->addr.id);

    if (peer == NULL)
        end_add(a, ERR_CLOSED, "the peer was removed");
    else if (peer->is_banned)
        end_add(a, ERR_ACCESS, "the peer is banned");
    else if (a->is_checking && !peer_has_clones(peer, clock_wall_ms()))
        return;
    else if (peer->state == PEER_CONNECTED)
        end_add(a, ERR_OK, NULL);
    else if (peer->is_inbound_only && peer->last_err == ERR_OK)
        return; /* discovery may still find an address */
    else if (peer->state == PEER_FAILED || peer->state == PEER_DISCONNECTED)
        end_add(a, result_of(peer), peer->last_error);
}

void adds_check(struct peers *p, const struct node_id *id)
{
    LIST_FOREACH (it, tmp, &p->adds) {
        struct add *a = LIST_ENTRY(it, struct add, node);

        if (a->has_begun && node_id_equal(&a->addr.id, id))
            check_add(a);
    }
}

/* ---- connections --------------------------------------------------------*/

/* True if the connected peer is known at none of the requested addresses. */
static bool is_elsewhere(const struct add *a, const struct peer *peer)
{
    for (size_t i = 0; i < a->addr.len; i++) {
        const struct addr *at = &a->addr.addrs[i];

        if (addr_equal(at, &peer->remote))
            return false;
        for (size_t j = 0; j < peer->addrs_len; j++)
            if (peer->addrs[j].last_ok_ms != 0 &&
                addr_equal(at, &peer->addrs[j].addr))
                return false;
    }
    return a->addr.len > 0 && peer->kind == PEER_FIRN;
}

static void on_connected(struct add *a, const struct peer *peer)
{
    struct core_action check = {.id = a->addr.id};

    if (!is_elsewhere(a, peer)) {
        end_add(a, ERR_OK, NULL);
        return;
    }
    a->is_checking = true;
    for (size_t i = 0; i < a->addr.len && i < PEER_MAX_ADDRS; i++)
        check.addrs[check.addrs_len++] = a->addr.addrs[i];
    clones_check(a->peers, &check);
}

static void begin_add(struct add *a)
{
    struct peers *p = a->peers;
    struct core_event e = {
        .kind = CORE_WANT, .node = &a->addr, .source = a->source};
    const struct peer *peer;

    a->has_begun = true;
    if (core_is_banned(p->core, &a->addr.id)) {
        end_add(a, ERR_ACCESS, "the peer is banned");
        return;
    }
    a->was_known = core_peer(p->core, &a->addr.id) != NULL;
    peers_step(p, &e);
    peer = core_peer(p->core, &a->addr.id);
    if (peer == NULL)
        end_add(a, ERR_LIMIT,
                "a node can know at most 1000 peers that are not connected");
    else if (peer->state == PEER_CONNECTED)
        on_connected(a, peer);
    else if (peer->is_inbound_only && p->discovery == NULL)
        end_add(a, ERR_UNREACHABLE, "no address is known");
}

void adds_begin(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->adds) {
        struct add *a = LIST_ENTRY(it, struct add, node);

        if (!a->has_begun && !a->is_over)
            begin_add(a);
    }
}

_Static_assert(PEERS_MAX_KNOWN == 1000, "begin_add() names the limit");

static void on_timer(struct timer *t, void *arg)
{
    struct add *a = arg;
    const struct peer *peer = core_peer(a->peers->core, &a->addr.id);
    const struct peers_config *cfg = &a->peers->cfg;

    if (a->is_checking)
        end_add(a, ERR_OK, NULL);
    else if (peer != NULL && peer->is_inbound_only)
        end_add(a, ERR_UNREACHABLE, "no address is known");
    else if (peer != NULL && cfg->has_relay != NULL &&
             cfg->has_relay(peer, cfg->may_arg))
        end_add(a, ERR_TIMEOUT,
                "the peer did not respond in time, directly or through an iroh "
                "relay");
    else
        end_add(a, ERR_TIMEOUT, "the peer did not respond in time");
}

static bool is_self(const struct add *a)
{
    return node_id_equal(&a->addr.id, &a->peers->cfg.key->id);
}

static void end_self(struct add *a)
{
    const struct clones *cl = &a->peers->clones;
    char at[ADDR_TEXT_SIZE], text[256];

    if (cl->seen_ms == 0) {
        end_add(a, ERR_INVALID, "that id belongs to this node itself");
        return;
    }
    addr_format(&cl->at, at);
    snprintf(text, sizeof text,
             "another node, at %s, has the same key as this one; on the copy, "
             "run `sudo firn cluster join --new-identity INVITATION`, or "
             "outside a cluster `firnd --new-identity`",
             at);
    end_add(a, ERR_INVALID, text);
}

void adds_know_self(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->adds) {
        struct add *a = LIST_ENTRY(it, struct add, node);

        if (is_self(a))
            end_self(a);
    }
}

void adds_checked(struct peers *p, const struct node_id *id, bool is_answered)
{
    LIST_FOREACH (it, tmp, &p->adds) {
        struct add *a = LIST_ENTRY(it, struct add, node);

        if (!a->is_checking || a->is_over || !node_id_equal(&a->addr.id, id))
            continue;
        if (is_answered)
            timer_start(a->timer, CHECK_MS);
        else
            end_add(a, ERR_OK, NULL);
    }
}

static void start_add(struct add *a)
{
    struct peers *p = a->peers;

    if (is_self(a) && !clones_suspect(p, a->addr.addrs, a->addr.len, true))
        end_self(a);
    else if (is_self(a))
        return;
    else if (!p->is_online && p->is_loaded)
        end_add(a, ERR_CLOSED, "p2p is off");
    else if (p->is_loaded)
        begin_add(a);
}

void peers_add(struct peers *p, const struct node_addr *node,
               enum peer_source source, uint64_t timeout_ms,
               peers_done_fn *done, void *arg)
{
    struct add *a = calloc(1, sizeof *a);
    struct errmsg em = {.text = "out of memory"};

    if (a == NULL || timer_new(p->cfg.loop, on_timer, a, &a->timer) != ERR_OK) {
        free(a);
        done(ERR_NOMEM, &em, arg);
        return;
    }
    a->peers = p;
    a->addr = *node;
    a->source = source;
    a->done = done;
    a->arg = arg;
    list_push_back(&p->adds, &a->node);
    timer_start(a->timer, timeout_ms);
    start_add(a);
}

/* ---- the end of pings ---------------------------------------------------*/

static void end_run(struct ping_run *run, enum err e)
{
    if (run->is_over)
        return;
    run->is_over = true;
    run->err = e;
    timer_stop(run->deadline);
    timer_stop(run->pause);
    timer_stop(run->link_timer);
    peers_notify_soon(run->peers);
}

static void free_run(struct ping_run *run)
{
    timer_free(run->deadline);
    timer_free(run->pause);
    timer_free(run->link_timer);
    free(run);
}

void pings_notify(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->pings.runs) {
        struct ping_run *run = LIST_ENTRY(it, struct ping_run, node);

        if (!run->is_over)
            continue;
        list_remove(&run->node);
        run->done(run->err, &run->r, run->arg);
        free_run(run);
    }
}

void pings_close(struct peers *p, bool now)
{
    LIST_FOREACH (it, tmp, &p->pings.runs) {
        end_run(LIST_ENTRY(it, struct ping_run, node), ERR_CLOSED);
    }
    if (now)
        pings_notify(p);
}

void pings_link_gone(struct pings *pi, uint64_t conn)
{
    LIST_FOREACH (it, tmp, &pi->runs) {
        struct ping_run *run = LIST_ENTRY(it, struct ping_run, node);

        if (run->conn == conn)
            end_run(run, ERR_CLOSED);
    }
}

/* ---- sending ------------------------------------------------------------*/

void pings_init(struct pings *pi)
{
    *pi = (struct pings){.last_token = rng_u64()};
    list_init(&pi->runs);
}

/* Derive the payload from the token. */
static void fill_payload(uint64_t token, uint8_t *out, size_t len)
{
    for (size_t i = 0; i < len; i++)
        out[i] = (uint8_t)((token >> (i % 8 * 8)) + i);
}

static void send_ping(struct ping_run *run)
{
    struct peers *p = run->peers;
    struct link *l = link_find(p, run->conn);
    uint8_t payload[NODE_PAYLOAD_MAX];
    struct node_ping ping = {
        .token = ++p->pings.last_token, .payload = payload, .len = run->size};
    struct buf frame;
    enum err e;

    if (l == NULL || l->is_over) {
        end_run(run, ERR_CLOSED);
        return;
    }
    fill_payload(ping.token, payload, run->size);
    buf_init(&frame, NODE_FRAME_MAX);
    e = node_write_ping(&frame, NODE_MSG_PING, &ping);
    if (e == ERR_OK) {
        run->token = ping.token;
        run->is_out = true;
        run->r.sent++;
        run->sent_ns = clock_mono_ns();
        link_send(l, frame.ptr, frame.len);
    } else {
        end_run(run, e);
    }
    buf_clear(&frame);
}

static void on_pause(struct timer *t, void *arg)
{
    send_ping(arg);
}

static void on_deadline(struct timer *t, void *arg)
{
    struct ping_run *run = arg;

    end_run(run, run->conn != 0 ? ERR_TIMEOUT : ERR_UNREACHABLE);
}

/* ---- responses ----------------------------------------------------------*/

void pings_note_frame(struct pings *pi, const struct node_frame *f)
{
    struct node_ping pong;

    pi->payload = NULL;
    pi->payload_len = 0;
    if (f->type != NODE_MSG_PONG || list_is_empty(&pi->runs) ||
        node_read_ping(f, &pong) != ERR_OK)
        return;
    pi->payload = pong.payload;
    pi->payload_len = pong.len;
}

static bool has_payload(const struct pings *pi, const struct ping_run *run)
{
    uint8_t want[NODE_PAYLOAD_MAX];

    fill_payload(run->token, want, run->size);
    return pi->payload_len == run->size &&
           (run->size == 0 || memcmp(pi->payload, want, run->size) == 0);
}

static void note_answer(struct ping_run *run, uint64_t us)
{
    struct peers_pings *r = &run->r;

    run->is_out = false;
    r->received++;
    run->sum_us += us;
    r->mean_us = run->sum_us / r->received;
    if (r->received == 1 || us < r->min_us)
        r->min_us = us;
    if (us > r->max_us)
        r->max_us = us;
    if (!has_payload(&run->peers->pings, run))
        r->is_in_order = false;
}

static void continue_run(struct ping_run *run)
{
    if (run->r.received >= run->count)
        end_run(run, ERR_OK);
    else if (run->r.sent < BURST)
        send_ping(run);
    else
        timer_start(run->pause, PAUSE_MS);
}

void pings_pong(struct peers *p, uint64_t conn, uint64_t token)
{
    uint64_t now_ns = clock_mono_ns();

    LIST_FOREACH (it, tmp, &p->pings.runs) {
        struct ping_run *run = LIST_ENTRY(it, struct ping_run, node);

        if (run->is_over || run->conn != conn || !run->is_out ||
            run->token != token)
            continue;
        note_answer(run, (now_ns - run->sent_ns) / 1000);
        continue_run(run);
        return;
    }
}

/* ---- starting -----------------------------------------------------------*/

static struct link *find_any_link(const struct peers *p,
                                  const struct node_id *id)
{
    LIST_FOREACH (it, tmp, &p->links) {
        struct link *l = LIST_ENTRY(it, struct link, node);

        if (!l->is_over && node_id_equal(&l->id, id))
            return l;
    }
    return NULL;
}

/* Stock iroh has no ping; the measurements of QUIC take its place. */
static void answer_from_quic(struct ping_run *run, const struct link *l)
{
    struct conn_stats st;

    conn_get_stats(l->conn, &st);
    run->r = (struct peers_pings){.sent = run->count,
                                  .received = run->count,
                                  .is_in_order = true,
                                  .is_quic = true,
                                  .min_us = st.rtt_min_ns / 1000,
                                  .mean_us = st.rtt_ns / 1000,
                                  .max_us = st.rtt_ns / 1000};
    end_run(run, ERR_OK);
}

static void start_run(struct ping_run *run)
{
    struct peers *p = run->peers;
    const struct peer *peer = core_peer(p->core, &run->id);
    struct link *l = find_any_link(p, &run->id);

    if (peer == NULL) {
        end_run(run, ERR_NOT_FOUND);
    } else if (peer->state != PEER_CONNECTED || l == NULL) {
        end_run(run, ERR_UNREACHABLE);
    } else if (peer->conn == 0) {
        answer_from_quic(run, l);
    } else {
        run->conn = peer->conn;
        send_ping(run);
    }
}

static void on_link_timer(struct timer *t, void *arg)
{
    struct ping_run *run = arg;
    struct peers *p = run->peers;
    const struct peer *peer = core_peer(p->core, &run->id);

    timer_start(t, LINK_RENEW_MS);
    if (run->conn != 0)
        peers_reach(p, &run->id);
    else if (peer != NULL && peer->conn == 0 && peers_now(p) < run->dial_end_ms)
        timer_start(t, LINK_POLL_MS);
    else
        start_run(run);
}

/* A member that is known to be offline is not worth the wait for a dial. */
static bool should_reach(const struct core *c, const struct node_id *id)
{
    return core_links_on_demand(c, id) &&
           (core_is_reachable(c, id) || core_is_out_of_view(c, id));
}

static struct ping_run *new_run(struct peers *p)
{
    struct ping_run *run = calloc(1, sizeof *run);

    if (run == NULL)
        return NULL;
    run->peers = p;
    if (timer_new(p->cfg.loop, on_deadline, run, &run->deadline) != ERR_OK ||
        timer_new(p->cfg.loop, on_pause, run, &run->pause) != ERR_OK ||
        timer_new(p->cfg.loop, on_link_timer, run, &run->link_timer) !=
            ERR_OK) {
        free_run(run);
        return NULL;
    }
    return run;
}

void peers_ping(struct peers *p, const struct node_id *id, uint32_t count,
                size_t size, uint64_t timeout_ms, peers_ping_fn *done,
                void *arg)
{
    struct ping_run *run = new_run(p);
    struct peers_pings none = {0};

    if (run == NULL) {
        done(ERR_NOMEM, &none, arg);
        return;
    }
    run->id = *id;
    run->count = count > 0 ? count : 1;
    run->size = size <= NODE_PAYLOAD_MAX ? size : NODE_PAYLOAD_MAX;
    run->r.is_in_order = true;
    run->done = done;
    run->arg = arg;
    list_push_back(&p->pings.runs, &run->node);
    timer_start(run->deadline, timeout_ms);
    if (should_reach(p->core, id)) {
        run->dial_end_ms = peers_now(p) + p->cfg.dial_ms;
        timer_start(run->link_timer, 0);
        peers_reach(p, id);
    } else {
        start_run(run);
    }
}
