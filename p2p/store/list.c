/* Rows of blobs: reading, writing and listing them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/ranges.h"
#include "store/blob_int.h"
#include "store/doc_receipts.h"
#include "store/doc_refs.h"
#include "store/file_list/tables.h"
#include "store/list.h"
#include "store/named/automatic.h"
#include "store/pack/pack_rows.h"
#include "store/store_int.h"
#include "store/views/changes.h"

#define PAGE_MAX 1000
#define HELD_MAX (64u << 20) /* bytes of an encoded set of groups */

/* ---- rows -----------------------------------------------------------------*/

static void count_holes(struct tally *t, enum row_owner owner, uint64_t bytes)
{
    t->holes += bytes;
    t->holes_contents += owner == ROW_DOCS ? bytes : 0;
    t->holes_cached += owner == ROW_CACHED ? bytes : 0;
}

static void count_row(struct tally *t, const struct row *row, bool add)
{
    bool whole = row->state != ROW_PARTIAL;
    uint64_t *blobs = whole ? &t->complete : &t->partial;
    uint64_t *bytes = whole ? &t->bytes_complete : &t->bytes_partial;

    count_holes(t, row->owner, add ? row->hole_bytes : -row->hole_bytes);
    if (row->owner == ROW_DOCS) {
        t->contents += add ? 1 : UINT64_MAX;
        t->bytes_contents += add ? row->held_bytes : -row->held_bytes;
        return;
    }
    if (row->owner == ROW_CACHED) {
        t->cached += add ? 1 : UINT64_MAX;
        t->bytes_cached += add ? row->held_bytes : -row->held_bytes;
    }
    *blobs += add ? 1 : UINT64_MAX;
    *bytes += add ? row->held_bytes : -row->held_bytes;
}

/* Every change of a row ends here. `old` is NULL for an insertion, and `new` for a deletion. */
static void count_change(struct db *db, const struct hash *h,
                         const struct row *old, const struct row *new)
{
    if (old != NULL)
        count_row(&db->tally, old, false);
    if (new != NULL)
        count_row(&db->tally, new, true);
    changes_note_row(db, h, old, new);
}

static enum err read_row(sqlite3_stmt *st, struct row *out)
{
    int64_t size = sqlite3_column_int64(st, 0);
    int64_t state = sqlite3_column_int64(st, 2);
    int64_t held = sqlite3_column_int64(st, 3);
    int64_t owner = sqlite3_column_int64(st, 6);
    int64_t holes = sqlite3_column_int64(st, 8);

    if (size < 0 || held < 0 || held > size || holes < 0 || holes > held ||
        state < ROW_PARTIAL || state > ROW_COMPLETE || owner < ROW_ASKED ||
        owner > ROW_HELD)
        return ERR_CORRUPT;
    *out = (struct row){
        .size = (uint64_t)size,
        .is_proven = sqlite3_column_int(st, 1) != 0,
        .state = (enum row_state)state,
        .held_bytes = (uint64_t)held,
        .hole_bytes = (uint64_t)holes,
        .content = sqlite3_column_int64(st, 4),
        .added_ms = (uint64_t)sqlite3_column_int64(st, 5),
        .owner = (enum row_owner)owner,
        .used_ms = db_column_u64(st, 7),
    };
    return ERR_OK;
}

enum err row_get(struct db *db, const struct hash *h, struct row *out)
{
    sqlite3_stmt *st = db_stmt(db, DB_ROW_GET);
    enum err e;

    db_bind_hash(st, 1, h);
    e = db_find(db, st);
    if (e != ERR_OK)
        return e;
    e = read_row(st, out);
    sqlite3_reset(st);
    return e;
}

static enum err delete_content(struct db *db, const struct row *row)
{
    sqlite3_stmt *st;

    if (row->content < 0)
        return pack_row_release(db, row->content, row->size);
    st = db_stmt(db, DB_CONTENT_DELETE);
    sqlite3_bind_int64(st, 1, row->content);
    return db_done(db, st);
}

