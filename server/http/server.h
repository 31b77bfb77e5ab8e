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
#define HTTP_STATS_ROUTES 240 /* more than all routes, for "no route" */

/* Upper bounds in seconds. The last bucket is unbounded. */
#define HTTP_STATS_BOUNDS {0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10, 60}
#define HTTP_STATS_BUCKETS 9

/* The statuses that are counted separately. The last entry counts all other statuses. */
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
    atomic_ullong idle_closed; /* idle connections that were evicted */
    atomic_ullong refused;     /* requests refused for Host, Origin or login */
};

/* `route` is the index in the table, or the length of the table for none. */
void http_stats_count(struct http_stats *s, unsigned route, unsigned status,
                      uint64_t duration_ns);

/* The HTTP server: libmicrohttpd on its own threads.
 *
 *     api_new -> api_start -> api_stop -> (hook `stopped`) -> api_free
 *
 * To stop, the server refuses new connections and lets running calls continue for
 * http.drain_timeout. It then completes the waiting calls and stops its threads. The
 * loop must keep running meanwhile.
 *
 * Threads: as each function says. */
struct access;
struct api;
struct route_table;

/* The parts of the layer above that the server calls. */
struct api_hooks {
    /* [http] Authenticate and authorize a call. On false, the hook has replied. */
    bool (*is_allowed)(struct call *c);
    /* [http] Run the handler of a route whose body is not streamed. */
    void (*handle)(struct call *c);
    /* [http] Runs before the response is sent, and again when the call ends. */
    void (*audit)(struct call *c);
    /* [any] See api_watch_login(). */
    bool (*login_is_valid)(struct api *api, const struct addr *listen,
                           const struct caller *who);
    /* [http] Add headers to any response. May be NULL. */
    void (*add_headers)(struct call *c);
    /* [http] Add headers to a response to OPTIONS. May be NULL. */
    void (*add_options)(struct call *c);
    /* Calls of this handler are not written to the debug log. */
    void (*unlogged_handler)(struct call *c);

    /* api_stop() calls the following hooks in order. */

    /* [loop] End the calls that never finish, such as event streams. */
    void (*draining)(struct daemon *d);
    /* [loop] Resume every suspended connection. */
    void (*drained)(struct daemon *d);
    /* [any] Stop any other threads that run calls. */
    void (*stop_threads)(struct daemon *d);
    /* [loop] No HTTP thread is left. */
    void (*stopped)(struct daemon *d);
};

