/* The processes of the demo: its nodes, and the commands that fill them. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "cli/cmd/demo/demo.h"

#define READY_MAX 4096 /* maximum length of firnd's ready line */
#define ARGS_MAX 16
#define NBD_DIR_MAX 90 /* the path of a Unix socket has at most 107 bytes */

static const struct {
    const char *name, *labels;
} plan[DEMO_NODES] = {
    [ATLAS] = {"atlas", "site=berlin,rack=a"},
    [BIRCH] = {"birch", "site=berlin,rack=b"},
    [CEDAR] = {"cedar", "site=lisbon,rack=a"},
    [ELM] = {"elm", "site=lisbon,rack=a"},
    [GROVE] = {"grove", "site=lisbon,rack=b"},
    [HAZEL] = {"hazel", "site=lisbon,rack=b"},
    [LARCH] = {"larch", "site=berlin,rack=a"},
    [MAPLE] = {"maple", "site=berlin,rack=a"},
    [OAK] = {"oak", "site=berlin,rack=b"},
};

bool demo_sleep(unsigned ms)
{
    if (!interrupt_seen())
        nanosleep(&(struct timespec){.tv_sec = ms / 1000,
                                     .tv_nsec = ms % 1000 * 1000000L},
                  NULL);
    return !interrupt_seen();
}

bool demo_isolate_child(void)
{
    char path[PATH_MAX];

    prctl(PR_SET_PDEATHSIG, SIGTERM);
    setpgid(0, 0); /* only the parent receives Ctrl-C */
    snprintf(path, sizeof path, "%s",
             getenv("PATH") != NULL ? getenv("PATH") : "/usr/bin");
    return clearenv() == 0 && setenv("PATH", path, 1) == 0;
}

static void wait_for_exit(pid_t pid)
{
    while (pid > 0 && waitpid(pid, NULL, 0) < 0 && errno == EINTR)
        continue;
}

void demo_add_child(struct demo *d, pid_t pid)
{
    assert(d->children_len < DEMO_CHILDREN_MAX);
    if (pid > 0)
        d->children[d->children_len++] = pid;
}

/* ---- commands ---- */

pid_t demo_spawn(const struct demo_node *n, const char *const *args, int errors)
{
    const char *argv[ARGS_MAX + 2] = {"firn"};
    pid_t pid;
    int null;

    for (size_t i = 0; i < ARGS_MAX && args[i] != NULL; i++)
        argv[i + 1] = args[i];
    fflush(NULL);
    pid = fork();
    if (pid != 0)
        return pid;
    null = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (null >= 0 && dup2(null, STDIN_FILENO) >= 0 &&
        dup2(null, STDOUT_FILENO) >= 0 &&
        dup2(errors >= 0 ? errors : null, STDERR_FILENO) >= 0 &&
        demo_isolate_child() && setenv("FIRN_URL", n->url, 1) == 0 &&
        setenv("FIRN_DATA_DIR", n->data_dir, 1) == 0)
        execv("/proc/self/exe", (char *const *)argv);
    _exit(127);
}

enum err demo_run(const struct demo_node *n, const char *const *args,
                  struct errmsg *em)
{
    int errors = memfd_create("errors", MFD_CLOEXEC), status = -1;
    pid_t pid = errors >= 0 ? demo_spawn(n, args, errors) : -1;
    char text[ERRMSG_MAX / 2] = "";

    while (pid > 0 && !interrupt_seen() && waitpid(pid, &status, 0) < 0 &&
           errno == EINTR)
        continue;
    if (pid > 0 && status == -1) {
        kill(pid, SIGKILL);
        wait_for_exit(pid);
    }
    if (errors >= 0) {
        (void)!pread(errors, text, sizeof text - 1, 0);
        close(errors);
    }
    if (interrupt_seen())
        return ERR_CANCELLED;
    if (status == 0)
        return ERR_OK;
    err_set(em, "The demo could not run `firn %s`.\n%.*s", args[0],
            (int)strcspn(text, "\n"), text);
    return ERR_REFUSED;
}

/* ---- nodes ---- */

/* Use the firnd in this program's directory, or else the one in PATH. */
static void find_program(char out[static PATH_MAX])
{
    char self[PATH_MAX];
    ssize_t len = readlink("/proc/self/exe", self, sizeof self - 1);
    char *slash;

    self[len > 0 ? len : 0] = '\0';
    slash = strrchr(self, '/');
    if (slash != NULL)
        *slash = '\0';
    if (slash == NULL ||
        snprintf(out, PATH_MAX, "%s/firnd", self) >= PATH_MAX ||
        access(out, X_OK) != 0)
        snprintf(out, PATH_MAX, "firnd");
}

/* Runs in the child process. */
static _Noreturn void become_node(const struct demo *d, int n, int out)
{
    char dir[PATH_MAX + 64], name[64], labels[64];
    char nbd[PATH_MAX + 64] = "--nbd.listen=";

    dup2(out, STDOUT_FILENO);
    snprintf(dir, sizeof dir, "--data_dir=%s", d->nodes[n].data_dir);
    snprintf(name, sizeof name, "--node.name=%s", plan[n].name);
    snprintf(labels, sizeof labels, "--node.labels=%s", plan[n].labels);
    if (strlen(d->dir) <= NBD_DIR_MAX)
        snprintf(nbd, sizeof nbd, "--nbd.listen=unix:%s/%s.nbd", d->dir,
                 plan[n].name);
    if (demo_isolate_child())
        execlp(d->program, "firnd", "--config=/dev/null", dir, name, labels,
               nbd, "--http.listen=127.0.0.1:0", "--http.local_forwarding=true",
               "--p2p.listen=127.0.0.1:0", "--discovery.mdns.enabled=false",
               "--discovery.lan.enabled=false", "--http.drain_timeout=1s",
               "--print-ready", NULL);
    fprintf(stderr, "%s: %s\n", d->program, strerror(errno));
    _exit(127);
}

