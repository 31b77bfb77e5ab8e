#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/holes.h"
#include "base/io.h"
#include "base/minmax.h"
#include "crypto/bao_check.h"
#include "crypto/tree.h"
#include "crypto/zeros.h"
#include "store/blob_int.h"
#include "store/cache.h"
#include "store/db.h"
#include "store/eviction.h"
#include "store/files.h"
#include "store/read/checksums.h"
#include "store/store_int.h"
#include "store/unreadable.h"

/* Filling a partial blob: group by group as it is fetched, from another blob, or at once
 * from an add.
 *
 *     claimed size -> data and parents are written -> groups are marked as held
 *
 * Data and parents are written without the lock, so that many threads can write at
 * once; the lock protects only sets and sizes. */

/* Ask for write-back every so many bytes, so that the flush at the end is short
 * and dirty memory stays bounded. */
#define WRITE_BACK (UINT64_C(16) << 20)

#define IOV_PART 64 /* iovecs in one call of pwritev() */

/* ---- the size ---------------------------------------------------------------*/

/* Held groups were verified up to the root, so their place in the tree does not
 * depend on the size. But none of them can be the last group or lie after it: then
 * the claimed size is false. */
static bool size_fits_held(const struct blob *b, uint64_t size)
{
    return b->held.len == 0 ||
           b->held.at[b->held.len - 1].end < tree_groups(size);
}

/* Drop the maps of the earlier size. If groups are held, other threads may be
 * reading the maps; then they stay until the handle is freed. */
static enum err drop_maps(struct blob *b)
{
    struct mapping *maps[2] = {b->data, b->tree};

    if (b->held.len > 0 && b->old_len + 2 > sizeof b->old / sizeof b->old[0])
        return ERR_CONFLICT;
    for (size_t i = 0; i < 2; i++) {
        if (maps[i] == NULL)
            continue;
        if (b->held.len > 0)
            b->old[b->old_len++] = maps[i];
        else
            mapping_free(maps[i]);
    }
    b->data = NULL;
    b->tree = NULL;
    return ERR_OK;
}

static enum err change_size(struct blob *b, uint64_t size)
{
    uint64_t limit = b->store->max_blob_bytes;
    enum err e;

    if (size == b->size && (size > 0 || b->is_complete))
        return ERR_OK;
    if (b->is_proven || b->is_complete || !size_fits_held(b, size))
        return ERR_CONFLICT;
    if (size > INT64_MAX || (limit > 0 && size > limit))
        return ERR_TOO_LARGE;
    e = drop_maps(b);
    if (e == ERR_OK)
        e = blob_shape(b, size);
    b->row_version++;
    blob_tell(b, NEWS_ROW);
    return e;
}

enum err blob_set_size(struct blob *b, uint64_t size)
{
    enum err e = store_may_write(b->store);

    if (e != ERR_OK)
        return e;
    /* Only the empty blob has no bytes, and it is always whole. */
    if (size == 0 && !hash_equal(&b->hash, &HASH_EMPTY))
        return ERR_CONFLICT;
    pthread_mutex_lock(&b->lock);
    e = change_size(b, size);
    pthread_mutex_unlock(&b->lock);
    if (e == ERR_NO_SPACE || e == ERR_IO)
        store_note_write(b->store, e, false);
    return e;
}

/* ---- data and parents ---------------------------------------------------------*/

static size_t iov_bytes(const struct iovec *iov, size_t len)
{
    size_t n = 0;

    for (size_t i = 0; i < len; i++)
        n += iov[i].iov_len;
    return n;
}

/* Drop the first `n` bytes. */
static void iov_skip(struct iovec *iov, size_t *len, size_t n)
{
    size_t i = 0;

    while (i < *len && n >= iov[i].iov_len)
        n -= iov[i++].iov_len;
    if (i < *len) {
        iov[i].iov_base = (char *)iov[i].iov_base + n;
        iov[i].iov_len -= n;
    }
    *len -= i;
    memmove(iov, iov + i, *len * sizeof *iov);
}

