/* The scheduler of a fetch: which peer is asked for which part, and when a peer
 * is given up. Pure: events go in, actions come out, time is a parameter.
 *
 *     scheduler.c        events, dialling, the end of a fetch
 *     scheduler_ask.c    which source is asked for what: scheduler_ask()
 *     scheduler_books.c  what came from which source, and how fast
 *     scheduler_zeros.c  requests for the runs of zeros that a source has reported
 *     scheduler_site.c   what is left to the other nodes of the site
 *     scheduler_swarm.c  what is left to the other nodes that fetch the blob
 *     scheduler_background.c  the size and spacing of requests that use spare capacity
 *     plan.c             which units of those that a source could bring
 *
 * The parts are units, numbered from 0: the chunk groups of one blob, or the
 * children of a hash sequence. Their number need not be known at the start.
 *
 * The states of a source:
 *
 *     IDLE --dial--> DIALLING --connected--> READY --request--> ASKING
 *     ASKING --last request over, also when it lacked units--> READY
 *     ASKING --connection lost--> IDLE, or WAITING after a second loss in a row
 *     READY --connection lost--> WAITING
 *     DIALLING --not connected, but was a short while ago--> WAITING
 *     WAITING --a growing pause--> IDLE
 *     DIALLING, READY, ASKING --of no use--> FAILED
 *
 * - Sources can be added while the fetch runs; it can start with none. Once one
 *   is connected, others are dialled, up to `want_sources` in all.
 * - A source that lacks units is not a failure: it is asked for other units,
 *   and again when FETCH_HOLDS reports more, or after a while.
 * - A source that sent wrong data gets no further request. The requests it
 *   already has go on, since most of their data is usually right.
 * - A reserve is a source with a bad reputation. It is dialled when the search is over and no other
 *   source can bring anything.
 * - A source that is far slower than the others is demoted: it is asked for one
 *   unit at a time until it answers quickly again.
 * - A source whose connection was lost may be restarting, or have moved to
 *   another address. It is dialled again for `patience_ms`.
 * - The fetch fails when no source is expected to bring anything: all have
 *   failed, or lack what is missing and gain nothing for `starve_ms`.
 *
 * Thread: none of its own. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/err.h"
#include "base/ranges.h"
#include "blobs/demand.h"
#include "limits/path_delay.h"
#include "limits/spare.h"
#include "transfers/plan.h"

/* ---- the speed of a source ----------------------------------------------*/

/* The speed is an average over about one second in which the source had a
 * request. A request is as large as what the source brings in PLAN_PIECE_MS:
 * short enough to change the plan soon, long enough to make the cost of a
 * request negligible. Sizes grow in steps, since first measurements are
 * unreliable.
 *
 * On a long path a request lasts PLAN_PIECE_RTTS round trips. The next one is sent
 * when half of it has come, and must arrive before the rest has left: a sender
 * without work does not find out how fast the path is. For the same reason the first
 * request covers what a path of PLAN_PIECE_FIRST_RATE contains. */
#define PLAN_PIECE_MS 400
#define PLAN_PIECE_RTTS 8
#define PLAN_PIECE_FIRST (1u << 20)
#define PLAN_PIECE_FIRST_RATE (125u << 10) /* bytes per ms */
#define PLAN_PIECE_MIN (256u << 10)
#define PLAN_PIECE_MAX (256u << 20)
/* The limit on a short path, so that a connection that joins later gets an equal share. */
#define PLAN_PIECE_NEAR_MAX (48u << 20)
#define PLAN_NEAR_RTT_MS 10
#define PLAN_PIECE_GROWTH 4

struct pace {
    uint64_t rate;     /* bytes per second; 0: not measured yet */
    uint64_t recent;   /* the same of the last tenths of a second: a new
                          connection becomes faster with each round trip */
    uint64_t since_ms; /* `bytes` came since then, and are not in `rate` yet */
    uint64_t bytes;
    uint64_t piece;  /* size of the last request; 0: none yet */
    bool is_gap;     /* it was far smaller, because the gap was */
    uint64_t rtt_ms; /* of the path; 0: short */
};

