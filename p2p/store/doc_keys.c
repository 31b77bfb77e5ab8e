/* Entries by key: the newest of a key, lists, and entries above and below a key.
 *
 * For each key the index has the newest entry of all authors first. The entries
 * themselves are read only when they are passed to the caller. */
#include "store/doc_int.h"

/* If more entries of one key have the same newest timestamp, only those of the lowest
 * authors are compared by their hashes. */
#define TIES_MAX 1000

/* ---- the newest of a key ----------------------------------------------------*/

struct best {
    bool is_there;
    struct node_id author;
    struct doc_version version;
};

static enum err compare_best(const struct doc_entry *e, void *arg)
{
    struct best *best = arg;
    struct doc_version version = doc_entry_version(e);

    if (!best->is_there || doc_version_compare(&version, &best->version) > 0)
        *best = (struct best){true, e->author, version};
    return ERR_OK;
}

/* ERR_NOT_FOUND */
static enum err find_newest(struct db *db, int64_t doc, struct slice key,
                            struct node_id *out)
{
    sqlite3_stmt *st = db_stmt(db, DB_KEY_GET);
    struct best best = {0};
    struct node_id author;
    uint64_t timestamp = 0;
    size_t n = 0;
    enum err e = ERR_OK;

    sqlite3_bind_int64(st, 1, doc);
    place_bind_bytes(st, 2, key);
    while (n < TIES_MAX && db_next(db, st, &e)) {
        if (n > 0 && db_column_u64(st, 0) != timestamp)
            break;
        timestamp = db_column_u64(st, 0);
        n++;
        e = place_column_id(st, 1, &author);
        if (e == ERR_OK)
            e = db_named(
                doc_entry_give(db, doc, &author, key, compare_best, &best));
        if (e != ERR_OK)
            break;
    }
    sqlite3_reset(st);
    *out = best.author;
    return e == ERR_OK && !best.is_there ? ERR_NOT_FOUND : e;
}

enum err doc_newest(struct db *db, int64_t doc, struct slice key,
                    const struct node_id *author, doc_walk_fn *fn, void *arg)
{
    struct node_id newest;
    enum err e;

    if (author != NULL)
        return doc_entry_give(db, doc, author, key, fn, arg);
    e = find_newest(db, doc, key, &newest);
    return e == ERR_OK
               ? db_named(doc_entry_give(db, doc, &newest, key, fn, arg))
               : e;
}

static enum err copy_hash(const struct doc_entry *e, void *arg)
{
    *(struct hash *)arg = e->hash;
    return ERR_OK;
}

