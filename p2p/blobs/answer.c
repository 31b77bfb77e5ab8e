/* The answer to one request: read it, wait for a place, send, finish.
 *
 * The answer to a Get or a GetMany is one blob after the other:
 *
 *     look up the root -> root's chunks -> each child's chunks -> FIN
 *
 * A blob that is not held ends the answer with FIN where it would have
 * begun, as iroh does; damage on disk ends it with a reset. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/log.h"
#include "base/loop.h"
#include "blobs/answer.h"
#include "blobs/blob_wire.h"
#include "blobs/blobs_limits.h"
#include "blobs/observe.h"
#include "blobs/provider.h"
#include "blobs/rations.h"
#include "blobs/sender.h"
#include "blobs/traffic.h"
#include "blobs/zero_map.h"
#include "limits/limits.h"
#include "quic/conn.h"
#include "quic/stream.h"
#include "store/store.h"

/* ---- looking up blobs ahead ---------------------------------------------*/

/* The blobs of a request in order, each looked up before its turn, so that an
 * answer of many small blobs does not wait for the store at each. The hashes
 * are in memory, or in a hash sequence whose groups are checked against the
 * tree before they are read.
 *
 * The slots are a ring: the store answers in any order, and blobs are taken
 * from the front. */
struct lookahead_config {
    struct store *store; /* borrowed, as all here */
    struct workers *workers;
    size_t *works;
    const struct range_seq *seq; /* which positions */
    uint64_t first;            /* position of the first hash: 1 for children */
    const struct hash *hashes; /* or NULL and: */
    uint64_t hashes_len;
    struct blob *sequence;   /* a complete blob */
    void (*wake)(void *arg); /* lookahead_next() can go on */
    void *arg;
};

struct lookahead_slot {
    struct lookahead *owner;
    uint64_t position;
    bool is_waiting;
    enum err err;
    struct blob *blob;
    size_t bytes; /* that the handle has in memory */
};

struct lookahead {
    struct lookahead_config cfg;
    struct check_ahead check; /* of the sequence */
    struct ranges groups;     /* all of the sequence */
    uint64_t next;            /* position to look at next */
    bool is_over;             /* no position is left to look up */
    bool is_dead;             /* freed, but answers are still due */
    enum err failed;          /* met when `next` was to be looked up */
    size_t waiting;
    size_t bytes;      /* of the slots */
    size_t begin, len; /* of the ring */
    struct lookahead_slot slot[LOOK_AHEAD];
};

static void free_if_over(struct lookahead *l)
{
    if (l->is_dead && l->waiting == 0)
        free(l);
}

static void wake_owner(struct lookahead *l)
{
    if (!l->is_dead)
        l->cfg.wake(l->cfg.arg);
}

static void on_checked(void *arg)
{
    wake_owner(arg);
}

static enum err lookahead_new(const struct lookahead_config *cfg,
                              struct lookahead **out)
{
    struct lookahead *l = calloc(1, sizeof *l);
    bool is_proven;
    uint64_t size;

    if (l == NULL)
        return ERR_NOMEM;
    l->cfg = *cfg;
    l->next = cfg->first;
    ranges_init(&l->groups);
    check_ahead_init(&l->check, cfg->workers, cfg->works, on_checked, l);
    if (cfg->hashes == NULL) {
        size = blob_size(cfg->sequence, &is_proven);
        l->cfg.hashes_len = size / HASH_SIZE;
        if (ranges_add(&l->groups, 0, tree_groups(size)) != ERR_OK) {
            free(l);
            return ERR_NOMEM;
        }
        check_ahead_start(&l->check, cfg->sequence, &l->groups);
    }
    *out = l;
    return ERR_OK;
}

static void lookahead_free(struct lookahead *l)
{
    if (l == NULL)
        return;
    for (; l->len > 0; l->len--) {
        blob_unref(l->slot[l->begin].blob);
        l->slot[l->begin].blob = NULL;
        l->begin = (l->begin + 1) % LOOK_AHEAD;
    }
    check_ahead_stop(&l->check);
    ranges_clear(&l->groups);
    l->is_dead = true;
    free_if_over(l);
}