/* The source gets its first request after a pause: time counts from now on. */
void pace_start(struct pace *p, uint64_t now_ms);

/* Its last request is over: idle time does not count. */
void pace_stop(struct pace *p, uint64_t now_ms);

/* Count bytes that arrived. */
void pace_got(struct pace *p, uint64_t now_ms, uint64_t bytes);

/* Bytes per second. With `is_asked` the silence since the last bytes counts. */
uint64_t pace_rate(const struct pace *p, uint64_t now_ms, bool is_asked);

/* How long a request should last. */
uint64_t pace_piece_ms(const struct pace *p);

/* Bytes to ask for next: at first PLAN_PIECE_FIRST or more, then at most
 * PLAN_PIECE_GROWTH times the request before. */
uint64_t pace_piece(const struct pace *p, uint64_t now_ms, bool is_asked);
/* `wished` is what pace_piece() answered, of which `asked` could be asked for. */
void pace_asked(struct pace *p, uint64_t wished, uint64_t asked);

/* ---- events and actions -------------------------------------------------*/

#define FETCH_MAX_SOURCES 32
#define FETCH_MAX_REQUESTS (2 * FETCH_MAX_SOURCES)
#define FETCH_MAX_ACTIONS (3 * FETCH_MAX_SOURCES + 3 * FETCH_MAX_REQUESTS + 1)
#define FETCH_MAX_HOLDS 4096 /* ranges remembered of what one source holds */

enum fetch_event_kind {
    FETCH_START,
    FETCH_CONNECTED,     /* source; begin: its round-trip time in ms */
    FETCH_NOT_CONNECTED, /* source, err; also when a connection was lost */
    FETCH_BYTES,         /* id: something came, or this node is the slow one;
                            begin 1: this node has delayed the request itself;
                            `bytes` were received since the previous event */
    FETCH_GOT,           /* [begin, end): verified and kept, by request `id`, or
                            0: in another way. Of a sequence `bytes` long */
    FETCH_COUNT,         /* there are `end` units, which is proven */
    FETCH_ENDED,         /* id, err:
                              OK         all units came
                              NOT_FOUND, TRUNCATED  the source lacks the units
                                         that did not come; of a sequence
                                         NOT_FOUND: unit `begin`
                              CANCELLED  this node stopped it
                              CLOSED     the connection was lost
                              others     the source is of no use */
    FETCH_LIED,          /* id: a piece was wrong; the request goes on */
    FETCH_TIME,          /* only time has passed */
    FETCH_BROKEN, /* err: this node cannot go on, e.g. the store failed */

    FETCH_SOURCE, /* one more: its index is `sources` before the step, which
                       must be below FETCH_MAX_SOURCES; begin 1: a reserve;
                       `units`: what it holds, if that is known */
    FETCH_PLACE,  /* source; begin: its enum fetch_place; end: its rank */
    FETCH_SHARE,  /* share the work with the neighbours from now on; begin 1:
                       this node is a gateway; end: its rank */
    FETCH_INVITE, /* source: dial it even in a swarm; begin 1: it is known to hold everything */
    FETCH_CROWD, /* other nodes seem to be fetching the blob too */
    FETCH_GRANT, /* source; err: it has refused the demand; begin 1: it is rationed;
                       `units`: what it grants */
    FETCH_RETRY,    /* source: found again, so a failed one is tried again,
                       unless it sent wrong data */
    FETCH_SEARCHED, /* the search for sources is over: wait_ms ends */
    FETCH_HOLDS,    /* source: holds `units`; NULL: everything. Before the
                       first report a source is asked for anything. A neighbour also
                       reports `pending` and `pending_reads`. */
    FETCH_ZEROS,    /* source: claims that `units` are zeros; NULL: its claim
                       has proved wrong */
    FETCH_URGENT,   /* `units` come before all others too, lowest first; NULL:
                       none do */
    FETCH_EARLY,    /* `units` come after the urgent ones, in the same way */
    FETCH_READER,   /* a reader is at unit `begin`, in order; UINT64_MAX:
                       none. `units`: what short reads wait for; NULL: none */
    FETCH_PACED, /* begin 1: this node's speed limit or lag delays the data, so
                       sources are not compared and nothing is requested twice;
                       0: no longer */
    FETCH_PAUSE, /* no requests; connections stay */
    FETCH_RESUME
};

