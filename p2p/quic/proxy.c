/* The loop's side of an offloaded connection: turns the user's calls into orders, and reports
 * into the user's callbacks. See offload.h. */
#include "base/minmax.h"
#include "quic/offload.h"
#include "quic/run.h"

/* ---- orders -------------------------------------------------------------*/

static struct stream_orders *begin_order(struct stream *s)
{
    pthread_mutex_lock(&s->pair->offload->lock);
    return &s->pair->orders;
}

static void end_order(struct stream *s)
{
    struct stream_pair *p = s->pair;

    if (!p->is_closed && !list_is_linked(&p->ordered))
        list_push_back(&p->offload->ordered, &p->ordered);
    pthread_mutex_unlock(&p->offload->lock);
    conn_touch(s->c);
}

enum err proxy_open(struct stream *s, bool is_uni)
{
    struct offload *o = s->c->offload;

    if (o->proxy_opened[is_uni] >= o->known.streams_allowed[is_uni])
        return ERR_AGAIN;
    if (stream_pair_new(o, s) == NULL)
        return ERR_NOMEM;
    o->proxy_opened[is_uni]++;
    begin_order(s)->open = is_uni ? OPEN_UNI : OPEN_BIDI;
    end_order(s);
    return ERR_OK;
}

/* After a failure, no later piece may be sent: the stream would have a gap. */
void proxy_send(struct stream *s, const void *bytes, size_t len)
{
    enum err e = sendq_add(&begin_order(s)->pieces, bytes, len, NULL, NULL);

    end_order(s);
    if (e != ERR_OK) {
        s->tx_closed = true;
        conn_close(s->c, 0, err_text(e));
    }
}

void proxy_extend_window(struct stream *s, uint64_t len)
{
    begin_order(s)->credit += len;
    end_order(s);
}

void proxy_finish(struct stream *s)
{
    begin_order(s)->finish = true;
    end_order(s);
}

void proxy_reset(struct stream *s, uint64_t code)
{
    struct stream_orders *orders = begin_order(s);

    if (!orders->reset) /* the first code counts, as in ngtcp2 */
        orders->reset_code = code;
    orders->reset = true;
    end_order(s);
}

void proxy_stop(struct stream *s, uint64_t code)
{
    struct stream_orders *orders = begin_order(s);

    orders->stop = true;
    orders->stop_code = code;
    end_order(s);
}

void proxy_free_pair(struct stream *s)
{
    struct stream_pair *p = s->pair;

    pthread_mutex_lock(&p->offload->lock);
    list_remove(&p->ordered);
    pthread_mutex_unlock(&p->offload->lock);
    sendq_clear(&p->orders.pieces);
    free(p);
}

static void post_orders(struct offload *o)
{
    const struct conn *c = o->proxy;
    bool was_posted;

    pthread_mutex_lock(&o->lock);
    o->orders.credit += o->credit;
    o->credit = 0;
    o->orders.keep_alive_ms = c->keep_alive_ms;
    o->orders.probe_ms = c->probe_ms;
    o->orders.close = c->want_close;
    o->orders.is_last = c->state == CONN_ENDED;
    was_posted = o->are_orders_posted;
    o->are_orders_posted = true;
    pthread_mutex_unlock(&o->lock);
    if (!was_posted)
        mailbox_post(o->thread->inbox, &o->take_orders.mail);
}

void proxy_flush(struct conn *c)
{
    post_orders(c->offload);
}

void proxy_move(struct conn *c, const struct move_order *move)
{
    pthread_mutex_lock(&c->offload->lock);
    c->offload->orders.move = *move;
    pthread_mutex_unlock(&c->offload->lock);
    conn_touch(c);
}

void proxy_drop(struct conn *c)
{
    pthread_mutex_lock(&c->offload->lock);
    c->offload->orders.drop = true;
    pthread_mutex_unlock(&c->offload->lock);
    conn_close(c, 0, "");
}

/* ---- reports ------------------------------------------------------------*/

