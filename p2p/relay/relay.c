/* The circuits that start or end at this node.
 *
 *     a datagram for a circuit's address -> the circuit is opened -> frames on a stream
 *
 * The node that started a circuit can reopen it through other nodes. After a reopen, QUIC at the
 * other end receives datagrams from a new address, and migrates the connection. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/frames.h"
#include "base/log.h"
#include "base/rng.h"
#include "quic/conn.h"
#include "quic/framing.h"
#include "quic/overload.h"
#include "quic/stream.h"
#include "relay/relay_int.h"

#define CIRCUITS_MAX 1024
#define DATAGRAM_MAX 65527
#define FRAME_DATAGRAM 1
#define WAITING_MAX (128u << 10) /* queued while a circuit opens */
/* If more than this many bytes are unsent, datagrams are dropped, as on a congested link. */
#define UNSENT_MAX (256u << 10)
#define DIAL_MS 5000
#define TICK_MS 250
#define USED_MS 5000 /* a circuit is in use for this long after a send */
/* A first hop that sends nothing for this long counts as offline. */
#define SILENT_MS 2000
#define RESPONSE_MS 6000 /* must exceed the dial timeout of the hops */
/* If no reply arrives for this long, the first hop is assumed to be dropping the data. */
#define NO_REPLY_MS 3000
#define PROBE_MS 500
#define IDLE_MS 60000
#define SERIES_MS 10000 /* dials this close together form a series */
/* Each dial of a node that is behind lasts longer, which must not end the series. */
#define SERIES_BEHIND_MS (SERIES_MS + DIAL_MS + OVERLOAD_GRACE_MAX_MS)
#define BAD_MS 10000
#define PAUSE_MS 2000 /* retry delay after no path was found */
#define TUNNEL_PAUSE_MS 10000

static const struct framing datagram_frames = {FRAMING_VARINT, DATAGRAM_MAX};

static void close_circuit(struct circuit *ci);
static void open_circuit(struct circuit *ci);

static bool is_tunnel(const struct circuit *ci)
{
    return quic_detour_kind(&ci->addr) == QUIC_BY_HTTPS;
}

static bool is_iroh(const struct circuit *ci)
{
    return quic_detour_kind(&ci->addr) == QUIC_BY_IROH;
}

/* ---- unresponsive hops ----------------------------------------------------*/

void relay_note_bad(struct relay *r, const struct node_id *hop)
{
    size_t at = r->bad_next++ % BAD_MAX;

    r->bad[at].node = *hop;
    r->bad[at].until_ms = loop_now_ms(r->cfg.loop) + BAD_MS;
}

bool relay_is_bad(const struct relay *r, const struct node_id *hop)
{
    for (size_t i = 0; i < BAD_MAX; i++)
        if (r->bad[i].until_ms > loop_now_ms(r->cfg.loop) &&
            node_id_equal(&r->bad[i].node, hop))
            return true;
    return false;
}

/* ---- creating and closing circuits ----------------------------------------*/

static void on_work(struct defer *d);

/* The timer runs only while there are circuits to check. */
static void set_tick(struct relay *r)
{
    if (!timer_is_active(r->tick))
        timer_start_repeat(r->tick, TICK_MS);
}

/* Circuits that this node started remain in the table when closed. Evict the least recently used
 * closed circuit, but none that find_circuits() may be holding. */
static void evict_circuit(struct relay *r)
{
    struct circuit *ci, *oldest = NULL;
    size_t it = 0;

    while ((ci = map_next(&r->circuits, &it, NULL)) != NULL)
        if (ci->state == CIRCUIT_IDLE &&
            ci->offered_ms != loop_now_ms(r->cfg.loop) &&
            (oldest == NULL || ci->used_ms < oldest->used_ms))
            oldest = ci;
    if (oldest != NULL)
        circuit_free(oldest);
}

static void set_peer(struct circuit *ci, const struct node_id *peer)
{
    ci->peer = *peer;
    list_remove(&ci->of_peer);
    list_push_back(&ci->r->by_peer[peer->b[0]], &ci->of_peer);
}

struct circuit *circuit_next_of(const struct relay *r,
                                const struct node_id *peer,
                                const struct circuit *after)
{
    const struct list *head = &r->by_peer[peer->b[0]];

    for (struct list *it = after != NULL ? after->of_peer.next : head->next;
         it != head; it = it->next) {
        struct circuit *ci = LIST_ENTRY(it, struct circuit, of_peer);

        if (node_id_equal(&ci->peer, peer))
            return ci;
    }
    return NULL;
}

