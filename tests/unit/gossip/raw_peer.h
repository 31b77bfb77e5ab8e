/* A peer that is spoken for by hand, over a real connection. */
#pragma once

#include "gnodes.h"
#include "gossip_vectors.h"
#include "quic/conn.h"
#include "quic/stream.h"

struct raw_peer {
    struct loop *loop;
    struct key key;
    struct quic *quic;
    struct conn *conn;
    struct stream *s;
    struct buf got; /* frames of the node, whole and in part */
    bool is_deaf;   /* does not take what it is sent */
    bool is_dialled, is_closed, gone;
    struct conn_end end;
};

static void raw_data(struct stream *s, const uint8_t *bytes, size_t len,
                     bool fin, void *arg)
{
    struct raw_peer *r = arg;

    (void)fin;
    if (r->is_deaf)
        return;
    CHECK_OK(buf_add(&r->got, bytes, len));
    stream_consume(s, len);
}

static void raw_stream_closed(struct stream *s, enum err e, void *arg)
{
    (void)s;
    (void)e;
    ((struct raw_peer *)arg)->s = NULL;
}

static const struct stream_ops raw_stream_ops = {.data = raw_data,
                                                 .closed = raw_stream_closed};

static void raw_closed(struct conn *c, const struct conn_end *end, void *arg)
{
    struct raw_peer *r = arg;

    (void)c;
    r->is_closed = true;
    r->end = *end;
}

static const struct conn_ops raw_conn_ops = {.closed = raw_closed};

static void raw_dialled(struct conn *c, enum err status,
                        const struct errmsg *em, void *arg)
{
    struct raw_peer *r = arg;

    if (status != ERR_OK)
        test_fail(__FILE__, __LINE__, "dial: %s", em->text);
    conn_set_ops(c, &raw_conn_ops, r);
    r->conn = c;
    r->is_dialled = true;
}

/* Connected to `to`, with the one stream open. */
static UNUSED void raw_open(struct raw_peer *r, struct loop *l, uint8_t seed,
                            const struct gnode *to)
{
    uint8_t bytes[KEY_SEED_LEN] = {seed, 'x'};
    struct quic_config qc;
    struct errmsg em = {0};
    struct addr at;

    *r = (struct raw_peer){.loop = l};
    buf_init(&r->got, SIZE_MAX);
    key_from_seed(bytes, &r->key);
    CHECK_OK(addr_parse("127.0.0.1:0", &at, NULL));
    quic_config_defaults(&qc);
    qc.loop = l;
    qc.key = &r->key;
    qc.listen = &at;
    qc.listen_len = 1;
    CHECK_OK(quic_open(&qc, &r->quic, &em));
    CHECK_OK(quic_dial(r->quic, &to->key.id, to->at.addrs, to->at.len,
                       "/iroh-gossip/0", UNTIL_MS, raw_dialled, r, NULL));
    RUN_UNTIL(l, r->is_dialled);
    CHECK_OK(conn_open_stream(r->conn, &raw_stream_ops, r, &r->s));
}

static UNUSED void raw_close(struct raw_peer *r)
{
    quic_close(r->quic, gnode_on_gone, &r->gone);
    RUN_UNTIL(r->loop, r->gone);
    conn_unref(r->conn);
    buf_clear(&r->got);
}

static UNUSED void raw_send(struct raw_peer *r, const uint8_t *topic,
                            const struct topic_msg *m)
{
    uint8_t head[FRAME_HEAD];
    struct buf b;

    buf_init(&b, SIZE_MAX);
    CHECK_OK(topic_msg_write(&b, m));
    gossip_frame_head(GOSSIP_TOPIC_LEN + b.len, head);
    CHECK_OK(stream_send_copy(r->s, head, sizeof head));
    CHECK_OK(stream_send_copy(r->s, topic, GOSSIP_TOPIC_LEN));
    CHECK_OK(stream_send_copy(r->s, b.ptr, b.len));
    buf_clear(&b);
}

/* How many messages of a kind have come, the last one in `out`, if not NULL. */
static UNUSED size_t raw_count(const struct raw_peer *r,
                               enum topic_msg_kind kind, struct topic_msg *out)
{
    struct slice in = {r->got.ptr, r->got.len}, frame;
    struct framing_reader reader;
    struct topic_msg m;
    size_t count = 0;

    framing_reader_init(&reader, GOSSIP_FRAMES);
    while (framing_reader_next(&reader, &in, &frame) == ERR_OK) {
        CHECK_OK(topic_msg_read(frame.ptr + GOSSIP_TOPIC_LEN,
                                frame.len - GOSSIP_TOPIC_LEN, &m));
        if (m.kind != kind)
            continue;
        count++;
        if (out != NULL)
            *out = m;
    }
    framing_reader_clear(&reader);
    return count;
}
