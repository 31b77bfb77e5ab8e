/* The database and the threads of a store.
 *
 *     firn.db    connection, statements, transactions, errors. Everything that
 *                takes a struct db runs on the store thread; before that thread
 *                starts and after it has ended, on the loop
 *     jobs       how work moves between the loop, the store thread and the pools
 *     requests   memory for jobs that always bring an answer */
#pragma once

#include <sqlite3.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "base/mailbox.h"
#include "base/workers.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "store/db_vfs.h"
#include "store/file_list/file_list.h"
#include "store/file_list/statements.h"
#include "store/room.h"

struct doc_work;
struct job;
struct db_change_log;
struct store;

/* ---- statements -----------------------------------------------------------*/

/* Contents of documents and files of collections are left out: there may be a million
 * of them. */
#define DB_LISTED(index)                                                       \
    "SELECT hash, size, state, held, added_ms, holes FROM blobs "              \
    "INDEXED BY " index " WHERE hash > ?1 AND owner <> 1 "

/* The file names that the rows of files give to a blob, the newest first. The file of a tag gives none.
 * The limit bounds the cost for content that thousands of files share. base_name() is defined in db.c. */
#define DB_NAMES_OF_FILES(hash)                                                \
    "SELECT base FROM (SELECT base_name(name, file_name) AS base, version "    \
    "FROM file_rows r WHERE hash = " hash " AND NOT EXISTS (SELECT 1 FROM "    \
    "tags WHERE name = CAST(r.name AS TEXT) AND hash = r.hash) LIMIT 64) "     \
    "WHERE base NOT NULL "                                                     \
    "ORDER BY version DESC, base"

/* X(NAME, text): the statement DB_NAME. All are prepared when the database is
 * opened. The tables are in schema.c. A pair (author, key) is a place, see
 * doc_int.h. */
