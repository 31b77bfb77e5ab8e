/* The versions of file names and tags (name_version.h). They use the existing tables:
 *
 *   file name  names.added_ms. The value is negative for a name that came with a download, so such
 *              names sort after the node's own
 *   tag        the row "tagged:NAME" of `meta` has the time
 *   seen       the row "seen:NAME" of `meta` has the latest version of another owner
 *
 * Thread: the store thread, within a transaction where something changes. */
#pragma once

#include <stdint.h>

#include "base/err.h"
#include "store/store.h"

struct db;

/* Subtracted from names.added_ms of a copy. */
#define NAME_COPY_OFFSET (INT64_C(1) << 62)

/* Save the wall-clock time at which a tag was set, or delete it with the tag. */
ERR_RESULT enum err version_set_tag(struct db *db, const char *name,
                                    uint64_t set_ms);
ERR_RESULT enum err version_delete_tag(struct db *db, const char *name);

/* Set m->version for a match of the tag, or of the file name, `name`. */
ERR_RESULT enum err version_of_tag(struct db *db, const char *name,
                                   struct store_match *m);
ERR_RESULT enum err version_of_name(struct db *db, const char *name,
                                    struct store_match *m);

/* ERR_NOT_FOUND */
ERR_RESULT enum err version_get_seen(struct db *db, const char *name,
                                     struct store_seen *out);
