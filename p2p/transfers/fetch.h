/* Fetches units of a blob or a sequence from many sources at once: connects the
 * scheduler with connections, answers and time. The owner (blob_fetch.c,
 * seq_fetch.c) knows what the units are.
 *
 * Thread: the loop; the callbacks too. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/ranges.h"
#include "blobs/omission.h"
#include "blobs/receiver.h"
#include "crypto/hash.h"
#include "quic/conn.h"
#include "transfers/scheduler.h"
#include "transfers/sources.h"

struct encoding;
struct fetch;
struct getter;
struct getter_ops;
struct holds_watch;
struct transfers;

/* One request: what is asked, and what answers it. */
struct order {
    struct buf request;      /* bytes to send */
    struct blob_part *parts; /* with own references to their blobs */
    size_t parts_len;
    struct ranges *sets; /* chunk sets that parts point to */
    size_t sets_len;
    uint64_t *units; /* unit of each part; NULL: part 0 is all of them */
};

/* A blob that a request needs in order to go on. */
struct fetch_need {
    uint32_t id;   /* of the request */
    uint64_t unit; /* of a sequence: the child */
    const struct hash *hash;
    uint64_t size; /* as its source claims */
};

struct fetch_ops {
    /* Fill in a request for `units`, and for the last unit if that proves how
     * many there are; only request, parts, sets, units. ERR_NOMEM,
     * ERR_TOO_LARGE. */
    enum err (*order)(struct fetch *f, const struct ranges *units,
                      bool wants_last, struct order *o, void *arg);
    /* May the request for `groups` be sent to `source` now? If not, the request waits
     * without a timeout, and the question is repeated by fetch_resume(). Precedes `omit`,
     * under the same condition. Must not call the fetch. May be NULL. */
    bool (*is_ready)(struct fetch *f, size_t source,
                     const struct ranges *groups, void *arg);
    /* Name the blocks within `groups` that the owner can supply, in the zeroed `out`.
     * Runs once for each request, when it is sent, and only if its source accepts
     * omissions. Groups that fail verification with supplied blocks are requested again
     * in full. Blocks of the last group, and of a blob of at most ENCODED_MIN_BLOB bytes,
     * are always sent. May be NULL. */
    void (*omit)(struct fetch *f, const struct ranges *groups,
                 struct omission *out, void *arg);
    /* Verified content came; `fresh` of its bytes are new. Call fetch_got(),
     * fetch_count(). */
    void (*receipt)(struct fetch *f, const struct order *o,
                    const struct receipt *r, uint64_t fresh, void *arg);
    /* Answer with fetch_give() or fetch_refuse(), now or later. */
    void (*need_blob)(struct fetch *f, const struct fetch_need *n, void *arg);
    /* Request `id` is over, and no worker has it any more. May be NULL. Must
     * call nothing but fetch_give(). */
    void (*over)(struct fetch *f, uint32_t id, void *arg);
    /* The end, once, from the loop. Free the fetch in it or later. */
    void (*done)(struct fetch *f, enum err e, const struct errmsg *em,
                 void *arg);
};

struct fetch_config {
    struct transfers *transfers;  /* borrowed */
    struct sources *sources;      /* borrowed */
    const struct ranges *missing; /* units; copied */
    bool is_sequence;             /* units are children, else groups */
    struct hash hash;             /* of the blob, or the sequence */
    bool is_searching;            /* sources are looked for, until
                                     fetch_searched() */
    const struct fetch_ops *ops;
    void *arg;
};

/* Something must be missing. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err fetch_new(const struct fetch_config *cfg,
                              struct fetch **out);

/* Call once; everything comes back by the ops, from the loop. */
void fetch_start(struct fetch *f);

/* These units are verified and kept; there are so many in all. */
void fetch_got(struct fetch *f, uint64_t begin, uint64_t end);
void fetch_got_child(struct fetch *f, uint64_t child, uint64_t bytes);
void fetch_count(struct fetch *f, uint64_t units);

/* The blob that request `id` needs; takes over the reference. NULL: the
 * fetch ends with `e`. No error if the request is over. */
void fetch_give(struct fetch *f, uint32_t id, struct blob *b, enum err e);

/* End the request: `unit` will be fetched in another way. What came is kept. */
void fetch_leave(struct fetch *f, uint32_t id, uint64_t unit);

/* End the request: the `size` that its source claims is wrong. */
void fetch_refuse(struct fetch *f, uint32_t id, uint64_t size);

/* ---- while it runs ------------------------------------------------------*/

/* A source was appended to the list; or the one at `source` was found again. */
void fetch_source_added(struct fetch *f);
void fetch_source_again(struct fetch *f, size_t source);

/* The search for sources is over. */
void fetch_searched(struct fetch *f);

/* Ask every source what it holds of the blob, from now on. */
void fetch_watch(struct fetch *f);

/* Fetch these units first, in order; borrowed for the call. */
void fetch_urge(struct fetch *f, const struct ranges *units);
/* Fetch these after them, and before all others. */
void fetch_early(struct fetch *f, const struct ranges *units);

/* A reader is at this unit, in order; UINT64_MAX: none. Short reads wait for the
 * units `reads`; borrowed for the call. */
void fetch_read(struct fetch *f, uint64_t unit, const struct ranges *reads);

/* Send the waiting requests for which fetch_ops.is_ready now returns true. */
void fetch_resume(struct fetch *f);

/* Stop verifying for now, or go on. */
void fetch_hold(struct fetch *f, bool hold);

/* No callback runs any more. Work that a worker has is finished and ignored.
 * May be called from `done`. May be NULL. */
