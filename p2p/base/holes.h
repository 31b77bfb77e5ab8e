/* Sparse files: finding blocks of zeros, and leaving them as holes.
 *
 * Every function also works on a file system without holes, where all of a file
 * counts as data. Errors are reported as in io.h. Functions that search a file
 * change its position.
 *
 * Thread: any; those with a descriptor may block. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/ranges.h"

#define HOLES_BLOCK 4096 /* bytes; blocks are aligned in their file */

/* Are all `len` bytes zero? Other data is usually rejected by its first byte. */
bool holes_is_zero(const void *bytes, size_t len);

/* Returns the length of the first run of zero blocks, or of other blocks, in
 * `len` > 0 bytes that belong at `offset` of a file. A block that the bytes cover
 * only in part is judged by that part. */
size_t holes_find_run(const void *bytes, size_t len, uint64_t offset,
                      bool *is_zero);

/* Returns the number of bytes that holes_write_at() would write. */
size_t holes_count_data(const void *bytes, size_t len, uint64_t offset);

/* Like io_write_at(), but zero blocks are skipped. The range must therefore read
 * as zeros already, and the caller sets the length of the file: beforehand if
 * possible, because XFS allocates blocks ahead of a growing file. */
ERR_RESULT enum err holes_write_at(int fd, const void *bytes, size_t len,
                                   uint64_t offset);

/* Is the open file or folder on OpenZFS? */
bool holes_is_on_zfs(int fd);

/* Find the first range of bytes in [from, end) that is not a hole. Returns false
 * if there is none. Bytes beyond the end of the file count as a hole. On OpenZFS, the holes of a
 * file that was just written may count as data, because a search there is slow and can be wrong. */
bool holes_next_data(int fd, uint64_t from, uint64_t end, struct range *out);

/* Returns the number of bytes in [from, end) that are not holes. Unlike holes_allocated(),
 * it is not affected by compression or preallocation. The result is for accounting: it does not prove
 * that any byte is zero. */
uint64_t holes_data_bytes(int fd, uint64_t from, uint64_t end);

/* Free the blocks of [from, end). Returns false if the file system cannot do
 * that; the content is then unchanged. */
bool holes_punch(int fd, uint64_t from, uint64_t end);

/* The same, but cheap if the range is a hole already. */
bool holes_ensure(int fd, uint64_t from, uint64_t end);

/* Make [from, end), which lies within the file, read as zeros: as a hole if
 * possible. */
ERR_RESULT enum err holes_clear(int fd, uint64_t from, uint64_t end);

/* Returns the bytes that the file takes on disk, but at most its length; 0 after
 * an error. A small result does not prove that the file has holes: ZFS counts compressed blocks,
 * and counts them only some seconds after the write. */
uint64_t holes_allocated(int fd);

/* Returns the bytes that a complete file of `size` bytes would take on a disk without
 * compression. */
uint64_t holes_stored_bytes(int fd, uint64_t size);