#define DB_STATEMENTS(X)                                                       \
    FILE_LIST_STATEMENTS(X)                                                    \
    X(BEGIN, "BEGIN IMMEDIATE")                                                \
    X(BEGIN_READ, "BEGIN")                                                     \
    X(COMMIT, "COMMIT")                                                        \
    X(ROLLBACK, "ROLLBACK")                                                    \
    X(SAVE, "SAVEPOINT one")                                                   \
    X(SAVE_KEEP, "RELEASE one")                                                \
    X(SAVE_UNDO, "ROLLBACK TO one")                                            \
    X(META_GET, "SELECT value FROM meta WHERE name = ?1")                      \
    X(META_SET, "REPLACE INTO meta (name, value) VALUES (?1, ?2)")             \
    X(GONE_NOTE_DELETE, "DELETE FROM meta WHERE name = ?1 AND value = ?2")     \
    X(GONE_NOTE_OLD, "SELECT 1 FROM meta WHERE name > 'gone:' "                \
                     "AND name < 'gone;' AND value < ?1 LIMIT 1")              \
    X(GONE_NOTE_TRIM, "DELETE FROM meta WHERE name > 'gone:' "                 \
                      "AND name < 'gone;' AND value < ?1")                     \
    X(META_DELETE, "DELETE FROM meta WHERE name = ?1")                         \
    X(META_DELETE_BELOW, "DELETE FROM meta WHERE name > ?1 || ':' "            \
                         "AND name < ?1 || ';'")                               \
    X(DAMAGE_COUNT, "SELECT count(*) FROM meta WHERE name > 'damaged:' "       \
                    "AND name < 'damaged;'")                                   \
    X(DAMAGE_LIST, "SELECT substr(name, 9) FROM meta WHERE name > 'damaged:' " \
                   "AND name < 'damaged;' LIMIT ?1")                           \
    X(AUTOMATIC_LIST, "SELECT substr(name, 11) FROM meta "                     \
                      "WHERE name > 'automatic:' AND name < 'automatic;'")     \
    X(ROW_GET, "SELECT size, proven, state, held, content, added_ms, owner, "  \
               "used_ms, holes FROM blobs WHERE hash = ?1")                    \
    X(ROW_PUT, "UPDATE blobs SET size = ?2, proven = ?3, state = ?4, "         \
               "held = ?5, content = ?6, added_ms = ?7, owner = ?8, "          \
               "used_ms = ?9, holes = ?10 WHERE hash = ?1")                    \
    X(ROW_ADD, "INSERT INTO blobs (hash, size, proven, state, held, "          \
               "content, added_ms, owner, used_ms, holes) "                    \
               "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10)")             \
    X(ROW_OWN, "UPDATE blobs SET owner = ?2, used_ms = 0 WHERE hash = ?1")     \
    X(ROW_USE, "UPDATE blobs SET used_ms = max(used_ms, ?2), "                 \
               "uses = uses + ?3 WHERE hash = ?1 AND owner IN (1, 3)")         \
    X(ROW_CACHED, "SELECT hash, used_ms, held - holes, "                       \
                  "ifnull(content, -1) < 0, "                                  \
                  "EXISTS (SELECT 1 FROM children WHERE parent = hash), "      \
                  "former FROM blobs INDEXED BY blobs_cached WHERE owner = 3 " \
                  "AND (former, used_ms, hash) > (?5, ?1, ?2) "                \
                  "AND used_ms <= ?3 ORDER BY former, used_ms, hash LIMIT ?4") \
    X(ROW_CACHED_LFU,                                                          \
      "SELECT hash, used_ms, held - holes, "                                   \
      "ifnull(content, -1) < 0, "                                              \
      "EXISTS (SELECT 1 FROM children WHERE parent = hash), "                  \
      "former, uses FROM blobs INDEXED BY blobs_cached_by_uses "               \
      "WHERE owner = 3 AND (former, uses, used_ms, hash) > "                   \
      "(?5, ?6, ?1, ?2) AND used_ms <= ?3 "                                    \
      "ORDER BY former, uses, used_ms, hash LIMIT ?4")                         \
    X(ROW_LAST_USE,                                                            \
      "SELECT used_ms FROM blobs INDEXED BY blobs_cached WHERE owner = 3 "     \
      "AND former = ?2 AND used_ms <= ?1 AND (ifnull(content, -1) < 0 OR "     \
      "EXISTS (SELECT 1 FROM children WHERE parent = hash)) "                  \
      "ORDER BY used_ms DESC LIMIT 1")                                         \
    X(CHILD_ADD, "INSERT OR IGNORE INTO children (parent, child) "             \
                 "VALUES (?1, ?2)")                                            \
    X(CHILD_LIST, "SELECT child FROM children WHERE parent = ?1 "              \
                  "ORDER BY child LIMIT ?2")                                   \
    X(CHILD_HELD, "SELECT count(*), ifnull(sum(held), 0), "                    \
                  "ifnull(sum(holes), 0) FROM blobs "                          \
                  "WHERE owner = 1 AND hash IN "                               \
                  "(SELECT child FROM children WHERE parent = ?1)")            \
    X(CHILD_DELETE, "DELETE FROM children WHERE parent = ?1 AND child <= ?2")  \
    X(ROW_IS_SEQUENCE, "SELECT 1 FROM children WHERE parent = ?1 UNION ALL "   \
                       "SELECT 1 FROM tags WHERE hash = ?1 AND sequence")      \
    X(CHILD_PARENT,                                                            \
      "SELECT min(hash) FROM "                                                 \
      "(SELECT min(parent) AS hash FROM children "                             \
      "WHERE parent > ?1 UNION ALL "                                           \
      "SELECT min(hash) FROM tags WHERE hash > ?1 AND sequence)")              \
    X(ROW_FIND, "SELECT hash FROM blobs WHERE hash BETWEEN ?1 AND ?2 "         \
                "LIMIT ?3")                                                    \
    X(ROW_DELETE, "DELETE FROM blobs WHERE hash = ?1")                         \
    X(ROW_LIST, DB_LISTED("blobs_listed") "ORDER BY hash LIMIT ?2")            \
    X(ROW_LIST_WHOLE,                                                          \
      DB_LISTED("blobs_listed") "AND state > 0 ORDER BY hash LIMIT ?2")        \
    X(ROW_LIST_PART,                                                           \
      DB_LISTED("blobs_unsettled") "AND state = 0 ORDER BY hash LIMIT ?2")     \
    X(ROW_TALLY, "SELECT owner, state > 0, count(*), sum(held), sum(holes) "   \
                 "FROM blobs GROUP BY 1, 2")                                   \
    X(ROW_UNSURE, "SELECT hash FROM blobs WHERE state = 0 AND size > 0 "       \
                  "AND hash > ?1 AND hash NOT IN (SELECT hash FROM held) "     \
                  "ORDER BY hash LIMIT ?2")                                    \
    X(ROW_UNSURE_COUNT, "SELECT count(*) FROM blobs WHERE state = 0 "          \
                        "AND size > 0 AND hash NOT IN "                        \
                        "(SELECT hash FROM held)")                             \
    X(ROW_FILES, "SELECT hash FROM blobs WHERE hash >= ?1 AND hash <= ?2 "     \
                 "AND content IS NULL AND size > 0 ORDER BY hash")             \
    X(ROW_NEXT_WHOLE, "SELECT hash FROM blobs WHERE hash > ?1 AND state > 0 "  \
                      "ORDER BY hash LIMIT 1")                                 \
    X(ROW_DOUBT, "UPDATE blobs SET state = 0, held = 0, holes = 0 "            \
                 "WHERE state = 1")                                            \
    X(CONTENT_GET, "SELECT bytes FROM content WHERE id = ?1")                  \
    X(CONTENT_ADD, "INSERT INTO content (bytes) VALUES (?1)")                  \
    X(CONTENT_DELETE, "DELETE FROM content WHERE id = ?1")                     \
    X(PACK_NEXT, "SELECT id, bytes, live FROM packs WHERE id > ?1 "            \
                 "ORDER BY id LIMIT 1")                                        \
    X(PACK_EMPTIEST, "SELECT id, bytes, live FROM packs WHERE live < bytes "   \
                     "ORDER BY live * 100 / bytes LIMIT ?1")                   \
    X(PACK_ADD, "INSERT INTO packs (id, bytes, live) VALUES (?1, ?2, ?3)")     \
    X(PACK_DELETE, "DELETE FROM packs WHERE id = ?1")                          \
    X(PACK_RELEASE, "UPDATE packs SET live = live - ?2 "                       \
                    "WHERE id = ?1 AND live >= ?2")                            \
    X(PACK_DEAD, "SELECT sum(bytes - live) FROM packs WHERE live < bytes")     \
    X(PACK_BLOBS, "SELECT hash, size, content FROM blobs WHERE content < 0 "   \
                  "AND content BETWEEN ?1 AND ?2 ORDER BY content DESC")       \
    X(PACK_MOVE, "UPDATE blobs SET content = ?3 "                              \
                 "WHERE hash = ?1 AND content = ?2")                           \
    X(HELD_GET, "SELECT groups FROM held WHERE hash = ?1")                     \
    X(HELD_SET, "REPLACE INTO held (hash, groups) VALUES (?1, ?2)")            \
    X(HELD_DELETE, "DELETE FROM held WHERE hash = ?1")                         \
    X(HELD_CLEAR, "DELETE FROM held")                                          \
    X(NAME_ADD, "REPLACE INTO names (hash, name, added_ms) "                   \
                "VALUES (?1, ?2, ?3)")                                         \
    X(NAME_ADD_COPY, "INSERT INTO names (hash, name, added_ms) "               \
                     "VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE "              \
                     "SET added_ms = ?3 WHERE added_ms < 0")                   \
    X(NAME_OTHERS,                                                             \
      "SELECT EXISTS (SELECT 1 FROM names WHERE hash = ?1 "                    \
      "AND name <> ?2), EXISTS (SELECT 1 FROM names "                          \
      "WHERE hash = ?1 AND name = ?2), EXISTS (" DB_NAMES_OF_FILES("?1") ")")  \
    X(NAME_DELETE, "DELETE FROM names WHERE hash = ?1 AND name = ?2")          \
    X(NAME_BACKDATE, "UPDATE names SET added_ms = max(?2 - 1, 0) "             \
                     "WHERE name = ?1 AND added_ms >= ?2")                     \
    X(NAME_BACKDATED, "SELECT hash FROM names WHERE name = ?1 "                \
                      "AND added_ms = max(?2 - 1, 0)")                         \
    X(NAME_TIME, "SELECT added_ms FROM names WHERE hash = ?1 AND name = ?2")   \
    X(REQUEST_SET, "REPLACE INTO meta SELECT ?1, ?2 "                          \
                   "EXCEPT SELECT name, value FROM meta WHERE name = ?1")      \
    X(REQUEST_TRIM,                                                            \
      "DELETE FROM meta WHERE name IN (SELECT name FROM meta "                 \
      "WHERE name > ?1 AND name < 'seen:0' ORDER BY name LIMIT 4) "            \
      "AND substr(value, 74) < ?2 "                                            \
      "AND NOT EXISTS (SELECT 1 FROM blobs "                                   \
      "WHERE hash = substr(meta.value, 1, 32))")                               \
    X(NAME_TRIM, "DELETE FROM names WHERE hash = ?1 AND name IN "              \
                 "(SELECT name FROM names WHERE hash = ?1 AND added_ms < 0 "   \
                 "ORDER BY added_ms DESC, name LIMIT -1 OFFSET ?2)")           \
    X(NAME_FIND, "SELECT hash FROM names WHERE name = ?1 "                     \
                 "ORDER BY added_ms DESC, hash LIMIT ?2")                      \
    X(NAME_LIST,                                                               \
      "SELECT * FROM (SELECT name FROM names WHERE hash = ?1 AND "             \
      "added_ms >= 0 ORDER BY added_ms DESC, name LIMIT ?2) UNION ALL "        \
      "SELECT * FROM (" DB_NAMES_OF_FILES(                                     \
          "?1") ") UNION ALL "                                                 \
                "SELECT * FROM (SELECT name FROM names WHERE hash = ?1 AND "   \
                "added_ms < 0 ORDER BY added_ms DESC, name LIMIT ?2)")         \
    X(SUMMARY_SET,                                                             \
      "REPLACE INTO summaries SELECT ?1, ?2, ?3, ?4, ?5, ?6, ?7, "             \
      "?8, ?9 FROM blobs WHERE hash = ?1 "                                     \
      "EXCEPT SELECT * FROM summaries WHERE hash = ?1")                        \
    X(SUMMARY_DOUBT,                                                           \
      "UPDATE summaries SET complete = 0 WHERE EXISTS "                        \
      "(SELECT 1 FROM children WHERE parent = hash AND child = ?1) "           \
      "RETURNING hash")                                                        \
    X(TAG_GET, "SELECT hash, sequence FROM tags WHERE name = ?1")              \
    X(TAG_SET, "REPLACE INTO tags (name, hash, sequence) "                     \
               "VALUES (?1, ?2, ?3)")                                          \
    X(TAG_DELETE, "DELETE FROM tags WHERE name = ?1")                          \
    X(TAG_LIST, "SELECT name, hash, sequence FROM tags WHERE name > ?1 "       \
                "ORDER BY name LIMIT ?2")                                      \
    X(TAG_LIST_NEEDING,                                                        \
      "SELECT name, hash, sequence FROM tags WHERE name > ?1 "                 \
      "AND name < ?1 || char(0x10ffff) AND (hash = ?3 OR EXISTS "              \
      "(SELECT 1 FROM children WHERE parent = hash AND child = ?3)) "          \
      "ORDER BY name LIMIT ?2")                                                \
    X(TAG_NAMES, "SELECT name FROM tags WHERE hash = ?1 ORDER BY name")        \
    X(TAG_COUNT, "SELECT count(*) FROM tags")                                  \
    X(PEER_LIST, "SELECT id, kind, name, agent, discovered_by, pinned, "       \
                 "banned, reputation, first_seen_ms, last_seen_ms, "           \
                 "last_connected_ms FROM peers "                               \
                 "ORDER BY last_connected_ms DESC, id LIMIT ?1")               \
    X(PEER_SET, "REPLACE INTO peers (id, kind, name, agent, discovered_by, "   \
                "pinned, banned, reputation, first_seen_ms, last_seen_ms, "    \
                "last_connected_ms) "                                          \
                "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11)")       \
    X(PEER_DELETE, "DELETE FROM peers WHERE id = ?1")                          \
    X(PEER_ADDR_LIST, "SELECT addr, source, seen_ms, last_ok_ms "              \
                      "FROM peer_addrs WHERE id = ?1 "                         \
                      "ORDER BY last_ok_ms DESC, addr LIMIT ?2")               \
    X(PEER_ADDR_ADD, "REPLACE INTO peer_addrs (id, addr, source, seen_ms, "    \
                     "last_ok_ms) VALUES (?1, ?2, ?3, ?4, ?5)")                \
    X(PEER_ADDR_DELETE, "DELETE FROM peer_addrs WHERE id = ?1")                \
    X(TRANSFER_LAST, "SELECT seq FROM sqlite_sequence "                        \
                     "WHERE name = 'transfers'")                               \
    X(TRANSFER_LIST,                                                           \
      "SELECT id, hash, sequence, tag, state, priority, rank, "                \
      "max_bps, deadline_ms, first, attempts, size, done, "                    \
      "fetched, err, error, created_ms, started_ms, ended_ms, keep, "          \
      "base, copied, wire, saved_zeros, saved_compression, "                   \
      "url, image, checksum, etag, import_key, request_id "                    \
      "FROM transfers ORDER BY id")                                            \
    X(TRANSFER_SET, "REPLACE INTO transfers (id, hash, sequence, tag, state, " \
                    "priority, rank, max_bps, deadline_ms, first, attempts, "  \
                    "size, done, fetched, err, error, created_ms, "            \
                    "started_ms, ended_ms, keep, base, copied, wire, "         \
                    "saved_zeros, saved_compression, url, image, checksum, "   \
                    "etag, import_key, request_id) VALUES (?1, "               \
                    "?2, ?3, ?4, ?5, ?6, "                                     \
                    "?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15, ?16, ?17, "     \
                    "?18, ?19, ?20, ?21, ?22, ?23, ?24, ?25, "                 \
                    "?26, ?27, ?28, ?29, ?30, ?31)")                           \
    X(TRANSFER_DELETE, "DELETE FROM transfers WHERE id = ?1")                  \
    X(TRANSFER_TRIM, "DELETE FROM transfers WHERE ended_ms > 0 AND id NOT IN " \
                     "(SELECT id FROM transfers WHERE ended_ms > 0 "           \
                     "ORDER BY id DESC LIMIT ?1)")                             \
    X(TRANSFER_PEER_LIST, "SELECT peer, addrs, state, bytes, err, error "      \
                          "FROM transfer_peers WHERE id = ?1 "                 \
                          "ORDER BY place LIMIT ?2")                           \
    X(TRANSFER_PEER_ADD, "REPLACE INTO transfer_peers (id, place, peer, "      \
                         "addrs, state, bytes, err, error) "                   \
                         "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)")            \
    X(TRANSFER_PEER_DELETE, "DELETE FROM transfer_peers WHERE id = ?1")        \
    X(TRANSFER_PEER_TRIM, "DELETE FROM transfer_peers WHERE id NOT IN "        \
                          "(SELECT id FROM transfers)")                        \
    X(DOC_LIST, "SELECT doc, id, name, policy, created_ms, synced_ms "         \
                "FROM docs ORDER BY doc")                                      \
    X(DOC_HAS, "SELECT 1 FROM docs WHERE doc = ?1")                            \
    X(DOC_NUMBER, "SELECT doc FROM docs WHERE id = ?1")                        \
    X(DOC_CLASH, "SELECT 1 FROM docs WHERE doc <> ?1 AND "                     \
                 "(id = ?2 OR (name = ?3 AND name <> ''))")                    \
    X(DOC_ADD, "INSERT INTO docs (id, name, policy, created_ms, synced_ms) "   \
               "VALUES (?2, ?3, ?4, ?5, ?6)")                                  \
    X(DOC_SET, "UPDATE docs SET id = ?2, name = ?3, policy = ?4, "             \
               "created_ms = ?5, synced_ms = ?6 WHERE doc = ?1")               \
    X(DOC_SET_POLICY, "UPDATE docs SET policy = ?2 WHERE doc = ?1")            \
    X(DOC_SET_SYNCED, "UPDATE docs SET synced_ms = ?2 WHERE doc = ?1")         \
    X(DOC_DELETE, "DELETE FROM docs WHERE doc = ?1")                           \
    X(DOC_PEER_LIST, "SELECT peer, addrs, used_ms FROM doc_peers "             \
                     "WHERE doc = ?1 ORDER BY used_ms DESC, peer LIMIT ?2")    \
    X(DOC_PEER_SET, "REPLACE INTO doc_peers (doc, peer, addrs, used_ms) "      \
                    "VALUES (?1, ?2, ?3, ?4)")                                 \
    X(DOC_PEER_DELETE, "DELETE FROM doc_peers WHERE doc = ?1 AND peer = ?2")   \
    X(DOC_PEER_CLEAR, "DELETE FROM doc_peers WHERE doc = ?1")                  \
    X(DOC_PEER_TRIM, "DELETE FROM doc_peers WHERE doc = ?1 AND peer NOT IN "   \
                     "(SELECT peer FROM doc_peers WHERE doc = ?1 "             \
                     "ORDER BY used_ms DESC, peer LIMIT ?2)")                  \
    X(ENTRY_GET, "SELECT author, key, timestamp, size, hash, mark, "           \
                 "author_sig, doc_sig FROM doc_entries "                       \
                 "WHERE doc = ?1 AND author = ?2 AND key = ?3")                \
    X(ENTRY_ADD, "INSERT INTO doc_entries (doc, author, key, timestamp, "      \
                 "size, hash, mark, author_sig, doc_sig) "                     \
                 "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)")                \
    X(ENTRY_DELETE, "DELETE FROM doc_entries "                                 \
                    "WHERE doc = ?1 AND author = ?2 AND key = ?3")             \
    X(ENTRY_BEFORE, "SELECT key, timestamp, size, hash FROM doc_entries "      \
                    "WHERE doc = ?1 AND author = ?2 AND key <= ?3 "            \
                    "ORDER BY key DESC LIMIT 1")                               \
    X(ENTRY_WALK, "SELECT author, key, timestamp, size, hash, mark, "          \
                  "author_sig, doc_sig FROM doc_entries "                      \
                  "WHERE doc = ?1 AND (author, key) >= (?2, ?3) "              \
                  "ORDER BY author, key")                                      \
    X(ENTRY_SCAN, "SELECT author, key, timestamp, size, hash, mark "           \
                  "FROM doc_entries "                                          \
                  "WHERE doc = ?1 AND (author, key) >= (?2, ?3) "              \
                  "ORDER BY author, key")                                      \
    X(ENTRY_AT, "SELECT author, key FROM doc_entries "                         \
                "WHERE doc = ?1 AND (author, key) >= (?2, ?3) "                \
                "ORDER BY author, key LIMIT 1 OFFSET ?4")                      \
    X(ENTRY_COUNT, "SELECT count(*) FROM doc_entries WHERE doc = ?1 "          \
                   "AND (author, key) >= (?2, ?3) "                            \
                   "AND (author, key) < (?4, ?5)")                             \
    X(ENTRY_OLDEST, "SELECT min(timestamp) FROM doc_entries WHERE doc = ?1 "   \
                    "AND (author, key) >= (?2, ?3) "                           \
                    "AND (author, key) < (?4, ?5)")                            \
    X(REF_HASHES, "SELECT hash FROM doc_entries WHERE size <> 0 "              \
                  "UNION ALL SELECT child FROM children")                      \
    X(KEY_COUNT, "SELECT count(*) FROM doc_entries "                           \
                 "INDEXED BY doc_entries_by_key WHERE doc = ?1")               \
    X(KEY_WALK, "SELECT key, timestamp, author FROM doc_entries "              \
                "INDEXED BY doc_entries_by_key WHERE doc = ?1 AND key >= ?2 "  \
                "ORDER BY key, timestamp DESC, author")                        \
    X(KEY_BEFORE, "SELECT key FROM doc_entries INDEXED BY doc_entries_by_key " \
                  "WHERE doc = ?1 AND key < ?2 ORDER BY key DESC LIMIT 1")     \
    X(KEY_GET, "SELECT timestamp, author FROM doc_entries "                    \
               "INDEXED BY doc_entries_by_key WHERE doc = ?1 AND key = ?2 "    \
               "ORDER BY timestamp DESC, author")                              \
    X(KEY_SUPERSEDED,                                                          \
      "SELECT count(*) FROM doc_entries INDEXED BY doc_entries_by_key "        \
      "WHERE doc = ?1 AND key = ?2 AND hash = ?3 AND size <> 0 AND timestamp " \
      "< "                                                                     \
      "(SELECT max(timestamp) FROM doc_entries WHERE doc = ?1 AND key = ?2)")  \
    X(SUM_AT, "SELECT place, entries, tombstones, bytes, marks, oldest "       \
              "FROM doc_sums WHERE doc = ?1 AND place <= ?2 "                  \
              "ORDER BY place DESC LIMIT 1")                                   \
    X(SUM_WALK, "SELECT place, entries, tombstones, bytes, marks, oldest "     \
                "FROM doc_sums WHERE doc = ?1 AND place >= ?2 ORDER BY place") \
    X(SUM_AFTER, "SELECT place, entries, tombstones, bytes, marks, oldest "    \
                 "FROM doc_sums WHERE doc = ?1 AND place > ?2 "                \
                 "ORDER BY place LIMIT 1")                                     \
    X(SUM_OLD, "SELECT place FROM doc_sums WHERE doc = ?1 AND place >= ?2 "    \
               "AND oldest <= ?3 ORDER BY place LIMIT 1")                      \
    X(SUM_SET, "REPLACE INTO doc_sums (doc, place, entries, tombstones, "      \
               "bytes, marks, oldest) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)")    \
    X(SUM_DELETE, "DELETE FROM doc_sums WHERE doc = ?1 AND place = ?2")        \
    X(SUM_CLEAR, "DELETE FROM doc_sums WHERE doc = ?1")                        \
    X(HEAD_GET, "SELECT timestamp FROM doc_heads "                             \
                "WHERE doc = ?1 AND author = ?2")                              \
    X(HEAD_LIST, "SELECT author, timestamp FROM doc_heads WHERE doc = ?1 "     \
                 "ORDER BY timestamp DESC, author LIMIT ?2")                   \
    X(HEAD_RAISE, "INSERT INTO doc_heads (doc, author, timestamp) "            \
                  "VALUES (?1, ?2, ?3) ON CONFLICT (doc, author) DO UPDATE "   \
                  "SET timestamp = max(timestamp, excluded.timestamp)")        \
    X(HEAD_WALK, "SELECT timestamp FROM doc_heads WHERE doc = ?1")             \
    X(HEAD_SET, "UPDATE doc_heads SET timestamp = ?3 "                         \
                "WHERE doc = ?1 AND author = ?2")                              \
    X(HEAD_TRIM, "DELETE FROM doc_heads WHERE doc = ?1 AND author IN "         \
                 "(SELECT author FROM doc_heads WHERE doc = ?1 LIMIT ?2)")     \
    X(REF_GET, "SELECT entries FROM doc_refs WHERE start = ?1")                \
    X(REF_CHANGE, "INSERT INTO doc_refs (start, entries) VALUES (?1, ?2) "     \
                  "ON CONFLICT (start) DO UPDATE "                             \
                  "SET entries = entries + excluded.entries")                  \
    X(REF_DROP, "DELETE FROM doc_refs WHERE start = ?1 AND entries <= 0")      \
    X(REF_LIST, "SELECT start, entries FROM doc_refs")                         \
    X(REF_LOG_ADD, "INSERT INTO doc_ref_log (sorted, changes) "                \
                   "VALUES (?1, ?2)")                                          \
    X(REF_LOG_LIST, "SELECT id, sorted, changes FROM doc_ref_log ORDER BY id") \
    X(REF_LOG_FIRST, "SELECT id, sorted, changes FROM doc_ref_log "            \
                     "ORDER BY id LIMIT 1")                                    \
    X(REF_LOG_DELETE, "DELETE FROM doc_ref_log WHERE id = ?1")                 \
    X(REF_LOG_CLEAR, "DELETE FROM doc_ref_log")                                \
    X(KEPT_ADD, "REPLACE INTO doc_kept (hash) VALUES (?1)")                    \
    X(KEPT_TRIM, "DELETE FROM doc_kept WHERE id <= ?1")                        \
    X(KEPT_DELETE, "DELETE FROM doc_kept WHERE hash = ?1")                     \
    X(GONE_ADD, "INSERT INTO doc_gone (hash) VALUES (?1)")                     \
    X(GONE_LIST, "SELECT id, hash FROM doc_gone WHERE id > ?1 "                \
                 "ORDER BY id LIMIT ?2")                                       \
    X(GONE_DELETE, "DELETE FROM doc_gone WHERE id = ?1")

