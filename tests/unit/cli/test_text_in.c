#include "cli/client/text_in.h"

#include <string.h>

#include "test.h"

/* Bytes that come in pieces of `step`. */
struct source {
    const char *bytes;
    size_t len, step;
};

static enum err read_source(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct source *s = arg;
    size_t len = s->step < cap ? s->step : cap;

    if (len > s->len)
        len = s->len;
    memcpy(out, s->bytes, len);
    s->bytes += len;
    s->len -= len;
    *len_out = len;
    return ERR_OK;
}

static void check_read(const char *bytes, size_t len, const char *want)
{
    for (size_t step = 1; step <= len + 1; step++) {
        struct source s = {bytes, len, step};
        struct text_in t;
        char seen[256];
        size_t used = 0, more = 1;

        text_in_init(&t, read_source, &s);
        while (more > 0) {
            CHECK_OK(text_in_read(&t, seen + used, 5, &more));
            used += more;
        }
        text_in_clear(&t);
        CHECK_MEM(seen, used, want, strlen(want));
    }
}

#define CHECK_READ(bytes, want) check_read(bytes, sizeof(bytes) - 1, want)

TEST(text_in, utf_8_and_what_is_unknown_is_handed_on)
{
    CHECK_READ("", "");
    CHECK_READ("{", "{");
    CHECK_READ("{\"a\": \"\u00fc\"}\n", "{\"a\": \"\u00fc\"}\n");
    CHECK_READ("caf\xe9", "caf\xe9");
}

TEST(text_in, a_byte_order_mark_is_passed_over)
{
    CHECK_READ("\xef\xbb\xbf{}", "{}");
    CHECK_READ("\xef\xbb\xbf", "");
}

TEST(text_in, wider_characters_are_decoded)
{
    CHECK_READ("\xff\xfe{\0\xfc\0\x3d\xd8\x00\xde", "{\u00fc\U0001f600");
    CHECK_READ("\xfe\xff\0{\0\xfc\xd8\x3d\xde\x00", "{\u00fc\U0001f600");
    CHECK_READ("{\0\xfc\0", "{\u00fc");
    CHECK_READ("\0{\0\xfc", "{\u00fc");
    CHECK_READ("\xff\xfe\0\0{\0\0\0\xfc\0\0\0", "{\u00fc");
    CHECK_READ("\0\0\xfe\xff\0\0\0{\0\0\0\xfc", "{\u00fc");
}

TEST(text_in, a_half_character_is_marked)
{
    CHECK_READ("\xff\xfe{\0\x3d\xd8}\0", "{\xff}");
    CHECK_READ("\xff\xfe{\0}", "{\xff");
    CHECK_READ("\xff\xfe{\0\x3d\xd8", "{\xff");
}
