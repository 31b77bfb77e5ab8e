#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/holes.h"
#include "base/io.h"
#include "base/rng.h"
#include "crypto/tree.h"
#include "crypto/zeros.h"
#include "store/blob_int.h"
#include "store/cache.h"
#include "store/doc_refs.h"
#include "store/list.h"
#include "store/named/automatic.h"
#include "store/read/checksums.h"
#include "store/sparse/add_copy.h"
#include "store/sparse/values.h"
#include "store/staging.h"
#include "store/store_int.h"
#include "store/write_behind.h"

/* Adding a blob.
 *
 *     any thread: bytes are gathered to runs worth hashing, hashed while they are
 *                 in the cache, and written to blobs/tmp/. Up to one group stays in
 *                 memory. Blocks of zeros are not written
 *     workers:    at the end, long runs of zeros are hashed
 *     the loop, within the gate of the hash:
 *       small:      row, content and tag in one commit
 *       no row:     build the tree, flush both files, rename them, flush the
 *                   directory -> row and tag in one commit -> a handle, all checked
 *       medium, no row, and the flushers are busy:
 *                   share a pack and a commit with other adds (pack/add_queue.h)
 *       whole:      drop the new files -> tag
 *       partial, or whole and not flushed:
 *                   fill its files from the new ones and flush -> row and tag
 *
 * Bytes are copied once, into a run; not if the caller gives whole runs. Write-back
 * starts every WRITE_BACK bytes, which makes the flush at the end shorter. A large blob
 * goes on in long runs, which a worker writes while the caller gathers the next one.
 *
 * A staged add (staging.h) writes to its owner's file instead of blobs/tmp/. If it began
 * with content in that file, it hashes nothing until the end, and then reads the file.
 *
 * Of two adds of the same content the second one waits at the gate, and then finds
 * the row of the first. */
#define ADD_NAME_SIZE 32
#define RUN ((size_t)256 << 10)
#define WRITE_BACK (UINT64_C(16) << 20)

#define LONG_RUN ((size_t)1 << 20)
#define LONG_FROM (UINT64_C(4) << 20) /* bytes written before the first one */
#define LONG_ADDS 8 /* with more open adds, no further one gets long runs */

#define REHASH_STEP (UINT64_C(32) << 20) /* bytes read in one job */

#define CLONE_MIN ((uint64_t)1 << 20) /* bytes; fewer are copied */

struct store_add {
    struct job job; /* from store_add_finish() on */
    struct store *store;
    enum err failed; /* sticky */

    uint8_t *buf; /* not yet hashed or written */
    size_t len, cap;
    uint8_t *spare;              /* of `cap` bytes, for long runs; or NULL */
    struct write_behind *behind; /* of `spare`; or NULL */
    uint64_t size;               /* all taken in */
    uint64_t written;            /* of them in the file, without holes */
    uint64_t promised;           /* bytes that room is kept for */
    uint64_t cloned_to; /* the file has the bytes before this offset already */
    uint64_t data_end;  /* of the last run that was not all zeros */
    bool cannot_clone;
    bool has_copies; /* some groups were not hashed; see sparse/add_copy.h */
    struct checksum_list checksums; /* spare the first reader a verification */
    struct values values;           /* its size is the offset of `buf` */
    int data_fd, tree_fd;           /* of the files in blobs/tmp/; -1 */
    char data_name[ADD_NAME_SIZE];  /* "": none there, or no longer */
    char tree_name[ADD_NAME_SIZE];
    char *staged;     /* the path of `data_fd` for a staged add; else NULL */
    bool is_unhashed; /* `values` has only a size */
    bool is_claim;    /* there is no content; see store_add_claim() */
    bool is_medium;   /* all content stays in `buf` until a file needs it */
    struct queued_add queued; /* of a medium blob */
    int64_t location;         /* of its record in a pack; 0: none */

    enum row_owner owner; /* of a row that is made for it */
    bool has_expected;
    struct hash expected;
    bool has_tag;
    struct store_tag tag;
    bool had_tag; /* of this name, before */
    struct store_tag old_tag;
    bool is_old_cached; /* the blob of `old_tag` has become a cached file */
    uint8_t file_name[STORE_NAME_MAX];
    size_t file_name_len; /* 0: none */
    store_added_fn *done;
    void *arg;
    struct store_added added;

    struct row row; /* as it was found */
    bool has_row;
    bool has_landed; /* the new row counts what was written */
    enum row_change change;
    struct blob *blob;   /* partial one to be filled, or the new one */
    bool is_blob_shared; /* it is in the table, and `blob` a reference */
};

/* ---- taking bytes in ------------------------------------------------------*/

enum err store_add_begin(struct store *s, struct store_add **out)
{
    enum err e = store_may_write(s);
    struct store_add *a;

    if (atomic_load(&s->is_closing))
        return ERR_CLOSED;
    if (e != ERR_OK)
        return e;
    a = calloc(1, sizeof *a);
    if (a == NULL)
        return ERR_NOMEM;
    a->store = s;
    a->data_fd = -1;
    a->tree_fd = -1;
    values_init(&a->values, s->files.tmp);
    atomic_fetch_add(&s->adds_open, 1);
    *out = a;
    return ERR_OK;
}

