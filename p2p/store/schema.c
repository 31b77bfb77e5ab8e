/* The tables of firn.db, and updates from older versions.
 *
 * Each version has one text, which changes a database of the version before it. A
 * released text is never edited. */
#include <stdio.h>

#include "store/db.h"
#include "store/db_check.h"
#include "store/named/named_sql.h"

#define APPLICATION_ID 0x4669726e /* "Firn" */

/* Content has a table of its own, in order of arrival. So the rows of `blobs`, which
 * are in order of hash, stay small, and inserts do not move large values. */
static const char version_1[] =
    "CREATE TABLE meta (name TEXT PRIMARY KEY, value ANY NOT NULL)"
    " WITHOUT ROWID, STRICT;"
    "CREATE TABLE blobs ("
    " hash BLOB PRIMARY KEY,"
    " size INTEGER NOT NULL,"    /* 0: unknown, or empty and complete */
    " proven INTEGER NOT NULL,"  /* 1: the size is bound to the hash */
    " state INTEGER NOT NULL,"   /* 0 partial, 1 not yet flushed, 2 whole */
    " held INTEGER NOT NULL,"    /* bytes */
    " content INTEGER,"          /* content.id; NULL: in files */
    " added_ms INTEGER NOT NULL" /* wall clock */
    ") WITHOUT ROWID, STRICT;"
    "CREATE INDEX blobs_unsettled ON blobs (hash) WHERE state = 0;"
    "CREATE TABLE content (id INTEGER PRIMARY KEY, bytes BLOB NOT NULL)"
    " STRICT;"
    "CREATE TABLE held (hash BLOB PRIMARY KEY, groups BLOB NOT NULL)"
    " WITHOUT ROWID, STRICT;"
    "CREATE TABLE tags ("
    " name TEXT PRIMARY KEY,"
    " hash BLOB NOT NULL,"
    " sequence INTEGER NOT NULL" /* 1: names a hash sequence */
    ") WITHOUT ROWID, STRICT;"
    "CREATE INDEX tags_by_hash ON tags (hash, name);"
    "INSERT INTO meta VALUES ('clean', 1);";

/* Peers, as text that people can read. */
static const char version_2[] =
    "CREATE TABLE peers ("
    " id TEXT PRIMARY KEY," /* hex */
    " kind TEXT NOT NULL,"
    " name TEXT NOT NULL,"
    " agent TEXT NOT NULL,"
    " discovered_by TEXT NOT NULL,"
    " pinned INTEGER NOT NULL,"
    " banned INTEGER NOT NULL,"
    " reputation INTEGER NOT NULL,"
    " first_seen_ms INTEGER NOT NULL," /* wall clock, as those that follow */
    " last_seen_ms INTEGER NOT NULL,"
    " last_connected_ms INTEGER NOT NULL" /* 0: never */
    ") WITHOUT ROWID, STRICT;"
    "CREATE TABLE peer_addrs ("
    " id TEXT NOT NULL,"
    " addr TEXT NOT NULL," /* address:port */
    " source TEXT NOT NULL,"
    " seen_ms INTEGER NOT NULL,"
    " last_ok_ms INTEGER NOT NULL," /* 0: never */
    " PRIMARY KEY (id, addr)"
    ") WITHOUT ROWID, STRICT;";

/* Transfers, as text that people can read. AUTOINCREMENT remembers the largest id, so
 * that no id is used twice. */
static const char version_3[] =
    "CREATE TABLE transfers ("
    " id INTEGER PRIMARY KEY AUTOINCREMENT,"
    " hash TEXT NOT NULL,"        /* hex */
    " sequence INTEGER NOT NULL," /* 1: with its children */
    " tag TEXT NOT NULL,"         /* '': none */
    " state TEXT NOT NULL,"
    " priority TEXT NOT NULL,"
    " rank INTEGER NOT NULL," /* order among those of a priority */
    " max_bps INTEGER NOT NULL,"
    " deadline_ms INTEGER NOT NULL," /* wall clock, as all times; 0: none */
    " first TEXT NOT NULL," /* bytes wanted first: '0-4096 9000-9999' */
    " attempts INTEGER NOT NULL,"
    " size INTEGER NOT NULL,"
    " done INTEGER NOT NULL,"
    " fetched INTEGER NOT NULL,"
    " err TEXT NOT NULL," /* '': none */
    " error TEXT NOT NULL,"
    " created_ms INTEGER NOT NULL,"
    " started_ms INTEGER NOT NULL," /* 0: not yet */
    " ended_ms INTEGER NOT NULL"    /* 0: not yet */
    ") STRICT;"
    "CREATE INDEX transfers_open ON transfers (id) WHERE ended_ms = 0;"
    "CREATE TABLE transfer_peers ("
    " id INTEGER NOT NULL,"
    " place INTEGER NOT NULL," /* order of preference */
    " peer TEXT NOT NULL,"     /* hex */
    " addrs TEXT NOT NULL,"    /* 'address:port address:port' */
    " state TEXT NOT NULL,"
    " bytes INTEGER NOT NULL," /* that it brought */
    " err TEXT NOT NULL,"
    " error TEXT NOT NULL,"
    " PRIMARY KEY (id, place)"
    ") WITHOUT ROWID, STRICT;"
    "INSERT INTO meta VALUES ('transfer_tag', random() & 16777215);";

