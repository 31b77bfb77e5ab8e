/* The ways of this node: those that it has asked for, and those that lead to it.
 *
 *     a datagram for a detour's address -> its way is opened -> frames on a stream
 *
 * A way that this node has asked for can be opened again, past other nodes. QUIC notices at
 * the other end that datagrams come from another address, and follows. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/frames.h"
#include "base/log.h"
#include "base/rng.h"
#include "quic/conn.h"
#include "quic/framing.h"
#include "quic/stream.h"
#include "relay/relay_int.h"

#define WAYS_MAX 1024
#define DATAGRAM_MAX 65527
#define FRAME_DATAGRAM 1
#define WAITING_MAX (128u << 10) /* bytes that wait until the way is open */
#define UNSENT_MAX (256u << 10) /* then datagrams get lost, as on a full link */
#define DIAL_MS 5000
#define TICK_MS 250
#define USED_MS 5000   /* a way counts as in use for so long */
#define SILENT_MS 2000 /* then the node between is gone */
#define ANSWER_MS 6000 /* longer than a dial of the nodes between */
#define DEAF_MS 3000   /* nothing has come back: then it passes nothing */
#define PROBE_MS 500
#define IDLE_MS 60000
#define BAD_MS 10000
#define PAUSE_MS 2000 /* after nobody had a way */
#define TUNNEL_PAUSE_MS 10000

static const struct framing datagram_frames = {FRAMING_VARINT, DATAGRAM_MAX};

static void close_way(struct way *w);
static void free_way(struct way *w);
static void open_way(struct way *w);

/* ---- nodes that do not answer ---------------------------------------------*/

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

/* ---- the life of a way ----------------------------------------------------*/

static void on_work(struct defer *d);

/* While there is something to look at. */
static void set_tick(struct relay *r)
{
    if (!timer_is_active(r->tick))
        timer_start_repeat(r->tick, TICK_MS);
}

/* Ours stay when they are closed; the one not used for the longest makes room. */
static void make_room(struct relay *r)
{
    struct way *w, *oldest = NULL;
    size_t it = 0;

    while ((w = map_next(&r->ways, &it, NULL)) != NULL)
        if (w->state == WAY_IDLE &&
            (oldest == NULL || w->used_ms < oldest->used_ms))
            oldest = w;
    if (oldest != NULL)
        free_way(oldest);
}

static enum err new_way(struct relay *r, const uint8_t id[QUIC_DETOUR_ID],
                        enum quic_detour_kind kind, const struct node_id *peer,
                        struct way **out)
{
    struct way *w;

    if (r->ways.len >= WAYS_MAX)
        make_room(r);
    w = r->ways.len < WAYS_MAX ? calloc(1, sizeof *w) : NULL;
    if (w == NULL)
        return ERR_LIMIT;
    w->r = r;
    w->peer = *peer;
    memcpy(w->id, id, sizeof w->id);
    quic_detour_addr(id, kind, &w->addr);
    w->work.fn = on_work;
    w->used_ms = loop_now_ms(r->cfg.loop);
    buf_init(&w->in, SIZE_MAX);
    buf_init(&w->waiting, WAITING_MAX);
    if (map_set(&r->ways, w->id, w) != ERR_OK) {
        free(w);
        return ERR_NOMEM;
    }
    set_tick(r);
    *out = w;
    return ERR_OK;
}

static void free_way(struct way *w)
{
    close_way(w);
    map_remove(&w->r->ways, w->id);
    loop_defer_cancel(&w->work);
    buf_clear(&w->waiting);
    w->is_freed = true;
    if (!w->is_reading) {
        buf_clear(&w->in);
        free(w);
    }
}

static void close_way(struct way *w)
{
    hop_cancel(w->dial);
    if (w->s != NULL) {
        stream_set_ops(w->s, NULL, NULL);
        stream_reset(w->s, 0);
        stream_stop(w->s, 0);
    }
    conn_unref(w->conn);
    frames_free(w->tunnel);
    w->tunnel = NULL;
    w->dial = NULL;
    w->s = NULL;
    w->conn = NULL;
    w->state = WAY_IDLE;
    w->has_ended = false;
    if (!w->is_reading)
        w->in.len = 0;
}

