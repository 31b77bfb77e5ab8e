#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/holes.h"
#include "base/io.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/resources.h"
#include "crypto/tree.h"
#include "store/blob_int.h"
#include "store/db.h"
#include "store/store_int.h"

/* Upkeep of a handle: the row in the database follows its state, a blob that
 * has become complete is flushed, and the groups that a partial one holds are saved
 * before it is closed.
 *
 *     row out of date            -> write it
 *     complete, not yet flushed  -> flush, perhaps postponed, then write the row
 *     to be closed, held changed -> flush, then write row and held
 *     flushed, no longer in use  -> evict from the page cache (read/residency.h)
 *
 * Each step, when it has ended, starts the next one that is due. A step that fails
 * is retried later. A flush is retried only if it found no room, after all was
 * written again; see store_may_write(). */
#define RETRY_MS 1000
#define POSTPONED_MAX (UINT64_C(1) << 30) /* dirty bytes of one blob */

/* ---- flushing ---------------------------------------------------------------
 *
 * After a flush that found no room (quota, NFS, btrfs) the kernel may have dropped
 * the pages and call them clean, so that the next flush succeeds without them. Then
 * nothing that was to be flushed is believed: a whole blob is written again,
 * flushed and hashed, and a partial blob holds nothing. */

#define RUN ((size_t)256 << 10) /* bytes written at a time */
#define PIECE 2048              /* groups hashed at a time: 32 MiB */

static enum err rewrite_run(int fd, uint8_t *run, size_t len, uint64_t at)
{
    ssize_t n;

    do
        n = pread(fd, run, len, (off_t)at);
    while (n < 0 && errno == EINTR);
    /* check_rewritten() drops the groups that have become unreadable. */
    if (n < 0)
        return errno == EIO ? ERR_OK : err_from_errno(errno);
    return io_write_at(fd, run, (size_t)n, at);
}

static enum err rewrite_file(struct blob *b, enum file_kind kind, uint64_t len)
{
    uint8_t *run = malloc(RUN);
    enum err e = run != NULL ? ERR_OK : ERR_NOMEM;
    struct range data = {0};
    int fd = -1;

    if (e == ERR_OK)
        e = files_open_blob(&b->store->files, &b->hash, kind, O_RDWR, &fd);
    while (e == ERR_OK && holes_next_data(fd, data.end, len, &data))
        for (uint64_t at = data.begin; e == ERR_OK && at < data.end; at += RUN)
            e = rewrite_run(fd, run,
                            data.end - at < RUN ? (size_t)(data.end - at) : RUN,
                            at);
    if (fd >= 0)
        close(fd);
    free(run);
    return e;
}

/* Write the content of the files again, as far as the kernel still has it. */
static enum err rewrite_files(struct blob *b)
{
    uint64_t size = blob_size(b, NULL);
    enum err e = rewrite_file(b, FILE_DATA, size);

    return e == ERR_OK ? rewrite_file(b, FILE_TREE, tree_outboard_size(size))
                       : e;
}

static enum err check_piece(struct blob *b, uint64_t first, uint64_t n)
{
    struct ranges before, valid;
    uint64_t bad;
    enum err e;

    ranges_init(&before);
    ranges_init(&valid);
    e = ranges_add(&before, first, first + n);
    if (e == ERR_OK)
        e = blob_scan_device(b, first, n, &valid);
    if (e == ERR_OK)
        e = blob_compare(b, &before, &valid, &bad);
    ranges_clear(&before);
    ranges_clear(&valid);
    return e;
}

/* Hash the whole blob; groups that were lost are no longer held. */
static enum err check_rewritten(struct blob *b)
{
    uint64_t groups = tree_groups(blob_size(b, NULL));
    enum err e = ERR_OK;

    blob_evict(b, FILE_TREE);
    for (uint64_t at = 0; e == ERR_OK && at < groups; at += PIECE)
        e = check_piece(b, at, groups - at < PIECE ? groups - at : PIECE);
    return e;
}

static void drop_held(struct blob *b)
{
    struct ranges all;

    ranges_init(&all);
    pthread_mutex_lock(&b->lock);
    if (!b->is_complete && ranges_copy(&all, &b->held) == ERR_OK)
        blob_lose(b, &all);
    pthread_mutex_unlock(&b->lock);
    ranges_clear(&all);
    blob_evict(b, FILE_DATA);
    blob_evict(b, FILE_TREE);
}

static struct blob *to_blob(struct job *j)
{
    return LIST_ENTRY(j, struct blob, keep);
}

