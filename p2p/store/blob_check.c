#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/device.h"
#include "base/holes.h"
#include "base/log.h"
#include "base/minmax.h"
#include "base/pages.h"
#include "crypto/bao_check.h"
#include "crypto/tree.h"
#include "crypto/zeros.h"
#include "store/blob_check.h"
#include "store/blob_int.h"
#include "store/pack/pack_file.h"
#include "store/read/blob_pages.h"
#include "store/read/blob_read.h"
#include "store/read/checksums.h"
#include "store/sparse/values.h"
#include "store/store_int.h"
#include "store/sweep.h"
#include "store/unreadable.h"

/* Hashing what is on disk, and mending what is damaged.
 *
 *     blob_check()    before groups are sent
 *     scan_find()     when the held groups of a blob are not known
 *     store_verify()  on request:
 *       open the handle -> were its files replaced or removed?
 *           yes: detach the handle, and open what is there now
 *       -> scan all held groups -> damaged ones are mended, if the disk has them
 *     store_probe()   are the files in place? If not: store_verify()
 *     heal_start()    makes a new tree
 *     mend_start()    after damage was found */
#define PIECE 2048              /* groups hashed at a time: 32 MiB */
#define RUN ((size_t)256 << 10) /* bytes read at a time by heal_start() */
#define HEAL_PIECE ((uint64_t)32 << 20) /* bytes on a worker at a time */

/* ---- has the file changed? ---------------------------------------------------*/

void snapshot_take(int fd, struct snapshot *out)
{
    struct stat st;

    memset(out, 0, sizeof *out);
    if (fstat(fd, &st) != 0)
        return;
    out->dev = st.st_dev;
    out->ino = st.st_ino;
    out->size = st.st_size;
    out->mtime = st.st_mtim;
    out->ctime = st.st_ctim;
}

static bool same_time(const struct timespec *a, const struct timespec *b)
{
    return a->tv_sec == b->tv_sec && a->tv_nsec == b->tv_nsec;
}

static bool same_file(const struct snapshot *a, const struct snapshot *b)
{
    return a->dev == b->dev && a->ino == b->ino && a->size == b->size &&
           same_time(&a->mtime, &b->mtime) && same_time(&a->ctime, &b->ctime);
}

/* Forget what was checked when the file has changed. The file of a partial blob
 * changes all the time; then only a page that could not be read counts. Locked. */
static void notice_change(struct blob *b)
{
    struct snapshot now;

    if ((b->data != NULL && mapping_is_damaged(b->data)) ||
        (b->tree != NULL && mapping_is_damaged(b->tree)))
        ranges_clear(&b->checked);
    if (b->read_fd < 0 || !b->is_complete)
        return;
    snapshot_take(b->read_fd, &now);
    if (same_file(&now, &b->snapshot))
        return;
    ranges_clear(&b->checked);
    b->snapshot = now;
}

bool blob_is_checked(struct blob *b, uint64_t begin, uint64_t end)
{
    bool is_checked;

    pthread_mutex_lock(&b->lock);
    notice_change(b);
    is_checked = ranges_has_all(&b->checked, begin, end);
    pthread_mutex_unlock(&b->lock);
    return is_checked;
}

/* Only the ctime is taken over, so a concurrent write is still noticed by its mtime. The file is held
 * open meanwhile, because freeing the blocks of a duplicate would take long under the lock. */
void blob_unlink_alias(struct blob *b, const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct snapshot now;

    pthread_mutex_lock(&b->lock);
    notice_change(b);
    (void)unlink(path);
    snapshot_take(b->read_fd, &now);
    b->snapshot.ctime = now.ctime;
    pthread_mutex_unlock(&b->lock);
    if (fd >= 0)
        close(fd);
}

/* ---- scanning -----------------------------------------------------------------*/

/* After the end of a file that was cut short there are zeros. */
static enum err read_file(void *arg, uint64_t offset, uint8_t *out, size_t len)
{
    struct blob *b = arg;

    if (b->packed != NULL && offset + len <= b->size) {
        memcpy(out, b->packed + offset, len);
        return ERR_OK;
    }
    while (len > 0) {
        ssize_t n = pread(b->read_fd, out, len, (off_t)offset);

        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0) {
            /* A sector that cannot be read counts as wrong. */
            memset(out, 0, len);
            break;
        }
        out += n;
        offset += (uint64_t)n;
        len -= (size_t)n;
    }
    return ERR_OK;
}

static enum err scan_small(struct blob *b, struct ranges *valid)
{
    struct hash h;
    enum err e = ERR_OK;

    if (b->packed != NULL) /* it was verified when it was read into memory */
        return ranges_add(valid, 0, tree_groups(b->size));
    pthread_mutex_lock(&b->lock);
    if (b->small != NULL && b->size > 0) {
        hash_bytes(b->small, b->size, &h);
        if (hash_equal(&h, &b->hash))
            e = ranges_add(valid, 0, 1);
    }
    pthread_mutex_unlock(&b->lock);
    return e;
}