enum db_statement {
#define DB_ENUM(name, text) DB_##name,
    DB_STATEMENTS(DB_ENUM)
#undef DB_ENUM
        DB_STATEMENT_COUNT
};

/* ---- the connection -------------------------------------------------------*/

/* Sums over the rows of blobs and tags, updated with every change. */
struct tally {
    uint64_t complete, partial;             /* blobs */
    uint64_t bytes_complete, bytes_partial; /* held */
    uint64_t contents, bytes_contents;      /* ROW_DOCS; not among the above */
    uint64_t cached, bytes_cached; /* ROW_CACHED; also among the first four */
    /* Held bytes that take no disk space: of all rows, ROW_DOCS, ROW_CACHED. */
    uint64_t holes, holes_contents, holes_cached;
    uint64_t landed; /* bytes written by adds that have a row now */
    /* Bytes that rows have taken over from the handles of partial blobs; both wrap around. */
    uint64_t followed_held, followed_holes;
    uint64_t tags;
    uint64_t pack_dead; /* bytes in packs that no row refers to */
    uint64_t damaged;   /* blobs that wait for a repair */
    uint64_t damage_ms; /* wall clock of the latest damage; 0: none */
    uint64_t changes;   /* logged since the start: views/changes.h */
    struct file_totals files;
};

