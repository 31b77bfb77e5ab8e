/* Entries of documents: storing and removing them, and the contents that come
 * with them.
 *
 *     the ruler of the place is as new or newer -> nothing changes
 *     else older entries below the place are removed
 *          -> sums, head, reference and row are written */
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/tree.h"
#include "store/blob_int.h"
#include "store/doc_changes.h"
#include "store/doc_int.h"

/* ---- places --------------------------------------------------------------*/

enum err place_set(struct buf *out, const struct node_id *author,
                   struct slice key)
{
    enum err e;

    out->len = 0;
    e = buf_reserve(out, NODE_ID_LEN + key.len);
    if (e == ERR_OK)
        e = buf_add(out, author->b, NODE_ID_LEN);
    return e == ERR_OK && key.len > 0 ? buf_add(out, key.ptr, key.len) : e;
}

enum err place_copy(struct buf *out, struct slice place)
{
    out->len = 0;
    return place.len > 0 ? buf_add(out, place.ptr, place.len) : ERR_OK;
}

struct slice place_of(const struct buf *b)
{
    return (struct slice){b->ptr, b->len};
}

/* The part after the author. */
static struct slice place_key(struct slice place)
{
    if (place.len <= NODE_ID_LEN)
        return (struct slice){NULL, 0};
    return (struct slice){place.ptr + NODE_ID_LEN, place.len - NODE_ID_LEN};
}

int place_compare(struct slice a, struct slice b)
{
    return slice_compare(a, b);
}

int place_compare_entry(const struct node_id *author, struct slice key,
                        struct slice place)
{
    struct slice whole = {author->b, NODE_ID_LEN}, start = place;
    int diff;

    if (start.len > NODE_ID_LEN)
        start.len = NODE_ID_LEN;
    diff = place_compare(whole, start);
    return diff != 0 ? diff : place_compare(key, place_key(place));
}

bool place_begins_with(struct slice place, struct slice start)
{
    if (start.len == 0)
        return true;
    return place.len >= start.len && place.ptr != NULL &&
           memcmp(place.ptr, start.ptr, start.len) == 0;
}

size_t place_common(struct slice a, struct slice b)
{
    size_t len = a.len < b.len ? a.len : b.len, n = 0;

    while (n < len && a.ptr[n] == b.ptr[n])
        n++;
    return n;
}

void place_bind_bytes(sqlite3_stmt *st, int at, struct slice bytes)
{
    /* A null pointer would bind NULL, not the empty value. */
    sqlite3_bind_blob(st, at, bytes.len > 0 ? (const void *)bytes.ptr : "",
                      (int)bytes.len, SQLITE_STATIC);
}

void place_bind(sqlite3_stmt *st, int at, struct slice place)
{
    struct slice author = place;

    if (author.len > NODE_ID_LEN)
        author.len = NODE_ID_LEN;
    place_bind_bytes(st, at, author);
    place_bind_bytes(st, at + 1, place_key(place));
}

struct slice place_column(sqlite3_stmt *st, int at)
{
    const void *bytes = sqlite3_column_blob(st, at);
    int len = sqlite3_column_bytes(st, at);

    return (struct slice){bytes, bytes != NULL ? (size_t)len : 0};
}

/* Exactly `len` bytes, or nothing. */
static bool read_bytes(sqlite3_stmt *st, int at, void *out, size_t len)
{
    struct slice bytes = place_column(st, at);

    if (bytes.len != len)
        return false;
    memcpy(out, bytes.ptr, len);
    return true;
}

enum err place_column_id(sqlite3_stmt *st, int at, struct node_id *out)
{
    return read_bytes(st, at, out->b, NODE_ID_LEN) ? ERR_OK : ERR_CORRUPT;
}

/* ---- rows of entries -------------------------------------------------------*/

int doc_version_compare(const struct doc_version *a,
                        const struct doc_version *b)
{
    if (a->timestamp != b->timestamp)
        return a->timestamp < b->timestamp ? -1 : 1;
    return hash_compare(&a->hash, &b->hash);
}

