/* The transport threads of an endpoint, and the routing of datagrams among them.
 *
 * Each thread runs an event loop with a child endpoint, which neither dials nor accepts: it adopts
 * established connections (offload.h). Its sockets share the parent's ports, and the kernel selects
 * a socket by the connection id. That selection is only an optimization. A datagram that reaches
 * the wrong endpoint, as after a change of id or when GRO has joined it to another connection's,
 * is forwarded to its owner.
 *
 * Threads start on demand, and run until the endpoint closes.
 *
 * Thread: the parent's loop, unless a function is marked [any] or [thread]. */
#pragma once

#include <pthread.h>

#include "base/mailbox.h"
#include "quic/endpoint_int.h"

struct run;

/* A function call on another thread. */
struct quic_task {
    struct mail mail;
    void (*run)(struct quic_task *t);
};

struct quic_thread {
    /* Constant while the thread runs. */
    struct quic_threads *all;
    pthread_t id;
    struct loop *loop;
    struct mailbox *inbox; /* struct quic_task */
    struct quic *q;        /* the child endpoint */
    struct timer *tick;    /* runs twins_report() */

    struct cpu_meter cpu; /* the thread's */
    struct quic_task stop;
    struct quic_stats stats; /* a copy of q->stats, under the lock of `all` */
};

/* Starts no thread. Returns NULL without memory. */
struct quic_threads *threads_new(struct quic *parent);
/* Stop and join the threads, whose connections must have ended. `all` may be NULL. */
void threads_free(struct quic_threads *all);

/* The thread with the fewest active connections, which is started if necessary. Returns NULL if
 * there is none, or if the threads cannot take another connection. */
struct quic_thread *threads_choose(struct quic_threads *all);

/* Add the threads' counters of datagrams to `sum`. */
void threads_add_stats(struct quic_threads *all, struct quic_stats *sum);
/* [thread] Make the current counters visible to threads_add_stats(). */
void thread_publish_stats(struct quic_thread *t);

/* [any] Run a task on the parent's loop. */
void threads_post_to_parent(struct quic_threads *all, struct quic_task *task);

/* [any] Declare that a connection id or a stateless reset token belongs to `t`. ERR_NOMEM. */
ERR_RESULT enum err thread_add_route(struct quic_thread *t,
                                     struct quic_cid_key key);
/* [any] Harmless for a key that does not belong to `t`. */
void thread_remove_route(struct quic_thread *t, struct quic_cid_key key);

/* [any] The endpoint `q`, a parent or a child, has no connection for `d`. Pass a copy to the owner.
 * `vc` is NULL unless `d` is QUIC. Returns false if `q` must handle the datagram itself. */
bool threads_forward(struct quic *q, const struct quic_datagram *d,
                     const ngtcp2_version_cid *vc);

/* [any] An empty run of RUN_SIZE, or NULL without memory. */
struct run *threads_get_run(struct quic_threads *all);
/* Release a run of any capacity. A few are kept, because fresh pages are expensive. */
void threads_put_run(struct quic_threads *all, struct run *r);
