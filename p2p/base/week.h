/* Days of the week and times of day, as people type them in a schedule. A parser
 * returns false and leaves `*out` unchanged if the string is malformed.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>

#define WEEK_DAYS 7

/* "mon" for 0, up to "sun" for 6. */
const char *week_day_name(unsigned day);

/* Days and ranges in any case, separated by commas: "Mon-Fri", "saturday, sun",
 * "fri-mon". Bit 0 of `*out` is Monday. */
bool week_parse_days(const char *text, unsigned *out);

/* Minutes since midnight, from "0:00" or "00:00" to "24:00". */
bool week_parse_time(const char *text, unsigned *out);
