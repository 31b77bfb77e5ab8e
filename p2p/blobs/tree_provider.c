/* One answer:
 *
 *     read the request -> look up the blob -> a worker reads the parents,
 *                                             or hashes the blocks -> send
 *
 * The parents are compared with the root before they are sent, so damage on this disk
 * is not taken for a lie. An answer has ANSWER_STALL_MS for all of it. */
#include "blobs/tree_provider.h"

#include <assert.h>
#include <stdlib.h>

#include "base/list.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/workers.h"
#include "blobs/answer.h"
#include "blobs/blobs_limits.h"
#include "blobs/tree_wire.h"
#include "limits/limits.h"
#include "quic/conn.h"
#include "quic/stream.h"
#include "store/store.h"

struct tree_provider {
    struct provider_config cfg;
    struct list running; /* answers that have a request and a place */
    struct list waiting; /* for a place, in order */
    size_t running_len, waiting_len;
    struct defer next;
};

struct tree_answer {
    struct list node; /* in `running` or `waiting` */
    bool is_waiting;
    struct tree_provider *provider;
    struct stream *stream; /* NULL: closed */
    struct node_id peer;
    struct timer *timer;
    struct buf bytes; /* of the request, then of the answer */
    struct tree_request request;
    struct blob *blob; /* own reference */
    struct work work;
    bool is_undecided; /* provider_config.may_read has returned ERR_AGAIN */
    bool is_busy;      /* the store or a worker has it */
    enum err err;      /* of the worker */
};

/* ---- the end ------------------------------------------------------------*/

static void give_place(struct tree_answer *a);

static void stop_waiting(struct tree_answer *a)
{
    if (!a->is_waiting)
        return;
    a->is_waiting = false;
    list_remove(&a->node);
    a->provider->waiting_len--;
}

static void run_waiting(struct defer *d)
{
    struct tree_provider *p = LIST_ENTRY(d, struct tree_provider, next);

    while (p->waiting_len > 0 && p->running_len < TREE_ANSWERS_MAX)
        give_place(LIST_ENTRY(p->waiting.next, struct tree_answer, node));
}

static void free_if_over(struct tree_answer *a)
{
    if (a->stream != NULL || a->is_busy)
        return;
    stop_waiting(a);
    if (a->provider->waiting_len > 0)
        loop_defer(a->provider->cfg.loop, &a->provider->next);
    a->provider->running_len -= list_is_linked(&a->node);
    list_remove(&a->node);
    timer_free(a->timer);
    buf_clear(&a->bytes);
    blob_unref(a->blob);
    free(a);
}

static void refuse(struct tree_answer *a, uint64_t code)
{
    stop_waiting(a);
    a->is_undecided = false;
    if (a->stream == NULL)
        return;
    stream_stop(a->stream, 0);
    stream_reset(a->stream, code);
}

static void on_timer(struct timer *t, void *arg)
{
    struct tree_answer *a = arg;

    a->provider->cfg.stats->requests_limited++;
    refuse(a, ANSWER_LIMIT);
}

/* ---- sending ------------------------------------------------------------*/

/* Nothing waits for it. */
static void on_turn(void *arg)
{
}

/* Trees are small, so they do not wait for a speed limit; but what follows does. */
static void charge_limits(struct tree_answer *a, size_t bytes)
{
    struct limit_flow flow = {0};
    struct addr remote;

    conn_remote(stream_conn(a->stream), &remote);
    if (limit_flow_open(a->provider->cfg.limits, &flow, LIMIT_UP, &a->peer,
                        &remote, NULL, on_turn, NULL) != ERR_OK)
        return;
    limit_charge(&flow, bytes);
    limit_flow_close(&flow);
}

static void send_answer(struct tree_answer *a)
{
    struct buf *b = &a->bytes;

    if (b->len > 0) {
        charge_limits(a, b->len);
        a->provider->cfg.stats->bytes_wire_tx += b->len;
        if (stream_send(a->stream, b->ptr, b->len, free, b->ptr) == ERR_OK)
            *b = (struct buf){0};
    }
    stream_finish(a->stream);
}

