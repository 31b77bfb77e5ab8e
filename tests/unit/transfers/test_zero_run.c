/* The plain stream of a sparse blob is the same as if the store had its zeros. */
#include "raw.h"

#include <sys/stat.h>

#include "blobs/blob_wire.h"
#include "blobs/blobs_limits.h"
#include "crypto/bao.h"

#define MIB ((size_t)1 << 20)
#define SIZE (11 * MIB + 5000)

static enum err keep_values(void *arg, const struct hash *values, size_t n)
{
    return buf_add(arg, values, n * sizeof *values);
}

static uint8_t *make_outboard(const uint8_t *bytes)
{
    uint8_t *outboard = malloc(tree_outboard_size(SIZE));
    struct hasher hasher;
    struct buf values;
    struct hash root;

    buf_init(&values, SIZE);
    hasher_init(&hasher, keep_values, &values);
    CHECK_OK(hasher_feed(&hasher, bytes, SIZE));
    CHECK_OK(hasher_finish(&hasher, &root));
    CHECK_OK(tree_build_outboard((struct hash *)values.ptr, tree_groups(SIZE),
                                 tree_sink_memory, outboard, &root));
    buf_clear(&values);
    return outboard;
}

static void check_stream(struct raw *raw, const struct hash *h,
                         const struct bao_source *dense,
                         const struct ranges *chunks)
{
    static struct bao_encoder enc;
    const struct ranges none = {0};
    struct bao_piece piece;
    struct range_seq seq;
    struct buf request, expected;
    struct exchange x;

    range_seq_init(&seq);
    CHECK_OK(range_seq_add(&seq, 0, chunks));
    CHECK_OK(range_seq_add(&seq, 1, &none));
    buf_init(&request, REQUEST_MAX);
    CHECK_OK(request_write_get(&request, h, &seq));
    raw_ask(raw, request.ptr, request.len, &x);
    buf_init(&expected, 2 * SIZE);
    bao_encoder_init(&enc, dense, chunks, NULL);
    while (bao_encoder_next(&enc, &piece) == ERR_OK)
        CHECK_OK(buf_add(&expected, piece.ptr, piece.len));
    CHECK(x.fin);
    CHECK_MEM(x.got.ptr, x.got.len, expected.ptr, expected.len);
    exchange_clear(&x);
    buf_clear(&expected);
    buf_clear(&request);
    range_seq_clear(&seq);
}

/* A changed file is checked again before it is sent. */
static void touch_data(struct node *n, const struct hash *h)
{
    const struct timespec long_ago[2] = {{1, 0}, {1, 0}};
    struct blob *b = node_get(n, h);

    CHECK(futimens(blob_fd(b), long_ago) == 0);
    blob_unref(b);
}

TEST(zero_run, ranges_within_and_across_zeros_are_sent_byte_for_byte)
{
    static struct range sets[][3] = {{{5000, 5003}},
                                     {{BAO_LAST_CHUNK, UINT64_MAX}},
                                     {{1030, 1100}, {3070, 3200}, {9000, 9016}},
                                     {{0, UINT64_MAX}}};
    uint8_t *bytes = calloc(1, SIZE), *outboard;
    struct world world;
    struct node node;
    struct raw raw;
    struct hash h;

    memset(bytes + 3 * MIB + 100, 7, 40000);
    outboard = make_outboard(bytes);
    world_open(&world);
    node_open(&node, &world, 1);
    h = node_add(&node, bytes, SIZE);
    for (int is_unchecked = 0; is_unchecked < 2; is_unchecked++) {
        struct bao_source dense = {
            .size = SIZE, .data = bytes, .outboard = outboard};

        if (is_unchecked)
            touch_data(&node, &h);
        raw_open(&raw, &world, 9, &node.at);
        for (size_t i = 0; i < sizeof sets / sizeof *sets; i++)
            check_stream(
                &raw, &h, &dense,
                &(struct ranges){.at = sets[i], .len = i == 2 ? 3 : 1});
        raw_close(&raw);
    }
    node_close(&node);
    world_close(&world);
    free(outboard);
    free(bytes);
}
