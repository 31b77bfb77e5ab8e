/* Changes of single names: entries of other members, local writes, and rows.
 *
 * This file makes the only decisions that release a row. Each is verified in the transaction of the
 * release:
 *
 *   1. The current entry is a tombstone                    put_entry()
 *   2. The current version takes the place of the row      put_row()
 *   3. Other members have confirmed the current version    release_confirmed()
 *
 * A name without an entry releases nothing. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "store/blob_int.h"
#include "store/durable.h"
#include "store/file_list/tables.h"
#include "store/list.h"
#include "store/named/hold_kinds.h"
#include "store/store_int.h"
#include "store/views/changes.h"

/* After the commit, an open handle of this blob must follow its row. */
struct handle_change {
    struct hash hash;
    bool is_cached;
};

struct change_op {
    struct store *store;
    int64_t home;
    struct file_merge *merge;       /* or */
    struct file_put *write;         /* or */
    const struct file_entry *entry; /* to keep or to release */
    bool is_import;                 /* of `write` */
    struct buf handles;             /* struct handle_change */
    struct store_tag
        old_tag; /* that a write has moved or removed, if it has a name */
    store_done_fn *done;
    void *arg;
};

/* Set `*found` to `out`, or to NULL if the name has no entry. */
static enum err find_entry(struct db *db, const char *name,
                           struct file_entry *out,
                           const struct file_entry **found)
{
    enum err e = file_entries_get(db, name, out);

    *found = e == ERR_OK ? out : NULL;
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err check_home(const struct change_op *op, const struct db *db)
{
    return op->home == db->tally.files.home ? ERR_OK : ERR_CLOSED;
}

/* ---- rows and their content -------------------------------------------------------*/

static enum err note_handle(struct change_op *op, const struct hash *h,
                            bool is_cached)
{
    const struct handle_change c = {*h, is_cached};

    return buf_add(&op->handles, &c, sizeof c);
}

/* A row with this hash is gone. */
static enum err release_content(struct change_op *op, struct db *db,
                                const struct hash *h)
{
    bool is_cached = false;
    enum err e = row_release(db, h, &is_cached);

    changes_note_label(db, h);
    return e == ERR_OK && is_cached ? note_handle(op, h, true) : e;
}

static enum err release_row(struct change_op *op, struct db *db,
                            const struct file_entry *row)
{
    enum err e = file_rows_delete(db, row->name);

    return e == ERR_OK ? release_content(op, db, &row->hash) : e;
}

/* `content` is as for durable_step_fn. Without its children, a collection would not keep its files. */
static enum err check_content(struct db *db, const struct file_entry *entry,
                              enum err content)
{
    sqlite3_stmt *st;
    enum err e;

    if (content != ERR_OK || entry->kind != FILE_FOLDER)
        return content;
    st = db_stmt(db, DB_CHILD_LIST);
    db_bind_hash(st, 1, &entry->hash);
    db_bind_u64(st, 2, 1);
    e = db_find(db, st);
    sqlite3_reset(st);
    return e;
}

/* `entry` is current, and its content is on disk. */
static enum err put_row(struct change_op *op, struct db *db,
                        const struct file_entry *entry)
{
    struct file_entry old;
    enum err found = file_rows_get(db, entry->name, &old), e;

    if (found != ERR_OK && found != ERR_NOT_FOUND)
        return found;
    e = file_rows_put(db, entry, found == ERR_NOT_FOUND);
    if (e == ERR_OK)
        e = row_hold(db, &entry->hash);
    if (e == ERR_OK)
        e = note_handle(op, &entry->hash, false);
    return e == ERR_OK && found == ERR_OK &&
                   !hash_equal(&old.hash, &entry->hash)
               ? release_content(op, db, &old.hash)
               : e;
}

/* A row with other content stays until its successor is safe. */
static enum err put_entry(struct change_op *op, struct db *db,
                          const struct file_entry *old,
                          const struct file_entry *new)
{
    struct file_entry row;
    enum err e = file_entries_put(db, old, new);

    if (e == ERR_OK)
        e = file_rows_get(db, new->name, &row);
    if (e != ERR_OK)
        return e == ERR_NOT_FOUND ? ERR_OK : e;
    if (new->kind == FILE_DELETED)
        return release_row(op, db, &row);
    return file_entry_has_same_content(&row, new)
               ? file_rows_put(db, new, false)
               : ERR_OK;
}

/* ---- entries of other members -------------------------------------------------------*/

/* Is `old` an import of this node that the writer of `new` may never have seen? Clocks can differ,
 * so a write shortly after the import counts too. */
static bool displaces_import(const struct file_merge *m,
                             const struct file_entry *old,
                             const struct file_entry *new)
{
    return old->version < FILE_IMPORTS_END && old->kind != FILE_DELETED &&
           node_id_equal(&old->writer, &m->self) &&
           !file_entry_has_same_content(old, new) &&
           new->version <=
               (FILE_IMPORTS_END - old->version) * 1000 + FILE_DRIFT_US;
}

static enum err keep_displaced(struct change_op *op, struct db *db,
                               const struct file_entry *import)
{
    struct file_entry row;
    enum err e = file_rows_get(db, import->name, &row);

    if (e != ERR_OK || !file_entry_has_same_content(&row, import))
        return e == ERR_NOT_FOUND ? ERR_OK : e;
    e = file_row_keep_as_blob(db, &row);
    if (e == ERR_OK)
        e = release_row(op, db, &row);
    return e == ERR_OK ? file_entry_write(&row, &op->merge->displaced) : e;
}

static enum err merge_entry(struct change_op *op, struct db *db,
                            const struct file_entry *new, uint64_t latest)
{
    struct file_merge *m = op->merge;
    const struct file_entry *old;
    struct file_entry stored;
    enum err e = find_entry(db, new->name, &stored, &old);

    if (e != ERR_OK || (old != NULL && file_entry_compare(new, old) <= 0))
        return e;
    /* A full disk still takes a tombstone that can free space. */
    if (new->version > latest ||
        (!db->has_room && (new->kind != FILE_DELETED || old == NULL))) {
        m->refused++;
        return ERR_OK;
    }
    if (old != NULL && displaces_import(m, old, new))
        e = keep_displaced(op, db, old);
    if (e == ERR_OK)
        e = put_entry(op, db, old, new);
    return e == ERR_OK ? file_entry_write(new, &m->stored) : e;
}

static enum err merge_entries(struct db *db, void *arg)
{
    struct change_op *op = arg;
    uint64_t latest = clock_wall_ms() * 1000 + FILE_DRIFT_US;
    struct file_entry entry;
    struct cursor c;
    enum err e = check_home(op, db);

    cursor_init(&c, op->merge->entries.ptr, op->merge->entries.len);
    while (e == ERR_OK && file_entry_read(&c, &entry))
        e = merge_entry(op, db, &entry, latest);
    assert(!c.failed);
    return e;
}

/* ---- local writes ---------------------------------------------------------------------*/

/* ERR_CONFLICT: `out` is a folder above the name. */
static enum err check_ancestors(struct db *db, const char *name,
                                struct file_entry *out)
{
    char above[FILE_NAME_SIZE];

    for (const char *at = name; (at = strchr(at + 1, '/')) != NULL;) {
        enum err e;

        memcpy(above, name, (size_t)(at - name));
        above[at - name] = '\0';
        e = file_entries_get(db, above, out);
        if (e == ERR_OK && out->kind == FILE_FOLDER)
            return ERR_CONFLICT;
        if (e != ERR_OK && e != ERR_NOT_FOUND)
            return e;
    }
    return ERR_OK;
}

/* After a race, a name can exist inside a folder. Its deletion ends that state. */
static enum err check_folders(struct db *db, struct file_put *w)
{
    const bool is_deletion = w->entry.kind == FILE_DELETED;
    struct file_entry other;
    enum err e;

    if (is_deletion && w->previous.kind != FILE_DELETED)
        return ERR_OK;
    e = check_ancestors(db, w->entry.name, &other);
    if (e == ERR_OK && w->entry.kind == FILE_FOLDER) {
        e = file_entries_find_below(db, w->entry.name, &other);
        e = e == ERR_OK ? ERR_CONFLICT : e == ERR_NOT_FOUND ? ERR_OK : e;
    }
    if (e == ERR_CONFLICT)
        w->previous = other;
    return e == ERR_OK && is_deletion ? ERR_NOT_FOUND : e;
}

static enum err follow_with_tag(struct change_op *op, struct db *db)
{
    const struct file_entry *entry = &op->write->entry;
    struct store_tag tag;
    bool is_cached;
    enum err e;

    if (!tag_is_valid(entry->name) ||
        hold_parse_tag(entry->name, NULL) != HOLD_TAG)
        return ERR_OK;
    e = tag_row_get(db, entry->name, &tag);
    if (e != ERR_OK ||
        (entry->kind != FILE_DELETED && hash_equal(&tag.hash, &entry->hash)))
        return e == ERR_NOT_FOUND ? ERR_OK : e;
    op->old_tag = tag;
    tag.hash = entry->hash;
    tag.is_sequence = entry->kind == FILE_FOLDER;
    e = entry->kind == FILE_DELETED
            ? tag_row_delete(db, entry->name, &tag, &is_cached)
            : tag_row_hold(db, &tag);
    return e == ERR_OK && tag_left_cached(db, &op->old_tag)
               ? note_handle(op, &op->old_tag.hash, true)
               : e;
}

/* The other members would reject each page that contained an entry which they cannot read. */
static bool is_readable(const struct file_entry *entry)
{
    uint8_t bytes[FILE_ENTRY_MAX];
    struct buf b = {.ptr = bytes, .cap = sizeof bytes, .max = sizeof bytes};
    struct file_entry copy;
    struct cursor c;

    if (file_entry_write(entry, &b) != ERR_OK)
        return false;
    cursor_init(&c, bytes, b.len);
    return file_entry_read(&c, &copy);
}

static enum err check_tag(struct db *db, const struct store_tag *expected)
{
    struct store_tag tag;
    enum err e = tag_row_get(db, expected->name, &tag);

    if (e != ERR_OK)
        return e == ERR_NOT_FOUND ? ERR_MISMATCH : e;
    return hash_equal(&tag.hash, &expected->hash) &&
                   tag.is_sequence == expected->is_sequence
               ? ERR_OK
               : ERR_MISMATCH;
}

/* `old` is the stored entry, or NULL. */
static enum err check_write(struct change_op *op, struct db *db,
                            const struct file_entry *old)
{
    struct file_put *w = op->write;
    const struct file_entry *current = old;
    enum err e = ERR_OK;

    if (!is_readable(&w->entry))
        return ERR_INVALID;
    if (w->seen != NULL &&
        (old == NULL || file_entry_compare(w->seen, old) > 0))
        current = w->seen;
    w->previous = current != NULL ? *current : (struct file_entry){0};
    if (op->is_import)
        return current == NULL || file_entry_compare(&w->entry, current) > 0
                   ? ERR_OK
                   : ERR_EXISTS;
    if (w->tag != NULL)
        e = check_tag(db, w->tag);
    if (e == ERR_OK && w->test != NULL)
        e = w->test(w->previous.kind != FILE_DELETED ? &w->previous : NULL,
                    w->test_arg);
    return e == ERR_OK ? check_folders(db, w) : e;
}

static enum err write_entry(struct db *db, enum err content, void *arg)
{
    struct change_op *op = arg;
    struct file_put *w = op->write;
    const struct file_entry *old = NULL;
    struct file_entry stored;
    enum err e = check_home(op, db);

    if (e == ERR_OK)
        e = find_entry(db, w->entry.name, &stored, &old);
    if (e == ERR_OK)
        e = check_write(op, db, old);
    if (e == ERR_OK && !op->is_import)
        e = check_content(db, &w->entry, content);
    if (e != ERR_OK)
        return e;
    if (w->entry.kind != FILE_DELETED && !db->has_room)
        return ERR_NO_SPACE;
    if (!op->is_import) {
        w->entry.time_ms = clock_wall_ms();
        w->entry.version =
            max_u64(max_u64(w->entry.time_ms * 1000, FILE_IMPORTS_END),
                    w->previous.version + 1);
    }
    e = put_entry(op, db, old, &w->entry);
    if (e == ERR_OK && w->entry.kind != FILE_DELETED)
        e = put_row(op, db, &w->entry);
    return e == ERR_OK && !op->is_import && !w->keeps_tag
               ? follow_with_tag(op, db)
               : e;
}

static enum err write_at_once(struct db *db, void *arg)
{
    return write_entry(db, ERR_OK, arg);
}

/* ---- copies -------------------------------------------------------------------------*/

static enum err check_current(const struct change_op *op, struct db *db)
{
    const struct file_entry *current = NULL;
    struct file_entry stored;
    enum err e = check_home(op, db);

    if (e == ERR_OK)
        e = find_entry(db, op->entry->name, &stored, &current);
    return e == ERR_OK && (current == NULL ||
                           file_entry_compare(current, op->entry) != 0)
               ? ERR_MISMATCH
               : e;
}

static enum err keep_current(struct db *db, enum err content, void *arg)
{
    struct change_op *op = arg;
    enum err e = check_current(op, db);

    if (e == ERR_OK)
        e = check_content(db, op->entry, content);
    return e == ERR_OK ? put_row(op, db, op->entry) : e;
}

static enum err release_confirmed(struct db *db, void *arg)
{
    struct change_op *op = arg;
    struct file_entry row;
    enum err e = check_current(op, db);

    if (e == ERR_OK)
        e = file_rows_get(db, op->entry->name, &row);
    if (e == ERR_OK)
        return release_row(op, db, &row);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* ---- requests -----------------------------------------------------------------------*/

static void update_handles(const struct change_op *op)
{
    const struct handle_change *at = (const void *)op->handles.ptr;

    for (size_t i = 0; i < op->handles.len / sizeof *at; i++) {
        if (at[i].is_cached)
            table_release(op->store, &at[i].hash);
        else
            table_keep(op->store, &at[i].hash);
    }
}

static void report_tag(const struct change_op *op)
{
    const struct file_entry *entry = &op->write->entry;

    store_tell(op->store, STORE_UNTAGGED, &op->old_tag.hash, 0, entry->name);
    if (entry->kind != FILE_DELETED)
        store_tell(op->store, STORE_TAGGED, &entry->hash, 0, entry->name);
}

static void end_change(enum err e, void *arg)
{
    struct change_op *op = arg;

    if (e == ERR_OK)
        update_handles(op);
    if (e == ERR_OK && op->old_tag.name[0] != '\0')
        report_tag(op);
    buf_clear(&op->handles);
    op->done(e, op->arg);
}

static struct change_op make_op(struct store *s, int64_t home,
                                store_done_fn *done, void *arg)
{
    struct change_op op = {.store = s, .home = home, .done = done, .arg = arg};

    buf_init(&op.handles, SIZE_MAX);
    return op;
}

static void start_with_content(struct change_op *op,
                               const struct file_entry *entry,
                               durable_step_fn *step)
{
    assert(entry->kind != FILE_DELETED);
    store_step_durable(op->store, &entry->hash, entry->kind == FILE_FOLDER,
                       step, end_change, op, sizeof *op);
}

void store_files_merge(struct store *s, struct file_merge *m,
                       store_done_fn *done, void *arg)
{
    struct change_op op = make_op(s, m->home, done, arg);

    op.merge = m;
    m->refused = 0;
    buf_init(&m->stored, SIZE_MAX);
    buf_init(&m->displaced, SIZE_MAX);
    store_step_copy(s, STORE_WRITE, merge_entries, end_change, &op, sizeof op);
}

void store_files_write(struct store *s, struct file_put *w, store_done_fn *done,
                       void *arg)
{
    struct change_op op = make_op(s, w->home, done, arg);

    assert(file_name_fault(slice_of_string(w->entry.name)) == NULL);
    op.write = w;
    op.is_import = w->entry.version != 0;
    if (w->entry.kind == FILE_DELETED || op.is_import)
        store_step_copy(s, STORE_WRITE, write_at_once, end_change, &op,
                        sizeof op);
    else
        start_with_content(&op, &w->entry, write_entry);
}

void store_files_keep(struct store *s, int64_t home,
                      const struct file_entry *entry, store_done_fn *done,
                      void *arg)
{
    struct change_op op = make_op(s, home, done, arg);

    op.entry = entry;
    start_with_content(&op, entry, keep_current);
}

void store_files_release(struct store *s, int64_t home,
                         const struct file_entry *entry, store_done_fn *done,
                         void *arg)
{
    struct change_op op = make_op(s, home, done, arg);

    op.entry = entry;
    store_step_copy(s, STORE_WRITE, release_confirmed, end_change, &op,
                    sizeof op);
}
