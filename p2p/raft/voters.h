/* Who votes in Raft: the next change to its list of servers, as its leader decides.
 *
 * Every member of the cluster has the keys. One, three or five of them vote: a change
 * counts when most voters have it on disk, so more would make writes slower, and with two
 * both would be needed. Voters stand at different sites where there are such.
 *
 * A server that has lost its log, or forgotten a part of it, comes back with a new id in
 * Raft. The old one is removed first.
 *
 * Thread: none of its own. No I/O and no clock. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/id.h"
#include "raft/process.h"

/* A member of the cluster, as its leader sees it. */
struct voter_view {
    struct node_id node;
    uint64_t id;      /* in Raft, as it says; 0: it has not said */
    uint64_t gone_ms; /* 0: it is connected, and its Raft process responds */
    uint32_t site;    /* equal for machines at one site; 0: unknown */
    bool is_leaving;
    bool is_unfit; /* it takes part, but votes only while no other member can */
};

struct voters_config {
    size_t max; /* of voters: 1, 3 or 5 */
    uint64_t
        replace_after_ms; /* a voter that is gone for so long gives up its vote */
};

/* `members` are all of the cluster, `self` is the leader. False: nothing is to be done. */
bool voters_next(const struct voters_config *cfg, const struct node_id *self,
                 const struct voter_view *members, size_t members_len,
                 const struct consensus_server *servers, size_t servers_len,
                 struct server_change *out);
