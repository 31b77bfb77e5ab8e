/* A connection that has moved to a transport thread.
 *
 *          loop (proxy.c)                      transport thread (twin.c)
 *     user <-> proxy  --- struct *_orders --->  twin <-> ngtcp2 <-> socket
 *                     <--- struct *_report ---
 *
 * The *twin* is an ordinary connection of the thread's endpoint, and owns the state of ngtcp2.
 * The original struct conn and its streams remain as *proxies*, so users keep their pointers and
 * their callbacks. A proxy accounts for the receive windows and releases sent buffers, which the
 * twin only borrows.
 *
 * Orders and reports are accumulated state rather than queues of messages. They merge while the
 * other side is busy, and ending a stream or a connection needs no memory. The lock is held only
 * to update or take that state, never during I/O or a callback.
 *
 * The twin always ends first. The loop frees a stream_pair after its last report; the thread frees
 * the struct offload after the last order. */
#pragma once

#include "quic/conn_int.h"
#include "quic/stream_int.h"
#include "quic/threads.h"

struct stream_orders {
    enum { OPEN_NONE, OPEN_BIDI, OPEN_UNI } open;
    struct sendq pieces; /* to send; they have no `release` */
    uint64_t credit;     /* bytes to add to the stream's receive window */
    bool finish, reset, stop;
    uint64_t reset_code, stop_code;
};

enum stream_event {
    STREAM_OPENED = 1 << 0, /* by the peer */
    STREAM_FIN = 1 << 1,
    STREAM_RESET = 1 << 2,
    STREAM_STOPPED = 1 << 3,
    STREAM_DROPPED = 1 << 4, /* the twin reads no more of the queued bytes */
    STREAM_CLOSED = 1 << 5,
};

struct stream_report {
    unsigned events; /* enum stream_event */
    uint64_t reset_code;
    uint64_t sent, released; /* offsets in the stream */
    struct list runs;        /* received, in order */
};

struct stream_pair {
    struct offload *offload;
    bool wants_runs;      /* the user has stream_ops.run; constant */
    struct stream *proxy; /* the loop's */

    /* The thread's. */
    struct stream *twin;
    struct run *filling;
    uint64_t opened_ns; /* by this node; 0 after the first byte arrives */
    unsigned events;    /* not yet in `report` */
    uint64_t reset_code;

    /* Under the lock. */
    struct list ordered, reported; /* in the lists of struct offload */
    struct stream_orders orders;
    struct stream_report report;
    bool is_closed; /* the thread must not use the pair any more */
};

/* The arguments of conn_migrate(). */
struct move_order {
    struct udp *udp; /* NULL: no move */
    struct addr to;
    bool at_once;
};

struct conn_orders {
    struct move_order move;
    uint64_t credit; /* bytes to add to the connection's receive window */
    uint64_t keep_alive_ms, probe_ms;
    /* With the proxy's code and reason, which are constant by now. */
    bool close;
    bool drop;    /* without notifying the peer */
    bool is_last; /* the proxy has ended */
};

struct conn_report {
    struct conn_stats stats;
    struct addr remote;
    uint64_t heard_ns;
    uint64_t streams_allowed[2];  /* since the move; the index is `is_uni` */
    unsigned moves, lossy_rounds; /* calls of the watch so far */
    bool is_mtu_restricted;
    bool has_ended;
    struct conn_end end;
};

struct offload {
    struct quic_thread *thread;
    struct conn *proxy, *twin;
    struct quic_task adopt, take_orders, take_report;

    /* The loop's. */
    struct conn_report known; /* the latest that was taken */
    uint64_t credit;          /* not yet in `orders` */
    uint64_t proxy_opened[2];
    uint64_t active_ms; /* the time of the latest bulk traffic */
    struct rate_gauge gauge;

    /* The thread's. */
    struct conn_report draft;
    uint64_t twin_opened[2];
    uint64_t response_rtt_ns; /* reported as `rtt_latest_ns`; 0: none yet */
    bool is_urgent;           /* the next report must not wait for the tick */
    bool is_stale;            /* the tick has something to report */

    pthread_mutex_t lock; /* guards the rest */
    struct conn_orders orders;
    struct conn_report report;
    struct list ordered, reported;            /* struct stream_pair */
    bool are_orders_posted, is_report_posted; /* the task is in a mailbox */
};

/* offload.c; on the loop, unless marked */

/* Count the new traffic of a bulk connection or its proxy. */
void offload_measure(struct conn *c);
/* At the end of a flush: move a bulk connection to a thread if that is worthwhile and possible. */
void offload_consider(struct conn *c);
/* [any] Give `proxy` a pair without a twin. Returns NULL without memory. */
struct stream_pair *stream_pair_new(struct offload *o, struct stream *proxy);

/* proxy.c; on the loop. These replace the calls of ngtcp2, and take effect at the next flush. */

/* Errors as for conn_open_stream(). */
ERR_RESULT enum err proxy_open(struct stream *s, bool is_uni);
void proxy_send(struct stream *s, const void *bytes, size_t len);
void proxy_extend_window(struct stream *s, uint64_t len);
void proxy_finish(struct stream *s);
void proxy_reset(struct stream *s, uint64_t code);
void proxy_stop(struct stream *s, uint64_t code);
void proxy_free_pair(struct stream *s);
void proxy_move(struct conn *c, const struct move_order *move);
void proxy_drop(struct conn *c);
void proxy_flush(struct conn *c);
void proxy_take_report(struct quic_task *t);

/* twin.c; on the thread */

extern const struct quic_watch twin_watch;
void twin_adopt(struct quic_task *t);
void twin_take_orders(struct quic_task *t);
/* Update o->draft. The loop may call this before the adoption. */
void twin_describe(struct offload *o);
/* At the end of a twin's flush. */
void twin_flushed(struct conn *c);
/* Report everything that has been delayed. */
void twins_report(struct quic_thread *t);
