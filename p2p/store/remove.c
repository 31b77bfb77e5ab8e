/* Every removal takes these steps:
 *
 *     wait for the end of a pause -> enter the gate of the hash -> check its users and computed holds
 *     -> in one commit: check the stored references, delete the row, and note the hash (sweep.h)
 *     -> the handle leaves the table -> the files are removed
 *
 * Files are removed last. If a crash leaves some of them, the sweep after the start
 * (sweep.c) finds the note and removes them. */
#include "store/remove.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "store/blob_int.h"
#include "store/cache.h"
#include "store/doc_refs.h"
#include "store/file_list/tables.h"
#include "store/list.h"
#include "store/named/automatic.h"
#include "store/named/superseded.h"
#include "store/store_int.h"
#include "store/sweep.h"
#include "store/views/changes.h"

enum remove_kind {
    REMOVE_ASKED,
    REMOVE_NAME,
    REMOVE_UNNEEDED,   /* not in use, and no tag */
    REMOVE_SUPERSEDED, /* likewise, and only superseded entries name it */
    REMOVE_DOUBTFUL    /* only if nobody needs it: doc_refs.h */
};

struct remove_op {
    struct job job;
    enum remove_kind kind;
    struct hash hash;
    bool force;
    enum remove_scope scope;
    enum store_hold hold;
    bool needs_mark;      /* only an automatic copy */
    uint64_t max_used_ms; /* a blob that was used later stays; 0: no limit */
    int64_t doubt;        /* the note of REMOVE_DOUBTFUL */
    const struct superseded_value *value; /* of REMOVE_SUPERSEDED; borrowed */
    bool stays;                           /* it is needed */
    bool becomes_cached;
    const struct name_deletion *naming; /* of REMOVE_NAME; borrowed */
    bool has_files;
    uint64_t number; /* of its note in sweep.h, if is_noted */
    bool is_noted;
    bool had_children;
    uint64_t size;
    char name[STORE_NAME_MAX + 1]; /* for the listener; "": none */
    char **tags;                   /* that went */
    size_t tags_len;
    store_done_fn *done;
    void *arg;
};

void store_set_holds(struct store *s, store_holds_fn *fn, void *arg)
{
    s->holds = fn;
    s->holds_arg = arg;
}

void store_set_guard(struct store *s, store_guard_fn *fn, void *arg)
{
    s->guard = fn;
    s->guard_arg = arg;
}

enum store_hold remove_find_hold(const struct store *s, const struct hash *h)
{
    return s->holds != NULL ? s->holds(h, s->holds_arg) : STORE_UNHELD;
}

static struct remove_op *to_remove(struct job *j)
{
    return LIST_ENTRY(j, struct remove_op, job);
}

static void answer_remove(struct job *j)
{
    struct remove_op *op = to_remove(j);
    store_done_fn *done = op->done;
    void *arg = op->arg;
    enum err e = j->err;

    free(op->tags);
    op_free(op);
    if (done != NULL)
        done(e, arg);
}

static enum err unlink_files(struct job *j)
{
    struct remove_op *op = to_remove(j);

    return files_unlink(&j->store->files, &op->hash);
}

static void files_gone(struct job *j)
{
    struct remove_op *op = to_remove(j);

    /* The blob is deleted. After an error the next start removes the files. */
    if (op->is_noted && j->err == ERR_OK)
        deleted_unlinked(j->store, &op->hash, op->number);
    j->err = ERR_OK;
    answer_remove(j);
}

static void report_untagged(const struct remove_op *op)
{
    for (size_t i = 0; i < op->tags_len; i++)
        store_tell(op->job.store, STORE_UNTAGGED, &op->hash, 0, op->tags[i]);
}

