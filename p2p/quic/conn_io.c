#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "quic/conn_int.h"
#include "quic/contention.h"
#include "quic/offload.h"
#include "quic/stream_int.h"

#define RUN_PACKETS 10                 /* the initial congestion window */
#define QUEUE_NS (5 * CLOCK_NS_PER_MS) /* of delay shows a queue on the path */
#define NEAR_RTT_NS (20 * CLOCK_NS_PER_MS)
#define OUTDATED_RTT_NS (50 * CLOCK_NS_PER_MS)
#define OUTDATED_RTT_FACTOR 8
#define RECENT_RTT_PERIOD_US (600 * UINT64_C(1000000))

/* Reading, writing and deadlines.
 *
 * Writing puts packets of one size one after the other into the endpoint's
 * buffer and sends them with one call. A packet that is larger, goes another
 * way or carries another ECN mark starts a new run; a smaller one ends the
 * run. A connection writes at most QUIC_TX_TURN bytes, or what its pacing
 * allows, and then waits for its deadline.
 *
 * Copies: ngtcp2 copies the user's bytes into the packet and encrypts in place;
 * what comes is decrypted into ngtcp2's buffer, where the user reads it. Nothing
 * is allocated per packet here. Data out of order waits in ngtcp2, within the
 * receive windows. */
void conn_touch(struct conn *c)
{
    if (c->q == NULL || c->state == CONN_ENDED)
        return;
    if (!list_is_linked(&c->dirty))
        list_push_back(&c->q->dirty, &c->dirty);
    quic_wake(c->q);
}

uint64_t conn_clock(struct conn *c, uint64_t now_ns)
{
    if (now_ns > c->seen_ns)
        c->seen_ns = now_ns;
    return c->seen_ns;
}

/* The minimum of ngtcp2 never expires, but a connection can outlast its route by months. */
static void note_round_trip(struct conn *c, uint64_t now_ns)
{
    ngtcp2_conn_info info;

    ngtcp2_conn_get_conn_info(c->ng, &info);
    if (info.latest_rtt != 0)
        recent_min_add(&c->recent_rtt_ns, now_ns / 1000, RECENT_RTT_PERIOD_US,
                       info.latest_rtt);
}

void conn_read(struct conn *c, const ngtcp2_path *path, uint8_t ecn,
               const uint8_t *datagram, size_t len, uint64_t now_ns)
{
    ngtcp2_pkt_info pi = {.ecn = ecn};
    int rc;

    c->bytes_rx += len;
    c->packets_rx++;
    if (c->want_close)
        return;
    c->got_packets = true;
    c->heard_ns = now_ns;
    conn_touch(c);
    rc = ngtcp2_conn_read_pkt(c->ng, path, &pi, datagram, len,
                              conn_clock(c, now_ns));
    if (rc != 0)
        conn_fail(c, rc);
    else
        note_round_trip(c, now_ns);
}

void conn_expire(struct conn *c, uint64_t now_ns)
{
    int rc;

    if (c->state == CONN_ENDED) {
        conn_forget(c);
        return;
    }
    c->mtu.expiries++;
    conn_touch(c);
    rc = ngtcp2_conn_handle_expiry(c->ng, conn_clock(c, now_ns));
    if (rc != 0)
        conn_fail(c, rc);
}

/* The run being put together. */
struct packet_batch {
    struct quic *q;
    struct conn *c;
    size_t start; /* of the run, in quic.tx */
    size_t len;
    size_t segment;
    size_t count;
    ngtcp2_path_storage path;
    uint8_t ecn;
    bool may_segment;
};

static void send_batch(struct packet_batch *b)
{
    struct addr local;
    struct addr remote;
    struct udp *udp = b->path.path.user_data;
    struct udp_out o = {.bytes = b->q->tx + b->start,
                        .len = b->len,
                        .segment = b->segment,
                        .remote = &remote,
                        .ecn = b->ecn};

    if (b->len == 0)
        return;
    b->c->bytes_tx += b->len;
    b->c->packets_tx += b->count;
    if (b->count > 1)
        segmentation_sent(b->c, b->count);
    if (addr_from_sockaddr(b->path.path.remote.addr, &remote) == ERR_OK) {
        /* On a dialled connection the kernel chooses our address. */
        if (!b->c->dialled &&
            addr_from_sockaddr(b->path.path.local.addr, &local) == ERR_OK)
            o.local = &local;
        /* What cannot be sent is lost like any other packet. */
        (void)!quic_send(b->q, udp, &o);
    }
    b->start = 0;
    b->len = 0;
    b->count = 0;
}

