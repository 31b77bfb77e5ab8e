/* The NBD server: images as read-only block devices on a Unix socket.
 *
 * Thread: the loop. */
#pragma once

#include <stdint.h>

#include "base/err.h"
#include "images/disk.h"

struct nbd;
struct node;

/* Listen on the socket of the setting nbd.listen, which must not be empty. The node and the
 * modules are borrowed. The errors are ERR_NOMEM and those of unix_socket_listen(). */
ERR_RESULT enum err nbd_new(struct node *node,
                            const struct disk_modules *modules,
                            struct nbd **out, struct errmsg *em);

/* Remove the socket and close all connections. Pending requests get no reply, so that a client
 * repeats them when it has reconnected. The call may be repeated. `s` may be NULL. */
void nbd_close(struct nbd *s);

/* Includes nbd_close(), and runs the loop until no call is pending. `s` may be NULL. */
void nbd_free(struct nbd *s);

/* All but `connections` count from nbd_new(). */
struct nbd_stats {
    uint64_t connections; /* open now */
    uint64_t refused;     /* connections beyond nbd.max_connections */
    uint64_t requests;    /* answered without an error */
    uint64_t errors;      /* requests that were answered with an error */
    uint64_t waits;       /* requests that had to wait for peers */
    uint64_t bytes;       /* read by clients, including zeros */
};
/* If `s` is NULL, all values are 0. */
void nbd_get_stats(const struct nbd *s, struct nbd_stats *out);
