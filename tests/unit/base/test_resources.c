/* The test's folder stands for /proc/self, and also holds the mounted hierarchies. */
#include "base/resources.h"

#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "test.h"

static void put(const char *name, const char *text)
{
    char path[4096];
    FILE *f;

    snprintf(path, sizeof path, "%s/%s", test_dir(), name);
    for (char *at = path + strlen(test_dir()); *at != '\0'; at++) {
        if (*at != '/')
            continue;
        *at = '\0';
        (void)mkdir(path, 0700);
        *at = '/';
    }
    f = fopen(path, "ae");
    CHECK(f != NULL && fprintf(f, "%s\n", text) > 0 && fclose(f) == 0);
}

static void add_mount(const char *root, const char *point, const char *tail)
{
    char line[4096];

    snprintf(line, sizeof line, "37 36 0:33 %s %s/%s rw shared:9 - %s", root,
             test_dir(), point, tail);
    put("mountinfo", line);
}

TEST(resources, the_lowest_limit_among_the_ancestors_applies)
{
    CHECK_EQ_U64(cgroup_cpus(test_dir()), UINT64_MAX);
    put("cgroup", "0::/pods/pod/node");
    add_mount("/", "v2", "cgroup2 cgroup2 rw");
    put("cpu.max", "1 100000"); /* outside the mount */
    put("v2/pods/pod/node/cpu.max", "max 100000");
    put("v2/pods/pod/node/memory.max", "max");
    CHECK_EQ_U64(cgroup_cpus(test_dir()), UINT64_MAX);
    CHECK_EQ_U64(cgroup_memory_bytes(test_dir()), UINT64_MAX);

    put("v2/pods/pod/cpu.max", "125000 50000");
    put("v2/pods/cpu.max", "800000 100000");
    put("v2/pods/memory.max", "4096");
    CHECK_EQ_U64(cgroup_cpus(test_dir()), 3);
    CHECK_EQ_U64(cgroup_memory_bytes(test_dir()), 4096);
}

TEST(resources, the_root_of_a_namespace_can_have_a_quota)
{
    put("cgroup", "0::/");
    add_mount("/", "v2", "cgroup2 cgroup2 rw");
    put("v2/cpu.max", "10000 100000");
    CHECK_EQ_U64(cgroup_cpus(test_dir()), 1);
}

TEST(resources, a_container_of_version_1_mounts_only_its_own_group)
{
    put("cgroup", "3:cpuset:/other\n2:cpuacct,cpu:/docker/ab/node\n0::/");
    add_mount("/", "v2", "cgroup2 cgroup2 rw");
    add_mount("/", "cpuset", "cgroup cgroup rw,cpuset");
    add_mount("/docker/a", "neighbour", "cgroup cgroup rw,cpuacct,cpu");
    add_mount("/docker/ab", "cpu", "cgroup cgroup rw,cpuacct,cpu");
    put("cpu/node/cpu.cfs_quota_us", "-1");
    put("cpu/node/cpu.cfs_period_us", "100000");
    CHECK_EQ_U64(cgroup_cpus(test_dir()), UINT64_MAX);
    put("cpu/cpu.cfs_quota_us", "200000");
    put("cpu/cpu.cfs_period_us", "100000");
    CHECK_EQ_U64(cgroup_cpus(test_dir()), 2);
}

TEST(resources, the_affinity_limits_the_processors)
{
    cpu_set_t one;

    CPU_ZERO(&one);
    CPU_SET((size_t)sched_getcpu(), &one);
    CHECK(sched_setaffinity(0, sizeof one, &one) == 0);
    CHECK_EQ_U64(cpu_limit(), 1);
}
