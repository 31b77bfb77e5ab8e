/* Bytes of others: from the stream of the node that asked to the next one on the way, and
 * back. Each side is read only as fast as the other one takes it. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "quic/conn.h"
#include "quic/stream.h"
#include "relay/relay_int.h"

#define REQUEST_MAX 1024 /* bytes before the answer */

/* One direction. Received bytes count for the speed limits of the node before their sender may
 * send more. */
struct lane {
    struct pass *pass;
    int from;
    size_t owed;    /* received, and not yet given back to the window */
    size_t counted; /* of them, as received */
    struct limit_flow down, up;
};

struct pass {
    struct list node;
    struct relay *r;
    struct node_id asker;   /* the node that the request came from */
    struct stream *side[2]; /* of the asker, of the next node; NULL: gone */
    struct lane lanes[2];   /* from there to the other side */
    struct buf in;          /* the request, then the answer */
    struct relay_request rq;
    struct node_id next;
    struct hop_dial *dial;
    struct conn *conn; /* a reference; NULL: none */
    bool is_open;      /* bytes pass */
};

/* Queued bytes of an open stream are still sent, because they may close a connection. The other end
 * reads them, then ends its direction. */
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

static void end_pass(struct pass *p)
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

/* ---- passing --------------------------------------------------------------*/

/* Let the sender go on if the other side keeps up, and the limits allow it. */
static void settle(struct lane *l)
{
    const struct pass *p = l->pass;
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
    settle(arg);
}

static void open_lane(struct pass *p, int from)
{
    struct relay *r = p->r;
    struct lane *l = &p->lanes[from];
    const struct conn *conns[2] = {stream_conn(p->side[0]), p->conn};
    struct addr at[2];

    l->pass = p;
    l->from = from;
    for (int i = 0; i < 2; i++)
        conn_remote(conns[i], &at[i]);
    /* Without memory for it a flow has no limit. */
    (void)!limit_flow_open(r->cfg.limits, &l->down, LIMIT_DOWN,
                           conn_peer(conns[from]), &at[from], &r->own_down,
                           on_allowed, l);
    (void)!limit_flow_open(r->cfg.limits, &l->up, LIMIT_UP,
                           conn_peer(conns[!from]), &at[!from], &r->own_up,
                           on_allowed, l);
}

static bool pass_bytes(struct pass *p, int from, const uint8_t *bytes,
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
    settle(&p->lanes[from]);
    return true;
}

/* ---- requests -------------------------------------------------------------*/

static void answer(struct pass *p, enum relay_answer a,
                   const struct node_id *hops, size_t len)
{
    struct buf out;

    buf_init(&out, SIZE_MAX);
    if (relay_put_answer(&out, a, hops, len) == ERR_OK)
        (void)!stream_send_copy(p->side[0], out.ptr, out.len);
    buf_clear(&out);
}

static void refuse(struct pass *p, enum relay_answer a)
{
    p->r->stats.refused[a]++;
    answer(p, a, NULL, 0);
    stream_finish(p->side[0]);
    stream_set_ops(p->side[0], NULL, NULL);
    stream_stop(p->side[0], 0);
    p->side[0] = NULL;
    end_pass(p);
}

static void on_answer(struct pass *p)
{
    enum relay_answer a = RELAY_NO_WAY;
    struct node_id hops[RELAY_MAX_HOPS + 1];
    size_t len, used;
    enum err e =
        relay_read_answer(p->in.ptr, p->in.len, &a, hops + 1, &len, &used);

    if (e == ERR_OK && used == 0)
        return;
    if (e != ERR_OK || a != RELAY_ACCEPTED || len == RELAY_MAX_HOPS) {
        refuse(p, e != ERR_OK           ? RELAY_NO_WAY
                  : a != RELAY_ACCEPTED ? a
                                        : RELAY_TOO_FAR);
        return;
    }
    hops[0] = p->r->cfg.self;
    answer(p, RELAY_ACCEPTED, hops, len + 1);
    open_lane(p, 0);
    open_lane(p, 1);
    p->is_open = true;
    p->r->stats.passed_streams++;
    stream_consume(p->side[1], used);
    if (!pass_bytes(p, 1, p->in.ptr + used, p->in.len - used, false))
        end_pass(p);
    else
        buf_clear(&p->in);
}

static void on_next_data(struct stream *s, const uint8_t *bytes, size_t len,
                         bool fin, void *arg)
{
    struct pass *p = arg;

    if (p->is_open) {
        if (!pass_bytes(p, 1, bytes, len, fin))
            end_pass(p);
    } else if (p->in.len + len > REQUEST_MAX && p->in.len > 0) {
        refuse(p, RELAY_NO_WAY);
    } else if (buf_add(&p->in, bytes, len) != ERR_OK) {
        end_pass(p);
    } else {
        on_answer(p);
    }
}

static void on_broken(struct stream *s, uint64_t code, void *arg)
{
    end_pass(arg);
}

static void on_next_closed(struct stream *s, enum err e, void *arg)
{
    struct pass *p = arg;

    p->side[1] = NULL;
    if (p->is_open)
        end_pass(p);
    else
        refuse(p, RELAY_NO_WAY);
}