static void deliver_runs(struct stream *s, struct list *runs, bool fin)
{
    struct list *node;

    if (fin && list_is_empty(runs))
        stream_received(s, (const uint8_t *)"", 0, true);
    while ((node = list_pop_front(runs)) != NULL) {
        struct run *r = LIST_ENTRY(node, struct run, node);

        stream_received_run(s, &r, fin && list_is_empty(runs));
        threads_put_run(s->c->q->threads, r);
    }
}

static void apply_stream_report(struct conn *c, struct stream *s,
                                struct stream_report *r)
{
    if (r->events & STREAM_OPENED) {
        stream_attach(s, c);
        conn_offer_stream(c, s);
    }
    deliver_runs(s, &r->runs, r->events & STREAM_FIN);
    if (r->events & STREAM_RESET)
        stream_was_reset(s, r->reset_code);
    sendq_mark_sent(&s->out, sub_or_zero(r->sent, s->out.sent));
    stream_acked(s, r->released);
    if (r->events & STREAM_STOPPED)
        stream_peer_stopped(s, 0);
    if (r->events & STREAM_DROPPED)
        s->tell_release = true;
    if (r->events & STREAM_CLOSED)
        s->tx_closed = true;
    list_remove(&s->action);
    stream_run_action(s);
    if (r->events & STREAM_CLOSED)
        stream_end(s, ERR_OK);
}

/* Returns NULL if `due` is empty. */
static struct stream *take_stream_report(struct offload *o, struct list *due,
                                         struct stream_report *out)
{
    struct stream *s = NULL;
    struct list *node;

    pthread_mutex_lock(&o->lock);
    node = list_pop_front(due);
    if (node != NULL) {
        struct stream_pair *p = LIST_ENTRY(node, struct stream_pair, reported);

        *out = p->report;
        list_init(&out->runs);
        list_splice_back(&out->runs, &p->report.runs);
        p->report.events = 0;
        s = p->proxy;
    }
    pthread_mutex_unlock(&o->lock);
    return s;
}

static void copy_state(struct conn *c, const struct conn_report *r)
{
    c->bytes_rx = r->stats.bytes_rx;
    c->bytes_tx = r->stats.bytes_tx;
    c->packets_rx = r->stats.packets_rx;
    c->packets_tx = r->stats.packets_tx;
    c->window_stalls = r->stats.window_stalls;
    c->lost_before = r->stats.packets_lost;
    c->last.remote = r->remote;
    c->heard_ns = r->heard_ns;
    c->mtu.is_restricted = r->is_mtu_restricted;
}

static void end_proxy(struct offload *o)
{
    struct conn *c = conn_ref(o->proxy);
    struct quic *q = c->q;

    c->offload = NULL;
    c->twin = NULL;
    q->offloaded_len--;
    conn_drop(c, &o->known.end);
    post_orders(o);
    conn_unref(c);
    quic_wake(q); /* a closing endpoint waits for its connections */
}

void proxy_take_report(struct quic_task *t)
{
    struct offload *o = LIST_ENTRY(t, struct offload, take_report);
    const struct conn_report before = o->known;
    struct conn *c = o->proxy;
    struct stream_report report;
    struct stream *s;
    struct list due;

    list_init(&due);
    pthread_mutex_lock(&o->lock);
    o->known = o->report;
    o->is_report_posted = false;
    list_splice_back(&due, &o->reported);
    pthread_mutex_unlock(&o->lock);

    copy_state(c, &o->known);
    offload_measure(c);
    segmentation_poll(c->q->segmentation);
    while ((s = take_stream_report(o, &due, &report)) != NULL)
        apply_stream_report(c, s, &report);
    if (o->known.has_ended) {
        end_proxy(o);
        return;
    }
    if (o->known.streams_allowed[false] > before.streams_allowed[false])
        conn_wake_waiting(c);
    if (o->known.moves != before.moves)
        conn_watch_moved(c);
    if (o->known.lossy_rounds != before.lossy_rounds && c->losses.is_on)
        lossy_report(c, &o->known.remote, loop_now_ns(c->q->loop));
}