struct doc_version doc_entry_version(const struct doc_entry *e)
{
    return (struct doc_version){e->timestamp, e->hash, e->size == 0};
}

int doc_entry_compare(const struct doc_entry *a, const struct doc_entry *b)
{
    struct doc_version x = doc_entry_version(a), y = doc_entry_version(b);

    return doc_version_compare(&x, &y);
}

bool doc_entry_is_intact(const struct doc_entry *e, const struct node_id *doc)
{
    const uint64_t timestamp = htobe64(e->timestamp);
    const struct slice parts[] = {
        {doc->b, NODE_ID_LEN},
        {e->author.b, NODE_ID_LEN},
        e->key,
        {(const uint8_t *)&timestamp, sizeof timestamp},
        {e->hash.b, HASH_SIZE}};
    struct hasher hasher;
    struct hash mark;

    hasher_init(&hasher, NULL, NULL);
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        if (parts[i].len > 0 &&
            hasher_feed(&hasher, parts[i].ptr, parts[i].len) != ERR_OK)
            return false;
    return hasher_finish(&hasher, &mark) == ERR_OK &&
           hash_equal(&mark, &e->mark);
}

enum err doc_entry_read(sqlite3_stmt *st, bool with_sigs, struct doc_entry *out)
{
    int64_t timestamp = sqlite3_column_int64(st, 2);
    bool is_sound = timestamp >= 0 &&
                    read_bytes(st, 0, out->author.b, NODE_ID_LEN) &&
                    read_bytes(st, 4, out->hash.b, HASH_SIZE) &&
                    read_bytes(st, 5, out->mark.b, HASH_SIZE);

    if (is_sound && with_sigs)
        is_sound = read_bytes(st, 6, out->author_sig, KEY_SIG_LEN) &&
                   read_bytes(st, 7, out->doc_sig, KEY_SIG_LEN);
    out->key = place_column(st, 1);
    out->size = (uint64_t)sqlite3_column_int64(st, 3);
    out->timestamp = (uint64_t)timestamp;
    return is_sound && out->key.len <= DOC_KEY_MAX ? ERR_OK : ERR_CORRUPT;
}

sqlite3_stmt *doc_entry_stmt(struct db *db, enum db_statement which,
                             int64_t doc, struct slice place)
{
    sqlite3_stmt *st = db_stmt(db, which);

    sqlite3_bind_int64(st, 1, doc);
    place_bind(st, 2, place);
    return st;
}

enum err doc_entry_give(struct db *db, int64_t doc,
                        const struct node_id *author, struct slice key,
                        doc_walk_fn *fn, void *arg)
{
    sqlite3_stmt *st = db_stmt(db, DB_ENTRY_GET);
    struct doc_entry entry;
    enum err e;

    sqlite3_bind_int64(st, 1, doc);
    place_bind_bytes(st, 2, (struct slice){author->b, NODE_ID_LEN});
    place_bind_bytes(st, 3, key);
    e = db_find(db, st);
    if (e == ERR_OK)
        e = doc_entry_read(st, true, &entry);
    if (e == ERR_OK)
        e = fn(&entry, arg);
    sqlite3_reset(st);
    return e;
}

/* Remove a row and all that depends on it, but not the gap. */
static enum err remove_entry(struct db *db, int64_t doc,
                             const struct doc_entry *e)
{
    struct buf *other = &db->docs->other;
    enum err err = place_set(other, &e->author, e->key);

    db->docs->vacancy.is_known = false;
    if (err == ERR_OK)
        err = doc_sums_remove(db, doc, place_of(other), e);
    if (err == ERR_OK && e->size > 0)
        err = refs_remove(db, &e->hash);
    if (err == ERR_OK)
        err = doc_changes_note_removed(db, doc, e);
    if (err == ERR_OK)
        err = db_done(
            db, doc_entry_stmt(db, DB_ENTRY_DELETE, doc, place_of(other)));
    if (err != ERR_OK)
        return err;
    /* e->key pointed into the deleted row. */
    return doc_changes_note_uncovered(
        db, doc, (struct slice){other->ptr + NODE_ID_LEN, e->key.len},
        e->timestamp);
}