/* `bytes` is the blob whose file `source` reads. */
static enum err scan_files(struct blob *b, const struct blob *bytes,
                           const struct bao_source *source, uint64_t first,
                           uint64_t n, struct ranges *valid)
{
    struct zero_list zeros = {0};
    struct ranges holes;
    enum err e;

    ranges_init(&holes);
    e = blob_hole_groups(bytes, first, first + n, &holes);
    if (ranges_is_empty(&holes))
        prefetch_tree(source->outboard, source->size, first, n);
    if (e == ERR_OK)
        e = bao_scan_sparse(&b->hash, source, &holes, first, n, valid,
                            &zeros.groups);
    blob_note_zeros(b, &zeros);
    ranges_clear(&zeros.groups);
    ranges_clear(&holes);
    return e;
}

enum err blob_scan(struct blob *b, uint64_t first, uint64_t n,
                   struct ranges *valid)
{
    struct bao_source source = {.read = read_file, .arg = b};

    pthread_mutex_lock(&b->lock);
    source.size = b->size;
    if (b->tree != NULL)
        source.outboard = mapping_at(b->tree);
    pthread_mutex_unlock(&b->lock);
    if (source.outboard == NULL)
        return scan_small(b, valid);
    return scan_files(b, b, &source, first, n, valid);
}

void blob_release_pages(struct blob *b, enum file_kind kind, uint64_t first,
                        uint64_t n)
{
    uint64_t unit = kind == FILE_DATA ? TREE_GROUP : TREE_PARENT;
    struct range r = device_round_to_folios(first * unit, (first + n) * unit);
    const struct mapping *map;

    pthread_mutex_lock(&b->lock);
    map = kind == FILE_DATA ? b->data : b->tree;
    r.end = min_u64(r.end,
                    kind == FILE_DATA ? b->size : tree_outboard_size(b->size));
    if (map != NULL && r.begin < r.end)
        pages_release(mapping_at(map) + r.begin, r.end - r.begin);
    pthread_mutex_unlock(&b->lock);
}

void blob_evict(struct blob *b, enum file_kind kind)
{
    char name[FILES_NAME_SIZE];

    blob_release_pages(b, kind, 0, tree_groups(blob_size(b, NULL)));
    files_name(&b->hash, kind, name);
    device_evict(b->store->files.blobs, name);
}

static enum err open_device(struct blob *b, uint64_t limit,
                            struct device_reader *r)
{
    char name[FILES_NAME_SIZE];

    files_name(&b->hash, FILE_DATA, name);
    return device_open(r, b->store->files.blobs, name, limit);
}

/* Unreadable bytes count as zeros, which then fail the check. */
static enum err read_device(void *arg, uint64_t offset, uint8_t *out,
                            size_t len)
{
    memset(out, 0, len);
    (void)device_read(arg, offset, out, len);
    return ERR_OK;
}

enum err blob_scan_device(struct blob *b, uint64_t first, uint64_t n,
                          struct ranges *valid)
{
    struct device_reader r;
    struct bao_source source = {.read = read_device, .arg = &r};
    enum err e;

    pthread_mutex_lock(&b->lock);
    source.size = b->size;
    source.outboard = b->tree != NULL ? mapping_at(b->tree) : NULL;
    pthread_mutex_unlock(&b->lock);
    if (source.outboard == NULL)
        return scan_small(b, valid);
    blob_release_pages(b, FILE_DATA, first, n);
    e = open_device(b, (first + n) * TREE_GROUP, &r);
    if (e == ERR_OK)
        e = scan_files(b, b, &source, first, n, valid);
    device_close(&r);
    /* A deleted file is reachable only through the handle. */
    return e == ERR_NOT_FOUND ? blob_scan(b, first, n, valid) : e;
}

void blob_settle(struct blob *b, struct ranges *valid)
{
    pthread_mutex_lock(&b->lock);
    b->is_unsure = false;
    ranges_clear(&b->held);
    for (size_t i = 0; i < valid->len; i++) {
        /* Without memory fewer groups are held, which is safe. */
        if (blob_gain(b, valid->at[i].begin, valid->at[i].end) != ERR_OK)
            break;
    }
    if (valid->len == 0)
        b->held_bytes = b->hole_bytes = 0;
    b->row_version++;
    blob_tell(b, NEWS_ROW);
    pthread_mutex_unlock(&b->lock);
    ranges_clear(valid);
}

/* Groups of `before` that are still held and not in `valid`. Groups that came after
 * the scan began are left out. */
static enum err find_bad(struct blob *b, const struct ranges *before,
                         const struct ranges *valid, struct ranges *bad)
{
    struct ranges gone;
    enum err e;

    ranges_init(&gone);
    e = ranges_copy(bad, before);
    if (e == ERR_OK)
        e = ranges_subtract(bad, valid);
    if (e == ERR_OK)
        e = ranges_copy(&gone, bad);
    if (e == ERR_OK)
        e = ranges_subtract(&gone, &b->held);
    if (e == ERR_OK)
        e = ranges_subtract(bad, &gone);
    ranges_clear(&gone);
    return e;
}

static void log_damage(const struct blob *b, uint64_t bytes)
{
    char name[HASH_TEXT_SIZE];

    hash_format(&b->hash, name);
    log_error(LOG_STORE, "blob %s: %llu bytes are damaged on disk", name,
              (unsigned long long)bytes);
}

