#include "store/pack/pack_rows.h"

#include "base/ranges.h"
#include "store/db.h"
#include "store/pack/pack_file.h"
#include "store/pack/record.h"

static enum err take_pack_row(sqlite3_stmt *st, struct pack_row *out)
{
    *out = (struct pack_row){.id = db_column_u64(st, 0),
                             .bytes = db_column_u64(st, 1),
                             .live = db_column_u64(st, 2)};
    sqlite3_reset(st);
    return out->id > 0 && out->live <= out->bytes ? ERR_OK : ERR_CORRUPT;
}

enum err pack_row_next(struct db *db, uint64_t after, struct pack_row *out)
{
    sqlite3_stmt *st = db_stmt(db, DB_PACK_NEXT);
    enum err e;

    db_bind_u64(st, 1, after);
    e = db_find(db, st);
    return e == ERR_OK ? take_pack_row(st, out) : e;
}

enum err pack_row_get(struct db *db, uint64_t id, struct pack_row *out)
{
    enum err e = pack_row_next(db, id - 1, out);

    return e == ERR_OK && out->id != id ? ERR_NOT_FOUND : e;
}

enum err pack_row_emptiest(struct db *db, const struct ranges *skipped,
                           struct pack_row *out)
{
    sqlite3_stmt *st = db_stmt(db, DB_PACK_EMPTIEST);
    enum err e;

    db_bind_u64(st, 1, ranges_count(skipped) + 1);
    do
        e = db_find(db, st);
    while (e == ERR_OK && ranges_has(skipped, db_column_u64(st, 0)));
    return e == ERR_OK ? take_pack_row(st, out) : e;
}

enum err pack_row_add(struct db *db, const struct pack_row *row)
{
    sqlite3_stmt *st = db_stmt(db, DB_PACK_ADD);

    db_bind_u64(st, 1, row->id);
    db_bind_u64(st, 2, row->bytes);
    db_bind_u64(st, 3, row->live);
    db->tally.pack_dead += row->bytes - row->live;
    return db_done(db, st);
}

enum err pack_row_delete(struct db *db, uint64_t id)
{
    struct pack_row row;
    enum err e = pack_row_get(db, id, &row);
    sqlite3_stmt *st = db_stmt(db, DB_PACK_DELETE);

    if (e != ERR_OK)
        return e;
    db_bind_u64(st, 1, id);
    db->tally.pack_dead -= row.bytes - row.live;
    return db_done(db, st);
}

enum err pack_row_release(struct db *db, int64_t location, uint64_t size)
{
    sqlite3_stmt *st = db_stmt(db, DB_PACK_RELEASE);
    enum err e;

    if (size > PACK_MAX_BYTES)
        return ERR_OK; /* the row of the blob is damaged */
    db_bind_u64(st, 1, pack_id_of(location));
    db_bind_u64(st, 2, PACK_HEADER + size);
    e = db_done(db, st);
    if (e == ERR_OK && sqlite3_changes(db->sql) > 0)
        db->tally.pack_dead += PACK_HEADER + size;
    return e;
}

enum err pack_rows_count(struct db *db)
{
    sqlite3_stmt *st = db_stmt(db, DB_PACK_DEAD);
    enum err e = db_find(db, st);

    if (e == ERR_OK)
        db->tally.pack_dead = db_column_u64(st, 0);
    sqlite3_reset(st);
    return e;
}

enum err pack_list_blobs(struct db *db, uint64_t id, struct packed_blob *out,
                         size_t max, size_t *len)
{
    sqlite3_stmt *st = db_stmt(db, DB_PACK_BLOBS);
    enum err e = ERR_OK;

    sqlite3_bind_int64(st, 1, pack_location(id, PACK_MAX_BYTES - 1));
    sqlite3_bind_int64(st, 2, pack_location(id, 0));
    for (*len = 0; e == ERR_OK && *len < max && db_next(db, st, &e); ++*len) {
        out[*len].size = db_column_u64(st, 1);
        out[*len].location = sqlite3_column_int64(st, 2);
        e = db_column_hash(st, 0, &out[*len].hash);
    }
    sqlite3_reset(st);
    return e;
}

enum err pack_move_blob(struct db *db, const struct packed_blob *b,
                        int64_t location, bool *is_moved)
{
    sqlite3_stmt *st = db_stmt(db, DB_PACK_MOVE);
    enum err e;

    db_bind_hash(st, 1, &b->hash);
    sqlite3_bind_int64(st, 2, b->location);
    sqlite3_bind_int64(st, 3, location);
    e = db_done(db, st);
    *is_moved = e == ERR_OK && sqlite3_changes(db->sql) > 0;
    return *is_moved ? pack_row_release(db, b->location, b->size) : e;
}
