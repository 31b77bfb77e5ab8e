#include "server/node/exchange.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "peers/leaves.h"
#include "quic/conn.h"
#include "quic/overload.h"
#include "quic/stream.h"
#include "server/node/node.h"

#define DIAL_MS 4000
#define UNUSED_MS 2000 /* longer than the pause between repeated requests */
#define INCOMING_MAX 64
#define INCOMING_PER_PEER 20

/* The code for closing a connection or aborting a stream. */
#define CODE_REFUSED 1

/* One request and its response. A request of this node to itself has no stream. */
struct exchange {
    struct exchanges *home;
    struct list node;
    struct node_id peer;
    exchange_fn *done; /* NULL: the peer sent the request */
    void *arg;
    uint64_t started_ms;
    bool awaits_proof; /* with cluster.secret, only a link proves membership */
    bool is_served;    /* exchange_reply() is due */
    bool has_ended;    /* a pending dial or reply still refers to it */
    struct dial *dial;
    struct stream *stream;
    struct buf request, response;
};

struct exchanges {
    struct node *node;
    struct node_calls *calls;
    const struct exchange_protocol *protocol;
    void *arg;
    struct list all;
    bool is_closing;
    bool has_dialled;  /* a connection may be open */
    uint64_t sweep_ms; /* none of them can be unused before this time */
};

/* ---- members ------------------------------------------------------------*/

static bool is_unproven(const struct node *n, const struct node_id *id)
{
    return node_has_cluster(n) && core_is_unproven(peers_core(n->peers), id);
}

bool exchange_is_available(struct node *n, const struct node_id *id)
{
    return n->quic != NULL && !node_id_equal(id, &n->key.id) &&
           node_is_online(n, id) && !node_is_consumer(n, id) &&
           (node_is_fellow_member(n, id) || is_unproven(n, id));
}

static int compare_ranks(const void *a, const void *b)
{
    const struct member_rank *x = a, *y = b;

    return (x->score < y->score) - (x->score > y->score);
}

enum err exchange_rank_members(struct node *n, const struct node_id *sender,
                               struct member_rank **out, size_t *len)
{
    const struct peer *p;
    enum err e = ERR_OK;
    struct buf all;
    size_t it = 0;

    buf_init(&all, SIZE_MAX);
    while (e == ERR_OK && n->peers != NULL &&
           (p = peers_next(n->peers, &it)) != NULL) {
        struct member_rank r = {.id = p->id};

        if (node_id_equal(&p->id, sender) || !exchange_is_available(n, &p->id))
            continue;
        r.score = upstream_score(
            n->cluster.now != NULL ? n->cluster.now->members : NULL, sender,
            &p->id);
        e = buf_add(&all, &r, sizeof r);
    }
    if (e != ERR_OK) {
        buf_clear(&all);
        return e;
    }
    *out = (void *)all.ptr;
    *len = all.len / sizeof **out;
    if (*len > 0)
        qsort(*out, *len, sizeof **out, compare_ranks);
    return ERR_OK;
}

/* ---- an exchange --------------------------------------------------------*/

static struct exchange *new_exchange(struct exchanges *xs,
                                     const struct node_id *peer)
{
    struct exchange *x = calloc(1, sizeof *x);

    if (x == NULL)
        return NULL;
    x->home = xs;
    x->peer = *peer;
    x->started_ms = loop_now_ms(xs->node->loop);
    buf_init(&x->request, xs->protocol->request_max);
    buf_init(&x->response, xs->protocol->response_max);
    list_push_back(&xs->all, &x->node);
    return x;
}

static void free_exchange(struct exchange *x)
{
    list_remove(&x->node);
    buf_clear(&x->request);
    buf_clear(&x->response);
    free(x);
}

/* May be repeated. Frees `x` as soon as no callback is pending. */
static void end_exchange(struct exchange *x, enum err e)
{
    if (x->stream != NULL)
        stream_set_ops(x->stream, NULL, NULL);
    if (x->stream != NULL && e != ERR_OK) {
        stream_reset(x->stream, CODE_REFUSED);
        stream_stop(x->stream, CODE_REFUSED);
    }
    x->stream = NULL;
    if (!x->has_ended && x->dial != NULL)
        quic_dial_cancel(x->dial);
    if (!x->has_ended && x->done != NULL)
        x->done(e, &x->peer, (struct slice){x->response.ptr, x->response.len},
                x->arg);
    x->has_ended = true;
    if (x->dial == NULL && !x->is_served)
        free_exchange(x);
}