/* ---- contents -----------------------------------------------------------------
 *
 * Content is written without the blob's gate, in one step on the store thread: an
 * add or a lookup of the same blob finds the row at its turn. Only if a row said
 * "partial" can there be an open handle without the content; it gets the content
 * after the commit, by way of the gate (doc.c). */

enum err doc_has_content(struct db *db, const struct hash *h, bool *out)
{
    struct row row;
    enum err e = ERR_OK;

    *out = hash_equal(h, &HASH_EMPTY);
    if (!*out) {
        e = row_get(db, h, &row);
        *out = e == ERR_OK && row.state != ROW_PARTIAL;
    }
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

enum err doc_get_content(struct db *db, const struct hash *h, size_t len,
                         struct buf *out)
{
    struct hash found;
    struct row row;
    enum err e = row_get(db, h, &row);

    if (e == ERR_OK && row.content == 0)
        e = ERR_NOT_FOUND;
    if (e == ERR_OK)
        e = buf_reserve(out, len);
    if (e == ERR_OK)
        e = row_get_content(db, row.content, out->ptr + out->len, len);
    if (e != ERR_OK)
        return e;
    hash_bytes(out->ptr + out->len, len, &found);
    if (!hash_equal(&found, h))
        return ERR_NOT_FOUND;
    out->len += len;
    return ERR_OK;
}

enum err doc_is_named(struct db *db, const struct hash *h, bool *out)
{
    return refs_find(db, h, out);
}

/* Is the content of an entry held? Content that was put for it is now named. */
static enum err name_content(struct db *db, const struct doc_entry *e,
                             bool owns_content, bool *is_held)
{
    *is_held = true;
    if (e->size == 0)
        return ERR_OK;
    if (!owns_content) {
        enum err err = refs_keep(db, &e->hash);

        if (err != ERR_OK)
            return err;
    }
    if (map_remove(&db->docs->fresh, &e->hash) != NULL)
        return ERR_OK;
    return doc_has_content(db, &e->hash, is_held);
}

static enum err note_fill(struct doc_work *w, const struct small *sm)
{
    struct doc_fill *fill = malloc(sizeof *fill + sm->len);

    if (fill == NULL)
        return ERR_NOMEM;
    fill->hash = sm->hash;
    fill->len = sm->len;
    memcpy(fill->bytes, sm->bytes, sm->len);
    fill->next = w->fills;
    w->fills = fill;
    return ERR_OK;
}

enum err doc_put_content(struct db *db, const struct hash *h, const void *bytes,
                         size_t len, bool is_system)
{
    struct doc_work *w = db->docs;
    struct small sm = {.hash = *h,
                       .bytes = bytes,
                       .len = len,
                       .owner = ROW_DOCS,
                       .is_value = true,
                       .is_system = is_system};
    enum err e;

    if (len == 0)
        return ERR_OK;
    if (len > STORE_INLINE_MAX)
        return ERR_TOO_LARGE;
    e = refs_claim(db, h, &sm.owner);
    if (e == ERR_OK)
        e = small_put_row(db, &sm);
    if (e == ERR_OK && sm.change == ROW_MADE)
        e = map_set(&w->fresh, h, w);
    if (e == ERR_OK && sm.change == ROW_FILLED)
        e = note_fill(w, &sm);
    if (e != ERR_OK)
        w->err = e;
    return e;
}

enum err doc_content_settle(struct db *db)
{
    struct map *fresh = &db->docs->fresh;
    const void *h;
    enum err e = ERR_OK;
    size_t it = 0;