static void rows_gone(struct job *j)
{
    struct remove_op *op = to_remove(j);
    struct store *s = j->store;
    struct blob *b = table_peek(s, &op->hash);

    /* Even without a row, a large collection may have released further files. */
    if (j->err == ERR_OK && op->had_children)
        fade_start(s);
    if (j->err != ERR_OK || op->stays) {
        if (b != NULL)
            b->is_leaving = false;
        if (j->err == ERR_OK && op->becomes_cached)
            table_release(s, &op->hash);
        if (j->err == ERR_OK)
            report_untagged(op);
        answer_remove(j);
        return;
    }
    if (b != NULL)
        table_detach(b);
    report_untagged(op);
    if (op->kind != REMOVE_DOUBTFUL &&
        (op->value == NULL || !op->value->is_automatic))
        store_tell(s, STORE_REMOVED, &op->hash, op->size,
                   op->name[0] != '\0' ? op->name : NULL);
    if (s->on_deleted != NULL)
        s->on_deleted(&op->hash, s->on_deleted_arg);
    if (op->has_files)
        job_sync(j, unlink_files, files_gone);
    else
        answer_remove(j);
}

static bool may_delete_tag(const struct remove_op *op, const char *tag)
{
    return op->force && (op->naming == NULL || op->naming->is_user_tag(tag));
}

/* Delete the tags that the request may end, which can change the owner of the row.
 * ERR_CONFLICT: the blob has other tags, or the row of a file needs it. */
static enum err delete_tags(struct remove_op *op, struct db *db)
{
    struct store_tag old;
    bool is_cached, has_row = false;
    size_t len;
    enum err e = tag_rows_of(db, &op->hash, &op->tags, &len);

    op->tags_len = 0;
    for (size_t i = 0; i < len && e == ERR_OK; i++)
        if (may_delete_tag(op, op->tags[i])) {
            e = tag_row_delete(db, op->tags[i], &old, &is_cached);
            op->tags[op->tags_len++] = op->tags[i];
        }
    /* After a forced deletion of the content, the row stays, so that the node fetches its copy again. */
    if (e == ERR_OK && !(op->force && op->naming == NULL))
        e = file_rows_have(db, &op->hash, &has_row);
    return e == ERR_OK && (op->tags_len < len || has_row) ? ERR_CONFLICT : e;
}

/* An unreadable name must not prevent the deletion. */
static void remember_name(struct remove_op *op, struct db *db)
{
    struct slice *names;
    size_t len;

    if (name_rows_of(db, &op->hash, &names, &len) == ERR_OK && len > 0)
        memcpy(op->name, names[0].ptr, names[0].len);
    free(names);
}

static enum err delete_row(struct remove_op *op, struct db *db,
                           const struct row *row)
{
    enum err e;

    assert(op->hold == STORE_UNHELD || op->scope == REMOVE_ALSO_SPARED);
    if (op->kind != REMOVE_DOUBTFUL)
        remember_name(op, db);
    e = row_delete(db, &op->hash, row);
    op->is_noted = row->content == 0;
    if (e == ERR_OK && op->is_noted)
        e = deleted_note(db, &op->hash, op->number);
    return e == ERR_OK ? children_drop(db, &op->hash, &op->had_children) : e;
}

/* The collections that contain this blob become incomplete. */
static enum err doubt_summaries(struct db *db, const struct hash *h)
{
    sqlite3_stmt *st = db_stmt(db, DB_SUMMARY_DOUBT);

    db_bind_hash(st, 1, h);
    return changes_note_labels(db, st);
}

static enum err delete_rows(struct job *j, struct db *db)
{
    struct remove_op *op = to_remove(j);
    bool is_named = false;
    struct row row;
    enum err e = row_get(db, &op->hash, &row);

    if (e == ERR_OK)
        e = refs_find(db, &op->hash, &is_named);
    if (e == ERR_OK && is_named)
        e = op->force ? doubt_summaries(db, &op->hash) : ERR_CONFLICT;
    if (e != ERR_OK)
        return e;
    op->size = row.size;
    e = delete_tags(op, db);
    /* Its owner may be another one now. */
    if (e == ERR_OK)
        e = row_get(db, &op->hash, &row);
    return e == ERR_OK ? delete_row(op, db, &row) : e;
}

