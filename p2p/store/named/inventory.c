#include "store/named/inventory.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/minmax.h"
#include "base/text.h"
#include "store/blob_int.h"
#include "store/doc.h"
#include "store/doc_refs.h"
#include "store/named/named_sql.h"
#include "store/scan.h"
#include "store/store_int.h"
#include "store/views/changes.h"

#define PAGE_BLOBS "256"
#define PAGE_VALUES "1000"
#define FOUND_BLOBS 100 /* of store_find_reasons() */
#define FOUND_VALUES "100"

/* clang-format off */
#define IS_NOTED(hash)                                                         \
    "EXISTS (SELECT 1 FROM meta WHERE name = 'damaged:' || lower(hex(" hash ")))"

/* The files of the collection `b`, as `c`. Their rows `k` may be NULL. ?9 is the empty blob, which
 * has no row. */
#define FILES                                                                  \
    " FROM children c LEFT JOIN blobs k ON k.hash = c.child "                  \
    "WHERE c.parent = b.hash AND c.child <> ?9 "

#define BLOB_COLUMNS(content)                                                  \
    "SELECT b.hash, b.owner, " NAMED_IS_SEQUENCE ", " NAMED_NAME ", " content  \
    ", b.state > 0 "

/* These four columns read every file of a collection. */
#define CONTENT_COLUMNS                                                        \
    "b.held - b.holes + (SELECT ifnull(sum(k.held - k.holes), 0)" FILES "), "  \
    "(SELECT count(*)" FILES "), "                                             \
    "b.state = 0 OR EXISTS (SELECT 1" FILES "AND ifnull(k.state, 0) = 0), "    \
    IS_NOTED("b.hash") " OR EXISTS (SELECT 1" FILES "AND k.state = 0 AND "     \
    IS_NOTED("k.hash") ")"

static const char blobs_sql[] =
    BLOB_COLUMNS(CONTENT_COLUMNS)
    "FROM blobs b INDEXED BY blobs_listed" NAMED_JOIN
    "WHERE b.hash > ?1 AND b.owner <> 1 AND b.owner IN (0, 4) "
    "ORDER BY b.hash LIMIT " PAGE_BLOBS;

static const char blob_sql[] =
    BLOB_COLUMNS("0, 0, 0, 0") "FROM blobs b" NAMED_JOIN "WHERE b.hash = ?1";

/* The table children has no index by child, so this is one look-up in each collection. */
static const char parents_sql[] =
    NAMED_WITH_PARENTS "SELECT parent FROM parents p CROSS JOIN children "
    "ON parent = p.hash AND child = ?1";

/* The names of downloads have negative times. ?2 limits the names; -1 means all. */
static const char labels_sql[] =
    "SELECT 2, t.name, " NAMED_TAG_TIME("t") " FROM tags t WHERE t.hash = ?1 UNION ALL "
    "SELECT * FROM (SELECT 1, name, added_ms FROM names WHERE hash = ?1 AND "
    "added_ms >= 0 ORDER BY added_ms DESC, name LIMIT ?2) "
    "ORDER BY 1 DESC, 3 DESC";

static const char files_sql[] =
    "SELECT r.name, r.kind = 2, ifnull(e.writer, r.writer), e.hash IS r.hash "
    "FROM file_rows r LEFT JOIN file_entries e USING (name) "
    "WHERE r.hash = ?1 ORDER BY r.name LIMIT 64";

#define VALUE_COLUMNS "SELECT e.hash, d.id, d.name, e.size, "

static const char values_sql[] =
    VALUE_COLUMNS "ifnull(b.state, 0) > 0, " IS_NOTED("e.hash") ", "
    "e.doc, e.author, e.key, 0 FROM doc_entries e CROSS JOIN docs d USING (doc) "
    "LEFT JOIN blobs b ON b.hash = e.hash "
    "WHERE (e.doc, e.author, e.key) > (?1, ?2, ?3) "
    "ORDER BY e.doc, e.author, e.key LIMIT " PAGE_VALUES;

