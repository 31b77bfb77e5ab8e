/* Blocks that have moved since the base are not fetched, and no block list can damage the
 * result. */
#include "base/minmax.h"
#include "blobs/anchor.h"
#include "blobs/answer.h"
#include "blobs/block_list.h"
#include "blobs/tree_wire.h"
#include "nodes.h"
#include "store/blob.h"
#include "transfers/matching/match_index.h"
#include "transfers/matching/match_search.h"

#define MIB ((size_t)1 << 20)
#define RUN_BLOCKS                                                             \
    61 /* no multiple of a group, so that every alignment occurs */
#define RUNS 32
#define RUN_BYTES ((size_t)RUN_BLOCKS * BLOCK_BYTES)
#define MOVED (RUNS * RUN_BYTES)
#define SIZE (RUNS * (RUN_BYTES + 2 * BLOCK_BYTES) + 777)

static struct world world;
static struct node server, getter;

/* The new version is at the server, and the old one at the getter. */
static struct {
    uint8_t *new;
    size_t size;
    struct hash hash, base;
    bool is_base_optional;
} v;

/* The new version has the runs of the old version in reverse order. A new block and a
 * block of zeros follow each run. With another size than SIZE, the versions are unrelated. */
static void open_all(size_t size)
{
    uint8_t *old = make_bytes(MOVED, 1);

    world_open(&world);
    node_open(&server, &world, 1);
    node_open(&getter, &world, 2);
    v.size = size;
    v.new = make_bytes(v.size, 2);
    for (size_t i = 0; size == SIZE && i < RUNS; i++) {
        uint8_t *to = v.new + i *(RUN_BYTES + 2 * BLOCK_BYTES);

        memcpy(to, old + (RUNS - 1 - i) * RUN_BYTES, RUN_BYTES);
        memset(to + RUN_BYTES + BLOCK_BYTES, 0, BLOCK_BYTES);
    }
    v.base = node_add(&getter, old, MOVED);
    v.hash = node_add(&server, v.new, v.size);
    free(old);
}

#define ARCHIVE (5 * MIB + 300)

/* The new version is the old version with 7 bytes inserted before every `distance` bytes. */
static void open_shifted(size_t distance)
{
    uint8_t *old = make_bytes(ARCHIVE, 1);

    world_open(&world);
    node_open(&server, &world, 1);
    node_open(&getter, &world, 2);
    v.new = make_bytes(ARCHIVE + 7 * (ARCHIVE / distance + 1), 2);
    v.size = 0;
    for (size_t at = 0; at < ARCHIVE; at += distance) {
        size_t len = min_u64(distance, ARCHIVE - at);

        memcpy(v.new + v.size + 7, old + at, len);
        v.size += 7 + len;
    }
    v.base = node_add(&getter, old, ARCHIVE);
    v.hash = node_add(&server, v.new, v.size);
    free(old);
}

static void close_all(void)
{
    free(v.new);
    v.is_base_optional = false;
    node_close(&server);
    node_close(&getter);
    world_close(&world);
}

static uint64_t start(struct node *const *from, size_t from_len)
{
    struct node_addr sources[4];
    struct transfer_request rq = {.hash = v.hash,
                                  .base = &v.base,
                                  .is_base_optional = v.is_base_optional,
                                  .sources = sources,
                                  .sources_len = from_len};
    uint64_t id = 0;

    for (size_t i = 0; i < from_len; i++)
        sources[i] = from[i]->at;
    CHECK_OK(transfer_start(getter.transfers, &rq, NULL, NULL, &id));
    return id;
}

/* Returns the bytes that came from the base. */
static uint64_t fetch(struct node *const *from, size_t from_len)
{
    struct transfer_info *info = node_wait(&getter, start(from, from_len));
    uint64_t copied = info->bytes_copied;
    struct blob *b;

    if (info->state != TRANSFER_COMPLETED)
        test_fail(__FILE__, __LINE__, "%s", info->error);
    CHECK_EQ_U64(info->bytes_fetched + copied, v.size);
    for (size_t i = 0; i < info->sources_len; i++)
        CHECK(info->sources[i].err != ERR_MISMATCH);
    b = node_get(&getter, &v.hash);
    CHECK(b != NULL && blob_is_complete(b));
    CHECK(memcmp(blob_data(b), v.new, v.size) == 0);
    blob_unref(b);
    free(info);
    return copied;
}

static uint64_t fetch_from(struct node *from)
{
    return fetch(&from, 1);
}

TEST(match, moved_blocks_are_not_fetched)
{
    struct transfer_info *info;

    open_all(SIZE);
    CHECK_EQ_U64(fetch_from(&server), MOVED);
    info = node_wait(&getter, 1);
    CHECK(info->bytes_wire < SIZE - MOVED + SIZE / 50);
    free(info);
    close_all();
}

