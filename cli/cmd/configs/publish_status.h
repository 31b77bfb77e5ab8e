/* The actions of `firn publish` that show configurations and their followers.
 *
 * Thread: main. */
#pragma once

#include "cli/cmd/cmd.h"

#define CONFIGS_PATH "/api/v1/configs"

/* --list, --history, --status, --forget, and both --pause and --resume. */
cmd_fn publish_list, publish_history, publish_status, publish_forget,
    publish_pause;

/* rollout_wait() for this revision of the configuration. */
ERR_RESULT enum err publish_wait_stages(struct cli *c, const struct opts *o,
                                        uint64_t revision, struct errmsg *em);

/* Wait until each running follower on an online node has applied or rejected the current revision,
 * and print the followers unless `is_silent` and all is well.
 *   ERR_CONFLICT  a follower has failed
 *   ERR_TIMEOUT   --timeout has passed */
ERR_RESULT enum err publish_wait(struct cli *c, const struct opts *o,
                                 bool is_silent, struct errmsg *em);

/* Read --timeout, or its default. ERR_INVALID */
ERR_RESULT enum err publish_timeout(const struct opts *o, unsigned *out_s,
                                    struct errmsg *em);

/* Returns `e`, the result of a request. If the node lacks the routes of configurations, the result
 * is ERR_REFUSED instead, and `em` says so. */
ERR_RESULT enum err explain_old_node(const struct cli *c, enum err e,
                                     struct errmsg *em);
