#include "base/units.h"

#include "test.h"

#define REFUSED UINT64_C(4242)

static uint64_t parsed(bool (*parse)(const char *, uint64_t *),
                       const char *text)
{
    uint64_t v = REFUSED;
    bool is_valid = parse(text, &v);

    CHECK(is_valid == (v != REFUSED));
    return v;
}

TEST(units, a_count_has_only_digits_and_cannot_overflow)
{
    CHECK_EQ_U64(parsed(units_parse_count, "18446744073709551615"), UINT64_MAX);
    CHECK_EQ_U64(parsed(units_parse_count, "18446744073709551616"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_count, ""), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_count, "+1"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_count, "1B"), REFUSED);
}

TEST(units, only_a_rate_may_have_a_fraction)
{
    CHECK_EQ_U64(parsed(units_parse_size, "16MiB"), 16 << 20);
    CHECK_EQ_U64(parsed(units_parse_size, "1.5MiB"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_size, "16777216TiB"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_rate, "1.5KB/s"), 1500);
    CHECK_EQ_U64(parsed(units_parse_rate, "1KBs"), REFUSED);
}

TEST(units, a_duration_in_a_setting_needs_a_unit_unless_it_is_zero)
{
    CHECK_EQ_U64(parsed(units_parse_ms, "5m"), 300000);
    CHECK_EQ_U64(parsed(units_parse_ms, "5ms"), 5);
    CHECK_EQ_U64(parsed(units_parse_ms, "0"), 0);
    CHECK_EQ_U64(parsed(units_parse_ms, "5"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_ms, "1d"), REFUSED);
}

TEST(units, seconds_are_positive_and_need_no_unit)
{
    CHECK_EQ_U64(parsed(units_parse_seconds, " +90"), 90);
    CHECK_EQ_U64(parsed(units_parse_seconds, "7d"), 604800);
    CHECK_EQ_U64(parsed(units_parse_seconds, "0s"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_seconds, "-1"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_seconds, "18446744073709551s"), REFUSED);
}

TEST(units, values_are_printed_exactly)
{
    char text[UNITS_TEXT_SIZE];

    units_format_size(3 << 20, text);
    CHECK_STR(text, "3MiB");
    units_format_size(1000, text);
    CHECK_STR(text, "1000");
    units_format_ms(90000, text);
    CHECK_STR(text, "90s");
    units_format_ms(0, text);
    CHECK_STR(text, "0");
}
