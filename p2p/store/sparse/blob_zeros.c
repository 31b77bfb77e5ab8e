/* The zeros of an open blob: which groups they are, the holes that they leave in
 * both files, and the disk space that the blob takes without them.
 *
 * That a group is zeros is a fact about the blob, not about its files, so an
 * entry of `zeros` is never withdrawn. Every path that marks a group as checked
 * notes its zeros first. */
#include "base/holes.h"
#include "crypto/outboard.h"
#include "crypto/zeros.h"
#include "store/blob_int.h"

static pthread_mutex_t *lock_of(const struct blob *b)
{
    return (pthread_mutex_t *)&b->lock;
}

/* ---- verified zeros -----------------------------------------------------*/

void blob_note_zeros(struct blob *b, const struct zero_list *zeros)
{
    pthread_mutex_lock(&b->lock);
    for (size_t i = 0; i < zeros->groups.len; i++)
        zero_list_add(&b->zeros, zeros->groups.at[i].begin,
                      zeros->groups.at[i].end);
    b->zeros.has_omitted |= zeros->has_omitted;
    pthread_mutex_unlock(&b->lock);
}

/* Add the groups of [begin, end) that are held. Locked. */
static enum err add_held(const struct blob *b, uint64_t begin, uint64_t end,
                         struct ranges *out)
{
    enum err e = ERR_OK;

    if (ranges_has_all(&b->held, begin, end))
        return ranges_add(out, begin, end);
    for (size_t i = 0; i < b->held.len && e == ERR_OK; i++) {
        const struct range *r = &b->held.at[i];

        e = ranges_add(out, r->begin > begin ? r->begin : begin,
                       r->end < end ? r->end : end);
    }
    return e;
}

enum err blob_zero_groups(const struct blob *b, uint64_t begin, uint64_t end,
                          struct ranges *out)
{
    const struct range *r;
    enum err e = ERR_OK;

    ranges_clear(out);
    pthread_mutex_lock(lock_of(b));
    while (e == ERR_OK && (r = zero_list_find(&b->zeros, begin)) != NULL &&
           begin < end && r->begin < end) {
        e = add_held(b, r->begin > begin ? r->begin : begin,
                     r->end < end ? r->end : end, out);
        begin = r->end;
    }
    pthread_mutex_unlock(lock_of(b));
    return e;
}

uint64_t blob_find_run(const struct blob *b, uint64_t group, bool *is_zero)
{
    const struct range *r;
    uint64_t end;

    pthread_mutex_lock(lock_of(b));
    r = zero_list_find(&b->zeros, group);
    *is_zero = r != NULL && r->begin <= group;
    end = r == NULL ? UINT64_MAX : *is_zero ? r->end : r->begin;
    pthread_mutex_unlock(lock_of(b));
    return end;
}

bool blob_may_have_zeros(const struct blob *b, uint64_t begin, uint64_t end)
{
    bool may_have;

    pthread_mutex_lock(lock_of(b));
    may_have =
        b->zeros.has_omitted || ranges_has_any(&b->zeros.groups, begin, end);
    pthread_mutex_unlock(lock_of(b));
    return may_have;
}

/* ---- holes in the data file ---------------------------------------------*/

enum err find_hole_groups(int fd, uint64_t size, uint64_t begin, uint64_t end,
                          struct ranges *out)
{
    uint64_t groups = tree_groups(size), limit;
    struct range data;
    enum err e = ERR_OK;

    ranges_clear(out);
    /* Some file systems walk over all pages of a file to find its first hole. */
    if (fd < 0 || holes_allocated(fd) >= size)
        return ERR_OK;
    end = end < groups ? end : groups;
    limit = end < groups ? end * TREE_GROUP : size;
    while (e == ERR_OK && begin < end &&
           holes_next_data(fd, begin * TREE_GROUP, limit, &data)) {
        e = ranges_add(out, begin, data.begin / TREE_GROUP);
        begin = tree_groups(data.end);
    }
    return e == ERR_OK ? ranges_add(out, begin, end) : e;
}

enum err blob_hole_groups(const struct blob *b, uint64_t begin, uint64_t end,
                          struct ranges *out)
{
    return find_hole_groups(blob_fd(b), blob_size(b, NULL), begin, end, out);
}

