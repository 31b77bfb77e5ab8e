#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "crypto/tree.h"
#include "store/blob_int.h"
#include "store/cache.h"
#include "store/cache_stats.h"
#include "store/db.h"
#include "store/doc_refs.h"
#include "store/files.h"
#include "store/pack/pack_file.h"
#include "store/read/blob_pages.h"
#include "store/read/content_cache.h"
#include "store/store_int.h"
#include "store/sweep.h"

/* Handles of blobs: their state, opening them, and looking them up.
 *
 *     store_get, store_want:
 *       open already -> answer
 *       else enter the gate -> open by the row -> sure: answer
 *                                              -> unsure: scan, then answer
 *
 * If a row says "whole" but files are missing or cut short, the blob is scanned.
 * If that does not find all groups, maybe only the tree is lost: then a new one is
 * made (heal_start()). Lost data is recorded in the row before the files are replaced. */

/* ---- state ----------------------------------------------------------------*/

enum err blob_new(struct store *s, const struct hash *h, struct blob **out)
{
    struct blob *b = calloc(1, sizeof *b);

    if (b == NULL)
        return ERR_NOMEM;
    b->store = s;
    b->hash = *h;
    b->read_fd = -1;
    b->data_fd = -1;
    b->tree_fd = -1;
    b->returned.open = blob_on_returned;
    b->news_letter.open = blob_on_news;
    atomic_init(&b->refs, BLOB_REF);
    list_init(&b->awaiting);
    pthread_mutex_init(&b->flush_lock, NULL);
    pthread_mutex_init(&b->write_lock, NULL);
    pthread_mutex_init(&b->lock, NULL);
    *out = b;
    return ERR_OK;
}

static void close_fd(int *fd)
{
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
}

/* Release the files, the maps and the memory. */
static void unshape_blob(struct blob *b)
{
    for (size_t i = 0; i < b->old_len; i++)
        mapping_free(b->old[i]);
    b->old_len = 0;
    mapping_free(b->data);
    mapping_free(b->tree);
    b->data = NULL;
    b->tree = NULL;
    close_fd(&b->read_fd);
    close_fd(&b->data_fd);
    close_fd(&b->tree_fd);
    free(b->small);
    b->small = NULL;
}

void blob_free(struct blob *b)
{
    if (b == NULL)
        return;
    unshape_blob(b);
    free(b->packed);
    content_cache_release(b);
    ranges_clear(&b->held);
    ranges_clear(&b->checked);
    ranges_clear(&b->keep_held);
    ranges_clear(&b->residency.read);
    ranges_clear(&b->zeros.groups);
    pthread_mutex_destroy(&b->flush_lock);
    pthread_mutex_destroy(&b->write_lock);
    pthread_mutex_destroy(&b->lock);
    free(b);
}

struct blob *blob_ref(struct blob *b)
{
    unsigned before = atomic_fetch_add(&b->refs, BLOB_REF);

    assert(before >= BLOB_REF);
    (void)before;
    return b;
}

void blob_unref(struct blob *b)
{
    unsigned old, new;

    if (b == NULL)
        return;
    old = atomic_load(&b->refs);
    do {
        assert(old >= BLOB_REF);
        new = old - BLOB_REF;
        if (new == 0)
            new = BLOB_RETURNED;
    } while (!atomic_compare_exchange_weak(&b->refs, &old, new));
    if (old == BLOB_REF)
        store_post(b->store, &b->returned);
}

const struct hash *blob_hash(const struct blob *b)
{
    return &b->hash;
}

bool blob_is_complete(const struct blob *b)
{
    return atomic_load(&b->is_complete);
}

/* The lock of a const handle. */
static void lock_blob(const struct blob *b)
{
    pthread_mutex_lock((pthread_mutex_t *)&b->lock);
}

static void unlock_blob(const struct blob *b)
{
    pthread_mutex_unlock((pthread_mutex_t *)&b->lock);
}

