#include "base/escape.h"

#include <string.h>

#include "test.h"

static const char *escaped(enum escape_style style, const char *text,
                           size_t size)
{
    static char out[100];
    struct slice in = {(const uint8_t *)text, strlen(text)};

    out[escape_text(style, &in, out, size)] = '\0';
    return out;
}

TEST(escape, styles_differ_in_quotes_controls_and_invalid_bytes)
{
    static const char text[] = "\"\\\n\x7f\xc2\x85\xc3\xbc\xff";

    CHECK_STR(escaped(ESCAPE_JSON, text, 99),
              "\\\"\\\\\\u000a\\u007f\\u0085\xc3\xbc?");
    CHECK_STR(escaped(ESCAPE_JSON_BYTES, text, 99),
              "\\\"\\\\\\u000a\\u007f\\u0085\xc3\xbc\\u00ff");
    CHECK_STR(escaped(ESCAPE_PLAIN, text, 99),
              "\"\\\\\\x0a\\x7f\\x85\xc3\xbc\\xff");
}

TEST(escape, truncation_never_splits_a_character_or_a_sequence)
{
    CHECK_STR(escaped(ESCAPE_JSON, "a\nb", 6), "a");
    CHECK_STR(escaped(ESCAPE_JSON, "a\nb", 7), "a\\u000a");
    CHECK_STR(escaped(ESCAPE_JSON, "a\xc3\xbc", 2), "a");
}

TEST(escape, a_long_json_string_is_appended_completely)
{
    static const uint8_t zeros[1000];
    struct buf b;

    buf_init(&b, 6 * sizeof zeros + 2);
    CHECK_OK(escape_json_string(&b, (struct slice){zeros, sizeof zeros}));
    CHECK_EQ_U64(b.len, b.max);
    CHECK(memcmp(b.ptr + b.len - 7, "\\u0000\"", 7) == 0);
    buf_clear(&b);
}