static enum err write_part(int fd, uint64_t offset, const struct iovec *from,
                           size_t len)
{
    struct iovec iov[IOV_PART];
    size_t left = iov_bytes(from, len);

    memcpy(iov, from, len * sizeof *iov);
    while (left > 0) {
        ssize_t n = pwritev(fd, iov, (int)len, (off_t)offset);

        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return err_from_errno(errno);
        offset += (uint64_t)n;
        left -= (size_t)n;
        iov_skip(iov, &len, (size_t)n);
    }
    return ERR_OK;
}

/* A whole small blob is not changed: readers use it without the lock. */
static void write_small(struct blob *b, uint64_t offset,
                        const struct iovec *iov, size_t len)
{
    if (b->is_complete)
        return;
    for (size_t i = 0; i < len; i++) {
        memcpy(b->small + offset, iov[i].iov_base, iov[i].iov_len);
        offset += iov[i].iov_len;
    }
}

/* Check the range and return the file in `*fd`; -1: the write is done already, in
 * memory. */
static enum err begin_write(struct blob *b, uint64_t offset,
                            const struct iovec *iov, size_t len, int *fd)
{
    size_t bytes = iov_bytes(iov, len);
    enum err e = store_may_write(b->store);

    if (e != ERR_OK)
        return e;
    if (offset > b->size || bytes > b->size - offset)
        return ERR_RANGE;
    *fd = -1;
    if (b->packed != NULL)
        return ERR_OK;
    if (blob_is_small(b)) {
        if (bytes > 0)
            write_small(b, offset, iov, len);
        return ERR_OK;
    }
    e = blob_writable(b);
    *fd = b->data_fd;
    return e;
}

