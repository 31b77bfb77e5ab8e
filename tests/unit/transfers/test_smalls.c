/* Small blobs, many at a time, from nodes and from peers that misbehave. */
#include "../../tools/evil.h"
#include "blobs/blobs_limits.h"
#include "limits/limits.h"
#include "nodes.h"
#include "transfers/smalls.h"

static struct world world;
static struct node a, b, c;

/* What became of the wishes of a test. */
struct tally {
    size_t waiting;
    size_t ended[ERR_COUNT];
    size_t sent;
    struct node *again; /* ask this one for the same, from within the answer */
};

static struct tally tally;

static void on_done(enum err e, const struct hash *h, bool was_sent, void *arg)
{
    struct tally *t = arg;

    CHECK(t->waiting > 0);
    t->waiting--;
    t->ended[e]++;
    t->sent += was_sent;
    if (t->again == NULL)
        return;
    t->waiting++;
    CHECK_OK(
        smalls_get(b.transfers, h, &t->again->at, SMALLS_ORDINARY, on_done, t));
    t->again = NULL;
}

static void want(const struct hash *h, const struct node_addr *from)
{
    tally.waiting++;
    CHECK_OK(
        smalls_get(b.transfers, h, from, SMALLS_ORDINARY, on_done, &tally));
}

static void await_all(void)
{
    RUN_UNTIL(world.loop, tally.waiting == 0);
}

static void open_nodes(node_tune_fn *tune)
{
    world_open(&world);
    node_open(&a, &world, 1);
    node_open_tuned(&b, &world, 2, tune);
    node_open(&c, &world, 3);
    tally = (struct tally){0};
}

static void close_nodes(void)
{
    node_close(&a);
    node_close(&b);
    node_close(&c);
    world_close(&world);
}

static void on_put(enum err e, void *arg)
{
    CHECK_OK(e);
    --*(size_t *)arg;
}

/* Blobs of `size`, many in one commit. */
static void add_many(struct node *n, struct hash *h, size_t len, size_t size)
{
    size_t waiting = len;

    for (size_t i = 0; i < len; i++) {
        uint8_t *bytes = make_bytes(size, i);

        hash_bytes(bytes, size, &h[i]);
        store_put_small(n->store, &h[i], bytes, size, on_put, &waiting);
        free(bytes);
    }
    RUN_UNTIL(world.loop, waiting == 0);
}

static void want_again(const struct hash *h, const struct node_addr *from)
{
    tally.waiting++;
    CHECK_OK(
        smalls_get(b.transfers, h, from, SMALLS_EVEN_IF_HELD, on_done, &tally));
    await_all();
}

TEST(smalls, only_the_call_that_the_peer_has_served_counts_as_sent)
{
    struct hash h;

    open_nodes(NULL);
    add_many(&a, &h, 1, 100);
    want(&h, &a.at);
    want(&h, &c.at);
    await_all();
    want(&h, &c.at);
    await_all();
    CHECK_EQ_U64(tally.ended[ERR_OK], 3);
    CHECK_EQ_U64(tally.sent, 1);
    want_again(&h, &c.at);
    CHECK_EQ_U64(tally.ended[ERR_NOT_FOUND], 1);
    CHECK_EQ_U64(tally.sent, 1);
    want_again(&h, &a.at);
    CHECK_EQ_U64(tally.sent, 2);
    close_nodes();
}

TEST(smalls, thousands_come_each_by_itself)
{
    static struct hash h[3000];
    struct smalls_stats st;

    open_nodes(NULL);
    add_many(&a, h, 3000, 100);
    for (size_t i = 0; i < 3000; i++)
        want(&h[i], &a.at);
    smalls_get_stats(b.transfers, &st);
    CHECK_EQ_U64(st.waiting, 3000);
    await_all();
    CHECK_EQ_U64(tally.ended[ERR_OK], 3000);
    for (size_t i = 0; i < 3000; i += 7)
        node_check_holds(&b, &h[i], 100, i);
    smalls_get_stats(b.transfers, &st);
    CHECK_EQ_U64(st.waiting, 0);
    CHECK_EQ_U64(st.running, 0);
    CHECK_EQ_U64(st.fetched, 3000);
    close_nodes();
}