enum err blob_compare(struct blob *b, const struct ranges *before,
                      const struct ranges *valid, uint64_t *bad_bytes)
{
    struct ranges bad;
    enum err e;

    ranges_init(&bad);
    *bad_bytes = 0;
    pthread_mutex_lock(&b->lock);
    e = find_bad(b, before, valid, &bad);
    if (e == ERR_OK && bad.len > 0) {
        *bad_bytes = blob_bytes_in(b, &bad);
        blob_lose(b, &bad);
    }
    pthread_mutex_unlock(&b->lock);
    if (*bad_bytes > 0)
        log_damage(b, *bad_bytes);
    ranges_clear(&bad);
    return e;
}

/* ---- before groups are sent ---------------------------------------------------*/

/* Groups that were held and valid count as checked, if the file has not changed. */
static enum err note_checked(struct blob *b, const struct snapshot *was,
                             const struct ranges *groups)
{
    enum err e = ERR_OK;

    pthread_mutex_lock(&b->lock);
    notice_change(b);
    if (!b->is_complete || b->read_fd < 0 || same_file(was, &b->snapshot)) {
        for (size_t i = 0; i < groups->len && e == ERR_OK; i++) {
            const struct range *r = &groups->at[i];

            if (ranges_has_all(&b->held, r->begin, r->end))
                e = ranges_add(&b->checked, r->begin, r->end);
        }
    }
    pthread_mutex_unlock(&b->lock);
    return e;
}

/* A scan that computes the checksums of the copies that it hashes. */
struct summing_scan {
    struct blob *blob;
    struct blob *bytes; /* whose file is read */
    uint64_t first;
    bool is_read[PIECE]; /* a hole is not read */
    struct group_checksums sums[PIECE];
};

static enum err read_and_sum(void *arg, uint64_t offset, uint8_t *out,
                             size_t len)
{
    struct summing_scan *s = arg;
    uint64_t i = offset / TREE_GROUP - s->first;
    enum err e = read_file(s->bytes, offset, out, len);

    s->is_read[i] = true;
    s->sums[i] = checksums_compute(out, len);
    return e;
}

/* Groups in the list of zeros are never read, but that list is limited. */
static void save_checksums(struct summing_scan *s, uint64_t size,
                           struct range valid)
{
    for (uint64_t group = max_u64(valid.begin, s->first); group < valid.end;) {
        bool is_zero;
        uint64_t end = blob_find_run(s->blob, group, &is_zero);
        uint64_t i = group - s->first;

        if (is_zero) {
            group = end;
            continue;
        }
        if (!s->is_read[i])
            s->sums[i] =
                checksums_compute(ZEROS_GROUP, tree_group_len(size, group));
        checksums_save(s->blob, group++, &s->sums[i]);
    }
}

static enum err scan_and_sum(struct blob *b, struct blob *bytes, uint64_t first,
                             uint64_t n, struct ranges *valid)
{
    struct summing_scan s = {.blob = b, .bytes = bytes, .first = first};
    struct bao_source source = {.read = read_and_sum, .arg = &s};
    enum err e = ERR_OK;

    pthread_mutex_lock(&b->lock);
    source.size = b->size;
    if (b->tree != NULL)
        source.outboard = mapping_at(b->tree);
    /* The caller may use the map, where a transient error has left zeros. */
    if (b->data != NULL && mapping_is_damaged(b->data)) {
        ranges_clear(&b->checked);
        e = mapping_repair(b->data, b->read_fd);
    }
    pthread_mutex_unlock(&b->lock);
    if (source.outboard == NULL)
        return scan_small(b, valid);
    if (e == ERR_OK)
        e = scan_files(b, bytes, &source, first, n, valid);
    for (size_t i = 0; i < valid->len; i++)
        save_checksums(&s, source.size, valid->at[i]);
    return e;
}

enum err blob_scan_other(struct blob *b, struct blob *other, uint64_t first,
                         uint64_t n, struct ranges *valid)
{
    enum err e = ERR_OK;

    for (uint64_t done = 0; done < n && e == ERR_OK; done += PIECE)
        e = scan_and_sum(b, other, first + done, min_u64(n - done, PIECE),
                         valid);
    return e;
}

static enum err check_held(struct blob *b, uint64_t first, uint64_t n,
                           struct ranges *before, struct ranges *valid)
{
    struct snapshot was;
    uint64_t bad_bytes = 0;
    enum err e;

    snapshot_take(blob_fd(b), &was);
    e = blob_held(b, before);
    if (e == ERR_OK)
        e = ranges_clip(before, first, first + n);
    if (e == ERR_OK)
        e = scan_and_sum(b, b, first, n, valid);
    if (e == ERR_OK)
        e = blob_compare(b, before, valid, &bad_bytes);
    if (e == ERR_OK && bad_bytes > 0)
        return ERR_CORRUPT;
    return e == ERR_OK ? note_checked(b, &was, before) : e;
}

static enum err check_piece(struct blob *b, uint64_t first, uint64_t n)
{
    struct ranges before, valid;
    enum err e;

