/* Writes a complete revision into the private folder of a target.
 *
 * Thread: any; it runs a pool. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"

struct cli;
struct follow_copy;
struct revision;
struct target;

struct stage_options {
    bool
        allows_links; /* otherwise, a symbolic link that leaves the folder is invalid */
    /* Unchanged files may become hard links to those of the path. The caller must then never
     * restore the previous content after a program has seen the new one. */
    bool shares_files;
    const struct follow_copy *copy; /* NULL, or replaces the download */
};

/* Write `r`, whose list is loaded, to `t->content`; verify it and flush it. `present` is the
 * inventory of the path. Files that are unchanged there are linked, cloned or copied. The others are
 * downloaded, and `*fetched` is their number.
 *
 * The content gets the owner and group of the path, except for entries whose own were changed locally.
 * Its top gets the ACLs of the path, and a mode
 * that was set locally, which is stored in `r->local_mode`. Other modes are those of the revision,
 * without write permission for the group and others.
 *
 * Errors are those of revision_download() and tree_writer_fetch(), and:
 *   ERR_CONFLICT  an entry is invalid, or the file system refuses it
 *   ERR_MISMATCH  the written content differs from the list */
ERR_RESULT enum err stage_revision(struct cli *c, const struct target *t,
                                   struct revision *r, const json_t *present,
                                   struct stage_options options,
                                   size_t *fetched, struct errmsg *em);
