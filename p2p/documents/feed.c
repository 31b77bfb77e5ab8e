#include "documents/feed.h"

#include <stdlib.h>

#include "base/minmax.h"
#include "base/rng.h"
#include "documents/documents_int.h"
#include "quic/conn.h"
#include "quic/stream.h"

#define FRAME_BYTES_MAX 4096
#define SUBSCRIBERS_MAX 4096
/* The least time between two batches. It grows by 1 ms for each feed served, which limits a member
 * to 1000 batches per second in total. */
#define BATCH_MS 10
#define CONGESTED_MS 250
#define RETRY_FIRST_MS 200
#define RETRY_MAX_MS 10000
#define UNREACHABLE_FAILURES 3

/* A frame of one byte is a signal; every other frame is a LIVE_PUT. The numbers are on the wire. */
enum feed_signal { FEED_SUBSCRIBE, FEED_SUBSCRIBE_FLEET, FEED_BEHIND };

/* ---- one feed ----------------------------------------------------------*/

static void init_feed(struct doc_feed *f, struct docs *d)
{
    *f = (struct doc_feed){.docs = d};
    framing_reader_init(&f->reader,
                        (struct framing){FRAMING_VARINT, FRAME_BYTES_MAX});
    buf_init(&f->queue, STREAM_COPY_MAX);
}

static bool is_upstream(const struct doc_feed *f)
{
    return f == &f->docs->feeds.upstream;
}

static bool is_allowed(const struct doc_feed *f)
{
    const struct docs *d = f->docs;

    if (d->quic == NULL || d->is_changing ||
        !docs_is_consumer(d, is_upstream(f) ? NULL : &f->peer) ||
        docs_is_consumer(d, is_upstream(f) ? &f->peer : NULL))
        return false;
    for (size_t i = 0; i < d->len; i++)
        if (d->at[i]->shared != NULL &&
            !members_may_read(d->at[i], &f->peer, false))
            return false;
    return true;
}

/* As a neighbour, the upstream gets the first sync, retries, and requests for missing values. */
static void set_neighbor(const struct doc_feed *f, bool is_up)
{
    for (size_t i = 0; i < f->docs->len; i++)
        if (f->docs->at[i]->shared != NULL)
            live_set_neighbor(f->docs->at[i], &f->peer, is_up);
}

static void retry_later(struct docs *d)
{
    struct feeds *fs = &d->feeds;

    if (d->quic != NULL)
        timer_start(fs->retry, backoff_fail(&fs->backoff, rng_u64()));
}

/* Frees the feed of a subscriber. */
static void close_feed(struct doc_feed *f)
{
    struct docs *d = f->docs;

    if (f->in != NULL) {
        stream_set_ops(f->in, NULL, NULL);
        stream_stop(f->in, 0);
    }
    if (f->out != NULL) {
        stream_set_ops(f->out, NULL, NULL);
        stream_reset(f->out, 0);
    }
    conn_unref(f->conn);
    list_remove(&f->pending);
    list_remove(&f->viewer);
    framing_reader_clear(&f->reader);
    buf_clear(&f->queue);
    if (!is_upstream(f)) {
        free(map_remove(&d->feeds.subscribers, &f->peer));
        return;
    }
    if (f->is_subscribed)
        set_neighbor(f, false);
    f->conn = NULL;
    f->in = f->out = NULL;
    f->is_subscribed = f->has_fleet = false;
    buf_init(&f->queue, STREAM_COPY_MAX);
    d->feeds.failures++;
    partners_sweep_soon(d);
    retry_later(d);
}

static void sync_upstream(struct docs *d, bool is_for_fleet)
{
    for (size_t i = 0; i < d->len; i++)
        if (is_for_fleet ? authors_has_consumer_keys(d->at[i])
                         : d->at[i]->shared != NULL)
            partners_sync(d->at[i], &d->feeds.upstream.peer);
}

/* ---- sending -----------------------------------------------------------*/

static enum err send_signal(struct doc_feed *f, enum feed_signal signal)
{
    const uint8_t frame[] = {1, (uint8_t)signal};

    return stream_send_copy(f->out, frame, sizeof frame);
}

static enum err send_subscription(struct doc_feed *f, bool has_fleet)
{
    return send_signal(f, has_fleet ? FEED_SUBSCRIBE_FLEET : FEED_SUBSCRIBE);
}

static enum err send_batch(struct doc_feed *f)
{
    enum err e = f->owes_confirm ? send_subscription(f, f->has_fleet) : ERR_OK;

    if (e == ERR_OK && f->queue.len > 0)
        e = stream_send_copy(f->out, f->queue.ptr, f->queue.len);
    if (e == ERR_OK && f->is_behind && !is_upstream(f))
        e = send_signal(f, FEED_BEHIND);
    else if (e == ERR_OK && f->is_behind && f->is_subscribed)
        sync_upstream(f->docs, false);
    f->queue.len = 0;
    f->owes_confirm = f->is_behind = false;
    list_remove(&f->pending);
    return e;
}

