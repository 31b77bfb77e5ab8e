/* The decisions about the copies of files: which member is asked to keep a name, what this node answers,
 * and when it releases its row.
 *
 * The *order* of a version is its writer, followed by the placement of the name. A *check* of a name walks
 * down that order until enough members confirm the current version or are fetching it:
 *
 *     read -> ask each member -> all confirm, and this node is not one of them
 *       ^          |                  -> stop confirming -> ask them again -> release the row
 *       +-- wait --+
 *
 * A *sweep* checks all rows, page by page. The table of checks is bounded: a name that does not fit is
 * left to a later sweep.
 *
 * Thread: that of the owner. No I/O and no clock. Times are milliseconds of a monotonic clock, unless they
 * are marked. After any call, the owner calls checks_run() soon. */
#pragma once

#include "base/list.h"
#include "server/fleet/files/keep_wire.h"
#include "store/file_list/inspect.h"

struct copy_check;
struct copy_checks;
struct copy_member;

/* ---- the I/O of the owner ---------------------------------------------------------*/

/* One KEEP request. The owner may read it only during check_ops.send(). */
struct keep_request {
    struct node_id to;
    size_t len;
    size_t content_bytes; /* of the questions with KEEP_CONTENT */
    struct keep_question {
        const struct file_entry *entry;
        enum keep_mode
            mode; /* the owner may replace KEEP_CONTENT by another one */
        uint64_t allocated;
        struct copy_check *check; /* private */
    } at[KEEP_ITEMS_MAX];
    /* The remaining fields are private. */
    struct copy_member *member;
    struct list node;
    uint64_t sent_ms;
};

/* Only checks_run() calls these. Each leads to one call of its counterpart, which may occur inside it.
 * The arguments are valid until then. */
struct check_ops {
    void (*read)(struct file_inspection *r, void *arg); /* checks_end_read() */
    void (*send)(struct keep_request *r, void *arg); /* checks_end_request() */
    void (*release)(struct copy_check *c, const struct file_entry *entry,
                    void *arg); /* checks_end_release() */
};

void checks_end_read(struct copy_checks *k, enum err e, uint64_t now_ms);
/* `answers` are those of the first `len` questions. `len` is 0 after an error. */
void checks_end_request(struct copy_checks *k, struct keep_request *r,
                        enum err e, const enum keep_answer *answers, size_t len,
                        uint64_t now_ms);
void checks_end_release(struct copy_checks *k, struct copy_check *c, enum err e,
                        uint64_t now_ms);

/* ---- life ---------------------------------------------------------------------------*/

struct checks_config {
    struct node_id self;
    size_t
        batch; /* names of a read or a request, at most KEEP_ITEMS_MAX; the table has 16 times as many */
    const struct check_ops *ops;
    void *arg;
};

/* Nothing happens before checks_set_view(). ERR_NOMEM */
ERR_RESULT enum err checks_new(const struct checks_config *cfg,
                               struct copy_checks **out);
/* End the waits and the audit with ERR_CLOSED, and start no further I/O. */
void checks_stop(struct copy_checks *k);
/* All I/O must have ended. May be NULL. */
void checks_free(struct copy_checks *k);

/* Start the I/O that is due, and return when to call this again. */
uint64_t checks_run(struct copy_checks *k, uint64_t now_ms);

/* ---- events ---------------------------------------------------------------------------*/

/* A permanent full member that is not draining. */
struct copy_host {
    struct node_id id;
    uint8_t weight; /* as in struct placement_node */
    bool is_online;
    uint64_t seen_ms; /* when it was last online; wall clock; 0: never */
    uint64_t session; /* identifies its process; 0: unknown */
};

struct copy_view {
    const struct copy_host
        *hosts; /* in the order of ids, including this node; copied */
    size_t len;
    size_t copies; /* at least 1 */
    uint64_t grace_ms;
};
/* Returns whether a member has connected. After a lack of memory, the order is empty until the next call. */
bool checks_set_view(struct copy_checks *k, const struct copy_view *view,
                     uint64_t now_ms);

/* The name has a new entry. */
void checks_note_entry(struct copy_checks *k, const char *name,
                       uint64_t now_ms);
/* This node has taken a copy, which may be one too many by now. */
void checks_note_copy(struct copy_checks *k, const char *name, uint64_t now_ms);
/* Any entry may have changed, or the content of a row is lost. */
void checks_restart(struct copy_checks *k, uint64_t now_ms);

/* ---- answering ----------------------------------------------------------------------*/

/* The answer to KEEP_ASK. `state` must come from a read whose callback is running. `fetch` is the state of
 * this node's transfer, or KEEP_WANTED without one. */
enum keep_answer checks_answer(const struct copy_checks *k,
                               const struct file_entry *offered,
                               const struct file_state *state,
                               enum keep_answer fetch, bool has_space);
/* Is this node in the order? */
bool checks_takes_copies(const struct copy_checks *k);
/* Has this node stopped confirming the name? */
bool checks_is_releasing(const struct copy_checks *k, const char *name);

/* ---- waiting ------------------------------------------------------------------------*/

/* In the caller's memory. */
struct copy_waiter {
    uint64_t version; /* a later one counts too */
    /* Must not call this module.
     *   ERR_OK       enough members confirm, or the name is deleted
     *   ERR_REFUSED  too few members take a copy
     *   ERR_CLOSED, ERR_NOMEM */
    void (*done)(struct copy_waiter *w, enum err e);
    /* The latest results. */
    size_t confirmed, needed;
    bool is_stuck; /* nothing is being copied */
    /* The remaining fields are private. */
    struct list node;
    uint64_t stuck_ms;
};
/* `done` may run inside the call. */
void checks_wait(struct copy_checks *k, const char *name, struct copy_waiter *w,
                 uint64_t now_ms);
/* `done` does not run afterwards. */
void checks_cancel_wait(struct copy_waiter *w);

/* ---- audits: what the cluster loses with this node ----------------------------------*/

enum copy_risk {
    RISK_COPYING, /* other members take the copies */
    RISK_NO_SOURCE, /* the row is an earlier version, and no member confirms the current one */
    RISK_DAMAGED,
    RISK_NO_SPACE,
    RISK_FAILED,
    RISK_OFFLINE,
    RISK_NO_NODE
};

/* In the caller's memory. `found` must not call this module. */
struct copy_audit {
    /* A draining node needs all copies elsewhere, and its rows released. Otherwise one copy suffices. */
    bool is_draining;
    void (*found)(struct copy_audit *a, const struct file_state *s,
                  enum copy_risk risk);
    void (*done)(struct copy_audit *a,
                 enum err e); /* ERR_CLOSED, ERR_NOMEM, or that of a read */
};
/* Query the members about each row. Only one audit runs at a time, and `done` runs from checks_run() or
 * checks_stop(). Not after checks_stop(). */
void checks_audit(struct copy_checks *k, struct copy_audit *a);

/* ---- state ----------------------------------------------------------------------------*/

struct copy_shortage {
    uint64_t
        names; /* among this node's rows, for which too few members take a copy */
    enum copy_risk cause; /* of the example */
    char example[FILE_NAME_SIZE];
};
/* A shortage counts once it has lasted for a few seconds. */
void checks_get_shortage(const struct copy_checks *k, uint64_t now_ms,
                         struct copy_shortage *out);
/* The names in the table, except for those that lack copies. */
size_t checks_count_running(const struct copy_checks *k);
