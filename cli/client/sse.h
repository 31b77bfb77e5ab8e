/* An incremental parser of server-sent events.
 *
 * It follows the "event stream interpretation" of the HTML standard. A line
 * ends with LF, CR LF or CR, and an event ends with an empty line. An
 * incomplete event at the end of the stream is dropped. An `id` remains valid
 * until the next one. The field `retry` is ignored.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"

#define SSE_MAX_LINE (1024 * 1024)
#define SSE_MAX_DATA (4 * 1024 * 1024)

/* The strings are valid only during the callback. */
struct sse_event {
    const char *type; /* "message" by default */
    const char *data; /* lines joined by LF; never NULL */
    const char *id;   /* "" until the stream sends an id */
};

/* Any result other than ERR_OK stops sse_feed(), which returns it. */
typedef enum err sse_fn(const struct sse_event *ev, void *arg);

struct sse_parser {
    struct buf line;
    struct buf type;
    struct buf data;
    struct buf id;      /* of the latest complete event */
    struct buf next_id; /* of the partial event, if `has_id` */
    bool at_start;      /* a byte order mark may follow */
    bool after_cr;      /* a following LF is part of CR LF */
    bool has_data, has_id;
    char status[24]; /* the connection's latest ": status CODE", or "" */
};

void sse_init(struct sse_parser *s);
void sse_clear(struct sse_parser *s);

/* Prepare for a new connection: drop the partial event, including its id. */
void sse_restart(struct sse_parser *s);

/* Parse `bytes` and call `fn` for each complete event.
 *   ERR_TOO_LARGE  SSE_MAX_LINE or SSE_MAX_DATA is exceeded
 *   ERR_NOMEM      out of memory */
ERR_RESULT enum err sse_feed(struct sse_parser *s, const void *bytes,
                             size_t len, sse_fn *fn, void *arg);

/* The id to resume after, "" when there is none yet. A partial event does not count. */
const char *sse_last_id(const struct sse_parser *s);
