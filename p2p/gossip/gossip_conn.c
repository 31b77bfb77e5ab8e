/* One connection, when all goes well:
 *
 *   accepted, dialled   the contact sends on it from now on
 *   frame               its message goes to its topic
 *   FIN                 the peer is done with us: its topics lose it
 *   FIN both ways       the side that notices first closes with code 0
 *
 * What can go wrong: a frame or message is malformed, or a stream is reset or
 * not read. This ends the connection, and the topics look for other peers. */
#include "gossip/gossip_conn.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "gossip/gossip_int.h"
#include "quic/conn.h"
#include "quic/stream.h"

/* A neighbour that acknowledges nothing for this time is disconnected. */
#define STUCK_MS 30000

/* Connections of one peer; if there are more, the oldest is closed. */
#define MAX_CONNS 4

/* A stream with the frames of one topic, or of all. Exists until `closed` of
 * the stream. */
struct gossip_stream {
    struct list node; /* gossip_conn.streams */
    struct gossip_conn *gc;
    struct stream *s;
    bool is_in, is_out; /* frames may still come, or be sent */
    bool has_topic;     /* `/iroh-gossip/1`: */
    uint8_t topic[GOSSIP_TOPIC_LEN];
    struct framing_reader in;
};

/* ---- frames -------------------------------------------------------------*/

void gossip_frame_head(size_t len, uint8_t out[static FRAME_HEAD])
{
    out[0] = (uint8_t)(len >> 24);
    out[1] = (uint8_t)(len >> 16);
    out[2] = (uint8_t)(len >> 8);
    out[3] = (uint8_t)len;
}

/* ---- closing ------------------------------------------------------------*/

void gossip_conn_close(struct gossip_conn *gc, const char *why)
{
    gc->is_over = true;
    conn_close(gc->conn, 0, why);
}

/* The peer made an error: close the connection, and its topics lose the
 * peer. */
static void fail_conn(struct gossip_conn *gc, const char *why)
{
    char id[NODE_ID_SHORT_SIZE];

    if (gc->is_over)
        return;
    node_id_short(&gc->c->id, id);
    log_debug(LOG_GOSSIP, "peer %s: %s", id, why);
    gossip_conn_close(gc, why);
    contact_conn_gone(gc->c, gc);
}

/* Close the connection if neither side sends any more. */
static void close_if_finished(struct gossip_conn *gc)
{
    if (!gc->is_over && gc->is_finished && list_is_empty(&gc->streams) &&
        (gc->has_peer_finished || gc->is_one))
        gossip_conn_close(gc, "");
}

static void finish_stream(struct gossip_stream *gs)
{
    if (gs->is_out)
        stream_finish(gs->s);
    gs->is_out = false;
}

void gossip_conn_finish(struct gossip_conn *gc)
{
    gc->is_finished = true;
    LIST_FOREACH (it, tmp, &gc->streams) {
        finish_stream(LIST_ENTRY(it, struct gossip_stream, node));
    }
    close_if_finished(gc);
}

/* ---- receiving ----------------------------------------------------------*/

static bool is_welcome(const struct gossip_topic *t,
                       const struct gossip_conn *gc)
{
    return t->ops->is_welcome == NULL || t->ops->is_welcome(&gc->c->id, t->arg);
}

void gossip_check_neighbors(struct gossip_topic *t)
{
    struct node_id at[VIEWS_NEIGHBORS];
    size_t len = gossip_neighbors(t, at, VIEWS_NEIGHBORS);

    for (size_t i = 0; i < len; i++) {
        struct contact *c = map_get(&t->g->contacts, &at[i]);

        if (c == NULL)
            continue;
        LIST_FOREACH (it, tmp, &c->conns) {
            struct gossip_conn *gc = LIST_ENTRY(it, struct gossip_conn, node);

            if (!gc->is_over && !is_welcome(t, gc))
                fail_conn(gc, "access has changed");
        }
    }
}

