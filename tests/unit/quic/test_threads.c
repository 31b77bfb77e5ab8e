/* Connections on transport threads behave as they do on the loop. */
#include "quic/offload.h"
#include "quic/run.h"
#include "quic_pair.h"

#define THREADS 3
#define MAX_STREAMS 4

static struct pair *threaded_pair(uint64_t rate)
{
    struct pair *p = calloc(1, sizeof *p);
    struct quic_config ca, cb;

    CHECK(p != NULL);
    pair_defaults(p, &ca, &cb);
    ca.threads = cb.threads = THREADS;
    ca.thread_rate = cb.thread_rate = rate;
    ca.max_udp_payload = cb.max_udp_payload = 1452;
    cb.max_streams = MAX_STREAMS;
    p->a.extended_alpn = p->b.extended_alpn = "/firn/test/2";
    pair_open_with(p, &ca, &cb);
    if (rate == 0)
        RUN_UNTIL(p->loop, p->a.c->offload != NULL && p->b.c->offload != NULL);
    return p;
}

static struct quic_stats stats_of(const struct peer *p)
{
    struct quic_stats st;

    quic_get_stats(p->q, &st);
    return st;
}

/* The end of a stream can reach the loop before the report that counts its last bytes. */
static bool has_counted(const struct conn *c, uint64_t bytes)
{
    struct conn_stats st;

    conn_get_stats(c, &st);
    return st.bytes_rx > bytes && st.bytes_tx > bytes && st.rtt_ns > 0;
}

static void check_complete(const struct flow *f, uint64_t bytes)
{
    CHECK_ERR(f->err, ERR_OK);
    CHECK_EQ_U64(f->got, bytes);
    CHECK(f->fin && !f->wrong);
    CHECK_EQ_U64(f->released, f->pieces);
}

static void exchange(struct pair *p, uint64_t bytes)
{
    const struct flow *other = &p->b.flows[p->b.flows_len];
    struct flow f;

    p->b.next = (struct flow){.to_send = bytes, .finish = true};
    flow_open(&p->a, &f, bytes, true);
    RUN_UNTIL(p->loop, f.closed && other->closed);
    check_complete(&f, bytes);
    check_complete(other, bytes);
}

TEST(threads, a_small_transfer_starts_none)
{
    struct pair *p = threaded_pair(16u << 20);

    exchange(p, 1000000);
    CHECK_EQ_U64(stats_of(&p->a).threads + stats_of(&p->b).threads, 0);
    CHECK_EQ_U64(conn_parallelism(p->a.c), 1);
    pair_free(p);
}

TEST(threads,
     a_connection_moves_in_mid_transfer_and_its_packets_bypass_the_loop)
{
    enum { BYTES = 9000000 };
    struct pair *p = threaded_pair(200000);

    exchange(p, BYTES);
    CHECK_EQ_U64(stats_of(&p->a).threads, 1);
    RUN_UNTIL(p->loop, has_counted(p->a.c, BYTES));
    /* A thread publishes the endpoint's counters before those of a connection. */
    CHECK(stats_of(&p->a).bytes_rx > BYTES);
    CHECK(p->a.q->stats.bytes_rx < BYTES / 2);
    pair_free(p);
}

TEST(threads, datagrams_at_the_wrong_socket_are_forwarded)
{
    struct pair *p = threaded_pair(0);
    uint64_t before;

    exchange(p, 100000);
    CHECK_OK(udp_steer(p->a.q->sockets[0], NULL, 0));
    before = p->a.q->stats.bytes_rx;
    exchange(p, 500000);
    CHECK(p->a.q->stats.bytes_rx > before + 500000);
    pair_free(p);
}

