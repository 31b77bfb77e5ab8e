/* The SQL that defines a named file. In all fragments, `b` is a row of the table blobs, and `f` is
 * its row of the table summaries, or NULL. Only the store includes this header. */
#pragma once

#include "store/db.h"

#define NAMED_JOIN " LEFT JOIN summaries f ON f.hash = b.hash "

#define NAMED_HAS_CHILDREN                                                     \
    "EXISTS (SELECT 1 FROM children WHERE parent = b.hash)"

#define NAMED_IS_SEQUENCE                                                      \
    "(f.hash IS NOT NULL OR " NAMED_HAS_CHILDREN " OR "                        \
    "EXISTS (SELECT 1 FROM tags WHERE hash = b.hash AND sequence))"

/* The name from store_note_request(), which may be empty, or NULL. It follows "seen:/HASH:". */
#define NAMED_REQUEST                                                          \
    "(SELECT substr(max(name), 72) FROM meta "                                 \
    "WHERE name >= 'seen:/' || lower(hex(b.hash)) || ':' "                     \
    "AND name < 'seen:/' || lower(hex(b.hash)) || ';')"

/* Can this blob be a delta base? This is the condition of the index blobs_large, so its text must not
 * change. */
#define NAMED_IS_LARGE "size > 262144"

#define NAMED_REQUESTED_NAME                                                   \
    "iif(b.owner = 3, nullif(" NAMED_REQUEST ", ''), NULL)"

/* The order is that of name_rows_of(). */
/* clang-format off */
#define NAMED_FILE_NAME                                                        \
    "coalesce((SELECT name FROM names WHERE hash = b.hash AND added_ms >= 0 "  \
    "ORDER BY added_ms DESC, name LIMIT 1), (" DB_NAMES_OF_FILES("b.hash")     \
    "), (SELECT name FROM names WHERE hash = b.hash "                          \
    "ORDER BY added_ms DESC, name LIMIT 1))"
/* clang-format on */

#define NAMED_NAME                                                             \
    "coalesce(" NAMED_FILE_NAME ", f.name, " NAMED_REQUESTED_NAME ")"

/* When the row `tag` of the table tags was set. A tag from an older release has no time, and counts from
 * the arrival of its blob. */
#define NAMED_TAG_TIME(tag)                                                    \
    "coalesce((SELECT value FROM meta WHERE name = 'tagged:' || " tag          \
    ".name), "                                                                 \
    "(SELECT added_ms FROM blobs WHERE hash = " tag ".hash), 0)"

#define NAMED_SIZE "iif(f.hash IS NULL, b.size, f.bytes)"

/* An unnamed cached blob that no client has requested is usually a file whose folder is still being
 * uploaded. */
#define NAMED_IS_LISTED                                                        \
    "(b.owner <> 1 AND (b.owner <> 3 OR "                                      \
    "EXISTS (SELECT 1 FROM names WHERE hash = b.hash) OR "                     \
    "EXISTS (SELECT 1 FROM tags WHERE hash = b.hash) OR " NAMED_HAS_CHILDREN   \
    " OR " NAMED_REQUEST " IS NOT NULL))"

/* The summary of a collection without rows in the table children is never final, because the deletion
 * of one of its files goes unnoticed. */
#define NAMED_HAS_FINAL_SUMMARY                                                \
    "(ifnull(f.complete, 0) AND " NAMED_HAS_CHILDREN ")"

/* Does the collection `f` contain one of `hashes`, which is a table of one column? The query iterates
 * over the smaller of the two sets. */
/* clang-format off */
#define NAMED_CONTAINS(hashes)                                                 \
    "iif(f.files < (SELECT count(*) FROM " hashes "), "                        \
    "EXISTS (SELECT 1 FROM children WHERE parent = f.hash "                    \
    "AND +child IN " hashes "), "                                              \
    "EXISTS (SELECT 1 FROM children WHERE parent = f.hash "                    \
    "AND child IN " hashes "))"

/* A summary does not change when a file is damaged later. */
#define NAMED_IS_COMPLETE                                                      \
    "(CASE WHEN b.state > 0 AND (f.hash IS NULL OR (f.complete AND NOT "       \
    NAMED_CONTAINS("(SELECT hash FROM blobs WHERE state = 0)") ")) "           \
    "THEN 1 ELSE 0 END)"
/* clang-format on */

/* The table `parents`, with one index look-up for each collection. Its last row is NULL. */
#define NAMED_WITH_PARENTS                                                     \
    "WITH RECURSIVE parents(hash) AS (SELECT min(parent) FROM children "       \
    "UNION ALL SELECT (SELECT min(parent) FROM children "                      \
    "WHERE parent > parents.hash) FROM parents WHERE hash IS NOT NULL) "