    ranges_init(&before);
    ranges_init(&valid);
    e = check_held(b, first, n, &before, &valid);
    ranges_clear(&before);
    ranges_clear(&valid);
    return e;
}

/* One bad bit makes 128 KiB unreadable in a record of OpenZFS or a compressed extent of Btrfs. A
 * repair of only the groups that a reader has needed would leave the rest damaged. */
#define EXTENT_GROUPS 8

static void check_if_unreadable(struct blob *b, uint64_t begin, uint64_t end)
{
    if (unreadable_exists(blob_fd(b), begin * TREE_GROUP, end * TREE_GROUP))
        (void)check_piece(b, begin, end - begin);
}

enum err blob_check(struct blob *b, uint64_t begin, uint64_t end)
{
    uint64_t groups;
    enum err e = ERR_OK, worst = ERR_OK;

    pthread_mutex_lock(&b->lock);
    notice_change(b);
    groups = blob_groups(b);
    pthread_mutex_unlock(&b->lock);
    if (end > groups)
        return ERR_RANGE;
    for (uint64_t at = begin; at < end; at += PIECE) {
        uint64_t n = end - at < PIECE ? end - at : PIECE;

        e = check_piece(b, at, n);
        if (e != ERR_OK)
            worst = e;
    }
    if (worst == ERR_CORRUPT) {
        check_if_unreadable(b, sub_or_zero(begin, EXTENT_GROUPS), begin);
        check_if_unreadable(b, end, min_u64(end + EXTENT_GROUPS, groups));
    }
    return worst;
}

/* ---- scans, piece by piece ------------------------------------------------------*/

static struct scan *to_scan(struct job *j)
{
    return LIST_ENTRY(j, struct scan, job);
}

static void start_scan(struct scan *sc, struct store *s, struct blob *b,
                       scan_fn *done)
{
    job_init(&sc->job, s);
    sc->done = done;
    sc->blob = b;
    sc->at = 0;
    sc->checked_bytes = 0;
    sc->bad_bytes = 0;
    ranges_init(&sc->valid);
    ranges_init(&sc->before);
    pthread_mutex_lock(&b->lock);
    sc->groups = blob_groups(b);
    pthread_mutex_unlock(&b->lock);
}

static void end_scan(struct job *j)
{
    struct scan *sc = to_scan(j);

    ranges_clear(&sc->before);
    job_end(j);
    sc->done(sc);
}

static void next_piece(struct job *j, job_pool_fn *step, job_fn *next)
{
    struct scan *sc = to_scan(j);

    if (j->err == ERR_OK && atomic_load(&j->store->is_closing))
        j->err = ERR_CLOSED;
    if (j->err != ERR_OK || sc->at >= sc->groups)
        job_later(j, end_scan);
    else
        job_work(j, step, next);
}

static enum err find_piece(struct job *j)
{
    struct scan *sc = to_scan(j);
    uint64_t at = sc->at;

    sc->at += PIECE;
    /* Readers must not find pages in the cache that the device lacks either. */
    if (at == 0) {
        blob_evict(sc->blob, FILE_DATA);
        blob_evict(sc->blob, FILE_TREE);
    }
    return blob_scan_device(sc->blob, at, PIECE, &sc->valid);
}

static void piece_found(struct job *j)
{
    next_piece(j, find_piece, piece_found);
}

void scan_find(struct scan *sc, struct store *s, struct blob *b, scan_fn *done)
{
    start_scan(sc, s, b, done);
    piece_found(&sc->job);
}

static enum err compare_piece(struct job *j)
{
    struct scan *sc = to_scan(j);
    uint64_t at = sc->at, bad = 0;
    enum err e = blob_held(sc->blob, &sc->before);

    if (at == 0)
        blob_evict(sc->blob, FILE_TREE);
    sc->at += PIECE;
    ranges_clear(&sc->valid);
    if (e == ERR_OK)
        e = ranges_clip(&sc->before, at, at + PIECE);
    if (e == ERR_OK && !ranges_is_empty(&sc->before))
        e = blob_scan_device(sc->blob, at, PIECE, &sc->valid);
    if (e == ERR_OK)
        e = blob_compare(sc->blob, &sc->before, &sc->valid, &bad);
    pthread_mutex_lock(&sc->blob->lock);
    sc->checked_bytes += blob_bytes_in(sc->blob, &sc->before);
    pthread_mutex_unlock(&sc->blob->lock);
    sc->bad_bytes += bad;
    return e;
}

static void piece_compared(struct job *j)
{
    const struct scan *sc = to_scan(j);

    if (j->err == ERR_OK && sc->is_cancelled != NULL &&
        atomic_load(sc->is_cancelled) && sc->bad_bytes == 0 &&
        !blob_is_damaged(sc->blob))
        j->err = ERR_CANCELLED;
    next_piece(j, compare_piece, piece_compared);
}

/* Check the held groups and drop the wrong ones; counts checked_bytes and
 * bad_bytes. */
static void scan_compare(struct scan *sc, struct store *s, struct blob *b,
                         scan_fn *done)
{
    start_scan(sc, s, b, done);
    piece_compared(&sc->job);
}