#define DAMAGE_NOTE_SIZE (sizeof "damaged:" + HASH_TEXT_SIZE)

static void name_damage_note(const struct hash *h,
                             char out[static DAMAGE_NOTE_SIZE])
{
    char text[HASH_TEXT_SIZE];

    hash_format(h, text);
    snprintf(out, DAMAGE_NOTE_SIZE, "damaged:%s", text);
}

enum err row_is_damaged(struct db *db, const struct hash *h, bool *out)
{
    char name[DAMAGE_NOTE_SIZE];
    enum err e;

    name_damage_note(h, name);
    e = db_meta_get(db, name, &(int64_t){0});
    *out = e == ERR_OK;
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* The row of a damaged blob looks like that of an interrupted download. A note in `meta`
 * tells them apart, so that the repair continues after a restart. */
static enum err note_damage(struct db *db, const struct hash *h,
                            bool is_damaged)
{
    char name[DAMAGE_NOTE_SIZE];
    sqlite3_stmt *st = db_stmt(db, DB_META_DELETE);
    enum err e;

    name_damage_note(h, name);
    db_bind_text(st, 1, name);
    e = db_done(db, st);
    if (e != ERR_OK)
        return e;
    db->tally.damaged -= (uint64_t)sqlite3_changes(db->sql);
    if (!is_damaged)
        return ERR_OK;
    db->tally.damaged++;
    db->tally.damage_ms = clock_wall_ms();
    e = db_meta_set(db, "damage_ms", (int64_t)db->tally.damage_ms);
    return e == ERR_OK ? db_meta_set(db, name, 1) : e;
}

enum err rows_damaged(struct db *db, struct hash *out, size_t max, size_t *len)
{
    sqlite3_stmt *st = db_stmt(db, DB_DAMAGE_LIST);
    char text[HASH_TEXT_SIZE];
    enum err e = ERR_OK;

    *len = 0;
    db_bind_u64(st, 1, max);
    while (*len < max && db_next(db, st, &e))
        *len += db_column_text(st, 0, text, sizeof text) &&
                hash_parse(text, &out[*len]) == ERR_OK;
    sqlite3_reset(st);
    return e;
}

/* Is the blob kept for its own sake, rather than as a cached file or a part of something else? */
static bool is_kept(enum row_owner owner)
{
    return owner == ROW_ASKED || owner == ROW_HELD;
}

enum err row_put(struct db *db, const struct hash *h, const struct row *old,
                 const struct row *new)
{
    sqlite3_stmt *st = db_stmt(db, old != NULL ? DB_ROW_PUT : DB_ROW_ADD);
    enum err e;

    db_bind_hash(st, 1, h);
    db_bind_u64(st, 2, new->size);
    sqlite3_bind_int(st, 3, new->is_proven);
    sqlite3_bind_int(st, 4, new->state);
    db_bind_u64(st, 5, new->held_bytes);
    if (new->content != 0)
        sqlite3_bind_int64(st, 6, new->content);
    db_bind_u64(st, 7, new->added_ms);
    sqlite3_bind_int(st, 8, new->owner);
    db_bind_u64(st, 9, new->owner != ROW_ASKED ? new->used_ms : 0);
    db_bind_u64(st, 10, new->hole_bytes);
    e = db_done(db, st);
    if (e == ERR_OK && old != NULL && old->content != 0 &&
        old->content != new->content)
        e = delete_content(db, old);
    if (e == ERR_OK && old != NULL &&
        (old->state == ROW_PARTIAL) != (new->state == ROW_PARTIAL))
        e = note_damage(db, h, new->state == ROW_PARTIAL);
    if (e != ERR_OK)
        return e;
    count_change(db, h, old, new);
    return ERR_OK;
}

enum err row_set_owner(struct db *db, const struct hash *h,
                       const struct row *old, enum row_owner owner)
{
    sqlite3_stmt *st = db_stmt(db, DB_ROW_OWN);
    struct row new = *old;
    enum err e;

    new.owner = owner;
    db_bind_hash(st, 1, h);
    sqlite3_bind_int(st, 2, owner);
    e = db_done(db, st);
    if (e != ERR_OK)
        return e;
    count_change(db, h, old, &new);
    return ERR_OK;
}

static enum err change_owner(struct db *db, const struct hash *h,
                             const struct row *old, enum row_owner owner)
{
    struct row new = *old;

    new.owner = owner;
    new.used_ms = owner == ROW_CACHED ? clock_wall_ms() : 0;
    return row_put(db, h, old, &new);
}

enum err row_hold(struct db *db, const struct hash *h)
{
    struct row row;
    enum err e = row_get(db, h, &row);

