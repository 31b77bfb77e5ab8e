#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "cli/client/api.h"

/* An incremental parser of server-sent events.
 *
 * It follows the "event stream interpretation" of the HTML standard. A line
 * ends with LF, CR LF or CR, and an event ends with an empty line. An
 * incomplete event at the end of the stream is dropped. An `id` remains valid
 * until the next one.
 *
 * Thread: any. */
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
    struct buf id;
    uint32_t retry_ms; /* the stream's retry interval, or 0 */
    bool at_start;     /* a byte order mark may follow */
    bool after_cr;     /* a following LF is part of CR LF */
    bool has_data;
};

void sse_init(struct sse_parser *s);
void sse_clear(struct sse_parser *s);

/* Prepare for a new connection: drop the partial event but keep the id. */
void sse_restart(struct sse_parser *s);

/* Parse `bytes` and call `fn` for each complete event.
 *   ERR_TOO_LARGE  SSE_MAX_LINE or SSE_MAX_DATA is exceeded
 *   ERR_NOMEM      out of memory */
ERR_RESULT enum err sse_feed(struct sse_parser *s, const void *bytes,
                             size_t len, sse_fn *fn, void *arg);

/* The id to resume after, "" when there is none yet. */
const char *sse_last_id(const struct sse_parser *s);

/* Following the event stream of the node.
 *
 * A broken connection is retried every second and resumes after the latest
 * event. If the node is unreachable for thirty seconds, following fails.
 *
 * Thread: main. */
/* `data` is NULL if the event's data is not JSON. Any result other than ERR_OK
 * stops following. */
typedef enum err events_fn(struct cli *c, const struct sse_event *ev,
                           json_t *data, void *arg);

struct events_filter {
    const char *path;  /* escaped; NULL: all events of the node */
    const char *types; /* comma-separated names; NULL: all */
    const char *since; /* resume after this id; NULL: only new events */
    events_fn *fn;     /* NULL: events_print */
    void (*on_tick)(
        void *arg); /* at least once a second while connected; may be NULL */
    void *arg;      /* passed to `fn` */
};

/* Print an event on one line; with --json, as {"id","event","data"}. */
events_fn events_print;

/* Handle events until Ctrl-C, which returns ERR_OK.
 *   ERR_UNREACHABLE  the node is unreachable
 *   ERR_CLOSED       standard output has no reader
 *   ERR_INVALID      the node rejects a type or the id */
ERR_RESULT enum err events_follow(struct cli *c, const struct events_filter *f,
                                  struct errmsg *em);

/* Print the time and the type, with which the line of an event begins. */
void events_begin_line(const char *type);

/* Prints the summary of an event. The result is NULL for an unknown type. */
typedef void events_formatter_fn(const json_t *data);
events_formatter_fn *events_find_formatter(const char *type);