TEST(threads, a_thread_forwards_the_datagrams_of_the_loop)
{
    struct pair *p = threaded_pair(0);
    struct udp_rule handshakes = {.prefix = {0, 0, 0, 1}, .socket = 1};
    static struct peer third;

    exchange(p, 100000);
    /* A long header has the version where a short one has the id. */
    CHECK_OK(udp_steer(p->b.q->sockets[0], &handshakes, 1));
    peer_open(&third, p->loop, 3);
    peer_dial(&third, &p->b);
    RUN_UNTIL(p->loop, p->b.accepted == 2);
    peer_close(&third);
    pair_free(p);
}

TEST(threads, the_port_stays_exclusive)
{
    struct pair *p = threaded_pair(0);
    static struct peer second;
    struct quic_config cfg;

    peer_defaults(&second, p->loop, 3, &cfg);
    cfg.listen = &p->b.addr;
    cfg.threads = THREADS;
    CHECK_ERR(quic_open(&cfg, &second.q, NULL), ERR_BUSY);
    pair_free(p);
}

static uint16_t remote_port(const struct conn *c)
{
    struct addr remote;

    conn_remote(c, &remote);
    return addr_port(&remote);
}

TEST(threads, parallel_connections_get_their_own_threads_and_ports)
{
    struct pair *p = threaded_pair(0);

    for (unsigned n = 2; n <= THREADS + 1; n++) {
        CHECK_OK(quic_dial_fresh(p->a.q, &p->b.key.id, &p->b.addr, 1, PAIR_ALPN,
                                 10000, peer_on_dialled, &p->a, NULL));
        RUN_UNTIL(p->loop, p->a.dials_done == n && p->b.accepted == n);
        while (remote_port(p->b.c) == addr_port(&p->a.addr))
            exchange(p, 10000);
        exchange(p, 300000);
        CHECK_EQ_U64(stats_of(&p->b).threads, n < THREADS ? n : THREADS);
    }
    pair_free(p);
}

TEST(threads, a_connection_migrates_to_another_address_of_its_peer)
{
    struct pair *p = calloc(1, sizeof *p);
    struct quic_config ca, cb;
    struct addr at[2];

    CHECK(p != NULL);
    pair_defaults(p, &ca, &cb);
    ca.threads = cb.threads = 1;
    ca.thread_rate = cb.thread_rate = 0;
    at[0] = at[1] = *cb.listen;
    cb.listen = at;
    cb.listen_len = 2;
    pair_open_with(p, &ca, &cb);
    CHECK_EQ_U64(quic_bound(p->b.q, at, 2), 2);
    exchange(p, 300000);
    CHECK(conn_is_offloaded(p->a.c) && !conn_is_cut(p->a.c, UNTIL_MS));
    CHECK(conn_move(p->a.c, &at[1], true));
    RUN_UNTIL(p->loop, remote_port(p->a.c) == addr_port(&at[1]));
    exchange(p, 300000);
    pair_free(p);
}

static void keep_run(struct stream *s, struct run **run, bool fin, void *arg)
{
    struct run *kept = *run;

    *run = run_new(RUN_SIZE);
    flow_data(s, kept->bytes, kept->len, fin, arg);
    free(kept);
}

static void refuse_data(struct stream *s, const uint8_t *bytes, size_t len,
                        bool fin, void *arg)
{
    CHECK_EQ_U64(len, 0);
}

TEST(threads, a_reader_can_keep_runs_and_gets_an_incomplete_one_without_fin)
{
    static const struct stream_ops ops = {.data = refuse_data, .run = keep_run};
    struct pair *p = threaded_pair(0);
    struct flow f = {0};

    p->b.next = (struct flow){.to_send = 2 * RUN_SIZE + 5};
    CHECK_OK(conn_open_stream(p->a.c, &ops, &f, &f.s));
    stream_finish(f.s);
    RUN_UNTIL(p->loop, f.got == 2 * RUN_SIZE + 5);
    CHECK(!f.wrong);
    pair_free(p);
}