static uint64_t wire_of_shifted(size_t distance)
{
    struct transfer_info *info;
    uint64_t wire;

    open_shifted(distance);
    (void)fetch_from(&server);
    info = node_wait(&getter, 1);
    wire = info->bytes_wire;
    free(info);
    close_all();
    return wire;
}

/* The hash tree takes 20 KiB, and the last group is always fetched. */
TEST(match, an_insertion_costs_the_block_that_contains_it)
{
    CHECK(wire_of_shifted(ARCHIVE) < 48 * 1024);
    CHECK(wire_of_shifted(ARCHIVE / 100) <
          100 * BLOCK_BYTES * 11 / 10 + 64 * 1024);
}

static enum err see_base(const struct node_id *peer, const struct hash *h,
                         void *verdict)
{
    CHECK(node_id_equal(peer, &server.at.id) && hash_equal(h, &v.base));
    return *(enum err *)verdict;
}

static uint64_t copied_of_shifted(bool is_base_optional, enum err verdict)
{
    uint64_t copied;

    open_shifted(ARCHIVE);
    transfers_set_peers(
        getter.transfers,
        &(struct transfers_peers){.may_see = see_base, .arg = &verdict});
    v.is_base_optional = is_base_optional;
    copied = fetch_from(&server);
    close_all();
    return copied;
}

TEST(match, a_source_cannot_search_an_automatic_base_that_it_may_not_read)
{
    CHECK_EQ_U64(copied_of_shifted(true, ERR_ACCESS), 0);
    CHECK(copied_of_shifted(true, ERR_OK) > ARCHIVE / 10 * 9);
    CHECK(copied_of_shifted(false, ERR_ACCESS) > ARCHIVE / 10 * 9);
}

TEST(match, several_sources_share_the_work)
{
    struct node lacking, second, *from[] = {&lacking, &second, &server};

    open_all(SIZE);
    node_open(&lacking, &world, 3);
    node_open(&second, &world, 4);
    (void)node_add(&second, v.new, v.size);
    /* The savings of a part that two sources have sent are estimated. */
    CHECK(fetch(from, 3) > MOVED / 10 * 9);
    node_close(&lacking);
    node_close(&second);
    close_all();
}

TEST(match, a_transfer_can_be_cancelled_at_any_moment)
{
    struct transfer_info *info = calloc(1, sizeof *info);
    struct node *from = &server;
    bool is_over = false;

    open_all(SIZE);
    for (unsigned steps = 0; !is_over; steps += 1 + steps / 8) {
        uint64_t id = start(&from, 1);

        for (unsigned i = 0; i < steps; i++)
            loop_run_once(world.loop, 1);
        is_over = node_has_ended(&getter, id, info);
        if (!is_over)
            CHECK_OK(transfer_cancel(getter.transfers, id));
    }
    CHECK(info->state == TRANSFER_COMPLETED);
    free(info);
    close_all();
}

/* ---- a source whose responses the test writes ---------------------------*/

enum fault {
    FAULT_NONE,
    FAULT_BASE_LIST, /* it sends the list of the base */
    FAULT_GARBAGE,
    FAULT_EMPTY,
    FAULT_REFUSAL,
    FAULT_BUSY, /* for the first requests */
    FAULT_NO_TREE,
    FAULT_BASE_SPANS, /* it lists the base after a true sample */
    FAULT_WRONG_ANCHORS,
};

static struct {
    enum fault fault;
    struct blob *blob, *base;
    unsigned lists;
    uint64_t listed; /* groups */
} mock;

/* Each span has a wrong hash, and the key of an anchor that the base has. The anchor points to
 * before the beginning of the base. */
static void write_wrong_anchors(const struct tree_request *r, struct buf *b)
{
    const uint8_t *base = blob_data(mock.base);
    uint64_t first = r->groups[0].begin * GROUP_BLOCKS;
    uint64_t end = r->groups[0].end * GROUP_BLOCKS;
    struct anchor_finder f;
    uint32_t key;

    anchor_finder_init(&f, r->format.anchor_bits);
    key = htole32(
        anchor_key(base, anchor_next(&f, base, ANCHOR_CONTEXT, ARCHIVE)));
    CHECK_OK(buf_add_varints(b, (uint64_t[]){first, 0, end - first}, 3));
    for (uint64_t i = first; i < end; i++) {
        CHECK_OK(buf_add_u8(b, 1));
        CHECK_OK(buf_add_u64le(b, i));
        CHECK_OK(buf_add_varint(b, BLOCK_BYTES));
        CHECK_OK(buf_add(b, &key, sizeof key));
    }
}

