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

#include "crypto/checksum.h"
#include "crypto/tree.h"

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

/* Does the file `fd` have the verified bytes of the groups [begin, end) at their offsets? Known
 * zeros are skipped. False after a read error. Not for the loop. */
bool checksums_match_file(struct blob *b, int fd, uint64_t begin, uint64_t end);

/* The checksum of the groups [begin, end) as one range, without reading them. It is wrong unless
 * each group is in the table or is known to be zeros. */
uint64_t checksums_combine(struct blob *b, uint64_t begin, uint64_t end);

/* The checksums of content that has no handle yet. It starts zeroed; its owner frees `at`. */
struct checksum_list {
    struct listed_checksums *at;
    size_t len, cap;
};

/* Add the groups that were hashed from `bytes`; `offset` is that of a group. Groups are omitted
 * beyond what the table covers, or if memory runs out. The list takes 1.5 MiB for each GiB. */
void checksum_list_add(struct checksum_list *list, uint64_t offset,
                       const uint8_t *bytes, size_t len);
void checksum_list_save(const struct checksum_list *list, struct blob *b);
