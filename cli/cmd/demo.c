/* firn demo: three temporary nodes on this machine, with sample files, shared
 * settings and traffic. */
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/rng.h"
#include "cli/commands.h"
#include "cli/util/cli.h"

#define NODES 3
#define READY_MAX 4096 /* maximum length of firnd's ready line */
#define ROUND_S 12
#define ROUND_BYTES (24u << 20)
#define ROUND_BPS (3u << 20) /* a transfer takes eight seconds */

static const char *const names[NODES] = {"attic", "cellar", "garage"};

struct demo_node {
    pid_t pid; /* 0: not started */
    char url[64];
    char peer[256]; /* "id@ip:port" */
    struct cli cli;
};

struct demo {
    char dir[PATH_MAX];     /* "": not created */
    char program[PATH_MAX]; /* path of firnd */
    struct demo_node nodes[NODES];
    char last[80]; /* hash of the previous round's file, or "" */
};

/* ---- sample files ---- */

/* A request body of random bytes. */
struct sample {
    uint64_t left;
};

static enum err read_sample(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct sample *s = arg;

    *len_out = cap < s->left ? cap : (size_t)s->left;
    rng_bytes(out, *len_out);
    s->left -= *len_out;
    return ERR_OK;
}

/* `hash` may be NULL. */
static enum err add_file(struct demo_node *n, const char *name, uint64_t size,
                         char *hash, size_t hash_size, struct errmsg *em)
{
    struct sample s = {size};
    struct http_request rq = {
        .method = "PUT", .read = read_sample, .size = size, .arg = &s};
    struct http_reply reply = {0};
    json_t *v = NULL;
    struct path p;
    enum err e;

    path_start(&p, "/api/v1/blobs");
    path_query(&p, "name", name);
    rq.path = path_text(&p);
    e = http_send(n->cli.http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    if (e == ERR_OK)
        e = api_parse(&reply, &v, em);
    if (e == ERR_OK && hash != NULL)
        snprintf(hash, hash_size, "%s", api_str(v, "hash"));
    json_decref(v);
    http_reply_clear(&reply);
    path_clear(&p);
    return e;
}

static enum err set_value(struct demo_node *n, const char *key, json_t *value,
                          struct errmsg *em)
{
    struct path p;
    enum err e;

    path_start(&p, "/api/v1/docs/cluster-config/entries/");
    path_fixed(&p, key);
    e = api_call(&n->cli, "PUT", path_text(&p), value, NULL, em);
    path_clear(&p);
    json_decref(value);
    return e;
}

static enum err add_samples(struct demo *d, struct errmsg *em)
{
    static const struct {
        int node;
        const char *name;
        uint64_t size;
    } files[] = {{0, "disk.img", 48u << 20},
                 {0, "photos.img", 9u << 20},
                 {1, "backup.img", 31u << 20},
                 {2, "model.bin", 17u << 20}};
    enum err e = ERR_OK;

    for (size_t i = 0; i < sizeof files / sizeof *files && e == ERR_OK; i++)
        e = add_file(&d->nodes[files[i].node], files[i].name, files[i].size,
                     NULL, 0, em);
    if (e == ERR_OK)
        e = set_value(&d->nodes[0], "dns/servers",
                      json_pack("[s, s]", "192.0.2.1", "192.0.2.2"), em);
    if (e == ERR_OK)
        e = set_value(&d->nodes[1], "backup",
                      json_pack("{s:s, s:i}", "at", "03:00", "keep_days", 14),
                      em);
    return e;
}

/* ---- traffic ---- */

/* Delete the previous round's file, add a new one on one node, and let the
 * other nodes fetch it. */
static enum err run_round(struct demo *d, unsigned round, struct errmsg *em)
{
    struct demo_node *from = &d->nodes[round % NODES];
    char hash[80], name[32];
    enum err e;

    for (int i = 0; i < NODES && d->last[0] != '\0'; i++)
        (void)!thing_call(&d->nodes[i].cli,
                          &(struct thing){.method = "DELETE",
                                          .prefix = "/api/v1/blobs/",
                                          .name = d->last,
                                          .query = "?force=true"},
                          NULL, NULL, em);
    snprintf(name, sizeof name, "traffic-%u.img", round + 1);
    e = add_file(from, name, ROUND_BYTES, hash, sizeof hash, em);
    for (int i = 0; i < NODES && e == ERR_OK; i++) {
        json_t *rq =
            json_pack("{s:s, s:[s], s:i, s:s}", "hash", hash, "peers",
                      from->peer, "max_bps", (int)ROUND_BPS, "keep", "cache");

        if (&d->nodes[i] != from)
            e = api_call(&d->nodes[i].cli, "POST", "/api/v1/transfers", rq,
                         NULL, em);
        json_decref(rq);
    }
    if (e == ERR_OK)
        snprintf(d->last, sizeof d->last, "%s", hash);
    return e;
}

/* Run rounds until Ctrl-C. Failures are ignored, because the user is free to
 * stop p2p, set a password or delete a file. */
static void run_traffic(struct demo *d)
{
    for (unsigned round = 0; !interrupt_seen(); round++) {
        struct errmsg em = {0};

        (void)!run_round(d, round, &em);
        for (int s = 0; s < ROUND_S && !interrupt_seen(); s++)
            nanosleep(&(struct timespec){.tv_sec = 1}, NULL);
    }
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

/* Runs in the child process. The environment is cleared, so that the settings
 * of another node do not apply. */
static _Noreturn void become_node(const struct demo *d, int n, int out)
{
    char dir[PATH_MAX + 32], name[64], path[PATH_MAX];

    prctl(PR_SET_PDEATHSIG, SIGTERM);
    setpgid(0, 0); /* only the parent receives Ctrl-C */
    dup2(out, STDOUT_FILENO);
    snprintf(dir, sizeof dir, "--data_dir=%s/%s", d->dir, names[n]);
    snprintf(name, sizeof name, "--node.name=%s", names[n]);
    snprintf(path, sizeof path, "%s",
             getenv("PATH") != NULL ? getenv("PATH") : "/usr/bin");
    if (clearenv() == 0 && setenv("PATH", path, 1) == 0 &&
        setenv("FIRN_CLUSTER_SECRET", d->dir, 1) == 0)
        execlp(d->program, "firnd", "--config=/dev/null", dir, name,
               "--http.listen=127.0.0.1:0", "--p2p.listen=127.0.0.1:0",
               "--discovery.mdns.enabled=false",
               "--discovery.lan.enabled=false", "--log.level=error",
               "--print-ready", NULL);
    fprintf(stderr, "firn: %s: %s\n", d->program, strerror(errno));
    _exit(127);
}

static enum err read_ready(struct demo_node *n, int in, struct errmsg *em)
{
    char line[READY_MAX];
    size_t len = 0;
    ssize_t got = 1;
    json_t *v;

    while (got > 0 && len < sizeof line && memchr(line, '\n', len) == NULL) {
        got = read(in, line + len, sizeof line - len);
        if (got > 0)
            len += (size_t)got;
    }
    v = json_loadb(line, len, JSON_DISABLE_EOF_CHECK, NULL);
    if (v == NULL) {
        err_set(em, "firnd did not start");
        return interrupt_seen() ? ERR_CANCELLED : ERR_INTERNAL;
    }
    snprintf(n->url, sizeof n->url, "http://%s", api_str(v, "http"));
    snprintf(n->peer, sizeof n->peer, "%s@%s", api_str(v, "id"),
             json_string_value(json_array_get(json_object_get(v, "p2p"), 0)));
    json_decref(v);
    return http_new(n->url, &n->cli.http, em);
}

static enum err start_node(struct demo *d, int n, struct errmsg *em)
{
    int ends[2];
    enum err e;

    if (pipe2(ends, O_CLOEXEC) != 0)
        return ERR_LIMIT;
    fflush(NULL);
    d->nodes[n].pid = fork();
    if (d->nodes[n].pid == 0)
        become_node(d, n, ends[1]);
    close(ends[1]);
    e = d->nodes[n].pid > 0 ? read_ready(&d->nodes[n], ends[0], em) : ERR_LIMIT;
    close(ends[0]);
    return e;
}

static enum err start_demo(struct demo *d, const struct cli *c,
                           struct errmsg *em)
{
    const char *tmp = getenv("TMPDIR");
    enum err e = ERR_OK;

    find_program(d->program);
    snprintf(d->dir, sizeof d->dir, "%s/firn-demo.XXXXXX",
             tmp != NULL && tmp[0] == '/' ? tmp : "/tmp");
    if (mkdtemp(d->dir) == NULL) {
        err_set(em, "%s: %s", d->dir, strerror(errno));
        d->dir[0] = '\0';
        return ERR_IO;
    }
    for (int i = 0; i < NODES && e == ERR_OK; i++) {
        d->nodes[i].cli = (struct cli){.json = c->json, .quiet = c->quiet};
        e = start_node(d, i, em);
    }
    for (int i = 1; i < NODES && e == ERR_OK; i++) {
        json_t *rq = json_pack("{s:s}", "address", d->nodes[i].peer);

        e = api_call(&d->nodes[0].cli, "POST", "/api/v1/peers", rq, NULL, em);
        json_decref(rq);
    }
    return e;
}

static int remove_one(const char *path, const struct stat *st, int type,
                      struct FTW *at)
{
    (void)remove(path); /* errors are ignored: the folder is temporary */
    return 0;
}

static void stop_demo(struct demo *d)
{
    for (int i = 0; i < NODES; i++)
        if (d->nodes[i].pid > 0)
            kill(d->nodes[i].pid, SIGTERM);
    for (int i = 0; i < NODES; i++) {
        while (d->nodes[i].pid > 0 && waitpid(d->nodes[i].pid, NULL, 0) < 0 &&
               errno == EINTR)
            continue;
        http_free(d->nodes[i].cli.http);
    }
    if (d->dir[0] != '\0')
        nftw(d->dir, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

/* ---- the command ---- */

static enum err print_start(const struct demo *d, const struct cli *c)
{
    json_t *v;
    enum err e;

    if (!c->json) {
        printf("%s/\n", d->nodes[0].url);
        fflush(stdout);
        cli_note(c,
                 "This is the dashboard of one of three nodes. Ctrl-C stops "
                 "them and deletes their data.\n"
                 "In another shell: firn --url %s status",
                 d->nodes[0].url);
        return ERR_OK;
    }
    v = json_pack("{s:[s, s, s]}", "urls", d->nodes[0].url, d->nodes[1].url,
                  d->nodes[2].url);
    e = cli_print_json(v);
    fflush(stdout);
    json_decref(v);
    return e;
}

static enum err cmd_demo(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct demo *d = calloc(1, sizeof *d);
    enum err e = d != NULL ? ERR_OK : ERR_NOMEM;

    if (e == ERR_OK)
        e = start_demo(d, c, em);
    if (e == ERR_OK)
        e = add_samples(d, em);
    if (e == ERR_OK)
        e = print_start(d, c);
    if (e == ERR_OK)
        run_traffic(d);
    if (d != NULL)
        stop_demo(d);
    free(d);
    return e;
}

/* ---- options and help ---- */

const struct cmd demo_commands[] = {
    {.name = "demo",
     .synopsis = "",
     .summary = "try Firn with three temporary nodes",
     .help =
         "Start three nodes on this machine, with sample files, shared\n"
         "settings and traffic, and print the URL of their dashboard. Ctrl-C\n"
         "stops the nodes and deletes their data (about 250 MB in $TMPDIR or\n"
         "/tmp). A node that is already running on this machine is not\n"
         "affected.",
     .is_local = true,
     .exec = cmd_demo},
    {0},
};