uint64_t blob_size(const struct blob *b, bool *is_proven)
{
    uint64_t size;

    lock_blob(b);
    size = b->size;
    if (is_proven != NULL)
        *is_proven = b->is_proven;
    unlock_blob(b);
    return size;
}

const uint8_t *blob_data(const struct blob *b)
{
    const uint8_t *at = b->packed;

    lock_blob(b);
    if (b->size > 0 && blob_is_small(b))
        at = b->small;
    else if (b->size > 0 && b->data != NULL)
        at = mapping_at(b->data);
    unlock_blob(b);
    return at;
}

const uint8_t *blob_outboard(const struct blob *b)
{
    const uint8_t *at;

    if (b->packed != NULL)
        return b->packed + b->size;
    lock_blob(b);
    at = b->tree != NULL ? mapping_at(b->tree) : NULL;
    unlock_blob(b);
    return at;
}

/* The files of an earlier, larger claim stay open, since a thread may still write there. */
int blob_fd(const struct blob *b)
{
    int fd;

    lock_blob(b);
    fd = blob_is_small(b) ? -1 : b->read_fd;
    unlock_blob(b);
    return fd;
}

enum err blob_held(const struct blob *b, struct ranges *out)
{
    enum err e;

    lock_blob(b);
    e = ranges_copy(out, &b->held);
    unlock_blob(b);
    return e;
}

bool blob_has_groups(const struct blob *b, uint64_t begin, uint64_t end)
{
    bool has;

    lock_blob(b);
    has = ranges_has_all(&b->held, begin, end);
    unlock_blob(b);
    return has;
}

bool blob_is_damaged(const struct blob *b)
{
    bool is_damaged;

    lock_blob(b);
    is_damaged = b->is_damaged;
    unlock_blob(b);
    return is_damaged;
}

uint64_t blob_held_bytes(const struct blob *b)
{
    uint64_t n;

    lock_blob(b);
    n = b->held_bytes;
    unlock_blob(b);
    return n;
}

uint64_t blob_groups(const struct blob *b)
{
    if (b->size == 0 && !atomic_load(&b->is_complete))
        return 0;
    return tree_groups(b->size);
}

bool blob_is_small(const struct blob *b)
{
    return b->size <= STORE_INLINE_MAX;
}

uint64_t blob_bytes_in(const struct blob *b, const struct ranges *groups)
{
    uint64_t n = 0;

    for (size_t i = 0; i < groups->len; i++) {
        uint64_t begin = groups->at[i].begin * TREE_GROUP;
        uint64_t end = groups->at[i].end * TREE_GROUP;

        if (begin > b->size)
            begin = b->size;
        n += (end < b->size ? end : b->size) - begin;
    }
    return n;
}

void blob_tell(struct blob *b, enum blob_news news)
{
    bool first = b->news == 0;

    b->news |= news | NEWS_POSTED;
    if (!first)
        return;
    blob_ref(b);
    store_post(b->store, &b->news_letter);
}

static void update_held_bytes(struct blob *b)
{
    uint64_t held = b->held_bytes, holes = b->hole_bytes;
    struct store *s = b->store;

    b->held_bytes = blob_bytes_in(b, &b->held);
    b->hole_bytes = blob_measure_holes(b);
    b->held_version++;
    if (b->is_counted) {
        pthread_mutex_lock(&s->stats_lock);
        s->held_ahead += (int64_t)(b->held_bytes - held);
        s->holes_ahead += (int64_t)(b->hole_bytes - holes);
        pthread_mutex_unlock(&s->stats_lock);
    }
}

enum err blob_gain(struct blob *b, uint64_t begin, uint64_t end)
{
    uint64_t groups = blob_groups(b);
    enum err e = ranges_add(&b->held, begin, end);

