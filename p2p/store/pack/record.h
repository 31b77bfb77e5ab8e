/* The format of a pack file: a series of records, one for each blob.
 *
 *     "FirnPck1"  size: u64, little-endian  hash: 32 bytes  content: `size` bytes
 *
 * Each record describes itself, so damage costs only the records that it touches.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/hash.h"

#define PACK_HEADER 48 /* bytes of a record before its content */

struct pack_record {
    struct hash hash;
    size_t offset; /* of the header */
    size_t size;   /* of the content */
};

/* The header of a record. */
void pack_header_write(uint8_t out[static PACK_HEADER], const struct hash *h,
                       size_t size);

/* Reads untrusted bytes, which it borrows. */
struct pack_parser {
    const uint8_t *bytes;
    size_t len, at;
    size_t budget; /* bytes that may still be hashed */
};

void pack_parser_init(struct pack_parser *p, const void *bytes, size_t len);

/* Find the next record whose content matches its hash, and has more than STORE_INLINE_MAX
 * and at most STORE_BATCH_BLOB_MAX bytes. Returns false if there is none. */
bool pack_parser_next(struct pack_parser *p, struct pack_record *out);
