/* Runs an installed program on untrusted input, and waits for it.
 *
 * The child has no environment, only the given descriptors, and a memory limit. It dies with the
 * calling thread.
 *
 * Thread: any that may block. */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

#define SUBPROCESS_FDS_MAX 6

struct subprocess {
    const char *const *argv; /* begins with the result of subprocess_find() */
    /* These become the child's descriptors 0, 1, 2 and so on. The value at index 2 is ignored. */
    int fds[SUBPROCESS_FDS_MAX];
    int fds_len; /* at least 3 */
    uint64_t
        max_file_bytes; /* that the child may write to a file; 0: no limit */
    /* Runs ten times a second. An error kills the child, and is returned. */
    enum err (*poll)(void *arg);
    void *arg;

    int status; /* the result, as of waitpid() */
    char errors
        [1024]; /* the beginning of the child's standard error; untrusted */
};

/* Search PATH for a program. */
bool subprocess_find(const char *name, char out[static PATH_MAX]);

/* ERR_OK means that the child has ended, with any `status`.
 * ERR_LIMIT, and the errors of `poll` */
ERR_RESULT enum err subprocess_run(struct subprocess *p);