static void take_frame(struct gossip_stream *gs, const struct slice *frame)
{
    struct gossip *g = gs->gc->c->g;
    const uint8_t *topic = gs->has_topic ? gs->topic : frame->ptr;
    struct slice msg = *frame;
    struct gossip_topic *t;

    if (!gs->has_topic) {
        if (frame->len < GOSSIP_TOPIC_LEN) {
            fail_conn(gs->gc, "a frame names no topic");
            return;
        }
        msg.ptr += GOSSIP_TOPIC_LEN;
        msg.len -= GOSSIP_TOPIC_LEN;
    }
    if (gs->gc->is_one && !gs->has_topic) {
        memcpy(gs->topic, topic, GOSSIP_TOPIC_LEN);
        gs->has_topic = true;
        return;
    }
    t = topic_find(g, topic);
    if (t == NULL || !is_welcome(t, gs->gc))
        return;
    if (topic_receive(t, &gs->gc->c->id, &msg) != ERR_OK)
        fail_conn(gs->gc, "a message is malformed");
}

/* Does the peer still send messages of this topic on this connection? */
static bool receives_topic(const struct gossip_conn *gc, const uint8_t *topic)
{
    LIST_FOREACH (it, tmp, &gc->streams) {
        const struct gossip_stream *gs =
            LIST_ENTRY(it, struct gossip_stream, node);

        if (gs->is_in && gs->has_topic && !gc->is_over &&
            memcmp(gs->topic, topic, GOSSIP_TOPIC_LEN) == 0)
            return true;
    }
    return false;
}

/* No more comes on this stream. */
static void end_receiving(struct gossip_stream *gs, bool is_orderly)
{
    struct gossip_conn *gc = gs->gc;
    struct contact *c = gc->c;
    struct topic_event lost = {
        .kind = TOPIC_LOST, .peer = &c->id, .is_orderly = is_orderly};
    struct gossip_topic *t;

    if (!gs->is_in || gc->is_over)
        return;
    gs->is_in = false;
    if (!gc->is_one) {
        gc->has_peer_finished = true;
        contact_peer_finished(c, is_orderly);
        return;
    }
    t = gs->has_topic ? topic_find(c->g, gs->topic) : NULL;
    LIST_FOREACH (it, tmp, &c->conns) {
        if (receives_topic(LIST_ENTRY(it, struct gossip_conn, node), gs->topic))
            return;
    }
    if (t != NULL)
        topic_step(t, &lost);
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct gossip_stream *gs = arg;
    struct slice in = {bytes, len}, frame;
    enum err e = ERR_OK;

    gs->gc->received_ms = gossip_now(gs->gc->c->g);
    while (!gs->gc->is_over &&
           (e = framing_reader_next(&gs->in, &in, &frame)) == ERR_OK)
        take_frame(gs, &frame);
    stream_consume(s, len);
    if (e != ERR_OK && e != ERR_AGAIN)
        fail_conn(gs->gc, "a frame is malformed");
    if (fin && framing_reader_is_partial(&gs->in))
        fail_conn(gs->gc, "the stream ended inside a frame");
    else if (fin)
        end_receiving(gs, true);
}

static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    end_receiving(arg, false);
}

static void on_stopped(struct stream *s, uint64_t code, void *arg)
{
    struct gossip_stream *gs = arg;

    fail_conn(gs->gc, "the peer stopped reading");
}

static void on_stream_closed(struct stream *s, enum err e, void *arg)
{
    struct gossip_stream *gs = arg;
    struct gossip_conn *gc = gs->gc;

    list_remove(&gs->node);
    framing_reader_clear(&gs->in);
    free(gs);
    close_if_finished(gc);
}

static const struct stream_ops gossip_stream_ops = {.data = on_data,
                                                    .reset = on_reset,
                                                    .stopped = on_stopped,
                                                    .closed = on_stream_closed};

/* ---- streams ------------------------------------------------------------*/

static struct gossip_stream *new_stream(struct gossip_conn *gc)
{
    struct gossip_stream *gs = calloc(1, sizeof *gs);

    if (gs == NULL)
        return NULL;
    gs->gc = gc;
    framing_reader_init(&gs->in, GOSSIP_FRAMES);
    list_push_back(&gc->streams, &gs->node);
    return gs;
}