/* Where a source is. A neighbour has a rank, which is the same on all nodes. */
enum fetch_place {
    FETCH_ANYWHERE, /* the rules for sites do not apply */
    FETCH_OUTSIDE,
    FETCH_NEIGHBOUR
};

struct fetch_event {
    enum fetch_event_kind kind;
    size_t source;
    uint32_t id; /* of a request; one that is over is no error */
    enum err err;
    uint64_t begin, end, bytes;
    const struct ranges *units; /* borrowed for the step, as the next two */
    const struct ranges *pending, *pending_reads; /* NULL: not active */
};

enum fetch_action_kind {
    FETCH_DIAL,    /* source: answer with CONNECTED or NOT_CONNECTED */
    FETCH_HANG_UP, /* source: stop dialling, or close the connection */
    FETCH_ASK,     /* source, id: request `units`, and with wants_last the last
                      unit too, whatever its number; answer with ENDED */
    FETCH_STALLED, /* id: nothing came for too long. Answer with BYTES if the
                      source is not the cause, else stop the request and answer
                      with ENDED and the reason */
    FETCH_DROP,    /* id: stop the request; no answer */
    FETCH_DEMAND, /* source: send `demand` in place of the open one; answer with GRANT */
    FETCH_DONE /* err: the end; the last action. Each source that was of no
                      use has its `err`. */
};

struct fetch_action {
    enum fetch_action_kind kind;
    size_t source;
    uint32_t id;
    enum err err;
    const struct ranges *units;  /* of ASK: valid until the next step */
    const struct demand *demand; /* of DEMAND: likewise */
    bool wants_last;             /* of ASK: the last unit proves the number of
                                   units, which is not proven yet */
    bool is_read;                /* of ASK: a short read waits for the units */
    bool is_zeros; /* of ASK: the source has claimed that they are zeros */
};

struct fetch_actions {
    struct fetch_action at[FETCH_MAX_ACTIONS];
    size_t len;
};

/* ---- the scheduler ------------------------------------------------------*/

struct scheduler_config {
    size_t sources;          /* at the start; 0..FETCH_MAX_SOURCES */
    size_t max_requests;     /* 1..FETCH_MAX_REQUESTS */
    size_t max_ranges;       /* of units in one request */
    unsigned max_reconnects; /* per source, with nothing received in between */
    uint64_t patience_ms;    /* a source that was connected is dialled again for
                                so long; 0: not at all */
    uint64_t redial_first_ms, redial_max_ms; /* pauses between these dials */
    uint64_t seed;                           /* of random choices */
    uint64_t dial_stagger_ms; /* the next source is dialled after so long */
    uint64_t first_byte_ms;   /* a request may wait so long for its answer */
    uint64_t stall_ms;        /* and so long between bytes */
    bool is_sequence;         /* units are children: of any size, each requested
                                 from one source at a time */
    uint64_t unit_bytes; /* of a sequence a guess, improved by what comes */
    uint64_t
        frame_bytes; /* large requests end at multiples of it; 0: no matter */
    size_t want_sources; /* connected sources that are aimed at */
    size_t max_dials;    /* at once */
    uint64_t wait_ms;    /* after START the first FETCH_SOURCE is awaited for so
                           long, or until FETCH_SEARCHED */
    /* Send demands to complete holders; with `is_large`, even before their first report. */
    bool may_swarm, is_large;
    uint64_t
        starve_ms; /* sources that hold a part, but nothing that is missing,
                           are awaited for so long after the last progress */
};

enum fetch_source_state {
    FETCH_IDLE,
    FETCH_WAITING,
    FETCH_DIALLING,
    FETCH_READY,
    FETCH_ASKING,
    FETCH_FAILED
};

