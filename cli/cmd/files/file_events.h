/* `firn events` on a terminal: one line for each file or folder, by name.
 *
 * The node reports blobs, and a folder exists only after its files. Events are therefore delayed
 * briefly, and their hashes are then looked up together.
 *
 * Thread: main. */
#pragma once

#include "cli/cmd/events.h"

/* Like events_follow(). `filter` must have no callbacks. */
ERR_RESULT enum err file_events_follow(struct cli *c,
                                       const struct events_filter *filter,
                                       struct errmsg *em);
