/* The status of a rollout as a response.
 *
 * Thread: http. */
#pragma once

#include "server/api/rollouts/view.h"

/* Reply to a GET of the rollout in the path, and wait as the parameter `wait` says. A handler that has
 * changed the rollout may call this too. */
void reply_rollout(struct call *c);

/* Reply that the image of `v` has no such rollout. */
void reply_no_rollout(struct call *c, const struct rollout_view *v);
/* Reply with any other error of the job, which comes from consensus.h. */
void reply_rollout_err(struct call *c, const struct http_job *job);
