/* Each sum covers the rows of its category, as the maps define it. An update preserves that in three
 * passes:
 *
 *   1. Apply the changed rows under the old categories. The sums now cover the rows of the snapshot.
 *   2. Apply the changed children under the old kinds of their parents. The maps now count the children
 *      of the snapshot. A file whose category changes moves its row to the other sum.
 *   3. Move the children of each parent whose kind has changed. */
#include "store/views/usage.h"

#include "store/scan.h"

#define KEY_BYTES 16 /* of a hash: enough to exclude collisions */

/* Returns the first of the PARENT_KINDS maps that has the key, or PARENT_KINDS. */
static enum usage_category find_kind(const struct map *maps,
                                     const struct hash *h)
{
    enum usage_category kind = USAGE_IN_KEPT;

    while (kind < PARENT_KINDS && map_get(&maps[kind], h) == NULL)
        kind++;
    return kind;
}

/* ERR_CORRUPT: the count would be negative, because another program has changed the table. */
static enum err change_count(struct map *counts, const struct hash *h, int sign)
{
    intptr_t count = (intptr_t)map_get(counts, h) + sign;

    if (count != 0)
        return count > 0 ? map_set(counts, h, (void *)count) : ERR_CORRUPT;
    map_remove(counts, h);
    if (counts->len == 0) {
        map_clear(counts);
        map_init(counts, KEY_BYTES, SIZE_MAX);
    }
    return ERR_OK;
}

static void add_to_category(struct usage_view *u, enum usage_category category,
                            struct row_usage row, int sign)
{
    struct store_usage_part *sum =
        row.is_partial ? &u->partial[category] : &u->complete[category];

    sum->blobs += (uint64_t)sign;
    sum->bytes += (uint64_t)sign * row.held_bytes;
    sum->allocated += (uint64_t)sign * (row.held_bytes - row.hole_bytes);
}

static void count_blob(struct usage_view *u, const struct hash *h,
                       struct row_usage row, int sign)
{
    enum usage_category category = USAGE_KEPT;

    if (row.owner == ROW_DOCS)
        category = find_kind(u->children, h);
    else if (row.owner == ROW_CACHED)
        category = USAGE_CACHED;
    add_to_category(u, category, row, sign);
}

static enum err read_parent_kind(struct db *db, const struct hash *parent,
                                 enum usage_category *out)
{
    struct row row;
    enum err e = row_get(db, parent, &row);

    *out = USAGE_IN_DELETED;
    if (e == ERR_OK)
        *out = row.owner == ROW_CACHED ? USAGE_IN_CACHED : USAGE_IN_KEPT;
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* Count a row of the table children in both maps. The sums do not change. */
static enum err count_pair(struct usage_view *u, struct db *db,
                           const struct hash *parent, const struct hash *child,
                           int sign)
{
    enum usage_category kind = find_kind(u->parents, parent);
    enum err e =
        kind < PARENT_KINDS ? ERR_OK : read_parent_kind(db, parent, &kind);

    if (e == ERR_OK)
        e = change_count(&u->parents[kind], parent, sign);
    return e == ERR_OK ? change_count(&u->children[kind], child, sign) : e;
}

/* ---- building --------------------------------------------------------------*/

struct usage_scan {
    struct usage_view *view;
    struct db *db;
};

static enum err scan_pair(sqlite3_stmt *st, void *arg)
{
    const struct usage_scan *scan = arg;
    struct hash parent, child;
    enum err e = db_column_hash(st, 0, &parent);

    if (e == ERR_OK)
        e = db_column_hash(st, 1, &child);
    return e == ERR_OK ? count_pair(scan->view, scan->db, &parent, &child, 1)
                       : e;
}

static enum err scan_blob(sqlite3_stmt *st, void *view)
{
    struct row_usage row = {(enum row_owner)sqlite3_column_int(st, 1),
                            sqlite3_column_int(st, 2) == ROW_PARTIAL,
                            db_column_u64(st, 3), db_column_u64(st, 4)};
    struct hash h;
    enum err e = db_column_hash(st, 0, &h);

    if (e == ERR_OK)
        count_blob(view, &h, row, 1);
    return e;
}

enum err usage_build(struct usage_view *u, struct db *db)
{
    enum err e;

