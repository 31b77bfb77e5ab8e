#include "store/versions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "store/list.h"
#include "store/store_int.h"
#include "store/views/changes.h"

#define SEEN_NAME_SIZE (STORE_NAME_MAX + 2 + NODE_ID_HEX_SIZE)
#define KEY_SIZE (sizeof "tagged:" + SEEN_NAME_SIZE)
/* hash, owner, u64 LE time, u8 is_sequence, u32 BE day of the search */
#define DAY_SIZE 4
#define SEEN_SIZE (HASH_SIZE + NODE_ID_LEN + 8 + 1 + DAY_SIZE)
#define DAY_MS (24 * 3600 * UINT64_C(1000))
#define REMOVAL_KEEP_MS (365 * DAY_MS)
#define REMOVED_SUFFIX "/removed"

_Static_assert(SEEN_SIZE - DAY_SIZE + 1 == 74, "see DB_SEEN_TRIM");
_Static_assert(STORE_TAG_MAX <= STORE_NAME_MAX, "a tag fits into a key");

static const char *make_key(const char *kind, const char *name,
                            char out[static KEY_SIZE])
{
    snprintf(out, KEY_SIZE, "%s:%s", kind, name);
    return out;
}

/* ---- tags and file names --------------------------------------------------*/

enum err version_set_tag(struct db *db, const char *name, uint64_t set_ms)
{
    char key[KEY_SIZE];

    return db_meta_set(db, make_key("tagged", name, key), (int64_t)set_ms);
}

enum err version_of_tag(struct db *db, const char *name, struct store_match *m)
{
    /* A tag from an older release has no time, and counts from the arrival of its blob. */
    int64_t set_ms = (int64_t)m->item.added_ms;
    char key[KEY_SIZE];
    enum err e = db_meta_get(db, make_key("tagged", name, key), &set_ms);

    m->version =
        (struct name_version){.origin = NAME_OWN, .added_ms = (uint64_t)set_ms};
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

enum err version_of_name(struct db *db, const char *name, struct store_match *m)
{
    sqlite3_stmt *st = db_stmt(db, DB_NAME_TIME);
    struct row row;
    int64_t ms;
    enum err e;

    db_bind_hash(st, 1, &m->item.hash);
    sqlite3_bind_blob(st, 2, name, (int)strlen(name), SQLITE_STATIC);
    e = db_named(db_find(db, st));
    if (e != ERR_OK)
        return e;
    ms = sqlite3_column_int64(st, 0);
    sqlite3_reset(st);
    e = db_named(row_get(db, &m->item.hash, &row));
    if (e != ERR_OK)
        return e;
    /* Older releases did not mark their copies, but kept most of them as cached files. */
    m->version = (struct name_version){
        .origin = ms < 0 || row.owner == ROW_CACHED ? NAME_COPY : NAME_OWN,
        .added_ms = (uint64_t)(ms < 0 ? ms + NAME_COPY_OFFSET : ms)};
    return ERR_OK;
}

/* ---- versions of other owners ---------------------------------------------*/

enum err version_get_seen(struct db *db, const char *name,
                          struct store_seen *out)
{
    sqlite3_stmt *st = db_stmt(db, DB_META_GET);
    struct store_seen seen = {.version.origin = NAME_SEEN};
    char key[KEY_SIZE];
    struct cursor c;
    bool is_valid;
    enum err e;

    db_bind_text(st, 1, make_key("seen", name, key));
    e = db_find(db, st);
    if (e != ERR_OK)
        return e;
    cursor_init(&c, sqlite3_column_blob(st, 0),
                (size_t)sqlite3_column_bytes(st, 0));
    is_valid = cursor_bytes(&c, &seen.hash, HASH_SIZE) &&
               cursor_bytes(&c, &seen.version.owner, NODE_ID_LEN) &&
               cursor_u64le(&c, &seen.version.added_ms) &&
               cursor_bool(&c, &seen.is_sequence);
    sqlite3_reset(st);
    if (is_valid)
        *out = seen;
    return is_valid ? ERR_OK : ERR_NOT_FOUND;
}

struct seen_request {
    char name[SEEN_NAME_SIZE];
    struct store_seen seen;
    uint64_t keep_ms; /* delays the deletion of a row whose blob is missing */
    store_latest_fn *done; /* of a read */
    void *arg;
};

/* Big-endian, because SQLite compares the bytes. */
static void put_day(uint64_t ms, uint8_t out[static DAY_SIZE])
{
    for (unsigned i = 0; i < DAY_SIZE; i++)
        out[i] = (uint8_t)(ms / DAY_MS >> 8 * (DAY_SIZE - 1 - i));
}

static enum err put_seen(struct db *db, void *arg)
{
    const struct seen_request *r = arg;
    sqlite3_stmt *st = db_stmt(db, DB_SEEN_SET);
    uint8_t value[SEEN_SIZE], *at = value, yesterday[DAY_SIZE];
    uint64_t now_ms = clock_wall_ms();
    char key[KEY_SIZE];
    enum err e;

