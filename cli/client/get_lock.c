/* The lock is one byte of the directory, at an offset that the hash selects. It leaves no file behind,
 * and unlike flock(), it blocks neither other content nor a command that runs under flock(1). */
#include "cli/client/get_lock.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/util/cli.h"
#include "cli/util/opts.h"

#define RETRY_US 50000

/* A directory allows only shared locks, so a command withdraws if it is not the only holder. */
static bool try_lock(int fd, off_t offset)
{
    struct flock own = {.l_type = F_RDLCK, .l_start = offset, .l_len = 1};
    struct flock other = {.l_type = F_WRLCK, .l_start = offset, .l_len = 1};

    /* A longer range belongs to another program. */
    if (fcntl(fd, F_OFD_SETLK, &own) != 0 ||
        fcntl(fd, F_OFD_GETLK, &other) != 0 || other.l_type == F_UNLCK ||
        other.l_len != 1)
        return true;
    own.l_type = F_UNLCK;
    (void)fcntl(fd, F_OFD_SETLK, &own);
    return false;
}

enum err get_lock_target(const struct cli *c, const struct opts *o,
                         const char *target, const char *hash, int *fd,
                         struct errmsg *em)
{
    uint64_t begin_ms = clock_mono_ms();
    unsigned timeout_s = 0;
    enum err e = opts_seconds(o, "timeout", &timeout_s, em);
    char digits[16];

    snprintf(digits, sizeof digits, "%.15s", hash);
    (void)mkdir(target, 0777);
    *fd = open(target, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    for (bool is_first = true;
         e == ERR_OK && *fd >= 0 && !try_lock(*fd, strtoll(digits, NULL, 16));
         is_first = false) {
        if (is_first)
            cli_note(c, "Waiting for another `firn get` of the same files.");
        if (timeout_s > 0 && (clock_mono_ms() - begin_ms) / 1000 >= timeout_s) {
            err_set(em, "another `firn get` is still writing the same files");
            return ERR_TIMEOUT;
        }
        /* The jitter separates commands that have withdrawn together. */
        usleep((useconds_t)(RETRY_US + clock_mono_ns() % RETRY_US));
        e = interrupt_poll(NULL);
    }
    return e;
}
