/* One peer that small blobs are asked of: dialled when there is something to
 * ask, then a stream for each blob, as many at once as the peer allows.
 *
 * An answer is the size and then the content, since a blob of one group has
 * no parents. Usually it lies in one packet, with its end, and is checked
 * there. */
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/rng.h"
#include "blobs/answer.h"
#include "blobs/blobs_limits.h"
#include "blobs/provider.h"
#include "blobs/traffic.h"
#include "quic/endpoint.h"
#include "quic/stream.h"
#include "transfers/smalls_int.h"
#include "transfers/transfer_int.h"

#define HEADER sizeof(uint64_t) /* of an answer: the size */
#define DIAL_RTTS 4 /* a ping, a handshake and a request, with a margin */

static uint64_t now_ms(const struct smalls_peer *p)
{
    return loop_now_ms(p->all->transfers->cfg.loop);
}

static void report_peer(struct smalls_peer *p, enum err did)
{
    const struct transfers_peers *peers = &p->all->transfers->peers;

    if (peers->did != NULL)
        peers->did(&p->from.id, did, peers->arg);
}

/* ---- streams ------------------------------------------------------------*/

static void detach_stream(struct small_fetch *s)
{
    s->stream = NULL;
    s->peer->asked--;
    s->peer->all->stats.running--;
}

/* It neither has a stream nor waits any more. */
static void stop_request(struct small_fetch *s, bool is_over)
{
    struct stream *stream = s->stream;

    buf_clear(&s->got);
    list_remove(&s->node);
    if (stream == NULL)
        return;
    detach_stream(s);
    stream_set_ops(stream, NULL, NULL);
    if (!is_over) {
        stream_reset(stream, 0);
        stream_stop(stream, 0);
    }
}

static void requeue(struct small_fetch *s)
{
    stop_request(s, false);
    list_push_front(&s->peer->queue, &s->node);
}

static bool is_expected(const struct smalls_peer *p)
{
    return !list_is_empty(&p->running) || list_is_linked(&p->room.node);
}

/* ---- ends ---------------------------------------------------------------*/

static void end_list(struct smalls_peer *p, struct list *all, enum err e)
{
    struct list *it;

    p->wants++; /* stay */
    while ((it = list_pop_front(all)) != NULL) {
        struct small_fetch *s = LIST_ENTRY(it, struct small_fetch, node);

        stop_request(s, false);
        small_end(s, e);
    }
    p->wants--;
}

static void fail_peer(struct smalls_peer *p, enum err e)
{
    struct list all;

    log_debug(LOG_BLOBS, "small blobs: %zu requests failed: %s", p->wants,
              err_text(e));
    list_init(&all);
    list_splice_back(&all, &p->running);
    list_splice_back(&all, &p->queue);
    end_list(p, &all, e);
}

static void take_hurried(struct list *from, struct list *to, uint64_t silent_ms)
{
    LIST_FOREACH (it, next, from) {
        const struct small_fetch *s = LIST_ENTRY(it, struct small_fetch, node);

        if (s->patience_ms == 0 || silent_ms < s->patience_ms)
            continue;
        list_remove(it);
        list_push_back(to, it);
    }
}

/* End the fetches that other peers can take over. */
static void end_hurried(struct smalls_peer *p, uint64_t silent_ms)
{
    struct list hurried;

    list_init(&hurried);
    take_hurried(&p->running, &hurried, silent_ms);
    take_hurried(&p->queue, &hurried, silent_ms);
    end_list(p, &hurried, ERR_AGAIN);
}

/* ---- answers ------------------------------------------------------------*/

/* One wrong blob may be a bad disk. A peer that sends many is given up. */
static void reject_answer(struct small_fetch *s)
{
    struct smalls_peer *p = s->peer;
    char id[NODE_ID_SHORT_SIZE];
    char h[HASH_SHORT_SIZE];

    node_id_short(&p->from.id, id);
    hash_format_short(&s->hash, h);
    log_info(LOG_BLOBS, "small blobs: peer %s sent wrong bytes for %s", id, h);
    p->all->transfers->stats.verify_failures++;
    report_peer(p, ERR_MISMATCH);
    p->wants++; /* stay */
    small_end(s, ERR_MISMATCH);
    if (++p->lies == SMALLS_MAX_LIES) {
        p->lies = 0;
        fail_peer(p, ERR_PROTO);
    }
    p->wants--;
}

