/* Whether a job still waits for the preload of a promotion. A rollback merely ends such a preload,
 * because that job has not moved the channel yet. If the job has died, the rollback moves the channel.
 *
 * The member that serves a job renews a host report at each poll, so waiting writes no key.
 *
 * Thread: the loop. */
#pragma once

#include "server/fleet/rollout/rollouts.h"
#include "server/fleet/rollout/rule.h"

#define ATTENDANCE_MS 5000 /* after its last poll, a job has died */

/* A job has just polled the rule's preload on this node. */
void attendance_note(struct rollouts *r, const struct rollout_rule *rule);

/* The time since a job last polled that preload on any full member, or UINT64_MAX. */
uint64_t attendance_age_ms(const struct rollouts *r,
                           const struct rollout_rule *rule);
