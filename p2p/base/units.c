#include "base/units.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define RATE_MAX UINT64_C(1000000000000000000)
#define SCALE_MAX UINT64_C(10000000000000000000)

/* A table of units is in descending order and ends with a NULL name. */
struct unit {
    const char *name;
    uint64_t factor;
};

static const struct unit printed_sizes[] = {
    {"TiB", UINT64_C(1) << 40},
    {"GiB", 1u << 30},
    {"MiB", 1u << 20},
    {"KiB", 1u << 10},
    {0},
};

static const struct unit printed_durations[] = {
    {"h", 3600000}, {"m", 60000}, {"s", 1000}, {"ms", 1}, {0},
};

/* Each name is a list of alternatives. */
static const struct unit durations[] = {
    {"w week weeks", 604800000},
    {"d day days", 86400000},
    {"h hr hrs hour hours", 3600000},
    {"m min mins minute minutes", 60000},
    {"s sec secs second seconds", 1000},
    {"ms msec", 1},
    {0},
};

/* ---- numbers ------------------------------------------------------------*/

/* The value is whole + fraction / scale. */
struct decimal {
    uint64_t whole, fraction, scale;
};

/* The read functions advance `*at` past what they have read. */
static bool read_digits(const char **at, uint64_t *out)
{
    const char *start = *at;

    for (*out = 0; **at >= '0' && **at <= '9'; ++*at)
        if (__builtin_mul_overflow(*out, (uint64_t)10, out) ||
            __builtin_add_overflow(*out, (uint64_t)(**at - '0'), out))
            return false;
    return *at != start;
}

/* Also skips the spaces between the number and a unit. */
static bool read_decimal(const char **at, struct decimal *out)
{
    const char *p = *at;
    size_t spaces;

    *out = (struct decimal){.scale = 1};
    if (*p == '.' ? strspn(p + 1, DIGITS) == 0 : !read_digits(&p, &out->whole))
        return false;
    if (*p == '.')
        for (p++; *p >= '0' && *p <= '9'; p++)
            if (out->scale < SCALE_MAX) {
                out->fraction = out->fraction * 10 + (uint64_t)(*p - '0');
                out->scale *= 10;
            }
    spaces = strspn(p, " ");
    *at = p[spaces] != '\0' ? p + spaces : p;
    return true;
}

/* Add d * factor, rounded to the nearest integer, to `*sum`. */
static bool add_scaled(struct decimal d, uint64_t factor, uint64_t *sum)
{
    __uint128_t v = (__uint128_t)d.whole * factor + *sum +
                    ((__uint128_t)d.fraction * factor + d.scale / 2) / d.scale;

    *sum = (uint64_t)v;
    return v <= UINT64_MAX;
}

/* Zero often means "no limit", so a small value must not become zero. */
static bool is_rounded_to_zero(const char *text, uint64_t v)
{
    return v == 0 && strpbrk(text, "123456789") != NULL;
}

bool units_parse_count(const char *text, uint64_t *out)
{
    uint64_t v;

    if (!read_digits(&text, &v) || *text != '\0')
        return false;
    *out = v;
    return true;
}

static bool is_one_of(const char *names, const char *word, size_t len)
{
    while (*names != '\0') {
        size_t one = strcspn(names, " ");

        if (one == len && strncasecmp(names, word, len) == 0)
            return true;
        names += one + (names[one] == ' ');
    }
    return false;
}

bool units_parse_bool(const char *text, bool *out)
{
    bool is_true = is_one_of("true yes on", text, strlen(text));

    if (!is_true && !is_one_of("false no off", text, strlen(text)))
        return false;
    *out = is_true;
    return true;
}

/* ---- sizes and speeds -----------------------------------------------------*/

/* Returns 0 unless the `len` bytes at `unit` are a unit of bytes. */
static uint64_t size_factor(const char *unit, size_t len, bool is_rate)
{
    static const char prefixes[] = "kKmMgGtTpPeE";
    const char *prefix = len > 0 ? strchr(prefixes, *unit) : NULL;
    uint64_t base, factor = 1;

    if (len == 0 || (len == 1 && *unit == 'B') ||
        is_one_of("byte bytes", unit, len))
        return 1;
    if (prefix == NULL)
        return 0;
    if (len == 1 || is_one_of("i ib", unit + 1, len - 1))
        base = 1024;
    else if (is_one_of("b", unit + 1, len - 1))
        base = 1000;
    else
        return 0;
    /* "Mb" means megabits, and in a speed "mb" may mean them as well. */
    if (unit[len - 1] == 'b' && (*unit < 'a' || (is_rate && base == 1000)))
        return 0;
    for (const char *p = prefixes; p <= prefix; p += 2)
        factor *= base;
    return factor;
}

bool units_parse_size(const char *text, uint64_t *out)
{
    const char *unit = text;
    uint64_t v = 0, factor;
    struct decimal d;

    if (!read_decimal(&unit, &d))
        return false;
    factor = size_factor(unit, strlen(unit), false);
    if (factor == 0 || (factor == 1 && d.fraction > 0) ||
        !add_scaled(d, factor, &v) || is_rounded_to_zero(text, v))
        return false;
    *out = v;
    return true;
}

/* Returns 0 unless the `len` bytes at `unit` spell out a unit of bits. */
static uint64_t bit_factor(const char *unit, size_t len)
{
    static const struct unit bits[] = {{"gbit", 1000000000},
                                       {"mbit", 1000000},
                                       {"kbit", 1000},
                                       {"bit", 1},
                                       {0}};

    for (const struct unit *u = bits; u->name != NULL; u++)
        if (is_one_of(u->name, unit, len))
            return u->factor;
    return 0;
}

