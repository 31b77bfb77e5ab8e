/* Compacts the member list without an operator. This module gives the Raft voters to
 * peers/membership/member_checkpoint.h, and saves and publishes the results.
 *
 * Thread: the loop. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct node;
struct timer;

struct node_compaction {
    struct timer *timer;
    size_t pending; /* checkpoints, at the latest check */
    uint64_t fast_until_ms;
    enum err last_error; /* so that an error is logged once */
    uint64_t
        voters_ms; /* when the node last knew the voters or had no need of them */
};

/* Start the periodic check. ERR_NOMEM */
ERR_RESULT enum err node_compaction_open(struct node *n);
void node_compaction_close(struct node *n);
