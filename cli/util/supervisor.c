/* The supervisor is a subreaper: an orphaned descendant becomes its child, so neither setsid()
 * nor a double fork hides a process from it. It has its own process group and process name, so
 * that a signal for firn's group, or `killall firn`, does not reach it. */
#include "cli/util/supervisor.h"

#include <dirent.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"

#define POLL_NS 20000000L
#define KILL_PAUSE_MS 2
#define KILL_IDLE_ROUNDS 100 /* then what remains belongs to another user */
#define ANCESTORS_MAX 4096   /* reused ids could make a chain circular */
#define CANNOT_EXECUTE 126
#define NOT_FOUND 127

uint64_t supervisor_now_ms(void)
{
    struct timespec t;

    clock_gettime(CLOCK_BOOTTIME, &t);
    return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / CLOCK_NS_PER_MS;
}

static int shell_code(int status)
{
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/* ---- descendants --------------------------------------------------------*/

struct process_stat {
    bool is_zombie;
    pid_t parent, group;
};

/* False: there is no such process. */
static bool read_process(pid_t pid, struct process_stat *out)
{
    char path[32], line[256];
    char *rest;
    size_t len;
    FILE *f;

    snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    f = fopen(path, "re");
    if (f == NULL)
        return false;
    len = fread(line, 1, sizeof line - 1, f);
    fclose(f);
    line[len] = '\0';
    /* "PID (NAME) STATE PARENT GROUP ...", where NAME may contain any byte. */
    rest = strrchr(line, ')');
    if (rest == NULL || strlen(rest) < sizeof ") S 1")
        return false;
    out->is_zombie = rest[2] == 'Z';
    out->parent = (pid_t)strtol(rest + 3, &rest, 10);
    out->group = (pid_t)strtol(rest, NULL, 10);
    return true;
}

static bool is_descendant(struct process_stat p, pid_t self)
{
    for (int i = 0; i < ANCESTORS_MAX && p.parent != self; i++)
        if (!read_process(p.parent, &p))
            return false;
    return p.parent == self;
}

/* NULL: /proc is missing, or has the ids of another PID namespace. */
static DIR *open_processes(void)
{
    char self[16] = "";

    if (readlink("/proc/self", self, sizeof self - 1) < 0 ||
        strtol(self, NULL, 10) != getpid())
        return NULL;
    return opendir("/proc");
}

/* Signal the descendants of this process, except those in the process group `skipped`.
 * False: no living process received the signal. */
static bool signal_descendants(int signum, pid_t skipped)
{
    DIR *dir = open_processes();
    pid_t self = getpid();
    const struct dirent *entry;
    bool is_delivered = false;

    if (dir == NULL)
        return false;
    while ((entry = readdir(dir)) != NULL) {
        pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        struct process_stat p;

        if (pid > 0 && read_process(pid, &p) && p.group != skipped &&
            is_descendant(p, self) && kill(pid, signum) == 0)
            is_delivered |= !p.is_zombie;
    }
    closedir(dir);
    return is_delivered;
}

/* Reap the children that have ended. False: no child remains. */
static bool reap_children(void)
{
    pid_t pid;

    do
        pid = waitpid(-1, NULL, WNOHANG);
    while (pid > 0);
    return pid == 0;
}

/* One round is not enough: a process may fork while /proc is being read. */
static void kill_descendants(void)
{
    for (int idle = 0; reap_children(); (void)poll(NULL, 0, KILL_PAUSE_MS)) {
        idle = signal_descendants(SIGKILL, -1) ? 0 : idle + 1;
        if (idle == KILL_IDLE_ROUNDS) {
            fputs("firn: A process that the command started cannot be ended. "
                  "That process keeps running without the lock.\n",
                  stderr);
            return;
        }
    }
}

/* ---- the supervisor process ---------------------------------------------*/

static _Noreturn void become_command(char *const *argv, pid_t supervisor)
{
    static const int signals[] = {SIGTTOU, SIGINT, SIGTERM, SIGHUP, SIGPIPE};
    sigset_t none;
    int error;

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != supervisor)
        _exit(CANNOT_EXECUTE);
    setpgid(0, 0);
    if (isatty(STDIN_FILENO))
        tcsetpgrp(STDIN_FILENO, getpid());
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        signal(signals[i], SIG_DFL);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    execvp(argv[0], argv);
    error = errno;
    fprintf(stderr, "firn: %s: %s\n", argv[0], strerror(error));
    _exit(error == ENOENT ? NOT_FOUND : CANNOT_EXECUTE);
}

