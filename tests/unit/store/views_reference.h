/* Queries that compute the results of the views directly from the tables. They share no SQL with the
 * store. The names in the tests are ASCII, so lower() folds them. */
#pragma once

/* clang-format off */
static const char reference_views[] =
    "CREATE TEMP VIEW described AS SELECT b.hash, b.owner, b.state, b.size, "
    " b.added_ms, f.hash IS NOT NULL AS has_summary, f.name AS summary_name, "
    " f.single, f.complete, f.files, f.bytes, "
    " b.hash IN (SELECT parent FROM children) AS has_children, "
    " (SELECT name FROM names WHERE hash = b.hash "
    "  ORDER BY added_ms DESC, name) AS name, "
    " (SELECT min(name) FROM tags WHERE hash = b.hash) AS tag, "
    " (SELECT substr(max(name), 72) FROM meta WHERE b.owner = 3 AND "
    "  substr(name, 1, 70) = 'seen:/' || lower(hex(b.hash))) AS request, "
    " b.hash IN (SELECT hash FROM names WHERE instr(lower(name), 'x') "
    "  UNION SELECT hash FROM tags WHERE instr(lower(name), 'x')) AS has_x "
    " FROM blobs b LEFT JOIN summaries f USING (hash);"

    "CREATE TEMP VIEW all_blobs AS SELECT hash, size, added_ms, has_x, "
    " state > 0 AS complete, ifnull(lower(name), x'ff') AS name "
    " FROM described WHERE owner <> 1;"

    "CREATE TEMP VIEW all_files AS SELECT hash, added_ms, single, files, "
    " iif(has_summary, ifnull(bytes, 0), size) AS size, "
    " ifnull(lower(coalesce(name, summary_name, nullif(request, ''), tag)), "
    "  x'ff') AS name, "
    " state > 0 AND (NOT has_summary OR (complete AND hash NOT IN "
    "  (SELECT parent FROM children JOIN blobs ON hash = child "
    "  WHERE state = 0))) AS complete, "
    " has_x OR instr(lower(request), 'x') OR instr(lower(summary_name), 'x') "
    "  OR (NOT single AND hash IN (SELECT parent FROM children JOIN names "
    "  ON hash = child WHERE instr(lower(name), 'x'))) AS has_x "
    " FROM described WHERE owner <> 1 AND (owner <> 3 OR has_children OR "
    "  coalesce(name, tag, request) IS NOT NULL);"

    "CREATE TEMP VIEW files_by_owner AS SELECT child, owner "
    " FROM children JOIN blobs ON hash = parent;"

    /* The categories are in the order of struct store_usage. */
    "CREATE TEMP VIEW usage AS SELECT held, holes, "
    " CASE WHEN state = 0 THEN 4 WHEN owner = 3 THEN 1 WHEN owner <> 1 THEN 0 "
    "  WHEN hash IN (SELECT child FROM files_by_owner WHERE owner <> 3) THEN 3 "
    "  WHEN hash IN (SELECT child FROM children) THEN 1 ELSE 2 END AS category, "
    " owner = 3 OR (owner = 1 AND hash IN "
    "  (SELECT child FROM files_by_owner WHERE owner = 3 EXCEPT "
    "  SELECT child FROM files_by_owner WHERE owner <> 3)) AS is_cached "
    " FROM blobs;"

    "CREATE TEMP VIEW unsummarized AS SELECT hash, has_summary FROM described "
    " WHERE state > 0 AND NOT (has_summary AND complete AND has_children) AND "
    " (has_summary OR has_children OR "
    "  hash IN (SELECT hash FROM tags WHERE sequence));";
/* clang-format on */