/* It has ended by itself. What is still sent looks for another one. */
static void lose_way(struct way *w)
{
    if (w->state == WAY_OPEN)
        w->r->stats.ways_lost++;
    if (w->is_ours)
        close_way(w);
    else
        free_way(w);
}

/* The other side has ended the stream. Datagrams that came before are still read, because one of
 * them may close a connection. */
static void end_way(struct way *w)
{
    w->has_ended = true;
    loop_defer(w->r->cfg.loop, &w->work);
}

/* ---- datagrams ------------------------------------------------------------*/

static enum err put_frame(struct buf *out, const uint8_t *datagram, size_t len)
{
    enum err e = buf_add_varint(out, len);

    return e == ERR_OK ? buf_add(out, datagram, len) : e;
}

static void send_frame(struct way *w, const uint8_t *datagram, size_t len)
{
    if (frames_unsent(w->tunnel) < UNSENT_MAX)
        (void)!frames_send(w->tunnel, FRAME_DATAGRAM, (struct slice){0},
                           (struct slice){datagram, len});
}

static void send_waiting(struct way *w)
{
    struct slice in = {w->waiting.ptr, w->waiting.len}, datagram;

    while (w->tunnel != NULL &&
           framing_split(datagram_frames, &in, &datagram) == ERR_OK)
        send_frame(w, datagram.ptr, datagram.len);
    if (w->tunnel != NULL)
        w->waiting.len = 0;
    if (w->waiting.len > 0 && stream_send(w->s, w->waiting.ptr, w->waiting.len,
                                          free, w->waiting.ptr) == ERR_OK)
        buf_init(&w->waiting, WAITING_MAX);
    w->waiting.len = 0;
}

static void on_send(const struct addr *to, const uint8_t *datagram, size_t len,
                    void *arg)
{
    struct relay *r = arg;
    struct way *w = map_get(&r->ways, quic_detour_id(to));

    if (w == NULL || w->has_ended)
        return;
    w->used_ms = loop_now_ms(r->cfg.loop);
    set_tick(r);
    if (w->tunnel != NULL) {
        send_frame(w, datagram, len);
        return;
    }
    if (w->state == WAY_OPEN && stream_unsent(w->s) > UNSENT_MAX)
        return;
    if (w->state == WAY_OPEN && w->unheard_ms == 0)
        w->unheard_ms = w->used_ms;
    if (put_frame(&w->waiting, datagram, len) != ERR_OK)
        return;
    if (w->state == WAY_OPEN)
        send_waiting(w);
    else if (w->state == WAY_IDLE)
        loop_defer(r->cfg.loop, &w->work);
}

/* One frame. 0: it is not complete. */
static size_t read_frame(struct way *w, size_t at)
{
    struct slice in = {w->in.ptr + at, w->in.len - at}, datagram;
    size_t len = in.len;
    enum err e = framing_split(datagram_frames, &in, &datagram);

    if (e != ERR_OK) {
        if (e != ERR_AGAIN)
            lose_way(w);
        return 0;
    }
    w->unheard_ms = 0;
    w->refused_len = 0;
    quic_detour_received(w->r->q, &w->addr, datagram.ptr, datagram.len);
    return len - in.len;
}

/* A connection may do anything when it gets a datagram, also stop all of this. False: the way
 * is freed. */
static bool read_frames(struct way *w)
{
    size_t at = 0, used;

    w->is_reading = true;
    while (!w->is_freed && w->state == WAY_OPEN && at < w->in.len &&
           (used = read_frame(w, at)) > 0)
        at += used;
    w->is_reading = false;
    if (w->is_freed) {
        buf_clear(&w->in);
        free(w);
        return false;
    }
    if (w->s != NULL)
        stream_consume(w->s, at);
    if (w->state == WAY_OPEN)
        buf_drop_front(&w->in, at);
    else
        w->in.len = 0;
    return true;
}

static void on_work(struct defer *d)
{
    struct way *w = LIST_ENTRY(d, struct way, work);
    bool has_failed = w->has_failed;

    w->has_failed = false;
    if (w->state == WAY_OPEN) {
        if (read_frames(w) && w->has_ended)
            lose_way(w);
        return;
    }
    if (has_failed)
        quic_detour_lost(w->r->q, &w->addr, w->tunnel_error);
    else if (w->state == WAY_IDLE && w->is_ours)
        open_way(w);
}