struct db {
    struct db_vfs vfs;
    sqlite3 *sql;
    sqlite3_stmt *stmt[DB_STATEMENT_COUNT];
    struct tally tally; /* with the open transaction */
    struct tally saved; /* as of the savepoint */
    struct tally sure;  /* as of the last commit */
    bool in_tx;
    bool has_room; /* for content, as of the transaction's begin */
    uint64_t quota_left;
    bool has_min_free;     /* the same, but not for values of documents */
    uint64_t reserve_left; /* of STORE_SYSTEM_RESERVE */
    uint64_t quota_saved;  /* quota_left as of the savepoint */
    bool is_refused;  /* a setting refused content; the disk is all right */
    bool sync_failed; /* a flush failed: the state of the disk is unknown */
    struct doc_work *docs;         /* what a step gathers: doc_int.h */
    struct db_change_log *changes; /* borrowed; may be NULL */
};

/* How long a statement waits while another program writes into the database. */
#define DB_PATIENCE_MS 10000

/* Open or create `<dir>/firn.db` and update its schema. `db` must stay where it
 * is, and `room` must outlive it. Errors as of store_open(). */
ERR_RESULT enum err db_open(struct db *db, const char *dir, struct room *room,
                            struct errmsg *em);
void db_close(struct db *db);

