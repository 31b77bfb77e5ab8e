/* Forwarding for other nodes: bytes are copied between the requester's stream and the stream to
 * the next hop. Each stream is read only as fast as the other stream accepts the bytes. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "quic/conn.h"
#include "quic/stream.h"
#include "relay/relay_int.h"

#define REQUEST_MAX 1024 /* bytes accepted before the response */

/* One direction of a forwarded stream. Received bytes are charged to the node's speed limits
 * before the sender may send more. */
struct lane {
    struct transit *transit;
    int from;
    size_t owed; /* received, but not yet returned to the flow-control window */
    size_t counted; /* the part of `owed` charged as download */
    struct limit_flow down, up;
};

struct transit {
    struct list node;
    struct relay *r;
    struct node_id requester; /* the node that the request came from */
    /* side[0] is the requester's stream, and side[1] is the stream to the next hop. Each is NULL
     * once it is closed. */
    struct stream *side[2];
    struct lane lanes[2]; /* lanes[i] reads from side[i] */
    struct buf in;        /* the request, then the response */
    struct relay_request rq;
    struct node_id next;
    struct hop_dial *dial;
    struct conn *conn; /* a reference; NULL: none */
    bool is_open;      /* the circuit was accepted */
};

/* If the circuit is open, the stream's queued bytes are still sent, because they may contain a
 * packet that closes a connection. The other end reads those bytes before it finishes its own
 * direction of the stream. */
static void drop_stream(struct stream **s, bool is_open)
{
    if (*s == NULL)
        return;
    stream_set_ops(*s, NULL, NULL);
    if (is_open) {
        stream_finish(*s);
    } else {
        stream_reset(*s, 0);
        stream_stop(*s, 0);
    }
    *s = NULL;
}

static void end_transit(struct transit *p)
{
    for (int i = 0; i < 2; i++) {
        limit_flow_close(&p->lanes[i].down);
        limit_flow_close(&p->lanes[i].up);
    }
    hop_cancel(p->dial);
    drop_stream(&p->side[0], p->is_open);
    drop_stream(&p->side[1], p->is_open);
    conn_unref(p->conn);
    buf_clear(&p->in);
    list_remove(&p->node);
    assert(p->r->stats.passing > 0);
    p->r->stats.passing--;
    free(p);
}

/* ---- forwarding -----------------------------------------------------------*/

/* Return flow-control credit to the sender if the receiving stream keeps up and the speed limits
 * allow more data. */
static void return_credit(struct lane *l)
{
    const struct transit *p = l->transit;
    struct stream *from = p->side[l->from], *to = p->side[!l->from];

    assert(l->counted <= l->owed);
    if (l->owed == 0 || from == NULL || to == NULL ||
        stream_unsent(to) >= STREAM_LOW_WATER)
        return;
    if (l->counted < l->owed && !limit_take(&l->down, l->owed - l->counted))
        return;
    l->counted = l->owed;
    if (!limit_take(&l->up, l->owed))
        return;
    stream_consume(from, l->owed);
    l->owed = l->counted = 0;
}

static void on_allowed(void *arg)
{
    return_credit(arg);
}

static void open_lane(struct transit *p, int from)
{
    struct relay *r = p->r;
    struct lane *l = &p->lanes[from];
    const struct conn *conns[2] = {stream_conn(p->side[0]), p->conn};
    struct addr at[2];

    l->transit = p;
    l->from = from;
    for (int i = 0; i < 2; i++)
        conn_remote(conns[i], &at[i]);
    /* If memory runs out, the flow is not limited. */
    (void)!limit_flow_open(r->cfg.limits, &l->down, LIMIT_DOWN,
                           conn_peer(conns[from]), &at[from], &r->own_down,
                           on_allowed, l);
    (void)!limit_flow_open(r->cfg.limits, &l->up, LIMIT_UP,
                           conn_peer(conns[!from]), &at[!from], &r->own_up,
                           on_allowed, l);
}

static bool forward_bytes(struct transit *p, int from, const uint8_t *bytes,
                          size_t len, bool fin)
{
    struct stream *to = p->side[!from];

    assert(p->is_open && to != NULL);
    for (size_t at = 0; at < len;) {
        size_t part =
            len - at < STREAM_COPY_MAX ? len - at : (size_t)STREAM_COPY_MAX;

        if (stream_send_copy(to, bytes + at, part) != ERR_OK)
            return false;
        at += part;
    }
    if (fin)
        stream_finish(to);
    p->r->stats.passed_bytes += len;
    p->lanes[from].owed += len;
    return_credit(&p->lanes[from]);
    return true;
}