    if (e != ERR_OK)
        return e;
    /* Without memory for this the groups are only hashed once more. */
    (void)!ranges_add(&b->checked, begin, end);
    update_held_bytes(b);
    if (end == groups && !b->is_proven) {
        b->is_proven = true;
        b->row_version++;
        blob_tell(b, NEWS_ROW);
    }
    if (!b->is_complete && ranges_has_all(&b->held, 0, groups)) {
        if (b->read_fd >= 0)
            snapshot_take(b->read_fd, &b->snapshot);
        b->is_flushed = false;
        b->is_damaged = false;
        b->row_version++;
        atomic_store(&b->is_complete, true);
        blob_tell(b, NEWS_COMPLETE);
    }
    return ERR_OK;
}

void blob_lose(struct blob *b, const struct ranges *bad)
{
    enum err e = ranges_subtract(&b->held, bad);

    if (e == ERR_OK)
        e = ranges_subtract(&b->checked, bad);
    if (e != ERR_OK) {
        /* Without memory for the difference nothing is held. */
        ranges_clear(&b->held);
        ranges_clear(&b->checked);
    }
    b->is_damaged = b->is_damaged || b->is_complete;
    atomic_store(&b->is_complete, false);
    b->is_flushed = false;
    b->row_version++;
    update_held_bytes(b);
    atomic_fetch_add(&b->store->damaged_groups, ranges_count(bad));
    blob_tell(b, NEWS_DAMAGE);
}

/* ---- from a row to a handle ---------------------------------------------------
 *
 *     complete, files as long as they must be  -> all groups are held
 *     partial, closed properly                 -> the row knows the held groups
 *     anything else                            -> unsure, to be scanned
 *
 * A file is never shorter than its map: it is extended first, by a hole, which
 * takes no room on the disk however large the claimed size is. */

enum err blob_set_file_len(int fd, uint64_t len)
{
    struct stat st;

    if (fstat(fd, &st) != 0)
        return err_from_errno(errno);
    if ((uint64_t)st.st_size == len)
        return ERR_OK;
    if (ftruncate(fd, (off_t)len) == 0)
        return ERR_OK;
    return errno == EFBIG || errno == EINVAL ? ERR_TOO_LARGE
                                             : err_from_errno(errno);
}

enum err blob_writable(struct blob *b)
{
    const struct files *f = &b->store->files;
    enum err e = ERR_OK;

    if (b->data_fd < 0)
        e = files_open_blob(f, &b->hash, FILE_DATA, O_RDWR | O_CREAT,
                            &b->data_fd);
    if (e == ERR_OK && b->tree_fd < 0)
        e = files_open_blob(f, &b->hash, FILE_TREE, O_RDWR | O_CREAT,
                            &b->tree_fd);
    return e;
}

static enum err map_files(struct blob *b, uint64_t size, int tree_fd)
{
    enum err e = mapping_new(b->read_fd, size, &b->data);

    if (e == ERR_OK)
        e = mapping_new(tree_fd, tree_outboard_size(size), &b->tree);
    if (e == ERR_OK)
        advise_tree(b->tree, tree_fd, size);
    return e;
}

static enum err shape_files(struct blob *b, uint64_t size)
{
    enum err e = blob_writable(b);

    if (e == ERR_OK)
        e = blob_set_file_len(b->data_fd, size);
    if (e == ERR_OK)
        e = blob_set_file_len(b->tree_fd, tree_outboard_size(size));
    if (e == ERR_OK && b->read_fd < 0)
        e = files_open_blob(&b->store->files, &b->hash, FILE_DATA, O_RDONLY,
                            &b->read_fd);
    if (e == ERR_OK)
        e = map_files(b, size, b->tree_fd);
    if (e != ERR_OK)
        return e;
    /* That of an earlier, smaller claim would be taken for the content. */
    free(b->small);
    b->small = NULL;
    return ERR_OK;
}

static enum err shape_memory(struct blob *b)
{
    if (b->small == NULL)
        b->small = calloc(1, STORE_INLINE_MAX);
    return b->small != NULL ? ERR_OK : ERR_NOMEM;
}

enum err blob_shape(struct blob *b, uint64_t size)
{
    enum err e;