    if (e == ERR_NOT_FOUND && hash_equal(h, &HASH_EMPTY))
        return ERR_OK;
    return e == ERR_OK && !is_kept(row.owner)
               ? row_set_owner(db, h, &row, ROW_HELD)
               : e;
}

enum err row_has_holder(struct db *db, const struct hash *h, bool *out)
{
    char **tags;
    size_t len;
    enum err e = tag_rows_of(db, h, &tags, &len);

    free(tags);
    *out = len > 0;
    return e == ERR_OK && !*out ? file_rows_have(db, h, out) : e;
}

enum err row_release(struct db *db, const struct hash *h, bool *is_cached)
{
    bool has_holder = false, is_named;
    struct row row;
    enum err e = row_get(db, h, &row);

    if (e == ERR_NOT_FOUND || (e == ERR_OK && row.owner != ROW_HELD))
        return ERR_OK;
    if (e == ERR_OK)
        e = row_has_holder(db, h, &has_holder);
    if (e != ERR_OK || has_holder)
        return e;
    e = refs_find(db, h, &is_named);
    if (e != ERR_OK)
        return e;
    *is_cached = !is_named;
    return change_owner(db, h, &row, is_named ? ROW_DOCS : ROW_CACHED);
}

enum err row_use(struct db *db, const struct hash *h, uint64_t used_ms,
                 uint64_t times)
{
    sqlite3_stmt *st = db_stmt(db, DB_ROW_USE);

    db_bind_hash(st, 1, h);
    db_bind_u64(st, 2, used_ms);
    db_bind_u64(st, 3, times);
    return db_done(db, st);
}

enum err row_delete(struct db *db, const struct hash *h, const struct row *old)
{
    int64_t changes = sqlite3_total_changes64(db->sql);
    sqlite3_stmt *st = db_stmt(db, DB_ROW_DELETE);
    enum err e;

    db_bind_hash(st, 1, h);
    e = db_done(db, st);
    /* Triggers have also deleted the names and the summary, if there were any. */
    if (sqlite3_total_changes64(db->sql) - changes > 1)
        changes_note_label(db, h);
    if (e == ERR_OK && old->content != 0)
        e = delete_content(db, old);
    if (e == ERR_OK && old->state == ROW_PARTIAL)
        e = note_damage(db, h, false);
    if (e == ERR_OK)
        e = row_forget_held(db, h);
    if (e == ERR_OK)
        e = doc_delete_receipts(db, h);
    if (e == ERR_OK)
        e = automatic_unmark(db, h);
    if (e == ERR_OK)
        count_change(db, h, old, NULL);
    return e;
}

enum err row_add_content(struct db *db, const void *bytes, size_t len,
                         int64_t *id)
{
    sqlite3_stmt *st = db_stmt(db, DB_CONTENT_ADD);
    enum err e;

    /* A null pointer would bind NULL, not the empty value. */
    sqlite3_bind_blob(st, 1, len > 0 ? bytes : "", (int)len, SQLITE_STATIC);
    e = db_done(db, st);
    if (e == ERR_OK)
        *id = sqlite3_last_insert_rowid(db->sql);
    return e;
}

enum err row_get_content(struct db *db, int64_t id, void *out, size_t len)
{
    sqlite3_stmt *st = db_stmt(db, DB_CONTENT_GET);
    const void *bytes;
    enum err e;