static void ask_write_back(struct blob *b, int fd, size_t bytes)
{
    bool is_due;

    pthread_mutex_lock(&b->lock);
    b->unsent += bytes;
    is_due = b->unsent >= max_u64(WRITE_BACK, b->unsent_max);
    if (is_due)
        b->unsent = b->unsent_max = 0;
    pthread_mutex_unlock(&b->lock);
    if (!is_due)
        return;
    /* Only a hint: errors are found by the flush. */
    (void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
    store_drain_device(b->store, WRITE_BACK);
}

/* The bytes [begin, end) are zeros. The file is cleared, because it may hold damage. */
static enum err write_zeros(struct blob *b, int fd, uint64_t begin,
                            uint64_t end)
{
    pthread_mutex_lock(&b->lock);
    zero_list_add(&b->zeros, (begin + TREE_GROUP - 1) / TREE_GROUP,
                  end == b->size ? blob_groups(b) : end / TREE_GROUP);
    pthread_mutex_unlock(&b->lock);
    return holes_clear(fd, begin, end);
}

/* A run of zeros or of data, which may span several vectors. */
struct write_run {
    uint64_t begin, end;
    bool is_zero;
    size_t len;
    struct iovec iov[IOV_PART];
};

static enum err finish_run(struct blob *b, int fd, struct write_run *r)
{
    enum err e = r->is_zero ? write_zeros(b, fd, r->begin, r->end)
                            : write_part(fd, r->begin, r->iov, r->len);

    r->begin = r->end;
    r->len = 0;
    return e;
}

static enum err write_sparse(struct blob *b, int fd, uint64_t offset,
                             const struct iovec *iov, size_t len)
{
    struct write_run run = {.begin = offset, .end = offset};
    enum err e = ERR_OK;

    pthread_mutex_lock(&b->write_lock);
    for (size_t i = 0; i < len; i++) {
        uint8_t *bytes = iov[i].iov_base;

        for (size_t at = 0, n; at < iov[i].iov_len && e == ERR_OK; at += n) {
            bool is_zero;

            n = holes_find_run(bytes + at, iov[i].iov_len - at, run.end,
                               &is_zero);
            if (is_zero != run.is_zero || run.len == IOV_PART)
                e = finish_run(b, fd, &run);
            run.is_zero = is_zero;
            run.end += n;
            if (!is_zero)
                run.iov[run.len++] = (struct iovec){bytes + at, n};
        }
    }
    if (e == ERR_OK)
        e = finish_run(b, fd, &run);
    pthread_mutex_unlock(&b->write_lock);
    return e;
}

static size_t count_data(uint64_t offset, const struct iovec *iov, size_t len)
{
    size_t n = 0;

    for (size_t i = 0; i < len; offset += iov[i++].iov_len)
        n += holes_count_data(iov[i].iov_base, iov[i].iov_len, offset);
    return n;
}

void blob_set_unreserved(struct blob *b, bool is_unreserved)
{
    atomic_store(&b->is_unreserved, is_unreserved);
}

void blob_release_writes(struct blob *b)
{
    int64_t bytes = atomic_exchange(&b->reserved_bytes, 0);

    if (bytes > 0)
        store_promise(b->store, -bytes);
}

/* Bounds the search, and what a copy-on-write file system takes from store.min_free. */
#define IN_PLACE_MAX_BYTES (UINT64_C(4) << 20)

static bool has_blocks(int fd, uint64_t begin_group, uint64_t end_group)
{
    struct range data;

    for (uint64_t g = begin_group; g < end_group; g++)
        if (!holes_next_data(fd, g * TREE_GROUP, (g + 1) * TREE_GROUP, &data))
            return false;
    return true;
}

bool blob_is_repairable_in_place(struct blob *b)
{
    uint64_t gap = 0;
    bool fits;

    pthread_mutex_lock(&b->lock);
    fits = b->read_fd >= 0 && b->held_bytes > 0 &&
           b->size - b->held_bytes <= IN_PLACE_MAX_BYTES;
    for (size_t i = 0; fits && i < b->held.len; gap = b->held.at[i++].end)
        fits = has_blocks(b->read_fd, gap, b->held.at[i].begin);
    fits = fits && has_blocks(b->read_fd, gap, blob_groups(b));
    pthread_mutex_unlock(&b->lock);
    return fits;
}

/* cache_check_room() takes every cached file for evictable, even an open or leased one, and so it
 * suffices only behind a reservation. Any other write reserves its own bytes first, which makes it
 * visible to concurrent writes. */
static enum err admit_write(struct blob *b, uint64_t bytes)
{
    enum err e = cache_check_room(b->store, bytes);

    if (e == ERR_NO_SPACE && bytes <= cache_quota_left(b->store) &&
        blob_is_repairable_in_place(b))
        e = ERR_OK;
    if (e != ERR_OK || bytes == 0 || !atomic_load(&b->is_unreserved))
        return e;
    store_promise(b->store, (int64_t)bytes);
    if (!store_has_quota(b->store, 0)) {
        store_promise(b->store, -(int64_t)bytes);
        return ERR_NO_SPACE;
    }
    atomic_fetch_add(&b->reserved_bytes, (long long)bytes);
    return ERR_OK;
}

/* The store counts bytes only once they are held, so concurrent writes can all pass
 * cache_check_room(). That check also takes the earlier part of a cached blob for evictable. The
 * file's allocation after a write shows both. */
static enum err check_quota(struct blob *b, int fd)
{
    uint64_t left, allocated, counted;

    if (b->store->quota == 0)
        return ERR_OK;
    pthread_mutex_lock(&b->lock);
    left = cache_quota_left(b->store);
    allocated = holes_allocated(fd);
    counted = b->held_bytes - b->hole_bytes;
    pthread_mutex_unlock(&b->lock);
    return store_exceeds_quota(b->store, allocated) ||
                   allocated > counted + left
               ? ERR_NO_SPACE
               : ERR_OK;
}

/* Prepare the second attempt at a write that has failed with ERR_IO. The check drops the other
 * groups of a discarded block, so that they are fetched too. */
static void discard_data(struct blob *b, uint64_t begin, uint64_t end)
{
    struct range bytes = {begin, end};

    if (unreadable_discard(b, FILE_DATA, &bytes))
        (void)!blob_check(b, bytes.begin / TREE_GROUP, tree_groups(bytes.end));
}

/* Spare the first reader a second verification. */
static void save_written_checksums(struct blob *b, uint64_t offset,
                                   const struct iovec *iov, size_t len)
{
    for (size_t i = 0; i < len; offset += iov[i++].iov_len) {
        for (size_t at = (TREE_GROUP - offset % TREE_GROUP) % TREE_GROUP;
             at + TREE_GROUP <= iov[i].iov_len; at += TREE_GROUP) {
            struct group_checksums sums = checksums_compute(
                (const uint8_t *)iov[i].iov_base + at, TREE_GROUP);

            checksums_save(b, (offset + at) / TREE_GROUP, &sums);
        }
    }
}

enum err blob_write_data(struct blob *b, uint64_t offset,
                         const struct iovec *iov, size_t len)
{
    size_t data = count_data(offset, iov, len);
    uint64_t end = offset + iov_bytes(iov, len);
    enum err e;
    int fd;

    pthread_mutex_lock(&b->lock);
    e = begin_write(b, offset, iov, len, &fd);
    pthread_mutex_unlock(&b->lock);
    if (e == ERR_OK && fd >= 0)
        e = admit_write(b, data);
    if (e != ERR_OK || fd < 0)
        return e;
    e = write_sparse(b, fd, offset, iov, len);
    if (e == ERR_IO) {
        discard_data(b, offset, end);
        e = write_sparse(b, fd, offset, iov, len);
    }
    store_note_write(b->store, e, false);
    if (e != ERR_OK || data == 0)
        return e;
    save_written_checksums(b, offset, iov, len);
    ask_write_back(b, fd, data);
    return check_quota(b, fd);
}

static enum err write_tree(struct blob *b, const uint8_t *bytes, size_t len,
                           uint64_t at)
{
    enum err e = io_write_at(b->tree_fd, bytes, len, at);

    if (e != ERR_IO)
        return e;
    unreadable_discard(b, FILE_TREE, &(struct range){at, at + len});
    return io_write_at(b->tree_fd, bytes, len, at);
}

enum err blob_write_parents(struct blob *b, uint64_t first_index,
                            const uint8_t *bytes, size_t parents)
{
    uint64_t room;
    enum err e = store_may_write(b->store);

    if (e != ERR_OK || b->packed != NULL)
        return e;
    pthread_mutex_lock(&b->lock);
    room = tree_outboard_size(b->size) / TREE_PARENT;
    if (first_index > room || parents > room - first_index)
        e = ERR_RANGE;
    else if (parents > 0)
        e = blob_writable(b);
    pthread_mutex_unlock(&b->lock);
    if (e != ERR_OK || parents == 0)
        return e;
    e = write_tree(b, bytes, parents * TREE_PARENT, first_index * TREE_PARENT);
    store_note_write(b->store, e, false);
    return e;
}

/* ---- marking groups as held ---------------------------------------------------*/

/* The last group binds the size to the hash. It is verified again here, since with
 * a false size every other group could be in the wrong place. */
static enum err prove_size(struct blob *b)
{
    uint64_t last = blob_groups(b) - 1, bad;
    struct hash h;
    enum err e;

    if (blob_is_small(b)) {
        hash_bytes(b->small, b->size, &h);
        return hash_equal(&h, &b->hash) ? ERR_OK : ERR_MISMATCH;
    }
    e = bao_verify_groups(&b->hash, b->size, mapping_at(b->tree), last, 1,
                          ranges_has(&b->zeros.groups, last)
                              ? ZEROS_GROUP
                              : mapping_at(b->data) + last * TREE_GROUP,
                          &bad);
    return e == ERR_OK ? ERR_OK : ERR_MISMATCH;
}

/* Map the file again where a bad page was replaced by zeros. */
static enum err repair_maps(struct blob *b)
{
    enum err e = ERR_OK;

    if (b->data != NULL && mapping_is_damaged(b->data))
        e = mapping_repair(b->data, b->data_fd);
    if (e == ERR_OK && b->tree != NULL && mapping_is_damaged(b->tree))
        e = mapping_repair(b->tree, b->tree_fd);
    return e;
}

static enum err mark_held(struct blob *b, uint64_t begin, uint64_t end)
{
    uint64_t groups = blob_groups(b);
    enum err e = ERR_OK;

    if (begin > end || end > groups)
        return ERR_RANGE;
    if (b->is_complete || begin == end)
        return ERR_OK;
    if (!blob_is_small(b)) {
        e = blob_writable(b);
        if (e == ERR_OK)
            e = repair_maps(b);
    }
    if (e == ERR_OK && end == groups)
        e = prove_size(b);
    return e == ERR_OK ? blob_gain(b, begin, end) : e;
}

enum err blob_mark_held(struct blob *b, uint64_t begin, uint64_t end)
{
    enum err e;

    pthread_mutex_lock(&b->lock);
    e = mark_held(b, begin, end);
    pthread_mutex_unlock(&b->lock);
    blob_release_writes(b);
    if (e == ERR_OK)
        blob_trim_tree(b, begin, end);
    return e;
}

enum err blob_hold_zeros(struct blob *b, uint64_t first, uint64_t groups)
{
    uint64_t size = blob_size(b, NULL), all = tree_groups(size);
    uint64_t begin = first * TREE_GROUP, end;
    enum err e;
    int fd;

    if (first >= all || groups > all - first)
        return ERR_RANGE;
    end = first + groups == all ? size : begin + groups * TREE_GROUP;
    pthread_mutex_lock(&b->lock);
    e = begin_write(b, begin, NULL, 0, &fd);
    if (e == ERR_OK && fd < 0 && !b->is_complete && end > begin)
        memset(b->small + begin, 0, end - begin);
    pthread_mutex_unlock(&b->lock);
    if (e == ERR_OK && fd >= 0) {
        e = write_zeros(b, fd, begin, end);
        if (e == ERR_IO) {
            discard_data(b, begin, end);
            e = write_zeros(b, fd, begin, end);
        }
        store_note_write(b->store, e, false);
    }
    return e == ERR_OK ? blob_mark_held(b, first, first + groups) : e;
}

/* ---- from other files ----------------------------------------------------------*/

#define COPY_MAX ((size_t)1 << 30)

/* For file systems between which the kernel does not copy. */
static ssize_t copy_by_hand(int from, int to, off_t *at, size_t len)
{
    uint8_t bytes[32u << 10];
    ssize_t n =
        pread(from, bytes, len < sizeof bytes ? len : sizeof bytes, *at);

    if (n > 0)
        n = pwrite(to, bytes, (size_t)n, *at);
    if (n > 0)
        *at += n;
    return n;
}

static enum err copy_data(int from, int to, uint64_t begin, uint64_t end)
{
    off_t in = (off_t)begin, out = (off_t)begin;
    bool by_hand = false;

    while ((uint64_t)in < end) {
        size_t want = end - (uint64_t)in < COPY_MAX
                          ? (size_t)(end - (uint64_t)in)
                          : COPY_MAX;
        ssize_t n = by_hand ? copy_by_hand(from, to, &in, want)
                            : copy_file_range(from, &in, to, &out, want, 0);

        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0 && !by_hand &&
            (errno == EXDEV || errno == EINVAL || errno == ENOSYS ||
             errno == EOPNOTSUPP)) {
            by_hand = true;
            continue;
        }
        if (n <= 0)
            return n < 0 ? err_from_errno(errno) : ERR_TRUNCATED;
    }
    return ERR_OK;
}

