/* The inside of a stream: its place on the connection's lists, what of it
 * was sent, and the queue of borrowed bytes. */
#pragma once

#include <ngtcp2/ngtcp2.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "quic/stream.h"

/* ---- bytes to send ---------------------------------------------------------*/

/* Bytes waiting to be sent and to be acknowledged: a ring of borrowed pieces
 * with a `release` each. Nothing is copied and, once the ring has its size,
 * nothing is allocated.
 *
 *     acked <= sent <= queued, offsets in the stream */
typedef void sendq_release_fn(void *arg);

struct sendq_piece {
    const uint8_t *bytes;
    size_t len;
    sendq_release_fn *release; /* may be NULL */
    void *arg;
};

struct sendq {
    struct sendq_piece *ring;
    size_t cap;        /* a power of two, or zero */
    size_t head;       /* the oldest piece that is not acknowledged */
    size_t len;        /* pieces held */
    size_t next;       /* pieces from head to the first with unsent bytes */
    size_t next_off;   /* bytes of that one that were sent */
    uint64_t head_off; /* stream offset of the oldest piece */
    uint64_t sent;
    uint64_t queued;
};

void sendq_init(struct sendq *q);
/* Release all and free. */
void sendq_clear(struct sendq *q);

/* ERR_NOMEM: `release` will not run. */
ERR_RESULT enum err sendq_add(struct sendq *q, const void *bytes, size_t len,
                              sendq_release_fn *release, void *arg);

/* Make `out` a copy of `q` that releases nothing. ERR_NOMEM leaves `out` unchanged. */
ERR_RESULT enum err sendq_borrow(const struct sendq *q, struct sendq *out);

static inline uint64_t sendq_unsent(const struct sendq *q)
{
    return q->queued - q->sent;
}

/* The unsent pieces in order, at most `max`, until they have `enough` bytes; returns how
 * many. */
size_t sendq_peek(const struct sendq *q, size_t enough, ngtcp2_vec *out,
                  size_t max);

/* The next `len` bytes, as sendq_peek() gave them, are on their way. */
void sendq_mark_sent(struct sendq *q, size_t len);

/* All before `offset` was acknowledged: release the pieces that are whole. */
void sendq_acked(struct sendq *q, uint64_t offset);

/* Release every piece: the receiver will not have them. */
void sendq_drop(struct sendq *q);

/* ---- the stream ------------------------------------------------------------*/

struct stream {
    struct conn *c;
    int64_t id;
    struct stream_pair *pair; /* only in a proxy: offload.h */
    const struct stream_ops *ops;
    void *arg;
    struct list node;   /* conn.streams */
    struct list turn;   /* conn.sending or conn.blocked */
    struct list action; /* conn.actions */

    uint64_t unconsumed; /* received, given to the user, not given back */
    uint64_t kept;       /* of these, given back to the connection */
    bool rx_dropped;     /* stopped: what still comes is thrown away */

    struct sendq out;
    size_t turn_bytes; /* sent in the present turn */
    bool fin_queued;
    bool fin_sent;
    bool tx_closed; /* reset, stopped or finished: queue no more */
    bool low;       /* below the mark and the user knows */

    bool tell_release; /* queued bytes are of no use any more */
    bool tell_stopped;
    uint64_t stopped_code;
};

/* Make one for ngtcp2's id. ERR_NOMEM. */
ERR_RESULT enum err stream_new(struct conn *c, int64_t id, struct stream **out);

/* Add a zeroed stream to a connection. */
void stream_attach(struct stream *s, struct conn *c);

/* The last callback, then free. Gives back what was not consumed. */
void stream_end(struct stream *s, enum err err);

/* From ngtcp2's callbacks. */
void stream_received(struct stream *s, const uint8_t *bytes, size_t len,
                     bool fin);
/* The user may exchange `*run`; see stream_ops.run. */
void stream_received_run(struct stream *s, struct run **run, bool fin);
void stream_was_reset(struct stream *s, uint64_t code);
void stream_acked(struct stream *s, uint64_t until);

/* From the writer. */
#define STREAM_VECS 16
struct stream_offer {
    ngtcp2_vec vecs[STREAM_VECS];
    size_t len;
    size_t bytes;
    bool fin; /* these are the last */
};
void stream_offer(const struct stream *s, struct stream_offer *o);
void stream_sent(struct stream *s, const struct stream_offer *o, size_t taken);
void stream_block(struct stream *s);
void stream_peer_stopped(struct stream *s, uint64_t code);
bool stream_can_probe(const struct stream *s);

/* Tell the user what had to wait. */
void stream_run_action(struct stream *s);