/* Documents (doc.h). Signatures are in the row of their entry, since they are read with
 * it. Keys, ids and hashes are bytes, not text, since these tables are large. */
static const char version_4[] =
    "ALTER TABLE blobs ADD COLUMN" /* enum row_owner */
    " owner INTEGER NOT NULL DEFAULT 0;"
    "CREATE INDEX blobs_listed ON blobs (hash) WHERE owner <> 1;"
    "CREATE TABLE docs ("
    " doc INTEGER PRIMARY KEY AUTOINCREMENT,"
    " id BLOB NOT NULL UNIQUE,"
    " name TEXT NOT NULL," /* '': none */
    " policy TEXT NOT NULL,"
    " created_ms INTEGER NOT NULL," /* wall clock, as all times but those */
    " synced_ms INTEGER NOT NULL"   /* of entries; 0: never */
    ") STRICT;"
    "CREATE UNIQUE INDEX docs_by_name ON docs (name) WHERE name <> '';"
    "CREATE TABLE doc_peers ("
    " doc INTEGER NOT NULL,"
    " peer BLOB NOT NULL,"
    " addrs TEXT NOT NULL," /* 'address:port address:port' */
    " used_ms INTEGER NOT NULL,"
    " PRIMARY KEY (doc, peer)"
    ") WITHOUT ROWID, STRICT;"
    "CREATE TABLE doc_entries ("
    " doc INTEGER NOT NULL,"
    " author BLOB NOT NULL,"
    " key BLOB NOT NULL,"
    " timestamp INTEGER NOT NULL," /* microseconds since 1970 */
    " size INTEGER NOT NULL,"      /* 0: a tombstone */
    " hash BLOB NOT NULL,"
    " mark BLOB NOT NULL,"
    " author_sig BLOB NOT NULL,"
    " doc_sig BLOB NOT NULL,"
    " PRIMARY KEY (doc, author, key)"
    ") WITHOUT ROWID, STRICT;"
    "CREATE INDEX doc_entries_by_key ON doc_entries"
    " (doc, key, timestamp DESC);"
    /* Of the entries from this place to that of the next row. */
    "CREATE TABLE doc_sums ("
    " doc INTEGER NOT NULL,"
    " place BLOB NOT NULL," /* author and key; empty in the first */
    " entries INTEGER NOT NULL,"
    " tombstones INTEGER NOT NULL,"
    " bytes INTEGER NOT NULL,"
    " marks BLOB NOT NULL,"     /* XOR */
    " oldest INTEGER NOT NULL," /* no entry has an older timestamp */
    " PRIMARY KEY (doc, place)"
    ") WITHOUT ROWID, STRICT;"
    "CREATE TABLE doc_heads ("
    " doc INTEGER NOT NULL,"
    " author BLOB NOT NULL,"
    " timestamp INTEGER NOT NULL," /* the newest that ever was */
    " PRIMARY KEY (doc, author)"
    ") WITHOUT ROWID, STRICT;"
    /* How many entries of all documents name a hash with this beginning; and
     * changes of these numbers that are yet to be applied: doc_refs.c. */
    "CREATE TABLE doc_refs ("
    " start INTEGER PRIMARY KEY," /* the first 63 bits of the hash */
    " entries INTEGER NOT NULL"
    ") STRICT;"
    "CREATE TABLE doc_ref_log ("
    " id INTEGER PRIMARY KEY,"
    " sorted INTEGER NOT NULL,"
    " changes BLOB NOT NULL" /* 8 bytes each: start * 2 + 1 when lost */
    ") STRICT;"
    /* Blobs that are yet to come, and not for documents alone. */
    "CREATE TABLE doc_kept (id INTEGER PRIMARY KEY, hash BLOB NOT NULL UNIQUE)"
    " STRICT;"
    /* Contents that lost an entry, to be checked. */
    "CREATE TABLE doc_gone (id INTEGER PRIMARY KEY, hash BLOB NOT NULL)"
    " STRICT;";

