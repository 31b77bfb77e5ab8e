#include <stdlib.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/ranges.h"
#include "blobs/blob_wire.h"
#include "blobs/blobs_limits.h"
#include "blobs/observe.h"
#include "crypto/tree.h"
#include "quic/conn.h"
#include "quic/stream.h"
#include "store/store.h"

/* Pending groups are urgent, so their item may follow so many unsent bytes. */
#define PENDING_MAX_UNSENT 4096
#define STAT_MS 1000

/* ---- answering ----------------------------------------------------------*/

struct observer {
    struct observer_config cfg;
    struct blob *blob;   /* own reference, once there is one */
    struct ranges told;  /* chunks the peer knows that we hold */
    uint64_t told_bytes; /* held then: while it is the same, nothing is new */
    bool told_whole;
    bool has_hidden; /* some groups were left out then */
    /* The store lists the blob as a sequence, and no fetch runs. */
    bool has_children;
    /* When the store is asked about that next, by clock_mono_ms(). */
    uint64_t stat_ms;
    struct pending_groups pending;
    bool is_pending_new; /* the peer does not know `pending` */
    bool has_told;       /* the first item went out */
    bool is_waiting;     /* for the store */
    bool is_dead;        /* freed while it is */
};

static void on_blob(enum err e, struct blob *b, void *arg)
{
    struct observer *o = arg;

    o->is_waiting = false;
    if (o->is_dead) {
        blob_unref(b);
        free(o);
        return;
    }
    o->blob = b;
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        log_warn(LOG_BLOBS, "observe: %s", err_text(e));
    observer_tick(o);
}

enum err observer_new(const struct observer_config *cfg, struct observer **out)
{
    struct observer *o = calloc(1, sizeof *o);

    if (o == NULL)
        return ERR_NOMEM;
    o->cfg = *cfg;
    ranges_init(&o->told);
    o->is_waiting = true;
    *out = o;
    store_get(cfg->store, &cfg->hash, on_blob, o);
    return ERR_OK;
}

void observer_free(struct observer *o)
{
    if (o == NULL)
        return;
    blob_unref(o->blob);
    o->blob = NULL;
    ranges_clear(&o->told);
    pending_groups_clear(&o->pending);
    o->is_dead = true;
    if (!o->is_waiting)
        free(o);
}

/* Groups held as chunks. With the last group in it the set has no end. */
static enum err chunks_held(struct observer *o, struct ranges *out,
                            uint64_t *size)
{
    struct ranges groups;
    uint64_t held;
    bool is_proven;
    enum err e;

    *size = blob_size(o->blob, &is_proven);
    if (blob_is_complete(o->blob))
        return ranges_add(out, 0, UINT64_MAX);
    ranges_init(&groups);
    e = blob_held(o->blob, &groups);
    held = ranges_count(&groups);
    if (e == ERR_OK && o->cfg.hide_groups != NULL)
        e = o->cfg.hide_groups(conn_peer(stream_conn(o->cfg.stream)),
                               &o->cfg.hash, &groups, o->cfg.arg);
    o->has_hidden = ranges_count(&groups) < held;
    for (size_t i = 0; e == ERR_OK && i < groups.len; i++) {
        bool is_last = groups.at[i].end >= tree_groups(*size);

        e = ranges_add(out, groups.at[i].begin * TREE_GROUP_CHUNKS,
                       is_last ? UINT64_MAX
                               : groups.at[i].end * TREE_GROUP_CHUNKS);
    }
    if (groups.len == 0)
        *size = 0;
    ranges_clear(&groups);
    return e;
}

static enum err send_item(struct observer *o, uint64_t size,
                          const struct ranges *chunks)
{
    struct buf b;
    enum err e;

    buf_init(&b, OBSERVE_ITEM_MAX);
    e = observe_item_write(&b, size, chunks, &o->pending);
    for (size_t at = 0; e == ERR_OK && at < b.len; at += STREAM_COPY_MAX) {
        size_t left = b.len - at;

        e = stream_send_copy(o->cfg.stream, b.ptr + at,
                             left < STREAM_COPY_MAX ? left : STREAM_COPY_MAX);
    }
    buf_clear(&b);
    return e;
}

/* Send what is new in `now`; the first time all of it. */
static enum err send_news(struct observer *o, uint64_t size, struct ranges *now)
{
    struct ranges fresh;
    enum err e;

    ranges_init(&fresh);
    e = ranges_copy(&fresh, now);
    if (e == ERR_OK)
        e = ranges_subtract(&fresh, &o->told);
    if (e == ERR_OK &&
        (!o->has_told || o->is_pending_new || !ranges_is_empty(&fresh))) {
        e = send_item(o, size, &fresh);
        if (e == ERR_OK)
            e = ranges_add_all(&o->told, &fresh);
        o->has_told = true;
    }
    ranges_clear(&fresh);
    return e;
}

