/* The report of a follower, and what it means for a release.
 *
 * A key (record.h) lists the follower and has its latest stored report. A *live* follower also has a
 * host report (release/reports.h) under the same name, which takes precedence. Any member can write
 * both, so the parser trusts nothing.
 *
 * Thread: any; no state. */
#pragma once

#include "server/fleet/configurations/record.h"
#include "server/fleet/release/target.h"

#define CONFIG_PATH_MAX 1024  /* bytes */
#define CONFIG_ERROR_MAX 2000 /* bytes */

enum follower_health {
    FOLLOWER_UNREPORTED, /* the field is optional */
    FOLLOWER_NO_CHECK,
    FOLLOWER_UNKNOWN,
    FOLLOWER_UP,
    FOLLOWER_DOWN,
    FOLLOWER_HEALTHS
};
/* "none", "unknown", "up" or "down". FOLLOWER_UNREPORTED stands for NULL and any other name. */
const char *follower_health_name(enum follower_health h);
enum follower_health follower_health_parse(const char *name);

struct config_report {
    char path[CONFIG_PATH_MAX + 1];
    bool is_once; /* the follower exits after each run */
    bool knows_stages;
    uint64_t applied, failed; /* revisions; 0: none */
    /* Of the content at the path, which may not have settled, and of `failed`; zero: unknown. */
    struct hash hash, failed_hash;
    uint64_t attempt; /* of the record that it has seen; 0: it does not say */
    uint64_t counter; /* of the signature that it has seen; 0: none */
    uint64_t epoch;   /* of the keys that it has seen; 0: it does not say */
    enum follower_health health;
    bool is_on_trial, is_checked, is_stopped; /* as in struct rollout_target */
    bool
        has_presence; /* it keeps a request open while it runs; see followers.h */
    bool is_outdated; /* its program is older than its node */
    bool is_legacy;   /* it was read from a key of 0.5.0 or earlier */
    bool is_quiet;    /* another copy of the report has caused its event */
    char error[CONFIG_ERROR_MAX + 1];
    uint64_t reported_ms; /* wall clock */
    /* Only in a host report: when its own node announced `applied`; wall clock. 0: the node has not
     * done so since its start, or a write of the key caused the event. */
    uint64_t announced_ms;
    uint64_t seen_ms; /* not stored; as in struct rollout_target */
};

/* Does the follower report each step? */
bool config_report_is_live(const struct config_report *r);
/* Is this field of a report not zero? */
bool config_report_names(const struct hash *hash);
/* Would the follower try again if the record's `attempt` increased? */
bool config_report_can_retry(const struct config_report *r);
/* Do both have the same result? They can differ in the state of a trial, and in a command's output. */
bool config_report_repeats(const struct config_report *a,
                           const struct config_report *b);

/* The publication that a follower should have seen. */
struct config_goal {
    uint64_t revision, attempt;
    uint64_t counter; /* 0: unsigned */
    uint64_t epoch;   /* as in struct consensus_info */
    struct hash hash;
    uint64_t
        last; /* a higher number belongs to a revision that a recovery has undone */
};

enum config_follower_state {
    CONFIG_FOLLOWER_APPLIED,
    CONFIG_FOLLOWER_FAILED,
    CONFIG_FOLLOWER_PENDING
};

/* A failure counts as pending until the follower has made the attempt that the publisher has
 * requested. So does any outcome for other content or an earlier signature, and any outcome from
 * before a recovery, which may have discarded a later report. */
enum config_follower_state config_report_state(const struct config_report *r,
                                               struct config_goal goal);

/* Describe the follower as a target of the record's release. The caller has set the fields of `t`
 * about the node, and `t` then borrows `r`. Returns the result of release_mark(). */
bool config_report_target(const struct config_report *r,
                          const struct config_record *record, uint64_t epoch,
                          struct rollout_target *t);

/* ERR_PARSE, also if memory runs out. */
ERR_RESULT enum err config_report_parse(struct slice value,
                                        struct config_report *out);
/* The caller frees the result. NULL: out of memory. */
char *config_report_format(const struct config_report *r);
/* Copy the output of a command so that a terminal can show it: lines remain, other control
 * characters become spaces, and a long text is truncated. */
void config_report_set_error(struct config_report *r, const char *text);
