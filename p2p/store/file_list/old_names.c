/* A name gets the content that `firn get` delivered on this node in 0.9.0: that of its tag, or else the
 * newest blob to which a client or a drain has given the name. The names of downloads and of cached files
 * belonged to other nodes. No older version is substituted for content that is unfit. */
#include "store/file_list/old_names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "store/doc_int.h"
#include "store/file_list/seen_folders.h"
#include "store/file_list/tables.h"
#include "store/list.h"
#include "store/named/hold_kinds.h"
#include "store/store_int.h"

#define OBSOLETE_BATCH 5000 /* rows */
#define HASH_NAME_DIGITS 16

_Static_assert(STORE_TAG_MAX <= STORE_NAME_MAX, "a tag is a position");

enum old_statement { OLD_NEXT, OLD_TAG, OLD_OWN, OLD_SIZE, OLD_STATEMENTS };

/* OLD_TAG and OLD_OWN return a hash and a time. A tag of an early release has no time of its own. */
static const char *const statements[OLD_STATEMENTS] = {
    [OLD_NEXT] = "SELECT name FROM (SELECT DISTINCT name FROM names "
                 "WHERE name > ?1 ORDER BY name LIMIT ?2) "
                 "UNION SELECT CAST(name AS BLOB) FROM (SELECT name FROM tags "
                 "WHERE name > CAST(?1 AS TEXT) ORDER BY name LIMIT ?2) "
                 "ORDER BY 1 LIMIT ?2",
    [OLD_TAG] = "SELECT hash, coalesce("
                "(SELECT value FROM meta WHERE name = 'tagged:' || t.name), "
                "(SELECT added_ms FROM blobs WHERE hash = t.hash), 0) "
                "FROM tags t WHERE name = CAST(?1 AS TEXT)",
    [OLD_OWN] = "SELECT hash, n.added_ms FROM names n JOIN blobs USING (hash) "
                "WHERE name = ?1 AND n.added_ms >= 0 AND owner <> 3 "
                "ORDER BY n.added_ms DESC, hash LIMIT 1",
    [OLD_SIZE] = "SELECT coalesce("
                 "(SELECT bytes FROM summaries WHERE hash = ?1), "
                 "(SELECT total(size) FROM children JOIN blobs "
                 "ON hash = child WHERE parent = ?1))",
};

struct old_reader {
    struct db *db;
    struct old_names *out;
    sqlite3_stmt *st[OLD_STATEMENTS];
    bool has_joined;
};

/* ---- the notes of the search for names --------------------------------------------
 *
 * The row "seen:NAME/" of `meta` describes the newest version that this node has found, and the row
 * "seen:NAME/removed" the newest one that a user has removed here. The rows that begin with "seen:/"
 * belong to named/requests.h. */

#define NOTES                                                                  \
    "FROM meta WHERE name > 'seen:' AND name < 'seen;' "                       \
    "AND substr(name, 6, 1) <> '/' ORDER BY name LIMIT ?1"

/* Returns the time of the noted version if that is a folder or `is_removal`, and otherwise 0. The value is
 * in column 0. */
static uint64_t read_note(sqlite3_stmt *st, bool is_removal)
{
    const struct slice value = place_column(st, 0);
    uint8_t hash_and_owner[HASH_SIZE + NODE_ID_LEN];
    bool is_folder;
    uint64_t ms;
    struct cursor c;

    cursor_init(&c, value.ptr, value.len);
    return cursor_bytes(&c, hash_and_owner, sizeof hash_and_owner) &&
                   cursor_u64le(&c, &ms) && cursor_bool(&c, &is_folder) &&
                   (is_folder || is_removal) &&
                   ms <= clock_wall_ms() + FILE_DRIFT_US / 1000
               ? ms
               : 0;
}

/* A folder whose newer version a user has removed takes that version's time, so that mirrors do not
 * regard it as outdated. */
static enum err date_after_removal(struct db *db, struct file_entry *entry)
{
    sqlite3_stmt *st = db_stmt(db, DB_META_GET);
    char key[sizeof "seen:/removed" + FILE_NAME_MAX];
    enum err e;