enum err circuit_new(struct relay *r, const uint8_t id[QUIC_DETOUR_ID],
                     enum quic_detour_kind kind, const struct node_id *peer,
                     struct circuit **out)
{
    struct circuit *ci;

    if (r->circuits.len >= CIRCUITS_MAX)
        evict_circuit(r);
    ci = r->circuits.len < CIRCUITS_MAX ? calloc(1, sizeof *ci) : NULL;
    if (ci == NULL)
        return ERR_LIMIT;
    ci->r = r;
    memcpy(ci->id, id, sizeof ci->id);
    quic_detour_addr(id, kind, &ci->addr);
    ci->work.fn = on_work;
    ci->used_ms = loop_now_ms(r->cfg.loop);
    buf_init(&ci->in, SIZE_MAX);
    buf_init(&ci->waiting, WAITING_MAX);
    if (map_set(&r->circuits, ci->id, ci) != ERR_OK) {
        free(ci);
        return ERR_NOMEM;
    }
    set_peer(ci, peer);
    set_tick(r);
    *out = ci;
    return ERR_OK;
}

void circuit_free(struct circuit *ci)
{
    close_circuit(ci);
    iroh_unlink(ci);
    list_remove(&ci->of_peer);
    map_remove(&ci->r->circuits, ci->id);
    loop_defer_cancel(&ci->work);
    buf_clear(&ci->waiting);
    ci->is_freed = true;
    if (!ci->is_reading) {
        buf_clear(&ci->in);
        free(ci);
    }
}

static void close_circuit(struct circuit *ci)
{
    hop_cancel(ci->dial);
    stream_abandon(&ci->s);
    conn_unref(ci->conn);
    frames_free(ci->tunnel);
    ci->tunnel = NULL;
    ci->dial = NULL;
    ci->conn = NULL;
    ci->state = CIRCUIT_IDLE;
    ci->has_ended = false;
    if (!ci->is_reading)
        ci->in.len = 0;
}

/* The circuit has failed. If this node started the circuit, the next datagram opens a new
 * circuit. */
static void lose_circuit(struct circuit *ci)
{
    if (ci->state == CIRCUIT_OPEN)
        ci->r->stats.ways_lost++;
    if (ci->is_origin)
        close_circuit(ci);
    else
        circuit_free(ci);
}

/* The other end has finished the stream. Datagrams that arrived earlier are still read, because
 * one of them may close a connection. */
static void end_circuit(struct circuit *ci)
{
    ci->has_ended = true;
    loop_defer(ci->r->cfg.loop, &ci->work);
}

/* ---- datagrams ------------------------------------------------------------*/

static void send_frame(struct circuit *ci, const uint8_t *datagram, size_t len)
{
    if (frames_unsent(ci->tunnel) < UNSENT_MAX)
        (void)!frames_send(ci->tunnel, FRAME_DATAGRAM, (struct slice){0},
                           (struct slice){datagram, len});
}

static void send_waiting(struct circuit *ci)
{
    struct slice in = {ci->waiting.ptr, ci->waiting.len}, datagram;

    while (ci->tunnel != NULL &&
           framing_split(datagram_frames, &in, &datagram) == ERR_OK)
        send_frame(ci, datagram.ptr, datagram.len);
    if (ci->tunnel != NULL)
        ci->waiting.len = 0;
    if (ci->waiting.len > 0 &&
        stream_send(ci->s, ci->waiting.ptr, ci->waiting.len, free,
                    ci->waiting.ptr) == ERR_OK)
        buf_init(&ci->waiting, WAITING_MAX);
    ci->waiting.len = 0;
}

static void on_send(const struct addr *to, const uint8_t *datagram, size_t len,
                    void *arg)
{
    struct relay *r = arg;
    struct circuit *ci = map_get(&r->circuits, quic_detour_id(to));

    /* A peer could announce the id of its circuit with another kind, to appear nearer. */
    if (ci == NULL || ci->has_ended || !addr_equal(to, &ci->addr))
        return;
    ci->used_ms = loop_now_ms(r->cfg.loop);
    set_tick(r);
    if (is_iroh(ci)) {
        iroh_send(ci, (struct slice){datagram, len});
        return;
    }
    if (ci->tunnel != NULL) {
        send_frame(ci, datagram, len);
        return;
    }
    if (ci->state == CIRCUIT_OPEN && stream_unsent(ci->s) > UNSENT_MAX)
        return;
    if (ci->state == CIRCUIT_OPEN && ci->unanswered_ms == 0)
        ci->unanswered_ms = ci->used_ms;
    if (buf_add_sized(&ci->waiting, datagram, len) != ERR_OK)
        return;
    if (ci->state == CIRCUIT_OPEN)
        send_waiting(ci);
    else if (ci->state == CIRCUIT_IDLE)
        loop_defer(r->cfg.loop, &ci->work);
}