/* The peer opened a stream. `/iroh-gossip/0` has one in all. */
static void accept_stream(struct gossip_conn *gc, struct stream *s)
{
    struct gossip_stream *gs;

    if (gc->is_over || (!gc->is_one && !list_is_empty(&gc->streams)))
        return; /* QUIC then resets it */
    gs = new_stream(gc);
    if (gs == NULL)
        return;
    gs->s = s;
    gs->is_in = true;
    gs->is_out = !gc->is_one;
    stream_set_ops(s, &gossip_stream_ops, gs);
    if (gc->is_finished)
        finish_stream(gs);
    contact_update_soon(gc->c);
}

/* `topic` NULL: the stream for all topics. ERR_NOMEM, ERR_AGAIN, ERR_CLOSED */
static enum err open_stream(struct gossip_conn *gc, const uint8_t *topic,
                            struct gossip_stream **out)
{
    struct gossip_stream *gs = new_stream(gc);
    enum err e;

    if (gs == NULL)
        return ERR_NOMEM;
    e = topic == NULL
            ? conn_open_stream(gc->conn, &gossip_stream_ops, gs, &gs->s)
            : conn_open_uni_stream(gc->conn, &gossip_stream_ops, gs, &gs->s);
    if (e != ERR_OK) {
        list_remove(&gs->node);
        free(gs);
        return e;
    }
    gs->is_out = true;
    gs->is_in = topic == NULL;
    gs->has_topic = topic != NULL;
    if (topic != NULL)
        memcpy(gs->topic, topic, GOSSIP_TOPIC_LEN);
    *out = gs;
    return ERR_OK;
}

static enum err open_topic_stream(struct gossip_conn *gc, const uint8_t *topic,
                                  struct gossip_stream **out)
{
    uint8_t head[FRAME_HEAD + GOSSIP_TOPIC_LEN];
    enum err e = open_stream(gc, topic, out);

    if (e != ERR_OK)
        return e;
    gossip_frame_head(GOSSIP_TOPIC_LEN, head);
    memcpy(head + FRAME_HEAD, topic, GOSSIP_TOPIC_LEN);
    e = stream_send_copy((*out)->s, head, sizeof head);
    if (e != ERR_OK) {
        (*out)->is_out = false;
        stream_reset((*out)->s, 0);
    }
    return e;
}

/* The stream for a message, opened if necessary. ERR_AGAIN: the peer has not
 * opened it, or allows no more; ERR_NOMEM, ERR_CLOSED */
static enum err find_stream(struct gossip_conn *gc,
                            const struct queued_message *m,
                            struct gossip_stream **out)
{
    const uint8_t *topic = m->bytes + FRAME_HEAD;

    LIST_FOREACH (it, tmp, &gc->streams) {
        struct gossip_stream *gs = LIST_ENTRY(it, struct gossip_stream, node);

        if (!gs->is_out ||
            (gc->is_one && memcmp(gs->topic, topic, GOSSIP_TOPIC_LEN) != 0))
            continue;
        *out = gs;
        return ERR_OK;
    }
    return gc->is_one ? open_topic_stream(gc, topic, out) : ERR_AGAIN;
}

/* ---- sending ------------------------------------------------------------*/

bool gossip_conn_has_room(const struct gossip_conn *gc)
{
    return !gc->is_over && gc->unacked < CONTACT_FLIGHT;
}

void gossip_conn_check_stuck(struct gossip_conn *gc)
{
    if (gc->unacked > 0 && gossip_now(gc->c->g) > gc->acked_ms + STUCK_MS)
        fail_conn(gc, "the peer stopped reading");
}

static size_t frame_size(const struct gossip_conn *gc,
                         const struct queued_message *m)
{
    return FRAME_HEAD + (gc->is_one ? 0 : GOSSIP_TOPIC_LEN) + m->len;
}

static void on_released(void *arg)
{
    struct queued_message *m = arg;
    struct gossip_conn *gc = m->on;

    gc->unacked -= frame_size(gc, m);
    gc->acked_ms = gossip_now(gc->c->g);
    if (gc->c->queue_len > 0 || gc->c->has_unsent)
        contact_update_soon(gc->c);
    free(m);
}