static void on_flush_time(struct timer *t, void *arg)
{
    struct docs *d = arg;
    struct feeds *fs = &d->feeds;

    fs->next_flush_ms = loop_now_ms(d->cfg.loop) + BATCH_MS;
    LIST_FOREACH (it, tmp, &fs->pending) {
        struct doc_feed *f = LIST_ENTRY(it, struct doc_feed, pending);

        fs->next_flush_ms++;
        if (stream_unsent(f->out) < STREAM_COPY_MAX && send_batch(f) != ERR_OK)
            close_feed(f);
    }
    if (!list_is_empty(&fs->pending))
        timer_start(t, CONGESTED_MS);
}

static void flush_soon(struct doc_feed *f)
{
    struct feeds *fs = &f->docs->feeds;

    if (f->out == NULL || list_is_linked(&f->pending))
        return;
    list_push_back(&fs->pending, &f->pending);
    /* The timer may be waiting for a congested feed, which must not delay this one. */
    timer_start(fs->flush,
                sub_or_zero(fs->next_flush_ms, loop_now_ms(f->docs->cfg.loop)));
}

/* An empty `frame` stands for entries that need a sync. */
static void enqueue(struct doc_feed *f, struct slice frame)
{
    size_t before = f->queue.len;

    if (f->is_behind || frame.len == 0 ||
        buf_add_varint(&f->queue, frame.len) != ERR_OK ||
        buf_add(&f->queue, frame.ptr, frame.len) != ERR_OK) {
        f->queue.len = before;
        f->is_behind = true;
    }
    flush_soon(f);
}

/* A consumer also queues while it has no upstream, because a sync would not carry the values. */
static void enqueue_for_all(struct docs *d, struct slice frame)
{
    struct doc_feed *f;

    if (docs_is_consumer(d, NULL))
        enqueue(&d->feeds.upstream, frame);
    for (size_t it = 0;
         (f = map_next(&d->feeds.subscribers, &it, NULL)) != NULL;)
        enqueue(f, frame);
}

void feeds_put(struct doc *doc, const struct doc_entry *e, struct slice content,
               const struct node_id *from)
{
    struct docs *d = doc->docs;
    uint8_t bytes[FRAME_BYTES_MAX];
    struct buf b = {.ptr = bytes, .cap = sizeof bytes, .max = sizeof bytes};
    struct slice frame = {bytes, 0};
    struct live_msg m;

    if (doc->shared == NULL ||
        (docs_is_consumer(d, NULL) ? from != NULL
                                   : d->feeds.subscribers.len == 0))
        return;
    m.kind = LIVE_PUT;
    m.doc = doc->row.id;
    m.entry = *e;
    m.content = content.len <= LIVE_CONTENT_MAX ? content : (struct slice){0};
    if (live_msg_write(&m, &b) == ERR_OK)
        frame.len = b.len;
    if (from == NULL || !authors_is_of_consumer(doc, &e->author, e->key)) {
        enqueue_for_all(d, frame);
        return;
    }
    LIST_FOREACH (it, tmp, &d->feeds.viewers) {
        struct doc_feed *f = LIST_ENTRY(it, struct doc_feed, viewer);

        if (!node_id_equal(&f->peer, from))
            enqueue(f, frame);
    }
}

void feeds_fall_behind(struct doc *doc)
{
    if (doc->shared != NULL)
        enqueue_for_all(doc->docs, (struct slice){0});
}

/* ---- receiving ---------------------------------------------------------*/

static void receive_subscription(struct doc_feed *f, bool has_fleet)
{
    struct feeds *fs = &f->docs->feeds;
    bool is_first = !f->is_subscribed;

    f->is_subscribed = true;
    f->has_fleet = has_fleet;
    if (!is_upstream(f)) {
        list_remove(&f->viewer);
        if (has_fleet)
            list_push_back(&fs->viewers, &f->viewer);
        f->owes_confirm = true;
        flush_soon(f);
    } else if (is_first) {
        fs->failures = 0;
        backoff_reset(&fs->backoff);
        set_neighbor(f, true);
    } else if (has_fleet) {
        sync_upstream(f->docs, true);
    }
}

static enum err receive_entry(struct doc_feed *f, struct slice frame)
{
    struct live_msg m;
    struct doc *doc;

    if (live_msg_read(frame.ptr, frame.len, &m) != ERR_OK || m.kind != LIVE_PUT)
        return ERR_PROTO;
    doc = doc_table_get(f->docs, &m.doc);
    if (doc != NULL && doc->shared != NULL && members_may_write(doc, &f->peer))
        live_receive_pushed(doc, &m, &f->peer);
    return ERR_OK;
}

