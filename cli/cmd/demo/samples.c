/* The content of the demo: ordinary commands add it, from files of random bytes. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/rng.h"
#include "cli/cmd/demo/demo.h"

#define KIB UINT64_C(1024)
#define MIB (1024 * KIB)
#define PIECE_BYTES (64 * KIB)

#define PHOTOS 12
#define WEB_FILE "webserver.img"
#define WEB_BYTES (16 * MIB)
#define WEB_DATA_BYTES (14 * MIB)  /* the rest of the disk is a hole */
#define WEB_CHANGE_BYTES (9 * MIB) /* between two versions */

#define RETRY_MS 200
#define STEP_TIMEOUT_MS 30000
#define REST_MS 15000 /* a completed release stays visible this long */

#define RUN(node, ...)                                                         \
    run_step(d, node, (const char *const[]){__VA_ARGS__, NULL}, em)

struct demo_step {
    enum demo_name node;
    const char *args[8];
};

/* ---- local files ---- */

/* Give the file `size` bytes, and overwrite the range [begin, end) with random bytes. */
static enum err write_sample(const char *path, uint64_t size, uint64_t begin,
                             uint64_t end, struct errmsg *em)
{
    static uint8_t piece[PIECE_BYTES];
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    enum err e = fd >= 0 && ftruncate(fd, (off_t)size) == 0
                     ? ERR_OK
                     : err_from_errno(errno);

    while (e == ERR_OK && begin < end) {
        size_t len = end - begin < sizeof piece ? end - begin : sizeof piece;
        ssize_t written;

        rng_bytes(piece, len);
        written = pwrite(fd, piece, len, (off_t)begin);
        if (written < 0)
            e = err_from_errno(errno);
        else
            begin += (uint64_t)written;
    }
    if (fd >= 0)
        close(fd);
    return e == ERR_OK ? e : cli_result(e, em, "write the sample %s", path);
}

static enum err write_samples(struct errmsg *em)
{
    static const char *const folders[] = {"photos", "photos/berlin",
                                          "photos/lisbon"};
    static const struct {
        const char *path;
        uint64_t size, data;
    } files[] = {{WEB_FILE, WEB_BYTES, WEB_DATA_BYTES},
                 {"database.img", 8 * MIB, 3 * MIB},
                 {"disk.img", 4 * MIB, 2 * MIB},
                 {"backup.bin", 3 * MIB, 3 * MIB}};
    enum err e = ERR_OK;

    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++)
        (void)mkdir(folders[i],
                    0755); /* a failure shows when a file is written */
    for (unsigned i = 0; i < PHOTOS && e == ERR_OK; i++) {
        uint64_t size = 100 * KIB + rng_below(300 * KIB);
        char path[64];

        snprintf(path, sizeof path, "%s/photo-%02u.raw", folders[1 + i % 2],
                 i + 1);
        e = write_sample(path, size, 0, size, em);
    }
    for (size_t i = 0; i < sizeof files / sizeof *files && e == ERR_OK; i++)
        e = write_sample(files[i].path, files[i].size, 0, files[i].data, em);
    return e;
}

/* ---- commands ---- */

/* A command can fail while the new cluster elects its leader and promotes its voters. */
static enum err run_step(struct demo *d, enum demo_name node,
                         const char *const *args, struct errmsg *em)
{
    uint64_t deadline_ms = clock_mono_ms() + STEP_TIMEOUT_MS;
    enum err e;

    do
        e = demo_run(&d->nodes[node], args, em);
    while (e == ERR_REFUSED && clock_mono_ms() < deadline_ms &&
           demo_sleep(RETRY_MS));
    return e;
}

static enum err run_steps(struct demo *d, const struct demo_step *step,
                          struct errmsg *em)
{
    enum err e = ERR_OK;

    for (; step->args[0] != NULL && e == ERR_OK; step++)
        e = run_step(d, step->node, step->args, em);
    return e;
}

/* ---- releases ---- */

/* Add the next version, of which the nodes need only the changed part. Birch adds it, so that the
 * dashboard of atlas shows a download. */
static enum err add_version(struct demo *d, struct errmsg *em)
{
    enum err e = write_sample(WEB_FILE, WEB_BYTES, 0, WEB_CHANGE_BYTES, em);

    snprintf(d->version, sizeof d->version, "webserver:1.%u",
             ++d->versions_added);
    if (e == ERR_OK)
        e = RUN(BIRCH, "images", "add", d->version, WEB_FILE, "--os=linux",
                "--arch=amd64", "--copies=2",
                "--description=Sample data; it does not boot");
    return e;
}

/* Keep the disk usage bounded. Versions that have a channel stay. */
static void delete_old_versions(struct demo *d)
{
    const char *const keep[] = {"images", "keep", "webserver", "--last=2",
                                NULL};
    struct errmsg ignored;

    for (int i = 0; i < DEMO_NODES; i++)
        (void)!demo_run(&d->nodes[i], (const char *const[]){"prune", NULL},
                        &ignored);
    (void)!demo_run(&d->nodes[ATLAS], keep, &ignored);
}

