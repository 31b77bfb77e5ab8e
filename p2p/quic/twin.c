/* The thread's side of an offloaded connection. This file is the twin's user: it executes orders,
 * and turns callbacks into reports. See offload.h.
 *
 * Events that somebody may wait for are reported at the end of the flush. Mere progress, such as
 * acknowledgements and incomplete runs, waits for the thread's tick. */
#include "base/minmax.h"
#include "quic/offload.h"
#include "quic/run.h"

#define TICK_MS 10
/* After so much unreported traffic, a send queue may run empty or a window may close. */
#define REPORT_BYTES (2u << 20)
#define CPU_SAMPLE_NS (100 * CLOCK_NS_PER_MS)
#define SMALL_RUN 16384 /* bytes, for a user without stream_ops.run */

/* ---- reports ------------------------------------------------------------*/

/* The caller holds the lock. While the loop has not taken the previous run, an incomplete one keeps
 * filling, so that a stalled loop does not accumulate nearly empty buffers. */
static bool is_run_due(const struct stream_pair *p, bool is_overdue)
{
    if (p->filling->len == p->filling->cap || p->twin == NULL ||
        (p->events & (STREAM_FIN | STREAM_RESET)))
        return true;
    return (is_overdue || !p->wants_runs) && list_is_empty(&p->report.runs);
}

/* After the report of STREAM_CLOSED, the loop may free the pair at any moment. */
static void report_stream(const struct stream *s, bool is_overdue)
{
    struct stream_pair *p = s->arg;
    struct stream_report *r = &p->report;
    struct offload *o = p->offload;

    pthread_mutex_lock(&o->lock);
    if (p->filling != NULL && is_run_due(p, is_overdue)) {
        list_push_back(&r->runs, &p->filling->node);
        p->filling = NULL;
    }
    if (!list_is_linked(&p->reported) &&
        (p->events != 0 || !list_is_empty(&r->runs) || r->sent != s->out.sent ||
         r->released != s->out.head_off))
        list_push_back(&o->reported, &p->reported);
    r->events |= p->events;
    r->reset_code = p->reset_code;
    r->sent = s->out.sent;
    r->released = s->out.head_off;
    p->events = 0;
    p->is_closed = p->twin == NULL;
    if (p->is_closed)
        list_remove(&p->ordered);
    o->is_stale |= p->filling != NULL;
    pthread_mutex_unlock(&o->lock);
}

void twin_describe(struct offload *o)
{
    const struct conn *c = o->twin;
    struct conn_report *r = &o->draft;

    conn_get_stats(c, &r->stats);
    if (o->response_rtt_ns != 0)
        r->stats.rtt_latest_ns = o->response_rtt_ns;
    conn_remote(c, &r->remote);
    r->heard_ns = c->heard_ns;
    r->is_mtu_restricted = c->mtu.is_restricted;
    if (c->ng == NULL)
        return;
    r->streams_allowed[false] =
        o->twin_opened[false] + ngtcp2_conn_get_streams_bidi_left(c->ng);
    r->streams_allowed[true] =
        o->twin_opened[true] + ngtcp2_conn_get_streams_uni_left(c->ng);
}

static void report(struct offload *o, bool is_overdue)
{
    bool was_posted;

    o->is_urgent = o->is_stale = false;
    thread_publish_stats(o->thread);
    twin_describe(o);
    o->draft.stats.is_cpu_bound = o->thread->cpu.is_bound;
    LIST_FOREACH (it, tmp, &o->twin->streams) {
        const struct stream *s = LIST_ENTRY(it, struct stream, node);

        if (s->ops != NULL) /* a refused stream has no pair */
            report_stream(s, is_overdue);
    }
    pthread_mutex_lock(&o->lock);
    o->report = o->draft;
    was_posted = o->is_report_posted;
    o->is_report_posted = true;
    pthread_mutex_unlock(&o->lock);
    if (!was_posted)
        threads_post_to_parent(o->thread->all, &o->take_report);
}

static void schedule_tick(const struct offload *o)
{
    if (o->is_stale && !timer_is_active(o->thread->tick))
        timer_start(o->thread->tick, TICK_MS);
}

