#include "store/doc_changes.h"

#include "store/doc_int.h"
#include "store/store_int.h"

void store_on_doc_changes(struct store *s, store_doc_changes_fn *fn, void *arg)
{
    s->on_doc_changes = fn;
    s->on_doc_changes_arg = arg;
    atomic_store(&s->records_doc_changes, fn != NULL);
}

static enum err add_change(struct db *db, enum doc_change_kind kind,
                           int64_t doc, const struct doc_entry *e)
{
    const struct doc_change change = {.kind = kind,
                                      .doc = doc,
                                      .author = e->author,
                                      .hash = e->hash,
                                      .mark = e->mark};

    return e->size > 0 ? buf_add(db->docs->changes, &change, sizeof change)
                       : ERR_OK;
}

struct shadowing {
    struct db *db;
    int64_t doc;
};

static enum err add_shadowed(const struct doc_entry *e, void *arg)
{
    const struct shadowing *s = arg;

    return add_change(s->db, DOC_CHANGE_SHADOWED, s->doc, e);
}

/* Report all entries of the key except the newest, which the index lists first. */
static enum err add_older_entries(struct db *db, int64_t doc, struct slice key)
{
    sqlite3_stmt *st = db_stmt(db, DB_KEY_GET);
    struct shadowing shadowing = {db, doc};
    struct node_id author;
    enum err e = ERR_OK;

    sqlite3_bind_int64(st, 1, doc);
    place_bind_bytes(st, 2, key);
    for (size_t row = 0; e == ERR_OK && db_next(db, st, &e); row++) {
        e = place_column_id(st, 1, &author);
        if (e == ERR_OK && row > 0)
            e = db_named(doc_entry_give(db, doc, &author, key, add_shadowed,
                                        &shadowing));
    }
    sqlite3_reset(st);
    return e;
}

enum err doc_changes_note_stored(struct db *db, int64_t doc,
                                 const struct doc_entry *e)
{
    enum err err;

    if (db->docs->changes == NULL)
        return ERR_OK;
    err = add_change(db, DOC_CHANGE_STORED, doc, e);
    return err == ERR_OK ? add_older_entries(db, doc, e->key) : err;
}

enum err doc_changes_note_removed(struct db *db, int64_t doc,
                                  const struct doc_entry *e)
{
    bool is_named;
    enum err err;

    if (db->docs->changes == NULL)
        return ERR_OK;
    err = refs_find(db, &e->hash, &is_named);
    if (err != ERR_OK)
        return err;
    return add_change(
        db, is_named ? DOC_CHANGE_REMOVED : DOC_CHANGE_REMOVED_LAST, doc, e);
}