/* The hash at an index; of a sequence only once its group is known good. */
static enum err hash_at(struct lookahead *l, uint64_t i, struct hash *out)
{
    enum err e;

    if (l->cfg.hashes != NULL) {
        *out = l->cfg.hashes[i];
        return ERR_OK;
    }
    e = check_ahead_ready(&l->check, i * HASH_SIZE / TREE_GROUP);
    if (e == ERR_OK)
        memcpy(out->b, blob_data(l->check.blob) + i * HASH_SIZE, HASH_SIZE);
    return e;
}

static void fill_slot(struct lookahead_slot *slot, struct blob *b)
{
    slot->blob = b;
    if (b != NULL && blob_fd(b) < 0)
        slot->bytes = (size_t)blob_size(b, NULL);
    slot->owner->bytes += slot->bytes;
}

static void on_blob(enum err e, struct blob *b, void *arg)
{
    struct lookahead_slot *slot = arg;
    struct lookahead *l = slot->owner;

    l->waiting--;
    if (l->is_dead) {
        blob_unref(b);
        free_if_over(l);
        return;
    }
    slot->is_waiting = false;
    slot->err = e;
    fill_slot(slot, b);
    if (slot == &l->slot[l->begin])
        wake_owner(l);
}

static void look_up(struct lookahead *l, uint64_t position,
                    const struct hash *h)
{
    struct lookahead_slot *slot = &l->slot[(l->begin + l->len++) % LOOK_AHEAD];

    *slot = (struct lookahead_slot){.owner = l, .position = position};
    fill_slot(slot, store_peek(l->cfg.store, h));
    if (slot->blob != NULL)
        return;
    slot->is_waiting = true;
    l->waiting++;
    store_get(l->cfg.store, h, on_blob, slot);
}

/* A packed blob is in memory while it is open, so their number is limited as well. */
static bool may_look_ahead(const struct lookahead *l)
{
    return l->len < LOOK_AHEAD && l->waiting < LOOK_AHEAD_WAITING &&
           l->bytes < LOOK_AHEAD_BYTES;
}

/* Look up as far ahead as there is room. */
static void look_up_ahead(struct lookahead *l)
{
    while (!l->is_over && l->failed == ERR_OK && may_look_ahead(l)) {
        uint64_t position = l->next;
        const struct ranges *set;
        struct hash h;
        enum err e;

        if (!range_seq_next(l->cfg.seq, &position, &set) ||
            position - l->cfg.first >= l->cfg.hashes_len) {
            l->is_over = true;
            break;
        }
        e = hash_at(l, position - l->cfg.first, &h);
        if (e == ERR_AGAIN)
            break;
        l->failed = e;
        if (e == ERR_OK)
            look_up(l, position, &h);
        l->next = position + 1;
    }
}

/* The next position that is asked for, and its blob: the caller's reference.
 *   ERR_AGAIN      `wake` will run
 *   ERR_CLOSED     there are no more
 *   ERR_NOT_FOUND  nothing is held of this one
 *   ERR_CORRUPT    the sequence, or this blob, is damaged
 *   ERR_IO, ERR_NOMEM */
static enum err lookahead_next(struct lookahead *l, uint64_t *position,
                               struct blob **out)
{
    struct lookahead_slot *slot;

    look_up_ahead(l);
    if (l->len == 0) {
        if (l->failed != ERR_OK)
            return l->failed;
        return l->is_over ? ERR_CLOSED : ERR_AGAIN;
    }
    slot = &l->slot[l->begin];
    if (slot->is_waiting)
        return ERR_AGAIN;
    l->begin = (l->begin + 1) % LOOK_AHEAD;
    l->len--;
    l->bytes -= slot->bytes;
    *position = slot->position;
    if (slot->err != ERR_OK)
        return slot->err;
    *out = slot->blob;
    slot->blob = NULL;
    return ERR_OK;
}

