/* A fast checksum that detects accidental damage, but not tampering. It is part of the sparse
 * encoding (openapi.yaml).
 *
 * Thread: any. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define CHECKSUM_BLOCK 4096u /* bytes */

/* XXH3 with 64 bits. */
uint64_t checksum_hash(const void *bytes, size_t len);

/* The checksum of the first block of `len` bytes, which may be short. */
uint32_t checksum_block(const uint8_t *bytes, size_t len);

/* Extend the checksum of a range, which begins as 0, by that of its next block. */
uint64_t checksum_append(uint64_t range, uint32_t block);

/* The same for all blocks of `len` bytes. */
uint64_t checksum_append_bytes(uint64_t range, const uint8_t *bytes,
                               size_t len);
