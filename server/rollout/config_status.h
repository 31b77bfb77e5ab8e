/* The followers of one configuration as the targets of its rollout.
 *
 * No node keeps all reports in memory. A `struct follower_watch` keeps those of one configuration,
 * while a client waits for it or this node drives its stages.
 *
 * Thread: the loop. */
#pragma once

#include "server/published/configs.h"
#include "server/rollout/rollouts.h"

struct follower_watch;

/* `changed` runs after each complete read, perhaps inside the call, and must not free the watch.
 * ERR_NOMEM */
ERR_RESULT enum err follower_watch_new(struct rollouts *r, const char *name,
                                       void (*changed)(void *arg), void *arg,
                                       struct follower_watch **out);
void follower_watch_free(struct follower_watch *w); /* may be NULL */

/* Was the latest complete read of keys that had this revision? The reports may be incomplete
 * otherwise. */
bool follower_watch_includes(struct follower_watch *w, uint64_t revision);

/* stages_step() for `record`, which is the latest value of `c->stored`. ERR_NOMEM */
ERR_RESULT enum err config_status_step(const struct follower_watch *w,
                                       const struct configuration *c,
                                       struct config_record *record,
                                       uint64_t elapsed_ms);

/* Fill the zeroed `out` for `revision`; 0 means the newest. `c` must not be deleted. The caller always
 * clears `out`. ERR_NOMEM */
ERR_RESULT enum err config_status_read(const struct follower_watch *w,
                                       const struct configuration *c,
                                       uint64_t revision,
                                       struct rollout_status *out);