/* ---- the end of an answer -----------------------------------------------*/

/* The answer to a Get or a GetMany. send_blobs() runs whenever something
 * that it waited for has come: the root, a child's look-up, a check, room in
 * the stream, its turn under a speed limit. */
struct get_answer {
    struct answer *answer;       /* not while `is_dead` */
    struct lookahead *children;  /* NULL: only the root is wanted */
    struct blob *root;           /* until it is begun */
    bool is_waiting;             /* for the root's look-up */
    bool is_dead;                /* freed while it is */
    struct zero_map_search *map; /* the response waits for it; or NULL */
    bool is_finishing;           /* only the last frame is left to be queued */
    enum err result;             /* then */
    bool is_over;
    struct limit_flow flow;
    struct sender sender;
};

static void get_answer_free(struct get_answer *g)
{
    if (g == NULL)
        return;
    zero_map_cancel(g->map);
    sender_clear(&g->sender);
    limit_flow_close(&g->flow);
    lookahead_free(g->children);
    g->children = NULL;
    blob_unref(g->root);
    g->root = NULL;
    g->is_dead = true;
    if (!g->is_waiting)
        free(g);
}

static struct blobs_stats *stats(struct answer *a)
{
    return a->provider->cfg.stats;
}

/* The content that crossed the network, after zeros and compression. Rates use this figure, so
 * that they can be compared with speed limits. */
static uint64_t net_content(const struct sent_bytes *sent)
{
    uint64_t data = sent->content - sent->zeros;

    return data < sent->wire ? data : sent->wire;
}

static void count_bytes(struct answer *a)
{
    const struct node_id *peer = conn_peer(a->conn->conn);
    const struct sent_bytes *sent;
    uint64_t content, net;

    if (a->get == NULL)
        return;
    sent = &a->get->sender.sent;
    content = sent->content - a->in_stats.content;
    net = net_content(sent) - net_content(&a->in_stats);
    net = net < content ? net : content;
    if (a->upload == NULL && sent->content > 0)
        a->upload =
            uploads_open(a->provider->cfg.uploads, peer, &a->request.hash);
    uploads_add(a->upload, net);
    uploads_skip(a->upload, content - net);
    traffic_add(a->provider->cfg.traffic, peer, 0, net);
    stats(a)->bytes_tx += content;
    stats(a)->bytes_wire_tx += sent->wire - a->in_stats.wire;
    a->in_stats = *sent;
}

/* Nothing more is queued on the stream. */
static void end_answer(struct answer *a)
{
    count_bytes(a);
    uploads_close(a->upload);
    a->upload = NULL;
    get_answer_free(a->get);
    a->get = NULL;
    observer_free(a->observer);
    a->observer = NULL;
    rations_leave(a);
    request_clear(&a->request);
    buf_clear(&a->bytes);
    a->provider->request_bytes -= a->counted;
    a->counted = 0;
    if (a->state == ANSWER_WAITING)
        provider_leave(a->provider, a);
    a->state = ANSWER_ENDING;
    /* A small answer frees its place when it is queued, not when it has
     * arrived. Else a peer that asks for thousands of small blobs would wait
     * for a round trip after as many as it has places. */
    if (stream_unsent(a->stream) <= STAGE_SIZE)
        provider_free_place(a->provider, a);
}

void answer_refuse(struct answer *a, uint64_t code)
{
    stream_stop(a->stream, 0);
    stream_reset(a->stream, code);
    end_answer(a);
}

static void refuse_for_limit(struct answer *a)
{
    stats(a)->requests_limited++;
    answer_refuse(a, ANSWER_LIMIT);
}

/* ERR_OK: all was sent; ERR_NOT_FOUND: up to something that is not held; others
 * are faults of this node. */
