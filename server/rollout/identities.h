/* Targets whose identity does not stand for one running machine: the former identity of a reinstalled host,
 * and an identity that clones share.
 *
 * Thread: the loop. */
#pragma once

#include "server/rollout/rollouts.h"
#include "server/rollout/status.h"

/* As rollout_status_add(). The reason of such a target names the command that repairs it. */
ERR_RESULT enum err identities_add_target(const struct rollouts *r,
                                          struct rollout_status *s,
                                          struct rollout_target *t);