/* Deliver one datagram. Returns the bytes used, or 0 if there is no complete frame. */
static size_t read_frame(struct circuit *ci, size_t at)
{
    struct slice in = {ci->in.ptr + at, ci->in.len - at}, datagram;
    size_t len = in.len;
    enum err e = framing_split(datagram_frames, &in, &datagram);

    if (e != ERR_OK) {
        if (e != ERR_AGAIN)
            lose_circuit(ci);
        return 0;
    }
    ci->unanswered_ms = 0;
    ci->refused_len = 0;
    quic_detour_received(ci->r->q, &ci->addr, datagram.ptr, datagram.len);
    return len - in.len;
}

/* Delivering a datagram runs arbitrary callbacks, which may even close the relay. Returns false if
 * the circuit was freed. */
static bool read_frames(struct circuit *ci)
{
    size_t at = 0, used;

    ci->is_reading = true;
    while (!ci->is_freed && ci->state == CIRCUIT_OPEN && at < ci->in.len &&
           (used = read_frame(ci, at)) > 0)
        at += used;
    ci->is_reading = false;
    if (ci->is_freed) {
        buf_clear(&ci->in);
        free(ci);
        return false;
    }
    if (ci->s != NULL)
        stream_consume(ci->s, at);
    if (ci->state == CIRCUIT_OPEN)
        buf_drop_front(&ci->in, at);
    else
        ci->in.len = 0;
    return true;
}

static void on_work(struct defer *d)
{
    struct circuit *ci = LIST_ENTRY(d, struct circuit, work);
    bool has_failed = ci->has_failed;

    ci->has_failed = false;
    if (ci->state == CIRCUIT_OPEN) {
        if (read_frames(ci) && ci->has_ended)
            lose_circuit(ci);
        return;
    }
    if (has_failed)
        quic_detour_lost(ci->r->q, &ci->addr, ci->tunnel_error);
    else if (ci->state == CIRCUIT_IDLE && ci->is_origin)
        open_circuit(ci);
}

/* ---- opening --------------------------------------------------------------*/

void circuit_mark_open(struct circuit *ci)
{
    ci->state = CIRCUIT_OPEN;
    ci->was_open = true;
    set_tick(ci->r);
    ci->unanswered_ms = 0;
    ci->r->stats.ways_opened++;
    ci->calls = 0;
    ci->call_ms = 0;
    if (ci->conn != NULL)
        conn_set_probe(ci->conn, PROBE_MS);
    send_waiting(ci);
    if (ci->is_origin)
        circuit_punch(ci);
}

static void try_next_hop(struct circuit *ci)
{
    struct node_id hop = ci->hop;

    close_circuit(ci);
    if (ci->refused_len < TRIES)
        ci->refused[ci->refused_len++] = hop;
    open_circuit(ci);
}

static void on_response(struct circuit *ci)
{
    enum relay_answer a = RELAY_NO_WAY;
    struct node_id between[RELAY_MAX_HOPS];
    size_t len, used;

    if (relay_read_response(ci->in.ptr, ci->in.len, &a, between, &len, &used) !=
        ERR_OK) {
        try_next_hop(ci);
        return;
    }
    if (used == 0)
        return;
    if (a != RELAY_ACCEPTED) {
        try_next_hop(ci);
        return;
    }
    memcpy(ci->hops, between, len * sizeof between[0]);
    ci->hops_len = len;
    buf_drop_front(&ci->in, used);
    stream_consume(ci->s, used);
    circuit_mark_open(ci);
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct circuit *ci = arg;

    if (buf_add(&ci->in, bytes, len) != ERR_OK) {
        lose_circuit(ci);
        return;
    }
    if (ci->state == CIRCUIT_REQUESTED)
        on_response(ci);
    if (ci->s != s)
        return; /* refused; another hop may be tried */
    if (fin && ci->state == CIRCUIT_OPEN)
        end_circuit(ci);
    else if (fin)
        lose_circuit(ci);
    else if (ci->state == CIRCUIT_OPEN && ci->in.len > 0)
        loop_defer(ci->r->cfg.loop, &ci->work);
}