/* The bytes that a busy source has delivered since it was last found fast enough. Received bytes
 * show the progress within a large child; verified bytes are more if the data is compressed. */
struct source_trial {
    uint64_t since_ms;
    uint64_t received, verified;
};

/* See scheduler_background.c. */
struct background_source {
    struct spare_rate rate;
    struct path_delay path;
    uint64_t sample_id;        /* of the latest struct delay_sample */
    struct recent_min service; /* microseconds until the source responds */
};

struct scheduler_source {
    enum fetch_source_state state;
    enum err err;        /* why FAILED */
    unsigned reconnects; /* since it last brought something */
    bool is_lost;        /* its connection was lost; nothing came since */
    uint64_t lost_ms;
    uint64_t redial_ms; /* while WAITING */
    struct backoff backoff;
    struct ranges lacks; /* units that it did not have */
    bool is_liar;        /* FAILED as soon as it has no request */
    bool is_reserve;     /* dialled when no other source is of use */

    bool holds_known;
    bool holds_all;          /* when known */
    struct ranges holds;     /* when known and not all */
    struct ranges zeros;     /* see FETCH_ZEROS */
    uint64_t lacks_until_ms; /* when `lacks` is forgotten */
    unsigned empty_answers;  /* in a row, that brought nothing */
    bool is_barren;          /* connected, but has no free unit */
    bool is_stale;           /* something changed since it was found barren */
    struct pace pace;        /* its speed, and the size of its next request */
    uint64_t cursor;         /* unit to go on from; UINT64_MAX: any */
    uint64_t got_units;      /* in all */
    uint64_t got_ms;         /* when it last brought something */
    uint64_t quiet_ms;       /* it has requests and has brought no unit since
                                then; UINT64_MAX: no request */
    uint64_t silent_ms;      /* it has requests and sent no byte since then */
    uint64_t silence_ms;     /* length of such silence before, in a row */
    struct source_trial trial;
    struct background_source background;
    uint64_t small_units; /* demoted: units per request; 0: not demoted */
};

struct scheduler_request {
    uint32_t id;
    size_t source;
    bool is_stalled;
    uint64_t deadline_ms;
    struct ranges units;  /* missing units that only this request is to bring */
    bool is_read;         /* for short reads */
    bool is_zeros;        /* see scheduler_zeros.c */
    struct ranges wire;   /* units that its answer still brings, with those that
                              another request took over */
    uint64_t wire_units;  /* number of them */
    uint64_t asked_units; /* at the start */
    uint64_t asked_ms;
    uint64_t got_units;
    bool wants_last;
    bool is_last_hoped; /* the last unit is in `wire` only because of that */
};

/* See scheduler_site.c. */
struct site_source {
    enum fetch_place place;

    /* Of an outside source: units in the stripes of others, which it gets from `help_ms` on. */
    struct ranges overdue;
    uint64_t help_ms;
    bool is_withheld; /* neighbours bring all the free units that it has */

    /* Of a neighbour. */
    uint64_t rank;
    bool has_reported;
    bool is_active; /* it owns stripes */
    struct ranges pending, pending_reads;
    uint64_t expires_ms;        /* of these two */
    uint64_t fetching_until_ms; /* it counts as fetching from outside */
    bool is_awaited;            /* since scheduler_site.wait_ms */
    uint64_t ignore_ms;         /* length of the latest period */
    uint64_t ignored_until_ms, reads_ignored_until_ms;
    uint64_t read_unit, read_until_ms; /* a short read waits for it */
};

struct scheduler_site {
    struct site_source source[FETCH_MAX_SOURCES];
    bool is_shared, is_gateway; /* see FETCH_SHARE */
    bool is_loading;            /* outside sources wait for FETCH_SHARE */
    uint64_t rank;
    uint64_t units;        /* of the blob; 0: not known */
    struct ranges stripes; /* that this node owns */
    uint64_t
        owners; /* a bit for each neighbour in that division; UINT64_MAX: none yet */
    uint64_t grace_until_ms;
    uint64_t wait_ms; /* start of a wait for neighbours; UINT64_MAX: none */
    uint64_t wait_missing; /* units that were missing then */
    uint64_t outside_rate; /* the best so far, in bytes per second */
    uint64_t due_ms;       /* to plan again; UINT64_MAX: nothing is withheld */
};

