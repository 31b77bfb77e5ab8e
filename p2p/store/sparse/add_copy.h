/* Appends a range of another blob, the base, to an add. The range has the same offset in both.
 *
 * Damage in the base never becomes valid content of the new blob:
 *   - The base is checked first, as it is before it is sent.
 *   - Whole groups are cloned or copied by the kernel, and are not hashed. Their values come from
 *     the base's tree, verified up to its root. The copies are read back and compared with the
 *     base's checksums.
 *   - A group of which only a part is used is verified in memory.
 *
 * Thread: any but the loop. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"

struct blob;
struct store_add;

/* Append the `len` bytes of `base` from `offset` on. `offset` must be the size of the add, and the
 * range must lie within the base. After an error, the add must be aborted. Errors as of
 * store_add_zeros(), and
 *   ERR_CORRUPT  the base is incomplete or damaged; it no longer holds the damaged groups */
ERR_RESULT enum err store_add_copy(struct store_add *a, struct blob *base,
                                   uint64_t offset, uint64_t len);

/* For add_copy.c; defined in add.c. Append `n` whole groups that have these values, from the same
 * offset of `base`. The size of the add must be a positive multiple of TREE_GROUP. */
ERR_RESULT enum err add_known_groups(struct store_add *a, struct blob *base,
                                     const struct hash *values, size_t n);

/* For add.c. Check the copy that `fd` has of the full groups [begin, end) of `base`, and write the
 * wrong groups again from verified bytes. Errors as of blob_read() and io_write_at(). */
ERR_RESULT enum err add_check_copy(struct blob *base, int fd, uint64_t begin,
                                   uint64_t end);