    sqlite3_bind_int64(st, 1, id);
    e = db_find(db, st);
    if (e != ERR_OK)
        return e;
    bytes = sqlite3_column_blob(st, 0);
    if ((size_t)sqlite3_column_bytes(st, 0) != len)
        e = ERR_CORRUPT;
    else if (len > 0 && bytes == NULL)
        e = ERR_NOMEM;
    else if (len > 0)
        memcpy(out, bytes, len);
    sqlite3_reset(st);
    return e;
}

/* For each range two varints: the gap since the last range, and the length. */
static enum err encode_held(const struct ranges *held, struct buf *out)
{
    uint64_t at = 0;
    enum err e = ERR_OK;

    for (size_t i = 0; i < held->len && e == ERR_OK; i++) {
        const struct range *r = &held->at[i];

        e = buf_add_varint(out, r->begin - at);
        if (e == ERR_OK)
            e = buf_add_varint(out, r->end - r->begin);
        at = r->end;
    }
    return e;
}

static enum err decode_held(const void *bytes, size_t len, struct ranges *out)
{
    struct cursor c;
    uint64_t at = 0, gap, n;
    enum err e = ERR_OK;

    cursor_init(&c, bytes, len);
    while (cursor_left(&c) > 0 && e == ERR_OK) {
        if (!cursor_varint(&c, &gap) || !cursor_varint(&c, &n) ||
            gap > INT64_MAX - at || n > INT64_MAX - at - gap)
            return ERR_CORRUPT;
        e = ranges_add(out, at + gap, at + gap + n);
        at += gap + n;
    }
    return e;
}

enum err row_get_held(struct db *db, const struct hash *h, struct ranges *out)
{
    sqlite3_stmt *st = db_stmt(db, DB_HELD_GET);
    enum err e;

    db_bind_hash(st, 1, h);
    e = db_find(db, st);
    if (e != ERR_OK)
        return e;
    ranges_clear(out);
    e = decode_held(sqlite3_column_blob(st, 0),
                    (size_t)sqlite3_column_bytes(st, 0), out);
    sqlite3_reset(st);
    return e;
}

enum err row_set_held(struct db *db, const struct hash *h,
                      const struct ranges *held)
{
    sqlite3_stmt *st = db_stmt(db, DB_HELD_SET);
    struct buf buf;
    enum err e;

    buf_init(&buf, HELD_MAX);
    e = encode_held(held, &buf);
    if (e == ERR_OK) {
        db_bind_hash(st, 1, h);
        sqlite3_bind_blob(st, 2, buf.len > 0 ? (void *)buf.ptr : "",
                          (int)buf.len, SQLITE_STATIC);
        e = db_done(db, st);
        sqlite3_clear_bindings(st);
    } else if (e == ERR_TOO_LARGE) {
        /* Without this row the blob is scanned when it is next opened. */
        e = row_forget_held(db, h);
    }
    buf_clear(&buf);
    return e;
}

enum err row_forget_held(struct db *db, const struct hash *h)
{
    sqlite3_stmt *st = db_stmt(db, DB_HELD_DELETE);

    db_bind_hash(st, 1, h);
    return db_done(db, st);
}

static enum err count_tags(struct db *db)
{
    sqlite3_stmt *st = db_stmt(db, DB_TAG_COUNT);
    enum err e = db_find(db, st);

    if (e == ERR_OK)
        db->tally.tags = (uint64_t)sqlite3_column_int64(st, 0);
    sqlite3_reset(st);
    return e;
}

static enum err count_damage(struct db *db)
{
    sqlite3_stmt *st = db_stmt(db, DB_DAMAGE_COUNT);
    enum err e = db_find(db, st);
    int64_t ms = 0;