/* A new descriptor misses a write error that another one has already reported, so the one that has
 * written is preferred. */
static enum err sync_file(struct blob *b, enum file_kind kind)
{
    enum err e;
    int fd;

    pthread_mutex_lock(&b->lock);
    fd = kind == FILE_DATA ? b->data_fd : b->tree_fd;
    pthread_mutex_unlock(&b->lock);
    if (fd >= 0)
        return store_flush(b->store, fd);
    e = files_open_blob(&b->store->files, &b->hash, kind, O_RDONLY, &fd);
    if (e != ERR_OK)
        return e;
    e = store_flush(b->store, fd);
    close(fd);
    return e;
}

/* Both files are always flushed, so that no old error remains for the next attempt. */
enum err blob_sync(struct blob *b)
{
    enum err e = sync_file(b, FILE_DATA), of_tree = sync_file(b, FILE_TREE);

    if (e == ERR_OK)
        e = of_tree;
    if (e == ERR_OK)
        e = store_flush_dir(b->store, &b->hash);
    if (e == ERR_NO_SPACE)
        atomic_store(&b->is_doubted, true);
    return e;
}

static enum err flush_or_rewrite(struct blob *b)
{
    bool is_doubted = atomic_load(&b->is_doubted);
    enum err e = ERR_OK;

    if (is_doubted && !blob_is_complete(b))
        drop_held(b);
    else if (is_doubted)
        e = rewrite_files(b);
    if (e == ERR_OK)
        e = blob_sync(b);
    if (e == ERR_OK && is_doubted && blob_is_complete(b))
        e = check_rewritten(b);
    if (e == ERR_OK)
        atomic_store(&b->is_doubted, false);
    return e;
}

static enum err flush_blob(struct blob *b)
{
    enum err e;

    pthread_mutex_lock(&b->flush_lock);
    e = flush_or_rewrite(b);
    pthread_mutex_unlock(&b->flush_lock);
    return e;
}

static enum err sync_files(struct job *j)
{
    return flush_blob(to_blob(j));
}

static bool has_unflushed_files(struct blob *b)
{
    bool is_unflushed;

    pthread_mutex_lock(&b->lock);
    is_unflushed = !b->is_flushed && !blob_is_small(b);
    pthread_mutex_unlock(&b->lock);
    return is_unflushed;
}

enum err blob_prepare_clone(struct blob *b)
{
    return has_unflushed_files(b) ? flush_blob(b) : ERR_OK;
}

bool blob_has_failed_flush(struct blob *b)
{
    return has_unflushed_files(b) &&
           (atomic_load(&b->is_doubted) || store_may_write(b->store) != ERR_OK);
}

/* ---- the next step ------------------------------------------------------------*/

static void step_done(struct job *j);

static void begin_step(struct blob *b)
{
    table_hold(b);
    b->is_kept = true;
    job_init(&b->keep, b->store);
}

static void describe_row(struct blob *b)
{
    bool is_whole = b->is_complete;

    b->keep_row = (struct row){
        .size = b->size,
        .is_proven = b->is_proven,
        .held_bytes = b->held_bytes,
        .hole_bytes = b->hole_bytes,
        .state = !is_whole                           ? ROW_PARTIAL
                 : b->is_flushed || blob_is_small(b) ? ROW_COMPLETE
                                                     : ROW_UNFLUSHED,
    };
    b->keep_row_version = b->row_version;
    b->followed_held = b->followed_holes = 0;
}

/* Has a document or an add brought the content meanwhile? Then the row is newer than
 * the handle. A row with an unread record also stays. */
static bool is_row_newer(const struct blob *b, const struct row *row)
{
    return row->content != 0 && b->keep_row.state == ROW_PARTIAL &&
           (!b->was_whole || b->has_unread_record);
}

/* The content of a small blob that is whole never changes, so it is read without
 * the lock. */
static enum err put_row(struct job *j, struct db *db)
{
    struct blob *b = to_blob(j);
    struct row old, *new = &b->keep_row;
    enum err e = row_get(db, &b->hash, &old);

