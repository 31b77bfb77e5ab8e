/* The hash of a snapshot. */
#include "raft/kv.h"
#include "raft/snapshot.h"
#include "test.h"

static struct slice slice_of(const struct buf *b)
{
    return (struct slice){b->ptr, b->len};
}

/* A snapshot as a node of feature level 1 writes it. */
static void make_content(struct buf *out)
{
    const struct slice text = {(const uint8_t *)"text", 4};
    struct kv_result result;
    struct buf command;
    struct kv *kv;

    buf_init(&command, KV_COMMAND_MAX);
    CHECK_OK(kv_put_command(
        &command,
        &(struct kv_command){.kind = KV_PUT, .key = text, .value = text}));
    CHECK_OK(kv_new(&kv));
    CHECK_OK(kv_apply(kv, command.ptr, command.len, NULL, NULL, &result));
    buf_init(out, SIZE_MAX);
    CHECK_OK(buf_add_u64le(out, 2));
    CHECK_OK(kv_save(kv, out));
    kv_free(kv);
    buf_clear(&command);
}

TEST(snapshot, a_snapshot_without_a_hash_is_accepted)
{
    struct buf b;

    make_content(&b);
    CHECK(!snapshot_has_hash(slice_of(&b)));
    CHECK_OK(snapshot_check(slice_of(&b)));
    CHECK_EQ_U64(snapshot_content(slice_of(&b)).len, b.len);
    buf_clear(&b);
}

TEST(snapshot, every_flipped_bit_and_every_truncation_is_detected)
{
    struct buf b;
    size_t content_len;

    make_content(&b);
    content_len = b.len;
    CHECK_OK(snapshot_add_hash(&b));
    CHECK_OK(snapshot_check(slice_of(&b)));
    CHECK_EQ_U64(snapshot_content(slice_of(&b)).len, content_len);
    for (size_t bit = 0; bit < 8 * b.len; bit++) {
        b.ptr[bit / 8] ^= (uint8_t)(1u << bit % 8);
        CHECK_ERR(snapshot_check(slice_of(&b)), ERR_CORRUPT);
        b.ptr[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    for (size_t len = 0; len < b.len; len++)
        CHECK_ERR(snapshot_check((struct slice){b.ptr, len}),
                  len == content_len ? ERR_OK : ERR_CORRUPT);
    buf_clear(&b);
}
