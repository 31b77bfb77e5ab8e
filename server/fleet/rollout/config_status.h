/* The followers of one configuration as the targets of its rollout.
 *
 * No node keeps the keys of all followers in memory. A `struct follower_watch` keeps those of one
 * configuration, while a client waits for it or this node drives its release.
 *
 * Thread: the loop. */
#pragma once

#include "server/fleet/configurations/followers.h"
#include "server/fleet/rollout/rollouts.h"

struct follower_watch;

/* `changed` runs soon after a report has changed, perhaps inside the call, and must not free the watch.
 * ERR_NOMEM */
ERR_RESULT enum err follower_watch_new(struct rollouts *r, const char *name,
                                       void (*changed)(void *arg), void *arg,
                                       struct follower_watch **out);
void follower_watch_free(struct follower_watch *w); /* may be NULL */

/* The latest reports, valid until the next event of the loop. The result is NULL until the watch has
 * read keys that had this revision. */
const struct follower_list *follower_watch_read(struct follower_watch *w,
                                                uint64_t revision);

/* Fill the zeroed `out` for the newest revision; it borrows `l`. `c` must not be deleted. The caller
 * always clears `out`. ERR_NOMEM */
ERR_RESULT enum err config_status_read(struct rollouts *r,
                                       const struct follower_list *l,
                                       const struct configuration *c,
                                       struct rollout_status *out);

/* Make the status that of a wait for `revision`, which a later one may have replaced. If `hash` is not
 * NULL, the revision must have that content, and its recorded outcome counts. */
void config_status_select(const struct configuration *c, uint64_t revision,
                          const struct hash *hash, struct rollout_status *s);
