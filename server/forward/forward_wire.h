/* The codec of `/firn/http/1`, the protocol by which members of a cluster call each
 * other's REST interface. docs/internals/protocol.md is the specification.
 *
 * A stream carries one call. Each side sends a head, prefixed by its length as a
 * varint, and then the body up to the end of the stream.
 *
 * `/firn/service/1` carries calls of services in the same way, after one more exchange: the
 * caller sends the name of the service and a line feed, and waits for the byte FORWARD_READY.
 * Until then it has sent nothing of the request, so it knows that the call was not delivered.
 *
 * A parsed head points into the input bytes. Unknown fields are ignored, because later
 * versions may add some.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "formats/forward_fields.h"

#define FORWARD_ALPN "/firn/http/1"
#define FORWARD_SERVICE_ALPN "/firn/service/1"
#define FORWARD_READY 0        /* the callee is connected to the service */
#define FORWARD_HEAD_MAX 32768 /* bytes of a head, excluding its length */
#define FORWARD_SIZE_UNKNOWN UINT64_MAX

/* The error codes for aborting a stream or connection. */
enum forward_code {
    FORWARD_OK = 0,        /* the caller cancelled */
    FORWARD_NO_MEMBER = 1, /* the caller is not a member */
    FORWARD_LIMIT = 2,     /* too many concurrent calls */
    FORWARD_PROTO = 3,     /* a malformed head */
    FORWARD_BROKEN = 4,    /* the response was interrupted */
    FORWARD_NO_SERVICE =
        5, /* this node has no REST interface, or is stopping */
    FORWARD_UNKNOWN_SERVICE = 6, /* the name is not registered */
    FORWARD_DEAD_SERVICE = 7, /* the service does not accept the connection */
    FORWARD_DENIED = 8        /* the caller may not call services */
};

struct forward_request {
    struct slice method; /* "GET" */
    struct slice target; /* "/api/v1/blobs?limit=10" */
    struct slice caller; /* the login name at the entry node */
    struct slice scopes; /* the login's scopes: "node:read blobs:read" */
    uint64_t size;       /* of the body, or FORWARD_SIZE_UNKNOWN */
    struct forward_fields fields;
};

struct forward_reply {
    unsigned status; /* 200 to 599 */
    uint64_t
        size; /* as above; for HEAD and 304, the size that GET would return */
    struct forward_fields fields;
};

/* Append a head with its length.
 *   ERR_INVALID  the reader would reject a part of it
 *   ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err forward_write_request(struct buf *out,
                                          const struct forward_request *r);
ERR_RESULT enum err forward_write_reply(struct buf *out,
                                        const struct forward_reply *r);

/* Read a head. `*used` receives its size, including the length prefix.
 *   ERR_AGAIN      more bytes are needed
 *   ERR_TOO_LARGE  the head exceeds FORWARD_HEAD_MAX
 *   ERR_PROTO      the head is malformed */
ERR_RESULT enum err forward_read_request(const uint8_t *bytes, size_t len,
                                         struct forward_request *out,
                                         size_t *used);
ERR_RESULT enum err forward_read_reply(const uint8_t *bytes, size_t len,
                                       struct forward_reply *out, size_t *used);
