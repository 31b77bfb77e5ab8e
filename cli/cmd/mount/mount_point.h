/* Attaching a FUSE session to a directory.
 *
 * Thread: main. */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

#include "base/err.h"
#include "cli/cmd/mount/libfuse.h"

struct mount_point {
    char path[PATH_MAX];          /* absolute */
    struct fuse_session *session; /* owned */
    dev_t device; /* distinguishes this mount from a later one at `path` */
};

/* Check that `dir` can be mounted, and write its absolute path to `out`. If a killed
 * `firn mount` has left its mount there, that mount is detached. The message of an error says
 * what to do. */
ERR_RESULT enum err mount_point_prepare(const char *dir,
                                        char out[static PATH_MAX],
                                        struct errmsg *em);

/* Mount a new read-only session at `point->path`, with a non-blocking descriptor, and set the other
 * fields. If `is_shared`, the permissions of the files decide who may read them; otherwise only
 * this user may. After success, the caller must call mount_point_close(). */
ERR_RESULT enum err mount_point_attach(struct mount_point *point,
                                       bool is_shared,
                                       const struct fuse_lowlevel_ops *ops,
                                       void *arg, struct errmsg *em);

/* Remove the mount from its directory, as `umount -l` does. Returns true if the session must still
 * be served, because an open file, a bind mount or a working directory refers to it. The session
 * exits when the last of them is gone. Returns false if the mount is unused or cannot be removed. */
bool mount_point_detach(struct mount_point *point);

/* Unmount, and free the session. Open files become unreadable. A later mount at the same path is
 * not affected. */
void mount_point_close(struct mount_point *point);