/* See scheduler_swarm.c. */
struct swarm_source {
    bool is_invited;
    uint64_t paused_until_ms; /* after it was too slow */

    /* The source was complete when it was found, and has refused no demand. The other fields apply
     * only then. */
    bool is_holder;
    bool is_rationed;
    /* Only invited sources are dialled until the holder has responded on this connection, or until
     * `verdict_ms`. */
    bool has_responded;
    uint64_t verdict_ms;
    struct demand demand; /* the latest one */
    bool is_open;         /* it has no response yet */
    uint64_t sent_ms;
    uint64_t checked_ms; /* when it was compared with the present needs */
    uint64_t waiting_ms; /* the source has got no request since then */
    uint64_t first_unit, first_ms; /* the lowest of DEMAND_FIRST; since when */
    struct ranges grant;           /* until it is requested */
    uint32_t request;              /* for the latest grant */
    struct ranges taken;           /* what that request has brought */
};

/* `missing` is `free` and the `units` of all requests, each unit once. */
struct scheduler {
    struct scheduler_config cfg;
    struct ranges missing;
    size_t sources;
    struct scheduler_source source[FETCH_MAX_SOURCES];
    struct scheduler_request requests[FETCH_MAX_REQUESTS];
    size_t requests_len;
    uint32_t last_id;
    uint64_t next_dial_ms;
    bool is_done;
    enum err result;

    struct ranges free; /* missing, and in no request */
    struct ranges urgent;
    struct ranges early;
    struct ranges reads; /* what short reads wait for, or waited for */
    struct plan_rarity rarity;
    uint64_t rarity_ms;   /* not counted again before */
    bool is_free_stale;   /* `free` lacks units of a request that ended */
    bool is_rarity_stale; /* a source holds more or less */
    bool is_plan_stale;   /* a source may need a request */
    bool is_all_stale;    /* any source may */
    bool is_count_known;  /* the number of units */
    bool is_wide;         /* more than one source is wanted */
    bool is_paused;
    bool is_paced;          /* see FETCH_PACED */
    bool are_reads_waiting; /* when last looked */
    uint64_t read_ms;     /* when a short read last waited; UINT64_MAX: never */
    uint64_t rest_ms;     /* when units were last asked for that nobody waits
                                 for */
    uint64_t rest_due_ms; /* they wait until then; UINT64_MAX: they do not */
    uint64_t reader_unit; /* UINT64_MAX: none */
    uint64_t chances;     /* random numbers drawn so far */
    bool has_started;
    uint64_t search_until_ms; /* sources may be found until then */
    uint64_t hope_ms;         /* last progress: a unit came, or a source holds
                                 more */
    uint64_t widen_ms;        /* when `is_wide` is set; UINT64_MAX: not known */
    uint64_t tick_ms;         /* when speeds are compared next */
    uint64_t twice;           /* units that were requested twice */
    uint64_t twice_max;
    uint64_t got_units, got_bytes; /* of a sequence */
    struct scheduler_site site;
    struct swarm_source swarm[FETCH_MAX_SOURCES];
    /* The mean duration of a request in a swarm; 0: unknown. */
    uint64_t usual_ms;
    bool is_crowded;          /* FETCH_CROWD */
    struct spare_rate *spare; /* see scheduler_set_background() */
};

/* `missing` is copied; it may be without end. ERR_NOMEM */
ERR_RESULT enum err scheduler_init(struct scheduler *c,
                                   const struct scheduler_config *cfg,
                                   const struct ranges *missing);
void scheduler_clear(struct scheduler *c);

/* Before the first step: this source sent wrong data in an earlier fetch, or is
 * a reserve. */
