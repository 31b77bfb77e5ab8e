#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "cli/util/cli.h"

/* Reader of a stream of server-sent events, fed with pieces of any size.
 *
 * Follows the "event stream interpretation" of the HTML standard: lines end
 * by LF, CR LF or CR; an event ends by an empty line; an event cut off by the
 * end of the stream is dropped; an `id` holds until another comes.
 *
 * Thread: none of its own. */
#define SSE_MAX_LINE (1024 * 1024)
#define SSE_MAX_DATA (4 * 1024 * 1024)

/* Borrowed for the call. */
struct sse_event {
    const char *type; /* "message" when the stream gave none */
    const char *data; /* lines joined by LF; never NULL */
    const char *id;   /* "" while the stream gave none */
};

/* Anything but ERR_OK ends sse_feed() with that result. */
typedef enum err sse_fn(const struct sse_event *ev, void *arg);

struct sse_parser {
    struct buf line;
    struct buf type;
    struct buf data;
    struct buf id;
    uint32_t retry_ms; /* what the stream asked for; 0 while it did not */
    bool at_start;     /* nothing read yet: a byte order mark may come */
    bool after_cr;     /* a LF now belongs to the CR before it */
    bool has_data;
};

void sse_init(struct sse_parser *s);
void sse_clear(struct sse_parser *s);

/* Forget the half-read event, keep the id: for a new connection. */
void sse_restart(struct sse_parser *s);

/*   ERR_TOO_LARGE  a line or an event beyond the ceilings above
 *   ERR_NOMEM      out of memory */
ERR_RESULT enum err sse_feed(struct sse_parser *s, const void *bytes,
                             size_t len, sse_fn *fn, void *arg);

/* The id to resume after, "" when there is none yet. */
const char *sse_last_id(const struct sse_parser *s);

/* The node's stream of events, taken up again when it breaks.
 *
 * A broken connection is resumed after the last event seen, every second; after
 * thirty seconds without a node the following fails.
 *
 * Thread: main. */
/* `data` is NULL when it was no JSON. Anything but ERR_OK ends the
 * following. */
typedef enum err events_fn(struct cli *c, const struct sse_event *ev,
                           json_t *data, void *arg);

struct events_filter {
    const char *path;  /* escaped; NULL: all events of the node */
    const char *types; /* names between commas; NULL: all */
    const char *since; /* id of an event that was seen; NULL: from now on */
    events_fn *fn;     /* NULL: events_print */
    void *arg;         /* for it */
};

/* On a line of its own, with --json as {"id","event","data"}. */
events_fn events_print;

/* Take each event as it comes, until Ctrl-C, which is ERR_OK.
 *   ERR_UNREACHABLE  there is no node, or it went away and stayed away
 *   ERR_CLOSED       nobody reads standard output any more
 *   ERR_INVALID      the node knows no such type, or the id is none */
ERR_RESULT enum err events_follow(struct cli *c, const struct events_filter *f,
                                  struct errmsg *em);
