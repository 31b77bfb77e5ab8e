/* Speed limits: bytes per second in each direction, of the node, of each peer,
 * of each priority, and of one transfer. They can be changed at any time, and
 * follow a weekly schedule. They apply to blobs, and to what the node passes
 * for others.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include "base/addr.h"
#include "base/err.h"
#include "base/list.h"
#include "crypto/id.h"

struct limit_peer;
struct limits;
struct loop;

/* ---- token buckets ------------------------------------------------------*/

/* A bucket gets `rate` bytes per second, and saves what is not used in a
 * tenth of a second. A piece may bring it below zero. It then gives nothing
 * until that is made up for, so the mean is exact whatever the size of the
 * pieces. Pure; time is a parameter and does not go back. */
/* A higher rate is lowered to this one, which no connection reaches. */
#define BUCKET_MAX_RATE (UINT64_C(1) << 34)

/* Saved up at most: a tenth of a second, and at least so much. */
#define BUCKET_MIN_BURST (16u << 10)

struct bucket {
    uint64_t rate;  /* bytes per second; 0: no limit */
    int64_t tokens; /* bytes; up to date as of at_ns */
    uint64_t at_ns;
};

/* Full. */
void bucket_init(struct bucket *b, uint64_t rate, uint64_t now_ns);

/* A debt is dropped, since at a lower rate it would last too long. */
void bucket_set_rate(struct bucket *b, uint64_t rate, uint64_t now_ns);

/* Bring it up to date; call it before the three below. */
void bucket_fill(struct bucket *b, uint64_t now_ns);

/* Is it above zero? Always without a limit. */
bool bucket_has(const struct bucket *b);

bool bucket_is_full(const struct bucket *b);

/* Time until bucket_has(); 0: it has. */
uint64_t bucket_wait_ns(const struct bucket *b);

/* Take bytes, below zero if need be. */
void bucket_spend(struct bucket *b, uint64_t bytes);

/* ---- the weekly schedule ------------------------------------------------*/

/* Limits for certain days and times. Times are local: an entry is shorter on
 * the day the clocks are set forward, and longer when they are set back.
 * Pure. */
#define SCHEDULE_MAX 64 /* entries */
#define SCHEDULE_ALL_DAYS 0x7f
#define SCHEDULE_DAY_MIN 1440 /* minutes of a day */

struct schedule_entry {
    uint8_t days;      /* on which it begins; bit 0: Monday ... 6: Sunday */
    uint16_t from_min; /* minute of the day, 0..1439 */
    uint16_t to_min;   /* 1..1440; at or before from_min: of the next day */
    uint64_t total[2]; /* by enum limit_dir; bytes per second, 0: none */
};

struct schedule {
    size_t len;
    struct schedule_entry at[SCHEDULE_MAX];
};

/* ERR_INVALID: no day, or a minute out of range; `em` says in which entry. */
ERR_RESULT enum err schedule_check(const struct schedule *s, struct errmsg *em);

/* The first entry that applies at this local time; NULL: none. */
const struct schedule_entry *schedule_at(const struct schedule *s,
                                         const struct tm *local);

/* ---- limits -------------------------------------------------------------*/

enum limit_dir { LIMIT_UP, LIMIT_DOWN, LIMIT_DIRS };

/* The order in which transfers run, and get bytes under a limit. */
enum priority {
    PRIORITY_LOW,
    PRIORITY_NORMAL,
    PRIORITY_HIGH,
    PRIORITY_CRITICAL,
    PRIORITIES
};
const char *priority_name(enum priority p); /* "low", ... */
/* False: there is no such name. */
bool priority_parse(const char *text, enum priority *out);

/* Bytes per second, by enum limit_dir; 0: no limit; at most BUCKET_MAX_RATE.
 * Uploads have priority normal. */
struct limits_config {
    uint64_t total[LIMIT_DIRS];
    uint64_t per_peer[LIMIT_DIRS];
    uint64_t per_priority[PRIORITIES][LIMIT_DIRS];
    bool is_local_exempt; /* peers at private, link-local and loopback
                             addresses have only the limit of a transfer */
};

/* `loop` NULL: for simulations, where limits_run() sets the time. ERR_NOMEM */
ERR_RESULT enum err limits_new(struct loop *loop, struct limits **out);
/* No flow may be open. May be NULL. */
void limits_free(struct limits *l);

/* Flows that wait are checked again. */
void limits_set(struct limits *l, const struct limits_config *cfg);
void limits_get(const struct limits *l, struct limits_config *out);

/* While an entry of the schedule applies it replaces `total`. The caller has
 * checked the schedule. */
void limits_set_schedule(struct limits *l, const struct schedule *s);
const struct schedule *limits_schedule(const struct limits *l);

/* While it is on, slow mode caps the totals, including those of the schedule. */
struct slow_mode {
    bool is_on;
    uint64_t total[LIMIT_DIRS]; /* bytes per second; 0: no cap */
};
#define SLOW_MODE_BYTES_PER_S 1000000
#define SLOW_MODE_DEFAULT                                                      \
    ((struct slow_mode){                                                       \
        .total = {SLOW_MODE_BYTES_PER_S, SLOW_MODE_BYTES_PER_S}})
