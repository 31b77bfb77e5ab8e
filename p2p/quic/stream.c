/* A stream: the queue of what it sends, and the user's side.
 *
 * What must not happen inside a call of the user (release, stopped, writable) is put on
 * the connection's list of actions and runs from conn_flush(). */
#include "quic/stream.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "quic/conn_int.h"
#include "quic/offload.h"
#include "quic/run.h"
#include "quic/stream_int.h"

#define CACHE_LINE 64
#define PREFETCH_MAX 2048 /* bytes of a packet */

/* ---- bytes to send ---------------------------------------------------------*/

void sendq_init(struct sendq *q)
{
    *q = (struct sendq){0};
}

static struct sendq_piece *piece_at(const struct sendq *q, size_t i)
{
    return &q->ring[(q->head + i) & (q->cap - 1)];
}

static enum err grow_ring(struct sendq *q)
{
    size_t cap = q->cap != 0 ? q->cap * 2 : 4;
    struct sendq_piece *ring = malloc(cap * sizeof(*ring));

    if (ring == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < q->len; i++)
        ring[i] = *piece_at(q, i);
    free(q->ring);
    q->ring = ring;
    q->cap = cap;
    q->head = 0;
    return ERR_OK;
}

enum err sendq_add(struct sendq *q, const void *bytes, size_t len,
                   sendq_release_fn *release, void *arg)
{
    if (q->len == q->cap && grow_ring(q) != ERR_OK)
        return ERR_NOMEM;
    q->len++;
    *piece_at(q, q->len - 1) = (struct sendq_piece){bytes, len, release, arg};
    q->queued += len;
    /* Nothing of an empty piece is ever sent; do not wait for it. */
    if (len == 0 && q->next == q->len - 1)
        q->next++;
    return ERR_OK;
}

enum err sendq_borrow(const struct sendq *q, struct sendq *out)
{
    struct sendq_piece *ring = NULL;

    if (q->cap > 0 && (ring = malloc(q->cap * sizeof *ring)) == NULL)
        return ERR_NOMEM;
    *out = *q;
    out->ring = ring;
    for (size_t i = 0; i < q->len; i++) {
        *piece_at(out, i) = *piece_at(q, i);
        piece_at(out, i)->release = NULL;
    }
    return ERR_OK;
}

size_t sendq_peek(const struct sendq *q, size_t enough, ngtcp2_vec *out,
                  size_t max)
{
    size_t skip = q->next_off;
    size_t n = 0, bytes = 0;

    for (size_t i = q->next; i < q->len && n < max && bytes < enough; i++) {
        const struct sendq_piece *p = piece_at(q, i);

        if (p->len > skip)
            out[n++] = (ngtcp2_vec){(uint8_t *)(uintptr_t)p->bytes + skip,
                                    p->len - skip};
        bytes += p->len - skip;
        skip = 0;
    }
    return n;
}

void sendq_mark_sent(struct sendq *q, size_t len)
{
    q->sent += len;
    assert(q->sent <= q->queued);
    len += q->next_off;
    while (q->next < q->len && len >= piece_at(q, q->next)->len) {
        len -= piece_at(q, q->next)->len;
        q->next++;
    }
    q->next_off = len;
}

/* The ring is put in order first: `release` may add to it. */
static void release_head(struct sendq *q)
{
    struct sendq_piece p = *piece_at(q, 0);

    q->head = (q->head + 1) & (q->cap - 1);
    q->len--;
    q->next -= q->next > 0;
    q->head_off += p.len;
    if (p.release != NULL)
        p.release(p.arg);
}

void sendq_acked(struct sendq *q, uint64_t offset)
{
    while (q->next > 0 && q->head_off + piece_at(q, 0)->len <= offset)
        release_head(q);
}

void sendq_drop(struct sendq *q)
{
    q->sent = q->queued;
    q->next = q->len;
    q->next_off = 0;
    while (q->len > 0)
        release_head(q);
}

void sendq_clear(struct sendq *q)
{
    sendq_drop(q);
    free(q->ring);
    sendq_init(q);
}

/* ---- the stream ------------------------------------------------------------*/

void stream_attach(struct stream *s, struct conn *c)
{
    s->c = c;
    s->low = true;
    sendq_init(&s->out);
    c->used_ns = loop_now_ns(c->q->loop);
    list_push_back(&c->streams, &s->node);
}

enum err stream_new(struct conn *c, int64_t id, struct stream **out)
{
    struct stream *s = calloc(1, sizeof(*s));

    if (s == NULL)
        return ERR_NOMEM;
    s->id = id;
    stream_attach(s, c);
    *out = s;
    return ERR_OK;
}