/* Prepare a statement, for db_stmt(); db_open() does so for all. */
ERR_RESULT enum err db_prepare(struct db *db, enum db_statement which);

/* Another connection to an open database, for long queries: it only reads, and nothing
 * waits for it. On an error close *out as well. Any thread. ERR_IO */
ERR_RESULT enum err db_open_reader(const char *file, sqlite3 **out);

/* "<dir>/firn.db" with all links resolved. ERR_NOT_FOUND, ERR_INVALID, ... */
ERR_RESULT enum err db_path(const char *dir, char *out, size_t len,
                            struct errmsg *em);

#define DB_LAYOUT 8 /* the user_version that this program writes */

/* Create the tables, or update those of an older version (schema.c).
 *   ERR_NEWER    a later version wrote the database; `em` says which one
 *   ERR_CORRUPT  the database belongs to another program, or is damaged */
ERR_RESULT enum err schema_prepare(struct db *db, struct errmsg *em);

/* Run text that gives no rows. */
ERR_RESULT enum err db_exec(struct db *db, const char *sql, struct errmsg *em);

/* A transaction, and within it one savepoint at a time. A commit that fails
 * has rolled back. */
ERR_RESULT enum err db_begin(struct db *db);
ERR_RESULT enum err db_commit(struct db *db);
ERR_RESULT enum err db_save(struct db *db);
void db_save_undo(struct db *db);