static void finish_answer(struct answer *a, enum err e)
{
    if (e == ERR_NOT_FOUND)
        stats(a)->requests_not_found++;
    if (e == ERR_OK || e == ERR_NOT_FOUND) {
        stream_finish(a->stream);
    } else {
        char h[HASH_SHORT_SIZE];

        hash_format_short(&a->request.hash, h);
        log_error(LOG_BLOBS, "serve peer %s with %s: %s", a->conn->name, h,
                  err_text(e));
        stream_reset(a->stream, ANSWER_BROKEN);
    }
    end_answer(a);
}

/* ---- Get and GetMany ----------------------------------------------------*/

static void finish_get(struct get_answer *g, enum err e)
{
    if (e == ERR_OK || e == ERR_NOT_FOUND) {
        enum err flushed = sender_finish(&g->sender);

        g->is_finishing = true;
        g->result = e;
        if (flushed == ERR_AGAIN)
            return;
        e = flushed != ERR_OK ? flushed : e;
    }
    g->is_over = true;
    finish_answer(g->answer, e);
}

/* The chunks asked for at a position; NULL for none. */
static const struct ranges *wanted(const struct get_answer *g,
                                   uint64_t position)
{
    const struct ranges *set;
    uint64_t at = position;

    if (!range_seq_next(&g->answer->request.seq, &at, &set) || at != position)
        return NULL;
    return set;
}

/* ERR_CLOSED: there is no further blob. */
static enum err begin_next_blob(struct get_answer *g)
{
    struct blob *b = g->root;
    bool is_root = b != NULL;
    uint64_t position = 0;
    enum err e;

    g->root = NULL;
    if (b == NULL && g->children == NULL)
        return ERR_CLOSED;
    if (b == NULL) {
        e = lookahead_next(g->children, &position, &b);
        if (e != ERR_OK)
            return e;
    }
    return sender_begin(&g->sender, b, wanted(g, position), is_root);
}

static void send_blobs(void *arg)
{
    struct get_answer *g = arg;
    enum err e = ERR_OK;

    if (g->is_over || g->is_waiting || g->map != NULL)
        return;
    if (g->is_finishing) {
        finish_get(g, g->result);
        return;
    }
    while (e == ERR_OK)
        e = sender_is_busy(&g->sender) ? sender_pump(&g->sender)
                                       : begin_next_blob(g);
    /* What is ready goes, whatever is waited for. */
    if (e == ERR_AGAIN)
        e = sender_flush(&g->sender);
    if (e != ERR_OK)
        finish_get(g, e == ERR_CLOSED ? ERR_OK : e);
}

static enum err start_lookahead(struct get_answer *g, struct blob *sequence)
{
    const struct request *r = &g->answer->request;
    const struct provider_config *p = &g->answer->provider->cfg;
    struct lookahead_config cfg = {
        .store = p->store,
        .workers = p->workers,
        .works = p->works,
        .seq = &r->seq,
        .first = sequence != NULL ? 1 : 0,
        .hashes = r->hashes,
        .hashes_len = r->hashes_len,
        .sequence = sequence,
        .wake = send_blobs,
        .arg = g,
    };

    return lookahead_new(&cfg, &g->children);
}

static void on_zero_map(const struct buf *spec, void *arg)
{
    struct get_answer *g = arg;

    g->map = NULL;
    if (spec->len > 0 && sender_add_zero_map(&g->sender, spec) != ERR_OK)
        finish_get(g, ERR_NOMEM);
    else
        send_blobs(g);
}

/* A blob without long runs of zeros gets no map, so its response is not delayed. */
static enum err find_zero_map(struct get_answer *g)
{
    const struct provider_config *p = &g->answer->provider->cfg;
    uint64_t least = (uint64_t)SUBTREE_MAX_GROUPS * TREE_GROUP;
    bool is_proven = false;

    (void)blob_size(g->root, &is_proven);
    if (!g->answer->request.encoding.wants_zeros || !is_proven ||
        blob_allocated_bytes(g->root) + least > blob_held_bytes(g->root))
        return ERR_OK;
    return zero_map_start(p->workers, p->works, g->root, on_zero_map, g,
                          &g->map);
}

/* Children need the whole root. A root that is no hash sequence is not answered
 * at all when children are asked for, as with iroh 0.35. */