/* Failures are ignored, because the user is free to remove a node or delete the image. */
void demo_roll_out(struct demo *d)
{
    const char *const promote[] = {"images", "promote",   d->version,
                                   "stable", "--preload", NULL};
    struct errmsg ignored;

    while (!interrupt_seen()) {
        (void)!demo_run(&d->nodes[BIRCH], promote, &ignored);
        if (!demo_sleep(REST_MS))
            break;
        delete_old_versions(d);
        (void)!add_version(d, &ignored);
    }
}

/* ---- the content ---- */

static const struct demo_step content[] = {
    {ATLAS,
     {"images", "add", "database:16.2", "database.img", "--os=linux",
      "--arch=amd64", "--description=Sample data; it does not boot"}},
    {ATLAS, {"images", "copies", "database:16.2", "2", "--spread=site"}},
    {ATLAS, {"images", "promote", "database:16.2", "stable"}},
    {ATLAS, {"images", "rollout", "webserver:stable", "--all"}},
    {ATLAS, {"send", "photos"}},
    {ATLAS, {"add", "disk.img"}},
    {BIRCH, {"add", "backup.bin"}},
    {ATLAS, {"kv", "set", "app/maintenance", "off"}},
    {ATLAS, {"kv", "set", "app/workers", "8"}},
    {ATLAS, {"kv", "set", "db/primary", "cedar"}},
    {ATLAS,
     {"docs", "set", "cluster-config", "dns/servers",
      "[\"192.0.2.1\", \"192.0.2.2\"]"}},
    {ATLAS,
     {"docs", "set", "cluster-config", "backup",
      "{\"at\": \"03:00\", \"keep_days\": 14}"}},
    {ATLAS, {"token", "new", "prometheus", "--scope=metrics:read"}},
    {0},
};

/* A release takes about two minutes. Rollouts have the priority low, so the user's own
 * downloads are not limited. */
static const struct demo_step limits[] = {
    {ATLAS, {"limits", "--priority=low", "--download=100kB/s"}},
    {CEDAR, {"limits", "--priority=low", "--download=100kB/s"}},
    {ELM, {"limits", "--priority=low", "--download=120kB/s"}},
    {GROVE, {"limits", "--priority=low", "--download=100kB/s"}},
    {HAZEL, {"limits", "--priority=low", "--download=140kB/s"}},
    {LARCH, {"limits", "--priority=low", "--download=150kB/s"}},
    {MAPLE, {"limits", "--priority=low", "--download=130kB/s"}},
    {OAK, {"limits", "--priority=low", "--download=110kB/s"}},
    {0},
};

/* These commands run until the demo ends. */
static const struct demo_step background[] = {
    {CEDAR, {"kv", "lock", "nightly-backup", "--", "sleep", "1000000"}},
    {LARCH, {"follow", "nginx", "larch-conf.d"}},
    {MAPLE, {"follow", "nginx", "maple-conf.d"}},
    {ELM, {"follow", "nginx", "elm-conf.d"}},
    {0},
};

static enum err publish_site(struct demo *d, unsigned port, const char *message,
                             struct errmsg *em)
{
    FILE *file;

    (void)mkdir("conf.d", 0755); /* a failure shows when the file is written */
    file = fopen("conf.d/site.conf", "we");
    if (file != NULL)
        fprintf(file, "server {\n    listen %u;\n}\n", port);
    if (file == NULL || fclose(file) != 0)
        return cli_result(err_from_errno(errno), em, "write a sample");
    return RUN(ATLAS, "publish", "nginx", "conf.d", "--message", message);
}

static enum err add_service(struct demo *d, struct errmsg *em)
{
    unsigned port = 0;
    enum err e = demo_start_service(d, &port, em);
    char address[32];

    snprintf(address, sizeof address, "http://127.0.0.1:%u", port);
    if (e == ERR_OK)
        e = RUN(ATLAS, "services", "register", "hello", address);
    return e == ERR_OK ? RUN(CEDAR, "services", "register", "hello", address)
                       : e;
}

enum err demo_add_samples(struct demo *d, struct errmsg *em)
{
    enum err e = write_samples(em);

    if (e == ERR_OK)
        e = add_version(d, em);
    if (e == ERR_OK)
        e = run_steps(d, content, em);
    if (e == ERR_OK)
        e = publish_site(d, 8080, "Add the site", em);
    if (e == ERR_OK)
        e = publish_site(d, 80, "Use the standard port", em);
    if (e == ERR_OK)
        e = add_service(d, em);
    /* The first version arrives before the limits apply. */
    if (e == ERR_OK)
        e = RUN(BIRCH, "images", "promote", d->version, "stable", "--preload",
                "--timeout=2m");
    if (e == ERR_OK)
        e = run_steps(d, limits, em);
    if (e != ERR_OK)
        return e;
    for (const struct demo_step *s = background; s->args[0] != NULL; s++)
        demo_add_child(d, demo_spawn(&d->nodes[s->node], s->args, -1));
    return add_version(d, em);
}