/* The node writes its log to the file NAME.log. If the node does not start, the last line
 * says why. */
static void explain_start(int log, struct errmsg *em)
{
    char text[ERRMSG_MAX / 2] = "";
    off_t end = lseek(log, 0, SEEK_END) - 1; /* without the last newline */
    off_t len = end < (off_t)sizeof text ? end : (off_t)sizeof text - 1;
    const char *line;

    if (len > 0)
        (void)!pread(log, text, (size_t)len, end - len);
    line = strrchr(text, '\n');
    err_set(em, "firnd did not start.\n%s", line != NULL ? line + 1 : text);
}

static enum err read_ready(struct demo_node *n, int in, struct errmsg *em)
{
    char line[READY_MAX];
    size_t len = 0;
    ssize_t got = 1;
    json_auto_t *v = NULL;

    while (got > 0 && len < sizeof line && memchr(line, '\n', len) == NULL) {
        got = read(in, line + len, sizeof line - len);
        if (got > 0)
            len += (size_t)got;
    }
    v = json_loadb(line, len, JSON_DISABLE_EOF_CHECK, NULL);
    if (v == NULL)
        return interrupt_seen() ? ERR_CANCELLED : ERR_INTERNAL;
    snprintf(n->url, sizeof n->url, "http://%s", api_str(v, "http"));
    /* login_find() then chooses the owner token, which outlasts a password that the user sets. */
    unsetenv("FIRN_TOKEN");
    unsetenv("FIRN_TOKEN_FILE");
    setenv("FIRN_DATA_DIR", n->data_dir, 1);
    return http_new(n->url, &n->cli.http, em);
}

static enum err start_node(struct demo *d, int n, struct errmsg *em)
{
    struct demo_node *node = &d->nodes[n];
    char path[32], data_dir[sizeof node->data_dir];
    int ends[2], log;
    enum err e;

    /* gcc cannot tell that two members of `d` do not overlap (-Wrestrict). */
    snprintf(data_dir, sizeof data_dir, "%s/%s", d->dir, plan[n].name);
    memcpy(node->data_dir, data_dir, sizeof data_dir);
    snprintf(path, sizeof path, "%s.log", plan[n].name);
    log = open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (log < 0)
        return err_from_errno(errno);
    if (pipe2(ends, O_CLOEXEC) != 0) {
        close(log);
        return ERR_LIMIT;
    }
    fflush(NULL);
    node->pid = fork();
    if (node->pid == 0) {
        dup2(log, STDERR_FILENO);
        become_node(d, n, ends[1]);
    }
    close(ends[1]);
    e = node->pid > 0 ? read_ready(node, ends[0], em) : ERR_LIMIT;
    if (e == ERR_INTERNAL)
        explain_start(log, em);
    close(ends[0]);
    close(log);
    return e;
}

static enum err join_cluster(struct demo *d, int n, struct errmsg *em)
{
    json_auto_t *terms = json_pack("{s:b}", "consumer", n >= DEMO_FULL_MEMBERS);
    json_auto_t *invitation = NULL, *body = NULL;
    enum err e =
        api_call(&d->nodes[ATLAS].cli, "POST", "/api/v1/cluster/invitations",
                 terms, &invitation, em);

    body = json_pack("{s:s}", "code", api_str(invitation, "code"));
    if (e == ERR_OK)
        e = api_call(&d->nodes[n].cli, "POST", "/api/v1/cluster/join", body,
                     NULL, em);
    return e;
}

static enum err form_cluster(struct demo *d, struct errmsg *em)
{
    json_auto_t *body = json_pack("{s:s}", "name", "demo");
    enum err e = api_call(&d->nodes[ATLAS].cli, "POST", "/api/v1/cluster", body,
                          NULL, em);

    for (int i = ATLAS + 1; i < DEMO_NODES && e == ERR_OK; i++)
        e = join_cluster(d, i, em);
    return e;
}

enum err demo_start(struct demo *d, struct errmsg *em)
{
    const char *tmp = getenv("TMPDIR");
    enum err e = ERR_OK;

    find_program(d->program);
    snprintf(d->dir, sizeof d->dir, "%s/firn-demo.XXXXXX",
             tmp != NULL && tmp[0] == '/' ? tmp : "/tmp");
    if (mkdtemp(d->dir) == NULL || chdir(d->dir) != 0) {
        err_set(em, "%s: %s", d->dir, strerror(errno));
        d->dir[0] = '\0';
        return ERR_IO;
    }
    for (int i = 0; i < DEMO_NODES && e == ERR_OK; i++)
        e = start_node(d, i, em);
    return e == ERR_OK ? form_cluster(d, em) : e;
}

static int remove_one(const char *path, const struct stat *st, int type,
                      struct FTW *at)
{
    (void)remove(path); /* errors are ignored: the folder is temporary */
    return 0;
}

void demo_stop(struct demo *d)
{
    for (size_t i = 0; i < d->children_len; i++)
        kill(d->children[i], SIGTERM);
    for (size_t i = 0; i < d->children_len; i++)
        wait_for_exit(d->children[i]);
    for (int i = 0; i < DEMO_NODES; i++)
        if (d->nodes[i].pid > 0)
            kill(d->nodes[i].pid, SIGTERM);
    for (int i = 0; i < DEMO_NODES; i++) {
        wait_for_exit(d->nodes[i].pid);
        http_free(d->nodes[i].cli.http);
    }
    if (d->dir[0] != '\0')
        nftw(d->dir, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}