    if (size <= STORE_INLINE_MAX)
        e = shape_memory(b);
    else
        e = shape_files(b, size);
    if (e == ERR_OK)
        b->size = size;
    return e;
}

static enum err hold_all(struct blob *b)
{
    b->held_bytes = b->size;
    b->hole_bytes = blob_measure_holes(b);
    b->is_proven = true;
    atomic_store(&b->is_complete, true);
    return ranges_add(&b->held, 0, tree_groups(b->size));
}

/* Both files, read-only, each as long as it must be; else ERR_CORRUPT. */
static enum err open_whole(struct blob *b, uint64_t size)
{
    const struct files *f = &b->store->files;
    int tree_fd = -1;
    enum err e;

    e = files_open_blob(f, &b->hash, FILE_DATA, O_RDONLY, &b->read_fd);
    if (e == ERR_OK)
        e = files_open_blob(f, &b->hash, FILE_TREE, O_RDONLY, &tree_fd);
    if (e == ERR_OK && !files_fit(f, &b->hash, size))
        e = ERR_CORRUPT;
    if (e == ERR_OK)
        e = map_files(b, size, tree_fd);
    close_fd(&tree_fd);
    b->size = size;
    return db_named(e);
}

/* The handle stays without files until the loss is recorded. */
static enum err open_lost(struct blob *b, const struct row *row)
{
    b->is_unsure = true;
    b->lost_size = row->size;
    b->size = 0;
    b->row_held = 0;
    b->row_holes = 0;
    return ERR_OK;
}

enum err blob_record_loss(const struct blob *b, struct db *db)
{
    struct row old, new;
    enum err e = row_get(db, &b->hash, &old);

    if (e != ERR_OK)
        return e;
    new = old;
    new.state = ROW_PARTIAL;
    new.held_bytes = 0;
    new.hole_bytes = 0;
    e = row_put(db, &b->hash, &old, &new);
    return e == ERR_OK ? row_forget_held(db, &b->hash) : e;
}

static enum err open_complete(struct blob *b, const struct row *row)
{
    char name[HASH_SHORT_SIZE];
    uint64_t len;
    enum err e = open_whole(b, row->size);

    if (e == ERR_OK) {
        snapshot_take(b->read_fd, &b->snapshot);
        b->is_flushed = row->state == ROW_COMPLETE;
        /* An unflushed handle is closed only after its flush has failed. */
        b->is_doubted = !b->is_flushed;
        return hold_all(b);
    }
    if (e != ERR_CORRUPT)
        return e;
    hash_format_short(&b->hash, name);
    log_warn(LOG_STORE, "blob %s: scan: files are missing or truncated", name);
    unshape_blob(b);
    b->is_proven = row->is_proven;
    b->is_unsure = true;
    b->was_whole = true;
    if (files_len(&b->store->files, &b->hash, FILE_DATA, &len) != ERR_OK ||
        len != row->size)
        return open_lost(b, row);
    return blob_shape(b, row->size);
}

/* Content that fits its hash keeps its size, and needs no more memory than that. */
static enum err open_inline(struct blob *b, struct db *db,
                            const struct row *row)
{
    struct hash h;
    enum err e;

    b->small = malloc(row->size > 0 ? row->size : 1);
    if (b->small == NULL)
        return ERR_NOMEM;
    b->size = row->size;
    b->is_proven = true;
    e = row_get_content(db, row->content, b->small, row->size);
    if (e == ERR_OK) {
        hash_bytes(b->small, row->size, &h);
        if (!hash_equal(&h, &b->hash))
            e = ERR_CORRUPT;
    }
    if (e == ERR_OK) {
        b->is_flushed = true;
        e = hold_all(b);
        return e == ERR_OK ? ranges_add(&b->checked, 0, 1) : e;
    }
    if (e != ERR_CORRUPT && e != ERR_NOT_FOUND)
        return e;
    b->is_unsure = true;
    b->was_whole = true;
    unshape_blob(b);
    return shape_memory(b);
}