static enum err take_root(struct get_answer *g, struct blob *b)
{
    bool is_proven;
    bool is_plain = range_seq_is_root_only(&g->answer->request.seq);
    enum err e = ERR_OK;

    if (!is_plain && blob_size(b, &is_proven) % HASH_SIZE != 0)
        return ERR_NOT_FOUND;
    if (!is_plain && blob_is_complete(b))
        e = start_lookahead(g, b);
    if (e != ERR_OK || wanted(g, 0) == NULL)
        return e;
    g->root = blob_ref(b);
    return find_zero_map(g);
}

static void on_root(enum err e, struct blob *b, void *arg)
{
    struct get_answer *g = arg;

    g->is_waiting = false;
    if (g->is_dead) {
        blob_unref(b);
        free(g);
        return;
    }
    if (e == ERR_OK) {
        e = take_root(g, b);
        blob_unref(b);
    }
    if (e == ERR_OK)
        send_blobs(g);
    else
        finish_get(g, e);
}

static void start_get(struct get_answer *g)
{
    const struct request *r = &g->answer->request;
    struct store *store = g->answer->provider->cfg.store;
    const struct ranges *set;
    uint64_t position = 0;
    struct blob *b;
    enum err e = ERR_OK;

    if (!range_seq_next(&r->seq, &position, &set) ||
        (r->kind != REQUEST_GET && r->hashes_len == 0)) {
        finish_get(g, ERR_OK);
    } else if (r->kind != REQUEST_GET) {
        e = start_lookahead(g, NULL);
        if (e == ERR_OK)
            send_blobs(g);
        else
            finish_get(g, e);
    } else if ((b = store_peek(store, &r->hash)) != NULL) {
        on_root(ERR_OK, b, g);
    } else {
        g->is_waiting = true;
        store_get(store, &r->hash, on_root, g);
    }
}

static enum err encode_response(struct answer *a)
{
    struct provider *p = a->provider;

    return sender_encode(&a->get->sender,
                         (struct item_writer_config){
                             .compressors = &p->compressors,
                             .cache = p->cfg.frames,
                             .compression = &a->conn->compression,
                             .encoding = &a->request.encoding,
                             .mode = p->cfg.compression,
                         });
}

static void run_get(struct answer *a)
{
    const struct provider_config *p = &a->provider->cfg;
    struct get_answer *g = calloc(1, sizeof *g);
    struct conn *c = stream_conn(a->stream);
    struct addr remote;

    conn_remote(c, &remote);
    if (g == NULL ||
        limit_flow_open(p->limits, &g->flow, LIMIT_UP, conn_peer(c), &remote,
                        NULL, send_blobs, g) != ERR_OK) {
        free(g);
        finish_answer(a, ERR_NOMEM);
        return;
    }
    g->answer = a;
    sender_init(&g->sender, a->stream, &g->flow, p->workers, p->works,
                send_blobs, g);
    a->get = g;
    if (a->request.is_encoded && encode_response(a) != ERR_OK)
        finish_answer(a, ERR_NOMEM);
    else
        start_get(g);
}

/* ---- running ------------------------------------------------------------*/

static void run_observe(struct answer *a)
{
    const struct provider_config *p = &a->provider->cfg;
    const struct request *r = &a->request;
    struct observer_config cfg = {
        .store = p->store,
        .stream = a->stream,
        .hash = r->hash,
        .list_pending = r->wants_pending ? p->list_pending : NULL,
        .list_children = r->wants_children ? p->list_children : NULL,
        .hide_groups = r->wants_pending ? NULL : p->hide_groups,
        .arg = p->arg,
    };

    if (observer_new(&cfg, &a->observer) != ERR_OK)
        finish_answer(a, ERR_NOMEM);
    else if (p->observed != NULL)
        p->observed(a->conn->conn, &cfg.hash, r->wants_children, p->arg);
}