static void begin_batch(struct packet_batch *b, const ngtcp2_path_storage *ps,
                        uint8_t ecn, size_t at, size_t len)
{
    b->start = at;
    b->len = len;
    b->segment = len;
    b->count = 1;
    b->ecn = ecn;
    ngtcp2_path_storage_zero(&b->path);
    ngtcp2_path_copy(&b->path.path, &ps->path);
}

static bool fits_batch(const struct packet_batch *b,
                       const ngtcp2_path_storage *ps, uint8_t ecn, size_t len)
{
    return b->len != 0 && len <= b->segment && ecn == b->ecn &&
           b->len + len <= QUIC_TX_BYTES && b->count < QUIC_TX_SEGMENTS &&
           b->path.path.user_data == ps->path.user_data &&
           ngtcp2_path_eq(&b->path.path, &ps->path);
}

/* A packet of `len` bytes was written behind the run. */
static void add_packet(struct packet_batch *b, const ngtcp2_path_storage *ps,
                       uint8_t ecn, size_t len)
{
    size_t at = b->start + b->len;

    if (fits_batch(b, ps, ecn, len)) {
        b->len += len;
        b->count++;
    } else {
        send_batch(b);
        begin_batch(b, ps, ecn, at, len);
    }
    if (!b->may_segment || len < b->segment || b->count == QUIC_TX_SEGMENTS ||
        b->start + b->len + b->segment > QUIC_TX_BYTES)
        send_batch(b);
}

struct packet {
    uint8_t *dest;
    size_t cap;
    ngtcp2_path_storage ps;
    ngtcp2_pkt_info pi;
    uint64_t now_ns;
    bool started;           /* frames are in it, ngtcp2 waits for more */
    const struct stream *s; /* the last one with new data in it, or NULL */
};

static ngtcp2_ssize write_rest(struct conn *c, struct packet *p, int64_t id)
{
    return ngtcp2_conn_writev_stream(
        c->ng, &p->ps.path, &p->pi, p->dest, p->cap, NULL,
        NGTCP2_WRITE_STREAM_FLAG_NONE, id, NULL, 0, p->now_ns);
}

/* Nothing (more) of streams. ngtcp2 does not tell that a peer has stopped
 * reading, except to who writes to that stream: so the packet without stream
 * data is written in the name of one stream after the other. */
static ngtcp2_ssize write_and_probe(struct conn *c, struct packet *p)
{
    struct list *it = c->streams.next;

    if (p->started || !c->got_packets)
        return write_rest(c, p, -1);
    for (int i = 0; i < QUIC_STOP_PROBES && it != &c->streams; i++) {
        struct stream *s = LIST_ENTRY(it, struct stream, node);
        ngtcp2_ssize n;

        it = it->next;
        if (!stream_can_probe(s))
            continue;
        list_remove(&s->node);
        list_push_back(&c->streams, &s->node);
        n = write_rest(c, p, s->id);
        if (n == NGTCP2_ERR_STREAM_SHUT_WR)
            stream_peer_stopped(s, 0);
        else if (n != 0)
            return n;
    }
    c->got_packets = false;
    return write_rest(c, p, -1);
}

static ngtcp2_ssize write_stream(struct conn *c, struct stream *s,
                                 struct packet *p)
{
    struct stream_offer o;
    ngtcp2_ssize taken = -1;
    uint32_t flags = 0;
    ngtcp2_ssize n;