/* The content stays for another reference, which `owner` stands for. */
static enum err hand_over(struct remove_op *op, struct db *db,
                          const struct row *old, enum row_owner owner)
{
    struct row new = *old;

    op->stays = true;
    op->becomes_cached = owner == ROW_CACHED;
    new.owner = owner;
    new.used_ms =
        op->becomes_cached ? max_u64(old->used_ms, clock_wall_ms()) : 0;
    return row_put(db, &op->hash, old, &new);
}

struct other_names {
    bool of_blob, of_files;
};

/* ERR_NOT_FOUND: the blob does not have the name. */
static enum err find_name(const struct remove_op *op, struct db *db,
                          struct other_names *others)
{
    const char *name = op->naming->name;
    sqlite3_stmt *st = db_stmt(db, DB_NAME_OTHERS);
    enum err e;

    db_bind_hash(st, 1, &op->hash);
    sqlite3_bind_blob(st, 2, name, (int)strlen(name), SQLITE_STATIC);
    e = db_find(db, st);
    if (e != ERR_OK)
        return e;
    others->of_blob = sqlite3_column_int(st, 0) != 0;
    others->of_files = sqlite3_column_int(st, 2) != 0;
    if (sqlite3_column_int(st, 1) == 0 && !op->naming->was_file)
        e = ERR_NOT_FOUND;
    sqlite3_reset(st);
    return e;
}

/* ERR_CONFLICT: the blob has a tag. */
static enum err refuse_tagged(struct db *db, const struct hash *h)
{
    char **tags;
    size_t len;
    enum err e = tag_rows_of(db, h, &tags, &len);

    free(tags);
    return e == ERR_OK && len > 0 ? ERR_CONFLICT : e;
}

/* `is_named`: a collection or a document refers to the blob. */
static enum err delete_last_name(struct remove_op *op, struct db *db,
                                 bool is_named)
{
    enum err e = delete_tags(op, db);
    bool has_tags = e == ERR_CONFLICT;
    struct row row;

    if (e == ERR_OK || (has_tags && op->force))
        e = row_get(db, &op->hash, &row);
    if (e != ERR_OK)
        return e;
    if (has_tags)
        e = hand_over(op, db, &row, ROW_HELD);
    else if (is_named)
        e = hand_over(op, db, &row, ROW_DOCS);
    else if (op->hold != STORE_UNHELD)
        e = hand_over(op, db, &row, ROW_CACHED);
    else
        return delete_row(op, db, &row);
    return e == ERR_OK ? name_row_delete(db, &op->hash, op->naming->name) : e;
}

static enum err delete_name(struct job *j, struct db *db)
{
    struct remove_op *op = to_remove(j);
    struct other_names others = {0};
    bool is_named = false;
    struct row row;
    enum err e = find_name(op, db, &others);

    if (e == ERR_OK)
        e = row_get(db, &op->hash, &row);
    if (e == ERR_OK)
        e = refs_find(db, &op->hash, &is_named);
    if (e != ERR_OK)
        return e;
    if (is_named && !op->force)
        return ERR_CONFLICT;
    op->size = row.size;
    /* The names of a cached file are not references. */
    if (!others.of_files && (!others.of_blob || row.owner == ROW_CACHED))
        return delete_last_name(op, db, is_named);
    op->stays = true;
    if (!op->force)
        e = refuse_tagged(db, &op->hash);
    if (e == ERR_OK && !others.of_blob)
        e = hand_over(op, db, &row, ROW_HELD);
    return e == ERR_OK ? name_row_delete(db, &op->hash, op->naming->name) : e;
}

/* A future `used_ms` means that the blob has also been uploaded as a cached file. */
static enum err delete_doubtful(struct job *j, struct db *db)
{
    struct remove_op *op = to_remove(j);
    bool is_named;
    struct row row;
    enum err e = row_get(db, &op->hash, &row);