/* ---- store_verify ---------------------------------------------------------------*/

struct verify_op {
    struct job job;
    struct hash hash;
    struct scan scan;
    struct blob *blob;
    bool is_lost;  /* its files were replaced, resized or removed */
    bool is_alone; /* no other job mends it meanwhile */
    struct store_verified result;
    unsigned waits; /* of store_await_rows() */
    store_verified_fn *done;
    void *arg;
};

static struct verify_op *to_verify(struct job *j)
{
    return LIST_ENTRY(j, struct verify_op, job);
}

static struct store_verified sum_up(const struct verify_op *op)
{
    const struct blob *b = op->blob;
    struct store_verified v = {.checked_bytes = op->scan.checked_bytes,
                               .bad_bytes = op->scan.bad_bytes};

    if (b == NULL)
        return v;
    v.is_whole = blob_is_complete(b);
    if (!v.is_whole)
        v.missing_bytes = blob_size(b, NULL) - blob_held_bytes(b);
    if (blob_is_damaged(b) && v.bad_bytes < v.missing_bytes)
        v.bad_bytes = v.missing_bytes;
    return v;
}

static void report_verify(struct job *j)
{
    struct verify_op *op = to_verify(j);
    struct store_verified v = op->result;
    store_verified_fn *done = op->done;
    void *arg = op->arg;
    enum err e = j->err;

    blob_unref(op->blob);
    op_free(op);
    done(e, &v, arg);
}

static void await_damage_saved(struct job *j)
{
    if (store_await_rows(j, &to_verify(j)->waits, await_damage_saved))
        return;
    /* The result is also needed while writes fail. */
    j->err = ERR_OK;
    report_verify(j);
}

/* Damage is saved first, because a backup learns of it only from the database. */
static void answer_verify(struct job *j)
{
    struct verify_op *op = to_verify(j);

    op->result = sum_up(op);
    if (j->err != ERR_OK || op->result.bad_bytes == 0) {
        report_verify(j);
        return;
    }
    blob_keep(op->blob);
    await_damage_saved(j);
}

static void verify_mended(void *arg)
{
    struct verify_op *op = arg;

    /* Only the tree was damaged. */
    if (blob_is_complete(op->blob))
        op->scan.bad_bytes = 0;
    answer_verify(&op->job);
}

static void verify_compared(struct scan *sc)
{
    struct verify_op *op = LIST_ENTRY(sc, struct verify_op, scan);
    struct blob *b = op->blob;

    ranges_clear(&sc->valid);
    op->job.err = sc->job.err;
    if (op->is_alone)
        b->is_mended = false;
    if (op->job.err != ERR_OK || !op->is_alone || !blob_is_damaged(b) ||
        !mend_start(b, verify_mended, op))
        answer_verify(&op->job);
}

static void verify_groups(struct verify_op *op)
{
    struct blob *b = op->blob;

    op->is_alone = !b->is_mended;
    b->is_mended = true;
    scan_compare(&op->scan, op->job.store, b, verify_compared);
}

static void verify_found(enum err e, struct blob *b, void *arg);

/* Users of the old handle continue to read the deleted files. store_get() opens the
 * files that are in the directory now. */
static void verify_entered(struct job *j)
{
    struct verify_op *op = to_verify(j);

    if (j->err != ERR_OK) {
        answer_verify(j);
        return;
    }
    if (op->blob->in_table)
        table_detach(op->blob);
    blob_unref(op->blob);
    op->blob = NULL;
    job_leave(j);
    store_get(j->store, &op->hash, verify_found, op);
}

static void verify_files(struct job *j)
{
    struct verify_op *op = to_verify(j);

    /* A packed blob is read from the disk only when it is opened. */
    if (op->blob->packed != NULL)
        op->is_lost = true;
    if (op->is_lost)
        job_enter(j, &op->hash, verify_entered);
    else
        verify_groups(op);
}

static enum err find_moved_files(struct job *j)
{
    struct verify_op *op = to_verify(j);
    const struct files *f = &j->store->files;
    char name[FILES_NAME_SIZE];
    struct stat open_one, named;

    files_name(&op->hash, FILE_DATA, name);
    op->is_lost = fstat(blob_fd(op->blob), &open_one) == 0 &&
                  (fstatat(f->blobs, name, &named, AT_SYMLINK_NOFOLLOW) != 0 ||
                   named.st_ino != open_one.st_ino ||
                   !files_fit(f, &op->hash, blob_size(op->blob, NULL)));
    return ERR_OK;
}

static enum err evict_pack(struct job *j, struct db *db)
{
    struct row row;

    if (row_get(db, &to_verify(j)->hash, &row) == ERR_OK && row.content < 0)
        pack_evict(j->store, row.content);
    return ERR_OK;
}

static void verify_found(enum err e, struct blob *b, void *arg)
{
    struct verify_op *op = arg;
    bool is_second = op->is_lost;

    op->blob = b;
    op->job.err = e;
    if (e != ERR_OK)
        answer_verify(&op->job);
    else if (b->packed != NULL && !is_second)
        job_db_read(&op->job, evict_pack, verify_files);
    else if (blob_is_complete(b) && blob_fd(b) >= 0 && !is_second)
        job_background(&op->job, find_moved_files, verify_files);
    else
        verify_groups(op);
}