    stream_offer(s, &o);
    if (o.fin)
        flags |= NGTCP2_WRITE_STREAM_FLAG_FIN;
    if (s->turn.next != s->turn.prev)
        flags |= NGTCP2_WRITE_STREAM_FLAG_MORE;
    n = ngtcp2_conn_writev_stream(c->ng, &p->ps.path, &p->pi, p->dest, p->cap,
                                  &taken, flags, s->id, o.vecs, o.len,
                                  p->now_ns);
    if (taken >= 0)
        stream_sent(s, &o, (size_t)taken);
    if (taken > 0)
        p->s = s;
    return n;
}

/* One packet: its length, 0 when nothing may or need be sent now, or an error
 * of ngtcp2. */
static ngtcp2_ssize write_packet(struct conn *c, struct packet *p)
{
    p->started = false;
    p->s = NULL;
    while (!list_is_empty(&c->sending)) {
        struct stream *s = LIST_ENTRY(c->sending.next, struct stream, turn);
        ngtcp2_ssize n = write_stream(c, s, p);

        if (n == NGTCP2_ERR_WRITE_MORE)
            p->started = true;
        else if (n == NGTCP2_ERR_STREAM_DATA_BLOCKED)
            stream_block(s);
        else if (n == NGTCP2_ERR_STREAM_SHUT_WR ||
                 n == NGTCP2_ERR_STREAM_NOT_FOUND)
            stream_peer_stopped(s, 0);
        else
            return n;
    }
    return write_and_probe(c, p);
}

/* Is the socket of the present path waiting for room? Then the endpoint will
 * touch the connection when there is some. */
static bool is_blocked(const struct conn *c)
{
    return udp_is_blocked(
        quic_own_socket(c->q, ngtcp2_conn_get_path(c->ng)->user_data));
}

/* A run costs little more CPU time than one packet, at both ends, and gets one acknowledgement. It has
 * a third of the congestion window, and at most the initial window. */
static uint64_t run_bytes(const struct conn *c, const ngtcp2_conn_info *info)
{
    uint64_t packet = ngtcp2_conn_get_path_max_tx_udp_payload_size(c->ng);

    return max_u64(min_u64(info->cwnd / 3, RUN_PACKETS * packet),
                   QUIC_TX_LEAST * packet);
}

static bool has_queue(const ngtcp2_conn_info *info)
{
    return info->smoothed_rtt >= 2 * info->min_rtt + QUEUE_NS;
}

/* Behind a full link, each acknowledgement frees the window for a packet or two, and the runs would
 * never grow again. Bulk data therefore waits for further acknowledgements, as in TCP with
 * segmentation offload. */
static void defer_bulk(struct conn *c, const ngtcp2_conn_info *info)
{
    uint64_t run = run_bytes(c, info);

    if (info->bytes_in_flight < run ||
        info->bytes_in_flight + run <= info->cwnd || !has_queue(info))
        return;
    LIST_FOREACH (it, tmp, &c->sending) {
        struct stream *s = LIST_ENTRY(it, struct stream, turn);

        if (stream_unsent(s) > run)
            stream_block(s);
    }
}

static bool has_bulk(const struct conn *c, uint64_t run)
{
    LIST_FOREACH (it, tmp, &c->sending)
        if (stream_unsent(LIST_ENTRY(it, struct stream, turn)) > run)
            return true;
    return false;
}

/* A turn that ended just after a full run would need a further system call for one packet. */
static size_t longest_turn_bytes(const struct conn *c)
{
    size_t packet = ngtcp2_conn_get_path_max_tx_udp_payload_size(c->ng);
    size_t run = max_u64(QUIC_TX_BYTES / packet, 1) * packet;

    return QUIC_TX_TURN / run * run;
}

/* Bytes written before the connection waits for its pacing: what the path carries in
 * a millisecond. A longer run fills the buffer of a slow link on the way, which loses
 * what does not fit. On a path below a millisecond, as in one machine or one room, a
 * turn is one long run, which costs less CPU; so is the first, which the initial
 * window limits. */