    while (e == ERR_OK && map_next(fresh, &it, &h) != NULL) {
        bool is_named;

        e = refs_find(db, h, &is_named);
        if (e == ERR_OK && !is_named)
            e = refs_doubt(db, h);
    }
    return e;
}

/* ---- the ruler of a place -----------------------------------------------------
 *
 * Rule 6.2 of the protocol: an entry governs all keys of its author that begin
 * with its own. If the key of one stored entry begins with that of another, the
 * longer one is newer: else it would have been removed, or never stored. So of
 * all entries that govern a key the longest is the newest, and it alone decides.
 *
 * The search begins at the greatest key that is not greater than the given one.
 * Either that key is a beginning of the given one, or the ruler is no longer than
 * the common part of the two; then the search continues from that part.
 *
 * Of the entry that was stored before, the ruler is known (struct doc_gap). It also
 * rules a later place if it is no longer than the common part of both. Only a longer
 * ruler has to be searched for, and none if no entry is between the two places. */

static enum err read_version(sqlite3_stmt *st, int at, struct doc_version *out)
{
    int64_t timestamp = sqlite3_column_int64(st, at);

    if (timestamp < 0)
        return ERR_CORRUPT;
    out->timestamp = (uint64_t)timestamp;
    out->is_tombstone = sqlite3_column_int64(st, at + 1) == 0;
    return db_column_hash(st, at + 2, &out->hash);
}

/* One lookup: either it finds the ruler, or it sets *len to the greatest length
 * that is still possible; 0: the search is over. */
static enum err search_before(struct db *db, int64_t doc, struct slice place,
                              size_t *len, struct doc_ruler *out)
{
    sqlite3_stmt *st = doc_entry_stmt(db, DB_ENTRY_BEFORE, doc,
                                      (struct slice){place.ptr, *len});
    struct slice key, ours = place_key(place);
    enum err e = db_find(db, st);

    if (e == ERR_NOT_FOUND) {
        *len = 0;
        return ERR_OK;
    }
    if (e != ERR_OK)
        return e;
    key = place_column(st, 0);
    if (place_begins_with(ours, key)) {
        out->len = NODE_ID_LEN + key.len;
        e = read_version(st, 1, &out->version);
        *len = 0;
    } else {
        *len = NODE_ID_LEN + place_common(ours, key);
    }
    sqlite3_reset(st);
    return e;
}

/* A ruler of at most `len` bytes. The search ends when it can have no more than
 * `enough` bytes. */
static enum err search_ruler(struct db *db, int64_t doc, struct slice place,
                             size_t len, size_t enough, struct doc_ruler *out)
{
    enum err e = ERR_OK;

    out->len = 0;
    while (len >= NODE_ID_LEN && len > enough && e == ERR_OK)
        e = search_before(db, doc, place, &len, out);
    return e;
}

static bool is_after_last(const struct doc_gap *gap, int64_t doc,
                          struct slice place)
{
    return gap->is_known && gap->doc == doc &&
           place_compare(place_of(&gap->before), place) < 0;
}

static bool is_in_gap(const struct doc_gap *gap, int64_t doc,
                      struct slice place)
{
    return is_after_last(gap, doc, place) &&
           (!gap->has_after || place_compare(place, place_of(&gap->after)) < 0);
}

bool doc_gap_covers(const struct doc_gap *gap, int64_t doc, struct slice place)
{
    return is_in_gap(gap, doc, place) &&
           !(gap->has_after && place_begins_with(place_of(&gap->after), place));
}

enum err doc_rule_find(struct db *db, int64_t doc, struct slice place,
                       struct doc_ruler *out)
{
    struct doc_gap *gap = &db->docs->gap;
    bool is_after = is_after_last(gap, doc, place);
    size_t common = is_after ? place_common(place_of(&gap->before), place) : 0;