void store_verify(struct store *s, const struct hash *h,
                  store_verified_fn *done, void *arg)
{
    store_verify_until(s, h, NULL, done, arg);
}

void store_verify_until(struct store *s, const struct hash *h,
                        const atomic_bool *is_cancelled,
                        store_verified_fn *done, void *arg)
{
    struct verify_op *op = op_new(s, sizeof *op);

    if (op == NULL) {
        done(ERR_NOMEM, &(struct store_verified){0}, arg);
        return;
    }
    op->scan.is_cancelled = is_cancelled;
    op->hash = *h;
    op->done = done;
    op->arg = arg;
    if (op->job.err != ERR_OK)
        job_later(&op->job, answer_verify);
    else
        store_get(s, h, verify_found, op);
}

/* ---- store_probe ----------------------------------------------------------------*/

struct probe_op {
    struct job job;
    struct hash hash;
    struct row row;
    store_done_fn *done;
    void *arg;
};

static struct probe_op *to_probe(struct job *j)
{
    return LIST_ENTRY(j, struct probe_op, job);
}

static void answer_probe(struct job *j)
{
    struct probe_op *op = to_probe(j);
    store_done_fn *done = op->done;
    void *arg = op->arg;
    enum err e = j->err;

    op_free(op);
    done(e, arg);
}

static void probe_verified(enum err e, const struct store_verified *v,
                           void *arg)
{
    struct probe_op *op = arg;

    op->job.err = e == ERR_OK && !v->is_whole ? ERR_NOT_FOUND : e;
    answer_probe(&op->job);
}

static void probe_files_seen(struct job *j)
{
    struct probe_op *op = to_probe(j);

    if (j->err == ERR_OK) {
        answer_probe(j);
        return;
    }
    job_leave(j);
    store_verify(j->store, &op->hash, probe_verified, op);
}

static enum err probe_files(struct job *j)
{
    struct probe_op *op = to_probe(j);

    if (op->row.content < 0)
        return pack_check(j->store, op->row.content, &op->hash, op->row.size);
    return files_fit(&j->store->files, &op->hash, op->row.size) ? ERR_OK
                                                                : ERR_CORRUPT;
}

/* An open handle is newer than the row. */
static void probe_row_read(struct job *j)
{
    struct probe_op *op = to_probe(j);
    struct blob *b = table_peek(j->store, &op->hash);

    if (b != NULL)
        op->row.size = blob_size(b, NULL);
    if (j->err == ERR_OK &&
        (b != NULL ? !blob_is_complete(b) : op->row.state == ROW_PARTIAL))
        j->err = ERR_NOT_FOUND;
    if (j->err == ERR_OK && b != NULL && blob_has_failed_flush(b))
        j->err = ERR_IO;
    if (j->err != ERR_OK || op->row.size <= STORE_INLINE_MAX)
        answer_probe(j);
    else
        job_sync(j, probe_files, probe_files_seen);
}

static enum err probe_row(struct job *j, struct db *db)
{
    struct probe_op *op = to_probe(j);

    return row_get(db, &op->hash, &op->row);
}

/* A lookup that finds a file missing creates an empty one of the full length, and scans it. Until
 * that lookup leaves the gate, the row and the files may not describe the same state. */
static void probe_entered(struct job *j)
{
    if (j->err == ERR_OK)
        job_db_read(j, probe_row, probe_row_read);
    else
        job_later(j, answer_probe);
}

static void enter_probe(void *arg)
{
    struct probe_op *op = arg;

    job_enter(&op->job, &op->hash, probe_entered);
}

