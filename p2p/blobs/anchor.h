/* Anchors: positions that are chosen by the content before them, so that two nodes choose the
 * same positions in equal data, at whatever offset each has that data.
 *
 * A position is an anchor if the upper `bits` bits of a rolling checksum (a gear hash) of the
 * 64 bytes before it are 0. The key of an anchor is a hash of a longer context.
 *
 * Thread: any; no state. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define ANCHOR_CONTEXT 512 /* bytes before an anchor that make its key */
#define ANCHOR_MIN_BITS 10 /* one anchor per KiB, on average */
#define ANCHOR_MAX_BITS 32

struct anchor_finder {
    uint64_t gear[256];
    uint64_t limit; /* the checksum of an anchor is less */
};

/* `bits` is ANCHOR_MIN_BITS to ANCHOR_MAX_BITS. */
void anchor_finder_init(struct anchor_finder *f, unsigned bits);

/* The first anchor from position `from` to position `len` of `bytes`, both included; 0 if there
 * is none. `from` is at least ANCHOR_CONTEXT. */
size_t anchor_next(const struct anchor_finder *f, const uint8_t *bytes,
                   size_t from, size_t len);

/* The key of the anchor at position `at` of `bytes`. */
uint32_t anchor_key(const uint8_t *bytes, size_t at);
