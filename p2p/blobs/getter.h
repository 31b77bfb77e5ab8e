/* One request on one stream: send it, receive the answer, hand the bytes to a
 * worker in order, and report what was verified.
 *
 * Bytes are copied once, from the packet into a run, and verified and written
 * from there. The sender is slowed down when RUNS_EAGER bytes wait for the
 * worker, or RUNS_EAGER_ALL of all requests. Under a speed limit bytes are paid
 * for before they go to the worker, so the peer and the next requests follow
 * the limit. What the windows allow at the start comes at once: up to 2 MiB per
 * stream and 4 MiB per connection. It is paid for as well, so the mean is
 * exact.
 *
 * Thread: the loop; the callbacks too, never inside a call. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/list.h"
#include "blobs/blobs_limits.h"
#include "blobs/receiver.h"

struct blob;
struct conn;
struct encoding;
struct frame_cache;
struct getter;
struct limit_binding;
struct limit_own;
struct limits;
struct loop;
struct omission;
struct run_pool;
struct workers;

struct getter_end {
    enum err err;      /* OK: all parts came
                        NOT_FOUND: the sender lacks part `fault.part`
                        TRUNCATED, RESET: it stopped within that part
                        REFUSED, LIMIT: the sender refused, or is too busy
                        MISMATCH, TOO_LARGE, CONFLICT: see fault
                        CLOSED: the connection is gone
                        CANCELLED: getter_stop()
                        others: a fault of this node, fault.is_ours */
    uint64_t code;     /* of its RESET_STREAM */
    uint64_t bytes;    /* received in all */
    enum err conn_err; /* CLOSED: why the connection ended */
    size_t lies;       /* wrong pieces */
    struct receiver_fault fault;
    /* Groups that failed verification with supplied blocks, and did not count as lies;
     * borrowed for the call. */
    const struct ranges *unmatched;
};

struct getter_ops {
    /* Something came. */
    void (*bytes)(struct getter *g, size_t len, void *arg);
    /* Verified; borrowed for the call. */
    void (*receipts)(struct getter *g, const struct receipt *r, size_t len,
                     void *arg);
    /* The source claims that these groups are zeros; borrowed for the call. Runs only
     * for an encoded request with `wants_zeros`, at most once. */
    void (*zero_map)(struct getter *g, const struct ranges *groups, void *arg);
    /* Part `part` is larger than a group, `size` bytes as the sender claims:
     * getter_give() its blob. */
    void (*need_blob)(struct getter *g, size_t part, uint64_t size, void *arg);
    /* The first piece that is wrong; MISMATCH will be the end. */
    void (*lied)(struct getter *g, const struct receiver_fault *f, void *arg);
    /* The end, once. Free the getter now or later. */
    void (*ended)(struct getter *g, const struct getter_end *end, void *arg);
};

struct getter_config {
    struct loop *loop; /* all borrowed */
    struct workers *workers;
    struct run_pool *runs;
    struct limits *limits;
    struct limit_own *own; /* of the transfer; or NULL */
    size_t *works;         /* counts work items that workers have */
    struct conn *conn;
    const struct buf *request; /* for the call only */
    /* NULL: the response is plain. Otherwise the request is sent with these options, in
     * which the getter sets `limit` and `omitted`; for the call only. */
    const struct encoding *encoding;
    const struct omission *omission; /* with `encoding`; until freed */
    struct frame_cache *frames;      /* with `encoding` */
    struct blob_part *parts;         /* until `ended`, or until freed */
    size_t parts_len;
    uint64_t max_size;
    const struct getter_ops *ops;
    void *arg;
};

/* Open a stream and ask. ERR_AGAIN: the peer allows no more streams now;
 * ERR_CLOSED: the connection is gone; ERR_NOMEM. */
ERR_RESULT enum err getter_new(const struct getter_config *cfg,
                               struct getter **out);

/* Do received bytes wait for a worker, the store, the owner or a speed
 * limit, or is the peer slowed down by this node? */
bool getter_is_busy(const struct getter *g);

/* Does it wait for getter_give()? */
bool getter_waits(const struct getter *g);

/* Bytes received so far. */
uint64_t getter_bytes(const struct getter *g);

/* Does a speed limit delay it, or did a moment ago? */
bool getter_is_paced(const struct getter *g);

/* Do received bytes wait for a speed limit? If so, `*out` is that limit. */
bool getter_find_limit(const struct getter *g, struct limit_binding *out);

/* Are bytes received faster than they are verified and written? */
bool getter_awaits_store(const struct getter *g);

/* The answer to need_blob(). The part takes over the reference. */
void getter_give(struct getter *g, struct blob *b);

/* Stop verifying for now, or go on. */
void getter_hold(struct getter *g, bool hold);

/* Read no more. What has come is still verified; then the end is CANCELLED,
 * or OK if all had come. */
void getter_stop(struct getter *g);

/* No callback runs any more, but a worker may still use the parts. `done`
 * runs when it does not, perhaps inside this call. `g` may be NULL. */
typedef void getter_freed_fn(void *arg);
void getter_free(struct getter *g, getter_freed_fn *done, void *arg);

/* Runs are the buffers that take received bytes to a worker. A few are kept,
 * so that their pages stay in the cache. */
struct run_pool {
    struct list free;
    size_t len;     /* of them */
    size_t out;     /* runs in use */
    size_t pending; /* bytes in them, received and not yet verified */
};

void run_pool_init(struct run_pool *p);
void run_pool_clear(struct run_pool *p); /* all must be back */
