/* The removal of blobs.
 *
 *     store_delete:
 *       enter the gate -> no user of a partial blob -> row and tags are removed and
 *       the hash is noted (sweep.h), in one commit -> the handle leaves the table
 *       -> files are removed -> answer
 *
 * Files are removed last. If a crash leaves some of them, the sweep after the start
 * (sweep.c) finds the note and removes them. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "store/blob_int.h"
#include "store/cache.h"
#include "store/doc_refs.h"
#include "store/list.h"
#include "store/named/automatic.h"
#include "store/named/superseded.h"
#include "store/store_int.h"
#include "store/sweep.h"
#include "store/versions.h"

enum remove_kind {
    REMOVE_ASKED,
    REMOVE_UNNEEDED,   /* not in use, and no tag */
    REMOVE_SUPERSEDED, /* likewise, and only superseded entries name it */
    REMOVE_DOUBTFUL    /* only if nobody needs it: doc_refs.h */
};

struct remove_op {
    struct job job;
    enum remove_kind kind;
    struct hash hash;
    bool force;
    bool takes_any;       /* not only cached files */
    bool needs_mark;      /* only an automatic copy */
    uint64_t max_used_ms; /* a blob that was used later stays; 0: no limit */
    int64_t doubt;        /* the note of REMOVE_DOUBTFUL */
    const struct superseded_value *value; /* of REMOVE_SUPERSEDED; borrowed */
    bool stays;                           /* it is needed */
    const char *only_name; /* of store_delete_name(), or NULL; borrowed */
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

    /* The blob is deleted. After an error the next start_remove removes the files. */
    if (op->is_noted && j->err == ERR_OK)
        deleted_unlinked(j->store, &op->hash, op->number);
    j->err = ERR_OK;
    answer_remove(j);
}

static void rows_gone(struct job *j)
{
    struct remove_op *op = to_remove(j);
    struct store *s = j->store;
    struct blob *b = table_peek(s, &op->hash);

    if (j->err != ERR_OK || op->stays) {
        if (b != NULL)
            b->is_leaving = false;
        answer_remove(j);
        return;
    }
    if (b != NULL)
        table_detach(b);
    for (size_t i = 0; i < op->tags_len; i++)
        store_tell(s, STORE_UNTAGGED, &op->hash, 0, op->tags[i]);
    if (op->kind != REMOVE_DOUBTFUL)
        store_tell(s, STORE_REMOVED, &op->hash, op->size,
                   op->name[0] != '\0' ? op->name : NULL);
    if (s->on_deleted != NULL)
        s->on_deleted(&op->hash, s->on_deleted_arg);
    if (op->had_children)
        fade_start(s);
    if (op->has_files)
        job_sync(j, unlink_files, files_gone);
    else
        answer_remove(j);
}

static enum err delete_tags(struct remove_op *op, struct db *db)
{
    struct store_tag old;
    bool is_cached;
    enum err e = tag_rows_of(db, &op->hash, &op->tags, &op->tags_len);

    if (e == ERR_OK && op->tags_len > 0 && !op->force)
        return ERR_CONFLICT;
    for (size_t i = 0; i < op->tags_len && e == ERR_OK; i++)
        e = tag_row_delete(db, op->tags[i], &old, &is_cached);
    return e;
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
    return db_done(db, st);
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

/* ERR_CONFLICT: a tag, a collection or a document refers to the blob. */
static enum err check_unreferenced(struct remove_op *op, struct db *db)
{
    bool is_named = false;
    enum err e = tag_rows_of(db, &op->hash, &op->tags, &op->tags_len);

    if (e == ERR_OK)
        e = refs_find(db, &op->hash, &is_named);
    return e == ERR_OK && (is_named || op->tags_len > 0) ? ERR_CONFLICT : e;
}

static enum err delete_name(struct job *j, struct db *db)
{
    struct remove_op *op = to_remove(j);
    bool has_name = false;
    struct slice *names;
    struct row row;
    size_t len;
    enum err e = name_rows_of(db, &op->hash, &names, &len);