static void take_answer(struct small_fetch *s, const uint8_t *bytes, size_t len)
{
    struct smalls_peer *p = s->peer;
    struct transfers *ts = p->all->transfers;
    struct hash h;

    hash_bytes(bytes, len, &h);
    if (!hash_equal(&h, &s->hash)) {
        ts->stats.bytes_wasted += len;
        reject_answer(s);
        return;
    }
    p->served++;
    ts->stats.bytes_rx += len;
    traffic_add(ts->traffic, &p->from.id, len, 0);
    small_store(s, bytes, len);
}

/* Without any byte the peer lacks the blob. */
static void end_short_answer(struct small_fetch *s, size_t len)
{
    s->peer->all->transfers->stats.bytes_wasted += len;
    small_end(s, len == 0 ? ERR_NOT_FOUND : ERR_PROTO);
}

/* `bytes` are all that came so far. */
static void read_answer(struct small_fetch *s, const uint8_t *bytes, size_t len,
                        bool fin)
{
    struct smalls_peer *p = s->peer;
    struct buf kept = s->got; /* `bytes` may lie there */
    struct cursor c;
    uint64_t size = 0;
    bool is_known;

    cursor_init(&c, bytes, len);
    is_known = cursor_u64le(&c, &size);
    if (!fin && is_known && size <= SMALLS_MAX_SIZE && len - HEADER < size)
        return;
    if (!fin && !is_known)
        return;
    p->answers++;
    buf_init(&s->got, 0);
    stop_request(s, fin);
    if (is_known && size > SMALLS_MAX_SIZE)
        small_end(s, ERR_TOO_LARGE);
    else if (is_known && len - HEADER >= size)
        take_answer(s, bytes + HEADER, size);
    else
        end_short_answer(s, len);
    buf_clear(&kept);
    smalls_peer_go_on(p);
}

/* At most as much as an answer can have. */
static enum err keep_bytes(struct small_fetch *s, const uint8_t *bytes,
                           size_t len)
{
    size_t room = s->got.max - s->got.len;

    return buf_add(&s->got, bytes, len < room ? len : room);
}

static bool is_in_one_packet(const struct small_fetch *s, size_t len, bool fin)
{
    return s->got.len == 0 && (fin || len >= s->got.max);
}

static void on_data(struct stream *stream, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct small_fetch *s = arg;
    struct smalls_peer *p = s->peer;

    stream_consume(stream, len);
    p->moved_ms = now_ms(p);
    p->unpaid += len;
    p->all->transfers->stats.bytes_wire += len;
    if (is_in_one_packet(s, len, fin)) {
        read_answer(s, bytes, len, fin);
    } else if (keep_bytes(s, bytes, len) == ERR_OK) {
        read_answer(s, s->got.ptr, s->got.len, fin);
    } else {
        stop_request(s, false);
        small_end(s, ERR_NOMEM);
    }
}

/* Codes: see answer.h. */
static void on_reset(struct stream *stream, uint64_t code, void *arg)
{
    struct small_fetch *s = arg;
    struct smalls_peer *p = s->peer;

    p->answers++;
    p->moved_ms = now_ms(p);
    if (code == ANSWER_LIMIT && ++s->tries < SMALLS_MAX_TRIES) {
        requeue(s);
        p->paused_ms = p->moved_ms + SMALLS_PAUSE_MS;
        return;
    }
    stop_request(s, false);
    if (code == ANSWER_REFUSED || code == ANSWER_LIMIT)
        small_end(s, ERR_REFUSED);
    else
        small_end(s, ERR_NOT_FOUND);
}

/* Deferred, since the connection is still known to quic here. */
static void on_closed(struct stream *stream, enum err err, void *arg)
{
    struct small_fetch *s = arg;
    struct smalls_peer *p = s->peer;

    detach_stream(s);
    requeue(s);
    loop_defer(p->all->transfers->cfg.loop, &p->wake);
}

static const struct stream_ops answer_ops = {
    .data = on_data,
    .reset = on_reset,
    .closed = on_closed,
};

/* ---- asking -------------------------------------------------------------*/

static enum err open_request(struct small_fetch *s)
{
    struct smalls_peer *p = s->peer;
    struct buf *request = &p->all->request;
    enum err e = conn_open_stream(p->conn, &answer_ops, s, &s->stream);

    if (e != ERR_OK)
        return e;
    memcpy(request->ptr + 1, s->hash.b, HASH_SIZE); /* after the kind */
    p->asked++;
    p->all->stats.running++;
    e = stream_send_copy(s->stream, request->ptr, request->len);
    if (e != ERR_OK) {
        requeue(s);
        return e;
    }
    stream_finish(s->stream);
    s->since_ms = now_ms(p);
    if (!is_expected(p))
        p->moved_ms = s->since_ms;
    list_remove(&s->node);
    list_push_back(&p->running, &s->node);
    return ERR_OK;
}

