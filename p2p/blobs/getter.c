/* The way of a received byte:
 *
 *   on_data()       copied into the run that is being filled
 *   on_run()        or adopted in a run that a transport thread has filled
 *   queue_filling() the run is full, or RUN_DELAY_MS old, or the last
 *   submit_runs()   up to RUNS_PER_WORK runs go to a worker, when none has the
 *                   receiver; under a speed limit as much as was paid for
 *   on_work()       the worker feeds the receiver, which verifies and writes; an
 *                   encoded response passes through an item reader first
 *   on_work_done()  receipts go to the owner, runs back to the pool
 *
 * The end of the stream is reported when all runs before it were verified, so
 * what came before a failure is kept.
 *
 * A wrong piece costs its sender the source, but bytes that are on their way
 * are still read, up to LIES_MAX_REST: most are usually right, and would
 * have to be fetched again. The next wrong piece, or one that hides more
 * than LIES_MAX_HIDDEN, ends the answer. */
#include <assert.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/loop.h"
#include "base/workers.h"
#include "blobs/blobs_limits.h"
#include "blobs/frame_cache.h"
#include "blobs/getter.h"
#include "blobs/item_reader.h"
#include "blobs/loan.h"
#include "blobs/omission.h"
#include "blobs/receiver.h"
#include "crypto/bao.h"
#include "limits/limits.h"
#include "quic/conn.h"
#include "quic/run.h"
#include "quic/stream.h"

/* ---- runs ---------------------------------------------------------------*/

#define RUNS_KEPT 12
/* Fewer bytes are copied, to save memory. */
#define RUN_ADOPT_MIN (RUN_SIZE / 16)

void run_pool_init(struct run_pool *p)
{
    list_init(&p->free);
    p->len = 0;
    p->out = 0;
    p->pending = 0;
}

void run_pool_clear(struct run_pool *p)
{
    struct list *node;

    assert(p->out == 0);
    while ((node = list_pop_front(&p->free)) != NULL)
        free(LIST_ENTRY(node, struct run, node));
    p->len = 0;
}

/* NULL: out of memory */
static struct run *run_get(struct run_pool *p)
{
    struct list *node = list_pop_front(&p->free);
    struct run *r;

    if (node != NULL) {
        p->len--;
        r = LIST_ENTRY(node, struct run, node);
    } else {
        r = run_new(RUN_SIZE);
        if (r == NULL)
            return NULL;
    }
    p->out++;
    r->node = (struct list){0};
    r->len = 0;
    r->at = 0;
    return r;
}

static void run_put(struct run_pool *p, struct run *r)
{
    p->out--;
    if (p->len == RUNS_KEPT) {
        free(r);
        return;
    }
    list_push_front(&p->free, &r->node);
    p->len++;
}

/* ---- the first group ----------------------------------------------------*/

/* The path from the root to the first group is checked on the loop as it comes.
 * So a sender that invents data is stopped after 16 KiB, not after a run of
 * 1 MiB. Only for plain answers of one part. A blob of one group is not checked here,
 * since the worker checks it as a whole.
 *
 * The alternative, small first requests until a source has proven itself, would
 * cost every honest source a round trip at each start. */
struct opening {
    const struct blob_part *part; /* borrowed; NULL: nothing to check */
    struct bao_decoder *dec;
    uint64_t expected; /* bytes of the whole answer, by the claimed size;
                          UINT64_MAX: not known */
};

static enum err opening_init(struct opening *o, const struct blob_part *part,
                             uint64_t max_size)
{
    *o = (struct opening){.part = part, .expected = UINT64_MAX};
    o->dec = malloc(sizeof *o->dec);
    if (o->dec == NULL)
        return ERR_NOMEM;
    bao_decoder_init(o->dec, &part->hash, part->chunks, max_size);
    return ERR_OK;
}

static void opening_clear(struct opening *o)
{
    free(o->dec);
    o->dec = NULL;
}

/* The result ERR_CLOSED ends the check. */
static enum err on_size(void *arg, uint64_t size)
{
    struct opening *o = arg;

    o->expected = bao_walk_stream_len(size, o->part->chunks);
    return size <= TREE_GROUP ? ERR_CLOSED : ERR_OK;
}

static enum err opening_on_data(void *arg, uint64_t offset,
                                const uint8_t *bytes, size_t len)
{
    return ERR_CLOSED;
}