/* ---- holes in the tree file ---------------------------------------------*/

#define TRIM_GROUPS 256 /* the smallest subtree to trim: 16 KiB of parents */

/* Add to `blocks` those of the tree file that lie inside held subtrees of zeros with any
 * of the `gained` groups. Locked. */
static void find_trimmed(const struct blob *b, const struct range *gained,
                         uint64_t first, uint64_t groups, uint64_t index,
                         struct ranges *blocks)
{
    uint64_t end = first + groups, left;

    if (groups < TRIM_GROUPS || first >= gained->end || end <= gained->begin ||
        !ranges_has_any(&b->zeros.groups, first, end))
        return;
    if (groups <= ZEROS_MAX_GROUPS && ranges_has_all(&b->held, first, end) &&
        ranges_has_all(&b->zeros.groups, first, end)) {
        /* Without memory the parents stay, which only costs space. */
        (void)!ranges_add(blocks,
                          (index * TREE_PARENT + HOLES_BLOCK - 1) / HOLES_BLOCK,
                          (index + groups - 1) * TREE_PARENT / HOLES_BLOCK);
        return;
    }
    left = tree_left(groups);
    find_trimmed(b, gained, first, left, index + 1, blocks);
    find_trimmed(b, gained, first + left, groups - left, index + left, blocks);
}

void blob_trim_tree(struct blob *b, uint64_t begin, uint64_t end)
{
    struct range gained = {begin, end};
    struct ranges blocks;
    int fd;

    ranges_init(&blocks);
    pthread_mutex_lock(&b->lock);
    /* Parents may also have been written after their groups were held. */
    if (b->is_complete)
        gained = (struct range){0, UINT64_MAX};
    fd = b->tree_fd;
    if (fd >= 0)
        find_trimmed(b, &gained, 0, blob_groups(b), 0, &blocks);
    pthread_mutex_unlock(&b->lock);
    for (size_t i = 0; i < blocks.len; i++) {
        uint64_t from = blocks.at[i].begin * HOLES_BLOCK;
        uint64_t to = blocks.at[i].end * HOLES_BLOCK;

        (void)holes_ensure(fd, from, to);
    }
    ranges_clear(&blocks);
}

/* ---- disk space ---------------------------------------------------------*/

uint64_t measure_holes(int fd, uint64_t held, uint64_t size)
{
    uint64_t allocated = holes_allocated(fd);

    /* A file system that compresses, or that allocates late, has too few blocks. A partial blob is
     * measured after each write, which is too often for a closer look. */
    if (allocated < held && held == size)
        allocated = holes_stored_bytes(fd, size);
    return allocated < held ? held - allocated : 0;
}

uint64_t blob_measure_holes(const struct blob *b)
{
    if (b->read_fd < 0 || blob_is_small(b))
        return 0;
    return measure_holes(b->read_fd, b->held_bytes, b->size);
}

uint64_t blob_allocated_bytes(const struct blob *b)
{
    uint64_t n;

    pthread_mutex_lock(lock_of(b));
    n = b->held_bytes - b->hole_bytes;
    pthread_mutex_unlock(lock_of(b));
    return n;
}

uint64_t blob_space_needed(const struct blob *b)
{
    uint64_t n;

    pthread_mutex_lock(lock_of(b));
    n = b->size - b->hole_bytes;
    if (!b->is_complete && b->expected_space != 0 && b->expected_space < n)
        n = b->expected_space;
    pthread_mutex_unlock(lock_of(b));
    return n;
}

uint64_t blob_space_minimum(const struct blob *b)
{
    bool is_unknown;

    pthread_mutex_lock(lock_of(b));
    is_unknown = b->expected_space == 0 && b->hole_bytes > 0;
    pthread_mutex_unlock(lock_of(b));
    return is_unknown ? blob_allocated_bytes(b) : blob_space_needed(b);
}

void blob_expect_space(struct blob *b, uint64_t bytes)
{
    bytes += bytes == 0;
    pthread_mutex_lock(&b->lock);
    /* A partial source can only overestimate. */
    if (b->expected_space == 0 || bytes < b->expected_space)
        b->expected_space = bytes;
    pthread_mutex_unlock(&b->lock);
}