void twins_report(struct quic_thread *t)
{
    if (loop_now_ns(t->loop) > t->cpu.at_ns + CPU_SAMPLE_NS)
        cpu_meter_sample(&t->cpu);
    LIST_FOREACH (it, tmp, &t->q->conns) {
        struct offload *o = LIST_ENTRY(it, struct conn, node)->arg;

        if (o->is_stale)
            report(o, true);
        schedule_tick(o);
    }
}

void twin_flushed(struct conn *c)
{
    struct offload *o = c->arg;

    if (c->wants_private_port)
        c->wants_private_port = move_to_private_port(c) == ERR_AGAIN;
    o->is_stale = true;
    if (c->bytes_rx + c->bytes_tx >=
        o->draft.stats.bytes_rx + o->draft.stats.bytes_tx + REPORT_BYTES)
        report(o, true);
    else if (o->is_urgent)
        report(o, false);
    schedule_tick(o);
}

/* ---- the twin's callbacks -----------------------------------------------*/

static void fail(struct offload *o)
{
    conn_close(o->twin, 0, err_text(ERR_NOMEM));
}

static void add_event(struct stream_pair *p, enum stream_event event)
{
    p->events |= event;
    p->offload->is_urgent = true;
}

/* When the loop learns of a response, that response has formed a queue and delayed later round trips. */
static void time_response(struct stream_pair *p)
{
    struct conn_stats st;

    conn_get_stats(p->offload->twin, &st);
    p->offload->response_rtt_ns =
        min_u64(st.rtt_latest_ns, clock_mono_ns() - p->opened_ns);
    p->opened_ns = 0;
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct stream_pair *p = arg;
    struct offload *o = p->offload;

    s->unconsumed = 0; /* the proxy accounts for these bytes */
    if (p->opened_ns != 0)
        time_response(p);
    for (size_t at = 0; at < len;) {
        if (p->filling == NULL)
            p->filling = p->wants_runs ? threads_get_run(o->thread->all)
                                       : run_new(SMALL_RUN);
        if (p->filling == NULL) {
            fail(o);
            return;
        }
        at += run_append(p->filling, bytes + at, len - at);
        if (p->filling->len == p->filling->cap) {
            report_stream(s, false);
            o->is_urgent = true;
        }
    }
    o->is_urgent |= !p->wants_runs;
    if (fin)
        add_event(p, STREAM_FIN);
}

static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    struct stream_pair *p = arg;

    p->reset_code = code;
    add_event(p, STREAM_RESET);
}

static void on_stopped(struct stream *s, uint64_t code, void *arg)
{
    add_event(arg, STREAM_STOPPED);
}

static void on_writable(struct stream *s, void *arg)
{
    ((struct stream_pair *)arg)->offload->is_urgent = true;
}

/* After an error, the proxy stream ends together with its connection. */
static void on_stream_closed(struct stream *s, enum err err, void *arg)
{
    struct stream_pair *p = arg;

    p->twin = NULL;
    if (err == ERR_OK)
        add_event(p, STREAM_CLOSED);
    report_stream(s, false);
}

static const struct stream_ops twin_stream_ops = {.data = on_data,
                                                  .reset = on_reset,
                                                  .stopped = on_stopped,
                                                  .writable = on_writable,
                                                  .closed = on_stream_closed};

/* The proxy is allocated here, so that the loop cannot fail to take the report. */
static void on_stream(struct conn *c, struct stream *s, void *arg)
{
    struct stream *proxy = calloc(1, sizeof *proxy);
    struct stream_pair *p = proxy != NULL ? stream_pair_new(arg, proxy) : NULL;

    if (p == NULL) {
        free(proxy);
        fail(arg);
        return;
    }
    proxy->id = s->id;
    p->twin = s;
    stream_set_ops(s, &twin_stream_ops, p);
    add_event(p, STREAM_OPENED);
    /* Streams are reported in the order of their arrival. */
    report_stream(s, false);
}

static void on_conn_closed(struct conn *c, const struct conn_end *end,
                           void *arg)
{
    struct offload *o = arg;

    o->draft.has_ended = true;
    o->draft.end = *end;
    report(o, false);
}

static const struct conn_ops twin_conn_ops = {
    .stream = on_stream, .uni_stream = on_stream, .closed = on_conn_closed};

static void on_moved(struct conn *c, void *arg)
{
    ((struct offload *)c->arg)->draft.moves++;
}

static bool on_lossy(struct conn *c, void *arg)
{
    ((struct offload *)c->arg)->draft.lossy_rounds++;
    return false;
}

