/* The decisions of a follower. The caller asks follow_next() for an action, performs it, and passes
 * its result to the function that the action names. tests/sim/release does so in virtual time.
 *
 * A revision:   offered --VERIFY, COMPARE, FETCH, PROBE, INSTALL--> at the path --EXEC--> loaded
 *
 * The service:  UNKNOWN, DOWN --a probe passes--> UP
 *               UNKNOWN --a probe or --exec fails after the grace period--> DOWN
 *               UP --a probe fails--> DOWN
 *
 * With --health or in a stage, new content is on trial until it has settled and its release has
 * ended. The trial has a fallback only if the service was UP before the change. If the service goes
 * DOWN, the follower blames the revision and returns to the fallback. Without a fallback, it keeps
 * the content and repeats --exec with backoff.
 *
 * A follower that starts without a change to finish is passive: the service may have been stopped on
 * purpose, so DOWN is only reported. A change, a request to retry or a passed probe ends that.
 *
 * Times are milliseconds of a monotonic clock.
 *
 * Thread: any; no I/O and no clock. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/hash.h"

#define FOLLOW_PROBE_MS 900 /* from --exec or a probe to the next probe */
/* The shortest grace period of a service that may have been down already. */
#define FOLLOW_RECOVERY_MS 10000
/* After this many returns from a revision, even an unproven blame stands. */
#define FOLLOW_RETURNS_MAX 3
#define FOLLOW_FALLBACKS_MAX 32

struct follow_revision {
    int64_t number; /* 0: none */
    struct hash hash;
};

/* A response of the node. */
struct follow_offer {
    struct follow_revision revision; /* none: the node refuses all */
    bool is_rollback;
    bool is_confirmed; /* by the leader; otherwise a later revision may exist */
    int64_t attempt;   /* rises when the publisher asks for a retry */
    uint64_t counter;  /* of the signature */
    uint64_t epoch;    /* rises with each recovery of the cluster */
    uint64_t sequence; /* changes with the record */
    uint64_t instance; /* changes with each start of the node; 0: no offer */
    int64_t staged;    /* the revision in stages, which may be `revision` */
    uint64_t settle_ms;
    struct hash release; /* the content of the newest revision */
    bool wants_watch, wants_heartbeat;
    /* The newest or the current revision, if the node does not serve it. */
    int64_t refused;
    size_t fallbacks_len;
    struct hash fallbacks[FOLLOW_FALLBACKS_MAX]; /* no rollback rejects them */
};

/* A blame is proven if the service works again after the return. */
enum follow_proof { FOLLOW_UNDECIDED, FOLLOW_PROVEN, FOLLOW_UNPROVEN };

/* The follower's stored record of the content at the path. */
struct follow_content {
    struct follow_revision revision;
    bool needs_exec;
    bool is_on_trial;
    uint64_t settle_ms;
    int64_t previous; /* is reported until the content has settled */
    struct follow_revision fallback;
    struct follow_revision blamed; /* the follower has returned from it */
    int64_t blamed_attempt;
    enum follow_proof proof;
    unsigned returns; /* from `blamed`, or from the content on trial */
};

enum follow_health { FOLLOW_UNKNOWN, FOLLOW_UP, FOLLOW_DOWN };

/* Selects the message of a report. The caller keeps the latest message of each kind. */
enum follow_cause {
    FOLLOW_NO_CAUSE,
    FOLLOW_CAUSE_CHANGE,  /* the wanted revision was not installed */
    FOLLOW_CAUSE_SERVICE, /* --exec or --health fails */
    FOLLOW_CAUSE_STUCK,   /* the same, and the return fails too */
    FOLLOW_CAUSE_BLAME,   /* the follower has returned */
    FOLLOW_CAUSE_REFUSAL, /* by the node */
    FOLLOW_CAUSE_DRIFT,   /* an applied file was edited or deleted */
    FOLLOW_CAUSES
};

struct follow_status {
    int64_t applied;
    struct follow_revision failed; /* its hash is zero if it is unknown */
    enum follow_cause cause; /* without `failed`: an obstacle that may pass */
    int64_t attempt;
    uint64_t counter;
    struct hash hash; /* zero: the path has no revision */
    enum follow_health health;
    bool is_on_trial;
    bool is_checked; /* a probe has just passed */
};

/* READ, REPORT and FETCH need the node, so they run in the background, at most one of each. The caller
 * completes any other action before it asks for the next one. */
enum follow_action {
    FOLLOW_WAIT, /* until `wake_ms`, or until a background action ends */
    /* A long poll if `is_in_step`: follow_on_offer() or follow_on_no_offer(). */
    FOLLOW_READ,
    FOLLOW_REPORT,  /* send `sent`: follow_on_report() */
    FOLLOW_VERIFY,  /* the signature of the offer: follow_on_verify() */
    FOLLOW_COMPARE, /* the path with the offer: follow_on_compare() */
    /* Write `fetched` beside the path, and copy the present content if `keeps_copy`:
     * follow_on_fetch(). */
    FOLLOW_FETCH,
    FOLLOW_DISCARD, /* cancel the fetch and delete its files; it has no result */
    /* Swap the files in with the record `next`, and run --check: follow_on_install(). */
    FOLLOW_INSTALL,
    FOLLOW_EXEC,  /* follow_on_exec() */
    FOLLOW_PROBE, /* run --health; none counts as passed: follow_on_probe() */
    FOLLOW_SAVE,  /* store `content`: follow_on_save() */
    FOLLOW_EXIT,  /* only with --once */
};