static void move_bytes(struct buf *to, struct buf *from)
{
    *to = *from;
    buf_init(from, 0);
}

/* The stream takes the bytes of `b`. */
static enum err send_message(struct stream *s, struct buf *b)
{
    enum err e = stream_send(s, b->ptr, b->len, free, b->ptr);

    if (e == ERR_OK) {
        buf_init(b, 0);
        stream_finish(s);
    }
    return e;
}

/* ---- serving ------------------------------------------------------------*/

static void serve_request(struct exchange *x)
{
    x->is_served = true;
    x->home->protocol->serve(x, &x->peer,
                             (struct slice){x->request.ptr, x->request.len},
                             x->home->arg);
}

bool exchange_has_ended(const struct exchange *x)
{
    return x->has_ended;
}

void exchange_reply(struct exchange *x, enum err e, struct buf *response)
{
    assert(x->is_served && (e != ERR_OK || response != NULL));
    x->is_served = false;
    buf_clear(&x->request);
    if (response != NULL)
        move_bytes(&x->response, response);
    /* A response that is being sent counts against the limits until its stream closes. */
    if (e == ERR_OK && x->stream != NULL)
        e = send_message(x->stream, &x->response);
    if (e != ERR_OK || x->stream == NULL)
        end_exchange(x, e);
}

/* ---- streams ------------------------------------------------------------*/

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct exchange *x = arg;
    struct buf *in = x->done != NULL ? &x->response : &x->request;
    enum err e = len > 0 ? buf_add(in, bytes, len) : ERR_OK;

    stream_consume(s, len);
    if (e != ERR_OK || (fin && x->done != NULL))
        end_exchange(x, e);
    else if (fin)
        serve_request(x);
}

static void on_aborted(struct stream *s, uint64_t code, void *arg)
{
    end_exchange(arg, ERR_REFUSED);
}

static void on_closed(struct stream *s, enum err e, void *arg)
{
    struct exchange *x = arg;

    x->stream = NULL;
    end_exchange(x, e != ERR_OK ? e : ERR_RESET);
}

static const struct stream_ops stream_ops = {.data = on_data,
                                             .reset = on_aborted,
                                             .stopped = on_aborted,
                                             .closed = on_closed};

static bool exceeds_limits(const struct exchanges *xs,
                           const struct node_id *peer)
{
    size_t total = 0, of_peer = 0;

    LIST_FOREACH (it, tmp, &xs->all) {
        const struct exchange *x = LIST_ENTRY(it, struct exchange, node);

        total += x->done == NULL;
        of_peer += x->done == NULL && node_id_equal(&x->peer, peer);
    }
    /* Every member may have one request, because a whole fleet can report at once. */
    return (total >= INCOMING_MAX && of_peer > 0) ||
           of_peer >= INCOMING_PER_PEER;
}

/* A stream that gets no callbacks is reset. */
static void on_stream(struct conn *c, struct stream *s, void *arg)
{
    struct exchanges *xs = ((struct node_calls *)arg)->arg;
    struct exchange *x = NULL;

    if (xs != NULL && node_is_fellow_member(xs->node, conn_peer(c)) &&
        !exceeds_limits(xs, conn_peer(c)))
        x = new_exchange(xs, conn_peer(c));
    if (x == NULL)
        return;
    x->stream = s;
    stream_set_ops(s, &stream_ops, x);
}

static void on_accepted(struct conn *c, void *arg)
{
    static const struct conn_ops ops = {.stream = on_stream};
    struct exchanges *xs = arg;

    if (!node_is_fellow_member(xs->node, conn_peer(c))) {
        conn_close(c, CODE_REFUSED, "not a member");
        return;
    }
    conn_set_keep_alive(c, 0);
    conn_set_ops(c, &ops, xs->calls); /* the connection may outlast `xs` */
}

/* ---- outgoing requests --------------------------------------------------*/

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct exchange *x = arg;

    x->dial = NULL;
    x->home->has_dialled |= c != NULL;
    if (e == ERR_REFUSED)
        e = ERR_UNSUPPORTED;
    if (e == ERR_OK && x->has_ended)
        e = ERR_CANCELLED;
    if (e == ERR_OK)
        e = conn_open_stream(c, &stream_ops, x, &x->stream);
    if (e == ERR_OK)
        e = send_message(x->stream, &x->request);
    conn_unref(c);
    if (e != ERR_OK)
        end_exchange(x, e);
}