void scheduler_exclude(struct scheduler *c, size_t source);
void scheduler_reserve(struct scheduler *c, size_t source);

/* The only way in. `actions` is overwritten. Events after FETCH_DONE are
 * ignored. */
void scheduler_step(struct scheduler *c, uint64_t now_ms,
                    const struct fetch_event *ev,
                    struct fetch_actions *actions);

/* When FETCH_TIME is due next; UINT64_MAX: not at all. */
uint64_t scheduler_due_ms(const struct scheduler *c);

/* Add the units that are requested from outside the site: those for short reads to `reads`,
 * the others to `bulk`. ERR_NOMEM */
ERR_RESULT enum err scheduler_list_pending(const struct scheduler *c,
                                           struct ranges *bulk,
                                           struct ranges *reads);

/* Does a holder ration the blob, because many nodes fetch it? The fetch then needs no search. */
bool scheduler_is_in_swarm(const struct scheduler *c);

/* Use only spare capacity from the next step on. `shared` is the node's rate, and is borrowed. NULL
 * makes the fetch an ordinary one. */
void scheduler_set_background(struct scheduler *c, struct spare_rate *shared);

/* The measurements at the first byte of a response. */
struct delay_sample {
    uint64_t id; /* changes whenever the round trip is measured again */
    uint64_t rtt_us;
    uint64_t path_rtt_us;   /* the least that was ever seen; 0: unknown */
    uint64_t first_byte_us; /* 0: the request has waited behind another */
};

/* Only for a background fetch. Returns whether it yields to other traffic. */
bool scheduler_note_delay(struct scheduler *c, uint64_t now, size_t source,
                          const struct delay_sample *d);

/* ---- shared by the files of the scheduler only --------------------------*/

#define SCHEDULER_TICK_MS 250  /* between two comparisons of speeds */
#define SCHEDULER_SLOW_MS 2000 /* slow or silent for so long: demoted */

/* One more action. */
struct fetch_action *scheduler_act(struct fetch_actions *a,
                                   enum fetch_action_kind kind);

/* The next of a series of random numbers. */
uint64_t scheduler_random(uint64_t seed, uint64_t n);

/* Index of a request; requests_len: there is none. */
size_t scheduler_find_request(const struct scheduler *c, uint32_t id);

/* Request `i` is over; the last one takes its index. */
void scheduler_remove_request(struct scheduler *c, uint64_t now, size_t i);

/* Drop all requests of a source, or of all sources (SIZE_MAX). */
void scheduler_drop_requests(struct scheduler *c, uint64_t now, size_t source,
                             struct fetch_actions *a);

/* The source is of no more use; its requests are dropped. */
void scheduler_fail_source(struct scheduler *c, uint64_t now, size_t source,
                           enum err e, struct fetch_actions *a);

/* Its connection was lost, and no request is left on it. */
void scheduler_connection_lost(struct scheduler *c, uint64_t now, size_t source,
                               struct fetch_actions *a);

/* New short reads, see scheduler_ask.c. ERR_NOMEM */
ERR_RESULT enum err scheduler_read(struct scheduler *c, uint64_t now,
                                   const struct ranges *units,
                                   struct fetch_actions *a);

/* Give a request to every source that has room for one (scheduler_ask.c). */
ERR_RESULT enum err scheduler_ask(struct scheduler *c, uint64_t now,
                                  struct fetch_actions *a);

/* Describe the next ordinary request to a source. `free` is overwritten with the units that it may
 * get, and becomes `out->free`. ERR_NOMEM */
ERR_RESULT enum err scheduler_wish(struct scheduler *c, uint64_t now,
                                   size_t source, struct plan_wish *out,
                                   struct ranges *free);

/* May the source be asked for units that no short read waits for? If not, the
 * scheduler looks again at `rest_due_ms`. */
bool scheduler_may_ask_rest(struct scheduler *c, uint64_t now, size_t source);

/* Make a request for `units`, which the caller has removed from `free` or from another
 * request. Owns `units`. The request is then the last one, and so is its action. */