    if (e == ERR_OK)
        e = refs_find(db, &op->hash, &is_named);
    if (e == ERR_OK && (is_named || row.owner != ROW_DOCS))
        e = ERR_CONFLICT;
    if (e == ERR_OK)
        e = delete_tags(op, db);
    op->stays = e == ERR_NOT_FOUND || e == ERR_CONFLICT;
    if (e == ERR_OK &&
        (op->hold != STORE_UNHELD || row.used_ms > clock_wall_ms()))
        e = hand_over(op, db, &row, ROW_CACHED);
    if (e == ERR_NOT_FOUND) /* maybe a collection that had many files */
        e = children_drop(db, &op->hash, &op->had_children);
    if (e == ERR_OK || e == ERR_CONFLICT)
        e = refs_settled(db, op->doubt);
    if (e != ERR_OK || op->stays)
        return e;
    op->has_files = row.content == 0;
    return delete_row(op, db, &row);
}

static enum err delete_unneeded(struct job *j, struct db *db)
{
    struct remove_op *op = to_remove(j);
    bool is_named = false;
    struct row row;
    enum err e = row_get(db, &op->hash, &row);

    if (e == ERR_OK && row.owner != ROW_CACHED &&
        op->scope != REMOVE_ALSO_UNTAGGED)
        return ERR_CONFLICT;
    if (e == ERR_OK && op->max_used_ms != 0 && row.used_ms > op->max_used_ms)
        return ERR_CONFLICT;
    if (e == ERR_OK && op->needs_mark)
        e = automatic_check(db, &op->hash);
    if (e == ERR_OK)
        e = delete_tags(op, db);
    if (e == ERR_OK)
        e = refs_find(db, &op->hash, &is_named);
    if (e != ERR_OK)
        return e;
    if (is_named)
        return hand_over(op, db, &row, ROW_DOCS);
    op->size = row.size;
    op->has_files = row.content == 0;
    return delete_row(op, db, &row);
}

static enum err delete_superseded(struct job *j, struct db *db)
{
    struct remove_op *op = to_remove(j);
    struct row row;
    enum err e = row_get(db, &op->hash, &row);

    if (e == ERR_OK && op->value->is_automatic && row.used_ms > clock_wall_ms())
        return ERR_CONFLICT;
    if (e == ERR_OK)
        e = row.owner == ROW_DOCS ? superseded_check(db, op->value)
                                  : ERR_CONFLICT;
    if (e == ERR_OK)
        e = delete_tags(op, db);
    if (e != ERR_OK)
        return e;
    op->size = row.size;
    op->has_files = row.content == 0;
    return delete_row(op, db, &row);
}

/* `b` is the handle of the blob, or NULL. The removal of a reference succeeds in spite of a hold, and
 * then keeps the content. */
static bool is_busy(const struct remove_op *op, const struct blob *b)
{
    bool is_open = b != NULL && table_is_used(b);
    const struct store *s = op->job.store;

    if (s->guard != NULL && s->guard(&op->hash, s->guard_arg))
        return true;
    if (op->hold == STORE_HOLDS_UNKNOWN || (is_open && !blob_is_complete(b)))
        return true;
    if (op->kind != REMOVE_UNNEEDED && op->kind != REMOVE_SUPERSEDED)
        return false;
    return is_open || op->hold == STORE_HELD ||
           (op->hold == STORE_SPARED && op->scope != REMOVE_ALSO_SPARED);
}