static enum err dial_peer(struct exchange *x)
{
    struct node *n = x->home->node;
    struct node_addr at;

    if (n->quic == NULL)
        return ERR_CLOSED;
    x->awaits_proof = is_unproven(n, &x->peer);
    if (x->awaits_proof) {
        peers_reach(n->peers, &x->peer);
        return ERR_OK;
    }
    if (!node_is_fellow_member(n, &x->peer))
        return ERR_ACCESS;
    node_addr_init(&at, &x->peer);
    (void)peers_find(n->peers, &x->peer, &at);
    return quic_dial(n->quic, &x->peer, at.addrs, at.len,
                     x->home->protocol->alpn, DIAL_MS, on_dialled, x, &x->dial);
}

enum err exchange_start(struct exchanges *xs, const struct node_id *to,
                        struct buf *request, exchange_fn *done, void *arg)
{
    struct exchange *x = xs->is_closing ? NULL : new_exchange(xs, to);
    enum err e;

    if (x == NULL) {
        buf_clear(request);
        return xs->is_closing ? ERR_CLOSED : ERR_NOMEM;
    }
    x->done = done;
    x->arg = arg;
    move_bytes(&x->request, request);
    if (node_id_equal(to, &xs->node->key.id)) {
        serve_request(x);
        return ERR_OK;
    }
    e = dial_peer(x);
    if (e != ERR_OK)
        free_exchange(x);
    return e;
}

/* ---- the module ---------------------------------------------------------*/

static void close_if_unused(struct conn *c, void *arg)
{
    struct exchanges *xs = arg;
    uint64_t left_ms, due_ms;

    if (!conn_was_dialled(c) || strcmp(conn_alpn(c), xs->protocol->alpn) != 0)
        return;
    left_ms = sub_or_zero(max_u64(UNUSED_MS, xs->protocol->idle_ms),
                          conn_unused_ms(c));
    if (left_ms == 0) {
        conn_close(c, 0, "");
        return;
    }
    due_ms = loop_now_ms(xs->node->loop) + left_ms;
    xs->sweep_ms = xs->has_dialled ? min_u64(xs->sweep_ms, due_ms) : due_ms;
    xs->has_dialled = true;
}

void exchanges_tick(struct exchanges *xs)
{
    uint64_t now = loop_now_ms(xs->node->loop);

    LIST_FOREACH (it, tmp, &xs->all) {
        struct exchange *x = LIST_ENTRY(it, struct exchange, node);
        enum err e = ERR_OK;

        if (x->has_ended)
            continue;
        if (now - x->started_ms >=
            (x->awaits_proof ? DIAL_MS : xs->protocol->timeout_ms) +
                overload_grace_ms(xs->node->quic))
            e = ERR_TIMEOUT;
        else if (x->awaits_proof)
            e = dial_peer(x);
        if (e != ERR_OK)
            end_exchange(x, e);
    }
    /* A light consumer uses the same few members again; p2p/peers closes what stays unused. */
    if (xs->has_dialled && now >= xs->sweep_ms && xs->node->quic != NULL &&
        !quic_is_behind(xs->node->quic) &&
        !node_is_light(xs->node, &xs->node->key.id)) {
        xs->has_dialled = false;
        quic_each_conn(xs->node->quic, close_if_unused, xs);
    }
}

enum err exchanges_new(struct node *n, struct node_calls *calls,
                       const struct exchange_protocol *protocol, void *arg,
                       struct exchanges **out)
{
    struct exchanges *xs = calloc(1, sizeof *xs);

    if (xs == NULL)
        return ERR_NOMEM;
    xs->node = n;
    xs->calls = calls;
    xs->protocol = protocol;
    xs->arg = arg;
    list_init(&xs->all);
    *calls = (struct node_calls){on_accepted, xs};
    *out = xs;
    return ERR_OK;
}

void exchanges_close(struct exchanges *xs)
{
    if (xs == NULL)
        return;
    xs->is_closing = true;
    *xs->calls = (struct node_calls){0};
    LIST_FOREACH (it, tmp, &xs->all)
        end_exchange(LIST_ENTRY(it, struct exchange, node), ERR_CLOSED);
    while (!list_is_empty(&xs->all))
        loop_run_once(xs->node->loop, 100);
}

void exchanges_free(struct exchanges *xs)
{
    free(xs);
}
