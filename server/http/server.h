#pragma once

#include <microhttpd.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/err.h"
#include "server/config/config.h"
#include "server/http/job.h"

/* Counts and durations of HTTP calls, by route and status.
 *
 * Thread: any. */
#define HTTP_STATS_ROUTES 128 /* the table's, and one for "no route" */

/* Upper bounds in seconds; a last bucket has none. */
#define HTTP_STATS_BOUNDS {0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10, 60}
#define HTTP_STATS_BUCKETS 9

/* Statuses counted one by one; the last stands for all others. */
#define HTTP_STATS_CODES                                                       \
    {200, 201, 202, 204, 206, 304, 400, 401, 403, 404, 405, 409,               \
     412, 413, 415, 416, 421, 422, 500, 503, 504, 507, 0}
#define HTTP_STATS_CODES_LEN 23

struct http_stat {
    atomic_ullong buckets[HTTP_STATS_BUCKETS];
    atomic_ullong sum_us;
};

struct http_stats {
    struct http_stat at[HTTP_STATS_ROUTES][HTTP_STATS_CODES_LEN];
    atomic_ullong connections; /* now open */
    atomic_ullong calls;       /* now running */
    atomic_ullong header_timeouts;
    atomic_ullong idle_closed; /* connections, to make room */
    atomic_ullong refused;     /* by Host or Origin */
};

/* `route` is the index in the table, or the length of the table for none. */
void http_stats_count(struct http_stats *s, unsigned route, unsigned status,
                      uint64_t duration_ns);

/* The http half of the REST interface: libmicrohttpd on its own threads. The
 * front door of the folder.
 *
 *     api_new -> api_start -> api_stop -> (hook `stopped`) -> api_free
 *
 * Stopping: accept no more; end the event streams; let running calls go on for
 * http.drain_timeout; answer what still waits for the loop; stop the threads,
 * with no connection suspended. The loop runs on meanwhile.
 *
 * Threads: as each function says. */
struct access;
struct api;
struct route_table;

/* The parts of the layer above that the server calls. */
struct api_hooks {
    /* [http] Authenticate and authorize a call. On false, the hook has replied. */
    bool (*is_allowed)(struct call *c);
    /* [http] Runs before the response is sent, and again when the call ends. */
    void (*audit)(struct call *c);
    /* [any] See api_watch_login(). */
    bool (*login_is_valid)(struct api *api, const struct addr *listen,
                           const struct caller *who);
    /* Calls of this handler are not written to the debug log. */
    void (*unlogged_handler)(struct call *c);

    /* The steps of api_stop(), in order. */
    void (*draining)(
        struct daemon *d); /* [loop] end the calls that never finish */
    void (*drained)(
        struct daemon *d); /* [loop] resume every suspended connection */
    void (*stop_threads)(
        struct daemon *d); /* [any] stop other threads that run calls */
    void (*stopped)(struct daemon *d); /* [loop] no HTTP thread is left */
};

/* All pointers are borrowed. */
struct api_context {
    struct daemon *daemon; /* opaque in this folder; for hooks and handlers */
    struct node *node;
    struct job_queue *jobs;
    const char *boot; /* the prefix of request ids */
    const struct route_table *routes;
    const struct api_hooks *hooks;
};

/* [loop] Bind the addresses of http.listen, skipping those that fail, and load the tokens
 * and the certificate. If no address can be bound: ERR_BUSY, ERR_ACCESS or ERR_INVALID,
 * with the address and advice in `em`. */
ERR_RESULT enum err api_new(const struct api_context *context, struct api **out,
                            struct errmsg *em);

/* [loop] Start the HTTP threads. ERR_LIMIT */
ERR_RESULT enum err api_start(struct api *api, struct errmsg *em);

/* [loop] Close timed-out connections and calls whose login has ended. The owner calls
 * this every second. */
void api_sweep(struct api *api);

/* [loop] Begin to stop; the hooks report the progress. */
void api_stop(struct api *api);
void api_free(struct api *api); /* not while stopping; may be NULL */

/* [any] The addresses served, ports filled in. */
size_t api_bound(const struct api *api, struct addr *out, size_t max);

