#include "store/pack/pack_file.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/io.h"
#include "base/rng.h"
#include "crypto/tree.h"
#include "store/pack/record.h"
#include "store/store_int.h"

/* Ids are random, so that a name is not used again after the database was lost or
 * restored. With an offset they fill the 63 bits of a location. */
#define ID_LIMIT (UINT64_C(1) << 39)
#define SECTOR 4096

/* ---- names and locations --------------------------------------------------*/

static const char *const suffix[] = {
    [PACK_RECORDS] = ".pack", [PACK_MARKER] = ".new"};

int64_t pack_location(uint64_t id, size_t offset)
{
    assert(offset < PACK_MAX_BYTES);
    return -(int64_t)(id % ID_LIMIT * PACK_MAX_BYTES + offset);
}

uint64_t pack_id_of(int64_t location)
{
    return -(uint64_t)location / PACK_MAX_BYTES;
}

size_t pack_offset_of(int64_t location)
{
    return -(uint64_t)location % PACK_MAX_BYTES;
}

void pack_name(uint64_t id, enum pack_file_kind kind,
               char out[static PACK_NAME_SIZE])
{
    snprintf(out, PACK_NAME_SIZE, PACK_DIR "/%010" PRIx64 "%s", id % ID_LIMIT,
             suffix[kind]);
}

bool pack_name_parse(const char *base, uint64_t *id, enum pack_file_kind *kind)
{
    char name[PACK_NAME_SIZE], *end;

    *id = strtoull(base, &end, 16);
    *kind = strcmp(end, suffix[PACK_MARKER]) == 0 ? PACK_MARKER : PACK_RECORDS;
    pack_name(*id, *kind, name);
    return *id > 0 && strcmp(name + sizeof PACK_DIR, base) == 0;
}

static enum err open_pack(struct store *s, uint64_t id,
                          enum pack_file_kind kind, int flags, int *fd)
{
    char name[PACK_NAME_SIZE];

    pack_name(id, kind, name);
    *fd = openat(s->files.blobs, name, flags | O_CLOEXEC | O_NOFOLLOW, 0600);
    return *fd >= 0 ? ERR_OK : err_from_errno(errno);
}

enum err pack_unlink(struct store *s, uint64_t id, enum pack_file_kind kind)
{
    char name[PACK_NAME_SIZE];

    pack_name(id, kind, name);
    return unlinkat(s->files.blobs, name, 0) == 0 || errno == ENOENT
               ? ERR_OK
               : err_from_errno(errno);
}

enum err pack_flush_dir(struct store *s)
{
    int fd =
        openat(s->files.blobs, PACK_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    enum err e;

    if (fd < 0)
        return errno == ENOENT ? ERR_OK : err_from_errno(errno);
    e = store_flush_dir_fd(s, fd);
    close(fd);
    return e;
}

/* ---- writing --------------------------------------------------------------*/

/* The directory is created on demand, because a start must succeed on a full disk. */
static enum err make_pack_dir(struct store *s)
{
    enum err e = ERR_OK;

    if (mkdirat(s->files.blobs, PACK_DIR, 0700) == 0)
        atomic_store(&s->is_pack_dir_flushed, false);
    else if (errno != EEXIST)
        return err_from_errno(errno);
    if (!atomic_load(&s->is_pack_dir_flushed))
        e = store_flush_dir_fd(s, s->files.blobs);
    if (e == ERR_OK)
        atomic_store(&s->is_pack_dir_flushed, true);
    return e;
}

/* ERR_EXISTS: the id is in use. */
static enum err create_pack(struct store *s, struct pack_writer *w, uint64_t id)
{
    const int flags = O_WRONLY | O_CREAT | O_EXCL;
    int marker;
    enum err e = open_pack(s, id, PACK_MARKER, flags, &marker);

    if (e != ERR_OK)
        return e;
    close(marker);
    e = open_pack(s, id, PACK_RECORDS, flags, &w->fd);
    if (e != ERR_OK) {
        (void)!pack_unlink(s, id, PACK_MARKER);
        return e;
    }
    w->id = id;
    w->is_open = true;
    return ERR_OK;
}

static enum err begin_pack(struct store *s, struct pack_writer *w)
{
    enum err e = store_may_write(s);