    if (e == ERR_NOT_FOUND)
        return ERR_OK;
    if (e != ERR_OK)
        return e;
    if (is_row_newer(b, &old)) {
        *new = old;
        return ERR_OK;
    }
    new->added_ms = old.added_ms;
    new->owner = old.owner;
    new->used_ms = old.used_ms;
    /* The handle of a larger blob writes a row only if it has files. */
    new->content = new->state != ROW_PARTIAL &&new->size <= STORE_INLINE_MAX
                       ? old.content
                       : 0;
    if (new->state == ROW_COMPLETE && b->small != NULL &&old.content == 0)
        e = row_add_content(db, b->small, new->size, &new->content);
    if (e == ERR_OK)
        e = row_put(db, &b->hash, &old, new);
    if (e == ERR_OK)
        e = b->keep_with_held ? row_set_held(db, &b->hash, &b->keep_held)
                              : row_forget_held(db, &b->hash);
    if (e != ERR_OK)
        return e;
    b->followed_held = new->held_bytes - old.held_bytes;
    b->followed_holes = new->hole_bytes - old.hole_bytes;
    db->tally.followed_held += b->followed_held;
    db->tally.followed_holes += b->followed_holes;
    return ERR_OK;
}

/* The commit has subtracted what the row gained. Replace that amount by the handle's own. */
static void note_row(struct blob *b, const struct row *row)
{
    struct store *s = b->store;

    pthread_mutex_lock(&b->lock);
    pthread_mutex_lock(&s->stats_lock);
    s->held_ahead += (int64_t)b->followed_held;
    s->holes_ahead += (int64_t)b->followed_holes;
    if (b->is_counted) {
        s->held_ahead -= (int64_t)(row->held_bytes - b->row_held);
        s->holes_ahead -= (int64_t)(row->hole_bytes - b->row_holes);
    }
    pthread_mutex_unlock(&s->stats_lock);
    b->row_held = row->held_bytes;
    b->row_holes = row->hole_bytes;
    pthread_mutex_unlock(&b->lock);
}

static void row_written(struct job *j)
{
    struct blob *b = to_blob(j);

    if (j->err == ERR_OK) {
        note_row(b, &b->keep_row);
        b->row_saved = b->keep_row_version;
        if (b->keep_with_held) {
            b->held_saved = b->keep_held_version;
            b->want_save = false;
        } else {
            /* put_row() has dropped what was saved before. */
            b->held_saved = b->keep_held_version - 1;
        }
    }
    ranges_clear(&b->keep_held);
    step_done(j);
}

static void row_followed(struct job *j)
{
    j->store->rows_behind--;
    row_written(j);
}

/* Locked; unlocks. */
static void start_row(struct blob *b)
{
    begin_step(b);
    b->store->rows_behind++;
    describe_row(b);
    b->keep_with_held = false;
    b->keep_held_version = b->held_version;
    pthread_mutex_unlock(&b->lock);
    job_db_write(&b->keep, put_row, row_followed);
}

static void count_flush(struct store *s, int by)
{
    pthread_mutex_lock(&s->stats_lock);
    s->flushes_waiting += (uint64_t)by;
    pthread_mutex_unlock(&s->stats_lock);
}

static void flushed(struct job *j)
{
    struct blob *b = to_blob(j);

    count_flush(b->store, -1);
    if (j->err == ERR_OK) {
        pthread_mutex_lock(&b->lock);
        /* If it was damaged and mended meanwhile, another flush is due. */
        if (b->is_complete && b->row_version == b->keep_row_version) {
            b->is_flushed = true;
            b->row_version++;
        }
        pthread_mutex_unlock(&b->lock);
        residency_schedule(b, RESIDENCY_QUIET_MS);
    }
    step_done(j);
}

void blob_postpone_flush(struct blob *b)
{
    uint64_t max = min_u64(memory_limit() / 8, POSTPONED_MAX);

    pthread_mutex_lock(&b->lock);
    b->may_postpone = !blob_is_complete(b);
    b->unsent_max = b->may_postpone ? max : 0;
    pthread_mutex_unlock(&b->lock);
}

static void retry_later(struct blob *b);

/* Locked; unlocks. */
static void start_flush(struct blob *b)
{
    if (atomic_exchange(&b->may_postpone, false) &&
        !atomic_load(&b->store->is_closing)) {
        pthread_mutex_unlock(&b->lock);
        retry_later(b);
        return;
    }
    begin_step(b);
    b->keep_row_version = b->row_version;
    pthread_mutex_unlock(&b->lock);
    count_flush(b->store, 1);
    job_background(&b->keep, sync_files, flushed);
}

static void saved_files(struct job *j)
{
    struct blob *b = to_blob(j);

    /* Later changes are saved by a later step. */
    if (j->err != ERR_OK || b->keep_was_doubted) {
        ranges_clear(&b->keep_held);
        step_done(j);
        return;
    }
    b->keep_with_held = true;
    job_db_write(j, put_row, row_written);
}

