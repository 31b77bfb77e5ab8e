/* The content of a blob in the page cache. A thread that reads a map waits for the disk
 * at each page that is not there, which the loop must not. */
#include "store/read/blob_pages.h"

#include <sys/mman.h>
#include <unistd.h>

#include "base/holes.h"
#include "base/minmax.h"
#include "crypto/tree.h"
#include "store/blob_int.h"
#include "store/files.h"

#define QUERY_PAGES 512 /* in one call of mincore() */

#define LARGE_TREE (UINT64_C(32) << 20) /* bytes; for a blob of 8 GiB */
#define PREFETCH_GROUPS 2048            /* their parents take 128 KiB */

struct page_span {
    uint8_t *at; /* the beginning of a page */
    size_t len;  /* bytes; 0: the content is not in a file */
};

static struct page_span find_pages(const struct blob *b, uint64_t begin,
                                   uint64_t end)
{
    uint8_t *data = (uint8_t *)(uintptr_t)blob_data(b);
    uint64_t page = (uint64_t)getpagesize(), size = blob_size(b, NULL);
    uint64_t from = begin * TREE_GROUP / page * page;
    uint64_t to = end * TREE_GROUP < size ? end * TREE_GROUP : size;

    if (data == NULL || blob_fd(b) < 0 || from >= to)
        return (struct page_span){0};
    return (struct page_span){data + from, to - from};
}

bool blob_is_resident(const struct blob *b, uint64_t begin, uint64_t end)
{
    struct page_span s = find_pages(b, begin, end);
    size_t page = (size_t)getpagesize(), step = QUERY_PAGES * page;
    unsigned char flags[QUERY_PAGES];

    for (size_t at = 0; at < s.len; at += step) {
        size_t len = s.len - at < step ? s.len - at : step;

        if (mincore(s.at + at, len, flags) != 0)
            return false;
        for (size_t i = 0; i * page < len; i++)
            if ((flags[i] & 1) == 0)
                return false;
    }
    return true;
}

void blob_load(const struct blob *b, uint64_t begin, uint64_t end)
{
    while (begin < end) {
        bool is_zero;
        uint64_t to = blob_find_run(b, begin, &is_zero);
        struct page_span s = find_pages(b, begin, to < end ? to : end);

        if (!is_zero && !blob_is_resident(b, begin, min_u64(to, end)))
            atomic_store((atomic_bool *)&b->was_reloaded, true);
        if (s.len > 0 && !is_zero)
            (void)madvise(s.at, s.len, MADV_POPULATE_READ);
        begin = to;
    }
}

/* The tree of a sparse blob is mostly holes between single parents. The kernel's
 * read-ahead would fill memory with those holes, so prefetch_tree() replaces it. */
void advise_tree(const struct mapping *tree, int fd, uint64_t size)
{
    uint64_t len = tree_outboard_size(size);

    if (len > LARGE_TREE && len - holes_allocated(fd) > LARGE_TREE)
        (void)madvise((void *)(uintptr_t)mapping_at(tree), len, MADV_RANDOM);
}

/* In pre-order, the index of a low parent is close to the number of its first group. */
void prefetch_tree(const uint8_t *outboard, uint64_t size, uint64_t first,
                   uint64_t n)
{
    uint64_t len = tree_outboard_size(size);
    uint64_t group = (first + n) / PREFETCH_GROUPS * PREFETCH_GROUPS;
    uint64_t at = group * TREE_PARENT;

    if (len > LARGE_TREE && group > first && at < len)
        (void)madvise((void *)(uintptr_t)(outboard + at),
                      min_u64(len - at, PREFETCH_GROUPS * TREE_PARENT),
                      MADV_WILLNEED);
}