static const char documents_sql[] =
    VALUE_COLUMNS "1, 0, e.doc, e.author, e.key, max(e.timestamp) < (SELECT "
    "max(timestamp) FROM doc_entries WHERE doc = e.doc AND key = e.key) "
    "FROM doc_entries e CROSS JOIN docs d USING (doc) "
    "WHERE e.hash = ?1 AND e.size > 0 GROUP BY e.doc, e.key LIMIT " FOUND_VALUES;

static const char document_ids_sql[] =
    "SELECT DISTINCT d.id FROM doc_entries e CROSS JOIN docs d USING (doc) "
    "WHERE e.hash = ?1 AND e.size > 0";

/* A blob that came from peers counts only when it is flushed. */
static const char standing_sql[] =
    "SELECT b.owner, b.state = 2 AND (SELECT count(*) >= ?4 AND "
    "total(ifnull(k.state, 0) <> 2) = 0" FILES "), "
    "(SELECT added_ms FROM names WHERE hash = ?1 AND name = ?2), "
    "t.hash = ?1, " NAMED_TAG_TIME("t") ", EXISTS (SELECT 1 FROM docs WHERE id = ?3), "
    "length(?5) = 0 OR EXISTS (SELECT 1 FROM docs d CROSS JOIN doc_entries e "
    "INDEXED BY doc_entries_by_key ON e.doc = d.doc AND e.key = ?5 "
    "WHERE d.id = ?3 AND e.hash = ?1) "
    "FROM (SELECT 1) LEFT JOIN blobs b ON b.hash = ?1 "
    "LEFT JOIN tags t ON t.name = CAST(?2 AS TEXT)";
/* clang-format on */

struct reasons_op {
    struct job job;
    enum err (*query)(struct reasons_op *op); /* as a scan */
    sqlite3 *sql;
    sqlite3_stmt *labels;
    struct store_reason *at;
    size_t len, cap;
    store_reasons_fn *found;
    store_done_fn *done;
    void *arg;

    struct store_inventory *inventory; /* NULL: not a page of the inventory */
    struct hash hash;
    struct buf *containers;
    uint64_t slack_ms;
    enum store_standing *standings;
};

typedef enum err reason_row_fn(struct reasons_op *op, sqlite3_stmt *st);

static enum err prepare(struct reasons_op *op, const char *text,
                        sqlite3_stmt **out)
{
    if (sqlite3_prepare_v2(op->sql, text, -1, out, NULL) != SQLITE_OK)
        return ERR_IO;
    if (sqlite3_bind_parameter_count(*out) == 9)
        db_bind_hash(*out, 9, &HASH_EMPTY);
    return ERR_OK;
}

/* Returns ERR_NOT_FOUND if the statement has no row. */
static enum err read_rows(struct reasons_op *op, sqlite3_stmt *st,
                          reason_row_fn *on_row)
{
    enum err e = ERR_NOT_FOUND;
    int rc;

    while ((rc = sqlite3_step(st)) == SQLITE_ROW &&
           (e = on_row(op, st)) == ERR_OK)
        continue;
    sqlite3_reset(st);
    return rc == SQLITE_ROW || rc == SQLITE_DONE ? e : ERR_IO;
}

static void read_name(sqlite3_stmt *st, int at, struct store_reason *r)
{
    const void *name = sqlite3_column_blob(st, at);
    size_t len = (size_t)sqlite3_column_bytes(st, at);

    memset(r->name, 0, sizeof r->name);
    if (name != NULL && len < sizeof r->name)
        memcpy(r->name, name, len);
}

static enum err add_reason(struct reasons_op *op, const struct store_reason *r)
{
    enum err e = ARRAY_GROW(op->at, op->len, op->cap);

    if (e == ERR_OK)
        op->at[op->len++] = *r;
    return e;
}

/* ---- listing --------------------------------------------------------------*/