/* The next bytes. ERR_MISMATCH, ERR_TOO_LARGE: wrong, `fault` says how. */
static enum err opening_feed(struct opening *o, const uint8_t *bytes,
                             size_t len, struct receiver_fault *fault)
{
    const struct bao_sink sink = {
        .size = on_size, .data = opening_on_data, .arg = o};
    size_t used;
    enum err e;

    if (o->dec == NULL)
        return ERR_OK;
    e = bao_decoder_feed(o->dec, bytes, len, &sink, &used);
    if (e == ERR_OK)
        return ERR_OK;
    if (e != ERR_CLOSED)
        *fault = (struct receiver_fault){
            .err = e,
            .is_parent = o->dec->next.kind == BAO_PARENT,
            .offset = o->dec->next.offset,
            .size = o->dec->size,
        };
    opening_clear(o);
    return e == ERR_CLOSED ? ERR_OK : e;
}

/* ---- a request ----------------------------------------------------------*/

struct getter {
    struct work work; /* first: a work is cast back to its getter */
    struct getter_config cfg;
    struct stream *stream; /* NULL once it is gone or given up */
    struct timer *timer;   /* sends a run that does not fill */
    struct defer wake;     /* to start outside a call of the owner */
    struct run *filling;
    struct list queue; /* runs for the worker, in order */
    struct run *busy[RUNS_PER_WORK];
    size_t busy_len;
    bool is_working; /* a worker has the receiver */
    bool is_held;
    bool needs_blob;
    bool has_ended; /* told, or freed */
    bool is_dead;   /* freed while a worker is at it */
    getter_freed_fn *freed;
    void *freed_arg;
    size_t pending; /* bytes received and not yet verified */
    size_t owed;    /* of them not given back to the window */
    bool is_over;   /* no more bytes will come, for the reason in `end` */
    struct getter_end end;
    struct limit_flow flow;
    size_t paid; /* bytes that may go to the worker; SIZE_MAX: any */
    size_t fed;  /* that it took the last time */
    struct opening opening;
    bool is_made_up; /* already the beginning is wrong, see end.fault */
    uint64_t rest;   /* bytes that are still listened to */
    bool is_stopped;
    struct receiver receiver;
    struct node_id peer;
    bool is_encoded, wants_zeros;
    struct item_reader items; /* if `is_encoded` */
};

static const struct stream_ops getter_stream_ops;
static void continue_getter(struct getter *g);
static void end_input(struct getter *g, enum err why);

/* ---- ends ---------------------------------------------------------------*/

static void put_runs(struct getter *g)
{
    struct list *node;

    g->cfg.runs->pending -= g->pending;
    g->pending = 0;
    if (g->filling != NULL)
        run_put(g->cfg.runs, g->filling);
    g->filling = NULL;
    while ((node = list_pop_front(&g->queue)) != NULL)
        run_put(g->cfg.runs, LIST_ENTRY(node, struct run, node));
    for (size_t i = 0; i < g->busy_len; i++)
        run_put(g->cfg.runs, g->busy[i]);
    g->busy_len = 0;
}

static void free_getter(struct getter *g)
{
    getter_freed_fn *freed = g->freed;
    void *arg = g->freed_arg;

    put_runs(g);
    receiver_clear(&g->receiver);
    item_reader_clear(&g->items);
    opening_clear(&g->opening);
    timer_free(g->timer);
    free(g);
    if (freed != NULL)
        freed(arg);
}

void getter_free(struct getter *g, getter_freed_fn *done, void *arg)
{
    if (g == NULL) {
        if (done != NULL)
            done(arg);
        return;
    }
    stream_abandon(&g->stream);
    limit_flow_close(&g->flow);
    if (g->timer != NULL)
        timer_stop(g->timer);
    loop_defer_cancel(&g->wake);
    g->has_ended = true;
    g->is_dead = true;
    g->freed = done;
    g->freed_arg = arg;
    if (!g->is_working)
        free_getter(g);
}

static void report_end(struct getter *g, enum err e)
{
    g->has_ended = true;
    g->end.err = e;
    g->end.unmatched = &g->receiver.unmatched;
    timer_stop(g->timer);
    stream_abandon(&g->stream);
    limit_flow_close(&g->flow);
    g->cfg.ops->ended(g, &g->end, g->cfg.arg);
}

/* The answer ended early. Where the size of a part should come, this means
 * that the sender does not have the part. */
static enum err reason_of_end(const struct getter *g)
{
    bool is_between = receiver_is_between(&g->receiver);

