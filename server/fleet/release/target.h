/* A target of a release, as one node sees it: a node, or one follower on a node. A *host* is a node with
 * at least one target.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/id.h"
#include "images/progress.h"
#include "server/fleet/release/release.h"

enum target_state {
    TARGET_DONE,
    TARGET_PENDING,
    TARGET_OFFLINE, /* and not known to have the content */
    TARGET_FAILED,  /* it will not get the content without an intervention */
    TARGET_STATES
};

struct config_report;

/* The pointers are borrowed. Times are those of the observer's monotonic clock. */
struct rollout_target {
    struct node_id node;
    const char *name;   /* of the node */
    const char *labels; /* as in images/labels.h; needed only during stages */
    bool is_online, is_consumer, is_ephemeral;
    enum target_state state;
    bool is_stalled;    /* PENDING: its latest attempt has failed */
    const char *reason; /* a clause, or the error of a follower; "" if DONE */
    char *own_reason;   /* NULL, or memory for `reason`, which a status frees */
    /* It has a preloaded version, but may still refuse the move of the channel. */
    bool is_unconfirmed;
    bool has_progress;
    struct progress_report progress; /* DONE: only `fetched` is set */

    /* Only of a follower. */
    const char *path;
    const struct config_report *report; /* for display */
    bool takes_stages;
    bool is_affected; /* it has tried a staged revision, so it goes first */
    bool is_on_trial; /* with this content */
    bool is_stopped;  /* its follower has exited or was killed */
    bool is_live;     /* it reports each step, so its silence is a fault */
    bool is_watched;  /* it must pass a check before each decision */
    bool is_checked;  /* its latest report is that of a passed check */
    uint64_t seen_ms; /* of that report; 0: unknown */

    /* From stages.h. */
    enum release_skip skip;
    unsigned stage;         /* that has admitted it; 0: none */
    unsigned planned_stage; /* likewise, or that is expected to admit it */
};