static size_t turn_bytes(const struct conn *c, const ngtcp2_conn_info *info)
{
    uint64_t bytes, least;

    if (info->min_rtt < CLOCK_NS_PER_MS || info->min_rtt == UINT64_MAX)
        return longest_turn_bytes(c);
    bytes = info->cwnd * (CLOCK_NS_PER_MS * 5 / 4) / info->smoothed_rtt;
    least = run_bytes(c, info);
    /* The short round trips of a contended node measure its scheduler rather than the path. */
    if (info->min_rtt < NEAR_RTT_NS && has_bulk(c, least) &&
        thread_is_contended(loop_now_ms(c->q->loop)))
        return longest_turn_bytes(c);
    if (bytes < least)
        bytes = least;
    /* defer_bulk() would leave the rest of the window unused. ngtcp2 enlarges only a window that has
     * been full, so each loss would shrink it permanently. */
    if (has_queue(info) && info->bytes_in_flight + bytes + least > info->cwnd)
        bytes += least;
    return min_u64(bytes, longest_turn_bytes(c));
}

/* After a peer has stalled, the smoothed round-trip time needs dozens of acknowledgements to
 * recover, and pacing by it would spread those over many seconds. */
static bool is_rtt_outdated(const ngtcp2_conn_info *info)
{
    return info->min_rtt != UINT64_MAX &&
           info->smoothed_rtt > OUTDATED_RTT_NS &&
           info->smoothed_rtt > OUTDATED_RTT_FACTOR * info->latest_rtt;
}

/* ngtcp2 reveals BBR's rate only through the send quantum, whose minimum is two packets. */
static bool is_rate_low(const struct conn *c, size_t packet)
{
    return c->uses_bbr && ngtcp2_conn_get_send_quantum(c->ng) <= 2 * packet;
}

static void start_pause(struct conn *c, bool is_low, uint64_t now_ns)
{
    ngtcp2_conn_info info;
    bool is_measured;

    ngtcp2_conn_get_conn_info(c->ng, &info);
    is_measured = pacing_end_turn(&c->pacing, info.bytes_in_flight);
    if ((is_measured || !is_low) && !is_rtt_outdated(&info))
        ngtcp2_conn_update_pkt_tx_time(c->ng, now_ns);
}

static int write_packets(struct conn *c, uint64_t now_ns)
{
    struct packet_batch b = {.q = c->q, .c = c};
    struct packet p = {.now_ns = now_ns};
    ngtcp2_conn_info info;
    size_t packet = ngtcp2_conn_get_path_max_tx_udp_payload_size(c->ng);
    bool is_low = is_rate_low(c, packet);
    size_t turn = 0, most;
    ngtcp2_ssize n = 0;

    ngtcp2_conn_get_conn_info(c->ng, &info);
    lossy_look(c, &info, now_ns);
    most = turn_bytes(c, &info);
    if (!pacing_begin_turn(&c->pacing, info.bytes_in_flight) && is_low)
        most = min_u64(RUN_PACKETS * packet, longest_turn_bytes(c));
    else if (is_low)
        most = min_u64(most, run_bytes(c, &info));
    defer_bulk(c, &info);
    conn_mtu_update(c, now_ns);
    b.may_segment = segmentation_begin_turn(c, info.bytes_in_flight, now_ns);
    protect_update_keys(c, now_ns);
    ngtcp2_path_storage_zero(&p.ps);
    while (turn < most && !is_blocked(c)) {
        p.dest = c->q->tx + b.start + b.len;
        p.cap = conn_mtu_max(c, now_ns);
        n = write_packet(c, &p);
        if (n <= 0)
            break;
        conn_mtu_sent(c, p.s, (size_t)n, now_ns);
        turn += (size_t)n;
        add_packet(&b, &p.ps, p.pi.ecn, (size_t)n);
    }
    send_batch(&b);
    start_pause(c, is_low, now_ns);
    return n < 0 ? (int)n : 0;
}

static void run_actions(struct conn *c)
{
    struct list *it;

    while ((it = list_pop_front(&c->actions)) != NULL)
        stream_run_action(LIST_ENTRY(it, struct stream, action));
}

/* Flow control may have moved, or the peer stopped reading. */
static void try_blocked(struct conn *c)
{
    if (c->got_packets)
        list_splice_back(&c->sending, &c->blocked);
}

