/* Numbers with units, as people type them in settings and options.
 *
 * A parser returns false and leaves `*out` unchanged if the string is malformed or
 * its value overflows. Members exchange settings as strings, so a form that is
 * added to the first three parsers would be refused by older members.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Decimal digits only: no sign, space or unit. */
bool units_parse_count(const char *text, uint64_t *out);

/* Bytes: "4096", "512B", "16MiB", "2TB". */
bool units_parse_size(const char *text, uint64_t *out);

/* Milliseconds: "1500ms", "30s", "5m", "1h". Only "0" needs no unit. */
bool units_parse_ms(const char *text, uint64_t *out);

/* Seconds, from 1 to UNITS_SECONDS_MAX: "90", "90s", "30m", "1h", "7d". */
#define UNITS_SECONDS_MAX (UINT64_MAX / 2000) /* safe to add to a time in ms */
bool units_parse_seconds(const char *text, uint64_t *out);

/* Bytes per second: a size that may have a fraction and end in "/s", such as
 * "1.5MiB/s". "KB" is accepted for "kB". */
bool units_parse_rate(const char *text, uint64_t *out);

/* The exact value in the largest unit that divides it: "16MiB", "90s". */
#define UNITS_TEXT_SIZE 32
void units_format_size(uint64_t bytes, char out[static UNITS_TEXT_SIZE]);
void units_format_ms(uint64_t ms, char out[static UNITS_TEXT_SIZE]);
