/* Attaching a FUSE session to a directory.
 *
 * Thread: main. */
#pragma once

#include <limits.h>
#include <stdbool.h>

#include "base/err.h"
#include "cli/cmd/mount/libfuse.h"

/* Check that `dir` can be mounted, and write its absolute path to `out`. If a killed
 * `firn mount` has left its mount there, that mount is detached. The message of an error says
 * what to do. */
ERR_RESULT enum err mount_point_prepare(const char *dir,
                                        char out[static PATH_MAX],
                                        struct errmsg *em);

/* Mount a new read-only session at `path`, with a non-blocking descriptor. If `is_shared`, the
 * permissions of the files decide who may read them; otherwise only this user may. The caller ends
 * the session with fuse_session_unmount() and fuse_session_destroy(). */
ERR_RESULT enum err mount_point_attach(const char *path, bool is_shared,
                                       const struct fuse_lowlevel_ops *ops,
                                       void *arg, struct fuse_session **out,
                                       struct errmsg *em);