static void count_window_stall(struct conn *c)
{
    ngtcp2_conn_info info;

    if (list_is_empty(&c->blocked))
        return;
    ngtcp2_conn_get_conn_info(c->ng, &info);
    c->window_stalls += info.bytes_in_flight < NGTCP2_MAX_UDP_PAYLOAD_SIZE;
}

/* Below the max_ack_delay that the peer assumes, which is 25 ms. */
#define RESPONSE_WAIT_NS (15 * CLOCK_NS_PER_MS)

void conn_expect_response(struct conn *c)
{
    if (c->response_due_ns == 0)
        c->response_due_ns = clock_mono_ns() + RESPONSE_WAIT_NS;
}

static bool awaits_response(struct conn *c)
{
    if (c->response_due_ns != 0 &&
        (!list_is_empty(&c->sending) || !list_is_empty(&c->blocked) ||
         !list_is_empty(&c->actions) || clock_mono_ns() >= c->response_due_ns))
        c->response_due_ns = 0;
    return c->response_due_ns != 0;
}

void conn_flush(struct conn *c)
{
    int rc;

    if (c->state == CONN_ENDED)
        return;
    if (c->offload != NULL) {
        proxy_flush(c);
        return;
    }
    if (c->want_close) {
        conn_end_by_user(c);
        return;
    }
    if (awaits_response(c)) {
        expiry_set(&c->q->expiries, &c->expiry, c->response_due_ns);
        return;
    }
    try_blocked(c);
    rc = write_packets(c, conn_clock(c, clock_mono_ns()));
    if (rc != 0) {
        conn_fail(c, rc);
        return;
    }
    count_window_stall(c);
    run_actions(c);
    if (c->probe_ms != 0)
        conn_update_keep_alive(c);
    expiry_set(&c->q->expiries, &c->expiry,
               is_blocked(c) ? EXPIRY_NEVER : ngtcp2_conn_get_expiry(c->ng));
    if (c->may_have_moved)
        conn_watch_moved(c);
    c->may_have_moved = false;
    if (c->q->thread != NULL)
        twin_flushed(c);
    else if (c->may_offload)
        offload_consider(c);
}

/* What ngtcp2 tells about a connection, turned into calls on it and its
 * streams. They run inside ngtcp2's read, write and expiry functions. */
static void fill_random(uint8_t *dest, size_t len, const ngtcp2_rand_ctx *ctx)
{
    (void)ctx;
    rng_bytes(dest, len);
}

static int on_new_cid(ngtcp2_conn *ng, ngtcp2_cid *cid, uint8_t *token,
                      size_t len, void *user)
{
    struct conn *c = conn_from_user(user);

    (void)ng;
    if (c->cids_len == QUIC_MAX_CIDS)
        return NGTCP2_ERR_CALLBACK_FAILURE;
    cid->datalen = len;
    rng_bytes(cid->data, len);
    if (ngtcp2_crypto_generate_stateless_reset_token(
            token, c->q->reset_secret, sizeof(c->q->reset_secret), cid) != 0 ||
        quic_add_cid(c->q, cid, c) != ERR_OK)
        return NGTCP2_ERR_CALLBACK_FAILURE;
    c->cids[c->cids_len++] = *cid;
    return 0;
}

static int on_remove_cid(ngtcp2_conn *ng, const ngtcp2_cid *cid, void *user)
{
    struct conn *c = conn_from_user(user);

    (void)ng;
    for (size_t i = 0; i < c->cids_len; i++) {
        if (!ngtcp2_cid_eq(&c->cids[i], cid))
            continue;
        quic_remove_cid(c->q, cid);
        c->cids[i] = c->cids[--c->cids_len];
        break;
    }
    return 0;
}

/* A server may retire its first id right behind the handshake. ngtcp2 before
 * 1.22 then aborts when it completes the handshake, where it expects number 0;
 * so the connection ends before that. */
static bool is_retired_too_soon(struct conn *c, uint64_t seq)
{
    if (seq == 0)
        c->has_first_id = true;
    return c->dialled && !c->has_first_id;
}

