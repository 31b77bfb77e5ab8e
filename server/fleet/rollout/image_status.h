/* The targets of an image's rollout, from the member list and the entries of the catalogue.
 *
 * Thread: the loop. */
#pragma once

#include "server/fleet/rollout/rollouts.h"
#include "server/fleet/rollout/rule.h"

/* Fill the zeroed `out` for `version`. If that is "", the preloaded version applies, or else that of
 * the channel. The caller always clears `out`. ERR_NOMEM */
ERR_RESULT enum err image_status_read(struct rollouts *r,
                                      const struct rollout_rule *rule,
                                      const char *version,
                                      struct rollout_status *out);

/* Add the running downloads to a status from image_status_read(), in the same event of the loop. The
 * function queries the targets, and uses their earlier responses. */
void image_status_add_progress(struct rollouts *r,
                               const struct rollout_rule *rule,
                               struct rollout_status *s);