    if (!is_in_gap(gap, doc, place)) {
        enum err e = search_ruler(db, doc, place, place.len, common, out);

        if (e != ERR_OK || out->len > 0 || !is_after)
            return e;
    }
    if (common == gap->before.len)
        *out = (struct doc_ruler){common, gap->version};
    else if (gap->ruler.len <= common)
        *out = gap->ruler;
    else
        return search_ruler(db, doc, place, common, 0, out);
    return ERR_OK;
}

/* `e` is stored now; `ruler` is what doc_rule_find() gave. */
static enum err note_gap(struct db *db, int64_t doc, struct slice place,
                         const struct doc_entry *e,
                         const struct doc_ruler *ruler)
{
    struct doc_gap *gap = &db->docs->gap;

    db->docs->vacancy.is_known = false;
    gap->is_known = true;
    gap->doc = doc;
    gap->version = doc_entry_version(e);
    gap->ruler = *ruler;
    /* The entry that it replaced had a ruler too, which was not searched for. */
    if (ruler->len == place.len)
        gap->ruler.len = SIZE_MAX;
    return place_copy(&gap->before, place);
}

/* ---- what a new entry displaces -----------------------------------------------
 *
 * It displaces the older entries of its author whose keys begin with its own.
 * Mostly there are none, or few. But a writer can store a million entries, and
 * then again and again one entry above them that is older than all of them. If
 * each time all of them were read, every other request would wait. So after
 * STAY_MAX entries that stay, only those buckets are read that may have an entry so
 * old (doc_sums.oldest). That entry may have been removed since; then the scan
 * corrects doc_sums.oldest. */
#define STAY_MAX 64

struct clearing {
    struct db *db;
    int64_t doc;
    const struct doc_entry *e;
    size_t max;      /* entries to remove */
    size_t removed;  /* so far */
    size_t stayed;   /* in the last scan */
    uint64_t oldest; /* of those */
    bool is_over;    /* all have been read */
};

/* The first entry after the new one that is not removed. */
static enum err note_after(struct doc_gap *gap, const struct doc_entry *row)
{
    if (gap->has_after)
        return ERR_OK;
    gap->has_after = true;
    return place_set(&gap->after, &row->author, row->key);
}

static enum err clear_row(struct clearing *c, const struct doc_entry *row)
{
    if (doc_entry_compare(row, c->e) <= 0) {
        c->removed++;
        return remove_entry(c->db, c->doc, row);
    }
    c->stayed++;
    if (row->timestamp < c->oldest)
        c->oldest = row->timestamp;
    return note_after(&c->db->docs->gap, row);
}

/* Scan from a place on, up to `end` if that is not NULL, until `stay_max` entries
 * have stayed. */
static enum err clear_range(struct clearing *c, struct slice from,
                            const struct slice *end, size_t stay_max)
{
    sqlite3_stmt *st = doc_entry_stmt(c->db, DB_ENTRY_SCAN, c->doc, from);
    struct doc_entry row;
    enum err e = ERR_OK;

    c->stayed = 0;
    c->oldest = UINT64_MAX;
    while (c->stayed < stay_max && c->removed < c->max) {
        if (!db_next(c->db, st, &e)) {
            c->is_over = e == ERR_OK;
            break;
        }
        e = doc_entry_read(st, false, &row);
        if (e == ERR_OK && (!node_id_equal(&row.author, &c->e->author) ||
                            !place_begins_with(row.key, c->e->key))) {
            c->is_over = true;
            e = note_after(&c->db->docs->gap, &row);
            break;
        }
        if (e != ERR_OK ||
            (end != NULL &&
             place_compare_entry(&row.author, row.key, *end) >= 0))
            break;
        e = clear_row(c, &row);
        if (e != ERR_OK)
            break;
    }
    sqlite3_reset(st);
    return e;
}

/* The rest of the bucket that `at` is in; `at` moves to its end. */
static enum err clear_bucket(struct clearing *c, struct buf *at)
{
    struct buf *end = &c->db->docs->end;
    bool has_end;
    enum err e = doc_sums_end(c->db, c->doc, place_of(at), end, &has_end);
    struct slice until = place_of(end);

