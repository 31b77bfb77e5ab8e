#include "transfers/tree_query.h"

#include <stdlib.h>

#include "base/loop.h"
#include "blobs/answer.h"
#include "blobs/tree_provider.h"
#include "blobs/tree_wire.h"
#include "limits/limits.h"
#include "quic/conn.h"
#include "quic/endpoint.h"
#include "quic/stream.h"
#include "transfers/tally.h"
#include "transfers/transfer_int.h"

/* ---- the connection -----------------------------------------------------*/

/* Outlives the link, because a cancelled dial still reports its end. */
struct tree_dial {
    struct tree_link *link; /* NULL: cancelled */
    struct transfers *transfers;
    struct dial *dial;
    tree_link_fn *done;
    void *arg;
};

static void on_dialled(struct conn *c, enum err status, const struct errmsg *em,
                       void *arg)
{
    struct tree_dial d = *(struct tree_dial *)arg;

    free(arg);
    if (d.link == NULL) {
        if (status == ERR_OK)
            conn_unref(c);
        return;
    }
    *d.link = (struct tree_link){.conn = status == ERR_OK ? c : NULL};
    if (status == ERR_OK)
        tree_provider_serve(d.transfers->trees, c);
    d.done(d.link, d.arg);
}

enum err tree_link_open(struct tree_link *l, struct transfers *ts,
                        const struct source *s, tree_link_fn *done, void *arg)
{
    struct tree_dial *d = malloc(sizeof *d);
    enum err e;

    if (d == NULL)
        return ERR_NOMEM;
    *d = (struct tree_dial){
        .link = l, .transfers = ts, .done = done, .arg = arg};
    e = source_dial(ts, s, TREES_ALPN, on_dialled, d, &d->dial);
    if (e == ERR_OK)
        l->dial = d;
    else
        free(d);
    return e;
}

void tree_link_close(struct tree_link *l)
{
    if (l->dial != NULL) {
        l->dial->link = NULL;
        quic_dial_cancel(l->dial->dial);
    }
    conn_unref(l->conn);
    *l = (struct tree_link){0};
}

/* ---- one request --------------------------------------------------------*/

static void finish_query(struct tree_query *q, enum err e)
{
    tree_query_stop(q);
    q->done(q, e);
}

static void on_turn(void *arg)
{
}

/* The response is small, so it does not wait for a speed limit. It delays the content
 * that follows instead. */
static void charge_limits(struct tree_query *q, struct conn *c)
{
    struct limit_flow flow = {0};
    struct addr remote;

    conn_remote(c, &remote);
    if (limit_flow_open(q->transfers->limits, &flow, LIMIT_DOWN, conn_peer(c),
                        &remote, q->sources->own, on_turn, NULL) != ERR_OK)
        return;
    limit_charge(&flow, q->response.len);
    limit_flow_close(&flow);
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct tree_query *q = arg;
    enum err e = len > 0 ? buf_add(&q->response, bytes, len) : ERR_OK;

    stream_consume(s, len);
    timer_start(q->timer, q->timeout_ms);
    tally_wire(q->transfers, q->sources, len);
    tally_site(q->transfers,
               transfers_site_of(q->transfers, conn_peer(stream_conn(s))), len);
    if (e == ERR_OK && !fin)
        return;
    charge_limits(q, stream_conn(s));
    finish_query(q, e);
}

static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    finish_query(arg, code == ANSWER_LIMIT ? ERR_LIMIT : ERR_RESET);
}

static void on_closed(struct stream *s, enum err err, void *arg)
{
    struct tree_query *q = arg;

    q->stream = NULL;
    finish_query(q, ERR_CLOSED);
}

static void on_timer(struct timer *t, void *arg)
{
    finish_query(arg, ERR_TIMEOUT);
}

static const struct stream_ops query_ops = {
    .data = on_data,
    .reset = on_reset,
    .closed = on_closed,
};

enum err tree_query_start(struct tree_query *q, struct conn *c,
                          const struct tree_request *r)
{
    struct buf b;
    enum err e;

    tree_query_clear(q);
    buf_init(&q->response, TREE_ANSWER_MAX);
    buf_init(&b, TREE_REQUEST_MAX);
    e = tree_request_write(&b, r);
    if (e == ERR_OK)
        e = timer_new(q->transfers->cfg.loop, on_timer, q, &q->timer);
    if (e == ERR_OK)
        e = conn_open_stream(c, &query_ops, q, &q->stream);
    if (e == ERR_OK)
        e = stream_send_copy(q->stream, b.ptr, b.len);
    buf_clear(&b);
    if (e != ERR_OK) {
        tree_query_stop(q);
        return e == ERR_AGAIN ? ERR_LIMIT : e;
    }
    stream_finish(q->stream);
    timer_start(q->timer, q->timeout_ms);
    return ERR_OK;
}

void tree_query_stop(struct tree_query *q)
{
    timer_free(q->timer);
    q->timer = NULL;
    stream_abandon(&q->stream);
}

void tree_query_clear(struct tree_query *q)
{
    tree_query_stop(q);
    buf_clear(&q->response);
}