/* The group is signalled as a whole, which also works without /proc. */
static void signal_command(pid_t command, int signum)
{
    if (kill(-command, signum) != 0)
        kill(command, signum);
    (void)signal_descendants(signum, command);
}

/* If firn has ended, nothing renews the lease, so the deadline is now. */
static void receive_deadlines(int socket, struct supervisor_deadlines *d)
{
    struct supervisor_deadlines next;
    ssize_t len;

    while ((len = recv(socket, &next, sizeof next, MSG_DONTWAIT)) > 0)
        *d = next;
    if (len == 0 || errno != EAGAIN)
        d->kill_ms = 0;
}

/* Returns the wait status of the command. All signals are blocked. */
static int watch_command(pid_t command, int socket,
                         struct supervisor_deadlines d)
{
    const struct timespec pause = {.tv_nsec = POLL_NS};
    bool is_terminated = false, is_interrupted = false;
    sigset_t wanted;
    int status, signum;
    pid_t pid;

    sigemptyset(&wanted);
    sigaddset(&wanted, SIGCHLD);
    sigaddset(&wanted, SIGINT);
    sigaddset(&wanted, SIGTERM);
    sigaddset(&wanted, SIGHUP);
    while ((pid = waitpid(-1, &status, WNOHANG)) != command) {
        uint64_t now = supervisor_now_ms();

        receive_deadlines(socket, &d);
        if ((now >= d.term_ms || is_interrupted) && !is_terminated) {
            signal_command(command, SIGTERM);
            is_terminated = true;
        }
        if (now >= d.kill_ms)
            signal_command(command, SIGKILL);
        if (pid > 0)
            continue; /* an orphan; more children may have ended */
        signum = sigtimedwait(&wanted, NULL, &pause);
        is_interrupted |= signum > 0 && signum != SIGCHLD;
    }
    return status;
}

static _Noreturn void supervise(char *const *argv, int socket,
                                struct supervisor_deadlines deadlines)
{
    pid_t self = getpid(), firn_group = getpgrp(), command;
    sigset_t all;
    int status;

    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
    setpgid(0, 0);
    prctl(PR_SET_NAME, "lock-supervisor");
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    command = fork();
    if (command == 0)
        become_command(argv, self);
    if (command < 0) {
        fprintf(stderr, "firn: %s: %s\n", argv[0], strerror(errno));
        _exit(EXIT_FAILURE);
    }
    setpgid(command, command);
    status = watch_command(command, socket, deadlines);
    (void)kill(-command, SIGKILL);
    kill_descendants();
    /* The caller of a killed firn needs its terminal, unless a shell has taken it already. */
    if (tcgetpgrp(STDIN_FILENO) == command)
        tcsetpgrp(STDIN_FILENO, firn_group);
    _exit(shell_code(status));
}

/* ---- firn ---------------------------------------------------------------*/

enum err supervisor_start(struct supervisor *s, char *const *argv,
                          struct supervisor_deadlines deadlines)
{
    int pair[2];
    enum err e;

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
        return err_from_errno(errno);
    /* A process in the background needs this to take the terminal back. */
    signal(SIGTTOU, SIG_IGN);
    /* If SIGCHLD were ignored, as a parent may arrange, exit codes would be lost. */
    signal(SIGCHLD, SIG_DFL);
    /* Children that firn inherited through exec() must not be taken for the command's. */
    s->is_subreaper = !reap_children() && prctl(PR_SET_CHILD_SUBREAPER, 1) == 0;
    fflush(NULL);
    s->pid = fork();
    if (s->pid == 0) {
        close(pair[0]);
        supervise(argv, pair[1], deadlines);
    }
    e = s->pid < 0 ? err_from_errno(errno) : ERR_OK;
    close(pair[1]);
    s->socket = pair[0];
    if (e != ERR_OK)
        close(s->socket);
    return e;
}

void supervisor_set_deadlines(const struct supervisor *s,
                              struct supervisor_deadlines deadlines)
{
    /* If this fails, the previous deadlines apply, and those are within the lease. */
    (void)send(s->socket, &deadlines, sizeof deadlines,
               MSG_DONTWAIT | MSG_NOSIGNAL);
}

bool supervisor_wait(struct supervisor *s, int timeout_ms, int *code)
{
    struct pollfd closed = {.fd = s->socket, .events = POLLIN};
    int status;

    if (poll(&closed, 1, timeout_ms) <= 0 ||
        waitpid(s->pid, &status, 0) != s->pid)
        return false;
    close(s->socket);
    if (WIFSIGNALED(status) && s->is_subreaper)
        kill_descendants();
    if (isatty(STDIN_FILENO))
        tcsetpgrp(STDIN_FILENO, getpgrp());
    *code = shell_code(status);
    return true;
}
