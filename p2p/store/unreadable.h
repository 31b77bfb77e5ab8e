/* Finding and discarding the unreadable blocks of a blob's files, so that a repair can write there.
 *
 * To change a part of a block, a file system reads the rest, so such a write cannot replace a
 * damaged block. On OpenZFS, the block is a record, which has 128 KiB by default.
 *
 * Thread: any but the loop, without the blob's `lock` and `write_lock`. */
#pragma once

#include "base/ranges.h"
#include "store/files.h"

struct blob;

/* Does a read fail anywhere in the bytes [begin, end)? */
bool unreadable_exists(int fd, uint64_t begin, uint64_t end);

/* Call this after a write to `*bytes` has failed with ERR_IO. It turns the unreadable blocks that
 * can have caused the error into holes, extends `*bytes` to include them, and returns whether there
 * were any. Repeat the write in either case, because another thread may have discarded the block.
 *
 * Held groups in a discarded block stay held, so the caller must write or check them. Discarded
 * parents are rebuilt or fetched when a check misses them. */
bool unreadable_discard(struct blob *b, enum file_kind kind,
                        struct range *bytes);
