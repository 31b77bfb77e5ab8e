/* The encoded stream between nodes: zeros, compression, and peers that send wrong items. */
#include <zstd.h>

#include "base/minmax.h"
#include "blobs/frame_cache.h"
#include "blobs/item_wire.h"
#include "blobs/loan.h"
#include "crypto/outboard.h"
#include "nodes.h"
#include "transfers/transfer_int.h"

#define MIB ((size_t)1 << 20)

static struct world world;
static struct node a, b, c;
static enum compression_mode next_mode;

static void tune_mode(struct transfers_config *tc, struct quic_config *qc)
{
    tc->compression = next_mode;
}

static void open_nodes(enum compression_mode of_a, enum compression_mode of_b)
{
    world_open(&world);
    next_mode = of_a;
    node_open_tuned(&a, &world, 1, tune_mode);
    next_mode = of_b;
    node_open_tuned(&b, &world, 2, tune_mode);
    node_open_tuned(&c, &world, 3, tune_mode);
}

static void close_nodes(void)
{
    node_close(&a);
    node_close(&b);
    node_close(&c);
    world_close(&world);
}

/* Letters of four bits each, so they compress to about a half. The caller frees. */
static uint8_t *make_text(size_t len, uint64_t seed)
{
    uint8_t *bytes = make_bytes(len, seed);

    for (size_t i = 0; i < len; i++)
        bytes[i] = 'a' + bytes[i] % 16;
    return bytes;
}

static void check_holds(struct node *n, const struct hash *h,
                        const uint8_t *bytes, size_t len)
{
    struct blob *blob = node_get(n, h);

    CHECK(blob != NULL && blob_is_complete(blob));
    CHECK_EQ_U64(blob_size(blob, NULL), len);
    if (len > 0)
        CHECK_OK(blob_check(blob, 0, tree_groups(len)));
    CHECK(len == 0 || memcmp(blob_data(blob), bytes, len) == 0);
    blob_unref(blob);
}

/* The result is valid until the next call. */
static const struct transfer_info *fetch(struct node *n, const struct hash *h,
                                         bool is_sequence, struct node *from)
{
    static struct transfer_info result;
    struct transfer_info *info =
        node_wait(n, node_start(n, h, is_sequence, &from, 1));

    result = *info;
    free(info);
    return &result;
}

static const struct transfer_info *copy(const uint8_t *bytes, size_t len)
{
    struct hash h = node_add(&a, bytes, len);
    const struct transfer_info *info = fetch(&b, &h, false, &a);

    CHECK_STR(info->error, "");
    check_holds(&b, &h, bytes, len);
    return info;
}

/* ---- zeros --------------------------------------------------------------*/

#define DISK (40 * MIB + 5000)
#define DISK_DATA (MIB + 2 * 4096)

/* A MiB of data across a border of frames, and two single blocks. */
static uint8_t *make_disk(void)
{
    uint8_t *disk = calloc(1, DISK), *data = make_bytes(MIB, 7);

    CHECK(disk != NULL);
    memcpy(disk + 9 * MIB + 3 * 4096, data, MIB);
    disk[0] = disk[30 * MIB - 1] = 1;
    free(data);
    return disk;
}

TEST(encoded, zeros_are_not_sent_even_without_compression)
{
    uint8_t *disk = make_disk();
    const struct transfer_info *info;

    open_nodes(COMPRESSION_OFF, COMPRESSION_OFF);
    info = copy(disk, DISK);
    CHECK_EQ_U64(info->bytes_fetched, DISK);
    CHECK_EQ_U64(info->saved_zeros, 40 * MIB - DISK_DATA);
    CHECK(info->bytes_wire < DISK_DATA + 32768);
    free(disk);
    close_nodes();
}

static enum err write_parents(void *blob, uint64_t index,
                              const uint8_t *parents, size_t n)
{
    return blob_write_parents(blob, index, parents, n);
}

