#include "store/named/automatic.h"

#include <stdio.h>

#include "store/db.h"
#include "store/list.h"
#include "store/store_int.h"

#define NOTE_SIZE (sizeof "automatic:" + HASH_TEXT_SIZE)

static const char *name_note(const struct hash *h, char out[static NOTE_SIZE])
{
    char text[HASH_TEXT_SIZE];

    hash_format(h, text);
    snprintf(out, NOTE_SIZE, "automatic:%s", text);
    return out;
}

enum err automatic_check(struct db *db, const struct hash *h)
{
    char name[NOTE_SIZE];
    enum err e = db_meta_get(db, name_note(h, name), &(int64_t){0});

    return e == ERR_NOT_FOUND ? ERR_CONFLICT : e;
}

enum err automatic_unmark(struct db *db, const struct hash *h)
{
    sqlite3_stmt *st = db_stmt(db, DB_META_DELETE);
    char name[NOTE_SIZE];

    db_bind_text(st, 1, name_note(h, name));
    return db_done(db, st);
}

static bool is_unused(struct db *db, const struct hash *h, uint64_t max_used_ms)
{
    struct row row;
    enum err e = row_get(db, h, &row);

    return e == ERR_NOT_FOUND || (e == ERR_OK && row.owner == ROW_CACHED &&
                                  row.used_ms <= max_used_ms);
}

enum err automatic_walk(struct db *db, uint64_t max_used_ms,
                        enum err (*fn)(const struct hash *h, void *arg),
                        void *arg)
{
    sqlite3_stmt *st = db_stmt(db, DB_AUTOMATIC_LIST);
    char text[HASH_TEXT_SIZE];
    struct hash h;
    enum err e = ERR_OK;

    while (e == ERR_OK && db_next(db, st, &e))
        if (db_column_text(st, 0, text, sizeof text) &&
            hash_parse(text, &h) == ERR_OK && is_unused(db, &h, max_used_ms))
            e = fn(&h, arg);
    sqlite3_reset(st);
    return e;
}

static enum err mark_if_absent(struct db *db, void *hash)
{
    char name[NOTE_SIZE];
    enum err e = row_get(db, hash, &(struct row){0});

    return e == ERR_NOT_FOUND ? db_meta_set(db, name_note(hash, name), 1) : e;
}

void store_mark_automatic(struct store *s, const struct hash *h)
{
    struct hash copy = *h;

    store_step_copy(s, STORE_WRITE, mark_if_absent, NULL, &copy, sizeof copy);
}

static enum err delete_mark(struct db *db, void *hash)
{
    return automatic_unmark(db, hash);
}

void store_unmark_automatic(struct store *s, const struct hash *h)
{
    struct hash copy = *h;

    store_step_copy(s, STORE_WRITE, delete_mark, NULL, &copy, sizeof copy);
}