    if (e == ERR_OK)
        e = clear_range(c, place_of(at), has_end ? &until : NULL, SIZE_MAX);
    if (e == ERR_OK && c->removed < c->max && !c->is_over)
        doc_sums_set_oldest(c->db, place_of(at), c->oldest);
    return e == ERR_OK ? place_copy(at, until) : e;
}

static enum err clear_buckets(struct clearing *c, struct slice place)
{
    struct buf *at = &c->db->docs->at;
    enum err e = place_copy(at, place);

    while (e == ERR_OK && !c->is_over && c->removed < c->max) {
        e = clear_bucket(c, at);
        if (e == ERR_OK && !c->is_over)
            e = doc_sums_find_old(c->db, c->doc, at, c->e->timestamp);
        if (e == ERR_NOT_FOUND ||
            (e == ERR_OK && !place_begins_with(place_of(at), place))) {
            c->is_over = true;
            e = ERR_OK;
        }
    }
    return e;
}

static enum err clear_all(struct clearing *c, struct slice place)
{
    enum err e;

    c->db->docs->gap.has_after = false;
    e = clear_range(c, place, NULL, STAY_MAX);
    return e == ERR_OK ? clear_buckets(c, place) : e;
}

/* Nothing is at `place` or below it, as doc_below() has found. */
static bool is_vacant(const struct doc_vacancy *v, int64_t doc,
                      struct slice place)
{
    return v->is_known && v->doc == doc &&
           place_compare(place_of(&v->place), place) == 0;
}

/* Remove what `e`, which is to be at `place`, displaces. */
static enum err clear_place(struct db *db, int64_t doc, struct slice place,
                            const struct doc_entry *e, size_t *removed)
{
    const struct doc_vacancy *v = &db->docs->vacancy;
    struct doc_gap *gap = &db->docs->gap;
    struct clearing c = {.db = db, .doc = doc, .e = e, .max = SIZE_MAX};
    enum err err = ERR_OK;

    if (is_vacant(v, doc, place)) {
        gap->has_after = true;
        err = place_copy(&gap->after, place_of(&v->after));
    } else if (!doc_gap_covers(gap, doc, place)) {
        err = clear_all(&c, place);
    }
    *removed = c.removed;
    return err;
}

/* Count the entries at `place` and below it, newer ones too, up to `max`. */
static enum err count_below(struct db *db, int64_t doc, struct slice place,
                            size_t max, size_t *out)
{
    sqlite3_stmt *st = doc_entry_stmt(db, DB_ENTRY_SCAN, doc, place);
    struct buf *at = &db->docs->at;
    struct doc_entry row;
    enum err e = ERR_OK;

    for (*out = 0; *out < max && db_next(db, st, &e); ++*out) {
        e = doc_entry_read(st, false, &row);
        if (e == ERR_OK)
            e = place_set(at, &row.author, row.key);
        if (e != ERR_OK || !place_begins_with(place_of(at), place))
            break;
    }
    sqlite3_reset(st);
    return e;
}

enum err doc_make_room(struct db *db, int64_t doc, const struct doc_entry *e,
                       struct doc_room *room)
{
    struct doc_work *w = db->docs;
    struct clearing c = {.db = db, .doc = doc, .e = e, .max = room->step};
    size_t below;
    struct doc_version version = doc_entry_version(e);
    struct doc_ruler ruler;
    enum err err;

    if (e->key.len > DOC_KEY_MAX || e->timestamp > INT64_MAX)
        return ERR_RANGE;
    err = place_set(&w->place, &e->author, e->key);
    if (err == ERR_OK)
        err = doc_rule_find(db, doc, place_of(&w->place), &ruler);
    if (err != ERR_OK ||
        (ruler.len > 0 && doc_version_compare(&version, &ruler.version) <= 0))
        return err;
    err = count_below(db, doc, place_of(&w->place), room->few + 1, &below);
    if (err == ERR_OK && below <= room->few) {
        room->few -= below;
        return ERR_OK;
    }
    w->gap.is_known = false;
    if (err == ERR_OK)
        err = clear_all(&c, place_of(&w->place));
    w->err = err;
    room->step -= c.removed;
    return err;
}

/* ---- putting --------------------------------------------------------------*/

/* A put can arrive after its document was deleted. */
static enum err find_doc(struct db *db, int64_t doc)
{
    sqlite3_stmt *st;
    enum err e;