/* The holder lacks only the first group. */
TEST(encoded, a_partial_holder_serves_zeros_and_compressed_data)
{
    uint8_t *disk = make_disk(), *text = make_text(MIB, 1);
    struct transfer_info *info = calloc(1, sizeof *info);
    struct outboard_node root;
    struct blob *whole, *part;
    struct waiter w = {0};
    struct hash h;
    uint64_t id, copied;

    memcpy(disk + 20 * MIB, text, MIB);
    open_nodes(COMPRESSION_ON, COMPRESSION_ON);
    h = node_add(&a, disk, DISK);
    whole = node_get(&a, &h);
    store_want(b.store, &h, on_got, &w);
    RUN_UNTIL(world.loop, w.is_there);
    part = w.blob;
    CHECK_OK(blob_set_size(part, DISK));
    root = outboard_root(&h, DISK);
    CHECK_OK(outboard_read(
        blob_outboard(whole), DISK, &root, 0, tree_groups(DISK),
        &(struct outboard_reader){.sink = write_parents, .arg = part}));
    CHECK_OK(blob_copy_groups(part, whole, 1, tree_groups(DISK), &copied));
    id = node_start(&c, &h, false, (struct node *[]){&b}, 1);
    RUN_UNTIL(world.loop, node_has_ended(&c, id, info) ||
                              info->bytes_done == DISK - TREE_GROUP);
    CHECK_EQ_U64(info->bytes_done, DISK - TREE_GROUP);
    CHECK(info->bytes_wire < DISK_DATA + MIB * 2 / 3);
    blob_unref(whole);
    blob_unref(part);
    free(info);
    free(text);
    free(disk);
    close_nodes();
}

/* ---- compression --------------------------------------------------------*/

static uint64_t wire_of_text(enum compression_mode sender,
                             enum compression_mode receiver)
{
    uint8_t *text = make_text(2 * MIB, 1);
    uint64_t wire;

    open_nodes(sender, receiver);
    wire = copy(text, 2 * MIB)->bytes_wire;
    free(text);
    close_nodes();
    return wire;
}

TEST(encoded, either_node_can_switch_compression_off)
{
    CHECK(wire_of_text(COMPRESSION_AUTO, COMPRESSION_ON) < 1.2 * MIB);
    CHECK(wire_of_text(COMPRESSION_ON, COMPRESSION_OFF) > 2 * MIB);
    CHECK(wire_of_text(COMPRESSION_OFF, COMPRESSION_ON) > 2 * MIB);
}

TEST(encoded, a_download_limit_switches_compression_on_and_counts_wire_bytes)
{
    struct limits_config lc = {.total[LIMIT_DOWN] = 20000000};
    uint8_t *text = make_text(16 * MIB, 1);
    const struct transfer_info *info;
    struct limits_stats st;

    open_nodes(COMPRESSION_AUTO, COMPRESSION_AUTO);
    limits_set(transfers_limits(b.transfers), &lc);
    info = copy(text, 16 * MIB);
    limits_get_stats(transfers_limits(b.transfers), &st);
    CHECK(info->saved_compression > 6 * MIB);
    CHECK(st.taken[LIMIT_DOWN] <= info->bytes_wire);
    free(text);
    close_nodes();
}

TEST(encoded, the_small_files_of_a_collection_are_compressed)
{
    static const size_t sizes[] = {0, 300, 5000, 40000, 300000};
    uint8_t *text = make_text(400000, 1);
    const struct transfer_info *info;
    struct hash children[20], root;

    open_nodes(COMPRESSION_ON, COMPRESSION_AUTO);
    for (size_t i = 0; i < 20; i++)
        children[i] = node_add(&a, text + 4000 * i, sizes[i % 5]);
    root = node_add(&a, children, sizeof children);
    info = fetch(&b, &root, true, &a);
    CHECK_STR(info->error, "");
    CHECK(info->bytes_wire < info->bytes_fetched * 2 / 3);
    for (size_t i = 0; i < 20; i++)
        check_holds(&b, &children[i], text + 4000 * i, sizes[i % 5]);
    free(text);
    close_nodes();
}

/* A repetition is further away than the length of a frame, and random data interrupts the chain. */
TEST(encoded, a_frame_refers_to_earlier_frames_of_the_response)
{
    const size_t period = MIB + 5000, len = 20 * MIB;
    uint8_t *text = make_text(len, 1), *random = make_bytes(2 * MIB, 2);

    for (size_t at = period; at < len; at++)
        text[at] = text[at - period];
    memcpy(text + 2 * MIB, random, 2 * MIB);
    open_nodes(COMPRESSION_ON, COMPRESSION_ON);
    CHECK(copy(text, len)->bytes_wire < 10 * MIB);
    free(random);
    free(text);
    close_nodes();
}

