/* A handle on one blob, complete or partial.
 *
 * All users of a blob share one handle, which counts references.
 * Groups are chunk groups of 16 KiB, numbered from 0; parents are named by
 * their pre-order index (crypto/tree.h).
 *
 * Readers see only verified data: it is written first and then marked as held, and
 * readers check what is held before they read.
 *
 * Thread: any, for every function. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#include "base/err.h"
#include "base/ranges.h"
#include "crypto/hash.h"
#include "crypto/tree.h"

struct blob;

struct blob *blob_ref(struct blob *b);
void blob_unref(struct blob *b); /* may be NULL */

const struct hash *blob_hash(const struct blob *b);
bool blob_is_complete(const struct blob *b);

/* The size, and whether it is proven; else it is a peer's claim. 0: there is none. */
uint64_t blob_size(const struct blob *b, bool *is_proven);

/* ---- reading ------------------------------------------------------------*/

/* All bytes, mapped; NULL while the size is unknown or the blob is empty. Valid while the
 * caller has a reference and the size does not change. Only held groups may be read.
 * After an error of the disk the map has zeros there. Avoid reading zero groups here:
 * each page of a hole takes memory. */
const uint8_t *blob_data(const struct blob *b);

/* The hash tree in pre-order, 64 bytes a parent; NULL for one group. Parents
 * on the path to held groups are valid, except those inside a subtree of zeros,
 * which may be absent: read the tree through crypto/outboard.h. */
const uint8_t *blob_outboard(const struct blob *b);

/* Read-only descriptor of the data file, owned by the handle; -1 when the
 * blob is in the database or in a pack (then blob_data() has it all). */
int blob_fd(const struct blob *b);

/* Which groups are held, as a copy. */
ERR_RESULT enum err blob_held(const struct blob *b, struct ranges *out);
bool blob_has_groups(const struct blob *b, uint64_t begin, uint64_t end);
uint64_t blob_held_bytes(const struct blob *b);

/* Has a whole blob lost groups to damage that are still missing? Known as long as the
 * handle is open. */
bool blob_is_damaged(const struct blob *b);

/* Were these groups hashed since this process opened the file, and is the file unchanged
 * since (inode, size, mtime)? The device can still fail: see blob_read.h. Cheap. */
bool blob_is_checked(struct blob *b, uint64_t begin, uint64_t end);

/* Hash held groups and remember that they are valid. Call it on a worker. It also loads
 * their pages.
 *   ERR_CORRUPT  damage found: the wrong groups are no longer held */
ERR_RESULT enum err blob_check(struct blob *b, uint64_t begin, uint64_t end);

/* Are these groups in memory, so that reading blob_data() does not wait for the disk? */
bool blob_is_resident(const struct blob *b, uint64_t begin, uint64_t end);

/* Read groups into memory. Call it on a worker. Errors show when they are used. */
void blob_load(const struct blob *b, uint64_t begin, uint64_t end);

/* How many of the `max` bytes from `at` on are held. More may become so meanwhile. */
size_t blob_held_from(const struct blob *b, uint64_t at, size_t max);

/* Before blob_read(): see that the held bytes [begin, end) are good, and those after
 * them up to `limit`, some MB at once. `*checked_to` remembers how far that was; it
 * begins with 0.
 *   ERR_CORRUPT */
ERR_RESULT enum err blob_check_ahead(struct blob *b, uint64_t begin,
                                     uint64_t end, uint64_t limit,
                                     uint64_t *checked_to);

/* Copy at least one byte, which the caller must verify; -1: the disk fails. */
ssize_t blob_copy_out(const struct blob *b, uint64_t at, void *out, size_t max);

/* ---- zeros and disk space -----------------------------------------------*/

/* Replace `out` with the held groups of [begin, end) that are verified to be zeros.
 * They are known for all checked groups, unless the blob has more than 65,536 runs of
 * zeros. Cheap. ERR_NOMEM */
ERR_RESULT enum err blob_zero_groups(const struct blob *b, uint64_t begin,
                                     uint64_t end, struct ranges *out);

/* Returns the end of the run of groups from `group` on that are all verified zeros, or
 * all not known to be; the last run ends at UINT64_MAX. Cheap. */
