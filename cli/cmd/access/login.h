/* Functions that these commands share.
 *
 * Thread: main. */
#pragma once

#include "cli/cmd/cmd.h"

/* Read a new password from the terminal or standard input, and set it for `user`. A NULL `role`
 * keeps the role. ERR_INVALID: no valid password was given. Other errors as for api_call(). */
ERR_RESULT enum err password_set(struct cli *c, const char *user,
                                 const char *role, struct errmsg *em);

cmd_fn cmd_use;