void answer_grant(struct answer *a, const struct grant *g)
{
    struct buf b;
    enum err e;

    buf_init(&b, STREAM_COPY_MAX);
    e = grant_write(&b, g);
    if (e == ERR_OK)
        e = stream_send_copy(a->stream, b.ptr, b.len);
    buf_clear(&b);
    finish_answer(a, e);
}

void answer_run(struct answer *a)
{
    a->state = ANSWER_RUNNING;
    a->moved_ms = loop_now_ms(a->provider->cfg.loop);
    if (a->request.kind != REQUEST_OBSERVE)
        run_get(a);
    else
        run_observe(a);
}

/* A peer that takes nothing holds a place that others wait for. */
static void check_progress(struct answer *a, uint64_t now_ms)
{
    size_t unsent = stream_unsent(a->stream);

    if (unsent != a->unsent || unsent == 0)
        a->moved_ms = now_ms;
    a->unsent = unsent;
    if (now_ms - a->moved_ms < ANSWER_STALL_MS)
        return;
    log_warn(LOG_BLOBS,
             "serve peer %s: aborted, because it read nothing for %d s",
             a->conn->name, ANSWER_STALL_MS / 1000);
    refuse_for_limit(a);
}

void answer_tick(struct answer *a, uint64_t now_ms)
{
    if (a->state == ANSWER_READING) {
        if (now_ms - a->moved_ms >= REQUEST_TIMEOUT_MS)
            refuse_for_limit(a);
    } else if (a->observer != NULL) {
        observer_tick(a->observer);
    } else if (a->state != ANSWER_WAITING) {
        check_progress(a, now_ms);
    }
    count_bytes(a);
}

/* ---- Status -------------------------------------------------------------*/

static bool awaits_store(const struct get_answer *g)
{
    return g->is_waiting || g->sender.ahead.work != NULL ||
           (g->children != NULL && g->children->waiting > 0);
}

void answer_note_state(const struct answer *a)
{
    struct send_note note = {.unsent = stream_unsent(a->stream)};

    if (a->state == ANSWER_WAITING)
        note.cause = SEND_QUEUE;
    else if (a->get != NULL && limit_find_binding(&a->get->flow, &note.limit))
        note.cause = SEND_LIMIT;
    else if (a->get != NULL && awaits_store(a->get))
        note.cause = SEND_DISK;
    else if (a->get == NULL && a->in_stats.wire == 0)
        return;
    send_meter_note(&a->conn->meter, &note);
}

/* The response describes only requests on this connection that were admitted, so it needs
 * no access decision of its own. */
static void answer_status(struct answer *a)
{
    struct send_status status;
    struct buf b;

    send_meter_get(&a->conn->meter, &status);
    buf_init(&b, SEND_STATUS_MAX);
    if (send_status_write(&b, &status) == ERR_OK)
        (void)!stream_send_copy(a->stream, b.ptr, b.len);
    buf_clear(&b);
    stream_finish(a->stream);
    end_answer(a);
}

/* ---- reading the request ------------------------------------------------*/

static enum err check_access(const struct answer *a)
{
    const struct provider_config *p = &a->provider->cfg;
    const struct node_id *peer = conn_peer(a->conn->conn);
    const struct request *r = &a->request;
    enum err e = ERR_OK;

    if (r->kind != REQUEST_GET_MANY)
        return p->may_read(peer, &r->hash,
                           r->kind == REQUEST_GET
                               ? !range_seq_is_root_only(&r->seq)
                               : r->wants_children,
                           p->may_read_arg);
    /* ERR_CLOSED must not hide a later refusal, which ends a running response. */
    for (size_t i = 0; i < r->hashes_len && (e == ERR_OK || e == ERR_CLOSED);
         i++) {
        enum err access =
            p->may_read(peer, &r->hashes[i], false, p->may_read_arg);

        if (access != ERR_OK)
            e = access;
    }
    return e;
}