enum err blob_copy_range(int from, int to, uint64_t begin, uint64_t end)
{
    struct range data;
    enum err e = ERR_OK;

    while (e == ERR_OK && holes_next_data(from, begin, end, &data)) {
        e = holes_clear(to, begin, data.begin);
        if (e == ERR_OK)
            e = copy_data(from, to, data.begin, data.end);
        begin = data.end;
    }
    return e == ERR_OK ? holes_clear(to, begin, end) : e;
}

static enum err begin_copy(struct blob *b, const struct blob *from)
{
    enum err e = store_may_write(b->store);

    if (e != ERR_OK)
        return e;
    pthread_mutex_lock(&b->lock);
    e = blob_is_small(b) || b->packed != NULL ||
                (from->read_fd < 0 && from->packed == NULL)
            ? ERR_RANGE
            : blob_writable(b);
    pthread_mutex_unlock(&b->lock);
    return e;
}

static enum err copy_bytes(struct blob *b, const struct blob *from,
                           uint64_t begin, uint64_t end, bool is_zero)
{
    if (is_zero)
        return holes_clear(b->data_fd, begin, end);
    if (from->packed == NULL)
        return blob_copy_range(from->read_fd, b->data_fd, begin, end);
    if (end > from->size)
        return ERR_TRUNCATED;
    return io_write_at(b->data_fd, from->packed + begin, end - begin, begin);
}

