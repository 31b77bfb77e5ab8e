/* Blobs that are read while they are fetched, over real QUIC. */
#include "transfers/pull.h"

#include "limits/limits.h"
#include "nodes.h"
#include "quic/endpoint_int.h"
#include "store/blob.h"
#include "transfers/transfer_int.h"

#define SIZE 20000005
#define SLOW 4000000 /* bytes per second of the source, where it matters */
#define GROUP 16384

static struct world world;
static struct node node, source;
static struct hash hash;

/* ---- who has it ---------------------------------------------------------*/

static enum peer_has known; /* of the source */
static bool is_alone;

static struct asked {
    struct defer later;
    struct holders_inquiry to;
} asked;

static void on_later(struct defer *d)
{
    struct holders_inquiry to = asked.to;

    if (!is_alone)
        to.found(&source.at, known, to.to);
    to.done(to.to);
}

static void holders(const struct hash *h, uint64_t timeout_ms,
                    const struct holders_inquiry *to, void *arg)
{
    asked.to = *to;
    asked.later.fn = on_later;
    loop_defer(world.loop, &asked.later);
}

static void open_both(size_t size)
{
    struct transfers_peers hooks = {.holders = holders};

    known = PEER_HAS_ALL;
    is_alone = false;
    world_open(&world);
    node_open(&node, &world, 1);
    node_open(&source, &world, 2);
    transfers_set_peers(node.transfers, &hooks);
    hash = node_add_made(&source, size, 1);
}

static void close_both(void)
{
    node_close(&node);
    node_close(&source);
    world_close(&world);
}

static void slow_down(void)
{
    struct limits_config cfg = {.total = {[LIMIT_UP] = SLOW}};

    limits_set(transfers_limits(source.transfers), &cfg);
}

/* ---- a reader -----------------------------------------------------------*/

struct reader {
    struct pull *pull;
    bool is_told, is_gone;
    enum err e;
    char text[256];
};

static void on_gone(void *arg)
{
    ((struct reader *)arg)->is_gone = true;
}

static void on_ready(enum err e, const struct errmsg *em, void *arg)
{
    struct reader *r = arg;

    CHECK(!r->is_told);
    r->is_told = true;
    r->e = e;
    snprintf(r->text, sizeof r->text, "%.255s", em->text);
}

static void reader_open(struct reader *r, uint64_t timeout_ms)
{
    struct pull_config cfg = {.transfers = node.transfers,
                              .hash = hash,
                              .timeout_ms = timeout_ms,
                              .gone = on_gone,
                              .arg = r};

    *r = (struct reader){0};
    CHECK_OK(pull_open(&cfg, &r->pull));
}

static void reader_begin(struct reader *r, uint64_t at)
{
    r->is_told = false;
    pull_wait(r->pull, at, on_ready, r);
    CHECK(!r->is_told);
}

static enum err reader_wait(struct reader *r, uint64_t at)
{
    reader_begin(r, at);
    RUN_UNTIL(world.loop, r->is_told);
    return r->e;
}

static void check_byte(struct reader *r, const uint8_t *bytes, uint64_t at)
{
    struct blob *b = pull_blob(r->pull);

    CHECK(blob_has_groups(b, at / GROUP, at / GROUP + 1));
    CHECK(blob_data(b)[at] == bytes[at]);
}

/* ---- tests --------------------------------------------------------------*/

TEST(pull, every_group_in_order)
{
    uint8_t *bytes = make_bytes(SIZE, 1);
    struct reader r;
    bool is_proven;

    open_both(SIZE);
    reader_open(&r, 10000);
    CHECK_OK(reader_wait(&r, PULL_SIZE));
    CHECK_EQ_U64(blob_size(pull_blob(r.pull), &is_proven), SIZE);
    CHECK(is_proven);
    for (uint64_t at = 0; at < SIZE; at += GROUP) {
        CHECK_OK(reader_wait(&r, at));
        check_byte(&r, bytes, at);
    }
    CHECK_OK(reader_wait(&r, SIZE));
    pull_close(r.pull);
    free(bytes);
    close_both();
}

