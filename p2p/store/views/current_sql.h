/* The SQL of VIEW_CURRENT, which knows the version that each name resolves to. Its tables are:
 *
 *   claims        one row for each name of each blob. The first claim on a name is its current version,
 *                 in the order of store_resolve(): a tag, and then the file names from the newest.
 *                 A file without a file name also claims its description, with the lowest rank
 *   shadowed      the newest file of each name whose tag is older and names other content
 *   current_list  the rows of file_list that are the current version of a name, sorted by that name
 *
 * The claims repeat the stored names for two reasons. The index names_by_name does not order the versions
 * of a name. And after a deletion, only the claims still show which names have lost a version. */
#pragma once

#include "store/named/named_sql.h"

/* The column `kind`. */
#define CLAIM_TAG "2"
#define CLAIM_NAME "1"
#define CLAIM_DESCRIPTION "0"

/* clang-format off */
#define CURRENT_FIRST(condition)                                               \
    "(SELECT hash FROM claims WHERE " condition                                \
    " ORDER BY kind DESC, set_ms DESC, hash LIMIT 1)"

#define CURRENT_VERSION(name) CURRENT_FIRST("name = " name)

/* The name under which a blob is current, or NULL. As in file_list, a file name precedes a tag. */
#define CURRENT_NAME(hash)                                                     \
    "(SELECT c.name FROM claims c WHERE c.hash = " hash                        \
    " AND c.hash = " CURRENT_VERSION("c.name")                                 \
    " ORDER BY c.kind = " CLAIM_NAME " DESC, c.kind DESC, "                    \
    "iif(c.kind = " CLAIM_NAME ", c.set_ms, 0) DESC, c.name LIMIT 1)"

/* This query ends in its WHERE clause. */
#define CURRENT_ROWS                                                           \
    "SELECT complete, hash, fold(" CURRENT_NAME("l.hash") "), size, added, "   \
    "folder, files FROM file_list l WHERE " CURRENT_NAME("l.hash") " NOT NULL"

#define CURRENT_ADD_CLAIMS(condition)                                          \
    "INSERT INTO claims SELECT b.hash, CAST(b.name AS BLOB), " CLAIM_TAG ", "  \
    NAMED_TAG_TIME("b") " FROM tags b WHERE " condition ";"                    \
    "INSERT INTO claims SELECT b.hash, b.name, " CLAIM_NAME ", b.added_ms "    \
    "FROM names b WHERE " condition ";"                                        \
    "INSERT OR IGNORE INTO claims SELECT b.hash, "                             \
    "CAST(" NAMED_NAME " AS BLOB), " CLAIM_DESCRIPTION ", b.added_ms "         \
    "FROM blobs b INDEXED BY blobs_listed" NAMED_JOIN "WHERE " condition       \
    " AND NOT EXISTS (SELECT 1 FROM names WHERE hash = b.hash) AND "           \
    NAMED_IS_LISTED ";"

#define CURRENT_ADD_SHADOWED(condition)                                        \
    "INSERT INTO shadowed SELECT n.name, n.hash "                              \
    "FROM claims t CROSS JOIN claims n WHERE " condition                       \
    " AND t.kind = " CLAIM_TAG " AND n.name = t.name AND n.kind = " CLAIM_NAME \
    " AND n.hash = " CURRENT_FIRST("name = t.name AND kind = " CLAIM_NAME)     \
    " AND n.hash <> t.hash AND n.set_ms > t.set_ms;"

#define CURRENT_BUILD                                                          \
    "CREATE TEMP TABLE claims (hash, name, kind, set_ms, "                     \
    "PRIMARY KEY (hash, name, kind)) WITHOUT ROWID;"                           \
    "CREATE TEMP TABLE shadowed (name PRIMARY KEY, hash) WITHOUT ROWID;"       \
    "CREATE TEMP TABLE changed_names (name PRIMARY KEY) WITHOUT ROWID;"        \
    CURRENT_ADD_CLAIMS("1")                                                    \
    "CREATE INDEX temp.claims_by_rank "                                        \
    "ON claims (name, kind DESC, set_ms DESC, hash);"                          \
    CURRENT_ADD_SHADOWED("1")

#define CURRENT_NOTE_NAMES                                                     \
    "INSERT OR IGNORE INTO changed_names "                                     \
    "SELECT name FROM claims WHERE hash IN changed;"

/* Replace the claims of the changed blobs. Among the other blobs, only the first one of each affected
 * name can gain or lose that name, so it is added to the table `changed`. */
#define CURRENT_UPDATE                                                         \
    CURRENT_NOTE_NAMES                                                         \
    "DELETE FROM claims WHERE hash IN changed;"                                \
    CURRENT_ADD_CLAIMS("b.hash IN changed")                                    \
    CURRENT_NOTE_NAMES                                                         \
    "DELETE FROM shadowed WHERE name IN changed_names;"                        \
    CURRENT_ADD_SHADOWED("t.name IN changed_names")                            \
    "INSERT OR IGNORE INTO changed SELECT "                                    \
    CURRENT_FIRST("name = n.name AND hash NOT IN changed")                     \
    " FROM changed_names n;"                                                   \
    "DELETE FROM changed_names"
/* clang-format on */
