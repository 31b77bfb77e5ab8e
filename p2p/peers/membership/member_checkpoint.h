/* Compaction of the member list. docs/internals/protocol.md, "Checkpoints", gives the rules and the trust
 * model.
 *
 *     a voter proposes   CHECKPOINT  lists ended memberships on which no member depends
 *     each voter checks  ENDORSE     lists the checkpoints that agree with the voter's records
 *     each node accepts  when a majority of the voters that it knows has endorsed the checkpoint
 *
 * Acceptance drops the ADDs and REMOVEs of the listed memberships, and is permanent. A checkpoint
 * never admits a node. Checkpoints do not depend on each other, so concurrent ones all apply.
 *
 * Thread: none of its own. No I/O and no clock. */
#pragma once

#include "peers/membership/members.h"

/* The Raft voters, as this node knows them. */
struct checkpoint_voters {
    const struct node_id *ids;
    size_t len;
};

/* Sign checkpoints for the ended memberships, if there are at least `min_ended` (above 0) that no
 * checkpoint of a current member lists.
 * ERR_ACCESS, ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err checkpoint_propose(struct members *m, const struct key *key,
                                       size_t min_ended, uint64_t now_ms);

/* Endorse the checkpoints that this node has accepted or can confirm from its records. Signs
 * nothing if it has endorsed them before. ERR_ACCESS, ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err checkpoint_endorse(struct members *m, const struct key *key,
                                       uint64_t now_ms);

/* Called for each member that a checkpoint removes, which happens only on a node that missed the
 * REMOVE. `by` proposed the checkpoint. The function must not use the list. */
typedef void checkpoint_removed_fn(const struct node_id *id,
                                   const struct node_id *by, bool is_expiry,
                                   void *arg);

/* Accept the checkpoints that a majority of `voters` has endorsed, among them at least one current
 * member. `removed` may be NULL. ERR_NOMEM */
ERR_RESULT enum err checkpoint_accept(struct members *m,
                                      const struct checkpoint_voters *voters,
                                      checkpoint_removed_fn *removed,
                                      void *arg);

/* Accept all checkpoints. A joining node does this with the list of the member that admitted it,
 * which sends only the checkpoints that it has accepted itself. ERR_NOMEM */
ERR_RESULT enum err checkpoint_accept_all(struct members *m);

/* List the current members that have endorsed any checkpoint. They stand in for the voters on a
 * node that does not run Raft. Returns the number of ids, at most `max`. */
size_t checkpoint_endorsers(const struct members *m, struct node_id *out,
                            size_t max);

/* The numbers of checkpoints that this node has accepted, and has not accepted yet. */
size_t checkpoint_count_accepted(const struct members *m);
size_t checkpoint_count_pending(const struct members *m);

/* A node that was offline across the checkpoint of its own removal cannot ask Raft for the voters.
 * Sign a new removal for that node, and append it to `out` with its length. The list is unchanged.
 *   ERR_NOT_FOUND  `id` is a member, or no checkpoint lists it
 *   ERR_ACCESS, ERR_NOMEM, ERR_TOO_LARGE */
ERR_RESULT enum err checkpoint_write_notice(const struct members *m,
                                            const struct key *key,
                                            const struct node_id *id,
                                            struct buf *out);