    snprintf(key, sizeof key, "seen:%s/removed", entry->name);
    db_bind_text(st, 1, key);
    e = db_find(db, st);
    if (e == ERR_OK)
        entry->time_ms = max_u64(entry->time_ms, read_note(st, true));
    sqlite3_reset(st);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err keep_seen_folder(struct db *db, sqlite3_stmt *note)
{
    const char *key = (const char *)sqlite3_column_text(note, 1);
    const char *name = key != NULL ? key + strlen("seen:") : "";
    const size_t len = strcspn(name, "/");
    const uint64_t ms = read_note(note, false);
    char copy[STORE_NAME_MAX + 1] = "";

    if (ms == 0 || len > STORE_NAME_MAX || strcmp(name + len, "/") != 0)
        return ERR_OK;
    return seen_folders_set(db, memcpy(copy, name, len), ms * 1000);
}

/* ---- one name -------------------------------------------------------------------*/

static enum err find_version(struct old_reader *r, enum old_statement which,
                             struct file_entry *entry)
{
    sqlite3_stmt *st = r->st[which];
    enum err e;

    place_bind_bytes(st, 1, slice_of_string(entry->name));
    e = db_find(r->db, st);
    if (e == ERR_OK) {
        entry->time_ms = min_u64(db_column_u64(st, 1), INT64_MAX / 4000);
        e = db_column_hash(st, 0, &entry->hash);
    }
    sqlite3_reset(st);
    return e;
}

/* A time in the future says nothing about the order of two writes, so such a name replaces no other. Nor
 * may the names of a joining node. */
static void choose_version(const struct old_reader *r, struct file_entry *entry)
{
    const uint64_t now_ms = clock_wall_ms();
    const bool is_ahead =
        r->out->is_clock_set && entry->time_ms > now_ms + FILE_DRIFT_US / 1000;

    if (is_ahead)
        entry->time_ms = now_ms;
    entry->version = is_ahead || r->has_joined
                         ? file_rank_of_import()
                         : max_u64(entry->time_ms * 1000, FILE_IMPORTS_END);
}

/* `firn get TAG` wrote a file under its newest file name, or else under its first tag, or else under the
 * beginning of its hash. A collection names its files itself. */
static enum err choose_file_name(struct db *db, const struct store_item *item,
                                 struct file_entry *entry)
{
    sqlite3_stmt *st = db_stmt(db, DB_NAME_TIME);
    char hex[HASH_TEXT_SIZE];
    struct slice name;
    enum err e;

    db_bind_hash(st, 1, &entry->hash);
    place_bind_bytes(st, 2, slice_of_string(entry->name));
    e = db_find(db, st);
    sqlite3_reset(st);
    if (e != ERR_NOT_FOUND)
        return e;
    if (item->names_len == 0 && (item->is_sequence || item->tags_len == 0))
        return ERR_OK;
    name =
        item->names_len > 0 ? item->names[0] : slice_of_string(item->tags[0]);
    hash_format(&entry->hash, hex);
    if (!store_name_is_valid(name.ptr, name.len))
        name = (struct slice){(const uint8_t *)hex, HASH_NAME_DIGITS};
    memcpy(entry->file_name, name.ptr, name.len);
    return ERR_OK;
}

static enum err estimate_folder(struct old_reader *r, struct file_entry *entry)
{
    sqlite3_stmt *st = r->st[OLD_SIZE];
    enum err e;

    db_bind_hash(st, 1, &entry->hash);
    e = db_find(r->db, st);
    if (e == ERR_OK)
        entry->size = db_column_u64(st, 0);
    sqlite3_reset(st);
    return e;
}

/* Damaged content keeps its name, because a repair restores it. ERR_INVALID: the content has never been
 * complete on this node. */
static enum err read_content(struct old_reader *r, struct file_entry *entry)
{
    struct store_item item = {0};
    bool is_damaged = false;
    enum err e = item_read(r->db, &entry->hash, &item);

    if (e != ERR_OK)
        return e == ERR_NOT_FOUND ? ERR_INVALID : e;
    entry->kind = item.is_sequence ? FILE_FOLDER : FILE_PLAIN;
    entry->size = item.size;
    if (!item.complete)
        e = row_is_damaged(r->db, &entry->hash, &is_damaged);
    if (e == ERR_OK && !item.complete && !is_damaged)
        e = ERR_INVALID;
    if (e == ERR_OK && item.is_sequence)
        e = estimate_folder(r, entry);
    if (e == ERR_OK && item.is_sequence)
        e = date_after_removal(r->db, entry);
    if (e == ERR_OK)
        e = choose_file_name(r->db, &item, entry);
    free(item.tags);
    free(item.names);
    return e;
}

/* ERR_NOT_FOUND: the name is not a user's of this node. ERR_INVALID: it cannot become a file. */
static enum err read_name(struct old_reader *r, struct file_entry *entry)
{
    enum err e = find_version(r, OLD_TAG, entry);