ERR_RESULT enum err scheduler_request(struct scheduler *c, uint64_t now,
                                      size_t source, struct ranges *units,
                                      struct fetch_actions *a);

/* Background fetches (scheduler_background.c); the functions do not affect others. They check whether
 * a request is due, or else set `rest_due_ms`; limit its size; and count it. */
bool scheduler_has_spare(struct scheduler *c, uint64_t now, size_t source);
void scheduler_shorten_wish(const struct scheduler *c, uint64_t now,
                            size_t source, struct plan_wish *wish);
void scheduler_spend_spare(struct scheduler *c, uint64_t now, size_t source,
                           uint64_t bytes);
/* Drop the requests of a source that delivers almost nothing to a background fetch, and pause it. */
void scheduler_pause_trickle(struct scheduler *c, uint64_t now, size_t source,
                             struct fetch_actions *a);
/* The number of requests that a background fetch may have open at a source outside a swarm. */
size_t scheduler_background_depth(const struct scheduler *c, size_t source);

/* Zeros (scheduler_zeros.c). The functions handle FETCH_ZEROS; make the requests for
 * zeros; replace `out` with the free units that are left for ordinary requests; and
 * take the units of short reads out of requests for zeros. ERR_NOMEM */
ERR_RESULT enum err scheduler_zeros(struct scheduler *c, size_t source,
                                    const struct ranges *units);
ERR_RESULT enum err scheduler_ask_zeros(struct scheduler *c, uint64_t now,
                                        struct fetch_actions *a);
ERR_RESULT enum err scheduler_free_data(const struct scheduler *c,
                                        struct ranges *out);
ERR_RESULT enum err scheduler_release_reads(struct scheduler *c);

/* Disregard the claim of a source; its requests for zeros become ordinary ones. */
void scheduler_forget_zeros(struct scheduler *c, size_t source);

/* Sites (scheduler_site.c). A source counts as a neighbour only after FETCH_SHARE. */
bool scheduler_is_outside(const struct scheduler *c, size_t source);
bool scheduler_is_neighbour(const struct scheduler *c, size_t source);

/* Handle FETCH_SHARE; the pending units of FETCH_HOLDS; and `site.due_ms`. ERR_NOMEM */
void scheduler_share(struct scheduler *c, uint64_t now,
                     const struct fetch_event *ev);
ERR_RESULT enum err scheduler_note_pending(struct scheduler *c, uint64_t now,
                                           const struct fetch_event *ev,
                                           struct fetch_actions *a);
void scheduler_site_tick(struct scheduler *c, uint64_t now);

/* Remove from `units` what is left to neighbours: before an ordinary request to `source`, whose
 * `wish` may also be reduced, and before a request for short reads. ERR_NOMEM */
ERR_RESULT enum err scheduler_withhold(struct scheduler *c, uint64_t now,
                                       size_t source, struct ranges *units,
                                       struct plan_wish *wish);
ERR_RESULT enum err scheduler_withhold_reads(struct scheduler *c, uint64_t now,
                                             struct ranges *units);

/* The time to add to the expected latency of a source, so that reads prefer neighbours. */
uint64_t scheduler_read_penalty_ms(const struct scheduler *c, uint64_t now,
                                   size_t source);

/* Drop the requests to neighbours that have kept a short read waiting for too long; and set
 * `site.due_ms` for those that may. */
void scheduler_time_reads(struct scheduler *c);
void scheduler_drop_late_reads(struct scheduler *c, uint64_t now,
                               struct fetch_actions *a);

/* Swarms (scheduler_swarm.c). Is the source connected and rationed; and does the fetch wait for a grant? */
bool scheduler_is_rationed(const struct scheduler *c, size_t source);
bool scheduler_awaits_grant(const struct scheduler *c);
/* Is this a holder that probably has many getters, and whose first response is outstanding? */
bool scheduler_expects_rationing(const struct scheduler *c, size_t source);

/* Until when only invited sources are dialled, because a holder may yet ration; 0: not at all.
 * UINT64_MAX: it does. */
uint64_t scheduler_invited_only_ms(const struct scheduler *c);

