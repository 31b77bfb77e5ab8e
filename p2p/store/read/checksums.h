/* Checksums of groups that were verified against their hash tree.
 *
 * The kernel can load a page from the device again at any time, so each read must check the bytes
 * that it has copied. A checksum is ten times as fast as BLAKE3, and covers 4 KiB instead of a
 * group. Damage passes it with a probability of 2^-32.
 *
 * All handles of a process share one table of 40 MiB, which covers 32 GiB and takes memory only as
 * it fills. New entries replace old ones, so a mismatch only means that the group must be verified.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/tree.h"

#define CHECKSUM_BLOCK 4096u
#define CHECKSUMS_PER_GROUP (TREE_GROUP / CHECKSUM_BLOCK)

struct blob;

struct group_checksums {
    uint32_t blocks[CHECKSUMS_PER_GROUP];
};

/* `len` is at most TREE_GROUP. */
struct group_checksums checksums_compute(const uint8_t *group, size_t len);

/* The checksums must come from the same private buffer that was verified. */
void checksums_save(struct blob *b, uint64_t group,
                    const struct group_checksums *sums);

/* Does the table have the groups [begin, end)? */
bool checksums_exist(struct blob *b, uint64_t begin, uint64_t end);

/* Are these the verified bytes at the offset `at`? They must be entire blocks, of which only the
 * blob's last one is short. */
bool checksums_match(struct blob *b, uint64_t at, const uint8_t *bytes,
                     size_t len);
