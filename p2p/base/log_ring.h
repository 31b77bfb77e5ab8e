/* The latest lines of the log, kept in memory for the API. A new line evicts
 * the oldest.
 *
 * Line numbers increase strictly. A number is the Unix time in milliseconds, or
 * slightly more, so that numbers also increase across a restart.
 *
 * Thread: any. The lock is held only while one line is copied, so readers do
 * not delay logging. */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/log.h"

#define LOG_RING_LINES 2000
#define LOG_RING_BYTES (1u << 20) /* of text */

struct log_entry {
    uint64_t number;
    uint64_t index; /* how many lines this process added before */
    uint64_t wall_ms;
    enum log_level level;
    enum log_subject subject;
    bool is_lifecycle;   /* see log_lifecycle() */
    char text[PIPE_BUF]; /* unescaped; may be invalid UTF-8 */
};

/* Copies `text`, truncated to PIPE_BUF - 1 bytes. */
void log_ring_add(enum log_level level, enum log_subject subject,
                  bool is_lifecycle, const char *text);

/* Get the oldest line with a number above `number`. Returns false if none
 * exists. */
bool log_ring_after(uint64_t number, struct log_entry *out);

/* Get the newest line with a number below `number`. Returns false if none
 * exists. */
bool log_ring_before(uint64_t number, struct log_entry *out);

/* The number of the newest evicted line, or 0 if none was evicted. */
uint64_t log_ring_lost(void);

/* The number of the newest line that has at least `level` or is a lifecycle line, even if it was
 * evicted; 0 if none exists. */
uint64_t log_ring_newest(enum log_level level);

/* Renumber the lines if necessary, so that they and all later lines are above `number`, the last
 * number of an earlier process. Call this before anything reads the ring. */
void log_ring_continue(uint64_t number);