/* ---- opening --------------------------------------------------------------*/

static void is_open(struct way *w)
{
    w->state = WAY_OPEN;
    w->unheard_ms = 0;
    w->r->stats.ways_opened++;
    w->calls = 0;
    w->call_ms = 0;
    if (w->conn != NULL)
        conn_set_probe(w->conn, PROBE_MS);
    send_waiting(w);
    if (w->is_ours)
        way_call(w);
}

static void was_refused(struct way *w)
{
    struct node_id hop = w->hop;

    close_way(w);
    if (w->refused_len < TRIES)
        w->refused[w->refused_len++] = hop;
    open_way(w);
}

static void on_answer(struct way *w)
{
    enum relay_answer a = RELAY_NO_WAY;
    struct node_id between[RELAY_MAX_HOPS];
    size_t len, used;

    if (relay_read_answer(w->in.ptr, w->in.len, &a, between, &len, &used) !=
        ERR_OK) {
        was_refused(w);
        return;
    }
    if (used == 0)
        return;
    if (a != RELAY_ACCEPTED) {
        was_refused(w);
        return;
    }
    memcpy(w->hops, between, len * sizeof between[0]);
    w->hops_len = len;
    buf_drop_front(&w->in, used);
    stream_consume(w->s, used);
    is_open(w);
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct way *w = arg;

    if (buf_add(&w->in, bytes, len) != ERR_OK) {
        lose_way(w);
        return;
    }
    if (w->state == WAY_ASKED)
        on_answer(w);
    if (w->s != s)
        return; /* refused, and perhaps another node is asked */
    if (fin && w->state == WAY_OPEN)
        end_way(w);
    else if (fin)
        lose_way(w);
    else if (w->state == WAY_OPEN && w->in.len > 0)
        loop_defer(w->r->cfg.loop, &w->work);
}

static void on_broken(struct stream *s, uint64_t code, void *arg)
{
    lose_way(arg);
}

static void on_closed(struct stream *s, enum err e, void *arg)
{
    struct way *w = arg;

    w->s = NULL;
    if (w->state == WAY_ASKED)
        was_refused(w);
    else
        end_way(w);
}

static const struct stream_ops way_ops = {.data = on_data,
                                          .reset = on_broken,
                                          .stopped = on_broken,
                                          .closed = on_closed};

static bool ask(struct way *w)
{
    struct relay_request rq = {.target = w->peer,
                               .hops_left = RELAY_MAX_HOPS,
                               .passed = {w->r->cfg.self},
                               .passed_len = 1};
    struct buf out;
    bool is_sent;

    buf_init(&out, SIZE_MAX);
    is_sent = relay_put_request(&out, &rq) == ERR_OK &&
              conn_open_stream(w->conn, &way_ops, w, &w->s) == ERR_OK &&
              stream_send_copy(w->s, out.ptr, out.len) == ERR_OK;
    buf_clear(&out);
    return is_sent;
}

