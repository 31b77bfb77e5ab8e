/* Decides when a connection moves to a transport thread, and splits it into proxy and twin. */
#include "quic/offload.h"

#include <assert.h>
#include <stdlib.h>

#define BUSY_WINDOW_MS 500
#define FAST_WINDOW_MS 125
#define GAUGE_HOLD_MS 1000
#define ACTIVE_BYTES 16384 /* in one report; more than PINGs and requests */
/* A connection moves after it has carried this fraction of a second's cfg.thread_rate. */
#define PROVEN_DIVISOR 32

/* The gauge is high for a while after `enough` bytes within one window. */
static void gauge_add(struct rate_gauge *g, uint64_t bytes, uint64_t enough,
                      uint64_t window_ms, uint64_t now_ms)
{
    if (now_ms >= g->since_ms + window_ms) {
        g->since_ms = now_ms;
        g->bytes = 0;
    }
    g->bytes += bytes;
    if (g->bytes >= enough)
        g->high_until_ms = now_ms + GAUGE_HOLD_MS;
}

void offload_measure(struct conn *c)
{
    struct quic *q = c->q;
    uint64_t now_ms = loop_now_ms(q->loop), rate = q->cfg.thread_rate;
    uint64_t bytes = c->bytes_rx + c->bytes_tx - c->measured_bytes;

    c->measured_bytes += bytes;
    gauge_add(&q->bulk, bytes, rate * BUSY_WINDOW_MS / 1000, BUSY_WINDOW_MS,
              now_ms);
    if (c->offload == NULL)
        return;
    /* Eight times the rate, which by default exceeds Gigabit Ethernet. One thread fills a slower
     * link, and further connections would only take bandwidth from its other users. */
    gauge_add(&c->offload->gauge, bytes, rate, FAST_WINDOW_MS, now_ms);
    if (bytes >= ACTIVE_BYTES)
        c->offload->active_ms = now_ms;
}

bool conn_is_offloaded(const struct conn *c)
{
    return c->offload != NULL;
}

size_t conn_parallelism(const struct conn *c)
{
    return c->offload != NULL &&
                   loop_now_ms(c->q->loop) < c->offload->gauge.high_until_ms
               ? c->q->cfg.threads
               : 1;
}

struct stream_pair *stream_pair_new(struct offload *o, struct stream *proxy)
{
    struct stream_pair *p = calloc(1, sizeof *p);

    if (p == NULL)
        return NULL;
    p->offload = o;
    p->proxy = proxy;
    p->wants_runs = proxy->ops != NULL && proxy->ops->run != NULL;
    list_init(&p->report.runs);
    proxy->pair = p;
    return p;
}

/* ---- the steps that can fail --------------------------------------------*/

static enum err prepare_stream(struct offload *o, struct stream *s)
{
    struct stream_pair *p = stream_pair_new(o, s);

    if (p == NULL || (p->twin = malloc(sizeof *p->twin)) == NULL)
        return ERR_NOMEM;
    *p->twin = (struct stream){.c = o->twin,
                               .id = s->id,
                               .arg = p,
                               .rx_dropped = s->rx_dropped,
                               .fin_queued = s->fin_queued,
                               .fin_sent = s->fin_sent,
                               .tx_closed = s->tx_closed,
                               .low = s->low};
    return sendq_borrow(&s->out, &p->twin->out);
}

/* The routes must exist before the loop forgets the ids, or it would send a stateless reset. */
static enum err prepare(struct offload *o)
{
    struct conn *c = o->proxy;
    enum err e = ERR_OK;

    o->twin = malloc(sizeof *o->twin);
    if (o->twin == NULL)
        return ERR_NOMEM;
    LIST_FOREACH (it, tmp, &c->streams)
        if (e == ERR_OK)
            e = prepare_stream(o, LIST_ENTRY(it, struct stream, node));
    for (size_t i = 0; e == ERR_OK && i < c->cids_len; i++)
        e = thread_add_route(o->thread,
                             quic_cid_key(c->cids[i].data, c->cids[i].datalen));
    return e;
}