/* The source has lacked a unit, so it is no holder. */
void scheduler_note_incomplete(struct scheduler *c, size_t source);

/* Handle FETCH_INVITE. */
void scheduler_invite(struct scheduler *c, uint64_t now,
                      const struct fetch_event *ev);

/* Forget the demands and grants of a source. */
void scheduler_reset_swarm(struct scheduler *c, size_t source);

/* Handle FETCH_GRANT; record what a FETCH_GOT has brought of a grant; and send the demands that are
 * due. ERR_NOMEM */
ERR_RESULT enum err scheduler_note_grant(struct scheduler *c, uint64_t now,
                                         const struct fetch_event *ev,
                                         struct fetch_actions *a);
ERR_RESULT enum err scheduler_note_taken(struct scheduler *c,
                                         const struct fetch_event *ev);
ERR_RESULT enum err scheduler_send_demands(struct scheduler *c, uint64_t now,
                                           struct fetch_actions *a);

/* In a swarm, move the long reads from `reads` to the reader. */
void scheduler_follow_long_read(struct scheduler *c);

/* Do the rules of a swarm apply to the source? */
bool scheduler_follows_swarm(const struct scheduler *c, size_t source);

/* A request is complete; and drop the requests of a source that is too slow. */
void scheduler_note_duration(struct scheduler *c, uint64_t now,
                             const struct scheduler_request *q);
void scheduler_pause_slow(struct scheduler *c, uint64_t now, size_t source,
                          struct fetch_actions *a);

/* The best rate of the other sources that have all missing units, even if they are idle; 0: none does. */
uint64_t scheduler_replacement_rate(const struct scheduler *c, uint64_t now,
                                    size_t source);

/* In a swarm: may the source get an ordinary request, and for how many bytes? */
bool scheduler_swarm_has_room(const struct scheduler *c, uint64_t now,
                              size_t source);
uint64_t scheduler_swarm_piece(const struct scheduler *c, uint64_t now,
                               size_t source);

/* As plan_piece(), for a rationed source. The next request must be for `out`, unless that is empty. */
ERR_RESULT enum err scheduler_plan_rationed(struct scheduler *c, uint64_t now,
                                            size_t source,
                                            struct plan_wish *wish,
                                            struct ranges *out);

/* The events of the same names (scheduler_books.c). */
ERR_RESULT enum err scheduler_got(struct scheduler *c, uint64_t now,
                                  const struct fetch_event *ev,
                                  struct fetch_actions *a);
ERR_RESULT enum err scheduler_count(struct scheduler *c, uint64_t units);
ERR_RESULT enum err scheduler_ended(struct scheduler *c, uint64_t now,
                                    const struct fetch_event *ev,
                                    struct fetch_actions *a);
ERR_RESULT enum err scheduler_holds(struct scheduler *c, uint64_t now,
                                    size_t source, const struct ranges *units);
void scheduler_bytes(struct scheduler *c, uint64_t now, size_t source);

/* The source has no request any more. */
void scheduler_idle(struct scheduler *c, uint64_t now, size_t source);

/* Compare the speeds of the sources; demote, or fail, those that delay the
 * fetch. */
void scheduler_compare(struct scheduler *c, uint64_t now,
                       struct fetch_actions *a);

/* source_is_too_slow() for the current trial of a source that has requests. */
bool scheduler_is_too_slow(const struct scheduler *c, uint64_t now,
                           size_t source, uint64_t grace_ms,
                           uint64_t available);

/* The same, but a source that has passed its trial begins another. */
bool scheduler_fails_trial(struct scheduler *c, uint64_t now, size_t source,
                           uint64_t grace_ms, uint64_t available);

/* Bytes per second; 0: never measured. */
uint64_t scheduler_rate(const struct scheduler *c, size_t source, uint64_t now);

/* The median rate of the other sources that are not demoted; 0: there are
 * none. A source outside the site is compared only with others outside. */
uint64_t scheduler_others(const struct scheduler *c, size_t source,
                          uint64_t now);
