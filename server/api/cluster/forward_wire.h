/* The codec of `/firn/http/1`, the protocol by which members of a cluster call each
 * other's REST interface. docs/protocol.md is the specification.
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

#define FORWARD_ALPN "/firn/http/1"
#define FORWARD_SERVICE_ALPN "/firn/service/1"
#define FORWARD_READY 0        /* the callee is connected to the service */
#define FORWARD_HEAD_MAX 32768 /* bytes of a head, excluding its length */
#define FORWARD_VALUE_MAX 8192 /* bytes of one string in a head */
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

/* The header fields that have a number. X(NUMBER, NAME, text) */
#define FORWARD_FIELD_LIST(X)                                                  \
    X(1, ACCEPT, "Accept")                                                     \
    X(2, CONTENT_TYPE, "Content-Type")                                         \
    X(3, CONTENT_ENCODING, "Content-Encoding")                                 \
    X(4, CONTENT_RANGE, "Content-Range")                                       \
    X(5, RANGE, "Range")                                                       \
    X(6, IF_RANGE, "If-Range")                                                 \
    X(7, IF_MATCH, "If-Match")                                                 \
    X(8, IF_NONE_MATCH, "If-None-Match")                                       \
    X(9, LAST_EVENT_ID, "Last-Event-ID")                                       \
    X(10, ACCEPT_RANGES, "Accept-Ranges")                                      \
    X(11, ALLOW, "Allow")                                                      \
    X(12, CONTENT_DISPOSITION, "Content-Disposition")                          \
    X(13, ETAG, "ETag")                                                        \
    X(14, LAST_MODIFIED, "Last-Modified")                                      \
    X(15, LINK, "Link")                                                        \
    X(16, LOCATION, "Location")                                                \
    X(17, RETRY_AFTER, "Retry-After")                                          \
    X(18, FIRN_STATE, "X-Firn-State")                                          \
    X(19, FIRN_HELD_BYTES, "X-Firn-Held-Bytes")                                \
    X(20, FIRN_AUTHOR, "X-Firn-Author")                                        \
    X(21, TUS_RESUMABLE, "Tus-Resumable")                                      \
    X(22, TUS_VERSION, "Tus-Version")                                          \
    X(23, UPLOAD_LENGTH, "Upload-Length")                                      \
    X(24, UPLOAD_OFFSET, "Upload-Offset")                                      \
    X(25, UPLOAD_METADATA, "Upload-Metadata")                                  \
    X(26, UPLOAD_EXPIRES, "Upload-Expires")                                    \
    X(27, REQUEST_ID, "X-Request-Id")

enum forward_field {
#define FORWARD_FIELD_ENUM(number, name, text) FORWARD_##name = (number),
    FORWARD_FIELD_LIST(FORWARD_FIELD_ENUM)
#undef FORWARD_FIELD_ENUM
};
#define FORWARD_FIELD_END 28 /* one more than the highest */

/* The name of a field, such as "Accept"; NULL for an unknown number. */
const char *forward_field_name(unsigned field);

/* The field number of a header; 0 if the header is not forwarded. */
unsigned forward_field_number(const char *name, size_t len);

/* Is this one of the numbered fields X-Firn-*? A service neither receives nor sets them. */
bool forward_field_is_firns(unsigned field);

/* A custom field is a header field of an application, such as Idempotency-Key. Only calls of
 * services use them. */
#define FORWARD_CUSTOM_MAX 32     /* fields of one head */
#define FORWARD_CUSTOM_BYTES 4096 /* of all their names and values */

struct forward_custom {
    struct slice name, value;
};

struct forward_fields {
    /* Values, indexed by field number. `ptr` is NULL for an absent field. */
    struct slice at[FORWARD_FIELD_END];
    struct forward_custom custom[FORWARD_CUSTOM_MAX];
    size_t custom_len, custom_bytes;
};

/* Add `field`, whose bytes are borrowed, if it is a custom field, and otherwise ignore it.
 * `connection` is the value of the header Connection, or NULL; the fields that it names are
 * ignored too. Returns false if the field exceeds the limits above. */
bool forward_add_custom(struct forward_fields *f, struct forward_custom field,
                        const char *connection);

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
