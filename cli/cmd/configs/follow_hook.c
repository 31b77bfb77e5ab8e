/* util/supervisor.h is not used here, because it ends all descendants of a command, and --exec may
 * start a daemon. For the same reason, the end of the shell counts, not the end of its output. */
#include "cli/cmd/configs/follow_hook.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/redact.h"
#include "base/text.h"
#include "cli/client/api.h"
#include "cli/client/signer.h"

enum {
    POLL_MS = 10,
    KILL_AFTER_MS = 2000, /* between SIGTERM and SIGKILL */
    PIPE_SIZE = 65536,    /* so that one read empties the pipe */
    TAIL_SIZE = 4 * HOOK_OUTPUT_SIZE,
};

struct hook_process {
    const struct hook_context *context;
    char variables[3][PATH_MAX + 32];
    char **environment;
    pid_t pid, guard;
    int lifeline; /* the writing end */
    int pipe;     /* -1 after the end of the output */
    int status;
    size_t len;
    char tail[TAIL_SIZE + PIPE_SIZE];
};

/* setenv() would race with the threads that send requests. The signing key is left out, because the
 * command may run published files, and every member can read its output. */
static bool make_environment(struct hook_process *p)
{
    const char *const replaced[] = {p->variables[0], p->variables[1],
                                    p->variables[2], (SIGNER_ENV "=")};
    size_t count = sizeof replaced / sizeof *replaced, len = 0;

    snprintf(p->variables[0], sizeof *p->variables, "FIRN_FOLLOW_NAME=%s",
             p->context->name);
    snprintf(p->variables[1], sizeof *p->variables, "FIRN_FOLLOW_PATH=%s",
             p->context->path);
    snprintf(p->variables[2], sizeof *p->variables,
             "FIRN_FOLLOW_REVISION=%" PRIu64, p->context->revision);
    while (environ[len] != NULL)
        len++;
    p->environment = calloc(len + count, sizeof *p->environment);
    if (p->environment == NULL)
        return false;
    for (len = 0; len < count - 1; len++)
        p->environment[len] = p->variables[len];
    for (char **v = environ; *v != NULL; v++) {
        size_t i = 0;

        while (i < count && strncmp(*v, replaced[i], strcspn(*v, "=") + 1) != 0)
            i++;
        if (i == count)
            p->environment[len++] = *v;
    }
    return true;
}

static bool is_cancelled(const struct hook_process *p)
{
    return interrupt_seen() ||
           (p->context->stop != NULL && atomic_load(p->context->stop));
}

/* The guard is a process that ends the command if the follower is killed. It reads the command's
 * process group from `lifeline`, and then waits for the end of that pipe. */
static _Noreturn void run_guard(int lifeline)
{
    sigset_t all;
    pid_t group;

    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
    setsid();
    /* The guard must hold neither the lock nor the other end of the pipe. */
    dup2(lifeline, STDIN_FILENO);
    closefrom(STDOUT_FILENO);
    if (read(STDIN_FILENO, &group, sizeof group) == sizeof group &&
        read(STDIN_FILENO, &(char){0}, 1) == 0 && kill(-group, SIGTERM) == 0) {
        for (int ms = 0; kill(-group, ms < KILL_AFTER_MS ? 0 : SIGKILL) == 0 &&
                         ms < KILL_AFTER_MS;
             ms += POLL_MS)
            (void)poll(NULL, 0, POLL_MS);
    }
    _exit(0);
}

/* The shell announces itself, so that it never runs without the guard knowing it. */
static _Noreturn void run_shell(const char *command, char **environment,
                                int output, int lifeline)
{
    int input = open("/dev/null", O_RDONLY | O_CLOEXEC);
    pid_t group = setsid();

    for (int sig = 1; sig < NSIG; sig++)
        signal(sig, SIG_DFL);
    if (group > 0 && write(lifeline, &group, sizeof group) == sizeof group &&
        dup2(input, STDIN_FILENO) >= 0 && dup2(output, STDOUT_FILENO) >= 0 &&
        dup2(output, STDERR_FILENO) >= 0)
        execle("/bin/sh", "/bin/sh", "-c", command, (char *)NULL, environment);
    _exit(127);
}

/* Returns false and sets errno on failure. The caller always calls release_process(). */
static bool start_process(struct hook_process *p, const char *command)
{
    int lifeline[2], output[2];

    /* If SIGCHLD were ignored, as a parent may arrange, the exit code would be lost. */
    signal(SIGCHLD, SIG_DFL);
    if (!make_environment(p) || pipe2(lifeline, O_CLOEXEC) != 0)
        return false;
    p->lifeline = lifeline[1];
    p->guard = fork();
    if (p->guard == 0)
        run_guard(lifeline[0]);
    close(lifeline[0]);
    if (p->guard < 0 || pipe2(output, O_CLOEXEC) != 0)
        return false;
    p->pipe = output[0];
    p->pid = fork();
    if (p->pid == 0)
        run_shell(command, p->environment, output[1], p->lifeline);
    close(output[1]);
    return p->pid > 0;
}

/* A daemon that the command has started would die of SIGPIPE once the pipe has no reader. cat(1)
 * therefore discards the output until the daemon closes it, even after the follower has ended. */
static void start_drain(int pipe)
{
    struct pollfd writers = {.fd = pipe};
    pid_t child;

    if (poll(&writers, 1, 0) > 0 && (writers.revents & POLLHUP) != 0)
        return;
    child = fork();
    if (child == 0) {
        /* The second fork leaves the follower no process to wait for. */
        if (setsid() > 0 && fork() == 0 && chdir("/") == 0 &&
            dup2(pipe, STDIN_FILENO) >= 0 &&
            dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDOUT_FILENO) >= 0 &&
            dup2(STDOUT_FILENO, STDERR_FILENO) >= 0) {
            closefrom(STDERR_FILENO + 1);
            execl("/bin/cat", "cat", (char *)NULL);
        }
        _exit(0);
    }
    while (child > 0 && waitpid(child, NULL, 0) < 0 && errno == EINTR)
        continue;
}

/* The guard ends first, so that a daemon that --exec has started keeps running. */
static void release_process(const struct hook_process *p)
{
    if (p->pipe >= 0)
        start_drain(p->pipe);
    if (p->guard > 0 && kill(p->guard, SIGKILL) == 0)
        while (waitpid(p->guard, NULL, 0) < 0 && errno == EINTR)
            continue;
    if (p->lifeline >= 0)
        close(p->lifeline);
    if (p->pipe >= 0)
        close(p->pipe);
    free(p->environment);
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
            (is_interruptible && is_cancelled(p)))
            return false;
        read_output(p, POLL_MS);
    }
    read_output(p, 0);
    return true;
}

static void end_group(struct hook_process *p)
{
    bool has_ended;

    /* A shell that has only just been forked has no group yet. */
    if (kill(-p->pid, SIGTERM) != 0)
        kill(p->pid, SIGKILL);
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
    return is_cancelled(p) ? ERR_CANCELLED : ERR_CONFLICT;
}

enum err hook_run(const struct hook *h, const struct hook_context *context,
                  char output[static HOOK_OUTPUT_SIZE], struct errmsg *em)
{
    struct hook_process p = {.context = context, .pipe = -1, .lifeline = -1};
    enum err e = ERR_IO;

    output[0] = '\0';
    if (h->command == NULL || *h->command == '\0')
        return ERR_OK;
    if (start_process(&p, h->command))
        e = finish_hook(h, &p, em);
    else
        err_set(em, "%s cannot be started: %s", h->option, strerror(errno));
    release_process(&p);
    copy_tail(&p, output);
    return e;
}