/* Without memory, the peer keeps the previous sets until they expire. */
static void update_pending(struct observer *o)
{
    struct pending_groups now = {0};

    if (o->cfg.list_pending == NULL)
        return;
    if (o->cfg.list_pending(&o->cfg.hash, &now, o->cfg.arg) != ERR_OK) {
        pending_groups_clear(&now);
        return;
    }
    now.bulk.len = min_u64(now.bulk.len, PENDING_MAX_RANGES);
    now.reads.len = min_u64(now.reads.len, PENDING_MAX_RANGES);
    o->is_pending_new |= now.is_active != o->pending.is_active ||
                         !ranges_equal(&now.bulk, &o->pending.bulk) ||
                         !ranges_equal(&now.reads, &o->pending.reads);
    pending_groups_clear(&o->pending);
    o->pending = now;
}

static bool is_unchanged(const struct observer *o, uint64_t held, bool is_whole)
{
    return o->has_told && !o->is_pending_new && held == o->told_bytes &&
           is_whole == o->told_whole;
}

static void on_stat(enum err e, const struct store_item *items, size_t len,
                    bool more, void *arg)
{
    struct observer *o = arg;

    o->is_waiting = false;
    if (o->is_dead) {
        free(o);
        return;
    }
    o->has_children = e == ERR_OK && len == 1 && items->is_sequence;
    observer_tick(o);
}

/* Each child counts as a group, and the set has no end. ERR_AGAIN: nothing is known yet. */
static enum err children_held(struct observer *o, struct ranges *out)
{
    bool has_root = o->blob != NULL && blob_is_complete(o->blob);
    enum err e = o->cfg.list_children(&o->cfg.hash, out, o->cfg.arg);

    if (e != ERR_NOT_FOUND) {
        o->has_children = false;
        o->stat_ms = 0;
        for (struct range *r = out->at; r < out->at + out->len; r++)
            *r = (struct range){
                r->begin * TREE_GROUP_CHUNKS,
                r->end == UINT64_MAX ? UINT64_MAX : r->end * TREE_GROUP_CHUNKS};
        return e;
    }
    if (!has_root || o->has_children)
        return ranges_add(out, 0, has_root ? UINT64_MAX : 0);
    if (clock_mono_ms() >= o->stat_ms) {
        o->stat_ms = clock_mono_ms() + STAT_MS;
        o->is_waiting = true;
        store_stat(o->cfg.store, &o->cfg.hash, on_stat, o);
    }
    return ERR_AGAIN;
}

void observer_tick(struct observer *o)
{
    struct ranges now;
    uint64_t held = 0, size = 0;
    bool is_whole = false;
    enum err e = ERR_OK;

    if (o->is_waiting ||
        stream_unsent(o->cfg.stream) >
            (o->cfg.list_pending != NULL ? PENDING_MAX_UNSENT : 0))
        return;
    update_pending(o);
    if (o->blob == NULL)
        o->blob = store_peek(o->cfg.store, &o->cfg.hash);
    if (o->blob != NULL) {
        held = blob_held_bytes(o->blob);
        is_whole = blob_is_complete(o->blob);
    }
    if (o->cfg.list_children == NULL && !o->has_hidden &&
        is_unchanged(o, held, is_whole))
        return;
    ranges_init(&now);
    if (o->cfg.list_children != NULL)
        e = children_held(o, &now);
    else if (o->blob != NULL)
        e = chunks_held(o, &now, &size);
    if (e == ERR_OK)
        e = send_news(o, size, &now);
    if (e == ERR_OK) {
        o->told_bytes = held;
        o->told_whole = is_whole;
        o->is_pending_new = false;
    } else if (e != ERR_AGAIN) {
        log_debug(LOG_BLOBS, "observe: %s", err_text(e));
    }
    ranges_clear(&now);
}

/* ---- asking -------------------------------------------------------------*/

/* Items are added up as they come, and a timer reports the sum, so that many
 * small items cost no more than a few large ones. */
struct holds_watch {
    struct holds_watch_config cfg;
    struct stream *stream; /* NULL: over */
    struct timer *timer;
    struct buf bytes;              /* of an item that is not whole */
    struct ranges chunks;          /* held, by all items so far */
    struct ranges groups;          /* the same in groups, as last told */
    struct pending_groups pending; /* of the latest item */
    uint64_t quiet_ms;  /* nothing is reported before, by the loop's clock */
    bool is_everything; /* or it is not known */
};

static bool has_end(const struct holds_watch *w)
{
    const struct ranges *c = &w->chunks;

    return c->len > 0 && c->at[c->len - 1].end == UINT64_MAX;
}

/* The whole groups of these chunks. The last group may have fewer chunks;
 * then the set is open-ended. */
static enum err find_groups(struct holds_watch *w)
{
    enum err e = ERR_OK;

    ranges_clear(&w->groups);
    if (!has_end(w))
        return ERR_OK;
    for (size_t i = 0; e == ERR_OK && i < w->chunks.len; i++) {
        const struct range *r = &w->chunks.at[i];
        uint64_t begin =
            r->begin / TREE_GROUP_CHUNKS + (r->begin % TREE_GROUP_CHUNKS != 0);

        e = ranges_add(&w->groups, begin,
                       r->end == UINT64_MAX ? UINT64_MAX
                                            : r->end / TREE_GROUP_CHUNKS);
    }
    return e;
}