    if (db->docs->doc == doc)
        return ERR_OK;
    st = db_stmt(db, DB_DOC_HAS);
    sqlite3_bind_int64(st, 1, doc);
    e = db_find(db, st);
    sqlite3_reset(st);
    if (e == ERR_OK)
        db->docs->doc = doc;
    return e;
}

static enum err insert_row(struct db *db, int64_t doc, struct slice place,
                           const struct doc_entry *e)
{
    sqlite3_stmt *st = doc_entry_stmt(db, DB_ENTRY_ADD, doc, place);

    db_bind_u64(st, 4, e->timestamp);
    /* A size above INT64_MAX is stored as a negative number. */
    sqlite3_bind_int64(st, 5, (sqlite3_int64)e->size);
    db_bind_hash(st, 6, &e->hash);
    db_bind_hash(st, 7, &e->mark);
    sqlite3_bind_blob(st, 8, e->author_sig, KEY_SIG_LEN, SQLITE_STATIC);
    sqlite3_bind_blob(st, 9, e->doc_sig, KEY_SIG_LEN, SQLITE_STATIC);
    return db_done(db, st);
}

/* After begin_put(). */
static enum err store_entry(struct db *db, int64_t doc,
                            const struct doc_entry *e, bool owns_content,
                            const struct doc_ruler *ruler, struct doc_put *out)
{
    struct slice place = place_of(&db->docs->place);
    enum err err;

    /* A tombstone makes room. */
    if (e->size > 0 && !db->has_room)
        return ERR_NO_SPACE;
    err = clear_place(db, doc, place, e, &out->removed);
    if (err == ERR_OK)
        err = note_gap(db, doc, place, e, ruler);
    if (err == ERR_OK)
        err = doc_sums_add(db, doc, place, e);
    if (err == ERR_OK)
        err = doc_head_raise(db, doc, e);
    if (err == ERR_OK && e->size > 0)
        err = refs_add(db, &e->hash);
    if (err == ERR_OK)
        err = name_content(db, e, owns_content, &out->has_content);
    if (err == ERR_OK)
        err = insert_row(db, doc, place, e);
    if (err == ERR_OK)
        err = doc_changes_note_stored(db, doc, e);
    db->docs->err = err;
    return err;
}

/* Does the ruler decide? Then `out` is set. */
static bool is_ruled(struct slice place, const struct doc_entry *e,
                     const struct doc_ruler *ruler, struct doc_put *out)
{
    struct doc_version ours = doc_entry_version(e);
    int diff = ruler->len > 0 ? doc_version_compare(&ours, &ruler->version) : 1;

    if (diff > 0)
        return false;
    if (diff == 0 && ruler->len == place.len) {
        out->outcome = DOC_KNOWN;
        return true;
    }
    out->outcome = DOC_GOVERNED;
    out->by_len = ruler->len - NODE_ID_LEN;
    out->by_tombstone = ruler->version.is_tombstone;
    out->by_timestamp = ruler->version.timestamp;
    return true;
}

/* Check the entry and its document, and set doc_work.place. */
static enum err begin_put(struct db *db, int64_t doc, const struct doc_entry *e)
{
    enum err err;