/* A damaged blob gets empty files, into which it is fetched again. Only the store thread
 * can declare damage: the reader thread may have read the row before the pack was
 * rewritten. */
static enum err open_packed(struct blob *b, const struct db *db,
                            const struct row *row)
{
    char name[HASH_TEXT_SIZE];
    bool is_unreadable = false;
    enum err e = pack_load_record(b->store, row->content, &b->hash, row->size,
                                  &b->packed, &is_unreadable);

    if (e == ERR_OK) {
        b->size = row->size;
        b->is_flushed = true;
        e = hold_all(b);
        return e == ERR_OK ? ranges_copy(&b->checked, &b->held) : e;
    }
    if (e != ERR_CORRUPT || db != &b->store->db)
        return e;
    hash_format(&b->hash, name);
    log_error(LOG_STORE, "blob %s: its record in a pack is damaged or missing",
              name);
    b->has_unread_record = is_unreadable;
    b->is_proven = true;
    b->is_unsure = true;
    b->was_whole = true;
    return blob_shape(b, row->size);
}

static enum err open_partial(struct blob *b, struct db *db,
                             const struct row *row)
{
    bool is_there = files_fit(&b->store->files, &b->hash, row->size);
    enum err e;

    b->is_proven = row->is_proven;
    if (row->size == 0)
        return ERR_OK;
    if (!is_there && row->size > STORE_INLINE_MAX && row->held_bytes > 0)
        return open_lost(b, row);
    e = blob_shape(b, row->size);
    if (e != ERR_OK || blob_is_small(b))
        return e;
    e = is_there ? row_get_held(db, &b->hash, &b->held) : ERR_NOT_FOUND;
    if (e == ERR_OK)
        e = ranges_clip(&b->held, 0, tree_groups(row->size));
    if (e == ERR_NOT_FOUND || e == ERR_CORRUPT) {
        ranges_clear(&b->held);
        b->is_unsure = true;
        e = ERR_OK;
    }
    b->held_bytes = blob_bytes_in(b, &b->held);
    b->hole_bytes = blob_measure_holes(b);
    if (e == ERR_OK && b->held_bytes == b->size)
        b->is_unsure = true;
    return e;
}

static enum err open_row(struct blob *b, struct db *db, const struct row *row)
{
    b->added_ms = row->added_ms;
    b->row_held = row->held_bytes;
    b->row_holes = row->hole_bytes;
    b->is_owned = row->owner == ROW_DOCS;
    b->is_cached = row->owner == ROW_CACHED;
    if (row->state == ROW_PARTIAL)
        return open_partial(b, db, row);
    if (row->size <= STORE_INLINE_MAX)
        return open_inline(b, db, row);
    return row->content < 0 ? open_packed(b, db, row) : open_complete(b, row);
}

static enum err find_row(struct db *db, const struct hash *h,
                         enum blob_create create, struct row *row)
{
    enum err e = row_get(db, h, row);

    if (e != ERR_NOT_FOUND || create == BLOB_FIND)
        return e;
    *row = (struct row){.added_ms = clock_wall_ms(), .owner = ROW_FETCHED};
    if (create == BLOB_CACHE) {
        row->owner = ROW_CACHED;
        row->used_ms = row->added_ms;
    }
    e = refs_adopt(db, h, &row->owner);
    return e == ERR_OK ? row_put(db, h, NULL, row) : e;
}

enum err blob_open(struct store *s, struct db *db, const struct hash *h,
                   enum blob_create create, struct blob **out)
{
    struct blob *b;
    struct row row;
    enum err e = find_row(db, h, create, &row);

    if (e == ERR_OK)
        e = blob_new(s, h, &b);
    if (e != ERR_OK)
        return e;
    e = open_row(b, db, &row);
    if (e != ERR_OK) {
        blob_free(b);
        return e;
    }
    *out = b;
    return ERR_OK;
}