static void write_list(const struct tree_request *r, struct buf *b)
{
    bool is_of_base = mock.fault == FAULT_BASE_LIST ||
                      (mock.fault == FAULT_BASE_SPANS && mock.lists > 1);

    if (mock.fault == FAULT_WRONG_ANCHORS && r->format.span > 0 &&
        mock.lists > 1)
        write_wrong_anchors(r, b);
    else if (mock.fault == FAULT_GARBAGE)
        CHECK_OK(buf_add(b, v.new, 1000));
    else if (mock.fault != FAULT_EMPTY)
        CHECK_OK(block_list_write(is_of_base ? mock.base : mock.blob, r->format,
                                  r->groups, r->groups_len, b));
    for (size_t i = 0; i < r->groups_len; i++)
        mock.listed += r->groups[i].end - r->groups[i].begin;
}

static void write_tree(const struct tree_request *r, struct buf *b)
{
    struct tree_view tree = {v.hash, v.size, blob_outboard(mock.blob)};

    if (r->kind == TREE_REQUEST_END) {
        CHECK_OK(buf_add_u64le(b, v.size));
        CHECK_OK(tree_end_read(
            &tree, v.new + (tree_groups(v.size) - 1) * TREE_GROUP, b));
    }
    for (size_t i = 0; i < r->len; i++)
        CHECK_OK(tree_part_read(&tree, &r->parts[i], b));
}

static void respond(struct stream *s, const struct tree_request *r)
{
    bool is_list = r->groups_len > 0;
    struct conn_stats stats;
    struct buf b;

    /* Probes for larger datagrams would cost more bytes than a small update. */
    conn_get_stats(stream_conn(s), &stats);
    CHECK(stats.udp_payload <= 1472);
    mock.lists += is_list;
    if (is_list && mock.fault == FAULT_REFUSAL) {
        stream_reset(s, ANSWER_REFUSED);
        return;
    }
    if (is_list ? mock.fault == FAULT_BUSY && mock.lists < 3
                : mock.fault == FAULT_NO_TREE) {
        stream_reset(s, ANSWER_LIMIT);
        return;
    }
    buf_init(&b, SIZE_MAX);
    if (is_list)
        write_list(r, &b);
    else
        write_tree(r, &b);
    if (b.len > 0)
        CHECK_OK(stream_send(s, b.ptr, b.len, free, b.ptr));
    stream_finish(s);
}

static void mock_on_data(struct stream *s, const uint8_t *bytes, size_t len,
                         bool fin, void *arg)
{
    struct buf *request = arg;
    struct tree_request r;

    stream_consume(s, len);
    if (len > 0)
        CHECK_OK(buf_add(request, bytes, len));
    if (!fin)
        return;
    CHECK_OK(tree_request_read(request->ptr, request->len, &r));
    respond(s, &r);
}

static void mock_on_closed(struct stream *s, enum err err, void *arg)
{
    buf_clear(arg);
    free(arg);
}

static void mock_on_stream(struct conn *c, struct stream *s, void *arg)
{
    static const struct stream_ops ops = {.data = mock_on_data,
                                          .closed = mock_on_closed};
    struct buf *request = malloc(sizeof *request);

    CHECK(request != NULL);
    buf_init(request, TREE_REQUEST_MAX);
    stream_set_ops(s, &ops, request);
}

static void mock_accept(struct conn *c, void *arg)
{
    static const struct conn_ops ops = {.stream = mock_on_stream};

    conn_set_ops(c, &ops, NULL);
}

/* With the size ARCHIVE, all data has shifted. */
static uint64_t fetch_from_mock(enum fault fault, size_t size)
{
    struct node source = {.trees = {.alpn = TREES_ALPN, .accept = mock_accept}};
    uint64_t copied;

    if (size == ARCHIVE)
        open_shifted(ARCHIVE);
    else
        open_all(size);
    node_open_as(&source, &world, 3, NULL);
    (void)node_add(&source, v.new, v.size);
    mock.fault = fault;
    mock.lists = 0;
    mock.listed = 0;
    mock.blob = node_get(&source, &v.hash);
    mock.base = node_get(&getter, &v.base);
    copied = fetch_from(&source);
    CHECK(mock.lists > 0);
    blob_unref(mock.blob);
    blob_unref(mock.base);
    node_close(&source);
    close_all();
    return copied;
}

TEST(match, a_wrong_block_list_costs_bytes_and_never_data)
{
    for (enum fault f = FAULT_BASE_LIST; f <= FAULT_REFUSAL; f++)
        CHECK_EQ_U64(fetch_from_mock(f, SIZE), 0);
}

