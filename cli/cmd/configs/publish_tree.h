/* Lists the local file or folder that is to be published.
 *
 * Thread: main. */
#pragma once

#include "base/err.h"

struct opts;
struct tree_list;

/* As tree_read() with --exclude from `o`, but without the private folders of followers. An absolute
 * link into the folder becomes relative. The caller always clears `out`, which is zeroed before.
 *   ERR_CONFLICT  the folder is empty, a link leaves it, or an entry would be missing */
ERR_RESULT enum err publish_tree_read(const char *path, const struct opts *o,
                                      struct tree_list *out, struct errmsg *em);
