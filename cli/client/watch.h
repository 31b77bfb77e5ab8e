/* Keeps a stream, a long poll or a repeated query going. A command has its position and its output;
 * this module decides when to repeat a request, when to give up, and what to warn about.
 *
 *     struct watch w = {.c = c, .is_endless = true};
 *
 *     do
 *         e = print_changes(&w, &position, em);    with watch_poll() or api_call()
 *     while (watch_next(&w, &e, em));
 *
 * An outage is a series of failures for which http_is_outage() is true. Any other failure is final.
 *
 * Thread: the one that owns `c->http`. */
#pragma once

#include "base/clock.h"
#include "cli/client/api.h"
#include "cli/client/sse.h"

/* When an outage ends the watch. Scripts depend on the exit code, and thus on the choice of error. */
enum watch_limit {
    WATCH_LAST_ERROR, /* after 30 seconds, with the latest error */
    WATCH_FIRST_ERROR, /* after 30 seconds, with the error that began the outage */
    WATCH_REFUSAL, /* like WATCH_LAST_ERROR, but never with a timeout or a cut connection */
    WATCH_DEADLINE /* only at `deadline_ms` */
};

struct watch {
    struct cli *c;
    enum watch_limit limit;
    uint64_t deadline_ms; /* on clock_mono_ms(); 0: none */
    uint64_t interval_ms; /* the pause after a success */
    /* The command prints until Ctrl-C, which is no error, or until its output has no reader. */
    bool is_endless;
    bool needs_first_response; /* until then, every failure is final */
    bool warns_if_stale;       /* the results depend on other members */
    bool may_move; /* the position is valid on every listed member */

    /* private */
    struct backoff backoff; /* counts the failures of the present outage */
    uint64_t outage_ms;     /* when it began */
    enum err first_error;
    struct errmsg first_message;
    bool has_reported_outage;
    char stale[HTTP_STATUS_SIZE]; /* the node's status, or "" for "current" */
    uint64_t status_ms;           /* when that was last known */
};

/* Call this after each request, with its result in `*e` and `em`. If the command should send the
 * next request, the function pauses, clears `em` and returns true. Otherwise `*e` is the result of
 * the watch: that of a request (ERR_OK only at the deadline), or
 *   ERR_CANCELLED  interrupt_seen(); ERR_OK for an endless watch
 *   ERR_CLOSED     the output of an endless watch has no reader */
bool watch_next(struct watch *w, enum err *e, struct errmsg *em);

/* One long poll of `p`, to which the parameter `wait` is added. Results as api_call(). */
ERR_RESULT enum err watch_poll(struct watch *w, struct path *p, json_t **out,
                               struct errmsg *em);

struct watch_stream {
    const char *path;  /* as in struct http_request */
    const char *since; /* start after this event; NULL: with the next one */
    sse_fn *on_event;
    void (*on_tick)(void *arg); /* as in struct http_request */
    void *arg;
};

/* Read server-sent events, and resume after the latest one, until `on_event` returns an error.
 * Returns that error, or the result of watch_next(). */
ERR_RESULT enum err watch_events(struct watch *w, const struct watch_stream *s,
                                 struct errmsg *em);
