#include "store/named/superseded.h"

#include <string.h>

#include "base/array.h"
#include "store/doc_int.h"
#include "store/doc_refs.h"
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

static enum err add_key(sqlite3_stmt *st, void *arg)
{
    struct superseded_search *s = arg;
    struct superseded_value v = {.bytes = db_column_u64(st, 1),
                                 .holes = db_column_u64(st, 2)};
    struct slice key = place_column(st, 5);
    struct key_header header = {sqlite3_column_int64(st, 4), key.len};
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
    e = buf_add(&s->values[s->len - 1].keys, &header, sizeof header);
    return e == ERR_OK && key.len > 0
               ? buf_add(&s->values[s->len - 1].keys, key.ptr, key.len)
               : e;
}

enum err superseded_find(struct store *s, const struct store_prune *how,
                         struct superseded_value **out, size_t *len)
{
    struct superseded_search search = {.how = how};
    enum err e = store_query_rows(s, SUPERSEDED, false, add_key, &search);

    *out = search.values;
    *len = search.len;
    return e;
}

enum err superseded_check(struct db *db, const struct superseded_value *v)
{
    int64_t references = 0;
    enum err e = refs_count(db, &v->hash, &references);

    for (size_t at = 0; at < v->keys.len && e == ERR_OK;) {
        sqlite3_stmt *st = db_stmt(db, DB_KEY_SUPERSEDED);
        struct key_header header;

        memcpy(&header, v->keys.ptr + at, sizeof header);
        at += sizeof header;
        sqlite3_bind_int64(st, 1, header.doc);
        place_bind_bytes(st, 2, (struct slice){v->keys.ptr + at, header.len});
        at += header.len;
        db_bind_hash(st, 3, &v->hash);
        e = db_find(db, st);
        if (e == ERR_OK)
            references -= sqlite3_column_int64(st, 0);
        sqlite3_reset(st);
    }
    return e == ERR_OK && references != 0 ? ERR_CONFLICT : e;
}