TEST(pull, a_small_one_comes_whole)
{
    struct reader r;

    open_both(100);
    reader_open(&r, 10000);
    CHECK_OK(reader_wait(&r, PULL_SIZE));
    CHECK(blob_is_complete(pull_blob(r.pull)));
    CHECK_OK(reader_wait(&r, 0));
    pull_close(r.pull);
    close_both();
}

TEST(pull, what_is_waited_for_comes_before_the_rest)
{
    uint8_t *bytes = make_bytes(SIZE, 1);
    struct reader r;

    open_both(SIZE);
    slow_down();
    reader_open(&r, 10000);
    CHECK_OK(reader_wait(&r, 15000000));
    check_byte(&r, bytes, 15000000);
    CHECK(blob_held_bytes(pull_blob(r.pull)) < SIZE / 2);
    CHECK_OK(reader_wait(&r, 7000000));
    check_byte(&r, bytes, 7000000);
    CHECK(!blob_is_complete(pull_blob(r.pull)));
    pull_close(r.pull);
    free(bytes);
    close_both();
}

TEST(pull, readers_at_several_places_are_all_served)
{
    static const uint64_t at[] = {19000000, 0, 12000000, 6000000};
    struct transfer_info *infos = calloc(2, sizeof *infos);
    uint8_t *bytes = make_bytes(SIZE, 1);
    struct reader r[4];

    open_both(SIZE);
    slow_down();
    for (size_t i = 0; i < 4; i++) {
        reader_open(&r[i], 10000);
        reader_begin(&r[i], at[i]);
    }
    for (size_t i = 0; i < 4; i++) {
        RUN_UNTIL(world.loop, r[i].is_told);
        CHECK_OK(r[i].e);
        check_byte(&r[i], bytes, at[i]);
    }
    CHECK(!blob_is_complete(pull_blob(r[0].pull)));
    CHECK_EQ_U64(transfer_list(node.transfers, 0, NULL, infos, 2), 1);
    CHECK_EQ_U64(infos[0].priority, PRIORITY_HIGH);
    for (size_t i = 0; i < 4; i++)
        pull_close(r[i].pull);
    free(bytes);
    free(infos);
    close_both();
}

TEST(pull, the_transfer_goes_on_when_nobody_reads)
{
    struct transfer_info *info = calloc(1, sizeof *info);
    struct reader r;

    open_both(SIZE);
    reader_open(&r, 10000);
    CHECK_OK(reader_wait(&r, 0));
    reader_begin(&r, SIZE - 1);
    pull_close(r.pull);
    CHECK_EQ_U64(transfer_list(node.transfers, 0, NULL, info, 1), 1);
    RUN_UNTIL(world.loop, node_has_ended(&node, info->id, info));
    CHECK_EQ_U64(info->state, TRANSFER_COMPLETED);
    CHECK(!r.is_told);
    node_check_holds(&node, &hash, SIZE, 1);
    free(info);
    close_both();
}

TEST(pull, who_has_none_and_who_is_not_there_are_told_apart)
{
    struct reader r;

    open_both(SIZE);
    known = PEER_HAS_NONE;
    reader_open(&r, 10000);
    CHECK_ERR(reader_wait(&r, PULL_SIZE), ERR_NOT_FOUND);
    CHECK(strstr(r.text, "does not have it") != NULL);
    CHECK_ERR(reader_wait(&r, 0), ERR_NOT_FOUND);
    pull_close(r.pull);
    is_alone = true;
    reader_open(&r, 10000);
    CHECK_ERR(reader_wait(&r, PULL_SIZE), ERR_TIMEOUT);
    pull_close(r.pull);
    close_both();
}

