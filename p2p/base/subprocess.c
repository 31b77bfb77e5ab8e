#include "base/subprocess.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define POLL_MS 100
/* Bytes of heap and stacks. The stacks of qemu's 64 I/O threads alone count 512 MiB. */
#define CHILD_DATA_MAX ((rlim_t)2 << 30)

bool subprocess_find(const char *name, char out[static PATH_MAX])
{
    const char *dirs = getenv("PATH");

    for (dirs = dirs != NULL ? dirs : "/usr/bin"; *dirs != '\0';) {
        size_t len = strcspn(dirs, ":");

        snprintf(out, PATH_MAX, "%.*s/%s", (int)len, dirs, name);
        if (len > 0 && access(out, X_OK) == 0)
            return true;
        dirs += len + (dirs[len] == ':');
    }
    return false;
}

/* Runs between fork() and exec, so every call is async-signal-safe. */
static _Noreturn void exec_child(struct subprocess *p, pid_t parent)
{
    static char *const no_environment[] = {NULL};
    sigset_t none;

    /* posix_spawn() cannot request this signal. */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
        _exit(127);
    for (int i = 0; i < p->fds_len; i++)
        p->fds[i] = fcntl(p->fds[i], F_DUPFD, p->fds_len);
    for (int i = 0; i < p->fds_len; i++) {
        if (dup2(p->fds[i], i) < 0)
            _exit(127);
    }
    closefrom(p->fds_len);
    setrlimit(RLIMIT_DATA, &(struct rlimit){CHILD_DATA_MAX, CHILD_DATA_MAX});
    if (p->max_file_bytes > 0) {
        signal(SIGXFSZ, SIG_IGN);
        setrlimit(RLIMIT_FSIZE,
                  &(struct rlimit){p->max_file_bytes, p->max_file_bytes});
    }
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    execve(p->argv[0], (char *const *)p->argv, no_environment);
    _exit(127);
}

/* Read the child's standard error until the child closes it. */
static enum err watch_child(struct subprocess *p, int errors)
{
    size_t len = 0;
    enum err e;

    memset(p->errors, 0, sizeof p->errors);
    while ((e = p->poll(p->arg)) == ERR_OK) {
        char bytes[sizeof p->errors];
        ssize_t n;

        if (poll(&(struct pollfd){errors, POLLIN, 0}, 1, POLL_MS) <= 0)
            continue;
        n = read(errors, bytes, sizeof bytes);
        if (n == 0)
            break;
        for (ssize_t i = 0; i < n && len < sizeof p->errors - 1; i++)
            p->errors[len++] = bytes[i];
    }
    return e;
}

enum err subprocess_run(struct subprocess *p)
{
    pid_t parent = getpid(), child;
    int errors[2];
    enum err e;

    assert(p->fds_len > STDERR_FILENO && p->fds_len <= SUBPROCESS_FDS_MAX);
    if (pipe2(errors, O_CLOEXEC) != 0)
        return err_from_errno(errno);
    p->fds[STDERR_FILENO] = errors[1];
    p->status = -1;
    child = fork();
    if (child == 0)
        exec_child(p, parent);
    close(errors[1]);
    e = child > 0 ? watch_child(p, errors[0]) : ERR_LIMIT;
    if (child > 0 && e != ERR_OK)
        kill(child, SIGKILL);
    while (child > 0 && waitpid(child, &p->status, 0) < 0 && errno == EINTR)
        continue;
    close(errors[0]);
    return e;
}