/* Copy the groups from `*at` on, up to `end`, that are all zeros or all data. The other
 * file may have its zeros written out, as files from before layout 7 do. */
static enum err copy_run(struct blob *b, const struct blob *from, uint64_t *at,
                         uint64_t end)
{
    bool is_zero;
    uint64_t run_end = blob_find_run(b, *at, &is_zero);
    uint64_t begin = *at * TREE_GROUP, to;
    enum err e;

    *at = run_end < end ? run_end : end;
    to = *at * TREE_GROUP < b->size ? *at * TREE_GROUP : b->size;
    e = admit_write(b, is_zero ? 0 : to - begin);
    if (e != ERR_OK)
        return e;
    e = copy_bytes(b, from, begin, to, is_zero);
    if (e == ERR_IO) {
        discard_data(b, begin, to);
        e = copy_bytes(b, from, begin, to, is_zero);
    }
    store_note_write(b->store, e, false);
    if (e == ERR_OK && !is_zero)
        ask_write_back(b, b->data_fd, to - begin);
    return e;
}

/* The kernel may have copied other bytes than those that were verified. */
static enum err hold_copies(struct blob *b, const struct range *groups,
                            uint64_t *copied)
{
    struct ranges valid = {0};
    enum err e =
        checksums_match_file(b, blob_fd(b), groups->begin, groups->end)
            ? ranges_add(&valid, groups->begin, groups->end)
            : blob_scan(b, groups->begin, groups->end - groups->begin, &valid);

    for (size_t i = 0; i < valid.len && e == ERR_OK; i++) {
        const struct range *r = &valid.at[i];

        e = blob_mark_held(b, r->begin, r->end);
        if (e == ERR_OK)
            *copied +=
                min_u64(r->end * TREE_GROUP, b->size) - r->begin * TREE_GROUP;
    }
    ranges_clear(&valid);
    return e;
}

