/* The log warning for a member that has gone offline without a goodbye.
 *
 * Only the Raft leader warns, so a loss causes one line in the cluster. The leader has a connection
 * to every member, and therefore sees how each of them leaves. The other full members remember a
 * loss while they have no leader, because the lost member may have been the leader.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

#include "base/err.h"

struct daemon;
struct lost_members;
struct node_id;

/* `d` is borrowed. ERR_NOMEM */
ERR_RESULT enum err lost_members_new(struct daemon *d,
                                     struct lost_members **out);
void lost_members_free(struct lost_members *l); /* may be NULL */

/* Call this when another member has come online or gone offline. */
void lost_members_note(struct lost_members *l, const struct node_id *id,
                       bool is_online);

/* Call this once a second. It visits only the members that have just gone offline. */
void lost_members_tick(struct lost_members *l);