    if (e == ERR_OK)
        db->tally.damaged = db_column_u64(st, 0);
    sqlite3_reset(st);
    if (e == ERR_OK)
        e = db_meta_get(db, "damage_ms", &ms);
    db->tally.damage_ms = ms > 0 ? (uint64_t)ms : 0;
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static void count_rows(struct tally *t, enum row_owner owner, bool is_whole,
                       uint64_t n, uint64_t bytes, uint64_t holes)
{
    count_holes(t, owner, holes);
    if (owner == ROW_DOCS) {
        t->contents += n;
        t->bytes_contents += bytes;
        return;
    }
    *(is_whole ? &t->complete : &t->partial) += n;
    *(is_whole ? &t->bytes_complete : &t->bytes_partial) += bytes;
    if (owner == ROW_CACHED) {
        t->cached += n;
        t->bytes_cached += bytes;
    }
}

enum err rows_count(struct db *db)
{
    sqlite3_stmt *st = db_stmt(db, DB_ROW_TALLY);
    enum err e;

    db->tally = (struct tally){0};
    while (db_next(db, st, &e))
        count_rows(&db->tally, (enum row_owner)sqlite3_column_int(st, 0),
                   sqlite3_column_int(st, 1) != 0, db_column_u64(st, 2),
                   db_column_u64(st, 3), db_column_u64(st, 4));
    if (e == ERR_OK)
        e = count_tags(db);
    if (e == ERR_OK)
        e = count_damage(db);
    if (e == ERR_OK)
        e = pack_rows_count(db);
    if (e == ERR_OK)
        e = file_tables_count(db);
    db->sure = db->tally;
    return e;
}

enum err rows_cached(struct db *db, enum store_policy policy,
                     const struct cached_row *after, uint64_t now_ms,
                     struct cached_row *out, size_t max, size_t *len)
{
    bool is_lfu = policy == STORE_LFU;
    sqlite3_stmt *st = db_stmt(db, is_lfu ? DB_ROW_CACHED_LFU : DB_ROW_CACHED);
    enum err e = ERR_OK;

    *len = 0;
    db_bind_u64(st, 1, after != NULL ? after->used_ms : 0);
    if (after != NULL)
        db_bind_hash(st, 2, &after->hash);
    else
        sqlite3_bind_blob(st, 2, "", 0, SQLITE_STATIC);
    db_bind_u64(st, 3, now_ms);
    db_bind_u64(st, 4, max);
    db_bind_u64(st, 5, after != NULL && after->is_former);
    if (is_lfu)
        db_bind_u64(st, 6, after != NULL ? after->uses : 0);
    while (*len < max && db_next(db, st, &e)) {
        struct cached_row *row = &out[*len];

        e = db_column_hash(st, 0, &row->hash);
        if (e != ERR_OK)
            break;
        row->used_ms = db_column_u64(st, 1);
        row->bytes = db_column_u64(st, 2);
        row->has_files = sqlite3_column_int(st, 3) != 0;
        row->has_children = sqlite3_column_int(st, 4) != 0;
        row->is_former = sqlite3_column_int(st, 5) != 0;
        row->uses = is_lfu ? db_column_u64(st, 6) : 0;
        ++*len;
    }
    sqlite3_reset(st);
    return e;
}

/* ---- listing ----------------------------------------------------------------*/

struct list_request {
    struct store *store;
    struct store_query q;
    struct hash hash; /* of store_stat() */
    char tag[STORE_TAG_MAX + 1];
    store_list_fn *done;
    void *arg;
    struct store_item *items;
    size_t len;
    bool more;
};

void items_free(struct store_item *items, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        free(items[i].tags);
        free(items[i].names);
    }
    free(items);
}

/* While a partial blob is being filled, its handle is newer than its row. */
void item_refresh(struct store *s, struct store_item *item)
{
    struct blob *b = table_peek(s, &item->hash);

    if (b == NULL)
        return;
    pthread_mutex_lock(&b->lock);
    item->size = b->size;
    item->held_bytes = b->held_bytes;
    item->allocated_bytes = b->held_bytes - b->hole_bytes;
    item->complete = b->is_complete;
    pthread_mutex_unlock(&b->lock);
}

static void answer_list(enum err e, void *arg)
{
    const struct list_request *r = arg;

    for (size_t i = 0; i < r->len && e == ERR_OK; i++)
        item_refresh(r->store, &r->items[i]);
    if (e == ERR_OK)
        r->done(e, r->items, r->len, r->more, r->arg);
    else
        r->done(e, NULL, 0, false, r->arg);
    items_free(r->items, r->len);
}

static enum err find_sequence(struct db *db, struct store_item *item)
{
    sqlite3_stmt *st = db_stmt(db, DB_ROW_IS_SEQUENCE);
    enum err e;