enum follow_result {
    FOLLOW_OK,
    FOLLOW_FAILED,  /* a command has failed, or the revision is refused */
    FOLLOW_DELAYED, /* an error of the node or the host, which may pass */
};

struct follow_options {
    bool is_once, has_health;
    uint64_t grace_ms;
};

struct follow_retry {
    unsigned failures;
    uint64_t due_ms;
};

/* The caller only reads the fields. */
struct follow_core {
    struct follow_options options;
    uint64_t wake_ms; /* UINT64_MAX: never */

    struct follow_content content;
    bool has_drift; /* the path no longer matches `content` */
    bool needs_save;
    struct follow_retry save;

    /* The node. */
    struct follow_offer offer;
    bool has_offer, has_keys;
    bool is_in_step; /* `offer` is from the latest request */
    bool is_reading;
    uint64_t read_began_ms;
    struct follow_retry read;

    /* The change to the wanted revision. */
    struct follow_revision wanted;
    int64_t attempt;
    uint64_t counter;
    enum { CHANGE_NONE, CHANGE_TO_COMPARE, CHANGE_TO_FETCH } step;
    enum follow_result result;
    bool needs_verify, is_untrusted;
    struct follow_retry change;

    /* The files beside the path. */
    enum { FILES_NONE, FILES_FETCHING, FILES_READY } files;
    struct follow_revision fetched;
    bool is_return; /* `fetched` is the fallback */
    bool keeps_copy;
    bool is_probed; /* since the files became ready */
    struct follow_content next;
    struct follow_retry back; /* of the return */

    /* The service. */
    enum follow_health health;
    bool is_resumed; /* not UP since the start, so the host may be booting */
    bool is_passive;
    bool
        has_skipped_exec; /* for a new number; it runs if the next probe fails */
    bool has_passed;      /* the latest probe */
    uint64_t grace_ms, grace_end_ms; /* the end is 0 before the first --exec */
    uint64_t healthy_ms;
    uint64_t probe_due_ms, probe_began_ms, probe_ended_ms;
    uint64_t probe_took_ms[2]; /* the latest first */
    struct follow_retry exec;

    /* Reports. */
    struct follow_status sent;
    bool is_reporting, needs_report;
    bool has_new_probe; /* since `sent` */
    struct follow_retry report;
};

void follow_init(struct follow_core *f, struct follow_options options,
                 const struct follow_content *stored, uint64_t now_ms);
/* Directly after follow_init(): --check has rejected content that an earlier process had left. */
void follow_on_leftover(struct follow_core *f, const struct follow_revision *r);

/* The action counts as begun. */
enum follow_action follow_next(struct follow_core *f, uint64_t now_ms);

/* `has_keys`: the follower verifies signatures. Returns false if the offer is ignored as outdated. */
bool follow_on_offer(struct follow_core *f, const struct follow_offer *offer,
                     bool has_keys, uint64_t now_ms);

enum follow_absence { FOLLOW_NO_NODE, FOLLOW_NO_CLUSTER, FOLLOW_NO_CONFIG };
/* The request has failed. */
void follow_on_no_offer(struct follow_core *f, enum follow_absence why);

void follow_on_report(struct follow_core *f, bool is_ok, uint64_t now_ms);
void follow_on_verify(struct follow_core *f, enum follow_result result,
                      uint64_t now_ms);
void follow_on_compare(struct follow_core *f, bool is_same, uint64_t now_ms);
void follow_on_fetch(struct follow_core *f, enum follow_result result,
                     uint64_t now_ms);
void follow_on_install(struct follow_core *f, enum follow_result result,
                       uint64_t now_ms);
void follow_on_exec(struct follow_core *f, bool is_ok, uint64_t now_ms);
/* FOLLOW_DELAYED: the command has not run to its end, which says nothing about the service. */
void follow_on_probe(struct follow_core *f, enum follow_result result,
                     uint64_t now_ms);
void follow_on_save(struct follow_core *f, bool is_ok, uint64_t now_ms);
/* The caller has inspected the path. With `may_repair`, the follower tries the wanted revision again;
 * returns whether it will. */
bool follow_on_inspect(struct follow_core *f, bool has_drift, bool may_repair);
/* The message of `cause` has changed. */
void follow_on_message(struct follow_core *f, enum follow_cause cause);

/* The present status, which may not have been sent. */
struct follow_status follow_describe(const struct follow_core *f);
bool follow_has_hash(const struct hash *hash); /* it is not zero */
