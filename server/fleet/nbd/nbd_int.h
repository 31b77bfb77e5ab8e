/* What the files of this folder share.
 *
 * A callback only records its result and calls nbd_wake(). Parsing, replying and freeing happen in
 * one place, the step of the connection.
 *
 * Thread: the loop. */
#pragma once

#include <sys/types.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/list.h"
#include "base/loop.h"
#include "server/fleet/nbd/nbd.h"
#include "server/fleet/nbd/wire.h"
#include "server/node/node.h"

/* Bytes of the disk in one piece of a reply. A connection adds to its output only while the
 * output is shorter than this. */
#define NBD_PIECE (128u << 10)
/* Requests of one connection that are in progress. Further requests wait in the socket. */
#define NBD_REQUESTS_MAX 128

struct nbd {
    struct node *node;
    struct disk_modules modules;
    int fd; /* the listener; -1 after nbd_close() */
    ino_t inode;
    struct poller *poller;
    struct timer *pause;          /* resumes accepting after an error */
    struct list connections;      /* including closed ones with pending calls */
    uint64_t quiet_ms;            /* no warning is logged before this time */
    uint64_t next_refusal_log_ms; /* likewise for a refused disk */
    size_t pulls;                 /* of all connections */
    struct nbd_stats stats;
};

/* A wait for missing bytes. Zero it, and set `conn` and `done`. */
struct nbd_fetch {
    struct nbd_conn *conn;
    void (*done)(struct nbd_fetch *f);
    enum err err; /* the bytes will not arrive */

    struct pull *pull;
    struct timer *retry;
    struct backoff backoff;
    uint64_t deadline_ms; /* 0 before the first wait */
};

enum nbd_export_state {
    NBD_EXPORT_NONE,
    NBD_EXPORT_OPENING,
    NBD_EXPORT_FAILED,
    NBD_EXPORT_OPEN,
    NBD_EXPORT_IN_USE
};

struct nbd_export {
    enum nbd_export_state state;
    enum err err; /* of NBD_EXPORT_FAILED */
    struct disk disk;
    struct blob *blob; /* own reference; NULL until a part is local */
    uint64_t size;
    struct nbd_fetch size_fetch;
    bool was_read;
};

struct nbd_conn {
    struct nbd *server;
    struct list node;
    int fd; /* -1 once the connection is closed */
    struct poller *poller;
    struct defer step;
    struct timer *timeout; /* of the handshake */
    size_t calls;          /* pending calls that cannot be cancelled */
    bool is_ending;        /* close after the last reply */

    struct nbd_parser parser;
    uint8_t in[NBD_MESSAGE_MAX];
    size_t in_len;
    struct buf out;
    size_t sent; /* bytes of `out` */

    uint32_t option;            /* whose reply is in progress; 0: none */
    struct disk_address listed; /* the last version that LIST has sent */
    bool is_structured, has_allocation;
    struct nbd_export export;

    /* Each request is on one of these lists. */
    struct list ready, waiting;
    size_t requests;
    /* The read whose simple reply has begun; no other reply may interrupt it. */
    struct nbd_task *sender;
};

/* ---- nbd.c ---- */

/* Returns true at most once in ten seconds, so that a client cannot flood the log. */
bool nbd_may_warn(struct nbd *s);

/* ---- connection.c ---- */

/* Takes over `fd`, even on an error. */
ERR_RESULT enum err nbd_conn_start(struct nbd *s, int fd);
/* Close the socket. A later step frees the connection. */
void nbd_conn_close(struct nbd_conn *c);
void nbd_wake(struct nbd_conn *c);

/* In the functions below, an error means that the connection must be closed. The functions named
 * *_continue() return ERR_AGAIN if they have nothing to do until the next nbd_wake(). */

/* ---- options.c ---- */

/* Reply at once, or set `option`. */
ERR_RESULT enum err nbd_option_start(struct nbd_conn *c,
                                     const struct nbd_option *o);
/* Add to the reply to `option`, and clear that field at the end. */
ERR_RESULT enum err nbd_option_continue(struct nbd_conn *c);

/* ---- export.c ---- */

/* Wakes the connection when the state is NBD_EXPORT_OPEN or NBD_EXPORT_FAILED. */
void nbd_export_open(struct nbd_conn *c, const struct disk_address *a);
/* Mark the image as in use until nbd_export_close(). */
void nbd_export_use(struct nbd_conn *c);
/* No call may be pending. */
void nbd_export_close(struct nbd_conn *c);
/* Returns the blob once its size is proven to be that of the export, otherwise NULL. */
struct blob *nbd_export_blob(const struct nbd_export *x);

/* Wait for the byte `at`, or PULL_SIZE, as part of a read that ends at `end`. `done` runs from the
 * loop. Unless `err` is set, the caller then checks what is held and may wait again.
 * After ERR_NOMEM, `done` does not run. */
ERR_RESULT enum err nbd_fetch_wait(struct nbd_fetch *f, uint64_t at,
                                   uint64_t end);
/* A wait in progress ends without `done`. The struct can be used again. */
void nbd_fetch_stop(struct nbd_fetch *f);

/* ---- requests.c ---- */

/* Queue the request. This writes no output. */
ERR_RESULT enum err nbd_request_start(struct nbd_conn *c,
                                      const struct nbd_request *rq);
/* Advance one request by one piece. */
ERR_RESULT enum err nbd_request_continue(struct nbd_conn *c);
/* Free all requests that no worker is using. */
void nbd_requests_drop(struct nbd_conn *c);
