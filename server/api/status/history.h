/* What the node has done: received and sent bytes, stored bytes and connected peers, for
 * the last ten minutes, day and year. Each of these has a fixed number of periods, and
 * the oldest one makes room for the newest. Minutes and hours outlive a restart.
 *
 *     history_new -> history_add_sample, every two seconds ... -> history_free
 *
 * Periods have the number of their length since 1970 by the wall clock. So a clock that
 * was wrong leaves a gap, or periods that do not count.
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
    uint64_t number;         /* its time is this number of periods after 1970 */
    uint64_t received, sent; /* bytes of UDP in it */
    uint64_t stored;         /* bytes of blobs at its end, as the next */
    uint64_t peers;          /* connected */
    uint64_t blobs_in, blobs_out; /* bytes of blobs transferred; not saved */
};

/* What there was in this folder is read at once, and written from then on once a minute
 * by the workers. A file that cannot be read or written costs only what it would have
 * kept. ERR_NOMEM */
ERR_RESULT enum err history_new(struct loop *l, struct workers *w,
                                const char *dir, struct history **out);
/* Writes what is not written yet, and turns the loop. May be NULL. */
void history_free(struct history *h);

/* How things are now; `number` is ignored, and `received` and `sent` are all bytes since
 * the start of the program. */
void history_add_sample(struct history *h, uint64_t wall_ms,
                        const struct history_point *now);

/* The periods of a span that are over, oldest first; returns how many. */
size_t history_list(const struct history *h, enum history_span s,
                    uint64_t wall_ms,
                    struct history_point out[static HISTORY_POINTS_MAX]);

/* The blob bytes of each complete minute since the process started, for at most a day,
 * oldest first. Returns the count; the first minute began at `*from_ms`. */
size_t history_blob_minutes(const struct history *h, uint64_t wall_ms,
                            struct traffic_bytes out[static HISTORY_DAY_POINTS],
                            uint64_t *from_ms);