/* Add the tags and own names of a blob. `*has_name`: it has an own name. */
static enum err add_labels(struct reasons_op *op,
                           const struct store_reason *blob, bool is_requested,
                           bool *has_name)
{
    /* A drain needs every name. In a report, they are one hold, which is released by its hash. */
    int names_max = op->inventory != NULL ? -1 : 1;
    struct store_reason r = *blob;
    enum err e = ERR_OK;
    int rc;

    db_bind_hash(op->labels, 1, &blob->hash);
    sqlite3_bind_int(op->labels, 2, is_requested ? names_max : 0);
    while (e == ERR_OK && (rc = sqlite3_step(op->labels)) == SQLITE_ROW) {
        r.kind = (enum store_reason_kind)sqlite3_column_int(op->labels, 0);
        read_name(op->labels, 1, &r);
        r.set_ms = db_column_u64(op->labels, 2);
        e = add_reason(op, &r);
    }
    sqlite3_reset(op->labels);
    *has_name = r.kind == REASON_NAME;
    return e != ERR_OK || rc == SQLITE_DONE ? e : ERR_IO;
}

/* A partial blob is an unfinished download, unless it is known to have been complete. That is so for a
 * blob with a note, for ROW_HELD, and for a collection with an own name or a tag. */
static enum err read_blob(struct reasons_op *op, sqlite3_stmt *st)
{
    enum row_owner owner = (enum row_owner)sqlite3_column_int(st, 1);
    bool is_noted = sqlite3_column_int(st, 7) != 0, has_name = false;
    struct store_reason r = {.is_sequence = sqlite3_column_int(st, 2) != 0,
                             .bytes = db_column_u64(st, 4),
                             .children = db_column_u64(st, 5),
                             .is_damaged = sqlite3_column_int(st, 6) != 0};
    bool is_download = op->inventory != NULL && r.is_damaged && !is_noted;
    enum err e = db_column_hash(st, 0, &r.hash);

    read_name(st, 3, &r);
    if (op->inventory != NULL)
        op->inventory->after = r.hash;
    if (e != ERR_OK ||
        (is_download && owner != ROW_HELD && sqlite3_column_int(st, 8) == 0))
        return e;
    if (owner == ROW_CACHED || owner == ROW_FETCHED) {
        r.kind = REASON_CACHED;
        return add_reason(op, &r);
    }
    e = add_labels(op, &r, owner == ROW_ASKED, &has_name);
    return e == ERR_OK && owner == ROW_ASKED && !has_name && !is_download
               ? add_reason(op, &r)
               : e;
}

/* Run the query for each hash. ERR_NOT_FOUND: it has no row for the first one. */
static enum err list_blobs(struct reasons_op *op, const char *text,
                           const struct hash *hashes, size_t len)
{
    sqlite3_stmt *st = NULL;
    enum err e = prepare(op, labels_sql, &op->labels);

    if (e == ERR_OK)
        e = prepare(op, text, &st);
    for (size_t i = 0; e == ERR_OK && i < len; i++) {
        db_bind_hash(st, 1, &hashes[i]);
        e = read_rows(op, st, read_blob);
        if (e == ERR_NOT_FOUND && i > 0)
            e = ERR_OK;
    }
    sqlite3_finalize(st);
    return e;
}

static enum err read_value(struct reasons_op *op, sqlite3_stmt *st)
{
    struct store_reason r = {.kind = REASON_VALUE,
                             .bytes = db_column_u64(st, 3),
                             .is_damaged = sqlite3_column_int(st, 5) != 0,
                             .is_superseded = sqlite3_column_int(st, 9) != 0};
    const void *key = sqlite3_column_blob(st, 8);
    size_t key_len = (size_t)sqlite3_column_bytes(st, 8);
    enum err e = db_column_hash(st, 0, &r.hash);

    if (e != ERR_OK || sqlite3_column_bytes(st, 1) != NODE_ID_LEN)
        return ERR_CORRUPT;
    memcpy(&r.doc, sqlite3_column_blob(st, 1), NODE_ID_LEN);
    read_name(st, 2, &r);
    if (key != NULL && key_len < sizeof r.key && utf8_is_text(key, key_len))
        memcpy(r.key, key, key_len);
    return r.bytes > 0 && (sqlite3_column_int(st, 4) != 0 || r.is_damaged)
               ? add_reason(op, &r)
               : ERR_OK;
}

