/* Removes the ephemeral members that have been offline for cluster.expire_after.
 *
 * Only the Raft leader expires members, and it counts only the time during which a majority of
 * the voters responded to it. A node that is cut off from the cluster therefore expires nobody.
 * A new leader counts from zero. The wall clock has no influence.
 *
 * Thread: the loop. */
#pragma once

#include <stdint.h>

#include "base/err.h"

struct consensus;
struct member_expiry;
struct node;
struct node_id;

/* Both arguments are borrowed. ERR_NOMEM */
ERR_RESULT enum err member_expiry_new(struct node *n, const struct consensus *c,
                                      struct member_expiry **out);
void member_expiry_free(struct member_expiry *x); /* may be NULL */

/* Call this once a second. Expires the members that have been offline for `after_ms`. */
void member_expiry_tick(struct member_expiry *x, uint64_t after_ms);

/* The time for which a consumer or an ephemeral member had been offline at the latest tick. It is 0 unless
 * this node was then the leader, and had a majority. */
uint64_t member_expiry_offline_ms(const struct member_expiry *x,
                                  const struct node_id *id);