    if (e == ERR_OK)
        e = make_pack_dir(s);
    if (e != ERR_OK)
        return e;
    do
        e = create_pack(s, w, 1 + rng_below(ID_LIMIT - 1));
    while (e == ERR_EXISTS);
    return e;
}

static enum err write_records(const struct pack_writer *w,
                              const struct pack_input *inputs, size_t len)
{
    uint8_t headers[PACK_INPUTS_MAX][PACK_HEADER];
    struct iovec iov[2 * PACK_INPUTS_MAX];
    size_t end = w->bytes;
    enum err e = ERR_OK;
    ssize_t n;

    for (size_t i = 0; i < len; i++) {
        const struct pack_input *in = &inputs[i];

        pack_header_write(headers[i], in->hash, in->size);
        iov[2 * i] = (struct iovec){headers[i], PACK_HEADER};
        iov[2 * i + 1] = (struct iovec){(void *)(uintptr_t)in->bytes, in->size};
        end += PACK_HEADER + in->size;
    }
    assert(end <= PACK_MAX_BYTES);
    n = pwritev(w->fd, iov, (int)(2 * len), (off_t)w->bytes);
    if (n == (ssize_t)(end - w->bytes))
        return ERR_OK;
    if (n < 0 && errno != EINTR)
        return err_from_errno(errno);
    end = w->bytes;
    for (size_t i = 0; e == ERR_OK && i < 2 * len; i++) {
        e = io_write_at(w->fd, iov[i].iov_base, iov[i].iov_len, end);
        end += iov[i].iov_len;
    }
    return e;
}

enum err pack_append(struct store *s, struct pack_writer *w,
                     const struct pack_input *inputs, size_t len)
{
    enum err e = w->id == 0 ? begin_pack(s, w) : ERR_OK;

    assert(len > 0 && len <= PACK_INPUTS_MAX);
    if (e == ERR_OK)
        e = write_records(w, inputs, len);
    store_note_write(s, e, false);
    for (size_t i = 0; e == ERR_OK && i < len; i++) {
        *inputs[i].location = pack_location(w->id, w->bytes);
        w->bytes += PACK_HEADER + inputs[i].size;
    }
    return e;
}

enum err pack_seal(struct store *s, struct pack_writer *w)
{
    enum err e;

    if (w->id == 0)
        return ERR_OK;
    e = store_flush(s, w->fd);
    return e == ERR_OK ? pack_flush_dir(s) : e;
}

/* After a failed flush the commit may be on the disk nevertheless. Both files then stay,
 * and the next start decides; so it does if a file cannot be removed. */
void pack_settle(struct store *s, struct pack_writer *w, bool is_committed)
{
    if (w->is_open)
        close(w->fd);
    if (w->id != 0 &&
        (is_committed || (store_may_write(s) == ERR_OK &&
                          pack_unlink(s, w->id, PACK_RECORDS) == ERR_OK)))
        (void)!pack_unlink(s, w->id, PACK_MARKER);
    *w = (struct pack_writer){0};
}

/* ---- reading --------------------------------------------------------------*/

/* Returns the number of bytes before the end of the file or the first error. */
static size_t read_bytes(int fd, uint8_t *out, size_t len, size_t offset)
{
    size_t done = 0;

    while (done < len) {
        ssize_t n = pread(fd, out + done, len - done, (off_t)(offset + done));

        if (n > 0)
            done += (size_t)n;
        else if (n == 0 || errno != EINTR)
            break;
    }
    return done;
}

static enum err read_file(int fd, uint8_t **out, size_t *len)
{
    struct stat st;

    if (fstat(fd, &st) != 0)
        return err_from_errno(errno);
    *len = (uint64_t)st.st_size < PACK_MAX_BYTES ? (size_t)st.st_size
                                                 : PACK_MAX_BYTES;
    *out = calloc(1, *len + 1);
    if (*out == NULL)
        return ERR_NOMEM;
    for (size_t at = 0; at < *len; at += SECTOR - at % SECTOR)
        at += read_bytes(fd, *out + at, *len - at, at);
    return ERR_OK;
}

enum err pack_read_all(struct store *s, uint64_t id, uint8_t **out, size_t *len)
{
    int fd;
    enum err e = open_pack(s, id, PACK_RECORDS, O_RDONLY, &fd);

