/* links: firn_base */
/* Sizes, speeds, durations, days and labels. An accepted value is read back unchanged from its
 * formatted form. */
#include "base/text.h"
#include "base/units.h"
#include "base/week.h"
#include "fuzz.h"

static void check_units(const char *text)
{
    char written[UNITS_TEXT_SIZE];
    uint64_t v, again;

    if (units_parse_size(text, &v) || units_parse_rate(text, &v)) {
        units_format_size(v, written);
        REQUIRE(units_parse_size(written, &again) && again == v);
    }
    /* Bits are never read as bytes. Only a speed accepts them, and only spelled out. */
    if (units_parse_size(text, &v))
        REQUIRE(strstr(text, "bit") == NULL && strstr(text, "Mb") == NULL);
    if (units_parse_rate(text, &v))
        REQUIRE(strstr(text, "Mb") == NULL || strcasestr(text, "Mbit") != NULL);
    if (units_parse_timeout(text, &v)) {
        units_format_ms(v, written);
        REQUIRE(units_parse_ms(written, &again) && again == v);
    }
    if (units_parse_seconds(text, &v))
        REQUIRE(v >= 1 && v <= UNITS_SECONDS_MAX);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    char *text = fuzz_string((struct slice){data, len});
    unsigned v;

    check_units(text);
    if (week_parse_days(text, &v))
        REQUIRE(v > 0 && v < 1u << WEEK_DAYS);
    if (week_parse_time(text, &v))
        REQUIRE(v <= 24 * 60);
    label_trim(text);
    REQUIRE(strlen(text) <= len && *text != ' ');
    free(text);
    return 0;
}
