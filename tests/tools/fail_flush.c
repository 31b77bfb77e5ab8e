/* For LD_PRELOAD: fsync() fails with ENOSPC for the paths that match a pattern of fnmatch(). The
 * pattern is the target of the symbolic link $FAILING_PATHS, so a test can change it at any time. */
#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

int fsync(int fd)
{
    const char *link = getenv("FAILING_PATHS");
    char name[32], path[PATH_MAX] = "", pattern[PATH_MAX] = "";

    snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
    if (link != NULL && readlink(link, pattern, sizeof pattern - 1) > 0 &&
        readlink(name, path, sizeof path - 1) > 0 &&
        fnmatch(pattern, path, 0) == 0) {
        errno = ENOSPC;
        return -1;
    }
    return (int)syscall(SYS_fsync, fd);
}
