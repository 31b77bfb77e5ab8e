#include "blobs/receiver.h"

#include <string.h>

#include "base/ranges.h"
#include "test.h"

/* Each as it is sent: its size in 8 bytes, then one byte. */
static const uint8_t stream[] = {1, 0, 0, 0, 0, 0, 0, 0, 'x',
                                 1, 0, 0, 0, 0, 0, 0, 0, 'b'};

/* Who has lied about one small blob is heard out about the next. */
TEST(receiver, a_small_part_behind_a_lie_is_not_cut_off)
{
    struct blob_part parts[2] = {0};
    struct receiver r;
    struct ranges all;

    ranges_init(&all);
    CHECK_OK(ranges_add(&all, 0, 1));
    for (size_t i = 0; i < 2; i++) {
        hash_bytes(i == 0 ? "a" : "b", 1, &parts[i].hash);
        parts[i].chunks = &all;
    }
    receiver_init(&r, parts, 2, 1000);
    CHECK_EQ_U64(receiver_feed(&r, stream, 12), 12);
    CHECK_EQ_U64(r.lies, 1);
    CHECK(receiver_whole(&r, 6) >= 6);
    CHECK_EQ_U64(receiver_feed(&r, stream + 12, 6), 6);
    CHECK(r.state == RECEIVER_DONE);
    CHECK_EQ_U64(r.lies, 1);
    CHECK(r.receipts_len > 0 && r.receipts[0].kind == RECEIPT_SMALL);
    receiver_clear(&r);
    ranges_clear(&all);
}

#define MEDIUM (TREE_GROUP + 100)
#define MEDIUM_STREAM (8 + TREE_PARENT + MEDIUM)

/* Returns how many blobs the receiver hands out; each must be the original one. */
static size_t receive_medium(const uint8_t *bytes, const struct hash *h,
                             const uint8_t *content)
{
    struct ranges all;
    struct blob_part part = {.hash = *h, .chunks = &all, .is_batched = true};
    struct receiver r;
    size_t blobs = 0;

    ranges_init(&all);
    CHECK_OK(ranges_add(&all, 0, UINT64_MAX));
    receiver_init(&r, &part, 1, UINT64_MAX);
    (void)receiver_feed(&r, bytes, MEDIUM_STREAM);
    for (size_t i = 0; i < r.receipts_len; i++) {
        if (r.receipts[i].kind != RECEIPT_SMALL)
            continue;
        CHECK_MEM(r.receipts[i].data, r.receipts[i].bytes, content, MEDIUM);
        blobs++;
    }
    receiver_clear(&r);
    ranges_clear(&all);
    return blobs;
}

TEST(receiver, a_medium_part_is_handed_out_only_if_all_of_it_is_right)
{
    /* In the size, the parent, the first group and the last group. */
    static const size_t wrong[] = {0, 20, 1000, MEDIUM_STREAM - 1};
    static uint8_t bytes[MEDIUM_STREAM] = {MEDIUM % 256, MEDIUM / 256};
    uint8_t *content = bytes + 8 + TREE_PARENT;
    struct hash h, values[2];

    for (size_t i = 0; i < MEDIUM; i++)
        content[i] = (uint8_t)(i % 251);
    hash_bytes(content, MEDIUM, &h);
    tree_subtree(content, TREE_GROUP, 0, false, &values[0]);
    tree_subtree(content + TREE_GROUP, MEDIUM - TREE_GROUP, TREE_GROUP_CHUNKS,
                 false, &values[1]);
    memcpy(bytes + 8, values, TREE_PARENT);
    CHECK_EQ_U64(receive_medium(bytes, &h, content), 1);
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        bytes[wrong[i]] ^= 4;
        CHECK_EQ_U64(receive_medium(bytes, &h, content), 0);
        bytes[wrong[i]] ^= 4;
    }
}
