/* For LD_PRELOAD: prints "evicts INODE OFFSET LENGTH" to standard error for each range that the
 * program removes from the page cache. */
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

int posix_fadvise(int fd, off_t offset, off_t len, int advise)
{
    struct stat st;

    if (advise == POSIX_FADV_DONTNEED && fstat(fd, &st) == 0)
        dprintf(STDERR_FILENO, "evicts %ju %jd %jd\n", (uintmax_t)st.st_ino,
                (intmax_t)offset, (intmax_t)len);
    return syscall(SYS_fadvise64, fd, offset, len, advise) == 0 ? 0 : errno;
}