static void remove_entered(struct job *j)
{
    static job_db_fn *const steps[] = {[REMOVE_ASKED] = delete_rows,
                                       [REMOVE_NAME] = delete_name,
                                       [REMOVE_UNNEEDED] = delete_unneeded,
                                       [REMOVE_SUPERSEDED] = delete_superseded,
                                       [REMOVE_DOUBTFUL] = delete_doubtful};
    struct remove_op *op = to_remove(j);
    struct blob *b = table_peek(j->store, &op->hash);

    if (op->kind != REMOVE_ASKED)
        op->hold = remove_find_hold(j->store, &op->hash);
    if (op->hold == STORE_SHARED)
        op->hold = op->kind == REMOVE_NAME ? STORE_UNHELD : STORE_HELD;
    if (j->err == ERR_OK && is_busy(op, b))
        j->err = ERR_BUSY;
    if (j->err != ERR_OK) {
        job_later(j, answer_remove);
        return;
    }
    if (b != NULL)
        b->is_leaving = true;
    job_db_write(j, steps[op->kind], rows_gone);
}

static void enter_gate(struct job *j)
{
    struct remove_op *op = to_remove(j);

    if (op->kind == REMOVE_ASKED || !cache_defer_removal(j, enter_gate))
        job_enter(j, &op->hash, remove_entered);
}

/* NULL when it was answered already. */
static struct remove_op *new_remove(struct store *s, enum remove_kind kind,
                                    const struct hash *h, store_done_fn *done,
                                    void *arg)
{
    struct remove_op *op = op_new(s, sizeof *op);

    if (op == NULL) {
        if (done != NULL)
            done(ERR_NOMEM, arg);
        return NULL;
    }
    op->kind = kind;
    op->hash = *h;
    op->has_files = true;
    op->number = deleted_number(s);
    op->done = done;
    op->arg = arg;
    return op;
}

static void start_remove(struct remove_op *op)
{
    if (op->job.err != ERR_OK)
        job_later(&op->job, answer_remove);
    else
        enter_gate(&op->job);
}

void store_delete(struct store *s, const struct hash *h, bool force,
                  store_done_fn *done, void *arg)
{
    struct remove_op *op = new_remove(s, REMOVE_ASKED, h, done, arg);

    if (op == NULL)
        return;
    op->force = force;
    start_remove(op);
}

void store_delete_name(struct store *s, const struct hash *h,
                       const struct name_deletion *how, store_done_fn *done,
                       void *arg)
{
    struct remove_op *op = new_remove(s, REMOVE_NAME, h, done, arg);

    if (op == NULL)
        return;
    op->naming = how;
    op->force = how->force;
    start_remove(op);
}

void store_discard(struct store *s, const struct hash *h, uint64_t added_ms,
                   store_done_fn *done, void *arg)
{
    struct remove_op *op = new_remove(s, REMOVE_UNNEEDED, h, done, arg);

    if (op == NULL)
        return;
    op->max_used_ms = added_ms + STORE_CACHE_SAFE_MS;
    start_remove(op);
}

void store_remove_automatic(struct store *s, const struct hash *h,
                            uint64_t max_used_ms, store_done_fn *done,
                            void *arg)
{
    struct remove_op *op = new_remove(s, REMOVE_UNNEEDED, h, done, arg);

    if (op == NULL)
        return;
    op->needs_mark = true;
    op->max_used_ms = max_used_ms;
    start_remove(op);
}

void remove_doubtful(struct store *s, const struct refs_doubtful *which,
                     store_done_fn *done, void *arg)
{
    struct remove_op *op =
        new_remove(s, REMOVE_DOUBTFUL, &which->hash, done, arg);

    if (op == NULL)
        return;
    op->doubt = which->id;
    start_remove(op);
}

void remove_unneeded(struct store *s, const struct hash *h,
                     enum remove_scope scope, store_done_fn *done, void *arg)
{
    struct remove_op *op = new_remove(s, REMOVE_UNNEEDED, h, done, arg);

    if (op == NULL)
        return;
    op->scope = scope;
    start_remove(op);
}

void remove_superseded(struct store *s, const struct superseded_value *v,
                       store_done_fn *done, void *arg)
{
    struct remove_op *op =
        new_remove(s, REMOVE_SUPERSEDED, &v->hash, done, arg);

    if (op == NULL)
        return;
    op->value = v;
    start_remove(op);
}