/* After a loss of firn.db, an owner would give up a blob that the sweep has yet to recover. */
void store_probe(struct store *s, const struct hash *h, store_done_fn *done,
                 void *arg)
{
    struct probe_op *op = op_new(s, sizeof *op);

    if (op == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    op->hash = *h;
    op->done = done;
    op->arg = arg;
    if (op->job.err != ERR_OK || hash_equal(h, &HASH_EMPTY))
        job_later(&op->job, answer_probe);
    else if (sweep_has_passed(s, h))
        enter_probe(op);
    else
        adopt_files(s, h, enter_probe, op);
}

/* ---- a new tree -------------------------------------------------------------------*/

struct heal {
    struct job job;
    struct blob *blob;
    heal_fn *done;
    void *arg;
    uint64_t size;
    struct values values;
    uint8_t run[RUN];
};

static struct heal *to_heal(struct job *j)
{
    return LIST_ENTRY(j, struct heal, job);
}

static void end_heal(struct job *j)
{
    struct heal *h = to_heal(j);
    heal_fn *done = h->done;
    void *arg = h->arg;
    bool is_healed = j->err == ERR_OK;
    char name[HASH_SHORT_SIZE];

    hash_format_short(&h->blob->hash, name);
    if (is_healed)
        log_warn(LOG_STORE,
                 "blob %s: the hash tree was damaged and has been rebuilt from "
                 "the content",
                 name);
    job_end(j);
    values_clear(&h->values);
    free(h);
    done(is_healed, arg);
}

static enum err write_parents(void *arg, uint64_t index, const uint8_t *parents,
                              size_t n)
{
    return blob_write_parents(arg, index, parents, n);
}

static enum err make_tree(struct job *j)
{
    struct heal *h = to_heal(j);
    struct hash root;
    enum err e = values_build(&h->values, NULL, NULL, &root);

    if (e != ERR_OK)
        return e;
    if (!hash_equal(&root, &h->blob->hash))
        return ERR_MISMATCH;
    blob_note_zeros(h->blob, &h->values.zeros);
    return values_build(&h->values, write_parents, h->blob, &root);
}

static void zeros_hashed(struct job *j)
{
    if (j->err != ERR_OK)
        end_heal(j);
    else
        job_work(j, make_tree, end_heal);
}

static enum err hash_piece(struct job *j)
{
    struct heal *h = to_heal(j);
    struct values *v = &h->values;
    int fd = blob_fd(h->blob);
    struct range data = {0};
    struct device_reader r;
    enum err e = open_device(h->blob, h->size, &r);

    if (v->size == 0)
        blob_release_pages(h->blob, FILE_DATA, 0, tree_groups(h->size));
    for (uint64_t n = 0; n < HEAL_PIECE && v->size < h->size && e == ERR_OK;
         n += RUN) {
        size_t len;

        if (v->size >= data.end &&
            !holes_next_data(fd, v->size, h->size, &data))
            data = (struct range){h->size, h->size};
        if (data.begin > v->size)
            values_skip(v, (data.begin - v->size) / TREE_GROUP);
        len = h->size - v->size < RUN ? (size_t)(h->size - v->size) : RUN;
        e = read_device(&r, v->size, h->run, len);
        if (e == ERR_OK)
            e = values_feed(v, h->run, len);
    }
    device_close(&r);
    return e == ERR_OK && v->size == h->size ? values_end(v) : e;
}

static void hash_next_piece(struct job *j)
{
    struct heal *h = to_heal(j);

    if (j->err == ERR_OK && atomic_load(&j->store->is_closing))
        j->err = ERR_CLOSED;
    if (j->err != ERR_OK)
        job_later(j, end_heal);
    else if (h->values.size < h->size)
        job_work(j, hash_piece, hash_next_piece);
    else
        values_hash_zeros(&h->values, j, zeros_hashed);
}

enum err heal_start(struct store *s, struct blob *b, heal_fn *done, void *arg)
{
    struct heal *h = calloc(1, sizeof *h);

    if (h == NULL)
        return ERR_NOMEM;
    job_init(&h->job, s);
    h->blob = b;
    h->done = done;
    h->arg = arg;
    h->size = blob_size(b, NULL);
    values_init(&h->values, s->files.tmp);
    hash_next_piece(&h->job);
    return ERR_OK;
}

/* ---- mending ------------------------------------------------------------------------*/

struct mend {
    struct job job;
    struct blob *blob;
    uint64_t groups;
    struct row row; /* only for a blob with an unread record */
    bool is_tree_wrong;
    mend_fn *done;
    void *arg;
};

static struct mend *to_mend(struct job *j)
{
    return LIST_ENTRY(j, struct mend, job);
}

static void end_mend(struct job *j)
{
    struct mend *m = to_mend(j);
    struct blob *b = m->blob;
    mend_fn *done = m->done;
    void *arg = m->arg;

    b->is_mended = false;
    if (blob_is_damaged(b) && b->in_table &&
        !atomic_load(&j->store->is_closing))
        store_tell_lost(j->store, &b->hash);
    job_end(j);
    free(m);
    if (done != NULL)
        done(arg);
    blob_unref(b);
}

static void mend_healed(bool is_healed, void *arg)
{
    struct mend *m = arg;

    /* Without memory for this the blob stays damaged, and is fetched. */
    if (is_healed)
        (void)!blob_mark_held(m->blob, 0, m->groups);
    end_mend(&m->job);
}

static void missing_checked(struct job *j)
{
    struct mend *m = to_mend(j);

    if (j->err != ERR_OK || !m->is_tree_wrong || !blob_is_damaged(m->blob) ||
        heal_start(j->store, m->blob, mend_healed, m) != ERR_OK)
        end_mend(j);
}

/* Groups that were read while their parents were being written are valid now. */
static enum err recheck_range(struct mend *m, const struct range *r)
{
    struct blob *b = m->blob;
    const uint8_t *tree = blob_outboard(b);
    struct ranges stored, valid;
    enum err e;

    if (tree != NULL &&
        bao_verify_parents(&b->hash, blob_size(b, NULL), tree, r->begin,
                           r->end - r->begin) != ERR_OK)
        m->is_tree_wrong = true;
    ranges_init(&valid);
    ranges_init(&stored);
    /* The damage may be on the device or in the page cache. */
    e = blob_scan_device(b, r->begin, r->end - r->begin, &stored);
    for (size_t i = 0; i < stored.len && e == ERR_OK; i++)
        e = blob_scan(b, stored.at[i].begin,
                      stored.at[i].end - stored.at[i].begin, &valid);
    /* A transient error has left wrong pages in the cache; the next attempt reads them again. */
    if (e == ERR_OK && ranges_count(&valid) < ranges_count(&stored))
        blob_evict(b, FILE_DATA);
    ranges_clear(&stored);
    for (size_t i = 0; i < valid.len && e == ERR_OK; i++)
        e = blob_mark_held(b, valid.at[i].begin, valid.at[i].end);
    ranges_clear(&valid);
    return e;
}

/* Fill the files of a blob from its record in a pack, if that is readable again. */
static enum err restore_record(struct blob *b, int64_t location)
{
    uint64_t size = blob_size(b, NULL), groups = tree_groups(size);
    uint8_t *bytes = NULL;
    enum err e = pack_load(b->store, location, &b->hash, size, &bytes);

    if (e == ERR_OK)
        e = blob_write_parents(b, 0, bytes + size, (size_t)groups - 1);
    if (e == ERR_OK)
        e = blob_write_data(b, 0, &(struct iovec){bytes, (size_t)size}, 1);
    free(bytes);
    return e == ERR_OK ? blob_mark_held(b, 0, groups) : e;
}

static enum err recheck_missing(struct job *j)
{
    struct mend *m = to_mend(j);
    struct ranges held, missing;
    enum err e;

    if (m->row.content < 0 && restore_record(m->blob, m->row.content) == ERR_OK)
        return ERR_OK;
    ranges_init(&held);
    ranges_init(&missing);
    e = blob_held(m->blob, &held);
    if (e == ERR_OK)
        e = ranges_add(&missing, 0, m->groups);
    if (e == ERR_OK)
        e = ranges_subtract(&missing, &held);
    for (size_t i = 0; i < missing.len && e == ERR_OK; i++)
        e = recheck_range(m, &missing.at[i]);
    ranges_clear(&held);
    ranges_clear(&missing);
    return e;
}

/* The record may have moved to another pack since the blob was opened. */
static enum err find_record(struct job *j, struct db *db)
{
    return row_get(db, &to_mend(j)->blob->hash, &to_mend(j)->row);
}

static void start_recheck(struct job *j)
{
    job_work(j, recheck_missing, missing_checked);
}

bool mend_start(struct blob *b, mend_fn *done, void *arg)
{
    struct mend *m = b->is_mended ? NULL : calloc(1, sizeof *m);

    if (m == NULL)
        return false;
    b->is_mended = true;
    m->blob = table_hold(b);
    m->done = done;
    m->arg = arg;
    pthread_mutex_lock(&b->lock);
    m->groups = blob_groups(b);
    pthread_mutex_unlock(&b->lock);
    job_init(&m->job, b->store);
    if (b->has_unread_record)
        job_db_read(&m->job, find_record, start_recheck);
    else
        start_recheck(&m->job);
    return true;
}

static void reread_found(enum err e, struct blob *b, void *arg)
{
    if (e == ERR_OK && !blob_is_complete(b))
        mend_start(b, NULL, NULL);
    blob_unref(b);
}

void store_reread_missing(struct store *s, const struct hash *h)
{
    store_get(s, h, reread_found, NULL);
}

/* ---- reading checked bytes ----------------------------------------------*/

#define CHECK_BYTES (UINT64_C(4) << 20) /* hashed at once, ahead of reading */

static uint64_t groups_end(uint64_t byte_end)
{
    return byte_end / TREE_GROUP + (byte_end % TREE_GROUP != 0);
}

size_t blob_held_from(const struct blob *b, uint64_t at, size_t max)
{
    uint64_t begin = at / TREE_GROUP, end = groups_end(at + max), to = begin;

    if (blob_has_groups(b, begin, end))
        return max;
    while (to < end && blob_has_groups(b, to, to + 1))
        to++;
    if (to == end)
        return max;
    return to == begin ? 0 : (size_t)(to * TREE_GROUP - at);
}

enum err blob_check_ahead(struct blob *b, uint64_t begin, uint64_t end,
                          uint64_t limit, uint64_t *checked_to)
{
    uint64_t to = limit - end > CHECK_BYTES ? end + CHECK_BYTES : limit;
    enum err e;

    if (end <= *checked_to)
        return ERR_OK;
    if (!blob_is_checked(b, begin / TREE_GROUP, groups_end(to))) {
        e = blob_check(b, begin / TREE_GROUP, groups_end(to));
        if (e != ERR_OK)
            return e;
    }
    *checked_to = to;
    return ERR_OK;
}

ssize_t blob_copy_out(const struct blob *b, uint64_t at, void *out, size_t max)
{
    int fd = blob_fd(b);
    bool is_zero;
    uint64_t end = blob_find_run(b, at / TREE_GROUP, &is_zero);
    ssize_t got;

    if (end < groups_end(at + max))
        max = (size_t)(end * TREE_GROUP - at);
    if (is_zero) {
        memset(out, 0, max);
        return (ssize_t)max;
    }
    if (fd < 0) {
        memcpy(out, blob_data(b) + at, max);
        return (ssize_t)max;
    }
    do {
        got = pread(fd, out, max, (off_t)at);
    } while (got < 0 && errno == EINTR);
    return got > 0 ? got : -1;
}
