/* Whole transfers between two nodes with one allocation failing: in blobs,
 * store or quic, of either node. The transfer ends, well or with an error, and
 * afterwards everything works. */
#include "faulty_node.h"
#include "formats/collection.h"
#include "store/named/predecessors.h"

#define SIZE 200000

static struct world world;
static struct node a, b;

/* A sequence: a large child, and small ones. */
static struct hash add_sequence(struct hash child[4], uint64_t salt)
{
    child[0] = node_add_made(&a, SIZE, salt);
    for (uint64_t i = 1; i < 4; i++)
        child[i] = node_add_made(&a, 5000, salt + 1000000 * i);
    return node_add(&a, child, 4 * HASH_SIZE);
}

/* Returns false once the allocation that was to fail is never reached. */
static bool one_round(unsigned n)
{
    struct node_addr from = a.at;
    struct transfer_info *info = calloc(1, sizeof *info);
    struct transfer_request rq = {
        .is_sequence = true, .sources = &from, .sources_len = 1};
    struct hash child[4];
    uint64_t id;
    bool was_hit;

    rq.hash = add_sequence(child, n);
    begin_fault(&b, n);
    if (transfer_start(b.transfers, &rq, NULL, NULL, &id) == ERR_OK)
        RUN_UNTIL(world.loop, node_has_ended(&b, id, info));
    was_hit = end_fault(&b);
    free(info);
    node_fetch(&b, &rq.hash, true, &a);
    node_check_holds(&b, &child[0], SIZE, n);
    return was_hit;
}

TEST(transfer, bears_any_allocation_failing)
{
    unsigned n = 1;

    world_open(&world);
    node_open(&a, &world, 1);
    node_open(&b, &world, 2);
    while (one_round(n))
        n += 1 + n / 40;
    CHECK(n > 50);
    node_close(&a);
    node_close(&b);
    world_close(&world);
}

/* The same for a new version of a blob that is at `b`. */
static bool one_round_with_base(unsigned n)
{
    struct node_addr from = a.at;
    struct transfer_info *info = calloc(1, sizeof *info);
    uint8_t *bytes = make_bytes(SIZE, n);
    struct hash base = node_add(&b, bytes, SIZE);
    struct transfer_request rq = {
        .base = &base, .sources = &from, .sources_len = 1};
    uint64_t id;
    bool was_hit;

    bytes[SIZE / 2] ^= 1;
    rq.hash = node_add(&a, bytes, SIZE);
    begin_fault(&b, n);
    if (transfer_start(b.transfers, &rq, NULL, NULL, &id) == ERR_OK)
        RUN_UNTIL(world.loop, node_has_ended(&b, id, info));
    was_hit = end_fault(&b);
    free(info);
    free(bytes);
    node_fetch(&b, &rq.hash, false, &a);
    return was_hit;
}

TEST(transfer, with_a_base_too)
{
    unsigned n = 1;

    world_open(&world);
    node_open(&a, &world, 1);
    node_open(&b, &world, 2);
    while (one_round_with_base(n))
        n += 1 + n / 40;
    CHECK(n > 50);
    node_close(&a);
    node_close(&b);
    world_close(&world);
}

/* A collection with one file; `salt` makes its path unique. */
static struct hash add_collection(const uint8_t *bytes, size_t len,
                                  unsigned salt)
{
    struct manifest_entry entry = {.mode = MANIFEST_FILE_MODE};
    struct hash child[2];
    struct buf paths;
    char path[32];

    snprintf(path, sizeof path, "folder/%u", salt);
    entry.path = slice_of_string(path);
    entry.mtime = manifest_time_make(bytes[len / 2], 0);
    buf_init(&paths, 4096);
    CHECK_OK(collection_write(&paths, &entry, 1));
    child[0] = node_add(&a, paths.ptr, paths.len);
    child[1] = node_add(&a, bytes, len);
    buf_clear(&paths);
    return node_add(&a, child, sizeof child);
}

/* The same for a collection whose predecessor is at `b`. Returns false after the first round in which
 * no allocation failed, and which must therefore have used the predecessor. */
static bool one_round_with_predecessor(unsigned n)
{
    const size_t len = PREDECESSOR_MIN_BYTES + 50000;
    struct node_addr from = a.at;
    struct transfer_info *info = calloc(1, sizeof *info);
    uint8_t *bytes = make_bytes(len, n);
    struct transfer_request rq = {.hash = add_collection(bytes, len, n),
                                  .is_sequence = true,
                                  .keep = TRANSFER_KEEP_COLLECTION,
                                  .sources = &from,
                                  .sources_len = 1};
    uint64_t id;
    bool was_hit;

    CHECK_OK(transfer_start(b.transfers, &rq, NULL, NULL, &id));
    RUN_UNTIL(world.loop, node_has_ended(&b, id, info));
    bytes[len / 2] ^= 1;
    rq.hash = add_collection(bytes, len, n);
    fault_alloc_fail_at(n); /* the last round must not time out */
    if (transfer_start(b.transfers, &rq, NULL, NULL, &id) == ERR_OK)
        RUN_UNTIL(world.loop, node_has_ended(&b, id, info));
    was_hit = fault_alloc_stop();
    CHECK(was_hit || info->bytes_copied > len / 2);
    free(info);
    free(bytes);
    node_fetch(&b, &rq.hash, true, &a);
    return was_hit;
}

TEST(transfer, with_a_predecessor_in_a_collection_too)
{
    unsigned n = 1;

    world_open(&world);
    node_open(&a, &world, 1);
    node_open(&b, &world, 2);
    while (one_round_with_predecessor(n))
        n += 1 + n / 20;
    CHECK(n > 50);
    node_close(&a);
    node_close(&b);
    world_close(&world);
}