static void on_broken(struct stream *s, uint64_t code, void *arg)
{
    lose_circuit(arg);
}

static void on_closed(struct stream *s, enum err e, void *arg)
{
    struct circuit *ci = arg;

    ci->s = NULL;
    if (ci->state == CIRCUIT_REQUESTED)
        try_next_hop(ci);
    else
        end_circuit(ci);
}

static const struct stream_ops circuit_ops = {.data = on_data,
                                              .reset = on_broken,
                                              .stopped = on_broken,
                                              .closed = on_closed};

static bool send_request(struct circuit *ci)
{
    struct relay_request rq = {.target = ci->peer,
                               .hops_left = RELAY_MAX_HOPS,
                               .passed = {ci->r->cfg.self},
                               .passed_len = 1};
    struct buf out;
    bool is_sent;

    buf_init(&out, SIZE_MAX);
    is_sent = relay_put_request(&out, &rq) == ERR_OK &&
              conn_open_stream(ci->conn, &circuit_ops, ci, &ci->s) == ERR_OK &&
              stream_send_copy(ci->s, out.ptr, out.len) == ERR_OK;
    buf_clear(&out);
    return is_sent;
}

static void on_hop(struct conn *c, void *arg)
{
    struct circuit *ci = arg;

    ci->dial = NULL;
    if (c == NULL) {
        relay_note_bad(ci->r, &ci->hop);
        try_next_hop(ci);
        return;
    }
    ci->conn = c;
    ci->state = CIRCUIT_REQUESTED;
    ci->requested_ms = loop_now_ms(ci->r->cfg.loop);
    if (!send_request(ci))
        try_next_hop(ci);
}

struct hop_dial {
    hop_fn *done; /* NULL: cancelled */
    void *arg;
    struct dial *dial;
};

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct hop_dial *d = arg;

    if (d->done != NULL)
        d->done(c, d->arg);
    else
        conn_unref(c);
    free(d);
}

enum err hop_connect(struct relay *r, const struct node_id *hop, hop_fn *done,
                     void *arg, struct hop_dial **out)
{
    struct hop_dial *d = r->q != NULL ? calloc(1, sizeof *d) : NULL;
    struct node_addr at;
    enum err e;

    if (d == NULL)
        return ERR_CLOSED;
    *d = (struct hop_dial){.done = done, .arg = arg};
    node_addr_init(&at, hop);
    r->cfg.find(&at, r->cfg.arg);
    r->is_dialling = true;
    e = quic_dial(r->q, hop, at.addrs, at.len, RELAY_ALPN, DIAL_MS, on_dialled,
                  d, &d->dial);
    r->is_dialling = false;
    if (e != ERR_OK) {
        free(d);
        return e;
    }
    *out = d;
    return ERR_OK;
}

void hop_cancel(struct hop_dial *d)
{
    if (d == NULL)
        return;
    d->done = NULL;
    quic_dial_cancel(d->dial);
}

/* The nodes that must not be the first hop. */
static size_t list_avoided(const struct circuit *ci,
                           struct node_id out[TRIES + BAD_MAX])
{
    const struct relay *r = ci->r;
    size_t len = ci->refused_len;

    memcpy(out, ci->refused, len * sizeof *out);
    for (size_t i = 0; i < BAD_MAX; i++)
        if (r->bad[i].until_ms > loop_now_ms(r->cfg.loop))
            out[len++] = r->bad[i].node;
    return len;
}

void circuit_report_failure(struct circuit *ci)
{
    ci->state = CIRCUIT_IDLE;
    ci->waiting.len = 0;
    ci->has_failed = is_tunnel(ci) || is_iroh(ci);
    if (ci->has_failed)
        loop_defer(ci->r->cfg.loop, &ci->work);
}

static void tunnel_failed(struct circuit *ci)
{
    ci->pause_ms = loop_now_ms(ci->r->cfg.loop) + TUNNEL_PAUSE_MS;
    circuit_report_failure(ci);
}

