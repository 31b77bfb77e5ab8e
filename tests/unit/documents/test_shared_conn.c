/* Documents share one connection for their syncs with a peer. A cluster's documents also share the
 * gossip neighbours of the first document. */
#include "documents/documents_int.h"
#include "gossip/gossip_int.h"
#include "live_nodes.h"
#include "quic/conn.h"
#include "quic/stream.h"

#define SYNCS 20
#define DOCS 12

static struct world world;
static struct live_node a, b;

static void open_members(bool b_lacks_streams)
{
    world_open(&world);
    live_node_open(&a, &world, 1, "ours");
    live_node_init(&b, &world, 2, "ours");
    b.lacks_streams = b_lacks_streams;
    live_node_start(&b);
}

static void close_members(void)
{
    live_node_close(&a);
    live_node_close(&b);
    world_close(&world);
}

static uint64_t count_handshakes(const struct live_node *n)
{
    struct quic_stats s;

    quic_get_stats(n->quic, &s);
    return s.handshakes_ok;
}

/* Sync both documents at once, SYNCS times. Returns the new connections. */
static uint64_t sync_repeatedly(void)
{
    uint64_t before = count_handshakes(&a);

    for (size_t i = 0; i < SYNCS; i++) {
        partners_sync(docs_shared(a.docs, "metadata"), &b.key.id);
        partners_sync(docs_shared(a.docs, "catalogue"), &b.key.id);
        RUN_UNTIL(world.loop, a.docs->syncing == 0 && b.docs->syncing == 0);
    }
    CHECK_EQ_U64(a.docs->stats.syncs_ok, 2 * SYNCS);
    CHECK_EQ_U64(a.docs->stats.syncs_failed, 0);
    return count_handshakes(&a) - before;
}

TEST(shared_conn, syncs_with_a_member_reuse_a_connection)
{
    open_members(false);
    live_put_text(&a, docs_shared(a.docs, "metadata"), "k", "v");
    live_put_text(&b, docs_shared(b.docs, "catalogue"), "l", "w");
    CHECK(sync_repeatedly() < SYNCS / 2);
    RUN_UNTIL(world.loop,
              live_has(&b, docs_shared(b.docs, "metadata"), "k", "v") &&
                  live_has(&a, docs_shared(a.docs, "catalogue"), "l", "w"));
    close_members();
}

TEST(shared_conn, a_peer_without_streams_gets_a_connection_for_each_sync)
{
    open_members(true);
    CHECK_EQ_U64(sync_repeatedly(), 2 * SYNCS);
    close_members();
}

static struct doc *at_a[DOCS], *at_b[DOCS];

static void await_syncs(void)
{
    RUN_UNTIL(world.loop, a.docs->syncing == 0 && b.docs->syncing == 0);
}

/* `b` is a guest. Afterwards the documents have no gossip, so only a sync can deliver an entry. */
static void share_documents(bool b_lacks_streams, uint32_t b_max_streams)
{
    world_open(&world);
    live_node_open(&a, &world, 1, "ours");
    live_node_init(&b, &world, 2, "theirs");
    b.lacks_streams = b_lacks_streams;
    b.max_streams = b_max_streams;
    live_node_start(&b);
    for (size_t i = 0; i < DOCS; i++) {
        at_a[i] = live_create(&a, "").doc;
        at_b[i] = live_give(&b, at_a[i], true);
        RUN_UNTIL(world.loop, doc_has_synced(at_a[i]));
    }
    RUN_UNTIL(world.loop, a.docs->stats.neighbors == DOCS &&
                              b.docs->stats.neighbors == DOCS);
    await_syncs();
    for (size_t i = 0; i < DOCS; i++)
        live_leave(at_a[i]);
    RUN_UNTIL(world.loop, b.docs->stats.neighbors == 0);
    await_syncs();
}