uint64_t blob_find_run(const struct blob *b, uint64_t group, bool *is_zero);

/* If this is false for checked groups, none of them is zeros, and all their parents
 * are in blob_outboard() and stay there. Cheap. */
bool blob_may_have_zeros(const struct blob *b, uint64_t begin, uint64_t end);

/* Replace `out` with the groups of [begin, end) that are holes in the data file. This is
 * only a hint, since missing and lost groups are holes too. ERR_NOMEM */
ERR_RESULT enum err blob_hole_groups(const struct blob *b, uint64_t begin,
                                     uint64_t end, struct ranges *out);

/* The held bytes without holes, which is what the quota counts. */
uint64_t blob_allocated_bytes(const struct blob *b);

/* The allocated bytes of the blob once it is complete. For a partial blob this is an
 * estimate: what blob_expect_space() was given, or else as if all missing groups were
 * data. */
uint64_t blob_space_needed(const struct blob *b);

/* Like blob_space_needed(), for checks that must not refuse a blob that fits. If a partial
 * blob has holes and no source has reported its space, only its allocated bytes count. */
uint64_t blob_space_minimum(const struct blob *b);

/* Note what a source reports as blob_space_needed(). It is not trusted: each write still
 * checks the free space. */
void blob_expect_space(struct blob *b, uint64_t bytes);

/* ---- writing a partial blob ---------------------------------------------*/

/* Set the size that a peer claims, before the first write. Until a size is proven it can
 * be replaced; held groups stay, since they were verified up to the root. While the size
 * changes no thread may be writing.
 *   ERR_CONFLICT   another size is proven, or what is held does not fit
 *   ERR_TOO_LARGE  above the store's limit
 *   ERR_NO_SPACE, ERR_IO */
ERR_RESULT enum err blob_set_size(struct blob *b, uint64_t size);

/* Write verified data at a byte offset, and verified parents from a pre-order index on.
 * Readers see them after blob_mark_held(). Blocks of zeros become holes.
 *   ERR_RANGE  beyond the end by the present size
 *   ERR_NO_SPACE, ERR_IO */
ERR_RESULT enum err blob_write_data(struct blob *b, uint64_t offset,
                                    const struct iovec *iov, size_t len);
ERR_RESULT enum err blob_write_parents(struct blob *b, uint64_t first_index,
                                       const uint8_t *bytes, size_t parents);

/* Mark whole groups as held after their data and parents were written. The last group
 * proves the size. When all groups are held the blob is complete, which the store
 * records and announces.
 *   ERR_RANGE     no such groups by the present size
 *   ERR_MISMATCH  the last group is wrong, so the size is false; nothing is marked
 *   ERR_NOMEM     can be retried */
ERR_RESULT enum err blob_mark_held(struct blob *b, uint64_t begin,
                                   uint64_t end);

/* Hold `groups` groups from `first` on, which the caller has verified to be zeros. Their
 * parents must have been written, except those inside a subtree of zeros of at most
 * ZEROS_MAX_GROUPS groups. Errors as of blob_write_data() and blob_mark_held(). */
ERR_RESULT enum err blob_hold_zeros(struct blob *b, uint64_t first,
                                    uint64_t groups);

/* Leave the disk to a reader that is writing its own copy of this partial blob. Write-back then
 * starts only after 1 GiB or an eighth of the memory, and the background flush begins up to a second
 * after the blob is complete, or when the store closes. Thread: any. */
void blob_postpone_flush(struct blob *b);

/* Copy groups that are missing from another blob that holds them, where the same bytes
 * are expected at the same place; where the file system can, both share them. Their
 * parents must have been written. The bytes are verified like those of a peer, since the
 * other file may be damaged, and then marked as held. Call it on a worker. `*copied`:
 * bytes that were right; set also after an error.
 *   ERR_RANGE  one of the blobs is in the database, or `b` is in a pack
 *   ERR_NO_SPACE, ERR_IO, ERR_NOMEM, ... */
ERR_RESULT enum err blob_copy_groups(struct blob *b, struct blob *from,
                                     uint64_t begin, uint64_t end,
                                     uint64_t *copied);