    at = mempcpy(at, &r->seen.hash, HASH_SIZE);
    at = mempcpy(at, &r->seen.version.owner, NODE_ID_LEN);
    for (unsigned i = 0; i < 8; i++)
        *at++ = (uint8_t)(r->seen.version.added_ms >> 8 * i);
    *at++ = r->seen.is_sequence;
    put_day(now_ms + r->keep_ms, at);
    db_bind_text(st, 1, make_key("seen", r->name, key));
    sqlite3_bind_blob(st, 2, value, sizeof value, SQLITE_STATIC);
    e = db_done(db, st);
    if (e != ERR_OK || sqlite3_changes(db->sql) == 0)
        return e;
    if (r->name[0] == '/') /* from store_note_request() */
        changes_note_label(db, &r->seen.hash);
    /* Each write checks its neighbours, and deletes the rows of deleted blobs. A recent row
     * stays, because its download may not have begun. */
    put_day(now_ms - DAY_MS, yesterday);
    st = db_stmt(db, DB_SEEN_TRIM);
    db_bind_text(st, 1, key);
    sqlite3_bind_blob(st, 2, yesterday, DAY_SIZE, SQLITE_STATIC);
    return db_done(db, st);
}

/* After an error the copy counts as NAME_COPY, and the next search saves the row again. */
static void on_seen_put(enum err e, void *arg)
{
    (void)e;
    (void)arg;
}

void store_set_seen(struct store *s, const char *name,
                    const struct store_seen *seen)
{
    struct seen_request r = {.seen = *seen};

    snprintf(r.name, sizeof r.name, "%s", name);
    store_step_copy(s, STORE_WRITE, put_seen, on_seen_put, &r, sizeof r);
}

/* The hash comes first, because named_sql.h looks the rows up by it. */
void store_note_request(struct store *s, const struct hash *h, const char *name)
{
    char key[SEEN_NAME_SIZE], hex[HASH_TEXT_SIZE];

    hash_format(h, hex);
    snprintf(key, sizeof key, "/%s:%s", hex, name);
    store_set_seen(s, key, &(struct store_seen){.hash = *h});
}

/* ---- names that a drain has brought here ----------------------------------*/

static struct node_id reserved_owner(void)
{
    struct node_id id;

    memset(&id, 0xff, sizeof id);
    return id;
}

bool version_is_inherited(const struct name_version *v)
{
    struct node_id reserved = reserved_owner();

    return node_id_equal(&v->owner, &reserved);
}

static void name_inherited(const char *name, const struct hash *h,
                           char out[static SEEN_NAME_SIZE])
{
    char hex[HASH_TEXT_SIZE];

    hash_format(h, hex);
    snprintf(out, SEEN_NAME_SIZE, "%s//%s", name, hex);
}

enum err version_apply_inherited(struct db *db, const char *name,
                                 struct store_match *m)
{
    char key[SEEN_NAME_SIZE];
    struct store_seen row;
    enum err e;

