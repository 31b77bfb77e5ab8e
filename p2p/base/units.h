/* Numbers with units, as people type them in settings, options and requests.
 * docs/reference/settings.md lists the forms.
 *
 * A parser returns false and leaves `*out` unchanged if the string is malformed or
 * its value overflows. A fraction is rounded to the nearest byte or millisecond.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Decimal digits only: no sign, space or unit. */
bool units_parse_count(const char *text, uint64_t *out);

/* true, yes, on, false, no or off, in any case. */
bool units_parse_bool(const char *text, bool *out);

/* True if `text` has no unit: it contains only digits and points. */
bool units_is_bare(const char *text);

/* Bytes: "4096", "16MiB", "1.5 TB", "10G" (binary). Bits are refused. */
bool units_parse_size(const char *text, uint64_t *out);

/* Milliseconds: "1500ms", "30s", "5 min", "1.5h", "1h30m", "1:30:00". Only "0" needs
 * no unit. */
bool units_parse_ms(const char *text, uint64_t *out);

/* The same, but a number without a unit means seconds: "2", "0.5". */
bool units_parse_timeout(const char *text, uint64_t *out_ms);

/* Whole seconds, from 1 to UNITS_SECONDS_MAX: "90", "90s", "30m", "1h", "7d". */
#define UNITS_SECONDS_MAX (UINT64_MAX / 2000) /* safe to add to a time in ms */
bool units_parse_seconds(const char *text, uint64_t *out);

/* Bytes per second: a size, or bits as in "80 Mbit", that may end in "/s". "mb" is refused, because
 * it may mean either. */
bool units_parse_rate(const char *text, uint64_t *out);

/* For people: three digits, rounded down, as in "976 KiB" or "1.50 GiB". */
#define UNITS_ROUND_SIZE 24
void units_round_size(uint64_t bytes, char out[static UNITS_ROUND_SIZE]);

/* The exact value in the largest unit that divides it: "16MiB", "90s". The
 * parsers above read these forms. */
#define UNITS_TEXT_SIZE 32
void units_format_size(uint64_t bytes, char out[static UNITS_TEXT_SIZE]);
void units_format_ms(uint64_t ms, char out[static UNITS_TEXT_SIZE]);