static void open_circuit(struct circuit *ci)
{
    struct relay *r = ci->r;
    struct node_id avoided[TRIES + BAD_MAX];
    uint64_t now = loop_now_ms(r->cfg.loop);
    size_t len = list_avoided(ci, avoided);

    assert(ci->is_origin && ci->state == CIRCUIT_IDLE);
    if (now < ci->pause_ms) {
        circuit_report_failure(ci);
        return;
    }
    if (is_tunnel(ci)) {
        ci->state = CIRCUIT_DIALLING;
        if (!r->cfg.open_tunnel(ci->id, ci->at, ci->at_len, r->cfg.arg))
            tunnel_failed(ci);
        return;
    }
    if (ci->refused_len < TRIES &&
        r->cfg.next(&ci->peer, avoided, len, true, &ci->hop, r->cfg.arg)) {
        ci->state = CIRCUIT_DIALLING;
        if (hop_connect(r, &ci->hop, on_hop, ci, &ci->dial) == ERR_OK)
            return;
    }
    ci->dial = NULL;
    ci->state = CIRCUIT_IDLE;
    ci->refused_len = 0;
    ci->waiting.len = 0;
    ci->pause_ms = now + PAUSE_MS;
}

enum err circuit_accept(struct relay *r, struct stream *s,
                        const struct relay_request *rq, const uint8_t *rest,
                        size_t rest_len)
{
    uint8_t id[QUIC_DETOUR_ID];
    struct buf response;
    struct circuit *ci;
    enum err e;

    rng_bytes(id, sizeof id);
    e = circuit_new(r, id, QUIC_BY_NODES, &rq->passed[0], &ci);
    if (e != ERR_OK)
        return e;
    buf_init(&response, SIZE_MAX);
    e = relay_put_response(&response, RELAY_ACCEPTED, NULL, 0);
    if (e == ERR_OK)
        e = stream_send_copy(s, response.ptr, response.len);
    if (e == ERR_OK)
        e = buf_add(&ci->in, rest, rest_len);
    buf_clear(&response);
    if (e != ERR_OK) {
        circuit_free(ci);
        return e;
    }
    /* The hops from this node to the origin, nearest first. */
    for (size_t i = rq->passed_len; i-- > 1;)
        ci->hops[ci->hops_len++] = rq->passed[i];
    ci->s = s;
    stream_set_ops(s, &circuit_ops, ci);
    circuit_mark_open(ci);
    if (rest_len > 0)
        loop_defer(r->cfg.loop, &ci->work);
    return ERR_OK;
}

/* ---- HTTPS tunnels --------------------------------------------------------*/

static void on_frame(uint8_t type, struct slice content, void *arg)
{
    struct circuit *ci = arg;

    if (type == FRAME_DATAGRAM && ci->r->q != NULL)
        quic_detour_received(ci->r->q, &ci->addr, content.ptr, content.len);
}

static void on_tunnel_lost(void *arg)
{
    lose_circuit(arg);
}

static enum err set_tunnel(struct circuit *ci, int fd)
{
    enum err e = frames_new(ci->r->cfg.loop, fd, DATAGRAM_MAX, on_frame,
                            on_tunnel_lost, ci, &ci->tunnel);

    if (e == ERR_OK)
        circuit_mark_open(ci);
    return e;
}

void relay_tunnel_opened(struct relay *r,
                         const uint8_t id[static QUIC_DETOUR_ID], int fd,
                         const char *why)
{
    struct circuit *ci = map_get(&r->circuits, id);

    if (ci != NULL)
        snprintf(ci->tunnel_error, sizeof ci->tunnel_error, "%s", why);
    if (ci == NULL || ci->state != CIRCUIT_DIALLING) {
        if (fd >= 0)
            close(fd);
    } else if (fd < 0 || set_tunnel(ci, fd) != ERR_OK) {
        tunnel_failed(ci);
    }
}

static const struct node_id unknown; /* a peer whose id is not known yet */

void relay_tunnel_accept(struct relay *r, int fd,
                         uint8_t id[static QUIC_DETOUR_ID])
{
    struct circuit *ci;

    rng_bytes(id, QUIC_DETOUR_ID);
    if (r->q == NULL ||
        circuit_new(r, id, QUIC_BY_HTTPS, &unknown, &ci) != ERR_OK)
        close(fd);
    else if (set_tunnel(ci, fd) != ERR_OK)
        circuit_free(ci);
}

bool relay_tunnel_is_proven(const struct relay *r,
                            const uint8_t id[static QUIC_DETOUR_ID])
{
    const struct circuit *ci = map_get(&r->circuits, id);

    return ci != NULL && r->q != NULL &&
           (!node_id_equal(&ci->peer, &unknown) ||
            quic_has_connection_at(r->q, &ci->addr));
}

