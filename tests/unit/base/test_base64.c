#include "base/base64.h"

#include <string.h>

#include "test.h"

static void check_both_ways(const char *bytes, const char *text)
{
    uint8_t back[32];
    char out[64];
    size_t len;

    CHECK_EQ_U64(base64_format(bytes, strlen(bytes), out), strlen(text));
    CHECK_STR(out, text);
    CHECK(strlen(text) < BASE64_SIZE(strlen(bytes)));
    CHECK_OK(base64_parse(text, strlen(text), back, &len));
    CHECK_EQ_U64(len, strlen(bytes));
    CHECK(memcmp(back, bytes, len) == 0);
}

static enum err parse(const char *text)
{
    uint8_t out[32];
    size_t len;

    return base64_parse(text, strlen(text), out, &len);
}

TEST(base64, the_vectors_of_rfc_4648)
{
    check_both_ways("", "");
    check_both_ways("f", "Zg");
    check_both_ways("fo", "Zm8");
    check_both_ways("foo", "Zm9v");
    check_both_ways("foob", "Zm9vYg");
    check_both_ways("fooba", "Zm9vYmE");
    check_both_ways("foobar", "Zm9vYmFy");
    check_both_ways("\xff\xfb\xbf", "__u_");
}

TEST(base64, both_alphabets_and_padding_are_read)
{
    uint8_t out[8];
    size_t len;

    CHECK_OK(base64_parse("/+/7Zg==", 8, out, &len));
    CHECK_EQ_U64(len, 4);
    CHECK(memcmp(out, "\xff\xef\xfb\x66", 4) == 0);
    CHECK_OK(parse("Zm8="));
}

TEST(base64, what_no_encoder_writes_is_refused)
{
    CHECK_ERR(parse("Z"), ERR_PARSE);
    CHECK_ERR(parse("Zh"), ERR_PARSE);
    CHECK_ERR(parse("Zm9"), ERR_PARSE);
    CHECK_ERR(parse("Zm9v="), ERR_PARSE);
    CHECK_ERR(parse("===="), ERR_PARSE);
    CHECK_ERR(parse("Zm 9"), ERR_PARSE);
    CHECK_ERR(parse("Zg\n"), ERR_PARSE);
}

TEST(base64, only_the_letters_of_both_alphabets_are_read)
{
    size_t letters = 0, len;
    uint8_t out[6];

    for (unsigned c = 0; c <= UINT8_MAX; c++)
        letters += base64_parse((char[]){(char)c, 'A', 'A', 'A'}, 4, out,
                                &len) == ERR_OK;
    CHECK_EQ_U64(letters, 64 + 2);
    CHECK_OK(base64_parse("/-_+", 4, out, &len));
    CHECK(len == 3 && memcmp(out, "\xff\xef\xfe", 3) == 0);
}

TEST(base64, a_long_text_is_read_in_place)
{
    static uint8_t bytes[1540];
    static char text[BASE64_SIZE(sizeof bytes)];
    size_t len;

    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)(i * i / 7);
    for (size_t n = sizeof bytes - 8; n <= sizeof bytes; n++) {
        len = base64_format(bytes, n, text);
        CHECK_EQ_U64(len, strlen(text));
        CHECK_OK(base64_parse(text, len, (uint8_t *)text, &len));
        CHECK(len == n && memcmp(text, bytes, n) == 0);
    }
    len = base64_format(bytes, sizeof bytes, text);
    text[1023] = '=';
    CHECK_ERR(base64_parse(text, len, (uint8_t *)text, &len), ERR_PARSE);
}
