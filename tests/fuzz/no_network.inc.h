/* Runs the target in a network namespace that has only a loopback interface, so that no
 * address in an input leads to another host or to a server of this one. If the system allows
 * no namespace, the target runs no input and exits with 77, which CTest reports as skipped. */
#pragma once

#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "fuzz.h"

/* Without the mapping, the process could create no file. */
static inline void map_own_id(const char *path, unsigned id)
{
    char line[32];

    snprintf(line, sizeof line, "%u %u 1", id, id);
    fuzz_write_file(path, (struct slice){(uint8_t *)line, strlen(line)});
}

/* Before main(), because a thread that exists already would stay outside. */
__attribute__((constructor)) static void leave_network(void)
{
    struct ifreq lo = {.ifr_name = "lo", .ifr_flags = IFF_UP};
    unsigned uid = geteuid(), gid = getegid();
    int fd;

    if (unshare(CLONE_NEWNET) != 0) {
        if (unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0) {
            perror("This target needs a network namespace: unshare");
            _exit(77);
        }
        fuzz_write_file("/proc/self/setgroups",
                        (struct slice){(const uint8_t *)"deny", 4});
        map_own_id("/proc/self/uid_map", uid);
        map_own_id("/proc/self/gid_map", gid);
    }
    fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    REQUIRE(fd >= 0 && ioctl(fd, SIOCSIFFLAGS, &lo) == 0);
    close(fd);
}
