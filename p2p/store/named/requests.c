/* A note is the row "seen:/HASH:NAME" of the table meta; named_sql.h looks it up by its hash. The value
 * has the hash, unused bytes, and the day of the request. */
#include "store/named/requests.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "store/store_int.h"
#include "store/views/changes.h"

#define DAY_OFFSET 73 /* see DB_REQUEST_TRIM */
#define DAY_SIZE 4
#define DAY_MS (24 * 3600 * UINT64_C(1000))

struct request_note {
    struct hash hash;
    char key[sizeof "seen:/:" + HASH_TEXT_SIZE + STORE_NAME_MAX];
};

/* Big-endian, because SQLite compares the bytes. */
static void put_day(uint64_t ms, uint8_t out[static DAY_SIZE])
{
    for (unsigned i = 0; i < DAY_SIZE; i++)
        out[i] = (uint8_t)(ms / DAY_MS >> 8 * (DAY_SIZE - 1 - i));
}

static enum err put_note(struct db *db, void *arg)
{
    const struct request_note *note = arg;
    sqlite3_stmt *st = db_stmt(db, DB_REQUEST_SET);
    uint8_t value[DAY_OFFSET + DAY_SIZE] = {0}, yesterday[DAY_SIZE];
    uint64_t now_ms = clock_wall_ms();
    enum err e;

    memcpy(value, &note->hash, HASH_SIZE);
    put_day(now_ms, value + DAY_OFFSET);
    db_bind_text(st, 1, note->key);
    sqlite3_bind_blob(st, 2, value, sizeof value, SQLITE_STATIC);
    e = db_done(db, st);
    if (e != ERR_OK || sqlite3_changes(db->sql) == 0)
        return e;
    changes_note_label(db, &note->hash);
    /* Each write checks its neighbours, and deletes the notes of deleted blobs. A recent note
     * stays, because its download may not have begun. */
    put_day(now_ms - DAY_MS, yesterday);
    st = db_stmt(db, DB_REQUEST_TRIM);
    db_bind_text(st, 1, note->key);
    sqlite3_bind_blob(st, 2, yesterday, DAY_SIZE, SQLITE_STATIC);
    return db_done(db, st);
}

/* After an error, the copy is only missing from a list. */
static void on_noted(enum err e, void *arg)
{
}

void store_note_request(struct store *s, const struct hash *h, const char *name)
{
    struct request_note note = {.hash = *h};
    char hex[HASH_TEXT_SIZE];

    hash_format(h, hex);
    snprintf(note.key, sizeof note.key, "seen:/%s:%s", hex, name);
    store_step_copy(s, STORE_WRITE, put_note, on_noted, &note, sizeof note);
}