TEST(smalls, every_size_up_to_the_largest)
{
    static const size_t sizes[] = {0,    1,    1023,  1024,  1025,
                                   4096, 9000, 16383, 16384, 16385};
    struct hash h[10];

    open_nodes(NULL);
    for (size_t i = 0; i < 10; i++) {
        h[i] = node_add_made(&a, sizes[i], i);
        want(&h[i], &a.at);
    }
    await_all();
    CHECK_EQ_U64(tally.ended[ERR_OK], 9);
    CHECK_EQ_U64(tally.ended[ERR_TOO_LARGE], 1);
    for (size_t i = 0; i < 9; i++)
        node_check_holds(&b, &h[i], sizes[i], i);
    close_nodes();
}

TEST(smalls, what_is_held_needs_no_peer)
{
    struct node_addr nowhere;
    struct hash h;

    open_nodes(NULL);
    h = node_add_made(&b, 100, 1);
    node_addr_init(&nowhere, &c.key.id);
    want(&h, &nowhere);
    await_all();
    CHECK_EQ_U64(tally.ended[ERR_OK], 1);
    close_nodes();
}

TEST(smalls, who_lacks_one_says_so_and_brings_the_others)
{
    struct hash missing, h;

    open_nodes(NULL);
    missing = node_add_made(&c, 100, 1);
    h = node_add_made(&a, 100, 2);
    want(&missing, &a.at);
    want(&h, &a.at);
    await_all();
    CHECK_EQ_U64(tally.ended[ERR_NOT_FOUND], 1);
    CHECK_EQ_U64(tally.ended[ERR_OK], 1);
    close_nodes();
}

TEST(smalls, one_that_is_on_its_way_is_asked_for_once)
{
    struct blobs_stats st;
    struct hash h;

    open_nodes(NULL);
    h = node_add_made(&a, 5000, 1);
    for (int i = 0; i < 20; i++)
        want(&h, &a.at);
    await_all();
    CHECK_EQ_U64(tally.ended[ERR_OK], 20);
    transfers_get_stats(a.transfers, &st);
    CHECK_EQ_U64(st.requests_rx, 1);
    close_nodes();
}

TEST(smalls, what_one_peer_lacks_comes_from_the_other_who_was_named)
{
    struct hash h;

    open_nodes(NULL);
    h = node_add_made(&c, 5000, 1);
    want(&h, &a.at);
    want(&h, &a.at);
    want(&h, &c.at);
    want(&h, &c.at);
    await_all();
    CHECK_EQ_U64(tally.ended[ERR_NOT_FOUND], 2);
    CHECK_EQ_U64(tally.ended[ERR_OK], 2);
    close_nodes();
}

TEST(smalls, it_may_be_asked_for_again_from_within_the_answer)
{
    struct hash h;

    open_nodes(NULL);
    h = node_add_made(&c, 5000, 1);
    tally.again = &c;
    want(&h, &a.at);
    await_all();
    CHECK_EQ_U64(tally.ended[ERR_NOT_FOUND], 1);
    CHECK_EQ_U64(tally.ended[ERR_OK], 1);
    close_nodes();
}

TEST(smalls, a_ceiling_holds_for_them_too)
{
    struct limits_config lc = {.total[LIMIT_DOWN] = 4000000};
    static struct hash h[250];
    uint64_t begin;

    open_nodes(NULL);
    add_many(&a, h, 250, 16000);
    limits_set(transfers_limits(b.transfers), &lc);
    begin = clock_mono_ms();
    for (size_t i = 0; i < 250; i++)
        want(&h[i], &a.at);
    await_all();
    CHECK_EQ_U64(tally.ended[ERR_OK], 250);
    /* 4 MB: 1 s, less what may come at once. */
    CHECK(clock_mono_ms() - begin >= 750);
    close_nodes();
}

/* ---- the end ------------------------------------------------------------*/

