/* A listening socket that can be closed while its HTTP threads keep running.
 *
 * libmicrohttpd cannot release its own listening socket safely before it stops. An acceptor
 * therefore accepts the connections on a thread of its own, and passes them to a daemon that has
 * no listening socket.
 *
 * Thread: any, one at a time. */
#pragma once

#include <microhttpd.h>

#include "base/err.h"

struct acceptor;

/* Takes over `fd`, also on failure. `mhd` must outlive the acceptor. ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err acceptor_new(int fd, struct MHD_Daemon *mhd,
                                 struct acceptor **out);

/* Close the socket, and wait for the thread. Accepted connections stay open. May be NULL. */
void acceptor_free(struct acceptor *a);