static enum err read_entry(struct reasons_op *op, sqlite3_stmt *st)
{
    struct store_inventory *at = op->inventory;
    enum err e = read_value(op, st);

    at->doc = sqlite3_column_int64(st, 6);
    at->place.len = 0;
    for (int i = 7; i <= 8 && e == ERR_OK; i++)
        if (sqlite3_column_bytes(st, i) > 0)
            e = buf_add(&at->place, sqlite3_column_blob(st, i),
                        (size_t)sqlite3_column_bytes(st, i));
    return e;
}

static enum err list_values(struct reasons_op *op)
{
    const struct buf *place = &op->inventory->place;
    bool has_place = place->len >= NODE_ID_LEN;
    sqlite3_stmt *st = NULL;
    enum err e = prepare(op, values_sql, &st);

    if (e != ERR_OK)
        return e;
    sqlite3_bind_int64(st, 1, op->inventory->doc);
    sqlite3_bind_zeroblob(st, 2, 0);
    sqlite3_bind_zeroblob(st, 3, 0);
    if (has_place &&
        (sqlite3_bind_blob(st, 2, place->ptr, NODE_ID_LEN, SQLITE_TRANSIENT) ||
         sqlite3_bind_blob(st, 3, place->ptr + NODE_ID_LEN,
                           (int)(place->len - NODE_ID_LEN), SQLITE_TRANSIENT)))
        e = ERR_NOMEM;
    else
        e = read_rows(op, st, read_entry);
    sqlite3_finalize(st);
    return e;
}

static enum err read_page(struct reasons_op *op)
{
    struct store_inventory *at = op->inventory;
    enum err e = ERR_NOT_FOUND;

    op->hash = at->after;
    if (!at->is_at_values &&
        (e = list_blobs(op, blobs_sql, &op->hash, 1)) == ERR_NOT_FOUND) {
        at->is_at_values = true;
        buf_init(&at->place, NODE_ID_LEN + DOC_KEY_MAX);
    }
    if (at->is_at_values)
        e = list_values(op);
    at->is_complete = e == ERR_NOT_FOUND;
    return at->is_complete ? ERR_OK : e;
}

