#include "server/logs/exchange.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/consumer_rules.h"
#include "base/feature_level.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/workers.h"
#include "quic/conn.h"
#include "quic/stream.h"
#include "server/logs/held.h"
#include "server/node/level.h"
#include "server/node/node.h"

#define DIAL_MS 4000
#define EXCHANGE_MS 20000
#define UNUSED_MS 2000 /* longer than the pause between two batches */
#define INCOMING_MAX 64
#define INCOMING_PER_PEER 20

/* The code for closing a connection or aborting a stream. */
#define CODE_REFUSED 1

/* One request and its response. A request of this node to itself has no stream. */
struct log_exchange {
    struct log_exchanges *home;
    struct list node, queued;
    struct node_id peer;
    log_exchange_fn *done; /* NULL: the peer sent the request */
    void *arg;
    uint64_t deadline_ms;
    bool awaits_proof; /* with cluster.secret, only a link proves membership */
    bool has_ended;    /* a pending dial or the worker still refers to it */
    struct dial *dial;
    struct stream *stream;
    struct buf request, response;
    enum err result; /* of the worker */
};

struct log_exchanges {
    struct node *node;
    struct list all;
    bool is_closing;
    bool has_dialled; /* a connection may be open */
    uint64_t held_max_bytes;

    struct list queue;            /* waiting for the worker */
    struct log_exchange *serving; /* on the worker, which then owns `held` */
    struct work work;
    struct held_logs held;
};

/* ---- members ------------------------------------------------------------*/

static bool is_unproven(const struct node *n, const struct node_id *id)
{
    return node_has_cluster(n) && core_is_unproven(peers_core(n->peers), id);
}

bool log_holder_is_available(struct node *n, const struct node_id *id)
{
    return n->quic != NULL && !node_id_equal(id, &n->key.id) &&
           node_is_online(n, id) && !node_is_consumer(n, id) &&
           (node_is_fellow_member(n, id) || is_unproven(n, id)) &&
           !node_level_is_below(n, id, FEATURE_LEVEL_FLEET);
}

/* Ephemeral members rank last, because they are expected to disappear. */
static uint64_t score_holder(const struct node *n, const struct node_id *sender,
                             const struct node_id *id)
{
    const struct cluster_member *m =
        n->cluster.now != NULL ? members_get(n->cluster.now->members, id)
                               : NULL;
    const struct node_id pair[2] = {*sender, *id};
    uint64_t score = m == NULL || !m->is_ephemeral;
    struct hash h;

    hash_bytes(pair, sizeof pair, &h);
    for (size_t i = 0; i < 7; i++)
        score = score << 8 | h.b[i];
    return score;
}

static int compare_ranks(const void *a, const void *b)
{
    const struct log_rank *x = a, *y = b;

    return (x->score < y->score) - (x->score > y->score);
}

enum err log_holders_rank(struct node *n, const struct node_id *sender,
                          struct log_rank **out, size_t *len)
{
    const struct peer *p;
    enum err e = ERR_OK;
    struct buf all;
    size_t it = 0;