TEST(threads, a_slow_reader_holds_the_sender_at_the_window)
{
    struct pair *p = threaded_pair(0);
    uint64_t window = p->b.q->cfg.stream_window;
    struct flow f, *reader = &p->b.flows[0];

    p->b.next = (struct flow){.hold = true, .finish = true};
    flow_open(&p->a, &f, 2 * window, true);
    RUN_UNTIL(p->loop, reader->got >= window);
    exchange(p, 300000);
    CHECK_EQ_U64(reader->got, window);
    reader->hold = false;
    stream_consume(reader->s, reader->held);
    RUN_UNTIL(p->loop, reader->closed && f.closed);
    check_complete(reader, 2 * window);
    pair_free(p);
}

/* Together, the streams leave more unread than the connection's window. */
TEST(threads, aborted_streams_release_their_buffers_and_their_windows)
{
    struct pair *p = threaded_pair(0);

    for (unsigned i = 0; i < 6; i++) {
        struct flow f, *other = &p->b.flows[i];

        p->b.next = (struct flow){.hold = true, .finish = true};
        flow_open(&p->a, &f, 50000000, true);
        RUN_UNTIL(p->loop, other->got > 1000000);
        if (i % 2 == 0)
            stream_reset(f.s, 7);
        else
            stream_stop(other->s, 7);
        RUN_UNTIL(p->loop, f.closed && other->closed);
        CHECK_EQ_U64(f.released, f.pieces);
        CHECK(i % 2 == 0 ? other->code == 7 : f.stops == 1);
    }
    pair_free(p);
}

static bool has_room;

static void on_room(struct conn_wait *w)
{
    has_room = true;
}

TEST(threads, the_stream_limit_of_the_peer_applies)
{
    struct pair *p = threaded_pair(0);
    struct conn_wait wait = {.fn = on_room};
    struct flow f[MAX_STREAMS];
    struct stream *s;

    p->b.next = (struct flow){.finish = true};
    for (size_t i = 0; i < MAX_STREAMS; i++)
        flow_open(&p->a, &f[i], 10, i == 0);
    CHECK_ERR(conn_open_stream(p->a.c, &flow_ops, NULL, &s), ERR_AGAIN);
    conn_await_stream(p->a.c, &wait);
    RUN_UNTIL(p->loop, has_room && p->b.flows_len == MAX_STREAMS);
    exchange(p, 10);
    pair_free(p);
}

TEST(threads, a_close_in_mid_transfer_reaches_the_peer_and_releases_everything)
{
    struct pair *p = threaded_pair(0);
    struct flow f, late;

    p->b.next = (struct flow){.to_send = 50000000};
    flow_open(&p->a, &f, 50000000, true);
    RUN_UNTIL(p->loop, f.got > 100000);
    flow_open(&p->a, &late, 1000, true);
    conn_close(p->a.c, 9, "enough");
    RUN_UNTIL(p->loop, p->a.conns_closed == 1 && p->b.conns_closed == 1);
    CHECK(f.closed && late.closed && p->b.flows[0].closed);
    CHECK_EQ_U64(f.released + late.released, f.pieces + late.pieces);
    CHECK_EQ_U64(p->b.end.code, 9);
    CHECK_STR(p->b.end.reason, "enough");
    CHECK_EQ_U64(stats_of(&p->a).conns_open, 0);
    pair_free(p);
}

TEST(threads, a_stateless_reset_reaches_the_thread)
{
    struct pair *p = threaded_pair(0);
    struct addr where = p->b.addr;
    struct quic_config cfg;
    struct flow f;

    exchange(p, 1000);
    quic_crash(p->b.q, peer_on_gone, &p->b.gone);
    RUN_UNTIL(p->loop, p->b.gone);
    conn_unref(p->b.c);
    peer_defaults(&p->b, p->loop, 2, &cfg);
    cfg.listen = &where;
    peer_open_with(&p->b, &cfg);
    flow_open(&p->a, &f, 100000, true);
    RUN_UNTIL(p->loop, p->a.conns_closed == 1);
    CHECK_ERR(p->a.end.err, ERR_RESET);
    pair_free(p);
}