static enum err copy_groups(struct blob *b, const struct blob *from,
                            const struct range *groups, uint64_t *copied)
{
    enum err e = ERR_OK;

    for (uint64_t at = groups->begin; at < groups->end && e == ERR_OK;)
        e = copy_run(b, from, &at, groups->end);
    return e == ERR_OK ? hold_copies(b, groups, copied) : e;
}

enum err blob_copy_groups(struct blob *b, struct blob *from, uint64_t begin,
                          uint64_t end, uint64_t *copied)
{
    struct ranges valid;
    enum err e = begin_copy(b, from);

    *copied = 0;
    ranges_init(&valid);
    if (e == ERR_OK)
        e = blob_prepare_clone(from);
    if (e == ERR_OK)
        e = blob_scan_other(b, from, begin, end - begin, &valid);
    for (size_t i = 0; e == ERR_OK && i < valid.len; i++)
        e = copy_groups(b, from, &valid.at[i], copied);
    residency_schedule(from, RESIDENCY_QUIET_MS);
    ranges_clear(&valid);
    return e;
}

/* ---- from an add ----------------------------------------------------------------*/

/* An add knows the true size, which replaces any claim. The missing groups go to
 * `gaps`; after a failed flush, all groups do. Locked. */
static enum err prepare_fill(struct blob *b, uint64_t size, struct ranges *gaps)
{
    enum err e = ERR_OK;

    if (b->size != size) {
        e = drop_maps(b);
        if (e == ERR_OK)
            e = blob_shape(b, size);
    }
    b->is_proven = true;
    if (e == ERR_OK)
        e = blob_writable(b);
    if (e == ERR_OK)
        e = ranges_add(gaps, 0, tree_groups(size));
    if (e == ERR_OK && !atomic_load(&b->is_doubted))
        e = ranges_subtract(gaps, &b->held);
    return e;
}

