/* The WebSockets to iroh relays. The daemon provides them, because p2p/ contains no HTTP.
 *
 * Thread: the loop. No function of a carrier calls back before it returns. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "base/err.h"

struct iroh_socket;

/* Both callbacks may close the socket. */
struct iroh_socket_ops {
    void (*message)(struct slice message, void *arg);
    /* The last callback, which must close the socket. `why` is a sentence that names the host. */
    void (*failed)(const char *why, void *arg);
};

struct iroh_carrier {
    /* Start to connect to a canonical URL. The server sends the first message. ERR_NOMEM, ERR_LIMIT */
    enum err (*open)(const char *url, bool is_home,
                     const struct iroh_socket_ops *ops, void *ops_arg,
                     void *arg, struct iroh_socket **out);
    /* Copy a message for sending. Returns false, and drops it, if more than `unsent_max` bytes are
     * still queued. Only after the first message of the server. */
    bool (*send)(struct iroh_socket *s, struct slice message,
                 size_t unsent_max);
    void (*close)(struct iroh_socket *s); /* no callback follows */
    void *arg;
};
