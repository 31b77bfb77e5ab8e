/* A peer may begin its next sync as soon as it has read the end of the previous
 * one, which may be before the node has finished with that one. The node must
 * not refuse it: stock iroh then never syncs with the node again. */
#include "documents/document_wire.h"
#include "live_nodes.h"
#include "quic/conn.h"
#include "quic/stream.h"

/* A sync of a peer that never finishes its side of the stream. */
struct held_sync {
    struct conn *conn;
    size_t received; /* bytes */
    bool has_fin;
};

static struct world world;
static struct live_node node, peer;

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct held_sync *h = arg;

    (void)bytes;
    h->received += len;
    h->has_fin |= fin;
    stream_consume(s, len);
}

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    (void)em;
    CHECK_OK(e);
    ((struct held_sync *)arg)->conn = c;
}

/* Send the sum of an empty document, and wait until the node has finished its
 * side. The node sends no byte if it accepts the sync, as the sums are equal. */
static void sync_empty(struct held_sync *h, const struct node_id *doc)
{
    static const struct stream_ops ops = {.data = on_data};
    static const uint8_t zeros[ENTRY_ID_HEAD];
    static const struct id_range everything = {{zeros, sizeof zeros},
                                               {zeros, sizeof zeros}};
    uint8_t head[FRAME_HEAD_MAX];
    struct stream *s;
    struct frame f;

    CHECK_OK(quic_dial_fresh(peer.quic, &node.key.id, node.at.addrs,
                             node.at.len, SYNC_ALPN, UNTIL_MS, on_dialled, h,
                             NULL));
    RUN_UNTIL(world.loop, h->conn != NULL);
    CHECK_OK(conn_open_stream(h->conn, &ops, h, &s));
    frame_init(&f);
    CHECK_OK(frame_add_sum(&f, &everything, &HASH_EMPTY));
    CHECK_OK(stream_send_copy(s, head, frame_head(&f, doc, head)));
    CHECK_OK(stream_send_copy(s, f.body.ptr, f.body.len));
    frame_clear(&f);
    RUN_UNTIL(world.loop, h->has_fin);
}

TEST(next_sync, one_is_accepted_while_the_previous_one_ends)
{
    static struct held_sync syncs[3];
    struct doc_info doc;

    world_open(&world);
    live_node_open(&node, &world, 1, "ours");
    live_node_open(&peer, &world, 2, "theirs");
    doc_get_info(live_create(&node, "notes").doc, &doc);
    for (size_t i = 0; i < 3; i++)
        sync_empty(&syncs[i], &doc.id);
    CHECK_EQ_U64(syncs[0].received, 0);
    CHECK_EQ_U64(syncs[1].received, 0);
    /* A peer cannot pile up syncs that never end. */
    CHECK_EQ_U64(syncs[2].received, FRAME_ABORT_LEN);

    conn_close(syncs[0].conn, 0, "");
    RUN_UNTIL(world.loop, node.news[DOC_SYNC_FINISHED] == 1);
    for (size_t i = 0; i < 3; i++)
        conn_unref(syncs[i].conn);
    live_node_close(&node);
    live_node_close(&peer);
    world_close(&world);
}