static enum err receive_frame(struct doc_feed *f, struct slice frame)
{
    if (frame.len != 1)
        return frame.len > 0 ? receive_entry(f, frame) : ERR_PROTO;
    if (frame.ptr[0] <= FEED_SUBSCRIBE_FLEET)
        receive_subscription(f, frame.ptr[0] == FEED_SUBSCRIBE_FLEET);
    else if (frame.ptr[0] == FEED_BEHIND && is_upstream(f))
        sync_upstream(f->docs, false);
    else
        return ERR_PROTO;
    return ERR_OK;
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct doc_feed *f = arg;
    struct slice in = {bytes, len}, frame;
    enum err e = ERR_OK;

    while (e == ERR_OK &&
           (e = framing_reader_next(&f->reader, &in, &frame)) == ERR_OK)
        e = receive_frame(f, frame);
    stream_consume(s, len);
    if (e != ERR_AGAIN || fin)
        close_feed(f);
}

static void on_aborted(struct stream *s, uint64_t code, void *arg)
{
    close_feed(arg);
}

static void on_closed(struct stream *s, enum err e, void *arg)
{
    struct doc_feed *f = arg;

    *(s == f->in ? &f->in : &f->out) = NULL;
    close_feed(f);
}

static const struct stream_ops feed_ops = {.data = on_data,
                                           .reset = on_aborted,
                                           .stopped = on_aborted,
                                           .closed = on_closed};

/* ---- on a full member --------------------------------------------------*/

/* Returns NULL if the peer is refused. */
static struct doc_feed *add_subscriber(struct docs *d, struct conn *c)
{
    struct doc_feed *f = map_get(&d->feeds.subscribers, conn_peer(c));

    if (f != NULL)
        close_feed(f);
    f = malloc(sizeof *f);
    if (f == NULL)
        return NULL;
    init_feed(f, d);
    f->peer = *conn_peer(c);
    if (!is_allowed(f) ||
        map_set(&d->feeds.subscribers, &f->peer, f) != ERR_OK) {
        free(f);
        return NULL;
    }
    f->conn = conn_ref(c);
    if (conn_open_uni_stream(c, &feed_ops, f, &f->out) == ERR_OK)
        return f;
    close_feed(f);
    return NULL;
}

void feeds_accept_stream(struct conn *c, struct stream *s, void *arg)
{
    struct docs *d = arg;
    struct doc_feed *f =
        conn_was_dialled(c) ? &d->feeds.upstream : add_subscriber(d, c);

    if (f == NULL || f->conn != c || f->in != NULL) {
        conn_close(c, 0, "the feed is refused");
        return;
    }
    f->in = s;
    stream_set_ops(s, &feed_ops, f);
}

void feeds_dismiss(struct docs *d)
{
    struct doc_feed *f;

    for (size_t it = 0;
         (f = map_next(&d->feeds.subscribers, &it, NULL)) != NULL;)
        close_feed(f);
}

/* ---- on a light consumer -----------------------------------------------*/

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct docs *d = arg;
    struct doc_feed *f = &d->feeds.upstream;

    d->feeds.dial = NULL;
    f->conn = c;
    if (e == ERR_OK) {
        partners_accept_streams(d, c);
        e = is_allowed(f) ? conn_open_uni_stream(c, &feed_ops, f, &f->out)
                          : ERR_ACCESS;
    }
    if (e == ERR_OK)
        e = send_subscription(f, d->feeds.wants_fleet);
    if (e == ERR_OK)
        e = send_batch(f);
    if (e != ERR_OK)
        close_feed(f);
}

/* The member that has just failed is chosen again only if there is no other. */
static bool choose_upstream(const struct docs *d, struct node_id *out)
{
    const struct feeds *fs = &d->feeds;
    void *arg = d->cfg.access_arg;

    if (fs->failures == 0)
        return d->cfg.roles->choose_upstream(0, out, arg);
    return d->cfg.roles->choose_upstream(fs->failures - 1, out, arg) &&
           (!node_id_equal(out, &fs->upstream.peer) ||
            d->cfg.roles->choose_upstream(fs->failures, out, arg));
}

static bool lacks_upstream(const struct docs *d)
{
    return d->quic != NULL && !d->is_changing && docs_is_consumer(d, NULL) &&
           d->feeds.dial == NULL && d->feeds.upstream.conn == NULL;
}