    if (m->version.origin != NAME_OWN)
        return ERR_OK;
    name_inherited(name, &m->item.hash, key);
    e = version_get_seen(db, key, &row);
    /* A later time means that a user has since added the same content here. */
    if (e == ERR_OK && m->version.added_ms <= row.version.added_ms) {
        m->version.origin = NAME_SEEN;
        m->version.owner = reserved_owner();
    }
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

enum err version_inherit(struct db *db, const char *name, const struct hash *h,
                         uint64_t added_ms)
{
    struct seen_request r = {
        .seen = {.hash = *h, .version.added_ms = added_ms}};
    sqlite3_stmt *st = db_stmt(db, DB_NAME_FIND);
    struct store_match m = {0};
    enum err e = ERR_OK;

    sqlite3_bind_blob(st, 1, name, (int)strlen(name), SQLITE_STATIC);
    sqlite3_bind_int(st, 2, STORE_MATCHES_MAX);
    while (e == ERR_OK && m.version.origin != NAME_OWN && db_next(db, st, &e)) {
        e = db_column_hash(st, 0, &m.item.hash);
        if (e == ERR_OK)
            e = version_of_name(db, name, &m);
        if (e == ERR_OK)
            e = version_apply_inherited(db, name, &m);
    }
    sqlite3_reset(st);
    if (e != ERR_OK ||
        (m.version.origin == NAME_OWN && hash_equal(&m.item.hash, h)))
        return e;
    name_inherited(name, h, r.name);
    return put_seen(db, &r);
}

/* ---- the newest version that was ever found -------------------------------*/

/* No name that members search for contains a slash. */
static void name_latest(const char *name, const struct node_id *owner,
                        char out[static SEEN_NAME_SIZE])
{
    char id[NODE_ID_HEX_SIZE] = "";

    if (owner != NULL)
        node_id_hex(owner, id);
    snprintf(out, SEEN_NAME_SIZE, "%s/%s", name, id);
}

static enum err read_latest(struct db *db, void *arg)
{
    struct seen_request *r = arg;
    enum err e = version_get_seen(db, r->name, &r->seen);

    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static void on_latest_read(enum err e, void *arg)
{
    const struct seen_request *r = arg;

    r->done(e == ERR_OK && r->seen.version.origin == NAME_SEEN ? &r->seen
                                                               : NULL,
            r->arg);
}

void store_get_latest(struct store *s, const char *name,
                      const struct node_id *owner, store_latest_fn *done,
                      void *arg)
{
    struct seen_request r = {.done = done, .arg = arg};

    name_latest(name, owner, r.name);
    store_step_copy(s, STORE_READ, read_latest, on_latest_read, &r, sizeof r);
}

void store_set_latest(struct store *s, const char *name,
                      const struct node_id *owner,
                      const struct store_seen *latest)
{
    char key[SEEN_NAME_SIZE];

    name_latest(name, owner, key);
    store_set_seen(s, key, latest);
}

/* ---- removed versions -----------------------------------------------------*/

static enum err note_removal(struct db *db, const char *name,
                             const struct hash *h, uint64_t added_ms)
{
    struct seen_request r = {.seen = {.hash = *h, .version.added_ms = added_ms},
                             .keep_ms = REMOVAL_KEEP_MS};
    struct store_seen old;
    enum err e;

    snprintf(r.name, sizeof r.name, "%s" REMOVED_SUFFIX, name);
    e = version_get_seen(db, r.name, &old);
    /* A time in the future dates from before a change of the clock. */
    if (e == ERR_OK && old.version.added_ms > added_ms &&
        old.version.added_ms <= clock_wall_ms())
        return ERR_OK;
    return e == ERR_OK || e == ERR_NOT_FOUND ? put_seen(db, &r) : e;
}

enum err version_delete_tag(struct db *db, const struct store_tag *tag)
{
    char key[KEY_SIZE];
    sqlite3_stmt *st;
    int64_t set_ms;
    enum err e = db_meta_get(db, make_key("tagged", tag->name, key), &set_ms);

    if (e == ERR_OK && store_name_is_valid(tag->name, strlen(tag->name)))
        e = note_removal(db, tag->name, &tag->hash, (uint64_t)set_ms);
    if (e != ERR_OK)
        return e == ERR_NOT_FOUND ? ERR_OK : e;
    st = db_stmt(db, DB_META_DELETE);
    db_bind_text(st, 1, key);
    return db_done(db, st);
}

static enum err note_name_removal(struct db *db, const struct hash *h,
                                  const char *name)
{
    struct store_match m = {.item.hash = *h};
    enum err e = version_of_name(db, name, &m);

    if (e == ERR_OK && m.version.origin == NAME_OWN)
        e = note_removal(db, name, h, m.version.added_ms);
    return e;
}

enum err version_delete_name(struct db *db, const struct hash *h,
                             const char *name)
{
    static const char sql[] = "DELETE FROM names WHERE hash = ?1 AND name = ?2";
    sqlite3_stmt *st = NULL;
    enum err e = note_name_removal(db, h, name);

    if (e == ERR_OK)
        e = db_err(db, sqlite3_prepare_v2(db->sql, sql, -1, &st, NULL));
    if (e != ERR_OK)
        return e;
    db_bind_hash(st, 1, h);
    sqlite3_bind_blob(st, 2, name, (int)strlen(name), SQLITE_STATIC);
    e = db_done(db, st);
    sqlite3_finalize(st);
    changes_note_label(db, h);
    return e;
}

enum err version_remove_names(struct db *db, const struct hash *h)
{
    sqlite3_stmt *st = db_stmt(db, DB_NAME_LIST_OWN);
    enum err e = ERR_OK;

    db_bind_hash(st, 1, h);
    while (e == ERR_OK && db_next(db, st, &e)) {
        const void *bytes = sqlite3_column_blob(st, 0);
        size_t len = (size_t)sqlite3_column_bytes(st, 0);
        char name[STORE_NAME_MAX + 1] = "";

        if (bytes != NULL && len <= STORE_NAME_MAX)
            e = note_name_removal(db, h, memcpy(name, bytes, len));
    }
    sqlite3_reset(st);
    /* An unreadable name must not prevent the deletion. */
    return e == ERR_CORRUPT ? ERR_OK : e;
}

void store_get_removed(struct store *s, const char *name, store_latest_fn *done,
                       void *arg)
{
    struct seen_request r = {.done = done, .arg = arg};

    snprintf(r.name, sizeof r.name, "%s" REMOVED_SUFFIX, name);
    store_step_copy(s, STORE_READ, read_latest, on_latest_read, &r, sizeof r);
}
