/* Passes a file descriptor over a Unix socket (SCM_RIGHTS).
 *
 * Thread: any. */
#pragma once

#include <stddef.h>
#include <sys/types.h>

/* Send at least one byte together with `fd`, which stays open. The call does not block.
 * The result is that of sendmsg(). */
ssize_t fd_pass_send(int socket, const void *bytes, size_t len, int fd);

/* Receive bytes and at most one descriptor; the kernel discards further ones. The caller
 * closes *fd, which is -1 if none arrived. The result is that of recvmsg(). */
ssize_t fd_pass_receive(int socket, void *out, size_t cap, int *fd);
