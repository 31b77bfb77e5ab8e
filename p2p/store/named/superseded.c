#include "store/named/superseded.h"

#include <string.h>

#include "base/array.h"
#include "store/doc_int.h"
#include "store/doc_refs.h"
#include "store/scan.h"
#include "store/store_int.h"

/* Owner 1 is ROW_DOCS. */
#define SUPERSEDED                                                             \
    "SELECT DISTINCT e.hash, held, holes, docs.id, e.doc, e.key "              \
    "FROM doc_entries e JOIN blobs USING (hash) JOIN docs USING (doc) "        \
    "WHERE owner = 1 AND e.size <> 0 AND EXISTS (SELECT 1 FROM doc_entries n " \
    "WHERE n.doc = e.doc AND n.key = e.key AND n.timestamp > e.timestamp) "    \
    "AND hash NOT IN (SELECT hash FROM tags) ORDER BY e.hash"

/* Precedes each key in superseded_value.keys. */
struct key_header {
    int64_t doc;
    size_t len;
    struct node_id author; /* this and `mark`: only with is_automatic */
    struct hash mark;
};

struct superseded_search {
    const struct store_prune *how;
    struct superseded_value *values;
    size_t len, cap;
};

static bool is_system_doc(const struct store_prune *how,
                          const struct node_id *id)
{
    for (size_t i = 0; i < STORE_SYSTEM_DOCS; i++)
        if (node_id_equal(id, &how->system_docs[i]))
            return true;
    return false;
}

enum err superseded_add_entry(struct superseded_value *v, int64_t doc,
                              const struct doc_entry *e)
{
    const struct key_header header = {doc, e->key.len, e->author, e->mark};
    enum err err = buf_reserve(&v->keys, sizeof header + e->key.len);

    if (err == ERR_OK)
        err = buf_add(&v->keys, &header, sizeof header);
    return err == ERR_OK && e->key.len > 0
               ? buf_add(&v->keys, e->key.ptr, e->key.len)
               : err;
}

static enum err add_key(sqlite3_stmt *st, void *arg)
{
    struct superseded_search *s = arg;
    struct superseded_value v = {.bytes = db_column_u64(st, 1),
                                 .holes = db_column_u64(st, 2)};
    const struct doc_entry entry = {.key = place_column(st, 5)};
    struct node_id doc;
    enum err e = place_column_id(st, 3, &doc);

    if (e == ERR_OK)
        e = db_column_hash(st, 0, &v.hash);
    if (e != ERR_OK || is_system_doc(s->how, &doc))
        return e;
    if (s->len == 0 || !hash_equal(&s->values[s->len - 1].hash, &v.hash)) {
        e = ARRAY_GROW(s->values, s->len, s->cap);
        if (e != ERR_OK)
            return e;
        buf_init(&v.keys, SIZE_MAX);
        s->values[s->len++] = v;
    }
    return superseded_add_entry(&s->values[s->len - 1],
                                sqlite3_column_int64(st, 4), &entry);
}

enum err superseded_find(sqlite3 *sql, const struct store_prune *how,
                         struct superseded_value **out, size_t *len)
{
    struct superseded_search search = {.how = how};
    enum err e = scan_rows(sql, SUPERSEDED, false, add_key, &search);

    *out = search.values;
    *len = search.len;
    return e;
}

static enum err discount_key(struct db *db, int64_t doc, struct slice key,
                             const struct hash *h, int64_t *references)
{
    sqlite3_stmt *st = db_stmt(db, DB_KEY_SUPERSEDED);
    enum err e;

    sqlite3_bind_int64(st, 1, doc);
    place_bind_bytes(st, 2, key);
    db_bind_hash(st, 3, h);
    e = db_find(db, st);
    if (e == ERR_OK)
        *references -= sqlite3_column_int64(st, 0);
    sqlite3_reset(st);
    return e;
}

static enum err copy_version(const struct doc_entry *e, void *arg)
{
    *(struct doc_entry *)arg =
        (struct doc_entry){.timestamp = e->timestamp, .mark = e->mark};
    return ERR_OK;
}

static enum err discount_entry(struct db *db, const struct key_header *header,
                               struct slice key, int64_t *references)
{
    struct doc_entry entry;
    uint64_t newest;
    enum err e =
        doc_newest(db, header->doc, key, &header->author, copy_version, &entry);

    if (e == ERR_OK)
        e = doc_key_date(db, header->doc, key, &newest, NULL);
    if (e == ERR_OK && hash_equal(&entry.mark, &header->mark) &&
        entry.timestamp < newest)
        --*references;
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

enum err superseded_check(struct db *db, const struct superseded_value *v)
{
    int64_t references = 0;
    enum err e = refs_count(db, &v->hash, &references);

    for (size_t at = 0; at < v->keys.len && e == ERR_OK;) {
        struct key_header header;
        struct slice key;

        memcpy(&header, v->keys.ptr + at, sizeof header);
        key = (struct slice){v->keys.ptr + at + sizeof header, header.len};
        at += sizeof header + key.len;
        e = v->is_automatic
                ? discount_entry(db, &header, key, &references)
                : discount_key(db, header.doc, key, &v->hash, &references);
    }
    return e == ERR_OK && references != 0 ? ERR_CONFLICT : e;
}
