/* The HTTP header fields that a node forwards to another node or to a service. The client
 * applies the same rules, so that it can refuse a field that would be dropped.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"

#define FORWARD_VALUE_MAX 8192 /* bytes of one string in a head */

/* The header fields that have a number; 28 marks a custom field. X(NUMBER, NAME, text) */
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
    X(27, REQUEST_ID, "X-Request-Id")                                          \
    X(29, FIRN_STATUS, "X-Firn-Status")

enum forward_field {
#define FORWARD_FIELD_ENUM(number, name, text) FORWARD_##name = (number),
    FORWARD_FIELD_LIST(FORWARD_FIELD_ENUM)
#undef FORWARD_FIELD_ENUM
};
#define FORWARD_FIELD_END 30 /* one more than the highest */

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