/* The error of a dial as smalls_done_fn reports it. */
static enum err dial_error(enum err e)
{
    switch (e) {
    case ERR_TIMEOUT:
    case ERR_REFUSED:
    case ERR_PROTO:
    case ERR_NOMEM:
    case ERR_CLOSED:
        return e;
    default:
        return ERR_UNREACHABLE;
    }
}

static void disconnect(struct smalls_peer *p)
{
    limit_charge(&p->flow, p->unpaid);
    p->unpaid = 0;
    conn_await_cancel(&p->room);
    limit_flow_close(&p->flow);
    conn_unref(p->conn);
    p->conn = NULL;
}

/* ---- connection ---------------------------------------------------------*/

static void on_flow(void *arg)
{
    smalls_peer_go_on(arg);
}

static enum err take_conn(struct smalls_peer *p, struct conn *c)
{
    struct transfers *ts = p->all->transfers;
    struct addr remote;

    p->conn = c;
    p->answers = 0;
    provider_serve(ts->provider, c);
    conn_remote(c, &remote);
    return limit_flow_open(ts->limits, &p->flow, LIMIT_DOWN, &p->from.id,
                           &remote, NULL, on_flow, p);
}

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct smalls_peer *p = arg;

    p->is_dialling = false;
    if (e == ERR_TIMEOUT)
        p->paused_ms = now_ms(p) + backoff_fail(&p->redial, rng_u64());
    if (e == ERR_OK)
        e = take_conn(p, c);
    if (e == ERR_OK) {
        backoff_reset(&p->redial);
        smalls_peer_go_on(p);
        return;
    }
    disconnect(p);
    fail_peer(p, dial_error(e));
}

static void dial(struct smalls_peer *p)
{
    struct transfers *ts = p->all->transfers;
    struct node_addr node = p->from;
    enum err e = ERR_CLOSED;

    if (ts->peers.find != NULL)
        ts->peers.find(&node, ts->peers.arg);
    if (ts->quic != NULL)
        e = quic_dial(ts->quic, &node.id, node.addrs, node.len, BLOBS_ALPN,
                      ts->cfg.connect_timeout_ms, on_dialled, p, NULL);
    p->is_dialling = e == ERR_OK;
    p->moved_ms = now_ms(p);
    if (e != ERR_OK)
        fail_peer(p, dial_error(e));
}

/* It is dialled again as long as it answers in between. */
static void on_lost(struct smalls_peer *p)
{
    p->losses = p->answers > 0 ? 1 : p->losses + 1;
    disconnect(p);
    if (p->losses <= SMALLS_MAX_LOSSES)
        smalls_peer_go_on(p);
    else
        fail_peer(p, ERR_UNREACHABLE);
}

static void await_stream(struct smalls_peer *p)
{
    if (!is_expected(p))
        p->moved_ms = now_ms(p);
    conn_await_stream(p->conn, &p->room);
}

/* Under a speed limit only so many are asked for at once that their bytes
 * are soon paid for. */
static bool has_enough_requests(const struct smalls_peer *p)
{
    return p->asked >= limit_piece(&p->flow) / SMALLS_MIN_PIECE;
}

static bool may_ask(struct smalls_peer *p)
{
    if (p->is_dialling || list_is_linked(&p->room.node) ||
        has_enough_requests(p) || p->paused_ms > now_ms(p))
        return false;
    if (p->all->storing >= PUTS_MAX_WAITING) {
        if (!list_is_linked(&p->held_back))
            list_push_back(&p->all->held_back, &p->held_back);
        return false;
    }
    if (p->unpaid > 0 && !limit_take(&p->flow, p->unpaid))
        return false;
    p->unpaid = 0;
    return true;
}

void smalls_peer_go_on(struct smalls_peer *p)
{
    /* The stop of the node waits for these fetches, so they must not wait for a backoff or for a
     * bandwidth limit. */
    if (p->all->transfers->quic == NULL && !list_is_empty(&p->queue)) {
        fail_peer(p, ERR_CLOSED);
        return;
    }
    while (!list_is_empty(&p->queue) && may_ask(p)) {
        struct small_fetch *s =
            LIST_ENTRY(p->queue.next, struct small_fetch, node);
        enum err e;

        if (p->conn == NULL) {
            dial(p);
            return;
        }
        e = open_request(s);
        if (e == ERR_AGAIN) {
            await_stream(p);
            return;
        }
        if (e == ERR_CLOSED) {
            on_lost(p);
            return;
        }
        if (e != ERR_OK)
            small_end(s, e);
    }
}