    for (int kind = 0; kind < PARENT_KINDS; kind++) {
        map_init(&u->parents[kind], KEY_BYTES, SIZE_MAX);
        map_init(&u->children[kind], KEY_BYTES, SIZE_MAX);
    }
    e = scan_rows(db->sql, "SELECT parent, child FROM children", false,
                  scan_pair, &(struct usage_scan){u, db});
    if (e != ERR_OK)
        return e;
    return scan_rows(db->sql,
                     "SELECT hash, owner, state, held, holes FROM blobs", false,
                     scan_blob, u);
}

void usage_clear(struct usage_view *u)
{
    for (int kind = 0; kind < PARENT_KINDS; kind++) {
        map_clear(&u->parents[kind]);
        map_clear(&u->children[kind]);
    }
    *u = (struct usage_view){0};
}

/* ---- updating --------------------------------------------------------------*/

/* Move the row of a file out of the category `old`, if its parents now give it another one. */
static enum err move_file(struct usage_view *u, struct db *db,
                          const struct hash *h, enum usage_category old)
{
    enum usage_category new = find_kind(u->children, h);
    struct row row;
    enum err e;

    if (new == old)
        return ERR_OK;
    e = row_get(db, h, &row);
    if (e == ERR_OK && row.owner == ROW_DOCS) {
        add_to_category(u, old, row_usage_of(&row), -1);
        add_to_category(u, new, row_usage_of(&row), 1);
    }
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err update_child(struct usage_view *u, struct db *db,
                             const struct db_change *c)
{
    enum usage_category old = find_kind(u->children, &c->child);
    enum err e = count_pair(u, db, &c->hash, &c->child, c->sign);

    return e == ERR_OK ? move_file(u, db, &c->child, old) : e;
}

/* One parent of the child has changed its kind. */
static enum err recount_child(struct usage_view *u, struct db *db,
                              const struct hash *child,
                              enum usage_category from, enum usage_category to)
{
    enum usage_category old = find_kind(u->children, child);
    enum err e = change_count(&u->children[from], child, -1);

    if (e == ERR_OK)
        e = change_count(&u->children[to], child, 1);
    return e == ERR_OK ? move_file(u, db, child, old) : e;
}

static enum err update_parent(struct usage_view *u, struct db *db,
                              const struct hash *h)
{
    enum usage_category old = find_kind(u->parents, h), new = old;
    enum err e = old < PARENT_KINDS ? read_parent_kind(db, h, &new) : ERR_OK;
    sqlite3_stmt *st;

    if (e != ERR_OK || new == old)
        return e;
    e = map_set(&u->parents[new], h, map_remove(&u->parents[old], h));
    st = db_stmt(db, DB_CHILD_LIST);
    db_bind_hash(st, 1, h);
    db_bind_u64(st, 2, INT64_MAX);
    while (e == ERR_OK && db_next(db, st, &e)) {
        struct hash child;

        e = db_column_hash(st, 0, &child);
        if (e == ERR_OK)
            e = recount_child(u, db, &child, old, new);
    }
    sqlite3_reset(st);
    return e;
}

enum err usage_update(struct usage_view *u, struct db *db,
                      const struct db_changes *changes)
{
    const struct db_change *at = changes->at;
    enum err e = ERR_OK;

    for (size_t i = 0; i < changes->len; i++)
        if (at[i].kind == CHANGE_ROW)
            count_blob(u, &at[i].hash, at[i].row, at[i].sign);
    for (size_t i = 0; e == ERR_OK && i < changes->len; i++)
        if (at[i].kind == CHANGE_CHILD)
            e = update_child(u, db, &at[i]);
    for (size_t i = 0; e == ERR_OK && i < changes->len; i++)
        if (at[i].kind == CHANGE_ROW)
            e = update_parent(u, db, &at[i].hash);
    return e;
}

/* ---- reading ---------------------------------------------------------------*/

static void add_part(struct store_usage_part *sum,
                     const struct store_usage_part *part)
{
    sum->blobs += part->blobs;
    sum->bytes += part->bytes;
    sum->allocated += part->allocated;
}

struct store_usage usage_get(const struct usage_view *u)
{
    struct store_usage out = {.kept = u->complete[USAGE_KEPT],
                              .cache = u->complete[USAGE_CACHED],
                              .documents = u->complete[USAGE_VALUE],
                              .collections = u->complete[USAGE_IN_KEPT]};

    add_part(&out.cache, &u->complete[USAGE_IN_CACHED]);
    add_part(&out.cache, &u->complete[USAGE_IN_DELETED]);
    for (int category = 0; category < USAGE_CATEGORIES; category++)
        add_part(&out.partial, &u->partial[category]);
    return out;
}

struct store_usage_part usage_get_cached_files(const struct usage_view *u)
{
    struct store_usage_part out = u->complete[USAGE_IN_CACHED];

    add_part(&out, &u->partial[USAGE_IN_CACHED]);
    return out;
}

bool usage_is_child(const struct usage_view *u, const struct hash *h)
{
    return find_kind(u->children, h) < PARENT_KINDS;
}