/* An add has all bytes, so it also replaces the rest of a discarded block. */
static enum err copy_added(struct blob *b, enum file_kind kind, int from,
                           uint64_t begin, uint64_t end)
{
    int to = kind == FILE_DATA ? b->data_fd : b->tree_fd;
    struct range bytes = {begin, end};
    enum err e = blob_copy_range(from, to, begin, end);

    if (e != ERR_IO)
        return e;
    unreadable_discard(b, kind, &bytes);
    return blob_copy_range(from, to, bytes.begin, bytes.end);
}

static enum err copy_gaps(struct blob *b, const struct ranges *gaps,
                          uint64_t size, int data_fd)
{
    enum err e = ERR_OK;

    for (size_t i = 0; i < gaps->len && e == ERR_OK; i++) {
        uint64_t end = gaps->at[i].end * TREE_GROUP;

        e = copy_added(b, FILE_DATA, data_fd, gaps->at[i].begin * TREE_GROUP,
                       end < size ? end : size);
    }
    return e;
}

enum err fill_files(struct blob *b, uint64_t size, int data_fd, int tree_fd)
{
    struct ranges gaps;
    enum err e;

    ranges_init(&gaps);
    pthread_mutex_lock(&b->flush_lock);
    pthread_mutex_lock(&b->lock);
    e = prepare_fill(b, size, &gaps);
    pthread_mutex_unlock(&b->lock);
    if (e == ERR_OK)
        e = copy_gaps(b, &gaps, size, data_fd);
    if (e == ERR_OK && gaps.len > 0)
        e = copy_added(b, FILE_TREE, tree_fd, 0, tree_outboard_size(size));
    if (e == ERR_OK) {
        pthread_mutex_lock(&b->lock);
        e = repair_maps(b);
        pthread_mutex_unlock(&b->lock);
    }
    if (e == ERR_OK)
        e = blob_sync(b);
    if (e == ERR_OK)
        atomic_store(&b->is_doubted, false);
    pthread_mutex_unlock(&b->flush_lock);
    ranges_clear(&gaps);
    return e;
}

/* The add has committed the complete row, so the bytes must not count a second time. Locked. */
static void take_added_row(struct blob *b)
{
    struct store *s = b->store;

    if (b->is_counted) {
        pthread_mutex_lock(&s->stats_lock);
        s->held_ahead -= (int64_t)(b->held_bytes - b->row_held);
        s->holes_ahead -= (int64_t)(b->hole_bytes - b->row_holes);
        pthread_mutex_unlock(&s->stats_lock);
    }
    b->row_held = b->held_bytes;
    b->row_holes = b->hole_bytes;
}

/* Locked. */
static enum err hold_all(struct blob *b)
{
    bool was_counted = b->is_counted;
    enum err e = ERR_OK;

    take_added_row(b);
    b->is_counted = false;
    b->is_unsure = false;
    b->is_damaged = false;
    if (!b->is_complete)
        e = blob_gain(b, 0, blob_groups(b));
    take_added_row(b);
    b->is_counted = was_counted;
    b->news &= ~(unsigned)NEWS_COMPLETE; /* the add announces it */
    b->is_flushed = true;
    b->row_version++;
    return e;
}

/* `e`: of updating the handle. One that does not agree with its row is no longer
 * used. */
static void finish_fill(struct blob *b, enum err e)
{
    if (e != ERR_OK && b->in_table)
        table_detach(b);
    blob_keep(b);
}

void fill_done(struct blob *b)
{
    enum err e;

    pthread_mutex_lock(&b->lock);
    e = hold_all(b);
    pthread_mutex_unlock(&b->lock);
    finish_fill(b, e);
}

void blob_fill_small(struct blob *b, const void *bytes, size_t len)
{
    enum err e = ERR_OK;

    table_hold(b); /* it may be idle, and gets news */
    pthread_mutex_lock(&b->lock);
    if (b->size != len || b->small == NULL) {
        e = drop_maps(b);
        if (e == ERR_OK)
            e = blob_shape(b, len);
    }
    b->is_proven = true;
    if (e == ERR_OK) {
        memcpy(b->small, bytes, len);
        e = hold_all(b);
    }
    pthread_mutex_unlock(&b->lock);
    finish_fill(b, e);
    blob_unref(b);
}