bool units_parse_rate(const char *text, uint64_t *out)
{
    const char *unit = text;
    uint64_t v = 0, bits, factor;
    struct decimal d;
    size_t len;

    if (!read_decimal(&unit, &d))
        return false;
    len = strlen(unit);
    if (len >= 2 && strcasecmp(unit + len - 2, "/s") == 0)
        len -= 2;
    bits = bit_factor(unit, len);
    factor = bits > 0 ? bits : size_factor(unit, len, true);
    if (factor == 0 || !add_scaled(d, factor, &v) || v >= RATE_MAX)
        return false;
    if (bits > 0)
        v = (v + 4) / 8;
    if (is_rounded_to_zero(text, v))
        return false;
    *out = v;
    return true;
}

/* ---- durations ------------------------------------------------------------*/

/* "M:SS" or "H:MM:SS" */
static bool parse_clock(const char *text, uint64_t *ms)
{
    uint64_t seconds, part;

    if (!read_digits(&text, &seconds) || seconds > UINT32_MAX)
        return false;
    for (int i = 0; i < 2 && *text == ':'; i++) {
        if (strspn(++text, DIGITS) != 2 || !read_digits(&text, &part) ||
            part >= 60)
            return false;
        seconds = seconds * 60 + part;
    }
    *ms = seconds * 1000;
    return *text == '\0';
}

/* Numbers with units in descending order, such as "1h 30m". */
static bool parse_terms(const char *text, uint64_t *ms)
{
    const struct unit *u = durations;

    for (;; u++) {
        struct decimal d;
        size_t len;

        if (!read_decimal(&text, &d))
            return false;
        len = strspn(text, LETTERS);
        /* "1M" may mean a month, but "1H30M" cannot. */
        if (u == durations && len == 1 && *text == 'M')
            return false;
        while (u->name != NULL && !is_one_of(u->name, text, len))
            u++;
        if (u->name == NULL || !add_scaled(d, u->factor, ms))
            return false;
        text += len;
        if (*text == '\0')
            return true;
        text += strspn(text, " ");
    }
}

bool units_is_bare(const char *text)
{
    return text[strspn(text, DIGITS ".")] == '\0';
}

bool units_parse_timeout(const char *text, uint64_t *out_ms)
{
    struct decimal d;
    uint64_t ms = 0;
    bool is_valid;

    if (units_is_bare(text))
        is_valid = read_decimal(&text, &d) && *text == '\0' &&
                   add_scaled(d, 1000, &ms);
    else if (strchr(text, ':') != NULL)
        is_valid = parse_clock(text, &ms);
    else
        is_valid = parse_terms(text, &ms);
    if (is_valid)
        *out_ms = ms;
    return is_valid;
}

bool units_parse_ms(const char *text, uint64_t *out)
{
    uint64_t ms;

    if (!units_parse_timeout(text, &ms) || is_rounded_to_zero(text, ms) ||
        (ms > 0 && units_is_bare(text)))
        return false;
    *out = ms;
    return true;
}

bool units_parse_seconds(const char *text, uint64_t *out)
{
    uint64_t ms;

    text += strspn(text, " \t\n\v\f\r");
    text += *text == '+';
    if (!units_parse_timeout(text, &ms) || ms == 0 || ms % 1000 != 0 ||
        ms / 1000 > UNITS_SECONDS_MAX)
        return false;
    *out = ms / 1000;
    return true;
}

/* ---- output ---------------------------------------------------------------*/

static void format_scaled(uint64_t v, const struct unit *u,
                          char out[static UNITS_TEXT_SIZE])
{
    while (u->name != NULL && (v == 0 || v % u->factor != 0))
        u++;
    if (u->name != NULL)
        snprintf(out, UNITS_TEXT_SIZE, "%" PRIu64 "%s", v / u->factor, u->name);
    else
        snprintf(out, UNITS_TEXT_SIZE, "%" PRIu64, v);
}

static const char *const size_names[] = {"B",   "KiB", "MiB", "GiB",
                                         "TiB", "PiB", "EiB"};

/* `whole` of the unit and `frac` thousandths, cut to three digits. */
static void print_three(uint64_t whole, unsigned frac, const char *unit,
                        char out[static UNITS_ROUND_SIZE])
{
    if (whole < 10)
        snprintf(out, UNITS_ROUND_SIZE, "%" PRIu64 ".%02u %s", whole, frac / 10,
                 unit);
    else if (whole < 100)
        snprintf(out, UNITS_ROUND_SIZE, "%" PRIu64 ".%u %s", whole, frac / 100,
                 unit);
    else
        snprintf(out, UNITS_ROUND_SIZE, "%" PRIu64 " %s", whole, unit);
}

void units_round_size(uint64_t bytes, char out[static UNITS_ROUND_SIZE])
{
    unsigned shift = 0;
    uint64_t rest;

    if (bytes < 1024) {
        snprintf(out, UNITS_ROUND_SIZE, "%" PRIu64 " B", bytes);
        return;
    }
    while (bytes >> shift >= 1024)
        shift += 10;

    /* Ten bits below the unit are enough for two decimals. */
    rest = (bytes >> (shift - 10)) & 1023;
    print_three(bytes >> shift, (unsigned)(rest * 1000 / 1024),
                size_names[shift / 10], out);
}

void units_format_size(uint64_t bytes, char out[static UNITS_TEXT_SIZE])
{
    format_scaled(bytes, printed_sizes, out);
}

void units_format_ms(uint64_t ms, char out[static UNITS_TEXT_SIZE])
{
    format_scaled(ms, printed_durations, out);
}
