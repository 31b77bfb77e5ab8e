/* The content of a blob in the page cache. A thread that reads a map waits for the disk
 * at each page that is not there, which the loop must not. */
#include <sys/mman.h>
#include <unistd.h>

#include "crypto/tree.h"
#include "store/blob.h"

#define QUERY_PAGES 512 /* in one call of mincore() */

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

        if (s.len > 0 && !is_zero)
            (void)madvise(s.at, s.len, MADV_POPULATE_READ);
        begin = to;
    }
}