enum err doc_is_superseded(struct db *db, int64_t doc, struct slice key,
                           const struct hash *h, bool *out)
{
    struct hash newest = *h;
    enum err e = doc_newest(db, doc, key, NULL, copy_hash, &newest);

    *out = !hash_equal(h, &newest);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

enum err doc_key_date(struct db *db, int64_t doc, struct slice key,
                      uint64_t *newest, bool *is_shared)
{
    sqlite3_stmt *st = db_stmt(db, DB_KEY_GET);
    bool has_more;
    enum err e;

    *newest = 0;
    sqlite3_bind_int64(st, 1, doc);
    place_bind_bytes(st, 2, key);
    has_more = db_next(db, st, &e);
    if (has_more)
        *newest = db_column_u64(st, 0);
    if (is_shared != NULL)
        *is_shared = has_more && db_next(db, st, &e);
    sqlite3_reset(st);
    return e;
}

enum err doc_is_current(struct db *db, int64_t doc, const struct doc_entry *e,
                        bool *out)
{
    uint64_t newest;
    bool is_shared, has_lost_tie = false;
    enum err err = doc_key_date(db, doc, e->key, &newest, &is_shared);

    if (err == ERR_OK && is_shared && newest == e->timestamp)
        err = doc_is_superseded(db, doc, e->key, &e->hash, &has_lost_tie);
    *out = err == ERR_OK && newest == e->timestamp && !has_lost_tie;
    return err;
}

static enum err copy_entry(const struct doc_entry *e, void *arg)
{
    *(struct doc_entry *)arg = *e;
    return ERR_OK;
}

enum err doc_walk_keys(struct db *db, int64_t doc, struct slice from,
                       doc_walk_fn *fn, void *arg)
{
    sqlite3_stmt *st = db_stmt(db, DB_KEY_WALK);
    enum err e = ERR_OK;

    sqlite3_bind_int64(st, 1, doc);
    place_bind_bytes(st, 2, from);
    while (e == ERR_OK && db_next(db, st, &e)) {
        const struct slice key = place_column(st, 0);
        struct doc_entry entry;
        struct node_id author;

        e = place_column_id(st, 2, &author);
        if (e == ERR_OK)
            e = db_named(
                doc_entry_give(db, doc, &author, key, copy_entry, &entry));
        entry.key = key;
        if (e == ERR_OK)
            e = fn(&entry, arg);
    }
    sqlite3_reset(st);
    return e;
}

/* ---- listing ------------------------------------------------------------------*/

struct key_listing {
    struct db *db;
    int64_t doc;
    const struct doc_query *q;
    doc_walk_fn *fn;
    void *arg;
    struct buf *key; /* current key, and the one to continue after */
    bool has_key;
    struct node_id author; /* of the newest entry of the key */
    uint64_t timestamp;
    bool is_tied;   /* with another author's */
    bool is_behind; /* the last key did not begin with the prefix */
    bool is_over;   /* no row from here on is to be listed */
    size_t found, looks;
};

static enum err give_entry(const struct doc_entry *e, void *arg)
{
    struct key_listing *l = arg;

    if ((e->size == 0 && !l->q->has_deleted) || e->timestamp < l->q->since)
        return ERR_OK;
    l->found++;
    return l->fn(e, l->arg);
}

/* All rows of the key have been read. */
static enum err end_key(struct key_listing *l)
{
    struct slice key = place_of(l->key);
    enum err e = ERR_OK;

    if (!l->has_key || l->timestamp < l->q->since)
        return ERR_OK;
    if (l->is_tied)
        e = find_newest(l->db, l->doc, key, &l->author);
    if (e == ERR_OK)
        e = doc_entry_give(l->db, l->doc, &l->author, key, give_entry, l);
    return db_named(e);
}

static enum err begin_key(struct key_listing *l, sqlite3_stmt *st,
                          struct slice key)
{
    enum err e;

    l->has_key = true;
    l->is_tied = false;
    l->timestamp = db_column_u64(st, 1);
    e = place_column_id(st, 2, &l->author);
    return e == ERR_OK ? place_copy(l->key, key) : e;
}

static bool is_full(const struct key_listing *l)
{
    return l->found >= l->q->limit || l->looks >= l->q->max_looks;
}

/* The first key without the prefix ends the listing, after one more row: if that row has
 * the prefix, this key is damaged, and list_row() finds it out of order. */
static enum err end_prefix(struct key_listing *l, struct slice key)
{
    enum err e = end_key(l);

    l->has_key = false;
    l->is_over = l->is_behind;
    l->is_behind = true;
    return e == ERR_OK ? place_copy(l->key, key) : e;
}

/* Another author has the key, too. */
static enum err add_tie(struct key_listing *l, sqlite3_stmt *st)
{
    struct node_id author;

    if (place_column_id(st, 2, &author) != ERR_OK ||
        node_id_equal(&author, &l->author))
        return ERR_CORRUPT;
    l->is_tied = l->is_tied || db_column_u64(st, 1) == l->timestamp;
    return ERR_OK;
}

/* The first row of each key is listed; the others are as old or older. */
static enum err list_row(struct key_listing *l, sqlite3_stmt *st, bool *more)
{
    struct slice key = place_column(st, 0);
    int order = l->looks > 0 ? place_compare(key, place_of(l->key)) : 1;
    enum err e;

    if (order < 0)
        return ERR_CORRUPT;
    l->looks++;
    if (!place_begins_with(key, l->q->prefix))
        return end_prefix(l, key);
    if (l->has_key && order == 0) {
        e = add_tie(l, st);
        if (e != ERR_OK)
            return e;
        if (l->looks < l->q->max_looks)
            return ERR_OK;
    }
    e = end_key(l);
    l->has_key = false;
    *more = e == ERR_OK && is_full(l);
    l->is_over = *more;
    return e == ERR_OK && !*more ? begin_key(l, st, key) : e;
}

static enum err list_all(struct key_listing *l, struct slice start, bool *more)
{
    sqlite3_stmt *st = db_stmt(l->db, DB_KEY_WALK);
    enum err e;

    sqlite3_bind_int64(st, 1, l->doc);
    place_bind_bytes(st, 2, start);
    while (db_next(l->db, st, &e)) {
        e = list_row(l, st, more);
        if (e != ERR_OK || l->is_over)
            break;
    }
    sqlite3_reset(st);
    return e == ERR_OK ? end_key(l) : e;
}

static enum err list_author(struct key_listing *l, struct slice start,
                            bool *more)
{
    struct buf *place = &l->db->docs->other;
    enum err e = place_set(place, l->q->author, start);
    struct doc_entry row;
    sqlite3_stmt *st;

    if (e != ERR_OK)
        return e;
    st = doc_entry_stmt(l->db, DB_ENTRY_WALK, l->doc, place_of(place));
    while (db_next(l->db, st, &e)) {
        e = doc_entry_read(st, true, &row);
        if (e != ERR_OK || !node_id_equal(&row.author, l->q->author) ||
            !place_begins_with(row.key, l->q->prefix))
            break;
        *more = is_full(l);
        if (*more)
            break;
        l->looks++;
        e = place_copy(l->key, row.key);
        if (e == ERR_OK)
            e = give_entry(&row, l);
        if (e != ERR_OK)
            break;
    }
    sqlite3_reset(st);
    return e;
}

/* Update `best`, whose key is l->key, with the author's first entry from `start` on. */
static enum err merge_author(struct key_listing *l,
                             const struct node_id *author, struct slice start,
                             struct best *best)
{
    struct buf *place = &l->db->docs->other;
    enum err e = place_set(place, author, start);
    struct doc_entry row;
    sqlite3_stmt *st;

    if (e != ERR_OK)
        return e;
    l->looks++;
    st = doc_entry_stmt(l->db, DB_ENTRY_SCAN, l->doc, place_of(place));
    e = db_find(l->db, st);
    if (e == ERR_OK)
        e = doc_entry_read(st, false, &row);
    if (e == ERR_OK && node_id_equal(&row.author, author) &&
        place_begins_with(row.key, l->q->prefix)) {
        int order =
            best->is_there ? place_compare(row.key, place_of(l->key)) : -1;

        if (order < 0) {
            *best = (struct best){true, row.author, doc_entry_version(&row)};
            e = place_copy(l->key, row.key);
        } else if (order == 0) {
            e = compare_best(&row, best);
        }
    }
    sqlite3_reset(st);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* List the newest entry of each key among the author and its aliases. Advances `start`. */
static enum err list_aliased(struct key_listing *l, struct buf *start,
                             bool *more)
{
    enum err e = ERR_OK;

    while (e == ERR_OK && !*more) {
        struct best best = {0};

        e = merge_author(l, l->q->author, place_of(start), &best);
        for (size_t i = 0; i < l->q->aliases_len && e == ERR_OK; i++)
            e = merge_author(l, &l->q->aliases[i], place_of(start), &best);
        if (e != ERR_OK || !best.is_there)
            break;
        e = db_named(doc_entry_give(l->db, l->doc, &best.author,
                                    place_of(l->key), give_entry, l));
        if (e == ERR_OK)
            e = place_copy(start, place_of(l->key));
        if (e == ERR_OK)
            e = buf_add_u8(start, 0);
        *more = is_full(l);
    }
    return e;
}

/* The first key that may be listed. */
static enum err find_start(const struct doc_query *q, struct buf *out)
{
    enum err e;

    if (!q->has_after || place_compare(q->after, q->prefix) < 0)
        return place_copy(out, q->prefix);
    e = place_copy(out, q->after);
    return e == ERR_OK ? buf_add_u8(out, 0) : e;
}

enum err doc_list(struct db *db, int64_t doc, const struct doc_query *q,
                  doc_walk_fn *fn, void *arg, struct buf *next, bool *more)
{
    struct key_listing l = {
        .db = db, .doc = doc, .q = q, .fn = fn, .arg = arg, .key = next};
    struct buf *start = &db->docs->place;
    enum err e = find_start(q, start);

    *more = false;
    if (e != ERR_OK)
        return e;
    if (q->author != NULL && q->aliases_len > 0)
        return list_aliased(&l, start, more);
    return q->author != NULL ? list_author(&l, place_of(start), more)
                             : list_all(&l, place_of(start), more);
}

/* The least string after all keys that begin with `prefix`. */
static enum err find_prefix_end(struct slice prefix, struct buf *out)
{
    enum err e;

    while (prefix.len > 0 && prefix.ptr[prefix.len - 1] == 0xff)
        prefix.len--;
    e = place_copy(out, prefix);
    if (e == ERR_OK && prefix.len > 0)
        out->ptr[out->len - 1]++;
    /* Such a prefix has no successor, so exceed the greatest possible key. */
    while (e == ERR_OK && prefix.len == 0 && out->len <= DOC_KEY_MAX)
        e = buf_add_u8(out, 0xff);
    return e;
}

enum err doc_previous_key(struct db *db, int64_t doc, struct slice prefix,
                          struct buf *key)
{
    enum err e = key->len == 0 ? find_prefix_end(prefix, key) : ERR_OK;
    sqlite3_stmt *st;

    if (e != ERR_OK)
        return e;
    st = db_stmt(db, DB_KEY_BEFORE);
    sqlite3_bind_int64(st, 1, doc);
    place_bind_bytes(st, 2, place_of(key));
    e = db_find(db, st);
    if (e == ERR_OK) {
        struct slice found = place_column(st, 0);

        if (place_compare(found, place_of(key)) >= 0)
            e = ERR_CORRUPT;
        else if (found.len > prefix.len && place_begins_with(found, prefix))
            e = place_copy(key, found);
        else
            e = ERR_NOT_FOUND;
    }
    sqlite3_reset(st);
    return e;
}

/* ---- the same author above and below ----------------------------------------------*/

enum err doc_above(struct db *db, int64_t doc, const struct node_id *author,
                   struct slice key, uint64_t *newest)
{
    struct buf *place = &db->docs->place;
    enum err e = place_set(place, author, key);
    struct doc_ruler ruler;

    if (e == ERR_OK)
        e = doc_rule_find(db, doc, place_of(place), &ruler);
    if (e == ERR_OK)
        *newest = ruler.len > 0 ? ruler.version.timestamp : 0;
    return e;
}

/* Nothing is at db->docs->place or below it, and `next` comes after it. */
static enum err note_vacancy(struct db *db, int64_t doc,
                             const struct doc_entry *next)
{
    struct doc_vacancy *v = &db->docs->vacancy;
    enum err e = place_copy(&v->place, place_of(&db->docs->place));

    if (e == ERR_OK)
        e = place_set(&v->after, &next->author, next->key);
    v->is_known = e == ERR_OK;
    v->doc = doc;
    return e;
}

enum err doc_below(struct db *db, int64_t doc, const struct node_id *author,
                   struct slice key, doc_walk_fn *fn, void *arg)
{
    struct buf *place = &db->docs->place;
    enum err e = place_set(place, author, key);
    struct doc_entry row = {0};
    bool is_vacant = true;
    sqlite3_stmt *st;

    if (e != ERR_OK || doc_gap_covers(&db->docs->gap, doc, place_of(place)))
        return e;
    st = doc_entry_stmt(db, DB_ENTRY_SCAN, doc, place_of(place));
    while (db_next(db, st, &e)) {
        e = doc_entry_read(st, false, &row);
        if (e != ERR_OK || !node_id_equal(&row.author, author) ||
            !place_begins_with(row.key, key)) {
            if (e == ERR_OK && is_vacant)
                e = note_vacancy(db, doc, &row);
            break;
        }
        is_vacant = false;
        if (row.key.len > key.len)
            e = fn(&row, arg);
        if (e != ERR_OK)
            break;
    }
    sqlite3_reset(st);
    return e;
}
