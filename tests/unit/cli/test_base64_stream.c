#include <string.h>

#include "cli/cmd/export.h"
#include "test.h"

/* RFC 4648 section 10, and what tells the two alphabets apart. */
static const struct {
    const char *bytes;
    size_t len;
    const char *ours, *theirs;
} pairs[] = {
    {"", 0, "", ""},
    {"f", 1, "Zg", "Zg=="},
    {"fo", 2, "Zm8", "Zm8="},
    {"foo", 3, "Zm9v", "Zm9v"},
    {"foob", 4, "Zm9vYg", "Zm9vYg=="},
    {"\xfb\xff\x00", 3, "-_8A", "+/8A"},
};

/* Letter by letter. */
static enum err decode(const char *text, struct buf *out)
{
    struct base64_stream s = {0};
    enum err e = ERR_OK;
    uint8_t bytes[3];
    size_t len;

    for (; *text != '\0' && e == ERR_OK; text++) {
        e = base64_stream_take(&s, *text, bytes, &len);
        if (e == ERR_OK)
            e = buf_add(out, bytes, len);
    }
    if (e == ERR_OK)
        e = base64_stream_finish(&s, bytes, &len);
    return e != ERR_OK ? e : buf_add(out, bytes, len);
}

TEST(base64_stream, bytes_become_letters_and_bytes_again)
{
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        struct slice bytes = {(const uint8_t *)pairs[i].bytes, pairs[i].len};
        struct buf out;

        buf_init(&out, 64);
        CHECK_OK(base64_stream_all(bytes, &out));
        CHECK_MEM(out.ptr, out.len, pairs[i].ours, strlen(pairs[i].ours));
        out.len = 0;
        CHECK_OK(decode(pairs[i].ours, &out));
        CHECK_MEM(out.ptr, out.len, bytes.ptr, bytes.len);
        out.len = 0;
        CHECK_OK(decode(pairs[i].theirs, &out));
        CHECK_MEM(out.ptr, out.len, bytes.ptr, bytes.len);
        buf_clear(&out);
    }
}

TEST(base64_stream, pieces_of_any_size_give_the_same_text)
{
    static const char bytes[] = "any carnal pleas";

    for (size_t step = 1; step < sizeof bytes; step++) {
        struct base64_stream o = {0};
        struct buf out;

        buf_init(&out, 64);
        for (size_t at = 0; at < sizeof bytes - 1; at += step) {
            size_t left = sizeof bytes - 1 - at;
            struct slice piece = {(const uint8_t *)bytes + at,
                                  left < step ? left : step};

            CHECK_OK(base64_stream_put(&o, piece, &out));
        }
        CHECK_OK(base64_stream_end(&o, &out));
        CHECK_MEM(out.ptr, out.len, "YW55IGNhcm5hbCBwbGVhcw", 22);
        buf_clear(&out);
    }
}

TEST(base64_stream, what_no_encoder_writes_is_refused)
{
    static const char *const bad[] = {"A",     "AAAAA",    "Zg=a",  "Zm9v=",
                                      "Zg===", "Zg==Zg==", "Zm8==", "Z g",
                                      "Zh",    "=",        "\xc3"};

    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct buf out;

        buf_init(&out, 64);
        CHECK_ERR(decode(bad[i], &out), ERR_PARSE);
        buf_clear(&out);
    }
}