TEST(pull, a_wait_has_an_end)
{
    struct reader r;

    open_both(SIZE);
    slow_down();
    reader_open(&r, 10000);
    CHECK_OK(reader_wait(&r, PULL_SIZE));
    pull_close(r.pull);
    transfers_attach(source.transfers, NULL);
    quic_crash(source.quic, node_on_gone, &source.gone);
    RUN_UNTIL(world.loop, source.gone);
    reader_open(&r, 300);
    CHECK_ERR(reader_wait(&r, 10000000), ERR_TIMEOUT);
    CHECK(r.text[0] != '\0');
    pull_close(r.pull);
    node_close(&node);
    transfers_free(source.transfers);
    store_close(source.store);
    world_close(&world);
}

TEST(pull, a_cancelled_transfer_ends_the_wait_and_a_paused_one_is_left_alone)
{
    struct transfer_patch pause = {.has_paused = true, .is_paused = true};
    struct transfer_info *info = calloc(1, sizeof *info);
    struct reader r;

    open_both(SIZE);
    slow_down();
    reader_open(&r, 10000);
    reader_begin(&r, SIZE - 1);
    CHECK_EQ_U64(transfer_list(node.transfers, 0, NULL, info, 1), 1);
    CHECK_OK(transfer_cancel(node.transfers, info->id));
    RUN_UNTIL(world.loop, r.is_told);
    CHECK_ERR(r.e, ERR_CANCELLED);
    pull_close(r.pull);

    reader_open(&r, 10000);
    CHECK_EQ_U64(transfer_list(node.transfers, 0, NULL, info, 1), 1);
    CHECK_OK(transfer_patch(node.transfers, info->id, &pause));
    pull_close(r.pull);
    reader_open(&r, 10000);
    CHECK_OK(reader_wait(&r, 0));
    CHECK_OK(transfer_get(node.transfers, info->id, info));
    CHECK_EQ_U64(info->state, TRANSFER_PAUSED);
    pull_close(r.pull);
    free(info);
    close_both();
}

TEST(pull, those_that_wait_are_told_when_the_node_closes)
{
    struct reader r, idle;

    open_both(SIZE);
    slow_down();
    reader_open(&r, 10000);
    reader_open(&idle, 10000);
    reader_begin(&r, SIZE - 1);
    transfers_attach(node.transfers, NULL);
    close_both();
    CHECK(r.is_told && r.is_gone && idle.is_gone && !idle.is_told);
    CHECK(r.e != ERR_OK);
}

/* ---- readers and other transfers ----------------------------------------*/

static void set_places(size_t max_active)
{
    struct transfers_config cfg = node.transfers->cfg;

    cfg.max_active = max_active;
    transfers_configure(node.transfers, &cfg);
}

/* The search is off, and each transfer is too slow to end during a test. */
static struct transfer *start_slow(uint64_t seed, enum priority priority)
{
    struct transfer_request rq = {.hash =
                                      node_add_made(&source, 4u << 20, seed),
                                  .sources = &source.at,
                                  .sources_len = 1,
                                  .has_priority = true,
                                  .priority = priority,
                                  .max_bps = GROUP};
    struct transfer *t;
    uint64_t id;

    transfers_set_peers(node.transfers, &(struct transfers_peers){0});
    CHECK_OK(transfer_start(node.transfers, &rq, NULL, NULL, &id));
    t = map_get(&node.transfers->by_id, &id);
    RUN_UNTIL(world.loop,
              list_is_linked(&t->active_node) || list_is_linked(&t->turn.node));
    return t;
}

/* With `end` 0, the read is not short. */
static void begin_read(struct reader *r, const struct transfer *t, uint64_t end)
{
    struct pull_config cfg = {.transfers = node.transfers,
                              .hash = t->hash,
                              .end = end,
                              .timeout_ms = 600000,
                              .gone = on_gone,
                              .arg = r};

    *r = (struct reader){0};
    CHECK_OK(pull_open(&cfg, &r->pull));
    reader_begin(r, 0);
    RUN_UNTIL(world.loop, !list_is_linked(&node.transfers->tidy.node));
}

