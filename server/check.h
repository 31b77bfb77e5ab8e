/* The checks of `firnd --check-config` that go beyond reading the settings.
 *
 * Thread: main. */
#pragma once

#include "base/err.h"
#include "server/config/config.h"

/* Run the checks that the modules run at startup. The function writes no file and occupies no
 * configured port, so it works beside a running node. Any error is explained in `em`. */
ERR_RESULT enum err check_start(const struct config *c,
                                struct config_warnings *warnings,
                                struct errmsg *em);