/* File names of blobs (names.c), files of collections (children.c), and by-products
 * (cache.h). What came from peers before there were by-products stays. */
static const char version_5[] =
    "CREATE TABLE names ("
    " hash BLOB NOT NULL,"
    " name BLOB NOT NULL,"
    " added_ms INTEGER NOT NULL," /* wall clock */
    " PRIMARY KEY (hash, name)"
    ") WITHOUT ROWID, STRICT;"
    "CREATE INDEX names_by_name ON names (name);"
    "CREATE TRIGGER names_of_deleted AFTER DELETE ON blobs"
    " BEGIN DELETE FROM names WHERE hash = old.hash; END;"
    "CREATE TABLE children ("
    " parent BLOB NOT NULL,"
    " child BLOB NOT NULL,"
    " PRIMARY KEY (parent, child)"
    ") WITHOUT ROWID, STRICT;"
    "ALTER TABLE blobs ADD COLUMN" /* wall clock; only of by-products */
    " used_ms INTEGER NOT NULL DEFAULT 0;"
    "UPDATE blobs SET owner = 0 WHERE owner = 2;"
    "CREATE INDEX blobs_cached ON blobs (used_ms) WHERE owner = 3;"
    "ALTER TABLE transfers ADD COLUMN" /* '': every blob for itself */
    " keep TEXT NOT NULL DEFAULT '';";

/* Transfers that copy from an older version of their blob; how often by-products were used
 * (cache.h). And blobs.owner may be 4 (list.h). */
static const char version_6[] =
    "ALTER TABLE transfers ADD COLUMN" /* hex; '': none */
    " base TEXT NOT NULL DEFAULT '';"
    "ALTER TABLE transfers ADD COLUMN" /* bytes */
    " copied INTEGER NOT NULL DEFAULT 0;"
    "ALTER TABLE blobs ADD COLUMN" /* only of by-products */
    " uses INTEGER NOT NULL DEFAULT 0;"
    "CREATE INDEX blobs_cached_by_uses ON blobs (uses, used_ms)"
    " WHERE owner = 3;";

/* Pack files (pack/pack_file.h): a negative blobs.content is a location in a pack. The files of
 * a complete blob may have holes. Some stores of this layout also have the trigger
 * refuse_old_backup, which no statement fires. */
static const char version_7[] =
    "CREATE TABLE packs ("
    " id INTEGER PRIMARY KEY,"
    " bytes INTEGER NOT NULL," /* of all records in the file */
    " live INTEGER NOT NULL"   /* of the records that rows refer to */
    ") STRICT;"
    "CREATE INDEX packs_by_use ON packs (live * 100 / bytes)"
    " WHERE live < bytes;"
    "CREATE INDEX blobs_packed ON blobs (content) WHERE content < 0;"
    "ALTER TABLE blobs ADD COLUMN" /* held bytes that take no disk space */
    " holes INTEGER NOT NULL DEFAULT 0;"
    "ALTER TABLE transfers ADD COLUMN" /* bytes, as the next two */
    " wire INTEGER NOT NULL DEFAULT 0;"
    "ALTER TABLE transfers ADD COLUMN saved_zeros INTEGER NOT NULL DEFAULT 0;"
    "ALTER TABLE transfers ADD COLUMN"
    " saved_compression INTEGER NOT NULL DEFAULT 0;"
    "UPDATE transfers SET wire = fetched;" /* earlier transfers saved nothing */
    "ALTER TABLE transfers ADD COLUMN"     /* of an import, as the next four */
    " url TEXT NOT NULL DEFAULT '';"
    "ALTER TABLE transfers ADD COLUMN image TEXT NOT NULL DEFAULT '';"
    "ALTER TABLE transfers ADD COLUMN checksum TEXT NOT NULL DEFAULT '';"
    "ALTER TABLE transfers ADD COLUMN etag TEXT NOT NULL DEFAULT '';"
    "ALTER TABLE transfers ADD COLUMN import_key TEXT NOT NULL DEFAULT '';"
    "ALTER TABLE transfers ADD COLUMN request_id TEXT NOT NULL DEFAULT '';"
    "CREATE TABLE summaries (" /* of collections: named/named.h */
    " hash BLOB PRIMARY KEY,"
    " name BLOB,"
    " single INTEGER NOT NULL,"
    " complete INTEGER NOT NULL,"
    " files INTEGER NOT NULL,"
    " bytes INTEGER," /* NULL: unknown */
    " held INTEGER NOT NULL,"
    " allocated INTEGER NOT NULL,"
    " last BLOB NOT NULL"
    ") WITHOUT ROWID, STRICT;"
    "CREATE TRIGGER summary_of_deleted AFTER DELETE ON blobs"
    " BEGIN DELETE FROM summaries WHERE hash = old.hash; END;";

