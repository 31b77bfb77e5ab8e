/* Messages of `/firn/http/1`, by which members of a cluster call the REST interface of
 * each other: bytes to structs and back. docs/protocol.md, "Calls", is the specification.
 *
 * A stream is one call. Each side sends a head, which is its length as varint and its
 * content, then the body up to the end of the stream.
 *
 * The result of a reader borrows from the bytes read. Unknown fields are ignored, because
 * later versions may have more.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"

#define FORWARD_ALPN "/firn/http/1"
#define FORWARD_HEAD_MAX 32768 /* bytes of a head without its length */
#define FORWARD_VALUE_MAX 8192 /* bytes of a text in it */
#define FORWARD_SIZE_UNKNOWN UINT64_MAX

/* Why a stream or a connection is ended before its time. */
enum forward_code {
    FORWARD_OK = 0,        /* the caller has gone */
    FORWARD_NO_MEMBER = 1, /* the caller is no member of the cluster */
    FORWARD_LIMIT = 2,     /* too many calls at a time */
    FORWARD_PROTO = 3,     /* a malformed head */
    FORWARD_BROKEN = 4,    /* the answer broke off */
    FORWARD_NO_SERVICE =
        5, /* this node has no REST interface, or is stopping */
};

/* The header fields that travel; no others do. X(NUMBER, NAME, text) */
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
    X(20, FIRN_AUTHOR, "X-Firn-Author")

enum forward_field {
#define FORWARD_FIELD_ENUM(number, name, text) FORWARD_##name = (number),
    FORWARD_FIELD_LIST(FORWARD_FIELD_ENUM)
#undef FORWARD_FIELD_ENUM
};
#define FORWARD_FIELD_END 21 /* one more than the highest */

/* "Accept"; NULL: no such field. */
const char *forward_field_name(unsigned field);

/* The field of a header; 0: it does not travel. */
unsigned forward_field_number(const char *name, size_t len);

/* By the number of the field; `ptr` NULL: it is absent. */
struct forward_fields {
    struct slice at[FORWARD_FIELD_END];
};

struct forward_request {
    struct slice method; /* "GET" */
    struct slice target; /* "/api/v1/blobs?limit=10" */
    struct slice caller; /* name of the login at the node that sends this */
    struct slice scopes; /* what it may do: "node:read blobs:read" */
    uint64_t size;       /* of the body, or FORWARD_SIZE_UNKNOWN */
    struct forward_fields fields;
};

struct forward_reply {
    unsigned status; /* 200 to 599 */
    uint64_t
        size; /* the same; after HEAD and with 304, of the body that GET has */
    struct forward_fields fields;
};

/* Append a head with its length.
 *   ERR_INVALID  a part that a reader would refuse
 *   ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err forward_write_request(struct buf *out,
                                          const struct forward_request *r);
ERR_RESULT enum err forward_write_reply(struct buf *out,
                                        const struct forward_reply *r);

/* Read a head; `*used` gets the bytes that it and its length take.
 *   ERR_AGAIN      more bytes are needed
 *   ERR_TOO_LARGE  it has more than FORWARD_HEAD_MAX
 *   ERR_PROTO      it is malformed */
ERR_RESULT enum err forward_read_request(const uint8_t *bytes, size_t len,
                                         struct forward_request *out,
                                         size_t *used);
ERR_RESULT enum err forward_read_reply(const uint8_t *bytes, size_t len,
                                       struct forward_reply *out, size_t *used);
