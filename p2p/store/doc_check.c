/* doc_check: compute all that is derived from entries again, and compare. */
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "store/doc_int.h"

static enum err report_difference(struct errmsg *em, const char *what)
{
    err_set(em, "%s differ from the entries", what);
    return ERR_CORRUPT;
}

/* ---- sums -----------------------------------------------------------------*/

struct check_bucket {
    struct doc_sum sum;
    uint64_t oldest;
};

/* Read a bucket, and move `place` to its beginning. ERR_NOT_FOUND */
static enum err next_bucket(struct db *db, int64_t doc, enum db_statement which,
                            struct buf *place, struct check_bucket *out)
{
    sqlite3_stmt *st = db_stmt(db, which);
    enum err e;

    sqlite3_bind_int64(st, 1, doc);
    place_bind_bytes(st, 2, place_of(place));
    e = db_find(db, st);
    if (e == ERR_OK)
        e = doc_sum_read(st, &out->sum);
    out->oldest = db_column_u64(st, 5);
    if (e == ERR_OK)
        e = place_copy(place, place_column(st, 0));
    sqlite3_reset(st);
    return e;
}

static enum err check_oldest(struct db *db, int64_t doc, struct slice begin,
                             const struct slice *end, uint64_t oldest,
                             struct errmsg *em)
{
    sqlite3_stmt *st = doc_entry_stmt(db, DB_ENTRY_OLDEST, doc, begin);
    uint8_t beyond[NODE_ID_LEN + 1]; /* all authors */
    enum err e;

    memset(beyond, 0xff, sizeof beyond);
    place_bind_bytes(st, 4, (struct slice){beyond, sizeof beyond});
    place_bind_bytes(st, 5, (struct slice){NULL, 0});
    if (end != NULL)
        place_bind(st, 4, *end);
    e = db_find(db, st);
    if (e == ERR_OK && db_column_u64(st, 0) < oldest)
        e = report_difference(em, "times");
    sqlite3_reset(st);
    return e;
}

static enum err check_bucket(struct db *db, int64_t doc, struct slice begin,
                             const struct slice *end,
                             const struct check_bucket *b, struct errmsg *em)
{
    struct doc_sum sum = {0};
    enum err e = doc_sum_entries(db, doc, begin, end, &sum);

    if (e == ERR_OK && !doc_sum_equal(&sum, &b->sum))
        e = report_difference(em, "sums");
    return e == ERR_OK ? check_oldest(db, doc, begin, end, b->oldest, em) : e;
}

static enum err check_buckets(struct db *db, int64_t doc, struct buf *begin,
                              struct buf *end, uint64_t *entries,
                              struct errmsg *em)
{
    struct check_bucket b, next;
    enum err e = next_bucket(db, doc, DB_SUM_AT, begin, &b);
    bool is_last = e == ERR_NOT_FOUND;

    *entries = 0;
    while (!is_last && e == ERR_OK) {
        struct slice until;

        e = place_copy(end, place_of(begin));
        if (e == ERR_OK)
            e = next_bucket(db, doc, DB_SUM_AFTER, end, &next);
        is_last = e == ERR_NOT_FOUND;
        until = place_of(end);
        if (e == ERR_OK || is_last)
            e = check_bucket(db, doc, place_of(begin), is_last ? NULL : &until,
                             &b, em);
        *entries += b.sum.entries;
        b = next;
        if (e == ERR_OK)
            e = place_copy(begin, until);
    }
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err check_sums(struct db *db, int64_t doc, uint64_t *entries,
                           struct errmsg *em)
{
    struct buf begin, end;
    enum err e;

    buf_init(&begin, PLACE_MAX);
    buf_init(&end, PLACE_MAX);
    e = check_buckets(db, doc, &begin, &end, entries, em);
    buf_clear(&begin);
    buf_clear(&end);
    return e;
}

/* ---- entry by entry ---------------------------------------------------------*/

struct check_level {
    size_t len; /* of a key that the present one begins with */
    struct doc_version version;
};

struct checker {
    struct db *db;
    int64_t doc;
    struct errmsg *em;
    uint64_t entries;
    struct node_id author;      /* of the entry before, if there is one */
    struct buf key;             /* its key */
    struct check_level *levels; /* the shortest first; the last is that entry */
    size_t len, cap;
};

static enum err push_level(struct checker *c, const struct doc_entry *e)
{
    enum err err = ARRAY_GROW(c->levels, c->len, c->cap);

    if (err != ERR_OK)
        return err;
    c->levels[c->len++] =
        (struct check_level){e->key.len, doc_entry_version(e)};
    return place_copy(&c->key, e->key);
}

static enum err check_rule(struct checker *c, const struct doc_entry *e)
{
    struct doc_version version = doc_entry_version(e);
    size_t common = place_common(place_of(&c->key), e->key);

