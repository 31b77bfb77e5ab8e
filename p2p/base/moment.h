/* A point in time, as the API and the client accept it.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct moment {
    int64_t s; /* since 1970-01-01T00:00:00Z; negative before */
    uint32_t ns;
};

/* The accepted forms, for error messages. */
#define MOMENT_FORMS "a time such as 2026-11-20T10:11:12Z, or Unix milliseconds"

/* Parse RFC 3339 with any offset, or up to 18 digits of Unix milliseconds. A space may
 * replace the "T", and also the "+" of the offset, because a query string decodes "+" to a
 * space. Digits beyond nanoseconds are dropped. Returns false and leaves `*out` unchanged
 * if the string is malformed or the date does not exist. */
bool moment_parse(const char *text, struct moment *out);

/* Unix time in milliseconds or microseconds, rounded down. The result is 0 before 1970, and
 * at most INT64_MAX. */
uint64_t moment_ms(struct moment m);
uint64_t moment_us(struct moment m);
