/* One HTTP call, from its headers to its response.
 *
 *     headers      the request is checked and routed; the handler of a streamed body runs,
 *                  and may run jobs before the client is told to send the body
 *     body         the body is buffered, or passed to c->take in pieces (body.h)
 *     end of body  the handler or c->end replies, or runs a job
 *     job          the connection is suspended while the loop runs the job; then
 *                  the `finish` function of call_run() replies
 *     completed    the call is freed, whatever its outcome
 *
 * A handler either replies exactly once (reply.h) or runs exactly one job. A call
 * belongs to its HTTP thread, and no thread touches it while it is suspended.
 *
 * Thread: the HTTP thread of the connection. */
#pragma once

#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/list.h"
#include "crypto/id.h"
#include "server/auth/tokens.h"
#include "server/auth/users.h"
#include "server/config/config.h"
#include "server/http/caller.h"
#include "server/http/job.h"
#include "server/http/problem.h"
#include "server/http/uri.h"

struct api;
struct body_check;
struct call;
struct route;

typedef void call_fn(struct call *c);
/* Receives a piece of the body and returns the number of bytes consumed. The function
 * may reply or run one job. It must leave bytes unconsumed if, and only if, it runs a
 * job or waits; those bytes are delivered again afterwards. (If a chunk is consumed
 * completely, libmicrohttpd 0.9.75 delivers the next chunk even to a suspended
 * connection.) */
typedef size_t call_take_fn(struct call *c, const char *bytes, size_t len);

/* The size limit of a BODY_JSON_LARGE body. Other JSON bodies are limited by
 * http.max_json_bytes. */
#define JSON_LARGE_MAX (64u << 20)

/* The version of the protocol for resumable uploads. */
#define TUS_VERSION "1.0.0"

#define CALL_ID_SIZE 32

/* The prefix of a log line about a call, and the pattern by which GET /logs extracts the
 * id. */
#define CALL_LOG "request %s: "
#define CALL_LOG_SCAN "request %31[0-9a-f-]:"
#define CALL_MAX_PATH_ARGS 2

struct call {
    struct list node; /* belongs to server.c */
    struct api *api;
    struct daemon *daemon;
    const struct config *config;
    struct MHD_Connection *conn;
    const struct addr *listen; /* address of the listener */
    bool is_by_socket;         /* arrived on the Unix socket */
    bool is_forwarded;         /* arrived from another node */
    char *target;              /* not decoded */
    char id[CALL_ID_SIZE];     /* X-Request-Id */
    uint64_t started_ns;

    bool has_begun; /* the headers have arrived */
    bool
        is_abandoned; /* libmicrohttpd has freed the headers; see call_on_closed() */
    bool is_head;      /* HEAD */
    bool expects_100;  /* the client waits before it sends the body */
    bool is_chunked;   /* body of unknown length */
    uint64_t body_len; /* as announced */
    struct uri uri;
    const char *host;
    const char *origin; /* NULL: none */
    const struct route *route;
    struct caller caller;
    struct condition condition;
    bool is_checked; /* the handler has evaluated `condition` */
    const char *args[CALL_MAX_PATH_ARGS]; /* values of "{...}" in the path */
    char node_arg
        [NODE_ID_HEX_SIZE]; /* replaces the name of a node in the path or query */

    struct buf body;    /* JSON routes */
    call_take_fn *take; /* streamed bodies: set by the handler, as is `end` */
    call_fn *end;
    bool is_sparse; /* the body has the coding of formats/sparse_stream.h */
    bool decodes_sparse;      /* set by a handler that accepts this coding */
    struct body_check *check; /* NULL: the request has no digest */
    /* `take` runs only after the digest is checked. A handler may clear this flag if it keeps
     * the promise of BODY_UPLOAD for this request. */
    bool is_spooled;
    uint64_t spool_max;   /* bytes; 0: only http.max_upload_bytes applies */
    bool discards;        /* the rest of the body is discarded */
    bool is_answered_raw; /* the response is sent; see linger_start() */
    uint64_t discarded;
    uint64_t linger_until_ns;

    void *job;            /* begins with a struct http_job; NULL: none */
    enum subject subject; /* of errors, for call_run() */
    call_fn *finish_good;
    call_fn *finish;
    bool is_waiting;     /* suspended for the job */
    bool is_before_body; /* that job was started before the body */
    /* Runs once, when the call has a reply after its body. It may replace the reply, or
     * discard it and run a job. May be NULL. */
    call_fn *on_reply;