void fetch_free(struct fetch *f);

/* ---- inside: for fetch.c and sources.c -------------------------------------*/

#define FETCH_EVENTS 512 /* that wait while actions are carried out */

/* One request in flight. Outlives the fetch while a worker has it. */
struct fetch_request {
    struct list node;        /* of `requests`, then of `leaving` */
    struct list source_node; /* of source.requests, while `is_open` */
    struct fetch *fetch;     /* NULL: freed */
    uint32_t id;
    size_t source;
    bool is_refused; /* waits, since the peer allows no more streams */
    bool is_waiting; /* for fetch_ops.is_ready */
    bool is_open;    /* counted in its source */
    bool has_lied;   /* its source was reported */
    bool is_left;    /* fetch_leave() */
    uint64_t left;   /* then: the unit */
    struct order order;
    struct ranges units; /* as the scheduler has assigned them */
    bool is_read;        /* see struct fetch_action, as for the next */
    bool is_zeros;
    bool has_omission; /* fetch_ops.omit has run */
    struct omission omission;
    struct getter *getter;
    bool has_bytes;
    bool is_alone; /* the source had no other request */
    uint64_t sent_ns;
    unsigned stalls;     /* timeouts that a busy holder was excused */
    uint64_t verified;   /* content bytes */
    uint64_t told_ms;    /* when the scheduler last heard of bytes */
    uint64_t unreported; /* bytes received since then */
};

/* What a source holds (observe.h), and its wait for a stream. */
struct fetch_watch {
    struct fetch *fetch;
    size_t source;
    struct holds_watch *watch; /* NULL: not asked */
    bool is_refused;           /* waits for a stream */
    bool has_zero_map;         /* the source has reported its zeros */
    struct demand_query demand;
    struct conn_wait room; /* for a stream, of a request or the watch */
};

/* One dial under way. Outlives the fetch. */
struct fetch_dial {
    struct fetch *fetch; /* NULL: cancelled */
    size_t source;
};

struct fetch {
    struct fetch_config cfg;
    struct scheduler scheduler;
    struct timer *timer;
    struct defer tell; /* the end */
    struct list requests;
    struct list leaving; /* requests that a worker still has */
    struct fetch_watch watch[FETCH_MAX_SOURCES];
    bool is_watching;
    struct list watching_node; /* then: in transfers.watching */
    bool is_shared;            /* with the neighbours: fetch_site.c */
    struct defer report;       /* notifies the observers of this node */
    uint64_t omitted_blocks;   /* in all requests so far */
    struct ranges unmatched;   /* groups whose supplied blocks were wrong */
    uint32_t receipt_of;       /* request whose receipts are being handled */
    struct fetch_dial *dials[FETCH_MAX_SOURCES];
    struct fetch_event events[FETCH_EVENTS];
    size_t events_begin, events_len;
    struct fetch_actions actions; /* being carried out */
    bool is_stepping;
    bool is_held;
    bool is_paced; /* by a speed limit, as the scheduler was told */
    enum err result;
};

#define FETCH_FEW_GROUPS 16 /* missing groups that need no swarm */

/* Tell the scheduler. Its actions are carried out within the call, or after
 * those that are being carried out. */
void fetch_feed(struct fetch *f, struct fetch_event ev);

/* The loop that the fetch runs on. */
struct loop *fetch_loop(const struct fetch *f);

/* The source allows no more streams now: requests and watches that need one are
 * tried again when it does. */
void fetch_await_stream(struct fetch *f, size_t source);

/* ---- fetch_encoding.c ---------------------------------------------------*/

/* Choose the options of an encoded request, and fill in its omission. */
void fetch_choose_encoding(struct fetch *f, struct fetch_request *rq,
                           struct encoding *out);

/* Omit no block of these groups any more. ERR_NOMEM */
ERR_RESULT enum err fetch_note_unmatched(struct fetch *f,
                                         const struct ranges *groups);

/* ---- fetch_site.c -------------------------------------------------------*/

/* Tell the scheduler where a source is. Call it once for each source. */
void fetch_place_source(struct fetch *f, size_t source);

/* Begin to share the fetch with the neighbours, if the conditions hold by now. */
void fetch_share(struct fetch *f);
/* Call this from the timer. It shares the fetch once a light consumer has learnt its site. */
void fetch_poll_site(struct fetch *f);

/* ---- fetch_swarm.c ------------------------------------------------------*/

/* Tell the scheduler if a source is invited. */
void fetch_invite_source(struct fetch *f, size_t source);
void fetch_invite_first_source(
    struct fetch *f); /* of a sequence, before it starts */

/* FETCH_DEMAND */
void fetch_send_demand(struct fetch *f, size_t source, const struct demand *d);

/* ---- sources.c ----------------------------------------------------------*/

/* Add a node that may have nothing yet, unless it is a source or has a bad reputation. It gets no
 * request before its first report. */
void fetch_add_peer(struct fetch *f, const struct node_addr *node);

/* Start or restart the watch of one source, if the fetch watches its sources. */
void fetch_watch_source(struct fetch *f, size_t source);

/* FETCH_DIAL, FETCH_HANG_UP. */
void fetch_dial_source(struct fetch *f, size_t source);
void fetch_disconnect(struct fetch *f, size_t source);
/* Add connections to the node of a source that is too fast for one transport thread. */
void fetch_add_parallel(struct fetch *f, size_t source);
/* Close them, because they would bypass the rationing of a swarm. */
void fetch_drop_parallel(struct fetch *f);

/* There may be a stream for a watch that was refused one. */
void fetch_holds_again(struct fetch *f, size_t source);