TEST(smalls, all_hear_when_p2p_goes)
{
    static struct hash h[500];

    open_nodes(NULL);
    add_many(&a, h, 500, 1000);
    for (size_t i = 0; i < 500; i++)
        want(&h[i], &a.at);
    RUN_UNTIL(world.loop, tally.ended[ERR_OK] > 0);
    transfers_attach(b.transfers, NULL);
    quic_close(b.quic, node_on_gone, &b.gone);
    await_all();
    CHECK_EQ_U64(tally.ended[ERR_OK] + tally.ended[ERR_CLOSED], 500);
    transfers_free(b.transfers);
    store_close(b.store);
    node_close(&a);
    node_close(&c);
    world_close(&world);
}

TEST(smalls, a_bandwidth_limit_does_not_delay_the_end_of_p2p)
{
    struct limits_config lc = {.total[LIMIT_DOWN] = 10};
    static struct hash h[50];

    open_nodes(NULL);
    add_many(&a, h, 50, 16000);
    limits_set(transfers_limits(b.transfers), &lc);
    for (size_t i = 0; i < 50; i++)
        want(&h[i], &a.at);
    RUN_UNTIL(world.loop, tally.ended[ERR_OK] > 0);
    transfers_attach(b.transfers, NULL);
    quic_close(b.quic, node_on_gone, &b.gone);
    await_all();
    CHECK(tally.ended[ERR_CLOSED] > 0);
    CHECK_EQ_U64(tally.ended[ERR_OK] + tally.ended[ERR_CLOSED], 50);
    transfers_free(b.transfers);
    store_close(b.store);
    node_close(&a);
    node_close(&c);
    world_close(&world);
}

TEST(smalls, those_that_are_in_the_stores_hands_hear_as_well)
{
    static struct hash h[500];

    for (int rounds = 0; rounds < 12; rounds += 2) {
        open_nodes(NULL);
        add_many(&a, h, 500, 1000);
        for (size_t i = 0; i < 500; i++)
            want(&h[i], &a.at);
        for (int i = 0; i < rounds; i++)
            loop_run_once(world.loop, 1);
        node_close(&b);
        CHECK_EQ_U64(tally.waiting, 0);
        CHECK_EQ_U64(tally.ended[ERR_OK] + tally.ended[ERR_CLOSED], 500);
        node_close(&a);
        node_close(&c);
        world_close(&world);
    }
}

/* ---- peers that misbehave -----------------------------------------------*/

/* One blob of so many bytes, asked of an evil peer; then the next, of a good
 * one. */
static void ask_evil(enum evil_mode mode, uint64_t n, size_t size, enum err e)
{
    struct evil evil = {.mode = mode, .n = n};
    struct errmsg em = {0};
    struct node_addr from;
    struct hash h;

    open_nodes(NULL);
    CHECK_OK(evil_set_blob(&evil, make_bytes(size, 1), size));
    CHECK_OK(evil_open(&evil, world.loop, 4, "127.0.0.1:0", &em));
    node_addr_init(&from, &evil.key.id);
    CHECK_OK(node_addr_add(&from, &evil.at));
    if (e == ERR_TIMEOUT)
        node_set_timeouts(&b, 0, 600);
    want(&evil.hash, &from);
    await_all();
    node_set_timeouts(&b, 0, 0);
    if (tally.ended[e] != 1)
        test_fail(__FILE__, __LINE__, "mode %d did not end with %s", mode,
                  err_name(e));
    h = node_add_made(&a, size, 1);
    CHECK(hash_equal(&h, &evil.hash));
    want(&h, &a.at);
    await_all();
    node_check_holds(&b, &h, size, 1);
    node_close(&a);
    node_close(&b);
    node_close(&c);
    evil_close(&evil);
    world_close(&world);
}