    void *state; /* owned by the handler */
    void (*state_free)(void *state);

    struct MHD_Response *response;
    const char *text; /* the response body, if it is a string in memory */
    size_t text_len;
    int descriptor; /* see call_attach(); -1: none */
    unsigned status;
    bool has_complete_etag; /* see reply_etag() */
    bool
        is_change; /* set by the handler of a GET or a report that must be audited */
    char audit_object[256]; /* see call_name_object() */
    char audit_change[128]; /* see call_name_change() */
    bool is_audited;
    bool is_counted; /* an earlier request has counted the cache hit or miss */
    bool is_failure_reported;
    bool closes; /* the end of the request is uncertain */
};

/* The value of a request header, NULL when absent. */
const char *call_header(const struct call *c, const char *name);

/* The socket of the connection, or -1. It stays open until the call ends. */
int call_socket(const struct call *c);

/* Did the caller present a login? If so, no shared cache may keep the response. */
bool call_has_login(const struct call *c);

/* Create the job of this call; see job_new(). The call frees the job. The timeout
 * defaults to http.request_timeout. Returns NULL after replying that memory ran out. */
void *call_job(struct call *c, size_t size, job_fn *run, job_fn *release);

/* Allocate `size` zeroed bytes as c->state, which the call passes to `state_free` when it ends.
 * Returns NULL after replying that memory ran out. */
void *call_state(struct call *c, size_t size, void (*state_free)(void *state));

/* Run the job on the loop. On success, `finish` replies with the results in c->job. An
 * error is replied as a problem about the subject `s`. */
void call_run(struct call *c, enum subject s, call_fn *finish);

/* Like call_run(), but `finish` also runs after an error. */
void call_run_any(struct call *c, call_fn *finish);

/* Suspend the connection until api_resume(). Afterwards, `take` receives the rest of its
 * piece, or `end` runs again. Returns false after replying that the node is stopping. */
bool call_wait(struct call *c);

/* Send `fd` with the JSON reply, and then close the connection. The call must have arrived
 * on the Unix socket, and takes over `fd`. */
void call_attach(struct call *c, int fd);

/* Called by libmicrohttpd; see serve() in server.c. */
void *call_on_target(struct api *api, const struct addr *listen,
                     const char *target, struct MHD_Connection *conn);
size_t call_on_unescape(void *cls, struct MHD_Connection *conn, char *text);
enum MHD_Result call_on_request(void *cls, struct MHD_Connection *conn,
                                const char *url, const char *method,
                                const char *version, const char *data,
                                size_t *len, void **context);
void call_on_completed(void *cls, struct MHD_Connection *conn, void **context,
                       enum MHD_RequestTerminationCode why);
/* Must run for each MHD_CONNECTION_NOTIFY_CLOSED. */
void call_on_closed(struct api *api, struct MHD_Connection *conn);

/* ---- Host and Origin ------------------------------------------------------
 *
 * Any page in a browser on this machine can reach the loopback addresses, so the client
 * address proves nothing. The node checks headers that a page cannot forge:
 *
 *   Host    The name that the page uses for the node. A foreign name that resolves
 *           to 127.0.0.1 (DNS rebinding) is refused.
 *   Origin  The calling page, which must belong to this node. Newer browsers also
 *           send Sec-Fetch-Site, even when they omit Origin.
 *
 * Other programs send Host but no Origin.
 *
 * Thread: any; no state. */
struct origin_rules {
    const struct addr *listen; /* address of the listener */
    const struct config_texts *hosts;
    const struct config_texts *origins;
};

/* A loopback listener accepts localhost, 127.0.0.1, [::1] and its own address, alone or
 * with its port. It also accepts the names in `hosts`; a name listed without a port
 * matches any port. Other listeners accept any host. */
bool host_is_allowed(const struct origin_rules *r, const char *host);

/* Accepts an origin that is NULL (not sent), has the host `host`, or is listed in
 * `origins`. */
bool origin_is_allowed(const struct origin_rules *r, const char *origin,
                       const char *host);

/* `site` is Sec-Fetch-Site, NULL when not sent. */
bool site_is_allowed(const struct origin_rules *r, const char *site,
                     const char *origin);