    if (g->end.lies > 0)
        return ERR_MISMATCH;
    if (g->is_stopped)
        return ERR_CANCELLED;
    if (g->end.err == ERR_RESET && is_between) {
        if (g->end.code == 1)
            return ERR_REFUSED;
        return g->end.code == 2 ? ERR_LIMIT : ERR_NOT_FOUND;
    }
    if (g->end.err == ERR_TRUNCATED && is_between)
        return ERR_NOT_FOUND;
    return g->end.err;
}

/* ---- the worker ---------------------------------------------------------*/

static size_t feed(struct getter *g, const uint8_t *bytes, size_t len)
{
    return g->is_encoded ? item_reader_feed(&g->items, bytes, len)
                         : receiver_feed(&g->receiver, bytes, len);
}

static void on_work(struct work *w)
{
    struct getter *g = (struct getter *)w;
    struct receiver *r = &g->receiver;

    if (r->state == RECEIVER_NEEDS_BLOB)
        receiver_resume(r);
    g->fed = 0;
    item_reader_begin_turn(&g->items);
    (void)feed(g, NULL, 0);
    for (size_t i = 0; i < g->busy_len; i++) {
        struct run *run = g->busy[i];
        size_t most = g->paid - g->fed;
        size_t len = run->len - run->at;

        len = feed(g, run->bytes + run->at, len < most ? len : most);
        run->at += len;
        g->fed += len;
    }
}

static bool is_limited(const struct getter *g)
{
    return limit_piece(&g->flow) != SIZE_MAX;
}

/* Requests share RUNS_EAGER_ALL. */
static bool is_crowded(const struct getter *g)
{
    return g->cfg.runs->pending > RUNS_EAGER_ALL;
}

/* Verified bytes give the sender room for others; under a speed limit, and
 * with many requests, exactly as many. */
static void release_bytes(struct getter *g, size_t len)
{
    size_t kept = 0;

    g->pending -= len;
    g->cfg.runs->pending -= len;
    if (is_limited(g) || is_crowded(g))
        kept = g->pending < g->owed ? g->pending : g->owed;
    else if (g->pending > RUNS_EAGER)
        kept = g->owed;
    if (g->stream != NULL && g->owed > kept)
        stream_consume(g->stream, g->owed - kept);
    g->owed = kept;
}

/* Used runs go back to the pool, the others to the front of the queue. */
static void take_back_runs(struct getter *g)
{
    for (size_t i = g->busy_len; i-- > 0;) {
        if (g->busy[i]->at < g->busy[i]->len)
            list_push_front(&g->queue, &g->busy[i]->node);
        else
            run_put(g->cfg.runs, g->busy[i]);
    }
    g->busy_len = 0;
    release_bytes(g, g->fed);
    if (g->paid != SIZE_MAX)
        g->paid -= g->fed;
}

/* Bytes that are still read after a wrong piece, up to the end of a group.
 * Some have come and wait for the worker. */
static uint64_t rest_after_lie(const struct getter *g)
{
    uint64_t ahead = g->pending - g->fed;
    uint64_t whole = receiver_whole(&g->receiver, ahead + LIES_MAX_REST);

    return whole > ahead ? whole - ahead : 0;
}

/* Read no more. What has come is still verified. */
static void stop_stream(struct getter *g, enum err why)
{
    stream_abandon(&g->stream);
    end_input(g, why);
}

static void check_lies(struct getter *g)
{
    const struct receiver *r = &g->receiver;
    bool is_first = g->end.lies == 0;

    if (r->lies == g->end.lies)
        return;
    g->end.lies = r->lies;
    g->end.fault = r->fault;
    g->rest = rest_after_lie(g);
    if (r->lies > 1 || r->hidden > LIES_MAX_HIDDEN)
        stop_stream(g, ERR_MISMATCH);
    if (is_first)
        g->cfg.ops->lied(g, &r->fault, g->cfg.arg);
}

