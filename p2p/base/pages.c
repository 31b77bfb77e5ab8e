#include "base/pages.h"

#include <malloc.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/minmax.h"

void pages_release(const void *at, size_t len)
{
    /* madvise() rounds the length up, but rejects an address inside a page. */
    size_t before = (uintptr_t)at % (size_t)getpagesize();

    if (len > 0)
        (void)madvise((void *)((uintptr_t)at - before), before + len,
                      MADV_DONTNEED);
}

/* `line` is from /proc/self/cgroup, of version 1 or 2. UINT64_MAX: it sets no limit. */
static uint64_t read_group_limit(const char *line)
{
    char group[512], path[600], text[32];
    uint64_t limit = 0;
    FILE *f;

    if (sscanf(line, "0::%511[^\n]", group) == 1)
        snprintf(path, sizeof path, "/sys/fs/cgroup%s/memory.max", group);
    else if (sscanf(line, "%*[0-9]:memory:%511[^\n]", group) == 1)
        snprintf(path, sizeof path,
                 "/sys/fs/cgroup/memory%s/memory.limit_in_bytes", group);
    else
        return UINT64_MAX;
    f = fopen(path, "re");
    if (f == NULL)
        return UINT64_MAX;
    if (fgets(text, sizeof text, f) != NULL)
        limit = strtoull(text, NULL, 10);
    fclose(f);
    return limit > 0 ? limit : UINT64_MAX;
}

uint64_t memory_limit(void)
{
    uint64_t limit =
        (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)getpagesize();
    FILE *f = fopen("/proc/self/cgroup", "re");
    char line[600];

    if (f == NULL)
        return limit;
    while (fgets(line, sizeof line, f) != NULL)
        limit = min_u64(limit, read_group_limit(line));
    fclose(f);
    return limit;
}

void heap_trim(void)
{
#ifdef __GLIBC__
    (void)malloc_trim(0);
#endif
}