enum err blob_open_added(struct store *s, const struct hash *h, uint64_t size,
                         uint64_t added_ms, struct blob **out)
{
    struct blob *b;
    enum err e = blob_new(s, h, &b);

    if (e != ERR_OK)
        return e;
    b->added_ms = added_ms;
    b->row_held = size;
    b->is_flushed = true;
    e = open_whole(b, size);
    if (e == ERR_OK)
        e = hold_all(b);
    if (e == ERR_OK)
        e = ranges_add(&b->checked, 0, tree_groups(size));
    if (e != ERR_OK) {
        blob_free(b);
        return e;
    }
    b->row_holes = b->hole_bytes;
    snapshot_take(b->read_fd, &b->snapshot);
    *out = b;
    return ERR_OK;
}

/* ---- looking up ---------------------------------------------------------------*/

struct blob_lookup {
    struct job job;
    struct hash hash;
    enum blob_create create;
    bool is_new;     /* the row was made by this */
    bool is_damaged; /* not what the row said */
    store_blob_fn *done;
    void *arg;
    struct blob
        *blob; /* with a reference for the callee; NULL: not found yet */
    struct scan scan;
};

static struct blob_lookup *to_lookup(struct job *j)
{
    return LIST_ENTRY(j, struct blob_lookup, job);
}

static void answer_lookup(struct job *j)
{
    struct blob_lookup *op = to_lookup(j);
    struct blob *b = j->err == ERR_OK ? op->blob : NULL;
    enum err e = j->err;
    store_blob_fn *done = op->done;
    void *arg = op->arg;

    if (b != NULL && b->is_cached)
        cache_note_use(op->job.store, b);
    op_free(op);
    done(e, b, arg);
}

/* The one reference of the handle becomes the callee's. */
static void publish_handle(struct blob_lookup *op)
{
    struct job *j = &op->job;
    bool is_new = op->is_new;

    j->err = table_add(j->store, op->blob);
    if (j->err != ERR_OK) {
        blob_free(op->blob);
        is_new = false;
        op->is_damaged = false;
    }
    if (is_new && !op->blob->is_owned)
        store_tell(j->store, STORE_ADDED, &op->hash, 0, NULL);
    if (op->is_damaged) {
        store_tell(j->store, STORE_DAMAGED, &op->hash,
                   blob_size(op->blob, NULL), NULL);
        store_tell_lost(j->store, &op->hash);
    }
    if (j->err == ERR_OK)
        blob_keep(op->blob);
    answer_lookup(j);
}

static void settle_scan(struct blob_lookup *op)
{
    struct store *s = op->job.store;
    struct blob *b = op->blob;

    pthread_mutex_lock(&s->stats_lock);
    if (s->scans_waiting > 0 && !b->was_whole)
        s->scans_waiting--;
    pthread_mutex_unlock(&s->stats_lock);
    blob_settle(b, &op->scan.valid);
    op->is_damaged = b->was_whole && !blob_is_complete(b);
    b->is_damaged = op->is_damaged;
    if (op->is_damaged)
        atomic_fetch_add(&s->damaged_groups,
                         op->scan.groups - ranges_count(&b->held));
    publish_handle(op);
}

static void lookup_healed(bool is_healed, void *arg)
{
    struct blob_lookup *op = arg;

    /* Without memory for this the result of the scan stays. */
    if (is_healed)
        (void)!ranges_add(&op->scan.valid, 0, op->scan.groups);
    settle_scan(op);
}

static void lookup_scanned(struct scan *sc)
{
    struct blob_lookup *op = LIST_ENTRY(sc, struct blob_lookup, scan);
    struct blob *b = op->blob;

    op->job.err = sc->job.err;
    if (op->job.err != ERR_OK) {
        ranges_clear(&sc->valid);
        blob_free(b);
        answer_lookup(&op->job);
        return;
    }
    if (!b->was_whole || b->read_fd < 0 ||
        ranges_has_all(&sc->valid, 0, sc->groups) ||
        heal_start(op->job.store, b, lookup_healed, op) != ERR_OK)
        settle_scan(op);
}