/* A file in blobs/tmp/ for this add. */
static enum err add_open_tmp(struct store_add *a, const char *suffix,
                             char name[static ADD_NAME_SIZE], int *fd)
{
    snprintf(name, ADD_NAME_SIZE, "add-%016" PRIx64 "%s", rng_u64(), suffix);
    *fd = openat(a->store->files.tmp, name,
                 O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (*fd >= 0)
        return ERR_OK;
    name[0] = '\0';
    return err_from_errno(errno);
}

static void drop_file(struct store_add *a, int *fd, char *name)
{
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
    if (name[0] != '\0')
        unlinkat(a->store->files.tmp, name, 0);
    name[0] = '\0';
}

/* `bytes` of the promised room are written, or no longer needed. */
static void reduce_promise(struct store_add *a, uint64_t bytes)
{
    uint64_t n = bytes < a->promised ? bytes : a->promised;

    a->promised -= n;
    room_promise(&a->store->room, -(int64_t)n);
}

/* Waits for a write that is under way, whatever its result. */
static void free_buffers(struct store_add *a)
{
    if (a->behind != NULL)
        (void)!write_behind_finish(a->behind);
    a->behind = NULL;
    free(a->buf);
    free(a->spare);
    a->buf = a->spare = NULL;
}

/* Close and remove everything; frees. */
static void add_drop(struct store_add *a)
{
    free_buffers(a);
    reduce_promise(a, a->promised);
    if (!a->has_landed)
        atomic_fetch_sub(&a->store->adding, (long long)a->written);
    drop_file(a, &a->data_fd, a->data_name);
    drop_file(a, &a->tree_fd, a->tree_name);
    values_clear(&a->values);
    free(a->checksums.at);
    free(a->staged);
    free(a);
}

void store_add_abort(struct store_add *a)
{
    struct store *s;

    if (a == NULL)
        return;
    s = a->store;
    add_drop(a);
    atomic_fetch_sub(&s->adds_open, 1);
}

enum err store_add_expect(struct store_add *a, uint64_t bytes)
{
    uint64_t need = bytes + tree_outboard_size(bytes);

    reduce_promise(a, a->promised);
    if (bytes == 0)
        return ERR_OK;
    if (need < bytes || need > store_room(a->store))
        return a->failed = ERR_NO_SPACE;
    a->promised = need;
    store_promise(a->store, (int64_t)need);
    return ERR_OK;
}

/* Bytes beyond store_add_expect() may not take the room of other adds. */
static enum err check_room(struct store_add *a, size_t len)
{
    if (len > a->promised && store_room(a->store) < len)
        return ERR_NO_SPACE;
    return cache_check_room(a->store, len);
}

static void count_written(struct store_add *a, uint64_t len)
{
    reduce_promise(a, len);
    a->written += len;
    atomic_fetch_add(&a->store->adding, (long long)len);
}

/* A run that was hashed, and is to be written. */
struct add_run {
    struct file_write write;
    size_t data; /* bytes outside blocks of zeros */
};

static enum err write_now(struct store_add *a, const struct add_run *run)
{
    enum err e = file_write_run(&run->write);

    store_note_write(a->store, e, false);
    if (e == ERR_OK)
        count_written(a, run->data);
    return e;
}

static enum err finish_behind(struct store_add *a)
{
    enum err e;

    if (a->behind == NULL)
        return ERR_OK;
    e = write_behind_finish(a->behind);
    a->behind = NULL;
    store_note_write(a->store, e, false);
    return e;
}

static enum err open_data(struct store_add *a)
{
    enum err e = ERR_OK;

    if (a->data_fd < 0)
        e = add_open_tmp(a, ".data", a->data_name, &a->data_fd);
    if (e != ERR_OK)
        store_note_write(a->store, e, false);
    return e;
}

/* Hash a run, and prepare its write. */
static enum err begin_run(struct store_add *a, const void *bytes, size_t len,
                          struct add_run *out)
{
    uint64_t offset = a->values.size;
    enum err e = ERR_OK;

    if (a->is_unhashed)
        a->values.size += len;
    else
        e = values_feed(&a->values, bytes, len);
    out->data = holes_count_data(bytes, len, offset);
    if (e == ERR_OK)
        e = finish_behind(a);
    if (e == ERR_OK)
        e = check_room(a, out->data);
    if (e == ERR_OK)
        e = open_data(a);
    out->write = (struct file_write){0};
    if (out->data == 0)
        return e;
    if (!a->is_unhashed)
        checksum_list_add(&a->checksums, offset, bytes, len);
    out->write = (struct file_write){
        .fd = a->data_fd,
        .bytes = bytes,
        .len = len,
        .offset = offset,
        .gap = offset - a->data_end,
        .starts_write_back = a->written % WRITE_BACK + out->data >= WRITE_BACK,
        .is_cloned = offset < a->cloned_to};
    a->data_end = offset + len;
    if (out->write.starts_write_back)
        store_drain_device(a->store, WRITE_BACK);
    return e;
}

static enum err take_run(struct store_add *a, const void *bytes, size_t len)
{
    struct add_run run;
    enum err e = begin_run(a, bytes, len, &run);

    return e == ERR_OK ? write_now(a, &run) : e;
}

/* The next run is gathered in the other buffer meanwhile. */
static enum err take_run_behind(struct store_add *a)
{
    uint8_t *full = a->buf;
    struct add_run run;
    enum err e = begin_run(a, full, a->len, &run);

    if (e != ERR_OK || run.data == 0)
        return e;
    a->behind = write_behind_start(a->store->workers, &run.write);
    if (a->behind == NULL)
        return write_now(a, &run);
    /* Counted at once, or the run would soon be both on the disk and promised. */
    count_written(a, run.data);
    a->buf = a->spare;
    a->spare = full;
    return ERR_OK;
}

static enum err write_buffer(struct store_add *a)
{
    enum err e =
        a->spare != NULL ? take_run_behind(a) : take_run(a, a->buf, a->len);

    a->len = 0;
    return e;
}

/* The size that a full buffer should have: one group at first, since most blobs are
 * small. Long runs need promised room, because bytes count as used only when they are
 * written. Many adds at once keep the processors busy without them. */
static size_t choose_cap(const struct store_add *a)
{
    if (a->cap < RUN)
        return a->cap == 0 ? STORE_INLINE_MAX : RUN;
    if (a->written >= LONG_FROM && a->promised >= LONG_RUN &&
        atomic_load(&a->store->adds_open) <= LONG_ADDS)
        return LONG_RUN;
    return a->cap;
}

static enum err grow_buffer(struct store_add *a, size_t cap)
{
    uint8_t *bigger = realloc(a->buf, cap);

    if (bigger == NULL)
        return ERR_NOMEM;
    a->buf = bigger;
    a->cap = cap;
    if (cap == LONG_RUN)
        a->spare = malloc(cap); /* without it the caller writes */
    return ERR_OK;
}

/* The buffer is full: enlarge it or write it. */
static enum err extend_buffer(struct store_add *a)
{
    size_t cap = choose_cap(a);

    return cap > a->cap ? grow_buffer(a, cap) : write_buffer(a);
}

static enum err gather_bytes(struct store_add *a, const uint8_t *bytes,
                             size_t len)
{
    enum err e = ERR_OK;

    while (len > 0 && e == ERR_OK) {
        size_t n = a->cap - a->len < len ? a->cap - a->len : len;

        if (a->len == 0 && a->cap >= RUN && len >= a->cap) {
            n = len - len % RUN;
            e = take_run(a, bytes, n);
        } else if (n > 0) {
            memcpy(a->buf + a->len, bytes, n);
            a->len += n;
        } else {
            e = extend_buffer(a);
        }
        bytes += n;
        len -= n;
    }
    return e;
}

/* Count `len` more bytes, if the blob may grow by them. */
static enum err grow_size(struct store_add *a, uint64_t len, uint64_t max)
{
    uint64_t limit = a->store->max_blob_bytes;

    if (a->failed == ERR_OK)
        a->failed = store_may_write(a->store);
    if (a->failed != ERR_OK)
        return a->failed;
    if (limit == 0 || limit > max)
        limit = max;
    if (a->size > limit || len > limit - a->size)
        return a->failed = ERR_TOO_LARGE;
    a->size += len;
    return ERR_OK;
}

enum err store_add_write(struct store_add *a, const void *bytes, size_t len)
{
    if (grow_size(a, len, INT64_MAX) == ERR_OK)
        a->failed = gather_bytes(a, bytes, len);
    return a->failed;
}

/* ---- zeros and files ------------------------------------------------------*/

static enum err gather_zeros(struct store_add *a, uint64_t len)
{
    enum err e = ERR_OK;

    while (len > 0 && e == ERR_OK) {
        size_t n = len < TREE_GROUP ? (size_t)len : TREE_GROUP;

        e = gather_bytes(a, ZEROS_GROUP, n);
        len -= n;
    }
    return e;
}

/* Whole groups of a long run bypass the buffer. */
static enum err take_zeros(struct store_add *a, uint64_t len)
{
    size_t head = (TREE_GROUP - a->len % TREE_GROUP) % TREE_GROUP;
    enum err e;

    if (len < RUN)
        return gather_zeros(a, len);
    e = gather_zeros(a, head);
    if (e == ERR_OK && a->len > 0)
        e = write_buffer(a);
    if (e != ERR_OK)
        return e;
    values_skip(&a->values, (len - head) / TREE_GROUP);
    return gather_zeros(a, (len - head) % TREE_GROUP);
}

enum err store_add_zeros(struct store_add *a, uint64_t len)
{
    if (grow_size(a, len, STORE_SPARSE_MAX) == ERR_OK)
        a->failed = take_zeros(a, len);
    return a->failed;
}

/* The bytes are hashed and written from the buffer, so a file that changes meanwhile
 * cannot make the two differ. */
static enum err gather_file(struct store_add *a, int fd, uint64_t at,
                            uint64_t end)
{
    enum err e = ERR_OK;

    while (at < end && e == ERR_OK) {
        size_t room = a->cap - a->len;
        ssize_t n;

        if (room == 0) {
            e = extend_buffer(a);
            continue;
        }
        n = pread(fd, a->buf + a->len, end - at < room ? end - at : room,
                  (off_t)at);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return ERR_TRUNCATED;
        a->len += (size_t)n;
        at += (uint64_t)n;
    }
    return e;
}

static enum err take_file(struct store_add *a, int fd, uint64_t at,
                          uint64_t end)
{
    struct range data;
    enum err e = ERR_OK;

    while (e == ERR_OK && holes_next_data(fd, at, end, &data)) {
        e = take_zeros(a, data.begin - at);
        if (e == ERR_OK)
            e = gather_file(a, fd, data.begin, data.end);
        at = data.end;
    }
    return e == ERR_OK ? take_zeros(a, end - at) : e;
}

/* Share the blocks of the whole groups in a range with `fd`, if the file system can, and
 * hash the clone, which no other process can change. `*len` is the length of the range,
 * and then the number of bytes that were taken. */
static enum err clone_file(struct store_add *a, int fd, uint64_t offset,
                           uint64_t *len)
{
    struct file_clone_range range = {.src_fd = fd,
                                     .src_offset = offset,
                                     .src_length = *len - *len % TREE_GROUP,
                                     .dest_offset = a->values.size + a->len};
    enum err e;

    *len = 0;
    if (a->cannot_clone || range.src_length < CLONE_MIN ||
        offset % HOLES_BLOCK != 0 || a->len % TREE_GROUP != 0)
        return ERR_OK;
    e = a->len > 0 ? write_buffer(a) : open_data(a);
    if (e != ERR_OK)
        return e;
    if (ioctl(a->data_fd, FICLONERANGE, &range) != 0) {
        a->cannot_clone = true;
        /* A part may have been cloned, which would show through later holes. */
        return holes_clear(a->data_fd, range.dest_offset,
                           range.dest_offset + range.src_length);
    }
    *len = range.src_length;
    a->cloned_to = range.dest_offset + range.src_length;
    e = take_file(a, a->data_fd, range.dest_offset, a->cloned_to);
    return e == ERR_OK && a->len > 0 ? write_buffer(a) : e;
}

static enum err read_file(struct store_add *a, int fd, uint64_t offset,
                          uint64_t len)
{
    uint64_t cloned = len;
    struct stat st;
    enum err e = clone_file(a, fd, offset, &cloned);

    if (e == ERR_OK)
        e = take_file(a, fd, offset + cloned, offset + len);
    /* Missing bytes at the end of the file were taken for a hole. */
    if (e == ERR_OK &&
        (fstat(fd, &st) != 0 || (uint64_t)st.st_size < offset + len))
        return ERR_TRUNCATED;
    return e;
}

enum err store_add_read(struct store_add *a, int fd, uint64_t offset,
                        uint64_t len)
{
    if (grow_size(a, len, STORE_SPARSE_MAX) == ERR_OK)
        a->failed = offset > INT64_MAX - len ? ERR_TRUNCATED
                                             : read_file(a, fd, offset, len);
    return a->failed;
}

static enum err take_groups(struct store_add *a, struct blob *base,
                            const struct hash *values, size_t n)
{
    uint64_t begin = a->values.size + a->len, end = begin + n * TREE_GROUP;
    int fd = blob_fd(base);
    uint64_t data = holes_data_bytes(fd, begin, end);
    enum err e = a->len > 0 ? write_buffer(a) : open_data(a);

    if (e == ERR_OK)
        e = finish_behind(a);
    if (e == ERR_OK)
        e = check_room(a, (size_t)data);
    if (e != ERR_OK)
        return e;
    /* See file_write_run() for the gap and the write-back. */
    if (a->data_end < begin)
        (void)holes_punch(a->data_fd, a->data_end, begin);
    e = blob_copy_range(fd, a->data_fd, begin, end);
    store_note_write(a->store, e, false);
    if (e == ERR_OK)
        e = add_check_copy(base, a->data_fd, begin / TREE_GROUP,
                           end / TREE_GROUP);
    if (e != ERR_OK)
        return e;
    if (a->written % WRITE_BACK + data >= WRITE_BACK)
        (void)sync_file_range(a->data_fd, 0, 0, SYNC_FILE_RANGE_WRITE);
    count_written(a, data);
    a->data_end = end;
    a->has_copies = true;
    return values_reuse(&a->values, values, n);
}

enum err add_known_groups(struct store_add *a, struct blob *base,
                          const struct hash *values, size_t n)
{
    assert(a->size > 0 && a->size % TREE_GROUP == 0 && a->staged == NULL);
    if (grow_size(a, n * TREE_GROUP, STORE_SPARSE_MAX) == ERR_OK)
        a->failed = take_groups(a, base, values, n);
    return a->failed;
}

/* ---- staged adds ------------------------------------------------------------*/

static enum err read_back(const struct store_add *a, uint8_t *out, size_t len,
                          uint64_t offset)
{
    return pread(a->data_fd, out, len, (off_t)offset) == (ssize_t)len ? ERR_OK
                                                                      : ERR_IO;
}

/* The last group returns to the buffer, because runs begin at a group, and because a blob of
 * one group is stored from memory. */
static enum err load_staged(struct store_add *a, uint64_t max_len)
{
    struct stat st;
    enum err e = ERR_OK;

    a->data_fd = open(a->staged, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (a->data_fd < 0 || fstat(a->data_fd, &st) != 0)
        return err_from_errno(errno);
    a->size = (uint64_t)st.st_size;
    if (a->size > max_len) {
        a->size = max_len;
        e = blob_set_file_len(a->data_fd, max_len);
    }
    if (e != ERR_OK || a->size == 0)
        return e;
    e = grow_buffer(a, STORE_INLINE_MAX);
    if (e != ERR_OK)
        return e;
    a->len = (a->size - 1) % TREE_GROUP + 1;
    a->values.size = a->data_end = a->size - a->len;
    a->is_unhashed = a->values.size > 0;
    count_written(a, holes_data_bytes(a->data_fd, 0, a->values.size));
    return read_back(a, a->buf, a->len, a->values.size);
}

enum err store_add_resume(struct store *s, const char *path, uint64_t max_len,
                          struct store_add **out)
{
    struct store_add *a;
    enum err e = store_add_begin(s, &a);

    if (e != ERR_OK)
        return e;
    a->staged = strdup(path);
    e = a->staged != NULL ? load_staged(a, max_len) : ERR_NOMEM;
    if (e == ERR_OK)
        *out = a;
    else
        store_add_abort(a);
    return e;
}

/* The buffer keeps its bytes, and writes them again when it is full. */
static enum err write_pending(struct store_add *a)
{
    enum err e = finish_behind(a);

    if (e == ERR_OK && a->len > 0)
        e = holes_write_at(a->data_fd, a->buf, a->len, a->values.size);
    return e == ERR_OK ? blob_set_file_len(a->data_fd, a->size) : e;
}

/* The next flush would succeed without writing the bytes that this one has lost. */
static enum err flush_staged(struct store_add *a, uint64_t saved_len)
{
    enum err e = store_flush(a->store, a->data_fd);

    if (e != ERR_OK && saved_len < a->size &&
        blob_set_file_len(a->data_fd, saved_len) != ERR_OK)
        return ERR_IO;
    return e;
}

enum err store_add_save(struct store_add *a, uint64_t *len)
{
    assert(a->staged != NULL);
    if (a->failed == ERR_OK)
        a->failed = write_pending(a);
    if (a->failed == ERR_OK)
        a->failed = flush_staged(a, *len);
    if (a->failed == ERR_OK)
        *len = a->size;
    return a->failed;
}

/* Hash the next bytes of the data file, without reading its holes. */
static enum err rehash_some(struct store_add *a, uint8_t buf[static RUN])
{
    struct values *v = &a->values;
    struct range data = {0};
    enum err e = ERR_OK;

    for (uint64_t done = 0;
         e == ERR_OK && v->size < a->size && done < REHASH_STEP; done += RUN) {
        size_t len;

        if (v->size >= data.end) {
            if (!holes_next_data(a->data_fd, v->size, a->size, &data))
                data.begin = a->size;
            values_skip(v, (data.begin - v->size) / TREE_GROUP);
        }
        len = a->size - v->size < RUN ? (size_t)(a->size - v->size) : RUN;
        e = read_back(a, buf, len, v->size);
        if (e != ERR_OK)
            return e;
        checksum_list_add(&a->checksums, v->size, buf, len);
        e = values_feed(v, buf, len);
    }
    return e;
}

/* ---- the end of the content -------------------------------------------------*/

/* The blob may end with a hole. A file system without holes has allocated the zeros,
 * which then count like data. */
static enum err end_holes(struct store_add *a)
{
    uint64_t zeros = a->size - a->written;
    enum err e = blob_set_file_len(a->data_fd, a->size);

    if (e != ERR_OK)
        return e;
    if (a->data_end < a->size)
        (void)holes_punch(a->data_fd, a->data_end, a->size);
    if (holes_allocated(a->data_fd) < a->size)
        return ERR_OK;
    if (zeros > cache_quota_left(a->store))
        return ERR_NO_SPACE;
    count_written(a, zeros);
    return cache_check_room(a->store, 0);
}

/* Write what is left of a blob of more than one group. */
static enum err end_data(struct store_add *a)
{
    enum err e = a->len > 0 ? take_run(a, a->buf, a->len) : finish_behind(a);

    free_buffers(a);
    if (e == ERR_OK)
        e = open_data(a);
    if (e == ERR_OK && a->written < a->size)
        e = end_holes(a);
    return e;
}

static enum err end_hash(struct store_add *a)
{
    enum err e = ERR_OK;

    a->added.size = a->added.allocated = a->size;
    if (a->size <= STORE_INLINE_MAX || a->is_medium)
        hash_bytes(a->buf, a->size, &a->added.hash);
    else
        e = values_build(&a->values, NULL, NULL, &a->added.hash);
    a->tag.hash = a->added.hash;
    if (e == ERR_OK && a->has_expected &&
        !hash_equal(&a->expected, &a->added.hash))
        return ERR_MISMATCH;
    return e;
}

void store_add_cancel_on(struct store_add *a, const atomic_bool *is_cancelled)
{
    a->values.is_cancelled = is_cancelled;
}

enum err store_add_name(struct store_add *a, const void *name, size_t len)
{
    if (!store_name_is_valid(name, len))
        return ERR_INVALID;
    memcpy(a->file_name, name, len);
    a->file_name_len = len;
    return ERR_OK;
}

/* ---- the answer -------------------------------------------------------------*/

static struct store_add *to_add(struct job *j)
{
    return LIST_ENTRY(j, struct store_add, job);
}

static void answer_add(struct job *j)
{
    struct store_add *a = to_add(j);
    store_added_fn *done = a->done;
    void *arg = a->arg;
    struct store_added added = a->added;
    enum err e = j->err;

    job_end(j);
    add_drop(a);
    if (done != NULL)
        done(e, &added, arg);
}

static void finish_add(struct store_add *a)
{
    struct store *s = a->store;
    const struct hash *h = &a->added.hash;

    a->added.created = a->change != ROW_SAME;
    if (a->owner == ROW_ASKED || a->owner == ROW_HELD)
        table_keep(s, h);
    if (a->is_old_cached)
        table_release(s, &a->old_tag.hash);
    if (a->change == ROW_MADE)
        store_tell(s, STORE_ADDED, h, a->size, NULL);
    if (a->change != ROW_SAME)
        store_tell(s, STORE_COMPLETED, h, a->size, NULL);
    if (a->had_tag && !hash_equal(&a->old_tag.hash, h))
        store_tell(s, STORE_UNTAGGED, &a->old_tag.hash, 0, a->tag.name);
    if (a->has_tag)
        store_tell(s, STORE_TAGGED, h, a->size, a->tag.name);
    answer_add(&a->job);
}

/* The tag and the file name that came with the content. */
static enum err put_names(struct store_add *a, struct db *db)
{
    struct slice name = {a->file_name, a->file_name_len};
    enum err e = ERR_OK;

    if (a->owner == ROW_CACHED || a->owner == ROW_HELD)
        e = automatic_unmark(db, &a->added.hash);
    if (e == ERR_OK && name.len > 0)
        e = name_row_add(db, &a->added.hash, &name, clock_wall_ms());
    if (e != ERR_OK || !a->has_tag)
        return e;
    a->had_tag = tag_row_get(db, a->tag.name, &a->old_tag) == ERR_OK;
    e = a->owner == ROW_HELD ? tag_row_hold(db, &a->tag)
                             : tag_row_set(db, &a->tag);
    a->is_old_cached =
        e == ERR_OK && a->had_tag && tag_left_cached(db, &a->old_tag);
    return e;
}

/* ---- by-products --------------------------------------------------------*/

static uint64_t safe_until(const struct store_add *a)
{
    return a->owner == ROW_CACHED ? clock_wall_ms() + STORE_CACHE_SAFE_MS : 0;
}

/* Of a new row. */
static enum err find_owner(struct db *db, const struct store_add *a,
                           enum row_owner *out)
{
    *out = a->owner;
    if (a->owner == ROW_HELD)
        return refs_claim(db, &a->added.hash, out);
    return a->owner == ROW_CACHED ? refs_adopt(db, &a->added.hash, out)
                                  : ERR_OK;
}

/* ---- small --------------------------------------------------------------*/

static enum err put_small(struct job *j, struct db *db)
{
    struct store_add *a = to_add(j);
    struct small sm = {.hash = a->added.hash,
                       .bytes = a->buf,
                       .len = a->size,
                       .owner = a->owner,
                       .used_ms = safe_until(a)};
    enum err e = find_owner(db, a, &sm.owner);

    if (e == ERR_OK)
        e = small_put_row(db, &sm);

    a->change = sm.change;
    if (e == ERR_OK && a->owner == ROW_ASKED && sm.owner != ROW_ASKED)
        e = refs_keep(db, &sm.hash);
    if (e == ERR_OK && a->owner == ROW_CACHED)
        e = row_use(db, &sm.hash, sm.used_ms, 0);
    return e == ERR_OK ? put_names(a, db) : e;
}

static void small_put(struct job *j)
{
    struct store_add *a = to_add(j);
    struct blob *b = table_peek(j->store, &a->added.hash);

    if (j->err != ERR_OK) {
        answer_add(j);
        return;
    }
    if (b != NULL && !blob_is_complete(b))
        blob_fill_small(b, a->buf, a->size);
    finish_add(a);
}

/* ---- the files of an add ----------------------------------------------------*/

static enum err write_parents(void *arg, uint64_t index, const uint8_t *parents,
                              size_t n)
{
    const int *fd = arg;

    return io_write_at(*fd, parents, n * TREE_PARENT, index * TREE_PARENT);
}

static enum err write_medium(struct store_add *a)
{
    enum err e = end_data(a);

    return e == ERR_OK ? values_end(&a->values) : e;
}

/* Complete both files in blobs/tmp/. */
static enum err build_files(struct store_add *a)
{
    struct hash root;
    enum err e = a->is_medium ? write_medium(a) : ERR_OK;

    if (e == ERR_OK)
        e = add_open_tmp(a, ".tree", a->tree_name, &a->tree_fd);
    if (e == ERR_OK && a->values.subtrees_len > 0)
        e = blob_set_file_len(a->tree_fd, tree_outboard_size(a->size));
    if (e == ERR_OK)
        e = values_build(&a->values, write_parents, &a->tree_fd, &root);
    if (e == ERR_OK && !hash_equal(&root, &a->added.hash))
        e = ERR_IO; /* the file of the values has changed */
    return e;
}

/* The tree is written during the first flush, which leaves little for the second one. */
static enum err flush_files(struct store_add *a)
{
    enum err e;

    (void)sync_file_range(a->tree_fd, 0, 0, SYNC_FILE_RANGE_WRITE);
    e = store_flush(a->store, a->data_fd);
    return e == ERR_OK ? store_flush(a->store, a->tree_fd) : e;
}

static enum err rename_one(struct store_add *a, char *from, enum file_kind kind)
{
    const struct files *f = &a->store->files;
    char name[FILES_NAME_SIZE];

    files_name(&a->added.hash, kind, name);
    if (renameat(f->tmp, from, f->blobs, name) != 0)
        return err_from_errno(errno);
    from[0] = '\0';
    return ERR_OK;
}

/* A link leaves the file to its owner, who can repeat the add after a crash. Some file
 * systems have no links. */
static enum err link_staged(struct store_add *a)
{
    int blobs = a->store->files.blobs;
    char name[FILES_NAME_SIZE];

    files_name(&a->added.hash, FILE_DATA, name);
    (void)unlinkat(blobs, name, 0);
    if (linkat(AT_FDCWD, a->staged, blobs, name, 0) == 0 ||
        ((errno == EPERM || errno == EOPNOTSUPP) &&
         renameat(AT_FDCWD, a->staged, blobs, name) == 0))
        return ERR_OK;
    return err_from_errno(errno);
}

static enum err rename_files(struct store_add *a)
{
    enum err e = rename_one(a, a->tree_name, FILE_TREE);

    if (e == ERR_OK)
        e = a->staged != NULL ? link_staged(a)
                              : rename_one(a, a->data_name, FILE_DATA);
    if (e == ERR_OK)
        e = store_flush_dir(a->store, &a->added.hash);
    return e;
}

static enum err publish_files(struct job *j)
{
    struct store_add *a = to_add(j);
    const struct files *f = &a->store->files;
    enum err e = store_may_write(j->store);

    if (e == ERR_OK)
        e = build_files(a);
    if (e == ERR_OK)
        e = flush_files(a);
    if (e == ERR_OK)
        e = rename_files(a);
    if (e == ERR_OK)
        e = blob_open_added(j->store, &a->added.hash, a->size, a->row.added_ms,
                            &a->blob);
    if (e == ERR_OK) {
        if (a->has_copies) /* no other thread has the handle yet */
            ranges_clear(&a->blob->checked);
        blob_note_zeros(a->blob, &a->values.zeros);
        checksum_list_save(&a->checksums, a->blob);
        a->added.allocated = blob_allocated_bytes(a->blob);
    }
    /* No row names these files: if this fails the sweep removes them. */
    if (e != ERR_OK)
        (void)!files_unlink(f, &a->added.hash);
    return e;
}

static enum err put_row(struct job *j, struct db *db)
{
    struct store_add *a = to_add(j);
    struct row new = {.size = a->size,
                      .is_proven = true,
                      .state = ROW_COMPLETE,
                      .held_bytes = a->size,
                      .content = a->location,
                      .hole_bytes = a->size - a->added.allocated,
                      .added_ms = a->row.added_ms,
                      .used_ms = safe_until(a)};
    struct row old;
    enum err e = row_get(db, &a->added.hash, &old);
    bool is_new = e == ERR_NOT_FOUND;

    if (e == ERR_OK) {
        new.owner = a->owner == ROW_ASKED ? ROW_ASKED : old.owner;
        if (new.used_ms < old.used_ms)
            new.used_ms = old.used_ms;
    } else if (is_new)
        e = find_owner(db, a, &new.owner);
    if (e == ERR_OK)
        e = row_put(db, &a->added.hash, is_new ? NULL : &old, &new);
    if (e == ERR_OK)
        e = row_forget_held(db, &a->added.hash);
    db->tally.landed += a->written;
    return e == ERR_OK ? put_names(a, db) : e;
}

static enum err unlink_again(struct job *j)
{
    struct store_add *a = to_add(j);

    (void)!files_unlink(&j->store->files, &a->added.hash);
    return j->err;
}

static void row_made(struct job *j)
{
    struct store_add *a = to_add(j);
    struct blob *b = a->blob;

    if (j->err != ERR_OK) {
        blob_free(b);
        job_sync(j, unlink_again, answer_add);
        return;
    }
    a->has_landed = true;
    b->is_cached = a->owner == ROW_CACHED;
    /* Without memory for the table it is opened again when needed. */
    if (table_add(j->store, b) == ERR_OK) {
        residency_schedule(b, RESIDENCY_ADDED_MS);
        blob_unref(b);
    } else {
        blob_free(b);
    }
    finish_add(a);
}

static void files_published(struct job *j)
{
    if (j->err != ERR_OK)
        answer_add(j);
    else
        job_db_write(j, put_row, row_made);
}

/* ---- a new medium blob ------------------------------------------------------*/

static enum err put_packed_row(struct job *j, struct db *db)
{
    struct store_add *a = to_add(j);

    count_written(a, a->size);
    return put_row(j, db);
}

static void medium_packed(struct job *j)
{
    to_add(j)->has_landed = true;
    finish_add(to_add(j));
}

static void medium_published(struct job *j)
{
    add_queue_end_turn(j->store);
    files_published(j);
}

static void publish_medium(struct job *j)
{
    struct store_add *a = to_add(j);

    /* The bytes of a pack whose commit has failed are promised again. */
    room_promise(&j->store->room, (int64_t)a->written);
    atomic_fetch_sub(&j->store->adding, (long long)a->written);
    a->promised += a->written;
    a->written = 0;
    job_sync(j, publish_files, medium_published);
}

static void queue_medium(struct store_add *a)
{
    a->queued = (struct queued_add){
        .job = &a->job,
        .input = {&a->added.hash, a->buf, a->len, &a->location},
        .put_rows = put_packed_row,
        .packed = medium_packed,
        .write_files = publish_medium};
    add_queue_push(&a->queued);
}

/* ---- a partial blob, or one that is not flushed -----------------------------*/

/* The groups of a partial blob count as checked once they are held. */
static enum err verify_copies(struct store_add *a)
{
    uint64_t groups = tree_groups(a->size);
    struct ranges valid;
    enum err e;

    ranges_init(&valid);
    e = blob_scan(a->blob, 0, groups, &valid);
    if (e == ERR_OK && !ranges_has_all(&valid, 0, groups))
        e = ERR_CORRUPT;
    ranges_clear(&valid);
    return e;
}

static enum err fill_blob(struct job *j)
{
    struct store_add *a = to_add(j);
    enum err e = store_may_write(j->store);

    if (e == ERR_OK)
        e = build_files(a);
    if (e == ERR_OK)
        e = fill_files(a->blob, a->size, a->data_fd, a->tree_fd);
    if (e == ERR_OK && a->has_copies)
        e = verify_copies(a);
    if (e == ERR_OK) {
        blob_note_zeros(a->blob, &a->values.zeros);
        a->added.allocated -= measure_holes(blob_fd(a->blob), a->size, a->size);
    }
    return e;
}

static void release_blob(struct store_add *a)
{
    if (a->is_blob_shared)
        blob_unref(a->blob);
    else
        blob_free(a->blob);
}

static void row_filled(struct job *j)
{
    struct store_add *a = to_add(j);
    struct blob *b = a->blob;

    if (j->err != ERR_OK) {
        release_blob(a);
        answer_add(j);
        return;
    }
    a->has_landed = true;
    if (!a->is_blob_shared && table_add(j->store, b) != ERR_OK) {
        blob_free(b);
    } else {
        fill_done(b);
        residency_schedule(b, RESIDENCY_ADDED_MS);
        blob_unref(b);
    }
    finish_add(a);
}

static void blob_filled(struct job *j)
{
    if (j->err != ERR_OK) {
        release_blob(to_add(j));
        answer_add(j);
    } else {
        job_db_write(j, put_row, row_filled);
    }
}

static void keep_complete(struct store_add *a);

static void begin_fill(struct store_add *a)
{
    if (a->blob->packed != NULL) {
        release_blob(a);
        keep_complete(a);
        return;
    }
    a->change = blob_is_complete(a->blob) ? ROW_SAME : ROW_FILLED;
    job_sync(&a->job, fill_blob, blob_filled);
}

/* fill_files() creates the files, because the handle has no size yet. */
static void loss_recorded(struct job *j)
{
    struct store_add *a = to_add(j);

    a->blob->lost_size = 0;
    if (j->err != ERR_OK)
        blob_filled(j);
    else
        begin_fill(a);
}

static enum err record_loss(struct job *j, struct db *db)
{
    return blob_record_loss(to_add(j)->blob, db);
}

static void blob_opened(struct job *j)
{
    if (j->err != ERR_OK)
        answer_add(j);
    else if (to_add(j)->blob->lost_size > 0)
        job_db_write(j, record_loss, loss_recorded);
    else
        begin_fill(to_add(j));
}

static enum err open_blob(struct job *j, struct db *db)
{
    struct store_add *a = to_add(j);

    return blob_open(j->store, db, &a->added.hash, BLOB_FIND, &a->blob);
}

/* ---- by the row -----------------------------------------------------------*/

static enum err find_row(struct job *j, struct db *db)
{
    struct store_add *a = to_add(j);
    enum err e = row_get(db, &a->added.hash, &a->row);

    a->has_row = e == ERR_OK;
    if (!a->has_row)
        a->row = (struct row){.added_ms = clock_wall_ms(), .owner = a->owner};
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* An open handle can be newer than the row: after files were lost it has made new
 * ones of the same length. */
static bool is_whole(struct store_add *a)
{
    const struct blob *b = table_peek(a->store, &a->added.hash);

    return a->row.state == ROW_COMPLETE && a->row.content == 0 &&
           (b == NULL || blob_is_complete(b)) &&
           files_fit(&a->store->files, &a->added.hash, a->size);
}

/* A blob that is whole: only its owner and the tag change. */
static enum err keep_row(struct job *j, struct db *db)
{
    struct store_add *a = to_add(j);
    enum err e = ERR_OK;

    if (a->owner == ROW_ASKED)
        e = refs_keep(db, &a->added.hash);
    else if (a->owner == ROW_CACHED)
        e = row_use(db, &a->added.hash, safe_until(a), 0);
    return e == ERR_OK ? put_names(a, db) : e;
}

static void row_kept(struct job *j)
{
    if (j->err != ERR_OK)
        answer_add(j);
    else
        finish_add(to_add(j));
}

static void keep_complete(struct store_add *a)
{
    a->change = ROW_SAME;
    if (a->has_tag || a->file_name_len > 0 ||
        (a->owner == ROW_ASKED && a->row.owner != ROW_ASKED) ||
        (a->owner == ROW_CACHED && a->row.owner != ROW_ASKED))
        job_db_write(&a->job, keep_row, row_kept);
    else
        finish_add(a);
}

static void complete_partial(struct store_add *a)
{
    a->blob = table_take(a->store, &a->added.hash);
    a->is_blob_shared = a->blob != NULL;
    if (a->is_blob_shared)
        begin_fill(a);
    else
        job_db_read(&a->job, open_blob, blob_opened);
}

static bool can_claim(struct store_add *a)
{
    if (a->size == STORE_ANY_SIZE)
        a->added.size = a->added.allocated = a->size = a->row.size;
    return a->has_row && a->row.size == a->size &&
           (a->row.content != 0 ? a->row.state == ROW_COMPLETE : is_whole(a));
}

static void row_found(struct job *j)
{
    struct store_add *a = to_add(j);

    if (j->err == ERR_OK && a->is_claim && !can_claim(a))
        j->err = ERR_NOT_FOUND;
    if (j->err != ERR_OK) {
        answer_add(j);
    } else if (!a->has_row) {
        a->change = ROW_MADE;
        if (a->is_medium)
            queue_medium(a);
        else
            job_sync(j, publish_files, files_published);
    } else if (a->is_claim || is_whole(a)) {
        a->added.allocated -= a->row.hole_bytes;
        keep_complete(a);
    } else {
        complete_partial(a);
    }
}

static void add_entered(struct job *j)
{
    struct store_add *a = to_add(j);

    if (j->err != ERR_OK)
        job_later(j, answer_add);
    else if (a->size <= STORE_INLINE_MAX && !a->is_claim)
        job_db_write(j, put_small, small_put);
    else
        job_look(j, find_row, row_found);
}

static void add_arrived(struct job *j)
{
    struct store_add *a = to_add(j);

    if (j->err != ERR_OK)
        answer_add(j);
    else
        job_enter(j, &a->added.hash, add_entered);
}

/* ---- from the caller to the loop -----------------------------------------------*/

void store_add_for_docs(struct store_add *a)
{
    a->owner = ROW_FETCHED;
}

void store_add_keep(struct store_add *a, enum store_keep keep)
{
    static const enum row_owner owners[] = {[STORE_KEEP] = ROW_ASKED,
                                            [STORE_KEEP_CACHE] = ROW_CACHED,
                                            [STORE_KEEP_TAG] = ROW_HELD};

    a->owner = owners[keep];
}

static enum err find_hash(struct job *j)
{
    return end_hash(to_add(j));
}

static void zeros_hashed(struct job *j)
{
    if (j->err != ERR_OK)
        answer_add(j);
    else
        job_sync(j, find_hash, add_arrived);
}

static enum err end_values(struct store_add *a)
{
    enum err e = values_end(&a->values);

    return e == ERR_OK && a->values.subtrees_len == 0 ? end_hash(a) : e;
}

static enum err end_large(struct job *j)
{
    struct store_add *a = to_add(j);
    enum err e = end_data(a);

    if (a->is_unhashed)
        values_clear(&a->values);
    return e == ERR_OK && !a->is_unhashed ? end_values(a) : e;
}

static enum err rehash_step(struct job *j)
{
    struct store_add *a = to_add(j);
    uint8_t *buf = malloc(RUN);
    enum err e = buf != NULL ? rehash_some(a, buf) : ERR_NOMEM;

    free(buf);
    a->is_unhashed = a->values.size < a->size;
    return e == ERR_OK && !a->is_unhashed ? end_values(a) : e;
}

static void large_ended(struct job *j)
{
    struct store_add *a = to_add(j);

    if (j->err == ERR_OK && a->is_unhashed &&
        atomic_load(&j->store->is_closing))
        j->err = ERR_CLOSED;
    if (j->err == ERR_OK && a->is_unhashed)
        job_work(j, rehash_step, large_ended);
    else if (j->err == ERR_OK && a->values.subtrees_len > 0)
        values_hash_zeros(&a->values, j, zeros_hashed);
    else
        add_arrived(j);
}

/* A pack has no holes. The space must be promised, because the bytes count only at their commit. */
static bool fits_pack(const struct store_add *a)
{
    return a->size > STORE_INLINE_MAX && a->size <= STORE_BATCH_BLOB_MAX &&
           a->len == a->size && a->staged == NULL && a->promised >= a->size &&
           holes_count_data(a->buf, a->len, 0) == a->len;
}

static enum err hash_medium(struct job *j)
{
    struct store_add *a = to_add(j);
    enum err e = check_room(a, a->len);

    return e == ERR_OK ? end_hash(a) : e;
}

void store_add_finish(struct store_add *a, const struct hash *expected,
                      const char *tag, store_added_fn *done, void *arg)
{
    struct store *s = a->store;
    enum err e = a->failed;

    assert(tag != NULL || a->owner != ROW_HELD);
    a->has_expected = expected != NULL;
    if (expected != NULL)
        a->expected = *expected;
    a->has_tag = tag != NULL;
    a->done = done;
    a->arg = arg;
    if (e == ERR_OK && tag != NULL && !tag_is_valid(tag))
        e = ERR_INVALID;
    if (e == ERR_OK && tag != NULL)
        tag_copy_name(a->tag.name, tag);
    job_init(&a->job, s);
    a->is_medium = e == ERR_OK && fits_pack(a);
    /* The caller may be the loop, which must not wait for the last writes. */
    if (a->is_medium) {
        job_work(&a->job, hash_medium, add_arrived);
    } else if (e == ERR_OK && a->size > STORE_INLINE_MAX && !a->is_claim) {
        job_sync(&a->job, end_large, large_ended);
    } else {
        a->job.err = e == ERR_OK && !a->is_claim ? end_hash(a) : e;
        job_later(&a->job, add_arrived);
    }
    atomic_fetch_sub(&s->adds_open, 1);
}

void store_add_claim(struct store_add *a, const struct hash *h, uint64_t size)
{
    assert(a->size == 0);
    a->is_claim = true;
    a->added.hash = a->tag.hash = *h;
    a->added.size = a->added.allocated = a->size = size;
}