/* A statement without bindings and without rows open. */
sqlite3_stmt *db_stmt(struct db *db, enum db_statement which);

/* Step to the next of many rows. False: there is none, and `*e` says whether
 * that is the end (ERR_OK) or an error; the statement is then reset. No status
 * means "end", so an error of a lookup within the loop cannot be taken for it.
 *
 *     while (db_next(db, st, &e)) { ... e = ...; if (e != ERR_OK) break; }
 *     sqlite3_reset(st);
 *     return e; */
bool db_next(struct db *db, sqlite3_stmt *st, enum err *e);

/* Step to the only row that there can be. ERR_NOT_FOUND: there is none (the
 * statement is then reset). */
ERR_RESULT enum err db_find(struct db *db, sqlite3_stmt *st);

/* The result of a lookup of something that another row names: if it is missing
 * the database is damaged. */
ERR_RESULT static inline enum err db_named(enum err e)
{
    return e == ERR_NOT_FOUND ? ERR_CORRUPT : e;
}

/* Step a statement that gives no rows, and reset it. */
ERR_RESULT enum err db_done(struct db *db, sqlite3_stmt *st);

/* Translate a result code of SQLite; ERR_OK for a row as well. */
enum err db_err(struct db *db, int rc);

/* Whole numbers by name. ERR_NOT_FOUND. */
ERR_RESULT enum err db_meta_get(struct db *db, const char *name, int64_t *out);
ERR_RESULT enum err db_meta_set(struct db *db, const char *name, int64_t v);

