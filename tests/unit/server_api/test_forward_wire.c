#include "server/forward/forward_wire.h"

#include <string.h>

#include "test.h"

static struct slice text(const char *s)
{
    return (struct slice){.ptr = (const uint8_t *)s, .len = strlen(s)};
}

static void check_text(struct slice got, const char *want)
{
    CHECK_EQ_U64(got.len, strlen(want));
    CHECK(memcmp(got.ptr, want, got.len) == 0);
}

static struct forward_request request(void)
{
    struct forward_request r = {.method = text("GET"),
                                .target = text("/a?b=1"),
                                .caller = text("me"),
                                .scopes = text("node:read"),
                                .size = 0};

    r.fields.at[FORWARD_RANGE] = text("bytes=0-9");
    return r;
}

/* Assembled from the specification in docs/internals/protocol.md. */
static const uint8_t request_bytes[] =
    "\x24\x03GET\x06/a?b=1\x02me\x09node:read\x01\x05\x09"
    "bytes=0-9";
static const uint8_t reply_bytes[] = "\x10\xce\x01\x0b\x04\x0b"
                                     "bytes 0-9/*";

TEST(forward_wire, a_request_has_the_bytes_of_the_specification)
{
    struct forward_request r = request(), got;
    struct buf out;
    size_t used;

    buf_init(&out, SIZE_MAX);
    CHECK_OK(forward_write_request(&out, &r));
    CHECK_EQ_U64(out.len, sizeof request_bytes - 1);
    CHECK(memcmp(out.ptr, request_bytes, out.len) == 0);
    CHECK_OK(forward_read_request(out.ptr, out.len, &got, &used));
    CHECK_EQ_U64(used, out.len);
    check_text(got.method, "GET");
    check_text(got.target, "/a?b=1");
    check_text(got.caller, "me");
    check_text(got.scopes, "node:read");
    CHECK_EQ_U64(got.size, 0);
    check_text(got.fields.at[FORWARD_RANGE], "bytes=0-9");
    CHECK(got.fields.at[FORWARD_ACCEPT].ptr == NULL);
    for (size_t i = 0; i < out.len; i++)
        CHECK_ERR(forward_read_request(out.ptr, i, &got, &used), ERR_AGAIN);
    buf_clear(&out);
}

TEST(forward_wire, a_reply_has_the_bytes_of_the_specification)
{
    struct forward_reply r = {.status = 206, .size = 10}, got;
    struct buf out;
    size_t used;

    r.fields.at[FORWARD_CONTENT_RANGE] = text("bytes 0-9/*");
    buf_init(&out, SIZE_MAX);
    CHECK_OK(forward_write_reply(&out, &r));
    CHECK_EQ_U64(out.len, sizeof reply_bytes - 1);
    CHECK(memcmp(out.ptr, reply_bytes, out.len) == 0);
    CHECK_OK(forward_read_reply(out.ptr, out.len, &got, &used));
    CHECK_EQ_U64(got.status, 206);
    CHECK_EQ_U64(got.size, 10);
    check_text(got.fields.at[FORWARD_CONTENT_RANGE], "bytes 0-9/*");
    buf_clear(&out);
}

/* Each case would inject a request or a header field at the other node. */
TEST(forward_wire, rejects_line_breaks_and_spaces_that_would_alter_the_request)
{
    static const char *const targets[] = {"", "a", "/a b", "/a\r\nHost: x",
                                          "http://x/"};
    struct forward_request r = request();
    struct buf out;

    buf_init(&out, SIZE_MAX);
    for (size_t i = 0; i < sizeof targets / sizeof *targets; i++) {
        r.target = text(targets[i]);
        CHECK_ERR(forward_write_request(&out, &r), ERR_INVALID);
    }
    r = request();
    r.method = text("GET /");
    CHECK_ERR(forward_write_request(&out, &r), ERR_INVALID);
    r = request();
    r.caller = text("me\r\nX-Firn-Caller-Scopes: admin");
    CHECK_ERR(forward_write_request(&out, &r), ERR_INVALID);
    r = request();
    r.fields.at[FORWARD_ACCEPT] = text("a\nb");
    CHECK_ERR(forward_write_request(&out, &r), ERR_INVALID);
    CHECK_EQ_U64(out.len, 0);
    buf_clear(&out);
}

TEST(forward_wire, rejects_malformed_heads)
{
    static const uint8_t large[] = "\x81\x80\x02";
    static const uint8_t endless[] = "\xff\xff\xff\xff";
    static const uint8_t status[] = "\x03\xc7\x01\x00"; /* 199 */
    static const uint8_t cut[] = "\x02\x03G";
    struct forward_request r;
    struct forward_reply reply;
    size_t used;

    CHECK_ERR(forward_read_request(large, 3, &r, &used), ERR_TOO_LARGE);
    CHECK_ERR(forward_read_request(endless, 4, &r, &used), ERR_PROTO);
    CHECK_ERR(forward_read_request(cut, 3, &r, &used), ERR_PROTO);
    CHECK_ERR(forward_read_reply(status, 4, &reply, &used), ERR_PROTO);
}

TEST(forward_wire, fields_of_later_versions_are_ignored)
{
    static const uint8_t bytes[] = "\x08\xc8\x01\x00\x7f\x01x\x05\x00";
    struct forward_reply r;
    size_t used;

    CHECK_OK(forward_read_reply(bytes, sizeof bytes - 1, &r, &used));
    CHECK_EQ_U64(r.size, FORWARD_SIZE_UNKNOWN);
    CHECK_EQ_U64(r.fields.at[FORWARD_RANGE].len, 0);
    CHECK(r.fields.at[FORWARD_RANGE].ptr != NULL);
}

TEST(forward_wire, the_reader_filters_the_custom_fields_of_the_sender)
{
    static const char *const names[] = {"X-Firn-Caller-Node", "X-Firn_Node",
                                        "Content-Length",     "X-A B",
                                        "X-Accel-Redirect",   "X-Job"};
    struct forward_request r = request(), got;
    struct buf out;
    size_t used;

    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        r.fields.custom[r.fields.custom_len++] =
            (struct forward_custom){text(names[i]), text("a:b")};
    buf_init(&out, SIZE_MAX);
    CHECK_OK(forward_write_request(&out, &r));
    CHECK_OK(forward_read_request(out.ptr, out.len, &got, &used));
    CHECK_EQ_U64(got.fields.custom_len, 1);
    check_text(got.fields.custom[0].name, "X-Job");
    check_text(got.fields.custom[0].value, "a:b");
    out.ptr[out.len - 1] = '\n';
    CHECK_ERR(forward_read_request(out.ptr, out.len, &got, &used), ERR_PROTO);
    buf_clear(&out);
}
