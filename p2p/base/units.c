#include "base/units.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RATE_MAX 1e18

/* A table of units ends with a NULL name. */
struct unit {
    const char *name;
    uint64_t factor;
    bool is_printed; /* printed units are in descending order */
};

static const struct unit size_units[] = {
    {"TiB", UINT64_C(1) << 40, true},
    {"GiB", 1u << 30, true},
    {"MiB", 1u << 20, true},
    {"KiB", 1u << 10, true},
    {"TB", UINT64_C(1000000000000), false},
    {"GB", 1000000000, false},
    {"MB", 1000000, false},
    {"kB", 1000, false},
    {"B", 1, false},
    {"", 1, false},
    {0},
};

static const struct unit ms_units[] = {
    {"h", 3600000, true},
    {"m", 60000, true},
    {"s", 1000, true},
    {"ms", 1, true},
    {0},
};

static const struct unit second_units[] = {
    {"d", 86400, false}, {"h", 3600, false}, {"m", 60, false},
    {"s", 1, false},     {"", 1, false},     {0},
};

static const struct unit no_units[] = {{"", 1, false}, {0}};

/* Returns 0 if the table has no unit with this name of `len` bytes. */
static uint64_t find_factor(const struct unit *u, const char *name, size_t len)
{
    for (; u->name != NULL; u++)
        if (strlen(u->name) == len && memcmp(u->name, name, len) == 0)
            return u->factor;
    return 0;
}

static bool parse_scaled(const char *text, const struct unit *units,
                         uint64_t *out)
{
    const char *p = text;
    uint64_t v = 0, factor;

    for (; *p >= '0' && *p <= '9'; p++)
        if (__builtin_mul_overflow(v, (uint64_t)10, &v) ||
            __builtin_add_overflow(v, (uint64_t)(*p - '0'), &v))
            return false;
    /* Zero needs no unit. */
    factor = v == 0 && *p == '\0' ? 1 : find_factor(units, p, strlen(p));
    if (p == text || factor == 0 || __builtin_mul_overflow(v, factor, &v))
        return false;
    *out = v;
    return true;
}

bool units_parse_count(const char *text, uint64_t *out)
{
    return parse_scaled(text, no_units, out);
}

bool units_parse_size(const char *text, uint64_t *out)
{
    return parse_scaled(text, size_units, out);
}

bool units_parse_ms(const char *text, uint64_t *out)
{
    return parse_scaled(text, ms_units, out);
}

bool units_parse_seconds(const char *text, uint64_t *out)
{
    uint64_t v;

    text += strspn(text, " \t\n\v\f\r");
    text += *text == '+';
    if (!parse_scaled(text, second_units, &v) || v == 0 ||
        v > UNITS_SECONDS_MAX)
        return false;
    *out = v;
    return true;
}

bool units_parse_rate(const char *text, uint64_t *out)
{
    char *unit;
    double v = strtod(text, &unit);
    size_t len = strlen(unit);
    uint64_t factor;

    /* strtod() also accepts signs, spaces, "inf" and hexadecimal numbers. */
    if (unit == text || strspn(text, "0123456789.") != (size_t)(unit - text))
        return false;
    if (len >= 2 && strcmp(unit + len - 2, "/s") == 0)
        len -= 2;
    factor =
        find_factor(size_units, strncmp(unit, "KB", 2) == 0 ? "kB" : unit, len);
    v *= (double)factor;
    if (factor == 0 || v >= RATE_MAX)
        return false;
    *out = (uint64_t)(v + 0.5);
    return true;
}

static void format_scaled(uint64_t v, const struct unit *u,
                          char out[static UNITS_TEXT_SIZE])
{
    while (u->is_printed && (v == 0 || v % u->factor != 0))
        u++;
    if (u->is_printed)
        snprintf(out, UNITS_TEXT_SIZE, "%" PRIu64 "%s", v / u->factor, u->name);
    else
        snprintf(out, UNITS_TEXT_SIZE, "%" PRIu64, v);
}

void units_format_size(uint64_t bytes, char out[static UNITS_TEXT_SIZE])
{
    format_scaled(bytes, size_units, out);
}

void units_format_ms(uint64_t ms, char out[static UNITS_TEXT_SIZE])
{
    format_scaled(ms, ms_units, out);
}