    if (c->entries == 0 || !node_id_equal(&c->author, &e->author))
        c->len = 0;
    while (c->len > 0 && c->levels[c->len - 1].len > common)
        c->len--;
    if (c->len > 0 &&
        doc_version_compare(&version, &c->levels[c->len - 1].version) <= 0)
        return report_difference(c->em, "governed entries");
    return push_level(c, e);
}

static enum err check_entry(const struct doc_entry *e, void *arg)
{
    struct checker *c = arg;
    bool is_named;
    uint64_t head;
    enum err err = check_rule(c, e);

    c->entries++;
    c->author = e->author;
    if (err == ERR_OK)
        err = doc_head(c->db, c->doc, &e->author, &head);
    if (err == ERR_NOT_FOUND || (err == ERR_OK && head < e->timestamp))
        return report_difference(c->em, "heads");
    if (err == ERR_OK && e->size > 0)
        err = refs_find(c->db, &e->hash, &is_named);
    if (err == ERR_OK && e->size > 0 && !is_named)
        return report_difference(c->em, "references");
    return err;
}

static enum err check_entries(struct db *db, int64_t doc, uint64_t *entries,
                              struct errmsg *em)
{
    struct checker c = {.db = db, .doc = doc, .em = em};
    struct doc_span all = {.has_end = false};
    enum err e;

    buf_init(&c.key, DOC_KEY_MAX);
    e = doc_walk(db, doc, &all, check_entry, &c);
    buf_clear(&c.key);
    free(c.levels);
    *entries = c.entries;
    return e;
}

static enum err check_keys(struct db *db, int64_t doc, uint64_t entries,
                           struct errmsg *em)
{
    sqlite3_stmt *st = db_stmt(db, DB_KEY_COUNT);
    enum err e;

    sqlite3_bind_int64(st, 1, doc);
    e = db_find(db, st);
    if (e == ERR_OK && db_column_u64(st, 0) != entries)
        e = report_difference(em, "keys");
    sqlite3_reset(st);
    return e;
}

/* ---- references, of all documents ---------------------------------------------*/

/* Sums of mixed values are equal only if the same values were added, in any order. */
static uint64_t mix_start(int64_t start)
{
    uint64_t x = (uint64_t)start + UINT64_C(0x9e3779b97f4a7c15);

    x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
    return x ^ x >> 31;
}

static enum err add_hashes(struct db *db, uint64_t *sum)
{
    sqlite3_stmt *st = db_stmt(db, DB_REF_HASHES);
    struct hash h;
    enum err e;

    while (db_next(db, st, &e)) {
        e = db_column_hash(st, 0, &h);
        if (e != ERR_OK)
            break;
        *sum += mix_start(refs_start(&h));
    }
    sqlite3_reset(st);
    return e;
}

static enum err add_refs(struct db *db, uint64_t *sum)
{
    sqlite3_stmt *st = db_stmt(db, DB_REF_LIST);
    enum err e;

    while (db_next(db, st, &e))
        *sum += mix_start(sqlite3_column_int64(st, 0)) * db_column_u64(st, 1);
    return e;
}

/* From the rows, not from their sums in memory. */
static enum err add_log(struct db *db, uint64_t *sum)
{
    sqlite3_stmt *st = db_stmt(db, DB_REF_LOG_LIST);
    enum err e;

    while (db_next(db, st, &e)) {
        struct slice bytes = place_column(st, 2);
        struct cursor c;
        uint64_t change;

        cursor_init(&c, bytes.ptr, bytes.len);
        while (cursor_u64le(&c, &change)) {
            uint64_t by = mix_start((int64_t)(change >> 1));

            *sum += change & 1 ? -by : by;
        }
    }
    return e;
}

static enum err check_refs(struct db *db, struct errmsg *em)
{
    uint64_t named = 0, counted = 0;
    enum err e = add_hashes(db, &named);

    if (e == ERR_OK)
        e = add_refs(db, &counted);
    if (e == ERR_OK)
        e = add_log(db, &counted);
    return e == ERR_OK && named != counted ? report_difference(em, "references")
                                           : e;
}

enum err doc_check(struct db *db, int64_t doc, struct errmsg *em)
{
    uint64_t entries, summed;
    enum err e = doc_sums_settle(db);

    if (e == ERR_OK)
        e = check_sums(db, doc, &summed, em);
    if (e == ERR_OK)
        e = check_entries(db, doc, &entries, em);
    if (e == ERR_OK && entries != summed)
        e = report_difference(em, "sums");
    if (e == ERR_OK)
        e = check_keys(db, doc, entries, em);
    return e == ERR_OK ? check_refs(db, em) : e;
}