/* Returns the new connections. */
static uint64_t repair_documents(void)
{
    uint64_t before;

    for (size_t i = 0; i < DOCS; i++)
        live_put_text(&a, at_a[i], "missed", "v");
    before = count_handshakes(&a);
    for (size_t i = 0; i < DOCS; i++)
        partners_sync(at_a[i], &b.key.id);
    await_syncs();
    for (size_t i = 0; i < DOCS; i++)
        CHECK_OK(live_value(&b, at_b[i], "missed").e);
    return count_handshakes(&a) - before;
}

TEST(shared_conn, the_documents_of_users_share_a_connection_to_a_guest)
{
    share_documents(false, 0);
    CHECK(repair_documents() < DOCS / 2);
    close_members();
}

TEST(shared_conn, syncs_succeed_beyond_the_peers_limit_of_streams)
{
    share_documents(false, 1);
    (void)repair_documents();
    close_members();
}

TEST(shared_conn, one_refusal_counts_for_all_documents)
{
    share_documents(true, 0);
    partner_get(at_a[0], &b.key.id)->lacks_streams = false;
    partner_get(at_a[1], &b.key.id)->lacks_streams = false;
    partners_sync(at_a[0], &b.key.id);
    await_syncs();
    CHECK(partner_get(at_a[1], &b.key.id)->lacks_streams);
    CHECK(repair_documents() >= DOCS);
    close_members();
}

TEST(shared_conn, a_sync_ends_when_either_node_goes_offline)
{
    struct live_node *nodes[] = {&a, &b};

    for (size_t i = 0; i < 2; i++) {
        open_members(false);
        live_put_text(&a, docs_shared(a.docs, "metadata"), "k", "v");
        partners_sync(docs_shared(a.docs, "metadata"), &b.key.id);
        RUN_UNTIL(world.loop, b.news[DOC_SYNC_STARTED] > 0);
        live_node_cut(nodes[i]);
        RUN_UNTIL(world.loop, a.docs->syncing == 0 && b.docs->syncing == 0);
        close_members();
    }
}

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    (void)em;
    CHECK_OK(e);
    *(struct conn **)arg = c;
}

static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    (void)s;
    (void)code;
    *(bool *)arg = true;
}

TEST(shared_conn, a_malformed_sync_ends_only_its_stream)
{
    static const struct stream_ops ops = {.reset = on_reset};
    static const uint8_t unknown_message[] = {0, 0, 0, 1, 9};
    static bool is_reset;
    struct conn *c = NULL;
    struct stream *s;

    open_members(false);
    CHECK_OK(quic_dial(a.quic, &b.key.id, b.at.addrs, b.at.len,
                       SYNC_STREAMS_ALPN, UNTIL_MS, on_dialled, &c, NULL));
    RUN_UNTIL(world.loop, c != NULL);
    CHECK_OK(conn_open_stream(c, &ops, &is_reset, &s));
    CHECK_OK(stream_send_copy(s, unknown_message, sizeof unknown_message));
    RUN_UNTIL(world.loop, is_reset);
    CHECK_EQ_U64(sync_repeatedly(), 0);
    conn_unref(c);
    close_members();
}

static const struct member *find_in_catalogue(const struct node_id *id)
{
    return views_find(&docs_shared(a.docs, "catalogue")->live.topic->core.views,
                      id);
}

TEST(shared_conn, only_members_follow_into_the_other_topics)
{
    struct live_node guest;

    open_members(false);
    live_node_open(&guest, &world, 3, "theirs");
    (void)live_give(&guest, docs_shared(a.docs, "metadata"), false);
    RUN_UNTIL(world.loop, a.news[DOC_NEIGHBOR_UP] > 0);
    CHECK(find_in_catalogue(&guest.key.id) == NULL);

    docs_member(a.docs, &b.at, true);
    docs_member(b.docs, &a.at, true);
    RUN_UNTIL(world.loop, find_in_catalogue(&b.key.id)->is_preferred);
    live_node_close(&guest);
    close_members();
}
