/* Small blobs: verified bytes go into the database.
 *
 *     store_put_small -> gate of the hash -> group -> one step -> commit -> answers
 *
 * The puts of one turn of the loop share a step, because the savepoint of a step copies
 * every page that it changes. If that step fails, each put is repeated alone, and so
 * gets its own result. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "store/blob_int.h"
#include "store/db.h"
#include "store/doc_refs.h"
#include "store/store_int.h"

#define GROUP_MAX 256 /* puts; some milliseconds of the store thread */

struct put_op {
    struct job job;
    struct small small;
    void *bytes;
    store_done_fn *done;
    void *arg;
    enum row_owner owner; /* as asked for; a step changes that of `small` */
    struct put_op *next;  /* in the group, which travels as its first job */
    size_t index;         /* in the group */
};

static struct put_op *to_put(struct job *j)
{
    return LIST_ENTRY(j, struct put_op, job);
}

/* Only rows of documents may use the reserve, because cache_reserve_left() counts only those. */
static bool take_space(struct db *db, const struct small *sm)
{
    if (sm->is_system && sm->owner == ROW_DOCS && sm->len <= db->reserve_left)
        db->reserve_left -= sm->len;
    else if (sm->len > db->quota_left || (!db->has_min_free && !sm->is_value))
        return false;
    db->quota_left -= sm->len < db->quota_left ? sm->len : db->quota_left;
    return true;
}

enum err small_put_row(struct db *db, struct small *sm)
{
    struct row old, new = {.size = sm->len,
                           .is_proven = true,
                           .state = ROW_COMPLETE,
                           .held_bytes = sm->len,
                           .added_ms = clock_wall_ms(),
                           .owner = sm->owner,
                           .used_ms = sm->used_ms};
    enum err e = row_get(db, &sm->hash, &old);
    bool is_there = e == ERR_OK;

    sm->change = ROW_SAME;
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        return e;
    if (is_there) {
        new.added_ms = old.added_ms;
        new.owner = old.owner;
        new.used_ms = old.used_ms;
        sm->owner = old.owner;
    }
    if (is_there && old.state == ROW_COMPLETE && old.content != 0 &&
        sm->location == 0)
        return ERR_OK;
    db->is_refused = db->has_room && !take_space(db, sm);
    if (!db->has_room || db->is_refused)
        return ERR_NO_SPACE;
    sm->change = is_there ? ROW_FILLED : ROW_MADE;
    new.content = sm->location;
    e = new.content == 0 ? row_add_content(db, sm->bytes, sm->len, &new.content)
                         : ERR_OK;
    if (e == ERR_OK)
        e = row_put(db, &sm->hash, is_there ? &old : NULL, &new);
    if (e == ERR_OK && is_there)
        e = row_forget_held(db, &sm->hash);
    return e;
}

void small_announce(struct store *s, const struct small *sm)
{
    struct blob *b = table_peek(s, &sm->hash);

    if (b != NULL && !blob_is_complete(b) && sm->len <= STORE_INLINE_MAX)
        blob_fill_small(b, sm->bytes, sm->len);
    if (sm->owner == ROW_DOCS)
        return;
    if (sm->change == ROW_MADE)
        store_tell(s, STORE_ADDED, &sm->hash, sm->len, NULL);
    if (sm->change != ROW_SAME)
        store_tell(s, STORE_COMPLETED, &sm->hash, sm->len, NULL);
}

static void answer_put(struct job *j)
{
    struct put_op *op = to_put(j);
    store_done_fn *done = op->done;
    void *arg = op->arg;
    enum err e = j->err;

    free(op->bytes);
    op_free(op);
    if (done != NULL)
        done(e, arg);
}

static enum err put_group(struct job *j, struct db *db)
{
    enum err e = ERR_OK;

    for (struct put_op *op = to_put(j); op != NULL && e == ERR_OK;
         op = op->next) {
        op->small.owner = op->owner;
        e = refs_adopt(db, &op->small.hash, &op->small.owner);
        if (e == ERR_OK)
            e = small_put_row(db, &op->small);
    }
    return e;
}

static void group_written(struct job *j)
{
    struct put_op *op = to_put(j), *next;
    enum err e = j->err;

    if (e != ERR_OK && op->next == NULL) {
        answer_put(j);
        return;
    }
    for (; op != NULL; op = next) {
        next = op->next;
        op->next = NULL;
        if (e == ERR_OK) {
            small_announce(op->job.store, &op->small);
            answer_put(&op->job);
        } else {
            job_db_write(&op->job, put_group, group_written);
        }
    }
}

static void write_group(struct job *j)
{
    j->store->last_put = NULL;
    job_db_write(j, put_group, group_written);
}

static void put_entered(struct job *j)
{
    struct put_op *op = to_put(j), *last = j->store->last_put;

    if (j->err != ERR_OK) {
        job_later(j, answer_put);
        return;
    }
    j->store->last_put = op;
    if (last == NULL || last->index + 1 == GROUP_MAX) {
        job_later(j, write_group);
    } else {
        op->index = last->index + 1;
        last->next = op;
    }
}

static void start_put(struct store *s, const struct small *small,
                      store_done_fn *done, void *arg)
{
    size_t len = small->len;
    struct put_op *op = op_new(s, sizeof *op);

    assert(len <= STORE_INLINE_MAX);
    if (op == NULL) {
        if (done != NULL)
            done(ERR_NOMEM, arg);
        return;
    }
    op->small = *small;
    op->owner = small->owner;
    op->done = done;
    op->arg = arg;
    op->bytes = op->job.err == ERR_OK ? malloc(len > 0 ? len : 1) : NULL;
    if (op->job.err == ERR_OK && op->bytes == NULL)
        op->job.err = ERR_NOMEM;
    if (op->job.err != ERR_OK) {
        job_later(&op->job, answer_put);
        return;
    }
    memcpy(op->bytes, small->bytes, len);
    op->small.bytes = op->bytes;
    job_enter(&op->job, &small->hash, put_entered);
}

void store_put_small(struct store *s, const struct hash *h, const void *bytes,
                     size_t len, store_done_fn *done, void *arg)
{
    struct small sm = {
        .hash = *h, .bytes = bytes, .len = len, .owner = ROW_FETCHED};

    start_put(s, &sm, done, arg);
}

void store_put_small_cached(struct store *s, const struct hash *h,
                            const void *bytes, size_t len, store_done_fn *done,
                            void *arg)
{
    struct small sm = {.hash = *h,
                       .bytes = bytes,
                       .len = len,
                       .owner = ROW_CACHED,
                       .used_ms = clock_wall_ms()};

    start_put(s, &sm, done, arg);
}

void store_put_small_system(struct store *s, const struct hash *h,
                            const void *bytes, size_t len, store_done_fn *done,
                            void *arg)
{
    struct small sm = {.hash = *h,
                       .bytes = bytes,
                       .len = len,
                       .owner = ROW_FETCHED,
                       .is_system = true};

    start_put(s, &sm, done, arg);
}