static void on_next_writable(struct stream *s, void *arg)
{
    settle(&((struct pass *)arg)->lanes[0]);
}

static const struct stream_ops next_ops = {.data = on_next_data,
                                           .reset = on_broken,
                                           .stopped = on_broken,
                                           .writable = on_next_writable,
                                           .closed = on_next_closed};

static void on_next(struct conn *c, void *arg)
{
    struct pass *p = arg;
    struct buf out;

    p->dial = NULL;
    if (c == NULL) {
        relay_note_bad(p->r, &p->next);
        refuse(p, RELAY_NO_WAY);
        return;
    }
    assert(p->rq.passed_len <= RELAY_MAX_HOPS + 1 &&
           node_id_equal(&p->rq.passed[p->rq.passed_len - 1], &p->r->cfg.self));
    p->conn = c;
    buf_init(&out, SIZE_MAX);
    if (relay_put_request(&out, &p->rq) != ERR_OK ||
        conn_open_stream(c, &next_ops, p, &p->side[1]) != ERR_OK ||
        stream_send_copy(p->side[1], out.ptr, out.len) != ERR_OK)
        refuse(p, RELAY_BUSY);
    buf_clear(&out);
}

static bool has_passed(const struct relay_request *rq, const struct node_id *id)
{
    for (size_t i = 0; i < rq->passed_len; i++)
        if (node_id_equal(&rq->passed[i], id))
            return true;
    return false;
}

static enum relay_answer choose_next(struct pass *p)
{
    struct relay_request *rq = &p->rq;
    const struct relay_config *cfg = &p->r->cfg;

    if (!cfg->serves_others)
        return RELAY_NOT_ALLOWED;
    if (has_passed(rq, &cfg->self))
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

static void on_request(struct pass *p)
{
    struct relay *r = p->r;
    enum relay_answer a;
    size_t used;

    if (relay_read_request(p->in.ptr, p->in.len, &p->rq, &used) != ERR_OK) {
        end_pass(p);
        return;
    }
    if (used == 0)
        return;
    stream_consume(p->side[0], used);
    if (!r->cfg.is_member(&p->asker, r->cfg.arg)) {
        refuse(p, RELAY_NOT_ALLOWED);
        return;
    }
    if (node_id_equal(&p->rq.target, &r->cfg.self)) {
        if (way_accept(r, p->side[0], &p->rq, p->in.ptr + used,
                       p->in.len - used) == ERR_OK)
            p->side[0] = NULL;
        end_pass(p);
        return;
    }
    a = choose_next(p);
    p->in.len = 0;
    if (a != RELAY_ACCEPTED)
        refuse(p, a);
    else if (hop_connect(r, &p->next, on_next, p, &p->dial) != ERR_OK)
        refuse(p, RELAY_BUSY);
}

static void on_asker_data(struct stream *s, const uint8_t *bytes, size_t len,
                          bool fin, void *arg)
{
    struct pass *p = arg;

    if (p->is_open) {
        if (!pass_bytes(p, 0, bytes, len, fin))
            end_pass(p);
    } else if (fin || p->dial != NULL || p->conn != NULL ||
               p->in.len + len > REQUEST_MAX ||
               buf_add(&p->in, bytes, len) != ERR_OK) {
        end_pass(p); /* nothing may come between request and answer */
    } else {
        on_request(p);
    }
}

static void on_asker_closed(struct stream *s, enum err e, void *arg)
{
    struct pass *p = arg;

    p->side[0] = NULL;
    end_pass(p);
}

static void on_asker_writable(struct stream *s, void *arg)
{
    settle(&((struct pass *)arg)->lanes[1]);
}

static const struct stream_ops asker_ops = {.data = on_asker_data,
                                            .reset = on_broken,
                                            .stopped = on_broken,
                                            .writable = on_asker_writable,
                                            .closed = on_asker_closed};

static size_t count_of(const struct relay *r, const struct node_id *peer)
{
    size_t n = 0;

    LIST_FOREACH (it, tmp, (struct list *)(uintptr_t)&r->passing)
        n += node_id_equal(&LIST_ENTRY(it, struct pass, node)->asker, peer);
    return n;
}

/* Above a limit the stream is reset, as one without callbacks. */
static void on_stream(struct conn *c, struct stream *s, void *arg)
{
    struct relay *r = arg;
    struct pass *p = NULL;

    if (r->stats.passing < r->cfg.max_passing &&
        count_of(r, conn_peer(c)) < r->cfg.max_passing_per_peer)
        p = calloc(1, sizeof *p);
    if (p == NULL) {
        r->stats.refused[RELAY_BUSY]++;
        return;
    }
    p->r = r;
    p->asker = *conn_peer(c);
    p->side[0] = s;
    buf_init(&p->in, SIZE_MAX);
    list_push_back(&r->passing, &p->node);
    r->stats.passing++;
    stream_set_ops(s, &asker_ops, p);
}

void pass_accept(struct conn *c, void *arg)
{
    static const struct conn_ops ops = {.stream = on_stream};

    conn_set_ops(c, &ops, arg);
}

void pass_close_all(struct relay *r)
{
    LIST_FOREACH (it, tmp, &r->passing)
        end_pass(LIST_ENTRY(it, struct pass, node));
}