static void on_hop(struct conn *c, void *arg)
{
    struct way *w = arg;

    w->dial = NULL;
    if (c == NULL) {
        relay_note_bad(w->r, &w->hop);
        was_refused(w);
        return;
    }
    w->conn = c;
    w->state = WAY_ASKED;
    w->asked_ms = loop_now_ms(w->r->cfg.loop);
    if (!ask(w))
        was_refused(w);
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

/* The nodes that a way must not begin with. */
static size_t list_avoided(const struct way *w,
                           struct node_id out[TRIES + BAD_MAX])
{
    const struct relay *r = w->r;
    size_t len = w->refused_len;

    memcpy(out, w->refused, len * sizeof *out);
    for (size_t i = 0; i < BAD_MAX; i++)
        if (r->bad[i].until_ms > loop_now_ms(r->cfg.loop))
            out[len++] = r->bad[i].node;
    return len;
}

static bool is_tunnel(const struct way *w)
{
    return quic_detour_kind(&w->addr) == QUIC_BY_HTTPS;
}

/* Whoever dials by it need not wait. A way through others can still be found. */
static void tell_failed(struct way *w)
{
    w->state = WAY_IDLE;
    w->waiting.len = 0;
    w->has_failed = is_tunnel(w);
    if (w->has_failed)
        loop_defer(w->r->cfg.loop, &w->work);
}

static void tunnel_failed(struct way *w)
{
    w->pause_ms = loop_now_ms(w->r->cfg.loop) + TUNNEL_PAUSE_MS;
    tell_failed(w);
}

static void open_way(struct way *w)
{
    struct relay *r = w->r;
    struct node_id avoided[TRIES + BAD_MAX];
    uint64_t now = loop_now_ms(r->cfg.loop);
    size_t len = list_avoided(w, avoided);

    assert(w->is_ours && w->state == WAY_IDLE);
    if (now < w->pause_ms) {
        tell_failed(w);
        return;
    }
    if (is_tunnel(w)) {
        w->state = WAY_DIALLING;
        if (!r->cfg.open_tunnel(w->id, w->at, w->at_len, r->cfg.arg))
            tunnel_failed(w);
        return;
    }
    if (w->refused_len < TRIES &&
        r->cfg.next(&w->peer, avoided, len, true, &w->hop, r->cfg.arg)) {
        w->state = WAY_DIALLING;
        if (hop_connect(r, &w->hop, on_hop, w, &w->dial) == ERR_OK)
            return;
    }
    w->dial = NULL;
    w->state = WAY_IDLE;
    w->refused_len = 0;
    w->waiting.len = 0;
    w->pause_ms = now + PAUSE_MS;
}

enum err way_accept(struct relay *r, struct stream *s,
                    const struct relay_request *rq, const uint8_t *rest,
                    size_t rest_len)
{
    uint8_t id[QUIC_DETOUR_ID];
    struct buf answer;
    struct way *w;
    enum err e;

    rng_bytes(id, sizeof id);
    e = new_way(r, id, QUIC_BY_NODES, &rq->passed[0], &w);
    if (e != ERR_OK)
        return e;
    buf_init(&answer, SIZE_MAX);
    e = relay_put_answer(&answer, RELAY_ACCEPTED, NULL, 0);
    if (e == ERR_OK)
        e = stream_send_copy(s, answer.ptr, answer.len);
    if (e == ERR_OK)
        e = buf_add(&w->in, rest, rest_len);
    buf_clear(&answer);
    if (e != ERR_OK) {
        free_way(w);
        return e;
    }
    /* From here to the one who asked, the nearest first. */
    for (size_t i = rq->passed_len; i-- > 1;)
        w->hops[w->hops_len++] = rq->passed[i];
    w->s = s;
    stream_set_ops(s, &way_ops, w);
    is_open(w);
    if (rest_len > 0)
        loop_defer(r->cfg.loop, &w->work);
    return ERR_OK;
}

/* ---- by HTTPS ---------------------------------------------------------------*/

static void on_frame(uint8_t type, struct slice content, void *arg)
{
    struct way *w = arg;

    if (type == FRAME_DATAGRAM && w->r->q != NULL)
        quic_detour_received(w->r->q, &w->addr, content.ptr, content.len);
}

static void on_tunnel_lost(void *arg)
{
    lose_way(arg);
}

static enum err set_tunnel(struct way *w, int fd)
{
    enum err e = frames_new(w->r->cfg.loop, fd, DATAGRAM_MAX, on_frame,
                            on_tunnel_lost, w, &w->tunnel);

    if (e == ERR_OK)
        is_open(w);
    return e;
}

void relay_tunnel_opened(struct relay *r,
                         const uint8_t id[static QUIC_DETOUR_ID], int fd,
                         const char *why)
{
    struct way *w = map_get(&r->ways, id);

    if (w != NULL)
        snprintf(w->tunnel_error, sizeof w->tunnel_error, "%s", why);
    if (w == NULL || w->state != WAY_DIALLING) {
        if (fd >= 0)
            close(fd);
    } else if (fd < 0 || set_tunnel(w, fd) != ERR_OK) {
        tunnel_failed(w);
    }
}

static const struct node_id unknown; /* a peer whose id is not known yet */

void relay_tunnel_accept(struct relay *r, int fd,
                         uint8_t id[static QUIC_DETOUR_ID])
{
    struct way *w;

    rng_bytes(id, QUIC_DETOUR_ID);
    if (r->q == NULL || new_way(r, id, QUIC_BY_HTTPS, &unknown, &w) != ERR_OK)
        close(fd);
    else if (set_tunnel(w, fd) != ERR_OK)
        free_way(w);
}

bool relay_tunnel_is_proven(const struct relay *r,
                            const uint8_t id[static QUIC_DETOUR_ID])
{
    const struct way *w = map_get(&r->ways, id);

    return w != NULL && r->q != NULL &&
           (!node_id_equal(&w->peer, &unknown) ||
            quic_has_connection_at(r->q, &w->addr));
}

static void on_met(const struct node_id *peer, const struct addr *from,
                   void *arg)
{
    const struct relay *r = arg;
    struct way *w = map_get(&r->ways, quic_detour_id(from));

    if (w != NULL && !w->is_ours)
        w->peer = *peer;
}

void relay_find(const struct relay *r, struct node_addr *node)
{
    const struct way *w, *theirs = NULL;
    size_t it = 0;

    while ((w = map_next(&r->ways, &it, NULL)) != NULL) {
        if (!is_tunnel(w) || !node_id_equal(&w->peer, &node->id))
            continue;
        if (!w->is_ours && w->state == WAY_OPEN)
            theirs = w;
        for (size_t i = 0; i < w->at_len; i++)
            (void)!node_addr_add(node, &w->at[i]);
    }
    if (theirs != NULL)
        (void)!node_addr_add(node, &theirs->addr);
}

/* ---- time -----------------------------------------------------------------*/

/* Does the first node neither answer nor pass anything? It may have promised what it cannot do. */
static bool is_in_vain(const struct way *w, uint64_t now)
{
    return (w->state == WAY_ASKED && now - w->asked_ms > ANSWER_MS) ||
           (w->state == WAY_OPEN && w->is_ours && w->conn != NULL &&
            w->unheard_ms != 0 && now - w->unheard_ms > DEAF_MS);
}

static void look_at(struct way *w, uint64_t now)
{
    bool is_used = now - w->used_ms < USED_MS;

    if (now - w->used_ms > IDLE_MS && !w->is_ours) {
        free_way(w);
        return;
    }
    /* A connection that has moved to a direct path may come back. */
    if (now - w->used_ms > IDLE_MS && w->state != WAY_IDLE)
        close_way(w);
    if (is_used && is_in_vain(w, now)) {
        was_refused(w);
        return;
    }
    if (w->state != WAY_OPEN)
        return;
    if (is_used && w->is_ours && now >= w->call_ms)
        way_call(w);
    if (w->conn == NULL)
        return;
    conn_set_probe(w->conn, is_used ? PROBE_MS : 0);
    if (!is_used || now < conn_heard_ms(w->conn) + SILENT_MS)
        return;
    relay_note_bad(w->r, &w->hop);
    lose_way(w);
    open_way(w);
}

static void on_tick(struct timer *t, void *arg)
{
    struct relay *r = arg;
    uint64_t now = loop_now_ms(r->cfg.loop);
    struct way *w;
    size_t it = 0;

    bool is_busy = false;

    while ((w = map_next(&r->ways, &it, NULL)) != NULL) {
        is_busy |= w->state != WAY_IDLE;
        look_at(w, now);
    }
    if (quic_move_back(r->q, SILENT_MS) == 0 && !is_busy)
        timer_stop(t);
}

/* ---- for the endpoint -----------------------------------------------------*/

/* The way that is there, or a new one if there is a reason for it. */
static struct way *get_way(struct relay *r, const uint8_t id[QUIC_DETOUR_ID],
                           enum quic_detour_kind kind,
                           const struct node_id *peer, bool may_begin)
{
    struct way *w = map_get(&r->ways, id);

    if (w == NULL && may_begin && new_way(r, id, kind, peer, &w) == ERR_OK)
        w->is_ours = true;
    return w;
}

/* Of a node whose way through others has the first part of its id; or of whoever is at an
 * address. */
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

/* Where HTTPS can be tried: ways that the peer has opened are none of its addresses. */
static void set_places(struct way *w, const struct addr *addrs, size_t len)
{
    w->at_len = 0;
    for (size_t i = 0; i < len && w->at_len < TUNNEL_ADDRS; i++)
        if (quic_detour_id(&addrs[i]) == NULL)
            w->at[w->at_len++] = addrs[i];
}

static struct way *find_tunnel(struct relay *r, const struct node_id *peer,
                               const struct addr *addrs, size_t len,
                               bool is_direct)
{
    const struct relay_config *cfg = &r->cfg;
    uint8_t id[QUIC_DETOUR_ID];
    struct way *w;

    if (peer == NULL && len == 0)
        return NULL;
    make_tunnel_id(peer, addrs, id);
    w = get_way(r, id, QUIC_BY_HTTPS, peer != NULL ? peer : &unknown,
                !is_direct && cfg->has_tunnel(addrs, len, cfg->arg));
    if (w != NULL && cfg->has_tunnel(addrs, len, cfg->arg))
        set_places(w, addrs, len);
    return w;
}

static size_t find_ways(const struct node_id *peer, const struct addr *addrs,
                        size_t len, struct quic_way out[static QUIC_WAYS_MAX],
                        void *arg)
{
    struct relay *r = arg;
    const struct relay_config *cfg = &r->cfg;
    bool is_direct = peer != NULL && cfg->is_direct(peer, cfg->arg);
    struct way *found[QUIC_WAYS_MAX] = {NULL};
    struct node_id hop;
    size_t out_len = 0;

    if (!r->is_dialling && peer != NULL)
        found[0] = get_way(r, peer->b, QUIC_BY_NODES, peer,
                           !is_direct &&
                               cfg->next(peer, NULL, 0, true, &hop, cfg->arg));
    found[1] = find_tunnel(r, peer, addrs, len, is_direct);
    for (size_t i = 0; i < QUIC_WAYS_MAX; i++) {
        const struct way *w = found[cfg->is_https_first ? 1 - i : i];

        if (w != NULL)
            out[out_len++] = (struct quic_way){.addr = w->addr,
                                               .is_open = w->state == WAY_OPEN};
    }
    return out_len;
}

static void on_endpoint_closed(void *arg)
{
    struct relay *r = arg;
    struct way *w;
    size_t it = 0;

    r->q = NULL;
    while ((w = map_next(&r->ways, &it, NULL)) != NULL)
        free_way(w);
    pass_close_all(r);
    timer_stop(r->tick);
}

void relay_attach(struct relay *r, struct quic *q)
{
    struct quic_detour d = {.find = find_ways,
                            .send = on_send,
                            .seen = relay_seen,
                            .called = relay_called,
                            .met = on_met,
                            .closed = on_endpoint_closed,
                            .arg = r};

    quic_set_detour(q, &d);
    r->q = q;
}

struct quic_protocol relay_protocol(struct relay *r)
{
    return (struct quic_protocol){
        .alpn = RELAY_ALPN, .accept = pass_accept, .arg = r};
}

size_t relay_hops(const struct relay *r, const struct addr *remote,
                  struct node_id out[static RELAY_MAX_HOPS])
{
    const uint8_t *id = quic_detour_id(remote);
    const struct way *w = id != NULL ? map_get(&r->ways, id) : NULL;

    if (w == NULL)
        return 0;
    memcpy(out, w->hops, w->hops_len * sizeof out[0]);
    return w->hops_len;
}

void relay_get_stats(const struct relay *r, struct relay_stats *out)
{
    *out = r->stats;
    out->ways = r->ways.len;
}

enum err relay_new(const struct relay_config *cfg, struct relay **out)
{
    struct relay *r = calloc(1, sizeof *r);
    enum err e;

    if (r == NULL)
        return ERR_NOMEM;
    r->cfg = *cfg;
    map_init(&r->ways, QUIC_DETOUR_ID, SIZE_MAX);
    list_init(&r->passing);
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
    timer_free(r->tick);
    map_clear(&r->ways);
    free(r);
}
