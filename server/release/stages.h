/* The stages in which a revision reaches its followers, and the decision when the next one starts.
 *
 *     RUNNING --each admitted follower has applied the revision--> the next stage, or the end
 *     RUNNING, PAUSED --a follower has failed--> HALTED
 *     RUNNING --a stage exceeds its time--> HALTED
 *     PAUSED, HALTED --stages_resume()--> RUNNING
 *
 * A stage admits nodes, not single followers. It admits only nodes that are online; the others get
 * the revision when it has become the current one.
 *
 * Thread: any; no state, no I/O and no clock. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/id.h"

#define STAGES_PLAN_MAX 255  /* bytes */
#define STAGES_CAUSE_MAX 399 /* bytes */
#define STAGES_NODES_MAX 512 /* further nodes get the revision at the end */
#define STAGES_TIME_MAX_S 86400

enum stages_state { STAGES_RUNNING, STAGES_PAUSED, STAGES_HALTED };
const char *stages_state_name(enum stages_state s); /* "running", ... */

struct stages_node {
    uint32_t id;    /* stages_node_id() */
    unsigned stage; /* from 1 */
};

struct stages {
    /* The sizes of the stages, separated by commas: a number of nodes, a percentage of the nodes
     * with followers, or a label. The last size repeats; after a label, all other nodes follow. */
    char plan[STAGES_PLAN_MAX + 1];
    uint64_t settle_ms;  /* for which a follower must stay healthy */
    uint64_t timeout_ms; /* of a stage, in addition to `settle_ms` */
    enum stages_state state;
    unsigned stage;                   /* the latest that has started; 0: none */
    char cause[STAGES_CAUSE_MAX + 1]; /* HALTED: one line */
    size_t len;
    struct stages_node admitted[STAGES_NODES_MAX];
};

/* Write `plan` without stray spaces. ERR_INVALID; `em` may be NULL. */
ERR_RESULT enum err stages_set_plan(struct stages *s, const char *plan,
                                    struct errmsg *em);

/* A collision only admits a node early. */
uint32_t stages_node_id(const struct node_id *node);
/* The stage that has admitted the node, or 0. */
unsigned stages_find(const struct stages *s, const struct node_id *node);

/* A follower that can take part: it runs continuously, and its release knows stages. */
struct stages_follower {
    struct node_id node;
    const char *name;   /* of the node */
    const char *labels; /* as in images/labels.h */
    bool is_online;
    bool has_applied, has_failed; /* the staged revision */
    bool
        is_affected; /* it has tried a staged revision that was abandoned, so it goes first */
    const char *error;
};

/* Advance `s`. `elapsed_ms` is the time since the stage or the state has changed. `others` counts the
 * followers that cannot take part. Returns true if the last stage has ended. */
bool stages_step(struct stages *s, const struct stages_follower *followers,
                 size_t len, size_t others, uint64_t elapsed_ms);

/* Withdraw the admission of a node, which will not be waited for. */
void stages_withdraw(struct stages *s, size_t index);
void stages_resume(struct stages *s);

/* The number of stages, including those that have started, if the followers stay as they are. */
unsigned stages_count(const struct stages *s,
                      const struct stages_follower *followers, size_t len);