static void lookup_opened(struct job *j);

static enum err replace_files(struct job *j)
{
    struct blob *b = to_lookup(j)->blob;
    uint64_t size = b->lost_size;

    b->lost_size = 0;
    return blob_shape(b, size);
}

static void loss_recorded(struct job *j)
{
    if (j->err != ERR_OK)
        lookup_opened(j);
    else
        job_sync(j, replace_files, lookup_opened);
}

static enum err record_loss(struct job *j, struct db *db)
{
    return blob_record_loss(to_lookup(j)->blob, db);
}

static void lookup_opened(struct job *j)
{
    struct blob_lookup *op = to_lookup(j);

    if (j->err != ERR_OK) {
        /* The commit may have failed after the handle was made. */
        blob_free(op->blob);
        answer_lookup(j);
    } else if (op->blob->lost_size > 0) {
        job_db_write(j, record_loss, loss_recorded);
    } else if (op->blob->is_unsure) {
        scan_find(&op->scan, j->store, op->blob, lookup_scanned);
    } else {
        publish_handle(op);
    }
}

static enum err open_by_row(struct job *j, struct db *db)
{
    struct blob_lookup *op = to_lookup(j);
    struct row row;

    blob_free(op->blob); /* of an earlier look */
    op->blob = NULL;
    op->is_new = op->create != BLOB_FIND &&
                 row_get(db, &op->hash, &row) == ERR_NOT_FOUND;
    return blob_open(j->store, db, &op->hash, op->create, &op->blob);
}

static void lookup_entered(struct job *j)
{
    struct blob_lookup *op = to_lookup(j);

    if (j->err == ERR_OK)
        op->blob = table_take(j->store, &op->hash);
    if (j->err != ERR_OK || op->blob != NULL)
        job_later(j, answer_lookup);
    else if (op->create != BLOB_FIND)
        job_db_write(j, open_by_row, lookup_opened);
    else
        job_look(j, open_by_row, lookup_opened);
}

/* Files without a row have been taken in. */
static void lookup_adopted(void *arg)
{
    struct blob_lookup *op = arg;

    job_enter(&op->job, &op->hash, lookup_entered);
}

struct blob *store_peek(struct store *s, const struct hash *h)
{
    struct blob *b;

    if (hash_equal(h, &HASH_EMPTY))
        return blob_ref(s->empty);
    b = table_take(s, h);
    if (b != NULL && b->is_cached)
        cache_note_use(s, b);
    return b;
}

struct blob *store_inspect(struct store *s, const struct hash *h)
{
    const struct blob *b = table_peek(s, h);

    return b != NULL && blob_is_complete(b) ? table_take(s, h)
                                            : store_peek(s, h);
}

static void start_lookup(struct store *s, const struct hash *h,
                         enum blob_create create, store_blob_fn *done,
                         void *arg)
{
    struct blob_lookup *op = op_new(s, sizeof *op);

    if (op == NULL) {
        done(ERR_NOMEM, NULL, arg);
        return;
    }
    op->hash = *h;
    op->create = create;
    op->done = done;
    op->arg = arg;
    if (op->job.err == ERR_OK)
        op->blob = store_peek(s, h);
    if (op->job.err != ERR_OK || op->blob != NULL)
        job_later(&op->job, answer_lookup);
    else if (sweep_has_passed(s, h))
        job_enter(&op->job, h, lookup_entered);
    else
        adopt_files(s, h, lookup_adopted, op);
}

void store_get(struct store *s, const struct hash *h, store_blob_fn *done,
               void *arg)
{
    start_lookup(s, h, BLOB_FIND, done, arg);
}

void store_want(struct store *s, const struct hash *h, store_blob_fn *done,
                void *arg)
{
    start_lookup(s, h, BLOB_CREATE, done, arg);
}

void store_want_cached(struct store *s, const struct hash *h,
                       store_blob_fn *done, void *arg)
{
    start_lookup(s, h, BLOB_CACHE, done, arg);
}
