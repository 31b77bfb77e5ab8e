/* Chooses the voters, by computing the leader's next change to the Raft server list.
 *
 * Every member of the cluster has the keys, but only one, three or five members vote. A write
 * commits when a majority of the voters has it on disk. More than five voters would slow writes
 * down. Two voters would tolerate no failure. Voters are spread over sites where possible:
 * a vote moves from a site to one that has at least two voters fewer.
 *
 * A server that has lost all or part of its log rejoins with a new Raft id. The leader removes the
 * old id before adding the new id.
 *
 * Thread: none of its own. No I/O and no clock. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/id.h"
#include "raft/process.h"

/* A sole voter waits at most this long for a new member before it promotes others. */
#define VOTERS_NEW_MS 90000

/* A member of the cluster, as its leader sees it. */
struct voter_view {
    struct node_id node;
    uint64_t id;         /* the Raft id that it reported; 0: none */
    uint64_t offline_ms; /* how long it has been absent from Raft; 0: present */
    uint64_t present_ms; /* how long it has been present without interruption */
    uint32_t site;       /* equal for nodes at one site; 0: unknown */
    bool is_new; /* the leader has known it for less than VOTERS_NEW_MS */
    bool is_leaving;
    bool is_ephemeral; /* never becomes a voter */
    bool is_consumer;  /* likewise; if it is a voter, its vote does not count */
    /* The member is a voter only while no other member can replace it. */
    bool is_unfit;
};

struct voters_config {
    size_t max; /* maximum number of voters: 1, 3 or 5 */
    /* A voter that is offline for this long is replaced. A member must be present for as long
     * before it receives a vote only for the sake of its site. */
    uint64_t replace_after_ms;
};

/* Compute the next change to the server list. `members` lists the entire cluster, and `self` is
 * the leader. Returns false if no change is needed. */
bool voters_next(const struct voters_config *cfg, const struct node_id *self,
                 const struct voter_view *members, size_t members_len,
                 const struct consensus_server *servers, size_t servers_len,
                 struct server_change *out);
