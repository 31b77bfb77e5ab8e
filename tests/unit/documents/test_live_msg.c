#include "documents/live.h"

#include "gossip/gossip.h"
#include "vectors.h"

TEST(live_msg, those_of_a_stock_node_are_read_and_written_byte_for_byte)
{
    static const char *const names[LIVE_KINDS] = {"Put", "ContentReady",
                                                  "SyncReport"};
    json_t *j = vec_load("gossip-ops.json"), *one;
    size_t i;

    json_array_foreach(json_object_get(j, "ops"), i, one)
    {
        struct buf op = vec_bytes(one, "op"), again = {.max = SIZE_MAX};
        struct live_msg m;

        CHECK_OK(live_msg_read(op.ptr, op.len, &m));
        CHECK_STR(names[m.kind], vec_text(one, "op_name"));
        if (m.kind == LIVE_PUT)
            CHECK_EQ_U64(vec_check(&m.entry, &m.doc), ENTRY_GOOD);
        CHECK_OK(live_msg_write(&m, &again));
        CHECK_MEM(again.ptr, again.len, op.ptr, op.len);
        buf_clear(&again);
        buf_clear(&op);
    }
    CHECK(i > 3);
    json_decref(j);
}

TEST(live_msg, as_many_heads_as_are_sent_fit_into_gossip)
{
    struct live_msg m = {.kind = LIVE_SYNC_REPORT}, back;
    struct buf b = {.max = GOSSIP_MAX_CONTENT};

    m.heads_len = LIVE_HEADS_MAX;
    for (size_t i = 0; i < LIVE_HEADS_MAX; i++)
        m.heads[i].timestamp = INT64_MAX - i;
    CHECK_OK(live_msg_write(&m, &b));
    CHECK_OK(live_msg_read(b.ptr, b.len, &back));
    CHECK_EQ_U64(back.heads_len, LIVE_HEADS_MAX);
    CHECK_EQ_U64(back.heads[89].timestamp, INT64_MAX - 89);
    buf_clear(&b);
}

/* What follows an entry and is not as long as its content is no content. */
TEST(live_msg, a_short_content_goes_with_its_entry)
{
    static const uint8_t content[LIVE_CONTENT_MAX + 1] = {1, 2, 3};
    struct live_msg m = {.kind = LIVE_PUT,
                         .entry.size = LIVE_CONTENT_MAX,
                         .content = {content, LIVE_CONTENT_MAX}},
                    back;
    struct buf b = {.max = GOSSIP_MAX_CONTENT};

    CHECK_OK(live_msg_write(&m, &b));
    CHECK_OK(live_msg_read(b.ptr, b.len, &back));
    CHECK_MEM(back.content.ptr, back.content.len, content, LIVE_CONTENT_MAX);
    CHECK_OK(live_msg_read(b.ptr, b.len - 1, &back));
    CHECK_EQ_U64(back.content.len, 0);
    b.len = 0;
    m.content.len++;
    CHECK_ERR(live_msg_write(&m, &b), ERR_TOO_LARGE);
    CHECK_EQ_U64(b.len, 0);
    buf_clear(&b);
}

TEST(live_msg, a_put_that_gossip_cannot_carry_is_not_written)
{
    static const uint8_t key[GOSSIP_MAX_CONTENT];
    struct live_msg m = {.kind = LIVE_PUT, .entry.key = {key, sizeof key}};
    struct buf b = {.max = GOSSIP_MAX_CONTENT};

    CHECK_ERR(live_msg_write(&m, &b), ERR_TOO_LARGE);
    CHECK_EQ_U64(b.len, 0);
    m.entry.key.len = 3700;
    CHECK_OK(live_msg_write(&m, &b));
    buf_clear(&b);
}

TEST(live_msg, whatever_is_cut_short_or_unknown_is_refused)
{
    json_t *j = vec_load("gossip-ops.json"), *one;
    struct live_msg m;
    size_t i;

    json_array_foreach(json_object_get(j, "ops"), i, one)
    {
        struct buf op = vec_bytes(one, "op");

        for (size_t len = 0; len < op.len; len++)
            CHECK_ERR(live_msg_read(op.ptr, len, &m), ERR_PARSE);
        op.ptr[0] = LIVE_KINDS;
        CHECK_ERR(live_msg_read(op.ptr, op.len, &m), ERR_PARSE);
        buf_clear(&op);
    }
    json_decref(j);
}

TEST(live_msg, an_announcement_keeps_its_note_and_ignores_an_unknown_one)
{
    struct live_msg m = {.kind = LIVE_CONTENT_READY, .note = LIVE_CONFIRMED};
    struct buf b = {.max = SIZE_MAX};

    CHECK_OK(live_msg_write(&m, &b));
    CHECK_EQ_U64(b.len, 1 + HASH_SIZE + 1);
    CHECK_OK(live_msg_read(b.ptr, b.len - 1, &m));
    CHECK(m.note == LIVE_NO_NOTE);
    CHECK_OK(live_msg_read(b.ptr, b.len, &m));
    CHECK(m.note == LIVE_CONFIRMED);
    b.ptr[b.len - 1] = LIVE_NOTES;
    CHECK_OK(live_msg_read(b.ptr, b.len, &m));
    CHECK(m.note == LIVE_NO_NOTE);
    buf_clear(&b);
}