static void finish_answer(struct tree_answer *a, enum err e)
{
    a->is_busy = false;
    --*a->provider->cfg.works;
    if (a->stream == NULL) {
        free_if_over(a);
        return;
    }
    a->provider->cfg.stats->requests_not_found += e == ERR_NOT_FOUND;
    if (e == ERR_OK || e == ERR_NOT_FOUND || e == ERR_INVALID) {
        send_answer(a);
        return;
    }
    log_warn(LOG_BLOBS, "serve a hash tree or block list: %s", err_text(e));
    refuse(a, ANSWER_BROKEN);
}

/* ---- reading the tree ---------------------------------------------------*/

static enum err read_end(struct tree_answer *a, const struct tree_view *tree)
{
    const uint8_t *data = blob_data(a->blob);
    uint64_t last = tree_groups(tree->size) - 1;
    enum err e;

    if (data == NULL || !blob_has_groups(a->blob, last, last + 1))
        return ERR_NOT_FOUND;
    e = buf_add_u64le(&a->bytes, tree->size);
    if (e == ERR_OK)
        e = tree_end_read(tree, data + last * TREE_GROUP, &a->bytes);
    if (e != ERR_OK)
        a->bytes.len = 0;
    return e;
}

/* Up to the first part that is not known, or does not fit. */
static enum err read_parts(struct tree_answer *a, const struct tree_view *tree)
{
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < a->request.len; i++)
        e = tree_part_read(tree, &a->request.parts[i], &a->bytes);
    return e == ERR_TOO_LARGE ? ERR_OK : e;
}

static void run_work(struct work *w)
{
    struct tree_answer *a = LIST_ENTRY(w, struct tree_answer, work);
    struct tree_view tree = {.root = a->request.hash};
    bool is_proven = false;

    tree.size = blob_size(a->blob, &is_proven);
    tree.outboard = blob_outboard(a->blob);
    if (!is_proven || (tree.outboard == NULL && tree.size > TREE_GROUP))
        a->err = ERR_NOT_FOUND;
    else if (a->request.kind == TREE_REQUEST_END)
        a->err = read_end(a, &tree);
    else if (a->request.groups_len > 0)
        a->err = block_list_write(a->blob, a->request.format, a->request.groups,
                                  a->request.groups_len, &a->bytes);
    else
        a->err = read_parts(a, &tree);
}

static void on_worked(struct work *w)
{
    struct tree_answer *a = LIST_ENTRY(w, struct tree_answer, work);

    finish_answer(a, a->err);
}

static void on_blob(enum err e, struct blob *b, void *arg)
{
    struct tree_answer *a = arg;

    a->blob = b;
    if (e != ERR_OK || a->stream == NULL) {
        finish_answer(a, e);
        return;
    }
    a->work = (struct work){.run = run_work, .done = on_worked};
    workers_submit(a->provider->cfg.workers, &a->work);
}

/* ---- the request --------------------------------------------------------*/

static bool has_room(const struct tree_answer *a)
{
    const struct tree_provider *p = a->provider;
    size_t of_peer = 0;

    LIST_FOREACH (it, tmp, &p->running)
        of_peer += node_id_equal(
            &LIST_ENTRY(it, struct tree_answer, node)->peer, &a->peer);
    LIST_FOREACH (it, tmp, &p->waiting)
        of_peer += node_id_equal(
            &LIST_ENTRY(it, struct tree_answer, node)->peer, &a->peer);
    return p->waiting_len < ANSWERS_MAX_WAITING &&
           of_peer < TREE_ANSWERS_MAX_PER_PEER;
}

static void run_answer(struct tree_answer *a)
{
    struct tree_provider *p = a->provider;

    buf_clear(&a->bytes);
    buf_init(&a->bytes, TREE_ANSWER_MAX);
    timer_start(a->timer, ANSWER_STALL_MS);
    a->is_busy = true;
    ++*p->cfg.works;
    store_get(p->cfg.store, &a->request.hash, on_blob, a);
}

