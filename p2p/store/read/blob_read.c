#include "store/read/blob_read.h"

#include <string.h>

#include "base/minmax.h"
#include "store/blob_int.h"
#include "store/read/checksums.h"

#define READ_STEP                                                              \
    ((size_t)1 << 20) /* bytes; verified together after a mismatch */
#define CHECKS_MAX 4  /* for one step */

static bool read_blocks(struct blob *b, uint64_t at, uint8_t *out, size_t len)
{
    if (!checksums_exist(b, at / TREE_GROUP, tree_groups(at + len)))
        return false;
    for (size_t done = 0; done < len;) {
        ssize_t n = blob_copy_out(b, at + done, out + done, len - done);

        if (n < 0)
            return false;
        done += (size_t)n;
    }
    return checksums_match(b, at, out, len);
}

/* Copy a run of zeros, a run of entire blocks, or a part of one block. Returns its length, or 0. */
static size_t read_run(struct blob *b, uint64_t at, uint8_t *out, size_t len)
{
    bool is_zero;
    uint64_t end = blob_find_run(b, at / TREE_GROUP, &is_zero);
    size_t skip = at % CHECKSUM_BLOCK;
    uint8_t block[CHECKSUM_BLOCK];

    if (end < tree_groups(at + len))
        len = (size_t)(end * TREE_GROUP - at);
    if (is_zero) {
        memset(out, 0, len);
        return len;
    }
    if (skip == 0 && len >= sizeof block) {
        len -= len % sizeof block;
        return read_blocks(b, at, out, len) ? len : 0;
    }
    at -= skip;
    if (!read_blocks(b, at, block,
                     min_u64(sizeof block, blob_size(b, NULL) - at)))
        return 0;
    len = min_u64(len, sizeof block - skip);
    memcpy(out, block + skip, len);
    return len;
}

bool blob_try_read(struct blob *b, uint64_t at, void *out, size_t len)
{
    /* Content without a file was verified when it was read into memory. */
    if (len > 0 && blob_fd(b) < 0) {
        if (blob_held_from(b, at, len) < len)
            return false;
        memcpy(out, blob_data(b) + at, len);
        return true;
    }
    residency_note_read(b, at, at + len);
    for (size_t done = 0, n; done < len; done += n) {
        n = read_run(b, at + done, (uint8_t *)out + done, len - done);
        if (n == 0)
            return false;
    }
    return true;
}

static enum err read_step(struct blob *b, uint64_t at, uint8_t *out, size_t len)
{
    uint64_t begin = at / TREE_GROUP, end = tree_groups(at + len);
    enum err e = ERR_OK;

    for (int i = 0; e == ERR_OK && !blob_try_read(b, at, out, len); i++) {
        if (!blob_has_groups(b, begin, end))
            return ERR_CORRUPT;
        e = i < CHECKS_MAX ? blob_check(b, begin, end) : ERR_IO;
    }
    return e;
}

enum err blob_read(struct blob *b, uint64_t at, void *out, size_t len)
{
    enum err e = ERR_OK;

    for (size_t done = 0; done < len && e == ERR_OK; done += READ_STEP)
        e = read_step(b, at + done, (uint8_t *)out + done,
                      min_u64(len - done, READ_STEP));
    return e;
}

bool blob_has_checksum(struct blob *b, uint64_t group)
{
    return checksums_exist(b, group, group + 1);
}

enum err blob_recheck(struct blob *b, uint64_t begin, uint64_t end)
{
    int fd = blob_fd(b);

    if (blob_is_checked(b, begin, end) &&
        (fd < 0 || checksums_match_file(b, fd, begin, end)))
        return ERR_OK;
    return blob_check(b, begin, end);
}

bool blob_was_reloaded(const struct blob *b)
{
    return atomic_load(&b->was_reloaded);
}