/* ---- values of statements ---------------------------------------------------*/

/* Bound text and bytes are borrowed until the statement is bound again. */
void db_bind_hash(sqlite3_stmt *st, int at, const struct hash *h);
void db_bind_u64(sqlite3_stmt *st, int at, uint64_t v);
void db_bind_text(sqlite3_stmt *st, int at, const char *text);

/* Ids of nodes are stored as hex, which people can read with sqlite3. Returns
 * `out`. */
const char *db_node_text(const uint8_t id[static 32],
                         char out[static NODE_ID_HEX_SIZE]);

/* ERR_CORRUPT: the column is no hash. */
ERR_RESULT enum err db_column_hash(sqlite3_stmt *st, int at, struct hash *out);
/* 0 for a negative number, which is never written. */
uint64_t db_column_u64(sqlite3_stmt *st, int at);
/* False: the column has no text, or too much; `out` is unchanged. */
bool db_column_text(sqlite3_stmt *st, int at, char *out, size_t size);
bool db_column_node(sqlite3_stmt *st, int at, uint8_t out[static 32]);

/* ---- jobs -------------------------------------------------------------------
 *
 *     loop --job_db_read, job_db_write--> store thread --> loop
 *     loop --job_sync, job_background--> flush pools --> loop
 *     loop --job_work--> worker pool --> loop
 *
 * A job is one request or one piece of upkeep, embedded in a struct of its
 * own kind. It is in one place at a time; each step ends on the loop, in
 * `next`, with the step's result in `err`. Moving it allocates nothing.
 *
 * Gates: jobs that create, replace or remove the files of one blob run one
 * after the other. The first one that enters continues at once, later ones when
 * it leaves. */