/* For conn_flush() to run at its end. */
static void act(struct stream *s)
{
    if (!list_is_linked(&s->action))
        list_push_back(&s->c->actions, &s->action);
}

static void extend_conn_window(struct conn *c, uint64_t len)
{
    if (c->offload != NULL)
        c->offload->credit += len;
    else
        ngtcp2_conn_extend_max_offset(c->ng, len);
    conn_touch(c);
}

static void give_back_window(struct stream *s)
{
    if (s->unconsumed != s->kept && s->c->state != CONN_ENDED)
        extend_conn_window(s->c, s->unconsumed - s->kept);
    s->unconsumed = 0;
    s->kept = 0;
}

void stream_end(struct stream *s, enum err err)
{
    list_remove(&s->node);
    list_remove(&s->turn);
    list_remove(&s->action);
    s->c->used_ns = loop_now_ns(s->c->q->loop);
    s->tx_closed = true;
    sendq_clear(&s->out);
    give_back_window(s);
    if (s->ops != NULL && s->ops->closed != NULL)
        s->ops->closed(s, err, s->arg);
    /* A callback may have asked for one more action. */
    list_remove(&s->action);
    if (s->pair != NULL)
        proxy_free_pair(s);
    free(s);
}

void stream_set_ops(struct stream *s, const struct stream_ops *ops, void *arg)
{
    s->ops = ops;
    s->arg = arg;
    /* Nobody is left to give back what was handed over. */
    if (ops == NULL)
        stream_consume(s, (size_t)s->unconsumed);
}

struct conn *stream_conn(const struct stream *s)
{
    return s->c;
}

void stream_keep(struct stream *s, size_t len)
{
    if (len > s->unconsumed - s->kept)
        len = (size_t)(s->unconsumed - s->kept);
    if (len == 0 || s->c->state == CONN_ENDED)
        return;
    s->kept += len;
    extend_conn_window(s->c, len);
}

void stream_consume(struct stream *s, size_t len)
{
    uint64_t kept;

    /* Stopping or detaching gave everything back already. */
    if (len > s->unconsumed)
        len = (size_t)s->unconsumed;
    if (len == 0 || s->c->state == CONN_ENDED)
        return;
    kept = s->kept < len ? s->kept : len;
    s->kept -= kept;
    s->unconsumed -= len;
    if (len > kept)
        extend_conn_window(s->c, len - kept);
    if (s->pair != NULL)
        proxy_extend_window(s, len);
    else /* Fails only without memory, and then the next write says so. */
        (void)ngtcp2_conn_extend_max_stream_offset(s->c->ng, s->id, len);
    conn_touch(s->c);
}

static void want_to_send(struct stream *s)
{
    if (!list_is_linked(&s->turn))
        list_push_back(&s->c->sending, &s->turn);
    conn_touch(s->c);
}

enum err stream_send(struct stream *s, const void *bytes, size_t len,
                     stream_release_fn *release, void *arg)
{
    enum err e;

    if (s->tx_closed || s->c->state == CONN_ENDED)
        return ERR_CLOSED;
    e = sendq_add(&s->out, bytes, len, release, arg);
    if (e != ERR_OK)
        return e;
    if (sendq_unsent(&s->out) >= STREAM_LOW_WATER)
        s->low = false;
    if (s->pair != NULL)
        proxy_send(s, bytes, len);
    else
        want_to_send(s);
    return ERR_OK;
}

enum err stream_send_copy(struct stream *s, const void *bytes, size_t len)
{
    void *copy;
    enum err e;

    assert(len <= STREAM_COPY_MAX);
    copy = malloc(len != 0 ? len : 1);
    if (copy == NULL)
        return ERR_NOMEM;
    memcpy(copy, bytes, len);
    e = stream_send(s, copy, len, free, copy);
    if (e != ERR_OK)
        free(copy);
    return e;
}

void stream_finish(struct stream *s)
{
    if (s->tx_closed || s->c->state == CONN_ENDED)
        return;
    s->tx_closed = true;
    s->fin_queued = true;
    if (s->pair != NULL)
        proxy_finish(s);
    else
        want_to_send(s);
}

size_t stream_unsent(const struct stream *s)
{
    return (size_t)sendq_unsent(&s->out);
}

void stream_reset(struct stream *s, uint64_t code)
{
    if (s->c->state == CONN_ENDED)
        return;
    s->tx_closed = true;
    s->fin_queued = false;
    if (s->pair != NULL) {
        proxy_reset(s, code);
        return;
    }
    list_remove(&s->turn);
    (void)ngtcp2_conn_shutdown_stream_write(s->c->ng, 0, s->id, code);
    s->tell_release = true;
    act(s);
    conn_touch(s->c);
}