    db_bind_hash(st, 1, &item->hash);
    e = db_find(db, st);
    sqlite3_reset(st);
    item->is_sequence = e == ERR_OK;
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err read_names(struct db *db, struct store_item *item)
{
    enum err e = find_sequence(db, item);

    if (e == ERR_OK)
        e = tag_rows_of(db, &item->hash, &item->tags, &item->tags_len);
    if (e != ERR_OK)
        return e;
    e = name_rows_of(db, &item->hash, &item->names, &item->names_len);
    if (e != ERR_OK)
        free(item->tags);
    return e;
}

static enum err read_item(struct db *db, sqlite3_stmt *st,
                          struct store_item *item)
{
    enum err e = db_column_hash(st, 0, &item->hash);

    item->size = (uint64_t)sqlite3_column_int64(st, 1);
    item->complete = sqlite3_column_int(st, 2) != ROW_PARTIAL;
    item->held_bytes = (uint64_t)sqlite3_column_int64(st, 3);
    item->allocated_bytes = item->held_bytes - db_column_u64(st, 5);
    item->added_ms = (uint64_t)sqlite3_column_int64(st, 4);
    return e == ERR_OK ? read_names(db, item) : e;
}

static enum err list_all(struct list_request *r, struct db *db)
{
    static const enum db_statement which[] = {
        [STORE_ANY] = DB_ROW_LIST,
        [STORE_COMPLETE] = DB_ROW_LIST_WHOLE,
        [STORE_PARTIAL] = DB_ROW_LIST_PART,
    };
    sqlite3_stmt *st = db_stmt(db, which[r->q.state]);
    enum err e;

    /* The empty key is before the first hash. */
    if (r->q.has_after)
        db_bind_hash(st, 1, &r->q.after);
    else
        sqlite3_bind_blob(st, 1, "", 0, SQLITE_STATIC);
    db_bind_u64(st, 2, r->q.limit + 1);
    while (db_next(db, st, &e)) {
        r->more = r->len == r->q.limit;
        if (r->more)
            break;
        e = read_item(db, st, &r->items[r->len]);
        if (e != ERR_OK)
            break;
        r->len++;
    }
    sqlite3_reset(st);
    return e;
}

enum err item_read(struct db *db, const struct hash *h, struct store_item *item)
{
    struct row row;
    enum err e = row_get(db, h, &row);

    if (e == ERR_NOT_FOUND && hash_equal(h, &HASH_EMPTY)) {
        row = (struct row){.state = ROW_COMPLETE};
        e = ERR_OK;
    }
    if (e != ERR_OK)
        return e;
    item->hash = *h;
    item->size = row.size;
    item->held_bytes = row.held_bytes;
    item->allocated_bytes = row.held_bytes - row.hole_bytes;
    item->complete = row.state != ROW_PARTIAL;
    item->added_ms = row.added_ms;
    return read_names(db, item);
}

static enum err read_one(struct list_request *r, struct db *db,
                         const struct hash *h)
{
    enum err e = item_read(db, h, &r->items[0]);

    if (e == ERR_OK)
        r->len = 1;
    return e;
}

/* A tag names one blob, so there is at most one. */
static enum err list_tagged(struct list_request *r, struct db *db)
{
    const struct store_query *q = &r->q;
    struct store_tag tag;
    enum err e = tag_row_get(db, r->tag, &tag);
    bool fits;