void smalls_peer_ask(struct small_fetch *s)
{
    list_push_back(&s->peer->queue, &s->node);
    smalls_peer_go_on(s->peer);
}

static void on_room(struct conn_wait *w)
{
    smalls_peer_go_on(LIST_ENTRY(w, struct smalls_peer, room));
}

static void on_wake(struct defer *d)
{
    smalls_peer_go_on(LIST_ENTRY(d, struct smalls_peer, wake));
}

/* ---- peers --------------------------------------------------------------*/

static struct smalls_peer *new_peer(struct smalls *all,
                                    const struct node_addr *from)
{
    struct smalls_peer *p = calloc(1, sizeof *p);

    if (p == NULL)
        return NULL;
    if (map_set(&all->peers, &from->id, p) != ERR_OK) {
        free(p);
        return NULL;
    }
    p->all = all;
    list_push_back(&all->peer_list, &p->node);
    list_init(&p->queue);
    list_init(&p->running);
    backoff_init(&p->redial, SMALLS_PAUSE_MS, SMALLS_REDIAL_MAX_MS);
    p->room.fn = on_room;
    p->wake.fn = on_wake;
    return p;
}

struct smalls_peer *smalls_peer_take(struct smalls *all,
                                     const struct node_addr *from)
{
    struct smalls_peer *p = map_get(&all->peers, &from->id);

    if (p == NULL)
        p = new_peer(all, from);
    if (p == NULL)
        return NULL;
    if (p->conn == NULL)
        p->from = *from;
    p->wants++;
    return p;
}

void smalls_peer_put(struct smalls_peer *p)
{
    p->wants--;
}

static void close_peer(struct smalls_peer *p)
{
    disconnect(p);
    loop_defer_cancel(&p->wake);
    list_remove(&p->held_back);
}

static void free_peer(struct smalls_peer *p)
{
    map_remove(&p->all->peers, &p->from.id);
    list_remove(&p->node);
    free(p);
}

/* How long the peer has let us wait, apart from the round trip. */
static uint64_t silence_ms(const struct smalls_peer *p, uint64_t now)
{
    const struct quic *q = p->all->transfers->quic;
    bool awaits_redial = p->conn == NULL && p->paused_ms > now;
    struct conn_stats st = {0};
    uint64_t rtt_ms;

    if (!p->is_dialling && !awaits_redial && !is_expected(p))
        return 0;
    if (p->conn != NULL)
        conn_get_stats(p->conn, &st);
    rtt_ms = st.rtt_ns / 1000000;
    /* If all peers are slow, trying the next one would only add a handshake. */
    if (p->is_dialling && q != NULL)
        rtt_ms = DIAL_RTTS * quic_mean_rtt_ms(q);
    return now > p->moved_ms + rtt_ms ? now - p->moved_ms - rtt_ms : 0;
}

/* All answers are late, or one is very late. */
static void check_silence(struct smalls_peer *p, uint64_t now)
{
    struct small_fetch *oldest =
        LIST_ENTRY(p->running.next, struct small_fetch, node);

    if (!is_expected(p))
        return;
    if (now - p->moved_ms >= p->all->transfers->cfg.stall_timeout_ms) {
        report_peer(p, ERR_TIMEOUT);
        fail_peer(p, ERR_TIMEOUT);
    } else if (!list_is_empty(&p->running) &&
               now - oldest->since_ms >= SMALLS_PATIENCE_MS) {
        stop_request(oldest, false);
        small_end(oldest, ERR_TIMEOUT);
    }
}

static void tick_peer(struct smalls_peer *p)
{
    end_hurried(p, silence_ms(p, now_ms(p)));
    check_silence(p, now_ms(p));
    smalls_peer_go_on(p);
    p->idle_ticks = p->wants > 0 || p->is_dialling ? 0 : p->idle_ticks + 1;
    if (p->idle_ticks == 0)
        return;
    if (p->served > 0)
        report_peer(p, ERR_OK);
    p->served = 0;
    if (p->idle_ticks >= SMALLS_IDLE_TICKS) {
        close_peer(p);
        free_peer(p);
    }
}

void smalls_peers_tick(struct smalls *all)
{
    LIST_FOREACH (it, tmp, &all->peer_list)
        tick_peer(LIST_ENTRY(it, struct smalls_peer, node));
}

void smalls_peers_close(struct smalls *all)
{
    LIST_FOREACH (it, tmp, &all->peer_list)
        close_peer(LIST_ENTRY(it, struct smalls_peer, node));
}

void smalls_peers_free(struct smalls *all)
{
    LIST_FOREACH (it, tmp, &all->peer_list)
        free_peer(LIST_ENTRY(it, struct smalls_peer, node));
}