static bool on_met(const struct node_id *peer, const struct addr *from,
                   void *arg)
{
    const struct relay *r = arg;
    struct circuit *ci = map_get(&r->circuits, quic_detour_id(from));

    if (ci == NULL)
        return quic_detour_kind(from) != QUIC_BY_IROH;
    if (!ci->is_origin && !is_iroh(ci))
        set_peer(ci, peer);
    /* An iroh relay can put any source id on a datagram. */
    if (!node_id_equal(&ci->peer, peer))
        return !is_iroh(ci);
    ci->is_proven = true;
    if (is_iroh(ci))
        circuit_punch_again(ci);
    iroh_touch(ci);
    return true;
}

void relay_find(const struct relay *r, struct node_addr *node)
{
    const struct circuit *ci = NULL, *incoming = NULL;

    while ((ci = circuit_next_of(r, &node->id, ci)) != NULL) {
        if (!is_tunnel(ci))
            continue;
        if (!ci->is_origin && ci->state == CIRCUIT_OPEN)
            incoming = ci;
        for (size_t i = 0; i < ci->at_len; i++)
            (void)!node_addr_add(node, &ci->at[i]);
    }
    if (incoming != NULL)
        (void)!node_addr_add(node, &incoming->addr);
    incoming = iroh_find_at_home(r, &node->id);
    if (incoming != NULL)
        (void)!node_addr_add(node, &incoming->addr);
}

/* ---- timeouts -------------------------------------------------------------*/

/* Has the first hop failed to respond or to forward data? The hop may have advertised a path that
 * it does not have. */
static bool is_hop_stalled(const struct circuit *ci, uint64_t now)
{
    return (ci->state == CIRCUIT_REQUESTED &&
            now - ci->requested_ms > RESPONSE_MS) ||
           (ci->state == CIRCUIT_OPEN && ci->is_origin && ci->conn != NULL &&
            ci->unanswered_ms != 0 && now - ci->unanswered_ms > NO_REPLY_MS);
}

static void check_circuit(struct circuit *ci, uint64_t now)
{
    bool is_used = now - ci->used_ms < USED_MS;

    if ((now - ci->used_ms > IDLE_MS && !ci->is_origin) ||
        (ci->is_forgotten && ci->state == CIRCUIT_IDLE)) {
        circuit_free(ci);
        return;
    }
    /* Close an idle circuit but keep its table entry. A connection that has moved to a direct path
     * may return to the circuit. */
    if (now - ci->used_ms > IDLE_MS && ci->state != CIRCUIT_IDLE)
        close_circuit(ci);
    if (is_used && is_hop_stalled(ci, now)) {
        try_next_hop(ci);
        return;
    }
    if (ci->state != CIRCUIT_OPEN)
        return;
    if (is_used && ci->is_origin && now >= ci->call_ms)
        circuit_punch(ci);
    if (ci->conn == NULL)
        return;
    conn_set_probe(ci->conn, is_used ? PROBE_MS : 0);
    if (!is_used || now < conn_heard_ms(ci->conn) + SILENT_MS)
        return;
    relay_note_bad(ci->r, &ci->hop);
    lose_circuit(ci);
    open_circuit(ci);
}

static void on_tick(struct timer *t, void *arg)
{
    struct relay *r = arg;
    uint64_t now = loop_now_ms(r->cfg.loop);
    struct circuit *ci;
    size_t it = 0;

    bool is_busy = false;

    while ((ci = map_next(&r->circuits, &it, NULL)) != NULL) {
        is_busy |= ci->state != CIRCUIT_IDLE;
        check_circuit(ci, now);
    }
    if (quic_move_back(r->q, SILENT_MS) == 0 && !is_busy)
        timer_stop(t);
}

/* ---- callbacks of the endpoint --------------------------------------------*/

void circuit_offer(struct circuit *ci)
{
    ci->is_forgotten = false;
    ci->offered_ms = loop_now_ms(ci->r->cfg.loop);
}

/* Find the circuit, or create it if `may_begin` is set. */
static struct circuit *get_circuit(struct relay *r,
                                   const uint8_t id[QUIC_DETOUR_ID],
                                   enum quic_detour_kind kind,
                                   const struct node_id *peer, bool may_begin)
{
    struct circuit *ci = map_get(&r->circuits, id);

    if (ci == NULL && may_begin &&
        circuit_new(r, id, kind, peer, &ci) == ERR_OK)
        ci->is_origin = true;
    if (ci != NULL)
        circuit_offer(ci);
    return ci;
}

/* A tunnel's id is taken from the peer's node id. The first QUIC_DETOUR_ID bytes of the node id
 * identify the relayed circuit, so the tunnel uses the next QUIC_DETOUR_ID bytes. If the peer is
 * unknown, the tunnel's id is derived from the peer's address. */
