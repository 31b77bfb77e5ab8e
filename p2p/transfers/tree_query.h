/* The requesting side of `/firn/blobs/1` (blobs/tree_wire.h): the connection to a source,
 * and one request for a part of a hash tree or for a block list.
 *
 * Thread: the loop; the callbacks too, never inside a call. */
#pragma once

#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"

struct conn;
struct source;
struct sources;
struct stream;
struct timer;
struct transfers;
struct tree_dial;
struct tree_query;
struct tree_request;

/* ---- the connection -----------------------------------------------------*/

/* A zeroed struct is closed. */
struct tree_link {
    struct conn *conn;      /* own reference; NULL: not connected */
    struct tree_dial *dial; /* NULL: no dial is in progress */
};

/* The end of a dial. `l->conn` is NULL if the dial failed. */
typedef void tree_link_fn(struct tree_link *l, void *arg);

/* Dial the source for a closed link. Errors are those of quic_dial(), and after one `done`
 * does not run. */
ERR_RESULT enum err tree_link_open(struct tree_link *l, struct transfers *ts,
                                   const struct source *s, tree_link_fn *done,
                                   void *arg);

/* Cancel the dial or release the connection. No callback runs afterwards. */
void tree_link_close(struct tree_link *l);

/* ---- one request --------------------------------------------------------*/

/* The end of a request. The callback may clear the query or start it again.
 *   ERR_OK         `response` is complete
 *   ERR_LIMIT      the peer is busy
 *   ERR_RESET      the peer refused
 *   ERR_TIMEOUT    the peer was silent for `timeout_ms`
 *   ERR_CLOSED     the connection is lost
 *   ERR_TOO_LARGE  the response exceeds TREE_ANSWER_MAX
 *   ERR_NOMEM */
typedef void tree_query_fn(struct tree_query *q, enum err e);

/* Zero the struct and set the first four fields. */
struct tree_query {
    struct transfers *transfers; /* borrowed */
    struct sources *sources;     /* borrowed; counts the received bytes */
    uint64_t timeout_ms;
    tree_query_fn *done;

    struct buf response;   /* valid until the next start */
    struct stream *stream; /* NULL: no request is in flight */
    struct timer *timer;
};

/* After an error `done` does not run.
 *   ERR_LIMIT  the peer allows no further stream now
 *   ERR_CLOSED, ERR_NOMEM */
ERR_RESULT enum err tree_query_start(struct tree_query *q, struct conn *c,
                                     const struct tree_request *r);

/* End the request, if there is one, without a callback. `response` stays. */
void tree_query_stop(struct tree_query *q);

/* Stop the query and free the response. The query may be started again. */
void tree_query_clear(struct tree_query *q);
