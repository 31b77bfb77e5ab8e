/* Sizes, rates and durations in the form that people read and type.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

/* ---- speeds ---- */

/* "10MB/s", "1.5MiB/s", "500kB", "8000000": bytes per second, the "/s" may be
 * left out; "none" and "0" are no limit.
 *   ERR_INVALID  `em` says what is allowed */
ERR_RESULT enum err rate_parse(const char *text, uint64_t *bytes_per_s,
                               struct errmsg *em);

/* ---- sizes and durations ---- */

#define HUMAN_SIZE 24 /* longest text with the NUL */

/* "0 B", "1023 B", "1.00 KiB", "976 KiB", "1.50 GiB". Rounds down, so that a
 * part is never shown as the whole. */
void human_size(uint64_t bytes, char out[static HUMAN_SIZE]);

/* Do holes save at least a tenth of `bytes`, and at least 1 MiB? */
bool human_is_sparse(uint64_t bytes, uint64_t allocated);

/* "4.00 GiB (407 MiB on disk)" if human_is_sparse(), otherwise "4.00 GiB". */
#define HUMAN_SIZE_ON_DISK 64
void human_size_on_disk(uint64_t bytes, uint64_t allocated,
                        char out[static HUMAN_SIZE_ON_DISK]);

/* A size per second: "310 MiB/s". */
void human_rate(uint64_t bytes_per_s, char out[static HUMAN_SIZE]);

/* A speed limit, exactly, in the unit in which it is roundest: "500 kB/s", "300 KiB/s". */
void human_limit(uint64_t bytes_per_s, char out[static HUMAN_SIZE]);

/* "0:07", "12:05", "3:02:01", from a day on "2 d 3 h". */
void human_duration(uint64_t seconds, char out[static HUMAN_SIZE]);

/* "28 s", "3 min", "5 h" or "2 d" */
void human_age(uint64_t seconds, char out[static HUMAN_SIZE]);

/* "4/12 files", "0/1 file" */
#define HUMAN_FILES_SIZE 48
void human_files(uint64_t done, uint64_t files,
                 char out[static HUMAN_FILES_SIZE]);

/* Whole percent, rounded down: 100 only when `part` is all of `whole`, also
 * when both are 0. */
unsigned human_percent(uint64_t part, uint64_t whole);