static int on_peer_cid(ngtcp2_conn *ng, ngtcp2_connection_id_status_type type,
                       uint64_t seq, const ngtcp2_cid *cid,
                       const uint8_t *token, void *user)
{
    struct conn *c = conn_from_user(user);
    bool is_active = type == NGTCP2_CONNECTION_ID_STATUS_TYPE_ACTIVATE;

    (void)ng;
    (void)cid;
    if (is_active && is_retired_too_soon(c, seq))
        return NGTCP2_ERR_CALLBACK_FAILURE;
    if (token == NULL)
        return 0;
    if (is_active)
        quic_add_token(c, token);
    else
        quic_remove_token(c, token);
    return 0;
}

#define NO_APPLICATION_PROTOCOL 120

static int refuse_protocol(struct conn *c)
{
    c->fail_code = NGTCP2_CRYPTO_ERROR | NO_APPLICATION_PROTOCOL;
    return NGTCP2_ERR_CALLBACK_FAILURE;
}

static int dialled_is_open(struct conn *c)
{
    c->is_extended = tls_session_is_extended(c->q->tls, c->tls, c->alpn);
    if (!c->has_peer ||
        (!c->is_extended && !tls_session_has_alpn(c->tls, c->alpn)))
        return refuse_protocol(c);
    conn_established(c);
    if (conn_watch_opened(c))
        dial_established(c);
    else
        dial_forbidden(c);
    return 0;
}

/* GnuTLS lets a client pass that names no protocol at all; we do not. */
static int accepted_is_open(struct conn *c)
{
    size_t i = tls_session_protocol(c->q->tls, c->tls);
    const struct quic_protocol *p;

    if (i == SIZE_MAX || !c->has_peer)
        return refuse_protocol(c);
    p = &c->q->protocols[i];
    snprintf(c->alpn, sizeof(c->alpn), "%s", p->alpn);
    c->is_extended = tls_session_is_extended(c->q->tls, c->tls, c->alpn);
    conn_established(c);
    if (!conn_watch_opened(c))
        return 0;
    p->accept(c, p->arg);
    if (c->ops == NULL)
        conn_close(c, 0, "");
    return 0;
}

static int on_handshake_completed(ngtcp2_conn *ng, void *user)
{
    struct conn *c = conn_from_user(user);

    (void)ng;
    return c->dialled ? dialled_is_open(c) : accepted_is_open(c);
}

/* Hand it to the user, if the protocol has such streams. */
static void tell_stream(struct conn *c, struct stream *s)
{
    bool is_uni = !ngtcp2_is_bidi_stream(s->id);

    s->tx_closed = is_uni;
    if (c->ops == NULL || c->want_close)
        return;
    if (is_uni && c->ops->uni_stream != NULL)
        c->ops->uni_stream(c, s, c->arg);
    else if (!is_uni && c->ops->stream != NULL)
        c->ops->stream(c, s, c->arg);
}

void conn_offer_stream(struct conn *c, struct stream *s)
{
    tell_stream(c, s);
    if (s->ops == NULL) {
        stream_reset(s, 0);
        stream_stop(s, 0);
    }
}

/* Raising the peer's limit after each request would cost two further datagrams. The limit is therefore
 * raised in steps, unless the peer uses half of it. */
static void raise_stream_limit(struct conn *c)
{
    uint64_t max = c->q->cfg.max_streams;

    if (c->closed_streams < max / 8 && c->counted_streams < max / 2)
        return;
    ngtcp2_conn_extend_max_streams_bidi(c->ng, c->closed_streams);
    c->counted_streams -= min_u64(c->closed_streams, c->counted_streams);
    c->closed_streams = 0;
}

static int on_stream_open(ngtcp2_conn *ng, int64_t id, void *user)
{
    struct conn *c = conn_from_user(user);
    struct stream *s;

    if (ngtcp2_is_bidi_stream(id)) {
        c->counted_streams++;
        raise_stream_limit(c);
    }
    if (stream_new(c, id, &s) != ERR_OK)
        return NGTCP2_ERR_CALLBACK_FAILURE;
    ngtcp2_conn_set_stream_user_data(ng, id, s);
    conn_offer_stream(c, s);
    return 0;
}

