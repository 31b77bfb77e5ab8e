/* Requests to the node. One connection, reused; bodies of any size stream
 * through in both directions in bounded memory.
 *
 * Thread: main, and for what http_new_worker() made the thread that uses it. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/buf.h"
#include "base/err.h"

#define HTTP_LOCAL_URL "http://127.0.0.1:8420"

struct failover;
struct http;
struct write_doubt;

/* Up to `cap` bytes of the body to send; *len_out = 0 at its end. */
typedef enum err http_read_fn(void *arg, void *out, size_t cap,
                              size_t *len_out);
/* For a body in memory. `arg` is a struct slice, which the function advances. */
http_read_fn http_read_slice;

/* A piece of a received body. */
typedef enum err http_write_fn(void *arg, const void *bytes, size_t len);

/* The body's length became known (UINT64_MAX: it did not). */
typedef void http_size_fn(void *arg, uint64_t size);

#define HTTP_SIZE_UNKNOWN UINT64_MAX

struct http_request {
    const char *method; /* "GET" */
    const char *path;   /* escaped, with query; NULL: making it failed */

    const char *json; /* body, or NULL */

    http_read_fn *read; /* body as a stream, or NULL */
    uint64_t size;      /* of that stream, or HTTP_SIZE_UNKNOWN */
    const char *type;   /* of that stream; NULL: application/octet-stream */
    const char *coding; /* its Content-Encoding, or NULL */
    void (*rewind)(void *arg); /* restarts the stream; NULL: impossible */
    bool awaits_consent;       /* `read` runs only after "100 Continue" */

    http_write_fn *write;       /* takes the body of a 2xx answer, or NULL */
    http_size_fn *on_size;      /* before the first `write`; may be NULL */
    void (*on_tick)(void *arg); /* at least once a second; may be NULL */
    void *arg;                  /* for all callbacks */

    const char *accept;        /* NULL: application/json */
    const char *last_event_id; /* NULL or "": not sent, as the next two */
    const char *if_match, *if_none_match;
    const char *idempotency_key; /* set by failover.c */
    const char *const *headers;  /* further lines, ended by NULL; may be NULL */
    const char *range;           /* "bytes=0-99", or NULL */
    uint32_t stall_s;     /* give up after so long without a byte; 0: never */
    uint64_t deadline_ms; /* on clock_mono_ms(); 0: none */
    const atomic_bool *stop; /* NULL, or ends the request when it is true */
    /* Use a new connection: libcurl repeats a request if a reused one breaks. This is implied for
     * writes, except for those of workers, which only move content. */
    bool is_sent_once;
    /* Another request of this command counts as its hit or miss of the node's cache. */
    bool is_continued;
};

/* Is the method GET or HEAD? */
bool http_is_read(const struct http_request *rq);

#define HTTP_ETAG_SIZE 128
#define HTTP_STATUS_SIZE 24

struct http_reply {
    long status;
    char type[64];  /* media type without parameters, "" when not given */
    bool is_sparse; /* see formats/sparse_stream.h; set before `on_size` runs */
    char etag[HTTP_ETAG_SIZE]; /* "" when not given */
    char location[200];        /* "" when not given */
    uint64_t upload_offset;    /* of tus; HTTP_SIZE_UNKNOWN when not given */
    unsigned retry_after_s;    /* 0: not given */
    bool used_stored_login;    /* see `is_stored` below */
    bool was_sent;             /* bytes of the request have left this process */
    bool is_from_service;      /* a service has responded, and not the node */
    bool has_request_id;       /* X-Request-Id, which every node sends */
    bool is_foreign;           /* a proxy or another server has responded */
    /* The connection has failed or led to another server, and no callback has failed. */
    bool is_broken;
    char stale[16], member[16]; /* X-Firn-Stale and X-Firn-Member, or "" */
    char node_status[HTTP_STATUS_SIZE]; /* X-Firn-Status, or "" */
    bool is_idempotent;                 /* X-Firn-Idempotent */
    struct buf body; /* what `write` did not take; at most 64 MiB */
};

/* Has a proxy reported that it got no response from the node? The node may still have acted. */
bool http_is_proxy_failure(const struct http_reply *r);

/* The member that has proved that it knows a token of the cluster. */
struct http_member {
    char id[65];  /* for X-Firn-If-Node; "": unknown */
    char pin[64]; /* of its key, or that of a trusted proxy; "": no TLS */
};

/* How this program shows a node who it is, and the node shows it. */
struct http_login {
    char token[200]; /* "": none */
    char pin[64];    /* of the node's certificate, as libcurl wants it; one
                        that an authority has signed is accepted as well */
    bool is_stored;  /* by `firn login` */
    bool is_owner;   /* from the file `owner` of a data directory */
    bool is_cluster; /* a token of the cluster; see crypto/token_proof.h */
    bool is_proven;  /* requests go only to `member`; see http_bind() */
    struct http_member member;
};

/* In `pin`: any certificate will do. */
#define LOGIN_ANY_PIN "*"

/* The login for the node at `base`: see logins.h. `here`: its address on this machine, or
 * NULL. Errors as below. */
ERR_RESULT enum err login_find(const char *base, const struct addr *here,
                               struct http_login *out, struct errmsg *em);

/* Replace the token of `login` with the owner token of the node at `here`, or remove it if this
 * user cannot read the owner token. Errors as below. */
ERR_RESULT enum err login_find_owner(const struct addr *here,
                                     struct http_login *login,
                                     struct errmsg *em);

/* The fingerprint of a certificate as libcurl wants it, in the other alphabet and with
 * padding. ERR_INVALID: it is none */
ERR_RESULT enum err login_pin(const char *text, char out[static 64]);

