/* For LD_PRELOAD: a disk of $DISK_RATE bytes per second, without a page cache. It delays
 * positioned writes, and the loading of mapped files. */
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static void wait_for_disk(ssize_t bytes)
{
    const char *rate = getenv("DISK_RATE");
    struct timespec t;
    double s;

    if (rate == NULL || bytes <= 0)
        return;
    s = (double)bytes / strtod(rate, NULL);
    t.tv_sec = (time_t)s;
    t.tv_nsec = (long)((s - (double)t.tv_sec) * 1e9);
    nanosleep(&t, NULL);
}

ssize_t pwritev(int fd, const struct iovec *iov, int count, off_t offset)
{
    ssize_t n = syscall(SYS_pwritev, fd, iov, count, offset, 0L);

    wait_for_disk(n);
    return n;
}

int madvise(void *addr, size_t len, int advice)
{
    if (advice == MADV_POPULATE_READ)
        wait_for_disk((ssize_t)len);
    return (int)syscall(SYS_madvise, addr, len, advice);
}

int mincore(void *start, size_t len, unsigned char *vec)
{
    size_t page = (size_t)getpagesize();

    (void)start;
    memset(vec, 0, (len + page - 1) / page);
    return 0;
}