static void on_retry_time(struct timer *t, void *arg)
{
    struct docs *d = arg;
    struct node_addr at;
    struct node_id id;

    if (!lacks_upstream(d))
        return;
    if (!choose_upstream(d, &id)) {
        retry_later(d);
        return;
    }
    /* The member is online, but only the neighbours reach it, and they do not relay. */
    if (d->feeds.failures >= UNREACHABLE_FAILURES &&
        map_get(&d->members, &id) == NULL)
        members_round(d);
    d->feeds.upstream.peer = id;
    node_addr_init(&at, &id);
    docs_find_addrs(d, &at);
    if (quic_dial(d->quic, &id, at.addrs, at.len, SYNC_STREAMS_ALPN,
                  d->cfg.dial_ms, on_dialled, d, &d->feeds.dial) != ERR_OK)
        close_feed(&d->feeds.upstream);
}

void feeds_note_link(struct docs *d, const struct node_id *id, bool is_up)
{
    struct feeds *fs = &d->feeds;
    struct node_id member;

    if (!is_up && node_id_equal(id, &fs->upstream.peer)) {
        if (fs->upstream.conn != NULL)
            conn_close(fs->upstream.conn, 0, "");
        else if (fs->dial != NULL)
            quic_dial_cancel(fs->dial);
    }
    if (!is_up || !lacks_upstream(d))
        return;
    if (!docs_is_consumer(d, id)) {
        fs->failures = 0;
        timer_start(fs->retry, 0);
    } else if (!choose_upstream(d, &member)) {
        /* The neighbour may have entries that the members published before they went offline. */
        for (size_t i = 0; i < d->len; i++)
            if (d->at[i]->shared != NULL)
                partners_meet(d->at[i], id);
    }
}

bool docs_shows_fleet(const struct docs *d, const char *id_or_name)
{
    const struct doc *doc = docs_find(d, id_or_name);

    return doc != NULL && authors_has_consumer_keys(doc);
}

void docs_set_fleet_view(struct docs *d, bool is_open)
{
    struct doc_feed *f = &d->feeds.upstream;

    d->feeds.wants_fleet = is_open;
    d->feeds.has_loaded_fleet = false;
    f->has_fleet = false;
    if (f->out != NULL && send_subscription(f, is_open) != ERR_OK)
        close_feed(f);
    if (!is_open)
        purge_soon(d);
}

static bool is_receiving(const struct doc *doc, const struct node_id *peer)
{
    const struct partner *p = map_get(&doc->partners.by_id, peer);

    return (p != NULL && (p->out != NULL || list_is_linked(&p->node))) ||
           contents_is_fetching(doc);
}

bool docs_is_loading_fleet(struct docs *d)
{
    struct feeds *fs = &d->feeds;

    if (fs->has_loaded_fleet || (fs->dial == NULL && fs->upstream.conn == NULL))
        return false;
    if (!fs->upstream.has_fleet)
        return true;
    for (size_t i = 0; i < d->len; i++)
        if (authors_has_consumer_keys(d->at[i]) &&
            is_receiving(d->at[i], &fs->upstream.peer))
            return true;
    fs->has_loaded_fleet = true;
    return false;
}

/* ---- all feeds ---------------------------------------------------------*/

size_t docs_count_fleet(const struct docs *d)
{
    return docs_is_consumer(d, NULL)
               ? d->cfg.roles->count_members(d->cfg.access_arg)
               : 0;
}

bool feeds_carries_fleet(const struct docs *d, const struct node_id *peer)
{
    const struct doc_feed *f = map_get(&d->feeds.subscribers, peer);

    if (f == NULL)
        f = &d->feeds.upstream;
    return f->has_fleet && node_id_equal(&f->peer, peer);
}

void feeds_update(struct docs *d)
{
    struct feeds *fs = &d->feeds;
    struct doc_feed *f;

    for (size_t it = 0; (f = map_next(&fs->subscribers, &it, NULL)) != NULL;)
        if (!is_allowed(f))
            close_feed(f);
    if (fs->upstream.conn != NULL && !is_allowed(&fs->upstream))
        close_feed(&fs->upstream);
    /* The queued entries must not reach a member of another cluster. */
    if (d->is_changing)
        fs->upstream.queue.len = 0;
    if (lacks_upstream(d) && !timer_is_active(fs->retry))
        timer_start(fs->retry, 0);
}

enum err feeds_init(struct docs *d)
{
    struct feeds *fs = &d->feeds;
    enum err e = timer_new(d->cfg.loop, on_flush_time, d, &fs->flush);

    list_init(&fs->pending);
    list_init(&fs->viewers);
    map_init(&fs->subscribers, sizeof(struct node_id), SUBSCRIBERS_MAX);
    init_feed(&fs->upstream, d);
    backoff_init(&fs->backoff, RETRY_FIRST_MS, RETRY_MAX_MS);
    return e == ERR_OK ? timer_new(d->cfg.loop, on_retry_time, d, &fs->retry)
                       : e;
}

void feeds_clear(struct docs *d)
{
    timer_free(d->feeds.flush);
    timer_free(d->feeds.retry);
    buf_clear(&d->feeds.upstream.queue);
    map_clear(&d->feeds.subscribers);
}
