#include "base/units.h"

#include "base/text.h"
#include "base/week.h"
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

TEST(units, only_a_rate_may_be_per_second)
{
    CHECK_EQ_U64(parsed(units_parse_size, "16MiB"), 16 << 20);
    CHECK_EQ_U64(parsed(units_parse_size, "1MiB/s"), REFUSED);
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
    CHECK_EQ_U64(parsed(units_parse_ms, "1y"), REFUSED);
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

TEST(units, sizes_are_exact)
{
    CHECK_EQ_U64(parsed(units_parse_size, "1.5TB"), 1500000000000);
    CHECK_EQ_U64(parsed(units_parse_size, "10 GB"), 10000000000);
    CHECK_EQ_U64(parsed(units_parse_size, "10gb"), 10000000000);
    CHECK_EQ_U64(parsed(units_parse_size, "10G"), 10737418240);
    CHECK_EQ_U64(parsed(units_parse_size, "512m"), 536870912);
    CHECK_EQ_U64(parsed(units_parse_size, "2Gi"), 2147483648);
    CHECK_EQ_U64(parsed(units_parse_size, "1.00 KiB"), 1024);
    CHECK_EQ_U64(parsed(units_parse_size, "1.1KiB"), 1126);
    CHECK_EQ_U64(parsed(units_parse_size, "9007199254.740993MB"),
                 9007199254740993);
    CHECK_EQ_U64(parsed(units_parse_size, "18446744073709551615B"), UINT64_MAX);
    CHECK_EQ_U64(parsed(units_parse_size, "16EiB"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_size, "1.5"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_size, "0.0001kB"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_size, "1,5GB"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_size, "1e3"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_size, "1 "), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_size, "."), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_size, "G"), REFUSED);
}

TEST(units, bits_are_never_read_as_bytes)
{
    CHECK_EQ_U64(parsed(units_parse_size, "10Gb"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_size, "10Mib"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_size, "10Mbit"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_size, "8b"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_rate, "10Mb/s"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_rate, "10mb/s"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_rate, "10Mbps"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_rate, "80 Mbit/s"), 10000000);
    CHECK_EQ_U64(parsed(units_parse_rate, "1.5gbit"), 187500000);
    CHECK_EQ_U64(parsed(units_parse_rate, "8 bit/s"), 1);
    CHECK_EQ_U64(parsed(units_parse_rate, "1 bit/s"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_rate, "9.53 MiB/s"), 9992929);
    CHECK_EQ_U64(parsed(units_parse_rate, "10M"), 10485760);
}

TEST(units, durations_combine_units_in_descending_order)
{
    CHECK_EQ_U64(parsed(units_parse_ms, "7d"), 604800000);
    CHECK_EQ_U64(parsed(units_parse_ms, "1h30m"), 5400000);
    CHECK_EQ_U64(parsed(units_parse_ms, "1H30M"), 5400000);
    CHECK_EQ_U64(parsed(units_parse_ms, "1.5h"), 5400000);
    CHECK_EQ_U64(parsed(units_parse_ms, "5 min"), 300000);
    CHECK_EQ_U64(parsed(units_parse_ms, "2 d 3 h"), 183600000);
    CHECK_EQ_U64(parsed(units_parse_ms, "1:30:00"), 5400000);
    CHECK_EQ_U64(parsed(units_parse_ms, "1:05"), 65000);
    CHECK_EQ_U64(parsed(units_parse_ms, "1M"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_ms, "30m1h"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_ms, "1h1h"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_ms, "1h30"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_ms, "1:60"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_ms, "1:00:00:00"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_ms, "0.1ms"), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_ms, "1h "), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_ms, ""), REFUSED);
    CHECK_EQ_U64(parsed(units_parse_timeout, "0.5"), 500);
    CHECK_EQ_U64(parsed(units_parse_seconds, "1.5m"), 90);
    CHECK_EQ_U64(parsed(units_parse_seconds, "1500ms"), REFUSED);
}

TEST(units, days_and_times_of_a_schedule)
{
    static const char *const bad_days[] = {"",     "mo",      "mon,",
                                           "mon-", "mondays", "mon tue"};
    static const char *const bad_times[] = {"",      "8",      "8:0",  "8:60",
                                            "24:01", "008:00", "8:00x"};
    unsigned v;

    CHECK(week_parse_days("Mon-Fri", &v) && v == 0x1f);
    CHECK(week_parse_days("saturday - MON, Thurs", &v) && v == 0x69);
    CHECK(week_parse_time("8:05", &v) && v == 485);
    CHECK(week_parse_time(" 24:00 ", &v) && v == 1440);
    for (size_t i = 0; i < sizeof bad_days / sizeof *bad_days; i++)
        CHECK(!week_parse_days(bad_days[i], &v));
    for (size_t i = 0; i < sizeof bad_times / sizeof *bad_times; i++)
        CHECK(!week_parse_time(bad_times[i], &v));
}

TEST(units, a_label_keeps_only_its_inner_spaces)
{
    char label[] = " my site = New York = NY ", key[] = " site ";

    label_trim(label);
    CHECK_STR(label, "my site=New York = NY");
    label_trim(key);
    CHECK_STR(key, "site");
}