const struct quic_watch twin_watch = {.moved = on_moved, .lossy = on_lossy};

void twin_adopt(struct quic_task *t)
{
    struct offload *o = LIST_ENTRY(t, struct offload, adopt);
    struct conn *c = o->twin;

    conn_set_ops(c, &twin_conn_ops, o);
    LIST_FOREACH (it, tmp, &c->streams) {
        struct stream *s = LIST_ENTRY(it, struct stream, node);

        s->ops = &twin_stream_ops;
        ngtcp2_conn_set_stream_user_data(c->ng, s->id, s);
    }
    if (conn_join_endpoint(c) != ERR_OK)
        conn_drop(c, &(struct conn_end){.err = ERR_NOMEM});
}

/* ---- orders -------------------------------------------------------------*/

/* The proxy has checked the peer's limit. */
static void open_twin(struct stream_pair *p, bool is_uni)
{
    struct offload *o = p->offload;
    enum err e =
        is_uni ? conn_open_uni_stream(o->twin, &twin_stream_ops, p, &p->twin)
               : conn_open_stream(o->twin, &twin_stream_ops, p, &p->twin);

    o->twin_opened[is_uni]++;
    p->opened_ns = clock_mono_ns();
    if (e != ERR_OK)
        fail(o);
}

static void execute(struct stream_pair *p, const struct stream_orders *orders)
{
    struct stream *s = p->twin;

    /* ERR_CLOSED means that the peer has stopped the stream, which a report tells the proxy. */
    for (size_t i = 0; i < orders->pieces.len; i++) {
        const struct sendq_piece *piece = &orders->pieces.ring[i];

        if (stream_send(s, piece->bytes, piece->len, NULL, NULL) == ERR_NOMEM)
            fail(p->offload);
    }
    if (orders->credit > 0)
        (void)ngtcp2_conn_extend_max_stream_offset(s->c->ng, s->id,
                                                   orders->credit);
    if (orders->finish)
        stream_finish(s);
    if (orders->stop)
        stream_stop(s, orders->stop_code);
    if (orders->reset) {
        stream_reset(s, orders->reset_code);
        add_event(p, STREAM_DROPPED);
    }
}

/* Returns NULL if no stream has orders. */
static struct stream_pair *take_stream_orders(struct offload *o,
                                              struct stream_orders *out)
{
    struct stream_pair *p = NULL;
    struct list *node;

    pthread_mutex_lock(&o->lock);
    node = list_pop_front(&o->ordered);
    if (node != NULL) {
        p = LIST_ENTRY(node, struct stream_pair, ordered);
        *out = p->orders;
        p->orders = (struct stream_orders){0};
    }
    pthread_mutex_unlock(&o->lock);
    return p;
}

static void execute_all(struct offload *o, const struct conn_orders *orders)
{
    struct conn *c = o->twin;
    struct stream_orders next;
    struct stream_pair *p;

    while ((p = take_stream_orders(o, &next)) != NULL) {
        if (next.open != OPEN_NONE)
            open_twin(p, next.open == OPEN_UNI);
        if (p->twin != NULL)
            execute(p, &next);
        sendq_clear(&next.pieces);
    }
    ngtcp2_conn_extend_max_offset(c->ng, orders->credit);
    conn_set_keep_alive(c, orders->keep_alive_ms);
    conn_set_probe(c, orders->probe_ms);
    if (orders->move.udp != NULL)
        (void)conn_migrate(c, orders->move.udp, &orders->move.to,
                           orders->move.at_once);
    conn_touch(c);
    if (orders->drop)
        conn_drop(c, &(struct conn_end){.err = ERR_CLOSED});
    else if (orders->close)
        conn_close(c, o->proxy->close_code, o->proxy->close_reason);
}

void twin_take_orders(struct quic_task *t)
{
    struct offload *o = LIST_ENTRY(t, struct offload, take_orders);
    struct conn_orders orders;

    pthread_mutex_lock(&o->lock);
    orders = o->orders;
    o->orders.credit = 0;
    o->orders.move.udp = NULL;
    o->are_orders_posted = false;
    pthread_mutex_unlock(&o->lock);
    if (orders.is_last) {
        pthread_mutex_destroy(&o->lock);
        free(o);
    } else if (!o->draft.has_ended) {
        execute_all(o, &orders);
    }
}