/* All pointers are borrowed. */
struct api_context {
    struct daemon *daemon; /* opaque in this folder; for hooks and handlers */
    struct node *node;
    struct http_job_queue *jobs;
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

/* [any] The bound addresses of http.listen, with their actual ports. */
size_t api_bound(const struct api *api, struct addr *out, size_t max);

/* [any] The path of the Unix socket, or "". */
const char *api_socket(const struct api *api);

/* [any] The error message for the address number `at` that could not be bound; NULL
 * after the last one. */
const char *api_not_bound(const struct api *api, size_t at);

/* ---- remote access ---------------------------------------------------------
 *
 * One more guarded listener, which opens and closes at run time. api_start() opens it at the
 * stored address; see server/auth/remote.h. */

/* [http] Listen at `at` instead of the previous address, and store the choice. NULL closes the
 * listener and its connections. On failure the previous address stays in effect.
 *   ERR_BUSY, ERR_ACCESS, ERR_INVALID  the address cannot be opened; `em` says why
 *   ERR_IO, ERR_NO_SPACE, ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err api_set_remote(struct api *api, const struct addr *at,
                                   struct errmsg *em);

/* [any] Is the listener open? `problem`, which may be NULL, receives the reason why the stored
 * address is not open, or "". */
bool api_remote(struct api *api, struct addr *out, struct errmsg *problem);

/* [any] Open `at` for the cluster, unless the node has an external address of its own. A zeroed address
 * means the default, and NULL closes it. While it is set, api_set_remote() refuses to disable remote
 * access with ERR_CONFLICT. api_remote() reports a failure, and another call tries again. */
void api_set_cluster_remote(struct api *api, const struct addr *at);

/* [any] The address of remote access if none is given. */
struct addr api_default_remote(const struct api *api);

/* [any] The bound addresses of http.listen that are not loopback addresses. */
size_t api_external(const struct api *api,
                    struct addr out[static CONFIG_MAX_ADDRS]);

/* ---- for the calls ------------------------------------------------------*/

/* [any] The context that api_new() received, and two shortcuts into it. */
const struct api_context *api_context(const struct api *api);
const struct config *api_config(const struct api *api);
struct daemon *api_daemon(const struct api *api);
/* [any] The tokens of the node. */
struct access *api_access(const struct api *api);
/* [any] The channels for descriptors of clients; see descriptors.h. */
struct descriptors *api_descriptors(const struct api *api);
/* [any] An address is guarded if it is not a loopback address and http.insecure is off.
 * A guarded address uses TLS and requires a login. */
bool api_is_guarded(const struct api *api, const struct addr *listen);
/* [any] The pin by which clients verify the node; see http_tls_pin(). Creates the node's
 * certificate if necessary. Errors as for http_tls_open(). */
ERR_RESULT enum err api_tls_pin(struct api *api, const char **out,
                                struct errmsg *em);
/* [any] The counters, which callers may increment. */
struct http_stats *api_stats(struct api *api);

/* [http] Suspend a connection; returns false if the node is closing. api_resume() may be
 * called from any thread. */
bool api_suspend(struct api *api, struct MHD_Connection *conn);
void api_resume(struct api *api, struct MHD_Connection *conn);

/* [any] */
bool api_is_stopping(const struct api *api);

/* [http] Report the progress of a call. api_call_begins() returns the number of the
 * call. api_call_has_headers() returns false if the connection exceeds the limit. */
uint64_t api_call_begins(struct api *api, struct call *c);
bool api_call_has_headers(struct api *api, struct MHD_Connection *conn);
/* Report whether the body of an unauthenticated call is outstanding. */
void api_call_owes_body(struct api *api, struct MHD_Connection *conn,
                        bool owes);
void api_call_ends(struct api *api, struct call *c);
/* [http] The call of `conn` that has begun and not ended, or NULL. */
struct call *api_find_call(struct api *api, const struct MHD_Connection *conn);

/* [http] Report the start or end of an upload. During an upload, the server checks
 * whether the client has disconnected. */
void api_call_takes_body(struct api *api, struct MHD_Connection *conn,
                         bool takes);

/* [http] Until the call ends, close its connection if the login of `who` ends. `who` is
 * copied; NULL stops the watch. */
void api_watch_login(struct MHD_Connection *conn, const struct addr *listen,
                     const struct caller *who);
/* [any] Close the connections whose login has ended. api_sweep() also does this, because
 * logins expire. */
void api_check_logins(struct api *api);

/* [http] Does root, or the account that runs this node, own the client's end of this TCP connection?
 * False if the account cannot be determined. */
bool api_client_is_own(struct api *api, struct MHD_Connection *conn);

/* [http] The server of a connection; NULL if memory ran out when it was accepted. */
struct api *api_of_connection(struct MHD_Connection *conn);
/* [any] The certificate; NULL until it is needed. */
struct http_tls *api_tls(struct api *api);

/* ---- the certificate --------------------------------------------------------*/

/* The certificate of the HTTPS listeners. Without http.tls_cert, the node creates a
 * self-signed certificate on first use and stores it in the data directory as http.key
 * and http.crt. Browsers do not trust that certificate; `firn` verifies it by the pin
 * that tokens carry. If only http.crt is missing, the node certifies the same key again.
 *
 * The files http.tls_cert and http.tls_key are reloaded when they change, and new
 * connections get the new certificate. If the files are invalid, the node logs a warning
 * and keeps the old certificate.
 *
 * Thread: any. */
struct http_tls;

/* The addresses at which TLS is served. A wildcard stands for the machine's current addresses. */
#define TLS_LISTENERS_MAX (CONFIG_MAX_ADDRS + 1)
struct tls_listeners {
    struct addr at[TLS_LISTENERS_MAX];
    size_t len;
};

/* `config` is borrowed. A new self-signed certificate covers `listeners`; an existing one is never
 * replaced. ERR_INVALID: the files are not a certificate and its key.
 * ERR_NOT_FOUND, ERR_ACCESS, ERR_IO, ERR_NO_SPACE, ERR_NOMEM */
ERR_RESULT enum err http_tls_open(const struct config *config,
                                  const char *data_dir,
                                  const struct tls_listeners *listeners,
                                  struct http_tls **out, struct errmsg *em);
void http_tls_free(struct http_tls *t); /* may be NULL */

/* The SHA-256 hash of the public key in base64url, or "" if the certificate comes from
 * http.tls_cert. */
const char *http_tls_pin(const struct http_tls *t);

/* The same hash for the key that is in use, also if it comes from http.tls_cert. */
#define HTTP_PIN_SIZE 44
void http_tls_current_pin(struct http_tls *t, char out[static HTTP_PIN_SIZE]);

/* The SHA-256 hash of the whole certificate in hexadecimal, as browsers show it, or "" if the
 * certificate comes from http.tls_cert. */
const char *http_tls_digest(const struct http_tls *t);

/* [http] Send bytes and then the alert that ends the output of a TLS connection, bypassing
 * libmicrohttpd. The function does not block: it drops what the socket cannot take. The connection
 * can still receive. */
void http_tls_send_last(struct MHD_Connection *conn, const uint8_t *bytes,
                        size_t len);

/* Get the expiry time (wall clock) and the error of the latest reload, or "". */
void http_tls_state(struct http_tls *t, uint64_t *expires_ms,
                    struct errmsg *problem);

/* The gnutls_certificate_retrieve_function2 that libmicrohttpd calls for each
 * connection. */
void *http_tls_callback(void);