/* ---- requests -------------------------------------------------------------*/

static void send_response(struct transit *p, enum relay_answer a,
                          const struct node_id *hops, size_t len)
{
    struct buf out;

    buf_init(&out, SIZE_MAX);
    if (relay_put_response(&out, a, hops, len) == ERR_OK)
        (void)!stream_send_copy(p->side[0], out.ptr, out.len);
    buf_clear(&out);
}

static void refuse_request(struct transit *p, enum relay_answer a)
{
    p->r->stats.refused[a]++;
    send_response(p, a, NULL, 0);
    stream_finish(p->side[0]);
    stream_set_ops(p->side[0], NULL, NULL);
    stream_stop(p->side[0], 0);
    p->side[0] = NULL;
    end_transit(p);
}

static void on_response(struct transit *p)
{
    enum relay_answer a = RELAY_NO_WAY;
    struct node_id hops[RELAY_MAX_HOPS + 1];
    size_t len, used;
    enum err e =
        relay_read_response(p->in.ptr, p->in.len, &a, hops + 1, &len, &used);

    if (e == ERR_OK && used == 0)
        return;
    if (e != ERR_OK || a != RELAY_ACCEPTED || len == RELAY_MAX_HOPS) {
        refuse_request(p, e != ERR_OK           ? RELAY_NO_WAY
                          : a != RELAY_ACCEPTED ? a
                                                : RELAY_TOO_FAR);
        return;
    }
    hops[0] = p->r->cfg.self;
    send_response(p, RELAY_ACCEPTED, hops, len + 1);
    open_lane(p, 0);
    open_lane(p, 1);
    p->is_open = true;
    p->r->stats.passed_streams++;
    stream_consume(p->side[1], used);
    if (!forward_bytes(p, 1, p->in.ptr + used, p->in.len - used, false))
        end_transit(p);
    else
        buf_clear(&p->in);
}

static void on_next_data(struct stream *s, const uint8_t *bytes, size_t len,
                         bool fin, void *arg)
{
    struct transit *p = arg;

    if (p->is_open) {
        if (!forward_bytes(p, 1, bytes, len, fin))
            end_transit(p);
    } else if (p->in.len + len > REQUEST_MAX && p->in.len > 0) {
        refuse_request(p, RELAY_NO_WAY);
    } else if (buf_add(&p->in, bytes, len) != ERR_OK) {
        end_transit(p);
    } else {
        on_response(p);
    }
}

static void on_broken(struct stream *s, uint64_t code, void *arg)
{
    end_transit(arg);
}

static void on_next_closed(struct stream *s, enum err e, void *arg)
{
    struct transit *p = arg;

    p->side[1] = NULL;
    if (p->is_open)
        end_transit(p);
    else
        refuse_request(p, RELAY_NO_WAY);
}

static void on_next_writable(struct stream *s, void *arg)
{
    return_credit(&((struct transit *)arg)->lanes[0]);
}

static const struct stream_ops next_ops = {.data = on_next_data,
                                           .reset = on_broken,
                                           .stopped = on_broken,
                                           .writable = on_next_writable,
                                           .closed = on_next_closed};

static void on_next(struct conn *c, void *arg)
{
    struct transit *p = arg;
    struct buf out;

    p->dial = NULL;
    if (c == NULL) {
        relay_note_bad(p->r, &p->next);
        refuse_request(p, RELAY_NO_WAY);
        return;
    }
    assert(p->rq.passed_len <= RELAY_MAX_HOPS + 1 &&
           node_id_equal(&p->rq.passed[p->rq.passed_len - 1], &p->r->cfg.self));
    p->conn = c;
    buf_init(&out, SIZE_MAX);
    if (relay_put_request(&out, &p->rq) != ERR_OK ||
        conn_open_stream(c, &next_ops, p, &p->side[1]) != ERR_OK ||
        stream_send_copy(p->side[1], out.ptr, out.len) != ERR_OK)
        refuse_request(p, RELAY_BUSY);
    buf_clear(&out);
}

static bool has_visited(const struct relay_request *rq,
                        const struct node_id *id)
{
    for (size_t i = 0; i < rq->passed_len; i++)
        if (node_id_equal(&rq->passed[i], id))
            return true;
    return false;
}

