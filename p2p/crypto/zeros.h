/* The values of subtrees whose content is all zeros.
 *
 * BLAKE3 mixes the position into every value, so zeros must be hashed like any
 * other content. But their values are the same in all blobs. The values of the
 * first TiB are built in for subtrees of 16 MiB and more (zero_table.h), and the process
 * caches the others for subtrees of 1 and 16 MiB. The cache uses memory only where
 * it is filled: at most 10 MiB, and 2.5 MiB for each TiB after the first.
 *
 * Thread: any. An uncached value takes as long as hashing its content, so it
 * must not be requested on the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/tree.h"

struct buf;

/* The largest subtree that is treated as one run of zeros: 256 MiB. This bounds
 * the work for one proof, and for one false claim, to about 0.1 s. */
#define ZEROS_MAX_GROUPS 16384

/* The largest subtree whose value is cached: 16 MiB. Larger ones are joined from these. */
#define ZEROS_STEP_GROUPS 1024

extern const uint8_t ZEROS_GROUP[TREE_GROUP];

/* The value of the node over `groups` groups from `first` on, in a blob of `size`
 * bytes. If the node is the whole blob, this is the root hash. */
void zeros_value(uint64_t size, uint64_t first, uint64_t groups,
                 struct hash *out);

/* The parent (left value, right value) of such a node; `groups` >= 2. */
void zeros_parent(uint64_t size, uint64_t first, uint64_t groups,
                  uint8_t pair[static TREE_PARENT]);

/* Is the value of the ZEROS_STEP_GROUPS groups from `first` on known without hashing? */
bool zeros_has_step(uint64_t first);

/* The groups of zeros that this process has hashed for these functions. */
uint64_t zeros_hashed_groups(void);

/* ---- keeping the cache across restarts ----------------------------------*/

#define ZEROS_EXPORT_MAX ((size_t)52 << 20) /* bytes */

/* Write the cache to the empty buffer `out`, with a checksum. ERR_NOMEM */
ERR_RESULT enum err zeros_export(struct buf *out);

/* Add exported values to the cache. The checksum detects damage but not forgery, so the
 * bytes must not come from a peer or client.
 *   ERR_CORRUPT  nothing was added */
ERR_RESULT enum err zeros_import(const uint8_t *bytes, size_t len);