static void admit_request(struct answer *a)
{
    enum err access = check_access(a);

    a->state = ANSWER_UNDECIDED;
    if (access == ERR_AGAIN)
        return;
    stats(a)->requests_refused += access != ERR_OK && access != ERR_CLOSED;
    if (access == ERR_OK)
        provider_enter(a->provider, a);
    else if (access == ERR_NOT_FOUND || access == ERR_CLOSED)
        finish_answer(a, ERR_NOT_FOUND);
    else
        answer_refuse(a, ANSWER_REFUSED);
}

void answer_check_access(struct answer *a)
{
    enum err access;

    if (a->state == ANSWER_UNDECIDED) {
        admit_request(a);
        return;
    }
    if (a->state != ANSWER_WAITING && a->state != ANSWER_RUNNING)
        return;
    access = check_access(a);
    if (access != ERR_OK && access != ERR_AGAIN && access != ERR_CLOSED)
        conn_close(a->conn->conn, 0, "access has changed");
}

static void on_request(struct answer *a)
{
    enum err e = request_read(a->bytes.ptr, a->bytes.len, &a->request);

    buf_clear(&a->bytes);
    if (e == ERR_OK) {
        stats(a)->requests_rx++;
        admit_request(a);
        return;
    }
    stats(a)->requests_bad++;
    log_debug(LOG_BLOBS, "serve peer %s: bad request: %s", a->conn->name,
              err_text(e));
    if (e == ERR_TOO_LARGE || e == ERR_NOMEM) {
        refuse_for_limit(a);
    } else {
        stream_finish(a->stream);
        end_answer(a);
    }
}

static void add_bytes(struct answer *a, const uint8_t *bytes, size_t len)
{
    struct provider *p = a->provider;

    if (p->request_bytes + len > REQUESTS_MAX_BYTES ||
        buf_add(&a->bytes, bytes, len) != ERR_OK) {
        refuse_for_limit(a);
        return;
    }
    p->request_bytes += len;
    a->counted += len;
    /* A Push is refused at its first byte: its data need not come. */
    if (a->bytes.len > 0 && a->bytes.ptr[0] == REQUEST_PUSH) {
        stats(a)->requests_bad++;
        answer_refuse(a, ANSWER_REFUSED);
    }
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct answer *a = arg;

    stream_consume(s, len);
    if (a->state != ANSWER_READING)
        return;
    add_bytes(a, bytes, len);
    if (!fin || a->state != ANSWER_READING)
        return;
    if (a->bytes.len == 1 && a->bytes.ptr[0] == SEND_STATUS_REQUEST)
        answer_status(a);
    else
        on_request(a);
}

static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    struct answer *a = arg;

    if (a->state != ANSWER_READING)
        return;
    stats(a)->requests_bad++;
    answer_refuse(a, ANSWER_REFUSED);
}

static void on_stopped(struct stream *s, uint64_t code, void *arg)
{
    struct answer *a = arg;

    stream_stop(s, 0);
    if (a->state != ANSWER_ENDING)
        end_answer(a);
}

static void on_writable(struct stream *s, void *arg)
{
    struct answer *a = arg;

    a->moved_ms = loop_now_ms(a->provider->cfg.loop);
    if (a->get != NULL)
        send_blobs(a->get);
}

static void on_closed(struct stream *s, enum err err, void *arg)
{
    struct answer *a = arg;

    if (a->state != ANSWER_ENDING)
        end_answer(a);
    provider_leave(a->provider, a);
    free(a);
}

static const struct stream_ops answer_ops = {
    .data = on_data,
    .reset = on_reset,
    .stopped = on_stopped,
    .writable = on_writable,
    .closed = on_closed,
};

enum err answer_new(struct provider *p, struct provider_conn *pc,
                    struct stream *s)
{
    struct answer *a = calloc(1, sizeof *a);

    if (a == NULL)
        return ERR_NOMEM;
    a->provider = p;
    a->conn = pc;
    a->stream = s;
    a->moved_ms = loop_now_ms(p->cfg.loop);
    buf_init(&a->bytes, REQUEST_MAX);
    provider_watch(p, a);
    stream_set_ops(s, &answer_ops, a);
    return ERR_OK;
}
