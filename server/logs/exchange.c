#include "server/logs/exchange.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/consumer_rules.h"
#include "base/list.h"
#include "base/workers.h"
#include "server/logs/held.h"
#include "server/node/node.h"

/* An incoming request. */
struct log_request {
    struct list node;
    struct exchange *exchange;
    const struct node_id *peer;
    struct slice bytes;
    struct buf response;
    enum err result; /* of the worker */
};

/* An outgoing request. */
struct log_call {
    log_exchange_fn *done;
    void *arg;
};

struct log_exchanges {
    struct node *node;
    struct exchanges *exchanges;
    uint64_t held_max_bytes;

    struct list queue;           /* waiting for the worker */
    struct log_request *serving; /* on the worker, which then owns `held` */
    struct work work;
    struct held_logs held;
};

/* ---- incoming requests --------------------------------------------------*/

static void serve_on_worker(struct work *w)
{
    struct log_exchanges *xs = LIST_ENTRY(w, struct log_exchanges, work);
    struct log_request *r = xs->serving;

    r->result = held_serve(&xs->held, r->peer, r->bytes, &r->response);
}

static void end_request(struct log_request *r, enum err e)
{
    exchange_reply(r->exchange, e, &r->response);
    free(r);
}

/* Returns NULL if no sender waits. */
static struct log_request *pop_request(struct log_exchanges *xs)
{
    while (!list_is_empty(&xs->queue)) {
        struct log_request *r =
            LIST_ENTRY(list_pop_front(&xs->queue), struct log_request, node);

        if (!exchange_has_ended(r->exchange))
            return r;
        end_request(r, ERR_CANCELLED);
    }
    return NULL;
}

static void serve_next(struct log_exchanges *xs)
{
    const char *secret = node_cluster_secret(xs->node);
    struct hash h;

    if (xs->serving != NULL || (xs->serving = pop_request(xs)) == NULL)
        return;
    /* Hashed twice, so that the file names reveal nothing else that derives from the secret. */
    hash_bytes(secret, strlen(secret), &h);
    hash_bytes(&(struct hash[2]){h, HASH_EMPTY}, 2 * sizeof h, &h);
    hash_format_short(&h, xs->held.cluster);
    xs->held.max_bytes = xs->held_max_bytes;
    /* The sender may have left while its request was queued. */
    xs->held.has_name =
        xs->node->cluster.now != NULL &&
        members_is_consumer(xs->node->cluster.now->members, xs->serving->peer);
    snprintf(xs->held.name, sizeof xs->held.name, "%s",
             node_name_of(xs->node, xs->serving->peer));
    workers_submit(xs->node->workers, &xs->work);
}

static void on_served(struct work *w)
{
    struct log_exchanges *xs = LIST_ENTRY(w, struct log_exchanges, work);
    struct log_request *r = xs->serving;

    xs->serving = NULL;
    end_request(r, r->result);
    serve_next(xs);
}

/* Report and return true if the request is forbidden to its sender. */
static bool refuses_request(struct node *n, const struct node_id *peer,
                            struct slice request)
{
    uint8_t type = request.len > 0 ? request.ptr[0] : 0;

    if (node_id_equal(peer, &n->key.id) || !node_is_consumer(n, peer) ||
        consumer_may_send(MESSAGES_LOGS, type))
        return false;
    node_refuse_consumer(n, peer, CONSUMER_LOGS,
                         message_type_name(MESSAGES_LOGS, type));
    return true;
}

static void queue_request(struct exchange *x, const struct node_id *peer,
                          struct slice request, void *arg)
{
    struct log_exchanges *xs = arg;
    bool is_refused = refuses_request(xs->node, peer, request);
    struct log_request *r = is_refused ? NULL : malloc(sizeof *r);

    if (r == NULL) {
        exchange_reply(x, is_refused ? ERR_ACCESS : ERR_NOMEM, NULL);
        return;
    }
    *r = (struct log_request){.exchange = x, .peer = peer, .bytes = request};
    buf_init(&r->response, LOG_RESPONSE_MAX);
    list_push_back(&xs->queue, &r->node);
    serve_next(xs);
}

/* ---- outgoing requests --------------------------------------------------*/

static void on_response(enum err e, const struct node_id *peer,
                        struct slice response, void *arg)
{
    struct log_call *call = arg;
    struct log_message m;

    if (e == ERR_UNSUPPORTED)
        e = ERR_REFUSED;
    if (e == ERR_OK && !log_message_read(response, &m))
        e = ERR_PROTO;
    call->done(e, peer, e == ERR_OK ? &m : NULL, call->arg);
    free(call);
}

enum err log_exchange_start(struct log_exchanges *xs, const struct node_id *to,
                            const struct log_message *request,
                            log_exchange_fn *done, void *arg)
{
    struct log_call *call = malloc(sizeof *call);
    struct buf bytes;
    enum err e;

    if (call == NULL)
        return ERR_NOMEM;
    *call = (struct log_call){done, arg};
    buf_init(&bytes, LOG_REQUEST_MAX);
    e = log_message_write(&bytes, request);
    if (e == ERR_OK)
        e = exchange_start(xs->exchanges, to, &bytes, on_response, call);
    buf_clear(&bytes);
    if (e != ERR_OK)
        free(call);
    return e;
}

/* ---- the module ---------------------------------------------------------*/

void log_exchanges_tick(struct log_exchanges *xs, uint64_t held_max_bytes)
{
    xs->held_max_bytes = held_max_bytes;
    exchanges_tick(xs->exchanges);
}

enum err log_exchanges_new(struct node *n, struct log_exchanges **out)
{
    static const struct exchange_protocol protocol = {
        .alpn = NODE_LOGS_ALPN,
        .request_max = LOG_REQUEST_MAX,
        .response_max = LOG_RESPONSE_MAX,
        .timeout_ms = 20000,
        .serve = queue_request};
    struct log_exchanges *xs = calloc(1, sizeof *xs);

    if (xs == NULL ||
        exchanges_new(n, &n->logs, &protocol, xs, &xs->exchanges) != ERR_OK) {
        free(xs);
        return ERR_NOMEM;
    }
    xs->node = n;
    xs->held.data_dir = n->data_dir;
    xs->held_max_bytes = n->config->log_held_max_bytes;
    xs->work = (struct work){.run = serve_on_worker, .done = on_served};
    list_init(&xs->queue);
    *out = xs;
    return ERR_OK;
}

void log_exchanges_close(struct log_exchanges *xs)
{
    if (xs != NULL)
        exchanges_close(xs->exchanges);
}

void log_exchanges_free(struct log_exchanges *xs)
{
    if (xs != NULL)
        exchanges_free(xs->exchanges);
    free(xs);
}
