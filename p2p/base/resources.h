/* The processors and the memory that this process may use. Each call reads /proc and the files of
 * the control groups, of version 1 or 2. A file that cannot be read sets no limit.
 *
 * Thread: any; no state. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* The number of processors in the affinity mask, or the CPU quota if that is lower. At least 1. */
size_t cpu_limit(void);

/* The bytes of memory of the host, or of the control group if that has less. */
uint64_t memory_limit(void);

/* The lowest limit of a process's control group and its visible ancestors, or UINT64_MAX. `proc` is
 * the folder of the process, such as /proc/self. A quota is rounded up to whole processors. */
uint64_t cgroup_cpus(const char *proc);
uint64_t cgroup_memory_bytes(const char *proc);