/* A message to the loop. */
struct letter {
    struct mail mail;
    void (*open)(struct letter *l);
};

typedef void job_fn(struct job *j);
typedef enum err job_db_fn(struct job *j, struct db *db);
typedef enum err job_pool_fn(struct job *j);

struct job {
    struct letter letter;
    struct work work;
    struct store *store;
    job_fn *next;      /* on the loop, when the step is done */
    job_db_fn *db;     /* the step on the store thread */
    job_pool_fn *pool; /* the step in a pool */
    bool writes;       /* the step on the store thread changes something */
    enum err err;      /* of the last step */

    const atomic_bool *is_cancelled; /* for scan.h; may be NULL */

    job_fn *then;  /* job_look(): `next` of the caller */
    uint64_t seen; /* commits_done before the step */
    unsigned looks;

    struct hash gate; /* valid while has_gate or waiting for it */
    bool has_gate;
    struct list node;    /* in the `waiting` of the gate's holder */
    struct list waiting; /* struct job, in order of arrival */
};

/* Counts the job in; store_close() waits until all have ended. Any thread. */
void job_init(struct job *j, struct store *s);

/* Leaves the gate and counts the job out. The memory is the caller's, and is
 * not used any more. Loop. */
void job_end(struct job *j);

/* Steps on the store thread. A step that writes runs in a transaction that it
 * shares with others; an error undoes this step alone, a failed commit fails
 * all. Loop. */
void job_db_read(struct job *j, job_db_fn *step, job_fn *next);
void job_db_write(struct job *j, job_db_fn *step, job_fn *next);
/* The steps between these two calls reach the store thread together, and so share a commit. Otherwise
 * that thread would commit whenever it has caught up with the loop. Loop; not nested. */
void job_group_begin(struct store *s);
void job_group_end(struct store *s);

/* The same as job_db_read(), but it does not wait for writes. The step only looks up
 * rows of blobs; it may run several times, and frees what it had made before. */
void job_look(struct job *j, job_db_fn *step, job_fn *next);

/* Like job_look(), but the step runs once. It sees the writes that were answered before this call, and
 * possibly no later one. The step may use only the statements that reader.c lists. */
void job_read_committed(struct job *j, job_db_fn *step, job_fn *next);

/* Steps in a pool: for disk work that a caller waits for, for disk work that
 * nobody waits for, and for hashing. Loop. */
void job_sync(struct job *j, job_pool_fn *step, job_fn *next);
void job_background(struct job *j, job_pool_fn *step, job_fn *next);
void job_work(struct job *j, job_pool_fn *step, job_fn *next);
/* The same in any other pool. */
void job_in_pool(struct job *j, struct workers *pool, job_pool_fn *step,
                 job_fn *next);

/* Run `next` on the loop, after what is running there now. Any thread. */
void job_later(struct job *j, job_fn *next);

/* Enter the gate of a hash, then run `next` on the loop; from within this call
 * when the gate is free. ERR_NOMEM: `next` runs with j->err set. Loop. */
void job_enter(struct job *j, const struct hash *gate, job_fn *next);
void job_leave(struct job *j);

/* The store thread: runs until a job without a step comes. `arg` is the store. */
void *job_thread(void *arg);

/* Wait for jobs, on the thread that owns `db`. If none arrives for a while, free the page cache of
 * `db`, so that an idle node does not keep it. */
struct mail *job_wait(struct mailbox *box, struct db *db);

/* ---- requests -----------------------------------------------------------------
 *
 * The struct of a request begins with its struct job. Each request must be
 * answered once, later, even when there is no memory: so the store keeps some
 * spare requests, which only bring that answer. Loop. */

#define OP_SPARES 64
#define OP_SIZE_MAX 1024

struct op_spares {
    void *at; /* OP_SPARES times OP_SIZE_MAX bytes */
    size_t len;
    void *free[OP_SPARES];
};

ERR_RESULT enum err op_spares_init(struct op_spares *sp);
void op_spares_clear(struct op_spares *sp);

/* A zeroed request whose job is initialised. job->err is ERR_OK, or the only
 * possible answer: ERR_NOMEM, ERR_CLOSED. NULL when no spare is left: then the
 * answer must be given at once. */
void *op_new(struct store *s, size_t size);

/* Ends the job and frees. */
void op_free(void *op);
