/* The prepared statements of this folder, as part of DB_STATEMENTS. The tables are in schema.c. */
#pragma once

/* All three tables begin with these columns. */
#define FILE_COLUMNS                                                           \
    "name, version, kind, writer, time_ms, hash, size, mode, mtime_s, "        \
    "mtime_ns, file_name"
#define FILE_VALUES "?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11"

#define FILE_LIST_STATEMENTS(X)                                                \
    X(FILE_ENTRY_GET,                                                          \
      "SELECT " FILE_COLUMNS " FROM file_entries WHERE name = ?1")             \
    X(FILE_ENTRY_WALK, "SELECT " FILE_COLUMNS " FROM file_entries "            \
                       "WHERE name >= ?1 ORDER BY name")                       \
    X(FILE_ENTRY_BELOW, "SELECT " FILE_COLUMNS " FROM file_entries "           \
                        "WHERE name > ?1 AND name < ?2 AND kind <> 0 LIMIT 1") \
    X(FILE_ENTRY_PUT, "REPLACE INTO file_entries VALUES (" FILE_VALUES ")")    \
    X(FILE_FOLDER_ANY,                                                         \
      "SELECT 1 FROM file_entries WHERE hash = ?1 AND kind = 2 UNION ALL "     \
      "SELECT 1 FROM file_former WHERE hash = ?1 AND kind = 2 LIMIT 1")        \
    X(FILE_ROW_GET, "SELECT " FILE_COLUMNS " FROM file_rows WHERE name = ?1")  \
    X(FILE_ROW_WALK, "SELECT " FILE_COLUMNS " FROM file_rows "                 \
                     "WHERE name >= ?1 ORDER BY name")                         \
    X(FILE_ROW_OF_HASH, "SELECT " FILE_COLUMNS " FROM file_rows "              \
                        "WHERE hash = ?1 ORDER BY name")                       \
    X(FILE_ROW_ANY, "SELECT 1 FROM file_rows WHERE hash = ?1")                 \
    X(FILE_ROW_COUNT, "SELECT count(*) FROM file_rows")                        \
    X(FILE_ROW_PUT, "REPLACE INTO file_rows VALUES (" FILE_VALUES ")")         \
    X(FILE_ROW_DELETE, "DELETE FROM file_rows WHERE name = ?1")                \
    X(FILE_FORMER_PUT,                                                         \
      "REPLACE INTO file_former VALUES (" FILE_VALUES ", ?12)")                \
    X(FILE_FORMER_WALK, "SELECT " FILE_COLUMNS ", ended_ms FROM file_former "  \
                        "WHERE name >= ?1 AND (name > ?1 OR version < ?2) "    \
                        "ORDER BY name, version DESC")                         \
    X(FILE_FORMER_EXPIRE,                                                      \
      "DELETE FROM file_former WHERE (name, version) IN (SELECT name, "        \
      "version FROM file_former WHERE ended_ms < ?1 LIMIT ?2) RETURNING hash") \
    X(FILE_FORMER_MARK,                                                        \
      "UPDATE blobs SET former = EXISTS "                                      \
      "(SELECT 1 FROM file_former WHERE hash = ?1) WHERE hash = ?1")
