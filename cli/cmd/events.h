#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/client/api.h"
#include "cli/client/sse.h"

/* Following the event stream of the node; client/watch.h handles outages.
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