/* The second receiver makes the sender keep frames, which the third one then gets. */
TEST(encoded, cached_frames_serve_a_further_node)
{
    uint8_t *text = make_text(6 * MIB, 1);
    const struct cached_frame *frame;
    struct node d = {0}, e = {0};
    struct hash h;

    open_nodes(COMPRESSION_ON, COMPRESSION_ON);
    node_open(&d, &world, 4);
    node_open(&e, &world, 5);
    h = node_add(&a, text, 6 * MIB);
    node_fetch(&b, &h, false, &a);
    node_fetch(&c, &h, false, &a);
    CHECK(fetch(&d, &h, false, &a)->bytes_wire < 3.6 * MIB);
    check_holds(&d, &h, text, 6 * MIB);

    /* The blob is intact, so a damaged frame can only come from the cache. */
    frame = frame_cache_get(a.transfers->frames,
                            &(struct frame_key){h, 3 * SUBTREE_MAX_GROUPS},
                            &e.key.id);
    CHECK(frame != NULL);
    frame->item->bytes[frame->item->len / 2] ^= 0xff;
    CHECK(fetch(&e, &h, false, &a)->error[0] != '\0');
    free(text);
    node_close(&e);
    node_close(&d);
    close_nodes();
}

/* ---- malicious peers ----------------------------------------------------*/

static struct buf script; /* the response to every request */

static void on_request(struct stream *s, const uint8_t *bytes, size_t len,
                       bool fin, void *arg)
{
    stream_consume(s, len);
    if (!fin)
        return;
    CHECK_OK(stream_send_copy(s, script.ptr, script.len));
    stream_finish(s);
}

static void on_stream(struct conn *conn, struct stream *s, void *arg)
{
    static const struct stream_ops ops = {.data = on_request};

    stream_set_ops(s, &ops, NULL);
}

static void on_accept(struct conn *conn, void *arg)
{
    static const struct conn_ops ops = {.stream = on_stream};

    conn_set_ops(conn, &ops, NULL);
}

/* Only the endpoint and the address of `n` are used. */
static void open_evil(struct node *n)
{
    struct quic_protocol protocol = {
        .alpn = BLOBS_ALPN, .extended_alpn = ENCODED_ALPN, .accept = on_accept};
    struct quic_config qc;
    struct addr at;

    *n = (struct node){0};
    key_from_seed((const uint8_t[KEY_SEED_LEN]){9}, &n->key);
    CHECK_OK(addr_parse("127.0.0.1:0", &at, NULL));
    quic_config_defaults(&qc);
    qc.loop = world.loop;
    qc.key = &n->key;
    qc.listen = &at;
    qc.listen_len = 1;
    qc.protocols = &protocol;
    qc.protocols_len = 1;
    CHECK_OK(quic_open(&qc, &n->quic, NULL));
    CHECK_EQ_U64(quic_bound(n->quic, &at, 1), 1);
    node_addr_init(&n->at, &n->key.id);
    CHECK_OK(node_addr_add(&n->at, &at));
}

static void close_evil(struct node *n)
{
    quic_close(n->quic, node_on_gone, &n->gone);
    RUN_UNTIL(world.loop, n->gone);
}

static void add_item(enum item_kind kind, const void *body, size_t len)
{
    uint8_t head[ITEM_HEAD];

    item_head_write(head, kind, len);
    CHECK_OK(buf_add(&script, head, sizeof head));
    CHECK_OK(buf_add(&script, body, len));
}

/* A peer sends the correct size and root of a blob of 2 MiB, and then this item for the
 * first half. The transfer must fail with `expected` and store nothing. */
static void check_rejected(enum item_kind kind, const void *body, size_t len,
                           enum err expected)
{
    struct node evil;
    const uint8_t size[8] = {0, 0, 0x20};
    const struct transfer_info *info;
    struct blob *blob;
    struct hash h;

