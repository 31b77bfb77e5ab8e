/* Targets whose identity does not stand for one running machine: the former identity of a reinstalled host,
 * and an identity that clones share.
 *
 * Thread: the loop. */
#pragma once

#include "server/fleet/rollout/rollouts.h"
#include "server/fleet/rollout/status.h"

/* Report a clone of this node, because the full members may have a link to neither. Call this at each tick. */
void identities_report(struct rollouts *r);

/* As rollout_status_add(). A target with a clone has failed, because only one machine can report.
 * The reason of such a target names the command that repairs it. */
ERR_RESULT enum err identities_add_target(const struct rollouts *r,
                                          struct rollout_status *s,
                                          struct rollout_target *t);
