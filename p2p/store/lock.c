#include "store/lock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

enum err store_lock(int fd, struct errmsg *em)
{
    char pid[32] = {0};
    ssize_t n;

    if (flock(fd, LOCK_EX | LOCK_NB) == 0)
        return ERR_OK;
    if (errno != EWOULDBLOCK) {
        err_set(em, "lock: %s", strerror(errno));
        return err_from_errno(errno);
    }
    n = pread(fd, pid, sizeof pid - 1, 0);
    pid[n > 0 ? strcspn(pid, "\n") : 0] = '\0';
    err_set(em,
            "in use by process %s; only one process may use a data directory",
            pid[0] != '\0' ? pid : "(unknown)");
    return ERR_BUSY;
}

bool store_lock_sign(int fd)
{
    bool had_owner = pread(fd, &(char){0}, 1, 0) == 1;

    if (ftruncate(fd, 0) == 0)
        (void)!dprintf(fd, "%ld\n", (long)getpid());
    return had_owner;
}

enum err store_check_restore(int dir, struct errmsg *em)
{
    if (faccessat(dir, RESTORE_PENDING, F_OK, 0) != 0)
        return ERR_OK;
    err_set(em, "`firn restore` has not finished in this data directory; run "
                "that command again");
    return ERR_CONFLICT;
}

enum err store_lock_early(const char *path, int *fd, struct errmsg *em)
{
    int dir = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    struct errmsg why = {0};
    enum err e;

    /* Without the file, neither a node nor a restore has used the directory. */
    *fd = dir >= 0 ? openat(dir, "lock", O_RDWR | O_CLOEXEC) : -1;
    if (*fd >= 0 && store_lock(*fd, &why) == ERR_BUSY) {
        err_set(em, "%s", why.text);
        e = ERR_BUSY;
    } else {
        e = dir >= 0 ? store_check_restore(dir, em) : ERR_OK;
    }
    if (dir >= 0)
        close(dir);
    return e;
}