void stream_stop(struct stream *s, uint64_t code)
{
    if (s->c->state == CONN_ENDED || s->rx_dropped)
        return;
    s->rx_dropped = true;
    if (s->pair != NULL)
        proxy_stop(s, code);
    else
        (void)ngtcp2_conn_shutdown_stream_read(s->c->ng, 0, s->id, code);
    give_back_window(s);
    conn_touch(s->c);
}

static bool has_reader(const struct stream *s)
{
    return s->ops != NULL && s->ops->data != NULL && !s->rx_dropped &&
           !s->c->want_close;
}

void stream_received(struct stream *s, const uint8_t *bytes, size_t len,
                     bool fin)
{
    s->unconsumed += len;
    if (has_reader(s))
        s->ops->data(s, bytes, len, fin, s->arg);
    else
        stream_consume(s, len);
}

void stream_received_run(struct stream *s, struct run **run, bool fin)
{
    if (has_reader(s) && s->ops->run != NULL && (*run)->cap == RUN_SIZE) {
        s->unconsumed += (*run)->len;
        s->ops->run(s, run, fin, s->arg);
    } else {
        stream_received(s, (*run)->bytes, (*run)->len, fin);
    }
}

void stream_was_reset(struct stream *s, uint64_t code)
{
    if (s->ops != NULL && s->ops->reset != NULL && !s->rx_dropped)
        s->ops->reset(s, code, s->arg);
}

void stream_acked(struct stream *s, uint64_t until)
{
    sendq_acked(&s->out, until);
}

/* Asks for the bytes of the next packet, which then arrive in the processor's cache while
 * this one is encrypted. Otherwise ngtcp2 waits for memory in each copy, since packets of
 * Ethernet are too short for the processor to read ahead by itself. */
static void prefetch_next(const struct stream_offer *o, size_t packet)
{
    const ngtcp2_vec *last = &o->vecs[o->len - 1];
    size_t begin = last->len - (o->bytes - packet);
    size_t end = begin + packet < last->len ? begin + packet : last->len;

    for (size_t at = begin; at < end; at += CACHE_LINE)
        __builtin_prefetch(last->base + at);
}

/* One packet's worth: ngtcp2 goes through all pieces several times for each packet. */
void stream_offer(const struct stream *s, struct stream_offer *o)
{
    size_t packet = ngtcp2_conn_get_path_max_tx_udp_payload_size(s->c->ng);

    o->len = sendq_peek(&s->out, packet, o->vecs, STREAM_VECS);
    o->bytes = 0;
    for (size_t i = 0; i < o->len; i++)
        o->bytes += o->vecs[i].len;
    o->fin = s->fin_queued && o->bytes == sendq_unsent(&s->out);
    if (o->bytes > packet && packet <= PREFETCH_MAX)
        prefetch_next(o, packet);
}

/* Streams take turns of QUIC_TX_TURN bytes, so that a connection's streams
 * share it evenly while packets stay full. */
void stream_sent(struct stream *s, const struct stream_offer *o, size_t taken)
{
    sendq_mark_sent(&s->out, taken);
    s->turn_bytes += taken;
    if (o->fin && taken == o->bytes)
        s->fin_sent = true;
    if (sendq_unsent(&s->out) == 0 && (!s->fin_queued || s->fin_sent)) {
        list_remove(&s->turn);
        s->turn_bytes = 0;
    } else if (s->turn_bytes >= QUIC_TX_TURN / 4) {
        list_remove(&s->turn);
        list_push_back(&s->c->sending, &s->turn);
        s->turn_bytes = 0;
    }
    if (!s->low && sendq_unsent(&s->out) < STREAM_LOW_WATER)
        act(s);
}

void stream_block(struct stream *s)
{
    list_remove(&s->turn);
    list_push_back(&s->c->blocked, &s->turn);
}

void stream_peer_stopped(struct stream *s, uint64_t code)
{
    list_remove(&s->turn);
    s->tx_closed = true;
    s->fin_queued = false;
    s->tell_release = true;
    s->tell_stopped = true;
    s->stopped_code = code;
    act(s);
}

bool stream_can_probe(const struct stream *s)
{
    return s->out.sent != 0 && !s->tx_closed && !list_is_linked(&s->turn);
}

void stream_run_action(struct stream *s)
{
    if (s->tell_release) {
        s->tell_release = false;
        sendq_drop(&s->out);
    }
    if (s->tell_stopped) {
        s->tell_stopped = false;
        if (s->ops != NULL && s->ops->stopped != NULL)
            s->ops->stopped(s, s->stopped_code, s->arg);
    }
    if (!s->low && sendq_unsent(&s->out) < STREAM_LOW_WATER) {
        s->low = true;
        if (s->ops != NULL && s->ops->writable != NULL && !s->tx_closed)
            s->ops->writable(s, s->arg);
    }
}
