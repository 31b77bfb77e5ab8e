/* A node of 0.2.0 lacks /files and /shares. These functions derive the same items from its routes.
 *
 * Thread: main. */
#pragma once

#include "cli/cmd/cmd.h"

/* Did the latest call fail because the node is too old for its route? If so, `em` is cleared. */
bool legacy_lacks_files(const struct cli *c, struct errmsg *em);

/* Like a walk of GET /files/{hash}/entries. ERR_NOT_FOUND: `below` is not a folder. */
ERR_RESULT enum err legacy_walk_level(struct cli *c, const char *hash,
                                      const char *below, pages_fn *fn,
                                      void *arg, struct errmsg *em);

/* Like a walk of GET /files, with the filters of `firn ls`. */
ERR_RESULT enum err legacy_walk_files(struct cli *c, const struct opts *o,
                                      pages_fn *fn, void *arg,
                                      struct errmsg *em);

/* Like shares_load(), but the route needs an admin. */
ERR_RESULT enum err legacy_load_shares(struct cli *c, json_t **out,
                                       struct errmsg *em);

/* Like DELETE /shares/{id}, but the route needs an admin. */
ERR_RESULT enum err legacy_revoke_share(struct cli *c, const char *id,
                                        struct errmsg *em);