/* Run a query whose parameter is `h`. It may have no rows. */
static enum err query_hash(struct reasons_op *op, const char *text,
                           const struct hash *h, reason_row_fn *on_row)
{
    sqlite3_stmt *st = NULL;
    enum err e = prepare(op, text, &st);

    if (e == ERR_OK) {
        db_bind_hash(st, 1, h);
        e = read_rows(op, st, on_row);
    }
    sqlite3_finalize(st);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err read_container(struct reasons_op *op, sqlite3_stmt *st)
{
    struct hash id;
    enum err e = db_column_hash(st, 0, &id);

    return e == ERR_OK ? buf_add(op->containers, &id, sizeof id) : e;
}

/* Append the parents of a blob to op->containers, and subtract them from its `references`. The rest are
 * entries of documents. Neither table has an index by hash, so a count of 0 saves a scan. */
static enum err find_parents(struct reasons_op *op, const struct hash *h,
                             int64_t *references)
{
    size_t begin = op->containers->len;
    enum err e = *references > 0
                     ? query_hash(op, parents_sql, h, read_container)
                     : ERR_OK;

    *references -= (int64_t)((op->containers->len - begin) / HASH_SIZE);
    return e;
}

/* A blob and the collections that contain it, breadth first. */
struct ancestry {
    struct hash at[FOUND_BLOBS];
    int64_t references[FOUND_BLOBS];
    size_t len;
};

static void add_ancestor(struct ancestry *a, const struct hash *h)
{
    for (size_t i = 0; i < a->len; i++)
        if (hash_equal(&a->at[i], h))
            return;
    if (a->len < FOUND_BLOBS)
        a->at[a->len++] = *h;
}

static enum err find_ancestors(struct reasons_op *op, struct ancestry *a)
{
    struct buf parents;
    size_t counted = 0;
    enum err e = ERR_OK;

    buf_init(&parents, SIZE_MAX);
    op->containers = &parents;
    for (size_t i = 0; e == ERR_OK && i < a->len && a->len < FOUND_BLOBS; i++) {
        if (i == counted) {
            counted = a->len;
            e = refs_count_in_scan(op->sql, &a->at[i], counted - i,
                                   &a->references[i]);
        }
        parents.len = 0;
        if (e == ERR_OK)
            e = find_parents(op, &a->at[i], &a->references[i]);
        for (size_t at = 0; at < parents.len; at += HASH_SIZE)
            add_ancestor(a, (const struct hash *)(parents.ptr + at));
    }
    op->containers = NULL;
    buf_clear(&parents);
    return e;
}

/* `op->hash` is the blob. */
static enum err read_file(struct reasons_op *op, sqlite3_stmt *st)
{
    const void *name = sqlite3_column_blob(st, 0);
    size_t len = (size_t)sqlite3_column_bytes(st, 0);
    struct store_reason r = {.kind = REASON_FILE,
                             .hash = op->hash,
                             .is_sequence = sqlite3_column_int(st, 1) != 0,
                             .is_current = len <= STORE_NAME_MAX &&
                                           sqlite3_column_int(st, 3) != 0};

    if (name == NULL || sqlite3_column_bytes(st, 2) != NODE_ID_LEN)
        return ERR_CORRUPT;
    memcpy(r.name, name, min_u64(len, STORE_NAME_MAX));
    memcpy(&r.writer, sqlite3_column_blob(st, 2), NODE_ID_LEN);
    return add_reason(op, &r);
}

static enum err find_reasons(struct reasons_op *op)
{
    struct ancestry a = {.at = {op->hash}, .len = 1};
    enum err e = find_ancestors(op, &a);

    if (e == ERR_OK)
        e = list_blobs(op, blob_sql, a.at, a.len);
    if (e == ERR_OK && a.references[0] != 0)
        e = query_hash(op, documents_sql, &op->hash, read_value);
    for (size_t i = 0; e == ERR_OK && i < a.len; i++) {
        op->hash = a.at[i];
        e = query_hash(op, files_sql, &op->hash, read_file);
    }
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err find_containers(struct reasons_op *op)
{
    struct buf *out = op->containers;
    int64_t references = 0;
    enum err e = refs_count_in_scan(op->sql, &op->hash, 1, &references);

    if (e == ERR_OK)
        e = find_parents(op, &op->hash, &references);
    if (e == ERR_OK && references != 0)
        e = query_hash(op, document_ids_sql, &op->hash, read_container);
    if (e == ERR_OK)
        e = query_hash(op, "SELECT hash FROM blobs WHERE hash = ?1", &op->hash,
                       read_container);
    if (out->len > 0)
        qsort(out->ptr, out->len / HASH_SIZE, HASH_SIZE, hash_order);
    return e;
}

/* ---- the reasons of another node ------------------------------------------*/

static enum store_standing judge(const struct reasons_op *op, sqlite3_stmt *st,
                                 struct store_reason *r)
{
    enum row_owner owner = (enum row_owner)sqlite3_column_int(st, 0);
    bool has_tag = sqlite3_column_type(st, 3) != SQLITE_NULL;
    uint64_t name_ms = db_column_u64(st, 2), tag_ms = db_column_u64(st, 4);
    bool is_kept = owner == ROW_ASKED;

    if (r->kind == REASON_VALUE && sqlite3_column_int(st, 5) == 0)
        return STANDING_NO_DOCUMENT;
    if (r->kind == REASON_TAG && has_tag && sqlite3_column_int(st, 3) == 0) {
        if (tag_ms <= r->set_ms)
            return STANDING_CONFLICT;
        r->kind = REASON_KEPT;
    }
    if (sqlite3_column_int(st, 1) == 0)
        return STANDING_MISSING;
    if (r->kind == REASON_NAME && is_kept && sqlite3_column_int64(st, 2) < 0)
        return STANDING_COPY;
    if (r->kind == REASON_VALUE)
        is_kept = owner != ROW_CACHED && owner != ROW_FETCHED &&
                  sqlite3_column_int(st, 6) != 0;
    else if (r->kind == REASON_TAG)
        is_kept = has_tag && tag_ms + op->slack_ms >= r->set_ms;
    else if (r->kind == REASON_NAME)
        is_kept &= name_ms > 0 && name_ms + op->slack_ms >= r->set_ms;
    return is_kept ? STANDING_HELD : STANDING_MISSING;
}

static enum err check_reasons(struct reasons_op *op)
{
    sqlite3_stmt *st = NULL;
    enum err e = prepare(op, standing_sql, &st);

    for (size_t i = 0; e == ERR_OK && i < op->len; i++) {
        struct store_reason *r = &op->at[i];

        db_bind_hash(st, 1, &r->hash);
        sqlite3_bind_blob(st, 2, r->name, (int)strlen(r->name), SQLITE_STATIC);
        sqlite3_bind_blob(st, 3, &r->doc, NODE_ID_LEN, SQLITE_STATIC);
        db_bind_u64(st, 4, r->children);
        sqlite3_bind_blob(st, 5, r->key, (int)strlen(r->key), SQLITE_STATIC);
        if (sqlite3_step(st) == SQLITE_ROW)
            op->standings[i] = judge(op, st, r);
        else
            e = ERR_IO;
        sqlite3_reset(st);
    }
    sqlite3_finalize(st);
    return e;
}

/* ---- queries --------------------------------------------------------------*/

static enum err run_query(struct job *j)
{
    struct reasons_op *op = LIST_ENTRY(j, struct reasons_op, job);
    enum err e = scan_open(j, &op->sql);

    /* The counts of references must match the rows that later statements see. */
    if (e == ERR_OK &&
        sqlite3_exec(op->sql, "BEGIN", NULL, NULL, NULL) != SQLITE_OK)
        e = ERR_IO;
    if (e == ERR_OK)
        e = op->query(op);
    sqlite3_finalize(op->labels);
    return scan_close(j, op->sql, e);
}

static void report(const struct reasons_op *op, enum err e)
{
    if (op->done != NULL) {
        op->done(e, op->arg);
        return;
    }
    op->found(e, op->at, e == ERR_OK ? op->len : 0, op->arg);
    free(op->at);
}

static void end_query(struct job *j)
{
    struct reasons_op *op = LIST_ENTRY(j, struct reasons_op, job);

    report(op, j->err);
    op_free(op);
}

static void start_query(struct store *s, const struct reasons_op *request)
{
    struct reasons_op *op = op_new(s, sizeof *op);
    size_t skip = offsetof(struct reasons_op, query);

    if (op == NULL) {
        report(request, ERR_NOMEM);
        return;
    }
    memcpy((char *)op + skip, (const char *)request + skip, sizeof *op - skip);
    op->job.is_cancelled = request->job.is_cancelled;
    if (op->job.err != ERR_OK)
        job_later(&op->job, end_query);
    else
        job_scan(&op->job, run_query, end_query);
}

void store_read_inventory(struct store *s, struct store_inventory *at,
                          store_reasons_fn *done, void *arg)
{
    start_query(
        s, &(struct reasons_op){
               .query = read_page, .inventory = at, .found = done, .arg = arg});
}

void store_inventory_clear(struct store_inventory *at)
{
    buf_clear(&at->place);
    *at = (struct store_inventory){0};
}

void store_find_reasons(struct store *s, const struct hash *h,
                        const atomic_bool *is_cancelled, store_reasons_fn *done,
                        void *arg)
{
    start_query(s, &(struct reasons_op){.job.is_cancelled = is_cancelled,
                                        .query = find_reasons,
                                        .hash = *h,
                                        .found = done,
                                        .arg = arg});
}

void store_find_containers(struct store *s, const struct hash *h,
                           struct buf *out, store_done_fn *done, void *arg)
{
    start_query(s, &(struct reasons_op){.query = find_containers,
                                        .hash = *h,
                                        .containers = out,
                                        .done = done,
                                        .arg = arg});
}

void store_check_reasons(struct store *s, struct store_reason *at, size_t len,
                         uint64_t slack_ms, enum store_standing *out,
                         store_done_fn *done, void *arg)
{
    start_query(s, &(struct reasons_op){.query = check_reasons,
                                        .at = at,
                                        .len = len,
                                        .slack_ms = slack_ms,
                                        .standings = out,
                                        .done = done,
                                        .arg = arg});
}

/* ---- taking over ----------------------------------------------------------*/

struct reason_taking {
    struct store *store;
    struct store_reason reason;
    store_done_fn *done;
    void *arg;
};

/* Unlike name_row_add(), this does not make the blob the newest one with its name. */
static enum err take_name(struct db *db, const struct store_reason *r)
{
    sqlite3_stmt *st = db_stmt(db, DB_NAME_TIME);
    int64_t ms = r->kind == REASON_NAME
                     ? (int64_t)r->set_ms
                     : (int64_t)clock_wall_ms() - NAME_COPY_OFFSET;
    int len = (int)strlen(r->name);
    bool is_present;
    enum err e;

    if (!store_name_is_valid(r->name, (size_t)len))
        return ERR_OK;
    db_bind_hash(st, 1, &r->hash);
    sqlite3_bind_blob(st, 2, r->name, len, SQLITE_STATIC);
    e = db_find(db, st);
    is_present = e == ERR_OK && sqlite3_column_int64(st, 0) >= ms;
    sqlite3_reset(st);
    if (is_present || (e != ERR_OK && e != ERR_NOT_FOUND))
        return e;
    st = db_stmt(db, DB_NAME_ADD);
    db_bind_hash(st, 1, &r->hash);
    sqlite3_bind_blob(st, 2, r->name, len, SQLITE_STATIC);
    sqlite3_bind_int64(st, 3, ms);
    changes_note_label(db, &r->hash);
    return db_done(db, st);
}

static enum err take_tag(struct db *db, const struct store_reason *r)
{
    struct store_tag old, tag = {.hash = r->hash,
                                 .is_sequence = r->is_sequence,
                                 .set_ms = r->set_ms};
    enum err e = tag_row_get(db, r->name, &old);

    if (!tag_is_valid(r->name))
        return ERR_INVALID;
    if (e == ERR_OK && !hash_equal(&old.hash, &r->hash))
        return ERR_MISMATCH;
    tag_copy_name(tag.name, r->name);
    return e == ERR_OK || e == ERR_NOT_FOUND ? tag_row_set(db, &tag) : e;
}

static enum err take_value(struct db *db, const struct hash *h,
                           const struct row *row)
{
    bool is_named;
    enum err e = refs_find(db, h, &is_named);

    if (e != ERR_OK || !is_named)
        return e != ERR_OK ? e : ERR_NOT_FOUND;
    return row->owner == ROW_CACHED || row->owner == ROW_FETCHED
               ? row_set_owner(db, h, row, ROW_DOCS)
               : ERR_OK;
}

static enum err take_reason(struct db *db, void *arg)
{
    const struct store_reason *r = &((struct reason_taking *)arg)->reason;
    struct row row;
    enum err e = row_get(db, &r->hash, &row);

    if (e != ERR_OK)
        return e;
    if (r->kind == REASON_VALUE)
        return take_value(db, &r->hash, &row);
    if (r->kind == REASON_TAG)
        return take_tag(db, r);
    e = refs_keep(db, &r->hash);
    return e == ERR_OK ? take_name(db, r) : e;
}

static void end_taking(enum err e, void *arg)
{
    const struct reason_taking *t = arg;

    if (e == ERR_OK)
        table_keep(t->store, &t->reason.hash);
    if (e == ERR_OK && t->reason.kind == REASON_TAG)
        store_tell(t->store, STORE_TAGGED, &t->reason.hash, 0, t->reason.name);
    t->done(e, t->arg);
}

void store_take_reason(struct store *s, const struct store_reason *r,
                       store_done_fn *done, void *arg)
{
    store_step_copy(s, STORE_WRITE, take_reason, end_taking,
                    &(struct reason_taking){s, *r, done, arg},
                    sizeof(struct reason_taking));
}
