/* Lists the local file or folder that is to be published.
 *
 * Thread: main. */
#pragma once

#include "base/err.h"

struct opts;
struct tree_list;

struct cli;

/* As tree_read() with --exclude from `o`, but without the private folders of followers. An absolute
 * link into the folder becomes relative. The caller always clears `out`, which is zeroed before.
 *   ERR_CONFLICT  the folder is empty, an entry would be missing, or a link leaves the folder and
 *                 `o` lacks --links */
ERR_RESULT enum err publish_tree_read(const struct cli *c, const char *path,
                                      const struct opts *o,
                                      struct tree_list *out, struct errmsg *em);
