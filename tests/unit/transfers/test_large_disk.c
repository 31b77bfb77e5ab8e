/* A large sparse disk costs its data, not its size. */
#include "raw.h"

#include "blobs/blob_wire.h"
#include "blobs/blobs_limits.h"
#include "crypto/bao.h"
#include "crypto/zeros.h"

#define MIB (UINT64_C(1) << 20)
#define SIZE (40 * 1024 * MIB + 512)
#define EXTENTS 3
#define EXTENT_BYTES 200000

/* A node hashes at most the 16 MiB around each extent and at the end of the disk. */
#define MAX_HASHED ((uint64_t)2 * (EXTENTS + 1) * ZEROS_STEP_GROUPS)

static struct world world;
static struct node a, b;

/* The last extent has another place in each version. */
static uint64_t find_extent(size_t i, unsigned version)
{
    const uint64_t offsets[EXTENTS] = {5 * MIB + 4096, 9000 * MIB - 8192,
                                       (33333 + 100 * version) * MIB + 100};

    return offsets[i];
}

/* It also has other content. The caller frees. */
static uint8_t *make_extent(size_t i, unsigned version)
{
    return make_bytes(EXTENT_BYTES, i + 1 < EXTENTS ? i + 1 : 10 + version);
}

static struct hash add_disk(struct node *n, unsigned version)
{
    struct store_add *add;
    struct waiter w = {0};
    uint64_t at = 0;

    CHECK_OK(store_add_begin(n->store, &add));
    for (size_t i = 0; i < EXTENTS; i++) {
        uint8_t *bytes = make_extent(i, version);

        CHECK_OK(store_add_zeros(add, find_extent(i, version) - at));
        CHECK_OK(store_add_write(add, bytes, EXTENT_BYTES));
        at = find_extent(i, version) + EXTENT_BYTES;
        free(bytes);
    }
    CHECK_OK(store_add_zeros(add, SIZE - at));
    store_add_finish(add, NULL, NULL, on_added, &w);
    RUN_UNTIL(world.loop, w.is_there);
    CHECK_OK(w.e);
    return w.added.hash;
}

static void check_disk(struct node *n, const struct hash *h, unsigned version)
{
    struct blob *blob = node_get(n, h);

    CHECK(blob != NULL && blob_is_complete(blob));
    CHECK_OK(blob_check(blob, 0, tree_groups(SIZE)));
    CHECK(blob_allocated_bytes(blob) < MIB);
    for (size_t i = 0; i < EXTENTS; i++) {
        uint8_t *bytes = make_extent(i, version);

        CHECK_MEM(blob_data(blob) + find_extent(i, version), EXTENT_BYTES,
                  bytes, EXTENT_BYTES);
        free(bytes);
    }
    blob_unref(blob);
}

static void open_nodes(void)
{
    world_open(&world);
    node_open(&a, &world, 1);
    node_open(&b, &world, 2);
}

static void close_nodes(void)
{
    node_close(&a);
    node_close(&b);
    world_close(&world);
}

/* The groups of zeros that both nodes have hashed since the previous call. */
static uint64_t count_hashed(void)
{
    static uint64_t before;
    uint64_t hashed = zeros_hashed_groups() - before;

    before += hashed;
    return hashed;
}

TEST(large_disk, adding_fetching_and_updating_hash_only_the_zeros_beside_data)
{
    struct hash v1, v2;
    struct transfer_request rq = {
        .sources = &a.at, .sources_len = 1, .base = &v1};
    struct transfer_info *info;
    uint64_t id;

    open_nodes();
    (void)count_hashed();
    v1 = add_disk(&a, 1);
    CHECK(count_hashed() <= MAX_HASHED);
    node_fetch(&b, &v1, false, &a);
    check_disk(&b, &v1, 1);
    CHECK(count_hashed() <= MAX_HASHED);

    rq.hash = v2 = add_disk(&a, 2);
    CHECK_OK(transfer_start(b.transfers, &rq, NULL, NULL, &id));
    info = node_wait(&b, id);
    CHECK_STR(info->error, "");
    CHECK(info->bytes_wire < 2 * EXTENT_BYTES);
    CHECK(info->bytes_copied >= 2 * EXTENT_BYTES);
    CHECK(info->saved_zeros > SIZE - MIB && info->saved_zeros < SIZE);
    check_disk(&b, &v2, 2);
    CHECK(count_hashed() <= MAX_HASHED);
    free(info);
    close_nodes();
}

static enum err count_data(void *arg, uint64_t offset, const uint8_t *bytes,
                           size_t len)
{
    *(uint64_t *)arg += len;
    return ERR_OK;
}

TEST(large_disk, the_plain_stream_proves_any_range)
{
    static struct bao_decoder dec;
    struct range at[] = {{3, 2000},
                         {9000 * 1024 - 1500, 9000 * 1024 + 700},
                         {20000007, 20000100}};
    const struct ranges chunks = {.at = at, .len = 3}, none = {0};
    uint64_t bytes = 0;
    const struct bao_sink sink = {.data = count_data, .arg = &bytes};
    struct range_seq seq;
    struct exchange x;
    struct buf request;
    struct raw raw;
    struct hash h;
    size_t taken;

    open_nodes();
    h = add_disk(&a, 1);
    range_seq_init(&seq);
    CHECK_OK(range_seq_add(&seq, 0, &chunks));
    CHECK_OK(range_seq_add(&seq, 1, &none));
    buf_init(&request, REQUEST_MAX);
    CHECK_OK(request_write_get(&request, &h, &seq));
    raw_open(&raw, &world, 9, &a.at);
    raw_ask(&raw, request.ptr, request.len, &x);
    bao_decoder_init(&dec, &h, &chunks, SIZE);
    CHECK_OK(bao_decoder_feed(&dec, x.got.ptr, x.got.len, &sink, &taken));
    CHECK_OK(bao_decoder_finish(&dec));
    CHECK_EQ_U64(bytes, ranges_count(&chunks) * TREE_CHUNK);
    exchange_clear(&x);
    raw_close(&raw);
    buf_clear(&request);
    range_seq_clear(&seq);
    close_nodes();
}
