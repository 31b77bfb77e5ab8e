/* `firn verify`, which checks stored files and folders for damage.
 *
 * Thread: main. */
#pragma once

#include "base/err.h"

struct cli;
struct opts;

/* Verify each argument. For a collection, this includes all of its files.
 *   ERR_MISMATCH  something is damaged or incomplete */
ERR_RESULT enum err cmd_verify(struct cli *c, const struct opts *o,
                               struct errmsg *em);
