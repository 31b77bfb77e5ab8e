/* A WebSocket client (RFC 6455) without I/O: the HTTP upgrade, and binary messages by libwslay.
 *
 * Thread: none of its own. */
#pragma once

#include <stddef.h>

#include "base/buf.h"
#include "base/err.h"

struct websocket;

#define WEBSOCKET_OUTPUT_MAX (512u << 10)

/* The strings are borrowed for websocket_new(), and must be valid in an HTTP header. */
struct websocket_config {
    struct slice authority; /* "HOST[:PORT]" */
    const char *path;
    const char *protocols; /* the subprotocols to offer */
    const char *token;     /* a bearer token, or "" */
    size_t message_max;    /* bytes of a received message */
    /* May send, but must not free the client. The message is borrowed. */
    void (*message)(struct slice message, void *arg);
    void *arg;
};

/* The output begins with the upgrade request. ERR_NOMEM; ERR_REFUSED: SHA-1 is disabled. */
ERR_RESULT enum err websocket_new(const struct websocket_config *cfg,
                                  struct websocket **out);
void websocket_free(struct websocket *ws); /* may be NULL */

/* Process bytes of the server. Each error is final, and sets `em` to a predicate whose subject is
 * the server.
 *   ERR_REFUSED  the server does not accept the upgrade; a redirect is not followed
 *   ERR_CLOSED   the server has closed the WebSocket
 *   ERR_PROTO, ERR_TOO_LARGE, ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err websocket_receive(struct websocket *ws, struct slice bytes,
                                      struct errmsg *em);

/* Append a message to the output, after the upgrade. ERR_TOO_LARGE (the output is full), ERR_NOMEM,
 * ERR_CLOSED: the message is dropped. */
ERR_RESULT enum err websocket_send(struct websocket *ws, struct slice message);

/* The bytes for the server. The caller removes those that it has sent. */
struct buf *websocket_output(struct websocket *ws);