/* Locked; unlocks. The flush covers the groups that are held now. */
static void start_save(struct blob *b)
{
    bool has_files = b->read_fd >= 0;

    begin_step(b);
    describe_row(b);
    b->keep_held_version = b->held_version;
    b->keep_was_doubted = atomic_load(&b->is_doubted);
    b->keep.err = ranges_copy(&b->keep_held, &b->held);
    pthread_mutex_unlock(&b->lock);
    if (b->keep.err != ERR_OK || !has_files)
        job_later(&b->keep, saved_files);
    else
        job_background(&b->keep, sync_files, saved_files);
}

static enum err evict_pages(struct job *j)
{
    residency_evict(to_blob(j));
    return ERR_OK;
}

/* Locked; unlocks. */
static void start_eviction(struct blob *b)
{
    begin_step(b);
    pthread_mutex_unlock(&b->lock);
    job_background(&b->keep, evict_pages, step_done);
}

static bool is_save_due(const struct blob *b)
{
    return b->want_save && !b->is_complete && b->held_saved != b->held_version;
}

void blob_keep(struct blob *b)
{
    if (b->is_kept || !b->in_table || list_is_linked(&b->stale))
        return;
    pthread_mutex_lock(&b->lock);
    if (b->row_saved != b->row_version && !is_save_due(b))
        start_row(b);
    else if (b->is_complete && !b->is_flushed && !blob_is_small(b))
        start_flush(b);
    else if (is_save_due(b))
        start_save(b);
    else if (b->is_complete && b->is_flushed && residency_take_due(b))
        start_eviction(b);
    else
        pthread_mutex_unlock(&b->lock);
}

void blob_keep_idle(struct blob *b)
{
    bool is_behind;

    pthread_mutex_lock(&b->lock);
    is_behind = !b->is_complete && b->held_bytes != b->row_held &&
                b->held_version != b->keep_held_version;
    b->row_version += is_behind;
    pthread_mutex_unlock(&b->lock);
    if (is_behind)
        blob_keep(b);
}

static void retry_later(struct blob *b)
{
    struct store *s = b->store;

    if (!b->in_table || atomic_load(&s->is_closing) ||
        store_may_write(s) != ERR_OK)
        return;
    if (list_is_empty(&s->stale))
        timer_start(s->retry, RETRY_MS);
    list_push_back(&s->stale, &b->stale);
}

bool blob_is_durable(struct blob *b)
{
    bool is_durable;

    pthread_mutex_lock(&b->lock);
    is_durable = b->is_complete && (b->is_flushed || blob_is_small(b)) &&
                 b->row_saved == b->row_version;
    pthread_mutex_unlock(&b->lock);
    return is_durable;
}

void blob_await_step(struct blob *b, struct job *j, job_fn *next)
{
    bool is_complete = blob_is_complete(b);

    if (is_complete) {
        b->may_postpone = false;
        list_remove(&b->stale);
        blob_keep(b);
    }
    if (is_complete && b->is_kept) {
        j->next = next;
        list_push_back(&b->awaiting, &j->node);
        return;
    }
    j->err = ERR_NOT_FOUND;
    job_later(j, next);
}

static void wake_awaiting(struct blob *b, enum err e)
{
    struct list *node;

    while ((node = list_pop_front(&b->awaiting)) != NULL) {
        struct job *j = LIST_ENTRY(node, struct job, node);

        j->err = e;
        job_later(j, j->next);
    }
}

static void step_done(struct job *j)
{
    struct blob *b = to_blob(j);
    enum err e = j->err;

    b->is_kept = false;
    wake_awaiting(b, e);
    job_end(j);
    if (e == ERR_OK)
        blob_keep(b);
    else
        retry_later(b);
    blob_unref(b);
}

void blob_on_news(struct letter *l)
{
    struct blob *b = LIST_ENTRY(l, struct blob, news_letter);
    unsigned news;
    uint64_t size;

    pthread_mutex_lock(&b->lock);
    news = b->news;
    size = b->size;
    b->news = 0;
    pthread_mutex_unlock(&b->lock);
    if (b->in_table && (news & NEWS_DAMAGE))
        store_tell(b->store, STORE_DAMAGED, &b->hash, size, NULL);
    if (b->in_table && (news & NEWS_COMPLETE) && !b->is_owned)
        store_tell(b->store, STORE_COMPLETED, &b->hash, size, NULL);
    if (b->in_table && (news & NEWS_DAMAGE) && blob_is_damaged(b))
        mend_start(b, NULL, NULL);
    blob_keep(b);
    blob_unref(b);
}