TEST(smalls, each_misdeed_has_its_name)
{
    ask_evil(EVIL_HONEST, 0, 5000, ERR_OK);
    ask_evil(EVIL_WRONG_BYTE, 4000, 5000, ERR_MISMATCH);
    ask_evil(EVIL_WRONG_BYTE, 0, 100, ERR_MISMATCH);
    ask_evil(EVIL_WRONG_SIZE, 99, 100, ERR_MISMATCH);
    ask_evil(EVIL_WRONG_SIZE, 101, 100, ERR_PROTO);
    ask_evil(EVIL_WRONG_SIZE, UINT64_MAX, 100, ERR_TOO_LARGE);
    ask_evil(EVIL_STOP_AFTER, 4000, 5000, ERR_PROTO);
    ask_evil(EVIL_STOP_AFTER, 4, 5000, ERR_PROTO);
    ask_evil(EVIL_NOT_FOUND, 0, 100, ERR_NOT_FOUND);
    ask_evil(EVIL_REFUSE, 0, 100, ERR_REFUSED);
    ask_evil(EVIL_ENDLESS, 0, 100, ERR_OK);
    ask_evil(EVIL_SILENT, 0, 100, ERR_TIMEOUT);
    ask_evil(EVIL_SILENT_AFTER, 50, 100, ERR_TIMEOUT);
    ask_evil(EVIL_CLOSE_AFTER, 4, 100, ERR_UNREACHABLE);
}

TEST(smalls, who_is_not_there_ends_all_that_wait_for_it)
{
    static struct hash h[100];
    struct node_addr nowhere;
    struct addr at;

    open_nodes(NULL);
    node_set_timeouts(&b, 600, 0);
    node_addr_init(&nowhere, &c.key.id);
    CHECK_OK(addr_parse("127.0.0.1:1", &at, NULL));
    CHECK_OK(node_addr_add(&nowhere, &at));
    add_many(&a, h, 100, 100);
    for (size_t i = 0; i < 100; i++)
        want(&h[i], &nowhere);
    await_all();
    CHECK_EQ_U64(tally.ended[ERR_TIMEOUT] + tally.ended[ERR_UNREACHABLE], 100);
    close_nodes();
}

static void tune_short_dials(struct transfers_config *bc,
                             struct quic_config *qc)
{
    bc->connect_timeout_ms = 10;
}

TEST(smalls, a_peer_whose_dial_has_timed_out_is_dialled_with_backoff)
{
    struct node_addr nowhere;
    struct addr at;
    struct hash h;
    uint64_t start_ms;

    open_nodes(tune_short_dials);
    node_addr_init(&nowhere, &c.key.id);
    CHECK_OK(addr_parse("127.0.0.1:1", &at, NULL));
    CHECK_OK(node_addr_add(&nowhere, &at));
    hash_bytes("missing", 7, &h);
    start_ms = clock_mono_ms();
    for (int i = 0; i < 4; i++) {
        want(&h, &nowhere);
        await_all();
    }
    CHECK_EQ_U64(tally.ended[ERR_TIMEOUT], 4);
    /* Jitter shortens each of the three pauses by at most a half. */
    CHECK(clock_mono_ms() - start_ms >= (1 + 2 + 4) * SMALLS_PAUSE_MS / 2);
    close_nodes();
}

TEST(smalls, what_others_may_have_does_not_wait_for_a_silent_peer)
{
    struct evil evil = {.mode = EVIL_SILENT};
    struct errmsg em = {0};
    struct node_addr from;
    struct hash other;

    open_nodes(NULL);
    CHECK_OK(evil_set_blob(&evil, make_bytes(100, 1), 100));
    CHECK_OK(evil_open(&evil, world.loop, 4, "127.0.0.1:0", &em));
    node_addr_init(&from, &evil.key.id);
    CHECK_OK(node_addr_add(&from, &evil.at));
    hash_bytes("other", 5, &other);
    want(&evil.hash, &from);
    want(&other, &from);
    smalls_hurry(b.transfers, &evil.hash, 500);
    RUN_UNTIL(world.loop, tally.waiting == 1);
    CHECK_EQ_U64(tally.ended[ERR_AGAIN], 1);
    node_close(&a);
    node_close(&b);
    node_close(&c);
    CHECK_EQ_U64(tally.ended[ERR_CLOSED], 1);
    evil_close(&evil);
    world_close(&world);
}
