/* The versions of file names and tags (name_version.h). They use the existing tables:
 *
 *   file name  names.added_ms. The value is negative for a name that came with a download, so such
 *              names sort after the node's own
 *   tag        the row "tagged:NAME" of `meta` has the time
 *   seen       the row "seen:NAME" of `meta` has the latest version of another owner
 *   latest     the rows "seen:NAME/" and "seen:NAME/OWNER" have the same format; see below
 *   removed    so has the row "seen:NAME/removed"
 *   inherited  so has the row "seen:NAME//HASH", for a file name that a drain has brought here
 *   requested  so has the row "seen:/HASH:NAME"; see store_note_request()
 *
 * Thread: the store thread, within a transaction where something changes, unless a function is
 * marked [loop]. */
#pragma once

#include <stdint.h>

#include "base/err.h"
#include "store/store.h"

struct db;

/* Subtracted from names.added_ms of a copy. */
#define NAME_COPY_OFFSET (INT64_C(1) << 62)

/* Save the wall-clock time at which a tag was set, or delete it with the tag, which counts as the
 * removal of a version. */
ERR_RESULT enum err version_set_tag(struct db *db, const char *name,
                                    uint64_t set_ms);
ERR_RESULT enum err version_delete_tag(struct db *db,
                                       const struct store_tag *tag);

/* Call it before this node deletes a blob, or stops keeping it for its own sake. The blob's own
 * file names then count as removed versions. */
ERR_RESULT enum err version_remove_names(struct db *db, const struct hash *h);

/* Delete one file name of a blob. An own name then counts as a removed version. */
ERR_RESULT enum err version_delete_name(struct db *db, const struct hash *h,
                                        const char *name);

/* [loop] Like store_resolve(), for a caller that has chosen `h` among the versions of `name`. The
 * level is STORE_LEVEL_HASH. In both functions, a match that has the name lists it, however many
 * newer names it has. */
void store_resolve_version(struct store *s, const char *name,
                           const struct hash *h, store_resolved_fn *done,
                           void *arg);

/* Set m->version for a match of the tag, or of the file name, `name`. */
ERR_RESULT enum err version_of_tag(struct db *db, const char *name,
                                   struct store_match *m);
ERR_RESULT enum err version_of_name(struct db *db, const char *name,
                                    struct store_match *m);

/* A file name that a drain has brought here ranks like an own name, but this node has not added it. It
 * is reported as NAME_SEEN with a reserved owner. [any] */
bool version_is_inherited(const struct name_version *v);
/* Call it before the name gets the time `added_ms`. The latest version that this node has added itself
 * remains its own. */
ERR_RESULT enum err version_inherit(struct db *db, const char *name,
                                    const struct hash *h, uint64_t added_ms);
/* Correct the result of version_of_name() if the name is inherited. */
ERR_RESULT enum err version_apply_inherited(struct db *db, const char *name,
                                            struct store_match *m);

/* ERR_NOT_FOUND */
ERR_RESULT enum err version_get_seen(struct db *db, const char *name,
                                     struct store_seen *out);

/* [loop] The newest version that a search for the name has ever found. Unlike the seen version, it
 * stays when its owner no longer offers it. `owner` is the node to which the search was restricted,
 * or NULL. `latest` is NULL if there is none or after an error; `done` may run inside the call. */
typedef void store_latest_fn(const struct store_seen *latest, void *arg);
void store_get_latest(struct store *s, const char *name,
                      const struct node_id *owner, store_latest_fn *done,
                      void *arg);
/* [loop] Save it in the background. */
void store_set_latest(struct store *s, const char *name,
                      const struct node_id *owner,
                      const struct store_seen *latest);

/* [loop] Record in the background that a client has requested this blob of another node, so that the
 * list of files includes the cached copy. The list shows `name` unless the copy has a file name. It is
 * "" or a valid file name, and never resolves to the blob. The blob need not be local yet. */
void store_note_request(struct store *s, const struct hash *h,
                        const char *name);

/* [loop] Like store_get_latest(), for the newest version of the name that this node has added and
 * then removed. Members use it to distinguish a removal from a restore. It is kept for at least a
 * year, and has no owner. */
void store_get_removed(struct store *s, const char *name, store_latest_fn *done,
                       void *arg);