    buf_init(&all, SIZE_MAX);
    while (e == ERR_OK && n->peers != NULL &&
           (p = peers_next(n->peers, &it)) != NULL) {
        struct log_rank r = {.id = p->id};

        if (node_id_equal(&p->id, sender) ||
            !log_holder_is_available(n, &p->id))
            continue;
        r.score = score_holder(n, sender, &p->id);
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

static struct log_exchange *new_exchange(struct log_exchanges *xs,
                                         const struct node_id *peer)
{
    struct log_exchange *x = calloc(1, sizeof *x);

    if (x == NULL)
        return NULL;
    x->home = xs;
    x->peer = *peer;
    x->deadline_ms = loop_now_ms(xs->node->loop) + EXCHANGE_MS;
    buf_init(&x->request, LOG_REQUEST_MAX);
    buf_init(&x->response, LOG_RESPONSE_MAX);
    list_push_back(&xs->all, &x->node);
    return x;
}

static void free_exchange(struct log_exchange *x)
{
    list_remove(&x->node);
    buf_clear(&x->request);
    buf_clear(&x->response);
    free(x);
}

/* May be repeated. Frees `x` as soon as no callback is pending. */
static void end_exchange(struct log_exchange *x, enum err e)
{
    struct log_message m;

    if (x->stream != NULL)
        stream_set_ops(x->stream, NULL, NULL);
    if (x->stream != NULL && e != ERR_OK) {
        stream_reset(x->stream, CODE_REFUSED);
        stream_stop(x->stream, CODE_REFUSED);
    }
    x->stream = NULL;
    list_remove(&x->queued);
    if (!x->has_ended && x->dial != NULL)
        quic_dial_cancel(x->dial);
    if (!x->has_ended && x->done != NULL) {
        if (e == ERR_OK &&
            !log_message_read((struct slice){x->response.ptr, x->response.len},
                              &m))
            e = ERR_PROTO;
        x->done(e, &x->peer, e == ERR_OK ? &m : NULL, x->arg);
    }
    x->has_ended = true;
    if (x->dial == NULL && x != x->home->serving)
        free_exchange(x);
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

/* ---- the worker ---------------------------------------------------------*/

static void serve_on_worker(struct work *w)
{
    struct log_exchanges *xs = LIST_ENTRY(w, struct log_exchanges, work);
    struct log_exchange *x = xs->serving;

    x->result = held_serve(&xs->held, &x->peer,
                           (struct slice){x->request.ptr, x->request.len},
                           &x->response);
}

static void serve_next(struct log_exchanges *xs)
{
    const char *secret = node_cluster_secret(xs->node);
    struct hash h;

    if (xs->serving != NULL || list_is_empty(&xs->queue))
        return;
    xs->serving =
        LIST_ENTRY(list_pop_front(&xs->queue), struct log_exchange, queued);
    /* Hashed twice, so that the file names reveal nothing else that derives from the secret. */
    hash_bytes(secret, strlen(secret), &h);
    hash_bytes(&(struct hash[2]){h, HASH_EMPTY}, 2 * sizeof h, &h);
    hash_format_short(&h, xs->held.cluster);
    xs->held.max_bytes = xs->held_max_bytes;
    /* The sender may have left while its request was queued. */
    xs->held.has_name =
        xs->node->cluster.now != NULL &&
        members_is_consumer(xs->node->cluster.now->members, &xs->serving->peer);
    snprintf(xs->held.name, sizeof xs->held.name, "%s",
             node_name_of(xs->node, &xs->serving->peer));
    workers_submit(xs->node->workers, &xs->work);
}

static void on_served(struct work *w)
{
    struct log_exchanges *xs = LIST_ENTRY(w, struct log_exchanges, work);
    struct log_exchange *x = xs->serving;
    enum err e = x->result;

    xs->serving = NULL;
    buf_clear(&x->request);
    /* A response that is being sent counts against the limits until its stream closes. */
    if (e == ERR_OK && x->stream != NULL)
        e = send_message(x->stream, &x->response);
    if (e != ERR_OK || x->stream == NULL)
        end_exchange(x, e);
    serve_next(xs);
}

static void queue_request(struct log_exchange *x)
{
    list_push_back(&x->home->queue, &x->queued);
    serve_next(x->home);
}

/* ---- streams ------------------------------------------------------------*/

/* Report and return true if the request is forbidden to its sender. */
static bool refuses_request(const struct log_exchange *x)
{
    struct node *n = x->home->node;
    uint8_t type = x->request.len > 0 ? x->request.ptr[0] : 0;

    if (!node_is_consumer(n, &x->peer) ||
        consumer_may_send(MESSAGES_LOGS, type))
        return false;
    node_refuse_consumer(n, &x->peer, CONSUMER_LOGS,
                         message_type_name(MESSAGES_LOGS, type));
    return true;
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct log_exchange *x = arg;
    struct buf *in = x->done != NULL ? &x->response : &x->request;
    enum err e = len > 0 ? buf_add(in, bytes, len) : ERR_OK;

    stream_consume(s, len);
    if (e != ERR_OK || (fin && x->done != NULL))
        end_exchange(x, e);
    else if (fin && refuses_request(x))
        end_exchange(x, ERR_ACCESS);
    else if (fin)
        queue_request(x);
}

static void on_aborted(struct stream *s, uint64_t code, void *arg)
{
    end_exchange(arg, ERR_REFUSED);
}

static void on_closed(struct stream *s, enum err e, void *arg)
{
    struct log_exchange *x = arg;

    x->stream = NULL;
    end_exchange(x, e != ERR_OK ? e : ERR_RESET);
}

static const struct stream_ops stream_ops = {.data = on_data,
                                             .reset = on_aborted,
                                             .stopped = on_aborted,
                                             .closed = on_closed};

static bool exceeds_limits(const struct log_exchanges *xs,
                           const struct node_id *peer)
{
    size_t total = 0, of_peer = 0;

    LIST_FOREACH (it, tmp, &xs->all) {
        const struct log_exchange *x =
            LIST_ENTRY(it, struct log_exchange, node);

        total += x->done == NULL;
        of_peer += x->done == NULL && node_id_equal(&x->peer, peer);
    }
    return total >= INCOMING_MAX || of_peer >= INCOMING_PER_PEER;
}

/* A stream that gets no callbacks is reset. */
static void on_stream(struct conn *c, struct stream *s, void *arg)
{
    struct node *n = arg;
    struct log_exchanges *xs = n->logs.arg;
    struct log_exchange *x = NULL;

    if (xs != NULL && node_is_fellow_member(n, conn_peer(c)) &&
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
    struct node *n = ((struct log_exchanges *)arg)->node;

    if (!node_is_fellow_member(n, conn_peer(c))) {
        conn_close(c, CODE_REFUSED, "not a member");
        return;
    }
    conn_set_keep_alive(c, 0);
    conn_set_ops(c, &ops, n);
}

/* ---- outgoing requests --------------------------------------------------*/

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct log_exchange *x = arg;

    x->dial = NULL;
    x->home->has_dialled |= c != NULL;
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

static enum err dial_peer(struct log_exchange *x)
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
    return quic_dial(n->quic, &x->peer, at.addrs, at.len, NODE_LOGS_ALPN,
                     DIAL_MS, on_dialled, x, &x->dial);
}

enum err log_exchange_start(struct log_exchanges *xs, const struct node_id *to,
                            const struct log_message *request,
                            log_exchange_fn *done, void *arg)
{
    struct log_exchange *x = xs->is_closing ? NULL : new_exchange(xs, to);
    enum err e;

    if (x == NULL)
        return xs->is_closing ? ERR_CLOSED : ERR_NOMEM;
    x->done = done;
    x->arg = arg;
    e = log_message_write(&x->request, request);
    if (e == ERR_OK && node_id_equal(to, &xs->node->key.id))
        queue_request(x);
    else if (e == ERR_OK)
        e = dial_peer(x);
    if (e != ERR_OK)
        free_exchange(x);
    return e;
}

/* ---- the module ---------------------------------------------------------*/

static void close_if_unused(struct conn *c, void *arg)
{
    struct log_exchanges *xs = arg;

    if (!conn_was_dialled(c) || strcmp(conn_alpn(c), NODE_LOGS_ALPN) != 0)
        return;
    if (conn_unused_ms(c) >= UNUSED_MS)
        conn_close(c, 0, "");
    else
        xs->has_dialled = true;
}

void log_exchanges_tick(struct log_exchanges *xs, uint64_t held_max_bytes)
{
    uint64_t now = loop_now_ms(xs->node->loop);

    xs->held_max_bytes = held_max_bytes;
    LIST_FOREACH (it, tmp, &xs->all) {
        struct log_exchange *x = LIST_ENTRY(it, struct log_exchange, node);
        enum err e = ERR_OK;

        if (x->has_ended)
            continue;
        if (now + (x->awaits_proof ? EXCHANGE_MS - DIAL_MS : 0) >=
            x->deadline_ms)
            e = ERR_TIMEOUT;
        else if (x->awaits_proof)
            e = dial_peer(x);
        if (e != ERR_OK)
            end_exchange(x, e);
    }
    if (xs->has_dialled && xs->node->quic != NULL) {
        xs->has_dialled = false;
        quic_each_conn(xs->node->quic, close_if_unused, xs);
    }
}

enum err log_exchanges_new(struct node *n, struct log_exchanges **out)
{
    struct log_exchanges *xs = calloc(1, sizeof *xs);

    if (xs == NULL)
        return ERR_NOMEM;
    xs->node = n;
    xs->held.data_dir = n->data_dir;
    xs->held_max_bytes = n->config->log_held_max_bytes;
    xs->work = (struct work){.run = serve_on_worker, .done = on_served};
    list_init(&xs->all);
    list_init(&xs->queue);
    n->logs = (struct node_calls){on_accepted, xs};
    *out = xs;
    return ERR_OK;
}

void log_exchanges_close(struct log_exchanges *xs)
{
    if (xs == NULL)
        return;
    xs->is_closing = true;
    xs->node->logs = (struct node_calls){0};
    LIST_FOREACH (it, tmp, &xs->all)
        end_exchange(LIST_ENTRY(it, struct log_exchange, node), ERR_CLOSED);
    while (!list_is_empty(&xs->all))
        loop_run_once(xs->node->loop, 100);
}

void log_exchanges_free(struct log_exchanges *xs)
{
    free(xs);
}