static void on_timer(struct timer *t, void *arg)
{
    struct holds_watch *w = arg;

    w->is_everything =
        w->is_everything || ranges_has_all(&w->chunks, 0, UINT64_MAX);
    if (!w->is_everything && find_groups(w) != ERR_OK)
        w->is_everything = true;
    if (w->is_everything)
        stream_abandon(&w->stream);
    if (!w->cfg.wants_pending)
        w->quiet_ms = loop_now_ms(w->cfg.loop) + HOLDS_PAUSE_MS;
    w->cfg.fn(w->is_everything ? NULL : &w->groups, w->cfg.arg);
}

/* Items that follow each other closely are reported together. */
static void report_soon(struct holds_watch *w)
{
    if (!timer_is_active(w->timer))
        timer_start(w->timer,
                    sub_or_zero(w->quiet_ms, loop_now_ms(w->cfg.loop)));
}

static void assume_all(struct holds_watch *w)
{
    w->is_everything = true;
    stream_abandon(&w->stream);
    report_soon(w);
}

/* ---- items --------------------------------------------------------------*/

static enum err add_item(struct holds_watch *w, const struct ranges *more)
{
    enum err e = ranges_add_all(&w->chunks, more);

    return w->chunks.len > HOLDS_MAX_RANGES ? ERR_TOO_LARGE : e;
}

static enum err take_item(struct holds_watch *w, struct cursor *c)
{
    struct pending_groups pending = {0};
    struct ranges more;
    uint64_t size; /* the end of the set says all that matters */
    enum err e;

    ranges_init(&more);
    e = observe_item_read(c, &size, &more,
                          w->cfg.wants_pending ? &pending : NULL);
    if (e == ERR_OK)
        e = add_item(w, &more);
    ranges_clear(&more);
    pending_groups_clear(e == ERR_OK ? &w->pending : &pending);
    if (e == ERR_OK)
        w->pending = pending;
    return e;
}

static enum err take_items(struct holds_watch *w)
{
    struct cursor c;
    enum err e = ERR_OK;

    cursor_init(&c, w->bytes.ptr, w->bytes.len);
    while (e == ERR_OK && cursor_left(&c) > 0) {
        e = take_item(w, &c);
        if (e == ERR_OK)
            report_soon(w);
    }
    buf_drop_front(&w->bytes, w->bytes.len - cursor_left(&c));
    return e == ERR_AGAIN ? ERR_OK : e;
}

/* ---- the stream ---------------------------------------------------------*/

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct holds_watch *w = arg;
    enum err e = ERR_OK;

    stream_consume(s, len);
    if (len > 0)
        e = buf_add(&w->bytes, bytes, len);
    if (e == ERR_OK)
        e = take_items(w);
    if (e != ERR_OK || fin)
        assume_all(w);
}

static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    assume_all(arg);
}

/* The next connection gets a new watch. */
static void on_closed(struct stream *s, enum err err, void *arg)
{
    struct holds_watch *w = arg;

    w->stream = NULL;
    if (err == ERR_OK)
        assume_all(w);
}

static const struct stream_ops holds_ops = {
    .data = on_data,
    .reset = on_reset,
    .closed = on_closed,
};

/* ---- life ---------------------------------------------------------------*/

static enum err send_request(struct holds_watch *w)
{
    uint8_t option = (w->cfg.wants_pending ? OBSERVE_WANTS_PENDING : 0) |
                     (w->cfg.wants_children ? OBSERVE_WANTS_CHILDREN : 0);
    struct buf request;
    enum err e;

    buf_init(&request, REQUEST_MAX);
    e = request_write_observe(&request, &w->cfg.hash);
    if (e == ERR_OK && option != 0)
        e = buf_add_u8(&request, option);
    if (e == ERR_OK)
        e = conn_open_stream(w->cfg.conn, &holds_ops, w, &w->stream);
    if (e == ERR_OK)
        e = stream_send_copy(w->stream, request.ptr, request.len);
    if (e == ERR_OK)
        stream_finish(w->stream);
    buf_clear(&request);
    return e;
}

enum err holds_watch_new(const struct holds_watch_config *cfg,
                         struct holds_watch **out)
{
    struct holds_watch *w = calloc(1, sizeof *w);
    enum err e;

    if (w == NULL)
        return ERR_NOMEM;
    w->cfg = *cfg;
    buf_init(&w->bytes, HOLDS_MAX_BYTES);
    ranges_init(&w->chunks);
    ranges_init(&w->groups);
    e = timer_new(cfg->loop, on_timer, w, &w->timer);
    if (e == ERR_OK)
        e = send_request(w);
    if (e != ERR_OK) {
        holds_watch_free(w);
        return e;
    }
    *out = w;
    return ERR_OK;
}

void holds_watch_free(struct holds_watch *w)
{
    if (w == NULL)
        return;
    stream_abandon(&w->stream);
    timer_free(w->timer);
    buf_clear(&w->bytes);
    ranges_clear(&w->chunks);
    ranges_clear(&w->groups);
    pending_groups_clear(&w->pending);
    free(w);
}

const struct pending_groups *holds_watch_pending(const struct holds_watch *w)
{
    return &w->pending;
}