static int on_stream_data(ngtcp2_conn *ng, uint32_t flags, int64_t id,
                          uint64_t offset, const uint8_t *data, size_t len,
                          void *user, void *stream_user)
{
    (void)ng;
    (void)id;
    (void)offset;
    (void)user;
    stream_received(stream_user, data, len,
                    (flags & NGTCP2_STREAM_DATA_FLAG_FIN) != 0);
    return 0;
}

static int on_acked(ngtcp2_conn *ng, int64_t id, uint64_t offset, uint64_t len,
                    void *user, void *stream_user)
{
    (void)ng;
    conn_mtu_acked(conn_from_user(user), id, offset + len);
    conn_from_user(user)->segmented.has_progress = true;
    stream_acked(stream_user, offset + len);
    return 0;
}

static int on_stream_reset(ngtcp2_conn *ng, int64_t id, uint64_t final_size,
                           uint64_t code, void *user, void *stream_user)
{
    (void)ng;
    (void)id;
    (void)final_size;
    (void)user;
    stream_was_reset(stream_user, code);
    return 0;
}

static int on_stream_close(ngtcp2_conn *ng, uint32_t flags, int64_t id,
                           uint64_t code, void *user, void *stream_user)
{
    struct conn *c = conn_from_user(user);

    (void)flags;
    (void)code;
    c->mtu.since_ns =
        0; /* it may have been reset, and nothing is acknowledged */
    c->lost_before += ngtcp2_conn_get_stream_loss_count(ng, id);
    if (!ngtcp2_conn_is_local_stream(ng, id)) {
        if (ngtcp2_is_bidi_stream(id)) {
            c->closed_streams++;
            raise_stream_limit(c);
        } else {
            ngtcp2_conn_extend_max_streams_uni(ng, 1);
        }
    }
    stream_end(stream_user, ERR_OK);
    return 0;
}

static int on_more_streams(ngtcp2_conn *ng, uint64_t max, void *user)
{
    (void)ng;
    (void)max;
    conn_wake_waiting(conn_from_user(user));
    return 0;
}

static int on_stateless_reset(ngtcp2_conn *ng,
                              const ngtcp2_pkt_stateless_reset *sr, void *user)
{
    (void)ng;
    (void)sr;
    conn_from_user(user)->was_reset = true;
    return 0;
}

static int on_path_validated(ngtcp2_conn *ng, uint32_t flags,
                             const ngtcp2_path *path,
                             const ngtcp2_path *old_path,
                             ngtcp2_path_validation_result result, void *user)
{
    conn_from_user(user)->may_have_moved = true;
    return 0;
}

#define COMMON_CALLBACKS                                                       \
    .recv_crypto_data = ngtcp2_crypto_recv_crypto_data_cb,                     \
    .encrypt = protect_encrypt, .decrypt = protect_decrypt,                    \
    .hp_mask = ngtcp2_crypto_hp_mask_cb, .update_key = protect_next_keys,      \
    .delete_crypto_aead_ctx = protect_delete_key,                              \
    .delete_crypto_cipher_ctx = ngtcp2_crypto_delete_crypto_cipher_ctx_cb,     \
    .get_path_challenge_data = ngtcp2_crypto_get_path_challenge_data_cb,       \
    .version_negotiation = ngtcp2_crypto_version_negotiation_cb,               \
    .rand = fill_random, .get_new_connection_id = on_new_cid,                  \
    .remove_connection_id = on_remove_cid, .dcid_status = on_peer_cid,         \
    .handshake_completed = on_handshake_completed,                             \
    .stream_open = on_stream_open, .recv_stream_data = on_stream_data,         \
    .acked_stream_data_offset = on_acked, .stream_reset = on_stream_reset,     \
    .stream_close = on_stream_close,                                           \
    .extend_max_local_streams_bidi = on_more_streams,                          \
    .recv_stateless_reset = on_stateless_reset,                                \
    .path_validation = on_path_validated

const ngtcp2_callbacks conn_client_callbacks = {
    COMMON_CALLBACKS,
    .client_initial = ngtcp2_crypto_client_initial_cb,
    .recv_retry = ngtcp2_crypto_recv_retry_cb,
};