    for (size_t i = 0; i < len; i++)
        has_name |= names[i].len == strlen(op->only_name) &&
                    memcmp(names[i].ptr, op->only_name, names[i].len) == 0;
    free(names);
    if (e == ERR_OK)
        e = has_name ? row_get(db, &op->hash, &row) : ERR_NOT_FOUND;
    if (e != ERR_OK)
        return e;
    op->stays = len > 1 && row.owner != ROW_CACHED;
    if (!op->stays)
        return op->force ? ERR_EXISTS : delete_rows(j, db);
    if (!op->force)
        e = check_unreferenced(op, db);
    return e == ERR_OK ? version_delete_name(db, &op->hash, op->only_name) : e;
}

/* Somebody has added the blob as a by-product meanwhile. ERR_CONFLICT */
static enum err stay_cached(struct db *db, const struct hash *h,
                            const struct row *old)
{
    struct row new = *old;
    enum err e;

    new.owner = ROW_CACHED;
    e = row_put(db, h, old, &new);
    return e == ERR_OK ? ERR_CONFLICT : e;
}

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
    else if (e == ERR_OK && row.used_ms > clock_wall_ms())
        e = stay_cached(db, &op->hash, &row);
    if (e == ERR_OK)
        e = delete_tags(op, db);
    op->stays = e == ERR_NOT_FOUND || e == ERR_CONFLICT;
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
    struct row row, new;
    enum err e = row_get(db, &op->hash, &row);

    if (e == ERR_OK && row.owner != ROW_CACHED && !op->takes_any)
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
    op->stays = is_named;
    if (!is_named) {
        op->size = row.size;
        op->has_files = row.content == 0;
        return delete_row(op, db, &row);
    }
    new = row;
    new.owner = ROW_DOCS;
    new.used_ms = 0;
    return row_put(db, &op->hash, &row, &new);
}

static enum err delete_superseded(struct job *j, struct db *db)
{
    struct remove_op *op = to_remove(j);
    struct row row;
    enum err e = row_get(db, &op->hash, &row);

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

static void remove_entered(struct job *j)
{
    static job_db_fn *const steps[] = {[REMOVE_ASKED] = delete_rows,
                                       [REMOVE_UNNEEDED] = delete_unneeded,
                                       [REMOVE_SUPERSEDED] = delete_superseded,
                                       [REMOVE_DOUBTFUL] = delete_doubtful};
    struct remove_op *op = to_remove(j);
    struct blob *b = table_peek(j->store, &op->hash);
    bool spares_used =
        op->kind == REMOVE_UNNEEDED || op->kind == REMOVE_SUPERSEDED;

    if (j->err == ERR_OK && b != NULL &&
        (!blob_is_complete(b) || spares_used) && table_is_used(b))
        j->err = ERR_BUSY;
    if (j->err == ERR_OK && spares_used &&
        cache_is_protected(j->store, &op->hash))
        j->err = ERR_BUSY;
    if (j->err != ERR_OK) {
        job_later(j, answer_remove);
        return;
    }
    if (b != NULL)
        b->is_leaving = true;
    job_db_write(j, op->only_name != NULL ? delete_name : steps[op->kind],
                 rows_gone);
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
        job_enter(&op->job, &op->hash, remove_entered);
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

void store_delete_name(struct store *s, const struct hash *h, const char *name,
                       bool force, store_done_fn *done, void *arg)
{
    struct remove_op *op = new_remove(s, REMOVE_ASKED, h, done, arg);

    if (op == NULL)
        return;
    op->only_name = name;
    op->force = force;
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

void remove_unneeded(struct store *s, const struct hash *h, bool any,
                     store_done_fn *done, void *arg)
{
    struct remove_op *op = new_remove(s, REMOVE_UNNEEDED, h, done, arg);

    if (op == NULL)
        return;
    op->takes_any = any;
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
