/* Writes a complete revision into the private folder of a target.
 *
 * Thread: main, which runs a pool. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"

struct cli;
struct revision;
struct target;

/* Write `r`, whose list is loaded, to `t->content`; verify it and flush it. `present` is the
 * inventory of the path. Files that are unchanged there are copied, and the others are downloaded;
 * `*fetched` is their number. Unless `allows_links`, a link that leaves the folder is invalid.
 *
 * The content gets the owner and group of the path. Its top gets the ACLs of the path, and a mode
 * that was set locally, which is stored in `r->local_mode`. Other modes are those of the revision,
 * without write permission for the group and others.
 *
 * Errors are those of revision_download() and tree_writer_fetch(), and:
 *   ERR_CONFLICT  an entry is invalid, or the file system refuses it
 *   ERR_MISMATCH  the written content differs from the list */
ERR_RESULT enum err stage_revision(struct cli *c, const struct target *t,
                                   struct revision *r, const json_t *present,
                                   bool allows_links, size_t *fetched,
                                   struct errmsg *em);