/* Keep the frame that was just verified, if another peer may request it soon. */
static void keep_frame(struct getter *g)
{
    const struct receiver *r = &g->receiver;
    const struct receipt *rc =
        &r->receipts[r->receipts_len - 1 - (r->state == RECEIVER_DONE)];
    const struct frame_key key = {r->parts[rc->part].hash, rc->begin};
    const struct buf *body = &g->items.body;
    struct cached_frame frame = {.zeros = rc->zeros};
    uint8_t *item;

    if (!frame_cache_wants(g->cfg.frames, &key.hash, &g->peer))
        return;
    item = malloc(ITEM_HEAD + body->len);
    if (item == NULL)
        return;
    item_head_write(item, ITEM_ZSTD, body->len);
    memcpy(item + ITEM_HEAD, body->ptr, body->len);
    frame.item = loan_bytes(item, ITEM_HEAD + body->len);
    if (frame.item != NULL)
        frame_cache_put(g->cfg.frames, &key, &frame);
    loan_unref(frame.item);
}

static void take_item_results(struct getter *g)
{
    bool has_map = g->items.has_map && g->wants_zeros;

    g->items.has_map = false;
    if (g->items.has_frame)
        keep_frame(g);
    if (has_map)
        g->cfg.ops->zero_map(g, &g->items.map, g->cfg.arg);
}

static void on_work_done(struct work *w)
{
    struct getter *g = (struct getter *)w;

    --*g->cfg.works;
    /* Before the receipts, or the sender would get another request. */
    if (!g->is_dead)
        check_lies(g);
    if (!g->is_dead)
        take_item_results(g);
    if (!g->is_dead && g->receiver.receipts_len > 0)
        g->cfg.ops->receipts(g, g->receiver.receipts, g->receiver.receipts_len,
                             g->cfg.arg);
    g->is_working = false;
    if (g->is_dead) {
        free_getter(g);
        return;
    }
    receiver_forget(&g->receiver);
    take_back_runs(g);
    continue_getter(g);
}

/* May the first run, or a piece of it, go to the worker? Without a speed
 * limit all may. */
static bool may_submit(struct getter *g)
{
    const struct run *run = LIST_ENTRY(g->queue.next, struct run, node);
    size_t piece = limit_piece(&g->flow);

    if (piece == SIZE_MAX) {
        g->paid = SIZE_MAX;
        return limit_take(&g->flow, 0);
    }
    if (g->paid == SIZE_MAX)
        g->paid = 0;
    if (g->paid > 0 || list_is_empty(&g->queue) ||
        item_reader_is_pending(&g->items))
        return true;
    piece = piece < run->len - run->at ? piece : run->len - run->at;
    if (!limit_take(&g->flow, piece))
        return false;
    g->paid = piece;
    return true;
}

static void submit_runs(struct getter *g)
{
    struct list *node;

    while (g->busy_len < RUNS_PER_WORK &&
           (node = list_pop_front(&g->queue)) != NULL)
        g->busy[g->busy_len++] = LIST_ENTRY(node, struct run, node);
    g->is_working = true;
    ++*g->cfg.works;
    workers_submit(g->cfg.workers, &g->work);
}

static void queue_filling(struct getter *g)
{
    if (g->filling == NULL)
        return;
    list_push_back(&g->queue, &g->filling->node);
    g->filling = NULL;
    timer_stop(g->timer);
}

/* A stopped request abandons zeros: the few bytes that it has received could keep it
 * hashing for a long time. */
static bool has_work(const struct getter *g)
{
    if (g->is_stopped && g->items.is_hashing)
        return false;
    return g->receiver.state == RECEIVER_NEEDS_BLOB ||
           !list_is_empty(&g->queue) || item_reader_is_pending(&g->items);
}

/* The next thing to do, unless a worker has the receiver. */
static void continue_getter(struct getter *g)
{
    const struct receiver *r = &g->receiver;

    if (g->has_ended || g->is_working || g->is_held || g->needs_blob)
        return;
    if (g->is_made_up) {
        report_end(g, g->end.fault.err);
    } else if (r->state == RECEIVER_FAULT) {
        g->end.fault = r->fault;
        report_end(g, r->fault.err);
    } else if (r->state == RECEIVER_DONE) {
        report_end(g, r->lies > 0 ? ERR_MISMATCH : ERR_OK);
    } else if (r->state == RECEIVER_NEEDS_BLOB &&
               r->parts[r->at].blob == NULL) {
        g->needs_blob = true;
        g->cfg.ops->need_blob(g, r->at, r->size, g->cfg.arg);
    } else if (has_work(g)) {
        if (may_submit(g))
            submit_runs(g);
    } else if (g->is_over) {
        if (r->lies == 0) {
            g->end.fault.part = r->at;
            g->end.fault.size = r->size;
        }
        report_end(g, reason_of_end(g));
    }
}

