/* The actions of `firn publish` that show configurations and their followers.
 *
 * Thread: main. */
#pragma once

#include "cli/cmd/cmd.h"
#include "crypto/hash.h"

#define CONFIGS_PATH "/api/v1/configs"

/* --list, --history, --status, --forget, and both --pause and --resume. */
cmd_fn publish_list, publish_history, publish_status, publish_forget,
    publish_pause;

/* The identity of a release. */
struct published {
    uint64_t revision;
    char hash[HASH_TEXT_SIZE]; /* "": the stored revision has no release */
};

/* `v` is a configuration or a rollout, or NULL. */
struct published published_read(const json_t *v);

/* Do the options give the release stages or a tolerance? */
bool publish_has_plan(const struct opts *o);

/* Print the node's warnings about the newest release. */
void publish_warn(const struct cli *c, const struct opts *o);

/* Wait for the release that this command has published. The errors are those of rollout_wait(). */
ERR_RESULT enum err publish_wait(struct cli *c, const struct opts *o,
                                 const struct published *own,
                                 struct errmsg *em);

/* Read --timeout, or its default. ERR_INVALID */
ERR_RESULT enum err publish_timeout(const struct opts *o, unsigned *out_s,
                                    struct errmsg *em);
