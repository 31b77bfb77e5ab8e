/* A node of 0.5.0 has no host reports. It writes and reads the outcomes of rollouts in the catalogue.
 * A leader up to 0.4.0 drives no releases.
 *
 * Thread: the loop. */
#pragma once

#include "images/progress.h"
#include "server/fleet/rollout/rule.h"
#include "server/fleet/rollout/target_report.h"

struct rollouts_config;

/* Append the outcome of a goal, if it has one, in the form of the catalogue. */
void legacy_add_report(const struct rollout_rule *r, enum goal_kind kind,
                       const struct goal_report *g, struct rollout_reports *l);

/* The state that `node` has reported in the catalogue. */
enum progress_state legacy_find_state(const struct catalogue *c,
                                      const struct rollout_rule *rule,
                                      const struct rollout_goal *goal,
                                      const struct node_id *node);

/* Does this node drive the releases, because the leader is too old to do so? */
bool legacy_drives_for_leader(const struct rollouts_config *cfg);