static void make_tunnel_id(const struct node_id *peer, const struct addr *at,
                           uint8_t out[static QUIC_DETOUR_ID])
{
    const uint8_t *bytes = (const uint8_t *)at;

    memset(out, 0, QUIC_DETOUR_ID);
    if (peer != NULL)
        memcpy(out, peer->b + QUIC_DETOUR_ID, QUIC_DETOUR_ID);
    for (size_t i = 0; i < sizeof *at && peer == NULL; i++)
        out[i % QUIC_DETOUR_ID] ^= bytes[i];
}

/* Record the addresses at which to try HTTPS. Circuit addresses are skipped. */
static void set_tunnel_addrs(struct circuit *ci, const struct addr *addrs,
                             size_t len)
{
    ci->at_len = 0;
    for (size_t i = 0; i < len && ci->at_len < TUNNEL_ADDRS; i++)
        if (quic_detour_id(&addrs[i]) == NULL)
            ci->at[ci->at_len++] = addrs[i];
}

static struct circuit *find_tunnel(struct relay *r, const struct node_id *peer,
                                   const struct addr *addrs, size_t len,
                                   bool is_direct)
{
    const struct relay_config *cfg = &r->cfg;
    uint8_t id[QUIC_DETOUR_ID];
    struct circuit *ci;

    if (peer == NULL && len == 0)
        return NULL;
    make_tunnel_id(peer, addrs, id);
    ci = get_circuit(r, id, QUIC_BY_HTTPS, peer != NULL ? peer : &unknown,
                     !is_direct && cfg->has_tunnel(addrs, len, cfg->arg));
    if (ci != NULL && cfg->has_tunnel(addrs, len, cfg->arg))
        set_tunnel_addrs(ci, addrs, len);
    return ci;
}

static bool may_reach(const struct relay *r, const struct node_id *peer,
                      bool has_addrs)
{
    const struct relay_config *cfg = &r->cfg;
    struct node_id hop;

    if (cfg->may_reach != NULL)
        return cfg->may_reach(peer, has_addrs, cfg->arg);
    return cfg->next(peer, NULL, 0, true, &hop, cfg->arg);
}

/* A circuit stays open for a while after hole punching has succeeded. New dials
 * must not prefer it then, or they would keep it open indefinitely. */
static bool is_needed(const struct circuit *ci)
{
    return ci->state == CIRCUIT_OPEN &&
           (ci->pong_ms == 0 ||
            loop_now_ms(ci->r->cfg.loop) - ci->pong_ms > IDLE_MS);
}

/* Does an open circuit show that the direct addresses have failed? Stock iroh sends its first
 * datagrams on all paths, so an iroh circuit must carry a connection. */
static bool is_in_use(const struct circuit *ci, bool is_direct)
{
    if (is_iroh(ci))
        return ci->is_proven && quic_has_connection_at(ci->r->q, &ci->addr);
    return is_tunnel(ci) || !is_direct;
}

/* Returns the duration of the series of dials that this dial continues. */
static uint64_t note_dial(struct circuit *ci)
{
    uint64_t now = loop_now_ms(ci->r->cfg.loop);
    uint64_t gap_ms = quic_is_behind(ci->r->q) ? SERIES_BEHIND_MS : SERIES_MS;

    if (ci->first_dial_ms == 0 || now - ci->last_dial_ms > gap_ms)
        ci->first_dial_ms = now;
    ci->last_dial_ms = now;
    return now - ci->first_dial_ms;
}

/* If the first hop is itself reached through an iroh relay, a circuit through that hop only
 * lengthens the path. */
static bool is_iroh_shorter(const struct relay *r, const struct node_id *peer)
{
    const struct circuit *ci = NULL;
    struct node_id hop;

    if (!r->cfg.next(peer, NULL, 0, true, &hop, r->cfg.arg))
        return false;
    while ((ci = circuit_next_of(r, &hop, ci)) != NULL)
        if (is_iroh(ci) && quic_has_connection_at(r->q, &ci->addr))
            return true;
    return false;
}

static void swap_circuits(struct circuit **a, struct circuit **b)
{
    struct circuit *first = *a;

    *a = *b;
    *b = first;
}