    open_nodes(COMPRESSION_AUTO, COMPRESSION_AUTO);
    h = node_add_made(&a, 2 * MIB, 1);
    blob = node_get(&a, &h);
    buf_init(&script, SIZE_MAX);
    add_item(ITEM_PLAIN, size, sizeof size);
    add_item(ITEM_PLAIN, blob_outboard(blob), TREE_PARENT);
    add_item(kind, body, len);
    blob_unref(blob);
    open_evil(&evil);
    info = fetch(&b, &h, false, &evil);
    CHECK_EQ_U64(info->state, TRANSFER_FAILED);
    CHECK_EQ_U64(info->sources[0].err, expected);
    CHECK_EQ_U64(info->bytes_done, 0);
    node_fetch(&b, &h, false, &a);
    node_check_holds(&b, &h, 2 * MIB, 1);
    close_evil(&evil);
    buf_clear(&script);
    close_nodes();
}

TEST(encoded, a_wrong_zero_item_costs_the_source_and_no_data)
{
    check_rejected(ITEM_ZERO, NULL, 0, ERR_MISMATCH);
}

TEST(encoded, wrong_or_unrequested_blocks_cost_the_source_and_no_data)
{
    uint8_t kinds[SUBTREE_MAX_GROUPS];

    memset(kinds, BLOCK_ZERO * 0x55, sizeof kinds);
    check_rejected(ITEM_SUBTREE, kinds, sizeof kinds, ERR_MISMATCH);
    kinds[0] = BLOCK_OMITTED * 0x55;
    check_rejected(ITEM_SUBTREE, kinds, sizeof kinds, ERR_PROTO);
}

TEST(encoded, a_decompression_bomb_costs_the_source_and_no_data)
{
    uint8_t *zeros = calloc(1, 64 * MIB), bomb[8192];
    size_t len = ZSTD_compress(bomb, sizeof bomb, zeros, 64 * MIB, 1);

    CHECK(!ZSTD_isError(len));
    check_rejected(ITEM_ZSTD, bomb, len, ERR_PROTO);
    /* The same frame with a declared size of 1 MiB, which is within the limit. */
    CHECK_EQ_U64(bomb[9], 4);
    bomb[9] = 0;
    bomb[8] = 0x10;
    CHECK_EQ_U64(ZSTD_getFrameContentSize(bomb, len), MIB);
    check_rejected(ITEM_ZSTD, bomb, len, ERR_PROTO);
    free(zeros);
}

/* Send the beginning of a frame with `len` zeros as ITEM_CHAINED. */
static void check_chain_rejected(bool begins, int window_log, size_t len)
{
    uint8_t *zeros = calloc(1, len), body[8192] = {begins};
    ZSTD_outBuffer out = {body, sizeof body, 1};
    ZSTD_inBuffer in = {zeros, len, 0};
    ZSTD_CCtx *z = ZSTD_createCCtx();

    CHECK(
        !ZSTD_isError(ZSTD_CCtx_setParameter(z, ZSTD_c_windowLog, window_log)));
    /* A valid item, whose wrong content would fail with another error. */
    item_head_write(zeros, ITEM_PLAIN, min_u64(len, MIB) - ITEM_HEAD);
    CHECK_EQ_U64(ZSTD_compressStream2(z, &out, &in, ZSTD_e_flush), 0);
    check_rejected(ITEM_CHAINED, body, out.pos, ERR_PROTO);
    ZSTD_freeCCtx(z);
    free(zeros);
}

TEST(encoded, a_chain_has_a_beginning_a_bounded_window_and_bounded_items)
{
    check_chain_rejected(false, CHAIN_WINDOW_LOG, MIB);
    check_chain_rejected(true, CHAIN_WINDOW_LOG + 1, MIB);
    check_chain_rejected(true, CHAIN_WINDOW_LOG, 16 * MIB);
}

/* A frame of Zstandard 0.7 with a window of 128 MiB. Its content is a valid item of 64 KiB. */
TEST(encoded, a_chain_in_a_legacy_format_is_rejected)
{
    uint8_t body[] = {
        1,    0x27, 0xb5, 0x2f, 0xfd, 0, 17 << 3,     /* the header */
        0x40, 0,    5,    0,    0,    0, 0,       0,  /* a raw block */
        0,    0,    5,    0xf1, 0,    0, 7,       0}; /* 65,536 sevens */

    item_head_write(body + 10, ITEM_PLAIN, 65536);
    check_rejected(ITEM_CHAINED, body, sizeof body, ERR_PROTO);
}
