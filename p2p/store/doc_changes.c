#include "store/doc_changes.h"

#include "store/doc_int.h"
#include "store/doc_receipts.h"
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
    struct doc_change change = {.kind = kind,
                                .doc = doc,
                                .author = e->author,
                                .hash = e->hash,
                                .mark = e->mark};
    int64_t refs = 0;
    enum err err;

    if (e->size == 0)
        return ERR_OK;
    if (kind == DOC_CHANGE_STORED) {
        err =
            doc_has_receipt(db, doc, &e->author, &e->hash, &change.has_receipt);
    } else {
        err = refs_count(db, &e->hash, &refs);
        change.is_sole = refs == (kind == DOC_CHANGE_REMOVED ? 0 : 1);
    }
    return err == ERR_OK ? buf_add(db->docs->changes, &change, sizeof change)
                         : err;
}

struct key_change {
    struct db *db;
    int64_t doc;
    struct doc_entry newest; /* without its key */
};

static enum err copy_newest(const struct doc_entry *e, void *arg)
{
    struct key_change *c = arg;

    c->newest = *e;
    c->newest.key = (struct slice){0};
    return ERR_OK;
}

static enum err add_if_superseded(const struct doc_entry *e, void *arg)
{
    const struct key_change *c = arg;

    return doc_entry_compare(e, &c->newest) < 0
               ? add_change(c->db, DOC_CHANGE_SUPERSEDED, c->doc, e)
               : ERR_OK;
}

static enum err add_superseded(struct key_change *c, struct slice key)
{
    sqlite3_stmt *st = db_stmt(c->db, DB_KEY_GET);
    struct node_id author;
    enum err e = ERR_OK;

    sqlite3_bind_int64(st, 1, c->doc);
    place_bind_bytes(st, 2, key);
    while (e == ERR_OK && db_next(c->db, st, &e)) {
        e = place_column_id(st, 1, &author);
        if (e == ERR_OK)
            e = db_named(doc_entry_give(c->db, c->doc, &author, key,
                                        add_if_superseded, c));
    }
    sqlite3_reset(st);
    return e;
}

enum err doc_changes_note_stored(struct db *db, int64_t doc,
                                 const struct doc_entry *e)
{
    struct key_change c = {.db = db, .doc = doc, .newest = *e};
    uint64_t date;
    bool is_shared;
    enum err err;

    if (db->docs->changes == NULL)
        return ERR_OK;
    err = doc_key_date(db, doc, e->key, &date, &is_shared);
    if (err == ERR_OK && is_shared)
        err = doc_newest(db, doc, e->key, NULL, copy_newest, &c);
    if (err == ERR_OK && doc_entry_compare(e, &c.newest) >= 0)
        err = add_change(db, DOC_CHANGE_STORED, doc, e);
    return err == ERR_OK && is_shared ? add_superseded(&c, e->key) : err;
}

enum err doc_changes_note_removed(struct db *db, int64_t doc,
                                  const struct doc_entry *e)
{
    return db->docs->changes != NULL
               ? add_change(db, DOC_CHANGE_REMOVED, doc, e)
               : ERR_OK;
}

enum err doc_changes_note_uncovered(struct db *db, int64_t doc,
                                    struct slice key, uint64_t timestamp)
{
    struct key_change c = {0};
    enum err e;

    if (db->docs->changes == NULL)
        return ERR_OK;
    e = doc_newest(db, doc, key, NULL, copy_newest, &c);
    if (e == ERR_OK && c.newest.timestamp <= timestamp)
        e = add_change(db, DOC_CHANGE_UNCOVERED, doc, &c.newest);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

enum err doc_changes_note_receipt(struct db *db, int64_t doc,
                                  const struct node_id *author,
                                  const struct hash *h)
{
    const struct doc_change change = {
        .kind = DOC_CHANGE_RECEIPT, .doc = doc, .author = *author, .hash = *h};

    return db->docs->changes != NULL
               ? buf_add(db->docs->changes, &change, sizeof change)
               : ERR_OK;
}
