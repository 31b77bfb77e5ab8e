#include "base/hex.h"

#include <string.h>

#include "test.h"

TEST(hex, lower_case_is_written_and_either_case_is_read)
{
    uint8_t bytes[3];
    char text[7];

    CHECK_EQ_U64(hex_format("\x00\xaf\x9b", 3, text), 6);
    CHECK_STR(text, "00af9b");
    CHECK_OK(hex_parse("00Af9B and more", 6, bytes));
    CHECK(memcmp(bytes, "\x00\xaf\x9b", 3) == 0);
    CHECK_EQ_U64(hex_format("", 0, text), 0);
    CHECK_STR(text, "");
    CHECK_OK(hex_parse("", 0, bytes));
}

TEST(hex, anything_but_pairs_of_digits_is_refused)
{
    static const char *const bad[] = {"a",    "abc",  "ab:c",    "ab  ",
                                      "0x12", "abfg", "ab0\xe1", "+1"};
    uint8_t bytes[2];

    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        CHECK_ERR(hex_parse(bad[i], strlen(bad[i]), bytes), ERR_PARSE);
}