/* FIRN_TOKEN: a token, or "TOKEN.PIN"; NULL: none. ERR_INVALID: it is cut short, or
 * others could read it on its way. See tokens.c. */
ERR_RESULT enum err login_read(const char *text, bool is_private,
                               struct http_login *out, struct errmsg *em);

/* `base` is the node's URL: [http(s)://]host[:port][/prefix][/api/v1], or unix:/path for
 * its Unix socket. The default scheme is that of a stored login, or else http.
 *   ERR_INVALID  it is no such URL
 *   ERR_NOMEM    out of memory */
ERR_RESULT enum err http_new(const char *base, struct http **out,
                             struct errmsg *em);
void http_free(struct http *h); /* may be NULL */

/* All further requests go to this member of the cluster, through the node of the URL.
 * NULL: to that node itself.
 *   ERR_NOMEM  out of memory */
ERR_RESULT enum err http_choose_node(struct http *h, const char *name);

/* For a token of the cluster, obtain a proof from whichever member responds at the URL, unless
 * `is_proven` is set. Later requests and workers stay with that member while they can reach it, also
 * behind a load balancer. The first request does this by itself. Errors as for http_send(), and
 *   ERR_AUTH  the node does not know the token, or is behind a proxy that is not trusted */
ERR_RESULT enum err http_bind(struct http *h, struct errmsg *em);

/* Another connection to the same node, for a thread that blocks all signals.
 * Main makes and frees it.
 *   ERR_NOMEM  out of memory */
ERR_RESULT enum err http_new_worker(const struct http *from, struct http **out,
                                    struct errmsg *em);

/* As `stop` in struct http_request, for all requests of `h` and of workers that are made from it later.
 * While it is set, the thread that uses `h` must block SIGPIPE. */
void http_set_stop(struct http *h, const atomic_bool *stop);

/* Nobody has said which node: where the one of `base` wants a login, use the Unix socket
 * of this machine's node if the user may. To be called before the first request. */
void http_may_change(struct http *h);

/* The next requests need the node's owner. After http_may_change(), use the Unix socket if this
 * user may open it and has no other login. */
void http_prefer_socket(struct http *h);

/* The URL is the one that `firn login --default` has stored; error messages mention that. */
void http_note_remembered(struct http *h);
bool http_is_remembered(const struct http *h);

/* Has http_choose_node() chosen another node? */
bool http_is_forwarded(const struct http *h);

/* Did the latest request fail because of a proxy of the environment? */
bool http_has_proxy_failed(const struct http *h);

/* Did the latest http_send() fail in a way that may pass soon, as during a restart or an election? */
bool http_is_outage(const struct http *h);

/* The writes of `h` that may have been applied although they have failed; see doubt.h. */
struct write_doubt *http_doubt(struct http *h);

/* X-Firn-Status of the response that is being received, or "". Valid during a `write` callback. */
const char *http_node_status(const struct http *h);

/* Repeat that choice now, for a command that runs longer than the node. Without an earlier
 * http_may_change(), the function does nothing. */
void http_choose_again(struct http *h);

/* For the next requests; may be changed. */
struct http_login *http_login(struct http *h);

/* The node's URL, without a slash at the end. */
const char *http_base(const struct http *h);

/* Where on this machine the node is (a Unix socket: all zero); false when it is
 * elsewhere. */
bool http_is_here(const struct http *h, struct addr *out);

/* What comes now is for standard output alone: http_send() ends with ERR_CLOSED
 * within a second when nobody reads that any more. */
void http_serve_output(struct http *h, bool is_on);

/* Send and receive. ERR_OK says only that an answer came, with any status.
 * `out` is always safe to clear afterwards.
 *   ERR_UNREACHABLE  nothing listens there
 *   ERR_TIMEOUT      the deadline passed, or nothing moved for `stall_s`
 *   ERR_CANCELLED    interrupt_seen(), or `stop`
 *   ERR_CLOSED       see http_serve_output()
 *   ERR_RESET        the connection broke in the middle
 *   ERR_PROTO        the server does not speak HTTP, or a 2xx response is not the node's
 * or what `read` or `write` returned, then `em` is left to them. */
ERR_RESULT enum err http_send(struct http *h, const struct http_request *rq,
                              struct http_reply *out, struct errmsg *em);
void http_reply_clear(struct http_reply *r);

/* A reply that is cleared at the end of its scope. Initialize it with {0}. */
#define reply_auto_t                                                           \
    __attribute__((cleanup(http_reply_clear))) struct http_reply

/* The steps of http_send(), for a caller that runs many requests in a multi handle of libcurl.
 * http_begin() prepares the easy handle `*curl`, and can fail with ERR_NOMEM. It first verifies the
 * node for a token of the cluster, which blocks and can fail like http_send(). The caller performs
 * the handle, and does so again if http_must_repeat() is true for the CURLcode `result`.
 * http_end() returns the result of http_send(), and must also follow an abandoned request. */
ERR_RESULT enum err http_begin(struct http *h, const struct http_request *rq,
                               struct http_reply *out, void **curl);
bool http_must_repeat(struct http *h, int result);
ERR_RESULT enum err http_end(struct http *h, int result, struct errmsg *em);

/* ---- for failover.c and watch.c ---- */

/* `h` takes over `f`, which then handles http_send(). */
void http_set_failover(struct http *h, struct failover *f);
struct failover *http_failover(const struct http *h); /* may be NULL */
/* Use another node and its login. This invalidates http_base(). Errors as for http_new(). */
ERR_RESULT enum err http_change_node(struct http *h, const char *base,
                                     struct errmsg *em);
/* http_send() for the present node only. */
ERR_RESULT enum err http_attempt(struct http *h, const struct http_request *rq,
                                 struct http_reply *out, struct errmsg *em);
