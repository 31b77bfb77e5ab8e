#include "base/week.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define DIGITS "0123456789"

static const struct {
    const char *name, *full;
} days[WEEK_DAYS] = {
    {"mon", "monday"},   {"tue", "tuesday"}, {"wed", "wednesday"},
    {"thu", "thursday"}, {"fri", "friday"},  {"sat", "saturday"},
    {"sun", "sunday"},
};

const char *week_day_name(unsigned day)
{
    assert(day < WEEK_DAYS);
    return days[day].name;
}

/* Read at least three letters of a day's name, and the spaces around them. */
static bool read_day(const char **at, unsigned *out)
{
    const char *word = *at + strspn(*at, " ");
    size_t len = 0;

    while (isalpha((unsigned char)word[len]))
        len++;
    *at = word + len + strspn(word + len, " ");
    for (*out = 0; len >= 3 && *out < WEEK_DAYS; ++*out)
        if (strncasecmp(word, days[*out].full, len) == 0)
            return true;
    return false;
}

bool week_parse_days(const char *text, unsigned *out)
{
    unsigned set = 0, day, last;

    for (;; text++) {
        if (!read_day(&text, &day))
            return false;
        last = day;
        if (*text == '-') {
            text++;
            if (!read_day(&text, &last))
                return false;
        }
        for (; day != last; day = (day + 1) % WEEK_DAYS)
            set |= 1u << day;
        set |= 1u << last;
        if (*text != ',')
            break;
    }
    if (*text != '\0')
        return false;
    *out = set;
    return true;
}

bool week_parse_time(const char *text, unsigned *out)
{
    const char *hour = text + strspn(text, " "), *minute;
    size_t len = strspn(hour, DIGITS);
    unsigned long total;

    if (len < 1 || len > 2 || hour[len] != ':')
        return false;
    minute = hour + len + 1;
    if (strspn(minute, DIGITS) != 2 || *minute > '5' ||
        minute[2 + strspn(minute + 2, " ")] != '\0')
        return false;
    total = strtoul(hour, NULL, 10) * 60 + strtoul(minute, NULL, 10);
    if (total > 24 * 60UL)
        return false;
    *out = (unsigned)total;
    return true;
}
