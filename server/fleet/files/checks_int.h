/* Shared by the files that implement checks.h. Calls point only to the right:
 *
 *     checks.c -> walk.c -> order.c
 *
 * Thread: that of the owner. */
#pragma once

#include "base/clock.h"
#include "base/map.h"
#include "images/placement.h"
#include "server/fleet/files/checks.h"

#define NEVER_MS UINT64_MAX

/* A member of the order. */
struct copy_member {
    struct copy_host host;
    /* It seems online, but its latest request has failed or is overdue. It counts as offline until it
     * responds to a probe. */
    bool is_silent;
    bool is_past_grace;
    uint64_t absent_ms; /* since when it is offline or silent */
    struct backoff backoff;
    uint64_t probe_ms;
    struct list queue;    /* struct copy_check */
    struct list requests; /* struct keep_request, in flight */
    size_t requests_len;
    uint64_t responded_ms;
    size_t content_bytes, window; /* in flight, and their limit */
};

/* A sweep or an audit. */
struct copy_pass {
    bool is_running, is_listed;
    char position[FILE_POSITION_SIZE];
    size_t open; /* checks whose first attempt is running */
    enum err err;
};

enum check_step {
    STEP_UNREAD,    /* in `unread` */
    STEP_READING,   /* in `reading` */
    STEP_ASKING,    /* in the queue of a member, or in a request */
    STEP_RELEASING, /* in `releasable`, or with the owner */
    STEP_WAITING    /* in `waiting` */
};

/* One walk down the order. */
struct copy_walk {
    uint64_t generation; /* of the order */
    size_t next;         /* position of the next member */
    size_t asked, failed;
    size_t held, pending, presumed; /* members */
    bool includes_self;             /* among those three */
    bool follows_holder;            /* a member before this node confirms */
    bool has_offline, has_silent;
    unsigned answers; /* a bit for each enum keep_answer */
};

struct copy_check {
    struct list node;
    enum check_step step;
    struct hash key; /* of the name */
    struct file_state state;
    struct copy_walk walk;
    enum keep_mode mode;     /* of the present question */
    struct copy_pass *pass;  /* NULL: none waits for this check */
    bool is_audit;           /* it only asks, and is not in the table */
    bool is_releasing;       /* this node does not confirm the name */
    bool is_urgent;          /* no absent member can have this version */
    bool is_outdated;        /* something has changed since the read began */
    bool avoids_content;     /* a request with its content has failed */
    bool is_stuck, is_short; /* by its latest attempt */
    uint64_t created_ms, due_ms;
    struct backoff backoff;
    struct list waiters;
};

struct copy_checks {
    struct checks_config cfg;
    bool is_stopped;
    uint64_t now_ms;

    /* order.c */
    struct copy_member **members; /* in the order of ids, as in `pool` */
    size_t members_len;
    struct placement_pool pool;
    struct copy_member *self; /* NULL: this node is not in the order */
    size_t copies;            /* 0: there is no view yet */
    uint64_t grace_ms;
    uint64_t generation; /* a walk is valid only while this stays the same */

    /* checks.c */
    struct map table; /* struct copy_check, by its key */
    struct list unread, reading, walked, releasable, waiting;
    size_t unread_len, stuck_len, short_len;
    uint64_t read_ms, retry_ms, members_ms; /* when work is due */
    struct file_inspection read; /* `at` is NULL unless it is running */
    struct copy_pass *read_pass;
    size_t io_len; /* running operations */
    bool has_failed_release;

    struct copy_pass sweep, audit_pass;
    struct copy_audit *audit;
    uint64_t sweep_ms;
    uint64_t agreed_ms; /* all members have a raised setting by then */
    struct backoff sweep_backoff;
    /* Short names that did not fit the table: since this sweep began, and during the previous one. */
    uint64_t dropped, dropped_before;
    bool has_dropped;  /* any unfinished check, since this sweep began */
    uint64_t short_ms; /* since when names are short */
    struct copy_shortage latest; /* only its cause and example */
};

/* ---- order.c: the members ---------------------------------------------------------*/

enum order_change {
    ORDER_CHANGED = 1,  /* its members, their weights or the number of copies */
    ORDER_CONNECTED = 2 /* a member has come online */
};
/* Returns those bits. The checks that a lost member had are appended to `orphans`. */
unsigned order_set_view(struct copy_checks *k, const struct copy_view *view,
                        struct list *orphans);
void order_clear(struct copy_checks *k);

/* The confirmations that a file needs. */
size_t order_needed(const struct copy_checks *k);
/* The member at this position of a version's order, or NULL after the last one. */
struct copy_member *order_at(struct copy_checks *k, const struct copy_check *c,
                             size_t position);

bool member_is_present(const struct copy_member *m);
/* Take the member's checks from its queue and its requests. */
void member_take_checks(struct copy_member *m, struct list *out);

/* ---- walk.c: one attempt of a check -------------------------------------------------
 *
 * Each function continues the walk until the check is in the queue of a member, or in `walked`. */

void walk_start(struct copy_checks *k, struct copy_check *c);
void walk_answer(struct copy_checks *k, struct copy_check *c,
                 struct copy_member *m, enum keep_answer answer);
/* The member has become absent, or has left the order. */
void walk_repeat(struct copy_checks *k, struct copy_check *c);

enum walk_result {
    WALK_SETTLED,
    WALK_SURPLUS, /* `copies` other members confirm */
    WALK_COPYING,
    WALK_OUTDATED, /* another member has a newer entry */
    WALK_SHORT
};
enum walk_result walk_judge(const struct copy_checks *k,
                            const struct copy_check *c);
/* Why too few members take a copy. */
enum copy_risk walk_find_cause(const struct copy_check *c);
/* For an audit. Returns false if the name is safe without this node. */
bool walk_find_risk(const struct copy_checks *k, const struct copy_check *c,
                    enum copy_risk *out);
