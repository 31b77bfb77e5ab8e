#include "base/resources.h"

#include <limits.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/minmax.h"

#define CPUS_MAX 8192  /* the most that Linux can be built for */
#define NAME_SIZE 1024 /* the formats below repeat it */

struct cgroup {
    bool is_v2;
    char name[NAME_SIZE];    /* the path within its hierarchy */
    char dir[2 * NAME_SIZE]; /* the path in the file system */
    size_t mount_len;        /* of the mount point, with which `dir` begins */
};

static FILE *open_in(const char *dir, const char *name)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/%s", dir, name);
    return fopen(path, "re");
}

/* Modifies the comma-separated `list`. */
static bool has_item(char *list, const char *item)
{
    while (list != NULL)
        if (strcmp(strsep(&list, ","), item) == 0)
            return true;
    return false;
}

/* A controller belongs to version 2 unless a hierarchy of version 1 has it. */
static bool find_group(const char *proc, const char *controller,
                       struct cgroup *g)
{
    FILE *f = open_in(proc, "cgroup");
    char line[NAME_SIZE], list[NAME_SIZE];
    bool is_v1 = false;

    if (f == NULL)
        return false;
    while (!is_v1 && fgets(line, sizeof line, f) != NULL) {
        is_v1 = sscanf(line, "%*[0-9]:%1023[^:]", list) == 1 &&
                has_item(list, controller);
        (void)sscanf(line, is_v1 ? "%*[^/]%1023[^\n]" : "0::%1023[^\n]",
                     g->name);
    }
    fclose(f);
    g->is_v2 = !is_v1;
    return *g->name != '\0';
}

/* `line` is from mountinfo. In a container, the root of the mount can be the container's group. */
static bool match_mount(const char *line, const char *controller,
                        struct cgroup *g)
{
    char root[NAME_SIZE], point[NAME_SIZE], options[NAME_SIZE], type[16];
    const char *tail = strstr(line, " - ");
    size_t len;

    if (tail == NULL ||
        sscanf(tail, " - %15s %*s %1023s", type, options) != 2 ||
        strcmp(type, g->is_v2 ? "cgroup2" : "cgroup") != 0 ||
        !(g->is_v2 || has_item(options, controller)) ||
        sscanf(line, "%*s %*s %*s %1023s %1023s", root, point) != 2)
        return false;
    len = strcmp(root, "/") == 0 ? 0 : strlen(root);
    if (strncmp(g->name, root, len) != 0 ||
        (g->name[len] != '/' && g->name[len] != '\0'))
        return false;
    g->mount_len = strlen(point);
    memcpy(g->dir, point, g->mount_len);
    memcpy(g->dir + g->mount_len, g->name + len, strlen(g->name + len) + 1);
    return true;
}

static bool find_dir(const char *proc, const char *controller, struct cgroup *g)
{
    FILE *f = open_in(proc, "mountinfo");
    char line[4 * NAME_SIZE];
    bool is_found = false;

    if (f == NULL)
        return false;
    while (!is_found && fgets(line, sizeof line, f) != NULL)
        is_found = match_mount(line, controller, g);
    fclose(f);
    return is_found;
}

/* The number in a column of a group's file. Returns 0 for "max" and -1, which set no limit. */
static uint64_t read_number(const struct cgroup *g, const char *file,
                            unsigned column)
{
    FILE *f = open_in(g->dir, file);
    long long number = 0;
    char word[32];

    if (f == NULL)
        return 0;
    for (unsigned i = 0; i <= column && fscanf(f, "%31s", word) == 1; i++)
        if (i == column)
            number = strtoll(word, NULL, 10);
    fclose(f);
    return number > 0 ? (uint64_t)number : 0;
}

static uint64_t read_cpus(const struct cgroup *g)
{
    uint64_t quota =
        read_number(g, g->is_v2 ? "cpu.max" : "cpu.cfs_quota_us", 0);
    uint64_t period = g->is_v2 ? read_number(g, "cpu.max", 1)
                               : read_number(g, "cpu.cfs_period_us", 0);

    return period > 0 ? (quota + period - 1) / period : 0;
}

static uint64_t read_memory(const struct cgroup *g)
{
    return read_number(g, g->is_v2 ? "memory.max" : "memory.limit_in_bytes", 0);
}

static uint64_t lowest_limit(const char *proc, const char *controller,
                             uint64_t (*read_limit)(const struct cgroup *))
{
    uint64_t lowest = UINT64_MAX;
    struct cgroup g = {0};

    if (!find_group(proc, controller, &g) || !find_dir(proc, controller, &g))
        return lowest;
    for (;;) {
        uint64_t limit = read_limit(&g);
        char *slash = strrchr(g.dir + g.mount_len, '/');

        if (limit > 0)
            lowest = min_u64(lowest, limit);
        if (slash == NULL)
            return lowest;
        *slash = '\0';
    }
}

uint64_t cgroup_cpus(const char *proc)
{
    return lowest_limit(proc, "cpu", read_cpus);
}

uint64_t cgroup_memory_bytes(const char *proc)
{
    return lowest_limit(proc, "memory", read_memory);
}

size_t cpu_limit(void)
{
    cpu_set_t mask[CPUS_MAX / CPU_SETSIZE];
    long cpus = sched_getaffinity(0, sizeof mask, mask) == 0
                    ? CPU_COUNT_S(sizeof mask, mask)
                    : sysconf(_SC_NPROCESSORS_ONLN);

    return min_u64(cpus > 1 ? (uint64_t)cpus : 1, cgroup_cpus("/proc/self"));
}

uint64_t memory_limit(void)
{
    return min_u64((uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)getpagesize(),
                   cgroup_memory_bytes("/proc/self"));
}