enum err gossip_conn_send(struct gossip_conn *gc, struct queued_message *m)
{
    size_t size = frame_size(gc, m);
    /* A frame without the topic begins later in the same buffer. */
    uint8_t *frame = m->bytes + FRAME_HEAD + GOSSIP_TOPIC_LEN + m->len - size;
    bool is_last = gc->is_one && m->kind == MSG_DISCONNECT;
    struct gossip_stream *stream;
    enum err e = find_stream(gc, m, &stream);

    if (e != ERR_OK)
        return ERR_AGAIN;
    gossip_frame_head(size - FRAME_HEAD, frame);
    m->on = gc;
    e = stream_send(stream->s, frame, size, on_released, m);
    if (e != ERR_OK) {
        gc->c->g->stats.dropped_tx++;
        free(m);
        return ERR_OK;
    }
    if (gc->unacked == 0)
        gc->acked_ms = gossip_now(gc->c->g);
    gc->unacked += size;
    if (is_last)
        finish_stream(stream);
    return ERR_OK;
}

/* ---- connections --------------------------------------------------------*/

static void on_stream(struct conn *c, struct stream *s, void *arg)
{
    struct gossip_conn *gc = arg;

    if (!gc->is_one)
        accept_stream(gc, s);
}

static void on_uni_stream(struct conn *c, struct stream *s, void *arg)
{
    struct gossip_conn *gc = arg;

    if (gc->is_one)
        accept_stream(gc, s);
}

static void on_closed(struct conn *conn, const struct conn_end *end, void *arg)
{
    struct gossip_conn *gc = arg;

    list_remove(&gc->node);
    gc->c->g->conns--;
    contact_conn_gone(gc->c, gc);
    free(gc);
}

static const struct conn_ops gossip_conn_ops = {
    .stream = on_stream, .closed = on_closed, .uni_stream = on_uni_stream};

static void drop_oldest(struct contact *c)
{
    size_t len = 0;

    LIST_FOREACH (it, tmp, &c->conns) {
        if (++len > MAX_CONNS)
            gossip_conn_close(LIST_ENTRY(it, struct gossip_conn, node),
                              "replaced by a newer connection");
    }
}

static struct gossip_conn *new_conn(struct contact *c, struct conn *conn,
                                    bool is_one)
{
    struct gossip_conn *gc = calloc(1, sizeof *gc);

    if (gc == NULL)
        return NULL;
    gc->c = c;
    gc->conn = conn;
    gc->is_one = is_one;
    gc->received_ms = gossip_now(c->g);
    list_init(&gc->streams);
    list_push_front(&c->conns, &gc->node);
    c->g->conns++;
    conn_set_ops(conn, &gossip_conn_ops, gc);
    return gc;
}

enum err gossip_conn_dialled(struct contact *c, struct conn *conn, bool is_one)
{
    struct gossip_conn *gc;
    struct gossip_stream *gs;
    enum err e = ERR_OK;

    if (!conn_is_open(conn))
        return ERR_CLOSED;
    gc = new_conn(c, conn, is_one);
    if (gc == NULL)
        return ERR_NOMEM;
    if (!is_one)
        e = open_stream(gc, NULL, &gs);
    if (e != ERR_OK) {
        gc->is_over = true;
        return e;
    }
    contact_connected(c, gc, false);
    return ERR_OK;
}

static void accept_conn(struct gossip *g, struct conn *conn, bool is_one)
{
    struct contact *c = NULL;
    struct gossip_conn *gc = NULL;

    if (g->quic != NULL && g->conns < g->cfg.max_conns)
        c = contact_get(g, conn_peer(conn));
    if (c != NULL) {
        contact_update_soon(c);
        gc = new_conn(c, conn, is_one);
    }
    if (gc == NULL) {
        conn_close(conn, 0, "too many connections");
        return;
    }
    drop_oldest(c);
    contact_connected(c, gc, true);
}

void gossip_accept_zero(struct conn *c, void *arg)
{
    accept_conn(arg, c, false);
}

void gossip_accept_one(struct conn *c, void *arg)
{
    accept_conn(arg, c, true);
}