    if (e != ERR_OK)
        return e;
    e = store_flush(s, fd);
    if (e == ERR_OK)
        e = read_file(fd, out, len);
    close(fd);
    return e;
}

/* Hash the content, and write its tree after it. */
static bool build_tree(uint8_t *bytes, size_t size, const struct hash *h)
{
    struct hash values[STORE_BATCH_BLOB_MAX / TREE_GROUP], root;
    size_t last = (size_t)tree_groups(size) - 1;

    tree_group_cvs(bytes, last, 0, values);
    tree_subtree(bytes + last * TREE_GROUP, size - last * TREE_GROUP,
                 last * TREE_GROUP_CHUNKS, false, &values[last]);
    return tree_build_outboard(values, last + 1, tree_sink_memory, bytes + size,
                               &root) == ERR_OK &&
           hash_equal(&root, h);
}

enum err pack_load_record(struct store *s, int64_t location,
                          const struct hash *h, uint64_t size, uint8_t **out,
                          bool *is_unreadable)
{
    uint8_t *bytes;
    enum err e;
    int fd;

    if (size <= STORE_INLINE_MAX || size > STORE_BATCH_BLOB_MAX)
        return ERR_CORRUPT;
    e = open_pack(s, pack_id_of(location), PACK_RECORDS, O_RDONLY, &fd);
    if (e != ERR_OK)
        return db_named(e);
    bytes = malloc(size + tree_outboard_size(size));
    errno = 0;
    if (bytes == NULL)
        e = ERR_NOMEM;
    else if (read_bytes(fd, bytes, size,
                        pack_offset_of(location) + PACK_HEADER) < size ||
             !build_tree(bytes, size, h))
        e = ERR_CORRUPT;
    *is_unreadable = e == ERR_CORRUPT && errno != 0;
    close(fd);
    if (e == ERR_OK)
        *out = bytes;
    else
        free(bytes);
    return e;
}

enum err pack_load(struct store *s, int64_t location, const struct hash *h,
                   uint64_t size, uint8_t **out)
{
    return pack_load_record(s, location, h, size, out, &(bool){false});
}

enum err pack_check(struct store *s, int64_t location, const struct hash *h,
                    uint64_t size)
{
    uint8_t *bytes = NULL;
    enum err e = pack_load(s, location, h, size, &bytes);

    free(bytes);
    return e;
}

void pack_reader_close(struct pack_reader *r)
{
    if (r->id != 0)
        close(r->fd);
    r->id = 0;
}

bool pack_read(struct store *s, struct pack_reader *r, int64_t location,
               uint8_t *out, size_t size)
{
    uint64_t id = pack_id_of(location);

    if (r->id != id) {
        pack_reader_close(r);
        if (id != 0 &&
            open_pack(s, id, PACK_RECORDS, O_RDONLY, &r->fd) == ERR_OK)
            r->id = id;
    }
    return r->id != 0 &&
           read_bytes(r->fd, out, size,
                      pack_offset_of(location) + PACK_HEADER) == size;
}

enum err pack_hash_record(int fd, int64_t location, uint64_t size,
                          struct hash *out)
{
    uint8_t *bytes;
    enum err e = ERR_OK;

    if (size == 0 || size > STORE_BATCH_BLOB_MAX)
        return ERR_MISMATCH;
    bytes = malloc(size);
    if (bytes == NULL)
        return ERR_NOMEM;
    errno = 0;
    if (read_bytes(fd, bytes, size, pack_offset_of(location) + PACK_HEADER) ==
        size)
        hash_bytes(bytes, size, out);
    else
        e = errno != 0 ? ERR_IO : ERR_MISMATCH;
    free(bytes);
    return e;
}

static bool has_shared_extent(int fd)
{
    struct fiemap *map = calloc(1, sizeof *map + sizeof map->fm_extents[0]);
    bool is_shared;

    if (map == NULL)
        return false;
    map->fm_length = FIEMAP_MAX_OFFSET;
    map->fm_extent_count = 1;
    is_shared = ioctl(fd, FS_IOC_FIEMAP, map) == 0 &&
                (map->fm_extents[0].fe_flags & FIEMAP_EXTENT_SHARED) != 0;
    free(map);
    return is_shared;
}

bool pack_is_shared(struct store *s, uint64_t id)
{
    struct stat st;
    bool is_shared;
    int fd;

    if (open_pack(s, id, PACK_RECORDS, O_RDONLY, &fd) != ERR_OK)
        return false;
    is_shared =
        (fstat(fd, &st) == 0 && st.st_nlink > 1) || has_shared_extent(fd);
    close(fd);
    return is_shared;
}

void pack_evict(struct store *s, int64_t location)
{
    int fd;

    if (open_pack(s, pack_id_of(location), PACK_RECORDS, O_RDONLY, &fd) !=
        ERR_OK)
        return;
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    close(fd);
}
