/* The Unix account at the other end of a TCP connection within this machine.
 *
 * TCP has no SO_PEERCRED, so the kernel's socket diagnostics (sock_diag(7)) are queried for the
 * owner of the client's socket.
 *
 * Thread: any. */
#pragma once

#include "base/err.h"

enum account {
    ACCOUNT_UNKNOWN, /* a closed socket, another network namespace, or an error */
    ACCOUNT_OTHER,
    ACCOUNT_OWN /* root, or the account that runs this node */
};

struct accounts;

/* If the system has no socket diagnostics, logs a warning, and every account is unknown. ERR_NOMEM */
ERR_RESULT enum err accounts_new(struct accounts **out);
void accounts_free(struct accounts *a); /* may be NULL */

/* The account of the client of `fd`, an accepted TCP socket. Does not block. */
enum account accounts_find(struct accounts *a, int fd);
