#include "base/moment.h"

#include <ctype.h>
#include <string.h>
#include <time.h>

#include "base/units.h"

#define NS_PER_S 1000000000u
#define MS_DIGITS_MAX 18
#define DATE_LEN 10    /* "2026-11-20" */
#define SECONDS_LEN 19 /* "2026-11-20T10:11:12" */

/* Does `text` begin with `shape`, in which "0" stands for any digit? */
static bool has_shape(const char *text, const char *shape)
{
    for (; *shape != '\0'; text++, shape++)
        if (*shape == '0' ? !isdigit((unsigned char)*text) : *text != *shape)
            return false;
    return true;
}

static int two_digits(const char *text)
{
    return (text[0] - '0') * 10 + (text[1] - '0');
}

static bool parse_date_time(const char *text, int64_t *out)
{
    struct tm given, normal;

    if (!has_shape(text, "0000-00-00") || text[DATE_LEN] == '\0' ||
        strchr("Tt ", text[DATE_LEN]) == NULL ||
        !has_shape(text + DATE_LEN + 1, "00:00:00"))
        return false;
    given = (struct tm){.tm_year = two_digits(text) * 100 +
                                   two_digits(text + 2) - 1900,
                        .tm_mon = two_digits(text + 5) - 1,
                        .tm_mday = two_digits(text + 8),
                        .tm_hour = two_digits(text + 11),
                        .tm_min = two_digits(text + 14)};
    normal = given;
    /* A leap second counts as the first second of the next minute. */
    *out = (int64_t)timegm(&normal) + two_digits(text + 17);
    /* timegm() turns February 30 into a day of March. */
    return normal.tm_mon == given.tm_mon && normal.tm_mday == given.tm_mday &&
           normal.tm_hour == given.tm_hour && normal.tm_min == given.tm_min &&
           two_digits(text + 17) <= 60;
}

/* Returns the text after the optional fraction. */
static const char *parse_fraction(const char *text, uint32_t *ns)
{
    if (!has_shape(text, ".0"))
        return text;
    text++;
    for (uint32_t unit = NS_PER_S / 10; isdigit((unsigned char)*text);
         unit /= 10)
        *ns += (uint32_t)(*text++ - '0') * unit;
    return text;
}

/* `*out` becomes the seconds by which the local time is ahead of UTC. */
static bool parse_offset(const char *text, int *out)
{
    *out = 0;
    if (*text == 'Z' || *text == 'z')
        return text[1] == '\0';
    if ((*text != '+' && *text != ' ' && *text != '-') ||
        !has_shape(text + 1, "00:00") || text[6] != '\0' ||
        two_digits(text + 1) > 23 || two_digits(text + 4) > 59)
        return false;
    *out = (two_digits(text + 1) * 60 + two_digits(text + 4)) *
           (*text == '-' ? -60 : 60);
    return true;
}

bool moment_parse(const char *text, struct moment *out)
{
    struct moment m = {0};
    uint64_t ms;
    int offset_s;

    if (strlen(text) <= MS_DIGITS_MAX && units_parse_count(text, &ms)) {
        *out = (struct moment){(int64_t)(ms / 1000),
                               (uint32_t)(ms % 1000) * (NS_PER_S / 1000)};
        return true;
    }
    if (!parse_date_time(text, &m.s) ||
        !parse_offset(parse_fraction(text + SECONDS_LEN, &m.ns), &offset_s))
        return false;
    m.s -= offset_s;
    *out = m;
    return true;
}

static uint64_t to_units(struct moment m, uint32_t per_s)
{
    if (m.s < 0)
        return 0;
    if (m.s >= INT64_MAX / per_s)
        return INT64_MAX;
    return (uint64_t)m.s * per_s + m.ns / (NS_PER_S / per_s);
}

uint64_t moment_ms(struct moment m)
{
    return to_units(m, 1000);
}

uint64_t moment_us(struct moment m)
{
    return to_units(m, 1000000);
}