TEST(match, a_wrong_list_of_spans_costs_bytes_and_never_data)
{
    CHECK_EQ_U64(fetch_from_mock(FAULT_BASE_SPANS, ARCHIVE), 0);
    CHECK_EQ_U64(fetch_from_mock(FAULT_WRONG_ANCHORS, ARCHIVE), 0);
    /* A group is listed in the sample, as blocks, and once for each length of spans. */
    CHECK(mock.listed <= 4 * tree_groups(ARCHIVE));
}

TEST(match, a_busy_source_is_asked_again)
{
    CHECK_EQ_U64(fetch_from_mock(FAULT_BUSY, SIZE), MOVED);
}

TEST(match, the_base_is_used_although_no_source_serves_the_tree)
{
    CHECK_EQ_U64(fetch_from_mock(FAULT_NO_TREE, SIZE), MOVED);
}

TEST(match, only_samples_are_listed_where_nothing_matches)
{
    CHECK_EQ_U64(fetch_from_mock(FAULT_NONE, 96 * MIB), 0);
    CHECK(mock.listed * TREE_GROUP < 80 * MIB);
}

/* ---- the index ----------------------------------------------------------*/

/* Returns how many blocks of the new version an index with so many slots finds. */
static size_t count_found(size_t slots)
{
    struct blob *base = node_get(&getter, &v.base),
                *new = node_get(&server, &v.hash);
    struct block_hash hashes[SIZE / BLOCK_BYTES];
    uint64_t from[SIZE / BLOCK_BYTES];
    struct block_list list = {.at = hashes};
    struct ranges held = {0};
    struct match_index *ix;
    size_t found = 0;

    CHECK_OK(blob_held(base, &held));
    CHECK_OK(match_index_new(base, &held, slots, &ix));
    while (match_index_left(ix) > 0)
        match_index_step(ix);
    CHECK_OK(block_list_hash(new, 0, tree_groups(SIZE), hashes, &list.len));
    match_index_find(ix, &list, from);
    for (size_t i = 0; i < list.len; i++) {
        if (from[i] == MATCH_NONE)
            continue;
        CHECK(memcmp(blob_data(base) + from[i],
                     v.new + hashes[i].block *BLOCK_BYTES, BLOCK_BYTES) == 0);
        found++;
    }
    match_index_free(ix);
    ranges_clear(&held);
    blob_unref(base);
    blob_unref(new);
    return found;
}

/* 256 slots for this base correspond to the largest index for 120 GB of data. */
TEST(match, an_index_of_bounded_size_finds_runs_from_samples)
{
    open_all(SIZE);
    CHECK_EQ_U64(count_found(MATCH_INDEX_SLOTS), MOVED / BLOCK_BYTES);
    CHECK(count_found(256) >= MOVED / BLOCK_BYTES * 9 / 10);
    close_all();
}

/* Returns how many indexes the search builds for the sample of the new version. */
static unsigned probe(bool *is_shifted)
{
    const struct list_format format = {1, ANCHOR_MIN_BITS};
    struct blob *base = node_get(&getter, &v.base),
                *new = node_get(&server, &v.hash);
    struct ranges held = {0}, missing = {0}, sample = {0};
    uint64_t from[LIST_MAX_RANGES * GROUP_BLOCKS];
    struct match_search *s;
    struct block_list list;
    unsigned indexes = 0;
    struct buf b;

    buf_init(&b, TREE_ANSWER_MAX);
    CHECK_OK(blob_held(base, &held));
    CHECK_OK(blob_held(new, &missing));
    CHECK_OK(match_search_sample(&missing, &sample));
    CHECK_OK(block_list_write(new, format, sample.at, sample.len, &b));
    CHECK_OK(block_list_read(b.ptr, b.len, format, &sample, &list));
    CHECK_OK(match_search_new(base, &held, &s));
    do {
        while (match_search_left(s) > 0)
            match_search_step(s);
        indexes++;
    } while (match_search_probe(s, &list, from) == ERR_AGAIN);
    *is_shifted = match_search_is_shifted(s);
    match_search_free(s);
    block_list_clear(&list);
    buf_clear(&b);
    ranges_clear(&held);
    ranges_clear(&missing);
    ranges_clear(&sample);
    blob_unref(base);
    blob_unref(new);
    close_all();
    return indexes;
}

TEST(match, anchors_are_indexed_only_if_aligned_blocks_leave_much_unmatched)
{
    bool is_shifted;

    open_all(SIZE);
    CHECK(probe(&is_shifted) == 1 && !is_shifted);
    open_all(2 * MIB);
    CHECK(probe(&is_shifted) == 2 && !is_shifted);
    open_shifted(ARCHIVE);
    CHECK(probe(&is_shifted) == 2 && is_shifted);
}