static void on_wake(struct defer *d)
{
    continue_getter(LIST_ENTRY(d, struct getter, wake));
}

bool getter_is_busy(const struct getter *g)
{
    return g->pending > 0 || g->is_working || g->is_held || g->needs_blob ||
           limit_is_holding(&g->flow);
}

bool getter_is_paced(const struct getter *g)
{
    return limit_is_holding(&g->flow);
}

bool getter_find_limit(const struct getter *g, struct limit_binding *out)
{
    return g->pending > 0 && limit_find_binding(&g->flow, out);
}

bool getter_awaits_store(const struct getter *g)
{
    return g->is_held || g->needs_blob ||
           (g->is_working && (g->is_over || g->pending > RUNS_EAGER / 2));
}

bool getter_waits(const struct getter *g)
{
    return g->needs_blob;
}

uint64_t getter_bytes(const struct getter *g)
{
    return g->end.bytes;
}

void getter_give(struct getter *g, struct blob *b)
{
    g->cfg.parts[g->receiver.at].blob = b;
    g->needs_blob = false;
    loop_defer(g->cfg.loop, &g->wake);
}

void getter_hold(struct getter *g, bool hold)
{
    if (g->is_held == hold)
        return;
    g->is_held = hold;
    if (!hold)
        loop_defer(g->cfg.loop, &g->wake);
}

void getter_stop(struct getter *g)
{
    if (g->has_ended || g->is_over)
        return;
    g->is_stopped = true;
    stop_stream(g, ERR_CANCELLED);
}

/* ---- the stream ---------------------------------------------------------*/

static void end_input(struct getter *g, enum err why)
{
    if (g->is_over)
        return;
    g->is_over = true;
    g->end.err = why;
    queue_filling(g);
    loop_defer(g->cfg.loop, &g->wake);
}

static bool add_to_run(struct getter *g, const uint8_t *bytes, size_t len)
{
    while (len > 0) {
        size_t take;

        if (g->filling == NULL) {
            g->filling = run_get(g->cfg.runs);
            if (g->filling == NULL)
                return false;
            timer_start(g->timer, RUN_DELAY_MS);
        }
        take = run_append(g->filling, bytes, len);
        bytes += take;
        len -= take;
        if (g->filling->len == RUN_SIZE)
            queue_filling(g);
    }
    return true;
}

/* Queue the first `len` bytes of `*run` without a copy, in exchange for an empty run. */
static bool adopt_run(struct getter *g, struct run **run, size_t len)
{
    struct run *empty = run_get(g->cfg.runs);

    if (empty == NULL)
        return false;
    queue_filling(g);
    (*run)->len = len;
    list_push_back(&g->queue, &(*run)->node);
    *run = empty;
    return true;
}

/* Without bytes after the end of the answer, or too long after a wrong
 * piece. */
static size_t count_useful(const struct getter *g, size_t len)
{
    uint64_t left = g->rest;

    if (left > g->opening.expected - g->end.bytes)
        left = g->opening.expected - g->end.bytes;
    return len < left ? len : (size_t)left;
}

/* `run` holds the bytes and is to be adopted, or it is NULL. */
static void take_bytes(struct getter *g, const uint8_t *bytes, size_t all,
                       bool fin, struct run **run)
{
    size_t len;

    if (opening_feed(&g->opening, bytes, all, &g->end.fault) != ERR_OK)
        g->is_made_up = true;
    len = count_useful(g, all);
    g->rest -= g->rest != UINT64_MAX ? len : 0;
    g->end.bytes += len;
    g->pending += len;
    g->cfg.runs->pending += len;
    if (g->pending <= RUNS_EAGER && !is_limited(g) && !is_crowded(g))
        stream_consume(g->stream, len);
    else
        g->owed += len;
    if (run != NULL && len > 0 ? !adopt_run(g, run, len)
                               : !add_to_run(g, bytes, len)) {
        g->end.fault.is_ours = true;
        end_input(g, ERR_NOMEM);
        return;
    }
    if (fin)
        end_input(g, ERR_TRUNCATED);
    else if (len < all || g->is_made_up)
        stop_stream(g, ERR_TRUNCATED);
    else if (!list_is_empty(&g->queue))
        loop_defer(g->cfg.loop, &g->wake);
    if (len > 0)
        g->cfg.ops->bytes(g, len, g->cfg.arg);
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    take_bytes(arg, bytes, len, fin, NULL);
}

