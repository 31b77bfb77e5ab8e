/* The log warning for a member that has gone offline without a goodbye.
 *
 * Only the Raft leader warns, so a loss causes one line in the cluster. The leader has a connection
 * to every member, and therefore sees how each of them leaves. The other full members remember a
 * loss until the leader must have logged it, and longer while they have no leader. A new leader
 * cannot know what its predecessor has logged, so it may repeat the warning for a recent loss.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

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

enum leadership { LEADER_NONE, LEADER_OTHER, LEADER_SELF };
enum loss_step { LOSS_KEEP, LOSS_REPORT, LOSS_FORGET };

/* This function chooses the step for a member that has been offline for `offline_ms`, and has no
 * side effects. */
enum loss_step lost_members_step(uint64_t offline_ms, enum leadership leader);