/* [any] The path of the Unix socket served; "" when there is none. */
const char *api_socket(const struct api *api);

/* [any] The addresses that could not be bound, each with the reason; NULL
 * behind the last. */
const char *api_not_bound(const struct api *api, size_t at);

/* ---- for the calls ------------------------------------------------------*/

/* [any] The context that api_new() received, and two shortcuts into it. */
const struct api_context *api_context(const struct api *api);
const struct config *api_config(const struct api *api);
struct daemon *api_daemon(const struct api *api);
/* [any] The tokens of the node. */
struct access *api_access(const struct api *api);
/* [any] Is this an address that others reach, and http.insecure is off? Then it is
 * served by TLS, and requests need a token. */
bool api_is_guarded(const struct api *api, const struct addr *listen);
/* [any] What clients of such an address can recognise the node by: the SHA-256 of its
 * public key in base64, or "" when its certificate comes from http.tls_cert. The node's
 * own certificate is made if there is none. Errors as http_tls_open() */
ERR_RESULT enum err api_tls_pin(struct api *api, const char **out,
                                struct errmsg *em);
/* [any] Counters to add to. */
struct http_stats *api_stats(struct api *api);

/* [http] Suspend a connection; false when the node stops and nobody may wait
 * any more. [any] Wake it. */
bool api_suspend(struct api *api, struct MHD_Connection *conn);
void api_resume(struct api *api, struct MHD_Connection *conn);

/* [any] */
bool api_is_stopping(const struct api *api);

/* [http] A call begins and ends; its headers are complete. False: there are too
 * many connections for it. */
uint64_t api_call_begins(struct api *api, struct MHD_Connection *conn);
bool api_call_has_headers(struct api *api, struct MHD_Connection *conn);
/* The body of a call without a login is outstanding, or has arrived. */
void api_call_owes_body(struct api *api, struct MHD_Connection *conn,
                        bool owes);
void api_call_ends(struct api *api, struct MHD_Connection *conn);

/* [http] An upload begins, or all of it has come. In between it is watched
 * whether the client is still there. */
void api_call_takes_body(struct api *api, struct MHD_Connection *conn,
                         bool takes);

/* [http] Until the call ends, its connection is closed if the login of `who` (copied) ends.
 * `who` NULL: stop watching. */
void api_watch_login(struct MHD_Connection *conn, const struct addr *listen,
                     const struct caller *who);
/* [any] Close those connections now. This also happens every second, because logins
 * expire. */
void api_check_logins(struct api *api);

/* [http] Of which a connection is. NULL: there was no memory to remember it. */
struct api *api_of_connection(struct MHD_Connection *conn);
/* [any] The certificate; NULL: none was needed yet. */
struct http_tls *api_tls(struct api *api);

/* ---- the certificate --------------------------------------------------------*/

/* By which a node shows browsers and programs who it is. Without http.tls_cert the node
 * makes its own at the first use: http.key and http.crt in its data directory. No browser
 * knows it; the client firn recognises it by the pin, which tokens carry.
 *
 * The files of http.tls_cert and http.tls_key are read again when they have changed. The
 * next connection gets the new certificate; while the files are not in order, that is
 * told, and the old one stays.
 *
 * Thread: any. */
struct http_tls;

/* `config` is borrowed. ERR_INVALID: the files of the settings are not a certificate and
 * its key; ERR_NOT_FOUND, ERR_ACCESS, ERR_IO, ERR_NO_SPACE, ERR_NOMEM */
ERR_RESULT enum err http_tls_open(const struct config *config,
                                  const char *data_dir, struct http_tls **out,
                                  struct errmsg *em);
void http_tls_free(struct http_tls *t); /* may be NULL */

/* SHA-256 of the public key in base64 for URLs; "": the certificate is from files of the
 * settings. */
const char *http_tls_pin(const struct http_tls *t);

/* When it ends, on the wall clock; and what is wrong with the files since they have
 * changed, or "". */
void http_tls_state(struct http_tls *t, uint64_t *expires_ms,
                    struct errmsg *problem);

/* What libmicrohttpd calls for each connection: a gnutls_certificate_retrieve_function2. */
void *http_tls_callback(void);
