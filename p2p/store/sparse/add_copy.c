#include "store/sparse/add_copy.h"

#include <assert.h>

#include "base/io.h"
#include "base/minmax.h"
#include "crypto/outboard.h"
#include "store/blob.h"
#include "store/blob_int.h"
#include "store/read/blob_read.h"
#include "store/read/checksums.h"
#include "store/store.h"

#define RUN_GROUPS 512 /* copied at once: 8 MiB */

/* Write the values of those groups of [begin, end) that lie below `n`. out[0] is for `begin`.
 * Returns false if the tree is damaged. */
static bool read_values(const struct blob *base, const struct outboard_node *n,
                        uint64_t begin, uint64_t end, struct hash *out)
{
    struct outboard_node left, right;
    uint8_t pair[TREE_PARENT];

    if (n->first >= end || n->first + n->groups <= begin)
        return true;
    if (n->groups == 1) {
        out[n->first - begin] = n->value;
        return true;
    }
    return outboard_split(blob_outboard(base), blob_size(base, NULL), n, pair,
                          &left, &right) &&
           read_values(base, &left, begin, end, out) &&
           read_values(base, &right, begin, end, out);
}

static bool find_values(const struct blob *base, uint64_t begin, uint64_t end,
                        struct hash *out)
{
    struct outboard_node root =
        outboard_root(blob_hash(base), blob_size(base, NULL));

    return read_values(base, &root, begin, end, out);
}

/* The check drops the damaged groups, so that they can be fetched again. */
static enum err report_damage(struct blob *base, uint64_t begin, uint64_t end)
{
    (void)!blob_check(base, begin, end);
    return ERR_CORRUPT;
}

/* The range lies within one group. */
static enum err copy_bytes(struct store_add *a, struct blob *base,
                           uint64_t offset, size_t len)
{
    uint8_t bytes[TREE_GROUP];
    enum err e = blob_read(base, offset, bytes, len);

    return e == ERR_OK ? store_add_write(a, bytes, len) : e;
}

enum err add_check_copy(struct blob *base, int fd, uint64_t begin, uint64_t end)
{
    uint8_t bytes[TREE_GROUP];
    enum err e = ERR_OK;

    if (checksums_match_file(base, fd, begin, end))
        return ERR_OK;
    for (uint64_t group = begin; group < end && e == ERR_OK; group++) {
        e = blob_read(base, group * TREE_GROUP, bytes, sizeof bytes);
        if (e == ERR_OK && !checksums_match_file(base, fd, group, group + 1))
            e = io_write_at(fd, bytes, sizeof bytes, group * TREE_GROUP);
    }
    return e;
}

/* Copy the first run of zeros or of data in the groups [begin, end). `*len` is its bytes. */
static enum err copy_run(struct store_add *a, struct blob *base, uint64_t begin,
                         uint64_t end, uint64_t *len)
{
    struct hash values[RUN_GROUPS];
    bool is_zero;

    end = min_u64(end, blob_find_run(base, begin, &is_zero));
    if (!is_zero)
        end = min_u64(end, begin + RUN_GROUPS);
    *len = (end - begin) * TREE_GROUP;
    if (is_zero)
        return store_add_zeros(a, *len);
    if (!find_values(base, begin, end, values))
        return report_damage(base, begin, end);
    return add_known_groups(a, base, values, (size_t)(end - begin));
}

static enum err check_base(struct blob *base, uint64_t begin, uint64_t end)
{
    enum err e = blob_recheck(base, begin, end);

    return e == ERR_OK && !blob_has_groups(base, begin, end) ? ERR_CORRUPT : e;
}

enum err store_add_copy(struct store_add *a, struct blob *base, uint64_t offset,
                        uint64_t len)
{
    uint64_t end = offset + len, n;
    enum err e;

    assert(offset <= end && end <= blob_size(base, NULL));
    if (len == 0)
        return ERR_OK;
    e = blob_prepare_clone(base);
    if (e == ERR_OK)
        e = check_base(base, offset / TREE_GROUP, tree_groups(end));
    if (e == ERR_OK && blob_fd(base) < 0)
        return store_add_write(a, blob_data(base) + offset, (size_t)len);
    for (uint64_t at = offset; e == ERR_OK && at < end; at += n) {
        n = min_u64(end - at, TREE_GROUP - at % TREE_GROUP);
        /* The first group may remain the only one, and is then stored from memory. */
        if (n < TREE_GROUP || at == 0)
            e = copy_bytes(a, base, at, (size_t)n);
        else
            e = copy_run(a, base, at / TREE_GROUP, end / TREE_GROUP, &n);
    }
    return e;
}