    if (e == ERR_OK && hold_parse_tag(entry->name, NULL) != HOLD_TAG)
        return ERR_NOT_FOUND;
    if (e == ERR_NOT_FOUND)
        e = find_version(r, OLD_OWN, entry);
    if (e != ERR_OK)
        return e;
    if (file_name_fault(slice_of_string(entry->name)) != NULL)
        return ERR_INVALID;
    entry->writer = r->out->self;
    choose_version(r, entry);
    return read_content(r, entry);
}

/* ---- a batch --------------------------------------------------------------------*/

/* An unreadable row must not keep the later names from their import. */
static enum err add_name(struct old_reader *r, struct slice name)
{
    struct old_names *out = r->out;
    struct file_put *put = &out->puts[out->len];
    enum err e;

    if (name.len == 0 || name.len > STORE_NAME_MAX ||
        memchr(name.ptr, '\0', name.len) != NULL)
        return ERR_OK;
    *put = (struct file_put){.home = r->db->tally.files.home};
    memcpy(put->entry.name, name.ptr, name.len);
    memcpy(out->last, put->entry.name, name.len + 1);
    e = read_name(r, &put->entry);
    if (e == ERR_OK)
        out->len++;
    else if (e == ERR_INVALID || e == ERR_CORRUPT)
        out->unfit++;
    else if (e != ERR_NOT_FOUND)
        return e;
    return ERR_OK;
}

static enum err bind_position(struct db *db, sqlite3_stmt *next)
{
    sqlite3_stmt *st = db_stmt(db, DB_META_GET);
    enum err e;

    db_bind_text(st, 1, OLD_NAMES_META);
    e = db_find(db, st);
    if (e == ERR_OK)
        e = db_err(db,
                   sqlite3_bind_value(next, 1, sqlite3_column_value(st, 0)));
    sqlite3_reset(st);
    return e;
}

static enum err read_batch(struct old_reader *r)
{
    sqlite3_stmt *next = r->st[OLD_NEXT];
    enum err e = db_meta_get(r->db, OLD_NAMES_JOINED_META, &(int64_t){0});

    r->has_joined = e == ERR_OK;
    if (e == ERR_OK || e == ERR_NOT_FOUND)
        e = bind_position(r->db, next);
    db_bind_u64(next, 2, OLD_NAMES_BATCH);
    while (e == ERR_OK && db_next(r->db, next, &e))
        e = add_name(r, place_column(next, 0));
    return e;
}

static enum err prepare(struct db *db, const char *sql, sqlite3_stmt **out)
{
    return db_err(db, sqlite3_prepare_v2(db->sql, sql, -1, out, NULL));
}

enum err old_names_read(struct db *db, struct old_names *out)
{
    struct old_reader r = {.db = db, .out = out};
    enum err e = ERR_OK;

    r.out->len = r.out->unfit = 0;
    r.out->last[0] = '\0';
    for (size_t i = 0; i < OLD_STATEMENTS && e == ERR_OK; i++)
        e = prepare(db, statements[i], &r.st[i]);
    if (e == ERR_OK)
        e = read_batch(&r);
    for (size_t i = 0; i < OLD_STATEMENTS; i++)
        sqlite3_finalize(r.st[i]);
    return e;
}

enum err old_names_advance(struct db *db, const char *last)
{
    sqlite3_stmt *st = db_stmt(db, DB_META_SET);

    db_bind_text(st, 1, OLD_NAMES_META);
    place_bind_bytes(st, 2, slice_of_string(last));
    return db_done(db, st);
}

static enum err keep_seen_folders(struct db *db)
{
    sqlite3_stmt *st;
    enum err e = prepare(db, "SELECT value, name " NOTES, &st);

    if (e != ERR_OK)
        return e;
    db_bind_u64(st, 1, OBSOLETE_BATCH);
    while (e == ERR_OK && db_next(db, st, &e))
        e = keep_seen_folder(db, st);
    sqlite3_finalize(st);
    return e;
}

enum err old_names_end(struct db *db)
{
    sqlite3_stmt *st;
    enum err e = keep_seen_folders(db);

    if (e == ERR_OK)
        e = prepare(
            db, "DELETE FROM meta WHERE name IN (SELECT name " NOTES ")", &st);
    if (e != ERR_OK)
        return e;
    db_bind_u64(st, 1, OBSOLETE_BATCH);
    e = db_done(db, st);
    sqlite3_finalize(st);
    if (e != ERR_OK || sqlite3_changes(db->sql) == OBSOLETE_BATCH)
        return e;
    st = db_stmt(db, DB_META_DELETE);
    db_bind_text(st, 1, OLD_NAMES_META);
    return db_done(db, st);
}
