/* util/supervisor.h is not used here, because it ends all descendants of a command, and --exec may
 * start a daemon. For the same reason, the end of the shell counts, not the end of its output. */
#include "cli/configs/follow_hook.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/redact.h"
#include "base/text.h"
#include "cli/util/cli.h"

enum {
    POLL_MS = 10,
    KILL_AFTER_MS = 2000, /* between SIGTERM and SIGKILL */
    PIPE_SIZE = 65536,    /* so that one read empties the pipe */
    TAIL_SIZE = 4 * HOOK_OUTPUT_SIZE,
};

struct hook_process {
    pid_t pid;
    int pipe; /* -1 after the end of the output */
    int status;
    size_t len;
    char tail[TAIL_SIZE + PIPE_SIZE];
};

/* Returns an error number. */
static int spawn_shell(const char *command, int output, pid_t *pid)
{
    char shell[] = "/bin/sh", flag[] = "-c";
    char *const argv[] = {shell, flag, (char *)(uintptr_t)command, NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attr;
    sigset_t all;
    int errnum;

    /* If SIGCHLD were ignored, as a parent may arrange, the exit code would be lost. */
    signal(SIGCHLD, SIG_DFL);
    sigfillset(&all);
    posix_spawnattr_init(&attr);
    posix_spawnattr_setsigdefault(&attr, &all);
    posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGDEF);
    posix_spawn_file_actions_init(&files);
    errnum = posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null",
                                              O_RDONLY, 0);
    for (int fd = STDOUT_FILENO; errnum == 0 && fd <= STDERR_FILENO; fd++)
        errnum = posix_spawn_file_actions_adddup2(&files, output, fd);
    if (errnum == 0)
        errnum = posix_spawn(pid, shell, &files, &attr, argv, environ);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attr);
    return errnum;
}

static void read_output(struct hook_process *p, int timeout_ms)
{
    struct pollfd readable = {.fd = p->pipe, .events = POLLIN};
    ssize_t n;

    if (poll(&readable, 1, timeout_ms) <= 0)
        return;
    n = read(p->pipe, p->tail + p->len, PIPE_SIZE);
    if (n == 0) {
        close(p->pipe);
        p->pipe = -1;
    }
    p->len += n > 0 ? (size_t)n : 0;
    if (p->len >= TAIL_SIZE) {
        memmove(p->tail, p->tail + p->len - (TAIL_SIZE - 1), TAIL_SIZE - 1);
        p->len = TAIL_SIZE - 1;
    }
}

/* Returns whether the shell has ended. */
static bool await_shell(struct hook_process *p, uint64_t ms,
                        bool is_interruptible)
{
    uint64_t deadline_ms = clock_mono_ms() + ms;

    while (waitpid(p->pid, &p->status, WNOHANG) != p->pid) {
        if (clock_mono_ms() >= deadline_ms ||
            (is_interruptible && interrupt_seen()))
            return false;
        read_output(p, POLL_MS);
    }
    read_output(p, 0);
    return true;
}

static void end_group(struct hook_process *p)
{
    bool has_ended;

    kill(-p->pid, SIGTERM);
    has_ended = await_shell(p, KILL_AFTER_MS, false);
    kill(-p->pid, SIGKILL);
    if (!has_ended)
        (void)await_shell(p, KILL_AFTER_MS, false);
}

/* Credentials are removed before the text is cut, because half of one would not be recognized. */
static void copy_tail(struct hook_process *p, char out[static HOOK_OUTPUT_SIZE])
{
    const char *start = p->tail;
    size_t len;

    for (size_t i = 0; i < p->len; i += len) {
        len = utf8_len(p->tail + i, p->len - i);
        if (len == 0 ||
            (p->tail[i] != '\n' && !utf8_is_text(p->tail + i, len))) {
            len += len == 0;
            memset(p->tail + i, ' ', len);
        }
    }
    while (p->len > 0 && strchr(" \n", p->tail[p->len - 1]) != NULL)
        p->len--;
    p->tail[p->len] = '\0';
    redact(p->tail, sizeof p->tail);
    len = strlen(p->tail);
    if (len >= HOOK_OUTPUT_SIZE)
        start += len - (HOOK_OUTPUT_SIZE - 1);
    while ((*start & 0xc0) == 0x80)
        start++;
    memcpy(out, start, strlen(start) + 1);
}

static enum err finish_hook(const struct hook *h, struct hook_process *p,
                            struct errmsg *em)
{
    if (!await_shell(p, (uint64_t)h->timeout_s * 1000, true)) {
        end_group(p);
        err_set(em, "%s did not end within %u s", h->option, h->timeout_s);
    } else if (!WIFEXITED(p->status)) {
        err_set(em, "%s was ended by signal %d", h->option,
                WTERMSIG(p->status));
    } else if (WEXITSTATUS(p->status) != 0) {
        err_set(em, "%s failed with exit code %d", h->option,
                WEXITSTATUS(p->status));
    } else {
        return ERR_OK;
    }
    return interrupt_seen() ? ERR_CANCELLED : ERR_CONFLICT;
}

enum err hook_run(const struct hook *h, char output[static HOOK_OUTPUT_SIZE],
                  struct errmsg *em)
{
    struct hook_process p = {.pipe = -1};
    int ends[2], errnum;
    enum err e = ERR_IO;

    if (h->command == NULL || *h->command == '\0')
        return ERR_OK;
    if (pipe2(ends, O_CLOEXEC) != 0) {
        errnum = errno;
    } else {
        p.pipe = ends[0];
        errnum = spawn_shell(h->command, ends[1], &p.pid);
        close(ends[1]);
    }
    if (errnum != 0)
        err_set(em, "%s cannot be started: %s", h->option, strerror(errnum));
    else
        e = finish_hook(h, &p, em);
    if (e != ERR_OK)
        copy_tail(&p, output);
    if (p.pipe >= 0)
        close(p.pipe);
    return e;
}
