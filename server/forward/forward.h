/* REST requests that one member of a cluster forwards to another.
 *
 *     client --HTTP--> entry node --/firn/http/1 over QUIC--> member
 *     nodes.c          forward.c                              forward_serve.c
 *
 * The entry node authenticates the caller and sends the caller's scopes with the
 * request. The member applies the same routes and checks as for its own clients.
 *
 * A call of a service takes the same path, but ends at the socket of the service. If the service
 * is on the entry node, forward.c and forward_serve.c exchange the bytes without QUIC. */
#pragma once

#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/id.h"
#include "server/forward/forward_target.h"
#include "server/forward/forward_wire.h"

struct api;
struct call;
struct registry;

/* ---- outgoing requests (forward.c) --------------------------------------
 *
 * Each call is shared by the client's http thread and the loop, which exchange its
 * bytes through two bounded buffers. When a buffer is full or empty, the client waits
 * on a suspended connection, and the member waits through QUIC flow control. */
struct forwards;
struct forward;
struct forward_server;

/* Limits on concurrent calls: for each member, and in total. They apply separately to calls of
 * the API and to calls of services, so that a slow service cannot block the API. */
#define FORWARD_MAX_PER_NODE 64
#define FORWARD_MAX 256
/* Scrapes of metrics are counted separately, because Prometheus may scrape all members at once,
 * and because a token for metrics must not be able to block other calls. */
#define FORWARD_MAX_SCRAPES_PER_NODE 16
#define FORWARD_MAX_SCRAPES 1024

/* [loop] The arguments are borrowed; `server` serves the calls of this node's own services.
 * ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err forwards_new(struct api *api, struct node *node,
                                 struct directory *directory,
                                 struct forward_server *server,
                                 struct forwards **out);
/* [loop] End all current and future calls, so that no connection stays suspended. */
void forwards_close(struct forwards *fs);
/* [loop] Call this after the http threads have ended. May be NULL. */
void forwards_free(struct forwards *fs);

/* The header field in which a client names the node of a service. */
#define FORWARD_TO_NODE "X-Firn-Node"

/* The destination of a call. */
struct forward_to {
    /* A name, an id or an id prefix. NULL: the nearest node that offers `service`. */
    const char *node;
    const char *service; /* a valid name; NULL: the REST API */
    /* From the last byte of the request that was sent to the start of the response; 0: as
     * long as any request of the API may take. */
    uint64_t timeout_ms;
};

/* How calls of services have ended since the start. */
enum service_outcome {
    SERVICE_DELIVERED, /* at the entry node: and the response has begun */
    SERVICE_UNKNOWN,
    SERVICE_NOT_DELIVERED,
    SERVICE_OUTCOME_UNKNOWN,
    SERVICE_OUTCOMES
};

/* [any] Count the calls of this node's clients. */
uint64_t forwards_count(const struct forwards *fs,
                        enum service_outcome outcome);

/* [http] Forward `r` for the client of `c`. All arguments are copied. The call starts
 * immediately, or with the body if c->is_spooled, and ends with the client's connection.
 *   ERR_INVALID, ERR_TOO_LARGE  the request cannot be sent
 *   ERR_NOMEM */
ERR_RESULT enum err forward_new(struct forwards *fs, const struct call *c,
                                const struct forward_to *to,
                                const struct forward_request *r,
                                struct forward **out);

/* [http] Release the call, ending it if it is still running. */
void forward_leave(struct forward *f);

/* [http] Append bytes to the request body. Returns false, and appends nothing, if the
 * buffer is full; the caller then waits with forward_wait(). */
bool forward_put(struct forward *f, const void *bytes, size_t len);
void forward_put_end(struct forward *f); /* may be repeated */

/* [http] Suspend the connection by calling `suspend`, unless response bytes, the end
 * of the call or free buffer space have appeared since the last wait. Returns true if
 * the connection is suspended. */
typedef bool forward_suspend_fn(void *arg);
void forward_wait(struct forward *f, forward_suspend_fn *suspend, void *arg);

/* [http] The response head, valid as long as `f`; NULL if it has not arrived. */
const struct forward_reply *forward_answer(struct forward *f);

/* [http] The outcome of the call, or FORWARD_RUNNING. `em` receives the details. */
enum forward_end forward_ended(struct forward *f, struct errmsg *em);

/* [http] Has the call started, and not failed before its delivery? */
bool forward_may_be_delivered(struct forward *f);

/* [http] The ids of the matching nodes after FORWARD_AMBIGUOUS, or the id of the node that
 * has responded. */
size_t forward_matches(struct forward *f,
                       struct node_id out[static FORWARD_MATCHES_MAX]);

/* [http] Read from the response body. Returns 0 if no bytes are buffered. */
size_t forward_take(struct forward *f, void *out, size_t max);

/* [http] The number of buffered bytes of the response body. */
size_t forward_held(struct forward *f);

/* ---- incoming requests (forward_serve.c) --------------------------------
 *
 * An incoming request is written as HTTP/1.1 to a socket pair whose other end belongs
 * to libmicrohttpd, and the response is read from the same socket. Handlers therefore
 * treat it like a local request. A call of a service is written to a connection to the
 * service instead. */

/* The id of the node that a request comes from, as QUIC has proven it. */
#define FORWARD_CALLER_NODE "X-Firn-Caller-Node"

/* [loop] Start serving node->calls. The arguments are borrowed. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err forward_server_new(struct api *api, struct node *node,
                                       struct registry *registry,
                                       struct forward_server **out);
/* [loop] Stop accepting requests. */
void forward_server_close(struct forward_server *s);
/* [any] Stop the server's http thread. No connection may be suspended during or after
 * this call. */
void forward_server_stop(struct forward_server *s);
/* [loop] May be NULL. */
void forward_server_free(struct forward_server *s);

/* [any] Count the calls that were addressed to services of this node. A call that its caller
 * cancels before the delivery is not counted. */
uint64_t forward_server_count(const struct forward_server *s,
                              enum service_outcome outcome);

/* [http] Fill in c->caller for a request that another member forwarded. */
void forward_find_caller(struct call *c);

/* ---- calls of this node's own services (forward_serve.c) -------------------
 *
 * These functions replace the stream of /firn/service/1, and carry the same bytes.
 *
 * Thread: the loop. */
struct served;

/* The callbacks may run inside served_feed(), and must not call the functions below. */
struct served_ops {
    /* Accept bytes from the callee. */
    enum err (*data)(const uint8_t *bytes, size_t len, void *arg);
    /* The number of accepted bytes that the client has yet to read. */
    size_t (*held)(void *arg);
    /* served_is_writable() has become true. */
    void (*writable)(void *arg);
    /* The call is freed. `code` is FORWARD_OK if the response is complete. */
    void (*ended)(enum forward_code code, void *arg);
};

/* Returns NULL if this node serves too many calls, or memory runs out. */
struct served *served_new(struct forward_server *s,
                          const struct served_ops *ops, void *arg);
/* Pass bytes of the caller, which are the last ones if `fin` is set. */
void served_feed(struct served *c, const uint8_t *bytes, size_t len, bool fin);
bool served_is_writable(const struct served *c);
/* Continue after `held` has decreased. */
void served_resume(struct served *c);
/* Cancel the call; `ended` does not run. May be NULL. */
void served_free(struct served *c);
