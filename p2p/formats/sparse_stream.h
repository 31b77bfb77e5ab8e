/* The sparse encoding of a file in an HTTP body. openapi.yaml is the specification.
 *
 * A body is a sequence of records. A record has a header of SPARSE_HEADER bytes: the kind,
 * an offset and a length, both as little-endian 64-bit numbers. DATA and SOURCE are
 * followed by `length` bytes.
 *
 * The parser checks only the framing. Its caller checks which records may appear where.
 *
 * Thread: any; no shared state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define SPARSE_TYPE "application/vnd.firn.sparse"
/* An upload also has this Content-Encoding, so that no recipient takes it for plain content. */
#define SPARSE_CODING "firn-sparse"
/* The end of a response's ETag, which differs from that of the plain content. */
#define SPARSE_ETAG_END ".sparse\""

#define SPARSE_HEADER 17
#define SPARSE_SOURCE_MAX 128 /* bytes of the payload of SOURCE */

enum sparse_kind {
    SPARSE_DATA = 'D',
    SPARSE_ZERO = 'Z', /* with length 0, it only keeps the connection alive */

    /* The other kinds appear only in responses, and COPY also in patches. */

    /* `offset` is the size of the file, and `len` estimates its allocated bytes. */
    SPARSE_BEGIN = 'B',
    /* `offset` is the inode of the node's file. The payload is its device as a
     * little-endian 64-bit number, followed by the path of the node's Unix socket. */
    SPARSE_SOURCE = 'S',
    /* The bytes are at the same offset in that file, or in the base of a patch. */
    SPARSE_COPY = 'C',
    /* `offset` is the checksum (crypto/checksum.h) of the range of the next COPY; `len` is 0. */
    SPARSE_CHECKSUM = 'K',
};

struct sparse_record {
    enum sparse_kind kind;
    uint64_t offset;
    uint64_t len;
    const uint8_t *bytes; /* the payload of DATA and SOURCE; borrowed */
};

/* Write the header of a record. Returns SPARSE_HEADER. */
size_t sparse_put_header(uint8_t *out, enum sparse_kind kind, uint64_t offset,
                         uint64_t len);

/* Encode in place the `len` bytes at `buf + SPARSE_HEADER`, which belong at `offset` in
 * the file. Aligned blocks of zeros become ZERO records. Returns the length of the records
 * at `buf`, which is at most SPARSE_HEADER + len. */
size_t sparse_encode(uint8_t *buf, uint64_t offset, size_t len);

/* A zeroed struct is ready for the first byte. */
struct sparse_parser {
    uint8_t head[SPARSE_HEADER + SPARSE_SOURCE_MAX];
    size_t head_len;
    uint64_t offset, left; /* of the rest of a DATA record */
};

/* Anything but ERR_OK stops the parser with that result. */
typedef enum err sparse_record_fn(const struct sparse_record *r, void *arg);

/* Parse the next bytes of a body. A DATA record is delivered in pieces as it arrives, each
 * with its own offset and length. After an error, the parser must not be used again.
 *   ERR_PROTO  an unknown kind, or a range that ends beyond INT64_MAX */
ERR_RESULT enum err sparse_parse(struct sparse_parser *p, const void *bytes,
                                 size_t len, sparse_record_fn *fn, void *arg);

/* Returns the bytes that remain of the current header or payload; at least 1. Parsing at most
 * this many delivers at most one record. */
uint64_t sparse_wanted(const struct sparse_parser *p);

/* Returns whether the body may end here. */
bool sparse_is_between_records(const struct sparse_parser *p);

/* Returns whether `header`, a value of Content-Type or Accept, begins with SPARSE_TYPE.
 * `header` may be NULL. */
bool sparse_is_type(const char *header);

/* Read the numeric parameter `name` of that media type, as in "TYPE; size=10". Returns
 * false if the parameter is absent, or is not a decimal number of at most INT64_MAX. */
bool sparse_type_number(const char *header, const char *name, uint64_t *out);
/* The same for any media type. */
bool media_type_number(const char *header, const char *name, uint64_t *out);