const ngtcp2_callbacks conn_server_callbacks = {
    COMMON_CALLBACKS,
    .recv_client_initial = ngtcp2_crypto_recv_client_initial_cb,
};

/* The size of packets when the path MTU falls, as when a VPN comes up.
 *
 * ngtcp2 searches for the path MTU when a connection begins and when it moves.
 * Later, large packets can get lost for ever while small ones keep the
 * connection alive. So when no stream data was acknowledged for a while, all
 * packets get the size that each path carries.
 *
 * A peer that was suspended for as long looks the same. Hence single large
 * packets go on being sent, the first as soon as the peer answers again, and
 * the first of them to arrive ends the restriction. ngtcp2 does not tell which
 * packets were acknowledged, but a large one must have arrived when its data
 * was acknowledged before any packet was lost and before a timeout could repeat
 * the data in small ones. */
/* Several timeouts must have passed as well, and deadlines are counted, since
 * this process may have slept itself. */
#define SILENT_NS (1000 * CLOCK_NS_PER_MS)
#define SILENT_PTOS 4
#define SILENT_EXPIRIES 3

/* Between large packets. The first ones often repeat lost data, which tells
 * nothing; on a path that loses them each costs speed. */
#define MIN_PAUSE_NS (250 * CLOCK_NS_PER_MS)
#define MAX_PAUSE_NS (256 * MIN_PAUSE_NS)

static bool are_large_lost(const struct conn *c, uint64_t now_ns)
{
    const struct conn_mtu *m = &c->mtu;

    return m->since_ns != 0 && m->expiries >= SILENT_EXPIRIES &&
           now_ns - m->since_ns > SILENT_NS &&
           now_ns - m->since_ns > SILENT_PTOS * ngtcp2_conn_get_pto(c->ng);
}

static bool has_probe_arrived(const struct conn *c, uint64_t now_ns)
{
    const struct conn_mtu_probe *p = &c->mtu.probe;

    return p->is_acked && now_ns < p->until_ns &&
           conn_count_lost(c) == p->lost_before;
}

void conn_mtu_update(struct conn *c, uint64_t now_ns)
{
    struct conn_mtu *m = &c->mtu;

    if (!m->is_restricted && are_large_lost(c, now_ns)) {
        m->is_restricted = true;
        m->pause_ns = MIN_PAUSE_NS;
        m->next_ns = now_ns;
    } else if (m->is_restricted && has_probe_arrived(c, now_ns)) {
        m->is_restricted = false;
    }
    m->probe.is_acked = false;
}

size_t conn_mtu_max(const struct conn *c, uint64_t now_ns)
{
    const struct conn_mtu *m = &c->mtu;

    if (m->is_restricted && (m->since_ns != 0 || now_ns < m->next_ns))
        return NGTCP2_MAX_UDP_PAYLOAD_SIZE;
    return c->q->cfg.max_udp_payload;
}

void conn_mtu_sent(struct conn *c, const struct stream *s, size_t len,
                   uint64_t now_ns)
{
    struct conn_mtu *m = &c->mtu;

    if (len <= NGTCP2_MAX_UDP_PAYLOAD_SIZE)
        return;
    if (m->is_restricted) {
        m->next_ns = now_ns + m->pause_ns;
        if (m->pause_ns < MAX_PAUSE_NS)
            m->pause_ns *= 2;
        m->probe = (struct conn_mtu_probe){
            .stream = s != NULL ? s->id : -1,
            .end = s != NULL ? s->out.sent : 0,
            .lost_before = conn_count_lost(c),
            .until_ns = now_ns + ngtcp2_conn_get_pto(c->ng)};
    }
    if (s != NULL && m->since_ns == 0) {
        m->since_ns = now_ns;
        m->expiries = 0;
    }
}

void conn_mtu_acked(struct conn *c, int64_t stream, uint64_t end)
{
    struct conn_mtu *m = &c->mtu;

    m->since_ns = 0;
    if (stream == m->probe.stream && end >= m->probe.end)
        m->probe.is_acked = true;
}