/* The list of files (file_list/file_list.h). In a tombstone, the columns from `hash` on are NULL. */
#define FILE_TABLE(table)                                                      \
    "CREATE TABLE " table " (name BLOB NOT NULL, version INTEGER NOT NULL,"    \
    " kind INTEGER NOT NULL, writer BLOB NOT NULL, time_ms INTEGER NOT NULL,"  \
    " hash BLOB, size INTEGER, mode INTEGER, mtime_s INTEGER,"                 \
    " mtime_ns INTEGER, file_name BLOB,"
/* clang-format off */
static const char version_8[] =
    FILE_TABLE("file_entries") " PRIMARY KEY (name)) WITHOUT ROWID, STRICT;"
    FILE_TABLE("file_rows") " PRIMARY KEY (name)) WITHOUT ROWID, STRICT;"
    "CREATE INDEX file_rows_by_hash ON file_rows (hash);"
    FILE_TABLE("file_former") " ended_ms INTEGER NOT NULL," /* wall clock */
    " PRIMARY KEY (name, version DESC)) WITHOUT ROWID, STRICT;"
    "CREATE INDEX file_former_by_hash ON file_former (hash);"
    "CREATE INDEX file_former_by_age ON file_former (ended_ms);"
    "ALTER TABLE blobs ADD COLUMN" /* 1: file_former has this hash */
    " former INTEGER NOT NULL DEFAULT 0;"
    "DROP INDEX blobs_cached;"
    "CREATE INDEX blobs_cached ON blobs (former, used_ms) WHERE owner = 3;"
    "DROP INDEX blobs_cached_by_uses;"
    "CREATE INDEX blobs_cached_by_uses ON blobs (former, uses, used_ms)"
    " WHERE owner = 3;"
    "INSERT INTO meta SELECT 'files_import', x''" /* file_list/old_names.h */
    " WHERE EXISTS (SELECT 1 FROM names) OR EXISTS (SELECT 1 FROM tags) OR"
    " EXISTS (SELECT 1 FROM meta WHERE name > 'seen:' AND name < 'seen;');";
/* clang-format on */

static const char *const versions[] = {version_1, version_2, version_3,
                                       version_4, version_5, version_6,
                                       version_7, version_8};

_Static_assert(sizeof versions / sizeof versions[0] == DB_LAYOUT,
               "each layout has one migration");

static enum err ask_int(struct db *db, const char *sql, int *out,
                        struct errmsg *em)
{
    sqlite3_stmt *st;
    int rc = sqlite3_prepare_v2(db->sql, sql, -1, &st, NULL);

    if (rc == SQLITE_OK) {
        rc = sqlite3_step(st);
        *out = rc == SQLITE_ROW ? sqlite3_column_int(st, 0) : 0;
        sqlite3_finalize(st);
    }
    if (rc == SQLITE_ROW || rc == SQLITE_DONE)
        return ERR_OK;
    err_set(em, "%s", sqlite3_errmsg(db->sql));
    return db_err(db, sqlite3_extended_errcode(db->sql));
}

/* The program that wrote the database last, for the message. */
static void ask_program(struct db *db, char *out, size_t len)
{
    sqlite3_stmt *st;

    snprintf(out, len, "a newer version");
    if (sqlite3_prepare_v2(db->sql,
                           "SELECT value FROM meta WHERE name = 'program'", -1,
                           &st, NULL) != SQLITE_OK)
        return;
    if (sqlite3_step(st) == SQLITE_ROW && sqlite3_column_text(st, 0) != NULL)
        snprintf(out, len, "version %.40s", sqlite3_column_text(st, 0));
    sqlite3_finalize(st);
}

static enum err check_version(struct db *db, int *version, struct errmsg *em)
{
    char program[64];
    int id = 0, tables = 0;
    enum err e = ask_int(db, "PRAGMA application_id", &id, em);