static void admit_request(struct tree_answer *a)
{
    const struct provider_config *cfg = &a->provider->cfg;
    enum err e =
        cfg->may_read(&a->peer, &a->request.hash, false, cfg->may_read_arg);

    a->is_undecided = e == ERR_AGAIN;
    if (a->is_undecided)
        return;
    cfg->stats->requests_refused += e != ERR_OK && e != ERR_CLOSED;
    if (e == ERR_OK)
        run_answer(a);
    else if (e == ERR_NOT_FOUND || e == ERR_CLOSED)
        stream_finish(a->stream);
    else
        refuse(a, ANSWER_REFUSED);
}

static void give_place(struct tree_answer *a)
{
    stop_waiting(a);
    list_push_back(&a->provider->running, &a->node);
    a->provider->running_len++;
    admit_request(a);
}

void tree_provider_resume(struct tree_provider *p)
{
    LIST_FOREACH (it, tmp, &p->running) {
        struct tree_answer *a = LIST_ENTRY(it, struct tree_answer, node);

        if (a->is_undecided)
            admit_request(a);
    }
}

static void on_request(struct tree_answer *a)
{
    struct tree_provider *p = a->provider;

    if (tree_request_read(a->bytes.ptr, a->bytes.len, &a->request) != ERR_OK) {
        p->cfg.stats->requests_bad++;
        refuse(a, ANSWER_REFUSED);
        return;
    }
    p->cfg.stats->requests_rx++;
    if (!has_room(a)) {
        p->cfg.stats->requests_limited++;
        refuse(a, ANSWER_LIMIT);
        return;
    }
    /* A getter that is refused would fetch the complete blob instead. */
    a->is_waiting = true;
    list_push_back(&p->waiting, &a->node);
    p->waiting_len++;
    run_waiting(&p->next);
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct tree_answer *a = arg;

    stream_consume(s, len);
    if (list_is_linked(&a->node))
        return;
    if (len > 0 && buf_add(&a->bytes, bytes, len) != ERR_OK) {
        a->provider->cfg.stats->requests_bad++;
        refuse(a, ANSWER_REFUSED);
    } else if (fin) {
        on_request(a);
    }
}

static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    refuse(arg, ANSWER_REFUSED);
}

static void on_stopped(struct stream *s, uint64_t code, void *arg)
{
    stream_stop(s, 0);
}

static void on_closed(struct stream *s, enum err err, void *arg)
{
    struct tree_answer *a = arg;

    a->stream = NULL;
    free_if_over(a);
}

static const struct stream_ops answer_ops = {
    .data = on_data,
    .reset = on_reset,
    .stopped = on_stopped,
    .closed = on_closed,
};

static void on_stream(struct conn *c, struct stream *s, void *arg)
{
    struct tree_provider *p = arg;
    struct tree_answer *a = calloc(1, sizeof *a);

    if (a == NULL || timer_new(p->cfg.loop, on_timer, a, &a->timer) != ERR_OK) {
        free(a);
        stream_reset(s, ANSWER_LIMIT);
        return;
    }
    a->provider = p;
    a->stream = s;
    a->peer = *conn_peer(c);
    buf_init(&a->bytes, TREE_REQUEST_MAX);
    timer_start(a->timer, REQUEST_TIMEOUT_MS);
    stream_set_ops(s, &answer_ops, a);
}

static const struct conn_ops tree_conn_ops = {.stream = on_stream};

void tree_provider_serve(struct tree_provider *p, struct conn *c)
{
    conn_set_ops(c, &tree_conn_ops, p);
}

/* ---- life ---------------------------------------------------------------*/

enum err tree_provider_new(const struct provider_config *cfg,
                           struct tree_provider **out)
{
    struct tree_provider *p = calloc(1, sizeof *p);

    if (p == NULL)
        return ERR_NOMEM;
    p->cfg = *cfg;
    list_init(&p->running);
    list_init(&p->waiting);
    p->next.fn = run_waiting;
    *out = p;
    return ERR_OK;
}

void tree_provider_free(struct tree_provider *p)
{
    if (p == NULL)
        return;
    assert(p->running_len == 0 && p->waiting_len == 0);
    loop_defer_cancel(&p->next);
    free(p);
}