static size_t find_circuits(const struct node_id *peer,
                            const struct addr *addrs, size_t len,
                            struct quic_way out[static QUIC_WAYS_MAX],
                            void *arg)
{
    struct relay *r = arg;
    const struct relay_config *cfg = &r->cfg;
    bool is_direct = peer != NULL && cfg->is_direct(peer, cfg->arg);
    struct circuit *found[QUIC_WAYS_MAX] = {NULL};
    size_t out_len = 0;

    if (!r->is_dialling && peer != NULL && may_reach(r, peer, len > 0))
        found[0] = get_circuit(r, peer->b, QUIC_BY_NODES, peer, !is_direct);
    found[1] = find_tunnel(r, peer, addrs, len, is_direct);
    if (peer != NULL)
        found[2] = iroh_find_circuit(r, peer);
    /* A direct path works, and no circuit has ever been needed. */
    for (size_t i = 0; i < QUIC_WAYS_MAX && is_direct && len > 0; i++)
        if (found[i] != NULL && !found[i]->was_open && found[i]->pong_ms != 0)
            found[i] = NULL;
    if (found[0] != NULL && found[2] != NULL && is_iroh_shorter(r, peer))
        swap_circuits(&found[0], &found[2]);
    if (cfg->is_https_first)
        swap_circuits(&found[0], &found[1]);
    for (size_t i = 0; i < QUIC_WAYS_MAX; i++) {
        struct circuit *ci = found[i];

        if (ci != NULL)
            out[out_len++] = (struct quic_way){
                .addr = ci->addr,
                .silent_ms = note_dial(ci),
                .is_open = is_needed(ci) && is_in_use(ci, is_direct)};
    }
    return out_len;
}

/* An open circuit may still carry the packet that closes a connection, so the timer
 * frees the circuits once they are closed. */
static void on_forget(const struct node_id *peer, void *arg)
{
    struct relay *r = arg;
    struct circuit *ci = NULL;

    while ((ci = circuit_next_of(r, peer, ci)) != NULL) {
        ci->is_forgotten = true;
        set_tick(r);
    }
}

static void on_endpoint_closed(void *arg)
{
    struct relay *r = arg;
    struct circuit *ci;
    size_t it = 0;

    r->q = NULL;
    while ((ci = map_next(&r->circuits, &it, NULL)) != NULL) {
        /* The last datagrams tell the peer that this node has not crashed. */
        if (ci->tunnel != NULL)
            frames_try_flush(ci->tunnel);
        circuit_free(ci);
    }
    transit_close_all(r);
    iroh_follow_endpoint(r);
    timer_stop(r->tick);
}

void relay_attach(struct relay *r, struct quic *q)
{
    struct quic_detour d = {.find = find_circuits,
                            .send = on_send,
                            .seen = relay_seen,
                            .called = relay_called,
                            .met = on_met,
                            .forget = on_forget,
                            .closed = on_endpoint_closed,
                            .arg = r};

    quic_set_detour(q, &d);
    r->q = q;
    iroh_follow_endpoint(r);
}

struct quic_protocol relay_protocol(struct relay *r)
{
    return (struct quic_protocol){.alpn = RELAY_ALPN,
                                  .accept = transit_accept,
                                  .arg = r,
                                  .is_background = true};
}

size_t relay_hops(const struct relay *r, const struct addr *remote,
                  struct node_id out[static RELAY_MAX_HOPS])
{
    const uint8_t *id = quic_detour_id(remote);
    const struct circuit *ci = id != NULL ? map_get(&r->circuits, id) : NULL;

    if (ci == NULL)
        return 0;
    memcpy(out, ci->hops, ci->hops_len * sizeof out[0]);
    return ci->hops_len;
}

void relay_get_stats(const struct relay *r, struct relay_stats *out)
{
    *out = r->stats;
    out->ways = r->circuits.len;
}

enum err relay_new(const struct relay_config *cfg, struct relay **out)
{
    struct relay *r = calloc(1, sizeof *r);
    enum err e;

    if (r == NULL)
        return ERR_NOMEM;
    r->cfg = *cfg;
    map_init(&r->circuits, QUIC_DETOUR_ID, SIZE_MAX);
    for (size_t i = 0; i <= UINT8_MAX; i++)
        list_init(&r->by_peer[i]);
    list_init(&r->transits);
    limit_own_init(&r->own_down, PRIORITY_LOW, 0);
    limit_own_init(&r->own_up, PRIORITY_LOW, cfg->max_speed);
    e = timer_new(cfg->loop, on_tick, r, &r->tick);
    if (e != ERR_OK) {
        free(r);
        return e;
    }
    *out = r;
    return ERR_OK;
}

void relay_free(struct relay *r)
{
    if (r == NULL)
        return;
    assert(r->iroh == NULL);
    timer_free(r->tick);
    map_clear(&r->circuits);
    free(r);
}
