/* Printing a rollout and waiting for it, for images and configurations alike. The node decides the
 * outcome. `path` is that of a rollout, with its parameters.
 *
 * Thread: main. */
#pragma once

#include <stdint.h>

#include "cli/cmd/cmd.h"

#define ROLLOUT_OPT_ALLOW_OFFLINE                                              \
    {"allow-offline", 0, NULL, OPT_NOTHING, "do not wait for offline targets"}
#define ROLLOUT_OPT_TOLERATE                                                   \
    {"tolerate", 0, "N", OPT_NOTHING,                                          \
     "finish without up to N or N% of the hosts"}

/* Print the field `warnings`. `rollout` may be NULL. */
void rollout_print_warnings(const json_t *rollout);
/* Print the targets, and then the summary. */
ERR_RESULT enum err rollout_print(const struct cli *c, const json_t *rollout);
/* Print the summary and the next steps as notes. */
void rollout_note_summary(const struct cli *c, const json_t *rollout);
/* Only its last part: the commands that continue or undo a rollout that has stopped. */
void rollout_note_next_steps(const struct cli *c, const json_t *rollout);

/* The options --timeout, --tolerate and --allow-offline. Several waits can share one. */
struct rollout_wait {
    unsigned timeout_s;
    uint64_t end_ms; /* clock_mono_ms() */
    bool has_timeout, allows_offline;
    const char *tolerate; /* NULL: as the release does */
};

/* Start the time of the wait. ERR_INVALID */
ERR_RESULT enum err rollout_wait_start(const struct opts *o,
                                       struct rollout_wait *out,
                                       struct errmsg *em);

/* Wait until the release has ended, and name each target without the content. The wait survives a
 * restart of the node. Errors are those of api_call(), and:
 *   ERR_CONFLICT   the rollout cannot succeed
 *   ERR_TIMEOUT, ERR_CANCELLED */
ERR_RESULT enum err rollout_wait(struct cli *c, const struct path *path,
                                 struct rollout_wait *w, struct errmsg *em);

/* The two steps of rollout_wait(). The first also succeeds at the timeout. It returns the latest
 * status, which the caller releases even after an error. */
ERR_RESULT enum err rollout_poll(struct cli *c, const struct path *path,
                                 struct rollout_wait *w, json_t **out,
                                 struct errmsg *em);
ERR_RESULT enum err rollout_conclude(const struct cli *c, const json_t *rollout,
                                     const struct rollout_wait *w,
                                     struct errmsg *em);
