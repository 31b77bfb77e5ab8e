#include "store/doc_receipts.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/hex.h"
#include "store/doc_changes.h"
#include "store/doc_int.h"
#include "store/list.h"

#define ID_BYTES 16 /* of a hash or an author; too many to find a second one */
#define NAME_SIZE (sizeof "receipt:::" + 4 * ID_BYTES + 20)

/* Writes "receipt:HASH", and returns its length. */
static size_t format_prefix(const struct hash *h, char out[static NAME_SIZE])
{
    size_t len = (size_t)snprintf(out, NAME_SIZE, "receipt:");

    return len + hex_format(h->b, ID_BYTES, out + len);
}

/* "receipt:HASH:DOC:AUTHOR" */
static const char *format_name(int64_t doc, const struct node_id *author,
                               const struct hash *h, char out[static NAME_SIZE])
{
    size_t len = format_prefix(h, out);

    len += (size_t)snprintf(out + len, NAME_SIZE - len, ":%" PRId64 ":", doc);
    hex_format(author->b, ID_BYTES, out + len);
    return out;
}

enum err doc_add_receipt(struct db *db, int64_t doc,
                         const struct node_id *author, const struct hash *h)
{
    char name[NAME_SIZE];
    struct row row;
    bool exists = false;
    enum err e = row_get(db, h, &row);

    if (e == ERR_NOT_FOUND)
        return ERR_OK;
    if (e == ERR_OK)
        e = doc_has_receipt(db, doc, author, h, &exists);
    if (e != ERR_OK || exists)
        return e;
    e = db_meta_set(db, format_name(doc, author, h, name), 1);
    return e == ERR_OK ? doc_changes_note_receipt(db, doc, author, h) : e;
}

enum err doc_has_receipt(struct db *db, int64_t doc,
                         const struct node_id *author, const struct hash *h,
                         bool *out)
{
    char name[NAME_SIZE];
    int64_t value;
    enum err e = db_meta_get(db, format_name(doc, author, h, name), &value);

    *out = e == ERR_OK;
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

enum err doc_delete_receipts(struct db *db, const struct hash *h)
{
    sqlite3_stmt *st = db_stmt(db, DB_META_DELETE_BELOW);
    char prefix[NAME_SIZE];

    format_prefix(h, prefix);
    db_bind_text(st, 1, prefix);
    return db_done(db, st);
}
