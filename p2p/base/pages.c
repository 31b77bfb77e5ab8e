#include "base/pages.h"

#include <malloc.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

void pages_release(const void *at, size_t len)
{
    /* madvise() rounds the length up, but rejects an address inside a page. */
    size_t before = (uintptr_t)at % (size_t)getpagesize();

    if (len > 0)
        (void)madvise((void *)((uintptr_t)at - before), before + len,
                      MADV_DONTNEED);
}

void heap_trim(void)
{
#ifdef __GLIBC__
    (void)malloc_trim(0);
#endif
}
