/* The state of hosts for the placement of replicas. These callbacks bypass the merge: all members
 * must compute the same placement, also during a rolling upgrade, so its inputs must not change.
 *
 * Thread: the loop. */
#pragma once

#include "images/survey.h"

struct hosts;

/* The result borrows `k`. */
struct survey_cluster hosts_placement_inputs(struct hosts *k);
