#include <stdio.h>

#include "quic/framing.h"
#include "test.h"

#define MAX_BYTES 4096

static const struct framing fixed = {FRAMING_U32BE, MAX_BYTES};
static const struct framing varint = {FRAMING_VARINT, MAX_BYTES};
static const uint8_t fixed_bytes[] = {0, 0, 0, 3, 'a', 'b', 'c', 0,  0,
                                      0, 0, 0, 0, 0,   2,   'd', 'e'};
/* The last length is not in its shortest encoding. */
static const uint8_t varint_bytes[] = {3,    'a',  'b', 'c', 0,
                                       0x82, 0x80, 0,   'd', 'e'};

static void check_in_steps(struct framing format, struct slice stream,
                           size_t step)
{
    char out[32] = "";
    struct framing_reader r;
    struct slice frame;
    int len = 0;

    framing_reader_init(&r, format);
    for (size_t at = 0; at < stream.len; at += step) {
        struct slice in = {stream.ptr + at, step};

        if (in.len > stream.len - at)
            in.len = stream.len - at;
        while (framing_reader_next(&r, &in, &frame) == ERR_OK)
            len += snprintf(out + len, sizeof out - (size_t)len, "%.*s|",
                            (int)frame.len, (const char *)frame.ptr);
        CHECK_EQ_U64(in.len, 0);
    }
    CHECK_STR(out, "abc||de|");
    CHECK(!framing_reader_is_partial(&r));
    framing_reader_clear(&r);
}

TEST(framing, frames_do_not_depend_on_how_the_stream_is_split)
{
    for (size_t step = 1; step <= sizeof fixed_bytes; step++) {
        check_in_steps(fixed, (struct slice){fixed_bytes, sizeof fixed_bytes},
                       step);
        check_in_steps(varint,
                       (struct slice){varint_bytes, sizeof varint_bytes}, step);
    }
}

TEST(framing, a_frame_within_one_piece_is_not_copied)
{
    struct slice frame, in = {varint_bytes, sizeof varint_bytes};
    struct framing_reader r;

    framing_reader_init(&r, varint);
    CHECK_OK(framing_reader_next(&r, &in, &frame));
    CHECK(frame.ptr == varint_bytes + 1);
    framing_reader_clear(&r);
}

TEST(framing, a_truncated_frame_is_reported_as_partial)
{
    struct framing_reader r;
    struct slice frame;

    framing_reader_init(&r, fixed);
    for (size_t n = 1; n < 7; n++) {
        struct slice in = {fixed_bytes, n};

        CHECK_ERR(framing_split(fixed, &in, &frame), ERR_AGAIN);
        CHECK_EQ_U64(in.len, n);
        CHECK_ERR(framing_reader_next(&r, &in, &frame), ERR_AGAIN);
        CHECK(framing_reader_is_partial(&r));
        framing_reader_clear(&r);
    }
}

TEST(framing, a_frame_above_the_limit_is_rejected_by_its_prefix)
{
    static uint8_t bytes[4 + MAX_BYTES] = {0, 0, MAX_BYTES >> 8, 0};
    struct slice frame, in = {bytes, sizeof bytes};
    struct framing_reader r;

    framing_reader_init(&r, fixed);
    CHECK_OK(framing_reader_next(&r, &in, &frame));
    CHECK_EQ_U64(frame.len, MAX_BYTES);
    bytes[3] = 1;
    in = (struct slice){bytes, sizeof bytes};
    CHECK_ERR(framing_reader_next(&r, &in, &frame), ERR_TOO_LARGE);
    in = (struct slice){bytes, 2};
    CHECK_ERR(framing_reader_next(&r, &in, &frame), ERR_AGAIN);
    in = (struct slice){bytes + 2, 2};
    CHECK_ERR(framing_reader_next(&r, &in, &frame), ERR_TOO_LARGE);
    framing_reader_clear(&r);
}

TEST(framing, an_endless_varint_is_rejected)
{
    static const uint8_t byte = 0x80;
    struct framing_reader r;
    struct slice frame;

    framing_reader_init(&r, varint);
    for (int i = 1; i <= 10; i++)
        CHECK_ERR(framing_reader_next(&r, &(struct slice){&byte, 1}, &frame),
                  i < 10 ? ERR_AGAIN : ERR_PROTO);
    framing_reader_clear(&r);
}