    if (e == ERR_OK && q->has_after && hash_compare(&tag.hash, &q->after) <= 0)
        e = ERR_NOT_FOUND;
    if (e == ERR_OK)
        e = read_one(r, db, &tag.hash);
    if (e != ERR_OK)
        return e == ERR_NOT_FOUND ? ERR_OK : e;
    fits = q->state == STORE_ANY ||
           r->items[0].complete == (q->state == STORE_COMPLETE);
    if (!fits) {
        free(r->items[0].tags);
        free(r->items[0].names);
        r->len = 0;
    }
    return ERR_OK;
}

/* The next collection after `*at`, which becomes it; `has_at` is false for the first.
 * ERR_NOT_FOUND */
static enum err next_collection(struct db *db, bool has_at, struct hash *at)
{
    sqlite3_stmt *st = db_stmt(db, DB_CHILD_PARENT);
    enum err e;

    if (has_at)
        db_bind_hash(st, 1, at);
    else
        sqlite3_bind_blob(st, 1, "", 0, SQLITE_STATIC);
    e = db_find(db, st);
    if (e != ERR_OK)
        return e;
    e = sqlite3_column_type(st, 0) == SQLITE_NULL ? ERR_NOT_FOUND
                                                  : db_column_hash(st, 0, at);
    sqlite3_reset(st);
    return e;
}

static enum err list_collections(struct list_request *r, struct db *db)
{
    struct hash at = r->q.after;
    enum err e = next_collection(db, r->q.has_after, &at);

    while (e == ERR_OK && r->len < r->q.limit) {
        struct store_item *item = &r->items[r->len];
        struct row row;

        /* A folder that is stored only as a part of another one is not listed. */
        e = row_get(db, &at, &row);
        if (e == ERR_OK)
            e = row.owner != ROW_DOCS ? item_read(db, &at, item)
                                      : ERR_NOT_FOUND;
        if (e == ERR_OK && item->complete) {
            r->len++;
        } else if (e == ERR_OK) {
            free(item->tags);
            free(item->names);
        } else if (e != ERR_NOT_FOUND) { /* a tag may come before its blob */
            return e;
        }
        e = next_collection(db, true, &at);
    }
    r->more = e == ERR_OK;
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static bool is_query_valid(const struct store_query *q)
{
    return q->limit >= 1 && q->limit <= PAGE_MAX && q->state <= STORE_PARTIAL &&
           (q->tag == NULL || tag_is_valid(q->tag));
}

static enum err list_blobs(struct db *db, void *arg)
{
    struct list_request *r = arg;

    if (r->q.limit == 0)
        return ERR_INVALID;
    r->items = calloc(r->q.limit, sizeof *r->items);
    if (r->items == NULL)
        return ERR_NOMEM;
    if (r->q.collections)
        return list_collections(r, db);
    return r->tag[0] != '\0' ? list_tagged(r, db) : list_all(r, db);
}

void store_list(struct store *s, const struct store_query *q,
                store_list_fn *done, void *arg)
{
    struct list_request r = {.store = s, .q = *q, .done = done, .arg = arg};

    if (!is_query_valid(q))
        r.q.limit = 0;
    else if (q->tag != NULL)
        tag_copy_name(r.tag, q->tag);
    store_step_copy(s, STORE_READ, list_blobs, answer_list, &r, sizeof r);
}

static enum err stat_blob(struct db *db, void *arg)
{
    struct list_request *r = arg;

    r->items = calloc(1, sizeof *r->items);
    return r->items != NULL ? read_one(r, db, &r->hash) : ERR_NOMEM;
}

void store_stat(struct store *s, const struct hash *h, store_list_fn *done,
                void *arg)
{
    struct list_request r = {.store = s, .hash = *h, .done = done, .arg = arg};

    store_step_copy(s, STORE_READ, stat_blob, answer_list, &r, sizeof r);
}
