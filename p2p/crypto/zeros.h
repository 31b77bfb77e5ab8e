/* The values of subtrees whose content is all zeros.
 *
 * BLAKE3 mixes the position into every value, so zeros must be hashed like any
 * other content. But their values are the same in all blobs, so the process
 * caches them for subtrees of 1, 16 and 256 MiB. The cache has a fixed size, and
 * uses memory only where it is filled: 2.6 MiB for the first TiB.
 *
 * Thread: any. An uncached value takes as long as hashing its content, so it
 * must not be requested on the loop. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "crypto/hash.h"
#include "crypto/tree.h"

/* The largest subtree that is treated as one run of zeros: 256 MiB. This bounds
 * the work for one proof, and for one false claim, to about 0.1 s. */
#define ZEROS_MAX_GROUPS 16384

extern const uint8_t ZEROS_GROUP[TREE_GROUP];

/* The value of the node over `groups` groups from `first` on, in a blob of `size`
 * bytes. If the node is the whole blob, this is the root hash. */
void zeros_value(uint64_t size, uint64_t first, uint64_t groups,
                 struct hash *out);

/* The parent (left value, right value) of such a node; `groups` >= 2. */
void zeros_parent(uint64_t size, uint64_t first, uint64_t groups,
                  uint8_t pair[static TREE_PARENT]);
