/* A listening Unix stream socket that only the owner and the group of its file can open.
 *
 * Thread: any. */
#pragma once

#include <sys/types.h>

#include "base/err.h"

/* Listen at `path`, replacing the socket that a killed process has left behind. `path` must be at
 * least 4 bytes shorter than the system allows. The descriptor is non-blocking. `em` receives the
 * path and the reason.
 *   ERR_BUSY       another process listens there
 *   ERR_EXISTS     the file is not a socket
 *   ERR_NOT_FOUND  the directory is missing
 *   ERR_ACCESS, ERR_LIMIT, ... */
ERR_RESULT enum err unix_socket_listen(const char *path, int *out, ino_t *inode,
                                       struct errmsg *em);

/* Remove the file, unless another process has replaced it. */
void unix_socket_remove(const char *path, ino_t inode);
