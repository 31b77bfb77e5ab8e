/* The view of the disk usage.
 *
 * The category of a ROW_DOCS blob depends on the collections that contain it, and the table children has
 * no index by child. The view therefore counts the parents of each file, in 32 to 64 bytes for each
 * distinct file.
 *
 * Thread: the view thread. */
#pragma once

#include "base/map.h"
#include "store/views/changes.h"

/* The first three are also the kinds of parents. A file belongs to the first kind that it has. */
enum usage_category {
    USAGE_IN_KEPT,
    USAGE_IN_CACHED,
    USAGE_IN_DELETED, /* children_drop() has not finished */
    USAGE_VALUE,
    USAGE_CACHED,
    USAGE_KEPT,
    USAGE_CATEGORIES
};
#define PARENT_KINDS USAGE_VALUE

struct usage_view {
    /* For each kind of parent: the number of children by parent, and of parents by child. */
    struct map parents[PARENT_KINDS], children[PARENT_KINDS];
    struct store_usage_part complete[USAGE_CATEGORIES],
        partial[USAGE_CATEGORIES];
};

/* `u` is zeroed. After an error of either function, only usage_clear() may follow. The snapshot of `db`
 * ends with `changes`. ERR_IO, ERR_CORRUPT, ERR_NOMEM */
ERR_RESULT enum err usage_build(struct usage_view *u, struct db *db);
ERR_RESULT enum err usage_update(struct usage_view *u, struct db *db,
                                 const struct db_changes *changes);

/* Free the memory, and zero `u`. */
void usage_clear(struct usage_view *u);

/* The files of a deleted collection count as cached. */
struct store_usage usage_get(const struct usage_view *u);

/* The files, complete or partial, that only cached collections need. */
struct store_usage_part usage_get_cached_files(const struct usage_view *u);

/* Does any collection contain this hash? */
bool usage_is_child(const struct usage_view *u, const struct hash *h);
