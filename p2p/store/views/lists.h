/* The views that are temporary tables. A query defines each one, and an update runs that query again for
 * the changed hashes.
 *
 * Thread: the view thread. After an error, the caller must discard the views.
 * Errors: ERR_IO, ERR_NOMEM */
#pragma once

#include "store/named/named_sql.h"
#include "store/views/usage.h"

/* The rows of the two lists. Each query ends in its WHERE clause. `name` is a sort key: unnamed blobs
 * follow all names, which are UTF-8 or at least do not begin with x'ffff'. A file without a name is known
 * by its tag. */
/* clang-format off */
#define LIST_OF_FILES(is_complete)                                             \
    "SELECT " is_complete " AS complete, b.hash AS hash, "                     \
    "coalesce(fold(coalesce(" NAMED_NAME ", (SELECT min(name) FROM tags "      \
    "WHERE hash = b.hash))), x'ffff') AS name, "                               \
    "ifnull(" NAMED_SIZE ", 0) AS size, b.added_ms AS added, "                 \
    "ifnull(NOT f.single, 0) AS folder, ifnull(f.files, 1) AS files "          \
    "FROM blobs b INDEXED BY blobs_listed" NAMED_JOIN "WHERE " NAMED_IS_LISTED

#define LIST_OF_BLOBS                                                          \
    "SELECT b.state > 0 AS complete, b.hash AS hash, "                         \
    "coalesce(fold(" NAMED_FILE_NAME "), x'ffff') AS name, "                   \
    "b.size AS size, b.added_ms AS added, 0 AS folder, 1 AS files "            \
    "FROM blobs b WHERE b.owner <> 1"
/* clang-format on */

enum view_set {
    VIEW_USAGE = 1 << 0,
    VIEW_FILES = 1 << 1, /* the table file_list */
    VIEW_BLOBS = 1 << 2, /* the table blob_list */
    /* The table unsummarized(hash): the collections whose summary is missing or not final. */
    VIEW_UNSUMMARIZED = 1 << 3,
};

/* The size of a partial blob is a peer's claim, so the sum of the sizes can exceed 64 bits. */
struct list_totals {
    struct {
        int64_t items, folders, files;
        __int128 bytes;
    } by_state[2]; /* by the column `complete` */
};

struct view_data {
    struct db db;   /* only `sql` and a few statements */
    unsigned built; /* enum view_set */
    struct usage_view usage;
    struct list_totals totals; /* of file_list */
};

/* [any] Define the SQL function fold(name), which the queries above need. */
ERR_RESULT enum err lists_define_fold(sqlite3 *sql);

/* Prepare a new connection. This also defines parse_hash(hex), which is NULL for invalid input. */
ERR_RESULT enum err lists_prepare(struct view_data *v);

/* Create the tables among `views`, which must not exist. */
ERR_RESULT enum err lists_build(struct view_data *v, unsigned views);
ERR_RESULT enum err lists_update(struct view_data *v,
                                 const struct db_changes *changes);

/* Damage to a file changes no row of its folders. This corrects the column `complete` for them, and
 * must precede a query that depends on that column. It needs VIEW_FILES and VIEW_USAGE. */
ERR_RESULT enum err lists_update_damage(struct view_data *v);

/* Index a list by (complete, `column`, hash), unless that index exists. */
ERR_RESULT enum err lists_sort(struct view_data *v, const char *table,
                               const char *column);

/* [any] Add the rows of a list to `t`, or subtract them if `sign` is -1. `from` is a FROM clause. */
ERR_RESULT enum err lists_sum(sqlite3 *sql, const char *from, int sign,
                              struct list_totals *t);

/* [any] The bytes saturate at INT64_MAX. */
struct store_totals lists_get_totals(const struct list_totals *t,
                                     enum store_state state);