    if (e->key.len > DOC_KEY_MAX || e->timestamp > INT64_MAX)
        return ERR_RANGE;
    err = find_doc(db, doc);
    return err == ERR_OK ? place_set(&db->docs->place, &e->author, e->key)
                         : err;
}

enum err doc_put(struct db *db, int64_t doc, const struct doc_entry *e,
                 bool owns_content, struct doc_put *out)
{
    const struct buf *place = &db->docs->place;
    struct doc_ruler ruler;
    enum err err = begin_put(db, doc, e);

    if (err != ERR_OK)
        return err;
    err = doc_rule_find(db, doc, place_of(place), &ruler);
    *out = (struct doc_put){.outcome = DOC_STORED};
    if (err != ERR_OK || is_ruled(place_of(place), e, &ruler, out))
        return err;
    return store_entry(db, doc, e, owns_content, &ruler, out);
}

enum err doc_put_newest(struct db *db, int64_t doc, const struct doc_entry *e,
                        struct doc_put *out)
{
    const struct doc_ruler unknown = {.len = SIZE_MAX};
    enum err err = begin_put(db, doc, e);

    *out = (struct doc_put){.outcome = DOC_STORED};
    return err == ERR_OK ? store_entry(db, doc, e, true, &unknown, out) : err;
}

/* ---- taking back ---------------------------------------------------------*/

struct taking {
    struct db *db;
    int64_t doc;
};

static enum err take_row(const struct doc_entry *e, void *arg)
{
    const struct taking *t = arg;

    return remove_entry(t->db, t->doc, e);
}

enum err doc_take_back(struct db *db, int64_t doc, const struct node_id *author,
                       struct slice key)
{
    struct taking t = {db, doc};
    enum err e = doc_entry_give(db, doc, author, key, take_row, &t);

    db->docs->gap.is_known = false;
    if (e != ERR_NOT_FOUND)
        db->docs->err = e;
    return e;
}

/* ---- deleting a document -----------------------------------------------------*/

static enum err delete_entries(struct db *db, int64_t doc, size_t max,
                               size_t *removed)
{
    sqlite3_stmt *st =
        doc_entry_stmt(db, DB_ENTRY_SCAN, doc, (struct slice){NULL, 0});
    struct doc_entry row;
    enum err e = ERR_OK;

    while (*removed < max && db_next(db, st, &e)) {
        e = doc_entry_read(st, false, &row);
        if (e == ERR_OK)
            e = remove_entry(db, doc, &row);
        if (e != ERR_OK)
            break;
        ++*removed;
    }
    sqlite3_reset(st);
    return e;
}

static enum err delete_rows(struct db *db, int64_t doc, enum db_statement which)
{
    sqlite3_stmt *st = db_stmt(db, which);

    sqlite3_bind_int64(st, 1, doc);
    return db_done(db, st);
}

/* After the last entry. */
static enum err delete_rest(struct db *db, int64_t doc, size_t max,
                            bool *is_gone)
{
    sqlite3_stmt *st = db_stmt(db, DB_HEAD_TRIM);
    enum err e;

    sqlite3_bind_int64(st, 1, doc);
    db_bind_u64(st, 2, max);
    e = db_done(db, st);
    if (e != ERR_OK || (size_t)sqlite3_changes(db->sql) == max)
        return e;
    e = delete_rows(db, doc, DB_SUM_CLEAR);
    if (e == ERR_OK)
        e = delete_rows(db, doc, DB_DOC_PEER_CLEAR);
    if (e == ERR_OK)
        e = doc_clear_shared_author(db, doc);
    if (e == ERR_OK)
        e = delete_rows(db, doc, DB_DOC_DELETE);
    *is_gone = e == ERR_OK;
    return e;
}

enum err doc_delete(struct db *db, int64_t doc, size_t max, bool *is_gone)
{
    struct doc_work *w = db->docs;
    size_t removed = 0;
    enum err e;

    *is_gone = false;
    w->gap.is_known = false;
    e = delete_entries(db, doc, max, &removed);
    if (e == ERR_OK && removed < max) {
        e = doc_work_end(db);
        if (e == ERR_OK)
            e = delete_rest(db, doc, max, is_gone);
    }
    w->err = e;
    return e;
}
