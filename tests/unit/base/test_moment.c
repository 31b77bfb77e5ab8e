#include "base/moment.h"
#include "test.h"

static uint64_t parsed_us(const char *text)
{
    struct moment m = {0};

    CHECK(moment_parse(text, &m));
    return moment_us(m);
}

TEST(moment, all_forms_of_a_time_are_equal)
{
    static const char *const forms[] = {"2026-11-20T10:11:12.345Z",
                                        "2026-11-20t10:11:12.345z",
                                        "2026-11-20 10:11:12.345-00:00",
                                        "2026-11-20T15:41:12.345+05:30",
                                        "2026-11-20T11:11:12.345 01:00",
                                        "2026-11-19T23:11:12.345-11:00",
                                        "1795169472345",
                                        "2026-11-20T10:11:12.34500000099Z"};

    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++)
        CHECK_EQ_U64(parsed_us(forms[i]), 1795169472345000);
    CHECK_EQ_U64(parsed_us("2016-12-31T23:59:60Z"),
                 parsed_us("2017-01-01T00:00:00Z"));
}

TEST(moment, unix_time_saturates_at_both_ends)
{
    CHECK_EQ_U64(parsed_us("1970-01-01T00:00:00+01:00"), 0);
    CHECK_EQ_U64(parsed_us("999999999999999999"), INT64_MAX);
}

TEST(moment, eighteen_digits_of_milliseconds_are_exact)
{
    struct moment m = {0};

    CHECK(moment_parse("999999999999999999", &m));
    CHECK_EQ_U64(moment_ms(m), 999999999999999999);
}

TEST(moment, malformed_times_are_refused)
{
    static const char *const bad[] = {"",
                                      "-1",
                                      "1.5",
                                      "1000000000000000000",
                                      "2026-11-20",
                                      "2026-11-20T",
                                      "2026-11-20T10:11:12",
                                      "2026-11-20T10:11:12.Z",
                                      "2026-11-20T10:11:12Zx",
                                      "2026-02-30T10:11:12Z",
                                      "2026-13-20T10:11:12Z",
                                      "2026-11-20T24:11:12Z",
                                      "2026-11-20T10:11:61Z",
                                      "2026-11-20T10:11:12+01",
                                      "2026-11-20T10:11:12+24:00",
                                      "2026-11-20T10:11:12+01:60"};
    struct moment m = {.s = 7};

    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        CHECK(!moment_parse(bad[i], &m));
    CHECK(m.s == 7);
}