static enum relay_answer choose_next(struct transit *p)
{
    struct relay_request *rq = &p->rq;
    const struct relay_config *cfg = &p->r->cfg;

    if (!cfg->serves_others)
        return RELAY_NOT_ALLOWED;
    if (has_visited(rq, &cfg->self))
        return RELAY_LOOP;
    if (rq->hops_left == 0 || rq->passed_len > RELAY_MAX_HOPS)
        return RELAY_TOO_FAR;
    if (!cfg->next(&rq->target, rq->passed, rq->passed_len, false, &p->next,
                   cfg->arg) ||
        relay_is_bad(p->r, &p->next))
        return RELAY_NO_WAY;
    rq->hops_left--;
    rq->passed[rq->passed_len++] = cfg->self;
    return RELAY_ACCEPTED;
}

static void on_request(struct transit *p)
{
    struct relay *r = p->r;
    enum relay_answer a;
    size_t used;

    if (relay_read_request(p->in.ptr, p->in.len, &p->rq, &used) != ERR_OK) {
        end_transit(p);
        return;
    }
    if (used == 0)
        return;
    stream_consume(p->side[0], used);
    if (!r->cfg.is_member(&p->requester, r->cfg.arg)) {
        refuse_request(p, RELAY_NOT_ALLOWED);
        return;
    }
    if (node_id_equal(&p->rq.target, &r->cfg.self)) {
        if (circuit_accept(r, p->side[0], &p->rq, p->in.ptr + used,
                           p->in.len - used) == ERR_OK)
            p->side[0] = NULL;
        end_transit(p);
        return;
    }
    a = choose_next(p);
    p->in.len = 0;
    if (a != RELAY_ACCEPTED)
        refuse_request(p, a);
    else if (hop_connect(r, &p->next, on_next, p, &p->dial) != ERR_OK)
        refuse_request(p, RELAY_BUSY);
}

static void on_requester_data(struct stream *s, const uint8_t *bytes,
                              size_t len, bool fin, void *arg)
{
    struct transit *p = arg;

    if (p->is_open) {
        if (!forward_bytes(p, 0, bytes, len, fin))
            end_transit(p);
    } else if (fin || p->dial != NULL || p->conn != NULL ||
               p->in.len + len > REQUEST_MAX ||
               buf_add(&p->in, bytes, len) != ERR_OK) {
        end_transit(p); /* no data may precede the response */
    } else {
        on_request(p);
    }
}

static void on_requester_closed(struct stream *s, enum err e, void *arg)
{
    struct transit *p = arg;

    p->side[0] = NULL;
    end_transit(p);
}

static void on_requester_writable(struct stream *s, void *arg)
{
    return_credit(&((struct transit *)arg)->lanes[1]);
}

static const struct stream_ops requester_ops = {.data = on_requester_data,
                                                .reset = on_broken,
                                                .stopped = on_broken,
                                                .writable =
                                                    on_requester_writable,
                                                .closed = on_requester_closed};

static size_t count_transits(const struct relay *r, const struct node_id *peer)
{
    size_t n = 0;

    LIST_FOREACH (it, tmp, (struct list *)(uintptr_t)&r->transits)
        n += node_id_equal(&LIST_ENTRY(it, struct transit, node)->requester,
                           peer);
    return n;
}

/* If a relay limit is exceeded, install no callbacks; the endpoint then resets the stream. */
static void on_stream(struct conn *c, struct stream *s, void *arg)
{
    struct relay *r = arg;
    struct transit *p = NULL;

    if (r->stats.passing < r->cfg.max_passing &&
        count_transits(r, conn_peer(c)) < r->cfg.max_passing_per_peer)
        p = calloc(1, sizeof *p);
    if (p == NULL) {
        r->stats.refused[RELAY_BUSY]++;
        return;
    }
    p->r = r;
    p->requester = *conn_peer(c);
    p->side[0] = s;
    buf_init(&p->in, SIZE_MAX);
    list_push_back(&r->transits, &p->node);
    r->stats.passing++;
    stream_set_ops(s, &requester_ops, p);
}

void transit_accept(struct conn *c, void *arg)
{
    static const struct conn_ops ops = {.stream = on_stream};

    conn_set_ops(c, &ops, arg);
}

void transit_close_all(struct relay *r)
{
    LIST_FOREACH (it, tmp, &r->transits)
        end_transit(LIST_ENTRY(it, struct transit, node));
}