void limits_set_slow_mode(struct limits *l, const struct slow_mode *m);
const struct slow_mode *limits_slow_mode(const struct limits *l);

/* The totals in force, with the schedule and slow mode. */
void limits_now(const struct limits *l, uint64_t total[LIMIT_DIRS]);

/* A limit with the flows that wait for it. */
struct gate {
    struct bucket bucket;
    struct list lines[PRIORITIES]; /* of flows */
    size_t waiting;
    struct list node; /* in limits.busy, while a flow waits */
};

/* What the flows of one transfer share. It may be freed when they are
 * closed. */
struct limit_own {
    enum priority priority; /* read these two, set them below */
    uint64_t bytes_per_s;   /* 0: no limit */
    struct list flows;      /* private, from here on */
    struct gate gate;
};
void limit_own_init(struct limit_own *own, enum priority p,
                    uint64_t bytes_per_s);
/* Also for flows that are open. */
void limit_own_set(struct limits *l, struct limit_own *own, enum priority p,
                   uint64_t bytes_per_s);

/* A flow takes from the limits before it sends bytes, or before it processes
 * received bytes and gives them back to the windows, which slows down the
 * sender:
 *
 *     limit_flow_open -> limit_take ... -> limit_flow_close
 *
 * A flow that may not go on waits in line, and is woken. The highest
 * priority goes first, always; flows of one priority take turns. Without a
 * limit a take costs a comparison. */
typedef void limit_wake_fn(void *arg);

struct limit_flow {
    struct limits *limits; /* NULL: not open. Private, as all here */
    struct list node;      /* in a line of `gate` */
    struct gate *gate;     /* NULL: does not wait */
    enum limit_dir dir;
    bool is_local;
    struct limit_peer *peer;
    struct limit_own *own; /* borrowed; or NULL: priority normal */
    struct list own_node;
    limit_wake_fn *wake;
    void *arg;
};

/* ERR_NOMEM. `f` is zeroed. `own` may be NULL. `wake` runs from the loop,
 * never inside limit_take(); it may close flows. */
ERR_RESULT enum err
limit_flow_open(struct limits *l, struct limit_flow *f, enum limit_dir dir,
                const struct node_id *peer, const struct addr *remote,
                struct limit_own *own, limit_wake_fn *wake, void *arg);
/* No error if it is not open. */
void limit_flow_close(struct limit_flow *f);

/* True: `bytes`, sent since the last call or about to be, are counted, and
 * one more piece may go. A limit is exceeded by at most one piece, which is
 * made up for. False: nothing is counted, and `wake` will run when it is
 * time to ask again. Always true for a flow that is not open. */
bool limit_take(struct limit_flow *f, uint64_t bytes);

/* Count bytes without waiting: the rest, at the end. */
void limit_charge(struct limit_flow *f, uint64_t bytes);

/* The lowest limit that applies to the flow, in bytes per second; 0: none. */
uint64_t limit_rate(const struct limit_flow *f);

/* A good size of a piece: a hundredth of a second at the lowest limit, and
 * at least LIMIT_MIN_PIECE. SIZE_MAX: there is no limit. */
#define LIMIT_MIN_PIECE (16u << 10)
size_t limit_piece(const struct limit_flow *f);

/* Where a limit comes from. The numeric values are part of the protocol
 * (blobs/send_status.h). */
enum limit_scope {
    LIMIT_OF_NODE,
    LIMIT_OF_SCHEDULE,
    LIMIT_OF_SLOW_MODE,
    LIMIT_OF_PEER,
    LIMIT_OF_PRIORITY,
    LIMIT_OF_TRANSFER,
    LIMIT_SCOPES
};
const char *limit_scope_name(enum limit_scope s); /* "node", ... */

struct limit_binding {
    enum limit_scope scope;
    uint64_t bytes_per_s;
};

/* Find the limit that the flow waits for, or else the lowest of its limits whose
 * allowance is used up. Returns false, and leaves `*out` alone, if there is none. */
bool limit_find_binding(const struct limit_flow *f, struct limit_binding *out);

/* Is it in line? */
bool limit_is_waiting(const struct limit_flow *f);

/* Does this flow, or another of its peer and direction, wait for a limit, or
 * did a moment ago? Then silence is not the fault of the peer. */
bool limit_is_holding(const struct limit_flow *f);

/* For simulations: it is `now_ns`; wake the flows that may go on. Returns
 * when to call again, UINT64_MAX: no flow waits. */
uint64_t limits_run(struct limits *l, uint64_t now_ns);

struct limits_stats {
    uint64_t waits[LIMIT_DIRS];   /* takes that had to wait */
    uint64_t waiting[LIMIT_DIRS]; /* gauge: flows in line */
    uint64_t taken[LIMIT_DIRS];   /* bytes under some limit */
};
void limits_get_stats(const struct limits *l, struct limits_stats *out);