TEST(pull, a_reader_waits_only_for_transfers_of_high_priority)
{
    struct transfer *rollout, *unread, *first, *second;
    struct reader r[2];

    open_both(1);
    set_places(1);
    rollout = start_slow(2, PRIORITY_LOW);
    unread = start_slow(3, PRIORITY_CRITICAL);
    first = start_slow(4, PRIORITY_LOW);
    second = start_slow(5, PRIORITY_HIGH);
    begin_read(&r[0], first, GROUP);
    begin_read(&r[1], second, GROUP);
    CHECK(list_is_linked(&rollout->active_node) &&
          list_is_linked(&first->active_node));
    CHECK(!list_is_linked(&unread->active_node) &&
          !list_is_linked(&second->active_node));

    CHECK_OK(transfer_cancel(node.transfers, first->id));
    RUN_UNTIL(world.loop, list_is_linked(&second->active_node));
    CHECK(!list_is_linked(&unread->active_node));
    pull_close(r[0].pull);
    pull_close(r[1].pull);
    close_both();
}

static bool is_in_background(struct transfer *t)
{
    transfer_update_background(t);
    return t->sources.is_background;
}

TEST(pull, low_transfers_yield_only_to_a_short_read)
{
    struct transfer *low, *normal, *awaited, *disk;
    struct reader r;

    open_both(1);
    low = start_slow(2, PRIORITY_LOW);
    normal = start_slow(3, PRIORITY_NORMAL);
    awaited = start_slow(4, PRIORITY_LOW);
    (void)start_slow(4, PRIORITY_NORMAL);
    /* The disk stays queued, so its reads continue to wait. */
    set_places(1);
    disk = start_slow(5, PRIORITY_HIGH);
    begin_read(&r, disk, 0);
    CHECK(!is_in_background(low));
    pull_close(r.pull);

    begin_read(&r, disk, GROUP);
    RUN_UNTIL(world.loop, low->sources.is_background);
    CHECK(!is_in_background(normal) && !is_in_background(awaited));
    CHECK_OK(transfer_patch(node.transfers, low->id,
                            &(struct transfer_patch){.has_max_bps = true}));
    RUN_UNTIL(world.loop, transfer_fetched(low) > 5u << 18);

    CHECK_OK(
        transfer_patch(node.transfers, normal->id,
                       &(struct transfer_patch){.has_priority = true,
                                                .priority = PRIORITY_LOW}));
    RUN_UNTIL(world.loop, normal->sources.is_background);
    pull_close(r.pull);
    RUN_UNTIL(world.loop, !normal->sources.is_background);
    close_both();
}

TEST(pull, low_transfers_also_yield_to_a_critical_one_until_its_pause)
{
    struct transfer *low, *critical;

    open_both(1);
    low = start_slow(2, PRIORITY_LOW);
    critical = start_slow(3, PRIORITY_CRITICAL);
    RUN_UNTIL(world.loop, low->sources.is_background);
    CHECK_OK(transfer_patch(
        node.transfers, critical->id,
        &(struct transfer_patch){.has_paused = true, .is_paused = true}));
    RUN_UNTIL(world.loop, !low->sources.is_background);
    close_both();
}

TEST(pull, the_rest_of_a_disk_yields_once_its_reader_has_left)
{
    struct transfer *rest, *requested, *disk;
    struct reader earlier, r;

    open_both(1);
    rest = start_slow(2, PRIORITY_HIGH);
    rest->keep = TRANSFER_KEEP_CACHE;
    requested = start_slow(3, PRIORITY_HIGH);
    set_places(1);
    disk = start_slow(4, PRIORITY_HIGH);
    begin_read(&earlier, rest, 0);
    begin_read(&r, disk, GROUP);
    CHECK(!is_in_background(rest));
    pull_close(earlier.pull);
    RUN_UNTIL(world.loop, rest->sources.is_background);
    CHECK(!is_in_background(requested));
    pull_close(r.pull);
    close_both();
}
