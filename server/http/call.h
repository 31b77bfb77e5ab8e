/* One HTTP call, from its headers to its answer.
 *
 *     headers      checks, route; the handler of a BODY_STREAM route runs
 *     body         gathered, or given to c->take piece by piece, which may run a
 *                  job before it takes more
 *     end of body  the route's handler, or c->end: replies, or runs a job
 *     job          the connection is suspended while the loop runs it; then the
 *                  `finish` given to call_run() makes the reply
 *     completed    everything is freed, in every case
 *
 * A handler gives exactly one reply (reply.h), or runs exactly one job before
 * that. A call belongs to its http thread, but no thread touches it while it is
 * suspended.
 *
 * Thread: the http thread of the connection. */
#pragma once

#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/buf.h"
#include "base/err.h"
#include "crypto/id.h"
#include "server/auth/tokens.h"
#include "server/auth/users.h"
#include "server/config/config.h"
#include "server/http/caller.h"
#include "server/http/job.h"
#include "server/http/problem.h"
#include "server/http/uri.h"

struct api;
struct call;
struct route;

typedef void call_fn(struct call *c);
/* A piece of the body. It may reply, or run one job, and returns how much of the
 * piece it took. It must take less than all if it runs a job or waits, and only
 * then: the rest comes again afterwards. (libmicrohttpd 0.9.75 continues with the
 * next chunk, suspended or not, when nothing is left of this one.) */
typedef size_t call_take_fn(struct call *c, const char *bytes, size_t len);

/* Bytes of a body whose size grows with what it describes. All others may have
 * http.max_json_bytes. */
#define JSON_LARGE_MAX (64u << 20)

#define CALL_ID_SIZE 32

/* How a line of the log begins that belongs to a call, and how GET /logs finds the id. */
#define CALL_LOG "request %s: "
#define CALL_LOG_SCAN "request %31[0-9a-f-]:"
#define CALL_MAX_PATH_ARGS 2

struct call {
    struct api *api;
    struct daemon *daemon;
    const struct config *config;
    struct MHD_Connection *conn;
    const struct addr *listen; /* where it came in */
    bool is_by_socket;         /* by the Unix socket */
    bool is_forwarded;         /* by another node: forward_serve.c */
    char *target;              /* as it came */
    char id[CALL_ID_SIZE];     /* X-Request-Id */
    uint64_t started_ns;

    bool has_begun;    /* headers were seen */
    bool is_head;      /* HEAD */
    bool expects_100;  /* the client waits before it sends the body */
    bool is_chunked;   /* body of unknown length */
    uint64_t body_len; /* as announced */
    struct uri uri;
    const char *host;
    const char *origin; /* NULL: none */
    const struct route *route;
    struct caller caller;
    const char *args[CALL_MAX_PATH_ARGS]; /* of "{...}" in the path */

    struct buf body;    /* JSON routes */
    call_take_fn *take; /* BODY_STREAM: set by the handler, as is `end` */
    call_fn *end;
    bool discards;        /* the rest of the body is thrown away */
    bool is_answered_raw; /* the answer was sent already; see linger_start() */
    uint64_t discarded;
    uint64_t linger_until_ns;

    void *job;            /* begins with a struct http_job; NULL: none */
    enum subject subject; /* of errors, for call_run() */
    call_fn *finish_good;
    call_fn *finish;
    bool is_waiting; /* suspended for it */

    void *state; /* of the handler */
    void (*state_free)(void *state);

    struct MHD_Response *response;
    const char *text; /* the response's body, if it is text of this program */
    size_t text_len;
    unsigned status;
    bool is_change; /* set by the handler of a GET that must be audited */
    bool is_audited;
    bool closes; /* where the request ends is not sure */
};

/* The value of a request header, NULL when absent. */
const char *call_header(const struct call *c, const char *name);

/* Did the caller present a login? Then no shared cache may keep the response. */
bool call_has_login(const struct call *c);

/* Make the job of this call, which frees it: see job_new(). Its time limit is
 * http.request_timeout unless the caller sets another one. NULL: out of memory,
 * which is replied. */
void *call_job(struct call *c, size_t size, job_fn *run, job_fn *release);

/* Run the job on the loop. After success `finish` makes the reply from the results
 * in c->job; an error is replied as one about `s`. */
void call_run(struct call *c, enum subject s, call_fn *finish);

/* The same, but `finish` runs after an error too. */
void call_run_any(struct call *c, call_fn *finish);

/* Suspend until the connection is resumed by api_resume(). From `take`: the rest
 * of the piece comes then. From `end`: it runs again. False: the node stops, which
 * is replied. */
bool call_wait(struct call *c);

/* Called by libmicrohttpd; see serve() in server.c. */
void *call_on_target(struct api *api, const struct addr *listen,
                     const char *target, struct MHD_Connection *conn);
enum MHD_Result call_on_request(void *cls, struct MHD_Connection *conn,
                                const char *url, const char *method,
                                const char *version, const char *data,
                                size_t *len, void **context);
void call_on_completed(void *cls, struct MHD_Connection *conn, void **context,
                       enum MHD_RequestTerminationCode why);

/* ---- which pages and names may call ---------------------------------------
 *
 * A browser on this machine reaches the loopback addresses for every page it
 * shows, so the address alone proves nothing. Two headers that pages cannot forge
 * do:
 *
 *   Host    names the node as the page knows it. A foreign name that somebody
 *           made resolve to 127.0.0.1 (DNS rebinding) is not allowed.
 *   Origin  names the page that calls; it must be a page of this node.
 *           Sec-Fetch-Site says the same in newer browsers, also where Origin is
 *           not sent.
 *
 * Other programs send a Host and no Origin.
 *
 * Thread: any; no state. */
struct origin_rules {
    const struct addr *listen; /* where the request came in */
    const struct config_texts *hosts;
    const struct config_texts *origins;
};

/* On a loopback listener: localhost, 127.0.0.1, [::1] or the listening
 * address, alone or with the listening port; or a name of `hosts`, with any
 * port when it is listed without. On other listeners: any. */
bool host_is_allowed(const struct origin_rules *r, const char *host);

/* `origin` may be NULL (not sent). Same host as `host`, or in `origins`. */
bool origin_is_allowed(const struct origin_rules *r, const char *origin,
                       const char *host);

/* `site` is Sec-Fetch-Site, NULL when not sent. */
bool site_is_allowed(const struct origin_rules *r, const char *site,
                     const char *origin);
