/* What the node has done: received and sent bytes, stored bytes and connected peers, for
 * the last ten minutes, day and year. Each of these has a fixed number of periods, and
 * the oldest one makes room for the newest. Minutes and hours outlive a restart.
 *
 *     timeline_new -> timeline_note, every two seconds ... -> timeline_free
 *
 * Periods have the number of their length since 1970 by the wall clock. So a clock that
 * was wrong leaves a gap, or periods that do not count.
 *
 * Thread: the loop. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct timeline;
struct loop;
struct workers;

enum timeline_span {
    TIMELINE_RECENT,
    TIMELINE_DAY,
    TIMELINE_YEAR,
    TIMELINE_SPANS
};
#define TIMELINE_POINTS_MAX 8784 /* of a span */

const char *timeline_span_name(enum timeline_span s); /* "10m", "24h", "1y" */
uint32_t timeline_period_s(enum timeline_span s);

/* One period. */
struct timeline_point {
    uint64_t number;         /* its time is this number of periods after 1970 */
    uint64_t received, sent; /* bytes of UDP in it */
    uint64_t stored;         /* bytes of blobs at its end, as the next */
    uint64_t peers;          /* connected */
};

/* What there was in this folder is read at once, and written from then on once a minute
 * by the workers. A file that cannot be read or written costs only what it would have
 * kept. ERR_NOMEM */
ERR_RESULT enum err timeline_new(struct loop *l, struct workers *w,
                                 const char *dir, struct timeline **out);
/* Writes what is not written yet, and turns the loop. May be NULL. */
void timeline_free(struct timeline *h);

/* How things are now; `number` is ignored, and `received` and `sent` are all bytes since
 * the start of the program. */
void timeline_note(struct timeline *h, uint64_t wall_ms,
                   const struct timeline_point *now);

/* The periods of a span that are over, oldest first; returns how many. */
size_t timeline_list(const struct timeline *h, enum timeline_span s,
                     uint64_t wall_ms,
                     struct timeline_point out[static TIMELINE_POINTS_MAX]);

/* [loop] Record the current state of the node. Call this every two seconds. */
struct daemon;
void timeline_look(struct daemon *daemon);