    if (e == ERR_OK)
        e = ask_int(db, "PRAGMA user_version", version, em);
    if (e == ERR_OK)
        e = ask_int(db, "SELECT count(*) FROM sqlite_schema", &tables, em);
    if (e == ERR_CORRUPT && em != NULL)
        err_append(em, "; restore a backup, or see \"If only the database is "
                       "lost\" in docs/backup.md");
    if (e != ERR_OK)
        return e;
    if (id != APPLICATION_ID && tables > 0) {
        err_set(em, "firn.db is some other program's database; "
                    "use another directory");
        return ERR_CORRUPT;
    }
    if (*version < 0 || (*version == 0 && tables > 0)) {
        err_set(em, "firn.db is damaged: its version is invalid; restore it "
                    "from a backup or use another directory");
        return ERR_CORRUPT;
    }
    if (*version > DB_LAYOUT) {
        ask_program(db, program, sizeof program);
        err_set(
            em,
            "written by %s (database layout %d; this program supports layouts "
            "up to %d); install that version or use another directory",
            program, *version, DB_LAYOUT);
        return ERR_NEWER;
    }
    return ERR_OK;
}

static enum err update_tables(struct db *db, int from, struct errmsg *em)
{
    char pragma[128];
    enum err e = db_exec(db, "BEGIN IMMEDIATE", em);

    for (int v = from; v < DB_LAYOUT && e == ERR_OK; v++)
        e = db_exec(db, versions[v], em);
    snprintf(pragma, sizeof pragma,
             "PRAGMA application_id = %d; PRAGMA user_version = %d;",
             APPLICATION_ID, DB_LAYOUT);
    if (e == ERR_OK)
        e = db_exec(db, pragma, em);
    if (e == ERR_OK)
        e = db_exec(db, "COMMIT", em);
    return e;
}

/* No result depends on these indexes, so they are not part of a layout. After a failure, as on a full
 * disk, the next start tries again. */
static void add_optional_indexes(struct db *db)
{
    static const char *const indexes[] = {
        /* Otherwise each request for a blob sorts all its names. */
        "CREATE INDEX IF NOT EXISTS names_by_age "
        "ON names (hash, added_ms DESC, name)",
        /* Otherwise each item in a list of collections reads all tags. */
        "CREATE INDEX IF NOT EXISTS tags_of_sequences "
        "ON tags (hash, sequence) WHERE sequence",
        /* Otherwise each search for a delta base reads the whole list of files. */
        "CREATE INDEX IF NOT EXISTS file_entries_by_hash "
        "ON file_entries (hash)",
        /* No query uses this index of 0.9.0. */
        "DROP INDEX IF EXISTS meta_seen_by_hash",
        /* Otherwise the search for a delta base reads all blobs to find the large ones. */
        "CREATE INDEX IF NOT EXISTS blobs_large "
        "ON blobs (size) WHERE " NAMED_IS_LARGE,
    };

    for (size_t i = 0; i < sizeof indexes / sizeof *indexes; i++)
        (void)sqlite3_exec(db->sql, indexes[i], NULL, NULL, NULL);
}

/* cache_spill: up to 64 MiB a transaction writes each page once, at its end. With the
 * default it writes pages again and again when it changes more of them than the cache
 * holds, as thousands of entries in random order do. */
enum err schema_prepare(struct db *db, struct errmsg *em)
{
    int version = 0;
    enum err e;

    /* Checked before anything is set, so that a refused database is not changed. */
    e = check_version(db, &version, em);
    if (e == ERR_OK)
        e = db_log_check(db, em);
    if (e != ERR_OK)
        db_log_keep(db, e, em);
    if (e == ERR_OK)
        e = db_exec(db,
                    "PRAGMA journal_mode = WAL;"
                    "PRAGMA synchronous = FULL;"
                    "PRAGMA trusted_schema = OFF;"
                    "PRAGMA cell_size_check = ON;" /* finds damage earlier */
                    "PRAGMA temp_store = MEMORY;"
                    "PRAGMA cache_size = -16384;"
                    "PRAGMA cache_spill = 16384;",
                    em);
    if (e == ERR_OK && version < DB_LAYOUT)
        e = update_tables(db, version, em);
    if (e == ERR_OK)
        e = db_exec(
            db, "REPLACE INTO meta VALUES ('program', '" FIRN_VERSION "')", em);
    if (e == ERR_OK)
        e = db_log_settle(db, em);
    if (e == ERR_OK)
        add_optional_indexes(db);
    return e;
}