static void undo_prepare(struct offload *o)
{
    struct conn *c = o->proxy;

    for (size_t i = 0; i < c->cids_len; i++)
        thread_remove_route(o->thread,
                            quic_cid_key(c->cids[i].data, c->cids[i].datalen));
    LIST_FOREACH (it, tmp, &c->streams) {
        struct stream *s = LIST_ENTRY(it, struct stream, node);

        if (s->pair != NULL && s->pair->twin != NULL) {
            sendq_clear(&s->pair->twin->out);
            free(s->pair->twin);
        }
        free(s->pair);
        s->pair = NULL;
    }
    free(o->twin);
}

/* ---- the move -----------------------------------------------------------*/

/* The twin is a copy, except for what ties a connection to its endpoint and its user. */
static void fill_twin(struct offload *o)
{
    struct conn *twin = o->twin;

    *twin = *o->proxy;
    twin->refs = 1;
    twin->steering = NULL;
    twin->q = o->thread->q;
    twin->node = twin->of_peer = twin->dirty = (struct list){0};
    twin->expiry = (struct expiry){0};
    twin->counted_ip = twin->is_exempt = false;
    conn_init_lists(twin);
    LIST_FOREACH (it, tmp, &o->proxy->streams) {
        struct stream *s = LIST_ENTRY(it, struct stream, node);

        list_push_back(&twin->streams, &s->pair->twin->node);
        if (list_is_linked(&s->turn))
            list_push_back(&twin->sending, &s->pair->twin->turn);
        list_remove(&s->turn);
    }
}

static void become_proxy(struct conn *c, struct offload *o)
{
    while (c->cids_len > 0)
        quic_remove_cid(c->q, &c->cids[--c->cids_len]);
    while (c->tokens_len > 0)
        quic_remove_token(c, c->tokens[0]);
    expiry_set(&c->q->expiries, &c->expiry, EXPIRY_NEVER);
    c->last.remote = o->known.remote;
    c->lost_before = o->known.stats.packets_lost;
    c->ng = NULL;
    c->tls = NULL;
    c->twin = o->twin;
    c->offload = o;
    c->q->offloaded_len++;
}

/* Without memory, the connection stays on the loop. */
static void move_to(struct conn *c, struct quic_thread *t)
{
    struct offload *o = malloc(sizeof *o);

    assert(list_is_empty(&c->actions) && c->attempt == NULL);
    if (o == NULL)
        return;
    *o = (struct offload){.thread = t,
                          .proxy = c,
                          .adopt.run = twin_adopt,
                          .take_orders.run = twin_take_orders,
                          .take_report.run = proxy_take_report,
                          .active_ms = loop_now_ms(c->q->loop)};
    if (prepare(o) != ERR_OK) {
        undo_prepare(o);
        free(o);
        return;
    }
    pthread_mutex_init(&o->lock, NULL);
    list_init(&o->ordered);
    list_init(&o->reported);
    fill_twin(o);
    twin_describe(o);
    o->known = o->draft;
    become_proxy(c, o);
    mailbox_post(t->inbox, &o->adopt.mail);
}

/* move.c must be able to return a connection to the relay circuit by which it was dialled. */
static bool needs_relay(const struct conn *c)
{
    return conn_uses_detour(c) || quic_detour_id(&c->detour) != NULL;
}

/* The rate is that of the whole endpoint, because many slow connections also saturate the loop. */
void offload_consider(struct conn *c)
{
    struct quic *q = c->q;
    struct quic_thread *t;

    offload_measure(c);
    if (loop_now_ms(q->loop) >= q->bulk.high_until_ms ||
        c->measured_bytes < q->cfg.thread_rate / PROVEN_DIVISOR ||
        !conn_is_open(c) || !list_is_empty(&c->actions) || q->closing ||
        needs_relay(c))
        return;
    t = threads_choose(q->threads);
    if (t != NULL)
        move_to(c, t);
}