static void on_run(struct stream *s, struct run **run, bool fin, void *arg)
{
    size_t len = (*run)->len;

    take_bytes(arg, (*run)->bytes, len, fin, len >= RUN_ADOPT_MIN ? run : NULL);
}

static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    struct getter *g = arg;

    g->end.code = code;
    end_input(g, ERR_RESET);
}

static void on_closed(struct stream *s, enum err err, void *arg)
{
    struct getter *g = arg;

    g->stream = NULL;
    g->end.conn_err = err;
    end_input(g, err == ERR_OK ? ERR_TRUNCATED : ERR_CLOSED);
}

static const struct stream_ops getter_stream_ops = {
    .data = on_data,
    .run = on_run,
    .reset = on_reset,
    .closed = on_closed,
};

static void on_timer(struct timer *t, void *arg)
{
    struct getter *g = arg;

    /* Under a speed limit, slow bytes are collected in one run. */
    if (limit_is_waiting(&g->flow)) {
        timer_start(t, RUN_DELAY_MS);
        return;
    }
    queue_filling(g);
    continue_getter(g);
}

static void on_turn(void *arg)
{
    continue_getter(arg);
}

/* ---- life ---------------------------------------------------------------*/

static enum err send_bytes(struct getter *g, const struct buf *request)
{
    enum err e = ERR_OK;

    for (size_t at = 0; e == ERR_OK && at < request->len;
         at += STREAM_COPY_MAX) {
        size_t left = request->len - at;

        e = stream_send_copy(g->stream, request->ptr + at,
                             left < STREAM_COPY_MAX ? left : STREAM_COPY_MAX);
    }
    return e;
}

static enum err send_encoding(struct getter *g, struct encoding encoding)
{
    struct buf options;
    enum err e;

    encoding.limit = limit_rate(&g->flow);
    encoding.omitted = g->cfg.omission->blocks;
    buf_init(&options, REQUEST_MAX);
    e = encoding_write(&options, &encoding);
    if (e == ERR_OK)
        e = send_bytes(g, &options);
    buf_clear(&options);
    return e;
}

static enum err send_request(struct getter *g, const struct getter_config *cfg)
{
    enum err e =
        conn_open_stream(g->cfg.conn, &getter_stream_ops, g, &g->stream);

    if (e == ERR_OK && g->is_encoded)
        e = send_encoding(g, *cfg->encoding);
    if (e == ERR_OK)
        e = send_bytes(g, cfg->request);
    if (e == ERR_OK && g->is_encoded && cfg->encoding->wants_chain)
        e = stream_send_copy(g->stream, &(uint8_t){WANTS_CHAIN}, 1);
    if (e == ERR_OK)
        stream_finish(g->stream);
    return e;
}

static enum err open_flow(struct getter *g)
{
    struct addr remote;

    conn_remote(g->cfg.conn, &remote);
    return limit_flow_open(g->cfg.limits, &g->flow, LIMIT_DOWN,
                           conn_peer(g->cfg.conn), &remote, g->cfg.own, on_turn,
                           g);
}

enum err getter_new(const struct getter_config *cfg, struct getter **out)
{
    struct getter *g = calloc(1, sizeof *g);
    enum err e;

    if (g == NULL)
        return ERR_NOMEM;
    g->cfg = *cfg;
    g->cfg.request = NULL;
    g->cfg.encoding = NULL;
    g->peer = *conn_peer(cfg->conn);
    g->is_encoded = cfg->encoding != NULL;
    g->wants_zeros = g->is_encoded && cfg->encoding->wants_zeros;
    item_reader_init(&g->items, &g->receiver, cfg->omission);
    g->work.run = on_work;
    g->work.done = on_work_done;
    g->wake.fn = on_wake;
    list_init(&g->queue);
    receiver_init(&g->receiver, cfg->parts, cfg->parts_len, cfg->max_size);
    g->rest = g->opening.expected = UINT64_MAX;
    e = timer_new(cfg->loop, on_timer, g, &g->timer);
    if (e == ERR_OK && cfg->parts_len == 1 && !g->is_encoded)
        e = opening_init(&g->opening, cfg->parts, cfg->max_size);
    if (e == ERR_OK)
        e = open_flow(g);
    if (e == ERR_OK)
        e = send_request(g, cfg);
    if (e != ERR_OK) {
        getter_free(g, NULL, NULL);
        return e;
    }
    *out = g;
    return ERR_OK;
}
