/* Performs the actions of follow_core.h, and words their results.
 *
 * Thread: main. */
#pragma once

#include "cli/cmd/configs/follow_change.h"
#include "cli/cmd/configs/follow_hook.h"
#include "cli/cmd/configs/follow_trust.h"

struct follow_config {
    struct follow_options rules;
    struct change_options change;
    struct hook check, exec, health;
};

/* Follow until a signal arrives, or until --once has finished. If a revision has failed, the reason
 * has been printed, and `em` stays empty. */
ERR_RESULT enum err follow_run(struct cli *c,
                               const struct follow_config *config,
                               struct target *target,
                               struct follow_trust *trust, struct errmsg *em);
