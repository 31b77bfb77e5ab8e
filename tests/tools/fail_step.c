/* For LD_PRELOAD: counts the calls that change or flush a directory. Before the call with the number
 * $KILLED_STEP, the process is killed. The call with the number $FAILING_STEP fails with ENOSPC,
 * and writes a line to standard error. The first call has the number 1.
 *
 * SQLite flushes with fdatasync(), whose calls are counted separately for $KILLED_FLUSH. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool is_step(const char *variable, long step)
{
    const char *text = getenv(variable);

    return text != NULL && strtol(text, NULL, 10) == step;
}

static bool fails(void)
{
    static long step;

    if (is_step("KILLED_STEP", ++step))
        raise(SIGKILL);
    if (!is_step("FAILING_STEP", step))
        return false;
    fputs("a step has failed\n", stderr);
    errno = ENOSPC;
    return true;
}

int renameat(int from, const char *name, int to, const char *new_name)
{
    return fails() ? -1
                   : (int)syscall(SYS_renameat2, from, name, to, new_name, 0);
}

int symlinkat(const char *target, int at, const char *name)
{
    return fails() ? -1 : (int)syscall(SYS_symlinkat, target, at, name);
}

int mkdirat(int at, const char *name, mode_t mode)
{
    return fails() ? -1 : (int)syscall(SYS_mkdirat, at, name, mode);
}

int unlinkat(int at, const char *name, int flags)
{
    return fails() ? -1 : (int)syscall(SYS_unlinkat, at, name, flags);
}

int fsync(int fd)
{
    return fails() ? -1 : (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
    static atomic_long flushes;

    if (is_step("KILLED_FLUSH", ++flushes))
        raise(SIGKILL);
    return (int)syscall(SYS_fdatasync, fd);
}

int syncfs(int fd)
{
    return fails() ? -1 : (int)syscall(SYS_syncfs, fd);
}
