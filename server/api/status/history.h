/* The node's history: bytes received and sent, bytes stored, and connected peers, over
 * the latest ten minutes, day and year. Each span has a fixed number of periods, and a
 * new period replaces the oldest. Minutes and hours survive a restart.
 *
 *     history_new -> history_add_sample, every two seconds ... -> history_free
 *
 * A period is numbered by its wall-clock time divided by its length. A wrong clock
 * therefore leaves a gap, or periods that are ignored.
 *
 * Thread: the loop. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "blobs/traffic.h"

struct history;
struct loop;
struct workers;

enum history_span { HISTORY_RECENT, HISTORY_DAY, HISTORY_YEAR, HISTORY_SPANS };
#define HISTORY_DAY_POINTS 1440
#define HISTORY_POINTS_MAX 8784 /* of a span */

const char *history_span_name(enum history_span s); /* "10m", "24h", "1y" */
uint32_t history_period_s(enum history_span s);

/* One period. */
struct history_point {
    uint64_t number;              /* periods since 1970 */
    uint64_t received, sent;      /* UDP bytes in the period */
    uint64_t stored;              /* blob bytes at the end of the period */
    uint64_t peers;               /* connected at the end of the period */
    uint64_t blobs_in, blobs_out; /* blob bytes transferred; not saved */
};

/* Read the history file in `dir`. The workers then update the file once a minute. If
 * the file cannot be read or written, the history continues in memory. ERR_NOMEM */
ERR_RESULT enum err history_new(struct loop *l, struct workers *w,
                                const char *dir, struct history **out);
/* Save the current minute, running the loop until the write completes. May be NULL. */
void history_free(struct history *h);

/* Add a sample. `number` is ignored; the bytes received, sent and transferred are
 * totals since the process started. */
void history_add_sample(struct history *h, uint64_t wall_ms,
                        const struct history_point *now);

/* Copy the completed periods of a span, oldest first, and return their count. */
size_t history_list(const struct history *h, enum history_span s,
                    uint64_t wall_ms,
                    struct history_point out[static HISTORY_POINTS_MAX]);

/* The blob bytes of each complete minute since the process started, for at most a day,
 * oldest first. Returns the count; the first minute began at `*from_ms`. */
size_t history_blob_minutes(const struct history *h, uint64_t wall_ms,
                            struct traffic_bytes out[static HISTORY_DAY_POINTS],
                            uint64_t *from_ms);

/* Add a sample of the current state of the node. Call this every two seconds. */
struct daemon;
void history_sample(struct daemon *daemon);
