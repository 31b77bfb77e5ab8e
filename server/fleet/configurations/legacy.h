/* Members up to 0.5.0 judge a follower by the number of its revision, and compare no hashes.
 *
 * Thread: the loop. */
#pragma once

#include "server/fleet/configurations/followers.h"

/* The number to store in the key of `r`. It never stands for other content than the follower has. */
uint64_t legacy_applied_number(const struct config_followers_config *cfg,
                               const struct config_record *record,
                               const struct config_report *r);
